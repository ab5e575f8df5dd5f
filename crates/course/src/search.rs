//! Searches the glossary, the error catalog, the lessons, and the scenarios.

mod extra_words;
#[cfg(test)]
mod question_tests;
mod ranking;

use terrarium_base::Sort;
use terrarium_errors::{MESSAGES, Matcher, Message};
use terrarium_model::scenarios::{SCENARIOS, Scenario};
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

/// Returns the best matches, grouped by kind.
///
/// Terms and errors come first, and have to match every word of the query. Lessons and scenarios are ranked, so that a
/// whole question finds them. Of those two kinds, the one with the best match comes first.
///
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
    let mut hits = best_hits(&query, glossary.collect());
    hits.extend(search_errors(text, &query, fragments));

    let is_plain_cluster = |hit: &Hit| Scenario::named(hit.id).is_some_and(|scenario| scenario.group.is_none());
    let ranked = ranking::rank(&query, |hit| !is_plain_cluster(hit));
    let kinds = match ranked.first() {
        Some(best) if best.kind == Kind::Scenario => [Kind::Scenario, Kind::Lesson],
        _ => [Kind::Lesson, Kind::Scenario],
    };
    for kind in kinds {
        hits.extend(ranked.iter().copied().filter(|hit| hit.kind == kind).take(MAX_HITS_PER_KIND).cloned());
    }
    hits
}

/// Returns the gallery's matches, best first. For a blank query, that's every scenario in display order.
pub fn search_scenarios(text: &str) -> Vec<&'static Scenario> {
    // A name such as `one-broker` means one scenario. A name such as `zookeeper` is also an ordinary word.
    if let Some(scenario) = Scenario::named(text.trim()).filter(|scenario| scenario.name.contains('-')) {
        return vec![scenario];
    }
    if text.trim().is_empty() {
        let (starters, stories): (Vec<_>, Vec<_>) = SCENARIOS.iter().partition(|scenario| scenario.group.is_none());
        return [starters, stories].concat();
    }
    let ranked = ranking::rank(&words(text), |hit| hit.kind == Kind::Scenario);
    ranked.into_iter().filter_map(|hit| Scenario::named(hit.id)).collect()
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

/// Drops an ending, so that "rebalancing" finds "rebalance", and "stopped" finds "stops".
pub fn stem(word: &str) -> &str {
    let endings = ["ing", "ies", "ied", "es", "ed", "s", "e", "y"];
    let Some(stem) = endings.into_iter().filter_map(|ending| word.strip_suffix(ending)).find(|stem| stem.len() > 2)
    else {
        return word;
    };
    let is_doubled = ["gg", "nn", "pp", "rr", "tt"].into_iter().any(|pair| stem.ends_with(pair));
    if is_doubled { &stem[..stem.len() - 1] } else { stem }
}

/// Splits text into lowercase words. A number such as `6.1` is one word. An internal topic's name, such as
/// `__consumer_offsets`, is a word in addition to its parts.
fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    for word in text.split(|c: char| !c.is_alphanumeric() && c != '.') {
        let is_number = word.starts_with(|c: char| c.is_ascii_digit());
        let parts = word.trim_matches('.').split(|c| c == '.' && !is_number);
        words.extend(parts.filter(|part| !part.is_empty()).map(str::to_ascii_lowercase));
    }
    let names = text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|name| name.starts_with("__"));
    words.extend(names.map(str::to_ascii_lowercase));
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::modules;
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
    fn unrelated_words_find_nothing() {
        for query in ["", " . ", "giraffe", "why is my giraffe", "leader giraffe zebra walrus", "é…\u{0}"] {
            assert_eq!(search(query, FRAGMENTS), [], "{query}");
        }
    }

    #[test]
    fn only_terms_and_errors_need_every_word() {
        let found = [Kind::Term, Kind::Error, Kind::Lesson, Kind::Scenario]
            .map(|kind| !hit_ids("leader giraffe", kind).is_empty());
        assert_eq!(found, [false, false, true, true]);
    }

    #[test]
    fn the_gallery_finds_scenarios_by_their_words_or_their_name() {
        let names = |query: &str| search_scenarios(query).iter().map(|it| it.name).collect::<Vec<_>>();
        assert_eq!(names("Replaced LEADER doesn’t acks=1")[0], "leader-cut-off");
        assert_eq!(names("three-brokers"), ["three-brokers"]);
        assert!(names("zookeeper").contains(&"zookeeper-no-majority"));
        assert_eq!(names(" ").len(), SCENARIOS.len());
        assert!(names("giraffe").is_empty());
    }
}
