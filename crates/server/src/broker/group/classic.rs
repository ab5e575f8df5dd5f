//! Tracks a classic group's members, state, and valid state transitions (Kafka's `ClassicGroup`).
//!
//! The [parent module](super) describes the protocol. This file has the decisions that need only the group's state:
//!
//! - **Who can join.** A new member must support a protocol that every existing member supports, so there's always a
//!   protocol to select.
//! - **Which protocol the group uses.** The members vote at the start of each generation.
//! - **Who leads.** The first member to join is the leader until it's removed or misses a rebalance.
//!
//! The group never sets timers or sends responses. The coordinator does both.

use super::member::{ClassicMember, ParkedRequest, Protocol};
use super::partition::java_hash;
use super::subscription::subscribed_topics;
use crate::base::{OrdMap, OrdSet, SortedMap};
use crate::wire::group_records::{GroupMetadataKey, GroupMetadataValue};
use crate::wire::messages::join_group_response::JoinGroupResponseMember;
use crate::wire::{ErrorCode, GroupRecord, StrBytes};
use bytes::Bytes;
use std::sync::Arc;

/// The protocol type that consumers use.
pub(super) const CONSUMER: &str = "consumer";

/// The state of a classic group. Kafka's `Dead` state is omitted, because a deleted group is simply removed from the
/// coordinator's map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClassicState {
    /// The group has no members. Clients can still commit offsets to it without joining.
    Empty,
    /// The group is waiting for its members to join.
    PreparingRebalance,
    /// All members have joined, and the group is waiting for the leader's assignment.
    CompletingRebalance,
    /// Every member has its assignment or can request it.
    Stable,
}

impl ClassicState {
    /// Returns the state's name as it appears in responses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::PreparingRebalance => "PreparingRebalance",
            Self::CompletingRebalance => "CompletingRebalance",
            Self::Stable => "Stable",
        }
    }

    fn can_transition_from(self, previous: Self) -> bool {
        match self {
            Self::Empty | Self::CompletingRebalance => previous == Self::PreparingRebalance,
            Self::PreparingRebalance => previous != Self::PreparingRebalance,
            Self::Stable => previous == Self::CompletingRebalance,
        }
    }
}

#[derive(Clone, Debug)]
pub struct ClassicGroup {
    pub(super) group_id: StrBytes,
    pub(super) state: ClassicState,
    /// The previous state, or `None` for a group that was just created or loaded.
    pub(super) previous_state: Option<ClassicState>,
    /// When the group entered its current state (ms since the Unix epoch), if known.
    pub(super) state_timestamp_ms: Option<i64>,
    pub(super) protocol_type: Option<StrBytes>,
    pub(super) protocol_name: Option<StrBytes>,
    pub(super) generation: i32,
    pub(super) leader: Option<StrBytes>,
    members: OrdMap<StrBytes, Arc<ClassicMember>>,
    /// The total number of members ever added.
    members_added: u64,
    /// The peak member count. It determines iteration order, because Java's `HashMap` never shrinks.
    peak_members: usize,
    /// Member IDs by instance ID.
    static_members: OrdMap<StrBytes, StrBytes>,
    /// Member IDs issued with MEMBER_ID_REQUIRED that haven't joined yet.
    pub(super) pending_join: OrdSet<StrBytes>,
    /// Members that have joined this generation but haven't synced yet.
    pub(super) pending_sync: OrdSet<StrBytes>,
    /// The number of members with a parked JoinGroup.
    awaiting_join: usize,
    /// The number of members that support each protocol.
    supported_protocols: OrdMap<StrBytes, usize>,
    /// The union of the members' subscribed topics, if the subscriptions can be decoded.
    subscribed_topics: Option<OrdSet<StrBytes>>,
    /// Whether a member joined during the initial rebalance delay, which extends the delay.
    pub(super) new_member_added: bool,
}

impl ClassicGroup {
    /// Creates an empty group. `state_timestamp_ms` is the current time, or `None` if the group is created by replaying
    /// an offset commit.
    pub(super) fn new(group_id: StrBytes, state_timestamp_ms: Option<i64>) -> Self {
        Self {
            group_id,
            state: ClassicState::Empty,
            previous_state: None,
            state_timestamp_ms,
            protocol_type: None,
            protocol_name: None,
            generation: 0,
            leader: None,
            members: OrdMap::new(),
            members_added: 0,
            peak_members: 0,
            static_members: OrdMap::new(),
            pending_join: OrdSet::new(),
            pending_sync: OrdSet::new(),
            awaiting_join: 0,
            supported_protocols: OrdMap::new(),
            subscribed_topics: None,
            new_member_added: false,
        }
    }

