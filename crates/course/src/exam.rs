//! The assessments. Each question is a lesson file, and its variant depends on the learner and the attempt.

use crate::Path;
use serde::{Deserialize, Serialize};
use terrarium_base::Rng;

/// Seeds go from 1 to this. It's a multiple of 2 and 3, so consecutive attempts always get different `vary` columns.
const VARIANTS: u64 = 18;

/// The full course's questions in attempts that older versions stored. They add up to the same points.
const LEGACY_FINAL_ITEMS: &str = "1 2 3 4 5 6 7 8 9 10 design";

fn item_ids(names: &str) -> Vec<String> {
    names.split(' ').map(|name| format!("final-{name}")).collect()
}

/// Which assessment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExamKind {
    /// The one at the end of the course.
    #[default]
    Final,
    /// The short one at the end of the core path.
    Core,
    /// The final of the track for application developers.
    Build,
    /// The final of the track for operators.
    Run,
}

/// What a question asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ItemKind {
    /// A prediction.
    Prediction,
    /// A diagnosis, for one point, and a fix, for two.
    Incident,
    /// A design, with one point for each requirement that it meets.
    Design,
}

impl ItemKind {
    /// The kind of the question with this ID. `None` if the ID isn't a question's.
    pub fn from_id(id: &str) -> Option<Self> {
        Some(match id.strip_prefix("final-")? {
            "9" | "10" | "15" | "20" => Self::Incident,
            "design" => Self::Design,
            _ => Self::Prediction,
        })
    }

    /// The most points that it can earn.
    pub fn points(self) -> u32 {
        [1, 3, 6][self as usize]
    }
}

impl ExamKind {
    pub const ALL: [Self; 4] = [Self::Final, Self::Core, Self::Build, Self::Run];

    /// The assessment with this keyword. Anything else is the final one.
    pub fn from_keyword(keyword: &str) -> Self {
        Self::ALL.into_iter().find(|kind| kind.keyword() == keyword).unwrap_or_default()
    }

    /// The path that leads to it.
    pub fn path(self) -> Path {
        Path::from_keyword(Some(self.keyword()))
    }

    /// Its keyword in a URL.
    pub fn keyword(self) -> &'static str {
        ["final", "core", "build", "run"][self as usize]
    }

    /// Its title.
    pub fn title(self) -> &'static str {
        ["Final assessment", "Core path assessment", "Final for developers", "Final for operators"][self as usize]
    }

    /// The IDs of its questions.
    pub fn items(self) -> Vec<String> {
        let final_items = "21 11 13 14 16 17 7 8 15 10 design";
        item_ids([final_items, "1 2 3 4 5 9", "4 11 12 13 6 14 8 15", "5 18 19 16 7 17 20 design"][self as usize])
    }

    /// The passing score and the maximum score.
    pub fn points(self) -> (u32, u32) {
        let max_points: u32 = self.items().iter().filter_map(|id| ItemKind::from_id(id)).map(ItemKind::points).sum();
        // One wrong fix, which is worth two points, never fails a learner on its own.
        ((max_points * 4).div_ceil(5).min(max_points - 2), max_points)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnsweredQuestion {
    /// The question's ID.
    pub id: String,
    /// The position of the chosen option, or of each chosen value in a design.
    pub picks: Vec<usize>,
    /// The points that it earned.
    pub points: u32,
}

/// An attempt at an assessment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exam {
    /// Which assessment it is.
    pub kind: ExamKind,
    /// How many attempts at any assessment came before it.
    pub attempt: u64,
    /// Gives each learner their own variants. Attempts that were stored by older versions have 0.
    #[serde(default)]
    pub salt: u64,
    /// The answers so far.
    pub answers: Vec<AnsweredQuestion>,
}

impl Exam {
    /// The seed of a question in this attempt.
    pub fn seed(&self, id: &str) -> u64 {
        1 + (Rng::stream(self.salt, id).below(VARIANTS) + self.attempt % VARIANTS) % VARIANTS
    }

