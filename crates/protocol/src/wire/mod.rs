//! Kafka's wire protocol, built on the types from the `kafka-protocol` crate.
//!
//! Inside the simulation, messages are passed as typed values. A [`Request`] or [`Response`] has the negotiated version
//! and sits in an `Arc`, which the trace, the in-flight packet, and the receiver all share. Messages are only
//! serialized on demand: to get their size on a bandwidth-limited link, to show them in the inspector, or to send them
//! to a client outside the simulation. The bytes are then exactly what a real client would see.
//!
//! Record batches ([`records`]) are the exception. They're always bytes, as they are in a real log, where a broker
//! verifies the checksum and stamps in the offsets but doesn't unpack the batch. The crate's record codec isn't used,
//! for two reasons. It stores headers in a map, although Kafka allows duplicate header keys. It also uses a batch's
//! smallest timestamp as the base timestamp, whereas Kafka's producer uses the first.

pub mod acl;
mod api;
pub mod avro;
mod bodies;
pub mod cleaned_batch;
mod codec;
mod compression;
pub mod consumer_protocol;
pub mod control;
pub mod controller_requests;
mod cursor;
mod error;
mod error_codes;
mod error_response;
pub mod failures;
mod fields;
mod group_log;
#[rustfmt::skip]
pub mod group_records;
pub mod http;
pub mod inspect;
mod message;
mod metadata_log;
#[rustfmt::skip]
pub mod metadata_records;
pub mod mirror_records;
pub mod quota;
mod record_codec;
pub mod records;
pub mod sasl;
mod schema;
pub mod share;
pub mod share_records;
pub mod subjects;
mod transaction_log;
#[rustfmt::skip]
pub mod transaction_records;
pub mod zookeeper;

pub use api::{
    ApiRange, BROKER_APIS, CONTROLLER_APIS, all_apis, api_key_name, api_name, api_range, api_versions,
    api_versions_refusal, client_range, is_share_api, negotiate, range_in, zookeeper_broker_apis,
};
pub use bodies::{RequestKind, ResponseKind};
pub use codec::MAX_STRING_BYTES;
pub use compression::{CODECS, Compression, MAX_DECOMPRESSED};
pub use error::{ErrorCode, ErrorHandling};
pub use error_response::error_response;
pub use group_log::GroupRecord;
pub use kafka_protocol::messages::{self, ApiKey, BrokerId, TopicName};
pub use kafka_protocol::protocol::StrBytes;
pub use message::{FrameError, Message, Request, Response, request_head};
pub use metadata_log::VersionedRecord;
pub use metadata_records::MetadataRecord;
pub use record_codec::RecordError;
pub(crate) use record_codec::{get_varint, put_varint};
pub use transaction_log::TransactionRecord;

/// Converts a string to the protocol's string type.
pub fn str_bytes(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}
