//! The worker's reports on the open branch. Reading a report that's out of date requests a new one.

use super::lifecycle::now_ms;
use super::{Event, Phase, Session};
use crate::base::reports::{EpisodeSubject, OperatorMetrics};
use crate::base::{EventId, SimTime, TopicPartition};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::activity::Activity;
use terrarium_model::episode::{DivergedLogs, EpisodeKey, EpisodeList};
use terrarium_model::forms::Owner;
use terrarium_model::inspector::Cause;
use terrarium_model::lesson::SettingValues;
use terrarium_model::link::requests::{
    ExplainState, GetActivity, GetEpisodes, GetLag, GetLogs, GetLostRecords, GetOperatorMetrics, GetSettingValues,
};
use terrarium_model::logs::{LogFilter, LogPage};
use terrarium_model::metrics::LagHistory;
use terrarium_model::playback::{Player, Position};

/// How often each report is requested during playback, in milliseconds.
const ACTIVITY_INTERVAL_MS: f64 = 400.0;

const METRICS_INTERVAL_MS: f64 = 1_000.0;

const LOGS_INTERVAL_MS: f64 = 500.0;

const LAG_INTERVAL_MS: f64 = 3_000.0;

/// Changes when a report is out of date.
#[derive(Clone, Copy, PartialEq)]
enum Version {
    Playing { interval: u64 },
    Paused { branch: u32, position: Position, tip: Option<Position> },
}

#[derive(Default)]
pub(super) struct Reports {
    activity: RefCell<Rc<Activity>>,
    activity_version: Cell<Option<Version>>,
    episodes: RefCell<Rc<EpisodeList>>,
    episodes_version: Cell<Option<(Version, Option<EpisodeKey>)>>,
    lost_records: RefCell<Option<Rc<DivergedLogs>>>,
    /// The branch, the loss, and the end of the history while that can still add records to show.
    lost_records_version: Cell<Option<(u32, EventId, u64)>>,
    state_causes: RefCell<Option<Rc<Vec<Cause>>>>,
    state_causes_version: Cell<Option<(Version, EpisodeSubject)>>,
    settings: RefCell<Rc<Vec<SettingValues>>>,
    settings_version: Cell<Option<Version>>,
    operators: RefCell<Rc<OperatorMetrics>>,
    operators_version: Cell<Option<Version>>,
    logs: RefCell<Rc<LogPage>>,
    logs_version: Cell<Option<(Version, LogFilter)>>,
    lag: RefCell<Rc<LagHistory>>,
    lag_version: Cell<Option<(Version, String)>>,
}

impl Reports {
    /// Drops the reports on the previous session.
    pub(super) fn reset(&self) {
        self.activity.take();
        self.activity_version.take();
        self.episodes.take();
        self.episodes_version.take();
        self.lost_records.take();
        self.lost_records_version.take();
        self.state_causes.take();
        self.state_causes_version.take();
        self.settings.take();
        self.settings_version.take();
        self.operators.take();
        self.operators_version.take();
        self.logs.take();
        self.logs_version.take();
        self.lag.take();
        self.lag_version.take();
    }
}

impl Session {
    /// Returns the user's actions and their results. A lesson has none.
    pub(crate) fn activity(&self) -> Rc<Activity> {
        let version = self.report_version(ACTIVITY_INTERVAL_MS).filter(|_| !self.is_for_lessons());
        if self.reports.activity_version.replace(version) != version && version.is_some() {
            self.request(
                GetActivity { at: SimTime(self.with_player(Player::now).unwrap_or(0.0) as u64) },
                Self::on_activity,
            );
        }
        self.reports.activity.borrow().clone()
    }

    /// Returns the episodes, with the details of the chosen one or else of the one at the playhead.
    pub(crate) fn episodes(&self, chosen: Option<EpisodeKey>) -> Rc<EpisodeList> {
        let version = self.report_version(ACTIVITY_INTERVAL_MS).map(|version| (version, chosen));
        if self.reports.episodes_version.replace(version) != version && version.is_some() {
            let end = SimTime(self.with_player(Player::end).unwrap_or(0.0) as u64);
            self.request(GetEpisodes { end, playhead: SimTime(self.playhead() as u64), chosen }, |session, list| {
                if **session.reports.episodes.borrow() != list {
                    session.reports.episodes.replace(Rc::new(list));
                    session.emit(&Event::Changed);
                }
            });
        }
        self.reports.episodes.borrow().clone()
    }

