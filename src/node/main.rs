//! The gateway as WebAssembly.

fn main() {}
