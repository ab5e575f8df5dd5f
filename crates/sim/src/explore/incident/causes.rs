//! The kinds of incidents: how each one breaks a cluster, how it shows up in Kafka's tools, and how to fix it.

use super::Clue;
use super::shop::Shop;
use serde::{Deserialize, Serialize};

/// The root cause of an incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IncidentCause {
    /// `min.insync.replicas` equals the replication factor, and a broker is down.
    TooFewInSync,
    /// A partition's only replica is on a broker that is down.
    NoLeader,
    /// `max.message.bytes` is smaller than some records.
    RecordsTooLarge,
    /// An ACL denies writes.
    WriteDenied,
    /// `__consumer_offsets` has one replica, on a broker that is down.
    NoCoordinator,
    /// A transaction stays open.
    OpenTransaction,
    /// Another application uses the same `group.id`.
    SharedGroup,
    /// Most records have the same key.
    HotKey,
    /// There are more consumers than partitions.
    TooFewPartitions,
    /// A follower can't reach its leader.
    CutLink,
    /// A broker hasn't led any partitions since it restarted.
    LeadersNotBack,
    /// A new broker has no replicas.
    EmptyBroker,
    /// One of a broker's two disks has failed.
    FailedDisk,
}

/// The symptom the customer reports.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Complaint {
    WritesFail,
    NothingArrives,
    QuietBroker,
    Latency,
    Rebalance,
    UnderReplicated,
}

/// The fields of an `IncidentCase` that depend on its `IncidentCause`.
pub(super) struct IncidentDetails {
    pub(super) explanation: String,
    pub(super) clues: Vec<Clue>,
    pub(super) repair: Vec<String>,
    pub(super) symptom: String,
    pub(super) fixed_predicate: String,
}

impl Complaint {
    pub(super) fn text(self, Shop { topic, producer, group, .. }: &Shop) -> String {
        match self {
            Self::WritesFail => {
                format!(
                    "We're losing business: `{producer}` is failing to save a lot of our {topic}. It worked \
                     earlier today."
                )
            }
            Self::NothingArrives => format!(
                "`{producer}` says all our {topic} are saved, but a lot of them haven't been processed by `{group}`, \
                 and it's getting worse."
            ),
            Self::QuietBroker => {
                "Everything works, but one broker is getting less traffic than it should. Should we be worried?".into()
            }
            Self::Latency => format!(
                "Nothing has failed, but latency has spiked. Some of our {topic} took more than 10 seconds to get \
                 from `{producer}` through `{group}`."
            ),
            Self::Rebalance => format!(
                "We think a rebalance of `{group}` went wrong about a minute ago. Since then, our consumers have \
                 missed a lot of our {topic}."
            ),
            Self::UnderReplicated => {
                "We got an alert about under-replicated partitions, but every broker is running.".into()
            }
        }
    }
}

impl IncidentCause {
    pub const ALL: [Self; 13] = [
        Self::TooFewInSync,
        Self::NoLeader,
        Self::RecordsTooLarge,
        Self::WriteDenied,
        Self::NoCoordinator,
        Self::OpenTransaction,
        Self::SharedGroup,
        Self::HotKey,
        Self::TooFewPartitions,
        Self::CutLink,
        Self::LeadersNotBack,
        Self::EmptyBroker,
        Self::FailedDisk,
    ];

    /// Picks one of the symptoms that this cause produces.
    pub(super) fn complaint(self, seed: u64) -> Complaint {
        match (self, seed % 3) {
            (Self::HotKey | Self::TooFewPartitions, 1 | 2) | (Self::CutLink, 2) => Complaint::Latency,
            (Self::NoCoordinator | Self::SharedGroup, 1 | 2) => Complaint::Rebalance,
            (Self::CutLink | Self::FailedDisk, 1) => Complaint::UnderReplicated,
            _ => self.main_complaint(),
        }
    }

    /// Returns the symptom that this cause shares with the other multiple-choice options.
    pub(super) fn main_complaint(self) -> Complaint {
        match self {
            Self::TooFewInSync | Self::NoLeader | Self::RecordsTooLarge | Self::WriteDenied => Complaint::WritesFail,
            Self::CutLink | Self::LeadersNotBack | Self::EmptyBroker | Self::FailedDisk => Complaint::QuietBroker,
            _ => Complaint::NothingArrives,
        }
    }

