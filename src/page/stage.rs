//! The stage: a pile of canvases, and inside the uppermost everything on it as a list for people who do not see it. It is
//! one tab stop; arrows move over shelf and column.

pub(crate) mod breakpoints;
pub(crate) mod canvas;
pub(crate) mod caption;
pub(crate) mod choice;
pub(crate) mod laws;
pub(crate) mod menu;
pub(crate) mod paint;
pub(crate) mod sandbox;
pub(crate) mod speech;
pub(crate) mod tools;
pub(crate) mod zoom;

use crate::app::{App, Msg};
use choice::Choose;
use paint::Painter;
use terrarium_model::scene::Scene;
use terrarium_model::stage::{Selection, Toward};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

/// The stage.
pub(super) fn stage(app: &App, ctx: &Context<App>) -> Html {
    let keys = ctx.link().batch_callback(|event: KeyboardEvent| {
        let wish = match event.key().as_str() {
            _ if event.shift_key() && event.key().starts_with("Arrow") => return None,
            "ArrowRight" => Choose::Toward(Toward::Right),
            "ArrowLeft" => Choose::Toward(Toward::Left),
            "ArrowDown" => Choose::Toward(Toward::Down),
            "ArrowUp" => Choose::Toward(Toward::Up),
            "Home" => Choose::Toward(Toward::First),
            "End" => Choose::Toward(Toward::Last),
            "Enter" | "ContextMenu" => Choose::Menu(None),
            "F10" if event.shift_key() => Choose::Menu(None),
            _ => return None,
        };
        event.prevent_default();
        event.stop_propagation();
        Some(Msg::from(wish))
    });
    let press = ctx.link().batch_callback(|event: PointerEvent| {
        // The other buttons are for menus.
        (event.button() == 0).then(|| Choose::At(f64::from(event.offset_x()), f64::from(event.offset_y())).into())
    });
    let menu = ctx.link().callback(|event: MouseEvent| {
        event.prevent_default();
        Choose::Menu(Some((f64::from(event.offset_x()), f64::from(event.offset_y()))))
    });
    let wheel = ctx.link().batch_callback(|event: WheelEvent| zoom::wheel(&event));
    let level = zoom::LEVELS[app.canvas.zoom];
    let least = app.canvas.least_width(app.address.present) * level;
    let width = format!("width: {:.0}%; min-width: {least:.0}px", level * 100.0);
    let under = app.canvas.under.iter().map(|canvas| {
        html! { <canvas ref={canvas.clone()} class="under" style={width.clone()} aria-hidden="true"></canvas> }
    });
    let selected = app.selected();
    let options = told(app, selected.as_ref());
    let active = selected.as_ref().map(Selection::id);
    html! {
        <section class={classes!("glass", app.choice.armed.is_some().then_some("armed"))} aria-label="Stage">
            <div class="scroll" onwheel={wheel}>
                { for under }
                <canvas ref={app.canvas.top.clone()} style={width.clone()} tabindex="0" role="listbox" aria-label={label(app)}
                    aria-activedescendant={active} onkeydown={keys} onpointerdown={press} oncontextmenu={menu}>{ options }</canvas>
            </div>
            { zoom::buttons(app, ctx) }
        </section>
    }
}

/// The stage as a list, and for what it was made.
#[derive(Default)]
pub(super) struct Told {
    /// The layout's number, the second or the moment, the scene's version while paused, and the selection.
    made_for: Option<(u64, u64, u64, Option<Selection>)>,
    options: Html,
}

/// The stage as a list: made again when something else is selected or has come or gone, and every second of the world
/// while it plays; a list that changes all the time cannot be read.
fn told(app: &App, selected: Option<&Selection>) -> Html {
    let (now, version) = app.desk.with(|p| (p.now(), p.version())).unwrap_or_default();
    let (tick, version) = if app.desk.playing() { ((now / 1e6) as u64, 0) } else { (now as u64, version) };
    // The list follows the layout, which the painter makes a frame later than the scene changes.
    let layouts = app.canvas.painter.borrow().as_ref().map_or(0, Painter::layouts);
    let made_for = Some((layouts, tick, version, selected.cloned()));
    let mut told = app.canvas.told.borrow_mut();
    if told.made_for != made_for {
        let all = app.canvas.reachable(&app.desk);
        told.options = app.desk.with(|p| options(p.scene(), &all, selected, now)).unwrap_or_default();
        told.made_for = made_for;
    }
    told.options.clone()
}

/// Gives the stage the focus.
pub(super) fn focus(canvas: &NodeRef) {
    if let Some(element) = canvas.cast::<web_sys::Element>().and_then(|e| e.dyn_into::<HtmlElement>().ok()) {
        // An element that is gone needs no focus.
        let _ = element.focus();
    }
}

fn label(app: &App) -> String {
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
    app.desk.with(|p| counts(p.scene())).unwrap_or_else(|| "Cluster".into())
}

/// What is selected may be something that the arrows do not reach, such as a link: it is listed first.
fn options(scene: &Scene, all: &[Vec<Selection>], selected: Option<&Selection>, now: f64) -> Html {
    let flat: Vec<&Selection> = all.iter().flatten().collect();
    let at = selected.and_then(|s| flat.iter().position(|other| *other == s));
    let extra = selected.filter(|_| at.is_none());
    // A list that goes on for ever helps nobody: the selected thing and what stands around it.
    let around = flat.iter().skip(at.unwrap_or(0).saturating_sub(80)).take(160).copied();
    let option = |s: &Selection| {
        let chosen = (selected == Some(s)).to_string();
        html! { <div key={s.id()} id={s.id()} role="option" aria-selected={chosen}>{ s.sentence(scene, now) }</div> }
    };
    let shown: Vec<Html> = extra.into_iter().chain(around).map(option).collect();
    let none = html! { <div key="none" role="option" aria-selected="false">{ "Nothing yet" }</div> };
    if shown.is_empty() { none } else { shown.into_iter().collect() }
}
