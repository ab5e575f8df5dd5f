//! Reports the source, state, and console of each program for the code lab.

use crate::base::HostId;
use crate::sim::World;
use crate::sim::program::{ConsoleLine, Program, Stream};
use terrarium_model::inspector::{ConsoleEntry, Instance};

fn console_entry((line, number): (&ConsoleLine, u64)) -> ConsoleEntry {
    let stream = match line.stream {
        Stream::Out => "out",
        Stream::Error => "error",
        Stream::System => "system",
    };
    ConsoleEntry { number, at: line.at.0, stream: stream.into(), text: line.text.to_string() }
}

/// Returns every program instance in `world`.
pub fn instances(world: &World) -> Vec<Instance> {
    world.programs().map(|(host, program)| instance(world, host, program)).collect()
}

fn instance(world: &World, host: HostId, program: &Program) -> Instance {
    let (clients, (first, lines)) = (program.clients(), program.console());
    let state = match &clients.consumer {
        _ if !world.is_running(host) => "ended",
        _ if world.is_paused(host) => "paused",
        _ if program.is_stopping() => "stopping",
        Some(consumer) if consumer.is_joining => "joining",
        _ => "running",
    };
    Instance {
        host: host.0,
        name: program.name().into(),
        program: program.program_name().into(),
        source: program.source().to_string(),
        state: state.into(),
        exit_code: program.exit_code(),
        producer_line: clients.producer.as_ref().map(|it| it.line),
        consumer_line: clients.consumer.as_ref().map(|it| it.line),
        console: lines.iter().zip(first..).map(console_entry).collect(),
    }
}
