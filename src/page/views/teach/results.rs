//! The class's results: homework points, predictions made in class, and shows of hands.

use super::catalog::heading;
use super::controls::{BUTTON, button, card, group, note, paragraph};
use super::exporting::File;
use super::importing::text_message;
use super::managing::ClassAction;
use super::{Field, Msg, Teach};
use crate::store::{custom_lessons, playlist};
use terrarium_course::gradebook::{LessonKey, Report, Student, Tally};
use terrarium_course::{Answer, Assignment, ClassPlan, stable_lesson_id};
use terrarium_model::lesson::{Confidence, letter};
use terrarium_model::text::count;
use yew::prelude::*;

/// The parts of the card that start closed.
const OTHER_LESSONS: [&str; 2] = ["other lessons", "other homework"];
const STUDENTS: &str = "students";

/// Returns what a class's homework link assigns now.
pub(super) fn current_assignment(class: &ClassPlan) -> Assignment {
    let lessons = class.items.iter().filter(|item| playlist::is_lesson(item) && class.slide(item).is_none());
    Assignment {
        lessons: lessons.map(|item| playlist::shared_name(item)).collect(),
        has_challenges: class.is_enabled("challenges"),
        texts: playlist::custom_texts(&class.items),
    }
}

/// Returns what a class's homework is graded on.
pub(super) fn graded_assignment(class: &ClassPlan) -> Assignment {
    class.assignment.clone().unwrap_or_else(|| current_assignment(class))
}

impl Teach {
    pub(super) fn has_homework(&self) -> bool {
        self.gradebook.students.iter().any(|student| student.submission.homework.is_some())
    }

    pub(super) fn differs_from_assignment(&self) -> bool {
        graded_assignment(&self.class) != current_assignment(&self.class)
    }

    fn assignment(&self, is_homework: bool) -> Assignment {
        if is_homework { graded_assignment(&self.class) } else { current_assignment(&self.class) }
    }

    pub(super) fn report(&self, is_homework: bool) -> Report {
        let Assignment { lessons: mut ids, has_challenges, texts: mut custom_texts } = self.assignment(is_homework);
        if ids.is_empty() || self.is_expanded(OTHER_LESSONS[usize::from(is_homework)]) {
            ids.append(&mut self.gradebook.other_lessons(is_homework, &ids).0);
        }
        // The assignment's version of a lesson takes priority over any other.
        custom_texts.extend(custom_lessons::all().into_iter().map(|(_, text)| text));
        let key = |id: &String| {
            let custom_text = custom_texts.iter().map(String::as_str).find(|text| stable_lesson_id(text) == *id);
            let mut key = LessonKey::new(id, custom_text.or_else(|| self.source(id)));
            key.has_challenge &= has_challenges;
            key
        };
        self.gradebook.report(is_homework, ids.iter().map(key).collect())
    }

    pub(super) fn results(&self) -> Html {
        let has_results = !self.class.results.is_empty() || !self.class.hands.is_empty();
        let tables = match has_results {
            true => group("t-tables", &[self.report_view(true), self.report_view(false), self.hand_counts()]),
            false => paragraph(
                "t-empty",
                "Students get a short code when they finish your playlist or your homework. Paste their codes to see \
                 how they did. Shows of hands from your presentation appear here too.",
            ),
        };
        let buttons = [
            self.button(BUTTON, "Add codes", text_message(&self.codes)),
            self.file_button("Choose files"),
            button(BUTTON, "Clear results", has_results.then(|| self.click(Msg::Class(ClassAction::ClearResults)))),
        ];
        let form = [
            paragraph("", "Paste result codes here"),
            note("Collect them in your class chat or a form, then paste the whole thread. Nothing is uploaded."),
            self.field(Field::Codes, "Paste result codes here", "KT3-…", &self.codes),
            group("t-jumps", &buttons),
            html! {
                <div class="t-remarks" role="status" tabindex="-1">
                    { for self.import_messages.iter().map(|text| paragraph("", text)) }
                </div>
            },
        ];
        card("t-results", "Results", &self.class.name(), &[tables, group("t-drop", &form)])
    }

    fn report_view(&self, is_homework: bool) -> Html {
        let (report, listed) = (self.report(is_homework), self.assignment(is_homework).lessons);
        let (others, is_complete) = self.gradebook.other_lessons(is_homework, &listed);
        let mut parts = Vec::new();
        if !report.students.is_empty() {
            let title = if is_homework { "Homework" } else { "In class" };
            let title = format!("{title}: {}", count(report.students.len() as i64, "student"));
            parts
                .push(subheading(&title, self.button(BUTTON, "Save as CSV", Msg::Download(File::Csv { is_homework }))));
            parts.push(lesson_table(&report));
            if !is_homework {
                parts.push(self.button("link", "Each student’s results and confidence", Msg::Expand(STUDENTS.into())));
            }
            parts.push(if is_homework || self.is_expanded(STUDENTS) {
                student_table(&report)
            } else {
                Html::default()
            });
        }
        if is_homework && self.has_homework() && self.differs_from_assignment() {
            parts.push(note("These points are for the playlist as you assigned it, before your changes."));
        }
        if !others.is_empty() && !listed.is_empty() {
            let label = match self.is_expanded(OTHER_LESSONS[usize::from(is_homework)]) {
                true => "Show only this playlist".into(),
                false => format!("Include results for {}", count(others.len() as i64, "other lesson")),
            };
            parts.push(self.button("link", &label, Msg::Expand(OTHER_LESSONS[usize::from(is_homework)].into())));
        }
        if !is_complete {
            parts.push(note("These codes name too many lessons, so some are left out."));
        }
        group("t-report", &parts)
    }

