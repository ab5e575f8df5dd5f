//! Checks that a lesson's pictures agree with its text.

use super::parts::Lesson;
use super::run::StartedLesson;
use crate::base::SimTime;
use crate::script::Error;
use terrarium_model::picture::{Detail, Moment, Picture, Setup, draw};
use terrarium_model::tour::TourStep;
use terrarium_watch::history::{Playback, PlaybackExt};
use terrarium_watch::tour::{PlanExt, calls_in};

/// The most characters that a caption can have.
const MAX_CAPTION_LEN: usize = 70;

/// The size of the stage that the checks draw.
const STAGE_SIZE: (f64, f64) = (1040.0, 654.0);

impl Lesson {
    /// What's wrong with the captions and pictures of the run with this seed.
    pub(super) fn check_pictures(&self, seed: u64, actors: &[String]) -> Vec<Error> {
        let StartedLesson { told: resolved, watched, .. } = match self.start(seed) {
            Ok(started) => started,
            Err(error) => return vec![error],
        };
        let Some(tour) = watched.0.tour().cloned() else { return Vec::new() };
        let setup = Setup {
            width: STAGE_SIZE.0,
            height: STAGE_SIZE.1,
            detail: Detail::Simple,
            cast: tour.cast,
            ..Setup::default()
        };
        let mut playback = Playback::start(watched);
        let mut picture_at = |at: SimTime| -> Picture {
            playback.go_to(at);
            draw(Moment::of(playback.player()), &setup)
        };
        let (mut problems, mut readable) = (Vec::new(), picture_at(resolved.moments.end).readable);
        for (index, step) in tour.steps.iter().enumerate() {
            let picture = picture_at(step.key);
            let at = self.plan.caption_position(index).unwrap_or(self.deed.at);
            for actor in actors_in(&step.caption, actors).into_iter().filter(|actor| !picture.names.contains(actor)) {
                let message = format!(
                    "the caption of step \"{}\" names `{actor}`, which isn't on the stage at that step: add it to the \
                     cast, or reword the caption",
                    step.title
                );
                problems.push(Error::new(at, message));
            }
            readable.extend(picture.readable);
        }
        for (choice, _) in
            self.choices.iter().zip(&resolved.choices).filter(|(_, resolved_choice)| resolved_choice.holds)
        {
            // The clock isn't part of the picture, but it's always next to it. The others always get a readout.
            let always_shown = ["time", "slowest-ack", "longest-stall", "unprocessed", "skipped", "duplicates"];
            let calls = calls_in(&choice.holds.text).into_iter().filter(|(name, _)| !always_shown.contains(&&**name));
            let mut hidden: Vec<String> = Vec::new();
            for call in calls.map(|(name, argument)| format!("{name}({argument})")) {
                if !readable.contains(&call) && !hidden.contains(&call) {
                    hidden.push(call);
                }
            }
            problems.extend(hidden.into_iter().map(|call| {
                let message = format!(
                    "the right answer depends on `{call}`, which the stage never shows: extend the cast, or ask about \
                     something that's visible"
                );
                Error::new(choice.holds.at, message)
            }));
        }
        problems
    }

    /// The captions that don't fit above the stage.
    pub(super) fn check_captions(&self, steps: &[TourStep]) -> Vec<Error> {
        let too_long = |(index, step): (usize, &TourStep)| {
            let length = step.caption.chars().filter(|c| !matches!(c, '`' | '*')).count();
            let message = format!(
                "the caption of step \"{}\" has {length} characters: shorten it to {MAX_CAPTION_LEN}",
                step.title
            );
            let at = self.plan.caption_position(index).unwrap_or(self.deed.at);
            (length > MAX_CAPTION_LEN).then(|| Error::new(at, message))
        };
        steps.iter().enumerate().filter_map(too_long).collect()
    }
}

/// The actors that a caption names, spelled as in [`Picture::names`]. `known` has the run's clients, topics, partitions, and
/// groups, which count only between backticks.
pub(super) fn actors_in(caption: &str, known: &[String]) -> Vec<String> {
    let mut actors = Vec::new();
    for (index, part) in caption.split('`').enumerate() {
        if index % 2 == 1 {
            actors.extend(known.iter().find(|name| *name == part).cloned());
            continue;
        }
        let part = part.to_lowercase();
        let words: Vec<&str> = part.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
        for (index, word) in words.iter().enumerate() {
            let following = words[index + 1..].iter().filter(|word| **word != "and");
            let ids = following.map_while(|word| word.parse::<i32>().ok()).map(|id| format!("broker {id}"));
            match *word {
                "controller" | "coordinator" => actors.push((*word).to_owned()),
                "broker" => actors.extend(ids.take(usize::from(words.get(index + 1) != Some(&"and")))),
                "brokers" => actors.extend(ids),
                _ => {}
            }
        }
    }
    actors
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caption_names_actors_in_backticks_and_by_their_roles() {
        let known = ["checkout".to_owned(), "orders-0".to_owned()];
        let actors = |caption: &str| actors_in(caption, &known);
        assert_eq!(actors("The controller *fences broker 1*."), ["controller", "broker 1"]);
        assert_eq!(
            actors("Brokers 2 and 3 fetch `orders-0` from Broker 1's log."),
            ["broker 2", "broker 3", "orders-0", "broker 1"]
        );
        assert_eq!(actors("`checkout` sets `controller.quorum.voters` at the checkout."), ["checkout"]);
        assert_eq!(actors("The broker and 2 clients wait for the coordinator."), ["coordinator"]);
    }
}
