//! What the stage, the captions, and the inspector say about share groups.

use super::runs::{Run, SIZES, seek};
use super::{LESSON_SIZE, check_labels, contains_text, picture, play, signals};
use kafka_terrarium::base::SimDuration;
use kafka_terrarium::session::Session;
use terrarium_model::inspector::sheet;
use terrarium_model::picture::{Detail, Picture};
use terrarium_model::playback::Player;
use terrarium_model::scene::Signal;
use terrarium_model::stage::Selection;
use terrarium_model::tour::Cast;
use terrarium_watch::history::Watch;

fn labels<'a>(picture: &'a Picture, term: &str) -> Vec<&'a str> {
    picture.labels.iter().filter(|label| label.term == Some(term)).map(|label| &*label.text).collect()
}

fn play_to_end(script: &str) -> Player {
    let mut watch = Watch::start(Session::start(script, 1).unwrap()).0;
    let end = watch.position().at;
    seek(&mut watch, end)
}

#[test]
fn each_locked_record_shows_its_holder_its_timer_and_its_delivery_count() {
    let run = Run::named("3.9").unwrap();
    for (layout, width, height) in SIZES {
        let picture = run.draw(2, (width, height), Detail::Simple);
        let mut holders: Vec<char> =
            labels(&picture, "acquisition lock").iter().filter_map(|name| name.chars().last()).collect();
        holders.sort_unstable();
        assert_eq!(holders, ['1', '2', '3', '4'], "{layout}");
        assert_eq!(labels(&picture, "delivery count"), ["×1"; 4], "{layout}");
        let timers = picture.labels.iter().filter(|label| ["28 s", "29 s", "30 s"].contains(&&*label.text));
        assert_eq!(timers.count(), 4, "{layout}");
        assert!(
            ["Share group: parcels", "Start offset 0", "lag 6"].iter().all(|it| contains_text(&picture, it)),
            "{layout}"
        );
    }
}

#[test]
fn a_poison_record_is_released_until_it_goes_to_the_dead_letter_queue() {
    let run = Run::named("4.10").unwrap();
    let mut expected = vec!["Release", "×2", "×3", "×4", "×5", "Dead letter", "DLQ"];
    let mut seen = Vec::new();
    play("4.10", (run.tour.start, run.tour.end()), SimDuration::from_millis(20), |player| {
        let picture = picture(player, &run.tour.cast, LESSON_SIZE, Detail::Simple);
        seen.extend(signals(player, &picture));
        if expected.first().is_some_and(|words| contains_text(&picture, words)) {
            expected.remove(0);
        }
    });
    assert_eq!(expected, [""; 0]);
    assert!([Signal::Fetch, Signal::Records, Signal::Accept, Signal::Release].iter().all(|it| seen.contains(it)));
}

#[test]
fn a_lock_runs_down_and_the_inspector_says_who_holds_it() {
    let run = Run::named("share-lock-expiry").unwrap();
    let state = |step: usize| {
        let player = &run.frames[step];
        let sheet = sheet(&Selection::Group("workers".into()), player.scene(), player.now(), []);
        assert_eq!(sheet.title, "Share group workers");
        let rows = &sheet.tables.last().unwrap().rows;
        let row = rows.iter().map(|(cells, _)| cells).find(|cells| cells[2].contains("worker-1") || cells[1] == "2");
        let (holder, left) = row.unwrap()[2].split_once(", ").unwrap();
        (holder.to_owned(), left.trim_end_matches(" s left").parse::<u32>().unwrap(), row.unwrap()[1].clone())
    };
    let (first, later, redelivered) = (state(0), state(2), state(3));
    assert_eq!((&*first.0, &*first.2, &*later.0), ("acquired by worker-1", "1", "acquired by worker-1"));
    assert!(later.1 < first.1 && redelivered.1 == 15, "{first:?} {later:?} {redelivered:?}");
    assert!(redelivered.0 != first.0 && redelivered.2 == "2", "{redelivered:?}");
}

#[test]
fn the_log_bar_stays_with_the_locks_of_a_group_that_lags() {
    let player = play_to_end(
        "cluster --brokers 3 --controllers 1 --set share.coordinator.state.topic.num.partitions=1
         kafka-topics.sh --create --topic orders --replication-factor 3
         consumer slow --count 2 --topic orders --group parcels --share --work 4s \
             --command-property share.acquire.mode=record_limit --command-property max.poll.records=1
         run 15s
         producer checkout --topic orders --rate 10/s
         run 10s",
    );
    let scene = player.scene();
    assert!(scene.group_lag(&scene.groups["parcels"]) > 80);
    for (layout, width, height) in SIZES {
        let picture = picture(&player, &Cast::everyone(), (width, height), Detail::Simple);
        check_labels(&picture, Detail::Simple, layout);
        assert_eq!(labels(&picture, "acquisition lock").len(), 2, "{layout}");
        let start = scene.groups["parcels"].committed[0].1;
        assert!(picture.records.iter().any(|((.., offset), _)| *offset == start), "{layout}");
    }
}
