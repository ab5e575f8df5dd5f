//! Converts between classic groups and consumer groups, as allowed by `group.consumer.migration.policy`.
//!
//! A classic group is upgraded when the first consumer-protocol member joins, and downgraded when the last one leaves.
//! This lets an application switch protocols one instance at a time (KIP-848).
//!
//! Either way, one atomic write deletes the old group's records and adds the new group's. The generation becomes the
//! group epoch, or the reverse. Committed offsets are separate records, so they aren't affected.

use super::classic_members::subscription_version;
use super::draft::{Draft, epoch_record, target_epoch_record, target_record};
use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use super::rejection::GroupRejection;
use crate::base::{SortedMap, SortedSet};
use crate::broker::group::classic::{ClassicGroup, ClassicState};
use crate::broker::group::effect::Turn;
use crate::broker::group::member::{ClassicMember, Protocol};
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timeline::Incarnation;
use crate::broker::group::{join, sync};
use crate::wire::consumer_protocol::{Assignment, Subscription};
use crate::wire::group_records::{ClassicMemberMetadata, ClassicProtocol};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};
use bytes::Bytes;
use std::sync::Arc;

impl GroupShard {
    /// Upgrades a classic group to a consumer group. Its members keep their assignments.
    pub(super) fn upgrade_to_consumer_group(
        &mut self,
        turn: &mut Turn<'_>,
        classic: Incarnation,
    ) -> Result<Draft, GroupRejection> {
        let classic_group = self.timeline.group(classic).clone();
        let mut draft = Draft::new(ConsumerGroup::new(classic_group.group_id().clone()));

        // An empty group has nothing to convert, so it's replaced regardless of the migration policy.
        if classic_group.state() == ClassicState::Empty {
            draft.write(classic_group.tombstone());
            return Ok(draft);
        }

        self.check_upgrade(&classic_group)?;

        // Tell members with parked requests to rejoin, which brings them into the consumer group.
        for member_id in classic_group.member_ids() {
            let group = self.timeline.group_mut(classic);
            let parked_join = group.take_join(&member_id);
            let parked_sync = group.take_sync(&member_id);
            let error = ErrorCode::REBALANCE_IN_PROGRESS;
            self.respond_to_join(turn, parked_join, join::error_response(&member_id, error));
            self.respond_to_sync(turn, parked_sync, sync::error_response(error));
        }

        draft.write(classic_group.tombstone());
        let group_id = classic_group.group_id();
        let members: Result<Vec<ConsumerMember>, GroupRejection> =
            classic_group.members().map(|member| self.to_consumer_member(&classic_group, member)).collect();
        let members = members?;
        for member in &members {
            draft.write(member.metadata_record(group_id));
        }

        // All three epochs start at the generation, and each member's target is what it already has. The upgrade itself
        // moves no partitions, and the members' generation stays valid.
        let hash = self.image.cached_metadata_hash(draft.group.subscribed_topics(), &mut self.topic_hashes);
        draft.write(epoch_record(group_id, classic_group.generation(), hash));
        for member in &members {
            draft.write(target_record(group_id, &member.member_id, &member.assigned));
        }
        draft.write(target_epoch_record(group_id, Some(classic_group.generation())));
        for member in &members {
            draft.write(member.assignment_record(group_id));
            self.schedule_session(turn, group_id, member);
        }
        Ok(draft)
    }

    /// Checks that a non-empty classic group can be upgraded.
    fn check_upgrade(&self, group: &ClassicGroup) -> Result<(), GroupRejection> {
        let reason = match () {
            () if !self.config.consumer.migration_policy.allows_upgrade() => "online upgrade is disabled",
            () if !group.uses_consumer_protocol() => "the group does not use the consumer embedded protocol",
            () if group.members().len() as i64 > i64::from(self.config.consumer.max_size) => {
                "the group size exceeds the consumer group maximum size"
            }
            () => return Ok(()),
        };
        Err(cannot_upgrade(group, reason))
    }

