//! Accepts Compose and properties files in place of scripts. They are recognized by name, and warnings about them go to
//! stderr.

use super::Console;
use super::run::{name_of, read};
use crate::base::syntax::is_describe_output;
use crate::import::{FileKind, Imported, Report, Warning, check_client, variables_error, variables_in};
use crate::script::{Line, Script, Statement};
use serde_json::{Value, json};
use std::path::Path;
use terrarium_sim::script::with_heredoc;

/// The warnings and notes for each imported file.
#[derive(Default)]
pub(super) struct Reports(Vec<(String, Report)>);

impl Reports {
    /// Returns a file's script: its own text, or a script generated from the cluster it describes. With `on_host`,
    /// brokers get the ports that the Compose file publishes.
    pub(super) fn script_of(&mut self, file: &Path, text: String, on_host: bool) -> Result<String, String> {
        let name = name_of(file);
        let is_described = || !name.ends_with(".terra") && describes_a_cluster(&text);
        if !FileKind::is_named(&name) && !is_described() {
            return Ok(text);
        }
        // As in Docker Compose, the environment overrides the `.env` file in the same directory.
        let stored = read(&file.with_file_name(".env")).unwrap_or_default();
        if let Some(error) = variables_error(&stored).filter(|_| name.ends_with(".yml") || name.ends_with(".yaml")) {
            return Err(error.in_file(".env"));
        }
        let stored = variables_in(&stored, &variable);
        let variables = |name: &str| {
            variable(name).or_else(|| stored.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.clone()))
        };
        let imported = Imported::read(&name, &text, &variables).map_err(|error| error.in_file(&name))?;
        let script = if on_host { imported.script_on_host() } else { imported.script() };
        self.0.push((name, imported.report));
        Ok(script)
    }

    /// Checks client properties files against a script's cluster. Errors in the script are reported when it runs, not
    /// here.
    pub(super) fn check_clients(&mut self, files: &[impl AsRef<Path>], script: &str) -> Result<(), String> {
        for file in files {
            let text = read(file.as_ref())?;
            let report = Script::parse(script).map(|script| check_client(&text, &script.spec));
            self.0.extend(report.ok().map(|report| (name_of(file.as_ref()), report)));
        }
        Ok(())
    }

    /// Prints the warnings in compiler format, along with the notes unless `quiet` is set.
    pub(super) fn print(&self, console: &mut Console<'_>, quiet: bool) {
        for (name, report) in &self.0 {
            let notes = report.notes.iter().filter(|_| !quiet).map(|note| ("note", note));
            for (kind, it) in notes.chain(report.warnings.iter().map(|warning| ("warning", warning))) {
                console.err(&format!("{name}:{}: {kind}: {it}\n", it.line));
            }
        }
    }

    /// Returns the `warnings` and `notes` JSON fields, or nothing if no file was imported.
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

/// Returns `true` for the output of `--describe`, but not for a script or a tutorial that contains such output. Parsing
/// can't decide that alone, because quoted output parses as notes, and a terminal's transcript parses as a tutorial.
pub(super) fn describes_a_cluster(text: &str) -> bool {
    let does_more = |line: &Line| match &line.kind {
        Statement::Note(_) | Statement::Run(_) => false,
        Statement::Tool(_) | Statement::Shell(_) => line.text.contains("-console-") || with_heredoc(line).is_some(),
        _ => true,
    };
    is_describe_output(text) && !Script::parse(text).is_ok_and(|script| script.lines.iter().any(does_more))
}

/// Returns a file's script, and prints any import warnings and notes.
pub(super) fn script_of(file: &Path, text: String, console: &mut Console<'_>) -> Result<String, String> {
    let mut reports = Reports::default();
    let script = reports.script_of(file, text, false)?;
    reports.print(console, false);
    Ok(script)
}

#[expect(clippy::disallowed_methods, reason = "Compose files can refer to environment variables")]
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}
