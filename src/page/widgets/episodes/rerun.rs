//! An episode next to its rerun: both bars on one scale, and the trade-off.

use super::waits::{self, Values};
use super::{EpisodeAction, Rerun, detail, diagram, protocols};
use crate::base::SimDuration;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::caption::render_caption;
use crate::widgets::text::plain_prose;
use terrarium_model::compare::Sides;
use terrarium_model::episode::{Outage, RerunResult};
use terrarium_model::route::Dialog;
use yew::prelude::*;

pub(super) fn rerun(cluster: &Cluster, rerun: &Rerun) -> Html {
    let Some(Ok(result)) = &rerun.result else { return summary(cluster, rerun) };
    if let Some(lanes) = rerun.protocols.as_ref().and_then(|it| protocols::comparison(cluster, it, &rerun.knob.value)) {
        return html! { <>{ lanes }{ trade_off(cluster, rerun) }</> };
    }

    let counterpart = detail::chosen_outage(cluster, &result.original).and_then(|it| result.counterpart(it));
    let steps =
        result.rerun.as_ref().zip(counterpart).map(|(view, it)| diagram::diagram(cluster, view.entry.key, &it.diagram));
    html! { <>{ summary(cluster, rerun) }{ trade_off(cluster, rerun) }{ steps }</> }
}

/// Renders the progress, the failure, or the headline with both bars.
pub(super) fn summary(cluster: &Cluster, rerun: &Rerun) -> Html {
    let back = cluster.sender.callback(|_| EpisodeAction::Keep(false));
    match &rerun.result {
        None => html! {
            <>
                <h2 class="rerun-tone" role="status">
                    { render_caption(&format!("Rerunning with *{}*…", rerun.value)) }
                </h2>
                <div class="both">
                    if let Some(outage) = &rerun.outage {
                        { bar_row(cluster, "Original", Some(outage), outage.length) }
                    }
                    <span>{ "Rerun" }</span><progress aria-label="Rerun"></progress>
                </div>
                <div class="button-row"><button class="btn line" onclick={back}>{ "Cancel" }</button></div>
            </>
        },
        Some(Err(reason)) => html! {
            <>
                <h2>{ format!("The rerun with {} failed.", rerun.value) }</h2>
                <p class="facts" role="alert">
                    { plain_prose(&format!("Reason: {}. The original is unchanged.", reason.trim_end_matches('.'))) }
                </p>
                <div class="button-row">
                    <button class="btn line" onclick={back}>{ "Back to the original" }</button>
                </div>
            </>
        },
        Some(Ok(result)) => comparison(cluster, result),
    }
}

fn comparison(cluster: &Cluster, result: &RerunResult) -> Html {
    let original = detail::chosen_outage(cluster, &result.original);
    let counterpart = original.and_then(|original| result.counterpart(original));
    let facts = result.mismatch.clone().unwrap_or_else(|| result.records_text());

    let remark = |outage: &Outage| format!("→ {}", length_text(result.counterpart(outage)));
    html! {
        <>
            <h2 class="rerun-tone">{ render_caption(&result.headline(original)) }</h2>
            <p class="facts">{ plain_prose(&facts) }</p>
            if result.mismatch.is_none() {
                { detail::tiles(cluster, &result.original, original, &remark) }
                { original.map(|original| bars(cluster, original, counterpart)) }
            }
        </>
    }
}

fn length_text(outage: Option<&Outage>) -> String {
    outage.map_or("none".into(), Outage::short_length_text)
}

fn bars(cluster: &Cluster, original: &Outage, rerun: Option<&Outage>) -> Html {
    let total = original.length.max(rerun.map(|it| it.length).unwrap_or_default());
    html! {
        <div class="both">
            { bar_row(cluster, "Original", Some(original), total) }
            { bar_row(cluster, "Rerun", rerun, total) }
        </div>
    }
}

fn bar_row(cluster: &Cluster, name: &'static str, outage: Option<&Outage>, total: SimDuration) -> Html {
    html! {
        <>
            <span>{ name }</span>
            <div>{ outage.map(|it| waits::bar(cluster, it, total, false)) }</div>
            <b>{ length_text(outage) }</b>
        </>
    }
}

pub(super) fn trade_off(cluster: &Cluster, rerun: &Rerun) -> Html {
    let (sender, knob) = (&cluster.sender, &rerun.knob);
    let original = knob.choices.iter().find(|choice| choice.what_if.is_none()).map_or(&knob.value, |it| &it.label);
    let sides = Sides::Branches([rerun.parent, rerun.branch.unwrap_or(rerun.parent)]);
    html! {
        <div class="trade-off">
            if rerun.protocols.is_none() {
                <div class="knob">
                    <Values
                        knob={knob.clone()}
                        choose={waits::try_callback(cluster, knob)}
                        value={rerun.value.clone()}
                    />
                </div>
            }
            if let Some(scope) = knob.scope() { <p>{ plain_prose(&scope) }</p> }
            <p><b>{ "Trade-off: " }</b>{ plain_prose(&terrarium_model::text::curl_apostrophes(knob.trade_off)) }</p>
            <div class="button-row">
                <button class="btn keep" onclick={sender.callback(|_| EpisodeAction::Keep(true))}>
                    { format!("Keep {}", rerun.value) }
                </button>
                <button class="btn line" onclick={sender.callback(|_| EpisodeAction::Keep(false))}>
                    { format!("Back to {original}") }
                </button>
                <button class="link" onclick={sender.callback(move |_| Action::Open(Dialog::Compare(sides)))}>
                    { "Watch side by side" }
                </button>
            </div>
        </div>
    }
}
