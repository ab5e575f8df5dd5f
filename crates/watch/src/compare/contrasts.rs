//! Lists the differences between two runs in time order.
//!
//! Each run becomes a list of events with short descriptions. Two events with the same text at about the same time
//! cancel out, so the text must not include numbers that vary at random. The remaining events are the differences, and
//! those that happen together share a row.

use crate::base::format::format_seconds;
use crate::base::{SimTime, Sort};
use crate::branches::Track;
use crate::history::WatchExt;
use crate::script::CommandResult;
use terrarium_model::compare::{Contrast, outages};
use terrarium_model::scene::Health;
use terrarium_model::stage::Selection;
use terrarium_model::text::count;
use terrarium_model::timeline::{Mark, MarkDetail, MarkKind};

/// Matching events within this many microseconds cancel out, because any change shifts the network's jitter.
const MATCH_TOLERANCE_MICROS: u64 = 1_000_000;

/// Differences within this many microseconds share a row.
const ROW_WINDOW_MICROS: u64 = 400_000;

#[derive(Clone)]
struct Event {
    side: usize,
    at: SimTime,
    kind: MarkKind,
    about: Option<Selection>,
    text: String,
}

/// Returns the differences between two tracks from `fork` onward. Both must be positioned at their ends.
pub(super) fn between(tracks: &[Track; 2], fork: SimTime) -> Vec<Contrast> {
    let [left, mut right] = [0, 1].map(|side| events(tracks, side, fork));
    let (mut shared, mut differences) = (Vec::new(), Vec::new());
    for event in left {
        match right
            .iter()
            .position(|it| it.at.0.abs_diff(event.at.0) <= MATCH_TOLERANCE_MICROS && it.text == event.text)
        {
            Some(index) => shared.push(right.remove(index)),
            None => differences.push(event),
        }
    }
    differences.append(&mut right);
    differences.order_by_key(|event| event.at);
    let (mut rows, mut rest) = (Vec::new(), &differences[..]);
    while let Some(first) = rest.first() {
        // Commands get their own rows, so that their effects don't hide them.
        let is_in_row = |event: &&Event| {
            event.at.0 - first.at.0 <= ROW_WINDOW_MICROS && event.kind.is_command() == first.kind.is_command()
        };
        let (row, later) = rest.split_at(rest.iter().take_while(is_in_row).count());
        rows.push(contrast(row, &differences, &shared, tracks));
        rest = later;
    }
    rows.retain(|row| row.sides[0] != row.sides[1]);
    rows
}

fn contrast(row: &[Event], differences: &[Event], shared: &[Event], tracks: &[Track; 2]) -> Contrast {
    let most_severe = row.iter().rev().max_by_key(|it| severity(it.kind)).expect("a row has at least one event");
    let at = row[row.len() - 1].at;
    let describe_side = |describe_side: usize| {
        let side_events = row.iter().rev().filter(|it| it.side == describe_side);
        match (side_events.clone().max_by_key(|it| severity(it.kind)), side_events.count()) {
            (Some(event), 1) => event.text.clone(),
            (Some(event), n) => format!("{} (and {})", event.text, count(n as i64 - 1, "other event")),
            (None, _) => {
                let matching = differences.iter().filter(|it| {
                    it.side == describe_side && it.text == most_severe.text && it.kind != MarkKind::Resumed
                });
                match matching.min_by_key(|it| it.at.0.abs_diff(at.0)) {
                    Some(nearest) => format!(
                        "Same, {} {}",
                        format_seconds(nearest.at.0.abs_diff(at.0), 1),
                        if nearest.at < at { "earlier" } else { "later" }
                    ),
                    None => describe_other_side(&tracks[describe_side], most_severe),
                }
            }
        }
    };
    let recent_shared = shared
        .iter()
        .filter(|it| it.at <= at && at.0 - it.at.0 <= MATCH_TOLERANCE_MICROS && !most_severe.kind.is_command());
    let both =
        recent_shared.max_by_key(|it| (it.kind.is_command(), it.kind)).map(|it| it.text.clone()).unwrap_or_default();
    Contrast {
        at,
        both,
        sides: elide_common_prefix([0, 1].map(describe_side)),
        kind: most_severe.kind,
        about: most_severe.about.clone(),
    }
}

