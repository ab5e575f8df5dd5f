//! The error catalog's static pages, which wrap the HTML that the app downloads.

use super::{NAME, head, text};
use crate::pack::{ERRORS, Site};
use anyhow::{Context, Result};

const TABS: &str = r#"<nav class="subtabs" aria-label="On call"><a href="./?oncall">Incidents</a><a href="errors.html" aria-current="page">Error messages</a><a href="./?explain">Paste a log</a></nav>"#;

pub struct Page {
    pub file: String,
    pub head: String,
    pub view: String,
}

pub fn pages(site: &Site) -> Result<Vec<Page>> {
    let ids = site.keys().filter_map(|name| name.strip_prefix(ERRORS)?.strip_prefix("pages/")?.strip_suffix(".html"));
    ids.map(|id| page(site, id).with_context(|| format!("invalid {ERRORS}pages/{id}.html"))).collect()
}

fn page(site: &Site, id: &str) -> Result<Page> {
    let mut article = text(site, &format!("{ERRORS}pages/{id}.html"))?.to_owned();
    while let Some(scenario) = between(&article, "data-picture=\"", "\">") {
        let picture = text(site, &format!("{ERRORS}pages/{scenario}.svg"))?;
        article = article.replace(&format!("data-picture=\"{scenario}\">"), &format!(">{picture}"));
    }
    let title = plain_text(between(&article, "<h1>", "</h1>").context("missing heading")?);
    let summary = plain_text(between(&article, "<p class=\"lead\">", "</p>").context("missing summary")?);
    let (file, query) = match id {
        "index" => ("errors.html".to_owned(), "errors".to_owned()),
        _ => (format!("error-{id}.html"), format!("error={id}")),
    };
    let head = head(&format!("{title} · {NAME}"), &summary);
    Ok(Page {
        head: format!(r#"{head}<link rel="canonical" href="{file}"><meta name="route" content="{query}">"#),
        view: format!(r#"<div class="course errors"><main>{TABS}<div><article>{article}</article></div></main></div>"#),
        file,
    })
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

/// Returns the text of some HTML.
fn plain_text(html: &str) -> String {
    let text: String = html.split(['<', '>']).step_by(2).collect();
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}
