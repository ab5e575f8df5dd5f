//! The course's lessons, parsed, and a check that the page's outline of each one agrees with the parser.

use crate::lesson::Lesson;
use crate::script::{Line, Statement};
use std::sync::LazyLock;
use terrarium_model::terminal::Pacing;

pub(crate) fn lessons() -> &'static [Lesson] {
    static ALL: LazyLock<Vec<Lesson>> =
        LazyLock::new(|| terrarium_course::lessons().iter().map(|it| Lesson::parse(&it.text).expect(&it.id)).collect());
    &ALL
}

pub(crate) fn lesson(id: &str) -> Option<&'static Lesson> {
    lessons().iter().find(|lesson| lesson.heading.id == id)
}

pub(crate) fn text_of(id: &str) -> Option<&'static str> {
    terrarium_course::lesson(id).map(|lesson| lesson.text.as_str())
}

#[test]
fn outlines_agree_with_the_parser() {
    for (outline, lesson) in terrarium_course::lessons().iter().zip(lessons()) {
        let heading = &lesson.heading;
        assert_eq!((&outline.id, &outline.title), (&heading.id, &heading.title));
        assert_eq!((outline.minutes, &outline.lab), (heading.minutes, &heading.lab), "{}", outline.id);
        let plain = |texts: &[String]| texts.iter().map(|it| it.replace('`', "").replace('…', "0")).collect::<Vec<_>>();
        let parsed = |text: &crate::lesson::Text| text.plain().replace('…', "0");
        assert_eq!(plain(&outline.setup), lesson.text.iter().map(parsed).collect::<Vec<_>>());
        assert_eq!(plain(&outline.answers), lesson.choices.iter().map(|it| parsed(&it.answer)).collect::<Vec<_>>());
    }
}

#[test]
fn the_page_classifies_lines_as_the_parser_does() {
    let lessons = terrarium_course::lessons().iter().map(|lesson| lesson.text.as_str());
    let scripts = lessons.chain(terrarium_model::scenarios::SCENARIOS.iter().map(|scenario| scenario.script));
    let odd =
        ["$ run 2s", " run  2s # wait", "run \\\n 2s", "run '2s'", "break list", "run until lost() > 0 within 3s"];
    let mut timed = 0;
    for line in scripts.flat_map(str::lines).chain(odd) {
        let Ok(parsed) = Line::parse(line) else { continue };
        let expected = match parsed.kind {
            Statement::Run(span) => Some(Pacing::Run(span)),
            Statement::RunUntil { predicate, .. } => Some(Pacing::Until(predicate.text)),
            Statement::Break(_) => Some(Pacing::Break),
            _ => None,
        };
        timed += usize::from(expected.is_some());
        assert_eq!(Pacing::of(line), expected, "{line}");
        for end in (0..line.len()).filter(|end| line.starts_with("run") && line.is_char_boundary(*end)) {
            if let Some(Pacing::Run(span)) = Pacing::of(&line[..end]) {
                assert_eq!(Line::parse(&line[..end]).map(|it| it.kind), Ok(Statement::Run(span)));
            }
        }
    }
    assert!(timed > 200, "{timed}");
}
