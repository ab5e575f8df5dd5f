//! The list of everything that a playlist can contain, and its search.

use super::controls::{BUTTON, card, checkbox, group, note, paragraph, tab_link};
use super::managing::{ClassAction, READY_MADE};
use super::{Field, Msg, Teach};
use crate::base::Sort;
use crate::browser::files;
use crate::browser::icons::icon;
use crate::store::{custom_lessons, incidents};
use terrarium_course::search::stem;
use terrarium_course::{INCIDENTS, Path, lessons, modules};
use terrarium_model::route::{INCIDENT_PREFIX, Route, View};
use terrarium_model::scenarios::{SCENARIOS, Scenario};
use yew::prelude::*;

const CUSTOM_SECTION: &str = "Your lessons";
const CORE_SECTION: &str = "Core lessons";

struct Entry {
    section: String,
    item: String,
    description: String,
}

fn entries() -> Vec<Entry> {
    let mut catalog = Vec::new();
    let mut add = |section: &str, item: &str, description: &str| {
        catalog.push(Entry { section: section.into(), item: item.into(), description: description.replace('`', "") });
    };
    for (name, text) in custom_lessons::all() {
        add(
            CUSTOM_SECTION,
            &name,
            first_sentence(text.lines().find_map(|line| line.strip_prefix("> ")).unwrap_or_default()),
        );
    }
    for module in modules() {
        for lesson in module.lessons {
            add(
                &format!("{}. {}", module.number, module.title),
                &lesson.id,
                &format!("Covers {}.", lesson.terms.join(", ")),
            );
        }
    }
    for scenario in SCENARIOS.iter().filter(|it| it.group.is_some()) {
        add("Scenarios", scenario.name, first_sentence(&scenario.text()));
    }
    for (id, difficulty, _) in INCIDENTS {
        add("Incidents", &format!("{INCIDENT_PREFIX}{id}"), &format!("An on-call exercise ({difficulty})."));
    }
    for id in incidents::custom_ids() {
        add("Incidents", &format!("{INCIDENT_PREFIX}{id}"), "Your own on-call exercise.");
    }
    catalog
}

fn first_sentence(text: &str) -> &str {
    text.split_inclusive(". ").next().unwrap_or_default()
}

/// Returns an item's title without markup, and its length in minutes.
pub(super) fn heading(item: &str) -> (String, u32) {
    let (title, minutes) = custom_lessons::heading(item).unwrap_or_default();
    (title.replace('`', ""), minutes)
}

impl Teach {
    /// Returns the sections that start open.
    pub(super) fn used_sections(&self) -> Vec<String> {
        let mut used = entries();
        used.retain(|entry| {
            entry.section == CUSTOM_SECTION
                || self.class.items.contains(&entry.item)
                || self.class.items.is_empty() && entry.item == lessons()[0].id
        });
        used.into_iter().map(|entry| entry.section).collect()
    }

    /// Returns a built-in lesson's file, if it has been downloaded.
    pub(super) fn source(&self, id: &str) -> Option<&str> {
        self.sources.iter().find(|(other, text)| other == id && !text.is_empty()).map(|(_, text)| &**text)
    }

    /// Downloads the lessons that a search needs, and those that have the text of the homework's answers.
    pub(super) fn download_sources(&mut self) {
        for lesson in lessons() {
            let is_graded = || {
                self.gradebook
                    .students
                    .iter()
                    .any(|it| it.submission.homework.is_some() && it.answer(&lesson.id).is_some())
            };
            if self.sources.iter().all(|(id, _)| *id != lesson.id) && (!self.search.is_empty() || is_graded()) {
                self.sources.push((lesson.id.clone(), "".into()));
                let (send, shell) = (self.send.clone(), self.shell.clone());
                files::fetch_course_file(&format!("{}.lesson", lesson.id), move |text| match text {
                    Ok(text) => send.emit(Msg::Source(lesson.id.clone(), text)),
                    Err(message) => shell.show_error(message),
                });
            }
        }
    }

    fn matches(&self, Entry { section, item, description }: &Entry) -> bool {
        let mut text = format!("{item} {} {section} {description}", heading(item).0);
        let source = Scenario::named(item).map(|it| it.script).or_else(|| self.source(item)).unwrap_or_default();
        // Only the prose counts, because many scripts change a setting that they aren't about.
        text.extend(source.lines().filter(|line| line.starts_with('>') || line.starts_with("#:")));
        text.make_ascii_lowercase();
        self.search.to_ascii_lowercase().split_whitespace().all(|word| text.contains(stem(word)))
    }

    pub(super) fn catalog(&self) -> Html {
        let mut starts = vec![note("Start from:")];
        for (n, (label, ..)) in READY_MADE.iter().enumerate() {
            starts.push(self.button(BUTTON, label, Msg::Class(ClassAction::StartFrom(n))));
        }
        let mut found = entries();
        found.retain(|entry| self.search.is_empty() || self.matches(entry));

        // Many lessons mention a word, so the ones that a first class needs come first.
        if !self.search.is_empty() {
            let is_core = |entry: &&mut Entry| Path::Core.lessons().iter().any(|lesson| lesson.id == entry.item);
            found.iter_mut().filter(is_core).for_each(|entry| entry.section = CORE_SECTION.into());
            found.order_by_key(|entry| entry.section != CORE_SECTION);
        }
        let mut sections: Vec<Html> =
            found.chunk_by(|a, b| a.section == b.section).map(|section| self.section(section)).collect();
        if found.is_empty() {
            sections.push(paragraph("t-empty", "No lessons match your search."));
        }
        let search = self.field(Field::Search, "Search lessons", "Search by title, term, or setting", &self.search);
        card("t-pick", "Pick lessons", "", &[search, group("t-starts", &starts), group("t-catalog", &sections)])
    }

    fn section(&self, entries: &[Entry]) -> Html {
        let name = &entries[0].section;
        let is_open = self.is_expanded(name) || !self.search.is_empty();
        let count = entries.iter().filter(|entry| self.class.items.contains(&entry.item)).count();
        let row = |Entry { item, description, .. }: &Entry| {
            let (title, minutes) = heading(item);
            let pick = checkbox(item, &title, self.class.items.contains(item), self.click(Msg::Pick(item.clone())));
            let preview = tab_link("Preview", &Route::from(View::Lesson(item.clone())).query());
            group("t-entry", &[pick, preview, note(&format!("{minutes} min · {description}"))])
        };
        html! {
            <div>
                <button aria-expanded={is_open.to_string()} onclick={self.click(Msg::Expand(name.clone()))}>
                    { icon("right", 14) }{ name }<small>{ (count > 0).then(|| format!("{count} selected")) }</small>
                </button>
                <div>{ for entries.iter().filter(|_| is_open).map(row) }</div>
            </div>
        }
    }
}
