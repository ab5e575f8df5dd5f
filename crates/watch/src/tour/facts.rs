//! The captions of derived steps for facts and messages in the trace.

use super::commands::{name_of, quote};
use super::highlights::{Highlight, Kind};
use super::roster::Roster;
use crate::base::reports::ArchiveCause;
use crate::base::{HostId, TopicPartition};
use crate::machine::reasons::Removal;
use crate::machine::{ConnectFact, Fact, MirrorFact, PositionFrom, RegistryFact, SegmentDeletion, StreamsFact};
use crate::machine::{SharePartitionEvent, ShareRecordEvent, TransactionCall, ZkModeFact, ZooKeeperFact};
use crate::narrate::member_client;
use crate::sim::{Packet, World};
use crate::wire::ApiKey;
use terrarium_model::scene::{Channel, Signal, Tone, is_system_topic};
use terrarium_model::text::{capital, count};

/// The highlight for a message between a client and a broker.
pub(super) fn of_message(packet: &Packet, kind: (Channel, Signal), roster: &Roster) -> Option<Highlight> {
    let (client, broker) = if packet.response { (packet.to, packet.from) } else { (packet.from, packet.to) };
    let (Channel::Data, signal) = kind else { return None };
    let (client, broker) = (roster.client(client)?, roster.host(broker));
    let (kind, title, caption) = match signal {
        Signal::Records if !packet.response => {
            (Kind::Produce, "A write", format!("`{client}` *sends a write* to {broker}."))
        }
        Signal::Records => (Kind::Delivery, "A read", format!("{broker} *returns records* to `{client}`.")),
        Signal::Ack => (Kind::Ack, "The acknowledgment", format!("{broker} *acknowledges* the write from `{client}`.")),
        Signal::Error if packet.api == ApiKey::Produce as i16 => {
            (Kind::Rejection, "A rejected write", format!("{broker} returns *an error* to `{client}`."))
        }
        _ => return None,
    };
    let tone = if kind == Kind::Rejection { Tone::Warn } else { Tone::Plain };
    Some(Highlight { client: Some(client.into()), ..Highlight::new(kind, title, capital(&caption)).tone(tone) })
}

/// The highlight for a client whose process ends without a command, other than the producer behind `backlog`.
pub(super) fn of_exit(host: HostId, roster: &Roster) -> Option<Highlight> {
    let client = roster.client(host).filter(|name| !name.starts_with("backlog-"))?;
    let highlight = Highlight::new(Kind::Exit, "A process exits", format!("`{client}` *stops running*."));
    Some(Highlight { client: Some(client.into()), ..highlight.tone(Tone::Bad) })
}

