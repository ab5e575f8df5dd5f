//! An experiment: a script with parameters, the ones to vary, and the metrics to report.
//!
//! The script is the source of truth. To change an experiment, edit its fields and call [`Experiment::to_script`]. The
//! engine then parses and validates the result like any other script.

use super::{Measure, RunMetrics, Series, Unit};
use crate::syntax::source::quoted;
use serde::{Deserialize, Serialize};

/// The names and titles of the built-in questions.
pub const QUESTIONS: [(&str, &str); 7] = [
    ("rolling-deploy", "Rolling deploy"),
    ("consumer-timeouts", "Consumer timeouts"),
    ("zone-outage", "Zone outage"),
    ("producer-durability", "Producer durability"),
    ("broker-roll", "Broker roll"),
    ("scale-out", "Scale out"),
    ("share-scale-out", "Scale out with a share group"),
];

/// What every experiment assumes, in addition to the assumptions in its script.
pub const SIMULATED: &str = "These are simulated results. CPU, heap, garbage collection, and a healthy disk’s throughput aren’t \
                             modeled, so use them to compare options, not to size a cluster.";

/// A `param` line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parameter {
    pub name: String,
    pub value: String,
    pub label: String,
    pub unit: String,
    /// The allowed values and their labels, from `choice` lines. Empty if the user types the value.
    pub choices: Vec<(String, String)>,
    /// Whether the form shows it only under More settings.
    pub is_extra: bool,
    /// Where the script has its value: the line, and the range of characters in it, all counted from 0.
    pub place: (u32, u32, u32),
}

/// A parsed experiment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Experiment {
    /// The script that this was parsed from, with `\n` line endings.
    pub script: String,
    pub title: String,
    pub question: String,
    pub assumptions: Vec<String>,
    pub parameters: Vec<Parameter>,
    /// Up to two parameter names, each with the values to try.
    pub vary: Vec<(String, Vec<String>)>,
    /// Every variant runs with the seeds from 1 to this.
    pub seeds: u32,
    /// The finding is about the first of these.
    pub report: Vec<Measure>,
    pub charts: Vec<Series>,
    /// The first and last line of the `experiment` command, counted from 0.
    pub lines: Option<(u32, u32)>,
    /// A rough estimate of the CPU time for all runs, in milliseconds.
    pub cost_ms: u64,
}

/// The result of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunResult {
    pub metrics: RunMetrics,
    /// The script's expectations that weren't met.
    pub failures: Vec<String>,
}

impl Parameter {
    /// Formats one of its values for people: `Eager`, `30 s`, `1,200 records/s`, `25%`.
    pub fn shown(&self, value: &str) -> String {
        if let Some((_, label)) = self.choices.iter().find(|(choice, _)| choice == value) {
            return label.clone();
        }
        let space = if self.unit.starts_with('%') { "" } else { " " };
        match (value.parse::<u32>(), &*self.unit) {
            (Ok(ms @ 1_000..), "ms") if ms.is_multiple_of(100) => Unit::Time.format(u64::from(ms) * 1_000),
            (Ok(number), unit) => format!("{}{space}{unit}", Unit::Count.format(number.into())).trim_end().to_owned(),
            (Err(_), unit) => format!("{value}{space}{unit}").trim_end().to_owned(),
        }
    }
}

/// Returns whether a parameter has this value in any variant.
pub fn uses_value(experiment: &Experiment, name: &str, value: &str) -> bool {
    match experiment.vary.iter().find(|(varied, _)| varied == name) {
        Some((_, values)) => values.iter().any(|candidate| candidate.trim() == value),
        None => experiment.parameter(name).is_some_and(|parameter| parameter.value == value),
    }
}

/// If a parameter has no effect because only unused choices refer to it, returns the first one's parameter and value.
pub fn required_choice<'a>(experiment: &'a Experiment, name: &str) -> Option<(&'a str, &'a str)> {
    let (reference, mut required, mut command, mut continues) = (format!("${{{name}}}"), None, "", false);
    for line in experiment.script.lines().filter(|line| !line.starts_with(['>', '#'])) {
        if !std::mem::replace(&mut continues, line.ends_with('\\')) {
            command = line;
        }
        if line.contains(&reference) {
            let mut words = command.strip_prefix("choice ")?.split_whitespace();
            let choice = words.next().zip(words.next()).filter(|(name, value)| !uses_value(experiment, name, value))?;
            required.get_or_insert(choice);
        }
    }
    required
}

impl Experiment {
    pub fn parameter(&self, name: &str) -> Option<&Parameter> {
        self.parameters.iter().find(|it| it.name == name)
    }

    /// Returns the number of variants, which is at least 1.
    pub fn variants(&self) -> usize {
        self.vary.iter().map(|(_, values)| values.len().max(1)).product()
    }

    pub fn runs(&self) -> usize {
        self.variants() * self.seeds as usize
    }

    /// Returns the variant and the seed of run `index`. Every variant gets its first seed before any gets its second.
    pub fn run(&self, index: usize) -> (usize, u64) {
        (index % self.variants(), (index / self.variants()) as u64 + 1)
    }

    /// Returns the varied parameters with their values in a variant. The first parameter changes fastest.
    pub fn settings(&self, mut variant: usize) -> Vec<(&Parameter, &str)> {
        let mut settings = Vec::new();
        for (name, values) in self.vary.iter().filter(|(_, values)| !values.is_empty()) {
            settings.extend(self.parameter(name).map(|it| (it, &*values[variant % values.len()])));
            variant /= values.len();
        }
        settings
    }

    /// Returns the script with the current values, variants, and seeds.
    pub fn to_script(&self) -> String {
        self.script_with(&[])
    }

    /// Returns the script that runs one variant.
    pub fn variant_script(&self, variant: usize) -> String {
        self.script_with(&self.settings(variant))
    }

    fn script_with(&self, settings: &[(&Parameter, &str)]) -> String {
        let mut lines: Vec<String> = self.script.lines().map(str::to_owned).collect();
        for Parameter { name, value, place: (line, from, to), .. } in &self.parameters {
            let value = settings.iter().find(|(it, _)| it.name == *name).map_or(value.trim(), |(_, value)| value);
            let Some(line) = lines.get_mut(*line as usize) else { continue };
            let byte_offset = |column: &u32| line.char_indices().nth(*column as usize).map_or(line.len(), |(at, _)| at);
            let range = byte_offset(from)..byte_offset(to);
            line.replace_range(range, &quoted(value));
        }
        let mut command = format!("experiment --seeds {}", self.seeds);
        for (name, values) in &self.vary {
            command += &format!(" --vary {}", quoted(&format!("{name}={}", values.join(","))));
        }
        let report: Vec<&str> = self.report.iter().map(|it| it.quantity().name).collect();
        let charts: Vec<&str> = self.charts.iter().map(|it| it.quantity().name).collect();
        command += &format!(" --report {} --chart {}", report.join(","), charts.join(","));
        let (start, end) = self.lines.map_or((lines.len(), lines.len()), |(a, b)| (a as usize, b as usize + 1));
        lines.drain(start..end);
        lines.insert(start, command);
        lines.join("\n") + "\n"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_space_comes_before_every_unit_except_a_percent_sign() {
        for (value, unit, expected) in
            [("25", "%", "25%"), ("2.5", "%", "2.5%"), ("1200", "records/s", "1,200 records/s"), ("3", "", "3")]
        {
            assert_eq!(Parameter { unit: unit.into(), ..Parameter::default() }.shown(value), expected);
        }
    }
}
