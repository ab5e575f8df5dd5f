//! Records a run turn by turn, and produces its tour.
//!
//! The work for each turn is small and the memory is bounded, because every script that is opened passes through here.

use super::derived_cast::LessonContext;
use super::highlights::{Ending, Highlight, HighlightKind, Highlights};
use super::key_frames::{event_key_frame, message_key_frame, space_out_steps};
use super::plan::{Plan, Step};
use super::roster::Roster;
use super::{commands, facts};
use crate::base::{HostId, SimDuration, SimTime, SortedMap};
use crate::observe::{WantedDetails, classify};
use crate::script::{Error, EventDetails, Statement};
use crate::session::{Session, SessionExt};
use crate::sim::episodes::grounds;
use crate::sim::{Packet, TraceEvent, TraceKind, World};
use crate::text::shortest_form;
use crate::wire::Message;
use std::sync::Arc;
use terrarium_model::scene::{Channel, Signal};
use terrarium_model::tour::{Cast, Flight, Pacing, Tour, TourStep};

/// A script's setup is over once it has gone this long without a command.
const SETUP_IDLE_TIME: SimDuration = SimDuration::from_secs(2);

/// How many hops before its first step a script's tour starts.
const LEAD_IN_HOPS: u64 = 3;

/// How long before its first step a tour starts after a warm-up. The page opens an experiment's run within this time.
const WARM_UP_LEAD_IN: SimDuration = SimDuration::from_millis(200);

/// The most flights of one kind that are kept after each step or highlight. A step has no time to show more.
const MAX_FLIGHTS_PER_KIND: u32 = 24;

/// The most messages that are examined for flights after each step or highlight.
const MAX_MESSAGES: u32 = 20_000;

/// What a [`Recorder`] found.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// The tour. A script has none if nothing happens after its setup.
    pub tour: Option<Tour>,
    /// What's wrong with the `cast` and `step` lines.
    pub problems: Vec<Error>,
    /// The names of the run's clients, topics, partitions, and groups.
    pub names: Vec<String>,
}

/// Records the tour of one run.
#[derive(Clone, Debug)]
pub struct Recorder {
    plan: Plan,
    lesson: Option<LessonContext>,
    /// What the stage needs besides the ordinary scene.
    pub(crate) wanted: Option<Arc<WantedDetails>>,
    problems: Vec<Error>,
    roster: Roster,
    /// When the tour starts, once that's known.
    start: Option<SimTime>,
    /// When the script finished.
    end: Option<SimTime>,
    /// When the user first typed a command, if that was before the script finished.
    interrupted_at: Option<SimTime>,
    last_command: Option<SimTime>,
    /// The declared steps that have happened.
    anchored: Vec<TourStep>,
    highlights: Highlights,
    flights: Vec<(Flight, [HostId; 2])>,
    /// The number of flights of each kind, and of all messages, since the last step or highlight.
    counts: (SortedMap<(Channel, Signal, bool), u32>, u32),
    /// How many of the session's outputs and chosen nodes have been recorded.
    seen_counts: (usize, usize),
    /// How many of the script's lines have been recorded.
    seen_lines: usize,
    /// Whether `reset metrics` has run since the last command.
    has_reset_metrics: bool,
}

impl Recorder {
    /// A recorder for a script, whose plan is in its `#: ` comments.
    pub fn for_script(source: &str) -> Self {
        let (plan, problems) = Plan::of_script(source);
        Self::new(plan, None, problems)
    }

    /// A recorder for a lesson.
    pub fn for_lesson(plan: Plan, lesson: LessonContext) -> Self {
        Self::new(plan, Some(lesson), Vec::new())
    }

    fn new(plan: Plan, lesson: Option<LessonContext>, problems: Vec<Error>) -> Self {
        let words: Vec<String> = plan.cast.iter().map(|(word, _)| word.clone()).collect();
        let is_wanted = lesson.is_some() || !words.is_empty();
        Self {
            wanted: is_wanted
                .then(|| Arc::new(WantedDetails::new(words, lesson.as_ref().map_or(&[], |it| &it.checked_calls)))),
            plan,
            lesson,
            problems,
            roster: Roster::default(),
            start: None,
            end: None,
            interrupted_at: None,
            last_command: None,
            anchored: Vec::new(),
            highlights: Highlights::default(),
            flights: Vec::new(),
            counts: Default::default(),
            seen_counts: (0, 0),
            seen_lines: 0,
            has_reset_metrics: false,
        }
    }

