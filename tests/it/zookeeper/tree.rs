//! Tests znodes, watches, zxids, and their wire format.

use crate::zookeeper::*;
use WatchKind::{NodeChildrenChanged, NodeCreated, NodeDataChanged, NodeDeleted};
use kafka_terrarium::wire::zookeeper::ZkOpFailure;

fn single_server() -> (Harness, HostId) {
    let mut bench = Harness::new(1, 1);
    let client = bench.connect_client(&[1]);
    (bench, client)
}

#[test]
fn frames_match_the_real_client_and_server() {
    let (mut bench, c) = single_server();
    let check = |version| Op::Check { path: "/a".into(), version };
    let clear = Op::SetData { path: "/a".into(), data: None, version: -1 };
    for op in [
        exists("/a", true),
        Op::Create { path: "/a".into(), data: Some("x".into()), mode: CreateMode::Persistent },
        get("/a", false),
        Op::Multi(vec![check(0), create_as("/a/n", CreateMode::EphemeralSequential), set("/a", "yz", 0)]),
        Op::Multi(vec![check(1), delete("/b", -1), clear]),
        children("/a", false),
        delete("/a", -1),
    ] {
        bench.call(c, op).ok();
    }
    let Stat { ctime, mtime, .. } = bench.stat("/a").expect("it is there");
    bench.fault(Fault::Stop(c));
    bench.run(secs(1));
    // Only the timestamps, the session ID, and the session password vary between runs.
    let session = bench.zk_client(c).session_id().expect("it had one");
    let real = include_str!("frames.txt")
        .replace("000001a2af50348d", &format!("{ctime:016x}"))
        .replace("000001a2af5034e0", &format!("{mtime:016x}"))
        .replace("010000e635e90000", &format!("{session:016x}"))
        .replace("3db7413f86046d98e31c04e03f879a24", &"0".repeat(32));
    let hex = |message: &ZkMessage| message.frame().iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let actual: Vec<String> = bench.messages(c).iter().map(|(_, message)| hex(message)).collect();
    assert_eq!(actual, real.lines().skip(1).map(|line| &line[2..]).collect::<Vec<_>>());
}

#[test]
fn rejected_writes_and_sessions_use_a_zxid_but_reads_do_not() {
    let (mut bench, c) = single_server();
    // Kafka's first broker starts with these requests.
    bench.call_ok(c, create("/consumers"));
    assert_eq!(bench.call_err(c, create("/brokers/ids")), ZkError::NoNode);
    assert_eq!(bench.call_err(c, get("/brokers", false)), ZkError::NoNode);
    bench.call_ok(c, create("/brokers"));
    assert_eq!(bench.call_err(c, create("/brokers")), ZkError::NodeExists);
    let other = bench.connect_client(&[1]);
    bench.fault(Fault::Stop(other));
    bench.run(secs(1));
    bench.call_ok(c, create("/brokers/ids"));
    let czxids = ["/consumers", "/brokers", "/brokers/ids"].map(|path| bench.stat(path).map(|stat| stat.czxid));
    assert_eq!(czxids, [Some(2), Some(4), Some(8)]);
}

#[test]
fn writes_update_versions_and_can_be_conditional() {
    let (mut bench, c) = single_server();
    bench.call_ok(c, create("/a"));
    bench.call_ok(c, set("/a", "one", 0));
    assert_eq!(bench.call_err(c, set("/a", "two", 0)), ZkError::BadVersion);
    bench.call_ok(c, set("/a", "three", -1));
    bench.call_ok(c, create("/a/b"));
    assert_eq!(bench.call_err(c, delete("/a", 2)), ZkError::NotEmpty);
    assert_eq!(bench.call_err(c, delete("/a/b", 1)), ZkError::BadVersion);
    bench.call_ok(c, delete("/a/b", 0));
    let ZkOpResult::Data(data, stat) = bench.call_ok(c, get("/a", false)) else { panic!("getData returns data") };
    assert_eq!(data.as_deref(), Some("three"));
    assert_eq!((stat.czxid, stat.mzxid, stat.pzxid), (2, 5, 9));
    assert_eq!((stat.version, stat.cversion, stat.num_children, stat.data_length), (2, 2, 0, 5));
    for path in ["", "a", "/a/", "/a/.."] {
        assert!(bench.call(c, create(path)).is_err(), "{path}");
    }
    assert_eq!(bench.call_err(c, delete("/", -1)), ZkError::BadArguments);
}

