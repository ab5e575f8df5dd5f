//! The tables of results: the main table or heat map, and the one with every metric.

use super::Action;
use super::controls::toggle;
use super::outcome::{Outcome, Source};
use crate::base::SortedSet;
use crate::base::reports::{Measure, NEVER, Unmeasured};
use crate::browser::icons::icon;
use terrarium_model::experiment::{Results, Spread};
use terrarium_model::text::capitalize;
use yew::prelude::*;

/// Names a row, with the color of its charts and a shape for people who can't tell the colors apart.
pub(super) fn row_label(results: &Results, variant: usize) -> Html {
    let shapes = ["■", "●", "▲", "◆", "★", "✚", "▬"];
    let shape = shapes[variant % results.rows() % shapes.len()];
    let style = format!("background: var(--{})", results.color(variant));
    html! { <><i aria-hidden="true" {style}>{ shape }</i>{ results.part_name(variant, 0) }</> }
}

/// Marks a variant that won, or whose runs didn't end in a healthy state.
fn badge(source: Source, is_winner: bool) -> Html {
    match source.results.warning(source.variant) {
        Some(warning) => html! { <small class="unhealthy">{ warning }</small> },
        None if is_winner => html! { <span class="winner" role="img" aria-label="Winner">{ icon("check", 14) }</span> },
        None => Html::default(),
    }
}

fn median_and_range(outcome: &Outcome, source: Source, measure: Measure) -> Html {
    if let Some(unmeasured) = source.results.unmeasured(source.variant, measure) {
        return html! { <small title={capitalize(unmeasured.reason())}>{ Unmeasured::LABEL }</small> };
    }
    spread_cell(outcome, source.results, source.results.spread(source.variant, measure), measure)
}

fn spread_cell(outcome: &Outcome, results: &Results, spread: Option<Spread>, measure: Measure) -> Html {
    let Some(spread) = spread else {
        return html! { <small>{ outcome.placeholder() }</small> };
    };
    let (median, range) = spread.texts(measure);
    let is_partial = spread.seeds < results.experiment.seeds as usize;
    html! { <><b>{ median }</b>{ " " }<small>{ range }{ is_partial.then_some(" so far") }</small></> }
}

/// Renders a number that opens its run.
fn run_link(outcome: &Outcome, variant: usize, measure: Measure, send: &Callback<Action>) -> Html {
    let (source, onclick) = (outcome.source(variant), send.reform(move |_| Action::Watch(variant, measure)));
    html! {
        <button class={source.is_previous.then_some("stale")} title="Watch this run" {onclick}
            disabled={source.results.runs_of(source.variant).is_empty()}>
            { median_and_range(outcome, source, measure) }
        </button>
    }
}

pub(super) fn table(outcome: &Outcome, send: &Callback<Action>) -> Html {
    let (results, winners) = (outcome.results, outcome.winners());
    let report = results.columns();
    let groups = || (0..results.experiment.variants()).step_by(results.rows());
    let columns = || groups().flat_map(|first| report.iter().enumerate().map(move |(nth, it)| (first, nth == 0, *it)));
    let row = |row: usize| {
        let cell = |(first, is_main, measure): (usize, bool, Measure)| {
            let is_winner = is_main && winners.contains(&(first + row));
            html! {
                <td class={classes!(is_main.then_some("divided"), is_winner.then_some("winning"))}>
                    { run_link(outcome, first + row, measure, send) }
                    if is_main { { badge(outcome.source(first + row), is_winner) } }
                </td>
            }
        };
        html! { <tr><th scope="row">{ row_label(results, row) }</th>{ for columns().map(cell) }</tr> }
    };
    let group = |first| {
        html! { <th class="divided" colspan={report.len().to_string()}><b>{ results.part_name(first, 1) }</b></th> }
    };
    let heading = |(_, is_main, measure): (usize, bool, Measure)| {
        html! { <th class={is_main.then_some("divided")}>{ results.column_heading(measure) }</th> }
    };
    html! {
        <table class="variants">
            <thead>
                if groups().count() > 1 {
                    <tr><th rowspan="2">{ results.heading() }</th>{ for groups().map(group) }</tr>
                    <tr>{ for columns().map(heading) }</tr>
                } else {
                    <tr><th>{ results.heading() }</th>{ for columns().map(heading) }</tr>
                }
            </thead>
            <tbody>{ for (0..results.rows()).map(row) }</tbody>
        </table>
    }
}

