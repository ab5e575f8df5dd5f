//! Tests the commands that experiments are written with.

use super::run_script;
use kafka_terrarium::base::reports::{Measure, MemberChange, Rebalancing};
use kafka_terrarium::base::{SimDuration, SimTime};
use kafka_terrarium::explore::experiment::measure;
use kafka_terrarium::script::Script;
use kafka_terrarium::session::{Observation, Session};

const ORDERS: &str =
    "cluster --brokers 3 --controllers 3 --racks a,b,c --network datacenter --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 6 --replication-factor 3 --config min.insync.replicas=2
";

#[test]
fn a_count_starts_numbered_consumers_and_restart_group_changes_them_all() {
    let script = format!(
        "{ORDERS}consumer c --count 3 --topic orders --group g --consumer-property client.id=app-{{n}}\nrun 8s"
    );
    let mut session = Session::start(&script, 1).unwrap();
    session.run_lines(u64::MAX);
    assert!(
        session.command("consumer c --count 4 --topic orders").is_err() && session.world().consumer("c-4").is_none()
    );
    assert!(session.command("restart group g --consumer-property session.timeout.ms=10").is_err());
    for line in ["restart group g --work 5ms-9ms", "consumer d --count 2 --topic orders --group g", "run 15s"] {
        session.command(line).unwrap();
    }
    let mut members: Vec<_> =
        session.world().group("g").unwrap().members.iter().map(|it| it.client.to_string()).collect();
    members.sort();
    assert_eq!(members, ["app-1", "app-2", "app-3", "d-1", "d-2"]);
    let application = &session.world().consumer("c-3").unwrap().config().application;
    assert_eq!((application.work.0, application.work_spread.0), (5_000, 4_000));
}

#[test]
fn a_count_starts_no_consumers_if_a_later_name_is_taken() {
    let mut session = Session::start(&format!("{ORDERS}consumer c-2 --topic orders"), 1).unwrap();
    session.run_lines(u64::MAX);
    let error = session.command("consumer c --count 3 --topic orders").unwrap_err();
    assert_eq!(error.message, "client c-2 already exists");
    assert!(session.world().consumer("c-1").is_none());
}

#[test]
fn a_script_without_parameters_leaves_dollar_signs_alone() {
    let script = Script::parse("param a 1\nproducer p --topic t\nsend p value=${a}-${b}").unwrap();
    assert_eq!(&*script.lines[1].text, "send p value=1-${b}");
}

#[test]
#[ignore = "CI tier"]
fn a_roll_that_waits_for_the_isr_never_has_two_brokers_out() {
    let retried = |flag| {
        let runner = run_script(&format!(
            "{ORDERS}producer p --topic orders --rate 20/s --keys uniform:50\nroll brokers --down 5s --gap 0s {flag}\nrun 20s\nexpect under-replicated() = 0 and offline() = 0"
        ));
        let metrics = runner.world().metrics();
        let commands: Vec<&str> = metrics.faults.iter().map(|it| &*it.command).collect();
        assert_eq!(commands, ["stop broker 1", "stop broker 2", "stop broker 3"]);
        assert!(metrics.faults.iter().all(|it| (5..8).contains(&(it.until.unwrap().since(it.at).0 / 1_000_000))));
        metrics.errors.iter().any(|(kind, _)| kind.starts_with("Retried: NOT_ENOUGH_REPLICAS"))
    };
    assert_eq!((retried("--wait-for-isr"), retried("")), (false, true));
}

#[test]
#[ignore = "CI tier"]
fn a_typed_roll_runs_in_the_background_and_survives_a_save() {
    let mut session =
        Session::start(&format!("{ORDERS}consumer c --count 2 --topic orders --group g\nrun 8s"), 1).unwrap();
    session.run_lines(u64::MAX);
    session.command("roll group g --down 2s --gap 5s").unwrap();
    assert!(session.command("roll brokers").unwrap_err().message.contains("another one is in progress"));
    session.command("run 8s").unwrap();
    let mut loaded = Session::from_save(&session.to_save()).unwrap();
    for it in [&mut session, &mut loaded] {
        it.advance_to(SimTime(40_000_000));
    }
    assert_eq!(loaded.world().metrics(), session.world().metrics());
    assert_eq!((loaded.world().metrics().faults.len(), loaded.world().trace_hash()), (2, session.world().trace_hash()));
}

#[test]
fn a_rack_has_its_brokers_and_one_of_the_controllers() {
    run_script(&format!(
        "{ORDERS}power-loss rack b
expect state(broker 2) = dark and state(controller 102) = dark and state(broker 1) = running and state(controller 101) = running
run until under-replicated() = 6 within 30s
start rack b
run until under-replicated() = 0 within 30s
cut rack c
run until under-replicated() = 6 within 30s
heal rack c
run until under-replicated() = 0 within 60s
crash rack d
expect error \"expected one of a, b, c\""
    ));
}

#[test]
#[ignore = "CI tier"]
fn a_third_site_can_have_only_a_member_of_the_quorum() {
    for (setup, third) in [
        ("--brokers 4 --controllers 3 --racks a,b,c\nbroker 3 --rack a\nbroker 4 --rack b", "controller 103"),
        ("--brokers 2 --controllers 3 --racks a,b,c", "controller 103"),
        ("--brokers 2 --zookeeper 3 --racks a,b,c", "zookeeper 3"),
        ("--brokers 2 --controllers 3 --racks a,b\ncontroller 101 --set broker.rack=c", "controller 101"),
    ] {
        run_script(&format!(
            "cluster --network datacenter {setup}
kafka-topics.sh --create --topic orders --replica-assignment 1:2
crash rack a
expect state({third}) != crashed
run until leader(orders-0) = 2 within 60s
crash rack c
expect state({third}) = crashed and state(broker 2) = running"
        ));
    }
    let error = Script::parse("cluster --brokers 2 --controllers 1 --racks a,b,c").unwrap_err();
    assert!(error.message.starts_with("cannot use rack c: it would be empty"), "{error}");
}

