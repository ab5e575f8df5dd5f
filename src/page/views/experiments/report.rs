//! An experiment's results: the finding, the table or heat map, the charts, and the assumptions.

use super::form::duration;
use super::{Editor, ExperimentAction, Experiments, button, send};
use crate::base::SortedSet;
use crate::base::reports::{Measure, NEVER, Unit};
use crate::browser::icons::icon;
use crate::widgets::notices::reload_button;
use crate::widgets::panels::charts::{Charts, Column, Plot};
use std::rc::Rc;
use terrarium_model::experiment::{Results, assumptions, column_heading};
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

/// Below this window width, the form is above the results instead of next to them.
const NARROW: f64 = 860.0;

/// Scrolls to the results, which are below the form on a phone.
pub(super) fn reveal() {
    gloo::utils::document().get_element_by_id("results").iter().for_each(web_sys::Element::scroll_into_view);
}

pub(super) fn report(state: &Experiments, ctx: &Context<Experiments>) -> Html {
    let tool = |name: &str, label: &'static str, action: fn() -> ExperimentAction| {
        button(ctx, "btn line", None, html! { <>{ icon(name, 15) }{ label }</> }, Box::new(action))
    };
    let results = state.results.as_ref().filter(|results| state.pool.is_some() || results.finished() > 0);
    let checked = state.checked.as_ref().and_then(|(_, checked)| checked.as_ref().ok());
    let experiment = results.map(|it| &it.experiment).or(checked).or(state.draft.as_ref());
    let obstacle = match state.failure {
        _ if experiment.is_some() => None,
        Some(_) if !state.name.is_empty() => {
            Some(("The simulator isn’t running", "Experiments need it to read and run their scripts."))
        }
        _ if state.name.is_empty() && !state.status.is_empty() => Some((
            "Cannot open this experiment",
            "Ask its author for a corrected link, or choose one of the questions.",
        )),
        _ => None,
    };
    let question =
        experiment.map_or("Loading the simulator…", |it| if it.question.is_empty() { &it.title } else { &it.question });
    let width = ctx.props().size.0 - if ctx.props().size.0 < NARROW { 58.0 } else { 426.0 };
    let body = match (&state.editor, results) {
        (Some((kind, text)), _) => editor(*kind, text, ctx),
        (None, Some(results)) => {
            html! { <div class={classes!("outcome", state.is_stale().then_some("stale"))}>{ outcome(state, results, width, ctx) }</div> }
        }
        (None, None) if let Some((title, advice)) = obstacle => {
            html! { <><h1>{ title }</h1><p class="invitation">{ advice }</p></> }
        }
        (None, None) => html! {
            <p class="invitation">{ "Enter your own numbers, or keep the defaults, and click Run. Each variant runs in a simulated Kafka \
                cluster, here in your browser. You’ll get a table and charts, and you can watch any run." }</p>
        },
    };
    let assumption = |text: &str| {
        let (heading, rest) = text.split_at(text.find(". ").map_or(text.len(), |at| at + 1));
        html! { <p><b>{ heading }</b>{ rest }</p> }
    };
    let status = if state.is_stale() && state.status.is_empty() {
        "The settings have changed. Run again to update these results."
    } else {
        &state.status
    };
    let imported = state.prefill.as_ref().zip(state.draft.as_ref()).map(|(numbers, draft)| numbers.notice(draft));
    html! {
        <section id="results" aria-label="Results">
            <header>
                if state.editor.is_none() && obstacle.is_none() { <h1>{ question }</h1> }
                if results.is_some_and(|it| it.finished() > 0) {
                    { tool("down", "CSV", || ExperimentAction::Csv) }{ tool("down", "PNG", || ExperimentAction::Png) }
                }
                if state.draft.is_some() {
                    { tool("share", "Copy link", || ExperimentAction::CopyLink) }
                    { tool("code", "View script", || ExperimentAction::Edit(Some(Editor::Script))) }
                }
            </header>
            if let Some(message) = &state.failure {
                <div class="notice failure" role="alert">{ icon("warn", 16) }<p>{ message }</p>{ reload_button("btn line") }</div>
            }
            <p class="status" aria-live="polite">{ status }</p>
            <p class="status imported" aria-live="polite">{ imported.unwrap_or_default() }</p>
            { body }
            if let Some(experiment) = experiment {
                <aside aria-label="Assumptions"><h2>{ "Assumptions" }</h2><div>{ for assumptions(experiment).map(assumption) }</div></aside>
            }
        </section>
    }
}

