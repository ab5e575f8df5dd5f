//! Defines the commands, their options, and their help. The manual's reference and the shell completions come from here.

use super::arguments::DEFAULT_LISTEN;
use crate::base::SimTime;
use crate::explore::FaultKind;
use clap::builder::styling::{AnsiColor, Style, Styles};
use clap::builder::{OsStringValueParser, TypedValueParser as _};
use clap::{Arg, ArgAction, Command, ValueHint, value_parser};
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::path::PathBuf;
use terrarium_model::link::Format;

const HEADING: Style = AnsiColor::Green.on_default().bold();
const LITERAL: Style = AnsiColor::Cyan.on_default().bold();

/// Longer lines are hard to read, however wide the terminal is.
pub(super) const MAX_WIDTH: usize = 100;

const OVERVIEW_END: &str = "\
Examples:
  terrarium serve --open           Take the course, or play in the sandbox
  terrarium why outage.terra       See where a failover's time went
  terrarium gateway --open         Connect your own clients, and watch them
  terrarium help experiment        Read about one command

Exit status:
  0  success
  1  an expectation failed, a guarantee was broken, or `check` or `explore` found a problem
  2  invalid script or command line
  3  internal error";

/// Returns the whole command line.
pub(super) fn terrarium() -> Command {
    let groups = [
        ("Run a simulation", vec![run(), check(), why(), sh(), explore()]),
        ("Watch and learn", vec![serve(), open(), lesson(), incident(), sick()]),
        ("Ask about your own cluster", vec![experiment(), compare(), risk(), explain()]),
        ("Test your own clients", vec![gateway(), tool(), export()]),
        ("Other commands", vec![completions(), help()]),
    ];

    // Clap lists every command under one heading, so the template has its own list.
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, commands) in &groups {
        let _ = writeln!(template, "\n{HEADING}{heading}:{HEADING:#}");
        for command in commands {
            let (name, about) = (command.get_name(), command.get_about().expect("every command is described"));
            let _ = writeln!(template, "  {LITERAL}{name:<12}{LITERAL:#} {about}");
        }
    }
    let _ = write!(template, "\n{HEADING}Options:{HEADING:#}\n{{options}}{{after-help}}");

    Command::new("terrarium")
        .about("Kafka Terrarium: a simulated Apache Kafka cluster that runs the same way every time.")
        .version(env!("CARGO_PKG_VERSION"))
        .styles(Styles::styled().header(HEADING).usage(HEADING).literal(LITERAL))
        .max_term_width(MAX_WIDTH)
        .help_template(template)
        .after_help(with_headings(OVERVIEW_END))
        .no_binary_name(true)
        .bin_name("terrarium")
        .args_override_self(true)
        .arg_required_else_help(true)
        .subcommand_required(true)
        .disable_help_subcommand(true)
        .subcommands(groups.into_iter().flat_map(|(_, commands)| commands))
        .subcommand(explain_failure())
}

/// Returns a command. `summary` is its line in the overview, and `details` follow its options.
fn command(name: &'static str, summary: &'static str, details: &str) -> Command {
    Command::new(name).about(summary).after_help(with_headings(details))
}

/// Styles the lines such as `Examples:` like clap's own headings.
fn with_headings(text: &str) -> String {
    let is_heading = |line: &str| matches!(line, "Examples:" | "Exit status:");
    let lines =
        text.lines().map(|line| if is_heading(line) { format!("{HEADING}{line}{HEADING:#}") } else { line.into() });
    Vec::from_iter(lines).join("\n")
}

fn switch(name: &'static str, help: &'static str) -> Arg {
    Arg::new(name).long(name).help(help).action(ArgAction::SetTrue)
}

/// Returns an option with a value. The next word is always that value, even if it starts with a dash.
fn option(name: &'static str, value: &'static str, help: &'static str) -> Arg {
    Arg::new(name).long(name).value_name(value).help(help).allow_hyphen_values(true)
}

fn repeatable(argument: Arg) -> Arg {
    argument.action(ArgAction::Append)
}

fn path(argument: Arg) -> Arg {
    argument.value_parser(OsStringValueParser::new().map(PathBuf::from)).value_hint(ValueHint::AnyPath)
}

fn file(help: &'static str) -> Arg {
    path(Arg::new("file").value_name("FILE").help(help))
}

fn number(name: &'static str, help: &'static str) -> Arg {
    option(name, "N", help).value_parser(|text: &str| text.parse::<u64>().map_err(|_| "expected a whole number"))
}

