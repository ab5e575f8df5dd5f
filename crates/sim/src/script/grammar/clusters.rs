//! Parses the two-cluster commands: `mirror`, and faults that affect a whole cluster or the link between clusters.

use super::{flags, parse_duration};
use crate::mirror::MirrorConfig;
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::{ClusterCommand, Command, LinkFault, NodesFault};

const MIRROR_FLAGS: [&str; 7] = ["--from", "--to", "--topics", "--groups", "--sync-groups", "--both-ways", "--set"];

/// `mirror NAME --from A --to B [--topics PATTERNS] [--groups PATTERNS] [--sync-groups] [--both-ways] [--set KEY=VALUE]…`.
pub(super) fn mirror(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("a mirror name")?, "mirror name")?;
    let (mut from, mut to, mut both_ways, mut overrides) = (None, None, None, Vec::new());
    while let Some(flag) = flags::next(cursor, "mirror", &MIRROR_FLAGS)? {
        let word = flag.name.clone();
        match word.text.as_str() {
            "--from" => flags::set_once(&mut from, cluster_name(flag.value(cursor, "a cluster name")?)?, &word)?,
            "--to" => flags::set_once(&mut to, cluster_name(flag.value(cursor, "a cluster name")?)?, &word)?,
            "--both-ways" => flags::set_once(&mut both_ways, flag.expect_no_value()?, &word)?,
            "--sync-groups" => {
                overrides.push(flag.expect_no_value().map(|()| ("sync.group.offsets.enabled".into(), "true".into()))?)
            }
            "--set" => overrides
                .push(flags::key_value(&flag.value(cursor, "KEY=VALUE")?).map(|(key, value)| (key, value.text))?),
            filter => {
                overrides.push((filter[2..].to_owned(), flag.value(cursor, "comma-separated names or patterns")?.text))
            }
        }
    }
    let (Some(from), Some(to)) = (from, to) else {
        return Err(Error::new(cursor.position(), "missing flag: `mirror` requires both `--from A` and `--to B`"));
    };
    let mut properties = vec![
        ("clusters".to_owned(), format!("{from},{to}")),
        (format!("{from}.bootstrap.servers"), format!("{from}:9092")),
        (format!("{to}.bootstrap.servers"), format!("{to}:9092")),
        (format!("{from}->{to}.enabled"), "true".to_owned()),
        (format!("{to}->{from}.enabled"), both_ways.is_some().to_string()),
    ];
    properties.append(&mut overrides);
    MirrorConfig::read(&properties).map_err(|error| verb.error(error.0))?;
    Ok(Statement::Change(Command::Clusters(ClusterCommand::Mirror(name, properties))))
}

/// `connect-mirror-maker.sh [-daemon] FILE [&]`.
pub(super) fn mirror_maker(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    cursor.take_word("-daemon");
    let path = cursor.expect_word("a properties file such as `mm2.properties`")?.text;
    let mut ahead = *cursor;
    if let Some(option) = ahead.word().filter(|word| word.text.starts_with('-')) {
        return Err(option.error("options aren't simulated here: one process runs every flow that the file enables"));
    }
    cursor.take_word("&");
    cursor.expect_end("the `connect-mirror-maker.sh` command")?;
    Ok(Statement::Change(Command::Clusters(ClusterCommand::MirrorFile(path))))
}

/// Validates a cluster name. Dots aren't allowed, because a dot separates the cluster prefix from a topic name.
pub(super) fn cluster_name(word: Word) -> Result<String, Error> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-';
    match word.text.starts_with(|c: char| c.is_ascii_alphabetic())
        && word.text.chars().all(is_allowed)
        && word.text.len() <= 32
    {
        true => Ok(word.text),
        false => Err(word.error(format!(
            "invalid cluster name `{}`: expected up to 32 letters, digits, or `-`, starting with a letter",
            word.text
        ))),
    }
}

/// Parses the arguments of a cluster-wide fault. Returns `None` if the command isn't one.
pub(super) fn fault(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Option<Statement>, Error> {
    let mut ahead = *cursor;
    let is_slow = verb.text == "slow" && ahead.take_word("link").is_some();
    let is_fault =
        is_slow || ["crash", "power-loss", "start", "cut", "heal", "stop", "restart", "pause"].contains(&&*verb.text);
    if !is_fault || ahead.take_word("cluster").is_none() {
        return Ok(None);
    }
    *cursor = ahead;
    let name = cluster_name(cursor.expect_word("a cluster name")?)?;
    let command = match verb.text.as_str() {
        "crash" => ClusterCommand::Nodes(name, NodesFault::Crash),
        "power-loss" => ClusterCommand::Nodes(name, NodesFault::PowerLoss),
        "start" => ClusterCommand::Nodes(name, NodesFault::Start),
        "cut" => ClusterCommand::Link([name, other_cluster(cursor)?], LinkFault::Cut),
        "heal" => ClusterCommand::Link([name, other_cluster(cursor)?], LinkFault::Heal),
        "slow" => ClusterCommand::Link([name, other_cluster(cursor)?], latency(cursor)?),
        unsupported => {
            return Err(verb.error(format!(
                "cannot `{unsupported}` a whole cluster: specify one node, or use `crash`, `power-loss`, or `start`"
            )));
        }
    };
    cursor.expect_end(&format!("the `{}` command", verb.text))?;
    Ok(Some(Statement::Change(Command::Clusters(command))))
}

/// Parses `cluster B`, the other end of the link.
fn other_cluster(cursor: &mut Cursor<'_>) -> Result<String, Error> {
    let at = cursor.position();
    cursor.take_word("cluster").ok_or_else(|| Error::new(at, "expected the other cluster, such as `cluster B`"))?;
    cluster_name(cursor.expect_word("a cluster name")?)
}

fn latency(cursor: &mut Cursor<'_>) -> Result<LinkFault, Error> {
    let at = cursor.position();
    let flag = flags::next(cursor, "slow link", &["--latency"])?;
    let flag = flag.ok_or_else(|| Error::new(at, "missing flag: expected `--latency DURATION`"))?;
    parse_duration(&flag.value(cursor, "a duration such as `300ms`")?).map(LinkFault::Slow)
}
