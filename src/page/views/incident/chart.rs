//! A chart with its markers. The lines stretch to fit, so the text is HTML on top of them.

use super::logs::LogsAction;
use super::{Ctx, IncidentView, Msg};
use crate::widgets::text::plain_prose;
use terrarium_model::incident::{Chart, ChartLine, Marker, MarkerKind};
use web_sys::Element;
use yew::prelude::*;

/// The width of a badge in the narrowest chart, in thousandths.
const BADGE_WIDTH: u32 = 55;

pub(super) fn badge(marker: &Marker) -> Html {
    let (class, text) = match marker.kind {
        MarkerKind::Deploy => ("marker deploy", "D".into()),
        MarkerKind::Change => ("marker deploy", "C".into()),
        MarkerKind::Trigger => ("marker trigger", "T".into()),
        MarkerKind::Page => ("marker paged", "!".into()),
        MarkerKind::Action(n) => ("marker", n.to_string()),
        MarkerKind::Cleared => ("marker cleared", "✓".into()),
    };
    html! { <i {class} aria-hidden="true">{ text }</i> }
}

/// Places `content` a number of thousandths from the plot's left or top edge.
fn positioned(class: &'static str, edge: &str, thousandths: u32, content: Html) -> Html {
    html! { <span {class} style={format!("{edge}: {}.{}%", thousandths / 10, thousandths % 10)}>{ content }</span> }
}

pub(super) fn chart(view: &IncidentView, ctx: &Ctx, chart: &Chart, markers: &[Marker]) -> Html {
    let end = chart.end;
    let onclick = ctx.link().callback(move |event: MouseEvent| {
        let width = event.target_unchecked_into::<Element>().client_width().max(1) as u32;
        Msg::Logs(LogsAction::Jump(event.offset_x().max(0) as u32 * end / width))
    });
    let mut labels = vec![positioned("level", "top", 1_000, "0".into())];
    labels.extend(
        chart.ticks.iter().zip([0, 500]).map(|(text, top)| positioned("level", "top", top, text.as_str().into())),
    );
    labels.extend(chart.threshold.map(|top| positioned("threshold", "top", top, "Alert".into())));
    let first_minute = (60 - view.briefing.start_of_day % 60) % 60;
    for at in (first_minute..end * 19 / 20).step_by(end.div_ceil(240) as usize * 60) {
        labels.push(positioned("minute", "left", at * 1_000 / end, view.briefing.clock(at)[..5].into()));
    }
    // A badge that would cover the previous one goes below it.
    let mut free_from = [0; 4];
    for marker in markers {
        let x = marker.at * 1_000 / end;
        let row = free_from.iter().position(|free| *free <= x).unwrap_or(0);
        free_from[row] = x + BADGE_WIDTH;
        labels.push(positioned("moment", &format!("--row: {row}; left"), x, badge(marker)));
    }
    let latest = |line: &ChartLine| html! { <span><b>{ &line.latest }</b>{ " " }{ plain_prose(&line.label) }</span> };
    html! {
        <figure class={classes!("dashboard", chart.threshold.map(|_| "alerting"))}>
            <figcaption>
                <strong>{ plain_prose(&chart.title) }</strong>
                { for chart.lines.iter().map(latest) }
            </figcaption>
            <div aria-hidden="true" {onclick}>
                { labels }
                <svg viewBox="0 0 1000 1000" preserveAspectRatio="none">
                    { for chart.lines.iter().map(|line| html! { <path d={line.path.clone()} /> }) }
                </svg>
            </div>
        </figure>
    }
}
