//! The timeline: a scrubber for the whole session, markers for notable events, and a lane for each partition.

use crate::base::format::format_seconds;
use crate::base::{SimTime, TopicPartition};
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster, Sender};
use terrarium_model::episode::EpisodeList;
use terrarium_model::playback::{Piece, Player};
use terrarium_model::scene::Health;
use terrarium_model::timeline::{
    Lane, MarkGroup, MarkKind, MemberLane, MemberSpan, Span, ZoomedTimeline, timeline, zoomed_timeline,
};
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The width of the labels to the left of the tracks, in CSS pixels.
const LABEL_WIDTH: f64 = 104.0;

/// An episode's charts start this much earlier, to show what it changed.
const LEAD_IN_US: f64 = 2e6;

/// The timeline, with the positions of the playhead and the end of the history as fractions of its width.
pub(crate) type TimelineLayout = (ZoomedTimeline, f64, f64);

/// Lays out the timeline for the page's width.
pub(crate) fn compute_layout(cluster: &Cluster) -> Option<TimelineLayout> {
    let width = (cluster.canvas.drawer_width() - LABEL_WIDTH).max(200.0);
    let longest = cluster.session.branches().all.iter().map(|branch| branch.end.0).max().unwrap_or(0) as f64;
    let episode = cluster.open_episode_period().filter(|_| cluster.panels.charts_only_episode);
    let make = |player: &Player| {
        let view = match episode {
            Some((start, end)) => {
                let period = ((start.0 as f64 - LEAD_IN_US).max(0.0), player.end().min(end.0 as f64));
                zoomed_timeline(player.timeline(), player.scene(), period, width)
            }
            None => {
                let timeline = timeline(player.timeline(), player.scene(), player.end().max(longest), width);
                ZoomedTimeline { start: 0.0, timeline }
            }
        };
        let (now, history_end) = (view.position(player.now()), view.position(player.end()));
        (view, now, history_end)
    };
    cluster.session.with_player(make)
}

/// Renders the scrubber, with the markers above it and a ruler below. Dragging it scrubs the timeline.
pub(crate) fn timeline_scrubber(cluster: &Cluster, layout: Option<&TimelineLayout>) -> Html {
    let Some((view, now, history_end)) = layout else { return Html::default() };
    let (now, history_end) = (*now, *history_end);
    let ribbon =
        cluster.session.with_player(|p| p.ribbon().pieces(view.timeline.end, MAX_RIBBON_PIECES)).unwrap_or_default();
    let ribbon = ribbon.iter().map(|it| piece(it, view));
    let scrub = cluster.sender.batch_callback(|event: InputEvent| {
        let input = event.target()?.dyn_into::<HtmlInputElement>().ok()?;
        Some(Action::from(PlaybackAction::Seek(SimTime((input.value_as_number().max(0.0) * 1e3) as u64))))
    });
    // On the scrubber, the arrow keys scrub instead of stepping.
    let onkeydown = Callback::from(|event: KeyboardEvent| {
        if event.key().starts_with("Arrow") && !event.shift_key() {
            event.stop_propagation();
        }
    });
    let playhead = cluster.session.playhead();
    let ms = |us: f64| format!("{:.0}", us / 1e3);
    let text = format!("{:.3} seconds", playhead / 1e6);
    html! {
        <div class="scrub" role="group" aria-label="Timeline">
            <span class="lab" aria-hidden="true">{ "Time" }</span>
            <div class="tracks">
                <div class="baseline" aria-hidden="true">
                    <i class="done" style={span_style(0.0, now)}></i>
                    <i class="rest" style={span_style(now, history_end)}></i>
                </div>
                <input
                    type="range"
                    min={ms(view.start)}
                    max={ms(view.timeline.end)}
                    step="1"
                    value={ms(playhead)}
                    oninput={scrub}
                    onkeydown={onkeydown}
                    aria-label="Moment"
                    aria-valuetext={text}
                />
                { for view.timeline.marks.iter().map(|group| timeline_marker(&cluster.sender, group, now)) }
                <div class="tempo" aria-hidden="true" title="Playback speed">{ for ribbon }</div>
                <div class="ruler" aria-hidden="true">
                    {
                        for view
                            .timeline
                            .ticks
                            .iter()
                            .map(|(x, label)| html! { <span style={position_style(*x)}>{ label }</span> })
                    }
                </div>
            </div>
        </div>
    }
}

