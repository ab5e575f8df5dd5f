//! Combines learners' result codes and files into class results: a tally of predictions per lesson, and a CSV export.
//!
//! This is the released library's API. The page uses [`crate::gradebook`].

use crate::csv::{self, as_text};
use crate::result_code::{LEARNER_MASK, ResultCode, ResultWithConfidence};
use crate::results::{LessonResult, Results, display_name};
use crate::{Outline, lesson, retired};
use terrarium_model::lesson::{Confidence, letter};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Class {
    /// Each learner's file name and results.
    files: Vec<(String, Results)>,
    /// The confidence level of each prediction from a result code, by the learner's index and the lesson's ID.
    confidence: Vec<(usize, String, Confidence)>,
    /// The teacher's own lessons.
    custom_lessons: Vec<Outline>,
    /// The lessons to report on, in order. If it's empty, the report has every lesson that any learner has taken.
    covered_ids: Vec<String>,
    /// Messages about files that were skipped, replaced another file, or share a learner's name.
    pub remarks: Vec<String>,
}

/// The class's predictions for one lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PredictionTally {
    pub id: String,
    pub title: String,
    /// Each option's letter, its text, how many learners chose it, and whether it was correct.
    pub answers: Vec<(char, String, usize, bool)>,
    /// How many learners took the lesson.
    pub had: usize,
    /// How many predicted correctly.
    pub right: usize,
    /// How many solved the task.
    pub solved: usize,
}

impl Class {
    /// Adds a results file, or adds a remark that explains why it was skipped.
    pub fn take(&mut self, file: &str, bytes: &[u8]) {
        let remark = match Results::read(bytes) {
            Ok(results) => self.add(file, results),
            Err(error) => Some(error.explanation().to_owned()),
        };
        self.remarks.extend(remark.map(|remark| format!("“{file}” {remark}")));
    }

    /// Adds a result code, and returns `false` if it has nothing new. A learner's codes add up, because each covers
    /// only one playlist.
    pub fn take_code(&mut self, code: ResultCode) -> bool {
        let ResultCode { learner, name, lessons } = code;
        let known = self.files.iter().position(|(_, other)| is_same_learner(other, learner, &name));
        let index = known.unwrap_or(self.files.len());
        if known.is_none() {
            self.files.push(("a result code".into(), Results { learner, ..Results::default() }));
        }
        let results = &mut self.files[index].1;
        let mut is_new = known.is_none() || results.name.is_empty() && !name.is_empty();
        if is_new {
            results.name = name;
        }
        for (result, confidence) in lessons {
            let confidence = confidence.map(|confidence| (index, result.id.clone(), confidence));
            if let Some(confidence) = confidence.filter(|confidence| !self.confidence.contains(confidence)) {
                self.confidence.push(confidence);
                is_new = true;
            }
            match results.lessons.iter_mut().find(|existing| existing.id == result.id) {
                Some(existing) => {
                    let result = LessonResult { solved: existing.solved || result.solved, ..result };
                    is_new |= *existing != result;
                    *existing = result;
                }
                None => {
                    results.lessons.push(result);
                    is_new = true;
                }
            }
        }
        is_new
    }

    /// Names the teacher's own lessons, and limits the report to the `covered` lessons unless that list is empty.
    pub fn report_on(&mut self, custom_lessons: Vec<Outline>, covered: Vec<String>) {
        self.custom_lessons = custom_lessons;
        self.covered_ids = covered;
    }

    /// Returns the name and the results of each learner in the report.
    pub fn learners(&self) -> Vec<(String, Vec<ResultWithConfidence>)> {
        let ids = self.lesson_ids();
        let learner_row = |(index, results): (usize, &Results)| {
            let lessons =
                ids.iter().filter_map(|id| Some((find_result(results, id)?.clone(), self.confidence_of(index, id))));
            (display_name(&results.name, results.learner), lessons.collect())
        };
        self.reported_learners().into_iter().map(learner_row).collect()
    }

