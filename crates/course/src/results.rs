//! Reads and writes the results file that a learner hands to a teacher: a few lines of text with a version and a
//! checksum.
//!
//! ```text
//! Kafka Terrarium results 1
//! learner 5f0c2a9be1d3
//! name Jörg Müller
//! saved 2026-03-04T10:15:00Z
//! lesson 1.1 B wrong task
//! lesson 1.2 A right
//! end 8c1f03aa
//! ```
//!
//! A `lesson` line has the first prediction, whether it was correct, and whether the task is solved. The parser ignores
//! unknown lines and words. `end` has the CRC-32C of all the lines before it.

use std::fmt::Write as _;
use terrarium_model::lesson::letter;

const HEADER: &str = "Kafka Terrarium results ";

const VERSION: u32 = 1;

/// One learner's results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Results {
    /// A random ID from the learner's browser, because two learners can have the same name.
    pub learner: u64,
    /// The name, as the learner typed it.
    pub name: String,
    /// When the file was saved, in ISO 8601 format.
    pub saved: String,
    /// In course order.
    pub lessons: Vec<LessonResult>,
}

/// A learner's result for one lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LessonResult {
    pub id: String,
    /// The option that the learner first predicted, counted from 0. Progress saved by older versions doesn't have it.
    pub answer: Option<usize>,
    /// Whether the prediction was correct.
    pub held: bool,
    /// Whether the task is solved.
    pub solved: bool,
}

/// Why a results file can't be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResultsFileError {
    /// It isn't a results file.
    Foreign,
    /// A newer version saved it.
    Newer,
    /// It was corrupted or edited after it was saved.
    Damaged,
}

impl ResultsFileError {
    /// Returns the end of a sentence that starts with the file's name.
    pub(crate) fn explanation(self) -> &'static str {
        match self {
            Self::Foreign => "isn’t a Kafka Terrarium results file.",
            Self::Newer => "was saved by a newer version of Kafka Terrarium.",
            Self::Damaged => "is damaged or was edited after it was saved. Ask for a new copy.",
        }
    }
}

/// Returns a learner's name, or a label made from their ID if they didn't give one.
pub(crate) fn display_name(name: &str, learner: u64) -> String {
    if name.is_empty() { format!("Anonymous {:04X}", learner & 0xffff) } else { name.to_owned() }
}

impl Results {
    /// Returns the file's contents.
    pub fn write(&self) -> String {
        // The name must stay on one line, whatever the learner typed.
        let name: String = self.name.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
        let mut text =
            format!("{HEADER}{VERSION}\nlearner {:x}\nname {}\nsaved {}\n", self.learner, name.trim(), self.saved);
        for LessonResult { id, answer, held, solved } in &self.lessons {
            let answer = answer.map_or('-', letter);
            let (held, solved) = (if *held { "right" } else { "wrong" }, if *solved { " task" } else { "" });
            // Writing to a `String` can't fail.
            let _ = writeln!(text, "lesson {id} {answer} {held}{solved}");
        }
        let sum = checksum(text.lines());
        text + &format!("end {sum:08x}\n")
    }

    /// Parses a results file.
    ///
    /// # Errors
    /// Fails if it isn't a results file, is from a newer version, or is damaged.
    pub fn read(bytes: &[u8]) -> Result<Self, ResultsFileError> {
        let text = String::from_utf8_lossy(bytes);
        // Editors and email clients may add a byte order mark or change the line endings.
        let lines: Vec<&str> = text.trim_start_matches('\u{feff}').trim_end().lines().collect();
        let version = lines.first().and_then(|line| line.strip_prefix(HEADER)).ok_or(ResultsFileError::Foreign)?;
        if version.parse::<u32>().map_err(|_| ResultsFileError::Damaged)? > VERSION {
            return Err(ResultsFileError::Newer);
        }
        let (end, lines) = lines.split_last().ok_or(ResultsFileError::Foreign)?;
        if *end != format!("end {:08x}", checksum(lines.iter().copied())) {
            return Err(ResultsFileError::Damaged);
        }
        let mut results = Self::default();
        lines.iter().skip(1).try_for_each(|line| results.parse_line(line)).ok_or(ResultsFileError::Damaged)?;
        Ok(results)
    }

