//! Plays scenarios at the page's tempo and checks the captions that an audience sees.
//!
//! `UPDATE_GOLDEN=1 cargo test --lib captions` regenerates the golden file. The captions must read well
//! aloud.

use crate::base::reports::Situation;
use crate::base::{SimDuration, SimTime};
use crate::history::{Watch, WatchExt, explain_state};
use crate::script::TypedLine;
use crate::session::Session;
use std::fmt::Write;
use terrarium_legacy::hall::{Hall, HallLane};
use terrarium_model::caption::{
    Caption, CaptionContext, CaptionSpan, CaptionWeight, Captioner, WhyTarget, caption, pieces, subject_summary,
};
use terrarium_model::playback::{Goal, Player, PlayerExt};
use terrarium_model::presentation::Subject;
use terrarium_model::scenarios::Scenario;
use terrarium_model::scene::{Scene, TransactionPart, fixture, waits};
use terrarium_model::timeline::{MarkKind, TimelineLog, beginning};

const GOLDEN_PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/captions.txt");

/// A cluster where `checkout` writes to `orders-0` on brokers 2, 3, and 1.
const ORDERS_SETUP: &str = "\
cluster --brokers 3 --controllers 3 --network teaching --set replica.lag.time.max.ms=10000
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1 --config min.insync.replicas=2
producer checkout --topic orders --rate 2/s --producer-property acks=all
run 6s
";

/// A cluster that needs only one in-sync replica and allows unclean elections.
const UNCLEAN_SETUP: &str = "\
cluster --brokers 2 --controllers 1 --network teaching
kafka-topics.sh --create --topic orders --replica-assignment 1:2 --config unclean.leader.election.enable=true
producer checkout --topic orders --rate 2/s --producer-property acks=all
run 6s
";

/// `orders-0` on brokers 1 and 2, with a reassignment plan that replaces broker 1 with broker 3.
const REASSIGNMENT_SETUP: &str = "\
cluster --brokers 3 --controllers 1 --network teaching
kafka-topics.sh --create --topic orders --replica-assignment 1:2
producer checkout --topic orders --rate 2/s --producer-property acks=all
echo '{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[3,2]}]}' > plan.json
run 6s
";

/// Two partitions, and the group `billing` with two members.
const GROUP_SETUP: &str = "\
cluster --brokers 3 --controllers 1 --network teaching --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
producer checkout --topic orders --rate 4/s --keys uniform:7
consumer c1 --topic orders --group billing --consumer-property session.timeout.ms=10000
consumer c2 --topic orders --group billing --consumer-property session.timeout.ms=10000
run 15s
";

/// A share group with a dead-letter queue, and one member that takes two seconds for a record.
const SHARE_GROUP_SETUP: &str = "\
cluster --brokers 1 --controllers 1 --network teaching --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders
kafka-topics.sh --create --topic dlq.orders --config errors.deadletterqueue.group.enable=true
kafka-configs.sh --entity-type groups --entity-name parcels --alter --add-config \
share.delivery.count.limit=2,share.record.lock.duration.ms=15000,errors.deadletterqueue.topic.name=dlq.orders
producer checkout --topic orders
consumer c1 --topic orders --group parcels --share --work 2s --fail-on bad
run 20s
";

/// A scenario's name, setup script, and commands, each with the simulated seconds to play after it.
type CaptionScenario = (&'static str, &'static str, &'static [(&'static str, u64)]);

