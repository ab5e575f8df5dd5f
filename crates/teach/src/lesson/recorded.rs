//! Converts a session into a lesson script that repeats what the user did.
//!
//! A session is a script plus timestamped typed commands, while a lesson is a single script. Typed commands become
//! script lines, and the time between them becomes `run` lines. Read-only commands (`show`, `status`), rejected
//! commands, and the script's notes and expectations are left out.

use crate::base::{SimDuration, SimTime, Sort};
use crate::script::{CommandResult, Continuation, Fault, Line, Origin, Output, Statement, TypedLine};
use crate::session::{Session, SessionExt};
use crate::tools::ToolInput;
use terrarium_model::lesson::{Draft, Field, Phase};
use terrarium_sim::script::only_reads_text;
use terrarium_watch::history::replay_from_start;

/// Where the lesson's phases start, as indexes into [`Recorded::lines`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Marks {
    /// The first command of the act. Everything before it is the setup.
    pub act: usize,
    /// The first command of the task's solution.
    pub task: Option<usize>,
}

/// A session's commands as script lines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recorded {
    /// The commands in order, with `run` lines for the time between them.
    pub lines: Vec<String>,
    /// The default split. The act starts at the last fault that the user typed, or else at the first typed command.
    pub marks: Marks,
}

/// Shorter waits are dropped.
const MIN_WAIT: SimDuration = SimDuration::from_millis(50);

/// The seed that a draft runs with first.
pub(super) const DRAFT_SEED: u64 = 1;

/// A command and when it ran.
struct RecordedCommand {
    at: SimTime,
    /// When the next command could start.
    finished_at: SimTime,
    text: String,
    /// The time in an `at` command.
    scheduled_for: Option<SimTime>,
    is_wait: bool,
    is_typed: bool,
    is_disruptive: bool,
    /// Whether it describes the cluster, which has to come first in a script.
    is_setup: bool,
}

impl Recorded {
    /// Records a session's commands up to its end.
    ///
    /// # Errors
    /// Returns a sentence if a lesson can't reproduce the session.
    pub fn of(session: &Session) -> Result<Self, String> {
        if session.outside().next().is_some() {
            return Err(
                "External clients connected to this session, but a lesson can only use simulated clients.".into()
            );
        }

        // A script waits for each tool and stops at a rejected command, unlike a user. Only a run shows what that
        // changes. Each rerun follows the removal of a line, so this ends.
        let mut recorded = Self::from_commands(session, &recorded_commands(session, false));
        while recorded.repair(session.world().now()) {}
        Ok(recorded)
    }

    /// Records a session including its read-only commands and expectations. External clients are ignored.
    pub fn with_checks(session: &Session) -> Self {
        Self::from_commands(session, &recorded_commands(session, true))
    }

    fn from_commands(session: &Session, commands: &[RecordedCommand]) -> Self {
        let mut recorded = Self::default();
        let (mut now, mut act) = (SimTime::ZERO, None);
        for (n, command) in commands.iter().enumerate() {
            // If the user typed during a wait, keep only the time that actually passed.
            let is_interrupted = commands.get(n + 1).is_some_and(|next| next.is_typed && next.at < command.finished_at);
            if command.is_wait && is_interrupted {
                continue;
            }
            // Add waits only from the first typed command onward. Before that, the script sets its own timing.
            recorded.push_wait(&mut now, if command.is_typed || act.is_some() { command.at } else { SimTime::ZERO });
            if command.is_typed && (act.is_none() || command.is_disruptive) {
                act = Some(recorded.lines.len());
            }
            recorded.lines.push(command.text.clone());
            now = now.max(command.at) + command.finished_at.since(command.at);
        }
        recorded.push_wait(&mut now, session.world().now());
        // If nothing was typed, the act is the script's last command.
        let last = || commands.iter().rposition(|command| !command.is_wait).unwrap_or_default();
        recorded.marks.act = act.unwrap_or_else(last).min(recorded.lines.len());
        recorded
    }

