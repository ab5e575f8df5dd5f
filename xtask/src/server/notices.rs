//! The pages that `cargo xtask serve` shows in place of what it hasn't built.

use crate::html;
use crate::markup::escape_html;
use crate::steps::Progress;
use std::time::Instant;

const HOW_TO_GET_MANUAL: &str = "<p>You can read it as Markdown, starting at <code>docs/README.md</code>. To add it to the page, \
    run <code>cargo xtask manual</code> and restart \
    <code>cargo xtask serve</code>. The first run installs mdBook, which takes a few minutes.</p>";

/// A build that has no previous page to show in the meantime.
pub struct FirstBuild {
    start: Instant,
    has_manual: bool,
    pub progress: Progress,
}

impl FirstBuild {
    pub fn start(has_manual: bool) -> Self {
        Self { start: Instant::now(), has_manual, progress: Progress::default() }
    }

    /// Returns the page that shows [`Self::status`], and keeps it current.
    pub fn page(&self, error: &str) -> String {
        let mut body = format!("<div id=\"status\">{}</div>", self.status(error));
        if !self.has_manual {
            body += &format!("<h2>This build won’t include the manual</h2>{HOW_TO_GET_MANUAL}");
        }
        html::append_script(&page("Building Kafka Terrarium", &body), include_str!("progress.js"))
    }

    /// Returns the HTML for the build's progress, or for `error` if that isn't empty.
    pub fn status(&self, error: &str) -> String {
        if !error.is_empty() {
            return format!(
                "<p>The build failed. To try again, save a source file or restart <code>cargo xtask serve</code>.</p>\
                 <pre>{}</pre>",
                escape_html(error)
            );
        }

        // Cargo never reports the last step as done, and it says nothing about our own steps after that.
        let Progress { done, total, crates } = &self.progress;
        let activity = match total {
            0 => "Getting ready".to_owned(),
            _ if done + 1 >= *total => "Finishing the last steps".to_owned(),
            _ => format!("{done} of {total} steps done · Compiling {}", escape_html(crates)),
        };
        let seconds = self.start.elapsed().as_secs();
        format!(
            "<p>The first development build takes about ten minutes on two cores, and its last steps are the slowest. \
             The simulator will open here when it’s ready.</p>\
             <progress aria-label=\"Build\" value=\"{done}\" max=\"{total}\"></progress>\
             <p class=\"activity\">{}:{:02} elapsed · {activity}</p>",
            seconds / 60,
            seconds % 60
        )
    }
}

pub fn missing_manual() -> String {
    let body = format!("{HOW_TO_GET_MANUAL}<p><a href=\"/\">Back to Kafka Terrarium</a></p>");
    page("This build doesn’t include the manual", &body)
}

fn page(title: &str, body: &str) -> String {
    include_str!("notice.html").replace("TITLE", title).replace("BODY", body)
}
