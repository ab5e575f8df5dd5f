//! Breakpoint controls: the button, the dialog, and the bar that says why playback stopped. Each control runs a `break`
//! command.

use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use terrarium_model::route::Dialog;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The preset conditions, which take no arguments, and their labels.
const READY: [(&str, &str); 4] = [
    ("isr shrinks", "an ISR shrinks"),
    ("leader changes", "a leader changes"),
    ("group rebalances", "a group rebalances"),
    ("law breaks", "a guarantee is broken"),
];

/// Renders the button that opens the dialog.
pub(crate) fn button(cluster: &Cluster) -> Html {
    let open = cluster.sender.callback(|_| Action::Open(Dialog::Breakpoints));
    let count = cluster.session.breakpoints().len();
    html! {
        <button class="tbtn breaks" onclick={open} aria-haspopup="dialog" aria-label="Breakpoints" title="Breakpoints: stop when something happens">
            { icon("flag", 18) }if count > 0 { <b aria-hidden="true">{ count }</b> }
        </button>
    }
}

/// Shows which breakpoint stopped playback, if one did.
pub(crate) fn bar(cluster: &Cluster) -> Html {
    let Some(hit) = cluster.session.hit() else { return Html::default() };
    let go_on = cluster.sender.callback(|_| PlaybackAction::Toggle);
    html! {
        <div class="notice hit" role="status">
            { icon("flag", 16) }<p>{ hit.to_string() }</p><button class="btn line" onclick={go_on}>{ "Continue" }</button>
        </div>
    }
}

pub(crate) fn dialog(cluster: &Cluster) -> Html {
    let set = cluster.session.breakpoints();
    let switch = |(text, label): (&str, &str)| {
        let place = set.iter().position(|known| known == text);
        let line = place.map_or_else(|| format!("break when {text}"), |at| format!("break remove {}", at + 1));
        let toggle = cluster.sender.callback(move |_| Action::Do(line.clone()));
        html! {
            <button key={text} class="tick-box" role="checkbox" aria-checked={place.is_some().to_string()} onclick={toggle}>
                <i>{ icon("check", 13) }</i><span class={(text == label).then_some("mono")}>{ label }</span>
            </button>
        }
    };
    let own = set.iter().filter(|text| READY.iter().all(|(ready, _)| ready != text));
    let last = cluster.session.typed().pop().filter(|typed| typed.line.starts_with("break "));
    let refused = last.and_then(|typed| typed.answer.clone()?.err());
    let body = html! {
        <div class="inquiry">
            <h3>{ "Stop when" }</h3>
            <div>{ for READY.into_iter().chain(own.map(|text| (text.as_str(), text.as_str()))).map(switch) }</div>
            <Own run={cluster.sender.callback(Action::Do)} />
            if let Some(refused) = refused { <p class="bad" role="alert">{ refused.message }</p> }
            <p class="q">
                { "For example: " }<code>{ "key alice is read" }</code>{ ", " }<code>{ "leader changes orders-0" }</code>{ ", or " }
                <code>{ "hw(orders-0) > 100" }</code>{ ". Breakpoints don’t affect the cluster, and they aren’t saved." }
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
#[function_component(Own)]
fn own(props: &Props) -> Html {
    let text = use_state(String::new);
    let (typed, line) = (text.setter(), format!("break when {}", *text));
    let oninput = move |event: InputEvent| typed.set(event.target_unchecked_into::<HtmlInputElement>().value());
    let onsubmit = props.run.reform(move |event: SubmitEvent| {
        event.prevent_default();
        line.clone()
    });
    html! {
        <form class="own" {onsubmit}>
            <input type="text" value={(*text).clone()} {oninput} aria-label="Another condition" placeholder="another condition" autocomplete="off" autocapitalize="off" spellcheck="false" />
            <button class="btn line" type="submit" disabled={text.trim().is_empty()}>{ "Add" }</button>
        </form>
    }
}
