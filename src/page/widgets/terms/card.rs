//! A glossary card: the definition, the term's current value in this cluster, and the related setting.

use super::figure::figure;
use super::{CardAction, OpenCard, OpenedBy, Props, TermCards, moment};
use crate::browser::icons::icon;
use terrarium_model::playback::Player;
use terrarium_model::terms::Figure;
use yew::prelude::*;

/// Renders the card, if one is open.
pub(crate) fn card(cards: &TermCards, ctx: &Context<TermCards>) -> Html {
    let Some(open) = &cards.open else { return Html::default() };
    let read = |player: &Player| {
        let moment = moment(player, open.subject.as_ref());
        (open.term.now(&moment), open.term.figure(&moment))
    };
    let (live_value, picture) = ctx.props().with_player(read).filter(|_| is_live(ctx.props())).unwrap_or_default();
    let close = ctx.link().callback(|_: MouseEvent| CardAction::Close);
    let body = html! {
        <>
            <svg class="term-line" aria-hidden="true"><path ref={cards.line.clone()} /></svg>
            <div class="card" ref={cards.card.clone()} role="dialog" aria-label={open.term.name}>
                <div class="title">
                    <h2>{ open.term.name }</h2>
                    if let Some(short) = open.term.short { <span class="mono">{ short }</span> }
                    <button class="tbtn" aria-label="Close" onclick={close}>{ icon("x", 16) }</button>
                </div>
                { content(ctx.props(), open, live_value, picture) }
            </div>
        </>
    };
    create_portal(body, open.layer.clone())
}

/// Renders the card's content. Screen readers announce it unless it was opened by hovering.
fn content(props: &Props, open: &OpenCard, live_value: Option<String>, picture: Option<Figure>) -> Html {
    let aria_live = (open.opened_by == OpenedBy::Press).then_some("polite");
    html! {
        <>
            <p class="what" aria-live={aria_live}>{ open.term.text }</p>
            { for picture.and_then(|picture| props.with_player(|player| figure(&picture, &player.scene().keys))) }
            if is_live(props) && !open.term.now.is_empty() {
                <p class="now">
                    <b>{ "Now" }</b>
                    { live_value.unwrap_or_else(|| "This cluster doesn’t have one.".into()) }
                </p>
            }
            { setting(props, open) }
        </>
    }
}

fn setting(props: &Props, open: &OpenCard) -> Html {
    let Some((_, name)) = open.term.setting else {
        return html! { if !open.term.effect.is_empty() { <div class="setting"><p>{ open.term.effect }</p></div> } };
    };
    if !is_live(props) {
        return html! { <div class="setting"><code translate="no">{ name }</code></div> };
    }
    let current = open.owner.as_ref().and_then(|owner| props.subject.as_ref()?.session.setting(owner, name));
    let (value, effect) = match &current {
        None => ("…".to_owned(), open.term.effect(None)),
        Some(None) => ("not set".to_owned(), open.term.effect(None)),
        Some(Some(value)) => (value.to_string(), open.term.effect(Some(value))),
    };
    html! {
        <div class="setting">
            <code translate="no">{ name }</code><b class="mono">{ value }</b>
            <p>{ effect.unwrap_or_else(|| "…".into()) }</p>
        </div>
    }
}

/// Whether there is a cluster whose values the card may show.
fn is_live(props: &Props) -> bool {
    props.subject.as_ref().is_some_and(|subject| !subject.hides_causes)
}
