//! Compares an episode with the same episode in a rerun.

use super::{EpisodeView, GroupRun, Outage};
use crate::base::SimDuration;
use crate::base::format::count_or_no;
use serde::{Deserialize, Serialize};

/// Any change shifts heartbeats and retries, so two waits have to differ by this much, and by an eighth.
const MIN_DIFFERENCE: SimDuration = SimDuration::from_millis(300);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RerunResult {
    pub original: EpisodeView,
    /// `None` if nothing went wrong in the rerun.
    pub rerun: Option<EpisodeView>,
    /// Why the runs can't be compared: a process exited only in the rerun, or a fault hit one that had another role.
    pub mismatch: Option<String>,
    /// How it went for the group that was asked about, in the original and in the rerun.
    pub group: Option<[GroupRun; 2]>,
}

impl RerunResult {
    /// Returns the rerun's outage for the same client.
    pub fn counterpart(&self, original: &Outage) -> Option<&Outage> {
        self.rerun.as_ref()?.outages.iter().find(|outage| outage.is_same_client(original))
    }

    fn lost(&self) -> [u64; 2] {
        [self.original.harm.lost, self.rerun.as_ref().map_or(0, |rerun| rerun.harm.lost)]
    }

    /// Returns the answer for one of the original's outages, or else for its losses.
    pub fn headline(&self, original: Option<&Outage>) -> String {
        if self.mismatch.is_some() {
            return "These runs *can’t be compared*.".into();
        }
        let Some(original) = original else {
            let [before, after] = self.lost();
            return format!("The rerun lost *{}* instead of {before}.", count_or_no(after as i64, "record"));
        };

        let client = &original.client;
        let Some(rerun) = self.counterpart(original) else { return format!("`{client}` *didn’t have to wait*.") };
        let noise = MIN_DIFFERENCE.0.max(original.length.0 / 8);
        let (before, after) = (original.length_text(), rerun.length_text());

        match (original.end, rerun.end) {
            (None, None) => format!("`{client}` is *still waiting* in both runs."),
            (_, None) => format!("`{client}` is *still waiting* after {after}. In the original, it waited {before}."),
            (None, _) => format!("`{client}` waited *{after}*. In the original, it’s still waiting."),
            _ if original.length.0.abs_diff(rerun.length.0) <= noise => format!("`{client}` waited *about as long*."),
            _ => format!("`{client}` waited *{after}* instead of {before}."),
        }
    }

    /// Says what happened to the records in both runs.
    pub fn records_text(&self) -> String {
        let repeated = [self.original.harm.duplicates, self.rerun.as_ref().map_or(0, |rerun| rerun.harm.duplicates)];
        let losses = match self.lost() {
            [0, 0] => "Neither run lost any acknowledged records.".into(),
            [before, after] => {
                format!("Acknowledged records lost: {before} in the original, and {after} in the rerun.")
            }
        };
        match repeated {
            [0, 0] => losses,
            [before, after] => format!("{losses} Processed again: {before} in the original, and {after} in the rerun."),
        }
    }
}
