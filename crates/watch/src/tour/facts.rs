//! The captions of derived steps for facts and messages in the trace.

use super::commands::{caption_name, quote};
use super::highlights::{Highlight, HighlightKind, MAX_DETAIL_LEN};
use super::roster::Roster;
use crate::base::reports::{ArchiveCause, Grounds};
use crate::base::{HostId, TopicPartition};
use crate::machine::reasons::Removal;
use crate::machine::{
    ConnectFact, Fact, MirrorFact, PositionFrom, RegistryFact, SegmentDeletion, SharePartitionEvent, ShareRecordEvent,
    StreamsFact, TransactionCall, ZkModeFact, ZooKeeperFact,
};
use crate::narrate::member_client;
use crate::script::EventDetails;
use crate::sim::{Packet, World};
use crate::wire::{ApiKey, ErrorCode, Message, ResponseKind};
use terrarium_model::scene::{Channel, Signal, Tone, is_system_topic};
use terrarium_model::text::{capitalize, count};

/// The highlight for a message between a client and a broker.
pub(super) fn message_highlight(
    packet: &Packet,
    message: &Message,
    kind: (Channel, Signal),
    roster: &Roster,
) -> Option<Highlight> {
    let (client, broker) = if packet.response { (packet.to, packet.from) } else { (packet.from, packet.to) };
    let (Channel::Data, signal) = kind else { return None };
    let (client, broker) = (roster.client_name(client)?, roster.host_name(broker));
    let (kind, title, caption) = match signal {
        Signal::Records if !packet.response => {
            (HighlightKind::Produce, "A write", format!("`{client}` *sends a write* to {broker}."))
        }
        Signal::Records => (HighlightKind::Delivery, "A read", format!("{broker} *returns records* to `{client}`.")),
        Signal::Ack => {
            (HighlightKind::Ack, "The acknowledgment", format!("{broker} *acknowledges* the write from `{client}`."))
        }
        Signal::Error if packet.api == ApiKey::Produce as i16 => {
            (HighlightKind::Rejection, "A rejected write", format!("{broker} returns *an error* to `{client}`."))
        }
        _ => return None,
    };
    let tone = if kind == HighlightKind::Rejection { Tone::Warn } else { Tone::Plain };
    let detail = produce_error(message).map(|error| format!("The error is `{}`.", error.name())).unwrap_or_default();
    let highlight = Highlight::new(kind, title, capitalize(&caption)).detail(detail).tone(tone);
    Some(Highlight { client: Some(client.into()), ..highlight })
}

/// The first error in a Produce response.
fn produce_error(message: &Message) -> Option<ErrorCode> {
    let Message::Response(response) = message else { return None };
    let ResponseKind::Produce(body) = &response.body else { return None };
    let mut partitions = body.responses.iter().flat_map(|topic| &topic.partition_responses);
    partitions.find(|it| it.error_code != 0).map(|it| ErrorCode(it.error_code))
}

/// The highlight for a client whose process ends without a command, other than the producer behind `backlog`.
pub(super) fn exit_highlight(host: HostId, roster: &Roster) -> Option<Highlight> {
    let client = roster.client_name(host).filter(|name| !name.starts_with("backlog-"))?;
    let highlight = Highlight::new(HighlightKind::Exit, "A process exits", format!("`{client}` *stops running*."));
    Some(Highlight { client: Some(client.into()), ..highlight.tone(Tone::Bad) })
}

/// The highlight for a fact. The roster must not have seen the fact yet.
pub(super) fn fact_highlight(
    fact: &Fact,
    details: &EventDetails,
    host: HostId,
    roster: &Roster,
    world: &World,
) -> Option<Highlight> {
    let subject = || capitalize(&caption_name(host, roster));
    match roster.client_name(host) {
        // The partition that moved matters more, and only one of them becomes a step.
        Some(_) if matches!(fact, Fact::OffsetReset { partition, .. } if roster.kept_while_gaining(host, partition)) => {
            None
        }
        Some(client) => {
            let highlight = client_highlight(fact, &subject, roster.assignment(host))
                .or_else(|| application_highlight(fact, &subject))?;
            Some(Highlight { client: Some(client.into()), ..highlight })
        }
        None => {
            partition_highlight(fact, details, &subject, roster).or_else(|| cluster_highlight(fact, &subject, world))
        }
    }
}

