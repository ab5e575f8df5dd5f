//! Programs as the code lab shows them: their source, their state and their console.

use crate::base::HostId;
use crate::sim::World;
use crate::sim::program::{ConsoleLine, Program, Stream};
use serde::{Deserialize, Serialize};

/// One instance of a program. The lab's panel gets it as a JavaScript object (`lab/panel/page.ts`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Instance {
    /// Its number as a host.
    pub host: u32,
    /// Its name.
    pub name: String,
    /// The name of the program that it is an instance of.
    pub program: String,
    /// The source that it was given last.
    pub source: String,
    /// `running`, `joining` (its consumer waits for its group), `stopping`, `paused` or `ended`.
    pub state: String,
    /// Its exit code, once it has ended.
    pub exit_code: Option<u8>,
    /// The line that made its producer.
    pub producer_line: Option<u32>,
    /// The line that made its consumer.
    pub consumer_line: Option<u32>,
    /// The last lines of its console.
    pub console: Vec<ConsoleEntry>,
}

/// A line of a console.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsoleEntry {
    /// How many lines came before it.
    pub number: u64,
    /// When it was written, in microseconds of the world.
    pub at: u64,
    /// `out`, `error` or `system`.
    pub stream: String,
    /// The text.
    pub text: String,
}

impl Instance {
    /// Every instance of a program in a world.
    pub fn all(world: &World) -> Vec<Self> {
        world.programs().map(|(host, program)| Self::of(world, host, program)).collect()
    }

    fn of(world: &World, host: HostId, program: &Program) -> Self {
        let (clients, (first, lines)) = (program.clients(), program.console());
        let state = match &clients.consumer {
            _ if !world.is_running(host) => "ended",
            _ if world.is_paused(host) => "paused",
            _ if program.is_stopping() => "stopping",
            Some(consumer) if consumer.is_joining => "joining",
            _ => "running",
        };
        Self {
            host: host.0,
            name: program.name().into(),
            program: program.of().into(),
            source: program.source().to_string(),
            state: state.into(),
            exit_code: program.exit_code(),
            producer_line: clients.producer.as_ref().map(|it| it.line),
            consumer_line: clients.consumer.as_ref().map(|it| it.line),
            console: lines.iter().zip(first..).map(entry).collect(),
        }
    }
}

fn entry((line, number): (&ConsoleLine, u64)) -> ConsoleEntry {
    let stream = match line.stream {
        Stream::Out => "out",
        Stream::Error => "error",
        Stream::System => "system",
    };
    ConsoleEntry { number, at: line.at.0, stream: stream.into(), text: line.text.to_string() }
}
