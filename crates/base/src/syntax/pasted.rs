//! Handles lines pasted from tutorials.
//!
//! A pasted line may have a prompt, a path, or a container name before the Kafka tool. It may contain a web page's
//! smart quotes and dashes, or try to install and start Kafka.
//!
//! Only shell commands get this treatment. The script language's own commands must keep every character
//! as typed.

use super::commands::{SHELL_PROGRAMS, tool_named, without_extension};

/// The reply to a line that installs or starts Kafka.
const ALREADY_RUNNING_REPLY: &str =
    "Nothing to do: this cluster is already running. Skip ahead to the next Kafka command.\n";

const ZOOKEEPER_START_REPLY: &str = "Nothing to do: this cluster is already running. It uses ZooKeeper if its script starts with `cluster \
 --zookeeper 1`. Otherwise, it runs in KRaft mode and doesn't need ZooKeeper.\n";

/// Kafka's scripts for setting up a cluster.
const SETUP_SCRIPTS: [&str; 3] = ["kafka-server-start", "kafka-storage", "zookeeper-server-start"];

/// Programs that just run the rest of their line.
const WRAPPERS: [&str; 2] = ["sudo", "winpty"];

const CONTAINER_ENGINES: [&str; 6] = ["docker", "docker-compose", "podman", "podman-compose", "kubectl", "oc"];

/// Their long flags that take no value.
const BOOLEAN_FLAGS: &str = "--rm --detach --interactive --tty --stdin --init --privileged --no-deps --no-TTY --no-tty --quiet \
 --service-ports --command --read-only --remove-orphans --compatibility";

/// A call to Docker or a similar program, split into slices of its line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ContainerCall<'a> {
    /// The program, such as `docker`.
    pub engine: &'a str,
    /// Whether it's a Compose command, which names services instead of containers.
    pub is_compose: bool,
    /// The subcommand, such as `stop`. Empty if there is none.
    pub verb: &'a str,
    /// The container of `exec`, or the image of `run`. Empty for other subcommands.
    pub target: &'a str,
    /// The rest of the line. For `exec` and `run`, that's the command to run in the container.
    pub rest: &'a str,
}

/// Returns the number of characters before the command name: the prompt and, for a Kafka tool, any path or `docker
/// exec` prefix.
pub fn before_command(line: &str) -> usize {
    let command = without_prompt(line);
    let tool_start = tool_name_offset(command).filter(|_| !is_setup_command(command)).unwrap_or(0);
    line[..line.len() - command.len() + tool_start].chars().count()
}

/// Returns `true` if the line calls a Kafka tool, directly or through a prefix such as `docker exec`.
pub fn calls_tool(line: &str) -> bool {
    tool_name_offset(without_prompt(line.trim_start())).is_some()
}

/// Strips a leading shell prompt, such as `$ `, `root@broker:/# `, `[appuser@broker ~]$ `, or `PS C:\kafka> `.
pub fn without_prompt(line: &str) -> &str {
    after_prompt(line).map_or(line, str::trim_start)
}

/// Returns the text after the prompt, if there is one. No command starts like any of these prompts.
fn after_prompt(line: &str) -> Option<&str> {
    // Python and Conda put the name of their environment first.
    let line = line.strip_prefix('(').and_then(|rest| rest.split_once(") ")).map_or(line, |(_, rest)| rest);
    if line.starts_with("PS ") || line.get(1..3) == Some(":\\") {
        let (directory, rest) = line.split_once('>')?;
        return (!directory.contains(".bat") && !directory.ends_with(' ')).then_some(rest);
    }
    // Oh My Zsh shows the directory and the state of its repository.
    if let Some(rest) = line.strip_prefix("➜  ") {
        let rest = split_word(rest).1;
        let rest = if rest.starts_with("git:(") { split_word(rest).1 } else { rest };
        return Some(rest.trim_start_matches('✗'));
    }
    // Bitnami's images run as a user without a name.
    let line = line.strip_prefix("I have no ").unwrap_or(line);
    let (first, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    let is_program = first.ends_with(".sh") || tool_named(file_name(first)).is_some();
    let max_prompt_words = match first {
        "$" | "%" | "❯" => return Some(rest),
        _ if is_program || first.contains('=') || first.starts_with(['#', '>']) => return None,
        _ if first.contains(['@', ':', '[']) => 3,
        _ if first.starts_with(['/', '~']) => 2,
        _ if first.starts_with("bash-") || first.starts_with("sh-") => 1,
        _ => return None,
    };
    let prompt_end = line.split_whitespace().take(max_prompt_words).find(|word| word.ends_with(['$', '#', '%']))?;
    Some(&line[prompt_end.as_ptr() as usize - line.as_ptr() as usize + prompt_end.len()..])
}

/// Returns `true` if the line installs or starts Kafka outside a container, which the simulation doesn't need.
pub fn is_setup_command(line: &str) -> bool {
    let (first, rest) = split_word(without_wrapper(without_prompt(line)));
    let mentions_kafka = || rest.to_lowercase().contains("kafka");
    match first {
        "tar" | "unzip" | "cd" | "mkdir" => !rest.is_empty(),
        "git" => rest.starts_with("clone "),
        "wget" => mentions_kafka(),
        "curl" => rest.contains("https://") && !rest.contains("localhost") && mentions_kafka(),
        "brew" => (rest.starts_with("install ") || rest.starts_with("services start ")) && mentions_kafka(),
        "java" => matches!(split_word(rest).0, "-version" | "--version"),
        _ => SETUP_SCRIPTS.contains(&without_extension(file_name(first))) || first.starts_with("KAFKA_CLUSTER_ID="),
    }
}

/// Returns the reply to a line that matches [`is_setup_command`].
pub fn setup_command_reply(line: &str) -> &'static str {
    let first = without_prompt(line).split_whitespace().next().unwrap_or_default();
    if first.contains("zookeeper-server-start") { ZOOKEEPER_START_REPLY } else { ALREADY_RUNNING_REPLY }
}

