//! The client code in the lessons' "In real Kafka" boxes, run against the gateway: `cargo xtask clients --lessons`.
//!
//! tests/clients/lessons.py finds the blocks and runs them. This module installs the clients that they use.

use super::install::{self, Installed};
use crate::project::Project;
use crate::steps::{run, step};
use anyhow::Result;
use std::process::Command;

type Install = fn(&Project) -> Result<Installed>;

/// Each language that a block can use, and how to install its client.
const LANGUAGES: [(&str, Install); 3] =
    [("java", install::java), ("python", install::confluent), ("node", install::kafkajs)];

/// Runs the blocks of every language whose client can be installed. Returns the reason for each language that it skipped.
pub fn run_all(project: &Project) -> Result<Vec<String>> {
    run(&mut project.build_terrarium())?;
    let mut python = install::python();
    let (mut languages, mut environment, mut missing) = (Vec::new(), Vec::new(), Vec::new());
    for (language, install) in LANGUAGES {
        match step(&format!("lessons: install the {language} client"), || Ok(install(project)))? {
            Ok(installed) => {
                // Python blocks run in the script's own interpreter, so it has to be the one with confluent-kafka.
                if language == "python" {
                    python = Ok(installed.program);
                }
                languages.push(language);
                environment.extend(installed.environment);
            }
            Err(error) => missing.push(format!("the lessons' {language} blocks: {error:#}")),
        }
    }
    if let (Ok(python), false) = (python, languages.is_empty()) {
        let mut command = Command::new(python);
        command.arg(project.root.join("tests/clients/lessons.py")).arg(project.terrarium("debug"));
        step("lessons", || run(command.args(languages).envs(environment)))?;
    }
    Ok(missing)
}
