//! What came out otherwise when a save was loaded by an engine that has another history for it.

use crate::base::SimTime;
use std::fmt;

/// How the history of a loaded session differs from the one that was saved. As text it is one sentence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    /// The engine that made the save.
    pub engine: String,
    /// Until here the histories are the same; none: they are the same to their end.
    pub from: Option<SimTime>,
    /// Lines of the script that this version does not understand. They are left out.
    pub left_out: Vec<String>,
    /// Commands in which an expression such as `leader(orders-0)` chose its node again, because the save does not say
    /// which one it was.
    pub chosen_again: Vec<String>,
    /// Commands that could be done then and cannot be done now.
    pub refused: Vec<String>,
    /// From here on some of what clients outside sent does not fit any more, and is left out.
    pub outside: Option<SimTime>,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.from {
            None => f.write_str("This version reads the session's script differently")?,
            Some(from) => {
                f.write_str(
                    "Kafka behaves more exactly now than when this session was saved, so its history differs ",
                )?;
                match from.0 / 100_000 {
                    0 => f.write_str("from the start")?,
                    tenths => write!(f, "from {}.{} s on", tenths / 10, tenths % 10)?,
                }
            }
        }
        let mut more = Vec::new();
        if !self.left_out.is_empty() {
            more.push(format!("{} left out", counted(&self.left_out, "is", "are")));
        }
        if !self.chosen_again.is_empty() {
            more.push(format!("{} its node again", counted(&self.chosen_again, "chose", "each chose")));
        }
        if !self.refused.is_empty() {
            more.push(format!("{} not possible any more", counted(&self.refused, "was", "were")));
        }
        if let Some(at) = self.outside {
            let tenths = at.0 / 100_000;
            more.push(format!("what clients sent fits until {}.{} s", tenths / 10, tenths % 10));
        }
        match more.is_empty() {
            true => f.write_str("."),
            false => write!(f, "; {}.", more.join(", ")),
        }
    }
}

/// `"a" is`, `"a" and "b" are`, `"a", "b" and 3 more are`.
fn counted(commands: &[String], one: &str, many: &str) -> String {
    match commands {
        [only] => format!("`{only}` {one}"),
        [first, second] => format!("`{first}` and `{second}` {many}"),
        [first, second, rest @ ..] => format!("`{first}`, `{second}` and {} more {many}", rest.len()),
        [] => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_one_sentence() {
        let plain = Difference { from: Some(SimTime(12_345_678)), ..Difference::default() };
        let start = "Kafka behaves more exactly now than when this session was saved, so its history differs from";
        assert_eq!(plain.to_string(), format!("{start} 12.3 s on."));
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
                "{start} the start; `fly` is left out, `{crash}`, `{crash}` and 1 more each chose its node again, `{crash}` \
                 and `start broker 1` were not possible any more, what clients sent fits until 5.0 s."
            )
        );
        let script = Difference { left_out: vec!["fly".into()], ..Difference::default() };
        assert_eq!(script.to_string(), "This version reads the session's script differently; `fly` is left out.");
    }
}
