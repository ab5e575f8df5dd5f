//! Reads a group's lag over time from a session's snapshots, which also cover the time that the page didn't play.

use crate::base::TopicPartition;
use crate::history::Watch;
use terrarium_model::metrics::LagHistory;

/// Returns a group's offsets in these partitions, up to the session's current moment.
pub fn lag_history(watch: &Watch, group: &str, partitions: &[TopicPartition]) -> LagHistory {
    let mut history = LagHistory { group: group.into(), points: Vec::new() };
    for world in watch.past_worlds() {
        let offsets = world.group(group).map_or(Vec::new(), |info| info.committed);
        let shares = world.share_progress(group);
        history.points.extend(partitions.iter().filter_map(|tp| {
            let end = world.replica(world.acting_leader(tp)?, tp)?.high_watermark();
            let committed = match shares.iter().find(|(partition, _)| *partition == tp) {
                Some((_, progress)) => end - world.share_lag(tp, progress)? as i64,
                None => offsets.iter().find(|(partition, _)| partition == tp)?.1,
            };
            Some((tp.clone(), world.now(), end, committed))
        }));
    }
    history
}
