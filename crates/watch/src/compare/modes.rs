//! Runs one session in both ZooKeeper mode and KRaft.
//!
//! One side is the session itself. The other runs the same script on the other kind of cluster, and each command waits
//! until the time at which the session ran it. That way, both sides crash at the same moment, however long each takes
//! to start or recover. ZooKeeper servers stand in for controllers, and vice versa.

use crate::base::{SimDuration, SimTime};
use crate::branches::Track;
use crate::cluster::config_defs::zookeeper_config;
use crate::history::{HistoryCollector, Watch, WatchExt};
use crate::script::{Line, SetupTarget, Statement, TypedLine};
use crate::session::{Session, SessionExt};
use crate::sim::{ClusterSpec, Controllers, FIRST_CONTROLLER_ID, free_controller_id};
use std::collections::VecDeque;
use terrarium_model::compare::{Comparison, Side};
use terrarium_model::scene::is_system_topic;
use terrarium_model::stage::Selection;
use terrarium_model::text::format_duration;
use terrarium_model::timeline::{Mark, MarkDetail, MarkKind};

const MODE_NAMES: [&str; 2] = ["ZooKeeper", "KRaft"];

pub(super) const MODE_PHRASES: [&str; 2] = ["with ZooKeeper", "with KRaft"];

/// The minimum time to run after the last fault. A session can take up to 20 s to expire after a crash.
const SETTLING_TIME: SimDuration = SimDuration::from_secs(26);

/// How long a session with no fault keeps running before both sides get one.
const FAULT_DELAY: SimDuration = SimDuration::from_secs(2);

/// The commands that are still pending on each side.
#[derive(Debug)]
pub(super) struct ModeComparison {
    pending_commands: [VecDeque<(SimTime, String)>; 2],
    /// The line at which each side's script stopped permanently, if it did.
    stopped_lines: [Option<u32>; 2],
}

impl ModeComparison {
    /// Builds both sides of a branch, ZooKeeper mode first, and the parts of the comparison that are known before they
    /// run.
    pub(super) fn new(branch: &Track) -> Result<(Self, [Track; 2], Comparison), String> {
        let mut original = branch.clone();
        original.seek_to(original.end());
        let session = original.watch.session();
        let spec = session.world().spec();
        if spec.second.is_some() || original.watch.stage_scene().hosts.values().any(|host| host.program.is_some()) {
            return Err("A session with two clusters or a code lab application can’t switch modes.".into());
        }
        if uses_partition_command(session) {
            return Err("This session can’t switch modes, because its `partition` commands only work with KRaft. An \
                        import uses them for the current leaders and ISRs. Remove them to compare a healthy cluster."
                .into());
        }
        let other = Session::start(&translate_script(&original), session.seed())
            .map_err(|error| format!("This session can’t run in the other mode: {}.", error.message))?;
        let typed = session.accepted_commands(0).filter(|(_, it)| it.statement().changes_history());
        let mut pending_commands = [
            VecDeque::new(),
            typed.map(|(at, it)| (at, translate_node_names(&it.source, it.statement(), spec))).collect(),
        ];
        let mut faults: Vec<SimTime> = faults(&original).map(|mark| mark.at).collect();
        if faults.is_empty() {
            let crash = (
                original.end() + FAULT_DELAY,
                default_crash_command(&original).ok_or("This session has no broker to crash.")?,
            );
            faults.push(crash.0);
            for commands in pending_commands.iter_mut() {
                commands.push_back(crash.clone());
            }
        }
        let (fork, end) = (faults[0], original.end().max(faults[faults.len() - 1] + SETTLING_TIME));
        let mut stopped_lines = [session.stopped().map(|error| error.line), None];
        let has_zookeeper = original.watch.stage_scene().ensemble.is_some();
        let mut history = HistoryCollector::default();
        history.record_turn(&other, Vec::new());
        let mut tracks = [original, Track::new(Watch::after(other, history))];
        if !has_zookeeper {
            tracks.reverse();
            pending_commands.reverse();
            stopped_lines.reverse();
        }
        let sides = MODE_NAMES.map(|name| Side { name: name.into(), end, ..Side::default() });
        let from = SimTime(fork.0.saturating_sub(super::LEAD_IN_MICROS));
        Ok((
            Self { pending_commands, stopped_lines },
            tracks,
            Comparison { sides, from, fork, end, ..Comparison::default() },
        ))
    }

    /// Runs a little further. Returns `true` once both sides have reached `end`.
    pub(super) fn advance(&mut self, tracks: &mut [Track; 2], end: SimTime) -> bool {
        for ((track, commands), stopped_line) in
            tracks.iter_mut().zip(&mut self.pending_commands).zip(self.stopped_lines)
        {
            // A line that one mode rejects is listed as a difference, and the rest of the script still runs.
            track.watch.skip_rejected_lines(stopped_line);
            if !track.fast_forward(commands.front().map_or(end, |(at, _)| *at)) {
                return false;
            }
            if let Some((_, line)) = commands.pop_front() {
                // The session's log records any rejection.
                let _ = TypedLine::parse(&line).and_then(|typed| track.command(&typed, false));
                return false;
            }
        }
        true
    }
}

