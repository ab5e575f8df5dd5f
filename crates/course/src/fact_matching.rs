//! Suggests the conditions that fit an answer in the lesson maker, by comparing their words.

use terrarium_model::lesson::Fact;

/// Word stems that mean the same thing in an answer and in a condition. The first one stands for the others.
const SYNONYMS: [&str; 8] = [
    "left leav kick remov evict drop out expel",
    "still stay remain keep kept noth wait same contin",
    "own take took get assign move hand",
    "lost lose gone disappear",
    "every all both safe surviv whole",
    "twice again duplicat",
    "no not never none zero idle",
    "fail error reject timeout",
];

const STOP_WORDS: [&str; 10] = ["a", "an", "the", "is", "it", "its", "of", "has", "in", "from"];

fn stems(text: &str) -> Vec<String> {
    let text = text.to_ascii_lowercase();
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    let stem = |word: &str| {
        let is_form = |stem: &str| word == stem || (stem.len() > 3 || stem == "own") && word.starts_with(stem);
        let synonyms = SYNONYMS.iter().find(|group| group.split(' ').any(is_form));
        // Names such as `shipping1` and `shipping2` differ only at the end.
        let length = if word.contains(|c: char| c.is_ascii_digit()) { word.len() } else { word.len().min(5) };
        synonyms.and_then(|group| group.split(' ').next()).unwrap_or(&word[..length]).to_owned()
    };
    words.filter(|word| !word.is_empty() && !STOP_WORDS.contains(word)).map(stem).collect()
}

/// Counts the words that an answer and a fact share. A name alone says nothing about what happened.
fn score(answer: &str, fact: &Fact) -> usize {
    let wanted = stems(answer);
    let shared = |text: &str| stems(text).iter().filter(|stem| wanted.contains(stem)).count();
    if fact.words.split('`').step_by(2).any(|prose| shared(prose) > 0) { shared(&fact.words) } else { 0 }
}

/// Returns up to three facts that an answer may mean, best first, whether they're true or not. Among facts that fit
/// equally well, the earlier one wins.
pub fn best_matching_facts<'a>(answer: &str, facts: &'a [Fact]) -> Vec<&'a Fact> {
    let mut candidates: Vec<(usize, &Fact)> = facts.iter().map(|fact| (score(answer, fact), fact)).collect();
    let best = |_| {
        let best_score = candidates.iter().map(|(score, _)| *score).max().filter(|best_score| *best_score > 0)?;
        Some(candidates.remove(candidates.iter().position(|(score, _)| *score == best_score)?).1)
    };
    (0..3).filter_map(best).collect()
}

/// Returns a fact that fits an answer better than its condition does, but would give the opposite verdict.
pub fn contradicting_fact<'a>(answer: &str, predicate: &str, facts: &'a [Fact]) -> Option<&'a Fact> {
    let chosen = facts.iter().find(|fact| fact.predicate == predicate)?;
    let best = *best_matching_facts(answer, facts).first()?;
    (best.holds != chosen.holds && score(answer, best) > score(answer, chosen)).then_some(best)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_gets_the_condition_that_says_the_same() {
        let fact = |(text, holds): (&str, bool)| Fact { words: text.into(), predicate: text.into(), holds };
        let facts = [
            ("`shipping1` received 12 records", true),
            ("`shipping2` owns every partition", true),
            ("`shipping1` left the group `parcels`", true),
            ("`shipping2` left the group `parcels`", false),
            ("`shipping1` is still in the group `parcels`", false),
        ]
        .map(fact);
        let best = |answer| best_matching_facts(answer, &facts)[0].words.as_str();
        assert_eq!(best("It gets kicked out of the group"), "`shipping1` left the group `parcels`");
        assert_eq!(best("shipping2 takes over"), "`shipping2` owns every partition");
        assert_eq!(best("Nothing. It stays in the group"), "`shipping1` is still in the group `parcels`");
        assert!(best_matching_facts("é shipping1", &facts).is_empty());
        assert_eq!(contradicting_fact("shipping1 still does", &facts[2].predicate, &facts), Some(&facts[4]));
        assert_eq!(contradicting_fact("shipping1 still does", &facts[4].predicate, &facts), None);
    }
}
