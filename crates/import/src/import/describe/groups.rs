//! Reads the tables of `kafka-consumer-groups.sh --describe` and `kafka-share-groups.sh --describe`, and writes the
//! commands that start the same groups.
//!
//! Pasting can collapse the padding between columns, and some cells can be empty. So rows are split into words, and
//! cells are found relative to those with a recognizable form, such as the host.

use super::GroupLag;
use super::topics::Topics;
use super::{Report, flag, parse_non_negative, pluralize};
use crate::base::names::{MAX_NAME_LENGTH, topic_name_error};
use crate::base::{SortedMap, SortedSet};
use crate::client::assignor::Assignor;
use std::collections::BTreeMap;

type Groups = SortedMap<String, Group>;

/// The fallback name for a group that isn't named in its table or its command.
const FALLBACK_GROUP_NAME: &str = "my-group";
/// The length of a member ID in the consumer protocol (KIP-848): a UUID in Base64.
const CONSUMER_MEMBER_ID_LEN: usize = 22;

#[derive(Default)]
pub(super) struct Group {
    pub(super) line: u32,
    /// The lag of each topic and partition in its offsets table, if the table shows it.
    pub(super) lags: BTreeMap<(String, usize), Option<u64>>,
    /// The ID of each partition's owner.
    assignment: BTreeMap<(String, usize), String>,
    pub(super) is_share: bool,
    /// Each topic that it has offsets or an assignment for, and whether a member owns a partition of it.
    topics: SortedMap<String, bool>,
    /// The members in the last offsets table, by ID. That table omits members without partitions.
    owners: SortedMap<String, Member>,
    /// The members in the last `--members` table, by ID.
    members: SortedMap<String, Member>,
    /// `#MEMBERS` in the last `--state` table.
    stated_size: Option<usize>,
    assignor: Option<String>,
    pub(super) coordinator: Option<i32>,
    has_consumer_protocol: bool,
    has_classic_members: bool,
    has_offsets: bool,
    is_rebalancing: bool,
    is_unnamed: bool,
}

#[derive(Clone, Default)]
struct Member {
    client_id: String,
    instance_id: Option<String>,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Offsets,
    ShareOffsets,
    Members,
    State,
}

/// The table that the next rows belong to.
pub(super) struct Table {
    kind: Kind,
    header: String,
    /// The group of the previous row.
    pub(super) last_group: Option<String>,
}

impl Table {
    /// Returns the table that starts with this header.
    pub(super) fn from_header(header: &str) -> Option<Self> {
        let mut titles = header.split_whitespace().skip_while(|title| *title == "GROUP");
        let kind = match titles.next()? {
            "TOPIC" if header.contains("START-OFFSET") => Kind::ShareOffsets,
            "TOPIC" if titles.any(|title| title == "CURRENT-OFFSET") => Kind::Offsets,
            "CONSUMER-ID" if titles.any(|title| title == "#PARTITIONS") => Kind::Members,
            "COORDINATOR" if titles.any(|title| title == "ASSIGNMENT-STRATEGY" || title == "#MEMBERS") => Kind::State,
            _ => return None,
        };
        (header.len() < 4_096).then(|| Self { kind, header: header.to_owned(), last_group: None })
    }

    fn has_column(&self, title: &str) -> bool {
        self.header.contains(title)
    }