fn editor(kind: Editor, text: &str, ctx: &Context<Experiments>) -> Html {
    let (title, about, apply) = match kind {
        Editor::Script => (
            "Script",
            "Each param line is a form field. To run this script in CI, save it and pass it to terrarium experiment.",
            "Use this script",
        ),
        Editor::Cluster => (
            "Your cluster",
            "Paste the output of kafka-topics.sh --describe, and optionally of kafka-consumer-groups.sh --describe. It stays in your browser.",
            "Use these numbers",
        ),
    };
    let oninput = send(ctx).reform(|event: InputEvent| {
        ExperimentAction::Type(event.target_unchecked_into::<HtmlTextAreaElement>().value())
    });
    html! {
        <div class="editor">
            <h1>{ title }</h1><p>{ about }</p>
            <textarea class="mono" aria-label={title} spellcheck="false" wrap="off" value={text.to_owned()} {oninput} />
            { button(ctx, "btn line", None, apply.into(), Box::new(|| ExperimentAction::Apply)) }
            { button(ctx, "btn", None, "Cancel".into(), Box::new(|| ExperimentAction::Edit(None))) }
        </div>
    }
}

fn outcome(state: &Experiments, results: &Results, width: f64, ctx: &Context<Experiments>) -> Html {
    let (done, all, charted) = (results.finished(), results.runs.len(), state.charted(results));
    // A finding about other numbers than the ones in the form would be a wrong answer.
    let finding = if state.pool.is_some() || state.is_stale() { Vec::new() } else { results.finding() };
    let winners = if finding.is_empty() { Vec::new() } else { results.winners() };
    let note = match &state.pool {
        Some(pool) => format!("About {} left. Keep this tab open.", duration(pool.seconds_left(results))),
        None if done < all => format!("Stopped after {done} of {all} simulations."),
        None => String::new(),
    };
    let (tab, groups) = (charted[0] / results.rows(), results.experiment.variants() / results.rows());
    let group = |n: usize| {
        let first = n * results.rows();
        button(
            ctx,
            "",
            Some(n == tab),
            results.part_name(first, 1).into(),
            Box::new(move || ExperimentAction::Select(first)),
        )
    };
    let is_beside = results.is_heat_map() && width > 800.0;
    html! {
        <>
            <ul class="finding" aria-label="Finding" aria-live="polite">{ for finding.iter().map(|text| bullet(text)) }</ul>
            if state.pool.is_some() {
                <h2>{ format!("Finished {done} of {all} simulations") }</h2>
                <progress aria-label="Simulations" value={done.to_string()} max={all.to_string()} />
            }
            <p class="q">{ note }</p>
            { for results.failures().into_iter().take(5).map(|failure| html! { <p class="wrong">{ failure }</p> }) }
            <div class={is_beside.then_some("beside")}>
                <div class="result">{ if results.is_heat_map() { heat_map(state, results, charted[0], &winners, ctx) } else { table(results, &winners, ctx) } }</div>
                <div class="result">
                    <header>
                        <h2>{ "Over time" }</h2>
                        if groups > 1 && !results.is_heat_map() { <div class="seg">{ for (0..groups).map(group) }</div> }
                        <small>{ "Line: median run · Band: range over seeds · " }<i>{ "▼" }</i>{ " Fault" }</small>
                    </header>
                    { charts(results, &charted, if is_beside { 340.0 } else { width }, ctx) }
                </div>
            </div>
            <details class="result"><summary>{ "All metrics and errors" }</summary>{ all_metrics(results, &charted, ctx) }</details>
        </>
    }
}

/// Renders one of the finding's bullets, with the text between asterisks in bold.
fn bullet(text: &str) -> Html {
    let part = |(n, text): (usize, &str)| {
        if n % 2 == 1 {
            html! { <b>{ text }</b> }
        } else {
            text.into()
        }
    };
    html! { <li>{ for text.split('*').enumerate().map(part) }</li> }
}

