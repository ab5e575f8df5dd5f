//! MirrorMaker's clients. Each talks to one of the two clusters, and its facts are told under that cluster's names.

use super::config::Replicas;
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, TopicPartition, earlier};
use crate::client::admin::{Admin, AdminClient, AdminConfig, NewTopic, Step, Stop};
use crate::client::process::{self, Client};
use crate::client::{
    Call, Consumer, ConsumerConfig, ConsumerRecord, Producer, ProducerConfig, ProducerRecord, Reads, SeekTo,
};
use crate::machine::{Ctx, Input, qualified, qualified_partition};
use crate::wire::records::Record;
use std::sync::Arc;

/// How long an admin client waits after a job has failed.
const RETRY_BACKOFF: SimDuration = SimDuration::from_secs(1);

/// `ListOffsets` for a log's end.
const LATEST: i64 = -1;

/// Offsets by partition.
pub(super) type Offsets = SortedMap<TopicPartition, i64>;

/// A cluster, as a MirrorMaker knows it.
#[derive(Clone, Debug)]
pub struct Site {
    /// What `clusters` calls it.
    pub alias: String,
    /// Its bootstrap servers.
    pub servers: Vec<Endpoint>,
    /// How many brokers it has.
    pub brokers: usize,
    /// What stands in front of its names in the trace.
    pub prefix: Option<Arc<str>>,
}

impl Site {
    /// What the trace calls one of its topics.
    pub(super) fn name(&self, topic: &str) -> Arc<str> {
        qualified(self.prefix.as_deref(), topic)
    }

    /// What the trace calls one of its partitions.
    pub(super) fn partition(&self, tp: &TopicPartition) -> TopicPartition {
        qualified_partition(self.prefix.as_deref(), tp)
    }

    /// A compacted topic on it.
    pub(super) fn log(&self, name: String, partitions: i32, replicas: Replicas) -> NewTopic {
        NewTopic {
            name,
            partitions: Some(partitions),
            replication_factor: Some(replicas.on(self.brokers)),
            assignments: Vec::new(),
            configs: vec![("cleanup.policy".into(), "compact".into())],
        }
    }
}

/// A client of one cluster.
#[derive(Clone, Debug)]
pub(super) struct At<C> {
    prefix: Option<Arc<str>>,
    pub(super) client: C,
}

impl<C: Client> At<C> {
    fn start(site: &Site, client: C, ctx: &mut Ctx<'_>) -> Self {
        let mut started = Self { prefix: site.prefix.clone(), client };
        started.give(&Input::Started, ctx);
        started
    }

    fn with<T>(&mut self, ctx: &mut Ctx<'_>, act: impl FnOnce(&mut C, &mut Ctx<'_>) -> T) -> T {
        let result = ctx.in_cluster(self.prefix.as_deref(), |ctx| act(&mut self.client, ctx));
        ctx.stay();
        result
    }

    /// Gives it an input, if that concerns it.
    pub(super) fn give(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.with(ctx, |client, ctx| process::give(&mut [client], input, ctx));
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.client.next_deadline()
    }
}

/// A producer.
pub(super) type Writer = At<Producer>;

impl Writer {
    pub(super) fn new(site: &Site, id: &str, config: &ProducerConfig, ctx: &mut Ctx<'_>) -> Self {
        Self::start(site, Producer::new(id, "", config.clone(), None, site.servers.clone()), ctx)
    }

    /// The same for a task that asks what becomes of its records.
    pub(super) fn reporting(self) -> Self {
        Self { client: self.client.reporting(), ..self }
    }

    /// Sends a record. One without a timestamp gets the present.
    ///
    /// # Errors
    /// Why the producer refuses it at once.
    pub(super) fn send(&mut self, record: ProducerRecord, ctx: &mut Ctx<'_>) -> Result<(), String> {
        self.with(ctx, |producer, ctx| producer.send(record, ctx)).map_err(|error| error.0)
    }

    /// Sends a record of MirrorMaker's own. If that fails, Kafka logs it and goes on: the next one replaces it.
    pub(super) fn append(&mut self, topic: &str, record: Record, ctx: &mut Ctx<'_>) {
        let record = ProducerRecord { topic: Some(topic.into()), record, ..ProducerRecord::default() };
        self.send(record, ctx).ok();
    }

    /// Whether all that it was given is acknowledged or given up.
    pub(super) fn is_idle(&self) -> bool {
        self.client.pending() == 0
    }
}

/// A consumer that a task can replace with another.
#[derive(Clone, Debug, Default)]
pub(super) struct Reader {
    open: Option<At<Consumer>>,
    closing: Vec<At<Consumer>>,
}

