//! `terrarium experiment`: runs every variant of an experiment on all cores, and reports the results.

mod questions;

pub(super) use questions::question_help;

use super::arguments::ExperimentArguments;
use super::console::{BAD, GOOD, QUIET, STRONG, Screen};
use super::run::{decode_nonempty_text, decode_text, display_name, read_bytes};
use super::run_queue::RunQueue;
use super::{Console, Status};
use crate::base::link::{part_of, unpacked};
use crate::base::reports::{Experiment, Measure, QUESTIONS, Unit};
use crate::explore::experiment::{plan, question, read};
use serde_json::{Map, Value, json};
use std::io::IsTerminal as _;
use terrarium_base::reports::required_choice;
use terrarium_model::experiment::{ClusterNumbers, Results, assumptions, other_assumptions};
use terrarium_sim::explore::experiment::run_while;
use terrarium_sim::sim::default_memory_limit;
use terrarium_watch::queries::cluster_numbers;

/// The time estimate is printed only if it's longer than this many seconds.
const ESTIMATE_THRESHOLD_SECONDS: u64 = 10;

/// Lists the built-in questions for a message.
fn built_in_names() -> String {
    QUESTIONS.map(|(name, _)| name).join(", ")
}

pub(super) fn run(arguments: &ExperimentArguments, console: &mut Console<'_>) -> Status {
    run_and_report(arguments, console).unwrap_or_else(|message| console.reject(&message))
}

#[expect(clippy::disallowed_methods, reason = "the command line writes the CSV file")]
fn run_and_report(arguments: &ExperimentArguments, console: &mut Console<'_>) -> Result<Status, String> {
    // A file with that name has always been run.
    if arguments.what.as_os_str() == "list" && !arguments.what.is_file() {
        console.prose(&questions::list(console.screen));
        return Ok(Status::Good);
    }

    let experiment = load_experiment(arguments, console)?;
    if arguments.script {
        console.out(&experiment.script);
        return Ok(Status::Good);
    }
    let write_csv = |text: &str| match &arguments.csv {
        Some(path) => {
            std::fs::write(path, text).map_err(|error| format!("terrarium: cannot write {}: {error}", path.display()))
        }
        None => Ok(()),
    };
    // Find out about a bad path before the runs, not after them.
    write_csv("")?;
    let results = run_all(experiment, console)?;
    write_csv(&results.csv())?;
    let screen = console.screen;
    console.out(&if arguments.json { format!("{}\n", results_json(&results)) } else { results_text(&results, screen) });
    Ok(if results.failures().is_empty() { Status::Good } else { Status::Failed })
}

/// Reads the experiment and applies the command line to it.
fn load_experiment(arguments: &ExperimentArguments, console: &mut Console<'_>) -> Result<Experiment, String> {
    let (file, source) = (&arguments.what, arguments.what.to_string_lossy());
    let mut text = match (question(&source), part_of(&source, "#experiment")) {
        (Some(script), _) => script.to_owned(),
        (_, Some(link)) => decode_text(file, unpacked(link).map_err(|error| format!("terrarium: {error}"))?)?,
        _ => decode_nonempty_text(
            file,
            read_bytes(file).map_err(|error| format!("{error}. The built-in experiments are {}", built_in_names()))?,
        )?,
    };
    // A group's table with lag can only be asking when the group will catch up.
    let is_described = super::import::is_cluster_description(&text);
    let numbers = is_described.then(|| cluster_numbers(&text).ok()).flatten().filter(ClusterNumbers::has_lag);
    if numbers.is_some() {
        text = question("scale-out").expect("it's built in").into();
    } else if is_described {
        return Err(format!(
            "terrarium: {} is the output of `--describe`, not an experiment: open it with `terrarium sh`, or pass its \
             numbers with `--set` to one of {}. A group's table works here only if it shows some lag",
            display_name(file),
            built_in_names()
        ));
    }
    let mut experiment = read(&text).map_err(|error| error.in_file(&display_name(file)))?;
    if let Some(numbers) = &numbers {
        numbers.fill(&mut experiment);
    }
    for (name, value) in &arguments.set {
        let known: Vec<&str> = experiment.parameters.iter().map(|it| &*it.name).collect();
        let Some(index) = known.iter().position(|it| it == name) else {
            let known = if known.is_empty() { "a name from a `param` line".into() } else { known.join(", ") };
            return Err(format!("terrarium: unknown parameter `{name}`: expected {known}"));
        };
        experiment.parameters[index].value = questions::in_own_unit(&experiment.parameters[index], value);
        experiment.vary.retain(|(varied, _)| varied != name);
    }
    if !arguments.vary.is_empty() {
        let split = |(name, values): &(String, String)| {
            let parameter = experiment.parameter(name).cloned().unwrap_or_default();
            (name.clone(), values.split(',').map(|value| questions::in_own_unit(&parameter, value)).collect())
        };
        experiment.vary = arguments.vary.iter().map(split).collect();
    }
    select_required_choices(&mut experiment, arguments, console);
    if let Some(numbers) = numbers {
        console.err(&format!(
            "Running scale-out. {} Set them with `--set rate=N --set work=MS`.\n",
            numbers.notice(&experiment)
        ));
    }
    experiment.seeds = arguments.seeds.map_or(experiment.seeds, |seeds| u32::try_from(seeds).unwrap_or(u32::MAX));
    text = experiment.to_script();
    for condition in &arguments.expect {
        text += &format!("expect {condition}\n");
    }
    plan(&text).map_err(|error| format!("terrarium: {}", error.message))
}

