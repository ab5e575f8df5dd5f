//! Creates links to sessions, and opens sessions from links.

use super::Worker;
use crate::opening::seek_to_saved_time;
use crate::run::Run;
use crate::session::{link_of, save_of_link};
use std::rc::Rc;
use terrarium_model::link::{Notice, Notification, SaveStatus, Shared};
use terrarium_model::save::{FOLLOWED, Mark, when_followed};
use terrarium_watch::detour::fork;

impl Worker {
    /// Returns a share link that opens the session at the current time.
    pub(super) fn share_link(&self) -> Option<Shared> {
        self.link(|run| run.to_save().2)
    }

    /// Returns a link to a copy of the session that ends at the current time.
    pub(super) fn fork(&self, title: &str) -> Option<Shared> {
        self.link(|run| fork(run.branches.open().watch.session(), title).to_save())
    }

    fn link(&self, save: impl FnOnce(&Run) -> Vec<u8>) -> Option<Shared> {
        self.finish_seeking();
        self.run.borrow().as_ref().map(|run| {
            let link = link_of(&save(run)).expect("the engine can read its own save");
            Shared { link, at: run.position().at }
        })
    }

    /// Replays the session that the page asked this worker to continue, if there is one.
    pub(super) async fn resume_link(&self, link: Option<String>) -> Option<(Run, Mark)> {
        let replayed = match save_of_link(&link?) {
            Ok(save) => self.load_saved_session(&save).await.map(|run| (run, save)),
            Err(error) => Err(error.to_string()),
        };
        let (mut run, save) = replayed.map_err(|reason| self.report_not_opened(reason)).ok()?;
        seek_to_saved_time(&mut run, &save);
        Some((run, self.new_mark()))
    }

    /// Opens the session in a link at the link's time. If that fails, nothing changes. Returns whether the link can
    /// be discarded.
    pub(super) async fn open_link(self: Rc<Self>, link: &str) -> bool {
        let result = match save_of_link(link) {
            Ok(save) => self.open_linked_save(save).await,
            // Retrying this link would never help.
            Err(error) => {
                self.report_not_opened(error.to_string());
                Ok(true)
            }
        };
        result.unwrap_or_else(|reason| {
            self.report_not_opened(reason);
            self.reopen();
            false
        })
    }

    /// Opens a save. If it's the recording of a failed test, returns that test's message.
    pub(super) async fn open_recording(self: Rc<Self>, save: &[u8]) -> Option<String> {
        if let Err(reason) = self.open_linked_save(save.to_vec()).await {
            self.report_not_opened(reason);
            self.reopen();
            return None;
        }
        terrarium_sim::session::failure_message(save)
    }

    fn report_not_opened(&self, reason: String) {
        self.notify(Notification::Notice(Notice::NotOpened { reason }));
    }

    /// Opens a link's session. Returns `true` if it's now stored.
    async fn open_linked_save(&self, save: Vec<u8>) -> Result<bool, String> {
        let Some(saver) = self.saver.borrow().clone() else { return Ok(false) };
        let mut run = self.load_saved_session(&save).await?;
        seek_to_saved_time(&mut run, &save);
        if !saver.can_write() {
            self.show_unsaved(run);
            return Ok(false);
        }
        let original = run.difference().map(|_| save);
        self.switch_session(FOLLOWED, run, true, |worker| when_followed(worker.save_if_worth_keeping(), original))
            .await?;
        Ok(saver.status() == SaveStatus::Saved)
    }

    /// Shows a session in a tab that can't save. Nothing is lost, because the session that was open there is only a
    /// copy.
    fn show_unsaved(&self, run: Run) {
        self.stop_task();
        self.journal.session.set(self.new_mark().session);
        self.show(run, true);
    }
}
