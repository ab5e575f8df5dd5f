//! Measures how long scenarios take on screen at the default settings, from the user's action to its outcome.
//!
//! Given script lines, it instead runs them one at a time, in the first session or in the given script, and reports the
//! playback speed.
//!
//! ```text
//! cargo run --release --example pace
//! cargo run --release --example pace -- [SCRIPT.terra] "crash broker 2" "start broker 2"
//! ```

#![expect(clippy::disallowed_methods, reason = "reads the script file from its arguments")]

use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::script::Error;
use kafka_terrarium::view::{Playback, Player, Scene};

/// The session that a new visitor sees.
const FIRST: &str = include_str!("../../www/scenarios/first.terra");
/// One broker and a group of two consumers.
const ONE: &str = "\
cluster --brokers 1 --controllers 1 --network teaching --set offsets.topic.num.partitions=3 --set offsets.topic.replication.factor=1
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 1
producer checkout --topic orders --rate 6/s
consumer bill-1 --topic orders --group billing
consumer bill-2 --topic orders --group billing
run until delivered(bill-1) > 0 and delivered(bill-2) > 0 within 30s
";
const SEEDS: std::ops::RangeInclusive<u64> = 1..=4;
/// The longest that a scenario may take, in seconds.
const MOST: f64 = 12.0;

/// A user action, and the scene condition that marks its outcome as complete.
struct Story {
    name: &'static str,
    deed: fn(&Scene) -> String,
    is_over: fn(&Scene, &Scene) -> bool,
}

const LEADER: Story = Story {
    name: "a leader crashes, until a new leader is elected",
    deed: |scene| format!("crash broker {}", scene.partitions[&orders()].leader.unwrap_or(1)),
    is_over: leads_anew,
};
const RESTART: Story = Story {
    name: "the only broker restarts, until it leads again",
    deed: |_| "restart broker 1".into(),
    is_over: leads_anew,
};
const MEMBER: Story = Story {
    name: "a consumer crashes, until the group rebalances",
    deed: |_| "crash consumer bill-1".into(),
    is_over: |before, now| {
        let members = |scene: &Scene| scene.groups["billing"].members.clone();
        let assigned = |scene: &Scene| members(scene).iter().map(|member| member.assigned.len()).sum::<usize>();
        members(now).len() < members(before).len() && assigned(now) == assigned(before)
    },
};
const CONTROLLER: Story = Story {
    name: "the active controller crashes, until failover",
    deed: |scene| format!("crash controller {}", scene.quorum.active.unwrap_or(101)),
    is_over: |before, now| now.quorum.active.is_some() && now.quorum.active != before.quorum.active,
};

fn orders() -> TopicPartition {
    TopicPartition::new("orders", 0)
}

fn leads_anew(before: &Scene, now: &Scene) -> bool {
    let (before, now) = (&before.partitions[&orders()], &now.partitions[&orders()]);
    now.leader.is_some() && now.leader_epoch > before.leader_epoch
}

fn main() -> Result<(), Error> {
    let lines: Vec<String> = std::env::args().skip(1).collect();
    if !lines.is_empty() {
        return tell(&lines);
    }
    let patient = FIRST.replace("--network teaching", "--network teaching --set broker.session.timeout.ms=45000");
    let close = FIRST.replace("--network teaching", "--network datacenter");
    let worlds: [(&str, &str, &[Story]); 4] = [
        ("the first session", FIRST, &[LEADER, MEMBER, CONTROLLER]),
        ("a 45 s broker session timeout", &patient, &[LEADER]),
        ("a data center network", &close, &[LEADER, MEMBER, CONTROLLER]),
        ("one broker", ONE, &[RESTART, MEMBER]),
    ];
    for (world, script, stories) in worlds {
        println!("{world}");
        for story in stories {
            let all = SEEDS.map(|seed| took(script, seed, story)).collect::<Result<Vec<f64>, Error>>()?;
            let (least, most) = all.iter().fold((f64::MAX, 0.0_f64), |(least, most), s| (least.min(*s), most.max(*s)));
            let verdict = if most < MOST { "" } else { "  TOO LONG" };
            println!("  {:<55} {least:5.1} to {most:4.1} s{verdict}", story.name);
        }
    }
    Ok(())
}

/// Returns how many seconds a scenario takes on screen.
fn took(script: &str, seed: u64, story: &Story) -> Result<f64, Error> {
    let mut playback = Playback::open(script, seed)?;
    playback.seconds_until(3.0, |_| false);
    let before = playback.player().scene().clone();
    playback.command(&(story.deed)(&before))?;
    Ok(playback.seconds_until(MOST * 3.0, |player| (story.is_over)(&before, player.scene())))
}

/// Runs script lines, and prints the playback state twice a second.
fn tell(lines: &[String]) -> Result<(), Error> {
    let (script, lines) = match lines.split_first() {
        Some((path, lines)) if path.ends_with(".terra") => {
            (std::fs::read_to_string(path).expect("cannot read the script"), lines)
        }
        _ => (FIRST.to_owned(), lines),
    };
    let mut playback = Playback::open(&script, 7)?;
    playback.seconds_until(3.0, |_| false);
    for line in lines {
        println!("--- {line}");
        playback.command(line)?;
        let mut marks = playback.player().timeline().marks().len();
        for half in 0..30 {
            println!("{:5.1} {}", f64::from(half) / 2.0, words(playback.player()));
            playback.seconds_until(0.5, |_| false);
            let all = playback.player().timeline().marks();
            for mark in all[marks.min(all.len())..].iter() {
                println!("          {} {}", mark.at, mark.text);
            }
            marks = all.len();
        }
    }
    Ok(())
}

fn words(player: &Player) -> String {
    let waits: Vec<String> = player.waits().iter().take(3).map(|wait| format!("{:?}", wait.kind)).collect();
    let (at, speed) = (player.now() / 1e6, player.seconds_per_second());
    format!("at {at:.2} s {:?}, {speed:.2} s in 1 s; {}", player.pace(), waits.join("; "))
}