    /// Runs the lines at least until `end`, and rewrites those that fail. Returns `true` if they stopped early.
    fn repair(&mut self, end: SimTime) -> bool {
        let Ok(mut run) = Session::start(&self.lines.join("\n"), DRAFT_SEED) else { return false };
        while !run.run_lines(4_096) {
            run.take_trace();
        }
        run.advance_to(end.max(run.world().now()));

        let failures = run.outputs().iter().filter(|output| matches!(output.said, CommandResult::Failed(_)));
        let mut failed = Vec::from_iter(failures.map(|output| output.at.line).chain(run.stopped().map(|it| it.line)));
        failed.order();
        failed.dedup();

        // Going backward keeps the earlier lines' numbers valid.
        for line in failed.into_iter().rev() {
            let Some(index) = self.index_of(line) else { return false };
            let text = self.lines[index].clone();
            let mut outputs = run.outputs().iter().filter(|it| (it.origin, it.at.line) == (Origin::Script, line));
            let is_rejected = run.stopped().is_some_and(|error| error.line == line);

            let replacement = match (Line::parse(&text).map(|line| line.kind), outputs.find_map(expected_error)) {
                _ if is_rejected => Vec::new(),
                (Ok(Statement::RunUntil { within, .. }), _) => vec![format!("run {within}")],
                (_, Some(expectation)) => vec![text, expectation],
                (_, None) => Vec::new(),
            };
            if index < self.marks.act {
                self.marks.act = self.marks.act + replacement.len() - 1;
            }
            self.lines.splice(index..=index, replacement);
        }
        run.stopped().is_some()
    }

    /// Returns the index of the command that includes a line of the script. Line numbers start at 1.
    fn index_of(&self, line: u32) -> Option<usize> {
        let mut last_line = 0;
        self.lines.iter().position(|text| {
            last_line += text.lines().count() as u32;
            line <= last_line
        })
    }

    /// Adds a `run` line that reaches `until`, rounded up to a tenth of a second, or to a second for long waits.
    fn push_wait(&mut self, now: &mut SimTime, until: SimTime) {
        let span = until.since(*now);
        if span < MIN_WAIT {
            return;
        }
        let unit = if span < SimDuration::from_secs(10) { 100 } else { 1_000 };
        let millis = (span.0 / 1_000).div_ceil(unit) * unit;
        let text = if millis % 1_000 == 0 { format!("run {}s", millis / 1_000) } else { format!("run {millis}ms") };
        self.lines.push(text);
        *now += SimDuration::from_millis(millis);
    }
}

/// Returns a lesson for a session, with blanks for everything that the author still has to write.
///
/// # Errors
/// Returns a sentence if a lesson can't reproduce the session.
pub fn lesson_of(session: &Session, marks: Option<Marks>) -> Result<String, String> {
    let recorded = Recorded::of(session)?;
    let Marks { act, task } = marks.unwrap_or(recorded.marks);
    let phase = |n: usize| match task {
        Some(task) if n >= task => Phase::Task,
        _ if n >= act => Phase::Act,
        _ => Phase::SetUp,
    };
    let mut draft = Draft::default();
    draft.set(Field::Title, session.title().unwrap_or_default());
    draft.set_commands(recorded.lines.into_iter().enumerate().map(|(n, line)| (phase(n), line)).collect());
    draft.set(Field::Stage, &stage_of(session));
    Ok(draft.text())
}

/// Returns the default stage: the first partition's replicas, or the topic if there's only one broker.
fn stage_of(session: &Session) -> String {
    let topics = session.world().topics();
    let first = topics.iter().find(|topic| !terrarium_model::scene::is_system_topic(&topic.name));
    let name = first.map_or("orders", |topic| &topic.name);
    if session.world().brokers().count() > 1 { format!("partition:{name}-0") } else { format!("topic:{name}") }
}

