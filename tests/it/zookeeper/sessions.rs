//! Tests ZooKeeper sessions: what keeps them alive, what ends them, and what's deleted with them.

use crate::zookeeper::*;

fn client_with_ephemeral(bench: &mut Harness, servers: &[u32]) -> HostId {
    let client = bench.connect_client(servers);
    bench.call_ok(client, create_as("/e", CreateMode::Ephemeral));
    client
}

#[test]
fn a_server_grants_a_timeout_of_2_to_20_ticks() {
    let mut bench = Harness::new(1, 1);
    for seconds in [1, 18, 100] {
        bench.start_client(&[1], secs(seconds));
        bench.run(secs(1));
    }
    let granted: Vec<SimDuration> = bench.server(1).sessions().iter().map(|session| session.timeout).collect();
    assert_eq!(granted, [secs(4), secs(18), secs(40)]);
}

#[test]
fn an_idle_client_pings_at_a_third_of_the_timeout_and_fails_over_at_two_thirds() {
    let mut bench = Harness::new(3, 1);
    let c = client_with_ephemeral(&mut bench, &[1, 2]);
    bench.run(secs(61));
    let pings = bench.messages(c).into_iter().filter(|(_, message)| message.is_ping() && !message.is_response());
    let pings: Vec<SimTime> = pings.map(|(at, _)| at).collect();
    assert_eq!(pings.len(), 10);
    assert!(pings.windows(2).all(|pair| pair[1].since(pair[0]) == secs(6)));

    bench.call_ok(c, get("/e", false));
    let session = bench.zk_client(c).session_id().expect("it has one");
    let first = if bench.server(1).connection_of(session).is_some() { 1 } else { 2 };
    bench.cut(c, &[zk_host(first)]);
    assert_eq!(bench.run_until(secs(20), |bench| !bench.zk_client(c).is_connected()), secs(12));
    bench.run(secs(60));
    assert!(bench.server(3 - first).connection_of(session).is_some());
    assert_eq!(bench.stat("/e").map(|stat| stat.ephemeral_owner), Some(session));
}

#[test]
fn a_dead_clients_session_expires_on_the_tick_after_its_timeout() {
    let mut after_kill = Vec::new();
    for seed in 0..60 {
        let mut bench = Harness::new(1, seed);
        let c = client_with_ephemeral(&mut bench, &[1]);
        bench.run(SimDuration::from_millis(seed * 100));
        bench.fault(Fault::Crash(c));
        after_kill.push(bench.run_until(secs(21), |bench| bench.stat("/e").is_none()).as_millis());
        let Some(ZooKeeperFact::SessionExpired { session, silent, deleted, .. }) = bench.facts().pop() else {
            panic!("the session expires")
        };
        assert!(silent > secs(18) && silent <= secs(20), "{silent}");
        assert_eq!((session.client.as_deref(), deleted), (Some("worker c1"), vec!["/e".to_owned()]));
    }
    after_kill.sort_unstable();
    assert!((12_000..13_500).contains(&after_kill[0]) && (18_500..=20_000).contains(&after_kill[59]), "{after_kill:?}");
}

#[test]
fn a_session_survives_a_disconnect_but_ends_immediately_on_close() {
    let mut bench = Harness::new(1, 1);
    let c = client_with_ephemeral(&mut bench, &[1]);
    let ticket = bench.send(c, create("/lost"));
    bench.fault(Fault::Reset(c, zk_host(1)));
    bench.run(secs(60));
    let lost = ClientEvent::Answered(ticket, Err(ZkError::ConnectionLoss.into()));
    assert_eq!(bench.events(c)[2..], [lost, ClientEvent::Disconnected, ClientEvent::Connected]);
    bench.fault(Fault::Stop(c));
    bench.run_until(SimDuration::from_millis(2), |bench| bench.events(c).last() == Some(&ClientEvent::Closed));
    assert_eq!((bench.stat("/e"), bench.server(1).sessions().len()), (None, 0));
}

#[test]
fn a_client_without_a_server_closes_immediately() {
    let mut bench = Harness::new(1, 1);
    let c = bench.connect_client(&[1]);
    bench.fault(Fault::Crash(zk_host(1)));
    bench.run(secs(3));
    bench.fault(Fault::Stop(c));
    bench.run_until(SimDuration::ZERO, |bench| bench.events(c).last() == Some(&ClientEvent::Closed));
}

#[test]
fn an_ephemeral_znode_belongs_to_the_session_and_has_no_children() {
    let mut bench = Harness::new(1, 1);
    let c = client_with_ephemeral(&mut bench, &[1]);
    assert_eq!(bench.call_err(c, create("/e/child")), ZkError::NoChildrenForEphemerals);
    bench.fault(Fault::Crash(c));
    let new_client = bench.connect_client(&[1]);
    assert_eq!(bench.call_err(new_client, create_as("/e", CreateMode::Ephemeral)), ZkError::NodeExists);
    bench.run(secs(20));
    bench.call_ok(new_client, create_as("/e", CreateMode::Ephemeral));
}

#[test]
fn a_client_learns_of_its_expiry_only_from_a_server() {
    let mut bench = Harness::new(3, 1);
    let c = client_with_ephemeral(&mut bench, &[1, 2, 3]);
    bench.cut(c, &[zk_host(1), zk_host(2), zk_host(3)]);
    bench.run(secs(100));
    assert_eq!((bench.stat("/e"), bench.events(c).pop()), (None, Some(ClientEvent::Disconnected)));
    bench.fault(Fault::Heal(None));
    bench.run_until(secs(3), |bench| bench.events(c).last() == Some(&ClientEvent::Expired));
    assert_eq!(bench.zk_client(c).next_deadline(), None);
}

#[test]
fn a_reconnecting_client_restores_its_watches_and_gets_missed_events() {
    let mut bench = Harness::new(3, 1);
    let (c, writer) = (bench.connect_client(&[1, 2]), bench.connect_client(&[3]));
    for path in ["/changed", "/deleted", "/parent", "/same"] {
        bench.call_ok(c, create(path));
    }
    for op in [get("/changed", true), get("/deleted", true), get("/same", true), children("/parent", true)] {
        bench.call_ok(c, op);
    }
    bench.call_err(c, exists("/new", true));
    let session = bench.zk_client(c).session_id().expect("it has one");
    bench.fault(Fault::Crash(zk_host(if bench.server(1).connection_of(session).is_some() { 1 } else { 2 })));
    bench.call_ok(
        writer,
        Op::Multi(vec![set("/changed", "x", 0), delete("/deleted", 0), create("/new"), create("/parent/a")]),
    );
    bench.run(secs(3));
    bench.call_ok(writer, set("/same", "x", 0));
    bench.run(secs(1));
    use WatchKind::{NodeChildrenChanged, NodeCreated, NodeDataChanged, NodeDeleted};
    let missed = [(NodeDataChanged, "/changed"), (NodeDeleted, "/deleted"), (NodeCreated, "/new")];
    assert_eq!(
        bench.watch_events(c),
        [&missed[..], &[(NodeChildrenChanged, "/parent"), (NodeDataChanged, "/same")]].concat()
    );
    assert_eq!(bench.zk_client(c).session_id(), Some(session));
}
