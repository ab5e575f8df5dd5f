//! The files that a tool can read: stdin, and the files named in its arguments.

use super::java::parse_properties;
use super::options::Options;
use crate::client::ConfigError;
use crate::client::admin::{AdminConfig, Throwable};

#[derive(Clone, Debug, Default)]
pub(super) struct Files {
    stdin: Option<String>,
    /// Each file's path and contents.
    named: Vec<(String, String)>,
}

impl Files {
    pub(super) fn new(stdin: Option<String>) -> Self {
        Self { stdin, named: Vec::new() }
    }

    /// Adds the files named in the arguments.
    pub(super) fn with_files(self, named: &[(String, String)]) -> Self {
        Self { named: named.to_vec(), ..self }
    }

    /// Returns a file's contents.
    ///
    /// # Errors
    /// Returns `NoSuchFileException` if the file doesn't exist.
    pub(super) fn read(&self, path: &str) -> Result<&str, Throwable> {
        if path == "/dev/stdin" {
            return Ok(self.stdin.as_deref().unwrap_or_default());
        }
        let named = self.named.iter().find(|(name, _)| name == path);
        named.map(|(_, text)| &**text).ok_or_else(|| Throwable::new("java.nio.file.NoSuchFileException", path))
    }

    /// Like [`Self::read`], but wraps the exception in an `IOException` (`Utils.readFileAsString`).
    pub(super) fn read_as_string(&self, path: &str) -> Result<&str, Throwable> {
        let unreadable =
            |cause| Throwable::new("java.io.IOException", format!("Unable to read file {path}")).caused_by(cause);
        self.read(path).map_err(unreadable)
    }

    /// Loads the configs from `path`, if it's set (`Utils.loadProps`).
    ///
    /// # Errors
    /// Fails if the file doesn't exist.
    pub(super) fn load_configs(&self, path: Option<&str>) -> Result<Vec<(String, String)>, Throwable> {
        path.map_or_else(|| Ok(Vec::new()), |path| self.read(path).map(parse_properties))
    }
}

/// Loads the configs from the file that option `name` points to.
///
/// # Errors
/// Fails if the file doesn't exist.
pub(super) fn command_config(options: &Options, name: &str, files: &Files) -> Result<Vec<(String, String)>, Throwable> {
    files.load_configs(options.value_of(name)?)
}

/// Applies configs to an admin client.
///
/// # Errors
/// Returns `ConfigException` for a value that Kafka rejects.
pub(super) fn apply_configs(config: &mut AdminConfig, configs: &[(String, String)]) -> Result<(), Throwable> {
    let config_exception = |error: ConfigError| Throwable::new(Throwable::CONFIG, error.to_string());
    configs.iter().try_for_each(|(name, value)| config.set(name, value)).map_err(config_exception)
}
