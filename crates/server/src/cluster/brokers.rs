//! Tracks broker registrations (Kafka's `ClusterControlManager`, KIP-631).
//!
//! On startup, a broker registers with its ID and a new random incarnation ID. The controller assigns it a *broker
//! epoch*, which is the offset of the registration in the metadata log and distinguishes this incarnation from earlier
//! ones. A registered broker stays fenced until its heartbeats show that it has replayed the metadata log up to its own
//! registration.

use super::features::{ELR_FEATURE, GROUP_FEATURE, KRAFT_FEATURE, TRANSACTION_FEATURE};
use super::heartbeats::Heartbeats;
use super::result::ApiError;
use super::{Controller, FeatureControl, MetadataVersion, Outcome, UsableBroker, default_directory};
use crate::base::{Endpoint, OrdMap, SimDuration, SimTime};
use crate::wire::messages::BrokerRegistrationRequest;
use crate::wire::metadata_records::{
    BrokerEndpoint, BrokerFeature, BrokerRegistrationChangeRecord, RegisterBrokerRecord, RegisterControllerRecord,
    UnregisterBrokerRecord,
};
use crate::wire::share::SHARE_FEATURE;
use crate::wire::{ErrorCode, StrBytes, VersionedRecord};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug, PartialEq)]
pub struct BrokerRegistration {
    pub id: i32,
    pub epoch: i64,
    /// Generated at random each time the broker starts.
    pub incarnation_id: Uuid,
    pub endpoints: Vec<BrokerEndpoint>,
    /// The features that the broker supports.
    pub features: Vec<BrokerFeature>,
    /// `broker.rack`.
    pub rack: Option<Arc<str>>,
    pub fenced: bool,
    pub in_controlled_shutdown: bool,
    /// The IDs of the broker's online log directories (KIP-858).
    pub directories: Vec<Uuid>,
    /// The offset of the registration record in the metadata log.
    pub register_offset: i64,
}

impl BrokerRegistration {
    /// Returns `true` if the broker is eligible to lead partitions and join ISRs.
    pub fn is_active(&self) -> bool {
        !self.fenced && !self.in_controlled_shutdown
    }

    /// Returns `true` if the broker can serve a replica in `directory`.
    pub fn has_online_directory(&self, directory: Uuid) -> bool {
        match directory {
            super::DIRECTORY_UNASSIGNED | super::DIRECTORY_MIGRATING => true,
            super::DIRECTORY_LOST => false,
            // The list is empty if the broker registered before `metadata.version` supported directories.
            _ => self.directories.is_empty() || self.directories.contains(&directory),
        }
    }
}

/// The registered brokers and controllers, keyed by ID.
#[derive(Clone, Debug, Default)]
pub struct ClusterControl {
    registrations: OrdMap<i32, Arc<BrokerRegistration>>,
    controllers: OrdMap<i32, Arc<RegisterControllerRecord>>,
}

impl ClusterControl {
    pub fn registration(&self, id: i32) -> Option<&BrokerRegistration> {
        self.registrations.get(&id).map(|registration| &**registration)
    }

    /// Returns the broker's first listener, or `None` if the broker isn't registered.
    pub fn endpoint(&self, id: i32) -> Option<Endpoint> {
        let endpoint = self.registration(id)?.endpoints.first()?;
        Some(Endpoint { host: (*endpoint.host).into(), port: endpoint.port })
    }

    /// Iterates over the registered brokers in ID order.
    pub fn iter(&self) -> impl Iterator<Item = &BrokerRegistration> {
        self.registrations.values().map(|registration| &**registration)
    }

    /// Returns `true` if the broker is registered and unfenced, even if it's shutting down.
    pub(crate) fn is_alive(&self, id: i32) -> bool {
        self.registration(id).is_some_and(|broker| !broker.fenced)
    }

    /// Returns `true` if the broker is registered, unfenced, and not shutting down.
    pub fn is_active(&self, id: i32) -> bool {
        self.registration(id).is_some_and(BrokerRegistration::is_active)
    }

    /// Returns the candidate brokers for replica placement.
    pub fn usable(&self) -> impl Iterator<Item = UsableBroker> {
        self.iter().map(|b| UsableBroker { id: b.id, rack: b.rack.clone(), fenced: b.fenced })
    }

    /// Returns the log directory to assign to a new replica on this broker.
    pub fn default_directory(&self, id: i32) -> Uuid {
        self.registration(id).map_or(super::DIRECTORY_UNASSIGNED, |broker| default_directory(&broker.directories))
    }

    /// Returns the replicas whose broker is unregistered or fenced, or whose log directory has failed.
    pub fn offline_replicas(&self, partition: &super::PartitionRegistration) -> Vec<i32> {
        let is_online = |id: i32| {
            let broker = self.registration(id).filter(|broker| !broker.fenced);
            broker.is_some_and(|broker| partition.directory(id).is_none_or(|dir| broker.has_online_directory(dir)))
        };
        partition.replicas.iter().copied().filter(|id| !is_online(*id)).collect()
    }