    /// The learner's answer to a question.
    pub fn answer(&self, id: &str) -> Option<&AnsweredQuestion> {
        self.answers.iter().find(|answer| answer.id == id)
    }

    /// The IDs of this attempt's questions.
    pub fn items(&self) -> Vec<String> {
        let current = self.kind.items();
        let is_legacy = self.kind == ExamKind::Final && self.answers.iter().any(|it| !current.contains(&it.id));
        if is_legacy { item_ids(LEGACY_FINAL_ITEMS) } else { current }
    }

    /// The first question that has no answer.
    pub fn next_question(&self) -> Option<String> {
        self.items().into_iter().find(|id| self.answer(id).is_none())
    }

    /// Records an answer. The first one counts.
    pub fn record(&mut self, answer: AnsweredQuestion) {
        if self.answer(&answer.id).is_none() && self.items().contains(&answer.id) {
            self.answers.push(answer);
        }
    }

    /// The points so far.
    pub fn points(&self) -> u32 {
        self.answers.iter().map(|answer| answer.points).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passing_takes_four_fifths_of_the_points() {
        assert_eq!(ExamKind::ALL.map(ExamKind::points), [(16, 20), (6, 8), (8, 10), (12, 15)]);
    }

    #[test]
    fn an_assessment_covers_only_what_its_path_taught() {
        for kind in ExamKind::ALL {
            for id in kind.items() {
                let see = crate::lesson(&id).unwrap().see.as_ref().unwrap();
                assert!(see.split(',').all(|lesson| kind.path().covers(lesson)), "{kind:?}, {id}");
            }
        }
    }

    #[test]
    fn learners_get_different_variants_and_a_stored_attempt_keeps_its_own() {
        let columns = |salt| {
            Vec::from_iter(ExamKind::Build.items().iter().map(|id| Exam { salt, ..Exam::default() }.seed(id) % 6))
        };
        assert!((1..30).all(|salt| columns(salt) != columns(salt - 1)));
        let stored: Exam = serde_json::from_str(r#"{"kind":"Core","attempt":0,"answers":[]}"#).unwrap();
        assert_eq!(stored.seed("final-1"), 1 + Rng::stream(0, "final-1").below(VARIANTS));
    }

    #[test]
    fn the_final_repeats_nothing_from_the_core_assessment_except_in_a_stored_attempt() {
        assert!(ExamKind::Final.items().iter().all(|id| !ExamKind::Core.items().contains(id)));
        let stored = r#"{"kind":"Final","attempt":0,"answers":[{"id":"final-1","picks":[0],"points":1}]}"#;
        let mut exam: Exam = serde_json::from_str(stored).unwrap();
        assert_eq!(exam.next_question(), Some("final-2".into()));
        while let Some(id) = exam.next_question() {
            exam.record(AnsweredQuestion { points: ItemKind::from_id(&id).unwrap().points(), id, picks: vec![0] });
        }
        assert_eq!((exam.answers.len(), exam.points()), (11, ExamKind::Final.points().1));
    }

    #[test]
    fn only_the_first_answer_to_a_question_counts() {
        let mut exam = Exam { kind: ExamKind::Core, ..Exam::default() };
        for (id, points) in [("final-1", 0), ("final-1", 1), ("final-9", 3), ("final-design", 6)] {
            exam.record(AnsweredQuestion { id: id.into(), picks: vec![0], points });
        }
        assert_eq!((exam.points(), exam.next_question()), (3, Some("final-2".into())));
    }

    #[test]
    fn consecutive_attempts_get_different_variants() {
        let seed = |attempt| Exam { attempt, ..Exam::default() }.seed("final-1") - 1;
        assert!((0..40).all(|n| seed(n) % 2 != seed(n + 1) % 2 && seed(n) % 3 != seed(n + 1) % 3));
    }
}
