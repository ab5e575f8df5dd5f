//! The Metrics tab: charts and totals for the whole run, and metrics under Kafka's JMX names.

use super::charts::{Charts, Column, Plot};
use crate::base::SimTime;
use crate::base::reports::{Measure, OperatorMetric, OperatorMetrics, RunMetrics, Series, Unit, Unmeasured};
use crate::browser::download;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::export::file_name;
use crate::widgets::terms::link_terms;
use std::rc::Rc;
use terrarium_model::experiment::csv_rows;
use terrarium_model::metrics::{Axes, Metric};
use terrarium_model::playback::{Goal, Player};
use yew::prelude::*;

const SERIES: [Series; 9] = {
    use Series::{Acknowledged, EndToEnd, Errors, Lag, Offline, Processed, Produce, UnderReplicated, Unowned};
    [Lag, Produce, UnderReplicated, Acknowledged, EndToEnd, Processed, Errors, Unowned, Offline]
};

const WIDTH: f64 = 132.0;

const HEIGHT: f64 = 26.0;

/// Renders the Metrics tab.
pub(crate) fn metrics(cluster: &Cluster) -> Html {
    let render = |player: &Player| {
        let metrics = player.gauges().metrics(player.scene(), player.now());
        let starts = metrics.iter().filter_map(|metric| Some(metric.history.first()?.samples[0].0));
        let time = TimeAxis { start: starts.fold(player.now(), f64::min), now: player.now(), end: player.end() };
        metrics.iter().map(|metric| row(metric, time)).collect::<Html>()
    };
    let rows = cluster.session.with_player(render).unwrap_or_default();
    html! {
        <>
            <div>{ cluster.session.metrics().map(|runs| whole_run(&runs, cluster)) }</div>
            <p class="q">
                { "As in Kafka, the metrics below count only requests that have completed, so a stuck broker can show \
                   “–” or no follower lag. CPU and disk metrics aren’t simulated." }
            </p>
            { by_source(&cluster.session.operator_metrics(), cluster.session.with_player(Player::now).unwrap_or(0.0)) }
            <p class="q">
                { "The JMX metrics below are sampled four times per simulated second during playback, so time that you \
                   skip leaves a gap. Rates cover up to the last two seconds. Kafka has many more metrics than these." }
            </p>
            <table class="grid metrics">
                <thead>
                    <tr>
                        <th scope="col">{ link_terms("MBean") }</th>
                        <th scope="col">{ "Source" }</th>
                        <th scope="col">{ "Attribute" }</th>
                        <th scope="col" class="r">{ "Now" }</th>
                        <th scope="col">{ "Over time" }</th>
                    </tr>
                </thead>
                <tbody>{ rows }</tbody>
            </table>
        </>
    }
}

/// Returns the series that mean something in this run, in display order.
pub(super) fn measured_series(cluster: &Cluster, run: &RunMetrics) -> Vec<Series> {
    use Series::{EndToEnd, Lag, Processed, Unowned};
    let has_consumers = [Lag, Processed, Unowned].into_iter().any(|series| has_data(run, series));
    let applies = |series: &Series| has_consumers || !matches!(series, Lag | EndToEnd | Processed | Unowned);
    SERIES.into_iter().filter(|series| applies(series) && is_measured(cluster, run, *series)).collect()
}

fn has_data(run: &RunMetrics, series: Series) -> bool {
    run.samples.iter().any(|sample| sample[series as usize] > 0)
}

/// Real clients don't report their latency or their work, so a 0 would be wrong.
fn is_measured(cluster: &Cluster, run: &RunMetrics, series: Series) -> bool {
    !has_real_clients(cluster) || has_data(run, series) || matches!(series, Series::UnderReplicated | Series::Offline)
}

fn has_real_clients(cluster: &Cluster) -> bool {
    cluster.session.with_player(|player| terrarium_model::scene::has_real_clients(player.scene())).unwrap_or(false)
}

