//! Branches, what-ifs, and side-by-side comparisons of two histories.

mod branches;
mod lane;
mod pair;
mod player;
mod what_if;

pub use branches::{BranchEdit, BranchList, BranchView};
pub use lane::{PairLane, outages};
pub use pair::{Comparison, Contrast, PairRequest, PairResponse, Side, Sides};
pub use player::{PairPlayer, PairPlayerExt, PairSpeed, shared_producer};
pub use what_if::{WhatIf, WhatIfChoices};
