//! Explains why some configs have no effect in the simulator.
//!
//! These configs are still validated and stored, and a user who sets one gets a notice. A test checks that the table in
//! `docs/reference/differences.md` matches the reasons here.

/// A family of configs that have no effect for the same reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Unbuilt {
    /// A complete sentence.
    reason: &'static str,
    /// Config names. A leading or trailing `*` is a wildcard.
    names: &'static [&'static str],
}

const TIERED_STORAGE: Unbuilt =
    Unbuilt { reason: "There is no tiered storage yet.", names: &["remote.*", "log.local.*", "local.retention.*"] };
const STREAMS_GROUPS: Unbuilt =
    Unbuilt { reason: "There are no Kafka Streams groups yet.", names: &["group.streams.*", "streams.*"] };

/// Order matters: the first entry that matches a config wins.
const UNBUILT: &[Unbuilt] = &[
    Unbuilt {
        reason: "Logins are configured at broker startup: use `--set` on the `cluster` line.",
        names: &["sasl.enabled.mechanisms", "*.sasl.jaas.config"],
    },
    Unbuilt {
        reason: "Only PLAIN and SCRAM logins are simulated, without certificates, tickets, tokens, or expiration.",
        names: &[
            "sasl.*",
            "ssl.*",
            "security.*",
            "delegation.token.*",
            "listener.security.protocol.map",
            "principal.builder.class",
            "connections.max.reauth.ms",
        ],
    },
    TIERED_STORAGE,
    STREAMS_GROUPS,
    Unbuilt { reason: "There are no connection limits yet.", names: &["max.connection*", "connection_creation_rate"] },
    Unbuilt {
        reason: "A simulated broker has no threads, buffers, or sockets to tune.",
        names: &[
            "*.threads",
            "*.threads.per.data.dir",
            "num.replica.fetchers",
            "*.buffer.size",
            "*.buffer.bytes",
            "*.buffer.load.factor",
            "*.purge.interval.requests",
            "queued.max.*",
            "socket.*",
            "*preallocate",
            "log.cleaner.io.*",
            "request_percentage",
        ],
    },
    Unbuilt {
        reason: "The simulator can't load Java classes.",
        names: &["*.class.name", "*.class", "metric.reporters", "kafka.metrics.reporters"],
    },
    Unbuilt {
        reason: "The page collects its own metrics.",
        names: &["metrics.*", "kafka.metrics.*", "telemetry.*", "controller.performance.*"],
    },
    Unbuilt {
        reason: "The simulator assigns nodes and addresses: see the `cluster` line.",
        names: &[
            "listeners",
            "advertised.listeners",
            "broker.id",
            "node.id",
            "process.roles",
            "controller.quorum.bootstrap.servers",
            "controller.quorum.voters",
            "*listener.name*",
            "early.start.listeners",
        ],
    },
    Unbuilt {
        reason: "A simulated broker keeps trying to register, instead of exiting.",
        names: &["initial.broker.registration.timeout.ms"],
    },
    Unbuilt {
        reason: "The metadata log is a single file that starts at the latest snapshot.",
        names: &["metadata.log.*", "metadata.max.retention.*", "internal.metadata.*"],
    },
];

/// Returns the reason that a config has no effect, or `None` if it simply isn't implemented yet.
pub fn why_unbuilt(name: &str) -> Option<&'static str> {
    reason_in(UNBUILT, name)
}

/// Like [`why_unbuilt`], but only for a config that belongs to a whole Kafka feature that isn't simulated.
pub fn missing_feature(name: &str) -> Option<&'static str> {
    reason_in(&[TIERED_STORAGE, STREAMS_GROUPS], name)
}

fn reason_in(families: &[Unbuilt], name: &str) -> Option<&'static str> {
    families.iter().find(|it| it.names.iter().any(|pattern| fits(pattern, name))).map(|it| it.reason)
}

fn fits(pattern: &str, name: &str) -> bool {
    match (pattern.strip_prefix('*'), pattern.strip_suffix('*')) {
        (Some(_), Some(_)) => name.contains(pattern.trim_matches('*')),
        (Some(end), None) => name.ends_with(end),
        (None, Some(start)) => name.starts_with(start),
        (None, None) => name == pattern,
    }
}

#[cfg(test)]
mod tests {
    use super::super::{
        BrokerConfigKey, ConfigKey, broker_configs, is_built_for_brokers, is_built_for_topics, topic_configs,
    };
    use super::*;

    const DOCUMENT: &str = include_str!("../../../../../docs/reference/differences.md");

    /// Returns the unimplemented configs that don't belong to any family.
    fn others() -> Vec<&'static str> {
        let of_brokers = broker_configs().iter().map(|BrokerConfigKey { name, .. }| *name);
        let of_topics = topic_configs().iter().map(|ConfigKey { name, .. }| *name);
        let unbuilt = of_brokers.filter(|name| !is_built_for_brokers(name));
        let mut names: Vec<&str> = unbuilt.chain(of_topics.filter(|name| !is_built_for_topics(name))).collect();
        names.retain(|name| why_unbuilt(name).is_none());
        names.sort_unstable();
        names.dedup();
        names
    }

    #[test]
    fn the_docs_list_every_config_that_has_no_effect() {
        let in_code = |names: &[&str]| names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
        let mut table = String::from("| Configs | Why they have no effect |\n|---|---|\n");
        for Unbuilt { reason, names } in UNBUILT {
            table += &format!("| {} | {reason} |\n", in_code(names));
        }
        table += &format!("| {} | Their features aren't simulated. |\n", in_code(&others()));
        assert!(DOCUMENT.contains(&table), "docs/reference/differences.md must have this table:\n\n{table}");
    }

    #[test]
    fn wildcards_match_prefixes_and_suffixes() {
        assert!(why_unbuilt("ssl.keystore.location").is_some_and(|reason| reason.contains("certificate")));
        assert!(why_unbuilt("inter.broker.listener.name").is_some_and(|reason| reason.contains("addresses")));
        assert!(why_unbuilt("log.preallocate").is_some_and(|reason| reason.contains("threads")));
        assert_eq!(why_unbuilt("log.roll.ms"), None);
    }
}
