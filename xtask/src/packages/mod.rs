//! Builds the npm package and the Python wheel from the sources in `packages`.
//!
//! The CI tier uses development packages, which reuse what the other parts have compiled. They're assembled
//! the same way, but the wheel's binary is a small launcher for the debug binary.

mod check;
mod glibc;

use crate::bindgen::{BindgenTarget, Job};
use crate::pack::{self, BuildOptions, CargoOutput, Site};
use crate::project::{GATEWAY_BIN, Project};
use crate::report::Outcome;
use crate::steps::{output, run, step};
use crate::test::{self, Tier};
use crate::{browser, clients, dist, setup};
use anyhow::{Context, Result, bail, ensure};
use lexopt::prelude::*;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const MATURIN: &str = "maturin==1.17.3";

/// Zig can link against an older glibc than the build machine's.
const ZIG: &str = "ziglang==0.17.1";

/// The release npm package's size budget in bytes, both as a tarball and installed.
const NPM_BUDGET: u64 = 11_000_000;

/// The path of the crate in pyproject.toml.
const MANIFEST_PATH: &str = "\"../../Cargo.toml\"";

/// The paths of the two packages.
pub struct Packages {
    pub npm: PathBuf,
    pub wheel: PathBuf,
}

impl Packages {
    /// Finds the packages in a directory.
    pub fn find(folder: &Path) -> Result<Self> {
        let find = |extension: &str| {
            let mut paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
            let path = paths.find(|path| path.extension().is_some_and(|found| found == extension));
            let missing = || format!("missing .{extension} file in {}: run `cargo xtask dist`", folder.display());
            anyhow::Ok(std::path::absolute(path.with_context(missing)?)?)
        };
        Ok(Self { npm: find("tgz")?, wheel: find("whl")? })
    }
}

/// `cargo xtask packages`: tests or benchmarks packages that are already built.
pub fn run_all(project: &Project, arguments: &mut lexopt::Parser) -> Result<()> {
    let (mut folder, mut bench, mut tier) = (None, false, Tier::Full);
    while let Some(argument) = arguments.next()? {
        match argument {
            Long("bench") => bench = true,
            Long("quick") => tier = Tier::Ci,
            Value(path) if folder.is_none() => folder = Some(PathBuf::from(path)),
            other => return Err(other.unexpected().into()),
        }
    }
    let packages = Packages::find(&folder.unwrap_or_else(|| dist::folder(project)))?;
    if bench { check::bench(project, &packages) } else { check::test(project, &packages, tier) }
}

/// The `packages` test part.
pub fn test_part(project: &Project, tier: Tier) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    if clients::python().is_err() {
        return Ok(Outcome::Skipped("install Python 3.14 or later, with venv".into()));
    }
    if !cfg!(unix) {
        return Ok(Outcome::Skipped("run `cargo xtask dist` and `cargo xtask packages --quick` instead".into()));
    }
    let packages = match tier {
        Tier::Quick | Tier::Ci => build_development(project)?,
        Tier::Full if browser::find_browser().is_none() => return Ok(Outcome::Skipped(browser::NO_BROWSER.into())),
        Tier::Full => {
            dist::build(project, &dist::build_page(project)?)?;
            Packages::find(&dist::folder(project))?
        }
    };
    check::test(project, &packages, tier)?;
    Ok(test::passed())
}

/// Builds the release packages around the page in a directory. Also returns the path of the wheel's binary.
pub fn build_release(project: &Project, page: &Path) -> Result<(Packages, PathBuf)> {
    let out = empty_dir(project.target.join("packages/release"))?;
    build_npm_package(project, true, page, &out)?;
    let host = output(project.command("rustc").arg("--print=host-tuple"))?.trim().to_owned();
    let uses_glibc = host.ends_with("-linux-gnu");
    step("building the release binary and the wheel", || {
        let mut maturin = maturin(project, &project.root.join("Cargo.toml"), &out)?;
        maturin.args(["--release", "--locked", "--target", &host, "--target-dir"]).arg(&project.target);
        maturin.env("CARGO_ENCODED_RUSTFLAGS", dist::paths::remap(project)?);
        if uses_glibc {
            maturin.args(["--zig", "--compatibility", &glibc::tag()]);
            maturin.env("CARGO_ZIGBUILD_PYTHON_PATH", setup::python_tools(project, "zig", &[ZIG])?);
        }
        // build.rs embeds the folder that this variable names.
        run(maturin.env("TERRARIUM_PAGE", page))
    })?;
    let (packages, program) = (Packages::find(&out)?, project.terrarium(&format!("{host}/release")));
    if uses_glibc {
        step("checking the glibc version", || glibc::check(&program, &packages.wheel))?;
    }
    Ok((packages, program))
}

