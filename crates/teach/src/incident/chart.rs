//! Turns a metric's readings into the lines of a chart.

use super::metric::Metric;
use crate::base::reports::Unit;
use terrarium_model::incident::{Chart, ChartLine, format_reading};

/// The most points in a line.
const MAX_POINTS: u32 = 300;

/// Draws each labeled metric up to `now`. They share the first one's unit.
pub(super) fn chart(title: &str, metrics: &[(&str, &Metric)], now: u32, threshold: Option<u64>) -> Chart {
    let unit = metrics[0].1.unit;
    let values = metrics.iter().flat_map(|(_, metric)| (0..=now).filter_map(|second| metric.value(second)));
    let half = half_axis(values.chain(threshold).max().unwrap_or(0), unit);
    let height = |value: u64| 1_000 - (u128::from(value) * 500 / u128::from(half)).min(1_000) as u32;
    let (end, step) = ((now + 1).next_multiple_of(30), now / MAX_POINTS + 1);
    let line = |(label, metric): &(&str, &Metric)| {
        let (mut path, mut previous) = (String::new(), None);
        for first in (0..=now).step_by(step as usize) {
            let last = now.min(first + step - 1);
            // Keep the largest change, so that a short spike or dip never disappears.
            let values = (first..=last).filter_map(|second| metric.value(second));
            let point = values.max_by_key(|value| value.abs_diff(previous.unwrap_or(0)));
            if let Some(value) = point {
                path +=
                    &format!("{}{} {}", if previous.is_some() { 'L' } else { 'M' }, last * 1_000 / end, height(value));
            }
            previous = point;
        }
        ChartLine { label: (*label).into(), latest: format_reading(unit, metric.value(now)), path }
    };
    Chart {
        title: title.into(),
        end,
        ticks: vec![unit.format(2 * half), unit.format(half)],
        threshold: threshold.map(height),
        lines: metrics.iter().map(line).collect(),
    }
}

/// Returns a round number whose double leaves a little room above `peak`.
fn half_axis(peak: u64, unit: Unit) -> u64 {
    let first = if matches!(unit, Unit::Time | Unit::Rate) { 3 } else { 0 };
    let mut round_numbers = (first..16).flat_map(|power| [1, 2, 3, 4, 5, 6, 8].map(|digit| digit * 10_u64.pow(power)));
    round_numbers.find(|half| 2 * half > peak.saturating_add(peak / 20)).unwrap_or(10_u64.pow(16))
}
