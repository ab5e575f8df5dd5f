//! The grid, which large clusters are drawn as.

use super::contains_text;
use super::evidence::SANDBOXES;
use super::runs::seek;
use kafka_terrarium::base::{SimTime, TopicPartition};
use kafka_terrarium::session::Session;
use terrarium_base::reports::EpisodeSubject;
use terrarium_model::picture::{Detail, Fill, Moment, Picture, Setup, Shape, Spotlight, draw, find_flaws};
use terrarium_model::playback::{Player, PlayerExt};
use terrarium_model::scenarios::Scenario;
use terrarium_model::scene::Scene;
use terrarium_model::stage::controls::{Button, buttons};
use terrarium_model::stage::{Rect, Selection};
use terrarium_model::timeline::TimelineLog;
use terrarium_model::tour::Cast;
use terrarium_watch::history::Watch;

/// The stage next to the drawer, in windows of 1440 × 900 and 1280 × 720.
const NEXT_TO_DRAWER: [(f64, f64); 2] = [(856.0, 746.0), (746.0, 570.0)];

/// The end of a run, and its history.
struct Run(Player, TimelineLog);

impl Run {
    fn new(script: &str) -> Self {
        let (mut watch, history) = Watch::start(Session::start(script, 1).unwrap());
        let (mut timeline, end) = (TimelineLog::default(), watch.position().at);
        timeline.apply(history);
        Self(seek(&mut watch, end), timeline)
    }

    fn scene(&self) -> &Scene {
        self.0.scene()
    }

    fn moment(&self) -> Moment<'_> {
        Moment { timeline: Some(&self.1), ..Moment::of(&self.0) }
    }
}

fn three_racks(commands: &str) -> Run {
    Run::new(&format!("{}{commands}\n", Scenario::named("three-racks").unwrap().script))
}

/// Draws a grid that marks every move since 13 s, and checks that it's readable.
fn grid(run: &Run, (width, height): (f64, f64), detail: Detail) -> Picture {
    let episode = Some((SimTime(13_000_000), SimTime(u64::MAX)));
    let setup = Setup { width, height, detail, episode, cast: Cast::everyone(), ..Setup::default() };
    let picture = draw(run.moment(), &setup);
    assert!(picture.is_grid);
    assert_eq!(find_flaws(&picture, run.moment(), &setup), [""; 0], "{width} × {height}, {detail:?}");
    picture
}

/// Returns the partition of each cell in an actor's row that has a color.
fn cells(picture: &Picture, actor: &Selection, color: &'static str) -> Vec<TopicPartition> {
    let row = picture.area_of(actor).unwrap();
    let column = |area: &Rect| {
        let is_above = |column: &Rect| column.h > 40.0 && (column.x..column.right()).contains(&area.center());
        picture.actors.iter().find_map(|(it, column)| it.partition().filter(|_| is_above(column))).cloned()
    };
    let cell = |shape: &Shape| match shape {
        Shape::Box(area, _) if (row.y..row.bottom()).contains(&area.middle()) && area.w < 25.0 => column(area),
        _ => None,
    };
    picture.ops.iter().filter(|op| op.fill == Some(Fill::Solid(color))).filter_map(|op| cell(&op.shape)).collect()
}

fn led_by(run: &Run, broker: i32) -> Vec<TopicPartition> {
    let led = run.scene().partitions.iter().filter(|(tp, it)| it.leader == Some(broker) && !tp.topic.starts_with('_'));
    led.map(|(tp, _)| tp.clone()).collect()
}

