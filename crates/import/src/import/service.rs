//! Reads one service of a Compose file: its names, networks, ports, and environment.
//!
//! A service remembers which keys were read, so that the rest can be reported.

use super::listeners::is_valid_name;
use super::node::Setting;
use super::yaml::{Entry, Merge, Value, Yaml};
use super::{Report, comma_separated, has_word};
use crate::base::nearest;
use std::cell::RefCell;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// Stand-ins for the ephemeral host ports that Docker would assign.
pub(super) const EPHEMERAL_PORTS: std::ops::Range<u16> = 32_768..34_768;

/// The limit for a service's names, and for its published ports.
const MAX_ADDRESSES: usize = 64;

/// The keys that Compose allows in a service.
const KEYS: &str = "annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs \
    container_name cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset \
    credential_spec depends_on deploy develop device_cgroup_rules devices dns dns_opt dns_search domainname entrypoint \
    env_file environment expose extends external_links extra_hosts gpus group_add healthcheck hostname image init ipc \
    isolation label_file labels links logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models \
    network_mode networks oom_kill_disable oom_score_adj pid pids_limit platform ports post_start pre_start pre_stop \
    privileged profiles provider pull_policy pull_refresh_after read_only restart runtime scale secrets security_opt \
    shm_size stdin_open stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits use_api_socket user \
    userns_mode uts volumes volumes_from working_dir";

/// A port that a service publishes on the host.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Port {
    /// The host address, or an empty string for all addresses.
    pub(super) address: String,
    pub(super) host_port: u16,
    pub(super) container_port: u16,
}

pub(super) struct Service<'a> {
    pub(super) name: &'a str,
    pub(super) line: u32,
    /// The service's definitions in order of precedence: its own, then those that it extends or overrides.
    pub(super) layers: Vec<&'a Yaml>,
    /// Whether the service extends one that couldn't be found.
    pub(super) is_partial: bool,
    read_keys: RefCell<Vec<&'static str>>,
}

