//! Puts each wait into words, with the setting that controls it and whatever would end it.

use super::obstacle::{FollowerState, GroupKind, InternalTopic, Obstacle, Reason, SlowPart, TRANSACTION_STATE};
use crate::base::format::{count, format_config_duration, serial_list};
use crate::base::reports::{Setting, SettingOwner, StallWait};
use crate::base::{HostId, SimDuration, SimTime};
use crate::sim::{World, client_of};

/// Returns a client's name without its kind, such as `checkout`, or any other host's full name.
pub(super) fn client_name(world: &World, host: HostId) -> &str {
    let name = world.host_name(host);
    client_of(name).map_or(name, |(_, name)| name)
}

/// Returns a host's name for a sentence, in which a client's name is marked.
pub(super) fn marked_name(world: &World, host: HostId) -> String {
    let name = world.host_name(host);
    client_of(name).map_or_else(|| name.into(), |(_, name)| format!("`{name}`"))
}

/// Returns a host's name for the start of a sentence.
pub(super) fn capitalized_name(world: &World, host: HostId) -> String {
    let name = marked_name(world, host);
    name[..1].to_uppercase() + &name[1..]
}

/// Describes the application's part in a wait, if it can't get through its records.
pub(super) fn describe_workload(world: &World, reason: &Reason) -> Option<String> {
    match reason {
        Reason::Processing { client, per_record, .. } => Some(format!(
            "{} takes {} to process a record.",
            marked_name(world, *client),
            format_config_duration(*per_record)
        )),
        Reason::FailingRecord { partition, offset, .. } => {
            Some(format!("The application keeps failing on the record at offset {offset} of `{partition}`."))
        }
        _ => None,
    }
}

/// Describes the wait for an obstacle. Without an end, it's described as ongoing.
pub(super) fn describe(world: &World, obstacle: &Obstacle, start: SimTime, end: Option<SimTime>) -> StallWait {
    let (label, mut text) = Sentences { world, is_over: end.is_some() }.of(&obstacle.reason);
    match &obstacle.via {
        Some(tp) if world.split_name(&tp.topic).1.starts_with("__") => {
            let user = if tp.topic.ends_with(TRANSACTION_STATE.name) { "transaction" } else { "group" };
            text = format!("The {user} {} `{tp}`. {text}", if end.is_some() { "needed" } else { "needs" })
        }
        Some(tp) => {
            text = format!("Records for `{tp}` {} in the way. {text}", if end.is_some() { "were" } else { "are" })
        }
        None => {}
    }

    // A busy member usually finishes long before its timer expires, and then only a much lower value helps.
    let expected_end =
        obstacle.until.filter(|_| matches!(obstacle.reason, Reason::BusyMember { .. } | Reason::Processing { .. }));
    let setting = setting(world, &obstacle.reason, end.or(expected_end).map(|end| end.since(start)));

    // A client often restarts an expired timer just before it recovers, so use the deadline that expired.
    let has_ended_wait = |expired_at: &SimTime| end.is_some_and(|end| end <= *expired_at + StallWait::SHORT);
    let deadline = obstacle.expired_at.filter(has_ended_wait).or(obstacle.until);

    StallWait {
        start,
        end,
        label: label.into(),
        text,
        // One throttle follows another.
        deadline: deadline.filter(|_| !matches!(obstacle.reason, Reason::Throttled { .. })),
        setting,
        remedy: remedy(world, obstacle).filter(|_| end.is_none()),
    }
}

struct Sentences<'a> {
    world: &'a World,
    is_over: bool,
}

