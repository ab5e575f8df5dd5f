//! Lets the simulation set a partition's state on the active controller, and stall replicas on the brokers.
//!
//! A stalled replica doesn't fetch, so it stays out of the ISR. The stall is stored with the disk, so that it survives
//! a restart. These are free functions because [`Server`] and [`Disk`] are released types.

use super::{Process, Server};
use crate::base::TopicPartition;
use crate::cluster::{Controller, PartitionRegistration, PartitionState};
use crate::machine::Ctx;
use crate::storage::Disk;
use crate::wire::VersionedRecord;
use uuid::Uuid;

/// A topic ID and a partition index.
pub type PartitionId = (Uuid, i32);

/// A change that the active controller has validated.
pub struct StateChange {
    pub id: PartitionId,
    pub record: VersionedRecord,
    pub result: PartitionRegistration,
}

fn metadata(active: &Server) -> &Controller {
    active.controller().and_then(|controller| controller.active_metadata()).expect("this is the active controller")
}

/// Validates a partition's new state.
///
/// # Errors
/// Returns the reason that the partition can't get into this state.
pub fn plan(active: &Server, tp: &TopicPartition, state: &PartitionState) -> Result<StateChange, String> {
    let (change, result) = metadata(active).change_to_state(tp, state)?;
    Ok(StateChange {
        id: (change.topic_id, tp.partition),
        record: metadata(active).to_versioned_record(change),
        result,
    })
}

/// Returns the records that bring a partition's offline replicas back.
pub fn plan_recovery(active: &Server, tp: &TopicPartition) -> Vec<VersionedRecord> {
    metadata(active).bring_online(tp)
}

/// Appends planned records to the metadata log.
pub fn append(active: &mut Server, records: Vec<VersionedRecord>, ctx: &mut Ctx<'_>, disk: &mut Disk) {
    let Some(Process::Kraft(process)) = &mut active.process else { panic!("expected the active controller") };
    let exit = process.append(records, ctx, disk).then(|| process.exit_reason());
    if active.save_state_if_exited(exit, disk) {
        ctx.exit();
    }
}

/// Stalls a replica until it's resumed, deleted, or elected after `leader_epoch`.
pub fn stall(disk: &mut Disk, id: PartitionId, leader_epoch: i32) {
    disk.stalled.insert(id, leader_epoch);
}

pub fn resume(disk: &mut Disk, id: PartitionId) {
    disk.stalled.remove(&id);
}

pub fn is_stalled(disk: &Disk, id: PartitionId) -> bool {
    disk.stalled.contains_key(&id)
}
