//! The released types and methods that live code has replaced. They convert their arguments, and call the live code.
//!
//! An inherent method must be in the crate that defines its type, so these can't move to the root package.
//! "The API boundary" in docs/internals/extending.md has the rules for released code.

/// Converts between a released enum and its live version, given the variants that they share and the other match arms.
macro_rules! conversions {
    (
        $released:ident, $live:ident,
        same { $($variant:ident $(($($item:ident),*))? $({ $($field:ident),* })?,)* }
        to_live { $($to_live:tt)* }
        to_released { $($to_released:tt)* }
    ) => {
        impl $released {
            pub(super) fn into_live(self) -> $live {
                match self {
                    $(Self::$variant $(($($item),*))? $({ $($field),* })? =>
                        $live::$variant $(($($item),*))? $({ $($field),* })?,)*
                    $($to_live)*
                }
            }

            /// Returns `None` if the released type has no variant for the value.
            pub(super) fn from_live(live: $live) -> Option<Self> {
                match live {
                    $($live::$variant $(($($item),*))? $({ $($field),* })? =>
                        Some(Self::$variant $(($($item),*))? $({ $($field),* })?),)*
                    $($to_released)*
                }
            }
        }
    };
}

mod command;
mod script;

pub use command::Command;
pub use script::{Line, Script, Statement};

use crate::check::jepsen::HistoryAnalysis;
use crate::check::{GuaranteeReport, Guarantees};
use crate::script::{Breakpoints, Error, EventDetails, Expression, Hit, Origin, Runner};
use crate::session::{Observation, Session, TrialResult};
use crate::sim::program::Program;
use crate::sim::{BrokerSpec, ClusterSpec, History, NetworkLocation, Scheduler, TraceEvent, World};
use terrarium_base::{ConnId, Endpoint, EventId, HostId, SimTime, SortedSet};
use terrarium_clients::client::{Consumer, Producer};

impl Guarantees {
    #[deprecated(note = "renamed to `consumer_stopped`")]
    pub fn reads_no_more(&mut self, host: HostId, now: SimTime) {
        self.consumer_stopped(host, now)
    }

    #[deprecated(note = "renamed to `set_consumer_paused`")]
    pub fn stands_still(&mut self, host: HostId, is_paused: bool, now: SimTime) {
        self.set_consumer_paused(host, is_paused, now)
    }
}

impl Breakpoints {
    #[deprecated(note = "renamed to `check`")]
    pub fn look(&mut self, events: &[TraceEvent], world: &World) -> Option<Hit> {
        self.check(events, world)
    }
}

impl Expression {
    #[deprecated(note = "renamed to `refers_to_guarantees`")]
    pub fn asks_laws(&self) -> bool {
        self.refers_to_guarantees()
    }
}

impl Runner {
    #[deprecated(note = "renamed to `background_tool_name`")]
    pub fn behind_others(&self, origin: Origin) -> Option<&str> {
        self.background_tool_name(origin)
    }

    #[deprecated(note = "renamed to `resume`")]
    pub fn go_on(&mut self) -> bool {
        self.resume()
    }

    #[deprecated(note = "renamed to `reject_typed`")]
    pub fn refuse_typed(&mut self, message: &str) {
        self.reject_typed(message)
    }
}

impl Session {
    #[deprecated(note = "renamed to `resume_script`")]
    pub fn script_goes_on(&mut self) -> bool {
        self.resume_script()
    }

    #[deprecated(note = "renamed to `external_take_updates`")]
    pub fn external_news(&mut self) -> SortedSet<ConnId> {
        self.external_take_updates()
    }

    #[deprecated(note = "renamed to `background_tool_name`")]
    pub fn behind_others(&self, origin: Origin) -> Option<&str> {
        self.background_tool_name(origin)
    }

    #[deprecated(note = "renamed to `stop_following`")]
    pub fn leave(&mut self) {
        self.stop_following()
    }
}

impl Observation {
    #[deprecated(note = "renamed to `advance`")]
    pub fn go_on(&mut self) -> Result<Option<TrialResult>, Error> {
        self.advance()
    }
}

impl BrokerSpec {
    #[deprecated(note = "renamed to `network_location`")]
    pub fn place(&self) -> NetworkLocation {
        self.network_location()
    }
}

impl ClusterSpec {
    #[deprecated(note = "renamed to `bootstrap_addresses`")]
    pub fn entrances(&self, from: NetworkLocation) -> Vec<Endpoint> {
        self.bootstrap_addresses(from)
    }
}

impl World {
    #[deprecated(note = "renamed to `is_in_flight`")]
    pub fn is_under_way(&self, message: EventId) -> bool {
        self.is_in_flight(message)
    }

    #[deprecated(note = "renamed to `ensure_external_host`")]
    pub fn external_arrive(&mut self) -> HostId {
        self.ensure_external_host()
    }

    #[deprecated(note = "renamed to `external_take_updates`")]
    pub fn external_news(&mut self) -> SortedSet<ConnId> {
        self.external_take_updates()
    }

    #[deprecated(note = "renamed to `external_discard_responses`")]
    pub fn external_forget(&mut self) {
        self.external_discard_responses()
    }

    #[deprecated(note = "renamed to `is_broker_working`")]
    pub fn broker_acts(&self, broker_id: i32) -> bool {
        self.is_broker_working(broker_id)
    }

    #[deprecated(note = "renamed to `upcoming_producer`")]
    pub fn producer_to_be(&self, name: &str) -> Option<&Producer> {
        self.upcoming_producer(name)
    }

    #[deprecated(note = "renamed to `upcoming_consumer`")]
    pub fn consumer_to_be(&self, name: &str) -> Option<&Consumer> {
        self.upcoming_consumer(name)
    }

    #[deprecated(note = "renamed to `guarantees_hold`")]
    pub fn laws_hold(&self) -> bool {
        self.guarantees_hold()
    }

    #[deprecated(note = "renamed to `guarantees`")]
    pub fn laws(&self) -> Vec<GuaranteeReport> {
        self.guarantees()
    }

    #[deprecated(note = "renamed to `guarantee_state`")]
    pub fn law_state(&self) -> &Guarantees {
        self.guarantee_state()
    }
}

impl History {
    /// Processes the next trace event.
    pub fn read(&mut self, event: &TraceEvent) {
        EventDetails::without_world(event).add_to_history(event, self);
    }

    #[deprecated(note = "renamed to `analyze`")]
    pub fn judge(self, world: &World) -> HistoryAnalysis {
        self.analyze(world)
    }
}

impl Program {
    #[deprecated(note = "renamed to `program_name`")]
    pub fn of(&self) -> &str {
        self.program_name()
    }
}

impl<T> Scheduler<T> {
    #[deprecated(note = "renamed to `reserve_sequence`")]
    pub fn take_turn(&mut self) -> u64 {
        self.reserve_sequence()
    }

    #[deprecated(note = "renamed to `plan_with_sequence`")]
    pub fn plan_in_turn(&mut self, at: SimTime, sequence: u64, item: T) {
        self.plan_with_sequence(at, sequence, item)
    }
}
