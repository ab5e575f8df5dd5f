//! Explains one line of a simulated process's log.

use crate::{Message, identify};
use terrarium_base::logs::LogLine;
use terrarium_model::logs::LogRow;

/// Explains the lines that the catalog doesn't have. Each explanation is followed by a line with the text that it
/// applies to, separated by `|`. The first match wins.
const NOTES: &str = include_str!("simulated.txt");

/// Returns the catalog's messages in a simulated line.
pub fn messages_in(line: &LogLine) -> Vec<&'static Message> {
    // "Session expired." and "Node 1 disconnected." are so generic that the catalog requires their logger's prefix,
    // which a `LogLine` doesn't have.
    let prefix = if line.message == "Session expired." { "[ZooKeeperClient]" } else { "[clientId=]" };
    identify(&format!("{prefix} {}", line.message))
}

/// Explains a line with its most urgent message, or else with a note.
pub fn annotate(line: LogLine) -> LogRow {
    let message = messages_in(&line).into_iter().min_by_key(|message| message.verdict);
    let explanation = message.map(|message| message.meaning().summary).or_else(|| note(&line.message));
    LogRow {
        id: message.map(|message| message.id.into()),
        explanation: explanation.unwrap_or("").replace("**", ""),
        line,
    }
}

fn note(text: &str) -> Option<&'static str> {
    let mut pairs = NOTES.lines().zip(NOTES.lines().skip(1)).step_by(2);
    pairs
        .find(|(_, fragments)| fragments.trim().split('|').any(|fragment| text.contains(fragment)))
        .map(|(note, _)| note)
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_base::SimTime;
    use terrarium_base::logs::Level;

    #[test]
    fn a_line_is_not_matched_with_another_loggers_prefix() {
        for (message, id) in [
            ("[GroupId billing] Member a fenced from the group because the member session expired.", "member-failed"),
            ("Session expired.", "zookeeper-unavailable"),
            ("Node 1 disconnected.", "disconnected"),
        ] {
            let line =
                LogLine { at: SimTime::ZERO, process: "broker 1".into(), level: Level::Info, message: message.into() };
            assert_eq!(Vec::from_iter(messages_in(&line).iter().map(|found| found.id)), [id], "{message}");
        }
    }
}
