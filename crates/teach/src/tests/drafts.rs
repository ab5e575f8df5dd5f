//! Drafts of real lessons.

use crate::base::Rng;
use crate::script::Position;
use crate::tests::course::{FORMAT_1, format_2, lesson_source, lessons};
use terrarium_model::lesson::{Draft, Field, Phase};

#[test]
fn an_unedited_draft_leaves_the_lesson_unchanged() {
    for lesson in lessons() {
        let text = lesson_source(&lesson.heading.id).expect("it has one");
        let mut draft = Draft::read(text);
        assert_eq!(draft.text(), text);
        assert_eq!(draft.missing(), []);
        assert_eq!(draft.filled().text(), text);
        for field in Field::all(draft.options()) {
            draft.set(field, &draft.get(field));
        }
        draft.set_commands(draft.commands());
        assert_eq!(Draft::read(&draft.text()), draft);
        let (before, after) = (crate::lesson::Lesson::parse(text), crate::lesson::Lesson::parse(&draft.text()));
        assert_eq!(after.map(|it| it.script), before.map(|it| it.script));
    }
}

#[test]
fn a_lesson_is_written_field_by_field() {
    let mut draft = Draft::default();
    draft.set(Field::Answer(1), "Yes, \"always\"");
    draft.set(Field::Holds(1), "lost()  = 0");
    draft.set(Field::Reason(1), "Why not?");
    draft.set(Field::New(0), "acks=all");
    draft.set(Field::Text, "One.\n\n Two. ");
    draft.set(Field::Figure, "{lost()}");
    draft.set_commands(vec![
        (Phase::SetUp, "cluster --brokers 1".into()),
        (Phase::Act, "run 1s".into()),
        (Phase::Task, "run 2s".into()),
    ]);
    draft.set(Field::Reached, "time() > 9s");
    let expected = "lesson mine \"\" --minutes 5 --terms \"\" --stage topic:orders\n> One.\n> Two.\ncluster --brokers 1\n\n\
        bet \"\"\noption \"\" --reason \"\"\nwith \"acks=all\" for \"\"\noption \"Yes, “always”\" --reason \"Why not?\" --if lost() = 0\n\n\
        act \"\"\nrun 1s\n\nlook \"\"\nwhy \"\" --figure \"{lost()}\" --chain controller()\n\n\
        task \"\" --if time() > 9s\nsolution <<END\nrun 2s\nEND\n";
    assert_eq!(draft.text(), expected);
    draft.begin(Phase::Act, 2);
    assert_eq!(
        draft.commands().iter().map(|(phase, _)| *phase).collect::<Vec<_>>(),
        [Phase::SetUp, Phase::SetUp, Phase::Task]
    );
    draft.begin(Phase::Task, 1);
    assert_eq!(draft.commands()[1], (Phase::Task, "run 1s".into()));
    draft.set_commands(vec![(Phase::Act, "crash broker 1".into()), (Phase::Act, "start broker 1".into())]);
    draft.begin(Phase::Task, 1);
    assert!(draft.text().contains("offer \"Start broker 1\" start broker 1\nsolution <<END\nstart broker 1\nEND"));
    draft.remove_option(0);
    assert_eq!((draft.options(), draft.get(Field::Answer(0))), (1, "Yes, “always”".into()));
    draft.remove_task();
    assert!(!draft.has_task() && draft.missing().iter().any(|(field, _)| *field == Field::Question));
}

#[test]
fn an_error_points_to_its_field() {
    let draft = Draft::read(FORMAT_1);
    let text = draft.text();
    let field = |part: &str| {
        let (n, line) = text.lines().enumerate().find(|(_, line)| line.contains(part)).expect("it exists");
        let column = line.find(part).expect("it exists") as u32 + 1;
        draft.field_at(Position { line: n as u32 + 1, column })
    };
    assert_eq!(field("What if no consumer"), Some(Field::Title));
    assert_eq!(field("> "), Some(Field::Text));
    assert_eq!(field("run 2s"), Some(Field::Commands));
    assert_eq!(field("delivered(billing) = 1"), Some(Field::Holds(1)));
    assert_eq!(field("auto.offset.reset=latest\" for"), Some(Field::New(0)));
    assert_eq!(field("run until acked"), Some(Field::Commands));
    assert_eq!(field("received(billing)"), Some(Field::Chain));
    assert_eq!(field("delivered(billing) = 2"), Some(Field::Reached));
}

#[test]
fn editing_arbitrary_text_never_panics() {
    let lines: Vec<&str> = FORMAT_1.lines().chain(format_2().lines()).collect();
    let mut random = Rng::stream(7, "drafts");
    for _ in 0..800 {
        let text: Vec<String> = (0..random.below(14))
            .map(|_| {
                let line = lines[random.below(lines.len() as u64) as usize];
                line.chars().skip(random.below(3) as usize).take(random.below(80) as usize).collect()
            })
            .collect();
        let mut draft = Draft::read(&text.join("\n"));
        assert_eq!(Draft::read(&draft.text()).text(), draft.text());
        let fields = Field::all(3);
        for _ in 0..4 {
            let field = fields[random.below(fields.len() as u64) as usize];
            draft.set(field, "a \"b\" {c");
            draft.begin(Phase::Act, random.below(9) as usize);
            draft.field_at(Position { line: random.below(20) as u32, column: random.below(60) as u32 });
            draft.remove_option(random.below(3) as usize);
        }
        // The result doesn't matter, as long as parsing returns without panicking.
        let _ = crate::lesson::Lesson::parse(&draft.filled().text());
    }
}
