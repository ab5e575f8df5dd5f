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

const FILLERS: [&str; 10] = ["a", "an", "the", "is", "it", "its", "of", "has", "in", "from"];

fn stems(text: &str) -> Vec<String> {
    let text = text.to_ascii_lowercase();
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    let stem = |word: &str| {
        let is_form = |stem: &str| word == stem || (stem.len() > 3 || stem == "own") && word.starts_with(stem);
        let synonyms = SYNONYMS.iter().find(|all| all.split(' ').any(is_form));
        // Names such as `shipping1` and `shipping2` differ only at the end.
        let length = if word.contains(|c: char| c.is_ascii_digit()) { word.len() } else { word.len().min(5) };
        synonyms.and_then(|all| all.split(' ').next()).unwrap_or(&word[..length]).to_owned()
    };
    words.filter(|word| !word.is_empty() && !FILLERS.contains(word)).map(stem).collect()
}

/// Returns up to three facts that fit an answer, best first. They are true if the answer `is_right`, and false
/// otherwise. Among facts that fit equally well, the earlier one wins.
pub fn fitting<'a>(answer: &str, is_right: bool, facts: &'a [Fact]) -> Vec<&'a Fact> {
    let wanted = stems(answer);
    let score = |fact: &Fact| stems(&fact.words).iter().filter(|stem| wanted.contains(stem)).count();
    let mut left: Vec<(usize, &Fact)> =
        facts.iter().filter(|fact| fact.holds == is_right).map(|fact| (score(fact), fact)).collect();
    let best = |_| {
        let most = left.iter().map(|(score, _)| *score).max()?;
        Some(left.remove(left.iter().position(|(score, _)| *score == most)?).1)
    };
    (0..3).filter_map(best).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_gets_the_condition_that_says_the_same() {
        let fact = |(words, holds): (&str, bool)| Fact { words: words.into(), predicate: String::new(), holds };
        let facts = [
            ("`shipping1` received 12 records", true),
            ("`shipping2` owns every partition", true),
            ("`shipping1` left the group `parcels`", true),
            ("`shipping2` left the group `parcels`", false),
            ("`shipping1` is still in the group `parcels`", false),
        ]
        .map(fact);
        let best = |answer, is_right| fitting(answer, is_right, &facts)[0].words.as_str();
        assert_eq!(best("It gets kicked out of the group", true), "`shipping1` left the group `parcels`");
        assert_eq!(best("shipping2 takes over", true), "`shipping2` owns every partition");
        assert_eq!(best("Nothing. It stays in the group", false), "`shipping1` is still in the group `parcels`");
        assert_eq!(fitting("é", false, &facts).len(), 2);
    }
}
