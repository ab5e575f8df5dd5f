//! Fuzzes the coordinator with random requests, timing, and log behavior.
//!
//! Nothing may panic, no request may get two responses, and the log must match the coordinator's state.

use super::*;
use crate::base::SortedSet;

const GROUPS: [&str; 3] = ["g", "h", "i"];
const NAMES: [&str; 4] = ["c1", "c2", "c3", "c4"];
const PROTOCOLS: [&[&str]; 4] = [&["range"], &["range", "sticky"], &["sticky", "range"], &["sticky"]];
const TOPICS: [&str; 3] = ["t", "u", "v"];
const VERSIONS: [i16; 4] = [0, 3, 6, 9];

/// How the log handles appends.
#[derive(Clone, Copy, PartialEq)]
enum LogBehavior {
    /// Acknowledges every write after a short delay.
    Reliable,
    /// May time out or reject writes.
    Unreliable,
}

struct Run {
    lab: Lab,
    rng: Rng,
    clients: Vec<Client>,
    /// The client index and request number of each pending JoinGroup.
    joining: Vec<(usize, u64)>,
    log: LogBehavior,
}

impl Run {
    fn new(seed: u64, log: LogBehavior) -> Self {
        let mut rng = Rng::stream(seed, "dice");
        let mut lab = Lab::with_config(|config| {
            config.max_size = 3 + rng.below(3) as i32;
            config.offsets_retention_minutes = 1 + rng.below(30) as i32;
            config.offsets_retention_check_interval_ms = 60_000;
            config.initial_rebalance_delay_ms = rng.below(4_000) as i32;
        });
        lab.auto_commit = false;
        Self { lab, rng, clients: Vec::new(), joining: Vec::new(), log }
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.rng.below(choices.len() as u64) as usize]
    }

    /// Picks an existing client, a new one, or one that has restarted and lost its state.
    fn pick_client(&mut self) -> usize {
        if self.clients.is_empty() || self.clients.len() < 12 && self.rng.below(6) == 0 {
            let (group, name, version) = (self.pick(&GROUPS), self.pick(&NAMES), self.pick(&VERSIONS));
            let client = Client { version, ..Client::new(name).with_group(group) };
            let is_static = self.rng.below(3) == 0;
            self.clients.push(if is_static { client.with_instance(name) } else { client });
            return self.clients.len() - 1;
        }
        let index = self.rng.below(self.clients.len() as u64) as usize;
        let (mutation, protocols, topic) = (self.rng.below(12), self.pick(&PROTOCOLS), self.pick(&TOPICS));
        let client = &mut self.clients[index];
        match mutation {
            0 => client.member_id = StrBytes::new(),
            1 => client.protocols = protocols.to_vec(),
            2 => client.metadata = subscription(&[topic]),
            3 => client.metadata = Bytes::from_static(&[1, 2, 3]),
            4 => client.generation -= 1,
            5 => client.rebalance_timeout_ms = 1_000 * (3 + self.rng.below(12) as i32),
            _ => {}
        }
        index
    }

    fn step(&mut self) {
        let index = self.pick_client();
        let client = self.clients[index].clone();
        match self.rng.below(14) {
            0..=4 => {
                let request = self.lab.join(&client);
                self.joining.push((index, request));
            }
            5 | 6 => {
                let ids: Vec<StrBytes> = self.clients.iter().map(|client| client.member_id.clone()).collect();
                let assigned: Vec<(&StrBytes, &'static [u8])> = ids.iter().map(|id| (id, &[9u8][..])).collect();
                self.lab.sync(&client, &assigned);
            }
            7 => self.send_heartbeat(&client),
            8 => self.send_leave(&client),
            9 | 10 => self.send_commit(&client),
            11 => self.send_delete(&client),
            _ => {
                let ms = [1, 10, 400, 3_000, 11_000, 40_000][self.rng.below(6) as usize];
                self.advance_clock(ms);
            }
        }
        self.commit_or_fail_writes();
        self.apply_join_responses();
        self.check_invariants();
    }

    fn send_heartbeat(&mut self, client: &Client) {
        let request = HeartbeatRequest::default()
            .with_group_id(GroupId(client.group.clone()))
            .with_generation_id(client.generation)
            .with_member_id(client.member_id.clone())
            .with_group_instance_id(client.instance.clone());
        let context = self.lab.context(client, 4);
        self.lab.turn(|shard, turn| shard.heartbeat(turn, &context, &request));
    }

    fn send_leave(&mut self, client: &Client) {
        let member = leave_group_request::MemberIdentity::default()
            .with_member_id(client.member_id.clone())
            .with_group_instance_id(client.instance.clone());
        let request = LeaveGroupRequest::default()
            .with_group_id(GroupId(client.group.clone()))
            .with_member_id(client.member_id.clone())
            .with_members(vec![member]);
        let version = self.pick(&[1, 5]);
        let context = self.lab.context(client, version);
        self.lab.turn(|shard, turn| shard.leave_group(turn, &context, &request));
    }

    fn send_commit(&mut self, client: &Client) {
        use crate::wire::messages::offset_commit_request::*;
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(self.rng.below(100) as i64);
        let topic = self.pick(&TOPICS);
        let topic =
            OffsetCommitRequestTopic::default().with_name(TopicName(text(topic))).with_partitions(vec![partition]);
        let generation = if self.rng.below(3) == 0 { -1 } else { client.generation };
        let request = OffsetCommitRequest::default()
            .with_group_id(GroupId(client.group.clone()))
            .with_generation_id_or_member_epoch(generation)
            .with_member_id(if generation < 0 { StrBytes::new() } else { client.member_id.clone() })
            .with_topics(vec![topic]);
        let context = self.lab.context(client, 9);
        self.lab.turn(|shard, turn| shard.commit_offsets(turn, &context, &request));
    }

    fn send_delete(&mut self, client: &Client) {
        let context = self.lab.context(client, 2);
        let groups = [GroupId(client.group.clone())];
        self.lab.turn(|shard, turn| shard.delete_groups(turn, &context, &groups));
        let context = self.lab.context(client, 9);
        let request = offset_fetch_request::OffsetFetchRequestGroup::default().with_group_id(groups[0].clone());
        self.lab.turn(|shard, turn| shard.fetch_stable_offsets(turn, &context, &request.with_topics(None)));
    }

    /// Advances the clock. A good log acknowledges writes before their requests time out.
    fn advance_clock(&mut self, ms: u64) {
        if self.log == LogBehavior::Unreliable {
            return self.lab.wait(ms);
        }
        for _ in 0..ms.div_ceil(1_000) {
            self.lab.wait(ms.min(1_000));
            self.lab.commit();
        }
    }

    fn commit_or_fail_writes(&mut self) {
        match self.rng.below(6) {
            0 | 1 => self.lab.commit(),
            2 if self.log == LogBehavior::Unreliable && !self.lab.uncommitted.is_empty() => {
                let from = self.rng.below(self.lab.uncommitted.len() as u64) as usize;
                let (first, _) = self.lab.uncommitted[from];
                self.lab.uncommitted.truncate(from);
                let error = self.pick(&[ErrorCode::NOT_LEADER_OR_FOLLOWER, ErrorCode::MESSAGE_TOO_LARGE]);
                self.lab.turn(|shard, turn| shard.failed(turn, first, error));
            }
            _ => {}
        }
    }

    fn apply_join_responses(&mut self) {
        for (index, request) in std::mem::take(&mut self.joining) {
            match self.lab.responses.get(&request) {
                None => self.joining.push((index, request)),
                Some(GroupResponse::Join(response)) if response.error_code == 0 => {
                    self.clients[index].member_id = response.member_id.clone();
                    self.clients[index].generation = response.generation_id;
                }
                Some(GroupResponse::Join(response)) if response.error_code == ErrorCode::MEMBER_ID_REQUIRED.0 => {
                    self.clients[index].member_id = response.member_id.clone();
                }
                Some(_) => {}
            }
        }
    }

    fn check_invariants(&self) {
        for group in self.lab.shard.groups() {
            let waiting = group.members().filter(|member| member.is_awaiting_join()).count();
            assert_eq!(waiting, group.awaiting_join());
            let is_empty = group.members().len() == 0;
            assert!(group.state() != ClassicState::Empty || is_empty, "an empty group has members");
            assert!(!is_empty || group.leader().is_none());
            assert!(is_empty || group.leader().is_some_and(|leader| group.member(leader).is_some()));
            if matches!(group.state(), ClassicState::CompletingRebalance | ClassicState::Stable) {
                let protocol = group.protocol_name().expect("members have a protocol");
                assert!(group.members().all(|member| member.protocols().iter().any(|is| is.name == *protocol)));
            }
            let instances: SortedSet<_> = group.static_members().map(|(_, member)| member).collect();
            assert!(instances.iter().all(|member| group.member(member).is_some()));
        }
        assert!(self.lab.shard.describe_groups(6, &GROUPS.map(|group| GroupId(text(group)))).len() == GROUPS.len());
    }
}

