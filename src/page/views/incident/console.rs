//! The console: the alert, the charts, the logs, and the terminal.

use super::chart::{badge, chart};
use super::{Ctx, IncidentView, Msg, Pane, logs, presenting, terminal, toggle};
use crate::base::format::format_stopwatch;
use crate::browser::icons::icon;
use crate::widgets::links::playlist_bar;
use crate::widgets::rail::tools_button;
use crate::widgets::text::plain_prose;
use terrarium_model::incident::{AlertState, Console, Marker};
use terrarium_model::route::Dialog;
use yew::prelude::*;

pub(super) fn view(view: &IncidentView, ctx: &Ctx, console: &Console) -> Html {
    let (route, shell) = (&ctx.props().route, &ctx.props().shell);
    let (pane, current) = match view.pane {
        Pane::Chart(n) => ("charts", n),
        Pane::Logs => ("logs", 0),
        Pane::Terminal => ("terminal", 0),
    };
    let tab = |name, label, pane: Pane| control(ctx, name, label, Some(pane == view.pane), Msg::Show(pane));
    // On a projector, the Charts tab steps through the charts.
    let is_on_charts = pane == "charts";
    let next = Pane::Chart((current + usize::from(is_on_charts)) % console.charts.len());
    let label =
        if route.present { format!("Chart {} of {}", current + 1, console.charts.len()) } else { "Charts".into() };
    let charts = if route.present { &console.charts[current..=current] } else { &console.charts };
    let now = view.briefing.clock(view.briefing.paged_at + view.progress.attempt.elapsed);
    html! {
        <main class="incident firing" data-pane={pane}>
            <div class="incident-top">
                if !route.present { { playlist_bar(shell, route) } }
                { banner(view, ctx, console) }
            </div>
            <nav class="panes" aria-label="Panes">
                { control(ctx, "pulse", &label, Some(is_on_charts), Msg::Show(next)) }
                { tab("list", "Logs", Pane::Logs) }{ tab("term", "Terminal", Pane::Terminal) }
                if !route.present {
                    { control(ctx, "live", "Skip 1 min", None, Msg::Skip) }
                    { control(ctx, "help", "Hint", None, Msg::Dialog(Some(Dialog::Task))) }
                    { tools_button(shell) }
                }
            </nav>
            <section class="incident-charts" aria-label="Charts" tabindex="0">
                <header><h2>{ "Charts" }</h2><small>{ "Now: " }{ now }</small></header>
                <p>{ plain_prose(&view.briefing.background) }</p>
                <ol class="changes">{ for console.markers.iter().map(|marker| marker_item(view, marker)) }</ol>
                { for charts.iter().map(|it| chart(view, ctx, it, &console.markers)) }
                <small>{ icon("lock", 14) }{ " You’ll see inside the cluster in the postmortem." }</small>
            </section>
            { logs::view(view, ctx) }{ terminal::view(view, ctx, console) }{ presenting::controls(view, ctx) }
        </main>
    }
}

fn control(ctx: &Ctx, icon_name: &str, label: &str, is_pressed: Option<bool>, msg: Msg) -> Html {
    toggle(ctx, "btn line", is_pressed, html! { <>{ icon(icon_name, 16) }<span>{ label }</span></> }, msg)
}

fn marker_item(view: &IncidentView, marker: &Marker) -> Html {
    html! {
        <li>
            { badge(marker) }<time>{ view.briefing.clock(marker.at) }</time>
            if marker.note.is_empty() { <span title={marker.title.clone()}>{ plain_prose(&marker.title) }</span> }
            else { <details><summary>{ plain_prose(&marker.title) }</summary>{ plain_prose(&marker.note) }</details> }
        </li>
    }
}

/// The alert, the customer impact, and the clock.
pub(super) fn banner(view: &IncidentView, ctx: &Ctx, console: &Console) -> Html {
    let (briefing, is_live) = (&view.briefing, view.is_live());
    let (class, symbol, title, since) = match console.state {
        AlertState::Cleared if console.has_failing_writes => ("", "bell", "Writes are failing", "to clear the alert"),
        AlertState::Cleared => ("cleared", "check", &*briefing.resolved, "to clear the alert"),
        AlertState::Recovering(_) => ("recovering", "bell", &*briefing.title, "since the alert"),
        _ => ("", "bell", &*briefing.title, "since the alert"),
    };
    let figure = |label: &str, value: &str, is_rising: bool| {
        html! {
            <li class={is_rising.then_some("rising")}>
                <b>{ value }{ if is_rising { " ↑" } else { "" } }</b>{ " " }
                { label }
            </li>
        }
    };
    let (icon_name, label) = if view.is_paused { ("play", "Resume") } else { ("pause", "Pause") };
    html! {
        <header class={classes!("alert-banner", class)}>
            <div>
                <strong>{ icon(symbol, 16) }{ &console.status }</strong>
                <@{if is_live { "h1" } else { "h2" }}>{ plain_prose(title) }</@>
                if is_live { <p>{ plain_prose(&briefing.goal) }</p> }
                // The countdown changes too often to be announced.
                <p role="status">
                    <span class="vh">{ class }</span>
                    if view.is_unsaved { { "This browser can’t save your progress." } }
                </p>
            </div>
            <ul translate="no">
                {
                    for console
                        .impact
                        .iter()
                        .map(|(label, value, is_rising)| figure(label, value, *is_rising && is_live))
                }
                { figure(
                    if view.is_paused && is_live { "Paused" } else { since },
                    &format_stopwatch(view.progress.attempt.elapsed),
                    false,
                ) }
            </ul>
            if is_live {
                <div class="clock-buttons">
                    { control(ctx, icon_name, label, None, Msg::TogglePause) }
                    { control(ctx, "live", "Skip 1 minute", None, Msg::Skip) }
                </div>
            }
        </header>
    }
}