pub(super) fn heat_map(outcome: &Outcome, metric: usize, send: &Callback<Action>) -> Html {
    let (experiment, columns, charted) = (&outcome.results.experiment, outcome.results.rows(), outcome.charted());
    let measures = outcome.results.columns();
    let metric = metric.min(measures.len() - 1);
    let (measure, parameters) = (measures[metric], experiment.settings(0));
    let winners = if metric == 0 { outcome.winners() } else { Vec::new() };
    let runs = outcome.sources().flat_map(|source| source.results.metrics(source.variant));
    let max_total = runs.map(|run| run.total(measure)).filter(|total| *total != NEVER).fold(1, u64::max);
    let tab = |(nth, candidate): (usize, &Measure)| {
        toggle(send, "", nth == metric, outcome.results.column_heading(*candidate), Action::Metric(nth))
    };
    let cell = |variant: usize| {
        let source = outcome.source(variant);
        let level = source
            .results
            .spread(source.variant, measure)
            .filter(|_| source.results.unmeasured(source.variant, measure).is_none())
            .map(|it| (it.median.min(max_total + 1) * 3).div_ceil(max_total));
        let class = level.map_or("", |level| ["heat-0", "heat-1", "heat-2", "heat-3", "heat-4"][level.min(4) as usize]);
        let content =
            html! { <>{ median_and_range(outcome, source, measure) }{ badge(source, winners.contains(&variant)) }</> };
        let button = toggle(send, class, charted.contains(&variant), content, Action::Select(variant));
        html! { <td class={source.is_previous.then_some("stale")}>{ button }</td> }
    };
    let value = |variant: usize, nth: usize| {
        let (parameter, value) = experiment.settings(variant)[nth];
        html! { <th scope={["col", "row"][nth]}>{ parameter.shown(value) }</th> }
    };
    let row = |first: usize| html! { <tr>{ value(first, 1) }{ for (first..first + columns).map(cell) }</tr> };
    html! {
        <>
            <header>
                <div class="seg">{ for measures.iter().enumerate().map(tab) }</div>
                <small>{ outcome.results.heading() }</small>
            </header>
            <table class="heat">
                <thead>
                    <tr><td /><th colspan={columns.to_string()}><b>{ &parameters[0].0.label }</b></th></tr>
                    <tr><th><b>{ &parameters[1].0.label }</b></th>{ for (0..columns).map(|it| value(it, 0)) }</tr>
                </thead>
                <tbody>{ for (0..experiment.variants()).step_by(columns).map(row) }</tbody>
            </table>
        </>
    }
}

pub(super) fn all_metrics(outcome: &Outcome, send: &Callback<Action>) -> Html {
    let (results, charted) = (outcome.results, outcome.charted());
    let row = |name: &str, cell: &dyn Fn(usize) -> Html| {
        html! {
            <tr><th scope="row">{ name }</th>{ for charted.iter().map(|it| html! { <td>{ cell(*it) }</td> }) }</tr>
        }
    };
    let runs = charted.iter().flat_map(|variant| results.metrics(*variant));
    let kinds: SortedSet<&str> = runs.flat_map(|run| &run.errors).map(|(kind, _)| kind.as_str()).collect();
    // Errors are counted in records, as retries are.
    let count =
        |variant, kind: &str| spread_cell(outcome, results, results.error_spread(variant, kind), Measure::Retries);
    let heading = |variant: &usize| html! { <th><b>{ results.name(*variant) }</b></th> };
    html! {
        <table>
            <thead><tr><th>{ "Metric" }</th>{ for charted.iter().map(heading) }</tr></thead>
            <tbody>
                {
                    for Measure::ALL
                        .map(|it| row(&results.column_heading(it), &|variant| run_link(outcome, variant, it, send)))
                }
                { for kinds.iter().map(|kind| row(kind, &|variant| count(variant, kind))) }
            </tbody>
        </table>
    }
}
