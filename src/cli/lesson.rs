//! `terrarium lesson`: lists, prints, and validates lessons.

use super::arguments::LessonArguments;
use super::{Console, Status};
use crate::lesson::{Heading, Lesson, LessonCheck, LessonFinding, ResolvedLesson, lessons, text_of};
use terrarium_base::format::count;
use terrarium_base::syntax::{plain_text, text_of_file};
use terrarium_model::lesson::substitute_for_seed;
use terrarium_model::tour::Tour;
use terrarium_teach::lesson::check_lesson_size;

pub(super) fn run(arguments: &LessonArguments, console: &mut Console<'_>) -> Status {
    match arguments {
        LessonArguments::List { json } => list(*json, console),
        LessonArguments::Show { what: id_or_file, seed } => {
            let sources = lesson_sources(Some(id_or_file)).map_err(|message| format!("terrarium: {message}"));
            let result = sources.and_then(|sources| {
                let (name, text) = sources.into_iter().next().expect("exactly one lesson was requested");
                let lesson = Lesson::parse(&substitute_for_seed(&text, *seed)).and_then(|lesson| lesson.start(*seed));
                lesson.map_err(|error| error.in_file(&name))
            });
            match result {
                Ok(started) => {
                    console.out(&lesson_text(&started.told, started.watched.0.tour()));
                    Status::Good
                }
                Err(message) => console.reject(&message),
            }
        }
        LessonArguments::Check { what: id_or_file, seeds, json } => match lesson_sources(id_or_file.as_deref()) {
            Ok(texts) => check_all(&texts, *seeds, *json, console),
            Err(message) => console.reject(&format!("terrarium: {message}")),
        },
    }
}

/// Renders a lesson as plain text, in the order a learner sees it.
fn lesson_text(lesson: &ResolvedLesson, tour: Option<&Tour>) -> String {
    let mut out = vec![format!("{} {}", lesson.id, lesson.title)];
    out.extend(lesson.text.iter().cloned());
    out.extend(lesson.marks.iter().map(|(term, text)| format!("  {term}: {text}")));
    out.push(format!("\n{}", lesson.question));
    for choice in &lesson.choices {
        let mark = if choice.holds { '*' } else { ' ' };
        out.push(format!("{mark} {}: {}", choice.answer, choice.reason));
        out.extend(choice.reply.iter().chain(&choice.elsewhere).map(|text| format!("      {text}")));
    }
    out.push(format!("[{}]", lesson.deed));
    out.extend(lesson.watch.iter().cloned());
    for (index, step) in tour.iter().flat_map(|tour| &tour.steps).enumerate() {
        let line =
            format!("{:>10}  {}. {}: {} {}", step.key.to_string(), index + 1, step.title, step.caption, step.detail);
        out.push(line.trim_end().to_owned());
    }
    out.push(format!("\n{}", lesson.look));
    // In format 1, the answers are the options above. In format 2, the causes are the steps above.
    let (answers, causes) =
        if lesson.format == 1 { (&[][..], &lesson.causes[..]) } else { (&lesson.check.answers[..], &[][..]) };
    out.extend(answers.iter().map(|(answer, is_right)| format!("{} {answer}", if *is_right { '*' } else { ' ' })));
    out.push(lesson.result());
    for cause in causes {
        let setting = cause.setting.as_ref().map_or(String::new(), |setting| format!(" [{setting}]"));
        out.push(format!("{:>10}  {}{setting}", cause.at.to_string(), cause.text));
    }
    out.extend(lesson.explanation.iter().cloned());
    for real in &lesson.real {
        out.push(format!("\n{}: {}\n{}", real.kind.label(), real.text.join(" "), real.code).trim_end().to_owned());
    }
    for task in &lesson.tasks {
        out.push(format!("\n{}", task.goal));
        out.extend(task.goals.iter().map(|goal| format!("  - {} {}", goal.text, goal.broken).trim_end().to_owned()));
        out.extend(task.offers.iter().map(|(label, line)| format!("  [{label}] {}", line.replace('\n', "; "))));
        out.extend(task.hints.iter().map(|hint| format!("  {hint}")));
        out.extend(task.slips.iter().map(|(mistake, text)| format!("  if {mistake}: {text}")));
        out.extend((!task.success.is_empty()).then(|| format!("  if solved: {}", task.success)));
    }
    out.join("\n") + "\n"
}

