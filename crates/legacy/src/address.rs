//! The released form of the page's URL query. These types can't change, so the page uses [`terrarium_model::route`], which
//! lists the parameters.

use terrarium_base::SimTime;
use terrarium_base::format::format_exact_seconds;
use terrarium_base::reports::MemberChange;
use terrarium_model::compare::Sides;
use terrarium_model::forms::Owner;
use terrarium_model::url::{STEPS, parse_time, percent_decode, percent_encode};

/// The page's main view.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum View {
    /// The course overview, which links to everything else.
    #[default]
    Course,
    /// The page for teachers, which includes a class's results.
    Class,
    Sandbox,
    /// The lesson with this number.
    Lesson(String),
    /// The printable handout for the module with this number.
    Handout(u32),
    /// The editor for a custom lesson, identified by its name in this browser.
    Make(String),
    /// The live view, with the gateway's token (may be empty).
    Live(String),
    /// The code lab, with the name of the example to open (may be empty).
    Lab(String),
    /// The summary of the module with this number.
    Summary(u32),
    /// The assessment with this keyword.
    Exam(String),
    /// The experiments, with the name of a built-in question (may be empty).
    Experiments(String),
}

impl View {
    /// Returns `true` if the view shows a cluster, either the user's or a lesson's.
    pub fn has_stage(&self) -> bool {
        matches!(self, Self::Sandbox | Self::Lesson(_) | Self::Make(_) | Self::Lab(_))
    }

    fn from_parameter(name: &str, value: &str) -> Option<Self> {
        match name {
            "course" => Some(Self::Course),
            "class" | "teach" => Some(Self::Class),
            "sandbox" => Some(Self::Sandbox),
            "lesson" if !value.is_empty() => Some(Self::Lesson(value.to_owned())),
            "live" => Some(Self::Live(value.to_owned())),
            "lab" => Some(Self::Lab(value.to_owned())),
            "experiments" => Some(Self::Experiments(value.to_owned())),
            "handout" => value.parse().ok().map(Self::Handout),
            "summary" => value.parse().ok().map(Self::Summary),
            "exam" => Some(Self::Exam(value.to_owned())),
            "make" if !value.is_empty() => Some(Self::Make(value.to_owned())),
            _ => None,
        }
    }
}

/// A tab below the stage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tab {
    /// Leadership over time.
    #[default]
    Timeline,
    /// The inspector, when there's no room for it at the side.
    Inspector,
    /// The event log.
    Log,
    Messages,
    /// ZooKeeper's znodes and sessions, in ZooKeeper mode.
    ZooKeeper,
    /// Consumer groups.
    Groups,
    /// Applications with their processes and tasks.
    Applications,
    Records,
    /// The schema registry's subjects, if there is a registry.
    Schemas,
    Metrics,
    /// The stage's content as tables.
    Tables,
    Terminal,
}

impl Tab {
    /// All tabs, in display order.
    pub const ALL: [Self; 12] = [
        Self::Timeline,
        Self::ZooKeeper,
        Self::Inspector,
        Self::Log,
        Self::Messages,
        Self::Groups,
        Self::Applications,
        Self::Records,
        Self::Schemas,
        Self::Metrics,
        Self::Tables,
        Self::Terminal,
    ];

