//! Lists a log's directory as `ls -l` would on a real broker.

use super::log::Log;
use super::segment::Segment;
use crate::base::{SimTime, Sort};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileInfo {
    pub name: String,
    /// The size in bytes.
    pub len: usize,
    /// Bytes that are only in the page cache and wouldn't survive a power loss.
    pub unflushed: usize,
}

impl Log {
    /// Lists the log's files at `now`, sorted by name. This omits `partition.metadata` (the topic ID), which the broker
    /// owns.
    pub fn files(&self, now: SimTime) -> Vec<FileInfo> {
        let last = self.segments.len() - 1;
        let segments = self.segments().enumerate();
        let mut files: Vec<FileInfo> =
            segments.flat_map(|(n, segment)| self.segment_files(segment, n == last && !self.is_closed, now)).collect();
        for deleted in self.deleted.iter().filter(|deleted| deleted.remove_at > now) {
            let snapshot = deleted.snapshot_size.iter().map(|len| FileInfo {
                name: format!("{:020}.snapshot", deleted.segment.base_offset()),
                len: *len,
                unflushed: 0,
            });
            let deleted_files = self.segment_files(&deleted.segment, false, now).chain(snapshot);
            files.extend(deleted_files.map(|file| FileInfo { name: format!("{}.deleted", file.name), ..file }));
        }
        files.extend(self.producers.snapshots().iter().map(|snapshot| FileInfo {
            name: format!("{:020}.snapshot", snapshot.offset()),
            len: snapshot.file_len(),
            unflushed: if snapshot.is_flushed() { 0 } else { snapshot.file_len() },
        }));
        if self.epochs.latest().is_some() {
            let len = self.epochs.checkpoint().len();
            files.push(FileInfo { name: "leader-epoch-checkpoint".into(), len, unflushed: 0 });
        }
        files.order_by(|a, b| a.name.cmp(&b.name));
        files
    }

    fn segment_files(&self, segment: &Segment, is_active: bool, now: SimTime) -> impl Iterator<Item = FileInfo> {
        let file = |extension, len, unflushed| FileInfo {
            name: format!("{:020}.{extension}", segment.base_offset()),
            len,
            unflushed: if segment.is_dirty(now, &self.config) { unflushed } else { 0 },
        };
        let max_index_bytes = self.config.segment_index_bytes;
        let (offsets, times) = (segment.offset_index(), segment.time_index());
        let aborted = segment.transaction_index();
        let required_files = [
            file("log", segment.size(), segment.unflushed(now, &self.config)),
            file("index", offsets.file_len(max_index_bytes, is_active), offsets.unflushed_bytes()),
            file("timeindex", times.file_len(max_index_bytes, is_active), times.unflushed_bytes()),
        ];
        // The transaction index isn't preallocated.
        required_files
            .into_iter()
            .chain(aborted.map(|aborted| file("txnindex", aborted.bytes().len(), aborted.unflushed_bytes())))
    }
}