    /// Records the events of the turn that the session has just taken.
    pub fn on_turn(&mut self, session: &Session, events: &[TraceEvent]) {
        if self.end.is_some() || self.interrupted_at.is_some() {
            return;
        }
        let world = session.world();
        if let Some(typed) = session.log().iter().next() {
            // A replay can finish the script and run the first typed command in the same turn.
            if session.lines_are_over() {
                self.end = Some(typed.at);
            } else {
                self.interrupted_at = Some(typed.at);
            }
            return;
        }
        // A predicate is anchored to the start of the turn that made it true, so the next step can be a message of that turn.
        if self.is_recording() {
            self.anchor_predicates(world);
        }
        let new_lines = session.parsed_script().lines.get(self.seen_lines..session.next_line()).unwrap_or_default();
        self.has_reset_metrics |= new_lines.iter().any(|line| matches!(line.kind, Statement::ResetMetrics));
        self.seen_lines = session.next_line();
        let chosen = session.chosen();
        let mut selected_hosts = (self.seen_counts.1..chosen.len()).filter_map(|index| chosen.get(index)?.host(world));
        for event in events {
            if let TraceKind::Commanded { .. } = event.kind {
                self.on_command(event.at, world);
            }
            if let TraceKind::Fact(fact) = &event.kind
                && facts::is_cleaning(fact)
            {
                self.highlights.mark_cleaned();
            }
            if self.is_recording() {
                self.on_event(event, world, &mut selected_hosts);
            }
            self.roster.on_event(event, world);
        }
        let outputs = session.outputs();
        if self.is_recording() && !self.plan.has_steps() {
            for output in (self.seen_counts.0..outputs.len()).filter_map(|index| outputs.get(index)) {
                self.add_highlight(
                    commands::tool_output_highlight(output),
                    output.time,
                    event_key_frame(output.time, hop_duration(world)),
                );
            }
        }
        self.seen_counts = (outputs.len(), chosen.len());
        if self.start.is_none() && self.lesson.as_ref().is_some_and(|lesson| has_run(session, lesson.line)) {
            self.start = Some(world.now());
        }
        if session.is_done() {
            self.end = Some(world.now());
        }
    }

    /// Whether events can become steps yet. A script's declared steps can be anywhere in its run.
    fn is_recording(&self) -> bool {
        self.start.is_some() || (self.lesson.is_none() && self.plan.has_steps())
    }

    /// Starts a script's derived tour at the first command after its setup. Whatever comes before `reset metrics` is
    /// only a warm-up, unless it has a fault.
    fn on_command(&mut self, at: SimTime, world: &World) {
        let follows_setup = self.last_command.replace(at).is_some_and(|last| at.since(last) >= SETUP_IDLE_TIME);
        let follows_warm_up = std::mem::take(&mut self.has_reset_metrics)
            && !self.highlights.has(HighlightKind::Fault)
            && !self.highlights.has(HighlightKind::QuorumFault);
        if follows_warm_up && !self.plan.has_steps() && self.lesson.is_none() {
            let lead_in = WARM_UP_LEAD_IN.max(hop_duration(world) * LEAD_IN_HOPS);
            self.start = Some(SimTime(at.0.saturating_sub(lead_in.0)));
            self.highlights = Highlights::default();
            self.flights.clear();
        } else if follows_setup && !self.is_recording() && self.lesson.is_none() {
            self.start = Some(at - hop_duration(world) * LEAD_IN_HOPS);
        }
    }