/// Selects the choice that each given parameter needs, as `surge` needs a Deployment, unless the user chose another.
fn select_required_choices(experiment: &mut Experiment, arguments: &ExperimentArguments, console: &mut Console<'_>) {
    let given: Vec<&String> = arguments.set.iter().chain(&arguments.vary).map(|(name, _)| name).collect();
    for name in &given {
        let Some((selector, value)) = required_choice(experiment, name).map(|(a, b)| (a.to_owned(), b.to_owned()))
        else {
            continue;
        };
        // A user's own script has always run exactly as written.
        if selector == "rollout"
            && experiment.parameter(&selector).is_some_and(|rollout| rollout.value == "in-place")
            && !given.contains(&&selector)
            && question(&arguments.what.to_string_lossy()).is_some()
        {
            console.err(&format!("Using {selector}={value}, because you set {name}.\n"));
            let parameter = experiment.parameters.iter_mut().find(|parameter| parameter.name == selector);
            parameter.expect("a choice belongs to a parameter").value = value;
        } else {
            console.err(&format!("terrarium: warning: {name} has no effect without {selector}={value}\n"));
        }
    }
}

/// Runs an experiment's simulations in parallel, on every core.
#[expect(clippy::disallowed_methods, reason = "runs are independent, so they can use every core")]
fn run_all(experiment: Experiment, console: &mut Console<'_>) -> Result<Results, String> {
    let runs = experiment.runs();
    let queue = RunQueue::new(runs, default_memory_limit());
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(runs);
    let seconds = experiment.cost_ms / 1_000 / threads as u64;
    if seconds > ESTIMATE_THRESHOLD_SECONDS {
        let runs = terrarium_model::text::count(runs as i64, "simulation");
        console.err(&format!("Running {runs}, which will take roughly {seconds} seconds.\n"));
    }
    let mut results = Results::new(experiment.clone());
    std::thread::scope(|scope| {
        let (sender, receiver) = std::sync::mpsc::channel();
        for sender in vec![sender; threads] {
            let (experiment, queue) = (&experiment, &queue);
            scope.spawn(move || {
                while let Some(index) = queue.start() {
                    let (variant, seed) = experiment.run(index);
                    let mut may_continue = true;
                    let result = run_while(&experiment.variant_script(variant), seed, &mut |memory| {
                        may_continue = queue.may_continue(index, memory);
                        may_continue
                    });
                    if !may_continue {
                        return;
                    }
                    queue.finish(index, result.is_err());
                    sender.send((index, result)).expect("the receiver waits for every thread");
                }
            });
        }
        let mut errors = Vec::new();
        for (index, result) in receiver {
            let (variant, seed) = experiment.run(index);
            let failed = |error: crate::script::Error| {
                format!("terrarium: {}, seed {seed}: line {}: {}", results.name(variant), error.line, error.message)
            };
            match result.map_err(failed) {
                Ok(result) => results.runs[index] = Some(result),
                Err(message) => errors.push((index, message)),
            }
            if std::io::stderr().is_terminal() {
                let progress = format!("Finished {} of {runs} simulations", results.finished_runs());
                console.err(&format!("\r{:<40}\r", if results.finished_runs() < runs { &progress } else { "" }));
            }
        }
        errors.into_iter().min().map_or(Ok(results), |(_, message)| Err(message))
    })
}

fn plain_answer(results: &Results) -> Option<String> {
    results.answer().map(|answer| answer.replace('*', ""))
}

/// Returns the paragraphs before the finding's bullets.
fn opening(results: &Results) -> Vec<String> {
    plain_answer(results).into_iter().chain(results.depends_on()).collect()
}