    /// Splits off the `GROUP` cell, which Kafka 2.3 added. If the columns are aligned, the name can have spaces.
    fn split_group<'a>(&self, line: &'a str) -> Option<(Option<&'a str>, &'a str)> {
        let Some(rest) = self.header.strip_prefix("GROUP") else { return Some((None, line)) };
        let column = self.header.len() - rest.trim_start().len();
        let aligned = line.split_at_checked(column).filter(|(name, cells)| {
            rest.starts_with("  ") && name.ends_with(' ') && !cells.starts_with(' ') && !name.trim().contains("  ")
        });
        aligned.or_else(|| line.split_once(char::is_whitespace)).map(|(name, cells)| (Some(name.trim()), cells))
    }

    /// Reads a row into its group, or returns `None` if the line isn't a row. `command_group` is the group in the command.
    pub(super) fn read_row(
        &mut self,
        line_number: u32,
        line: &str,
        command_group: &str,
        groups: &mut Groups,
    ) -> Option<()> {
        let (cell, cells) = self.split_group(line)?;
        let name = cell.or(Some(command_group).filter(|name| !name.is_empty()));
        let words: Vec<&str> = cells.split_whitespace().collect();
        let mut row = Group::default();
        match self.kind {
            Kind::Offsets => self.parse_offsets_row(&words, &mut row),
            Kind::ShareOffsets => self.parse_share_offsets_row(&words, &mut row),
            Kind::Members => self.parse_member_row(&words, &mut row),
            Kind::State => self.parse_state_row(&words, &mut row),
        }?;
        let key = Some(name.unwrap_or(FALLBACK_GROUP_NAME)).filter(|name| is_valid_name(name))?;
        let group = entry(line_number, key, groups);
        // Member IDs change when consumers restart, so a group's later table replaces its earlier one.
        if self.last_group.replace(key.to_owned()).as_deref() != Some(key) {
            match self.kind {
                Kind::Offsets => group.owners.clear(),
                Kind::Members => group.members.clear(),
                Kind::State | Kind::ShareOffsets => {}
            }
        }
        group.is_unnamed |= name.is_none();
        group.merge_row(row);
        Some(())
    }

    /// `TOPIC PARTITION [LEADER-EPOCH] CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID`
    fn parse_offsets_row(&self, words: &[&str], row: &mut Group) -> Option<()> {
        let (topic, words) = words.split_first()?;
        let (numbers, owner) = words.split_at_checked(4 + usize::from(self.has_column("LEADER-EPOCH")))?;
        if !numbers.iter().all(|word| is_number(word)) || topic_name_error(topic).is_some() {
            return None;
        }
        // The last columns are often cut off, because they make the table so wide.
        let is_owned = if self.has_column("CONSUMER-ID") { *owner.first()? != "-" } else { false };
        if is_owned {
            let host = owner.iter().skip(1).position(|word| is_host(word)).map(|index| index + 1);
            let host = host.or((owner.len() == 3 || !self.has_column("HOST")).then_some(1))?;
            let id = owner.get(..host)?.join(" ");
            let client_id = owner.get(host + 1..).unwrap_or_default().join(" ");
            // A classic member's ID starts with its `group.instance.id` if it has one, or else with its `client.id`.
            let instance_id = classic_prefix(&id).filter(|prefix| !prefix.starts_with(&client_id));
            let member = row.new_member(&id, client_id, instance_id.filter(|id| topic_name_error(id).is_none()))?;
            row.assignment.extend(
                parse_non_negative(numbers[0]).map(|index| (((*topic).to_owned(), index as usize), id.clone())),
            );
            row.owners.insert(id, member);
        }
        // Older versions list a member without partitions as a row of dashes.
        if numbers[0] != "-" {
            row.topics.insert((*topic).to_owned(), is_owned);
            row.add_lag(topic, numbers[0], numbers.last().copied())?;
        }
        row.has_offsets = true;
        Some(())
    }

    /// `TOPIC PARTITION [LEADER-EPOCH] START-OFFSET [LAG]`
    fn parse_share_offsets_row(&self, words: &[&str], row: &mut Group) -> Option<()> {
        let (topic, numbers) = words.split_first()?;
        let columns = 2 + usize::from(self.has_column("LEADER-EPOCH")) + usize::from(self.has_column("LAG"));
        if numbers.len() != columns || !numbers.iter().all(|word| is_number(word)) || topic_name_error(topic).is_some()
        {
            return None;
        }
        row.topics.insert((*topic).to_owned(), false);
        row.is_share = true;
        row.has_offsets = true;
        row.add_lag(topic, numbers[0], numbers.last().copied().filter(|_| self.has_column("LAG")))
    }

    /// `CONSUMER-ID [GROUP-INSTANCE-ID] HOST CLIENT-ID #PARTITIONS`. With `--verbose`, these are followed by
    /// `ASSIGNMENT`, or in Kafka 4 by `CURRENT-EPOCH CURRENT-ASSIGNMENT TARGET-EPOCH TARGET-ASSIGNMENT [UPGRADED]`.
    fn parse_member_row(&self, words: &[&str], row: &mut Group) -> Option<()> {
        let host = words.iter().skip(1).position(|word| is_host(word))? + 1;
        let (mut id, mut rest) = (&words[..host], &words[host + 1..]);
        let mut instance_id = None;
        if let [first, .., last] = id
            && self.has_column("GROUP-INSTANCE-ID")
            && (first.starts_with(last) || classic_prefix(last).is_none())
        {
            instance_id = Some(*last).filter(|id| *id != "-");
            id = &id[..host - 1];
        }
        let mut topics: Vec<&str> = Vec::new();
        if self.has_column("CURRENT-EPOCH") {
            let verbose;
            (rest, verbose) = rest.split_at(rest.len().checked_sub(4 + usize::from(self.has_column("UPGRADED")))?);
            row.has_consumer_protocol = parse_non_negative(verbose[0]).is_some();
            row.has_classic_members = verbose.last() == Some(&"false");
            // `orders:0,1;payments:2`
            for part in [verbose[1], verbose[3]].into_iter().filter(|it| *it != "-").flat_map(|it| it.split(';')) {
                topics.push(part.split_once(':')?.0);
            }
        } else if self.has_column("MEMBER-EPOCH") || self.has_column("ASSIGNMENT") && rest.last()?.contains(':') {
            // A share group's member has `[MEMBER-EPOCH] orders:0,1;payments:2`.
            topics.extend(rest.last()?.split(';').filter_map(|part| Some(part.split_once(':')?.0)));
            rest = &rest[..rest.len().checked_sub(1 + usize::from(self.has_column("MEMBER-EPOCH")))?];
            row.is_share = true;
        } else if self.has_column("ASSIGNMENT") {
            // `orders(0,1), payments(2)`
            while let [others @ .., last] = rest
                && parse_non_negative(last).is_none()
            {
                topics.extend(if *last == "-" { None } else { Some(last.split_once('(')?.0) });
                rest = others;
            }
        }
        let (partitions, client_id) = rest.split_last()?;
        parse_non_negative(partitions)?;
        if topics.iter().copied().chain(instance_id).any(|name| topic_name_error(name).is_some()) {
            return None;
        }
        row.topics = topics.into_iter().map(|topic| (topic.to_owned(), true)).collect();
        let id = id.join(" ");
        let member = row.new_member(&id, client_id.join(" "), instance_id)?;
        row.members.insert(id, member);
        Some(())
    }

    /// `COORDINATOR (ID) ASSIGNMENT-STRATEGY STATE [GROUP-EPOCH TARGET-ASSIGNMENT-EPOCH] #MEMBERS`. An empty group's
    /// strategy is blank or `-`.
    fn parse_state_row(&self, words: &[&str], row: &mut Group) -> Option<()> {
        let [_, coordinator, rest @ .., size] = words else { return None };
        let coordinator: i32 = coordinator.strip_prefix('(')?.strip_suffix(')')?.parse().ok()?;
        let (rest, epochs) =
            rest.split_at(rest.len().checked_sub(if self.has_column("GROUP-EPOCH") { 2 } else { 0 })?);
        let (state, assignor) = rest.split_last()?;
        row.coordinator = Some(coordinator).filter(|id| *id >= 0);
        row.is_share = !self.has_column("ASSIGNMENT-STRATEGY");
        row.stated_size = Some(parse_non_negative(size)? as usize);
        row.assignor = Some(assignor.join(" ")).filter(|name| !matches!(name.as_str(), "" | "-"));
        let is_converging = matches!(*state, "Assigning" | "Reconciling");
        row.is_rebalancing = is_converging || state.ends_with("Rebalance");
        row.has_consumer_protocol = is_converging
            || assignor == ["uniform"]
            || epochs.first().is_some_and(|epoch| parse_non_negative(epoch).is_some());
        Some(())
    }
}

