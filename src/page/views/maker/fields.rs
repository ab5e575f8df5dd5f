//! The lesson maker's form controls.

use super::{MakerAction, field_id};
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
    Paragraphs,
    /// Script code.
    Code,
}

/// Renders a field with a label.
pub(super) fn field(
    view: &MakerView,
    ctx: &Context<MakerView>,
    target: Field,
    kind: Kind,
    label: &str,
    hint: &str,
) -> Html {
    html! { <label class="made">{ label.to_owned() }{ unlabeled_field(view, ctx, target, kind, hint) }</label> }
}

pub(super) fn unlabeled_field(
    view: &MakerView,
    ctx: &Context<MakerView>,
    target: Field,
    kind: Kind,
    hint: &str,
) -> Html {
    let (value, placeholder) = (view.maker.display_text(Some(target)), hint.to_owned());
    let onblur = ctx.link().callback(|_: FocusEvent| Msg::Make(MakerAction::Blur));
    let write = ctx.link().batch_callback(move |event: InputEvent| {
        Some(Msg::Make(MakerAction::TypeInField(target, input_value(&event)?)))
    });
    match kind {
        Kind::Paragraphs => {
            let rows = (value.chars().count() / 52 + value.lines().count()).clamp(2, 8).to_string();
            html! { <textarea id={field_id(target)} {rows} {value} {placeholder} oninput={write} onblur={onblur} /> }
        }
        _ => {
            let class = (kind == Kind::Code).then_some("mono");
            html! {
                <input
                    id={field_id(target)}
                    type="text"
                    autocomplete="off"
                    {class}
                    {value}
                    {placeholder}
                    oninput={write}
                    onblur={onblur}
                />
            }
        }
    }
}

/// Returns the value of the event's input or text area.
pub(super) fn input_value(event: &InputEvent) -> Option<String> {
    let target = event.target()?;
    let input = target.dyn_ref::<HtmlInputElement>().map(HtmlInputElement::value);
    input.or_else(|| target.dyn_ref::<HtmlTextAreaElement>().map(HtmlTextAreaElement::value))
}

/// Renders a dropdown of `(label, value)` pairs. `empty_label` is the label for the empty value.
pub(super) fn dropdown(
    view: &MakerView,
    ctx: &Context<MakerView>,
    target: Field,
    label: &str,
    empty_label: &str,
    options: &[(String, String)],
) -> Html {
    let current = view.maker.display_text(Some(target));
    let is_known = current.is_empty() || options.iter().any(|(_, value)| *value == current);
    let render_option = |(text, value): &(String, String)| option(text, value, *value == current);
    html! {
        <label class="made">{ label.to_owned() }
            <select id={field_id(target)} onchange={select_callback(ctx, target)}>
                if !empty_label.is_empty() { { option(empty_label, "", current.is_empty()) } }
                if !is_known { { option(&current, &current, true) } }
                { for options.iter().map(render_option) }
            </select>
        </label>
    }
}

/// Renders a dropdown of `(label, value)` pairs that performs an action, and then resets.
pub(super) fn menu(
    ctx: &Context<MakerView>,
    label: &'static str,
    entries: &[(String, String)],
    action: fn(String) -> MakerAction,
) -> Html {
    let onchange = ctx.link().callback(move |event: Event| {
        let select: HtmlSelectElement = event.target_unchecked_into();
        let value = select.value();
        select.set_value("");
        Msg::Make(action(value))
    });
    let options = entries.iter().map(|(text, value)| option(text, value, false));
    html! {
        <label class="made">{ label }<select {onchange}>{ option("Choose…", "", true) }{ for options }</select></label>
    }
}

fn option(label: &str, value: &str, selected: bool) -> Html {
    // The key keeps the browser's selection from moving to another option when the list changes.
    html! {
        <>
            <option key={format!("{value}{selected}")} value={value.to_owned()} {selected}>
                { label.replace('`', "") }
            </option>
        </>
    }
}

/// The placeholder value of the option that switches to typing a predicate by hand.
const BY_HAND: &str = "?";

fn select_callback(ctx: &Context<MakerView>, target: Field) -> Callback<Event> {
    ctx.link().batch_callback(move |event: Event| {
        let value = event.target()?.dyn_into::<HtmlSelectElement>().ok()?.value();
        Some(Msg::Make(if value == BY_HAND { MakerAction::ByHand } else { MakerAction::Set(target, value) }))
    })
}

/// Renders a predicate, either chosen from a list or typed by hand. `is_true` is whether it was true at the end of the
/// run.
pub(super) fn predicate(
    view: &MakerView,
    ctx: &Context<MakerView>,
    target: Field,
    label: &str,
    is_true: Option<bool>,
) -> Html {
    let (report, current) = (view.cluster.session.draft_report(), view.maker.display_text(Some(target)));
    let facts = &report.offers.facts;
    let is_fact = |predicate: &str| facts.iter().any(|fact| fact.predicate == predicate);
    let negates = |n| current == format!("not ({})", view.maker.draft.get(Field::Holds(n)));
    let is_opposite = (negates(0) || negates(1)) && !is_fact(&current);
    let is_known = current.is_empty() || is_opposite || is_fact(&current);
    let is_by_hand = view.maker.is_by_hand || !is_known;
    let fact_option = |fact: &Fact| option(&fact.words, &fact.predicate, fact.predicate == current);
    let group = |holds: bool| facts.iter().filter(move |fact| fact.holds == holds).map(fact_option);
    let result = is_true.filter(|_| !current.is_empty()).map(|is_true| {
        let (class, text) = if is_true {
            ("so", "The condition is true in this run, so this is the right answer")
        } else {
            ("otherwise", "False in this run")
        };
        html! { <small class={class}>if is_true { { icon("check", 13) } }{ text }</small> }
    });
    html! {
        <>
            <label class="made">
                { label.to_owned() }
                <select id={field_id(target)} onchange={select_callback(ctx, target)}>
                    { option("Choose…", "", current.is_empty()) }
                    if is_opposite { { option("the other answer’s condition is false", &current, true) } }
                    <optgroup label="True in this run">{ for group(true) }</optgroup>
                    <optgroup label="False in this run">{ for group(false) }</optgroup>
                    { option("Write your own…", BY_HAND, !is_known) }
                </select>
            </label>
            if is_by_hand {
                <div class="made">{ unlabeled_field(view, ctx, target, Kind::Code, "delivered(billing) = 0") }</div>
            }
            { result }
        </>
    }
}

pub(super) fn button(ctx: &Context<MakerView>, label: &str, action: MakerAction) -> Html {
    let press = ctx.link().callback(move |_: MouseEvent| Msg::Make(action.clone()));
    html! { <button class="btn line" onclick={press}>{ plain_prose(label) }</button> }
}