/// The highlight for a fact. The roster must not have heard the fact yet.
pub(super) fn of_fact(fact: &Fact, host: HostId, roster: &Roster, world: &World) -> Option<Highlight> {
    let who = || capital(&name_of(host, roster));
    match roster.client(host) {
        // The partition that moved matters more, and only one of them becomes a step.
        Some(_) if matches!(fact, Fact::OffsetReset { partition, .. } if roster.kept_while_gaining(host, partition)) => {
            None
        }
        Some(client) => {
            let highlight = of_client(fact, &who, roster.assignment(host)).or_else(|| of_application(fact, &who))?;
            Some(Highlight { client: Some(client.into()), ..highlight })
        }
        None => of_partition(fact, &who, roster).or_else(|| of_cluster(fact, &who, world)),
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
fn some(partitions: &[TopicPartition]) -> String {
    match partitions {
        [one] => format!("`{one}`"),
        _ => count(partitions.len() as i64, "partition"),
    }
}

/// The highlight for a client's fact. `assigned` is its assignment before the fact.
fn of_client(fact: &Fact, who: &dyn Fn() -> String, assigned: &[TopicPartition]) -> Option<Highlight> {
    let new = |kind: Kind, title: &str, does: &str| Highlight::new(kind, title, format!("{} {does}.", who()));
    Some(match fact {
        Fact::SendFailed { records, error, .. } => {
            new(Kind::Failure, "The write fails", &format!("*fails to write* {}", count(i64::from(*records), "record")))
                .detail(format!("The error is `{}`.", error.name()))
                .tone(Tone::Bad)
        }
        Fact::ClientError { message } => {
            new(Kind::Failure, "An error", "*reports an error*").detail(capital(&quote(message))).tone(Tone::Bad)
        }
        Fact::Unreachable { address, .. } => new(Kind::Unreachable, "No connection", "*can't connect* to the broker")
            .detail(format!("It's trying `{}`.", quote(address)))
            .tone(Tone::Warn),
        Fact::OffsetReset { partition, offset, from: PositionFrom::Committed } => {
            new(Kind::Resume, "Reading resumes", &format!("*resumes at offset {offset}* of `{partition}`"))
                .detail("That's the group's committed offset.")
                .about(partition)
        }
        Fact::OffsetReset { partition, offset, from: PositionFrom::Policy } => {
            new(Kind::Reset, "The starting point", &format!("*starts at offset {offset}* of `{partition}`"))
                .detail("With no valid offset to resume from, `auto.offset.reset` decides.")
                .about(partition)
        }
        Fact::Processed { partition, last_offset, .. } => {
            new(Kind::Processing, "Processing", &format!("*processes offset {last_offset}* of `{partition}`"))
                .about(partition)
        }
        Fact::PartitionsRevoked { partitions, .. } if !partitions.is_empty() => {
            new(Kind::Revocation, "A revocation", &format!("*revokes* {}", some(partitions))).tone(Tone::Warn)
        }
        Fact::PartitionsAssigned { owned, .. } | Fact::ShareAssigned { owned, .. } => match owned.as_slice() {
            [] => new(Kind::Assignment, "An empty assignment", "is assigned *no partitions*"),
            owned => {
                let highlight = new(Kind::Assignment, "A new assignment", &format!("*is assigned* {}", some(owned)));
                let gained = Vec::from_iter(owned.iter().filter(|partition| !assigned.contains(partition)).cloned());
                if gained.is_empty() || gained.len() == owned.len() {
                    highlight
                } else {
                    highlight.detail(format!("It takes over {}.", some(&gained)))
                }
            }
        },
        Fact::LeftGroup { reason, .. } => new(Kind::Eviction, "A member leaves", "*leaves its group*")
            .detail(capital(&quote(reason)))
            .tone(Tone::Warn),
        Fact::CommitAcknowledged { offsets, .. } => match offsets.as_slice() {
            [] => return None,
            [(partition, offset)] => {
                new(Kind::Commit, "A commit", &format!("*has committed offset {offset}* of `{partition}`"))
                    .about(partition)
            }
            _ => new(Kind::Commit, "A commit", "*has committed* its offsets"),
        },
        Fact::CommitFailed { .. } => {
            new(Kind::Failure, "The commit fails", "*can't commit* its offsets").tone(Tone::Bad)
        }
        Fact::TransactionCalled { call: TransactionCall::Commit, .. } => {
            new(Kind::Transaction, "The transaction commits", "*has committed* its transaction")
        }
        Fact::TransactionCalled { call: TransactionCall::Abort, .. } => {
            new(Kind::Transaction, "The transaction aborts", "*has aborted* its transaction").tone(Tone::Warn)
        }
        Fact::ProducerFenced { .. } => new(Kind::Failure, "A fenced producer", "*is fenced* and can't write anymore")
            .detail("Its producer epoch is out of date.")
            .tone(Tone::Bad),
        _ => return None,
    })
}

fn of_application(fact: &Fact, who: &dyn Fn() -> String) -> Option<Highlight> {
    let new = |title: &str, does: &str| Highlight::new(Kind::Application, title, format!("{} {does}.", who()));
    Some(match fact {
        Fact::Connect(ConnectFact::TaskFailed { why, .. }) => {
            new("A task fails", "reports *a failed task*").detail(quote(why)).tone(Tone::Bad)
        }
        Fact::Connect(ConnectFact::Skipped { offset, partition, .. }) => {
            new("A skipped record", &format!("*skips offset {offset}* of `{partition}`"))
                .about(partition)
                .tone(Tone::Warn)
        }
        Fact::Streams(StreamsFact::Restored { records, .. }) if *records > 0 => new(
            "State is restored",
            &format!("*restores its state* from {}", count(*records as i64, "changelog record")),
        ),
        Fact::Mirror(MirrorFact::Copied { to, .. }) => {
            new("Mirroring", &format!("*copies records* to `{to}`")).about(to)
        }
        Fact::Registry(RegistryFact::NotDeserialized { partition, offset, .. }) => {
            new("An unreadable record", &format!("*can't deserialize* offset {offset}"))
                .about(partition)
                .tone(Tone::Bad)
        }
        _ => return None,
    })
}

fn of_partition(fact: &Fact, who: &dyn Fn() -> String, roster: &Roster) -> Option<Highlight> {
    let (partition, highlight) = match fact {
        Fact::PartitionChanged { partition, leader, isr, recovering, .. } => {
            let before = roster.partitions.get(partition)?;
            let only_in = |these: &[i32], those: &[i32]| these.iter().copied().find(|broker| !those.contains(broker));
            let highlight = match (*leader, only_in(&before.isr, isr), only_in(isr, &before.isr)) {
                (None, ..) if before.leader.is_some() => {
                    Highlight::new(Kind::Offline, "No leader", format!("`{partition}` has *no leader*."))
                        .detail("Until it gets one, clients can't read or write it.")
                        .tone(Tone::Bad)
                }
                (Some(leader), ..) if before.leader != Some(leader) => {
                    let caption = format!("Broker {leader} *becomes the leader* of `{partition}`.");
                    match recovering {
                        true => Highlight::new(Kind::Election, "An unclean election", caption)
                            .detail("It wasn't in the ISR, so it may be missing records.")
                            .tone(Tone::Bad),
                        false => Highlight::new(Kind::Election, "A new leader", caption),
                    }
                }
                (_, Some(broker), _) => {
                    let caption = format!("Broker {broker} *drops out of the ISR* of `{partition}`.");
                    Highlight::new(Kind::Isr, "The ISR shrinks", caption).tone(Tone::Warn)
                }
                (_, _, Some(broker)) => {
                    let verb = if before.replicas.contains(&broker) { "is back in" } else { "joins" };
                    let caption = format!("Broker {broker} *{verb} the ISR* of `{partition}`.");
                    Highlight::new(Kind::Isr, "The ISR grows", caption).detail("It has caught up with the leader.")
                }
                _ => return None,
            };
            (partition, highlight)
        }
        Fact::Truncated { partition, from, to } if from > to => {
            let caption = format!("{} *truncates {}* from `{partition}`.", who(), count(from - to, "record"));
            let highlight = Highlight::new(Kind::Truncation, "The truncation", caption);
            (partition, highlight.detail("A follower changes its log to match the leader's.").tone(Tone::Bad))
        }
        Fact::SharePartition { partition, event: SharePartitionEvent::Records { first_offset, event, .. }, .. } => {
            let (title, caption) = match event {
                ShareRecordEvent::LockExpired { .. } => {
                    ("A lock expires", format!("The lock on offset {first_offset} *expires*."))
                }
                ShareRecordEvent::Archived { cause: ArchiveCause::Rejected | ArchiveCause::DeliveryLimit } => {
                    ("An archived record", format!("{} *archives offset {first_offset}* of `{partition}`.", who()))
                }
                _ => return None,
            };
            (partition, Highlight::new(Kind::Failure, title, caption).tone(Tone::Warn))
        }
        Fact::SegmentsDeleted { partition, segments, cause, .. } => {
            let caption = format!("{} *deletes {}* of `{partition}`.", who(), count(i64::from(*segments), "segment"));
            let detail = match cause {
                SegmentDeletion::RetentionMs(_) => "The records are older than `retention.ms`.",
                SegmentDeletion::RetentionBytes(_) => "The log is larger than `retention.bytes`.",
                SegmentDeletion::LogStart => "The records are before the log start offset.",
            };
            (partition, Highlight::new(Kind::Retention, "Retention", caption).detail(detail).tone(Tone::Warn))
        }
        Fact::LogCleaned { partition, records: (before, after), .. } if after < before => {
            let highlight =
                Highlight::new(Kind::Compaction, "Compaction", format!("{} *compacts* `{partition}`.", who()));
            (partition, highlight.detail(format!("It keeps {after} of {before} records. Offsets don't change.")))
        }
        _ => return None,
    };
    // Internal partitions would use up the room for highlights.
    (!is_system_topic(&partition.topic)).then(|| highlight.about(partition))
}

fn of_cluster(fact: &Fact, who: &dyn Fn() -> String, world: &World) -> Option<Highlight> {
    Some(match fact {
        Fact::BrokerFenced { broker } => {
            Highlight::new(Kind::Fencing, "A fenced broker", format!("The controller *fences broker {broker}*."))
                .detail("A fenced broker can't lead any partition.")
                .tone(Tone::Warn)
        }
        Fact::ZkMode(ZkModeFact::BrokerGone { broker }) => {
            Highlight::new(Kind::Fencing, "A missing broker", format!("{} sees that *broker {broker} is gone*.", who()))
                .detail("Its registration has disappeared from ZooKeeper.")
                .tone(Tone::Warn)
        }
        Fact::ControllerActive { .. } => {
            let how = if world.spec().has_zookeeper() {
                "It was the first to create `/controller`."
            } else {
                "A majority voted for it."
            };
            Highlight::new(
                Kind::QuorumElection,
                "A new controller",
                format!("{} *becomes the active controller*.", who()),
            )
            .detail(how)
        }
        Fact::ZooKeeper(ZooKeeperFact::Elected { .. }) => Highlight::new(
            Kind::QuorumElection,
            "A ZooKeeper election",
            format!("{} *is elected* to lead the ensemble.", who()),
        ),
        Fact::GroupRebalancing { group, .. } => Highlight::new(
            Kind::Rebalance,
            "A rebalance",
            format!("The coordinator *starts a rebalance* of `{group}`."),
        ),
        Fact::MemberRemoved { member, reason, .. } if Removal::of(reason) == Some(Removal::SessionExpired) => {
            let client = member_client(member);
            let highlight = Highlight::new(
                Kind::Eviction,
                "A session expires",
                "The coordinator *removes a member* from the group.".into(),
            );
            highlight.detail(format!("The session for `{}` timed out.", quote(client))).tone(Tone::Warn)
        }
        Fact::TransactionTimedOut { .. } => Highlight::new(
            Kind::Transaction,
            "A transaction times out",
            format!("{} *aborts* an open transaction.", who()),
        )
        .detail("It was open for longer than `transaction.timeout.ms`.")
        .tone(Tone::Warn),
        Fact::Registry(RegistryFact::Refused { reason, .. }) => {
            Highlight::new(Kind::Application, "A rejected schema", "The registry *rejects the schema*.".into())
                .detail(capital(&quote(reason)))
                .tone(Tone::Warn)
        }
        _ => return None,
    })
}
