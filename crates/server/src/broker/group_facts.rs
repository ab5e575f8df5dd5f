//! Converts group coordinator events into facts for the trace.

use super::group::GroupEvent;
use super::group::consumer::Partitions;
use crate::base::TopicPartition;
use crate::machine::{Assigned, Fact};
use crate::wire::StrBytes;
use crate::wire::consumer_protocol::Assignment;
use bytes::Bytes;
use std::sync::Arc;

impl GroupEvent {
    pub(super) fn into_fact(self) -> Fact {
        match self {
            Self::PreparingRebalance { group, generation, reason } => {
                Fact::GroupRebalancing { group: text(&group), generation, reason }
            }
            Self::Joined { group, member_id, instance } => Fact::MemberJoined {
                group: text(&group),
                member: text(&member_id),
                instance: instance.as_ref().map(text),
            },
            Self::Replaced { group, instance, old_id, member_id } => Fact::MemberReplaced {
                group: text(&group),
                instance: text(&instance),
                old: text(&old_id),
                member: text(&member_id),
            },
            Self::Stabilized { group, generation, protocol, leader, members } => Fact::GroupGeneration {
                group: text(&group),
                generation,
                protocol: text(&protocol),
                leader: text(&leader),
                members: members.iter().map(text).collect(),
            },
            Self::Assigned { group, generation, is_of_consumers, assignment } => Fact::GroupAssigned {
                group: text(&group),
                generation,
                assignment: assignment
                    .iter()
                    .map(|(member, bytes)| Assigned {
                        member: text(member),
                        partitions: if is_of_consumers { decode_partitions(bytes) } else { Vec::new() },
                    })
                    .collect(),
            },
            Self::Targeted { group, epoch, assignment, topics } => {
                let name = |id| topics.iter().find(|(topic, _)| *topic == id).map(|(_, name)| name.clone());
                let assigned = |(member, partitions): &(StrBytes, Partitions)| Assigned {
                    member: text(member),
                    partitions: partitions
                        .each()
                        .filter_map(|(topic, index)| Some(TopicPartition::new(name(topic)?, index)))
                        .collect(),
                };
                let assignment = assignment.iter().map(assigned).collect();
                Fact::GroupTargeted { group: text(&group), epoch, assignment }
            }
            Self::TransactionEnded { group, producer_id, is_commit, offsets } => Fact::TransactionOffsetsEnded {
                group: text(&group),
                producer_id,
                is_commit,
                offsets: offsets
                    .iter()
                    .map(|(topic, index, offset)| (TopicPartition::new(&**topic, *index), *offset))
                    .collect(),
            },
            Self::Share(_) => unreachable!("the broker acts on a state change instead of reporting it"),
            Self::Emptied { group, generation } => Fact::GroupEmpty { group: text(&group), generation },
            Self::Removed { group, member_id, why: removal } => {
                Fact::MemberRemoved { group: text(&group), member: text(&member_id), reason: removal.frozen().into() }
            }
        }
    }
}

/// Decodes the partitions in a consumer's assignment. Returns an empty list if it's malformed.
fn decode_partitions(assignment: &Bytes) -> Vec<TopicPartition> {
    Assignment::decode(assignment).map(|assignment| assignment.partitions).unwrap_or_default()
}

fn text(text: &StrBytes) -> Arc<str> {
    (**text).into()
}
