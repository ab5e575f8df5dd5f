//! The scenarios that a session can start from: plain clusters, and stories in which something happens.
//!
//! Each is a script whose leading notes are its title and description. A story's thumbnail is generated from its run,
//! and a golden test checks that they still match.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scenario {
    /// The file name without its extension.
    pub name: &'static str,
    /// The gallery section that a story is in. `None` for a plain cluster.
    pub group: Option<&'static str>,
    pub script: &'static str,
}

macro_rules! scenarios {
    ($($group:expr => $($name:literal)+;)+) => {
        [$($(Scenario {
            name: $name,
            group: $group,
            script: include_str!(concat!("../../../www/scenarios/", $name, ".terra")),
        },)+)+]
    };
}

/// All scenarios, in display order. The library exports the first 36, so new ones go at the end.
pub const SCENARIOS: [Scenario; 51] = scenarios! {
    None => "one-broker" "three-brokers" "empty" "first" "zookeeper";
    Some("When a broker fails") => "leader-crash" "controlled-shutdown" "leader-pause" "leader-cut-off" "follower-cut-off"
        "slow-followers" "unclean-election" "rack-loss" "cluster-failover";
    Some("Consumer groups") => "group-eager" "group-cooperative" "group-consumer-protocol" "static-member" "poll-too-slow"
        "coordinator-crash" "share-lock-expiry";
    Some("Data loss and duplicates") => "retry-duplicates" "retry-reorders" "crash-before-commit" "power-loss";
    Some("Controllers") => "controller-crash" "no-quorum";
    Some("Older Kafka, with ZooKeeper") => "zookeeper-leader-crash" "zookeeper-controller-crash" "zookeeper-no-majority";
    Some("Producers and consumers") => "first-record" "nearest-replica" "delivery-timeout" "poison-pill" "connect-dead-letters"
        "word-count";
    Some("In production") => "slow-disk" "reassignment-throttle" "big-cluster";
    Some("More about rebalances") => "group-forms" "restart-waits" "slow-rebalance" "range-idle" "shared-group"
        "new-partition" "cooperative-migration";
    Some("Clients after a broker failure") => "bootstrap-down" "offsets-one-replica" "offset-jump";
    None => "three-racks";
    Some("Keys and partitions") => "two-hashes";
};

/// The cluster on the home page. The gallery doesn't offer it.
pub static HOME: Scenario =
    Scenario { name: "home", group: None, script: include_str!("../../../www/scenarios/hero/cluster.terra") };

/// The seed that scenarios run with, so that a story matches its thumbnail and a starter always has the same leaders.
pub const STORY_SEED: u64 = 1;

impl Scenario {
    /// Returns the scenario with this script, or with an earlier version of it.
    pub fn of(script: &str) -> Option<&'static Self> {
        SCENARIOS
            .iter()
            .find(|scenario| scenario.script == script)
            .or_else(|| Self::named(name_of_version(fnv(script))?))
    }

    pub fn named(name: &str) -> Option<&'static Self> {
        SCENARIOS.iter().find(|scenario| scenario.name == name)
    }

    /// Returns the scenario that has this title, or used to.
    pub fn titled(title: &str) -> Option<&'static Self> {
        let former = || Self::named(versions().find(|[.., former]| *former == title)?[0]);
        SCENARIOS.iter().find(|scenario| scenario.title() == title).or_else(former)
    }

    pub fn title(&self) -> &'static str {
        title(self.script)
    }

    /// Returns the description.
    pub fn text(&self) -> String {
        notes(self.script).skip(1).collect::<Vec<_>>().join(" ")
    }
}

/// Returns the name, hash, and title of every version of every scenario. A save contains its scenario's text, so lines
/// are only ever added to this file.
fn versions() -> impl Iterator<Item = [&'static str; 3]> {
    include_str!("scenario_versions.txt").lines().filter_map(|line| {
        let mut fields = line.splitn(3, ' ');
        Some([fields.next()?, fields.next()?, fields.next()?])
    })
}

/// Returns the line that lists a scenario's current version in `scenario_versions.txt`.
pub fn version_line(scenario: &Scenario) -> String {
    format!("{} {:016x} {}\n", scenario.name, fnv(scenario.script), scenario.title())
}

fn name_of_version(hash: u64) -> Option<&'static str> {
    versions().find(|[_, known, _]| u64::from_str_radix(known, 16) == Ok(hash)).map(|[name, ..]| name)
}

fn notes(script: &str) -> impl Iterator<Item = &str> {
    script.lines().map_while(|line| line.strip_prefix("> "))
}

fn title(script: &str) -> &str {
    notes(script).next().unwrap_or_default().trim_start_matches("# ")
}

/// What the engine needs to know about a built-in scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BuiltIn<'a> {
    pub title: &'a str,
    pub is_story: bool,
}

impl<'a> BuiltIn<'a> {
    /// Recognizes any version of a scenario. Unlike [`Scenario::of`], this doesn't link every script into the wasm.
    pub fn of(script: &'a str) -> Option<Self> {
        static KNOWN: [(u64, &str, bool); SCENARIOS.len()] = {
            let (mut known, mut index) = ([(0, "", false); SCENARIOS.len()], 0);
            while index < known.len() {
                known[index] = (fnv(SCENARIOS[index].script), SCENARIOS[index].name, SCENARIOS[index].group.is_some());
                index += 1;
            }
            known
        };
        let hash = fnv(script);
        let name = name_of_version(hash);
        let found = KNOWN.iter().find(|known| known.0 == hash || Some(known.1) == name);
        found.map(|&(.., is_story)| Self { title: title(script), is_story })
    }
}

/// FNV-1a, which is simple enough to run at compile time.
const fn fnv(text: &str) -> u64 {
    let (mut hash, mut rest) = (0xcbf2_9ce4_8422_2325_u64, text.as_bytes());
    while let [byte, after @ ..] = rest {
        hash = (hash ^ *byte as u64).wrapping_mul(0x0100_0000_01b3);
        rest = after;
    }
    hash
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SortedSet;
    use std::path::Path;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "scenarios are files")]
    fn every_scenario_is_listed_with_its_own_title_and_description() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../www/scenarios");
        let files = std::fs::read_dir(folder).expect("the folder").map(|entry| entry.expect("an entry").path());
        let files = files.filter(|path| path.extension().is_some_and(|ending| ending == "terra")).count();
        assert_eq!(files, SCENARIOS.len());
        let titles: SortedSet<&str> = SCENARIOS.iter().map(Scenario::title).collect();
        assert_eq!(titles.len(), SCENARIOS.len());
        for scenario in &SCENARIOS {
            let (name, title, text) = (scenario.name, scenario.title(), scenario.text());
            assert!(!title.is_empty() && title.len() < 40 && text.ends_with('.'), "{name}");
            assert!((40..260).contains(&text.len()), "{name}: {}", text.len());
            assert_eq!((Scenario::of(scenario.script), Scenario::titled(title)), (Some(scenario), Some(scenario)));
            assert_eq!(BuiltIn::of(scenario.script), Some(BuiltIn { title, is_story: scenario.group.is_some() }));
            assert_eq!(BuiltIn::of(&format!("{}run 1s", scenario.script)), None);
        }
    }
}
