//! The systems outside Kafka: files, and one database with small tables.
//!
//! The simulation owns a single instance and lends it to each worker during its turn, like a shared disk. Access is
//! instant and never fails.

use super::sql::Sql;
use crate::base::{Files, Json, OrdMap, SimDuration, SimTime, Vector};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum number of changes that the database accepts.
const MAX_CHANGES: usize = 200_000;

/// The most memory for the rows in those changes.
const MAX_MEGABYTES: u64 = 300;

/// A simulation's files and tables.
#[derive(Clone, Debug, Default)]
pub struct Systems {
    /// Also used by scripts.
    pub files: Files,
    pub(super) tables: OrdMap<Arc<str>, Table>,
    /// The database's write-ahead log: every change to every table, in order.
    pub(super) changes: Vector<RowChange>,
    /// The estimated memory for the rows in `changes`.
    pub(super) bytes: u64,
    /// Each feed, with its next write time and its write count.
    feeds: Vec<(Arc<Feed>, SimTime, u64)>,
}

/// A table. Its first column is its primary key.
#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    pub(super) columns: Arc<Vec<String>>,
    /// Rows sorted by key, with numeric keys before text keys.
    pub(super) rows: OrdMap<RowKey, Row>,
}

/// A JSON object with one field per column.
pub(super) type Row = Arc<Json>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RowKey {
    Number(i64),
    Text(String),
}

impl RowKey {
    pub(super) fn from_value(value: &Json) -> Self {
        value.integer().map_or_else(|| Self::Text(value.to_string()), Self::Number)
    }
}

#[derive(Clone, Debug)]
pub(super) struct RowChange {
    pub(super) table: Arc<str>,
    pub(super) before: Option<Row>,
    pub(super) after: Option<Row>,
}

/// A background writer that keeps appending to a file or table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Feed {
    pub target: FeedTarget,
    /// The time between lines or rows. `None` stops the feed.
    pub interval: Option<SimDuration>,
}

/// What a feed writes. `{n}` in the text is replaced with 1, 2, 3, and so on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FeedTarget {
    /// Appends lines to a file.
    File { path: String, line: String },
    /// Inserts rows into a table, each with the next free numeric key.
    Table(String),
}

impl FeedTarget {
    fn key(&self) -> (bool, &str) {
        match self {
            Self::File { path, .. } => (true, path),
            Self::Table(table) => (false, table),
        }
    }
}

impl Table {
    /// Returns the next numeric key.
    pub(super) fn next_key(&self) -> i64 {
        match self.rows.get_max() {
            Some((RowKey::Number(last), _)) => last.saturating_add(1),
            _ => self.rows.len() as i64 + 1,
        }
    }
}

/// Returns the last `count` rows of each table, as the table's name and the row's text values.
pub fn last_rows(systems: &Systems, count: usize) -> Vec<(Arc<str>, String)> {
    let text = |row: &Row| match &**row {
        Json::Object(fields) => fields.iter().filter_map(|(_, value)| value.text()).collect::<Vec<_>>().join(", "),
        _ => String::new(),
    };
    let rows = systems.tables.iter().flat_map(|(name, table)| {
        table.rows.iter().skip(table.rows.len().saturating_sub(count)).map(move |(_, row)| (name.clone(), text(row)))
    });
    rows.collect()
}

impl Systems {
    /// Returns a table's row count, or `None` if it doesn't exist.
    pub fn row_count(&self, table: &str) -> Option<usize> {
        self.tables.get(table).map(|table| table.rows.len())
    }

    /// Returns each table's name and row count, including the rows that feeds are due to have written by `now`.
    pub fn row_counts(&self, now: SimTime) -> Vec<(Arc<str>, u64)> {
        let due = |name: &str| {
            let (feed, at, _) =
                self.feeds.iter().find(|(feed, at, _)| feed.target.key() == (false, name) && *at <= now)?;
            Some((now.since(*at).0 / feed.interval?.0.max(1) + 1).min((MAX_CHANGES - self.changes.len()) as u64))
        };
        self.tables
            .iter()
            .map(|(name, table)| (name.clone(), table.rows.len() as u64 + due(name).unwrap_or(0)))
            .collect()
    }

