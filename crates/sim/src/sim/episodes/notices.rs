//! Explains whatever is waiting, idle, or dead now: a cluster without a controller, a broker that is missing or leads
//! nothing, a partition without a leader, a rebalance, a member without partitions, and a client that has exited.

use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason};
use super::origins::{Causes, Origin, Roles};
use super::roster::Roster;
use super::wording::{capitalized_name, describe};
use super::{Client, MIN_RECORD_WAIT};
use crate::base::format::{count, format_config_duration};
use crate::base::reports::{EpisodeSubject, Notice, NoticeKind, Setting, SettingOwner};
use crate::base::{HostId, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::broker::{Broker, BrokerProcess};
use crate::check::stranded_records;
use crate::client::{Consumer, Producer, Reads, WaitingReads, WaitingWrites};
use crate::controller::ControllerWaits;
use crate::machine::{qualified, qualified_partition};
use crate::sim::World;
use crate::sim::host::Node;

/// Only this many partitions without a leader get a notice.
const MAX_PARTITIONS: usize = 8;

/// With fewer records in a topic, a partition can be empty just because of batching.
const MIN_SKEWED_RECORDS: i64 = 500;

/// A consumer is only lagging if its waiting records will take this long.
const MIN_BACKLOG_TIME: SimDuration = SimDuration::from_secs(10);

/// A notice without its subject, and the commands that are to blame.
struct Explanation {
    kind: NoticeKind,
    text: String,
    deadline: Option<SimTime>,
    setting: Option<Setting>,
    remedy: Option<String>,
    causes: Causes,
}

/// What a broker does for the user's topics.
#[derive(Clone, Copy, Default)]
struct Duties {
    leads: bool,
    is_preferred: bool,
    /// Whether it's in sync in a partition whose preferred leader it is.
    could_lead: bool,
    /// One of those partitions.
    example: Option<usize>,
}

pub(super) fn find(world: &World) -> Vec<(Notice, Causes)> {
    let inquiry = Inquiry::new(world, &world.episodes.origins);
    let mut notices = Vec::new();
    let mut add = |subject: EpisodeSubject, name: &str, explanation: Option<Explanation>| {
        notices.extend(explanation.map(|it| it.about(subject, name)));
    };

    for cluster in world.clusters() {
        add(EpisodeSubject::Quorum, "the cluster", inquiry.controller(cluster).err().map(|it| inquiry.waiting(&it)));
    }

    let partitions = world.episodes.origins.partitions.iter();
    let leaderless = partitions.filter(|(tp, roles)| roles.leader.is_none() && !is_internal(world, tp));
    for (tp, _) in leaderless.take(MAX_PARTITIONS) {
        let obstacle = inquiry.leader_obstacle(tp);
        add(EpisodeSubject::Partition(tp.clone()), &tp.to_string(), obstacle.map(|it| inquiry.waiting(&it)));
    }

    let roster = Roster::of(world);
    for client in world.episodes.clients.keys() {
        let (Client::Group(group), readers) = (client, roster.readers(client)) else { continue };
        let Some(info) = readers.info(&inquiry) else { continue };

        let rebalance = inquiry.rebalance_obstacle(&readers, info).filter(|it| !it.reason.is_brief());
        add(EpisodeSubject::Group(group.clone()), &format!("group {group}"), rebalance.map(|it| inquiry.waiting(&it)));
        for member in info.members.iter().filter(|member| !member.awaits_join) {
            let obstacle = inquiry.member_obstacle(&readers, info, member);
            let session = obstacle.filter(|it| matches!(it.reason, Reason::MemberSession { .. }));
            let session = session.or_else(|| inquiry.late_heartbeat(readers.consumer_of(member)?, member));
            let name = super::member_program(world, &member.id).unwrap_or_else(|| member.client.clone());
            let subject = EpisodeSubject::Member(group.clone(), name);
            add(subject, &format!("group {group}"), session.map(|it| inquiry.waiting(&it)));
        }
    }

    let duties = duties(world);
    for (id, host) in world.hosts() {
        let explanation = match &host.node {
            Node::Server(server) if server.broker_listener().is_some() => {
                let halted = || inquiry.own_exit(id).filter(|_| server.has_halted());
                inquiry
                    .missing_broker(id)
                    .or_else(halted)
                    .or_else(|| inquiry.dead_broker(id, server.id()).filter(|_| duties.contains_key(&server.id())))
                    .or_else(|| inquiry.idle_broker(id, server.broker()?, &duties))
            }
            Node::Consumer(consumer) if world.is_working(id) => inquiry.idle_consumer(id, consumer, &roster),
            Node::Producer(producer) if world.is_working(id) => {
                inquiry.failing_producer(id, producer).or_else(|| inquiry.unaware_producer(id, producer))
            }
            Node::Consumer(_) if !host.is_running => inquiry.own_exit(id),
            _ => None,
        };
        add(EpisodeSubject::Host(id), &host.name, explanation);
    }
    notices
}

/// Explains the acknowledged records that are missing, but don't count as lost yet.
pub(super) fn stranded(world: &World) -> Option<Notice> {
    let records = Some(stranded_records(world.guarantee_state(), None)).filter(|records| *records > 0)?;
    let text = format!(
        "A new leader is missing {}. A record only counts as lost once no replica has it.",
        count(records as i64, "acknowledged record")
    );
    Some(plain(NoticeKind::Waiting, text).about(EpisodeSubject::Quorum, "the cluster").0)
}

/// Like [`find`], but only for the processes that are waiting for a periodic timer. That's much cheaper.
pub(super) fn find_periodic(world: &World) -> Vec<(Notice, Causes)> {
    let (inquiry, duties) = (Inquiry::new(world, &world.episodes.origins), duties(world));
    let working = world.hosts().filter(|(id, _)| world.is_working(*id));
    let notices = working.filter_map(|(id, host)| {
        let explanation = match &host.node {
            Node::Server(server) => {
                inquiry.idle_broker(id, server.broker()?, &duties).filter(|_| inquiry.silence(id).is_none())
            }
            Node::Consumer(consumer) => inquiry.unaware_consumer(id, consumer),
            Node::Producer(producer) => inquiry.unaware_producer(id, producer),
            _ => None,
        };
        Some(explanation.filter(|it| it.deadline.is_some())?.about(EpisodeSubject::Host(id), &host.name))
    });
    notices.collect()
}

fn is_internal(world: &World, tp: &TopicPartition) -> bool {
    world.split_name(&tp.topic).1.starts_with("__")
}

/// Returns the duties of each broker that has any.
fn duties(world: &World) -> SortedMap<i32, Duties> {
    let mut duties: SortedMap<i32, Duties> = SortedMap::new();
    let partitions = world.episodes.origins.partitions.iter().enumerate();
    for (index, (_, roles)) in partitions.filter(|(_, (tp, _))| !is_internal(world, tp)) {
        for (rank, id) in roles.replicas().iter().enumerate() {
            let broker = duties.entry(*id).or_default();
            broker.leads |= roles.leader == Some(*id);
            broker.is_preferred |= rank == 0;
            broker.could_lead |= rank == 0 && roles.isr().contains(id);
            broker.example = broker.example.or((rank == 0).then_some(index));
        }
    }
    duties
}

fn plain(kind: NoticeKind, text: impl Into<String>) -> Explanation {
    Explanation { kind, text: text.into(), deadline: None, setting: None, remedy: None, causes: Causes::default() }
}

impl Explanation {
    fn about(self, subject: EpisodeSubject, name: &str) -> (Notice, Causes) {
        let Self { kind, text, deadline, setting, remedy, causes } = self;
        (Notice { kind, subject, name: name.into(), text, deadline, setting, remedy }, causes)
    }

    fn until(self, deadline: SimTime, (name, owner): (&str, SettingOwner), value: u64) -> Self {
        Self { deadline: Some(deadline), setting: Some(Setting::new(name, owner, value as i64)), ..self }
    }

    /// Suggests a value for its setting, if that's lower than the current one.
    fn suggesting(mut self, value: i64) -> Self {
        if let Some(setting) = self.setting.as_mut().filter(|setting| value < setting.value) {
            setting.suggestion = Some(value);
        }
        self
    }
}

impl Inquiry<'_> {
    fn waiting(&self, obstacle: &Obstacle) -> Explanation {
        let wait = describe(self.world, obstacle, self.now, None);
        Explanation {
            kind: NoticeKind::Waiting,
            text: wait.text,
            deadline: wait.deadline,
            setting: wait.setting,
            remedy: wait.remedy,
            causes: obstacle.causes.clone(),
        }
    }

    fn own_exit(&self, host: HostId) -> Option<Explanation> {
        let causes = self.why_stopped(host);
        let (_, error) = self.world.episodes.errors.get(&host).filter(|_| causes.has_own_action())?;
        let text = format!("It exited after an error: {}.", error.trim_end_matches('.'));
        Some(Explanation { causes, ..plain(NoticeKind::Exited, text) })
    }

    /// Explains a broker that hasn't been fenced although it's gone, or that can't get back into service.
    fn missing_broker(&self, host: HostId) -> Option<Explanation> {
        if let Err(obstacle) = self.controller(self.world.cluster_of(host))
            && matches!(obstacle.reason, Reason::ControllerSession { broker, .. } if broker == host)
        {
            return Some(self.waiting(&obstacle));
        }

        let obstacle = self.broker_obstacle(host)?;
        let has_session = matches!(obstacle.reason, Reason::BrokerSession { .. } | Reason::ZooKeeperSession { .. });
        let is_registered = self.world.episodes.decisions.state(super::decisions::State::OutOfService(host)).is_none();
        (self.world.is_working(host) || has_session || is_registered).then(|| self.waiting(&obstacle))
    }

    /// Explains a broker that is down and no longer in service.
    fn dead_broker(&self, host: HostId, id: i32) -> Option<Explanation> {
        if self.world.is_running(host) {
            return None;
        }
        let name = capitalized_name(self.world, host);
        let text = format!("{name} is down, and Kafka doesn't rebuild that broker's replicas elsewhere.");

        // A reassignment copies from the leader.
        let mut partitions = self.origins.partitions.values().filter(|roles| roles.replicas().contains(&id));
        let remedy = match partitions.all(|roles| roles.leader.is_some()) {
            true => "Start the broker, or move its replicas with `kafka-reassign-partitions.sh`.",
            false => "Start the broker.",
        };
        let (remedy, causes) = (Some(remedy.into()), self.why_stopped(host));
        Some(Explanation { causes, remedy, ..plain(NoticeKind::Idle, text) })
    }

    fn idle_broker(&self, host: HostId, broker: &Broker, duties: &SortedMap<i32, Duties>) -> Option<Explanation> {
        let cluster = self.world.cluster_of(host);
        let is_in_cluster =
            |id: &i32| self.world.host_of_node(*id).is_some_and(|it| self.world.cluster_of(it) == cluster);
        if !self.world.is_working(host)
            || broker.process() != BrokerProcess::Running
            || !duties.keys().any(is_in_cluster)
        {
            return None;
        }

        let idle = |text| plain(NoticeKind::Idle, text);
        let Some(duties) = duties.get(&broker.id()) else {
            let remedy = Some("Use `kafka-reassign-partitions.sh` to move replicas to it.".into());
            return Some(Explanation {
                remedy,
                ..idle("It has no replicas of your topics, and Kafka never moves any automatically.")
            });
        };
        let is_ineligible = |roles: &Roles| {
            roles.leader.is_none()
                && roles.out_of_sync().any(|id| id == broker.id())
                && !roles.registration.elr.contains(&broker.id())
        };
        if duties.leads {
            return None;
        } else if let Some((tp, _)) = self.origins.partitions.iter().find(|(_, roles)| is_ineligible(roles)) {
            return Some(plain(NoticeKind::Idle, format!("It isn't in sync, so it can't safely lead `{tp}`.")));
        } else if !duties.is_preferred {
            return Some(idle("It leads none of your partitions, and isn't the preferred leader of any."));
        }

        let example = duties.example.and_then(|index| self.origins.partitions.keys().nth(index));
        if let Some(tp) = example.filter(|tp| self.origins.partitions.get(*tp).is_some_and(|it| it.is_moving)) {
            let text = format!("It can't lead `{tp}` until that partition's reassignment is done.");
            let remedy = Some("If the reassignment is throttled, raise the throttle.".into());
            let causes = self.origin(Origin::Reassignment(tp.clone()));
            return Some(Explanation { causes, remedy, ..plain(NoticeKind::Idle, text) });
        }

        let causes = example.map(|tp| self.origin(Origin::Leader(tp.clone()))).unwrap_or_default();
        if !duties.could_lead {
            return Some(Explanation { causes, ..idle("It has to catch up and rejoin the ISRs before it can lead.") });
        }

        let remedy = Some("Run `kafka-leader-election.sh` to trigger one now.".into());
        let waiting = Explanation {
            causes,
            remedy,
            ..idle("It's in sync, but it leads nothing until the next preferred leader election.")
        };
        let controller = self.controller(cluster).ok().and_then(|host| self.quorum_controller_on(host));
        Some(match controller.and_then(|it| ControllerWaits(it).preferred_election()) {
            Some((at, interval)) => {
                let setting = ("leader.imbalance.check.interval.seconds", SettingOwner::Cluster);
                waiting.until(at, setting, interval.as_millis() / 1_000).suggesting(10)
            }
            None => waiting,
        })
    }

    fn idle_consumer(&self, host: HostId, consumer: &Consumer, roster: &Roster<'_>) -> Option<Explanation> {
        if let Some(overworked) = self.overworked_consumer(host, consumer) {
            return Some(overworked);
        }

        // A member can keep reading without its coordinator, but it can't commit or rebalance.
        let path = self.coordinator_path(host, consumer, true);
        if let Some(obstacle) = path.filter(|it| it.is_certain && !it.reason.is_brief()) {
            return Some(Explanation { kind: NoticeKind::Uncoordinated, ..self.waiting(&obstacle) });
        }

        let group = self.group_of(host, consumer);
        if let Reads::All(_) | Reads::Partitions(_) = consumer.reads()
            && self.world.episodes.failed_commits.contains(&host)
            && self.world.group(group.as_deref()?).is_some_and(|info| !info.members.is_empty())
        {
            let text =
                "It assigns its own partitions, so the coordinator rejects its commits while the group has members.";
            let remedy = Some("Give it a different `group.id`.".into());
            return Some(Explanation { remedy, ..plain(NoticeKind::Uncoordinated, text) });
        }

        if let Some(unaware) = self.unaware_consumer(host, consumer) {
            return Some(unaware);
        } else if !consumer.is_settled(self.now) {
            return None;
        } else if !consumer.assigned().is_empty() {
            return self.starved_consumer(host, consumer).or_else(|| self.lagging_consumer(host, consumer));
        }
        let group = group?;
        let info = self.world.group(&group).filter(|info| info.state == "Stable")?;
        let topics = self.topics_of(host, consumer);
        let counts = || topics.iter().map(|topic| self.partition_count(topic));
        let total: usize = counts().sum();

        // Only the members that subscribe to the same topics compete with it.
        let client = Client::Group(group);
        let readers = roster.readers(&client);
        let competes = |(other, it): (HostId, &Consumer)| !self.topics_of(other, it).is_disjoint(&topics);
        let members = info.members.iter().filter(|member| readers.consumer_of(member).is_none_or(competes)).count();
        let largest = counts().max().unwrap_or(0);
        let [total_text, members_text] = [count(total as i64, "partition"), count(members as i64, "member")];

        let idle = |text: String| plain(NoticeKind::Idle, text);
        Some(if total == 0 {
            idle("It has no partitions, because none of its topics exists.".into())
        } else if total < members {
            idle(format!("The group has {members_text} for {total_text}, and a partition has only one owner."))
        } else if info.protocol.as_deref() == Some("range") && largest < members {
            let text = format!(
                "The range assignor divides each topic separately, and none has enough partitions for {members_text}."
            );
            Explanation {
                remedy: Some(format!(
                    "The round-robin and sticky assignors would spread all {total_text} across the members."
                )),
                ..idle(text)
            }
        } else if members == 1 {
            // Its assignment is on the way.
            return None;
        } else {
            idle(format!("The {} assignor gave every partition to the other members.", info.protocol?))
        })
    }

    /// Explains a consumer that will miss its poll deadline, or that has missed it and hasn't polled since.
    fn overworked_consumer(&self, host: HostId, consumer: &Consumer) -> Option<Explanation> {
        let overworked = |text: &str| Explanation {
            remedy: Some("Lower `max.poll.records`, or raise `max.poll.interval.ms`.".into()),
            ..plain(NoticeKind::Overworked, text)
        };
        if let Some(countdown) = consumer.poll_timeout_countdown() {
            let text = "It won't finish its records in time, so it will leave the group.";
            let setting = ("max.poll.interval.ms", SettingOwner::Consumer);
            return Some(overworked(text).until(countdown.until, setting, countdown.span().as_millis()));
        }

        let causes = self.origin(Origin::Membership(host));
        let has_left = consumer.membership().is_none() && !consumer.assigned().is_empty();
        let text = "It missed its poll deadline and left the group. It will rejoin once it finishes its records.";
        (has_left && causes.overlaps(&self.origin(Origin::Workload(host))))
            .then(|| Explanation { causes, ..overworked(text) })
    }

    /// Explains a consumer that isn't stalled, but needs a long time for the records that are waiting for it.
    fn lagging_consumer(&self, host: HostId, consumer: &Consumer) -> Option<Explanation> {
        let prefix = self.world.prefix(self.world.cluster_of(host));
        let unpolled = consumer.assigned().into_iter().filter_map(|local| {
            let tp = qualified_partition(prefix, &local);
            let log = self.world.replica(self.registration(&tp)?.leader, &tp)?;
            u64::try_from(log.high_watermark() - consumer.position(&local)?).ok()
        });
        let records = unpolled.sum::<u64>() + WaitingReads(consumer).unfinished() as u64;

        let work = consumer.config().application.work;
        let text = format!(
            "It has {}, and each takes {}.",
            count((records * self.world.traffic_scale()) as i64, "unprocessed record"),
            format_config_duration(SimDuration(work.0 / self.world.traffic_scale()))
        );
        let remedy = Some("Speed up its processing, or spread its partitions over more members.".into());
        let causes = self.origin(Origin::Workload(host));
        (records > 1 && work * records >= MIN_BACKLOG_TIME).then(|| Explanation {
            causes,
            remedy,
            ..plain(NoticeKind::Lagging, text)
        })
    }

    /// Explains a consumer whose partitions are empty, although plenty of records have gone to the others.
    fn starved_consumer(&self, host: HostId, consumer: &Consumer) -> Option<Explanation> {
        let end = |tp: &TopicPartition| Some(self.world.replica(self.registration(tp)?.leader, tp)?.log_end_offset());
        let prefix = self.world.prefix(self.world.cluster_of(host));
        if consumer.assigned().iter().any(|tp| end(&qualified_partition(prefix, tp)) != Some(0)) {
            return None;
        }

        let topic = qualified(prefix, &consumer.assigned().first()?.topic);
        let records: i64 = self.partitions(topic.clone()).filter_map(|tp| end(&tp)).sum();
        let text = format!(
            "Its partitions are empty, because producers have sent every record in `{topic}` to other partitions."
        );
        let remedy =
            Some("Records with the same key go to the same partition, so check how many keys there are.".into());
        (records >= MIN_SKEWED_RECORDS).then(|| Explanation { remedy, ..plain(NoticeKind::Idle, text) })
    }

    fn failing_producer(&self, host: HostId, producer: &Producer) -> Option<Explanation> {
        let failing = |text: String| plain(NoticeKind::Failing, text);
        let topic = qualified(self.world.prefix(self.world.cluster_of(host)), producer.topic());

        // Without partitions, the producer has no stall that would report this.
        let is_blocked =
            WaitingWrites(producer).oldest().is_some_and(|(since, _)| self.now.since(since) >= MIN_RECORD_WAIT);
        if is_blocked && self.partition_count(&topic) == 0 {
            return Some(match self.bootstrap_obstacle(host) {
                Some(obstacle) => Explanation { kind: NoticeKind::Failing, ..self.waiting(&obstacle) },
                None => {
                    failing(format!("`{topic}` doesn't exist, so each send waits for `max.block.ms` and then fails."))
                }
            });
        }

        let error = producer.last_error().filter(|_| self.origins.failed_sends.contains_key(&host))?;
        Some(failing(format!("Its latest records failed: {}.", error.trim_end_matches('.'))))
    }

    fn unaware_consumer(&self, host: HostId, consumer: &Consumer) -> Option<Explanation> {
        let mut last_partitions = self.topics_of(host, consumer).into_iter().filter_map(|topic| {
            let index = self.partition_count(&topic).checked_sub(1)?;
            Some(TopicPartition::new(topic, index as i32))
        });
        let unknown = last_partitions.find(|tp| !WaitingReads(consumer).knows(&self.world.split_partition(tp).1))?;

        let has_started = consumer.delivered() > 0 || consumer.is_settled(self.now);
        let refresh = (WaitingReads(consumer).next_metadata_refresh(), consumer.config().common.metadata_max_age);
        has_started.then(|| self.unaware(&unknown, refresh, SettingOwner::Consumer))
    }

    fn unaware_producer(&self, host: HostId, producer: &Producer) -> Option<Explanation> {
        let known = WaitingWrites(producer).known_partitions(producer.topic()).filter(|known| *known > 0)?;
        let prefix = self.world.prefix(self.world.cluster_of(host));
        let tp = qualified_partition(prefix, &TopicPartition::new(producer.topic(), known as i32));
        let refresh = (WaitingWrites(producer).next_metadata_refresh(), producer.config().common.metadata_max_age);
        (known < self.partition_count(&tp.topic)).then(|| self.unaware(&tp, refresh, SettingOwner::Producer))
    }

    fn unaware(
        &self,
        tp: &TopicPartition,
        (refresh_at, age): (SimTime, SimDuration),
        owner: SettingOwner,
    ) -> Explanation {
        let text = format!("It doesn't know about `{tp}` yet, and won't until it refreshes its metadata.");
        let unaware = Explanation { causes: self.why_added(tp), ..plain(NoticeKind::Unaware, text) };
        unaware.until(refresh_at, ("metadata.max.age.ms", owner), age.as_millis()).suggesting(10_000)
    }
}