    fn on_event(&mut self, event: &TraceEvent, world: &World, selected_hosts: &mut dyn Iterator<Item = HostId>) {
        let is_deriving = !self.plan.has_steps() && self.highlights.has_room();
        let details = EventDetails::of(event, world);
        let highlight = match (&event.kind, event.host) {
            (TraceKind::Sent { packet, message }, _) => {
                let is_awaited = self.next_step().is_some_and(|step| self.step_matches(step, packet, world));
                self.counts.1 = self.counts.1.saturating_add(1);
                if is_awaited || self.counts.1 <= MAX_MESSAGES {
                    self.on_message(event.at, packet, message, is_awaited, world);
                }
                return;
            }
            _ if !is_deriving => return,
            _ if let Some(fault) = crate::narrate::fired_fault(event, &details) => {
                Some(commands::fired_fault_highlight(fault))
            }
            _ if let Some(statement) = &details.statement => {
                commands::command_highlight(statement, &self.roster, selected_hosts)
            }
            (TraceKind::Fact(fact), Some(host)) => facts::fact_highlight(fact, &details, host, &self.roster, world)
                .map(|highlight| facts::with_expired_timer(highlight, &grounds(world, event.id))),

            // An exit that a command caused is part of that command's step.
            (TraceKind::Exited, Some(host)) if grounds(world, event.id).events.is_empty() => {
                facts::exit_highlight(host, &self.roster)
            }
            _ => None,
        };
        self.add_highlight(highlight, event.at, event_key_frame(event.at, hop_duration(world)));
    }

    fn on_message(&mut self, sent: SimTime, packet: &Packet, message: &Message, is_awaited: bool, world: &World) {
        let kind = classify(world, packet, message);
        if kind.1 == Signal::Routine {
            return;
        }
        let key = message_key_frame(sent, packet);
        if is_awaited {
            self.anchor_next_step(sent, key, world);
            self.anchor_predicates(world);
        } else if !self.plan.has_steps() {
            self.add_highlight(facts::message_highlight(packet, message, kind, &self.roster), sent, key);
        }
        let kind = (kind.0, kind.1, packet.response);
        let count = self.counts.0.entry(kind).or_default();
        if *count < MAX_FLIGHTS_PER_KIND {
            *count += 1;
            self.flights.push((Flight { sent, arrives: packet.arrives, kind }, [packet.from, packet.to]));
        }
    }

    fn add_highlight(&mut self, highlight: Option<Highlight>, at: SimTime, key: SimTime) {
        if highlight.is_some_and(|highlight| self.highlights.add(highlight, at, key)) {
            self.counts = Default::default();
        }
    }

    fn next_step(&self) -> Option<&Step> {
        self.plan.steps.get(self.anchored.len())
    }

    fn step_matches(&self, step: &Step, packet: &Packet, world: &World) -> bool {
        let is_at =
            |name: &Option<String>, host| name.as_ref().is_none_or(|name| self.roster.matches_name(host, name, world));
        step.message.as_ref().is_some_and(|message| {
            (message.api, message.response) == (packet.api, packet.response)
                && is_at(&message.from, packet.from)
                && is_at(&message.to, packet.to)
                && step.predicate.as_ref().is_none_or(|predicate| predicate.holds(world))
        })
    }

    /// Anchors the next steps for as long as they have only a predicate, and it's true.
    fn anchor_predicates(&mut self, world: &World) {
        let is_due = |step: &Step| step.message.is_none() && step.predicate.as_ref().is_some_and(|it| it.holds(world));
        while self.next_step().is_some_and(is_due) {
            self.anchor_next_step(world.now(), event_key_frame(world.now(), hop_duration(world)), world);
        }
    }

    /// Anchors the next declared step.
    fn anchor_next_step(&mut self, from: SimTime, key: SimTime, world: &World) {
        let step = &self.plan.steps[self.anchored.len()];
        let [caption, detail] = [0, 1].map(|line| {
            let Some(text) = step.lines.get(line) else { return String::new() };
            let resolved = text.resolve(world).unwrap_or_else(|problem| {
                self.problems.push(problem);
                shortest_form(text)
            });
            resolved.replace("**", "*")
        });
        let (title, tone, key) = (step.title.clone(), step.tone, key + step.after);
        self.anchored.push(TourStep { title, caption, detail, tone, from, key });
        self.counts = Default::default();
    }

