//! Explains why some configs have no effect in the simulator.
//!
//! These configs are still validated and stored, and a user who sets one gets a notice. A test checks that the table in
//! `docs/reference/differences.md` matches the reasons here.

/// A family of configs that have no effect for the same reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct UnsimulatedFamily {
    /// A complete sentence.
    reason: &'static str,
    /// Config names. A leading or trailing `*` is a wildcard.
    names: &'static [&'static str],
}

const TIERED_STORAGE: UnsimulatedFamily = UnsimulatedFamily {
    reason: "There is no tiered storage yet.",
    names: &["remote.*", "log.local.*", "local.retention.*"],
};
const STREAMS_GROUPS: UnsimulatedFamily =
    UnsimulatedFamily { reason: "There are no Kafka Streams groups yet.", names: &["group.streams.*", "streams.*"] };

/// Order matters: the first entry that matches a config wins.
const UNSIMULATED: &[UnsimulatedFamily] = &[
    UnsimulatedFamily {
        reason: "Logins are configured at broker startup: use `--set` on the `cluster` line.",
        names: &["sasl.enabled.mechanisms", "*.sasl.jaas.config"],
    },
    UnsimulatedFamily {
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
    UnsimulatedFamily {
        reason: "There are no connection limits yet.",
        names: &["max.connection*", "connection_creation_rate"],
    },
    UnsimulatedFamily {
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
    UnsimulatedFamily {
        reason: "The simulator can't load Java classes.",
        names: &["*.class.name", "*.class", "metric.reporters", "kafka.metrics.reporters"],
    },
    UnsimulatedFamily {
        reason: "The page collects its own metrics.",
        names: &["metrics.*", "kafka.metrics.*", "telemetry.*", "controller.performance.*"],
    },
    UnsimulatedFamily {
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
    UnsimulatedFamily {
        reason: "A simulated broker keeps trying to register, instead of exiting.",
        names: &["initial.broker.registration.timeout.ms"],
    },
    UnsimulatedFamily {
        reason: "The metadata log is a single file that starts at the latest snapshot.",
        names: &["metadata.log.*", "metadata.max.retention.*", "internal.metadata.*"],
    },
];

/// Returns the reason that a config has no effect, or `None` if it simply isn't implemented yet.
pub fn unsimulated_reason(name: &str) -> Option<&'static str> {
    find_reason(UNSIMULATED, name)
}

/// Like [`unsimulated_reason`], but only for a config that belongs to a whole Kafka feature that isn't simulated.
pub fn missing_feature(name: &str) -> Option<&'static str> {
    find_reason(&[TIERED_STORAGE, STREAMS_GROUPS], name)
}

fn find_reason(families: &[UnsimulatedFamily], name: &str) -> Option<&'static str> {
    families.iter().find(|it| it.names.iter().any(|pattern| matches_pattern(pattern, name))).map(|it| it.reason)
}

fn matches_pattern(pattern: &str, name: &str) -> bool {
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
        BrokerConfigKey, ConfigKey, broker_configs, is_simulated_broker_config, is_simulated_topic_config,
        topic_configs,
    };
    use super::*;

    const DOCUMENT: &str = include_str!("../../../../../docs/reference/differences.md");

    /// Returns the unimplemented configs that don't belong to any family.
    fn configs_without_family() -> Vec<&'static str> {
        let broker_names = broker_configs().iter().map(|BrokerConfigKey { name, .. }| *name);
        let topic_names = topic_configs().iter().map(|ConfigKey { name, .. }| *name);
        let unsimulated = broker_names.filter(|name| !is_simulated_broker_config(name));
        let mut names: Vec<&str> =
            unsimulated.chain(topic_names.filter(|name| !is_simulated_topic_config(name))).collect();
        names.retain(|name| unsimulated_reason(name).is_none());
        names.sort_unstable();
        names.dedup();
        names
    }

    #[test]
    fn the_docs_list_every_config_that_has_no_effect() {
        let as_code_list = |names: &[&str]| names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
        let mut table = String::from("| Configs | Why they have no effect |\n|---|---|\n");
        for UnsimulatedFamily { reason, names } in UNSIMULATED {
            table += &format!("| {} | {reason} |\n", as_code_list(names));
        }
        table += &format!("| {} | Their features aren't simulated. |\n", as_code_list(&configs_without_family()));
        assert!(DOCUMENT.contains(&table), "docs/reference/differences.md must have this table:\n\n{table}");
    }

    #[test]
    fn wildcards_match_prefixes_and_suffixes() {
        assert!(unsimulated_reason("ssl.keystore.location").is_some_and(|reason| reason.contains("certificate")));
        assert!(unsimulated_reason("inter.broker.listener.name").is_some_and(|reason| reason.contains("addresses")));
        assert!(unsimulated_reason("log.preallocate").is_some_and(|reason| reason.contains("threads")));
        assert_eq!(unsimulated_reason("log.roll.ms"), None);
    }
}
