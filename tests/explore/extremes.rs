//! Every numeric config that changes something, at both ends of what Kafka accepts. The cluster may be useless then, but the
//! program goes on and so does its clock.

use kafka_terrarium::base::SimTime;
use kafka_terrarium::cluster::config_defs::{self, ConfigType, Valid};
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::view::{Catalogue, Owner};

/// Enough for the whole script. With some values everybody asks again without a pause, as in Kafka: those runs are cut short.
const TURNS: usize = 10_000;

/// The flags for the cluster, the topic, the producer and the consumer.
type Flags<'a> = [&'a str; 4];

fn extremes(kind: ConfigType, valid: Valid) -> Vec<i64> {
    let largest = match kind {
        ConfigType::Short => i16::MAX.into(),
        ConfigType::Int => i32::MAX.into(),
        ConfigType::Long => i64::MAX,
        ConfigType::Double => 1,
        _ => return Vec::new(),
    };
    match valid {
        Valid::AtLeast(least) => vec![least, largest],
        Valid::Between(least, most) => vec![least, most],
        _ => vec![-1, 0, largest],
    }
}

/// Runs a cluster with these flags. False if they are refused.
fn runs([cluster, topic, producer, consumer]: Flags<'_>) -> bool {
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
    let Ok(script) = Script::parse(&text) else { return false };
    // The test shows what it printed if the engine panics.
    println!("{cluster}{topic}{producer}{consumer}");
    let mut runner = Runner::new(script, 1);
    let mut halfway = SimTime::ZERO;
    for turn in 0..TURNS {
        if runner.is_done() {
            return true;
        }
        runner.turn(SimTime(u64::MAX));
        halfway = if turn == TURNS / 2 { runner.world().now() } else { halfway };
    }
    assert!(runner.world().now() > halfway, "the clock stands still");
    true
}

#[test]
fn brokers_run_with_any_value_that_kafka_accepts() {
    let keys = config_defs::broker_configs().iter().filter(|key| config_defs::is_built_for_brokers(key.name));
    let flags =
        keys.flat_map(|key| extremes(key.kind, key.valid).into_iter().map(|it| format!("--set {}={it}", key.name)));
    let ran = flags.filter(|flag| runs([flag, "", "", ""])).count();
    assert!(ran > 200, "{ran}");
}

#[test]
fn topics_run_with_any_value_that_kafka_accepts() {
    let keys = config_defs::topic_configs().iter().filter(|key| config_defs::is_built_for_topics(key.name));
    let flags =
        keys.flat_map(|key| extremes(key.kind, key.valid).into_iter().map(|it| format!("--config {}={it}", key.name)));
    let ran =
        flags.filter(|flag| runs(["", &format!("{flag} --config cleanup.policy=compact,delete"), "", ""])).count();
    assert!(ran > 30, "{ran}");
}

#[test]
fn clients_run_with_any_value_that_kafka_accepts() {
    let values = |owner: Owner| {
        Catalogue::of(&owner).configs.into_iter().flat_map(|config| {
            let kind = match config.kind.as_str() {
                "Int" => ConfigType::Int,
                "Long" => ConfigType::Long,
                _ => ConfigType::String,
            };
            extremes(kind, Valid::Any).into_iter().map(move |value| format!("{}={value}", config.name))
        })
    };
    let producers =
        values(Owner::Producer("p".into())).filter(|it| runs(["", "", &format!("--producer-property {it}"), ""]));
    let consumers =
        values(Owner::Consumer("c".into())).filter(|it| runs(["", "", "", &format!("--consumer-property {it}")]));
    let ran = (producers.count(), consumers.count());
    assert!(ran.0 > 20 && ran.1 > 20, "{ran:?}");
}
