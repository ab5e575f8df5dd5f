//! Proves that an incident can be solved, and that what it says about its fixes is true.

use super::OnCall;
use super::damage::{Cost, damage};
use super::file::{Remedy, error_at};
use super::postmortem::{FIX_TIME_SECS, failing_writes, run_best_fix, serious_damage};
use super::replay::replay_script;
use super::run::Run;
use crate::lesson::{Stop, check_stops};
use crate::script::Error;
use crate::session::Session;
use terrarium_model::incident::Attempt;
use terrarium_watch::history::Watch;

/// The seconds after the page at which a slower player finds the clues and the fix.
const SLOW_PLAYER_DELAY_SECS: u32 = 180;

/// The seconds that the metric has to stay healthy after the alert has cleared.
const STAY_HEALTHY_SECS: u32 = 90;

/// The seconds that a wrong fix gets to show its cost.
const MISTAKE_TIME_SECS: u32 = 300;

/// Checks an incident on one seed.
///
/// # Errors
/// Returns the first problem, with its line.
pub fn check(file: &str, seed: u64) -> Result<(), Error> {
    let mut player = OnCall::open(file, &Attempt { seed, ..Attempt::default() })?;
    let (page, incident) = (player.run.clone(), player.run.incident.clone());
    if !(0..page.now).any(|second| page.is_healthy(second)) {
        return Err(error_at(incident.alert.line, "the alert's metric is never healthy before the page"));
    }
    check_trigger(&page)?;
    check_clues(&player)?;
    player.advance(SLOW_PLAYER_DELAY_SECS.into());
    let mut waiting = player.run.clone();
    waiting.advance_to(page.now + MISTAKE_TIME_SECS);
    let unfixed = waiting.clone();
    waiting.advance_until_cleared(page.now + FIX_TIME_SECS);
    if let Some(at) = waiting.cleared_at {
        return Err(error_at(
            incident.alert.line,
            format!("the alert clears without a fix, after {} s", at - page.now),
        ));
    }
    let best = check_fix(&page)?;
    check_clues(&player)?;
    check_fix(&player.run)?;
    incident.mistakes.iter().try_for_each(|mistake| check_mistake(mistake, &page, &unfixed, &best))
}

fn check_trigger(page: &Run) -> Result<(), Error> {
    let Some(line) = page.incident.trigger_line() else { return Ok(()) };
    let untriggered = page.with_incident(page.incident.up_to(line).into(), page.now)?;
    if untriggered.is_healthy(page.now) {
        Ok(())
    } else {
        Err(error_at(line, "the alert fires without the commands below `trigger`: move it above the one that matters"))
    }
}

fn check_clues(player: &OnCall) -> Result<(), Error> {
    for clue in &player.run.incident.clues {
        let mut copy = player.clone();
        copy.command(&clue.command);
        while copy.is_waiting() && copy.run.now < player.run.now + 90 {
            copy.advance(1);
        }
        let output = copy.terminal.last().map_or("", |(_, output)| output);
        if !copy.actions.is_empty() {
            return Err(error_at(clue.line, "invalid clue: its command changes the cluster"));
        } else if !clue.pattern.is_match(output) {
            let (delay, start) = (player.run.now - player.run.paged_at, output.chars().take(600).collect::<String>());
            return Err(error_at(
                clue.line,
                format!("the clue isn't visible {delay} s after the page. The output starts with:\n{start}"),
            ));
        }
    }
    Ok(())
}

fn check_fix(from: &Run) -> Result<Run, Error> {
    let (fix, delay) = (&from.incident.fix, from.now - from.paged_at);
    let fail =
        |problem: String| Err(error_at(fix.line, format!("applied {delay} s after the page, the fix {problem}")));
    let mut run = run_best_fix(from)?;
    let Some(cleared_at) = run.cleared_at else {
        return fail(format!("doesn't clear the alert in 10 minutes: the metric is {}", run.alert_reading()));
    };
    let failing = failing_writes(&run);
    run.advance_to(cleared_at + STAY_HEALTHY_SECS);
    if run.breached_at > cleared_at {
        return fail("clears the alert, but it fires again".into());
    }
    match serious_damage(from, &run).into_iter().chain(failing).find(|(cost, _)| !fix.costs.contains(cost)) {
        Some((cost, phrase)) => {
            fail(format!("{phrase}. If that's unavoidable, add `--cost {}`", Cost::NAMES[cost as usize]))
        }
        None => Ok(run),
    }
}

fn check_mistake(mistake: &Remedy, page: &Run, unfixed: &Run, best: &Run) -> Result<(), Error> {
    let mut run = page.clone();
    run.apply(mistake)?;
    run.advance_to(unfixed.now);
    if run.cleared_at.is_none() && !mistake.costs.contains(&Cost::Time) {
        return Err(error_at(
            mistake.line,
            "the wrong fix doesn't clear the alert in 5 minutes: add `time` to `--cost`",
        ));
    }
    // Duplicates can pile up without any fix, and those aren't the wrong fix's cost.
    let exceeds = |other: &Run, cost: Cost| damage(other.world(), run.world()).iter().any(|it| it.0 == cost);
    let has_cost = |cost: Cost| {
        if cost == Cost::Time {
            run.cleared_at.is_none()
        } else {
            exceeds(best, cost) && (cost != Cost::Duplicates || exceeds(unfixed, cost))
        }
    };
    match mistake.costs.iter().find(|cost| !has_cost(**cost)) {
        Some(cost) => Err(error_at(
            mistake.line,
            format!("the wrong fix doesn't have the cost `{}`", Cost::NAMES[*cost as usize]),
        )),
        None => Ok(()),
    }
}

/// Checks that the replay's steps happen on one seed. Returns what's wrong with their pictures.
///
/// # Errors
/// Fails if the replay doesn't run, or if a step never happens.
pub fn check_replay(file: &str, seed: u64) -> Result<Vec<Error>, Error> {
    let page = OnCall::open(file, &Attempt { seed, ..Attempt::default() })?.run;
    // The replay has extra lines, so its line numbers aren't the file's.
    let line = file.lines().position(|line| line.trim_start().starts_with("step ")).unwrap_or(0) as u32 + 1;
    let relocate = |error: &Error| error_at(line, format!("in the replay, {}", error.message));
    let watch =
        Watch::start(Session::start(&replay_script(&run_best_fix(&page)?), seed).map_err(|error| relocate(&error))?).0;
    match watch.session().stopped().or(watch.tour_problems().first()) {
        Some(error) => Err(relocate(error)),
        None => Ok(check_stops(&Stop::of_steps(&watch)).iter().map(relocate).collect()),
    }
}
