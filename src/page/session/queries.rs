//! Queries to the worker about the current moment, and their cached results.

use super::{Event, Session};
use crate::base::reports::{HistoryAnalysis, RunMetrics};
use crate::base::{EventId, SimTime, TopicPartition};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use terrarium_model::forms::{ConfigCatalog, Owner, Settings, Verdict};
use terrarium_model::inspector::{Dissection, Query, Rebalances, RecordView, Records, Why};
use terrarium_model::link::requests::{AnalyzeHistory, Ask};
use terrarium_model::link::{Answer, Question};

/// The worker's latest response to each kind of query.
#[derive(Default)]
pub(super) struct QueryResults {
    dissection: RefCell<Option<Rc<Dissection>>>,
    query: RefCell<Option<Query>>,
    records: RefCell<Option<Rc<Records>>>,
    settings: RefCell<Option<Rc<Settings>>>,
    catalog: RefCell<Option<Rc<ConfigCatalog>>>,
    setting: RefCell<Option<Setting>>,
    verdict: RefCell<Option<Rc<Verdict>>>,
    causes: RefCell<Option<Rc<Why>>>,
    rebalances: RefCell<Option<Rc<Rebalances>>>,
    record: RefCell<Option<Rc<RecordView>>>,
    /// The record whose tooltip is open, and its details.
    tooltip_offset: RefCell<Option<(TopicPartition, i64)>>,
    tooltip_record: RefCell<Option<Rc<RecordView>>>,
    /// A list with one item, because a chart takes a list.
    metrics: RefCell<Option<Rc<Vec<RunMetrics>>>>,
    analysis: RefCell<Option<Rc<HistoryAnalysis>>>,
    causes_requested_for: Cell<Option<EventId>>,
}

/// A queried config: its owner, name, and value.
type Setting = (Owner, String, Option<Arc<str>>);

impl QueryResults {
    /// Drops the results that refer to event IDs, which are no longer valid.
    pub(super) fn invalidate_event_ids(&self) {
        self.causes_requested_for.set(None);
        self.causes.take();
    }

    /// Drops the answers about the previous session.
    pub(super) fn reset(&self) {
        self.invalidate_event_ids();
        self.dissection.take();
        self.records.take();
        self.settings.take();
        self.setting.take();
        self.verdict.take();
        self.rebalances.take();
        self.record.take();
        self.metrics.take();
        self.analysis.take();
    }
}

impl Session {
    /// Stores the worker's response to a query.
    pub(super) fn on_query_response(&self, response: Answer) {
        match response {
            Answer::Settings(settings) => *self.queries.settings.borrow_mut() = Some(Rc::new(settings)),
            Answer::Catalogue(catalog) => *self.queries.catalog.borrow_mut() = Some(Rc::new(catalog)),
            Answer::Setting(owner, name, value) => *self.queries.setting.borrow_mut() = Some((owner, name, value)),
            Answer::Verdict(verdict) => *self.queries.verdict.borrow_mut() = Some(Rc::new(verdict)),
            Answer::Why(causes) => *self.queries.causes.borrow_mut() = causes.map(Rc::new),
            Answer::Record(record)
                if *self.queries.tooltip_offset.borrow() == Some((record.tp.clone(), record.offset)) =>
            {
                self.queries.tooltip_offset.take();
                self.queries.tooltip_record.replace(Some(Rc::new(record)));
            }
            Answer::Record(record) => *self.queries.record.borrow_mut() = Some(Rc::new(record)),
            Answer::Records(records) => *self.queries.records.borrow_mut() = Some(Rc::new(records)),
            Answer::Message(message) => *self.queries.dissection.borrow_mut() = message.map(|it| Rc::new(*it)),
            Answer::Programs(instances) => self.programs.set(instances),
            Answer::Metrics(metrics) => *self.queries.metrics.borrow_mut() = Some(Rc::new(vec![*metrics])),
            Answer::Holds(results) => self.on_sample(results),
            Answer::Until(_, at) => {
                if let Some(state) = &self.lesson_state {
                    state.until.set(Some(at));
                }
            }
            Answer::Rebalances(rebalances) => *self.queries.rebalances.borrow_mut() = Some(Rc::new(rebalances)),
        }
        self.emit(&Event::Changed);
    }

    /// Requests a message's decoded fields and bytes.
    pub(crate) fn dissect(&self, id: EventId) {
        // Always ask, because the same ID is a different message on another branch.
        self.send_query(Question::Message(id));
    }

