//! `cargo xtask serve`: serves the page locally, and rebuilds and reloads it whenever its sources change.

use crate::http;
use crate::pack::{self, BuildOptions, CargoOutput, Site};
use crate::project::{ENGINE_BIN, Project};
use crate::server::{self, LiveSite};
use crate::watch::Sources;
use anyhow::{Context, Result};
use lexopt::prelude::*;
use std::time::Instant;

/// The service worker's file. A development page must never be served from its cache.
const SERVICE_WORKER: &str = "sw.js";

pub struct Options {
    open: bool,
    build: BuildOptions,
    port: u16,
}

impl Options {
    pub fn parse(arguments: &mut lexopt::Parser) -> Result<Self> {
        let mut options = Self { open: false, build: BuildOptions::default(), port: 8080 };
        while let Some(argument) = arguments.next()? {
            match argument {
                Long("open") => options.open = true,
                Long("release") => options.build.release = true,
                Long("gallery") => options.build.gallery = true,
                Long("names") => options.build.keep_names = true,
                Long("port") => options.port = read_port(&arguments.value()?.string()?)?,
                other => return Err(other.unexpected().into()),
            }
        }
        Ok(options)
    }
}

fn read_port(text: &str) -> Result<u16> {
    text.parse()
        .ok()
        .with_context(|| format!("invalid port `{text}`: expected a number from 0 (any free port) to 65535"))
}

/// Serves the page until the user presses Ctrl+C.
pub fn run(project: &Project, options: Options) -> Result<()> {
    let start = Instant::now();
    let listener = server::listen(options.port)?;
    let sources = Sources::watch(&project.root)?;
    // Compiling the engine for the first time takes minutes, and the home page doesn't need it.
    let engine = pack::wasm_dir(project, false).join(format!("{ENGINE_BIN}.wasm"));
    let is_page_first = !options.build.release && !engine.exists();
    let first_build = if is_page_first {
        pack::build_without_engine(project, options.build, CargoOutput::Capture)
    } else {
        build(project, options.build)
    };
    let (site, failure) = match first_build {
        Ok(site) => (site, None),
        Err(error) => (placeholder(), Some(error)),
    };
    let is_engine_pending = is_page_first && failure.is_none();
    let live = LiveSite::new(site, true);
    if is_engine_pending {
        live.expect_engine();
    }
    let address = server::start(listener, live.clone())?;
    match failure {
        None => {
            println!("Serving on {address} (ready in {:.1} s; press Ctrl+C to stop)", start.elapsed().as_secs_f64())
        }
        Some(error) => {
            println!("Serving the build error on {address} (edit a source file to rebuild; press Ctrl+C to stop)");
            report(live.as_ref(), Err(error));
        }
    }
    if options.open
        && let Err(message) = http::open_browser(&address)
    {
        eprintln!("{message}");
    }
    let rebuild = |start: Instant| {
        let built = build(project, options.build);
        let status = if built.is_ok() { "built" } else { "build failed" };
        report(&live, built);
        println!("{status} after {:.1} s; serving on {address}", start.elapsed().as_secs_f64());
    };
    if is_engine_pending {
        println!("=> the simulator is still compiling, so lessons and the sandbox can't start yet");
        rebuild(start);
    }
    loop {
        sources.wait()?;
        println!("=> sources changed");
        rebuild(Instant::now());
    }
}

fn build(project: &Project, options: BuildOptions) -> Result<Site> {
    let mut site = pack::build_site(project, options, CargoOutput::Capture)?;
    site.remove(SERVICE_WORKER);
    Ok(site)
}

/// Passes a build's result to the open page. Also prints the error if the build failed.
fn report(live: &LiveSite, built: Result<Site>) {
    if let Err(error) = &built {
        eprintln!("error: {error:#}");
    }
    live.replace(built);
}

/// Returns the page to serve if the first build fails. The reload script displays the error on it.
fn placeholder() -> Site {
    let page = "<!doctype html><title>Kafka Terrarium</title><body><p>There is no build to show yet.</body>";
    Site::from([("index.html".to_owned(), page.as_bytes().to_vec())])
}
