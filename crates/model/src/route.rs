//! Parses and formats the URL query that says what is open on the page, so that links, reloads, and the back button all
//! restore the same view.
//!
//! | Parameter | Meaning |
//! |---|---|
//! | none, or `course` | the course |
//! | `sandbox` | the sandbox, which is also the default if any parameter below appears without a view |
//! | `lab` | the code lab; `lab=avro` opens an example in it |
//! | `experiments` | the experiments; `experiments=zone-outage` opens a built-in question |
//! | `live=TOKEN` | the live view of the gateway that serves the page; without a token, how to start one |
//! | `lesson=6.1` | a lesson |
//! | `oncall`, `incident=7` | the incidents, or one of them |
//! | `errors`, `error=poll-timeout` | the error catalog, or one of its messages |
//! | `cause=slow-batch` | the scenario for one cause of an error; `from=poll-timeout` adds a link back to that message |
//! | `explain` | the box for pasting a log |
//! | `teach`, `class` | the page for teachers |
//! | `playlist=6.1,6.3` | the playlist that **Next** follows; without a view, its overview |
//! | `handout=6` | a printable course module; `handout=0` prints the playlist |
//! | `summary=6` | a module's summary |
//! | `task=4` | a module's open task |
//! | `exam=final` | an assessment: `final`, `core`, `build`, or `run` |
//! | `path=core` | the path that **Next** follows: `core`, `build`, or `run` |
//! | `make=my-1` | the editor for a custom lesson |
//! | `step=bet` | the lesson's step; a learner who hasn't reached it gets the prediction first |
//! | `tab=log` | the drawer's page |
//! | `dialog=keys` | the open dialog; `dialog=configs:topic:orders` shows a topic's configs |
//! | `t=12.5` | the time to start at, in simulated seconds |
//! | `present`, `embed` | presentation mode, or embedded in another page |
//! | `detour` | the detour that this browser tab took from the view; other tabs get the view itself |
//! | `notes` | the speaker notes for a presentation of the view |
//! | `seed=7` | the seed for a new session or for the lesson's run |
//! | `scenario=leader-crash` | the scenario that the sandbox starts with; nothing from it is saved |
//!
//! Unknown parameters are preserved.

use crate::base::SimTime;
use crate::base::format::format_exact_seconds;
use crate::compare::Sides;
use crate::forms::Owner;
use crate::url::{STEPS, parse_time, percent_decode, percent_encode};

/// Starts the name that an incident has in a playlist, and in [`View::Lesson`].
pub const INCIDENT_PREFIX: &str = "incident-";

/// The page's main view.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum View {
    /// The course overview, which links to everything else.
    #[default]
    Course,
    /// The page for teachers, which includes a class's results.
    Teach,
    /// The incidents.
    OnCall,
    /// The page of the error message with this ID, or the list if it's empty.
    Errors(String),
    /// The scenario with this name in `www/errors`.
    Cause(String),
    /// The box for pasting a log.
    Explain,
    Sandbox,
    /// The lesson with this number, or any other item that a playlist can have.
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
    /// The open task of the module with this number.
    Task(u32),
    /// The assessment with this keyword.
    Exam(String),
    /// The experiments, with the name of a built-in question (may be empty).
    Experiments(String),
}

impl View {
    fn from_param(name: &str, value: &str) -> Option<Self> {
        match name {
            "course" => Some(Self::Course),
            "class" | "teach" => Some(Self::Teach),
            "oncall" => Some(Self::OnCall),
            "error" | "errors" => Some(Self::Errors(value.to_owned())),
            "cause" if value.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') => {
                Some(Self::Cause(value.to_owned()))
            }
            "incident" => Some(Self::Lesson(format!("{INCIDENT_PREFIX}{value}"))),
            "explain" => Some(Self::Explain),
            "sandbox" => Some(Self::Sandbox),
            "lesson" if !value.is_empty() => Some(Self::Lesson(value.to_owned())),
            "live" => Some(Self::Live(value.to_owned())),
            "lab" => Some(Self::Lab(value.to_owned())),
            "experiments" => Some(Self::Experiments(value.to_owned())),
            "handout" => value.parse().ok().map(Self::Handout),
            "summary" => value.parse().ok().map(Self::Summary),
            "task" => value.parse().ok().map(Self::Task),
            "exam" => Some(Self::Exam(value.to_owned())),
            "make" if !value.is_empty() => Some(Self::Make(value.to_owned())),
            _ => None,
        }
    }
}