    /// Converts a classic group member to a consumer group member.
    fn to_consumer_member(
        &self,
        group: &ClassicGroup,
        member: &ClassicMember,
    ) -> Result<ConsumerMember, GroupRejection> {
        let malformed = |_| cannot_upgrade(group, "the embedded consumer protocol is malformed");

        // A group has no protocol until its first rebalance completes. Kafka also fails in this case.
        let protocol = group.protocol_name().ok_or_else(|| GroupRejection::new(ErrorCode::UNKNOWN_SERVER_ERROR, ""))?;
        let subscription = Subscription::decode(&member.metadata(protocol)).map_err(malformed)?;
        let assigned = match member.assignment().is_empty() {
            true => Assignment::default(),
            false => Assignment::decode(member.assignment()).map_err(malformed)?,
        };

        // The coordinator's assignors can't preserve a custom assignor's data.
        if assigned.user_data.is_some_and(|data| !data.is_empty()) {
            let reason = "an unsupported custom assignor is in use. Please refer to the documentation or switch to a \
                           default assignor before re-attempting the upgrade";
            return Err(cannot_upgrade(group, reason));
        }

        // Classic assignments use topic names, but consumer groups use IDs. Topics that no longer exist are dropped.
        let mut topics = SortedMap::<_, SortedSet<i32>>::new();
        for tp in &assigned.partitions {
            let Some(topic) = self.image.topic(&tp.topic) else { continue };
            topics.entry(topic.id).or_default().insert(tp.partition);
        }

        let text = |text: &Arc<str>| StrBytes::from_string(text.to_string());
        let protocols = member.protocols().iter();
        let protocols = protocols
            .map(|protocol| ClassicProtocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() });
        Ok(ConsumerMember {
            epoch: group.generation(),
            previous_epoch: group.generation(),
            instance: member.group_instance_id().cloned(),
            rack: subscription.rack_id.as_ref().map(text),
            rebalance_timeout_ms: member.rebalance_timeout_ms(),
            client_id: member.client_id().clone(),
            client_host: member.client_host().clone(),
            topics: Arc::new(subscription.topics.iter().map(text).collect()),
            assigned: topics.into_iter().collect(),
            classic: Some(Arc::new(ClassicMemberMetadata {
                session_timeout_ms: member.session_timeout_ms(),
                supported_protocols: protocols.collect(),
            })),
            ..ConsumerMember::new(member.member_id().clone())
        })
    }

    /// Returns `true` if the group should be downgraded after the members in `leaving` leave and `joining` classic
    /// members replace them.
    pub(super) fn should_downgrade(&self, group: &ConsumerGroup, leaving: &[StrBytes], joining: usize) -> bool {
        let remaining = group.members().len() - leaving.len();
        let is_classic = |id: &&StrBytes| group.member(id).is_some_and(ConsumerMember::is_classic);
        let remaining_classic = group.classic_members() - leaving.iter().filter(is_classic).count();
        let size = remaining + joining;

        remaining_classic == remaining
            && size > 0
            && self.config.consumer.migration_policy.allows_downgrade()
            && size as i64 <= i64::from(self.config.max_size)
    }

    /// Downgrades a consumer group without the members in `leaving`, and starts a rebalance.
    pub(super) fn downgrade_without(
        &mut self,
        turn: &mut Turn<'_>,
        group: &ConsumerGroup,
        leaving: &[StrBytes],
    ) -> Vec<GroupRecord> {
        let mut records = group.tombstones();
        records.push(self.downgrade_to_classic_group(turn, group, leaving, Some("member leaving")));
        records
    }

    /// Downgrades a consumer group after a classic member replaces its last consumer-protocol member. Rebalances if the
    /// replacement has a different subscription.
    pub(super) fn downgrade_after_replacement(&mut self, turn: &mut Turn<'_>, draft: &mut Draft, rebalances: bool) {
        let rebalance_cause = rebalances.then_some("static member replacement with different subscription");
        draft.records.extend(draft.group.tombstones());
        let record = self.downgrade_to_classic_group(turn, &draft.group.clone(), &[], rebalance_cause);
        draft.records.push(record);
    }

    /// Replaces a consumer group with a classic group, and returns its record. Members get their target assignments.
    fn downgrade_to_classic_group(
        &mut self,
        turn: &mut Turn<'_>,
        group: &ConsumerGroup,
        leaving: &[StrBytes],
        rebalance_cause: Option<&str>,
    ) -> GroupRecord {
        let remaining = group.members().filter(|member| !leaving.contains(&member.member_id));
        let members = remaining.map(|member| (to_classic_member(member), group.target(&member.member_id)));
        let mut classic = ClassicGroup::new_stable(
            group.group_id.clone(),
            group.epoch,
            turn.now_ms(),
            members.clone().map(|(member, _)| member),
        );

        // Do the group leader's job: encode each assignment in the version that its member understands.
        let protocol = classic.protocol_name().cloned().expect("a stable group has a protocol");
        for (member, target) in members {
            let version = subscription_version(&member.metadata(&protocol));
            let assignment = self.classic_assignment(&target).encode(version);
            classic.member_mut(member.member_id()).expect("the member was just added").assignment = assignment;
        }

        let record = classic.to_record(|member| member.assignment().clone());
        let member_ids = classic.member_ids();
        self.timeline.remove_consumer_group(&group.group_id);
        let incarnation = self.timeline.create(classic);
        for member_id in &member_ids {
            self.schedule_heartbeat(turn, incarnation, member_id);
        }

        if let Some(rebalance_cause) = rebalance_cause {
            let reason = format!("Downgrade group {} from consumer to classic for {rebalance_cause}.", group.group_id);
            let write = self.prepare_rebalance(turn, incarnation, reason);
            assert!(write.is_none(), "nothing is written until the members rejoin");
        }
        record
    }
}

fn cannot_upgrade(group: &ClassicGroup, reason: &str) -> GroupRejection {
    let message = format!("Cannot upgrade classic group {} to consumer group because {reason}.", group.group_id());
    GroupRejection::new(ErrorCode::GROUP_ID_NOT_FOUND, message)
}

/// Converts a classic-protocol member of a consumer group to a classic group member.
fn to_classic_member(member: &ConsumerMember) -> ClassicMember {
    let classic = member.classic.as_ref().expect("only classic members remain");
    let protocols = classic.supported_protocols.iter();
    let protocols =
        protocols.map(|protocol| Protocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() });
    ClassicMember {
        member_id: member.member_id.clone(),
        group_instance_id: member.instance.clone(),
        client_id: member.client_id.clone(),
        client_host: member.client_host.clone(),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        session_timeout_ms: classic.session_timeout_ms,
        protocols: protocols.collect(),
        assignment: Bytes::new(),
        awaiting_join: None,
        awaiting_sync: None,
        is_new: false,
        insertion_order: 0,
    }
}
