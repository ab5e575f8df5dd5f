//! Creates, switches, imports, and deletes classes. Nothing here replaces a class, and every removal can be undone.

use super::controls::{BUTTON, group, warning};
use super::exporting::File;
use super::{Msg, Teach};
use crate::browser::persistent_storage;
use crate::store::{classes, custom_lessons, playlist};
use crate::widgets::dialog::add_form::input_value;
use std::rc::Rc;
use terrarium_course::{ClassFile, ClassPlan, Path, decode_lessons_link};
use terrarium_model::route::Route;
use yew::prelude::*;

/// Each ready-made class's button, title, and items. Without items, it's the core path.
pub(super) const READY_MADE: [(&str, &str, &str); 4] = [
    ("20-minute demo", "Kafka in 20 minutes", "1.0 2.2 3.3 leader-crash"),
    ("Consumer groups, 45 min", "Consumer groups", "1.5 3.1 3.2 3.3 3.4 group-cooperative 3.5 3.7"),
    (
        "Replication, 90 min",
        "Replication and failover",
        "6.1 6.2 6.4 follower-cut-off 6.3 6.5 3.6 7.2 7.3 7.4 7.5 7.6 unclean-election 7.7 rack-loss 8.1",
    ),
    ("Kafka in an hour", "Kafka in an hour", ""),
];

#[derive(Clone)]
pub(crate) enum ClassAction {
    Open(u32),
    /// Another tab has changed what's stored.
    Reload,
    New,
    Duplicate,
    Delete,
    /// Start from one of [`READY_MADE`].
    StartFrom(usize),
    RemoveAll,
    ClearResults,
    /// Grade homework on the playlist as it is now.
    Regrade,
    /// Take back the results that were just added to the class with this ID.
    RemoveResults(u32, Vec<(String, String)>),
    /// Put back whatever is missing from this earlier state of a class.
    Restore(Rc<ClassPlan>),
}

impl Teach {
    pub(super) fn class_bar(&self) -> Html {
        let option = |class: &Rc<ClassPlan>| {
            let selected = class.id == self.class.id;
            // The key keeps the browser's selection from staying on another option.
            html! {
                <option key={format!("{}{selected}", class.id)} value={class.id.to_string()} {selected}>
                    { class.name() }
                </option>
            }
        };
        let onchange = self.send.reform(|event: Event| {
            Msg::Class(ClassAction::Open(input_value(event.target()).parse().unwrap_or_default()))
        });
        let button = |label, action| self.button(BUTTON, label, Msg::Class(action));
        let mut parts = vec![
            html! {
                <label>
                    { "Class" }
                    <select aria-label="Open class" {onchange}>{ for classes::all().iter().map(option) }</select>
                </label>
            },
            button("New class", ClassAction::New),
            button("Duplicate", ClassAction::Duplicate),
            self.button(BUTTON, "Export", Msg::Download(File::Class)),
            self.file_button("Import"),
            button("Delete", ClassAction::Delete),
        ];
        parts.push(match () {
            () if classes::is_unstored() => warning(
                "This browser can’t store your classes. Export them before you close the page.",
                Html::default(),
            ),
            () if persistent_storage::is_granted() == Some(false) && !self.class.is_untouched() => warning(
                "This browser may delete your classes and lessons to free up space. Keep a copy of this class.",
                self.button(BUTTON, "Export a backup", Msg::Download(File::Class)),
            ),
            () => super::controls::note("Saved in this browser"),
        });
        group("t-card t-classes", &parts)
    }

    pub(super) fn on_class_action(&mut self, action: ClassAction) {
        let name = self.class.name();
        match action {
            ClassAction::Open(id) => self.open(Some(id)),
            ClassAction::Reload => {
                custom_lessons::reload();
                self.show(&classes::reload(self.class.id));
            }
            ClassAction::New => {
                self.add(classes::new());
                self.focus = Some("#t-order > input".into());
            }
            ClassAction::Duplicate => {
                let copy = ClassPlan { assignment: None, varies_numbers: true, ..self.class.clone() };
                // A short link would keep leading to the original.
                self.add(ClassPlan { results: Vec::new(), hands: Vec::new(), short_link: String::new(), ..copy });
                self.focus = Some("#t-order > input".into());
            }
            ClassAction::Delete if gloo::dialogs::confirm(&format!("Delete “{name}”, including its results?")) => {
                self.offer_undo(format!("Deleted “{name}”."));
                classes::remove(self.class.id);
                self.open(None);
            }
            ClassAction::ClearResults
                if gloo::dialogs::confirm(&format!("Remove all results and hand counts from “{name}”?")) =>
            {
                self.offer_undo("Removed the results.".into());
                self.import_messages.clear();
                self.edit(&mut |class| {
                    class.results.clear();
                    class.hands.clear();
                    class.assignment = None;
                });
            }
            ClassAction::Delete | ClassAction::ClearResults => {}
            ClassAction::RemoveResults(id, added) => {
                classes::update(id, &mut |class| class.results.retain(|result| !added.contains(result)));
                self.import_messages.clear();
                self.open(Some(id));
            }
            ClassAction::Regrade => {
                self.offer_undo("The points are now for the current playlist.".into());
                self.assign();
            }
            ClassAction::RemoveAll => {
                self.offer_undo("Removed all items.".into());
                self.edit(&mut |class| class.items.clear());
            }
            ClassAction::StartFrom(n) => self.start_from(n),
            ClassAction::Restore(old) if classes::get(old.id).is_none() => {
                self.open(Some(classes::add(ClassPlan::clone(&old))))
            }
            ClassAction::Restore(old) => {
                self.open(Some(old.id));
                self.edit(&mut |class| class.restore(&old));
            }
        }
    }

