//! Compiles, post-processes, and assembles the page's files, as specified by index.html.

use crate::bindgen::{self, BindgenTarget, Job};
use crate::css;
use crate::dist::paths;
use crate::html::{self, Directive};
use crate::lab;
use crate::manual;
use crate::prerender;
use crate::project::{ENGINE_BIN, PAGE_BIN, Project, WASM_PACKAGES, WASM_TARGET};
use crate::setup;
use crate::steps::{Progress, run, run_capturing_stderr, step};
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::thread;

/// The page's files, keyed by `/`-separated path. A server that responds from this map can't serve anything else.
pub type Site = BTreeMap<String, Vec<u8>>;

/// Files that are compiled into the wasm, so they don't need to be served.
const COMPILED_IN: [&str; 2] = ["www/lessons/retired.txt", "www/scenarios/"];

/// The default results of the built-in experiments. The page downloads each file when its question opens.
pub const RESULTS: &str = "www/results/";

/// The error catalog's scenarios and pages. The page downloads each file when it opens.
pub const ERRORS: &str = "www/errors/";

/// The page downloads each incident when it opens.
pub const INCIDENTS: &str = "www/incidents/";

/// Where cargo's messages go.
#[derive(Clone, Copy)]
pub enum CargoOutput<'a> {
    /// To the terminal.
    Inherit,
    /// To the terminal, and also into the error if the build fails. The function gets cargo's progress.
    Capture(&'a dyn Fn(Progress)),
}

/// Makes the stack frames of the page's release even smaller than `.cargo/config.toml` does. The engine needs the speed
/// that these flags give up.
const PAGE_FLAGS: [&str; 2] = ["-Cllvm-args=-inline-max-stacksize=16", "-Cllvm-args=-max-store-memcpy=2"];

/// The crates that the `web` profile optimizes for speed, but that only the engine needs to be fast.
const SMALL_IN_PAGE: [&str; 5] = ["terrarium-base", "terrarium-errors", "bytes", "crc32c", "xxhash-rust"];

/// Build options for the page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BuildOptions {
    /// Optimize for distribution.
    pub release: bool,
    /// Include the handmade scenes, which can be selected in the URL.
    pub gallery: bool,
    /// Keep function names, for profiling.
    pub keep_names: bool,
    /// Skip everything that needs Node.js: the code lab, and wasm-opt. A release without wasm-opt is larger and a
    /// little slower.
    pub without_node: bool,
}

/// Builds the page.
pub fn build_site(project: &Project, options: BuildOptions, cargo: CargoOutput) -> Result<Site> {
    let release = options.release;
    setup::wasm_target(project)?;
    if release && !options.without_node {
        setup::npm_packages(project)?;
    }
    let built = compile(project, options, cargo)?;
    let mut site = step("assembling the page", || assemble(project, &built, options))?;
    if !options.without_node {
        lab::add(project, &mut site)?;
    }
    if manual::is_included(project, options) {
        manual::add(project, &mut site)?;
    }
    Ok(site)
}

/// Compiles the page and the engine, and returns their output directory.
pub fn compile(project: &Project, options: BuildOptions, cargo: CargoOutput) -> Result<PathBuf> {
    if options.release {
        compile_bins(project, options, cargo, &[PAGE_BIN])?;
        return compile_bins(project, options, cargo, &[ENGINE_BIN]);
    }
    compile_bins(project, options, cargo, &[PAGE_BIN, ENGINE_BIN])
}

