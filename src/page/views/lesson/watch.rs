//! What a lesson's panel shows during the run: the steps so far, the log lines, and the tools' output.

use super::LearnerAction;
use super::{LessonView, Msg};
use crate::widgets::cluster::Cluster;
use crate::widgets::panels::logs;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::text::plain_prose;
use terrarium_model::lesson::ResolvedLesson;
use terrarium_model::tour::{Tour, TourStep};
use yew::prelude::*;

/// The list of steps. Those that the learner hasn't reached are blank.
pub(super) fn tour_step_list(view: &LessonView, ctx: &Context<LessonView>, tour: &Tour) -> Html {
    let current = view.cluster.session.current_step();
    let step_item = |(n, step): (usize, &TourStep)| {
        if Some(n) > view.learner.furthest_tour_step.max(current) {
            return html! {
                <li class="unseen"><i>{ n + 1 }</i><span><span class="vh">{ "Not reached yet" }</span></span></li>
            };
        }
        let key = step.key;
        let seek = ctx.link().callback(move |_| Msg::Learn(LearnerAction::Seek(key)));
        html! {
            <li>
                <button onclick={seek} aria-current={(current == Some(n)).then_some("step")}>
                    <i>{ n + 1 }</i>
                    <span>{ plain_prose(&step.title) }</span>
                </button>
            </li>
        }
    };
    html! {
        <ol class="tour-steps" aria-label="Steps of the run">{ for tour.steps.iter().enumerate().map(step_item) }</ol>
    }
}

/// The run's log lines, behind a button.
pub(super) fn log_lines(cluster: &Cluster, lesson: &ResolvedLesson) -> Html {
    let is_open = cluster.selection.shows_logs;
    html! {
        <>
            <button class="btn line wide" onclick={cluster.sender.callback(|_| SelectAction::ToggleLogs)}>
                { if is_open { "Hide the logs" } else { "Show the logs" } }
            </button>
            if is_open { { logs::lines_so_far(cluster, lesson.moments.bet) } }
        </>
    }
}

/// The columns that are too wide for the panel.
const WIDE_COLUMNS: [&str; 3] = ["GROUP", "CONSUMER-ID", "HOST"];

/// Renders a tool's output. A table of offsets leaves out its widest columns, so that the numbers stay in view.
pub(super) fn output(text: &str) -> Html {
    let (before, table) = text.split_at(text.find("GROUP ").unwrap_or(0));
    let rows: Vec<Vec<&str>> = table.lines().map(|line| line.split_whitespace().collect()).collect();
    let Some(header) = rows.first().filter(|it| it.contains(&"LAG") && rows.iter().all(|row| row.len() == it.len()))
    else {
        // Sentences wrap, but other tables don't.
        let wraps = text.contains('\t') || text.starts_with("Error");
        return html! { <pre class={wraps.then_some("wraps")} tabindex="0" translate="no">{ text }</pre> };
    };
    let is_implied = |n: usize| header[n] == "TOPIC" && rows[1..].iter().all(|row| row[n] == rows[1][n]);
    let columns = || (0..header.len()).filter(|n| !WIDE_COLUMNS.contains(&header[*n]) && !is_implied(*n));
    let row = |(n, cells): (usize, &Vec<&str>)| {
        let cell = |column: usize| html! { <@{if n == 0 { "th" } else { "td" }}>{ cells[column] }</@> };
        html! { <tr>{ for columns().map(cell) }</tr> }
    };
    html! {
        <table translate="no">
            <caption>{ before }{ "Some columns are left out." }</caption>
            <tbody>{ for rows.iter().enumerate().map(row) }</tbody>
        </table>
    }
}
