//! Builds a topology: turns a script's list of operators into the sub-topologies that Kafka's DSL would create.
//!
//! All records with the same key must reach the same task. So after an operator changes the key, a repartition topic is
//! inserted before the next aggregation or join, and it starts a new sub-topology.

use super::field::{Condition, Field};
use crate::base::SimDuration;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Kafka's limit.
const MAX_TOPIC_NAME_LEN: usize = 249;

/// An operator between a source and a sink.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operator {
    /// `filter`.
    Filter(Condition),
    /// `selectKey`.
    MapKey(Field),
    /// `mapValues`.
    MapValue(Field),
    /// `flatMapValues`, which emits one record per lowercased word in the value.
    SplitWords,
    /// `repartition`, with the name of its topic.
    Repartition(String),
    /// `join` with a topic that is read as a table.
    Join(String),
    /// `groupBy` or `groupByKey`, an optional `windowedBy`, and `count` or a sum. The updates continue downstream.
    Aggregate {
        by: Field,
        window: Option<Window>,
        /// The field to sum, or `None` to count.
        sum: Option<Field>,
        /// An explicit store name.
        store: Option<String>,
    },
}

/// A tumbling window definition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    /// At least one millisecond.
    pub size: SimDuration,
    /// How long a window accepts records after it ends.
    pub grace: SimDuration,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topology {
    pub(super) subtopologies: Vec<Subtopology>,
}

/// The part of a topology that one task runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Subtopology {
    /// A repartition topic, except in the first sub-topology.
    pub(super) source: Arc<str>,
    pub(super) steps: Vec<Step>,
    pub(super) stores: Vec<StoreSpec>,
    pub(super) sink: Option<Arc<str>>,
    /// Human-readable descriptions of the steps.
    words: Vec<String>,
}

/// A processing step. The numbers are indexes into the sub-topology's stores.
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

/// Defines a store that each of a sub-topology's tasks has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoreSpec {
    pub(super) name: Arc<str>,
    pub(super) changelog: Arc<str>,
    pub(super) window: Option<Window>,
    /// The source topic for a table, or `None` for an aggregation store.
    pub(super) table: Option<Arc<str>>,
}

impl Subtopology {
    fn new(source: &str) -> Self {
        Self { source: source.into(), steps: Vec::new(), stores: Vec::new(), sink: None, words: Vec::new() }
    }

    /// Returns the input topics: the tables, followed by the source.
    pub(super) fn inputs(&self) -> impl Iterator<Item = &Arc<str>> {
        self.stores.iter().filter_map(|store| store.table.as_ref()).chain([&self.source])
    }
}

struct Builder<'a> {
    application: &'a str,
    finished: Vec<Subtopology>,
    current: Subtopology,
    /// Whether records may no longer be in their key's partition.
    key_changed: bool,
}

impl Builder<'_> {
    fn add_step(&mut self, step: Step, label: String) {
        self.current.steps.push(step);
        self.current.words.push(label);
    }

    fn repartition(&mut self, name: &str) {
        let topic = format!("{}-{name}-repartition", self.application);
        self.current.sink = Some(topic.as_str().into());
        self.finished.push(std::mem::replace(&mut self.current, Subtopology::new(&topic)));
        self.key_changed = false;
    }

    /// Adds a store, repartitioning first if needed, and returns its index.
    fn add_store(&mut self, name: &str, window: Option<Window>, table: Option<&str>) -> usize {
        if self.key_changed {
            self.current.steps.push(Step::DropWithoutKey);
            self.repartition(name);
        }
        let changelog = format!("{}-{name}-changelog", self.application).into();
        self.current.stores.push(StoreSpec { name: name.into(), changelog, window, table: table.map(Arc::from) });
        self.current.stores.len() - 1
    }

    /// Returns an unused store name: `counts`, then `counts-2`, and so on.
    fn free_store_name(&self, base: &str) -> String {
        let stores = || self.finished.iter().chain([&self.current]).flat_map(|sub| &sub.stores);
        let mut names = std::iter::once(base.to_owned()).chain((2..).map(|number| format!("{base}-{number}")));
        names.find(|name| stores().all(|store| *store.name != **name)).expect("some suffix is unused")
    }

    fn add(&mut self, operator: &Operator) {
        match operator {
            Operator::Filter(condition) => {
                self.add_step(Step::Filter(condition.clone()), format!("filter {condition}"))
            }
            Operator::MapKey(field) => {
                self.add_step(Step::MapKey(field.clone()), format!("key = {field}"));
                self.key_changed = true;
            }
            Operator::MapValue(field) => self.add_step(Step::MapValue(field.clone()), format!("value = {field}")),
            Operator::SplitWords => self.add_step(Step::SplitWords, "split into words".into()),
            Operator::Repartition(name) => self.repartition(name),
            Operator::Join(table) => {
                let store = self.add_store(table, None, Some(table));
                self.add_step(Step::Join(store), format!("join with table {table}"));
            }
            Operator::Aggregate { by, window, sum, store } => {
                if !by.is_key() {
                    self.add_step(Step::MapKey(by.clone()), format!("group by {by}"));
                    self.key_changed = true;
                }
                let name = store.clone();
                let name = name.unwrap_or_else(|| self.free_store_name(if sum.is_some() { "sums" } else { "counts" }));
                let store = self.add_store(&name, *window, None);
                let operation = sum.as_ref().map_or("count".into(), |field| format!("sum {field}"));
                let per = window.map(|window| format!(" and {} window", window.size)).unwrap_or_default();
                self.add_step(Step::Aggregate(store, sum.clone()), format!("{operation} per key{per} (store {name})"));
                // Windowing changes the key.
                self.key_changed = window.is_some();
            }
        }
    }
}

