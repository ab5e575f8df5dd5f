//! Tests what all the commands share: the parser, the help, the colors, and `terrarium open`.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a process is started, files are its input")]

use crate::cli::{terrarium, terrarium_with, test_dir};
use kafka_terrarium::cli::{Call, parse};
use kafka_terrarium::session::Session;
use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Command, Stdio};
use terrarium_sim::session::failure_message;

const FAILOVER: &str = "kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer checkout --topic orders --rate 5/s
run 5s
crash broker 1
run 15s
";

/// Each line has a command line's words, and what release f9808fe9 made of them.
#[test]
fn every_released_command_line_parses_as_it_did() {
    let mut changed = Vec::new();
    for line in include_str!("../released/command-lines.txt").lines() {
        let (words, expected) = line.split_once(" => ").unwrap();
        let words: Vec<String> = serde_json::from_str(words).unwrap();
        let found = match parse(words.into_iter().map(Into::into)) {
            Ok(Call::Print(_)) => "prints".into(),
            Ok(call) => format!("{call:?}"),
            Err(_) => "rejected".into(),
        };
        if found != expected {
            changed.push(format!("{line}\n  is now {found}"));
        }
    }
    assert!(changed.is_empty(), "{}", changed.join("\n"));
}

#[test]
fn without_a_command_it_prints_the_help_and_exits_with_2() {
    let (bare, help) = (terrarium(&[], ""), terrarium(&["--help"], ""));
    assert_eq!((bare.status, &bare.err), (2, &help.out));
    assert!(help.out.contains("Run a simulation:\n  run          Run a script"), "{}", help.out);
}

#[test]
fn a_typo_gets_a_suggestion() {
    for (arguments, suggestion) in
        [(&["experimnt"][..], "'experiment'"), (&["rnu"], "'run'"), (&["why", "-", "--untl", "5s"], "'--until'")]
    {
        let result = terrarium(arguments, "");
        assert!(result.status == 2 && result.err.contains(suggestion), "{}", result.err);
    }
}

#[test]
fn each_shell_gets_completions() {
    for shell in ["bash", "zsh", "fish", "powershell"] {
        let script = terrarium(&["completions", shell], "").out;
        assert!(script.contains("gateway") && script.contains("advertised-host"), "{shell}");
    }
}

#[test]
fn experiments_list_their_parameters_and_take_units() {
    assert!(terrarium(&["experiment", "list"], "").out.contains("rolling-deploy"));
    let help = terrarium(&["experiment", "rolling-deploy", "--help"], "").out;
    assert!(help.contains("\n  restart ") && help.contains("(default: 25%)"), "{help}");

    let script = |restart: &str, surge: &str| {
        let (restart, surge) = (format!("restart={restart}"), format!("surge={surge}"));
        let result = terrarium(&["experiment", "rolling-deploy", "--script", "--set", &restart, "--set", &surge], "");
        assert_eq!(result.status, 0, "{}", result.err);
        result.out
    };
    assert_eq!(script("25s", "50%"), script("25", "50"));
    assert_eq!(script("1m", "50%"), script("60", "50"));
    assert_ne!(script("25s", "50%"), script("1m", "50%"));
}

#[test]
fn colors_follow_the_environment_and_never_reach_a_pipe() {
    let forced = [("CLICOLOR_FORCE", "1")];
    let failing = "cluster --brokers 1\nexpect time() = 0s\n";
    assert!(terrarium_with(&forced, &["run", "-"], failing).out.contains("\x1b[31mseed 1"));
    assert!(terrarium_with(&forced, &["run", "-"], "cluster --brokers 1\n").out.contains("\x1b[32mseed 1"));
    assert!(terrarium_with(&forced, &["run", "missing"], "").err.contains("\x1b[31m"));
    assert!(terrarium_with(&forced, &["why", "-"], FAILOVER).out.contains("\x1b[33m███"));
    assert!(!terrarium_with(&forced, &["why", "-", "--json"], FAILOVER).out.contains('\x1b'));

    for environment in [&[][..], &[("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")]] {
        for arguments in [&["run", "-"][..], &["why", "-"], &["--help"], &["fly"]] {
            let result = terrarium_with(environment, arguments, FAILOVER);
            assert!(!(result.out + &result.err).contains('\x1b'), "{environment:?} {arguments:?}");
        }
    }
}

