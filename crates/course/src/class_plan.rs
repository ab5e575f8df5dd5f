//! One of a teacher's classes, as it's stored and exported.

use crate::{MAX_PLAYLIST_ITEMS, Playlist, lesson};
use serde::{Deserialize, Serialize};
use terrarium_model::route::Route;
use terrarium_model::url::percent_encode;

/// Starts the name of a text slide among a class's items.
pub const SLIDE_PREFIX: &str = "slide-";

/// A class's playlist, slides, notes, hand counts, and results. The single playlist that older versions stored
/// deserializes as one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClassPlan {
    /// A random 30-bit number, which homework links and codes contain.
    pub id: u32,
    pub title: String,
    /// The playlist's items and the text slides, in order.
    pub items: Vec<String>,
    /// The keywords of the options that are turned off.
    pub off: Vec<String>,
    /// The teacher's short link, as it was typed.
    pub short_link: String,
    /// Each text slide's name and text. The first line is its heading.
    pub slides: Vec<(String, String)>,
    /// The teacher's speaker notes, by item.
    pub notes: Vec<(String, String)>,
    pub hands: Vec<HandCount>,
    /// Each results file's name and text. A code has no name.
    pub results: Vec<(String, String)>,
    /// What homework is graded on. It's kept apart from `items`, so that editing the class doesn't change any points.
    pub assignment: Option<Assignment>,
    /// Whether its homework link has version 2. An older class keeps the questions that it has already assigned.
    pub varies_numbers: bool,
}

/// A playlist as it was assigned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The IDs that its lessons have in result codes.
    pub lessons: Vec<String>,
    pub has_challenges: bool,
    /// The text of the teacher's own lessons, which may be edited or removed later.
    #[serde(default)]
    pub texts: Vec<String>,
}

/// The shows of hands for one lesson's prediction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandCount {
    pub item: String,
    /// The options as they were on screen.
    pub options: Vec<String>,
    /// The position of the correct one.
    pub right: usize,
    /// The hands for each option, in the first vote and in the second.
    pub votes: [[u32; 4]; 2],
}

/// An exported class.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassFile {
    #[serde(rename = "kafka-terrarium-class")]
    pub version: u32,
    pub class: ClassPlan,
    /// The text of the teacher's own lessons and incidents.
    pub lessons: Vec<String>,
}

impl ClassFile {
    pub const VERSION: u32 = 1;
}

impl ClassPlan {
    /// Creates an empty class, whose ID is the low 30 bits of `random`.
    pub fn new(random: u32) -> Self {
        Self { id: random & ((1 << 30) - 1), off: vec!["answers".into()], varies_numbers: true, ..Self::default() }
    }

    /// Returns the title to display.
    pub fn name(&self) -> String {
        let title = self.title.replace(char::is_control, "");
        Some(title.trim()).filter(|title| !title.is_empty()).unwrap_or("Kafka class").to_owned()
    }

    /// Returns whether the teacher has put nothing into this class.
    pub fn is_untouched(&self) -> bool {
        *self == Self::new(self.id)
    }

    /// Puts back the items, results, and hand counts that were removed since `old`, and keeps what was added.
    pub fn restore(&mut self, old: &Self) {
        for item in std::mem::replace(&mut self.items, old.items.clone()) {
            self.add(&item);
        }
        if !self.results.starts_with(&old.results) {
            self.results = [&old.results[..], &self.results].concat();
        }
        self.assignment = old.assignment.clone().or(self.assignment.take());
        if self.hands.is_empty() {
            self.hands = old.hands.clone();
        }
    }

    pub fn is_enabled(&self, option: &str) -> bool {
        self.off.iter().all(|off| off != option)
    }

    pub fn toggle(&mut self, option: &str) {
        match self.is_enabled(option) {
            true => self.off.push(option.to_owned()),
            false => self.off.retain(|off| off != option),
        }
    }

    /// Adds an item, unless the class has it or is full.
    pub fn add(&mut self, item: &str) {
        if self.items.len() < MAX_PLAYLIST_ITEMS && self.items.iter().all(|existing| existing != item) {
            self.items.push(item.to_owned());
        }
    }

    /// Adds an empty text slide, and returns its name.
    pub fn add_slide(&mut self) -> String {
        let name = format!("{SLIDE_PREFIX}{}", self.slides.len() + 1);
        self.set_slide(&name, "");
        self.add(&name);
        name
    }

    /// Returns a text slide's heading and the rest of its text.
    pub fn slide(&self, item: &str) -> Option<(&str, &str)> {
        let text = get(&self.slides, item)?;
        Some(text.split_once('\n').unwrap_or((text, "")))
    }

    pub fn set_slide(&mut self, item: &str, text: &str) {
        set(&mut self.slides, item, text);
    }

    pub fn note(&self, item: &str) -> &str {
        get(&self.notes, item).unwrap_or_default()
    }