fn list(json: bool, console: &mut Console<'_>) -> Status {
    for lesson in lessons() {
        let Heading { id, title, minutes, terms, .. } = &lesson.heading;
        let module = lesson.heading.module();
        if json {
            let line =
                serde_json::json!({ "id": id, "title": title, "module": module, "minutes": minutes, "terms": terms });
            console.out(&format!("{line}\n"));
        } else {
            console.out(&format!("{id:<5} {title} ({minutes} min)\n"));
        }
    }
    Status::Good
}

/// Returns the name and text of the requested lessons: a file, one course lesson, or all of them.
#[expect(clippy::disallowed_methods, reason = "the command line reads lessons from files")]
fn lesson_sources(id_or_file: Option<&str>) -> Result<Vec<(String, String)>, String> {
    let Some(id_or_file) = id_or_file else {
        let sources = lessons().iter().filter_map(|lesson| built_in_source(&lesson.heading.id));
        return Ok(sources.collect());
    };
    let file = std::fs::read(id_or_file);
    if let Ok(bytes) = &file {
        check_lesson_size(bytes).map_err(|reason| format!("cannot read `{id_or_file}`: {reason}"))?;
    }
    match file.map(text_of_file) {
        Ok(Some(text)) => Ok(vec![(id_or_file.to_owned(), plain_text(&text))]),
        Ok(None) => Err(format!("`{id_or_file}` isn't a lesson: it is not UTF-8 text")),
        Err(_) if text_of(id_or_file).is_some() => Ok(built_in_source(id_or_file).into_iter().collect()),
        Err(error) => Err(format!("`{id_or_file}` isn't a lesson in the course or a readable file: {error}")),
    }
}

fn built_in_source(id: &str) -> Option<(String, String)> {
    Some((format!("www/lessons/{}.lesson", terrarium_course::lesson(id)?.id), text_of(id)?.to_owned()))
}

fn check_all(texts: &[(String, String)], seeds: u64, json: bool, console: &mut Console<'_>) -> Status {
    let mut status = Status::Good;
    for (name, text) in texts {
        let (errors, warnings) = findings(text, seeds);
        if json {
            let errors: Vec<_> = errors.iter().map(finding_json).collect();
            let mut line = serde_json::json!({ "lesson": name, "seeds": seeds, "wrong": errors });
            if !warnings.is_empty() {
                line["warnings"] = warnings.iter().map(finding_json).collect();
            }
            console.out(&format!("{line}\n"));
        } else if errors.is_empty() {
            console.out(&format!("{name}: passed on {}\n", count(seeds as i64, "seed")));
        }
        for LessonFinding { error, seed } in errors.iter().filter(|_| !json) {
            let seed = seed.map_or(String::new(), |seed| format!(" (seed {seed})"));
            console.err(&format!("{}{seed}\n", error.in_file(name)));
        }
        for LessonFinding { error, .. } in warnings.iter().filter(|_| !json) {
            console.err(&format!("{name}:{}:{}: warning: {}\n", error.line, error.column, error.message));
        }
        if !errors.is_empty() {
            status = Status::Failed;
        }
    }
    status
}

/// Returns a lesson's errors and warnings.
fn findings(text: &str, seeds: u64) -> (Vec<LessonFinding>, Vec<LessonFinding>) {
    let unseeded = |error| LessonFinding { error, seed: None };
    if let Err(error) = Lesson::parse(text) {
        return (vec![unseeded(error)], Vec::new());
    }
    let mut lesson_check = LessonCheck::new(text, seeds);
    while lesson_check.check_next_seed() {}
    let (mut errors, mut warnings) = (lesson_check.found, lesson_check.warnings.into_iter().map(unseeded).collect());
    // The course's own lessons have to meet every rule.
    if terrarium_course::lessons().iter().any(|lesson| text_of(&lesson.id) == Some(text)) {
        errors.append(&mut warnings);
    }
    (errors, warnings)
}

fn finding_json(finding: &LessonFinding) -> serde_json::Value {
    let LessonFinding { error, seed } = finding;
    serde_json::json!({ "line": error.line, "column": error.column, "message": error.message, "seed": seed })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn showing_an_unknown_lesson_names_the_program() {
        let (mut out, mut err) = (Vec::<u8>::new(), Vec::<u8>::new());
        let arguments = LessonArguments::Show { what: "no-such-lesson".into(), seed: 1 };
        assert_eq!(
            run(&arguments, &mut Console::new(&mut out, &mut err, super::super::Screen::default())),
            Status::Wrong
        );
        let err = String::from_utf8_lossy(&err);
        assert!(err.starts_with("terrarium: `no-such-lesson` isn't a lesson"), "{err}");
    }
}
