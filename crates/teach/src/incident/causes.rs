//! The causes that a postmortem offers. They're the same in every incident, so the list gives nothing away.

/// The causes for each of the model's `AREAS`.
pub(super) const CAUSES: [&[&str]; 4] = [
    &[
        "A producer left a transaction open",
        "A producer is being throttled by a quota",
        "Most records have the same key",
        "Records are going to the wrong topic",
        "Traffic grew past what the consumers can process",
    ],
    &[
        "Brokers ran out of disk space",
        "A broker's disk is slow",
        "A broker's network is slow",
        "A network link is down",
        "Maintenance left a data topic below its minimum ISR",
        "A partition's only in-sync replica is down",
        "One broker leads most of the partitions",
        "The controllers have no quorum",
    ],
    &[
        "A reassignment is using up the bandwidth",
        "A replication throttle keeps a replica from catching up",
        "New partitions were read from their end",
        "Records are larger than a size limit",
        "Retention deleted records before they were read",
        "The offsets topic is below its minimum ISR",
        "`min.insync.replicas` equals the replication factor",
    ],
    &[
        "A batch takes longer than the poll interval",
        "A consumer is being throttled by a quota",
        "A consumer misses its heartbeats",
        "A consumer stopped reading a partition",
        "Members have no assignor in common",
        "One record crashes every consumer",
        "The committed offsets expired",
        "The consumers never commit their offsets",
        "Two applications share a `group.id`",
        "Two consumers share a `group.instance.id`",
    ],
];
