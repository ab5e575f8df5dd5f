//! Translates the source cluster's committed offsets (`MirrorCheckpointConnector` and its task).
//!
//! Each translation is written to a topic on the target as a checkpoint. With `sync.group.offsets.enabled`, the task
//! also commits it on the target for groups that have no members there. Each cluster has its own admin client, so the
//! last checkpoints still get committed when the source is down.

use super::clients::{AdminRunner, Offsets, Reader, Timer, Writer, open_log};
use super::offset_syncs::OffsetSyncStore;
use super::{Flow, task_report};
use crate::base::{SimTime, SortedMap, TopicPartition, earlier};
use crate::client::TaskReport;
use crate::client::admin::{Admin, GroupFilter, Step, caught};
use crate::machine::{Ctx, Fact, Input, MirrorFact, Mutant};
use crate::wire::mirror_records::{Checkpoint, OffsetSync};
use std::sync::Arc;

const CONNECTOR: &str = "MirrorCheckpointConnector";

type GroupOffsets = SortedMap<String, Offsets>;

#[derive(Clone, Debug)]
pub(super) struct CheckpointTask {
    flow: Arc<Flow>,
    source_stage: SourceAdminStage,
    target_stage: TargetAdminStage,
    source_admin: AdminRunner,
    target_admin: AdminRunner,
    syncs_reader: Reader,
    checkpoints_reader: Reader,
    writer: Writer,
    syncs: OffsetSyncStore,
    /// The groups that consume mirrored topics.
    groups: Vec<String>,
    /// The latest `(upstream, downstream)` offsets for each group and target partition.
    checkpoints: SortedMap<(String, TopicPartition), (i64, i64)>,
    refresh_timer: Timer,
    emit_timer: Timer,
    sync_timer: Timer,
}

/// What the source admin client is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SourceAdminStage {
    FindingGroups,
    FetchingOffsets,
    Idle,
}

/// What the target admin client is doing.
#[derive(Clone, Debug)]
enum TargetAdminStage {
    OpeningCheckpoints,
    /// Reading old checkpoints up to these offsets, so that checkpoints don't move backward after a restart.
    ReadingCheckpoints(Offsets),
    Committing(GroupOffsets),
    Idle,
}

impl CheckpointTask {
    pub(super) fn new(flow: &Arc<Flow>, ctx: &mut Ctx<'_>) -> Self {
        let id = |client: &str| client_id(flow, client);
        let mut syncs_reader = Reader::default();
        let syncs = vec![TopicPartition::new(flow.offset_syncs_topic(), 0)];
        syncs_reader.replay(&flow.source, &id("offset-syncs-source-consumer"), syncs, ctx);
        Self {
            flow: flow.clone(),
            source_stage: SourceAdminStage::FindingGroups,
            target_stage: TargetAdminStage::OpeningCheckpoints,
            source_admin: AdminRunner::new(&flow.source, id("checkpoint-source-admin"), ctx),
            target_admin: AdminRunner::new(&flow.target, id("checkpoint-target-admin"), ctx),
            syncs_reader,
            checkpoints_reader: Reader::default(),
            writer: Writer::new(&flow.target, &format!("connector-producer-{CONNECTOR}-0"), &flow.config.producer, ctx),
            syncs: OffsetSyncStore::default(),
            groups: Vec::new(),
            checkpoints: SortedMap::new(),
            refresh_timer: Timer::default(),
            emit_timer: Timer::default(),
            sync_timer: Timer::default(),
        }
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        self.source_admin.handle(input, ctx);
        self.target_admin.handle(input, ctx);
        self.writer.handle(input, ctx);
        for sync in self.syncs_reader.handle(input, ctx).iter().filter_map(|read| OffsetSync::read(&read.record)) {
            self.syncs.add(sync);
        }
        for checkpoint in
            self.checkpoints_reader.handle(input, ctx).iter().filter_map(|read| Checkpoint::read(&read.record))
        {
            self.checkpoints
                .insert((checkpoint.group, checkpoint.partition), (checkpoint.upstream, checkpoint.downstream));
        }
        while let Some(next) = self.next_source_stage(ctx) {
            self.source_stage = next;
        }
        while let Some(next) = self.next_target_stage(ctx) {
            self.target_stage = next;
        }
    }