    /// Makes the current playlist the one that homework is graded on.
    pub(super) fn assign(&mut self) {
        self.edit(&mut |class| class.assignment = Some(super::results::current_assignment(class)));
    }

    /// Call this when a link leaves the page.
    pub(super) fn assign_if_homework(&mut self, link: &str) {
        if link == self.link(&self.class.route(true)) {
            self.assign();
        }
    }

    /// Call this before removing something from the class.
    pub(super) fn offer_undo(&self, message: String) {
        self.offer_action(message, "Undo", ClassAction::Restore(self.class.clone().into()));
    }

    pub(super) fn offer_action(&self, message: String, label: &'static str, action: ClassAction) {
        self.shell.notify(message, label, self.send.reform(move |()| Msg::Class(action.clone())));
    }

    fn start_from(&mut self, n: usize) {
        let (_, title, items) = READY_MADE[n];
        let mut items: Vec<String> = items.split_whitespace().map(Into::into).collect();
        if items.is_empty() {
            items = Path::Core.lessons().iter().map(|lesson| lesson.id.clone()).collect();
        }
        if self.class.items.is_empty() && !self.class.title.is_empty() {
            return self.edit(&mut |class| class.items.clone_from(&items));
        }
        self.add(ClassPlan { title: title.into(), items, ..classes::new() });
    }

    /// Stores a class under a name that no other has, and opens it. It takes the place of an untouched one.
    fn add(&mut self, mut class: ClassPlan) {
        if classes::get(self.class.id).is_some_and(|open| open.is_untouched()) {
            classes::remove(self.class.id);
        } else {
            let message = format!("This is a new class. “{}” is unchanged.", self.class.name());
            self.offer_action(message, "Go back to it", ClassAction::Open(self.class.id));
        }
        let (name, mut copies) = (class.name(), 1);
        while classes::all().iter().any(|other| other.name() == class.name()) {
            copies += 1;
            class.title = format!("{name} ({copies})");
        }
        self.open(Some(classes::add(class)));
    }

    /// Adds an exported class.
    pub(super) fn import(&mut self, name: &str, text: &str) {
        match serde_json::from_str(text.trim_start_matches('\u{feff}')) {
            Ok(ClassFile { version: ClassFile::VERSION, mut class, lessons }) => {
                class.id = ClassPlan::new(class.id).id;
                class.rename_items(&custom_lessons::receive_all(lessons, custom_lessons::Origin::File));
                self.add(class);
                self.offer_action(format!("Imported “{}”.", self.class.name()), "Delete it", ClassAction::Delete);
            }
            Ok(_) => {
                self.shell.show_error(format!("Cannot import {name}: it’s from a newer version of Kafka Terrarium."))
            }
            Err(_) => self
                .shell
                .show_error(format!("Cannot import {name}: expected a class that was exported from this page.")),
        }
    }

    /// Opens the class that a pasted link belongs to, or makes one from it. Returns `None` if the text isn't such a
    /// link.
    pub(super) fn open_class_link(&mut self, text: &str) -> Option<()> {
        let (_, link) = text.trim().split_once('?').filter(|_| !text.trim().contains(char::is_whitespace))?;
        let (query, lessons) = link.split_once("#lessons=").unwrap_or((link, ""));
        let mut route = Route::parse(query);
        playlist::rename_items(
            &mut route,
            &custom_lessons::receive_all(
                decode_lessons_link(lessons).unwrap_or_default(),
                custom_lessons::Origin::Link,
            ),
        );
        match playlist::read(&route)? {
            Ok(list) => {
                let (mut class, homework) = (
                    ClassPlan {
                        title: route.extra_param("title").map(|_| list.title).unwrap_or_default(),
                        items: list.items,
                        ..classes::new()
                    },
                    playlist::homework(&route),
                );
                if let Some(id) = homework {
                    (class.id, class.varies_numbers) = (id, playlist::varies_numbers(&route));
                }
                class.off.extend(route.extra_param("skip").unwrap_or_default().split_terminator(',').map(Into::into));
                let is_same = |other: &&Rc<ClassPlan>| {
                    homework.map_or_else(|| other.route(false) == class.route(false), |id| id == other.id)
                };
                match classes::all().iter().find(is_same) {
                    Some(known) => self.open(Some(known.id)),
                    None => self.add(class),
                }
            }
            Err(message) => self.shell.show_error(message),
        }
        Some(())
    }
}