fn seed() -> Arg {
    number("seed", "The random seed (default: 1)")
}

fn json() -> Arg {
    switch("json", "Print JSON instead of text")
}

fn until() -> Arg {
    let parse = |text: &str| text.parse().map(|span| SimTime::ZERO + span).map_err(|it| format!("expected {it}"));
    option("until", "TIME", "Run until this simulated time, such as 90s, whether the script is longer or shorter")
        .value_parser(parse)
}

fn port(help: &'static str) -> Arg {
    let parse = |text: &str| text.parse::<u16>().map_err(|_| "expected a number from 0 (any free port) to 65535");
    option("port", "N", help).value_parser(parse)
}

/// Returns an option whose value is `localhost` or an IP address, with a port.
fn address(name: &'static str, help: &'static str) -> Arg {
    option(name, "ADDRESS", help).value_parser(|text: &str| {
        let numeric = text.strip_prefix("localhost:").map_or(text.to_owned(), |port| format!("127.0.0.1:{port}"));
        numeric
            .parse::<SocketAddr>()
            .map_err(|_| format!("expected an IP address and a port, such as {DEFAULT_LISTEN}"))
    })
}

fn pair(name: &'static str, value: &'static str, help: &'static str) -> Arg {
    let parse = |text: &str| {
        text.split_once('=').map(|(key, value)| (key.to_owned(), value.to_owned())).ok_or("expected KEY=VALUE")
    };
    repeatable(option(name, value, help)).value_parser(parse)
}

fn client() -> Arg {
    repeatable(path(option("client", "FILE", "Check a client's properties against the cluster (repeatable)")))
}

fn wire() -> Arg {
    path(option("wire", "OUT", "Write every protocol message to this file, one JSON object per line"))
}

fn run_arguments() -> [Arg; 8] {
    [
        file(
            "A script, a saved session, a link from the page's Share button, or - for stdin. A Compose file, a \
             .properties file, or the output of `kafka-topics.sh --describe` runs the cluster that it describes",
        )
        .required(true),
        seed(),
        until(),
        repeatable(option("show", "EXPRESSION", "Print a final value, such as 'leader(orders-0)' (repeatable)")),
        client(),
        path(option("trace", "OUT", "Write every trace event to this file, one JSON object per line")),
        wire(),
        json(),
    ]
}

fn run() -> Command {
    let details = "\
The last two lines summarize the run. The same script and seed always produce the same trace. If acknowledged records \
were lost, an earlier line gives the count and the cause (`lost` and `losses` in the JSON).

A saved session is replayed up to the point where it was saved. If its history has changed in this version, the line \
before the summary says when it first differs.

Examples:
  terrarium run failover.terra --seed 7
  terrarium run docker-compose.yml --client producer.properties";
    command("run", "Run a script, and print each command's output", details).args(run_arguments())
}

fn check() -> Command {
    let details = "\
After the run, this reads every partition from the beginning, and checks what the clients sent and read, as Jepsen \
does. It looks for lost values, duplicates, out-of-order reads, and dependency cycles. It also fails if an imported \
partition is still offline or below min.insync.replicas.

Examples:
  terrarium check failover.terra";
    command("check", "Run a script, and check for lost, duplicate, and reordered records", details)
        .args(run_arguments())
}

fn why() -> Command {
    let details = "\
For each stall, this prints the commands that caused it, where the time went, and the setting that controls each wait. \
It also reports lost records, duplicates, and whatever is idle at the end.

Examples:
  terrarium why outage.terra
  terrarium why session.save --until 25s";
    let file = file("Anything that `run` takes, including - for stdin").required(true);
    command("why", "Run a script, and explain every stall", details).args([file, seed(), until(), json()])
}

fn sh() -> Command {
    let details = "\
Type Kafka's tools just as they appear in a tutorial. Simulated time passes while commands run, and `run 10s` advances \
it further. `break when leader changes` makes `run` stop at that event. Type `help` for more.

Ctrl+D ends a console producer's input, and Ctrl+C stops a tool. To quit, type `exit` or press Ctrl+D at the prompt.

Examples:
  terrarium sh
  terrarium sh failover.terra";
    let file = file("A script to run first (default: a cluster with three brokers)");
    command("sh", "Open a prompt for script commands and Kafka's tools", details).args([file, seed()])
}

