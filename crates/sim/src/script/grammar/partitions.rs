//! Parses `partition` and `heal partition`.

use super::{consumers, flags};
use crate::base::TopicPartition;
use crate::cluster::PartitionState;
use crate::script::ast::Statement;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;

const FLAGS: [&str; 8] =
    ["--leader", "--isr", "--replicas", "--elr", "--last-known-elr", "--adding", "--removing", "--offline"];

/// More than any partition has.
const MAX_REPLICAS: usize = 1_000;

/// `partition orders-0 --leader 2 --isr 2,3`.
pub(super) fn set_state(verb: &Word, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let tp = partition(cursor)?;
    let mut values = [const { None }; FLAGS.len()];
    while let Some(flag) = flags::next(cursor, "partition", &FLAGS)? {
        let name = flag.name.clone();
        let index = FLAGS.iter().position(|known| *known == name.text).expect("the flag is known");
        let word = flag.value(cursor, "broker IDs such as `1,2`, or `none`,")?;
        let ids = broker_ids(&word)?;
        if name.text == "--leader" && ids.len() > 1 {
            return Err(word.error(format!("invalid leader `{}`: expected one broker ID, or `none`", word.text)));
        } else if name.text == "--replicas" && ids.is_empty() {
            return Err(word.error("invalid replicas `none`: expected at least one broker ID"));
        }
        flags::set_once(&mut values[index], ids, &name)?;
    }
    let [Some(leader), Some(isr), optional @ ..] = values else {
        return Err(verb.error("missing flag: expected both `--leader` and `--isr`, as in `--leader 2 --isr 2,3`"));
    };
    let [replicas, elr, last_known_elr, adding, removing, offline] = optional.map(Option::unwrap_or_default);
    let leader = leader.first().copied();
    let state = PartitionState { leader, replicas, isr, elr, last_known_elr, adding, removing, offline };
    Ok(Statement::SetPartition(tp, Box::new(state)))
}

/// `heal partition orders-0`.
pub(super) fn heal(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let tp = partition(cursor)?;
    cursor.expect_end("the `heal` command")?;
    Ok(Statement::HealPartition(tp))
}

fn partition(cursor: &mut Cursor<'_>) -> Result<TopicPartition, Error> {
    let word = cursor.expect_word("a partition such as `orders-0`")?;
    consumers::partition(&word.text, word.at)
}

fn broker_ids(word: &Word) -> Result<Vec<i32>, Error> {
    let mut ids = Vec::new();
    for part in word.text.split(',').filter(|_| word.text != "none") {
        let id = part.parse().ok().filter(|id| *id >= 0 && !ids.contains(id) && ids.len() < MAX_REPLICAS);
        ids.push(id.ok_or_else(|| {
            word.error(format!("invalid broker list `{}`: expected distinct IDs such as `1,2`, or `none`", word.text))
        })?);
    }
    Ok(ids)
}
