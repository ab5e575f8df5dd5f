//! Applications that run as several processes and share tasks between them: Kafka Streams, Connect and MirrorMaker.
//!
//! The world knows such a process only by [`ApplicationProcess`], and the page only by its [`ProcessReport`]. Processes
//! whose reports have the same application stand together on the stage.

use crate::base::SimTime;
pub use crate::base::reports::{ApplicationKind, ProcessReport, TaskHealth, TaskReport};
use crate::machine::{Ctx, Input};
use std::any::Any;
use std::fmt::Debug;

/// One process of an application.
pub trait ApplicationProcess: Any + Debug + Send + Sync {
    /// Takes an input. [`Input::Started`] comes again after a crash or a stop: only what is on its disk may survive that.
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>);

    /// When it wants to be woken.
    fn next_deadline(&self) -> Option<SimTime>;

    /// SIGTERM. It calls [`Ctx::exit`] when it is done, now or later.
    fn stop(&mut self, ctx: &mut Ctx<'_>);

    /// What it is doing.
    fn report(&self) -> ProcessReport;

    /// The port at which it serves HTTP, if it does.
    fn http_port(&self) -> Option<u16> {
        None
    }

    /// A copy, for a snapshot of the world.
    fn copy(&self) -> Box<dyn ApplicationProcess>;
}

impl Clone for Box<dyn ApplicationProcess> {
    fn clone(&self) -> Self {
        self.copy()
    }
}