/// Marks a variant that won, or whose runs didn't end in a healthy state.
fn badge(results: &Results, variant: usize, winners: &[usize]) -> Html {
    match results.warning(variant) {
        Some(warning) => html! { <small class="unhealthy">{ warning }</small> },
        None if winners.contains(&variant) => {
            html! { <span class="winner" role="img" aria-label="Winner">{ "✓" }</span> }
        }
        None => Html::default(),
    }
}

/// Renders a median and its range.
fn numbers(results: &Results, variant: usize, measure: Measure) -> Html {
    let Some(spread) = results.spread(variant, measure) else { return html! { <small>{ "Queued" }</small> } };
    let (median, range) = spread.texts(measure);
    let same = match spread.seeds {
        seeds if seeds < results.experiment.seeds as usize => "so far",
        1 => "",
        _ => "every seed",
    };
    html! { <><b>{ median }</b>{ " " }<small>{ range.as_deref().unwrap_or(same) }</small></> }
}

/// Renders a table cell that opens its run.
fn cell(results: &Results, variant: usize, measure: Measure, bar: Html, ctx: &Context<Experiments>) -> Html {
    let onclick = send(ctx).reform(move |_| ExperimentAction::Watch(variant, measure));
    html! { <td><button title="Watch this run" {onclick}>{ numbers(results, variant, measure) }</button>{ bar }</td> }
}

fn label(results: &Results, variant: usize, name: String) -> Html {
    let marks = ["■", "●", "▲", "◆", "★", "✚", "▬"];
    let style = format!("color: var(--{})", results.color(variant));
    html! { <><i aria-hidden="true" {style}>{ marks[variant % results.rows() % marks.len()] }</i>{ name }</> }
}

/// Returns the highest finite value of a metric in any run.
fn highest(results: &Results, measure: Measure) -> u64 {
    results.runs.iter().flatten().map(|(run, _)| run.metrics.total(measure)).filter(|it| *it != NEVER).fold(1, u64::max)
}

fn table(results: &Results, winners: &[usize], ctx: &Context<Experiments>) -> Html {
    let (report, rows) = (&results.experiment.report, results.rows());
    let (firsts, top) = (|| (0..results.experiment.variants()).step_by(rows), highest(results, report[0]));
    let span = report.len().to_string();
    let bar = |variant: usize| {
        let Some(spread) = results.spread(variant, report[0]) else { return Html::default() };
        let [min, median, max] = [spread.min, spread.median, spread.max].map(|value| value.min(top) * 100 / top);
        html! {
            <>
                { badge(results, variant, winners) }
                <span class="amount">
                    <i style={format!("width: {median}%; background: var(--{})", results.color(variant))} />
                    if min < max { <span class="whisker" style={format!("left: {min}%; width: {}%", max - min)} /> }
                </span>
            </>
        }
    };
    let row = |row: usize| {
        let mut cells = Vec::new();
        for variant in firsts().map(|first| first + row) {
            for (n, measure) in report.iter().enumerate() {
                cells.push(cell(results, variant, *measure, if n == 0 { bar(variant) } else { Html::default() }, ctx));
            }
        }
        html! { <tr><th scope="row">{ label(results, row, results.part_name(row, 0)) }</th>{ cells }</tr> }
    };
    html! {
        <table>
            <thead>
                if firsts().count() > 1 {
                    <tr><td />{ for firsts().map(|first| html! { <th colspan={span.clone()}><b>{ results.part_name(first, 1) }</b></th> }) }</tr>
                }
                <tr><th>{ results.heading() }</th>{ for firsts().flat_map(|_| report).map(|it| html! { <th>{ column_heading(*it) }</th> }) }</tr>
            </thead>
            <tbody>{ for (0..rows).map(row) }</tbody>
        </table>
    }
}

