//! Formats the results of a test run as a table.

use std::fmt::Write;

/// Notes are truncated to this width to keep the table readable.
const MAX_NOTE_WIDTH: usize = 100;

/// The result of one part.
#[derive(Debug)]
pub enum Outcome {
    /// The note says what was skipped, if anything.
    Passed(String),
    /// The note says what's needed to run the part.
    Skipped(String),
    /// The note summarizes the error. The details are in the part's output, above the table.
    Failed(String),
}

pub struct Row {
    /// The part's name, as used with `--only`.
    pub part: &'static str,
    pub outcome: Outcome,
    pub seconds: f64,
}

/// Returns `true` if the whole run passed.
pub fn is_success(rows: &[Row], require_all: bool) -> bool {
    let (_, failed, skipped) = counts(rows);
    failed == 0 && !(require_all && skipped > 0)
}

/// Formats the table, followed by a line with the counts.
pub fn table(rows: &[Row]) -> String {
    let mut text = format!("\n{:<13}{:<9}{:>8}  {}\n", "part", "result", "seconds", "notes");
    for Row { part, outcome, seconds } in rows {
        let (status, note) = match outcome {
            Outcome::Passed(note) => ("ok", note),
            Outcome::Skipped(reason) => ("skipped", reason),
            Outcome::Failed(reason) => ("FAILED", reason),
        };
        // The full error is in the part's own output.
        let note: String = note.lines().next().unwrap_or_default().chars().take(MAX_NOTE_WIDTH).collect();
        let line = format!("{part:<13}{status:<9}{seconds:>8.1}  {note}");
        writeln!(text, "{}", line.trim_end()).expect("writing to a `String` can't fail");
    }
    let (passed, failed, skipped) = counts(rows);
    writeln!(text, "{passed} passed, {failed} failed, {skipped} skipped").expect("writing to a `String` can't fail");
    text
}

fn counts(rows: &[Row]) -> (usize, usize, usize) {
    let count = |predicate: fn(&Outcome) -> bool| rows.iter().filter(|row| predicate(&row.outcome)).count();
    (
        count(|outcome| matches!(outcome, Outcome::Passed(_))),
        count(|outcome| matches!(outcome, Outcome::Failed(_))),
        count(|outcome| matches!(outcome, Outcome::Skipped(_))),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(outcomes: Vec<Outcome>) -> Vec<Row> {
        outcomes.into_iter().map(|outcome| Row { part: "part", outcome, seconds: 1.25 }).collect()
    }

    #[test]
    fn the_last_line_counts_the_parts() {
        let rows = rows(vec![
            Outcome::Passed(String::new()),
            Outcome::Failed("first\nfurther".into()),
            Outcome::Skipped("install it".into()),
        ]);
        let table = table(&rows);
        assert_eq!(table.lines().last(), Some("1 passed, 1 failed, 1 skipped"));
        assert!(table.contains("install it") && table.contains("first") && !table.contains("further"));
    }

    #[test]
    fn a_skip_fails_only_with_require_all() {
        let skipped = rows(vec![Outcome::Passed(String::new()), Outcome::Skipped("why".into())]);
        assert!(is_success(&skipped, false) && !is_success(&skipped, true));
        assert!(!is_success(&rows(vec![Outcome::Failed("why".into())]), false));
    }
}