/// Returns all of a session's commands in order. This replays the session, which is the only way to learn when each
/// script line ran.
fn recorded_commands(original: &Session, with_checks: bool) -> Vec<RecordedCommand> {
    let end = original.world().now();
    let mut session = replay_from_start(original);
    let lines = session.parsed_script().lines.clone();
    let source: Vec<&str> = original.source().lines().collect();
    let (mut commands, mut script_index, mut typed_index): (Vec<RecordedCommand>, usize, usize) = (Vec::new(), 0, 0);
    // The script line that's currently running.
    let mut running: Option<usize> = None;

    loop {
        let arrived = session.advance_within(end, 1);
        let now = session.world().now();
        let is_script_over = session.lines_are_over();
        if (session.next_line() > script_index || is_script_over)
            && let Some(n) = running.take()
        {
            commands[n].finished_at = now;
        }
        // The lines that a cancellation skipped never ran.
        let statement = |nth: usize| session.typed_line(nth).map(TypedLine::statement);
        let canceled = (typed_index..session.log().len()).find(|nth| statement(*nth) == Some(&Statement::CancelScript));
        while script_index < canceled.map_or(session.next_line(), |nth| session.log()[nth].script as usize) {
            let line = &lines[script_index];
            // `consumer --count` expands to several lines with one position.
            let is_expanded = [script_index.wrapping_sub(1), script_index + 1]
                .iter()
                .any(|n| lines.get(*n).is_some_and(|it| it.at == line.at));
            script_index += 1;
            // In a lesson, the JSON of a `curl` command has to be on one line.
            let text = match is_expanded || line.text.starts_with("curl") && line.text.contains('\n') {
                true => line.text.lines().map(str::trim).collect::<Vec<_>>().join(" "),
                false => source_text(&source, line.at.line as usize - 1),
            };
            let text = crate::script::with_heredoc(line).filter(|_| !text.contains("<<")).unwrap_or(text);
            // A tutorial's sample output and cleanup steps are skipped, and aren't commands on their own.
            if crate::script::is_omitted(line) {
                continue;
            }
            if let Some(command) = record_command(&line.kind, &text, now, false, with_checks) {
                running = Some(commands.len());
                commands.push(command);
            }
        }
        script_index = session.next_line();
        for line in session.log().iter().skip(typed_index) {
            let kind = statement(typed_index);
            typed_index += 1;
            match kind {
                Some(Statement::CancelScript) => {
                    commands.retain(|command| command.is_typed || command.scheduled_for <= Some(line.at));
                }
                Some(Statement::Input(input)) => append_tool_input(&mut commands, input.clone()),
                Some(kind) => {
                    commands.extend(record_command(kind, &line.line, line.at, true, with_checks).map(|command| {
                        let origin = Origin::Typed(typed_index as u32 - 1);
                        let result = original.outputs().iter().find(|output| output.origin == origin);
                        let finished_at = result.map_or(command.at, |result| result.time);
                        RecordedCommand { finished_at, ..command }
                    }))
                }
                None => {}
            }
        }
        if arrived {
            // Anything that was typed since the script's current line started has interrupted it.
            if let Some(n) = running {
                commands[n].finished_at = end + SimDuration(1);
            }

            // A user can type while the cluster is still starting.
            commands.order_by_key(|command| !command.is_setup);
            return commands;
        }
    }
}

/// Returns the `expect error` line for a tool that failed. It only quotes the first words, which need no escaping.
fn expected_error(output: &Output) -> Option<String> {
    let CommandResult::Tool(tool) = &output.said else { return None };
    let mut phrases = tool.reason().split(|c: char| !c.is_alphabetic() && c != ' ').map(str::trim);
    let phrase = phrases.find(|phrase| !phrase.is_empty()).filter(|_| tool.exit != 0)?;
    Some(format!("expect error \"{phrase}\""))
}

/// Returns a command as written, including its continuation lines.
fn source_text(source: &[&str], at: usize) -> String {
    let (lines, mut command) = (source.get(at..).unwrap_or_default(), Continuation::default());
    let last = lines.iter().position(|line| !command.continues_after(line));
    lines[..last.map_or(lines.len(), |last| last + 1)].join("\n")
}

fn record_command(
    kind: &Statement,
    text: &str,
    at: SimTime,
    is_typed: bool,
    with_checks: bool,
) -> Option<RecordedCommand> {
    let is_wait = match kind {
        Statement::Note(_) | Statement::Front(_) | Statement::Input(_) => return None,
        Statement::Show(_)
        | Statement::Status
        | Statement::Expect(_)
        | Statement::ExpectOutput(_)
        | Statement::ExpectOutputMatches(_)
        | Statement::ExpectError(_)
            if !with_checks =>
        {
            return None;
        }
        _ if !with_checks && only_reads_text(kind) => return None,
        Statement::Run(_) | Statement::RunUntil { .. } => true,
        _ => false,
    };
    let is_disruptive = match kind {
        Statement::Fault(fault) => {
            !matches!(fault, Fault::Start(_) | Fault::StartAll | Fault::Resume(_) | Fault::Heal(_))
        }
        _ => kind.disrupts_containers(),
    };
    let scheduled_for = if let Statement::At { time, .. } = kind { Some(*time) } else { None };
    Some(RecordedCommand {
        at,
        finished_at: at,
        scheduled_for,
        text: text.to_owned(),
        is_wait,
        is_typed,
        is_disruptive,
        is_setup: matches!(kind, Statement::SetUp { .. }),
    })
}

