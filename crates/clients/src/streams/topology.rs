//! A topology: the operators as a script lists them, and the sub-topologies that Kafka's DSL makes of them.
//!
//! All records of a key must meet in one task. So if an operator has changed the key, a repartition topic goes before the
//! next aggregation or join, and a new sub-topology begins behind it.

use super::field::{Condition, Field};
use crate::base::SimDuration;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Kafka's limit.
const MAX_TOPIC_NAME: usize = 249;

/// An operator between a source and a sink.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operator {
    /// `filter`.
    Filter(Condition),
    /// `selectKey`.
    MapKey(Field),
    /// `mapValues`.
    MapValue(Field),
    /// `flatMapValues`: one record for each word of the value, in lower case.
    SplitWords,
    /// `repartition`, with the name of its topic.
    Repartition(String),
    /// `join` with the table that a topic is.
    Join(String),
    /// `groupBy` or `groupByKey`, perhaps `windowedBy`, and `count` or a sum. The stream goes on with the updates.
    Aggregate {
        /// What it groups by.
        by: Field,
        /// Its tumbling windows.
        window: Option<Window>,
        /// What it adds up; none counts.
        sum: Option<Field>,
        /// Its store's name, if that was given.
        store: Option<String>,
    },
}

/// Tumbling windows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    /// How long each is; a millisecond at least.
    pub size: SimDuration,
    /// How long after its end it still takes records.
    pub grace: SimDuration,
}

/// What an application does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topology {
    pub(super) subtopologies: Vec<Subtopology>,
}

/// A piece of a topology that one task runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Subtopology {
    /// In all but the first this is a repartition topic.
    pub(super) source: Arc<str>,
    pub(super) steps: Vec<Step>,
    pub(super) stores: Vec<StoreSpec>,
    pub(super) sink: Option<Arc<str>>,
    /// What it does, for people.
    words: Vec<String>,
}

/// What a task does with a record. Numbers are places among the sub-topology's stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Step {
    Filter(Condition),
    MapKey(Field),
    MapValue(Field),
    SplitWords,
    DropWithoutKey,
    Join(usize),
    Aggregate(usize, Option<Field>),
}

/// A store that each task of a sub-topology has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoreSpec {
    pub(super) name: Arc<str>,
    pub(super) changelog: Arc<str>,
    pub(super) window: Option<Window>,
    /// The topic of which it is the table; none for an aggregation's store.
    pub(super) table: Option<Arc<str>>,
}

impl Subtopology {
    fn new(source: &str) -> Self {
        Self { source: source.into(), steps: Vec::new(), stores: Vec::new(), sink: None, words: Vec::new() }
    }

    /// The topics that it reads: those of its tables, then its source.
    pub(super) fn inputs(&self) -> impl Iterator<Item = &Arc<str>> {
        self.stores.iter().filter_map(|store| store.table.as_ref()).chain([&self.source])
    }
}

/// A topology while its operators are added.
struct Builder<'a> {
    application: &'a str,
    done: Vec<Subtopology>,
    open: Subtopology,
    /// Records may no longer be in the partition of their key.
    key_changed: bool,
}