impl Reader {
    /// Reads these partitions from now on, each from an offset or else from its beginning.
    pub(super) fn assign(
        &mut self,
        (site, id, config): (&Site, &str, &ConsumerConfig),
        partitions: Vec<(TopicPartition, Option<i64>)>,
        ctx: &mut Ctx<'_>,
    ) {
        self.close(ctx);
        if partitions.is_empty() {
            return;
        }
        let reads = Reads::Partitions(partitions.iter().map(|(tp, _)| tp.clone()).collect());
        let consumer = Consumer::new(id, reads, config.clone(), site.servers.clone()).reading(usize::MAX, true);
        let mut consumer = At::start(site, consumer, ctx);
        for (tp, offset) in partitions {
            if let Some(offset) = offset {
                let seek = Call::Seek(tp, SeekTo::Offset(offset));
                consumer.with(ctx, |consumer, ctx| consumer.call(seek, ctx)).expect("it is assigned");
            }
        }
        self.open = Some(consumer);
    }

    /// Reads the partitions of one of MirrorMaker's own topics from their beginnings.
    pub(super) fn replay(&mut self, site: &Site, id: &str, partitions: Vec<TopicPartition>, ctx: &mut Ctx<'_>) {
        let partitions = partitions.into_iter().map(|tp| (tp, None)).collect();
        self.assign((site, id, &super::config::consumer()), partitions, ctx);
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(mut consumer) = self.open.take() {
            consumer.with(ctx, Consumer::close);
            self.closing.push(consumer);
        }
    }

    /// Gives it an input, and returns what it has read.
    pub(super) fn give(&mut self, input: &Input, ctx: &mut Ctx<'_>) -> Vec<ConsumerRecord> {
        self.closing.retain(|consumer| !consumer.client.has_ended());
        self.closing.iter_mut().chain(&mut self.open).for_each(|consumer| consumer.give(input, ctx));
        self.open.as_mut().map(|consumer| consumer.client.take_records()).unwrap_or_default()
    }

    /// Whether it has read up to these offsets.
    pub(super) fn has_reached(&self, ends: &Offsets) -> bool {
        let positions = self.open.as_ref().map(|consumer| consumer.client.positions()).unwrap_or_default();
        ends.iter().all(|(tp, end)| positions.iter().any(|(of, position)| of == tp && position >= end))
    }

    /// The exception that has ended its consumer, if one has.
    pub(super) fn failure(&self) -> Option<&str> {
        self.open.as_ref().filter(|consumer| consumer.client.is_closing())?.client.last_error()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.closing.iter().chain(&self.open).map(At::next_deadline).fold(None, earlier)
    }
}

/// An admin client that does one job after another, and tries each until it works.
#[derive(Clone, Debug)]
pub(super) struct Jobs {
    admin: At<AdminClient>,
    /// When it tries again, after a failure.
    retries_at: Option<SimTime>,
    /// Why the last try failed.
    pub(super) trouble: Option<String>,
}

impl Jobs {
    pub(super) fn new(site: &Site, id: String, ctx: &mut Ctx<'_>) -> Self {
        let admin = AdminClient::new(AdminConfig::new(id, site.servers.clone()));
        Self { admin: At::start(site, admin, ctx), retries_at: None, trouble: None }
    }

    pub(super) fn give(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.admin.give(input, ctx);
        self.retries_at = self.retries_at.filter(|at| *at > ctx.now());
    }

    /// Goes on with a job, and returns its result once it has one. Until then it must be given the same job.
    pub(super) fn run<T>(&mut self, ctx: &mut Ctx<'_>, job: impl FnOnce(&mut Admin<'_, '_>) -> Step<T>) -> Option<T> {
        if self.retries_at.is_some() || !self.admin.client.has_news() {
            return None;
        }
        let result = match self.admin.with(ctx, |admin, ctx| admin.pass(ctx, job)) {
            Ok(result) => Ok(result),
            Err(Stop::Failed(thrown)) => Err(thrown.message().to_owned()),
            Err(Stop::Pending | Stop::Exit(_)) => return None,
        };
        self.admin.client.finish();
        self.trouble = result.as_ref().err().cloned();
        self.retries_at = result.is_err().then(|| ctx.after(RETRY_BACKOFF));
        result.ok()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.admin.next_deadline(), self.retries_at)
    }
}

/// Creates a topic if it is not there. Returns the ends of those of its partitions that hold something.
pub(super) fn open_log(admin: &mut Admin<'_, '_>, topic: &NewTopic) -> Step<Offsets> {
    if !admin.list_topics(false)?.iter().any(|listed| listed.name == topic.name) {
        return admin.create_topic(topic).map(|()| Offsets::new());
    }
    let partition = |index| (TopicPartition::new(topic.name.as_str(), index), LATEST);
    let mut ends = Offsets::new();
    for (tp, end) in admin.list_offsets(&(0..topic.partitions.unwrap_or(1)).map(partition).collect(), None)? {
        ends.insert(tp, end?.offset);
    }
    ends.retain(|_, end| *end > 0);
    Ok(ends)
}

/// Something that is due again and again.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timer(pub(super) Option<SimTime>);

impl Timer {
    /// One that is due after an interval; never without one.
    pub(super) fn after(interval: Option<SimDuration>, ctx: &Ctx<'_>) -> Self {
        Self(interval.map(|interval| ctx.after(interval)))
    }

    /// Whether it is due. Then it is off until it is set again.
    pub(super) fn rings(&mut self, ctx: &Ctx<'_>) -> bool {
        self.0.take_if(|at| *at <= ctx.now()).is_some()
    }
}