    fn hand_counts(&self) -> Html {
        let mut rows = Vec::new();
        for count in &self.class.hands {
            for (n, option) in count.options.iter().enumerate().take(4) {
                let verdict = if n == count.right { " (right)" } else { "" };
                let [first, second] =
                    count.votes.map(|vote| if vote == [0; 4] { "–".into() } else { vote[n].to_string() });
                let lesson = if n == 0 { heading(&count.item).0 } else { String::new() };
                let option = format!("{}: {}{verdict}", letter(n), option.replace('`', ""));
                rows.push([lesson, option, first, second].map(Html::from).into());
            }
        }
        if rows.is_empty() {
            return Html::default();
        }
        let table = table("Shows of hands", &["Lesson", "Answer", "First vote", "Second vote"], rows);
        group("t-report", &[subheading("Shows of hands", Html::default()), table])
    }
}

fn subheading(title: &str, action: Html) -> Html {
    html! { <header><h3>{ title }</h3>{ action }</header> }
}

fn table(label: &'static str, headings: &[&str], rows: Vec<Vec<Html>>) -> Html {
    let row = |cells: Vec<Html>| html! { <tr>{ for cells.into_iter().map(|cell| html! { <td>{ cell }</td> }) }</tr> };
    html! {
        <div class="t-table" role="group" aria-label={label} tabindex="0">
            <table>
                <thead><tr>{ for headings.iter().map(|text| html! { <th scope="col">{ *text }</th> }) }</tr></thead>
                <tbody>{ for rows.into_iter().map(row) }</tbody>
            </table>
        </div>
    }
}

/// Renders the one sentence that a teacher should read first, and then a row for each lesson.
fn lesson_table(report: &Report) -> Html {
    let bar = |right: usize, taken: usize, [good, bad]: [&str; 2]| {
        let part = |count: usize, class: &'static str, label: &str| {
            html! {
                if count > 0 { <span {class} style={format!("flex: {count}")}>{ format!("{count} {label}") }</span> }
            }
        };
        group("t-bar", &[part(right, "t-right", good), part(taken - right, "t-top", bad)])
    };
    let row = |lesson: &LessonKey| {
        let Tally { taken, correct, right_checks, solved, certain_but_wrong, top_mistake: (mistake, mistaken) } =
            report.tally(lesson);
        if taken == 0 {
            return vec![lesson.title.clone().into(), "No results yet".into()];
        }

        let mistake = if mistaken > 0 { format!("{mistake} ({mistaken})") } else { mistake };
        let mut row = vec![lesson.title.clone().into(), bar(correct, taken, ["right", "wrong"])];
        row.extend([mistake.into(), certain_but_wrong.to_string().into()]);
        row.extend(report.is_homework.then(|| bar(right_checks, taken, ["right", "missed"])));
        row.push(match solved == 0 && !lesson.has_challenge {
            true => "No challenge".into(),
            false => bar(solved, taken, ["solved", "unsolved"]),
        });
        row
    };

    let mut headings = vec!["Lesson", "Predictions", "Top mistake", "Certain but wrong"];
    headings.extend(report.is_homework.then_some("Check").into_iter().chain(["Challenge"]));
    let table = table("Results by lesson", &headings, report.lessons.iter().map(row).collect());
    group("t-lessons", &[paragraph("t-finding", &report.finding()), table])
}

fn student_table(report: &Report) -> Html {
    let mut headings = if report.is_homework { vec!["Student", "Points"] } else { vec!["Student"] };
    headings.extend(report.lessons.iter().map(|lesson| lesson.title.as_str()));
    let row = |student: &Student| {
        let (mut cells, (points, max_points)) = (vec![student.name().into()], report.points(student));
        cells.extend(report.is_homework.then(|| paragraph("t-points", &format!("{points} of {max_points}"))));
        for lesson in &report.lessons {
            let answer = student.answer(&lesson.id);
            cells.push(answer.map_or_else(|| note("Not taken"), |it| answer_cell(it, lesson, report.is_homework)));
        }
        cells
    };
    table(
        if report.is_homework { "Points by student" } else { "Results by student" },
        &headings,
        report.students.iter().map(row).collect(),
    )
}

fn answer_cell(answer: &Answer, lesson: &LessonKey, is_homework: bool) -> Html {
    let part = |is_right: bool, name: &str| match is_right {
        true => paragraph("t-ok", &format!("✓ {name}")),
        false => paragraph("warn", &format!("✗ {name}")),
    };
    let confidence = answer.confidence.map(|it| format!(" ({})", Confidence::ALL[it as usize].1)).unwrap_or_default();
    let mut parts = vec![part(answer.result.held, &format!("Prediction{confidence}"))];
    if is_homework {
        parts.push(answer.check.map_or_else(|| note("Check not answered"), |(_, is_right)| part(is_right, "Check")));
    }
    if lesson.has_challenge {
        parts.push(part(answer.result.solved, "Challenge"));
    }
    group("t-answer", &parts)
}
