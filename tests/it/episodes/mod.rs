//! Tests episodes: the answers to known questions, the `why` command, and the swarm that checks explanations by replay.

mod answers;
mod background;
mod harms;
mod milestones;
mod swarm;
pub(crate) mod views;

use crate::cli::terrarium;
use serde_json::{Value, json};
use swarm::{Mutant, Rule, Tally};
use terrarium_base::SimTime;
use terrarium_base::reports::Stall;
use terrarium_sim::script::Script;
use terrarium_sim::sim::episodes;

const LEADER_CRASH: &str = "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 2:1:3
producer p --topic t --rate 20/s
at 10s crash leader(t-0)
run until time() >= 25s
";

#[test]
fn the_json_has_each_stall_and_its_waits() {
    let report: Value = serde_json::from_str(&terrarium(&["why", "-", "--json"], LEADER_CRASH).out).unwrap();
    let [episode] = &report["episodes"].as_array().unwrap()[..] else { panic!("{report}") };
    assert_eq!(episode["causes"], json!([{"command": "crash leader(t-0)", "at_us": 10_000_000}]));
    assert_eq!(
        (&episode["lost"], &episode["duplicates"], &report["time_us"]),
        (&json!(0), &json!(0), &json!(25_000_000))
    );

    let stall = &episode["stalls"][0];
    assert_eq!(
        [&stall["kind"], &stall["client"], &stall["partitions"]],
        [&json!("writes"), &json!("p"), &json!(["t-0"])]
    );
    let waits = stall["waits"].as_array().unwrap();
    assert_eq!(
        (&waits[0]["start_us"], &waits[0]["setting"]),
        (&json!(10_000_000), &json!("broker.session.timeout.ms"))
    );
    assert_eq!(waits.last().unwrap()["end_us"], stall["end_us"]);
    assert!((17_000_000..21_000_000).contains(&stall["end_us"].as_u64().unwrap()), "{stall}");
}

#[test]
fn an_unfinished_stall_says_what_would_end_it() {
    let report: Value =
        serde_json::from_str(&terrarium(&["why", "-", "--until", "12s", "--json"], LEADER_CRASH).out).unwrap();
    let stall = &report["episodes"][0]["stalls"][0];
    assert_eq!((&stall["end_us"], &stall["waits"][0]["end_us"]), (&Value::Null, &Value::Null));

    let text = terrarium(&["why", "-", "--until", "12s"], LEADER_CRASH).out;
    assert!(
        text.starts_with("p can't write. The wait has lasted 2.0 s so far.") && text.contains("This wait ends in"),
        "{text}"
    );
}

#[test]
fn stalls_last_through_an_outage_of_the_whole_cluster() {
    for (cluster, stop, wait) in [
        ("--brokers 1 --controllers combined", "crash broker 1", "The controller quorum had no majority"),
        ("--brokers 1 --controllers 1", "stop broker 1\nrun 1s\nstop controller 101", "no other broker could lead"),
        ("--brokers 2 --zookeeper 1", "power-loss broker 1\npower-loss broker 2", "No broker was running"),
    ] {
        let script = format!(
            "cluster {cluster}\nkafka-topics.sh --create --topic t\nconsumer c --topic t --group g
            producer p --topic t --rate 20/s\nrun until time() >= 20s\n{stop}\nrun 30s\nstart all\nrun 60s"
        );
        let mut runner = Script::parse(&script).unwrap().into_runner(1);
        runner.finish();
        let report = episodes(runner.world());

        let text = terrarium_sim::script::why_text(&report);
        assert!(text.contains(wait) && !text.contains("didn't exist") && !text.contains("Unexplained"), "{text}");
        for client in ["p", "g"] {
            let mut stalls = report.episodes.iter().flat_map(|episode| &episode.stalls);
            let spans_outage = |it: &Stall| it.start < SimTime(21_000_000) && it.end > Some(SimTime(50_000_000));
            assert!(stalls.any(|it| it.client == client && spans_outage(it)), "{client}: {text}");
        }
    }
}

#[test]
fn a_script_prints_the_same_text_as_the_command() {
    let text = terrarium(&["why", "-"], LEADER_CRASH).out;
    assert!(
        text.contains("The controller waited for broker 2's heartbeat. broker.session.timeout.ms is 9000"),
        "{text}"
    );
    assert!(terrarium(&["run", "-"], &format!("{LEADER_CRASH}why")).out.contains(&text));
    assert_eq!(terrarium(&["why", "-"], "cluster --brokers 1").out, "Nothing has gone wrong yet.\n");
    assert_eq!(terrarium(&["why", "-"], "crsh broker 1").status, 2);
}

