//! Exports a session as a test against the gateway.
//!
//! Everything before the first fault becomes the gateway's script. The test sends the remaining commands one at a time,
//! so an application that it has started is running when they take effect. Commands go to the gateway's standard input,
//! which needs no library in any language.

use super::{comment, literal, not_exported_comment};
use crate::lesson::Recorded;
use crate::script::{CommandResult, Fault, Line, Statement};
use crate::session::{Session, SessionExt};
use crate::sim::Command;
use terrarium_model::link::Format;

/// A session command, with the reason if it's left out.
struct Step {
    text: String,
    kind: Option<Statement>,
    omit_reason: Option<&'static str>,
}

pub(super) fn files(session: &Session, language: Format) -> [(&'static str, String); 2] {
    let steps = steps(session);
    let is_fault = |kind: &Statement| matches!(kind, Statement::Fault(_)) || kind.disrupts_containers();
    let first_fault = steps.iter().position(|step| step.kind.as_ref().is_some_and(is_fault));
    let (before, after) = steps.split_at(first_fault.unwrap_or(steps.len()));
    let mut script =
        comment("#", "A Kafka Terrarium session up to its first fault. Run it with `terrarium gateway cluster.terra`.");
    if session.outside().next().is_some() {
        script += &comment("#", "Not exported: what real clients sent through the gateway.");
    }
    script.extend(before.iter().map(|step| {
        step.omit_reason.map_or(format!("{}\n", step.text), |reason| not_exported_comment("#", &step.text, reason))
    }));
    let (name, template, indent, comment_prefix, call) = match language {
        Format::Python => {
            ("test_session.py", include_str!("templates/test_session.py.txt"), "            ", "#", "command(@)")
        }
        Format::Java => {
            ("SessionTest.java", include_str!("templates/SessionTest.java.txt"), "            ", "//", "command(@);")
        }
        Format::Go => ("session_test.go", include_str!("templates/session_test.go.txt"), "\t", "//", "command(@)"),
        _ => ("session.test.mjs", include_str!("templates/session.test.mjs.txt"), "  ", "//", "await command(@);"),
    };
    let comment_prefix = format!("{indent}{comment_prefix}");
    let line = |text: &str| format!("{indent}{}\n", call.replace('@', &literal(text)));
    let mut commands = String::new();
    let expects_error =
        |index: usize| after.get(index).is_some_and(|it| matches!(it.kind, Some(Statement::ExpectError(_))));
    for (index, step) in after.iter().enumerate() {
        let error_reason =
            (expects_error(index) || expects_error(index + 1)).then_some("the test fails on any rejected command");
        commands += &match step.omit_reason.or(error_reason).or_else(|| unsendable_reason(step.kind.as_ref()?)) {
            // Java interprets `\u` even in comments.
            Some(reason) => not_exported_comment(&comment_prefix, &step.text.replace("\\u", "\\ u"), reason),
            None => line(&step.text),
        };
    }
    if !session.world().guarantees_hold() {
        commands += &comment(
            &comment_prefix,
            "The session broke one of Kafka's guarantees, so this test fails until you fix that.",
        );
    }
    commands += &line("expect laws hold");
    let test = template.replace("@SEED@", &session.seed().to_string()).replace("@COMMANDS@\n", &commands);
    [(name, test), ("cluster.terra", script)]
}

/// Returns the reason that a script command can't be sent to a running gateway, if there is one.
fn unsendable_reason(kind: &Statement) -> Option<&'static str> {
    match kind {
        Statement::ExpectOutput(_) | Statement::ExpectOutputMatches(_) => {
            Some("a tool's output is in the response to its command")
        }
        Statement::Tool(tool) if tool.reads_input() && tool.stdin.is_none() => Some("it would wait for keyboard input"),
        Statement::Tool(tool) if tool.tool.ends_with("-consumer") => {
            let has_limit =
                tool.args.iter().any(|word| word.starts_with("--max-messages") || word.starts_with("--timeout-ms"));
            (!has_limit).then_some("it would run until Ctrl+C")
        }
        _ => None,
    }
}

/// Converts the session to one script, and runs it to find the steps that fail now that typed commands are script
/// lines.
fn steps(session: &Session) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    let mut lines = Recorded::with_checks(session).lines;
    // By default, the gateway uses a faster network than the session did.
    if !session.parsed_script().stated.network {
        match lines.iter_mut().find_map(|line| Some((line.trim_start().strip_prefix("cluster")?.to_owned(), line))) {
            Some((rest, line)) => *line = format!("cluster --network teaching{rest}"),
            None => lines.insert(0, "cluster --network teaching".into()),
        }
    }
    if !session.parsed_script().spec.has_listeners() {
        for line in lines.iter_mut() {
            *line = make_port_independent(line);
        }
    }
    let mut is_running = false;
    for text in lines {
        let kind = Line::parse(&text).ok().map(|line| line.kind);
        let omit_reason = match kind
            .as_ref()
            .map(|kind| if let Statement::At { then, .. } = kind { &then.kind } else { kind })
        {
            Some(Statement::Change(Command::Broker(_))) if is_running => {
                Some("the gateway has no port for a broker that joins later")
            }
            Some(Statement::Fault(Fault::Drop(_) | Fault::Delay(..))) => Some("message numbers differ between runs"),
            Some(Statement::Break(_)) => Some("a test can't stop at a breakpoint"),
            _ => None,
        };
        is_running |= !matches!(kind, None | Some(Statement::Change(Command::Broker(_) | Command::Controller(_))));
        steps.push(Step { text, kind, omit_reason });
    }
    // This terminates, because every run but the last leaves out at least one more line.
    while omit_failing_steps(&mut steps, session.seed()) {}
    steps
}

/// Rewrites a line so that it works on whatever ports the gateway gets. Tools reach the cluster by a container name.
fn make_port_independent(line: &str) -> String {
    let pattern = |text: &str| regex_lite::Regex::new(text).expect("the regex is valid");
    if line.contains("kafka-") {
        let servers =
            pattern(r#"(--bootstrap-server[ =]+|bootstrap\.servers=)["']?(localhost|127\.0\.0\.1|):[\w.,:-]+["']?"#);
        return servers.replace_all(line, "${1}kafka:9092").into_owned();
    }
    pattern(r" --(producer|consumer)-property[ =]bootstrap\.servers=\S+").replace_all(line, "").into_owned()
}

/// Runs the steps as a script and marks those that fail. Returns `true` if the script stopped early.
fn omit_failing_steps(steps: &mut [Step], seed: u64) -> bool {
    let (mut script, mut first_lines) = (String::new(), Vec::new());
    for (index, step) in steps.iter().enumerate().filter(|(_, step)| step.omit_reason.is_none()) {
        first_lines.push((script.lines().count() as u32 + 1, index));
        script += &format!("{}\n", step.text);
    }
    let mut omit = |line: u32, reason: &'static str| {
        let found = first_lines.iter().rfind(|(first, _)| *first <= line);
        found.map(|(_, index)| steps[*index].omit_reason = Some(reason)).is_some()
    };
    let mut session = match Session::start(&script, seed) {
        Ok(session) => session,
        Err(error) => return omit(error.line, "it isn't valid in a script"),
    };
    while !session.run_lines(4_096) {
        session.take_trace();
    }
    for output in session.outputs().iter().filter(|output| matches!(output.said, CommandResult::Failed(_))) {
        omit(output.at.line, "it fails when the session is replayed");
    }
    session.stopped().is_some_and(|error| omit(error.line, "it's rejected when the session is replayed"))
}