/// Explains what to do instead, if `word` names a Kafka script that the simulation doesn't provide.
pub fn unsupported_program_hint(word: &str) -> Option<&'static str> {
    Some(match without_extension(file_name(word)) {
        "connect-standalone" | "connect-distributed" | "connect-plugin-path" => {
            "use `worker w1` to start a Kafka Connect worker, which curl can reach at localhost:8083"
        }
        "connect-mirror-maker" => "use `mirror` to start MirrorMaker, or `help` to list the commands",
        "kafka-streams-application-reset" | "kafka-run-class" | "java" => "the simulation doesn't run Java programs",
        "kafka-share-consumer-perf-test" | "kafka-verifiable-share-consumer" => {
            "use kafka-console-share-consumer.sh or `consumer --share`"
        }
        "kcat" | "kafkacat" => "use kafka-console-producer.sh or kafka-console-consumer.sh",
        "sleep" => "expected a number of seconds, such as `sleep 10`",
        "export" => "variables aren't supported, so use literal values",
        "kill" | "pkill" => "use `stop broker 1` to stop a broker, or `crash broker 1` to kill it",
        "brew" | "systemctl" => "use `stop broker 1` and `start broker 1` to stop and start a broker",
        "kafka-server-stop" => "use `stop broker 1` to stop a broker",
        "zookeeper-server-stop" => "use `stop zookeeper 1` to stop a ZooKeeper server",
        "zkCli" => "use `zookeeper-shell.sh localhost:2181`, which is the same shell",
        _ => return None,
    })
}

/// Splits a call to Docker or a similar program. Returns `None` for any other line.
pub fn container_call(line: &str) -> Option<ContainerCall<'_>> {
    let (engine, rest) = split_word(without_wrapper(line));
    if !CONTAINER_ENGINES.contains(&engine) {
        return None;
    }
    let (mut verb, mut rest) = split_word(after_flags(rest));
    let is_compose = verb == "compose" || engine.ends_with("compose");
    if matches!(verb, "compose" | "container") {
        (verb, rest) = split_word(after_flags(rest));
    }
    let mut target = "";
    if matches!(verb, "exec" | "run") {
        (target, rest) = split_word(after_flags(rest));
        // kubectl also takes flags after the pod's name.
        if matches!(engine, "kubectl" | "oc") || rest.starts_with("-- ") {
            rest = after_flags(rest);
        }
    }
    Some(ContainerCall { engine, is_compose, verb, target, rest })
}

/// Skips a container engine's flags and their values, up to and including `--`.
fn after_flags(mut line: &str) -> &str {
    while line.starts_with('-') {
        let (flag, rest) = split_word(line);
        let takes_value = match flag.strip_prefix("--") {
            Some("") => return rest,
            Some(name) => !name.contains('=') && !BOOLEAN_FLAGS.split(' ').any(|switch| switch == flag),
            None => flag.len() == 2 && !flag.ends_with(['d', 'i', 't', 'q', 'P', 'T']),
        };
        line = if takes_value { split_word(rest).1 } else { rest };
    }
    line
}

/// Returns `true` if `word` names a shell.
pub fn is_shell(word: &str) -> bool {
    matches!(file_name(word), "bash" | "sh")
}

