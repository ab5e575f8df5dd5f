use super::Plan;
use crate::base::{Rng, SimTime};
use crate::history::{Playback, Replay, ReplayProgress, Watch};
use crate::session::Session;
use terrarium_model::playback::{Goal, PlayerExt};
use terrarium_model::scene::{Signal, Tone};
use terrarium_model::tour::{Cast, MAX_STEPS, MIN_CAPTION_MS, Tour};

const FAILOVER: &str = "cluster --brokers 3 --controllers 1 --network teaching
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
kafka-topics.sh --create --topic audit
producer checkout --topic orders
producer logger --topic audit
consumer billing --topic orders --group bills
send checkout key=alice value=tea
run 8s
crash leader(orders-0)
send checkout key=bob value=milk
run until acked(checkout) = 2 within 30s
run 1s
";

const STEPS: &str = "#: cast bills checkout orders-0 controller metadata
#: step \"The crash\" --tone bad --if state(broker 1) = crashed
#: > Broker 1 **crashes**.
#: step \"Fenced\" --if leader(orders-0) != 1
#: > The controller **fences broker 1**.
#: step \"Elected\" --if leader(orders-0) = 2
#: > The controller **elects broker {leader(orders-0)}**.
#: > It picks from the *ISR*.
#: step \"The retry\" --request Produce --from checkout --to \"broker 2\"
#: > `checkout` **retries**.
";

fn watch(script: &str) -> Watch {
    Watch::start(Session::start(script, 1).expect("the script is valid")).0
}

fn problems(script: &str) -> Vec<String> {
    let watch = watch(script);
    watch.tour_problems().iter().map(|it| format!("{}:{}: {}", it.line, it.column, it.message)).collect()
}

fn assert_ordered(tour: &Tour) {
    assert!((1..=MAX_STEPS).contains(&tour.steps.len()));
    assert!(tour.start <= tour.steps[0].from);
    assert!(tour.steps.iter().all(|step| step.from <= step.key), "{:?}", tour.steps);
    assert!(tour.steps.windows(2).all(|pair| pair[0].key < pair[1].from), "{:?}", tour.steps);
}

#[test]
fn declared_steps_are_anchored_to_their_events() {
    let script = format!("{FAILOVER}{STEPS}");
    assert_eq!(problems(&script), [""; 0]);
    let mut playback = Playback::open(&script, 1).expect("the script is valid");
    let tour = playback.player().tour().expect("it has steps").clone();
    assert_ordered(&tour);
    let [crash, fenced, elected, retry] = &tour.steps[..] else { panic!("{:?}", tour.steps) };
    assert_eq!((crash.tone, crash.key.since(crash.from).0), (Tone::Bad, playback.player().hop().0 / 2));
    assert_eq!(
        (&*elected.caption, &*elected.detail),
        ("The controller *elects broker 2*.", "It picks from the *ISR*.")
    );
    assert!(elected.key.since(fenced.from) < playback.player().hop(), "one instant shares one flight");
    playback.go_to(retry.key);
    let write = playback.player().flights().iter().find(|it| it.signal == Signal::Records && !it.response);
    let progress = write.expect("the retry is in flight").progress(retry.key.0 as f64);
    assert!((progress - 0.55).abs() < 0.001, "{progress}");
}

#[test]
fn a_cast_hides_what_it_does_not_name() {
    let cast = watch(&format!("{FAILOVER}{STEPS}")).tour().expect("it has steps").cast.clone();
    let expected: Vec<_> = cast.expected.iter().map(|it| (&*it.name, it.reads, it.group.as_deref())).collect();
    assert_eq!(expected, [("billing", true, Some("bills")), ("checkout", false, None)]);
    assert_eq!(cast.hidden, ["logger".into(), "audit".into()]);
    assert_eq!((cast.records, cast.controller, cast.followers), (2, true, false));
}

