//! The selection's action menu. Each entry runs a script command, which its tooltip shows.

use super::choice::SelectAction;
use super::suggestions::{acks_question, consumer_line};
use crate::base::Sort;
use crate::browser::dom;
use crate::browser::icons::icon;
use crate::widgets::cluster::panels::Panel;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage;
use crate::widgets::text::plain_prose;
use std::sync::Arc;
use terrarium_model::forms::Owner;
use terrarium_model::lesson::Step;
use terrarium_model::route::Dialog;
use terrarium_model::scene::{Role, Scene, is_real};
use terrarium_model::stage::{Rect, Selection, StageAction, Tool, offers};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Menu {
    /// The menu's subject.
    pub(crate) of: Selection,
    /// Where on the canvas the menu was opened, in CSS pixels.
    pub(crate) x: f64,
    pub(crate) y: f64,
}

/// The menu's width in CSS pixels.
const WIDTH: f64 = 288.0;

/// Renders the menu, if one is open.
pub(crate) fn menu(cluster: &Cluster) -> Html {
    let Some(menu) = &cluster.choice.menu else { return Html::default() };
    let look = |scene: &Scene| {
        let mut offers = ranked(&menu.of, scene);
        if cluster.session.is_for_lessons() {
            clone_consumer(&mut offers, &menu.of, scene);
        }
        (menu.of.name(scene), offers, dialogs(&menu.of, scene), what_if(cluster, &menu.of, scene))
    };
    let (name, offers, dialogs, what_if) = cluster.session.with(|player| look(player.scene())).unwrap_or_default();
    let run = cluster.sender.callback(Action::Do);
    let mut entries: Vec<Html> = offers.iter().map(|offer| entry(&run, offer)).collect();
    let inspect = cluster
        .has_panels()
        .then(|| plain_entry(cluster.sender.callback(|_| Action::Panel(Panel::Inspector, true)), "search", "Inspect"));
    // A broker has a dozen faults, so these come right after the first action.
    let second = entries.len().min(1);
    entries.splice(second..second, what_if.into_iter().chain(inspect));
    let open = |(icon, label, dialog): (&str, String, Dialog)| {
        plain_entry(cluster.sender.callback(move |_| Action::Open(dialog.clone())), icon, &label)
    };
    // A challenge is about fixing things, so it doesn't lead with a fault.
    let at = if cluster.lesson.step == Step::Task { 0 } else { second };
    entries.splice(at..at, dialogs.into_iter().map(open));
    let scale = if cluster.route.present { 1.4 } else { 1.0 };
    let at = cluster.canvas.in_window(Rect::new(menu.x, menu.y, 0.0, 0.0));
    let place =
        Place { at, window: (cluster.canvas.width, cluster.canvas.height), scale, canvas: cluster.canvas.node.clone() };
    popup(name, &[], entries, place, cluster.sender.callback(|()| SelectAction::CloseMenu))
}

/// Where a menu opens.
pub(crate) struct Place {
    /// The position in the window.
    pub(crate) at: Rect,
    /// The window's size.
    pub(crate) window: (f64, f64),
    pub(crate) scale: f64,
    /// The canvas that gets the focus back.
    pub(crate) canvas: NodeRef,
}

/// Renders a menu, with some notes below its name.
pub(crate) fn popup(name: String, notes: &[String], entries: Vec<Html>, place: Place, close: Callback<()>) -> Html {
    let Place { at, window, scale, canvas } = place;
    let (width, height) = (WIDTH * scale, ((entries.len() + notes.len()) as f64 * 34.0 + 48.0) * scale);
    let (x, y) = (at.x.min(window.0 - width - 8.0).max(8.0), at.y.min(window.1 - height - 8.0).max(8.0));
    let style =
        format!("left: {x:.0}px; top: {y:.0}px; width: {width:.0}px; max-height: calc(100dvh - {:.0}px)", y + 8.0);
    let (close, escape) = (close.reform(drop::<MouseEvent>), close);
    let keys = move |event: KeyboardEvent| keys(&event, &canvas).into_iter().for_each(|()| escape.emit(()));
    html! {
        <>
            <div class="shade" onclick={close} oncontextmenu={Callback::from(|e: MouseEvent| e.prevent_default())}></div>
            // For screen readers, all content must be inside a landmark.
            <section aria-label="Menu"><div class="menu" role="menu" aria-label={format!("Actions for {name}")} {style} tabindex="-1" onkeydown={keys}>
                <h2 aria-hidden="true" translate="no">{ name }</h2>
                { for notes.iter().map(|note| html! { <p class="menu-note">{ plain_prose(note) }</p> }) }
                if entries.is_empty() && notes.is_empty() {
                    <p class="empty">{ "No actions available." }</p>
                } else {
                    { for entries }
                }
            </div></section>
        </>
    }
}

