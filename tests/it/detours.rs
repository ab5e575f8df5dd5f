//! Tests the copy of a session that a detour starts with.

use crate::branches::{play, seek_to};
use kafka_terrarium::base::{SimDuration, SimTime};
use kafka_terrarium::session::{Session, link_of, save_of_link};
use kafka_terrarium::view::{Branches, BranchesLoader, Goal, Watch};
use terrarium_teach::lesson::{Lesson, lesson_of};
use terrarium_watch::detour::{cancel_script_again, fork};

const SCRIPT: &str = "\
cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer shop --topic orders --rate 2/s
at 30s crash broker 3
run 2s
crash broker 1
run 20s
start broker 1
run 20s
";

/// Copies a session the way the page does: at a moment in its past, and through a link.
fn copy_at(watch: &mut Watch, at: SimTime) -> Session {
    watch.seek(Goal::Time(at));
    watch.continue_seek(u64::MAX);
    let link = link_of(&fork(watch.session(), "Detour").to_save()).unwrap();
    let copy = Session::from_save(&save_of_link(&link).unwrap()).unwrap();
    assert_eq!((copy.world().now(), copy.world().trace_hash()), (at, watch.session().world().trace_hash()));
    assert_eq!((copy.title(), copy.difference()), (Some("Detour"), None));
    copy
}

fn copy_after_the_crash() -> Session {
    copy_at(&mut Watch::start(Session::start(SCRIPT, 1).unwrap()).0, SimTime(10_000_000))
}

#[test]
fn a_copy_has_the_same_past_and_nothing_scripted_in_its_future() {
    let mut copy = copy_after_the_crash();
    copy.command("run 60s").unwrap();
    copy.command("start broker 1").expect("the script didn't start it");
    copy.command("crash broker 3").expect("the script didn't crash it");
}

/// Runs a command in a copy's past, as a detour does, and checks that one undo would remove the new branch.
fn branch_in_past(copy: &Session, at: SimTime, line: &str) -> Branches {
    let mut loader = BranchesLoader::new(&copy.to_save()).unwrap();
    let mut branches = std::iter::repeat_with(|| loader.advance(u64::MAX).unwrap()).flatten().next().unwrap();

    seek_to(&mut branches, Goal::Time(at));
    branches.command(line, true).unwrap();
    cancel_script_again(&mut branches);
    assert!(branches.undoable().undo.unwrap().starts_with("the branch"));
    branches
}

#[test]
fn a_branch_in_a_copys_past_has_nothing_scripted_either() {
    let mut branches = branch_in_past(&copy_after_the_crash(), SimTime(2_000_000), "pause broker 2");

    play(&mut branches, SimTime(60_000_000));
    for line in ["crash broker 1", "crash broker 3"] {
        branches.command(line, false).expect("the script didn't crash it");
    }
}

#[test]
fn a_branch_in_a_copys_past_still_sends_the_scripts_records() {
    let script = "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer shop --topic orders
at 5s crash broker 1
run 6s
send shop key=dave value=rice
run 20s";
    let copy = copy_at(&mut Watch::start(Session::start(script, 1).unwrap()).0, SimTime(20_000_000));
    let mut branches = branch_in_past(&copy, SimTime(4_000_000), "stop broker 1");

    play(&mut branches, SimTime(10_000_000));
    assert_eq!(branches.open().watch.session().world().producer("shop").unwrap().acked(), 1);
}

#[test]
fn canceling_a_script_keeps_what_the_user_scheduled() {
    let mut copy = copy_after_the_crash();
    for line in ["at 20s crash broker 2", "cancel script", "run 15s", "start broker 2"] {
        copy.command(line).expect(line);
    }
    assert_eq!(copy.command("cancel orders").unwrap_err().message, "cannot cancel `orders`: expected `script`");
}

#[test]
fn a_lesson_from_a_copy_has_only_the_commands_that_ran() {
    let mut copy = copy_after_the_crash();
    for line in ["pause broker 2", "run 40s"] {
        copy.command(line).unwrap();
    }
    let lesson = lesson_of(&copy, None).unwrap();
    let faults: Vec<&str> =
        lesson.lines().filter(|line| line.contains(" broker ") || line.contains("cancel")).collect();
    assert_eq!(faults, ["crash broker 1", "pause broker 2"], "{lesson}");
}

#[test]
#[ignore = "CI tier"]
fn every_step_of_a_sample_of_lessons_can_be_copied() {
    for outline in terrarium_course::lessons().iter().step_by(10) {
        let started =
            Lesson::named(kafka_terrarium::lesson::text_of(&outline.id).unwrap(), 1).unwrap().start(1).unwrap();
        let mut watch = started.watched.0;
        let steps: Vec<SimTime> = watch.tour().unwrap().steps.iter().map(|step| step.key).collect();
        for at in [started.told.moments.bet].into_iter().chain(steps) {
            let mut copy = copy_at(&mut watch, at);
            copy.advance_to(at + SimDuration::from_secs(2));
            assert_eq!(copy.stopped(), None, "lesson {} at {at}", outline.id);
        }
    }
}
