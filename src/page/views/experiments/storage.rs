//! Keeps the view's state in the browser tab, so that a reload restores it.

use super::opening::{Location, workspace_name};
use super::workspace::{Form, History};
use super::{Experiments, LINKED_INDEX};
use crate::browser::tab_storage;
use std::rc::Rc;
use terrarium_model::experiment::Results;

const FORMS_KEY: &str = "terrarium-experiments";

fn history_key(question: usize) -> String {
    format!("terrarium-results-{}", workspace_name(question))
}

impl Experiments {
    pub(super) fn load(&mut self) {
        let Some((location, forms)) = tab_storage::get::<(Location, [Form; LINKED_INDEX + 1])>(FORMS_KEY) else {
            return;
        };
        self.location = location;
        for (question, (workspace, form)) in self.workspaces.iter_mut().zip(forms).enumerate() {
            let stored: [Option<String>; 2] = tab_storage::get(&history_key(question)).unwrap_or_default();
            let [latest, previous] = stored.map(|text| Results::unpack(&text?).map(Rc::new));
            workspace.form = form;
            workspace.history = History { latest, previous };
        }
    }

    pub(super) fn save_forms(&self) {
        // A visitor who never opened the view has nothing to restore.
        if self.location != Location::default() || self.workspaces.iter().any(|workspace| workspace.draft().is_some()) {
            tab_storage::set(FORMS_KEY, (&self.location, self.workspaces.each_ref().map(|workspace| &workspace.form)));
        }
    }

    pub(super) fn save_history(&mut self, question: usize) {
        let workspace = &mut self.workspaces[question];
        let History { latest, previous } = &workspace.history;
        let packed = [latest, previous].map(|results| results.as_deref().map(Results::pack));
        workspace.is_unsaved = !tab_storage::set(&history_key(question), packed) && latest.is_some();
    }

    /// Saves the runs in progress. Compressing them after every simulation would take too long.
    pub(super) fn save_unfinished_runs(&mut self) {
        for question in 0..=LINKED_INDEX {
            if self.workspaces[question].pool.is_some() {
                self.save_history(question);
            }
        }
    }
}
