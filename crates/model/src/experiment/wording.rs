//! The words that findings use for metrics, causes, and sets of variants.

use super::Results;
use crate::base::reports::{Blocker, Bottleneck, Measure, Overload, Problem, Unit};

/// Names the best value of a metric.
pub(super) fn best(measure: Measure) -> String {
    match measure {
        Measure::CatchUp => "the shortest catch-up time".into(),
        Measure::ProduceMax => "the shortest write delays".into(),
        Measure::UnownedMax => "the shortest time without an owner".into(),
        _ if is_count(measure) => format!("the fewest {}", noun(measure)),
        _ => format!("the lowest {}", noun(measure)),
    }
}

/// Names an increase in a metric.
pub(super) fn more(measure: Measure) -> String {
    match measure {
        Measure::CatchUp => "a longer catch-up time".into(),
        Measure::ProduceMax => "slower writes".into(),
        Measure::UnownedMax => "a longer time without an owner".into(),
        Measure::Downtime | Measure::UnownedTotal | Measure::UnderReplicatedTime | Measure::OfflineTime => {
            format!("more {}", noun(measure))
        }
        _ if is_count(measure) => format!("more {}", noun(measure)),
        _ => format!("a higher {}", noun(measure)),
    }
}

/// Names a metric in the middle of a sentence.
pub(super) fn noun(measure: Measure) -> String {
    let label = in_sentence(measure.quantity().label);
    match (measure, label.strip_suffix(", p99")) {
        (Measure::ProduceMax | Measure::UnownedMax, _) => format!("the {label}"),
        (Measure::EndToEndMax, _) => "maximum end-to-end latency".into(),
        (_, Some(what)) => format!("p99 {what}"),
        (_, None) => label,
    }
}

/// Returns whether a metric's label is a plural noun that says what it counts.
pub(super) fn is_count(measure: Measure) -> bool {
    measure.quantity().unit != Unit::Time && !is_lag(measure)
}

pub(super) fn is_lag(measure: Measure) -> bool {
    matches!(measure, Measure::PeakLag | Measure::LagP50 | Measure::LagP99)
}

/// Formats a value, with its unit unless the metric's name has it.
pub(super) fn amount(measure: Measure, value: u64) -> String {
    let unit = match value {
        _ if !is_lag(measure) => "",
        1 => " record",
        _ => " records",
    };
    measure.quantity().unit.format(value) + unit
}

/// Describes how a run ended.
pub(super) fn problem(problem: Problem) -> String {
    match problem {
        Problem::Overloaded(Overload { limit, capacity, traffic }) => {
            let (capacity, traffic) = (Unit::Rate.format(capacity), Unit::Rate.format(traffic));
            let rates = format!("can process {capacity} records per second and gets {traffic}");
            match limit {
                Bottleneck::Consumers => format!("*the group is overloaded*. It {rates}"),
                Bottleneck::Partitions => {
                    format!("*the group is overloaded*. It {rates}, and the extra consumers have no partition to read")
                }
                Bottleneck::BusiestConsumer => format!("*the busiest consumer is overloaded*. It {rates}"),
            }
        }
        Problem::WritesBlocked(blocker) => {
            format!("*writes never recovered*. At the end, they were still blocked{}", because(blocker))
        }
        Problem::ReadsBlocked(blocker) => {
            format!("*reads never recovered*. At the end, they were still blocked{}", because(blocker))
        }
        Problem::Behind => "*the group hadn’t caught up* when the run ended".into(),
    }
}

/// Returns a clause that explains a blocker, starting with a space.
pub(super) fn because(blocker: Blocker) -> String {
    let cause = match blocker {
        Blocker::NoQuorum => "*the controller quorum was lost*, so no leader or ISR could change",
        Blocker::Offline => "*a partition was offline*, with no in-sync replica left to lead it",
        Blocker::BelowMinIsr { replicas, min_isr } if min_isr >= replicas => {
            let words = ["two", "three", "four", "five"];
            let replicas = words.get(replicas.wrapping_sub(2)).map_or(replicas.to_string(), |word| (*word).into());
            &format!("*{replicas} replicas with min.insync.replicas={min_isr}* leave no room for one to be down")
        }
        Blocker::BelowMinIsr { min_isr, .. } => &format!("*the ISR fell below min.insync.replicas={min_isr}*"),
        Blocker::BrokerDown => {
            "*a broker had failed*, and the controller only notices that when the broker’s session expires"
        }
        Blocker::HungRequest => "*requests to a failed broker hung* until they timed out (request.timeout.ms)",
        Blocker::SlowFollower => {
            "*a follower stopped replicating*, and the leader had to wait for it while it was in the ISR"
        }
        Blocker::NoCoordinator => "*the group coordinator was unavailable*",
        Blocker::AbsentMember => {
            "the group was *waiting for a missing consumer* to return or time out (session.timeout.ms)"
        }
        Blocker::NoConsumers => "*no consumer was running*",
        Blocker::Rebalance => "*partitions had no owner during a rebalance*",
        Blocker::Unassigned => "*the group hadn’t assigned some partitions* to any consumer",
        Blocker::Throughput => "*records arrived faster than the producer could deliver them*",
        Blocker::ClientUnreachable => "*a client was frozen or cut off* from its broker",
        Blocker::Unknown => return " (watch the run to see why)".into(),
    };
    format!(" because {cause}")
}