#[test]
fn the_numbers_do_not_depend_on_how_the_run_was_played() {
    let [stepped, direct] = [37_000, u64::MAX / 2].map(|step| {
        let mut runner = Script::parse(LEADER_CRASH).unwrap().into_runner(1);
        let mut time = 0;
        while time < 25_000_000 {
            time = (time + step).min(25_000_000);
            runner.advance_to(SimTime(time));

            // Seeking continues from a snapshot.
            runner = runner.clone();
            episodes(runner.world());
        }
        episodes(runner.world())
    });
    assert_eq!((stepped.episodes.len(), &stepped), (1, &direct));
}

#[test]
fn old_episodes_are_dropped_visibly() {
    let faults = "pause broker 1\nresume broker 1\nrun 1ms\n".repeat(2_100);
    let mut runner = Script::parse(&format!("cluster --brokers 1 --controllers 1\n{faults}")).unwrap().into_runner(1);
    runner.finish();
    let report = episodes(runner.world());
    assert_eq!(report.episodes.len(), 2_000);
    assert!(report.dropped_before.is_some_and(|time| time < report.episodes[0].start));
    assert!(terrarium_sim::script::why_text(&report).starts_with("To save memory"));
}

/// A rack is cut off at the same instant as a consumer closes, so the latest command is the wrong one to blame.
const MUTANT_SEED: u64 = 118;

fn check_seeds(seeds: impl Iterator<Item = u64>) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        let checked = swarm::check(seed, None);
        print!("{}", checked.exceptions);
        tally.merge(checked);
    }
    tally
}

#[test]
#[ignore = "CI tier"]
fn explanations_survive_replays() {
    assert_eq!(check_seeds([102, 113, MUTANT_SEED, 124, 125].into_iter()).exceptions, "");
}

