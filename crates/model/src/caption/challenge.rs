//! Narrates a challenge between the events that have their own captions: whatever happened last on the stage.

use super::phrases::name;
use crate::base::SimTime;
use crate::scene::{Process, Role, Scene, is_system_topic};
use crate::text::capitalize;
use crate::tour::Cast;

/// A process that started or stopped stays in the caption for this many microseconds, even while records keep moving.
const PROCESS_EVENT_HOLD_US: u64 = 1_000_000;

/// Describes the latest thing that the cast did in a challenge.
pub fn latest_event(scene: &Scene, cast: &Cast) -> Option<String> {
    let from = cast.judged_from?;
    let mut latest: Option<(u64, String)> = None;
    let mut consider = |at: SimTime, lead: u64, text: String| {
        if at >= from && latest.as_ref().is_none_or(|(known, _)| *known <= at.0 + lead) {
            latest = Some((at.0 + lead, text));
        }
    };
    // With a steady producer, a single record isn't notable.
    let has_few_records = cast.records > 0;
    for ((tp, broker), replica) in scene.replicas.iter().filter(|(_, replica)| replica.leads && has_few_records) {
        let appended = scene.beliefs.get(&(tp.clone(), *broker)).and_then(|it| it.appended);
        if let Some(change) = appended.filter(|_| {
            !is_system_topic(&tp.topic) && !cast.hidden.contains(&tp.topic) && !scene.is_application_topic(&tp.topic)
        }) {
            consider(change.at, 0, format!("Broker {broker} *appended offset {}* to {}.", replica.leo - 1, name(tp)));
        }
    }
    for (host, view) in scene.hosts.iter().filter(|(_, it)| it.role != Role::Tool && !cast.hidden.contains(&it.name)) {
        let subject = if view.role.is_server() { capitalize(&view.name) } else { name(&view.name) };
        let client = scene.clients.get(host);
        // Emphasis has the color of good news.
        let state = match view.process {
            Process::Running => "is *running*",
            Process::Paused => "is frozen",
            Process::Stopped if client.is_none_or(|it| !it.has_died) => "has *shut down*",
            Process::Crashed if cast.exits && client.is_some() => "exited without calling `close()`",
            Process::Stopped | Process::Crashed => "crashed",
        };
        consider(view.since, PROCESS_EVENT_HOLD_US, format!("{subject} {state}."));
        let Some(client) = client else { continue };
        if let Some((at, added)) = &client.added {
            consider(*at, 0, format!("{subject} *was assigned* {}.", super::phrases::format_partitions(added)));
        }
        if let Some((last, earlier)) = client.processed.split_last().filter(|_| has_few_records) {
            let is_repeat = earlier.iter().any(|it| (it.offset, &it.partition) == (last.offset, &last.partition));
            let again = if is_repeat { " *again*" } else { "" };
            consider(
                last.at,
                0,
                format!("{subject} *processed offset {}* of {}{again}.", last.offset, name(&last.partition)),
            );
        }
        if let Some(at) = client.outbox.iter().filter_map(|it| it.acked).max().filter(|_| has_few_records) {
            consider(at, 0, format!("{subject} *got an acknowledgment*."));
        }
        if let Some((_, wait)) =
            scene.producers.get(&view.name).and_then(|it| it.oldest.as_ref()).filter(|_| has_few_records)
        {
            consider(wait.since, 0, format!("{subject} has a record that *isn’t acknowledged yet*."));
        }
    }
    latest.map(|(_, text)| text)
}
