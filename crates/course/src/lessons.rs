//! The course: its modules and their lessons.

use crate::outline::{MODULE_TITLES, Outline};
use std::sync::LazyLock;

/// A module of the course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Module {
    /// Its number, starting at 1.
    pub number: u32,
    /// Its title.
    pub title: &'static str,
    /// Its lessons, in order.
    pub lessons: Vec<&'static Outline>,
}

/// Every file in `www/lessons`, in the order of the course.
const TEXTS: &[&str] = include!(concat!(env!("OUT_DIR"), "/lessons.rs"));

/// All lessons, in the order of the course.
pub fn lessons() -> &'static [Outline] {
    static ALL: LazyLock<Vec<Outline>> =
        LazyLock::new(|| TEXTS.iter().map(|text| Outline::read(text).expect("a test reads every lesson")).collect());
    &ALL
}

/// The lesson with this number.
pub fn lesson(id: &str) -> Option<&'static Outline> {
    lessons().iter().find(|lesson| lesson.id == id)
}

/// The modules that have lessons.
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
        assert_eq!((outline.setup, outline.answers), (vec!["Broker … leads {x.".to_owned()], vec!["…".to_owned()]));
    }

    #[test]
    fn damaged_lessons_never_panic() {
        let mut rng = Rng::stream(1, "outlines");
        for _ in 0..2_000 {
            let mut chars: Vec<char> = TEXTS[rng.below(TEXTS.len() as u64) as usize].chars().take(600).collect();
            for _ in 0..8 {
                let at = rng.below(chars.len() as u64) as usize;
                chars[at] = ['"', '{', '}', '\n', '>', ' ', 'é'][rng.below(7) as usize];
            }
            let text: String = chars.into_iter().collect();
            assert!(Outline::read(&text).is_none_or(|outline| outline.text == text));
        }
    }
}
