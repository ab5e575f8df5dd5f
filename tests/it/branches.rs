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

pub(crate) fn go(branches: &mut Branches, goal: Goal) -> SeekResult {
    assert!(branches.seek(goal), "{goal:?}");
    std::iter::repeat_with(|| branches.seek_on(goal, 64)).flatten().next().expect("it arrives")
}

pub(crate) fn play(branches: &mut Branches, to: SimTime) {
    let track = branches.open_mut();
    loop {
        let (frame, arrived) = track.watch.go_on(to);
        frame.into_iter().for_each(|frame| track.chronicle.hear(frame.chapter));
        if arrived {
            return;
        }
    }
}

/// Builds a session in which the leader is cut off from its followers, keeps acknowledging writes, and crashes.
pub(crate) fn loss() -> Branches {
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
    go(branches, Goal::Time(second(at)));
    branches.command(line, true).expect(line);
    play(branches, second(at + 3));
}

pub(crate) fn what_if(branches: &mut Branches, what: &WhatIf) -> Option<String> {
    branches.what_if(what);
    go(branches, Goal::WhatIf);
    branches.list().refused
}

fn acks(value: &str) -> WhatIf {
    WhatIf::setting(second(8), Owner::Producer("shop".into()), "acks", value)
}

fn ends(branches: &Branches) -> Vec<Position> {
    branches.all().iter().map(|track| position(track.watch.whole().world())).collect()
}

pub(crate) fn assert_loads_whole(branches: &Branches, save: &[u8]) {
    let mut loader = BranchesLoader::new(save).expect("a save");
    let loaded = std::iter::repeat_with(|| loader.go_on(500).expect("it is whole")).flatten().next().expect("it ends");
    assert_eq!((loaded.list(), ends(&loaded)), (branches.list(), ends(branches)));
}

fn open(pair: &mut Pair) -> PairPlayer {
    let mut player = std::iter::repeat_with(|| pair.prepare()).flatten().find_map(PairPlayer::new).expect("it opens");
    frame(pair, &mut player);
    player
}

fn frame(pair: &mut Pair, player: &mut PairPlayer) {
    if let Some(wish @ (PairRequest::Seek(to) | PairRequest::Advance(to))) = player.tick(16.0) {
        player.hear(pair.go(to, wish == PairRequest::Seek(to)));
    }
}

pub(crate) fn compare(branches: &Branches) -> (Pair, PairPlayer) {
    let mut pair = Pair::of_branches(branches, branches.list().pair().expect("two")).expect("both are there");
    let player = open(&mut pair);
    (pair, player)
}

#[test]
fn a_command_in_the_past_starts_a_branch_and_keeps_the_original() {
    let mut branches = loss();
    let before = ends(&branches);
    go(&mut branches, Goal::Time(second(9)));
    assert!(branches.command("crash broker 3", false).is_err() && branches.command("crash broker 9", true).is_err());
    branches.command("show time()", true).expect("it only looks");
    assert_eq!(ends(&branches), before, "none of these starts a branch");
    fork(&mut branches, 9, "crash broker 3");
    assert_eq!((branches.open().branch.name.as_str(), branches.open().end()), ("what if", second(12)));
    let mut scene = branches.open().watch.scene().clone();
    let sought = go(&mut branches, Goal::Branch(0));
    assert_eq!((sought.frame.position.at, sought.tip), (second(12), Some(before[0])));
    sought.frame.delta.apply(&mut scene);
    assert_eq!(&scene, branches.open().watch.scene());
    assert!(sought.branch.expect("another history").0.marks.iter().all(|mark| mark.text != "crash broker 3"));
}

#[test]
fn undo_removes_commands_then_the_branch_and_redo_restores_them() {
    let mut branches = loss();
    fork(&mut branches, 11, "crash broker 3");
    branches.command("start broker 3", false).expect("it is down");
    let (list, before) = (branches.list(), ends(&branches));
    for (words, left) in [("start broker 3", 2), ("the branch “what if”", 1), ("cut broker 1 broker 3", 1)] {
        assert_eq!(branches.undoable().undo.as_deref(), Some(words));
        go(&mut branches, Goal::Undo);
        assert_eq!((branches.undoable().redo.as_deref(), branches.all().len()), (Some(words), left));
    }
    (0..3).for_each(|_| drop(go(&mut branches, Goal::Redo)));
    assert_eq!((branches.list(), ends(&branches)), (list, before));
}

