//! Kafka's images, and how each makes a broker's configs of its container's environment.
//!
//! They all turn `KAFKA_NUM_PARTITIONS` into `num.partitions`. They differ in what is there before: Bitnami's and
//! wurstmeister's change the file that comes with Kafka, which is made for one broker. Confluent's begins with nothing, and
//! so does Apache's as soon as one config is given.

use super::node::{Node, Setting};
use super::{Report, listed};

/// Whose image it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Image {
    Apache,
    Confluent,
    /// `confluent-local`, which is set up as one node.
    ConfluentLocal,
    Bitnami,
    Wurstmeister,
}

/// How the names of variables begin, behind `KAFKA_`, that are for Java or for an image's own scripts.
const NO_CONFIGS: &str = "HEAP_ OPTS JMX_ JVM_ GC_ LOG4J_ TOOLS_LOG4J VERSION HOME DEBUG KRAFT_ ENABLE_KRAFT CLUSTER_ID \
    CREATE_TOPICS REST_ SSL_KEYSTORE_FILENAME SSL_TRUSTSTORE_FILENAME SSL_KEY_CREDENTIALS SSL_KEYSTORE_CREDENTIALS \
    SSL_TRUSTSTORE_CREDENTIALS";

/// The variables that Bitnami's image also takes without `CFG_`.
const BITNAMI_ALIASES: &str = "ADVERTISED_LISTENERS BROKER_ID NODE_ID CONTROLLER_QUORUM_VOTERS PROCESS_ROLES \
    DEFAULT_REPLICATION_FACTOR DELETE_TOPIC_ENABLE INTER_BROKER_LISTENER_NAME LISTENERS LISTENER_SECURITY_PROTOCOL_MAP \
    LOG_DIRS LOG_FLUSH_INTERVAL_MESSAGES LOG_FLUSH_INTERVAL_MS LOG_MESSAGE_FORMAT_VERSION LOG_RETENTION_BYTES \
    LOG_RETENTION_HOURS LOG_SEGMENT_BYTES MESSAGE_MAX_BYTES NUM_IO_THREADS NUM_NETWORK_THREADS NUM_PARTITIONS \
    NUM_RECOVERY_THREADS_PER_DATA_DIR OFFSETS_TOPIC_REPLICATION_FACTOR SOCKET_RECEIVE_BUFFER_BYTES \
    SOCKET_REQUEST_MAX_BYTES SOCKET_SEND_BUFFER_BYTES SSL_ENDPOINT_IDENTIFICATION_ALGORITHM \
    TRANSACTION_STATE_LOG_MIN_ISR TRANSACTION_STATE_LOG_REPLICATION_FACTOR ZOOKEEPER_CONNECT \
    ZOOKEEPER_CONNECTION_TIMEOUT_MS";

/// What the file that comes with Kafka sets to 1.
pub(super) const FOR_ONE_BROKER: [&str; 3] =
    ["offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr"];

/// Whether an environment says where a Kafka node listens.
pub(super) fn configures_listeners(environment: &[Setting]) -> bool {
    let is_it =
        |name: &str| matches!(name, "LISTENERS" | "ADVERTISED_LISTENERS" | "ADVERTISED_HOST_NAME" | "PROCESS_ROLES");
    let names = environment.iter().filter_map(|variable| variable.name.strip_prefix("KAFKA_"));
    names.map(|name| name.trim_start_matches("CFG_")).any(is_it)
}

/// An image's name without its registry and owner, and its tag.
fn name_and_tag(image: &str) -> (&str, &str) {
    let last = image.split('@').next().unwrap_or(image).rsplit('/').next().unwrap_or(image);
    last.split_once(':').unwrap_or((last, "latest"))
}

impl Image {
    fn named(image: &str) -> Option<Self> {
        Some(match name_and_tag(image).0 {
            "kafka" if image.contains("bitnami") => Self::Bitnami,
            "kafka" if image.contains("wurstmeister") => Self::Wurstmeister,
            "kafka" | "kafka-native" if image.contains("apache/") => Self::Apache,
            "cp-kafka" | "cp-server" | "cp-enterprise-kafka" => Self::Confluent,
            "confluent-local" => Self::ConfluentLocal,
            _ => return None,
        })
    }

