//! The sandbox's branch controls: the chip, the lines on the timeline, and the Branches dialog.

use super::timeline::{TimelineLayout, span_style};
use crate::base::format::format_seconds;
use crate::base::reports::Branch;
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use crate::widgets::rail::Dropdown;
use terrarium_model::compare::{BranchEdit, BranchList, BranchView, Sides};
use terrarium_model::route::Dialog;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Names the open branch next to the caption, unless it's the first one. Its menu has the way back.
pub(crate) fn chip(cluster: &Cluster) -> Option<Html> {
    let (name, text, buttons) = open_branch(cluster)?;
    let face = html! { <>{ icon("branch", 14) }<span>{ &name }</span>{ icon("down", 12) }</> };
    Some(html! {
        <div class="branch-chip">
            <span class="vh" role="status">{ format!("Branch {name} is open.") }</span>
            <Dropdown
                name="Branch"
                class="branch-menu"
                button_class="name"
                label={format!("Branch: {name}")}
                {face}
                focus=".branch-menu button"
            >
                { text }<footer>{ buttons }</footer>
            </Dropdown>
        </div>
    })
}

/// Renders the chip's contents as a bar, so that an audience can read them.
pub(crate) fn bar(cluster: &Cluster) -> Option<Html> {
    let (_, text, buttons) = open_branch(cluster)?;
    Some(html! { <div class="branch-bar" role="status">{ icon("branch", 16) }{ text }{ buttons }</div> })
}

/// Returns the open branch's name, its description, and its buttons, unless it's the first one.
fn open_branch(cluster: &Cluster) -> Option<(String, Html, Html)> {
    let list = cluster.session.branches();
    let Branch { id, name, fork } = list.get(list.open).filter(|_| !cluster.session.is_for_lessons())?;
    let fork = fork.as_ref()?;

    let (parent, at, sides) = (fork.parent, fork.at, Sides::Branches([fork.parent, *id]));
    let parent_name = list.get(parent).map_or("", |parent| &parent.name);
    let (session, script_session) = (cluster.session.clone(), cluster.session.clone());
    let has_script = session.has_hidden_script();
    let detail = match has_script {
        true => "The scenario’s remaining faults and restarts will still happen.".to_owned(),
        false => format!("It split from {parent_name} at {}, and {parent_name} is unchanged.", format_seconds(at.0, 1)),
    };

    let text = html! {
        <p title={fork.change()}><b>{ format!("You’re in the branch “{name}”.") }</b>{ " " }<span>{ detail }</span></p>
    };
    let buttons = html! {
        <>
            if has_script {
                <button class="btn line" onclick={move |_| script_session.cancel_script()}>
                    { "Stop the scenario" }
                </button>
            } else {
                <button
                    class="btn line"
                    onclick={cluster.sender.callback(move |_| Action::Open(Dialog::Compare(sides)))}
                >
                    { "Compare" }
                </button>
            }
            <button class="btn line" onclick={move |_| session.open_branch(parent, at)}>
                { format!("Back to {parent_name}") }
            </button>
        </>
    };
    Some((name.clone(), text, buttons))
}

/// Whether the cluster is in ZooKeeper mode.
pub(crate) fn has_zookeeper(cluster: &Cluster) -> bool {
    cluster.session.with_player(|player| player.scene().ensemble.is_some()).unwrap_or_default()
}

/// Describes where a branch forked.
fn origin(branch: &Branch, list: &BranchList) -> String {
    let Some(fork) = &branch.fork else { return "the original history".into() };
    let parent = list.get(fork.parent).map_or("", |parent| &parent.name);
    format!("from {parent} at {}: {}", format_seconds(fork.at.0, 1), fork.change())
}

