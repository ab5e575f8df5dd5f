//! The output of `why`: each episode in a few lines.

use crate::base::format::{count, format_seconds, serial_list};
use crate::base::reports::{
    Episode, EpisodeReport, EpisodeSubject, Harm, Notice, NoticeKind, Stall, StallKind, StallWait, merge_short_waits,
    plain_text, without_repeats,
};
use crate::base::{SimTime, Sort, SortedSet};
use std::cmp::Reverse;
use std::fmt::Write as _;
use std::ops::Range;

/// An episode lists this many of its stalls.
const MAX_STALLS: usize = 4;

/// If a stall has more waits, the repeated ones share a line.
const MAX_WAITS: usize = 8;

const MAX_LISTED: usize = 4;

/// An explanation of a failed test has at most this many episodes.
const MAX_BRIEF_EPISODES: usize = 3;

/// Draws a wait, given the part of its stall that it takes, from 0 to 1.
type Bar<'a> = &'a dyn Fn(&StallWait, Range<f64>) -> String;

pub fn why_text(report: &EpisodeReport) -> String {
    why_text_with_bars(report, &|_, _| String::new())
}

/// Returns a few lines about the last episodes that affected a client: each one's causes, longest wait, and details.
pub(crate) fn brief_why_text(report: &EpisodeReport) -> String {
    let has_effect = |episode: &&Episode| !episode.stalls.is_empty() || episode.harm != Harm::default();
    let episodes = Vec::from_iter(report.episodes.iter().filter(|it| has_effect(it) || !it.causes.is_empty()));

    let mut text = String::new();
    for episode in &episodes[episodes.len().saturating_sub(MAX_BRIEF_EPISODES)..] {
        let causes = episode.causes.iter().take(MAX_LISTED).map(|cause| format!("`{}`", cause.command));
        let causes = (!episode.causes.is_empty()).then(|| serial_list(Vec::from_iter(causes), "and"));
        let after = causes.map(|causes| format!(", after {causes}")).unwrap_or_default();
        let _ = writeln!(text, "At {}{after}: {}", seconds(episode.start.0), plain_text(&episode.summary));

        let waits = episode.stalls.iter().flat_map(|stall| &stall.waits);
        if let Some(wait) = waits.max_by_key(|wait| wait.length(report.time)) {
            let _ = writeln!(text, "  {}: {}", seconds(wait.length(report.time).0), wait_text(wait, report.time));
        }
        for detail in episode.details.iter().take(MAX_LISTED) {
            let _ = writeln!(text, "  {}", plain_text(detail));
        }
    }
    text
}

/// Like [`why_text`], with whatever `bar` draws before each wait's text.
pub fn why_text_with_bars(report: &EpisodeReport, bar: Bar<'_>) -> String {
    let mut paragraphs = Vec::new();
    if let Some(time) = report.dropped_before {
        paragraphs.push(format!("To save memory, some of the episodes before {} were dropped.\n", seconds(time.0)));
    }
    paragraphs.extend(report.episodes.iter().map(|episode| episode_text(episode, report.time, bar)));
    if report.episodes.is_empty() {
        paragraphs.push("Nothing has gone wrong yet.\n".into());
    }

    // A wait that a stall has already named isn't repeated.
    let stalls = report.episodes.iter().flat_map(|episode| &episode.stalls).filter(|stall| stall.end.is_none());
    let named = Vec::from_iter(stalls.filter_map(|stall| stall.waits.last()));
    let is_named = |notice: &Notice| {
        matches!(notice.kind, NoticeKind::Waiting | NoticeKind::Uncoordinated)
            && named.iter().any(|wait| wait.text.ends_with(&notice.text))
    };

    // Neither is a member's wait, if its consumer has a notice that says the same.
    let is_repeated = |notice: &Notice| {
        matches!(notice.subject, EpisodeSubject::Member(..))
            && report.notices.iter().any(|it| it.kind == NoticeKind::Uncoordinated && it.text == notice.text)
    };
    let notices = report.notices.iter().filter(|notice| !is_named(notice) && !is_repeated(notice));
    let notices = String::from_iter(notices.map(|notice| {
        let text = notice_text(notice, report.time);
        if notice.starts_with_name() { format!("  {text}\n") } else { format!("  {}: {text}\n", notice.name) }
    }));
    if !notices.is_empty() {
        paragraphs.push(format!("At {}:\n{notices}", seconds(report.time.0)));
    }
    paragraphs.join("\n")
}

