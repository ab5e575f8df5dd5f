//! The inspector: the selection's details and actions.

use super::bytes::Bytes;
use crate::base::format::format_seconds;
use crate::base::{EventId, SimTime, TopicPartition};
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terms::link_terms;
use crate::widgets::text::{moment_button, plain_prose};
use terrarium_model::caption::{WhyTarget, notice_about};
use terrarium_model::forms::Owner;
use terrarium_model::inspector::{Cause, Link, Sheet, Table, Why, sheet};
use terrarium_model::playback::{Player, PlayerExt};
use terrarium_model::route::{Dialog, View};
use terrarium_model::scene::{Cell, HostView, Role, Scene, Token, Tone};
use terrarium_model::stage::{Selection, StageAction, available_actions};
use terrarium_model::timeline::Mark;
use yew::prelude::*;

/// Renders the inspector: the selection's details and actions.
pub(crate) fn inspector(cluster: &Cluster) -> Html {
    let Some(selected) = cluster.selected() else {
        return html! { <p class="empty">{ "Select something on the stage to inspect it." }</p> };
    };
    let grounds = match &cluster.selection.why {
        Some(WhyTarget::State(subject)) => cluster.session.state_causes(subject),
        _ => None,
    };

    // Once the trouble is over, the event that ended it tells the whole story.
    let has_recovered = grounds.as_ref().is_some_and(|causes| causes.is_empty());
    let read = |player: &Player| {
        let scene = player.scene();
        let packets = player.flights().iter().chain(player.messages());
        let last_event = match &cluster.selection.why {
            Some(WhyTarget::Event(id)) => player.timeline().marks().iter().rfind(|mark| mark.id == *id).cloned(),
            Some(WhyTarget::State(_)) if !has_recovered => None,
            _ => player.timeline().last_about(&selected.name(scene), player.now()).cloned(),
        };
        let sheet = sheet(&selected, scene, player.now(), packets);
        (sheet, available_actions(&selected, scene), records(&cluster.sender, scene, &selected), last_event)
    };
    if let Some(at) = &cluster.selection.record {
        return record(cluster, at);
    }
    let Some((sheet, stage_actions, records, last_event)) = cluster.session.with_player(read) else {
        return Html::default();
    };
    let explained_event = match &selected {
        Selection::Packet(id) => Some(*id),
        _ => last_event.as_ref().map(|mark| mark.id),
    };
    let (change, causes) =
        (last_event.map(|mark| event_section(cluster, &mark)), explained_event.map(|id| causes_section(cluster, id)));
    let notice = cluster.session.with_player(|player| notice_about(&selected, player.scene(), player.situation()));
    html! {
        <>
            { title(&sheet) }
            if cluster.selection.why.is_some() {
                { grounds.map(|grounds| state_causes(cluster, &grounds)) }{ causes }{ change }
                <section class="sec"><h3>{ "Current state" }</h3>{ state(&sheet) }</section>
            } else {
                if let Some(notice) = notice.flatten() {
                    <section class="sec"><p class="change">{ plain_prose(&notice) }</p></section>
                }
                { state(&sheet) }{ change }{ causes }
            }
            { records }
            { message(cluster, &selected) }
            { config_buttons(cluster, &selected) }
            { actions(&cluster.sender, &stage_actions) }
        </>
    }
}

/// Renders the event that the user asked about, or else the selection's last one, with a link to its moment.
fn event_section(cluster: &Cluster, mark: &Mark) -> Html {
    let heading = if cluster.selection.why.is_some() { "What happened" } else { "Last change" };
    html! {
        <section class="sec">
            <h3>{ heading }</h3>
            <p class="change">{ moment_link(&cluster.sender, mark.at) }{ " " }{ &mark.text }</p>
        </section>
    }
}

/// Renders a message's fields and bytes.
fn message(cluster: &Cluster, selected: &Selection) -> Html {
    let Selection::Packet(id) = selected else { return Html::default() };
    let dissection = cluster.session.dissection().filter(|it| it.id == id.0);
    let inspect = cluster.sender.callback(|id| SelectAction::Select(Selection::Packet(id)));
    html! { if let Some(dissection) = dissection { <Bytes {dissection} {inspect} /> } }
}

