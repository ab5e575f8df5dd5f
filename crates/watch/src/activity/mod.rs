//! Reports the user's actions and their results. It all comes from the history, so it follows a rewind, undo, or reload.

mod answers;
pub mod episodes;

use crate::base::SimTime;
use crate::base::format::format_config_duration;
use crate::branches::Track;
use crate::client::Reads;
use crate::narrate::{command_kind, describe_command, describe_fault, node_name};
use crate::script::{Fault, Line, LocatedNode, Statement, TypedLine};
use crate::session::{Session, SessionExt, TypedCommand};
use crate::sim::episodes::episodes;
use crate::sim::{Command, Tuning};
use terrarium_model::activity::{Activity, UserAction};
use terrarium_model::timeline::MarkKind;
use terrarium_sim::script::only_reads_text;

/// How many of the latest commands are reported. Each report parses them again.
const MAX_REPORTED_COMMANDS: usize = 100;

/// The most characters of a command that a label quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// Reports on a branch as it was at `now`.
pub fn activity(track: &Track, now: SimTime) -> Activity {
    let session = track.watch.full_session();
    let mut activity = Activity { actions: actions(session), ..Activity::default() };
    let mut newest_consumer = None;
    let mut crash_times = Vec::new();
    for (nth, typed) in session.log().iter().enumerate().skip(session.log().len().saturating_sub(MAX_REPORTED_COMMANDS))
    {
        let Some(TypedLine { line, .. }) = session.typed_line(nth) else { continue };
        if typed.at <= now && command_kind(&line.kind) == MarkKind::Crash {
            crash_times.push(typed.at);
        }
        if let Statement::Change(Command::Consumer { name, config, reads }) = &line.kind
            && !matches!(reads, Reads::All(_) | Reads::Partitions(_))
            && let Some(group) = config.group_id.as_ref().filter(|_| typed.at <= now)
        {
            newest_consumer = Some((name, group.clone(), typed.at));
        }
        if let Statement::CloneConsumer { name, .. } = &line.kind
            && let Some(group) = session.world().upcoming_consumer(name).and_then(|it| it.group())
            && typed.at <= now
        {
            newest_consumer = Some((name, group.to_owned(), typed.at));
        }
    }

    let report = track.watch.at_moment(now, |world, _| episodes(world));
    activity.outcome = answers::outcome(track, &report, &activity.actions);
    activity.takeover = crash_times.into_iter().rev().find_map(|at| answers::takeover(track, at, now));
    if let Some((name, group, at)) = newest_consumer {
        (activity.rebalance, activity.joining) = answers::rebalance(track, &report, name, &group, at, now);
    }
    Activity { acks: answers::acks(track), has_script_left: has_script_left(session), ..activity }
}

/// Returns the user's latest actions, oldest first.
pub(crate) fn actions(session: &Session) -> Vec<UserAction> {
    let latest = session.log().iter().enumerate().skip(session.log().len().saturating_sub(MAX_REPORTED_COMMANDS));
    latest.filter_map(|(nth, typed)| action(session, nth, typed, session.typed_line(nth)?.statement())).collect()
}

fn has_script_left(session: &Session) -> bool {
    let is_canceled = session.accepted_commands(0).any(|(_, typed)| *typed.statement() == Statement::CancelScript);
    let changes_later = |(index, line): (usize, &Line)| match &line.kind {
        Statement::At { time, then } => *time > session.world().now() && changes_cluster(then),
        _ => index >= session.next_line() && changes_cluster(line),
    };
    !is_canceled && !session.is_done() && session.parsed_script().lines.iter().enumerate().any(changes_later)
}

fn changes_cluster(line: &Line) -> bool {
    match &line.kind {
        Statement::Tool(_) | Statement::Shell(_) => !is_read_only(&line.kind, &line.text),
        other => other.acts_on_cluster(),
    }
}

fn is_read_only(statement: &Statement, text: &str) -> bool {
    only_reads_text(statement) || text.split_whitespace().any(|word| matches!(word, "--describe" | "--list" | "--help"))
}

/// Describes the `nth` typed command, unless it only looked at the cluster.
fn action(session: &Session, nth: usize, typed: &TypedCommand, statement: &Statement) -> Option<UserAction> {
    let name = |node: &LocatedNode| node_name(node, session, nth);
    let read_only = is_read_only(statement, &typed.line);
    let description = match statement {
        Statement::Fault(fault) => Some(describe_fault(fault, &name)),
        Statement::Change(Command::Connect(_)) => None,
        Statement::Change(command) => describe_command(command),
        Statement::CloneConsumer { name, .. } => Some(format!("started {name}")),
        Statement::Tune(Tuning::Rate { producer, .. }) => Some(format!("changed {producer}’s rate")),
        Statement::Tune(Tuning::Work { name, work, .. }) => {
            Some(format!("set {name}’s processing time to {}", format_config_duration(*work)))
        }
        Statement::RestartGroup { group, .. } => Some(format!("restarted group {group}")),
        Statement::Tool(_) | Statement::Shell(_) if read_only => return None,
        Statement::At { .. } => None,
        _ if statement.acts_on_cluster() => None,
        _ => return None,
    };
    let start: String = typed.line.chars().take_while(|c| !matches!(c, '\n' | '`')).take(MAX_QUOTED_CHARS).collect();
    let quoted = if start == typed.line { start } else { format!("{start}…") };
    let question = match (statement, &description) {
        (Statement::Fault(Fault::Crash(node)), _) => format!("What if {} hadn’t crashed?", name(node)),
        (
            Statement::Change(Command::Consumer { name, .. } | Command::Producer { name, .. })
            | Statement::CloneConsumer { name, .. },
            _,
        ) => {
            format!("What if you hadn’t added `{name}`?")
        }
        (_, Some(description)) => format!("What if you hadn’t {description}?"),
        (_, None) => format!("What if you hadn’t run `{quoted}`?"),
    };
    Some(UserAction {
        at: typed.at,
        line: typed.line.clone(),
        label: format!("You {}", description.unwrap_or_else(|| format!("ran {quoted}"))),
        question,
        is_fault: matches!(command_kind(statement), MarkKind::Crash | MarkKind::Fault),
    })
}