    /// Returns this cause as a multiple-choice option, and the evidence there would be if it were the right one.
    pub(super) fn option_and_evidence(self) -> (&'static str, &'static str) {
        match self {
            Self::TooFewInSync => (
                "Leaders reject writes because too few replicas are in sync",
                "In that case, a partition with a leader would have fewer replicas in its `Isr` than \
                 `min.insync.replicas`.",
            ),
            Self::NoLeader => {
                ("A partition of their topic has no leader", "In that case, their topic would show `Leader: none`.")
            }
            Self::RecordsTooLarge => (
                "Records are larger than the topic allows",
                "In that case, the topic would have a small `max.message.bytes`.",
            ),
            Self::WriteDenied => ("An ACL denies writes", "In that case, `kafka-acls.sh --list` would show the ACL."),
            Self::NoCoordinator => (
                "The group has no coordinator",
                "In that case, a partition of `__consumer_offsets` would have no leader.",
            ),
            Self::OpenTransaction => (
                "An open transaction is blocking the consumers",
                "In that case, `kafka-transactions.sh list` would show an `Ongoing` transaction.",
            ),
            Self::SharedGroup => (
                "Another application is taking some of the records",
                "In that case, the group would have a member the customer didn't mention.",
            ),
            Self::HotKey => (
                "Most records have the same key",
                "In that case, one partition would have far more records than the others.",
            ),
            Self::TooFewPartitions => (
                "The topic has too few partitions for the group",
                "In that case, some members would have no partitions.",
            ),
            Self::CutLink => (
                "Two brokers can't reach each other",
                "In that case, a broker with healthy disks would be missing from the `Isr` of some partitions.",
            ),
            Self::LeadersNotBack => (
                "A broker didn't regain leadership of its partitions",
                "In that case, it would be first in `Replicas` and in sync, but not the `Leader`.",
            ),
            Self::FailedDisk => (
                "One of a broker's disks has failed",
                "In that case, `kafka-log-dirs.sh --describe` would show an error.",
            ),
            Self::EmptyBroker => (
                "A broker has no replicas of the topic",
                "In that case, it wouldn't appear in any partition's `Replicas`.",
            ),
        }
    }

    pub(super) fn inject(self, shop: &mut Shop) -> IncidentDetails {
        match self {
            Self::TooFewInSync => too_few_in_sync(shop),
            Self::NoLeader => no_leader(shop),
            Self::RecordsTooLarge => records_too_large(shop),
            Self::WriteDenied => write_denied(shop),
            Self::NoCoordinator => no_coordinator(shop),
            Self::OpenTransaction => open_transaction(shop),
            Self::SharedGroup => shared_group(shop),
            Self::HotKey => hot_key(shop),
            Self::TooFewPartitions => too_few_partitions(shop),
            Self::CutLink => cut_link(shop),
            Self::LeadersNotBack => leaders_not_back(shop),
            Self::EmptyBroker => empty_broker(shop),
            Self::FailedDisk => failed_disk(shop),
        }
    }
}

fn clue(line: impl Into<String>, pattern: impl Into<String>) -> Clue {
    Clue { line: line.into(), shows: pattern.into() }
}

fn describe_topic_clue(topic: &str, pattern: impl Into<String>) -> Clue {
    clue(format!("kafka-topics.sh --describe --topic {topic}"), pattern)
}

fn alter_config_command(topic: &str, config: &str) -> String {
    format!("kafka-configs.sh --alter --topic {topic} --add-config {config}")
}

/// Builds an incident in which writes to partition 0 fail. The partition has fewer than 50 records by then, so passing
/// 50 proves the fix.
fn failed_writes_incident(shop: &mut Shop, explanation: String, evidence: Clue, repair: String) -> IncidentDetails {
    let Shop { topic, producer, .. } = *shop;
    shop.producer_flags += " --command-property request.timeout.ms=10000 --command-property delivery.timeout.ms=20000";
    let (symptom, fixed_predicate) = (format!("failed({producer}) > 5"), format!("hw({topic}-0) > 50"));
    IncidentDetails { explanation, clues: vec![evidence], repair: vec![repair], symptom, fixed_predicate }
}

/// Builds an incident in which the group falls behind. A healthy group lags by up to 20 records, the number produced
/// between two offset commits.
fn consumer_lag_incident(
    Shop { group, producer, .. }: &Shop,
    explanation: String,
    clues: Vec<Clue>,
    repair: String,
) -> IncidentDetails {
    let (symptom, fixed_predicate) =
        (format!("lag({group}) > 30 and failed({producer}) = 0"), format!("lag({group}) <= 20"));
    IncidentDetails { explanation, clues, repair: vec![repair], symptom, fixed_predicate }
}

