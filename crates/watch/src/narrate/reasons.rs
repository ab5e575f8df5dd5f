//! The wording of the reasons in facts.
//!
//! A fact's reason is part of the trace hash, so the engine's wording is frozen. This table has the wording that users see
//! instead. Reword the right column freely. A reason that isn't listed, such as one of Kafka's own messages, is quoted as it is.

use crate::machine::reasons::Halt;

/// Frozen wording and shown wording. Each `{}` on the right gets the value of the matching `{}` on the left.
const WORDING: &[(&str, &str)] = &[
    // A broker closes a connection.
    ("HTTP where Kafka's protocol belongs", "expected a Kafka request, found HTTP"),
    ("ZooKeeper's protocol where Kafka's belongs", "expected a Kafka request, found a ZooKeeper request"),
    ("a response where requests belong", "expected a request, found a response"),
    ("the response has a string longer than 32,767 bytes", "the response contains a string longer than 32,767 bytes"),
    ("a frame of {} bytes ends before its request header does", "{} bytes is too short for a request header"),
    ("API key {} is not served at version {}", "API key {} isn’t supported at version {}"),
    ("API key {} is not served", "API key {} isn’t supported"),
    ("ApiVersions at a version that is not served", "this version of ApiVersions isn’t supported"),
    ("the frame does not parse: {}", "the request is malformed"),
    ("a produce with acks=0 failed with {}", "a Produce request with acks=0 failed with {}"),
    ("the client sends {} before it has logged in with SASL", "the client sent {} before authenticating with SASL"),
    ("the client sends a second SaslHandshake", "the client sent a second SaslHandshake"),
    ("the client wants to log in with {}, which is not enabled", "the SASL mechanism {} isn’t enabled"),
    ("{} cannot log in with {}, because {}", "{} can’t authenticate with {}, because {}"),
    ("its first message is not SCRAM", "its first message isn’t valid SCRAM"),
    ("its last message is not SCRAM", "its final message isn’t valid SCRAM"),
    ("there is no such credential", "the user has no credential for that mechanism"),
    ("the password is wrong", "the password is wrong"),
    (
        "it does not repeat the broker's nonce exactly, a mistake of librdkafka before 2.6.1",
        "it didn’t repeat the broker’s nonce exactly (a bug in librdkafka before 2.6.1)",
    ),
    // A server halts.
    ("it cannot start: no space is left in log dir {}", "it can’t start, because log dir {} is full"),
    ("the metadata log dir {} {}", "the metadata log dir {} {}"),
    ("all log dirs in {} have failed", "all log dirs in {} have failed"),
    ("a node refuses requests of this cluster", "another node rejected its request with CLUSTER_AUTHORIZATION_FAILED"),
    ("the answer to a fetch came to a {}", "it received a Fetch response while in the {} state"),
    ("the leader's records do not go on where this log ends", "the leader’s records don’t start at its log end offset"),
    (
        "the leader's log parts at {}, but {} is committed",
        "the leader’s log diverges at offset {}, before the high watermark {}",
    ),
    ("the high watermark falls from {} to {}", "the high watermark moved back from {} to {}"),
    ("a piece of a snapshot came to a {}", "it received a FetchSnapshot response while in the {} state"),
    ("a piece at {} of snapshot {} came unasked", "it received an unrequested chunk at position {} of snapshot {}"),
    (
        "cannot follow {} in epoch {}: it is no other voter",
        "it can’t follow node {} in epoch {}, because that node isn’t one of the other voters",
    ),
    (
        "told of leader {} of epoch {}, but knows {} as leader of {}",
        "it was told that {} leads epoch {}, but it knows {} as the leader of epoch {}",
    ),
    // Streams and Connect.
    ("it is no longer a member of its group", "it’s no longer a member of its group"),
    ("cannot create its topics and ends: {}", "exits, because it can’t create its internal topics: {}"),
    ("cannot write configs: {}", "can’t write to its config topic: {}"),
    ("cannot join its group: {}", "can’t join its group: {}"),
    ("cannot reach its coordinator and stops its tasks", "stops its tasks, because it can’t reach its coordinator"),
];

