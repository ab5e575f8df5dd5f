//! The area below the stage: either the play bar, or the drawer with the playback controls, the timeline, and the tabs.

use super::records::Browser;
use super::{applications, branches, details, groups, metrics, timeline, transport};
use crate::app::panels::Panel;
use crate::app::{App, Msg};
use crate::base::TopicPartition;
use crate::browser::icons::icon;
use crate::widgets::panels;
use crate::widgets::stage::choice::SelectAction;
use crate::widgets::stage::playbar::{playbar, scrubber};
use crate::widgets::terminal;
use terrarium_model::address::{Dialog, Tab};
use terrarium_model::forms::free_client;
use yew::prelude::*;

fn label(tab: Tab) -> &'static str {
    match tab {
        Tab::Timeline => "Timeline",
        Tab::Inspector => "Inspector",
        Tab::Log => "Event log",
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
pub(crate) fn offered(app: &App) -> Vec<Tab> {
    let has_registry = app.session.with(|player| player.scene().registry.is_some()).unwrap_or_default();
    let has_applications = app.session.with(|player| !player.scene().processes.is_empty()).unwrap_or_default();
    Tab::ALL
        .into_iter()
        .filter(|tab| *tab != Tab::Applications || has_applications)
        .filter(|tab| *tab != Tab::ZooKeeper || branches::has_zookeeper(app))
        .filter(|tab| *tab != Tab::Schemas || has_registry)
        .filter(|tab| *tab != Tab::Inspector || !app.has_room_for_inspector())
        .collect()
}

/// The play bar, or the drawer if it's open.
pub(crate) fn bottom(app: &App, ctx: &Context<App>) -> Html {
    if app.has_drawer() {
        return drawer(app, ctx);
    }
    let tab = |tab: Tab| html! { <button class="btn" onclick={ctx.link().callback(move |_| open(tab))}>{ label(tab) }</button> };
    let buttons = html! {
        if app.has_panels() {
            <div class="panel-buttons">
                <button class="btn" onclick={ctx.link().callback(|_| Msg::Open(Dialog::Laws))} aria-haspopup="dialog">{ "Guarantees" }</button>
                { for [Tab::Timeline, Tab::Terminal, Tab::Log].map(tab) }
                <button class="tbtn" onclick={ctx.link().callback(|_| open(Tab::Timeline))} aria-label="Open the panels">{ icon("list", 18) }</button>
            </div>
        }
    };
    html! { <div class="bottom">{ terminal::refusal(app, ctx) }{ playbar(app, ctx, buttons) }</div> }
}

fn drawer(app: &App, ctx: &Context<App>) -> Html {
    let close = ctx.link().callback(|_| Msg::Panel(Panel::Drawer, false));
    let offered = offered(app);
    let shown = if offered.contains(&app.address.tab) { app.address.tab } else { Tab::Timeline };
    let made = timeline::made(app);
    let content = match shown {
        Tab::Timeline => timeline::lanes(made.as_ref()),
        Tab::Log => panels::log(app, ctx),
        Tab::Messages => panels::messages(app, ctx),
        Tab::ZooKeeper => super::znodes::znodes(app),
        Tab::Groups => groups::groups(app, ctx),
        Tab::Applications => applications::applications(app, ctx),
        Tab::Records => browser(app, ctx),
        Tab::Schemas => super::schemas::schemas(app),
        Tab::Metrics => metrics::metrics(app, ctx),
        Tab::Tables => panels::tables(app, ctx),
        Tab::Inspector => details::details(app, ctx),
        // The terminal is rendered separately.
        Tab::Terminal => Html::default(),
    };
    let height = format!("min-height: {:.0}px", height(app, shown));
    html! {
        <section class="bottom" aria-label="Playback and panels">
            <div class="tabs">{ tabs(ctx, &offered, shown) }{ branches::buttons(app, ctx) }if shown != Tab::Terminal { { room(app, ctx) } }
                <button class="tbtn close" onclick={close} aria-label="Close the panel">{ icon("x", 14) }</button>
            </div>
            { transport::transport(app, ctx) }
            if app.session.tour().is_some() { <div class="tour-row" role="group" aria-label="Steps">{ scrubber(app, ctx) }</div> }
            { timeline::track(app, ctx, made.as_ref()) }
            { branches::lines(app, ctx, made.as_ref()) }
            if shown != Tab::Terminal {
                <div class="panel" role="tabpanel" id="panel" aria-labelledby={tab_id(shown)} tabindex="0" style={height}>{ content }</div>
            }
            { terminal::refusal(app, ctx) }
        </section>
    }
}

/// Returns a panel's minimum height. Long lists also get whatever the stage can spare.
fn height(app: &App, tab: Tab) -> f64 {
    // The top bar, the caption, a stage that needs no scrolling, and the playback controls.
    const REST: f64 = 580.0;
    let window = app.canvas.height;
    let (least, most) = ((window * 0.2).clamp(130.0, 220.0), window * 0.45);
    match tab {
        _ if app.tall => most,
        Tab::Timeline | Tab::Log => least,
        _ => (window - REST).min(most).max(least),
    }
}

/// Renders the button that expands or shrinks the panel.
fn room(app: &App, ctx: &Context<App>) -> Html {
    let is_tall = app.tall;
    let change = ctx.link().callback(move |_| Msg::Tall(!is_tall));
    let label = if is_tall { "Shrink the panel" } else { "Expand the panel" };
    html! {
        <button class={classes!("tbtn", "room", is_tall.then_some("tall"))} onclick={change} aria-expanded={is_tall.to_string()}
            aria-controls="panel" aria-label="Expand the panel" title={label}>{ icon("down", 16) }</button>
    }
}

fn browser(app: &App, ctx: &Context<App>) -> Html {
    let look = |p: &terrarium_model::playback::Player| {
        let scene = p.scene();
        let partitions: Vec<TopicPartition> = scene.partitions.keys().cloned().collect();
        (partitions, scene.producers.keys().cloned().collect::<Vec<_>>(), free_client(scene, "me"))
    };
    let (partitions, producers, me) = app.session.with(look).unwrap_or_default();
    let ask = {
        let session = app.session.clone();
        Callback::from(move |query| session.browse(query))
    };
    let send = ctx.link().callback(Msg::Do);
    let see = ctx.link().callback(|it| SelectAction::Record(Some(it)));
    html! { <Browser {partitions} selected={app.partition()} {producers} {me} records={app.session.records()} {ask} {send} {see} /> }
}

/// The message that opens a tab. The terminal also takes the focus, or typing would trigger shortcuts.
pub(crate) fn open(tab: Tab) -> Msg {
    if tab == Tab::Terminal { Msg::Typing(terminal::TerminalAction::Begin) } else { Msg::Tab(tab) }
}

fn tabs(ctx: &Context<App>, offered: &[Tab], shown: Tab) -> Html {
    let at = offered.iter().position(|tab| *tab == shown).unwrap_or(0);
    let beside = |n: usize| offered[n % offered.len()];
    let (next, before) = (beside(at + 1), beside(at + offered.len() - 1));
    let keys = ctx.link().batch_callback(move |event: KeyboardEvent| {
        let tab = match event.key().as_str() {
            "ArrowRight" => next,
            "ArrowLeft" => before,
            _ => return None,
        };
        event.prevent_default();
        event.stop_propagation();
        focus(tab);
        Some(Msg::Tab(tab))
    });
    let one = |tab: &Tab| {
        let tab = *tab;
        let choose = ctx.link().callback(move |_| open(tab));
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
