//! Parses `copier`, which runs a consumer and a producer in one process and copies records in transactions.

use super::clients::ProducerFlags;
use super::consumers::ConsumerFlags;
use super::flags;
use crate::client::{CopierChanges, Reads};
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::Command;

const FLAGS: [&str; 7] =
    ["--from", "--to", "--group", "--transactional-id", "--work", "--consumer-property", "--producer-property"];

/// `copier NAME --from A --to B --group G --transactional-id T [--work 20ms] …`.
pub(super) fn copier(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("a copier name")?, "copier name")?;
    let changes = changes("copier", cursor)?;
    let missing = [
        (changes.consumer.reads.is_none(), "`--from TOPIC`"),
        (changes.producer.topic.is_none(), "`--to TOPIC`"),
        (changes.consumer.group.is_none(), "`--group NAME`"),
        (!changes.is_transactional(), "`--transactional-id ID`"),
    ];
    if let Some((_, flag)) = missing.into_iter().find(|(is_missing, _)| *is_missing) {
        return Err(Error::new(cursor.position(), format!("missing flag: expected {flag}")));
    }
    let config = changes.config(None).map_err(|error| verb.error(error.to_string()))?;
    Ok(Statement::Change(Command::Copier { name, config: Box::new(config) }))
}

/// Parses a copier's flags.
pub(super) fn changes(command: &str, cursor: &mut Cursor<'_>) -> Result<CopierChanges, Error> {
    let (mut consumer, mut producer) = (ConsumerFlags::default(), ProducerFlags::default());
    let (mut from, mut id) = (None, None);
    while let Some(flag) = flags::next(cursor, command, &FLAGS)? {
        let name = flag.name.clone();
        match name.text.as_str() {
            "--from" => flags::set_once(&mut from, flag.value(cursor, "a topic name")?.text, &name)?,
            "--to" => flags::set_once(&mut producer.changes.topic, flag.value(cursor, "a topic name")?.text, &name)?,
            "--transactional-id" => {
                let value = flag.value(cursor, "an ID such as `c-1`")?;
                flags::set_once(&mut id, (), &name)?;
                producer.set_property("transactional.id".to_owned(), &value)?;
            }
            "--producer-property" => producer.apply_flag(flag, cursor)?,
            _ => consumer.apply_flag(flag, cursor)?,
        }
    }
    consumer.changes.reads = from.map(|topic| Reads::Topics(vec![topic]));
    Ok(CopierChanges { consumer: consumer.changes, producer: producer.changes })
}
