//! Tests branches, what-ifs, and side-by-side comparisons.

use kafka_terrarium::base::{SimTime, TopicPartition};
use kafka_terrarium::lesson::lessons;
use kafka_terrarium::session::{LoadError, Session, Tree, link_of, retitled, save_of_link};
use kafka_terrarium::view::{
    BranchEdit, Branches, BranchesLoader, Goal, Owner, Pair, PairPlayer, PairRequest, Position, SeekResult, Subject,
    Watch, WhatIf, position,
};

const CLUSTER: &str = "\
cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer shop --topic orders --rate 2/s --producer-property acks=1
run 2s
";

pub(crate) fn second(n: u64) -> SimTime {
    SimTime(n * 1_000_000)
}

pub(crate) fn start(script: &str) -> Branches {
    Branches::new(Watch::start(Session::start(script, 3).expect("a script")))
}

pub(crate) fn seek_to(branches: &mut Branches, goal: Goal) -> SeekResult {
    assert!(branches.seek(goal), "{goal:?}");
    std::iter::repeat_with(|| branches.continue_seek(goal, 64)).flatten().next().expect("it arrives")
}

pub(crate) fn play(branches: &mut Branches, to: SimTime) {
    let track = branches.open_mut();
    loop {
        let (frame, has_arrived) = track.watch.play_toward(to);
        if let Some(frame) = frame {
            track.chronicle.apply(frame.chapter);
        }
        if has_arrived {
            return;
        }
    }
}

/// Builds a session in which the leader is cut off from its followers, keeps acknowledging writes, and crashes.
pub(crate) fn session_with_loss() -> Branches {
    let mut branches = start(CLUSTER);
    for (at, line) in [
        (10, "cut broker 1 broker 2"),
        (10, "cut broker 1 broker 3"),
        (13, "crash broker 1"),
        (25, "heal"),
        (25, "start broker 1"),
    ] {
        play(&mut branches, second(at));
        branches.command(line, false).expect(line);
    }
    play(&mut branches, second(35));
    branches
}

fn fork(branches: &mut Branches, at: u64, line: &str) {
    seek_to(branches, Goal::Time(second(at)));
    branches.command(line, true).expect(line);
    play(branches, second(at + 3));
}

pub(crate) fn what_if(branches: &mut Branches, change: &WhatIf) -> Option<String> {
    branches.what_if(change);
    seek_to(branches, Goal::WhatIf);
    branches.list().refused
}

fn acks(value: &str) -> WhatIf {
    WhatIf::setting(second(8), Owner::Producer("shop".into()), "acks", value)
}

fn end_positions(branches: &Branches) -> Vec<Position> {
    branches.all().iter().map(|track| position(track.watch.full_session().world())).collect()
}

pub(crate) fn assert_loads_unchanged(branches: &Branches, save: &[u8]) {
    let mut loader = BranchesLoader::new(save).expect("a save");
    let loaded = std::iter::repeat_with(|| loader.advance(500).expect("the save is complete"))
        .flatten()
        .next()
        .expect("it finishes");
    assert_eq!((loaded.list(), end_positions(&loaded)), (branches.list(), end_positions(branches)));
}

fn open(pair: &mut Pair) -> PairPlayer {
    let mut player = std::iter::repeat_with(|| pair.prepare()).flatten().find_map(PairPlayer::new).expect("it opens");
    play_frame(pair, &mut player);
    player
}

fn play_frame(pair: &mut Pair, player: &mut PairPlayer) {
    if let Some(request @ (PairRequest::Seek(to) | PairRequest::Advance(to))) = player.tick(16.0) {
        player.handle_response(pair.move_to(to, request == PairRequest::Seek(to)));
    }
}

pub(crate) fn compare(branches: &Branches) -> (Pair, PairPlayer) {
    let mut pair = Pair::of_branches(branches, branches.list().pair().expect("two")).expect("both are there");
    let player = open(&mut pair);
    (pair, player)
}

#[test]
fn a_command_in_the_past_starts_a_branch_and_keeps_the_original() {
    let mut branches = session_with_loss();
    let before = end_positions(&branches);
    seek_to(&mut branches, Goal::Time(second(9)));
    assert!(branches.command("crash broker 3", false).is_err() && branches.command("crash broker 9", true).is_err());
    branches.command("show time()", true).expect("the command is read-only");
    assert_eq!(end_positions(&branches), before, "none of these starts a branch");
    fork(&mut branches, 9, "crash broker 3");
    assert_eq!((branches.open().branch.name.as_str(), branches.open().end()), ("what if", second(12)));
    let mut scene = branches.open().watch.scene().clone();
    let seek_result = seek_to(&mut branches, Goal::Branch(0));
    assert_eq!((seek_result.frame.position.at, seek_result.tip), (second(12), Some(before[0])));
    seek_result.frame.delta.apply(&mut scene);
    assert_eq!(&scene, branches.open().watch.scene());
    assert!(seek_result.branch.expect("another history").0.marks.iter().all(|mark| mark.text != "crash broker 3"));
}

