//! The messages that members of a classic consumer group exchange through the coordinator (Kafka's `ConsumerProtocol`).
//!
//! A member's JoinGroup request has a [`Subscription`] for each assignor that it supports. The leader's SyncGroup
//! request has an [`Assignment`] for each member. The coordinator treats both as opaque bytes. Unlike requests, they
//! consist of just a version followed by the message. Given a newer version, a reader parses the fields that it knows
//! and ignores the rest.
//!
//! This module doesn't use the `kafka-protocol` crate's decoder, which reserves memory for whatever length an array
//! claims. These bytes can come from any member, and nothing validates them in transit. Tests compare the encoding with
//! the crate's.

use crate::base::{Sort, SortedMap, TopicPartition};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::fmt;
use std::sync::Arc;

/// The latest version of both messages, which is the one that members write (KIP-881).
pub const CONSUMER_PROTOCOL_VERSION: i16 = 3;

/// Why a subscription or assignment couldn't be parsed. Contains Kafka's exception message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerProtocolError(pub String);

impl fmt::Display for ConsumerProtocolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ConsumerProtocolError {}

/// A member's subscription and the partitions that it owns (`ConsumerProtocolSubscription`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subscription {
    pub topics: Vec<Arc<str>>,
    /// Extra data from the member's assignor for the leader's assignor.
    pub user_data: Option<Bytes>,
    /// The partitions that the member owns when it joins. Added in version 1 (KIP-429).
    pub owned_partitions: Vec<TopicPartition>,
    /// The generation in which the member got those partitions. Added in version 2 (KIP-792). `None` is -1 on the wire.
    pub generation_id: Option<i32>,
    /// `client.rack`. Added in version 3 (KIP-881). An empty string is read as `None`.
    pub rack_id: Option<Arc<str>>,
}

impl Subscription {
    /// Encodes the subscription at `version`, capped at 3. Topics and partitions are sorted, as in Kafka's clients.
    /// Fields that don't exist at the version are omitted.
    ///
    /// # Panics
    /// Panics if the version is negative or a name is longer than 32,767 bytes.
    pub fn encode(&self, version: i16) -> Bytes {
        let mut out = start_message(version);
        let mut topics: Vec<&str> = self.topics.iter().map(|topic| &**topic).collect();
        topics.order();
        put_length(&mut out, topics.len());
        for topic in topics.iter() {
            put_text(&mut out, topic);
        }
        put_user_data(&mut out, self.user_data.as_ref());
        if version >= 1 {
            let mut owned: Vec<&TopicPartition> = self.owned_partitions.iter().collect();
            owned.order();
            put_partitions(&mut out, owned);
        }
        if version >= 2 {
            out.put_i32(self.generation_id.unwrap_or(-1));
        }
        if version >= 3 {
            match &self.rack_id {
                None => out.put_i16(-1),
                Some(rack) => put_text(&mut out, rack),
            }
        }
        out.freeze()
    }

    /// Decodes a subscription. Versions after 3 are read as version 3.
    ///
    /// # Errors
    /// Returns Kafka's message if parsing fails.
    pub fn decode(bytes: &Bytes) -> Result<Self, ConsumerProtocolError> {
        let mut reader = Reader { rest: bytes.clone(), what: "subscription" };
        let version = reader.version()?;
        let count = reader.array_length("topics")?;
        let topics = (0..count).map(|_| reader.text("topics element")).collect::<Result<_, _>>()?;
        let user_data = reader.user_data()?;
        let owned_partitions = if version >= 1 { reader.partitions("ownedPartitions")? } else { Vec::new() };
        let generation = if version >= 2 { reader.int()? } else { -1 };
        let rack = if version >= 3 { reader.nullable_text()? } else { None };
        Ok(Self {
            topics,
            user_data,
            owned_partitions,
            generation_id: (generation >= 0).then_some(generation),
            rack_id: rack.filter(|rack| !rack.is_empty()),
        })
    }
}

/// The partitions assigned to a member (`ConsumerProtocolAssignment`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Assignment {
    pub partitions: Vec<TopicPartition>,
    /// Extra data from the leader's assignor. Kafka's built-in assignors don't add any.
    pub user_data: Option<Bytes>,
}