impl Sentences<'_> {
    fn of(&self, reason: &Reason) -> (&'static str, String) {
        let name = |host: &HostId| marked_name(self.world, *host);
        let node = |host: &HostId| capitalized_name(self.world, *host);
        let peer = |host: &Option<HostId>| host.as_ref().map_or("a broker".into(), name);
        let tense = |past: &'static str, present: &'static str| if self.is_over { past } else { present };
        let (waited, was, had) = (tense("waited", "is waiting"), tense("was", "is"), tense("had", "has"));
        let (couldnt, were) = (tense("couldn't", "can't"), tense("were", "are"));

        match reason {
            Reason::BrokerSession { broker, .. } => {
                ("Detecting the failure", format!("The controller {waited} for {}'s heartbeat.", name(broker)))
            }
            Reason::ZooKeeperSession { broker, .. } => {
                ("Detecting the failure", format!("ZooKeeper {waited} for {}'s session to expire.", name(broker)))
            }
            Reason::ControllerSession { broker, .. } => (
                "Detecting the failure",
                format!(
                    "{} {} `/controller`, so the cluster {waited} for its session to expire.",
                    node(broker),
                    tense("owned", "owns")
                ),
            ),
            Reason::ControllerElection { .. } => {
                ("Electing a controller", format!("The cluster {waited} for a new active controller."))
            }
            Reason::SplitVote { .. } => (
                "Split vote",
                format!(
                    "The controllers split the vote, so they {} for another election.",
                    tense("waited", "are waiting")
                ),
            ),
            Reason::ZooKeeperElection => {
                ("Electing a ZooKeeper leader", format!("The ZooKeeper ensemble {waited} for a new leader."))
            }
            Reason::ZooKeeperConnection { broker, .. } => (
                "Reconnecting to ZooKeeper",
                format!("{}, the controller, {waited} for its ZooKeeper connection to time out.", node(broker)),
            ),
            Reason::NoQuorum => (
                "No quorum",
                format!(
                    "The controller quorum {had} no majority, so no leader or ISR {} change.",
                    tense("could", "can")
                ),
            ),
            Reason::NoBrokers { is_any_running: true } => (
                "No brokers",
                format!(
                    "Every broker {was} down, frozen, or cut off from ZooKeeper, so the cluster {had} no controller."
                ),
            ),
            Reason::NoBrokers { is_any_running: false } => {
                ("No brokers", format!("No broker {} running, so the cluster {had} no controller.", tense("was", "is")))
            }
            Reason::NoEnsemble => (
                "No quorum",
                format!("ZooKeeper {had} no majority, so no leader or ISR {} change.", tense("could", "can")),
            ),
            Reason::ElectionCommit => (
                "Electing a leader",
                format!("The brokers {} for the controller's decision.", tense("waited", "are waiting")),
            ),
            Reason::NoLeader { candidates, needs_all } => (
                "No leader",
                format!(
                    "No running replica {was} known to be in sync. The controller {waited} for {}.",
                    brokers(candidates, *needs_all)
                ),
            ),
            Reason::NoEligibleReplica => {
                ("No leader", format!("The controller {had} no replica that it could safely elect."))
            }
            Reason::OnlyReplica { broker } => (
                "No leader",
                format!(
                    "The only replica {was} on broker {broker}, so no other broker {} lead.",
                    tense("could", "can")
                ),
            ),
            Reason::UncleanElection { .. } => (
                "No leader",
                format!(
                    "No in-sync replica {was} available. The controller {waited} for its next unclean election check."
                ),
            ),

            Reason::OldSession { broker, .. } => (
                "Waiting for the old session",
                format!(
                    "{} {couldnt} register until its previous session {}.",
                    node(broker),
                    tense("expired", "expires")
                ),
            ),
            Reason::BrokerStartup { broker } => {
                ("Starting a broker", format!("{} {was} starting, and {couldnt} serve clients yet.", node(broker)))
            }
            Reason::BrokerShutdown { broker } => {
                ("Stopping a broker", format!("{} {was} shutting down.", node(broker)))
            }
            Reason::LeaderMetadata { broker } => {
                ("Electing a leader", format!("{} {waited} for the metadata that makes it the leader.", node(broker)))
            }
            Reason::CutFromController { broker } => {
                ("Cut off", format!("{} {couldnt} reach the controller.", node(broker)))
            }
            Reason::FailedDisk { broker } => (
                "Failed disk",
                format!("{}'s log directory {was} offline, but it {was} still the leader.", node(broker)),
            ),
            Reason::LaggingFollower { leader, follower, .. } => (
                "Waiting for a follower",
                format!("{} {waited} for {}, which {was} still in the ISR.", node(leader), name(follower)),
            ),
            Reason::RejoiningFollower { leader, follower, .. } => (
                "Waiting for a follower",
                format!("{} {waited} for {}, which {was} about to rejoin the ISR.", node(leader), name(follower)),
            ),
            Reason::IsrChange { leader } => {
                ("Shrinking the ISR", format!("{} {waited} for the controller to shrink the ISR.", node(leader)))
            }
            Reason::BelowMinIsr { isr, min_isr, .. } => (
                "Below min ISR",
                format!("The ISR {had} {}, but {min_isr} {were} required.", count(*isr as i64, "replica")),
            ),
            Reason::OutOfSync { follower, state } => {
                let state = match state {
                    FollowerState::Down => "down",
                    FollowerState::Frozen => "frozen",
                    FollowerState::CutOff => "cut off from the leader",
                    FollowerState::FailedDisk => "unable to replicate because of a failed disk",
                    FollowerState::Stalled => "stalled by a `partition` command",
                    FollowerState::CatchingUp => "catching up with the leader",
                };
                ("Out of sync", format!("{} {was} {state}.", node(follower)))
            }
            Reason::BusyFollower { leader, follower } => (
                "Waiting for a follower",
                format!("{} {waited} for {}, which {was} busy catching up.", node(leader), name(follower)),
            ),
            Reason::Replication { leader, follower } => {
                ("Replicating", format!("{} {waited} for {} to catch up.", node(leader), name(follower)))
            }
            Reason::OldShareCoordinator { leader, old, .. } => {
                ("Request timeout", format!("{} {waited} for its request to {} to time out.", node(leader), name(old)))
            }
            Reason::ShareBackoff { leader } => {
                ("Backing off", format!("{} {waited} to retry saving the share group's progress.", node(leader)))
            }
            Reason::OpenTransaction { id, .. } => {
                let transaction =
                    id.as_ref().map_or("An open transaction".into(), |id| format!("`{id}`'s open transaction"));
                (
                    "Open transaction",
                    format!(
                        "{transaction} {} `read_committed` consumers from reading further.",
                        tense("kept", "keeps")
                    ),
                )
            }
            Reason::TransactionCleanup { id, .. } => (
                "Open transaction",
                format!(
                    "`{id}`'s transaction {had} timed out, but its coordinator only {} periodically.",
                    tense("checked", "checks")
                ),
            ),
            Reason::NoTopic { topic } => ("No topic", format!("`{topic}` {} exist.", tense("didn't", "doesn't"))),

            Reason::Cut { client, broker } => (
                "Cut off",
                format!(
                    "{} {couldnt} reach {}. That broker {was} healthy, so no other broker {} over.",
                    node(client),
                    name(broker),
                    tense("took", "takes")
                ),
            ),
            Reason::Slow { part: SlowPart::Link(other), host } => {
                ("Slow link", format!("The link between {} and {} {was} slow.", name(host), name(other)))
            }
            Reason::Slow { part: SlowPart::Bandwidth, host } => {
                ("Limited bandwidth", format!("{}'s bandwidth {was} limited.", node(host)))
            }
            Reason::Slow { part: SlowPart::Disk, host } => ("Slow disk", format!("{}'s disk {was} slow.", node(host))),
            Reason::Slow { part: SlowPart::Cpu, host } => ("Slow CPU", format!("{}'s CPU {was} slow.", node(host))),
            Reason::InjectedFault { client } => {
                ("Injected fault", format!("An injected fault {was} delaying or failing {}'s requests.", name(client)))
            }

            Reason::Frozen { client } => ("Frozen", format!("{} {was} frozen.", node(client))),
            Reason::Down { client } => {
                ("Not running", format!("{} {} running.", node(client), tense("wasn't", "isn't")))
            }
            Reason::Bootstrap { client } => (
                "No bootstrap server",
                format!(
                    "{} {couldnt} reach any of its `bootstrap.servers`, so it {couldnt} find the brokers.",
                    name(client)
                ),
            ),
            Reason::WrongAddress { client, broker, address } => (
                "Wrong address",
                format!("{} {couldnt} reach {} at its advertised address, `{address}`.", name(client), name(broker)),
            ),
            Reason::StaleMetadata { client, broker } => (
                "Stale metadata",
                format!(
                    "{} {was} getting its metadata from {}, which {couldnt} reach the controller.",
                    name(client),
                    name(broker)
                ),
            ),
            Reason::StaleFollower { client, follower, .. } => (
                "Stale follower",
                format!(
                    "{} {was} fetching from {}, which {was} cut off from the leader.",
                    name(client),
                    name(follower)
                ),
            ),
            Reason::RequestTimeout { client, broker, .. } => (
                "Request timeout",
                format!("{} {waited} for its request to {} to time out.", node(client), peer(broker)),
            ),
            Reason::HeartbeatTimeout { broker, .. } => (
                "Heartbeat timeout",
                format!("{} {waited} for a heartbeat to the old controller to time out.", node(broker)),
            ),
            Reason::ConnectTimeout { client, broker } => (
                "Connection timeout",
                format!("{} {waited} for its attempt to connect to {} to time out.", node(client), peer(broker)),
            ),
            Reason::Reconnecting { client } => {
                ("Recovering", format!("{} {was} connecting to the broker.", name(client)))
            }
            Reason::FindingLeader { client } => {
                ("Recovering", format!("{} {was} refreshing its metadata to find the leader.", name(client)))
            }
            Reason::MetadataAge { client, .. } => (
                "Stale metadata",
                format!(
                    "{}'s metadata {was} out of date, and nothing {} it to refresh early.",
                    name(client),
                    tense("told", "tells")
                ),
            ),
            Reason::Retrying { client } => ("Recovering", format!("{} {was} resending its records.", name(client))),
            Reason::Sending { client } => ("Recovering", format!("{} {was} sending its next records.", name(client))),
            Reason::Throttled { client, .. } => (
                "Throttled",
                format!(
                    "{} {was} over its quota, so the broker {} it.",
                    name(client),
                    tense("throttled", "is throttling")
                ),
            ),
            Reason::Rejected { client, error } => {
                ("Rejected", format!("{}'s records {were} failing with `{error}`.", name(client)))
            }
            Reason::TransactionSetup { client } => (
                "Transaction",
                format!("{} {waited} for its producer ID or its transaction coordinator.", name(client)),
            ),
            Reason::Resuming { client } => ("Recovering", format!("{} {was} fetching the next records.", name(client))),
            Reason::FetchMinBytes { client, .. } => (
                "Filling a fetch",
                format!("The leader {waited} for enough records to meet {}'s `fetch.min.bytes`.", name(client)),
            ),
            Reason::Processing { client, .. } => (
                "Busy consumer",
                format!("{} {was} still processing the records that it {had} already fetched.", name(client)),
            ),
            Reason::OtherWork { client } => ("Busy consumer", format!("{} {was} too busy to poll.", name(client))),
            Reason::FailingRecord { client, partition, offset } => (
                "Failing record",
                format!(
                    "{} {was} retrying offset {offset} of `{partition}`, which it {couldnt} process.",
                    name(client)
                ),
            ),
            Reason::Listener { client } => {
                ("Rebalance listener", format!("{}'s rebalance listener {was} running.", name(client)))
            }
            Reason::Closing { client } => {
                ("Closing", format!("{} {was} committing its offsets and closing.", name(client)))
            }
            Reason::PausedPartition { client } => {
                ("Paused", format!("{}'s application {had} paused the partition.", name(client)))
            }
            Reason::FailedPartition { client } => {
                ("Failed", format!("{} stopped fetching the partition after an exception.", name(client)))
            }

            Reason::NoConsumers => ("No consumers", format!("None of the group's consumers {was} running.")),
            Reason::TooFewBrokers { topic: InternalTopic { name, replication_setting }, factor } => (
                "No coordinator",
                format!("Kafka {couldnt} create `{name}`, because `{replication_setting}` needs {factor} brokers."),
            ),
            Reason::FindingCoordinator { client } => {
                ("Finding the coordinator", format!("{} {was} looking for the group's coordinator.", name(client)))
            }
            Reason::InitialDelay { .. } => (
                "Gathering members",
                format!("The group was empty, so the coordinator {waited} for more members to join."),
            ),
            Reason::MemberSession { member, is_restarted: true, .. } => (
                "Detecting the failure",
                format!("A new coordinator started `{member}`'s session over, and {waited} for it to expire."),
            ),
            Reason::MemberSession { member, is_static: true, .. } => (
                "Waiting for a static member",
                format!("The coordinator {waited} for static member `{member}` to return or time out."),
            ),
            Reason::MemberSession { member, .. } => {
                ("Detecting the failure", format!("The coordinator {waited} for `{member}`'s session to expire."))
            }
            Reason::FencedJoin { member, .. } => (
                "Fenced member",
                format!(
                    "{} missed the response to its join, and {couldnt} join again until its session {}.",
                    name(member),
                    tense("expired", "expires")
                ),
            ),
            Reason::BusyMember { member, .. } => (
                "Waiting for a busy member",
                format!("The group {waited} for {}, which {was} too busy to poll.", name(member)),
            ),
            Reason::PollTimeout { client, .. } => {
                ("Busy consumer", format!("{} {was} too busy to poll.", name(client)))
            }
            Reason::NextHeartbeat { member, .. } => (
                "Waiting for a heartbeat",
                format!(
                    "{} {} learn about the rebalance until its next heartbeat.",
                    name(member),
                    tense("didn't", "won't")
                ),
            ),
            Reason::Rejoining => ("Rebalancing", format!("The members {were} getting their new assignment.")),
            Reason::Unassigned => {
                ("Unassigned", format!("The group's assignment {} include the partition.", tense("didn't", "doesn't")))
            }
            Reason::MissingMember { member } => (
                "Rebalancing",
                format!("The coordinator {waited} for `{member}`. Brokers can't see what it {was} doing."),
            ),

            Reason::Unexplained => (
                StallWait::UNEXPLAINED,
                "Unexplained: no broker, controller, or client reports a wait that accounts for this time.".into(),
            ),
            Reason::TooManyWaits => ("More waits", "The rest of this stall has too many waits to list.".into()),
        }
    }
}

