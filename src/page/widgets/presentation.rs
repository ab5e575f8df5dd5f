//! A cluster in presenter mode: a heading and the stage in large type. It's laid out for 1280 × 720 and grows with the
//! screen.

pub(crate) mod channel;

use super::cluster::parts::Part;
use super::cluster::{Action, Cluster};
use super::episodes::slide as episode;
use super::panels::branches;
use super::stage::caption::{self, render_caption};
use super::stage::playbar::playbar;
use super::stage::{self, suggestions};
use super::{notices, terminal};
use crate::browser::icons::icon;
use crate::browser::url;
use crate::session::Phase;
use crate::store::{classes, playlist};
use channel::PresentedContent;
use terrarium_course::{SLIDE_PREFIX, short_link};
use terrarium_model::lesson::Step;
use terrarium_model::route::{Route, Tab, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// The key under which a browser tab keeps the slides and hand counts of the lessons that it has presented.
pub(crate) const SLIDES_KEY: &str = "terrarium-slides";

/// What a view is showing to the audience.
#[derive(Clone, PartialEq)]
pub(crate) struct Presented {
    pub(crate) content: PresentedContent,
    /// The lesson or scenario that students can open.
    pub(crate) item: Option<String>,
}

/// What the presenter adds to a view's slide.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Controls {
    pub(crate) buttons: Html,
    /// The QR code or the blank screen.
    pub(crate) overlay: Html,
}

#[function_component(Buttons)]
pub(crate) fn buttons() -> Html {
    use_context::<Controls>().unwrap_or_default().buttons
}

#[function_component(Overlay)]
pub(crate) fn overlay() -> Html {
    use_context::<Controls>().unwrap_or_default().overlay
}

/// Renders a slide, with `heading` above the stage and `buttons` in the play bar.
pub(crate) fn slide(cluster: &Cluster, heading: impl FnOnce() -> Html, buttons: impl FnOnce() -> Html) -> Html {
    let buttons = || {
        let onclick = cluster.sender.callback(|_| Action::Detour);
        html! {
            <>
                if cluster.offers_detour() {
                    <button
                        class="btn line try-here"
                        {onclick}
                        title="Change a copy of this cluster, and then come back"
                    >
                        { "Try it here" }
                    </button>
                }
                { episode::toggle(cluster) } if !cluster.presents_episode() { { buttons() } } <Buttons />
            </>
        }
    };
    let has_episode = cluster.presents_episode();
    let heading = || if has_episode { episode::heading(cluster) } else { heading() };

    // The other slides need the room for their text.
    let has_legend = !cluster.session.is_for_lessons() || matches!(cluster.lesson.step, Step::Run | Step::Task);
    let below = || {
        html! {
            <>
                if has_legend { { stage::legend::legend(cluster) } }
                { stage::hint(cluster) }{ problem_banner(cluster) }{ branches::bar(cluster) }
                if cluster.route.detour { { suggestions::answers(cluster) } }
            </>
        }
    };
    let stage = || {
        html! {
            <>
                <div class="stage-row">{ stage::stage(cluster) }if has_episode { { episode::figure(cluster) } }</div>
                if !has_episode { { below() } }
            </>
        }
    };
    html! {
        <main key="hall" class={classes!("hall", has_episode.then_some("with-episode"))}>
            { if cluster.session.phase() == Phase::Open { notices::crash_notice(cluster) } else { cluster.notices() } }
            { cluster.part(Part::Top, heading) }
            { cluster.part(Part::Stage, stage) }
            if cluster.route.tab == Tab::Terminal && (cluster.route.detour || cluster.lesson.step == Step::Task) {
                <section class="typed open" aria-label="Terminal">
                    { cluster.part(Part::Terminal, || terminal::within(cluster)) }
                </section>
            }
            { cluster.part(Part::Bottom, || playbar(cluster, buttons())) }
            <Overlay />
        </main>
    }
}

/// The caption in large type.
pub(crate) fn headline(cluster: &Cluster) -> Html {
    let caption = caption::current(cluster);
    let char_count = caption.headline.chars().filter(|c| !matches!(c, '*' | '`')).count().max(1);
    // About this many characters fit on two lines. A verdict can be longer.
    let is_long = caption.detail.chars().count() > 190;
    html! {
        <header class={classes!("caption", caption.class, is_long.then_some("long"))}>
            <h1 style={format!("--letters: {char_count}")}>{ render_caption(&caption.headline) }</h1>
            <p>{ render_caption(&caption.detail) }</p>
        </header>
    }
}