    /// Restores a group from its metadata record.
    pub(super) fn from_record(group_id: StrBytes, value: &GroupMetadataValue) -> Self {
        let timestamp_ms = value.current_state_timestamp;
        let mut group = Self::new(group_id, (timestamp_ms != -1).then_some(timestamp_ms));
        group.generation = value.generation;
        group.protocol_type = (!value.protocol_type.is_empty()).then(|| value.protocol_type.clone());
        group.protocol_name = value.protocol.clone();
        group.leader = value.leader.clone();

        // Members are only recorded along with their assignments, so a new coordinator needs no rebalance.
        if !value.members.is_empty() {
            group.state = ClassicState::Stable;
        }

        let protocol = value.protocol.clone().unwrap_or_default();
        for member in &value.members {
            group.insert(ClassicMember::from_record(member, &protocol));
        }
        group.subscribed_topics = group.compute_subscribed_topics();
        group
    }

    /// Creates a stable group from the members of a downgraded consumer group.
    pub(super) fn new_stable(
        group_id: StrBytes,
        generation: i32,
        now_ms: i64,
        members: impl Iterator<Item = ClassicMember>,
    ) -> Self {
        let mut group = Self::new(group_id, Some(now_ms));
        group.state = ClassicState::Stable;
        group.generation = generation;
        group.protocol_type = Some(StrBytes::from_static_str(CONSUMER));

        for member in members {
            group.insert(member);
        }
        group.protocol_name = Some(group.select_protocol());
        group.subscribed_topics = group.compute_subscribed_topics();
        group
    }

    /// Builds the group's metadata record, including each member's assignment.
    pub(super) fn to_record(&self, assignment: impl Fn(&ClassicMember) -> Bytes) -> GroupRecord {
        let member = |member: &Arc<ClassicMember>| {
            let protocol = self.protocol_name.as_ref().expect("a group with members has a protocol");
            member.to_record(protocol, assignment(member))
        };
        let value = GroupMetadataValue {
            protocol_type: self.protocol_type.clone().unwrap_or_default(),
            generation: self.generation,
            protocol: self.protocol_name.clone(),
            leader: self.leader.clone(),
            current_state_timestamp: self.state_timestamp_ms.unwrap_or(-1),
            members: self.members.values().map(member).collect(),
        };
        GroupRecord::GroupMetadata(GroupMetadataKey { group: self.group_id.clone() }, Some(value))
    }

    /// Builds a new group's first record, as if no member had joined yet (`newEmptyGroupMetadataRecord`).
    pub(super) fn to_empty_record(&self) -> GroupRecord {
        let current_state_timestamp = self.state_timestamp_ms.unwrap_or(-1);
        let value = GroupMetadataValue { protocol: None, leader: None, current_state_timestamp, ..Default::default() };
        GroupRecord::GroupMetadata(GroupMetadataKey { group: self.group_id.clone() }, Some(value))
    }

    pub(super) fn tombstone(&self) -> GroupRecord {
        GroupRecord::GroupMetadata(GroupMetadataKey { group: self.group_id.clone() }, None)
    }

    pub fn group_id(&self) -> &StrBytes {
        &self.group_id
    }

    pub fn state(&self) -> ClassicState {
        self.state
    }

    /// Returns the generation ID, which increases with each rebalance.
    pub fn generation(&self) -> i32 {
        self.generation
    }

    /// Returns the protocol type, such as `consumer` or `connect`, or `None` if no member has ever joined.
    pub fn protocol_type(&self) -> Option<&StrBytes> {
        self.protocol_type.as_ref()
    }

    /// Returns the protocol that the members voted for, or `None` if the group is empty.
    pub fn protocol_name(&self) -> Option<&StrBytes> {
        self.protocol_name.as_ref()
    }

    /// Returns the ID of the member that computes the assignment.
    pub fn leader(&self) -> Option<&StrBytes> {
        self.leader.as_ref()
    }

    /// Returns the members, sorted by ID.
    pub fn members(&self) -> impl ExactSizeIterator<Item = &ClassicMember> {
        self.members.values().map(|member| &**member)
    }

    /// Returns the instance ID and member ID of each static member.
    pub fn static_members(&self) -> impl Iterator<Item = (&StrBytes, &StrBytes)> {
        self.static_members.iter()
    }

    /// Returns the member IDs issued with MEMBER_ID_REQUIRED (KIP-394) that haven't joined yet.
    pub fn pending_members(&self) -> impl Iterator<Item = &StrBytes> {
        self.pending_join.iter()
    }

