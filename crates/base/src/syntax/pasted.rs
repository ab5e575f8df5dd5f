//! Lines as people copy them from a tutorial: with a prompt, a path or a container's name before Kafka's tool, with the
//! quotes and dashes that a web page makes of plain ones, or lines that would first install and start Kafka.
//!
//! Only lines that begin with a Kafka tool are read so. The language's own commands read every character as they always
//! did.

use super::commands::{SHELL_PROGRAMS, tool_named, without_ending};

/// What is said to a line that installs or starts Kafka.
const RUNS_ALREADY: &str =
    "Nothing to do: this cluster is already running. Go on with the next line that calls a Kafka tool.\n";

/// What is said to a line that starts ZooKeeper.
const STARTS_ZOOKEEPER: &str = "Nothing to do: this cluster is already running. It has ZooKeeper if its script begins \
    with `cluster --zookeeper 1`. Otherwise it runs in KRaft mode and needs none.\n";

/// Words that begin a line which fetches, unpacks or starts something.
const SETTING_UP: [&str; 9] = ["tar", "wget", "curl", "unzip", "cd", "brew", "java", "docker", "docker-compose"];

/// Kafka's own programs that set a cluster up.
const STARTING: [&str; 3] = ["kafka-server-start", "kafka-storage", "zookeeper-server-start"];

/// Flags of `docker exec` and `kubectl exec` that have a value of their own.
const WITH_VALUE: [&str; 13] = [
    "-e",
    "--env",
    "--env-file",
    "-u",
    "--user",
    "-w",
    "--workdir",
    "--index",
    "-n",
    "--namespace",
    "-c",
    "--container",
    "--detach-keys",
];

/// How many characters stand before what a line calls: a prompt, and before a Kafka tool also the way to it.
pub fn before_command(line: &str) -> usize {
    let command = without_prompt(line);
    let way = way_to_tool(command).filter(|_| !sets_up(command)).unwrap_or(0);
    line[..line.len() - command.len() + way].chars().count()
}

/// Whether a line calls a Kafka tool, however it gets there.
pub fn calls_tool(line: &str) -> bool {
    way_to_tool(without_prompt(line.trim_start())).is_some()
}

/// A line without the `$ ` of a prompt.
pub fn without_prompt(line: &str) -> &str {
    line.strip_prefix("$ ").unwrap_or(line)
}

/// Whether a line installs or starts Kafka, which nobody needs to do here.
pub fn sets_up(line: &str) -> bool {
    let line = without_prompt(line);
    let words: Vec<&str> = line.split_whitespace().collect();
    let Some(first) = words.first() else { return false };
    if STARTING.contains(&without_ending(file_name(first))) || first.starts_with("KAFKA_CLUSTER_ID=") {
        return true;
    }
    let downloads = *first == "curl" && line.contains("https://") && !line.contains("localhost");
    let is_other = (way_to_tool(line).is_none() || downloads) && SETTING_UP.contains(first);
    let starts_containers = matches!(words[..], ["docker", "compose", "up", ..] | ["docker-compose", "up", ..]);
    let opens_shell = words.contains(&"exec") && matches!(file_name(words[words.len() - 1]), "bash" | "sh");
    is_other
        && (starts_containers
            || opens_shell
            || line.to_lowercase().contains("kafka")
            || matches!(words[..], ["java", "-version"]))
}

/// The answer to a line that [`sets_up`].
pub fn nothing_to_do(line: &str) -> &'static str {
    let first = without_prompt(line).split_whitespace().next().unwrap_or_default();
    if first.contains("zookeeper-server-start") { STARTS_ZOOKEEPER } else { RUNS_ALREADY }
}

