//! The producer and the consumer against scripted brokers.

mod client_lab;
mod consumer;
mod producer;
