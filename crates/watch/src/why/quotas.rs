//! Explains why a client was throttled.

use super::explainer::{Explainer, PastEvent};
use crate::base::{EventId, HostId};
use crate::machine::Fact;
use crate::script::Statement;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::text::format_duration;

impl Explainer<'_> {
    /// Returns the last time that a client was throttled before an event.
    pub(super) fn last_throttle(&self, client: HostId, before: EventId) -> Option<&PastEvent> {
        let name = self.host_name(Some(client));
        let producer = self.world.producer(&name).map(|producer| &producer.config().common);
        let configs = producer.or_else(|| self.world.consumer(&name).map(|consumer| &consumer.config().common));
        let id = configs.and_then(|configs| configs.client_id.as_deref()).unwrap_or(&name);
        let is_match = |fact: &Fact| matches!(fact, Fact::Throttled { client_id, .. } if **client_id == *id);
        self.facts_before(before).find(|(_, fact)| is_match(fact)).map(|(event, _)| event)
    }

    /// Explains a throttle: the command that set the quota, and its effect.
    pub(super) fn explain_throttle(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::Throttled { client_id, quota, set_for, wait, .. } = fact else { return Vec::new() };
        let Some((key, limit)) = quota.split_once('=') else { return Vec::new() };
        let command = self.command_before(event.id, |statement| {
            let Statement::Tool(tool) = statement else { return false };
            let has = |word: &str| tool.args.iter().flat_map(|arg| arg.split(',')).any(|part| part == word);
            // The names in `set_for` are quoted.
            has(quota) && set_for.split('\'').skip(1).step_by(2).all(has)
        });
        let (subject, wait) = (self.subject(event.host), format_duration(*wait));
        let text = format!("{subject} throttled {client_id} for {wait} because it exceeded the quota for {set_for}.");
        let cause = Cause::new(event.id, event.at, CauseKind::Event, text).with(Setting::known(key, limit));
        command.into_iter().chain([cause]).collect()
    }
}