fn is_number(word: &str) -> bool {
    word == "-" || word.parse::<i64>().is_ok()
}

fn is_host(word: &str) -> bool {
    word.starts_with('/')
        || word.split('.').count() == 4 && word.split('.').all(|part| parse_non_negative(part).is_some())
}

/// Returns `true` if a script can use the text as a group's or a client's name.
fn is_valid_name(name: &str) -> bool {
    name.len() <= MAX_NAME_LENGTH && name.chars().all(|c| c == ' ' || c.is_ascii_graphic() || c.is_alphanumeric())
}

/// Returns the part of a classic member's ID before its UUID.
fn classic_prefix(id: &str) -> Option<&str> {
    let (prefix, uuid) = id.split_at_checked(id.len().checked_sub(37)?)?;
    uuid.split('-').map(str::len).eq([0, 8, 4, 4, 4, 12]).then_some(prefix)
}

fn entry<'a>(line: u32, name: &str, groups: &'a mut Groups) -> &'a mut Group {
    groups.entry(name.to_owned()).or_insert_with(|| Group { line, ..Group::default() })
}

/// Returns the group's name from a message saying that the group is empty or rebalancing.
pub(super) fn group_in_message(line: &str) -> Option<&str> {
    let line = line.trim_start_matches("Warning: ");
    let rest = line.strip_prefix("Consumer group '").or(line.strip_prefix("Share group '"))?;
    let name = rest.strip_suffix("' has no active members.").or(rest.strip_suffix("' is rebalancing."));
    name.filter(|name| !name.is_empty() && is_valid_name(name))
}

