//! Parses a module's summary, `www/lessons/module-N.summary`. docs/reference/lesson-format.md describes the format.

/// A module's summary.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    /// The main points.
    pub takeaways: Vec<Takeaway>,
    /// Each setting's name, owner, default, and when to change it.
    pub settings: Vec<[String; 4]>,
    /// Something that goes wrong in production.
    pub symptom: String,
    /// The log line that goes with it.
    pub log: String,
    /// The command that diagnoses it.
    pub command: String,
    /// Questions that combine lessons.
    pub questions: Vec<Question>,
}

/// One of a module's main points.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Takeaway {
    /// The lesson that teaches it.
    pub lesson: String,
    /// The index of the step that illustrates it.
    pub step: usize,
    /// The point.
    pub text: String,
}

/// A review question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Question {
    /// The question.
    pub text: String,
    /// Each answer, and whether it's right.
    pub answers: Vec<(String, bool)>,
    pub explanation: String,
}

impl Summary {
    /// Parses a summary.
    ///
    /// # Errors
    /// The first line that isn't valid.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut summary = Self::default();
        for line in text.lines().filter(|line| !line.trim().is_empty()) {
            summary.parse_line(line).ok_or_else(|| format!("invalid line in a module summary: {line}"))?;
        }
        Ok(summary)
    }

    fn parse_line(&mut self, line: &str) -> Option<()> {
        let (head, text) = line.split_once(": ")?;
        let text = text.trim().to_owned();
        match head.split(' ').collect::<Vec<_>>()[..] {
            ["takeaway", lesson, step] => {
                let step = step.parse::<usize>().ok()?.checked_sub(1)?;
                self.takeaways.push(Takeaway { lesson: lesson.to_owned(), step, text });
            }
            ["setting", name] => {
                let cells: Vec<String> = std::iter::once(name).chain(text.split(" | ")).map(str::to_owned).collect();
                self.settings.push(cells.try_into().ok()?);
            }
            ["symptom"] => self.symptom = text,
            ["log"] => self.log = text,
            ["command"] => self.command = text,
            ["question"] => self.questions.push(Question { text, ..Question::default() }),
            [verdict @ ("right" | "wrong")] => self.questions.last_mut()?.answers.push((text, verdict == "right")),
            ["because"] => self.questions.last_mut()?.explanation = text,
            _ => return None,
        }
        Some(())
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "summaries are files")]
mod tests {
    use super::*;
    use crate::{lesson_source, modules};
    use terrarium_base::Rng;

    fn file(module: u32) -> String {
        std::fs::read_to_string(format!("{}/../../www/lessons/module-{module}.summary", env!("CARGO_MANIFEST_DIR")))
            .unwrap()
    }

    #[test]
    fn every_module_has_a_complete_summary() {
        for module in modules() {
            let (summary, number) = (Summary::parse(&file(module.number)).unwrap(), module.number);
            assert!((3..=5).contains(&summary.takeaways.len()) && !summary.settings.is_empty(), "{number}");
            assert!([&summary.symptom, &summary.log, &summary.command].iter().all(|text| !text.is_empty()), "{number}");
            for Takeaway { lesson, step, .. } in &summary.takeaways {
                assert!(module.lessons.iter().any(|it| it.id == *lesson), "{lesson} isn't in module {number}");
                assert!(
                    *step < lesson_source(lesson).unwrap().matches("\nstep ").count(),
                    "{lesson} has no step {}",
                    step + 1
                );
            }
            let correct_count = |question: &Question| question.answers.iter().filter(|(_, is_right)| *is_right).count();
            assert_eq!(summary.questions.iter().map(correct_count).collect::<Vec<_>>(), [1, 1], "{number}");
        }
    }

    #[test]
    fn damaged_summaries_are_read_or_rejected() {
        let (mut rng, text) = (Rng::stream(1, "summaries"), file(3));
        let damaged = |_| Summary::parse(&text.chars().filter(|_| rng.below(200) > 0).collect::<String>()).is_ok();
        let read = (0..1_000).map(damaged).filter(|is_read| *is_read).count();
        assert!((1..1_000).contains(&read), "{read}");
    }
}