const CAPTION_SCENARIOS: &[CaptionScenario] = &[
    ("A leader crashes and comes back", ORDERS_SETUP, &[("crash leader(orders-0)", 18), ("start broker 2", 15)]),
    ("A follower crashes", ORDERS_SETUP, &[("crash broker 1", 18)]),
    ("A leader shuts down gracefully", ORDERS_SETUP, &[("stop broker 2", 18)]),
    ("A leader is paused", ORDERS_SETUP, &[("pause broker 2", 16), ("resume broker 2", 10)]),
    (
        "A partition moves",
        REASSIGNMENT_SETUP,
        &[("kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json", 12)],
    ),
    ("A follower is cut off", ORDERS_SETUP, &[("cut broker 2 broker 3", 20), ("heal", 10)]),
    (
        "A leader is cut off from the controllers",
        ORDERS_SETUP,
        &[("cut broker 2 controller 101", 0), ("cut broker 2 controller 102", 0), ("cut broker 2 controller 103", 16)],
    ),
    ("Two of three controllers crash", ORDERS_SETUP, &[("crash controller 101", 0), ("crash controller 103", 12)]),
    ("The controller crashes", ORDERS_SETUP, &[("crash controller()", 12)]),
    ("Two of three brokers crash", ORDERS_SETUP, &[("crash broker 3", 0), ("crash broker 1", 60)]),
    (
        "All brokers lose power",
        ORDERS_SETUP,
        &[("power-loss broker 1", 0), ("power-loss broker 3", 0), ("power-loss broker 2", 14), ("start broker 2", 12)],
    ),
    (
        "A record with acks=1 is lost",
        ORDERS_SETUP,
        &[
            ("producer kiosk --topic orders --producer-property acks=1", 2),
            ("cut broker 2 broker 3", 0),
            ("cut broker 2 broker 1", 0),
            ("send kiosk value=a", 1),
            ("crash broker 2", 14),
            ("heal", 0),
            ("start broker 2", 10),
        ],
    ),
    ("An unclean election", UNCLEAN_SETUP, &[("crash broker 2", 13), ("crash broker 1", 13), ("start broker 2", 12)]),
    ("A consumer dies", GROUP_SETUP, &[("crash consumer c2", 20)]),
    ("A consumer is closed", GROUP_SETUP, &[("close c2", 10)]),
    ("A consumer joins", GROUP_SETUP, &[("consumer c3 --topic orders --group billing", 10)]),
    (
        "A consumer does not poll in time",
        GROUP_SETUP,
        &[
            ("close c2", 8),
            (
                "consumer c3 --topic orders --group billing --work 20s --consumer-property max.poll.interval.ms=10000",
                40,
            ),
        ],
    ),
    ("A share group's lock expires", SHARE_GROUP_SETUP, &[("send checkout value=tea", 2), ("pause consumer c1", 20)]),
    ("A share group runs out of deliveries", SHARE_GROUP_SETUP, &[("send checkout value=bad", 14)]),
    ("A share consumer joins", SHARE_GROUP_SETUP, &[("consumer c2 --topic orders --group parcels --share", 10)]),
];

/// A simulated page that plays a session.
struct Page {
    watch: Watch,
    player: Player,
    captioner: Captioner,
    /// Each caption shown so far, and for how long.
    shown: Vec<(Caption, f64)>,
    /// The event that **Why?** explained when each of those captions appeared.
    explained: Vec<Option<String>>,
}

/// The duration of one page frame, in milliseconds.
const FRAME_MS: f64 = 33.0;

impl Page {
    fn new(setup: &str) -> Self {
        let (watch, history) = Watch::start(Session::start(setup, 1).expect("the script is valid"));
        let hop = watch.session().world().spec().network.typical_hop();
        let mut player = Player::new(watch.scene().clone(), watch.position(), hop);
        player.load_past(watch.recent_frame(), history);
        let mut page =
            Self { watch, player, captioner: Captioner::default(), shown: Vec::new(), explained: Vec::new() };
        page.update_caption(0.0);
        page
    }

    /// Rewinds the simulation to the moment on screen and runs a typed command there.
    fn command(&mut self, line: &str) {
        self.seek(Goal::Unseen(SimTime(self.player.now() as u64)));
        let (_, frame, _) =
            self.watch.run_typed(&TypedLine::parse(line).unwrap(), false).expect("the command succeeds");
        self.player.receive_frames(frame.into_iter().collect(), self.watch.position(), None, false);
    }

    fn seek(&mut self, goal: Goal) {
        self.player.hold();
        self.watch.seek(goal);
        let seek_result = std::iter::repeat_with(|| self.watch.poll_seek(1_000)).find_map(|seek_result| seek_result);
        self.player.finish_seek(seek_result.expect("it is found"));
    }

