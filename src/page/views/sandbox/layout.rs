//! The sandbox's layout. The code lab reuses its middle column.

use crate::browser::icons::icon;
use crate::session::Phase;
use crate::store::playlist;
use crate::widgets::cluster::panels::Panel;
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::links::{error_bar, playlist_bar};
use crate::widgets::panels::{bottom, branches, inspector};
use crate::widgets::stage;
use crate::widgets::stage::{caption, guarantees, suggestions, tools};
use crate::widgets::terminal;
use terrarium_model::link::SaveStatus;
use terrarium_model::route::{Dialog, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// Renders the sandbox: the toolbox, the stage, the panels, and the inspector.
pub(crate) fn sandbox(cluster: &Cluster) -> Html {
    let has_inspector = cluster.panels.inspector && cluster.has_room_for_inspector();
    let class = classes!(
        frame_classes(cluster),
        cluster.route.embed.then_some("embedded"),
        (!cluster.panels.toolbox).then_some("no-tools"),
        (!has_inspector).then_some("no-inspector"),
    );
    // The empty element keeps the toolbox's cell of the grid.
    let toolbox = || {
        if cluster.panels.toolbox {
            tools::tools(cluster)
        } else {
            html! { <div class="tools"></div> }
        }
    };
    let close = cluster.sender.callback(|_| Action::Panel(Panel::Inspector, false));
    html! {
        <div key="sandbox" {class} translate="no">
            { cluster.part(Part::Top, toolbox) }
            { center(cluster) }
            if has_inspector {
                <aside class="insp" aria-label="Inspector" tabindex="0">
                    <button class="tbtn close" onclick={close} aria-label="Close the inspector">{ icon("x", 14) }</button>
                    { cluster.part(Part::Inspector, || inspector::inspector(cluster)) }
                </aside>
            }
            { cluster.part(Part::Terminal, || terminal::terminal(cluster)) }
        </div>
    }
}

/// The classes that lay out the drawer and the terminal.
pub(crate) fn frame_classes(cluster: &Cluster) -> Classes {
    let terminal = terminal::placement(cluster).map(|place| format!("term-{}", place.name()));
    classes!("frame", cluster.has_drawer().then_some("with-drawer"), terminal)
}

/// The caption, the stage, and the play bar or the drawer.
pub(crate) fn center(cluster: &Cluster) -> Html {
    let upper = || {
        html! {
            <>
                { context_bar(cluster) }
                { cluster.notices() }
                { branches::bar(cluster) }
                { caption::caption(cluster, status(cluster)) }
                { stage::stage(cluster) }
                { suggestions::answers(cluster) }
                if cluster.route.view == View::Sandbox && cluster.is_sandbox { { suggestions::greeting(cluster) } }
                { tools::hint(cluster) }
                if cluster.has_drawer() || cluster.route.embed { { guarantees::strip(cluster) } }
            </>
        }
    };
    html! {
        <main class="center">
            <h1 class="vh">{ cluster.session.title() }</h1>
            <div class="upper">{ cluster.part(Part::Stage, upper) }</div>
            { cluster.part(Part::Bottom, || bottom::bottom(cluster)) }
        </main>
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

/// The guarantees and the session's name, next to the caption.
fn status(cluster: &Cluster) -> Html {
    let onclick = cluster.sender.callback(|_| Action::Open(Dialog::Sessions));
    html! {
        if cluster.has_panels() && cluster.session.phase() == Phase::Open {
            { guarantees::chip(cluster) }
            if cluster.is_sandbox {
                <button class="session-name" {onclick} aria-haspopup="dialog" title="Saved sessions (S)">{ session_name(cluster) }</button>
            } else if !cluster.route.detour {
                <div class="session-name">{ session_name(cluster) }</div>
            }
        }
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
    html! { <><cite>{ cluster.session.title() }</cite>if let Some((class, text)) = status { <small {class}>{ text }</small> }</> }
}
