//! Answers questions about the session's current moment, or about the earlier moment that playback is showing.

use super::{PendingSeek, Snapshot, Watch};
use crate::base::{HostId, SimTime};
use crate::history::WatchExt;
use crate::observe::TraceDigest;
use crate::queries::{
    browse, catalog, check_line, check_value, dissect, effective_setting, instances, record_view, settings,
};
use crate::script::{Line, Statement};
use crate::sim::World;
use crate::why::About;
use terrarium_model::inspector::RecordView;
use terrarium_model::link::{Answer, Question};
use terrarium_model::playback::Goal;

impl Watch {
    /// Answers one of the page's queries about the session.
    pub fn answer(&self, question: &Question) -> Answer {
        match question {
            // These don't depend on the time.
            Question::At(_, question)
                if matches!(
                    **question,
                    Question::Catalogue(_) | Question::Value(..) | Question::Line(_) | Question::Metrics
                ) =>
            {
                self.answer(question)
            }
            Question::At(at, question) => match self.snapshot_at(*at) {
                Some(snapshot) => self.answer_from(&snapshot, question),
                None => self.answer(question),
            },
            _ => self.answer_from(&self.snapshot(), question),
        }
    }

    /// Returns the digest of the whole history.
    pub(crate) fn whole_digest(&self) -> &TraceDigest {
        self.tip.as_ref().map_or(self.observer.digest(), |tip| &tip.digest)
    }

    /// Returns the current world and its earlier snapshots, newest first.
    pub(crate) fn past_worlds(&self) -> impl Iterator<Item = &World> {
        std::iter::successors(Some(self.session.world()), |later| {
            self.ladder
                .last(|snapshot| snapshot.session.world().now() < later.now())
                .map(|snapshot| snapshot.session.world())
        })
    }

    /// Reads the session as it was at some time, or as it is now if that time isn't in the past.
    pub(crate) fn at_moment<T>(&self, at: SimTime, read: impl FnOnce(&World, &TraceDigest) -> T) -> T {
        match self.snapshot_at(at) {
            Some(snapshot) => read(snapshot.session.world(), &snapshot.digest),
            None => read(self.session.world(), self.observer.digest()),
        }
    }

    fn answer_from(&self, snapshot: &Snapshot, question: &Question) -> Answer {
        let Snapshot { session, digest, events } = snapshot;
        let world = session.world();
        let name = |host: HostId| self.stage_scene().host_name(host.0).to_string();
        match question {
            Question::Settings(owner) => Answer::Settings(settings(world, owner)),
            Question::Catalogue(owner) => Answer::Catalogue(catalog(owner)),
            Question::Setting(owner, name) => {
                Answer::Setting(owner.clone(), name.clone(), effective_setting(world, owner, name))
            }
            Question::Value(owner, name, value) => Answer::Verdict(check_value(world, owner, name, value)),
            Question::Line(line) => Answer::Verdict(check_line(line)),
            Question::Why(id) => Answer::Why(digest.causes.explain(&About::Event(*id), world)),
            Question::Record(tp, offset) => {
                let written = digest.written_by(tp, *offset);
                Answer::Record(RecordView { written, ..record_view(world, tp, *offset) })
            }
            Question::Rebalances(group) => Answer::Rebalances(digest.rebalances.rebalances(group, name)),
            Question::Records(query) => Answer::Records(browse(world, query)),
            Question::Message(id) => {
                let event = events.iter().rev().find(|event| event.id == *id);
                Answer::Message(
                    event
                        .and_then(|event| dissect(event, events))
                        .map(|it| Box::new(crate::queries::with_avro(it, world))),
                )
            }
            Question::Holds(predicates) => {
                let holds = |text: &String| match Line::parse(&format!("expect {text}")).map(|line| line.kind) {
                    Ok(Statement::Expect(predicate)) => predicate.holds(world),
                    _ => false,
                };
                Answer::Holds(predicates.iter().map(|text| (text.clone(), holds(text))).collect())
            }
            Question::Until(line) => {
                let mut ahead = session.clone();
                // An invalid line takes no time.
                let _ = ahead.command(line);
                Answer::Until(line.clone(), ahead.world().now())
            }
            Question::Programs => Answer::Programs(instances(world)),
            Question::Metrics => Answer::Metrics(Box::new(self.full_session().world().metrics())),
            Question::At(..) => self.answer(question),
        }
    }

    /// Rebuilds an earlier moment from the closest snapshot before it, or returns `None` if `at` isn't in the past. The
    /// result is cached, because the next question is usually about a slightly later time.
    fn snapshot_at(&self, at: SimTime) -> Option<Snapshot> {
        if at >= self.session.world().now() {
            return None;
        }
        let is_early_enough = |snapshot: &&Snapshot| snapshot.session.world().now() <= at;
        let cached = self.question_snapshot.take();
        let recent = self.recent_snapshots.iter().chain(&cached).filter(is_early_enough);
        let ladder_snapshot = self.ladder.last(|snapshot| is_early_enough(&snapshot));
        let mut snapshot =
            recent.chain(ladder_snapshot).max_by_key(|snapshot| snapshot.session.world().steps())?.clone();
        snapshot.session.follow(self.full_session());
        let mut seek = PendingSeek { goal: Goal::Time(at), steps: None, at: Some(at), snapshot };
        while !seek.advance() {}
        self.question_snapshot.replace(Some(seek.snapshot.clone()));
        Some(seek.snapshot)
    }
}