/// Renders the buttons that open the selection's configs or its related tab.
fn config_buttons(cluster: &Cluster, selected: &Selection) -> Html {
    let button = |owner: Owner, label: String| {
        let open = cluster.sender.callback(move |_| Action::Open(Dialog::Configs(owner.clone())));
        html! {
            <button class="btn line wide" onclick={open} aria-haspopup="dialog">
                { icon("gear", 16) }
                <span>{ label }</span>
            </button>
        }
    };
    match selected {
        Selection::Broker(id) => html! {
            <>
                { button(Owner::Broker(*id), format!("Configure broker {id}")) }
                { button(Owner::Brokers, "Configure all brokers".into()) }
            </>
        },
        Selection::ZooKeeper(_) => {
            let open = cluster.sender.callback(|_| Action::Tab(terrarium_model::route::Tab::ZooKeeper));
            html! {
                <button class="btn line wide" onclick={open}>
                    { icon("list", 16) }
                    <span>{ "Show znodes and sessions" }</span>
                </button>
            }
        }
        Selection::Group(id) => {
            let id = id.clone();
            let open = cluster
                .sender
                .batch_callback(move |_| [Action::Group(id.clone()), Action::Tab(terrarium_model::route::Tab::Groups)]);
            html! {
                <button class="btn line wide" onclick={open}>
                    { icon("list", 16) }
                    <span>{ "Show members and offsets" }</span>
                </button>
            }
        }
        Selection::Client(host) => {
            let found = cluster.session.with_player(|p| p.scene().hosts.get(host).cloned());
            let Some(HostView { role, name, program, .. }) = found.flatten() else { return Html::default() };
            let (producer, consumer) = (Owner::Producer(name.clone()), Owner::Consumer(name.clone()));
            match role {
                _ if terrarium_model::scene::is_real_client(*host) => Html::default(),
                _ if program.is_some() => {
                    let open = cluster.shell.visit_callback(View::Lab(String::new()));
                    html! {
                        <button class="btn line wide" onclick={open}>
                            { icon("code", 16) }
                            <span>{ "Show code and console" }</span>
                        </button>
                    }
                }
                Role::Producer => button(producer, format!("Configure {name}")),
                Role::Registry => {
                    let open = cluster.sender.callback(|_| Action::Tab(terrarium_model::route::Tab::Schemas));
                    html! {
                        <button class="btn line wide" onclick={open}>
                            { icon("list", 16) }
                            <span>{ "Show schemas" }</span>
                        </button>
                    }
                }
                Role::Consumer => button(consumer, format!("Configure {name}")),
                Role::Copier => html! {
                    <>
                        { button(consumer, format!("Configure {name}’s consumer")) }
                        { button(producer, format!("Configure {name}’s producer")) }
                    </>
                },
                _ => Html::default(),
            }
        }
        other => match other.partition() {
            Some(tp) => button(Owner::Topic(tp.topic.clone()), format!("Configure topic {}", tp.topic)),
            None => Html::default(),
        },
    }
}

/// Renders what led to an event: the main causes, and the chain of messages behind them.
fn causes_section(cluster: &Cluster, id: EventId) -> Html {
    let Some(explanation) = cluster.session.causes(id) else { return Html::default() };
    let has_chain = explanation.links.len() >= 2 || explanation.before.is_some();
    let body = match (&explanation.causes[..], has_chain) {
        ([], false) => return Html::default(),
        ([], true) => chain(&cluster.sender, &explanation),
        (causes, _) => html! {
            <>
                <ol class="causes">{ for causes.iter().map(|it| cause(&cluster.sender, it)) }</ol>
                if has_chain {
                    <details><summary>{ "Message chain" }</summary>{ chain(&cluster.sender, &explanation) }</details>
                }
            </>
        },
    };
    html! { <section class="sec why"><h3>{ "What led to it" }</h3>{ body }</section> }
}

/// Renders what led to the state that the user asked about.
fn state_causes(cluster: &Cluster, causes: &[Cause]) -> Html {
    html! {
        if !causes.is_empty() {
            <section class="sec why">
                <h3>{ "What led to it" }</h3>
                <ol class="causes">{ for causes.iter().map(|it| cause(&cluster.sender, it)) }</ol>
            </section>
        }
    }
}

/// Renders a link to a moment.
fn moment_link(sender: &Sender, at: SimTime) -> Html {
    moment_button(at, 3, sender.callback(move |_| PlaybackAction::Seek(at)))
}

