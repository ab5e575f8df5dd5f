//! The commands that simulate an operator's other tools, such as `kubectl` and `iostat`.

use super::run::Run;
use crate::base::format::format_stopwatch;
use crate::base::reports::Unit;
use crate::base::{HostId, SimDuration};
use crate::sim::deployments::{Instance, instances, status_since};
use crate::sim::{World, monitoring};
use terrarium_model::forms::Owner;
use terrarium_watch::queries::{effective_setting, settings, vocabulary};

pub(super) const UNAVAILABLE: &str =
    "cannot use that on call: only a simulator could do it. Type `help` to see what you can use";

pub(super) const ONLY_SETTINGS: &str =
    "cannot change an application's code or traffic: use `--command-property` to change its Kafka settings";

pub(super) const HELP: &str = "\
Inspect
  ps                        every process, and its restarts
  config [NAME]             the Kafka settings of the applications
  logs [NAME] | grep WARN   a process's log, or all logs
  metrics                   the metrics of each broker, group, and producer
  disks                     the state and latency of each broker's disk
  ping                      the round-trip time to each broker
  help tools                Kafka's tools, such as kafka-topics.sh
Change
  restart group|consumer|producer NAME [--command-property KEY=VALUE]
  rollback group|consumer|producer NAME
  scale group NAME COUNT
  close NAME                stops one client
  start|stop|restart|crash broker|controller ID
  repair disk broker ID     frees up or fixes a volume, and keeps its data
  replace disk broker ID    gives a stopped broker an empty volume
Wait
  run 30s
A consumer that exits is restarted after 10 seconds. A client gets 30 seconds to close, and is then killed.
";

/// Returns the output of one of these commands, or `None` if the line is something else.
pub(super) fn output(run: &Run, line: &str) -> Option<String> {
    let world = run.world();
    Some(match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["help" | "--help"] | ["help", "commands" | "functions" | "ps" | "config" | "disks" | "ping"] => HELP.into(),
        ["ps" | "disks" | "ping" | "config", ..] if line.contains(['|', ';', '&', '>']) => {
            "cannot combine this command with others: run it on its own\n".into()
        }
        ["ps", ..] | ["docker", "ps", ..] | ["docker", "compose", "ps", ..] | ["kubectl", "get", "pods", ..] => {
            processes(world)
        }
        ["start" | "stop", "group" | "consumer" | "producer", ..] => {
            "To stop clients, use `scale group NAME 0` or `close NAME`. To start them, use `scale` or `restart`.\n"
                .into()
        }
        ["restart" | "rollback", name] if !name.starts_with('-') => {
            "expected a kind and a name, such as `producer shop`, `group billing`, or `broker 1`\n".into()
        }
        ["config"] => configs(world, None),
        ["config", .., name] => configs(world, Some(name)),
        ["disks" | "df" | "iostat", ..] => disks(run),
        ["ping", ..] => ping(run),
        _ => return vocabulary().help_for(line),
    })
}

/// Aligns rows whose cells are separated by tabs.
fn table(rows: &[String]) -> String {
    let width = |column| rows.iter().filter_map(|row| row.split('\t').nth(column)).map(str::len).max().unwrap_or(0);
    let line = |row: &String| {
        let cells = row.split('\t').enumerate().map(|(column, cell)| format!("{cell:0$}  ", width(column)));
        format!("{}\n", cells.collect::<String>().trim_end())
    };
    rows.iter().map(line).collect()
}

fn processes(world: &World) -> String {
    let age = |host| format_stopwatch((world.now().since(status_since(world, host)).0 / 1_000_000) as u32);
    let mut rows = vec!["PROCESS\tSTATUS\tFOR\tRESTARTS".to_owned()];
    for (host, _) in world.servers() {
        let status = if world.is_running(host) { "Running" } else { "Down" };
        rows.push(format!("{}\t{status}\t{}\t-", world.host_name(host), age(host)));
    }
    for Instance { host, is_stopped, restarts, closing_since, .. } in instances(world) {
        let status = match (world.is_running(host), is_stopped) {
            _ if closing_since.is_some() => "Stopping",
            (true, _) => "Running",
            (false, true) => "Stopped",
            (false, false) => "Exited",
        };
        rows.push(format!("{}\t{status}\t{}\t{restarts}", world.host_name(host), age(host)));
    }
    table(&rows)
}

