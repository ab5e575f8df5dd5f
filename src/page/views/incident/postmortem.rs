//! The postmortem: naming the cause, the replay, and the review.

use super::chart::{badge, chart};
use super::replay::{Replay, ReplayKind};
use super::{
    CAUSE_STEP, Ctx, IncidentView, Msg, Pane, REPLAY_STEP, button, console, logs, presenting, send, toggle, tools,
};
use crate::store::incidents;
use crate::widgets::links::{error_link, next_in_playlist, playlist_breadcrumb};
use crate::widgets::rail::tools_button;
use crate::widgets::text::{lesson_link, plain_prose};
use std::rc::Rc;
use terrarium_course::INCIDENTS;
use terrarium_model::incident::{AREAS, ActionLabel, Console, Marker, MarkerKind, Postmortem};
use terrarium_model::route::{Route, View};
use terrarium_model::text::capitalize;
use yew::prelude::*;

pub(super) fn view(view: &IncidentView, ctx: &Ctx, console: &Console) -> Html {
    let (class, [body, buttons, main]) = match (view.progress.step, &view.postmortem) {
        (CAUSE_STEP, _) => ("naming", cause_step(view, ctx, console)),
        (_, None) => return tools::loading_screen(view, ctx),
        (REPLAY_STEP, Some(postmortem)) => return replay(view, ctx, postmortem),
        (_, Some(postmortem)) => ("reviewing", review(view, ctx, postmortem)),
    };
    let main =
        html! { <><div class="evidence" key={class} tabindex="0">{ main }</div>{ presenting::controls(view, ctx) }</> };
    layout(class, navigation(view, ctx), body, html! { <>{ buttons }{ tools_button(&ctx.props().shell) }</> }, main)
}

/// Lays out one step: a panel with its navigation, body, and buttons, next to the main content.
pub(super) fn layout(class: &'static str, navigation: Html, body: Html, buttons: Html, main: Html) -> Html {
    html! {
        <main class={classes!("incident", "postmortem", class)} key={class}>
            { navigation }
            <div class="account" tabindex="0">{ body }</div>
            <footer class="lesson-foot">{ buttons }</footer>
            { main }
        </main>
    }
}

fn navigation(view: &IncidentView, ctx: &Ctx) -> Html {
    let (shell, current) = (&ctx.props().shell, view.progress.step);
    let step = |(label, step): (&str, u32)| {
        let is_open = view.progress.answer.is_some() && step != current;
        let class = if step == current {
            "now"
        } else if step < current {
            "done"
        } else {
            ""
        };
        html! { <li {class}>{ if is_open { button(ctx, "", label, Msg::Step(step)) } else { label.into() } }</li> }
    };
    let back = playlist_breadcrumb(shell, &ctx.props().route)
        .unwrap_or_else(|| shell.link(View::OnCall.into(), "link", "Incidents".into()));
    html! {
        <nav aria-label="Postmortem">
            <p>{ back }{ " · Postmortem" }</p>
            <ol class="steps">{ for ["Name the cause", "Replay", "Review"].into_iter().zip(0..).map(step) }</ol>
        </nav>
    }
}

fn cause_step(view: &IncidentView, ctx: &Ctx, console: &Console) -> [Html; 3] {
    let area = |(n, name): (usize, &str)| toggle(ctx, "", Some(n == view.area), capitalize(name).into(), Msg::Area(n));
    let option = |cause: &String| {
        toggle(
            ctx,
            "choice",
            Some(*cause == view.choice),
            html! { <b>{ plain_prose(cause) }</b> },
            Msg::Choose(cause.clone()),
        )
    };
    let is_answered = view.progress.answer.is_some();
    let body = html! {
        <>
            <h1 tabindex="-1">{ "What caused it?" }</h1>
            if let Some(postmortem) = view.postmortem.as_ref().filter(|_| is_answered) {
                { verdict(view, postmortem) }
            } else {
                <p>{ &console.status }{ ". Name the root cause, and then you’ll see inside the cluster." }</p>
                <div class="seg">{ for AREAS.into_iter().enumerate().map(area) }</div>
                <div class="choices" role="group" aria-label="Causes">
                    { for view.briefing.causes[view.area].iter().map(option) }
                </div>
            }
        </>
    };
    let buttons = html! {
        <>
            <button
                class="btn big primary"
                disabled={view.choice.is_empty() && !is_answered}
                onclick={send(ctx, Msg::Answer(view.choice.clone())).reform(drop)}
            >
                { if is_answered { "Watch the replay" } else { "Check my answer" } }
            </button>
            if !is_answered { { button(ctx, "link", "I’m not sure", Msg::Answer(String::new())) } }
        </>
    };
    let current = if let Pane::Chart(n) = view.pane { n } else { 0 };
    let next = Msg::Show(Pane::Chart((current + 1) % console.charts.len()));
    let main = html! {
        <>
            { console::banner(view, ctx, console) }{ chart(view, ctx, &console.charts[current], &console.markers) }
            <p>{ button(ctx, "link", "Next chart", next) }{ " · Click the chart to see the logs from that moment." }</p>
            { logs::view(view, ctx) }
        </>
    };
    [body, buttons, main]
}