#[test]
fn open_rejects_an_unreadable_file_before_it_listens() {
    let folder = test_dir("open-errors");
    for (name, contents, problem) in [
        ("cut.save", "KTERRASV", "cut.save: "),
        ("typo.terra", "\nstatsu\n", "typo.terra:2:1: unknown command `statsu`"),
        ("wrong.lesson", "statsu\n", "wrong.lesson:"),
        ("empty.terra", "", "is empty"),
    ] {
        fs::write(folder.join(name), contents).unwrap();
        let result = terrarium(&["open", folder.join(name).to_str().unwrap(), "--no-browser"], "");
        assert_eq!((result.status, &*result.out), (2, ""), "{name}");
        assert!(result.err.contains(problem), "{}", result.err);
    }
    assert!(terrarium(&["open", "missing.save"], "").err.contains("cannot read missing.save"));
}

#[test]
fn open_serves_only_the_page_and_its_file() {
    let (page, folder) = (test_dir("open-page"), test_dir("open-files"));
    fs::write(page.join("index.html"), "the page").unwrap();
    fs::write(folder.join("my outage.terra"), FAILOVER).unwrap();
    fs::write(folder.join("other.terra"), FAILOVER).unwrap();

    let mut child = Command::new(env!("CARGO_BIN_EXE_terrarium"))
        .args(["open", "my outage.terra", "--no-browser"])
        .current_dir(&folder)
        .env("TERRARIUM_PAGE", &page)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    let responses = line.split(' ').find_map(|word| word.strip_prefix("http://127.0.0.1:")).map(|link| {
        let (port, file) = link.split_once("/?sandbox#file=").unwrap_or_default();
        let sibling = file.replace("my-outage", "other");
        ["/".into(), format!("/file/{file}"), format!("/file/{sibling}"), "/other.terra".into()].map(|path| {
            let mut stream = TcpStream::connect(format!("127.0.0.1:{port}")).ok()?;
            let mut response = String::new();
            stream.write_all(format!("GET {path} HTTP/1.1\r\n\r\n").as_bytes()).ok()?;
            stream.read_to_string(&mut response).ok().map(|_| response)
        })
    });
    child.kill().unwrap();
    child.wait().unwrap();

    let [page, file, sibling, other] = responses.expect("a loopback link").map(Option::unwrap);
    assert!(page.ends_with("the page") && file.ends_with(FAILOVER), "{page}\n{file}");
    assert!(sibling.starts_with("HTTP/1.1 404") && other.starts_with("HTTP/1.1 404"));
}

#[test]
fn a_failed_test_gets_its_episodes_and_its_recording_keeps_the_message() {
    let mut session = Session::start(FAILOVER, 1).unwrap();
    while !session.run_lines(1_000) {}
    let file = test_dir("failed-test").join("test.save");
    fs::write(&file, session.to_save()).unwrap();

    let text = terrarium(&["explain-failure", file.to_str().unwrap()], "test_orders: 3 != 4").out;
    let [episode, wait, detail] = Vec::from_iter(text.lines())[..] else { panic!("{text}") };
    assert!(episode.contains("after `crash broker 1`: checkout couldn't write"), "{episode}");
    assert!(wait.contains("broker.session.timeout.ms"), "{wait}");
    assert!(detail.contains("replace a crashed leader"), "{detail}");

    let recording = fs::read(&file).unwrap();
    assert_eq!(failure_message(&recording).as_deref(), Some("test_orders: 3 != 4"));
    assert_eq!(Session::from_save(&recording).unwrap().world().trace_hash(), session.world().trace_hash());
}

#[test]
fn a_condition_can_count_members() {
    let script = "kafka-topics.sh --create --topic orders --partitions 2
consumer a --topic orders --group billing
consumer b --topic orders --group billing
run until members(billing) = 2 within 20s
close b
run until 2 > members(billing) within 20s
expect members(billing) = 1 and members(billing) = {a}
";
    let result = terrarium(&["run", "-"], script);
    assert_eq!((result.status, &*result.err), (0, ""));
}
