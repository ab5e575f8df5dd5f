//! Opens scenarios, scripts, and files. Only the sandbox does that, so every other cluster passes the request on.

use super::{Action, Cluster};
use crate::browser::{files, url};
use crate::store::custom_lessons;
use crate::widgets::dialog::{self, script::ScriptSource};
use crate::widgets::episodes::EpisodeAction;
use crate::widgets::shell::Shell;
use gloo::file::File;
use terrarium_model::link::SaveStatus;
use terrarium_model::link::requests::{ParseLesson, ParseScript};
use terrarium_model::route::{Dialog, Route, View};
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use yew::prelude::*;

/// Something to open.
pub(crate) enum OpenRequest {
    Scenario(&'static Scenario),
    /// A script. If it's invalid, the dialog shows what's wrong with it.
    Script(ScriptSource),
    /// Pasted text. If it's a valid script, the dialog offers to open it.
    MaybeScript(ScriptSource),
    /// A script that is known to be valid.
    ValidScript(ScriptSource),
    /// The dialog with a script.
    EditScript(ScriptSource),
    /// The import dialog.
    Import,
    /// The session in the page's URL.
    Link,
    /// A save file, which joins the saved sessions.
    SaveFile(File),
    /// A save that opens right away.
    Recording(Vec<u8>),
    LessonFile(File),
    /// A detour's title and save, which joins the saved sessions.
    Detour(String, Vec<u8>),
}

/// A script's title, or its first error.
type ScriptCheck = Result<Option<String>, (u32, String)>;

impl Shell {
    /// Has the sandbox open something.
    pub(crate) fn open(&self, request: OpenRequest) {
        self.inboxes.sandbox.send(request.into());
    }

    /// Handles a file input that also accepts scripts and saves. Any other file is opened as `fallback`.
    pub(crate) fn file_chooser(&self, fallback: fn(File) -> OpenRequest) -> Callback<Event> {
        let shell = self.clone();
        Callback::from(move |event: Event| match files::take_chosen_file(&event) {
            Some(file) if dialog::script::is_script_name(&file.name()) => dialog::script::read(file.into(), &shell),
            Some(file) if file.name().to_ascii_lowercase().ends_with(".save") => {
                shell.open(OpenRequest::SaveFile(file.into()));
            }
            Some(file) => shell.open(fallback(file.into())),
            None => {}
        })
    }
}

impl Cluster {
    /// Opens a scenario, a script, or a file in the sandbox.
    pub(super) fn load(&mut self, request: OpenRequest) {
        match request {
            _ if !self.is_sandbox => self.shell.open(request),
            OpenRequest::Scenario(scenario) => {
                self.show_sandbox(None);
                self.session.start_new_session(Some(scenario.script.into()), Some(STORY_SEED));
            }
            OpenRequest::Script(source) => self.check_script(source, |source, parsed| {
                Some(match parsed {
                    Ok(title) => OpenRequest::ValidScript(if title.is_some() { source.without_name() } else { source }),
                    Err(_) => OpenRequest::EditScript(source),
                })
            }),
            // Commands without a `cluster` line may not be meant to replace the session, so ask first.
            OpenRequest::MaybeScript(source) => {
                self.check_script(source, |source, parsed| parsed.ok().map(|_| OpenRequest::EditScript(source)));
            }
            OpenRequest::ValidScript(source) => {
                self.show_sandbox(None);
                let seed = source.seed();
                self.session.open_script(source.text, seed, source.name);
            }
            OpenRequest::EditScript(source) => {
                self.dialog.script = source;
                self.show_sandbox(Some(Action::Step(dialog::Step::Script)));
            }
            OpenRequest::Import => {
                self.dialog.import_origin = (!self.is_shown).then(custom_lessons::current_route);
                self.show_sandbox(Some(Action::Open(Dialog::Import)));
            }
            OpenRequest::Link => {
                if let Some(link) = url::session_link() {
                    self.session.open_link(link);
                }
            }
            OpenRequest::SaveFile(file) => {
                self.show_sandbox(Some(Action::Open(Dialog::Sessions)));
                let title = file.name().trim_end_matches(".save").to_owned();
                self.shell.read_file(file, |shell, bytes| shell.inboxes.sandbox.send(Action::Import { bytes, title }));
            }
            OpenRequest::Recording(bytes) => {
                self.show_sandbox(None);
                let shell = self.shell.clone();
                self.session.open_recording(bytes, move |message| {
                    shell.show_error(format!("The test failed: {message}"));
                    shell.inboxes.sandbox.send(EpisodeAction::ShowList.into());
                });
            }
            OpenRequest::LessonFile(file) => self.open_lesson(file),
            OpenRequest::Detour(title, bytes) => self.save_detour(title, bytes),
        }
    }

    /// Shows the sandbox with the dialog that `open_dialog` opens, if any. Both are in the same history entry, so the
    /// Back button returns to the view that was on screen.
    fn show_sandbox(&mut self, open_dialog: Option<Action>) {
        self.route.dialog = None;
        if let Some(action) = open_dialog {
            self.apply(action);
        }
        if !self.is_shown || !matches!(self.route.view, View::Sandbox | View::Lab(_)) {
            self.route = Route { embed: self.route.embed, dialog: self.route.dialog.take(), ..View::Sandbox.into() };
            self.shell.visit(self.route.clone());
            self.reported.clone_from(&self.route);
        }
    }

    /// Has the worker parse a script, and opens what `then` returns for the result.
    fn check_script(&self, source: ScriptSource, then: fn(ScriptSource, ScriptCheck) -> Option<OpenRequest>) {
        let sender = self.sender.clone();
        self.session.request(ParseScript { text: source.text.clone() }, move |_, result| {
            if let Some(request) = then(source, result) {
                sender.send_message(request);
            }
        });
    }

    fn open_lesson(&self, file: File) {
        let (session, name) = (self.session.clone(), file.name());
        self.shell.read_file(file, move |shell, bytes| {
            let shell = shell.clone();
            session.request(ParseLesson { bytes }, move |_, parsed| match parsed {
                Ok(text) => shell.visit(View::Lesson(custom_lessons::receive(&text))),
                Err(reason) => shell.show_error(format!("Cannot open {name}: {reason}.")),
            });
        });
    }

    fn save_detour(&self, title: String, bytes: Vec<u8>) {
        let shell = self.shell.clone();
        self.session.import(bytes, move |result| {
            let text = match result {
                Ok(SaveStatus::Saved) => format!("Saved “{title}” with your sessions."),
                Ok(_) => format!("Added “{title}” to your sessions. This tab can’t save it, so export it to keep it."),
                Err(reason) => return shell.show_error(format!("Cannot save the detour: {reason}.")),
            };
            let sessions = Route { dialog: Some(Dialog::Sessions), ..View::Sandbox.into() };
            shell.notify(text, "Show sessions", shell.callback(move |shell| shell.visit(sessions.clone())));
        });
    }
}
