//! Bundles the code lab from the `lab` directory and its npm packages into the page's `lab/` directory.

use crate::pack::{Site, add_folder};
use crate::project::Project;
use crate::report::Outcome;
use crate::steps::{run, run_capturing_stderr, step, succeeds};
use crate::{setup, test};
use anyhow::{Context, Result};
use std::fs;

/// The lab's directory in the page. Its files are only loaded when the user opens the lab.
pub const FOLDER: &str = "lab/";

/// Adds the lab to a page and marks that in its head. Without npm, the page has no lab, and tells its users that.
pub fn add(project: &Project, site: &mut Site) -> Result<()> {
    if !succeeds(&mut project.npm(&["--version"])) {
        println!("   npm is not on the PATH, so the page won't include the code lab");
        return Ok(());
    }
    setup::npm_packages_in(project, "lab")?;
    step("bundling the code lab", || {
        let out = project.target.join("lab");
        if out.exists() {
            fs::remove_dir_all(&out)?;
        }
        run_capturing_stderr(project.command("node").arg("lab/build.mjs").arg(&out), &drop)?;
        add_folder(site, &out, FOLDER)
    })?;
    let html = site.get_mut("index.html").context("missing index.html in the page")?;
    *html = String::from_utf8_lossy(html).replacen("</head>", "  <meta name=\"lab\">\n  </head>", 1).into_bytes();
    Ok(())
}

/// Checks the types, lints, and formatting of the lab's sources.
pub fn test_part(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    setup::npm_packages_in(project, "lab")?;
    run(project.npm(&["run", "check"]).current_dir(project.root.join("lab")))?;
    Ok(test::passed())
}