    /// Returns the learners who have taken a covered lesson, each with their index.
    fn reported_learners(&self) -> Vec<(usize, &Results)> {
        let is_covered = |results: &Results| {
            self.covered_ids.is_empty() || self.covered_ids.iter().any(|id| find_result(results, id).is_some())
        };
        self.files.iter().map(|(_, results)| results).enumerate().filter(|(_, results)| is_covered(results)).collect()
    }

    fn confidence_of(&self, learner: usize, id: &str) -> Option<Confidence> {
        self.confidence
            .iter()
            .rfind(|(index, lesson_id, _)| *index == learner && lesson_id == id)
            .map(|(.., confidence)| *confidence)
    }

    fn add(&mut self, file: &str, results: Results) -> Option<String> {
        let is_same = |(_, other): &&mut (String, Results)| is_same_learner(other, results.learner, &results.name);
        let Some((counted_file, other)) = self.files.iter_mut().find(is_same) else {
            let has_name = |(_, other): &&(String, Results)| other.name == results.name;
            let namesake = self.files.iter().find(has_name);
            let remark = namesake.map(|(other, _)| {
                format!("and “{other}” are from two different learners named {}. Both count.", results.name)
            });
            self.files.push((file.to_owned(), results));
            return remark;
        };
        let previous_file = counted_file.clone();
        if results.saved > other.saved {
            *counted_file = file.to_owned();
            *other = results;
            return Some(format!("is a newer file from {} and replaces “{previous_file}”.", other.name));
        }
        let relation = if results.saved == other.saved { "a duplicate of" } else { "older than" };
        Some(format!("from {} is {relation} “{previous_file}”, so it was skipped.", other.name))
    }

    /// Returns the number of learners.
    pub fn len(&self) -> usize {
        self.files.len()
    }

    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Returns the learners' names, sorted.
    pub fn names(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.files.iter().map(|(_, results)| results.name.as_str()).collect();
        names.sort_unstable();
        names
    }

    /// Returns the IDs of the covered lessons, or else of those that any learner has taken, in course order. IDs unknown
    /// to this version come last.
    fn lesson_ids(&self) -> Vec<&str> {
        let mut ids: Vec<&str> = self.covered_ids.iter().map(String::as_str).collect();
        if !ids.is_empty() {
            return ids;
        }
        for result in self.files.iter().flat_map(|(_, results)| &results.lessons) {
            if !ids.contains(&result.id.as_str()) {
                ids.push(&result.id);
            }
        }
        let sort_key = |id: &str| {
            current_lesson(id).or_else(|| retired(id)).and_then(Outline::place).unwrap_or((u32::MAX, 0, false))
        };
        ids.sort_by(|a, b| (sort_key(a), a).cmp(&(sort_key(b), b)));
        ids
    }

    /// Returns the tally of predictions for each lesson.
    pub fn bars(&self) -> Vec<PredictionTally> {
        self.lesson_ids().into_iter().map(|id| self.tally_of(id)).collect()
    }

    fn tally_of(&self, id: &str) -> PredictionTally {
        let results: Vec<&LessonResult> =
            self.files.iter().filter_map(|(_, results)| find_result(results, id)).collect();
        let lesson = current_lesson(id)
            .or_else(|| retired(id))
            .or_else(|| self.custom_lessons.iter().find(|custom| custom.id == id));
        let plain = |(id, text): &(usize, String)| (*id, text.replace('`', ""));
        let mut answers: Vec<(usize, String)> = lesson.iter().flat_map(|lesson| &lesson.answers).map(plain).collect();
        // An option that the lesson no longer has appears only if a learner chose it.
        for chosen in results.iter().filter_map(|result| result.answer) {
            if answers.iter().all(|(id, _)| *id != chosen) {
                let old = retired(id).and_then(|lesson| lesson.answers.iter().find(|(id, _)| *id == chosen));
                answers.push((chosen, old.map(|old| format!("Earlier version: {}", plain(old).1)).unwrap_or_default()));
            }
        }
        answers.sort_unstable();
        let answer = |(n, text): (usize, String)| {
            let predictions = || results.iter().filter(move |result| result.answer == Some(n));
            (letter(n), text, predictions().count(), predictions().any(|result| result.held))
        };
        PredictionTally {
            id: id.to_owned(),
            title: lesson.map(|lesson| lesson.title.replace('`', "")).unwrap_or_default(),
            answers: answers.into_iter().map(answer).collect(),
            had: results.len(),
            right: results.iter().filter(|result| result.held).count(),
            solved: results.iter().filter(|result| result.solved).count(),
        }
    }

