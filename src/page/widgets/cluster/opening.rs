//! Opens scenarios, scripts, and files. Only the sandbox does that, so every other cluster passes the request on.

use super::{Action, Cluster};
use crate::browser::{files, url};
use crate::store::own;
use crate::widgets::dialog::{self, script::Source};
use crate::widgets::shell::Shell;
use gloo::file::File;
use terrarium_model::link::{Parse, Parsed, SaveStatus};
use terrarium_model::route::{Dialog, Route, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// Something to open.
pub(crate) enum Opening {
    Scenario(&'static Scenario),
    /// A script. If it's invalid, the dialog shows what's wrong with it.
    Script(Source),
    /// Pasted text. If it's a valid script, the dialog offers to open it.
    MaybeScript(Source),
    /// A script that is known to be valid.
    ValidScript(Source),
    /// The dialog with a script.
    EditScript(Source),
    /// The import dialog.
    Import,
    /// The session in the page's URL.
    Link,
    /// A save file, which joins the saved sessions.
    SaveFile(File),
    LessonFile(File),
    /// A detour's title and save, which joins the saved sessions.
    Detour(String, Vec<u8>),
}

/// A script's title, or its first error.
type ScriptCheck = Result<Option<String>, (u32, String)>;

impl Shell {
    /// Has the sandbox open something.
    pub(crate) fn open(&self, opening: Opening) {
        self.to.sandbox.send(opening.into());
    }

    /// Handles a file input that also accepts scripts. Any other file is opened as `otherwise`.
    pub(crate) fn file_chooser(&self, otherwise: fn(File) -> Opening) -> Callback<Event> {
        let shell = self.clone();
        Callback::from(move |event: Event| match files::chosen(&event) {
            Some(file) if dialog::script::is_named(&file.name()) => dialog::script::read(file.into(), &shell),
            Some(file) => shell.open(otherwise(file.into())),
            None => {}
        })
    }
}

impl Cluster {
    pub(super) fn load(&mut self, opening: Opening) {
        match opening {
            _ if !self.is_sandbox => self.shell.open(opening),
            Opening::Scenario(scenario) => {
                self.come_forward();
                self.session.begin(Some(scenario.script.into()), scenario.seed());
            }
            Opening::Script(source) => self.check_script(source, |source, parsed| {
                Some(match parsed {
                    Ok(title) => Opening::ValidScript(if title.is_some() { source.without_name() } else { source }),
                    Err(_) => Opening::EditScript(source),
                })
            }),
            // Commands without a `cluster` line may not be meant to replace the session, so ask first.
            Opening::MaybeScript(source) => {
                self.check_script(source, |source, parsed| parsed.ok().map(|_| Opening::EditScript(source)));
            }
            Opening::ValidScript(source) => {
                self.come_forward();
                let seed = source.seed();
                self.session.open_script(source.text, seed, source.name);
            }
            Opening::EditScript(source) => {
                self.come_forward();
                self.dialog.script = source;
                self.apply(Action::Step(dialog::Step::Script));
            }
            Opening::Import => {
                self.come_forward();
                self.apply(Action::Step(dialog::Step::Import));
            }
            Opening::Link => {
                if let Some(link) = url::link() {
                    self.session.follow(link);
                }
            }
            Opening::SaveFile(file) => {
                self.come_forward();
                self.apply(Action::Open(Dialog::Sessions));
                let title = file.name().trim_end_matches(".save").to_owned();
                self.shell.read_file(file, |shell, bytes| shell.to.sandbox.send(Action::Import { bytes, title }));
            }
            Opening::LessonFile(file) => self.open_lesson(file),
            Opening::Detour(title, bytes) => self.keep_detour(title, bytes),
        }
    }

    /// Shows the sandbox without a dialog, whichever view was on screen.
    fn come_forward(&mut self) {
        self.route.dialog = None;
        if !self.is_shown || !matches!(self.route.view, View::Sandbox | View::Lab(_)) {
            self.route = Route { embed: self.route.embed, ..View::Sandbox.into() };
            self.shell.visit(self.route.clone());
            self.reported.clone_from(&self.route);
        }
    }

    /// Has the worker parse a script, and opens what `then` returns for the result.
    fn check_script(&self, source: Source, then: fn(Source, ScriptCheck) -> Option<Opening>) {
        let sender = self.sender.clone();
        self.session.parse(Parse::Script(source.text.clone()), move |parsed| {
            if let Parsed::Script(result) = parsed
                && let Some(opening) = then(source, result)
            {
                sender.send_message(opening);
            }
        });
    }

    fn open_lesson(&self, file: File) {
        let (session, name) = (self.session.clone(), file.name());
        self.shell.read_file(file, move |shell, bytes| {
            let shell = shell.clone();
            session.parse(Parse::Lesson(bytes), move |parsed| match parsed {
                Parsed::Lesson(Ok(text)) => shell.visit(View::Lesson(own::receive(&text))),
                Parsed::Lesson(Err(reason)) => shell.error(format!("Cannot open {name}: {reason}.")),
                _ => {}
            });
        });
    }

    fn keep_detour(&self, title: String, bytes: Vec<u8>) {
        let shell = self.shell.clone();
        self.session.import(bytes, move |result| {
            let text = match result {
                Ok(SaveStatus::Saved) => format!("Saved “{title}” with your sessions."),
                Ok(_) => format!("Added “{title}” to your sessions. This tab can’t save it, so export it to keep it."),
                Err(reason) => return shell.error(format!("Cannot save the detour: {reason}.")),
            };
            let sessions = Route { dialog: Some(Dialog::Sessions), ..View::Sandbox.into() };
            shell.notify(text, "Show sessions", shell.callback(move |shell| shell.visit(sessions.clone())));
        });
    }
}