/// Appends input that was typed into a tool to the tool's command, as a here-document.
fn append_tool_input(commands: &mut [RecordedCommand], input: ToolInput) {
    let ToolInput::Line(text) = input else { return };
    let Some(tool) = commands.iter_mut().rfind(|command| command.text.contains("console-producer")) else { return };
    match tool.text.strip_suffix("\nEND") {
        Some(written) => tool.text = format!("{written}\n{text}\nEND"),
        None => tool.text += &format!(" <<END\n{text}\nEND"),
    }
}

#[cfg(test)]
mod tests {
    use super::super::DraftRuns;
    use super::super::parts::Lesson;
    use super::*;
    use crate::base::Rng;
    use terrarium_model::scenarios::SCENARIOS;

    const SCRIPT: &str = "> # A shop\ncluster --brokers 3 --controllers 1 --network teaching\n\
        kafka-topics.sh --create --topic orders --replica-assignment 1:2:3\n\
        producer checkout --topic orders \\\n    --producer-property acks=1\nrun 2s\nexpect lost() = 0\n";

    /// Returns a session with typed lines, each the given number of milliseconds after the previous one.
    fn session(script: &str, typed: &[(u64, &str)]) -> Session {
        let mut session = Session::start(script, 7).expect("a script");
        session.run_lines(u64::MAX);
        for (after, line) in typed {
            session.advance_to(session.world().now() + SimDuration::from_millis(*after));
            // Rejected commands are part of the session too.
            let _ = session.command(line);
        }
        session.advance_to(session.world().now() + SimDuration::from_secs(3));
        session
    }

    #[test]
    fn typed_commands_become_lines_with_waits_between_them() {
        let typed = [
            (1_000, "send checkout key=alice value=tea"),
            (0, "show lost()"),
            (20, "crash broker 9"),
            (3_210, "crash leader(orders-0)"),
            (12_700, "start broker 1"),
        ];
        let recorded = Recorded::of(&session(SCRIPT, &typed)).expect("the session converts to a lesson");
        let expected = [
            "cluster --brokers 3 --controllers 1 --network teaching",
            "kafka-topics.sh --create --topic orders --replica-assignment 1:2:3",
            "producer checkout --topic orders \\\n    --producer-property acks=1",
            "run 2s",
            "run 1s",
            "send checkout key=alice value=tea",
            "run 3300ms",
            "crash leader(orders-0)",
            "run 13s",
            "start broker 1",
        ];
        assert_eq!(recorded.lines[..expected.len()], expected);
        assert_eq!(recorded.lines[recorded.marks.act], "crash leader(orders-0)");
    }

    #[test]
    #[ignore = "CI tier"]
    fn every_scenario_becomes_a_lesson_with_the_same_consumers() {
        for scenario in SCENARIOS.iter().filter(|scenario| scenario.group.is_some()) {
            let session = session(scenario.script, &[]);
            let text = lesson_of(&session, None).expect("the session converts to a lesson");
            let run = Lesson::parse(&text).and_then(|lesson| lesson.run_to_end(7));
            let run = run.unwrap_or_else(|error| panic!("{}: {error}\n{text}", scenario.name)).session;
            assert_eq!(run.world().consumers().count(), session.world().consumers().count(), "{}", scenario.name);
        }
    }

