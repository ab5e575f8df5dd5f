//! The lesson maker's form controls.

use super::{MakerAction, id};
use super::{MakerView, Msg};
use crate::browser::icons::icon;
use crate::widgets::text::plain_prose;
use terrarium_model::lesson::{Fact, Field};
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, HtmlSelectElement, HtmlTextAreaElement};
use yew::prelude::*;

/// The kind of text in a field.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A single line.
    Line,
    /// Several paragraphs, one per line.
    Texts,
    /// Script code.
    Code,
}

/// Renders a field with a label.
pub(super) fn field(
    view: &MakerView,
    ctx: &Context<MakerView>,
    of: Field,
    kind: Kind,
    label: &str,
    hint: &str,
) -> Html {
    html! { <label class="made">{ label.to_owned() }{ bare(view, ctx, of, kind, hint) }</label> }
}

/// Renders a field without a label.
pub(super) fn bare(view: &MakerView, ctx: &Context<MakerView>, of: Field, kind: Kind, hint: &str) -> Html {
    let (value, placeholder) = (view.maker.shown(Some(of)), hint.to_owned());
    let left = ctx.link().callback(|_: FocusEvent| Msg::Make(MakerAction::Left));
    let write =
        ctx.link().batch_callback(move |event: InputEvent| Some(Msg::Make(MakerAction::Write(of, typed(&event)?))));
    match kind {
        Kind::Texts => {
            let rows = (value.chars().count() / 52 + value.lines().count()).clamp(2, 8).to_string();
            html! { <textarea id={id(of)} {rows} {value} {placeholder} oninput={write} onblur={left} /> }
        }
        _ => {
            let class = (kind == Kind::Code).then_some("mono");
            html! { <input id={id(of)} type="text" autocomplete="off" {class} {value} {placeholder} oninput={write} onblur={left} /> }
        }
    }
}

/// Returns the value of the event's input or text area.
pub(super) fn typed(event: &InputEvent) -> Option<String> {
    let target = event.target()?;
    let input = target.dyn_ref::<HtmlInputElement>().map(HtmlInputElement::value);
    input.or_else(|| target.dyn_ref::<HtmlTextAreaElement>().map(HtmlTextAreaElement::value))
}

/// Renders a dropdown of `(label, value)` pairs. `none` is the label for the empty value.
pub(super) fn choice(
    view: &MakerView,
    ctx: &Context<MakerView>,
    of: Field,
    label: &str,
    none: &str,
    all: &[(String, String)],
) -> Html {
    let now = view.maker.shown(Some(of));
    let is_known = now.is_empty() || all.iter().any(|(_, value)| *value == now);
    let one = |(words, value): &(String, String)| option(words, value, *value == now);
    html! {
        <label class="made">{ label.to_owned() }
            <select id={id(of)} onchange={chosen(ctx, of)}>
                if !none.is_empty() { { option(none, "", now.is_empty()) } }
                if !is_known { { option(&now, &now, true) } }
                { for all.iter().map(one) }
            </select>
        </label>
    }
}

/// Renders a dropdown of `(label, value)` pairs that performs an action, and then resets.
pub(super) fn menu(
    ctx: &Context<MakerView>,
    label: &'static str,
    all: &[(String, String)],
    action: fn(String) -> MakerAction,
) -> Html {
    let onchange = ctx.link().callback(move |event: Event| {
        let select: HtmlSelectElement = event.target_unchecked_into();
        let value = select.value();
        select.set_value("");
        Msg::Make(action(value))
    });
    let options = all.iter().map(|(words, value)| option(words, value, false));
    html! { <label class="made">{ label }<select {onchange}>{ option("Choose…", "", true) }{ for options }</select></label> }
}

fn option(words: &str, value: &str, selected: bool) -> Html {
    // The key keeps the browser's selection from moving to another option when the list changes.
    html! { <><option key={format!("{value}{selected}")} value={value.to_owned()} {selected}>{ words.replace('`', "") }</option></> }
}

/// The placeholder value of the option that switches to typing a predicate by hand.
const BY_HAND: &str = "?";

fn chosen(ctx: &Context<MakerView>, of: Field) -> Callback<Event> {
    ctx.link().batch_callback(move |event: Event| {
        let value = event.target()?.dyn_into::<HtmlSelectElement>().ok()?.value();
        Some(Msg::Make(if value == BY_HAND { MakerAction::ByHand } else { MakerAction::Set(of, value) }))
    })
}

/// Renders a predicate, either chosen from a list or typed by hand. `held` is whether it was true at the end of the
/// run.
pub(super) fn predicate(
    view: &MakerView,
    ctx: &Context<MakerView>,
    of: Field,
    label: &str,
    held: Option<bool>,
) -> Html {
    let (made, now) = (view.cluster.session.made(), view.maker.shown(Some(of)));
    let facts = &made.offers.facts;
    let is_fact = |predicate: &str| facts.iter().any(|fact| fact.predicate == predicate);
    let negates = |n| now == format!("not ({})", view.maker.draft.get(Field::Holds(n)));
    let is_opposite = (negates(0) || negates(1)) && !is_fact(&now);
    let is_known = now.is_empty() || is_opposite || is_fact(&now);
    let by_hand = view.maker.by_hand || !is_known;
    let one = |fact: &Fact| option(&fact.words, &fact.predicate, fact.predicate == now);
    let group = |holds: bool| facts.iter().filter(move |fact| fact.holds == holds).map(one);
    let result = held.filter(|_| !now.is_empty()).map(|held| {
        let (class, words) = if held {
            ("so", "The condition is true in this run, so this is the right answer")
        } else {
            ("otherwise", "False in this run")
        };
        html! { <small class={class}>if held { { icon("check", 13) } }{ words }</small> }
    });
    html! {
        <>
            <label class="made">{ label.to_owned() }
                <select id={id(of)} onchange={chosen(ctx, of)}>
                    { option("Choose…", "", now.is_empty()) }
                    if is_opposite { { option("the other answer’s condition is false", &now, true) } }
                    <optgroup label="True in this run">{ for group(true) }</optgroup>
                    <optgroup label="False in this run">{ for group(false) }</optgroup>
                    { option("Write your own…", BY_HAND, !is_known) }
                </select>
            </label>
            if by_hand { <div class="made">{ bare(view, ctx, of, Kind::Code, "delivered(billing) = 0") }</div> }
            { result }
        </>
    }
}

pub(super) fn button(ctx: &Context<MakerView>, label: &str, action: MakerAction) -> Html {
    let press = ctx.link().callback(move |_: MouseEvent| Msg::Make(action.clone()));
    html! { <button class="btn line" onclick={press}>{ plain_prose(label) }</button> }
}
