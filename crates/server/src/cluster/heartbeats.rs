//! Tracks broker liveness (Kafka's `BrokerHeartbeatManager`, KIP-631): each broker's last heartbeat, metadata offset,
//! and next state.
//!
//! Every `broker.heartbeat.interval.ms`, a broker sends the active controller a BrokerHeartbeat. It says how far the
//! broker has replayed the metadata log, and whether it wants to be fenced or to shut down. A broker normally goes
//! through the [`BrokerState`]s in order: it registers as fenced, is unfenced once it has caught up, hands over its
//! leaderships in a controlled shutdown, and exits. `fencing` turns these transitions into metadata records.
//!
//! Heartbeats are the only controller state that isn't in the metadata log, and only the active controller has them. A
//! newly active controller treats every unfenced broker as having just sent a heartbeat, so a failover gives a dead
//! broker another full session.
//!
//! A broker is only considered dead when its session (`broker.session.timeout.ms`) expires. A dropped connection
//! doesn't count. Until then, no other process can register with its ID, not even the same broker after a restart.

use super::ClusterControl;
use crate::base::{Countdown, OrdMap, SimDuration, SimTime};
use crate::wire::MetadataRecord;

/// A broker's state in the heartbeat state machine (`BrokerControlState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerState {
    /// Registered, but leads no partitions and is hidden from clients.
    Fenced,
    Unfenced,
    /// Waiting for other brokers to take over before shutting down.
    ControlledShutdown,
    /// Allowed to exit.
    ShutdownNow,
}

impl BrokerState {
    pub fn is_fenced(self) -> bool {
        matches!(self, Self::Fenced | Self::ShutdownNow)
    }
}

/// The progress and desired state that a broker reports in a heartbeat.
#[derive(Clone, Copy, Debug, Default)]
pub struct HeartbeatIntent {
    /// How far the broker has replayed the metadata log.
    pub metadata_offset: i64,
    /// The broker wants to become or stay fenced.
    pub fence: bool,
    /// The broker wants to shut down.
    pub shut_down: bool,
}

/// One broker's heartbeat state.
#[derive(Clone, Debug)]
struct Heartbeat {
    fenced: bool,
    metadata_offset: i64,
    /// The offset that the other brokers must reach before this one can exit, or -1 if it isn't shutting down.
    shutdown_offset: i64,
}

/// The heartbeat state of all brokers.
#[derive(Clone, Debug)]
pub struct Heartbeats {
    session_timeout: SimDuration,
    brokers: OrdMap<i32, Heartbeat>,
    /// The last heartbeat time of each open session, keyed by broker ID and epoch.
    last_heartbeats: OrdMap<(i32, i64), SimTime>,
}

impl Heartbeats {
    /// Creates an empty tracker. `session_timeout` is `broker.session.timeout.ms`.
    pub fn new(session_timeout: SimDuration) -> Self {
        Self { session_timeout, brokers: OrdMap::new(), last_heartbeats: OrdMap::new() }
    }

    /// Applies a metadata record. `brokers` must already have replayed it.
    pub fn replay(&mut self, record: &MetadataRecord, brokers: &ClusterControl) {
        let id = match record {
            MetadataRecord::RegisterBroker(record) => {
                self.brokers.remove(&record.broker_id);
                record.broker_id
            }
            MetadataRecord::BrokerRegistrationChange(record) => record.broker_id,
            MetadataRecord::FenceBroker(record) => record.id,
            MetadataRecord::UnfenceBroker(record) => record.id,
            MetadataRecord::UnregisterBroker(record) => {
                self.brokers.remove(&record.broker_id);
                return;
            }
            _ => return,
        };

        if let Some(registration) = brokers.registration(id) {
            self.register(id, registration.fenced);
        }
    }