    /// Returns the members that have joined this generation but haven't synced yet.
    pub fn pending_sync_members(&self) -> impl Iterator<Item = &StrBytes> {
        self.pending_sync.iter()
    }

    pub fn member(&self, member_id: &StrBytes) -> Option<&ClassicMember> {
        self.members.get(member_id).map(|member| &**member)
    }

    pub(super) fn member_mut(&mut self, member_id: &StrBytes) -> Option<&mut ClassicMember> {
        self.members.get_mut(member_id).map(Arc::make_mut)
    }

    pub(super) fn member_ids(&self) -> Vec<StrBytes> {
        self.members.keys().cloned().collect()
    }

    pub(super) fn static_member_id(&self, instance: &StrBytes) -> Option<&StrBytes> {
        self.static_members.get(instance)
    }

    pub(super) fn is_leader(&self, member_id: &StrBytes) -> bool {
        self.leader.as_ref() == Some(member_id)
    }

    /// Returns the number of members with a parked JoinGroup.
    pub(super) fn awaiting_join(&self) -> usize {
        self.awaiting_join
    }

    /// Returns `true` if every member has a parked JoinGroup and there are no pending members.
    pub(super) fn has_all_members_joined(&self) -> bool {
        self.members.len() == self.awaiting_join && self.pending_join.is_empty()
    }

    pub fn uses_consumer_protocol(&self) -> bool {
        self.protocol_type.as_deref() == Some(CONSUMER)
    }

    /// Returns the group's rebalance timeout, which is the longest of its members' timeouts.
    pub(super) fn rebalance_timeout_ms(&self) -> i32 {
        self.members.values().map(|member| member.rebalance_timeout_ms).max().unwrap_or(0).max(0)
    }

    pub(super) fn can_rebalance(&self) -> bool {
        ClassicState::PreparingRebalance.can_transition_from(self.state)
    }

    pub(super) fn transition_to(&mut self, state: ClassicState, now_ms: i64) {
        assert!(
            state.can_transition_from(self.state),
            "group {}: invalid transition to {state:?} from {:?}",
            self.group_id,
            self.state
        );

        self.previous_state = Some(self.state);
        self.state = state;
        self.state_timestamp_ms = Some(now_ms);
    }

    /// Adds a member that uses `protocol_type`.
    ///
    /// # Panics
    /// If the member is incompatible with the group. Check [`ClassicGroup::supports`] first.
    pub(super) fn add(&mut self, member: ClassicMember, protocol_type: &StrBytes) {
        if self.members.is_empty() {
            self.protocol_type = Some(protocol_type.clone());
        }

        assert_eq!(
            self.protocol_type.as_ref(),
            Some(protocol_type),
            "all members of a group must use the same protocol type"
        );
        assert!(self.supports(protocol_type, &member.protocols), "the group supports none of the member's protocols");

        self.insert(member);
    }

    fn insert(&mut self, member: ClassicMember) {
        if let Some(instance) = &member.group_instance_id {
            let before = self.static_members.insert(instance.clone(), member.member_id.clone());
            assert!(before.is_none(), "static member {instance} is already in the group");
        }

        self.leader.get_or_insert_with(|| member.member_id.clone());
        self.count_protocols(&member.protocols, 1);
        self.awaiting_join += usize::from(member.is_awaiting_join());
        self.pending_join.remove(&member.member_id);
        self.store_member(Arc::new(member));
    }

    fn store_member(&mut self, mut member: Arc<ClassicMember>) {
        Arc::make_mut(&mut member).insertion_order = self.members_added;
        self.members_added += 1;
        self.members.insert(member.member_id.clone(), member);
        self.peak_members = self.peak_members.max(self.members.len());
    }

    /// Removes a member or a pending member. If it was the leader, promotes another member.
    pub(super) fn remove(&mut self, member_id: &StrBytes) {
        if let Some(member) = self.members.remove(member_id) {
            self.count_protocols(&member.protocols, -1);
            self.awaiting_join -= usize::from(member.is_awaiting_join());
            if let Some(instance) = &member.group_instance_id {
                self.static_members.remove(instance);
            }
        }

        if self.is_leader(member_id) {
            self.leader = self.first_member(|_| true);
        }

        self.pending_join.remove(member_id);
        self.pending_sync.remove(member_id);
    }

    /// Returns the first eligible member in Java `HashMap` order. This is effectively random, because member IDs are
    /// random.
    fn first_member(&self, is_eligible: impl Fn(&ClassicMember) -> bool) -> Option<StrBytes> {
        let eligible = self.members().filter(|member| is_eligible(member));
        let first =
            eligible.min_by_key(|member| (java_bucket(&member.member_id, self.peak_members), member.insertion_order));
        first.map(|member| member.member_id.clone())
    }