/// Builds the development packages.
fn build_development(project: &Project) -> Result<Packages> {
    let (page, out) = (project.target.join("packages/page"), empty_dir(project.target.join("packages/development"))?);
    pack::write(&pack::build_site(project, BuildOptions::default(), CargoOutput::Inherit)?, &page)?;
    build_npm_package(project, false, &page, &out)?;
    run(&mut project.build_terrarium())?;
    step("building the wheel", || {
        let folder = project.target.join("packages/launcher");
        pack::write(&launcher(&project.terrarium("debug"), &page), &folder)?;
        run(maturin(project, &folder.join("Cargo.toml"), &out)?.arg("--target-dir").arg(folder.join("target")))
    })?;
    Packages::find(&out)
}

/// Returns the files of a crate whose `terrarium` binary runs `program`, which then serves the directory `page`.
fn launcher(program: &Path, page: &Path) -> Site {
    let version = dist::VERSION;
    let manifest =
        format!("[package]\nname = \"terrarium\"\nversion = \"{version}\"\nedition = \"2024\"\n[workspace]\n");
    let main = format!(
        "fn main() {{
            let mut command = std::process::Command::new({program:?});
            command.args(std::env::args_os().skip(1)).env(\"TERRARIUM_PAGE\", {page:?});
            panic!(\"{{}}\", std::os::unix::process::CommandExt::exec(&mut command));
        }}"
    );
    Site::from([("Cargo.toml".into(), manifest.into()), ("src/main.rs".into(), main.into())])
}

/// Writes the npm package's tarball to `out`.
fn build_npm_package(project: &Project, release: bool, page: &Path, out: &Path) -> Result<()> {
    setup::npm_packages(project)?;
    let built = pack::compile_bins(
        project,
        BuildOptions { release, ..BuildOptions::default() },
        CargoOutput::Inherit,
        &[GATEWAY_BIN],
    )?;
    step("building the npm package", || {
        let wasm = built.join(format!("{GATEWAY_BIN}.wasm"));
        let wasm_opt_args = release.then_some(&[][..]);
        let wasm = Job { bin: GATEWAY_BIN, wasm, target: BindgenTarget::Browser, wasm_opt_args, keep_names: false }
            .run(project)?;
        let folder = empty_dir(project.target.join("packages/node"))?;
        let flavor = if release { "release" } else { "development" };
        let mut build = project.command("node");
        run(build.arg("packages/node/build.mjs").arg(&folder).args([dist::VERSION, flavor]).arg(wasm).arg(page))?;
        let packed = output(project.npm(&["pack", "--json", "--pack-destination"]).arg(out).current_dir(&folder))?;
        let packed: serde_json::Value = serde_json::from_str(&packed)?;
        let (Some(tarball), Some(installed)) = (packed[0]["size"].as_u64(), packed[0]["unpackedSize"].as_u64()) else {
            bail!("missing sizes in the output of `npm pack`");
        };
        println!("   {tarball} bytes as a tarball, and {installed} installed");
        let fits = !release || tarball.max(installed) <= NPM_BUDGET;
        ensure!(fits, "the npm package exceeds its budget of {NPM_BUDGET} bytes");
        Ok(())
    })
}

/// Returns the command that compiles a crate's binary and writes the wheel to `out`.
fn maturin(project: &Project, manifest: &Path, out: &Path) -> Result<Command> {
    let python = setup::python_tools(project, "maturin", &[MATURIN])?;
    // A wheel can only include files from its own directory, so build it from a copy that also has the license.
    let mut files = Site::new();
    pack::add_folder(&mut files, &project.root.join("packages/python"), "")?;
    files.retain(|name, _| !name.contains("__pycache__"));
    for name in ["LICENSE", "NOTICE"] {
        files.insert(name.into(), fs::read(project.root.join(name))?);
    }
    let settings = files.get_mut("pyproject.toml").context("missing packages/python/pyproject.toml")?;
    let path = serde_json::to_string(manifest)?;
    *settings = String::from_utf8_lossy(settings).replacen(MANIFEST_PATH, &path, 1).into_bytes();
    let folder = project.target.join("packages/python");
    pack::write(&files, &folder)?;
    let mut maturin = project.command(python);
    maturin.args(["-m", "maturin", "build", "--out"]).arg(out).current_dir(folder);
    Ok(maturin)
}

/// Creates a directory, or empties it.
fn empty_dir(folder: PathBuf) -> Result<PathBuf> {
    pack::write(&Site::new(), &folder)?;
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    Ok(folder)
}
