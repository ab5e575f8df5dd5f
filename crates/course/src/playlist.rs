//! A teacher's list of lessons and scenarios, and the link that carries it.
//!
//! ```text
//! ?playlist=3:6.1,leader-crash,own-4f9k2a&skip=challenges,codes&title=Failover#lessons=1…
//! ```
//!
//! The number before the colon is the item count, which reveals a truncated link. It's optional, so that people can
//! type a link. The fragment has the text of the teacher's own lessons.

use crate::result_code::{ALPHABET, LEARNER_MASK};
use crate::{INCIDENTS, incident_id, lesson};
use terrarium_base::Rng;
use terrarium_model::lesson::HOMEWORK_SEEDS;
use terrarium_model::lesson::{SEEDS, lesson_of_link, link_of_lesson};
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;
use terrarium_model::url::percent_encode;

pub const MAX_PLAYLIST_ITEMS: usize = 100;

/// The maximum displayed length of a title, in characters.
const MAX_TITLE_CHARS: usize = 80;

/// The maximum size of the lesson text in a link, in bytes.
const MAX_LINK_LESSON_BYTES: usize = 1 << 18;

/// The prefix of the ID that a teacher's lesson has in every browser.
pub const CUSTOM_PREFIX: &str = "own-";

/// The prefix of the name that a lesson has in the browser where it's written.
pub const LOCAL_PREFIX: &str = "my-";

const TRUNCATED_LINK_MESSAGE: &str = "This link is incomplete or damaged. Make sure you copied all of it.";

/// Lessons and scenarios in the order that a class takes them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Playlist {
    pub title: String,
    /// Lesson IDs, and the names of scenarios and incidents.
    pub items: Vec<String>,
}

impl Playlist {
    /// Reads the playlist in a route, if it has one. The error is a message for the person who opened the link.
    pub fn from_route(route: &Route) -> Option<Result<Self, String>> {
        let list = route.extra_param("playlist")?;
        let title = route.extra_param("title").unwrap_or_default();
        let title: String = title.trim().chars().filter(|c| !c.is_control()).take(MAX_TITLE_CHARS).collect();
        let title = if title.is_empty() { "Kafka class".to_owned() } else { title };
        Some(parse_items(&list).map(|items| Self { title, items }))
    }

    /// Returns `route` with this playlist's items in place of the ones that it has.
    pub fn apply_to(&self, route: &Route) -> Route {
        let items: Vec<String> = self.items.iter().map(|item| percent_encode(item)).collect();
        let mut route = route.clone();
        let index = route.rest.iter().position(|part| part.starts_with("playlist")).unwrap_or_default();
        route.rest.retain(|part| !part.starts_with("playlist"));
        route.rest.insert(index, format!("playlist={}:{}", items.len(), items.join(",")));
        route
    }

    /// Returns the position of the item that a view shows.
    pub fn position(&self, view: &View) -> Option<usize> {
        self.items.iter().position(|item| matches!(view, View::Lesson(id) if id == item))
    }
}

fn parse_items(list: &str) -> Result<Vec<String>, String> {
    let (count, list) = list.split_once(':').map_or((None, list), |(count, list)| (Some(count), list));
    let names: Vec<&str> = list.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
    if names.len() > MAX_PLAYLIST_ITEMS {
        return Err(format!("This playlist has {} items, and the limit is {MAX_PLAYLIST_ITEMS}.", names.len()));
    }
    if names.is_empty() || count.is_some_and(|count| count.parse() != Ok(names.len())) {
        return Err(TRUNCATED_LINK_MESSAGE.into());
    }
    let is_incident = |id: &str| INCIDENTS.iter().any(|it| it.0 == id) || custom_lesson_number(id).is_some();
    let mut items = Vec::new();
    for name in names {
        let item = match lesson(name).filter(|lesson| lesson.place().is_some()) {
            Some(lesson) => lesson.id.clone(),
            None if Scenario::named(name).is_some() || custom_lesson_number(name).is_some() => name.to_owned(),
            None if incident_id(name).is_some_and(is_incident) => name.to_owned(),
            None if name.strip_prefix(LOCAL_PREFIX).is_some_and(|n| n.parse::<u32>().is_ok()) => name.to_owned(),
            None => {
                let name: String = name.chars().take(30).collect();
                return Err(format!(
                    "There’s no lesson or scenario called “{name}.” The link may be damaged, or from a newer version."
                ));
            }
        };
        if !items.contains(&item) {
            items.push(item);
        }
    }
    Ok(items)
}

