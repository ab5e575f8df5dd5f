//! Tests the record formats of MirrorMaker's internal topics, and its offset sync store.

use kafka_terrarium::base::{Rng, TopicPartition};
use kafka_terrarium::mirror::OffsetSyncStore;
use kafka_terrarium::wire::mirror_records::{Checkpoint, Heartbeat, OffsetSync};
use kafka_terrarium::wire::records::Record;

#[test]
fn records_use_kafkas_format_and_corrupt_ones_do_not_panic() {
    let partition = TopicPartition::new("A.t", 2);
    let checkpoint = Checkpoint { group: "g".into(), partition, upstream: 5, downstream: 4, metadata: "m".into() };
    let record = checkpoint.record();
    assert_eq!(record.key.as_deref(), Some(&b"\0\x01g\0\x03A.t\0\0\0\x02"[..]));
    assert_eq!(record.value.as_deref(), Some(&b"\0\0\0\0\0\0\0\0\0\x05\0\0\0\0\0\0\0\x04\0\x01m"[..]));
    assert_eq!(Checkpoint::read(&record), Some(checkpoint));
    let mut rng = Rng::stream(1, "damage");
    for _ in 0..5_000 {
        let mut corrupt = |bytes: &[u8]| {
            let mut bytes = bytes[..=rng.below(bytes.len() as u64) as usize].to_vec();
            let at = rng.below(bytes.len() as u64) as usize;
            bytes[at] = rng.below(256) as u8;
            bytes.into()
        };
        let (key, value) = (record.key.as_deref().map(&mut corrupt), record.value.as_deref().map(&mut corrupt));
        let record = Record { key, value, ..Record::default() };
        let is_long_enough = record.value.as_ref().is_some_and(|value| value.len() >= 10);
        let read = [
            OffsetSync::read(&record).is_some(),
            Checkpoint::read(&record).is_some(),
            Heartbeat::read(&record).is_some(),
        ];
        assert!(is_long_enough || read == [false; 3]);
    }
}

#[test]
fn old_syncs_are_thinned_out_and_a_translation_is_never_ahead() {
    let (tp, mut store) = (TopicPartition::new("t", 0), OffsetSyncStore::default());
    for n in 0..1_000 {
        store.add(OffsetSync { partition: tp.clone(), upstream: 101 * n, downstream: 101 * n });
    }
    let end = 101 * 999;
    for offset in (0..end).step_by(37) {
        let reread = offset - store.translate(&tp, offset).expect("the first sync is kept");
        assert!((0..=101.max(end - offset)).contains(&reread), "{offset}: {reread} again");
    }
}
