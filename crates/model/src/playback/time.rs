//! Playback's two clocks. Real and simulated time have different types, and only a [`Rate`] converts between them.

use crate::base::{SimDuration, SimTime};
use std::ops::{Add, AddAssign, Div, Mul, Sub};

/// Defines a number with a unit.
macro_rules! quantity {
    ($(#[$doc:meta])* $name:ident, $from_unit:ident, $as_unit:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, PartialOrd)]
        pub(super) struct $name(f64);

        #[allow(dead_code, reason = "not every quantity needs every method")]
        impl $name {
            pub(super) const ZERO: Self = Self(0.0);

            pub(super) const fn $from_unit(value: f64) -> Self {
                Self(value)
            }

            pub(super) fn $as_unit(self) -> f64 {
                self.0
            }

            pub(super) fn min(self, other: Self) -> Self {
                Self(self.0.min(other.0))
            }

            pub(super) fn max(self, other: Self) -> Self {
                Self(self.0.max(other.0))
            }

            pub(super) fn clamp(self, min: Self, max: Self) -> Self {
                Self(self.0.clamp(min.0, max.0))
            }
        }
    };
}

quantity! {
    /// A length of real time, as the viewer experiences it.
    RealSpan, from_millis, as_millis
}

quantity! {
    /// A moment in simulated time. Unlike a [`SimTime`], it can fall between two microseconds.
    SimInstant, from_micros, as_micros
}

quantity! {
    /// A length of simulated time.
    SimSpan, from_micros, as_micros
}

quantity! {
    /// Simulated time per unit of real time.
    Rate, from_micros_per_milli, as_micros_per_milli
}

impl SimInstant {
    /// Rounds down to the simulation's resolution.
    pub(super) fn floor(self) -> SimTime {
        SimTime(self.0 as u64)
    }
}

impl Rate {
    /// The rate at which `seconds` simulated seconds pass in each real second.
    pub(super) const fn times_real_time(seconds: f64) -> Self {
        Self(seconds * 1e3)
    }

    pub(super) fn seconds_per_second(self) -> f64 {
        self.0 / 1e3
    }
}

impl From<SimTime> for SimInstant {
    fn from(time: SimTime) -> Self {
        Self(time.0 as f64)
    }
}

impl From<SimDuration> for SimSpan {
    fn from(duration: SimDuration) -> Self {
        Self(duration.0 as f64)
    }
}

/// Defines an operator between two quantities.
macro_rules! operator {
    ($trait:ident::$method:ident($left:ident, $right:ident) -> $output:ident) => {
        impl $trait<$right> for $left {
            type Output = $output;

            fn $method(self, other: $right) -> $output {
                $output(self.0.$method(other.0))
            }
        }
    };
}

operator!(Add::add(SimInstant, SimSpan) -> SimInstant);
operator!(Sub::sub(SimInstant, SimSpan) -> SimInstant);
operator!(Sub::sub(SimInstant, SimInstant) -> SimSpan);
operator!(Sub::sub(RealSpan, RealSpan) -> RealSpan);
operator!(Sub::sub(Rate, Rate) -> Rate);
operator!(Mul::mul(Rate, RealSpan) -> SimSpan);
operator!(Div::div(SimSpan, RealSpan) -> Rate);
operator!(Div::div(SimSpan, Rate) -> RealSpan);

/// Lets a quantity be accumulated, scaled, and divided by another of its kind.
macro_rules! scalable {
    ($name:ident) => {
        impl AddAssign for $name {
            fn add_assign(&mut self, other: Self) {
                self.0 += other.0;
            }
        }

        impl Mul<f64> for $name {
            type Output = Self;

            fn mul(self, factor: f64) -> Self {
                Self(self.0 * factor)
            }
        }

        impl Div for $name {
            type Output = f64;

            fn div(self, other: Self) -> f64 {
                self.0 / other.0
            }
        }
    };
}

scalable!(RealSpan);
scalable!(SimSpan);
scalable!(Rate);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_converts_between_the_clocks() {
        let rate = Rate::times_real_time(4.0);
        let real = RealSpan::from_millis(500.0);
        let simulated = SimSpan::from(SimDuration::from_millis(2_000));
        assert_eq!(rate * real, simulated);
        assert_eq!(simulated / rate, real);
        assert_eq!((simulated / real).seconds_per_second(), 4.0);
        assert_eq!((SimInstant::from_micros(1.9) + simulated).floor(), SimTime(2_000_001));
    }
}
