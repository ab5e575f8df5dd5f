//! What a topic may be called.

use super::replication::ReplicationControl;
use super::result::ApiError;
use crate::base::names::topic_name_error;
use crate::wire::ErrorCode;

/// Checks the name of a new topic: legal, neither taken nor too like one of those that exist.
pub(super) fn check_new_topic_name(name: &str, topics: &ReplicationControl) -> Result<(), ApiError> {
    check_topic_name(name)?;
    if topics.by_name(name).is_some() {
        return Err(ApiError::new(ErrorCode::TOPIC_ALREADY_EXISTS, format!("Topic '{name}' already exists.")));
    }
    // Metric names replace '.' by '_', so two such names would share their metrics. They are alike up to the first of these.
    let Some(alike) = name.find(['.', '_']) else { return Ok(()) };
    let folded = |byte: u8| if byte == b'.' { b'_' } else { byte };
    let collides = |other: &&str| other.bytes().map(folded).eq(name.bytes().map(folded));
    match topics.names_with_prefix(&name[..alike]).find(collides) {
        Some(other) => Err(invalid(format!("Topic '{name}' collides with existing topic: {other}"))),
        None => Ok(()),
    }
}

/// Checks that a name is one that a topic can have.
///
/// # Errors
/// INVALID_TOPIC_EXCEPTION with Kafka's message.
pub fn check_topic_name(name: &str) -> Result<(), ApiError> {
    topic_name_error(name).map_or(Ok(()), |message| Err(invalid(message)))
}

fn invalid(message: String) -> ApiError {
    ApiError::new(ErrorCode::INVALID_TOPIC_EXCEPTION, message)
}
