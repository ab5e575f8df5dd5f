//! Answers questions about the session's current moment, or about the earlier moment that playback is showing.

use super::{Moment, Seeking, Watch};
use crate::base::{HostId, SimTime};
use crate::observe::TraceDigest;
use crate::queries::{
    browse, catalogue, check_line, check_value, dissect, instances, record_view, setting_in_force, settings,
};
use crate::script::{Line, Statement};
use crate::sim::World;
use crate::why::About;
use terrarium_model::inspector::RecordView;
use terrarium_model::link::{Answer, Question};
use terrarium_model::playback::Goal;

impl Watch {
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
            Question::At(at, question) => match self.moment_at(*at) {
                Some(moment) => self.answer_from(&moment, question),
                None => self.answer(question),
            },
            _ => self.answer_from(&self.moment(), question),
        }
    }

    /// Returns the digest of the whole history.
    pub(crate) fn whole_digest(&self) -> &TraceDigest {
        self.tip.as_ref().map_or(self.observer.annals(), |tip| &tip.annals)
    }

    /// Returns the current world and its earlier snapshots, newest first.
    pub(crate) fn past_worlds(&self) -> impl Iterator<Item = &World> {
        std::iter::successors(Some(self.session.world()), |later| {
            self.ladder.last(|moment| moment.session.world().now() < later.now()).map(|moment| moment.session.world())
        })
    }

    fn answer_from(&self, moment: &Moment, question: &Question) -> Answer {
        let Moment { session, annals, events } = moment;
        let world = session.world();
        let name = |host: HostId| self.scene().host_name(host.0).to_string();
        match question {
            Question::Settings(owner) => Answer::Settings(settings(world, owner)),
            Question::Catalogue(owner) => Answer::Catalogue(catalogue(owner)),
            Question::Setting(owner, name) => {
                Answer::Setting(owner.clone(), name.clone(), setting_in_force(world, owner, name))
            }
            Question::Value(owner, name, value) => Answer::Verdict(check_value(world, owner, name, value)),
            Question::Line(line) => Answer::Verdict(check_line(line)),
            Question::Why(id) => Answer::Why(annals.causes.explain(&About::Event(*id), world)),
            Question::Record(tp, offset) => {
                let written = annals.written_by(tp, *offset);
                Answer::Record(RecordView { written, ..record_view(world, tp, *offset) })
            }
            Question::Rebalances(group) => Answer::Rebalances(annals.rebalances.of(group, name)),
            Question::Records(query) => Answer::Records(browse(world, query)),
            Question::Message(id) => {
                let event = events.iter().rev().find(|event| event.id == *id);
                Answer::Message(
                    event
                        .and_then(|event| dissect(event, events))
                        .map(|it| Box::new(crate::queries::with_avro(it, world))),
                )
            }
            Question::Holds(all) => {
                let holds = |text: &String| match Line::parse(&format!("expect {text}")).map(|line| line.kind) {
                    Ok(Statement::Expect(predicate)) => predicate.holds(world),
                    _ => false,
                };
                Answer::Holds(all.iter().map(|text| (text.clone(), holds(text))).collect())
            }
            Question::Until(line) => {
                let mut ahead = session.clone();
                // An invalid line takes no time.
                let _ = ahead.command(line);
                Answer::Until(line.clone(), ahead.world().now())
            }
            Question::Programs => Answer::Programs(instances(world)),
            Question::Metrics => Answer::Metrics(Box::new(self.whole().world().metrics())),
            Question::At(..) => self.answer(question),
        }
    }

    /// Rebuilds an earlier moment from the closest snapshot before it, or returns `None` if `at` isn't in the past. The
    /// result is cached, because the next question is usually about a slightly later time.
    fn moment_at(&self, at: SimTime) -> Option<Moment> {
        if at >= self.session.world().now() {
            return None;
        }
        let before = |moment: &&Moment| moment.session.world().now() <= at;
        let looked = self.looked.take();
        let near = self.near.iter().chain(&looked).filter(before);
        let rung = self.ladder.last(|moment| before(&moment));
        let mut moment = near.chain(rung).max_by_key(|moment| moment.session.world().steps())?.clone();
        moment.session.follow(self.whole());
        let mut seeking = Seeking { goal: Goal::Time(at), steps: None, at: Some(at), moment };
        while !seeking.turn() {}
        self.looked.replace(Some(seeking.moment.clone()));
        Some(seeking.moment)
    }
}
