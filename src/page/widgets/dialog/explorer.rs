//! The "Find what breaks it" dialog. The user picks a guarantee, and the explorer tries faults and shows the shortest
//! script that breaks it.

use crate::base::reports::{Counterexample, FaultKind, Options, Outcome, Progress, SearchGoal};
use crate::browser::download;
use crate::browser::icons::icon;
use crate::session::Session;
use crate::widgets::dialog;
use std::rc::Rc;
use terrarium_model::link::SetUp;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties)]
pub(crate) struct Props {
    pub(crate) session: Rc<Session>,
    pub(crate) setup: Option<Rc<SetUp>>,
    pub(crate) progress: Option<Progress>,
    pub(crate) close: Callback<()>,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.session, &other.session) && self.setup == other.setup && self.progress == other.progress
    }
}

/// The dialog. Its main button stays the same element in every state, so that it keeps the focus.
#[function_component(Explorer)]
pub(crate) fn explorer(props: &Props) -> Html {
    let (typed, faults) = (use_state(|| None::<String>), use_state(|| Options::default().faults));
    let goals = props.setup.as_ref().map_or(&[][..], |setup| &setup.promises);
    let failure_condition = (*typed).clone().or_else(|| Some(goals.first()?.never.clone())).unwrap_or_default();
    let callback = |callback: Box<dyn Fn(&Session)>| {
        let session = props.session.clone();
        Callback::from(move |_: MouseEvent| callback(&session))
    };
    let back = callback(Box::new(Session::discard_search));
    let (body, label, main_action) = match props.progress.clone() {
        None => {
            let body =
                html! { <>{ goal_picker(goals, &failure_condition, &typed.setter()) }{ fault_picker(&faults) }</> };
            let options = Options { faults: (*faults).clone(), ..Options::default() };
            (
                body,
                "Search",
                callback(Box::new(move |session| session.explore(failure_condition.clone(), options.clone()))),
            )
        }
        Some(Progress { outcome: None, tries, of: max_tries, sentence }) => {
            let body = html! {
                <>
                    <progress max={max_tries.to_string()} value={tries.to_string()} aria-label="Tries" />
                    <p class="trying">{ sentence }</p>
                </>
            };
            (body, "Stop", callback(Box::new(Session::stop_exploring)))
        }
        Some(Progress { outcome: Some(Outcome::Found(found)), .. }) => {
            let (body, close) = (counterexample(&found, back), props.close.clone());
            let play = move |session: &Session| {
                close.emit(());
                session.play_counterexample(&found);
            };
            (body, "Play it", callback(Box::new(play)))
        }
        Some(Progress { outcome: Some(Outcome::Nothing(text) | Outcome::Unfit(text)), .. }) => {
            (html! { <p role="status">{ text }</p> }, "Back", back)
        }
    };
    let buttons = html! {
        <>
            <button class="btn line" onclick={props.close.reform(|_: MouseEvent| ())}>{ "Close" }</button>
            <button class="btn primary first" onclick={main_action}>{ label }</button>
        </>
    };
    dialog::frame(
        "Find what breaks it",
        props.close.clone(),
        html! { <div class="inquiry wide">{ body }</div> },
        buttons,
    )
}

/// Renders the choice of guarantee. The presets fill in the field, which accepts any expression.
fn goal_picker(goals: &[SearchGoal], failure_condition: &str, set_condition: &UseStateSetter<Option<String>>) -> Html {
    let button = |goal: &SearchGoal| {
        let (set_condition, text) = (set_condition.clone(), goal.never.clone());
        let choose = move |_| set_condition.set(Some(text.clone()));
        html! {
            <button class="btn line" aria-pressed={(goal.never == failure_condition).to_string()} onclick={choose}>
                { &goal.title }
            </button>
        }
    };
    let setter = set_condition.clone();
    let oninput = move |event: InputEvent| setter.set(Some(event.target_unchecked_into::<HtmlInputElement>().value()));
    html! {
        <>
            <p>{ "The explorer tries faults on copies of your cluster, mildest first. Your session won’t change." }</p>
            <h3>{ "What must stay true?" }</h3>
            <div class="promises">{ for goals.iter().map(button) }</div>
            <label class="own">
                { "It’s broken if" }
                <input
                    type="text"
                    value={failure_condition.to_owned()}
                    {oninput}
                    autocomplete="off"
                    autocapitalize="off"
                    spellcheck="false"
                />
            </label>
        </>
    }
}

fn fault_picker(chosen: &UseStateHandle<Vec<FaultKind>>) -> Html {
    let checkbox = |kind: FaultKind| {
        let (is_on, chosen) = (chosen.contains(&kind), chosen.clone());
        let toggle =
            move |_| chosen.set(FaultKind::ALL.into_iter().filter(|it| chosen.contains(it) != (*it == kind)).collect());
        html! {
            <button class="tick-box" role="checkbox" aria-checked={is_on.to_string()} onclick={toggle}>
                <i>{ icon("check", 13) }</i><span>{ kind.about() }</span>
            </button>
        }
    };
    html! { <><h3>{ "What can go wrong?" }</h3><div class="kinds">{ for FaultKind::ALL.map(checkbox) }</div></> }
}

fn counterexample(found: &Counterexample, back: Callback<MouseEvent>) -> Html {
    let script = super::script::with_seed(&found.script, found.seed);
    let save = move |_| download::save_bytes("found.terra", script.as_bytes());
    let commands = found.script.lines().filter(|line| !line.starts_with(['>', '#']));
    html! {
        <>
            <p class="finding" role="status">{ &found.sentence }</p>
            <ol class="script" translate="no">{ for commands.map(|line| html! { <li>{ line }</li> }) }</ol>
            <p class="q">
                { "It plays in a new session, and Undo brings yours back. To run it from the command line: " }
                <code>{ format!("terrarium run found.terra --seed {}", found.seed) }</code>
            </p>
            <div class="promises">
                <button class="btn line" onclick={save}>{ "Save the script" }</button>
                <button class="btn line" onclick={back}>{ "Search again" }</button>
            </div>
        </>
    }
}