    #[test]
    #[ignore = "CI tier"]
    fn a_scenario_that_was_interrupted_anywhere_becomes_a_lesson_that_runs() {
        const LINES: [&str; 5] = [
            "kafka-leader-election.sh --election-type preferred --all-topic-partitions",
            "kafka-configs.sh --alter --topic orders --add-config min.insync.replicas=3",
            "crash broker 2",
            "start all",
            "cancel script",
        ];
        let mut random = Rng::stream(7, "interrupted scenarios");
        let scenario = SCENARIOS.iter().find(|it| it.name == "leader-crash").expect("the scenario exists");
        for _ in 0..40 {
            let mut session = Session::start(scenario.script, 1).expect("a script");
            session.advance_to(SimTime::ZERO + SimDuration::from_millis(random.below(20_000)));
            for _ in 0..=random.below(3) {
                let _ = session.command(LINES[random.below(5) as usize]);
                let pause = SimDuration::from_millis([0, 30, 2_000][random.below(3) as usize]);
                session.advance_to(session.world().now() + pause);
            }

            let text = lesson_of(&session, None).expect("the session converts to a lesson");
            assert_eq!(DraftRuns::run(&text).err().map(|problem| problem.message), None, "{text}");
        }
    }

    #[test]
    fn a_tool_that_failed_is_expected_to_fail_again() {
        let create = "kafka-topics.sh --create --topic orders";
        let session = session(&format!("{SCRIPT}{create}\nexpect error \"already exists\"\n"), &[(100, create)]);
        let text = lesson_of(&session, None).expect("the session converts to a lesson");
        assert_eq!(text.matches(&format!("{create}\nexpect error ")).count(), 2, "{text}");

        let run = Lesson::parse(&text).and_then(|lesson| lesson.run_to_end(7)).expect("the lesson runs").session;
        assert!(!run.outputs().iter().any(|output| matches!(output.said, CommandResult::Failed(_))), "{text}");
    }

    #[test]
    fn a_tool_that_is_about_to_fail_is_expected_to() {
        let mut session = session(SCRIPT, &[]);
        session.command("kafka-topics.sh --create --topic orders").expect("the tool starts");
        let text = lesson_of(&session, None).expect("the session converts to a lesson");
        assert!(text.contains("--create --topic orders\nexpect error "), "{text}");
    }

    #[test]
    fn console_producer_input_becomes_a_here_document() {
        let typed = [
            (100, "kafka-console-producer.sh --topic orders"),
            (900, "input tea"),
            (900, "input milk"),
            (100, "input --end"),
        ];
        let recorded = Recorded::of(&session(SCRIPT, &typed)).expect("the session converts to a lesson");
        let tool = "kafka-console-producer.sh --topic orders <<END\ntea\nmilk\nEND";
        assert!(recorded.lines.iter().any(|line| line == tool), "{:?}", recorded.lines);
    }

    #[test]
    fn a_command_typed_during_a_wait_splits_it() {
        let mut session =
            Session::start(&SCRIPT.replace("run 2s", "run 10s\nsend checkout value=late"), 7).expect("a script");
        while session.world().now() < SimTime(6_000_000) {
            session.step();
        }
        session.command("send checkout value=early").expect("it exists");
        session.run_lines(u64::MAX);
        let lines = Recorded::of(&session).expect("the session converts to a lesson").lines;
        let index_of = |text: &str| lines.iter().position(|line| line.contains(text)).expect("the command ran");
        assert!(index_of("early") < index_of("late") && !lines.contains(&"run 10s".to_owned()), "{lines:?}");
    }

    #[test]
    #[ignore = "CI tier"]
    fn a_lesson_repeats_the_commands_at_the_same_times() {
        const LINES: [&str; 6] = [
            "send checkout key=alice value=tea",
            "crash broker 2",
            "start all",
            "kafka-topics.sh --create --topic parcels --partitions 2",
            "cut broker 1 broker 3",
            "heal",
        ];
        let mut random = Rng::stream(7, "recorded sessions");
        for _ in 0..12 {
            let typed: Vec<(u64, &str)> =
                (0..=random.below(6)).map(|_| (random.below(9_000), LINES[random.below(6) as usize])).collect();
            let session = session(SCRIPT, &typed);
            let text = lesson_of(&session, None).expect("the session converts to a lesson");
            let lesson = Lesson::parse(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
            let run = lesson.run_to_end(7).expect("it runs").session;
            let (original_end, replayed_end) = (session.world().now(), run.world().now());
            let apart = if original_end > replayed_end {
                original_end.since(replayed_end)
            } else {
                replayed_end.since(original_end)
            };
            assert!(apart < SimDuration::from_secs(2), "{original_end} {replayed_end}\n{text}");
            assert_eq!(run.world().producer("checkout").map(|it| it.acked()), {
                session.world().producer("checkout").map(|it| it.acked())
            });
        }
    }
}