#[test]
#[ignore = "CI tier"]
fn overlapping_faults_share_the_blame() {
    let seeds = [
        40248,  // A fenced leader keeps serving until a failed disk makes the clients refresh their metadata.
        40375,  // ZooKeeper resumes before a crashed broker's session would have expired.
        41093,  // A follower stops fetching to shut down, and there's no controller to remove it.
        41164,  // A metadata request is stuck behind a write.
        43647,  // A leader has sent an ISR change to a frozen controller.
        45241,  // A controller resumes, and fences every broker.
        50044,  // A rack is cut off during another partition's reassignment.
        50929,  // A frozen broker keeps a new member from joining.
        51035,  // A restart makes no difference, because a request was hanging anyway.
        70332,  // A leader is briefly cut off from the controller, which is about to fence its follower anyway.
        70635,  // A consumer restarts while its partition is blocked.
        90147,  // A share group's state is only unavailable because of the fault that blocks the partition.
        111570, // A static member can't return, because a slow disk keeps the coordinator from storing its ID.
        111842, // A new member misses the response to its join, and is fenced until its session expires.
        112503, // A restarted member's partition waits for the heartbeat of a member that has just joined.
        130350, // A request is on a slow link when its partition moves.
        130361, // The controller is back before a leader's timer for its follower expires.
        130709, // So is a leader's link to the controller.
        131185, // A follower that can't reach its leader briefly can't reach the controller either.
        131295, // A link is healed while a slow message is on it.
        131519, // A frozen broker resumes about when the missing controller would have fenced it.
        131558, // A fenced leader resumes, and there's no controller to tell it so.
        131715, // A leader hasn't heard of its new epoch, but a new consumer has.
        140040, // A consumer's close only takes long because of the fault that blocks the partition.
        140200, // A follower stops while its leader can't hear from the controller.
        140393, // A dropped request doesn't hold up the producer's other brokers.
        140403, // A consumer restarts a moment before its partition's only replica stops.
        140443, // A follower stops fetching to shut down, but its leader doesn't know that it has left the ISR.
        140468, // A consumer exits because its coordinator lost the group in a power loss.
        160020, // A consumer crashes three times, and each crash leaves its own member behind.
        160072, // A consumer's second crash would have stalled the same partition.
        181075, // In ZooKeeper mode, a frozen broker resumes just before a new controller handles its expired session.
        181154, // A share fetch waits for another partition's progress to be saved.
        181751, // A slow link holds up a closing consumer's commit.
        200450, // A follower's crash makes a producer with a hung request ask for metadata.
        200682, // A fenced leader keeps accepting writes with acks=1, over a slow link.
        201009, // A frozen member owns the partition, so the other member's exit makes no difference.
        201204, // A follower is cut off from a leader that no producer can reach.
        201222, // A share consumer closes because its coordinator has lost the group.
        201236, // A broker crashes again just as it's about to rejoin the ISR.
        201765, // A restart only adds one heartbeat interval to the wait for a crashed member.
        210073, // A leader has sent an ISR change to a controller that has lost its connection to ZooKeeper.
        220487, // A broker resumes, but its heartbeat hangs until its session expires.
        220908, // The high watermark waits for a follower that is out of the ISR and cut off from its leader.
        221218, // Another partition's failover makes a producer with a hung request ask for metadata.
        221278, // Even with a controller, the next leader couldn't commit its last records.
        223120, // A reassignment changes the epoch, and the leader rejects its follower because it hasn't heard of that.
        224038, // A controller resumes, and its elections make a producer with a hung request ask for metadata.
        224166, // A consumer can't check its position with a new leader until it has found its coordinator.
        224228, // A partition falls below its minimum ISR long after a consumer's commit got stuck.
        224446, // A producer is throttled by a broker that is no longer the leader.
        224660, // A group's leader needs metadata for the assignment, and is connecting to a broker without power.
        224849, // A follower has left the ISR, but the news is slow to reach its leader.
        224908, // A consumer can't check its position with a new leader until a rebalance is over.
        225071, // A share consumer's metadata request is stuck behind its acknowledgments for another partition.
        226265, // A former leader holds a share consumer's acknowledgments, because their coordinator is frozen.
        228754, // In ZooKeeper mode, every broker is down, so no process has the cluster's metadata.
        235108, // A static member's join is held by a coordinator that hasn't heard of its successor.
        236457, // Two sessions have the same deadline, but a repair saves one of them.
        236698, // A share consumer crashes while a failover blocks every owner.
        237040, // A slow disk fails one rebalance after another.
        238006, // The controller freezes long after a partition has lost its last eligible replica.
        238091, // A consumer's second crash starts a rebalance, and holds it up.
        238143, // A member is briefly frozen while its group has no coordinator.
        238334, // A share coordinator moves to one end of a slow link.
        238900, // A broker resumes after its session has expired, and connects to a frozen ZooKeeper server.
        239169, // A shutdown waits for the controller, and the minimum ISR is raised much later.
        240152, // A busy consumer would otherwise be waiting for a broker without power.
        240268, // A consumer is stuck, and the only other member has closed.
        240456, // The meter doesn't wait for records that were lost with their leader.
        240498, // A consumer closes just before a new coordinator starts its session over.
        240681, // The meter doesn't wait for a transaction marker.
        240717, // A frozen producer would otherwise be waiting for a frozen broker.
        241499, // A partition only shares a connection with a blocked one because of a failover.
        241568, // A consumer has asked a frozen broker to check its position, and the leader changes again.
        241572, // A broker is cut off from both the producer and the controller.
        241589, // A share consumer's acknowledgments complete while it gets no records.
        241881, // A partition moves to one end of a slow link.
        242511, // A producer is cut off from the only replica, which is then fenced.
        242551, // A consumer is cut off from its leader, and briefly from its coordinator.
        242950, // A consumer restarts, and can't leave its group because the coordinator is restarting too.
        243097, // A coordinator loses a share group's latest epoch in a power loss.
        243145, // The controller removes a follower from the ISR, but can't tell the leader.
        243207, // A member was busy long before a rebalance.
        243233, // A frozen member is cut off from a coordinator that is about to be replaced.
        243297, // A new ZooKeeper leader starts a frozen broker's session over.
        244211, // A broker resumes without a controller, and answers a request that had been hanging.
        244253, // A frozen producer would still be waiting for a broker whose power is back.
        244355, // A share consumer has crashed long before its partition's leader loses power.
        244367, // The controller crashes while a commit is waiting for a lagging follower anyway.
        244906, // A broker resumes, and asks a frozen controller for its metadata.
        245419, // A coordinator resumes, and finds that a member's session has expired.
        245752, // A tool retries the request that raises the minimum ISR.
        246531, // Share consumers stop asking a fenced leader that is still accepting records.
        246683, // A slow link only holds up the end of a rebalance.
        246817, // A broker can't catch up until a controller has let it register.
        246971, // In ZooKeeper mode, a follower restarts while there's no controller.
        247077, // A broker restarts, and exits because it can't reach ZooKeeper.
        247834, // A broker crashes while ZooKeeper is down, which starts its session over.
        245918, // A dropped request's timeout makes a producer ask for metadata.
        246204, // Both consumers close while their coordinator can't commit.
        246494, // A second broker is cut off before the first one has been fenced.
        248253, // A producer is cut off from the next leader, which only matters once the ISR has recovered.
        248532, // ZooKeeper is down for so long that a producer's request hangs twice.
        248733, // A restart only interrupts a stuck consumer for a moment.
        249099, // A broker that can't get metadata keeps naming the old coordinator.
        249536, // A leader can't reach the transaction coordinator.
        249958, // A disk fails under a partition that only shares a connection because of a failover.
        249970, // A reset closes a producer's bootstrap connection first.
        252613, // In ZooKeeper mode, a follower stops, so a consumer has to validate its position during a rebalance.
        252956, // The only consumer is stuck, so it doesn't matter that its coordinator moves.
        253225, // A leader is cut off from its share coordinator, with or without a controller.
        253234, // A ZooKeeper follower crashes, which starts no session over.
        253522, // A fenced leader keeps serving a producer, and keeps throttling it.
        255061, // A frozen follower doesn't fetch, so it doesn't matter that a reassignment has changed the epoch.
        203509, // Nor does it matter to a frozen leader.
        234589, // Nor to a broker that loses its session.
        255631, // A reassignment adds a crashed broker to a partition that is only stuck behind another one.
        225248, // A reassignment has to wait for a controller.
        229925, // A reassignment has to wait for a new replica that has lost power.
        232407, // A reassignment moves a partition that a cut link would have blocked anyway.
        254612, // A rebalance has to wait for its coordinator, and then for a heartbeat.
        254681, // A join has to wait until the coordinator can store it.
        257493, // A restart moves a partition behind two others that a cut link is blocking.
        257753, // A consumer closes without reaching its coordinator, so it stays a member.
        257974, // A producer is frozen for longer than its request would have hung.
        258978, // A power loss delays a new member, and then holds up the rebalance that this member started.
        259039, // An injected delay has to wait until a frozen broker lets the producer send again.
        250625, // A consumer only gets stuck once a stall is over, and it has a record to process.
        260202, // An election only moves a partition from one blocked connection to another.
        260478, // A transaction starts late, but it would still have been open.
        260665, // A bootstrap connection closes, so a producer learns of a new leader while its old request hangs.
        262681, // So does a reset, while the same broker is below the minimum ISR.
        262675, // A partition moves to a member that still has the old leader in its metadata.
        262931, // A link is only cut while a request to a powerless broker is hanging anyway.
        263926, // A member was briefly busy when its rack was cut off.
        263950, // A controller resumes, and elects a broker that can't register yet.
        257479, // A retry waits for an earlier batch that an injected fault has delayed.
        258343, // A consumer can't learn of a new epoch, because the controller crashed before telling every broker.
        259756, // It can't either while its request for metadata hangs.
        103,    // A restarted member joins a group that an outage has emptied anyway.
        265587, // A stuck consumer can't hand over its partitions without a coordinator.
        259791, // A restarted consumer waits for a frozen coordinator before it can close.
        261952, // Two brokers are fenced together, and the second one is elected in between.
        236768, // A reassignment gives a slow disk more to write.
        244473, // A slow disk only stalls a producer while it's writing a new replica.
        266249, // A failover makes a slow disk fsync a new leader epoch.
        263881, // A producer is throttled, but its slow link would stall it anyway.
        268879, // A crash moves the share coordinator to a broker that the leader can't reach.
        269746, // Another moves it to a broker that can't reach its follower.
        269512, // A fenced coordinator keeps its group, but a restarted consumer can't reach it.
        270078, // The share consumer that would take over can't reach a fenced coordinator.
        268551, // A stuck consumer only matters to another one's partition because that one is frozen.
        268608, // A slow link is only on the path of a leader that the consumer hasn't heard of.
        268982, // A transaction gives a slow disk a new log to write.
        269817, // A frozen broker is only elected because two others have crashed.
        269905, // A follower's restart makes a consumer check its position over a slow link.
        273857, // After a power loss, a coordinator has forgotten that a member released a partition.
    ];
    assert_eq!(check_seeds(seeds.into_iter()).exceptions, "");
}

