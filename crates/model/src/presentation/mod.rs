//! The large, simplified picture that lessons and presentations show.

mod cues;
mod group;
mod hall;
mod outside;
mod topic;

pub use cues::Cues;
pub use hall::{
    FALLING, Hall, HallClient, HallFlight, HallLane, HallMark, HallRow, HallShape, HallSpot, HallTape, Subject,
};