    /// Plays this many simulated seconds.
    fn play(&mut self, seconds: u64) {
        let end = self.player.now() + seconds as f64 * 1e6;
        self.player.play();
        while self.player.now() < end {
            if let Some(to) = self.player.tick(FRAME_MS) {
                self.compute(to);
            }
            self.update_caption(FRAME_MS);
        }
        self.player.pause();
    }

    fn compute(&mut self, to: SimTime) {
        self.watch.start_batch();
        let mut frames = Vec::new();
        loop {
            let (frame, arrived) = self.watch.advance_within(to, self.watch.stride_length());
            frames.extend(frame);
            if arrived {
                break;
            }
        }
        self.player.receive_frames(frames, self.watch.position(), None, true);
    }

    /// Returns the event that **Why?** explains for the current caption, or the causes of its subject's state.
    fn why(&self) -> Option<String> {
        match WhyTarget::of(&self.captioner, &self.player)?.1 {
            WhyTarget::Event(id) => {
                Some(self.player.timeline().marks().iter().rfind(|mark| mark.id == id)?.text.clone())
            }
            WhyTarget::State(subject) => {
                let causes = explain_state(&self.watch, &subject, SimTime(self.player.now() as u64));
                Some(Vec::from_iter(causes.into_iter().map(|cause| cause.text)).join(" "))
                    .filter(|text| !text.is_empty())
            }
        }
    }

    fn update_caption(&mut self, ms: f64) {
        if self.captioner.turn(ms, &self.player) {
            self.shown.push((self.captioner.caption().clone(), 0.0));
            self.explained.push(self.why());
        }
        self.shown.last_mut().expect("there is a caption").1 += ms;
    }
}

/// Returns a scenario's captions, noting whether each was shown long enough to read.
fn caption_transcript((title, setup, commands): &CaptionScenario) -> String {
    let mut page = Page::new(setup);
    let mut out = format!("{title}\n");
    let mut shown = 0;
    page.play(2);
    for (line, seconds) in *commands {
        let before = page.shown.len();
        write_captions(&mut out, &page.shown[shown..before]);
        shown = before;
        writeln!(out, "> {line}").expect("writing to a `String` cannot fail");
        page.command(line);
        page.play(*seconds);
    }
    write_captions(&mut out, &page.shown[shown..]);
    if let Some(why) = page.why() {
        writeln!(out, "  Why? {why}").expect("writing to a `String` cannot fail");
    }
    for pair in page.shown.windows(2) {
        let ((current, ms), (next, _)) = (&pair[0], &pair[1]);
        assert!(
            *ms + 1.0 >= current.reading_ms() || next.weight > current.weight,
            "{title}: {} for {ms} ms",
            current.plain()
        );
    }
    for ((caption, _), event) in page.shown.iter().zip(&page.explained) {
        let has_why_button = caption.about.is_some() && caption.weight > CaptionWeight::Calm;
        assert!(event.is_some() || !has_why_button, "{title}: nothing explains {}", caption.plain());
        let longest = caption.plain().split(". ").map(|sentence| sentence.split_whitespace().count()).max();
        assert!(longest <= Some(15), "{}", caption.plain());
        assert!(!caption.plain().contains("__"), "{}", caption.plain());
    }
    out
}

/// Returns the captions shown while a finished script is replayed for this many simulated seconds.
fn replay_captions(script: &str, seconds: u64) -> Vec<String> {
    let mut page = Page::new(script);
    page.seek(Goal::Time(beginning(page.player.timeline().marks()).expect("the script has a command")));
    page.play(seconds);
    page.shown.iter().map(|(caption, _)| caption.plain()).collect()
}

#[test]
#[ignore = "CI tier"]
fn replayed_captions_do_not_mention_later_events() {
    let captions = replay_captions(include_str!("../../../../tests/golden/story-group-classic-eager.terra"), 23);
    let joins = captions.iter().filter_map(|text| text.split_once(" is joining group")).map(|(member, _)| member);
    assert_eq!(joins.collect::<Vec<_>>(), ["c3", "c4"], "{captions:#?}");
    let captions = replay_captions(Scenario::named("slow-followers").expect("the scenario exists").script, 30);
    let gaps = captions.iter().filter_map(|text| text.split_once(" have resumed. For ")?.1.split_once(" s"));
    let gaps: Vec<f64> = gaps.map(|(seconds, _)| seconds.parse().expect("a number")).collect();
    assert!(matches!(gaps[..], [first, second] if first < 7.0 && second > 14.0), "{captions:#?}");
}

