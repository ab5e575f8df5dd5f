//! Compose files and properties on the command line: known by their names, with what will go wrong on the standard error.

use super::Console;
use super::run::{name_of, read};
use crate::import::{FileKind, Imported, Report, Warning, check_client, variables_of};
use crate::script::Script;
use serde_json::{Value, json};
use std::path::Path;

/// What there is to say about the files that a command was given.
#[derive(Default)]
pub(super) struct Reports(Vec<(String, Report)>);

impl Reports {
    /// The script that a file stands for: its own text, or the cluster that it describes. `on_host` gives brokers the ports
    /// that a compose file publishes.
    pub(super) fn script_of(&mut self, file: &Path, text: String, on_host: bool) -> Result<String, String> {
        let name = name_of(file);
        if !FileKind::is_named(&name) {
            return Ok(text);
        }
        // As for Compose, the environment goes before the file `.env` beside it.
        let stored = variables_of(&read(&file.with_file_name(".env")).unwrap_or_default());
        let variables = |name: &str| {
            variable(name).or_else(|| stored.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.clone()))
        };
        let imported = Imported::read(&name, &text, &variables).map_err(|error| error.in_file(&name))?;
        let script = if on_host { imported.script_on_host() } else { imported.script() };
        self.0.push((name, imported.report));
        Ok(script)
    }

    /// Checks clients' properties against the cluster of a script. What is wrong with the script, its run says.
    pub(super) fn check_clients(&mut self, files: &[impl AsRef<Path>], script: &str) -> Result<(), String> {
        for file in files {
            let text = read(file.as_ref())?;
            let report = Script::parse(script).map(|script| check_client(&text, &script.spec));
            self.0.extend(report.ok().map(|report| (name_of(file.as_ref()), report)));
        }
        Ok(())
    }

    /// Prints the warnings as a compiler would, and the notes unless it is to be quiet.
    pub(super) fn print(&self, console: &mut Console<'_>, quiet: bool) {
        for (name, report) in &self.0 {
            let notes = report.notes.iter().filter(|_| !quiet).map(|note| ("note", note));
            for (kind, it) in notes.chain(report.warnings.iter().map(|warning| ("warning", warning))) {
                console.err(&format!("{name}:{}: {kind}: {it}\n", it.line));
            }
        }
    }

    /// The fields `warnings` and `notes` of a JSON object, if there was such a file.
    pub(super) fn fields(&self) -> Vec<(&'static str, Value)> {
        let list = |of: fn(&Report) -> &[Warning]| {
            let all = self.0.iter().flat_map(|(name, report)| of(report).iter().map(move |it| (name, it)));
            let object = |(name, it): (&String, &Warning)| {
                let mut object = json!(it);
                object["file"] = name.as_str().into();
                object
            };
            all.map(object).collect()
        };
        match self.0.is_empty() {
            true => Vec::new(),
            false => vec![("warnings", list(|it| &it.warnings)), ("notes", list(|it| &it.notes))],
        }
    }
}

/// The script that a file stands for, with what there is to say about it printed.
pub(super) fn script_of(file: &Path, text: String, console: &mut Console<'_>) -> Result<String, String> {
    let mut reports = Reports::default();
    let script = reports.script_of(file, text, false)?;
    reports.print(console, false);
    Ok(script)
}

#[expect(clippy::disallowed_methods, reason = "a compose file's variables are those of the environment")]
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}
