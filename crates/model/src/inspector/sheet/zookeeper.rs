//! The inspector in ZooKeeper mode: the sheet for a ZooKeeper server, and the session rows of a broker's sheet.

use super::{Sheet, Table, add_process_state};
use crate::base::format::format_seconds;
use crate::scene::{BROKERS_ZNODE, BrokerPhase, BrokerView, EnsembleView, Scene, Tone, ZooKeeperRole};
use crate::stage::process_word;

/// Builds the sheet for a ZooKeeper server.
pub(super) fn server_sheet(scene: &Scene, id: i32, now: f64) -> Sheet {
    let mut out = Sheet { title: format!("ZooKeeper server {id}"), ..Sheet::default() };
    let Some((ensemble, view)) = scene.ensemble.as_ref().and_then(|it| Some((it, it.servers.get(&id)?))) else {
        return out;
    };
    add_process_state(&mut out, scene, view.host, now);
    let (server_count, majority) = (ensemble.servers.len(), ensemble.majority());
    out.lead = match view.role {
        _ if scene.lacks_majority() && server_count > 1 => {
            format!(
                "ZooKeeper can’t serve requests until {majority} of its {server_count} servers can reach each other."
            )
        }
        _ if out.state.is_some() && server_count == 1 => "Until it’s back, the cluster’s metadata can’t change.".into(),
        _ if out.state.is_some() => "The other servers are a majority, so they continue without it.".into(),
        ZooKeeperRole::Standalone => {
            "It stores the znodes and expires the ZooKeeper sessions of unresponsive brokers.".into()
        }
        ZooKeeperRole::Leader => {
            "It orders all writes to znodes and expires the ZooKeeper sessions of unresponsive brokers.".into()
        }
        ZooKeeperRole::Follower => {
            "It serves reads from its copy of the znodes and forwards writes to the leader.".into()
        }
        ZooKeeperRole::Looking => "It’s taking part in an election, and won’t serve brokers until that’s over.".into(),
    };
    if out.state.is_none() {
        let tone = if view.role == ZooKeeperRole::Looking { Tone::Warn } else { Tone::Plain };
        out.state = Some((crate::text::capitalize(view.role.word()), tone));
    }
    out.add_row("Last zxid", format!("{:#x}", view.zxid));
    out.add_row("Znodes", scene.znodes.len());
    out.add_row("Controller", ensemble.controller.map_or("none".into(), |id| format!("Broker {id}")));
    out.add_row("Controller epoch", ensemble.controller_epoch);
    out.tables.push(servers_table(scene, ensemble));
    out
}

fn servers_table(scene: &Scene, ensemble: &EnsembleView) -> Table {
    let rows = ensemble.servers.iter().map(|(id, server)| {
        let down = process_word(scene.zookeeper_process(*id));
        let cells =
            vec![format!("Server {id}"), format!("{:#x}", server.zxid), down.unwrap_or(server.role.word()).into()];
        (cells, if down.is_some() { Tone::Quiet } else { Tone::Plain })
    });
    Table { title: "Ensemble", head: vec!["", "zxid", "state"], rows: rows.collect() }
}

/// Adds a broker's znode and ZooKeeper session to its sheet.
pub(super) fn add_broker_session(out: &mut Sheet, scene: &Scene, (id, view): (i32, &BrokerView), now: f64) {
    let (is_up, is_controller) = (scene.broker_process(id).is_up(), scene.is_controller(id));
    let lead = match (is_up, view.fenced) {
        (true, _) if view.phase == BrokerPhase::Starting => "It’s opening a ZooKeeper session and creating its znode.",
        (true, _) if view.phase != BrokerPhase::Running => "",
        (true, true) => "Its znode is gone, so the controller considers it dead. It needs a new ZooKeeper session.",
        (true, false) => "",
        (false, true) => "Its process is down, and its znode is gone.",
        (false, false) => "Its process is down, but its znode remains until its ZooKeeper session expires.",
    };
    if !lead.is_empty() {
        out.lead = lead.into();
    }
    if is_controller {
        out.lead += if is_up { " It’s also the controller." } else { " Until then, it’s still the controller." };
        out.state.get_or_insert(("Controller".into(), Tone::Plain));
        out.add_row("Controller epoch", scene.ensemble.as_ref().map_or(0, |it| it.controller_epoch));
    }
    if view.fenced {
        out.state.get_or_insert(("No znode".into(), Tone::Warn));
        return out.add_row_with_tone("Znode", "none", Tone::Warn);
    }
    out.add_row("Znode", format!("{BROKERS_ZNODE}/{id}"));
    match view.session {
        Some(session) => {
            let remaining = format_seconds(session.until.0.saturating_sub(now as u64), 1);
            out.add_row_with_tone(
                "ZooKeeper session",
                format!("{remaining} left"),
                if is_up { Tone::Plain } else { Tone::Warn },
            );
        }
        None => out.add_row_with_tone("ZooKeeper session", "timer stopped", Tone::Warn),
    }
}
