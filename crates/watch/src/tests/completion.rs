//! Tests terminal completion with the real vocabulary.

use crate::queries::{complete, help, vocabulary};
use terrarium_model::scene::{Scene, fixture};
use terrarium_model::terminal::{Completions, is_command, tool_called};

fn scene() -> Scene {
    let mut scene = fixture::scene(&[("orders", 3), ("payments", 1)], &["checkout"], &["bill-1"]);
    fixture::group(&mut scene, "billing", &["bill-1"]);
    scene
}

/// Returns the line with its first completion applied, and all the completions.
fn completed(line: &str) -> (String, Vec<String>) {
    let Completions { from, items } = complete(line, &scene());
    let first = items.first().map(|item| item.text.clone()).unwrap_or_default();
    (format!("{}{first}", &line[..from]), items.into_iter().map(|item| item.text).collect())
}

#[test]
fn completion_offers_existing_commands_and_names() {
    for (line, expected) in [
        ("kafka-top", "kafka-topics.sh"),
        ("bin/kafka-top", "bin/kafka-topics.sh"),
        ("$ ./bin/kafka-consumer-g", "$ ./bin/kafka-consumer-groups.sh"),
        ("sta", "status"),
        ("bin/kafka-topics.sh --des", "bin/kafka-topics.sh --describe"),
        ("kafka-topics.sh --describe --topic o", "kafka-topics.sh --describe --topic orders"),
        ("docker exec -it kafka kafka-topics.sh --topic pay", "docker exec -it kafka kafka-topics.sh --topic payments"),
        ("kafka-consumer-groups.sh --describe --group ", "kafka-consumer-groups.sh --describe --group billing"),
        (
            "kafka-consumer-groups.sh --describe --group billing --me",
            "kafka-consumer-groups.sh --describe --group billing --members",
        ),
        ("kafka-metadata-quorum.sh d", "kafka-metadata-quorum.sh describe"),
        ("kafka-metadata-quorum.sh describe --st", "kafka-metadata-quorum.sh describe --status"),
        (
            "kafka-configs.sh --entity-type brokers --entity-name ",
            "kafka-configs.sh --entity-type brokers --entity-name 1",
        ),
        ("kafka-topics.sh --config min.ins", "kafka-topics.sh --config min.insync.replicas="),
        ("kafka-topics.sh --list && kafka-gr", "kafka-topics.sh --list && kafka-groups.sh"),
        ("crash br", "crash broker"),
        ("crash broker ", "crash broker 1"),
        ("producer p2 --topic ", "producer p2 --topic orders"),
        ("close ", "close checkout"),
        ("show hw", "show hw(orders-0)"),
        ("show slow", "show slowest-ack(checkout)"),
        ("expect requests(", "expect requests(Produce)"),
        ("run until unread", "run until unread(orders-0)"),
        ("show leo(orders-0) - ack", "show leo(orders-0) - acked(checkout)"),
        ("allow ", "allow lost() > 0"),
        ("start a", "start all"),
    ] {
        assert_eq!(completed(line).0, expected, "{line}");
    }
}

#[test]
fn unknown_contexts_have_no_completions() {
    for line in ["", "kafka-topics.sh --partitions ", "kafka-topics.sh --topic orders-nowhere", "nonsense ", "run 10s "]
    {
        assert_eq!(completed(line).1, Vec::<String>::new(), "{line}");
    }
    let flags = completed("kafka-topics.sh --describe --").1;
    assert!(flags.contains(&"--topic".into()) && !flags.contains(&"--describe".into()), "{flags:?}");
}

#[test]
fn every_simulated_tool_has_a_description() {
    let tools: Vec<(String, String)> =
        vocabulary().tools.iter().map(|it| (it.name.clone(), it.about.clone())).collect();
    assert!(tools.len() >= 11, "{tools:?}");
    for (name, about) in &tools {
        assert!(about.len() > 10, "{name}: {about}");
    }
}

#[test]
fn help_fits_one_screen_and_explains_every_name() {
    assert!(help().lines().count() <= 20 && help().lines().all(|line| line.len() <= 80), "{}", help());
    let help_for = |line: &str| vocabulary().help_for(line);
    for command in &vocabulary().commands {
        let text = help_for(&format!("help {}", command.name)).unwrap();
        let examples = text.strip_prefix(&format!("{}: {}\nExamples:\n", command.name, command.about)).expect(&text);
        // These two need a parameter to be declared first.
        let first = examples.lines().nth(usize::from(matches!(&*command.name, "choice" | "experiment"))).unwrap();
        assert!(first.starts_with(&format!("  {}", command.name)), "{text}");
        assert_eq!(help_for(&format!("{} --help", command.name)), Some(text));
        assert!(help_for("help commands").unwrap().contains(&command.about));
    }
    for (line, part) in [
        ("crash broker 1 --help", "crash leader(orders-0)"),
        ("help cut", "--one-way"),
        ("help kafka-topics", "--replication-factor"),
        ("help tools", "kafka-topics.sh"),
        ("help functions", "requests(API[, client])"),
        ("help leader()", "leader(tp): "),
        ("help start", "start(tp[, broker]): "),
        ("help breakpoints", "isr shrinks"),
        ("help crahs", "did you mean `crash`?"),
        ("help zzzzzz", "try `help commands`"),
    ] {
        assert!(help_for(line).unwrap().contains(part), "{line}: {:?}", help_for(line));
    }
    for line in ["kafka-topics.sh --help", "input try --help", "helper", "crash broker 1", ""] {
        assert_eq!(help_for(line), None, "{line}");
    }
}

#[test]
fn tool_input_is_distinguished_from_commands() {
    for line in ["$ status", "bin/kafka-topics.sh --list", "docker exec -it kafka kafka-topics.sh --list"] {
        assert!(is_command(line), "{line}");
    }
    for line in ["docker compose stop kafka-2", "root@broker:/# kafka-topics.sh --list"] {
        assert!(is_command(line), "{line}");
    }
    for line in ["status", "hello", "ask kafka-topics.sh", "docker", "docker is fun", "", "$5"] {
        assert!(!is_command(line), "{line}");
    }
    assert_eq!(tool_called("sudo bin/kafka-console-producer.sh --topic t"), Some("kafka-console-producer"));
}

#[test]
fn completing_arbitrary_text_never_panics() {
    for line in [
        "é",
        "$",
        "kafka-topics.sh --topic é",
        "  ",
        "a\u{a0}b",
        "“",
        "|",
        "kafka-topics.sh|",
        "/",
        "cut broker 1 broker 2 --",
    ] {
        let Completions { from, .. } = complete(line, &scene());
        assert!(line.is_char_boundary(from), "{line}");
    }
}
