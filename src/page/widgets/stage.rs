//! The stage: one canvas, which contains a list of everything on it for screen readers. It's a single tab stop, and the
//! arrow keys move between its actors.

pub(crate) mod announcer;
pub(crate) mod breakpoints;
mod buttons;
pub(crate) mod canvas;
pub(crate) mod caption;
pub(crate) mod card;
mod clock;
mod damage;
pub(crate) mod export;
pub(crate) mod guarantees;
pub(crate) mod legend;
pub(crate) mod lesson;
mod long_press;
pub(crate) mod menu;
pub(crate) mod playbar;
mod positions;
pub(crate) mod screen;
pub(crate) mod selection;
pub(crate) mod suggestions;
mod surface;
pub(crate) mod tooltip;
pub(crate) mod zoom;

use crate::base::format::count;
use crate::widgets::cluster::{Action, Cluster};
use screen::{CastSource, StageOptions, text_size};
use selection::SelectAction;
use terrarium_model::lesson::Step;
use terrarium_model::route::Tab;
use terrarium_model::scene::{Scene, is_system_topic};
use terrarium_model::stage::{NavDirection, Selection};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

pub(crate) fn stage(cluster: &Cluster) -> Html {
    let onkeydown = cluster.sender.batch_callback(|event: KeyboardEvent| {
        stage_key(&event).map(|direction| Action::from(direction.map_or(SelectAction::Menu(None), SelectAction::Move)))
    });
    let position = |event: &MouseEvent| (f64::from(event.offset_x()), f64::from(event.offset_y()));
    let (long_press, sender) = (cluster.canvas.long_press.clone(), cluster.sender.clone());
    let (release, ontouchend) = (long_press.cancel(), long_press.suppress_click());
    // Select on pointer down, before a moving message gets away. The menu waits for the click, which would otherwise
    // land on it.
    let press = cluster.sender.batch_callback(move |event: PointerEvent| {
        let (x, y) = position(&event);
        let sender = sender.clone();
        long_press.start(&event, move || sender.send_message(SelectAction::Menu(Some((x, y)))));
        (event.button() == 0).then(|| SelectAction::Press { x, y }.into())
    });
    let has_actions = cluster.can_act();
    let click = cluster
        .sender
        .batch_callback(move |event: MouseEvent| has_actions.then(|| SelectAction::Click(position(&event)).into()));
    let menu = cluster.sender.callback(move |event: MouseEvent| {
        event.prevent_default();
        SelectAction::Menu(Some(position(&event)))
    });
    let (screen, hovered) =
        (cluster.canvas.screen.clone(), cluster.selection.hovered_record.as_ref().map(|(record, _)| record.clone()));
    let hover = cluster.sender.batch_callback(move |event: PointerEvent| {
        let (x, y) = position(&event);
        let record = screen.record_at(x, y).filter(|_| event.type_() == "pointermove");
        let has_changed = record.as_ref().map(|(record, _)| record) != hovered.as_ref();
        (has_changed && event.pointer_type() != "touch").then(|| SelectAction::Hover(record).into())
    });
    let wheel = cluster.sender.batch_callback(|event: WheelEvent| zoom::wheel_action(&event));
    let selected = cluster.selected();
    let options = listing(cluster, selected.as_ref());
    let active = selected.as_ref().map(Selection::id);
    let is_grid = cluster.canvas.screen.with(|screen| screen.picture().is_grid).unwrap_or(false);
    let has_buttons = has_actions && !cluster.session.is_for_lessons();
    let placed = if has_buttons { buttons::placed(cluster) } else { Vec::new() };
    html! {
        <section
            class={classes!(
                "glass",
                is_grid.then_some("is-grid"),
                cluster.selection.armed_tool.is_some().then_some("armed")
            )}
            aria-label="Stage"
        >
            <div class="scroll" onwheel={wheel}>
                <canvas
                    ref={cluster.canvas.node.clone()}
                    class={has_actions.then_some("has-actions")}
                    tabindex="0"
                    role="listbox"
                    translate="no"
                    aria-label={label(cluster)}
                    aria-activedescendant={active}
                    onkeydown={onkeydown}
                    onpointerdown={press}
                    onclick={click}
                    oncontextmenu={menu}
                    onpointerup={release.clone()}
                    onpointercancel={release}
                    {ontouchend}
                    onpointermove={hover.clone()}
                    onpointerout={hover}
                >
                    { options }
                </canvas>
                if has_buttons { { buttons::buttons(cluster, &placed) } }
                if cluster.has_position_handles() { { positions::handles(cluster) } }
            </div>
            if cluster.has_panels() || cluster.canvas.zoom > 0 { { zoom::buttons(cluster, &placed) } }
        </section>
    }
}

