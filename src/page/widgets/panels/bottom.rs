//! The area below the stage: either the play bar, or the drawer with the playback controls, the timeline, and the tabs.

use super::records::Browser;
use super::{applications, branches, details, groups, metrics, timeline, transport};
use crate::base::TopicPartition;
use crate::browser::icons::icon;
use crate::widgets::cluster::panels::Panel;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::panels;
use crate::widgets::rail::tools_button;
use crate::widgets::stage::choice::SelectAction;
use crate::widgets::stage::playbar::{playbar, scrubber};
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
pub(crate) fn offered(cluster: &Cluster) -> Vec<Tab> {
    let has_registry = cluster.session.with(|player| player.scene().registry.is_some()).unwrap_or_default();
    let has_applications = cluster.session.with(|player| !player.scene().processes.is_empty()).unwrap_or_default();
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
    let tab = |tab: Tab| html! { <button class="btn" onclick={cluster.sender.callback(move |_| open(tab))}>{ label(tab) }</button> };
    let buttons = html! {
        if cluster.has_panels() {
            <div class="panel-buttons">
                <button class="btn" onclick={cluster.sender.callback(|_| Action::Open(Dialog::Guarantees))} aria-haspopup="dialog">{ "Guarantees" }</button>
                { for [Tab::Timeline, Tab::Terminal, Tab::Log, Tab::Logs].map(tab) }
            </div>
        }
    };
    html! { <div class="bottom">{ terminal::refusal(cluster) }{ playbar(cluster, buttons) }</div> }
}

fn drawer(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|_| Action::Panel(Panel::Drawer, false));
    let offered = offered(cluster);
    let shown = if offered.contains(&cluster.route.tab) { cluster.route.tab } else { Tab::Timeline };
    let made = timeline::made(cluster);
    let content = match shown {
        Tab::Timeline => timeline::lanes(made.as_ref()),
        Tab::Log => panels::log(cluster),
        Tab::Logs => super::logs::tab(cluster),
        Tab::Messages => panels::messages(cluster),
        Tab::ZooKeeper => super::znodes::znodes(cluster),
        Tab::Groups => groups::groups(cluster),
        Tab::Applications => applications::applications(cluster),
        Tab::Records => browser(cluster),
        Tab::Schemas => super::schemas::schemas(cluster),
        Tab::Metrics => metrics::metrics(cluster),
        Tab::Tables => panels::tables(cluster),
        Tab::Inspector => details::details(cluster),
        // The terminal is rendered separately.
        Tab::Terminal => Html::default(),
    };
    let height = format!("min-height: {:.0}px", height(cluster, shown));
    html! {
        <section class="bottom" aria-label="Playback and panels">
            <h2 class="vh">{ label(shown) }</h2>
            <div class="tabs">{ tabs(&cluster.sender, &offered, shown) }{ branches::buttons(cluster) }if shown != Tab::Terminal { { room(cluster) } }
                { tools_button(&cluster.shell) }
                <button class="tbtn close" onclick={close} aria-label="Close the panel">{ icon("x", 14) }</button>
            </div>
            { transport::transport(cluster) }
            if cluster.session.tour().is_some() { <div class="tour-row" role="group" aria-label="Steps">{ scrubber(cluster) }</div> }
            { timeline::track(cluster, made.as_ref()) }
            { branches::lines(cluster, made.as_ref()) }
            if shown != Tab::Terminal {
                <div class="panel" role="tabpanel" id="panel" aria-labelledby={tab_id(shown)} tabindex="0" style={height}>{ content }</div>
            }
            { terminal::refusal(cluster) }
        </section>
    }
}

/// Returns a panel's minimum height. Long lists also get whatever the stage can spare.
fn height(cluster: &Cluster, tab: Tab) -> f64 {
    // The top bar, the caption, a stage that needs no scrolling, and the playback controls.
    const REST: f64 = 580.0;
    let window = cluster.canvas.height;
    let (least, most) = ((window * 0.2).clamp(130.0, 220.0), window * 0.45);
    match tab {
        _ if cluster.panels.tall => most,
        Tab::Timeline | Tab::Log => least,
        // On a phone, each line wraps several times.
        Tab::Logs if cluster.canvas.width <= 640.0 => window * 0.4,
        // An expanded line needs room for its explanation.
        Tab::Logs => (window - REST).max(210.0).min(most),
        _ => (window - REST).min(most).max(least),
    }
}

/// Renders the button that expands or shrinks the panel.
fn room(cluster: &Cluster) -> Html {
    let is_tall = cluster.panels.tall;
    let change = cluster.sender.callback(move |_| Action::Tall(!is_tall));
    let label = if is_tall { "Shrink the panel" } else { "Expand the panel" };
    html! {
        <button class={classes!("tbtn", "room", is_tall.then_some("tall"))} onclick={change} aria-expanded={is_tall.to_string()}
            aria-controls="panel" aria-label="Expand the panel" title={label}>{ icon("down", 16) }</button>
    }
}

fn browser(cluster: &Cluster) -> Html {
    let look = |p: &terrarium_model::playback::Player| {
        let scene = p.scene();
        let partitions: Vec<TopicPartition> = scene.partitions.keys().cloned().collect();
        (partitions, scene.producers.keys().cloned().collect::<Vec<_>>(), free_client(scene, "me"))
    };
    let (partitions, producers, me) = cluster.session.with(look).unwrap_or_default();
    let ask = {
        let session = cluster.session.clone();
        Callback::from(move |query| session.browse(query))
    };
    let send = cluster.sender.callback(Action::Do);
    let see = cluster.sender.callback(|it| SelectAction::Record(Some(it)));
    html! { <Browser {partitions} selected={cluster.partition()} {producers} {me} records={cluster.session.records()} {ask} {send} {see} /> }
}

/// The message that opens a tab. The terminal also takes the focus, or typing would trigger shortcuts.
pub(crate) fn open(tab: Tab) -> Action {
    if tab == Tab::Terminal { Action::Typing(terminal::TerminalAction::Begin) } else { Action::Tab(tab) }
}

fn tabs(sender: &Sender, offered: &[Tab], shown: Tab) -> Html {
    let at = offered.iter().position(|tab| *tab == shown).unwrap_or(0);
    let beside = |n: usize| offered[n % offered.len()];
    let (next, before) = (beside(at + 1), beside(at + offered.len() - 1));
    let keys = sender.batch_callback(move |event: KeyboardEvent| {
        let tab = match event.key().as_str() {
            "ArrowRight" => next,
            "ArrowLeft" => before,
            _ => return None,
        };
        event.prevent_default();
        event.stop_propagation();
        focus(tab);
        Some(Action::Tab(tab))
    });
    let one = |tab: &Tab| {
        let tab = *tab;
        let choose = sender.callback(move |_| open(tab));
        html! {
            <button class="tab" role="tab" id={tab_id(tab)} aria-controls="panel" aria-selected={(tab == shown).to_string()}
                tabindex={if tab == shown { "0" } else { "-1" }} onclick={choose}>{ label(tab) }</button>
        }
    };
    html! { <div class="list" role="tablist" aria-label="Panels" onkeydown={keys}>{ for offered.iter().map(one) }</div> }
}

fn tab_id(tab: Tab) -> String {
    format!("tab-{}", tab.word())
}

fn focus(tab: Tab) {
    use wasm_bindgen::JsCast;
    let element = gloo::utils::document().get_element_by_id(&tab_id(tab));
    if let Some(element) = element.and_then(|e| e.dyn_into::<web_sys::HtmlElement>().ok()) {
        // A removed element doesn't need focus.
        let _ = element.focus();
    }
}
