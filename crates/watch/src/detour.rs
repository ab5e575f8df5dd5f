//! Copies a session for a detour.

use crate::branches::Branches;
use crate::script::{Statement, TypedLine};
use crate::session::{Session, SessionExt};
use terrarium_model::activity::CANCEL_SCRIPT;
use terrarium_model::playback::StageFrame;
use terrarium_model::timeline::MarkKind;

/// Returns a session with the same past as `session`, and with nothing scripted in its future.
pub fn fork(session: &Session, title: &str) -> Session {
    let mut copy = session.clone();
    copy.rename(Some(title.to_owned()));
    // This fails only at the memory limit, where the script has already stopped.
    let _ = copy.command(CANCEL_SCRIPT);
    copy
}

/// Cancels the script in a detour's new branch, if that branch starts before the detour itself did. The records that
/// its parent sent later are still sent, so that the two can be compared.
pub fn cancel_script_again(branches: &mut Branches) -> Vec<StageFrame> {
    let open = branches.open();
    let is_canceled =
        open.watch.session().accepted_commands(0).any(|(_, typed)| *typed.statement() == Statement::CancelScript);
    let Some(fork) = open.branch.fork.as_ref().filter(|_| !is_canceled) else { return Vec::new() };

    let marks = branches.get(fork.parent).map_or(&[][..], |parent| parent.chronicle.marks());
    let later = marks.iter().filter(|mark| mark.kind == MarkKind::Command && mark.at > fork.at);
    let sends = later.filter(|mark| mark.text.starts_with("send ")).map(|it| format!("at {}us {}", it.at.0, it.text));
    let lines = Vec::from_iter([CANCEL_SCRIPT.to_owned()].into_iter().chain(sends));

    let track = branches.open_mut();
    let run = |line: &String| track.command(&TypedLine::parse(line).ok()?, false).ok()?.1;
    let frames = lines.iter().filter_map(run).collect();

    // They're part of the branch's start, so one undo still removes the whole branch.
    if let Some(fork) = &mut track.branch.fork {
        fork.commands = track.watch.full_session().log().len() as u32;
    }
    frames
}