#[test]
#[ignore = "CI tier"]
fn a_fault_that_only_matters_after_another_is_blamed_if_it_prolongs_the_stall() {
    let seeds = [
        272033, // A partition moves twice before a producer asks for metadata.
        272086, // A restart moves a partition to a consumer whose coordinator is frozen.
        272194, // A leader is fenced while a dead member's session runs out, and until the next heartbeat.
        272263, // A new coordinator restarts the session of a member that a crash has left behind.
        272353, // A share coordinator is below the minimum ISR, but the leader couldn't reach it anyway.
        272542, // A consumer crashes and restarts while its group has no coordinator.
        272594, // A consumer only tries to reconnect to a powerless broker because no other can lead.
        272645, // A reassignment starts a new epoch, and the coordinator can't store it.
        272678, // A restarted share consumer doesn't have to wait for its old session.
        272747, // A consumer keeps connecting to a powerless broker because its request for metadata hangs.
        272874, // An injected fault delays a request to a fenced leader that keeps serving.
        272907, // A partition falls below the minimum ISR while a share group can't save its progress.
        272967, // A broker's stop elects one that has just lost power.
        273046, // A new leader can't reach the controller, but it would have too few followers anyway.
        273057, // A reassignment makes a slow disk read for a new follower.
        273599, // A cut is only on a share coordinator's path after a crash, which lasts as long.
        273682, // A producer's request hangs on the old leader for as long as the new ones have trouble.
        273943, // The minimum ISR is raised while a consumer is still fetching from the old leader.
        273978, // A producer only hears that its leader is fenced once another broker is back.
        268158, // A coordinator holds a heartbeat until it can store the new assignment.
    ];
    assert_eq!(check_seeds(seeds.into_iter()).exceptions, "");
}