fn cause(sender: &Sender, cause: &Cause) -> Html {
    html! {
        <li class={cause.kind.css_class()}>
            { moment_link(sender, cause.at) }{ " " }
            { &cause.text }
            if let Some(setting) = &cause.setting { <code>{ setting.to_string() }</code> }
        </li>
    }
}

/// Renders the messages that led to an event, back to a command or the start of the chain. Each one links to its
/// moment.
fn chain(sender: &Sender, explanation: &Why) -> Html {
    let row = |link: &Link| {
        let (id, at) = (link.id, link.at);
        let is_message = link.is_message;
        let seek = sender.callback(move |_| {
            if is_message { Action::from(SelectAction::GoToMessage(id, at)) } else { PlaybackAction::Seek(at).into() }
        });
        let waited = (link.waited.0 >= 1_000).then(|| format!("after {}", format_seconds(link.waited.0, 3)));
        html! {
            <li key={id.0} class={classes!(link.is_command.then_some("command"))}>
                { moment_button(at, 3, seek) }{ " " }
                if link.is_command { <code>{ &link.text }</code> } else { { &link.text } }
                if let Some(waited) = waited { <small>{ format!(" {waited}") }</small> }
            </li>
        }
    };
    html! {
        <>
            <ol>{ for explanation.links.iter().map(row) }</ol>
            if explanation.more { <p class="q">{ "The chain goes back further." }</p> }
            if let Some((at, line)) = &explanation.before {
                <p class="q">
                    { "Last command before this: " }
                    { moment_link(sender, *at) }{ " " }
                    <code>{ line.to_string() }</code>
                </p>
            }
        </>
    }
}

/// Renders a record's details.
fn record(cluster: &Cluster, (tp, offset): &(TopicPartition, i64)) -> Html {
    let back = cluster.sender.callback(|_| SelectAction::Record(None));
    let record = cluster.session.record().filter(|it| it.tp == *tp && it.offset == *offset);
    let pairs = |title: &str, rows: &[(String, String)]| {
        let row = |(name, value): &(String, String)| html! { <tr><th scope="row">{ name }</th><td>{ value }</td></tr> };
        html! {
            if !rows.is_empty() {
                <section class="sec">
                    <h3>{ title.to_owned() }</h3>
                    <table><tbody>{ for rows.iter().map(row) }</tbody></table>
                </section>
            }
        }
    };
    let row = |(name, value): &(String, String)| html! { <><dt>{ name }</dt><dd>{ value }</dd></> };
    html! {
        <>
            <h2 class="ttl">
                <span class={format!("part p{}", tp.partition.rem_euclid(8))}>{ format!("P{}", tp.partition) }</span>
                <span>{ format!("{tp} at {offset}") }</span>
            </h2>
            <button class="btn line" onclick={back}>{ "Back" }</button>
            if let Some(record) = record {
                if record.rows.is_empty() { <p class="lead">{ "This record isn’t in the leader’s log." }</p> }
                <dl class="kv">{ for record.rows.iter().map(row) }</dl>
                { pairs("Replicas", &record.replicas) }
                { pairs("Groups", &record.groups) }
                { record.written.map(|id| causes_section(cluster, id)) }
            }
        </>
    }
}

fn title(sheet: &Sheet) -> Html {
    html! {
        <h2 class="ttl">
            if let Some(p) = sheet.chip {
                <span class={format!("part p{}", p.rem_euclid(8))}>{ format!("P{p}") }</span>
            }
            <span>{ &sheet.title }</span>
            if let Some((state, tone)) = &sheet.state {
                <span class={classes!("state", tone_class(*tone))}>{ state }</span>
            }
        </h2>
    }
}

fn state(sheet: &Sheet) -> Html {
    let row = |(name, value, tone): &(&'static str, String, Tone)| {
        html! { <><dt>{ link_terms(name) }</dt><dd class={tone_class(*tone)}>{ value }</dd></> }
    };
    html! {
        <>
            <p class="lead">{ link_terms(&sheet.lead) }</p>
            <dl class="kv">{ for sheet.rows.iter().map(row) }</dl>
            { for sheet.tables.iter().map(table) }
        </>
    }
}

fn tone_class(tone: Tone) -> &'static str {
    match tone {
        Tone::Quiet => "q",
        Tone::Plain => "",
        Tone::Warn => "warn",
        Tone::Bad => "bad",
    }
}

