//! Static HTML for the home page, the lessons, and the error messages. It can be read before any wasm has arrived, and
//! gives links a preview.
//!
//! Each page is index.html with the parts between `<!-- prerender: NAME -->` and `<!-- /prerender -->` replaced. The Yew app
//! takes over the body when it starts. The views copy the app's markup, and `tests/browser/loading.test.mjs` compares their
//! layouts. Whatever needs the engine comes from `www/previews`, which the picture tests keep current.

mod errors;
mod home;
mod lesson;

use crate::markup::{self, Span, escape_html};
use crate::outline::{Outline, parse_retired};
use crate::pack::Site;
use crate::project::Project;
use crate::{css, html};
use anyhow::{Context, Result};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;

const NAME: &str = "Kafka Terrarium";
const DESCRIPTION: &str =
    "A simulated Apache Kafka cluster that you can watch, break, and rewind, with a course of short lessons.";

/// The site's folder for the picture of each lesson's setup.
pub const PICTURES: &str = "lessons/";

/// The folder of the generated files that the pages are made from.
pub const PREVIEWS: &str = "www/previews/";

/// Where `start.js` shows the download's progress or failure.
const STARTUP: &str = include_str!("prerender/startup.html");

/// The classes that `start.js` and `preview.js` add.
const SCRIPTED_CLASSES: [&str; 3] = ["on", "embedded", "line"];

/// Whether a file of the site is one of the pages that [`add`] adds.
pub fn is_page(name: &str) -> bool {
    name == "index.html" || (name.starts_with("lesson-") || name.starts_with("error")) && name.ends_with(".html")
}

/// The lessons, in the order of the course.
pub fn lessons(project: &Project) -> Result<Vec<Outline>> {
    let mut outlines = Vec::new();
    for entry in fs::read_dir(project.root.join("www/lessons")).context("reading www/lessons")? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "lesson") {
            let text = fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
            outlines.push(
                Outline::read(&text)
                    .with_context(|| format!("missing or invalid `lesson` line in {}", path.display()))?,
            );
        }
    }
    outlines.retain(|lesson| lesson.place().is_some());
    outlines.sort_by_key(Outline::place);
    Ok(outlines)
}

