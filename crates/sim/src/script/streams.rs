//! Expression functions for Kafka Streams applications.

use super::expression::{Kind, Value};
use crate::sim::World;
use crate::streams::{Instance, TaskState};

/// A query about an application or one of its instances.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamsQuery {
    /// `count(application, key)`: the key's value in the state store of the last count or sum.
    Count(String, String),
    /// `counted(application)`: the sum over all keys.
    Counted(String),
    /// `overcount(application)`: the amount by which that sum is too high.
    Overcount(String),
    /// `tasks(instance)`: the instance's active tasks.
    Tasks(String),
    /// `standbys(instance)`: the instance's standby tasks.
    Standbys(String),
    /// `restored(instance)`: the number of changelog records that the active tasks have read since the instance
    /// started.
    Restored(String),
}

impl StreamsQuery {
    pub(super) fn kind(&self) -> Kind {
        match self {
            Self::Tasks(_) | Self::Standbys(_) => Kind::Set,
            _ => Kind::Number,
        }
    }

    /// Evaluates the query, or says what is missing.
    pub(super) fn value(&self, world: &World) -> Result<Value, String> {
        let number = match self {
            Self::Count(application, key) => {
                let counts = world.counts(application).ok_or_else(|| missing_counts_error(world, application))?;
                let found = counts.stores.iter().find_map(|store| store.number(key.as_bytes()));
                found.or(counts.is_complete.then_some(0))
            }
            Self::Counted(application) => {
                let counts = world.counts(application).ok_or_else(|| missing_counts_error(world, application))?;
                counts.is_complete.then(|| counts.stores.iter().map(|store| store.total()).fold(0, i64::wrapping_add))
            }
            Self::Overcount(application) => {
                world.counts(application).ok_or_else(|| missing_counts_error(world, application))?;
                world.overcount(application)
            }
            Self::Tasks(name) => return tasks(world, name, TaskState::Running),
            Self::Standbys(name) => return tasks(world, name, TaskState::Standby),
            Self::Restored(name) => Some(instance(world, name)?.0.restored() as i64),
        };
        Ok(number.map_or(Value::None, Value::Number))
    }
}

/// Finds an instance, and also returns whether its process is running.
fn instance<'a>(world: &'a World, name: &str) -> Result<(&'a Instance, bool), String> {
    let found = world.processes::<Instance>().find(|(_, instance)| instance.name() == name);
    found.map(|(host, instance)| (instance, world.is_running(host))).ok_or_else(|| {
        let known: Vec<String> = world.processes::<Instance>().map(|(_, it)| it.name().to_owned()).collect();
        super::evaluate::no_such("instance", name, &known)
    })
}

fn tasks(world: &World, name: &str, state: TaskState) -> Result<Value, String> {
    let (instance, is_running) = instance(world, name)?;
    let tasks = instance.tasks().filter(|task| is_running && task.state == state);
    Ok(Value::Set(tasks.map(|task| Value::Name(task.id.to_string())).collect()))
}

fn missing_counts_error(world: &World, application: &str) -> String {
    match world.instances(application).next() {
        Some(_) => format!("application {application} has no `--count` or `--sum`"),
        None => format!("there is no Streams application {application}"),
    }
}
