#![expect(clippy::disallowed_methods, reason = "the other solutions are files")]

use super::*;
use terrarium_course::{Path, lesson_source, lessons};
use terrarium_model::lesson::{Controls, always_offered, controlled_settings, stage_action_commands};
use terrarium_watch::queries::effective_setting;

/// A course lesson's challenge, before the first move.
struct Challenge {
    lesson: Lesson,
    resolved: ResolvedTask,
    start: Session,
}

impl Challenge {
    fn new(id: &str, seed: u64) -> Self {
        let lesson = Lesson::parse(lesson_source(id).unwrap()).unwrap();
        let start = lesson.run_to_end(seed).unwrap().session;
        Self { resolved: lesson.tasks[0].resolve(start.world()).unwrap(), lesson, start }
    }

    fn play(&self, commands: &str) -> Result<Trial<'_>, String> {
        self.lesson.tasks[0].play(&self.resolved, &self.start, &split_commands(commands))
    }

    fn controls(&self, now: &Session) -> Controls {
        let values = controlled_settings(&self.resolved).into_iter();
        let values =
            values.map(|(owner, name)| [&self.start, now].map(|it| effective_setting(it.world(), &owner, &name)));
        Controls::new(&self.resolved, &Vec::from_iter(0..self.resolved.offers.len()), &Vec::from_iter(values))
    }

    /// Returns the commands of everything that can be clicked.
    fn moves(&self, now: &Session) -> Vec<String> {
        let Controls { cards, buttons } = self.controls(now);
        let controls = cards.into_iter().flat_map(|(_, card)| card.controls);
        let choices = controls.flat_map(|mut control| {
            control.current.map(|current| control.choices.remove(current));
            control.choices
        });
        choices.chain(buttons).map(|it| it.line).collect()
    }
}

#[test]
#[ignore = "CI tier"]
fn every_challenge_has_a_few_controls_that_can_solve_it() {
    let mut problems = Vec::new();
    for id in lessons().iter().filter(|lesson| lesson.module().is_some()).map(|lesson| &lesson.id) {
        let challenge = Challenge::new(id, 1);
        let count = challenge.controls(&challenge.start).count();
        problems.extend((!(2..=5).contains(&count)).then(|| format!("{id} has {count} controls")));

        // A control ignores a click on its current value. The page can also let time pass.
        let (mut session, mut rest) = (challenge.start.clone(), &challenge.resolved.solution[..]);
        while let Some(line) = rest.first() {
            let moves = challenge.moves(&session).into_iter().map(|it| split_commands(&it));
            let length = moves.filter(|it| rest.starts_with(it)).map(|it| it.len()).max();
            problems.extend((length.is_none() && !CommandKind::of(line).is_wait()).then(|| format!("{id}: `{line}`")));

            let lines;
            (lines, rest) = rest.split_at(length.unwrap_or(1));
            lines.iter().for_each(|line| run_successfully(&mut session, line).unwrap());
        }
    }
    assert_eq!(problems, [""; 0]);
}

#[test]
fn time_keeps_passing_only_if_that_solves_the_challenge() {
    let challenge = Challenge::new("1.0", 1);
    let time_after = |work: &str| {
        let trial = challenge.play(&format!("restart consumer email --work {work}\nrun 5s")).unwrap();
        assert!(!trial.attempt.solved);
        time_to_solve(&challenge.lesson, &trial.session, 0).map(|span| span.as_millis() / 1_000)
    };
    assert!(time_after("500ms").is_some_and(|seconds| (10..20).contains(&seconds)), "{:?}", time_after("500ms"));
    assert_eq!(time_after("1s"), None);
}

#[test]
fn records_that_share_a_partition_by_luck_are_not_in_order() {
    let challenge = Challenge::new("2.1", 1);
    let lucky = challenge.play("send checkout value=pie\nrun 1s\nsend checkout value=no-pie\nrun 1s").unwrap();
    assert_eq!(lucky.attempt.done.len(), 1, "both records are in the same partition");
    assert_eq!(challenge.resolved.goals[lucky.attempt.broken.unwrap()].predicate, "unrouted(checkout) = 0");
}

