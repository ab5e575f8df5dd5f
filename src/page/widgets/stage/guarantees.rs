//! The guarantees strip, which shows whether each checked guarantee holds, and the Jepsen-style check of the whole
//! history.

use crate::base::reports::{AnomalyExample, AnomalyGroup, HistoryAnalysis};
use crate::base::{SimTime, Sort};
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::dialog;
use crate::widgets::terms;
use crate::widgets::text::moment_button;
use terrarium_model::route::Dialog;
use terrarium_model::scene::{GuaranteeView, has_real_clients, is_unchecked};
use yew::prelude::*;

/// Renders the guarantees for the list of episodes, with the tools that check them.
pub(crate) fn summary(cluster: &Cluster) -> Html {
    let guarantees = sorted_guarantees(cluster);
    let is_broken = guarantees.iter().any(|guarantee| !guarantee.holds);
    let open = |dialog: Dialog| cluster.sender.callback(move |_: MouseEvent| Action::Open(dialog.clone()));
    html! {
        <section class="guarantees" aria-label="Guarantees">
            <details open={is_broken}>
                <summary class={is_broken.then_some("bad")}>{ status(&guarantees).1 }</summary>
                <ul class="laws-list">{ for guarantees.iter().map(guarantee_item) }</ul>
                { real_clients_note(cluster) }
            </details>
            <div class="button-row">
                <button class="btn line" onclick={open(Dialog::Explorer)} aria-haspopup="dialog">
                    { "Find what breaks it" }
                </button>
                <button class="btn line" onclick={open(Dialog::HistoryCheck)} aria-haspopup="dialog">
                    { "Check the history" }
                </button>
            </div>
        </section>
    }
}

/// Renders an embedded cluster's strip, which shows whether each guarantee holds.
pub(crate) fn strip(cluster: &Cluster) -> Html {
    let guarantees = sorted_guarantees(cluster);
    let list = cluster.session.branches();
    let branch = list.get(list.open).filter(|_| list.all.len() > 1).map(|branch| format!(" in {}", branch.name));
    let explore = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Explorer));
    let check_history = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::HistoryCheck));
    html! {
        <section class="laws" aria-label="Guarantees">
            <b>{ "Guarantees" }{ branch }</b>
            <ul tabindex="0" aria-label="Guarantees">{ for guarantees.iter().map(guarantee_item) }</ul>
            <button class="btn line explore" onclick={explore} aria-haspopup="dialog">{ "Find what breaks it" }</button>
            <button class="btn line judge" onclick={check_history} aria-haspopup="dialog">
                { "Check" }
                <span class="long">{ " the history" }</span>
            </button>
        </section>
    }
}

/// Returns the guarantees, broken ones first.
fn sorted_guarantees(cluster: &Cluster) -> Vec<GuaranteeView> {
    let mut guarantees = cluster.session.with_player(|p| p.scene().laws.clone()).unwrap_or_default();
    guarantees.order_by_key(|guarantee| guarantee.holds);
    guarantees
}

/// Returns an icon and a few words for the state of the guarantees.
fn status(guarantees: &[GuaranteeView]) -> (&'static str, String) {
    match guarantees.iter().filter(|guarantee| !guarantee.holds).count() {
        0 if guarantees.iter().any(is_unchecked) => ("check", "Checked guarantees hold".to_owned()),
        0 => ("check", format!("All {} guarantees hold", guarantees.len())),
        1 => ("x", "1 guarantee broken".to_owned()),
        n => ("x", format!("{n} guarantees broken")),
    }
}

/// Renders the number of broken guarantees, if there are any.
pub(crate) fn chip(cluster: &Cluster) -> Html {
    let guarantees = sorted_guarantees(cluster);
    if guarantees.iter().all(|guarantee| guarantee.holds) {
        return Html::default();
    }
    let (name, text) = status(&guarantees);
    let open = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Guarantees));
    html! {
        <button class="btn laws-chip broken" onclick={open} aria-haspopup="dialog" title={text.clone()}>
            { icon(name, 16) }<span>{ text }</span>
        </button>
    }
}