impl Builder<'_> {
    fn step(&mut self, step: Step, word: String) {
        self.open.steps.push(step);
        self.open.words.push(word);
    }

    fn repartition(&mut self, name: &str) {
        let topic = format!("{}-{name}-repartition", self.application);
        self.open.sink = Some(topic.as_str().into());
        self.done.push(std::mem::replace(&mut self.open, Subtopology::new(&topic)));
        self.key_changed = false;
    }

    /// Adds a store, behind a repartition topic if that is needed; its place.
    fn store(&mut self, name: &str, window: Option<Window>, table: Option<&str>) -> usize {
        if self.key_changed {
            self.open.steps.push(Step::DropWithoutKey);
            self.repartition(name);
        }
        let changelog = format!("{}-{name}-changelog", self.application).into();
        self.open.stores.push(StoreSpec { name: name.into(), changelog, window, table: table.map(Arc::from) });
        self.open.stores.len() - 1
    }

    /// `counts`, then `counts-2`.
    fn free_store_name(&self, first: &str) -> String {
        let stores = || self.done.iter().chain([&self.open]).flat_map(|sub| &sub.stores);
        let mut names = std::iter::once(first.to_owned()).chain((2..).map(|number| format!("{first}-{number}")));
        names.find(|name| stores().all(|store| *store.name != **name)).expect("some number is free")
    }

    fn add(&mut self, operator: &Operator) {
        match operator {
            Operator::Filter(condition) => self.step(Step::Filter(condition.clone()), format!("filter {condition}")),
            Operator::MapKey(field) => {
                self.step(Step::MapKey(field.clone()), format!("key = {field}"));
                self.key_changed = true;
            }
            Operator::MapValue(field) => self.step(Step::MapValue(field.clone()), format!("value = {field}")),
            Operator::SplitWords => self.step(Step::SplitWords, "split into words".into()),
            Operator::Repartition(name) => self.repartition(name),
            Operator::Join(table) => {
                let store = self.store(table, None, Some(table));
                self.step(Step::Join(store), format!("join with table {table}"));
            }
            Operator::Aggregate { by, window, sum, store } => {
                if !by.is_key() {
                    self.step(Step::MapKey(by.clone()), format!("group by {by}"));
                    self.key_changed = true;
                }
                let name = store.clone();
                let name = name.unwrap_or_else(|| self.free_store_name(if sum.is_some() { "sums" } else { "counts" }));
                let store = self.store(&name, *window, None);
                let what = sum.as_ref().map_or("count".into(), |field| format!("sum {field}"));
                let per = window.map(|window| format!(" and {}", window.size)).unwrap_or_default();
                self.step(Step::Aggregate(store, sum.clone()), format!("{what} per key{per} (store {name})"));
                // A windowed key is another key.
                self.key_changed = window.is_some();
            }
        }
    }
}

impl Topology {
    /// The topology of an application that reads a topic, applies operators, and perhaps writes to a topic.
    ///
    /// # Errors
    /// Two things have one name, or a name is no topic's.
    pub fn new(application: &str, from: &str, operators: &[Operator], to: Option<&str>) -> Result<Self, String> {
        let mut builder = Builder { application, done: Vec::new(), open: Subtopology::new(from), key_changed: false };
        operators.iter().for_each(|operator| builder.add(operator));
        builder.open.sink = to.map(Arc::from);
        builder.done.push(builder.open);
        let topology = Self { subtopologies: builder.done };
        let changelogs = topology.stores().map(|store| &store.changelog);
        let topics: Vec<&str> = topology.inputs().chain(changelogs).map(|topic| &**topic).collect();
        if let Some((_, twice)) = topics.iter().enumerate().find(|(at, topic)| topics[..*at].contains(topic)) {
            return Err(format!("Invalid topology: Topic {twice} has already been registered by another source."));
        }
        let is_legal = |name: &&str| {
            let fits = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
            (1..=MAX_TOPIC_NAME).contains(&name.len()) && name.chars().all(fits) && ![".", ".."].contains(name)
        };
        if let Some(name) = topics.iter().copied().chain(to).find(|name| !is_legal(name)) {
            return Err(format!("`{name}` is no topic's name: letters, digits, `.`, `_` and `-`, at most 249"));
        }
        if let Some(to) = to.filter(|to| topics.contains(to)) {
            return Err(format!("the application would write to {to} and read it again without end"));
        }
        Ok(topology)
    }

    /// Every topic that it reads, repartition topics included.
    pub fn inputs(&self) -> impl Iterator<Item = &Arc<str>> {
        self.subtopologies.iter().flat_map(Subtopology::inputs)
    }

    /// The topics that it reads and others write.
    pub fn sources(&self) -> impl Iterator<Item = &Arc<str>> {
        self.stores().filter_map(|store| store.table.as_ref()).chain([&self.subtopologies[0].source])
    }

    /// The topic that it writes its results to.
    pub fn sink(&self) -> Option<&str> {
        self.subtopologies.last()?.sink.as_deref()
    }

    pub(super) fn stores(&self) -> impl Iterator<Item = &StoreSpec> {
        self.subtopologies.iter().flat_map(|sub| &sub.stores)
    }

    /// The name of the store of its last count or sum.
    pub fn result_store(&self) -> Option<&Arc<str>> {
        self.stores().filter(|store| store.table.is_none()).last().map(|store| &store.name)
    }

    /// One line for each sub-topology: `0: words → group by value → wc-counts-repartition`.
    pub fn describe(&self) -> Vec<String> {
        let line = |(number, sub): (usize, &Subtopology)| {
            let words = sub.words.iter().map(String::as_str);
            let all: Vec<&str> = [&*sub.source].into_iter().chain(words).chain(sub.sink.as_deref()).collect();
            format!("{number}: {}", all.join(" → "))
        };
        self.subtopologies.iter().enumerate().map(line).collect()
    }
}