/// Returns whether a session sets a partition's state, so that only one side would have that state.
fn uses_partition_command(session: &Session) -> bool {
    let sets_partition = |line: &Line| match &line.kind {
        Statement::At { then, .. } => matches!(then.kind, Statement::SetPartition(..)),
        kind => matches!(kind, Statement::SetPartition(..)),
    };
    session.parsed_script().lines.iter().take(session.next_line()).any(sets_partition)
        || session.accepted_commands(0).any(|(_, typed)| sets_partition(&typed.line))
}

fn faults(track: &Track) -> impl Iterator<Item = &Mark> {
    // A slow node or link is usually part of a scenario's setup, not its subject.
    let is_fault = |mark: &&Mark| {
        matches!(mark.kind, MarkKind::Crash | MarkKind::Fault)
            && !matches!(mark.detail, MarkDetail::Fault { slows: true, .. })
    };
    track.chronicle.marks().iter().filter(is_fault)
}

/// Returns the crash command for a session with no fault. It targets a leader if there is one.
fn default_crash_command(track: &Track) -> Option<String> {
    let scene = track.watch.stage_scene();
    match scene.partitions.keys().find(|tp| !is_system_topic(&tp.topic)) {
        Some(tp) => Some(format!("crash leader({tp})")),
        None => scene.brokers.keys().next_back().map(|id| format!("crash broker {id}")),
    }
}

/// Translates a branch's script to the other mode.
fn translate_script(track: &Track) -> String {
    let session = track.watch.session();
    let (spec, lines) = (session.world().spec(), &session.parsed_script().lines);
    let source: Vec<&str> = session.source().lines().collect();
    let mut command_marks = track.chronicle.marks().iter().filter(|mark| mark.kind.is_command());
    let cluster = lines.iter().find(|line| matches!(line.kind, Statement::SetUp { target: SetupTarget::Cluster, .. }));
    let flags = cluster.map(|line| line.text.trim_start_matches(|c: char| !c.is_whitespace()));
    let (mut out, mut waits) = (translate_cluster_line(flags.unwrap_or_default(), spec), String::new());
    let is_tutorial = crate::script::is_tutorial(session.source());
    for (n, line) in lines.iter().enumerate().take(session.next_line()) {
        // Include the command's standard input, if any.
        let until = lines.get(n + 1).map_or(source.len(), |next| next.at.line as usize - 1);
        let full_text = match is_tutorial {
            true => crate::script::with_heredoc(line).unwrap_or_else(|| line.text.to_string()) + "\n",
            false => source.get(line.at.line as usize - 1..until).unwrap_or_default().join("\n") + "\n",
        };
        match &line.kind {
            Statement::SetUp { target: SetupTarget::Broker, .. } => out += &full_text.replace(" --voter", ""),
            Statement::Run(_) | Statement::RunUntil { .. } => waits += &full_text,
            _ if crate::script::is_omitted(line) => {}
            kind if changes_cluster(kind) => {
                let mut rest = command_marks.clone();
                if let Some(mark) = rest.find(|mark| mark.text == *line.text) {
                    waits = format!("run until time() >= {}us within 24h\n", mark.at.0);
                    command_marks = rest;
                }
                out += &std::mem::take(&mut waits);
                out += &translate_node_names(&full_text, kind, spec);
            }
            _ => {}
        }
    }
    out
}

/// Returns whether a line changes the cluster. Expectations don't count, because they apply to only one mode.
fn changes_cluster(kind: &Statement) -> bool {
    use crate::script::Statement::{Allow, At, CancelScript, Front, Input};
    kind.acts_on_cluster() || matches!(kind, Input(_) | Front(_) | At { .. } | Allow(_) | CancelScript)
}

/// Returns the `cluster` line with these flags for the other mode.
fn translate_cluster_line(flags: &str, spec: &ClusterSpec) -> String {
    let (mut out, mut words) = ("cluster".to_owned(), flags.split(' '));
    while let Some(word) = words.next() {
        let (name, value) = word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value)));

        // KRaft has no use for ZooKeeper's configs.
        let config = value.or_else(|| words.clone().find(|word| !word.is_empty())).and_then(|it| it.split_once('='));
        let is_for_zookeeper = config.is_some_and(|(key, _)| zookeeper_config(key.trim_matches(['"', '\''])).is_some());
        let is_for_one_mode = matches!(name, "--controllers" | "--zookeeper" | "--quorum" | "--first-controller-id");
        if !(is_for_one_mode || name == "--set" && is_for_zookeeper) {
            out += &format!(" {word}");
        } else if value.is_none() {
            words.find(|word| !word.is_empty());
        }
    }
    match spec.controllers {
        Controllers::ZooKeeper(servers) => match first_controller_id(spec) {
            FIRST_CONTROLLER_ID => format!("{out} --controllers {servers}\n"),
            first => format!("{out} --controllers {servers} --first-controller-id {first}\n"),
        },
        _ => format!("{out} --zookeeper {}\n", spec.voters().len().min(crate::sim::MAX_QUORUM_SIZE.into())),
    }
}

