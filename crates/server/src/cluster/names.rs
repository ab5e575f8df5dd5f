//! Validates topic names.

use super::replication::ReplicationControl;
use super::result::ApiError;
use crate::base::names::topic_name_error;
use crate::base::{Sort, SortedSet};
use crate::wire::ErrorCode;

/// Returns the names that occur more than once.
pub(super) fn duplicates(mut names: Vec<&str>) -> SortedSet<&str> {
    names.order();
    names.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect()
}

/// Checks that a new topic's name is legal, isn't taken, and doesn't collide with an existing name.
pub(super) fn check_new_topic_name(name: &str, topics: &ReplicationControl) -> Result<(), ApiError> {
    check_topic_name(name)?;
    if topics.by_name(name).is_some() {
        return Err(ApiError::new(ErrorCode::TOPIC_ALREADY_EXISTS, format!("Topic '{name}' already exists.")));
    }
    // Metric names replace '.' with '_', so names that differ only in those characters would share metrics. Colliding
    // names are identical up to the first such character.
    let Some(prefix_len) = name.find(['.', '_']) else { return Ok(()) };
    let normalize = |byte: u8| if byte == b'.' { b'_' } else { byte };
    let collides = |other: &&str| other.bytes().map(normalize).eq(name.bytes().map(normalize));
    match topics.names_with_prefix(&name[..prefix_len]).find(collides) {
        Some(other) => Err(invalid_topic(format!("Topic '{name}' collides with existing topic: {other}"))),
        None => Ok(()),
    }
}

/// Checks that a topic name is legal.
///
/// # Errors
/// Returns INVALID_TOPIC_EXCEPTION with Kafka's message.
pub fn check_topic_name(name: &str) -> Result<(), ApiError> {
    topic_name_error(name).map_or(Ok(()), |message| Err(invalid_topic(message)))
}

fn invalid_topic(message: String) -> ApiError {
    ApiError::new(ErrorCode::INVALID_TOPIC_EXCEPTION, message)
}