fn owner(instance: &Instance) -> Owner {
    let name = instance.name.as_str().into();
    if instance.is_producer { Owner::Producer(name) } else { Owner::Consumer(name) }
}

fn configs(world: &World, wanted: Option<&str>) -> String {
    let mut blocks: Vec<(String, String)> = Vec::new();
    for instance in instances(world)
        .filter(|instance| wanted.is_none_or(|name| instance.name == name || instance.group.as_deref() == wanted))
    {
        let client_settings = settings(world, &owner(&instance)).own;
        // The other flags describe the application's code.
        let visible = client_settings.iter().filter(|(key, _)| !key.starts_with("--") || &***key == "--topic");
        let text = visible.map(|(key, value)| format!("  {}={value}\n", key.trim_start_matches('-'))).collect();
        match blocks.last_mut().filter(|block| block.1 == text) {
            Some(block) => block.0 += &format!(", {}", instance.name),
            None => blocks.push((world.host_name(instance.host).into(), text)),
        }
    }
    if blocks.is_empty() {
        return "unknown application: `ps` lists them. For a broker or a topic, use kafka-configs.sh\n".into();
    }
    let text: String = blocks.iter().map(|(names, text)| format!("{names}\n{text}")).collect();
    text + "Everything else has the Java client's default.\n"
}

/// Lists the applications' Kafka settings that a command has removed and added.
pub(super) fn config_changes(before: &World, after: &World) -> String {
    let mut changes = String::new();
    for client in instances(before) {
        let [old, new] = [before, after].map(|world| configs(world, Some(&client.name)));
        for (sign, text, other) in [('-', &old, &new), ('+', &new, &old)] {
            for line in text.lines().filter(|line| line.contains('=') && other.lines().all(|it| it != *line)) {
                let mut change = format!("\n{sign}{line}");
                if let Some(key) = line.split_inclusive('=').next().filter(|key| !new.contains(key)) {
                    change += &match effective_setting(after, &owner(&client), key.trim_matches([' ', '='])) {
                        Some(value) => format!("\n+{key}{value} (the default)"),
                        None => " (the default applies now)".into(),
                    };
                }
                if !changes.contains(&change) {
                    changes += &change;
                }
            }
        }
    }
    changes
}

fn disks(run: &Run) -> String {
    let world = run.world();
    let mut rows = vec!["HOST\tVOLUME\tSTATE\tLATENCY".to_owned()];
    for (host, _) in world.brokers() {
        for dir in world.log_dirs(host) {
            let state = match dir.trouble() {
                _ if !run.has_machine(host) => "no response",
                Some("filling") => "almost full",
                other => other.unwrap_or("ok"),
            };
            let latency = (run.has_machine(host) && !dir.failed)
                .then(|| Unit::Time.format(monitoring::disk_latency(world, host).0));
            rows.push(format!("{}\t{}\t{state}\t{}", world.host_name(host), dir.path, latency.unwrap_or_default()));
        }
    }
    table(&rows)
}

fn ping(run: &Run) -> String {
    let world = run.world();
    let one_way = |from: HostId, to: HostId| -> Option<SimDuration> {
        let link = world.unusual_links().find(|link| (link.from, link.to) == (from, to));
        let is_up = run.has_machine(from) && !link.is_some_and(|link| link.cut);
        is_up.then(|| link.and_then(|link| link.latency).unwrap_or(world.spec().network.typical_hop()))
    };
    let row = |first: &str, cell: &dyn Fn(HostId) -> String| {
        world.brokers().fold(first.to_owned(), |row, (to, _)| format!("{row}\t{}", cell(to)))
    };
    let mut rows = vec![row("FROM", &|to| world.host_name(to).to_uppercase())];
    let clients = instances(world).filter(|it| !it.is_stopped).map(|it| it.host);
    for from in world.servers().map(|(host, _)| host).chain(clients) {
        rows.push(row(world.host_name(from), &|to| match one_way(from, to).zip(one_way(to, from)) {
            _ if from == to => "-".into(),
            Some((there, back)) => Unit::Time.format((there + back).0),
            None => "timeout".into(),
        }));
    }
    table(&rows)
}