/// One of the drawer's five tabs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    WhatHappened,
    Inspect,
    Events,
    Charts,
    Terminal,
}

impl Section {
    pub const ALL: [Self; 5] = [Self::WhatHappened, Self::Inspect, Self::Events, Self::Charts, Self::Terminal];

    pub fn label(self) -> &'static str {
        match self {
            Self::WhatHappened => "What happened",
            Self::Inspect => "Inspect",
            Self::Events => "Events",
            Self::Charts => "Charts",
            Self::Terminal => "Terminal",
        }
    }

    /// Returns its pages, in display order.
    pub fn tabs(self) -> &'static [Tab] {
        match self {
            Self::WhatHappened => &[Tab::Episodes, Tab::Protocols],
            Self::Inspect => &[
                Tab::Inspector,
                Tab::Tables,
                Tab::Records,
                Tab::Groups,
                Tab::ZooKeeper,
                Tab::Applications,
                Tab::Schemas,
            ],
            Self::Events => &[Tab::Events, Tab::Log, Tab::Logs, Tab::Messages],
            Self::Charts => &[Tab::Timeline, Tab::Metrics],
            Self::Terminal => &[Tab::Terminal],
        }
    }
}

/// The page that the drawer shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tab {
    #[default]
    Closed,
    Episodes,
    /// The changes to a group that the rebalance protocols can be compared on.
    Protocols,
    /// Charts, and leadership over time.
    Timeline,
    /// The selection's details.
    Inspector,
    /// The event log, the processes' logs, and the messages, in one list.
    Events,
    /// The event log.
    Log,
    /// The processes' logs.
    Logs,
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
    /// Returns the drawer's tab that has this page, unless the drawer is closed.
    pub fn section(self) -> Option<Section> {
        Section::ALL.into_iter().find(|section| section.tabs().contains(&self))
    }

    /// Returns the tab's URL keyword.
    pub fn keyword(self) -> &'static str {
        match self {
            Self::Closed => "",
            Self::Episodes => "episodes",
            Self::Protocols => "protocols",
            Self::Timeline => "timeline",
            Self::Inspector => "inspector",
            Self::Events => "events",
            Self::Log => "log",
            Self::Logs => "logs",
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
    Guarantees,
    /// A Jepsen-style analysis of the history.
    HistoryCheck,
    /// The conditions that pause the simulation.
    Breakpoints,
    /// The search for faults that break the setup.
    Explorer,
    Branches,
    /// The form for changing the past.
    WhatIf,
    /// Two histories side by side, covering the whole view.
    Compare(Sides),
    /// The form for adding a broker, topic, client, or group.
    Add,
    /// The form for creating a new cluster.
    NewCluster,
    /// The form for importing a cluster, which includes the restart check.
    Import,
    /// The configs of a topic, broker, or client.
    Configs(Owner),
    /// The form that sends a record from this producer.
    Send(String),
    /// An open task's instructions and test results.
    Task,
}

/// The URL keywords of the dialogs that have no argument.
const DIALOGS: [(&str, Dialog); 16] = [
    ("task", Dialog::Task),
    ("keys", Dialog::Keys),
    ("terms", Dialog::Terms),
    ("sessions", Dialog::Sessions),
    ("share", Dialog::Share),
    ("laws", Dialog::Guarantees),
    ("judgement", Dialog::HistoryCheck),
    ("breakpoints", Dialog::Breakpoints),
    ("explorer", Dialog::Explorer),
    ("branches", Dialog::Branches),
    ("what-if", Dialog::WhatIf),
    ("compare:modes", Dialog::Compare(Sides::Modes)),
    ("new", Dialog::Add),
    ("cluster", Dialog::NewCluster),
    ("import", Dialog::Import),
    ("configs:brokers", Dialog::Configs(Owner::Brokers)),
];

impl Dialog {
    /// Whether the dialog is the same in every view, and needs no cluster.
    pub fn is_global(&self) -> bool {
        matches!(self, Self::Keys | Self::Terms)
    }