pub(super) fn read_message(line_number: u32, name: &str, line: &str, groups: &mut Groups) {
    entry(line_number, name, groups).is_rebalancing |= line.ends_with("rebalancing.");
}

impl Group {
    /// Creates a member, and records the protocol that its ID reveals.
    fn new_member(&mut self, id: &str, client_id: String, instance_id: Option<&str>) -> Option<Member> {
        // An ID that someone shortened still starts with its client ID.
        self.has_consumer_protocol |= id.len() == CONSUMER_MEMBER_ID_LEN && !id.starts_with(&format!("{client_id}-"));
        self.has_classic_members |= classic_prefix(id).is_some();
        is_valid_name(&client_id).then(|| Member { client_id, instance_id: instance_id.map(str::to_owned) })
    }

    fn add_lag(&mut self, topic: &str, partition: &str, lag: Option<&str>) -> Option<()> {
        let lag = lag.and_then(|lag| lag.parse::<i64>().ok()).map(|lag| lag.max(0) as u64);
        self.lags.insert((topic.to_owned(), parse_non_negative(partition)? as usize), lag);
        Some(())
    }

    pub(super) fn topics(&self) -> impl Iterator<Item = &str> {
        self.topics.keys().map(String::as_str)
    }

    pub(super) fn lag_in(&self, topic: &str) -> u64 {
        let lags = self.lags.range((topic.to_owned(), 0)..=(topic.to_owned(), usize::MAX)).filter_map(|(_, lag)| *lag);
        lags.fold(0, u64::saturating_add)
    }

    /// Sums up the partitions of all the topics that it's reading. It may have old offsets for others.
    pub(super) fn lag(&self) -> GroupLag {
        let (mut summary, mut by_owner) = (GroupLag::default(), BTreeMap::<&str, u64>::new());
        for (tp, lag) in self
            .lags
            .iter()
            .filter(|((topic, _), _)| self.assignment.is_empty() || self.topics.get(topic) == Some(&true))
        {
            let lag = lag.unwrap_or(0);
            summary.partitions += 1;
            summary.total = summary.total.saturating_add(lag);
            summary.largest_partition = summary.largest_partition.max(lag);
            if let Some(owner) = self.assignment.get(tp) {
                let sum = by_owner.entry(owner).or_default();
                *sum = sum.saturating_add(lag);
                summary.largest_consumer = summary.largest_consumer.max(*sum);
            }
        }
        summary
    }

    /// Returns whether it's a share group without a table that counts its members.
    pub(super) fn has_unknown_size(&self) -> bool {
        self.is_share && self.members.is_empty() && self.stated_size.is_none()
    }

    /// Adds what one row says.
    fn merge_row(&mut self, row: Self) {
        self.lags.extend(row.lags);
        self.assignment.extend(row.assignment);
        self.is_share |= row.is_share;
        for (topic, is_owned) in row.topics {
            *self.topics.entry(topic).or_default() |= is_owned;
        }
        for (members, new) in [(&mut self.owners, row.owners), (&mut self.members, row.members)] {
            for (id, member) in new {
                members.insert(id, member);
            }
        }
        self.stated_size = row.stated_size.or(self.stated_size);
        self.assignor = row.assignor.or(self.assignor.take());
        self.coordinator = row.coordinator.or(self.coordinator);
        self.has_consumer_protocol |= row.has_consumer_protocol;
        self.has_classic_members |= row.has_classic_members;
        self.has_offsets |= row.has_offsets;
        self.is_rebalancing |= row.is_rebalancing;
    }

