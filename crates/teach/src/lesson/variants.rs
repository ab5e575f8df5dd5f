//! Searches for script changes that make a different option true.
//!
//! Every wrong option needs such a change (`with … for …`), but the author doesn't have to come up with it. People get
//! only a few settings wrong, so the search tries each of those, and also tries leaving out each command.

use super::parts::{Change, Lesson};
use super::run::StartedLesson;
use crate::script::Position;
use terrarium_model::compare::{Comparison, Side};
use terrarium_model::lesson::{LEFT_OUT, OptionVariant};
use terrarium_model::scene::Tone;
use terrarium_watch::branches::Track;
use terrarium_watch::compare::Pair;
use terrarium_watch::history::{HistoryCollector, Watch};

/// Settings to vary, as they appear in a script, with their alternatives.
const SETTING_ALTERNATIVES: [(&str, &[&str]); 9] = [
    ("acks=1", &["acks=all"]),
    ("acks=0", &["acks=all", "acks=1"]),
    ("acks=all", &["acks=1", "acks=0"]),
    ("auto.offset.reset=earliest", &["auto.offset.reset=latest"]),
    ("auto.offset.reset=latest", &["auto.offset.reset=earliest"]),
    ("min.insync.replicas=1", &["min.insync.replicas=2"]),
    ("min.insync.replicas=2", &["min.insync.replicas=1", "min.insync.replicas=3"]),
    ("--replication-factor 3", &["--replication-factor 1"]),
    ("--partitions 1", &["--partitions 2"]),
];

/// Settings to add to a client that doesn't set them.
const EXTRA_SETTINGS: [(&str, &str, &str); 4] = [
    ("producer ", "acks=", "acks=1"),
    ("producer ", "acks=", "acks=0"),
    ("producer ", "delivery.timeout.ms=", "delivery.timeout.ms=8000 --command-property request.timeout.ms=5000"),
    ("consumer ", "auto.offset.reset=", "auto.offset.reset=earliest"),
];

pub struct Search {
    lesson: Lesson,
    /// The remaining changes to try, as old and new text.
    remaining: Vec<(String, String)>,
    /// The total number of changes.
    total: usize,
    pub found: Vec<OptionVariant>,
}

impl Search {
    pub fn new(lesson: Lesson) -> Self {
        let mut remaining = candidate_changes(&lesson);
        remaining.reverse();
        Self { total: remaining.len(), remaining, lesson, found: Vec::new() }
    }

    /// Returns the progress in thousandths.
    pub fn permille(&self) -> u16 {
        ((self.total - self.remaining.len()) * 1_000 / self.total.max(1)) as u16
    }

    /// Tries the next change. Returns `false` if there are none left.
    pub fn try_next_change(&mut self) -> bool {
        let Some((old, new)) = self.remaining.pop() else { return false };
        let at = Position { line: 1, column: 1 };
        let change = Change { at, new: new.clone(), old: old.clone(), says: None };
        let other = self.lesson.changed(&[change]).and_then(|lesson| lesson.run_to_end(1));
        if let Some(run) = other.ok().filter(|run| run.failure().is_none()) {
            let world = run.session.world();
            let options = self.lesson.choices.iter().enumerate();
            let true_options: Vec<usize> = options.filter(|(_, it)| it.holds.holds(world)).map(|(n, _)| n).collect();
            if let [option] = true_options[..] {
                self.found.push(OptionVariant { option, old, new });
            }
        }
        true
    }
}