#[test]
fn a_failover_marks_each_new_leader_and_moves_no_row_or_column() {
    let [before, during, after] = ["", "crash broker 4\nrun 3s", "crash broker 4\nrun 15s"].map(three_racks);
    let lost = led_by(&before, 4);
    assert_eq!(lost.len(), 6);

    for size in NEXT_TO_DRAWER {
        let pictures = [&before, &during, &after].map(|run| grid(run, size, Detail::Simple));
        assert!(pictures.iter().all(|it| it.height == size.1 && it.actors == pictures[0].actors), "{size:?}");
        assert_eq!(cells(&pictures[1], &Selection::Broker(4), "shelf"), lost, "its crowns stay until the election");
        assert!(contains_text(&pictures[2], "Crashed") && contains_text(&pictures[2], "18 under-replicated"));

        for broker in 1..=6 {
            let taken = Vec::from_iter(led_by(&after, broker).into_iter().filter(|tp| lost.contains(tp)));
            assert_eq!(cells(&pictures[2], &Selection::Broker(broker), "gold"), taken, "broker {broker}");
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn a_rebalance_marks_the_partitions_that_changed_hands() {
    let [before, during, after] =
        ["", "crash consumer ship-2\nrun 5s", "crash consumer ship-2\nrun 52s"].map(three_racks);
    let member = |name: &str| Selection::Client(before.scene().consumers[name].host);
    let assigned = |run: &Run, name: &str| run.scene().consumers[name].assigned.clone();

    let picture = grid(&during, NEXT_TO_DRAWER[0], Detail::Simple);
    assert_eq!(cells(&picture, &member("ship-2"), "shelf"), assigned(&before, "ship-2"));

    let picture = grid(&after, NEXT_TO_DRAWER[0], Detail::Simple);
    for name in ["ship-1", "ship-3", "bill-1"] {
        let gained =
            Vec::from_iter(assigned(&after, name).into_iter().filter(|tp| !assigned(&before, name).contains(tp)));
        assert_eq!(
            (cells(&picture, &member(name), "gold"), gained.len()),
            (gained, if name == "bill-1" { 0 } else { 3 })
        );
    }

    for (run, size) in [&before, &during, &after].into_iter().flat_map(|it| SANDBOXES.map(|size| (it, size))) {
        super::DETAILS.into_iter().for_each(|detail| drop(grid(run, size, detail)));
    }
}

#[test]
fn no_button_covers_text_or_another_button() {
    let run = three_racks("");
    for size in NEXT_TO_DRAWER.into_iter().chain([SANDBOXES[3]]) {
        let picture = grid(&run, size, Detail::Simple);

        // A rack's button is the transparent area around its name.
        let drawn = buttons(&picture, run.scene(), None).into_iter().filter(|(it, _)| !matches!(it, Button::Rack(_)));
        let areas = Vec::from_iter(drawn.map(|(_, area)| area.grown(-1.0)));
        assert!(areas.len() >= 11, "{size:?}: {}", areas.len());

        for (index, area) in areas.iter().enumerate() {
            assert_eq!(picture.texts().find(|(_, text)| text.overlaps(area)), None, "{size:?}");
            assert!(areas[..index].iter().all(|other| !other.overlaps(area)), "{size:?}");
        }
    }
}

#[test]
#[ignore = "CI tier"]
fn a_hundred_brokers_with_a_thousand_partitions_scroll_and_take_few_shapes() {
    let script = "cluster --brokers 100 --controllers 1 --network datacenter
kafka-topics.sh --create --topic events --partitions 1000 --replication-factor 3\nrun 1s\ncrash broker 7\nrun 1s\n";
    let picture = grid(&Run::new(script), SANDBOXES[0], Detail::Simple);

    assert!(picture.height < 2_000.0 && picture.ops.len() < 1_000, "{} {}", picture.height, picture.ops.len());
    assert!(contains_text(&picture, "7 Crashed") && contains_text(&picture, "Broker 100"));
    assert_eq!(picture.rows.iter().flatten().count(), 1 + 100 + 1_000);
}

#[test]
#[ignore = "CI tier"]
fn idle_topics_fold_before_busy_ones() {
    let topic =
        |name: String| format!("kafka-topics.sh --create --topic {name} --partitions 3 --replication-factor 2\n");
    let topics: String = (10..40).map(|n| format!("app-{n}")).chain(["orders".into()]).map(topic).collect();
    let script =
        format!("cluster --brokers 9 --controllers 1\n{topics}producer shop --topic orders --rate 9/s\nrun 3s\n");
    let run = Run::new(&script);

    for size in SANDBOXES {
        let picture = grid(&run, size, Detail::Simple);
        let named = picture.labels.iter().filter(|label| label.text.starts_with("app-")).count();
        assert!(contains_text(&picture, "orders") && contains_text(&picture, "93 partitions: all healthy"));
        assert!(contains_text(&picture, &format!("+{} topics", 30 - named)), "{size:?}");
    }
    assert!((10..40).all(|n| contains_text(&grid(&run, (2_400.0, 700.0), Detail::Simple), &format!("app-{n}"))));
}

#[test]
fn a_spotlight_fits_a_phone_and_has_only_the_outages_actors() {
    let run = three_racks("crash broker 4\nrun 3s");
    let stalls = &run.0.situation().stalls;
    assert!(stalls.iter().any(|stall| matches!(stall.subject, EpisodeSubject::Group(_))));

    for (stall, (width, height)) in stalls.iter().flat_map(|it| [(it, (422.0, 212.0)), (it, (350.0, 260.0))]) {
        let spotlight = Some(Spotlight { subject: stall.subject.clone(), partitions: stall.partitions.clone() });
        let setup = Setup { width, height, spotlight, cast: Cast::everyone(), ..Setup::default() };
        let picture = draw(run.moment(), &setup);
        assert_eq!((picture.height, &picture.dropped[..]), (height, &[][..]), "{}", stall.client);
        assert_eq!(picture.labels.iter().find(|label| label.is_cut), None);

        let replicas = &run.scene().partitions[&stall.partitions[0]].replicas;
        assert!(replicas.iter().all(|id| picture.area_of(&Selection::Broker(*id)).is_some()), "{}", stall.client);
        let clients = picture.actors.iter().filter(|(actor, _)| matches!(actor, Selection::Client(_))).count();
        assert_eq!(clients, if matches!(stall.subject, EpisodeSubject::Group(_)) { 3 } else { 1 });
    }
}
