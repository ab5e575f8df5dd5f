//! A chart of each partition's lag in a group.

use super::groups::selected_group;
use super::metrics::step_line_path;
use crate::base::format::format_seconds;
use crate::base::{Sort, TopicPartition};
use crate::widgets::cluster::Cluster;
use crate::widgets::terms::{link_terms, term_link};
use terrarium_model::metrics::LagSample;
use terrarium_model::playback::Player;
use terrarium_model::scene::GroupView;
use yew::prelude::*;

/// The maximum number of charts. The partitions with the most lag get them.
const MAX_CHARTS: usize = 12;

const WIDTH: f64 = 190.0;

const HEIGHT: f64 = 88.0;

pub(super) fn lag(cluster: &Cluster) -> Option<Html> {
    let group = selected_group(cluster)?;
    cluster.session.with_player(|player| {
        let charts = charts(cluster, player, &group, player.scene().groups.get(&group)?);
        let choice = super::groups::group_choice(cluster, player.scene(), &group);
        Some(html! {
            <section class="groups lag">
                <div class="bar"><h3>{ "Lag by partition" }</h3>{ choice }</div>
                { charts }
            </section>
        })
    })?
}

fn charts(cluster: &Cluster, player: &Player, group: &str, view: &GroupView) -> Html {
    let scene = player.scene();
    let mut lags: Vec<(TopicPartition, Option<i64>)> =
        view.committed.iter().map(|(tp, at)| (tp.clone(), scene.lag_of(view, tp, *at))).collect();
    lags.order_by_key(|(tp, lag)| (-lag.unwrap_or(0), tp.clone()));
    lags.truncate(MAX_CHARTS);
    lags.order();
    if lags.is_empty() {
        let activity = if view.is_share() { "fetched any records" } else { "committed any offsets" };
        return html! { <p class="q">{ format!("The group hasn’t {activity} yet.") }</p> };
    }
    let history =
        cluster.session.lag_history(group, lags.iter().map(|(tp, _)| tp.clone()).collect()).unwrap_or_default();
    let figure = |(tp, lag): &(TopicPartition, Option<i64>)| {
        let lag = lag.map_or("unknown".into(), |lag| lag.to_string());
        let class = format!("part p{}", tp.partition.rem_euclid(8));
        html! {
            <figure key={tp.to_string()}>
                <figcaption>
                    <span {class}>{ format!("P{}", tp.partition) }</span>
                    { format!(" {} lag {lag}", tp.topic) }
                </figcaption>
                { chart(&history.merged(tp, player.gauges().lags().of(group, tp)), player.now(), player.end()) }
            </figure>
        }
    };
    html! {
        <>
            <div class="charts">{ for lags.iter().map(figure) }</div>
            <p class="q">
                <span class="hwline"></span>{ " " }
                { link_terms("high watermark") }{ " " }
                <span class="coline"></span>{ " " }
                {
                    if view.is_share() {
                        term_link("share group", "finished")
                    } else {
                        term_link("committed offset", "committed")
                    }
                }
                { ". The band between them is the lag, in records. Time that you skip has fewer samples." }
            </p>
        </>
    }
}

/// Draws two step lines and the band between them, up to the current moment.
fn chart(history: &[LagSample], now: f64, end: f64) -> Html {
    let shown = || history.iter().filter(|sample| sample.at <= now);
    let (Some(first), Some(last)) = (shown().next(), shown().next_back()) else {
        return html! { <p class="q">{ "No data yet." }</p> };
    };
    let (low, high) = (shown().map(|s| s.committed.min(s.end)).min(), shown().map(|s| s.end).max());
    let (low, high) = (low.unwrap_or(0), high.unwrap_or(0).max(low.unwrap_or(0) + 1));
    let span = (end.max(last.at) - first.at).max(1.0);
    let x = |at: f64| 34.0 + (at - first.at) / span * (WIDTH - 38.0);
    let y = |value: i64| HEIGHT - 16.0 - (value - low) as f64 / (high - low) as f64 * (HEIGHT - 24.0);
    let ends = step_line_path(shown().map(|s| (x(s.at), y(s.end))), x(now));
    let committed = step_line_path(shown().map(|s| (x(s.at), y(s.committed))), x(now));
    let return_path: String = shown().rev().map(|s| format!("V{:.1}H{:.1}", y(s.committed), x(s.at))).collect();
    let band = format!("{ends}{return_path}Z");
    let label = |value: i64, y: f64| html! { <text x="30" y={format!("{y:.1}")} text-anchor="end">{ value }</text> };
    let time = |at: f64, x: f64, anchor: &'static str| {
        html! {
            <text x={format!("{x:.1}")} y={HEIGHT.to_string()} text-anchor={anchor}>
                { format_seconds(at as u64, 0) }
            </text>
        }
    };
    html! {
        <svg class="lagchart" width={WIDTH.to_string()} height={HEIGHT.to_string()} aria-hidden="true">
            <path class="band" d={band} />
            <path class="hw" d={ends} />
            <path class="committed" d={committed} />
            { label(high, y(high) + 4.0) }{ label(low, y(low) + 4.0) }
            { time(first.at, 34.0, "start") }{ time(end.max(last.at), WIDTH - 2.0, "end") }
        </svg>
    }
}