const MAX_RIBBON_PIECES: usize = 160;

/// Renders a piece of the speed ribbon. Faster playback makes it thicker.
fn piece(piece: &Piece, view: &ZoomedTimeline) -> Html {
    let span = span_style(view.position(piece.from * view.timeline.end), view.position(piece.to * view.timeline.end));
    html! { <i style={format!("{span}; height: {:.0}px", 1.0 + piece.thickness * 8.0)}></i> }
}

/// Draws a timeline marker, which stands for one event or for several that are close together.
fn timeline_marker(sender: &Sender, marks: &MarkGroup, now: f64) -> Html {
    let (name, class) = icon_and_shape(marks.kind);
    let moment = marks.at;
    let seek = sender.callback(move |_| PlaybackAction::Seek(moment));
    let count_prefix =
        if marks.count > 1 { format!("{} events, the most serious at ", marks.count) } else { String::new() };
    let label = format!("{count_prefix}{moment}: {}", marks.text);
    let ahead = (marks.x > now).then_some("ahead");
    html! {
        <button
            class={classes!("knot", class, ahead)}
            style={position_style(marks.x)}
            onclick={seek}
            title={label.clone()}
            aria-label={label}
        >
            { icon(name, 12) } if marks.count > 1 { <b>{ marks.count }</b> }
        </button>
    }
}

pub(crate) fn icon_and_shape(kind: MarkKind) -> (&'static str, &'static str) {
    match kind {
        MarkKind::Command => ("you", "square"),
        MarkKind::Repair => ("check", "square"),
        MarkKind::Fault => ("warn", "square broke"),
        MarkKind::IsrGrows => ("expand", "round"),
        MarkKind::Compacted | MarkKind::Dropped => ("shrink", "round"),
        MarkKind::Moving | MarkKind::Moved => ("swap", "round"),
        MarkKind::Resumed => ("check", "round"),
        MarkKind::Transaction => ("check", "round"),
        MarkKind::TransactionTimedOut | MarkKind::ProducerFenced => ("lock", "round warned"),
        MarkKind::LockExpired => ("clock", "round warned"),
        MarkKind::Archived => ("x", "round warned"),
        MarkKind::Registered => ("book", "round"),
        MarkKind::WrongSchema => ("book", "round warned"),
        MarkKind::Controller | MarkKind::ZooKeeperLeader => ("target", "round"),
        MarkKind::Unfenced => ("check", "round"),
        MarkKind::Rebalance => ("swap", "round rebalance"),
        MarkKind::Assigned => ("check", "round rebalance"),
        MarkKind::IsrShrinks => ("shrink", "round warned"),
        MarkKind::Election => ("elect", "shield"),
        MarkKind::UncleanElection => ("elect", "shield warned"),
        MarkKind::LogDirFailed => ("disk", "round warned"),
        MarkKind::Fenced => ("lock", "round warned"),
        MarkKind::Crash | MarkKind::Halted => ("x", "octagon"),
        MarkKind::NoLeader => ("elect", "octagon"),
        MarkKind::Cut => ("lost", "diamond"),
        MarkKind::Broken => ("lost", "diamond broke"),
    }
}

/// Renders a lane for each partition and each group member.
pub(crate) fn lanes(layout: Option<&TimelineLayout>, episodes: &EpisodeList) -> Html {
    let Some((view, now, history_end)) = layout else { return Html::default() };
    let (now, history_end) = (*now, *history_end);
    if view.timeline.lanes.is_empty() {
        return html! { <p class="empty">{ "Each partition gets a lane here that shows its leader over time." }</p> };
    }
    html! {
        <div class="lanes">
            { for view.timeline.lanes.iter().map(|it| lane(it, view, episodes)) }
            { for view.timeline.members.iter().map(member) }
            <div class="over" aria-hidden="true">
                <i class="veil" style={span_style(now, history_end)}></i>
                <i class="head" style={position_style(now)}></i>
            </div>
            if !episodes.stalled.is_empty() {
                <p class="q">{ "An orange line means that a client couldn’t read or write that partition." }</p>
            }
            if view.timeline.more > 0 {
                <p class="q">
                    { format!("Showing the partitions that changed most, with {} more hidden.", view.timeline.more) }
                </p>
            }
        </div>
    }
}