/// Why a program of Kafka's is not here, if it is one that a cluster does not need.
pub fn not_here(word: &str) -> Option<&'static str> {
    Some(match without_ending(file_name(word)) {
        "connect-standalone" | "connect-distributed" | "connect-plugin-path" => {
            "Kafka Connect is not started so here: `worker w1` starts a worker, and curl reaches it at localhost:8083"
        }
        "connect-mirror-maker" => "MirrorMaker is not started so here; `help` lists the commands",
        "kafka-streams-application-reset" | "kafka-run-class" => "Java programs do not run here",
        "kafka-server-stop" => "`stop broker 1` stops a broker",
        "zookeeper-server-stop" => "`stop zookeeper 1` stops a ZooKeeper server",
        "zkCli" => "`zookeeper-shell.sh localhost:2181` is the same shell",
        _ => return None,
    })
}

/// The bytes before a tool's bare name; none when the line calls something else.
fn way_to_tool(line: &str) -> Option<usize> {
    let mut words = words(line).peekable();
    words.next_if(|(_, word)| *word == "sudo");
    let is_container = |word: &str| matches!(word, "docker" | "podman" | "docker-compose" | "kubectl");
    if words.next_if(|(_, word)| is_container(word)).is_some() {
        words.next_if(|(_, word)| *word == "compose");
        words.next_if(|(_, word)| *word == "exec")?;
        let mut is_named = false;
        while let Some((_, word)) = words.next_if(|(_, word)| word.starts_with('-') || !is_named) {
            if WITH_VALUE.contains(&word) {
                words.next();
            }
            is_named |= !word.starts_with('-');
        }
    }
    let (at, word) = words.next()?;
    let name = file_name(word);
    tool_named(name).map(|_| at + word.len() - name.len())
}

/// The words between blanks, each with where it begins.
fn words(line: &str) -> impl Iterator<Item = (usize, &str)> {
    line.split_whitespace().map(|word| (word.as_ptr() as usize - line.as_ptr() as usize, word))
}

/// A program's name without its folder.
fn file_name(word: &str) -> &str {
    word.rsplit(['/', '\\']).next().unwrap_or(word)
}

/// A character as it was before a web page made it prettier.
pub fn plain(c: char) -> char {
    match c {
        '“' | '”' | '„' => '"',
        '‘' | '’' => '\'',
        '\u{a0}' => ' ',
        other => other,
    }
}

/// Whether a dash was two before a web page made one of them: `–topic`.
pub fn is_long_dash(c: char) -> bool {
    matches!(c, '–' | '—')
}

/// Whether a line is one for a shell, and not one of our own commands.
pub fn is_for_shell(line: &str) -> bool {
    let first = without_prompt(line.trim_start()).split_whitespace().next().unwrap_or_default();
    calls_tool(line) || SHELL_PROGRAMS.contains(&first) || sets_up(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_is_found_however_a_tutorial_calls_it() {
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
    fn our_own_commands_keep_every_character() {
        for line in ["send p1 value=docker", "crash broker 1", "docker ps", "docker", "", "sudo"] {
            assert_eq!((before_command(line), calls_tool(line)), (0, false), "{line}");
        }
        assert_eq!(before_command("$ status"), 2);
    }

    #[test]
    fn lines_that_start_kafka_are_known() {
        let lines = [
            "$ tar -xzf kafka_2.13-4.1.1.tgz",
            "cd kafka_2.13-4.1.1",
            "KAFKA_CLUSTER_ID=\"$(bin/kafka-storage.sh random-uuid)\"",
            "bin/kafka-storage.sh format --standalone -t $KAFKA_CLUSTER_ID -c config/server.properties",
            "bin/kafka-server-start.sh config/server.properties",
            "docker pull apache/kafka:4.1.1",
            "docker run -p 9092:9092 apache/kafka:4.1.1",
            "docker compose up -d",
            "docker exec --workdir /opt/kafka/bin/ -it broker sh",
            "java -version",
        ];
        for line in lines {
            assert!(sets_up(line), "{line}");
        }
        for line in [
            "cd",
            "docker ps",
            "docker exec kafka kafka-topics.sh --list",
            "kafka-topics.sh --create --topic kafka-storage",
            "status",
            "",
        ] {
            assert!(!sets_up(line), "{line}");
        }
    }
}
