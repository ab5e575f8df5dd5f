//! A set of charts that share a cursor. The Metrics tab and the experiments both use it.

use crate::base::SimTime;
use crate::base::reports::{RunMetrics, Unit};
use std::rc::Rc;
use terrarium_model::metrics::{Axes, Chart};
use terrarium_model::picture::Color;
use yew::prelude::*;

/// A chart's minimum width before the columns wrap.
const MIN_CHART_WIDTH: f64 = 200.0;

/// The space between columns.
const GAP: f64 = 16.0;

#[derive(Clone, PartialEq)]
pub(crate) struct Plot {
    pub(crate) axes: Axes,
    pub(crate) runs: Rc<Vec<RunMetrics>>,
    /// The index of the run to draw as a line.
    pub(crate) line_run: usize,
    pub(crate) color: Color,
}

pub(crate) struct Column {
    pub(crate) header: Html,
    pub(crate) plots: Vec<Plot>,
}

#[derive(Properties)]
pub(crate) struct Props {
    pub(crate) columns: Vec<Column>,
    /// The width of all columns together, and the height of one chart.
    pub(crate) width: f64,
    pub(crate) height: f64,
    /// The playhead, and what to call when the user clicks another time.
    #[prop_or_default]
    pub(crate) playback: Option<(SimTime, Callback<SimTime>)>,
}

impl PartialEq for Props {
    /// The drawings are cached, so rendering is cheaper than comparing.
    fn eq(&self, _: &Self) -> bool {
        false
    }
}

#[derive(Default)]
pub(crate) struct Charts {
    /// The time under the pointer.
    hovered: Option<SimTime>,
    /// The drawings from the last render, each with what it was drawn from.
    cache: std::cell::RefCell<Vec<((Plot, f64), Html)>>,
}

impl Component for Charts {
    type Message = Option<SimTime>;
    type Properties = Props;

    fn create(_: &Context<Self>) -> Self {
        Self::default()
    }

    fn update(&mut self, _: &Context<Self>, hovered: Option<SimTime>) -> bool {
        self.hovered = hovered;
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { columns, width, height, playback } = ctx.props();
        let column_count = ((width + GAP) / (MIN_CHART_WIDTH + GAP)).floor().min(columns.len().min(4) as f64).max(1.0);
        let width = ((width + GAP) / column_count - GAP).floor();
        let (cursor, cached) = (self.hovered.or(playback.as_ref().map(|(now, _)| *now)), self.cache.take());
        let figure = |plot: &Plot| {
            let (axes, run, key) = (plot.axes, plot.runs.get(plot.line_run), (plot.clone(), width));
            let svg = cached
                .iter()
                .find(|(cached_key, _)| *cached_key == key)
                .map(|(_, svg)| svg.clone())
                .unwrap_or_else(|| {
                    let chart = Chart { axes, run, all_runs: &plot.runs.iter().collect::<Vec<_>>(), color: plot.color };
                    Html::from_html_unchecked(chart.svg(width, *height).into())
                });
            self.cache.borrow_mut().push((key, svg.clone()));
            let time = move |event: &MouseEvent| axes.time_at(event.offset_x().into(), width);
            let onmousemove = ctx.link().callback(move |event| Some(time(&event)));
            let onclick = playback.as_ref().map(|(_, seek)| seek.reform(move |event| time(&event)));
            let value = cursor.map(|at| {
                let value = run.and_then(|run| run.value_at(axes.series, at));
                let value = value.map_or("–".into(), |value| axes.series.quantity().unit.format(value));
                if self.hovered.is_some() { format!("{value} at {}", Unit::Time.format(at.0)) } else { value }
            });
            html! {
                <figure>
                    <figcaption><span>{ axes.title() }</span><b>{ value }</b></figcaption>
                    <div
                        role="img"
                        aria-label={axes.title()}
                        {onmousemove}
                        {onclick}
                        onmouseleave={ctx.link().callback(|_| None)}
                    >
                        { svg }
                        if let Some(at) = cursor { <i style={format!("left: {:.0}px", axes.x(at, width))} /> }
                    </div>
                </figure>
            }
        };
        let column =
            |column: &Column| html! { <div>{ column.header.clone() }{ for column.plots.iter().map(figure) }</div> };
        let style = format!("grid-template-columns: repeat({column_count}, {width}px)");
        html! { <div class="plots" {style}>{ for columns.iter().map(column) }</div> }
    }
}
