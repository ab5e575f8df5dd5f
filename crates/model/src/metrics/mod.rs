//! Metrics and lag over time.

mod chart;
mod gauges;
mod lags;
mod series;
mod track;

pub(crate) use chart::text_op;
pub use chart::{Axes, Chart};
pub use gauges::{Gauge, Gauges, Metric};
pub use lags::{Drain, LagHistory, LagSample, Lags};
pub use series::Stretch;
pub use track::{TRACK_SIZE, Track};
