//! Checks that every frame that a learner stops on can be read, and proves what its text says.

use super::picture_check::actors_in;
use super::stops::{Screen, Stop, StopKind};
use crate::script::{Error, Position};
use crate::sim::World;
use terrarium_model::picture::{Fill, Moment, Op, Picture, Reading, Setup, Shape, draw, find_flaws};
use terrarium_model::stage::Selection;
use terrarium_watch::text::text_at;
use terrarium_watch::tour::{call_texts_in, calls_in};

/// The functions that authors use to tell one path from another. They aren't results, so no picture has to show them.
const BOOKKEEPING_FUNCTIONS: [&str; 6] = ["time", "requests", "generation", "epoch", "partition-epoch", "size"];

const NUMBER_WORDS: [&str; 11] =
    ["two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"];

/// Returns what's wrong with the pictures of a run's stops. Each problem is reported once, with its screens.
pub fn check_stops(stops: &[Stop]) -> Vec<Error> {
    let mut errors = Vec::new();
    for stop in stops {
        let pictures = Screen::ALL.map(|screen| stop.draw(screen));
        let mut problems: Vec<(String, Vec<&str>)> = Vec::new();
        for (screen, picture) in Screen::ALL.into_iter().zip(&pictures) {
            let setup = stop.setup(screen);
            let mut found = find_flaws(picture, Moment::of(&stop.player), &setup);
            // These stages grow with their pictures.
            let can_grow = stop.kind == StopKind::Alternate && screen != Screen::Presenter
                || screen == Screen::Phone && matches!(stop.kind, StopKind::Setup | StopKind::Check);
            if picture.height > setup.height && !can_grow {
                found.push(format!("the picture is {} units too tall", picture.height - setup.height));
            }
            found.extend(wrong_values(picture, &stop.world));
            found.extend(missing_from_caption(stop, picture));
            found.extend(missing_evidence(stop, stops, screen, picture));
            if screen == Screen::Phone {
                found.extend(missing_on_phone(&pictures[0], picture));
            }
            for problem in found {
                match problems.iter_mut().find(|(known, _)| *known == problem) {
                    Some((_, screens)) if screens.contains(&screen.name()) => {}
                    Some((_, screens)) => screens.push(screen.name()),
                    None => problems.push((problem, vec![screen.name()])),
                }
            }
        }
        let error = |(problem, screens): (String, Vec<&str>)| {
            Error::new(stop.at, format!("in {}, {problem} ({})", stop.name, screens.join(", ")))
        };
        errors.extend(problems.into_iter().map(error));
    }
    errors.extend(unwatched_records(stops));
    errors
}

/// Evaluates a function call. Returns `None` if it refers to something that doesn't exist.
fn evaluate_call(call: &str, world: &World) -> Option<String> {
    let text = text_at(&format!("{{{call}}}"), Position { line: 1, column: 1 }).ok()?;
    text.resolve(world).ok().filter(|value| value != "none")
}

/// Compares the numbers in a picture with what the script language says about the same world.
pub fn wrong_values(picture: &Picture, world: &World) -> Vec<String> {
    let wrong = picture.readings.iter().filter_map(|reading| {
        let Reading::Value(call, drawn) = reading else { return None };
        let actual = evaluate_call(call, world).filter(|actual| actual != drawn)?;
        Some(format!("`{call}` is {actual}, but the stage shows {drawn}"))
    });
    wrong.collect()
}

/// Checks a verdict's picture against the picture that it has to differ from.
fn missing_evidence(stop: &Stop, stops: &[Stop], screen: Screen, picture: &Picture) -> Vec<String> {
    let other = match stop.kind {
        StopKind::Failed(task) => StopKind::Solved(task),
        StopKind::Solved(_) | StopKind::Alternate => StopKind::Check,
        StopKind::Setup | StopKind::Step(_) | StopKind::Check => return Vec::new(),
    };
    let Some(other) = stops.iter().find(|it| it.kind == other) else { return Vec::new() };
    let mut found = Vec::new();
    for (call, (function, argument)) in call_texts_in(&stop.verdict).into_iter().zip(calls_in(&stop.verdict)) {
        let actual = evaluate_call(call, &stop.world);
        // Nothing is drawn for something that doesn't exist.
        let decides = !BOOKKEEPING_FUNCTIONS.contains(&&*function)
            && actual.is_some()
            && actual != evaluate_call(call, &other.world);
        let is_drawn = match &*function {
            "record" | "partition-of" | "key-of" => picture.readable.iter().any(|it| it == call),
            _ => picture.readable.iter().any(|it| it == call || *it == format!("{function}({argument})")),
        };
        if decides && !is_drawn {
            found.push(format!("the verdict depends on `{call}`, which isn't drawn"));
        }
    }
    if !matches!(stop.kind, StopKind::Solved(_))
        && static_ops(stop, &stop.setup(screen)) == static_ops(other, &stop.setup(screen))
    {
        found.push(format!("the picture is the same as in {}", other.name));
    }
    found
}

/// Draws a stop without what depends on the exact moment: messages, waiting fetches, timers, and animations.
fn static_ops(stop: &Stop, setup: &Setup) -> Vec<Op> {
    let mut ops = draw(
        Moment { in_flight: &[], ..Moment::of(&stop.player) },
        &Setup { has_reduced_motion: true, ..setup.clone() },
    )
    .ops;
    ops.retain(|op| op.fill.is_some());
    ops
}