fn too_few_in_sync(shop: &mut Shop) -> IncidentDetails {
    let victim = shop.brokers[0];
    shop.set_topic_config("min.insync.replicas=3");
    shop.fault_lines.push(format!("stop broker {victim}"));
    let explanation = format!(
        "The topic has `min.insync.replicas=3`, and broker {victim} is down. Partitions with a replica on \
         that broker have only two replicas in their `Isr`, so their leaders reject writes with acks=all. \
         With `min.insync.replicas=2`, the topic can tolerate one broker being down."
    );
    let evidence = describe_topic_clue(shop.topic, r"(?s)min.insync.replicas=3.*Isr: \d,\d\s");
    let mut details =
        failed_writes_incident(shop, explanation, evidence, alter_config_command(shop.topic, "min.insync.replicas=2"));
    details.repair.push(format!("start broker {victim}"));
    details
}

fn no_leader(shop: &mut Shop) -> IncidentDetails {
    let victim = shop.brokers[0];
    shop.replicas = 1;
    shop.set_topic_config("min.insync.replicas=1");
    shop.fault_lines.push(format!("crash broker {victim}"));
    let explanation = format!(
        "Each partition has only one replica, and broker {victim} is down. Its partitions show `Leader: \
         none`, and records whose keys hash to them time out. With three replicas, another broker would have \
         taken over."
    );
    let evidence = describe_topic_clue(shop.topic, format!(r"Leader: none\s+Replicas: {victim}\s"));
    failed_writes_incident(shop, explanation, evidence, format!("start broker {victim}"))
}

fn records_too_large(shop: &mut Shop) -> IncidentDetails {
    shop.producer_flags += " --value-size 17000-20000";
    shop.fault_lines.push(alter_config_command(shop.topic, "max.message.bytes=1024"));
    let explanation = "An admin set `max.message.bytes=1024` on the topic, perhaps thinking it was in kilobytes. The records \
     are about 18 kB each, so the leaders reject them, and the producer doesn't retry.";
    let evidence = describe_topic_clue(shop.topic, r"max.message.bytes=1024\b");
    failed_writes_incident(
        shop,
        explanation.into(),
        evidence,
        alter_config_command(shop.topic, "max.message.bytes=1048588"),
    )
}