#[test]
fn undo_removes_commands_then_the_branch_and_redo_restores_them() {
    let mut branches = session_with_loss();
    fork(&mut branches, 11, "crash broker 3");
    branches.command("start broker 3", false).expect("it is down");
    let (list, before) = (branches.list(), end_positions(&branches));
    for (label, branch_count) in [("start broker 3", 2), ("the branch “what if”", 1), ("cut broker 1 broker 3", 1)]
    {
        assert_eq!(branches.undoable().undo.as_deref(), Some(label));
        seek_to(&mut branches, Goal::Undo);
        assert_eq!((branches.undoable().redo.as_deref(), branches.all().len()), (Some(label), branch_count));
    }
    (0..3).for_each(|_| drop(seek_to(&mut branches, Goal::Redo)));
    assert_eq!((branches.list(), end_positions(&branches)), (list, before));
}

#[test]
fn saves_and_links_contain_the_branch_tree() {
    let mut branches = session_with_loss();
    assert_eq!(branches.to_save(), branches.open().watch.full_session().to_save(), "one branch needs no tree");
    fork(&mut branches, 9, "crash broker 3");
    fork(&mut branches, 10, "crash broker 2");
    branches.edit(&BranchEdit::Rename(2, " main ".into()));
    assert_eq!(branches.open().branch.name, "main 2");
    let save = branches.to_save();
    let link = link_of(&retitled(&save, "Other").expect("a save")).expect("a save");
    assert!(link.len() < 1_500, "{}", link.len());
    assert_loads_unchanged(&branches, &save_of_link(&link).expect("a link"));
    assert_eq!(
        position(Session::from_save(&save).expect("a save").world()),
        end_positions(&branches)[2],
        "the open one"
    );
    for id in 0..3 {
        branches.edit(&BranchEdit::Remove(id));
    }
    assert_eq!((branches.all().len(), branches.list().pair()), (2, Some([0, 2])), "the first and the open one stay");
    assert_loads_unchanged(&branches, &branches.to_save());
}

#[test]
fn an_invalid_tree_is_rejected() {
    let mut branches = session_with_loss();
    fork(&mut branches, 9, "crash broker 3");
    let corruptions: [fn(&mut Tree); 6] = [
        |tree| tree.branches.clear(),
        |tree| tree.branches.reverse(),
        |tree| tree.next = 1,
        |tree| tree.branches[0].1 = None,
        |tree| tree.branches[0].1.iter_mut().for_each(|save| save[40] ^= 1),
        |tree| tree.branches[1].0.fork.iter_mut().for_each(|fork| fork.parent = 1),
    ];
    for corrupt in corruptions {
        let mut tree = Tree::of(&branches.to_save()).expect("a save");
        corrupt(&mut tree);
        let save = branches.open().watch.full_session().to_save_with(None, tree);
        assert_eq!(BranchesLoader::new(&save).err(), Some(LoadError::Corrupted));
    }
}

#[test]
#[ignore = "CI tier"]
fn the_tree_loads_unchanged_after_random_actions() {
    for seed in 1..=3_u64 {
        let (mut branches, mut state) = (start(CLUSTER), seed);
        let mut random = |below: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) % below
        };
        for _ in 0..50 {
            let (end, id) = (branches.open().end().0, random(4) as u32);
            let line = format!("{} broker {}", ["crash", "start", "stop"][random(3) as usize], 1 + random(3));
            let goal =
                [Goal::Undo, Goal::Redo, Goal::Branch(id), Goal::Time(SimTime(random(end + 1)))][random(4) as usize];
            match random(12) {
                0 => branches.edit(&BranchEdit::Remove(id)),
                1 => drop(what_if(&mut branches, &WhatIf::command(SimTime(random(end + 1)), &line))),
                2 | 3 => play(&mut branches, SimTime(end + 700_000)),
                4..=6 => drop(branches.command(&line, true)),
                _ => drop(branches.seek(goal).then(|| branches.continue_seek(goal, u64::MAX).expect("it arrives"))),
            }
        }
        seek_to(&mut branches, Goal::Branch(0));
        assert_loads_unchanged(&branches, &branches.to_save());
    }
}

#[test]
fn a_what_if_reruns_later_commands_and_the_comparison_shows_the_effect() {
    let mut branches = session_with_loss();
    assert_eq!(what_if(&mut branches, &acks("all")), None);
    let log =
        |n: usize| branches.all()[n].watch.full_session().log().iter().map(|it| (it.at, &it.line)).collect::<Vec<_>>();
    assert_eq!(log(0), log(1)[1..]);
    let (mut pair, mut player) = compare(&branches);
    let comparison = player.comparison.clone();
    assert_eq!(comparison.sentence, "In this run, Kafka lost 6 orders with `acks=1` and none with `acks=all`.");
    assert!(comparison.contrasts.is_sorted_by_key(|row| row.at));
    assert!(
        comparison
            .contrasts
            .iter()
            .any(|row| row.sides == ["Writes to `orders-0` continue", "Writes to `orders-0` stop"]),
        "{comparison:#?}"
    );
    assert!(comparison.contrasts.iter().all(|row| !row.sides.concat().contains("crash")), "both have it");
    let picture = player.hall(0, true).expect("a partition");
    assert_eq!(picture.rows[0].tape.as_ref().map(|tape| tape.lost.len()), Some(6), "it opens where the loss is seen");
    player.seek(SimTime::ZERO);
    player.toggle();
    while player.playing() {
        play_frame(&mut pair, &mut player);
        assert!(player.players().iter().all(|side| side.now() == player.now()), "one playhead");
    }
    assert!(
        player
            .players()
            .iter()
            .map(|side| side.position().hash)
            .eq(end_positions(&branches).iter().map(|end| end.hash))
    );
    fork(&mut branches, 35, "crash broker 2");
    assert!(compare(&branches).1.comparison.sentence.contains(" in “main” and "), "more than the setting differs");
}