    fn count_protocols(&mut self, protocols: &[Protocol], delta: isize) {
        for protocol in protocols {
            let count = self.supported_protocols.get(&protocol.name).copied().unwrap_or(0).saturating_add_signed(delta);
            match count {
                0 => self.supported_protocols.remove(&protocol.name),
                count => self.supported_protocols.insert(protocol.name.clone(), count),
            };
        }
    }

    /// Updates a member's protocols, timeouts, and parked JoinGroup. Returns its previous settings.
    pub(super) fn update_member(
        &mut self,
        member_id: &StrBytes,
        settings: JoinSettings,
        awaiting_join: Option<ParkedRequest>,
    ) -> JoinSettings {
        let member = self.members.get(member_id).expect("the member is in the group").clone();
        self.count_protocols(&member.protocols, -1);
        self.count_protocols(&settings.protocols, 1);
        self.awaiting_join -= usize::from(member.is_awaiting_join());
        self.awaiting_join += usize::from(awaiting_join.is_some());

        let member = self.member_mut(member_id).expect("the member is in the group");
        member.awaiting_join = awaiting_join;
        JoinSettings {
            protocols: std::mem::replace(&mut member.protocols, settings.protocols),
            rebalance_timeout_ms: std::mem::replace(&mut member.rebalance_timeout_ms, settings.rebalance_timeout_ms),
            session_timeout_ms: std::mem::replace(&mut member.session_timeout_ms, settings.session_timeout_ms),
        }
    }

    /// Takes a member's parked JoinGroup so the caller can respond to it.
    pub(super) fn take_join(&mut self, member_id: &StrBytes) -> Option<ParkedRequest> {
        let parked = self.member_mut(member_id)?.awaiting_join.take();
        self.awaiting_join -= usize::from(parked.is_some());
        parked
    }

    /// Takes a member's parked SyncGroup so the caller can respond to it.
    pub(super) fn take_sync(&mut self, member_id: &StrBytes) -> Option<ParkedRequest> {
        self.member_mut(member_id)?.awaiting_sync.take()
    }

    /// Gives a static member a new ID and keeps the rest of its state (KIP-345). Returns the old ID's parked JoinGroup
    /// and SyncGroup, which the caller must fence.
    pub(super) fn replace_static_member(
        &mut self,
        instance: &StrBytes,
        old_id: &StrBytes,
        new_id: &StrBytes,
    ) -> ParkedRequests {
        let parked = ParkedRequests { join: self.take_join(old_id), sync: self.take_sync(old_id) };

        let mut member = self.members.remove(old_id).expect("the static member is in the group");
        let changed = Arc::make_mut(&mut member);
        changed.member_id = new_id.clone();
        changed.is_new = false;
        self.store_member(member);

        if self.is_leader(old_id) {
            self.leader = Some(new_id.clone());
        }
        self.static_members.insert(instance.clone(), new_id.clone());
        parked
    }

    /// Keeps the group leader if it has rejoined, and otherwise promotes a member that has. Returns `false` if the
    /// group has no leader or no member has rejoined.
    pub(super) fn elect_joined_leader(&mut self) -> bool {
        let Some(leader) = &self.leader else { return false };
        if self.members.get(leader).is_some_and(|leader| leader.is_awaiting_join()) {
            return true;
        }

        // The leader gets the member list in its JoinGroup response, so it must have a request to respond to.
        let joined = self.first_member(ClassicMember::is_awaiting_join);
        let elected = joined.is_some();
        if elected {
            self.leader = joined;
        }
        elected
    }

    /// Starts the next generation. If the group has members, selects a protocol that they all support.
    pub(super) fn init_next_generation(&mut self, now_ms: i64) {
        debug_assert!(
            self.members().all(|member| member.is_awaiting_join() || member.group_instance_id.is_some()),
            "only a static member can enter a generation without rejoining"
        );
        debug_assert!(
            self.members.is_empty()
                || self.members().any(|member| self.is_leader(&member.member_id) && member.is_awaiting_join()),
            "a generation's leader has rejoined"
        );

        self.generation += 1;
        let state = if self.members.is_empty() {
            self.protocol_name = None;
            ClassicState::Empty
        } else {
            self.protocol_name = Some(self.select_protocol());
            ClassicState::CompletingRebalance
        };
        self.subscribed_topics = self.compute_subscribed_topics();

        self.transition_to(state, now_ms);
        self.pending_sync.clear();
    }

