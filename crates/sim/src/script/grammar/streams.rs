//! Parses `streams`, which starts a Kafka Streams application. Each operator is a flag, and records pass through them
//! in order.

use super::flags::{self, Flag};
use crate::base::SimDuration;
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::{Command, StreamsCommand};
use crate::streams::{Condition, Field, Operator, StreamsConfig, Topology, Window};

const FLAGS: [&str; 16] = [
    "--from",
    "--filter",
    "--map",
    "--split-words",
    "--repartition",
    "--join",
    "--group-by",
    "--window",
    "--grace",
    "--count",
    "--sum",
    "--store",
    "--to",
    "--instances",
    "--exactly-once",
    "--property",
];

const MAX_INSTANCES: i64 = 20;

const EXPECTED_FIELD: &str = "`key`, `value`, or a field such as `value.amount`";

/// The parsed flags of a `streams` command.
#[derive(Default)]
struct StreamsFlags {
    from: Option<String>,
    operators: Vec<Operator>,
    /// A `--group-by` that still needs its `--count` or `--sum`: the flag, its field, and its window.
    pending_group_by: Option<(Word, Field, Option<Window>)>,
    to: Option<String>,
    instances: Option<u32>,
    properties: Vec<(String, String)>,
}

/// `streams NAME --from T OPERATOR… [--to T] [--instances N] [--property K=V]…`. With only the last two flags, it
/// changes a running application.
pub(super) fn streams(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let application = flags::name(cursor.expect_word("an application name")?, "application name")?;
    let mut parsed = StreamsFlags::default();
    while let Some(flag) = flags::next(cursor, "streams", &FLAGS)? {
        parsed.apply_flag(flag, cursor)?;
    }
    parsed.check_no_pending_group_by()?;
    let StreamsFlags { from, operators, to, instances, properties, .. } = parsed;
    let command = match from {
        Some(from) => {
            let topology = Topology::new(&application, &from, &operators, to.as_deref());
            let topology = topology.map_err(|error| verb.error(error))?;
            let config = StreamsConfig::new(&application, topology, properties).map_err(|error| verb.error(error.0))?;
            if instances == Some(0) {
                return Err(verb.error("expected at least one instance for a new application"));
            }
            StreamsCommand::Start(Box::new(config), instances.unwrap_or(1))
        }
        None if !operators.is_empty() || to.is_some() || instances.is_none() && properties.is_empty() => {
            return Err(Error::new(cursor.position(), "missing flag: expected `--from TOPIC`"));
        }
        None => StreamsCommand::Change { application, instances, properties },
    };
    Ok(Statement::Change(Command::Streams(command)))
}

impl StreamsFlags {
    fn apply_flag(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        match name.text.as_str() {
            "--from" => flags::set_once(&mut self.from, flag.value(cursor, "a topic name")?.text, &name)?,
            "--to" => flags::set_once(&mut self.to, flag.value(cursor, "a topic name")?.text, &name)?,
            "--instances" => {
                let count = flags::number(&flag.value(cursor, "a number")?, 0, MAX_INSTANCES)?;
                flags::set_once(&mut self.instances, count as u32, &name)?;
            }
            "--exactly-once" => {
                flag.expect_no_value()?;
                self.properties.push(("processing.guarantee".into(), "exactly_once_v2".into()));
            }
            "--property" => {
                let (key, value) = flags::key_value(&flag.value(cursor, "KEY=VALUE")?)?;
                self.properties.push((key, value.text));
            }
            "--window" | "--grace" | "--count" | "--sum" | "--store" => self.apply_aggregation_flag(flag, cursor)?,
            _ => {
                self.check_no_pending_group_by()?;
                self.apply_operator_flag(flag, cursor)?;
            }
        }
        Ok(())
    }

    fn apply_operator_flag(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        self.operators.push(match name.text.as_str() {
            "--filter" => {
                let word = flag.value(cursor, "a condition such as 'value.amount >= 100'")?;
                Operator::Filter(Condition::parse(&word.text).map_err(|error| word.error(error))?)
            }
            "--map" => {
                let word = flag.value(cursor, "`key=…` or `value=…`")?;
                match flags::key_value(&word) {
                    Ok((part, value)) if part == "key" => Operator::MapKey(field(&value)?),
                    Ok((part, value)) if part == "value" => Operator::MapValue(field(&value)?),
                    _ => {
                        let text = &word.text;
                        return Err(word.error(format!(
                            "invalid mapping `{text}`: expected `key=…` or `value=…`, such as `key=value.customer`"
                        )));
                    }
                }
            }
            "--split-words" => flag.expect_no_value().map(|()| Operator::SplitWords)?,
            "--repartition" => Operator::Repartition(flags::name(flag.value(cursor, "a name")?, "name")?),
            "--join" => Operator::Join(flag.value(cursor, "the table's topic")?.text),
            _ => {
                self.pending_group_by = Some((name, field(&flag.value(cursor, EXPECTED_FIELD)?)?, None));
                return Ok(());
            }
        });
        Ok(())
    }

    fn apply_aggregation_flag(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        let misplaced = |before: &str| Err(name.error(format!("`{}` must come after {before}", name.text)));
        match (name.text.as_str(), &mut self.pending_group_by, self.operators.last_mut()) {
            ("--store", None, Some(Operator::Aggregate { store, .. })) => {
                flags::set_once(store, flags::name(flag.value(cursor, "a store name")?, "store name")?, &name)
            }
            ("--store", ..) => misplaced("`--count` or `--sum`"),
            ("--grace", Some((.., Some(window))), _) => {
                window.grace = super::parse_duration(&flag.value(cursor, "a duration such as `5s`")?)?;
                Ok(())
            }
            ("--grace", ..) => misplaced("`--window`"),
            (_, None, _) => misplaced("`--group-by`, as in `--group-by key --count`"),
            ("--window", Some((.., window)), _) => {
                let word = flag.value(cursor, "a duration such as `10s`")?;
                let size = super::parse_duration(&word)?;
                if size.as_millis() == 0 {
                    return Err(word.error("invalid window: expected at least 1ms"));
                }
                flags::set_once(window, Window { size, grace: SimDuration::ZERO }, &name)
            }
            (aggregation, Some((_, by, window)), _) => {
                let sum = match aggregation {
                    "--sum" => Some(field(&flag.value(cursor, EXPECTED_FIELD)?)?),
                    _ => flag.expect_no_value().map(|()| None)?,
                };
                self.operators.push(Operator::Aggregate { by: by.clone(), window: *window, sum, store: None });
                self.pending_group_by = None;
                Ok(())
            }
        }
    }

    fn check_no_pending_group_by(&self) -> Result<(), Error> {
        match &self.pending_group_by {
            Some((flag, ..)) => Err(flag.error("missing `--count` or `--sum` after `--group-by`")),
            None => Ok(()),
        }
    }
}

fn field(word: &Word) -> Result<Field, Error> {
    Field::parse(&word.text).map_err(|error| word.error(error))
}
