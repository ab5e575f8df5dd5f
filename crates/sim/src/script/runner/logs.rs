//! Prints the logs of processes.

use super::containers::node_named;
use crate::base::HostId;
use crate::script::format_utc;
use crate::script::logs::{LogsCommand, LogsRequest};
use crate::script::shell_utilities::MAX_TEXT_BYTES;
use crate::sim::{World, logs};
use crate::tools::ToolOutput;

impl LogsRequest {
    /// Returns the lines as standard output. Notes about them go to standard error, so that pipes don't see them.
    pub(super) fn print(&self, world: &World, is_shown: bool) -> Result<ToolOutput, String> {
        let hosts = self.hosts(world)?;
        let has_names = !self.hides_names && (self.command == LogsCommand::Compose || hosts.len() > 1);
        let width = hosts.iter().map(|host| logs::name(world, *host).len()).max().unwrap_or(0).min(40);
        let mut entries = logs::entries(world, &hosts, self.tail);
        entries.retain(|entry| {
            let age = world.now().since(entry.at);
            self.since.is_none_or(|since| age <= since) && self.until.is_none_or(|until| age >= until)
        });
        let mut output = ToolOutput::default();
        for entry in entries {
            if output.stdout.len() > MAX_TEXT_BYTES {
                return Err(format!("cannot print more than {} MiB of logs: use `--tail 100`", MAX_TEXT_BYTES >> 20));
            }
            for line in entry.text().lines() {
                if has_names {
                    output.stdout += &format!("{:width$} | ", logs::name(world, entry.host));
                }
                if self.has_timestamps {
                    output.stdout += &(format_utc(entry.wall_clock_ms) + " ");
                }
                output.stdout.extend([line, "\n"]);
            }
        }
        let dropped = logs::dropped_by(world, &hosts);
        if dropped > 0 {
            output.stderr += &format!("A log keeps only its latest lines. Older lines dropped: {dropped}.\n");
        }
        if self.follows {
            output.stderr += "`--follow` isn't simulated. Run the command again to see new lines.\n";
        }
        output.stderr += match is_shown {
            _ if logs::is_disabled(world) => "Logging is off in experiments.\n",
            true if output.stdout.is_empty() => "No lines to show. The simulation logs a selection of Kafka's lines.\n",
            true => "The simulation logs a selection of Kafka's lines.\n",
            false => "",
        };
        Ok(output)
    }

    fn hosts(&self, world: &World) -> Result<Vec<HostId>, String> {
        let mut hosts = logs::hosts(world);
        if self.names.is_empty() && self.command == LogsCommand::Docker {
            return Err("missing container name, such as `kafka-1`".into());
        }
        let mut named = Vec::new();
        let mut words = &self.names[..];
        while let Some(first) = words.first() {
            // A name can be two words, such as `broker 2`.
            let pair = words.get(..2).and_then(|pair| logs::find(world, &pair.join(" ")));
            match pair.or_else(|| logs::find(world, first)).or_else(|| self.container(world, first)) {
                Some(host) if hosts.contains(&host) => named.push(host),
                Some(host) => {
                    return Err(format!(
                        "{} has no simulated log: only brokers, controllers, producers, consumers, and copiers do",
                        world.host_name(host)
                    ));
                }
                // Tutorials have a single container with one of these names.
                None if self.command != LogsCommand::Script && matches!(&**first, "kafka" | "broker") => {
                    named.extend(world.brokers().map(|(host, _)| host));
                }
                None => {
                    let name = words.join(" ");
                    return Err(format!("unknown process `{name}`: use `status` to list the nodes and clients"));
                }
            }
            words = &words[1 + usize::from(pair.is_some())..];
        }
        hosts.retain(|host| self.names.is_empty() || named.contains(host));
        Ok(hosts)
    }

    fn container(&self, world: &World, name: &str) -> Option<HostId> {
        node_named(world, name).filter(|_| self.command != LogsCommand::Script || self.names.len() == 1)
    }
}
