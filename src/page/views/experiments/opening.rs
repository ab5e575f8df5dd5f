//! Opens the experiment that the URL names: a built-in question with its stored results, or the script in a link.

use super::engine::Parsed;
use super::workspace::{Defaults, Workspace};
use super::{Action, Experiments, LINKED_INDEX, pool};
use crate::base::link::{part_of, unpacked};
use crate::base::reports::{Experiment, QUESTIONS};
use crate::browser::{files, url};
use crate::widgets::shell::{Shell, ViewProps};
use serde::{Deserialize, Serialize};
use std::rc::Rc;
use terrarium_model::experiment::{Results, default_results_path};
use terrarium_model::link::requests::ParseExperiment;
use terrarium_model::route::View;
use terrarium_model::text::capitalize;

/// A linked experiment runs automatically, unless it would take longer than this.
const MAX_AUTO_RUN_SECONDS: u64 = 60;

/// Where the user is in the view.
#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Location {
    /// The index of the open workspace.
    pub(super) question: usize,
    /// The workspace that a URL without a question's name opens.
    pub(super) unnamed: usize,
    pub(super) is_form_open: bool,
    pub(super) link: Option<Link>,
}

/// A link that hasn't opened. It replaces nothing until it does.
#[derive(PartialEq, Serialize, Deserialize)]
pub(super) enum Link {
    /// The engine is reading this script.
    Pending(String),
    /// The reason.
    Failed(String),
}

/// A workspace's name in URLs and storage keys.
pub(super) fn workspace_name(question: usize) -> &'static str {
    QUESTIONS.get(question).map_or("linked", |(name, _)| name)
}

impl Experiments {
    /// The link that's on screen instead of a workspace.
    pub(super) fn opening_link(&self) -> Option<&Link> {
        self.location.link.as_ref().filter(|_| self.location.question == LINKED_INDEX)
    }

    pub(super) fn open_route(&mut self, page: &ViewProps) {
        let (View::Experiments(name), true) = (&page.route.view, page.is_shown) else { return };
        let mut named = (0..=LINKED_INDEX).find(|question| workspace_name(*question) == name);
        let hash = gloo::utils::window().location().hash().unwrap_or_default();
        if let Some(script) = part_of(&hash, "#experiment").map(unpacked) {
            url::clear_fragment();
            self.location.link = Some(match script {
                Ok(script) => Link::Pending(String::from_utf8_lossy(&script).into_owned()),
                Err(error) => Link::Failed(format!("{}.", capitalize(&error.to_string()))),
            });
            self.location.unnamed = LINKED_INDEX;
            self.location.is_form_open = false;
            if named.take().is_some() {
                page.shell.visit(View::Experiments(String::new()));
            }
        } else if named.is_some() {
            self.location.link.take_if(|link| matches!(link, Link::Failed(_)));
        }
        let has_link = self.location.link.is_some() || self.workspaces[LINKED_INDEX].draft().is_some();
        let question =
            Some(named.unwrap_or(self.location.unnamed)).filter(|it| *it != LINKED_INDEX || has_link).unwrap_or(0);
        self.location.question = question;
        self.parser().start_once();
        if let Some(Link::Pending(script)) = self.opening_link() {
            let script = script.clone();
            self.parse(LINKED_INDEX, ParseExperiment { text: script.clone() }, |it| Parsed::Link(script, it));
        }
        if question != LINKED_INDEX && matches!(self.current().defaults, Defaults::NotRequested | Defaults::Missing) {
            self.current_mut().defaults = Defaults::Loading;
            let send = self.send.clone();
            let path = default_results_path(workspace_name(question));
            files::fetch_static_file(&path, move |text| send.emit(Action::Downloaded(question, text.ok())));
        }
        self.check(question);
        self.save_forms();
    }

    pub(super) fn on_download(&mut self, question: usize, text: Option<String>) {
        if let Some(results) = text.as_deref().and_then(Results::unpack) {
            self.set_built_in(question, results.experiment.clone());
            self.workspaces[question].defaults = Defaults::Loaded(Rc::new(results));
        } else {
            self.workspaces[question].defaults = Defaults::Missing;
            self.parse(question, ParseExperiment { text: workspace_name(question).into() }, Parsed::BuiltIn);
        }
    }

    pub(super) fn set_built_in(&mut self, question: usize, experiment: Experiment) {
        let workspace = &mut self.workspaces[question];
        workspace.built_in = Some(with_spaces_after_commas(experiment));
        if workspace.form.draft.is_none() {
            workspace.fill_in_cluster();
        }
        self.check(question);
    }

    pub(super) fn open_link(&mut self, experiment: Experiment, shell: &Shell) {
        self.location.link = None;
        if self.workspaces[LINKED_INDEX].script() == Some(experiment.to_script()) {
            return;
        }
        if let Some(draft) = self.workspaces[LINKED_INDEX].draft() {
            let text = format!("This link replaced “{}” from an earlier link.", draft.title);
            self.offer_undo(text, vec![self.snapshot(LINKED_INDEX, true)], shell);
        }
        let wants_run = pool::estimated_seconds(&experiment) <= MAX_AUTO_RUN_SECONDS;
        self.workspaces[LINKED_INDEX] = Workspace { wants_run, ..Workspace::default() };
        self.workspaces[LINKED_INDEX].form.linked = Some(with_spaces_after_commas(experiment));
        self.save_history(LINKED_INDEX);
        self.check(LINKED_INDEX);
    }
}

/// Puts a space after each comma in the lists of varied values, as a person would type them.
pub(super) fn with_spaces_after_commas(mut experiment: Experiment) -> Experiment {
    for value in experiment.vary.iter_mut().flat_map(|(_, values)| values.iter_mut().skip(1)) {
        value.insert(0, ' ');
    }
    experiment
}
