//! The state of the drawer and the clock's menu. The drawer's page is part of the route.

use crate::base::reports::Series;
use crate::widgets::cluster::Cluster;
use terrarium_model::route::{Section, Tab, View};

#[derive(Clone, Copy, Debug)]
pub(crate) struct Panels {
    /// Whether the user has enlarged the drawer.
    pub(crate) is_expanded: bool,
    /// Whether the user has closed the drawer, which keeps an episode from opening it again.
    pub(crate) was_closed: bool,
    /// Whether the step buttons move by single events instead of notable ones.
    pub(crate) steps_every_event: bool,
    /// Whether the Charts tab shows each series.
    pub(crate) charts: [bool; Series::ALL.len()],
    pub(crate) charts_only_episode: bool,
}

impl Default for Panels {
    fn default() -> Self {
        let charts = Series::ALL.map(|series| matches!(series, Series::Acknowledged | Series::Lag));
        Self { is_expanded: false, was_closed: false, steps_every_event: false, charts, charts_only_episode: false }
    }
}

impl Cluster {
    /// Returns the drawer's open tab.
    pub(crate) fn section(&self) -> Option<Section> {
        self.route.tab.section().filter(|section| self.sections().contains(section))
    }

    /// Returns the tabs that this view has.
    pub(crate) fn sections(&self) -> &'static [Section] {
        match () {
            () if self.has_panels() => &Section::ALL,
            () if self.session.is_for_lessons() => &[],
            () => &[Section::WhatHappened],
        }
    }

    pub(crate) fn has_drawer(&self) -> bool {
        self.section().is_some()
    }

    /// The example that the URL names, which may be empty, if the cluster is next to the code lab.
    pub(crate) fn lab_example(&self) -> Option<&str> {
        match &self.route.view {
            View::Lab(example) if !self.route.detour => Some(example),
            _ => self.program.as_deref(),
        }
    }

    /// Whether the current view has panels at all.
    pub(crate) fn has_panels(&self) -> bool {
        !self.session.is_for_lessons() && !self.route.embed && !self.route.present
    }

    /// Shows a page in the drawer, or closes it.
    pub(crate) fn open_tab(&mut self, tab: Tab) {
        if tab.section() != self.route.tab.section() {
            self.panels.is_expanded = false;
        }
        if tab == Tab::Episodes || tab == Tab::Closed && self.route.tab == Tab::Episodes {
            self.panels.was_closed = tab == Tab::Closed;
        }
        self.route.tab = tab;
    }
}
