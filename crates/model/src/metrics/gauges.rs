//! Samples metrics over time, using Kafka's JMX names.
//!
//! Every metric is computed from the scene, so anything that isn't in the scene has no gauge.

use super::lags::Lags;
use super::series::{Coverage, SAMPLE_INTERVAL, Stretch, last_sample_time};
use crate::base::{SortedMap, TopicPartition};
use crate::scene::{Health, PartitionView, Scene};

/// The window for computing rates, in microseconds.
const RATE_WINDOW: f64 = 2e6;

/// A metric over time.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Gauge {
    /// The MBean, such as `kafka.server:type=ReplicaManager,name=LeaderCount`.
    pub bean: String,
    /// The owner, such as `broker 1` or `cluster`.
    pub of: String,
    /// The MBean attribute.
    pub attribute: &'static str,
    /// Each sample's simulated time in microseconds, and its value.
    pub samples: Vec<(f64, f64)>,
}

impl Gauge {
    /// Returns the value of the last sample at or before `now`.
    pub fn at(&self, now: f64) -> Option<f64> {
        let n = self.samples.partition_point(|(at, _)| *at <= now);
        n.checked_sub(1).map(|n| self.samples[n].1)
    }
}

/// A gauge as the Metrics panel shows it.
#[derive(Clone, Debug, PartialEq)]
pub struct Metric<'a> {
    /// The MBean, the owner, and the attribute, as in [`Gauge`].
    pub name: (String, String, &'static str),
    /// The current value. There is none if the owner isn't running, or if a rate wasn't sampled at this moment.
    pub now: Option<f64>,
    /// The samples, split where time wasn't sampled.
    pub history: Vec<Stretch<'a, (f64, f64)>>,
}

/// A gauge's MBean, attribute, and owner.
type Key = (String, &'static str, String);

#[derive(Clone, Debug, Default)]
pub struct Gauges {
    series: SortedMap<Key, (Gauge, Coverage)>,
    /// The recent values of each counter that a rate is computed from.
    counter_values: SortedMap<Key, Vec<(f64, f64)>>,
    lags: Lags,
    /// How far the scene has been watched, in microseconds.
    observed_until: Option<f64>,
    /// When the last sample was taken, unless time was skipped since.
    last_sampled_at: Option<f64>,
}

impl Gauges {
    /// Takes the samples that are due by `now`, in microseconds. The scene must not have changed since the previous call.
    pub fn observe(&mut self, scene: &Scene, now: f64) {
        let last = last_sample_time(now);
        let first = self.observed_until.map_or(last, |watched| last_sample_time(watched) + SAMPLE_INTERVAL);
        if first > last {
            return;
        }
        self.observed_until = Some(now);
        // The scene is the same at every sampling time in between.
        if first < last {
            self.sample(scene, first);
        }
        self.sample(scene, last);
    }

    /// Continues at `now` without sampling the time in between.
    pub(crate) fn skip_to(&mut self, now: f64) {
        if self.observed_until.replace(now).map(last_sample_time) != Some(last_sample_time(now)) {
            self.last_sampled_at = None;
            self.counter_values.clear();
        }
    }

    /// Returns the consumer groups' lag. Kafka's only metrics for it are on the consumers.
    pub fn lags(&self) -> &Lags {
        &self.lags
    }

    /// Discards the samples after `now`, because the history has diverged there.
    pub fn cut(&mut self, now: f64) {
        for (gauge, coverage) in self.series.values_mut() {
            coverage.truncate_after(&mut gauge.samples, now);
        }
        self.series.retain(|_, (gauge, _)| !gauge.samples.is_empty());
        self.lags.truncate_after(now);
        self.skip_to(now);
    }

    /// Returns all gauges, sorted by name and owner.
    pub fn all(&self) -> impl Iterator<Item = &Gauge> {
        self.series.values().map(|(gauge, _)| gauge)
    }

    /// Returns every metric that `scene` has or that was sampled earlier, with its value at `now`.
    pub fn metrics(&self, scene: &Scene, now: f64) -> Vec<Metric<'_>> {
        let mut current: SortedMap<Key, Option<f64>> = self.series.keys().map(|key| (key.clone(), None)).collect();
        for Reading { key, value, is_counter } in Readings::of(scene).0 {
            let rate = || {
                let samples = &self.series.get(&key)?.0.samples;
                let sampled = samples.iter().rfind(|(at, _)| *at == last_sample_time(now)).map(|(_, rate)| *rate);
                sampled.or_else(|| rate(self.counter_values.get(&key)?))
            };
            let value = if is_counter { rate() } else { Some(value) };
            current.insert(key, value);
        }
        let metric = |(key, now): (Key, Option<f64>)| {
            let history = self.series.get(&key).map(|(gauge, coverage)| coverage.stretches(&gauge.samples));
            Metric { name: (key.0, key.2, key.1), now, history: history.unwrap_or_default() }
        };
        current.into_iter().map(metric).collect()
    }

    fn sample(&mut self, scene: &Scene, at: f64) {
        let previous = self.last_sampled_at.replace(at);
        for Reading { key, value, is_counter } in Readings::of(scene).0 {
            let Some(value) = (if is_counter { self.record_counter(&key, at, value) } else { Some(value) }) else {
                continue;
            };
            let (gauge, coverage) = self.series.entry(key.clone()).or_insert_with(|| {
                let (bean, attribute, owner) = key;
                (Gauge { bean, of: owner, attribute, samples: Vec::new() }, Coverage::default())
            });
            coverage.insert(&mut gauge.samples, (at, value), previous);
        }
        self.lags.sample(scene, at, previous);
    }

    /// Records a counter's value and returns its rate.
    fn record_counter(&mut self, key: &Key, at: f64, value: f64) -> Option<f64> {
        let counts = self.counter_values.entry(key.clone()).or_default();
        counts.retain(|(then, _)| *then >= at - RATE_WINDOW);
        counts.push((at, value));
        rate(counts)
    }
}

