//! MirrorMaker's clients. Each connects to one of the two clusters, and its facts use that cluster's name prefix.

use super::config::ReplicationFactor;
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, TopicPartition, earlier};
use crate::client::admin::{Admin, AdminClient, AdminConfig, NewTopic, Step, Stop};
use crate::client::process::{self, Client};
use crate::client::storage_topics::{StorageTopic, check_compacted, cleanup_policy};
use crate::client::{
    Call, Consumer, ConsumerConfig, ConsumerRecord, Producer, ProducerConfig, ProducerRecord, Reads, SeekTo,
};
use crate::machine::{Ctx, Input, qualified, qualified_partition};
use crate::wire::records::Record;
use std::sync::Arc;

/// The delay before an admin client retries a failed job.
const RETRY_BACKOFF: SimDuration = SimDuration::from_secs(1);

/// The ListOffsets timestamp for the end of a log.
const LATEST_TIMESTAMP: i64 = -1;

pub(super) type Offsets = SortedMap<TopicPartition, i64>;

/// One of MirrorMaker's two clusters.
#[derive(Clone, Debug)]
pub struct Site {
    /// The cluster's name in the `clusters` config.
    pub alias: String,
    /// The bootstrap servers.
    pub servers: Vec<Endpoint>,
    /// The number of brokers.
    pub brokers: usize,
    /// The prefix for this cluster's names in the trace.
    pub prefix: Option<Arc<str>>,
}

impl Site {
    /// Returns a topic's name in the trace.
    pub(super) fn qualified_topic(&self, topic: &str) -> Arc<str> {
        qualified(self.prefix.as_deref(), topic)
    }

    /// Returns a partition's name in the trace.
    pub(super) fn qualified_partition(&self, tp: &TopicPartition) -> TopicPartition {
        qualified_partition(self.prefix.as_deref(), tp)
    }

    /// Defines a compacted topic for this cluster.
    pub(super) fn compacted_topic(&self, name: String, partitions: i32, replicas: ReplicationFactor) -> NewTopic {
        NewTopic {
            name,
            partitions: Some(partitions),
            replication_factor: Some(replicas.for_brokers(self.brokers)),
            assignments: Vec::new(),
            configs: vec![("cleanup.policy".into(), "compact".into())],
        }
    }
}

/// A client bound to one cluster.
#[derive(Clone, Debug)]
pub(super) struct SiteClient<C> {
    prefix: Option<Arc<str>>,
    pub(super) client: C,
}

impl<C: Client> SiteClient<C> {
    fn start(site: &Site, client: C, ctx: &mut Ctx<'_>) -> Self {
        let mut started = Self { prefix: site.prefix.clone(), client };
        started.handle(&Input::Started, ctx);
        started
    }

    fn with_client<T>(&mut self, ctx: &mut Ctx<'_>, action: impl FnOnce(&mut C, &mut Ctx<'_>) -> T) -> T {
        let result = ctx.in_cluster(self.prefix.as_deref(), |ctx| action(&mut self.client, ctx));
        ctx.cancel_exit();
        result
    }

    /// Passes an input to the client, if it's relevant.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.with_client(ctx, |client, ctx| process::route_input(&mut [client], input, ctx));
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.client.next_deadline()
    }
}

pub(super) type Writer = SiteClient<Producer>;

impl Writer {
    pub(super) fn new(site: &Site, id: &str, config: &ProducerConfig, ctx: &mut Ctx<'_>) -> Self {
        Self::start(site, Producer::new(id, "", config.clone(), None, site.servers.clone()), ctx)
    }

    /// Makes the producer report each record's outcome.
    pub(super) fn reporting(self) -> Self {
        Self { client: self.client.reporting(), ..self }
    }

    /// Sends a record, using the current time if it has no timestamp. Fails if the producer rejects it immediately.
    pub(super) fn send(&mut self, record: ProducerRecord, ctx: &mut Ctx<'_>) -> Result<(), String> {
        self.with_client(ctx, |producer, ctx| producer.send(record, ctx)).map_err(|error| error.0)
    }

    /// Sends one of MirrorMaker's internal records. Kafka only logs a failure, because the next record supersedes this
    /// one.
    pub(super) fn append(&mut self, topic: &str, record: Record, ctx: &mut Ctx<'_>) {
        let record = ProducerRecord { topic: Some(topic.into()), record, ..ProducerRecord::default() };
        self.send(record, ctx).ok();
    }

    /// Returns whether every record has been acknowledged or has failed.
    pub(super) fn is_idle(&self) -> bool {
        self.client.pending() == 0
    }
}

/// A replaceable consumer.
#[derive(Clone, Debug, Default)]
pub(super) struct Reader {
    current: Option<SiteClient<Consumer>>,
    closing: Vec<SiteClient<Consumer>>,
}

