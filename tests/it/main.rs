//! The tests that need a whole world or the `terrarium` program. They share one binary, so the engine is linked only once.

mod annotations;
mod apis;
mod branches;
mod cli;
mod command_line;
mod config;
mod connect;
mod controls;
mod detours;
mod episodes;
mod errors;
mod experiments;
mod explore;
mod failover;
mod gateway;
mod golden;
mod guarantees;
mod incidents;
mod lab;
mod limits;
mod logs;
mod manual;
mod mirror;
mod open_tasks;
mod pictures;
mod promises;
mod recordings;
mod registry;
mod released;
mod request_faults;
mod sandbox;
mod script;
mod session;
mod streams;
mod tools;
mod tutorials;
mod what_ifs;
mod world;
mod zookeeper;
mod zookeeper_view;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
