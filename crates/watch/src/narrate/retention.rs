//! Sentences for records deleted by retention or by DeleteRecords.

use crate::machine::{Fact, LogStartMove, SegmentDeletion};
use terrarium_model::inspector::deletion_reason;
use terrarium_model::inspector::oldest_segments_text;
use terrarium_model::timeline::Weight;

/// Describes a deletion on a partition's leader. Its followers do the same at about the same time.
pub(crate) fn retention_text(fact: &Fact) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::SegmentsDeleted { partition, segments, cause, .. } => {
            let weight = if *cause == SegmentDeletion::LogStart { Weight::Routine } else { Weight::Notable };
            (
                weight,
                format!(
                    "{partition} dropped its {} because {}.",
                    oldest_segments_text(*segments),
                    deletion_reason(*segments, *cause)
                ),
            )
        }
        Fact::LogStartMoved { partition, to, cause: LogStartMove::DeleteRecords, .. } => (
            Weight::Notable,
            format!("{partition} now starts at offset {to} because its older records were deleted manually."),
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::TopicPartition;

    #[test]
    fn deletions_name_the_setting_that_caused_them() {
        let partition = TopicPartition::new("orders", 0);
        let sentence = |segments, cause| {
            let partition = partition.clone();
            let deleted = Fact::SegmentsDeleted { partition, segments, bytes: 900, from: 4, to: 10, cause };
            retention_text(&deleted).expect("the fact has a sentence").1
        };
        assert_eq!(
            sentence(1, SegmentDeletion::RetentionMs(1_000)),
            "orders-0 dropped its oldest segment because all its records are older than retention.ms (1 s)."
        );
        assert_eq!(
            sentence(3, SegmentDeletion::RetentionBytes(5_000)),
            "orders-0 dropped its 3 oldest segments because the log is larger than retention.bytes (5000 bytes)."
        );
        assert_eq!(
            sentence(2, SegmentDeletion::LogStart),
            "orders-0 dropped its 2 oldest segments because they are below the log start offset."
        );
    }
}