/// Returns the seed of a student's variant of a lesson in a class's homework. Older links don't vary any numbers.
pub fn homework_seed(class: u32, varies_numbers: bool, learner: u64, lesson: &str) -> u64 {
    // The teacher's page finds the variant from a result code, which has only part of the student's ID.
    let (first, learner) =
        if varies_numbers { (*HOMEWORK_SEEDS.start(), learner & LEARNER_MASK) } else { (1, learner) };
    first + Rng::stream(learner << 32 | u64::from(class), lesson).below(SEEDS)
}

/// Returns the lesson ID for the low 30 bits of a number.
pub fn custom_lesson_id(number: u32) -> String {
    let letter = |n: u32| char::from(ALPHABET[(number >> (25 - 5 * n) & 31) as usize].to_ascii_lowercase());
    CUSTOM_PREFIX.chars().chain((0..6).map(letter)).collect()
}

/// The inverse of [`custom_lesson_id`].
pub(crate) fn custom_lesson_number(id: &str) -> Option<u32> {
    let mut letters = id.strip_prefix(CUSTOM_PREFIX).filter(|letters| letters.len() == 6)?.bytes();
    letters.try_fold(0, |number, letter| {
        Some(number << 5 | ALPHABET.iter().position(|it| it.to_ascii_lowercase() == letter)? as u32)
    })
}

/// Returns the ID that every version of a teacher's lesson shares. The lesson maker writes it into the `lesson` line.
/// Any other lesson is identified by its number and title.
pub fn stable_lesson_id(text: &str) -> String {
    let heading = text.lines().find_map(|line| line.strip_prefix("lesson ")).unwrap_or_default();
    let name = heading.split("\" --").next().unwrap_or_default();
    custom_lesson_id(
        name.split(' ').next().and_then(custom_lesson_number).unwrap_or_else(|| crc32c::crc32c(name.as_bytes())),
    )
}

/// Encodes lessons as the part of a URL after `#lessons=`.
pub fn encode_lessons_link(texts: &[String]) -> String {
    link_of_lesson(&texts.join("\0"))
}

/// Decodes the lessons in a link.
///
/// # Errors
/// Returns a clause that explains why the link can't be opened.
pub fn decode_lessons_link(link: &str) -> Result<Vec<String>, String> {
    let joined = lesson_of_link(link)?;
    if joined.len() > MAX_LINK_LESSON_BYTES || joined.split('\0').count() > MAX_PLAYLIST_ITEMS {
        return Err(format!(
            "a link can contain at most {MAX_PLAYLIST_ITEMS} lessons and {} kB",
            MAX_LINK_LESSON_BYTES >> 10
        ));
    }
    Ok(joined.split('\0').map(str::to_owned).collect())
}

/// Returns `true` if other devices can't open a URL, because it's a file or on this computer's loopback interface.
pub fn is_local_url(url: &str) -> bool {
    let url = url.to_ascii_lowercase();
    let Some(rest) = url.strip_prefix("http://").or_else(|| url.strip_prefix("https://")) else { return true };
    let host = rest.split(['/', ':']).next().unwrap_or_default();
    let is_loopback = host.starts_with("127.") && !host.contains(char::is_alphabetic) || rest.starts_with("[::1]");
    is_loopback || host == "localhost" || host.ends_with(".localhost") || host == "0.0.0.0"
}

