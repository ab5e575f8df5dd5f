//! Tests interactive console tools, which take typed input while they run.

use kafka_terrarium::base::SimDuration;
use kafka_terrarium::script::{CommandResult, Line, Reply, Runner, Script};
use kafka_terrarium::tools::ToolOutput;

struct Terminal(Runner);

impl Terminal {
    fn new(script: &str) -> Self {
        let mut runner = Runner::new(Script::parse(script).expect("a script"), 1);
        runner.finish();
        Self(runner)
    }

    /// Types a line, then advances the simulation by a few seconds.
    fn type_line(&mut self, line: &str) -> Reply {
        let line = Line::parse(line).expect("a command");
        let reply = self.0.type_line(&line).expect("the command should succeed");
        let until = self.0.world().now() + SimDuration::from_secs(8);
        self.0.advance_to(until);
        reply
    }

    fn final_output(&self, reply: &Reply) -> Option<ToolOutput> {
        let Reply::Waits(origin) = reply else { panic!("a tool runs: {reply:?}") };
        self.0.outputs().iter().find(|output| output.origin == *origin).map(|output| match &output.said {
            CommandResult::Tool(output) => output.clone(),
            other => panic!("expected a tool's output, found {other:?}"),
        })
    }
}

#[test]
fn a_running_consumer_prints_what_is_typed_into_a_producer() {
    let mut terminal = Terminal::new("cluster --brokers 1\nkafka-topics.sh --create --topic chat --partitions 1\n");
    let consumer = terminal.type_line("kafka-console-consumer.sh --topic chat");
    let consumer_host = terminal.0.tool_in_front().expect("the consumer");
    let producer = terminal.type_line("kafka-console-producer.sh --topic chat");
    assert_eq!(terminal.type_line("input it's  # no comment, \"and"), Reply::Done);
    let printed = |terminal: &Terminal| terminal.0.world().tool_printed(consumer_host).expect("a tool").stdout.clone();
    assert_eq!(printed(&terminal), "it's  # no comment, \"and\n");
    assert_eq!((terminal.final_output(&producer), terminal.final_output(&consumer)), (None, None));

    // End of input stops the producer, so Ctrl+C then goes to the consumer.
    terminal.type_line("input");
    terminal.type_line("input --end");
    assert_eq!(terminal.final_output(&producer), Some(ToolOutput::default()));
    assert_eq!(terminal.final_output(&consumer), None);
    terminal.type_line("interrupt");
    let stdout = "it's  # no comment, \"and\n\n".to_owned();
    let stderr = "Processed a total of 2 messages\n".to_owned();
    assert_eq!(terminal.final_output(&consumer), Some(ToolOutput { stdout, stderr, exit: 130 }));
    let error =
        terminal.0.type_line(&Line::parse("input x").expect("a command")).expect_err("no tool is reading input");
    assert_eq!(error.message, "cannot send input: no tool is running");
}

#[test]
fn a_tool_that_waits_for_a_cluster_can_be_interrupted() {
    let mut terminal = Terminal::new("cluster --brokers 1\ncrash broker 1\n");
    let list = terminal.type_line("kafka-topics.sh --list");
    assert_eq!(terminal.final_output(&list), None);
    terminal.type_line("interrupt");
    assert_eq!(terminal.final_output(&list), Some(ToolOutput { exit: 130, ..ToolOutput::default() }));
}

#[test]
fn a_consumer_prints_the_type_of_each_timestamp() {
    for kind in ["CreateTime", "LogAppendTime"] {
        let create =
            format!("kafka-topics.sh --create --topic t --partitions 1 --config message.timestamp.type={kind}");
        let mut terminal = Terminal::new(&format!("cluster --brokers 1\n{create}\n"));
        terminal.type_line("kafka-console-producer.sh --topic t");
        terminal.type_line("input hello");
        terminal.type_line("input --end");
        let consumer = terminal.type_line(
            "kafka-console-consumer.sh --topic t --partition 0 --offset 0 --max-messages 1 \
             --formatter-property print.timestamp=true",
        );
        let stdout = terminal.final_output(&consumer).expect("the consumer has exited").stdout;
        assert!(stdout.starts_with(&format!("{kind}:")) && stdout.ends_with("\thello\n"), "{stdout}");
    }
}

#[test]
fn a_consumer_prints_the_class_of_the_exception_that_poll_throws() {
    let mut terminal = Terminal::new("cluster --brokers 1\nkafka-topics.sh --create --topic chat\n");
    let consumer = terminal.type_line(
        "kafka-console-consumer.sh --topic chat --command-property session.timeout.ms=1000 \
         --command-property heartbeat.interval.ms=100",
    );
    let stderr = terminal.final_output(&consumer).expect("the consumer has exited").stderr;
    assert!(stderr.contains("org.apache.kafka.common.errors.InvalidSessionTimeoutException: "), "{stderr}");
}
