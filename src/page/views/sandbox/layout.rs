//! The sandbox's layout. The code lab reuses most of it.

use crate::browser::icons::icon;
use crate::session::Phase;
use crate::session::actions::PlaybackAction;
use crate::store::playlist;
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::links::{error_bar, playlist_bar};
use crate::widgets::panels::{branches, drawer};
use crate::widgets::stage;
use crate::widgets::stage::{caption, guarantees, suggestions};
use terrarium_model::link::SaveStatus;
use terrarium_model::route::{Dialog, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// `detour` renders the chip that goes next to the caption.
pub(crate) fn sandbox(cluster: &Cluster, detour: &dyn Fn() -> Option<Html>) -> Html {
    let class = classes!(drawer::frame_classes(cluster), cluster.route.embed.then_some("embedded"));
    html! { <div key="sandbox" {class} translate="no">{ stage_and_drawer(cluster, detour) }</div> }
}

/// The caption, the stage, the play bar, and the drawer.
pub(crate) fn stage_and_drawer(cluster: &Cluster, detour: &dyn Fn() -> Option<Html>) -> Html {
    let upper = || {
        html! {
            <>
                { context_bar(cluster) }
                { cluster.notices() }
                { caption::caption(cluster, html! { <>{ detour() }{ status(cluster) }</> }) }
                { stage::stage(cluster) }
                if cluster.route.view == View::Sandbox && cluster.is_sandbox { { suggestions::greeting(cluster) } }
                { stage::hint(cluster) }
                if cluster.route.embed { { guarantees::strip(cluster) } }
            </>
        }
    };
    html! {
        <>
            <main class="center">
                <h1 class="vh">{ cluster.session.title() }</h1>
                <div class="upper">{ cluster.part(Part::Stage, upper) }</div>
            </main>
            { cluster.part(Part::Bottom, || drawer::bar(cluster)) }
            <>{ drawer::drawer(cluster) }</>
        </>
    }
}

/// Renders a playlist's or an error's bar, or a notice if the URL names a lesson or scenario that doesn't exist.
fn context_bar(cluster: &Cluster) -> Html {
    let missing = match (&cluster.route.view, &cluster.route.scenario) {
        _ if cluster.route.detour => return Html::default(),
        (view, _) if playlist::scenario(view).is_some() => return playlist_bar(&cluster.shell, &cluster.route),
        (View::Cause(_), _) => return error_bar(&cluster.shell, &cluster.route),
        (View::Make(_), _) => "that lesson".to_owned(),
        (View::Lesson(id), _) => format!("lesson {id}"),
        (_, Some(name)) if Scenario::named(name).is_none() => format!("scenario {name}"),
        _ => return Html::default(),
    };
    html! { <p class="notice" role="status">{ format!("Couldn’t find {missing}, so here’s the sandbox instead.") }</p> }
}

/// The open branch, any broken guarantees, the session's name, Undo, and Redo, next to the caption.
fn status(cluster: &Cluster) -> Html {
    let onclick = cluster.sender.callback(|_| Action::Open(Dialog::Sessions));
    html! {
        <>
            { branches::chip(cluster) }
            if cluster.has_panels() && cluster.session.phase() == Phase::Open {
                { guarantees::chip(cluster) }
                if cluster.is_sandbox {
                    <button class="session-name" {onclick} aria-haspopup="dialog" title="Saved sessions (S)">
                        { session_name(cluster) }
                    </button>
                } else if !cluster.route.detour {
                    <div class="session-name">{ session_name(cluster) }</div>
                }
                { undo_buttons(cluster) }
            }
        </>
    }
}

fn undo_buttons(cluster: &Cluster) -> Html {
    let undoable = cluster.session.undoable();
    let button = |line: Option<String>, name, label: &'static str, key: &'static str, action: PlaybackAction| {
        let onclick = cluster.sender.callback(move |_| action);
        let title = line.as_ref().map_or(format!("{label} (unavailable)"), |line| format!("{label}: {line} ({key})"));
        html! {
            <button class="tbtn undo" {onclick} disabled={line.is_none()} aria-label={label} {title}>
                { icon(name, 18) }
            </button>
        }
    };
    html! {
        <>
            { button(undoable.undo, "undo", "Undo the last command", "Ctrl Z", PlaybackAction::Undo) }
            { button(undoable.redo, "redo", "Redo", "Ctrl Shift Z", PlaybackAction::Redo) }
        </>
    }
}

/// The session's title, and whether it's saved.
pub(super) fn session_name(cluster: &Cluster) -> Html {
    let status = cluster.session.save_status().map(|status| match status {
        SaveStatus::Saved if cluster.is_sandbox => ("saved", "Saved"),
        SaveStatus::Saved => ("saved", "In this tab"),
        SaveStatus::MemoryOnly => ("saved warn", "Not saved"),
        SaveStatus::Failing => ("saved warn", "Can’t save"),
    });
    html! {
        <>
            <cite>{ cluster.session.title() }</cite>
            if let Some((class, text)) = status { <small {class}>{ text }</small> }
        </>
    }
}