#[test]
fn saves_and_links_contain_the_branch_tree() {
    let mut branches = loss();
    assert_eq!(branches.to_save(), branches.open().watch.whole().to_save(), "one branch needs no tree");
    fork(&mut branches, 9, "crash broker 3");
    fork(&mut branches, 10, "crash broker 2");
    branches.edit(&BranchEdit::Rename(2, " main ".into()));
    assert_eq!(branches.open().branch.name, "main 2");
    let save = branches.to_save();
    let link = link_of(&retitled(&save, "Other").expect("a save")).expect("a save");
    assert!(link.len() < 1_500, "{}", link.len());
    assert_loads_whole(&branches, &save_of_link(&link).expect("a link"));
    assert_eq!(position(Session::from_save(&save).expect("a save").world()), ends(&branches)[2], "the open one");
    (0..3).for_each(|id| branches.edit(&BranchEdit::Remove(id)));
    assert_eq!((branches.all().len(), branches.list().pair()), (2, Some([0, 2])), "the first and the open one stay");
    assert_loads_whole(&branches, &branches.to_save());
}

#[test]
fn an_invalid_tree_is_rejected() {
    let mut branches = loss();
    fork(&mut branches, 9, "crash broker 3");
    let damages: [fn(&mut Tree); 6] = [
        |tree| tree.branches.clear(),
        |tree| tree.branches.reverse(),
        |tree| tree.next = 1,
        |tree| tree.branches[0].1 = None,
        |tree| tree.branches[0].1.iter_mut().for_each(|save| save[40] ^= 1),
        |tree| tree.branches[1].0.fork.iter_mut().for_each(|fork| fork.parent = 1),
    ];
    for damage in damages {
        let mut tree = Tree::of(&branches.to_save()).expect("a save");
        damage(&mut tree);
        let save = branches.open().watch.whole().to_save_with(None, tree);
        assert_eq!(BranchesLoader::new(&save).err(), Some(LoadError::Corrupted));
    }
}

#[test]
fn the_tree_loads_unchanged_after_random_actions() {
    for seed in 1..=3_u64 {
        let (mut branches, mut state) = (start(CLUSTER), seed);
        let mut draw = |below: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) % below
        };
        for _ in 0..50 {
            let (end, id) = (branches.open().end().0, draw(4) as u32);
            let line = format!("{} broker {}", ["crash", "start", "stop"][draw(3) as usize], 1 + draw(3));
            let goal = [Goal::Undo, Goal::Redo, Goal::Branch(id), Goal::Time(SimTime(draw(end + 1)))][draw(4) as usize];
            match draw(12) {
                0 => branches.edit(&BranchEdit::Remove(id)),
                1 => drop(what_if(&mut branches, &WhatIf::command(SimTime(draw(end + 1)), &line))),
                2 | 3 => play(&mut branches, SimTime(end + 700_000)),
                4..=6 => drop(branches.command(&line, true)),
                _ => drop(branches.seek(goal).then(|| branches.seek_on(goal, u64::MAX).expect("it arrives"))),
            }
        }
        go(&mut branches, Goal::Branch(0));
        assert_loads_whole(&branches, &branches.to_save());
    }
}

#[test]
fn a_what_if_reruns_later_commands_and_the_comparison_shows_the_effect() {
    let mut branches = loss();
    assert_eq!(what_if(&mut branches, &acks("all")), None);
    let log = |n: usize| branches.all()[n].watch.whole().log().iter().map(|it| (it.at, &it.line)).collect::<Vec<_>>();
    assert_eq!(log(0), log(1)[1..]);
    let (mut pair, mut player) = compare(&branches);
    let it = player.comparison.clone();
    assert_eq!(it.sentence, "In this run, Kafka lost 6 orders with `acks=1` and none with `acks=all`.");
    assert!(it.contrasts.is_sorted_by_key(|row| row.at));
    assert!(
        it.contrasts.iter().any(|row| row.sides == ["Writes to `orders-0` continue", "Writes to `orders-0` stop"]),
        "{it:#?}"
    );
    assert!(it.contrasts.iter().all(|row| !row.sides.concat().contains("crash")), "both have it");
    let hall = player.hall(0, true).expect("a partition");
    assert_eq!(hall.rows[0].tape.as_ref().map(|tape| tape.lost.len()), Some(6), "it opens where the loss is seen");
    player.seek(SimTime::ZERO);
    player.toggle();
    while player.playing() {
        frame(&mut pair, &mut player);
        assert!(player.players().iter().all(|side| side.now() == player.now()), "one playhead");
    }
    assert!(player.players().iter().map(|side| side.position().hash).eq(ends(&branches).iter().map(|end| end.hash)));
    fork(&mut branches, 35, "crash broker 2");
    assert!(
        compare(&branches).1.comparison.sentence.contains(" in “main” and "),
        "the setting is not all that differs"
    );
}