fn brokers(ids: &[i32], needs_all: bool) -> String {
    match needs_all && ids.len() > 1 {
        true => format!("brokers {}", serial_list(ids, "and")),
        false => format!("broker {}", serial_list(ids, "or")),
    }
}

/// Returns the setting that controls a wait. `length` is `None` until it's known.
fn setting(world: &World, reason: &Reason, length: Option<SimDuration>) -> Option<Setting> {
    use SettingOwner::{Cluster, Consumer, Producer, Topic};

    // The suggestion is the first common value that's clearly lower.
    let number = |name: &str, owner, value: i64, common: &[i64]| {
        let suggestion = common.iter().copied().find(|lower| lower * 3 <= value * 2 && *lower < value);
        Some(Setting { suggestion, ..Setting::new(name, owner, value) })
    };

    // A timer may have started before its wait did. With a lower value, it may run in full during the wait, so only a
    // value that's shorter than the wait is sure to help.
    let timer = |name: &str, owner, value: &SimDuration, common: &[i64]| {
        let is_shorter = |millis: &i64| {
            length.is_none_or(|length| SimDuration::from_millis(*millis as u64) + StallWait::SHORT < length)
        };
        number(name, owner, value.as_millis() as i64, &Vec::from_iter(common.iter().copied().filter(is_shorter)))
    };

    // In the consumer and share protocols, each default equals its default minimum, so both have to be lowered.
    let group_timer = |protocol: &str, name: &str, value: &SimDuration, lower: i64| {
        let setting = timer(&format!("group.{protocol}.{name}"), Cluster, value, &[lower])?;
        Some(Setting { minimum: Some(format!("group.{protocol}.min.{name}")), ..setting })
    };
    let owner = |client: &HostId| match () {
        () if world.server_on(*client).is_some() => Cluster,
        () if world.consumer_on(*client).is_some() => Consumer,
        () => Producer,
    };

    match reason {
        Reason::BrokerSession { timeout, .. }
        | Reason::OldSession { timeout, .. }
        | Reason::HeartbeatTimeout { session_timeout: timeout, .. } => {
            timer("broker.session.timeout.ms", Cluster, timeout, &[9_000, 4_000])
        }
        Reason::ZooKeeperSession { timeout, .. }
        | Reason::ControllerSession { timeout, .. }
        | Reason::ZooKeeperConnection { timeout, .. } => {
            timer("zookeeper.session.timeout.ms", Cluster, timeout, &[6_000])
        }
        Reason::ControllerElection { timeout: Some(timeout) } => {
            timer("controller.quorum.fetch.timeout.ms", Cluster, timeout, &[2_000, 1_000])
        }
        Reason::SplitVote { timeout } => {
            timer("controller.quorum.election.timeout.ms", Cluster, timeout, &[1_000, 500])
        }
        Reason::UncleanElection { interval } => {
            timer("unclean.leader.election.interval.ms", Cluster, interval, &[10_000])
        }
        Reason::LaggingFollower { timeout, .. } | Reason::RejoiningFollower { timeout, .. } => {
            timer("replica.lag.time.max.ms", Cluster, timeout, &[10_000, 5_000])
        }
        Reason::BelowMinIsr { isr, min_isr, .. } => {
            number("min.insync.replicas", Topic, *min_isr as i64, &[*isr as i64])
        }
        Reason::OpenTransaction { id: Some(_), timeout } => {
            timer("transaction.timeout.ms", Producer, timeout, &[10_000])
        }
        Reason::TransactionCleanup { interval, .. } => {
            timer("transaction.abort.timed.out.transaction.cleanup.interval.ms", Cluster, interval, &[1_000])
        }
        Reason::RequestTimeout { client, timeout, .. } => {
            timer("request.timeout.ms", owner(client), timeout, &[10_000, 5_000])
        }
        Reason::ConnectTimeout { client, .. } => {
            number("socket.connection.setup.timeout.ms", owner(client), 10_000, &[])
        }
        Reason::MetadataAge { client, age } | Reason::StaleFollower { client, age, .. } => {
            timer("metadata.max.age.ms", owner(client), age, &[10_000])
        }
        Reason::FetchMinBytes { wait, .. } => timer("fetch.max.wait.ms", Consumer, wait, &[500]),
        // A consumer finishes one partition's fetched records before it starts on the next, however many polls that
        // takes. So smaller polls only help a member that would miss its poll deadline.
        Reason::Processing { client, max_poll_records, per_record } => {
            let consumer = world.host(*client).node.consumer()?;
            let is_in_time = |records: i64| consumer.config().max_poll_interval > *per_record * records as u64;
            let sizes = Vec::from_iter([10, 1].into_iter().filter(|size| is_in_time(*size)));

            let setting = number("max.poll.records", Consumer, *max_poll_records as i64, &sizes)?;
            let is_late =
                !is_in_time(setting.value) && length.is_none_or(|it| it > consumer.config().max_poll_interval);
            (consumer.group().is_some() && !consumer.is_share() && is_late).then_some(setting)
        }
        Reason::TooFewBrokers { topic, factor } => number(topic.replication_setting, Cluster, *factor as i64, &[1]),
        Reason::InitialDelay { delay } => timer("group.initial.rebalance.delay.ms", Cluster, delay, &[0]),
        Reason::BusyMember { timeout, .. } | Reason::PollTimeout { timeout, .. } => {
            timer("max.poll.interval.ms", Consumer, timeout, &[30_000, 10_000])
        }

        Reason::Throttled { quota: Some(quota), .. } => number(&quota.name, SettingOwner::Quota, quota.limit, &[]),

        Reason::MemberSession { timeout, protocol, .. } => match protocol {
            GroupKind::Classic => timer("session.timeout.ms", Consumer, timeout, &[10_000, 6_000]),
            GroupKind::Consumer => group_timer("consumer", "session.timeout.ms", timeout, 10_000),
            GroupKind::Share => group_timer("share", "session.timeout.ms", timeout, 10_000),
        },
        Reason::FencedJoin { timeout, .. } => group_timer("consumer", "session.timeout.ms", timeout, 10_000),
        Reason::NextHeartbeat { interval, protocol, .. } => match protocol {
            GroupKind::Classic => timer("heartbeat.interval.ms", Consumer, interval, &[500]),
            GroupKind::Consumer => group_timer("consumer", "heartbeat.interval.ms", interval, 500),
            GroupKind::Share => group_timer("share", "heartbeat.interval.ms", interval, 500),
        },
        _ => None,
    }
}

