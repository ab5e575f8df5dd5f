//! Builds the commands behind the page's "Add" buttons and form. They are ordinary script lines that use unused names.

use crate::base::SortedMap;
use crate::base::names::topic_name_error;
use crate::scene::{HostView, Role, Scene, is_real_client};
use crate::text::{quoted, unused_name};
use std::sync::Arc;

/// Something that the user can add.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Addition {
    Broker,
    /// A topic with three partitions.
    Topic,
    /// A producer with a steady workload.
    Producer,
    /// A consumer without a group, which reads from the beginning.
    Consumer,
    /// A group, which is added by starting its first member.
    Group,
    /// A share group, which is also added by starting its first member.
    ShareGroup,
}

impl Addition {
    /// The additions that have a button in the toolbox. Only the form has [`Self::ShareGroup`].
    pub const ALL: [Self; 5] = [Self::Broker, Self::Topic, Self::Producer, Self::Consumer, Self::Group];

    pub fn label(self) -> &'static str {
        match self {
            Self::Broker => "Broker",
            Self::Topic => "Topic",
            Self::Producer => "Producer",
            Self::Consumer => "Consumer",
            Self::Group => "Group",
            Self::ShareGroup => "Share group",
        }
    }

    /// Returns the keyboard shortcut.
    pub fn key(self) -> char {
        match self {
            Self::Broker => 'B',
            Self::Topic => 'T',
            Self::Producer => 'P',
            Self::Consumer => 'C',
            Self::Group | Self::ShareGroup => 'G',
        }
    }

    fn command_name(self) -> &'static str {
        match self {
            Self::Broker => "broker",
            Self::Topic => "kafka-topics.sh --create",
            Self::Producer => "producer",
            Self::Consumer | Self::Group | Self::ShareGroup => "consumer",
        }
    }
}

/// The contents of the "Add" form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    pub addition: Addition,
    pub fields: Vec<FormField>,
}

/// A form field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FormField {
    pub label: &'static str,
    /// The text before the value in the command: a flag, possibly with a config name. It's empty for the name field.
    pub before: &'static str,
    /// An empty value is left out of the command.
    pub value: String,
    /// The possible values, if they are known.
    pub choices: Vec<String>,
    /// Whether each word is a separate value.
    pub many: bool,
    rule: Rule,
}

/// A constraint on a field's value, in addition to the script grammar's.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Rule {
    Any,
    /// A name that must not be one of these.
    NewName(Vec<String>),
    /// Like `NewName`, but it must also be a valid Kafka topic name.
    NewTopic(Vec<String>),
    /// A whole number from 1 to this limit.
    UpTo(usize),
    /// A whole number from 1 to this number of brokers.
    UpToBrokers(usize),
    TopicConfigs,
}

impl Draft {
    /// Creates a form with default values and an unused name. Clients use `topic`, or else the first topic. Returns
    /// `None` for a client if there are no topics.
    pub fn new(addition: Addition, scene: &Scene, topic: Option<&str>) -> Option<Self> {
        let is_user_topic = |name: &&str| !crate::scene::is_system_topic(name);
        let first = || scene.topics.keys().map(|name| &**name).find(is_user_topic);
        let topic = || Some(FormField::topic(scene, topic.filter(is_user_topic).or_else(first)?));
        let client = |stem: &str| unused_name(stem, |name| is_client(scene, name));
        let fields = match addition {
            Addition::Broker => vec![
                FormField::new("node.id", "", &unused_broker_id(scene).to_string())
                    .with_rule(Rule::NewName(node_ids(scene))),
                FormField::new("broker.rack", "--rack", least_used_rack(scene).as_deref().unwrap_or_default()),
                FormField::new("port", "--port", ""),
                FormField::configs("--set"),
            ],
            Addition::Topic => vec![
                FormField::new("name", "--topic", &unused_name("topic-", |name| scene.topics.contains_key(name)))
                    .with_rule(Rule::NewTopic(scene.topics.keys().map(|name| name.to_string()).collect())),
                FormField::new("partitions", "--partitions", "3").with_rule(Rule::UpTo(MAX_PARTITIONS)),
                FormField::new(
                    "replication factor",
                    "--replication-factor",
                    &scene.brokers.len().clamp(1, 3).to_string(),
                )
                .with_rule(Rule::UpToBrokers(scene.brokers.len())),
                FormField::configs("--config").with_rule(Rule::TopicConfigs),
            ],
            Addition::Producer => vec![
                FormField::new("name", "", &client("p")).with_rule(Rule::NewName(client_names(scene))),
                topic()?,
                FormField::new("rate", "--rate", "5/s"),
                FormField::new("keys", "--keys", "uniform:7"),
                FormField::choice("acks", "--command-property acks=", "all", &["all", "1", "0"]),
                FormField::configs("--command-property"),
            ],
            Addition::Consumer => FormField::consumer("name", &client("c"), topic()?, "", scene),
            Addition::Group => {
                let group = unused_name("group-", |name| is_group(scene, name));
                FormField::consumer("first member", &client("c"), topic()?, &group, scene)
            }
            Addition::ShareGroup => vec![
                FormField::new("first member", "", &client("c")).with_rule(Rule::NewName(client_names(scene))),
                topic()?,
                FormField::new("group.id", "--group", &unused_name("share-", |name| is_group(scene, name))),
                FormField::new("processing time per record", "--work", "200ms"),
                FormField::choice(
                    "share.acquire.mode",
                    "--command-property share.acquire.mode=",
                    ACQUIRE_MODES[0],
                    &ACQUIRE_MODES,
                ),
                FormField::new("max.poll.records", "--command-property max.poll.records=", "1"),
                FormField::configs("--command-property"),
            ],
        };
        Some(Self { addition, fields })
    }

