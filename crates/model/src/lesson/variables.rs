//! Variables in a lesson file. `vary` lets the seed pick a value, and `choose` lets the learner pick one.
//!
//! Every `%NAME%` in the file is replaced before the file is parsed. The declarations become blank lines, so errors keep
//! their line numbers.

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
    substitute_choices(text, &vec![column; variables(text).len()])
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

    #[test]
    fn damaged_declarations_never_panic() {
        let mut rng = Rng::stream(1, "variables");
        for seed in 0..2_000 {
            let text: String = TEXT.chars().filter(|_| rng.below(8) > 0).collect();
            assert!(variables(&substitute_for_seed(&text, seed)).is_empty(), "{text}");
        }
    }
}
