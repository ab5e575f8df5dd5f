//! A presenter's notes for real lessons.

use crate::tests::course::released_lesson;
use terrarium_model::lesson::{Slide, Step};

#[test]
fn notes_follow_the_same_slides_as_the_audience() {
    let lesson = released_lesson("6.1").resolve(1).expect("it runs");
    let reason_count = lesson.reasons().count();
    let mut slide = Slide::default();
    let mut texts = vec![lesson.text_at(slide)];
    loop {
        let next = slide.turn(true, reason_count);
        if next == slide {
            break;
        }
        assert_eq!(next.turn(false, reason_count), slide, "and back");
        slide = next;
        texts.push(lesson.text_at(slide));
    }
    assert_eq!(slide, Slide { step: Step::Why, reasons: reason_count });
    let result = lesson.result();
    let first = [&lesson.title, &lesson.question, &lesson.watch[0], &lesson.look, &result].map(String::as_str);
    assert_eq!(texts, first.into_iter().chain(lesson.reasons()).collect::<Vec<_>>());
    assert_eq!(Slide::default().turn(false, reason_count), Slide::default(), "there is nothing before the first");
}

#[test]
fn notes_list_what_to_point_at_and_the_setting_for_each_cause() {
    let lesson = released_lesson("6.1").resolve(1).expect("it runs");
    assert_eq!(lesson.speaker_notes(Slide::default()).len(), lesson.marks.len());
    let settings =
        (1..=lesson.causes.len()).flat_map(|reasons| lesson.speaker_notes(Slide { step: Step::Why, reasons }));
    let settings: Vec<String> = settings.collect();
    assert!(settings.iter().any(|text| text.contains("`broker.session.timeout.ms=9000`")), "{settings:?}");
}
