//! One branch while it is watched.

use crate::base::SimTime;
use crate::history::Watch;
use crate::script::{Error, Reply};
use crate::session::Branch;
use terrarium_model::playback::{Frame, Goal, Sought};
use terrarium_model::timeline::{Chapter, Chronicle};

/// A branch, its session, and what a timeline shows of it.
#[derive(Clone, Debug)]
pub struct Track {
    /// Which branch it is.
    pub branch: Branch,
    /// Its session.
    pub watch: Watch,
    /// Its whole history. Whoever takes a frame from the watch lets this hear it.
    pub chronicle: Chronicle,
    pub(super) undone: Vec<Chapter>,
}

impl Track {
    /// The first branch of a session.
    pub fn new((watch, history): (Watch, Chapter)) -> Self {
        let mut chronicle = Chronicle::default();
        chronicle.hear(history);
        Self { branch: Branch::default(), watch, chronicle, undone: Vec::new() }
    }

    /// Where its history ends.
    pub fn end(&self) -> SimTime {
        self.watch.whole().world().now()
    }

    /// Goes to a moment at once; behind the end, to the end.
    pub(crate) fn go(&mut self, at: SimTime) -> Sought {
        self.watch.seek(Goal::Time(at));
        self.watch.seek_on(u64::MAX).unwrap_or_else(|| self.stay())
    }

    /// The moment where it stands, as if it had just gone there.
    pub(super) fn stay(&self) -> Sought {
        let frame = Frame { position: self.watch.position(), ..self.watch.recent() };
        Sought { frame, tip: self.watch.tip(), ..Sought::default() }
    }

    /// Goes on towards `to` while nobody watches; whether it has arrived.
    pub(crate) fn leap(&mut self, to: SimTime) -> bool {
        let (frame, arrived) = self.watch.leap(to);
        frame.into_iter().for_each(|frame| self.chronicle.hear(frame.chapter));
        arrived
    }

    /// As [`Watch::seek_on`], and the chronicle follows.
    pub(super) fn seek_on(&mut self, goal: Goal, turns: u64) -> Option<Sought> {
        let sought = self.watch.seek_on(turns)?;
        let events = self.watch.position().events;
        match goal {
            Goal::Undo => self.undone.push(self.chronicle.cut(events)),
            Goal::Redo => self.undone.pop().into_iter().for_each(|chapter| self.chronicle.hear(chapter)),
            Goal::Unseen(_) if sought.tip.is_none() => drop(self.chronicle.cut(events)),
            _ => {}
        }
        Some(sought)
    }

    /// As [`Watch::command`], and the chronicle follows.
    pub(crate) fn command(&mut self, line: &str, anew: bool) -> Result<(Reply, Option<Frame>, Option<u64>), Error> {
        let (reply, frame, forgot) = self.watch.command(line, anew)?;
        if let Some(events) = forgot {
            self.chronicle.cut(events);
            self.undone.clear();
        }
        frame.iter().for_each(|frame| self.chronicle.hear(frame.chapter.clone()));
        Ok((reply, frame, forgot))
    }
}
