//! Changes to the form. Any change that replaces what the user entered offers an undo.

use super::engine::Parsed;
use super::opening::with_spaces_after_commas;
use super::workspace::{Editor, Form, History};
use super::{Action, Experiments, LINKED_INDEX};
use crate::base::reports::Experiment;
use crate::widgets::shell::Shell;
use terrarium_model::experiment::ClusterNumbers;
use terrarium_model::link::requests::{ParseClusterNumbers, ParseExperiment};

#[derive(Clone)]
pub(super) enum Edit {
    /// Set the parameter at this index.
    Set(usize, String),
    /// Choose the first or second parameter to vary, or none if the name is empty.
    Vary(usize, String),
    /// Set the comma-separated values of the first or second varied parameter.
    Values(usize, String),
    Seeds(u32),
}

/// What an undo puts back in one workspace.
#[derive(Clone)]
pub(super) struct Snapshot {
    question: usize,
    form: Form,
    history: Option<History>,
}

impl Experiments {
    pub(super) fn edit(&mut self, edit: Edit) {
        let Some(draft) = self.current_mut().draft_mut() else { return };
        match edit {
            Edit::Set(index, value) => draft.parameters[index].value = value,
            Edit::Vary(index, name) => vary(draft, index, &name),
            Edit::Values(index, list) => draft.vary[index].1 = list.split(',').map(str::to_owned).collect(),
            Edit::Seeds(seeds) => draft.seeds = seeds,
        }
        self.current_mut().form.is_edited = true;
        self.on_form_change(self.location.question);
    }

    fn on_form_change(&mut self, question: usize) {
        self.workspaces[question].run_error = None;
        self.check(question);
    }

    pub(super) fn reset(&mut self, shell: &Shell) {
        let question = self.location.question;
        self.offer_undo("The form has its defaults again.".into(), vec![self.snapshot(question, false)], shell);
        self.stop(question);
        let form = &mut self.current_mut().form;
        *form = Form { linked: form.linked.take(), ..Form::default() };
        self.on_form_change(question);
    }

    pub(super) fn set_editor(&mut self, editor: Option<Editor>, shell: &Shell) {
        let script = self.current().script().unwrap_or_default();
        self.focus = Some(if editor.is_some() { "#results textarea" } else { "#results h1" });
        match &self.current().form.editor {
            Some((open, _)) if Some(*open) == editor => return,
            Some((_, text)) if !text.is_empty() && *text != script => {
                let snapshot = self.snapshot(self.location.question, false);
                self.offer_undo("Closed the editor without using your text.".into(), vec![snapshot], shell);
            }
            _ => {}
        }
        let workspace = self.current_mut();
        workspace.form.editor = editor.map(|kind| (kind, if kind == Editor::Script { script } else { String::new() }));
        workspace.editor_error = None;
    }

    pub(super) fn apply_text(&mut self) {
        let Some((editor, text)) = self.current().form.editor.clone() else { return };
        let question = self.location.question;
        match editor {
            Editor::Script => {
                self.parse(question, ParseExperiment { text: text.clone() }, |it| Parsed::Script(text, it))
            }
            Editor::Cluster => {
                self.parse(question, ParseClusterNumbers { text: text.clone() }, |it| Parsed::Cluster(text, it))
            }
        }
    }

    pub(super) fn use_script(&mut self, question: usize, experiment: Experiment, shell: &Shell) {
        self.workspaces[question].form.editor = None;
        self.offer_undo("The form now uses your script.".into(), vec![self.snapshot(question, false)], shell);
        let workspace = &mut self.workspaces[question];
        workspace.form.draft = Some(with_spaces_after_commas(experiment));
        workspace.form.is_edited = true;
        workspace.last_check = None;
        self.location.is_form_open = true;
        self.focus = Some("#results h1");
        self.on_form_change(question);
    }

    /// Fills in a cluster's numbers for this question, and for each built-in one that the user hasn't edited.
    pub(super) fn import(&mut self, question: usize, numbers: &ClusterNumbers, shell: &Shell) {
        let mut snapshots = Vec::new();
        for other in 0..=LINKED_INDEX {
            if other == question || other != LINKED_INDEX && !self.workspaces[other].form.is_edited {
                snapshots.push(self.snapshot(other, false));
                self.workspaces[other].form.cluster = Some(numbers.clone());
                self.workspaces[other].fill_in_cluster();
                self.on_form_change(other);
            }
        }
        self.location.link = None;
        self.location.is_form_open = true;
        self.offer_undo("Filled in your cluster’s numbers.".into(), snapshots, shell);
    }

    pub(super) fn snapshot(&self, question: usize, with_history: bool) -> Snapshot {
        let workspace = &self.workspaces[question];
        Snapshot { question, form: workspace.form.clone(), history: with_history.then(|| workspace.history.clone()) }
    }

    pub(super) fn offer_undo(&self, text: String, snapshots: Vec<Snapshot>, shell: &Shell) {
        shell.notify(text, "Undo", self.send.reform(move |()| Action::Restore(snapshots.clone())));
    }

    pub(super) fn restore(&mut self, snapshots: Vec<Snapshot>, shell: &Shell) {
        // The user may have typed more since the snapshots were taken.
        let replaced: Vec<_> = snapshots.iter().map(|it| self.snapshot(it.question, it.history.is_some())).collect();
        let redo = self.send.reform(move |()| Action::Restore(replaced.clone()));
        shell.notify("Restored what you had before.".into(), "Switch back", redo);
        for Snapshot { question, form, history } in snapshots {
            self.workspaces[question].form = form;
            self.workspaces[question].last_check = None;
            if let Some(history) = history {
                self.stop(question);
                self.workspaces[question].history = history;
                self.save_history(question);
            }
            self.on_form_change(question);
        }
    }
}

/// Varies another parameter, starting with all of its choices, or with its value and twice that.
fn vary(draft: &mut Experiment, index: usize, name: &str) {
    let values = draft.parameter(name).map(|parameter| match parameter.value.parse::<u32>() {
        _ if !parameter.choices.is_empty() => parameter.choices.iter().map(|(choice, _)| choice.clone()).collect(),
        Ok(number) => vec![parameter.value.clone(), format!(" {}", (2 * u64::from(number)).max(1))],
        Err(_) => vec![parameter.value.clone()],
    });
    draft.vary.splice(index..draft.vary.len().min(index + 1), values.map(|values| (name.to_owned(), values)));
}
