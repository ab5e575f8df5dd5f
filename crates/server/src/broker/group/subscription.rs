//! Extracts a member's subscribed topics from the embedded consumer protocol.
//!
//! Member metadata is otherwise opaque to the coordinator, but it needs the topics so that their offsets aren't deleted
//! or expired while in use. Only the prefix that all versions share is decoded.

use crate::wire::StrBytes;
use bytes::{Buf, Bytes};

/// Decodes the topics of a subscription (`ConsumerProtocolSubscription` version 0). Returns `None` if it's malformed.
pub(super) fn subscribed_topics(metadata: &Bytes) -> Option<Vec<StrBytes>> {
    let mut input = metadata.clone();
    let _version = input.try_get_i16().ok()?;
    let count = usize::try_from(input.try_get_i32().ok()?).ok()?;
    // Each topic takes at least two bytes, so reject an impossible count before allocating for it.
    if count > input.len() / 2 {
        return None;
    }
    let topics = (0..count).map(|_| read_topic_name(&mut input)).collect::<Option<_>>()?;
    // The user data is ignored, but it must be present.
    let user_data = input.try_get_i32().ok()?;
    (i64::from(user_data) <= input.len() as i64).then_some(topics)
}

fn read_topic_name(input: &mut Bytes) -> Option<StrBytes> {
    let length = usize::try_from(input.try_get_i16().ok()?).ok()?;
    if length > input.len() {
        return None;
    }
    StrBytes::from_utf8(input.split_to(length)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_are_decoded_regardless_of_trailing_fields() {
        let v3 = [0, 3, 0, 0, 0, 1, 0, 1, b't', 255, 255, 255, 255, 0, 0, 0, 0, 255, 255, 255, 255, 255, 255];
        let topics = subscribed_topics(&Bytes::copy_from_slice(&v3)).unwrap();
        assert_eq!(topics, [StrBytes::from_static_str("t")]);
        assert_eq!(subscribed_topics(&Bytes::from_static(&[0, 0, 0, 0, 0, 0, 255, 255, 255, 255])), Some(vec![]));
    }

    #[test]
    fn malformed_subscriptions_are_rejected() {
        let v3 = [0, 3, 0, 0, 0, 1, 0, 1, b't', 255, 255, 255, 255];
        for end in 0..v3.len() {
            assert_eq!(subscribed_topics(&Bytes::copy_from_slice(&v3[..end])), None, "cut at {end}");
        }
        assert_eq!(subscribed_topics(&Bytes::from_static(&[0, 0, 127, 255, 255, 255, 0])), None);
        assert_eq!(subscribed_topics(&Bytes::from_static(&[0, 0, 255, 255, 255, 255, 0, 0, 0, 0])), None);
    }
}
