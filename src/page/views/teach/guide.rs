//! The tips at the end of the Teach page, and the clusters that a new lesson can start from.

use super::controls::{BUTTON, group, paragraph, tab_link};
use super::{Msg, Teach};
use crate::browser::url;
use crate::widgets::dialog;
use yew::prelude::*;

/// The name of the dialog that starts a lesson.
pub(super) const STARTERS: &str = "starters";

impl Teach {
    pub(super) fn guide(&self) -> Html {
        let tip = |title: &str, text: &str, action: Html| {
            html! {
                <article><h2>{ title }</h2>{ paragraph("", text) }{ action }</article>
            }
        };
        let hosting = url::manual().map(|manual| manual.replace("index.html", "teach/hosting.html"));
        let tips = [
            tip(
                "Presenting",
                "Press F in any lesson. PageDown advances, Q shows a QR code for the lesson, and H counts \
                 a show of hands.",
                tab_link("Try it with a lesson", "?lesson=1.1&present"),
            ),
            tip(
                "Speaker notes",
                "A second window on your laptop shows the right answer, the belief behind each wrong one, your own \
                 notes, and a timer.",
                tab_link("See a lesson’s notes", "?lesson=1.1&notes"),
            ),
            tip(
                "Your own lessons",
                "Choose what happens in a cluster, and write a question. The run decides which answer is right.",
                self.button("link", "Open the lesson maker", Msg::Expand(STARTERS.into())),
            ),
            tip(
                "Serving from your laptop",
                "Run “terrarium serve --lan”, and phones on the same network can open the page. The prebuilt binary \
                 and the Python wheel both contain the page, so they need no build.",
                hosting.map(|href| tab_link("Read about hosting and offline use", &href)).unwrap_or_default(),
            ),
        ];
        group("t-guide", &tips)
    }

    pub(super) fn starters_dialog(&self) -> Html {
        if !self.is_expanded(STARTERS) {
            return Html::default();
        }
        let starter = |template, title: &str, text: &str| {
            html! {
                <button onclick={self.click(Msg::WriteLesson(template))}><b>{ title }</b>{ text }</button>
            }
        };
        let body = [
            paragraph("", "Choose a cluster to start from. You’ll add what happens to it next."),
            starter(
                Some("group"),
                "A consumer group",
                "Two consumers share a topic. Keep one busy, crash it, or shut it down.",
            ),
            starter(
                Some("replicas"),
                "A replicated partition",
                "Three brokers and a producer. Crash the leader or shut it down.",
            ),
            starter(None, "Your sandbox session", "Everything that you did in the sandbox, in the same order."),
        ];
        let close = || Msg::Expand(STARTERS.into());
        dialog::frame(
            "Write your own lesson",
            self.send.reform(move |()| close()),
            group("t-starters", &body),
            self.button(BUTTON, "Cancel", close()),
        )
    }
}
