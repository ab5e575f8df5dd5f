//! Draws a run's time series, with axes, units, and fault markers.

use crate::base::reports::{RunMetrics, Series, Unit};
use crate::base::{SimTime, Sort};
use crate::picture::{Align, Color, Fill, Font, Op, Picture, Point, Shape, Stroke};
use crate::stage::Rect;

/// The space around the plot for the axis labels and the markers: left, top, right, and bottom.
const MARGINS: [f64; 4] = [46.0, 18.0, 10.0, 18.0];

/// The lowest latency on a logarithmic axis, in microseconds.
const MIN_LOG_LATENCY: u64 = 1_000;

/// A latency axis is logarithmic if it goes past this, in microseconds.
const MAX_LINEAR_LATENCY: u64 = 500_000;

/// A burst of this many times the usual rate would flatten the rest of a chart, so the axis leaves it out.
const BURST_FACTOR: u64 = 8;

/// A line is interrupted if it has no value for longer than this, in microseconds.
const MAX_GAP: u64 = 1_600_000;

/// The ranges that several charts of one series share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Axes {
    pub series: Series,
    pub end: SimTime,
    max_value: u64,
    pub is_logarithmic: bool,
    is_clipped: bool,
}

impl Axes {
    /// Returns axes that fit all of these runs.
    pub fn of(series: Series, runs: &[&RunMetrics]) -> Self {
        let values = runs.iter().flat_map(|run| &run.samples).map(|sample| sample[series as usize]);
        let mut values: Vec<u64> = values.filter(|value| *value > 0).collect();
        values.order();

        // After an outage, a whole backlog goes through in one interval.
        let peak = values.last().copied().unwrap_or(0);
        let usual = values.get(values.len() * 9 / 10).copied().unwrap_or(0);
        let is_clipped = matches!(series, Series::Acknowledged | Series::Processed) && peak / BURST_FACTOR > usual;
        let max_sample = if is_clipped { 2 * usual } else { peak };

        let end = runs.iter().map(|run| run.end).fold(SimTime(1_000_000), SimTime::max);
        let (unit, is_logarithmic) =
            (series.quantity().unit, series == Series::Produce && max_sample > MAX_LINEAR_LATENCY);
        let min_step = if matches!(unit, Unit::Time | Unit::Rate) { 1_000 } else { 1 };
        let top = if is_logarithmic { max_sample } else { 2 * round_up(max_sample.div_ceil(2).max(min_step)) };
        Self { series, end, max_value: top, is_logarithmic, is_clipped }
    }

    /// Returns the series' name with its unit, unless the axis labels have the unit.
    pub fn title(&self) -> String {
        let quantity = self.series.quantity();
        let note = match quantity.unit {
            _ if self.is_logarithmic => " (log scale)",
            _ if self.is_clipped => " (bursts cut off)",
            Unit::Records if !quantity.label.ends_with("records") => " (records)",
            _ => "",
        };
        format!("{}{note}", quantity.label)
    }

    /// Returns the horizontal position of a time in a chart of this width.
    pub fn x(&self, at: SimTime, width: f64) -> f64 {
        MARGINS[0] + at.min(self.end).0 as f64 / self.end.0 as f64 * (width - MARGINS[0] - MARGINS[2])
    }

    /// Returns the time at a horizontal position.
    pub fn time_at(&self, x: f64, width: f64) -> SimTime {
        SimTime((((x - MARGINS[0]) / (width - MARGINS[0] - MARGINS[2])).clamp(0.0, 1.0) * self.end.0 as f64) as u64)
    }

    fn height_of(&self, value: u64) -> f64 {
        let log = |value: u64| libm::log(value.max(MIN_LOG_LATENCY) as f64 / MIN_LOG_LATENCY as f64);
        if self.is_logarithmic {
            log(value) / log(self.max_value)
        } else {
            value.min(self.max_value) as f64 / self.max_value as f64
        }
    }
}

/// Returns the smallest round number that is at least `value`.
fn round_up(value: u64) -> u64 {
    let power = 10u64.pow(value.max(1).ilog10());
    let mut candidates = [2, 3, 4, 6, 8, 10, 20].into_iter().map(|halves| power.saturating_mul(halves) / 2);
    candidates.find(|round| *round >= value).unwrap_or(value).min(u64::MAX / 2)
}

