//! The controller's top-level state machine (Kafka's `QuorumController`, without the quorum).

use super::authorizer::Authorizer;
use super::features::FeatureControl;
use super::result::{ApiError, v0};
use super::scram_credentials::ScramCredentials;
use super::{
    AclControl, ClientQuotas, ClusterControl, ConfigControl, Outcome, PlacementRandom, ReplicationControl, ResourceType,
};
use crate::base::SortedMap;
use crate::wire::ErrorCode;
use crate::wire::metadata_records::{MetadataRecord, ProducerIdsRecord};
use std::sync::Arc;
use uuid::Uuid;

/// The number of producer IDs that a broker gets at a time (`ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE`).
pub const PRODUCER_ID_BLOCK_SIZE: i32 = 1_000;

/// The controller's static configs, which aren't stored in the metadata log.
#[derive(Clone, Debug)]
pub struct ControllerSettings {
    /// `node.id`.
    pub node_id: i32,
    /// The cluster ID, in Kafka's text format.
    pub cluster_id: Arc<str>,
    /// `num.partitions`, the default for new topics.
    pub num_partitions: i32,
    /// `default.replication.factor`, the default for new topics.
    pub default_replication_factor: i16,
    /// `delete.topic.enable`.
    pub delete_topic_enable: bool,
    /// The broker configs from the node's properties file, keyed by Kafka name. They supply defaults for topic configs.
    pub static_configs: SortedMap<Arc<str>, Arc<str>>,
}

impl ControllerSettings {
    /// Creates settings with Kafka's defaults.
    pub fn new(node_id: i32, cluster_id: impl Into<Arc<str>>) -> Self {
        Self {
            node_id,
            cluster_id: cluster_id.into(),
            num_partitions: 1,
            default_replication_factor: 1,
            delete_topic_enable: true,
            static_configs: SortedMap::new(),
        }
    }
}

/// The controller's source of randomness.
pub trait ControllerRandom: PlacementRandom {
    /// Generates an ID for a new topic.
    fn topic_id(&mut self) -> Uuid;
}

impl ControllerRandom for crate::base::Rng {
    fn topic_id(&mut self) -> Uuid {
        self.uuid()
    }
}

/// The cluster's metadata and the operations on it. An operation only reads the state and returns the records to
/// append. Only [`Controller::replay`] changes the state.
#[derive(Clone, Debug)]
pub struct Controller {
    pub settings: ControllerSettings,
    pub(super) features: FeatureControl,
    pub(super) brokers: ClusterControl,
    pub(super) configs: ConfigControl,
    pub(super) topics: ReplicationControl,
    pub(super) acls: AclControl,
    pub(super) quotas: ClientQuotas,
    pub(super) credentials: ScramCredentials,
    /// `None` unless the node's properties file enables an authorizer.
    pub(super) authorizer: Option<Arc<Authorizer>>,
    next_producer_id: i64,
    pub(super) is_on_zookeeper: bool,
}

impl Controller {
    /// Creates a controller with empty metadata.
    pub fn new(settings: ControllerSettings) -> Self {
        Self {
            authorizer: Authorizer::new(&settings.static_configs).map(Arc::new),
            settings,
            acls: AclControl::default(),
            quotas: ClientQuotas::default(),
            credentials: ScramCredentials::default(),
            features: FeatureControl::default(),
            brokers: ClusterControl::default(),
            configs: ConfigControl::default(),
            topics: ReplicationControl::default(),
            next_producer_id: 0,
            is_on_zookeeper: false,
        }
    }

    /// Checks that a request with this `TimeoutMs` still has time left when the controller gets to it.
    ///
    /// A KRaft controller drops an operation whose deadline passes while it's queued, which always happens with a
    /// timeout of zero or less. In ZooKeeper mode the operation runs anyway, and the timeout only limits the wait for
    /// its result.
    ///
    /// # Errors
    /// REQUEST_TIMED_OUT.
    pub fn check_deadline(&self, timeout_ms: i32) -> Result<(), ApiError> {
        if timeout_ms > 0 || self.is_on_zookeeper { Ok(()) } else { Err(ErrorCode::REQUEST_TIMED_OUT.into()) }
    }

