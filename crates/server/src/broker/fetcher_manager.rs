//! Manages a broker's replica fetchers, one per leader (`ReplicaFetcherManager`).
//!
//! With 100 brokers, each has 99 fetchers, but an input only affects one. To avoid scanning them all, this module
//! tracks which fetchers changed since the last poll, and indexes them by deadline and by connection.

use super::fetcher::ReplicaFetcher;
use crate::base::{ConnId, SimTime, SortedMap, SortedSet};
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub(super) struct FetcherManager {
    by_source: SortedMap<i32, IndexedFetcher>,
    touched: SortedSet<i32>,
    conns: SortedMap<ConnId, i32>,
    deadlines: SortedSet<(SimTime, i32)>,
}

/// A fetcher with the connection and deadline that it's indexed under.
#[derive(Clone, Debug)]
struct IndexedFetcher {
    /// `None` between `take` and `put_back`.
    fetcher: Option<Arc<ReplicaFetcher>>,
    conn: Option<ConnId>,
    deadline: Option<SimTime>,
}

impl FetcherManager {
    pub(super) fn get(&self, source: i32) -> Option<&ReplicaFetcher> {
        self.by_source.get(&source)?.fetcher.as_deref()
    }

    /// Returns a fetcher and marks it as touched.
    pub(super) fn get_mut(&mut self, source: i32) -> Option<&mut ReplicaFetcher> {
        let entry = self.by_source.get_mut(&source)?;
        self.touched.insert(source);
        entry.fetcher.as_mut().map(Arc::make_mut)
    }

    pub(super) fn get_or_insert_with(
        &mut self,
        source: i32,
        create: impl FnOnce() -> ReplicaFetcher,
    ) -> &mut ReplicaFetcher {
        self.touched.insert(source);
        let entry = self.by_source.entry(source);
        let entry = entry.or_insert_with(|| IndexedFetcher { fetcher: None, conn: None, deadline: None });
        Arc::make_mut(entry.fetcher.get_or_insert_with(|| Arc::new(create())))
    }

    pub(super) fn remove(&mut self, source: i32) -> Option<ReplicaFetcher> {
        self.touched.remove(&source);
        let entry = self.by_source.remove(&source)?;
        if let Some(conn) = entry.conn {
            self.conns.remove(&conn);
        }
        if let Some(at) = entry.deadline {
            self.deadlines.remove(&(at, source));
        }
        entry.fetcher.map(Arc::unwrap_or_clone)
    }

    pub(super) fn sources(&self) -> impl Iterator<Item = i32> {
        self.by_source.keys().copied()
    }

    /// Returns the leader whose fetcher owns a connection.
    pub(super) fn owner(&self, conn: ConnId) -> Option<i32> {
        self.conns.get(&conn).copied()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.deadlines.first().map(|(at, _)| *at)
    }

    /// Returns the fetchers whose deadline has passed.
    pub(super) fn due(&self, now: SimTime) -> Vec<i32> {
        self.deadlines.iter().take_while(|(at, _)| *at <= now).map(|(_, source)| *source).collect()
    }

    /// Returns the fetchers that are due or were touched since the last call, sorted by leader ID.
    pub(super) fn take_touched(&mut self, now: SimTime) -> SortedSet<i32> {
        let mut sources = std::mem::take(&mut self.touched);
        sources.extend(self.due(now));
        sources
    }

    /// Takes a fetcher out. The caller must immediately remove it or put it back.
    pub(super) fn take(&mut self, source: i32) -> Option<Arc<ReplicaFetcher>> {
        self.by_source.get_mut(&source)?.fetcher.take()
    }

    /// Puts a taken fetcher back and updates the indexes.
    pub(super) fn put_back(&mut self, source: i32, fetcher: Arc<ReplicaFetcher>) {
        let Some(entry) = self.by_source.get_mut(&source) else { return };
        let (conn, deadline) = (fetcher.connection(), fetcher.next_deadline());
        entry.fetcher = Some(fetcher);
        let conn_before = std::mem::replace(&mut entry.conn, conn);
        let deadline_before = std::mem::replace(&mut entry.deadline, deadline);
        if conn_before != conn {
            if let Some(conn) = conn_before {
                self.conns.remove(&conn);
            }
            if let Some(conn) = conn {
                self.conns.insert(conn, source);
            }
        }
        if deadline_before != deadline {
            if let Some(at) = deadline_before {
                self.deadlines.remove(&(at, source));
            }
            if let Some(at) = deadline {
                self.deadlines.insert((at, source));
            }
        }
    }
}
