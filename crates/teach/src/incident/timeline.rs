//! The postmortem's timeline, in which each action has its label, its cost, and its effect.

use super::OnCall;
use super::damage::{Cost, Damage};
use super::effect::{Effect, MIN_COMPARISON_SECS};
use super::labels::Judge;
use super::postmortem::{describe_damage, failing_writes, serious_damage};
use super::run::Run;
use terrarium_model::incident::{ActionLabel, Marker, MarkerKind};

pub(super) struct Timeline {
    pub(super) markers: Vec<Marker>,
    /// One for each action.
    pub(super) labels: Vec<ActionLabel>,
    /// When the player began what cleared the alert.
    pub(super) cure_start: Option<u32>,
}

/// What an action did, up to the next one.
struct Measurement<'a> {
    harm: Vec<Damage>,
    /// Actions in quick succession share one effect. The last of them has it, with the index of the first.
    effect: Option<(usize, Effect<'a>)>,
}

impl OnCall {
    /// `lasting` is the damage at the end of the run.
    pub(super) fn timeline(&self, lasting: &[Damage], has_side_effects: &dyn Fn(&Run) -> bool) -> Timeline {
        let measurements = self.measure_actions(lasting);
        let is_avoidable = |(cost, _): &Damage| !self.run.incident.fix.costs.contains(cost);
        let is_harmful = &Vec::from_iter(measurements.iter().map(|it| it.harm.iter().any(is_avoidable)));
        let judge =
            Judge { at_page: &self.at_page, actions: &self.actions, run: &self.run, is_harmful, has_side_effects };
        let (labels, cure) = judge.labels();
        let cure = cure.map_or(Vec::new(), |cure| cure.actions);

        let mut markers = self.markers();
        for marker in &mut markers {
            let MarkerKind::Action(number) = marker.kind else { continue };
            let index = number as usize - 1;
            let Measurement { harm, effect } = &measurements[index];

            let mut sentences = Vec::new();
            if labels[index] == ActionLabel::Prevention {
                sentences.push("Before the trigger, this would have kept the alert from firing.".into());
            }
            if let Some((first, _)) = effect.as_ref().filter(|(first, _)| *first < index) {
                let word = if index == first + 1 { "and" } else { "to" };
                sentences.push(format!("Actions {} {word} {number} are measured together.", first + 1));
            }
            sentences.extend((!harm.is_empty()).then(|| format!("*Cost:* you {}.", describe_damage(harm))));
            if let Some((first, effect)) = effect {
                let is_fix = (*first..=index).any(|n| labels[n] == ActionLabel::Fix || cure.contains(&n));
                sentences.extend(effect.describe(is_fix && effect.futures[1].cleared_at.is_none()));
            }
            (marker.note, marker.label) = (sentences.join(" "), Some(labels[index]));
        }
        Timeline { markers, labels, cure_start: cure.first().map(|first| self.actions[*first].before.now) }
    }

    fn measure_actions(&self, lasting: &[Damage]) -> Vec<Measurement<'_>> {
        let (mut measurements, mut first, mut reported) = (Vec::new(), 0, Vec::new());
        for (index, action) in self.actions.iter().enumerate() {
            let next = self.actions.get(index + 1);
            let with_action = next.map_or(&self.run, |next| &next.before);
            let is_last = next.is_none() || with_action.now - action.before.now >= MIN_COMPARISON_SECS;

            let before = &self.actions[if is_last { first } else { index }].before;
            let mut without_action = before.clone();
            without_action.advance_to(with_action.now);
            let mut harm = serious_damage(&without_action, with_action);

            let effect = is_last.then(|| (first, Effect::new(before.now, with_action, without_action)));
            if let Some((_, effect)) = &effect {
                // The action that cleared the alert this way isn't always the last one.
                let [failing, failing_anyway] = effect.futures.each_ref().map(failing_writes);
                harm.extend(failing.into_iter().filter(|it| !failing_anyway.contains(it)));
            }

            // Stopping an application for a while is part of many fixes, and shows in the customer impact.
            harm.retain(|it| (it.0 != Cost::Stopped || lasting.contains(it)) && !reported.contains(it));
            reported.extend(harm.clone());
            if is_last {
                (first, reported) = (index + 1, Vec::new());
            }
            measurements.push(Measurement { harm, effect });
        }
        measurements
    }
}
