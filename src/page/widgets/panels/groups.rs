//! A group's members, their assignments, and its offsets.

use crate::base::TopicPartition;
use crate::base::reports::MemberInfo;
use crate::session::commands::TerminalEntry;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terms::{link_terms, term_link};
use std::sync::Arc;
use terrarium_model::forms::member_line;
use terrarium_model::inspector::share_records;
use terrarium_model::metrics::Drain;
use terrarium_model::playback::Player;
use terrarium_model::route::Tab;
use terrarium_model::scene::{AssignmentStatus, GroupState, GroupView, Scene, is_lag_complete, lag_text};
use terrarium_model::stage::Selection;
use terrarium_model::terminal::CommandKind;
use terrarium_model::text::quoted;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

const MAX_LAG_ROWS: usize = 200;

/// Returns the group to show: the chosen one if it still exists, or the selection's group, or else the first.
pub(crate) fn selected_group(cluster: &Cluster) -> Option<Arc<str>> {
    let selected = cluster.selected();
    let find = |player: &Player| {
        let scene = player.scene();
        let exists = |group: &Arc<str>| scene.groups.contains_key(group);
        let from_selection = || {
            if let Some(Selection::Group(id)) = &selected {
                return Some(id.clone());
            }
            let host = selected.as_ref()?.host(scene)?;
            scene.consumers.values().find(|consumer| consumer.host == host)?.group.clone()
        };
        let first = || scene.groups.keys().next().cloned();
        cluster.selection.group.clone().filter(exists).or_else(|| from_selection().filter(exists)).or_else(first)
    };
    cluster.session.with_player(find).flatten()
}

/// Renders the Groups tab.
pub(crate) fn groups(cluster: &Cluster) -> Html {
    let Some(group) = selected_group(cluster) else {
        let add = cluster.sender.callback(|_| Action::Add(terrarium_model::forms::Addition::Group));
        return html! {
            <div class="groups">
                <p class="empty">{ "No groups yet. Starting a consumer with a group.id creates one." }</p>
                <div class="acts row start"><button class="btn line" onclick={add}>{ "Add a group" }</button></div>
            </div>
        };
    };
    let render = |player: &Player| {
        let scene = player.scene();
        let view = scene.groups.get(&group)?;
        Some(html! {
            <>
                { header(cluster, scene, &group, view) }
                { members(&cluster.sender, scene, view) }
                { lag_table(player, &group, view) }
                { for share_records(view, player.now(), &|_, _| true).as_ref().map(super::inspector::table) }
            </>
        })
    };
    let shown = cluster.session.with_player(render).flatten();
    html! {
        <div class="groups">
            { shown }
            { actions(cluster, &group) }
        </div>
    }
}

/// Renders the buttons that choose a group.
pub(crate) fn group_choice(cluster: &Cluster, scene: &Scene, group: &Arc<str>) -> Html {
    let choice = |name: &Arc<str>| {
        let (pressed, to) = ((name == group).to_string(), name.clone());
        let choose = cluster.sender.callback(move |_| Action::Group(to.clone()));
        html! { <button key={name.to_string()} aria-pressed={pressed} onclick={choose}>{ name.to_string() }</button> }
    };
    html! { <div class="seg" role="group" aria-label="Group">{ for scene.groups.keys().map(choice) }</div> }
}

fn header(cluster: &Cluster, scene: &Scene, group: &Arc<str>, view: &GroupView) -> Html {
    let coordinator = view.coordinator.map_or("no coordinator".into(), |id| format!("coordinator broker {id}"));
    let generation = match view.state {
        GroupState::Unknown => "generation unknown".to_owned(),
        _ => view.generation_text(),
    };
    let kind = match (view.is_share(), view.is_of_consumers) {
        (true, _) => "share group",
        (_, true) => "consumer protocol",
        _ => "classic",
    };
    let protocol = view.protocol.as_deref().map(|protocol| format!(", {protocol}")).unwrap_or_default();
    let now = cluster.session.with_player(Player::now).unwrap_or_default();
    let catch_up = if is_lag_complete(scene, view) {
        cluster.session.with_player(|p| catch_up_text(p.gauges().lags().drain(group, scene, now))).unwrap_or_default()
    } else {
        "A partition’s lag can’t be measured without a committed offset and a leader.".into()
    };
    html! {
        <div class="bar">
            { group_choice(cluster, scene, group) }
            <span class={classes!("state", state_class(view.state))}>{ view.state.name() }</span>
            <span>{ link_terms(&format!("{kind}{protocol}, {generation}, {coordinator}")) }</span>
            <span>{ term_link("lag", "Lag") }{ format!(" {}. {catch_up}", lag_text(scene, view)) }</span>
        </div>
    }
}