/// Renders the Guarantees dialog.
pub(crate) fn dialog(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let explore = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Explorer));
    let check_history = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::HistoryCheck));
    let close_click = close.reform(|_: MouseEvent| ());
    let body = html! {
        <>
            <p>
                { "Kafka can give these guarantees, but some of them take the right settings, such as acks=all. \
                   They’re checked after every event." }
            </p>
            <ul class="laws-list">{ for sorted_guarantees(cluster).iter().map(guarantee_item) }</ul>
            { real_clients_note(cluster) }
        </>
    };
    let buttons = html! {
        <>
            <button class="btn line" onclick={explore}>{ "Find what breaks it" }</button>
            <button class="btn line" onclick={check_history}>{ "Check the history" }</button>
            <button class="btn line first" onclick={close_click}>{ "Close" }</button>
        </>
    };
    dialog::frame("Guarantees", close, body, buttons)
}

fn real_clients_note(cluster: &Cluster) -> Html {
    if cluster.session.with_player(|player| has_real_clients(player.scene())) != Some(true) {
        return Html::default();
    }
    html! {
        <p class="q">
            { "Real clients’ writes are checked, but their reads aren’t, because brokers can’t see what a consumer \
               processes." }
        </p>
    }
}

pub(crate) fn guarantee_item(guarantee: &GuaranteeView) -> Html {
    let detail = guarantee.detail.clone().map(|detail| format!(": {detail}")).unwrap_or_default();
    let (class, symbol, status_class, status) = match guarantee.holds {
        true if is_unchecked(guarantee) => ("law unchecked", "minus", "q", " (not checked)"),
        true => ("law", "check", "vh", " holds"),
        false => ("law broken", "x", "", " (broken)"),
    };
    html! {
        <li {class} key={guarantee.name.clone()}>
            { icon(symbol, 14) }
            <span>
                { terms::guarantee_link(&guarantee.name, &guarantee.title) }<span class={status_class}>{ status }</span>
                if !guarantee.holds { { detail } }
            </span>
        </li>
    }
}

/// Renders the Jepsen-style check of what the clients sent and read.
pub(crate) fn history_check_dialog(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let body = match cluster.session.analysis() {
        None => html! { <p role="status">{ "Replaying the session from the start…" }</p> },
        Some(analysis) => html! { <>{ analysis_report(&cluster.sender, &analysis) }{ real_clients_note(cluster) }</> },
    };
    let close_click = close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line first" onclick={close_click}>{ "Close" }</button> };
    dialog::frame("Jepsen-style history check", close, body, buttons)
}

fn analysis_report(sender: &Sender, analysis: &HistoryAnalysis) -> Html {
    let verdict = if analysis.is_good() { "All of Kafka’s guarantees held." } else { "The history has anomalies." };
    let kind = |kind: &AnomalyGroup| {
        let allowed = kind.allowed();
        html! {
            <section class="sec" key={kind.name.clone()}>
                <h3 class={(!kind.is_allowed).then_some("bad")}>
                    { format!("{}: {}{allowed}", kind.name, kind.count) }
                </h3>
                <p class="q">{ &kind.meaning }</p>
                <ul>{ for kind.examples.iter().map(|analysis| anomaly(sender, analysis)) }</ul>
            </section>
        }
    };
    html! {
        <div class="judged">
            <p>
                { format!(
                    "Values acknowledged: {}. Values that simulated consumers read: {}. At the end, every partition \
                     was read from the beginning. ",
                    analysis.sent, analysis.read
                ) }
                <b>{ verdict }</b>
            </p>
            if let Some(us) = analysis.until_us {
                <p class="warn">{ format!("The history is long, so it was checked only up to {}.", SimTime(us)) }</p>
            }
            { for analysis.kinds.iter().map(kind) }
            if let Some(lag) = &analysis.worst_lag { <ul>{ anomaly(sender, lag) }</ul> }
            { for analysis.out_of_reach.iter().map(|key| {
                html! {
                    <p class="q">
                        { format!("{key} can’t be read right now, so there’s no way to tell whether it lost records.") }
                    </p>
                }
            }) }
        </div>
    }
}

/// Renders one anomaly, with links to the moments when its operations completed.
fn anomaly(sender: &Sender, example: &AnomalyExample) -> Html {
    let link = |us: &u64| {
        let at = SimTime(*us);
        let seek = sender.batch_callback(move |_: MouseEvent| vec![Action::Close, PlaybackAction::Seek(at).into()]);
        html! { <>{ " " }{ moment_button(at, 3, seek) }</> }
    };
    html! { <li>{ &example.text }{ for example.times_us.iter().map(link) }</li> }
}