impl Reader {
    /// Switches to reading `partitions`, each from the given offset or from the beginning.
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
        let mut consumer = SiteClient::start(site, consumer, ctx);
        for (tp, offset) in partitions {
            if let Some(offset) = offset {
                let seek = Call::Seek(tp, SeekTo::Offset(offset));
                consumer.with_client(ctx, |consumer, ctx| consumer.call(seek, ctx)).expect("the partition is assigned");
            }
        }
        self.current = Some(consumer);
    }

    /// Reads the partitions of an internal MirrorMaker topic from the beginning.
    pub(super) fn replay(&mut self, site: &Site, id: &str, partitions: Vec<TopicPartition>, ctx: &mut Ctx<'_>) {
        let partitions = partitions.into_iter().map(|tp| (tp, None)).collect();
        self.assign((site, id, &super::config::consumer_config()), partitions, ctx);
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(mut consumer) = self.current.take() {
            consumer.with_client(ctx, Consumer::close);
            self.closing.push(consumer);
        }
    }

    /// Handles an input and returns the records that were read.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) -> Vec<ConsumerRecord> {
        self.closing.retain(|consumer| !consumer.client.has_ended());
        for consumer in self.closing.iter_mut().chain(&mut self.current) {
            consumer.handle(input, ctx);
        }
        self.current.as_mut().map(|consumer| consumer.client.take_records()).unwrap_or_default()
    }

    /// Returns whether the consumer has reached all of these offsets.
    pub(super) fn has_reached(&self, ends: &Offsets) -> bool {
        let positions = self.current.as_ref().map(|consumer| consumer.client.positions()).unwrap_or_default();
        ends.iter().all(|(tp, end)| positions.iter().any(|(partition, position)| partition == tp && position >= end))
    }

    /// Returns the exception that stopped the consumer, if any.
    pub(super) fn failure(&self) -> Option<&str> {
        self.current.as_ref().filter(|consumer| consumer.client.is_closing())?.client.last_error()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.closing.iter().chain(&self.current).map(SiteClient::next_deadline).fold(None, earlier)
    }
}

/// An admin client that runs one job at a time and retries each until it succeeds.
#[derive(Clone, Debug)]
pub(super) struct AdminRunner {
    admin: SiteClient<AdminClient>,
    /// When to retry after a failure.
    retry_at: Option<SimTime>,
    /// Why the last attempt failed.
    pub(super) last_error: Option<String>,
}

impl AdminRunner {
    pub(super) fn new(site: &Site, id: String, ctx: &mut Ctx<'_>) -> Self {
        let admin = AdminClient::new(AdminConfig::new(id, site.servers.clone()));
        Self { admin: SiteClient::start(site, admin, ctx), retry_at: None, last_error: None }
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.admin.handle(input, ctx);
        self.retry_at = self.retry_at.filter(|at| *at > ctx.now());
    }

    /// Advances a job and returns its result once it completes. The caller must keep passing the same job until then.
    pub(super) fn run<T>(&mut self, ctx: &mut Ctx<'_>, job: impl FnOnce(&mut Admin<'_, '_>) -> Step<T>) -> Option<T> {
        if self.retry_at.is_some() || !self.admin.client.has_completed_step() {
            return None;
        }
        let result = match self.admin.with_client(ctx, |admin, ctx| admin.run_program(ctx, job)) {
            Ok(result) => Ok(result),
            Err(Stop::Failed(thrown)) => Err(thrown.message().to_owned()),
            Err(Stop::Pending | Stop::Exit(_)) => return None,
        };
        self.admin.client.finish();
        self.last_error = result.as_ref().err().cloned();
        self.retry_at = result.is_err().then(|| ctx.after(RETRY_BACKOFF));
        result.ok()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.admin.next_deadline(), self.retry_at)
    }
}

/// Creates a topic if it's missing. Returns the end offsets of its non-empty partitions.
pub(super) fn open_log(admin: &mut Admin<'_, '_>, topic: &NewTopic) -> Step<Offsets> {
    if create_if_missing(admin, topic)? {
        return Ok(Offsets::new());
    }
    end_offsets(admin, &topic.name, topic.partitions.unwrap_or(1))
}

/// Like [`open_log`], but for the Connect worker's offsets topic. An existing one can have any number of partitions, and
/// the inner result is Kafka's error if it isn't compacted.
pub(super) fn open_offsets_log(admin: &mut Admin<'_, '_>, topic: &NewTopic) -> Step<Result<Offsets, String>> {
    if create_if_missing(admin, topic)? {
        return Ok(Ok(Offsets::new()));
    }
    if let Some(Err(reason)) =
        cleanup_policy(&topic.name, admin)?.map(|policy| check_compacted(StorageTopic::Offset, &topic.name, &policy))
    {
        return Ok(Err(reason));
    }
    let described = admin.describe_all_topics(&[topic.name.clone()].into_iter().collect(), 2_000)?;
    end_offsets(admin, &topic.name, described.iter().map(|topic| topic.partitions.len() as i32).sum()).map(Ok)
}

/// Returns whether the topic had to be created.
fn create_if_missing(admin: &mut Admin<'_, '_>, topic: &NewTopic) -> Step<bool> {
    if admin.list_topics(false)?.iter().any(|listed| listed.name == topic.name) {
        return Ok(false);
    }
    admin.create_topic(topic).map(|()| true)
}

fn end_offsets(admin: &mut Admin<'_, '_>, topic: &str, partitions: i32) -> Step<Offsets> {
    let partition = |index| (TopicPartition::new(topic, index), LATEST_TIMESTAMP);
    let mut ends = Offsets::new();
    for (tp, end) in admin.list_offsets(&(0..partitions).map(partition).collect(), None)? {
        ends.insert(tp, end?.offset);
    }
    ends.retain(|_, end| *end > 0);
    Ok(ends)
}

/// A timer for a recurring job.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timer(pub(super) Option<SimTime>);

impl Timer {
    /// Creates a timer that fires after `interval`, or never if it's `None`.
    pub(super) fn after(interval: Option<SimDuration>, ctx: &Ctx<'_>) -> Self {
        Self(interval.map(|interval| ctx.after(interval)))
    }

    /// Returns whether the timer is due, and clears it if so.
    pub(super) fn take_if_due(&mut self, ctx: &Ctx<'_>) -> bool {
        self.0.take_if(|at| *at <= ctx.now()).is_some()
    }
}
