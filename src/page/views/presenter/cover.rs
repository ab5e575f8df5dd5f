//! The slides without a cluster: QR codes, a scenario's title, and the teacher's own text.

use super::{Msg, Presenter};
use crate::browser::icons::icon;
use crate::browser::qr;
use crate::store::{classes, custom_lessons, incidents, playlist};
use crate::widgets::presentation::channel::PresentedContent;
use crate::widgets::presentation::{LocalWarning, Presented, current_item, keep_focus};
use crate::widgets::text::plain_prose;
use terrarium_model::presentation::Cues;
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// Returns `true` if one of a playlist's slides without a cluster is on screen.
pub(crate) fn is_on_cover(route: &Route) -> bool {
    route.present && route.view == View::Course && playlist::for_route(route).is_some()
}

/// Returns the slide's heading and text, and whether it has a QR code.
fn cover_text(route: &Route) -> (String, String, bool) {
    let (title, item) = (playlist::for_route(route).unwrap_or_default().title, current_item(route).unwrap_or_default());
    if let Some((heading, text)) = classes::for_route(route).unwrap_or_default().slide(&item) {
        return (heading.into(), text.into(), false);
    }
    if let Some(scenario) = Scenario::named(&item) {
        return (scenario.title().into(), scenario.text(), false);
    }
    let (heading, instruction) = match route.extra_param("end") {
        None if let Some((title, _)) = custom_lessons::heading(&item) => {
            (title, "Scan this code to follow along on your phone.")
        }
        None if terrarium_course::is_local_url(&playlist::join_link(route)) => (title, ""),
        None if !playlist::can_be_typed(&playlist::join_link(route)) => {
            (title, "Scan the code, or open your teacher’s link.")
        }
        None => (title, "Scan the code, or type the address."),
        Some(_) if playlist::skips(route, "codes") => (title, "That’s all. Scan the code to take the lessons again."),
        Some(_) => ("Hand in your results".into(), "Finish the playlist, and send your result code to your teacher."),
    };
    (heading, instruction.into(), true)
}

/// Describes the slide for the speaker notes.
pub(super) fn presented_content(route: &Route) -> Presented {
    let (title, text, _) = cover_text(route);
    let cues = Cues { said: (title.clone(), text), title, ..Cues::default() };
    Presented { content: PresentedContent::Caption(cues), item: None }
}

pub(super) fn cover(ctx: &Context<Presenter>, buttons: Html) -> Html {
    let route = &ctx.props().page.route;
    let (heading, text, has_code) = cover_text(route);
    let (item, is_last) = (current_item(route), route.extra_param("end").is_some());
    let turn = |label: &'static str, next: bool| {
        html! {
            <button
                class="btn line"
                onclick={ctx.link().callback(move |_| Msg::TurnSlide(next))}
                onmousedown={keep_focus()}
            >
                { label }
            </button>
        }
    };
    let content = match item.as_ref().filter(|item| custom_lessons::heading(item).is_some()) {
        _ if !has_code => html! {
            <div class="text-slide">
                <h1>{ plain_prose(&heading) }</h1>
                <p tabindex="0">{ for text.split_inclusive('\n').map(line) }</p>
            </div>
        },
        Some(item) => slide(
            ctx,
            &heading,
            &text,
            "On a laptop, use the link from your teacher.",
            &item_link(route, Some(item), None),
        ),
        None => {
            let detail = format!(
                "{} · No account needed",
                playlist::describe_size(&playlist::for_route(route).unwrap_or_default())
            );
            slide(ctx, &heading, &text, &detail, &playlist::join_link(route))
        }
    };
    html! {
        <>
            { content }
            <div class="playbar">
                <span class="grow"></span>
                if is_last || item.is_some() { { turn("Back", false) } }
                if !is_last { { turn(if item.is_some() { "Next slide" } else { "Start" }, true) } }
                { buttons }
            </div>
        </>
    }
}

/// Renders a line of a text slide. A link, such as one to a prepared sandbox, opens in its own tab.
fn line(text: &str) -> Html {
    match text.strip_prefix("https://").or_else(|| text.strip_prefix("http://")) {
        Some(address) => {
            let label = if address.contains("#session=") { "Open the prepared cluster\n" } else { address };
            html! { <a class="link" href={text.trim().to_owned()} target="_blank">{ label }</a> }
        }
        None => plain_prose(text),
    }
}

/// Returns the link to one item. It contains no other custom item, to keep its QR code as sparse as possible.
fn item_link(from: &Route, item: Option<&String>, seed: Option<u64>) -> String {
    let mut route = Route { present: false, embed: false, ..playlist::route_of(from, item) };
    // With the same seed, students see the same names and the same order of answers.
    route.seed = seed.filter(|_| playlist::for_route(&route).is_none());
    let link = playlist::shared_link(&route);
    let link = link.split('#').next().unwrap_or_default().to_owned() + &playlist::fragment(item.cloned().as_slice());
    if qr::fits(&link) {
        link
    } else {
        playlist::shared_link(&Route { rest: Vec::new(), seed: seed.or(Some(1)), ..route })
    }
}

/// Renders the QR code for what's being presented.
pub(super) fn qr_code_overlay(ctx: &Context<Presenter>, item: Option<String>, seed: Option<u64>) -> Html {
    let route = &ctx.props().page.route;
    let link = item_link(route, item.as_ref(), seed.or_else(|| Some(incidents::load(route)?.attempt.seed)));
    let (heading, instruction) = match item.and_then(|item| custom_lessons::heading(&item)) {
        Some((title, _)) => (title, "Scan the code to open this on your phone."),
        None => ("Try it yourself".into(), "Scan the code to open Kafka Terrarium."),
    };
    let close = ctx.link().callback(|_| Msg::ToggleQrCode);
    html! {
        <div class="code-overlay" onclick={close}>
            { slide(ctx, &heading, instruction, "Press Q to go back.", &link) }
        </div>
    }
}

fn slide(ctx: &Context<Presenter>, heading: &str, instruction: &str, detail: &str, link: &str) -> Html {
    let address = link.split("&title=").next().filter(|_| !link.contains("#lessons"));
    let address = address.map(|address| address.trim_start_matches("https://").to_owned());
    let instruction = if qr::fits(link) {
        instruction
    } else {
        "This link is too long for a QR code. Your teacher will send it to you."
    };
    html! {
        <div class="join">
            <div>
                <p class="brand">{ icon("logo", 40) }{ "Kafka Terrarium" }</p>
                <h1 class={(heading.len() > 44).then_some("long")}>{ plain_prose(heading) }</h1>
                <p>{ instruction }</p><small>{ detail }</small>
                if terrarium_course::is_local_url(link) {
                    <LocalWarning on_change={ctx.link().callback(|()| Msg::Refresh)} />
                } else {
                    <code translate="no">{ address }</code>
                }
            </div>
            { qr::render(link, "QR code") }
        </div>
    }
}