/// If a timer's expiry led to a step that removes something, names that timer in the step's second line.
pub(super) fn with_expired_timer(highlight: Highlight, grounds: &Grounds) -> Highlight {
    let is_removal = matches!(highlight.kind, HighlightKind::Fencing | HighlightKind::Eviction | HighlightKind::Isr);
    match grounds.waits.last().filter(|_| is_removal).and_then(|wait| Some((wait, wait.setting.as_ref()?))) {
        Some((wait, setting)) => {
            let detail = format!("{} `{}` is {}.", wait.text, setting.name, setting.value_text());
            highlight.detail(if detail.len() <= MAX_DETAIL_LEN { detail } else { wait.text.clone() })
        }
        None => highlight,
    }
}

/// Whether retention or compaction removed records from a user topic.
pub(super) fn is_cleaning(fact: &Fact) -> bool {
    match fact {
        Fact::SegmentsDeleted { partition, .. } => !is_system_topic(&partition.topic),
        Fact::LogCleaned { partition, records: (before, after), .. } => {
            after < before && !is_system_topic(&partition.topic)
        }
        _ => false,
    }
}

/// `` `orders-0` ``, or `3 partitions`.
fn format_partitions(partitions: &[TopicPartition]) -> String {
    match partitions {
        [partition] => format!("`{partition}`"),
        _ => count(partitions.len() as i64, "partition"),
    }
}

/// The highlight for a client's fact. `assigned` is its assignment before the fact.
fn client_highlight(fact: &Fact, subject: &dyn Fn() -> String, assigned: &[TopicPartition]) -> Option<Highlight> {
    let build = |kind: HighlightKind, title: &str, action: &str| {
        Highlight::new(kind, title, format!("{} {action}.", subject()))
    };
    Some(match fact {
        Fact::SendFailed { records, error, .. } => build(
            HighlightKind::Failure,
            "The write fails",
            &format!("*fails to write* {}", count(i64::from(*records), "record")),
        )
        .detail(format!("The error is `{}`.", error.name()))
        .tone(Tone::Bad),
        Fact::ClientError { message } => build(HighlightKind::Failure, "An error", "*reports an error*")
            .detail(capitalize(&quote(message)))
            .tone(Tone::Bad),
        Fact::Unreachable { address, .. } => {
            build(HighlightKind::Unreachable, "No connection", "*can't connect* to the broker")
                .detail(format!("It's trying `{}`.", quote(address)))
                .tone(Tone::Warn)
        }
        Fact::OffsetReset { partition, offset, from: PositionFrom::Committed } => {
            build(HighlightKind::Resume, "Reading resumes", &format!("*resumes at offset {offset}* of `{partition}`"))
                .detail("That's the group's committed offset.")
                .with_partition(partition)
        }
        Fact::OffsetReset { partition, offset, from: PositionFrom::Policy } => {
            build(HighlightKind::Reset, "The starting point", &format!("*starts at offset {offset}* of `{partition}`"))
                .detail("With no valid offset to resume from, `auto.offset.reset` decides.")
                .with_partition(partition)
        }
        Fact::Processed { partition, last_offset, .. } => build(
            HighlightKind::Processing,
            "Processing",
            &format!("*processes offset {last_offset}* of `{partition}`"),
        )
        .with_partition(partition),
        Fact::PartitionsRevoked { partitions, .. } if !partitions.is_empty() => {
            build(HighlightKind::Revocation, "A revocation", &format!("*revokes* {}", format_partitions(partitions)))
                .tone(Tone::Warn)
        }
        Fact::PartitionsAssigned { owned, .. } | Fact::ShareAssigned { owned, .. } => match owned.as_slice() {
            [] => build(HighlightKind::Assignment, "An empty assignment", "is assigned *no partitions*"),
            owned => {
                let highlight = build(
                    HighlightKind::Assignment,
                    "A new assignment",
                    &format!("*is assigned* {}", format_partitions(owned)),
                );
                let gained = Vec::from_iter(owned.iter().filter(|partition| !assigned.contains(partition)).cloned());
                if gained.is_empty() || gained.len() == owned.len() {
                    highlight
                } else {
                    highlight.detail(format!("It takes over {}.", format_partitions(&gained)))
                }
            }
        },
        Fact::LeftGroup { reason, .. } => build(HighlightKind::Eviction, "A member leaves", "*leaves its group*")
            .detail(capitalize(&quote(reason)))
            .tone(Tone::Warn),
        Fact::CommitAcknowledged { offsets, .. } => match offsets.as_slice() {
            [] => return None,
            [(partition, offset)] => {
                build(HighlightKind::Commit, "A commit", &format!("*has committed offset {offset}* of `{partition}`"))
                    .with_partition(partition)
            }
            _ => build(HighlightKind::Commit, "A commit", "*has committed* its offsets"),
        },
        Fact::CommitFailed { .. } => {
            build(HighlightKind::Failure, "The commit fails", "*can't commit* its offsets").tone(Tone::Bad)
        }
        Fact::TransactionCalled { call: TransactionCall::Commit, .. } => {
            build(HighlightKind::Transaction, "The transaction commits", "*has committed* its transaction")
        }
        Fact::TransactionCalled { call: TransactionCall::Abort, .. } => {
            build(HighlightKind::Transaction, "The transaction aborts", "*has aborted* its transaction")
                .tone(Tone::Warn)
        }
        Fact::ProducerFenced { .. } => {
            build(HighlightKind::Failure, "A fenced producer", "*is fenced* and can't write anymore")
                .detail("Its producer epoch is out of date.")
                .tone(Tone::Bad)
        }
        _ => return None,
    })
}

