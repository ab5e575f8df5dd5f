//! The toolbox: buttons that add or break things. Each one runs a script command.

use super::selection::SelectAction;
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use terrarium_model::forms::Addition;
use terrarium_model::route::Dialog;
use terrarium_model::stage::Tool;
use terrarium_model::terms::term;
use yew::prelude::*;

/// Renders the toolbox: the buttons that add or break things.
pub(crate) fn tools(cluster: &Cluster) -> Html {
    let add = |addition: Addition| {
        let (label, key) = (addition.label(), addition.key().to_string());
        let name = icon_name(addition);
        let add = cluster.sender.callback(move |_| Action::Add(addition));
        html! {
            <button class="tool" onclick={add} aria-keyshortcuts={key.clone()} data-term={term(label).map(|term| term.name)}>
                { icon(name, 22) }<kbd aria-hidden="true">{ key }</kbd><span class="vh">{ "Add " }</span><span>{ label }</span>
            </button>
        }
    };
    let fault_button = |tool: Tool| {
        let onclick = cluster.sender.callback(move |_| SelectAction::Tool(tool));
        let armed = cluster.selection.armed_tool.is_some_and(|(armed, _)| armed == tool);
        let key = tool.key().to_string();
        html! {
            <button class={classes!("tool", "fault", armed.then_some("armed"))} onclick={onclick} aria-keyshortcuts={key.clone()}
                aria-pressed={tool.wants_link().then(|| armed.to_string())} title={title(cluster, tool)}>
                { icon(tool.icon(), 22) }<kbd aria-hidden="true">{ key }</kbd><span>{ tool.label() }</span>
            </button>
        }
    };
    let has_letter_shortcuts = cluster.preferences.letter_shortcuts;
    let open_add_form = cluster.sender.callback(|_| Action::Open(Dialog::Add));
    let menu = cluster.sender.callback(|_| SelectAction::Menu(None));
    html! {
        <nav class={classes!("tools", (!has_letter_shortcuts).then_some("mute"))} aria-label="Toolbox">
            <h2>{ "Add" }</h2>
            { for Addition::ALL.map(add) }
            <button class="tool" onclick={open_add_form} aria-keyshortcuts="N" aria-haspopup="dialog" title="Add something with custom settings (N)">
                { icon("plus", 22) }<kbd aria-hidden="true">{ "N" }</kbd><span>{ "New…" }</span>
            </button>
            <h2 class="rule">{ "Break" }</h2>
            { for Tool::ALL.map(fault_button) }
            <button class="tool more" onclick={menu} aria-haspopup="menu" title="Show all actions for the selection (Enter on the stage)">
                { icon("menu", 22) }<span>{ "More" }</span>
            </button>
        </nav>
    }
}

fn title(cluster: &Cluster, tool: Tool) -> String {
    let selected = cluster.selected();
    let name = selected.and_then(|s| cluster.session.with_player(|p| s.name(p.scene()))).unwrap_or_default();
    let key = tool.key();
    if tool.wants_link() {
        format!("{} from {name} ({key})", tool.label())
    } else {
        format!("{} {name} ({key})", tool.label())
    }
}

/// Shows what a tool is waiting for, or why it did nothing.
pub(crate) fn hint(cluster: &Cluster) -> Html {
    let armed = cluster.selection.armed_tool.and_then(|(tool, host)| {
        let name = cluster.session.with_player(|p| p.scene().host_name(host))?;
        Some(format!("{}: choose the other end of the link from {name}. Press Esc to cancel.", tool.label()))
    });
    match armed.or_else(|| cluster.selection.hint.clone()) {
        Some(text) => html! { <p class="hint" role="status">{ text }</p> },
        None => Html::default(),
    }
}

fn icon_name(addition: Addition) -> &'static str {
    match addition {
        Addition::Broker => "broker",
        Addition::Topic => "topic",
        Addition::Producer => "producer",
        Addition::Consumer => "consumer",
        Addition::Group | Addition::ShareGroup => "group",
    }
}