#[test]
#[ignore = "CI tier"]
fn a_core_challenge_takes_two_decisions_and_accepts_another_solution() {
    for id in Path::Core.lessons().iter().map(|lesson| &lesson.id) {
        let lesson = Lesson::parse(lesson_source(id).unwrap()).unwrap();
        let (start, resolved) = (lesson.run_to_end(1).unwrap().session, lesson.resolve(1).unwrap());
        let (task, resolved) = (&lesson.tasks[0], &resolved.tasks[0]);
        let solves = |text: &str| task.play(resolved, &start, &split_commands(text)).is_ok_and(|it| it.attempt.solved);

        let (mut tests, mut moves) = (String::new(), Vec::new());
        for ((_, commands), is_always) in task.offers.iter().zip(always_offered(lesson_source(id).unwrap())) {
            if is_always { tests += &format!("{commands}\n") } else { moves.push(commands) }
        }
        assert!(moves.len() > 1 && !solves(&format!("{tests}run 1m")), "{id}");

        // The first challenge is a single slider.
        for only in moves.into_iter().filter(|_| id != "1.0") {
            assert!(!solves(&format!("{only}\n{tests}run 1m")), "{id} needs only `{only}`");
        }

        let file = format!("{}/../../tests/solutions/{id}.terra", env!("CARGO_MANIFEST_DIR"));
        let other = std::fs::read_to_string(file).unwrap();
        let other = Vec::from_iter(other.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))).join("\n");
        assert!(split_commands(&other) != task.solution && solves(&other), "{id}");
    }
}

#[test]
fn an_action_on_the_stage_waits_as_long_as_the_same_prepared_move() {
    let mut task = Lesson::parse(lesson_source("1.1").unwrap()).unwrap().resolve(1).unwrap().tasks.remove(0);
    task.offers =
        ["start broker 1\nrun 20s", "crash broker 1\nrun 9s\nheal"].map(|it| (String::new(), it.into())).into();
    assert_eq!(stage_action_commands(&task, "start broker 1"), "start broker 1\nrun 20s");
    assert_eq!(stage_action_commands(&task, "crash broker 1"), "crash broker 1\nrun 5s");
}

mod full_tier {
    use super::*;

    /// Plays each preset, and each pair of them, followed by the challenge's tests. Returns the ones that pass.
    fn passing_combinations(id: &str, seed: u64) -> Vec<String> {
        let challenge = Challenge::new(id, seed);
        let offers = challenge.resolved.offers.iter().zip(always_offered(lesson_source(id).unwrap()));
        let tests = Vec::from_iter(offers.filter(|(_, is_test)| *is_test).map(|((_, commands), _)| commands.clone()));
        let presets = Vec::from_iter(challenge.moves(&challenge.start).into_iter().filter(|it| !tests.contains(it)));

        let pairs = presets.iter().flat_map(|a| presets.iter().filter(move |b| a != *b).map(move |b| vec![a, b]));
        let passes = |moves: &Vec<&String>| {
            let commands = Vec::from_iter(moves.iter().copied().chain(&tests).map(String::as_str)).join("\n");
            challenge.play(&commands).is_ok_and(|mut trial| trial.wait_for_verdict().is_some())
        };
        let describe = |moves: Vec<&String>| {
            let lines = moves.iter().map(|it| it.lines().next().unwrap().replace("--command-property ", ""));
            format!("{id}: {}\n", Vec::from_iter(lines).join(" | "))
        };
        presets.iter().map(|it| vec![it]).chain(pairs).filter(passes).map(describe).collect()
    }

    /// A line belongs in `passing.txt` only if it's a real solution. `UPDATE_GOLDEN=1` rewrites the file.
    #[test]
    #[ignore = "full tier"]
    fn only_real_solutions_pass_and_they_pass_on_every_seed() {
        let mut found = String::new();
        for id in Path::Core.lessons().iter().map(|lesson| &lesson.id) {
            let first = passing_combinations(id, 1);
            for seed in 2..=5 {
                let other = passing_combinations(id, seed);
                let differences = first.iter().chain(&other).filter(|it| first.contains(it) != other.contains(it));
                found.extend(differences.map(|it| format!("LUCK on seed {seed}: {it}")));
            }
            found.extend(first);
        }

        let file = format!("{}/../../tests/solutions/passing.txt", env!("CARGO_MANIFEST_DIR"));
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(&file, &found).unwrap();
        }
        assert!(!found.contains("LUCK"), "{found}");
        assert_eq!(found, std::fs::read_to_string(file).unwrap());
    }
}
