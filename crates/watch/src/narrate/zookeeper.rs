//! Event log sentences for the ZooKeeper ensemble and for brokers in ZooKeeper mode.

use crate::base::format::count;
use crate::machine::{SessionName, ZkModeFact, ZooKeeperFact};
use crate::wire::zookeeper::{WatchKind, ZkError};
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

/// Describes a fact from a ZooKeeper server.
pub(crate) fn zookeeper_text(fact: &ZooKeeperFact, actor: &str) -> (Weight, String) {
    match fact {
        ZooKeeperFact::Looking { stops_serving: true } => (
            Alarm,
            format!(
                "{actor} has lost contact with its leader or the majority. It disconnects its clients and starts \
             an election."
            ),
        ),
        ZooKeeperFact::Looking { stops_serving: false } => (Routine, format!("{actor} is looking for a leader.")),
        ZooKeeperFact::Elected { epoch, sessions } => {
            let role = if *epoch == 0 {
                "runs in standalone mode".into()
            } else {
                format!("leads the ensemble in epoch {epoch}")
            };
            let timeout_note = if *sessions == 0 { "" } else { " Every session’s timeout starts over." };
            (Notable, format!("{actor} {role}.{timeout_note}"))
        }
        ZooKeeperFact::Following { leader, epoch } => {
            (Routine, format!("{actor} follows zookeeper {leader} in epoch {epoch}."))
        }
        ZooKeeperFact::SessionOpened { session, timeout, .. } => {
            (Routine, format!("ZooKeeper opens a session for {}, with a timeout of {timeout}.", client_name(session)))
        }
        ZooKeeperFact::SessionClosed { session, deleted, .. } => {
            let weight = if deleted.is_empty() { Routine } else { Notable };
            (weight, format!("ZooKeeper closes the session for {}{}.", client_name(session), deletion_clause(deleted)))
        }
        ZooKeeperFact::SessionExpired { session, silent, deleted, .. } => {
            let (client, silence) = (client_name(session), terrarium_model::text::format_duration(*silent));
            let weight = if deleted.is_empty() { Routine } else { Alarm };
            (
                weight,
                format!(
                    "ZooKeeper hasn’t heard from {client} for {silence}, so it expires the session{}.",
                    deletion_clause(deleted)
                ),
            )
        }
        ZooKeeperFact::Written { session, created, changed, deleted, .. } => {
            let parts = [("creates", created), ("writes", changed), ("deletes", deleted)];
            let parts = parts.iter().filter(|(_, paths)| !paths.is_empty());
            let parts: Vec<String> = parts.map(|(verb, paths)| format!("{verb} {}", paths.join(", "))).collect();
            let changes = if parts.is_empty() { "changes nothing".into() } else { parts.join(" and ") };
            (Routine, format!("ZooKeeper {changes} for {}.", client_name(session)))
        }
        ZooKeeperFact::Refused { session, path, error, .. } => (
            Routine,
            format!(
                "ZooKeeper rejects a write from {} to {path}: {} ({error}).",
                client_name(session),
                error_text(*error)
            ),
        ),
        ZooKeeperFact::WatchFired { session, event } => {
            let change = match event.kind {
                WatchKind::NodeCreated => "was created",
                WatchKind::NodeDeleted => "was deleted",
                WatchKind::NodeDataChanged => "has new data",
                WatchKind::NodeChildrenChanged => "has different children",
            };
            (Routine, format!("A watch fires: {actor} tells {} that {} {change}.", client_name(session), event.path))
        }
    }
}

/// Describes a fact from a broker in ZooKeeper mode.
pub(crate) fn zk_mode_text(fact: &ZkModeFact, actor: &str) -> (Weight, String) {
    match fact {
        ZkModeFact::BrokerJoined { broker } => {
            (Notable, format!("The controller sees broker {broker}’s znode and sends the broker its partitions."))
        }
        ZkModeFact::BrokerGone { broker } => {
            (Alarm, format!("The controller sees that broker {broker}’s znode is gone."))
        }
        ZkModeFact::RaceLost { winner } => (
            Notable,
            format!("{actor} loses the controller election because broker {winner} created /controller first."),
        ),
        ZkModeFact::SessionLost => {
            (Alarm, format!("{actor} learns that its session has expired. It opens a new one and registers again."))
        }
        ZkModeFact::ControllerReady { partitions } => {
            let partitions = count(i64::from(*partitions), "partition");
            (Routine, format!("{actor} has read the state of {partitions} from ZooKeeper and sends it to the brokers."))
        }
    }
}

/// Returns the ID of the broker that owns a session, if a broker does.
pub(crate) fn broker_of(session: &SessionName) -> Option<i32> {
    session.client.as_deref()?.strip_prefix("broker ")?.parse().ok()
}

fn client_name(session: &SessionName) -> &str {
    session.client.as_deref().unwrap_or("a client")
}

fn deletion_clause(deleted: &[String]) -> String {
    if deleted.is_empty() { String::new() } else { format!(" and deletes {}", deleted.join(" and ")) }
}

fn error_text(error: ZkError) -> &'static str {
    match error {
        ZkError::NoNode => "the znode or its parent is missing",
        ZkError::NodeExists => "the znode already exists",
        ZkError::BadVersion => "the znode’s version doesn’t match",
        ZkError::NotEmpty => "the znode has children",
        ZkError::NoChildrenForEphemerals => "an ephemeral znode can’t have children",
        ZkError::BadArguments => "the path is invalid",
        ZkError::ConnectionLoss => "the connection was lost",
        ZkError::SessionExpired => "the session has expired",
    }
}