    fn keyword(&self) -> String {
        match self {
            Self::Compare(Sides::Branches([left, right])) => format!("compare:{left}:{right}"),
            Self::Compare(Sides::Bet(option)) => format!("compare:bet:{option}"),
            Self::Send(producer) => format!("send:{producer}"),
            Self::Configs(Owner::Broker(id)) => format!("configs:broker:{id}"),
            Self::Configs(Owner::Topic(name)) => format!("configs:topic:{name}"),
            Self::Configs(Owner::Producer(name)) => format!("configs:producer:{name}"),
            Self::Configs(Owner::Consumer(name)) => format!("configs:consumer:{name}"),
            Self::Configs(Owner::Group(name)) => format!("configs:group:{name}"),
            Self::Keys
            | Self::Terms
            | Self::Sessions
            | Self::Share
            | Self::Guarantees
            | Self::HistoryCheck
            | Self::Breakpoints
            | Self::Explorer
            | Self::Branches
            | Self::WhatIf
            | Self::Compare(Sides::Modes)
            | Self::Add
            | Self::NewCluster
            | Self::Import
            | Self::Configs(Owner::Brokers)
            | Self::Task => DIALOGS.iter().find(|(_, dialog)| dialog == self).expect("`DIALOGS` lists it").0.to_owned(),
        }
    }

    fn from_keyword(word: &str) -> Option<Self> {
        let parts: Vec<&str> = word.splitn(3, ':').collect();
        Some(match parts[..] {
            [kind, argument, ""] => {
                return Self::from_keyword(&format!("{kind}:{argument}"));
            }
            ["compare", "bet", option] => Self::Compare(Sides::Bet(option.parse().ok()?)),
            ["compare", left, right] => Self::Compare(Sides::Branches([left.parse().ok()?, right.parse().ok()?])),
            ["send", producer] => Self::Send(producer.into()),
            ["configs", "broker", id] => Self::Configs(Owner::Broker(id.parse().ok()?)),
            ["configs", "topic", name] => Self::Configs(Owner::Topic(name.into())),
            ["configs", "producer", name] => Self::Configs(Owner::Producer(name.into())),
            ["configs", "consumer", name] => Self::Configs(Owner::Consumer(name.into())),
            ["configs", "group", name] => Self::Configs(Owner::Group(name.into())),
            _ => DIALOGS.into_iter().find(|(keyword, _)| *keyword == word)?.1,
        })
    }
}

/// A parsed URL query. The module documentation lists the parameters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Route {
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
    /// Whether a detour covers the view. The tab and the dialog then belong to the detour.
    pub detour: bool,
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

impl From<View> for Route {
    fn from(view: View) -> Self {
        Self { view, ..Self::default() }
    }
}

impl Route {
    /// Parses a URL query into a route, with or without its `?`.
    pub fn parse(query: &str) -> Self {
        let (mut route, mut view, mut implies_sandbox) = (Self::default(), None, false);
        for part in query.strip_prefix('?').unwrap_or(query).split('&').filter(|part| !part.is_empty()) {
            let (name, value) = part.split_once('=').unwrap_or((part, ""));
            let (name, value) = (percent_decode(name), percent_decode(value));
            if let Some(named) = View::from_param(&name, &value) {
                view = Some(named);
            } else if route.apply_param(&name, &value).is_some() {
                implies_sandbox = true;
            } else {
                implies_sandbox |= name == "scene";
                route.rest.push(part.to_owned());
            }
        }
        // Links that predate the course refer to the sandbox without naming it.
        implies_sandbox &= route.extra_param("playlist").is_none();
        route.view = view.unwrap_or(if implies_sandbox { View::Sandbox } else { View::Course });
        route
    }

    /// Returns the value of a parameter in [`Self::rest`].
    pub fn extra_param(&self, name: &str) -> Option<String> {
        let mut parts = self.rest.iter().map(|part| part.split_once('=').unwrap_or((part, "")));
        parts.find(|(other, _)| *other == name).map(|(_, value)| percent_decode(value))
    }

    /// Applies one parameter. Returns `None` if its name or value isn't recognized.
    fn apply_param(&mut self, name: &str, value: &str) -> Option<()> {
        match name {
            "tab" => self.tab = *Section::ALL.iter().flat_map(|it| it.tabs()).find(|tab| tab.keyword() == value)?,
            "step" if STEPS.contains(&value) => self.step = Some(value.to_owned()),
            "path" if ["core", "build", "run"].contains(&value) => self.path = Some(value.to_owned()),
            // Released links name a dialog for this.
            "dialog" if value.starts_with("rebalancing:") => self.tab = Tab::Protocols,
            "dialog" => self.dialog = Some(Dialog::from_keyword(value)?),
            "t" => self.moment = Some(parse_time(value)?),
            "present" => self.present = true,
            "detour" => self.detour = true,
            "embed" => self.embed = true,
            "notes" => self.notes = true,
            "seed" => self.seed = Some(value.parse().ok()?),
            "scenario" if !value.is_empty() => self.scenario = Some(value.to_owned()),
            _ => return None,
        }
        Some(())
    }

