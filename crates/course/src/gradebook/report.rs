//! A class's results for some lessons: the tally of each lesson, the points of each student, and the CSV file.

use super::{Gradebook, Student};
use crate::csv::{self, as_text};
use crate::{Answer, Outline, Submission, homework_seed, lesson, retired};
use terrarium_model::lesson::{Confidence, has_homework_lines, substitute_for_seed};

/// The most lessons in a report. Handmade codes can name thousands.
const MAX_LESSONS: usize = 150;

/// What a report needs to know about a lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LessonKey {
    /// Its ID in result codes.
    pub id: String,
    pub title: String,
    options: Vec<(usize, String)>,
    /// The answers to the Check question, in the file's order.
    checks: Vec<String>,
    pub has_challenge: bool,
    /// The lesson's file, if its numbers vary in homework.
    varied_source: Option<String>,
}

impl LessonKey {
    /// `source` is the lesson's file, if it's available.
    pub fn new(id: &str, source: Option<&str>) -> Self {
        // A merged lesson's results don't count for its replacement.
        let built_in = lesson(id).filter(|it| it.id == id).or_else(|| retired(id)).cloned();
        let outline = built_in.or_else(|| Outline::read(source?));
        let title = outline.as_ref().map_or("A lesson that isn’t in this browser", |it| &it.title).replace('`', "");
        let mut options = outline.map(|it| it.answers).unwrap_or_default();
        let lines = source.unwrap_or_default().lines();
        let mut checks: Vec<String> =
            lines.filter_map(|line| Some(line.strip_prefix("answer ")?.split('"').nth(1)?.into())).collect();
        // Without its own answers, the Check question reuses the prediction's.
        if source.is_some() && checks.is_empty() {
            checks = options.iter().map(|(_, text)| text.clone()).collect();
        }
        for (option, text) in retired(id).iter().flat_map(|old| &old.answers) {
            options.push((*option, format!("Earlier version: {text}")));
        }
        Self {
            id: id.into(),
            title,
            options,
            checks,
            has_challenge: source.is_none_or(|text| text.contains("\ntask ")),
            varied_source: source.filter(|text| has_homework_lines(text)).map(Into::into),
        }
    }

    /// Returns the key with the answers as a student saw them.
    fn as_seen_in(&self, submission: &Submission) -> Self {
        let mut key = self.clone();
        if let Some((class, source)) = submission.homework.zip(self.varied_source.as_ref()) {
            let seed = homework_seed(class, submission.varies_numbers, submission.learner, &self.id);
            let text = substitute_for_seed(source, seed);
            key.options.splice(0..0, Outline::read(&text).map(|it| it.answers).unwrap_or_default());
            key.checks = Self::new(&self.id, Some(&text)).checks;
        }
        key
    }

    /// Returns the text of a prediction.
    pub fn option_text(&self, id: usize) -> String {
        answer_text(self.options.iter().find(|(option_id, _)| *option_id == id).map(|(_, text)| text), id)
    }

    /// Returns the text of an answer to the Check question.
    pub fn check_text(&self, position: usize) -> String {
        answer_text(self.checks.get(position), position)
    }

    /// Returns the points for an answer, and the most that are possible. Each part of a lesson is worth one.
    pub fn points(&self, answer: Option<&Answer>) -> (usize, usize) {
        let earned = answer.map_or(0, |Answer { result, check, .. }| {
            let parts = [result.held, check.is_some_and(|it| it.1), result.solved && self.has_challenge];
            parts.into_iter().filter(|is_earned| *is_earned).count()
        });
        (earned, 2 + usize::from(self.has_challenge))
    }
}

fn answer_text(text: Option<&String>, position: usize) -> String {
    text.map_or_else(|| format!("Answer {} in the lesson file", position + 1), |text| text.replace('`', ""))
}

/// How a class did in one lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub taken: usize,
    pub correct: usize,
    /// Only homework has Check answers.
    pub right_checks: usize,
    pub solved: usize,
    pub certain_but_wrong: usize,
    /// The most common wrong prediction, and how many students made it.
    pub top_mistake: (String, usize),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    pub is_homework: bool,
    pub lessons: Vec<LessonKey>,
    /// The students who have taken at least one of the lessons.
    pub students: Vec<Student>,
}

impl Gradebook {
    /// Returns the lessons that have results but aren't `listed`, and whether that's all of them.
    pub fn other_lessons(&self, is_homework: bool, listed: &[String]) -> (Vec<String>, bool) {
        let mut others = Vec::new();
        for student in self.students.iter().filter(|it| it.submission.homework.is_some() == is_homework) {
            for Answer { result, .. } in &student.submission.answers {
                if listed.contains(&result.id) || others.contains(&result.id) {
                    continue;
                }
                if listed.len() + others.len() >= MAX_LESSONS {
                    return (others, false);
                }
                others.push(result.id.clone());
            }
        }
        (others, true)
    }

    pub fn report(&self, is_homework: bool, lessons: Vec<LessonKey>) -> Report {
        let mut students = self.students.clone();
        students.retain(|student| {
            student.submission.homework.is_some() == is_homework
                && lessons.iter().any(|lesson| student.answer(&lesson.id).is_some())
        });
        Report { is_homework, lessons, students }
    }
}