    fn next_source_stage(&mut self, ctx: &mut Ctx<'_>) -> Option<SourceAdminStage> {
        let flow = self.flow.clone();
        match self.source_stage {
            SourceAdminStage::FindingGroups => {
                self.groups = self.source_admin.run(ctx, |admin| find_groups(admin, &flow))?;
                self.refresh_timer = Timer::after(flow.config.refresh_groups_interval, ctx);
            }
            SourceAdminStage::FetchingOffsets => {
                for (group, offsets) in
                    self.source_admin.run(ctx, |admin| mirrored_group_offsets(admin, &flow, &self.groups))?
                {
                    for (tp, offset) in offsets.iter() {
                        self.emit_checkpoint(&group, tp, *offset, ctx);
                    }
                }
                self.emit_timer = Timer::after(flow.config.emit_checkpoints_interval, ctx);
            }
            SourceAdminStage::Idle if self.refresh_timer.take_if_due(ctx) => {
                return Some(SourceAdminStage::FindingGroups);
            }
            SourceAdminStage::Idle => {
                return self.emit_timer.take_if_due(ctx).then_some(SourceAdminStage::FetchingOffsets);
            }
        }
        Some(SourceAdminStage::Idle)
    }

    fn next_target_stage(&mut self, ctx: &mut Ctx<'_>) -> Option<TargetAdminStage> {
        let flow = &self.flow;
        match &self.target_stage {
            TargetAdminStage::OpeningCheckpoints => {
                let topic = flow.target.compacted_topic(
                    flow.checkpoints_topic(),
                    1,
                    flow.config.checkpoints_replication_factor,
                );
                let ends = self.target_admin.run(ctx, |admin| open_log(admin, &topic))?;
                let id = client_id(flow, "checkpoints-target-consumer");
                self.checkpoints_reader.replay(&flow.target, &id, ends.keys().cloned().collect(), ctx);
                return Some(TargetAdminStage::ReadingCheckpoints(ends));
            }
            TargetAdminStage::ReadingCheckpoints(ends) if !self.checkpoints_reader.has_reached(ends) => return None,
            TargetAdminStage::ReadingCheckpoints(_) => {
                self.checkpoints_reader.close(ctx);
                self.emit_timer = Timer::after(flow.config.emit_checkpoints_interval, ctx);
            }
            TargetAdminStage::Committing(offsets) => {
                self.target_admin.run(ctx, |admin| sync_group_offsets(admin, offsets))?
            }
            TargetAdminStage::Idle => {
                return self
                    .sync_timer
                    .take_if_due(ctx)
                    .then(|| TargetAdminStage::Committing(self.translated_offsets()));
            }
        }
        self.sync_timer = Timer::after(flow.config.sync_group_offsets_interval, ctx);
        Some(TargetAdminStage::Idle)
    }

    /// Translates a group's committed offset to the target cluster, and writes a checkpoint if the result has changed.
    fn emit_checkpoint(&mut self, group: &str, tp: &TopicPartition, upstream: i64, ctx: &mut Ctx<'_>) {
        let Some(translated) = self.syncs.translate(tp, upstream) else { return };
        let downstream = if ctx.is_mutant(Mutant::MirrorKeepsOffsets) { upstream } else { translated };
        let partition = TopicPartition::new(self.flow.remote_topic(&tp.topic), tp.partition);
        let key = (group.to_owned(), partition.clone());
        // A checkpoint only moves backward if the group has rewound.
        if self.checkpoints.get(&key).is_some_and(|last| upstream >= last.0 && downstream <= last.1) {
            return;
        }
        self.checkpoints.insert(key, (upstream, downstream));
        let to = self.flow.target.qualified_partition(&partition);
        ctx.fact(Fact::Mirror(MirrorFact::Checkpoint { group: group.into(), to, upstream, downstream }));
        let checkpoint = Checkpoint { group: group.into(), partition, upstream, downstream, metadata: String::new() };
        self.writer.append(&self.flow.checkpoints_topic(), checkpoint.record(), ctx);
    }

