//! The `firefox` test part: a smoke test of the page in Firefox. The `browser` part runs all the other tests in Chromium.

use crate::pack::{self, CargoOutput};
use crate::project::Project;
use crate::report::Outcome;
use crate::server::{self, LiveSite};
use crate::steps::{output, run};
use crate::{setup, test};
use anyhow::{Context, Result};
use std::env;
use std::path::PathBuf;
use std::process::Command;

const TEST: &str = "tests/firefox/smoke.test.mjs";

/// Serves the page on a free port and runs the smoke test against it. The result names the Firefox version.
pub fn test_part(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    let Some(firefox) = find_firefox() else {
        return Ok(Outcome::Skipped("install Firefox (Debian: firefox-esr), or set FIREFOX_PATH".into()));
    };
    let version = output(Command::new(&firefox).arg("--version"))?;
    setup::npm_packages(project)?;
    let site = pack::build_site(project, pack::BuildOptions::default(), CargoOutput::Inherit)?;
    let url = server::start(server::listen(0)?, LiveSite::new(site, false))?;
    run(project.command("node").args(["--test", TEST]).env("TERRARIUM_URL", url).env("FIREFOX_PATH", firefox))
        .context("the Firefox smoke test failed: see the part's output")?;
    Ok(Outcome::Passed(version.trim().to_owned()))
}

/// Looks for Firefox in `FIREFOX_PATH`, then on the `PATH`, then in the macOS applications folder.
fn find_firefox() -> Option<PathBuf> {
    let from_env = env::var_os("FIREFOX_PATH").map(PathBuf::from);
    let path = env::var_os("PATH").unwrap_or_default();
    let on_path = |name| env::split_paths(&path).map(move |folder| folder.join(name));
    let application = PathBuf::from("/Applications/Firefox.app/Contents/MacOS/firefox");
    let installed = on_path("firefox-esr").chain(on_path("firefox")).chain([application]);
    from_env.into_iter().chain(installed).find(|path| path.is_file())
}
