//! Decides who is on the stage, from the scene, the cast, and the level of detail.

use super::sketch::smoothstep;
use super::{Detail, Moment, Setup};
use crate::base::reports::Situation;
use crate::base::{SimTime, TopicPartition};
use crate::scene::{
    Cell, ClientKnowledge, ConsumerView, GroupView, Health, OUTSIDE, PacketView, Process, ProducerView, Role, Scene,
    StageDetails, Token, is_real_client, is_system_topic,
};
use crate::stage::Selection;
use crate::timeline::TimelineLog;
use crate::tour::Cast;
use std::sync::Arc;

/// Above this many partitions, the picture prefers to unfold one that has records.
const MANY_PARTITIONS: usize = 12;

/// Pictures narrower than this get the phone arrangement. So do slightly wider ones, if they are tall enough for it.
const PHONE_MAX_WIDTH: f64 = 620.0;

/// A client on the stage.
#[derive(Clone, Debug)]
pub(super) struct Client {
    pub(super) name: Arc<str>,
    /// `None` until it starts.
    pub(super) host: Option<u32>,
    pub(super) role: Role,
}

/// The consumers of one group, the processes of one application, or a consumer on its own.
#[derive(Clone, Debug)]
pub(super) struct ClientGroup {
    pub(super) id: Option<Arc<str>>,
    pub(super) members: Vec<Client>,
}

/// A partition on the stage.
#[derive(Clone, Copy, Debug)]
pub(super) struct ShownPartition<'a> {
    pub(super) tp: &'a TopicPartition,
    pub(super) replicas: &'a [i32],
    /// Its leader, or while it has none, its last one or its preferred replica.
    pub(super) primary_broker: i32,
    pub(super) health: Health,
    /// Whether it belongs to an internal topic that only Expert shows. Those are always folded.
    pub(super) is_internal: bool,
}

/// One moment, and everyone who is in its picture.
pub(super) struct View<'a> {
    pub(super) scene: &'a Scene,
    pub(super) situation: &'a Situation,
    pub(super) timeline: Option<&'a TimelineLog>,
    pub(super) in_flight: &'a [PacketView],
    pub(super) now: f64,
    pub(super) setup: &'a Setup,
    /// The setup's cast, plus what the level of detail adds.
    pub(super) cast: Cast,
    pub(super) is_phone: bool,
    /// Whether the picture is so short that its frame has to give way, as on a slide.
    pub(super) is_dense: bool,
    pub(super) details: Option<&'a StageDetails>,
    pub(super) partitions: Vec<ShownPartition<'a>>,
    /// The partition that keeps its log bars when the others are folded.
    pub(super) focus: Option<&'a TopicPartition>,
    /// Whether there is only one partition, which leaves room to explain it.
    pub(super) is_single_partition: bool,
    /// Producers, the registry, and tools.
    pub(super) producers: Vec<Client>,
    pub(super) client_groups: Vec<ClientGroup>,
    /// One second of animation, in simulated microseconds.
    animation_second: f64,
}