fn lane(lane: &Lane, view: &ZoomedTimeline, episodes: &EpisodeList) -> Html {
    // A partition can have a healthy leader and still be stuck, such as while it waits for a follower.
    let stall = |(start, end): &(SimTime, SimTime)| {
        let style = span_style(view.position(start.0 as f64), view.position(end.0 as f64));
        let title = format!("A client was stalled from {} to {}", format_seconds(start.0, 1), format_seconds(end.0, 1));
        html! { <span class="stall" {style} {title}></span> }
    };
    let stalls = episodes.stalled.iter().filter(|(tp, _)| *tp == lane.tp).flat_map(|(_, periods)| periods);

    let p = lane.tp.partition;
    html! {
        <div class="lane" key={lane.tp.to_string()}>
            <span class="lab">
                <span class={format!("part p{}", p.rem_euclid(8))}>{ format!("P{p}") }</span>
                <span>{ &*lane.tp.topic }</span>
            </span>
            <div class="spans">{ for lane.spans.iter().map(span) }{ for stalls.map(stall) }</div>
        </div>
    }
}

/// Renders a member's lane: a stripe for each of its partitions, dashed while the group is rebalancing.
fn member(lane: &MemberLane) -> Html {
    let span = |span: &MemberSpan| {
        let names: Vec<String> = span.partitions.iter().map(ToString::to_string).collect();
        let state = if span.rebalances { ", while its group is rebalancing" } else { "" };
        let stripe = |tp: &TopicPartition| {
            html! { <i style={format!("background: var(--part-{})", tp.partition.rem_euclid(8))}></i> }
        };
        let chip = |tp: &TopicPartition| {
            html! {
                <span class={format!("part p{}", tp.partition.rem_euclid(8))}>{ format!("P{}", tp.partition) }</span>
            }
        };
        html! {
            <span
                class={classes!("spell", span.rebalances.then_some("deals"))}
                style={span_style(span.from, span.to)}
                title={format!("{}{state}", names.join(", "))}
            >
                <span class="stripes">{ for span.partitions.iter().take(6).map(stripe) }</span>
                if !span.rebalances { <span class="chips">{ for span.partitions.iter().take(6).map(chip) }</span> }
            </span>
        }
    };
    html! {
        <div class="lane" key={format!("{}/{}", lane.group, lane.name)}>
            <span class="lab" title={format!("group {}", lane.group)}>
                { icon("consumer", 14) }
                <span>{ &*lane.name }</span>
            </span>
            <div class="spans">{ for lane.spans.iter().map(span) }</div>
        </div>
    }
}

fn span(span: &Span) -> Html {
    let (class, text) = match (span.leader, span.down) {
        (None, _) => ("none".to_owned(), "no leader".to_owned()),
        (Some(id), true) => ("gone".into(), format!("B{id} is down")),
        (Some(id), false) => {
            let health = match span.health {
                Health::BelowMinIsr => " below",
                Health::UnderReplicated => " under",
                Health::Whole | Health::Offline => "",
            };
            (format!("b{}{health}", (id - 1).rem_euclid(5) + 1), format!("B{id} e{}", span.epoch))
        }
    };
    let state = match span.health {
        Health::BelowMinIsr => ", below min ISR",
        Health::UnderReplicated => ", under-replicated",
        Health::Whole | Health::Offline => "",
    };
    let is_below_min_isr = span.health == Health::BelowMinIsr && !span.down;
    html! {
        <span
            class={classes!("span", class)}
            style={span_style(span.from, span.to)}
            title={format!("{text}{state} (leader epoch {})", span.epoch)}
        >
            <span class="tag">{ text }</span> if is_below_min_isr { <span class="tag why">{ "below min ISR" }</span> }
        </span>
    }
}

/// Returns the style that positions an element at a fraction of the width.
pub(crate) fn position_style(x: f64) -> String {
    format!("left: {:.3}%", x * 100.0)
}

/// Returns the style for an element that spans two fractions of the width.
pub(crate) fn span_style(from: f64, to: f64) -> String {
    format!("left: {:.3}%; width: {:.3}%", from * 100.0, (to - from).max(0.0) * 100.0)
}