    /// Returns the number of topics and of members in its tables.
    pub(super) fn listed_counts(&self) -> (usize, usize) {
        (self.topics.len(), self.owners.len().max(self.members.len()))
    }

    /// Returns the number of members, from the most complete table.
    pub(super) fn size(&self) -> usize {
        if self.has_unknown_size() {
            return 1;
        }
        if self.members.is_empty() { self.owners.len().max(self.stated_size.unwrap_or(0)) } else { self.members.len() }
    }

    /// Returns the topics that the members read, among those that the script creates.
    pub(super) fn subscription<'a>(&'a self, topics: &'a Topics) -> Vec<&'a str> {
        if self.size() == 0 {
            return Vec::new();
        }
        if self.topics.is_empty() {
            // The output doesn't name the group's topics, but there may be only one candidate.
            let created =
                topics.iter().filter(|(name, topic)| topic.is_user_topic(name)).map(|(name, _)| name.as_str());
            return Some(created.take(2).collect::<Vec<_>>()).filter(|names| names.len() == 1).unwrap_or_default();
        }
        // During an eager rebalance, no partition has an owner.
        let has_owners = self.topics.values().any(|is_owned| *is_owned);
        let subscribed =
            self.topics.iter().filter(|(name, is_owned)| (**is_owned || !has_owners) && is_user_topic(name, topics));
        subscribed.map(|(name, _)| name.as_str()).collect()
    }

    /// Returns the flags that select the group's protocol and assignor.
    fn protocol_flags(&self, name: &str, report: &mut Report) -> String {
        if self.is_share {
            return " --share".into();
        }
        let mut flags = String::new();
        if self.has_consumer_protocol {
            flags += &property_flag("group.protocol", "consumer");
            if self.has_classic_members {
                let reason = "In the model, all of its members use the consumer protocol.";
                report.note(self.line, format!("Group {name} is migrating between protocols."), reason, None);
            }
        }
        let reason = "The model uses the default assignor.";
        match (self.assignor.as_deref(), self.has_consumer_protocol) {
            (Some("uniform"), true) | (Some("range"), false) => {}
            (Some("range"), true) => flags += &property_flag("group.remote.assignor", "range"),
            (Some(assignor), is_remote) => match Assignor::from_name(assignor).filter(|_| !is_remote) {
                Some(known) => flags += &property_flag("partition.assignment.strategy", known.class_name()),
                None => report.warn(self.line, format!("The assignor of group {name} isn't simulated."), reason, None),
            },
            (None, _) => {
                let message = "The output doesn't show this group's assignor: add the output of --state.";
                report.note(self.line, message.into(), reason, None);
            }
        }
        flags
    }

    /// Returns the commands that start the members. `taken` has the names of the consumers so far.
    fn consumer_commands(
        &self,
        name: &str,
        subscription: &[&str],
        work_flag: &str,
        taken: &mut SortedSet<String>,
        report: &mut Report,
    ) -> String {
        let mut note = |message: &str, reason: &str| report.note(self.line, message.into(), reason, None);
        note(
            "The output doesn't show the consumers' configs or subscriptions.",
            "In the model, they have default timeouts, read all of the group's topics, and get new assignments.",
        );
        if self.topics.is_empty() {
            note("The output doesn't show this group's topics.", "In the model, it reads the only topic.");
        }
        if self.has_unknown_size() {
            note(
                "The output doesn't show this share group's members.",
                "The model assumes one member. Add the output of kafka-share-groups.sh --describe --members.",
            );
        } else if self.members.is_empty() && self.stated_size.is_none() {
            note(
                "This group may also have members without partitions.",
                "Add the output of --members to include them.",
            );
        }
        if self.is_rebalancing {
            report.warn(self.line, format!("Group {name} is rebalancing."), "In the model, it's stable.", None);
        }
        let common = flag("topic", &subscription.join(","))
            + &flag("group", name)
            + work_flag
            + &self.protocol_flags(name, report);
        let stem: String = name.chars().filter(|c| c.is_ascii_alphanumeric() || "._-".contains(*c)).take(40).collect();
        let stem = Some(stem.trim_start_matches(['.', '-'])).filter(|stem| !stem.is_empty()).unwrap_or("consumer");
        let mut known = if self.members.is_empty() { &self.owners } else { &self.members }.values();
        let mut instances: Vec<String> = Vec::new();
        let mut text = String::new();
        for _ in 0..self.size() {
            let Member { client_id, instance_id } = known.next().cloned().unwrap_or_default();
            let consumer = (1..).map(|n: u32| format!("{stem}-{n}")).find(|it| taken.insert(it.clone()));
            text += &format!("consumer {}{common}", consumer.expect("a name is always available"));
            if !client_id.is_empty() {
                text += &property_flag("client.id", &client_id);
            }
            // Members with the same instance ID would fence each other.
            if let Some(id) = instance_id.filter(|id| !self.is_share && !instances.contains(id)) {
                text += &property_flag("group.instance.id", &id);
                instances.push(id);
            }
            text += "\n";
        }
        text
    }
}