#[test]
fn a_what_if_without_a_loss_says_that_it_describes_one_run() {
    let mut branches = start(CLUSTER);
    play(&mut branches, second(12));
    assert_eq!(what_if(&mut branches, &acks("all")), None);
    let comparison = compare(&branches).1.comparison;
    assert_eq!(
        comparison.sentence,
        "In this run, `acks=1` didn’t wait for the followers, but happened to lose no orders."
    );
    assert_eq!(
        comparison.detail,
        "No leader was replaced. `acks=1` can lose orders if the leader fails before its followers fetch them."
    );
}

#[test]
#[ignore = "CI tier"]
fn both_sides_show_the_same_clients() {
    let others = "producer app --topic orders --rate 5/s\nconsumer billing --topic orders\nrun 1s\n";
    let crash = |client: &str| WhatIf::command(second(8), &format!("crash {client}"));
    for (change, producer) in
        [(acks("all"), "shop"), (crash("producer shop"), "shop"), (crash("consumer billing"), "app")]
    {
        let mut branches = start(&format!("{CLUSTER}{others}"));
        play(&mut branches, second(10));
        assert_eq!(what_if(&mut branches, &change), None);
        let (mut pair, mut player) = compare(&branches);
        let partition = Subject::Partition(TopicPartition::new("orders", 0));
        player.seek(SimTime::ZERO);
        player.toggle();
        while player.playing() {
            play_frame(&mut pair, &mut player);
            for (subject, expected) in
                [(partition.clone(), vec![producer]), (Subject::Topic("orders".into()), vec!["app", "billing", "shop"])]
            {
                player.comparison.subject = Some(subject);
                for side in 0..2 {
                    let picture = player.hall(side, true).expect("a picture");
                    let mut names: Vec<&str> =
                        picture.clients.iter().chain(&picture.readers).map(|it| &*it.name).collect();
                    names.sort_unstable();
                    assert_eq!(names, expected, "side {side} at {} after `{}`", player.now(), change.line);
                }
            }
        }
    }
}

#[test]
fn an_invalid_what_if_creates_no_branch() {
    let mut branches = session_with_loss();
    let before = end_positions(&branches);
    for (change, reason) in [
        (acks("1"), "acks is already 1"),
        (WhatIf::setting(second(8), Owner::Topic("orders".into()), "min.insync.replicas", "many"), "Invalid value"),
        (WhatIf::command(second(8), "crash broker 9"), "no broker 9"),
        (WhatIf::command(second(8), "run 1s"), "changes nothing"),
    ] {
        let rejection = what_if(&mut branches, &change).expect("the change is rejected");
        assert!(rejection.contains(reason), "{rejection}");
        assert_eq!(end_positions(&branches), before);
    }
}

#[test]
#[ignore = "CI tier"]
fn a_script_continues_past_a_line_that_the_what_if_invalidates() {
    let mut branches = start(&format!("{CLUSTER}run 5s\ncrash broker 2\nrun 2s\nstart broker 2\nrun 15s\n"));
    assert_eq!(what_if(&mut branches, &WhatIf::command(second(6), "crash broker 2")), None);
    let rows = compare(&branches).1.comparison.contrasts;
    assert!(rows.iter().any(|row| row.sides == ["`crash broker 2`", "`crash broker 2` is rejected"]), "{rows:#?}");
    assert_loads_unchanged(&branches, &branches.to_save());
    let end = end_positions(&branches)[1];
    play(&mut branches, end.at);
    assert_eq!(branches.open().watch.position(), end);
    assert!(branches.open().watch.scene().broker_process(2).is_up());
}

#[test]
fn a_wrong_prediction_is_compared_to_a_cluster_where_it_is_right() {
    let lesson = lessons().iter().find(|lesson| lesson.heading.id == "6.1").expect("it is in the course");
    let comparison = open(&mut lesson.compare_with_option(0, 1).expect("it has a change")).comparison;
    assert_eq!(comparison.sentence, "In this cluster, your prediction would be right.");
    assert_eq!(comparison.contrasts[0].sides, ["`crash broker 1`", "`stop broker 1`"]);
    assert!(comparison.sides[1].end < second(12) && comparison.sides[0].end > second(17));
    assert!(
        lesson.compare_with_option(1, 1).is_err() && lesson.compare_with_option(9, 1).is_err(),
        "the right answer, and none"
    );
}
