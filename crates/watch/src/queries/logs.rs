//! Selects the log lines for the Logs tab.

use crate::base::SimTime;
use crate::base::logs::{Level, LogLine};
use crate::history::Watch;
use terrarium_model::filter::Filter;
use terrarium_model::logs::{LogFilter, LogPage, LogRow};
use terrarium_sim::sim::{World, logs};

/// The most lines on each side of the moment.
const MAX_ROWS_PER_SIDE: usize = 100;

/// The most warnings that the scrubber marks.
const MAX_WARNING_MARKS: u64 = 100;

/// Returns the lines around a moment. `annotate` explains each one.
pub fn log_page(watch: &Watch, at: SimTime, filter: &LogFilter, annotate: fn(LogLine) -> LogRow) -> LogPage {
    // By the end of the history, a process may have dropped lines that it still had at this moment.
    let (current, last) = (watch.session().world(), watch.full_session().world());
    let past = if logs::dropped(last) > 0 && current.now() >= at { current } else { last };
    log_page_from_worlds(past, last, at, filter, annotate)
}

/// Returns the lines up to a moment from `past`, and the later ones from `last`.
pub(crate) fn log_page_from_worlds(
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
