//! Resolves regular expression subscriptions on the coordinator (KIP-848).
//!
//! All of a group's expressions are resolved together, in the background, and at most once every 10 seconds.

use super::draft::Draft;
use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use super::rejection::GroupRejection;
use crate::base::re2;
use crate::broker::group::effect::Turn;
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::broker::group::writes::Completion;
use crate::wire::group_records::{ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};

/// The minimum time between resolutions for one group (`REGEX_BATCH_REFRESH_MIN_INTERVAL_MS`).
const MIN_INTERVAL_MS: i64 = 10_000;

/// How long a resolution takes. Kafka runs it on another thread.
const RESOLVE_DELAY_MS: i64 = 1;

impl GroupShard {
    /// Applies any change to a member's regular expression, and schedules a resolution if one is due. Returns `true` if
    /// the group epoch must be bumped immediately.
    pub(super) fn subscribe_to_regex(
        &mut self,
        turn: &Turn<'_>,
        draft: &mut Draft,
        before: &ConsumerGroup,
        member: &ConsumerMember,
        updated: &ConsumerMember,
    ) -> Result<bool, GroupRejection> {
        let (old, new) = (&member.regex, &updated.regex);
        let (mut bump_epoch, mut is_new) = (false, false);
        if old != new {
            if !old.is_empty() && before.regex_subscriber_count(old) == 1 {
                draft.remove_regex(old);
            }
            if !new.is_empty() && before.regex_subscriber_count(new) == 0 {
                compile(new)?;
                is_new = true;
            } else {
                bump_epoch = !new.is_empty() && before.resolved_regexes.contains_key(new);
            }
        }
        let is_subscribed = is_new || before.regexes().len() != 0;
        if is_subscribed && draft.group.regexes().len() != 0 && self.must_resolve(turn, draft, before, is_new) {
            let key = TimerKey::Regexes(before.group_id.clone());
            self.timers.schedule(key, turn.now, RESOLVE_DELAY_MS, TimerTask::Plain);
        }
        Ok(bump_epoch)
    }

    fn must_resolve(&self, turn: &Turn<'_>, draft: &Draft, before: &ConsumerGroup, is_new: bool) -> bool {
        if self.timers.countdown(&TimerKey::Regexes(before.group_id.clone())).is_some() {
            return false;
        }
        let Some(last) = before.resolved_regexes.values().next() else { return true };
        let age_ms = turn.now_ms() - last.timestamp_ms;
        age_ms > MIN_INTERVAL_MS
            && (is_new
                || draft.group.regexes().len() != before.resolved_regexes.len()
                || last.version < self.new_topics_offset
                || age_ms > i64::from(self.config.consumer.regex_refresh_interval_ms))
    }

    /// Resolves a group's regular expressions, and bumps the group epoch if the matching topics changed.
    pub(in crate::broker::group) fn resolve_regexes(&mut self, turn: &mut Turn<'_>, group_id: &StrBytes) {
        let Some(group) = self.timeline.current().consumer_group(group_id) else { return };
        let mut draft = Draft::new(ConsumerGroup::clone(group));
        let regexes: Vec<StrBytes> = draft.group.regexes().cloned().collect();
        let mut bump_epoch = false;
        for regex in regexes {
            let Ok(pattern) = compile(&regex) else { continue };
            let topics = self.image.topic_names().filter(|name| pattern.is_match(name));
            let topics: Vec<StrBytes> = topics.map(|name| StrBytes::from_string(name.to_string())).collect();
            let before =
                draft.group.resolved_regexes.get(&regex).map(|resolved| resolved.topics.clone()).unwrap_or_default();
            bump_epoch |= !before.iter().eq(&topics);
            let key =
                ConsumerGroupRegularExpressionKey { group_id: group_id.clone(), regular_expression: regex.clone() };
            let (version, timestamp) = (self.image.offset(), turn.now_ms());
            let value = ConsumerGroupRegularExpressionValue { topics, version, timestamp };
            draft.write(GroupRecord::ConsumerGroupRegularExpression(key, Some(value)));
        }
        self.metadata_refresh_deadlines.remove(group_id);
        self.maybe_bump_group_epoch(turn, &mut draft, bump_epoch);
        let (records, replay) = draft.finish();
        self.append_records(turn, records, replay, true, Completion::Nothing);
    }
}

/// Compiles an expression that must match the entire topic name.
fn compile(regex: &StrBytes) -> Result<regex_lite::Regex, GroupRejection> {
    let reject = |reason: String| {
        let message = format!("SubscribedTopicRegex `{regex}` is not a valid regular expression: {reason}.");
        GroupRejection::new(ErrorCode::INVALID_REGULAR_EXPRESSION, message)
    };
    re2(regex).and_then(|_| re2(&format!("^(?:{regex})$"))).map_err(reject)
}
