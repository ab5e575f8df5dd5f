//! Variables in a lesson file. `vary` lets the seed pick a value, and `choose` lets the learner pick one.
//!
//! Every `%NAME%` in the file is replaced before the file is parsed. The declarations become blank lines, so errors keep
//! their line numbers.
//!
//! A `homework` line replaces some text in the line above it instead, so that the file still reads as it does in class.

use super::SEEDS;
use std::ops::RangeInclusive;

/// The seeds on which `homework` lines apply. They're far from any that people pick, whose lessons must not change.
pub const HOMEWORK_SEEDS: RangeInclusive<u64> = 1_000_001..=1_000_000 + SEEDS;

/// A `vary` or `choose` line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Variable<'a> {
    name: &'a str,
    /// The field's label, if the learner chooses.
    pub label: Option<&'a str>,
    /// Each value as the learner sees it, and as it's written into the file.
    pub values: Vec<(&'a str, &'a str)>,
}

impl<'a> Variable<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (keyword, rest) = line.split_once(' ').filter(|(keyword, _)| matches!(*keyword, "vary" | "choose"))?;
        let (name, mut quoted) = (rest.split_whitespace().next()?, rest.split('"').skip(1).step_by(2));
        let label = if keyword == "choose" { Some(quoted.next()?) } else { None };
        let values: Vec<_> = quoted.map(|value| value.split_once(" => ").unwrap_or((value, value))).collect();
        (!values.is_empty()).then_some(Self { name, label, values })
    }
}

/// The variables that a file declares.
pub fn variables(text: &str) -> Vec<Variable<'_>> {
    text.lines().filter_map(Variable::parse).collect()
}

/// The file with the values that belong to a seed. All variables use the same column, so their values can depend on each other.
pub fn substitute_for_seed(text: &str, seed: u64) -> String {
    let column = (seed.saturating_sub(1) % u64::from(u32::MAX)) as usize;
    let variant = HOMEWORK_SEEDS.contains(&seed).then(|| (seed - HOMEWORK_SEEDS.start()) as usize);
    substitute_choices(&substitute_homework(text, variant).0, &vec![column; variables(text).len()])
}

pub fn has_homework_lines(text: &str) -> bool {
    text.lines().any(|line| line.starts_with("homework "))
}

/// Returns the number of the first `homework` line that has no replacement, or whose text isn't in the line above.
pub fn invalid_homework_line(text: &str) -> Option<u32> {
    substitute_homework(text, None).1
}

/// Returns the file for a variant of the homework, or for the class. It comes with its first invalid `homework` line.
fn substitute_homework(text: &str, variant: Option<usize>) -> (String, Option<u32>) {
    let (mut lines, mut target, mut invalid) = (Vec::<String>::new(), 0, None);
    for (index, line) in text.split_inclusive('\n').enumerate() {
        let Some(rest) = line.strip_prefix("homework ") else {
            target = index;
            lines.push(line.into());
            continue;
        };
        lines.push("\n".into());

        let texts = Vec::from_iter(rest.trim_end().split('"').skip(1).step_by(2));
        match texts.split_first().filter(|(old, new)| lines[target].contains(**old) && !new.is_empty()) {
            Some((old, new)) => {
                let new = variant.map_or(*old, |variant| new[variant % new.len()]);
                lines[target] = lines[target].replacen(old, new, 1);
            }
            None => invalid = invalid.or(Some(index as u32 + 1)),
        }
    }
    (lines.concat(), invalid)
}

/// The file with the given value of each variable. An index past the last value wraps around, and a missing one is 0.
pub fn substitute_choices(text: &str, indexes: &[usize]) -> String {
    let line = |line| if Variable::parse(line).is_some() { "\n" } else { line };
    let mut out: String = text.split_inclusive('\n').map(line).collect();
    for (Variable { name, values, .. }, index) in
        variables(text).iter().zip(indexes.iter().chain(std::iter::repeat(&0)))
    {
        out = out.replace(&format!("%{name}%"), values[index % values.len()].1);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    const TEXT: &str =
        "vary ACKS \"1\" \"all\"\nchoose KEYS \"Key\" \"None => \" \"Rider => --keys 9\"\nacks=%ACKS% %KEYS%.";

    #[test]
    fn values_replace_their_names_and_lines_keep_their_numbers() {
        assert_eq!(substitute_for_seed(TEXT, 1), "\n\nacks=1 .");
        assert_eq!(substitute_for_seed(TEXT, 4), "\n\nacks=all --keys 9.");
        assert_eq!(substitute_choices(TEXT, &[0, 1]), "\n\nacks=1 --keys 9.");
        assert_eq!(variables(TEXT)[1].label, Some("Key"));
    }

    const HOMEWORK: &str = "look \"6 of 9\"\nhomework \"9\" \"15\" \"20\"\nhomework \"6\" \"4\"\n> 9\n";

    #[test]
    fn a_homework_line_changes_only_the_line_above_and_only_in_homework() {
        let first = *HOMEWORK_SEEDS.start();
        let texts = [2, first, first + 1].map(|seed| substitute_for_seed(HOMEWORK, seed));
        assert_eq!(texts, ["6 of 9", "4 of 15", "4 of 20"].map(|it| format!("look \"{it}\"\n\n\n> 9\n")));
        assert_eq!([HOMEWORK, &HOMEWORK.replacen('6', "7", 1)].map(invalid_homework_line), [None, Some(3)]);
    }

    #[test]
    fn damaged_declarations_never_panic() {
        let mut rng = Rng::stream(1, "variables");
        for seed in 0..2_000 {
            let text: String = TEXT.chars().filter(|_| rng.below(8) > 0).collect();
            assert!(variables(&substitute_for_seed(&text, seed)).is_empty(), "{text}");

            let text: String = HOMEWORK.chars().filter(|_| rng.below(8) > 0).collect();
            assert!(substitute_for_seed(&text, HOMEWORK_SEEDS.start() + seed).lines().count() == text.lines().count());
        }
    }
}
