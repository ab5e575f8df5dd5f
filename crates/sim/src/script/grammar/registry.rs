//! Parses `registry`, which starts a schema registry.

use super::flags;
use crate::client::registry::RegistryConfig;
use crate::script::ast::Statement;
use crate::script::cursor::Cursor;
use crate::script::error::Error;
use crate::sim::{Command, REGISTRY};

/// `registry [NAME] [--port 8081] [--set KEY=VALUE]…`.
pub(super) fn registry(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let mut ahead = *cursor;
    let name = match ahead.word().filter(|word| !word.text.starts_with('-')) {
        Some(word) => {
            *cursor = ahead;
            flags::name(word, "registry name")?
        }
        None => REGISTRY.to_owned(),
    };
    let (mut config, mut port) = (RegistryConfig::default(), None);
    while let Some(flag) = flags::next(cursor, "registry", &["--port", "--set"])? {
        let name = flag.name.clone();
        if name.text == "--port" {
            flags::set_once(&mut port, flags::number(&flag.value(cursor, "a port")?, 1, 65_535)? as u16, &name)?;
        } else {
            let word = flag.value(cursor, "KEY=VALUE")?;
            let (key, value) = flags::key_value(&word)?;
            config.set(&key, &value.text).map_err(|error| word.error(error.to_string()))?;
        }
    }
    config.port = port.unwrap_or(config.port);
    Ok(Statement::Change(Command::Registry { name, config }))
}
