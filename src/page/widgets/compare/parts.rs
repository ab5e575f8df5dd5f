//! The lower half of a comparison: the list of differences, and the timeline with the shared playhead.

use super::{Compare, CompareMsg};
use crate::base::SimTime;
use crate::base::format::format_seconds;
use crate::browser::icons::icon;
use crate::widgets::cluster::parts::memoized;
use crate::widgets::dialog::add_form::input_value;
use crate::widgets::panels::timeline::{icon_and_shape, position_style, span_style};
use crate::widgets::text::plain_prose;
use gloo::utils::document;
use std::cell::RefCell;
use terrarium_model::compare::{Contrast, PairPlayer, PairSpeed};
use terrarium_model::timeline::MarkGroup;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Roughly how much of the window's width the timeline doesn't use, in CSS pixels.
const TIMELINE_MARGIN: f64 = 140.0;

/// Markup that's cached between frames.
#[derive(Default)]
pub(super) struct CachedMarkup {
    version: u64,
    lanes: Html,
    subject_menu: Html,
    /// The rendered differences, and which one was current at the time.
    rows: RefCell<Option<(Option<usize>, Html)>>,
}

impl CachedMarkup {
    /// Builds the next version.
    pub(super) fn next_version(&self, ctx: &Context<Compare>, pair: &PairPlayer) -> Self {
        let width = (ctx.props().settings.size.0 - TIMELINE_MARGIN).max(240.0);
        let ruler = pair
            .comparison
            .ruler(width)
            .into_iter()
            .map(|(x, label)| html! { <span style={position_style(x)}>{ label }</span> });
        let lanes = html! {
            <>
                { lane(ctx, pair, 0, width) }
                { lane(ctx, pair, 1, width) }
                <div class="ruler" aria-hidden="true">{ for ruler }</div>
            </>
        };
        Self { version: self.version + 1, lanes, subject_menu: subject_menu(ctx, pair), rows: RefCell::default() }
    }

    /// Renders the differences. Each one links to its moment.
    pub(super) fn differences(&self, ctx: &Context<Compare>, pair: &PairPlayer) -> Html {
        let (comparison, current) = (&pair.comparison, pair.current());
        if comparison.contrasts.is_empty() {
            return html! {
                <p class="no-contrast">{ "Leaders, ISRs, and groups change the same way on both sides." }</p>
            };
        }
        let row = |(n, row): (usize, &Contrast)| {
            let moment = row.at;
            let side = |n: usize| {
                let text = if row.sides[n].is_empty() { "–" } else { &row.sides[n] };
                html! {
                    <span class={["left", "right"][n]}>
                        <span class="vh">{ format!(" {}: ", comparison.sides[n].name) }</span>
                        { plain_prose(text) }
                    </span>
                }
            };
            html! {
                <li>
                    <button
                        aria-current={(current == Some(n)).then_some("time")}
                        onclick={ctx.link().callback(move |_| CompareMsg::Seek(moment))}
                    >
                        <span class="both">
                            <b class="mono">{ format_seconds(moment.0, 1) }</b>{ " " }
                            { plain_prose(&row.both) }
                        </span>
                        { side(0) }{ side(1) }
                    </button>
                </li>
            }
        };
        let mut rows = self.rows.borrow_mut();
        rows.take_if(|(rendered_for, _)| *rendered_for != current);
        let (_, rows) =
            rows.get_or_insert_with(|| (current, comparison.contrasts.iter().enumerate().map(row).collect()));
        let version = self.version << 32 | current.map_or(0, |n| n as u64 + 1);
        html! { <ol class="contrasts" aria-label="Differences">{ memoized(version, rows) }</ol> }
    }