/// Returns the part of a group that the log stores: all of it when stable, or its existence and generation when empty.
fn durable_state(group: &ClassicGroup) -> Option<String> {
    let head = (group.group_id(), group.generation(), group.protocol_type(), group.protocol_name(), group.leader());
    match group.state() {
        ClassicState::Empty => Some(format!("{head:?}")),
        ClassicState::Stable => {
            let protocol = group.protocol_name()?;
            let members = group.members().map(|member| {
                let timeouts = (member.session_timeout_ms(), member.rebalance_timeout_ms());
                let ids = (member.member_id(), member.group_instance_id(), member.client_id());
                (ids, timeouts, member.metadata(protocol), member.assignment())
            });
            Some(format!("{head:?} {:?}", members.collect::<Vec<_>>()))
        }
        ClassicState::PreparingRebalance | ClassicState::CompletingRebalance => None,
    }
}

fn assert_same_offsets(lab: &Lab, reloaded: &Lab) {
    for group in GROUPS.map(text) {
        let offsets = |lab: &Lab| format!("{:?}", lab.shard.offsets(&group).collect::<Vec<_>>());
        assert_eq!(offsets(lab), offsets(reloaded));
    }
}

/// Loads the log into a new shard and compares that with the live one.
fn compare_with_log(run: &mut Run) {
    run.lab.commit();
    let reloaded = Lab::loaded(GroupConfig::default(), &run.lab.log, run.lab.now);
    assert_same_offsets(&run.lab, &reloaded);
    for group in run.lab.shard.groups() {
        let loaded = reloaded
            .shard
            .group(group.group_id())
            .unwrap_or_else(|| panic!("group {} is missing after loading", group.group_id()));
        if let Some(state) = durable_state(group) {
            assert_eq!(Some(state), durable_state(loaded));
        }
    }
    for group in reloaded.shard.groups() {
        assert!(run.lab.shard.group(group.group_id()).is_some(), "group {} exists only in the log", group.group_id());
    }
}

