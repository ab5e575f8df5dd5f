//! The stage: one canvas, which contains a list of everything on it for screen readers. It's a single tab stop, and the arrow
//! keys move between its actors.

pub(crate) mod breakpoints;
pub(crate) mod canvas;
pub(crate) mod caption;
pub(crate) mod choice;
mod damage;
pub(crate) mod export;
pub(crate) mod guarantees;
pub(crate) mod legend;
pub(crate) mod lesson;
mod long_press;
pub(crate) mod menu;
pub(crate) mod playbar;
pub(crate) mod screen;
pub(crate) mod speech;
pub(crate) mod suggestions;
mod surface;
pub(crate) mod tools;
pub(crate) mod tooltip;
pub(crate) mod zoom;

use crate::widgets::cluster::{Action, Cluster};
use choice::SelectAction;
use screen::{Casting, Look, text_size};
use terrarium_model::lesson::Step;
use terrarium_model::picture::Detail;
use terrarium_model::scene::Scene;
use terrarium_model::stage::{NavDirection, Selection};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

pub(crate) fn stage(cluster: &Cluster) -> Html {
    let keys = cluster.sender.batch_callback(|event: KeyboardEvent| {
        stage_key(&event)
            .map(|direction| Action::from(direction.map_or(SelectAction::Menu(None), SelectAction::Toward)))
    });
    let at = |event: &MouseEvent| (f64::from(event.offset_x()), f64::from(event.offset_y()));
    let (hold, sender) = (cluster.canvas.long_press.clone(), cluster.sender.clone());
    let (release, ontouchend) = (hold.cancel(), hold.suppress_click());
    // Select on pointer down, before a moving message gets away. The menu waits for the click, which would otherwise
    // land on it.
    let press = cluster.sender.batch_callback(move |event: PointerEvent| {
        let (x, y) = at(&event);
        let sender = sender.clone();
        hold.start(&event, move || sender.send_message(SelectAction::Menu(Some((x, y)))));
        (event.button() == 0).then(|| SelectAction::Press { x, y }.into())
    });
    let has_actions = cluster.opens_actions();
    let click = cluster
        .sender
        .batch_callback(move |event: MouseEvent| has_actions.then(|| SelectAction::Click(at(&event)).into()));
    let menu = cluster.sender.callback(move |event: MouseEvent| {
        event.prevent_default();
        SelectAction::Menu(Some(at(&event)))
    });
    let (screen, pointed) =
        (cluster.canvas.screen.clone(), cluster.choice.pointed.as_ref().map(|(record, _)| record.clone()));
    let point = cluster.sender.batch_callback(move |event: PointerEvent| {
        let (x, y) = at(&event);
        let record = screen.record_at(x, y).filter(|_| event.type_() == "pointermove");
        let has_changed = record.as_ref().map(|(record, _)| record) != pointed.as_ref();
        (has_changed && event.pointer_type() != "touch").then(|| SelectAction::Point(record).into())
    });
    let wheel = cluster.sender.batch_callback(|event: WheelEvent| zoom::wheel(&event));
    let selected = cluster.selected();
    let options = listing(cluster, selected.as_ref());
    let active = selected.as_ref().map(Selection::id);
    html! {
        <section class={classes!("glass", cluster.choice.armed.is_some().then_some("armed"))} aria-label="Stage">
            <div class="scroll" onwheel={wheel}>
                <canvas ref={cluster.canvas.node.clone()} class={has_actions.then_some("has-actions")} tabindex="0" role="listbox" translate="no" aria-label={label(cluster)}
                    aria-activedescendant={active} onkeydown={keys} onpointerdown={press} onclick={click} oncontextmenu={menu}
                    onpointerup={release.clone()} onpointercancel={release} {ontouchend}
                    onpointermove={point.clone()} onpointerout={point}>{ options }</canvas>
            </div>
            if cluster.has_panels() || cluster.canvas.zoom > 0 { { zoom::buttons(cluster) } }
        </section>
    }
}

/// Handles a key on the stage, if it has a meaning there. The result is the direction to move in, or `None` to open the
/// selection's menu.
pub(crate) fn stage_key(event: &KeyboardEvent) -> Option<Option<NavDirection>> {
    let direction = match event.key().as_str() {
        _ if event.shift_key() && event.key().starts_with("Arrow") => return None,
        "ArrowRight" => Some(NavDirection::Right),
        "ArrowLeft" => Some(NavDirection::Left),
        "ArrowDown" => Some(NavDirection::Down),
        "ArrowUp" => Some(NavDirection::Up),
        "Home" => Some(NavDirection::First),
        "End" => Some(NavDirection::Last),
        "Enter" | "ContextMenu" => None,
        "F10" if event.shift_key() => None,
        _ => return None,
    };
    event.prevent_default();
    event.stop_propagation();
    Some(direction)
}

impl Cluster {
    /// Whether the user can change the cluster. In a lesson, that has to wait for the task, or starts a detour.
    pub(crate) fn can_act(&self) -> bool {
        !self.session.is_for_lessons() || self.lesson.step == Step::Task || self.route.present && self.offers_detour()
    }

