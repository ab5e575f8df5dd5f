//! Parses calls to Docker, Compose, and similar programs, which tutorials use to run tools and to stop brokers.

use super::cursor::Word;
use super::error::{Error, Position};
use super::pasted::ContainerCall;
use crate::base::SimDuration;

/// How long `docker stop` waits by default before it kills the process.
const STOP_TIMEOUT: SimDuration = SimDuration::from_secs(10);

const READ_ONLY_SUBCOMMANDS: &str = "ps inspect images ls port stats top events info version config get describe";

/// What a call does in the simulation.
pub(super) enum CallKind {
    /// It runs the rest of its line in a container.
    Exec,
    /// It downloads or prepares something, or opens a shell.
    Prepare,
    /// It starts a new Kafka or ZooKeeper container.
    Launch,
    /// It displays something that isn't simulated. This is the reply.
    Inspect(String),
    /// Prints the logs of containers.
    Logs,
    Lifecycle(Action),
}

/// A change to the state of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Stop,
    /// `docker compose down`, which is like `stop`, with a notice that the data stays.
    Down,
    Kill,
    Restart,
    Pause,
    Unpause,
    Start,
    /// `docker compose up`, which is like `start`, except that it may name services that aren't simulated.
    Up,
}

/// A command such as `docker stop kafka-2`.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Lifecycle {
    pub(super) action: Action,
    /// The containers or services. For Compose, an empty list means all of them.
    pub(super) names: Vec<String>,
    pub(super) is_compose: bool,
    /// How long a graceful shutdown may take.
    pub(super) timeout: SimDuration,
}

/// Classifies a call that starts at `at`.
///
/// # Errors
/// Fails if the call would change something in a way that isn't simulated.
pub(super) fn classify(call: &ContainerCall<'_>, at: Position) -> Result<CallKind, Error> {
    let ContainerCall { engine, is_compose, verb, target, rest } = *call;
    let name = format!("{engine}{} {verb}", if is_compose && !engine.ends_with("compose") { " compose" } else { "" });
    let object = rest.split_whitespace().next().unwrap_or_default();
    let is_read_only = |verb: &str| READ_ONLY_SUBCOMMANDS.split(' ').any(|known| known == verb);
    let is_resource = matches!(verb, "network" | "volume" | "image");
    let advice = match verb {
        "" => return Err(Error::new(at, format!("missing subcommand after `{}`, such as `stop`", name.trim_end()))),
        "exec" | "run" if !rest.is_empty() && !rest.starts_with('-') => return Ok(CallKind::Exec),
        "run" if rest.is_empty() && is_node_image(target) => return Ok(CallKind::Launch),
        "exec" | "run" => "put a Kafka tool or `bash -c` after the container's name",
        "logs" if !matches!(engine, "kubectl" | "oc") => return Ok(CallKind::Logs),
        "logs" => {
            return Ok(CallKind::Inspect(format!(
                "`{name}` isn't simulated. Use `logs NAME`, such as `logs broker 1`.\n"
            )));
        }
        "pull" | "build" | "login" => return Ok(CallKind::Prepare),
        _ if is_resource && matches!(object, "create" | "pull") => return Ok(CallKind::Prepare),
        _ if is_read_only(verb) || (is_resource && is_read_only(object)) => {
            return Ok(CallKind::Inspect(format!(
                "`{name}` isn't simulated. Use `status` to see the cluster's nodes.\n"
            )));
        }
        "stop" => return Ok(CallKind::Lifecycle(Action::Stop)),
        "kill" => return Ok(CallKind::Lifecycle(Action::Kill)),
        "restart" => return Ok(CallKind::Lifecycle(Action::Restart)),
        "pause" => return Ok(CallKind::Lifecycle(Action::Pause)),
        "unpause" => return Ok(CallKind::Lifecycle(Action::Unpause)),
        "start" => return Ok(CallKind::Lifecycle(Action::Start)),
        "up" if is_compose => return Ok(CallKind::Lifecycle(Action::Up)),
        "down" if is_compose => return Ok(CallKind::Lifecycle(Action::Down)),
        "down" | "rm" | "delete" => "use `stop broker 1` to stop a node, and `replace disk broker 1` to erase its data",
        "network" => "use `cut` and `heal` to disconnect and reconnect nodes",
        "scale" => "use `broker 4` to add a broker",
        "cp" => "use `cat > FILE <<END` to create a file",
        _ => "use `help` to list the commands",
    };
    Err(Error::new(at, format!("this `{name}` command isn't simulated: {advice}")))
}

/// Returns `true` if an image runs a broker or a ZooKeeper server, judging by its name.
fn is_node_image(image: &str) -> bool {
    let name = image.rsplit('/').next().unwrap_or(image).to_lowercase();
    let has_any = |words: &str| words.split(' ').any(|word| name.contains(word));
    has_any("kafka zookeeper cp-server confluent-local") && !has_any("-ui cat connect rest manager exporter")
}

impl Lifecycle {
    /// Parses the words after the subcommand.
    pub(super) fn parse(action: Action, is_compose: bool, words: &[Word], at: Position) -> Result<Self, Error> {
        let mut lifecycle = Self { action, names: Vec::new(), is_compose, timeout: STOP_TIMEOUT };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let (flag, attached) = word.split_flag(&["-t", "-s"]);
            let mut value = || attached.or_else(|| words.next().map(|word| &*word.text)).unwrap_or_default();
            match (action, flag) {
                _ if !flag.starts_with('-') => lifecycle.names.push(word.text.clone()),
                (Action::Stop | Action::Down | Action::Restart, "-t" | "--time" | "--timeout") => {
                    let invalid = |_| word.error(format!("invalid `{flag}`: expected a number of seconds, such as 30"));
                    lifecycle.timeout = SimDuration::from_secs(value().parse::<u32>().map_err(invalid)?.into());
                }
                (Action::Kill, "-s" | "--signal") => {
                    if !matches!(value().to_uppercase().trim_start_matches("SIG"), "KILL" | "9") {
                        return Err(word.error("only SIGKILL is simulated: use `docker stop` or `docker pause`"));
                    }
                }
                (Action::Down, "-v" | "--volumes" | "--remove-orphans") => {}
                (Action::Up, "-d" | "--detach" | "--build" | "--no-deps" | "--remove-orphans" | "--wait") => {}
                _ => return Err(word.error(format!("the option `{flag}` isn't simulated"))),
            }
        }
        if lifecycle.names.is_empty() && !is_compose {
            return Err(Error::new(at, "missing container name, such as `kafka-1`"));
        }
        Ok(lifecycle)
    }
}
