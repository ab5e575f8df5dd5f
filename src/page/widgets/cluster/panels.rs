//! Which of the sandbox's panels are open. Expert starts with all of them; the other levels open one at a time.

use crate::widgets::cluster::Cluster;
use terrarium_model::picture::Detail;
use terrarium_model::route::{Tab, View};

/// In a narrower window, the inspector is a tab in the drawer.
const MIN_SIDE_BY_SIDE_WIDTH: f64 = 1280.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Panel {
    Toolbox,
    Inspector,
    /// The area below the stage, with the tabs, the transport, and the timeline.
    Drawer,
}

/// The panels that are open.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Panels {
    pub(crate) toolbox: bool,
    pub(crate) inspector: bool,
    drawer: bool,
    /// Whether the user has enlarged the drawer.
    pub(crate) is_drawer_tall: bool,
}

impl Panels {
    /// The panels that a level starts with.
    pub(crate) fn for_detail(detail: Detail) -> Self {
        let is_open = detail == Detail::Expert;
        Self { toolbox: is_open, inspector: is_open, drawer: is_open, is_drawer_tall: false }
    }
}

impl Cluster {
    /// Whether the drawer is open. A URL that names a tab opens it.
    pub(crate) fn has_drawer(&self) -> bool {
        !self.route.embed && (self.panels.drawer || self.route.tab != Tab::default())
    }

    /// Whether the inspector has a place next to the stage.
    pub(crate) fn has_room_for_inspector(&self) -> bool {
        self.canvas.width >= MIN_SIDE_BY_SIDE_WIDTH && self.lab_example().is_none()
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

    /// Opens or closes a panel.
    pub(crate) fn set_panel(&mut self, panel: Panel, open: bool) {
        if open && self.preferences.detail != Detail::Expert {
            self.panels = Panels { is_drawer_tall: self.panels.is_drawer_tall, ..Panels::default() };
            self.route.tab = Tab::default();
        }
        match panel {
            Panel::Toolbox => self.panels.toolbox = open,
            Panel::Inspector if open && !self.has_room_for_inspector() => self.open_tab(Tab::Inspector),
            // The terminal can take the inspector's place.
            Panel::Inspector if open && self.route.tab == Tab::Terminal => {
                self.panels.inspector = true;
                self.route.tab = Tab::default();
            }
            Panel::Inspector => self.panels.inspector = open,
            Panel::Drawer => (self.panels.drawer, self.route.tab) = (open, Tab::default()),
        }
    }

    /// Opens the inspector for a link in the drawer. The list with the link stays open if there's room.
    pub(super) fn show_inspector(&mut self) {
        if self.has_room_for_inspector() {
            self.panels.inspector = true;
        } else {
            self.open_tab(Tab::Inspector);
        }
    }

    /// Opens the drawer at a tab.
    pub(crate) fn open_tab(&mut self, tab: Tab) {
        if self.has_panels() {
            self.set_panel(Panel::Drawer, true);
        }
        self.route.tab = tab;
    }
}
