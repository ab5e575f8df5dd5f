//! The course's lessons, parsed, and a check that the page's outline of each one agrees with the parser.

use crate::lesson::Lesson;
use crate::script::{Line, Statement};
use crate::sim::Command;
use crate::tools::ToolInput;
use std::sync::OnceLock;
use terrarium_course::Outline;
pub(crate) use terrarium_course::lesson_source;
use terrarium_model::terminal::CommandKind;
use terrarium_watch::text::shortest_form;

pub(crate) fn lessons() -> &'static [Lesson] {
    static LESSONS: OnceLock<Vec<Lesson>> = OnceLock::new();
    let parse =
        |outline: &Outline| Lesson::parse(lesson_source(&outline.id).expect("it has a file")).expect(&outline.id);
    LESSONS.get_or_init(|| terrarium_course::lessons().iter().map(parse).collect())
}

pub(crate) fn lesson(id: &str) -> Option<&'static Lesson> {
    lessons().iter().find(|lesson| lesson.heading.id == id)
}

/// A lesson in format 1 that has a cast and steps.
pub(crate) const FORMAT_1: &str = include_str!("../../../../tests/lessons/format-1.lesson");

/// The example in the guide for authors.
pub(crate) fn format_2() -> &'static str {
    include_str!("../../../../docs/teach/writing-lessons.md")
        .split("````")
        .nth(1)
        .expect("the guide has an example")
        .trim_start()
}

/// A lesson's file as it was first released.
#[expect(clippy::disallowed_methods, reason = "released lessons are files")]
pub(crate) fn released_text(id: &str) -> String {
    std::fs::read_to_string(format!("{}/../../tests/released/lessons/{id}.lesson", env!("CARGO_MANIFEST_DIR")))
        .expect(id)
}

pub(crate) fn released_lesson(id: &str) -> Lesson {
    Lesson::parse(&released_text(id)).expect(id)
}

#[test]
fn outlines_agree_with_the_parser() {
    for (head, lesson) in terrarium_course::lessons().iter().zip(lessons()) {
        let (heading, outline) = (&lesson.heading, Outline::read(lesson_source(&head.id).unwrap()).unwrap());
        assert_eq!(Outline { setup: Vec::new(), ..outline.clone() }, *head);
        assert_eq!((&outline.id, &outline.title, &outline.terms), (&heading.id, &heading.title, &heading.terms));
        assert_eq!(
            (outline.minutes, &outline.lab, heading.format),
            (heading.minutes, &heading.lab, 2),
            "{}",
            outline.id
        );
        let plain = |text: &String| text.replace('`', "").replace('…', "0");
        let parsed = |text: &terrarium_watch::text::Text| shortest_form(text).replace('…', "0");
        assert!(outline.setup.iter().map(plain).eq(lesson.text.iter().map(parsed)), "{}", outline.id);
        let answers = outline.answers.iter().map(|(id, text)| (Some(*id), plain(text)));
        assert!(answers.eq(lesson.choices.iter().map(|it| (it.id, parsed(&it.answer)))), "{}", outline.id);
    }
}

#[test]
#[ignore = "CI tier"]
fn the_page_classifies_lines_as_the_parser_does() {
    let lessons = terrarium_course::lessons().iter().filter_map(|lesson| lesson_source(&lesson.id));
    let scripts = lessons.chain(terrarium_model::scenarios::SCENARIOS.iter().map(|scenario| scenario.script));
    let edge_cases =
        ["$ run 2s", " run  2s # wait", "run \\\n 2s", "run '2s'", "break list", "run until lost() > 0 within 3s"];
    let mut timed = 0;
    for line in scripts.flat_map(str::lines).chain(edge_cases) {
        let Ok(parsed) = Line::parse(line) else { continue };
        let kind = CommandKind::of(line);
        let agrees = match parsed.kind {
            Statement::Run(span) => kind == CommandKind::Run(span),
            Statement::RunUntil { predicate, .. } => kind == CommandKind::Until(predicate.text),
            Statement::Break(_) => kind == CommandKind::Break,
            Statement::Input(ToolInput::Line(text)) => kind == CommandKind::Input(text),
            Statement::Input(_) => kind == CommandKind::EndInput,
            Statement::Show(_)
            | Statement::Expect(_)
            | Statement::ExpectOutputMatches(_)
            | Statement::ExpectError(_) => kind == CommandKind::Inspect,
            Statement::Change(Command::Consumer { .. }) | Statement::Several(_) => kind == CommandKind::AddConsumer,
            Statement::CloneConsumer { .. } => kind == CommandKind::CloneConsumer,
            Statement::Change(Command::Restart(_)) | Statement::RestartGroup { .. } => kind == CommandKind::Restart,
            Statement::Tool(tool) if line.starts_with("kafka-") => {
                matches!(kind, CommandKind::Tool(name) if tool.tool == name)
            }
            Statement::Tool(_) | Statement::Shell(_) => matches!(kind, CommandKind::Tool(_) | CommandKind::Other),
            _ => matches!(kind, CommandKind::Restart | CommandKind::Other),
        };
        timed += usize::from(kind.controls_time());
        assert!(agrees, "{line}: {kind:?}");
        for end in (0..line.len()).filter(|end| line.starts_with("run") && line.is_char_boundary(*end)) {
            if let CommandKind::Run(span) = CommandKind::of(&line[..end]) {
                assert_eq!(Line::parse(&line[..end]).map(|it| it.kind), Ok(Statement::Run(span)));
            }
        }
    }
    assert!(timed > 200, "{timed}");
}