fn state_class(state: GroupState) -> &'static str {
    match state {
        GroupState::Unknown => "bad",
        GroupState::Stable => "",
        GroupState::Empty => "q",
        GroupState::PreparingRebalance
        | GroupState::CompletingRebalance
        | GroupState::Assigning
        | GroupState::Reconciling => "moves",
    }
}

fn catch_up_text(drain: Drain) -> String {
    match drain {
        Drain::Drained => "The group is caught up in every partition that it has an offset for.".into(),
        Drain::In(seconds) if seconds < 1.0 => "At this rate, the group will catch up in under a second.".into(),
        Drain::In(seconds) => format!("At this rate, the group will catch up in {seconds:.0} s."),
        Drain::Never { written, committed } => {
            format!(
                "The group isn’t catching up: producers write {written:.1} records per second, and it \
                 finishes {committed:.1}."
            )
        }
        Drain::Unknown => {
            "To see if the group is catching up, play for a few seconds. Every partition needs a leader and a \
             committed offset."
                .into()
        }
    }
}

fn members(sender: &Sender, scene: &Scene, view: &GroupView) -> Html {
    if view.state == GroupState::Unknown {
        return html! {
            <p class="q">{ "Only the coordinator knows the members and the offsets, and it isn’t available." }</p>
        };
    } else if view.members.is_empty() {
        return html! { <p class="q">{ "The group has no members." }</p> };
    }
    let row = |member: &MemberInfo| {
        let consumer_entry = scene.consumer_of(member);
        let name = consumer_entry.map_or_else(|| member.client.clone(), |(name, _)| name.clone());
        let inspect = consumer_entry.map(|(_, consumer)| {
            let host = consumer.host;
            sender.callback(move |_| SelectAction::Inspect(Selection::Client(host)))
        });
        let assignments = match consumer_entry {
            Some((_, consumer)) => scene.assignment_statuses(consumer),
            None => member.assigned.iter().map(|tp| (tp.clone(), AssignmentStatus::Owned)).collect(),
        };
        let leader_suffix = if view.leader.as_ref() == Some(&member.id) { ", leader" } else { "" };
        let state = member_state(member, view);
        html! {
            <tr key={member.id.to_string()}>
                <th scope="row">
                    if let Some(inspect) = inspect {
                        <button class="link" onclick={inspect}>{ name.to_string() }</button>
                    } else {
                        { name.to_string() }
                    }
                </th>
                <td class="mono id">{ member.id.to_string() }</td>
                <td>{ member.instance.as_deref().unwrap_or("–").to_owned() }</td>
                <td>{ for assignments.iter().map(assignment_chip) }</td>
                <td>{ state }{ leader_suffix }</td>
            </tr>
        }
    };
    html! {
        <table class="grid">
            <caption>{ "Members" }</caption>
            <thead>
                <tr>
                    <th scope="col">{ "Member" }</th>
                    <th scope="col">{ link_terms("Member ID") }</th>
                    <th scope="col">{ link_terms("group.instance.id") }</th>
                    <th scope="col">{ crate::widgets::terms::term_link("Assignment", "Assignment") }</th>
                    <th scope="col">{ "State" }</th>
                </tr>
            </thead>
            <tbody>{ for view.members.iter().map(row) }</tbody>
        </table>
    }
}

