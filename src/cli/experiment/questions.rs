//! Describes the built-in questions and their parameters.

use crate::base::SimDuration;
use crate::base::reports::{Experiment, Parameter, QUESTIONS};
use crate::cli::commands;
use crate::cli::console::{STRONG, Screen};
use crate::explore::experiment::{question, read};
use clap::builder::StyledStr;
use std::ffi::OsString;

fn built_in(name: &str) -> Option<Experiment> {
    Some(read(question(name)?).expect("the built-in questions are valid"))
}

/// Returns each question's name, and what it asks.
pub(super) fn list(screen: Screen) -> String {
    let width = QUESTIONS.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let line = |(name, _): (&str, &str)| {
        let question = built_in(name).expect("it's listed").question;
        format!("{}  {question}\n", screen.paint(STRONG, &format!("{name:<width$}")))
    };
    QUESTIONS.map(line).concat() + "\nTo see a question's parameters, run `terrarium experiment NAME --help`.\n"
}

/// Returns the help for a command line that names a built-in question.
pub(in crate::cli) fn question_help(words: &[OsString]) -> Option<StyledStr> {
    let (_, arguments) = words.split_first().filter(|(command, _)| *command == "experiment")?;
    let (name, experiment) =
        arguments.iter().filter_map(|word| word.to_str()).find_map(|it| Some((it, built_in(it)?)))?;

    let width = experiment.parameters.iter().map(|it| it.name.len()).max().unwrap_or(0);
    let line = |parameter: &Parameter| format!("  {:<width$}  {}\n", parameter.name, describe(parameter, &experiment));
    let parameters: String = experiment.parameters.iter().map(line).collect();

    let command = commands::experiment().mut_arg("what", |what| what.hide(true).required(false));
    let command = command.override_usage(format!("terrarium experiment {name} [OPTIONS]")).about(experiment.question);
    let mut help = command.max_term_width(commands::MAX_WIDTH).after_help("").render_help();
    help.push_str(&format!("\nParameters, for --set and --vary:\n{parameters}"));
    Some(help)
}

fn describe(parameter: &Parameter, experiment: &Experiment) -> String {
    let with_unit = |value: &String| match &*parameter.unit {
        "" => value.clone(),
        "percent" => format!("{value}%"),
        "s" | "ms" => format!("{value}{}", parameter.unit),
        unit => format!("{value} {unit}"),
    };
    let choices = Vec::from_iter(parameter.choices.iter().map(|(value, _)| &**value));
    let default = match experiment.vary.iter().find(|(name, _)| *name == parameter.name) {
        Some((_, values)) if *values == choices => "tries each".into(),
        Some((_, values)) => format!("tries {}", Vec::from_iter(values.iter().map(with_unit)).join(", ")),
        None => format!("default: {}", with_unit(&parameter.value)),
    };

    let label = if parameter.label == parameter.name { "The Kafka setting" } else { &parameter.label };
    let choices = if choices.is_empty() { String::new() } else { format!(": {}", choices.join(", ")) };
    format!("{label}{choices} ({default})")
}

/// Converts a value such as `25s` or `25%` to the plain number that a parameter takes. Any other value stays as it is.
pub(super) fn in_own_unit(parameter: &Parameter, value: &str) -> String {
    let micros = value.trim().parse::<SimDuration>().map(|duration| duration.0 as f64);
    match (&*parameter.unit, micros) {
        ("s", Ok(micros)) => (micros / 1e6).to_string(),
        ("ms", Ok(micros)) => (micros / 1e3).to_string(),
        ("percent", _) => value.strip_suffix('%').unwrap_or(value).into(),
        _ => value.into(),
    }
}