fn explore() -> Command {
    let details = "\
With a file, this searches for the fewest and mildest faults that make the `--never` condition true, and prints the \
shortest script that reproduces it. Press Ctrl+C to stop early and see the result so far.

Without a file, it generates a random cluster, workload, and faults from each seed, and checks that the guarantees hold \
and the cluster recovers. It prints each failure with a script that reproduces it.

Examples:
  terrarium explore --never 'lost() > 0' shop.terra
  terrarium explore --never 'duplicates(billing) > 0' shop.terra --faults crash,cut
  terrarium explore --seeds 100

Exit status:
  0  nothing was found
  1  a failure was found
  2  the search can't run";
    let kinds = |names: &str| {
        let kind = |name: &str| FaultKind::ALL.into_iter().find(|kind| kind.name() == name.trim());
        let known = FaultKind::ALL.map(FaultKind::name).join(", ");
        let kinds: Option<Vec<FaultKind>> = names.split(',').map(kind).collect();
        kinds.ok_or(format!("unknown kind of fault: expected some of {known}"))
    };

    command("explore", "Search for the faults that break a guarantee", details)
        .arg(file("A saved session, a link to one, or a script with a cluster, topics, and clients"))
        .next_help_heading("With a file")
        .args([
            repeatable(option("never", "CONDITION", "What must never be true, or the ID of a guarantee")),
            option("faults", "KINDS", "Any of stop,slow,crash,client,pause,cut,power-loss,disk (default: all)")
                .value_parser(kinds),
            number("max-faults", "The maximum number of faults in a try, from 1 to 8 (default: 3)"),
            number("tries", "The maximum number of tries (default: 1000)"),
            number("seed", "The first of the four seeds to try (default: 1)"),
        ])
        .next_help_heading("Without a file")
        .args([
            number("seeds", "The number of seeds to run (default: 1)"),
            number("from", "The first seed (default: 1)"),
            switch("verbose", "Print a line for every seed"),
            switch("script", "Print every seed's script"),
        ])
}

fn serve() -> Command {
    let details = "\
The page is built into the binary, so it works offline.

Examples:
  terrarium serve --open
  terrarium serve --lan";
    let lan = "Also serve the page, and nothing else, to the local network, and print its QR code. ADDRESS is one of \
               this machine's IP addresses (default: the one on its main network)";
    command("serve", "Serve the web page on this machine", details).args([
        switch("open", "Open the page in your browser"),
        port("The port to listen on, or 0 for any free port (default: 8080)"),
        Arg::new("lan").long("lan").value_name("ADDRESS").help(lan).num_args(0..=1).default_missing_value(""),
    ])
}

fn open() -> Command {
    let details = "\
This listens on 127.0.0.1, and serves only the page and that file, until you press Ctrl+C. A failed test's recording \
opens at the failure.

Examples:
  terrarium open test_orders.save
  terrarium open docker-compose.yml";
    command("open", "Show a recording, a script, a lesson, an incident, or an import in your browser", details).args([
        file("A .save, .terra, .lesson, or .incident file, or anything else that `run` takes").required(true),
        port("The port to listen on (default: any free port)"),
        switch("no-browser", "Only print the link"),
    ])
}

fn lesson() -> Command {
    let details = "\
`list` prints the course, and `show` runs a lesson and prints it as text. `check` reports a lesson's errors: on each \
seed, exactly one prediction must be right.

Examples:
  terrarium lesson list
  terrarium lesson show 1.1
  terrarium lesson check my.lesson";
    command("lesson", "List, show, or check lessons", details).args([
        Arg::new("action").value_name("ACTION").value_parser(["list", "show", "check"]).required(true),
        path(Arg::new("what").value_name("FILE|ID").help("A lesson file, or a lesson's ID, such as 1.1")),
        switch("all", "Check every lesson in the course"),
        number("seeds", "The number of seeds to check (default: 20)"),
        number("seed", "The random seed for `show` (default: 1)"),
        json(),
    ])
}

fn incident() -> Command {
    let details = "\
`check` proves that the alert fires, that waiting doesn't clear it, that the clues are visible, that the fix works, that \
each wrong fix has its stated cost, and that the replay's steps happen. It exits with 1 if any of that isn't true.

Examples:
  terrarium incident list
  terrarium incident play 2
  terrarium incident check my.incident";
    command("incident", "List, play, or check On call incidents", details).args([
        Arg::new("action").value_name("ACTION").value_parser(["list", "play", "check"]).required(true),
        Arg::new("what").value_name("FILE|ID").value_hint(ValueHint::FilePath).help("An incident's file or its ID"),
        switch("all", "Check every incident").conflicts_with("what"),
        number("seed", "Use only this seed, which picks the names, the sizes, and where the fault hits"),
        option("seeds", "N", "Check seeds 1 to N (default: 20)")
            .value_parser(value_parser!(NonZeroU64))
            .conflicts_with("seed"),
        json(),
    ])
}

