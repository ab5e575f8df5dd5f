//! Injects random faults while clients write. All servers must agree on one history that contains every acknowledged
//! write.

use crate::zookeeper::*;
use kafka_terrarium::base::Rng;
use std::collections::BTreeMap;

fn random_fault(rng: &mut Rng, servers: u16, clients: &[HostId]) -> Fault {
    let (host, other) = (HostId(rng.below(servers.into()) as u32), HostId(rng.below(servers.into()) as u32));
    let client = clients[rng.below(clients.len() as u64) as usize];
    match rng.below(14) {
        0 => Fault::Crash(host),
        1 => Fault::PowerLoss(host),
        2 => Fault::Restart(host),
        3 => Fault::Pause(host),
        4 | 5 => Fault::Resume(host),
        6 => Fault::Start(host),
        7 => Fault::StartAll,
        8 | 9 => Fault::Cut { from: host, to: other, one_way: rng.below(2) == 0 },
        10 => Fault::Cut { from: client, to: host, one_way: rng.below(2) == 0 },
        11 => Fault::Reset(host, if rng.below(2) == 0 { other } else { client }),
        12 => Fault::SlowLink { from: host, to: other, latency: SimDuration::from_millis(rng.below(1_500)) },
        _ => Fault::Heal(None),
    }
}

/// Runs clients that write during faults, then heals everything. Returns the clients.
fn run_with_random_faults(bench: &mut Harness, servers: u16, rng: &mut Rng) -> Vec<HostId> {
    let server_ids: Vec<u32> = (1..=servers.into()).collect();
    let mut clients: Vec<HostId> = (0..3).map(|_| bench.connect_client(&server_ids)).collect();
    let mut live_clients = clients.clone();
    for step in 0..80 {
        for client in &mut live_clients {
            if bench.events(*client).last() == Some(&ClientEvent::Expired) {
                *client = bench.start_client(&server_ids, secs(18));
                clients.push(*client);
            }
            bench.send(*client, create(&format!("/{}-{step:02}", client.0)));
            bench.send(*client, exists("/", false));
        }
        // Keep this short, so that faults often hit writes in flight.
        bench.run(SimDuration::from_millis(rng.below(120)));
        // Some faults are invalid, such as crashing a server that is already down.
        bench.world.apply("a fault", &Command::Fault(random_fault(rng, servers, &live_clients))).ok();
        let max_ms = [100, 1_000, 12_000][rng.below(3) as usize];
        bench.run(SimDuration::from_millis(rng.below(max_ms)));
    }
    bench.fault(Fault::Heal(None));
    bench.fault(Fault::StartAll);
    for host in server_ids.into_iter().map(zk_host) {
        if bench.world.is_paused(host) {
            bench.fault(Fault::Resume(host));
        }
    }
    clients
}

/// Checks a client's responses against the tree. Returns the number of acknowledged writes.
fn check_client(bench: &Harness, client: HostId) -> usize {
    let (mut acknowledged, mut last_zxid, seed) = (0, 0, bench.world.seed());
    for event in bench.events(client) {
        match event {
            ClientEvent::Answered(_, Ok(ZkOpResult::Created(path))) => {
                let zxid = bench.stat(&path).unwrap_or_else(|| panic!("seed {seed}: {path} is lost")).czxid;
                assert!(zxid > last_zxid, "seed {seed}: {path} comes before what its client had seen");
                acknowledged += 1;
                last_zxid = zxid;
            }
            ClientEvent::Answered(_, Ok(ZkOpResult::Stat(root))) => {
                assert!(root.pzxid >= last_zxid, "seed {seed}: a client has gone back in time");
                last_zxid = root.pzxid;
            }
            ClientEvent::Answered(_, Err(failure)) => assert_eq!(failure.error, ZkError::ConnectionLoss, "seed {seed}"),
            _ => {}
        }
    }
    // Writes that got no response must also stay in order.
    let client_znodes =
        bench.server(1).tree().znodes().filter(|(path, _)| path.starts_with(&format!("/{}-", client.0)));
    assert!(client_znodes.map(|(_, znode)| znode.stat.czxid).is_sorted(), "seed {seed}");
    acknowledged
}

#[test]
fn all_servers_converge_on_a_tree_with_every_acknowledged_write() {
    let (mut acknowledged, mut epochs) = (0, 0);
    for seed in 0..150 {
        let servers = [3, 5, 3, 5, 1][seed as usize % 5];
        let network = [NetworkProfile::TEACHING, NetworkProfile::DATACENTER, NetworkProfile::WAN][seed as usize % 3];
        let mut bench = Harness::with_network(network, servers, seed);
        let clients = run_with_random_faults(&mut bench, servers, &mut Rng::stream(seed, "storm"));
        bench.run(secs(45));
        assert!(bench.world.is_up(), "seed {seed}: {:?}", bench.roles());
        bench.run(secs(45));
        let tree = bench.server(1).tree();
        assert!(bench.world.zookeeper_servers().all(|(_, server)| server.tree() == tree), "seed {seed}");
        acknowledged += clients.iter().map(|client| check_client(&bench, *client)).sum::<usize>();
        epochs += bench.server(1).epoch();

        let (mut reported, mut elected) = (BTreeMap::new(), Vec::new());
        for fact in bench.facts() {
            match fact {
                ZooKeeperFact::Written { zxid, created, .. } => {
                    assert_eq!(reported.insert(created[0].clone(), zxid), None)
                }
                ZooKeeperFact::Elected { epoch: epoch @ 1.., .. } => {
                    assert!(!elected.contains(&epoch), "seed {seed}: two leaders in epoch {epoch}");
                    elected.push(epoch);
                }
                _ => {}
            }
        }
        let created = tree.znodes().filter(|(_, znode)| znode.stat.czxid > 0);
        assert_eq!(reported, created.map(|(path, znode)| (path.to_owned(), znode.stat.czxid)).collect(), "seed {seed}");
    }
    assert!(acknowledged > 10_000 && epochs > 600, "too little happened: {acknowledged} writes, {epochs} epochs");
}