fn results_text(results: &Results, screen: Screen) -> String {
    let mut paragraphs = opening(results);
    if let Some(answer) = paragraphs.first_mut().filter(|_| results.answer().is_some()) {
        *answer = screen.paint(STRONG, answer);
    }
    paragraphs.push(format!("- {}", results.plain_finding().join("\n- ")));
    paragraphs.extend(results.notes());

    let mut ending = "\nAssumptions:\n".to_owned();
    ending.extend(other_assumptions(&results.experiment).map(|assumption| format!("- {assumption}\n")));
    let failures = results.failures();
    if !failures.is_empty() {
        ending.push('\n');
        ending.extend(failures.iter().map(|failure| format!("{} {failure}\n", screen.paint(BAD, "FAILED:"))));
    }

    screen.wrap(&(paragraphs.join("\n\n") + "\n")) + "\n" + &table_text(results, screen) + &screen.wrap(&ending)
}

/// Returns a row for each variant. In a terminal, the winners are marked.
fn table_text(results: &Results, screen: Screen) -> String {
    let columns = results.columns();
    let labels = columns.iter().map(|measure| results.column_heading(*measure));
    let mut table: Vec<Vec<String>> = vec![[results.heading()].into_iter().chain(labels).collect()];
    for variant in 0..results.experiment.variants() {
        let cells = columns.iter().map(|measure| results.cell(variant, *measure));
        table.push([results.row_name(variant)].into_iter().chain(cells).collect());
    }

    let width = |column: usize| table.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let winners = results.winners();
    let line = |(index, row): (usize, &Vec<String>)| {
        let cells = Vec::from_iter(row.iter().enumerate().map(|(n, cell)| format!("{cell:<0$}", width(n)))).join("   ");
        match index.checked_sub(1) {
            None => screen.paint(QUIET, cells.trim_end()) + "\n",
            Some(variant) if screen.is_terminal() && winners.contains(&variant) => {
                screen.paint(GOOD, &(cells + "   best")) + "\n"
            }
            Some(_) => format!("{}\n", cells.trim_end()),
        }
    };
    table.iter().enumerate().map(line).collect()
}

fn results_json(results: &Results) -> Value {
    let experiment = &results.experiment;
    let number = |unit: Unit, value: u64| unit.exact(value).parse::<Value>().unwrap_or(Value::Null);
    let by_measure = |value: &dyn Fn(Measure, Unit) -> Value| -> Map<String, Value> {
        Measure::ALL.into_iter().map(|it| (it.quantity().name.into(), value(it, it.quantity().unit))).collect()
    };
    let winners = results.winners();
    let variant = |variant: usize| {
        let settings = experiment.settings(variant).into_iter().map(|(it, value)| (it.name.clone(), json!(value)));
        let spread = |measure, unit| {
            let spread = results.spread(variant, measure);
            json!(spread.map(|it| json!({ "median": number(unit, it.median), "min": number(unit, it.min), "max": number(unit, it.max) })))
        };
        let runs = results.runs_of(variant).into_iter().map(|(seed, run)| {
            json!({
                "seed": seed,
                "metrics": by_measure(&|measure, unit| number(unit, run.metrics.total(measure))),
                "errors": run.metrics.errors.iter().map(|(kind, count)| (kind.clone(), json!(count))).collect::<Map<_, _>>(),
                "failures": run.failures,
            })
        });
        json!({
            "settings": settings.collect::<Map<_, _>>(),
            "winner": winners.contains(&variant),
            "warning": results.warning(variant),
            "metrics": by_measure(&spread),
            "unmeasured_metrics": results.unmeasured_names(&[variant]),
            "runs": runs.collect::<Vec<_>>(),
        })
    };
    json!({
        "title": experiment.title,
        "finding": ([opening(results), results.plain_finding(), results.notes()].concat().join(" ")),
        "answer": plain_answer(results),
        "depends_on": results.depends_on(),
        "bullets": results.plain_finding(),
        "notes": results.notes(),
        "unmeasured_metrics": results.unmeasured_names(&results.all_variants()),
        "unscaled_metrics": Vec::from_iter(Measure::ALL.into_iter().filter(|it| results.is_distorted(*it)).map(|it| it.quantity().name)),
        "parameters": experiment.parameters.iter().map(|it| (it.name.clone(), json!(it.value))).collect::<Map<_, _>>(),
        "assumptions": assumptions(experiment).collect::<Vec<_>>(),
        "variants": (0..experiment.variants()).map(variant).collect::<Vec<_>>(),
    })
}
