//! The ways to get a class to its students: a link, a presentation, homework, a handout, and an embedded page.

use super::catalog::heading;
use super::controls::{BUTTON, card, group, note, paragraph, tab_link, warning};
use super::exporting::File;
use super::managing::ClassAction;
use super::{Field, Msg, Teach};
use crate::browser::{qr, url};
use crate::store::{classes, custom_lessons, playlist};
use terrarium_course::scorm::escaped;
use terrarium_course::{has_ipv4_host, is_local_url, short_link};
use terrarium_model::route::{Route, View};
use yew::prelude::*;

/// Email and chat apps cut off longer links.
const MAX_LINK_LEN: usize = 8_000;

/// Warns that a link won't work from a student's home.
fn hosting_warning() -> Html {
    let text = "This address works only on your computer or your network. From home, students need a hosted copy.";
    if url::is_local() || has_ipv4_host(&url::public_page()) { warning(text, Html::default()) } else { Html::default() }
}

impl Teach {
    /// Returns a route's link, or nothing while the playlist is empty.
    pub(super) fn link(&self, route: &Route) -> String {
        if self.has_playlist() { playlist::shared_link(route) } else { String::new() }
    }

    pub(super) fn share(&self) -> Html {
        let mut presented = Route { present: true, ..self.class.route(false) };
        presented.rest.push(format!("{}={}", classes::PARAMETER, self.class.id));
        let code = match self.has_playlist() {
            true if !qr::fits(&playlist::join_link(&presented)) => {
                note("This link is too long for a QR code. Add a short link.")
            }
            true => qr::render(&playlist::join_link(&presented), "QR code for the playlist"),
            false => note("The QR code appears when you pick a lesson."),
        };
        let link = self.link(&self.class.route(false));
        let advice = match (short_link(&self.class.short_link), self.class.short_link.trim()) {
            (Some(_), _) => "The first slide shows your short link. Update its target whenever you change this class.",
            (None, "") if !playlist::can_be_typed(&playlist::join_link(&presented)) => {
                "The link contains your lessons, so it’s too long to type. Add a short link for the first slide."
            }
            (None, "") if !playlist::can_be_typed(&link) => {
                "Students scan an extra QR code for each lesson that you wrote. With a short link, they scan only one."
            }
            (None, "") => "For an address that’s easier to type, shorten the link above with any link shortener.",
            (None, _) => "That isn’t a web address, so the first slide shows the full link.",
        };
        let jump = |label, selector| self.button(BUTTON, label, Msg::Focus(selector));
        let content = [
            group("t-qr", &[code]),
            self.unchecked_lessons(),
            self.public_address(),
            self.link_field("Playlist link", "Copy link", &link),
            self.long_link_warning(&link, false),
            self.field(Field::ShortLink, "Short link", "Your short link (optional)", &self.class.short_link),
            note(advice),
            self.playlist_button("btn big primary", "Present", self.shell.link_callback(presented)),
            group("t-details", &[note("Works with a clicker."), tab_link("Open speaker notes", "?notes")]),
            group(
                "t-jumps",
                &[jump("Homework", "#t-homework"), jump("Handout", "#t-handout"), jump("Results", "#t-results")],
            ),
        ];
        card("t-share", "Share it", "", &content)
    }

    fn long_link_warning(&self, link: &str, is_homework: bool) -> Html {
        if link.len() <= MAX_LINK_LEN {
            return Html::default();
        }
        let save = self.button("link", "Save as a file", Msg::Download(File::Link { is_homework }));
        warning("Chat and email apps will cut off a link this long, so send a file that opens it.", save)
    }

    fn unchecked_lessons(&self) -> Html {
        let unchecked = self
            .class
            .items
            .iter()
            .filter(|item| custom_lessons::text(item).is_some_and(|text| !custom_lessons::has_passed(&text)));
        let warn = |item: &String| {
            let text = format!("“{}” hasn’t passed its check, so it may not work for students.", heading(item).0);
            warning(&text, self.button("link", "Check it", Msg::Edit(item.clone())))
        };
        unchecked.map(warn).collect()
    }

