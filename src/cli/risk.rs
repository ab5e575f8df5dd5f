//! `terrarium risk`: lists what would break if a broker or a rack stopped now.

use super::run::{display_name, read_text};
use super::{Console, Status, help_text};
use lexopt::{Arg, Parser, ValueExt as _};
use serde_json::{Value, json};
use std::path::PathBuf;
use terrarium_base::TopicPartition;
use terrarium_base::reports::Outage;
use terrarium_import::import::describe::risk::{self, Impact, Racks, Risk};

#[derive(Default)]
struct Arguments {
    file: Option<PathBuf>,
    racks: Vec<String>,
    stop: Option<i32>,
    json: bool,
    script: bool,
    help: bool,
}

fn parse(mut parser: Parser) -> Result<Arguments, lexopt::Error> {
    let mut arguments = Arguments::default();
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("rack") => arguments.racks.push(parser.value()?.string()?),
            Arg::Long("stop") if arguments.stop.is_some() => {
                return Err("cannot use `--stop` twice: it checks one broker".into());
            }
            Arg::Long("stop") => {
                let id = parser.value()?.string()?;
                arguments.stop = Some(
                    id.parse().map_err(|_| format!("invalid broker `{id}`: expected one ID, such as `--stop 4`"))?,
                );
            }
            Arg::Long("json") => arguments.json = true,
            Arg::Long("script") => arguments.script = true,
            Arg::Long("help") | Arg::Short('h') => arguments.help = true,
            Arg::Value(file) if arguments.file.is_none() => arguments.file = Some(file.into()),
            other => {
                return Err(format!(
                    "{}: `risk` takes a file, plus --rack, --stop, --json, and --script",
                    other.unexpected()
                )
                .into());
            }
        }
    }
    Ok(arguments)
}

pub(super) fn run(parser: Parser, console: &mut Console<'_>) -> Status {
    let arguments = parse(parser).map_err(|error| format!("terrarium: {error}"));
    arguments.and_then(|arguments| try_run(&arguments, console)).unwrap_or_else(|message| console.reject(&message))
}

fn try_run(arguments: &Arguments, console: &mut Console<'_>) -> Result<Status, String> {
    if arguments.help {
        console.out(help_text::HELP_RISK);
        return Ok(Status::Good);
    }
    let file = arguments
        .file
        .as_ref()
        .ok_or("terrarium: missing file: expected the output of `kafka-topics.sh --describe`")?;
    let racks = arguments.racks.iter().try_for_each(|rack| Racks::parse(rack).map(drop));
    let racks =
        racks.and_then(|()| Racks::parse(&arguments.racks.join(" "))).map_err(|error| format!("terrarium: {error}"))?;
    let (name, text) = (display_name(file), read_text(file)?);
    let mut risk = Risk::assess(&text, &racks).map_err(|error| error.in_file(&name))?;
    if let Some(id) = arguments.stop {
        risk.brokers.retain(|impact| impact.brokers == [id]);
        risk.racks.clear();
        if risk.brokers.is_empty() {
            return Err(format!(
                "terrarium: unknown broker {id}: it has no replicas in {name}. If that's right, name it in `--rack`"
            ));
        }
    }
    if arguments.script {
        let script = risk::script(&name, &text, &racks, arguments.stop.map(Outage::Broker).as_ref());
        console.out(&script.map_err(|error| error.in_file(&name))?);
    } else if arguments.json {
        console.out(&format!("{}\n", risk_json(&risk)));
    } else {
        console.out(&risk_text(&risk, arguments.stop.is_none()));
    }
    match arguments.stop.map_or(Some(true), |_| risk.is_safe(&risk.brokers[0])) {
        Some(true) => Ok(Status::Good),
        Some(false) => Ok(Status::Failed),
        None => Err(format!("terrarium: cannot tell whether that's safe. {}", risk.gaps[0])),
    }
}

/// Says which brokers are safe to restart, if this output of `--describe` lists any partitions.
pub(super) fn headline(text: &str) -> Option<String> {
    Some(Risk::assess(text, &Racks::default()).ok()?.summary().headline)
}

fn risk_text(risk: &Risk, has_headline: bool) -> String {
    let summary = risk.summary();
    let mut text = if has_headline { format!("{}\n\n", summary.headline) } else { String::new() };
    for row in &summary.rows {
        text += &format!("{} · {}\n", row.outage, row.verdict);
        text.extend(row.details.iter().map(|(heading, list)| format!("  {heading}: {list}\n")));
    }
    format!("{text}\n{}\n", summary.notes.join("\n"))
}

fn risk_json(risk: &Risk) -> Value {
    let names = |partitions: &[TopicPartition]| Vec::from_iter(partitions.iter().map(ToString::to_string));
    let entry = |impact: &Impact| {
        let mut entry = match &impact.outage {
            Outage::Broker(id) => json!({ "id": id }),
            Outage::Rack(name) => json!({ "name": name, "brokers": impact.brokers }),
        };
        entry["safe"] = json!(risk.is_safe(impact));
        entry["offline"] = json!(names(&impact.offline));
        entry["below_min_isr"] = json!(names(&impact.below_min_isr));
        entry["groups"] = json!(impact.groups);
        entry["badly_placed"] = json!(names(&impact.badly_placed));
        entry
    };
    json!({
        "brokers": Vec::from_iter(risk.brokers.iter().map(entry)),
        "racks": Vec::from_iter(risk.racks.iter().map(entry)),
        "unhealthy": {
            "offline": names(&risk.offline),
            "below_min_isr": names(&risk.below_min_isr),
            "under_replicated": names(&risk.under_replicated),
        },
        "gaps": risk.gaps,
        "caveats": risk.caveats,
    })
}
