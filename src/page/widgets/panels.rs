//! The drawer's pages. This file has the event log, the messages, and the tables.

pub(crate) mod applications;
pub(crate) mod branches;
pub(crate) mod bytes;
pub(crate) mod charts;
pub(crate) mod drawer;
mod events;
pub(crate) mod groups;
pub(crate) mod inspector;
mod lag;
pub(crate) mod logs;
pub(crate) mod metrics;
pub(crate) mod records;
pub(crate) mod schemas;
pub(crate) mod timeline;
mod tracks;
pub(crate) mod znodes;

use crate::base::SimTime;
use crate::base::format::format_log_time;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::dialog::add_form::input_value;
use crate::widgets::filter::FilterField;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terms::{link_terms, term_link};
use terrarium_model::filter::Filter;
use terrarium_model::playback::Player;
use terrarium_model::scene::{Arrival, EnsembleView, PacketView, Role, Scene, is_system_topic};
use terrarium_model::stage::{Selection, process_word};
use terrarium_model::timeline::Weight;
use yew::prelude::*;

const MAX_LIST_ROWS: usize = 80;

const MAX_TABLE_ROWS: usize = 200;

fn weight_class(weight: Weight) -> &'static str {
    match weight {
        Weight::Routine => "routine",
        Weight::Notable => "notable",
        Weight::Alarm => "alarm",
    }
}

/// Renders an event's time, which moves the playhead there.
fn time_button(cluster: &Cluster, at: SimTime) -> Html {
    let onclick = cluster.sender.callback(move |_| PlaybackAction::Seek(at));
    html! { <button class="link" {onclick} title="Go to this moment"><time>{ format_log_time(at.0) }</time></button> }
}

/// Renders the event log, newest first.
pub(crate) fn event_log(cluster: &Cluster) -> Html {
    // Playback redraws the list all the time, so it gets a shorter one.
    let max_rows = if cluster.session.is_playing() { MAX_LIST_ROWS } else { usize::MAX };
    let rows = |player: &Player| -> Html {
        player
            .lines()
            .iter()
            .rev()
            .take(max_rows)
            .map(|(n, line)| {
                let class = weight_class(line.weight);
                html! { <li key={*n} {class}>{ time_button(cluster, line.at) }{ &line.text }</li> }
            })
            .collect()
    };
    html! {
        <>
            <ol class="log">{ cluster.session.with_player(rows).unwrap_or_default() }</ol>
            <p class="q">{ "If an earlier event isn’t listed, rewind to see it." }</p>
        </>
    }
}

/// Renders the latest messages, newest first.
pub(crate) fn messages(cluster: &Cluster) -> Html {
    let row = |scene: &Scene, packet: &PacketView| {
        let id = packet.id;
        // During playback, newer messages would soon push this one out of the list and the inspector.
        let pause = cluster.session.is_playing();
        let inspect = cluster.sender.batch_callback(move |_| {
            pause
                .then_some(Action::Play(false))
                .into_iter()
                .chain([SelectAction::Inspect(Selection::Packet(id)).into()])
        });
        let kind = if packet.response {
            "response"
        } else if packet.is_zookeeper() {
            ""
        } else {
            "request"
        };
        let protocol = match packet.version {
            _ if packet.is_http() => "HTTP".to_owned(),
            _ if packet.is_zookeeper() => "ZooKeeper".to_owned(),
            version => format!("v{version}"),
        };
        let (latency, is_alarm) = match Arrival::of(packet) {
            Arrival::At(at) => (format!("{:.1}", at.since(packet.sent).0 as f64 / 1e3), packet.is_rejection()),
            Arrival::Waiting => ("waiting".into(), true),
            Arrival::Lost => ("lost".into(), true),
        };
        html! {
            <tr key={packet.id.0} class={is_alarm.then_some("alarm")}>
                <td class="mono">{ format_log_time(packet.sent.0) }</td>
                <td>
                    { scene.host_name(packet.from).to_string() }
                    { " to " }
                    { scene.host_name(packet.to).to_string() }
                </td>
                <td>
                    <button class="link" onclick={inspect}>
                        <b>{ &*packet.api }</b>
                        { format!(" {protocol} {kind}") }
                    </button>
                </td>
                <td>{ packet.summary() }</td>
                <td class="r">{ packet.size }</td>
                <td class="r">{ latency }</td>
            </tr>
        }
    };
    let field = FilterField {
        label: "Filter messages",
        placeholder: "Filter by type, host, topic, or error",
        text: &cluster.selection.messages_filter,
        on_change: cluster.sender.callback(SelectAction::FilterMessages),
    };
    let filter = Filter::new(field.text);
    let render = |player: &Player| {
        let (scene, messages) = (player.scene(), player.messages());
        let found = messages.iter().rev().filter(|packet| filter.matches_message(packet, scene));
        let rows: Vec<Html> = found.take(MAX_LIST_ROWS).map(|packet| row(scene, packet)).collect();
        let has_rows = !rows.is_empty();
        let advice = format!("Only the latest {} messages are searched. Rewind to find earlier ones.", messages.len());
        html! {
            <>
                { field.view(topic_menu(&field, scene)) }
                if rows.is_empty() && !messages.is_empty() {
                    { field.no_match("messages", &advice) }
                } else {
                    { message_table(rows) }
                }
                if has_rows {
                    <p class="q">{ "Only the latest messages are listed. Filter or rewind to see earlier ones." }</p>
                }
            </>
        }
    };
    cluster.session.with_player(render).unwrap_or_default()
}