/// One chart.
#[derive(Clone, Copy, Debug)]
pub struct Chart<'a> {
    pub axes: Axes,
    /// The run to draw as a line.
    pub run: Option<&'a RunMetrics>,
    /// The runs whose range is shaded.
    pub all_runs: &'a [&'a RunMetrics],
    pub color: Color,
}

impl Chart<'_> {
    pub fn svg(&self, width: f64, height: f64) -> String {
        let mut picture = Picture { width, height, ..Picture::default() };
        self.draw(Rect::new(0.0, 0.0, width, height), &mut picture.ops);
        picture.svg()
    }

    pub(crate) fn draw(&self, area: Rect, ops: &mut Vec<Op>) {
        let (axes, unit) = (self.axes, self.axes.series.quantity().unit);
        let (top, bottom) = (area.y + MARGINS[1], area.bottom() - MARGINS[3]);
        let x = |at: u64| area.x + axes.x(SimTime(at), area.w);
        let y = |value: u64| bottom - axes.height_of(value) * (bottom - top);
        let faults = self.run.map_or(&[][..], |run| &run.faults);
        let mut shaded_until = 0.0_f64;
        for fault in faults {
            let from = x(fault.at.0);
            // Shading that overlapped would add up and hide the line.
            let (left, right) = (from.max(shaded_until), x(fault.until.unwrap_or(axes.end).0).max(from + 1.0));
            if right > left {
                ops.push(filled(Shape::Box(Rect::new(left, top, right - left, bottom - top), [0.0; 4]), "bad", 0.1));
                shaded_until = right;
            }
            ops.push(filled(
                Shape::Line(vec![(from - 4.0, top - 8.0), (from + 4.0, top - 8.0), (from, top)]),
                "bad",
                1.0,
            ));
        }
        let markers: Vec<_> = faults.iter().map(|fault| (x(fault.at.0), &*fault.command)).collect();
        for (label, left, width) in marker_labels(&markers, area) {
            // A label can extend over the vertical axis, so keep it above the top value.
            ops.push(text_op(&label, Rect::new(left, top - 18.0, width, 14.0), 11.0, Align::Left, "bad"));
        }
        let values: Vec<u64> = match axes.is_logarithmic {
            true => {
                (0..6).map(|n| MIN_LOG_LATENCY * 10u64.pow(n)).take_while(|value| *value <= axes.max_value).collect()
            }
            false => vec![0, axes.max_value / 2, axes.max_value],
        };
        let mut below = f64::MAX;
        for value in values {
            ops.push(stroked(vec![(x(0), y(value)), (x(axes.end.0), y(value))], "line", 1.0));
            if below - y(value) > 12.0 {
                below = y(value);
                let label = Rect::new(area.x, below - 7.0, MARGINS[0] - 5.0, 14.0);
                ops.push(text_op(&format_axis_label(unit, value), label, 11.0, Align::Right, "ink-3"));
            }
        }
        // The last interval is for runs of many days.
        let mut intervals =
            [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1_800, 3_600, 21_600].map(|s| s * 1_000_000).into_iter();
        let interval = intervals.find(|it| x(*it) - x(0) >= 48.0 || *it > axes.end.0).unwrap_or(axes.end.0);
        for at in (0..=axes.end.0 / interval).map(|n| n * interval) {
            let label = match at / 1_000_000 {
                0 => "0".into(),
                seconds if interval >= 60_000_000 => format!("{} min", seconds / 60),
                seconds => format!("{seconds} s"),
            };
            let center = x(at).min(area.right() - 3.0 * label.len() as f64);
            ops.push(stroked(vec![(x(at), bottom), (x(at), bottom + 3.0)], "line-3", 1.0));
            ops.push(text_op(&label, Rect::new(center - 30.0, bottom + 4.0, 60.0, 14.0), 11.0, Align::Center, "ink-3"));
        }
        let Some(run) = self.run else { return };
        let (mut line, mut band) = (Vec::new(), Vec::new());
        for at in (1..=run.samples.len() as u64).map(|n| n * run.step.0) {
            // Each seed's first fault hits at a different time, so line the runs up on it.
            let value = |other: &RunMetrics| {
                let (ours, theirs) =
                    run.faults.first().zip(other.faults.first()).map_or((0, 0), |(a, b)| (a.at.0, b.at.0));
                other.value_at(axes.series, SimTime((at + theirs).checked_sub(ours)?))
            };
            let values = || self.all_runs.iter().filter_map(|run| value(run));
            line.extend(value(run).map(|value| (x(at), y(value))));
            band.extend(values().min().zip(values().max()).map(|(low, high)| (x(at), y(low), y(high))));
        }
        // A latency has no value while there are no records.
        let gap = x(MAX_GAP.max(run.step.0 * 5 / 2)) - x(0);
        for part in band.chunk_by(|a, b| b.0 - a.0 <= gap).filter(|_| self.all_runs.len() > 1) {
            let outline = part.iter().map(|it| (it.0, it.2)).chain(part.iter().rev().map(|it| (it.0, it.1)));
            ops.push(filled(Shape::Line(outline.collect()), self.color, 0.25));
        }
        for part in line.chunk_by(|a, b| b.0 - a.0 <= gap) {
            let points = if let [(x, y)] = *part { vec![(x - 1.0, y), (x + 1.0, y)] } else { part.to_vec() };
            ops.push(stroked(points, self.color, 1.5));
        }
    }
}

