//! Builds the whole page as one HTML file, which opens from a disk or USB drive with no server or network.
//!
//! Browsers don't let such a page load other files, so styles, scripts, and icons are inlined as is, and the wasm is
//! inlined compressed.

use crate::bindgen::{BindgenTarget, Job};
use crate::html::{self, Tag};
use crate::pack::{BuildOptions, ERRORS, INCIDENTS, RESULTS, Site, wasm_dir};
use crate::project::{ENGINE_BIN, PAGE_BIN, Project};
use crate::steps::step;
use anyhow::{Context, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use std::fs;
use std::io::Write as _;

pub const NAME: &str = "kafka-terrarium.html";

/// Unpacks the wasm and starts the page and its worker.
const START: &str = include_str!("one-file.js");

/// Builds the file from a complete site.
pub fn build(project: &Project, site: &Site, options: BuildOptions) -> Result<Vec<u8>> {
    step("building the single-file page", || {
        // Only the scripts come from here. The wasm files are the same as in the site, where they are already optimized.
        let script = |bin: &str| -> Result<String> {
            let wasm = wasm_dir(project, options.release).join(format!("{bin}.wasm"));
            let job = Job {
                bin,
                wasm,
                target: BindgenTarget::OneFile,
                wasm_opt_args: options.release.then_some(&[]),
                keep_names: options.keep_names,
            };
            let script = job.run(project)?.join(format!("{bin}.js"));
            fs::read_to_string(&script).with_context(|| format!("reading {}", script.display()))
        };
        let html = fs::read_to_string(project.root.join("index.html")).context("reading index.html")?;
        Ok(assemble(&html, site, [&script(PAGE_BIN)?, &script(ENGINE_BIN)?])?.into_bytes())
    })
}

/// Adds a link to the single-file version to the page's head.
pub fn add_link(site: &mut Site) {
    let html = site.get("index.html").map(|html| String::from_utf8_lossy(html).into_owned()).unwrap_or_default();
    let link = format!("  <link rel=\"alternate\" type=\"text/html\" href=\"{NAME}\">\n  </head>");
    site.insert("index.html".to_owned(), html.replacen("</head>", &link, 1).into_bytes());
}

fn assemble(html: &str, site: &Site, [page_script, engine_script]: [&str; 2]) -> Result<String> {
    let text = |name: &str| -> Result<String> {
        let bytes = site.get(name).with_context(|| format!("missing {name} in the page"))?;
        Ok(String::from_utf8_lossy(bytes).into_owned())
    };
    let mut page = String::new();
    let mut at = 0;
    for tag in html::tags(html)? {
        let Some(replacement) = inline_replacement(&tag, &text)? else { continue };
        page.push_str(&html[at..tag.range.start]);
        page.push_str(&replacement);
        at = tag.range.end;
    }
    page.push_str(&html[at..]);
    let wasm = |bin: &str| -> Result<String> {
        let wasm = site.get(&format!("{bin}_bg.wasm")).with_context(|| format!("missing {bin}_bg.wasm"))?;
        Ok(format!("<script type=\"text/plain\" id=\"{bin}-wasm\">{}</script>", STANDARD.encode(gzip(wasm)?)))
    };
    // Each file's name and text, separated by NUL characters.
    let lessons = site.iter().filter(|(name, _)| name.starts_with("www/lessons/") || *name == "www/thumbnails.json");
    // The page for teachers downloads its own files.
    let teach = site.iter().filter(|(name, _)| name.starts_with("www/teach/"));
    let results =
        site.iter().filter(|(name, _)| [RESULTS, ERRORS, INCIDENTS].iter().any(|folder| name.starts_with(folder)));
    let lessons: Vec<u8> = lessons
        .chain(teach)
        .chain(results)
        .flat_map(|(name, text)| [name.as_bytes(), b"\0", text, b"\0"].concat())
        .collect();
    let parts = format!(
        "<div id=\"icons\" hidden>{}</div>\n<script type=\"text/plain\" id=\"lessons\">{}</script>\n{}\n{}\n<script type=\"text/plain\" id=\"engine-script\">{}</script>\n\
         <script>{}</script>\n<script>\n{START}</script>\n</body>",
        text("www/icons.svg")?,
        STANDARD.encode(gzip(&lessons)?),
        wasm(PAGE_BIN)?,
        wasm(ENGINE_BIN)?,
        escape_script(engine_script),
        escape_script(page_script)
    );
    let end = page.rfind("</body>").context("missing </body> in index.html")?;
    page.replace_range(end..end + "</body>".len(), &parts);
    Ok(page)
}

/// Returns the inline replacement for a tag that refers to another file, or `None` to keep the tag.
fn inline_replacement(tag: &Tag<'_>, text: &impl Fn(&str) -> Result<String>) -> Result<Option<String>> {
    let get = |name: &str| tag.attributes.get(name).copied();
    Ok(match (tag.name, get("rel"), get("href").or_else(|| get("src"))) {
        ("link", Some("stylesheet"), Some(name)) => Some(format!("<style>\n{}</style>", text(name)?)),
        ("link", Some("icon"), Some(name)) => {
            let icon = STANDARD.encode(text(name)?);
            Some(format!("<link rel=\"icon\" type=\"image/svg+xml\" href=\"data:image/svg+xml;base64,{icon}\">"))
        }
        ("link", ..) => Some(String::new()),
        // The original closing tag stays in place.
        ("script", _, Some(name)) => Some(format!("<script>\n{}", escape_script(&text(name)?))),
        ("use", _, Some(name)) => Some(format!("<use href=\"{}\"/>", name.trim_start_matches("www/icons.svg"))),
        _ => None,
    })
}

/// Escapes a script so that it can't close its own element.
fn escape_script(script: &str) -> String {
    script.replace("</script", "<\\/script")
}

fn gzip(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaves_no_references_to_other_files() {
        let page = r#"<head><link rel="icon" href="www/icon.svg"><link rel="manifest" href="www/m.webmanifest">
<link rel="stylesheet" href="www/a.css"><script src="www/a.js"></script><link data-trunk rel="copy-dir" href="www"></head>
<body><svg><use href="www/icons.svg#i-logo"/></svg></body>"#;
        let files = [
            ("www/icon.svg", "<svg/>"),
            ("www/a.css", "a{}"),
            ("www/a.js", "a('</script>')"),
            ("www/icons.svg", "<svg id=\"all\"/>"),
            ("page_bg.wasm", "wasm"),
            ("engine_bg.wasm", "wasm"),
        ];
        let site: Site = files.map(|(name, text)| (name.to_owned(), text.into())).into();
        let html = assemble(page, &site, ["let wasm_bindgen;"; 2]).unwrap();
        assert!(!html.contains("www/"), "{html}");
        for part in
            ["<style>\na{}</style>", "<script>\na('<\\/script>')</script>", "<use href=\"#i-logo\"/>", "id=\"all\""]
        {
            assert!(html.contains(part), "{part} in {html}");
        }
        assert!(assemble(page, &Site::new(), [""; 2]).is_err(), "a file that is missing is an error");
    }
}
