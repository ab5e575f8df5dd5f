//! The open task at the end of a module. `docs/reference/lesson-format.md` describes its file.

use serde::{Deserialize, Serialize};

/// How many seeds a solution has to pass. Consecutive seeds cover every column of the test's `vary` lines.
pub const REQUIRED_RUNS: u64 = 3;

/// The seeds of the tests. The learner's own cluster has seed 1.
pub const TEST_SEEDS: std::ops::RangeInclusive<u64> = 2..=13;

/// The sections of a task's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenTask<'a> {
    /// The script of the learner's cluster. Its first notes are the title and the brief.
    pub setup: &'a str,
    /// One hint per line.
    pub hints: &'a str,
    pub test: &'a str,
    /// One paragraph per line, for a learner who has passed.
    pub explanation: &'a str,
}

impl<'a> OpenTask<'a> {
    /// Returns `None` if a section is missing.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (setup, rest) = text.split_once("\n--- hints\n")?;
        let (hints, rest) = rest.split_once("\n--- test\n")?;
        let (test, explanation) = rest.split_once("\n--- explanation\n")?;
        Some(Self { setup, hints: hints.trim(), test, explanation: explanation.trim() })
    }

    pub fn title(&self) -> &'a str {
        self.setup.lines().next().unwrap_or_default().trim_start_matches("> # ")
    }

    /// The paragraphs that describe the problem.
    pub fn brief(&self) -> impl Iterator<Item = &'a str> {
        self.setup.lines().skip(1).map_while(|line| line.strip_prefix("> "))
    }

    /// In a task about code, the name of the program to fix, and the script before it.
    pub fn program(&self) -> Option<(&'a str, &'a str)> {
        let (before, rest) = self.setup.split_once("\nprogram ")?;
        Some((rest.split_whitespace().next()?, before))
    }

    pub fn requirements(&self) -> impl Iterator<Item = &'a str> {
        self.test.lines().filter_map(|line| Some(parse_requirement(line)?.0))
    }
}

/// Splits a `require` line into its text and its predicate.
pub fn parse_requirement(line: &str) -> Option<(&str, &str)> {
    line.strip_prefix("require \"")?.split_once("\" --if ")
}

/// The result of a task's test on one seed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grade {
    pub seed: u64,
    /// What went wrong. It's empty for a pass.
    pub failures: Vec<String>,
    /// A link to the run, if it failed.
    pub link: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    const TEXT: &str = "> # Fix it\n> It’s broken.\ncluster\nprogram app <<END\nx\nEND\n--- hints\nLook.\n--- test\n\
        require \"Lose nothing\" --if lost() = 0\n> Lost.\n--- explanation\nGood.\n";

    #[test]
    fn a_file_is_split_into_its_parts() {
        let task = OpenTask::parse(TEXT).unwrap();
        assert_eq!((task.title(), task.hints, task.explanation), ("Fix it", "Look.", "Good."));
        assert_eq!(Vec::from_iter(task.brief().chain(task.requirements())), ["It’s broken.", "Lose nothing"]);
        assert_eq!(task.program(), Some(("app", "> # Fix it\n> It’s broken.\ncluster")));
    }

    #[test]
    fn damaged_files_never_panic() {
        let mut rng = Rng::stream(1, "open tasks");
        for _ in 0..2_000 {
            let text: String = TEXT.chars().filter(|_| rng.below(40) > 0).collect();
            let Some(task) = OpenTask::parse(&text) else { continue };
            let mut parts = task.brief().chain(task.requirements()).chain(task.program().map(|(name, _)| name));
            assert!(parts.all(|part| text.contains(part)) && text.contains(task.title()));
        }
    }
}