    /// Exports the class as CSV, with one row per learner. `separator` is a comma, or a semicolon in locales that use a
    /// decimal comma.
    pub fn csv(&self, separator: char) -> String {
        let ids = self.lesson_ids();
        let first = ["Name", "Saved", "Predictions", "Correct", "Tasks"].into_iter().map(str::to_owned);
        let label = |id: &str| {
            self.custom_lessons
                .iter()
                .find(|custom| custom.id == id)
                .map_or(id, |custom| &custom.title)
                .replace('`', "")
        };
        let headings =
            ids.iter().flat_map(|id| ["prediction", "correct", "task"].map(|column| format!("{} {column}", label(id))));
        // These columns come last, so the others keep the positions they had before result codes were added.
        let with_confidence = if self.confidence.is_empty() { &[] } else { &ids[..] };
        let headings = headings.chain(with_confidence.iter().map(|id| format!("{} confidence", label(id))));
        let line = |(index, results): (usize, &Results)| {
            let count = |predicate: fn(&LessonResult) -> bool| {
                ids.iter().filter(|id| find_result(results, id).is_some_and(predicate)).count().to_string()
            };
            let saved = results.saved.get(..16).unwrap_or(&results.saved).replace('T', " ");
            let first = [
                as_text(&display_name(&results.name, results.learner)),
                saved,
                count(|_| true),
                count(|result| result.held),
                count(|result| result.solved),
            ];
            let yes_no = |value: bool| if value { "yes" } else { "no" }.to_owned();
            let lesson = |id: &&str| match find_result(results, id) {
                Some(result) => [
                    result.answer.map(letter).map(String::from).unwrap_or_default(),
                    yes_no(result.held),
                    yes_no(result.solved),
                ],
                None => Default::default(),
            };
            let confidence = |id: &&str| {
                self.confidence_of(index, id).map_or("", |confidence| Confidence::ALL[confidence as usize].1).to_owned()
            };
            first
                .into_iter()
                .chain(ids.iter().flat_map(lesson))
                .chain(with_confidence.iter().map(confidence))
                .collect::<Vec<_>>()
        };
        let mut lines = vec![first.chain(headings).collect::<Vec<_>>()];
        lines.extend(self.reported_learners().into_iter().map(line));
        csv::write(&lines, separator)
    }
}

/// Learners who share a browser have the same ID, so different names tell them apart.
fn is_same_learner(known: &Results, learner: u64, name: &str) -> bool {
    (known.learner ^ learner) & LEARNER_MASK == 0 && (known.name == name || known.name.is_empty() || name.is_empty())
}

/// Returns the lesson that has this number now. A merged lesson's results don't count for its replacement.
fn current_lesson(id: &str) -> Option<&'static Outline> {
    lesson(id).filter(|lesson| lesson.id == id)
}

