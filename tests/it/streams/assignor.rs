//! Tests how tasks are assigned to instances.

use kafka_terrarium::base::Rng;
use kafka_terrarium::streams::TaskId;
use kafka_terrarium::streams::assignor::{Client, Limits, assign};

fn tasks(subtopology: usize, count: u64) -> Vec<TaskId> {
    (0..count as i32).map(|partition| TaskId { subtopology, partition }).collect()
}

#[test]
fn every_task_has_one_owner_among_the_most_caught_up_instances() {
    let mut rng = Rng::stream(1, "assignor");
    for _ in 0..500 {
        let (stateless, stateful) = (tasks(0, rng.below(6)), tasks(1, rng.below(9)));
        let count = 1 + rng.below(5) as usize;
        let mut client = || Client {
            lags: stateful.iter().map(|task| (*task, [0, 5, 500, 900][rng.below(4) as usize])).collect(),
            ..Client::default()
        };
        let mut clients: Vec<Client> = (0..count).map(|_| client()).collect();
        let limits = Limits { standbys: rng.below(3) as usize, acceptable_lag: 10, warmups: 2 };
        let needs_probing = assign(&mut clients, &stateful, &stateless, limits);
        for task in stateless.iter().chain(&stateful) {
            let owners: Vec<&Client> = clients.iter().filter(|client| client.active.contains(task)).collect();
            assert!(matches!(owners[..], [owner] if !owner.standby.contains(task)), "{task}: {clients:?}");
            let min_lag = clients.iter().filter_map(|client| client.lags.get(task)).min();
            assert!(min_lag.is_none_or(|min_lag| owners[0].lags[task] <= *min_lag.max(&10)), "{task}: {clients:?}");
        }
        let standbys: usize = clients.iter().map(|client| client.standby.len()).sum();
        let configured = stateful.len() * limits.standbys.min(count - 1);
        assert!((configured..=configured + limits.warmups).contains(&standbys), "{clients:?}");
        let loads = || clients.iter().map(|client| client.active.len());
        assert!(needs_probing || loads().max() <= loads().min().map(|least| least + 1), "{clients:?}");
    }
}
