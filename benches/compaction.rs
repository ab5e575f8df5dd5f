//! Measures log compaction. The time should be proportional to the log's length.
//!
//! Records are about 100 bytes each, with 100 per batch, and each key appears ten times. The cleaner makes two passes
//! over the whole log and keeps a tenth of it.

use divan::Bencher;
use divan::counter::BytesCount;
use kafka_terrarium::storage::{CleanerParams, Log};
use kafka_terrarium::wire::records::{self, Record};

fn main() {
    divan::main();
}

/// Builds a log of the given size that's entirely dirty.
fn dirty_log(megabytes: usize) -> Log {
    let mut log = Log::new(16 << 20);
    let value = vec![b'v'; 80];
    let keys = megabytes * 1_000;
    // Cycle through all the keys in a scrambled order.
    let mut keys = (0..).map(|n: usize| format!("{:08}", n * 7_919 % keys));
    while log.size() < megabytes * 1_000_000 {
        let record =
            |key: String| Record { key: Some(key.into()), value: Some(value.clone().into()), ..Record::default() };
        let batch = records::build(&keys.by_ref().take(100).map(record).collect::<Vec<_>>());
        log.append_as_leader(&records::check_crc(&batch).expect("it was just built"), &batch, 0);
    }
    log.roll(0);
    log
}

#[divan::bench(args = [1, 10, 100], sample_count = 10, sample_size = 1)]
fn clean(bencher: Bencher, megabytes: usize) {
    let log = dirty_log(megabytes);
    let params = CleanerParams { first_dirty: 0, end: log.log_end_offset(), room: usize::MAX, now_ms: 0 };
    let input = || log.clone();
    bencher.counter(BytesCount::new(log.size())).with_inputs(input).bench_local_values(|mut log| {
        let result = log.clean(&params).expect("the log is readable");
        assert!(result.after.records * 9 < result.before.records);
        log
    });
}
