//! Takes in what a teacher pastes, drops, or opens: result codes, results files, links, and exported classes.

use super::catalog::heading;
use super::managing::ClassAction;
use super::{Msg, Teach};
use crate::base::syntax::plain_text;
use crate::browser::{clipboard, dom, files, url};
use crate::store::{classes, custom_lessons};
use crate::widgets::shell::Shell;
use gloo::events::{EventListener, EventListenerOptions, EventListenerPhase};
use gloo::file::futures::read_as_bytes;
use gloo::utils::window;
use std::cell::Cell;
use terrarium_course::gradebook::{Change, Student};
use terrarium_course::{
    CodeError, Outline, Submission, custom_incident_id, find_codes, incident_title, scorm, stable_lesson_id,
};
use terrarium_model::route::{INCIDENT_PREFIX, View};
use terrarium_model::text::count;
use wasm_bindgen::JsCast;
use web_sys::FileList;
use yew::prelude::*;

/// The longest text or file that is read, in bytes.
const MAX_BYTES: usize = 5_000_000;

/// The most problems that are listed.
const MAX_LISTED_PROBLEMS: usize = 10;

thread_local! {
    /// The files that were dropped on another view, until this one has opened.
    static DROPPED: Cell<Option<FileList>> = const { Cell::new(None) };
}

/// Returns whether a file looks like one that the Teach page has exported.
pub(crate) fn is_class_file(name: &str) -> bool {
    [".class.json", ".csv", ".html", "-scorm.zip"].iter().any(|ending| name.ends_with(ending))
}

/// Opens the Teach page, and imports these files there.
pub(crate) fn open_files(files: FileList, shell: &Shell) {
    DROPPED.set(Some(files));
    shell.visit(View::Teach);
}

pub(super) fn import_dropped_files(send: &Callback<Msg>) {
    if let Some(files) = DROPPED.take() {
        read_files(Some(files), send);
    }
}

/// These listeners run before the app's own, which would treat a text or a file as a script.
pub(super) fn listeners(send: &Callback<Msg>) -> [EventListener; 4] {
    let listen = |name: &'static str, handle: fn(&Event, &Callback<Msg>)| {
        let (send, options) =
            (send.clone(), EventListenerOptions { phase: EventListenerPhase::Capture, passive: false });
        EventListener::new_with_options(&window(), name, options, move |event| handle(event, &send))
    };
    [
        listen("paste", on_paste),
        listen("drop", on_drop),
        listen("hashchange", |_, send| import_from_url(send)),
        listen("storage", |_, send| send.emit(Msg::Class(ClassAction::Reload))),
    ]
}

pub(super) fn text_message(text: &str) -> Msg {
    Msg::Receive(vec![(String::new(), (text.len() <= MAX_BYTES).then(|| text.into()))])
}

fn on_paste(event: &Event, send: &Callback<Msg>) {
    if !dom::is_in(event, "input:read-write, .t-fields textarea") {
        event.prevent_default();
        event.stop_propagation();
        send.emit(text_message(&clipboard::pasted_text(event).unwrap_or_default()));
    }
}

fn on_drop(event: &Event, send: &Callback<Msg>) {
    let list = files::drag_data(event, "files").and_then(|files| files.dyn_into::<FileList>().ok());
    let first = list.as_ref().and_then(|list| list.get(0)).map(|file| file.name());
    if first.is_some_and(|name| !name.ends_with(".lesson") && !name.ends_with(".incident")) {
        event.prevent_default();
        event.stop_propagation();
        read_files(list, send);
    }
}

pub(super) fn read_files(list: Option<FileList>, send: &Callback<Msg>) {
    let (files, send) = (list.map(gloo::file::FileList::from), send.clone());
    wasm_bindgen_futures::spawn_local(async move {
        let mut sources = Vec::new();
        for file in files.as_deref().unwrap_or_default() {
            sources.push((file.name(), read_file(file).await));
        }
        send.emit(Msg::Receive(sources));
    });
}

/// Returns a file's text. For a SCORM package, that's the text of its link file, which is empty if it has none.
async fn read_file(file: &gloo::file::File) -> Option<String> {
    let start = read_as_bytes(&file.slice(0, MAX_BYTES as u64)).await.ok()?;
    if file.name().ends_with(".zip") {
        return Some(scorm::playlist_page(&start, MAX_BYTES as u64).unwrap_or_default());
    }
    (file.size() <= MAX_BYTES as u64).then(|| terrarium_errors::decode(start))
}

/// Returns where an exported link file leads.
fn linked_address(name: &str, text: &str) -> Option<String> {
    let (_, rest) = text.split_once("<a href=\"").filter(|_| name.ends_with(".html") || name.ends_with(".zip"))?;
    Some(rest.split('"').next()?.replace("&amp;", "&"))
}

/// Takes the code in a student's link.
pub(super) fn import_from_url(send: &Callback<Msg>) {
    if let Some(code) = window().location().hash().unwrap_or_default().strip_prefix("#results=") {
        url::clear_fragment();
        send.emit(text_message(code));
    }
}

/// What some texts and files have added to the open class.
#[derive(Default)]
struct ImportSummary {
    /// The codes and files to store. The chat around a code isn't stored.
    results: Vec<(String, String)>,
    /// How many submissions made each kind of [`Change`].
    changes: [i64; 3],
    problems: Vec<String>,
}

