//! Reads the `<link data-trunk …>` elements in index.html that list the page's contents.
//!
//! This supports the subset of Trunk's directives that the project uses, so `trunk serve` and `cargo xtask serve` can't
//! disagree.

use crate::pack::Site;
use crate::project::{ENGINE_BIN, PAGE_BIN};
use anyhow::{Context, Result, bail};
use std::collections::BTreeMap;
use std::ops::Range;

/// A `<link data-trunk>` directive.
#[derive(Debug, PartialEq, Eq)]
pub enum Directive {
    /// A wasm binary, and wasm-opt's arguments for a release.
    Rust { bin: String, wasm_opt: Vec<String> },
    /// A directory to copy under its own name.
    CopyDir(String),
    /// A file to copy next to index.html.
    CopyFile(String),
}

/// An opening HTML tag.
pub struct Tag<'a> {
    /// Its byte range in the HTML.
    pub range: Range<usize>,
    pub name: &'a str,
    pub attributes: BTreeMap<&'a str, &'a str>,
}

/// Returns every opening tag that isn't in a comment.
pub fn tags(html: &str) -> Result<Vec<Tag<'_>>> {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(offset) = html[at..].find('<') {
        let start = at + offset;
        let rest = &html[start..];
        if rest.starts_with("<!--") {
            at = start + rest.find("-->").context("invalid index.html: unclosed comment")? + 3;
            continue;
        }
        at = start + rest.find('>').context("invalid index.html: unclosed tag")? + 1;
        let tag = &html[start + 1..at - 1];
        let (name, rest) = tag.split_at(tag.find(is_space).unwrap_or(tag.len()));
        if !name.is_empty() && !name.starts_with('!') {
            found.push(Tag { range: start..at, name, attributes: attributes(rest) });
        }
    }
    Ok(found)
}

/// Returns every directive with its byte range.
pub fn directives(html: &str) -> Result<Vec<(Range<usize>, Directive)>> {
    let is_directive = |tag: &Tag<'_>| tag.name == "link" && tag.attributes.contains_key("data-trunk");
    let read = |tag: Tag<'_>| {
        let directive = directive(&tag.attributes).with_context(|| html[tag.range.clone()].to_owned())?;
        Ok((tag.range, directive))
    };
    tags(html)?.into_iter().filter(is_directive).map(read).collect()
}

/// Returns the HTML to serve, with the directives replaced by the script that starts the binaries. `site` must already
/// contain both wasm files.
pub fn transform(html: &str, site: &Site) -> Result<String> {
    let mut page = String::with_capacity(html.len());
    let mut at = 0;
    for (range, directive) in directives(html)? {
        page.push_str(&html[at..range.start]);
        if matches!(directive, Directive::Rust { bin, .. } if bin == PAGE_BIN) {
            page.push_str(&start_script(site)?);
        }
        at = range.end;
    }
    page.push_str(&html[at..]);
    Ok(page)
}