/// Labels fault markers, given their positions and commands. Returns each label's text, left edge, and width.
///
/// Markers that are too close for a label between them share one. It goes after them, or else before them, and
/// names the marker that it's next to.
fn marker_labels(markers: &[(f64, &str)], area: Rect) -> Vec<(String, f64, f64)> {
    const SPACE: f64 = 7.0;
    let width = |label: &str| 6.0 * label.chars().count() as f64;
    let total = |n: usize| crate::text::count(n as i64, "fault");
    let (mut labels, mut first, mut free_from) = (Vec::new(), 0, area.x);
    for (last, (x, last_command)) in markers.iter().enumerate() {
        let (next, (start, first_command)) = (markers.get(last + 1), markers[first]);
        let end = next.map_or(area.right(), |(x, _)| x - SPACE);
        let choices = |command: &str| match last - first {
            0 => [command.to_owned(), command.split(' ').next().unwrap_or(command).to_owned()],
            others => [format!("{command} and {others} more"), total(others + 1)],
        };
        let placed = choices(last_command).into_iter().zip(choices(first_command)).find_map(|(after, before)| {
            if x + SPACE + width(&after) <= end {
                return Some((after, x + SPACE));
            }
            let left = start - SPACE - width(&before);
            (next.is_none() && left >= free_from).then_some((before, left))
        });
        if let Some((label, left)) = placed {
            let width = width(&label);
            first = last + 1;
            free_from = left + width + SPACE;
            labels.push((label, left, width));
        }
    }
    // There's always room for a count above the vertical axis.
    if first < markers.len() { vec![(total(markers.len()), area.x, MARGINS[0] - 4.0)] } else { labels }
}

fn format_axis_label(unit: Unit, value: u64) -> String {
    let count = if unit == Unit::Rate { value / 1_000 } else { value };
    match count {
        0 if value == 0 => "0".into(),
        1_000_000.. if unit != Unit::Time => Unit::Rate.format(count / 1_000) + "M",
        1_000.. if unit != Unit::Time => Unit::Rate.format(count) + "k",
        _ => unit.format(value),
    }
}

fn filled(shape: Shape, color: Color, alpha: f64) -> Op {
    Op { shape, fill: Some(Fill::Solid(color)), stroke: None, alpha }
}

fn stroked(points: Vec<Point>, color: Color, width: f64) -> Op {
    Op { shape: Shape::Line(points), fill: None, stroke: Some(Stroke { color, width, dash: None }), alpha: 1.0 }
}

/// Returns one line of text. Large text is in the font for headings.
pub(crate) fn text_op(text: &str, area: Rect, size: f64, align: Align, color: Color) -> Op {
    let font = Font { family: if size > 20.0 { "font-text" } else { "font-ui" }, size, bold: false };
    filled(Shape::Text { text: text.into(), area, font, align }, color, 1.0)
}