    /// Checks that a request comes from the broker's current incarnation.
    ///
    /// # Errors
    /// Returns STALE_BROKER_EPOCH if it doesn't.
    pub fn check_epoch(&self, id: i32, epoch: i64) -> Result<&BrokerRegistration, ApiError> {
        let stale = |message: String| ApiError::new(ErrorCode::STALE_BROKER_EPOCH, message);
        let registration =
            self.registration(id).ok_or_else(|| stale(format!("No broker registration found for broker id {id}")))?;
        if registration.epoch == epoch {
            return Ok(registration);
        }
        Err(stale(format!("Expected broker epoch {}, but got broker epoch {epoch}", registration.epoch)))
    }

    /// Returns `true` if a broker or controller is registered with this ID.
    pub fn has_node(&self, id: i32) -> bool {
        self.registrations.contains_key(&id) || self.controllers.contains_key(&id)
    }

    pub fn replay_register_controller(&mut self, record: &RegisterControllerRecord) {
        self.controllers.insert(record.controller_id, Arc::new(record.clone()));
    }

    /// Returns a registered controller's incarnation ID.
    pub fn controller(&self, id: i32) -> Option<Uuid> {
        self.controllers.get(&id).map(|record| record.incarnation_id)
    }

    /// Iterates over the registered controllers in ID order.
    pub fn controllers(&self) -> impl Iterator<Item = &RegisterControllerRecord> {
        self.controllers.values().map(|record| &**record)
    }

    pub fn replay_register(&mut self, record: &RegisterBrokerRecord, offset: i64) {
        let registration = BrokerRegistration {
            id: record.broker_id,
            epoch: record.broker_epoch,
            incarnation_id: record.incarnation_id,
            endpoints: record.end_points.clone(),
            features: record.features.clone(),
            rack: record.rack.as_deref().map(Arc::from),
            fenced: record.fenced,
            in_controlled_shutdown: record.in_controlled_shutdown,
            directories: record.log_dirs.clone(),
            register_offset: offset,
        };
        self.registrations.insert(record.broker_id, Arc::new(registration));
    }

    pub fn replay_unregister(&mut self, record: &UnregisterBrokerRecord) {
        self.registrations.remove(&record.broker_id);
    }

    /// Replays a fence or unfence record, as written by clusters older than 3.3.
    ///
    /// # Panics
    /// Panics if the registration doesn't exist.
    pub fn replay_fence(&mut self, id: i32, epoch: i64, fenced: bool) {
        let fenced = if fenced { 1 } else { -1 };
        let record =
            BrokerRegistrationChangeRecord { broker_id: id, broker_epoch: epoch, fenced, ..Default::default() };
        self.replay_change(&record);
    }

    /// Replays a registration change.
    ///
    /// # Panics
    /// Panics if the registration doesn't exist. A controller never writes such a record.
    pub fn replay_change(&mut self, record: &BrokerRegistrationChangeRecord) {
        let registration = self.registrations.get_mut(&record.broker_id).expect("the broker is registered");
        assert_eq!(registration.epoch, record.broker_epoch, "the record matches the current broker epoch");
        let registration = Arc::make_mut(registration);
        match record.fenced {
            0 => {}
            change => registration.fenced = change > 0,
        }
        if record.in_controlled_shutdown != 0 {
            registration.in_controlled_shutdown = record.in_controlled_shutdown > 0;
        }
        if !record.log_dirs.is_empty() {
            registration.directories.clone_from(&record.log_dirs);
        }
    }
}

impl Controller {
    /// Handles BrokerRegistration and returns the broker epoch.
    ///
    /// The records may start with partition changes that clean up after the broker's previous incarnation.
    /// `next_offset` is the offset that the first record will get in the metadata log. Replaying the records also calls
    /// `Heartbeats::register`.
    ///
    /// # Errors
    /// Returns Kafka's error, such as DUPLICATE_BROKER_REGISTRATION if another incarnation still has a valid session.
    pub fn register_broker(
        &self,
        request: &BrokerRegistrationRequest,
        heartbeats: &Heartbeats,
        next_offset: i64,
        now: SimTime,
    ) -> Result<Outcome<i64>, ApiError> {
        let id = request.broker_id.0;
        let existing = self.brokers.registration(id);
        self.check_registration(request)?;
        let is_same_incarnation = existing.is_some_and(|broker| broker.incarnation_id == request.incarnation_id);
        if existing.is_some_and(|broker| !is_same_incarnation && heartbeats.has_valid_session(id, broker.epoch, now)) {
            return Err(duplicate_registration_error());
        }
        let mut record = register_record(request, self.features.metadata_version());
        let mut records = Vec::new();
        match existing.filter(|_| is_same_incarnation) {
            // The same incarnation is registering again, so amend its existing registration.
            Some(existing) => {
                record.fenced = existing.fenced;
                record.in_controlled_shutdown = existing.in_controlled_shutdown;
                record.broker_epoch = existing.epoch;
            }
            None => {
                let is_clean_shutdown = existing.is_some_and(|broker| broker.epoch == request.previous_broker_epoch);
                self.handle_broker_shutdown(id, is_clean_shutdown, &mut records);
                record.broker_epoch = next_offset;
            }
        }
        let epoch = record.broker_epoch;
        let version = self.features.metadata_version().register_broker_record_version();
        records.push(VersionedRecord::new(record, version));
        Ok(Outcome { records, response: epoch })
    }