/// Renders a line for each branch, from its fork to its end. Clicking one opens the branch.
pub(crate) fn lines(cluster: &Cluster, layout: Option<&TimelineLayout>) -> Html {
    let list = cluster.session.branches();
    let Some((timeline, ..)) = layout.filter(|_| list.all.len() > 1) else { return Html::default() };
    let line = |(n, BranchView { branch, end }): (usize, &BranchView)| {
        let (id, fork) = (branch.id, branch.fork.as_ref());
        let from = fork.map_or(0.0, |fork| timeline.position(fork.at.0 as f64));
        let parent = fork.and_then(|fork| list.all.iter().position(|it| it.branch.id == fork.parent));
        let style = format!("{}; --up: {}", span_style(from, timeline.position(end.0 as f64)), n - parent.unwrap_or(n));
        let title = format!("Branch {}, {}", branch.name, origin(branch, &list));
        html! {
            <button
                key={id}
                class={classes!("branch-line", fork.map(|_| "forked"))}
                aria-pressed={(id == list.open).to_string()}
                onclick={cluster.sender.callback(move |_| PlaybackAction::Branch(id))}
                {title}
            >
                <span class="vh">{ "Branch " }</span>
                <span class="lab"><span>{ &branch.name }</span></span>
                <span class="course-of">
                    <i {style}>
                        if let Some(fork) = fork {
                            <code class={(from > 0.5).then_some("before")}>{ fork.change() }</code>
                        }
                    </i>
                </span>
            </button>
        }
    };
    let open_announcement = list.get(list.open).map(|branch| format!("Branch {} is open.", branch.name));
    html! {
        <div class="branch-lines" role="group" aria-label="Branches">
            <div>{ for list.all.iter().enumerate().map(line) }</div>
            <span class="vh" aria-live="polite">{ open_announcement }</span>
        </div>
    }
}

/// Renders the Branches dialog.
pub(crate) fn dialog(cluster: &Cluster) -> Html {
    let list = cluster.session.branches();
    let close = cluster.sender.callback(|()| Action::Close);
    let body = html! {
        <>
            <p>{ "Changing something in the past starts a branch. Saves and links include every branch." }</p>
            <ul class="branch-list">{ for list.all.iter().map(|view| entry(cluster, &view.branch, &list)) }</ul>
        </>
    };
    let buttons = html! { <button class="btn line first" onclick={close.reform(|_| ())}>{ "Close" }</button> };
    dialog::frame("Branches", close, body, buttons)
}

fn entry(cluster: &Cluster, branch: &Branch, list: &BranchList) -> Html {
    let (id, session) = (branch.id, cluster.session.clone());
    let rename = Callback::from(move |event: Event| {
        session.edit_branch(BranchEdit::Rename(id, event.target_unchecked_into::<HtmlInputElement>().value()));
    });
    let (session, question) = (cluster.session.clone(), format!("Remove the branch “{}” permanently?", branch.name));
    let remove = Callback::from(move |_| {
        if gloo::dialogs::confirm(&question) {
            session.edit_branch(BranchEdit::Remove(id));
        }
    });
    let sides = Sides::Branches([id.min(list.open), id.max(list.open)]);
    html! {
        <li key={id}>
            <Name name={branch.name.clone()} {rename} />
            if id == list.open {
                <b>{ "Current" }</b>
            } else {
                <button
                    class="btn line"
                    onclick={
                        cluster.sender.batch_callback(move |_| vec![Action::Close, PlaybackAction::Branch(id).into()])
                    }
                >
                    { "Open" }
                </button>
                <button
                    class="btn line"
                    onclick={cluster.sender.callback(move |_| Action::Open(Dialog::Compare(sides)))}
                >
                    { "Compare" }
                </button>
                if branch.fork.is_some() { <button class="btn line fault" onclick={remove}>{ "Remove" }</button> }
            }
            <small>{ origin(branch, list) }</small>
        </li>
    }
}

#[derive(Properties)]
struct NameProps {
    name: String,
    rename: Callback<Event>,
}

impl PartialEq for NameProps {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// A branch's name field. It's a separate component so that a page refresh doesn't overwrite what the user is typing.
#[function_component(Name)]
fn name(props: &NameProps) -> Html {
    html! {
        <input
            value={props.name.clone()}
            onchange={props.rename.clone()}
            maxlength="40"
            aria-label={format!("Name of {}", props.name)}
        />
    }
}
