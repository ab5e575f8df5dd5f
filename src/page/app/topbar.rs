//! The top bar: the session's title and save status, navigation, and the theme.

use super::panels::Panel;
use super::preferences::Preference;
use super::{App, Msg};
use crate::browser::icons::icon;
use crate::widgets::stage::guarantees;
use terrarium_model::address::{Dialog, View};
use terrarium_model::link::SaveStatus;
use terrarium_model::picture::Detail;
use yew::prelude::*;

pub(crate) fn topbar(app: &App, ctx: &Context<App>) -> Html {
    let cluster = ctx.link().callback(|_| Msg::Open(Dialog::Cluster));
    let theme = ctx.link().callback(|_| Msg::Preference(Preference::Theme));
    let present = ctx.link().callback(|_| Msg::Present);
    let sessions = ctx.link().callback(|_| Msg::Open(Dialog::Sessions));
    let share = ctx.link().callback(|_| Msg::Open(Dialog::Share));
    let terms = ctx.link().callback(|_| Msg::Open(Dialog::Terms));
    let help = ctx.link().callback(|_| Msg::Open(Dialog::Keys));
    let (other, other_icon, other_name, other_title) = match app.address.view {
        View::Lab(_) => (View::Sandbox, "left", "Sandbox", "Open this cluster with the toolbox and inspector"),
        _ => (View::Lab(String::new()), "code", "Code lab", "Run your own KafkaJS code against this cluster"),
    };
    let go = ctx.link().callback(move |_| Msg::Go(other.clone()));
    let dark = app.preferences.dark;
    let has_toolbox = app.panels.toolbox;
    let add = ctx.link().callback(move |_| Msg::Panel(Panel::Toolbox, !has_toolbox));
    let send = ctx.link().callback(|msg| msg);
    html! {
        <header class="topbar crowded">
            <h1 class="brand">{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></h1>
            <span class="sep"></span>
            <button class="btn scen" onclick={sessions} aria-haspopup="dialog" title="Saved sessions (S)"><b>{ app.session.title() }</b>{ icon("down", 14) }</button>
            if !matches!(app.address.view, View::Lab(_)) {
                <button class="btn line add" onclick={add} aria-expanded={has_toolbox.to_string()} title="Open or close the toolbox">{ "+ Add" }</button>
            }
            { saved(app) }
            { guarantees::chip(app, ctx) }
            <span class="grow"></span>
            { levels(app.preferences.detail, &send) }
            <More open={app.panels.more} {send}>
            <button class="btn" onclick={ctx.link().callback(|_| Msg::Go(View::Course))} title="Back to the course">{ icon("book", 18) }<span>{ "Course" }</span></button>
            <button class="btn to-lab" onclick={go} title={other_title}>{ icon(other_icon, 18) }<span>{ other_name }</span></button>
            { crate::course::experiments_button(app, ctx) }
            { crate::live::top_button(app, ctx) }
            <button class="btn" onclick={cluster} aria-haspopup="dialog" title="Start over with a different cluster">
                { icon("broker", 18) }<span>{ "New cluster" }</span>
            </button>
            <button class="btn" onclick={share} aria-haspopup="dialog" title="Share a link to this moment (U)">{ icon("share", 18) }<span>{ "Share" }</span></button>
            <button class="btn minor" onclick={terms} aria-haspopup="dialog" title="Kafka glossary">{ icon("search", 18) }<span>{ "Terms" }</span></button>
            <button class="btn hall" onclick={present} title="Start presenter mode (F)">{ icon("screen", 18) }<span>{ "Present" }</span></button>
            <button class="btn minor" title="Theme" onclick={theme} aria-pressed={dark.to_string()} aria-label="Dark theme">
                { icon("theme", 18) }<span>{ "Theme" }</span>
            </button>
            <button class="btn minor map" onclick={help} aria-haspopup="dialog" title="Keyboard shortcuts (?)">{ icon("keys", 18) }<span>{ "Keys" }</span></button>
            { super::help::manual_button() }
            </More>
        </header>
    }
}

/// The control for the level of detail: three buttons, or one that cycles on a phone.
pub(crate) fn levels(current: Detail, send: &Callback<Msg>) -> Html {
    const LEVELS: [(Detail, &str); 3] =
        [(Detail::Simple, "Simple"), (Detail::Standard, "Standard"), (Detail::Expert, "Expert")];
    let choose = |detail| send.reform(move |_: MouseEvent| Msg::Preference(Preference::Detail(detail)));
    let one = |(detail, name): (Detail, &'static str)| {
        html! { <button onclick={choose(detail)} aria-pressed={(detail == current).to_string()}>{ name }</button> }
    };
    let (name, next) = (LEVELS[current as usize].1, LEVELS[(current as usize + 1) % LEVELS.len()].0);
    html! {
        <>
            <div class="levels" role="group" aria-label="Level of detail">{ for LEVELS.map(one) }</div>
            <button class="level" onclick={choose(next)} aria-label={format!("Level of detail: {name}")}>{ name }</button>
        </>
    }
}

#[derive(PartialEq, Properties)]
pub(crate) struct MoreProps {
    pub(crate) open: bool,
    pub(crate) send: Callback<Msg>,
    pub(crate) children: Html,
}

/// Buttons that are in the top bar if there is room, and behind a More button on a phone.
#[function_component(More)]
pub(crate) fn more(props: &MoreProps) -> Html {
    let open = props.open;
    let toggle = props.send.reform(move |_| Msg::Panel(Panel::More, !open));
    html! {
        <>
            <button class="tbtn to-more" onclick={toggle} aria-label="More options" aria-expanded={open.to_string()}>{ icon("menu", 20) }</button>
            <div class={classes!("more-buttons", open.then_some("open"))}>{ props.children.clone() }</div>
        </>
    }
}

fn saved(app: &App) -> Html {
    let (name, text) = match app.session.save_status() {
        Some(SaveStatus::Saved) => {
            ("check", html! { <>{ "Saved" }<span class="long">{ " in this browser" }</span></> })
        }
        Some(SaveStatus::MemoryOnly) => ("warn", html! { "Not saved" }),
        Some(SaveStatus::Failing) => ("warn", html! { "Can’t save" }),
        None => return Html::default(),
    };
    html! { <span class="saved">{ icon(name, 14) }<span>{ text }</span></span> }
}
