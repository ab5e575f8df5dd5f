//! Everything that belongs to one question: its defaults, the user's form, and the user's results.

use super::pool::Pool;
use crate::base::reports::Experiment;
use serde::{Deserialize, Serialize};
use std::rc::Rc;
use terrarium_model::experiment::{ClusterNumbers, Field, FormCheck, Results};

/// What the user is editing as text.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Editor {
    Script,
    /// The output of Kafka's `--describe` commands.
    Cluster,
}

/// What the user has entered.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Form {
    /// The experiment as its link had it.
    pub(super) linked: Option<Experiment>,
    /// The values as they were typed. `None` while they're the defaults.
    pub(super) draft: Option<Experiment>,
    /// Whether the draft has the user's own changes, and not just imported numbers.
    pub(super) is_edited: bool,
    pub(super) cluster: Option<ClusterNumbers>,
    pub(super) editor: Option<(Editor, String)>,
}

/// The results that the user has computed.
#[derive(Clone, Default)]
pub(super) struct History {
    pub(super) latest: Option<Rc<Results>>,
    /// What was on screen when the latest run started.
    pub(super) previous: Option<Rc<Results>>,
}

/// A built-in question's stored results.
#[derive(Default)]
pub(super) enum Defaults {
    #[default]
    NotRequested,
    Loading,
    Loaded(Rc<Results>),
    Missing,
}

#[derive(Default)]
pub(super) struct Workspace {
    pub(super) defaults: Defaults,
    /// The built-in question with its default numbers.
    pub(super) built_in: Option<Experiment>,
    pub(super) form: Form,
    /// The latest script that was checked, and the result.
    pub(super) last_check: Option<(String, FormCheck)>,
    /// Whether to run as soon as the form has been checked.
    pub(super) wants_run: bool,
    pub(super) history: History,
    /// Whether the browser refused to store the history.
    pub(super) is_unsaved: bool,
    pub(super) pool: Option<Pool>,
    pub(super) run_error: Option<String>,
    pub(super) editor_error: Option<String>,
    /// The variant whose charts the user chose.
    pub(super) selected: Option<usize>,
    /// The index of the heat map's metric.
    pub(super) metric: usize,
}

impl Workspace {
    /// The experiment before the user changed it.
    pub(super) fn original(&self) -> Option<&Experiment> {
        self.form.linked.as_ref().or(self.built_in.as_ref())
    }

    pub(super) fn draft(&self) -> Option<&Experiment> {
        self.form.draft.as_ref().or(self.original())
    }

    pub(super) fn draft_mut(&mut self) -> Option<&mut Experiment> {
        self.form.draft = self.draft().cloned();
        self.form.draft.as_mut()
    }

    /// Returns the draft without spaces, thousands separators, or values that the user has only started to type.
    pub(super) fn cleaned_draft(&self) -> Option<Experiment> {
        let mut draft = self.draft()?.clone();
        for (_, values) in &mut draft.vary {
            *values = values.iter().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty()).collect();
        }
        for parameter in &mut draft.parameters {
            parameter.value = parameter.value.trim().to_owned();
            if parameter.value.chars().all(|c| c.is_ascii_digit() || c == ',') {
                parameter.value.retain(|c| c != ',');
            }
        }
        Some(draft)
    }

    pub(super) fn script(&self) -> Option<String> {
        self.cleaned_draft().map(|draft| draft.to_script())
    }

    /// The result of checking the form, unless it has changed since.
    pub(super) fn current_check(&self) -> Option<&FormCheck> {
        let (script, check) = self.last_check.as_ref()?;
        (*script == self.script()?).then_some(check)
    }

    /// The form's errors. They stay until the next check, so that they don't flicker while the user types.
    pub(super) fn errors(&self) -> &[(Field, String)] {
        self.last_check.as_ref().map_or(&[], |(_, check)| &check.errors)
    }

    /// The experiment whose question, assumptions, and cost describe the form.
    pub(super) fn described_experiment(&self) -> Option<&Experiment> {
        self.last_check.as_ref().map(|(_, check)| &check.experiment).or(self.draft())
    }

    pub(super) fn fill_in_cluster(&mut self) {
        if let Some(numbers) = self.form.cluster.clone()
            && let Some(draft) = self.draft_mut()
        {
            numbers.fill(draft);
        }
    }
}