#[test]
fn a_script_without_steps_gets_derived_ones_if_anything_happens() {
    let watch = watch(FAILOVER);
    let tour = watch.tour().expect("a broker crashes");
    assert_ordered(tour);
    assert_eq!((&tour.cast, tour.is_declared, tour.end()), (&Cast::everyone(), false, watch.position().at));
    let captions: Vec<&str> = tour.steps.iter().map(|step| &*step.caption).collect();
    assert_eq!(captions[0], "Broker 1 *crashes*.");
    let failover = ["The controller *fences broker 1*.", "Broker 2 *becomes the leader* of `orders-0`."];
    assert!(captions.windows(2).any(|pair| pair == failover), "{captions:?}");
    let (setup, _) = FAILOVER.split_once("crash").expect("it has a crash");
    assert_eq!(self::watch(setup).tour(), None);
}

#[test]
#[ignore = "CI tier"]
fn a_rack_outage_is_the_first_step_after_a_warm_up() {
    let mut elections = 0;
    for rack in ["a", "b", "c"] {
        let watch = watch(&format!(
            "cluster --brokers 3 --controllers 3 --racks a,b,c --network datacenter
             kafka-topics.sh --create --topic orders --replica-assignment 1:2:3 --config min.insync.replicas=3
             run 3s
             producer checkout --topic orders
             run 5s
             reset metrics
             power-loss rack {rack}
             run 20s
             send checkout value=tea
             run 1s"
        ));
        let tour = watch.tour().expect("a rack loses power");
        assert_ordered(tour);
        assert_eq!(tour.steps[0].caption, format!("Every server in rack `{rack}` *loses power*."));
        assert_eq!((tour.steps[0].from.since(tour.start).0, tour.cast.racks), (200_000, true));
        let step = |title: &str| tour.steps.iter().find(|step| step.title == title);
        assert_eq!(tour.cast.voters, step("A new controller").is_some(), "{:?}", tour.steps);
        elections += usize::from(tour.cast.voters);
    }
    assert_eq!(elections, 1);
}

#[test]
fn a_rejected_write_names_its_error() {
    let watch = watch(
        "kafka-topics.sh --create --topic orders --replica-assignment 1:2:3 --config min.insync.replicas=3
         producer checkout --topic orders
         stop broker 3
         run 10s
         send checkout value=tea
         run 1s",
    );
    let steps = &watch.tour().expect("a record is sent").steps;
    let step = steps.iter().find(|step| step.title == "A rejected write").unwrap_or_else(|| panic!("{steps:?}"));
    assert_eq!(step.detail, "The error is `NOT_ENOUGH_REPLICAS`.");
}

#[test]
fn a_fault_before_reset_metrics_is_still_a_step() {
    let watch = watch(&format!("{FAILOVER}reset metrics\nstart broker 1\nrun 1s\n"));
    assert_eq!(watch.tour().expect("a broker crashes").steps[0].caption, "Broker 1 *crashes*.");
}

#[test]
fn health_totals_say_which_other_topics_they_include() {
    let mut playback = Playback::open(&format!("{FAILOVER}{STEPS}#: cast health\n"), 1).expect("the script is valid");
    let key = playback.player().tour().expect("it has steps").end();
    playback.go_to(key);
    let readouts = &playback.player().details().expect("it has a cast").readouts;
    let texts: Vec<&str> = readouts.iter().map(|it| &*it.text).collect();
    assert!(texts.contains(&"Totals include __consumer_offsets and 1 other topic"), "{texts:?}");
}

#[test]
fn derived_steps_follow_the_partition_that_moved() {
    for (crashed, survivor, moved) in [("a", "b", "orders-0"), ("b", "a", "orders-1")] {
        let watch = watch(&format!(
            "cluster --brokers 1 --controllers 1 --network teaching --set offsets.topic.num.partitions=1
             kafka-topics.sh --create --topic orders --partitions 2
             producer checkout --topic orders --rate 1/s --keys uniform:6
             consumer a --topic orders --group g
             consumer b --topic orders --group g
             run 12s
             crash consumer {crashed}
             run 60s"
        ));
        let steps = &watch.tour().expect("a consumer crashes").steps;
        let step = |title: &str| steps.iter().find(|step| step.title == title);
        assert_eq!(step("A new assignment").unwrap().detail, format!("It takes over `{moved}`."));
        let resume = &step("Reading resumes").unwrap().caption;
        assert!(resume.starts_with(&format!("`{survivor}`")) && resume.contains(moved), "{resume}");
        assert_eq!(step("A commit"), None, "the survivor's commits have nothing to do with the crash");
    }
}