    fn check_registration(&self, request: &BrokerRegistrationRequest) -> Result<(), ApiError> {
        let cluster_id = &*self.settings.cluster_id;
        if &*request.cluster_id != cluster_id {
            let message = format!("Expected cluster ID {cluster_id}, but got cluster ID {}", request.cluster_id);
            return Err(ApiError::new(ErrorCode::INCONSISTENT_CLUSTER_ID, message));
        }
        if self.features.metadata_version().has_directories() {
            self.check_directories(request.broker_id.0, &request.log_dirs)?;
        }
        let range = |name: &str| {
            let feature = request.features.iter().find(|feature| &*feature.name == name);
            feature.map(|feature| (feature.min_supported_version, feature.max_supported_version))
        };
        if range(MetadataVersion::FEATURE).is_none() {
            let message = "Request features do not contain 'metadata.version'";
            return Err(ApiError::new(ErrorCode::INVALID_REGISTRATION, message));
        }
        for (name, level) in self.features.finalized() {
            // A broker that doesn't list a feature only supports level 0 (disabled).
            let (min, max) = range(name).unwrap_or((0, 0));
            if !(min..=max).contains(&level) {
                let message = format!(
                    "Unable to register because the broker does not support finalized version {level} of {name}. The \
                     broker wants a version between {min} and {max}, inclusive."
                );
                return Err(ApiError::new(ErrorCode::UNSUPPORTED_VERSION, message));
            }
        }
        Ok(())
    }

    /// Returns the initial heartbeat state for a newly active controller. Every unfenced broker is treated as having
    /// just sent a heartbeat. A fenced broker gets no session, so it can restart immediately.
    pub fn begin_heartbeats(&self, session_timeout: SimDuration, now: SimTime) -> Heartbeats {
        let mut heartbeats = Heartbeats::new(session_timeout);
        for broker in self.brokers.iter() {
            match broker.fenced {
                true => heartbeats.register(broker.id, true),
                false => heartbeats.touch(broker.id, broker.epoch, false, -1, now),
            }
        }
        heartbeats
    }

    /// Handles UnregisterBroker.
    ///
    /// # Errors
    /// Returns BROKER_ID_NOT_REGISTERED if the broker is unknown.
    pub fn unregister_broker(&self, id: i32) -> Result<Outcome<()>, ApiError> {
        let Some(registration) = self.brokers.registration(id) else {
            let message = format!("Broker ID {id} is not currently registered");
            return Err(ApiError::new(ErrorCode::BROKER_ID_NOT_REGISTERED, message));
        };
        let mut records = Vec::new();
        self.handle_broker_unregistered(id, registration.epoch, &mut records);
        Ok(Outcome { records, response: () })
    }
}

fn duplicate_registration_error() -> ApiError {
    let message = "Another broker is registered with that broker id. If the broker was recently restarted this should \
                   self-resolve once the heartbeat manager expires the broker's session.";
    ApiError::new(ErrorCode::DUPLICATE_BROKER_REGISTRATION, message)
}

fn register_record(request: &BrokerRegistrationRequest, version: MetadataVersion) -> RegisterBrokerRecord {
    let endpoint = |listener: &crate::wire::messages::broker_registration_request::Listener| BrokerEndpoint {
        name: listener.name.clone(),
        host: listener.host.clone(),
        port: listener.port,
        security_protocol: listener.security_protocol,
    };
    let feature = |name: &StrBytes, min: i16, max: i16| BrokerFeature {
        name: name.clone(),
        min_supported_version: min,
        max_supported_version: max,
    };
    let features = request.features.iter().map(|f| feature(&f.name, f.min_supported_version, f.max_supported_version));
    RegisterBrokerRecord {
        broker_id: request.broker_id.0,
        incarnation_id: request.incarnation_id,
        end_points: request.listeners.iter().map(endpoint).collect(),
        features: features.collect(),
        rack: request.rack.clone(),
        log_dirs: if version.has_directories() { request.log_dirs.clone() } else { Vec::new() },
        ..Default::default()
    }
}

/// Returns the features that a Kafka 4.1 broker advertises, in the same order.
pub fn supported_features() -> Vec<BrokerFeature> {
    let names =
        [GROUP_FEATURE, KRAFT_FEATURE, MetadataVersion::FEATURE, SHARE_FEATURE, TRANSACTION_FEATURE, ELR_FEATURE];
    let feature = |name: &'static str| {
        let (min, max) = FeatureControl::supported(name).expect("the controller supports this feature");
        BrokerFeature { name: StrBytes::from_static_str(name), min_supported_version: min, max_supported_version: max }
    };
    names.into_iter().map(feature).collect()
}
