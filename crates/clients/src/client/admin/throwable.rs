//! Java exceptions, with the class, message, and cause that Kafka's tools print.
//!
//! Depending on the tool, the output is the message, the class, or a full stack trace, so an error keeps all of them.
//! Stack traces omit the frames (`\tat …`), because there's no Java code for them to refer to.

use crate::client::exceptions::DISCONNECT;
use crate::machine::logging::{ToValue, Value};
use crate::wire::{ErrorCode, ErrorHandling};
use std::borrow::Cow;
use std::fmt::{self, Write};

/// A Java exception.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Throwable {
    class: Cow<'static, str>,
    message: Option<String>,
    cause: Option<Box<Throwable>>,
    suppressed: Vec<Throwable>,
    error: Option<ErrorCode>,
}

/// The package of the exceptions that error codes map to.
const ERRORS_PACKAGE: &str = "org.apache.kafka.common.errors";

/// Error codes whose exception class can't be derived from the code's name.
const IRREGULAR_CLASS_NAMES: [(ErrorCode, &str); 28] = [
    (ErrorCode::UNKNOWN_SERVER_ERROR, "UnknownServerException"),
    (ErrorCode::CORRUPT_MESSAGE, "CorruptRecordException"),
    (ErrorCode::REQUEST_TIMED_OUT, "TimeoutException"),
    (ErrorCode::MESSAGE_TOO_LARGE, "RecordTooLargeException"),
    (ErrorCode::STALE_CONTROLLER_EPOCH, "ControllerMovedException"),
    (ErrorCode::OFFSET_METADATA_TOO_LARGE, "OffsetMetadataTooLarge"),
    (ErrorCode::NETWORK_EXCEPTION, "NetworkException"),
    (ErrorCode::INVALID_TOPIC_EXCEPTION, "InvalidTopicException"),
    (ErrorCode::RECORD_LIST_TOO_LARGE, "RecordBatchTooLargeException"),
    (ErrorCode::TOPIC_AUTHORIZATION_FAILED, "TopicAuthorizationException"),
    (ErrorCode::GROUP_AUTHORIZATION_FAILED, "GroupAuthorizationException"),
    (ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "ClusterAuthorizationException"),
    (ErrorCode::TOPIC_ALREADY_EXISTS, "TopicExistsException"),
    (ErrorCode::INVALID_CONFIG, "InvalidConfigurationException"),
    (ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, "OutOfOrderSequenceException"),
    (ErrorCode::DUPLICATE_SEQUENCE_NUMBER, "DuplicateSequenceException"),
    (ErrorCode::INVALID_PRODUCER_ID_MAPPING, "InvalidPidMappingException"),
    (ErrorCode::INVALID_TRANSACTION_TIMEOUT, "InvalidTxnTimeoutException"),
    (ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "TransactionalIdAuthorizationException"),
    (ErrorCode::KAFKA_STORAGE_ERROR, "KafkaStorageException"),
    (ErrorCode::SASL_AUTHENTICATION_FAILED, "SaslAuthenticationException"),
    (ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED, "DelegationTokenDisabledException"),
    (ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, "UnsupportedByAuthenticationException"),
    (ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED, "DelegationTokenAuthorizationException"),
    (ErrorCode::NON_EMPTY_GROUP, "GroupNotEmptyException"),
    (ErrorCode::PRINCIPAL_DESERIALIZATION_FAILURE, "PrincipalDeserializationException"),
    (ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR, "FetchSessionTopicIdException"),
    (ErrorCode::INVALID_REGULAR_EXPRESSION, "InvalidRegularExpression"),
];

impl Throwable {
    pub const ILLEGAL_ARGUMENT: &'static str = "java.lang.IllegalArgumentException";
    pub const RUNTIME: &'static str = "java.lang.RuntimeException";
    /// Thrown by a future whose operation failed.
    pub const EXECUTION: &'static str = "java.util.concurrent.ExecutionException";
    pub const CONFIG: &'static str = "org.apache.kafka.common.config.ConfigException";
    pub const KAFKA: &'static str = "org.apache.kafka.common.KafkaException";

    /// Creates an exception. `class` must be fully qualified.
    pub fn new(class: &'static str, message: impl Into<String>) -> Self {
        Self { message: Some(message.into()), ..Self::bare(class) }
    }

    /// Creates an exception without a message.
    pub fn bare(class: &'static str) -> Self {
        Self { class: Cow::Borrowed(class), message: None, cause: None, suppressed: Vec::new(), error: None }
    }

    /// Wraps `cause` and uses its string form as the message, like `new RuntimeException(cause)`.
    pub fn around(class: &'static str, cause: Self) -> Self {
        Self::new(class, cause.to_string()).caused_by(cause)
    }