    /// Returns the tab's URL keyword.
    pub fn word(self) -> &'static str {
        match self {
            Self::Timeline => "timeline",
            Self::Inspector => "inspector",
            Self::Log => "log",
            Self::Messages => "messages",
            Self::ZooKeeper => "zookeeper",
            Self::Groups => "groups",
            Self::Applications => "applications",
            Self::Records => "records",
            Self::Schemas => "schemas",
            Self::Metrics => "metrics",
            Self::Tables => "tables",
            Self::Terminal => "terminal",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Dialog {
    /// Keyboard shortcuts.
    Keys,
    /// The glossary.
    Terms,
    /// The saved sessions.
    Sessions,
    /// A link to the session.
    Share,
    /// The guarantees, and whether each one holds.
    Laws,
    /// A Jepsen-style analysis of the history.
    Judgement,
    /// The conditions that pause the simulation.
    Breakpoints,
    /// The search for faults that break the setup.
    Explorer,
    /// Shows how groups rebalance after this membership change.
    Rebalancing(MemberChange),
    Branches,
    /// The form for changing the past.
    WhatIf,
    /// Two histories side by side, covering the whole view.
    Compare(Sides),
    /// The form for adding a broker, topic, client, or group.
    New,
    /// The form for creating a new cluster.
    Cluster,
    /// The configs of a topic, broker, or client.
    Configs(Owner),
}

impl Dialog {
    fn keyword(&self) -> String {
        match self {
            Self::Keys => "keys".into(),
            Self::Terms => "terms".into(),
            Self::Sessions => "sessions".into(),
            Self::Share => "share".into(),
            Self::Laws => "laws".into(),
            Self::Judgement => "judgement".into(),
            Self::Breakpoints => "breakpoints".into(),
            Self::Explorer => "explorer".into(),
            Self::Rebalancing(MemberChange::Joins) => "rebalancing:joins".into(),
            Self::Rebalancing(MemberChange::Leaves) => "rebalancing:leaves".into(),
            Self::Rebalancing(MemberChange::Dies) => "rebalancing:dies".into(),
            Self::Rebalancing(MemberChange::Restarts) => "rebalancing:restarts".into(),
            Self::Configs(Owner::Group(name)) => format!("configs:group:{name}"),
            Self::Branches => "branches".into(),
            Self::WhatIf => "what-if".into(),
            Self::Compare(Sides::Branches([left, right])) => format!("compare:{left}:{right}"),
            Self::Compare(Sides::Bet(option)) => format!("compare:bet:{option}"),
            Self::Compare(Sides::Modes) => "compare:modes".into(),
            Self::New => "new".into(),
            Self::Cluster => "cluster".into(),
            Self::Configs(Owner::Brokers) => "configs:brokers".into(),
            Self::Configs(Owner::Broker(id)) => format!("configs:broker:{id}"),
            Self::Configs(Owner::Topic(name)) => format!("configs:topic:{name}"),
            Self::Configs(Owner::Producer(name)) => format!("configs:producer:{name}"),
            Self::Configs(Owner::Consumer(name)) => format!("configs:consumer:{name}"),
        }
    }

    fn from_keyword(keyword: &str) -> Option<Self> {
        let mut parts = keyword.splitn(3, ':');
        let name = (parts.next(), parts.next(), parts.next().filter(|name| !name.is_empty()));
        Some(match name {
            (Some("keys"), None, _) => Self::Keys,
            (Some("terms"), None, _) => Self::Terms,
            (Some("sessions"), None, _) => Self::Sessions,
            (Some("share"), None, _) => Self::Share,
            (Some("laws"), None, _) => Self::Laws,
            (Some("judgement"), None, _) => Self::Judgement,
            (Some("breakpoints"), None, _) => Self::Breakpoints,
            (Some("explorer"), None, _) => Self::Explorer,
            (Some("rebalancing"), Some("joins"), _) => Self::Rebalancing(MemberChange::Joins),
            (Some("rebalancing"), Some("leaves"), _) => Self::Rebalancing(MemberChange::Leaves),
            (Some("rebalancing"), Some("dies"), _) => Self::Rebalancing(MemberChange::Dies),
            (Some("rebalancing"), Some("restarts"), _) => Self::Rebalancing(MemberChange::Restarts),
            (Some("configs"), Some("group"), Some(name)) => Self::Configs(Owner::Group(name.into())),
            (Some("branches"), None, _) => Self::Branches,
            (Some("what-if"), None, _) => Self::WhatIf,
            (Some("compare"), Some("modes"), None) => Self::Compare(Sides::Modes),
            (Some("compare"), Some("bet"), Some(option)) => Self::Compare(Sides::Bet(option.parse().ok()?)),
            (Some("compare"), Some(left), Some(right)) => {
                Self::Compare(Sides::Branches([left.parse().ok()?, right.parse().ok()?]))
            }
            (Some("new"), None, _) => Self::New,
            (Some("cluster"), None, _) => Self::Cluster,
            (Some("configs"), Some("brokers"), None) => Self::Configs(Owner::Brokers),
            (Some("configs"), Some("broker"), Some(id)) => Self::Configs(Owner::Broker(id.parse().ok()?)),
            (Some("configs"), Some("topic"), Some(name)) => Self::Configs(Owner::Topic(name.into())),
            (Some("configs"), Some("producer"), Some(name)) => Self::Configs(Owner::Producer(name.into())),
            (Some("configs"), Some("consumer"), Some(name)) => Self::Configs(Owner::Consumer(name.into())),
            _ => return None,
        })
    }
}

/// A parsed URL query.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Address {
    pub view: View,
    /// The step to open the lesson at.
    pub step: Option<String>,
    /// The path through the course that the learner is following.
    pub path: Option<String>,
    pub tab: Tab,
    pub dialog: Option<Dialog>,
    /// The time to start at.
    pub moment: Option<SimTime>,
    /// Whether presentation mode is on.
    pub present: bool,
    /// Whether the page is embedded in another page.
    pub embed: bool,
    /// Whether to show the speaker notes.
    pub notes: bool,
    /// The seed for a new session.
    pub seed: Option<u64>,
    /// The name of the scenario that the sandbox starts with.
    pub scenario: Option<String>,
    /// Unrecognized parameters, verbatim.
    pub rest: Vec<String>,
}

impl Address {
    /// Parses a URL query, with or without its `?`.
    pub fn parse(query: &str) -> Self {
        let (mut address, mut view, mut implies_sandbox) = (Self::default(), None, false);
        for part in query.strip_prefix('?').unwrap_or(query).split('&').filter(|part| !part.is_empty()) {
            let (name, value) = part.split_once('=').unwrap_or((part, ""));
            let (name, value) = (percent_decode(name), percent_decode(value));
            if let Some(named) = View::from_parameter(&name, &value) {
                view = Some(named);
            } else if address.apply_parameter(&name, &value).is_some() {
                implies_sandbox = true;
            } else {
                implies_sandbox |= name == "scene";
                address.rest.push(part.to_owned());
            }
        }
        // Links that predate the course refer to the sandbox without naming it.
        implies_sandbox &= address.other("playlist").is_none();
        address.view = view.unwrap_or(if implies_sandbox { View::Sandbox } else { View::Course });
        address
    }

