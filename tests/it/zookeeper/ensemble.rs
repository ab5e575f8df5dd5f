//! Tests ZooKeeper elections, majorities, and epochs.

use crate::zookeeper::*;
use Role::{Down, Follower, Leader, Looking};

const EPOCH: i64 = 1 << 32;

#[test]
fn the_highest_id_wins_a_tie_and_leads_in_epoch_1() {
    for (network, seed) in
        [NetworkProfile::DATACENTER, NetworkProfile::TEACHING, NetworkProfile::WAN].into_iter().zip(1..)
    {
        assert_eq!(Harness::with_network(network, 5, seed).roles(), [Follower, Follower, Follower, Follower, Leader]);
        let mut bench = Harness::with_network(network, 3, seed);
        assert_eq!(bench.roles(), [Follower, Follower, Leader]);
        let c = bench.connect_client(&[1]);
        bench.call_ok(c, create("/a"));
        assert_eq!(bench.stat("/a").map(|stat| stat.czxid), Some(EPOCH + 2));
    }
}

#[test]
fn a_leader_crash_disconnects_all_clients_but_keeps_their_sessions() {
    for seed in 0..10 {
        let mut bench = Harness::new(3, seed);
        let clients = [bench.connect_client(&[1]), bench.connect_client(&[1, 2, 3])];
        let sessions = clients.map(|c| bench.zk_client(c).session_id());
        bench.run(secs(1));
        bench.fault(Fault::Crash(zk_host(3)));
        let election = bench.run_until(secs(1), |bench| bench.roles() == [Follower, Leader, Down]);
        assert!((200..600).contains(&election.as_millis()), "{election}");
        bench.run(secs(5));
        for c in clients {
            assert_eq!(bench.events(c), [ClientEvent::Connected, ClientEvent::Disconnected, ClientEvent::Connected]);
        }
        assert_eq!(clients.map(|c| bench.zk_client(c).session_id()), sessions);
        bench.call_ok(clients[0], create("/a"));
        assert_eq!(bench.stat("/a").map(|stat| stat.czxid), Some(2 * EPOCH + 1));
        bench.fault(Fault::Start(zk_host(3)));
        bench.run_until(secs(1), |bench| bench.roles() == [Follower, Leader, Follower]);
        assert_eq!(bench.server(3).tree(), bench.server(2).tree());
    }
}

#[test]
fn the_highest_zxid_beats_the_highest_id() {
    let mut bench = Harness::new(3, 1);
    let c = bench.connect_client(&[3]);
    bench.fault(Fault::Crash(zk_host(2)));
    bench.call_ok(c, create("/a"));
    bench.fault(Fault::PowerLoss(zk_host(3)));
    bench.fault(Fault::PowerLoss(zk_host(1)));
    bench.fault(Fault::Start(zk_host(2)));
    bench.fault(Fault::Start(zk_host(1)));
    bench.run_until(secs(2), |bench| bench.roles() == [Leader, Follower, Down]);
    assert!(bench.server(2).tree().get("/a").is_some());
}

#[test]
fn a_lagging_follower_serves_stale_reads_but_rejects_clients_that_saw_more() {
    let mut bench = Harness::new(3, 1);
    let (reader, writer) = (bench.connect_client(&[1]), bench.start_client(&[1, 2], secs(18)));
    bench.cut(writer, &[zk_host(1)]);
    bench.run_until(secs(12), |bench| bench.zk_client(writer).is_connected());
    bench.fault(Fault::Heal(None));
    bench.run(secs(1));
    bench.cut(zk_host(1), &[zk_host(2), zk_host(3)]);
    bench.call_ok(writer, create("/a"));
    assert_eq!(bench.call_err(reader, get("/a", false)), ZkError::NoNode);
    bench.world.take_trace();
    bench.fault(Fault::Reset(writer, zk_host(2)));
    bench.run_until(secs(4), |bench| bench.zk_client(writer).is_connected());
    let attempts: Vec<bool> = bench.messages(writer).iter().map(|(_, message)| message.is_response()).collect();
    assert_eq!((attempts, bench.server(1).role()), (vec![false, false, true], Follower));
    assert!(bench.messages(zk_host(1)).iter().all(|(_, message)| message.name() != "revalidate"));
}

#[test]
fn a_leader_without_a_majority_commits_nothing_and_loses_its_proposals() {
    let mut bench = Harness::new(3, 1);
    let c = bench.connect_client(&[3]);
    bench.run(secs(1));
    bench.cut(zk_host(3), &[zk_host(1), zk_host(2)]);
    assert_eq!(bench.call_err(c, create("/a")), ZkError::ConnectionLoss);
    bench.run(secs(2));
    assert_eq!(bench.roles(), [Follower, Leader, Looking]);
    bench.fault(Fault::Heal(None));
    bench.run_until(secs(1), |bench| bench.roles() == [Follower, Leader, Follower]);
    assert_eq!((bench.stat("/a"), bench.server(3).last_zxid()), (None, 2 * EPOCH));
}

#[test]
fn without_a_majority_no_client_is_served_and_no_session_expires() {
    let mut bench = Harness::new(3, 1);
    let (dead, alive) = (bench.connect_client(&[3]), bench.connect_client(&[3]));
    bench.call_ok(dead, create_as("/dead", CreateMode::Ephemeral));
    bench.call_ok(alive, create_as("/alive", CreateMode::Ephemeral));
    for host in [zk_host(1), zk_host(2), dead] {
        bench.fault(Fault::Crash(host));
    }
    bench.run_until(secs(1), |bench| !bench.zk_client(alive).is_connected());
    let read = bench.send(alive, get("/dead", false));
    bench.run(secs(300));
    assert_eq!((bench.roles(), bench.reply(alive, read)), (vec![Down, Down, Looking], None));
    bench.fault(Fault::Start(zk_host(1)));
    bench.run_until(secs(1), |bench| bench.server(3).role() == Leader);
    let after_election = bench.run_until(secs(21), |bench| bench.stat("/dead").is_none());
    assert!((18_000..20_010).contains(&after_election.as_millis()), "{after_election}");
    assert!(bench.reply(alive, read).is_some_and(|reply| reply.is_ok()) && bench.stat("/alive").is_some());
}

#[test]
fn an_idle_ensemble_only_pings() {
    for (servers, messages_per_second) in [(1, 0), (3, 4), (5, 8)] {
        let mut bench = Harness::new(servers, 1);
        bench.run(SimDuration::from_millis(500));
        let before = bench.world.message_count();
        bench.run(secs(100));
        assert_eq!(bench.world.message_count() - before, messages_per_second * 100);
    }
}