#[test]
#[ignore = "CI tier"]
fn a_delay_that_ends_just_as_records_are_overdue_is_still_the_cause() {
    assert_eq!(blamed(273599, "g", 0, 69), ["cut broker 2 broker 3", "crash broker 1"]);
}

#[test]
fn a_move_to_a_faulty_process_shares_the_blame() {
    // A failover gives an `acks=1` producer a slow leader, and a rebalance gives a partition to a stuck consumer.
    assert_eq!(blamed(269891, "p", 0, 80), ["slow disk broker 4 x5000", "pause broker 3"]);
    assert_eq!(blamed(269614, "g", 1, 40), ["tune consumer c1 --work 1h", "restart consumer c3"]);
}

/// Returns a client's stall in a partition of a seed's case, at a time in seconds.
fn stall_at(seed: u64, client: &str, partition: i32, seconds: u64) -> Stall {
    let mut runner = Script::parse(&swarm::script(seed)).unwrap().into_runner(seed);
    runner.finish();

    let at = SimTime(seconds * 1_000_000);
    let mut stalls = episodes(runner.world()).episodes.into_iter().flat_map(|episode| episode.stalls);
    let stall = stalls.find(|it| {
        let is_current = it.start <= at && it.end.is_none_or(|end| at < end);
        is_current && &*it.client == client && it.partitions.iter().any(|tp| tp.partition == partition)
    });
    stall.unwrap()
}

fn blamed(seed: u64, client: &str, partition: i32, seconds: u64) -> Vec<String> {
    stall_at(seed, client, partition, seconds).causes.iter().map(|cause| cause.command.to_string()).collect()
}

#[test]
#[ignore = "CI tier"]
fn a_retry_waits_for_an_earlier_batch_that_shares_a_request_with_a_blocked_partition() {
    assert_eq!(blamed(264086, "p", 1, 30), ["cut broker 2 broker 3", "crash broker 1"]);
}

#[test]
#[ignore = "CI tier"]
fn a_member_that_resumes_too_late_is_blamed_for_its_removal() {
    assert_eq!(blamed(264747, "g", 1, 84), ["pause consumer c2"]);
}

#[test]
#[ignore = "CI tier"]
fn a_share_consumer_finds_no_new_leader_while_its_acknowledgments_are_held() {
    let waits = stall_at(221196, "g", 2, 40).waits;
    let wait = waits.iter().rfind(|wait| wait.start <= SimTime(40_000_000)).unwrap();
    assert_eq!(wait.text, "The group needed `__share_group_state-0`. The ISR had 1 replica, but 2 were required.");
}