    /// Records a new or changed registration. The session doesn't start until the first heartbeat. The broker's
    /// metadata offset is reset until its next heartbeat, unless this call changes whether it's fenced.
    pub(super) fn register(&mut self, id: i32, fenced: bool) {
        let existing = self.brokers.get(&id);
        let metadata_offset =
            existing.filter(|broker| broker.fenced != fenced).map_or(-1, |broker| broker.metadata_offset);
        let shutdown_offset = existing.filter(|_| !fenced).map_or(-1, |broker| broker.shutdown_offset);
        self.brokers.insert(id, Heartbeat { fenced, metadata_offset, shutdown_offset });
    }

    /// Records a broker's heartbeat, which extends its session.
    pub fn touch(&mut self, id: i32, epoch: i64, fenced: bool, metadata_offset: i64, now: SimTime) {
        let shutdown_offset = match self.brokers.get(&id) {
            Some(broker) if !fenced => broker.shutdown_offset,
            _ => -1,
        };
        self.brokers.insert(id, Heartbeat { fenced, metadata_offset, shutdown_offset });
        self.last_heartbeats.insert((id, epoch), now);
    }

    /// Marks a broker as fenced after its session expires.
    pub fn fence(&mut self, id: i32) {
        if let Some(broker) = self.brokers.get_mut(&id) {
            broker.fenced = true;
            broker.shutdown_offset = -1;
        }
    }

    /// Returns `true` if the broker has an unexpired session at this epoch.
    pub fn has_valid_session(&self, id: i32, epoch: i64, now: SimTime) -> bool {
        self.last_heartbeats
            .get(&(id, epoch))
            .is_some_and(|last_heartbeat| now <= *last_heartbeat + self.session_timeout)
    }

    /// Returns the time of a broker's last heartbeat and the time its session expires, or `None` if it has no session.
    pub fn session(&self, id: i32, epoch: i64) -> Option<Countdown> {
        let since = *self.last_heartbeats.get(&(id, epoch))?;
        Some(Countdown { since, until: since + self.session_timeout })
    }

    /// Returns the session that expires first, and its broker.
    pub(crate) fn oldest_session(&self) -> Option<(i32, Countdown)> {
        let (&(id, epoch), _) = self.last_heartbeats.iter().min_by_key(|(_, last_heartbeat)| **last_heartbeat)?;
        Some((id, self.session(id, epoch)?))
    }

    /// Removes the oldest expired session, if any, and returns its broker ID and epoch. A broker that's already fenced
    /// is returned too, once.
    pub fn remove_expired(&mut self, now: SimTime) -> Option<(i32, i64)> {
        let (&broker, last_heartbeat) =
            self.last_heartbeats.iter().min_by_key(|(_, last_heartbeat)| **last_heartbeat)?;
        if now <= *last_heartbeat + self.session_timeout {
            return None;
        }

        self.last_heartbeats.remove(&broker);
        Some(broker)
    }