impl Report {
    pub fn tally(&self, lesson: &LessonKey) -> Tally {
        let (mut tally, mut mistakes) = (Tally::default(), [0; 26]);
        for Answer { result, confidence, check } in self.students.iter().filter_map(|it| it.answer(&lesson.id)) {
            tally.taken += 1;
            tally.correct += usize::from(result.held);
            tally.right_checks += usize::from(check.is_some_and(|(_, is_right)| is_right));
            tally.solved += usize::from(result.solved);
            tally.certain_but_wrong += usize::from(!result.held && *confidence == Some(Confidence::Certain));
            if let Some(option) = result.answer.filter(|option| !result.held && *option < mistakes.len()) {
                mistakes[option] += 1;
                if mistakes[option] > tally.top_mistake.1 {
                    tally.top_mistake = (lesson.option_text(option), mistakes[option]);
                }
            }
        }
        tally
    }

    /// Returns the sentence that a teacher should read first. A wrong prediction is how a lesson starts, so in homework,
    /// the Checks and the challenges show what the class has learned.
    pub fn finding(&self) -> String {
        let score = |lesson: &LessonKey, tally: &Tally| match (self.is_homework, lesson.has_challenge) {
            (true, true) => (tally.right_checks + tally.solved, 2 * tally.taken),
            (true, false) => (tally.right_checks, tally.taken),
            (false, _) => (tally.correct, tally.taken),
        };
        let tallies = self.lessons.iter().map(|lesson| (lesson, self.tally(lesson)));
        let scored = tallies.map(|(lesson, tally)| (score(lesson, &tally), lesson, tally));
        let missed = scored.filter(|((points, possible), ..)| points < possible);
        let hardest =
            missed.min_by(|((a, a_possible), ..), ((b, b_possible), ..)| (a * b_possible).cmp(&(b * a_possible)));

        let Some(((points, possible), lesson, Tally { taken, correct, right_checks, solved, .. })) = hardest else {
            return match self.is_homework {
                true => "Every Check answer was right, and every challenge was solved.".into(),
                false => "Every prediction was right.".into(),
            };
        };
        let result = match (self.is_homework, lesson.has_challenge) {
            (true, true) => format!("{right_checks} of {taken} passed its Check, and {solved} solved its challenge"),
            (true, false) => format!("{right_checks} of {taken} passed its Check"),
            (false, _) => format!("{correct} of {taken} predicted it correctly"),
        };
        let verdict = if points * 2 > possible { "was the hardest" } else { "needs another look" };
        format!("“{}” {verdict}: {result}.", lesson.title)
    }

    /// Returns a student's points for homework, and the most that are possible.
    pub fn points(&self, student: &Student) -> (usize, usize) {
        let per_lesson = self.lessons.iter().map(|lesson| lesson.points(student.answer(&lesson.id)));
        per_lesson.fold((0, 0), |sum, points| (sum.0 + points.0, sum.1 + points.1))
    }

    /// Exports the gradebook as CSV, with one row for each student.
    pub fn csv(&self, separator: char) -> String {
        let has_files = self.students.iter().any(|student| !student.saved.is_empty());
        let mut rows = Vec::new();
        for student in &self.students {
            let [headings, row] = self.row(student, has_files);
            if rows.is_empty() {
                rows.push(headings);
            }
            rows.push(row);
        }
        csv::write(&rows, separator)
    }

    /// Returns the headings, and a student's cells. A cell is empty if there was nothing to answer, or no answer.
    fn row(&self, student: &Student, has_files: bool) -> [Vec<String>; 2] {
        let [mut headings, mut cells] = [Vec::new(), Vec::new()];
        let mut add = |heading: &str, cell: &str| {
            headings.push(heading.to_owned());
            cells.push(cell.to_owned());
        };
        let count = |predicate: fn(&Answer) -> bool| {
            self.lessons.iter().filter(|lesson| student.answer(&lesson.id).is_some_and(predicate)).count().to_string()
        };
        add("Name", &as_text(&student.name()));
        if has_files {
            add("Saved", &student.saved.get(..16).unwrap_or(&student.saved).replace('T', " "));
        }
        if self.is_homework {
            let (points, max_points) = self.points(student);
            add("Points", &points.to_string());
            add("Out of", &max_points.to_string());
        }
        add("Predictions", &count(|_| true));
        add("Right predictions", &count(|it| it.result.held));
        add("Challenges solved", &count(|it| it.result.solved));
        for lesson in &self.lessons {
            let (answer, lesson) = (student.answer(&lesson.id), lesson.as_seen_in(&student.submission));
            let mut add = |part: &str, cell: Option<&str>| {
                add(&format!("{} ({part})", lesson.title), &as_text(cell.unwrap_or_default()))
            };
            let yes_no = |is_true: bool| if is_true { "yes" } else { "no" };
            add("prediction", answer.and_then(|it| it.result.answer).map(|id| lesson.option_text(id)).as_deref());
            add("prediction right", answer.map(|it| yes_no(it.result.held)));
            add("confidence", answer.and_then(|it| it.confidence).map(|it| Confidence::ALL[it as usize].1));
            if self.is_homework {
                let check = answer.and_then(|it| it.check);
                add("Check answer", check.map(|(position, _)| lesson.check_text(position)).as_deref());
                add("Check right", check.map(|(_, is_right)| yes_no(is_right)));
            }
            let challenge = answer.filter(|it| lesson.has_challenge || it.result.solved);
            add("challenge solved", challenge.map(|it| yes_no(it.result.solved)));
        }

        // This makes the file a backup too, because importing it finds the codes.
        add("Result code", &student.submission.write());
        [headings, cells]
    }
}
