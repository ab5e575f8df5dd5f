//! Breakpoint controls: the dialog, and the bar that says why playback stopped. Each control runs a `break`
//! command.

use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use terrarium_model::terminal::CommandKind;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The preset conditions, which take no arguments, and their labels.
const PRESETS: [(&str, &str); 4] = [
    ("isr shrinks", "an ISR shrinks"),
    ("leader changes", "a leader changes"),
    ("group rebalances", "a group rebalances"),
    ("law breaks", "a guarantee is broken"),
];

/// Shows which breakpoint stopped playback, if one did.
pub(crate) fn bar(cluster: &Cluster) -> Html {
    let Some(hit) = cluster.session.breakpoint_hit() else { return Html::default() };
    let resume = cluster.sender.callback(|_| PlaybackAction::Toggle);
    html! {
        <div class="notice hit" role="status">
            { icon("flag", 16) }
            <p>{ hit.to_string() }</p>
            <button class="btn line" onclick={resume}>{ "Continue" }</button>
        </div>
    }
}

pub(crate) fn dialog(cluster: &Cluster) -> Html {
    let breakpoints = cluster.session.breakpoints();
    let checkbox = |(text, label): (&str, &str)| {
        let index = breakpoints.iter().position(|other| other == text);
        let line = index.map_or_else(|| format!("break when {text}"), |at| format!("break remove {}", at + 1));
        let toggle = cluster.sender.callback(move |_| Action::RunCommand(line.clone()));
        html! {
            <button
                key={text}
                class="tick-box"
                role="checkbox"
                aria-checked={index.is_some().to_string()}
                onclick={toggle}
            >
                <i>{ icon("check", 13) }</i><span class={(text == label).then_some("mono")}>{ label }</span>
            </button>
        }
    };
    let custom = breakpoints.iter().filter(|text| PRESETS.iter().all(|(preset, _)| preset != text));
    let last = cluster.session.terminal_entries().pop().filter(|entry| entry.kind == CommandKind::Break);
    let rejection = last.and_then(|entry| entry.result.clone()?.err());
    let body = html! {
        <div class="inquiry">
            <h3>{ "Stop when" }</h3>
            <div>
                { for PRESETS.into_iter().chain(custom.map(|text| (text.as_str(), text.as_str()))).map(checkbox) }
            </div>
            <CustomCondition run={cluster.sender.callback(Action::RunCommand)} />
            if let Some(rejection) = rejection { <p class="bad" role="alert">{ rejection.message }</p> }
            <p class="q">
                { "For example: " }
                <code>{ "key alice is read" }</code>
                { ", " }
                <code>{ "leader changes orders-0" }</code>
                { ", or " }
                <code>{ "hw(orders-0) > 100" }</code>
                { ". Breakpoints don’t affect the cluster, and they aren’t saved." }
            </p>
        </div>
    };
    let close = cluster.sender.callback(|()| Action::Close);
    let buttons =
        html! { <button class="btn line first" onclick={close.reform(|_: MouseEvent| ())}>{ "Close" }</button> };
    dialog::frame("Breakpoints", close, body, buttons)
}

#[derive(PartialEq, Properties)]
struct Props {
    run: Callback<String>,
}

/// The field for a custom condition.
#[function_component(CustomCondition)]
fn custom_condition(props: &Props) -> Html {
    let text = use_state(String::new);
    let (setter, line) = (text.setter(), format!("break when {}", *text));
    let oninput = move |event: InputEvent| setter.set(event.target_unchecked_into::<HtmlInputElement>().value());
    let onsubmit = props.run.reform(move |event: SubmitEvent| {
        event.prevent_default();
        line.clone()
    });
    html! {
        <form class="own" {onsubmit}>
            <input
                type="text"
                value={(*text).clone()}
                {oninput}
                aria-label="Another condition"
                placeholder="another condition"
                autocomplete="off"
                autocapitalize="off"
                spellcheck="false"
            />
            <button class="btn line" type="submit" disabled={text.trim().is_empty()}>{ "Add" }</button>
        </form>
    }
}
