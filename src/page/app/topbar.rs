//! The top bar, which is the same in every view. On a phone, the views become a menu.

use super::search::Search;
use crate::browser::icons::icon;
use crate::browser::url;
use crate::store::preferences::Preference;
use crate::widgets::rail::{Tool, use_popup};
use crate::widgets::shell::{ShellAction, ViewProps, href};
use terrarium_model::route::{Dialog, Route};
use yew::prelude::*;

/// An entry in the top bar.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Section {
    Learn,
    Sandbox,
    Experiments,
    OnCall,
    Teach,
}

/// Each section's name, icon, and description.
const SECTIONS: [(&str, &str, &str); 5] = [
    ("Learn", "book", "Short lessons, from the basics up"),
    ("Sandbox", "broker", "Build a cluster and break it"),
    ("Experiments", "pulse", "Compare settings with numbers"),
    ("On call", "bell", "Diagnose and fix incidents"),
    ("Teach", "screen", "Prepare and present a class"),
];

#[derive(Clone, Copy, PartialEq)]
enum Menu {
    Views,
    Help,
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub(super) page: ViewProps,
    pub(super) section: Section,
    /// Where each section leads.
    pub(super) routes: [Route; 5],
}

#[function_component(TopBar)]
pub(super) fn top_bar(Props { page, section, routes }: &Props) -> Html {
    let (shell, open) = (&page.shell, use_state_eq(|| None::<Menu>));
    let setter = open.setter();
    let set_open = Callback::from(move |menu| setter.set(menu));
    let close = set_open.reform(|()| None);
    let backdrop = use_popup(open.is_some(), ".topbar.open [aria-current]", close.clone());
    let is_open = |menu| *open == Some(menu);
    let toggle = |menu| {
        let next = (!is_open(menu)).then_some(menu);
        set_open.reform(move |_: MouseEvent| next)
    };
    let entry = |(n, (name, symbol, description)): (usize, (&'static str, &str, &'static str))| {
        html! {
            <a class="item" href={href(&routes[n])} onclick={shell.link_callback(routes[n].clone())}
                aria-current={(n == *section as usize).then_some("page")}>
                { icon(symbol, 22) }<b>{ name }</b><small>{ description }</small>
            </a>
        }
    };
    let home = html! { <>{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></> };
    html! {
        <>
            { backdrop }
            <header class={classes!("topbar", is_open(Menu::Views).then_some("open"))}>
                { shell.link(Route::default(), "brand", home) }
                <button
                    class="views-toggle"
                    onclick={toggle(Menu::Views)}
                    aria-expanded={is_open(Menu::Views).to_string()}
                >
                    { SECTIONS[*section as usize].0 }{ icon("down", 16) }
                </button>
                <nav class="views" aria-label="Views" onclick={close.reform(drop)}>
                    { for SECTIONS.into_iter().enumerate().map(entry) }
                </nav>
                <Search shell={shell.clone()} glossary={open_dialog(page, Dialog::Terms)} />
                <div class="utilities">
                    <button
                        class="btn"
                        onclick={shell.preference_callback(Preference::Theme)}
                        aria-label="Dark theme"
                        aria-pressed={page.preferences.is_dark.to_string()}
                    >
                        { icon("theme", 18) }{ "Theme" }
                    </button>
                    <button class="btn" onclick={toggle(Menu::Help)} aria-expanded={is_open(Menu::Help).to_string()}>
                        { icon("help", 18) }{ "Help" }
                    </button>
                </div>
                if is_open(Menu::Help) { { help_menu(page, &close) } }
            </header>
        </>
    }
}

fn open_dialog(page: &ViewProps, dialog: Dialog) -> Callback<()> {
    let route = Route { dialog: Some(dialog), ..page.route.clone() };
    page.shell.callback(move |shell| shell.send(ShellAction::Update(route.clone())))
}

fn help_menu(page: &ViewProps, close: &Callback<()>) -> Html {
    let ViewProps { shell, preferences, .. } = page;
    let switches = [
        ("say", "Announcements", "Screen readers read each new caption.", Preference::Mute, !preferences.is_muted),
        (
            "keys",
            "Letter shortcuts",
            "Single letters add and break things.",
            Preference::Letters,
            preferences.letter_shortcuts,
        ),
        (
            "flag",
            "Suggestions",
            "The sandbox offers things to try.",
            Preference::Suggestions(!preferences.suggestions),
            preferences.suggestions,
        ),
    ];
    let switch = |(symbol, label, description, change, is_on)| {
        Tool::new(symbol, label, description, shell.preference_callback(change))
            .pressed(is_on)
            .button(&Callback::noop())
    };
    html! {
        <div class="popup help" role="group" aria-label="Help">
            if let Some(href) = url::manual() {
                <a class="item" {href} target="_blank" onclick={close.reform(drop)}>
                    { icon("book", 20) }<b>{ "Manual" }</b><small>{ "Opens in a new tab." }</small>
                </a>
            }
            {
                Tool::new("list", "Keyboard shortcuts", "Or press ? at any time.", open_dialog(page, Dialog::Keys))
                    .button(close)
            }
            { for switches.map(switch) }
        </div>
    }
}