/// Returns the script that downloads both wasm files and starts the page.
fn start_script(site: &Site) -> Result<String> {
    let wasm = |bin: &str| {
        let file = site.get(&format!("{bin}_bg.wasm")).with_context(|| format!("missing {bin}_bg.wasm"))?;
        anyhow::Ok(format!("url: \"./{bin}_bg.wasm\", bytes: {}", file.len()))
    };
    let page = wasm(PAGE_BIN)?;
    let engine = wasm(ENGINE_BIN)?;
    let script = include_str!("start.js")
        .replacen(r#"import { showPreview } from "./preview.js";"#, include_str!("preview.js"), 1)
        .replacen(r#"script: "", url: "", bytes: 0"#, &format!("script: \"./{PAGE_BIN}.js\", {page}"), 1)
        .replacen(r#"url: "", bytes: 0"#, &engine, 1);
    let script = without_comments(&script);
    Ok(format!(
        "<link rel=\"modulepreload\" href=\"./{PAGE_BIN}.js\">\n    <script type=\"module\">\n{script}</script>"
    ))
}

/// Removes the comment lines and the indentation from one of our inline scripts, which have no multiline strings.
pub fn without_comments(script: &str) -> String {
    let is_comment = |line: &str| line == "*" || ["//", "/**", "* ", "*/"].iter().any(|start| line.starts_with(start));
    script
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !is_comment(line))
        .flat_map(|line| [line, "\n"])
        .collect()
}

/// Appends a script to the page's body.
pub fn append_script(html: &str, script: &str) -> String {
    let end = html.rfind("</body>").unwrap_or(html.len());
    format!("{}<script>\n{script}</script>\n{}", &html[..end], &html[end..])
}

fn directive(attributes: &BTreeMap<&str, &str>) -> Result<Directive> {
    let get = |name: &str| attributes.get(name).map(|value| (*value).to_owned());
    let href = || get("href").context("missing href attribute");
    match attributes.get("rel").copied() {
        Some("rust") => Ok(Directive::Rust {
            bin: get("data-bin").context("missing data-bin attribute")?,
            wasm_opt: wasm_opt(
                &get("data-wasm-opt").context("missing data-wasm-opt attribute")?,
                &get("data-wasm-opt-params").unwrap_or_default(),
            ),
        }),
        Some("copy-dir") => Ok(Directive::CopyDir(href()?)),
        Some("copy-file") => Ok(Directive::CopyFile(href()?)),
        other => bail!("unknown rel={:?}: expected rust, copy-dir, or copy-file", other.unwrap_or_default()),
    }
}

/// Builds wasm-opt's arguments from an optimization level and space-separated parameters.
fn wasm_opt(level: &str, params: &str) -> Vec<String> {
    let params = params.split_ascii_whitespace().map(str::to_owned);
    std::iter::once(format!("-O{level}")).chain(params).collect()
}

/// Parses a tag's attributes, which look like `name` or `name="value"`.
fn attributes(tag: &str) -> BTreeMap<&str, &str> {
    let mut found = BTreeMap::new();
    let mut rest = tag.trim_start_matches(is_space);
    while !rest.is_empty() {
        let (name, after) = rest.split_at(rest.find(|c| c == '=' || is_space(c)).unwrap_or(rest.len()));
        let (value, after) = match after.strip_prefix("=\"").and_then(|value| value.split_once('"')) {
            Some((value, after)) => (value, after),
            None => ("", after.trim_start_matches('=')),
        };
        found.insert(name, value);
        rest = after.trim_start_matches(is_space);
    }
    found
}

/// Matches whitespace between attributes, and the slash of a self-closing tag.
fn is_space(c: char) -> bool {
    c.is_ascii_whitespace() || c == '/'
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = r#"<head>
<!-- <link data-trunk rel="nonsense"> -->
<link rel="icon" href="www/icon.svg">
<link data-trunk rel="rust" data-bin="page" data-wasm-opt="3" data-wasm-opt-params="-a  --b=1"/>
<link data-trunk rel="copy-dir" href="www"></head><body></body>"#;

    #[test]
    fn directives_are_found_outside_comments() {
        let found: Vec<_> = directives(PAGE).unwrap().into_iter().map(|(_, directive)| directive).collect();
        let rust = Directive::Rust { bin: "page".into(), wasm_opt: ["-O3", "-a", "--b=1"].map(str::to_owned).into() };
        assert_eq!(found, [rust, Directive::CopyDir("www".into())]);
    }

    #[test]
    fn replaces_directives_with_the_start_script() {
        let page = transform(
            PAGE,
            &[("page_bg.wasm", 123), ("engine_bg.wasm", 456)]
                .map(|(name, size)| (name.to_owned(), vec![0; size]))
                .into(),
        )
        .unwrap();
        assert!(page.contains(r#"PAGE = { script: "./page.js", url: "./page_bg.wasm", bytes: 123 }"#), "{page}");
        assert!(page.contains(r#"ENGINE = { url: "./engine_bg.wasm", bytes: 456 }"#), "{page}");
        assert!(page.contains(r#"<link rel="icon" href="www/icon.svg">"#));
        assert!(!page.contains(r#"<link data-trunk rel="rust""#));
        assert!(page.ends_with("</head><body></body>"));
    }

    #[test]
    fn reports_an_unknown_directive_in_the_error() {
        let error = transform(r#"<link data-trunk rel="sass" href="a.scss">"#, &Site::new()).unwrap_err();
        assert!(format!("{error:#}").contains(r#"rel="sass""#));
    }

    #[test]
    fn appends_a_script_to_the_body() {
        assert_eq!(append_script("<body>x</body>", "y()\n"), "<body>x<script>\ny()\n</script>\n</body>");
    }
}
