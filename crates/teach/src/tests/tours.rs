//! The tours of the course's lessons.

use crate::base::TopicPartition;
use crate::lesson::{Lesson, LessonCheck, StartedLesson, check};
use crate::script::{Line, Statement};
use crate::tests::course::{FORMAT_1, lesson, lesson_source, lessons, released_lesson};
use terrarium_model::lesson::{Draft, Field, Phase, SEEDS};
use terrarium_model::playback::Goal;
use terrarium_model::scene::Signal;
use terrarium_model::tour::{MAX_STEP_MS, MAX_STEPS, MIN_CAPTION_MS, Tour};
use terrarium_watch::history::Playback;

fn tour_of(id: &str) -> Tour {
    let started = lesson(id).expect("it's in the course").start(1).expect("it runs");
    started.watched.0.tour().expect("every lesson has a tour").clone()
}

#[test]
#[ignore = "CI tier"]
fn every_lesson_has_a_tour_that_fits_the_screen_time_and_an_answer_that_cannot_be_guessed() {
    // Where the right option is on a first visit: its position on screen, and whether it's the longest.
    let (mut positions, mut longest) = ([0; 4], 0);
    for lesson in lessons() {
        let StartedLesson { told: resolved, watched: (watch, _), .. } = lesson.start(1).expect("it runs");
        let (position, correct) = resolved.shown_choices().find(|(_, choice)| choice.holds).expect("one is right");
        positions[position] += 1;
        longest += usize::from(resolved.choices.iter().all(|it| it.holds || it.answer.len() < correct.answer.len()));
        let (id, tour) = (&resolved.id, watch.tour().expect("every lesson has a tour"));
        assert!((1..=MAX_STEPS).contains(&tour.steps.len()), "{id}");
        assert_eq!(tour.start, resolved.moments.bet, "{id}");
        assert!(
            if tour.is_declared { tour.end() <= resolved.moments.end } else { tour.end() == resolved.moments.end },
            "{id}"
        );
        let mut previous = tour.start;
        for step in &tour.steps {
            assert!(previous < step.from && step.from <= step.key, "{id}: {step:?}");
            let ms = tour.pace.screen_at(step.key.0 as f64) - tour.pace.screen_at(previous.0 as f64);
            assert!(ms <= MAX_STEP_MS + 1e-6, "{id}: {ms} ms for {step:?}");
            assert_eq!(tour.time_at(tour.progress(step.key.0 as f64)), step.key, "{id}");
            assert_eq!(step.caption.matches('*').count(), 2, "{id}: {step:?}");
            assert!(step.caption.replace(['*', '`'], "").chars().count() <= 70, "{id}: {step:?}");
            previous = step.key;
        }
        let min_seconds = tour.steps.len() as f64 * MIN_CAPTION_MS / 1e3;
        assert!((min_seconds - 1e-6..45.0).contains(&tour.seconds()), "{id}: {} s", tour.seconds());
    }
    let is_rare = |count: usize| count * 100 <= lessons().len() * 45;
    assert!(positions.into_iter().all(is_rare) && is_rare(longest), "guessing pays off: {positions:?}, {longest}");
}

#[test]
fn a_derived_cast_has_only_what_the_lesson_is_about() {
    let parts = |id: &str| {
        let cast = released_lesson(id).start(1).unwrap().watched.0.tour().unwrap().cast.clone();
        let flags = [
            ("controller", cast.controller),
            ("voters", cast.voters),
            ("followers", cast.followers),
            ("coordinator", cast.coordinator),
            ("history", cast.history),
            ("segments", cast.segments),
        ];
        flags.into_iter().filter(|(_, is_in)| *is_in).map(|(name, _)| name).collect::<Vec<_>>().join(" ")
    };
    for (id, expected) in [
        ("1.5", ""),
        ("5.5", ""),
        ("3.3", "coordinator"),
        ("4.3", "coordinator history"),
        ("6.2", "controller followers"),
        ("8.1", "controller voters followers"),
        ("9.1", "segments"),
    ] {
        assert_eq!(parts(id), expected, "{id}");
    }
}

