//! Combines students' result codes and files into one class's results.

mod report;
#[cfg(test)]
mod tests;

pub use report::{LessonKey, Report, Tally};

use crate::result_code::LEARNER_MASK;
use crate::results::display_name;
use crate::{Answer, Results, ResultsFileError, Submission};

/// Everything that one student has handed in, either in class or as homework.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Student {
    pub submission: Submission,
    /// When their latest results file was saved. It's empty if they only sent codes.
    pub saved: String,
}

impl Student {
    /// Reads a results file.
    ///
    /// # Errors
    /// Returns the end of a sentence that starts with the file's name.
    pub fn from_file(text: &str) -> Result<Self, &'static str> {
        let Results { learner, name, saved, lessons } =
            Results::read(text.as_bytes()).map_err(ResultsFileError::explanation)?;
        let answers = lessons.into_iter().map(|result| Answer::from((result, None))).collect();
        Ok(Self {
            submission: Submission { learner: learner & LEARNER_MASK, name, answers, ..Submission::default() },
            saved,
        })
    }

    pub fn name(&self) -> String {
        display_name(&self.submission.name, self.submission.learner)
    }

    pub fn answer(&self, lesson: &str) -> Option<&Answer> {
        self.submission.answers.iter().find(|answer| answer.result.id == lesson)
    }

    /// Students who share a browser have the same ID, so different names tell them apart. Homework from one browser is
    /// always the same work, so it gets one row with all its names.
    fn is_author_of(&self, submission: &Submission) -> bool {
        let existing = &self.submission;
        (existing.learner, existing.homework.is_some()) == (submission.learner, submission.homework.is_some())
            && (submission.homework.is_some()
                || existing.name == submission.name
                || existing.name.is_empty()
                || submission.name.is_empty())
    }

    /// Adds a later submission. An earlier code that arrives late must not take anything away.
    fn merge(&mut self, new: Self) {
        if new.submission.name.starts_with(&self.submission.name) {
            self.submission.name = new.submission.name;
        } else if !self.submission.name.contains(&new.submission.name) {
            self.submission.name += &format!(" / {}", new.submission.name);
        }
        if !new.saved.is_empty() {
            if new.saved <= self.saved {
                return;
            }
            self.saved = new.saved;
        }
        for mut answer in new.submission.answers {
            let Some(old) = self.submission.answers.iter_mut().find(|old| old.result.id == answer.result.id) else {
                self.submission.answers.push(answer);
                continue;
            };
            answer.result.solved |= old.result.solved;
            answer.confidence = answer.confidence.or(old.confidence);
            answer.check = answer.check.or(old.check);
            *old = answer;
        }
    }
}

impl From<Submission> for Student {
    fn from(submission: Submission) -> Self {
        Self { submission, saved: String::new() }
    }
}

/// What a submission did to a gradebook.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    NewStudent,
    Updated,
    Duplicate,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gradebook {
    pub students: Vec<Student>,
}

impl Gradebook {
    /// Reads [`crate::ClassPlan::results`].
    pub fn from_results(results: &[(String, String)]) -> Self {
        let mut book = Self::default();
        for (_, text) in results {
            if let Ok(student) = Submission::read(text).map(Student::from).or_else(|_| Student::from_file(text)) {
                book.add(student);
            }
        }
        book
    }

    pub fn add(&mut self, new: Student) -> Change {
        let Some(known) = self.students.iter_mut().find(|known| known.is_author_of(&new.submission)) else {
            self.students.push(new);
            return Change::NewStudent;
        };
        let before = known.clone();
        known.merge(new);
        if *known == before { Change::Duplicate } else { Change::Updated }
    }
}