    /// Returns the time when the next session expires if no heartbeat arrives.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let first = self.last_heartbeats.values().min()?;
        // A session is still valid at exactly its timeout.
        Some(*first + self.session_timeout + SimDuration::from_micros(1))
    }

    /// Records that a broker's controlled shutdown started with records that end at `offset`.
    pub fn set_shutdown_offset(&mut self, id: i32, offset: i64) {
        if let Some(broker) = self.brokers.get_mut(&id).filter(|broker| !broker.fenced && broker.shutdown_offset < 0) {
            broker.shutdown_offset = offset;
        }
    }

    /// Returns a broker's current state and its state after this heartbeat. The broker stays fenced until it has
    /// replayed the metadata log up to `register_offset`, the offset of its registration.
    pub fn next_state(
        &self,
        id: i32,
        intent: HeartbeatIntent,
        register_offset: i64,
        has_leaderships: impl Fn() -> bool,
    ) -> (BrokerState, BrokerState) {
        let broker = self.brokers.get(&id).expect("a registered broker has a heartbeat state");
        let current = match broker {
            Heartbeat { shutdown_offset, .. } if *shutdown_offset >= 0 => BrokerState::ControlledShutdown,
            Heartbeat { fenced: true, .. } => BrokerState::Fenced,
            _ => BrokerState::Unfenced,
        };

        let next = match current {
            // A fenced broker leads nothing, so it has nothing to hand over.
            BrokerState::Fenced if intent.shut_down => BrokerState::ShutdownNow,
            // A broker that is still catching up would serve clients from stale metadata.
            BrokerState::Fenced if intent.fence || intent.metadata_offset < register_offset => BrokerState::Fenced,
            BrokerState::Unfenced if intent.fence && intent.shut_down => BrokerState::ShutdownNow,
            BrokerState::Unfenced if intent.fence => BrokerState::Fenced,
            BrokerState::Unfenced if intent.shut_down && has_leaderships() => BrokerState::ControlledShutdown,
            BrokerState::Unfenced if intent.shut_down => BrokerState::ShutdownNow,
            BrokerState::Fenced | BrokerState::Unfenced => BrokerState::Unfenced,
            // A broker in controlled shutdown waits until every active broker has replayed its leader changes. Until
            // then, they could still send clients to it.
            _ if has_leaderships() || broker.shutdown_offset > self.lowest_active_offset() => {
                BrokerState::ControlledShutdown
            }
            _ => BrokerState::ShutdownNow,
        };

        (current, next)
    }

    /// How far the slowest broker in service has read the metadata log.
    fn lowest_active_offset(&self) -> i64 {
        let active = self.brokers.values().filter(|broker| !broker.fenced && broker.shutdown_offset < 0);
        active.map(|broker| broker.metadata_offset).min().unwrap_or(i64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: SimDuration = SimDuration::from_secs(1);

    fn at(seconds: u64) -> SimTime {
        SimTime::ZERO + SECOND * seconds
    }

    fn intent(metadata_offset: i64, fence: bool, shut_down: bool) -> HeartbeatIntent {
        HeartbeatIntent { metadata_offset, fence, shut_down }
    }

    #[test]
    fn sessions_expire_in_order_and_only_once() {
        let mut heartbeats = Heartbeats::new(SECOND * 9);
        heartbeats.touch(1, 10, true, -1, at(0));
        heartbeats.touch(2, 11, true, -1, at(1));
        heartbeats.touch(1, 10, false, 5, at(2));
        assert_eq!(heartbeats.remove_expired(at(10)), None);
        assert!(heartbeats.has_valid_session(2, 11, at(10)));
        assert_eq!(heartbeats.remove_expired(at(12)), Some((2, 11)));
        assert!(!heartbeats.has_valid_session(2, 11, at(12)));
        assert_eq!(heartbeats.remove_expired(at(12)), Some((1, 10)));
        assert_eq!(heartbeats.remove_expired(at(99)), None);
    }

    #[test]
    fn unfences_a_broker_once_it_has_replayed_its_registration() {
        let mut heartbeats = Heartbeats::new(SECOND * 9);
        heartbeats.register(1, true);
        let next = |w| heartbeats.next_state(1, w, 12, || false).1;
        assert_eq!(next(intent(11, false, false)), BrokerState::Fenced);
        assert_eq!(next(intent(12, true, false)), BrokerState::Fenced);
        assert_eq!(next(intent(12, false, false)), BrokerState::Unfenced);
        assert_eq!(next(intent(12, true, true)), BrokerState::ShutdownNow);
    }

    #[test]
    fn shutdown_waits_for_other_brokers_to_replay_the_leader_changes() {
        let mut heartbeats = Heartbeats::new(SECOND * 9);
        heartbeats.touch(1, 10, false, 20, at(0));
        heartbeats.touch(2, 11, false, 20, at(0));
        assert_eq!(heartbeats.next_state(1, intent(20, false, true), 0, || true).1, BrokerState::ControlledShutdown);
        heartbeats.set_shutdown_offset(1, 25);
        let state = heartbeats.next_state(1, intent(20, false, true), 0, || false);
        assert_eq!(state, (BrokerState::ControlledShutdown, BrokerState::ControlledShutdown));
        heartbeats.touch(2, 11, false, 25, at(2));
        assert_eq!(heartbeats.next_state(1, intent(20, false, true), 0, || false).1, BrokerState::ShutdownNow);
    }
}
