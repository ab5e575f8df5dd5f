//! Suggests corrections for typos.

/// Returns the known word closest to `word`, if it's close enough to be a plausible typo.
pub fn nearest<'a>(word: &str, known: &[&'a str]) -> Option<&'a str> {
    let word: Vec<char> = word.chars().take(64).collect();
    let max_distance = (word.len() / 3).clamp(1, 3);
    let (distance, name) =
        known.iter().map(|name| (edit_distance(&word, name), *name)).min_by_key(|(distance, _)| *distance)?;
    (distance <= max_distance).then_some(name)
}

/// Returns the edit distance between two words, counting insertions, deletions, substitutions, and adjacent swaps.
fn edit_distance(a: &[char], b: &str) -> usize {
    let b: Vec<char> = b.chars().collect();
    let mut two_rows_back: Vec<usize> = Vec::new();
    let mut previous_row: Vec<usize> = (0..=b.len()).collect();
    for i in 1..=a.len() {
        let mut row = vec![i];
        for j in 1..=b.len() {
            let replaced = previous_row[j - 1] + usize::from(a[i - 1] != b[j - 1]);
            let mut best = replaced.min(previous_row[j] + 1).min(row[j - 1] + 1);
            if i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] {
                best = best.min(two_rows_back[j - 2] + 1);
            }
            row.push(best);
        }
        two_rows_back = std::mem::replace(&mut previous_row, row);
    }
    previous_row[b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggests_the_intended_word_for_a_typo() {
        let known = ["cluster", "crash", "run", "show"];
        assert_eq!(nearest("clutser", &known), Some("cluster"));
        assert_eq!(nearest("rnu", &known), Some("run"));
        assert_eq!(nearest("shows", &known), Some("show"));
        assert_eq!(nearest("elephant", &known), None);
    }
}