pub(super) fn table(table: &Table) -> Html {
    let last_column = table.head.len() - 1;
    // Numbers are right-aligned. The first column and a final "state" column are text, so they're left-aligned.
    let alignment =
        |n: usize| if n == 0 || (n == last_column && table.head[last_column] == "state") { "" } else { "r" };
    let row = |(cells, tone): &(Vec<String>, Tone)| {
        let rest = cells.iter().enumerate().skip(1).map(|(n, cell)| html! { <td class={alignment(n)}>{ cell }</td> });
        // Rows have no keys, because a restarted consumer has the same name as its old member.
        html! { <tr class={tone_class(*tone)}><th scope="row">{ &cells[0] }</th>{ for rest }</tr> }
    };
    let header =
        |(n, name): (usize, &&'static str)| html! { <th scope="col" class={alignment(n)}>{ link_terms(name) }</th> };
    let first = html! { <th scope="col"><span class="vh">{ "Name" }</span></th> };
    html! {
        <section class="sec">
            <h3>{ link_terms(table.title) }</h3>
            <table>
                <thead><tr>{ first }{ for table.head.iter().enumerate().skip(1).map(header) }</tr></thead>
                <tbody>{ for table.rows.iter().map(row) }</tbody>
            </table>
        </section>
    }
}

/// Renders the latest records of the selected replica, or of the partition's leader.
fn records(sender: &Sender, scene: &Scene, selected: &Selection) -> Html {
    let find_replica = |tp: &TopicPartition, broker: Option<i32>| {
        let broker = broker.or(scene.partitions.get(tp)?.leader)?;
        scene.replicas.get(&(tp.clone(), broker))
    };
    let replica = match selected {
        Selection::Partition(tp) => find_replica(tp, None),
        Selection::Replica(tp, broker) => find_replica(tp, Some(*broker)),
        _ => None,
    };
    let Some(replica) = replica.filter(|r| !r.tail.is_empty()) else { return Html::default() };
    let row = |cell: &Cell| {
        let token = Token::among(cell.key.as_deref(), &scene.keys);
        let key = cell.key.as_deref().unwrap_or("no key").to_string();
        let inspect = selected.partition().map(|tp| {
            let record_id = (tp.clone(), cell.offset);
            sender.callback(move |_| SelectAction::Record(Some(record_id.clone())))
        });
        let state = match replica.diverges {
            Some(from) if cell.offset >= from => "diverged",
            _ if replica.committed(cell.offset) => "committed",
            _ => "uncommitted",
        };
        html! {
            <tr key={cell.offset}>
                <th scope="row" class="mono">
                    <button class="link" onclick={inspect} title="Inspect this record">{ cell.offset }</button>
                </th>
                <td class={classes!("key", token.class())}>
                    <i aria-hidden="true"></i>
                    { key }
                    { for cell.text.as_ref().map(|text| html! { <b>{ format!(" “{text}”") }</b> }) }
                </td>
                <td class="r q">{ format!("e{}", cell.epoch) }</td><td class="q">{ state }</td>
            </tr>
        }
    };
    html! {
        <section class="sec">
            <h3>{ "Latest records" }</h3>
            <table>
                <thead>
                    <tr>
                        <th scope="col">{ link_terms("Offset") }</th>
                        <th scope="col">{ link_terms("Key") }</th>
                        <th scope="col" class="r">{ link_terms("epoch") }</th>
                        <th scope="col">{ "State" }</th>
                    </tr>
                </thead>
                <tbody>{ for replica.tail.iter().rev().take(10).map(row) }</tbody>
            </table>
        </section>
    }
}

fn actions(sender: &Sender, stage_actions: &[StageAction]) -> Html {
    if stage_actions.is_empty() {
        return Html::default();
    }
    let button = |action: &StageAction| {
        let line = action.line.clone();
        let onclick = sender.callback(move |_| Action::RunCommand(line.clone()));
        html! {
            <button
                key={action.line.clone()}
                class={classes!("btn", "line", action.breaks.then_some("fault"))}
                onclick={onclick}
                title={action.line.clone()}
            >
                { icon(action.icon, 16) }<span>{ &action.label }</span>
            </button>
        }
    };
    html! {
        <section class="sec">
            <h3>{ "Actions" }</h3>
            <div class="acts">{ for stage_actions.iter().map(button) }</div>
        </section>
    }
}