#[test]
#[ignore = "CI tier"]
fn a_failed_acknowledgment_does_not_end_a_stall() {
    // The member's request times out at 53 s, but it has been told to restart, and has no coordinator to leave.
    assert_eq!(stall_at(236550, "g", 1, 45).end, None);
    assert_eq!(blamed(236550, "g", 1, 45), ["pause broker 3", "restart consumer c1"]);
}

#[test]
#[ignore = "CI tier"]
fn a_client_that_was_frozen_during_an_election_has_to_catch_up() {
    assert_eq!(blamed(238172, "p", 0, 60)[0], "pause producer p");
}

#[test]
#[ignore = "CI tier"]
fn a_slow_link_is_not_blamed_on_an_earlier_delayed_request() {
    assert!(!blamed(242571, "p", 1, 39).iter().any(|command| command.starts_with("delay")));
}

#[test]
#[ignore = "CI tier"]
fn a_stall_behind_a_retry_blames_what_made_the_producer_ask_for_metadata() {
    // Its write to broker 3 timed out, because that broker couldn't replicate it.
    assert_eq!(blamed(223088, "p", 2, 55), ["cut broker 1 controller 101", "cut broker 3 broker 4"]);

    // Its connection to another broker was reset.
    assert_eq!(blamed(233342, "p", 1, 45), ["pause broker 1", "reset producer p broker 2"]);
}

#[test]
#[ignore = "CI tier"]
fn a_wait_for_metadata_says_what_holds_it_up() {
    let text_at = |stall: Stall, seconds: u64| {
        stall.waits.into_iter().rfind(|wait| wait.start <= SimTime(seconds * 1_000_000)).unwrap().text
    };
    assert_eq!(
        text_at(stall_at(226027, "p", 1, 70), 70),
        "Records for `t-2` were in the way. `p` waited for its request to broker 2 to time out."
    );
    assert_eq!(text_at(stall_at(226698, "g", 0, 30), 30), "The link between broker 2 and broker 1 was slow.");
    assert_eq!(
        text_at(stall_at(228283, "p", 0, 80), 80),
        "Broker 2 waited for its attempt to connect to controller 101 to time out."
    );
}

#[test]
#[ignore = "CI tier"]
fn a_fault_only_shares_the_blame_if_it_matters() {
    // A slow disk would have caused a short stall anyway, but not a long one.
    assert_eq!(blamed(30232, "g", 2, 35), ["slow disk broker 1 x5000", "cut broker 3 controller 101"]);
    assert_eq!(blamed(30232, "g", 2, 60), ["cut broker 3 controller 101"]);

    // Both clients' requests to the frozen broker were hanging all along, so stopping broker 3 made no difference.
    assert_eq!(blamed(30360, "p", 0, 30), ["pause broker 2"]);
    assert_eq!(blamed(30360, "g", 0, 30), ["close c1", "pause broker 2"]);

    // No member of a share group could have read from the frozen leader, so the others' trouble makes no difference.
    assert_eq!(blamed(30724, "g", 1, 30), ["pause broker 4"]);

    // A fenced share coordinator holds a write until it times out.
    assert_eq!(blamed(201367, "g", 2, 32), ["cut broker 4 controller 101"]);
}

#[test]
#[ignore = "CI tier"]
fn a_command_that_exposes_a_partition_to_an_earlier_fault_shares_the_blame() {
    // A graceful shutdown hands the partition to a broker that has crashed.
    assert_eq!(blamed(230477, "p", 0, 28), ["crash broker 1", "stop broker 3"]);

    // So does a reassignment, to a rack without power.
    let reassign = "kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json";
    assert_eq!(blamed(230091, "p", 0, 30), [reassign, "power-loss rack c"]);
    assert_eq!(
        blamed(226698, "p", 0, 60),
        [reassign, "slow link broker 1 broker 2 --latency 2s", "cut broker 1 broker 4"]
    );

    // A shutdown changes the epoch, and a follower that's cut off from the controller keeps using the old one.
    assert_eq!(blamed(230394, "p", 2, 35), ["cut broker 1 broker 4", "stop broker 2"]);

    // A reset forces a new connection over a slow link.
    assert_eq!(blamed(230608, "p", 1, 30), ["slow link broker 3 producer p --latency 2s", "reset producer p broker 3"]);
}

