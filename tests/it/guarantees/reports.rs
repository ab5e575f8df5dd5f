//! Everything that reports a loss gives the same count and the real cause, and a dead broker's disk misleads no one.

use kafka_terrarium::base::{SimTime, TopicPartition};
use kafka_terrarium::check::{Allowance, Loss};
use kafka_terrarium::lesson::Lesson;
use kafka_terrarium::script::{CommandResult, Reply};
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{About, Causes, Goal, MarkKind, Observer, Player, Scene, Storyteller, TraceDigest, Watch};

const FRAME_MS: f64 = 33.0;
const KRAFT: &str = "cluster --brokers 3 --controllers 1 --network datacenter\n";
const ZOOKEEPER: &str = "cluster --brokers 3 --zookeeper 1 --network datacenter\n";
const FORCE_ELECTION: &str = "kafka-leader-election.sh --election-type unclean --topic orders --partition 0\n";

fn orders() -> TopicPartition {
    TopicPartition::new("orders", 0)
}

/// A script that creates `orders` with these flags and writes to it for five seconds.
fn shop_script(cluster: &str, topic: &str, rest: &str) -> String {
    format!(
        "{cluster}kafka-topics.sh --create --topic orders --replica-assignment {topic}\n\
         producer shop --topic orders --rate 10/s\nrun 5s\n{rest}"
    )
}

/// Runs a script and calls `check` with the scene after every step.
fn observe(script: &str, mut check: impl FnMut(&Session, &Scene)) -> Session {
    let mut session = Session::start(script, 1).expect("a valid script");
    let (mut observer, mut digest) = (Observer::default(), TraceDigest::default());
    while !session.is_done() {
        session.advance_within(SimTime(u64::MAX), 1);
        let events = session.take_trace();
        for event in events.iter() {
            digest.on_event(event);
        }
        observer.frame(session.world(), &events);
        check(&session, observer.scene());
    }
    assert_eq!(session.stopped(), None);
    let mut fresh = Observer::default();
    fresh.rebuild(session.world(), digest);
    assert_eq!(fresh.scene().replicas, observer.scene().replicas, "a seek shows the same replicas");
    session
}

/// Plays a script as the page does, and checks that the guarantee and the caption always give the current count. Returns
/// the finished session, the last caption about the loss, and the explanation of the loss.
fn play(script: &str, from: SimTime) -> (Session, String, Vec<String>) {
    let (mut watch, history) = Watch::start(Session::start(script, 1).expect("a valid script"));
    let end = watch.position().at;
    let finished = watch.session().clone();
    let mark = history.marks.iter().find(|mark| mark.kind == MarkKind::Broken).expect("a mark").clone();
    assert!(mark.text.ends_with(&finished.world().losses()[0].without_count()), "{}", mark.text);

    let mut player =
        Player::new(watch.scene().clone(), watch.position(), finished.world().spec().network.typical_hop());
    player.load_history(watch.recent(), history);
    watch.seek(Goal::Time(from));
    player.jump(std::iter::repeat_with(|| watch.continue_seek(1_000)).flatten().next().expect("it arrives"));
    player.play();
    let (mut storyteller, mut caption) = (Storyteller::default(), String::new());
    while player.now() < end.0 as f64 {
        if let Some(to) = player.tick(FRAME_MS) {
            watch.start_batch();
            let (mut frames, mut arrived) = (Vec::new(), false);
            while !arrived {
                let frame;
                (frame, arrived) = watch.stride(to);
                frames.extend(frame);
            }
            player.receive(frames, watch.position(), None, true);
        }
        storyteller.turn(FRAME_MS, &player);
        let now = player.now();
        let (scene, shown) = (player.scene(), storyteller.caption().plain());
        let count_text = Loss::counted(Loss::total(&scene.losses));
        if shown.contains(" lost from ") && shown.starts_with(|c: char| c.is_ascii_digit()) {
            assert!(shown.starts_with(&count_text), "{shown} at {now}, but {count_text}");
            caption = shown;
        }
        let banner = scene.laws.iter().find_map(|guarantee| guarantee.detail.as_ref());
        assert!(banner.is_none_or(|text| text.starts_with(&count_text)), "{banner:?} at {now}, but {count_text}");
    }
    assert_eq!(Loss::total(&player.scene().losses), finished.world().lost());

    let (mut replay, mut causes) = (Session::start(script, 1).expect("a valid script"), Causes::default());
    replay.advance_to(end);
    for event in replay.take_trace().iter() {
        causes.on_event(event);
    }
    let explanation = causes.explain(&About::Event(mark.id), replay.world()).expect("an explanation");
    (finished, caption, explanation.causes.into_iter().map(|cause| cause.text).collect())
}

