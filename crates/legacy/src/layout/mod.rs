//! Lays out the stage. A broker is a row, a partition is a column, and offsets increase from left to right.
//!
//! Three layouts share these types:
//!
//! - The *grid* has a shelf for each broker and, while there's room, a column for each partition. The remaining
//!   partitions appear in a *field* at the end of each shelf, as tiles or as a count per topic.
//! - The *crowd* replaces the shelves with a band per rack. The most important partitions each get a panel with their
//!   replicas.
//! - The *phone* layout shows one partition.
//!
//! With two clusters, each gets a *pane*.
//!
//! All lengths are in stage units of [`Layout::unit`] CSS pixels. Nothing here may depend on the size of a log, so that
//! the layout never moves because of data. A partition's state does affect how much detail it gets, but the slots stay
//! in place.

mod columns;
mod crowd;
mod field;
mod grid;
mod hits;
mod navigation;
mod panes;
mod phone;
mod sides;
#[cfg(test)]
mod tests;
mod ways;

pub use columns::{Column, Level};
pub use field::{Field, Item};
pub use grid::{INFO, Shelf};
pub use navigation::rows;
pub use panes::Pane;
pub use sides::{ClientBox, Density, GroupBox};
use terrarium_model::stage::Rect;
pub use ways::Way;

use std::sync::Arc;
use terrarium_base::{SortedMap, TopicPartition};
use terrarium_model::scene::Scene;
use terrarium_model::stage::Route;

/// The space available for the stage, in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Room {
    pub width: f64,
    /// The height that the stage can use without squeezing the rest of the page.
    pub height: f64,
    /// Whether to draw everything as large as possible, for an audience.
    pub large: bool,
}

/// The bar that shows the controllers, or the ZooKeeper servers in ZooKeeper mode.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct QuorumBox {
    pub card: Rect,
    /// The controllers by ID.
    pub nodes: Vec<(i32, Rect)>,
    /// The area for the metadata log summary, or `None` if there's no room.
    pub words: Option<Rect>,
}

/// A rack's row in the crowd layout.
#[derive(Clone, Debug, PartialEq)]
pub struct Band {
    /// `None` for brokers without a rack.
    pub rack: Option<Arc<str>>,
    pub card: Rect,
    /// One tick for each broker that fits.
    pub ticks: Vec<(i32, Rect)>,
    /// The number of brokers that didn't fit.
    pub more: usize,
}

/// The layout of one scene at one size.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Layout {
    /// CSS pixels per unit.
    pub unit: f64,
    /// The width in units.
    pub width: f64,
    /// The height in units.
    pub height: f64,
    /// `None` if the cluster has no controllers to show.
    pub quorum: Option<QuorumBox>,
    /// One row per broker.
    pub shelves: Vec<Shelf>,
    /// One row per rack, in the crowd layout.
    pub bands: Vec<Band>,
    /// The partitions whose replicas are drawn individually.
    pub columns: Vec<Column>,
    /// All other partitions.
    pub field: Option<Field>,
    /// The number of internal partitions, which aren't drawn unless selected.
    pub hidden: usize,
    /// Clients and tools.
    pub clients: Vec<ClientBox>,
    pub groups: Vec<GroupBox>,
    /// The routes between clients and rows, by client host and by shelf or band index.
    pub client_ways: SortedMap<(u32, usize), Route>,
    /// The position and count of the clients that didn't fit, on the left and on the right.
    pub more_clients: [(Rect, usize); 2],
    /// Each broker's shelf or band index.
    pub rows: SortedMap<i32, usize>,
    /// Whether this is the phone layout.
    pub narrow: bool,
    /// With two clusters, their panes. Each pane has its own quorum bar.
    pub panes: Vec<Pane>,
    /// The area between the panes.
    pub bridge: Rect,
}

/// The width of a tape's tab.
pub const TAB: f64 = 26.0;

/// Lays out `scene` in the available room. `selected` always gets the most detail, and on a phone it's the only
/// partition shown.
pub fn layout(scene: &Scene, room: Room, selected: Option<&TopicPartition>) -> Layout {
    if let Some(clusters) = &scene.clusters {
        return panes::layout(scene, &clusters.names, room, selected);
    }
    let mut out = if room.width < 600.0 {
        phone::layout(scene, room, selected)
    } else {
        let frame = grid::Frame::new(room);
        match grid::Size::fitting(scene.brokers.len(), frame.body_height) {
            Some(size) => grid::layout(scene, &frame, size, selected),
            None => crowd::layout(scene, &frame, selected),
        }
    };
    out.client_ways = ways::client_ways(&out);
    out
}

impl Layout {
    /// Returns each cluster's quorum bar.
    pub fn quorums(&self) -> impl Iterator<Item = &QuorumBox> {
        self.quorum.iter().chain(self.panes.iter().filter_map(|pane| pane.quorum.as_ref()))
    }

    /// Returns the quorum bar that contains a controller.
    pub fn quorum_with(&self, controller: i32) -> Option<&QuorumBox> {
        self.quorums().find(|quorum| quorum.nodes.iter().any(|(id, _)| *id == controller))
    }

    /// Returns the card of a shelf or band.
    pub fn row_card(&self, row: usize) -> Option<Rect> {
        self.shelves.get(row).map(|s| s.card).or_else(|| self.bands.get(row).map(|b| b.card))
    }

    /// Returns a partition's column, if it has one.
    pub fn column(&self, tp: &TopicPartition) -> Option<&Column> {
        self.columns.iter().find(|c| c.tp == *tp)
    }

    pub fn row_count(&self) -> usize {
        self.shelves.len().max(self.bands.len())
    }
}

/// Returns the IDs of the nodes in the bar above the brokers: controllers or ZooKeeper servers.
fn quorum_node_ids(scene: &Scene) -> Vec<i32> {
    match &scene.ensemble {
        Some(ensemble) => ensemble.servers.keys().copied().collect(),
        None => scene.controllers.keys().copied().collect(),
    }
}
