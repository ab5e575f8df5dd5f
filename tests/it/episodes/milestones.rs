//! Tests that a stall's milestones are the decisions and the messages that ended its waits.

use terrarium_base::reports::{Milestone, Transit};
use terrarium_sim::script::Script;
use terrarium_sim::sim::{TraceEvent, TraceKind, World, episodes};
use terrarium_watch::api_label;

const SETUP: &str = "kafka-topics.sh --create --topic t --replica-assignment 2:1:3
producer p --topic t --rate 20/s
consumer c1 --topic t --group g
run 8s
consumer c2 --topic t --group g
run 8s";

const KRAFT: &str = "cluster --brokers 3 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1";

/// Returns the milestones of a client's longest stall, after checking their messages against the trace.
fn milestones(script: &str, client: &str) -> Vec<String> {
    let mut runner = Script::parse(script).unwrap().into_runner(1);
    runner.finish();
    let (trace, world) = (runner.world_mut().take_trace(), runner.world());

    let report = episodes(world);
    let stalls = report.episodes.iter().flat_map(|episode| &episode.stalls).filter(|stall| stall.client == client);
    let stall = stalls.max_by_key(|stall| stall.length(report.time)).unwrap();
    stall.milestones.iter().map(|milestone| describe(milestone, &trace, world)).collect()
}

fn describe(milestone: &Milestone, trace: &[TraceEvent], world: &World) -> String {
    let text = format!("{}: {}", world.host_name(milestone.host), milestone.text);
    let Some(exchange) = milestone.exchange else { return text };

    let packet = |transit: Transit| {
        let event = trace.iter().find(|event| event.id == transit.id).unwrap();
        let TraceKind::Sent { packet, .. } = &event.kind else { panic!("{event:?} isn't a message") };
        let arrival = trace.iter().find(|it| matches!(it.kind, TraceKind::Received { sent } if sent == event.id));
        assert_eq!((event.at, packet.api), (transit.sent_at, exchange.api));
        assert!(transit.arrived_at.is_none_or(|at| Some(at) == arrival.map(|it| it.at)), "{text}");
        packet
    };
    let request = packet(exchange.request);
    assert_eq!((request.from, request.to), (exchange.client, exchange.server));
    if let Some(response) = exchange.response.map(packet) {
        assert_eq!((response.conn, response.correlation_id), (request.conn, request.correlation_id));
    }
    format!("{text} ({})", api_label(exchange.api).unwrap())
}

#[test]
fn a_failover_runs_from_the_last_heartbeat_to_the_acknowledgment() {
    assert_eq!(
        milestones(&format!("{KRAFT}\n{SETUP}\ncrash broker 2\nrun 12s"), "p"),
        [
            "broker 2: Last contact (BrokerHeartbeat)",
            "controller 101: Elects broker 1",
            "controller 101: Fences broker 2",
            "broker 1: Becomes the leader (Fetch)",
            "producer p: Finds the new leader (Metadata)",
            "producer p: Writes again (Produce)",
        ]
    );
}

#[test]
fn a_rebalance_runs_from_the_dead_members_last_request_to_the_first_fetch() {
    assert_eq!(
        milestones(&format!("{KRAFT}\n{SETUP}\ncrash consumer c1\nrun 50s"), "g"),
        [
            "consumer c1: Last contact (Heartbeat)",
            "broker 2: Removes `c1`",
            "consumer c2: Learns of the rebalance (Heartbeat)",
            "consumer c2: Joins the group (JoinGroup)",
            "consumer c2: Gets the partition (SyncGroup)",
            "consumer c2: Reads again (Fetch)",
        ]
    );
}

#[test]
fn a_timeout_starts_with_the_request_that_got_no_response() {
    let milestones = milestones(&format!("{KRAFT}\n{SETUP}\npower-loss broker 2\nrun 35s"), "p");
    assert_eq!(milestones[1], "producer p: Sends a request that gets no response (Produce)", "{milestones:#?}");
}

#[test]
fn a_lagging_follower_has_a_last_fetch() {
    let milestones = milestones(&format!("{KRAFT}\n{SETUP}\ncut broker 2 broker 3\nrun 50s"), "p");
    assert_eq!(milestones[..2], ["broker 3: Last fetch (Fetch)", "controller 101: Sets the ISR to [2, 1]"]);
}

#[test]
fn zookeeper_mode_has_pings_and_pushed_metadata() {
    let cluster = KRAFT.replace("--controllers", "--zookeeper");
    let milestones = milestones(&format!("{cluster}\n{SETUP}\ncrash broker 2\nrun 25s"), "p");
    assert_eq!(milestones[0], "broker 2: Last contact (ping)", "{milestones:#?}");
    assert!(milestones.contains(&"broker 1: Becomes the leader (LeaderAndIsr)".into()), "{milestones:#?}");
}
