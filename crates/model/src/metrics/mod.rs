//! Metrics and lag over time.

mod gauges;
mod lags;
mod series;

pub use gauges::{Gauge, Gauges, Metric};
pub use lags::{Drain, LagSample, Lags};
pub use series::Stretch;
