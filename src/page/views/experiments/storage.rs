//! Keeps the view's state in the browser tab, so that a reload restores it.

use super::opening::{Place, name_of};
use super::workspace::{Form, History};
use super::{Experiments, LINKED};
use crate::browser::tab_storage;
use std::rc::Rc;
use terrarium_model::experiment::Results;

const FORMS: &str = "terrarium-experiments";

fn history_key(question: usize) -> String {
    format!("terrarium-results-{}", name_of(question))
}

impl Experiments {
    pub(super) fn load(&mut self) {
        let Some((place, forms)) = tab_storage::get::<(Place, [Form; LINKED + 1])>(FORMS) else { return };
        self.place = place;
        for (question, (workspace, form)) in self.workspaces.iter_mut().zip(forms).enumerate() {
            let stored: [Option<String>; 2] = tab_storage::get(&history_key(question)).unwrap_or_default();
            let [latest, previous] = stored.map(|text| Results::unpack(&text?).map(Rc::new));
            workspace.form = form;
            workspace.history = History { latest, previous };
        }
    }

    pub(super) fn save_forms(&self) {
        // A visitor who never opened the view has nothing to restore.
        if self.place != Place::default() || self.workspaces.iter().any(|workspace| workspace.draft().is_some()) {
            tab_storage::set(FORMS, (&self.place, self.workspaces.each_ref().map(|workspace| &workspace.form)));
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
        for question in 0..=LINKED {
            if self.workspaces[question].pool.is_some() {
                self.save_history(question);
            }
        }
    }
}
