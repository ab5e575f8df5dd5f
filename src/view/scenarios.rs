//! What a session can begin with: plain clusters, and stories in which something happens. Each is a script whose first notes
//! are its title and what is in it. A story's picture is made from its run: a golden test compares the two.

use super::chronicle::{Chronicle, Mark};
use super::scene::Scene;
use super::timeline::{Timeline, timeline};
use crate::base::{SimDuration, SimTime};

/// A scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scenario {
    /// Its file's name, without the ending.
    pub name: &'static str,
    /// What kind of story it is; none of a plain cluster.
    pub group: Option<&'static str>,
    /// Its script.
    pub script: &'static str,
}

macro_rules! scenarios {
    ($($group:expr => $($name:literal)+;)+) => {
        [$($(Scenario {
            name: $name,
            group: $group,
            script: include_str!(concat!("../../www/scenarios/", $name, ".terra")),
        },)+)+]
    };
}

/// All scenarios, in the order in which they are offered.
pub const SCENARIOS: [Scenario; 34] = scenarios! {
    None => "one-broker" "three-brokers" "empty" "first" "zookeeper";
    Some("When a broker fails") => "leader-crash" "controlled-shutdown" "leader-pause" "leader-cut-off" "follower-cut-off"
        "slow-followers" "unclean-election" "rack-loss" "cluster-failover";
    Some("Consumer groups") => "group-eager" "group-cooperative" "static-member" "poll-too-slow" "coordinator-crash";
    Some("Lost and written twice") => "retry-duplicates" "retry-reorders" "crash-before-commit" "power-loss";
    Some("Controllers") => "controller-crash" "no-quorum";
    Some("Older Kafka, with ZooKeeper") => "zookeeper-leader-crash" "zookeeper-controller-crash" "zookeeper-no-majority";
    Some("Producers and consumers") => "first-record" "nearest-replica" "delivery-timeout" "poison-pill" "connect-dead-letters"
        "word-count";
};

/// The seed on which stories are told: the run is the one in the picture.
pub const STORY_SEED: u64 = 1;

/// A cluster that is left alone for so long has been set up.
const QUIET: SimDuration = SimDuration::from_secs(2);
/// How long before its first event a story begins.
const LEAD: SimDuration = SimDuration::from_millis(500);
/// The width for which a picture's marks are put together.
const WIDTH: f64 = 320.0;
/// The most lanes of a picture.
const LANES: usize = 3;

impl Scenario {
    /// The scenario that a script is.
    pub fn of(script: &str) -> Option<&'static Self> {
        SCENARIOS.iter().find(|scenario| scenario.script == script)
    }

    /// The scenario with this name.
    pub fn named(name: &str) -> Option<&'static Self> {
        SCENARIOS.iter().find(|scenario| scenario.name == name)
    }

    /// The scenario with this title.
    pub fn titled(title: &str) -> Option<&'static Self> {
        SCENARIOS.iter().find(|scenario| scenario.title() == title)
    }

    fn notes(&self) -> impl Iterator<Item = &'static str> {
        self.script.lines().map_while(|line| line.strip_prefix("> "))
    }

    /// Its title.
    pub fn title(&self) -> &'static str {
        self.notes().next().unwrap_or_default().trim_start_matches("# ")
    }

    /// What is in it.
    pub fn text(&self) -> String {
        self.notes().skip(1).collect::<Vec<_>>().join(" ")
    }

    /// The seed that its sessions have; none: any.
    pub fn seed(&self) -> Option<u64> {
        self.group.map(|_| STORY_SEED)
    }
}

/// When a story begins: just before the first thing that is done to a cluster that has been set up.
pub fn beginning(marks: &[Mark]) -> Option<SimTime> {
    let mut last = None;
    for at in marks.iter().filter(|mark| mark.kind.is_command()).map(|mark| mark.at) {
        if last.replace(at).is_some_and(|last| at.since(last) >= QUIET) {
            return Some(SimTime(at.0 - LEAD.0));
        }
    }
    None
}

/// The picture of a story that ends at `end`: its timeline from its beginning on, with the lanes in which most happens.
pub fn picture(chronicle: &Chronicle, scene: &Scene, end: SimTime) -> Timeline {
    let whole = end.0 as f64;
    let begin = beginning(chronicle.marks()).map_or(0.0, |at| at.0 as f64 / whole);
    // A thousandth of its width is less than anybody sees.
    let place = |x: f64| ((x - begin).max(0.0) / (1.0 - begin) * 1e3).round() / 1e3;
    let Timeline { mut marks, mut lanes, mut members, .. } = timeline(chronicle, scene, whole, WIDTH / (1.0 - begin));
    marks.retain(|mark| mark.x >= begin);
    for mark in &mut marks {
        (mark.x, mark.at) = (place(mark.x), SimTime::ZERO);
        mark.text.clear();
    }
    for span in lanes.iter_mut().flat_map(|lane| &mut lane.spans) {
        (span.from, span.to) = (place(span.from), place(span.to));
    }
    for span in members.iter_mut().flat_map(|lane| &mut lane.spans) {
        (span.from, span.to) = (place(span.from), place(span.to));
    }
    lanes.iter_mut().for_each(|lane| lane.spans.retain(|span| span.to > span.from));
    members.iter_mut().for_each(|lane| lane.spans.retain(|span| span.to > span.from));
    members.retain(|lane| !lane.spans.is_empty());
    // A lane in which nothing changes says nothing beside others.
    if lanes.iter().any(|lane| lane.spans.len() > 1) || !members.is_empty() {
        lanes.retain(|lane| lane.spans.len() > 1);
    }
    lanes.truncate(LANES);
    members.truncate(LANES + 1 - lanes.len());
    Timeline { marks, lanes, members, ..Timeline::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SortedSet;
    use std::path::Path;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "scenarios are files")]
    fn every_scenario_is_offered_with_a_title_and_a_text_of_its_own() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("www/scenarios");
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
        }
    }
}
