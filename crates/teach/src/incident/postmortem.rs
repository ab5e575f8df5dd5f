//! Compares a player's run with the best fix, and with doing nothing.

use super::OnCall;
use super::chart::chart;
use super::damage::{Cost, Damage, damage, duplicates, list_names, remaining_problems};
use super::effect::is_significant;
use super::replay::replay_script;
use super::run::Run;
use super::timeline::Timeline;
use crate::base::format::{format_stopwatch, plural, serial_list};
use crate::base::reports::Unit;
use crate::script::Error;
use crate::sim::deployments;
use terrarium_model::incident::{Postmortem, format_reading};
use terrarium_model::text::capitalize;

/// The seconds within which the best fix has to clear the alert.
pub(super) const FIX_TIME_SECS: u32 = 600;

/// How many duplicates a few extra restarts can cause.
const ROUTINE_DUPLICATES: u64 = 100;

/// How many records a quick restart, or different random traffic, can delay or fail.
const ROUTINE_OUTAGE: u64 = 30;

/// Continues a history with the best fix, until the alert clears.
pub(super) fn run_best_fix(run: &Run) -> Result<Run, Error> {
    let mut fixed = run.clone();
    fixed.apply(&run.incident.fix)?;
    fixed.advance_until_cleared(run.now + FIX_TIME_SECS);
    Ok(fixed)
}

/// Returns the damage that matters even if the alert clears. Any restart can cause a few duplicates.
pub(super) fn serious_damage(baseline: &Run, run: &Run) -> Vec<Damage> {
    damage(baseline.world(), run.world()).into_iter().filter(|(cost, _)| *cost != Cost::Duplicates).collect()
}

/// Returns the damage of a fix that cleared the alert, but left writes failing.
pub(super) fn failing_writes(run: &Run) -> Vec<Damage> {
    let producers = run.failing_producers().filter(|_| run.cleared_at.is_some());
    producers.map(|name| (Cost::Stopped, format!("left `{name}`'s writes failing"))).collect()
}

/// Returns the customer impact that's clearly worse than with the best fix and with no fix.
fn extra_impact(player: &Run, best: &Run, unfixed: &Run) -> Vec<Damage> {
    let extra = |index: &usize| {
        let metric = &player.metrics[*index];
        let total = |run: &Run| run.metrics[*index].value(player.now);
        let (actual, waiting) = (total(player)?, total(unfixed)?);
        let (baseline, start) = (waiting.max(total(best)?), metric.value(player.paged_at).unwrap_or(0));
        let is_worse = actual > baseline.saturating_add(ROUTINE_OUTAGE) && is_significant(actual, baseline, start);
        (is_worse && metric.counts_outage()).then(|| {
            let amount = metric.unit.format(actual - waiting);
            (Cost::Stopped, format!("caused {amount} more {} than doing nothing would have", metric.label))
        })
    };
    player.incident.impact.iter().filter_map(extra).collect()
}

/// Describes the failures that each producer didn't see.
fn hidden_errors(run: &Run) -> Vec<String> {
    let describe = |producer: deployments::Instance| {
        let lost = run.unstored.of(producer.host);
        let (amount, noun) = (Unit::Count.format(lost), plural(lost as i64, "record", "records"));
        let name = producer.name;
        (lost > 0).then(|| format!("`acks=0` hid errors: the brokers never stored {amount} {noun} that `{name}` sent."))
    };
    deployments::instances(run.world()).filter_map(describe).collect()
}

/// Warns against adding up the table's columns, if a run can have records in both.
fn overlap_note(runs: &[&Run], end: u32) -> Option<String> {
    let [first, second] = runs[0].incident.impact[..] else { return None };
    let has_both = |run: &&Run| [first, second].iter().all(|index| run.metrics[*index].value(end) > Some(0));
    let (first, second) = (&runs[0].metrics[first], &runs[0].metrics[second]);
    let (whole, part) = [(first, second), (second, first)].into_iter().find(|(whole, part)| whole.includes(part))?;
    let note = format!("The table's columns overlap: {} can also count as {}.", part.label, whole.label);
    runs.iter().any(has_both).then_some(note)
}

pub(super) fn describe_damage(damages: &[Damage]) -> String {
    serial_list(damages.iter().map(|(_, phrase)| phrase), "and")
}