#[test]
#[ignore = "CI tier"]
fn a_wait_is_only_blamed_if_nothing_else_was_in_the_way() {
    // The partition's only replica was frozen throughout the rebalance.
    assert_eq!(blamed(227385, "g", 0, 40), ["pause broker 3"]);

    // The consumer's request was already hanging while the controller was down.
    assert_eq!(blamed(229627, "g", 1, 30), ["power-loss broker 3", "restart consumer c2"]);

    // So was the producer's, while it couldn't reach the new leader.
    assert_eq!(blamed(229249, "p", 0, 35), ["power-loss broker 3"]);

    // Broker 2's metadata was only stale until the link was healed, so the session really did prolong the stall.
    assert_eq!(blamed(229471, "g", 1, 50), ["crash consumer c1", "cut broker 2 controller 101"]);

    // The leader's timer was running all along, but a controller would have fenced the follower much sooner.
    assert_eq!(blamed(229908, "p", 0, 55), ["crash broker 2", "crash controller 101"]);
    assert_eq!(blamed(233233, "p", 2, 50), ["pause controller 101", "power-loss broker 4"]);

    // The producer only retried on the frozen broker because the failover was late.
    assert_eq!(blamed(233326, "p", 1, 60), ["pause broker 1", "crash controller 101"]);
}

#[test]
#[ignore = "CI tier"]
fn a_groups_stall_blames_whatever_took_the_partition_from_its_member() {
    // A member leaves, and its partition waits for another member's session to expire.
    assert_eq!(blamed(229637, "g", 2, 40), ["crash consumer c2", "close c3"]);

    // A frozen member returns, and only needs a moment to find the coordinator that took over in the meantime.
    assert_eq!(blamed(229456, "g", 1, 88), ["pause consumer c2"]);

    // A member freezes while its group has no coordinator.
    assert_eq!(blamed(230416, "g", 0, 40), ["fail disk broker 3", "pause consumer c1"]);

    // A member can't leave before it restarts, so its old session has to expire.
    assert_eq!(blamed(229216, "g", 0, 60), ["crash broker 3", "restart consumer c1", "pause controller 101"]);
}

#[test]
#[ignore = "CI tier"]
fn a_wait_that_needed_the_stalls_main_cause_adds_no_other() {
    // The new leader couldn't reach a follower, but the request to the old one was hanging anyway.
    assert_eq!(blamed(235169, "p", 1, 45), ["pause broker 3"]);

    // The only consumer was slow to close, but nothing would have replaced it.
    assert_eq!(blamed(235016, "g", 2, 40), ["close c1"]);

    // A consumer couldn't have reached the new leader, but it was still fetching from the old one.
    assert_eq!(blamed(238349, "g", 1, 50), ["cut broker 3 controller 101"]);

    // A frozen member's session wouldn't have expired yet, even with a coordinator.
    assert_eq!(blamed(238143, "g", 1, 35), ["pause consumer c2"]);

    // A member closes while the others wait for their next metadata refresh.
    assert_eq!(blamed(233016, "g", 1, 45), ["cut broker 1 controller 101"]);
}

#[test]
#[ignore = "CI tier"]
fn a_fault_that_the_cluster_works_around_is_not_blamed() {
    // A partition returns to the leader that its producer couldn't reach in the first place.
    assert_eq!(blamed(235056, "p", 2, 45), ["cut producer p broker 1"]);

    // A fenced leader would have kept serving the consumer that crashed. A fenced coordinator does keep serving.
    assert_eq!(blamed(235861, "g", 2, 45), ["crash consumer c1"]);
    assert_eq!(blamed(236925, "g", 0, 43), ["tune consumer c1 --work 1h", "crash broker 4"]);

    // A transaction timed out long before this rebalance.
    assert_eq!(blamed(238668, "g", 0, 73), ["pause consumer c1"]);

    // A coordinator outage doesn't change when a stuck static member loses its partition.
    assert_eq!(blamed(235092, "g", 0, 50), ["tune consumer c1 --work 1h"]);
}

