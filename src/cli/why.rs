//! `terrarium why`: runs a script or a save, and explains every stall.

use super::console::{BAD, GOOD, QUIET, STRONG, Screen, WARNING};
use super::run::{display_name, read_bytes, run_quietly};
use super::{Console, RunArguments};
use crate::base::SimTime;
use serde_json::{Value, json};
use std::ops::Range;
use std::path::Path;
use terrarium_base::reports::{
    Episode, EpisodeCause, EpisodeReport, Milestone, Notice, Stall, StallWait, Transit, plain_text,
};
use terrarium_sim::script::{why_text, why_text_with_bars};
use terrarium_sim::session::explain_failure;
use terrarium_sim::sim::{World, episodes};
use terrarium_watch::api_label;

/// The number of columns that a whole stall takes.
const BAR_WIDTH: f64 = 20.0;

pub(super) fn run(arguments: &RunArguments, console: &mut Console<'_>) -> Result<(), String> {
    let session = run_quietly(arguments, console)?;
    let report = episodes(session.world());

    if arguments.json {
        console.out(&format!("{}\n", report_json(&report, session.world())));
    } else if console.screen.is_terminal() {
        console.prose(&terminal_text(&report, console.screen));
    } else {
        console.out(&why_text(&report));
    }
    Ok(())
}

/// Marks a failed test's recording with the message on stdin, and prints a few lines about it.
#[expect(clippy::disallowed_methods, reason = "the recording is a file")]
pub(super) fn explain_failed_test(file: &Path, console: &mut Console<'_>) -> Result<(), String> {
    let failed = |error: &dyn std::fmt::Display| format!("terrarium: {}: {error}", display_name(file));
    let message = String::from_utf8_lossy(&read_bytes(Path::new("-"))?).into_owned();
    let (recording, text) = explain_failure(&read_bytes(file)?, &message).map_err(|error| failed(&error))?;

    std::fs::write(file, recording).map_err(|error| failed(&error))?;
    console.out(&text);
    Ok(())
}

/// Returns the text with a bar for each wait, and with each episode's first line in bold.
fn terminal_text(report: &EpisodeReport, screen: Screen) -> String {
    let text = why_text_with_bars(report, &|wait, part| bar(wait, part, screen));
    let line =
        |line: &str| if line.is_empty() || line.starts_with(' ') { line.into() } else { screen.paint(STRONG, line) };
    text.lines().map(|text| line(text) + "\n").collect()
}

/// Draws the `part` of its stall that a wait takes. As on the page, the color says whether a timer or a person ends it.
fn bar(wait: &StallWait, part: Range<f64>, screen: Screen) -> String {
    let width = BAR_WIDTH as usize;
    let start = ((part.start * BAR_WIDTH).round() as usize).min(width - 1);
    let end = ((part.end * BAR_WIDTH).round() as usize).clamp(start + 1, width);

    let style = match wait {
        StallWait { deadline: Some(_), .. } => WARNING,
        StallWait { remedy: Some(_), .. } => BAD,
        _ => GOOD,
    };
    let track = |columns: usize| screen.paint(QUIET, &"·".repeat(columns));
    format!("{}{}{}  ", track(start), screen.paint(style, &"█".repeat(end - start)), track(width - end))
}

fn micros(time: Option<SimTime>) -> Option<u64> {
    time.map(|time| time.0)
}

fn report_json(report: &EpisodeReport, world: &World) -> Value {
    json!({
        "time_us": report.time.0,
        "episodes": Vec::from_iter(report.episodes.iter().map(|episode| episode_json(episode, world))),
        "notices": Vec::from_iter(report.notices.iter().map(notice_json)),
        "dropped_before_us": micros(report.dropped_before),
    })
}

fn notice_json(notice: &Notice) -> Value {
    json!({
        "subject": notice.name,
        "text": plain_text(&notice.text),
        "deadline_us": micros(notice.deadline),
        "setting": notice.setting.as_ref().map(|setting| &setting.name),
        "remedy": notice.remedy.as_deref().map(plain_text),
    })
}

fn causes_json(causes: &[EpisodeCause]) -> Vec<Value> {
    causes.iter().map(|cause| json!({"command": cause.command, "at_us": cause.at.0})).collect()
}

fn episode_json(episode: &Episode, world: &World) -> Value {
    json!({
        "summary": plain_text(&episode.summary),
        "lost": episode.harm.lost,
        "failed": episode.harm.failed,
        "skipped": episode.harm.skipped,
        "duplicates": episode.harm.duplicates,
        "duplicate_writes": episode.harm.duplicate_writes,
        "refetched": episode.harm.refetched,
        "details": Vec::from_iter(episode.details.iter().map(|text| plain_text(text))),
        "causes": causes_json(&episode.causes),
        "workloads": Vec::from_iter(episode.workloads.iter().map(|text| plain_text(text))),
        "stalls": Vec::from_iter(episode.stalls.iter().map(|stall| stall_json(stall, world))),
    })
}

fn stall_json(stall: &Stall, world: &World) -> Value {
    json!({
        "kind": stall.kind.name(),
        "client": stall.client,
        "partitions": Vec::from_iter(stall.partitions.iter().map(ToString::to_string)),
        "start_us": stall.start.0,
        "end_us": micros(stall.end),
        "causes": causes_json(&stall.causes),
        "brokers_view": stall.is_brokers_view,
        "waits": Vec::from_iter(stall.waits.iter().map(wait_json)),
        "milestones": Vec::from_iter(stall.milestones.iter().map(|milestone| milestone_json(milestone, world))),
    })
}

fn milestone_json(milestone: &Milestone, world: &World) -> Value {
    let transit = |it: Transit| json!({"event": it.id.0, "sent_us": it.sent_at.0, "arrived_us": micros(it.arrived_at)});
    let exchange = milestone.exchange.map(|exchange| {
        json!({
            "api": api_label(exchange.api),
            "client": world.host_name(exchange.client),
            "server": world.host_name(exchange.server),
            "request": transit(exchange.request),
            "response": exchange.response.map(transit),
        })
    });
    json!({
        "at_us": milestone.at.0,
        "host": world.host_name(milestone.host),
        "text": plain_text(&milestone.text),
        "exchange": exchange,
    })
}

fn wait_json(wait: &StallWait) -> Value {
    json!({
        "start_us": wait.start.0,
        "end_us": micros(wait.end),
        "label": wait.label,
        "text": plain_text(&wait.text),
        "deadline_us": micros(wait.deadline),
        "setting": wait.setting.as_ref().map(|setting| &setting.name),
        "value": wait.setting.as_ref().map(|setting| setting.value),
        "suggestion": wait.setting.as_ref().and_then(|setting| setting.suggestion),
        "minimum": wait.setting.as_ref().and_then(|setting| setting.minimum.as_ref()),
        "remedy": wait.remedy.as_deref().map(plain_text),
    })
}
