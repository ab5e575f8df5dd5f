//! The znode tree and open sessions, and how transactions change them.

use crate::base::SimDuration;
use crate::wire::zookeeper::{
    ANY_VERSION, Change, CreateMode, Op, Reply, Snapshot, Stat, Transaction, WatchEvent, WatchKind, ZkError,
    ZkOpFailure, ZkOpResult, Znode,
};
use std::ops::Bound;
use std::sync::Arc;

/// ZooKeeper's built-in znodes and their child counts. They can't be deleted.
const BUILT_IN_ZNODES: [(&str, i32); 4] =
    [("/", 1), ("/zookeeper", 2), ("/zookeeper/config", 0), ("/zookeeper/quota", 0)];

/// One server's znode tree. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree(pub(super) Snapshot);

impl Default for Tree {
    fn default() -> Self {
        let znode = |&(path, num_children): &(&str, i32)| {
            // Built-in children were never created, and ZooKeeper's `cversion` reflects that.
            let stat = Stat { num_children, cversion: -num_children, ..Stat::default() };
            (Arc::from(path), Arc::new(Znode { data: Some(String::new()), stat }))
        };
        Self(Snapshot { znodes: BUILT_IN_ZNODES.iter().map(znode).collect(), ..Snapshot::default() })
    }
}

/// Validates a znode path.
///
/// # Errors
/// Returns the ZooKeeper client's error message.
pub fn check_path(path: &str) -> Result<(), String> {
    if !path.starts_with('/') {
        return Err(if path.is_empty() { "Path length must be > 0" } else { "Path must start with / character" }.into());
    }
    if path.len() > 1 && path.ends_with('/') {
        return Err("Path must not end with / character".into());
    }
    let invalid =
        |reason: &str, position: usize| Err(format!("Invalid path string \"{path}\" caused by {reason} @{position}"));
    let mut position = 1;
    for name in path[1..].split('/').filter(|_| path != "/") {
        match (name, name.chars().position(char::is_control)) {
            ("", _) => return invalid("empty node name specified", position),
            ("." | "..", _) => return invalid("relative paths not allowed", position + name.len() - 1),
            (_, Some(index)) => return invalid("invalid character", position + index),
            _ => position += name.chars().count() + 1,
        }
    }
    Ok(())
}

fn parent_of(path: &str) -> &str {
    path.rfind('/').filter(|at| *at > 0).map_or("/", |at| &path[..at])
}

fn data_length(data: Option<&String>) -> i32 {
    data.map_or(0, |data| data.len() as i32)
}

impl Tree {
    /// Returns the zxid of the last applied transaction.
    pub fn zxid(&self) -> i64 {
        self.0.zxid
    }

    pub fn get(&self, path: &str) -> Option<&Znode> {
        self.0.znodes.get(path).map(|znode| &**znode)
    }

    /// Returns all znodes, sorted by path.
    pub fn znodes(&self) -> impl Iterator<Item = (&str, &Znode)> {
        self.0.znodes.iter().map(|(path, znode)| (&**path, &**znode))
    }

    /// Returns the sorted names of a znode's children.
    pub fn children(&self, path: &str) -> Vec<String> {
        let prefix = format!("{}/", path.trim_end_matches('/'));
        let after_prefix = self.0.znodes.range::<str>((Bound::Excluded(prefix.as_str()), Bound::Unbounded));
        let descendants = after_prefix.map_while(|(path, _)| path.strip_prefix(prefix.as_str()));
        descendants.filter(|name| !name.contains('/')).map(str::to_owned).collect()
    }

    /// Returns the open sessions and their timeouts.
    pub fn sessions(&self) -> impl Iterator<Item = (i64, SimDuration)> {
        self.0.sessions.iter().map(|(id, timeout)| (*id, *timeout))
    }

    /// Returns the paths of a session's ephemeral znodes.
    pub fn ephemerals(&self, session: i64) -> Vec<String> {
        self.znodes().filter(|(_, znode)| znode.stat.ephemeral_owner == session).map(|(path, _)| path.into()).collect()
    }

    /// Runs a read operation.
    pub(super) fn read(&self, op: &Op) -> Reply {
        let znode = self.get(op.path()).ok_or(ZkError::NoNode)?;
        Ok(match op {
            Op::GetData { .. } => ZkOpResult::Data(znode.data.clone(), znode.stat),
            Op::GetChildren { path, .. } => ZkOpResult::Children(self.children(path), znode.stat),
            _ => ZkOpResult::Stat(znode.stat),
        })
    }

    /// Applies a transaction. Returns its reply and the watch events that it triggers, in order.
    pub(super) fn apply(&mut self, transaction: &Transaction) -> (Reply, Vec<WatchEvent>) {
        self.0.zxid = transaction.zxid;
        let session = transaction.session;
        let mut writer = Writer { tree: self, transaction, events: Vec::new() };
        let reply = match &transaction.change {
            Change::Open(timeout) => {
                writer.tree.0.sessions.insert(session, *timeout);
                Ok(ZkOpResult::Done)
            }
            Change::Close | Change::Expire(_) => {
                writer.tree.0.sessions.remove(&session);
                for path in writer.tree.ephemerals(session).iter() {
                    writer.remove(path);
                }
                Ok(ZkOpResult::Done)
            }
            Change::Write(op) => match &**op {
                Op::Multi(ops) => writer.multi(ops),
                op => writer.write(op).map_err(ZkOpFailure::from),
            },
        };
        (reply, writer.events)
    }
}

