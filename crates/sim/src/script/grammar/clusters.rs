//! Commands about two clusters: `mirror`, and faults of a whole cluster or of the link between them.

use super::{flags, parse_duration};
use crate::mirror::MirrorConfig;
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::{ClusterCommand, Command, LinkFault, NodesFault};

const MIRROR_FLAGS: [&str; 7] = ["--from", "--to", "--topics", "--groups", "--sync-groups", "--both-ways", "--set"];

/// `mirror NAME --from A --to B [--topics PATTERNS] [--groups PATTERNS] [--sync-groups] [--both-ways] [--set KEY=VALUE]…`.
pub(super) fn mirror(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("the mirror's name")?, "a mirror's name")?;
    let (mut from, mut to, mut back, mut set) = (None, None, None, Vec::new());
    while let Some(flag) = flags::next(cursor, "mirror", &MIRROR_FLAGS)? {
        let word = flag.name.clone();
        match word.text.as_str() {
            "--from" => flags::once(&mut from, cluster_name(flag.value(cursor, "a cluster's name")?)?, &word)?,
            "--to" => flags::once(&mut to, cluster_name(flag.value(cursor, "a cluster's name")?)?, &word)?,
            "--both-ways" => flags::once(&mut back, flag.no_value()?, &word)?,
            "--sync-groups" => {
                set.push(flag.no_value().map(|()| ("sync.group.offsets.enabled".into(), "true".into()))?)
            }
            "--set" => set.push(flags::pair(&flag.value(cursor, "KEY=VALUE")?).map(|(key, value)| (key, value.text))?),
            filter => {
                set.push((filter[2..].to_owned(), flag.value(cursor, "names or patterns, with commas between")?.text))
            }
        }
    }
    let (Some(from), Some(to)) = (from, to) else {
        return Err(Error::new(cursor.position(), "the command ends here; a mirror needs `--from A` and `--to B`"));
    };
    let mut properties = vec![
        ("clusters".to_owned(), format!("{from},{to}")),
        (format!("{from}.bootstrap.servers"), format!("{from}:9092")),
        (format!("{to}.bootstrap.servers"), format!("{to}:9092")),
        (format!("{from}->{to}.enabled"), "true".to_owned()),
        (format!("{to}->{from}.enabled"), back.is_some().to_string()),
    ];
    properties.append(&mut set);
    MirrorConfig::read(&properties).map_err(|error| verb.error(error.0))?;
    Ok(Statement::Change(Command::Clusters(ClusterCommand::Mirror(name, properties))))
}

/// `connect-mirror-maker.sh FILE [&]`.
pub(super) fn mirror_maker(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let path = cursor.expect_word("a file of properties, such as mm2.properties")?.text;
    cursor.take_word("&");
    cursor.end("the file of properties")?;
    Ok(Statement::Change(Command::Clusters(ClusterCommand::MirrorFile(path))))
}

/// A cluster's name. It stands in front of topics, and a dot there would part it.
pub(super) fn cluster_name(word: Word) -> Result<String, Error> {
    let fits = |c: char| c.is_ascii_alphanumeric() || c == '-';
    match word.text.starts_with(|c: char| c.is_ascii_alphabetic())
        && word.text.chars().all(fits)
        && word.text.len() <= 32
    {
        true => Ok(word.text),
        false => Err(word
            .error(format!("`{}` where a cluster's name belongs: a letter, then letters, digits and `-`", word.text))),
    }
}

/// Reads a fault of whole clusters from behind its verb on; nothing if the command is about something else.
pub(super) fn fault(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Option<Statement>, Error> {
    let mut ahead = *cursor;
    let is_slow = verb.text == "slow" && ahead.take_word("link").is_some();
    let is_fault =
        is_slow || ["crash", "power-loss", "start", "cut", "heal", "stop", "restart", "pause"].contains(&&*verb.text);
    if !is_fault || ahead.take_word("cluster").is_none() {
        return Ok(None);
    }
    *cursor = ahead;
    let name = cluster_name(cursor.expect_word("a cluster's name")?)?;
    let command = match verb.text.as_str() {
        "crash" => ClusterCommand::Nodes(name, NodesFault::Crash),
        "power-loss" => ClusterCommand::Nodes(name, NodesFault::PowerLoss),
        "start" => ClusterCommand::Nodes(name, NodesFault::Start),
        "cut" => ClusterCommand::Link([name, other(cursor)?], LinkFault::Cut),
        "heal" => ClusterCommand::Link([name, other(cursor)?], LinkFault::Heal),
        "slow" => ClusterCommand::Link([name, other(cursor)?], latency(cursor)?),
        one => {
            return Err(
                verb.error(format!("`{one}` takes one node; a whole cluster takes `crash`, `power-loss` and `start`"))
            );
        }
    };
    cursor.end(&format!("`{}` and what it takes", verb.text))?;
    Ok(Some(Statement::Change(Command::Clusters(command))))
}

/// `cluster B`: the link's other end.
fn other(cursor: &mut Cursor<'_>) -> Result<String, Error> {
    let at = cursor.position();
    cursor.take_word("cluster").ok_or_else(|| Error::new(at, "the other cluster belongs here, as in `cluster B`"))?;
    cluster_name(cursor.expect_word("a cluster's name")?)
}

fn latency(cursor: &mut Cursor<'_>) -> Result<LinkFault, Error> {
    let at = cursor.position();
    let flag = flags::next(cursor, "slow link", &["--latency"])?;
    let flag = flag.ok_or_else(|| Error::new(at, "the command ends here; `--latency` is missing"))?;
    parse_duration(&flag.value(cursor, "a duration such as `300ms`")?).map(LinkFault::Slow)
}
