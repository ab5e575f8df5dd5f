//! A session as a link, and the session of a link.

use super::Worker;
use crate::opening::look_again;
use crate::run::Run;
use crate::session::{link_of, save_of_link};
use std::rc::Rc;
use terrarium_model::link::{Notice, SaveStatus, Shared, ToPage};
use terrarium_model::save::{FOLLOWED, when_followed};

impl Worker {
    /// Gives a link that opens the session at this moment.
    pub(super) fn share(&self) {
        let shared = self.run.borrow().as_ref().map(|run| (link_of(&run.to_save().2), run.position().at));
        if let Some((Ok(link), at)) = shared {
            self.tell(&ToPage::Shared(Shared { link, at }));
        }
    }

    /// Opens the session that a link holds, at its moment. One that cannot be opened leaves everything as it was.
    pub(super) async fn follow(self: Rc<Self>, link: String) {
        let followed = match save_of_link(&link) {
            Ok(save) => self.open_followed(save).await,
            // The same link will never open.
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

    /// Opens a link's session; whether it is stored now.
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

    /// A tab that stores nothing shows it all the same: what was open there is a copy.
    fn show_unsaved(&self, run: Run) {
        self.hold();
        self.journal.session.set(self.new_mark().session);
        self.show(run, true);
    }
}