/// The actions for a selection, with the most useful one first.
pub(crate) fn ranked(of: &Selection, scene: &Scene) -> Vec<StageAction> {
    let mut all = offers(of, scene);
    let is_running = all.iter().any(|offer| offer.tool == Some(Tool::Crash));
    let group = if let Selection::Client(host) = of { group_of(*host, scene) } else { None };
    // Some pictures have no coordinator to click.
    let of_group = group.iter().flat_map(|id| offers(&Selection::Group(id.clone()), scene));
    let reset = of_group.filter(|offer| offer.line.contains("--reset-offsets"));
    all.splice(0..0, reset.map(|offer| StageAction { label: "Reset its group’s offsets to earliest".into(), ..offer }));
    if let Some((group, line)) = group.and_then(|group| Some((group.clone(), consumer_line(scene, Some(&group))?))) {
        all.push(StageAction {
            label: format!("Add a consumer to {group}"),
            icon: "plus",
            tool: None,
            line,
            breaks: false,
        });
    }
    all.order_by_key(|offer| match offer.tool {
        None if offer.icon == "plus" && matches!(of, Selection::Group(_)) => 0,
        Some(Tool::Pause) if !offer.breaks => 0,
        Some(Tool::Restart) if !is_running => 0,
        Some(Tool::Crash) => 1,
        None if offer.icon == "plus" => 2,
        None if offer.icon == "stop" => 3,
        _ => 4,
    });
    all
}

/// The group of a consumer, even if it's down.
fn group_of(host: u32, scene: &Scene) -> Option<Arc<str>> {
    let running = scene.consumers.values().find(|it| it.host == host).map(|it| it.group.clone());
    running.unwrap_or_else(|| scene.clients.get(&host)?.group.clone())
}

/// Makes an added consumer one more instance of the same application, with its settings.
fn clone_consumer(offers: &mut [StageAction], of: &Selection, scene: &Scene) {
    let original = match of {
        Selection::Client(host) => scene.hosts.get(host).map(|it| &it.name),
        Selection::Group(id) => scene.consumers.iter().find(|(_, it)| it.group.as_ref() == Some(id)).map(|it| it.0),
        _ => None,
    };
    let Some((original, offer)) = original.zip(offers.iter_mut().find(|it| it.line.starts_with("consumer "))) else {
        return;
    };
    let stem = original.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_free = |name: &String| scene.hosts.values().all(|host| *host.name != **name);
    let name = (2..).map(|n| format!("{stem}{n}")).find(is_free).expect("the range is unbounded");
    offer.line = format!("clone consumer {original} {name}");
}

/// The forms for a selection, each with its icon and its label.
fn dialogs(of: &Selection, scene: &Scene) -> Vec<(&'static str, String, Dialog)> {
    let settings = |label: &str, owner| ("gear", label.to_owned(), Dialog::Configs(owner));
    let client = match of {
        Selection::Client(host) => scene.hosts.get(host).filter(|it| !is_real(*host) && it.program.is_none()),
        _ => None,
    };
    match (client, of.partition()) {
        (Some(it), _) if it.role == Role::Producer => {
            let send = it.process.is_up().then(|| ("plus", "Send a record…".into(), Dialog::Send(it.name.to_string())));
            [settings("Settings…", Owner::Producer(it.name.clone()))].into_iter().chain(send).collect()
        }
        (Some(it), _) if it.role == Role::Consumer => vec![settings("Settings…", Owner::Consumer(it.name.clone()))],
        (_, Some(tp)) => vec![settings("Topic settings…", Owner::Topic(tp.topic.clone()))],
        _ => Vec::new(),
    }
}

