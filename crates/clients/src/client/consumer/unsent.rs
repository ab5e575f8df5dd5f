//! Requests that wait for a connection (`ConsumerNetworkClient`). A request that is made while there is none is kept, and
//! goes out as soon as there is. When the connection cannot be made, it has failed like one that was on its way: so a
//! consumer that cannot reach a replica asks the leader again.

use super::{Asked, Consumer, FetchFrom, OffsetReset};
use crate::base::{OrdMap, SortedMap, TopicPartition};
use crate::machine::Ctx;
use crate::network::NodeId;
use crate::wire::ErrorCode;

/// What is asked of a broker.
#[derive(Clone, Debug)]
pub(super) enum Unsent {
    /// Records.
    Fetch(OrdMap<TopicPartition, FetchFrom>),
    /// Where partitions start, each with its leader's epoch.
    Offsets { partitions: SortedMap<TopicPartition, i32>, reset: OffsetReset },
}

impl Consumer {
    /// Whether a node is not to be tried now, since its connection failed a moment ago (`NetworkClientUtils.isUnavailable`);
    /// it is woken when it may be.
    pub(super) fn is_unavailable(&mut self, node: NodeId, ctx: &Ctx<'_>) -> bool {
        let retry_at = self.net.retry_at(node).filter(|at| *at > ctx.now());
        retry_at.into_iter().for_each(|at| self.wake(at));
        retry_at.is_some()
    }

    /// Asks a broker, as soon as it is connected.
    pub(super) fn ask(&mut self, node: NodeId, what: Unsent, ctx: &mut Ctx<'_>) {
        match self.net.ready(node, ctx) {
            true => self.send(node, what, ctx),
            false => self.unsent.push((node, what)),
        }
    }

    /// Sends what waited for a connection that stands now, and gives up what waited for one that failed.
    pub(super) fn send_unsent(&mut self, ctx: &mut Ctx<'_>) {
        for (node, what) in std::mem::take(&mut self.unsent) {
            if self.net.can_send(node) {
                self.send(node, what, ctx);
            } else if self.net.is_waiting(node) {
                self.unsent.push((node, what));
            } else {
                let asked = match what {
                    Unsent::Fetch(wanted) => Asked::Fetch { node, wanted },
                    Unsent::Offsets { partitions, reset } => Asked::Offsets { partitions, reset },
                };
                self.request_failed(asked, ErrorCode::NETWORK_EXCEPTION, ctx);
            }
        }
    }

    fn send(&mut self, node: NodeId, what: Unsent, ctx: &mut Ctx<'_>) {
        match what {
            Unsent::Fetch(wanted) => self.send_fetch(node, wanted, ctx),
            Unsent::Offsets { partitions, reset } => self.send_list_offsets(node, reset, partitions, ctx),
        }
    }
}
