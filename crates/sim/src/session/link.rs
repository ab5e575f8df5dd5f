//! A session as a link: what a teacher sends to a class, or an engineer to another one.
//!
//! ```text
//! 1 character   version of this format, "1"
//! the rest      a save, deflated, in URL-safe base64
//! ```
//!
//! It stands behind the `#` of an address, which browsers do not send to a server. A save in a link is an ordinary one with
//! fewer checkpoints, so that whatever opens an old save opens an old link, and tells the same about it.

use super::load::LoadError;
use super::save::Save;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use std::fmt;
use std::io::{Read, Write};

/// The longest link that mail programs, chats and learning platforms pass on whole.
pub const LONGEST_LINK: usize = 8_000;

const VERSION: char = '1';
/// How many checkpoints a link has: each costs twenty characters.
const CHECKPOINTS: usize = 8;
/// No link of this size unpacks to more, unless somebody made it to fill the memory.
const LARGEST_SAVE: u64 = 16 << 20;

/// Why a link cannot be opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkError {
    /// A newer version made it.
    Newer,
    /// Characters are missing or have changed.
    Damaged,
    /// It holds a session that cannot be loaded.
    Session(LoadError),
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Newer => f.write_str("a newer version of Kafka Terrarium made this link"),
            Self::Damaged => f.write_str(
                "this link is damaged: characters are missing or have changed. Copy it again, to its very end",
            ),
            Self::Session(error) => write!(f, "{error}"),
        }
    }
}

impl std::error::Error for LinkError {}

/// The link of a saved session: what follows `#session=` in an address. It may be longer than [`LONGEST_LINK`]; then a file
/// is the better way.
///
/// # Errors
/// When the bytes are no save that this version reads.
pub fn link_of(save: &[u8]) -> Result<String, LoadError> {
    let mut save = thinned(save)?;
    for branch in save.tree.branches.iter_mut().filter_map(|(_, save)| save.as_mut()) {
        *branch = thinned(branch)?.to_bytes();
    }
    Ok(packed(&save.to_bytes()))
}

/// A save with as few checkpoints as a link has.
fn thinned(save: &[u8]) -> Result<Save, LoadError> {
    let mut save = Save::from_bytes(save)?;
    let every = save.checkpoints.len().div_ceil(CHECKPOINTS).max(1);
    save.checkpoints = save.checkpoints.into_iter().skip(every - 1).step_by(every).collect();
    Ok(save)
}

/// Bytes as a link has them.
pub fn packed(bytes: &[u8]) -> String {
    let mut packed = DeflateEncoder::new(Vec::new(), Compression::best());
    packed.write_all(bytes).expect("bytes can be packed in memory");
    let packed = packed.finish().expect("bytes can be packed in memory");
    format!("{VERSION}{}", URL_SAFE_NO_PAD.encode(packed))
}

/// The part of an address that holds a session, if it has one: `https://…/#session=1…`.
pub fn link_in(address: &str) -> Option<&str> {
    part_of(address, "#session")
}

/// What stands behind a name in an address: `#lesson=…`.
pub fn part_of<'a>(address: &'a str, name: &str) -> Option<&'a str> {
    let part = address.split_once(name)?.1;
    // One that is cut off here is a damaged link, and no address without one.
    if part.is_empty() { Some(part) } else { part.strip_prefix('=') }
}

/// The save that a link holds.
///
/// # Errors
/// Why it cannot be opened, as one sentence for whoever followed it.
pub fn save_of_link(link: &str) -> Result<Vec<u8>, LinkError> {
    let save = unpacked(link)?;
    match Save::from_bytes(&save) {
        Ok(_) => Ok(save),
        Err(error @ LoadError::NewerFormat { .. }) => Err(LinkError::Session(error)),
        Err(_) => Err(LinkError::Damaged),
    }
}

