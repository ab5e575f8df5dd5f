//! `cargo xtask serve`: serves the page locally, and rebuilds and reloads it whenever its sources change.

use crate::http;
use crate::manual;
use crate::pack::{self, BuildOptions, CargoOutput, Site};
use crate::project::Project;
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
    let listener = server::listen(options.port)?;
    let sources = Sources::watch(&project.root)?;

    // The first build takes minutes, so open the browser now, and show the progress there.
    let live = LiveSite::before_first_build(manual::is_included(project, options.build));
    let address = server::start(listener, live.clone())?;
    println!("Building the page. Follow the progress at {address}");
    if options.open
        && let Err(message) = http::open_browser(&address)
    {
        eprintln!("{message}");
    }

    loop {
        let start = Instant::now();
        let built = build(project, options.build, &live);
        let error = built.as_ref().err().map(|error| format!("{error:#}"));
        live.replace(built);

        if let Some(error) = error {
            eprintln!("error: {error}");
            println!("Serving the build error on {address} (edit a source file to rebuild; press Ctrl+C to stop)");
        } else {
            println!("Serving on {address} (ready in {:.1} s; press Ctrl+C to stop)", start.elapsed().as_secs_f64());
        }

        sources.wait()?;
        println!("=> sources changed");
    }
}

fn build(project: &Project, options: BuildOptions, live: &LiveSite) -> Result<Site> {
    let mut site = pack::build_site(project, options, CargoOutput::Capture(&|progress| live.set_progress(progress)))?;
    site.remove(SERVICE_WORKER);

    // Keep the links to a missing manual, because the server responds to them with instructions for getting it.
    if !manual::is_included(project, options) {
        manual::add_link(&mut site);
    }
    Ok(site)
}
