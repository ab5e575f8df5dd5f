//! Answers about a moment: the one where a session stands, or an earlier one, where the picture is that shows it.

use super::{Goal, Moment, Seeking, Watch};
use crate::base::{EventId, HostId, SimTime, TopicPartition};
use crate::script::{Line, Statement};
use crate::view::browse::{Query, Records, browse};
use crate::view::catalogue::{Catalogue, Verdict};
use crate::view::dissect::Dissection;
use crate::view::programs::Instance;
use crate::view::rebalances::Rebalances;
use crate::view::settings::{Owner, Settings};
use crate::view::stored::RecordView;
use crate::view::why::{About, Why};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What somebody wants to know of the moment where a session stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Question {
    /// How configs are set.
    Settings(Owner),
    /// Which configs there are.
    Catalogue(Owner),
    /// The value that a config has: its owner and name.
    Setting(Owner, String),
    /// Whether a config may have a value: its owner, name and value.
    Value(Owner, String, String),
    /// Whether a line of the script language is right, and changes anything.
    Line(String),
    /// Why an event happened.
    Why(EventId),
    /// The rebalances of a group.
    Rebalances(Arc<str>),
    /// A record, by its partition and offset.
    Record(TopicPartition, i64),
    /// Records of a partition's leader.
    Records(Query),
    /// A message, taken apart.
    Message(EventId),
    /// Which of these predicates of the script language hold.
    Holds(Vec<String>),
    /// The instances of programs.
    Programs,
    /// The same, asked of an earlier moment: where the picture is.
    At(SimTime, Box<Question>),
}

/// What there is to say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// How configs are set.
    Settings(Settings),
    /// Which configs there are.
    Catalogue(Catalogue),
    /// The value that a config has, with its owner and name.
    Setting(Owner, String, Option<Arc<str>>),
    /// Whether what is typed would do.
    Verdict(Verdict),
    /// Why an event happened; nothing of one that has not.
    Why(Option<Why>),
    /// The rebalances of a group.
    Rebalances(Rebalances),
    /// A record.
    Record(RecordView),
    /// Records.
    Records(Records),
    /// A message, taken apart; none when it is not remembered any more.
    Message(Option<Box<Dissection>>),
    /// Predicates, and whether each holds.
    Holds(Vec<(String, bool)>),
    /// The instances of programs.
    Programs(Vec<Instance>),
}

impl Watch {
    /// The answer to a question.
    pub fn answer(&self, question: &Question) -> Answer {
        match question {
            // What does not depend on the moment.
            Question::At(_, question)
                if matches!(**question, Question::Catalogue(_) | Question::Value(..) | Question::Line(_)) =>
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

    fn answer_from(&self, moment: &Moment, question: &Question) -> Answer {
        let Moment { session, annals, events } = moment;
        let world = session.world();
        let name = |host: HostId| self.scene().host_name(host.0).to_string();
        match question {
            Question::Settings(owner) => Answer::Settings(Settings::of(world, owner)),
            Question::Catalogue(owner) => Answer::Catalogue(Catalogue::of(owner)),
            Question::Setting(owner, name) => {
                Answer::Setting(owner.clone(), name.clone(), Settings::in_force(world, owner, name))
            }
            Question::Value(owner, name, value) => Answer::Verdict(Verdict::of_value(world, owner, name, value)),
            Question::Line(line) => Answer::Verdict(Verdict::of_line(line)),
            Question::Why(id) => Answer::Why(annals.causes.explain(&About::Event(*id), world)),
            Question::Record(tp, offset) => {
                let written = annals.written_by(tp, *offset);
                Answer::Record(RecordView { written, ..RecordView::of(world, tp, *offset) })
            }
            Question::Rebalances(group) => Answer::Rebalances(annals.rebalances.of(group, name)),
            Question::Records(query) => Answer::Records(browse(world, query)),
            Question::Message(id) => {
                let event = events.iter().rev().find(|event| event.id == *id);
                Answer::Message(
                    event.and_then(|event| Dissection::of(event, events)).map(|it| Box::new(it.with_avro(world))),
                )
            }
            Question::Holds(all) => {
                let holds = |text: &String| match Line::parse(&format!("expect {text}")).map(|line| line.kind) {
                    Ok(Statement::Expect(predicate)) => predicate.holds(world),
                    _ => false,
                };
                Answer::Holds(all.iter().map(|text| (text.clone(), holds(text))).collect())
            }
            Question::Programs => Answer::Programs(Instance::all(world)),
            Question::At(..) => self.answer(question),
        }
    }

    /// An earlier moment, made again from the last one before it that is kept; none when it is not earlier. The next one to be
    /// asked about is a little later, so it is kept, too.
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
