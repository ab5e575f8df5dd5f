//! The live view's panels, and the bar with its clock and scrubber.

use super::connect::note;
use super::{Connection, Live, LiveMsg, button, click_callback, toggle};
use crate::base::SimTime;
use crate::base::format::{format_ago, format_clock, plural};
use crate::widgets::panels::metrics::by_source;
use crate::widgets::stage::guarantees::guarantee_item;
use crate::widgets::text::plain_prose;
use terrarium_model::live::Health;
use terrarium_model::scene::RealClient;
use terrarium_model::timeline::{Line, Weight};
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Tab {
    Clients,
    Metrics,
    Guarantees,
    Terminal,
    Log,
}

const TABS: [(Tab, &str); 5] = [
    (Tab::Clients, "Clients"),
    (Tab::Metrics, "Metrics"),
    (Tab::Guarantees, "Guarantees"),
    (Tab::Terminal, "Terminal"),
    (Tab::Log, "Event log"),
];

const COLUMNS: [&str; 8] =
    ["client.id", "Role", "Library", "Connected to", "Rate", "Committed lag", "Last error response", "Details"];

/// The scrubber's resolution, in microseconds.
const SCRUBBER_STEP_MICROS: u64 = 100_000;

impl Live {
    pub(super) fn bottom(&self, ctx: &Context<Self>) -> Html {
        let (shown, (start, end)) = (self.player.shown(), self.player.time_range());
        let panel = TABS.iter().find(|(tab, _)| Some(*tab) == self.tab).map(|(tab, name)| {
            let content = match tab {
                Tab::Clients => self.clients(ctx),
                Tab::Metrics => by_source(&self.player.metrics, shown.now),
                Tab::Guarantees => {
                    html! { <ul class="laws-list">{ for shown.scene.laws.iter().map(guarantee_item) }</ul> }
                }
                Tab::Terminal => self.terminal(ctx),
                Tab::Log => lines(&shown.log, true),
            };
            html! { <section class="live-panel" aria-label={*name} tabindex="0">{ content }</section> }
        });
        let permille = |at: u64| (at.clamp(start.0, end.0) - start.0) * 1_000 / (end.0 - start.0).max(1);
        let css_percent = |at: u64| format!("{}.{}%", permille(at) / 10, permille(at) % 10);
        let mut stops = String::new();
        for (at, health) in self.player.health_changes() {
            let color = match health {
                Health::Fine => "accent",
                Health::Rebalancing => "gold",
                Health::Degraded => "amber",
                Health::Offline => "bad",
            };
            stops += &format!(" {}, var(--{color}) 0", css_percent(at.0));
        }
        let (is_live, now) = (self.player.is_live(), shown.now as u64);
        let now = if is_live { end.0 } else { now };
        let oninput = ctx.link().callback(|event: InputEvent| {
            let input: HtmlInputElement = event.target_unchecked_into();
            // The end keeps moving, so its last position means the present.
            if input.value() == input.max() {
                LiveMsg::GoLive
            } else {
                LiveMsg::Seek(SimTime(input.value_as_number() as u64 * SCRUBBER_STEP_MICROS))
            }
        });
        let (mode, replay) = match (is_live, self.player.is_replaying()) {
            (_, true) => ("Slow motion", "Pause"),
            (false, _) => ("Recording", "Play in slow motion"),
            _ if self.connection == Connection::Open => ("Real time", "Replay in slow motion"),
            _ => ("Stopped", "Replay in slow motion"),
        };
        let steps = |us: u64| (us / SCRUBBER_STEP_MICROS).to_string();
        html! {
            <>
                { for panel }
                <section class="playbar" aria-label="Playback">
                    <span class="time"><b>{ format_clock(now) }</b><small>{ mode }</small></span>
                    <div class="scrubber">
                        <i style={format!("background: linear-gradient(90deg, var(--accent){stops})")}></i>
                        <input
                            type="range"
                            aria-label="Time"
                            aria-valuetext={format_clock(now)}
                            min={steps(start.0)}
                            max={steps(end.0)}
                            value={steps(now)}
                            {oninput}
                        />
                        <u style={format!("left: {}", css_percent(now))}></u>
                    </div>
                    { button("btn line", replay, click_callback(ctx, LiveMsg::Replay)) }
                    <div class="live-tabs">
                        { for TABS.iter().map(|(tab, name)| {
                            toggle(name, Some(*tab) == self.tab, click_callback(ctx, LiveMsg::Tab(*tab)))
                        }) }
                    </div>
                </section>
            </>
        }
    }