impl<'a> View<'a> {
    pub(super) fn new(moment: Moment<'a>, setup: &'a Setup) -> Self {
        let mut cast = setup.cast.clone();
        if setup.detail == Detail::Expert && !cast.from_outside {
            cast.controller = true;
            cast.followers = true;
            cast.coordinator = true;
            cast.metadata = true;
            cast.racks = true;
        }
        cast.controller |= cast.voters;
        cast.coordinator &= !cast.from_outside;
        let scene = moment.scene;
        let partitions = partitions(scene, &cast, setup);
        let user_partitions = || partitions.iter().filter(|it| !it.is_internal);
        let selected = setup.selected.as_ref().and_then(Selection::partition);
        // Records without keys go to one partition at a time, so the first of many may be empty.
        let is_large = user_partitions().count() > MANY_PARTITIONS;
        let has_records = |partition: &&ShownPartition| {
            is_large && scene.foremost_replica(partition.tp).is_some_and(|log| log.leo > 0)
        };
        let busy_topics = busy_topics(scene);
        let busy = || user_partitions().filter(|it| busy_topics.contains(&&*it.tp.topic));
        let written = || busy().find(has_records).or_else(|| busy().next());
        let troubled = || user_partitions().find(|it| matches!(it.health, Health::Offline | Health::BelowMinIsr));
        let focus = user_partitions().find(|it| Some(it.tp) == selected).or_else(written).or_else(troubled);
        let focus = focus.or_else(|| user_partitions().next()).map(|it| it.tp);
        let (producers, client_groups) = clients(scene, &cast);
        Self {
            scene,
            situation: moment.situation,
            timeline: moment.timeline,
            in_flight: moment.in_flight,
            now: moment.now,
            setup,
            is_phone: setup.width < PHONE_MAX_WIDTH + if setup.height < 420.0 { 0.0 } else { 125.0 }
                || setup.width < setup.height * 0.9,
            is_dense: setup.height < 400.0,
            details: moment.details,
            is_single_partition: user_partitions().count() == 1,
            focus,
            partitions,
            producers,
            client_groups,
            cast,
            animation_second: moment.hop.0.max(1) as f64,
        }
    }

    /// The seconds of animation since an event. With reduced motion, every animation is already over.
    pub(super) fn age(&self, at: SimTime) -> f64 {
        if self.setup.has_reduced_motion { f64::MAX } else { (self.now - at.0 as f64) / self.animation_second }
    }

    /// An animation's progress, from 0 to 1.
    pub(super) fn ease(&self, at: Option<SimTime>, seconds: f64) -> f64 {
        at.map_or(1.0, |at| smoothstep(self.age(at).min(seconds) / seconds))
    }

    /// How strong the glow of an election is. It holds, and then fades.
    pub(super) fn glow(&self, at: SimTime) -> f64 {
        1.0 - (((self.now - at.0 as f64) / self.animation_second - 4.0) / 3.0).clamp(0.0, 1.0)
    }

    /// The simulated seconds until a deadline.
    pub(super) fn seconds_to(&self, deadline: SimTime) -> f64 {
        ((deadline.0 as f64 - self.now) / 1e6).max(0.0)
    }

