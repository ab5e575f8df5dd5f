//! The selection's action menu. Each entry runs a script command, which its tooltip shows.

use super::selection::SelectAction;
use super::suggestions::{acks_question, consumer_line};
use crate::base::Sort;
use crate::browser::dom;
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage;
use crate::widgets::text::plain_prose;
use std::sync::Arc;
use terrarium_model::forms::Owner;
use terrarium_model::lesson::Step;
use terrarium_model::route::{Dialog, Tab};
use terrarium_model::scene::{Role, Scene, is_real_client};
use terrarium_model::stage::{Rect, Selection, StageAction, Tool, available_actions};
use terrarium_model::terminal::CommandKind;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Menu {
    pub(crate) subject: Selection,
    /// Where on the canvas the menu was opened, in CSS pixels.
    pub(crate) x: f64,
    pub(crate) y: f64,
}

/// The menu's width in CSS pixels.
const WIDTH: f64 = 288.0;

/// Renders the menu, if one is open.
pub(crate) fn menu(cluster: &Cluster) -> Html {
    let Some(menu) = &cluster.selection.menu else { return Html::default() };
    let read = |scene: &Scene| {
        let mut actions = ranked_actions(&menu.subject, scene);
        if cluster.session.is_for_lessons() {
            clone_consumer(&mut actions, &menu.subject, scene);
        }
        (
            menu.subject.name(scene),
            actions,
            dialogs(&menu.subject, scene, cluster.session.is_for_lessons()),
            what_if(cluster, &menu.subject, scene),
        )
    };
    let (name, actions, dialogs, what_if) =
        cluster.session.with_player(|player| read(player.scene())).unwrap_or_default();
    let run = cluster.sender.callback(Action::RunCommand);
    let mut entries: Vec<Html> = actions.iter().map(|action| entry(&run, action)).collect();
    let inspect = cluster
        .has_panels()
        .then(|| plain_entry(cluster.sender.callback(|_| Action::Tab(Tab::Inspector)), "search", "Inspect"));
    // A broker has a dozen faults, so these come right after the first action.
    let second = entries.len().min(1);
    entries.splice(second..second, what_if.into_iter().chain(inspect));
    let open = |(icon, label, dialog): (&str, String, Dialog)| {
        plain_entry(cluster.sender.callback(move |_| Action::Open(dialog.clone())), icon, &label)
    };
    // A challenge is about fixing things, so it doesn't lead with a fault.
    let insert_at = if cluster.lesson.step == Step::Task { 0 } else { second };
    entries.splice(insert_at..insert_at, dialogs.into_iter().map(open));
    let scale = if cluster.route.present { 1.4 } else { 1.0 };
    let at = cluster.canvas.to_window_area(Rect::new(menu.x, menu.y, 0.0, 0.0));
    let placement = Placement {
        at,
        window: (cluster.canvas.width, cluster.canvas.height),
        scale,
        canvas: cluster.canvas.node.clone(),
    };
    popup(name, &[], entries, placement, cluster.sender.callback(|()| SelectAction::CloseMenu))
}

/// Where a menu opens.
pub(crate) struct Placement {
    /// The position in the window.
    pub(crate) at: Rect,
    /// The window's size.
    pub(crate) window: (f64, f64),
    pub(crate) scale: f64,
    /// The canvas that gets the focus back.
    pub(crate) canvas: NodeRef,
}

/// Renders a menu, with some notes below its name.
pub(crate) fn popup(
    name: String,
    notes: &[String],
    entries: Vec<Html>,
    placement: Placement,
    close: Callback<()>,
) -> Html {
    let Placement { at, window, scale, canvas } = placement;
    let (width, height) = (WIDTH * scale, ((entries.len() + notes.len()) as f64 * 34.0 + 48.0) * scale);
    let (x, y) = (at.x.min(window.0 - width - 8.0).max(8.0), at.y.min(window.1 - height - 8.0).max(8.0));
    let style =
        format!("left: {x:.0}px; top: {y:.0}px; width: {width:.0}px; max-height: calc(100dvh - {:.0}px)", y + 8.0);
    let (close, escape) = (close.reform(drop::<MouseEvent>), close);
    let onkeydown = move |event: KeyboardEvent| {
        if handle_key(&event, &canvas).is_some() {
            escape.emit(());
        }
    };
    html! {
        <>
            <div
                class="shade"
                onclick={close}
                oncontextmenu={Callback::from(|e: MouseEvent| e.prevent_default())}
            ></div>
            // For screen readers, all content must be inside a landmark.
            <section aria-label="Menu">
                <div
                    class="menu"
                    role="menu"
                    aria-label={format!("Actions for {name}")}
                    {style}
                    tabindex="-1"
                    onkeydown={onkeydown}
                >
                    <h2 aria-hidden="true" translate="no">{ name }</h2>
                    { for notes.iter().map(|note| html! { <p class="menu-note">{ plain_prose(note) }</p> }) }
                    if entries.is_empty() && notes.is_empty() {
                        <p class="empty">{ "No actions available." }</p>
                    } else {
                        { for entries }
                    }
                </div>
            </section>
        </>
    }
}

