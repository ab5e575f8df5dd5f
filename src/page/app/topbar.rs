//! The top bar: what this is, how saving stands, theme.

use super::preferences::Preference;
use super::{App, Msg};
use crate::browser::icons::icon;
use crate::stage::laws;
use terrarium_model::address::{Dialog, View};
use terrarium_model::link::SaveStatus;
use yew::prelude::*;

/// The top bar.
pub(crate) fn topbar(app: &App, ctx: &Context<App>) -> Html {
    let cluster = ctx.link().callback(|_| Msg::Open(Dialog::Cluster));
    let theme = ctx.link().callback(|_| Msg::Preference(Preference::Theme));
    let present = ctx.link().callback(|_| Msg::Present);
    let sessions = ctx.link().callback(|_| Msg::Open(Dialog::Sessions));
    let share = ctx.link().callback(|_| Msg::Open(Dialog::Share));
    let terms = ctx.link().callback(|_| Msg::Open(Dialog::Terms));
    let help = ctx.link().callback(|_| Msg::Open(Dialog::Keys));
    let (other, other_icon, other_name, other_title) = match app.address.view {
        View::Lab(_) => (View::Sandbox, "left", "Sandbox", "The same cluster, with tools and inspector"),
        _ => (View::Lab(String::new()), "code", "Code lab", "Run your own KafkaJS code against this cluster"),
    };
    let go = ctx.link().callback(move |_| Msg::Go(other.clone()));
    let dark = app.preferences.dark;
    html! {
        <header class="topbar">
            <h1 class="brand">{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></h1>
            <span class="sep"></span>
            <button class="btn scen" onclick={sessions} aria-haspopup="dialog" title="Saved sessions (S)"><b>{ app.desk.title() }</b>{ icon("down", 14) }</button>
            { saved(app) }
            { laws::chip(app, ctx) }
            <span class="grow"></span>
            <button class="btn to-lab" onclick={go} title={other_title}>{ icon(other_icon, 18) }<span>{ other_name }</span></button>
            <button class="btn" onclick={cluster} aria-haspopup="dialog" title="Begin with another cluster">
                { icon("broker", 18) }<span>{ "New cluster" }</span>
            </button>
            <button class="btn" onclick={share} aria-haspopup="dialog" title="A link to this moment (U)">{ icon("share", 18) }<span>{ "Share" }</span></button>
            <button class="btn" onclick={terms} aria-haspopup="dialog" title="Kafka’s terms">{ icon("book", 18) }<span>{ "Terms" }</span></button>
            <button class="btn hall" onclick={present} title="Present: large type, for a hall (F)">{ icon("screen", 18) }<span>{ "Present" }</span></button>
            <button class="btn" onclick={theme} aria-pressed={dark.to_string()} aria-label="Dark theme">
                { icon("theme", 18) }<span>{ "Theme" }</span>
            </button>
            <button class="btn map" onclick={help} aria-haspopup="dialog" title="Keys (?)">{ icon("keys", 18) }<span>{ "Keys" }</span></button>
        </header>
    }
}

fn saved(app: &App) -> Html {
    let (name, text) = match app.desk.save_status() {
        Some(SaveStatus::Saved) => {
            ("check", html! { <>{ "Saved" }<span class="long">{ " in this browser" }</span></> })
        }
        Some(SaveStatus::MemoryOnly) => ("warn", html! { "Not saved" }),
        Some(SaveStatus::Failing) => ("warn", html! { "Saving fails" }),
        None => return Html::default(),
    };
    html! { <span class="saved">{ icon(name, 14) }<span>{ text }</span></span> }
}