/// Finds the names, offsets, and counts in a caption or a verdict that its picture doesn't have.
fn missing_from_caption(stop: &Stop, picture: &Picture) -> Vec<String> {
    let scene = stop.player.scene();
    let is_separator = |c: char| !c.is_alphanumeric() && !"-_.".contains(c);
    let is_written = |word: &str| picture.texts().any(|(text, _)| text.split(is_separator).any(|it| it == word));
    let caption = picture.apply_aliases(&stop.text.join(" "));
    let mut missing = Vec::new();
    for name in caption.split('`').skip(1).step_by(2) {
        let is_actor = scene.hosts.values().any(|host| *host.name == *name)
            || scene.groups.contains_key(name)
            || scene.partitions.keys().any(|tp| tp.to_string() == name);
        if is_actor && !is_written(name) {
            missing.push(format!("`{name}`"));
        }
    }
    let brokers = actors_in(&caption, &[]).into_iter().filter(|actor| actor.starts_with("broker "));
    missing.extend(brokers.filter(|broker| !picture.names.contains(broker)));
    let caption = caption.to_lowercase();
    let words: Vec<&str> = caption.split(is_separator).filter(|word| !word.is_empty()).collect();
    let partitions = picture.actors.iter().filter(|(actor, _)| actor.partition().is_some()).count();
    let clients = picture.actors.iter().filter(|(actor, _)| matches!(actor, Selection::Client(_))).count();
    let brokers = picture.actors.iter().filter(|(actor, _)| matches!(actor, Selection::Broker(_))).count();
    for (n, word) in words.iter().enumerate() {
        if *word == "lag" {
            let next = words[n + 1..].iter().find(|word| !["is", "of", "now", "still"].contains(word));
            let lag =
                next.map(|word| word.trim_end_matches('.')).filter(|word| word.parse::<u64>().is_ok_and(|lag| lag > 0));
            missing.extend(lag.filter(|lag| !is_written(lag)).map(|lag| format!("a lag of {lag}")));
        }
        if matches!(*word, "offset" | "offsets") {
            let following = words[n + 1..].iter().filter(|word| !["and", "to", "is", "are", "still"].contains(word));
            let offsets = following.map_while(|word| word.trim_end_matches('.').parse::<i64>().ok());
            let hidden = offsets.filter(|offset| !picture.readings.contains(&Reading::Offset(*offset)));
            missing.extend(hidden.map(|offset| format!("offset {offset}")));
        }
        let Some(count) = word.parse().ok().or_else(|| Some(NUMBER_WORDS.iter().position(|it| it == word)? + 2)) else {
            continue;
        };
        let noun = words.get(n + 1).map_or("", |noun| noun.trim_end_matches('.'));
        let drawn = match noun {
            // A rate isn't a count.
            _ if words.get(n + 2).is_some_and(|next| ["a", "per"].contains(next)) => continue,
            // Neither is a version.
            _ if n > 0 && words[n - 1] == "kafka" => continue,
            "orders" | "records" => picture.tiles,
            "partitions" | "replicas" => partitions,
            "brokers" => brokers,
            "duplicates" => 0,
            "consumers" | "members" | "instances" => clients,
            _ => continue,
        };
        if count > drawn && !is_written(&count.to_string()) {
            missing.push(format!("{count} {noun}"));
        }
    }
    missing.iter().map(|item| format!("the caption mentions {item}, which the stage doesn't show")).collect()
}

/// Finds the numbers, crowns, and errors that only the desktop shows.
fn missing_on_phone(desktop: &Picture, phone: &Picture) -> Vec<String> {
    let mut missing: Vec<String> = Vec::new();
    for reading in &desktop.readings {
        if let Reading::Value(call, _) = reading
            && !phone.readable.contains(call)
        {
            missing.push(format!("`{call}`"));
        }
    }
    let crowns = |picture: &Picture| {
        let is_crown = |op: &&Op| matches!(op.shape, Shape::Glyph { .. }) && op.fill == Some(Fill::Solid("gold"));
        picture.ops.iter().filter(is_crown).count()
    };
    missing.extend((crowns(phone) < crowns(desktop)).then(|| "a leader's crown".into()));
    let errors = |picture: &'_ Picture| -> Vec<String> {
        picture.labels.iter().filter(|label| label.is_error).map(|label| format!("\"{}\"", label.text)).collect()
    };
    // A phone may word an error differently.
    if errors(phone).len() < errors(desktop).len() {
        missing.extend(errors(desktop).into_iter().filter(|text| !errors(phone).contains(text)));
    }
    missing.iter().map(|item| format!("only larger screens show {item}")).collect()
}

/// Reports a record that the Check question's picture has, although no step showed it.
fn unwatched_records(stops: &[Stop]) -> Option<Error> {
    let [last, check] = stops.array_windows().find(|[_, next]| next.kind == StopKind::Check)?;
    // With a steady producer, records keep arriving.
    if check.cast.records == 0 || check.world.producers().any(|(_, producer)| producer.workload().is_some()) {
        return None;
    }
    let replicas = &last.player.scene().replicas;
    let mut records = check.draw(Screen::Desktop).records.into_iter().map(|(record, _)| record);
    let (tp, broker, offset) =
        records.find(|(tp, broker, offset)| replicas.get(&(tp.clone(), *broker)).is_none_or(|it| it.leo <= *offset))?;
    let message =
        format!("offset {offset} of {tp} reaches broker {broker} after the last step: end on a step that shows it");
    Some(Error::new(check.at, message))
}
