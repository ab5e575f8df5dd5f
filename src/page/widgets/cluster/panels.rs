//! Which of the sandbox's panels are open. Expert starts with all of them; the other levels open one at a time.

use super::App;
use terrarium_model::address::{Tab, View};
use terrarium_model::picture::Detail;

/// In a narrower window, the inspector is a tab in the drawer.
const SIDE_BY_SIDE: f64 = 1280.0;

/// A panel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Panel {
    Toolbox,
    Inspector,
    /// The area below the stage, with the tabs, the transport, and the timeline.
    Drawer,
    /// The buttons that don't fit in a phone's top bar.
    More,
}

/// The panels that are open.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Panels {
    pub(crate) toolbox: bool,
    pub(crate) inspector: bool,
    drawer: bool,
    pub(crate) more: bool,
}

impl Panels {
    /// The panels that a level starts with.
    pub(crate) fn of(detail: Detail) -> Self {
        let open = detail == Detail::Expert;
        Self { toolbox: open, inspector: open, drawer: open, more: false }
    }
}

impl App {
    /// Whether the drawer is open. A URL that names a tab opens it.
    pub(crate) fn has_drawer(&self) -> bool {
        !self.address.embed && (self.panels.drawer || self.address.tab != Tab::default())
    }

    /// Whether the inspector has a place next to the stage.
    pub(crate) fn has_room_for_inspector(&self) -> bool {
        self.canvas.width >= SIDE_BY_SIDE && !matches!(self.address.view, View::Lab(_))
    }

    /// Whether the current view has panels at all.
    pub(crate) fn has_panels(&self) -> bool {
        !self.session.is_for_lessons() && !self.address.embed && !self.address.present
    }

    /// Opens or closes a panel.
    pub(crate) fn set_panel(&mut self, panel: Panel, open: bool) {
        if open && panel != Panel::More && self.preferences.detail != Detail::Expert {
            self.panels = Panels::default();
            self.address.tab = Tab::default();
        }
        match panel {
            Panel::Toolbox => self.panels.toolbox = open,
            Panel::Inspector if open && !self.has_room_for_inspector() => self.open_tab(Tab::Inspector),
            // The terminal can take the inspector's place.
            Panel::Inspector if open && self.address.tab == Tab::Terminal => {
                (self.panels.inspector, self.address.tab) = (true, Tab::default());
            }
            Panel::Inspector => self.panels.inspector = open,
            Panel::Drawer => (self.panels.drawer, self.address.tab) = (open, Tab::default()),
            Panel::More => self.panels.more = open,
        }
    }

    /// Opens the drawer at a tab.
    pub(crate) fn open_tab(&mut self, tab: Tab) {
        if self.has_panels() {
            self.set_panel(Panel::Drawer, true);
        }
        self.address.tab = tab;
    }
}
