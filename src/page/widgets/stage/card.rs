//! The selection's card: why it's waiting, a few settings, and a few actions.

use super::selection::SelectAction;
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::text::plain_prose;
use terrarium_model::caption::notice_about;
use terrarium_model::playback::PlayerExt;
use terrarium_model::route::Tab;
use terrarium_model::stage::cards::{self, Control, ControlStyle};
use terrarium_model::stage::controls::Command;
use terrarium_model::stage::{Rect, Selection};
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

/// In CSS pixels.
const WIDTH: f64 = 280.0;
const GAP: f64 = 8.0;

/// Renders the card, if one is open.
pub(crate) fn card(cluster: &Cluster) -> Html {
    let Some(menu) = &cluster.selection.menu else { return Html::default() };
    let (subject, settings) = (&menu.subject, cluster.session.settings());
    let is_rack = cluster.selection.rack.is_some();
    let challenge = cluster.session.challenge_controls(0);
    let Some((card, notice, rack)) = cluster.session.with_player(|player| {
        let scene = player.scene();
        if let Some(controls) = &challenge {
            return (controls.card_of(subject, scene), None, None);
        }
        if let Some(rack) = &cluster.selection.rack {
            return (cards::rack_card(rack, scene), None, None);
        }
        let rack = if let Selection::Broker(id) = subject {
            scene.brokers.get(id).and_then(|it| it.rack.clone())
        } else {
            None
        };
        (cards::card(subject, scene, settings.as_deref()), notice_about(subject, scene, player.situation()), rack)
    }) else {
        return Html::default();
    };

    let sender = &cluster.sender;
    let adjust = sender.callback(SelectAction::Adjust);
    let control =
        |it: &Control| html! { <Field key={it.label.clone()} control={it.clone()} adjust={adjust.clone()} /> };
    let action = |Command { label, line }: &Command| {
        let (class, command) = (classes!("btn", "line", line.starts_with("crash").then_some("bad")), line.clone());
        let onclick = sender.callback(move |_| Action::RunCommand(command.clone()));
        html! { <button {class} {onclick} title={line.clone()}>{ plain_prose(label) }</button> }
    };
    let onkeydown = sender.batch_callback(|event: KeyboardEvent| {
        // The page's shortcuts ignore the keys in a field.
        (event.key() == "Escape").then(|| {
            event.stop_propagation();
            SelectAction::CloseMenu.into()
        })
    });
    let compare = sender.callback(|_| Action::Tab(Tab::Protocols));

    let area = cluster.canvas.screen.area_of(subject).unwrap_or(Rect::new(menu.x, menu.y, 0.0, 0.0));
    let style = place(cluster.canvas.to_window_area(area), (cluster.canvas.width, cluster.canvas.height));
    html! {
        <section class="quick" {style} aria-label={format!("Card for {}", card.title)} tabindex="-1" {onkeydown}>
            <header>
                <h2 translate="no">{ &card.title }</h2>
                if let Some((label, rack)) = rack.map(|rack| (format!("Rack {rack}"), rack)) {
                    <button class="link" onclick={sender.callback(move |_| SelectAction::Rack(rack.clone()))}>
                        { label }
                    </button>
                }
                if cluster.has_panels() && !is_rack {
                    <button class="link" onclick={sender.callback(|_| Action::Tab(Tab::Inspector))}>
                        { "Inspect" }
                    </button>
                }
                <button class="tbtn" onclick={sender.callback(|_| SelectAction::CloseMenu)} aria-label="Close the card">
                    { icon("x", 14) }
                </button>
            </header>
            if let Some(notice) = notice {
                <p class="waiting">
                    { plain_prose(&notice) }{ " " }
                    if !cluster.sections().is_empty() {
                        <button class="link" onclick={sender.callback(|_| Action::Tab(Tab::Episodes))}>
                            { "See what happened" }
                        </button>
                    }
                </p>
            }
            <>{ for card.controls.iter().map(control) }</>
            <footer>
                { for card.actions.iter().map(action) }
                if matches!(subject, Selection::Group(_)) && card.controls.len() > 2 && cluster.has_panels() {
                    <button class="btn line" onclick={compare}>{ "Compare protocols" }</button>
                }
                if !is_rack {
                    <button
                        class="btn line"
                        onclick={sender.callback(|_| SelectAction::ShowAllActions)}
                        aria-haspopup="menu"
                    >
                        { "More" }{ icon("down", 14) }
                    </button>
                }
            </footer>
        </section>
    }
}