impl Lesson {
    /// Pairs the lesson's run with the run in which `option` is true. Each ends with its script, where the prediction
    /// is decided.
    ///
    /// # Errors
    /// Returns a sentence that explains why there is no such run.
    pub fn compare_with_option(&self, option: usize, seed: u64) -> Result<Pair, String> {
        let no_variant = || "This lesson has no cluster where that answer is right.".to_owned();
        let choice = self.choices.get(option).filter(|choice| !choice.elsewhere.is_empty()).ok_or_else(no_variant)?;
        let StartedLesson { told: resolved, watched, .. } = self.start(seed).map_err(|error| error.to_string())?;
        let mut history = HistoryCollector::from(self.recorder());
        let other =
            self.changed(&choice.elsewhere).and_then(|it| it.run(seed, |run, events| history.record_turn(run, events)));
        let other = other.ok().filter(|run| choice.holds.holds(run.session.world())).ok_or_else(no_variant)?;
        let tracks = [Track::new(watched), Track::new(Watch::after(other.session, history))];
        let (prediction, correct) = (&resolved.choices[option], resolved.choices.iter().find(|it| it.holds));
        let results =
            [correct.map(|it| (it.answer.clone(), Tone::Quiet)), Some((prediction.answer.clone(), Tone::Plain))];
        let sides = [0, 1].map(|n| Side {
            name: ["lesson", "your prediction"][n].into(),
            change: describe_changes(&choice.elsewhere, n),
            value: String::new(),
            result: results[n].clone(),
            end: tracks[n].end(),
        });
        let (from, end) = (resolved.moments.begin.min(other.moments.begin), sides[0].end.max(sides[1].end));
        let comparison = Comparison {
            sentence: "In this cluster, your prediction would be right.".into(),
            detail: prediction.elsewhere.clone().unwrap_or_default(),
            sides,
            contrasts: Vec::new(),
            subject: Some(resolved.stage),
            producer: None,
            from,
            fork: from,
            start: end,
            end,
        };
        Ok(Pair::of_runs(tracks, comparison))
    }
}

/// Describes the changed parts of the old script (side 0) or the new one (side 1). Text that the other side only
/// extends is omitted.
fn describe_changes(changes: &[Change], side: usize) -> String {
    let describe = |change: &Change| {
        let [text, other] = if side == 0 { [&change.old, &change.new] } else { [&change.new, &change.old] };
        let is_omitted = text == LEFT_OUT || text.starts_with('#') || other.starts_with(&format!("{text} --"));
        let text = text.strip_prefix(other.as_str()).filter(|more| more.starts_with(" --")).unwrap_or(text);
        let is_noise = |word: &&str| word.ends_with("-property") || matches!(*word, "--config" | "--set");
        (!is_omitted).then(|| text.split_whitespace().filter(|word| !is_noise(word)).collect::<Vec<_>>().join(" "))
    };
    changes.iter().filter_map(describe).collect::<Vec<_>>().join("; ")
}

/// Returns the candidate changes to a script, most instructive first.
fn candidate_changes(lesson: &Lesson) -> Vec<(String, String)> {
    let mut candidates: Vec<(String, String)> = Vec::new();
    let (script, act) = (&lesson.script, lesson.act as usize);
    for (old, others) in SETTING_ALTERNATIVES.iter().filter(|(old, _)| script.contains(old)) {
        candidates.extend(others.iter().map(|new| ((*old).to_owned(), (*new).to_owned())));
    }
    // A `with` line quotes its text, which therefore can't contain a quote or span lines.
    let lines = || script.lines().enumerate().filter(|(_, line)| !line.contains(['"', '\\']) && !line.contains("<<"));
    let intervals = script.split_whitespace().find(|word| word.starts_with("max.poll.interval.ms="));
    candidates.extend(intervals.map(|old| (old.to_owned(), "max.poll.interval.ms=600000".to_owned())));
    for (verb, key, setting) in EXTRA_SETTINGS {
        let clients = lines().filter(|(_, line)| line.starts_with(verb) && !line.contains(key));
        candidates.extend(clients.map(|(_, line)| (line.to_owned(), format!("{line} --command-property {setting}"))));
    }
    for (_, line) in lines().filter(|(n, line)| *n >= act && !line.trim().is_empty() && !line.starts_with('#')) {
        match line.strip_prefix("run ") {
            Some(_) => candidates.extend(["run 100ms", "run 60s"].map(|new| (line.to_owned(), new.to_owned()))),
            None => candidates.push((line.to_owned(), LEFT_OUT.to_owned())),
        }
    }
    candidates.retain(|(old, new)| old != new);
    candidates
}
