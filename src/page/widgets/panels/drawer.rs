//! The drawer next to the stage, and its five tabs in the play bar.

use super::records::Browser;
use super::{applications, branches, groups, inspector, metrics, timeline};
use crate::base::TopicPartition;
use crate::browser::dom;
use crate::browser::icons::icon;
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::playbar::playbar;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terminal::{self, TerminalAction};
use crate::widgets::{episodes, panels};
use std::cell::Cell;
use terrarium_model::forms::free_client;
use terrarium_model::route::{Section, Tab};
use web_sys::HtmlElement;
use yew::prelude::*;

/// In a narrower window, the drawer is below the stage.
const MIN_SIDE_BY_SIDE_WIDTH: f64 = 900.0;

thread_local! {
    /// The element in the drawer that had the focus before the latest rendering.
    static FOCUSED: Cell<Option<HtmlElement>> = const { Cell::new(None) };
}

fn label(tab: Tab) -> &'static str {
    match tab {
        Tab::Closed | Tab::Episodes => "What happened",
        Tab::Timeline => "Timeline",
        Tab::Inspector => "Selection",
        Tab::Events => "All",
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

/// Returns a tab's pages that apply to this session.
fn pages(cluster: &Cluster, section: Section) -> Vec<Tab> {
    let applies = |tab: &Tab| {
        cluster.session.with_player(|player| match tab {
            Tab::Applications => !player.scene().processes.is_empty(),
            Tab::ZooKeeper => player.scene().ensemble.is_some(),
            Tab::Schemas => player.scene().registry.is_some(),
            _ => true,
        })
    };
    section.tabs().iter().copied().filter(|tab| applies(tab).unwrap_or(*tab == section.tabs()[0])).collect()
}

/// Returns the action that opens a tab. The terminal also takes the focus, or typing would trigger shortcuts.
pub(crate) fn open_action(cluster: &Cluster, section: Section) -> Action {
    let has_selection = cluster.selected().is_some_and(|it| cluster.selection.is_user_selection(&it));
    match section {
        Section::Terminal => Action::Terminal(TerminalAction::Open),
        Section::Inspect if !has_selection => Action::Tab(Tab::Tables),
        _ => Action::Tab(section.tabs()[0]),
    }
}

/// Whether the drawer leaves no room for the stage.
pub(crate) fn covers_stage(cluster: &Cluster) -> bool {
    let is_terminal = cluster.section() == Some(Section::Terminal);
    cluster.canvas.width < MIN_SIDE_BY_SIDE_WIDTH && (cluster.panels.is_expanded || is_terminal)
}

/// The classes that lay out the drawer.
pub(crate) fn frame_classes(cluster: &Cluster) -> Classes {
    classes!(
        "frame",
        cluster.has_drawer().then_some("with-drawer"),
        (cluster.section() == Some(Section::Terminal)).then_some("with-terminal"),
        (cluster.has_drawer() && cluster.panels.is_expanded).then_some("expanded"),
    )
}

/// Renders the play bar, with the tabs at its end.
pub(crate) fn bar(cluster: &Cluster) -> Html {
    let open = cluster.section();
    let tab = |section: &Section| {
        let (is_open, id) = (open == Some(*section), section_id(*section));

        // A second click closes the drawer.
        let action = if is_open { Action::Tab(Tab::Closed) } else { open_action(cluster, *section) };
        let tab = if let Action::Tab(tab) = action { Some(tab) } else { None };
        let onclick = cluster.sender.callback(move |_| tab.map_or(Action::Terminal(TerminalAction::Open), Action::Tab));
        html! { <button {id} {onclick} aria-expanded={is_open.to_string()} aria-controls={is_open.then_some("drawer")}>{ section.label() }</button> }
    };
    let tabs = html! { <nav class="sections" aria-label="Drawer">{ for cluster.sections().iter().map(tab) }</nav> };
    html! { <section class="bottom" aria-label="Playback and tabs">{ terminal::error_bar(cluster) }{ playbar(cluster, tabs) }</section> }
}

fn section_id(section: Section) -> String {
    format!("tab-{}", section.label().to_lowercase().replace(' ', "-"))
}

/// Renders the drawer, if it's open.
pub(crate) fn drawer(cluster: &Cluster) -> Html {
    FOCUSED.set(dom::find(".drawer :focus"));
    let Some(section) = cluster.section() else { return Html::default() };
    let content = match section {
        Section::Terminal => cluster.part(Part::Terminal, || terminal::terminal(cluster, corner_buttons(cluster))),
        Section::WhatHappened => cluster.part(Part::Drawer, || episodes::panel(cluster, corner_buttons(cluster))),
        _ => cluster.part(Part::Drawer, || paged(cluster, section)),
    };
    html! { <aside key={section.label()} class="drawer" id="drawer" aria-label={section.label()}>{ content }</aside> }
}

/// Keeps the focus nearby if rendering has removed the drawer's button that had it.
pub(crate) fn restore_focus() {
    let was_removed = FOCUSED.take().is_some_and(|element| !element.is_connected());
    if was_removed && dom::find(":focus").is_none() {
        dom::focus(if dom::find(".drawer .panel").is_some() { ".drawer .panel" } else { ".glass canvas" });
    }
}

fn corner_buttons(cluster: &Cluster) -> Html {
    let is_expanded = cluster.panels.is_expanded;
    let resize = cluster.sender.callback(move |_| Action::ExpandPanel(!is_expanded));
    let close = cluster.sender.callback(|_| Action::Tab(Tab::Closed));
    html! {
        <>
            <button class="tbtn resize" onclick={resize} aria-pressed={is_expanded.to_string()} aria-label="Expand the drawer"
                title={if is_expanded { "Shrink the drawer" } else { "Expand the drawer" }}>{ icon("fit", 16) }</button>
            <button class="tbtn" onclick={close} aria-label="Close the drawer">{ icon("x", 14) }</button>
        </>
    }
}

fn paged(cluster: &Cluster, section: Section) -> Html {
    let pages = pages(cluster, section);
    let shown = if pages.contains(&cluster.route.tab) { cluster.route.tab } else { pages[0] };
    let content = match shown {
        Tab::Timeline => {
            let layout = timeline::compute_layout(cluster);
            let layout = layout.as_ref();
            html! { <>{ timeline::timeline_scrubber(cluster, layout) }{ branches::lines(cluster, layout) }{ timeline::lanes(layout) }</> }
        }
        Tab::Events => super::events::events(cluster),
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
        Tab::Closed | Tab::Episodes | Tab::Terminal => Html::default(),
    };
    let class = classes!("panel", (shown == Tab::Inspector).then_some("insp"));
    html! {
        <>
            <header>{ page_tabs(cluster, &pages, shown) }{ corner_buttons(cluster) }</header>
            <h2 class="vh">{ label(shown) }</h2>
            <div {class} role="tabpanel" id="panel" aria-labelledby={page_id(shown)} tabindex="0">{ content }</div>
        </>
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

fn page_tabs(cluster: &Cluster, pages: &[Tab], shown: Tab) -> Html {
    let index = pages.iter().position(|tab| *tab == shown).unwrap_or(0);
    let (next, previous) = (pages[(index + 1) % pages.len()], pages[(index + pages.len() - 1) % pages.len()]);
    let onkeydown = cluster.sender.batch_callback(move |event: KeyboardEvent| {
        let tab = match event.key().as_str() {
            // With Shift, the arrows move through time.
            _ if event.shift_key() => return None,
            "ArrowRight" => next,
            "ArrowLeft" => previous,
            _ => return None,
        };
        event.prevent_default();
        event.stop_propagation();
        dom::focus(&format!("#{}", page_id(tab)));
        Some(Action::Tab(tab))
    });

    let button = |tab: &Tab| {
        let tab = *tab;
        html! {
            <button class="tab" role="tab" id={page_id(tab)} aria-controls="panel" aria-selected={(tab == shown).to_string()}
                tabindex={if tab == shown { "0" } else { "-1" }} onclick={cluster.sender.callback(move |_| Action::Tab(tab))}>
                { label(tab) }
            </button>
        }
    };
    html! { <div class="pages" role="tablist" aria-label="Pages" {onkeydown}>{ for pages.iter().map(button) }</div> }
}

fn page_id(tab: Tab) -> String {
    format!("tab-{}", tab.keyword())
}