/// Renders the menu that fills in a filter with a topic's name. Kafka's internal topics come last.
fn topic_menu(field: &FilterField<'_>, scene: &Scene) -> Html {
    let (internal, user_topics): (Vec<_>, Vec<_>) = scene.topics.keys().partition(|topic| is_system_topic(topic));
    let chosen = if scene.topics.contains_key(field.text) { field.text } else { "" };
    // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
    let option = |topic: &str| {
        let (selected, label) = (topic == chosen, if topic.is_empty() { "All topics" } else { topic });
        html! { <option key={format!("{topic} {selected}")} {selected} value={topic.to_owned()}>{ label }</option> }
    };
    let topics = [""].into_iter().chain(user_topics.into_iter().chain(internal).map(|topic| &**topic));
    let onchange = field.on_change.reform(|event: Event| input_value(event.target()));
    html! { <select aria-label="Filter by topic" {onchange}>{ for topics.map(option) }</select> }
}

fn message_table(rows: Vec<Html>) -> Html {
    html! {
        <table class="grid">
            <thead>
                <tr>
                    <th scope="col">{ "Sent (s)" }</th>
                    <th scope="col">{ "Route" }</th>
                    <th scope="col">{ "Type" }</th>
                    <th scope="col">{ "Content" }</th>
                    <th scope="col" class="r">{ "Bytes" }</th>
                    <th scope="col" class="r">{ "Latency (ms)" }</th>
                </tr>
            </thead>
            <tbody>{ for rows }</tbody>
        </table>
    }
}

/// Renders the stage's data as tables, for users who can't see the canvas.
pub(crate) fn tables(cluster: &Cluster) -> Html {
    let field = FilterField {
        label: "Filter tables",
        placeholder: "Filter by topic, broker, group, or client",
        text: &cluster.selection.tables_filter,
        on_change: cluster.sender.callback(SelectAction::FilterTables),
    };
    let filter = Filter::new(field.text);
    let render = |player: &Player| {
        let tables =
            [partitions, brokers, controllers, clients].map(|table| table(&cluster.sender, player.scene(), &filter));
        html! {
            <>
                { field.view(Html::default()) }
                if tables.iter().all(Option::is_none) {
                    { field.no_match("rows", "Try part of the name of a topic, broker, group, or client.") }
                }
                { for tables.map(Option::unwrap_or_default) }
            </>
        }
    };
    cluster.session.with_player(render).unwrap_or_default()
}

/// Renders a row header that inspects the row's subject.
fn row_header(sender: &Sender, name: String, selection: Selection) -> Html {
    let choose = sender.callback(move |_| SelectAction::Inspect(selection.clone()));
    html! { <th scope="row"><button class="link" onclick={choose}>{ name }</button></th> }
}

