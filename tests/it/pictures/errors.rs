//! Checks the pictures of the error catalog's scenarios, and generates `www/errors/pages`.

use super::assert_is_current;
use super::runs::{Run, seek};
use crate::errors::{ERRORS_DIR, scenarios};
use kafka_terrarium::session::Session;
use std::fs;
use terrarium_base::SimTime;
use terrarium_errors::{FRAGMENTS, MESSAGES, SCENARIO_PARTS, html};
use terrarium_model::picture::{Detail, Moment, Setup, draw};
use terrarium_model::scenarios::STORY_SEED;
use terrarium_model::tour::Cast;
use terrarium_sim::sim::logs;
use terrarium_teach::lesson::{Stop, check_stops};
use terrarium_watch::history::Watch;

/// The size of a cause's picture.
const CARD: (f64, f64) = (422.0, 420.0);

/// The log for **Try an example**: a slow consumer's, before the fix.
fn example() -> String {
    let script = fs::read_to_string(format!("{ERRORS_DIR}/slow-batch.terra")).unwrap();
    let mut session = Session::start(script.split(SCENARIO_PARTS[0]).next().unwrap(), STORY_SEED).unwrap();
    session.run_lines(u64::MAX);
    let lines = logs::lines(session.world()).filter(|line| line.process == "bill-1");
    let clock = |seconds: u64| format!("02:{:02}:{:02}", seconds / 60, seconds % 60);
    lines.map(|line| format!("{} {} {}\n", clock(line.at.0 / 1_000_000), line.level, line.message)).collect()
}

#[test]
#[ignore = "CI tier"]
fn the_error_pages_are_current_and_their_pictures_prove_their_captions() {
    let title = |id: &str| terrarium_course::lesson(id).expect(id).title.clone();
    let mut files = vec![("index.html".to_owned(), html::index()), ("example.txt".to_owned(), example())];
    files.push(("fragments.txt".into(), FRAGMENTS.into()));
    files.extend(MESSAGES.iter().map(|message| (format!("{}.html", message.id), html::article(message, title))));
    let mut problems = Vec::new();
    for (name, script) in scenarios() {
        let watch = Watch::start(Session::start(&script, STORY_SEED).unwrap()).0;
        let errors = check_stops(&Stop::of_steps(&watch));
        problems.extend(errors.iter().chain(watch.tour_problems()).map(|error| format!("{name}: {}", error.message)));
        files.push((format!("{name}.svg"), Run::of(name, watch).expect(name).draw(0, CARD, Detail::Simple).svg()));
    }
    for (name, text) in &files {
        assert_is_current(&format!("www/errors/pages/{name}"), text);
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    for entry in fs::read_dir(format!("{ERRORS_DIR}/pages")).unwrap() {
        let found = entry.unwrap().file_name();
        assert!(files.iter().any(|(name, _)| found == **name), "delete {found:?} from www/errors/pages");
    }
}

#[test]
fn the_controller_has_noticed_a_crash_at_the_moment_that_it_logs_it() {
    let script = "cluster --brokers 3 --controllers 3\nkafka-topics.sh --create --topic t --replication-factor 3\ncrash broker 2\nrun 15s";
    let mut watch = Watch::start(Session::start(script, 1).unwrap()).0;
    let at = logs::lines(watch.session().world()).find(|line| line.message.starts_with("Fencing broker 2")).unwrap().at;
    for (earlier, phrase) in
        [(2_000_000, "Broker 2 times out in"), (1_000, "Broker 2 is overdue"), (0, "Fencing broker 2")]
    {
        let setup = Setup { width: 1_440.0, height: 746.0, cast: Cast::everyone(), ..Setup::default() };
        let picture = draw(Moment::of(&seek(&mut watch, SimTime(at.0 - earlier))), &setup);
        assert!(picture.svg().contains(phrase), "{phrase}");
    }
}