    /// Returns the value of a parameter in [`Self::rest`].
    pub fn other(&self, name: &str) -> Option<String> {
        let mut parts = self.rest.iter().map(|part| part.split_once('=').unwrap_or((part, "")));
        parts.find(|(other, _)| *other == name).map(|(_, value)| percent_decode(value))
    }

    /// Applies one parameter. Returns `None` if its name or value isn't recognized.
    fn apply_parameter(&mut self, name: &str, value: &str) -> Option<()> {
        match name {
            "tab" => self.tab = Tab::ALL.into_iter().find(|tab| tab.word() == value)?,
            "step" if STEPS.contains(&value) => self.step = Some(value.to_owned()),
            "path" if ["core", "build", "run"].contains(&value) => self.path = Some(value.to_owned()),
            "dialog" => self.dialog = Some(Dialog::from_keyword(value)?),
            "t" => self.moment = Some(parse_time(value)?),
            "present" => self.present = true,
            "embed" => self.embed = true,
            "notes" => self.notes = true,
            "seed" => self.seed = Some(value.parse().ok()?),
            "scenario" if !value.is_empty() => self.scenario = Some(value.to_owned()),
            _ => return None,
        }
        Some(())
    }

    /// Returns the address for a session opened from a link. Whatever was open belonged to the previous session and is
    /// closed, except for a comparison, which the link may ask for.
    pub fn of_session(before: &Self) -> Self {
        let Self { present, embed, rest, dialog, .. } = before.clone();
        let dialog = dialog.filter(|dialog| matches!(dialog, Dialog::Compare(Sides::Branches(_) | Sides::Modes)));
        // The code lab shows the same session, and a link created there is about its programs.
        let view = if matches!(before.view, View::Lab(_)) { View::Lab(String::new()) } else { View::Sandbox };
        Self { view, dialog, present, embed, rest, ..Self::default() }
    }