fn whole_run(runs: &Rc<Vec<RunMetrics>>, cluster: &Cluster) -> Html {
    let (run, session) = (&runs[0], cluster.session.clone());
    let column = |series| {
        let plot = Plot { axes: Axes::of(series, &[run]), runs: runs.clone(), line_run: 0, color: "key-0" };
        Column { header: Html::default(), plots: vec![plot] }
    };
    let shown = measured_series(cluster, run).into_iter();
    let operators = cluster.session.operator_metrics();
    // With real clients, a total that isn't 0 still covers the simulated ones.
    let is_unknown =
        |measure: Measure| run.total(measure) == 0 && operators.unmeasured.iter().any(|it| it.0 == measure);
    let value = |measure: Measure| match is_unknown(measure) {
        true => Unmeasured::LABEL.to_owned(),
        false => measure.quantity().unit.format(run.total(measure)),
    };

    // On the stage, lag is measured from the committed offset, but these count from the last processed record.
    let label = |measure: Measure| match measure {
        Measure::PeakLag => "Unprocessed records, peak",
        Measure::LagP50 => "Unprocessed records, median",
        Measure::LagP99 => "Unprocessed records, p99",
        _ => measure.quantity().label,
    };
    let totals = Measure::ALL.map(|measure| (label(measure), value(measure)));
    let now = SimTime(session.with_player(Player::now).unwrap_or(0.0) as u64);
    let playback = Some((now, Callback::from(move |at| session.seek(Goal::Time(at)))));
    let total = |label: &str, value: String| html! { <span>{ label }{ " " }<b>{ value }</b></span> };
    let (name, exported) = (file_name(&cluster.session.title(), "csv"), runs.clone());
    let unknown_totals =
        Measure::ALL.into_iter().filter(|measure| is_unknown(*measure)).map(|measure| measure.quantity().name);
    let unknown_series =
        SERIES.into_iter().filter(|series| !is_measured(cluster, run, *series)).map(|series| series.quantity().name);
    let unknown: Vec<&str> = unknown_totals.chain(unknown_series).collect();
    let csv = move |_| {
        let mut text = "metric,time_s,value\n".to_owned();
        csv_rows(&mut text, "", &exported[0], &unknown);
        operators.write_csv(&mut text);
        download::save_bytes(&name, text.as_bytes());
    };
    html! {
        <>
            if has_real_clients(cluster) {
                <p class="q">
                    { "Lag, latency, throughput, errors, and duplicates cover only simulated clients. Brokers can’t \
                       see when a real client waits, fails, or processes a record." }
                </p>
            }
            <Charts
                columns={shown.map(column).collect::<Vec<_>>()}
                width={cluster.canvas.drawer_width() - 20.0}
                height={96.0}
                {playback}
            />
            <p class="run-totals">
                <button class="btn line" onclick={csv}>{ "CSV" }</button>
                <button class="btn line" onclick={cluster.sender.callback(|_| Action::CompareRuns)}>
                    { "Compare runs" }
                </button>
                { for totals.map(|(label, value)| total(label, value)) }
                { for run.errors.iter().map(|(kind, count)| total(kind, Unit::Count.format(*count))) }
            </p>
        </>
    }
}

