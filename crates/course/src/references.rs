//! A lesson's text refers to another as `lesson 6.2`. IDs aren't in reading order, so learners see its title instead.

use crate::{Outline, lesson};

/// Splits text at its references. Each piece comes with the lesson that follows it.
pub fn split_at_references(text: &str) -> Vec<(&str, Option<&'static Outline>)> {
    let (mut pieces, mut start) = (Vec::new(), 0);
    for (index, word) in text.to_ascii_lowercase().match_indices("lesson ") {
        let rest = &text[index + word.len()..];
        let id = rest.split(|c: char| !c.is_ascii_digit() && c != '.').next().unwrap_or_default().trim_end_matches('.');
        if let Some(lesson) = lesson(id) {
            pieces.push((&text[start..index], Some(lesson)));
            start = index + word.len() + id.len();
            // A title that ends a sentence brings its own punctuation.
            start += usize::from(lesson.title.ends_with(['?', '”']) && text[start..].starts_with('.'));
        }
    }
    pieces.push((&text[start..], None));
    pieces
}

/// Returns a lesson's title in quotation marks.
pub fn quoted_title(lesson: &Outline) -> String {
    format!("“{}”", lesson.title.trim_matches(['“', '”']))
}

/// Replaces each reference with its title, for places that can't have links.
pub fn with_titles(text: &str) -> String {
    split_at_references(text)
        .into_iter()
        .map(|(text, lesson)| text.to_owned() + &lesson.map(quoted_title).unwrap_or_default())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_base::Rng;

    #[test]
    fn a_reference_becomes_a_title() {
        assert_eq!(with_titles("See lesson 1.0. Then rest."), "See “Why Kafka?” Then rest.");
        assert_eq!(with_titles("Lesson 2.1 has it"), "“Six orders, two partitions” has it");
        assert_eq!(with_titles("This lesson isn't lesson 99.1."), "This lesson isn't lesson 99.1.");
    }

    #[test]
    fn no_lesson_shows_an_id() {
        for outline in crate::lessons() {
            let text = crate::lesson_source(&outline.id).unwrap().split_once('\n').unwrap().1;
            let setup = text.split("\nbet ").next().unwrap();
            assert_eq!(split_at_references(setup).len(), 1, "{}: a static page can't resolve a reference", outline.id);
            let shown = with_titles(text).to_lowercase().replace("lessons ", "lesson ");
            let has_id = shown.split("lesson ").skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
            assert!(!has_id, "{}", outline.id);
        }
    }

    #[test]
    fn text_without_a_reference_is_unchanged() {
        let (mut rng, words) = (Rng::stream(1, "references"), ["lesson ", "Lesson ", "1", ".", "0", "İ", "”", " "]);
        for _ in 0..5_000 {
            let text: String = (0..12).map(|_| words[rng.below(8) as usize]).collect();
            assert_eq!(with_titles(&text) == text, split_at_references(&text).len() == 1, "{text}");
        }
    }
}