impl Teach {
    pub(super) fn receive(&mut self, sources: Vec<(String, Option<String>)>) {
        let (mut summary, mut results) = (ImportSummary::default(), Vec::new());
        for (name, text) in sources {
            match text {
                Some(text) if text.contains("\"kafka-terrarium-class\"") || name.ends_with(".class.json") => {
                    self.import(&name, &text)
                }
                Some(text) if name.ends_with(".lesson") || name.ends_with(".incident") => {
                    self.import_item(&name, &text)
                }
                Some(text) if linked_address(&name, &text).and_then(|it| self.open_class_link(&it)).is_some() => {}
                Some(_) if name.ends_with(".zip") => summary.problems.push(format!(
                    "“{name}” has no playlist that can be imported. Import the class’s .class.json file instead."
                )),
                Some(text) if name.is_empty() && self.open_class_link(&text).is_some() => {}
                Some(text) => results.push((name, text)),
                None if name.is_empty() => summary.problems.push("That text is too large. The limit is 5 MB.".into()),
                None => summary.problems.push(format!("“{name}” is too large or can’t be read. The limit is 5 MB.")),
            }
        }
        if results.is_empty() && summary.problems.is_empty() {
            return;
        }
        // Homework names its class. Any other result belongs to the open one.
        let codes = results.iter().flat_map(|(_, text)| find_codes(text));
        let owners: Vec<Option<u32>> =
            codes.filter_map(|(_, code)| Some(Submission::read(code).ok()?.homework)).collect();
        let owner = owners.first().filter(|_| !owners.contains(&None)).and_then(|id| classes::get((*id)?));
        self.open(Some(owner.map_or(self.class.id, |class| class.id)));
        for (name, text) in &results {
            self.collect(name, text, &mut summary);
        }
        if !summary.results.is_empty() {
            let undo = ClassAction::RemoveResults(self.class.id, summary.results.clone());
            self.offer_action(format!("Updated the results of “{}”.", self.class.name()), "Undo", undo);
        }
        self.edit(&mut |class| class.results.append(&mut summary.results));
        if self.has_homework() && self.class.assignment.is_none() {
            self.assign();
        }
        self.import_messages = summary.messages(&self.class.name());
        self.codes.clear();
        self.focus = Some(".t-remarks".into());
    }

    /// Adds a lesson or an incident to the open class.
    fn import_item(&mut self, name: &str, text: &str) {
        let text = plain_text(text);
        if Outline::read(&text).is_none() && incident_title(&text).is_none() {
            return self.shell.show_error(format!("Cannot import {name}: expected a `lesson` or an `incident` line."));
        }

        let shared_name = match incident_title(&text) {
            Some(_) => format!("{INCIDENT_PREFIX}{}", custom_incident_id(&text)),
            None => stable_lesson_id(&text),
        };
        let item = custom_lessons::receive_all(vec![text], custom_lessons::Origin::File)(&shared_name);
        self.pick(&item);
        let undo = self.send.reform({
            let item = item.clone();
            move |()| Msg::Pick(item.clone())
        });
        self.shell.notify(format!("Added “{}” to the playlist.", heading(&item).0), "Remove it", undo);
    }

    fn collect(&mut self, file: &str, text: &str, summary: &mut ImportSummary) {
        let ImportSummary { results, changes, problems } = summary;
        let mut add = |student: Student, name: &str, text: &str| {
            let change = self.gradebook.add(student);
            changes[change as usize] += 1;
            results.extend((change != Change::Duplicate).then(|| (name.into(), text.into())));
        };
        let codes = find_codes(text);
        if codes.is_empty() && file.ends_with(".csv") {
            problems.push(format!("“{file}” has no result codes. Import the class’s .class.json file instead."));
        } else if codes.is_empty() && !file.is_empty() {
            match Student::from_file(text) {
                Ok(student) => add(student, file, text),
                Err(problem) => problems.push(format!("“{file}” {problem}")),
            }
        }
        let lines: Vec<&str> = text.lines().collect();
        for (line, code) in codes {
            let problem = match Submission::read(code) {
                Ok(Submission { homework: Some(id), .. }) if id != self.class.id => match classes::get(id) {
                    Some(class) => {
                        classes::update(id, &mut |class| {
                            class.results.push((String::new(), code.into()));
                            class.assignment = Some(super::results::graded_assignment(class));
                        });
                        format!("is homework for “{}”, so it was added to that class.", class.name())
                    }
                    None => {
                        "is homework for a class that isn’t in this browser. Import that class or paste its homework \
                             link, and then try again."
                            .into()
                    }
                },
                Ok(submission) => {
                    add(submission.into(), "", code);
                    continue;
                }
                Err(CodeError::Newer) => "is from a newer version of Kafka Terrarium. Reload to update.".into(),
                Err(CodeError::Damaged) => "is incomplete or damaged. Ask the student to send it again.".into(),
            };
            let location = if file.is_empty() { String::new() } else { format!(" of “{file}”") };
            let start: String = lines[line - 1].trim().chars().take(40).collect();
            problems.push(format!("The code on line {line}{location} (“{start}…”) {problem}"));
        }
    }
}

impl ImportSummary {
    /// Returns a summary, followed by the problems.
    fn messages(mut self, class: &str) -> Vec<String> {
        let [added, updated, duplicates] = self.changes;
        let mut summary = match added {
            0 => format!("No new students in “{class}”."),
            _ => format!("Added {} to “{class}”.", count(added, "student")),
        };
        if updated > 0 {
            summary += &format!(" Replaced {} with newer work from the same student.", count(updated, "result"));
        }
        if duplicates > 0 {
            summary += &format!(" Skipped {}.", count(duplicates, "duplicate"));
        }
        if self.changes == [0; 3] && self.problems.is_empty() {
            summary = "There’s no result code in that text. A code starts with KT and a digit, such as KT1-.".into();
        }
        let hidden = self.problems.len().saturating_sub(MAX_LISTED_PROBLEMS);
        self.problems.truncate(MAX_LISTED_PROBLEMS);
        self.problems.extend((hidden > 0).then(|| format!("And {hidden} more.")));
        self.problems.insert(0, summary);
        self.problems
    }
}
