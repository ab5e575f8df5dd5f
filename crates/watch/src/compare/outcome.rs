//! Summarizes a comparison: the most serious difference, its cause, and what the better side paid for it.
//!
//! A comparison is one run, so its sentences use the past tense and must never read as a rule about Kafka.

use super::measures::{Measure, Run};
use super::reruns::{RERUNS, is_timing_noise};
use super::survey::user_partitions;
use crate::branches::Track;
use crate::client::Producer;
use crate::script::{Statement, Target, targets};
use crate::session::External;
use crate::sim::Command;
use crate::sim::episodes::partition_wait;
use terrarium_model::compare::Comparison;
use terrarium_model::scene::Tone;
use terrarium_model::text::capitalize;
use terrarium_model::timeline::MarkKind;

const FROM_START_HINT: &str = "To test the setting without a restart, choose “from its start” under When.";

/// Returns whether real clients sent more to one side. A what-if doesn't replay their requests, which only make sense
/// with the responses they got.
pub(super) fn external_input_differs(tracks: [&Track; 2]) -> bool {
    let sent = |track: &Track| {
        track.watch.full_session().outside().filter(|track| matches!(track.what, External::Send { .. })).count()
    };
    sent(tracks[0]) != sent(tracks[1])
}

/// Fills in the sentence, the detail, and each side's result. `names` identify the sides, as in "with KRaft".
pub(super) fn summarize(runs: [Run<'_>; 2], names: &[String; 2], comparison: &mut Comparison) {
    let is_shop = runs.iter().flat_map(|run| user_partitions(run.scene())).all(|tp| &*tp.topic == "orders");
    let summary = Summary { runs, names, noun: if is_shop { "order" } else { "record" } };
    let lost = runs.map(|run| Measure::Lost.value(run));
    let mut differences = Measure::applicable(runs);
    // A loss also breaks guarantees and shortens a log. Don't report it twice.
    differences.retain(|it| lost[0] == lost[1] || !matches!(it, Measure::BrokenGuarantees | Measure::Readable));
    differences.retain(|measure| measure.differs(runs));
    let risk = summary.acks_risk();
    let uncounted = risk.as_ref().filter(|risk| risk.acks == 0).map(|risk| risk.side);
    let is_loss = |measure: &Measure<'_>| matches!(measure, Measure::Lost | Measure::LostBy(_));
    // A consumer doesn't wait for records that vanished, and that's no advantage.
    differences
        .retain(|it| !matches!(it, Measure::Stalled(_)) || uncounted.is_none_or(|side| it.worse_side(runs) == side));
    // If both sides lose about the same amount, that matters more than any other difference.
    let both_lose = uncounted.is_none() && !differences.iter().any(is_loss) && lost[0] > runs[0].survey.lost_at_fork;
    let first = differences.first().copied().filter(|_| !both_lose);
    // A wait that's still going on may yet become the longer one.
    let is_undecided = first.is_some_and(|it| {
        !it.is_unfinished(runs[it.worse_side(runs)]) && it.is_unfinished(runs[1 - it.worse_side(runs)])
    });
    let pending = summary.pending_restart();
    let weaker = summary.weaker_setting();
    let warning = risk.as_ref().map(|risk| summary.warning(risk)).or(weaker.clone().map(|(_, warning)| warning));
    let risky_side = risk.as_ref().map(|risk| risk.side).or(weaker.map(|(side, _)| side));
    let blames_restart = first.is_some_and(|measure| summary.restart_may_explain(measure));
    let (headline, cause, follow_up) = match (first, &risk) {
        _ if let Some(producer) = pending => (
            format!("`{producer}` never got its new setting."),
            Some(format!("It has to restart first, and it was still waiting to send its last {}s.", summary.noun)),
            Some("Make the change at an earlier time.".into()),
        ),
        (Some(first), _) if blames_restart => (
            "the restart that applied the setting may have caused the difference.".into(),
            Some(summary.contrast(first)),
            Some(FROM_START_HINT.into()),
        ),
        (Some(first), _) if is_undecided => {
            (summary.contrast(first), None, Some("The run ended too soon to tell which wait is longer.".into()))
        }
        (Some(first), _) => {
            let worse = first.worse_side(runs);
            // The headline ends with the second side's name.
            let side = if worse == 1 && names[1].ends_with(" it") { "in that case" } else { &names[worse] };
            let cause = first.cause(runs[worse], Some(runs[1 - worse])).map(|it| format!("{side}, {it}."));
            let second = second_difference(&differences, runs).map(|measure| summary.contrast(measure));
            let follow_up = warning.or(second);
            (summary.scope(first) + &summary.contrast(first), cause, follow_up)
        }
        (None, _) if both_lose => {
            let [loss, ..] = Measure::Lost.phrases(runs[0], summary.noun);
            let [left, right] = runs.map(|run| Measure::Lost.cause(run, None));
            let cause = left.zip(right).map(|(left, right)| match left == right {
                true => format!("On both sides, {left}."),
                false => format!("{}, {left}. {}, {right}.", names[0], capitalize(&names[1])),
            });
            let second = differences.first().map(|measure| summary.contrast(*measure));
            match lost[0] == lost[1] {
                true => (format!("{loss} both {} and {}.", names[0], names[1]), cause, second),
                false => (
                    format!("Kafka lost {}s both {} and {}.", summary.noun, names[0], names[1]),
                    cause,
                    summary.unconfirmed_difference(),
                ),
            }
        }
        (None, Some(risk)) => (summary.no_loss_headline(risk), summary.explain_no_loss(risk), warning),
        (None, None) if runs.iter().all(|run| run.scene().producers.is_empty() && run.scene().consumers.is_empty()) => {
            (
                "no clients were running to notice a difference.".into(),
                None,
                Some("Add a producer and a consumer, and try again.".into()),
            )
        }
        (None, None) => {
            let headline = format!("clients got about the same results {} as {}.", names[0], names[1]);
            (headline, summary.shared_problem(), warning)
        }
    };
    comparison.sentence = format!("In this run, {headline}");
    comparison.detail = if external_input_differs(runs.map(|run| run.track)) {
        "Only one run includes what real clients sent after the fork.".into()
    } else {
        let follow_up =
            follow_up.or_else(|| summary.unconfirmed_difference()).unwrap_or_else(|| summary.caveat().into());
        cause.iter().chain([&follow_up]).map(|sentence| capitalize(sentence)).collect::<Vec<_>>().join(" ")
    };
    for (n, side) in comparison.sides.iter_mut().enumerate() {
        let tone = match first {
            _ if is_undecided || pending.is_some() || blames_restart => Tone::Quiet,
            None if both_lose => Tone::Bad,
            None => Tone::Quiet,
            Some(measure) => match tone(measure, runs, n) {
                // A check mark would say that the weaker setting is safe.
                Tone::Plain if risky_side == Some(n) => Tone::Quiet,
                tone => tone,
            },
        };
        let [.., label] = first.unwrap_or(Measure::Lost).phrases(runs[n], summary.noun);
        side.result =
            Some((if first.is_none() && uncounted == Some(n) { "Losses not counted".into() } else { label }, tone));
    }
}

fn tone(measure: Measure<'_>, runs: [Run<'_>; 2], side: usize) -> Tone {
    match measure {
        Measure::Readable | Measure::Revoked | Measure::Rebalances | Measure::Elections => Tone::Quiet,
        Measure::WriteLatency | Measure::EndToEndLatency => Tone::Quiet,
        _ if measure.worse_side(runs) == side => Tone::Bad,
        _ if measure.value(runs[side]) == 0 => Tone::Plain,
        Measure::Blocked(_) | Measure::Stalled(_) | Measure::Lag => Tone::Quiet,
        _ => Tone::Bad,
    }
}