#[test]
#[ignore = "CI tier"]
fn captions_give_the_real_reason() {
    let unclean_setup = "cluster --brokers 3 --controllers 1 --network teaching\nkafka-topics.sh --create --topic orders \
        --replica-assignment 1:2,1:3 --config unclean.leader.election.enable=true\nrun 3s\n";
    let cases = [
        (
            ORDERS_SETUP,
            "producer kiosk --topic orders --rate 2/s --producer-property acks=1\nrun 2s\ncrash broker 3\ncrash broker 2\n",
            "Writes from kiosk have resumed.",
            "Writes from checkout have resumed",
        ),
        (ORDERS_SETUP, "crash controller 101\ncrash controller 102\ncrash broker 2\n", "majority", "heartbeat"),
        (
            ORDERS_SETUP,
            "stop broker 1\nrun 3s\nkafka-configs.sh --topic orders --alter --add-config min.insync.replicas=1\n\
             stop broker 2\nrun 3s\ncrash broker 3\nrun 15s\nstart broker 1\n",
            "The controller is waiting for broker 3.",
            "has all the records",
        ),
        (
            unclean_setup,
            "stop broker 2\nstop broker 3\nrun 5s\ncrash broker 1\nstart broker 2\nstart broker 3\n",
            "the elections were unclean",
            "from the in-sync replicas",
        ),
    ];
    let mut failures = Vec::new();
    for (setup, faults, expected, unexpected) in cases {
        let captions = replay_captions(&format!("{setup}{faults}run 45s\n"), 44).join("\n");
        failures.extend((!captions.contains(expected) || captions.contains(unexpected)).then_some(captions));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
#[ignore = "CI tier"]
fn why_explains_the_caption_and_not_a_later_event() {
    let join = "consumer c3 --topic orders --group billing\nrun 8s";
    let cases = [
        (
            ORDERS_SETUP,
            "crash leader(orders-0)\nrun 5s".to_owned(),
            "Broker 2 is not responding",
            "you crashed broker 2",
        ),
        (GROUP_SETUP, format!("crash broker 2\nrun 30s\n{join}"), "Broker 2 is down", "fenced broker 2"),
        (
            ORDERS_SETUP,
            "crash broker 1\nrun 15s\nstop broker 3\nrun 5s\nstart broker 3\nrun 15s".to_owned(),
            "Broker 1 is down",
            "fenced broker 1",
        ),
        (
            ORDERS_SETUP,
            "stop broker 1\nrun 5s\nstop broker 3\nrun 5s\ncut broker 1 broker 3\nrun 1s".to_owned(),
            "checkout can’t write to orders-0",
            "you told broker 1 to shut down. you told broker 3 to shut down.",
        ),
        (
            GROUP_SETUP,
            "crash consumer c2\npause consumer c1 orders-0\nrun 5s".to_owned(),
            "c2 is not responding",
            "you crashed c2",
        ),
    ];
    for (setup, commands, headline, expected) in cases {
        let mut page = Page::new(&format!("{setup}{commands}\n"));
        page.play(1);
        let (caption, event) = (page.captioner.caption().plain(), page.why().unwrap_or_default());
        assert!(caption.starts_with(headline) && event.to_lowercase().contains(expected), "{caption}: {event}");
    }
}

#[test]
fn why_explains_the_election_that_a_caption_reports() {
    let mut page = Page::new(ORDERS_SETUP);
    page.command("crash broker 2");
    page.play(15);
    let position = page.shown.iter().position(|(caption, _)| caption.headline.contains("new leader")).unwrap();
    let election = page.player.timeline().marks().iter().rfind(|mark| mark.kind == MarkKind::Election).unwrap();
    assert_eq!(page.explained[position].as_ref(), Some(&election.text));
}

#[test]
fn a_crashed_broker_in_the_isr_is_not_a_full_recovery() {
    let faults = "stop broker 1\nrun 5s\ncrash broker 3\nstart broker 1\nrun 15s\n";
    let captions = replay_captions(&format!("{ORDERS_SETUP}{faults}"), 19).join("\n");
    let expected = "A replica has caught up on orders-0. Broker 3 still counts as in sync, but it’s not responding.";
    assert!(captions.contains(expected) && !captions.contains("in sync again"), "{captions}");
}

#[test]
fn a_restarted_consumer_is_not_confused_with_its_old_member() {
    let page = Page::new(&format!("{GROUP_SETUP}crash consumer c2\nrestart consumer c2\nrun 5s\n"));
    let (scene, at, timeline) = (page.player.scene(), page.watch.position().at, page.player.timeline());
    let situation = page.player.situation();
    let captions: Vec<String> = waits(scene, at)
        .into_iter()
        .map(|wait| {
            caption(&CaptionContext { scene, situation, at, timeline, waits: &[wait], notable_events: &[] }).plain()
        })
        .collect();
    for expected in [
        "The old c2 is not responding. The coordinator is waiting for c2’s session to expire. session.timeout.ms is 10 s.",
        "Group billing is rebalancing its partitions. The coordinator is waiting for c2’s session to expire. session.timeout.ms is 10 s.",
    ] {
        assert!(captions.iter().any(|text| text == expected), "{captions:#?}");
    }
}

fn write_captions(out: &mut String, captions: &[(Caption, f64)]) {
    for (caption, _) in captions.iter() {
        writeln!(out, "  {}", caption.plain()).expect("writing to a `String` cannot fail");
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "reads the golden file and `UPDATE_GOLDEN`")]
fn captions_match_the_golden_file() {
    let actual: Vec<String> = CAPTION_SCENARIOS.iter().map(caption_transcript).collect();
    let actual = actual.join("\n");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(GOLDEN_PATH, &actual).expect("the golden file is writable");
    }
    let expected = std::fs::read_to_string(GOLDEN_PATH).expect("the golden file exists");
    assert!(actual == expected, "the captions differ from the golden file; they are now:\n{actual}");
}

#[test]
fn seeking_shows_the_caption_for_that_moment() {
    let mut page = Page::new(ORDERS_SETUP);
    page.play(1);
    page.command("crash leader(orders-0)");
    let crashed_at = page.player.now();
    page.play(16);
    page.seek(Goal::Time(SimTime(crashed_at as u64) + SimDuration::from_secs(1)));
    page.update_caption(FRAME_MS);
    let silent = "Broker 2 is not responding. The controller is waiting for broker 2’s heartbeat. broker.session.timeout.ms is 9 s.";
    assert_eq!(page.captioner.caption().plain(), silent);
    let wait = page.captioner.caption().wait.clone().expect("it waits");
    assert_eq!(wait.until.map(|until| until.since(wait.since)), Some(SimDuration::from_secs(9)));
    let mark =
        |page: &Page| page.player.timeline().marks().iter().find(|mark| mark.at.0 as f64 > crashed_at + 1e6).cloned();
    page.seek(Goal::Time(mark(&page).expect("a leader was elected").at));
    page.update_caption(FRAME_MS);
    assert_eq!(page.captioner.caption().headline, "Broker 3 is the *new leader* of `orders-0`.");
}

#[test]
fn a_presentation_shows_why_a_broker_leads() {
    let mut page = Page::new(ORDERS_SETUP);
    page.play(1);
    page.command("crash leader(orders-0)");
    let crashed_at = SimTime(page.player.now() as u64);
    page.play(16);
    let stops = page.player.timeline().stops();
    assert_eq!(stops.iter().filter(|at| **at <= crashed_at).count(), 1, "{stops:?}");
    page.seek(Goal::Time(stops[1]));
    page.update_caption(FRAME_MS);
    // Step forward and back. Each stop has its own caption, however close together they are.
    page.seek(Goal::Time(stops[2]));
    page.update_caption(2_000.0);
    assert!(
        page.captioner.caption().plain().starts_with("Writes from checkout have resumed."),
        "{}",
        page.captioner.caption().plain()
    );
    page.seek(Goal::Time(stops[1]));
    page.update_caption(FRAME_MS);
    assert_eq!(page.captioner.caption().headline, "Broker 3 is the *new leader* of `orders-0`.");
    for _ in 0..20 {
        page.update_caption(500.0);
    }
    assert_eq!(page.captioner.caption().headline, "Broker 3 is the *new leader* of `orders-0`.", "the caption stays");
    let (scene, now) = (page.player.scene(), page.player.now());
    let subject = Subject::next(None, page.captioner.caption(), scene).expect("it is about a partition");
    let hall = Hall::new(&subject, scene, page.player.waits(), &[], now);
    let rows: Vec<_> =
        hall.rows.iter().map(|row| (row.role, row.note.as_ref().map(|(note, _)| note.as_str()))).collect();
    let expected =
        [("follower", None), ("down", Some("its session timed out")), ("leader", Some("in sync, so it was elected"))];
    assert_eq!(rows, expected);
    assert!(hall.rows[2].tape.as_ref().is_some_and(|tape| tape.elected && tape.records.len() == 10));
    let lane = HallLane::new(&subject, scene, page.player.timeline(), now);
    assert_eq!((lane.deeds.len(), lane.outages.len()), (1, 1));
    assert!(lane.writes.len() > 5 && lane.outages[0].1 == lane.now, "{lane:?}");
}

#[test]
fn a_group_presentation_shows_the_assignment() {
    let mut page = Page::new(GROUP_SETUP);
    page.play(1);
    page.command("crash consumer c2");
    page.play(3);
    // Seeking back to the crash shows the caption from that time.
    let stops = page.player.timeline().stops();
    page.seek(Goal::Time(stops[stops.len() - 1]));
    page.update_caption(FRAME_MS);
    assert_eq!(
        page.captioner.caption().plain(),
        "c2 is not responding. The coordinator is waiting for c2’s session to expire. session.timeout.ms is 10 s."
    );
    let (scene, now) = (page.player.scene(), page.player.now());
    let subject = Subject::next(None, page.captioner.caption(), scene);
    assert_eq!(subject, Some(Subject::Group("billing".into())));
    let hall = Hall::new(&subject.expect("a group"), scene, page.player.waits(), &[], now);
    let clients: Vec<_> = hall.clients.iter().map(|it| (&*it.name, it.does.as_str(), it.rows.len())).collect();
    assert_eq!(clients, [("c1", "reads 1 partition", 1), ("c2", "is not responding", 1)]);
    assert_eq!(hall.rows.iter().map(|row| row.name.as_str()).collect::<Vec<_>>(), ["orders-0", "orders-1"]);
}

fn current_caption(scene: &Scene) -> Caption {
    caption(&CaptionContext {
        scene,
        situation: &Situation::default(),
        at: SimTime::ZERO,
        timeline: &TimelineLog::default(),
        waits: &[],
        notable_events: &[],
    })
}

#[test]
fn the_caption_counts_every_partition_that_rejects_writes() {
    let mut scene = fixture::two_faults();
    scene.topics.get_mut("orders").unwrap().min_isr = 3;
    let shown = current_caption(&scene).plain();
    let start = "3 partitions are rejecting writes with acks=all. orders-0 needs 3 in-sync replicas but has 1.";
    assert!(shown.starts_with(start), "{shown}");
}

#[test]
fn a_topics_summary_says_if_it_counts_markers() {
    let (mut scene, topic) = (fixture::two_faults(), Subject::Topic("orders".into()));
    assert!(subject_summary(&topic, &scene).ends_with(" records."));
    for cell in scene.replicas.values_mut().filter_map(|replica| replica.tail.last_mut()) {
        cell.transaction = Some(TransactionPart::Marker { commits: true });
    }
    assert!(subject_summary(&topic, &scene).ends_with(" records, including transaction markers."));
}

#[test]
fn a_lasting_problem_is_captioned_when_nothing_is_pending() {
    let shown = current_caption(&fixture::two_faults());
    let text = "orders-0 is rejecting writes with acks=all. It needs 2 in-sync replicas but has 1. \
                Lag counts only readable records.";
    assert_eq!((shown.plain().as_str(), shown.weight), (text, CaptionWeight::State));
}

#[test]
fn the_idle_caption_describes_the_cluster() {
    let caption_text = |scene| current_caption(&scene).plain();
    assert_eq!(caption_text(Scene::default()), "There are no brokers yet.");
    assert_eq!(caption_text(fixture::scene(&[], &[], &[])), "One broker is ready. There are no topics yet.");
    let one_broker = caption_text(fixture::scene(&[("orders", 3)], &["checkout"], &[]));
    assert_eq!(one_broker, "checkout is writing to orders. One broker stores the records.");
    let mut five_brokers = fixture::cluster(5, 1, &[], &[("orders", 3, 3), ("bills", 1, 3)], [&["a", "b", "c"], &[]]);
    assert_eq!(
        caption_text(five_brokers.clone()),
        "Three producers are writing to orders. Three brokers store a replica of each partition."
    );
    five_brokers.producers.values_mut().next().expect("there are three").topic = "bills".into();
    assert_eq!(
        caption_text(five_brokers),
        "Three producers are writing to two topics. Three brokers store a replica of each partition."
    );
}

/// Captions each wait of a cluster with two faults separately.
#[test]
fn wait_captions_have_at_most_fifteen_words() {
    let (scene, timeline) = (fixture::two_faults(), TimelineLog::default());
    for wait in waits(&scene, SimTime(12_820_000)) {
        let text = caption(&CaptionContext {
            scene: &scene,
            situation: &Situation::default(),
            at: SimTime(u64::MAX),
            timeline: &timeline,
            waits: &[wait],
            notable_events: &[],
        })
        .plain();
        assert!(text.split(". ").all(|sentence| sentence.split_whitespace().count() <= 15), "{text}");
    }
}

#[test]
fn caption_markup_marks_names_and_emphasis() {
    let spans: Vec<CaptionSpan<'_>> = pieces("Broker 3 is the *new leader* of `orders-0`.").collect();
    let expected = [
        CaptionSpan::Plain("Broker 3 is the "),
        CaptionSpan::New("new leader"),
        CaptionSpan::Plain(" of "),
        CaptionSpan::Name("orders-0"),
        CaptionSpan::Plain("."),
    ];
    assert_eq!(spans, expected);
}

#[test]
fn a_late_heartbeat_is_explained_by_the_fault_that_holds_it_up() {
    let setup = GROUP_SETUP.replace("session.timeout.ms=10000", "session.timeout.ms=45000");
    let page = Page::new(&format!("{setup}power-loss coordinator(billing)\nrun 18s\n"));
    let (caption, why) = (page.captioner.caption().plain(), page.why().unwrap());
    assert!(caption.contains("heartbeat is late") && caption.contains("request.timeout.ms is 30 s"), "{caption}");
    assert!(why.starts_with("You cut power to broker") && !why.contains("You started"), "{why}");
}

#[test]
fn a_rebalance_is_explained_by_the_member_that_holds_it_up() {
    let commands = "tune consumer c1 --work 30s\nrun 4s\nconsumer c3 --topic orders --group billing\nrun 10s\n";
    let page = Page::new(&format!("{GROUP_SETUP}{commands}"));
    let why = page.why().unwrap();
    assert!(why.contains("You started c3") && why.contains("waiting for c1, which is too busy to poll"), "{why}");

    // The countdown is for that member's records, and not for the rebalance's timeout.
    let until = page.captioner.caption().wait.as_ref().and_then(|wait| wait.until).unwrap();
    assert!(until.since(page.watch.position().at).0 < 20_000_000, "{until}");
}

#[test]
fn a_new_broker_says_why_it_has_nothing_to_do() {
    let page = Page::new(&format!("{ORDERS_SETUP}broker 4\nrun 10s\n"));
    let caption = page.captioner.caption().plain();
    assert!(
        caption.starts_with("Broker 4 is idle. It has no replicas") && caption.contains("kafka-reassign"),
        "{caption}"
    );
}

#[test]
fn one_send_does_not_keep_a_producer_writing() {
    let setup =
        "cluster --brokers 1\nkafka-topics.sh --create --topic a\nproducer p --topic a\nsend p value=x\nrun 4s\n";
    assert!(Page::new(setup).captioner.caption().plain().starts_with("No producer is writing to a."));
}
