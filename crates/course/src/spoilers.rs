//! Keeps one lesson's question from answering another's, when both are printed on the same handout.

/// A lesson, the lessons that it gives away, the words that do it, and what to print instead.
const SPOILERS: [(&str, &str, &str, &str); 8] = [
    ("2.6", "3.1 3.2", " The group assigns each partition to a single instance.", ""),
    ("3.7", "3.3", ", including the 45-second session timeout", ""),
    ("4.3", "4.2", "After Carol's duplicate parcel, a", "A"),
    ("5.4", "5.3", "an old configuration: ", ""),
    ("8.4", "6.1", " KRaft would replace it in about 9 seconds.", ""),
    ("9.2", "1.5", "; the Java default is `latest`", ""),
    ("12.2", "5.5", " after two minutes", ""),
    ("12.3", "5.5", " after two minutes", ""),
];

/// Returns a lesson's setup or question without the words that give away any of the `printed` lessons.
pub fn without_spoilers(id: &str, text: &str, printed: &[String]) -> String {
    let mut text = text.to_owned();
    for (lesson, spoiled, spoiler, replacement) in SPOILERS {
        if lesson == id && spoiled.split(' ').any(|spoiled| printed.iter().any(|it| it == spoiled)) {
            text = text.replace(spoiler, replacement);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spoiler_is_still_in_its_lesson() {
        for (id, spoiled, spoiler, _) in SPOILERS {
            let question = crate::lesson_source(id).unwrap().split("\noption ").next().unwrap();
            let printed: Vec<String> = spoiled.split(' ').map(str::to_owned).collect();
            assert!(question.contains(spoiler), "{id} no longer says `{spoiler}`");
            assert!(!without_spoilers(id, question, &printed).contains(spoiler), "{id}");
            assert_eq!(without_spoilers(id, question, &[id.to_owned()]), question);
        }
    }
}
