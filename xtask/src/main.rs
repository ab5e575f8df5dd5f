//! The project's build commands. They take a fresh clone to a page, a test report, or a release. Only Rust has to be
//! installed by hand, plus Node.js for the code lab, release builds, and browser tests.
//!
//! `main` parses the command line and dispatches to one module per command. The other modules are helpers: `steps`
//! prints progress and timings, `setup` installs missing tools, and `build_site` assembles the page's files.

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "xtask uses the real file system, processes, clock, and network"
)]

mod bench;
mod bindgen;
mod browser;
mod clients;
mod css;
mod dist;
mod firefox;
#[cfg(test)]
mod gates;
mod html;
#[path = "../../src/cli/http.rs"]
mod http;
mod install;
mod lab;
mod lint;
mod manual;
#[path = "../../crates/base/src/format/markup.rs"]
mod markup;
mod offline;
mod one_file;
#[path = "../../crates/course/src/outline.rs"]
mod outline;
mod pack;
mod packages;
mod prerender;
mod project;
mod records;
mod report;
mod rustc_wrapper;
mod scorm;
mod serve;
mod server;
mod setup;
mod sizes;
mod steps;
mod swarm;
mod test;
mod watch;
mod webkit;

use anyhow::{Context, Result, bail};
use lexopt::prelude::*;
use project::Project;
use std::fs;
use std::process::ExitCode;

const HELP: &str = "\
Usage: cargo xtask COMMAND

  serve [--open] [--release] [--port N]   build the page, serve it at http://127.0.0.1:8080, and rebuild on changes
  build [--release] [--out FOLDER]        build the page into dist/ and print its sizes
    --url URL                             build: where the site will be hosted, for sitemap.xml
    --gallery                             serve, build: add the handmade scenes, such as ?scene=two-faults
    --names                               serve, build: keep function names in the wasm, for stack traces and profilers
    --without-node                        build: skip everything that needs Node.js (the code lab, wasm-opt, and sizes)
    --one-file                            build: add a single-file version of the page that works without a server
    --scorm                               build: add a SCORM package of the course for a learning management system
  dist                                    write the site, the binary, the npm package, and the wheel to target/dist/
  packages [FOLDER] [--bench]             test the npm package and the wheel in FOLDER (default: target/dist/) without
                                          building them, or benchmark their startup against kfake and a real broker
    --quick                               packages: run only the CI tier's tests, which don't need a browser
  test                                    run the quick tier: the Rust tests for every area, which need only Rust
    --ci                                  test: add slower Rust tests, linters, the browser, real clients, and packages
    --full[=PART]                         test: run everything, or all of one part, with every seed and client
    --only PART                           test: run only one part, such as browser
    --require-all                         test: like --ci, but fail if a part is skipped because a tool is missing
  swarm [--seeds N] [--from S] [--jobs J] check all guarantees against random clusters, loads, and faults
  clients [--client C] [--scenario S]     run real Kafka clients against the gateway
  clients --suites[=NAME]                 run the clients' own test suites against the gateway
  clients --lessons                       run the lessons' Java, Python, and Node.js code against the gateway
  clients --recordings                    replay scenarios recorded from a real cluster, using Kafka's Java clients
  clients --bench                         benchmark the gateway against a real broker
  bench                                   run the native and WebAssembly benchmarks, and print the page's sizes
  sheets [NAME…]                          draw every step of every lesson and scenario, or the named ones, to target/sheets/
  manual                                  build the manual into target/manual/
  screenshots                             retake the screenshots in docs/images/, and the README's animation
  records                                 generate the records in crates/protocol/src/wire from Kafka's schemas
  help                                    show this help
";