/// Describes a member's state. With the consumer protocol, each member has its own epoch and may not have reached its
/// target assignment yet.
fn member_state(member: &MemberInfo, view: &GroupView) -> Html {
    if let Some((epoch, target)) = &member.target {
        let is_reconciled =
            target.iter().all(|tp| member.assigned.contains(tp)) && target.len() == member.assigned.len();
        let target = target.iter().map(|tp| (tp.clone(), AssignmentStatus::Owned)).collect::<Vec<_>>();
        return html! {
            <>
                { format!("epoch {epoch}, ") }
                if is_reconciled {
                    { "has its assignment" }
                } else {
                    { "reconciling to " }
                    { for target.iter().map(assignment_chip) }
                }
            </>
        };
    }
    html! {
        match (member.awaits_join, member.awaits_sync) {
            (true, _) => "waiting for others to join",
            (_, true) => "waiting for its assignment",
            _ if view.state == GroupState::PreparingRebalance => "hasn’t rejoined yet",
            _ if view.state == GroupState::CompletingRebalance => "hasn’t requested its assignment yet",
            _ => "has its assignment",
        }
    }
}

fn assignment_chip((tp, status): &(TopicPartition, AssignmentStatus)) -> Html {
    let (class, label) = match status {
        AssignmentStatus::Owned => ("owned", ""),
        AssignmentStatus::Revoked => ("revoked", " revoked"),
        AssignmentStatus::Assigned => ("next", " next"),
    };
    let partition_class = format!("part p{}", tp.partition.rem_euclid(8));
    html! {
        <span class={classes!("held", class)} key={tp.to_string()} title={tp.to_string()}>
            <span class={partition_class}>{ format!("P{}", tp.partition) }</span>
            { label }
            <span class="vh">{ format!(" of {}", tp.topic) }</span>
        </span>
    }
}

fn lag_table(player: &Player, group: &str, view: &GroupView) -> Html {
    let scene = player.scene();
    let row = |(tp, committed): &(TopicPartition, i64)| {
        let owner = view.owner(tp);
        let position = owner.and_then(|member| scene.consumer_of(member)).and_then(|(_, consumer)| {
            consumer.positions.iter().find(|(other, _)| other == tp).map(|(_, at)| at.to_string())
        });
        let end = scene.leader_replica(tp).map(|(_, replica)| replica.hw.to_string());
        let lag = scene.lag_of(view, tp, *committed);
        let none = || "–".to_owned();
        let owners: Vec<&str> =
            view.members.iter().filter(|it| it.assigned.contains(tp)).map(|it| &*it.client).collect();
        html! {
            <tr key={tp.to_string()} class={lag.is_none().then_some("alarm")}>
                <th scope="row">{ tp.to_string() }</th>
                <td class="r">{ *committed }</td>
                if !view.is_share() { <td class="r">{ position.unwrap_or_else(none) }</td> }
                <td class="r">{ end.unwrap_or_else(none) }</td>
                <td class="r">{ lag.map_or_else(none, |lag| lag.to_string()) }</td>
                <td>{ if owners.is_empty() { none() } else { owners.join(", ") } }</td>
            </tr>
        }
    };
    let (term, label) = match view.is_share() {
        true => ("share-partition start offset", "Start offset"),
        false => ("committed offset", "Committed"),
    };
    html! {
        <table class="grid">
            <caption>{ format!("Offsets for {group}") }</caption>
            <thead>
                <tr>
                    <th scope="col">{ link_terms("Partition") }</th>
                    <th scope="col" class="r">{ term_link(term, label) }</th>
                    if !view.is_share() { <th scope="col" class="r">{ link_terms("Position") }</th> }
                    <th scope="col" class="r">{ term_link("high watermark", "Log end") }</th>
                    <th scope="col" class="r">{ link_terms("Lag") }</th>
                    <th scope="col">{ "Read by" }</th>
                </tr>
            </thead>
            <tbody>{ for view.committed.iter().take(MAX_LAG_ROWS).map(row) }</tbody>
        </table>
    }
}

/// The ways to reset offsets. A share group has only the first four.
const RESET_OPTIONS: [(&str, &str); 6] = [
    ("--to-earliest", "to earliest"),
    ("--to-latest", "to latest"),
    ("--to-offset", "to offset"),
    ("--to-datetime", "to a date, such as 2026-01-01T00:00:00.000"),
    ("--shift-by", "by a number, such as 5 or -5"),
    ("--by-duration", "back by a duration, such as PT30S"),
];