fn application_highlight(fact: &Fact, subject: &dyn Fn() -> String) -> Option<Highlight> {
    let build = |title: &str, action: &str| {
        Highlight::new(HighlightKind::Application, title, format!("{} {action}.", subject()))
    };
    Some(match fact {
        Fact::Connect(ConnectFact::TaskFailed { why: reason, .. }) => {
            build("A task fails", "reports *a failed task*").detail(quote(reason)).tone(Tone::Bad)
        }
        Fact::Connect(ConnectFact::Skipped { offset, partition, .. }) => {
            build("A skipped record", &format!("*skips offset {offset}* of `{partition}`"))
                .with_partition(partition)
                .tone(Tone::Warn)
        }
        Fact::Streams(StreamsFact::Restored { records, .. }) if *records > 0 => build(
            "State is restored",
            &format!("*restores its state* from {}", count(*records as i64, "changelog record")),
        ),
        Fact::Mirror(MirrorFact::Copied { to, .. }) => {
            build("Mirroring", &format!("*copies records* to `{to}`")).with_partition(to)
        }
        Fact::Registry(RegistryFact::NotDeserialized { partition, offset, .. }) => {
            build("An unreadable record", &format!("*can't deserialize* offset {offset}"))
                .with_partition(partition)
                .tone(Tone::Bad)
        }
        _ => return None,
    })
}

fn partition_highlight(
    fact: &Fact,
    details: &EventDetails,
    subject: &dyn Fn() -> String,
    roster: &Roster,
) -> Option<Highlight> {
    let (partition, highlight) = match fact {
        Fact::PartitionChanged { partition, leader, isr, recovering, .. } => {
            let before = roster.partitions.get(partition)?;
            let only_in = |left: &[i32], right: &[i32]| left.iter().copied().find(|broker| !right.contains(broker));
            let highlight = match (*leader, only_in(&before.isr, isr), only_in(isr, &before.isr)) {
                (None, ..) if before.leader.is_some() => {
                    Highlight::new(HighlightKind::Offline, "No leader", format!("`{partition}` has *no leader*."))
                        .detail("Until it gets one, clients can't read or write it.")
                        .tone(Tone::Bad)
                }
                (Some(leader), ..) if before.leader != Some(leader) => {
                    let caption = format!("Broker {leader} *becomes the leader* of `{partition}`.");
                    match details.is_unclean_election(*recovering) {
                        true => Highlight::new(HighlightKind::Election, "An unclean election", caption)
                            .detail("It wasn't in the ISR, so it may be missing records.")
                            .tone(Tone::Bad),
                        false => Highlight::new(HighlightKind::Election, "A new leader", caption),
                    }
                }
                (_, Some(broker), _) => {
                    let caption = format!("Broker {broker} *drops out of the ISR* of `{partition}`.");
                    Highlight::new(HighlightKind::Isr, "The ISR shrinks", caption).tone(Tone::Warn)
                }
                (_, _, Some(broker)) => {
                    let verb = if before.replicas.contains(&broker) { "is back in" } else { "joins" };
                    let caption = format!("Broker {broker} *{verb} the ISR* of `{partition}`.");
                    Highlight::new(HighlightKind::Isr, "The ISR grows", caption)
                        .detail("It has caught up with the leader.")
                }
                _ => return None,
            };
            (partition, highlight)
        }
        Fact::Truncated { partition, from, to } if from > to => {
            let caption = format!("{} *truncates {}* from `{partition}`.", subject(), count(from - to, "record"));
            let highlight = Highlight::new(HighlightKind::Truncation, "The truncation", caption);
            (partition, highlight.detail("A follower changes its log to match the leader's.").tone(Tone::Bad))
        }
        Fact::SharePartition { partition, event: SharePartitionEvent::Records { first_offset, event, .. }, .. } => {
            let (title, caption) = match event {
                ShareRecordEvent::LockExpired { .. } => {
                    ("A lock expires", format!("The lock on offset {first_offset} *expires*."))
                }
                ShareRecordEvent::Archived { cause: ArchiveCause::Rejected | ArchiveCause::DeliveryLimit } => {
                    ("An archived record", format!("{} *archives offset {first_offset}* of `{partition}`.", subject()))
                }
                _ => return None,
            };
            (partition, Highlight::new(HighlightKind::Failure, title, caption).tone(Tone::Warn))
        }
        Fact::SegmentsDeleted { partition, segments, cause, .. } => {
            let caption =
                format!("{} *deletes {}* of `{partition}`.", subject(), count(i64::from(*segments), "segment"));
            let detail = match cause {
                SegmentDeletion::RetentionMs(_) => "The records are older than `retention.ms`.",
                SegmentDeletion::RetentionBytes(_) => "The log is larger than `retention.bytes`.",
                SegmentDeletion::LogStart => "The records are before the log start offset.",
            };
            (partition, Highlight::new(HighlightKind::Retention, "Retention", caption).detail(detail).tone(Tone::Warn))
        }
        Fact::LogCleaned { partition, records: (before, after), .. } if after < before => {
            let highlight = Highlight::new(
                HighlightKind::Compaction,
                "Compaction",
                format!("{} *compacts* `{partition}`.", subject()),
            );
            (partition, highlight.detail(format!("It keeps {after} of {before} records. Offsets don't change.")))
        }
        _ => return None,
    };
    // Internal partitions would use up the room for highlights.
    (!is_system_topic(&partition.topic)).then(|| highlight.with_partition(partition))
}