fn partitions(sender: &Sender, scene: &Scene, filter: &Filter) -> Option<Html> {
    let row = |(tp, view): (&crate::base::TopicPartition, &terrarium_model::scene::PartitionView)| {
        let leader = view.leader.map_or("none".into(), |id| id.to_string());
        let replica = scene.foremost_replica(tp).cloned().unwrap_or_default();
        html! {
            <tr key={tp.to_string()}>
                { row_header(sender, tp.to_string(), Selection::Partition(tp.clone())) }
                <td class="r">{ leader }</td>
                <td class="r">{ format!("{:?}", view.isr) }</td>
                <td class="r">{ replica.hw }</td>
                <td class="r">{ scene.log_end_offset(tp) }</td>
                <td class="r">{ format!("{:?}", view.replicas) }</td>
                <td class="r">{ format!("{:?}", view.elr) }</td>
                <td class="r">{ view.leader_epoch }</td>
                <td class="r">{ replica.start }</td>
            </tr>
        }
    };
    let rows = filter.partitions(scene);
    (!rows.is_empty()).then(|| {
        html! {
            <table class="grid">
                <caption>{ caption("Partitions", rows.len()) }</caption>
                <thead>
                    <tr>
                        <th scope="col">{ link_terms("Partition") }</th>
                        {
                            for ["Leader", "ISR", "HW", "LEO", "Replicas", "ELR"]
                                .map(|name| html! { <th scope="col" class="r">{ link_terms(name) }</th> })
                        }
                        <th scope="col" class="r">{ term_link("leader epoch", "Epoch") }</th>
                        <th scope="col" class="r">{ term_link("log start offset", "Start") }</th>
                    </tr>
                </thead>
                <tbody>{ for rows.into_iter().take(MAX_TABLE_ROWS).map(row) }</tbody>
            </table>
        }
    })
}

fn brokers(sender: &Sender, scene: &Scene, filter: &Filter) -> Option<Html> {
    let row = |(id, view): (&i32, &terrarium_model::scene::BrokerView)| {
        let state = process_word(scene.broker_process(*id)).unwrap_or("running");
        html! {
            <tr key={*id}>
                { row_header(sender, format!("Broker {id}"), Selection::Broker(*id)) }
                <td>{ view.rack.as_deref().unwrap_or("–") }</td>
                <td>{ state }</td>
                <td>
                    { if view.fenced { scene.out_of_service() } else { "in service" } }
                    { if scene.is_controller(*id) { ", controller" } else { "" } }
                </td>
                <td class="r">{ view.leads }</td>
                <td class="r">{ view.holds }</td>
                if scene.ensemble.is_none() {
                    <td class="r">
                        {
                            if scene.broker_process(*id).is_up() {
                                view.metadata_offset.to_string()
                            } else {
                                "–".into()
                            }
                        }
                    </td>
                }
            </tr>
        }
    };
    let rows: Vec<_> = scene.brokers.iter().filter(|(id, _)| filter.matches(&format!("broker {id}"))).collect();
    (!rows.is_empty()).then(|| {
        html! {
            <table class="grid">
                <caption>{ caption("Brokers", rows.len()) }</caption>
                <thead>
                    <tr>
                        <th scope="col">{ link_terms("Broker") }</th>
                        <th scope="col">{ link_terms("Rack") }</th>
                        <th scope="col">{ "Process" }</th>
                        <th scope="col">{ crate::widgets::terms::term_link("Registration", "Registration") }</th>
                        <th scope="col" class="r">{ "Leads" }</th>
                        <th scope="col" class="r">{ "Replicas" }</th>
                        if scene.ensemble.is_none() { <th scope="col" class="r">{ link_terms("Metadata offset") }</th> }
                    </tr>
                </thead>
                <tbody>{ for rows.into_iter().take(MAX_TABLE_ROWS).map(row) }</tbody>
            </table>
        }
    })
}

fn zookeepers(sender: &Sender, scene: &Scene, ensemble: &EnsembleView, filter: &Filter) -> Option<Html> {
    let row = |(id, view): (&i32, &terrarium_model::scene::ZooKeeperView)| {
        let state = process_word(scene.zookeeper_process(*id)).unwrap_or(view.role.word());
        html! {
            <tr key={*id}>
                { row_header(sender, format!("Server {id}"), Selection::ZooKeeper(*id)) }
                <td>{ state }</td>
                <td class="r">{ format!("{:#x}", view.zxid) }</td>
            </tr>
        }
    };
    let rows: Vec<_> =
        ensemble.servers.iter().filter(|(id, _)| filter.matches(&format!("ZooKeeper server {id}"))).collect();
    (!rows.is_empty()).then(|| {
        html! {
            <table class="grid">
                <caption>{ "ZooKeeper" }</caption>
                <thead>
                    <tr>
                        <th scope="col">{ "Server" }</th>
                        <th scope="col">{ "State" }</th>
                        <th scope="col" class="r">{ "Last zxid" }</th>
                    </tr>
                </thead>
                <tbody>{ for rows.into_iter().map(row) }</tbody>
            </table>
        }
    })
}

