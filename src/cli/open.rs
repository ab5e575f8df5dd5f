//! `terrarium open`: serves the page and one file, and shows that file in the browser.

use super::http::{self, HttpResponse};
use super::run::{decode_nonempty_text, display_name, read_bytes};
use super::{Console, Status, import, serve};
use crate::script::Script;
use crate::session::{describe, is_save};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use terrarium_base::syntax::plain_text;
use terrarium_teach::incident::Incident;
use terrarium_teach::lesson::Lesson;

pub(super) struct Arguments {
    pub(super) file: PathBuf,
    pub(super) port: u16,
    pub(super) opens_browser: bool,
}

pub(super) fn run(arguments: &Arguments, console: &mut Console<'_>) -> Result<Status, String> {
    let bytes = read_bytes(&arguments.file)?;
    check(&arguments.file, &bytes, console)?;

    let link = start(arguments, bytes).map_err(|message| format!("terrarium: {message}"))?;
    console.out(&format!("{} is at {link} (press Ctrl+C to stop)\n", display_name(&arguments.file)));
    serve::keep_serving(arguments.opens_browser.then_some(&link), console)
}

/// Finds out whether the page can open a file, because an error is easier to act on in the terminal.
fn check(file: &Path, bytes: &[u8], console: &mut Console<'_>) -> Result<(), String> {
    let name = display_name(file);
    if is_save(bytes) || name.ends_with(".save") {
        return describe(bytes).map(drop).map_err(|error| format!("terrarium: {name}: {error}"));
    }

    let text = decode_nonempty_text(file, bytes.to_vec())?;
    let parsed = if name.ends_with(".lesson") {
        Lesson::named(&plain_text(&text), 1).map(drop)
    } else if name.ends_with(".incident") {
        Incident::parse(&plain_text(&text), 1).map(drop)
    } else {
        Script::parse(&import::import_script(file, text, console)?).map(drop)
    };
    parsed.map_err(|error| error.in_file(&name))
}

/// Starts serving, and returns the link.
fn start(arguments: &Arguments, bytes: Vec<u8>) -> Result<String, String> {
    let name = display_name(&arguments.file);
    let name = Path::new(&name).file_name().unwrap_or_default().to_string_lossy();
    let name = name.replace(|c: char| !c.is_ascii_alphanumeric() && !"._-".contains(c), "-");

    // Another site can point its own host name at this machine, but it can't guess the token.
    let path = format!("{}/{name}", serve::random_token()?);
    let (page, url) = (serve::page_handler()?, format!("/file/{path}"));
    let handler = move |requested: &str| {
        if requested == url { HttpResponse::file("file.bin", bytes.clone()) } else { page(requested) }
    };

    let address = http::start(http::listen(arguments.port)?, Arc::new(handler)).map_err(|error| error.to_string())?;
    Ok(format!("{address}?sandbox#file={path}"))
}