/// Renders a card for each metric that operators watch. Its sources share a scale, so an outlier stands out.
pub(crate) fn by_source(metrics: &OperatorMetrics, now: f64) -> Html {
    let finished_samples = (now as u64 / metrics.step.0.max(1)) as usize;
    let card = |metric: &OperatorMetric| {
        let max_value = metric
            .sources
            .iter()
            .flat_map(|(_, values)| values)
            .flatten()
            .fold(1, |max_value, value| max_value.max(*value));
        let row = |(source, values): &(String, Vec<Option<u64>>)| {
            let (past, width) = (&values[..finished_samples.min(values.len())], WIDTH / values.len() as f64);
            let line = |values: &[Option<u64>]| {
                let mut start = 0;
                let stretches = values.split(Option::is_none).map(|stretch| {
                    let y = |value: &u64| HEIGHT - 2.0 - *value as f64 / max_value as f64 * (HEIGHT - 4.0);
                    let points = (start..).zip(stretch.iter().flatten()).map(|(n, value)| (n as f64 * width, y(value)));
                    start += stretch.len() + 1;
                    step_line_path(points, (start - 1) as f64 * width)
                });
                stretches.collect()
            };
            let [now, peak] = [past.last(), past.iter().max()].map(|value| metric.format(value.copied().flatten()));
            html! {
                <tr>
                    <th scope="row">{ source }</th>
                    <td>{ now }</td>
                    <td>{ peak }</td>
                    <td>{ sparkline(line(past), line(values)) }</td>
                </tr>
            }
        };
        html! {
            <table>
                <caption>
                    <b>{ &metric.label }</b>
                    <small>
                        { for metric.kafka_name.split_inclusive(',').map(|part| html! { <>{ part }<wbr /></> }) }
                    </small>
                </caption>
                <tr>
                    { for ["Source", "Now", "Peak", "Over time"].map(|title| html! { <th scope="col">{ title }</th> }) }
                </tr>
                { for metric.sources.iter().map(row) }
            </table>
        }
    };
    html! { <div class="by-source">{ for metrics.metrics.iter().map(card) }</div> }
}

/// The time axis that all sparklines share, in microseconds.
#[derive(Clone, Copy)]
struct TimeAxis {
    start: f64,
    now: f64,
    end: f64,
}

fn row(metric: &Metric<'_>, time: TimeAxis) -> Html {
    let (bean, source, attribute) = &metric.name;
    html! {
        <tr key={format!("{bean} {attribute} {source}")}>
            <th scope="row" class="mono">{ bean }</th><td>{ source }</td><td>{ *attribute }</td>
            <td class="r">{ metric.now.map_or("–".into(), format_number) }</td><td>{ chart(metric, time) }</td>
        </tr>
    }
}

fn format_number(value: f64) -> String {
    if value.fract() == 0.0 { format!("{value:.0}") } else { format!("{value:.1}") }
}

/// Draws a step line for each sampled stretch. The part after the current moment is pale.
fn chart(metric: &Metric<'_>, TimeAxis { start, now, end }: TimeAxis) -> Html {
    let max_value =
        metric.history.iter().flat_map(|stretch| stretch.samples).map(|(_, value)| *value).fold(1.0, f64::max);
    let x = |at: f64| (at - start) / (end - start).max(1.0) * WIDTH;
    let y = |value: f64| HEIGHT - 2.0 - value / max_value * (HEIGHT - 4.0);
    let line = |samples: &[(f64, f64)], until: f64| {
        step_line_path(samples.iter().map(|(at, value)| (x(*at), y(*value))), x(until))
    };
    let (mut past, mut future) = (String::new(), String::new());
    for stretch in &metric.history {
        let (before, after) = stretch.samples.split_at(stretch.samples.partition_point(|(at, _)| *at <= now));
        past += &line(before, stretch.until.min(now));
        future += &line(after, stretch.until);
    }
    sparkline(past, future)
}

fn sparkline(past: String, future: String) -> Html {
    html! {
        <svg class="chart" width={WIDTH.to_string()} height={HEIGHT.to_string()} aria-hidden="true">
            if !future.is_empty() { <path class="rest" d={future} /> }
            if !past.is_empty() { <path d={past} /> }
        </svg>
    }
}

/// Returns the SVG path of a step line through `points` that continues to `right`. It's empty if there are no points.
pub(crate) fn step_line_path(points: impl Iterator<Item = (f64, f64)>, right: f64) -> String {
    let mut path = String::new();
    for (x, y) in points {
        path += &if path.is_empty() { format!("M{x:.1} {y:.1}") } else { format!("H{x:.1}V{y:.1}") };
    }
    if path.is_empty() { path } else { format!("{path}H{right:.1}") }
}