fn controllers(sender: &Sender, scene: &Scene, filter: &Filter) -> Option<Html> {
    if let Some(ensemble) = &scene.ensemble {
        return zookeepers(sender, scene, ensemble, filter);
    }
    let row = |(id, view): (&i32, &terrarium_model::scene::ControllerView)| {
        let state = process_word(scene.controller_process(*id)).unwrap_or("running");
        let active = if scene.quorum_of(*id).active == Some(*id) { ", active" } else { "" };
        html! {
            <tr key={*id}>
                { row_header(sender, format!("Controller {id}"), Selection::Controller(*id)) }
                <td>{ state }</td>
                <td>{ format!("{}{active}", view.role) }</td>
                <td class="r">{ view.epoch }</td>
                <td class="r">{ view.leo }</td>
            </tr>
        }
    };
    let rows: Vec<_> = scene.controllers.iter().filter(|(id, _)| filter.matches(&format!("controller {id}"))).collect();
    (!rows.is_empty()).then(|| {
        html! {
            <table class="grid">
                <caption>{ caption("Controllers", rows.len()) }</caption>
                <thead>
                    <tr>
                        <th scope="col">{ link_terms("Controller") }</th>
                        <th scope="col">{ "Process" }</th>
                        <th scope="col">{ "Role" }</th>
                        <th scope="col" class="r">{ term_link("quorum epoch", "Epoch") }</th>
                        <th scope="col" class="r">{ term_link("metadata log", "Log end") }</th>
                    </tr>
                </thead>
                <tbody>{ for rows.into_iter().map(row) }</tbody>
            </table>
        }
    })
}

fn clients(sender: &Sender, scene: &Scene, filter: &Filter) -> Option<Html> {
    let kind = |host: u32| scene.role(host).map_or("client", Role::word);
    let producer = |(name, view): (&std::sync::Arc<str>, &terrarium_model::scene::ProducerView)| {
        html! {
            <tr key={format!("p {name}")}>
                { row_header(sender, name.to_string(), Selection::Client(view.host)) }
                <td>{ format!("{}, acks={}", kind(view.host), view.acks_label()) }</td>
                <td>{ format!("{} acknowledged, {} pending, {} failed", view.acked, view.pending, view.failed) }</td>
            </tr>
        }
    };
    let consumer = |(name, view): (&std::sync::Arc<str>, &terrarium_model::scene::ConsumerView)| {
        let positions: Vec<String> = view.positions.iter().map(|(tp, offset)| format!("{tp} at {offset}")).collect();
        html! {
            <tr key={format!("c {name}")}>
                { row_header(sender, name.to_string(), Selection::Client(view.host)) }
                <td>{ kind(view.host) }</td>
                <td>{ format!("{} read; {}", view.delivered, positions.join(", ")) }</td>
            </tr>
        }
    };
    let producers = scene
        .producers
        .iter()
        .filter(|(name, view)| [&***name, &*view.topic, kind(view.host)].iter().any(|text| filter.matches(text)));
    let consumers = scene.consumers.iter().filter(|(name, view)| {
        [&***name, view.group.as_deref().unwrap_or(""), kind(view.host)].iter().any(|text| filter.matches(text))
            || view.positions.iter().any(|(tp, _)| filter.matches(&tp.to_string()))
    });
    let rows: Vec<Html> = producers.map(producer).chain(consumers.map(consumer)).collect();
    (!rows.is_empty()).then(|| {
        html! {
            <table class="grid">
                <caption>{ caption("Clients", rows.len()) }</caption>
                <thead>
                    <tr>
                        <th scope="col">{ "Client" }</th>
                        <th scope="col">{ "Type" }</th>
                        <th scope="col">{ "State" }</th>
                    </tr>
                </thead>
                <tbody>{ for rows.into_iter().take(MAX_TABLE_ROWS) }</tbody>
            </table>
        }
    })
}

fn caption(title: &str, rows: usize) -> String {
    if rows > MAX_TABLE_ROWS { format!("{title} (first {MAX_TABLE_ROWS} of {rows})") } else { title.to_owned() }
}