    /// Formats the address as a URL query, including the `?`. Returns an empty string if everything has its default
    /// value.
    pub fn query(&self) -> String {
        let mut parts = Vec::new();
        match &self.view {
            View::Course => {}
            View::Class => parts.push("teach".to_owned()),
            View::Sandbox => parts.push("sandbox".to_owned()),
            View::Live(token) if token.is_empty() => parts.push("live".to_owned()),
            View::Live(token) => parts.push(format!("live={}", percent_encode(token))),
            View::Lab(example) if example.is_empty() => parts.push("lab".to_owned()),
            View::Lab(example) => parts.push(format!("lab={}", percent_encode(example))),
            View::Experiments(name) if name.is_empty() => parts.push("experiments".to_owned()),
            View::Experiments(name) => parts.push(format!("experiments={}", percent_encode(name))),
            View::Lesson(id) => parts.push(format!("lesson={}", percent_encode(id))),
            View::Handout(number) => parts.push(format!("handout={number}")),
            View::Summary(number) => parts.push(format!("summary={number}")),
            View::Exam(kind) => parts.push(format!("exam={}", percent_encode(kind))),
            View::Make(name) => parts.push(format!("make={}", percent_encode(name))),
        }
        let views = parts.len();
        parts.extend(self.step.iter().map(|step| format!("step={step}")));
        parts.extend(self.path.iter().map(|path| format!("path={path}")));
        if self.tab != Tab::default() {
            parts.push(format!("tab={}", self.tab.word()));
        }
        parts.extend(self.dialog.as_ref().map(|dialog| format!("dialog={}", percent_encode(&dialog.keyword()))));
        parts.extend(self.moment.map(|at| format!("t={}", format_exact_seconds(at.0))));
        parts.extend(self.present.then(|| "present".to_owned()));
        parts.extend(self.embed.then(|| "embed".to_owned()));
        parts.extend(self.notes.then(|| "notes".to_owned()));
        parts.extend(self.seed.map(|seed| format!("seed={seed}")));
        parts.extend(self.scenario.as_ref().map(|name| format!("scenario={}", percent_encode(name))));
        parts.extend(self.rest.iter().cloned());
        if views == 0 && !parts.is_empty() {
            parts.insert(0, "course".to_owned());
        }
        if parts.is_empty() { String::new() } else { format!("?{}", parts.join("&")) }
    }