    /// Asks for an address that phones can reach, if the page itself is local.
    fn public_address(&self) -> Html {
        if !is_local_url(&url::page()) {
            return Html::default();
        }
        let (class, text) = match url::is_local() {
            true => (
                "t-warning",
                "Phones can’t open this page, because it’s running on your computer. Run “terrarium serve --lan” and \
                 enter the address it prints, or enter the address of a hosted copy.",
            ),
            false => ("t-warning t-solved", "Links and QR codes use this address:"),
        };
        let field = self.field(Field::Address, "Public address", "http://192.168.1.20:8080/", &self.address);
        let onsubmit = self.send.reform(|event: SubmitEvent| {
            event.prevent_default();
            Msg::UseAddress
        });
        html! {
            <form {class} {onsubmit}>
                { paragraph("", text) }
                { group("t-field", &[field, self.button(BUTTON, "Use it", Msg::UseAddress)]) }
                <p class="t-error" role="alert">{ self.address_error }</p>
            </form>
        }
    }

    pub(super) fn homework(&self) -> Html {
        // Students with different links would be graded on the same lessons.
        if self.differs_from_assignment() {
            let content = [
                warning(
                    "You’ve changed the playlist or one of its lessons since you assigned it. The link that you sent \
                     still works, and its points haven’t changed.",
                    Html::default(),
                ),
                self.button(BUTTON, "Assign it as a new class", Msg::Class(ClassAction::Duplicate)),
                self.button(BUTTON, "Replace the assignment and regrade", Msg::Class(ClassAction::Regrade)),
            ];
            return card("t-homework", "Homework", "", &content);
        }
        let link = self.link(&self.class.route(true));
        let content = [
            paragraph(
                "",
                "Send this link to assign the playlist. Each student starts fresh, with their own variant and no \
                 solutions, and sends you a code to paste under Results.",
            ),
            self.link_field("Homework link", "Copy homework link", &link),
            self.long_link_warning(&link, true),
            hosting_warning(),
            note(
                "A lesson has one point each for its prediction, its Check question, and its challenge, if you \
                 include challenges. Scenarios and incidents aren’t graded.",
            ),
            warning(
                "A static page can’t prevent cheating. Students can look up the answers, start over in another \
                 browser, or forge a code, so use this for practice, not for exams.",
                Html::default(),
            ),
        ];
        card("t-homework", "Homework", "", &content)
    }

    pub(super) fn handout(&self) -> Html {
        let mut route = Route { view: View::Handout(0), ..self.class.route(false) };
        route.rest.extend(self.class.disabled_options_parameter("omit", &["name", "qr", "answers"]));
        route.rest.push(format!("{}={}", classes::PARAMETER, self.class.id));
        let has_code = short_link(&self.class.short_link).is_some() || qr::fits(&self.link(&self.class.route(false)));
        let qr_note = if !has_code {
            note("The playlist’s link is too long for a QR code on the handout. Add a short link.")
        } else if playlist::custom_texts(&self.class.items).is_empty() {
            Html::default()
        } else {
            note(
                "Your own lessons don’t fit in a small QR code. Students scan the code at the top of \
                 the handout instead.",
            )
        };
        let content = [
            paragraph("", "Each lesson’s question and picture, with room to write. It fits Letter or A4 paper."),
            self.option("name", "Line for the student’s name"),
            self.option("qr", "QR code for each lesson"),
            if self.class.is_enabled("qr") { qr_note } else { Html::default() },
            self.option("answers", "Answer key, on its own page"),
            self.playlist_button(BUTTON, "Preview and print", self.shell.link_callback(route)),
        ];
        card("t-handout", "Handout", "", &content)
    }

    pub(super) fn embed(&self) -> Html {
        let link = self.link(&Route { embed: true, ..self.class.route(false) });
        let code = format!(
            "<iframe src=\"{}\" title=\"{}\" width=\"100%\" height=\"720\" allow=\"clipboard-write; \
             fullscreen\"></iframe>",
            escaped(&link),
            escaped(&self.class.name())
        );
        let download = Msg::Download(File::Scorm);
        let (description, label, action) = match url::single_file() {
            Some(_) => {
                ("It contains the whole page, so it needs no other server.".into(), "Download the package", download)
            }
            None if url::is_local() => (
                "It loads the lessons from a hosted copy of this page, so it needs that copy’s address.".into(),
                "Enter a public address first",
                Msg::Focus("#t-share form input"),
            ),
            None => (format!("It loads the lessons from {}.", url::public_page()), "Download the package", download),
        };
        let content = [
            hosting_warning(),
            paragraph("", "Put the playlist in your course page:"),
            self.link_field("Embed code", "Copy HTML", if link.is_empty() { "" } else { &code }),
            paragraph(
                "",
                "Or upload a SCORM 1.2 package to Moodle or another learning platform. Each lesson reports its \
                 completion, score, and prediction.",
            ),
            note(&description),
            self.playlist_button(BUTTON, label, self.click(action)),
        ];
        card("t-embed", "Embed", "", &content)
    }
}
