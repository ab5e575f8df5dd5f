//! A session as a link: what a teacher sends to a class, or an engineer to another one.
//!
//! The link contains an ordinary save with fewer checkpoints, so any version that opens an old save also opens an old link.
//! [`crate::base::link`] describes the envelope.

use super::load::LoadError;
use super::save::Save;
use crate::base::link::{self, UnpackError};
pub use crate::base::link::{LONGEST_LINK, link_in, packed, part_of};
use std::fmt;

/// How many checkpoints a link has: each costs twenty characters.
const CHECKPOINTS: usize = 8;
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
            Self::Newer => UnpackError::Newer.fmt(f),
            Self::Damaged => UnpackError::Damaged.fmt(f),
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

/// Returns the bytes that [`packed`] put into a link.
///
/// # Errors
/// If the link is damaged, or comes from a newer version.
pub fn unpacked(link: &str) -> Result<Vec<u8>, LinkError> {
    link::unpacked(link).map_err(|error| match error {
        UnpackError::Newer => LinkError::Newer,
        UnpackError::Damaged => LinkError::Damaged,
    })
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