/// Returns the text to show for a frozen reason, without a final period.
pub(crate) fn display_text(reason: &str) -> String {
    if Halt::of(reason) == Some(Halt::OldSession) {
        return "NodeExistsException: its znode still belongs to its old session, which has to expire first".into();
    }
    let reason = reason.trim_end_matches('.');
    let Some((wording, values)) =
        WORDING.iter().find_map(|(frozen, shown)| Some((shown, match_pattern(frozen, reason)?)))
    else {
        return reason.to_owned();
    };
    let (mut parts, mut text) = (wording.split("{}"), String::new());
    text.extend(parts.next());
    for (value, part) in values.into_iter().zip(parts) {
        text += &display_text(value);
        text += part;
    }
    text
}

/// Returns the value of each `{}`, if `reason` matches `pattern`.
fn match_pattern<'a>(pattern: &str, reason: &'a str) -> Option<Vec<&'a str>> {
    let mut parts = pattern.split("{}");
    let mut rest = reason.strip_prefix(parts.next()?)?;
    let mut values = Vec::new();
    for part in parts {
        let (value, after) = if part.is_empty() { (rest, "") } else { rest.split_once(part)? };
        values.push(value);
        rest = after;
    }
    rest.is_empty().then_some(values)
}

#[cfg(test)]
mod tests {
    #![expect(clippy::disallowed_methods, reason = "one test reads the engine's source files")]

    use super::*;
    use crate::base::Rng;
    use std::fs;
    use std::path::Path;

    #[test]
    fn values_are_kept_and_kafkas_own_messages_are_quoted() {
        assert_eq!(display_text("API key 3 is not served at version 99"), "API key 3 isn’t supported at version 99");
        assert_eq!(display_text("API key 3 is not served"), "API key 3 isn’t supported");
        assert_eq!(
            display_text("alice cannot log in with SCRAM-SHA-256, because there is no such credential"),
            "alice can’t authenticate with SCRAM-SHA-256, because the user has no credential for that mechanism"
        );
        assert_eq!(
            display_text("The coordinator is not aware of this member."),
            "The coordinator is not aware of this member"
        );
    }

    #[test]
    fn an_old_session_is_shown_without_its_id() {
        let reason = Halt::old_session("/brokers/ids/1", 255_u64);
        assert!(reason.starts_with("NodeExistsException: /brokers/ids/1 still belongs to session 0xff"), "it's hashed");
        assert_eq!(
            display_text(&reason),
            "NodeExistsException: its znode still belongs to its old session, which has to expire first"
        );
    }

    #[test]
    fn any_values_come_back_out_of_their_pattern() {
        let mut rng = Rng::stream(1, "reasons");
        for _ in 0..2_000 {
            let (frozen, wording) = WORDING[rng.below(WORDING.len() as u64) as usize];
            let value = ["{}", "é", "7", "", "a/b"][rng.below(5) as usize].repeat(1 + rng.below(3) as usize) + "x";
            assert_eq!(display_text(&frozen.replace("{}", &value)), wording.replace("{}", &value));
        }
    }

    fn read_sources(folder: &Path) -> String {
        let read =
            |path: &Path| if path.is_dir() { read_sources(path) } else { fs::read_to_string(path).unwrap_or_default() };
        fs::read_dir(folder).unwrap().map(|entry| read(&entry.unwrap().path())).collect()
    }

    /// Few of these reasons occur in a golden script, so the trace hashes alone wouldn't notice a change.
    #[test]
    fn the_engine_still_uses_the_frozen_wording() {
        let crates = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
        let engine =
            ["protocol", "server", "clients"].map(|name| read_sources(&crates.join(name).join("src"))).concat();
        for part in WORDING.iter().flat_map(|(frozen, _)| frozen.split("{}")) {
            assert!(engine.contains(part), "{part:?} is hashed, so rewording it would change saved sessions");
        }
    }
}