    /// Parses one line into `self`. Returns `None` if the line is malformed.
    fn parse_line(&mut self, line: &str) -> Option<()> {
        let (keyword, rest) = line.split_once(' ').unwrap_or((line, ""));
        match keyword {
            "learner" => self.learner = u64::from_str_radix(rest, 16).ok()?,
            "name" => self.name = rest.to_owned(),
            "saved" => self.saved = rest.to_owned(),
            "lesson" => {
                let mut words = rest.split(' ');
                let (id, answer, outcome) = (words.next()?, words.next()?, words.next()?);
                let answer = match answer.as_bytes() {
                    b"-" => None,
                    [letter @ b'A'..=b'Z'] => Some(usize::from(letter - b'A')),
                    _ => return None,
                };
                let result = LessonResult {
                    id: id.to_owned(),
                    answer,
                    held: outcome == "right",
                    solved: words.any(|it| it == "task"),
                };
                self.lessons.push(result);
            }
            _ => {}
        }
        Some(())
    }
}

fn checksum<'a>(lines: impl Iterator<Item = &'a str>) -> u32 {
    lines.fold(0, |sum, line| crc32c::crc32c_append(crc32c::crc32c_append(sum, line.as_bytes()), b"\n"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_base::Rng;

    const SAVED: &str = "Kafka Terrarium results 1
learner 5f0c2a9be1d3
name Jörg Müller
saved 2026-03-04T10:15:00Z
lesson 1.1 B wrong task
lesson 1.2 - right
";

    fn with_end(text: &str) -> String {
        format!("{text}end {:08x}\n", checksum(text.lines()))
    }

    fn sample_results() -> Results {
        let result =
            |id: &str, answer, is_correct, solved| LessonResult { id: id.into(), answer, held: is_correct, solved };
        Results {
            learner: 0x5f0c_2a9b_e1d3,
            name: "Jörg Müller".into(),
            saved: "2026-03-04T10:15:00Z".into(),
            lessons: vec![result("1.1", Some(1), false, true), result("1.2", None, true, false)],
        }
    }

    #[test]
    fn version_1_round_trips_unchanged() {
        assert_eq!(sample_results().write(), format!("{SAVED}end 35e38ef8\n"));
        assert_eq!(Results::read(sample_results().write().as_bytes()), Ok(sample_results()));
    }

    #[test]
    fn ignores_line_endings_a_bom_and_unknown_words() {
        let emailed = format!("\u{feff}{}\r\n", sample_results().write().replace('\n', "\r\n"));
        assert_eq!(Results::read(emailed.as_bytes()), Ok(sample_results()));
        let extended =
            with_end(&SAVED.replace("wrong task", "wrong sure task slowly").replace("saved", "mood good\nsaved"));
        assert_eq!(Results::read(extended.as_bytes()), Ok(sample_results()));
    }

    #[test]
    fn distinguishes_damaged_newer_and_foreign_files() {
        let text = sample_results().write();
        let read = |text: &str| Results::read(text.as_bytes()).unwrap_err();
        assert_eq!(read(&text[..text.len() / 2]), ResultsFileError::Damaged);
        assert_eq!(read(&text.replace("wrong", "right")), ResultsFileError::Damaged);
        assert_eq!(read(&with_end(&SAVED.replace("1.1 B", "1.1 BB"))), ResultsFileError::Damaged);
        assert_eq!(read(&text.replace("results 1", "results 2")), ResultsFileError::Newer);
        assert_eq!(
            (read(""), read("KTERRASV"), read("\u{feff}\n")),
            (ResultsFileError::Foreign, ResultsFileError::Foreign, ResultsFileError::Foreign)
        );
        assert_eq!(Results::read(b"\x89PNG\r\n\x1a\n\xff\xfe\0"), Err(ResultsFileError::Foreign));
    }

    #[test]
    fn random_results_round_trip_and_corruption_is_detected() {
        let mut rng = Rng::stream(7, "results");
        let chars = ['a', 'Ü', '=', ',', '"', '\n', '\t', ' ', '木', '\u{7f}', '\r', '-'];
        for _ in 0..2_000 {
            let mut below = |bound: u64| rng.below(bound) as usize;
            let name: String = (0..below(12)).map(|_| chars[below(chars.len() as u64)]).collect();
            let lessons = (0..below(6)).map(|n| LessonResult {
                id: format!("{}.{n}", below(13)),
                answer: Some(below(5)).filter(|answer| *answer < 4),
                held: below(2) == 0,
                solved: below(2) == 0,
            });
            let results = Results { lessons: lessons.collect(), name, ..sample_results() };
            let text = results.write();
            let read = Results::read(text.as_bytes()).expect("it was just written");
            assert_eq!(read.lessons, results.lessons);
            assert_eq!(read.name, results.name.replace(char::is_control, " ").trim(), "{text}");
            let mut bytes = text.into_bytes();
            let (index, byte) = (below(bytes.len() as u64), below(256) as u8);
            bytes[index] = byte;
            bytes.truncate(bytes.len() - below(3) * below(20));
            assert!(Results::read(&bytes).is_ok_and(|it| it == read) || Results::read(&bytes).is_err());
        }
    }
}