/// Elides the common prefix of two long commands, except for the verb and its object.
fn elide_common_prefix(sides: [String; 2]) -> [String; 2] {
    let words = sides.each_ref().map(|text| text.split(' ').collect::<Vec<_>>());
    let common =
        words[0].iter().zip(&words[1]).take_while(|(left, right)| left == right && !left.ends_with('`')).count();
    if common < 5 || !sides[0].starts_with('`') {
        return sides;
    }
    words.map(|side_words| format!("{} … {}", side_words[..2].join(" "), side_words[common..].join(" ")))
}

/// Ranks the events that compete to represent a row. Fencing ranks below the election that it causes, and a new
/// controller ranks the same as an election.
fn severity(kind: MarkKind) -> MarkKind {
    match kind {
        MarkKind::Fenced => MarkKind::IsrShrinks,
        MarkKind::Controller => MarkKind::Election,
        _ => kind,
    }
}

/// Describes the state of `track` when `event` happens on the other side.
fn describe_other_side(track: &Track, event: &Event) -> String {
    let Event { at, kind, .. } = *event;
    let tp = event.about.as_ref().and_then(Selection::partition);
    match (kind, tp) {
        _ if at > track.end() => "This run has ended".into(),
        (MarkKind::Election | MarkKind::UncleanElection | MarkKind::NoLeader, Some(tp)) => {
            let leader = track.chronicle.leaderships(tp).iter().rfind(|it| it.at <= at).and_then(|it| it.leader);
            leader.map_or_else(|| format!("`{tp}` has no leader"), |id| format!("Broker {id} is still the leader"))
        }
        (MarkKind::Resumed, Some(tp)) => {
            let write_outages = outages(&track.chronicle, track.watch.stage_scene(), tp, track.end());
            if write_outages.iter().any(|(from, to)| (*from..=*to).contains(&at)) {
                return "Still no writes".into();
            }
            let writes_continue = track.chronicle.writes().of(tp).iter().any(|it| it.at >= at);
            if writes_continue {
                format!("Writes to `{tp}` continue")
            } else {
                format!("No acknowledged writes to `{tp}`")
            }
        }
        (MarkKind::Cut, _) => "Nothing is truncated".into(),
        (MarkKind::Broken, _) if track.watch.session().world().guarantees_hold() => "All guarantees hold".into(),
        _ => String::new(),
    }
}

fn events(tracks: &[Track; 2], side: usize, fork: SimTime) -> Vec<Event> {
    let (track, other) = (&tracks[side], &tracks[1 - side]);
    let (session, scene) = (track.watch.session(), track.watch.stage_scene());
    let mut events = Vec::new();
    let mut add = |at, kind, about, text| events.extend((at >= fork).then_some(Event { side, at, kind, about, text }));
    for mark in track.chronicle.marks().iter().filter(|mark| !mark.is_internal()) {
        add(mark.at, mark.kind, mark.about.clone(), describe_mark(mark, track));
    }
    for tp in scene.partitions.keys() {
        let other_outages = outages(&other.chronicle, other.watch.stage_scene(), tp, other.end());
        for (from, _) in outages(&track.chronicle, scene, tp, track.end()) {
            // It's no difference if the other side has stopped too, or is about to.
            let is_idle = other.chronicle.writes().of(tp).last().is_none_or(|write| write.at < from);
            if is_idle
                || other_outages.iter().any(|(start, end)| start.0 <= from.0 + MATCH_TOLERANCE_MICROS && from <= *end)
            {
                continue;
            }
            add(from, MarkKind::Resumed, Some(Selection::Partition(tp.clone())), format!("Writes to `{tp}` stop"));
        }
    }
    let typed = session.log().iter().filter(|it| it.refused.is_some()).map(|it| (it.at, &*it.line));
    let scripted = session.outputs().iter().filter(|it| matches!(it.said, CommandResult::Refused(_)));
    for (at, line) in typed.chain(scripted.map(|it| (it.time, &*it.text))) {
        add(at, MarkKind::Command, None, format!("`{line}` is rejected"));
    }
    // Acknowledgments that arrive together each mark the end of the same outage.
    events.dedup_by(|next, last| next.kind == MarkKind::Resumed && (next.at, &next.text) == (last.at, &last.text));
    events
}

