//! The arguments of `logs`, `docker logs`, and `docker compose logs`.

use super::cursor::Word;
use super::error::Error;
use crate::base::SimDuration;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum LogsCommand {
    Script,
    Docker,
    Compose,
}

/// Which lines to print, and how.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct LogsRequest {
    pub(super) command: LogsCommand,
    /// Processes or containers. Without any, it's every process.
    pub(super) names: Vec<String>,
    /// The most lines to print for each process.
    pub(super) tail: usize,
    pub(super) since: Option<SimDuration>,
    pub(super) until: Option<SimDuration>,
    pub(super) follows: bool,
    pub(super) has_timestamps: bool,
    pub(super) hides_names: bool,
}

impl LogsRequest {
    pub(super) fn parse(command: LogsCommand, words: &[Word]) -> Result<Self, Error> {
        let mut request = Self {
            command,
            names: Vec::new(),
            tail: usize::MAX,
            since: None,
            until: None,
            follows: false,
            has_timestamps: false,
            hides_names: false,
        };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let (flag, attached) = word.split_flag(&["-n"]);
            let mut value = || attached.or_else(|| words.next().map(|word| &*word.text)).unwrap_or_default();
            let invalid = |expected: &str| word.error(format!("invalid `{flag}`: expected {expected}"));
            match flag {
                _ if !flag.starts_with('-') => request.names.push(word.text.clone()),
                "-n" | "--tail" => {
                    request.tail = match value() {
                        "all" | "-1" => usize::MAX,
                        lines => lines.parse::<u32>().map_err(|_| invalid("a number of lines, such as 20"))? as usize,
                    }
                }
                "--since" | "--until" => {
                    let age = value().parse().map_err(|_| invalid("a duration, such as `30s`"))?;
                    *(if flag == "--since" { &mut request.since } else { &mut request.until }) = Some(age);
                }
                "-f" | "--follow" => request.follows = true,
                "-t" | "--timestamps" => request.has_timestamps = true,
                "-ft" | "-tf" => {
                    request.follows = true;
                    request.has_timestamps = true;
                }
                "--no-log-prefix" => request.hides_names = true,
                "--no-color" | "--details" => {}
                _ => return Err(word.error(format!("unknown option `{flag}`: try `--tail 20` or `--since 30s`"))),
            }
        }
        Ok(request)
    }
}
