//! index.html is written for Trunk: `<link data-trunk …>` elements say what belongs to the page. This reads the
//! same elements, as far as the project uses them, so that `trunk serve` and `cargo xtask serve` cannot disagree.

use crate::pack::Site;
use crate::project::{ENGINE_BIN, PAGE_BIN};
use anyhow::{Context, Result, bail};
use std::collections::BTreeMap;
use std::ops::Range;

/// What one `<link data-trunk>` asks for.
#[derive(Debug, PartialEq, Eq)]
pub enum Directive {
    /// A wasm binary, and wasm-opt's arguments for a release.
    Rust { bin: String, wasm_opt: Vec<String> },
    /// A folder, copied under its own name.
    CopyDir(String),
    /// A file, copied under its own name beside index.html.
    CopyFile(String),
}

/// A tag of the page.
pub struct Tag<'a> {
    /// Where it stands.
    pub place: Range<usize>,
    /// Its element's name.
    pub name: &'a str,
    /// Its attributes.
    pub attributes: BTreeMap<&'a str, &'a str>,
}

/// Every tag that opens an element, outside comments.
pub fn tags(html: &str) -> Result<Vec<Tag<'_>>> {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(offset) = html[at..].find('<') {
        let start = at + offset;
        let rest = &html[start..];
        if rest.starts_with("<!--") {
            at = start + rest.find("-->").context("index.html: a comment has no end")? + 3;
            continue;
        }
        at = start + rest.find('>').context("index.html: a tag has no end")? + 1;
        let tag = &html[start + 1..at - 1];
        let (name, rest) = tag.split_at(tag.find(is_space).unwrap_or(tag.len()));
        if !name.is_empty() && !name.starts_with('!') {
            found.push(Tag { place: start..at, name, attributes: attributes(rest) });
        }
    }
    Ok(found)
}

/// Every directive of the page with the place it stands at.
pub fn directives(html: &str) -> Result<Vec<(Range<usize>, Directive)>> {
    let is_directive = |tag: &Tag<'_>| tag.name == "link" && tag.attributes.contains_key("data-trunk");
    let read = |tag: Tag<'_>| {
        let directive = directive(&tag.attributes).with_context(|| html[tag.place.clone()].to_owned())?;
        Ok((tag.place, directive))
    };
    tags(html)?.into_iter().filter(is_directive).map(read).collect()
}

/// The page as the browser gets it: the script that starts the binaries replaces the directives. `site` must already have the
/// binaries' files.
pub fn transform(html: &str, site: &Site) -> Result<String> {
    let mut page = String::with_capacity(html.len());
    let mut at = 0;
    for (place, directive) in directives(html)? {
        page.push_str(&html[at..place.start]);
        if matches!(directive, Directive::Rust { bin, .. } if bin == PAGE_BIN) {
            page.push_str(&start_script(site)?);
        }
        at = place.end;
    }
    page.push_str(&html[at..]);
    Ok(page)
}

/// The script that downloads both wasm files and starts the page.
fn start_script(site: &Site) -> Result<String> {
    let wasm = |bin: &str| -> Result<String> {
        let bytes = site.get(&format!("{bin}_bg.wasm")).with_context(|| format!("missing {bin}_bg.wasm"))?.len();
        Ok(format!("url: \"./{bin}_bg.wasm\", bytes: {bytes}"))
    };
    let script = include_str!("start.js")
        .replacen(r#"script: "", url: "", bytes: 0"#, &format!("script: \"./{PAGE_BIN}.js\", {}", wasm(PAGE_BIN)?), 1)
        .replacen(r#"url: "", bytes: 0"#, &wasm(ENGINE_BIN)?, 1);
    Ok(format!(
        "<link rel=\"modulepreload\" href=\"./{PAGE_BIN}.js\">\n    <script type=\"module\">\n{script}</script>"
    ))
}

/// Puts a script at the end of the page's body.
pub fn append_script(html: &str, script: &str) -> String {
    let end = html.rfind("</body>").unwrap_or(html.len());
    format!("{}<script>\n{script}</script>\n{}", &html[..end], &html[end..])
}

fn directive(attributes: &BTreeMap<&str, &str>) -> Result<Directive> {
    let get = |name: &str| attributes.get(name).map(|value| (*value).to_owned());
    let href = || get("href").context("it has no href");
    match attributes.get("rel").copied() {
        Some("rust") => Ok(Directive::Rust {
            bin: get("data-bin").context("it has no data-bin")?,
            wasm_opt: wasm_opt(
                &get("data-wasm-opt").context("it has no data-wasm-opt")?,
                &get("data-wasm-opt-params").unwrap_or_default(),
            ),
        }),
        Some("copy-dir") => Ok(Directive::CopyDir(href()?)),
        Some("copy-file") => Ok(Directive::CopyFile(href()?)),
        other => bail!("rel={:?} is not one of rust, copy-dir, copy-file", other.unwrap_or_default()),
    }
}

/// A level, and parameters with spaces between them, as arguments.
fn wasm_opt(level: &str, params: &str) -> Vec<String> {
    let params = params.split_ascii_whitespace().map(str::to_owned);
    std::iter::once(format!("-O{level}")).chain(params).collect()
}

/// The attributes of a tag: `name`, or `name="value"`.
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

/// White space between attributes, and the slash before the bracket.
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
    fn the_page_starts_its_binary_and_keeps_the_rest() {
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
    fn an_unknown_directive_is_an_error_that_shows_it() {
        let error = transform(r#"<link data-trunk rel="sass" href="a.scss">"#, &Site::new()).unwrap_err();
        assert!(format!("{error:#}").contains(r#"rel="sass""#));
    }

    #[test]
    fn a_script_goes_before_the_end_of_the_body() {
        assert_eq!(append_script("<body>x</body>", "y()\n"), "<body>x<script>\ny()\n</script>\n</body>");
    }
}
