//! What a file describes, whatever its kind: Kafka's nodes with their settings, and what runs beside them.

use super::topics::Topic;
use super::{Report, error};
use crate::script::Error;
use crate::sim::{Container, Place};
use crate::tools::numbered_properties;

/// A name and its value, and where the file has them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Setting {
    pub(super) name: String,
    pub(super) value: String,
    pub(super) line: u32,
}

impl Setting {
    /// A config as a file gives it. Quotes around its value are a mistake that is reported, and mended.
    pub(super) fn given(name: String, value: &str, line: u32, report: &mut Report) -> Self {
        let value = value.trim();
        let inner = ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
        if inner.is_some() {
            let reason = "Kafka takes them as a part of the value. Remove them, as is done here.";
            report.warn(line, "The value stands in quotes.".into(), reason, None);
        }
        Self { name, value: inner.unwrap_or(value).to_owned(), line }
    }
}

/// A broker, a controller, or both in one.
#[derive(Clone, Debug, Default)]
pub(super) struct Node {
    /// What messages call it: its service's name.
    pub(super) name: String,
    pub(super) line: u32,
    /// Its configs under Kafka's names. Those that its image sets have the node's own line.
    pub(super) settings: Vec<Setting>,
    /// None: it runs on the host.
    pub(super) container: Option<Container>,
    /// Its Docker networks.
    pub(super) networks: Vec<String>,
    /// Whether its image is known to hold Kafka 4 or later.
    pub(super) is_kafka_4: bool,
    /// By how much its ports are moved, because it is a copy of another node.
    pub(super) port_offset: u16,
}

/// A service that is not Kafka.
#[derive(Clone, Debug)]
pub(super) struct Neighbour {
    pub(super) name: String,
    pub(super) line: u32,
    pub(super) place: Place,
    pub(super) networks: Vec<String>,
    /// Its variables that name brokers.
    pub(super) bootstrap: Vec<Setting>,
}

/// All that a file describes.
#[derive(Debug, Default)]
pub(super) struct Described {
    pub(super) nodes: Vec<Node>,
    pub(super) zookeepers: usize,
    pub(super) neighbours: Vec<Neighbour>,
    pub(super) topics: Vec<Topic>,
    /// The service that is its schema registry, and the port, if it has one.
    pub(super) registry: Option<(String, u16)>,
}

impl Described {
    /// Whether its brokers run in ZooKeeper mode.
    pub(super) fn has_zookeeper(&self) -> bool {
        let any_has = |name: &str| self.nodes.iter().any(|node| !node.value(name).is_empty());
        any_has("zookeeper.connect") && !any_has("process.roles")
    }
}

impl Node {
    /// The setting of a name that counts: the last.
    pub(super) fn get(&self, name: &str) -> Option<&Setting> {
        self.settings.iter().rfind(|setting| setting.name == name)
    }

    /// A setting's value; empty if there is none.
    pub(super) fn value(&self, name: &str) -> &str {
        self.get(name).map_or("", |setting| setting.value.trim())
    }

    /// A setting's line, or else the node's own.
    pub(super) fn line_of(&self, name: &str) -> u32 {
        self.get(name).map_or(self.line, |setting| setting.line)
    }

    /// Gives it a setting that the file does not have.
    pub(super) fn set_default(&mut self, name: &str, value: &str) {
        if self.value(name).is_empty() {
            self.settings.retain(|setting| setting.name != name);
            self.settings.push(Setting { name: name.to_owned(), value: value.to_owned(), line: self.line });
        }
    }

    fn has_role(&self, role: &str) -> bool {
        self.value("process.roles").split(',').any(|given| given.trim() == role)
    }

    pub(super) fn is_controller(&self) -> bool {
        self.has_role("controller")
    }

    pub(super) fn is_broker(&self) -> bool {
        self.has_role("broker") || !self.is_controller()
    }

    /// The setting that says its id.
    pub(super) fn id_setting(&self) -> Option<&Setting> {
        self.get("node.id").or(self.get("broker.id"))
    }

    /// Its id, if it has one. With ZooKeeper -1 lets the cluster choose.
    pub(super) fn id(&self) -> Option<i32> {
        self.id_setting()?.value.trim().parse().ok().filter(|id| (0..=1_000_000).contains(id))
    }

    /// The servers in `zookeeper.connect`, without the path that may follow them.
    pub(super) fn zookeepers(&self) -> Vec<&str> {
        let servers = self.value("zookeeper.connect").split('/').next().unwrap_or_default();
        servers.split(',').map(str::trim).filter(|server| !server.is_empty()).collect()
    }

    /// The ids in `controller.quorum.voters`.
    pub(super) fn voters(&self) -> Vec<i32> {
        let voters = self.value("controller.quorum.voters").split(',');
        voters.filter_map(|voter| voter.split_once('@')?.0.trim().parse().ok()).collect()
    }
}

/// The settings of a properties file. Of two with one name the last counts, as in Java.
pub(super) fn settings_of(text: &str, report: &mut Report) -> Vec<Setting> {
    let mut settings: Vec<Setting> = Vec::new();
    for (line, name, value) in numbered_properties(text) {
        if let Some(index) = settings.iter().position(|known| known.name == name) {
            let message = format!("{name} is set in line {} already.", settings.remove(index).line);
            report.note(line, message, "The last value counts.", None);
        }
        settings.push(Setting::given(name, &value, line, report));
    }
    settings
}

/// How far apart the ports of a node's copies are.
const COPY_PORTS: u16 = 100;

/// The cluster of a `server.properties`. The file is one node's, so the other voters that it names become copies of it.
pub(super) fn of_properties(text: &str, report: &mut Report) -> Result<Described, Error> {
    let node = Node { name: "the broker".into(), line: 1, settings: settings_of(text, report), ..Node::default() };
    if !node.settings.iter().any(|setting| super::settings::is_of_kafka(&setting.name)) {
        return Err(error(1, "no config of a Kafka broker is here; a line of server.properties is NAME=VALUE"));
    }
    if !node.is_broker() {
        return Err(error(node.line_of("process.roles"), "this is a controller's file; give that of a broker"));
    }
    let others: Vec<i32> = node.voters().into_iter().filter(|id| Some(*id) != node.id()).take(4).collect();
    let mut nodes = vec![node.clone()];
    if node.is_controller() && node.id().is_some_and(|id| node.voters().contains(&id)) && !others.is_empty() {
        let message = format!("The file is that of one node, and names {} more.", others.len());
        let reason = format!("They get the same settings here, each with ports that are {COPY_PORTS} higher.");
        report.note(node.line_of("controller.quorum.voters"), message, &reason, None);
        for (nth, id) in (1..).zip(others) {
            let mut copy = Node { port_offset: nth * COPY_PORTS, ..node.clone() };
            copy.settings.push(Setting { name: "node.id".into(), value: id.to_string(), line: 1 });
            nodes.push(copy);
        }
    }
    Ok(Described { nodes, ..Described::default() })
}