/// Returns the byte offset of the tool's bare name, or `None` if the line doesn't call a Kafka tool.
fn tool_name_offset(line: &str) -> Option<usize> {
    let command = match container_call(line) {
        Some(call) if call.target.is_empty() => return None,
        Some(call) => call.rest,
        None => line,
    };
    let (word, rest) = split_word(without_wrapper(command));
    let name = file_name(if is_shell(word) { split_word(rest).0 } else { word });
    tool_named(name).map(|_| name.as_ptr() as usize - line.as_ptr() as usize)
}

/// Strips a leading `sudo` or a similar program.
fn without_wrapper(line: &str) -> &str {
    let (first, rest) = split_word(line);
    if WRAPPERS.contains(&first) { rest } else { line }
}

/// Splits off the first word, with its quotes, and trims the whitespace around it.
fn split_word(line: &str) -> (&str, &str) {
    let (line, mut quote) = (line.trim_start(), None);
    for (at, c) in line.char_indices() {
        match quote {
            None if c.is_whitespace() => return (&line[..at], line[at..].trim_start()),
            None if matches!(c, '"' | '\'') => quote = Some(c),
            Some(open) if open == c => quote = None,
            _ => {}
        }
    }
    line.split_at(line.len())
}

/// Strips the directory from a program's path.
fn file_name(word: &str) -> &str {
    word.rsplit(['/', '\\']).next().unwrap_or(word)
}

/// Converts a smart quote or non-breaking space back to ASCII.
pub fn plain(c: char) -> char {
    match c {
        '“' | '”' | '„' => '"',
        '‘' | '’' => '\'',
        '\u{a0}' => ' ',
        other => other,
    }
}

/// Returns `true` for an en or em dash, which web pages substitute for `--`, as in `–topic`.
pub fn is_long_dash(c: char) -> bool {
    matches!(c, '–' | '—')
}

/// Returns `true` if the line is a shell command rather than a script command.
pub fn is_for_shell(line: &str) -> bool {
    let command = without_prompt(line.trim_start());
    let (first, rest) = split_word(command);
    SHELL_PROGRAMS.contains(&first)
        || first == "sleep" && rest.starts_with(|c: char| c.is_ascii_digit())
        || is_shell(first)
        || container_call(command).is_some()
        || calls_tool(command)
        || is_setup_command(command)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_a_tool_behind_any_tutorial_prefix() {
        let lines = [
            "kafka-topics.sh --list",
            "$ kafka-topics.sh --list",
            "bin/kafka-topics.sh --list",
            "$ ./bin/kafka-topics.sh --list",
            "/opt/kafka/bin/kafka-topics.sh --list",
            r"bin\windows\kafka-topics.bat --list",
            r".\bin\windows\kafka-topics.bat --list",
            "sudo kafka-topics --list",
            "docker exec -it kafka kafka-topics.sh --list",
            "docker exec --interactive --tty broker /opt/kafka/bin/kafka-topics.sh --list",
            "docker exec -e JMX_PORT= -u root broker kafka-topics --list",
            "docker compose exec -T broker kafka-topics --list",
            "docker-compose exec kafka kafka-topics.sh --list",
            "kubectl exec -it kafka-0 -n kafka -- bin/kafka-topics.sh --list",
        ];
        for line in lines {
            let called: String = line.chars().skip(before_command(line)).collect();
            assert!(called.starts_with("kafka-topics") && called.ends_with(" --list"), "{line}: {called}");
            assert!(calls_tool(line), "{line}");
        }
    }

    #[test]
    fn leaves_script_commands_unchanged() {
        for line in ["send p1 value=docker", "crash broker 1", "docker ps", "docker", "", "sudo"] {
            assert_eq!((before_command(line), calls_tool(line)), (0, false), "{line}");
        }
        assert_eq!(before_command("$ status"), 2);
    }

    #[test]
    fn recognizes_lines_that_install_or_start_kafka() {
        let lines = [
            "$ tar -xzf kafka_2.13-4.1.1.tgz",
            "cd kafka_2.13-4.1.1",
            "KAFKA_CLUSTER_ID=\"$(bin/kafka-storage.sh random-uuid)\"",
            "bin/kafka-storage.sh format --standalone -t $KAFKA_CLUSTER_ID -c config/server.properties",
            "bin/kafka-server-start.sh config/server.properties",
            "java -version",
        ];
        for line in lines {
            assert!(is_setup_command(line), "{line}");
        }
        for line in [
            "cd",
            "docker stop kafka",
            "brew services stop kafka",
            "java -jar kafka-app.jar",
            "docker exec kafka kafka-topics.sh --list",
            "kafka-topics.sh --create --topic kafka-storage",
            "status",
            "",
        ] {
            assert!(!is_setup_command(line), "{line}");
        }
    }
}
