//! `terrarium explore --never EXPRESSION FILE`: runs the fault search.

use super::arguments::SearchArguments;
use super::run::open_session;
use super::{Console, Status, keyboard};
use crate::explore::{Counterexample, Outcome, Search};
use std::io::IsTerminal as _;
use std::sync::mpsc::channel;

pub(super) fn run(arguments: &SearchArguments, console: &mut Console<'_>) -> Status {
    match open_search(arguments, console).and_then(|search| drive(search, console)) {
        Ok((Outcome::Found(Counterexample { script, seed, sentence, .. }), tries)) => {
            // Print the explanation as comments, so that `> FILE` produces a valid script.
            let replay_hint = format!("Found on try {tries}. To replay it: terrarium run FILE --seed {seed}");
            console.out(&format!("# {}\n# {replay_hint}\n{script}", sentence.replace('\n', " ")));
            Status::Failed
        }
        Ok((Outcome::Nothing(tried), _)) => {
            console.out(&format!("{}\n", tried.replace(". ", ".\n")));
            Status::Good
        }
        Ok((Outcome::Unfit(message), _)) | Err(message) => console.reject(&message),
    }
}

fn open_search(arguments: &SearchArguments, console: &mut Console<'_>) -> Result<Search, String> {
    let SearchArguments { file, seed, never, options } = arguments;
    let (session, _) = open_session(file, *seed, console)?;
    if session.world().host_named("outside").is_some() {
        console.err(
            "Ignoring the requests that real clients sent through the gateway, because they can't react to \
         different faults.\n",
        );
    }
    let accepted = session.log().iter().filter(|typed| typed.refused.is_none());
    let mut typed: Vec<_> = accepted.map(|typed| (typed.at, typed.line.clone())).collect();
    // Add a read-only command to mark the session's end time.
    typed.push((session.world().now(), "status".into()));
    Search::new(session.source(), session.seed(), &typed, never, options.clone())
        .map_err(|message| format!("terrarium: {message}"))
}

/// Runs the search until it finishes or the user presses Ctrl+C. Also returns the number of attempts.
fn drive(mut search: Search, console: &mut Console<'_>) -> Result<(Outcome, u32), String> {
    let (stop, stopped) = channel();
    keyboard::on_interrupt(false, move || stop.send(()).unwrap_or_default())?;
    let shows_progress = std::io::stderr().is_terminal();
    loop {
        let progress = search.step();
        let outcome = progress.outcome.or_else(|| stopped.try_recv().ok().map(|()| search.stop()));
        if shows_progress {
            let line = format!("Try {} of {}. {}", progress.tries, progress.of, progress.sentence);
            console.err(&format!("\r{:<72}\r", if outcome.is_some() { "" } else { &line }));
        }
        if let Some(outcome) = outcome {
            return Ok((outcome, progress.tries));
        }
    }
}
