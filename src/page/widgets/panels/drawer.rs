//! The drawer next to the stage, and its five tabs in the play bar.

use super::records::Browser;
use super::{applications, groups, inspector, metrics, tracks};
use crate::base::TopicPartition;
use crate::browser::dom;
use crate::browser::icons::icon;
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::rail::Dropdown;
use crate::widgets::stage::playbar::playbar;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terminal::{self, TerminalAction};
use crate::widgets::{episodes, panels};
use std::cell::Cell;
use terrarium_model::forms::{Owner, free_client, group_hosts};
use terrarium_model::route::{Dialog, Section, Tab};
use terrarium_model::scene::is_system_topic;
use web_sys::{HtmlElement, HtmlSelectElement};
use yew::prelude::*;

/// In a narrower window, the drawer is below the stage.
const MIN_SIDE_BY_SIDE_WIDTH: f64 = 900.0;

/// The other topics' configs are on their partitions' pages.
const MAX_CONFIG_OWNERS: usize = 24;

thread_local! {
    /// The element in the drawer that had the focus before the latest rendering.
    static FOCUSED: Cell<Option<HtmlElement>> = const { Cell::new(None) };
}

fn label(tab: Tab) -> &'static str {
    match tab {
        Tab::Closed | Tab::Episodes | Tab::Protocols => "What happened",
        Tab::Timeline => "Charts",
        Tab::Inspector => "Selection",
        Tab::Events => "All events",
        Tab::Log => "Event log",
        Tab::Logs => "Logs",
        Tab::Messages => "Messages",
        Tab::ZooKeeper => "ZooKeeper",
        Tab::Groups => "Groups and offsets",
        Tab::Applications => "Applications",
        Tab::Records => "Records",
        Tab::Schemas => "Schemas",
        Tab::Metrics => "All metrics",
        Tab::Tables => "Cluster",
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
        html! {
            <button {id} {onclick} aria-expanded={is_open.to_string()} aria-controls={is_open.then_some("drawer")}>
                { section.label() }
            </button>
        }
    };
    let tabs = html! { <nav class="sections" aria-label="Drawer">{ for cluster.sections().iter().map(tab) }</nav> };
    html! {
        <section class="bottom" aria-label="Playback and tabs">
            { terminal::error_bar(cluster) }{ playbar(cluster, tabs) }
        </section>
    }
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
            <button
                class="tbtn resize"
                onclick={resize}
                aria-pressed={is_expanded.to_string()}
                aria-label="Expand the drawer"
                title={if is_expanded { "Shrink the drawer" } else { "Expand the drawer" }}
            >
                { icon("fit", 16) }
            </button>
            <button class="tbtn" onclick={close} aria-label="Close the drawer">{ icon("x", 14) }</button>
        </>
    }
}

fn paged(cluster: &Cluster, section: Section) -> Html {
    let pages = pages(cluster, section);
    let shown = if pages.contains(&cluster.route.tab) { cluster.route.tab } else { pages[0] };
    let content = match shown {
        Tab::Timeline => tracks::tracks(cluster),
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
        Tab::Closed | Tab::Episodes | Tab::Protocols | Tab::Terminal => Html::default(),
    };

    // A tab's first page lists its other pages. The Events tab's pages are just its sources, so they get a menu.
    let home = if section == Section::Inspect { Tab::Tables } else { pages[0] };
    let lists_pages = section != Section::Events && (shown == home || shown == Tab::Inspector);
    let others = pages.iter().filter(|tab| ![home, shown].contains(tab));
    let menu = match section {
        Section::Events => Some(page_menu(cluster, &pages, shown)),
        _ if shown == Tab::Timeline => tracks::period_menu(cluster),
        _ => None,
    };

    let class = classes!("panel", (shown == Tab::Inspector).then_some("insp"));
    html! {
        <>
            <header class="paged">
                { menu.unwrap_or_else(|| breadcrumbs(cluster, home, shown)) }
                if shown == Tab::Timeline { { tracks::chart_menu(cluster) } }
                { corner_buttons(cluster) }
            </header>
            <h2 class="vh">{ label(shown) }</h2>
            <div key={shown.keyword()} {class} id="panel" role="group" aria-label={label(shown)} tabindex="0">
                { content }
            </div>
            if lists_pages {
                <nav class="more-pages" aria-label="More pages">
                    { for others.map(|tab| page_button(cluster, *tab, icon("right", 14))) }
                    if section == Section::Inspect { { configs(cluster) } }
                </nav>
            }
        </>
    }
}

fn page_button(cluster: &Cluster, tab: Tab, icon: Html) -> Html {
    html! {
        <button data-page={tab.keyword()} onclick={cluster.sender.callback(move |_| Action::Tab(tab))}>
            { label(tab) }{ icon }
        </button>
    }
}

fn breadcrumbs(cluster: &Cluster, home: Tab, shown: Tab) -> Html {
    let selection = cluster.selected().and_then(|it| cluster.session.with_player(|player| it.name(player.scene())));
    let current = selection.filter(|_| shown == Tab::Inspector).unwrap_or_else(|| label(shown).into());
    html! {
        <nav class="crumbs" aria-label="Page">
            if shown != home { { page_button(cluster, home, Html::default()) }<span aria-hidden="true">{ "›" }</span> }
            <b aria-current="page">{ current }</b>
        </nav>
    }
}

fn page_menu(cluster: &Cluster, pages: &[Tab], shown: Tab) -> Html {
    // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
    let option = |tab: &Tab| {
        let selected = *tab == shown;
        html! { <option key={format!("{} {selected}", tab.keyword())} {selected}>{ label(*tab) }</option> }
    };
    let choices = pages.to_vec();
    let onchange = cluster.sender.batch_callback(move |event: Event| {
        choices
            .get(event.target_unchecked_into::<HtmlSelectElement>().selected_index() as usize)
            .map(|tab| Action::Tab(*tab))
    });
    html! { <div class="crumbs"><select aria-label="Source" {onchange}>{ for pages.iter().map(option) }</select></div> }
}

/// Renders the buttons that open the configs of the brokers, each topic, and each group.
fn configs(cluster: &Cluster) -> Html {
    let owners = cluster.session.with_player(|player| {
        let scene = player.scene();
        let topics = scene.topics.keys().filter(|topic| !is_system_topic(topic));
        let topics = topics.map(|topic| (format!("Topic {topic}"), Owner::Topic(topic.clone())));
        let groups = scene.groups.keys().filter(|group| group_hosts(scene, group).next().is_some());
        let groups = groups.map(|group| (format!("Group {group}"), Owner::Group(group.clone())));
        Vec::from_iter(
            [("All brokers".to_owned(), Owner::Brokers)]
                .into_iter()
                .chain(groups)
                .chain(topics)
                .take(MAX_CONFIG_OWNERS),
        )
    });
    let button = |(label, owner): (String, Owner)| {
        let onclick = cluster.sender.callback(move |_| Action::Open(Dialog::Configs(owner.clone())));
        html! { <button class="btn line" {onclick} aria-haspopup="dialog">{ label }</button> }
    };
    html! {
        <Dropdown
            name="Configs"
            class="config-owners"
            button_class=""
            label="Configs"
            face={html! { <>{ "Configs" }{ icon("down", 14) }</> }}
            focus=".config-owners button"
        >
            <footer>{ for owners.into_iter().flatten().map(button) }</footer>
        </Dropdown>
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
    html! {
        <Browser
            {partitions}
            selected={cluster.partition()}
            {producers}
            {new_producer_name}
            records={cluster.session.records()}
            {browse}
            {send}
            {inspect}
        />
    }
}