    /// A partition, if it's on the stage.
    pub(super) fn shown_partition(&self, tp: &TopicPartition) -> Option<&ShownPartition<'a>> {
        self.partitions.binary_search_by(|it| it.tp.cmp(tp)).ok().map(|at| &self.partitions[at])
    }

    pub(super) fn token(&self, key: Option<&Arc<str>>) -> Token {
        Token::among(key.map(|key| &**key), &self.scene.keys)
    }

    /// Whether the cluster has little width, and so gets narrow ID strips, bar labels, and gutters.
    pub(super) fn is_small(&self) -> bool {
        self.is_phone || self.setup.width < 800.0 && !self.client_groups.is_empty()
    }

    /// A record, if the scene still has it.
    pub(super) fn cell(&self, tp: &TopicPartition, offset: i64) -> Option<&'a Cell> {
        let older = super::shares::shown_share_group(self, tp).into_iter().flat_map(|(_, share)| &share.cells);
        let removed = self.details.into_iter().flat_map(|it| &it.removed).filter(|it| it.0 == *tp).map(|it| &it.1);
        removed.chain(older).chain(&self.scene.foremost_replica(tp)?.tail).rfind(|cell| cell.offset == offset)
    }

    /// What a record is called. That depends only on the cast, so it never changes during a lesson.
    pub(super) fn record_name<'c>(&self, cell: &'c Cell) -> Option<&'c str> {
        match () {
            () if self.cast.keys => cell.key.as_deref(),
            () if cell.is_tombstone => Some("null"),
            () => cell.text.as_deref(),
        }
    }

    /// The value that a call had when the challenge started, or 0 outside a challenge.
    pub(super) fn baseline(&self, call: &str) -> u64 {
        let entry = self.cast.baselines.iter().find(|(entry, _)| entry == call && self.cast.judged_from.is_some());
        entry.map_or(0, |(_, count)| *count)
    }

    /// Whether a producer's failures are all from before the challenge, and it has had an acknowledgment since.
    pub(super) fn has_recovered(&self, client: &Client) -> bool {
        let Some((knowledge, start)) = self.knowledge(client).zip(self.cast.judged_from) else { return false };
        knowledge.failed_at.is_some_and(|at| at <= start) && knowledge.outbox.iter().any(|it| it.acked > Some(start))
    }

    /// Whether a producer has failed records that still matter.
    pub(super) fn has_failures(&self, client: &Client) -> bool {
        self.producer(client).is_some_and(|it| it.failed > 0) && !self.has_recovered(client)
    }

    /// The groups of the clients on the stage. A program has one card, but it can be in several groups.
    pub(super) fn group_ids(&self) -> Vec<&Arc<str>> {
        let framed = Vec::from_iter(self.client_groups.iter().filter_map(|client_group| client_group.id.as_ref()));
        let programs = Vec::from_iter(self.scene.hosts.values().filter(|host| host.program.is_some()));
        let is_program = |name: &Arc<str>| programs.iter().any(|host| host.name == *name);

        let others = self.scene.groups.iter().filter(|(id, _)| !programs.is_empty() && !framed.contains(id));
        let others = others.filter(|(_, group)| group.members.iter().any(|member| is_program(&member.client)));
        framed.iter().copied().chain(others.map(|(id, _)| id)).collect()
    }

    pub(super) fn group_of(&self, client: &Client) -> Option<&'a GroupView> {
        self.scene.groups.get(self.knowledge(client)?.group.as_ref()?)
    }

    /// Whether comparing a consumer with the others in its group would give away the cause of a problem.
    pub(super) fn hides_progress(&self, client: &Client) -> bool {
        self.cast.from_outside && self.group_of(client).is_some_and(|group| group.members.len() > 2)
    }

    /// Whether a consumer still believes that it has a partition, although the coordinator has moved on.
    pub(super) fn is_stale(&self, client: &Client, tp: &TopicPartition) -> bool {
        let Some((consumer, group)) = self.consumer(client).zip(self.group_of(client)) else { return false };
        let is_taken = !group.is_share() && group.owner(tp).is_some_and(|it| Some(&it.id) != consumer.member.as_ref());
        let is_removed = self.scene.member_of(consumer).is_none();
        group.generation > 0 && !self.uses_assign(client) && consumer.assigned.contains(tp) && (is_removed || is_taken)
    }

    pub(super) fn uses_assign(&self, client: &Client) -> bool {
        self.knowledge(client).is_some_and(|it| it.uses_assign)
    }

    /// Whether the picture has the ISR, epochs, and other details.
    pub(super) fn has_numbers(&self) -> bool {
        self.setup.detail > Detail::Simple && !self.cast.from_outside
    }

    pub(super) fn is_expert(&self) -> bool {
        self.setup.detail == Detail::Expert && !self.cast.from_outside
    }

    /// Whether an author chose the cast, so that the picture is meant to teach one thing.
    pub(super) fn is_guided(&self) -> bool {
        !self.cast.expected.is_empty()
    }

    /// The state of a host's process, as far as the learner may see it.
    pub(super) fn process(&self, host: u32) -> Process {
        match self.scene.hosts.get(&host).filter(|_| !self.cast.from_outside).map_or(Process::Running, |it| it.process)
        {
            Process::Stopped if self.scene.clients.get(&host).is_some_and(|it| it.has_died) => Process::Crashed,
            process => process,
        }
    }

    pub(super) fn broker_host(&self, id: i32) -> Option<u32> {
        self.scene.brokers.get(&id).map(|broker| broker.host)
    }

    pub(super) fn is_broker_up(&self, id: i32) -> bool {
        self.broker_host(id).is_some_and(|host| self.process(host).is_up())
    }

    /// Whether a replica wears the crown. A live broker goes by its own belief, and a dead one keeps the crown until the
    /// controller elects another.
    pub(super) fn leads(&self, tp: &TopicPartition, broker: i32) -> bool {
        let elected = || self.scene.partitions.get(tp).is_some_and(|it| it.leader == Some(broker));
        match self.scene.replicas.get(&(tp.clone(), broker)) {
            _ if self.cast.from_outside => false,
            Some(replica) if self.is_broker_up(broker) && !self.scene.is_starting(broker) => replica.leads,
            _ => elected(),
        }
    }

    pub(super) fn producer(&self, client: &Client) -> Option<&'a ProducerView> {
        self.scene.producers.get(&client.name).filter(|it| Some(it.host) == client.host)
    }

    pub(super) fn consumer(&self, client: &Client) -> Option<&'a ConsumerView> {
        self.scene.consumers.get(&client.name).filter(|it| Some(it.host) == client.host)
    }

    pub(super) fn knowledge(&self, client: &Client) -> Option<&'a ClientKnowledge> {
        self.scene.clients.get(&client.host?)
    }

    pub(super) fn is_share(&self, client_group: &ClientGroup) -> bool {
        client_group.id.as_ref().is_some_and(|id| self.scene.is_share(id))
    }

    /// A consumer's group, if that's a share group.
    pub(super) fn share_group(&self, client: &Client) -> Option<&'a GroupView> {
        self.scene.groups.get(self.consumer(client)?.group.as_ref()?).filter(|group| group.is_share())
    }

    pub(super) fn consumers(&self) -> impl Iterator<Item = &Client> {
        self.client_groups.iter().flat_map(|client_group| &client_group.members)
    }

    /// The partitions that a client is reading, as far as it knows.
    pub(super) fn assigned(&self, client: &Client) -> Vec<&'a TopicPartition> {
        if let Some(consumer) = self.consumer(client) {
            return match consumer.assigned.is_empty() {
                true => consumer.positions.iter().map(|(tp, _)| tp).collect(),
                false => consumer.assigned.iter().collect(),
            };
        }
        // An application's consumers aren't in the scene, but their group knows what they read.
        let members = self.scene.groups.values().flat_map(|group| &group.members);
        let tasks =
            client.host.and_then(|host| self.scene.processes.get(&host)).map(|it| &it.tasks[..]).unwrap_or_default();
        let is_running = client.host.is_some_and(|host| self.process(host).is_up());
        // A restarted instance has no tasks yet, although its old member still owns partitions.
        let is_running = is_running && !(matches!(client.role, Role::Application(_)) && tasks.is_empty());
        let is_sink = |id: &str| tasks.iter().any(|task| id.strip_prefix("connector-consumer-") == Some(&task.label));
        let client_members =
            members.filter(|it| is_running && (is_same_client(&it.client, &client.name) || is_sink(&it.client)));
        client_members.flat_map(|member| &member.assigned).collect()
    }

    /// Like [`Self::assigned`], but a consumer that is down keeps its partitions until the coordinator removes it.
    pub(super) fn held_by(&self, client: &Client) -> Vec<&'a TopicPartition> {
        if client.host.is_none_or(|host| self.process(host).is_up()) {
            return self.assigned(client);
        }

        // A static member keeps its first client ID when another consumer takes its place.
        let members = self.group_of(client).into_iter().flat_map(|group| &group.members);
        let members =
            members.filter(|it| self.scene.consumers.values().all(|live| live.member.as_ref() != Some(&it.id)));
        members.filter(|it| is_same_client(&it.client, &client.name)).flat_map(|it| &it.assigned).collect()
    }

    /// The broker that a client believes is a partition's leader.
    pub(super) fn believed_leader(&self, client: &Client, tp: &TopicPartition) -> Option<i32> {
        let (_, leaders) = self.knowledge(client)?.leaders.iter().find(|(topic, _)| *topic == tp.topic)?;
        leaders.get(tp.partition as usize).copied().filter(|leader| *leader >= 0)
    }
}

