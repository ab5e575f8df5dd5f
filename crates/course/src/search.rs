//! Searches the glossary, the error catalog, the lessons, and the scenarios.

use crate::modules;
use terrarium_base::Sort;
use terrarium_errors::{MESSAGES, Matcher, Message};
use terrarium_model::scenarios::SCENARIOS;
use terrarium_model::terms::{term, terms};

const MAX_HITS_PER_KIND: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Term,
    Error,
    Lesson,
    Scenario,
}

/// A search result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    pub kind: Kind,
    /// A term's or a scenario's name, an error's ID, or a lesson's number.
    pub id: &'static str,
    pub title: String,
    pub summary: String,
}

/// Returns the best matches of each kind. Every word of the query has to start a word of the result.
/// `fragments` is the error catalog's list, or empty until that has been downloaded.
pub fn search(text: &str, fragments: &str) -> Vec<Hit> {
    let query = words(text);
    if query.is_empty() {
        return Vec::new();
    }
    let glossary = terms().iter().map(|term| {
        (
            Hit { kind: Kind::Term, id: term.name, title: term.name.into(), summary: term.text.into() },
            keywords(term.name),
        )
    });
    let mut lessons = Vec::new();
    for module in modules() {
        for lesson in module.lessons {
            let title = lesson.title.clone();
            let hit = Hit { kind: Kind::Lesson, id: &lesson.id, title, summary: module.title.into() };
            lessons.push((hit, lesson.terms.iter().flat_map(|name| keywords(name)).chain([&*lesson.id]).collect()));
        }
    }
    let scenarios = SCENARIOS.iter().filter_map(|scenario| {
        Some((
            Hit { kind: Kind::Scenario, id: scenario.name, title: scenario.title().into(), summary: scenario.text() },
            vec![scenario.name, scenario.group?],
        ))
    });
    let [terms, lessons, scenarios] =
        [glossary.collect(), lessons, scenarios.collect()].map(|candidates| best_hits(&query, candidates));
    [terms, search_errors(text, &query, fragments), lessons, scenarios].concat()
}

/// Finds error messages in a whole log line, or else by their words.
fn search_errors(line: &str, query: &[String], fragments: &str) -> Vec<Hit> {
    let hit = |message: &Message| Hit {
        kind: Kind::Error,
        id: message.id,
        title: message.title.into(),
        summary: message.verdict.label().into(),
    };
    let mut keywords = fragments.lines();
    match Matcher::new(fragments).identify(line) {
        found if found.is_empty() => {
            best_hits(query, MESSAGES.iter().map(|it| (hit(it), Vec::from_iter(keywords.next()))).collect())
        }
        found => found.into_iter().map(hit).collect(),
    }
}

/// Returns a term's other names, and its setting.
fn keywords(name: &str) -> Vec<&'static str> {
    term(name).into_iter().flat_map(|term| term.names().chain(term.setting.map(|(_, name)| name))).collect()
}

/// Ranks an exact name first, then a match in the title, then in the keywords, and then in the summary.
fn best_hits(query: &[String], candidates: Vec<(Hit, Vec<&str>)>) -> Vec<Hit> {
    let mut ranked = Vec::new();
    for (hit, keywords) in candidates {
        let mut known = Vec::new();
        let field = [&hit.title, &keywords.join(" "), &hit.summary].into_iter().position(|text| {
            known.extend(words(text));
            query.iter().all(|query_word| known.iter().any(|word| word.starts_with(stem(query_word))))
        });
        let is_exact = keywords.iter().chain([&hit.id]).any(|name| words(name) == query);
        ranked.extend(field.map(|field| ((!is_exact, field), hit)));
    }
    ranked.order_by_key(|(rank, _)| *rank);
    ranked.into_iter().take(MAX_HITS_PER_KIND).map(|(_, hit)| hit).collect()
}

/// Drops an ending, so that "rebalancing" finds "rebalance".
fn stem(word: &str) -> &str {
    let mut stems = ["ing", "es", "ed", "s", "e"].into_iter().filter_map(|ending| word.strip_suffix(ending));
    stems.find(|stem| stem.len() > 3).unwrap_or(word)
}

/// Splits text into lowercase words. A number such as `6.1` is one word.
fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    for word in text.split(|c: char| !c.is_alphanumeric() && c != '.') {
        let is_number = word.starts_with(|c: char| c.is_ascii_digit());
        let parts = word.trim_matches('.').split(|c| c == '.' && !is_number);
        words.extend(parts.filter(|part| !part.is_empty()).map(str::to_ascii_lowercase));
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_errors::FRAGMENTS;

    fn hit_ids(query: &str, kind: Kind) -> Vec<&'static str> {
        search(query, FRAGMENTS).into_iter().filter(|hit| hit.kind == kind).map(|hit| hit.id).collect()
    }

    #[test]
    #[ignore = "CI tier"]
    fn everything_is_found_by_its_name() {
        for term in terms() {
            assert!(hit_ids(term.name, Kind::Term).contains(&term.name), "{}", term.name);
        }
        for lesson in modules().into_iter().flat_map(|module| module.lessons) {
            assert_eq!(hit_ids(&lesson.id, Kind::Lesson)[0], lesson.id);
            assert!(hit_ids(&lesson.title, Kind::Lesson).contains(&&*lesson.id), "{}", lesson.title);
        }
        for message in MESSAGES {
            for text in message.article().wording.iter().map(|(_, line)| line).chain([&message.title]) {
                assert!(hit_ids(text, Kind::Error).contains(&message.id), "{text}");
            }
        }
        for scenario in SCENARIOS.iter().filter(|it| it.group.is_some()) {
            assert!(hit_ids(scenario.title(), Kind::Scenario).contains(&scenario.name), "{}", scenario.name);
        }
    }

    #[test]
    fn one_word_finds_all_three_kinds() {
        assert!(hit_ids("Coordinator", Kind::Term).contains(&"Group coordinator"));
        assert!(hit_ids("coordinators", Kind::Lesson).contains(&"3.6"));
        assert!(hit_ids("coord", Kind::Scenario).contains(&"coordinator-crash"));
        assert_eq!(hit_ids("isr", Kind::Term)[0], term("ISR").unwrap().name);
    }

    #[test]
    fn every_word_has_to_match() {
        for query in ["", " . ", "leader giraffe", "é…\u{0}"] {
            assert_eq!(search(query, FRAGMENTS), [], "{query}");
        }
    }
}