/// The actions for a selection, with the most useful one first.
pub(crate) fn ranked_actions(subject: &Selection, scene: &Scene) -> Vec<StageAction> {
    let mut actions = available_actions(subject, scene);
    let is_running = actions.iter().any(|action| action.tool == Some(Tool::Crash));
    let group = if let Selection::Client(host) = subject { group_of(*host, scene) } else { None };
    // Some pictures have no coordinator to click.
    let group_actions = group.iter().flat_map(|id| available_actions(&Selection::Group(id.clone()), scene));
    let reset = group_actions.filter(|action| action.line.contains("--reset-offsets"));
    actions.splice(
        0..0,
        reset.map(|action| StageAction { label: "Reset its group’s offsets to earliest".into(), ..action }),
    );
    if let Some((group, line)) = group.and_then(|group| Some((group.clone(), consumer_line(scene, Some(&group))?))) {
        actions.push(StageAction {
            label: format!("Add a consumer to {group}"),
            icon: "plus",
            tool: None,
            line,
            breaks: false,
        });
    }
    actions.order_by_key(|action| match action.tool {
        None if action.icon == "plus" && matches!(subject, Selection::Group(_)) => 0,
        Some(Tool::Pause) if !action.breaks => 0,
        Some(Tool::Restart) if !is_running => 0,
        Some(Tool::Crash) => 1,
        None if action.icon == "plus" => 2,
        None if action.icon == "stop" => 3,
        _ => 4,
    });
    actions
}

/// The group of a consumer, even if it's down.
fn group_of(host: u32, scene: &Scene) -> Option<Arc<str>> {
    let running = scene.consumers.values().find(|it| it.host == host).map(|it| it.group.clone());
    running.unwrap_or_else(|| scene.clients.get(&host)?.group.clone())
}

/// Makes an added consumer one more instance of the same application, with its settings.
fn clone_consumer(actions: &mut [StageAction], subject: &Selection, scene: &Scene) {
    let original = match subject {
        Selection::Client(host) => scene.hosts.get(host).map(|it| &it.name),
        Selection::Group(id) => scene.consumers.iter().find(|(_, it)| it.group.as_ref() == Some(id)).map(|it| it.0),
        _ => None,
    };
    let adds_consumer =
        |line: &str| matches!(CommandKind::of(line), CommandKind::AddConsumer | CommandKind::CloneConsumer);
    let Some((original, action)) = original.zip(actions.iter_mut().find(|it| adds_consumer(&it.line))) else {
        return;
    };
    let stem = original.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_free = |name: &String| scene.hosts.values().all(|host| *host.name != **name);
    let name = (2..).map(|n| format!("{stem}{n}")).find(is_free).expect("the range is unbounded");
    action.line = format!("clone consumer {original} {name}");
}

/// The forms for a selection, each with its icon and its label.
fn dialogs(subject: &Selection, scene: &Scene, is_lesson: bool) -> Vec<(&'static str, String, Dialog)> {
    let settings = |label: &str, owner| ("gear", label.to_owned(), Dialog::Configs(owner));
    let client = match subject {
        Selection::Client(host) => scene.hosts.get(host).filter(|it| !is_real_client(*host) && it.program.is_none()),
        _ => None,
    };
    match (client, subject.partition()) {
        (Some(host), _) if host.role == Role::Producer => {
            let send =
                host.process.is_up().then(|| ("plus", "Send a record…".into(), Dialog::Send(host.name.to_string())));
            [settings("Configs…", Owner::Producer(host.name.clone()))].into_iter().chain(send).collect()
        }
        (None, None)
            if let Selection::Group(id) = subject
                && !is_lesson =>
        {
            vec![settings("Configs for all members…", Owner::Group(id.clone()))]
        }
        (Some(host), _) if host.role == Role::Consumer => {
            vec![settings("Configs…", Owner::Consumer(host.name.clone()))]
        }
        (_, Some(tp)) => vec![settings("Topic configs…", Owner::Topic(tp.topic.clone()))],
        _ => Vec::new(),
    }
}

