//! The playback speeds that the user can choose.

/// A playback speed. At 1×, a typical network hop takes [`HOP_MS`] on screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Speed(usize);

/// How long a typical hop takes on screen at 1×.
pub const HOP_MS: f64 = 700.0;

impl Speed {
    /// The factor and label of every speed.
    pub const ALL: [(f64, &'static str); 7] =
        [(0.0625, "1/16×"), (0.25, "¼×"), (0.5, "½×"), (1.0, "1×"), (4.0, "4×"), (16.0, "16×"), (64.0, "64×")];
    pub const ONE: Self = Self(3);

    /// Returns the speed at index `n` of [`Speed::ALL`].
    pub fn nth(n: usize) -> Option<Self> {
        (n < Self::ALL.len()).then_some(Self(n))
    }

    /// Returns the speed with this factor.
    pub fn of(factor: f64) -> Option<Self> {
        Self::ALL.iter().position(|(f, _)| *f == factor).map(Self)
    }

    /// Returns this speed's index in [`Speed::ALL`].
    pub fn index(self) -> usize {
        self.0
    }

    pub fn factor(self) -> f64 {
        Self::ALL[self.0].0
    }

    pub fn label(self) -> &'static str {
        Self::ALL[self.0].1
    }

    /// Returns the next faster speed, or this one if it's the fastest.
    pub fn faster(self) -> Self {
        Self((self.0 + 1).min(Self::ALL.len() - 1))
    }

    /// Returns the next slower speed, or this one if it's the slowest.
    pub fn slower(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}
