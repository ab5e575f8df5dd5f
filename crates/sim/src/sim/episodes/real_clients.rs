//! Explains what the wire shows of real clients: a write that got through, a retry, a member that its group is waiting
//! for, and records fetched again.

use super::Client;
use super::group_waits::Readers;
use super::harms::Jump;
use super::history::StoredHarm;
use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason};
use super::origins::{Causes, Origin};
use crate::base::reports::Harm;
use crate::base::{HostId, SimTime, TopicPartition};
use crate::check::last_unconfirmed_offset;
use crate::sim::{World, real_client_host};
use std::sync::Arc;

/// The last time that a partition acknowledged a real producer's write.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LastAck {
    at: SimTime,
    /// The newest batch whose producer had missed its acknowledgment by then.
    unconfirmed_offset: Option<i64>,
}

/// A real client's request, and its connection.
pub(in crate::sim) struct Caller<'a> {
    pub(in crate::sim) host: HostId,
    pub(in crate::sim) client_id: &'a str,
    pub(in crate::sim) broker: HostId,
}

impl World {
    /// Notes a real producer's write. If it's a retry of a batch that's already stored, duplicates are counted soon.
    pub(in crate::sim) fn note_real_write(&mut self, caller: &Caller<'_>, tp: &TopicPartition, is_withheld: bool) {
        let last_ack = self.episodes.last_real_acks.get(tp).copied().unwrap_or_default();
        if last_unconfirmed_offset(self.guarantee_state(), tp) <= last_ack.unconfirmed_offset {
            return;
        }

        let (now, causes) = (self.now(), self.causes_of_retry(caller, tp, last_ack.at));
        if is_withheld {
            let detail = format!(
                "`{}` retried on the connection that `drop next` had stalled, so its retries got no response either. \
                 The `reset` command closes that connection.",
                caller.client_id
            );
            self.episodes.history.add_harm(StoredHarm::new(now, causes.clone(), Harm::default(), Some(detail)));
        }

        let retried = self.episodes.retried.entry(tp.topic.clone()).or_default();
        *retried = (now, Causes::from_iter([retried.1.clone(), causes]));
    }

    /// Returns whatever could have kept an acknowledgment from a real producer since it got its last one.
    fn causes_of_retry(&self, caller: &Caller<'_>, tp: &TopicPartition, since: SimTime) -> Causes {
        let (origins, history) = (&self.episodes.origins, &self.episodes.history);
        let has_fault_fired = origins.request_faults.get(&caller.host).is_some_and(|(at, _)| *at >= since);
        let request_fault = has_fault_fired.then(|| origins.get(&Origin::Requests(caller.host)));

        let hosts = [Some(caller.host), real_client_host(self, caller.client_id)].into_iter().flatten();
        let cuts = hosts.map(|host| origins.get(&Origin::Cut(caller.broker, host)));
        let cuts = cuts.filter(|causes| causes.iter().any(|action| action.at >= since));

        let flow = self.episodes.clients.get(&Client::RealProducers).and_then(|state| state.flows.get(tp));
        let open_stall = flow.and_then(|flow| Some(flow.waits()?.causes(self.now())));
        let stalls = history.stalls.iter().rev().take_while(|stall| stall.end >= since);
        let stalls = stalls.filter(|stall| stall.client == Client::RealProducers && stall.partitions.contains(tp));

        cuts.chain(request_fault).chain(open_stall).chain(stalls.map(|stall| stall.causes.clone())).collect()
    }

    /// Notes that a real producer got an acknowledgment, which proves that a usable partition has recovered.
    pub(in crate::sim) fn note_real_ack(&mut self, caller: &Caller<'_>, tp: &TopicPartition) {
        self.note_real_write(caller, tp, false);
        let unconfirmed_offset = last_unconfirmed_offset(self.guarantee_state(), tp);
        let last_ack = LastAck { at: self.now(), unconfirmed_offset };

        let episodes = &mut self.episodes;
        episodes.last_real_acks.insert(tp.clone(), last_ack);
        let flow = episodes.clients.get_mut(&Client::RealProducers).and_then(|state| state.flows.get_mut(tp));
        if let Some(stall) = flow.and_then(|flow| flow.end_if_usable()) {
            episodes.history.add_stall(&Client::RealProducers, tp, stall, true);
            episodes.schedule.count += 1;
        }
    }

    /// Notes that a group's real consumer was sent `records` records that the group had already fetched.
    /// `start` is the partition and the offset if this is the first time that its connection has read that partition.
    pub(in crate::sim) fn note_refetch(
        &mut self,
        client_id: &str,
        group: &Arc<str>,
        start: Option<(&TopicPartition, i64)>,
        records: u64,
    ) {
        let detail = start.and_then(|(tp, offset)| {
            let committed = self.group(group)?.committed.into_iter().find(|(known, _)| known == tp);
            match committed {
                None => Some(format!("`{group}` hadn't committed an offset, so `{client_id}` started over.")),
                Some((_, committed)) if committed == offset => {
                    Some(format!("`{client_id}` started at `{group}`'s last commit, which was before those records."))
                }
                Some(_) => None,
            }
        });

        // The responses after the first one continue the same jump.
        let state = self.episodes.clients.entry(Client::Group(group.clone())).or_default();
        if start.is_some() {
            state.redelivery = Jump { causes: detail.is_some().then(|| state.rebalance_causes.clone()), detail };
        }
        let Jump { causes, detail } = state.redelivery.clone();

        let harm = Harm { refetched: records, ..Harm::default() };
        self.episodes.history.add_harm(StoredHarm::new(self.now(), causes.unwrap_or_default(), harm, detail));
        self.episodes.schedule.count += 1;
    }
}

impl Inquiry<'_> {
    /// Returns the wait for a member that isn't a simulated consumer, if it has a partition and its heartbeats have stopped.
    pub(super) fn silent_owner(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Option<Obstacle> {
        let info = readers.info(self)?;
        let owner = info.members.iter().find(|member| member.assigned.contains(tp))?;
        let host = readers.members.iter().find(|member| member.id == owner.id)?.host?;

        let (member, session) = (self.world.host_name(host).rsplit(' ').next()?.into(), owner.session?);
        let (protocol, is_static) = (readers.kind(info), owner.instance.is_some());
        let reason = Reason::MemberSession {
            member,
            host: Some(host),
            timeout: session.span(),
            protocol,
            is_static,
            is_restarted: false,
        };
        Some(Obstacle::certain(reason, self.outage(host)?).until(session.until))
    }

    /// Returns what a coordinator can see of a rebalance among members that aren't simulated consumers.
    pub(super) fn visible_rebalance(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Option<Obstacle> {
        let info = readers.info(self).filter(|info| info.state != "Stable" && !info.members.is_empty())?;
        let is_moving = !info.is_of_consumers || !info.members.iter().any(|member| member.assigned.contains(tp));
        let obstacle = self.members_obstacle(readers, info, tp).filter(|_| is_moving)?;
        Some(Obstacle { is_certain: true, ..obstacle.blaming(&readers.rebalance_causes) })
    }
}
