//! Describes what an action did, by comparing the histories with and without it.
//!
//! The player's next action ends the comparison at an arbitrary moment. The readings at that moment can miss a brief
//! recovery, a slow fix, and records that are about to fail, so the seconds before and after it count too.

use super::run::{Run, sim_time};
use std::cmp::Ordering;
use terrarium_model::incident::format_reading;
use terrarium_model::text::{capitalize, count};

/// Actions that are less than this many seconds apart are judged together.
pub(super) const MIN_COMPARISON_SECS: u32 = 15;

/// How long a slow fix gets to show its effect. A per-minute metric needs more than a minute.
pub(super) const LOOKAHEAD_SECS: u32 = 90;

/// Random traffic can move a recovery by this many seconds.
const ROUTINE_SHIFT_SECS: u64 = 5;

/// Two histories that differ by a change at `start`.
pub(super) struct Effect<'a> {
    start: u32,
    with: &'a Run,
    without: Run,
    /// How `with` and `without` continue if the player does nothing more.
    pub(super) futures: [Run; 2],
}

impl<'a> Effect<'a> {
    pub(super) fn new(start: u32, with: &'a Run, without: Run) -> Self {
        let future = look_ahead(with, with.now + LOOKAHEAD_SECS);
        // A change gets no credit for a recovery that was about to happen anyway.
        let limit = recovered_at(&future).map_or(with.now, |at| at + LOOKAHEAD_SECS);
        Self { start, with, futures: [future, look_ahead(&without, limit)], without }
    }

    /// A change that didn't end the cause only gets better totals by luck, so it gets no credit for them.
    pub(super) fn describe(&self, ends_cause: bool) -> Vec<String> {
        if self.with.now - self.start < MIN_COMPARISON_SECS {
            return vec!["There was too little time to measure the effect on the alert.".into()];
        }
        let mut alert = vec![self.recovery()];
        alert.extend(self.exits());
        alert.push(self.readings());

        // A fix keeps paying off after the player's next action.
        let with = if ends_cause && self.futures[0].cleared_at.is_some() { &self.futures[0] } else { self.with };
        let mut without = self.without.clone();
        without.advance_to(with.now);
        let impact = |index: &usize| self.impact(*index, with, &without, ends_cause);
        let impact = with.incident.impact.iter().filter_map(impact).collect();

        // If the alert would have cleared anyway, what the change did for customers matters most.
        if self.futures[1].cleared_at.is_some() { [impact, alert] } else { [alert, impact] }.concat()
    }

    fn recovery(&self) -> String {
        let (start, end) = (self.start, self.with.now);
        let elapsed = u64::from(end - start);
        let firing = format!("*The alert was still firing* {elapsed} seconds later.");
        let differs = |a: u64, b: u64| a.abs_diff(b) > ROUTINE_SHIFT_SECS && is_significant(a, b, 0);
        let wait = |run| recovered_at(run).map(|at| u64::from(at.saturating_sub(start)));
        match (wait(&self.futures[0]), wait(&self.futures[1])) {
            (Some(actual), Some(baseline)) if differs(actual, baseline) => format!(
                "The metric was already recovering, and the change *{} the recovery* by {}.",
                if actual < baseline { "sped up" } else { "delayed" },
                seconds(actual.abs_diff(baseline))
            ),
            (Some(_), Some(_)) => "The metric was already recovering.".into(),
            (Some(actual), None) if actual <= elapsed => format!("*The metric recovered* after {}.", seconds(actual)),
            (Some(actual), None) => {
                format!("*The change was working*, but the metric needed another {}.", seconds(actual - elapsed))
            }
            (None, Some(_)) => format!("{firing} *It would have cleared* without the change."),
            (None, None) => {
                let healthy = |run: &Run| (start + 1..=end).filter(|second| run.is_healthy(*second)).count() as u64;
                let (actual, baseline) = (healthy(self.with), healthy(&self.without));
                if actual > baseline && differs(actual, baseline) {
                    let outcome = if self.with.is_healthy(end) { "wouldn't have lasted" } else { "didn't last" };
                    format!("The metric was healthy for {}, but *that {outcome}*.", seconds(actual))
                } else {
                    firing
                }
            }
        }
    }

