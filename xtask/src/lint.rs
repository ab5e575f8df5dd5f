//! The `lint` test part: lints JavaScript and Python files, and type-checks those that aren't tests.
//!
//! Each tool finds its own files, so new files are covered automatically. The config files at the top level list the
//! exceptions: `oxlint.json`, `tsconfig.json`, `ruff.toml`, and `ty.toml`.

use crate::clients::python;
use crate::project::Project;
use crate::report::Outcome;
use crate::steps::run;
use crate::{setup, test};
use anyhow::{Result, ensure};
use std::process::Command;

/// The Python linter and type checker, and pytest for its types. The JavaScript tools are pinned in package.json.
const PYTHON_TOOLS: [&str; 3] = ["ruff==0.17.9", "ty==1.6.0", "pytest==9.2.0"];

/// Runs all four tools even if one fails, so that a single run shows every finding.
pub fn test_part(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    if python().is_err() {
        return Ok(Outcome::Skipped("install Python 3.14 or later, with venv".into()));
    }
    setup::npm_packages(project)?;
    let venv_python = setup::python_tools(project, "lint", &PYTHON_TOOLS)?;
    let python_tool = |arguments: &[&str]| {
        let mut command = Command::new(&venv_python);
        command.arg("-m").args(arguments).current_dir(&project.root);
        command
    };
    let checks = [
        ("oxlint", project.npm(&["run", "--silent", "lint"])),
        ("tsc", project.npm(&["run", "--silent", "typecheck"])),
        ("ruff", python_tool(&["ruff", "check", "--no-cache", "--quiet"])),
        ("ty", python_tool(&["ty", "check"])),
    ];
    let mut failed = Vec::new();
    for (name, mut check) in checks {
        if let Err(error) = run(&mut check) {
            println!("{error:#}");
            failed.push(name);
        }
    }
    ensure!(failed.is_empty(), "{} failed: see the part's output", failed.join(", "));
    Ok(test::passed())
}