/// The bytes of a link. Whether they are whole, they have to say themselves.
///
/// # Errors
/// Why it cannot be opened, as one sentence for whoever followed it.
pub fn unpacked(link: &str) -> Result<Vec<u8>, LinkError> {
    // Mail programs break lines, and put signs behind a link that do not belong to it.
    let text: String = link.chars().filter(|c| !c.is_whitespace()).collect();
    let text = text.trim_end_matches(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '_');
    match text.chars().next() {
        Some(VERSION) => {}
        Some(c) if c.is_ascii_digit() && c > VERSION => return Err(LinkError::Newer),
        _ => return Err(LinkError::Damaged),
    }
    let packed = URL_SAFE_NO_PAD.decode(&text[1..]).map_err(|_| LinkError::Damaged)?;
    let mut bytes = Vec::new();
    let read = DeflateDecoder::new(&packed[..]).take(LARGEST_SAVE).read_to_end(&mut bytes);
    read.map_or(Err(LinkError::Damaged), |_| Ok(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{Rng, SimTime};
    use crate::session::{Session, describe};

    const SCRIPT: &str = "cluster --brokers 3 --controllers 3\n\
        kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3\n\
        producer p1 --topic orders --rate 5/s\nrun 5s";

    fn session() -> Session {
        let mut session = Session::start(SCRIPT, 7).unwrap();
        session.advance_to(SimTime(8_000_000));
        session.command("crash leader(orders-0)").unwrap();
        session.advance_to(SimTime(20_000_000));
        session
    }

    #[test]
    fn a_link_opens_the_session_at_its_moment() {
        let session = session();
        let link = link_of(&session.to_save()).unwrap();
        assert!(link.len() < 1_000, "{} characters", link.len());
        let opened = Session::from_save(&save_of_link(&link).unwrap()).unwrap();
        assert_eq!(opened.summary(), session.summary());
        assert_eq!((opened.difference(), opened.log()), (None, session.log()));
        let sent = format!("{}\r\n {}>.\n", &link[..300], &link[300..]);
        assert_eq!(save_of_link(&sent), save_of_link(&link), "as a mail program breaks it");
    }

    #[test]
    fn a_link_keeps_the_moment_that_was_shown() {
        let session = session();
        let shown = |save: &[u8]| describe(save).unwrap().shown;
        let at = SimTime(9_500_000);
        let link = link_of(&session.to_save_at(Some(at))).unwrap();
        let save = save_of_link(&link).unwrap();
        assert_eq!((shown(&save), shown(&session.to_save())), (Some(at), None));
        assert_eq!(shown(&session.to_save_at(Some(SimTime(99_000_000)))), None, "behind the end is the end");
        assert_eq!(Session::from_save(&save).unwrap().log(), session.log(), "what came later is in it, too");
    }

    #[test]
    fn a_link_is_found_in_its_address() {
        assert_eq!(link_in("https://example.org/?sandbox#session=1abc"), Some("1abc"));
        assert_eq!(link_in("#session="), Some(""));
        assert_eq!(link_in("https://example.org/#session"), Some(""), "the rest was cut off");
        for other in ["", "#", "session=1abc", "https://example.org/?session=1", "#sessions=1", "a#session.terra"] {
            assert_eq!(link_in(other), None, "{other}");
        }
    }

    #[test]
    fn any_text_behind_an_address_is_read_without_harm() {
        const PIECES: [&str; 12] =
            ["1", "2", "A", "_-", "=", "%3D", "é", "\n", "KTERRASV", "....", "zzzzzzzz", "#session="];
        let mut random = Rng::stream(7, "addresses of links");
        for _ in 0..4_000 {
            let text: String =
                (0..random.below(20)).map(|_| PIECES[random.below(PIECES.len() as u64) as usize]).collect();
            assert!(save_of_link(&text).is_err(), "{text}");
            assert!(link_in(&format!("#session={text}")).is_some());
        }
    }

    #[test]
    fn what_is_wrong_with_a_link_is_said() {
        let link = link_of(&session().to_save()).unwrap();
        assert_eq!(save_of_link(""), Err(LinkError::Damaged));
        assert_eq!(save_of_link(&format!("2{}", &link[1..])), Err(LinkError::Newer));
        assert_eq!(link_of(b"something else"), Err(LoadError::NotASave));
        let mut random = Rng::stream(7, "links");
        for _ in 0..300 {
            let cut = random.below(link.len() as u64) as usize;
            assert_eq!(save_of_link(&link[..cut]), Err(LinkError::Damaged), "cut after {cut}");
            let mut changed: Vec<char> = link.chars().collect();
            let place = 1 + random.below(link.len() as u64 - 1) as usize;
            changed[place] = if changed[place] == 'A' { 'B' } else { 'A' };
            let opened = save_of_link(&changed.iter().collect::<String>());
            assert!(opened.is_err() || opened == save_of_link(&link), "character {place}");
        }
    }
}
