//! Tests how ZooKeeper mode is presented: the scene, the captions, the causes, and the comparison with KRaft.

mod modes;

use kafka_terrarium::base::SimDuration;
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{
    Answer, Frame, MarkKind, Playback, Question, Scene, Selection, Storyteller, TermMoment, WaitKind, Watch,
    ZnodeChange, available_actions, sheet, terms, waits, znode_rows,
};

const CLUSTER: &str = "\
cluster --brokers 3 --zookeeper 3 --network datacenter
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1
producer shop --topic orders --rate 2/s --producer-property acks=all
run 3s
";

/// Terms that apply only to KRaft.
const KRAFT_TERMS: [&str; 5] = ["fence", "quorum", "metadata log", "heartbeat", "voted"];

fn start() -> Watch {
    Watch::start(Session::start(CLUSTER, 1).expect("a script")).0
}

/// Types a line, advances by `seconds`, and returns the resulting frames.
fn run_command(watch: &mut Watch, line: &str, seconds: u64) -> Vec<Frame> {
    let mut frames: Vec<Frame> = watch.command(line, false).expect("the command succeeds").1.into_iter().collect();
    let to = watch.position().at + SimDuration::from_secs(seconds);
    loop {
        let (frame, arrived) = watch.play_toward(to);
        frames.extend(frame);
        if arrived {
            return frames;
        }
    }
}

fn controller(scene: &Scene) -> i32 {
    scene.ensemble.as_ref().and_then(|it| it.controller).expect("there is a controller")
}

/// Returns a broker that isn't the controller.
fn non_controller_broker(scene: &Scene) -> i32 {
    if controller(scene) == 2 { 3 } else { 2 }
}

/// Returns the causes of the first mark of this kind.
fn causes(watch: &Watch, frames: &[Frame], kind: MarkKind) -> Vec<String> {
    let mark =
        frames.iter().flat_map(|frame| &frame.chapter.marks).find(|mark| mark.kind == kind).expect("there is one");
    let Answer::Why(Some(explanation)) = watch.answer(&Question::Why(mark.id)) else { panic!("there are causes") };
    explanation.causes.into_iter().map(|cause| cause.text).collect()
}

#[track_caller]
fn assert_prefixes(texts: &[String], prefixes: &[&str]) {
    let is_match = texts.len() == prefixes.len() && texts.iter().zip(prefixes).all(|(text, it)| text.starts_with(it));
    assert!(is_match, "{texts:#?}");
}

#[track_caller]
fn assert_no_kraft(text: &str) {
    assert!(KRAFT_TERMS.iter().all(|word| !text.to_lowercase().contains(word)), "{text}");
}

#[test]
fn the_tree_shows_who_owns_and_who_watches() {
    let watch = start();
    let (scene, now) = (watch.scene(), watch.position().at.0 as f64);
    let host = |id: i32| scene.brokers[&id].host;
    let rows = znode_rows(scene, now);
    let row = |path: &str| rows.iter().find(|row| row.path == path).expect("it is listed");
    assert_eq!((rows[0].path, rows[0].znode.owner), ("/controller", Some(host(controller(scene)))));
    assert_eq!(rows[0].watchers, [1, 2, 3].map(host));
    assert_eq!(row("/brokers/ids").watchers, [host(controller(scene))]);
    assert_eq!((row("/brokers/ids/2").znode.owner, row("/brokers/ids/2").znode.version), (Some(host(2)), 1));
    assert_eq!(rows.iter().filter(|row| row.znode.owner.is_some()).count(), 4);
    let state = row("/brokers/topics/orders/partitions/0/state");
    assert_eq!((state.name, state.depth, state.change), ("/partitions/0/state", 3, Some(ZnodeChange::Created)));
    assert!(znode_rows(scene, now + 60e6).iter().all(|row| row.change.is_none()));
    assert_eq!(waits(scene, watch.position().at), []);
}

#[test]
fn the_cluster_waits_for_a_dead_brokers_session_to_expire() {
    let mut watch = start();
    let id = non_controller_broker(watch.scene());
    run_command(&mut watch, &format!("crash broker {id}"), 2);
    let wait = waits(watch.scene(), watch.position().at).remove(0);
    assert_eq!(
        (&wait.kind, wait.setting),
        (&WaitKind::BrokerSilent { broker: id }, Some("zookeeper.session.timeout.ms"))
    );
    let until = wait.until.expect("a session expires");
    assert!((18_000..=20_000).contains(&until.since(wait.since).as_millis()), "{wait:?}");
    let frames = run_command(&mut watch, "show time()", 20);
    let view = &watch.scene().brokers[&id];
    assert!(view.fenced && view.fenced_since.since(until) < SimDuration::from_millis(50), "{view:?} {until}");
    for line in frames.iter().flat_map(|frame| &frame.lines) {
        assert_no_kraft(&line.text);
    }
    let texts = causes(&watch, &frames, if id == 2 { MarkKind::Election } else { MarkKind::IsrShrinks });
    let silent = format!("ZooKeeper waited for broker {id}’s session to expire (");
    let notified =
        format!("A watch notified the controller (broker {}) that broker {id} was gone.", controller(watch.scene()));
    assert_prefixes(&texts[..4], &["You crashed", &silent, "ZooKeeper expired the broker’s session", &notified]);
}