fn actions(cluster: &Cluster, group: &Arc<str>) -> Html {
    let topic = cluster.partition().map(|tp| tp.topic.to_string());
    let member = cluster.session.with_player(|p| member_line(p.scene(), group, topic.as_deref())).flatten();
    let run_on_click = |line: String| cluster.sender.callback(move |_: MouseEvent| Action::RunCommand(line.clone()));
    let tool =
        cluster.session.with_player(|p| p.scene().groups.get(group).map(GroupView::tool)).flatten().unwrap_or_default();
    let is_share = cluster.session.with_player(|p| p.scene().is_share(group)).unwrap_or_default();
    let describe = run_on_click(format!("{tool} --describe --group {}", quoted(group)));
    let delete = run_on_click(format!("{tool} --delete --group {}", quoted(group)));
    let run = cluster.sender.callback(Action::RunCommand);
    let compare = cluster.sender.callback(|_: MouseEvent| Action::Tab(Tab::Protocols));
    html! {
        <>
            <div class="acts row start">
                if let Some(member) = member {
                    <button class="btn line" onclick={run_on_click(member)}>{ "Add a member" }</button>
                }
                <button class="btn line" onclick={describe}>{ "Describe" }</button>
                if !is_share { <button class="btn line" onclick={compare}>{ "Compare protocols" }</button> }
                <button class="btn line fault" onclick={delete}>{ "Delete the group" }</button>
            </div>
            <Reset group={group.clone()} {tool} option_count={if is_share { 4 } else { RESET_OPTIONS.len() }} {run} />
            { last_output(cluster, group) }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct ResetProps {
    group: Arc<str>,
    tool: &'static str,
    /// How many of `RESET_OPTIONS` the tool supports.
    option_count: usize,
    run: Callback<String>,
}

/// The form that resets a group's committed offsets.
#[function_component(Reset)]
fn reset(props: &ResetProps) -> Html {
    let (option_select, value_input) = (use_node_ref(), use_node_ref());
    let submit = {
        let (option_select, value_input, group, run) =
            (option_select.clone(), value_input.clone(), props.group.clone(), props.run.clone());
        let tool = props.tool;
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let flag = option_select.cast::<HtmlSelectElement>().map(|s| s.value()).unwrap_or_default();
            let value = value_input.cast::<HtmlInputElement>().map(|i| i.value()).unwrap_or_default();
            let value = match flag.as_str() {
                "--to-earliest" | "--to-latest" => String::new(),
                _ => format!(" {}", value.trim()),
            };
            let group = quoted(&group);
            run.emit(format!("{tool} --group {group} --reset-offsets {flag}{value} --all-topics --execute"));
        })
    };
    let option = |(n, (flag, label)): (usize, &(&'static str, &'static str))| {
        html! { <option value={*flag} selected={n == 0}>{ *label }</option> }
    };
    html! {
        <form class="bar" onsubmit={submit} aria-label="Reset offsets">
            <label>
                { "Reset offsets" }
                <select ref={option_select}>
                    { for RESET_OPTIONS.iter().take(props.option_count).enumerate().map(option) }
                </select>
            </label>
            <label>{ "value" }<input ref={value_input} class="mono" autocomplete="off" /></label>
            <button class="btn line" type="submit">{ "Reset" }</button>
            <span class="q">{ "You can reset or delete a group only when it has no members." }</span>
        </form>
    }
}

/// Renders the output of the last command for this group.
fn last_output(cluster: &Cluster, group: &str) -> Html {
    // The buttons quote the name if it needs that, and then it can contain spaces.
    let argument = format!(" {} ", quoted(group));
    let is_for_group = |TerminalEntry { line, kind, .. }: &TerminalEntry| {
        matches!(kind, CommandKind::Tool("kafka-consumer-groups" | "kafka-share-groups"))
            && (line.split_whitespace().any(|word| word == group) || format!("{line} ").contains(&argument))
    };
    let entries = cluster.session.terminal_entries();
    let Some(last) = entries.iter().rev().find(|entry| is_for_group(entry)) else { return Html::default() };
    let text = match &last.result {
        None => "…".to_owned(),
        Some(Ok(text)) => text.trim_end().to_owned(),
        Some(Err(rejection)) => rejection.message.clone(),
    };
    html! { <pre class="answer" role="status" tabindex="0">{ format!("› {}\n{text}", last.line) }</pre> }
}