#[test]
fn a_bad_line_is_reported_and_the_script_still_runs() {
    let caption = "\n#: > A caption.";
    for (lines, problem) in [
        ("#: stop".to_owned(), "13:4: unknown tour line `stop`: expected `cast`, `step`, or `>`"),
        ("#: cast".into(), "13:8: expected names after `cast`, such as `cast checkout orders`"),
        ("#: cast chekout".into(), "13:9: unknown cast name `chekout`: did you mean `checkout`?"),
        ("#: > Alone".into(), "13:6: cannot attach this `>` text to a step: move it below a `step` line"),
        (format!("#: step \"A --if true{caption}"), "13:9: missing closing quote"),
        (format!("#: step \"A\" --request Prodce{caption}"), "13:23: unknown API `Prodce`: did you mean `Produce`?"),
        (format!("#: step \"A\" --tone{caption}"), "13:13: missing value after `--tone`"),
        (
            format!("#: step \"A\"{caption}"),
            "13:4: missing anchor: add `--request API`, `--response API`, or `--if PREDICATE`",
        ),
        (
            "#: step \"A\" --request Fetch".into(),
            "13:4: missing caption for step \"A\": add a line that starts with `>` below it",
        ),
        (
            format!("#: step \"A\" --if acked(checkout) = 9{caption}"),
            "13:4: step \"A\" never happens: `acked(checkout) = 9` is never true",
        ),
        (
            format!("#: step \"A\" --request ApiVersions --from checkout{caption}"),
            "13:4: step \"A\" never happens: the stage shows no ApiVersions request from `checkout`",
        ),
    ] {
        assert_eq!(problems(&format!("{FAILOVER}{lines}\n")), [problem]);
    }
    let (_, problems) = Plan::of_script(&format!("#: step \"A\" --request Fetch{caption}\n").repeat(8));
    assert_eq!((problems.len(), &*problems[0].message), (1, "too many steps: a tour can have at most 7"));
}

#[test]
fn the_parser_reports_a_position_within_any_line_that_it_rejects() {
    const PIECES: [&str; 24] = [
        "step",
        "cast",
        ">",
        "\"",
        "\"A title\"",
        "--if",
        "--request",
        "--response",
        "--from",
        "--to",
        "--after",
        "--tone",
        "Produce",
        "2s",
        "99999999999999h",
        "warn",
        "leader(orders-0) = 2",
        "{",
        "}",
        "{lost()}",
        "é",
        "\u{a0}",
        "--",
        "(",
    ];
    let mut random = Rng::stream(1, "tour lines");
    let mut steps = 0;
    for _ in 0..2_000 {
        let mut lines: Vec<String> = STEPS.lines().map(str::to_owned).collect();
        let line = &mut lines[random.below(10) as usize];
        let kept = 3 + random.below(line.len() as u64 - 2) as usize;
        line.truncate(kept);
        for _ in 0..random.below(5) {
            *line += [" ", " ", ""][random.below(3) as usize];
            *line += PIECES[random.below(24) as usize];
        }
        let (plan, problems) = Plan::of_script(&lines.join("\n"));
        for problem in problems {
            let line = &lines[problem.line as usize - 1];
            assert!((1..=line.chars().count() + 2).contains(&(problem.column as usize)), "{line}: {problem}");
        }
        assert!(plan.steps.iter().all(|step| (1..=2).contains(&step.lines.len())));
        steps += plan.steps.len();
    }
    assert!(steps >= 3 * 2_000, "one bad line costs at most one step");
}

