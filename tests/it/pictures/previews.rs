//! Generates `www/previews`: what the static pages show before the engine has arrived (`xtask/src/prerender.rs`).
//!
//! The files are stored so that building the page never has to run a lesson.

use super::{all_runs, assert_is_current, picture};
use serde_json::{Value, json};
use std::fs;
use terrarium_course::{CORE_PARTS, Path};
use terrarium_model::lesson::{ResolvedLesson, Step};
use terrarium_model::picture::Detail;
use terrarium_model::tour::Cast;

/// About the size of a lesson's stage on a laptop.
const SIZE: (f64, f64) = (900.0, 600.0);

/// Everything that a learner sees up to the prediction. It must not give the answer away.
fn preview(lesson: &ResolvedLesson) -> Value {
    let option = |index: usize| {
        let choice = &lesson.choices[index];
        json!({ "index": index, "answer": choice.answer, "reason": choice.reason })
    };
    json!({
        "title": lesson.title,
        "setup": lesson.text,
        "marks": lesson.marks,
        "question": lesson.question,
        "asks_why": lesson.asks_why,
        "action": lesson.deed,
        "options": lesson.order(Step::Bet).into_iter().map(option).collect::<Value>(),
    })
}

#[test]
#[ignore = "CI tier"]
fn the_previews_are_current() {
    let mut files = Vec::new();
    for run in all_runs() {
        let Some((lesson, player)) = &run.setup else { continue };
        let cast = Cast { from_outside: lesson.asks_why, ..run.tour.cast.clone() };
        files.push((format!("{}.svg", run.name), picture(player, &cast, SIZE, Detail::Simple).svg()));
        files.push((format!("{}.json", run.name), format!("{:#}\n", preview(lesson))));
    }
    let ids = |path: Path| path.lessons().iter().map(|lesson| lesson.id.clone()).collect::<Value>();
    let paths = json!({ "core": CORE_PARTS, "build": ids(Path::Build), "run": ids(Path::Run) });
    files.push(("paths.json".to_owned(), format!("{paths:#}\n")));

    for (name, text) in &files {
        assert_is_current(&format!("www/previews/{name}"), text);
    }
    for entry in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/www/previews")).unwrap() {
        let found = entry.unwrap().file_name();
        assert!(files.iter().any(|(name, _)| found == **name), "delete {found:?} from www/previews: it has no lesson");
    }
}
