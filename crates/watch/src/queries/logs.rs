//! Selects the log lines for the Logs tab.

use crate::base::SimTime;
use crate::base::logs::{Level, LogLine};
use terrarium_model::filter::Filter;
use terrarium_model::logs::{LogFilter, LogPage, LogRow};
use terrarium_sim::sim::{World, logs};

/// The most lines on each side of the moment.
const MAX_ROWS_PER_SIDE: usize = 100;

/// The most warnings that the scrubber marks.
const MAX_WARNING_MARKS: u64 = 100;

/// Returns the lines up to a moment from `past`, and the later ones from `last`.
pub fn log_page_from_worlds(
    past: &World,
    last: &World,
    at: SimTime,
    filter: &LogFilter,
    annotate: fn(LogLine) -> LogRow,
) -> LogPage {
    let text_filter = Filter::new(&filter.text);
    let is_wanted = |line: &LogLine| {
        (filter.process.is_empty() || filter.process == line.process)
            && (!filter.only_warnings || line.level >= Level::Warn)
            && text_filter.matches(&format!("{} {} {}", line.process, line.level, line.message))
    };
    let mut earlier = logs::lines(past).rev().filter(|line| line.at <= at && is_wanted(line));
    let mut later = logs::lines(last).filter(|line| line.at > at && is_wanted(line));
    let mut rows: Vec<LogRow> = earlier.by_ref().take(MAX_ROWS_PER_SIDE).map(annotate).collect();
    rows.reverse();
    rows.extend(later.by_ref().take(MAX_ROWS_PER_SIDE).map(annotate));
    let mut warnings = logs::warning_times(last);
    warnings.dedup_by_key(|time| time.0 / (last.now().0 / MAX_WARNING_MARKS + 1));
    LogPage {
        rows,
        has_earlier: earlier.next().is_some(),
        has_later: later.next().is_some(),
        is_incomplete: logs::dropped(last) > 0,
        processes: logs::processes(last),
        warnings,
    }
}