fn write_denied(shop: &mut Shop) -> IncidentDetails {
    let topic = shop.topic;
    let acl = format!("--deny-principal User:ANONYMOUS --operation Write --topic {topic}");
    shop.broker_configs.push("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    shop.broker_configs.push("allow.everyone.if.no.acl.found=true");
    shop.lines_before_clients
        .push(format!("kafka-acls.sh --add --allow-principal 'User:*' --operation All --topic {topic}"));
    shop.fault_lines.push(format!("kafka-acls.sh --add {acl}"));
    let explanation = "An ACL denies `User:ANONYMOUS` write access to the topic. That covers every client that doesn't \
     authenticate, including the producer. A DENY overrides any ALLOW.";
    let evidence = clue("kafka-acls.sh --list", "operation=WRITE, permissionType=DENY");
    failed_writes_incident(shop, explanation.into(), evidence, format!("kafka-acls.sh --remove --force {acl}"))
}

fn no_coordinator(shop: &mut Shop) -> IncidentDetails {
    let (victim, Shop { consumer, group, .. }) = (shop.brokers[0], &*shop);
    let symptom = format!("coordinator({group}) = none and delivered({consumer}1) = 0");
    shop.lines_before_clients
        .push(format!("kafka-topics.sh --create --topic __consumer_offsets --replica-assignment {victim}"));
    shop.fault_lines.push(format!("stop broker {victim}\nrun 5s"));
    shop.fault_lines.extend(shop.members().iter().map(|name| format!("restart consumer {name}")));
    let explanation = format!(
        "`__consumer_offsets` has only one replica, and it's on broker {victim}, which is down. That \
         partition's leader is the group's coordinator. The consumers were restarted, and they can't rejoin \
         without a coordinator."
    );
    let evidence = clue("kafka-topics.sh --describe --unavailable-partitions", r"__consumer_offsets.*Leader: none");
    IncidentDetails {
        symptom,
        ..consumer_lag_incident(shop, explanation, vec![evidence], format!("start broker {victim}"))
    }
}

fn open_transaction(shop: &mut Shop) -> IncidentDetails {
    let Shop { topic, other_app: other, .. } = *shop;
    shop.broker_configs.extend(["transaction.max.timeout.ms=86400000", "transaction.state.log.num.partitions=1"]);
    shop.consumer_flags += "--command-property isolation.level=read_committed";
    shop.fault_lines.push(format!(
        "producer {other} --topic {topic} --command-property transactional.id={other} \
         --command-property transaction.timeout.ms=86400000\nbegin {other}\nrun 5s\n\
         send {other} value=correction partition=0\nsend {other} value=correction partition=1\nrun 2s\ncrash producer {other}"
    ));
    let explanation = format!(
        "`{other}` began a transaction, wrote to two partitions, and crashed. The transaction's timeout is \
         one day. As long as it's `Ongoing`, `read_committed` consumers can't read past its first record."
    );
    let clues = vec![
        clue("kafka-transactions.sh list", format!("{other}.*Ongoing")),
        clue(format!("kafka-transactions.sh describe --transactional-id {other}"), format!("86400000.*{topic}-0")),
    ];
    let repair = format!("kafka-transactions.sh forceTerminateTransaction --transactionalId {other}");
    consumer_lag_incident(shop, explanation, clues, repair)
}

fn shared_group(shop: &mut Shop) -> IncidentDetails {
    let Shop { topic, group, other_app: other, .. } = *shop;
    shop.consumers = 2;
    shop.fault_lines.push(format!("consumer {other} --topic {topic} --group {group}"));
    IncidentDetails {
        explanation: format!(
            "`{other}` uses the same `group.id`, so it's assigned some of the partitions. It commits its \
             offsets, so there's no lag, but the other members never see those records. Each application \
             needs its own group."
        ),
        clues: vec![clue(
            format!("kafka-consumer-groups.sh --describe --group {group}"),
            format!("{topic} .* {other}"),
        )],
        repair: vec![format!("restart consumer {other} --group {other}")],
        symptom: format!("worked({other}) > 10"),
        fixed_predicate: format!("members({group}) = {{{}}}", shop.members().join(",")),
    }
}

fn hot_key(shop: &mut Shop) -> IncidentDetails {
    let Shop { topic, producer, group, .. } = *shop;
    shop.consumers = 3;
    shop.producer_flags = "--keys hot:500,0.95".into();
    shop.consumer_flags += "--work 330ms";
    let explanation = "One partition has far more records than the others, and nearly all the lag, because most records have \
     the key `key-00`. One member has to process all of them, so adding members won't help. The producer \
     needs finer-grained keys.";
    let partition = crate::base::partition_for_key(b"key-00", shop.partitions as _);
    let read = format!("kafka-console-consumer.sh --topic {topic} --partition {partition} --offset earliest");
    let clues = vec![
        clue(
            format!("kafka-consumer-groups.sh --describe --group {group}"),
            format!(r"{topic} +{partition} +\d+ +\d{{3}} +\d\d"),
        ),
        clue(
            format!(
                "{read} --max-messages 10 --formatter-property print.key=true --formatter-property print.value=false"
            ),
            r"(?s)(key-00.*){7}",
        ),
    ];
    consumer_lag_incident(shop, explanation.into(), clues, format!("restart producer {producer} --keys uniform:500"))
}

fn too_few_partitions(shop: &mut Shop) -> IncidentDetails {
    let Shop { topic, group, .. } = *shop;
    shop.partitions = 1;
    shop.consumers = 3;
    shop.consumer_flags += "--work 330ms";
    let explanation = "The topic has one partition, and only one member of a group can read a partition. Two members are idle, \
     and the third can't keep up. Adding partitions helps, but it changes which partition each key goes to.";
    let evidence = clue(format!("kafka-consumer-groups.sh --describe --group {group} --members"), r"(?m) 0 *$");
    consumer_lag_incident(
        shop,
        explanation.into(),
        vec![evidence],
        format!("kafka-topics.sh --alter --topic {topic} --partitions 3"),
    )
}

fn cut_link(shop: &mut Shop) -> IncidentDetails {
    let (topic, [leader, victim, third]) = (shop.topic, [0, 1, 2].map(|index| shop.brokers[index]));
    shop.fault_lines.push(format!("cut broker {leader} broker {victim}"));
    IncidentDetails {
        explanation: format!(
            "Broker {victim} is up, because it leads a partition. But it's missing from the `Isr` of the \
             partitions that broker {leader} leads, so it must be unable to fetch from that broker. If those \
             partitions lose one more replica, writes will fail."
        ),
        clues: vec![describe_topic_clue(topic, format!(r"(?s)Isr: {leader},{third}\s.*Leader: {victim}"))],
        repair: vec![format!("heal broker {leader} broker {victim}")],
        symptom: format!("leo({topic}-0) - leo({topic}-0, {victim}) > 10 and failed({}) = 0", shop.producer),
        fixed_predicate: format!("isr({topic}-0) = replicas({topic}-0) and isr({topic}-1) = replicas({topic}-1)"),
    }
}

fn leaders_not_back(shop: &mut Shop) -> IncidentDetails {
    let (topic, victim) = (shop.topic, shop.brokers[0]);
    shop.broker_configs.push("auto.leader.rebalance.enable=false");
    shop.fault_lines.push(format!("restart broker {victim}"));
    IncidentDetails {
        explanation: format!(
            "Broker {victim} is first in partition 0's `Replicas` and is in sync, but it doesn't lead any \
             partitions. It was restarted, and with `auto.leader.rebalance.enable=false`, leadership doesn't \
             move back automatically."
        ),
        clues: vec![describe_topic_clue(
            topic,
            format!(r"Leader: [^{victim}]\s+Replicas: {victim},\S+\s+Isr: \d,\d,\d"),
        )],
        repair: vec!["kafka-leader-election.sh --election-type preferred --all-topic-partitions".into()],
        symptom: (0..shop.partitions)
            .map(|n| format!("leader({topic}-{n}) != {victim}"))
            .collect::<Vec<_>>()
            .join(" and "),
        fixed_predicate: format!("leader({topic}-0) = {victim}"),
    }
}

fn failed_disk(shop: &mut Shop) -> IncidentDetails {
    let (topic, victim) = (shop.topic, shop.brokers[0]);
    shop.broker_configs.push("log.dirs=/data/a,/data/b");
    shop.fault_lines.push(format!("fail disk broker {victim} --dir /data/b"));
    let in_sync: Vec<String> =
        (0..shop.partitions).map(|n| format!("isr({topic}-{n}) = replicas({topic}-{n})")).collect();
    let fixed_predicate = in_sync.join(" and ");
    IncidentDetails {
        explanation: format!(
            "Broker {victim} reports a `KafkaStorageException` for `/data/b`. It keeps running on its other \
             disk, but the replicas on the failed disk are out of sync. The directory stays offline until \
             the broker restarts."
        ),
        clues: vec![clue("kafka-log-dirs.sh --describe", "KafkaStorageException.,.logDir.:./data/b")],
        repair: vec![format!("repair disk broker {victim}"), format!("restart broker {victim}")],
        symptom: format!("state(broker {victim}) = running and not ({fixed_predicate})"),
        fixed_predicate,
    }
}

fn empty_broker(shop: &mut Shop) -> IncidentDetails {
    let (topic, new_broker) = (shop.topic, shop.brokers.len() + 1);
    shop.fault_lines.push(format!("broker {new_broker}"));
    let replicas = format!("{new_broker},{},{}", shop.brokers[0], shop.brokers[1]);
    let plan = format!(r#"{{"version":1,"partitions":[{{"topic":"{topic}","partition":0,"replicas":[{replicas}]}}]}}"#);
    let conditions: Vec<String> = (0..shop.partitions).map(|n| format!("leo({topic}-{n}, {new_broker}) > 0")).collect();
    let has_replica = format!("({})", conditions.join(" or "));
    IncidentDetails {
        explanation: format!(
            "Broker {new_broker} joined after the topic was created, so it isn't in any partition's `Replicas`. \
             Kafka doesn't move replicas to a new broker automatically. You have to run \
             `kafka-reassign-partitions.sh`."
        ),
        clues: vec![describe_topic_clue(
            topic,
            format!(r"(.*Replicas: [^{new_broker}\s]+\s.*\n){{{}}}", shop.partitions),
        )],
        repair: vec![
            format!("echo '{plan}' > move.json"),
            "kafka-reassign-partitions.sh --execute --reassignment-json-file move.json".into(),
        ],
        symptom: format!("state(broker {new_broker}) = running and not {has_replica}"),
        fixed_predicate: has_replica,
    }
}
