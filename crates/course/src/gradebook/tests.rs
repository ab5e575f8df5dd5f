use super::*;
use crate::{LessonResult, custom_lesson_id, lesson_source};

fn answer(id: &str, option: usize, is_correct: bool, check: Option<(usize, bool)>, solved: bool) -> Answer {
    Answer {
        result: LessonResult { id: id.into(), answer: Some(option), held: is_correct, solved },
        confidence: None,
        check,
    }
}

fn student(learner: u64, name: &str, homework: Option<u32>, answers: Vec<Answer>) -> Student {
    Submission { learner, name: name.into(), homework, varies_numbers: false, answers }.into()
}

const CUSTOM_LESSON: &str = "lesson own-000001 \"Busy?\" --minutes 5\noption \"1-3\"\noption \"=Yes\"";

#[test]
fn homework_has_a_point_for_each_part_and_the_text_of_each_answer() {
    let mut book = Gradebook::default();
    let answers =
        vec![answer("5.1", 0, true, Some((2, false)), true), answer("own-000001", 0, false, Some((1, true)), false)];
    book.add(student(1, "Ada", Some(7), answers));
    book.add(student(2, "Bo", Some(7), vec![answer("5.1", 1, false, None, false)]));
    book.add(student(1, "Ada", None, vec![answer("5.1", 2, false, None, false)]));
    let lessons = vec![LessonKey::new("5.1", lesson_source("5.1")), LessonKey::new("own-000001", Some(CUSTOM_LESSON))];
    let csv = book.report(true, lessons.clone()).csv(';').replace('"', "");
    let rows: Vec<&str> = csv.lines().collect();
    assert!(rows[0].starts_with("\u{feff}Name;Points;Out of;") && rows[0].ends_with(" (challenge solved);Result code"));
    let (rows, codes): (Vec<&str>, Vec<&str>) = rows[1..].iter().map(|row| row.rsplit_once(';').unwrap()).unzip();
    assert_eq!(rows[0], "Ada;3;5;2;1;1;It will be lost without an error;yes;;Two;no;yes;'1-3;no;;'=Yes;yes;");
    assert_eq!(rows[1..], ["Bo;0;5;1;0;0;It will be stored in the topic;no;;;;no;;;;;;"]);
    assert_eq!(Submission::read(codes[0]).as_ref(), Ok(&book.students[0].submission));
    let in_class = book.report(false, lessons);
    let top_mistake = ("It will fail with an exception".into(), 1);
    assert_eq!(in_class.tally(&in_class.lessons[0]), Tally { taken: 1, top_mistake, ..Tally::default() });
}

#[test]
fn a_later_code_updates_its_student_and_an_earlier_one_takes_nothing_away() {
    let early = student(1, "", Some(7), vec![answer("5.1", 0, true, None, false)]);
    let late = student(1, "Ada", Some(7), vec![answer("5.1", 0, true, Some((1, true)), true)]);
    let mut book = Gradebook::default();
    let changes = [&early, &late, &early].map(|it| book.add(it.clone()));
    assert_eq!((changes, book.students), ([Change::NewStudent, Change::Updated, Change::Duplicate], vec![late]));
}

#[test]
fn codes_that_name_thousands_of_lessons_make_a_limited_report() {
    let mut book = Gradebook::default();
    for learner in 0..100 {
        let answers = (0..127).map(|n| answer(&custom_lesson_id(learner * 127 + n), 0, true, None, false)).collect();
        book.add(student(learner.into(), "", None, answers));
    }
    let (others, is_complete) = book.other_lessons(false, &["5.1".into()]);
    assert_eq!((others.len(), is_complete), (149, false));
}

#[test]
fn a_released_file_keeps_its_meaning() {
    let text = include_str!("../../../../tests/released/results-1.txt");
    let book = Gradebook::from_results(&[("a".into(), text.into()), ("b".into(), text.into())]);
    let results =
        Vec::from_iter(book.students.iter().flat_map(|it| &it.submission.answers).map(|it| it.result.clone()));
    assert_eq!(results, Results::read(text.as_bytes()).unwrap().lessons);
    assert_eq!(LessonKey::new("7.4", None).option_text(2), "Earlier version: They fail");
}

#[test]
fn a_class_from_f9808fe9_keeps_its_grades() {
    const CLASS: &str = include_str!("../../../../tests/released/f9808fe9/cs-451-failover-rebalancing.class.json");
    const CSV: &str = include_str!("../../../../tests/released/f9808fe9/cs-451-failover-rebalancing-homework.csv");
    const CODE: &str = include_str!("../../../../tests/released/f9808fe9/result-code.txt");

    let crate::ClassFile { class, lessons, .. } = serde_json::from_str(CLASS).unwrap();
    let book = Gradebook::from_results(&class.results);
    assert_eq!(book.students, [Submission::read(CODE.trim()).unwrap().into()]);

    let key = |id: &String| LessonKey::new(id, lesson_source(id).or(Some(&lessons[0])));
    let report = book.report(true, class.assignment.unwrap().lessons.iter().map(key).collect());
    assert_eq!(report.points(&report.students[0]), (5, 8));
    let csv = report.csv(',');
    assert_eq!(Vec::from_iter(csv.lines().map(|row| row.rsplit_once(',').unwrap().0)), Vec::from_iter(CSV.lines()));

    // The student mispredicted 6.1, but then learned it.
    let finding = "“What happens when a consumer joins the group?” needs another look: 0 of 1 passed its Check, and 0 \
        solved its challenge.";
    assert_eq!(report.finding(), finding);
}

#[test]
fn homework_from_one_browser_has_one_row() {
    let mut book = Gradebook::default();
    for name in ["Sam", "Sam Lee", "Kim", "Sam"] {
        book.add(student(1, name, Some(7), Vec::new()));
    }
    assert_eq!(Vec::from_iter(book.students.iter().map(Student::name)), ["Sam Lee / Kim"]);
}

#[test]
fn the_csv_has_the_numbers_that_a_student_was_asked_about() {
    let result = crate::LessonResult { id: "6.1".into(), answer: Some(1), held: true, solved: false };
    let answers = vec![Answer { result, confidence: None, check: Some((0, true)) }];
    let csv = |varies_numbers| {
        let submission =
            Submission { learner: 5, name: "Ada".into(), homework: Some(7), varies_numbers, answers: answers.clone() };
        let mut gradebook = Gradebook::default();
        gradebook.students.push(Submission::read(&submission.write()).unwrap().into());
        gradebook.report(true, vec![LessonKey::new("6.1", crate::lesson_source("6.1"))]).csv(',')
    };
    assert!(csv(false).contains("About 9 seconds") && csv(false).contains("3 seconds"), "{}", csv(false));

    let variants = [["About 15 seconds", "11 seconds"], ["About 20 seconds", "12 seconds"]];
    let expected = variants[(crate::homework_seed(7, true, 5, "6.1") as usize - 1) % 2];
    assert!(expected.iter().all(|it| csv(true).contains(it)), "{}", csv(true));
}