    /// Returns the route for a session opened from a link. Whatever was open belonged to the previous session and is
    /// closed, except for a comparison or the episodes, which the link may ask for.
    pub fn of_session(before: &Self) -> Self {
        let Self { present, embed, rest, dialog, .. } = before.clone();
        let dialog = dialog.filter(|dialog| matches!(dialog, Dialog::Compare(Sides::Branches(_) | Sides::Modes)));
        // The code lab shows the same session, and a link created there is about its programs.
        let view = if matches!(before.view, View::Lab(_)) { View::Lab(String::new()) } else { View::Sandbox };
        let tab = if before.tab == Tab::Episodes { Tab::Episodes } else { Tab::Closed };
        Self { view, tab, dialog, present, embed, rest, ..Self::default() }
    }

    /// Formats the route as a URL query, including the `?`. Returns an empty string if everything has its default
    /// value.
    pub fn query(&self) -> String {
        let mut parts = Vec::new();
        match &self.view {
            View::Course => {}
            View::Teach => parts.push("teach".to_owned()),
            View::OnCall => parts.push("oncall".to_owned()),
            View::Errors(id) if id.is_empty() => parts.push("errors".to_owned()),
            View::Errors(id) => parts.push(format!("error={}", percent_encode(id))),
            View::Cause(name) => parts.push(format!("cause={name}")),
            View::Explain => parts.push("explain".to_owned()),
            View::Sandbox => parts.push("sandbox".to_owned()),
            View::Live(token) if token.is_empty() => parts.push("live".to_owned()),
            View::Live(token) => parts.push(format!("live={}", percent_encode(token))),
            View::Lab(example) if example.is_empty() => parts.push("lab".to_owned()),
            View::Lab(example) => parts.push(format!("lab={}", percent_encode(example))),
            View::Experiments(name) if name.is_empty() => parts.push("experiments".to_owned()),
            View::Experiments(name) => parts.push(format!("experiments={}", percent_encode(name))),
            View::Lesson(name) if let Some(id) = name.strip_prefix(INCIDENT_PREFIX) => {
                parts.push(format!("incident={}", percent_encode(id)))
            }
            View::Lesson(id) => parts.push(format!("lesson={}", percent_encode(id))),
            View::Handout(number) => parts.push(format!("handout={number}")),
            View::Summary(number) => parts.push(format!("summary={number}")),
            View::Task(number) => parts.push(format!("task={number}")),
            View::Exam(kind) => parts.push(format!("exam={}", percent_encode(kind))),
            View::Make(name) => parts.push(format!("make={}", percent_encode(name))),
        }
        let views = parts.len();
        parts.extend(self.step.iter().map(|step| format!("step={step}")));
        parts.extend(self.path.iter().map(|path| format!("path={path}")));
        if self.tab != Tab::default() {
            parts.push(format!("tab={}", self.tab.keyword()));
        }
        parts.extend(self.dialog.as_ref().map(|dialog| format!("dialog={}", percent_encode(&dialog.keyword()))));
        parts.extend(self.moment.map(|at| format!("t={}", format_exact_seconds(at.0))));
        parts.extend(self.present.then(|| "present".to_owned()));
        parts.extend(self.detour.then(|| "detour".to_owned()));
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
        u32::from(self.present) + u32::from(self.detour) + u32::from(self.dialog.is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_import_dialog_has_its_own_url() {
        let route = Route { dialog: Some(Dialog::Import), ..View::Sandbox.into() };
        assert_eq!(route.query(), "?sandbox&dialog=import");
        assert_eq!(Route::parse("?sandbox&dialog=import"), route);
    }

    #[test]
    fn a_released_link_to_the_rebalance_dialog_opens_its_page() {
        assert_eq!(Route::parse("?dialog=rebalancing:dies").query(), "?sandbox&tab=protocols");
    }

    #[test]
    fn a_detour_is_a_layer_between_the_presentation_and_a_dialog() {
        let query = "?lesson=3.2&step=run&dialog=what-if&present&detour";
        let route = Route::parse(query);
        assert_eq!((route.detour, route.depth(), route.query()), (true, 3, query.to_owned()));
        assert_eq!(Route::parse("?oncall"), View::OnCall.into());
        assert_eq!(Route::from(View::OnCall).query(), "?oncall");
    }
}