fn verdict(view: &IncidentView, postmortem: &Postmortem) -> Html {
    let (class, heading, mistake) = match view.progress.answer.as_deref().unwrap_or_default() {
        "" => ("verdict", "The cause:", None),
        answer if answer == postmortem.cause => ("verdict right", "You found it:", None),
        answer => ("verdict wrong", "Not quite. The cause:", Some(format!("You chose: {answer}."))),
    };
    html! {
        <div {class}>
            <strong>{ heading }</strong>
            <p><b>{ plain_prose(&postmortem.cause) }{ ". " }</b><span>{ mistake.as_deref().map(plain_prose) }</span></p>
        </div>
    }
}

fn replay(view: &IncidentView, ctx: &Ctx, postmortem: &Rc<Postmortem>) -> Html {
    let mut page = ctx.props().clone();
    page.route.dialog.take_if(|dialog| tools::is_incident_dialog(view, dialog));
    html! {
        <>
            // Each kind has its own session.
            <Replay
                key={view.replay as u8}
                kind={view.replay}
                {page}
                postmortem={postmortem.clone()}
                seed={view.progress.attempt.seed}
                start_of_day={view.briefing.start_of_day}
                paged_at={view.briefing.paged_at}
                navigation={navigation(view, ctx)}
                verdict={verdict(view, postmortem)}
                go_to={ctx.link().callback(Msg::Step)}
                watch={ctx.link().callback(Msg::Watch)}
            />
        </>
    }
}

fn review(view: &IncidentView, ctx: &Ctx, postmortem: &Postmortem) -> [Html; 3] {
    let (shell, route) = (&ctx.props().shell, &ctx.props().route);
    let event = |marker: &Marker| {
        let title = match marker.kind {
            MarkerKind::Action(_) => format!("`{}`", marker.title),
            MarkerKind::Trigger => format!("The trigger: {}", marker.title),
            _ => marker.title.clone(),
        };
        html! {
            <li>
                { badge(marker) }<time>{ view.briefing.clock(marker.at) }</time><b>{ plain_prose(&title) }</b>
                { marker.label.map(action_label) }<p>{ plain_prose(&marker.note) }</p>
            </li>
        }
    };
    let body = html! {
        <>
            <h2>{ "Your timeline" }</h2><ol class="events">{ for postmortem.timeline.iter().map(event) }</ol>
            <small>{ "Each action is compared with a run without it, up to your next action." }</small>
        </>
    };
    let class = "btn big primary";
    let next = next_in_playlist(shell, route, "btn big primary next").unwrap_or_else(|| {
        match INCIDENTS.iter().skip_while(|it| it.0 != super::id(ctx)).nth(1) {
            Some((id, ..)) => shell.link(
                Route { present: route.present, ..incidents::view(id).into() },
                class,
                "Next incident".into(),
            ),
            None => shell.link(View::OnCall.into(), class, "All incidents".into()),
        }
    });
    let watch = match postmortem.own_replay {
        Some(_) => button(ctx, "link", "Watch your run", Msg::Watch(ReplayKind::OwnRun)),
        None => button(ctx, "link", "Watch the best fix", Msg::Watch(ReplayKind::BestFix)),
    };
    let buttons = html! { <>{ next }{ watch }</> };
    [body, buttons, comparison(view, ctx, postmortem)]
}

fn action_label(label: ActionLabel) -> Html {
    let class = match label {
        ActionLabel::Fix | ActionLabel::Prevention => Some("good"),
        ActionLabel::WrongFix => Some("bad"),
        ActionLabel::NoEffect => None,
    };
    html! { <strong class={classes!("action-label", class)}>{ label.name() }</strong> }
}

fn comparison(view: &IncidentView, ctx: &Ctx, postmortem: &Postmortem) -> Html {
    let row = |(n, cells): (usize, &Vec<String>)| {
        let cell =
            |(column, text): (usize, &String)| html! { <@{if n * column == 0 { "th" } else { "td" }}>{ text }</@> };
        html! { <tr>{ for cells.iter().enumerate().map(cell) }</tr> }
    };
    let card = |heading: &str, content: Html, commands: &str| {
        html! {
            <li>
                <h3>{ plain_prose(heading) }</h3>
                <pre>{ for commands.split_inclusive('\n').map(|line| plain_prose(&format!("`{line}`"))) }</pre>
                <p>{ content }</p>
            </li>
        }
    };
    let advice = postmortem.advice.iter().map(|(heading, text, commands)| card(heading, plain_prose(text), commands));
    let lessons = postmortem.lessons.iter().filter_map(|id| terrarium_course::lesson(id));
    let errors = postmortem.errors.iter().filter_map(|id| terrarium_errors::message(id));
    let mut links: Vec<Html> = lessons.map(|it| card("Lesson", lesson_link(it), "")).collect();
    links.extend(errors.map(|it| card("Error message", error_link(it, it.title), "")));
    if let Some(href) = postmortem.source.clone() {
        let host = href.split('/').nth(2).unwrap_or_default().to_owned();
        links.push(card(
            "Modeled on a public report",
            html! { <a class="reference" {href} target="_blank" rel="noreferrer">{ host }</a> },
            "",
        ));
    }
    html! {
        <>
            <h1 tabindex="-1" class={postmortem.is_costly.then_some("costly")}>
                { plain_prose(&postmortem.headline) }
            </h1>
            <p>{ plain_prose(&postmortem.damage.join(" ")) }</p>
            { chart(view, ctx, &postmortem.chart, &postmortem.timeline) }
            <table><tbody>{ for postmortem.table.iter().enumerate().map(row) }</tbody></table>
            <h2>{ "Clues and fixes" }</h2><ul>{ for advice }</ul>
            if !links.is_empty() { <h2>{ "Learn more" }</h2><ul>{ links }</ul> }
        </>
    }
}