pub(super) fn is_written(scene: &Scene, topic: &str) -> bool {
    scene.producers.values().any(|producer| *producer.topic == *topic)
}

/// The topics that get a fair share of the traffic. Picking the busiest one would flip between similar topics.
fn busy_topics(scene: &Scene) -> Vec<&str> {
    let sent = |producer: &ProducerView| producer.acked + producer.pending + producer.failed;
    let max_sent = scene.producers.values().map(sent).max().unwrap_or(0);
    scene
        .producers
        .values()
        .filter(|producer| sent(producer) >= max_sent / 10)
        .map(|producer| &*producer.topic)
        .collect()
}

/// Whether a `client.id` belongs to a process. Streams and Connect add suffixes to the process's name.
pub(super) fn is_same_client(id: &str, process: &str) -> bool {
    id.strip_prefix(process).is_some_and(|rest| rest.is_empty() || rest.starts_with("-Stream") || rest == "-consumer")
}

fn partitions<'a>(scene: &'a Scene, cast: &Cast, setup: &Setup) -> Vec<ShownPartition<'a>> {
    let selected = setup.selected.as_ref().and_then(Selection::partition);
    let mut shown = Vec::new();
    // The partitions are sorted, so what depends on the topic is looked up once for each.
    let mut topic: Option<(&str, bool, i32)> = None;
    for (tp, view) in &scene.partitions {
        let (_, is_internal, min_isr) = *match &mut topic {
            Some(known) if known.0 == &*tp.topic => known,
            other => {
                let min_isr = scene.topics.get(&tp.topic).map_or(1, |it| it.min_isr);
                other.insert((&tp.topic, is_system_topic(&tp.topic) || scene.is_application_topic(&tp.topic), min_isr))
            }
        };
        let is_wanted = cast.partitions.contains(tp) || selected == Some(tp) && cast.expected.is_empty();
        let is_hidden = cast.hidden.contains(&tp.topic) || cast.partitions.iter().any(|it| it.topic == tp.topic);
        if is_internal && cast.from_outside {
            continue;
        }
        if is_wanted || !is_hidden && (!is_internal || setup.detail == Detail::Expert) {
            let health = view.health(min_isr.min(view.replicas.len() as i32));
            shown.push(ShownPartition {
                tp,
                replicas: &view.replicas,
                primary_broker: view
                    .leader
                    .or(view.last_known_elr.first().or(view.replicas.first()).copied())
                    .unwrap_or(-1),
                health: if cast.from_outside { Health::Whole } else { health },
                is_internal: is_internal && !is_wanted,
            });
        }
    }
    shown
}

