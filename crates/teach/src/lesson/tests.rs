use super::challenge::run_to_completion;
use super::check::{LessonCheck, check};
use super::parts::Lesson;
use super::run::StartedLesson;
use crate::script::CommandResult;
use crate::tests::course::{FORMAT_1, format_2, lesson_source, lessons, released_lesson, released_text};
use terrarium_course::{ExamKind, ItemKind};
use terrarium_legacy::hall::Hall;
use terrarium_model::lesson::{Step, check_reasons, substitute_choices, waiting_client};
use terrarium_model::playback::Goal;
use terrarium_model::timeline::TimelineLog;
use terrarium_watch::activity::episodes;
use terrarium_watch::branches::Branches;

// These are split in halves so that two cores can share them.
#[test]
fn even_lessons_pass_the_check() {
    check_half(0, 1);
}

#[test]
fn odd_lessons_pass_the_check() {
    check_half(1, 1);
}

#[test]
#[ignore = "CI tier"]
fn a_sample_of_lessons_passes_the_check_with_alternate_names() {
    for id in ["1.1", "3.4", "6.1"] {
        assert_eq!(problems(id, 3), [""; 0]);
    }
}

mod full_tier {
    use super::check_half;
    use terrarium_model::lesson::SEEDS;

    #[test]
    #[ignore = "full tier"]
    fn even_lessons_pass_the_check_on_every_seed() {
        check_half(0, SEEDS);
    }

    #[test]
    #[ignore = "full tier"]
    fn odd_lessons_pass_the_check_on_every_seed() {
        check_half(1, SEEDS);
    }
}

/// Returns the ID of every assessment question that has options.
fn questions() -> std::collections::BTreeSet<String> {
    ExamKind::ALL
        .into_iter()
        .flat_map(ExamKind::items)
        .filter(|id| ItemKind::from_id(id) != Some(ItemKind::Design))
        .collect()
}

fn check_half(first: usize, seeds: u64) {
    let all = lessons().iter().map(|lesson| lesson.heading.id.clone()).chain(questions());
    let found: Vec<String> = all.skip(first).step_by(2).flat_map(|id| problems(&id, seeds)).collect();
    assert!(found.is_empty(), "{}", found.join("\n"));
}

/// Returns a lesson's errors and warnings.
fn problems(id: &str, seeds: u64) -> Vec<String> {
    let mut checker = LessonCheck::new(lesson_source(id).expect("the lesson has a file"), seeds);
    while checker.check_next_seed() {}
    let errors = checker.found.iter().map(|found| format!("{id}: {} (seed {:?})", found.error, found.seed));
    errors.chain(checker.warnings.iter().map(|warning| format!("{id}: {}", warning.message))).collect()
}

#[test]
fn a_wait_must_name_a_client_of_the_run() {
    let text = lesson_source("6.1").unwrap().replace("--wait checkout", "--wait chekout");
    let messages = Vec::from_iter(check(&text, 1).err().unwrap().into_iter().map(|found| found.error.message));
    assert_eq!(messages, ["unknown `--wait` client `chekout`: expected one of the run's producers or groups"]);
}

#[test]
fn the_hot_key_challenge_accepts_any_keys_that_keep_each_department_together() {
    let verdict = |keys: [&str; 8]| {
        let (lesson, _) = lesson_source("2.5").unwrap().split_once("solution <<END").unwrap();
        let values = ["bar1", "cafe1", "lobby1", "kitchen1", "bar2", "cafe2", "lobby2", "kitchen2"];
        let sends = keys.iter().zip(values).map(|(key, value)| format!("send checkout key={key} value={value}\n"));
        let mut checker =
            LessonCheck::new(&format!("{lesson}solution <<END\n{}run 2s\nEND\n", String::from_iter(sends)), 1);
        while checker.check_next_seed() {}
        checker.found.iter().map(|found| found.error.to_string()).collect::<String>()
    };
    assert_eq!(verdict(["bar", "bar", "lobby", "kitchen", "bar", "bar", "lobby", "kitchen"]), "");
    assert!(
        verdict(["bar", "cafe", "lobby", "kitchen", "cafe", "lobby", "kitchen", "bar"]).contains("orders together")
    );
    assert!(verdict(["bar", "bar", "bar", "kitchen", "bar", "bar", "bar", "kitchen"]).contains("at most four"));
}

