//! The schema registry, and what it stands on: JSON, HTTP and Avro.
//!
//! Avro is compared with Apache Avro's Java library: `Record.java` has written what that does into `avro.jsonl`.

mod avro;
mod clients;
mod http;
mod rest;

use kafka_terrarium::base::Rng;

/// Bytes with a few seeded changes: one is replaced, or a piece is left out or said twice.
fn mutated(bytes: &[u8], rng: &mut Rng) -> Vec<u8> {
    const SIGNS: &[u8] = b"{}[]\",:\\u0189-.eE \r\n%/?|\x00\x01\x7f\x80\xff";
    let mut bytes = bytes.to_vec();
    for _ in 0..=rng.below(3) {
        let from = rng.below(bytes.len() as u64 + 1) as usize;
        let to = (from + rng.below(12) as usize).min(bytes.len());
        let (range, new) = match rng.below(3) {
            0 => (from..to.min(from + 1), vec![SIGNS[rng.below(SIGNS.len() as u64) as usize]]),
            1 => (from..to, Vec::new()),
            _ => (from..from, bytes[from..to].to_vec()),
        };
        bytes.splice(range, new);
    }
    bytes
}

/// The same of a text.
fn mutated_text(text: &str, rng: &mut Rng) -> String {
    String::from_utf8_lossy(&mutated(text.as_bytes(), rng)).into_owned()
}
