//! Measures large Avro schemas and connector configs. The items per second should be about the same at each size,
//! because one slow request blocks the whole gateway.

use divan::Bencher;
use kafka_terrarium::base::SimTime;
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::sim::World;
use kafka_terrarium::wire::avro::Schema;

const SIZES: [usize; 2] = [3_000, 48_000];

fn main() {
    divan::main();
}

fn parse_and_compare(bencher: Bencher, size: usize, text: &str) {
    bencher.counter(size).bench(|| {
        let schema = Schema::parse(text).expect("a valid schema");
        assert!(schema.cannot_read(&schema).is_empty());
    });
}

#[divan::bench(args = SIZES, sample_count = 5)]
fn enum_symbols(bencher: Bencher, size: usize) {
    let symbols: Vec<String> = (0..size).map(|n| format!(r#""s{n}""#)).collect();
    parse_and_compare(bencher, size, &format!(r#"{{"type":"enum","name":"E","symbols":[{}]}}"#, symbols.join(",")));
}

#[divan::bench(args = SIZES, sample_count = 5)]
fn record_fields(bencher: Bencher, size: usize) {
    let fields: Vec<String> = (0..size).map(|n| format!(r#"{{"name":"f{n}","type":"int"}}"#)).collect();
    parse_and_compare(bencher, size, &format!(r#"{{"type":"record","name":"R","fields":[{}]}}"#, fields.join(",")));
}

/// Creates a connector with `size` unknown settings. The time includes starting the cluster and the worker.
#[divan::bench(args = SIZES, sample_count = 5)]
fn connector_settings(bencher: Bencher, size: usize) {
    let settings: Vec<String> = (0..size).map(|n| format!(r#""k{n}":"1""#)).collect();
    let config = format!(r#"{{"connector.class":"FileStreamSink","topics":"t","file":"f",{}}}"#, settings.join(","));
    let text = format!(
        "cluster --brokers 1 --controllers combined\nworker w1\nrun 10s\n\
         curl -s -X PUT -H 'Content-Type: application/json' -d '{config}' localhost:8083/connectors/big/config\n\
         curl -s localhost:8083/connectors\nexpect output matches big\n"
    );
    let script = Script::parse(&text).expect("a valid script");
    bencher.counter(size).bench(|| {
        let mut runner = Runner::in_world(script.clone(), World::new(script.spec.clone(), 1));
        while !runner.is_done() {
            runner.turn(SimTime(u64::MAX));
        }
        assert!(runner.stopped().is_none() && runner.summary().failed == 0);
    });
}