#[test]
fn a_sequential_znode_counts_all_children_that_its_parent_ever_had() {
    let (mut bench, c) = single_server();
    let next = || create_as("/q/n_", CreateMode::PersistentSequential);
    bench.call_ok(c, create("/q"));
    bench.call_ok(c, create("/q-r"));
    assert_eq!(bench.call_ok(c, next()), ZkOpResult::Created("/q/n_0000000000".into()));
    bench.call_ok(c, create("/q/plain"));
    bench.call_ok(c, create("/q/plain/deep"));
    bench.call_ok(c, delete("/q/n_0000000000", -1));
    assert_eq!(bench.call_ok(c, next()), ZkOpResult::Created("/q/n_0000000002".into()));
    assert!(
        matches!(bench.call_ok(c, children("/q", false)), ZkOpResult::Children(names, _) if names == ["n_0000000002", "plain"])
    );
}

#[test]
fn a_multi_is_all_or_nothing_and_takes_one_zxid() {
    let (mut bench, c) = single_server();
    bench.call_err(c, exists("/a", true));
    let rejected = bench.call(c, Op::Multi(vec![create("/a"), set("/a", "x", 5), create("/b")]));
    assert_eq!(rejected, Err(ZkOpFailure { error: ZkError::BadVersion, at: 1 }));
    assert_eq!((bench.stat("/a"), bench.watch_events(c).len()), (None, 0));
    bench.call_ok(c, Op::Multi(vec![create("/a"), set("/a", "x", 0), create("/b")]));
    let (a, b) = (bench.stat("/a").expect("the znode is created"), bench.stat("/b").expect("the znode is created"));
    assert_eq!((a.czxid, a.mzxid, a.version, b.czxid), (3, 3, 1, 3));
}

#[test]
fn a_watch_fires_once_and_only_for_what_was_read() {
    let (mut bench, writer) = single_server();
    let c = bench.connect_client(&[1]);
    assert_eq!(bench.call_err(c, exists("/a", true)), ZkError::NoNode);
    assert_eq!(bench.call_err(c, get("/b", true)), ZkError::NoNode);
    for op in [create("/a"), create("/b"), set("/a", "unseen", -1), create("/a/child")] {
        bench.call_ok(writer, op);
    }
    bench.call_ok(c, children("/a", true));
    bench.call_ok(writer, set("/a/child", "not watched", -1));
    bench.call_ok(writer, set("/a", "not watched", -1));
    bench.call_ok(c, get("/a", true));
    for op in [set("/a", "1", -1), set("/a", "2", -1), delete("/a/child", -1), create("/a/other")] {
        bench.call_ok(writer, op);
    }
    bench.call_ok(c, get("/b", true));
    bench.call_ok(c, children("/b", true));
    bench.call_ok(writer, delete("/b", -1));
    bench.run(secs(1));
    let expected = [(NodeCreated, "/a"), (NodeDataChanged, "/a"), (NodeChildrenChanged, "/a"), (NodeDeleted, "/b")];
    assert_eq!(bench.watch_events(c), expected);
}

#[test]
fn events_and_responses_stay_in_order_on_a_follower() {
    let mut bench = Harness::with_network(NetworkProfile::TEACHING, 3, 1);
    let c = bench.connect_client(&[1]);
    for op in [exists("/a", true), create("/a"), get("/a", false), set("/a", "x", 0), get("/a", false)] {
        bench.send(c, op);
    }
    bench.run(secs(1));
    let describe = |event: &ClientEvent| match event {
        ClientEvent::Answered(ticket, Ok(ZkOpResult::Data(_, stat))) => format!("{ticket}: v{}", stat.version),
        ClientEvent::Answered(ticket, _) => ticket.to_string(),
        ClientEvent::Watch(event) => format!("{:?}", event.kind),
        other => format!("{other:?}"),
    };
    let events: Vec<String> = bench.events(c).iter().map(describe).collect();
    assert_eq!(events, ["Connected", "1", "NodeCreated", "2", "3: v0", "4", "5: v1"]);
}