#[test]
fn the_log_matches_the_coordinator_state() {
    let mut states = SortedSet::new();
    for seed in 0..60 {
        let mut run = Run::new(seed, LogBehavior::Reliable);
        for step in 0..300 {
            run.step();
            if step % 25 == 0 {
                compare_with_log(&mut run);
                states.extend(run.lab.shard.groups().map(|group| group.state().name()));
            }
        }
    }
    assert_eq!(states.len(), 4, "every state is reached: {states:?}");
}

#[test]
fn invariants_survive_a_slow_or_failing_log() {
    for seed in 0..60 {
        let mut run = Run::new(seed, LogBehavior::Unreliable);
        for _ in 0..300 {
            run.step();
        }
        run.lab.commit();
        // Rejected writes must leave no trace.
        let reloaded = Lab::loaded(GroupConfig::default(), &run.lab.log, run.lab.now);
        assert_same_offsets(&run.lab, &reloaded);
        let shard = run.lab.shard.clone();
        run.lab.turn(|_, turn| shard.unload(turn));
    }
}

/// The same inputs produce the same responses and the same log.
#[test]
fn runs_are_deterministic() {
    let run = || {
        let mut run = Run::new(5, LogBehavior::Unreliable);
        for _ in 0..300 {
            run.step();
        }
        format!("{:?} {:?} {:?}", run.lab.responses, run.lab.log, run.lab.events)
    };
    assert_eq!(run(), run());
}
