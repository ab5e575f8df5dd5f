//! Parses text on the page's behalf.

use crate::base::reports::Outage;
use crate::cluster::config_defs;
use crate::import::describe::risk::{self, Racks, Risk};
use crate::import::describe::{self, MainTopic, Shape};
use crate::import::{FileKind, Imported, Report, Warning, check_client};
use crate::script::Script;
use terrarium_model::experiment::ClusterNumbers;
use terrarium_model::forms::Draft;
use terrarium_model::link::{ConfigFinding, ConfigReport, DescribedCluster};

/// Returns a form's first invalid field and the reason. Unlike [`Draft::mistake`], this also checks topic configs.
pub fn check_draft(draft: &Draft) -> Option<(usize, String)> {
    draft
        .mistake()
        .or_else(|| draft.topic_configs().and_then(|(field, text)| Some((field, topic_configs_error(text)?))))
}

/// Reads a config file. A client's properties are checked against the script `cluster`.
pub fn parse_config(name: &str, text: &str, cluster: Option<&str>) -> Result<ConfigReport, (u32, String)> {
    if FileKind::of(name, text) == FileKind::Client {
        let spec = cluster.and_then(|script| Script::parse(script).ok()).map(|script| script.spec);
        let report = spec.map(|spec| check_client(text, &spec)).unwrap_or_default();
        return Ok(config_report(
            "Client properties, checked against the current cluster’s setup.".into(),
            report,
            None,
        ));
    }
    let imported = Imported::read(name, text, &|_| None);
    let imported = imported.map_err(|error| (error.line, error.message))?;
    let script = imported.script();
    Ok(config_report(imported.summary, imported.report, Some(script)))
}

/// Reads the output of `--describe` with a rack map. An `outage` is added to the end of the script.
pub fn parse_describe_output(name: &str, text: &str, racks: &str, outage: Option<&Outage>) -> DescribedCluster {
    let (racks, rack_error) = Racks::parse(racks).map_or_else(|error| (Racks::default(), Some(error)), |it| (it, None));
    let risk = Risk::assess(text, &racks).ok().map(|risk| risk.summary());
    // The racks' field is part of the assessment, so without one, they're left over from another text.
    let racks = if risk.is_some() { racks } else { Racks::default() };
    let report = match outage {
        Some(_) => risk::script(name, text, &racks, outage)
            .map(|script| ConfigReport { script: Some(script), ..ConfigReport::default() }),
        None => describe::import_with_racks(name, text, &racks).map(|imported| {
            let script = imported.script();
            config_report(imported.summary, imported.report, Some(script))
        }),
    };
    DescribedCluster { report: report.map_err(|error| (error.line, error.message)), risk, rack_error }
}

/// Returns the numbers that the output of `--describe` has for an experiment.
///
/// # Errors
/// Fails if the text names no topic.
pub fn cluster_numbers(text: &str) -> Result<ClusterNumbers, String> {
    let MainTopic { name, other_topics, shape, group, other_groups, lag, has_share_group } = describe::main_topic(text)
        .ok_or("Cannot find a topic. Paste the output of kafka-topics.sh --describe, or a group’s table of offsets.")?;
    let Shape { brokers, partitions, replication_factor, min_insync_replicas, consumers } = shape;
    let [total, largest, busiest] =
        [lag.total, lag.largest_partition, lag.largest_consumer].map(|lag| u32::try_from(lag).unwrap_or(u32::MAX));
    let values = [brokers, partitions, replication_factor, min_insync_replicas, consumers, total, largest, busiest];
    Ok(ClusterNumbers {
        topic: name,
        other_topics,
        group,
        other_groups,
        values,
        group_partitions: lag.partitions,
        has_share_group,
    })
}

fn config_report(summary: String, report: Report, script: Option<String>) -> ConfigReport {
    let finding = |Warning { line, also, message, reason, lesson }| ConfigFinding {
        line,
        also,
        message,
        reason,
        lesson: lesson.map(str::to_owned),
    };
    let [warnings, notes] = [report.warnings, report.notes].map(|findings| findings.into_iter().map(finding).collect());
    ConfigReport { summary, warnings, notes, script }
}

/// Returns the first error in `name=value` pairs that are separated by spaces.
pub fn topic_configs_error(text: &str) -> Option<String> {
    text.split_whitespace().find_map(|word| {
        let Some((name, value)) = word.split_once('=') else {
            return Some(format!("Expected name=value, found {word}."));
        };
        match config_defs::topic_config(name) {
            Some(config) => config.check(value).err(),
            None => Some(format!("Unknown topic config {name}.")),
        }
    })
}