    /// Returns the number of overlays on top of the view. The back button closes them one at a time.
    pub fn depth(&self) -> u32 {
        u32::from(self.present) + u32::from(self.dialog.is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_base::Rng;
    use terrarium_model::route::Route;

    #[test]
    fn parses_and_formats_every_parameter() {
        let address =
            Address::parse("?lesson=6.1&step=bet&tab=log&dialog=configs:topic:my%20orders&t=12.5&present&seed=7");
        let expected = Address {
            view: View::Lesson("6.1".into()),
            step: Some("bet".into()),
            tab: Tab::Log,
            dialog: Some(Dialog::Configs(Owner::Topic("my orders".into()))),
            moment: Some(SimTime(12_500_000)),
            present: true,
            seed: Some(7),
            ..Address::default()
        };
        assert_eq!(address, expected);
        assert_eq!(
            address.query(),
            "?lesson=6.1&step=bet&tab=log&dialog=configs:topic:my%20orders&t=12.5&present&seed=7"
        );
        assert_eq!(Address::parse("?sandbox").query(), "?sandbox");
        assert_eq!((Address::parse("?class").view, Address::parse("?class").query()), (View::Class, "?teach".into()));
        assert_eq!(Address::parse("?tab=log").view, View::Sandbox, "links from before there was a course");
        assert_eq!((Address::parse("").view, Address::default().query()), (View::Course, String::new()));
        assert!(Address::parse("embed=1").embed);
        let scenario_address = Address::parse("?embed&scenario=leader-crash");
        assert_eq!(
            (&scenario_address.view, scenario_address.scenario.as_deref()),
            (&View::Sandbox, Some("leader-crash"))
        );
        assert_eq!(scenario_address.query(), "?sandbox&embed&scenario=leader-crash");
        assert_eq!(Address::parse("?lesson=1.1&notes&seed=3").query(), "?lesson=1.1&notes&seed=3");
        assert_eq!(Address::parse("?handout=6").view, View::Handout(6));
    }

    #[test]
    fn preserves_unrecognized_parameters() {
        let address = Address::parse("?colour=red&seed=soon&tab=%zz&t=-3&dialog=configs:broker:x&&=&lesson=");
        assert_eq!(Address { rest: vec![], ..address.clone() }, Address::default());
        assert_eq!(address.query(), "?course&colour=red&seed=soon&tab=%zz&t=-3&dialog=configs:broker:x&=&lesson=");
        assert_eq!(Address::parse("?scene=two-faults").view, View::Sandbox);
        assert_eq!(Address::parse("t=NaN&t=inf&t=1e300").moment, None);
    }

    #[test]
    fn any_query_parses_and_any_address_round_trips() {
        const PIECES: [&str; 34] = [
            "class",
            "scenario",
            "lesson",
            "handout",
            "notes",
            "6",
            "make",
            "step",
            "why",
            "tab",
            "dialog",
            "t",
            "seed",
            "present",
            "embed",
            "sandbox",
            "course",
            "scene",
            "=",
            "=",
            "=",
            "&",
            "&",
            "&",
            "%",
            "%4",
            "%2B",
            "+",
            "configs:topic:",
            "keys",
            "log",
            "1.5",
            "é",
            "?",
        ];
        let mut rng = Rng::stream(7, "addresses");
        for _ in 0..4_000 {
            let text: String = (0..rng.below(14)).map(|_| PIECES[rng.below(PIECES.len() as u64) as usize]).collect();
            let address = Address::parse(&text);
            assert_eq!(Address::parse(&address.query()), address, "{text}");
        }
    }

    /// Every released parameter, with valid and invalid values.
    fn released_parameters() -> Vec<String> {
        let plain = "course class teach sandbox lab lab=avro experiments experiments=zone-outage live live=a%2Bb \
            lesson=6.1 lesson= handout=6 handout=x summary=3 exam=final make=my-1 step=bet step=task step=x path=core \
            playlist=6.1,6.3 t=12.5 t=-1 present embed notes seed=7 scenario=leader-crash scene=x hand-in end é=%";
        let dialogs = "keys terms sessions share laws judgement breakpoints explorer rebalancing:joins \
            rebalancing:leaves rebalancing:dies rebalancing:restarts branches what-if compare:modes compare:bet:1 \
            compare:0:2 new cluster configs:brokers configs:broker:2 configs:topic:a%20b configs:producer:p \
            configs:consumer:c configs:group:g configs:topic compare";
        let mut parameters: Vec<String> = plain.split_whitespace().map(str::to_owned).collect();
        for ending in ["", ":", ":x"] {
            parameters.extend(dialogs.split_whitespace().map(|word| format!("dialog={word}{ending}")));
        }
        parameters.extend(Tab::ALL.map(|tab| format!("tab={}", tab.word())));
        parameters
    }

    #[test]
    fn every_released_url_means_what_it_meant() {
        let (parameters, mut rng) = (released_parameters(), Rng::stream(7, "routes"));
        let mixed = (0..5_000).map(|_| {
            let parts: Vec<&str> =
                (0..rng.below(6)).map(|_| &*parameters[rng.below(parameters.len() as u64) as usize]).collect();
            parts.join("&")
        });
        for query in parameters.iter().cloned().chain(mixed) {
            // The rebalance dialog has become a tab. A released address doesn't have that tab, so the terminal stands in.
            let parts =
                query.split('&').map(|it| if it.starts_with("dialog=rebalancing:") { "tab=terminal" } else { it });
            let (route, released) = (Route::parse(&query), Address::parse(&Vec::from_iter(parts).join("&")));

            // The timeline was the default, so a route names it but a released address doesn't.
            let mut unnamed = route.clone();
            if route.tab.keyword() == Tab::Timeline.word() {
                assert_eq!(released.tab, Tab::Timeline, "{query}");
                unnamed.tab = Default::default();
            }
            let unnamed = unnamed.query().replace("tab=protocols", "tab=terminal");
            assert_eq!((unnamed, &route.rest), (released.query(), &released.rest), "{query}");
            assert_eq!(Route::parse(&route.query()), route, "{query}");
        }
    }
}