/// Picks the difference to report after the first: a cost of the better side, or else more damage to the records.
fn second_difference<'a>(differences: &[Measure<'a>], runs: [Run<'_>; 2]) -> Option<Measure<'a>> {
    use Measure::{Blocked, Failed, Reordered, Reprocessed, Skipped, Stalled, WrittenTwice};
    let (first, rest) = differences.split_first()?;
    let is_damage =
        |measure: &&Measure<'_>| matches!(measure, Skipped | Failed | Reprocessed | WrittenTwice | Reordered);
    let is_cost = |measure: &&Measure<'_>| {
        measure.worse_side(runs) != first.worse_side(runs)
            && (is_damage(measure) || matches!(measure, Blocked(_) | Stalled(_)))
    };
    let rebalances =
        || rest.iter().find(|it| **it == Measure::Rebalances && it.worse_side(runs) != first.worse_side(runs));
    rest.iter().find(is_cost).or_else(|| rest.iter().find(is_damage)).or_else(rebalances).copied()
}

/// A producer that has a weaker `acks` setting on one side, and lost nothing because of it.
struct AcksRisk<'a> {
    side: usize,
    acks: i16,
    topic: &'a str,
}

struct Summary<'a> {
    runs: [Run<'a>; 2],
    names: &'a [String; 2],
    noun: &'static str,
}

impl<'a> Summary<'a> {
    /// States a measure's value on each side.
    fn contrast(&self, measure: Measure<'_>) -> String {
        let [[left, ..], [_, right, _]] = self.runs.map(|run| measure.phrases(run, self.noun));
        format!("{left} {} and {right} {}.", self.names[0], self.names[1])
    }

