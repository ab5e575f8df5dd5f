//! The words that findings use for metrics, causes, and sets of variants.

use super::Results;
use crate::base::format::{count, serial_list};
use crate::base::reports::{Blocker, Bottleneck, Measure, NEVER, Overload, Parameter, Problem, Unit};

/// Names the best value of a metric.
pub(super) fn best_phrase(measure: Measure) -> String {
    match measure {
        Measure::CatchUp => "the shortest catch-up time".into(),
        Measure::ProduceMax => "the shortest write delays".into(),
        Measure::UnownedMax => "the shortest time without an owner".into(),
        _ if is_count(measure) => format!("the fewest {}", metric_noun(measure)),
        _ => format!("the lowest {}", metric_noun(measure)),
    }
}

/// Names an increase in a metric.
pub(super) fn increase_phrase(measure: Measure) -> String {
    match measure {
        Measure::CatchUp => "a longer catch-up time".into(),
        Measure::ProduceMax => "slower writes".into(),
        Measure::UnownedMax => "a longer time without an owner".into(),
        Measure::Downtime | Measure::UnownedTotal | Measure::UnderReplicatedTime | Measure::OfflineTime => {
            format!("more {}", metric_noun(measure))
        }
        _ if is_count(measure) => format!("more {}", metric_noun(measure)),
        _ => format!("a higher {}", metric_noun(measure)),
    }
}

/// Names a metric in the middle of a sentence.
pub(super) fn metric_noun(measure: Measure) -> String {
    let label = lowercase_label(measure.quantity().label);
    match (measure, label.strip_suffix(", p99")) {
        (Measure::ProduceMax | Measure::UnownedMax, _) => format!("the {label}"),
        (Measure::EndToEndMax, _) => "maximum end-to-end latency".into(),
        (_, Some(metric)) => format!("p99 {metric}"),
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
pub(super) fn format_amount(measure: Measure, value: u64) -> String {
    let unit = match value {
        _ if !is_lag(measure) => "",
        1 => " record",
        _ => " records",
    };
    format_number(measure, value) + unit
}

/// Formats a value without saying what it counts.
pub(super) fn format_number(measure: Measure, value: u64) -> String {
    match measure.quantity().unit {
        // A run can't show that something never happens, only that it hadn't by the end.
        Unit::Time if value == NEVER => "not reached".into(),
        unit => unit.format(value),
    }
}

/// Describes how a run ended.
pub(super) fn describe_problem(problem: Problem) -> String {
    match problem {
        Problem::Overloaded(Overload { limit, capacity, traffic, has_lost_consumer }) => {
            let traffic = nominal_rate(traffic);
            let is_over = traffic > capacity;
            let mut texts = [capacity, traffic].map(|rate| Unit::Rate.format(rate));
            if is_over && texts[0] == texts[1] && capacity < 100_000 {
                // Below 100 records per second, a tenth of a record can be the whole difference.
                texts = [capacity, traffic].map(|rate| Unit::Rate.exact((rate + 50) / 100 * 100));
            }
            let [capacity, traffic] = texts;
            let reason = if is_over && capacity != traffic { "" } else { ", which leaves no room to catch up" };
            let claim = match (limit, has_lost_consumer) {
                (Bottleneck::Consumers, false) => "*the group is overloaded*",
                (Bottleneck::Consumers, true) => "*the group is overloaded once it loses a consumer*",
                (Bottleneck::Partitions, _) => {
                    "*the group is overloaded*, because its extra consumers have no partition to read"
                }
                (Bottleneck::BusiestConsumer, false) => "*the busiest consumer is overloaded*",
                (Bottleneck::BusiestConsumer, true) => {
                    "*the busiest consumer is overloaded once the group loses a member*"
                }
            };
            let unit = if capacity == "1" { "record" } else { "records" };
            format!("{claim}. It can process {capacity} {unit} per second and gets {traffic}{reason}")
        }
        Problem::WritesBlocked(blocker) => format!("*writes never recovered*{}", because_clause(blocker)),
        Problem::ReadsBlocked(blocker) => format!("*reads never recovered*{}", because_clause(blocker)),
        Problem::Behind => "*the group hadn’t caught up* when the run ended".into(),
    }
}

/// Rounds a measured rate such as 499 up to 500. The measurement is slightly low, because the last records are still in
/// the producer.
fn nominal_rate(rate: u64) -> u64 {
    let rounded = rate.next_multiple_of(10_u64.pow(rate.max(10).ilog10() - 1));
    if rounded - rate <= rate / 400 { rounded } else { rate }
}

/// Returns a clause that explains a blocker, starting with a space.
pub(super) fn because_clause(blocker: Blocker) -> String {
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
        Blocker::HungRequest => {
            "*requests to a failed broker hung* until they timed out (request.timeout.ms), and reconnecting to it \
             can hang too (socket.connection.setup.timeout.ms)"
        }
        Blocker::SlowFollower => {
            "*a follower stopped replicating*, and the leader had to wait for it while it was in the ISR"
        }
        Blocker::BusyFollower => "*the leader was waiting for a follower* that was catching up and rejoining the ISR",
        Blocker::NoCoordinator => "*the group coordinator was unavailable*",
        Blocker::AbsentMember => {
            "the group was *waiting for a missing consumer* to return or time out (session.timeout.ms)"
        }
        Blocker::NoConsumers => "*no consumer was running*",
        Blocker::Rebalance => "*partitions had no owner during a rebalance*",
        Blocker::Unassigned => "*the group hadn’t assigned some partitions* to any consumer",
        Blocker::SlowDisk => "*a broker’s disk was slow*",
        Blocker::SlowLink => "*a network link was slow*",
        Blocker::Throughput => "*records arrived faster than the producer could deliver them*",
        Blocker::ClientUnreachable => "*a client was frozen or cut off* from its broker",
        Blocker::Unknown => return " (watch the run to see why)".into(),
    };
    format!(" because {cause}")
}

/// Writes a parameter that counts things as people say it, such as `3 added consumers`.
pub(super) fn count_phrase(parameter: &Parameter, value: &str) -> Option<String> {
    let label = lowercase_label(&parameter.label);
    let is_count = ["brokers", "consumers", "partitions", "zones"].contains(&label.rsplit(' ').next()?);
    let number: u32 = value.parse().ok().filter(|_| is_count && parameter.unit.is_empty())?;
    Some(count(number.into(), label.trim_end_matches('s')))
}

/// Lowercases a label for the middle of a sentence, unless it starts with an abbreviation.
pub(super) fn lowercase_label(label: &str) -> String {
    match label.split_at_checked(1) {
        Some((first, rest)) if rest.starts_with(char::is_lowercase) => first.to_lowercase() + rest,
        _ => label.into(),
    }
}

/// Capitalizes a sentence, even if it starts with emphasis, but not if it starts with a config.
pub(super) fn to_sentence(text: &str) -> String {
    let (emphasis, body) = text.split_at(usize::from(text.starts_with('*')));
    if body.split(' ').next().is_some_and(|word| word.contains(['.', '='])) {
        return format!("{text}.");
    }
    format!("{emphasis}{}.", crate::text::capitalize(body))
}

/// Lists each parameter's values with `conjunction`, and puts `separator` between the parameters.
fn join_parameter_values(parts: &[Vec<String>], conjunction: &str, separator: &str) -> String {
    parts.iter().map(|values| serial_list(values, conjunction)).collect::<Vec<_>>().join(separator)
}

/// The grammatical form of a name for some variants.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// One setting. It can cover several variants, if the other parameter makes no difference.
    Singular,
    Plural,
    /// "Every variant except" one.
    AllButOne,
}