    /// Starts a feed, changes its rate, or stops it. Fails if the table doesn't exist.
    pub fn feed(&mut self, feed: &Feed, now: SimTime) -> Result<(), String> {
        self.catch_up(now);
        if let FeedTarget::Table(table) = &feed.target {
            self.table(table)?;
        }
        let known = self.feeds.iter().position(|(known, ..)| known.target.key() == feed.target.key());
        let count = known.map_or(0, |known| self.feeds.remove(known).2);
        self.feeds.push((Arc::new(feed.clone()), now + feed.interval.unwrap_or_default(), count));
        Ok(())
    }

    /// Performs the feed writes that were due by `now`. Every reader calls this first, so feeds don't need scheduled
    /// events.
    pub fn catch_up(&mut self, now: SimTime) {
        loop {
            let due = self.feeds.iter_mut().filter(|(feed, at, _)| feed.interval.is_some() && *at <= now);
            let Some((feed, at, count)) = due.min_by_key(|(_, at, _)| *at) else { return };
            *at += feed.interval.unwrap_or_default();
            *count += 1;
            let (feed, n) = (feed.clone(), *count);
            let written = match &feed.target {
                FeedTarget::File { path, line } => {
                    self.files.write(path, &format!("{}\n", line.replace("{n}", &n.to_string())), true)
                }
                FeedTarget::Table(table) => self.feed_row(table),
            };
            if written.is_err() {
                self.feeds.retain(|(known, ..)| !Arc::ptr_eq(known, &feed));
            }
        }
    }

    fn feed_row(&mut self, name: &str) -> Result<(), String> {
        let table = self.table(name)?;
        let key = table.next_key();
        let texts = table.columns.iter().skip(1).map(|column| format!("{column}-{key}").into());
        let rows = vec![std::iter::once(key.into()).chain(texts).collect()];
        self.execute(&Sql::insert(name, rows)).map(drop)
    }

    pub(super) fn table(&self, name: &str) -> Result<&Table, String> {
        self.tables.get(name).ok_or_else(|| format!("relation \"{name}\" does not exist"))
    }

    /// Writes the row for `key`, or deletes it if `after` is `None`.
    pub(super) fn put_row(&mut self, name: &str, key: RowKey, after: Option<Row>) -> Result<(), String> {
        if self.changes.len() >= MAX_CHANGES {
            return Err(format!("the database is full: it takes {MAX_CHANGES} changes"));
        }
        let mut bytes = self.bytes;
        if let Some(Json::Object(fields)) = after.as_deref() {
            let sizes = fields.iter().map(|(column, value)| 80 + column.len() + value.text().map_or(0, str::len));
            bytes += sizes.sum::<usize>() as u64;
            if bytes > MAX_MEGABYTES * 1_000_000 {
                return Err(format!("the database is full: it takes {MAX_MEGABYTES} MB"));
            }
        }
        let Some(table) = self.tables.get_mut(name) else { return self.table(name).map(drop) };
        self.bytes = bytes;
        let before = match after.clone() {
            Some(row) => table.rows.insert(key, row),
            None => table.rows.remove(&key),
        };
        if before.is_some() || after.is_some() {
            self.changes.push_back(RowChange { table: name.into(), before, after });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A JDBC sink writes its rows like this, without a transaction to roll back.
    #[test]
    fn a_rejected_row_does_not_count_toward_the_size_limit() {
        let mut systems = Systems::default();
        systems.execute(&Sql::parse("CREATE TABLE t (id, name)").unwrap()).unwrap();
        let nearly_full = MAX_MEGABYTES * 1_000_000 - 1_000;
        systems.bytes = nearly_full;
        let row = |length: usize| [("name".to_owned(), Json::from("x".repeat(length)))];
        assert!(systems.insert_row("t", &row(1_000)).is_err());
        assert_eq!(systems.bytes, nearly_full);
        assert_eq!(systems.insert_row("t", &row(10)), Ok(()));
    }
}
