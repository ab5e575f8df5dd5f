//! The ZooKeeper tab: the controller, the brokers' sessions, the latest writes, and the znode tree.

use crate::base::format::{format_log_time, format_seconds};
use crate::widgets::cluster::Cluster;
use crate::widgets::terms::{link_terms, term_link};
use terrarium_model::inspector::{ZnodeRow, watched_absent, znode_rows};
use terrarium_model::playback::Player;
use terrarium_model::scene::{BrokerView, EnsembleView, Process, Scene, ZnodeWrite, is_recent};
use yew::prelude::*;

/// The maximum number of sessions to list.
const MAX_SESSIONS: usize = 12;

/// The maximum number of a znode's watchers to name.
const MAX_NAMED_WATCHERS: usize = 4;

pub(crate) fn znodes(cluster: &Cluster) -> Html {
    let render = |player: &Player| {
        let (scene, now) = (player.scene(), player.now());
        let ensemble = scene.ensemble.as_ref()?;
        Some(html! {
            <div class="znodes">
                <div>{ controller(ensemble) }{ sessions(scene, now) }{ writes(ensemble, now) }</div>
                { tree(scene, now) }
            </div>
        })
    };
    cluster.session.with_player(render).flatten().unwrap_or_default()
}

fn controller(ensemble: &EnsembleView) -> Html {
    let race = ensemble.race.as_ref().filter(|race| ensemble.controller == Some(race.winner));
    let text =
        race.map_or("No broker holds /controller. The first one to create it becomes the controller.".into(), |race| {
            let (winner, at, epoch) = (race.winner, format_seconds(race.at.0, 1), ensemble.controller_epoch);
            let rejected: Vec<String> = race.refused.iter().map(|id| format!("broker {id}")).collect();
            let rejected =
                if rejected.is_empty() { String::new() } else { format!(" Rejected: {}.", rejected.join(", ")) };
            format!("Broker {winner} created /controller first, at {at}, with controller epoch {epoch}.{rejected}")
        });
    html! { <><h3>{ link_terms("Controller") }</h3><p class="race">{ text }</p></> }
}

fn sessions(scene: &Scene, now: f64) -> Html {
    let row = |(id, view): (&i32, &BrokerView)| {
        let remaining = view.session.map(|it| ((it.until.0 as f64 - now).max(0.0), it.span().0 as f64));
        let text = match remaining {
            _ if view.fenced => "none".into(),
            None => "frozen".into(),
            Some((remaining, _)) => format!("{} left", format_seconds(remaining as u64, 1)),
        };
        let width =
            format!("width: {:.0}%", remaining.map_or(0.0, |(remaining, all)| 100.0 * remaining / all.max(1.0)));
        let is_late = scene.broker_process(*id) != Process::Running
            || view.session.is_some_and(|it| now > (it.since + view.heartbeat).0 as f64);
        html! {
            <li key={*id} class={is_late.then_some("late")}>
                { format!("Broker {id}") }
                <i><i style={width}></i></i>
                <span class="mono">{ text }</span>
            </li>
        }
    };
    html! {
        <>
            <h3>{ term_link("ZooKeeper session", "Sessions") }</h3>
            <ul class="sessions-left">{ for scene.brokers.iter().take(MAX_SESSIONS).map(row) }</ul>
        </>
    }
}

fn writes(ensemble: &EnsembleView, now: f64) -> Html {
    let row = |write: &ZnodeWrite| {
        let changes = write.changes.iter().take(2).map(|(change, path)| format!("{} {path}", change.word()));
        let more =
            if write.changes.len() > 2 { format!(" and {} more", write.changes.len() - 2) } else { String::new() };
        html! {
            <li class={is_recent(write.at, now).then_some("fresh")}><time>{ format_log_time(write.at.0) }</time>
                <span>{ changes.collect::<Vec<_>>().join(", ") + &more }</span></li>
        }
    };
    html! {
        <><h3>{ "Latest writes" }</h3><ol class="writes mono">{ for ensemble.writes.iter().rev().map(row) }</ol></>
    }
}

fn tree(scene: &Scene, now: f64) -> Html {
    let row = |row: ZnodeRow<'_>| {
        let owner = row.znode.owner.map(|host| format!("ephemeral, owned by {}", scene.host_name(host)));
        let data = row.znode.data.as_deref().unwrap_or_default().to_owned();
        html! {
            <tr key={row.path} class={row.change.map(|_| "fresh")}>
                <th
                    scope="row"
                    class="mono"
                    title={row.path.to_owned()}
                    style={format!("padding-left: {}px", 4 + 14 * row.depth)}
                >
                    { row.name }
                    if row.more > 0 { <small>{ format!("{} not listed", row.more) }</small> }
                    if let Some(owner) = owner { <b>{ owner }</b> }
                    if let Some(change) = row.change { <mark>{ format!("just {}", change.word()) }</mark> }
                </th>
                <td>{ watchers(scene, row.watchers) }</td><td class="mono">{ row.znode.version }</td>
                <td class="mono data" title={data.clone()}>{ data }</td>
            </tr>
        }
    };
    let absent = watched_absent(scene).map(|(path, hosts)| {
        html! {
            <tr key={&**path} class="q"><th scope="row" class="mono">{ &**path }<small>{ "doesn’t exist" }</small></th>
                <td>{ watchers(scene, hosts) }</td><td></td><td></td></tr>
        }
    });
    html! {
        <table>
            <thead>
                <tr>
                    <th scope="col">{ link_terms("Znode") }</th>
                    <th scope="col">{ term_link("ZooKeeper watch", "Watched by") }</th>
                    <th scope="col">{ "Version" }</th>
                    <th scope="col">{ "Data" }</th>
                </tr>
            </thead>
            <tbody>{ for znode_rows(scene, now).into_iter().map(row).chain(absent) }</tbody>
        </table>
    }
}

/// Formats a list of watchers, such as `broker 1` or `brokers 1, 2, 3`.
fn watchers(scene: &Scene, hosts: &[u32]) -> String {
    let names: Vec<_> = hosts.iter().map(|host| scene.host_name(*host)).collect();
    match names.len() {
        0 | 1 => names.concat(),
        n if n > MAX_NAMED_WATCHERS => format!("{n} brokers"),
        _ => format!("brokers {}", names.join(", ").replace("broker ", "")),
    }
}