impl Assignment {
    /// Encodes the assignment at `version`, capped at 3. All versions have the same layout. Topics are ordered by their
    /// first appearance in `partitions`.
    ///
    /// # Panics
    /// Panics if the version is negative or a topic name is longer than 32,767 bytes.
    pub fn encode(&self, version: i16) -> Bytes {
        let mut out = start_message(version);
        put_partitions(&mut out, &self.partitions);
        put_user_data(&mut out, self.user_data.as_ref());
        out.freeze()
    }

    /// Decodes an assignment of any version.
    ///
    /// # Errors
    /// Returns Kafka's message if parsing fails.
    pub fn decode(bytes: &Bytes) -> Result<Self, ConsumerProtocolError> {
        let mut reader = Reader { rest: bytes.clone(), what: "assignment" };
        reader.version()?;
        let partitions = reader.partitions("assignedPartitions")?;
        Ok(Self { partitions, user_data: reader.user_data()? })
    }
}

fn start_message(version: i16) -> BytesMut {
    assert!(version >= 0, "the consumer protocol version must not be negative: {version}");
    let mut out = BytesMut::with_capacity(64);
    out.put_i16(version.min(CONSUMER_PROTOCOL_VERSION));
    out
}

fn put_length(out: &mut BytesMut, length: usize) {
    out.put_i32(i32::try_from(length).expect("a list in memory has fewer than 2^31 elements"));
}

fn put_text(out: &mut BytesMut, text: &str) {
    out.put_i16(i16::try_from(text.len()).expect("a name has at most 32,767 bytes"));
    out.put_slice(text.as_bytes());
}

fn put_user_data(out: &mut BytesMut, data: Option<&Bytes>) {
    match data {
        None => out.put_i32(-1),
        Some(data) => {
            put_length(out, data.len());
            out.put_slice(data);
        }
    }
}

/// Writes partitions as `[topic [partition]]`, with topics ordered by first appearance.
pub fn put_partitions<'a>(out: &mut BytesMut, partitions: impl IntoIterator<Item = &'a TopicPartition>) {
    let mut groups: Vec<(&str, Vec<i32>)> = Vec::new();
    let mut positions: SortedMap<&str, usize> = SortedMap::new();
    for tp in partitions {
        let position = match groups.last() {
            Some((topic, _)) if *topic == &*tp.topic => groups.len() - 1,
            _ => *positions.entry(&tp.topic).or_insert(groups.len()),
        };
        if position == groups.len() {
            groups.push((&tp.topic, Vec::new()));
        }
        groups[position].1.push(tp.partition);
    }
    put_length(out, groups.len());
    for (topic, partitions) in groups {
        put_text(out, topic);
        put_length(out, partitions.len());
        for partition in partitions {
            out.put_i32(partition);
        }
    }
}

/// Reads fields in sequence. A length that exceeds the remaining bytes is rejected before any memory is reserved.
pub struct Reader {
    pub rest: Bytes,
    /// The name of the message, for errors.
    pub what: &'static str,
}

impl Reader {
    fn version(&mut self) -> Result<i16, ConsumerProtocolError> {
        if self.rest.len() < 2 {
            return Err(ConsumerProtocolError("Buffer underflow while parsing consumer protocol's header".into()));
        }
        match self.rest.get_i16() {
            version if version < 0 => {
                Err(ConsumerProtocolError(format!("Unsupported {} version: {version}", self.what)))
            }
            version => Ok(version),
        }
    }

    /// Reads a big-endian 32-bit integer.
    pub fn int(&mut self) -> Result<i32, ConsumerProtocolError> {
        self.rest.try_get_i32().map_err(|_| self.underflow())
    }

    fn text(&mut self, field: &str) -> Result<Arc<str>, ConsumerProtocolError> {
        self.nullable_text()?.ok_or_else(|| null_field_error(field))
    }

    fn nullable_text(&mut self) -> Result<Option<Arc<str>>, ConsumerProtocolError> {
        let length = self.rest.try_get_i16().map_err(|_| self.underflow())?;
        let Ok(length) = usize::try_from(length) else { return Ok(None) };
        // Invalid UTF-8 becomes replacement characters, as in Java.
        self.take(length).map(|bytes| Some(String::from_utf8_lossy(&bytes).into()))
    }

    fn user_data(&mut self) -> Result<Option<Bytes>, ConsumerProtocolError> {
        let length = self.int()?;
        usize::try_from(length).map_or(Ok(None), |length| self.take(length).map(Some))
    }