    /// Returns the command that this form describes.
    pub fn line(&self) -> String {
        let mut line = self.addition.command_name().to_owned();
        for field in &self.fields {
            let words = if field.many { field.value.split_whitespace().collect() } else { vec![field.value.trim()] };
            for word in words.into_iter().filter(|word| !word.is_empty()) {
                let gap = if field.before.is_empty() || field.before.ends_with('=') { "" } else { " " };
                line = format!("{line} {}{gap}{}", field.before, quoted(word));
            }
        }
        if self.addition == Addition::ShareGroup {
            line += " --share";
        }
        line
    }

    /// Returns the index and text of the field that contains topic configs. Only the worker can check those.
    pub fn topic_configs(&self) -> Option<(usize, &str)> {
        let field = self.fields.iter().position(|field| field.rule == Rule::TopicConfigs)?;
        Some((field, &self.fields[field].value))
    }

    /// Returns the first invalid field and its error. This doesn't check [`Self::topic_configs`].
    pub fn mistake(&self) -> Option<(usize, String)> {
        self.fields.iter().enumerate().find_map(|(n, field)| Some((n, field.validation_error()?)))
    }
}

impl FormField {
    fn with_rule(self, rule: Rule) -> Self {
        Self { rule, ..self }
    }

    fn validation_error(&self) -> Option<String> {
        let (label, value) = (self.label, self.value.trim());
        let duplicate_error =
            |names: &[String]| names.iter().any(|name| name == value).then(|| format!("{value} already exists."));
        match &self.rule {
            Rule::Any | Rule::TopicConfigs => None,
            Rule::NewName(_) | Rule::NewTopic(_) if value.is_empty() => Some(format!("{label}: enter a value.")),
            Rule::NewName(names) => duplicate_error(names),
            Rule::NewTopic(names) => topic_name_error(value).or_else(|| duplicate_error(names)),
            Rule::UpTo(_) | Rule::UpToBrokers(_) if value.is_empty() => None,
            Rule::UpTo(max) | Rule::UpToBrokers(max) => match value.parse::<usize>() {
                Ok(number) if (1..=*max).contains(&number) => None,
                _ if *max == 0 => Some("There are no brokers yet. Add one first.".into()),
                _ if matches!(self.rule, Rule::UpToBrokers(_)) => {
                    Some(format!("{label}: expected 1 to {max} (the number of brokers), found “{value}”."))
                }
                _ => Some(format!("{label}: expected a whole number from 1 to {max}, found “{value}”.")),
            },
        }
    }
    fn new(label: &'static str, prefix: &'static str, value: &str) -> Self {
        Self { label, before: prefix, value: value.to_owned(), choices: Vec::new(), many: false, rule: Rule::Any }
    }

    fn choice(label: &'static str, prefix: &'static str, value: &str, choices: &[&str]) -> Self {
        let choices = choices.iter().map(|&choice| choice.to_owned()).collect();
        Self { choices, ..Self::new(label, prefix, value) }
    }

    fn configs(prefix: &'static str) -> Self {
        Self { many: true, ..Self::new("configs, as name=value", prefix, "") }
    }

    /// Creates the field for a client's topic. Internal topics aren't offered.
    fn topic(scene: &Scene, value: &str) -> Self {
        let user_topics: Vec<&str> =
            scene.topics.keys().map(|name| &**name).filter(|name| !crate::scene::is_system_topic(name)).collect();
        Self::choice("topic", "--topic", value, &user_topics)
    }

