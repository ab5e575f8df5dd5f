//! Derives a cast and a closing caption for a lesson that doesn't declare its own.

use super::highlights::{HighlightKind, Highlights};
use super::roster::Roster;
use crate::script::Position;
use crate::sim::World;
use crate::text::text_at;
use std::sync::Arc;
use terrarium_model::presentation::Subject;
use terrarium_model::scene::is_system_topic;
use terrarium_model::text::count;
use terrarium_model::tour::Cast;

/// What a lesson is about.
#[derive(Clone, Debug)]
pub struct LessonContext {
    /// The script line of the prediction. The tour starts there.
    pub line: u32,
    /// The lesson's `--stage`.
    pub stage: Subject,
    /// The function calls in the options' predicates.
    pub calls: Vec<(String, String)>,
    /// The calls that the prediction or a challenge depends on, each with whether the prediction does.
    pub checked_calls: Vec<(String, bool)>,
    /// The calls that a challenge has to bring to zero. Their earlier counts are no excuse.
    pub must_be_zero: Vec<String>,
    /// Whether keys are enough to tell its records apart, in the run and in the challenge.
    pub has_distinct_keys: bool,
    /// Whether its brokers have racks.
    pub has_racks: bool,
}

/// The function calls in an expression, as they're written.
pub fn call_texts_in(expression: &str) -> Vec<&str> {
    let call = |(at, _): (usize, &str)| {
        let name = expression[..at].rsplit(|c: char| !c.is_ascii_alphabetic() && c != '-').next()?;
        let end = at + expression[at..].find(')')?;
        crate::script::all_functions().any(|it| it.name == name).then(|| &expression[at - name.len()..=end])
    };
    expression.match_indices('(').filter_map(call).collect()
}

/// The same calls, as each function's name and first argument.
pub fn calls_in(expression: &str) -> Vec<(String, String)> {
    let split = |call: &str| {
        let (name, rest) = call.split_once('(')?;
        Some((name.to_owned(), rest.split([',', ')']).next()?.trim().to_owned()))
    };
    call_texts_in(expression).into_iter().filter_map(split).collect()
}

impl LessonContext {
    /// A caption that gives the final value of the first thing that the options count.
    pub(super) fn result_caption(&self, cast: &Cast, world: &World) -> Option<String> {
        self.calls.iter().filter(|(_, name)| !cast.hidden.iter().any(|it| **it == **name)).find_map(
            |(function, name)| {
                let value =
                    text_at(&format!("{{{function}({name})}}"), Position { line: self.line, column: 1 }).ok()?;
                let value: i64 = value.resolve(world).ok()?.parse().ok()?;
                let records = count(value, "record");
                Some(match function.as_str() {
                    "delivered" => format!("`{name}` has received *{records}*."),
                    "worked" => format!("`{name}` has processed *{records}*."),
                    "acked" => format!("`{name}` has acknowledgments for *{records}*."),
                    "duplicates" => format!("`{name}` has processed *{records} twice*."),
                    "leader" => format!("*Broker {value}* is the leader of `{name}`."),
                    "leo" => format!("The next record in `{name}` will get *offset {value}*."),
                    "start" => format!("`{name}` starts at *offset {value}*."),
                    _ => return None,
                })
            },
        )
    }

    /// The cast that shows the lesson's subject, what its options ask about, and what caused it.
    pub(super) fn derive_cast(&self, roster: &Roster, highlights: &Highlights, world: &World) -> Cast {
        let asks_about = |names: &[&str]| self.calls.iter().any(|(name, _)| names.contains(&name.as_str()));
        let has_any = |kinds: &[HighlightKind]| kinds.iter().any(|kind| highlights.has(*kind));
        let has_multiple_brokers = world.brokers().count() > 1;
        let (is_partition, is_group) =
            (matches!(self.stage, Subject::Partition(_)), matches!(self.stage, Subject::Group(_)));
        let has_failover =
            has_multiple_brokers && has_any(&[HighlightKind::Fencing, HighlightKind::Election, HighlightKind::Offline]);
        let voters = has_any(&[HighlightKind::QuorumFault, HighlightKind::QuorumElection])
            || asks_about(&["controller", "zookeeper-leader"]);
        let counts_work = asks_about(&["duplicates", "unprocessed", "skipped", "worked"]);
        let commits = counts_work || asks_about(&["committed", "lag"]) || has_any(&[HighlightKind::Resume]);
        let mut cast = Cast {
            expected: roster.clients.clone(),
            controller: voters
                || has_failover
                || has_any(&[HighlightKind::Isr])
                || (has_multiple_brokers && asks_about(&["leader", "epoch"])),
            voters,
            followers: has_multiple_brokers
                && (is_partition
                    || has_any(&[HighlightKind::Isr, HighlightKind::Truncation])
                    || asks_about(&["isr", "hw"])),
            metadata: has_failover || has_any(&[HighlightKind::Unreachable]) || asks_about(&["topics"]),
            coordinator: is_group
                || commits
                || has_any(&[HighlightKind::Revocation, HighlightKind::Eviction])
                || asks_about(&["members", "generation", "coordinator", "revoked"])
                || roster.has_shared_group(),
            commits,
            history: counts_work || asks_about(&["sequence"]),
            segments: highlights.has_cleaned() || asks_about(&["start", "size"]),
            racks: self.has_racks,
            shares: roster.has_share_consumer,
            ..Cast::default()
        };
        let subject = match &self.stage {
            Subject::Partition(partition) => Some(&partition.topic),
            Subject::Topic(topic) => Some(topic),
            Subject::Group(_) => None,
        };
        if let Subject::Partition(partition) = &self.stage {
            cast.partitions.push(partition.clone());
        }
        let is_asked = |topic: &str| {
            self.calls.iter().any(|(_, argument)| argument.rsplit_once('-').is_some_and(|(name, _)| name == topic))
        };
        // Connect's workers use three topics for their own bookkeeping.
        let is_used = |topic: &Arc<str>| roster.used_topics.contains(topic) && !topic.starts_with("connect-");
        let is_shown = |topic: &Arc<str>| subject == Some(topic) || is_asked(topic) || is_used(topic);
        let topics: Vec<Arc<str>> = roster.topics().into_iter().filter(|topic| !is_system_topic(topic)).collect();
        if topics.iter().any(is_shown) {
            cast.hidden = topics.into_iter().filter(|topic| !is_shown(topic)).collect();
        }
        cast.records = roster.record_capacity(&cast);
        cast
    }
}

impl Roster {
    /// Whether two clients are in the same group.
    fn has_shared_group(&self) -> bool {
        let groups: Vec<&Arc<str>> = self.clients.iter().filter_map(|client| client.group.as_ref()).collect();
        groups.iter().enumerate().any(|(index, group)| groups[..index].contains(group))
    }
}
