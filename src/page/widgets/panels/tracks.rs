//! The first page of the Charts tab: metrics and lanes on one time axis.

use super::timeline::{self, position_style, span_style};
use super::{branches, lag, metrics};
use crate::base::SimTime;
use crate::base::reports::{RunMetrics, Series};
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::caption::tone_class;
use terrarium_model::episode::EpisodeEntry;
use terrarium_model::metrics::{TRACK_SIZE, Track};
use terrarium_model::scene::Tone;
use terrarium_model::timeline::ZoomedTimeline;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

pub(super) fn tracks(cluster: &Cluster) -> Html {
    let (layout, runs) = (timeline::compute_layout(cluster), cluster.session.metrics());
    let layout = layout.as_ref();
    let charts = runs.as_ref().zip(layout).map(|(runs, (view, ..))| {
        let shown =
            metrics::measured_series(cluster, &runs[0]).into_iter().filter(|it| cluster.panels.charts[*it as usize]);
        shown.map(|series| track(cluster, &runs[0], series, view)).collect::<Html>()
    });
    html! {
        <>
            { timeline::timeline_scrubber(cluster, layout) }
            { branches::lines(cluster, layout) }
            <div>{ charts }</div>
            { timeline::lanes(layout, &cluster.episode_list()) }
            { lag::lag(cluster) }
        </>
    }
}

/// Renders the menu that zooms in on the open episode, if there is one.
pub(super) fn period_menu(cluster: &Cluster) -> Option<Html> {
    cluster.open_episode_period()?;
    let is_zoomed = cluster.panels.charts_only_episode;
    let onchange = cluster.sender.callback(|event: Event| {
        Action::ZoomCharts(event.target_unchecked_into::<HtmlSelectElement>().selected_index() == 1)
    });
    Some(html! {
        <div class="crumbs">
            <select aria-label="Period" {onchange}>
                <option selected={!is_zoomed}>{ "Whole run" }</option>
                <option selected={is_zoomed}>{ "This episode" }</option>
            </select>
        </div>
    })
}

/// Renders the menu of the charts that aren't shown.
pub(super) fn chart_menu(cluster: &Cluster) -> Option<Html> {
    let mut hidden = metrics::measured_series(cluster, &cluster.session.metrics()?[0]);
    hidden.retain(|series| !cluster.panels.charts[*series as usize]);
    let options = Vec::from_iter(
        hidden.iter().map(|it| html! { <option key={it.quantity().name}>{ it.quantity().label }</option> }),
    );

    let onchange = cluster.sender.batch_callback(move |event: Event| {
        let menu = event.target_unchecked_into::<HtmlSelectElement>();
        let series = hidden.get((menu.selected_index() as usize).checked_sub(1)?).copied();
        menu.set_selected_index(0);
        series.map(Action::ToggleChart)
    });
    Some(html! {
        <select aria-label="Add a chart" {onchange}>
            <option key="" selected=true>{ "Add a chart" }</option>
            { for options }
        </select>
    })
}

fn track(cluster: &Cluster, run: &RunMetrics, series: Series, view: &ZoomedTimeline) -> Html {
    let (Track { path, peak }, quantity) =
        (Track::new(run, series, (view.start, view.timeline.end)), series.quantity());
    let now = cluster.session.playhead();
    let value = run.value_at(series, SimTime(now as u64)).map_or("–".into(), |value| quantity.unit.format(value));

    let episodes = cluster.episode_list();
    let shade = |entry: &EpisodeEntry| {
        let style = span_style(view.position(entry.key.start.0 as f64), view.position(entry.end.0 as f64));
        html! { <i class={tone_class(entry.tone)} {style}></i> }
    };
    let remove = cluster.sender.callback(move |_| Action::ToggleChart(series));
    html! {
        <figure class="track" key={quantity.name}>
            <figcaption>
                <span>{ quantity.label }</span><b>{ value }</b>
                <button class="tbtn" onclick={remove} aria-label={format!("Remove the chart: {}", quantity.label)}>
                    { icon("x", 12) }
                </button>
            </figcaption>
            <p class="lab" aria-hidden="true"><span>{ quantity.unit.format(peak) }</span><span>{ "0" }</span></p>
            <div aria-hidden="true">
                { for episodes.entries.iter().filter(|entry| entry.tone != Tone::Plain).map(shade) }
                <svg viewBox={format!("0 0 {TRACK_SIZE} {TRACK_SIZE}")} preserveAspectRatio="none">
                    <path d={path} />
                </svg>
                <u style={position_style(view.position(now))}></u>
            </div>
        </figure>
    }
}
