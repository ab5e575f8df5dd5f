//! The interface for applications that spread tasks across several processes: Kafka Streams, Connect, and MirrorMaker.
//!
//! The simulation sees such a process only through [`ApplicationProcess`], and the page only through its
//! [`ProcessReport`]. Processes that report the same application are drawn together on the stage.

use crate::base::SimTime;
pub use crate::base::reports::{ApplicationKind, ProcessReport, TaskHealth, TaskReport};
use crate::machine::{Ctx, Input};
use std::any::Any;
use std::fmt::Debug;

/// One process of an application.
///
/// Don't derive `Debug` for it. The vtable would keep the `Debug` code of every field in the wasm, clients included.
pub trait ApplicationProcess: Any + Debug + Send + Sync {
    /// Handles an input. [`Input::Started`] is delivered again after a crash or a stop, and only state on disk may
    /// survive that.
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>);

    /// Returns when the process next needs to wake up.
    fn next_deadline(&self) -> Option<SimTime>;

    /// Handles SIGTERM. The process calls [`Ctx::exit`] once it has shut down, which may be later.
    fn stop(&mut self, ctx: &mut Ctx<'_>);

    /// Returns the process's current status.
    fn report(&self) -> ProcessReport;

    /// Returns why the process or one of its tasks failed. This is kept after the process exits, until it restarts.
    fn last_error(&self) -> Option<&str> {
        None
    }

    /// Returns the HTTP port, if the process serves HTTP.
    fn http_port(&self) -> Option<u16> {
        None
    }

    /// Clones the process for a snapshot.
    fn copy(&self) -> Box<dyn ApplicationProcess>;
}

impl Clone for Box<dyn ApplicationProcess> {
    fn clone(&self) -> Self {
        self.copy()
    }
}
