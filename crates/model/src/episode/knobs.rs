//! The settings that a session can be rerun with: their usual values, and what a change costs.

use super::{EpisodeView, Outage};
use crate::activity::STARTUP_PREFIX;
use crate::base::reports::{EpisodeSubject, Setting, SettingOwner};
use crate::base::{SimDuration, SimTime, Sort};
use crate::compare::WhatIf;
use crate::forms::Owner;
use crate::scene::{Role, Scene, acks_label};
use crate::stage::cards::Protocol;
use std::sync::Arc;

/// A change to a topic's config has reached the brokers after this long.
const TOPIC_LEAD: SimDuration = SimDuration::from_secs(1);

const SHORT_SESSION: &str = "A shorter session detects a crash sooner, but a healthy process that freezes for that long, as in a GC pause, is removed too.";

const FREQUENT_CHECKS: &str =
    "More frequent checks shorten the wait, but they add work for the broker or the controller.";

/// The end of each setting's name, its default, and its trade-off. The first match counts.
const TRADE_OFFS: [(&str, i64, &str); 23] = [
    ("broker.session.timeout.ms", 9_000, SHORT_SESSION),
    ("zookeeper.session.timeout.ms", 18_000, SHORT_SESSION),
    ("session.timeout.ms", 45_000, SHORT_SESSION),
    (".heartbeat.interval.ms", 5_000, FREQUENT_HEARTBEATS),
    ("heartbeat.interval.ms", 3_000, FREQUENT_HEARTBEATS),
    (
        "quorum.fetch.timeout.ms",
        2_000,
        "A shorter timeout replaces a dead controller sooner, but a slow link can then start needless elections.",
    ),
    (
        "quorum.election.timeout.ms",
        1_000,
        "A shorter timeout retries sooner after a split vote, but on a slow link, an election can time out before the votes arrive.",
    ),
    (
        "unclean.leader.election.interval.ms",
        300_000,
        "An earlier unclean election ends the outage sooner, but leaves an in-sync replica less time to return with the missing records.",
    ),
    (
        "replica.lag.time.max.ms",
        30_000,
        "A shorter limit removes a stuck follower sooner, but one that's only briefly slow leaves the ISR too.",
    ),
    (
        "min.insync.replicas",
        1,
        "A lower minimum keeps a partition writable with fewer replicas, but one more failure can then lose acknowledged records.",
    ),
    (
        "transaction.timeout.ms",
        60_000,
        "A shorter timeout unblocks consumers sooner, but it also aborts any healthy transaction that takes that long.",
    ),
    ("cleanup.interval.ms", 10_000, FREQUENT_CHECKS),
    (
        "request.timeout.ms",
        30_000,
        "A shorter timeout abandons a dead broker sooner, but requests to a slow one time out and are retried too.",
    ),
    (
        "socket.connection.setup.timeout.ms",
        10_000,
        "A shorter timeout moves on to another broker sooner, but a slow network may never finish connecting.",
    ),
    (
        "metadata.max.age.ms",
        300_000,
        "More frequent refreshes find new partitions and leaders sooner, but every client sends more metadata requests.",
    ),
    ("fetch.max.wait.ms", 500, "A shorter wait delivers records sooner, but in more and smaller fetches."),
    (
        "max.poll.records",
        500,
        "Smaller batches bring the consumer back to `poll` sooner, but they don't make it process records any faster.",
    ),
    (
        "max.poll.interval.ms",
        300_000,
        "A shorter interval keeps a busy member from holding up the group, but that member is removed and its records are processed again.",
    ),
    ("topic.replication.factor", 3, FEWER_REPLICAS),
    ("log.replication.factor", 3, FEWER_REPLICAS),
    (
        "group.initial.rebalance.delay.ms",
        3_000,
        "Without the delay, the first member starts sooner, but each later one starts another rebalance.",
    ),
    ("check.interval.seconds", 300, FREQUENT_CHECKS),
    (
        "acks",
        -1,
        "With `acks=all`, a producer waits for every in-sync replica, so its writes take longer and stall when a follower does.",
    ),
];