fn command_output(session: &Session, line: &str) -> String {
    match session.clone().command(line) {
        Ok(Reply::Said(CommandResult::Value(value))) => value.to_string(),
        Ok(Reply::Said(result)) => format!("{result:?}"),
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "CI tier"]
fn a_forced_election_is_blamed_on_the_operator_with_the_full_count() {
    let outage = "crash broker 2\nrun 25s\ncrash broker 1\nrun 1s\nstart broker 2\nrun 25s\n";
    for cluster in [KRAFT, ZOOKEEPER] {
        let script = shop_script(cluster, "1:2", &format!("{outage}{FORCE_ELECTION}run 5s\nstart broker 1\nrun 10s\n"));
        let (mut counts, mut cut) = (vec![0], None);
        observe(&script, |session, scene| {
            counts.push(session.world().lost());
            cut = scene.cuts.get(&(orders(), 1)).cloned();
        });
        counts.dedup();
        let cut = cut.expect("broker 1 truncates");
        let lost = (cut.to - cut.from) as u64;
        assert!(lost > 200 && counts == [0, lost], "all {lost} records count from the start: {counts:?}");
        assert_eq!(u64::from(cut.lost), lost);

        let (session, caption, explanation) = play(&script, SimTime(50_000_000));
        let (count_text, cause) = (Loss::counted(lost), "due to an unclean election forced by an operator");
        let verdict = &session.world().first_loss().expect("a loss").what;
        assert!(
            verdict.starts_with(&format!("{count_text} from orders-0 starting at offset {}, {cause};", cut.from)),
            "{verdict}"
        );
        assert_eq!(About::first_loss(session.world()), Some(About::Record(orders(), cut.from)));
        assert!(command_output(&session, "status").contains(verdict));
        assert_eq!(command_output(&session, "show lost()"), lost.to_string());
        assert!(caption.starts_with(&count_text) && caption.contains("An operator forced"), "{caption}");
        assert!(explanation.iter().any(|text| text == "You requested a leader election."), "{explanation:#?}");
        assert_eq!(explanation.last(), Some(&format!("{count_text} {cause}: leader 2 doesn’t have them.")));
    }
}

#[test]
#[ignore = "CI tier"]
fn each_loss_names_its_real_cause() {
    use Allowance::{DiskReplaced, ForcedElection, LastKnownLeader, PowerLoss, UncleanElection};
    let unclean = "1:2 --config unclean.leader.election.enable=true";
    let behind = "crash broker 2\nrun 25s\ncrash broker 1\nrun 25s\nstart broker 2\nrun 15s\n";
    let power = "power-loss broker 1\nrun 25s\nstart broker 1\nrun 40s\n";
    // Broker 2 is in the ELR and down, and broker 1, the last leader, is back after a power loss.
    let elr = "1:2 --config min.insync.replicas=2";
    let back = "crash broker 2\nrun 15s\npower-loss broker 1\nrun 15s\nstart broker 1\nrun 5s\n";
    let wiped = "crash broker 1\nrun 15s\nreplace disk broker 1\nstart broker 1\nrun 10s\n";
    for (cluster, topic, rest, causes) in [
        (KRAFT, unclean, behind.to_owned(), &[UncleanElection][..]),
        (ZOOKEEPER, unclean, behind.to_owned(), &[UncleanElection]),
        (KRAFT, "1", power.to_owned(), &[LastKnownLeader, PowerLoss]),
        (ZOOKEEPER, "1", power.to_owned(), &[PowerLoss]),
        (KRAFT, elr, format!("{back}start broker 2\nrun 15s\n"), &[LastKnownLeader, PowerLoss]),
        (KRAFT, "1", wiped.to_owned(), &[LastKnownLeader, DiskReplaced]),
        (KRAFT, elr, format!("{back}{FORCE_ELECTION}start broker 2\nrun 15s\n"), &[PowerLoss, ForcedElection]),
    ] {
        let script = shop_script(cluster, topic, &rest);
        let session = observe(&script, |_, _| {});
        let world = session.world();
        let [loss] = world.losses() else { panic!("{:?}\n{script}", world.losses()) };
        assert_eq!((&loss.causes[..], loss.records), (causes, world.lost()), "{script}");
    }
}

#[test]
fn losses_in_several_partitions_add_up() {
    let session = observe(
        &shop_script(KRAFT, "1,1,1", "power-loss broker 1\nrun 15s\nstart broker 1\nrun 10s\n")
            .replace("10/s", "50/s --keys uniform:100"),
        |_, _| {},
    );
    let (world, verdict) = (session.world(), &session.world().first_loss().expect("a loss").what);
    assert_eq!(Loss::total(world.losses()), world.lost());
    assert!(
        verdict.starts_with(&Loss::counted(world.lost())) && verdict.contains("and from 2 other partitions"),
        "{verdict}"
    );
}

const FROZEN_LEADER: &str = r#"lesson mine "A frozen leader" --minutes 5 --terms leader --stage partition:orders-0
cluster --brokers 3 --controllers 1 --network teaching
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer checkout --topic orders --producer-property acks=1 --producer-property linger.ms=0
send checkout key=alice value=tea
send checkout key=bob value=milk
run until acked(checkout) = 2 within 20s
run 1s
pause broker 1
run 1s
send checkout key=carol value=bread
send checkout key=alice value=jam
send checkout key=bob value=salt
run 19s
bet "What will happen to the three orders?"
act "Resume broker 1"
resume broker 1
run 5s
look "What happened to them?"
why "orders were lost" --figure "{lost()}" --chain record(orders-0, 2)
"#;

/// The old leader's acknowledgments arrive one by one, some of them after it has truncated its log.
#[test]
fn a_lesson_about_a_frozen_leader_reports_three_lost_records_everywhere() {
    let lesson = Lesson::parse(FROZEN_LEADER).expect("a valid lesson");
    let resolved = lesson.resolve(1).expect("it runs");
    let mut cut = None;
    observe(&lesson.script, |_, scene| cut = scene.cuts.get(&(orders(), 1)).map(|cut| cut.lost));
    let (session, caption, explanation) = play(&lesson.script, resolved.moments.bet);
    assert_eq!((session.world().lost(), cut), (3, Some(3)));
    assert!(caption.starts_with("3 acknowledged records were lost from orders-0. With acks=1"), "{caption}");
    assert!(
        explanation.last().is_some_and(|text| text.starts_with("3 acknowledged records were lost due to acks=1")),
        "{explanation:#?}"
    );
    let panel = format!("{resolved:?}");
    assert!(panel.contains("3 acknowledged records were lost") && !panel.contains("1 acknowledged record"), "{panel}");
}

#[test]
#[ignore = "CI tier"]
fn a_later_truncation_at_the_same_offsets_is_not_a_loss() {
    // Broker 2 takes over without most of the records. Later, it truncates records that were never acknowledged.
    let first = "crash broker 2\ncrash broker 3\nrun 60s\ncrash broker 1\nrun 15s\nrestart producer shop --rate 1/s\n\
                 start broker 2\nrun 2s\nstart broker 3\nrun 5s\nstart broker 1\nrun 10s\n";
    let second =
        "cut broker 2 broker 1\ncut broker 2 broker 3\nrun 3s\ncrash broker 2\nrun 15s\nheal\nstart broker 2\nrun 5s\n";
    let script = shop_script(KRAFT, "1:2:3 --config unclean.leader.election.enable=true", &format!("{first}{second}"));
    let mut cut = None;
    let session = observe(&script, |_, scene| cut = scene.cuts.get(&(orders(), 2)).cloned());
    let (cut, loss) = (cut.expect("broker 2 truncates"), &session.world().losses()[0]);
    assert!(loss.offsets.contains(&cut.from) && cut.lost == 0, "{cut:?} {loss:?}");
}

#[test]
#[ignore = "CI tier"]
fn a_dead_leader_neither_marks_its_followers_as_diverged_nor_moves_the_high_watermark_back() {
    for cluster in [KRAFT, ZOOKEEPER] {
        for fault in [
            "power-loss broker 1",
            "power-loss broker 1\nrun 1s\nstart broker 1",
            "crash broker 1",
            "crash broker 1\nrun 1s\nreplace disk broker 1",
            "fail disk broker 1",
            "pause broker 1",
        ] {
            let script = shop_script(cluster, "1:2:3 --config min.insync.replicas=2", &format!("{fault}\nrun 25s\n"));
            let (mut shown, mut queried) = (0, false);
            let session = observe(&script, |session, scene| {
                let at = session.world().now();
                for follower in [2, 3] {
                    let replica = scene.replicas.get(&(orders(), follower));
                    assert_eq!(replica.and_then(|it| it.diverges), None, "broker {follower} at {at}\n{script}");
                }
                if let Some((1, leader)) = scene.leader_replica(&orders()) {
                    assert!(leader.hw >= shown, "from {shown} to {} at {at}\n{script}", leader.hw);
                    shown = leader.hw;
                    if shown > 0 && !scene.broker_process(1).is_up() && !std::mem::replace(&mut queried, true) {
                        assert_eq!(command_output(session, "show hw(orders-0)"), shown.to_string(), "{script}");
                        assert!(command_output(session, "status").contains(&format!(" hw {shown} ")), "{script}");
                    }
                }
            });
            assert!(shown >= 45 && session.world().lost() == 0, "{shown}\n{script}");
        }
    }
}

#[test]
fn a_crashed_broker_keeps_the_last_high_watermark_that_it_knew() {
    for broker in [1, 2] {
        let mut shown = 0;
        observe(&shop_script(KRAFT, "1:2:3", &format!("run 2s\ncrash broker {broker}\nrun 15s\n")), |_, scene| {
            let hw = scene.replicas.get(&(orders(), broker)).map_or(0, |replica| replica.hw);
            assert!(hw >= shown, "broker {broker} went from {shown} to {hw}");
            shown = hw;
        });
        assert!(shown >= 65, "{shown}");
    }
}

#[test]
fn a_partition_without_a_leader_keeps_its_high_watermark() {
    let (mut shown, mut leader) = (0, None);
    observe(&shop_script(KRAFT, "1", "crash broker 1\nrun 15s\n"), |_, scene| {
        let hw = scene.foremost_replica(&orders()).map_or(0, |replica| replica.hw);
        assert!(hw >= shown, "from {shown} to {hw}");
        (shown, leader) = (hw, scene.partitions.get(&orders()).and_then(|view| view.leader));
    });
    assert!(shown >= 45 && leader.is_none(), "{shown} {leader:?}");
}

#[test]
fn a_paused_broker_that_is_elected_marks_no_records_as_diverged_before_it_takes_over() {
    // Broker 2 is paused but still in the ISR when it's elected. Broker 3 has more records, and keeps them.
    let faults =
        "restart producer shop --producer-property acks=1\nrun 1s\npause broker 2\nrun 1s\nstop broker 1\nrun 25s\n";
    let mut was_elected = false;
    observe(&shop_script(KRAFT, "1:2:3", faults), |_, scene| {
        was_elected |= scene.partitions.get(&orders()).is_some_and(|view| view.leader == Some(2));
        assert_eq!(scene.replicas.get(&(orders(), 3)).and_then(|replica| replica.diverges), None);
    });
    assert!(was_elected);
}