/// Returns the style that puts the card above or below an actor, on the side that has more room.
fn place(actor: Rect, (width, height): (f64, f64)) -> String {
    // A tall actor, such as a group, can leave room on neither side. Then the card goes next to it.
    const MIN_ROOM: f64 = 480.0;

    let (above, below) = (actor.y, height - actor.bottom());
    let left = match () {
        () if above.max(below) >= MIN_ROOM => actor.center() - WIDTH / 2.0,
        () if actor.x > width - actor.right() => actor.x - WIDTH - GAP,
        () => actor.right() + GAP,
    };
    let left = left.min(width - WIDTH - GAP).max(GAP);
    let offset = (height - above.max(below) + GAP).min(height - MIN_ROOM).max(GAP);
    let side = if below >= above { "top" } else { "bottom" };
    format!("left: {left:.0}px; {side}: {offset:.0}px; width: {WIDTH}px; max-height: {:.0}px", height - offset - GAP)
}

#[derive(Properties)]
pub(crate) struct FieldProps {
    pub(crate) control: Control,
    pub(crate) adjust: Callback<String>,
}

/// Playback re-renders the card all the time, which must not move a slider that's being dragged.
impl PartialEq for FieldProps {
    fn eq(&self, other: &Self) -> bool {
        self.control == other.control
    }
}

#[function_component(Field)]
pub(crate) fn field(FieldProps { control, adjust }: &FieldProps) -> Html {
    // The stop that a slider has been dragged to, and the value that it had before.
    let dragged = use_state_eq(|| None::<(usize, String)>);
    let stop = dragged.as_ref().filter(|(_, before)| *before == control.value).map(|(stop, _)| *stop);

    let (choices, adjust) = (control.choices.clone(), adjust.clone());
    let choose =
        Callback::from(move |index: usize| choices.get(index).into_iter().for_each(|it| adjust.emit(it.line.clone())));
    let name = control.label.replace('`', "");
    let label = html! { <span>{ plain_prose(&control.label) }</span> };

    match control.style {
        ControlStyle::Slider => {
            let index = |event: &Event| event.target_unchecked_into::<HtmlInputElement>().value_as_number() as usize;
            let text = stop.and_then(|stop| control.choices.get(stop)).map_or(&control.value, |choice| &choice.label);
            let (set_dragged, before) = (dragged.setter(), control.value.clone());
            let oninput = move |event: InputEvent| set_dragged.set(Some((index(&event), before.clone())));
            html! {
                <div class="field">
                    { label }<b>{ text }</b>
                    <input
                        type="range"
                        min="0"
                        max={(control.choices.len() - 1).to_string()}
                        aria-label={name}
                        aria-valuetext={text.clone()}
                        value={stop.or(control.current).unwrap_or(0).to_string()}
                        {oninput}
                        onchange={choose.reform(move |it| index(&it))}
                    />
                </div>
            }
        }
        ControlStyle::Segments | ControlStyle::Buttons => {
            let has_state = control.style == ControlStyle::Segments;
            let button = |(index, choice): (usize, &Command)| {
                let is_current = control.current == Some(index);
                let onclick = (!is_current).then(|| choose.reform(move |_: MouseEvent| index));
                let pressed = has_state.then(|| is_current.to_string());
                html! {
                    <button {onclick} aria-pressed={pressed} title={choice.line.clone()}>{ &choice.label }</button>
                }
            };
            html! {
                <div class="field">
                    { label }<small>{ control.note }</small>
                    <div class="segments" role="group" aria-label={name}>
                        { for control.choices.iter().enumerate().map(button) }
                    </div>
                </div>
            }
        }
        ControlStyle::List => {
            // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
            let option = |(index, choice): (usize, &Command)| {
                let selected = control.current == Some(index);
                html! { <option key={format!("{index} {selected}")} {selected}>{ &choice.label }</option> }
            };
            let other = control
                .current
                .is_none()
                .then(|| html! { <option key="other" selected=true disabled=true>{ &control.value }</option> });
            let onchange = choose
                .reform(|event: Event| event.target_unchecked_into::<HtmlSelectElement>().selected_index() as usize);
            html! {
                <div class="field">
                    { label }
                    <select aria-label={name} {onchange}>
                        { for control.choices.iter().enumerate().map(option).chain(other) }
                    </select>
                </div>
            }
        }
    }
}