fn sick() -> Command {
    let details = "\
The cluster has one hidden fault, and a customer has complained. Find the cause with Kafka's tools, in as few commands \
as you can, and name it with `answer N`. Then fix the cluster, and verify it with `check`.

Examples:
  terrarium sick --seed 12";
    let seed = number("seed", "The incident's number (default: a different one each time)");
    command("sick", "Diagnose a random quiz incident", details).arg(seed)
}

pub(super) fn experiment() -> Command {
    let details = "\
This runs every variant with several seeds, on all cores. It prints a finding, and each metric's median and range. The \
exit status is 1 if an expectation fails in any run, so you can gate a config change in CI.

Examples:
  terrarium experiment list
  terrarium experiment rolling-deploy --help
  terrarium experiment rolling-deploy --set restart=25s --set surge=25%";
    command("experiment", "Compare settings over many runs", details).args([
        path(Arg::new("what").value_name("NAME|FILE").required(true))
            .help("A built-in question, a script, a link from the Experiments page, or - for stdin"),
        pair("set", "KEY=VALUE", "Set a parameter, and stop varying it (repeatable)"),
        pair("vary", "KEY=A,B", "Try these values instead of the experiment's own variants (at most twice)"),
        number("seeds", "The number of runs for each variant, from 1 to 100 (default: 3, or the script's)"),
        repeatable(option("expect", "CONDITION", "Require a result, such as 'metric(peak-lag) < 2000' (repeatable)")),
        path(option("csv", "OUT", "Write every run's totals and time series to this file")),
        json(),
        switch("script", "Print the script, and don't run it"),
    ])
}

fn compare() -> Command {
    let details = "\
The protocols are classic eager, classic cooperative, the consumer protocol (KIP-848), and static membership. All use a \
6 s session timeout and a 2 s heartbeat interval. For each partition, this shows which consumers read it, how long it \
had no consumer, and how many records were processed twice.

Examples:
  terrarium compare dies
  terrarium compare joins --members 5 --partitions 12";
    let change = Arg::new("change").value_name("CHANGE").help("What a member does").required(true);
    command("compare", "Compare the rebalance protocols on one change to a group", details).args([
        change.value_parser(["joins", "leaves", "restarts", "dies"]),
        option("members", "N", "The number of members before the change (default: 3)")
            .value_parser(value_parser!(u32).range(1..=50)),
        option("partitions", "N", "The number of partitions (default: 6)")
            .value_parser(value_parser!(u32).range(1..=200)),
        seed(),
        json(),
    ])
}

fn risk() -> Command {
    let details = "\
The answer is based on the current ISRs. To check the controller quorum, add the output of `kafka-metadata-quorum.sh \
describe --replication` to the file. To see the affected groups, add the output of `kafka-consumer-groups.sh --describe \
--all-groups`.

Examples:
  terrarium risk prod.txt --rack a=1,4,7 --rack b=2,5,8 --rack c=3,6,9
  terrarium risk prod.txt --stop 4";
    let stop = "Check one broker or rack: exit with 0 if it's safe, 1 if it isn't, or 2 if the output is too incomplete \
                to say. For a rack whose name is a number, use `--stop rack=1`";
    command("risk", "List what would break if a broker or a rack stopped now", details).args([
        file("The output of `kafka-topics.sh --describe` or `kcat -L`, or - for stdin").required(true),
        repeatable(option("rack", "NAME=IDS", "A rack or zone, and its brokers (repeatable)")),
        repeatable(option("stop", "ID|RACK", stop)),
        json(),
        switch(
            "script",
            "Print a script for `terrarium sh` with this cluster and its racks, ending with the --stop outage, if any",
        ),
    ])
}

fn explain() -> Command {
    let details = "\
Causes come before their effects. The exit status is 0 whatever the log says, or 2 if it can't be read.

Examples:
  terrarium explain app.log
  docker logs billing 2>&1 | terrarium explain -";
    let file = file("A log of up to 100 MB, or - for stdin").required(true);
    command("explain", "Explain the Kafka messages in a client's or a broker's log", details).args([file, json()])
}