/// What each caption claims about its key frame: a predicate, and the kind of message that's in flight.
type Claims = [(&'static str, Option<Signal>)];

const CLAIMS: [(&str, &Claims); 6] = [
    (
        "1.1",
        &[
            ("leo(orders-0) = 0", Some(Signal::Records)),
            ("leo(orders-0) = 1", None),
            ("acked(checkout) = 0", Some(Signal::Ack)),
            ("acked(checkout) = 1 and leo(orders-0) = 1 and time() < 60s", None),
            ("delivered(billing) = 0", Some(Signal::Fetch)),
            ("delivered(billing) = 1 and requests(Produce, checkout) = 1", None),
        ],
    ),
    (
        "3.1",
        &[
            ("assigned(billing) = {orders-0,orders-1} and assigned(shipping) = {}", Some(Signal::Join)),
            ("assigned(billing) = {} and assigned(shipping) = {}", Some(Signal::Join)),
            ("assigned(billing) = {orders-0} and assigned(shipping) = {orders-1}", None),
            ("sequence(shipping) = {tea} and delivered(billing) = 0", None),
            ("sequence(billing) = {milk} and delivered(shipping) = 1", None),
            ("worked(billing) + worked(shipping) = 6", None),
        ],
    ),
    (
        "3.4",
        &[
            (
                "assigned(shipping1) = {orders-0,orders-1,orders-2} and assigned(shipping2) = {orders-3,orders-4,orders-5}",
                None,
            ),
            ("members(parcels) = {shipping1,shipping2}", Some(Signal::Join)),
            ("generation(parcels) = 1", Some(Signal::Rebalancing)),
            ("assigned(shipping1) = {} and assigned(shipping2) = {}", None),
            ("assigned(shipping1) = {} and assigned(shipping2) = {}", Some(Signal::Join)),
            ("generation(parcels) = 2", Some(Signal::Assignment)),
            ("assigned(shipping3) = {orders-4,orders-5} and duplicates(parcels) = 0 and skipped(parcels) = 0", None),
        ],
    ),
    (
        "4.2",
        &[
            ("committed(parcels, orders-0) = 2", Some(Signal::Records)),
            ("committed(parcels, orders-0) = 2 and delivered(shipping) = 3", None),
            ("committed(parcels, orders-0) = 2 and state(consumer shipping) = closed", None),
            ("assigned(shipping) = {} and generation(parcels) = 1", None),
            ("position(shipping, orders-0) = 2 and duplicates(parcels) = 0", None),
            ("duplicates(parcels) = 1", None),
            ("committed(parcels, orders-0) = 3 and lag(parcels) = 0", None),
        ],
    ),
    (
        "6.1",
        &[
            ("hw(orders-0) = 3 and leo(orders-0, 2) = 3 and leo(orders-0, 3) = 3 and state(broker 1) = running", None),
            ("state(broker 1) = crashed and leader(orders-0) = 1", None),
            ("acked(checkout) = 3 and leader(orders-0) = 1", Some(Signal::Leaders)),
            ("leader(orders-0) = 1 and acked(checkout) = 3", None),
            ("leader(orders-0) = 2 and isr(orders-0) = {2,3}", None),
            ("leo(orders-0, 2) = 4 and acked(checkout) = 3", None),
            ("acked(checkout) = 4 and failed(checkout) = 0", None),
        ],
    ),
    (
        "7.4",
        &[
            ("leo(orders-0, 1) = 3 and leo(orders-0, 2) = 2 and leo(orders-0, 3) = 2", None),
            ("acked(checkout) = 2", Some(Signal::Ack)),
            ("state(broker 1) = crashed and acked(checkout) = 3 and leo(orders-0, 2) = 2", None),
            ("leader(orders-0) = 2 and leo(orders-0, 2) = 2", None),
            ("leo(orders-0, 2) = 3", None),
            ("state(broker 1) = running and leo(orders-0, 1) = 3", Some(Signal::Fetch)),
            ("leo(orders-0, 1) = 3 and record(orders-0, 2) = rice", None),
        ],
    ),
];

fn assert_captions_are_true(seeds: u64) {
    let mut untrue = Vec::new();
    for ((id, claims), seed) in CLAIMS.into_iter().flat_map(|it| (1..=seeds).map(move |seed| (it, seed))) {
        let watched = lesson(id).expect("it's in the course").start(seed).expect("it runs").watched;
        let tour = watched.0.tour().expect("it has steps").clone();
        assert_eq!(tour.steps.len(), claims.len(), "{id}, seed {seed}: {:?}", watched.0.tour_problems());
        let (mut watch, mut playback) = (watched.0.clone(), Playback::of(watched));
        for (step, (claim, signal)) in tour.steps.iter().zip(claims) {
            watch.seek(Goal::Time(step.key));
            watch.continue_seek(u64::MAX);
            playback.go_to(step.key);
            let Ok(Line { kind: Statement::Expect(claim), .. }) = Line::parse(&format!("expect {claim}")) else {
                panic!("invalid claim `{claim}`");
            };
            // Metadata in flight must name the actual leader.
            let leader =
                playback.player().scene().partitions.get(&TopicPartition::new("orders", 0)).and_then(|it| it.leader);
            let is_in_flight = |signal: Signal| {
                let mut flights = playback.player().flights().iter().filter(|it| it.signal == signal);
                flights.any(|flight| {
                    signal != Signal::Leaders
                        || flight.parts.iter().any(|part| Some(part.value) == leader.map(i64::from))
                })
            };
            let world = watch.session().world();
            if !claim.holds(world) || !signal.is_none_or(is_in_flight) {
                untrue.push(format!("{id}, seed {seed}, {}: {}", step.title, claim.findings(world)));
            }
        }
    }
    assert_eq!(untrue, [""; 0]);
}

#[test]
#[ignore = "CI tier"]
fn declared_captions_are_true_at_their_key_frames() {
    assert_captions_are_true(2);
}

mod full_tier {
    #[test]
    #[ignore = "full tier"]
    fn declared_captions_are_true_at_their_key_frames_on_every_seed() {
        super::assert_captions_are_true(super::SEEDS);
    }
}

fn edited(old: &str, new: &str) -> String {
    assert!(FORMAT_1.contains(old), "{old}");
    FORMAT_1.replacen(old, new, 1)
}

#[test]
fn the_check_fails_when_the_picture_disagrees_with_the_text() {
    let two_more = "step \"7\" --if lost() = 0\n> Seven.\nstep \"8\" --if lost() = 0\n> Eight.\nlook ";
    for (old, new, expected) in [
        ("--request Fetch --from billing", "--request Fetch --from checkout", "step \"billing starts\" never happens"),
        ("look ", two_more, "too many steps"),
        ("cast checkout", "cast chekout checkout", "unknown cast name `chekout`"),
        ("> The broker **appends", "> The controller **appends", "names `controller`, which isn't on the stage"),
        ("cast checkout orders", "cast orders", "names `checkout`, which isn't on the stage"),
        (
            "**stays in the topic**",
            "**stays in the topic** for much, much, much longer than anyone expects",
            "shorten it to 70",
        ),
        (
            "--if delivered(billing) = 1",
            "--if delivered(billing) = 1 and controller() != none",
            "depends on `controller()`",
        ),
        ("look ", "run 1s\nlook ", "cannot run a command between steps"),
        ("run 2s", "step \"Early\" --if lost() = 0", "cannot declare a step here"),
    ] {
        let errors = check(&edited(old, new), 1).err().unwrap_or_default();
        assert!(errors.iter().any(|it| it.error.message.contains(expected)), "{expected}: {errors:?}");
    }
}

#[test]
fn a_lesson_without_steps_only_gets_warnings() {
    let text = edited("--if delivered(billing) = 1", "--if delivered(billing) = 1 and requests(Produce) = 1");
    let (act, rest) = text.split_once("step ").expect("it has steps");
    let mut lesson_check = LessonCheck::new(&format!("{act}{}", &rest[rest.find("look ").expect("it has one")..]), 1);
    while lesson_check.check_next_seed() {}
    assert_eq!(lesson_check.found, []);
    let [warning] = &lesson_check.warnings[..] else { panic!("{:?}", lesson_check.warnings) };
    assert!(warning.message.contains("depends on `requests(Produce)`"), "{warning}");
}

#[test]
fn editing_a_draft_keeps_its_cast_and_steps() {
    let mut draft = Draft::read(lesson_source("6.1").expect("it's in the course"));
    assert!(draft.commands().iter().all(|(_, line)| !line.starts_with("cast") && !line.starts_with("step")));
    let mut commands = draft.commands();
    commands.insert(1, (Phase::SetUp, "run 1ms".into()));
    commands.push((Phase::Act, "run 1s".into()));
    draft.set_commands(commands);
    draft.set(Field::Watch, "A new heading");
    draft.add_option();
    let edited = Lesson::parse(&draft.filled().text()).expect("it's still a lesson").start(1).expect("it runs");
    let tour = edited.watched.0.tour().expect("it has steps");
    assert_eq!((&tour.cast, tour.steps.len(), edited.told.watch.len()), (&tour_of("6.1").cast, 7, 1));
}