#[test]
fn a_what_if_without_a_loss_says_that_it_describes_one_run() {
    let mut branches = start(CLUSTER);
    play(&mut branches, second(12));
    assert_eq!(what_if(&mut branches, &acks("all")), None);
    let it = compare(&branches).1.comparison;
    assert_eq!(it.sentence, "In this run, `acks=1` didn’t wait for the followers, but happened to lose no orders.");
    assert_eq!(
        it.detail,
        "No leader was replaced. `acks=1` can lose orders if the leader fails before its followers fetch them."
    );
}

#[test]
fn both_sides_show_the_same_clients() {
    let others = "producer app --topic orders --rate 5/s\nconsumer billing --topic orders\nrun 1s\n";
    let crash = |client: &str| WhatIf::command(second(8), &format!("crash {client}"));
    for (what, producer) in
        [(acks("all"), "shop"), (crash("producer shop"), "shop"), (crash("consumer billing"), "app")]
    {
        let mut branches = start(&format!("{CLUSTER}{others}"));
        play(&mut branches, second(10));
        assert_eq!(what_if(&mut branches, &what), None);
        let (mut pair, mut player) = compare(&branches);
        let partition = Subject::Partition(TopicPartition::new("orders", 0));
        player.seek(SimTime::ZERO);
        player.toggle();
        while player.playing() {
            frame(&mut pair, &mut player);
            for (subject, expected) in
                [(partition.clone(), vec![producer]), (Subject::Topic("orders".into()), vec!["app", "billing", "shop"])]
            {
                player.comparison.subject = Some(subject);
                for side in 0..2 {
                    let hall = player.hall(side, true).expect("a picture");
                    let mut names: Vec<&str> = hall.clients.iter().chain(&hall.readers).map(|it| &*it.name).collect();
                    names.sort_unstable();
                    assert_eq!(names, expected, "side {side} at {} after `{}`", player.now(), what.line);
                }
            }
        }
    }
}

#[test]
fn an_invalid_what_if_creates_no_branch() {
    let mut branches = loss();
    let before = ends(&branches);
    for (what, why) in [
        (acks("1"), "acks is already 1"),
        (WhatIf::setting(second(8), Owner::Topic("orders".into()), "min.insync.replicas", "many"), "Invalid value"),
        (WhatIf::command(second(8), "crash broker 9"), "no broker 9"),
        (WhatIf::command(second(8), "run 1s"), "changes nothing"),
    ] {
        let refused = what_if(&mut branches, &what).expect("it is refused");
        assert!(refused.contains(why), "{refused}");
        assert_eq!(ends(&branches), before);
    }
}

#[test]
fn a_script_continues_past_a_line_that_the_what_if_invalidates() {
    let mut branches = start(&format!("{CLUSTER}run 5s\ncrash broker 2\nrun 2s\nstart broker 2\nrun 15s\n"));
    assert_eq!(what_if(&mut branches, &WhatIf::command(second(6), "crash broker 2")), None);
    let rows = compare(&branches).1.comparison.contrasts;
    assert!(rows.iter().any(|row| row.sides == ["`crash broker 2`", "`crash broker 2` is rejected"]), "{rows:#?}");
    assert_loads_whole(&branches, &branches.to_save());
    let end = ends(&branches)[1];
    play(&mut branches, end.at);
    assert_eq!(branches.open().watch.position(), end);
    assert!(branches.open().watch.scene().broker_process(2).is_up());
}

#[test]
fn a_wrong_prediction_is_compared_to_a_cluster_where_it_is_right() {
    let lesson = lessons().iter().find(|lesson| lesson.heading.id == "6.1").expect("it is in the course");
    let it = open(&mut lesson.beside(0, 1).expect("it has a change")).comparison;
    assert_eq!(it.sentence, "In this cluster, your prediction would be right.");
    assert_eq!(it.contrasts[0].sides, ["`crash broker 1`", "`stop broker 1`"]);
    assert!(it.sides[1].end < second(12) && it.sides[0].end > second(17));
    assert!(lesson.beside(1, 1).is_err() && lesson.beside(9, 1).is_err(), "the right answer, and none");
}
