//! Writes the scripts that show a history on the stage.

use super::OnCall;
use super::run::Run;
use crate::script::Statement;
use crate::session::SessionExt;
use terrarium_model::incident::{ActionLabel, format_reading};
use terrarium_model::tour::MAX_STEPS;
use terrarium_watch::tour::SCRIPT_PREFIX;

/// Returns a script that repeats a history, with every command that isn't in the incident's script scheduled by `at`.
pub(super) fn replay_script(run: &Run) -> String {
    let is_setup = |kind: &Statement| matches!(kind, Statement::SetUp { .. });
    let first =
        run.session.parsed_script().lines.iter().find(|line| !is_setup(&line.kind)).map_or(1, |line| line.at.line);
    let mut script = format!("> # {}\n", run.incident.title);
    for (line, number) in run.incident.script.lines().zip(1..) {
        for typed in run.session.log().iter().filter(|it| number == first && it.refused.is_none()) {
            script += &format!("at {}s {}\n", typed.at.0 / 1_000_000, typed.line);
        }
        script.extend([line, "\n"]);
    }
    script + &format!("run {}s\n", run.now - run.paged_at + 1)
}

impl OnCall {
    /// Returns a script of the player's own run, with a step for each action instead of the file's steps.
    pub(super) fn own_replay(&self, labels: &[ActionLabel]) -> Option<String> {
        let run = &self.run;
        let is_step =
            |line: &&str| line.strip_prefix(SCRIPT_PREFIX).is_some_and(|rest| !rest.trim_start().starts_with("cast"));
        let script = replay_script(run);
        let mut script = String::from_iter(script.split_inclusive('\n').filter(|line| !is_step(line)));

        let mut add_step = |title: &str, tone: &str, at: u32, caption: &str| {
            let metric = run.alert_metric();
            let reading = format!("{}: {}.", run.incident.charts[0].0, format_reading(metric.unit, metric.value(at)));
            let step = format!("step \"{}\" --tone {tone} --if time() >= {at}s", title.replace('"', "'"));

            // In a caption, braces enclose an expression.
            for line in [step, format!("> {caption}"), format!("> {}", reading.replace(['{', '}'], ""))] {
                script += &format!("{SCRIPT_PREFIX}{line}\n");
            }
        };

        // If there are too many actions, the ones without an effect give way.
        let mut shown = Vec::from_iter(0..labels.len());
        while shown.len() >= MAX_STEPS {
            shown.remove(shown.iter().rposition(|n| labels[*n] == ActionLabel::NoEffect).unwrap_or(0));
        }
        for n in shown {
            let (tone, verdict) = match labels[n] {
                ActionLabel::Fix => ("plain", "helped **fix the cause**"),
                ActionLabel::WrongFix => ("bad", "was **a wrong fix**"),
                ActionLabel::Prevention => ("plain", "would have **prevented the incident**, but didn't fix it"),
                ActionLabel::NoEffect => ("warn", "had **no effect on the cause**"),
            };
            add_step(
                self.actions[n].command(),
                tone,
                self.actions[n].before.now,
                &format!("Action {} {verdict}.", n + 1),
            );
        }

        match run.cleared_at {
            Some(_) => add_step("The alert cleared", "plain", run.now, "The alert **cleared**."),
            None => add_step("The end", "bad", run.now, "The alert **hadn't cleared** when you stopped."),
        }
        (!labels.is_empty()).then_some(script)
    }
}