/// For a producer, the entry that compares its `acks` setting with another one.
fn what_if(cluster: &Cluster, subject: &Selection, scene: &Scene) -> Option<Html> {
    let is_subject =
        |host| *subject == Selection::Client(host) && !is_real_client(host) && !cluster.session.is_for_lessons();
    let (name, _) = scene.producers.iter().find(|(_, producer)| is_subject(producer.host))?;
    let (question, label) = acks_question(scene, name)?;
    Some(plain_entry(cluster.sender.callback(move |_| Action::Suggest(question.clone())), "branch", &label))
}

fn plain_entry(onclick: Callback<MouseEvent>, name: &str, label: &str) -> Html {
    html! { <button class="entry" role="menuitem" {onclick}>{ icon(name, 18) }<span>{ label }</span></button> }
}

/// Renders an entry that passes its script line to `run`.
pub(crate) fn entry(run: &Callback<String>, action: &StageAction) -> Html {
    let line = action.line.clone();
    let onclick = run.reform(move |_| line.clone());
    let key = action.tool.map(|t| t.key().to_string());
    html! {
        <button class={classes!("entry", action.breaks.then_some("fault"))} role="menuitem" onclick={onclick}
            title={action.line.clone()} aria-keyshortcuts={key.clone()}>
            { icon(action.icon, 18) }<span>{ &action.label }</span>
            if let Some(key) = key { <kbd aria-hidden="true">{ key }</kbd> }
        </button>
    }
}

/// Handles a key in the menu. Returns `Some` if it closes the menu.
fn handle_key(event: &KeyboardEvent, canvas: &NodeRef) -> Option<()> {
    let entries = gloo::utils::document().query_selector_all(".menu .entry").ok()?;
    let buttons: Vec<HtmlElement> = (0..entries.length()).filter_map(|n| entries.get(n)?.dyn_into().ok()).collect();
    let focused = gloo::utils::document().active_element();
    let index = buttons.iter().position(|e| Some(e.as_ref()) == focused.as_ref()).unwrap_or(0);
    let to = match event.key().as_str() {
        "ArrowDown" => (index + 1) % buttons.len().max(1),
        "ArrowUp" => (index + buttons.len().max(1) - 1) % buttons.len().max(1),
        "Home" => 0,
        "End" => buttons.len().saturating_sub(1),
        "Escape" | "Tab" => {
            event.prevent_default();
            stage::focus(canvas);
            return Some(());
        }
        key => {
            // The menu's own shortcuts apply here, not the page's.
            event.stop_propagation();
            let has_key = |entry: &&HtmlElement| {
                entry.get_attribute("aria-keyshortcuts").is_some_and(|shortcut| shortcut.eq_ignore_ascii_case(key))
            };
            if let Some(entry) = buttons.iter().find(has_key).filter(|_| !event.ctrl_key() && !event.meta_key()) {
                event.prevent_default();
                entry.click();
            }
            return None;
        }
    };
    event.prevent_default();
    event.stop_propagation();
    if let Some(entry) = buttons.get(to) {
        // A removed element doesn't need focus.
        let _ = entry.focus();
    }
    None
}

/// Focuses the open card or the open menu's first entry, or else the menu itself.
pub(crate) fn focus_first() {
    dom::focus(".quick, .menu .entry, .menu:not(:has(.entry))");
}

/// Explains why a tool did nothing.
pub(crate) fn no_effect_hint(tool: Tool, name: &str) -> String {
    match tool {
        Tool::Crash => format!("{name} isn’t running, so it can’t crash."),
        Tool::Restart => format!("{name} can’t restart. If it’s paused, resume it first."),
        Tool::Pause => format!("{name} isn’t running, so it can’t be paused."),
        Tool::Cut | Tool::Slow => {
            format!("{name} isn’t a link. Select a link, or select one machine and then another.")
        }
    }
}