/// Describes a mark briefly, without the numbers that vary at random.
fn describe_mark(mark: &Mark, track: &Track) -> String {
    let leader = |tp| track.chronicle.leaderships(tp).iter().find(|it| it.id == mark.id).and_then(|it| it.leader);
    match (mark.kind, &mark.about) {
        (kind, _) if kind.is_command() => {
            let fork = track.branch.fork.as_ref().filter(|fork| fork.line == mark.text);
            format!("`{}`", fork.map_or_else(|| mark.text.clone(), |fork| fork.change()))
        }
        (MarkKind::Fenced, Some(Selection::Broker(id))) if track.watch.stage_scene().ensemble.is_some() => {
            format!("Broker {id}’s session ends")
        }
        (MarkKind::Fenced, Some(Selection::Broker(id))) => format!("Broker {id} is fenced"),
        (MarkKind::Controller, _) => "A new controller takes over".into(),
        (MarkKind::Unfenced, Some(Selection::Broker(id))) => format!("Broker {id} is in service"),
        (MarkKind::Election | MarkKind::UncleanElection | MarkKind::NoLeader, Some(Selection::Partition(tp))) => {
            let suffix = if mark.kind == MarkKind::UncleanElection { " (unclean)" } else { "" };
            leader(tp).map_or_else(
                || format!("`{tp}` has no eligible leader"),
                |id| format!("Broker {id} leads `{tp}`{suffix}"),
            )
        }
        (MarkKind::IsrShrinks, Some(Selection::Partition(tp))) => format!("The ISR of `{tp}` shrinks"),
        (MarkKind::IsrGrows, Some(Selection::Partition(tp))) => format!("The ISR of `{tp}` grows"),
        (MarkKind::Resumed, Some(Selection::Partition(tp))) => {
            match track.chronicle.leaderships(tp).iter().rfind(|it| it.at <= mark.at).map(|it| it.health) {
                Some(Health::BelowMinIsr) => format!("Only `acks=1` writes to `{tp}` resume"),
                _ => format!("Writes to `{tp}` resume"),
            }
        }
        (MarkKind::Rebalance, Some(Selection::Group(id))) => format!("`{id}` rebalances"),
        (MarkKind::Assigned, Some(Selection::Group(id))) => {
            let assignments = track.chronicle.assignments_of(id).iter().filter(|it| it.id == mark.id);
            let members = assignments.flat_map(|it| it.assigned.iter().flatten());
            let counts: Vec<_> =
                members.map(|(name, partitions)| format!("{} to `{name}`", partitions.len())).collect();
            if counts.is_empty() {
                format!("`{id}` is empty")
            } else {
                format!("`{id}` assigns partitions: {}", counts.join(", "))
            }
        }
        (_, Some(Selection::Replica(tp, id))) if let MarkDetail::Truncated { from, to } = mark.detail => {
            format!("Broker {id} truncates {tp} from {from} to {to}")
        }
        _ => match &mark.detail {
            MarkDetail::Broken { guarantee, .. } => format!("Broken guarantee: {guarantee}"),
            MarkDetail::Schema(client, event) => event.sentences(client).0,
            _ => mark.text.trim_end_matches('.').to_owned(),
        },
    }
}