#[test]
fn the_race_has_a_winner_and_causes() {
    let mut watch = start();
    let dead = controller(watch.scene());
    run_command(&mut watch, "crash controller()", 5);
    assert_eq!(controller(watch.scene()), dead, "it keeps its znode");
    let frames = run_command(&mut watch, "show time()", 18);
    let ensemble = watch.scene().ensemble.clone().expect("it is there");
    let race = ensemble.race.expect("there was one");
    let mut brokers = [vec![dead, race.winner], race.refused].concat();
    brokers.sort_unstable();
    assert_eq!((brokers, ensemble.controller, ensemble.controller_epoch), (vec![1, 2, 3], Some(race.winner), 2));
    let packets: Vec<_> = frames.iter().flat_map(|frame| &frame.sent).collect();
    assert_eq!(packets.iter().filter(|it| it.label() == "create /controller").count(), 2);
    assert!(packets.iter().any(|it| it.is_rejection() && it.summary() == "multi /controller -> NODE_EXISTS"));
    assert!(packets.iter().any(|it| &*it.api == "LeaderAndIsr" && it.summary().starts_with("orders-0: leader")));
    assert!(packets.iter().all(|it| &*it.api != "bytes" && (!it.api.ends_with("ping") || it.is_idle())));
    let won = format!("Broker {} created /controller first, so it became the controller", race.winner);
    let prefixes = [
        "You crashed",
        "ZooKeeper waited for broker",
        "ZooKeeper expired the broker’s session",
        "That triggered the /controller watch for broker",
        &won,
    ];
    assert_prefixes(&causes(&watch, &frames, MarkKind::Controller), &prefixes);
}

#[test]
fn without_a_majority_no_session_expires() {
    let mut watch = start();
    run_command(&mut watch, "crash zookeeper 1", 0);
    run_command(&mut watch, "crash zookeeper 3", 2);
    run_command(&mut watch, "crash broker 2", 1);
    let (scene, now) = (watch.scene(), watch.position().at);
    assert_eq!(waits(scene, now)[0].kind, WaitKind::ZooKeeperLeader { has_majority: false });
    assert!(scene.brokers.values().all(|view| view.session.is_none() && !view.fenced));
    let lead = sheet(&Selection::ZooKeeper(2), scene, now.0 as f64, []).lead;
    assert!(lead.starts_with("ZooKeeper can’t serve requests until 2 of its 3 servers"), "{lead}");
    let start_line = available_actions(&Selection::ZooKeeper(1), scene).remove(0).line;
    run_command(&mut watch, &start_line, 4);
    assert_eq!(waits(watch.scene(), watch.position().at)[0].kind, WaitKind::BrokerSilent { broker: 2 });
}

#[test]
fn every_action_offered_for_a_server_works() {
    let watch = start();
    for offer in available_actions(&Selection::ZooKeeper(2), watch.scene()) {
        assert!(watch.clone().command(&offer.line, false).is_ok(), "{}", offer.line);
    }
}

#[test]
fn crash_captions_are_short_and_use_no_kraft_terms() {
    let mut playback = Playback::open(&CLUSTER.replace("datacenter", "teaching"), 1).expect("a script");
    let dead = controller(playback.player().scene());
    playback.command("crash controller()").expect("the command succeeds");
    let (mut storyteller, mut captions) = (Storyteller::default(), Vec::new());
    // Ten seconds of screen time.
    for _ in 0..600 {
        playback.frame();
        if storyteller.turn(1e3 / 60.0, playback.player()) {
            captions.push(storyteller.caption().plain());
        }
    }
    for text in captions.iter() {
        assert_no_kraft(text);
    }
    let index_of = |fragment: &str| {
        captions.iter().position(|text| text.contains(fragment)).unwrap_or_else(|| panic!("{captions:#?}"))
    };
    assert!(
        index_of(&format!("The controller is not responding. Broker {dead} owns")) < index_of("is the new controller.")
    );
}

#[test]
fn cards_and_sheets_use_zookeeper_terms() {
    let mut watch = start();
    run_command(&mut watch, "crash broker 2", 22);
    let (scene, now) = (watch.scene(), watch.position().at.0 as f64);
    for id in 1..=3 {
        assert_no_kraft(&format!("{:?}", sheet(&Selection::Broker(id), scene, now, [])).replace("fenced: ", ""));
        assert_no_kraft(&Selection::Broker(id).sentence(scene, now));
    }
    let moment = TermMoment { scene, now, messages: 0, selected: None };
    let has_zookeeper_variant =
        |term: &&'static _| !std::ptr::eq(kafka_terrarium::view::Term::in_scene(term, scene), *term);
    let changed: Vec<_> = terms().iter().filter(has_zookeeper_variant).map(|term| term.in_scene(scene)).collect();
    assert_eq!(
        changed.len(),
        include_str!("../../../crates/model/src/terms/zookeeper.txt").matches("\nterm: ").count()
    );
    for term in changed {
        assert_no_kraft(&term.now(&moment).unwrap_or_else(|| panic!("{} has no current value", term.name)));
        assert_no_kraft(term.effect);
    }
}