/// Returns `true` if an address has an IPv4 address in place of a host name, as `terrarium serve --lan` does.
pub fn has_ipv4_host(address: &str) -> bool {
    let host = address.trim_start_matches("http://").split(['/', ':']).next().unwrap_or_default();
    host.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

/// Turns what a teacher typed into the URL of a hosted page.
///
/// # Errors
/// Returns a sentence that says what's wrong with it.
pub fn public_address(input: &str) -> Result<String, &'static str> {
    let typed = input.trim().split(['?', '#']).next().unwrap_or_default();
    let (scheme, rest) =
        typed.split_once("://").unwrap_or((if has_ipv4_host(typed) { "http" } else { "https" }, typed));
    let (scheme, (host, path)) = (scheme.to_ascii_lowercase(), rest.split_once('/').unwrap_or((rest, "")));
    let is_invalid_char = |c: char| c.is_whitespace() || c.is_control() || "<>\"'\\@".contains(c);
    let is_port_valid =
        host.rsplit_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_ok() || port.ends_with(']'));
    if !["http", "https"].contains(&&*scheme)
        || host.is_empty()
        || !is_port_valid
        || rest.contains(is_invalid_char)
        || rest.len() > 200
    {
        return Err("That isn’t a web address. Enter one such as https://example.edu/kafka/.");
    }
    let is_file = path.is_empty() || path.ends_with('/') || path.ends_with(".html");
    let url = format!("{scheme}://{host}/{path}{}", if is_file { "" } else { "/" });
    if is_local_url(&url) {
        Err("Phones can’t reach that address either. Enter the address of a web server.")
    } else {
        Ok(url)
    }
}

