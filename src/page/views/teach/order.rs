//! The class's items in order, with its text slides and speaker notes.

use super::catalog::heading;
use super::controls::{button, card, group, note, paragraph};
use super::guide::STARTERS;
use super::managing::ClassAction;
use super::{Field, Msg, Teach};
use crate::base::format::format_stopwatch;
use crate::browser::dom;
use crate::browser::icons::icon;
use crate::store::custom_lessons;
use terrarium_course::{Schedule, incident_id};
use terrarium_model::scenarios::Scenario;
use terrarium_model::text::count;
use yew::prelude::*;

/// The time to plan for a text slide.
const SLIDE_MINUTES: u32 = 1;

pub(super) fn row_selector(index: usize) -> String {
    format!(".t-item:nth-child({})", index + 1)
}

impl Teach {
    fn heading(&self, item: &str) -> (String, u32) {
        match self.class.slide(item) {
            Some(("", _)) => ("Untitled slide".into(), SLIDE_MINUTES),
            Some((title, _)) => (title.into(), SLIDE_MINUTES),
            None => heading(item),
        }
    }

    pub(super) fn remove(&mut self, item: &str) {
        if dom::find(".t-remove:focus").is_some() {
            self.focus = Some("#t-order".into());
        }
        self.offer_undo(format!("Removed “{}”.", self.heading(item).0));
        self.edit(&mut |class| class.items.retain(|other| other != item));
    }

    pub(super) fn move_item(&mut self, item: &str, to: usize) {
        let mut items = self.class.items.clone();
        if items.get(to).is_some_and(|current| current != item) {
            items.retain(|other| other != item);
            items.insert(to, item.into());
            self.edit(&mut |class| class.items.clone_from(&items));
            self.focus = Some(row_selector(to) + " .t-grip");
        }
    }

    pub(super) fn order(&self) -> Html {
        let items = &self.class.items;
        let schedule = Schedule::from_lengths(&items.iter().map(|item| self.heading(item).1).collect::<Vec<_>>());
        let (mut total, mut plan) = (String::new(), String::new());
        let mut list = paragraph(
            "t-empty",
            "Select a lesson to add it here, start from a ready-made class, or paste a link to an earlier playlist.",
        );
        if !items.is_empty() {
            let pause = schedule
                .break_at
                .map(|at| format!(", a {}-minute break at {},", Schedule::BREAK_MINUTES, format_stopwatch(at)));
            plan = format!(
                "Includes {0} minutes to join{1} and {0} minutes to wrap up.",
                Schedule::MARGIN_MINUTES,
                pause.unwrap_or_default()
            );
            if !self.class.is_enabled("challenges") {
                plan += " The lessons’ times include their challenges, so you may finish early.";
            }
            total = format!("{} · {} min", count(items.len() as i64, "item"), schedule.total);
            list = self.list(&schedule);
        }
        let more = [
            self.button("link", "+ Add a scenario", Msg::Type(Field::Search, "Scenarios".into())),
            self.button("link", "+ Add a text slide", Msg::AddSlide),
            self.button("link", "+ Write your own lesson", Msg::Expand(STARTERS.into())),
            button("link", "Remove all", (!items.is_empty()).then(|| self.click(Msg::Class(ClassAction::RemoveAll)))),
        ];
        let content = [
            self.field(Field::Title, "Class title", "Name your class", &self.class.title),
            group("t-scroll", &[list]),
            note(&plan),
            group("t-more", &more),
            self.option("challenges", "Include each lesson’s challenge"),
            self.option("codes", "Give students a result code when they finish"),
        ];
        card("t-order", "Put them in order", &total, &content)
    }

    fn list(&self, schedule: &Schedule) -> Html {
        let onpointermove = self.dragged.clone().map(|item| {
            self.send.reform(move |event: PointerEvent| {
                let bottoms =
                    (0..).map_while(|n| Some(dom::find(&row_selector(n))?.get_bounding_client_rect().bottom()));
                Msg::Move(item.clone(), bottoms.take_while(|bottom| *bottom < event.client_y().into()).count())
            })
        });
        let rows = schedule.starts.iter().enumerate().map(|(index, start)| self.row(index, *start));
        html! { <ol {onpointermove} onlostpointercapture={self.send.reform(|_| Msg::Drag(None))}>{ for rows }</ol> }
    }

    fn row(&self, index: usize, start: u32) -> Html {
        let item = &self.class.items[index];
        let (title, minutes) = self.heading(item);
        let (slide, is_custom) =
            (self.class.slides.iter().find(|it| it.0 == *item), custom_lessons::text(item).is_some());
        let kind = match () {
            () if slide.is_some() => "Text slide",
            () if is_custom => "Your lesson",
            () if Scenario::named(item).is_some() => "Scenario",
            () if incident_id(item).is_some() => "Incident",
            () => "Lesson",
        };
        let action = match () {
            () if self.is_expanded(item) => "Done",
            () if slide.is_some() => "Edit slide",
            () if self.class.note(item).is_empty() => "Add notes",
            () => "Edit notes",
        };
        let mut details = vec![
            note(&format!("{kind} · {minutes} min · Starts at {}", format_stopwatch(start))),
            self.button("link", action, Msg::Expand(item.clone())),
        ];
        if is_custom {
            details.push(self.button("link", "Edit", Msg::Edit(item.clone())));
        }
        let mut fields = Vec::new();
        if self.is_expanded(item) {
            let help = "The first line is the heading. Add a question to discuss, a break, or a link to a sandbox \
                        session on its own line.";
            fields.extend(slide.map(|(_, text)| self.field(Field::Slide(item.clone()), "Slide text", help, text)));
            fields.push(self.field(
                Field::Notes(item.clone()),
                "Speaker notes",
                "Speaker notes, which only you see",
                self.class.note(item),
            ));
        }
        html! {
            <li class="t-item" key={item.clone()}>
                { self.drag_handle(index, &title) }
                <div><b>{ &title }</b>{ group("t-details", &details) }{ group("t-fields", &fields) }</div>
                <button
                    class="t-remove"
                    aria-label={format!("Remove “{title}”")}
                    onclick={self.click(Msg::Pick(item.clone()))}
                >
                    { icon("x", 14) }
                </button>
            </li>
        }
    }

    fn drag_handle(&self, index: usize, title: &str) -> Html {
        let item = self.class.items[index].clone();
        let drag = Msg::Drag(Some(item.clone()));
        let onpointerdown = self.send.reform(move |event: PointerEvent| {
            // A row loses the pointer when it moves, so the list takes it. This fails only if the pointer is already
            // up.
            let _ = dom::find(".t-scroll ol").map(|list| list.set_pointer_capture(event.pointer_id()));
            drag.clone()
        });
        let send = self.send.clone();
        let onkeydown = move |event: KeyboardEvent| {
            let to = match &*event.key() {
                "ArrowUp" => index.saturating_sub(1),
                "ArrowDown" => index + 1,
                _ => return,
            };
            event.prevent_default();
            send.emit(Msg::Move(item.clone(), to));
        };
        let label = format!("Move “{title}” from position {} with the arrow keys", index + 1);
        html! {
            <button class="t-grip" aria-label={label} title="Drag, or use the arrow keys" {onpointerdown} {onkeydown}>
                { "⠿" }
                <i>{ index + 1 }</i>
            </button>
        }
    }
}
