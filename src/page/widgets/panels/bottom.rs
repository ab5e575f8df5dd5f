//! The area below the stage: either the play bar, or the drawer with the playback controls, the timeline, and the tabs.

use super::records::Browser;
use super::{applications, branches, groups, inspector, metrics, timeline, transport};
use crate::base::TopicPartition;
use crate::browser::icons::icon;
use crate::widgets::cluster::panels::Panel;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::panels;
use crate::widgets::rail::tools_button;
use crate::widgets::stage::playbar::{playbar, scrubber};
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terminal;
use terrarium_model::forms::free_client;
use terrarium_model::route::{Dialog, Tab};
use yew::prelude::*;

fn label(tab: Tab) -> &'static str {
    match tab {
        Tab::Timeline => "Timeline",
        Tab::Inspector => "Inspector",
        Tab::Log => "Event log",
        Tab::Logs => "Logs",
        Tab::Messages => "Messages",
        Tab::ZooKeeper => "ZooKeeper",
        Tab::Groups => "Groups",
        Tab::Applications => "Applications",
        Tab::Records => "Records",
        Tab::Schemas => "Schemas",
        Tab::Metrics => "Metrics",
        Tab::Tables => "Tables",
        Tab::Terminal => "Terminal",
    }
}

/// Returns the tabs that apply to this session and window.
pub(crate) fn available_tabs(cluster: &Cluster) -> Vec<Tab> {
    let has_registry = cluster.session.with_player(|player| player.scene().registry.is_some()).unwrap_or_default();
    let has_applications =
        cluster.session.with_player(|player| !player.scene().processes.is_empty()).unwrap_or_default();
    Tab::ALL
        .into_iter()
        .filter(|tab| *tab != Tab::Applications || has_applications)
        .filter(|tab| *tab != Tab::ZooKeeper || branches::has_zookeeper(cluster))
        .filter(|tab| *tab != Tab::Schemas || has_registry)
        .filter(|tab| *tab != Tab::Inspector || !cluster.has_room_for_inspector())
        .collect()
}

/// The play bar, or the drawer if it's open.
pub(crate) fn bottom(cluster: &Cluster) -> Html {
    if cluster.has_drawer() {
        return drawer(cluster);
    }
    let tab = |tab: Tab| html! { <button class="btn" onclick={cluster.sender.callback(move |_| open_tab_action(tab))}>{ label(tab) }</button> };
    let buttons = html! {
        if cluster.has_panels() {
            <div class="panel-buttons">
                <button class="btn" onclick={cluster.sender.callback(|_| Action::Open(Dialog::Guarantees))} aria-haspopup="dialog">{ "Guarantees" }</button>
                { for [Tab::Timeline, Tab::Terminal, Tab::Log, Tab::Logs].map(tab) }
            </div>
        }
    };
    html! { <div class="bottom">{ terminal::error_bar(cluster) }{ playbar(cluster, buttons) }</div> }
}

fn drawer(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|_| Action::Panel(Panel::Drawer, false));
    let available = available_tabs(cluster);
    let shown = if available.contains(&cluster.route.tab) { cluster.route.tab } else { Tab::Timeline };
    let layout = timeline::compute_layout(cluster);
    let content = match shown {
        Tab::Timeline => timeline::lanes(layout.as_ref()),
        Tab::Log => panels::event_log(cluster),
        Tab::Logs => super::logs::tab(cluster),
        Tab::Messages => panels::messages(cluster),
        Tab::ZooKeeper => super::znodes::znodes(cluster),
        Tab::Groups => groups::groups(cluster),
        Tab::Applications => applications::applications(cluster),
        Tab::Records => record_browser(cluster),
        Tab::Schemas => super::schemas::schemas(cluster),
        Tab::Metrics => metrics::metrics(cluster),
        Tab::Tables => panels::tables(cluster),
        Tab::Inspector => inspector::inspector(cluster),
        // The terminal is rendered separately.
        Tab::Terminal => Html::default(),
    };
    let height = format!("min-height: {:.0}px", height(cluster, shown));
    html! {
        <section class="bottom" aria-label="Playback and panels">
            <h2 class="vh">{ label(shown) }</h2>
            <div class="tabs">{ tabs(&cluster.sender, &available, shown) }{ branches::buttons(cluster) }if shown != Tab::Terminal { { resize_button(cluster) } }
                { tools_button(&cluster.shell) }
                <button class="tbtn close" onclick={close} aria-label="Close the panel">{ icon("x", 14) }</button>
            </div>
            { transport::transport(cluster) }
            if cluster.session.tour().is_some() { <div class="tour-row" role="group" aria-label="Steps">{ scrubber(cluster) }</div> }
            { timeline::timeline_scrubber(cluster, layout.as_ref()) }
            { branches::lines(cluster, layout.as_ref()) }
            if shown != Tab::Terminal {
                <div class="panel" role="tabpanel" id="panel" aria-labelledby={tab_id(shown)} tabindex="0" style={height}>{ content }</div>
            }
            { terminal::error_bar(cluster) }
        </section>
    }
}