/// Compiles some of the wasm binaries, and returns their output directory.
pub fn compile_bins(project: &Project, options: BuildOptions, cargo: CargoOutput, bins: &[&str]) -> Result<PathBuf> {
    let BuildOptions { release, gallery, .. } = options;
    step(&format!("compiling the {} to WebAssembly", bins.join(" and the ")), || {
        let mut build = project.cargo(&["build", "--profile", profile(release)]);
        build.args(WASM_PACKAGES).args(gallery.then_some("--features=terrarium-page/gallery"));
        build.args(bins.iter().map(|bin| format!("--bin={bin}")));
        if release {
            let flags = serde_json::to_string(&[paths::remap(project)?])?;
            build.arg(format!("--config=target.{WASM_TARGET}.rustflags={flags}"));
        }
        if release && bins == [PAGE_BIN] {
            build.arg(format!("--config=target.{WASM_TARGET}.rustflags={PAGE_FLAGS:?}"));
            build.args(SMALL_IN_PAGE.map(|name| format!("--config=profile.web.package.{name}.opt-level='z'")));
        }

        // The next step needs wasm-bindgen. Building it now uses cores that would otherwise sit idle.
        thread::scope(|scope| {
            let bindgen = scope.spawn(|| bindgen::program(project));
            match cargo {
                CargoOutput::Inherit => run(&mut build)?,
                CargoOutput::Capture(on_progress) => run_capturing_stderr(&mut build, on_progress)?,
            }
            bindgen.join().expect("building wasm-bindgen panicked")
        })
    })?;
    Ok(wasm_dir(project, release))
}

/// Returns the directory of the compiled wasm files.
pub fn wasm_dir(project: &Project, release: bool) -> PathBuf {
    project.target.join(WASM_TARGET).join(profile(release))
}

fn profile(release: bool) -> &'static str {
    if release { "web" } else { "web-dev" }
}

/// Collects the files that index.html lists.
fn assemble(project: &Project, built: &Path, options: BuildOptions) -> Result<Site> {
    let html = fs::read_to_string(project.root.join("index.html")).context("reading index.html")?;
    let mut site = Site::new();
    for (_, directive) in html::directives(&html)? {
        match directive {
            Directive::Rust { bin, wasm_opt } => {
                let wasm = built.join(format!("{bin}.wasm"));
                let wasm_opt_args = options.release.then_some(if options.without_node { &[][..] } else { &wasm_opt });
                let job = Job {
                    bin: &bin,
                    wasm,
                    target: BindgenTarget::Browser,
                    wasm_opt_args,
                    keep_names: options.keep_names,
                };
                add_folder(&mut site, &job.run(project)?, "")?;
            }
            Directive::CopyDir(folder) => add_folder(&mut site, &project.root.join(&folder), &format!("{folder}/"))?,
            Directive::CopyFile(path) => {
                let name = path.rsplit('/').next().unwrap_or(&path).to_owned();
                site.insert(name, read(&project.root.join(&path))?);
            }
        }
    }
    for (name, bytes) in site.iter_mut().filter(|(name, _)| name.ends_with(".css")) {
        let sheet = std::str::from_utf8(bytes).with_context(|| format!("invalid UTF-8 in {name}"))?;
        *bytes = css::minify(sheet).into_bytes();
    }
    let template = html::transform(&html, &site)?;
    prerender::add(&mut site, &template, &prerender::lessons(project)?)?;
    prerender::add_sitemap(&mut site, "http://127.0.0.1:8080");
    site.retain(|name, _| !COMPILED_IN.iter().any(|folder| name.starts_with(folder)));
    Ok(site)
}

/// Recursively adds the files in `folder`, keyed by `prefix` plus their relative path.
pub fn add_folder(site: &mut Site, folder: &Path, prefix: &str) -> Result<()> {
    for entry in fs::read_dir(folder).with_context(|| format!("reading {}", folder.display()))? {
        let entry = entry?;
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.path().is_dir() {
            add_folder(site, &entry.path(), &format!("{name}/"))?;
        } else {
            site.insert(name, read(&entry.path())?);
        }
    }
    Ok(())
}

fn read(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).with_context(|| format!("reading {}", path.display()))
}

/// Replaces the contents of `folder` with the page's files.
pub fn write(site: &Site, folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    for (name, bytes) in site {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().context("missing parent directory")?)?;
        fs::write(path, bytes)?;
    }
    Ok(())
}

/// Builds the engine for Node.js from the same wasm file as the browser's, and returns the module's path.
pub fn build_for_node(project: &Project, built: &Path) -> Result<PathBuf> {
    step("building the Node.js module", || {
        let job = Job {
            bin: ENGINE_BIN,
            wasm: built.join(format!("{ENGINE_BIN}.wasm")),
            target: BindgenTarget::Node,
            wasm_opt_args: None,
            keep_names: false,
        };
        Ok(job.run(project)?.join(format!("{ENGINE_BIN}.js")))
    })
}
