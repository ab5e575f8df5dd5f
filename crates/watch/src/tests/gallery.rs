//! The tours of the gallery's scenarios.

use crate::history::{Playback, Watch};
use crate::session::Session;
use terrarium_model::scenarios::{SCENARIOS, STORY_SEED};

fn visible_len(text: &str) -> usize {
    text.chars().filter(|c| !matches!(c, '*' | '`')).count()
}

#[test]
#[ignore = "CI tier"]
fn every_gallery_scenario_declares_a_tour_that_happens_and_fits() {
    for scenario in SCENARIOS.iter().filter(|scenario| scenario.group.is_some()) {
        let name = scenario.name;
        let (watch, timeline) = Watch::start(Session::start(scenario.script, STORY_SEED).expect("a valid script"));
        assert!(watch.tour_problems().is_empty(), "{name}: {:?}", watch.tour_problems());
        let tour = watch.tour().unwrap_or_else(|| panic!("{name} has no tour")).clone();
        assert!(tour.is_declared && scenario.script.contains("\n#: cast "), "{name} needs a cast and steps");
        assert!((4..=7).contains(&tour.steps.len()), "{name} has {} steps", tour.steps.len());
        for step in &tour.steps {
            let fits =
                visible_len(&step.title) <= 32 && visible_len(&step.caption) <= 70 && visible_len(&step.detail) <= 110;
            assert!(fits, "{name}: too long: {step:?}");
            assert_eq!(step.caption.matches('*').count(), 2, "{name}: expected one bold phrase: {step:?}");
            assert!(!step.detail.is_empty(), "{name}: missing second line: {step:?}");
        }

        let mut page = Playback::of((watch, timeline));
        page.go_to(tour.start);
        let lead_in = page.seconds_until(60.0, |player| player.now() >= tour.steps[0].key.0 as f64);
        let total = lead_in + page.seconds_until(60.0, |player| player.now() >= tour.end().0 as f64);
        assert!(lead_in <= 10.0 && total <= 50.0, "{name}: {lead_in:.1} s to its first step, {total:.1} s in all");
    }
}
