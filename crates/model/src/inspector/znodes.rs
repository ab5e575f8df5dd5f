//! Flattens the znode tree into a list of rows that is short enough to read.
//!
//! The znodes that decide leadership come first. A znode with no data and only one child shares a row with that child.
//! The children of internal topics, and the rest of a long list of children, are counted instead of listed.

use crate::base::{Sort, SortedMap};
use crate::scene::{BROKERS_ZNODE, CONTROLLER_ZNODE, Scene, ZnodeChange, ZnodeView, is_recent, is_system_topic};
use std::sync::Arc;

/// The most children to list for a znode.
const MAX_LISTED_CHILDREN: usize = 12;

/// The znodes that are listed before their siblings, in this order.
const PRIORITY_ZNODES: [&str; 6] =
    [CONTROLLER_ZNODE, "/controller_epoch", "/brokers", BROKERS_ZNODE, "/brokers/topics", "/config/topics"];

/// A row of the tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ZnodeRow<'a> {
    /// The full path.
    pub path: &'a str,
    /// The path relative to the parent row.
    pub name: &'a str,
    /// The number of ancestor rows.
    pub depth: usize,
    pub znode: &'a ZnodeView,
    /// The hosts that watch it.
    pub watchers: &'a [u32],
    /// The most recent change, if it was just made.
    pub change: Option<ZnodeChange>,
    /// The number of children that aren't listed.
    pub more: usize,
}

struct Tree<'a> {
    scene: &'a Scene,
    children: SortedMap<&'a str, Vec<&'a str>>,
    now: f64,
}

/// Returns the tree's rows at `now`, in microseconds.
pub fn znode_rows(scene: &Scene, now: f64) -> Vec<ZnodeRow<'_>> {
    let mut children: SortedMap<&str, Vec<&str>> = SortedMap::new();
    for path in scene.znodes.keys().filter(|path| &***path != "/") {
        children.entry(path.rsplit_once('/').map_or("", |(parent, _)| parent)).or_default().push(path);
    }
    let (tree, mut rows) = (Tree { scene, children, now }, Vec::new());
    for path in tree.children_of("") {
        tree.add_rows(&mut rows, "", path, 0);
    }
    rows
}

/// Returns the watched paths that have no znode. Their watches fire when the znode is created.
pub fn watched_absent(scene: &Scene) -> impl Iterator<Item = (&Arc<str>, &Vec<u32>)> {
    scene.ensemble.iter().flat_map(|it| &it.watches).filter(|(path, _)| !scene.znodes.contains_key(*path))
}

impl<'a> Tree<'a> {
    fn children_of(&self, path: &str) -> Vec<&'a str> {
        let mut children = self.children.get(path).cloned().unwrap_or_default();
        children.order_by_key(|path| {
            let rank = PRIORITY_ZNODES.iter().position(|first| first == path).unwrap_or(PRIORITY_ZNODES.len());
            // Sort numerically, so that partition 10 comes after partition 9.
            (rank, is_system_topic(last_component(path)), last_component(path).parse::<i64>().ok(), *path)
        });
        children
    }

    fn watchers(&self, path: &str) -> &'a [u32] {
        self.scene.ensemble.as_ref().and_then(|it| it.watches.get(path)).map_or(&[], Vec::as_slice)
    }

    fn add_rows(&self, rows: &mut Vec<ZnodeRow<'a>>, parent: &str, path: &'a str, depth: usize) {
        let Some(znode) = self.scene.znodes.get(path) else { return };
        let (children, watchers) = (self.children_of(path), self.watchers(path));
        if let ([only], None, []) = (&children[..], &znode.data, watchers) {
            return self.add_rows(rows, parent, only, depth);
        }
        let max_listed = if is_system_topic(last_component(path)) { 0 } else { MAX_LISTED_CHILDREN };
        let writes = self.scene.ensemble.iter().flat_map(|it| &it.writes).filter(|it| is_recent(it.at, self.now));
        let change = writes
            .flat_map(|it| &it.changes)
            .rfind(|(_, changed_path)| **changed_path == *path)
            .map(|(change, _)| *change);
        let (name, more) = (&path[parent.len()..], children.len().saturating_sub(max_listed));
        rows.push(ZnodeRow { path, name, depth, znode, watchers, change, more });
        for child in children.into_iter().take(max_listed) {
            self.add_rows(rows, path, child, depth + 1);
        }
    }
}

fn last_component(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
