//! What an expression can ask of ZooKeeper.

use super::expression::{Kind, Value};
use crate::sim::World;
use crate::zookeeper::NO_ZOOKEEPER;

/// A function of the ensemble, or of the latest tree that any of its servers has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZooKeeperQuery {
    /// `zookeeper-leader()`: the id of the server that leads.
    Leader,
    /// `znode(path)`: a znode's data, which may be empty; `none` if there is no such znode.
    Data(String),
    /// `znode-version(path)`: how often its data was set.
    Version(String),
    /// `children(path)`: the names of its children.
    Children(String),
}

impl ZooKeeperQuery {
    pub(super) fn kind(&self) -> Kind {
        match self {
            Self::Leader | Self::Version(_) => Kind::Number,
            Self::Data(_) => Kind::Name,
            Self::Children(_) => Kind::Set,
        }
    }

    /// What it comes to, or what the world lacks for it.
    pub(super) fn value(&self, world: &World) -> Result<Value, String> {
        let tree = world.znodes().ok_or(NO_ZOOKEEPER)?;
        let value = match self {
            Self::Leader => world.zookeeper_leader().map(|(_, server)| Value::Number(server.id().into())),
            Self::Data(path) => tree.get(path).map(|znode| Value::Name(znode.data.clone().unwrap_or_default())),
            Self::Version(path) => tree.get(path).map(|znode| Value::Number(znode.stat.version.into())),
            Self::Children(path) => {
                // As in a set that somebody writes, so that `children(/brokers/ids) = {1,2}` holds.
                let member = |name: String| name.parse().map_or_else(|_| Value::Name(name), Value::Number);
                tree.get(path).map(|_| Value::Set(tree.children(path).into_iter().map(member).collect()))
            }
        };
        Ok(value.unwrap_or(Value::None))
    }
}