pub(super) fn notice_text(notice: &Notice, now: SimTime) -> String {
    let mut text = notice.text.clone();
    if let Some((deadline, setting)) = notice.deadline.zip(notice.setting.as_ref()) {
        let _ = write!(text, " The timer expires in {} ({}).", seconds(deadline.since(now).0), setting.name);
    }
    text.extend(notice.remedy.iter().map(|remedy| format!(" {remedy}")));
    plain_text(&text)
}

fn seconds(micros: u64) -> String {
    format_seconds(micros, 1)
}

fn episode_text(episode: &Episode, now: SimTime, bar: Bar<'_>) -> String {
    if let [cause] = &episode.causes[..]
        && episode.is_harmless
        && episode.workloads.is_empty()
    {
        let sentences = [&episode.summary].into_iter().chain(&episode.details);
        let sentences = String::from_iter(sentences.map(|sentence| format!("  {}\n", plain_text(sentence))));
        return format!("Command at {}: {}\n{sentences}", seconds(cause.at.0), cause.command);
    }

    let mut text = format!("{}\n", plain_text(&episode.summary));
    for cause in episode.causes.iter().take(MAX_LISTED) {
        // An episode can join the stalls of several clients, and the headline only names one of them.
        let caused = episode.stalls.iter().filter(|stall| stall.causes.contains(cause));
        let clients = SortedSet::from_iter(caused.map(|stall| stall.client.as_str()));
        let is_partial = !clients.is_empty() && episode.stalls.iter().any(|it| !clients.contains(&it.client.as_str()));
        let names = is_partial.then(|| shortened_list(clients.into_iter().map(str::to_owned).collect()));
        let scope = names.map(|names| format!(" (affects {names})")).unwrap_or_default();
        let noun = if episode.is_harmless { "Command" } else { "Cause" };
        let _ = writeln!(text, "  {noun} at {}: {}{scope}", seconds(cause.at.0), cause.command);
    }
    for workload in without_repeats(&episode.workloads).take(MAX_LISTED) {
        let _ = writeln!(text, "  Cause: {}", plain_text(&workload));
    }
    match episode.causes.len() {
        0 if episode.workloads.is_empty() => {
            text += &format!("  This started at {}, and wasn't traced to a command.\n", seconds(episode.start.0))
        }
        causes if causes > MAX_LISTED => {
            text += &format!("  And {}.\n", count((causes - MAX_LISTED) as i64, "more cause"))
        }
        _ => {}
    }

    for detail in episode.details.iter().take(MAX_LISTED) {
        let _ = writeln!(text, "  {}", plain_text(detail));
    }

    // A client's other stalls are only worth reading if most of their time went to something else.
    let main_wait = |stall: &Stall| stall.waits.iter().max_by_key(|it| it.length(now)).map(|it| it.label.clone());
    let topic = |stall: &Stall| (stall.kind, stall.client.clone(), main_wait(stall));
    let mut longest: Vec<&Stall> = episode.stalls.iter().collect();
    longest.order_by_key(|stall| (topic(stall), stall.end.is_some(), Reverse(stall.length(now))));
    longest.dedup_by_key(|stall| topic(stall));

    let most = longest.iter().map(|stall| stall.length(now)).max().unwrap_or_default();
    let is_clients_longest = |stall: &Stall| {
        let mut others = episode.stalls.iter().filter(|it| (it.kind, &it.client) == (stall.kind, &stall.client));
        others.all(|other| other.length(now) <= stall.length(now))
    };
    longest.retain(|stall| stall.end.is_none() || is_clients_longest(stall) || stall.length(now).0 * 4 >= most.0);
    longest.order_by_key(|stall| (stall.end.is_some(), Reverse(stall.length(now))));
    longest.truncate(MAX_STALLS);
    longest.order_by_key(|stall| stall.kind);

    for stall in &longest {
        text += &stall_text(stall, now, bar);
    }
    let others = episode.stalls.iter().filter(|stall| !longest.iter().any(|listed| std::ptr::eq(*listed, *stall)));
    text + &others_text(&Vec::from_iter(others), now).unwrap_or_default()
}