impl Topology {
    /// Builds a topology that reads `from`, applies `operators`, and optionally writes to `to`. Fails if a topic name
    /// is invalid or used twice.
    pub fn new(application: &str, from: &str, operators: &[Operator], to: Option<&str>) -> Result<Self, String> {
        let mut builder =
            Builder { application, finished: Vec::new(), current: Subtopology::new(from), key_changed: false };
        for operator in operators.iter() {
            builder.add(operator);
        }
        builder.current.sink = to.map(Arc::from);
        builder.finished.push(builder.current);
        let topology = Self { subtopologies: builder.finished };
        let changelogs = topology.stores().map(|store| &store.changelog);
        let topics: Vec<&str> = topology.inputs().chain(changelogs).map(|topic| &**topic).collect();
        if let Some((_, duplicate)) = topics.iter().enumerate().find(|(at, topic)| topics[..*at].contains(topic)) {
            return Err(format!("Invalid topology: Topic {duplicate} has already been registered by another source."));
        }
        let is_legal = |name: &&str| {
            let is_legal_char = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
            (1..=MAX_TOPIC_NAME_LEN).contains(&name.len())
                && name.chars().all(is_legal_char)
                && ![".", ".."].contains(name)
        };
        if let Some(name) = topics.iter().copied().chain(to).find(|name| !is_legal(name)) {
            return Err(format!("invalid topic name `{name}`: expected up to 249 letters, digits, `.`, `_`, or `-`"));
        }
        if let Some(to) = to.filter(|to| topics.contains(to)) {
            return Err(format!("cannot write to {to}: the application also reads it, so it would loop forever"));
        }
        Ok(topology)
    }

    /// Returns all input topics, including repartition topics.
    pub fn inputs(&self) -> impl Iterator<Item = &Arc<str>> {
        self.subtopologies.iter().flat_map(Subtopology::inputs)
    }

    /// Returns the external input topics.
    pub fn sources(&self) -> impl Iterator<Item = &Arc<str>> {
        self.stores().filter_map(|store| store.table.as_ref()).chain([&self.subtopologies[0].source])
    }

    /// Returns the output topic.
    pub fn sink(&self) -> Option<&str> {
        self.subtopologies.last()?.sink.as_deref()
    }

    pub(super) fn stores(&self) -> impl Iterator<Item = &StoreSpec> {
        self.subtopologies.iter().flat_map(|sub| &sub.stores)
    }

    /// Returns the store name of the last count or sum.
    pub fn result_store(&self) -> Option<&Arc<str>> {
        self.stores().filter(|store| store.table.is_none()).last().map(|store| &store.name)
    }

    /// Returns one line per sub-topology, such as `0: words → group by value → wc-counts-repartition`.
    pub fn describe(&self) -> Vec<String> {
        let line = |(number, sub): (usize, &Subtopology)| {
            let labels = sub.words.iter().map(String::as_str);
            let parts: Vec<&str> = [&*sub.source].into_iter().chain(labels).chain(sub.sink.as_deref()).collect();
            format!("{number}: {}", parts.join(" → "))
        };
        self.subtopologies.iter().enumerate().map(line).collect()
    }
}
