//! Measures the page's download size and enforces its budgets.

use crate::lab;
use crate::pack::Site;
use crate::prerender;
use anyhow::{Context, Result, bail};
use std::io::Write;
use std::process::{Command, Stdio};

/// Compresses stdin as a web host would, using the gzip and brotli built into Node.js.
const COMPRESS: &str = "
const zlib = require('node:zlib'), bytes = require('node:fs').readFileSync(0);
console.log(zlib.gzipSync(bytes, { level: 9 }).length, zlib.brotliCompressSync(bytes).length);
";

/// The budget for all of a release's files except the code lab, the lessons, the error pages, the incidents, the
/// stored results, and the manual, as brotli.
const RELEASE_BUDGET: usize = 4_400_000;

/// The code lab's budget as brotli, and the file that it excludes because only Avro programs load it.
const LAB_BUDGET: (usize, &str) = (450_000, "lab/avro.js");

/// The budget for one lesson file, uncompressed. The page downloads each one when it opens.
const LESSON_BUDGET: (&str, usize) = ("www/lessons/", 16_000);

/// The budget for the page's wasm in a release, as brotli.
const PAGE_WASM_BUDGET: (&str, usize) = ("page_bg.wasm", 1_300_000);

/// Prints the raw, gzip, and brotli sizes of each wasm and JavaScript file, plus totals for the page and the code lab.
///
/// # Errors
/// Fails if a release exceeds a budget.
pub fn print(site: &Site, release: bool) -> Result<()> {
    println!("{:<24} {:>10} {:>10} {:>10}", "bytes", "raw", "gzip", "brotli");
    let (mut page, mut lab) = ([0, 0, 0], [0, 0, 0]);
    let mut page_wasm = 0;
    // A visitor loads only one of the HTML pages, and the page never loads the manual.
    let separate = [
        LESSON_BUDGET.0,
        crate::pack::RESULTS,
        crate::pack::ERRORS,
        crate::pack::INCIDENTS,
        prerender::PICTURES,
        prerender::PREVIEWS,
        crate::manual::FOLDER,
    ];
    let is_separate = |name: &str| separate.iter().any(|folder| name.starts_with(folder));
    let is_loaded = |name: &str| name == "index.html" || !prerender::is_page(name) && !is_separate(name);
    for (name, bytes) in site.iter().filter(|(name, _)| is_loaded(name)) {
        let (gzip, brotli) = compressed_sizes(bytes)?;
        let sizes = [bytes.len(), gzip, brotli];
        if name == PAGE_WASM_BUDGET.0 {
            page_wasm = brotli;
        }
        if name != LAB_BUDGET.1 {
            let totals = if name.starts_with(lab::FOLDER) { &mut lab } else { &mut page };
            for (sum, size) in totals.iter_mut().zip(sizes) {
                *sum += size;
            }
        }
        if name.ends_with(".wasm") || name.ends_with(".js") {
            print_row(name, sizes);
        }
    }
    print_row("the page", page);
    print_row("the lab, without Avro", lab);
    for (label, size, budget) in [
        ("page's wasm", page_wasm, PAGE_WASM_BUDGET.1),
        ("page", page[2], RELEASE_BUDGET),
        ("code lab", lab[2], LAB_BUDGET.0),
    ] {
        if release && size > budget {
            bail!("the {label} is {size} bytes as brotli, but its budget is {budget} (xtask/src/sizes.rs)");
        }
    }
    Ok(())
}

/// Checks each lesson file against its budget.
pub fn check_lessons(site: &Site) -> Result<()> {
    if let Some((name, bytes)) =
        site.iter().find(|(name, bytes)| name.starts_with(LESSON_BUDGET.0) && bytes.len() > LESSON_BUDGET.1)
    {
        bail!("{name} is {} bytes, but its budget is {} (xtask/src/sizes.rs)", bytes.len(), LESSON_BUDGET.1);
    }
    Ok(())
}

fn print_row(name: &str, [raw, gzip, brotli]: [usize; 3]) {
    println!("{name:<24} {raw:>10} {gzip:>10} {brotli:>10}");
}

fn compressed_sizes(bytes: &[u8]) -> Result<(usize, usize)> {
    let mut node = Command::new("node")
        .args(["-e", COMPRESS])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .context("cannot measure compressed sizes: Node.js must be on the PATH")?;
    node.stdin.take().context("cannot write to node's stdin")?.write_all(bytes)?;
    let output = node.wait_with_output()?;
    let text = String::from_utf8(output.stdout)?;
    let mut sizes = text.split_whitespace().map(str::parse);
    match (sizes.next(), sizes.next()) {
        (Some(gzip), Some(brotli)) => Ok((gzip?, brotli?)),
        _ => bail!("expected two sizes from node, found {text:?}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_the_size_when_over_budget() {
        let site_of_size = |size| Site::from([("www/lessons/1.1.lesson".to_owned(), vec![0; size])]);
        assert!(check_lessons(&site_of_size(16_000)).is_ok());
        let error = check_lessons(&site_of_size(16_001)).unwrap_err().to_string();
        assert!(error.contains("16001 bytes"), "{error}");
    }
}