fn clients(scene: &Scene, cast: &Cast) -> (Vec<Client>, Vec<ClientGroup>) {
    let mut clients: Vec<(Client, Option<Arc<str>>)> = Vec::new();
    for actor in &cast.expected {
        let role = if actor.reads { Role::Consumer } else { Role::Producer };
        clients.push((Client { name: actor.name.clone(), host: None, role }, actor.group.clone()));
    }
    for (host, view) in &scene.hosts {
        let is_gone =
            view.role == Role::Tool && (!view.process.is_up() || &*view.name == OUTSIDE && !is_real_client(*host));
        if view.role.is_server() || is_gone || cast.hidden.contains(&view.name) {
            continue;
        }
        let application = scene.processes.get(host).map(|report| report.application.clone());
        let consumer = scene.consumers.get(&view.name).map(|it| it.group.clone());
        let remembered = || scene.clients.get(host).and_then(|it| it.group.clone());
        let group = application.or_else(|| consumer.unwrap_or_else(remembered));
        let client = Client { name: view.name.clone(), host: Some(*host), role: view.role };
        match clients.iter_mut().find(|(known, _)| known.name == view.name && view.role != Role::Tool) {
            Some(known) => *known = (client, group.or(known.1.take().filter(|_| !view.process.is_up()))),
            None => clients.push((client, group)),
        }
    }
    let (mut producers, mut client_groups) = (Vec::new(), Vec::<ClientGroup>::new());
    for (client, id) in clients {
        match client_groups.iter_mut().find(|client_group| id.is_some() && client_group.id == id) {
            _ if !client.role.reads() => producers.push(client),
            Some(client_group) => client_group.members.push(client),
            None => client_groups.push(ClientGroup { id, members: vec![client] }),
        }
    }
    (producers, client_groups)
}