impl OnCall {
    /// Reviews the incident as it stands.
    ///
    /// # Errors
    /// Fails if a command of the best fix fails.
    pub fn postmortem(&self) -> Result<Postmortem, Error> {
        let (run, incident) = (&self.run, &self.run.incident);
        let mut best = run_best_fix(&self.at_page)?;
        let replay = replay_script(&best);
        // All three runs end together, so the player's continues if it's shorter than the best fix.
        let end = run.now.max(best.now);
        let (mut player, mut unfixed) = (run.clone(), self.at_page.clone());
        // Waiting does damage too, so the player's fix is judged against the best one at the same time.
        unfixed.advance_to(self.actions.last().map_or(run.now, |last| last.before.now));
        let equally_late = run_best_fix(&unfixed).unwrap_or_else(|_| best.clone());
        for run in [&mut player, &mut best, &mut unfixed] {
            run.advance_to(end);
        }
        let (mut caused, unavoidable) =
            (damage(self.at_page.world(), run.world()), serious_damage(&self.at_page, &best));
        let new_duplicates = |run: &Run| duplicates(run.world()).saturating_sub(duplicates(self.at_page.world()));
        let is_routine = |run: &Run| new_duplicates(run) <= 2 * new_duplicates(&equally_late) + ROUTINE_DUPLICATES;
        caused.retain(|(cost, _)| *cost != Cost::Duplicates || !is_routine(run));
        let mut avoidable = damage(equally_late.world(), run.world());
        let (mut always_avoidable, crashing) = (failing_writes(run), run.crashing_consumers());
        if run.cleared_at.is_some() && !crashing.is_empty() && best.crashing_consumers().is_empty() {
            always_avoidable.push((Cost::Stopped, format!("left {} in a crash loop", list_names(&crashing))));
        }
        always_avoidable.extend(extra_impact(&player, &best, &unfixed));
        caused.extend_from_slice(&always_avoidable);
        avoidable.extend(always_avoidable);
        let mut notes = hidden_errors(run);
        if !unavoidable.is_empty() {
            notes.push(format!("Even the best fix {}.", describe_damage(&unavoidable)));
        }
        notes.extend(remaining_problems(run.world(), &crashing));
        notes.extend(overlap_note(&[&player, &best, &unfixed], end));

        let has_side_effects = |run: &Run| {
            let leaves_crash_loop = || !run.crashing_consumers().is_empty() && best.crashing_consumers().is_empty();
            !is_routine(run) || !failing_writes(run).is_empty() || leaves_crash_loop()
        };
        let Timeline { markers, labels, cure_start } = self.timeline(&caused, &has_side_effects);

        let runs = [("You", &player), ("Best fix, right away", &best), ("Doing nothing", &unfixed)];
        let lines = runs.map(|(label, run)| (label, run.alert_metric()));
        Ok(Postmortem {
            cause: incident.cause.clone(),
            explanation: incident.explanation.clone(),
            replay,
            own_replay: self.own_replay(&labels),
            headline: headline(run, &best, &caused, cure_start),
            damage: notes,
            is_costly: caused.iter().any(|(cost, _)| avoidable.iter().any(|it| it.0 == *cost)),
            chart: chart(&incident.charts[0].0, &lines, end, Some(incident.alert.threshold)),
            table: self.table(&runs, end),
            timeline: markers,
            advice: advice(run),
            lessons: incident.lessons.clone(),
            errors: incident.errors.clone(),
            source: incident.source.clone(),
        })
    }

    fn table(&self, runs: &[(&str, &Run)], end: u32) -> Vec<Vec<String>> {
        let impact = &self.run.incident.impact;
        let mut headings = vec![format!("Totals at {}", self.briefing.clock(end)), "Time to clear".into()];
        headings.extend(impact.iter().map(|index| capitalize(&self.run.metrics[*index].label)));
        let row = |(label, run): &(&str, &Run)| {
            let time = run.cleared_at.map_or("Still firing".into(), |at| format_stopwatch(at - run.paged_at));
            let values =
                impact.iter().map(|index| &run.metrics[*index]).map(|it| format_reading(it.unit, it.value(end)));
            [(*label).into(), time].into_iter().chain(values).collect()
        };
        std::iter::once(headings).chain(runs.iter().map(row)).collect()
    }
}

/// `cure_start` is when the player began what cleared the alert.
fn headline(run: &Run, best: &Run, caused: &[Damage], cure_start: Option<u32>) -> String {
    let time = |run: &Run| run.cleared_at.map(|at| format_stopwatch(at - run.paged_at));
    let player_result = match (time(run), caused) {
        (Some(time), []) => format!("You cleared the alert in *{time}*."),
        (Some(time), _) => format!("You cleared the alert in *{time}*, but you {}.", describe_damage(caused)),
        (None, []) => "The alert *hadn't cleared* when you stopped.".into(),
        (None, _) => format!("The alert *hadn't cleared* when you stopped, and you {}.", describe_damage(caused)),
    };

    let phases = cure_start.zip(run.cleared_at).map_or(String::new(), |(start, end)| {
        let [diagnosis, recovery] = [start - run.paged_at, end - start].map(format_stopwatch);
        format!(" Diagnosis took *{diagnosis}*, and recovery took *{recovery}*.")
    });
    match time(best) {
        Some(time) => format!("{player_result}{phases} With the best fix, recovery takes {time}."),
        None => format!("{player_result} The best fix doesn't clear it, which is a mistake in this incident's file."),
    }
}

fn advice(run: &Run) -> Vec<(String, String, String)> {
    let incident = &run.incident;
    let clues =
        incident.clues.iter().zip(1..).map(|(it, n)| (format!("Clue {n}"), it.text.clone(), it.command.clone()));
    let remedies =
        std::iter::once(("Best fix", &incident.fix)).chain(incident.mistakes.iter().map(|it| ("Wrong fix", it)));
    std::iter::once((format!("The cause: {}", incident.cause), incident.explanation.clone(), String::new()))
        .chain(clues)
        .chain(remedies.map(|(kind, it)| (format!("{kind}: {}", it.title), it.text.clone(), it.commands.join("\n"))))
        .collect()
}