impl Results {
    /// Names some variants by what sets them apart from the rest of `among`.
    pub(super) fn describe(&self, variants: &[usize], among: &[usize]) -> String {
        self.name_and_form(variants, among).0
    }

    pub(super) fn name_and_form(&self, variants: &[usize], among: &[usize]) -> (String, Form) {
        if let Some(parts) = self.shared_values(variants, among) {
            let form = if parts.iter().any(|values| values.len() > 1) { Form::Plural } else { Form::Singular };
            return (join_parameter_values(&parts, "and", " with "), form);
        }
        match variants {
            _ if variants.len() + 1 == among.len() => {
                let rest: Vec<usize> = among.iter().copied().filter(|variant| !variants.contains(variant)).collect();
                (format!("every variant except {}", self.describe(&rest, among)), Form::AllButOne)
            }
            [_, _] | [_, _, _] => {
                let names: Vec<String> = variants.iter().map(|variant| self.describe(&[*variant], among)).collect();
                (serial_list(&names, "and"), Form::Plural)
            }
            _ => (format!("{} of the {} variants", variants.len(), among.len()), Form::Plural),
        }
    }

    /// Starts a sentence that is only about some of the variants in `among`.
    pub(super) fn condition_prefix(&self, variants: &[usize], among: &[usize]) -> String {
        match self.shared_values(variants, among) {
            Some(parts) if parts.is_empty() => String::new(),
            Some(parts) => format!("With {}, ", join_parameter_values(&parts, "or", " and ")),
            None => format!("In {} variants, ", if 2 * variants.len() > among.len() { "most" } else { "some" }),
        }
    }

    /// Lists the values that some variants have, for each parameter that narrows `among` down. Returns `None` unless
    /// the variants are every combination of those values.
    fn shared_values(&self, variants: &[usize], among: &[usize]) -> Option<Vec<Vec<String>>> {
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
            // Only one value has the label: `3 or 6 partitions`, but `linger.ms = 5 ms or 10 ms`.
            let values = values(variants, nth);
            let labeled = if count_phrase(parameter, values[0]).is_some() { values.len() - 1 } else { 0 };
            let name = |(index, value)| match index == labeled {
                true => lowercase_label(&super::setting_name((parameter, value))),
                false => lowercase_label(&parameter.shown(value)),
            };
            values.into_iter().enumerate().map(name).collect()
        });
        Some(parts.collect())
    }
}
