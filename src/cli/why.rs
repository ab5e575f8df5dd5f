//! `terrarium why`: runs a script or a save, and explains every stall.

use super::{Console, RunArguments, Status, help_text, host_memory};
use crate::base::SimTime;
use lexopt::{Arg, Parser, ValueExt as _};
use serde_json::{Value, json};
use terrarium_base::reports::{
    Episode, EpisodeCause, EpisodeReport, Milestone, Notice, Stall, StallWait, Transit, plain_text,
};
use terrarium_sim::script::why_text;
use terrarium_sim::sim::{World, episodes};
use terrarium_watch::api_label;

/// Returns `None` for `--help`.
fn parse(mut parser: Parser) -> Result<Option<RunArguments>, lexopt::Error> {
    let (mut file, mut seed, mut until, mut json) = (None, None, None, false);
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("help") | Arg::Short('h') => return Ok(None),
            Arg::Long("seed") => seed = Some(super::arguments::parse_seed(&mut parser)?),
            Arg::Long("until") => until = Some(super::arguments::parse_until(&parser.value()?.string()?)?),
            Arg::Long("json") => json = true,
            Arg::Value(value) if file.is_none() => file = Some(value.into()),
            other => {
                return Err(
                    format!("{}: `why` takes a file, plus --seed, --until, and --json", other.unexpected()).into()
                );
            }
        }
    }

    let file = file.ok_or("missing script: use `terrarium why FILE`, or `terrarium why -` to read from stdin")?;
    let (show, clients) = (Vec::new(), Vec::new());
    Ok(Some(RunArguments { file, seed, until, json, show, clients, trace: None, wire: None, judged: false }))
}

pub(super) fn run(parser: Parser, console: &mut Console<'_>) -> Status {
    try_run(parser, console).unwrap_or_else(|message| console.reject(&message))
}

fn try_run(parser: Parser, console: &mut Console<'_>) -> Result<Status, String> {
    let arguments = host_memory::apply_default_limit().and_then(|()| parse(parser).map_err(|error| error.to_string()));
    let Some(arguments) = arguments.map_err(|error| format!("terrarium: {error}"))? else {
        console.out(help_text::HELP_WHY);
        return Ok(Status::Good);
    };

    let session = super::run::run_quietly(&arguments, console)?;
    let report = episodes(session.world());
    console.out(&if arguments.json {
        format!("{}\n", report_json(&report, session.world()))
    } else {
        why_text(&report)
    });
    Ok(Status::Good)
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