/// Returns a counter's growth per second, which needs at least two values.
fn rate(counts: &[(f64, f64)]) -> Option<f64> {
    let [(then, before), .., (now, after)] = counts else { return None };
    Some((after - before).max(0.0) / ((now - then) / 1e6))
}

/// One value read from a scene.
struct Reading {
    key: Key,
    value: f64,
    /// Whether the gauge shows how fast the value grows instead of the value itself.
    is_counter: bool,
}

/// Every value that one scene provides.
struct Readings(Vec<Reading>);

impl Readings {
    fn of(scene: &Scene) -> Self {
        let mut readings = Self(Vec::new());
        readings.read_brokers(scene);
        readings.read_controllers(scene);
        readings.read_clients(scene);
        readings
    }

    fn read_brokers(&mut self, scene: &Scene) {
        #[derive(Default)]
        struct ReplicaCounts {
            leaders: u32,
            replicas: u32,
            under_replicated: u32,
            under_min_isr: u32,
        }
        let mut counts_by_broker: SortedMap<i32, ReplicaCounts> =
            scene.brokers.keys().map(|id| (*id, ReplicaCounts::default())).collect();
        for (tp, view) in &scene.partitions {
            for id in &view.replicas {
                counts_by_broker.entry(*id).or_default().replicas += 1;
            }
            let Some(leader) = view.leader.and_then(|id| counts_by_broker.get_mut(&id)) else { continue };
            leader.leaders += 1;
            leader.under_replicated += u32::from(view.isr.len() < view.replication_factor());
            leader.under_min_isr += u32::from(scene.health(tp) == Health::BelowMinIsr);
        }
        for (id, counts) in &counts_by_broker {
            // A process that is down has no metrics.
            if !scene.broker_process(*id).is_up() {
                continue;
            }
            let owner = format!("broker {id}");
            let bean = |name: &str| format!("kafka.server:type=ReplicaManager,name={name}");
            self.add_value(&bean("LeaderCount"), &owner, f64::from(counts.leaders));
            self.add_value(&bean("PartitionCount"), &owner, f64::from(counts.replicas));
            self.add_value(&bean("UnderReplicatedPartitions"), &owner, f64::from(counts.under_replicated));
            self.add_value(&bean("UnderMinIsrPartitionCount"), &owner, f64::from(counts.under_min_isr));
        }
        // Counting only leaders would make a whole log look new after an election.
        let longest = |(tp, view): (&TopicPartition, &PartitionView)| {
            view.replicas.iter().filter_map(|id| scene.replicas.get(&(tp.clone(), *id))).map(|it| it.leo).max()
        };
        let written: i64 = scene.partitions.iter().filter_map(longest).sum();
        let bean = "kafka.server:type=BrokerTopicMetrics,name=MessagesInPerSec";
        self.add_counter(bean, "all leaders", "Count per second", written as f64);
    }

