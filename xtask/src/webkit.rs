//! The `webkit` test part: a smoke test of the page in WebKitGTK, which shares its engine with Safari.

use crate::pack::{self, CargoOutput};
use crate::project::Project;
use crate::report::Outcome;
use crate::server::{self, LiveSite};
use crate::steps::run;
use crate::test;
use anyhow::{Context, Result};
use std::env;

const TEST: &str = "tests/webkit/smoke.test.mjs";

/// WebKitGTK has no headless mode, so it needs a virtual display.
const PROGRAMS: [&str; 3] = ["WebKitWebDriver", "xvfb-run", "xauth"];

/// Serves the page on a free port and runs the smoke test against it.
pub fn test_part(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    let path = env::var_os("PATH").unwrap_or_default();
    if !PROGRAMS.iter().all(|name| env::split_paths(&path).any(|folder| folder.join(name).is_file())) {
        return Ok(Outcome::Skipped("install the Debian packages webkit2gtk-driver, xvfb, and xauth".into()));
    }
    let site = pack::build_site(project, pack::BuildOptions::default(), CargoOutput::Inherit)?;
    let url = server::start(server::listen(0)?, LiveSite::new(site, false))?;
    run(project.command("xvfb-run").args(["--auto-servernum", "node", "--test", TEST]).env("TERRARIUM_URL", url))
        .context("the WebKit smoke test failed: see the part's output")?;
    Ok(test::passed())
}
