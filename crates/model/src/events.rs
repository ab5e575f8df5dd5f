//! The Events tab's list, which merges the event log, the processes' logs, and the messages.

use crate::base::logs::{Level, LogLine};
use crate::base::{SimTime, Sort, SortedSet};
use crate::filter::Filter;
use crate::scene::{Arrival, PacketView, Scene};
use crate::timeline::{Line, Mark, Weight};
use std::cmp::Reverse;

/// Which events to list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EventFilter {
    pub text: String,
    /// Whether to include routine changes, informational log lines, and messages without errors.
    pub shows_routine: bool,
    /// Whether to list only the events during the open episode.
    pub is_episode_only: bool,
    pub hides_changes: bool,
    pub hides_logs: bool,
    pub hides_requests: bool,
}

#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    Change(&'a Line),
    /// A notable change that the event log no longer has.
    Mark(&'a Mark),
    Log(&'a LogLine),
    Message(&'a PacketView),
}

impl Event<'_> {
    pub fn at(self) -> SimTime {
        match self {
            Self::Change(line) => line.at,
            Self::Mark(mark) => mark.at,
            Self::Log(line) => line.at,
            Self::Message(packet) => packet.sent,
        }
    }

    fn is_hidden(self, options: &EventFilter) -> bool {
        match self {
            Self::Change(_) | Self::Mark(_) => options.hides_changes,
            Self::Log(_) => options.hides_logs,
            Self::Message(_) => options.hides_requests,
        }
    }

    fn is_routine(self) -> bool {
        match self {
            Self::Change(line) => line.weight == Weight::Routine,
            Self::Mark(_) => false,
            Self::Log(line) => line.level == Level::Info,
            Self::Message(packet) => !packet.is_rejection() && matches!(Arrival::of(packet), Arrival::At(_)),
        }
    }

    fn matches(self, filter: &Filter, scene: &Scene) -> bool {
        match self {
            Self::Change(line) => filter.matches(&line.text),
            Self::Mark(mark) => filter.matches(&mark.text),
            Self::Log(line) => filter.matches(&line.message) || filter.matches(&line.process),
            Self::Message(packet) => filter.matches_message(packet, scene),
        }
    }
}

/// Returns the matching events in a period, newest first. Each source has to be in chronological order.
pub fn merge<'a>(
    sources: impl DoubleEndedIterator<Item = Event<'a>>,
    options: &EventFilter,
    (start, end): (SimTime, SimTime),
    scene: &Scene,
) -> Vec<Event<'a>> {
    let filter = Filter::new(&options.text);
    let is_listed = |event: &Event<'_>| {
        (start..=end).contains(&event.at())
            && !event.is_hidden(options)
            && (options.shows_routine || !event.is_routine())
            && event.matches(&filter, scene)
    };

    let mut events = Vec::from_iter(sources.rev().filter(is_listed).enumerate());
    events.order_by_key(|(index, event)| (Reverse(event.at()), *index));

    // A client that keeps retrying would push everything else out of the list. Only the numbers in its lines change.
    let mut seen = SortedSet::new();
    let is_new = |event: &Event<'a>| match event {
        Event::Log(line) if !options.shows_routine => {
            seen.insert((&line.process, line.message.replace(char::is_numeric, "")))
        }
        _ => true,
    };
    events.into_iter().map(|(_, event)| event).filter(is_new).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sources_are_interleaved_and_filtered() {
        let change = |at, weight, text: &str| Line { at: SimTime(at), weight, text: text.into() };
        let log = |at, level, text: &str| LogLine {
            at: SimTime(at),
            process: "broker 1".into(),
            level,
            message: text.into(),
        };
        let changes = [
            change(1, Weight::Alarm, "crashed"),
            change(2, Weight::Routine, "tick"),
            change(5, Weight::Notable, "elected"),
        ];
        let logs = [
            log(0, Level::Warn, "early"),
            log(2, Level::Warn, "try 1"),
            log(3, Level::Warn, "try 2"),
            log(4, Level::Info, "fencing"),
            log(9, Level::Error, "later"),
        ];

        let times = |options: EventFilter| {
            let sources = changes.iter().map(Event::Change).chain(logs.iter().map(Event::Log));
            let events = merge(sources, &options, (SimTime(1), SimTime(5)), &Scene::default());
            Vec::from_iter(events.iter().map(|event| event.at().0))
        };
        assert_eq!(times(EventFilter::default()), [5, 3, 1]);
        assert_eq!(times(EventFilter { hides_logs: true, ..EventFilter::default() }), [5, 1]);
        assert_eq!(times(EventFilter { hides_changes: true, ..EventFilter::default() }), [3]);
        assert_eq!(times(EventFilter { shows_routine: true, ..EventFilter::default() }), [5, 4, 3, 2, 2, 1]);
        assert_eq!(
            times(EventFilter { text: "Broker 1".into(), shows_routine: true, ..EventFilter::default() }),
            [4, 3, 2]
        );
    }
}