#[test]
fn each_cluster_spreads_its_controllers_over_its_own_racks() {
    run_script(
        "cluster --brokers 1 --controllers 3 --racks a
cluster --name B --brokers 1 --controllers 1 --racks b
crash rack b
expect state(controller 111) != running and state(broker 11) != running and state(controller 102) = running",
    );
}

#[test]
fn setting_broker_rack_puts_a_broker_in_that_rack() {
    let runner =
        run_script("cluster --brokers 2 --controllers 1\nbroker 1 --rack a\nbroker 2 --set broker.rack=b\nrun 1s");
    let racks: Vec<_> = runner.world().brokers().map(|(_, server)| server.broker().unwrap().rack()).collect();
    assert_eq!(racks, [Some("a"), Some("b")]);
}

#[test]
#[ignore = "CI tier"]
fn limited_links_delay_writes() {
    let latency = |flags: &str, measure| {
        let limits: String = (1..=3).map(|id| format!("slow link producer p broker {id} {flags}\n")).collect();
        let script = format!(
            "{ORDERS}producer p --topic orders --rate 2/s --value-size 12500\nrun 2s\n{limits}reset metrics\nrun 60s"
        );
        run_script(&script).world().measure(measure) / 1_000
    };
    // 100,000 bits take 100 ms at 1 Mbit/s.
    assert!((100..=112).contains(&latency("--bandwidth 1Mbit", Measure::ProduceP50)));
    // One write in ten loses a packet, and waits for one retransmission timeout.
    assert!(latency("--loss 1%", Measure::ProduceP50) < 10);
    assert!((200..=220).contains(&latency("--loss 1%", Measure::ProduceP99)));
}

#[test]
#[ignore = "CI tier"]
fn the_rebalance_listener_delays_the_next_owner_under_every_protocol() {
    for (rebalancing, seconds) in [(Rebalancing::Eager, 9), (Rebalancing::Cooperative, 6), (Rebalancing::Consumer, 6)] {
        let flags = rebalancing.flags("", [SimDuration::from_secs(45), SimDuration::from_millis(100)]);
        let consumer =
            |name| format!("consumer {name} --topic orders --group g --revoke-cost 1s --assign-cost 1s {flags}");
        let settle = "run 1s\nrun until state(g) = Stable and rebalancing(g) = 0\nrun 10s";
        let cluster = ORDERS.replacen(
            '\n',
            " --set group.consumer.heartbeat.interval.ms=100 --set group.consumer.min.heartbeat.interval.ms=100\n",
            1,
        );
        let runner = run_script(&format!(
            "{cluster}{}\n{settle}\nreset metrics\n{}\n{settle}\nexpect laws hold",
            consumer("a"),
            consumer("b")
        ));
        // The eager member revokes six partitions, and the others revoke three. Then three are assigned.
        assert_eq!(runner.world().measure(Measure::UnownedMax) / 1_000_000, seconds, "{rebalancing:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn the_rebalance_comparison_copies_the_users_group() {
    let runner = run_script(&format!(
        "{ORDERS}consumer shop --count 3 --topic orders --group g --consumer-property session.timeout.ms=9000\nrun 1s"
    ));
    let trial = |change, rebalancing| {
        let mut observation = Observation::of_group(runner.world(), "g", change, rebalancing).unwrap();
        std::iter::repeat_with(|| observation.advance().unwrap()).flatten().next().unwrap()
    };
    let restart = trial(MemberChange::Restarts, Rebalancing::Static);
    let paused: Vec<_> =
        restart.partitions.iter().filter(|it| it.unread.0 > 0).map(|it| &*it.readings[0].consumer).collect();
    assert_eq!((restart.partitions.len(), paused), (6, vec!["shop-1"; 2]));
    assert!((6..=12).contains(&(trial(MemberChange::Dies, Rebalancing::Eager).longest_unread().0 / 1_000_000)));
}

#[test]
#[ignore = "CI tier"]
fn settle_waits_for_a_recovery_and_gives_up_without_failing() {
    let start = format!(
        "{ORDERS}consumer c --count 2 --topic orders --group g\nproducer p --topic orders --rate 5/s --keys uniform:50\nsettle\n"
    );
    run_script(&format!(
        "{start}expect time() < 20s\ncrash consumer c-1\nsettle\nexpect generation(g) = 2 and time() < 80s"
    ));
    let stuck =
        run_script(&format!("{start}run until time() >= 20s\nstop broker 1\nsettle --within 30s\nexpect time() = 50s"));
    assert!(format!("{:?}", stuck.outputs()).contains("didn't settle in time"));
    let mut session = Session::start(ORDERS, 1).unwrap();
    assert!(session.command("settle").unwrap_err().message.contains("in a script"));
}

#[test]
#[ignore = "CI tier"]
fn jitter_spreads_three_seeds_over_its_whole_range() {
    let end = |flags: &str, seed| measure(&format!("{ORDERS}settle {flags}"), seed).unwrap().metrics.end;
    let waits = [1, 2, 3].map(|seed| end("--jitter 30s --jitter 1s", seed).since(end("", seed)).0 / 1_000_000);
    assert_eq!(waits, [18, 7, 25]);
}
