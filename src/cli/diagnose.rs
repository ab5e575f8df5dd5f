//! `terrarium sick`: diagnose and fix an incident at an interactive prompt.

use super::sh::Shell;
use super::{Console, Status};
use crate::explore::IncidentCase;
use crate::session::Session;
use terrarium_model::terminal::tool_called;
use terrarium_watch::queries::help;
use terrarium_watch::queries::vocabulary;

const DIAGNOSE_HELP: &str = "\
Investigate with Kafka's tools, such as `kafka-topics.sh --describe`. Type `help` to list them, or `run 10s` to wait.
Type `logs NAME` to see a client's errors, `logs broker 1` for a broker's log, or `metrics` for the metrics.
Type `answer N` to name the cause, `case` to reread the incident, `give up` to see the cause, or `exit` to quit.
";

const FIX_HELP: &str = "\
Now fix it. You can use any command from here on, such as `status` or `start broker 1`. Type `help` for more.
Type `check` to test your fix, `repair` to see a solution, or `script` to see how the cluster was set up.
";

/// The user's progress on an incident.
struct IncidentProgress {
    case: IncidentCase,
    /// The number of times the user has run a tool, `logs`, or `metrics`.
    commands: u32,
    knows_cause: bool,
}

pub(super) fn run(seed: Option<u64>, console: &mut Console<'_>) -> Status {
    let case = IncidentCase::new(seed.unwrap_or_else(random_seed));
    let mut session = Session::start(&case.script, case.seed).expect("an incident's script is valid");
    session.run_lines(u64::MAX);
    let mut progress = IncidentProgress { case, commands: 0, knows_cause: false };
    console.out(&format!("{}\n{DIAGNOSE_HELP}", progress.question()));
    match Shell::new(session, console).map(|shell| progress.run(shell)) {
        Ok(()) => Status::Good,
        Err(message) => console.reject(&message),
    }
}

/// Picks a different seed each time, short enough to share.
#[expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the clock only picks the seed, which is printed"
)]
pub(super) fn random_seed() -> u64 {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    (now.as_millis() % 10_000) as u64
}

impl IncidentProgress {
    fn run(&mut self, mut shell: Shell<'_, '_>) {
        while let Some(text) = shell.next_command() {
            let output = match (&text.split_whitespace().collect::<Vec<_>>()[..], self.knows_cause) {
                ([], _) => continue,
                (["exit" | "quit"], _) => return,
                (["case"], _) => self.question(),
                (["help"], false) => {
                    format!("{}\n{DIAGNOSE_HELP}", vocabulary().help_for("help tools").unwrap_or_default())
                }
                (["help"], true) => format!("{}\n{FIX_HELP}", help()),
                (["answer", rest @ ..], false) => self.answer(&rest.concat()),
                ([number], false) if number.parse::<usize>().is_ok() => self.answer(number),
                (["give", "up"], _) | (["answer", ..], true) => self.reveal(),
                (["check" | "repair" | "script"], false) => {
                    "Name the cause first with `answer N`, or type `give up`.\n".into()
                }
                (["check"], true) => self.case.check(shell.session.world()).sentence + "\n",
                (["repair"], true) => format!("One way to fix it:\n  {}\n", self.case.repair.join("\n  ")),
                (["script"], true) => self.case.script.clone(),
                _ => match vocabulary().help_for(&text) {
                    Some(help) => help,
                    None => {
                        self.run_command(&text, &mut shell);
                        continue;
                    }
                },
            };
            shell.console.out(&output);
        }
    }

    fn run_command(&mut self, text: &str, shell: &mut Shell<'_, '_>) {
        match IncidentCase::allows(text) {
            Err(reason) if !self.knows_cause => shell.console.err(&format!("{reason}\n")),
            _ => {
                let is_lookup = matches!(text.split_whitespace().next(), Some("logs" | "metrics"));
                self.commands += u32::from((is_lookup || tool_called(text).is_some()) && !text.contains("--help"));
                shell.run_command(text);
            }
        }
    }

    fn question(&self) -> String {
        let IncidentCase { seed, complaint, setting, causes, .. } = &self.case;
        let causes: String = causes.iter().zip(1..).map(|(cause, n)| format!("  {n}  {cause}\n")).collect();
        format!(
            "Incident {seed}. A customer calls:\n  “{complaint}”\n{setting}\n\nWhat's causing the problem?\n{causes}",
        )
    }

    fn answer(&mut self, number: &str) -> String {
        let choice = number.parse::<usize>().unwrap_or(0).wrapping_sub(1);
        let verdict = self.case.verdict(choice, self.commands);
        format!("{}\n{}", verdict.sentence, if verdict.is_right { self.reveal() } else { String::new() })
    }

    fn reveal(&mut self) -> String {
        self.knows_cause = true;
        let IncidentCase { causes, cause, explanation, par, .. } = &self.case;
        let evidence: String = par.iter().map(|clue| format!("  {}\n", clue.line)).collect();
        format!("{}.\n{explanation}\nTo see the evidence, run:\n{evidence}\n{FIX_HELP}", causes[*cause])
    }
}
