//! What a topic may be called.

use super::replication::ReplicationControl;
use super::result::ApiError;
use crate::wire::ErrorCode;

/// Kafka's limit on the length of a topic's name, set by file names of 255 characters.
const MAX_NAME_LENGTH: usize = 249;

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
    let legal = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    let what = match name {
        "" => "the empty string is not allowed".to_string(),
        "." | ".." => format!("'{name}' is not allowed"),
        _ if name.len() > MAX_NAME_LENGTH => {
            format!("the length of '{name}' is longer than the max allowed length {MAX_NAME_LENGTH}")
        }
        _ if !name.chars().all(legal) => {
            format!("'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")
        }
        _ => return Ok(()),
    };
    Err(invalid(format!("Topic name is invalid: {what}")))
}

fn invalid(message: String) -> ApiError {
    ApiError::new(ErrorCode::INVALID_TOPIC_EXCEPTION, message)
}
