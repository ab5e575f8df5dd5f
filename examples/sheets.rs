//! Writes contact sheets of every frame that a learner stops on to `target/sheets`. Run it with `cargo xtask sheets`.

#![expect(clippy::disallowed_methods, reason = "this program reads its arguments and writes files")]

use kafka_terrarium::session::Session;
use std::{env, fs, io};
use terrarium_base::format::markup::escape_html;
use terrarium_model::scenarios::{SCENARIOS, STORY_SEED, Scenario};
use terrarium_teach::lesson::{Lesson, Screen, Stop, StopKind, check_stops};
use terrarium_watch::history::Watch;

/// Adding `#blind` to a sheet's URL leaves only the steps, without their captions.
const STYLE: &str = "body{margin:8px;background:var(--bg);color:var(--ink);font:14px var(--font-ui)}\
    main{display:flex;flex-wrap:wrap;gap:8px}figure{margin:0;background:var(--stage)}svg{display:block}\
    figcaption{padding:4px 8px}small{display:block}\
    footer span{display:inline-flex;align-items:center;gap:4px;margin:0 6px}footer svg{width:22px}\
    :target :is(figure:not(.step),b,small){display:none}";

fn main() -> io::Result<()> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/target/sheets");
    fs::create_dir_all(folder)?;
    let mut names: Vec<String> = env::args().skip(1).collect();
    if names.is_empty() {
        names.extend(terrarium_course::lessons().iter().map(|lesson| lesson.id.clone()));
        names.extend(SCENARIOS.iter().filter(|it| it.group.is_some()).map(|it| it.name.to_owned()));
    }
    let mut index = String::new();
    for name in names {
        let (name, stops) = stops(&name).map_err(|error| io::Error::other(format!("{name}: {error}")))?;
        for problem in check_stops(&stops) {
            println!("{name}: {}", problem.message);
        }
        index += &format!("<li>{name}:");
        for screen in Screen::ALL {
            let file = format!("{name}-{}.html", screen.name());
            let figures: String = stops.iter().map(|stop| figure(stop, screen)).collect();
            fs::write(format!("{folder}/{file}"), page(&name, &format!("<main id='blind'>{figures}</main>")))?;
            index += &format!(" <a href='{file}'>{}</a>", screen.name());
        }
    }
    fs::write(format!("{folder}/index.html"), page("Contact sheets", &format!("<ul>{index}</ul>")))?;
    println!("{folder}/index.html");
    Ok(())
}

/// Returns the ID and the stops of a scenario, a lesson of the course, or a file with either.
fn stops(name: &str) -> Result<(String, Vec<Stop>), Box<dyn std::error::Error>> {
    if let Some(scenario) = Scenario::named(name) {
        return Ok((name.into(), Stop::of_steps(&Watch::start(Session::start(scenario.script, STORY_SEED)?).0)));
    }
    if let Some(stem) = name.rsplit('/').next().and_then(|file| file.strip_suffix(".terra")) {
        let session = Session::start(&fs::read_to_string(name)?, STORY_SEED)?;
        return Ok((stem.into(), Stop::of_steps(&Watch::start(session).0)));
    }
    let text =
        terrarium_course::lesson_source(name).map_or_else(|| fs::read_to_string(name), |text| Ok(text.into()))?;
    let lesson = Lesson::named(&text, 1)?;
    Ok((lesson.heading.id.clone(), Stop::of_lesson(&lesson, 1)?))
}

fn figure(stop: &Stop, screen: Screen) -> String {
    let picture = stop.draw(screen);
    let [name, caption, detail] =
        [&stop.name, &stop.text[0], &stop.text[1]].map(|it| escape_html(&picture.apply_aliases(it)));
    let entries: String =
        picture.legend.iter().map(|mark| format!("<span>{}{}</span>", mark.picture().svg(), mark.name())).collect();
    let class = if matches!(stop.kind, StopKind::Step(_)) { "step" } else { "" };
    format!(
        "<figure class='{class}' style='width:{}px'><figcaption>{:.2} s <b>{name}: {caption}</b><small>{detail}</small>\
         </figcaption>{}<footer>{entries}</footer></figure>",
        picture.width.min(740.0),
        stop.player.now() / 1e6,
        picture.svg(),
    )
}

fn page(title: &str, body: &str) -> String {
    let tokens = include_str!("../www/tokens.css");
    format!(
        "<!doctype html><html lang='en'><meta charset='utf-8'><title>{title}</title><style>{tokens}{STYLE}</style>{body}"
    )
}