impl<'a> Service<'a> {
    /// Collects the definitions of a service from the `services` section of each document.
    pub(super) fn new(entry: &'a Entry, sections: &[&'a Yaml], report: &mut Report) -> Self {
        let (mut layers, mut is_partial) = (Vec::<&Yaml>::new(), false);
        for section in sections.iter().rev() {
            let Some(definition) = section.get(&entry.key) else { continue };
            let mut next = Some(definition).filter(|definition| definition.merge != Merge::Reset);
            while let Some(layer) = next.take() {
                layers.push(layer);
                let Some(extends) = layer.get("extends") else { break };
                let name = extends.text().or_else(|| extends.get("service")?.text());
                let base = name.and_then(|name| section.get(name)).filter(|_| extends.get("file").is_none());
                next = base.filter(|base| !layers.iter().any(|layer| std::ptr::eq(*layer, *base)));
                if next.is_none() {
                    let reason = "The import only follows it to another service in the same file.";
                    report.warn_ignored(extends.line, "`extends`", reason);
                    is_partial = true;
                }
            }
            if definition.merge != Merge::Combine {
                break;
            }
        }
        Self { name: &entry.key, line: entry.line, layers, is_partial, read_keys: RefCell::new(vec!["extends"]) }
    }

    /// Returns a key's values, starting with the inherited ones. This doesn't count as reading the key.
    pub(super) fn peek(&self, key: &str) -> Vec<&'a Yaml> {
        let mut values = Vec::new();
        for value in self.layers.iter().rev().filter_map(|layer| layer.get(key)) {
            if value.merge != Merge::Combine {
                values.clear();
            }
            values.extend((value.merge != Merge::Reset).then_some(value));
        }
        values
    }

    /// Reads a key's values, starting with the inherited ones.
    pub(super) fn values(&self, key: &'static str) -> Vec<&'a Yaml> {
        let mut read = self.read_keys.borrow_mut();
        if !read.contains(&key) {
            read.push(key);
        }
        self.peek(key)
    }

    /// Reads a scalar, or a list's items joined with spaces.
    pub(super) fn text(&self, key: &'static str) -> String {
        self.values(key).last().map(|value| words(value).join(" ")).unwrap_or_default()
    }

    /// Reads the items of a list, or the keys of a map.
    pub(super) fn list(&self, key: &'static str) -> Vec<&'a str> {
        self.values(key).into_iter().flat_map(words).collect()
    }

    /// Returns the line of a key, or of the service if it doesn't have that key.
    pub(super) fn line_of(&self, key: &str) -> u32 {
        self.entries().find(|entry| entry.key == key).map_or(self.line, |entry| entry.line)
    }

    fn entries(&self) -> impl Iterator<Item = &'a Entry> {
        self.layers.iter().flat_map(|layer| layer.entries())
    }

    /// Reports the keys that Compose rejects.
    pub(super) fn check_keys(&self, report: &mut Report) {
        for Entry { key, line, value } in self.entries().filter(|it| it.value.merge != Merge::Reset) {
            let shape = match (key.as_str(), &value.value) {
                ("environment" | "networks", Value::Null | Value::Text(_)) => "a list or a map",
                ("ports" | "volumes" | "links", Value::Null | Value::Text(_) | Value::Map(_)) => "a list",
                _ => "",
            };
            if !shape.is_empty() {
                report.warn_compose_rejects(*line, format!("`{key}` must be {shape}."), "");
            } else if !has_word(KEYS, key) && !key.starts_with("x-") && !report.is_full() {
                let suggestion = nearest(key, &KEYS.split(' ').collect::<Vec<_>>());
                let help = suggestion.map(|suggestion| format!(" Did you mean `{suggestion}`?")).unwrap_or_default();
                report.warn_compose_rejects(*line, format!("A service can't have the key `{key}`."), &help);
            }
        }
    }

    /// Reports the keys that haven't been read, and the unset variables in those that have.
    pub(super) fn report_unread(&self, report: &mut Report) {
        let mut unread: Vec<&Entry> = Vec::new();
        for entry in self.entries().filter(|entry| has_word(KEYS, &entry.key)) {
            if !self.read_keys.borrow().iter().any(|key| *key == entry.key)
                && unread.iter().all(|it| it.key != entry.key)
            {
                unread.push(entry);
            }
        }
        if let Some(first) = unread.first() {
            let keys = comma_separated(unread.iter().map(|entry| &entry.key));
            let reason = "The import uses a service's image, names, networks, ports, and environment.";
            report.note(first.line, format!("These keys have no effect in the simulation: {keys}."), reason, None);
        }
        let read = self.read_keys.borrow().clone();
        for value in read.into_iter().flat_map(|key| self.peek(key)) {
            report_unset(value, report);
        }
    }

    pub(super) fn networks(&self) -> Vec<String> {
        let networks = self.list("networks");
        if networks.is_empty() { vec!["default".into()] } else { networks.into_iter().map(str::to_owned).collect() }
    }

    /// Returns the aliases in `links`, each with the service that it stands for.
    pub(super) fn links(&self) -> Vec<(String, String)> {
        let pairs = self.list("links").into_iter().filter_map(|link| link.split_once(':'));
        pairs.take(MAX_ADDRESSES).map(|(service, alias)| (alias.to_owned(), service.to_owned())).collect()
    }

    /// Returns the names that other containers can use to reach this service, starting with its host name.
    pub(super) fn names(&self, report: &mut Report) -> Vec<Arc<str>> {
        let (host, container) = (self.text("hostname"), self.text("container_name"));
        let networks = self.values("networks").into_iter().flat_map(Yaml::entries);
        let aliases = networks.flat_map(|it| [it.value.get("aliases"), it.value.get("ipv4_address")]).flatten();
        let mut candidates = vec![&*host, self.name];
        for aliases in aliases {
            candidates.extend(words(aliases));
        }
        candidates.push(&container);
        let mut names = Vec::new();
        for name in candidates.into_iter().filter(|name| !name.is_empty()) {
            if name.len() > 64 || !name.starts_with(|c: char| c.is_ascii_alphanumeric()) || !is_valid_name(name) {
                report.warn_ignored(self.line, &format!("The name `{name}`"), "It isn't a valid host name.");
            } else if names.len() == MAX_ADDRESSES {
                report.warn_over_limit(self.line, "names", MAX_ADDRESSES);
            } else if !names.contains(&name.into()) {
                names.push(name.into());
            }
        }
        if names.is_empty() { vec!["kafka".into()] } else { names }
    }

    /// Returns the published TCP ports.
    pub(super) fn ports(&self, report: &mut Report) -> Vec<Port> {
        let mut published: Vec<Port> = Vec::new();
        for item in self.values("ports").into_iter().flat_map(Yaml::items).filter(|item| !item.is_invalid) {
            let field = |key: &str| item.get(key).and_then(Yaml::text).unwrap_or_default();
            let long_syntax =
                || format!("{}:{}:{}/{}", field("host_ip"), field("published"), field("target"), field("protocol"));
            let text = item.text().map_or_else(long_syntax, str::to_ascii_lowercase);
            let (text, protocol) = text.split_once('/').unwrap_or((&text, ""));
            let mut parts = text.rsplitn(3, ':');
            let (container_port, host_port) =
                (parts.next().and_then(parse_port_range), parts.next().filter(|it| !matches!(*it, "" | "0")));
            let address = parts.next().filter(|address| *address != "0.0.0.0").unwrap_or_default();
            let is_address = address.chars().all(|c| c.is_ascii_hexdigit() || ".:[]".contains(c));
            let ranges = match (container_port.filter(|_| is_address), host_port.map(parse_port_range)) {
                _ if !matches!(protocol, "" | "tcp") => continue,
                (Some(container_port), Some(Some(host_port)))
                    if container_port.len() == 1 || container_port.len() == host_port.len() =>
                {
                    host_port.zip(container_port)
                }
                (Some(container_port), None) => {
                    let message = format!("Docker assigns the host port for {}.", text.trim_matches(':'));
                    report.note(item.line, message, "The port changes on every start, and is 32768 or higher.", None);
                    let first = EPHEMERAL_PORTS.start + ((self.line as usize * 8 + published.len()) % 1_900) as u16;
                    (first..=u16::MAX).zip(container_port)
                }
                _ => {
                    let message = format!("Invalid port `{}`.", text.trim_start_matches(':'));
                    report.warn_compose_rejects(item.line, message, " Use the format \"9092:9092\".");
                    continue;
                }
            };
            for (host_port, container_port) in ranges {
                let port = Port { address: address.to_owned(), host_port, container_port };
                if published.len() == MAX_ADDRESSES {
                    report.warn_over_limit(item.line, "ports", MAX_ADDRESSES);
                    break;
                } else if !published.contains(&port) {
                    published.push(port);
                }
            }
        }
        published
    }

    /// Reads the environment from maps or lists of `NAME=value`. If a name repeats, the last value wins. A name without
    /// a value is taken from `variables`, or left out.
    pub(super) fn environment(&self, variables: super::Variables<'_>, report: &mut Report) -> Vec<Setting> {
        let mut settings: Vec<Setting> = Vec::new();
        for environment in self.values("environment") {
            let map_entries = environment.entries().iter().map(|it| (it.line, Some(&*it.key), &*it.value));
            let items = if matches!(environment.value, Value::List(_)) { environment.items() } else { Vec::new() };
            for (line, key, value) in map_entries.chain(items.into_iter().map(|item| (item.line, None, item))) {
                let (name, text) = match (key, &value.value) {
                    (Some(key), Value::Text(_) | Value::Null) => (key, value.text()),
                    (None, Value::Text(text)) => text.split_once('=').map_or((&**text, None), |it| (it.0, Some(it.1))),
                    (None, _) if value.is_invalid => continue,
                    _ => {
                        let help = " Write `NAME: value` in a map, or `- NAME=value` in a list.";
                        report.warn_compose_rejects(line, "Invalid environment variable.".into(), help);
                        continue;
                    }
                };
                if key.is_none() && name.ends_with(' ') {
                    report.warn_compose_rejects(line, format!("There's a space after {}.", name.trim()), "");
                }
                let name = name.trim();
                settings.retain(|known| known.name != name);
                let text = text.map(str::to_owned).or_else(|| variables(name)).filter(|_| value.merge != Merge::Reset);
                settings.extend(text.map(|value| Setting { name: name.to_owned(), value, line }));
            }
        }
        settings
    }
}

/// Returns a scalar, a list's items, or a map's keys.
pub(super) fn words(yaml: &Yaml) -> Vec<&str> {
    yaml.items().into_iter().filter_map(Yaml::text).chain(yaml.entries().iter().map(|entry| &*entry.key)).collect()
}

fn report_unset(yaml: &Yaml, report: &mut Report) {
    for name in &yaml.unset {
        let reason = "It expands to an empty string. Set it in the environment or in `.env`, or give it a default: \
             ${NAME:-value}.";
        report.warn(yaml.line, format!("Variable {name} isn't set."), reason, None);
    }
    if let Value::List(items) = &yaml.value {
        for item in items {
            report_unset(item, report);
        }
    }
    for entry in yaml.entries() {
        report_unset(&entry.value, report);
    }
}

/// Parses `9092` or `9092-9094`.
fn parse_port_range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let (first, last): (u16, u16) = (first.parse().ok()?, last.parse().ok()?);
    (0 < first && first <= last).then_some(first..=last)
}
