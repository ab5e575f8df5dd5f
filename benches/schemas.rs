//! Parses and compares large Avro schemas. The items per second should be about the same at each size, because one slow
//! request blocks the whole gateway.

use divan::Bencher;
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
