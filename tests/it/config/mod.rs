//! Your own config in the simulation, and a session out of it: listeners, compose files, properties and exports.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the tests start the program, and give it files"
)]

mod export;
mod import;
mod listeners;
mod program;

use kafka_terrarium::import::Imported;
use kafka_terrarium::session::Session;

const THREE_BROKERS: &str = include_str!("../../config/files/three-brokers.yml");
const MISTAKES: &str = include_str!("../../config/files/mistakes.yml");

/// A script that has run to its end with every expectation met.
fn run(script: &str) -> Session {
    let mut session = Session::start(script, 1).unwrap_or_else(|error| panic!("{error}\n{script}"));
    while !session.run_lines(10_000) {}
    assert_eq!(session.stopped(), None, "{script}");
    assert!(session.summary().is_good(), "{:#?}", session.outputs().iter().collect::<Vec<_>>());
    session
}

fn read(name: &str, text: &str) -> Imported {
    Imported::read(name, text, &|_| None).unwrap_or_else(|error| panic!("{error}\n{text}"))
}