    fn translated_offsets(&self) -> GroupOffsets {
        let mut offsets = GroupOffsets::new();
        for ((group, tp), (_, downstream)) in &self.checkpoints {
            offsets.entry(group.clone()).or_default().insert(tp.clone(), *downstream);
        }
        offsets
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let admins = [&self.source_admin, &self.target_admin].map(AdminRunner::next_deadline);
        let readers = [&self.syncs_reader, &self.checkpoints_reader].map(Reader::next_deadline);
        let source_deadline =
            earlier(self.refresh_timer.0, self.emit_timer.0).filter(|_| self.source_stage == SourceAdminStage::Idle);
        let others = [source_deadline, self.sync_timer.0, self.writer.next_deadline()];
        admins.into_iter().chain(readers).chain(others).fold(None, earlier)
    }

    /// Returns why the last admin call failed.
    pub(super) fn error(&self) -> Option<&str> {
        self.source_admin.last_error.as_deref().or(self.target_admin.last_error.as_deref())
    }

    pub(super) fn report(&self) -> TaskReport {
        let groups = if self.groups.is_empty() { "none found yet".into() } else { self.groups.join(", ") };
        let detail = format!("{} written · {} · groups: {groups}", self.writer.client.acked(), self.flow.name());
        let is_ready = matches!(self.target_stage, TargetAdminStage::Committing(_) | TargetAdminStage::Idle);
        task_report("checkpoint".into(), is_ready, detail, self.error())
    }
}

fn client_id(flow: &Flow, client: &str) -> String {
    format!("{}|{CONNECTOR}-0|{client}", flow.name())
}

/// Finds the source groups that have committed offsets in a mirrored topic.
fn find_groups(admin: &mut Admin<'_, '_>, flow: &Flow) -> Step<Vec<String>> {
    let listed = admin.list_groups(&GroupFilter::default(), None)?.into_iter().map(|group| group.group_id);
    let groups: Vec<String> = listed.filter(|group| flow.config.groups.is_match(group)).collect();
    Ok(mirrored_group_offsets(admin, flow, &groups)?.into_keys().collect())
}

/// Returns the groups' committed offsets in mirrored topics. Groups that have none are left out.
fn mirrored_group_offsets(admin: &mut Admin<'_, '_>, flow: &Flow, groups: &[String]) -> Step<GroupOffsets> {
    let mut by_group = GroupOffsets::new();
    for group in groups {
        // One group without a coordinator must not block the others.
        let mut offsets = caught(group_offsets(admin, group))?.unwrap_or_default();
        offsets.retain(|tp, _| flow.config.topics.is_match(&tp.topic));
        if !offsets.is_empty() {
            by_group.insert(group.clone(), offsets);
        }
    }
    Ok(by_group)
}

fn group_offsets(admin: &mut Admin<'_, '_>, group: &str) -> Step<Offsets> {
    let offsets = admin.list_consumer_group_offsets(group, None)?;
    Ok(offsets.into_iter().filter_map(|(tp, committed)| Some((tp, committed?.offset))).collect())
}

/// Commits translated offsets on the target, but only for groups with no members there, and never backward.
fn sync_group_offsets(admin: &mut Admin<'_, '_>, translated: &GroupOffsets) -> Step<()> {
    if translated.is_empty() {
        return Ok(());
    }
    let described = admin.describe_consumer_groups(&translated.keys().cloned().collect::<Vec<_>>(), None)?;
    for (group, offsets) in translated {
        if described.get(group).is_some_and(|it| it.as_ref().is_ok_and(|group| !group.members.is_empty())) {
            continue;
        }
        let Ok(target_offsets) = caught(group_offsets(admin, group))? else { continue };
        let mut ahead = offsets.clone();
        ahead.retain(|tp, offset| target_offsets.get(tp).is_none_or(|target_offset| target_offset < offset));
        if !ahead.is_empty() {
            // If a member has joined in the meantime, the coordinator rejects the commit. Kafka only logs that.
            caught(admin.alter_consumer_group_offsets(group, &ahead, None))?.ok();
        }
    }
    Ok(())
}