fn heat_map(
    state: &Experiments,
    results: &Results,
    selected: usize,
    winners: &[usize],
    ctx: &Context<Experiments>,
) -> Html {
    let (experiment, columns) = (&results.experiment, results.rows());
    let (measure, parameters) = (experiment.report[state.metric], experiment.settings(0));
    let top = highest(results, measure);
    let tab = |(n, it): (usize, &Measure)| {
        button(
            ctx,
            "",
            Some(n == state.metric),
            column_heading(*it).into(),
            Box::new(move || ExperimentAction::Metric(n)),
        )
    };
    let cell = |variant: usize| {
        let level = results.spread(variant, measure).map_or(5, |it| (it.median.min(top + 1) * 3).div_ceil(top));
        let class = ["heat-0", "heat-1", "heat-2", "heat-3", "heat-4", ""][level.min(5) as usize];
        let select = Box::new(move || ExperimentAction::Select(variant));
        let winners = if state.metric == 0 { winners } else { &[] };
        let content = html! { <>{ numbers(results, variant, measure) }{ badge(results, variant, winners) }</> };
        html! { <td>{ button(ctx, class, Some(variant == selected), content, select) }</td> }
    };
    let value = |variant: usize, nth: usize| {
        let (parameter, value) = experiment.settings(variant)[nth];
        html! { <th scope={["col", "row"][nth]}>{ parameter.shown(value) }</th> }
    };
    let row = |first: usize| html! { <tr>{ value(first, 1) }{ for (first..first + columns).map(cell) }</tr> };
    html! {
        <>
            <header><div class="seg">{ for experiment.report.iter().enumerate().map(tab) }</div><small>{ results.heading() }</small></header>
            <table class="heat">
                <thead>
                    <tr><td /><th colspan={columns.to_string()}><b>{ &parameters[0].0.label }</b></th></tr>
                    <tr><th><b>{ &parameters[1].0.label }</b></th>{ for (0..columns).map(|variant| value(variant, 0)) }</tr>
                </thead>
                <tbody>{ for (0..experiment.variants()).step_by(columns).map(row) }</tbody>
            </table>
        </>
    }
}

fn charts(results: &Results, charted: &[usize], width: f64, ctx: &Context<Experiments>) -> Html {
    let measure = results.experiment.report[0];
    let axes: Vec<_> = results.experiment.charts.iter().map(|series| results.axes(*series, charted)).collect();
    let column = |variant: &usize| {
        let (variant, runs) = (*variant, results.of(*variant));
        let seed = results.spread(variant, measure).map(|it| it.seed);
        let line = runs.iter().position(|(of, _)| Some(*of) == seed).unwrap_or(0);
        let runs = Rc::new(runs.into_iter().map(|(_, run)| run.metrics.clone()).collect::<Vec<_>>());
        let watch = html! { <>{ icon("play", 12) }{ "Watch this run" }</> };
        let name = if results.is_heat_map() {
            results.name(variant).into()
        } else {
            label(results, variant, results.part_name(variant, 0))
        };
        Column {
            head: html! { <h3>{ name }<small>{ seed.map_or("Queued".into(), |seed| format!("Seed {seed}")) }</small></h3> },
            plots: axes
                .iter()
                .map(|axes| Plot { axes: *axes, runs: runs.clone(), line, color: results.color(variant) })
                .collect(),
            foot: seed
                .map(|_| {
                    button(ctx, "btn line", None, watch, Box::new(move || ExperimentAction::Watch(variant, measure)))
                })
                .unwrap_or_default(),
        }
    };
    let height = if axes.len() == 1 { 220.0 } else { 120.0 };
    html! { <Charts columns={charted.iter().map(column).collect::<Vec<_>>()} {width} {height} /> }
}

fn all_metrics(results: &Results, charted: &[usize], ctx: &Context<Experiments>) -> Html {
    let row = |name: &str, cell: &dyn Fn(usize) -> Html| {
        html! { <tr><th scope="row">{ name }</th>{ for charted.iter().map(|variant| cell(*variant)) }</tr> }
    };
    let errors = |variant: usize| {
        results.median_run(variant, results.experiment.report[0]).map_or(&[][..], |(_, run)| &run.errors)
    };
    let kinds: SortedSet<&str> = charted.iter().flat_map(|variant| errors(*variant)).map(|(kind, _)| &**kind).collect();
    let error = |kind: &&str| {
        let count = |variant| errors(variant).iter().find(|(it, _)| it == kind).map_or(0, |(_, count)| *count);
        row(
            kind,
            &|variant| html! { <td><b>{ Unit::Count.format(count(variant)) }</b>{ " " }<small>{ "median run" }</small></td> },
        )
    };
    html! {
        <table>
            <thead>{ row("Metric", &|variant| html! { <th><b>{ results.name(variant) }</b></th> }) }</thead>
            <tbody>
                { for Measure::ALL.map(|it| row(&column_heading(it), &|variant| cell(results, variant, it, Html::default(), ctx))) }
                { for kinds.iter().map(error) }
            </tbody>
        </table>
    }
}