/// Turns a teacher's short link into a URL, or returns `None` if it isn't one that phones can open.
pub fn short_link(input: &str) -> Option<String> {
    let typed = input.trim();
    public_address(typed).ok().filter(|_| typed.contains(['.', '/']) && typed.len() <= 200)?;
    Some(if typed.contains("://") { typed.to_owned() } else { format!("https://{typed}") })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(query: &str) -> Result<Playlist, String> {
        Playlist::from_route(&Route::parse(query)).expect("it names a playlist")
    }

    #[test]
    fn a_typed_link_needs_no_count_or_title() {
        let list = read("?playlist=6.1,leader-crash,1.4,1.2,own-4f9k2a").unwrap();
        assert_eq!(list.items, ["6.1", "leader-crash", "1.2", "own-4f9k2a"]);
        assert_eq!((list.title.as_str(), list.position(&View::Lesson("1.2".into()))), ("Kafka class", Some(2)));
        assert_eq!(Route::parse("?embed&playlist=6.1").view, View::Course);
        assert_eq!(read("?playlist=6.1&title=%3Cb%3E+%26%0A").unwrap().title, "<b> &");
    }

    #[test]
    fn every_truncation_of_the_list_is_reported() {
        let query = read("?playlist=6.1,leader-crash,3.3,own-4f9k2a").unwrap().apply_to(&Route::default()).query();
        assert_eq!(query, "?course&playlist=4:6.1,leader-crash,3.3,own-4f9k2a");
        for end in "?course&playlist".len()..query.len() {
            assert!(read(&query[..end]).is_err(), "{}", &query[..end]);
        }
    }

    #[test]
    fn says_what_is_wrong_with_a_list() {
        assert!(read("?playlist=6.1,99.9").unwrap_err().contains("“99.9.”"));
        assert!(read("?playlist=final-1").is_err(), "an assessment's questions aren't lessons");
        assert!(read(&format!("?playlist={}", "6.1,".repeat(101))).unwrap_err().contains("the limit is 100"));
    }

    #[test]
    fn any_query_is_rejected_or_round_trips() {
        let pieces =
            ["6.1,", "1.4,", "3.3", ",", ":", "2", "my-", "own-", "4f9k2a", "leader-crash", "%", "é", "&title="];
        let (mut rng, mut accepted) = (Rng::stream(7, "playlists"), 0);
        for _ in 0..5_000 {
            let text: String = (0..rng.below(6)).map(|_| pieces[rng.below(pieces.len() as u64) as usize]).collect();
            let route = Route::parse(&format!("?playlist={text}"));
            if let Some(Ok(list)) = Playlist::from_route(&route) {
                assert_eq!(read(&list.apply_to(&route).query()), Ok(list), "{text}");
                accepted += 1;
            }
        }
        assert!(accepted > 200, "{accepted}");
    }

    #[test]
    fn damaged_lessons_are_never_accepted() {
        let texts = ["1.1", "3.5"].map(|id| crate::lesson_source(id).unwrap().to_owned());
        let (link, mut rng) = (encode_lessons_link(&texts), Rng::stream(7, "lesson links"));
        assert_eq!(decode_lessons_link(&link).unwrap(), texts);
        for _ in 0..300 {
            let (mut bytes, at) = (link.clone().into_bytes(), rng.below(link.len() as u64) as usize);
            if rng.below(2) == 0 {
                bytes.truncate(at)
            } else {
                bytes[at] = ALPHABET[rng.below(32) as usize]
            }
            let read = decode_lessons_link(&String::from_utf8(bytes).unwrap());
            assert!(read.is_err() || read.unwrap() == texts);
        }
        assert!(decode_lessons_link(&encode_lessons_link(&["x".repeat(300_000)])).unwrap_err().contains("256 kB"));
    }

    #[test]
    fn a_corrected_lesson_keeps_its_identity() {
        let id = custom_lesson_id(0x1234_5678);
        assert_eq!(custom_lesson_number(&id), Some(0x1234_5678));
        assert_eq!(stable_lesson_id(&format!("lesson {id} \"A new title\" --minutes 5")), id);
        let handwritten_id = |rest: &str| stable_lesson_id(&format!("lesson 7.4 \"{rest}"));
        assert_eq!(handwritten_id("Lost?\" --minutes 5\n> One"), handwritten_id("Lost?\" --minutes 6\n> Two"));
        assert_ne!(handwritten_id("Lost?\" --minutes 5"), handwritten_id("Safe?\" --minutes 5"));
    }

    #[test]
    fn a_short_link_keeps_its_exact_path() {
        assert_eq!(short_link(" go.example/Kafka?a ").as_deref(), Some("https://go.example/Kafka?a"));
        assert_eq!(["", "kafka", "localhost/k", "javascript:a.b"].map(short_link), [None, None, None, None]);
    }

    #[test]
    fn homework_uses_every_seed_that_was_checked_and_no_other() {
        for (varies_numbers, expected) in [(false, 1..=SEEDS), (true, HOMEWORK_SEEDS)] {
            let seeds = (0..300).map(|learner| homework_seed(7, varies_numbers, learner, "6.1"));
            assert!(terrarium_base::SortedSet::from_iter(seeds).iter().copied().eq(expected));
        }
    }

    #[test]
    fn a_public_address_is_one_that_phones_can_open() {
        assert_eq!(public_address(" example.edu/kafka?teach ").unwrap(), "https://example.edu/kafka/");
        assert_eq!(public_address("http://192.168.1.5:8080").unwrap(), "http://192.168.1.5:8080/");
        assert_eq!(public_address("192.168.1.5:8080").unwrap(), "http://192.168.1.5:8080/");
        assert_eq!(public_address("a.example/k.html").unwrap(), "https://a.example/k.html");
        for input in ["", "localhost:8080", "http://127.0.0.1/", "[::1]:80", "file:///a", "javascript:x", "a b", "a\"b"]
        {
            assert!(public_address(input).is_err(), "{input}");
        }
        assert!(is_local_url("file:///a/b.html") && !is_local_url("https://localhost.example/"));
    }
}