/// Sums up the stalls that aren't listed. They can start before the listed ones, or end after them.
fn others_text(stalls: &[&Stall], now: SimTime) -> Option<String> {
    let longest = stalls.iter().map(|stall| stall.length(now)).max()?;
    let start = stalls.iter().map(|stall| stall.start).min()?;
    let end = stalls.iter().map(|stall| stall.end.unwrap_or(now)).max()?;

    let clients = SortedSet::from_iter(stalls.iter().map(|stall| stall.client.clone()));
    let partitions = SortedSet::from_iter(stalls.iter().flat_map(|stall| &stall.partitions));
    Some(format!(
        "  {} had {} on {}: {}{}, between {} and {}.\n",
        shortened_list(clients.into_iter().collect()),
        count(stalls.len() as i64, "other stall"),
        shortened_list(partitions.into_iter().map(ToString::to_string).collect()),
        if stalls.len() > 1 { "up to " } else { "" },
        seconds(longest.0),
        seconds(start.0),
        seconds(end.0),
    ))
}

pub(super) fn shortened_list(mut names: Vec<String>) -> String {
    if names.len() > MAX_LISTED {
        let rest = names.split_off(MAX_LISTED);
        names.push(format!("{} more", rest.len()));
    }
    serial_list(names, "and")
}

fn stall_text(stall: &Stall, now: SimTime, bar: Bar<'_>) -> String {
    let direction = if stall.kind == StallKind::Writes { "writing to" } else { "reading" };
    let mut text = format!(
        "  {}, {direction} {}: {}{}, from {}{}\n",
        stall.client,
        shortened_list(stall.partitions.iter().map(ToString::to_string).collect()),
        seconds(stall.length(now).0),
        if stall.end.is_none() { " so far" } else { "" },
        seconds(stall.start.0),
        if stall.is_brokers_view { " (only what the brokers can see)" } else { "" },
    );

    // Rounding the boundaries instead of the lengths makes the lines add up.
    let rounded = |time: SimTime| (time.since(stall.start).0 + 50_000) / 100_000 * 100_000;
    let waits = merge_short_waits(&stall.waits);
    let mut lines: Vec<(&StallWait, u64, usize)> = Vec::new();
    for wait in &waits {
        let length = rounded(wait.end.unwrap_or(now)) - rounded(wait.start);
        match lines.iter_mut().find(|(known, ..)| waits.len() > MAX_WAITS && known.text == wait.text) {
            Some((_, total, times)) => (*total, *times) = (*total + length, *times + 1),
            None => lines.push((wait, length, 1)),
        }
    }

    let total = lines.iter().map(|(_, length, _)| length).sum::<u64>().max(1) as f64;
    let mut elapsed = 0;
    for (wait, length, times) in lines.into_iter().filter(|(wait, length, _)| *length > 0 || wait.end.is_none()) {
        let repeats = if times > 1 { format!("({times} times) ") } else { String::new() };
        let bar = bar(wait, elapsed as f64 / total..(elapsed + length) as f64 / total);
        let _ = writeln!(text, "  {:>9}  {bar}{repeats}{}", seconds(length), wait_text(wait, now));
        elapsed += length;
    }
    text
}

pub(super) fn wait_text(wait: &StallWait, now: SimTime) -> String {
    let mut text = wait.text.clone();
    if let Some(setting) = &wait.setting {
        let _ = write!(text, " {} is {}.", setting.name, setting.value);
        if let Some(value) = setting.suggestion {
            let minimum = setting.minimum.as_ref().map(|name| format!(" (along with {name})")).unwrap_or_default();
            let _ = write!(text, " Lowering it to {value}{minimum} would shorten this wait.");
        }
    }
    if let Some(deadline) = wait.deadline.filter(|deadline| wait.end.is_none() && *deadline > now) {
        let _ = write!(text, " This wait ends in {}.", seconds(deadline.since(now).0));
    }
    text.extend(wait.remedy.iter().map(|remedy| format!(" {remedy}")));
    plain_text(&text)
}