    fn read_controllers(&mut self, scene: &Scene) {
        let bean = |name: &str| format!("kafka.controller:type=KafkaController,name={name}");
        let is_active =
            |id: &&i32| scene.quorum_of(**id).active == Some(**id) && scene.controller_process(**id).is_up();
        // In ZooKeeper mode every broker can be the controller.
        let eligible =
            || scene.brokers.keys().filter(|id| scene.ensemble.is_some() && scene.broker_process(**id).is_up());
        for id in eligible() {
            let active = f64::from(u8::from(scene.is_controller(*id)));
            self.add_value(&bean("ActiveControllerCount"), &format!("broker {id}"), active);
        }
        for active in
            scene.controllers.keys().filter(is_active).chain(eligible().filter(|id| scene.is_controller(**id)))
        {
            let side = scene.side_of_node(*active);
            let brokers = || scene.brokers.values().filter(|b| scene.side_of_host(b.host) == side);
            let partitions =
                || scene.partitions.iter().filter(|(tp, _)| scene.side_of_name(&tp.topic) == side).map(|(_, p)| p);
            let topics = scene.topics.keys().filter(|name| scene.side_of_name(name) == side);
            let owner = format!("{} {active}", if scene.ensemble.is_some() { "broker" } else { "controller" });
            let fenced = brokers().filter(|b| b.epoch.is_some() && b.fenced).count();
            let serving = brokers().filter(|b| b.epoch.is_some() && !b.fenced).count();
            let offline = partitions().filter(|p| p.leader.is_none()).count();
            let imbalanced = partitions().filter(|p| p.leader != p.replicas.first().copied()).count();
            self.add_value(&bean("ActiveBrokerCount"), &owner, serving as f64);
            self.add_value(&bean("FencedBrokerCount"), &owner, fenced as f64);
            self.add_value(&bean("GlobalTopicCount"), &owner, topics.count() as f64);
            self.add_value(&bean("GlobalPartitionCount"), &owner, partitions().count() as f64);
            self.add_value(&bean("OfflinePartitionsCount"), &owner, offline as f64);
            self.add_value(&bean("PreferredReplicaImbalanceCount"), &owner, imbalanced as f64);
        }
        for (id, view) in &scene.controllers {
            if scene.controller_process(*id).is_up() {
                let owner = format!("controller {id}");
                let active = f64::from(u8::from(scene.quorum_of(*id).active == Some(*id)));
                self.add_value(&bean("ActiveControllerCount"), &owner, active);
                self.add_attribute("kafka.server:type=raft-metrics", &owner, "current-epoch", f64::from(view.epoch));
                self.add_attribute("kafka.server:type=raft-metrics", &owner, "log-end-offset", view.leo as f64);
            }
        }
    }

    fn read_clients(&mut self, scene: &Scene) {
        for (name, producer) in &scene.producers {
            let bean = format!("kafka.producer:type=producer-metrics,client-id={name}");
            self.add_counter(&bean, name, "record-send-rate", producer.acked as f64);
        }
        for (name, consumer) in &scene.consumers {
            let bean = format!("kafka.consumer:type=consumer-fetch-manager-metrics,client-id={name}");
            self.add_counter(&bean, name, "records-consumed-rate", consumer.delivered as f64);
            let lag = |(tp, position): &(_, i64)| scene.leader_replica(tp).map_or(0, |(_, r)| (r.hw - position).max(0));
            let max_lag = consumer.positions.iter().map(lag).max().unwrap_or(0);
            self.add_attribute(&bean, name, "records-lag-max", max_lag as f64);
        }
    }

    fn add_value(&mut self, bean: &str, owner: &str, value: f64) {
        self.add_attribute(bean, owner, "Value", value);
    }

    fn add_counter(&mut self, bean: &str, owner: &str, attribute: &'static str, value: f64) {
        self.0.push(Reading { key: (bean.to_owned(), attribute, owner.to_owned()), value, is_counter: true });
    }

    fn add_attribute(&mut self, bean: &str, owner: &str, attribute: &'static str, value: f64) {
        self.0.push(Reading { key: (bean.to_owned(), attribute, owner.to_owned()), value, is_counter: false });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::fixture;

    #[test]
    fn gauges_match_the_scene() {
        let mut scene = fixture::two_faults();
        let mut gauges = Gauges::default();
        gauges.observe(&scene, 10e6);
        gauges.observe(&scene, 10.1e6);
        assert!(gauges.all().all(|gauge| gauge.samples.len() == 1), "a sample that comes too soon is skipped");
        for producer in scene.producers.values_mut() {
            producer.acked += 10;
        }
        gauges.observe(&scene, 11e6);
        let value = |gauges: &Gauges, name: &str, owner: &str| {
            let gauge = gauges.all().find(|g| (g.bean.contains(name) || g.attribute == name) && g.of == owner);
            gauge.and_then(|g| g.at(11e6))
        };
        assert_eq!(value(&gauges, "LeaderCount", "broker 1"), Some(1.0));
        assert_eq!(value(&gauges, "UnderMinIsrPartitionCount", "broker 1"), Some(1.0));
        assert_eq!(value(&gauges, "LeaderCount", "broker 2"), None, "a process that is down has none");
        assert_eq!(value(&gauges, "FencedBrokerCount", "controller 102"), Some(1.0));
        assert_eq!(value(&gauges, "record-send-rate", "checkout"), Some(10.0));
        gauges.cut(10e6);
        assert_eq!(value(&gauges, "LeaderCount", "broker 1"), Some(1.0));
        assert!(gauges.all().all(|gauge| gauge.samples.len() <= 1));
    }
}
