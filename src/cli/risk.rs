//! `terrarium risk`: lists what would break if a broker or a rack stopped now.

use super::console::{BAD, GOOD, STRONG, Screen, WARNING};
use super::run::{display_name, read_text};
use super::{Console, Status};
use serde_json::{Value, json};
use std::path::PathBuf;
use terrarium_base::TopicPartition;
use terrarium_base::reports::Outage;
use terrarium_import::import::describe::risk::{self, Impact, QuorumOutcome, Racks, Risk};

pub(super) struct Arguments {
    pub(super) file: PathBuf,
    pub(super) racks: Vec<String>,
    pub(super) stop: Option<Outage>,
    pub(super) json: bool,
    pub(super) script: bool,
}

/// Parses a broker's ID or a rack's name. `rack=1` names a rack whose name is a number.
pub(super) fn parse_outage(text: &str) -> Outage {
    text.parse().map_or_else(|_| Outage::Rack(text.strip_prefix("rack=").unwrap_or(text).into()), Outage::Broker)
}

pub(super) fn run(arguments: &Arguments, console: &mut Console<'_>) -> Result<Status, String> {
    let file = &arguments.file;
    let racks = arguments.racks.iter().try_for_each(|rack| Racks::parse(rack).map(drop));
    let racks =
        racks.and_then(|()| Racks::parse(&arguments.racks.join(" "))).map_err(|error| format!("terrarium: {error}"))?;
    let (name, text) = (display_name(file), read_text(file)?);
    let mut risk = Risk::assess(&text, &racks).map_err(|error| error.in_file(&name))?;
    if let Some(outage) = &arguments.stop {
        risk.brokers.retain(|impact| impact.outage == *outage);
        risk.racks.retain(|impact| impact.outage == *outage);
        if risk.brokers.is_empty() && risk.racks.is_empty() {
            return Err(match outage {
                Outage::Broker(id) => format!(
                    "terrarium: unknown broker {id}: it has no replicas in {name}. If that's right, name it in `--rack`"
                ),
                Outage::Rack(rack) => format!(
                    "terrarium: unknown broker or rack `{rack}`: expected one ID, such as `--stop 4`, or a name from `--rack`"
                ),
            });
        }
    }

    if arguments.script {
        let script = risk::script(&name, &text, &racks, arguments.stop.as_ref());
        console.out(&script.map_err(|error| error.in_file(&name))?);
    } else if arguments.json {
        console.out(&format!("{}\n", risk_json(&risk)));
    } else {
        console.prose(&risk_text(&risk, arguments.stop.is_none(), console.screen));
    }

    let gate = arguments.stop.as_ref().and(risk.brokers.first().or(risk.racks.first()));
    match gate.map(|impact| (risk.is_safe(impact), risk.missing_evidence(impact))) {
        Some((Some(false), _)) => Ok(Status::Failed),
        Some((_, Some(gap))) => Err(format!("terrarium: cannot tell whether that's safe. {gap}")),
        _ => Ok(Status::Good),
    }
}

/// Says which brokers are safe to restart, if this output of `--describe` lists any partitions.
pub(super) fn headline(text: &str) -> Option<String> {
    Some(Risk::assess(text, &Racks::default()).ok()?.headline())
}

fn risk_text(risk: &Risk, covers_every_broker: bool, screen: Screen) -> String {
    let headline = if covers_every_broker { risk.headline() } else { risk.current_problems().join(" ") };
    let mut text = String::new();
    if !headline.is_empty() {
        text =
            format!("{}\n\n", [vec![screen.paint(STRONG, &headline)], risk.unhealthy_partitions()].concat().join("\n"));
    }

    for row in risk.rows() {
        let style = row.is_safe.map_or(WARNING, |is_safe| if is_safe { GOOD } else { BAD });
        text += &format!("{} · {}\n", row.outage, screen.paint(style, &row.verdict));
        text.extend(row.details.iter().map(|(heading, list)| format!("  {heading}: {list}\n")));
    }
    format!("{text}\n{}\n", risk.limits().join("\n"))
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
        entry["unclean"] = json!(names(&impact.unclean));
        entry["unsafe_under_new_leader"] = json!(names(&impact.unsafe_under_new_leader));
        entry["already_unhealthy"] = json!(names(&impact.already_unhealthy));
        entry["paused_reassignments"] = json!(names(&impact.paused_reassignments));
        entry["unsafe_once_reassigned"] = json!(names(&impact.unsafe_once_reassigned));
        entry["waits_for"] = json!(impact.waits_for);
        entry["doubtful_link"] = json!(impact.doubtful_link);
        entry["quorum"] = json!(match impact.quorum {
            QuorumOutcome::NotChecked => "not-checked",
            QuorumOutcome::Unknown => "unknown",
            QuorumOutcome::Survives => "survives",
            QuorumOutcome::Lost => "lost",
        });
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
        "may_be_down": Vec::from_iter(risk.down.iter()),
        "reassigning": names(&risk.reassigning),
        "gaps": risk.gaps,
        "caveats": risk.caveats,
    })
}