#[test]
fn every_check_answer_has_its_own_one_sentence_reason() {
    for lesson in lessons() {
        let id = &lesson.heading.id;
        let reasons = check_reasons(lesson_source(id).unwrap());
        assert_eq!(reasons.len(), lesson.answers.len(), "{id}");
        for (index, reason) in reasons.iter().enumerate() {
            let is_sentence = reason.trim_end_matches('”').ends_with('.') && !reason.contains(". ");
            assert!(is_sentence && reason.len() <= 160 && !reasons[..index].contains(reason), "{id}: {reason}");
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn a_lesson_about_a_wait_has_a_bar_and_a_setting_to_try() {
    let mut count = 0;
    for lesson in lessons() {
        let Some(client) = waiting_client(lesson_source(&lesson.heading.id).unwrap()) else { continue };
        let StartedLesson { told, watched, .. } = lesson.start(1).unwrap();
        let branches = Branches::new(watched);
        let view = episodes::list(&branches, told.moments.end, told.moments.end, None).open;

        let outage = view.iter().flat_map(|view| &view.outages).find(|outage| outage.client == client);
        let mut settings = outage.iter().flat_map(|it| &it.segments).filter_map(|it| it.wait.setting.as_ref());
        assert!(settings.any(|setting| setting.suggestion.is_some()), "{}: {view:?}", lesson.heading.id);
        count += 1;
    }
    assert!(count >= 5, "{count}");
}

#[test]
fn incident_lessons_ask_why() {
    let is_incident = |lesson: &&Lesson| {
        // The lesson about alerts predicts an incident instead of diagnosing one.
        lesson.heading.module() == Some(12) && lesson.heading.id != "12.6"
            || ["11.1", "11.2"].contains(&lesson.heading.id.as_str())
    };
    let others: Vec<&str> =
        lessons().iter().filter(|it| is_incident(it) != it.asks_why()).map(|it| it.heading.id.as_str()).collect();
    assert!(others.is_empty(), "{others:?}");
}

#[test]
#[ignore = "CI tier"]
fn only_tools_reveal_the_cause_before_the_prediction() {
    let lesson = released_lesson("12.3");
    let StartedLesson { told: resolved, watched: (mut watch, _), at_bet: mut at_prediction } =
        lesson.start(1).expect("it runs");
    assert_eq!(Ok(&resolved), lesson.resolve(1).as_ref(), "both come from the same run");
    assert_eq!(watch.position().at, resolved.moments.end);
    assert!(resolved.tools[0].said.contains("min.insync.replicas=3"), "{:?}", resolved.tools);
    watch.seek(Goal::Time(resolved.moments.bet));
    while watch.continue_seek(1_000).is_none() {}
    let now = resolved.moments.bet.0 as f64;
    let picture = |hall: &Hall| hall.said();
    let after = picture(&Hall::new(&resolved.stage, watch.scene(), &[], &[], now));
    assert!(after.contains("Broker 1: leader, too few in sync: no writes"), "{after}");
    let before = picture(&Hall::from_outside(&resolved.stage, watch.scene()));
    assert_eq!(before, "Broker 1. Broker 2. Broker 3. checkout failed to send 1 record");
    // The learner explores a separate cluster, in which the run never starts.
    let mut run = |line: &str| run_to_completion(&mut at_prediction, line).expect("the command succeeds");
    assert!(
        matches!(run("kafka-topics.sh --describe"), Some(CommandResult::Tool(tool)) if tool.stdout.contains("Isr: 1,2"))
    );
    assert_eq!(run("run 300s"), None);
    assert!(matches!(run("show failed(checkout)"), Some(CommandResult::Value(value)) if value.to_string() == "1"));
}

#[test]
#[expect(deprecated, reason = "it's a released function")]
fn reduced_motion_shows_a_run_as_a_few_still_pictures() {
    let StartedLesson { told: resolved, watched: (watch, history), .. } =
        released_lesson("6.1").start(1).expect("it runs");
    let mut timeline = TimelineLog::default();
    timeline.apply(history);
    let stills = resolved.moments.stills(&timeline);
    let seconds: Vec<u64> = stills.iter().map(|at| at.since(resolved.moments.bet).0 / 1_000_000).collect();
    assert_eq!(seconds.len(), 4, "the crash, halfway through the wait, the new leader, the write: {seconds:?}");
    assert!(seconds[0] < 1 && seconds[1] > 2 && seconds[2] > 2 * seconds[1] - 2, "{seconds:?}");
    assert!(stills[3] > stills[2] && watch.position().at >= stills[3]);
}

fn error(text: &str) -> String {
    Lesson::parse(text).expect_err("the lesson is invalid").to_string()
}

fn valid_lesson() -> String {
    FORMAT_1.to_owned()
}

#[test]
fn errors_include_their_line_number() {
    assert!(error("").starts_with("1:1: missing `lesson`"), "{}", error(""));
    let text = valid_lesson().replace("run 60s", "rnu 60s");
    let line = text.lines().position(|line| line == "rnu 60s").expect("it exists") + 1;
    assert_eq!(error(&text), format!("{line}:1: unknown command `rnu`; did you mean `run`?"));
    let text = valid_lesson().replace("{delivered(billing)}", "{deliverd(billing)}");
    assert!(error(&text).contains("unknown function `deliverd`; did you mean `delivered`?"), "{}", error(&text));
    let text = valid_lesson().replace("--chain received(billing)", "--chain received");
    assert!(error(&text).contains("cannot explain `received`"), "{}", error(&text));
    let text = valid_lesson().replace("act \"", "act ");
    assert!(error(&text).contains("in quotes"), "{}", error(&text));
}

#[test]
fn the_check_catches_a_lesson_that_is_no_longer_true() {
    let errors = |text: &str| {
        let found = check(text, 1).expect_err("the lesson is invalid");
        found.iter().map(|found| found.error.message.clone()).collect::<Vec<_>>().join("\n")
    };
    let never = valid_lesson().replace("--if delivered(billing) = 1", "--if delivered(billing) = 7");
    assert!(errors(&never).contains("expected exactly one true option, but none is true"), "{}", errors(&never));
    let straw_man = valid_lesson().replace("with \"auto.offset.reset=latest\"", "with \"auto.offset.reset=earliest\"");
    assert!(errors(&straw_man).contains("to make the option true, but it's still false"), "{}", errors(&straw_man));
    let solved = valid_lesson().replace(
        "task \"Get a second order to `billing`\" --if delivered(billing) = 2",
        "task \"x\" --if delivered(billing) = 1",
    );
    assert!(errors(&solved).contains("already solved before the first move"), "{}", errors(&solved));
}

#[test]
#[ignore = "CI tier"]
fn parsing_arbitrary_text_never_panics() {
    let mut rng = crate::base::Rng::stream(7, "lessons");
    let lines: Vec<String> = valid_lesson().lines().chain(format_2().lines()).map(str::to_owned).collect();
    for round in 0..1_200 {
        let mut text: Vec<String> = [FORMAT_1, format_2()][round % 2].lines().map(str::to_owned).collect();
        for _ in 0..=rng.below(3) {
            let at = rng.below(text.len() as u64) as usize;
            match rng.below(4) {
                0 => {
                    text.remove(at);
                }
                1 => text.insert(at, lines[rng.below(lines.len() as u64) as usize].clone()),
                2 => text[at] = text[at].chars().take(rng.below(40) as usize).collect(),
                _ => text[at] = text[at].replacen(['"', '{', '<', ' '], "", 1),
            }
        }
        // The result doesn't matter, as long as parsing returns without panicking.
        let _ = Lesson::parse(&text.join("\n"));
    }
}

/// Returns the errors and the warnings from a check on one seed.
fn findings(text: &str) -> (String, String) {
    if let Err(error) = Lesson::parse(text) {
        return (error.message, String::new());
    }
    let mut checker = LessonCheck::new(text, 1);
    while checker.check_next_seed() {}
    let warnings = checker.warnings.into_iter().map(|warning| warning.message);
    (checker.found.into_iter().map(|found| found.error.message).collect(), warnings.collect())
}

#[test]
#[ignore = "CI tier"]
fn a_setting_that_decides_the_answer_has_to_be_named() {
    const MESSAGE: &str =
        "`auto.offset.reset` decides the answer, but the setup doesn't mention it: name it before `bet`";
    assert_eq!(findings(format_2()), (String::new(), String::new()));
    let hidden = format_2().replacen("With `auto.offset.reset=earliest`, ", "", 1);
    assert_eq!(findings(&hidden), (MESSAGE.into(), String::new()));
    let hidden = FORMAT_1.replacen("With `auto.offset.reset=earliest`, ", "", 1);
    assert_eq!(findings(&hidden), (String::new(), MESSAGE.into()));
    let harmless =
        format_2().replace("--create --topic orders", "--create --topic orders --config retention.ms=3600000");
    assert_eq!(findings(&harmless), (String::new(), String::new()));
}

#[test]
#[ignore = "CI tier"]
fn format_2_needs_all_its_parts_and_a_challenge_that_works() {
    for (old, new, expected) in [
        ("--id B", "--id A", "duplicate option ID"),
        (" --id B", "", "missing option ID"),
        ("--id B", "--id b", "invalid option ID `b`"),
        ("--format 2", "--format 3", "unknown format `3`"),
        ("answer wrong", "answer right", "expected one `answer right`"),
        ("--step 1", "--step 3", "invalid step `3`"),
        ("real settings", "real terms", "missing `real settings`"),
        ("real sh", "real ruby", "unknown part `ruby`"),
        ("> The message when it's solved.\n", "", "missing success message"),
        ("solution <<END\nclick \"Stop the broker\"\n", "solution <<END\n", "the solution fails"),
        ("--if state(broker 1) != running", "--for 1m --if state(broker 1) != running", "the solution doesn't solve"),
        ("delivered(billing) <= 2", "delivered(billing) <= 1", "it breaks \"Don't charge Bob twice\""),
        (
            "slip --if delivered(billing) = 3",
            "slip --if state(broker 1) != running",
            "also appears during the solution",
        ),
        ("click \"Stop the broker\"", "click \"Stop it\"", "unknown move \"Stop it\""),
        ("hint ", "offer \"Oops\" crash broker 2\nhint ", "the move \"Oops\" fails"),
    ] {
        assert!(format_2().contains(old), "{old}");
        let (errors, _) = findings(&format_2().replacen(old, new, 1));
        assert!(errors.contains(expected), "{expected}: {errors}");
    }
}

#[test]
fn options_are_shuffled_by_seed_but_keep_their_ids() {
    let resolve = |text: &str, seed| Lesson::parse(text).unwrap().resolve(seed).unwrap();
    let text = format_2().replace("--id A", "--id E");
    let shown = |seed| resolve(&text, seed).shown_choices().map(|(_, choice)| choice.id).collect::<Vec<_>>();
    let orders: Vec<_> = (1..=6).map(shown).collect();
    assert!(orders.contains(&vec![4, 1]) && orders.contains(&vec![1, 4]), "{orders:?}");
    assert!((1..=4).all(|seed| resolve(FORMAT_1, seed).order(Step::Bet) == [0, 1, 2]));
}

#[test]
#[ignore = "CI tier"]
fn released_lessons_still_pass_their_check() {
    for id in ["1.5", "3.3", "4.3", "6.2", "own"] {
        assert_eq!(findings(&released_text(id)).0, "", "{id}");
    }
}

#[test]
#[ignore = "CI tier"]
fn an_assessment_question_has_a_different_answer_on_the_next_attempt() {
    for id in questions() {
        let right =
            |seed| Lesson::named(lesson_source(&id).unwrap(), seed).unwrap().resolve(seed).unwrap().correct_choice();
        let [first, second, third] = [1, 2, 3].map(right);
        assert!(first.is_some() && first != second && second != third, "{id}");
    }
}

#[test]
#[ignore = "CI tier"]
fn every_field_of_the_design_matters() {
    let points = |picks: &[usize]| {
        let resolved = Lesson::parse(&substitute_choices(lesson_source("final-design").unwrap(), picks))
            .unwrap()
            .resolve(1)
            .unwrap();
        resolved.tasks[0].goals.iter().filter(|goal| goal.holds).count() as u32
    };
    let designs = [[2, 1, 2, 1, 2, 3], [2, 2, 2, 1, 2, 1], [1, 1, 2, 0, 2, 3]];
    for (column, best) in designs.iter().enumerate().skip(1) {
        let in_variant = |design: &[usize]| points(&[design, &[column; 99]].concat());
        assert!(
            in_variant(best) == ItemKind::Design.points() && in_variant(&designs[0]) < in_variant(best),
            "{column}"
        );
    }
    let passing = designs[0];
    assert_eq!(points(&passing), ItemKind::Design.points());
    for (field, value) in [1, 0, 1, 2, 1, 1].into_iter().enumerate() {
        let mut picks = passing;
        picks[field] = value;
        assert!(points(&picks) < ItemKind::Design.points(), "{picks:?}");
    }
}