#[test]
fn a_save_has_the_same_tour_until_history_changes_before_its_end() {
    let reloaded_tour = |watch: &Watch| {
        let mut replay = Replay::new(&watch.full_session().to_save()).expect("it was just saved");
        loop {
            if let ReplayProgress::Whole(whole) = replay.advance(10_000).expect("it replays") {
                return whole.0.tour().cloned();
            }
        }
    };
    for script in [FAILOVER.to_owned(), format!("{FAILOVER}{STEPS}")] {
        let mut watch = watch(&script);
        let tour = watch.tour().expect("a broker crashes").clone();
        watch.command("start broker 1", false).expect("it's down");
        assert_eq!((watch.tour(), reloaded_tour(&watch).as_ref()), (Some(&tour), Some(&tour)));
        watch.seek(Goal::Time(tour.steps[0].key));
        watch.continue_seek(u64::MAX);
        watch.command("start broker 1", true).expect("it's down");
        assert_eq!((watch.tour(), reloaded_tour(&watch)), (None, None));
    }
}

#[test]
fn the_player_follows_the_pace_and_shows_every_slow_flight() {
    let mut playback = Playback::open(&format!("{FAILOVER}{STEPS}"), 1).expect("the script is valid");
    let tour = playback.player().tour().expect("it has steps").clone();
    playback.go_to(tour.start);
    playback.player_mut().stop_at(Some(tour.end()));
    let (started_ms, mut read_ms, mut heartbeat_ms) = (playback.player().played_ms(), [0.0; 4], 0.0);
    while !playback.player().has_stopped() {
        let before = playback.player().played_ms();
        playback.frame();
        let (player, ms) = (playback.player(), playback.player().played_ms() - before);
        if let Some(step) = tour.step_at(player.now()) {
            read_ms[step] += ms;
        }
        if player.flights().iter().any(|it| it.signal == Signal::Heartbeat) && player.hop_ms() > 300.0 {
            heartbeat_ms += ms;
        }
    }
    let seconds = (playback.player().played_ms() - started_ms) / 1e3;
    assert!((seconds - tour.seconds()).abs() < 0.5, "{seconds} and {}", tour.seconds());
    assert!(read_ms.iter().all(|ms| *ms > MIN_CAPTION_MS - 150.0), "{read_ms:?}");
    assert!(heartbeat_ms > 1_300.0, "{heartbeat_ms}");

    playback.go_to(tour.steps[1].key);
    playback.player_mut().stop_at(Some(tour.steps[2].key));
    let stepped = playback.seconds_until(10.0, |player| player.has_stopped());
    assert!(stepped < 1.0, "a single step doesn't wait for the caption to be read: {stepped}");
    assert_eq!(SimTime(playback.player().now() as u64), tour.steps[2].key);
}

#[test]
fn a_run_that_ends_in_a_stall_says_so() {
    let watch = watch(
        "cluster --brokers 3 --controllers 1
         kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
         producer shop --topic orders --rate 5/s
         run 10s
         crash broker 1
         start broker 1
         run 4s",
    );
    let last = watch.tour().expect("a broker crashes").steps.last().unwrap();
    assert_eq!(last.caption, "`shop` still *can’t write* to `orders-0`.");
    assert_eq!(last.detail, "Broker 1 can’t register until its previous session expires.");
}

#[test]
fn a_busy_run_keeps_its_last_step_for_a_consumer_that_has_exited() {
    let watch = watch(
        "cluster --brokers 1
         kafka-topics.sh --create --topic orders --partitions 6
         consumer c1 --topic orders --group billing
         run 10s
         kafka-configs.sh --alter --topic __consumer_offsets --add-config max.message.bytes=450
         consumer more --count 3 --topic orders --group billing
         run 10s
         logs broker 1 --since 10s",
    );
    let tour = watch.tour().expect("the consumers exit");
    assert_ordered(tour);
    assert_eq!(tour.steps.last().unwrap().caption, "Consumer c1 has *stopped running*.");
}
