//! `streams`: a Kafka Streams application. Its operators are flags, in the order in which a record meets them.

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

const FIELD: &str = "`key`, `value` or a field such as `value.amount`";

/// What `streams` was given.
#[derive(Default)]
struct Given {
    from: Option<String>,
    operators: Vec<Operator>,
    /// A `--group-by` that waits for its `--count` or `--sum`: the flag, its field and its windows.
    grouped: Option<(Word, Field, Option<Window>)>,
    to: Option<String>,
    instances: Option<u32>,
    properties: Vec<(String, String)>,
}

/// `streams NAME --from T OPERATOR… [--to T] [--instances N] [--property K=V]…`, or the last two alone for a change.
pub(super) fn streams(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let application = flags::name(cursor.expect_word("the application's name")?, "an application's name")?;
    let mut given = Given::default();
    while let Some(flag) = flags::next(cursor, "streams", &FLAGS)? {
        given.take(flag, cursor)?;
    }
    given.check_not_grouped()?;
    let Given { from, operators, to, instances, properties, .. } = given;
    let command = match from {
        Some(from) => {
            let topology = Topology::new(&application, &from, &operators, to.as_deref());
            let topology = topology.map_err(|error| verb.error(error))?;
            let config = StreamsConfig::new(&application, topology, properties).map_err(|error| verb.error(error.0))?;
            if instances == Some(0) {
                return Err(verb.error("a new application needs one instance at least"));
            }
            StreamsCommand::Start(Box::new(config), instances.unwrap_or(1))
        }
        None if !operators.is_empty() || to.is_some() || instances.is_none() && properties.is_empty() => {
            return Err(Error::new(
                cursor.position(),
                "the command ends here; `--from` and a topic's name are missing",
            ));
        }
        None => StreamsCommand::Change { application, instances, properties },
    };
    Ok(Statement::Change(Command::Streams(command)))
}

impl Given {
    fn take(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        match name.text.as_str() {
            "--from" => flags::once(&mut self.from, flag.value(cursor, "a topic's name")?.text, &name)?,
            "--to" => flags::once(&mut self.to, flag.value(cursor, "a topic's name")?.text, &name)?,
            "--instances" => {
                let count = flags::number(&flag.value(cursor, "a number")?, 0, MAX_INSTANCES)?;
                flags::once(&mut self.instances, count as u32, &name)?;
            }
            "--exactly-once" => {
                flag.no_value()?;
                self.properties.push(("processing.guarantee".into(), "exactly_once_v2".into()));
            }
            "--property" => {
                let (key, value) = flags::pair(&flag.value(cursor, "KEY=VALUE")?)?;
                self.properties.push((key, value.text));
            }
            "--window" | "--grace" | "--count" | "--sum" | "--store" => self.take_of_aggregation(flag, cursor)?,
            _ => {
                self.check_not_grouped()?;
                self.take_operator(flag, cursor)?;
            }
        }
        Ok(())
    }

    fn take_operator(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        self.operators.push(match name.text.as_str() {
            "--filter" => {
                let word = flag.value(cursor, "a condition such as 'value.amount >= 100'")?;
                Operator::Filter(Condition::parse(&word.text).map_err(|error| word.error(error))?)
            }
            "--map" => {
                let word = flag.value(cursor, "`key=…` or `value=…`")?;
                match flags::pair(&word) {
                    Ok((part, value)) if part == "key" => Operator::MapKey(field(&value)?),
                    Ok((part, value)) if part == "value" => Operator::MapValue(field(&value)?),
                    _ => {
                        let text = &word.text;
                        return Err(word.error(format!("`{text}` where `key=value.customer` or the like belongs")));
                    }
                }
            }
            "--split-words" => flag.no_value().map(|()| Operator::SplitWords)?,
            "--repartition" => Operator::Repartition(flags::name(flag.value(cursor, "a name")?, "a name")?),
            "--join" => Operator::Join(flag.value(cursor, "the topic of a table")?.text),
            _ => {
                self.grouped = Some((name, field(&flag.value(cursor, FIELD)?)?, None));
                return Ok(());
            }
        });
        Ok(())
    }

    fn take_of_aggregation(&mut self, flag: Flag, cursor: &mut Cursor<'_>) -> Result<(), Error> {
        let name = flag.name.clone();
        let misplaced = |before: &str| Err(name.error(format!("`{}` belongs behind {before}", name.text)));
        match (name.text.as_str(), &mut self.grouped, self.operators.last_mut()) {
            ("--store", None, Some(Operator::Aggregate { store, .. })) => {
                flags::once(store, flags::name(flag.value(cursor, "a store's name")?, "a store's name")?, &name)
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
                    return Err(word.error("a window is a millisecond long at least"));
                }
                flags::once(window, Window { size, grace: SimDuration::ZERO }, &name)
            }
            (what, Some((_, by, window)), _) => {
                let sum = match what {
                    "--sum" => Some(field(&flag.value(cursor, FIELD)?)?),
                    _ => flag.no_value().map(|()| None)?,
                };
                self.operators.push(Operator::Aggregate { by: by.clone(), window: *window, sum, store: None });
                self.grouped = None;
                Ok(())
            }
        }
    }

    fn check_not_grouped(&self) -> Result<(), Error> {
        match &self.grouped {
            Some((flag, ..)) => Err(flag.error("`--group-by` needs `--count` or `--sum` behind it")),
            None => Ok(()),
        }
    }
}

fn field(word: &Word) -> Result<Field, Error> {
    Field::parse(&word.text).map_err(|error| word.error(error))
}