/// Returns the ID of the controller that replaces the first ZooKeeper server.
fn first_controller_id(spec: &ClusterSpec) -> i32 {
    free_controller_id(&Vec::from_iter(spec.brokers.iter().map(|broker| broker.id)), spec.zookeeper_servers().len())
}

/// Rewrites a command to name the other mode's nodes.
fn translate_node_names(line: &str, statement: &Statement, spec: &ClusterSpec) -> String {
    if !matches!(statement, Statement::Fault(_) | Statement::At { .. }) {
        return line.to_owned();
    }
    let mut words: Vec<String> = line.lines().next().unwrap_or_default().split_whitespace().map(Into::into).collect();
    for n in 1..words.len() {
        let Ok(id) = words[n].parse::<i32>() else { continue };
        let (kind, id) = match (&*words[n - 1], spec.controllers) {
            ("zookeeper", _) => ("controller", id.saturating_add(first_controller_id(spec) - 1)),
            ("controller", Controllers::Separate(_)) => ("zookeeper", id.saturating_sub(spec.first_controller_id - 1)),
            ("controller", _) => ("broker", id),
            _ => continue,
        };
        words[n - 1] = kind.into();
        words[n] = id.to_string();
    }
    words.join(" ").replace("zookeeper-leader()", "controller()") + if line.ends_with('\n') { "\n" } else { "" }
}

/// The ways a cluster reacts to a fault, most significant first: the kind of mark, a label, and a clause for the
/// summary.
const REACTIONS: [(MarkKind, &str, &str); 3] = [
    (MarkKind::Controller, "new controller after", "a new controller took over"),
    (MarkKind::Election, "new leader after", "a new leader took over"),
    (MarkKind::Fenced, "out of service after", "a broker was taken out of service"),
];

/// Leads the summary with each side's reaction time, if both reacted to the same fault in the same way.
pub(super) fn summarize_reactions(tracks: &[Track; 2], comparison: &mut Comparison) {
    let shared_reaction = |(kind, label, clause)| {
        let ((fault, left), (other, right)) = (reaction(&tracks[0], kind)?, reaction(&tracks[1], kind)?);
        let [nth, other_nth] =
            [(0, fault), (1, other)].map(|(n, fault)| faults(&tracks[n]).position(|mark| mark == fault));
        (nth == other_nth).then_some((label, clause, fault, [left, right]))
    };
    if let Some((label, clause, fault, spans)) = REACTIONS.into_iter().find_map(shared_reaction) {
        // Start where one side has reacted and the other is still waiting.
        comparison.start = (fault.at + spans[0].min(spans[1]) + SimDuration::from_secs(1)).min(comparison.end);
        let [left, right] = spans.map(|span| format_duration(span).replace(' ', "\u{a0}"));
        let sentence = format!(
            "In this run, {clause} {left} after `{}` with ZooKeeper and {right} after it with KRaft.",
            fault.text
        );
        comparison.detail = std::mem::replace(&mut comparison.sentence, sentence);
        for (side, value) in comparison.sides.iter_mut().zip([left, right]) {
            side.change = label.into();
            side.value = value;
        }
    }
    // A broker that never came back can't lose anything, so don't give ZooKeeper credit for that.
    let stays_down = |mark: &Mark| match mark.about {
        Some(Selection::Broker(id)) if mark.detail == MarkDetail::OldSession => {
            (!tracks[0].watch.stage_scene().broker_process(id).is_up()).then_some(id)
        }
        _ => None,
    };
    if let Some(id) = tracks[0].chronicle.marks().iter().find_map(stays_down) {
        comparison.detail = format!(
            "With ZooKeeper, broker {id} restarts before its old session expires and stays down, so the two \
             runs end differently."
        );
        for side in comparison.sides.iter_mut() {
            side.result = None;
        }
    }
}

/// Finds the first mark of `kind` after a fault, and returns the fault that caused it and the time between them. That's
/// the latest earlier fault that hit the mark's broker, or else the latest earlier fault.
fn reaction(track: &Track, kind: MarkKind) -> Option<(&Mark, SimDuration)> {
    let first = faults(track).next()?;
    let mut marks = track.chronicle.marks().iter();
    let mark = marks.find(|mark| mark.kind == kind && mark.id > first.id && !mark.is_internal())?;
    let before = || faults(track).filter(|fault| fault.id < mark.id);
    let same_broker = match &mark.about {
        Some(Selection::Broker(id)) => before()
            .filter(|fault| matches!(fault.detail, MarkDetail::Fault { broker, .. } if broker == Some(*id)))
            .last(),
        _ => None,
    };
    let fault = same_broker.or_else(|| before().last())?;
    Some((fault, mark.at.since(fault.at)))
}
