//! `cargo xtask bench`: reports native and WebAssembly speed, and the page's size. Nothing here passes or fails.

use crate::browser;
use crate::pack::{self, CargoOutput};
use crate::project::Project;
use crate::sizes;
use crate::steps::{run, step};
use anyhow::Result;

pub fn run_all(project: &Project) -> Result<()> {
    step("native benchmarks", || run(&mut project.cargo(&["bench", "--bench=*"])))?;
    let site = pack::build_site(
        project,
        pack::BuildOptions { release: true, ..pack::BuildOptions::default() },
        CargoOutput::Inherit,
    )?;
    step("WebAssembly vs. native", || browser::bench_against_native(project, site.clone()))?;
    sizes::print(&site, true)
}