    /// Describes the servers that exited only in the history with the change.
    fn exits(&self) -> impl Iterator<Item = String> {
        let (world, baseline, start) = (self.with.world(), self.without.world(), sim_time(self.start));
        baseline.servers().filter_map(move |(host, _)| {
            let [has_exited, exits_anyway] =
                [world, baseline].map(|it| it.host_state(host) == "crashed" && it.host_since(host) >= start);
            let detail =
                if baseline.is_running(host) { ", and would still have been up without the change" } else { " again" };
            (has_exited && !exits_anyway).then(|| format!("*{} exited*{detail}.", capitalize(world.host_name(host))))
        })
    }

    /// Compares the alert's last readings, and its averages if they lead to a different conclusion.
    fn readings(&self) -> String {
        let (end, title) = (self.with.now, &self.with.incident.charts[0].0);
        let metrics = [self.with.alert_metric(), self.without.alert_metric()];
        let compare_since = |first: u32| {
            let [actual, baseline] = metrics.map(|metric| {
                let values = (first..=end).filter_map(|second| metric.value(second));
                values.clone().fold(0, u64::saturating_add).checked_div(values.count() as u64)
            });
            let [shown, other] = [actual, baseline].map(|value| format_reading(metrics[0].unit, value));
            if shown != other && actual.zip(baseline).is_none_or(|(a, b)| is_significant(a, b, 0)) {
                (actual.cmp(&baseline), format!("{shown}, compared with {other}"))
            } else {
                (Ordering::Equal, format!("{shown}, about the same as"))
            }
        };
        let ((last_order, last), (average_order, average)) = (compare_since(end), compare_since(self.start + 1));
        let mut text = format!("{title} at the end: {last} without the change.");
        if average_order != last_order {
            text += &format!(" On average: {average} without it.");
        }
        text
    }

    fn impact(&self, index: usize, with: &Run, without: &Run, gets_credit: bool) -> Option<String> {
        let (metric, other) = (&with.metrics[index], &without.metrics[index]);
        let (mut actual, baseline) = (metric.value(with.now)?, other.value(with.now)?);
        let initial = metric.value(self.start).unwrap_or(0);
        // If writes are failing anyway, a change can make them fail sooner or later. Only the records that it saved,
        // or kept from being saved, are a real difference.
        if let Some((saved, saved_anyway)) = metric.saved.zip(other.saved).filter(|_| baseline > initial) {
            let (gained, lost) = (saved.saturating_sub(saved_anyway), saved_anyway.saturating_sub(saved));
            actual = actual.clamp(baseline.saturating_sub(gained), baseline + lost);
        }
        // A change that only hides failures gets no credit if a different run happens to have fewer.
        let hides_failures =
            with.unstored.total() > without.unstored.total() && with.failing_producers().next().is_some();
        (is_significant(actual, baseline, initial) && (actual > baseline || gets_credit && !hides_failures)).then(
            || {
                let word = if actual > baseline { "more" } else { "fewer" };
                format!("{}: *{} {word}*.", capitalize(&metric.label), metric.unit.format(actual.abs_diff(baseline)))
            },
        )
    }
}

/// Continues a history until its alert clears, or its metric is unhealthy at or after `limit`.
pub(super) fn look_ahead(run: &Run, limit: u32) -> Run {
    let mut future = run.clone();
    while future.cleared_at.is_none() && (future.now < limit || future.is_healthy(future.now)) {
        future.tick();
    }
    future
}

/// Returns the first second of the recovery that cleared the alert.
pub(super) fn recovered_at(run: &Run) -> Option<u32> {
    Some(run.cleared_at? - run.incident.alert.hold_secs)
}

fn seconds(amount: u64) -> String {
    count(amount as i64, "second")
}

/// Whether two values have grown apart by over a fifth. Any action changes the random traffic, so less means nothing.
pub(super) fn is_significant(actual: u64, baseline: u64, start: u64) -> bool {
    actual.abs_diff(baseline) > actual.max(baseline).abs_diff(start) / 5
}
