//! Sentences about ZooKeeper's ensemble.

use crate::machine::{SessionName, ZkModeFact, ZooKeeperFact};
use crate::wire::zookeeper::{WatchKind, ZkError};
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

/// The sentence for what a ZooKeeper server tells.
pub(crate) fn zookeeper_text(fact: &ZooKeeperFact, who: &str) -> (Weight, String) {
    match fact {
        ZooKeeperFact::Looking { stops_serving: true } => {
            (Alarm, format!("{who} has lost touch with the majority or its leader: it drops its clients and votes."))
        }
        ZooKeeperFact::Looking { stops_serving: false } => (Routine, format!("{who} looks for a leader.")),
        ZooKeeperFact::Elected { epoch, sessions } => {
            let role = if *epoch == 0 { "serves alone".into() } else { format!("leads the ensemble in epoch {epoch}") };
            let again = if *sessions == 0 { "" } else { " Every session gets its full timeout again." };
            (Notable, format!("{who} {role}.{again}"))
        }
        ZooKeeperFact::Following { leader, epoch } => {
            (Routine, format!("{who} follows zookeeper {leader} in epoch {epoch}."))
        }
        ZooKeeperFact::SessionOpened { session, timeout, .. } => {
            (Routine, format!("ZooKeeper opens a session for {}, with a timeout of {timeout}.", client(session)))
        }
        ZooKeeperFact::SessionClosed { session, deleted, .. } => {
            let weight = if deleted.is_empty() { Routine } else { Notable };
            (weight, format!("ZooKeeper closes the session of {}{}.", client(session), with_it(deleted)))
        }
        ZooKeeperFact::SessionExpired { session, silent, deleted, .. } => {
            let (client, silent) = (client(session), terrarium_model::text::long(*silent));
            let weight = if deleted.is_empty() { Routine } else { Alarm };
            (
                weight,
                format!("ZooKeeper has not heard from {client} for {silent}: it ends the session{}.", with_it(deleted)),
            )
        }
        ZooKeeperFact::Written { session, created, changed, deleted, .. } => {
            let parts = [("creates", created), ("writes", changed), ("deletes", deleted)];
            let parts = parts.iter().filter(|(_, paths)| !paths.is_empty());
            let parts: Vec<String> = parts.map(|(verb, paths)| format!("{verb} {}", paths.join(", "))).collect();
            let what = if parts.is_empty() { "changes nothing".into() } else { parts.join(" and ") };
            (Routine, format!("ZooKeeper {what} for {}.", client(session)))
        }
        ZooKeeperFact::Refused { session, path, error, .. } => {
            (Routine, format!("ZooKeeper refuses a write of {} at {path}: {} ({error}).", client(session), why(*error)))
        }
        ZooKeeperFact::WatchFired { session, event } => {
            let what = match event.kind {
                WatchKind::NodeCreated => "is there now",
                WatchKind::NodeDeleted => "is gone",
                WatchKind::NodeDataChanged => "has new data",
                WatchKind::NodeChildrenChanged => "has other children",
            };
            (Routine, format!("A watch fires: {who} tells {} that {} {what}.", client(session), event.path))
        }
    }
}

/// The sentence for what a broker that runs on ZooKeeper tells.
pub(crate) fn zk_mode_text(fact: &ZkModeFact, who: &str) -> (Weight, String) {
    match fact {
        ZkModeFact::BrokerJoined { broker } => {
            (Notable, format!("The controller sees the znode of broker {broker}, and tells it of its partitions."))
        }
        ZkModeFact::BrokerGone { broker } => {
            (Alarm, format!("The controller sees that the znode of broker {broker} is gone."))
        }
        ZkModeFact::RaceLost { winner } => {
            (Notable, format!("{who} is too late: broker {winner} has created /controller."))
        }
        ZkModeFact::SessionLost => {
            (Alarm, format!("{who} learns that its session has expired. It opens a new one and registers again."))
        }
        ZkModeFact::ControllerReady { partitions } => {
            let partitions = if *partitions == 1 { "1 partition".into() } else { format!("{partitions} partitions") };
            (Routine, format!("{who} has read the state of {partitions} from ZooKeeper, and tells the brokers."))
        }
    }
}

fn client(session: &SessionName) -> &str {
    session.client.as_deref().unwrap_or("a client")
}

fn with_it(deleted: &[String]) -> String {
    if deleted.is_empty() { String::new() } else { format!(" and deletes {}", deleted.join(" and ")) }
}

fn why(error: ZkError) -> &'static str {
    match error {
        ZkError::NoNode => "the znode or its parent is missing",
        ZkError::NodeExists => "the znode exists already",
        ZkError::BadVersion => "the znode has another version",
        ZkError::NotEmpty => "the znode has children",
        ZkError::NoChildrenForEphemerals => "an ephemeral znode has no children",
        ZkError::BadArguments => "the path is not allowed",
        ZkError::ConnectionLoss => "the connection is lost",
        ZkError::SessionExpired => "the session has ended",
    }
}
