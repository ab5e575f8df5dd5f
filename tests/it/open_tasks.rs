//! Tests the open tasks that are solved in the terminal. `tests/browser/task-solutions.mjs` has the ones about code.

#![expect(clippy::disallowed_methods, reason = "the tasks and their solutions are files")]

use kafka_terrarium::script::CommandResult;
use kafka_terrarium::session::Session;
use std::fs;
use std::path::Path;
use terrarium_model::lesson::split_commands;
use terrarium_model::open_task::{OpenTask, REQUIRED_RUNS, TEST_SEEDS};
use terrarium_teach::grading::Grading;
use terrarium_teach::lesson::run_to_completion;

/// Types a solution, and returns the failures of each seed.
fn failures(task: &OpenTask<'_>, solution: &str, seeds: usize) -> Vec<String> {
    let mut session = Session::start(task.setup, 1).unwrap();
    session.run_lines(u64::MAX);
    assert_eq!(session.stopped(), None);
    for line in split_commands(solution).iter().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match run_to_completion(&mut session, line).unwrap_or_else(|error| panic!("{line}: {error}")) {
            Some(CommandResult::Tool(tool)) => assert_eq!(tool.exit, 0, "{line}: {}", tool.combined_output()),
            Some(CommandResult::Failed(reason) | CommandResult::Refused(reason)) => panic!("{line}: {reason}"),
            _ => {}
        }
    }
    let grade = |seed| {
        let mut grading = Grading::new(task, &session, seed).unwrap();
        std::iter::repeat_with(|| grading.advance()).flatten().next().unwrap().failures.join(" ")
    };
    TEST_SEEDS.take(seeds).map(grade).collect()
}

/// Set `TASK` to a module's number to check only that one.
fn check_tasks(seeds: usize) {
    let modules = terrarium_course::modules().into_iter().map(|module| module.number.to_string());
    for module in modules.filter(|module| std::env::var("TASK").ok().is_none_or(|only| only == *module)) {
        check_task(&module, seeds);
    }
}

fn check_task(module: &str, seeds: usize) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let file = fs::read_to_string(root.join(format!("www/lessons/module-{module}.task"))).unwrap();
    let task = OpenTask::parse(&file).expect("it has every section");
    let solutions =
        Vec::from_iter(fs::read_dir(root.join(format!("tests/solutions/task-{module}"))).unwrap().flatten());
    let with_prefix =
        |start: &'static str| solutions.iter().filter(move |it| it.file_name().to_string_lossy().starts_with(start));
    let attempts = with_prefix("wrong").count() - with_prefix("wrong-unchanged").count();
    assert!(with_prefix("right").count() >= 2 && attempts >= 3 && task.requirements().count() >= 2, "{module}");
    if task.program().is_some() {
        return;
    }
    assert_ne!(failures(&task, "", REQUIRED_RUNS as usize).concat(), "", "task {module} is solved from the start");
    for entry in with_prefix("right") {
        let found = failures(&task, &fs::read_to_string(entry.path()).unwrap(), seeds);
        assert!(found.concat().is_empty(), "{entry:?}: {found:?}");
    }
    for entry in with_prefix("wrong") {
        let solution = fs::read_to_string(entry.path()).unwrap();
        let expected = solution.lines().next().unwrap().strip_prefix("# Fails: ").expect("it quotes its failure");
        for found in failures(&task, &solution, seeds).chunks(REQUIRED_RUNS as usize) {
            assert!(found.concat().contains(expected), "{entry:?}: {found:?}");
        }
    }
}

#[test]
fn one_task_accepts_its_right_solutions_and_rejects_its_wrong_ones() {
    check_task("6", REQUIRED_RUNS as usize);
}

#[test]
#[ignore = "CI tier"]
fn each_task_accepts_its_right_solutions_and_rejects_its_wrong_ones() {
    check_tasks(REQUIRED_RUNS as usize);
}

mod full_tier {
    #[test]
    #[ignore = "full tier"]
    fn each_task_gives_the_same_verdicts_on_every_seed() {
        super::check_tasks(super::TEST_SEEDS.count());
    }
}
