//! Parses `program`, which deploys a user's own code.

use super::flags;
use crate::script::ast::Statement;
use crate::script::cursor::Cursor;
use crate::script::error::Error;
use crate::sim::Command;
use crate::sim::program::{Deployment, MAX_INSTANCES};

/// `program NAME [--instances 2] [--kill] <<END`, followed by the source code and `END`.
pub(super) fn program(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let name = flags::name(cursor.expect_word("a program name")?, "program name")?;
    let (mut instances, mut kill_flag) = (None, None);
    while let Some(flag) = flags::next(cursor, "program", &["--instances", "--kill"])? {
        let word = flag.name.clone();
        if word.text == "--kill" {
            flags::set_once(&mut kill_flag, flag.expect_no_value()?, &word)?;
        } else {
            let count = flags::number(&flag.value(cursor, "a number")?, 1, MAX_INSTANCES as i64)?;
            flags::set_once(&mut instances, count as usize, &word)?;
        }
    }
    let Some((_, source)) = cursor.stdin() else {
        return Err(Error::new(cursor.position(), "missing source code: expected `<<END` followed by the code"));
    };
    let (source, instances) = (source.as_str().into(), instances.unwrap_or(1));
    Ok(Statement::Change(Command::Program(Deployment { name, source, instances, kills: kill_flag.is_some() })))
}
