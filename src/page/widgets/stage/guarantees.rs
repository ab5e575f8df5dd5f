//! The guarantees strip, which shows whether each checked guarantee holds, and the Jepsen-style check of the whole
//! history.

use crate::base::reports::{AnomalyExample, AnomalyGroup, Judgement};
use crate::base::{SimTime, Sort};
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::dialog;
use crate::widgets::terms;
use terrarium_model::route::Dialog;
use terrarium_model::scene::{LawView, has_real_clients};
use yew::prelude::*;

pub(crate) fn strip(cluster: &Cluster) -> Html {
    let laws = sorted(cluster);
    let list = cluster.session.branches();
    let branch = list.get(list.open).filter(|_| list.all.len() > 1).map(|branch| format!(" in {}", branch.name));
    let explore = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Explorer));
    let judge = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::HistoryCheck));
    html! {
        <section class="laws" aria-label="Guarantees">
            <b>{ "Guarantees" }{ branch }</b>
            <ul tabindex="0" aria-label="Guarantees">{ for laws.iter().map(law) }</ul>
            <button class="btn line explore" onclick={explore} aria-haspopup="dialog">{ "Find what breaks it" }</button>
            <button class="btn line judge" onclick={judge} aria-haspopup="dialog">{ "Check" }<span class="long">{ " the history" }</span></button>
        </section>
    }
}

/// Returns the guarantees, broken ones first.
fn sorted(cluster: &Cluster) -> Vec<LawView> {
    let mut laws = cluster.session.with(|p| p.scene().laws.clone()).unwrap_or_default();
    laws.order_by_key(|law| law.holds);
    laws
}

/// Renders a short summary of the guarantees, for layouts with no room for the strip.
pub(crate) fn chip(cluster: &Cluster) -> Html {
    let broken = sorted(cluster).iter().filter(|law| !law.holds).count();
    let (name, text) = match broken {
        0 => ("check", "Guarantees hold".to_owned()),
        1 => ("x", "1 guarantee broken".to_owned()),
        n => ("x", format!("{n} guarantees broken")),
    };
    let open = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Guarantees));
    html! {
        <button class={classes!("btn", "laws-chip", (broken > 0).then_some("broken"))} onclick={open} aria-haspopup="dialog" title={text.clone()}>
            { icon(name, 16) }<span>{ text }</span>
        </button>
    }
}

/// Renders the Guarantees dialog.
pub(crate) fn dialog(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let explore = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Explorer));
    let judge = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::HistoryCheck));
    let shut = close.reform(|_: MouseEvent| ());
    let body = html! {
        <>
            <p>{ "These are Kafka’s guarantees. They’re checked after every event." }</p>
            <ul class="laws-list">{ for sorted(cluster).iter().map(law) }</ul>
            { real_clients_note(cluster) }
        </>
    };
    let buttons = html! {
        <>
            <button class="btn line" onclick={explore}>{ "Find what breaks it" }</button>
            <button class="btn line" onclick={judge}>{ "Check the history" }</button>
            <button class="btn line first" onclick={shut}>{ "Close" }</button>
        </>
    };
    dialog::frame("Guarantees", close, body, buttons)
}

fn real_clients_note(cluster: &Cluster) -> Html {
    if cluster.session.with(|player| has_real_clients(player.scene())) != Some(true) {
        return Html::default();
    }
    html! { <p class="q">{ "Real clients’ writes are checked, but their reads aren’t, because brokers can’t see what a consumer processes." }</p> }
}

pub(crate) fn law(law: &LawView) -> Html {
    let detail = law.detail.clone().map(|detail| format!(": {detail}")).unwrap_or_default();
    let said = if law.holds { "holds" } else { "broken" };
    html! {
        <li class={classes!("law", (!law.holds).then_some("broken"))} key={law.name.clone()}>
            { icon(if law.holds { "check" } else { "x" }, 14) }
            <span>{ terms::law(&law.name, &law.title) }</span><span class="vh">{ format!(" {said}") }</span>
            if !law.holds { <span>{ detail }</span> }
        </li>
    }
}

/// Renders the Jepsen-style check of what the clients sent and read.
pub(crate) fn judgement(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let body = match cluster.session.judgement() {
        None => html! { <p role="status">{ "Replaying the session from the start…" }</p> },
        Some(judgement) => html! { <>{ judged(&cluster.sender, &judgement) }{ real_clients_note(cluster) }</> },
    };
    let shut = close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line first" onclick={shut}>{ "Close" }</button> };
    dialog::frame("Jepsen-style history check", close, body, buttons)
}

fn judged(sender: &Sender, it: &Judgement) -> Html {
    let promised = if it.is_good() { "All of Kafka’s guarantees held." } else { "The history has anomalies." };
    let kind = |kind: &AnomalyGroup| {
        let allowed = kind.allowed();
        html! {
            <section class="sec" key={kind.name.clone()}>
                <h3 class={(!kind.is_allowed).then_some("bad")}>{ format!("{}: {}{allowed}", kind.name, kind.count) }</h3>
                <p class="q">{ &kind.meaning }</p>
                <ul>{ for kind.examples.iter().map(|it| anomaly(sender, it)) }</ul>
            </section>
        }
    };
    html! {
        <div class="judged">
            <p>{ format!("Values acknowledged: {}. Values returned by polls: {}. At the end, every partition was read \
             from the beginning. ", it.sent, it.read) }
                <b>{ promised }</b></p>
            if let Some(us) = it.until_us { <p class="warn">{ format!("The history is long, so it was checked only up to {}.", SimTime(us)) }</p> }
            { for it.kinds.iter().map(kind) }
            if let Some(lag) = &it.worst_lag { <ul>{ anomaly(sender, lag) }</ul> }
            { for it.out_of_reach.iter().map(|key| html! { <p class="q">{ format!("{key} can’t be read right now, so there’s no way to tell whether it lost records.") }</p> }) }
        </div>
    }
}

/// Renders one anomaly, with links to the moments when its operations completed.
fn anomaly(sender: &Sender, it: &AnomalyExample) -> Html {
    let link = |us: &u64| {
        let at = SimTime(*us);
        let go = sender.batch_callback(move |_: MouseEvent| vec![Action::Close, PlaybackAction::Seek(at).into()]);
        html! { <>{ " " }<button class="link mono" onclick={go} title="Go to this moment">{ format!("{:.3} s", at.0 as f64 / 1e6) }</button></> }
    };
    html! { <li>{ &it.text }{ for it.times_us.iter().map(link) }</li> }
}