    fn consumer(label: &'static str, name: &str, topic: Self, group: &str, scene: &Scene) -> Vec<Self> {
        vec![
            Self::new(label, "", name).with_rule(Rule::NewName(client_names(scene))),
            topic,
            Self::new("group.id", "--group", group),
            Self::new("processing time per record", "--work", ""),
            Self::choice(
                "auto.offset.reset",
                "--command-property auto.offset.reset=",
                "earliest",
                &OFFSET_RESET_POLICIES,
            ),
            Self::configs("--command-property"),
        ]
    }
}

/// The most partitions that Kafka creates in one request.
const MAX_PARTITIONS: usize = 10_000;

/// Returns the names of all clients, past and present.
fn client_names(scene: &Scene) -> Vec<String> {
    scene
        .hosts
        .values()
        .filter(|host| host.role.reads() || host.role.writes())
        .map(|host| host.name.to_string())
        .collect()
}

/// Returns the IDs of all nodes, past and present.
fn node_ids(scene: &Scene) -> Vec<String> {
    let id = |role| match role {
        Role::Broker(id) | Role::Controller(id) => Some(id.to_string()),
        _ => None,
    };
    scene.hosts.values().filter_map(|host| id(host.role)).collect()
}

const ACQUIRE_MODES: [&str; 2] = ["record_limit", "batch_optimized"];

const OFFSET_RESET_POLICIES: [&str; 3] = ["earliest", "latest", "none"];

/// Returns the command that adds a member to a group, or `None` if there are no topics.
pub fn member_line(scene: &Scene, group: &str, topic: Option<&str>) -> Option<String> {
    if let Some(original) = group_hosts(scene, group).map(|(_, host)| &host.name).next_back() {
        let stem = original.trim_end_matches(|c: char| c.is_ascii_digit());
        let name = (2..).map(|n| format!("{stem}{n}")).find(|name| !is_client(scene, name))?;
        return Some(format!("clone consumer {original} {name}"));
    }

    let addition = if scene.is_share(group) { Addition::ShareGroup } else { Addition::Group };
    let mut draft = Draft::new(addition, scene, topic)?;
    let field = draft.fields.iter_mut().find(|field| field.before == "--group")?;
    field.value = group.to_owned();
    Some(draft.line())
}

/// Returns a group's simulated consumers, oldest first, including those that are down.
pub fn group_hosts<'a>(scene: &'a Scene, group: &'a str) -> impl DoubleEndedIterator<Item = (u32, &'a HostView)> {
    let is_member = move |(id, host): &(u32, &HostView)| {
        let running = || scene.consumers.get(&host.name)?.group.as_deref();
        let known = running().or_else(|| scene.clients.get(id)?.group.as_deref());
        host.role == Role::Consumer && host.program.is_none() && !is_real_client(*id) && known == Some(group)
    };
    scene.hosts.iter().map(|(id, host)| (*id, host)).filter(is_member)
}

/// Returns `name`, with a number appended if a client already has that name.
pub fn free_client(scene: &Scene, name: &str) -> String {
    if is_client(scene, name) { unused_name(name, |name| is_client(scene, name)) } else { name.to_owned() }
}

fn is_client(scene: &Scene, name: &str) -> bool {
    scene.producers.contains_key(name)
        || scene.consumers.contains_key(name)
        || scene.hosts.values().any(|host| &*host.name == name)
}

fn is_group(scene: &Scene, name: &str) -> bool {
    scene.groups.contains_key(name) || scene.consumers.values().any(|consumer| consumer.group.as_deref() == Some(name))
}

/// Returns an ID that no node has ever had.
fn unused_broker_id(scene: &Scene) -> i32 {
    let was_used = |id: i32| {
        scene.hosts.values().any(|host| matches!(host.role, Role::Broker(of) | Role::Controller(of) if of == id))
    };
    let first_candidate = scene.brokers.keys().next_back().map_or(1, |last| last.saturating_add(1));
    (first_candidate..).find(|id| !was_used(*id)).expect("the range is unbounded")
}

/// Returns the rack with the fewest brokers, if there are racks.
fn least_used_rack(scene: &Scene) -> Option<Arc<str>> {
    let mut racks: SortedMap<Arc<str>, usize> = SortedMap::new();
    for rack in scene.brokers.values().filter_map(|broker| broker.rack.clone()) {
        *racks.entry(rack).or_default() += 1;
    }
    racks.into_iter().min_by_key(|(_, brokers)| *brokers).map(|(rack, _)| rack)
}
