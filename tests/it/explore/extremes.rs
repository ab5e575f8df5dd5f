//! Extreme values for configs and other user input: numbers at both ends of what Kafka accepts, and strings that are empty,
//! malformed, or too long for the protocol. The cluster may be useless, but it must not panic and its clock must advance.

use kafka_terrarium::base::SimTime;
use kafka_terrarium::cluster::config_defs::{self, ConfigType, Valid};
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::view::{ConfigCatalog, Owner};

/// Enough turns for the whole script. Some values cause retries without any backoff, as in Kafka, and those runs are
/// cut short.
const MAX_TURNS: usize = 10_000;

/// Flags for the cluster, the topic, the producer, and the consumer.
type Flags<'a> = [&'a str; 4];

/// The longest string that Kafka's protocol can carry.
const MAX_STRING_LEN: usize = 32_767;

/// A string of exactly [`MAX_STRING_LEN`] bytes is valid, but a member ID or an error message that's built from it isn't. The last
/// string also exceeds the widest column that `format!` can pad.
fn extreme_strings() -> Vec<String> {
    vec![String::new(), ",:é/,".into(), "x".repeat(MAX_STRING_LEN), "x".repeat(70_000)]
}

fn extreme_values(kind: ConfigType, valid: Valid) -> Vec<String> {
    let largest = match kind {
        ConfigType::Short => i16::MAX.into(),
        ConfigType::Int => i32::MAX.into(),
        ConfigType::Long => i64::MAX,
        ConfigType::Double => 1,
        ConfigType::Boolean => return Vec::new(),
        ConfigType::String | ConfigType::List | ConfigType::Class | ConfigType::Password => return extreme_strings(),
    };
    let numbers = match valid {
        Valid::AtLeast(min) => vec![min, largest],
        Valid::Between(min, max) => vec![min, max],
        _ => vec![-1, 0, largest],
    };
    numbers.iter().map(i64::to_string).collect()
}

/// Runs a cluster with these flags. Returns `false` if they're rejected.
fn try_run_with_flags([cluster, topic, producer, consumer]: Flags<'_>) -> bool {
    let text = format!(
        "cluster --brokers 3 --controllers combined --set offsets.topic.num.partitions=1 \
         --set transaction.state.log.num.partitions=1 {cluster}\n\
         kafka-topics.sh --create --topic t --replication-factor 3 {topic}\n\
         producer p --topic t --rate 5/s --keys uniform:3 {producer}\n\
         consumer c --topic t --group classic {consumer}\n\
         consumer d --topic t --group new --consumer-property group.protocol=consumer\n\
         copier x --from t --to u --group x --transactional-id x\n\
         run 6s\nstop broker 2\nrun 2s\nstart broker 2\nrun 3s\n"
    );
    // If the engine panics, this output identifies the flags.
    println!("{:.100}", format!("{cluster}{topic}{producer}{consumer}"));
    try_run_script(&text)
}

/// Runs a script. Returns `false` if it doesn't parse.
fn try_run_script(text: &str) -> bool {
    let Ok(script) = Script::parse(text) else { return false };
    let mut runner = Runner::new(script, 1);
    let mut halfway = SimTime::ZERO;
    for turn in 0..MAX_TURNS {
        if runner.is_done() {
            return true;
        }
        runner.turn(SimTime(u64::MAX));
        halfway = if turn == MAX_TURNS / 2 { runner.world().now() } else { halfway };
    }
    assert!(runner.world().now() > halfway, "the clock stopped advancing");
    true
}

#[test]
#[ignore = "CI tier"]
fn brokers_run_with_any_value_that_kafka_accepts() {
    let keys = config_defs::broker_configs().iter().filter(|key| config_defs::is_simulated_broker_config(key.name));
    let flags = keys
        .flat_map(|key| extreme_values(key.kind, key.valid).into_iter().map(|it| format!("--set {}={it}", key.name)));
    let accepted = flags.filter(|flag| try_run_with_flags([flag, "", "", ""])).count();
    assert!(accepted > 200, "{accepted}");
}

#[test]
#[ignore = "CI tier"]
fn topics_run_with_any_value_that_kafka_accepts() {
    let keys = config_defs::topic_configs().iter().filter(|key| config_defs::is_simulated_topic_config(key.name));
    let flags = keys.flat_map(|key| {
        extreme_values(key.kind, key.valid).into_iter().map(|it| format!("--config {}={it}", key.name))
    });
    let accepted = flags
        .filter(|flag| try_run_with_flags(["", &format!("{flag} --config cleanup.policy=compact,delete"), "", ""]))
        .count();
    assert!(accepted > 30, "{accepted}");
}