fn find_result<'a>(results: &'a Results, id: &str) -> Option<&'a LessonResult> {
    results.lessons.iter().find(|result| result.id == id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::csv::escaped;
    use terrarium_base::Rng;

    fn results_of(learner: u64, name: &str, saved: &str, lessons: &[(&str, usize, bool, bool)]) -> Results {
        let to_result = |&(id, answer, held, solved): &(&str, usize, bool, bool)| LessonResult {
            id: id.into(),
            answer: Some(answer),
            held,
            solved,
        };
        let saved = format!("2026-03-04T10:{saved}:00Z");
        Results { learner, name: name.into(), saved, lessons: lessons.iter().map(to_result).collect() }
    }

    fn class(files: &[(&str, Results)]) -> Class {
        let mut class = Class::default();
        for (file, results) in files.iter() {
            class.take(file, results.write().as_bytes());
        }
        class
    }

    #[test]
    fn tallies_a_class_by_prediction() {
        let class = class(&[
            ("a", results_of(1, "Ada", "15", &[("1.1", 1, true, true), ("1.2", 0, false, false)])),
            ("b", results_of(2, "Bo", "16", &[("1.1", 0, false, false), ("99.9", 2, true, false)])),
            ("c", results_of(3, "Cy", "17", &[("1.1", 1, true, false)])),
        ]);
        assert_eq!((class.len(), &class.remarks, class.names()), (3, &vec![], vec!["Ada", "Bo", "Cy"]));
        let bars = class.bars();
        assert_eq!(bars.iter().map(|it| it.id.as_str()).collect::<Vec<_>>(), ["1.1", "1.2", "99.9"]);
        assert_eq!((bars[0].had, bars[0].right, bars[0].solved), (3, 2, 1));
        let counts = |bars: &PredictionTally| bars.answers.iter().map(|it| (it.0, it.2, it.3)).collect::<Vec<_>>();
        assert_eq!(counts(&bars[0])[..2], [('A', 1, false), ('B', 2, true)]);
        assert_eq!(bars[0].answers[0].1, "The broker will drop it");
        assert_eq!(counts(&bars[2]), [('C', 1, true)], "an unknown lesson");
        let csv = class.csv(',');
        assert!(csv.starts_with('\u{feff}') && csv.lines().count() == 4);
        let rows = parse_csv(csv.trim_start_matches('\u{feff}'), ',');
        assert_eq!(
            rows[0][..8],
            ["Name", "Saved", "Predictions", "Correct", "Tasks", "1.1 prediction", "1.1 correct", "1.1 task"]
        );
        assert_eq!(rows[2].join(","), "Bo,2026-03-04 10:16,2,1,0,A,no,no,,,,C,yes,no");
        assert_eq!(parse_csv(&class.csv(';'), ';')[2], rows[2]);
    }

    #[test]
    fn results_from_before_a_rewrite_keep_their_meaning() {
        let bars =
            class(&[("a", results_of(1, "Ada", "15", &[("1.4", 0, false, false), ("7.4", 2, false, false)]))]).bars();
        let chosen = |bars: &PredictionTally| bars.answers.iter().find(|it| it.2 == 1).map(|it| (it.0, it.1.clone()));
        assert_eq!((bars[0].id.as_str(), &bars[0].title), ("1.4", &retired("1.4").unwrap().title.replace('`', "")));
        assert_eq!(chosen(&bars[1]), Some(('C', "Earlier version: They fail".into())));
    }

    #[test]
    fn names_every_skipped_file() {
        let mut class = class(&[
            ("a", results_of(1, "Ada", "15", &[])),
            ("a (1)", results_of(1, "Ada", "15", &[])),
            ("late", results_of(1, "Ada", "20", &[("1.1", 0, true, false)])),
            ("early", results_of(1, "Ada", "10", &[])),
            ("other", results_of(2, "Ada", "10", &[])),
        ]);
        class.take("photo.png", b"\x89PNG");
        let text = results_of(3, "Bo", "10", &[]).write();
        class.take("half", &text.as_bytes()[..60]);
        class.take("new", text.replace("results 1", "results 9").as_bytes());
        assert_eq!(class.len(), 2);
        assert_eq!(class.bars()[0].had, 1, "the latest counts");
        assert_eq!(
            class.remarks,
            [
                "“a (1)” from Ada is a duplicate of “a”, so it was skipped.",
                "“late” is a newer file from Ada and replaces “a”.",
                "“early” from Ada is older than “late”, so it was skipped.",
                "“other” and “late” are from two different learners named Ada. Both count.",
                "“photo.png” isn’t a Kafka Terrarium results file.",
                "“half” is damaged or was edited after it was saved. Ask for a new copy.",
                "“new” was saved by a newer version of Kafka Terrarium.",
            ]
        );
    }

    #[test]
    fn a_students_codes_add_up_and_cover_the_teachers_own_lessons() {
        let code = |learner, name: &str, id: &str, solved| {
            let result = LessonResult { id: id.into(), answer: Some(1), held: true, solved };
            ResultCode { learner, name: name.into(), lessons: vec![(result, Some(Confidence::Guessing))] }
        };
        let mut class = class(&[("a", results_of(1 << 40 | 1, "Ada", "15", &[("1.1", 1, true, false)]))]);
        let codes = [
            code(1, "Ada", "own-000001", true),
            code(1, "", "own-000001", false),
            code(2, "", "own-000001", false),
            code(3, "Cy", "6.1", false),
        ];
        assert_eq!(codes.map(|code| class.take_code(code)), [true, false, true, true]);
        let custom = Outline::read("lesson own-000001 \"=Busy?\" --minutes 5\noption \"No\"\noption \"Yes\"").unwrap();
        class.report_on(vec![custom], vec!["own-000001".into(), "1.1".into()]);
        assert_eq!(class.bars()[0].answers, [('A', "No".into(), 0, false), ('B', "Yes".into(), 2, true)]);
        let rows = parse_csv(&class.csv(','), ',');
        assert_eq!([&rows[0][5], &rows[0][11]], ["'=Busy? prediction", "'=Busy? confidence"]);
        assert_eq!(rows[1].join(","), "Ada,2026-03-04 10:15,2,2,1,B,yes,yes,B,yes,no,Guessing,");
        assert_eq!(class.learners().iter().map(|(name, _)| name).collect::<Vec<_>>(), ["Ada", "Anonymous 0002"]);
    }

    /// Parses CSV the way a spreadsheet does.
    fn parse_csv(csv: &str, separator: char) -> Vec<Vec<String>> {
        let (mut lines, mut cell, mut quoted) = (vec![Vec::new()], String::new(), false);
        let mut chars = csv.chars().peekable();
        while let Some(ch) = chars.next() {
            match ch {
                '"' if quoted && chars.peek() == Some(&'"') => cell.extend(chars.next()),
                '"' => quoted = !quoted,
                '\r' if !quoted => {}
                ch if !quoted && (ch == separator || ch == '\n') => {
                    lines.last_mut().expect("a line").push(std::mem::take(&mut cell));
                    if ch == '\n' {
                        lines.push(Vec::new());
                    }
                }
                ch => cell.push(ch),
            }
        }
        lines
    }

    #[test]
    fn a_results_file_cannot_add_formulas_or_columns() {
        let lessons = [("x,=2+2;=3,y", 0, true, false), ("@SUM(\"1\")", 0, true, false)];
        let class = class(&[("eve", Results { saved: "=1+1".into(), ..results_of(2, "007", "10", &lessons) })]);
        for separator in [',', ';'] {
            let rows = parse_csv(class.csv(separator).trim_start_matches('\u{feff}'), separator);
            assert_eq!((rows[0].len(), rows[1].len()), (11, 11), "{rows:?}");
            assert_eq!([&rows[0][5], &rows[0][8]], ["'@SUM(\"1\") prediction", "x,=2+2;=3,y prediction"]);
            assert_eq!(rows[1][..3], ["'007", "'=1+1", "2"]);
        }
    }

    #[test]
    fn any_text_stays_text_in_a_spreadsheet() {
        let chars = ['=', '+', '-', '@', '\t', '\r', '\n', '"', ',', ';', ' ', 'ö', '1', '木', '＝', '\''];
        let mut rng = Rng::stream(7, "cells");
        for n in 0..3_000 {
            let text: String = (0..rng.below(8)).map(|_| chars[rng.below(chars.len() as u64) as usize]).collect();
            let separator = if n % 2 == 0 { ',' } else { ';' };
            let found = parse_csv(&format!("{}{separator}{}\r\n", escaped(&text), escaped("x")), separator);
            let read = &found[0][0];
            assert_eq!(found[0].len(), 2, "{text:?}");
            assert!(*read == text || *read == format!("'{text}"), "{text:?} is {read:?}");
            let first = read.trim_start().chars().next().unwrap_or('x');
            assert!(!"=+-@＝＋－＠".contains(first) && !read.starts_with(['\t', '\r', '\n']), "{text:?} is {read:?}");
        }
    }
}
