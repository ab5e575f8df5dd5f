//! What surrounds an incident: its rail, its dialogs, and the screen that shows while it opens.

use super::replay::ReplayKind;
use super::{Ctx, IncidentView, Msg, REPLAY_STEP, button, presenting, send};
use crate::browser::download;
use crate::store::{incidents, playlist};
use crate::widgets::dialog::{frame, share::Link};
use crate::widgets::links::incident_chooser;
use crate::widgets::rail::{Rail, Tool};
use crate::widgets::text::plain_prose;
use terrarium_model::route::{Dialog, Route, View};
use yew::prelude::*;

pub(super) fn loading_screen(view: &IncidentView, ctx: &Ctx) -> Html {
    html! {
        <main class="incident waiting">
            <div>
                if let Some(failure) = &view.failure {
                    <h1>{ "Cannot run this incident" }</h1><p role="alert">{ plain_prose(failure) }</p>
                    if incidents::title(super::id(ctx)).is_none() { { incident_chooser(&ctx.props().shell) } }
                    else { { button(ctx, "btn primary", "Try again", Msg::Restore(view.progress.clone())) } }
                    { ctx.props().shell.link(View::OnCall.into(), "btn line", "All incidents".into()) }
                } else {
                    <h1>{ if view.console.is_some() { "Comparing the runs…" } else { "Loading the incident…" } }</h1>
                }
            </div>
            { presenting::controls(view, ctx) }
        </main>
    }
}

pub(super) fn rail(view: &IncidentView, ctx: &Ctx) -> Html {
    let page = ctx.props();
    let mut tools =
        vec![Tool::new("restart", "Start over", "Go back to the moment of the alert", send(ctx, Msg::StartOver))];
    if view.is_live() {
        tools.insert(0, Tool::new("help", "Hint", "Get a hint", send(ctx, Msg::Dialog(Some(Dialog::Task)))));
        tools.push(Tool::new("flag", "Give up", "Go to the postmortem", send(ctx, Msg::GiveUp)));
    }
    let share = send(ctx, Msg::Dialog(Some(Dialog::Share)));
    let subject = if shows_own_run(view) { "Share a link to your run" } else { "Share a link to this incident" };
    let mut footer = vec![Tool::share(subject, share)];
    footer.extend(playlist::can_present(&page.route).then(|| Tool::present(send(ctx, Msg::Present(true)))));
    let detail = (view.progress.step == REPLAY_STEP).then_some(page.preferences.detail);
    html! {
        if !page.route.present && !page.route.embed && incidents::title(super::id(ctx)).is_some() {
            <Rail shell={page.shell.clone()} {detail} {tools} {footer} />
        }
    }
}

/// The hints use the URL keyword of a task's instructions. The replay of the player's own run shares its session.
pub(super) fn is_incident_dialog(view: &IncidentView, dialog: &Dialog) -> bool {
    *dialog == Dialog::Task || *dialog == Dialog::Share && !shows_own_run(view)
}

fn shows_own_run(view: &IncidentView) -> bool {
    view.progress.step == REPLAY_STEP && view.replay == ReplayKind::OwnRun
}

pub(super) fn dialog(view: &IncidentView, ctx: &Ctx) -> Html {
    let (title, body, extra) = match ctx.props().route.dialog {
        Some(Dialog::Task) => hints(view, ctx),
        Some(Dialog::Share) if !shows_own_run(view) => share(view, ctx),
        _ => return Html::default(),
    };
    let close = button(ctx, "btn line first", "Close", Msg::Dialog(None));
    frame(title, send(ctx, Msg::Dialog(None)), body, html! { <>{ extra }{ close }</> })
}

fn hints(view: &IncidentView, ctx: &Ctx) -> (&'static str, Html, Html) {
    let (hints, taken) = (&view.briefing.hints, view.progress.hints as usize);
    let hint = |(text, n): (&String, usize)| {
        html! {
            <p class="lesson-hint"><b>{ format!("Hint {n} of {}", hints.len()) }</b>{ plain_prose(text) }</p>
        }
    };
    let label = if taken + 1 == hints.len() { "Show the fix" } else { "Show a hint" };
    let body = html! {
        <>
            <p>{ "Only the last hint gives the fix. Time is paused while you read." }</p>
            { for hints.iter().zip(1..=taken).map(hint) }
        </>
    };
    ("Hints", body, html! { if taken < hints.len() { { button(ctx, "btn primary", label, Msg::Hint) } } })
}

fn share(view: &IncidentView, ctx: &Ctx) -> (&'static str, Html, Html) {
    let route = Route { seed: Some(view.progress.attempt.seed), ..ctx.props().route.view.clone().into() };
    let (name, file) = (format!("{}.incident", super::id(ctx)), view.file.clone().unwrap_or_default());
    let save = Callback::from(move |()| download::save_bytes(&name, file.as_bytes()));
    let opens = "It opens this incident at the alert, with the same names and numbers. The file contains the answer.";
    let link =
        html! { <Link url={playlist::shared_link(&route)} description={opens} save={save.clone()} noun="incident" /> };
    let has_own_run = view.postmortem.as_ref().is_some_and(|it| it.own_replay.is_some());
    let link = html! {
        <>
            { link }
            if has_own_run { <p>{ "To share what you did, open “Your run” in the replay, and click Share there." }</p> }
        </>
    };
    ("Share", link, html! { <button class="btn line" onclick={save.reform(drop)}>{ "Download the file" }</button> })
}
