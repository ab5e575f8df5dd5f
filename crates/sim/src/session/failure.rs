//! Marks the recording of a failed test, and explains what happened in it.

use super::save::Save;
use super::{External, ExternalInput, LoadError, limits};
use crate::base::SimTime;
use crate::script::brief_why_text;
use crate::sim::{World, episodes};
use crate::wire::ApiKey;

/// In a save, this comes before the message. An older build skips both.
const TAG: &[u8] = b"FAIL";

/// An assertion's message can contain whole lists of records.
const MAX_MESSAGE_LEN: usize = 400;

/// Returns a recording that opens at a test's failure with its `message`, and a few lines for the test's report.
///
/// # Errors
/// Fails if the bytes aren't a save that this version can read.
pub fn explain_failure(recording: &[u8], message: &str) -> Result<(Vec<u8>, String), LoadError> {
    let mut save = Save::from_bytes(recording)?;
    let message: String = message.trim().chars().take(MAX_MESSAGE_LEN).collect();
    save.shown = teardown_time(&save);
    save.later = [TAG, message.as_bytes()].concat();

    let text = match limits::replay_warning(recording) {
        Some(_) => "This run is too long to explain here.\n".into(),
        None => explanation(limits::load(recording)?.world()),
    };
    Ok((save.to_bytes(), text))
}

/// Returns the message of the failed test that a recording is from.
pub fn failure_message(recording: &[u8]) -> Option<String> {
    String::from_utf8(Save::from_bytes(recording).ok()?.later.strip_prefix(TAG)?.to_vec()).ok()
}

/// Returns the moment before the clients started to leave, after the test's last command, write, and fetch.
fn teardown_time(save: &Save) -> Option<SimTime> {
    let is_request = |input: &ExternalInput, api: ApiKey| matches!(&input.what, External::Send { frame, .. } if frame.starts_with(&(api as i16).to_be_bytes()));
    let is_work = |input: &&ExternalInput| {
        [ApiKey::Produce, ApiKey::Fetch, ApiKey::ShareFetch].into_iter().any(|api| is_request(input, api))
    };
    let is_leaving =
        |input: &&ExternalInput| matches!(input.what, External::Close { .. }) || is_request(input, ApiKey::LeaveGroup);

    let last_work = save.outside.iter().rfind(is_work).map(|input| input.at);
    let last_step = last_work.max(save.log.last().map(|typed| typed.at))?;
    let leaving = save.outside.iter().filter(is_leaving).find(|input| input.at > last_step)?;
    Some(SimTime(leaving.at.0 - 1))
}

fn explanation(world: &World) -> String {
    let text = brief_why_text(&episodes(world));
    if text.is_empty() {
        "As far as the brokers can see, no client stalled, and no record was lost or repeated.\n".into()
    } else {
        text
    }
}
