//! The course's modules and lessons.

use crate::outline::{MODULE_TITLES, Outline, parse_retired};
use std::sync::LazyLock;
use terrarium_base::Sort;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Module {
    /// Its number, starting at 1.
    pub number: u32,
    pub title: &'static str,
    /// In reading order.
    pub lessons: Vec<&'static Outline>,
}

/// Every lesson file. The page never uses these, so the linker leaves them out of it.
const TEXTS: &[&str] = include!(concat!(env!("OUT_DIR"), "/texts.rs"));

/// The heading and the options of each file in [`TEXTS`].
const OUTLINE_TEXTS: &[&str] = include!(concat!(env!("OUT_DIR"), "/heads.rs"));

/// The assessment's questions, and then the lessons in reading order. Each has its index in [`TEXTS`].
static OUTLINES: LazyLock<(Vec<usize>, Vec<Outline>)> = LazyLock::new(|| {
    let read = |text: &&str| Outline::read(text).expect("a test checks that every lesson parses");
    let mut outlines: Vec<(usize, Outline)> = OUTLINE_TEXTS.iter().map(read).enumerate().collect();
    outlines.order_by_key(|(_, lesson)| lesson.place());
    outlines.into_iter().unzip()
});

/// Returns all lessons in reading order. Their outlines have no setup text.
pub fn lessons() -> &'static [Outline] {
    &OUTLINES.1[OUTLINES.1.partition_point(|lesson| lesson.place().is_none())..]
}

/// Returns the lesson or assessment question with this ID. A merged lesson's number resolves to its replacement.
pub fn lesson(id: &str) -> Option<&'static Outline> {
    let find = |id: &str| OUTLINES.1.iter().find(|lesson| lesson.id == id);
    find(id).or_else(|| find(retired(id)?.see.as_ref()?))
}

/// Returns the source text of the lesson or assessment question with this ID.
pub fn lesson_source(id: &str) -> Option<&'static str> {
    let id = &lesson(id)?.id;
    Some(TEXTS[OUTLINES.0[OUTLINES.1.iter().position(|lesson| lesson.id == *id)?]])
}

/// Returns a retired outline that stored results can still refer to: a lesson that was merged, or the options that a
/// lesson no longer has.
pub fn retired(id: &str) -> Option<&'static Outline> {
    static RETIRED: LazyLock<Vec<Outline>> =
        LazyLock::new(|| parse_retired(include_str!("../../../www/lessons/retired.txt")));
    RETIRED.iter().find(|lesson| lesson.id == id)
}

/// Returns the modules that have lessons.
pub fn modules() -> Vec<Module> {
    let module = |(number, title): (u32, &'static str)| {
        let lessons = lessons().iter().filter(|lesson| lesson.module() == Some(number)).collect();
        Module { number, title, lessons }
    };
    (1..).zip(MODULE_TITLES).map(module).filter(|module| !module.lessons.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_base::Rng;

    #[test]
    fn a_value_becomes_an_ellipsis() {
        let text =
            "lesson 1.2 \"Why?\" --minutes 3\n> Broker {leader(a-0)} leads {x.\nbet \"Who?\"\noption \"{1}\"\n> Later.";
        let outline = Outline::read(text).unwrap();
        assert_eq!(
            (outline.setup, outline.answers),
            (vec!["Broker … leads {x.".to_owned()], vec![(0, "…".to_owned())])
        );
    }

    #[test]
    fn lessons_come_after_what_they_depend_on() {
        let ids: Vec<&str> = modules()[5].lessons.iter().map(|lesson| lesson.id.as_str()).collect();
        assert_eq!(ids, ["6.1", "3.6", "6.2", "6.4", "6.3", "6.5", "6.6"]);
    }

    #[test]
    fn a_merged_lesson_leads_to_its_replacement() {
        assert_eq!(
            ["1.4", "4.8", "7.1", "8.3", "11.3"].map(|id| lesson(id).unwrap().id.as_str()),
            ["1.2", "4.5", "6.4", "8.4", "2.2"]
        );
        assert!(lesson_source("1.4").unwrap().starts_with("lesson 1.2 "));
    }

    #[test]
    fn every_option_that_was_released_still_has_its_text() {
        for line in include_str!("../../../tests/released/options-1.txt").lines().filter(|line| !line.starts_with('#'))
        {
            let (id, count) = line.split_once(' ').unwrap();
            let current = lessons().iter().find(|lesson| lesson.id == id);
            let mut ids: Vec<usize> =
                current.into_iter().chain(retired(id)).flat_map(|it| &it.answers).map(|it| it.0).collect();
            ids.sort_unstable();
            assert!(ids.starts_with(&(0..count.parse().unwrap()).collect::<Vec<_>>()), "{id}: {ids:?}");
            assert!(ids.windows(2).all(|pair| pair[0] != pair[1]), "{id} reuses an ID: {ids:?}");
        }
    }

    #[test]
    fn damaged_lessons_never_panic() {
        let mut rng = Rng::stream(1, "outlines");
        for _ in 0..2_000 {
            let mut chars: Vec<char> = TEXTS[rng.below(TEXTS.len() as u64) as usize].chars().take(600).collect();
            for _ in 0..8 {
                let index = rng.below(chars.len() as u64) as usize;
                chars[index] = ['"', '{', '}', '\n', '>', ' ', 'é'][rng.below(7) as usize];
            }
            let text: String = chars.into_iter().collect();
            assert!(Outline::read(&text).is_none_or(|outline| text.contains(&outline.title)));
        }
    }
}