    /// Says that a measure starts at the fork, if faults before it may have had the same effect.
    fn scope(&self, measure: Measure<'_>) -> String {
        use Measure::{Blocked, Elections, Failed, Rebalances, Stalled};
        let (marks, fork) = (self.runs[0].track.chronicle.marks(), self.runs[0].survey.fork);
        let had_fault = marks.iter().any(|it| it.at < fork && matches!(it.kind, MarkKind::Fault | MarkKind::Crash));
        match measure {
            Blocked(_) | Elections | Failed | Rebalances | Stalled(_) if had_fault => {
                format!("after {:.1}\u{a0}s, ", fork.0 as f64 / 1e6)
            }
            _ => String::new(),
        }
    }

    /// Returns what the what-if restarted to change a setting, if anything.
    fn restarted_clients(&self) -> Option<Target> {
        let track = self.runs[1].track;
        let sets_config = track.branch.fork.as_ref().is_some_and(|fork| fork.setting.is_some());
        let statement = track.changed_statement().filter(|_| sets_config)?;
        let is_restart = matches!(statement, Statement::Change(Command::Restart(_)) | Statement::RestartGroup { .. });
        targets(statement).pop().filter(|_| is_restart)
    }

    /// Returns whether a client was restarted to change a setting, and the sides differ in a way that a restart causes.
    fn restart_may_explain(&self, measure: Measure<'_>) -> bool {
        match measure {
            Measure::Stalled(_) | Measure::Rebalances | Measure::Lag => {
                measure.worse_side(self.runs) == 1 && self.restarted_clients() == Some(Target::Consumers)
            }
            // A new producer has no metadata, so a fault can stop it before it has sent anything.
            Measure::WrittenTwice | Measure::Reordered | Measure::Readable => {
                matches!(self.restarted_clients(), Some(Target::Producer(_)))
            }
            _ => false,
        }
    }

    /// Reports the most serious difference that the reruns didn't confirm.
    fn unconfirmed_difference(&self) -> Option<String> {
        let measure =
            Measure::applicable(self.runs).into_iter().find(|measure| is_timing_noise(*measure, self.runs))?;
        let [.., right] = measure.phrases(self.runs[1], self.noun);
        Some(format!(
            "Timing alone can explain {} versus {right}: the counts overlapped in {RERUNS} more runs of each side.",
            measure.value(self.runs[0])
        ))
    }

    /// Returns the side whose setting has a risk that this run didn't show, and a warning about that.
    fn weaker_setting(&self) -> Option<(usize, String)> {
        let setting = self.runs[1].track.branch.fork.as_ref()?.setting.as_ref()?;
        let (value, risk) = match &*setting.name {
            "min.insync.replicas" => ("1", "only one broker has to store them"),
            "unclean.leader.election.enable" => ("true", "a replica that doesn’t have them can become the leader"),
            "auto.offset.reset" => {
                let side = setting.values.iter().position(|value| value == "latest")?;
                return Some((
                    side,
                    format!("`latest` skips any waiting {}s whenever there’s no valid committed offset.", self.noun),
                ));
            }
            "isolation.level" => {
                let side = setting.values.iter().position(|value| value == "read_uncommitted")?;
                return Some((
                    side,
                    format!("`read_uncommitted` also returns the {}s of aborted transactions.", self.noun),
                ));
            }
            _ => return None,
        };
        let side = setting.values.iter().position(|candidate| candidate == value)?;
        let warning = format!("`{}={value}` can lose acknowledged {}s, because {risk}.", setting.name, self.noun);
        (Measure::Lost.value(self.runs[side]) <= Measure::Lost.value(self.runs[1 - side])).then_some((side, warning))
    }

