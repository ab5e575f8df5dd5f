//! Ranks the lessons and the scenarios by how well they match a few words or a whole question.

use super::extra_words::extra_words;
use super::{Hit, Kind, keywords, stem, words};
use crate::modules;
use std::cmp::Reverse;
use std::sync::LazyLock;
use terrarium_base::Sort;
use terrarium_model::scenarios::SCENARIOS;

/// Words that say nothing about a question's subject. An apostrophe splits "doesn't" into "doesn" and "t".
const STOP_WORDS: &str = "a about after an and any anyone are aren as at be been but by can could did didn do does \
    doesn don during for from get gets got had happen happens has have how i if in into is isn it its just m me mean \
    my of on or our s should so some still t than that the their them there they this to ve was we were what when \
    where which while who why will with won would you your";

/// What a match is worth in each of an entry's fields.
const FIELD_WEIGHTS: [u32; 4] = [6, 5, 3, 2];

/// A lesson or a scenario, and the words that find it.
struct Entry {
    hit: Hit,
    /// The words of its ID and title, of its extra words, of its description or terms, and of its captions.
    fields: [Vec<String>; 4],
}

impl Entry {
    fn new(hit: Hit, description: &str, captions: &str) -> Self {
        let heading = format!("{} {}", hit.id, hit.title);
        let description = format!("{} {description}", hit.summary);
        let fields = [heading.as_str(), extra_words(hit.id), description.as_str(), captions].map(words);
        Self { hit, fields }
    }

    /// Returns the weight of the best field with a word that starts with `stem`, or 0 if there's none.
    fn weight(&self, stem: &str) -> u32 {
        let field = self.fields.iter().position(|field| field.iter().any(|word| word.starts_with(stem)));
        field.map_or(0, |field| FIELD_WEIGHTS[field])
    }
}

static ENTRIES: LazyLock<Vec<Entry>> = LazyLock::new(|| {
    let mut entries = Vec::new();
    for module in modules() {
        for lesson in module.lessons {
            let title = lesson.title.clone();
            let hit = Hit { kind: Kind::Lesson, id: &lesson.id, title, summary: module.title.into() };
            let terms: Vec<&str> = lesson.terms.iter().flat_map(|name| keywords(name)).collect();
            entries.push(Entry::new(hit, &terms.join(" "), ""));
        }
    }
    for scenario in &SCENARIOS {
        let title = scenario.title().into();
        let hit = Hit { kind: Kind::Scenario, id: scenario.name, title, summary: scenario.text() };
        let captions: Vec<&str> = scenario.script.lines().filter_map(|line| line.strip_prefix("#: > ")).collect();
        entries.push(Entry::new(hit, scenario.group.unwrap_or_default(), &captions.join(" ")));
    }
    entries
});

/// Returns the wanted lessons and scenarios that match `query`, best first.
///
/// A word counts for more if it's rare, and if it's in a prominent field. The sum is multiplied by the number of
/// matching words. A result has to match a third of the words, and score at least half as much as the best one.
pub(super) fn rank(query: &[String], is_wanted: impl Fn(&Hit) -> bool) -> Vec<&'static Hit> {
    let entries: &'static [Entry] = &ENTRIES;
    let stems = subject_stems(query);

    let mut scores = vec![0; entries.len()];
    let mut matched_words = vec![0; entries.len()];
    for stem in &stems {
        let weights: Vec<u32> = entries.iter().map(|entry| entry.weight(stem)).collect();
        let matches = weights.iter().filter(|weight| **weight > 0).count();
        let rarity = (4 * entries.len() / matches.max(1)).ilog2();
        for (index, weight) in weights.into_iter().enumerate() {
            scores[index] += weight * rarity;
            matched_words[index] += usize::from(weight > 0);
        }
    }

    for (score, count) in scores.iter_mut().zip(&matched_words) {
        *score *= *count as u32;
    }

    let needed_words = stems.len().div_ceil(3).max(1);
    let mut found: Vec<usize> = (0..entries.len()).collect();
    found.retain(|&index| matched_words[index] >= needed_words && is_wanted(&entries[index].hit));
    let best: u32 = found.iter().map(|&index| scores[index]).max().unwrap_or(0);
    found.retain(|&index| 2 * scores[index] >= best);

    let is_exact = |hit: &Hit| words(hit.id) == query || words(&hit.title) == query;
    let mut ranked: Vec<_> =
        found.into_iter().map(|index| (!is_exact(&entries[index].hit), Reverse(scores[index]), index)).collect();
    ranked.order();
    ranked.into_iter().map(|(_, _, index)| &entries[index].hit).collect()
}

/// Returns the distinct stems of a query's words. Stop words count only if there's nothing else, because they may be
/// the start of a longer word.
fn subject_stems(query: &[String]) -> Vec<&str> {
    let is_stop_word = |word: &str| STOP_WORDS.split(' ').any(|stop_word| stop_word == word);
    let has_subject = query.iter().any(|word| !is_stop_word(word));
    let mut stems = Vec::new();
    for word in query {
        let is_ignored = has_subject && is_stop_word(word);
        if !is_ignored && !stems.contains(&stem(word)) {
            stems.push(stem(word));
        }
    }
    stems
}