    /// Creates the exception for an error code, using the code's default message if `message` is `None`.
    pub fn of(error: ErrorCode, message: Option<&str>) -> Self {
        let message = message.unwrap_or(error.message()).to_owned();
        let class = Cow::Owned(class_of(error));
        Self { class, message: Some(message), cause: None, suppressed: Vec::new(), error: Some(error) }
    }

    pub fn caused_by(mut self, cause: Self) -> Self {
        self.cause = Some(Box::new(cause));
        self
    }

    /// Adds a suppressed exception.
    pub fn suppressing(mut self, other: Self) -> Self {
        self.suppressed.push(other);
        self
    }

    /// Returns the fully qualified class name.
    pub fn class(&self) -> &str {
        &self.class
    }

    /// Returns `getMessage()` as Java prints it, which is `null` if there's no message.
    pub fn message(&self) -> &str {
        self.message.as_deref().unwrap_or("null")
    }

    pub fn error(&self) -> Option<ErrorCode> {
        self.error
    }

    pub fn is(&self, error: ErrorCode) -> bool {
        self.error == Some(error)
    }

    /// Returns whether this is a `RetriableException`.
    pub fn is_retriable(&self) -> bool {
        self.class == DISCONNECT || self.error.is_some_and(|error| error.treatment() != ErrorHandling::Fatal)
    }

    /// Returns the stack trace without frames (`Throwable.printStackTrace`), ending in a newline.
    pub fn stack_trace(&self) -> String {
        let mut text = format!("{self}\n");
        for other in &self.suppressed {
            let _ = write!(text, "\tSuppressed: {}", other.stack_trace());
        }
        if let Some(cause) = &self.cause {
            let _ = write!(text, "Caused by: {}", cause.stack_trace());
        }
        text
    }
}

/// Matches `Throwable.toString`.
impl fmt::Display for Throwable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.message {
            Some(message) => write!(f, "{}: {message}", self.class),
            None => f.write_str(&self.class),
        }
    }
}

impl std::error::Error for Throwable {}

/// Returns the exception class for an error code: its name in CamelCase, unless it's irregular.
fn class_of(error: ErrorCode) -> String {
    // Codes that Kafka 4.1 doesn't define map to `UNKNOWN_SERVER_ERROR`.
    let is_known = error.name() != ErrorCode::UNKNOWN_SERVER_ERROR.name();
    let error = if is_known { error } else { ErrorCode::UNKNOWN_SERVER_ERROR };
    if error == ErrorCode::INVALID_RECORD {
        return "org.apache.kafka.common.InvalidRecordException".into();
    }
    if let Some((_, name)) = IRREGULAR_CLASS_NAMES.iter().find(|(irregular, _)| *irregular == error) {
        return format!("{ERRORS_PACKAGE}.{name}");
    }
    let capitalized = |word: &str| format!("{}{}", &word[..1], word[1..].to_ascii_lowercase());
    let name: String = error.name().split('_').map(capitalized).collect();
    format!("{ERRORS_PACKAGE}.{name}Exception")
}

impl ToValue for Throwable {
    fn to_value(&self) -> Value {
        Value::of("{}: {}", &[&self.class(), &self.message()])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_error_codes_to_exception_classes() {
        let exception = |error| Throwable::of(error, None);
        for (error, class) in [
            (ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "UnknownTopicOrPartitionException"),
            (ErrorCode::TOPIC_ALREADY_EXISTS, "TopicExistsException"),
            (ErrorCode::ELECTION_NOT_NEEDED, "ElectionNotNeededException"),
            (ErrorCode(32_000), "UnknownServerException"),
        ] {
            assert_eq!(exception(error).class(), format!("org.apache.kafka.common.errors.{class}"));
        }
        assert!(
            exception(ErrorCode::NOT_CONTROLLER).is_retriable() && !exception(ErrorCode::INVALID_CONFIG).is_retriable()
        );
    }

    #[test]
    fn stack_trace_includes_every_cause() {
        let timed_out = Throwable::of(ErrorCode::REQUEST_TIMED_OUT, Some("too late"));
        let wrapped = Throwable::around(Throwable::RUNTIME, Throwable::around(Throwable::EXECUTION, timed_out));
        let class = "org.apache.kafka.common.errors.TimeoutException: too late";
        let execution = format!("java.util.concurrent.ExecutionException: {class}");
        let expected = format!("java.lang.RuntimeException: {execution}\nCaused by: {execution}\nCaused by: {class}\n");
        assert_eq!(wrapped.stack_trace(), expected);
        assert_eq!(Throwable::bare("java.util.concurrent.TimeoutException").message(), "null");
    }
}