    pub fn features(&self) -> &FeatureControl {
        &self.features
    }

    pub fn brokers(&self) -> &ClusterControl {
        &self.brokers
    }

    pub fn configs(&self) -> &ConfigControl {
        &self.configs
    }

    pub fn topics(&self) -> &ReplicationControl {
        &self.topics
    }

    pub fn acls(&self) -> &AclControl {
        &self.acls
    }

    pub fn quotas(&self) -> &ClientQuotas {
        &self.quotas
    }

    /// Applies the record at `offset` in the metadata log.
    ///
    /// # Panics
    /// Panics if the record is inconsistent with earlier ones.
    pub fn replay(&mut self, record: &MetadataRecord, offset: i64) {
        match record {
            MetadataRecord::RegisterBroker(record) => self.brokers.replay_register(record, offset),
            MetadataRecord::UnregisterBroker(record) => self.brokers.replay_unregister(record),
            MetadataRecord::BrokerRegistrationChange(record) => self.brokers.replay_change(record),
            MetadataRecord::FenceBroker(record) => self.brokers.replay_fence(record.id, record.epoch, true),
            MetadataRecord::UnfenceBroker(record) => self.brokers.replay_fence(record.id, record.epoch, false),
            MetadataRecord::Topic(record) => self.topics.replay_topic(record),
            MetadataRecord::Partition(record) => self.topics.replay_partition(record),
            MetadataRecord::PartitionChange(record) => self.topics.replay_partition_change(record),
            MetadataRecord::RemoveTopic(record) => {
                let name = self.topics.replay_remove_topic(record);
                self.configs.remove(ResourceType::Topic, &name);
            }
            MetadataRecord::ClearElr(record) => self.topics.replay_clear_elr(record),
            MetadataRecord::Config(record) => self.configs.replay(record),
            MetadataRecord::FeatureLevel(record) => self.features.replay(record),
            MetadataRecord::ProducerIds(record) => self.next_producer_id = record.next_producer_id,
            MetadataRecord::AccessControlEntry(record) => self.acls.replay(record),
            MetadataRecord::RemoveAccessControlEntry(record) => self.acls.replay_remove(record),
            MetadataRecord::RegisterController(record) => self.brokers.replay_register_controller(record),
            MetadataRecord::ClientQuota(record) => self.quotas.replay(record),
            MetadataRecord::UserScramCredential(record) => self.credentials.replay(record),
            MetadataRecord::RemoveUserScramCredential(record) => self.credentials.replay_remove(record),
            // No-ops and transaction markers don't change the state.
            MetadataRecord::NoOp(_)
            | MetadataRecord::BeginTransaction(_)
            | MetadataRecord::EndTransaction(_)
            | MetadataRecord::AbortTransaction(_) => {}
        }
    }

    /// Returns the first producer ID that hasn't been allocated.
    pub(super) fn next_producer_id(&self) -> i64 {
        self.next_producer_id
    }

    /// Handles AllocateProducerIds and returns the first ID in a block of [`PRODUCER_ID_BLOCK_SIZE`].
    ///
    /// # Errors
    /// Returns STALE_BROKER_EPOCH if the broker's epoch isn't current.
    pub fn allocate_producer_ids(&self, broker_id: i32, broker_epoch: i64) -> Result<Outcome<i64>, ApiError> {
        self.brokers.check_epoch(broker_id, broker_epoch)?;
        let first = self.next_producer_id;
        let next_producer_id = first + i64::from(PRODUCER_ID_BLOCK_SIZE);
        let record = v0(ProducerIdsRecord { broker_id, broker_epoch, next_producer_id });
        Ok(Outcome { records: vec![record], response: first })
    }
}