const FREQUENT_HEARTBEATS: &str =
    "More frequent heartbeats tell members about a rebalance sooner, but the coordinator has to handle more requests.";

const FEWER_REPLICAS: &str = "With fewer replicas, the internal topic needs fewer brokers, but losing one of them can take its coordinator down.";

const PROTOCOL_TRADE_OFF: &str = "An eager rebalance is often the quickest, but every member stops, so one busy member stalls the whole group. The other protocols only pause the partitions that move.";

/// A setting, and the values to rerun with.
#[derive(Clone, Debug, PartialEq)]
pub struct Knob {
    pub name: String,
    /// The value in this run.
    pub value: String,
    pub choices: Vec<KnobChoice>,
    /// The index of the choice that **Try** uses.
    pub suggestion: Option<usize>,
    pub trade_off: &'static str,
    /// What it takes to rerun with any other number.
    number: Option<(Setting, Owner, SimTime)>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct KnobChoice {
    pub label: String,
    pub hint: &'static str,
    /// `None` for the value in this run.
    pub what_if: Option<WhatIf>,
}

impl Knob {
    /// Returns the knob for an outage's setting, if a rerun can change it.
    pub fn of(setting: &Setting, outage: &Outage, episode: &EpisodeView, scene: &Scene) -> Option<Self> {
        // A topic's config changes before the episode, unless one of the episode's own commands would overwrite it.
        let before = SimTime(episode.entry.key.start.0.saturating_sub(TOPIC_LEAD.0).max(1));
        let overwrites = episode.commands.iter().rfind(|it| it.command.contains(&*setting.name));
        let change_at = overwrites.map_or(before, |it| it.at + TOPIC_LEAD);

        let &(_, default, trade_off) = TRADE_OFFS.iter().find(|(name, ..)| setting.name.ends_with(name))?;
        let topic = outage.sample.first().map(|tp| &*tp.topic);
        let mut knob = Self {
            name: setting.name.clone(),
            value: setting.value_text(),
            choices: Vec::new(),
            suggestion: None,
            trade_off,
            number: Some((setting.clone(), owner(setting.owner, &outage.subject, topic, scene)?, change_at)),
        };

        let mut values = Vec::from_iter(setting.suggestion.into_iter().chain([setting.value, default]));
        values.extend((setting.name.ends_with(".ms") && setting.value == default).then_some(default * 2));
        values.order();
        values.dedup();

        knob.suggestion = values.iter().position(|value| Some(*value) == setting.suggestion);
        knob.choices = values.iter().filter_map(|value| knob.number_choice(*value, default)).collect();
        Some(knob)
    }

    pub fn acks(producer: &Arc<str>, acks: i16) -> Self {
        let choice = |(value, hint): (i16, &'static str)| KnobChoice {
            label: format!("acks={}", acks_label(value)),
            hint,
            what_if: (value != acks).then(|| crate::activity::acks_what_if(producer, acks_label(value))),
        };
        let choices = [(0, "Doesn’t wait at all"), (1, "Waits for the leader"), (-1, "Waits for the whole ISR")];
        Self {
            name: "acks".into(),
            value: acks_label(acks).into(),
            choices: choices.map(choice).into(),
            suggestion: Some(2),
            trade_off: TRADE_OFFS[TRADE_OFFS.len() - 1].2,
            number: None,
        }
    }

    /// Returns the knob for a group's rebalance protocol.
    pub fn protocol(group: &Arc<str>, scene: &Scene) -> Option<Self> {
        let current = Protocol::of(scene.groups.get(group)?)?;
        let choice = |protocol: Protocol| {
            let (name, value) = protocol.deciding_config(current);
            let what_if = WhatIf {
                line: format!("override group {} {}", crate::text::quoted(group), protocol.flags()),
                ..WhatIf::setting(SimTime::ZERO, Owner::Group(group.clone()), name, value)
            };
            KnobChoice {
                label: protocol.label().into(),
                hint: protocol.hint(),
                what_if: (protocol != current).then_some(what_if),
            }
        };
        Some(Self {
            name: "Protocol".into(),
            value: current.label().into(),
            choices: Protocol::available(scene).map(choice).collect(),
            suggestion: None,
            trade_off: PROTOCOL_TRADE_OFF,
            number: None,
        })
    }