/// Lowercases a label for the middle of a sentence, unless it starts with an abbreviation.
pub(super) fn in_sentence(label: &str) -> String {
    match label.split_at_checked(1) {
        Some((first, rest)) if rest.starts_with(char::is_lowercase) => first.to_lowercase() + rest,
        _ => label.into(),
    }
}

/// Capitalizes a sentence, even if it starts with emphasis, but not if it starts with a config.
pub(super) fn sentence(text: &str) -> String {
    let (emphasis, words) = text.split_at(usize::from(text.starts_with('*')));
    if words.split(' ').next().is_some_and(|word| word.contains(['.', '='])) {
        return format!("{text}.");
    }
    format!("{emphasis}{}.", crate::text::capital(words))
}

/// Joins words as in `a, b, or c`.
pub(super) fn listed(items: &[String], conjunction: &str) -> String {
    match items {
        [first, last] => format!("{first} {conjunction} {last}"),
        [most @ .., last] if !most.is_empty() => format!("{}, {conjunction} {last}", most.join(", ")),
        _ => items.concat(),
    }
}

impl Results {
    /// Names some variants by what sets them apart from the rest of `among`.
    pub(super) fn describe(&self, variants: &[usize], among: &[usize]) -> String {
        self.shared_values(variants, among, "and").map(|parts| parts.join(" with ")).unwrap_or_else(|| match variants {
            _ if variants.len() + 1 == among.len() => {
                let rest: Vec<usize> = among.iter().copied().filter(|variant| !variants.contains(variant)).collect();
                format!("every variant except {}", self.describe(&rest, among))
            }
            [_, _] | [_, _, _] => {
                listed(&variants.iter().map(|variant| self.describe(&[*variant], among)).collect::<Vec<_>>(), "and")
            }
            _ => format!("{} of the {} variants", variants.len(), among.len()),
        })
    }

    /// Starts a sentence that is only about some of the variants in `among`.
    pub(super) fn condition(&self, variants: &[usize], among: &[usize]) -> String {
        match self.shared_values(variants, among, "or") {
            Some(parts) if parts.is_empty() => String::new(),
            Some(parts) => format!("With {}, ", parts.join(" and ")),
            None => format!("In {} of the {} variants, ", variants.len(), among.len()),
        }
    }

    /// Lists the values that some variants have, for each parameter that narrows `among` down. Returns `None` unless
    /// the variants are every combination of those values.
    fn shared_values(&self, variants: &[usize], among: &[usize], conjunction: &str) -> Option<Vec<String>> {
        let values = |variants: &[usize], nth: usize| {
            let mut values: Vec<&str> = Vec::new();
            for setting in variants.iter().filter_map(|variant| self.experiment.settings(*variant).get(nth).copied()) {
                if !values.contains(&setting.1) {
                    values.push(setting.1);
                }
            }
            values
        };
        if values(variants, 0).len().max(1) * values(variants, 1).len().max(1) != variants.len() {
            return None;
        }
        let parameters = self.experiment.settings(0).into_iter().enumerate();
        let differing = parameters.filter(|(nth, _)| values(variants, *nth).len() < values(among, *nth).len());
        let parts = differing.map(|(nth, (parameter, _))| {
            let name = |(index, value)| match index {
                0 => in_sentence(&super::setting_name((parameter, value))),
                _ => in_sentence(&parameter.shown(value)),
            };
            listed(&values(variants, nth).into_iter().enumerate().map(name).collect::<Vec<_>>(), conjunction)
        });
        Some(parts.collect())
    }
}
