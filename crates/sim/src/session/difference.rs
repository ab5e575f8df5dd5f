//! Describes what changed when a save is replayed by an engine version that produces a different history.

use crate::base::SimTime;
use std::fmt;

/// How a loaded session's history differs from the saved one. Displays as a single sentence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    /// The engine version that wrote the save.
    pub engine: String,
    /// The time up to which the histories match, or `None` if they match to the end.
    pub from: Option<SimTime>,
    /// Script lines that were skipped because this version can't parse them.
    pub left_out: Vec<String>,
    /// Commands in which an expression such as `leader(orders-0)` was re-evaluated, because the save doesn't record
    /// which node it selected.
    pub chosen_again: Vec<String>,
    /// Commands that succeeded originally but are now rejected.
    pub refused: Vec<String>,
    /// The time after which some requests from external clients no longer apply and are skipped.
    pub outside: Option<SimTime>,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.from {
            None => f.write_str("This version reads the session's script differently")?,
            Some(from) => {
                f.write_str(
                    "The simulation has become more accurate since this session was saved, so its history \
                     differs ",
                )?;
                match from.0 / 100_000 {
                    0 => f.write_str("from the start")?,
                    tenths => write!(f, "from {}.{} s onward", tenths / 10, tenths % 10)?,
                }
            }
        }
        let mut details = Vec::new();
        if !self.left_out.is_empty() {
            details.push(format!("{} skipped", list_with_verb(&self.left_out, "was", "were")));
        }
        if !self.chosen_again.is_empty() {
            details.push(format!("{} its node again", list_with_verb(&self.chosen_again, "selected", "each selected")));
        }
        if !self.refused.is_empty() {
            details.push(format!("{} no longer possible", list_with_verb(&self.refused, "was", "were")));
        }
        if let Some(at) = self.outside {
            let tenths = at.0 / 100_000;
            details.push(format!("requests from external clients only apply until {}.{} s", tenths / 10, tenths % 10));
        }
        match details.is_empty() {
            true => f.write_str("."),
            false => write!(f, "; {}.", details.join(", ")),
        }
    }
}

/// Lists commands followed by a verb: `"a" is`, `"a" and "b" are`, or `"a", "b", and 3 more are`.
fn list_with_verb(commands: &[String], singular: &str, plural: &str) -> String {
    match commands {
        [only] => format!("`{only}` {singular}"),
        [first, second] => format!("`{first}` and `{second}` {plural}"),
        [first, second, rest @ ..] => format!("`{first}`, `{second}`, and {} more {plural}", rest.len()),
        [] => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn displays_as_one_sentence() {
        let plain = Difference { from: Some(SimTime(12_345_678)), ..Difference::default() };
        let start = "The simulation has become more accurate since this session was saved, so its history differs";
        assert_eq!(plain.to_string(), format!("{start} from 12.3 s onward."));
        let crash = "crash leader(orders-0)".to_owned();
        let all = Difference {
            from: Some(SimTime(99_999)),
            left_out: vec!["fly".into()],
            chosen_again: vec![crash.clone(), crash.clone(), crash.clone()],
            refused: vec![crash.clone(), "start broker 1".into()],
            outside: Some(SimTime(5_000_000)),
            ..Difference::default()
        };
        assert_eq!(
            all.to_string(),
            format!(
                "{start} from the start; `fly` was skipped, `{crash}`, `{crash}`, and 1 more each selected its node \
                 again, `{crash}` and `start broker 1` were no longer possible, requests from external clients only \
                 apply until 5.0 s."
            )
        );
        let script = Difference { left_out: vec!["fly".into()], ..Difference::default() };
        assert_eq!(script.to_string(), "This version reads the session's script differently; `fly` was skipped.");
    }
}