    /// Whether a click on an actor opens its actions. At the Expert level it only selects, for the toolbox and the inspector.
    fn opens_actions(&self) -> bool {
        self.can_act() && !(self.has_panels() && self.preferences.detail == Detail::Expert)
    }

    /// How the stage should be drawn now.
    pub(crate) fn look(&self) -> Look {
        let casting = self.session.lesson().map_or_else(
            || self.canvas.casting.clone(),
            |lesson| {
                let own = lesson.tasks.iter().find_map(|task| task.stage.as_ref());
                let cast =
                    || self.session.with(|player| Some(player.tour()?.cast.for_challenge(own, lesson.moments.end)))?;
                let challenge = (self.lesson.step == Step::Task).then(cast).flatten();
                challenge.map_or_else(|| Casting::Lesson(lesson.stage.clone()), Casting::Fixed)
            },
        );
        // The toolbox and the inspector work on a default selection, so they need it to be visible.
        let shows_default = self.has_panels() && (self.panels.toolbox || self.panels.inspector);
        Look {
            text: text_size((self.canvas.width, self.canvas.height), self.session.is_for_lessons(), self.route.present),
            zoom: zoom::LEVELS[self.canvas.zoom],
            detail: self.preferences.detail,
            casting,
            from_outside: self.lesson.hides_causes,
            selected: self.selected().filter(|selected| shows_default || self.choice.is_chosen(selected)),
            still: self.preferences.still,
        }
    }
}

/// The stage as a list for screen readers.
#[derive(Default)]
pub(crate) struct Listing {
    /// The arrangement, the time, the scene's version while paused, the selection, and whether causes are hidden.
    made_for: Option<(u64, u64, u64, Option<Selection>, bool)>,
    options: Html,
}

/// The stage as a list. During playback it's updated once per simulated second, because a list that changes all the time
/// can't be read.
fn listing(cluster: &Cluster, selected: Option<&Selection>) -> Html {
    let (now, version) = cluster.session.with(|p| (p.now(), p.version())).unwrap_or_default();
    let (tick, version) = if cluster.session.playing() { ((now / 1e6) as u64, 0) } else { (now as u64, version) };
    let arrangements = cluster.canvas.screen.with(|screen| screen.arrangements).unwrap_or(0);
    let names_only = cluster.lesson.hides_causes;
    let made_for = Some((arrangements, tick, version, selected.cloned(), names_only));
    let mut listing = cluster.canvas.listing.borrow_mut();
    if listing.made_for != made_for {
        let all = cluster.canvas.screen.rows();
        listing.options =
            cluster.session.with(|p| options(p.scene(), &all, selected, now, names_only)).unwrap_or_default();
        listing.made_for = made_for;
    }
    listing.options.clone()
}

/// Focuses the stage.
pub(crate) fn focus(canvas: &NodeRef) {
    if let Some(element) = canvas.cast::<web_sys::Element>().and_then(|e| e.dyn_into::<HtmlElement>().ok()) {
        // A removed element doesn't need focus.
        let _ = element.focus();
    }
}

fn label(cluster: &Cluster) -> String {
    let counts = |scene: &Scene| {
        let n = |n: usize, what: &str| if n == 1 { format!("1 {what}") } else { format!("{n} {what}s") };
        format!(
            "Cluster: {}, {}, {}, {}, {}",
            scene
                .ensemble
                .as_ref()
                .map_or(n(scene.controllers.len(), "controller"), |it| n(it.servers.len(), "ZooKeeper server")),
            n(scene.brokers.len(), "broker"),
            n(scene.partitions.len(), "partition"),
            n(scene.producers.len(), "producer"),
            n(scene.consumers.len(), "consumer")
        )
    };
    cluster.session.with(|p| counts(p.scene())).unwrap_or_else(|| "Cluster".into())
}

/// Renders the list's options. A selection that the arrow keys can't reach, such as a link, is listed first.
pub(crate) fn options(
    scene: &Scene,
    all: &[Vec<Selection>],
    selected: Option<&Selection>,
    now: f64,
    names_only: bool,
) -> Html {
    let flat: Vec<&Selection> = all.iter().flatten().collect();
    let at = selected.and_then(|s| flat.iter().position(|other| *other == s));
    let extra = selected.filter(|_| at.is_none());
    // An endless list is unusable, so include only the items near the selection.
    let around = flat.iter().skip(at.unwrap_or(0).saturating_sub(80)).take(160).copied();
    let option = |s: &Selection| {
        let chosen = (selected == Some(s)).to_string();
        html! { <div key={s.id()} id={s.id()} role="option" aria-selected={chosen}>{ if names_only { s.name(scene) } else { s.sentence(scene, now) } }</div> }
    };
    let shown: Vec<Html> = extra.into_iter().chain(around).map(option).collect();
    let none = html! { <div key="none" role="option" aria-selected="false">{ "Nothing yet" }</div> };
    if shown.is_empty() { none } else { shown.into_iter().collect() }
}