/// Returns what an operator can do about a wait that no timer ends.
fn remedy(world: &World, obstacle: &Obstacle) -> Option<String> {
    let name = |host: &HostId| marked_name(world, *host);
    Some(match &obstacle.reason {
        Reason::NoQuorum => "Bring back a majority of the controllers.".into(),
        Reason::NoEnsemble => "Bring back a majority of the ZooKeeper servers.".into(),
        Reason::NoBrokers { .. } => "Bring back the brokers.".into(),
        Reason::OnlyReplica { broker } => format!("Bring back broker {broker}."),
        Reason::NoEligibleReplica => "Bring back a replica and run an unclean election, which can lose records.".into(),
        Reason::NoLeader { candidates, needs_all } => {
            format!(
                "Bring back {}. An unclean election would also end the wait, but it can lose records.",
                brokers(candidates, *needs_all)
            )
        }
        Reason::BelowMinIsr { .. } => {
            "Bring back the missing replicas, or risk data loss with a lower `min.insync.replicas`.".into()
        }
        Reason::Cut { .. } | Reason::CutFromController { .. } | Reason::Slow { part: SlowPart::Link(_), .. } => {
            "Heal the link.".into()
        }
        Reason::Slow { host, .. } => format!("Remove the limit from {}.", name(host)),
        Reason::FailedDisk { broker } => format!("Repair the disk, and restart {}.", name(broker)),
        Reason::Frozen { client } => format!("Resume {}.", name(client)),
        Reason::NoTopic { .. } => "Create the topic.".into(),
        Reason::FailingRecord { .. } => "Skip that record, or move it to a dead letter topic.".into(),
        Reason::Down { client } => format!("Restart {}.", name(client)),
        Reason::Bootstrap { .. } => "Add a reachable broker's address to `bootstrap.servers`.".into(),
        Reason::WrongAddress { .. } => "Set `advertised.listeners` to an address that this client can reach.".into(),
        Reason::PausedPartition { client } => format!("Make {} resume the partition.", name(client)),
        Reason::FailedPartition { client } => format!("Fix the cause of the exception, and restart {}.", name(client)),
        Reason::Throttled { .. } => "Raise the quota, or reduce the client's traffic.".into(),
        Reason::NoConsumers if obstacle.causes.has_own_action() => "Fix the error, and then start a consumer.".into(),
        Reason::NoConsumers => "Start a consumer.".into(),
        Reason::TooFewBrokers { .. } => "Add brokers, or lower that setting.".into(),
        Reason::Unassigned => "Start a rebalance, for example by adding a member.".into(),
        _ => return None,
    })
}
