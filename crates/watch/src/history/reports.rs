//! Reports that read more than one moment of a session's history.

use super::Watch;
use crate::base::logs::LogLine;
use crate::base::reports::EpisodeSubject;
use crate::base::{SimTime, TopicPartition};
use crate::queries::log_page_from_worlds;
use crate::sim::logs;
use terrarium_model::inspector::Cause;
use terrarium_model::logs::{LogFilter, LogPage, LogRow};
use terrarium_model::metrics::LagHistory;

/// Returns the lines around a moment. `annotate` explains each one.
pub fn log_page(watch: &Watch, at: SimTime, filter: &LogFilter, annotate: fn(LogLine) -> LogRow) -> LogPage {
    // By the end of the history, a process may have dropped lines that it still had at this moment.
    let (current, last) = (watch.session().world(), watch.full_session().world());
    let past = if logs::dropped(last) > 0 && current.now() >= at { current } else { last };
    log_page_from_worlds(past, last, at, filter, annotate)
}

/// Returns a group's offsets in these partitions, up to the session's current moment.
pub fn lag_history(watch: &Watch, group: &str, partitions: &[TopicPartition]) -> LagHistory {
    watch.whole_digest().lags.history(watch.past_worlds(), watch.session().world().now(), group, partitions)
}

/// Explains the state that a subject was in at some time.
pub fn explain_state(watch: &Watch, subject: &EpisodeSubject, at: SimTime) -> Vec<Cause> {
    watch.at_moment(at, |world, digest| digest.causes.explain_state(subject, world))
}