fn is_user_topic(name: &str, topics: &Topics) -> bool {
    topics.get(name).is_some_and(|topic| topic.is_user_topic(name))
}

fn property_flag(name: &str, value: &str) -> String {
    flag("command-property", &format!("{name}={value}"))
}

/// Appends the commands that create the groups, and returns the number of groups and of consumers that they create.
pub(super) fn commands(groups: &Groups, topics: &Topics, text: &mut String, report: &mut Report) -> (usize, usize) {
    let (mut started, mut taken, mut consumers) = (0, SortedSet::new(), String::new());
    for (name, group) in groups {
        let line = group.line;
        let subscription = group.subscription(topics);
        let (known, unknown): (Vec<&str>, Vec<&str>) =
            group.topics.keys().map(String::as_str).partition(|topic| is_user_topic(topic, topics));
        if let Some(first) = unknown.first() {
            let others =
                Some(unknown.len() - 1).filter(|n| *n > 0).map(|n| format!(" and {}", pluralize(n, "other topic")));
            let message =
                format!("Group {name} uses {first}{}, which the model doesn't have.", others.unwrap_or_default());
            report.warn(line, message, "Include every topic in the output of kafka-topics.sh --describe.", None);
        }
        if group.is_unnamed {
            let reason =
                format!("The model calls it {FALLBACK_GROUP_NAME}. Include the command with its --group flag.");
            report.warn(line, "The output doesn't name this group.".into(), &reason, None);
        }
        if group.is_rebalancing && group.size() == 0 {
            let message = format!("Group {name} is rebalancing, so the output doesn't show its members.");
            report.warn(line, message, "Describe it again, or add the output of --members.", None);
        }
        let idle: String =
            known.iter().filter(|topic| !subscription.contains(topic)).map(|it| flag("topic", it)).collect();
        if idle.is_empty() && subscription.is_empty() {
            let reason = if !unknown.is_empty() {
                "The model has none of its topics."
            } else if group.is_rebalancing {
                "The output doesn't show its topics while it's rebalancing."
            } else if group.size() == 0 {
                "It has no members, and the output shows no committed offsets for it."
            } else if groups.values().any(|other| other.has_offsets) {
                "The output shows no assigned partitions or committed offsets for it, so its topics are unknown."
            } else {
                "The output doesn't show its topics. If it has any, --describe lists them without --members or --state."
            };
            report.warn(line, format!("Group {name} is left out."), reason, None);
            continue;
        }
        started += 1;
        let has_lag = topics.values().any(|topic| topic.is_inferred);
        if group.has_offsets && !has_lag {
            report.note(line, "Offsets and lag are left out.".into(), "In the model, groups start with no lag.", None);
        }
        // A group also keeps offsets for topics that no member reads.
        if !idle.is_empty() {
            let (kind, group) = (if group.is_share { "share" } else { "consumer" }, flag("group", name));
            *text += &format!("kafka-{kind}-groups.sh --reset-offsets{group}{idle} --to-latest --execute\n");
        }
        if !subscription.is_empty() {
            consumers += &group.consumer_commands(
                name,
                &subscription,
                if has_lag { super::lag::WORK_FLAG } else { "" },
                &mut taken,
                report,
            );
        }
    }
    if !consumers.is_empty() {
        // Long enough for the first rebalance in either protocol.
        *text += &format!("{consumers}run 15s\n");
    }
    (started, taken.len())
}