#[test]
#[ignore = "CI tier"]
fn clients_run_with_any_value_that_kafka_accepts() {
    let values = |owner: Owner| {
        // Skip the application's own flags, such as `--topic`.
        ConfigCatalog::of(&owner).configs.into_iter().filter(|config| !config.name.starts_with("--")).flat_map(
            |config| {
                let kind = match config.kind.as_str() {
                    "Int" => ConfigType::Int,
                    "Long" => ConfigType::Long,
                    _ => ConfigType::String,
                };
                extreme_values(kind, Valid::Any).into_iter().map(move |value| format!("{}={value}", config.name))
            },
        )
    };
    let producers = values(Owner::Producer("p".into()))
        .filter(|it| try_run_with_flags(["", "", &format!("--producer-property {it}"), ""]));
    let consumers = values(Owner::Consumer("c".into()))
        .filter(|it| try_run_with_flags(["", "", "", &format!("--consumer-property {it}")]));
    let accepted = (producers.count(), consumers.count());
    assert!(accepted.0 > 20 && accepted.1 > 20, "{accepted:?}");
}

/// Commands with a user-supplied string, written as `{}`, that ends up in a request, a response, or a record.
const COMMANDS: &[&str] = &[
    "producer q --topic {} --rate 1/s",
    "producer q --topic t --producer-property transactional.id={}\nbegin q\nsend q value=v\ncommit q",
    "producer q --topic t --producer-property transactional.id=q\nbegin q\nsend-offsets q {} t-0=1\ncommit q",
    "send p key={} value={} header {}={}",
    "send p value=v topic={}",
    "consumer c --topic {} --group g",
    "consumer c --topic {} --group g --consumer-property group.protocol=consumer",
    "consumer c --assign {}-0 --group g",
    "consumer c --topic t --group {}",
    "consumer c --topic t --group {} --consumer-property group.protocol=consumer",
    "consumer c --include {} --group g --consumer-property group.protocol=consumer",
    "consumer c --topic t --group g --consumer-property group.protocol=consumer --consumer-property group.remote.assignor={}",
    "copier x --from t --to u --group {} --transactional-id x",
    "copier x --from t --to u --group g --transactional-id {}",
    "kafka-topics.sh --create --topic {}",
    "kafka-topics.sh --describe --topic {}",
    "kafka-configs.sh --alter --topic t --add-config {}=1",
    "kafka-configs.sh --alter --topic t --add-config cleanup.policy={}",
    "kafka-configs.sh --alter --user {} --add-config producer_byte_rate=1",
    "kafka-configs.sh --alter --user {} --add-config SCRAM-SHA-256=[password=secret]",
    "kafka-configs.sh --alter --entity-type groups --entity-name {} --add-config consumer.session.timeout.ms=50000",
    "kafka-acls.sh --add --allow-principal User:{} --operation Read --topic {}\nkafka-acls.sh --list",
    "kafka-consumer-groups.sh --describe --group {}",
    "kafka-consumer-groups.sh --reset-offsets --to-earliest --execute --topic t --group {}",
    "kafka-consumer-groups.sh --delete-offsets --group g --topic {}",
    "streams s --from t --to u --property client.rack={}",
    "kafka-transactions.sh describe --transactional-id {}",
    "kafka-console-consumer.sh --topic {} --group g --timeout-ms 2000",
    "kafka-console-consumer.sh --topic t --group {} --timeout-ms 2000",
];

#[test]
#[ignore = "CI tier"]
fn commands_run_with_any_string() {
    for command in COMMANDS {
        let try_run_with = |value: &&String| {
            println!("{command} with {} bytes", value.len());
            try_run_script(&format!(
                "cluster --brokers 1 --controllers combined --set offsets.topic.num.partitions=1 \
                 --set transaction.state.log.num.partitions=1 --set group.initial.rebalance.delay.ms=0 \
                 --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer \
                 --set super.users=User:ANONYMOUS\n\
                 kafka-topics.sh --create --topic t\nproducer p --topic t\nsend p value=v\n{}\nrun 6s\n",
                command.replace("{}", value)
            ))
        };
        assert!(extreme_strings().iter().filter(try_run_with).count() > 0, "{command} never parses");
    }
}

#[test]
fn client_configs_that_are_too_long_for_a_request_are_rejected() {
    let lines = [
        ("client.id", "producer p --topic t --producer-property client.id="),
        ("transactional.id", "producer p --topic t --producer-property transactional.id="),
        ("client.id", "consumer c --topic t --consumer-property client.id="),
        ("client.rack", "consumer c --topic t --consumer-property client.rack="),
        ("group.id", "consumer c --topic t --group "),
    ];
    for (config, line) in lines {
        let parse = |length| Script::parse(&format!("{line}{}\n", "x".repeat(length))).map(drop);
        assert!(parse(MAX_STRING_LEN).is_ok(), "{line}");
        let error = parse(MAX_STRING_LEN + 1).expect_err(line).to_string();
        let expected =
            format!("invalid {config}: the value is 32768 bytes long, but Kafka's protocol allows at most 32767");
        assert!(error.ends_with(&expected), "{error}");
    }
}