    fn clients(&self, ctx: &Context<Self>) -> Html {
        let (scene, now) = (&self.player.shown().scene, self.player.shown().now as u64);
        if scene.real.is_empty() {
            return note("No clients are connected.");
        }
        let row = |(host, client): (&u32, &RealClient)| {
            let name = scene.host_name(*host);
            let brokers: Vec<String> = client.brokers.iter().map(i32::to_string).collect();
            let has_rate = scene.producers.contains_key(&name) || scene.consumers.contains_key(&name);
            let noun = plural(brokers.len() as i64, "Broker", "Brokers");
            let error =
                client.error.as_ref().map(|(error, at)| format!("`{error}` {}", format_ago(SimTime(now).since(*at))));
            let cells = [
                Some(scene.real_role(*host)),
                Some(client.library.clone()).filter(|it| !it.is_empty()),
                brokers.first().map(|_| format!("{noun} {}", brokers.join(", "))),
                has_rate.then(|| client.rate()),
                scene.real_lag(*host).map(|lag| lag.to_string()),
                Some(error.unwrap_or_else(|| "None".into())),
            ];
            let cell = |text: Option<String>| {
                html! {
                    <td title={text.clone().map(|it| it.replace('`', ""))}>
                        { plain_prose(text.as_deref().unwrap_or("–")) }
                    </td>
                }
            };
            let is_expanded = self.expanded == Some(*host);
            let requests = client.requests.iter().map(|(api, count)| format!("{api} ×{count}"));
            html! {
                <>
                    <tr>
                        <th scope="row" title={client.client_id.to_string()}>{ &*name }</th>
                        { for cells.map(cell) }
                        <td>{ toggle("Requests", is_expanded, click_callback(ctx, LiveMsg::Requests(*host))) }</td>
                    </tr>
                    if is_expanded {
                        <tr>
                            <td colspan="8" class="requests">
                                { format!("From {}: ", client.client_id) }
                                { requests.collect::<Vec<_>>().join(", ") }
                            </td>
                        </tr>
                    }
                </>
            }
        };
        html! {
            <table class="grid">
                <thead><tr>{ for COLUMNS.map(|name| html! { <th>{ name }</th> }) }</tr></thead>
                <tbody>{ for scene.real.iter().map(row) }</tbody>
            </table>
        }
    }

    fn terminal(&self, ctx: &Context<Self>) -> Html {
        let onkeydown = ctx.link().batch_callback(|event: KeyboardEvent| {
            let input: HtmlInputElement = event.target_unchecked_into();
            let line = input.value();
            if event.ctrl_key() && event.key() == "c" && line.is_empty() {
                return Some(LiveMsg::Run("interrupt".into()));
            }
            (event.key() == "Enter" && !line.trim().is_empty()).then(|| {
                input.set_value("");
                LiveMsg::Run(line)
            })
        });
        html! {
            <div class="live-terminal">
                <input
                    {onkeydown}
                    disabled={self.connection != Connection::Open}
                    aria-label="Command"
                    spellcheck="false"
                    autocapitalize="off"
                    placeholder="Type a command, such as kafka-topics.sh --describe or run 10s"
                />
                { lines(&self.player.printed, false) }
            </div>
        }
    }
}

pub(super) fn is_error(line: &Line) -> bool {
    line.weight == Weight::Alarm
}

/// Renders a log, newest line first.
fn lines(log_lines: &[Line], has_times: bool) -> Html {
    let line = |line: &Line| {
        let class = ["routine", "notable", "alarm"][line.weight as usize];
        html! { <li {class}>if has_times { <time>{ format_clock(line.at.0) }</time> }{ &line.text }</li> }
    };
    html! { <ol class="log">{ for log_lines.iter().rev().map(line) }</ol> }
}
