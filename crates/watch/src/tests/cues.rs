//! Presenter cues in a running session.

use crate::base::SimTime;
use crate::history::Playback;
use terrarium_model::caption::Caption;
use terrarium_model::presentation::Cues;

#[test]
fn a_presenter_sees_the_next_cue() {
    let script = "cluster --brokers 3 --controllers 1\n\
        kafka-topics.sh --create --topic orders --replica-assignment 1:2:3\n\
        producer checkout --topic orders --rate 2/s\nrun 3s\n";
    let mut playback = Playback::open(script, 1).expect("it runs");
    let ready = playback.player().timeline().ready();
    playback.command("crash broker 1").expect("it is up");
    playback.seconds_until(60.0, |player| player.timeline().stops().len() >= 3);
    playback.go_to(SimTime(ready.0 - 1));
    let caption = Caption { headline: "`checkout` writes to `orders`.".into(), ..Caption::default() };
    let cues = Cues::new("A crash", &caption, playback.player());
    assert_eq!((cues.title.as_str(), &cues.said), ("A crash", &(caption.headline.clone(), String::new())));
    assert_eq!(cues.next.first().map(|(_, text)| text.as_str()), Some("`crash broker 1`"));
    assert!(cues.next.len() >= 3 && cues.next.is_sorted_by_key(|(at, _)| *at), "{:?}", cues.next);
    let (last, _) = cues.next.last().expect("there are some").clone();
    playback.go_to(last);
    assert!(!Cues::new("", &caption, playback.player()).next.iter().any(|(at, _)| *at <= last));
}