/// Returns a panel's minimum height. Long lists also get whatever the stage can spare.
fn height(cluster: &Cluster, tab: Tab) -> f64 {
    // The top bar, the caption, a stage that needs no scrolling, and the playback controls.
    const RESERVED_HEIGHT: f64 = 580.0;
    let window = cluster.canvas.height;
    let (min_height, max_height) = ((window * 0.2).clamp(130.0, 220.0), window * 0.45);
    match tab {
        _ if cluster.panels.is_drawer_tall => max_height,
        Tab::Timeline | Tab::Log => min_height,
        // On a phone, each line wraps several times.
        Tab::Logs if cluster.canvas.width <= 640.0 => window * 0.4,
        // An expanded line needs room for its explanation.
        Tab::Logs => (window - RESERVED_HEIGHT).max(210.0).min(max_height),
        _ => (window - RESERVED_HEIGHT).min(max_height).max(min_height),
    }
}

/// Renders the button that expands or shrinks the panel.
fn resize_button(cluster: &Cluster) -> Html {
    let is_tall = cluster.panels.is_drawer_tall;
    let change = cluster.sender.callback(move |_| Action::ExpandPanel(!is_tall));
    let label = if is_tall { "Shrink the panel" } else { "Expand the panel" };
    html! {
        <button class={classes!("tbtn", "room", is_tall.then_some("tall"))} onclick={change} aria-expanded={is_tall.to_string()}
            aria-controls="panel" aria-label="Expand the panel" title={label}>{ icon("down", 16) }</button>
    }
}

fn record_browser(cluster: &Cluster) -> Html {
    let read = |p: &terrarium_model::playback::Player| {
        let scene = p.scene();
        let partitions: Vec<TopicPartition> = scene.partitions.keys().cloned().collect();
        (partitions, scene.producers.keys().cloned().collect::<Vec<_>>(), free_client(scene, "me"))
    };
    let (partitions, producers, new_producer_name) = cluster.session.with_player(read).unwrap_or_default();
    let browse = {
        let session = cluster.session.clone();
        Callback::from(move |query| session.browse(query))
    };
    let send = cluster.sender.callback(Action::RunCommand);
    let inspect = cluster.sender.callback(|it| SelectAction::Record(Some(it)));
    html! { <Browser {partitions} selected={cluster.partition()} {producers} {new_producer_name} records={cluster.session.records()} {browse} {send} {inspect} /> }
}

/// The message that opens a tab. The terminal also takes the focus, or typing would trigger shortcuts.
pub(crate) fn open_tab_action(tab: Tab) -> Action {
    if tab == Tab::Terminal { Action::Terminal(terminal::TerminalAction::Open) } else { Action::Tab(tab) }
}

fn tabs(sender: &Sender, available: &[Tab], shown: Tab) -> Html {
    let index = available.iter().position(|tab| *tab == shown).unwrap_or(0);
    let tab_at = |n: usize| available[n % available.len()];
    let (next, previous) = (tab_at(index + 1), tab_at(index + available.len() - 1));
    let onkeydown = sender.batch_callback(move |event: KeyboardEvent| {
        let tab = match event.key().as_str() {
            "ArrowRight" => next,
            "ArrowLeft" => previous,
            _ => return None,
        };
        event.prevent_default();
        event.stop_propagation();
        focus(tab);
        Some(Action::Tab(tab))
    });
    let button = |tab: &Tab| {
        let tab = *tab;
        let choose = sender.callback(move |_| open_tab_action(tab));
        html! {
            <button class="tab" role="tab" id={tab_id(tab)} aria-controls="panel" aria-selected={(tab == shown).to_string()}
                tabindex={if tab == shown { "0" } else { "-1" }} onclick={choose}>{ label(tab) }</button>
        }
    };
    html! { <div class="list" role="tablist" aria-label="Panels" onkeydown={onkeydown}>{ for available.iter().map(button) }</div> }
}

fn tab_id(tab: Tab) -> String {
    format!("tab-{}", tab.keyword())
}

fn focus(tab: Tab) {
    use wasm_bindgen::JsCast;
    let element = gloo::utils::document().get_element_by_id(&tab_id(tab));
    if let Some(element) = element.and_then(|e| e.dyn_into::<web_sys::HtmlElement>().ok()) {
        // A removed element doesn't need focus.
        let _ = element.focus();
    }
}