/// A guarantee that is broken, or the reason why a what-if couldn't run.
fn problem_banner(cluster: &Cluster) -> Html {
    if cluster.session.is_for_lessons() && cluster.lesson.step != Step::Task {
        return Html::default();
    }
    let broken = cluster
        .session
        .with_player(|player| player.scene().laws.iter().find(|it| !it.holds).map(|it| it.title.clone()));
    let text =
        broken.flatten().map(|title| format!("Broken guarantee: {title}")).or(cluster.session.branches().refused);
    html! { if let Some(text) = text { <p class="broken" role="status">{ icon("x", 20) }{ text }</p> } }
}

/// Keeps a click from taking the focus, so that the space bar still continues.
pub(crate) fn keep_focus() -> Callback<MouseEvent> {
    Callback::from(|event: MouseEvent| event.prevent_default())
}

/// Returns the items of the playlist that's being presented, and its class's text slides.
pub(crate) fn agenda(route: &Route) -> Option<Vec<String>> {
    let mut items = playlist::for_route(route)?.items;
    // The class may have changed since the route was made, so each slide follows the last item that both have.
    let (class, mut insert_at) = (classes::for_route(route).unwrap_or_default(), 0);
    for item in &class.items {
        if class.slide(item).is_some() {
            items.insert(insert_at, item.clone());
        }
        insert_at = items.iter().position(|other| other == item).map_or(insert_at, |other| other + 1);
    }
    Some(items)
}

/// Returns the agenda's item that's on screen.
pub(crate) fn current_item(route: &Route) -> Option<String> {
    if let View::Lesson(item) = &route.view { Some(item.clone()) } else { route.extra_param(playlist::SLIDE_PARAMETER) }
}

/// Returns the next or previous part of the playlist that's being presented.
pub(crate) fn neighbor(route: &Route, is_forward: bool) -> Option<Route> {
    let has_short_link = classes::for_route(route).is_some_and(|class| short_link(&class.short_link).is_some());
    let slide = |parameter: String| {
        let mut slide = playlist::route_of(route, None);
        slide.rest.push(parameter);
        slide
    };
    let mut parts = vec![playlist::route_of(route, None)];
    for item in agenda(route).filter(|_| route.present && !route.detour)? {
        let (is_text, is_scenario) = (item.starts_with(SLIDE_PREFIX), Scenario::named(&item).is_some());
        // The first slide's QR code doesn't contain a custom item, so it needs its own.
        let is_custom = !playlist::custom_texts(std::slice::from_ref(&item)).is_empty();
        if is_text || is_scenario || is_custom && !has_short_link {
            parts.push(slide(format!("{}={item}", playlist::SLIDE_PARAMETER)));
        }
        // Going forward opens an item at its start, and going back opens it at its end.
        let step = match is_forward {
            true => is_scenario.then_some(Step::SetUp),
            false => playlist::is_lesson(&item).then_some(Step::Why),
        };
        if !is_text {
            parts.push(Route {
                step: step.map(|step| step.css_class().into()),
                ..playlist::route_of(route, Some(&item))
            });
        }
    }
    parts.push(slide("end".into()));
    let key =
        |route: &Route| (route.view.clone(), route.extra_param(playlist::SLIDE_PARAMETER), route.extra_param("end"));
    let index = parts.iter().position(|part| key(part) == key(route)).or((route.view == View::Course).then_some(0))?;
    Some(parts.swap_remove(if is_forward { (index + 1).min(parts.len() - 1) } else { index.saturating_sub(1) }))
}

#[derive(PartialEq, Properties)]
pub(crate) struct LocalWarningProps {
    /// Called after the user has entered an address.
    pub(crate) on_change: Callback<()>,
}

/// Says that phones can't open this page's QR codes, and asks for an address that they can.
#[function_component(LocalWarning)]
pub(crate) fn local_warning(props: &LocalWarningProps) -> Html {
    let error = use_state(|| None::<&'static str>);
    let set_error = error.setter();
    let on_change = props.on_change.clone();
    let onclick = move |event: MouseEvent| {
        event.stop_propagation();
        let typed = gloo::dialogs::prompt(
            "Enter the address of a hosted copy, or the one that “terrarium serve --lan” prints",
            None,
        );
        set_error.set(typed.and_then(|typed| url::set_public_page(&typed).err()));
        on_change.emit(());
    };
    html! {
        <p class="local-warning">
            { "Phones can’t open QR codes from this page, because it’s running on your computer. " }
            <button class="link" {onclick}>{ "Enter a public address" }</button>
            if let Some(error) = *error { <span role="alert"><br />{ error }</span> }
        </p>
    }
}
