//! Runs Jepsen-style checks on a session's history.
//!
//! The session is replayed from the start, one slice at a time, and only on request.

use super::watch::Watch;
use crate::check::jepsen::HistoryAnalysis;
use crate::script::EventDetails;
use crate::session::Session;
use crate::sim::{History, reordered_records};

/// A session that's being replayed for the checks.
#[derive(Debug)]
pub struct HistoryAnalyzer {
    /// The session as it was at the time of the request.
    original: Session,
    replay: Session,
    history: Option<History>,
    /// The number of records that retries reordered, once the replay is complete.
    pub(crate) reordered: u64,
}

impl Watch {
    /// Starts checking the history up to the current moment.
    pub fn history_analyzer(&self) -> HistoryAnalyzer {
        let original = self.session().clone();
        let replay = super::replay_from_start(&original);
        HistoryAnalyzer { original, replay, history: Some(History::default()), reordered: 0 }
    }
}

impl HistoryAnalyzer {
    /// Replays up to `turns` turns, and returns the verdict once the replay is complete.
    pub fn advance(&mut self, turns: u64) -> Option<HistoryAnalysis> {
        for _ in 0..turns {
            let arrived = self.replay.advance_within(self.original.world().now(), 1);
            let events = self.replay.take_trace();
            let history = self.history.as_mut()?;
            for event in events.iter() {
                EventDetails::of(event, self.replay.world()).add_to_history(event, history);
            }
            if arrived || !self.replay.is_before(&self.original) {
                self.reordered = reordered_records(history);
                return self.history.take().map(|history| history.analyze(self.replay.world()));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;

    /// The checks must include commands that were typed after the script.
    #[test]
    fn analyzes_a_session_with_typed_commands() {
        let script = "cluster --brokers 2 --controllers 1\n\
            kafka-topics.sh --create --topic t --replica-assignment 1:2 --config unclean.leader.election.enable=true\n\
            producer p --topic t --producer-property acks=1 --producer-property linger.ms=0\n\
            consumer c --topic t --consumer-property auto.offset.reset=earliest\nrun 1s\n";
        let mut session = Session::start(script, 1).expect("the script is valid");
        session.advance_to(SimTime(9_000_000));
        // Sending the same value twice creates two records. Then an unclean election loses a record, and another one
        // takes its offset.
        let twice = ["send p value=a", "send p value=a", "run 1s", "crash broker 2", "run 20s"];
        let lost = ["send p value=b", "run 1s", "crash broker 1", "run 20s", "start broker 2", "run 20s"];
        for line in twice.into_iter().chain(lost).chain(["send p value=d", "send p value=e", "run 5s"]) {
            session.command(line).expect("the command is accepted");
        }
        let (watch, _) = Watch::start(session);
        let mut analyzer = watch.history_analyzer();
        let analysis = std::iter::repeat_with(|| analyzer.advance(1_000)).take(1_000).find_map(|it| it);
        let analysis = analysis.expect("the replay finishes");
        assert_eq!(analysis.sent, 5, "{analysis}");
        let found: Vec<(&str, usize)> = analysis.kinds.iter().map(|kind| (&*kind.name, kind.count)).collect();
        assert!(!analysis.is_good() && found.contains(&("inconsistent-offsets", 1)), "{analysis}");
        assert!(!found.iter().any(|(name, _)| *name == "duplicate"), "{analysis}");
    }
}
