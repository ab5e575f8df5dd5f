//! Tests the schema registry and its building blocks: JSON, HTTP, and Avro.
//!
//! Avro is compared with Apache Avro's Java library, whose results `Record.java` recorded in `avro.jsonl`.

mod avro;
mod clients;
mod http;
mod rest;

use kafka_terrarium::base::Rng;

/// Applies a few seeded mutations, each of which replaces a byte, or deletes or duplicates a range.
fn mutated(bytes: &[u8], rng: &mut Rng) -> Vec<u8> {
    const SPECIAL_BYTES: &[u8] = b"{}[]\",:\\u0189-.eE \r\n%/?|\x00\x01\x7f\x80\xff";
    let mut bytes = bytes.to_vec();
    for _ in 0..=rng.below(3) {
        let from = rng.below(bytes.len() as u64 + 1) as usize;
        let to = (from + rng.below(12) as usize).min(bytes.len());
        let (range, new) = match rng.below(3) {
            0 => (from..to.min(from + 1), vec![SPECIAL_BYTES[rng.below(SPECIAL_BYTES.len() as u64) as usize]]),
            1 => (from..to, Vec::new()),
            _ => (from..from, bytes[from..to].to_vec()),
        };
        bytes.splice(range, new);
    }
    bytes
}

/// Like `mutated`, but for text.
fn mutated_text(text: &str, rng: &mut Rng) -> String {
    String::from_utf8_lossy(&mutated(text.as_bytes(), rng)).into_owned()
}