fn main() -> ExitCode {
    let result = if rustc_wrapper::is_active() { rustc_wrapper::run() } else { run_command() };
    match result {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Runs the command given on the command line. Returns `false` if it ran to completion but its checks failed.
fn run_command() -> Result<bool> {
    let mut arguments = lexopt::Parser::from_env();
    let name = match arguments.next()? {
        Some(Value(name)) => name.string()?,
        Some(Long("help") | Short('h')) | None => "help".to_owned(),
        Some(other) => return Err(other.unexpected().into()),
    };
    match name.as_str() {
        "serve" => serve::run(&Project::find()?, serve::Options::parse(&mut arguments)?).map(|()| true),
        "build" => build(&Project::find()?, &mut arguments).map(|()| true),
        "dist" => {
            expect_no_arguments(&mut arguments)?;
            dist::run_all(&Project::find()?).map(|()| true)
        }
        "packages" => packages::run_all(&Project::find()?, &mut arguments).map(|()| true),
        "test" => Ok(test::run_all(&Project::find()?, &test::Options::parse(&mut arguments)?)),
        "swarm" => swarm::run_all(&Project::find()?, &swarm::Options::parse(&mut arguments)?),
        "clients" => clients::run_all(&Project::find()?, &clients::Options::parse(&mut arguments)?),
        "bench" => {
            expect_no_arguments(&mut arguments)?;
            bench::run_all(&Project::find()?).map(|()| true)
        }
        "sheets" => {
            let mut command = Project::find()?.cargo(&["run", "--example", "sheets", "--"]);
            steps::run(command.args(arguments.raw_args()?)).map(|()| true)
        }
        "manual" => {
            expect_no_arguments(&mut arguments)?;
            println!("open {}", manual::build(&Project::find()?)?.join("index.html").display());
            Ok(true)
        }
        "screenshots" => {
            expect_no_arguments(&mut arguments)?;
            browser::screenshots(&Project::find()?).map(|()| true)
        }
        "records" => {
            expect_no_arguments(&mut arguments)?;
            records::write(&Project::find()?).map(|()| true)
        }
        "help" => {
            print!("{HELP}");
            Ok(true)
        }
        _ => bail!("unknown command {name:?}\n\n{HELP}"),
    }
}

fn build(project: &Project, arguments: &mut lexopt::Parser) -> Result<()> {
    let (mut options, mut folder, mut extras) =
        (pack::BuildOptions::default(), project.root.join("dist"), Extras::default());
    let mut url = None;
    while let Some(argument) = arguments.next()? {
        match argument {
            Long("release") => options.release = true,
            Long("gallery") => options.gallery = true,
            Long("names") => options.keep_names = true,
            Long("without-node") => options.without_node = true,
            Long("one-file") => extras.one_file = true,
            Long("scorm") => extras.scorm = true,
            Long("url") => url = Some(arguments.value()?.string()?),
            Long("out") => folder = arguments.value()?.into(),
            other => return Err(other.unexpected().into()),
        }
    }
    if let Some(url) = url.as_ref().filter(|url| !url.starts_with("https://") && !url.starts_with("http://")) {
        bail!("invalid URL `{url}`: expected one such as https://example.com/kafka");
    }
    let mut site = pack::build_site(project, options, pack::CargoOutput::Inherit)?;
    if let Some(url) = url {
        prerender::add_sitemap(&mut site, &url);
    }
    let extras = extras.build(project, &mut site, options)?;
    offline::add(&mut site);
    pack::write(&site, &folder).with_context(|| format!("writing {}", folder.display()))?;
    println!("{}: {} files", folder.display(), site.len());
    for (name, bytes) in extras {
        let path = folder.join(name);
        fs::write(&path, &bytes).with_context(|| format!("writing {}", path.display()))?;
        println!("{}: {:.1} MB", path.display(), bytes.len() as f64 / 1e6);
    }
    // Node.js computes the compressed sizes that a host would send. Skip that for development builds, where compressing
    // takes longer than building.
    match options.release && !options.without_node {
        true => sizes::print(&site, !options.gallery && !options.keep_names),
        false => Ok(()),
    }
}

/// Optional build outputs. They aren't loaded with the page, so they don't count toward its size.
#[derive(Default)]
struct Extras {
    /// The whole page as a single file.
    one_file: bool,
    /// The course as a SCORM package for a learning management system.
    scorm: bool,
}

impl Extras {
    /// Builds the extra files, and links the page to the single-file version.
    fn build(self, project: &Project, site: &mut pack::Site, options: pack::BuildOptions) -> Result<pack::Site> {
        let mut files = pack::Site::new();
        if !self.one_file && !self.scorm {
            return Ok(files);
        }
        let page = one_file::build(project, site, options)?;
        if self.scorm {
            files.insert(scorm::NAME.to_owned(), scorm::zip(&scorm::files(project, &page)?)?);
        }
        if self.one_file {
            one_file::add_link(site);
            files.insert(one_file::NAME.to_owned(), page);
        }
        Ok(files)
    }
}

fn expect_no_arguments(arguments: &mut lexopt::Parser) -> Result<()> {
    arguments.next()?.map_or(Ok(()), |argument| Err(argument.unexpected().into()))
}