#[test]
#[ignore = "CI tier"]
fn every_fault_that_a_stall_needed_or_that_was_enough_is_blamed() {
    // A broker crashes again before its first session has expired.
    assert_eq!(blamed(236174, "p", 0, 27), ["crash broker 1", "crash broker 1"]);

    // A second cut keeps a follower out of the ISR after the first one is healed.
    assert_eq!(blamed(229938, "p", 2, 60), ["cut broker 1 controller 101", "cut broker 3 broker 1"]);

    // A static member without partitions closes, and the rebalance comes when its session expires.
    assert_eq!(blamed(237759, "g", 0, 66), ["close c3"]);

    // A member's request to leave the group is lost when its coordinator stops.
    assert_eq!(blamed(235834, "g", 0, 40), ["stop broker 2", "close c1"]);
    assert_eq!(blamed(241486, "g", 0, 40), ["restart broker 2", "restart consumer c2"]);

    // A dropped fetch ends the stall when it times out, although other waits took up most of the time.
    assert_eq!(blamed(240089, "g", 2, 45), ["drop next Fetch --client c1", "power-loss broker 1"]);

    // A member closes, and its partition goes to one whose request is hanging.
    assert_eq!(blamed(237717, "g", 3, 40), ["pause broker 3", "close c3"]);
}

#[test]
#[ignore = "CI tier"]
fn a_zookeeper_cluster_needs_a_working_broker_to_elect_a_controller() {
    let stall = stall_at(229135, "p", 0, 50);
    let text = "Every broker was down, frozen, or cut off from ZooKeeper, so the cluster had no controller.";
    assert!(stall.waits.iter().any(|wait| wait.text == text), "{stall:?}");
    assert_eq!(stall.causes.len(), 3);
}

#[test]
#[ignore = "CI tier"]
fn a_short_stall_ends_with_its_first_record() {
    // The partitions are revoked at 27.167 s. The new member gets its first record from t-3 at 27.518 s.
    let mut runner = Script::parse(&swarm::script(229096)).unwrap().into_runner(229096);
    runner.advance_to(SimTime(30_000_000));
    let stall = episodes(runner.world()).episodes.pop().unwrap().stalls.pop().unwrap();
    assert_eq!((stall.start.0 / 1_000, stall.end.unwrap().0 / 1_000), (27_167, 27_518));
}

#[test]
#[ignore = "CI tier"]
fn the_swarm_catches_wrong_explanations() {
    for (mutant, rule) in [
        (Mutant::BlameLatest, Rule::GoneWithoutBlamed),
        (Mutant::BlameAll, Rule::IrrelevantNotBlamed),
        (Mutant::WrongSetting, Rule::SettingShortens),
        (Mutant::EndlessStall, Rule::Real),
    ] {
        let broken = swarm::check(MUTANT_SEED, Some(mutant)).broken(u64::MAX);
        assert!(broken.contains(&(rule, "all")), "{mutant:?}: {broken:?}\n{}", swarm::script(MUTANT_SEED));
    }
}

mod full_tier {
    /// Prints the script of the seed in `EXPLANATION_SEED`, and its explanation.
    #[test]
    #[ignore = "full tier"]
    #[expect(clippy::disallowed_methods, reason = "an environment variable chooses the seed")]
    fn a_seeds_script_runs_on_the_command_line() {
        let seed = std::env::var("EXPLANATION_SEED").unwrap_or("1".into());
        let script = super::swarm::script(seed.parse().unwrap());
        let output = crate::cli::terrarium(&["why", "-", "--seed", &seed], &script);
        println!("{script}\n{}", output.out);
        assert_eq!(output.status, 0, "{}", output.err);
    }

    /// `EXPLANATION_SEEDS=1000..3000` chooses the seeds.
    #[test]
    #[ignore = "full tier"]
    #[expect(clippy::disallowed_methods, reason = "an environment variable chooses the seeds, and threads share them")]
    fn the_rules_hold_on_many_seeds() {
        let seeds = std::env::var("EXPLANATION_SEEDS").unwrap_or("101..141".into());
        let (first, end) = seeds.split_once("..").unwrap();
        let seeds = first.parse::<u64>().unwrap()..end.parse().unwrap();

        // In a short run, one exception would decide the rate of a rare kind of fault.
        let min_checks = if seeds.end - seeds.start >= 2_000 { 1 } else { 50 };

        // The seeds are independent, so each core takes its share.
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let mut tally = super::Tally::default();
        std::thread::scope(|scope| {
            let check = |core| {
                let seeds = seeds.clone().skip(core).step_by(cores);
                scope.spawn(|| super::check_seeds(seeds))
            };
            Vec::from_iter((0..cores).map(check)).into_iter().for_each(|it| tally.merge(it.join().unwrap()));
        });
        println!("{}", tally.summary());
        assert_eq!(tally.broken(min_checks), []);
    }
}