/// For a producer, the entry that compares its `acks` setting with another one.
fn what_if(cluster: &Cluster, of: &Selection, scene: &Scene) -> Option<Html> {
    let is_it = |host| *of == Selection::Client(host) && !is_real(host) && !cluster.session.is_for_lessons();
    let (name, _) = scene.producers.iter().find(|(_, producer)| is_it(producer.host))?;
    let (question, label) = acks_question(scene, name)?;
    Some(plain_entry(cluster.sender.callback(move |_| Action::Suggest(question.clone())), "branch", &label))
}

fn plain_entry(onclick: Callback<MouseEvent>, name: &str, label: &str) -> Html {
    html! { <button class="entry" role="menuitem" {onclick}>{ icon(name, 18) }<span>{ label }</span></button> }
}

/// Renders an entry that passes its script line to `run`.
pub(crate) fn entry(run: &Callback<String>, offer: &StageAction) -> Html {
    let line = offer.line.clone();
    let act = run.reform(move |_| line.clone());
    let key = offer.tool.map(|t| t.key().to_string());
    html! {
        <button class={classes!("entry", offer.breaks.then_some("fault"))} role="menuitem" onclick={act}
            title={offer.line.clone()} aria-keyshortcuts={key.clone()}>
            { icon(offer.icon, 18) }<span>{ &offer.label }</span>
            if let Some(key) = key { <kbd aria-hidden="true">{ key }</kbd> }
        </button>
    }
}

/// Handles a key in the menu. Returns `Some` if it closes the menu.
fn keys(event: &KeyboardEvent, canvas: &NodeRef) -> Option<()> {
    let entries = gloo::utils::document().query_selector_all(".menu .entry").ok()?;
    let all: Vec<HtmlElement> = (0..entries.length()).filter_map(|n| entries.get(n)?.dyn_into().ok()).collect();
    let focused = gloo::utils::document().active_element();
    let at = all.iter().position(|e| Some(e.as_ref()) == focused.as_ref()).unwrap_or(0);
    let to = match event.key().as_str() {
        "ArrowDown" => (at + 1) % all.len().max(1),
        "ArrowUp" => (at + all.len().max(1) - 1) % all.len().max(1),
        "Home" => 0,
        "End" => all.len().saturating_sub(1),
        "Escape" | "Tab" => {
            event.prevent_default();
            stage::focus(canvas);
            return Some(());
        }
        key => {
            // The menu's own shortcuts apply here, not the page's.
            event.stop_propagation();
            let has_key = |entry: &&HtmlElement| {
                entry.get_attribute("aria-keyshortcuts").is_some_and(|own| own.eq_ignore_ascii_case(key))
            };
            if let Some(entry) = all.iter().find(has_key).filter(|_| !event.ctrl_key() && !event.meta_key()) {
                event.prevent_default();
                entry.click();
            }
            return None;
        }
    };
    event.prevent_default();
    event.stop_propagation();
    if let Some(entry) = all.get(to) {
        // A removed element doesn't need focus.
        let _ = entry.focus();
    }
    None
}

/// Focuses the open menu's first entry, or the menu itself if it has none.
pub(crate) fn focus_first() {
    dom::focus(".menu .entry, .menu:not(:has(.entry))");
}

/// Explains why a tool did nothing.
pub(crate) fn no_use(tool: Tool, name: &str) -> String {
    match tool {
        Tool::Crash => format!("{name} isn’t running, so it can’t crash."),
        Tool::Restart => format!("{name} can’t restart. If it’s paused, resume it first."),
        Tool::Pause => format!("{name} isn’t running, so it can’t be paused."),
        Tool::Cut | Tool::Slow => {
            format!("{name} isn’t a link. Select a link, or select one machine and then another.")
        }
    }
}