    pub fn set_note(&mut self, item: &str, text: &str) {
        set(&mut self.notes, item, text);
    }

    /// Changes each item's name everywhere in the class. A merged lesson also gets its replacement's number.
    pub fn rename_items(&mut self, rename: &dyn Fn(&str) -> String) {
        let rename = |item: &str| lesson(item).map_or_else(|| rename(item), |it| it.id.clone());
        for item in std::mem::take(&mut self.items) {
            self.add(&rename(&item));
        }
        for item in self.notes.iter_mut().map(|note| &mut note.0).chain(self.hands.iter_mut().map(|it| &mut it.item)) {
            *item = rename(item);
        }
    }

    /// Returns the URL parameter `name` with those of `options` that are off, if any are.
    pub fn disabled_options_parameter(&self, name: &str, options: &[&str]) -> Option<String> {
        let off: Vec<&str> = options.iter().copied().filter(|option| !self.is_enabled(option)).collect();
        (!off.is_empty()).then(|| format!("{name}={}", off.join(",")))
    }

    /// Returns the route that students open. It has neither the slides nor the notes.
    pub fn route(&self, is_homework: bool) -> Route {
        let items = self.items.iter().filter(|item| !item.starts_with(SLIDE_PREFIX)).cloned().collect();
        let mut route = Playlist { title: String::new(), items }.apply_to(&Route::default());
        route.rest.extend(
            self.disabled_options_parameter(
                "skip",
                if is_homework { &["challenges"] } else { &["challenges", "codes"] },
            ),
        );
        if is_homework {
            let version = self.varies_numbers.then(|| "v=2".to_owned());
            route.rest.splice(0..0, [format!("homework={}", self.id)].into_iter().chain(version));
        }
        if !self.title.trim().is_empty() {
            route.rest.push(format!("title={}", percent_encode(&self.name()).replace("%20", "+")));
        }
        route
    }
}

fn get<'a>(pairs: &'a [(String, String)], item: &str) -> Option<&'a str> {
    pairs.iter().find(|(key, _)| key == item).map(|(_, text)| text.as_str())
}

fn set(pairs: &mut Vec<(String, String)>, item: &str, text: &str) {
    pairs.retain(|(key, _)| key != item);
    pairs.push((item.to_owned(), text.to_owned()));
}

/// When each part of a class starts, in minutes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Schedule {
    pub starts: Vec<u32>,
    /// A class with more than an hour of items has a break.
    pub break_at: Option<u32>,
    pub total: u32,
}

impl Schedule {
    /// The minutes for students to join, and again to hand in their results.
    pub const MARGIN_MINUTES: u32 = 2;
    pub const BREAK_MINUTES: u32 = 5;

    /// Plans items of these lengths.
    pub fn from_lengths(lengths: &[u32]) -> Self {
        let (length, mut now) = (lengths.iter().sum::<u32>(), Self::MARGIN_MINUTES);
        let mut schedule = Self::default();
        for minutes in lengths {
            if length > 60 && schedule.break_at.is_none() && now > length / 2 {
                schedule.break_at = Some(now);
                now += Self::BREAK_MINUTES;
            }
            schedule.starts.push(now);
            now += minutes;
        }
        Self { total: now + Self::MARGIN_MINUTES, ..schedule }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_has_no_slides_notes_or_control_characters() {
        let mut class = ClassPlan { title: " Week\u{7} 1 ".into(), ..ClassPlan::new(u32::MAX) };
        class.add("6.1");
        let slide = class.add_slide();
        class.set_slide(&slide, "Break\nBack at 10");
        class.set_note("6.1", "Ask Kim");
        class.toggle("codes");
        assert_eq!(class.slide(&slide), Some(("Break", "Back at 10")));
        assert_eq!(class.route(false).query(), "?course&playlist=1:6.1&skip=codes&title=Week+1");
        assert_eq!(class.route(true).query(), "?course&homework=1073741823&v=2&playlist=1:6.1&title=Week+1");
    }

    #[test]
    fn a_note_follows_its_item_to_a_new_name() {
        let mut class = ClassPlan { items: ["1.4", "1.2", "my-1"].map(Into::into).into(), ..ClassPlan::default() };
        class.set_note("my-1", "Go slowly");
        class.rename_items(&|_| "own-000001".into());
        assert_eq!((class.items.join(" "), class.note("own-000001")), ("1.2 own-000001".into(), "Go slowly"));
    }

    #[test]
    fn a_long_class_has_a_break_in_the_middle() {
        assert_eq!(Schedule::from_lengths(&[30, 30]), Schedule { starts: vec![2, 32], break_at: None, total: 64 });
        assert_eq!(Schedule::from_lengths(&[35, 30]), Schedule { starts: vec![2, 42], break_at: Some(37), total: 74 });
    }
}