    /// The image of a service if it is Kafka: by its name, or else by what its environment looks like.
    pub(super) fn of(image: &str, environment: &[Setting]) -> Option<Self> {
        let has = |start: &str| environment.iter().any(|variable| variable.name.starts_with(start));
        Self::named(image).or(match configures_listeners(environment) {
            false => None,
            true if has("KAFKA_CFG_") => Some(Self::Bitnami),
            true if has("KAFKA_ADVERTISED_HOST_NAME") || has("KAFKA_CREATE_TOPICS") => Some(Self::Wurstmeister),
            true => Some(Self::Apache),
        })
    }

    fn owner(self) -> &'static str {
        match self {
            Self::Apache => "Apache",
            Self::Confluent | Self::ConfluentLocal => "Confluent",
            Self::Bitnami => "Bitnami",
            Self::Wurstmeister => "wurstmeister",
        }
    }

    fn is_kafka_4(self, image: &str) -> bool {
        let tag = name_and_tag(image).1;
        let first = match self {
            Self::Apache | Self::Bitnami => 4,
            Self::Confluent | Self::ConfluentLocal => 8,
            Self::Wurstmeister => return false,
        };
        let major = tag.split(['.', '-']).next().and_then(|major| major.parse::<u32>().ok());
        Self::named(image).is_some() && (tag.starts_with("latest") || major.is_some_and(|major| major >= first))
    }

    /// Gives a node the settings that this image makes of an environment.
    pub(super) fn configure(self, node: &mut Node, image: &str, environment: &[Setting], report: &mut Report) {
        if Self::named(image).is_none() {
            let reason = format!("Its environment is read as {}'s image reads it.", self.owner());
            report.note(node.line, "This service's image is not known here.".into(), &reason, None);
        }
        node.is_kafka_4 = self.is_kafka_4(image);
        let mut unused = Vec::new();
        for Setting { name, value, line } in environment {
            match self.config_of(name, *line, report) {
                Some(name) => node.settings.push(Setting::given(name, value, *line, report)),
                None if name.starts_with("KAFKA_CREATE_TOPICS") => {}
                None => unused.push((name, *line)),
            }
        }
        if let Some((_, line)) = unused.first() {
            let message = format!("These variables change nothing here: {}.", listed(unused.iter().map(|it| it.0)));
            report.note(*line, message, "They are no configs of a broker.", None);
        }
        // An image that is told of no quorum and no ZooKeeper must bring its own.
        let is_whole =
            Self::named(image).is_none() && node.get("process.roles").or(node.get("zookeeper.connect")).is_none();
        let is_as_shipped =
            is_whole || self == Self::ConfluentLocal || (self == Self::Apache && node.settings.is_empty());
        if is_as_shipped && !is_whole && node.get("listeners").is_none() && node.get("advertised.listeners").is_none() {
            node.set_default("advertised.listeners", "PLAINTEXT://localhost:9092");
        }
        if is_as_shipped {
            node.set_default("process.roles", "broker,controller");
            node.set_default("controller.listener.names", "CONTROLLER");
            node.set_default("node.id", "1");
        }
        if is_as_shipped || matches!(self, Self::Bitnami | Self::Wurstmeister) {
            FOR_ONE_BROKER.into_iter().for_each(|name| node.set_default(name, "1"));
        }
    }

    /// The config that a variable sets, if it sets one.
    fn config_of(self, variable: &str, line: u32, report: &mut Report) -> Option<String> {
        let rest = variable.strip_prefix("KAFKA_")?;
        let config = |name: &str| name.to_lowercase().replace("___", "-").replace('_', ".").replace("..", "_");
        let right = match (self, rest.strip_prefix("CFG_")) {
            (Self::Bitnami, Some(name)) => return Some(config(name)),
            (Self::Bitnami, None) if BITNAMI_ALIASES.split(' ').any(|alias| alias == rest) => {
                return Some(config(rest));
            }
            (Self::Bitnami, None) if super::settings::is_of_kafka(&config(rest)) => format!("KAFKA_CFG_{rest}"),
            (Self::Bitnami, None) => return None,
            (_, Some(name)) => format!("KAFKA_{name}"),
            (_, None) => return (!NO_CONFIGS.split(' ').any(|start| rest.starts_with(start))).then(|| config(rest)),
        };
        let message = format!("{}'s image makes no config of {variable}.", self.owner());
        report.warn(line, message, &format!("It changes nothing. Write {right}."), None);
        None
    }
}