/// Applies one transaction to a tree.
struct Writer<'a> {
    tree: &'a mut Tree,
    transaction: &'a Transaction,
    events: Vec<WatchEvent>,
}

impl Writer<'_> {
    fn multi(&mut self, ops: &[Op]) -> Reply {
        let before = self.tree.clone();
        let applied = ops.iter().enumerate().map(|(at, op)| self.write(op).map_err(|error| ZkOpFailure { error, at }));
        let results: Result<Vec<ZkOpResult>, ZkOpFailure> = applied.collect();
        if results.is_err() {
            *self.tree = before;
            self.events.clear();
        }
        results.map(ZkOpResult::Multi)
    }

    fn write(&mut self, op: &Op) -> Result<ZkOpResult, ZkError> {
        match op {
            Op::Create { path, data, mode } => self.create(path, data.clone(), *mode),
            Op::Delete { path, .. } if BUILT_IN_ZNODES.iter().any(|(built_in, _)| built_in == path) => {
                Err(ZkError::BadArguments)
            }
            Op::Delete { path, version } => {
                if self.stat(path, *version)?.num_children > 0 {
                    return Err(ZkError::NotEmpty);
                }
                self.remove(path);
                Ok(ZkOpResult::Done)
            }
            Op::SetData { path, data, version } => {
                let old = self.stat(path, *version)?;
                let (mzxid, mtime) = (self.transaction.zxid, self.transaction.time_ms);
                let stat =
                    Stat { mzxid, mtime, version: old.version + 1, data_length: data_length(data.as_ref()), ..old };
                self.put(path, Znode { data: data.clone(), stat }, WatchKind::NodeDataChanged);
                Ok(ZkOpResult::Stat(stat))
            }
            Op::Check { path, version } => self.stat(path, *version).map(|_| ZkOpResult::Done),
            _ => Err(ZkError::BadArguments),
        }
    }

    /// Returns a znode's stat, or an error if it doesn't exist or doesn't match `version`.
    fn stat(&self, path: &str, version: i32) -> Result<Stat, ZkError> {
        let stat = self.tree.get(path).ok_or(ZkError::NoNode)?.stat;
        if version == ANY_VERSION || version == stat.version { Ok(stat) } else { Err(ZkError::BadVersion) }
    }

    fn create(&mut self, path: &str, data: Option<String>, mode: CreateMode) -> Result<ZkOpResult, ZkError> {
        let parent = self.stat(parent_of(path), ANY_VERSION)?;
        // The counter is the number of children ever created. `cversion` counts each deleted child twice.
        let counter = (parent.cversion + parent.num_children) / 2;
        let path = if mode.is_sequential() { format!("{path}{counter:010}") } else { path.to_owned() };
        check_path(&path).map_err(|_| ZkError::BadArguments)?;
        if self.tree.get(&path).is_some() {
            return Err(ZkError::NodeExists);
        }
        if parent.ephemeral_owner != 0 {
            return Err(ZkError::NoChildrenForEphemerals);
        }
        let Transaction { zxid, time_ms, session, .. } = *self.transaction;
        let stat = Stat {
            czxid: zxid,
            mzxid: zxid,
            pzxid: zxid,
            ctime: time_ms,
            mtime: time_ms,
            ephemeral_owner: if mode.is_ephemeral() { session } else { 0 },
            data_length: data_length(data.as_ref()),
            ..Stat::default()
        };
        self.put(&path, Znode { data, stat }, WatchKind::NodeCreated);
        self.update_parent_stat(&path, 1);
        Ok(ZkOpResult::Created(path))
    }

    fn put(&mut self, path: &str, znode: Znode, kind: WatchKind) {
        self.tree.0.znodes.insert(path.into(), Arc::new(znode));
        self.events.push(WatchEvent { kind, path: path.into() });
    }

    fn remove(&mut self, path: &str) {
        self.tree.0.znodes.remove(path);
        self.events.push(WatchEvent { kind: WatchKind::NodeDeleted, path: path.into() });
        self.update_parent_stat(path, -1);
    }

    /// Updates the parent's stat after a child is created or deleted.
    fn update_parent_stat(&mut self, child: &str, delta: i32) {
        let path = parent_of(child);
        let stat = &mut Arc::make_mut(self.tree.0.znodes.get_mut(path).expect("a znode should have a parent")).stat;
        stat.num_children += delta;
        stat.cversion += 1;
        stat.pzxid = self.transaction.zxid;
        self.events.push(WatchEvent { kind: WatchKind::NodeChildrenChanged, path: path.into() });
    }
}
