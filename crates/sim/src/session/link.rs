//! Encodes a session as a link for sharing with a class or a colleague.
//!
//! The link contains an ordinary save with fewer checkpoints, so any version that opens an old save also opens an old
//! link. [`crate::base::link`] describes the envelope.

use super::load::LoadError;
use super::save::Save;
use crate::base::link::{self, UnpackError};
pub use crate::base::link::{MAX_LINK_LEN, link_in, packed, part_of};
use std::fmt;

/// The number of checkpoints in a link. Each one adds 20 characters.
const CHECKPOINTS_PER_LINK: usize = 8;
/// Why a link can't be opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkError {
    /// It was created by a newer version.
    Newer,
    /// Characters are missing or corrupted.
    Damaged,
    /// The session in it can't be loaded.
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

/// Encodes a save as a share link, and returns the part of the URL that follows `#session=`.
/// If it is longer than [`MAX_LINK_LEN`], a file is the better way to share.
///
/// # Errors
/// Fails if the bytes aren't a save that this version can read.
pub fn link_of(save: &[u8]) -> Result<String, LoadError> {
    let mut save = with_fewer_checkpoints(save)?;
    for branch in save.tree.branches.iter_mut().filter_map(|(_, save)| save.as_mut()) {
        *branch = with_fewer_checkpoints(branch)?.to_bytes();
    }
    Ok(packed(&save.to_bytes()))
}

/// Parses a save and reduces its checkpoints to the number a link carries.
fn with_fewer_checkpoints(save: &[u8]) -> Result<Save, LoadError> {
    let mut save = Save::from_bytes(save)?;
    let stride = save.checkpoints.len().div_ceil(CHECKPOINTS_PER_LINK).max(1);
    save.checkpoints = save.checkpoints.into_iter().skip(stride - 1).step_by(stride).collect();
    Ok(save)
}

/// Decodes a share link, and returns the save in it.
///
/// # Errors
/// Fails if the link can't be opened. The error displays as one sentence for the user.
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
    fn a_link_opens_the_session_at_the_saved_time() {
        let session = session();
        let link = link_of(&session.to_save()).unwrap();
        assert!(link.len() < 1_000, "{} characters", link.len());
        let opened = Session::from_save(&save_of_link(&link).unwrap()).unwrap();
        assert_eq!(opened.summary(), session.summary());
        assert_eq!((opened.difference(), opened.log()), (None, session.log()));
        let sent = format!("{}\r\n {}>.\n", &link[..300], &link[300..]);
        assert_eq!(save_of_link(&sent), save_of_link(&link), "a link wrapped by an email client still opens");
    }

    #[test]
    fn a_link_preserves_the_displayed_time() {
        let session = session();
        let shown = |save: &[u8]| describe(save).unwrap().shown;
        let at = SimTime(9_500_000);
        let link = link_of(&session.to_save_at(Some(at))).unwrap();
        let save = save_of_link(&link).unwrap();
        assert_eq!((shown(&save), shown(&session.to_save())), (Some(at), None));
        assert_eq!(shown(&session.to_save_at(Some(SimTime(99_000_000)))), None, "a time past the end opens at the end");
        assert_eq!(Session::from_save(&save).unwrap().log(), session.log(), "later commands are included too");
    }

    #[test]
    fn extracts_the_link_from_a_url() {
        assert_eq!(link_in("https://example.org/?sandbox#session=1abc"), Some("1abc"));
        assert_eq!(link_in("#session="), Some(""));
        assert_eq!(link_in("https://example.org/#session"), Some(""), "the rest was cut off");
        for other in ["", "#", "session=1abc", "https://example.org/?session=1", "#sessions=1", "a#session.terra"] {
            assert_eq!(link_in(other), None, "{other}");
        }
    }

    #[test]
    fn arbitrary_url_fragments_do_not_panic() {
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
    fn reports_why_a_link_is_invalid() {
        let link = link_of(&session().to_save()).unwrap();
        assert_eq!(save_of_link(""), Err(LinkError::Damaged));
        assert_eq!(save_of_link(&format!("2{}", &link[1..])), Err(LinkError::Newer));
        assert_eq!(link_of(b"something else"), Err(LoadError::NotASave));
        let mut random = Rng::stream(7, "links");
        for _ in 0..300 {
            let cut = random.below(link.len() as u64) as usize;
            assert_eq!(save_of_link(&link[..cut]), Err(LinkError::Damaged), "cut after {cut}");
            let mut changed: Vec<char> = link.chars().collect();
            let index = 1 + random.below(link.len() as u64 - 1) as usize;
            changed[index] = if changed[index] == 'A' { 'B' } else { 'A' };
            let opened = save_of_link(&changed.iter().collect::<String>());
            assert!(opened.is_err() || opened == save_of_link(&link), "character {index}");
        }
    }
}