    /// Returns the tour of the recorded run. `world` is the run's last state.
    pub fn finish(mut self, world: &World) -> Recording {
        let mut cast = match &self.lesson {
            _ if !self.plan.cast.is_empty() => {
                // A script that was cut short may never have reached the lines that introduce a name.
                let mut unknown = Vec::new();
                let cast = self.roster.declared_cast(&self.plan.cast, &mut unknown);
                self.problems.extend(unknown.into_iter().filter(|_| self.end.is_some()));
                cast
            }
            Some(lesson) => lesson.derive_cast(&self.roster, &self.highlights, world),
            None => self.script_cast(world),
        };
        cast.readouts = self.wanted.is_some().then_some(self.start.unwrap_or_default());
        cast.keys |= self.lesson.as_ref().is_some_and(|lesson| lesson.has_distinct_keys);
        if let Some(lesson) = &self.lesson {
            cast.baselines = self.roster.failure_counts(world);
            cast.baselines.retain(|(call, _)| !lesson.must_be_zero.contains(call));
        }
        if let Some(step) = self.next_step().filter(|_| self.end.is_some()) {
            let since = if self.anchored.is_empty() { "" } else { " after the previous step" };
            let message = format!("step \"{}\" never happens: {}{since}", step.title, step.describe_missing_anchor());
            self.problems.push(Error::new(step.at, message));
        }
        Recording { tour: self.build_tour(cast, world), names: self.roster.names(), problems: self.problems }
    }

    /// The sandbox's cast, plus the racks and the dedicated controllers if the steps can mention them.
    fn script_cast(&self, world: &World) -> Cast {
        let voters = !world.spec().has_zookeeper()
            && world.servers().any(|(_, server)| server.broker_listener().is_none())
            && (self.highlights.has(HighlightKind::QuorumFault) || self.highlights.has(HighlightKind::QuorumElection));
        Cast { voters, racks: self.highlights.mentions_rack(), ..Cast::everyone() }
    }

    fn build_tour(&self, cast: Cast, world: &World) -> Option<Tour> {
        let (hop, is_declared) = (hop_duration(world), !self.anchored.is_empty());
        let (mut steps, start) = match self.anchored.first() {
            Some(first) => {
                let lead_in = SimTime(first.from.0.saturating_sub(hop.0 * LEAD_IN_HOPS));
                (self.anchored.clone(), self.start.unwrap_or(lead_in))
            }
            None if self.lesson.is_none() && self.highlights.is_empty() => return None,
            None => {
                let ending = match &self.lesson {
                    Some(lesson) => lesson.result_caption(&cast, world).map_or(Ending::Quiet, Ending::Result),
                    None => Ending::of(world),
                };
                (self.highlights.pick_steps(&cast, (self.start?, self.end?), hop, ending), self.start?)
            }
        };
        let is_complete =
            self.next_step().is_none() && steps.last().is_some_and(|last| Some(last.key) <= self.interrupted_at);
        let end = self.end.or(self.interrupted_at.filter(|_| is_complete))?;
        space_out_steps(&mut steps, hop, end);
        let is_shown = |host: &HostId| {
            self.roster.client_name(*host).is_none_or(|name| !cast.hidden.iter().any(|it| &**it == name))
        };
        let is_carried = |(flight, ends): &&(Flight, [HostId; 2])| {
            let (channel, signal, _) = flight.kind;
            cast.carries(channel, signal) && (channel != Channel::Quorum || cast.voters) && ends.iter().all(is_shown)
        };
        let flights: Vec<Flight> = self.flights.iter().filter(is_carried).map(|(flight, _)| *flight).collect();
        let pace = Pacing::new(start, &steps, &flights, hop);
        Some(Tour { cast, start, steps, is_declared, pace })
    }
}

/// A typical hop, but long enough to fit a few key frames even on a network without latency.
fn hop_duration(world: &World) -> SimDuration {
    world.spec().network.typical_hop().max(SimDuration(100))
}

/// Whether the session has started the command on this line of its script.
fn has_run(session: &Session, line: u32) -> bool {
    let last = session.next_line().checked_sub(1).and_then(|index| session.parsed_script().lines.get(index));
    last.is_some_and(|last| last.at.line >= line)
}