    /// Describes what went wrong on both sides, so that "the same" doesn't read as "fine".
    fn shared_problem(&self) -> Option<String> {
        use Measure::{Blocked, Failed, Offline, Reordered, Reprocessed, Skipped, Stalled};
        let is_shared = |measure: &Measure<'_>| {
            matches!(measure, Skipped | Failed | Blocked(_) | Stalled(_) | Offline | Reprocessed | Reordered)
                && self.runs.iter().all(|run| measure.value(*run) > 0)
        };
        Measure::applicable(self.runs).into_iter().find(is_shared).map(|measure| {
            let [[left, ..], [right, ..]] = self.runs.map(|run| measure.phrases(run, self.noun));
            if left == right { format!("On both sides, {left}.") } else { self.contrast(measure) }
        })
    }

    /// Returns a producer that never got its new settings. It restarts only after its last records have finished.
    fn pending_restart(&self) -> Option<&'a str> {
        self.runs.iter().find_map(|run| {
            let world = run.world();
            let (_, closing) = world.producers().find(|(_, producer)| {
                world.upcoming_producer(producer.name()).is_some_and(|next| next.config() != producer.config())
            })?;
            Some(closing.name())
        })
    }

    /// Returns whether a producer's retries could reorder its records on only one side.
    fn may_differ_in_ordering(&self) -> bool {
        let [left, right] = self.runs.map(Run::world);
        let keeps_ordering =
            |producer: &Producer| producer.config().is_idempotent() || producer.config().max_in_flight == 1;
        let differs = |producer: &Producer| {
            right.producer(producer.name()).is_some_and(|it| keeps_ordering(it) != keeps_ordering(producer))
        };
        left.producers().any(|(_, producer)| differs(producer))
    }

    /// Says what the comparison can't show.
    fn caveat(&self) -> &'static str {
        let [left, right] = self.runs.map(Run::world);
        let idempotence_differs = left.producers().any(|(_, producer)| {
            right
                .producer(producer.name())
                .is_some_and(|it| it.config().is_idempotent() != producer.config().is_idempotent())
        });
        let is_on_both_sides = |measure: Measure<'_>| self.runs.iter().all(|run| measure.value(*run) > 0);
        if self.runs.iter().any(|run| terrarium_model::scene::has_real_clients(run.scene())) {
            "This comparison can’t see how long real clients waited, or what they processed."
        } else if self.restarted_clients().is_some() {
            FROM_START_HINT
        } else if idempotence_differs && is_on_both_sides(Measure::WrittenTwice) {
            "Both counts include another producer’s duplicates."
        } else if idempotence_differs && is_on_both_sides(Measure::Reordered) {
            "Both counts include another producer’s reordered records."
        } else if self.may_differ_in_ordering() {
            "Without idempotence, retries can duplicate records, and reorder them if several requests are in flight."
        } else {
            "Different faults or timing can change the result."
        }
    }

    fn acks_risk(&self) -> Option<AcksRisk<'a>> {
        (0..2).find_map(|side| {
            let (run, other) = (self.runs[side], self.runs[1 - side]);
            run.scene().producers.iter().find_map(|(name, view)| {
                let has_followers = run.scene().topics.get(&view.topic)?.replication_factor > 1;
                let is_weaker = match (view.acks, other.scene().producers.get(name)?.acks) {
                    (0, other) => other != 0,
                    (1, -1) => has_followers,
                    _ => false,
                };
                let risk = AcksRisk { side, acks: view.acks, topic: &view.topic };
                (is_weaker && (view.acks == 0 || Measure::LostBy(name).value(run) == 0)).then_some(risk)
            })
        })
    }

    fn no_loss_headline(&self, risk: &AcksRisk<'_>) -> String {
        match risk.acks {
            0 => format!("`acks=0` sent {}s without waiting for any broker.", self.noun),
            _ => format!("`acks=1` didn’t wait for the followers, but happened to lose no {}s.", self.noun),
        }
    }

    /// Explains why the weaker setting made no difference.
    fn explain_no_loss(&self, risk: &AcksRisk<'_>) -> Option<String> {
        match (risk.acks, Measure::Elections.value(self.runs[risk.side])) {
            (0, _) if Measure::Lost.value(self.runs[1 - risk.side]) > 0 => {
                let [loss, ..] = Measure::Lost.phrases(self.runs[1 - risk.side], self.noun);
                let qualifier = if self.runs[0].scene().producers.len() > 1 { ", counting all producers" } else { "" };
                Some(format!("{}, {loss}{qualifier}.", self.names[1 - risk.side]))
            }
            (0, _) => self.shared_problem(),
            (_, 0) => self.shared_problem().or_else(|| Some("No leader was replaced.".into())),
            _ => Some(format!("The new leader already had every acknowledged {}.", self.noun)),
        }
    }

    fn warning(&self, risk: &AcksRisk<'_>) -> String {
        let (scene, noun) = (self.runs[risk.side].scene(), self.noun);
        let world = self.runs[risk.side].world();
        let is_unreadable = |tp| {
            partition_wait(world, tp, true).is_some()
                && partition_wait(world, tp, false).is_none()
                && scene.leader_replica(tp).is_some_and(|(_, log)| log.leo > log.hw)
        };
        match risk.acks {
            0 => {
                format!("With `acks=0`, nothing is acknowledged, so {noun}s can vanish without being counted as lost.")
            }
            _ if user_partitions(scene).filter(|tp| &*tp.topic == risk.topic).any(is_unreadable) => {
                format!(
                    "With `acks=1`, consumers can’t read the latest {noun}s yet, and another failure could lose them."
                )
            }
            _ => format!("`acks=1` can lose {noun}s if the leader fails before its followers fetch them."),
        }
    }
}