    /// Returns the logs that diverged in a loss, once they have arrived. `settled_at` is when its episode ended.
    pub(crate) fn lost_records(&self, loss: EventId, settled_at: SimTime) -> Option<Rc<DivergedLogs>> {
        let version = (self.branches().open, loss, settled_at.0 / 1_000_000);
        let old = self.reports.lost_records_version.replace(Some(version));
        if old != Some(version) {
            self.reports
                .lost_records
                .borrow_mut()
                .take_if(|_| old.is_none_or(|old| (old.0, old.1) != (version.0, loss)));
            self.request(GetLostRecords { loss }, |session, logs| {
                session.reports.lost_records.replace(logs.map(Rc::new));
                session.emit(&Event::Changed);
            });
        }
        self.reports.lost_records.borrow().clone()
    }

    /// Returns what led to a subject's state at the playhead, once that has arrived.
    pub(crate) fn state_causes(&self, subject: &EpisodeSubject) -> Option<Rc<Vec<Cause>>> {
        let version = self.report_version(ACTIVITY_INTERVAL_MS).map(|version| (version, subject.clone()));
        let old = self.reports.state_causes_version.replace(version.clone());
        if old.as_ref().is_none_or(|(_, earlier)| earlier != subject) {
            self.reports.state_causes.take();
        }

        if old != version && version.is_some() {
            let question = ExplainState { subject: subject.clone(), at: SimTime(self.playhead() as u64) };
            self.request(question, |session, causes| {
                session.reports.state_causes.replace(Some(Rc::new(causes)));
                session.emit(&Event::Changed);
            });
        }
        self.reports.state_causes.borrow().clone()
    }

    /// Returns the values of the settings that a challenge controls. It's empty until they have arrived.
    pub(super) fn setting_values(&self, settings: Vec<(Owner, String)>) -> Rc<Vec<SettingValues>> {
        let version = self.report_version(ACTIVITY_INTERVAL_MS).filter(|_| !settings.is_empty());
        if self.reports.settings_version.replace(version) != version && version.is_some() {
            self.request(GetSettingValues { settings }, |session, values| {
                if **session.reports.settings.borrow() != values {
                    session.reports.settings.replace(Rc::new(values));
                    session.emit(&Event::Changed);
                }
            });
        }
        self.reports.settings.borrow().clone()
    }

    /// Returns a group's lag over time, once it has arrived.
    pub(crate) fn lag_history(&self, group: &str, partitions: Vec<TopicPartition>) -> Option<Rc<LagHistory>> {
        let version = Some((self.report_version(LAG_INTERVAL_MS)?, group.to_owned()));
        if self.reports.lag_version.replace(version.clone()) != version {
            self.request(GetLag { group: group.to_owned(), partitions }, Self::on_lag_history);
        }
        Some(self.reports.lag.borrow().clone()).filter(|history| &*history.group == group)
    }

    pub(crate) fn operator_metrics(&self) -> Rc<OperatorMetrics> {
        let version = self.report_version(METRICS_INTERVAL_MS);
        if self.reports.operators_version.replace(version) != version && version.is_some() {
            self.request(GetOperatorMetrics {}, Self::on_operator_metrics);
        }
        self.reports.operators.borrow().clone()
    }

    /// Returns the log lines around the playhead.
    pub(crate) fn logs(&self, filter: &LogFilter) -> Rc<LogPage> {
        let version = self.report_version(LOGS_INTERVAL_MS).map(|version| (version, filter.clone()));
        if self.reports.logs_version.replace(version.clone()) != version && version.is_some() {
            self.request(GetLogs { at: SimTime(self.playhead() as u64), filter: filter.clone() }, Self::on_logs);
        }
        self.reports.logs.borrow().clone()
    }

    pub(super) fn on_logs(&self, page: LogPage) {
        self.reports.logs.replace(Rc::new(page));
        self.emit(&Event::Changed);
    }

    pub(super) fn on_operator_metrics(&self, metrics: OperatorMetrics) {
        self.reports.operators.replace(Rc::new(metrics));
        self.emit(&Event::Changed);
    }

    /// Makes the next read ask again, because a command can change the report without moving the playhead.
    pub(super) fn expire_activity(&self) {
        self.reports.activity_version.take();
        self.reports.episodes_version.take();
        self.reports.settings_version.take();
    }

    pub(super) fn on_activity(&self, activity: Activity) {
        if **self.reports.activity.borrow() != activity {
            self.reports.activity.replace(Rc::new(activity));
            self.emit(&Event::Changed);
        }
    }

    pub(super) fn on_lag_history(&self, history: LagHistory) {
        self.reports.lag.replace(Rc::new(history));
        self.emit(&Event::Changed);
    }

    fn report_version(&self, interval_ms: f64) -> Option<Version> {
        let version = self.with_player(|player| match player.playing() {
            true => Version::Playing { interval: (now_ms() / interval_ms) as u64 },
            false => Version::Paused { branch: self.branches().open, position: player.position(), tip: player.tip() },
        });
        version.filter(|_| self.phase() == Phase::Open)
    }
}