/// Adds the static pages and the lessons' pictures to a site that has all of `www`, with its stylesheets minified.
pub fn add(site: &mut Site, template: &str, lessons: &[Outline]) -> Result<()> {
    let mut views = Vec::new();
    for lesson in lessons {
        let id = &lesson.id;
        // A new lesson has no preview until the picture tests have generated it.
        let Some(picture) = site.remove(&format!("{PREVIEWS}{id}.svg")) else { continue };
        let picture = String::from_utf8(picture)?;
        let view = lesson::view(lesson, &preview(site, id)?, &picture);
        views.push((id, lesson, view.with_context(|| format!("invalid {PREVIEWS}{id}.json"))?));
        let file = lesson::svg_file(&picture, text(site, "www/tokens.css")?);
        site.insert(format!("{PICTURES}{id}.svg"), file.into_bytes());
    }
    // A merged lesson gets a copy of its replacement's page.
    let retired = parse_retired(text(site, "www/lessons/retired.txt")?);
    for merged in &retired {
        let replacement = views.iter().find(|(id, ..)| merged.see.as_ref() == Some(id)).cloned();
        views.extend(replacement.map(|(_, lesson, view)| (&merged.id, lesson, view)));
    }
    let ids: Vec<&str> = views.iter().map(|(id, ..)| id.as_str()).collect();
    let list = format!(r#"<meta name="lesson-previews" content="{}">"#, ids.join(" "));

    let (template, sheets) = without_blocking_files(template, site)?;
    let template = without_indentation(&template);
    let styles_for = |views: &[&str]| {
        let mut used = BTreeSet::from(SCRIPTED_CLASSES);
        used.extend(views.iter().copied().chain([template.as_str()]).flat_map(classes));
        format!(r#"<style id="static-styles">{}</style>"#, css::rules_for(&sheets, &used))
    };
    let page = |head: String, view: &str| {
        fill(&fill(&template, "view", view)?, "head", &(head + &list)).map(without_html_comments)
    };

    let frames = [text(site, "www/scenarios/hero/frame.svg")?, text(site, "www/scenarios/hero/phone.svg")?];
    let home = without_indentation(&home::view(lessons, &preview(site, "paths")?, &frames.concat())?);
    site.insert("index.html".to_owned(), page(head(NAME, DESCRIPTION) + &styles_for(&[&home]), &home)?.into_bytes());
    // Share links to a page for every lesson file. Without a preview, as for an assessment question, it only loads the app.
    let splash = format!(r#"<main class="splash">{STARTUP}</main>"#);
    let styles = styles_for(&[&splash]);
    let files: Vec<String> =
        site.keys().filter(|name| name.starts_with("www/lessons/") && name.ends_with(".lesson")).cloned().collect();
    for file in files {
        if let Some(lesson) = Outline::read(text(site, &file)?).filter(|lesson| !ids.contains(&lesson.id.as_str())) {
            let head = lesson_head(&Outline { setup: Vec::new(), ..lesson.clone() });
            site.insert(format!("lesson-{}.html", lesson.id), page(head + &styles, &splash)?.into_bytes());
        }
    }
    let styles = styles_for(&views.iter().map(|(.., view)| view.as_str()).collect::<Vec<_>>());
    for (id, lesson, view) in &views {
        site.insert(format!("lesson-{id}.html"), page(lesson_head(lesson) + &styles, view)?.into_bytes());
    }
    let error_pages = errors::pages(site)?;
    let styles = styles_for(&error_pages.iter().map(|it| it.view.as_str()).collect::<Vec<_>>());
    for errors::Page { file, head, view } in error_pages {
        site.insert(file, mark_on_call_tab(&page(head + &styles, &view)?).into_bytes());
    }
    Ok(())
}

/// Marks On call in the top bar, and makes the bar's links leave the static page.
fn mark_on_call_tab(page: &str) -> String {
    page.replace(r#""?course" aria-current="page""#, r#""?course""#)
        .replace(r#""?oncall">"#, r#""?oncall" aria-current="page">"#)
        .replace("disabled>Learn<", "disabled>On call<")
        .replace(r#" href="?"#, r#" href="./?"#)
}

/// Lists the static pages for search engines. A sitemap needs the site's full URL.
pub fn add_sitemap(site: &mut Site, url: &str) {
    let mut xml =
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<urlset xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">\n"
            .to_owned();
    let has_text = |name: &str| {
        name.strip_prefix("lesson-")
            .is_none_or(|rest| site.contains_key(&format!("{PICTURES}{}", rest.replace(".html", ".svg"))))
    };
    for name in site.keys().filter(|name| is_page(name) && has_text(name)) {
        xml += &format!("<url><loc>{}/{name}</loc></url>\n", escape_html(url.trim_end_matches('/')));
    }
    site.insert("sitemap.xml".into(), (xml + "</urlset>\n").into_bytes());
}

/// Inlines the scripts and defers the stylesheets, so that the first paint needs no second request. Returns the HTML,
/// and the contents of all its stylesheets.
fn without_blocking_files(template: &str, site: &Site) -> Result<(String, String)> {
    let mut page = template.to_owned();
    let mut sheets = String::new();
    for tag in html::tags(template)? {
        let get = |name: &str| tag.attributes.get(name).copied();
        let replacement = match (tag.name, get("rel"), get("href").or(get("src"))) {
            ("link", Some("stylesheet"), Some(name)) => {
                sheets += text(site, name)?;
                format!(r#"<link rel="stylesheet" href="{name}" disabled>"#)
            }
            ("script", _, Some(name)) => format!("<script>{}", html::without_comments(text(site, name)?)),
            _ => continue,
        };
        page = page.replacen(&template[tag.range], &replacement, 1);
    }
    Ok((page, sheets))
}

fn without_html_comments(html: String) -> String {
    html.split("<!--").map(|part| part.split_once("-->").map_or(part, |(_, after)| after.trim_start())).collect()
}

fn without_indentation(html: &str) -> String {
    html.lines().map(str::trim_start).collect::<Vec<_>>().join("\n")
}

fn classes(html: &str) -> impl Iterator<Item = &str> {
    html.split(" class=\"").skip(1).filter_map(|rest| rest.split('"').next()).flat_map(str::split_whitespace)
}

fn text<'a>(site: &'a Site, name: &str) -> Result<&'a str> {
    let bytes = site.get(name).with_context(|| format!("missing {name}"))?;
    std::str::from_utf8(bytes).with_context(|| format!("invalid UTF-8 in {name}"))
}

fn preview(site: &Site, name: &str) -> Result<Value> {
    let name = format!("{PREVIEWS}{name}.json");
    serde_json::from_str(text(site, &name)?).with_context(|| format!("invalid {name}"))
}

fn items(value: &Value) -> Result<&Vec<Value>> {
    value.as_array().with_context(|| format!("expected an array, found {value}"))
}

fn string(value: &Value) -> Result<&str> {
    value.as_str().with_context(|| format!("expected a string, found {value}"))
}

fn fill(html: &str, name: &str, content: &str) -> Result<String> {
    let parts = html.split_once(&format!("<!-- prerender: {name} -->"));
    let parts = parts.and_then(|(before, rest)| Some((before, rest.split_once("<!-- /prerender -->")?.1)));
    let (before, after) = parts.with_context(|| format!("missing `prerender: {name}` comments in index.html"))?;
    Ok(format!("{before}{content}{after}"))
}

fn head(title: &str, description: &str) -> String {
    let (title, description) = (escape_html(title), escape_html(description));
    format!(
        r#"<title>{title}</title>
    <meta name="description" content="{description}">
    <meta property="og:type" content="website">
    <meta property="og:site_name" content="{NAME}">
    <meta property="og:title" content="{title}">
    <meta property="og:description" content="{description}">
    <meta name="twitter:card" content="summary">"#
    )
}

fn lesson_head(lesson: &Outline) -> String {
    let title = format!("{} · {NAME}", lesson.title.replace('`', ""));
    let description = lesson.setup.first().map_or(DESCRIPTION.into(), |text| text.replace(['`', '*'], ""));
    // The app finds what to open in the query string.
    let url = format!(r#""./?lesson={}" + location.search.replace("?", "&") + location.hash"#, lesson.id);
    format!(r#"{}<script>history.replaceState(null, "", {url})</script>"#, head(&title, &description))
}

fn icon(name: &str, size: u32) -> String {
    let symbol = format!(r#"<use href="www/icons.svg#i-{name}"/>"#);
    format!(r#"<svg class="i" width="{size}" height="{size}" aria-hidden="true">{symbol}</svg>"#)
}

/// Lesson text as HTML. Names go between backticks, and new terms between asterisks.
fn prose(text: &str) -> String {
    let render = |span: Span<'_>| match span {
        Span::Plain(text) => escape_html(text),
        Span::Name(name) => format!(r#"<code translate="no">{}</code>"#, escape_html(name)),
        Span::New(term) => format!("<em>{}</em>", escape_html(term)),
    };
    markup::prose(text).into_iter().map(render).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    use serde_json::json;

    #[test]
    fn each_lesson_gets_a_page_with_its_text_and_a_link_from_the_home_page() {
        let lesson = "lesson 2.1 \"Is a < b?\" --minutes 4\n> `billing` says \"hi\".\nbet \"Well?\"\n> The answer.";
        let preview = json!({
            "title": "Is a < b?", "setup": ["`billing` says \"hi\"."], "marks": [], "question": "Well?", "action": "Go",
            "options": [{ "index": 1, "answer": "*Yes*", "reason": "2 * 3" }],
        });
        let paths = json!({ "core": [["Basics", ["2.1"]]], "build": ["2.1"], "run": ["2.1"] });
        let mut site = Site::new();
        crate::pack::add_folder(&mut site, concat!(env!("CARGO_MANIFEST_DIR"), "/../www").as_ref(), "www/").unwrap();
        site.insert("www/previews/2.1.json".into(), preview.to_string().into());
        site.insert("www/previews/paths.json".into(), paths.to_string().into());
        site.insert("www/lessons/retired.txt".into(), "lesson 2.9 \"\" --minutes 0 --see 2.1".into());
        let lessons = [lesson, "lesson 2.99 \"No preview yet\" --minutes 1"].map(|text| Outline::read(text).unwrap());
        add(&mut site, include_str!("../../index.html"), &lessons).unwrap();

        let [home, page] = ["index.html", "lesson-2.1.html"].map(|name| text(&site, name).unwrap());
        assert!(home.contains(r#"<a href="lesson-2.1.html"><b>1</b> <span>Is a &lt; b?</span>"#));
        assert!(home.contains(r#"<meta name="lesson-previews" content="2.1 2.9">"#));
        assert!(page.contains("<title>Is a &lt; b? · Kafka Terrarium</title>"), "{page}");
        assert!(page.contains(r#"<meta property="og:description" content="billing says &quot;hi&quot;.">"#));
        assert!(
            page.contains(r#"<code translate="no">billing</code> says &quot;hi&quot;.</p>"#)
                && !page.contains("The answer")
        );
        assert!(page.contains("value=\"1\">\n<kbd>A</kbd><span><b><em>Yes</em></b><small>2 * 3</small>"));
        assert_eq!(text(&site, "lesson-2.9.html").unwrap(), page);
        assert!(text(&site, "lesson-final-1.html").unwrap().contains("./?lesson=final-1"));
        let added: Vec<&String> = site.keys().filter(|name| !name.starts_with("www/") && !is_page(name)).collect();
        assert_eq!(added, ["lessons/2.1.svg"]);
    }
}