    /// Returns the last decoded message.
    pub(crate) fn dissection(&self) -> Option<Rc<Dissection>> {
        self.queries.dissection.borrow().clone()
    }

    /// Requests records.
    pub(crate) fn browse(&self, query: Query) {
        self.queries.query.replace(Some(query.clone()));
        self.send_query(Question::Records(query));
    }

    /// Repeats the last request for records, because the log may have grown.
    pub(crate) fn browse_again(&self) {
        if let Some(query) = self.queries.query.borrow().clone() {
            self.send_query(Question::Records(query));
        }
    }

    /// Returns the last requested records.
    pub(crate) fn records(&self) -> Option<Rc<Records>> {
        self.queries.records.borrow().clone()
    }

    /// Sends a query about the moment at the playhead. The worker may have computed further ahead.
    pub(crate) fn send_query(&self, question: Question) {
        let now = self.with_player(|player| player.playing().then(|| SimTime(player.now() as u64))).flatten();
        let question = match now {
            Some(now) => Question::At(now, Box::new(question)),
            None => question,
        };
        self.request(Ask { question }, Self::on_query_response);
    }

    /// Returns the last requested config values.
    pub(crate) fn settings(&self) -> Option<Rc<Settings>> {
        self.queries.settings.borrow().clone()
    }

    /// Returns the last requested list of available configs.
    pub(crate) fn catalog(&self) -> Option<Rc<ConfigCatalog>> {
        self.queries.catalog.borrow().clone()
    }

    /// Returns a config's value once it has arrived. `Some(None)` means that it isn't set.
    pub(crate) fn setting(&self, owner: &Owner, name: &str) -> Option<Option<Arc<str>>> {
        let known = self.queries.setting.borrow();
        known
            .as_ref()
            .filter(|(known_owner, known_name, _)| known_owner == owner && known_name == name)
            .map(|(.., value)| value.clone())
    }

    /// Returns the worker's latest validation of what the user is typing.
    pub(crate) fn verdict(&self) -> Option<Rc<Verdict>> {
        self.queries.verdict.borrow().clone()
    }

    /// Clears the validation result before the user types something else.
    pub(crate) fn clear_verdict(&self) {
        self.queries.verdict.take();
    }

    /// Returns an event's causes once they have arrived. The first call requests them.
    pub(crate) fn causes(&self, id: EventId) -> Option<Rc<Why>> {
        if self.queries.causes_requested_for.replace(Some(id)) != Some(id) {
            self.send_query(Question::Why(id));
        }
        self.queries.causes.borrow().clone().filter(|causes| causes.id == id)
    }

    /// Returns the last requested measurements of the whole run.
    pub(crate) fn metrics(&self) -> Option<Rc<Vec<RunMetrics>>> {
        self.queries.metrics.borrow().clone()
    }

    /// Returns the last requested rebalances.
    pub(crate) fn rebalances(&self) -> Option<Rc<Rebalances>> {
        self.queries.rebalances.borrow().clone()
    }

    /// Returns the last requested record.
    pub(crate) fn record(&self) -> Option<Rc<RecordView>> {
        self.queries.record.borrow().clone()
    }

    /// Asks about the record whose tooltip is open.
    pub(crate) fn request_tooltip_record(&self, record: Option<(TopicPartition, i64)>) {
        self.queries.tooltip_record.take();
        self.queries.tooltip_offset.replace(record.clone());
        if let Some((tp, offset)) = record {
            self.send_query(Question::Record(tp, offset));
        }
    }

    /// The record whose tooltip is open, once the worker has described it.
    pub(crate) fn tooltip_record(&self) -> Option<Rc<RecordView>> {
        self.queries.tooltip_record.borrow().clone()
    }

    /// Requests a Jepsen-style check of the history.
    pub(crate) fn request_analysis(&self) {
        self.queries.analysis.take();
        self.request(AnalyzeHistory {}, Self::on_analysis);
    }

    /// Returns the result of the last history check, once it has arrived.
    pub(crate) fn analysis(&self) -> Option<Rc<HistoryAnalysis>> {
        self.queries.analysis.borrow().clone()
    }

    /// Stores the result of a history check.
    pub(super) fn on_analysis(&self, analysis: HistoryAnalysis) {
        self.queries.analysis.replace(Some(Rc::new(analysis)));
        self.emit(&Event::Changed);
    }
}