/// Shows what a link tool is waiting for, or why the last action did nothing.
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
        let is_allowed = !self.session.is_for_lessons()
            || self.lesson.step == Step::Task
            || self.route.present && self.offers_detour();
        is_allowed && self.lesson.not_ready.is_none()
    }

    /// Whether the open menu is shown as a card. **More** has the rest of the actions.
    pub(crate) fn shows_card(&self) -> bool {
        (!self.session.is_for_lessons() || self.is_in_challenge()) && !self.selection.shows_all_actions
    }

    /// Whether a learner is in a challenge that has controls.
    pub(crate) fn is_in_challenge(&self) -> bool {
        let has_controls = || self.session.lesson().is_some_and(|lesson| lesson.format > 1);
        self.lesson.step == Step::Task && !self.route.present && has_controls()
    }

    /// The handles would lag behind a moving picture.
    fn has_position_handles(&self) -> bool {
        self.is_in_challenge() && self.can_act() && !self.session.is_playing()
    }

    /// How the stage should be drawn now.
    pub(crate) fn stage_options(&self) -> StageOptions {
        let cast_source = self.session.lesson().map_or_else(
            || self.canvas.cast_source.clone(),
            |lesson| {
                let task_stage = lesson.tasks.iter().find_map(|task| task.stage.as_ref());
                let cast = || {
                    self.session
                        .with_player(|player| Some(player.tour()?.cast.for_challenge(task_stage, lesson.moments.end)))?
                };
                let challenge = (self.lesson.step == Step::Task).then(cast).flatten();
                challenge.map_or_else(|| CastSource::Lesson(lesson.stage.clone()), CastSource::Fixed)
            },
        );
        // The inspector works on a default selection, so it needs that to be visible.
        let shows_default = self.has_panels() && self.route.tab == Tab::Inspector;
        StageOptions {
            text_size: text_size(
                (self.canvas.width, self.canvas.height),
                self.session.is_for_lessons(),
                self.route.present,
            ),
            zoom: zoom::LEVELS[self.canvas.zoom],
            detail: self.preferences.detail,
            cast_source,
            hides_causes: self.lesson.hides_causes,
            selected: self.selected().filter(|selected| shows_default || self.selection.is_user_selection(selected)),
            episode: self.episode_period(),
            spotlight: self.spotlight(),
            has_position_handles: self.has_position_handles(),
            reduced_motion: self.preferences.reduced_motion,
        }
    }
}

/// The stage as a list for screen readers.
#[derive(Default)]
pub(crate) struct Listing {
    /// The arrangement, the time, the scene's version while paused, the selection, and whether causes are hidden.
    cache_key: Option<(u64, u64, u64, Option<Selection>, bool)>,
    options: Html,
}

/// The stage as a list. During playback it's updated once per simulated second, because a list that changes all the
/// time can't be read.
fn listing(cluster: &Cluster, selected: Option<&Selection>) -> Html {
    let (now, version) = cluster.session.with_player(|p| (p.now(), p.version())).unwrap_or_default();
    let (tick, version) = if cluster.session.is_playing() { ((now / 1e6) as u64, 0) } else { (now as u64, version) };
    let arrangements = cluster.canvas.screen.with(|screen| screen.layout_version).unwrap_or(0);
    let names_only = cluster.lesson.hides_causes;
    let cache_key = Some((arrangements, tick, version, selected.cloned(), names_only));
    let mut listing = cluster.canvas.listing.borrow_mut();
    if listing.cache_key != cache_key {
        let rows = cluster.canvas.screen.rows();
        listing.options =
            cluster.session.with_player(|p| options(p.scene(), &rows, selected, now, names_only)).unwrap_or_default();
        listing.cache_key = cache_key;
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
        let n = |n: usize, noun: &str| count(n as i64, noun);
        format!(
            "Cluster: {}, {}, {}, {}, {}",
            scene
                .ensemble
                .as_ref()
                .map_or(n(scene.controllers.len(), "controller"), |it| n(it.servers.len(), "ZooKeeper server")),
            n(scene.brokers.len(), "broker"),
            n(scene.partitions.keys().filter(|tp| !is_system_topic(&tp.topic)).count(), "partition"),
            n(scene.producers.len(), "producer"),
            n(scene.consumers.len(), "consumer")
        )
    };
    cluster.session.with_player(|p| counts(p.scene())).unwrap_or_else(|| "Cluster".into())
}

/// Renders the list's options. A selection that the arrow keys can't reach, such as a link, is listed first.
pub(crate) fn options(
    scene: &Scene,
    rows: &[Vec<Selection>],
    selected: Option<&Selection>,
    now: f64,
    names_only: bool,
) -> Html {
    let flat: Vec<&Selection> = rows.iter().flatten().collect();
    let index = selected.and_then(|s| flat.iter().position(|other| *other == s));
    let extra = selected.filter(|_| index.is_none());
    // An endless list is unusable, so include only the items near the selection.
    let nearby = flat.iter().skip(index.unwrap_or(0).saturating_sub(80)).take(160).copied();
    let option = |selection: &Selection| {
        let is_selected = (selected == Some(selection)).to_string();
        html! {
            <div key={selection.id()} id={selection.id()} role="option" aria-selected={is_selected}>
                { if names_only { selection.name(scene) } else { selection.sentence(scene, now) } }
            </div>
        }
    };
    let shown: Vec<Html> = extra.into_iter().chain(nearby).map(option).collect();
    let none = html! { <div key="none" role="option" aria-selected="false">{ "Nothing yet" }</div> };
    if shown.is_empty() { none } else { shown.into_iter().collect() }
}