    /// Renders the buttons, the clock, and the timeline.
    pub(super) fn playback(&self, ctx: &Context<Compare>, pair: &PairPlayer) -> Html {
        let (comparison, now) = (&pair.comparison, pair.now());
        let button = |name, label: &'static str, key, action: fn() -> CompareMsg| {
            let class = classes!("tbtn", (key == "Space").then_some("main"));
            html! {
                <button
                    {class}
                    aria-label={label}
                    title={format!("{label} ({key})")}
                    onclick={ctx.link().callback(move |_| action())}
                >
                    { icon(name, 20) }
                </button>
            }
        };
        let speed = |(speed, label): (PairSpeed, &'static str)| {
            html! {
                <button
                    aria-pressed={(speed == pair.speed).to_string()}
                    onclick={ctx.link().callback(move |_| CompareMsg::Speed(speed))}
                >
                    { label }
                </button>
            }
        };
        let speeds = [(PairSpeed::Messages, "Slow"), (PairSpeed::RealTime, "Real time"), (PairSpeed::Story, "Auto")];
        let (name, label) = if pair.playing() { ("pause", "Pause") } else { ("play", "Play") };
        let (from, span) = (comparison.from.0, comparison.end.since(comparison.from).0);
        let oninput = ctx.link().batch_callback(move |event: InputEvent| {
            Some(CompareMsg::Seek(SimTime(from + span * input_value(event.target()).parse::<u64>().ok()? / 1_000)))
        });
        html! {
            <section class="both-times" aria-label="Playback">
                <div class="controls">
                    { button("restart", "Go to the start", "Home", || CompareMsg::Seek(SimTime::ZERO)) }
                    { button("first", "Previous difference", "←", || CompareMsg::SeekDifference(false)) }
                    { button(name, label, "Space", || CompareMsg::Toggle) }
                    { button("live", "Next difference", "→", || CompareMsg::SeekDifference(true)) }
                    <span class="clock" role="timer" translate="no" aria-live="off">
                        { format!("{:.1}", now / 1e6) }
                        <small>{ " s" }</small>
                    </span>
                    <div class="seg" role="group" aria-label="Speed">{ for speeds.map(speed) }</div>
                    { memoized(self.version, &self.subject_menu) }
                </div>
                <div class="two-lanes">
                    <input
                        type="range"
                        min="0"
                        max="1000"
                        value={format!("{:.0}", comparison.place(now) * 1e3)}
                        {oninput}
                        aria-label="Time"
                        aria-valuetext={format!("{:.1} seconds", now / 1e6)}
                    />
                    { memoized(self.version, &self.lanes) }
                    <i class="playhead" style={position_style(comparison.place(now))}></i>
                </div>
            </section>
        }
    }
}

fn lane(ctx: &Context<Compare>, pair: &PairPlayer, n: usize, width: f64) -> Html {
    let (comparison, lane) = (&pair.comparison, pair.lane(n, width));
    let mark = |group: &MarkGroup| {
        let ((name, class), moment) = (icon_and_shape(group.kind), group.at);
        let title = format!("{}, {}: {}", comparison.sides[n].name, format_seconds(moment.0, 1), group.text);
        let onclick = ctx.link().callback(move |_| CompareMsg::Seek(moment));
        html! {
            <button
                class={classes!("knot", class)}
                style={position_style(group.x)}
                {onclick}
                aria-label={title.clone()}
                {title}
            >
                { icon(name, 12) }
            </button>
        }
    };
    let outage = |(from, to): &(f64, f64)| {
        html! { <span style={span_style(*from, *to)}>if (to - from) * width > 110.0 { <b>{ "no writes" }</b> }</span> }
    };
    let (from, to) = (
        if n == 0 { 0.0 } else { comparison.place(comparison.fork.0 as f64) },
        comparison.place(comparison.sides[n].end.0 as f64),
    );
    html! {
        <div class={classes!("one-lane", (n == 1).then_some("forked"))}>
            <b title={comparison.sides[n].name.clone()}>{ &comparison.sides[n].name }</b>
            <i style={span_style(from, to)}></i>
            <div class="written" aria-hidden="true">
                { for lane.writes.iter().map(|x| html! { <i style={position_style(*x)}></i> }) }
                { for lane.outages.iter().map(outage) }
            </div>
            { for lane.marks.iter().map(mark) }
        </div>
    }
}

/// Renders the menu that selects what both sides show.
fn subject_menu(ctx: &Context<Compare>, pair: &PairPlayer) -> Html {
    let named = pair.subjects().into_iter().map(|(name, subject)| (name, Some(subject)));
    let choices: Vec<_> = [("Whole cluster".to_owned(), None)].into_iter().chain(named).collect();
    let options: Html = choices
        .iter()
        .map(|(name, subject)| html! { <option selected={*subject == pair.comparison.subject}>{ name }</option> })
        .collect();
    let onchange = ctx.link().batch_callback(move |event: Event| {
        let chosen = input_value(event.target());
        choices.iter().find(|(name, _)| *name == chosen).map(|(_, subject)| CompareMsg::ShowSubject(subject.clone()))
    });
    html! { <select aria-label="What to show" {onchange}>{ options }</select> }
}

/// Scrolls a difference into view, along with the previous one. Returns `None` if it hasn't been rendered yet.
pub(super) fn scroll_into_view(index: usize) -> Option<()> {
    let row = |n: usize| {
        document().query_selector(&format!(".contrasts li:nth-child({n})")).ok()??.dyn_into::<HtmlElement>().ok()
    };
    let (target, previous) = (row(index + 1)?, row(index.max(1))?);
    let list = target.parent_element()?;
    let min_scroll_top = target.offset_top() + target.offset_height() - list.client_height();
    if !(min_scroll_top..=target.offset_top()).contains(&list.scroll_top()) {
        list.set_scroll_top(previous.offset_top().max(min_scroll_top));
    }
    Some(())
}
