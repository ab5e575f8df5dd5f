//! `terrarium serve`: serves the page that is embedded in the binary. Nothing is loaded from the network.

use super::arguments::ServeArguments;
use super::{Console, Status, http};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

// Defines `PAGE`: the files that build.rs found, or the reason there are none.
include!(concat!(env!("OUT_DIR"), "/page.rs"));

/// `lan` is the value of `--lan`, which can be empty.
pub(super) fn run(arguments: &ServeArguments, lan: Option<&str>, console: &mut Console<'_>) -> Status {
    let started = page_handler().and_then(|page| match lan {
        Some(lan) => super::lan::start(lan, arguments.port, page),
        None => {
            Ok((http::start(http::listen(arguments.port)?, page).map_err(|error| error.to_string())?, String::new()))
        }
    });
    match started {
        Ok((address, invitation)) => {
            console.out(&format!("Kafka Terrarium is running at {address} (press Ctrl+C to stop)\n{invitation}"));
            keep_serving(arguments.open.then_some(&address), console)
        }
        Err(message) => console.reject(&format!("terrarium: {message}")),
    }
}

/// Opens a link in the browser, if there is one, and then waits for Ctrl+C.
pub(super) fn keep_serving(link: Option<&String>, console: &mut Console<'_>) -> ! {
    if let Some(Err(message)) = link.map(|link| http::open_browser(link)) {
        console.err(&format!("terrarium: {message}\n"));
    }
    loop {
        std::thread::park();
    }
}

/// Returns the handler that serves the page's files. A build without a page can use the directory in `TERRARIUM_PAGE`.
#[expect(clippy::disallowed_methods, reason = "a development build reads the page from a directory")]
pub(super) fn page_handler() -> Result<Arc<http::Handler>, String> {
    let directory = std::env::var_os("TERRARIUM_PAGE").map(PathBuf::from);
    if let (Err(missing), None) = (PAGE, &directory) {
        return Err(missing.into());
    }
    let read_file = move |name: &str| match PAGE {
        Ok(files) => files.iter().find(|(file, _)| *file == name).map(|(_, bytes)| bytes.to_vec()),
        Err(_) => {
            let is_inside = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
            std::fs::read(directory.as_ref().filter(|_| is_inside)?.join(name)).ok()
        }
    };
    Ok(Arc::new(move |url: &str| {
        let found = http::file_name(url).and_then(|name| Some(http::HttpResponse::file(&name, read_file(&name)?)));
        found.unwrap_or_else(http::HttpResponse::not_found)
    }))
}

/// Returns a secret for a link.
#[expect(clippy::disallowed_methods, reason = "a token has to be unpredictable")]
pub(super) fn random_token() -> Result<String, String> {
    let mut random = [0; 16];
    getrandom::fill(&mut random).map_err(|error| format!("cannot generate a token: {error}"))?;
    Ok(format!("{:032x}", u128::from_le_bytes(random)))
}
