//! A lesson's static page: its setup, its picture, and its prediction. `preview.js` makes the buttons work.

use super::{STARTUP, icon, items, prose, string};
use crate::outline::{MODULE_TITLES, Outline};
use anyhow::Result;
use serde_json::Value;

/// Renders the view from the lesson's two files in `www/previews`.
pub fn view(lesson: &Outline, preview: &Value, picture: &str) -> Result<String> {
    let text = |value: &Value| string(value).map(prose);
    let mut setup = String::new();
    for paragraph in items(&preview["setup"])? {
        setup += &format!(r#"<p class="text">{}</p>"#, text(paragraph)?);
    }
    let mut marks = String::new();
    for mark in items(&preview["marks"])? {
        marks += &format!("<li><b>{}</b><p>{}</p></li>", text(&mark[0])?, text(&mark[1])?);
    }
    let mut options = String::new();
    for (letter, option) in ('A'..).zip(items(&preview["options"])?) {
        options += &format!(
            r#"<button class="choice" role="radio" aria-checked="false" value="{}">
<kbd>{letter}</kbd><span><b>{}</b><small>{}</small></span></button>"#,
            option["index"],
            text(&option["answer"])?,
            text(&option["reason"])?
        );
    }
    Ok(format!(
        include_str!("lesson.html"),
        id = lesson.id,
        module = (1..).zip(MODULE_TITLES).find(|(n, _)| lesson.module() == Some(*n)).map_or("", |(_, title)| title),
        title = text(&preview["title"])?,
        setup = setup,
        marks = if marks.is_empty() { marks } else { format!(r#"<ul class="marks">{marks}</ul>"#) },
        next = if preview["asks_why"] == true { "See the question" } else { "Make a prediction" },
        next_icon = icon("right", 16),
        minutes = lesson.minutes,
        question = text(&preview["question"])?,
        options = options,
        action = text(&preview["action"])?,
        startup = STARTUP,
        picture = picture,
    ))
}

/// Turns an inline picture into an SVG file that includes the page's `tokens`.
///
/// The file is dark if its URL ends in `#dark`. An image can't see the theme of the page that shows it.
pub fn svg_file(picture: &str, tokens: &str) -> String {
    let styles = tokens.replace(r#"[data-theme="dark"]"#, ":target");
    picture.replacen('>', &format!(" xmlns='http://www.w3.org/2000/svg' id='dark'><style>{styles}</style>"), 1)
}
