//! The files that a tool can read: those that its words name, and its standard input.

use super::java::properties;
use super::options::Options;
use crate::client::ConfigError;
use crate::client::admin::{AdminConfig, Throwable};

/// The files that a tool can read.
#[derive(Clone, Debug, Default)]
pub(super) struct Files {
    stdin: Option<String>,
    /// Path and text of each.
    named: Vec<(String, String)>,
}

impl Files {
    pub(super) fn new(stdin: Option<String>) -> Self {
        Self { stdin, named: Vec::new() }
    }

    /// With files that words name.
    pub(super) fn with(self, named: &[(String, String)]) -> Self {
        Self { named: named.to_vec(), ..self }
    }

    /// A file's text.
    ///
    /// # Errors
    /// `NoSuchFileException`.
    pub(super) fn read(&self, path: &str) -> Result<&str, Throwable> {
        if path == "/dev/stdin" {
            return Ok(self.stdin.as_deref().unwrap_or_default());
        }
        let named = self.named.iter().find(|(name, _)| name == path);
        named.map(|(_, text)| &**text).ok_or_else(|| Throwable::new("java.nio.file.NoSuchFileException", path))
    }

    /// The configs of a file, if one is named (`Utils.loadProps`).
    ///
    /// # Errors
    /// When there is no such file.
    pub(super) fn configs(&self, path: Option<&str>) -> Result<Vec<(String, String)>, Throwable> {
        path.map_or_else(|| Ok(Vec::new()), |path| self.read(path).map(properties))
    }
}

/// The configs of the file that an option names.
///
/// # Errors
/// When there is no such file.
pub(super) fn command_config(options: &Options, name: &str, files: &Files) -> Result<Vec<(String, String)>, Throwable> {
    files.configs(options.one(name)?)
}

/// Sets an admin client up with configs.
///
/// # Errors
/// `ConfigException` for a value that Kafka refuses.
pub(super) fn set_up(config: &mut AdminConfig, configs: &[(String, String)]) -> Result<(), Throwable> {
    let refused = |error: ConfigError| Throwable::new(Throwable::CONFIG, error.to_string());
    configs.iter().try_for_each(|(name, value)| config.set(name, value)).map_err(refused)
}