    /// Selects the group's protocol. Each member votes for its first choice among the protocols that all members
    /// support. Ties are broken by Java `HashMap` order, so a mixed group selects the same protocol as in Kafka.
    ///
    /// # Panics
    /// If the group is empty.
    pub(super) fn select_protocol(&self) -> StrBytes {
        let member_count = self.members.len();
        let candidates =
            self.supported_protocols.iter().filter(|(_, count)| **count == member_count).map(|(name, _)| name.clone());
        let candidates = candidates.collect();

        let mut votes = SortedMap::<&StrBytes, usize>::new();
        for member in self.members.values() {
            *votes.entry(member.vote(&candidates)).or_default() += 1;
        }

        let max_votes = votes.values().max().copied();
        let winners = votes.iter().filter(|(_, count)| Some(**count) == max_votes).map(|(name, _)| *name);
        winners.min_by_key(|name| java_bucket(name, votes.len())).expect("the group has members").clone()
    }

    /// Returns `true` if a member with this protocol type and these protocols can join the group.
    pub(super) fn supports(&self, protocol_type: &StrBytes, protocols: &[Protocol]) -> bool {
        if self.state == ClassicState::Empty {
            return !protocol_type.is_empty() && !protocols.is_empty();
        }

        let member_count = self.members.len();
        let is_supported_by_all =
            |protocol: &Protocol| self.supported_protocols.get(&protocol.name).copied().unwrap_or(0) == member_count;
        self.protocol_type.as_ref() == Some(protocol_type) && protocols.iter().any(is_supported_by_all)
    }

    /// Returns the topics that the members subscribe to, or `None` if the coordinator can't tell.
    fn compute_subscribed_topics(&self) -> Option<OrdSet<StrBytes>> {
        // Other protocol types, such as Kafka Connect's, have their own metadata formats.
        if !self.uses_consumer_protocol() {
            return None;
        }
        if self.members.is_empty() {
            return Some(OrdSet::new());
        }

        let protocol = self.protocol_name.as_ref()?;
        let topics = self.members.values().map(|member| subscribed_topics(&member.metadata(protocol)));
        topics.collect::<Option<Vec<_>>>().map(|topics| topics.into_iter().flatten().collect())
    }

    /// Returns `true` if the coordinator can decode the members' subscriptions.
    pub(super) fn knows_subscribed_topics(&self) -> bool {
        self.subscribed_topics.is_some()
    }

    /// Returns `true` if any member might be subscribed to `topic`.
    pub fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        let is_subscribed = self.subscribed_topics.as_ref().map(|topics| topics.contains(topic));
        is_subscribed.unwrap_or_else(|| self.uses_consumer_protocol())
    }

    /// Checks that the member is in the group and that the instance ID, if given, belongs to it.
    ///
    /// # Errors
    /// UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID.
    pub(super) fn validate_member(&self, member_id: &StrBytes, instance: Option<&StrBytes>) -> Result<(), ErrorCode> {
        // If two processes use the same `group.instance.id`, the one that joined last has the current member ID.
        if let Some(instance) = instance {
            let existing = self.static_members.get(instance).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
            if existing != member_id {
                return Err(ErrorCode::FENCED_INSTANCE_ID);
            }
        }

        if self.members.contains_key(member_id) { Ok(()) } else { Err(ErrorCode::UNKNOWN_MEMBER_ID) }
    }

    /// Returns the member list for the leader's JoinGroup response.
    pub(super) fn joined_members(&self) -> Vec<JoinGroupResponseMember> {
        let protocol = self.protocol_name.as_ref().expect("a group with members has a protocol");
        self.members.values().map(|member| member.to_join_response_member(protocol)).collect()
    }
}

/// The requests that were parked under one member ID.
pub(super) struct ParkedRequests {
    pub(super) join: Option<ParkedRequest>,
    pub(super) sync: Option<ParkedRequest>,
}

/// The protocols and timeouts that a member sends in JoinGroup.
#[derive(Clone, Debug)]
pub(super) struct JoinSettings {
    pub(super) protocols: Arc<[Protocol]>,
    pub(super) rebalance_timeout_ms: i32,
    pub(super) session_timeout_ms: i32,
}

/// Returns the bucket for `text` in a Java `HashMap` with `entries` entries. Java iterates in bucket order.
pub(super) fn java_bucket(text: &str, entries: usize) -> u32 {
    // The table starts with 16 buckets, and doubles when it's more than three quarters full.
    let mut buckets = 16;
    while entries > buckets as usize * 3 / 4 {
        buckets *= 2;
    }

    let hash = java_hash(text) as u32;
    (hash ^ hash >> 16) & (buckets - 1)
}