fn gateway() -> Command {
    let details = r#"The script runs first, in simulated time. The gateway then prints its addresses on stdout, and the cluster continues in real time:
  {"ready":{"bootstrap":"127.0.0.1:9092","control":"127.0.0.1:40123","brokers":[...]}}
That line also has the URLs of any schema registry and Connect workers, and any warnings about an imported file.

Send script commands to the control port or to stdin, one per line. Each gets one line of JSON in response. For example, `run 9s` skips ahead nine seconds. To stop the gateway, use `quit`, Ctrl+C, or SIGTERM. Its last line on stdout is {"stopped":{...}}.

Examples:
  terrarium gateway --open
  terrarium gateway shop.terra --listen 127.0.0.1:0 --record run.save

Exit status:
  0  success
  1  an expectation failed or a guarantee was broken
  2  invalid script or command line, or a port is in use
  3  internal error"#;
    command("gateway", "Serve a simulated cluster on TCP ports, for any Kafka client or tool", details).args([
        file(
            "A script, or - for stdin (default: three brokers and three controllers). A Compose or .properties file \
             runs the cluster that it describes, on its host ports unless you use --listen",
        ),
        switch(
            "open",
            "Watch the cluster and your clients in a browser. Without FILE, the cluster has a topic named orders, and \
             keeps about 16 MiB per partition",
        ),
        switch("live", "Like --open, but only print the link"),
        client(),
        address(
            "listen",
            "The first broker's address (default: 127.0.0.1:9092). The other brokers use the next ports, unless \
             the script has `broker N --port P`. Port 0 picks any free ports",
        ),
        option(
            "advertised-host",
            "NAME",
            "The host name to advertise, unless the script has `broker N --host NAME` (default: the --listen address)",
        ),
        address("control", "The control port's address (default: a free port on 127.0.0.1)"),
        seed(),
        wire(),
        path(option("record", "OUT", "Save the session to this file on exit, for `terrarium open` or `terrarium run`")),
        path(option(
            "tools",
            "DIR",
            "Write kafka-topics.sh and Kafka's other scripts to this directory, to run without Java",
        )),
        switch("until-eof", "Exit when stdin closes, so that the gateway doesn't outlive its parent process"),
        switch("quiet", "Don't log events to stderr"),
    ])
}

fn tool() -> Command {
    let details = "\
The scripts from `terrarium gateway --tools DIR` call this. Files named in the arguments are read locally and sent to \
the gateway, and so is a console producer's stdin.

Examples:
  terrarium tool --control 127.0.0.1:40123 kafka-topics.sh --list

Exit status:
  0  the tool succeeded
  1  the tool failed
  2  the gateway is unreachable or rejected the command";
    let words = Arg::new("words").value_name("TOOL").help("The tool and its arguments").required(true);
    command("tool", "Run one of Kafka's tools against a gateway's cluster", details).args([
        address("control", "The gateway's control port, from the first line that it prints on stdout").required(true),
        words.num_args(1..).trailing_var_arg(true),
    ])
}

fn export() -> Command {
    let details = "\
`docker` writes a Compose file for the Apache Kafka image, and a shell script of Kafka commands. The other formats \
write a script for `terrarium gateway`, and a test that injects the session's faults. Anything that can't be exported is kept as \
a comment.

Examples:
  terrarium export session.save --as python --to tests";
    let formats = Format::ALL.map(|format| format.name().to_lowercase());
    command("export", "Turn a session into a test, or into a Compose file for real Kafka", details).args([
        file("A script, a saved session, or a link").required(true),
        option("as", "FORMAT", "What to write (default: docker)").value_parser(formats).ignore_case(true),
        path(option(
            "to",
            "DIR",
            "The output directory (default: the current one). Existing files are never overwritten",
        )),
        seed(),
    ])
}

fn completions() -> Command {
    let details = "\
Examples:
  terrarium completions bash > ~/.local/share/bash-completion/completions/terrarium
  terrarium completions zsh > ~/.zfunc/_terrarium
  terrarium completions fish > ~/.config/fish/completions/terrarium.fish
  terrarium completions powershell >> $PROFILE";
    let shell = Arg::new("shell").value_name("SHELL").value_parser(value_parser!(clap_complete::Shell));
    command("completions", "Print a shell's completion script", details).arg(shell.required(true))
}

fn help() -> Command {
    let topic = Arg::new("command").value_name("COMMAND").num_args(0..);
    command("help", "Print this overview, or a command's help", "Examples:\n  terrarium help run").arg(topic)
}

/// The Python package calls this when a test fails.
fn explain_failure() -> Command {
    let summary = "Mark a recording with a failed test's message from stdin, and print its episodes";
    Command::new("explain-failure").about(summary).hide(true).arg(file("The recording").required(true))
}