    /// Reads partitions in the form `[topic [partition]]`.
    pub fn partitions(&mut self, field: &str) -> Result<Vec<TopicPartition>, ConsumerProtocolError> {
        let mut partitions = Vec::new();
        for _ in 0..self.array_length(field)? {
            let topic = self.text("topic")?;
            let count = self.array_length("partitions")?;
            partitions.reserve(count);
            for _ in 0..count {
                partitions.push(TopicPartition { topic: topic.clone(), partition: self.int()? });
            }
        }
        Ok(partitions)
    }

    /// Reads an array's length. Every element takes at least one byte, which bounds the length.
    fn array_length(&mut self, field: &str) -> Result<usize, ConsumerProtocolError> {
        let count = usize::try_from(self.int()?).map_err(|_| null_field_error(field))?;
        if count > self.rest.len() {
            let text = format!(
                "Tried to allocate a collection of size {count}, but there are only {} bytes remaining.",
                self.rest.len()
            );
            return Err(ConsumerProtocolError(text));
        }
        Ok(count)
    }

    fn take(&mut self, length: usize) -> Result<Bytes, ConsumerProtocolError> {
        let available = self.rest.len();
        if length > available {
            let text = format!("Error reading byte array of {length} byte(s): only {available} byte(s) available");
            return Err(ConsumerProtocolError(text));
        }
        Ok(self.rest.split_to(length))
    }

    fn underflow(&self) -> ConsumerProtocolError {
        ConsumerProtocolError(format!("Buffer underflow while parsing consumer protocol's {}", self.what))
    }
}

