//! Names and numbers that both the engine and the page need to recognize.

/// Splits a topic name into its cluster prefix, if any, and the name that its brokers use.
pub fn split_topic(topic: &str) -> (Option<&str>, &str) {
    topic.split_once('/').map_or((None, topic), |(cluster, name)| (Some(cluster), name))
}

/// The topic where a schema registry stores its schemas.
pub const SCHEMAS_TOPIC: &str = "_schemas";

/// Marks HTTP traffic in the trace, in place of a Kafka API key and version.
pub const HTTP_API: i16 = -2;

/// The `version` of a packet that carries a `ZkMessage`. Its `api` is `ZkMessage::kind`.
pub const ZOOKEEPER_API: i16 = -3;

/// Kafka's limit on the length of a topic name, which comes from the 255-character limit on file names.
pub const MAX_NAME_LENGTH: usize = 249;

/// Returns Kafka's error message if `name` isn't a valid topic name.
pub fn topic_name_error(name: &str) -> Option<String> {
    let is_legal = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    let reason = match name {
        "" => "the empty string is not allowed".to_string(),
        "." | ".." => format!("'{name}' is not allowed"),
        _ if name.len() > MAX_NAME_LENGTH => {
            format!("the length of '{name}' is longer than the max allowed length {MAX_NAME_LENGTH}")
        }
        _ if !name.chars().all(is_legal) => {
            format!("'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")
        }
        _ => return None,
    };
    Some(format!("Topic name is invalid: {reason}"))
}
