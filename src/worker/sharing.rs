//! Creates links to sessions, and opens sessions from links.

use super::Worker;
use crate::opening::look_again;
use crate::run::Run;
use crate::session::{link_of, save_of_link};
use std::rc::Rc;
use terrarium_model::link::{Notice, SaveStatus, Shared, ToPage};
use terrarium_model::save::{FOLLOWED, Mark, when_followed};
use terrarium_watch::detour::fork;

impl Worker {
    /// Sends the page a link that opens the session at the current time.
    pub(super) fn share(&self) {
        self.send_link(|run| run.to_save().2);
    }

    /// Sends the page a link to a copy of the session that ends at the current time.
    pub(super) fn fork(&self, title: &str) {
        self.send_link(|run| fork(run.branches.open().watch.session(), title).to_save());
    }

    fn send_link(&self, save: impl FnOnce(&Run) -> Vec<u8>) {
        self.finish_seeking();
        if let Some(run) = self.run.borrow().as_ref() {
            let link = link_of(&save(run)).expect("the engine can read its own save");
            self.tell(&ToPage::Shared(Shared { link, at: run.position().at }));
        }
    }

    /// Replays the session that the page asked this worker to continue, if there is one.
    pub(super) async fn resume_link(&self) -> Option<(Run, Mark)> {
        let replayed = match save_of_link(&self.resumed.take()?) {
            Ok(save) => self.replay(&save).await.map(|run| (run, save)),
            Err(error) => Err(error.to_string()),
        };
        let (mut run, save) = replayed.map_err(|reason| self.not_followed(reason)).ok()?;
        look_again(&mut run, &save);
        Some((run, self.new_mark()))
    }

    /// Opens the session in a link at the link's time. If that fails, nothing changes.
    pub(super) async fn follow(self: Rc<Self>, link: String) {
        let followed = match save_of_link(&link) {
            Ok(save) => self.open_followed(save).await,
            // Retrying this link would never help.
            Err(error) => {
                self.not_followed(error.to_string());
                Ok(true)
            }
        };
        let over = followed.unwrap_or_else(|trouble| {
            self.not_followed(trouble);
            self.reopen();
            false
        });
        self.tell(&ToPage::Followed { over });
    }

    fn not_followed(&self, reason: String) {
        self.tell(&ToPage::Notice(Notice::NotOpened { reason }));
    }

    /// Opens a link's session. Returns `true` if it's now stored.
    async fn open_followed(&self, save: Vec<u8>) -> Result<bool, String> {
        let Some(saver) = self.saver.borrow().clone() else { return Ok(false) };
        let mut run = self.replay(&save).await?;
        look_again(&mut run, &save);
        if !saver.writes() {
            self.show_unsaved(run);
            return Ok(false);
        }
        let original = run.difference().map(|_| save);
        self.exchange(FOLLOWED, run, true, |worker| when_followed(worker.own(), original)).await?;
        Ok(saver.status() == SaveStatus::Saved)
    }

    /// Shows a session in a tab that can't save. Nothing is lost, because the session that was open there is only a
    /// copy.
    fn show_unsaved(&self, run: Run) {
        self.hold();
        self.journal.session.set(self.new_mark().session);
        self.show(run, true);
    }
}