fn null_field_error(field: &str) -> ConsumerProtocolError {
    ConsumerProtocolError(format!("non-nullable field {field} was serialized as null"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{Rng, by_topic};
    use crate::wire::StrBytes;
    use kafka_protocol::messages::consumer_protocol_assignment::TopicPartition as AssignedPartitions;
    use kafka_protocol::messages::consumer_protocol_subscription::TopicPartition as OwnedPartitions;
    use kafka_protocol::messages::{ConsumerProtocolAssignment, ConsumerProtocolSubscription};
    use kafka_protocol::protocol::Encodable;

    fn random_subscription(rng: &mut Rng) -> Subscription {
        let topics: Vec<Arc<str>> = (0..rng.below(4)).map(|n| format!("topic-{n}").into()).collect();
        let owned = topics.iter().flat_map(|topic| (0..3).map(|p| TopicPartition::new(topic.clone(), p)));
        Subscription {
            owned_partitions: owned.filter(|_| rng.below(2) == 0).collect(),
            topics,
            user_data: (rng.below(2) == 0).then(|| Bytes::copy_from_slice(&rng.bytes16())),
            generation_id: (rng.below(3) > 0).then(|| rng.below(100) as i32),
            rack_id: (rng.below(2) == 0).then(|| "rack".into()),
        }
    }

    fn encode_subscription_with_crate(s: &Subscription, version: i16) -> Bytes {
        let owned = by_topic(&s.owned_partitions).into_iter().map(|(topic, partitions)| {
            OwnedPartitions::default().with_topic(StrBytes::from(topic.to_string()).into()).with_partitions(partitions)
        });
        let message = ConsumerProtocolSubscription::default()
            .with_topics(s.topics.iter().map(|topic| StrBytes::from(topic.to_string())).collect())
            .with_user_data(s.user_data.clone())
            .with_owned_partitions(owned.collect())
            .with_generation_id(s.generation_id.unwrap_or(-1))
            .with_rack_id(s.rack_id.as_ref().map(|rack| StrBytes::from(rack.to_string())));
        encode_with_crate(&message, version)
    }

    fn encode_with_crate(message: &impl Encodable, version: i16) -> Bytes {
        let mut out = BytesMut::new();
        out.put_i16(version);
        message.encode(&mut out, version).expect("the message has this version");
        out.freeze()
    }

    #[test]
    fn encoding_matches_the_protocol_crate_and_round_trips() {
        let mut rng = Rng::stream(1, "consumer protocol");
        for n in 0..400 {
            let (version, subscription) = (n % 4, random_subscription(&mut rng));
            let bytes = subscription.encode(version);
            assert_eq!(bytes, encode_subscription_with_crate(&subscription, version));
            let mut expected = subscription.clone();
            if version < 1 {
                expected.owned_partitions.clear();
            }
            expected.generation_id = expected.generation_id.filter(|_| version >= 2);
            expected.rack_id = expected.rack_id.filter(|_| version >= 3);
            assert_eq!(Subscription::decode(&bytes), Ok(expected));

            let assignment =
                Assignment { partitions: subscription.owned_partitions.clone(), user_data: subscription.user_data };
            let partitions = by_topic(&assignment.partitions).into_iter().map(|(topic, partitions)| {
                let topic = StrBytes::from(topic.to_string()).into();
                AssignedPartitions::default().with_topic(topic).with_partitions(partitions)
            });
            let message = ConsumerProtocolAssignment::default()
                .with_assigned_partitions(partitions.collect())
                .with_user_data(assignment.user_data.clone());
            assert_eq!(assignment.encode(version), encode_with_crate(&message, version));
            assert_eq!(Assignment::decode(&assignment.encode(version)), Ok(assignment));
        }
    }

    #[test]
    fn an_assignment_orders_topics_by_first_appearance() {
        let partitions = [("b", 1), ("a", 0), ("b", 0)].map(|(topic, p)| TopicPartition::new(topic, p));
        let read = Assignment::decode(&Assignment { partitions: partitions.into(), user_data: None }.encode(3));
        let order = [("b", 1), ("b", 0), ("a", 0)].map(|(topic, p)| TopicPartition::new(topic, p));
        assert_eq!(read.map(|read| read.partitions), Ok(order.into()));
    }

    fn unhex(digits: &str) -> Bytes {
        let digits: Vec<u8> = digits.bytes().filter(|digit| *digit != b' ').collect();
        let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).expect("ASCII"), 16).expect("hex digits");
        digits.chunks(2).map(byte).collect()
    }

    /// Each expected result is what Kafka 4.1.1 produces for the same bytes.
    #[test]
    fn unusual_input_is_parsed_like_kafka_parses_it() {
        for (bytes, expected) in [
            ("0001 00000001 0001 61 ffffffff ffffffff", "non-nullable field ownedPartitions was serialized as null"),
            ("0001 ffffffff ffffffff 00000000", "non-nullable field topics was serialized as null"),
            ("0001 00000001 ffff", "non-nullable field topics element was serialized as null"),
            (
                "0001 7fffffff 0001 61",
                "Tried to allocate a collection of size 2147483647, but there are only 3 bytes remaining.",
            ),
            ("0001 00000001 0009 61", "Error reading byte array of 9 byte(s): only 1 byte(s) available"),
            (
                "0003 00000001 0001 61 ffffffff 00000000 00000000",
                "Buffer underflow while parsing consumer protocol's subscription",
            ),
            (
                "0001 00000001 0001 61 ffffffff 00000001 0001 61 ffffffff",
                "non-nullable field partitions was serialized as null",
            ),
            ("ffff", "Unsupported subscription version: -1"),
            ("00", "Buffer underflow while parsing consumer protocol's header"),
        ] {
            let read = Subscription::decode(&unhex(bytes)).map_err(|error| error.0);
            assert_eq!(read, Err(expected.to_owned()), "{bytes}");
        }
        // A future version, with an empty rack and an unknown trailing byte.
        let future = Subscription::decode(&unhex("0009 00000001 0001 61 fffffffe 00000000 00000005 0000 99"));
        let expected = Subscription { topics: vec!["a".into()], generation_id: Some(5), ..Subscription::default() };
        assert_eq!(future, Ok(expected));
        // A repeated topic keeps both lists, and invalid UTF-8 is replaced.
        let twice = "0001 00000001 0001 ff ffffffff 00000002 0001 61 00000001 00000000 0001 61 00000001 00000001";
        let twice = Subscription::decode(&unhex(twice)).expect("it is well formed");
        assert_eq!(twice.owned_partitions, [TopicPartition::new("a", 0), TopicPartition::new("a", 1)]);
        assert_eq!(&*twice.topics[0], "\u{fffd}");
    }

    #[test]
    fn truncated_or_random_input_never_panics() {
        let mut rng = Rng::stream(2, "consumer protocol");
        for _ in 0..2_000 {
            let mut bytes = random_subscription(&mut rng).encode(3).to_vec();
            let at = rng.below(bytes.len() as u64) as usize;
            bytes[at] = rng.below(256) as u8;
            bytes.truncate(rng.below(bytes.len() as u64 + 1) as usize);
            let bytes = Bytes::from(bytes);
            let _ = (Subscription::decode(&bytes), Assignment::decode(&bytes));
        }
    }
}