fn cluster_highlight(fact: &Fact, subject: &dyn Fn() -> String, world: &World) -> Option<Highlight> {
    Some(match fact {
        Fact::BrokerFenced { broker } => Highlight::new(
            HighlightKind::Fencing,
            "A fenced broker",
            format!("The controller *fences broker {broker}*."),
        )
        .detail("A fenced broker can't lead any partition.")
        .tone(Tone::Warn),
        Fact::ZkMode(ZkModeFact::BrokerGone { broker }) => Highlight::new(
            HighlightKind::Fencing,
            "A missing broker",
            format!("{} sees that *broker {broker} is gone*.", subject()),
        )
        .detail("Its registration has disappeared from ZooKeeper.")
        .tone(Tone::Warn),
        Fact::ControllerActive { .. } => {
            let detail = if world.spec().has_zookeeper() {
                "It was the first to create `/controller`."
            } else {
                "A majority voted for it."
            };
            Highlight::new(
                HighlightKind::QuorumElection,
                "A new controller",
                format!("{} *becomes the active controller*.", subject()),
            )
            .detail(detail)
        }
        Fact::ZooKeeper(ZooKeeperFact::Elected { .. }) => Highlight::new(
            HighlightKind::QuorumElection,
            "A ZooKeeper election",
            format!("{} *is elected* to lead the ensemble.", subject()),
        ),
        Fact::GroupRebalancing { group, .. } => Highlight::new(
            HighlightKind::Rebalance,
            "A rebalance",
            format!("The coordinator *starts a rebalance* of `{group}`."),
        ),
        Fact::MemberRemoved { member, reason, .. } if Removal::of(reason) == Some(Removal::SessionExpired) => {
            let client = member_client(member);
            let highlight = Highlight::new(
                HighlightKind::Eviction,
                "A session expires",
                "The coordinator *removes a member* from the group.".into(),
            );
            highlight.detail(format!("The session for `{}` timed out.", quote(client))).tone(Tone::Warn)
        }
        Fact::TransactionTimedOut { .. } => Highlight::new(
            HighlightKind::Transaction,
            "A transaction times out",
            format!("{} *aborts* an open transaction.", subject()),
        )
        .detail("It was open for longer than `transaction.timeout.ms`.")
        .tone(Tone::Warn),
        Fact::Registry(RegistryFact::Refused { reason, .. }) => {
            Highlight::new(HighlightKind::Application, "A rejected schema", "The registry *rejects the schema*.".into())
                .detail(capitalize(&quote(reason)))
                .tone(Tone::Warn)
        }
        _ => return None,
    })
}
