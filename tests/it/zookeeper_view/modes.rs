//! Tests comparing one session in ZooKeeper mode and KRaft mode.

use super::CLUSTER;
use kafka_terrarium::lesson::lesson;
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{Branches, Comparison, MarkKind, Pair, PairResponse, Track, Watch};

/// Runs a script followed by the `typed` lines in both modes. Returns the comparison and the time of each side's first
/// crash.
fn compare_modes(script: &str, typed: &[&str]) -> Result<(Comparison, Vec<u64>), String> {
    let mut branches = Branches::new(Watch::start(Session::start(script, 1).expect("a script")));
    for line in typed.iter() {
        branches.command(line, false).expect("the command succeeds");
    }
    let mut pair = Pair::of_modes(branches.open())?;
    let response = std::iter::repeat_with(|| pair.prepare()).flatten().next();
    let Some(PairResponse::Opened(comparison, sides, _)) = response else { panic!("it opens") };
    assert_eq!(sides.iter().map(|(scene, ..)| scene.ensemble.is_some()).collect::<Vec<_>>(), [true, false]);
    let crashes =
        sides.iter().filter_map(|(.., timeline)| timeline.marks.iter().find(|mark| mark.kind == MarkKind::Crash));
    Ok((*comparison, crashes.map(|mark| mark.at.0).collect()))
}

fn seconds(comparison: &Comparison) -> [f64; 2] {
    comparison
        .sides
        .each_ref()
        .map(|side| side.value.trim_end_matches("\u{a0}s").parse().unwrap_or_else(|_| panic!("{comparison:#?}")))
}

#[test]
#[ignore = "CI tier"]
fn a_leader_crash_is_detected_later_with_zookeeper() {
    let kraft = CLUSTER.replace("--zookeeper 3", "--controllers 3");
    let scripted = format!("{CLUSTER}crash broker 2\nrun until leader(orders-0) = 3 within 25s\n");
    // A scripted crash, a typed crash, and a session without any fault.
    for (script, typed) in [(&*scripted, &[][..]), (&kraft, &["crash broker 2"]), (CLUSTER, &[])] {
        let (comparison, crashes) = compare_modes(script, typed).expect("it can be compared");
        assert_eq!((crashes.len(), crashes[0]), (2, crashes[1]), "both crash at the same moment");
        let [zookeeper, kraft] = seconds(&comparison);
        assert!((12.0..=21.0).contains(&zookeeper) && (7.0..=10.5).contains(&kraft), "{}", comparison.sentence);
        assert!(
            comparison.sentence.starts_with("In this run, a new leader")
                && comparison.detail.starts_with("In this run, `shop` stalled for"),
            "{comparison:#?}"
        );
    }
}

#[test]
#[ignore = "CI tier"]
fn writes_wait_for_a_new_controller_only_with_zookeeper() {
    let (comparison, _) = compare_modes(CLUSTER, &["crash controller()"]).expect("it can be compared");
    let [zookeeper, kraft] = seconds(&comparison);
    assert!((12.0..=21.0).contains(&zookeeper) && kraft < 5.0, "{}", comparison.sentence);
    assert!(
        comparison.sentence.contains("new controller") && comparison.detail.ends_with("and never stalled with KRaft."),
        "{comparison:#?}"
    );
}

#[test]
#[ignore = "CI tier"]
fn a_broker_restarted_too_soon_is_reported_instead_of_a_result() {
    let script =
        format!("{}crash broker 2\nrun 10s\nstart broker 2\n", CLUSTER.replace("--zookeeper", "--controllers"));
    let (comparison, _) = compare_modes(&script, &[]).expect("it can be compared");
    assert!(
        comparison.detail.starts_with("With ZooKeeper, broker 2 restarts before its old session expires"),
        "{}",
        comparison.detail
    );
    assert!(comparison.sides.iter().all(|side| side.result.is_none()));
}

#[test]
#[ignore = "CI tier"]
fn the_lesson_has_a_new_leader_on_both_sides() {
    let watched = lesson("8.4").expect("it is there").start(1).expect("it runs").watched;
    let mut pair = Pair::of_modes(&Track::new(watched)).expect("it can be compared");
    let Some(PairResponse::Opened(comparison, ..)) = std::iter::repeat_with(|| pair.prepare()).flatten().next() else {
        panic!("it opens")
    };
    let [zookeeper, kraft] = seconds(&comparison);
    assert!(comparison.sentence.contains("new leader") && zookeeper > kraft, "{}", comparison.sentence);
}

#[test]
#[ignore = "CI tier"]
fn a_zookeeper_config_only_applies_to_its_own_side() {
    let script = CLUSTER.replace("cluster ", "cluster --set zookeeper.session.timeout.ms=6000 ");
    let [zookeeper, kraft] = seconds(&compare_modes(&script, &[]).expect("it can be compared").0);
    assert!(zookeeper < kraft, "{zookeeper} {kraft}");
}

#[test]
fn a_session_with_two_clusters_cannot_be_compared() {
    let result =
        compare_modes("cluster --brokers 1 --controllers 1\ncluster --name B --brokers 1 --controllers 1\n", &[]);
    assert!(result.is_err_and(|why| why.starts_with("A session with two clusters")));
}

#[test]
#[ignore = "CI tier"]
fn an_unhealthy_cluster_is_not_compared_with_a_healthy_one() {
    let kraft = CLUSTER.replace("--zookeeper 3", "--controllers 3");
    let stall = "partition orders-0 --leader 2 --isr 2";
    for (script, typed) in
        [(format!("{kraft}{stall}"), &[][..]), (format!("{kraft}at 20s {stall}"), &[]), (kraft, &[stall])]
    {
        assert!(
            compare_modes(&script, typed).unwrap_err().contains("`partition` commands only work with KRaft"),
            "{script}"
        );
    }
}