    /// Returns the rerun in which a group keeps its protocol, but has static members.
    pub fn static_membership(group: &Arc<str>) -> KnobChoice {
        let what_if = WhatIf::setting(SimTime::ZERO, Owner::Group(group.clone()), "group.instance.id", "MEMBER_NAME");
        KnobChoice { label: "Static membership".into(), hint: "", what_if: Some(what_if) }
    }

    /// Says that a rerun leaves the other clients alone, if the setting belongs to one client.
    pub fn scope(&self) -> Option<String> {
        let (Owner::Producer(name) | Owner::Consumer(name) | Owner::Group(name)) = &self.number.as_ref()?.1 else {
            return None;
        };
        Some(format!("The rerun changes this only for `{name}`."))
    }

    pub fn takes_any_number(&self) -> bool {
        self.number.is_some()
    }

    /// Parses a value that the user typed, such as `6 s` or `6000`.
    pub fn parse_choice(&self, text: &str) -> Option<KnobChoice> {
        let text = text.replace(' ', "").replace("min", "m");
        let duration = || text.parse::<SimDuration>().ok().filter(|_| self.name.ends_with(".ms"));
        let value = text.parse::<u32>().ok().or_else(|| duration()?.as_millis().try_into().ok())?;
        self.number_choice(value.into(), -1)
    }

    fn number_choice(&self, value: i64, default: i64) -> Option<KnobChoice> {
        let (setting, owner, change_at) = self.number.as_ref()?;
        let hint = match (value == setting.value, value == default) {
            (true, true) => "The default, used in this run",
            (true, false) => "Used in this run",
            (false, true) => "The default",
            (false, false) if value < setting.value => "Lower",
            (false, false) => "Higher",
        };

        let text = value.to_string();
        let what_if = |at| WhatIf::setting(at, owner.clone(), &setting.name, &text);
        let what_if = match owner {
            Owner::Topic(_) => what_if(*change_at),
            Owner::Brokers => {
                let names = [&setting.name].into_iter().chain(setting.minimum.iter().filter(|_| value < setting.value));
                let settings = Vec::from_iter(names.map(|name| format!("{name}={value}")));
                WhatIf { line: format!("{STARTUP_PREFIX}{}", settings.join(" --set ")), ..what_if(SimTime::ZERO) }
            }
            _ => what_if(SimTime::ZERO),
        };
        let label = Setting { value, ..setting.clone() }.value_text();
        Some(KnobChoice { label, hint, what_if: (value != setting.value).then_some(what_if) })
    }
}

fn owner(kind: SettingOwner, subject: &EpisodeSubject, topic: Option<&str>, scene: &Scene) -> Option<Owner> {
    let host = if let EpisodeSubject::Host(host) = subject { scene.hosts.get(&host.0) } else { None };
    let name = |role: Role| host.filter(|host| host.role == role).map(|host| host.name.clone());

    match (kind, subject) {
        (SettingOwner::Cluster, _) => Some(Owner::Brokers),
        (SettingOwner::Topic, _) => Some(Owner::Topic(topic?.into())),
        (SettingOwner::Consumer, EpisodeSubject::Group(group) | EpisodeSubject::Member(group, _)) => {
            Some(Owner::Group(group.clone()))
        }
        (SettingOwner::Consumer, _) => name(Role::Consumer).map(Owner::Consumer),
        // A consumer only waits for a producer's setting if that producer has a transaction open.
        (SettingOwner::Producer, _) => {
            let transactional =
                || scene.producers.iter().find(|(_, it)| it.transaction.is_some()).map(|it| it.0.clone());
            name(Role::Producer).or_else(transactional).map(Owner::Producer)
        }
        (SettingOwner::Quota, _) => None,
    }
}
