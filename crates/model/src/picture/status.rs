//! The words on a client's card.

use super::clients::{health_color, process_state_text};
use super::shapes::Color;
use super::sketch::{Rank, Text};
use super::view::{Client, View};
use super::wires::fetch_source;
use crate::base::reports::{EpisodeSubject, Stall, StallKind};
use crate::base::{HostId, SimTime, TopicPartition};
use crate::scene::{ConsumerView, Health, Process, ProducerView, Role, Signal, TransactionStage, is_real_client};
use crate::text::{capitalize, count, format_duration};

/// What kind of client it is, with the setting or the count that matters most.
pub(super) fn subtitle(view: &View, client: &Client) -> Text {
    let program = client.host.and_then(|host| view.scene.hosts.get(&host)?.program.as_ref()?.line);
    let acks = view.producer(client).map(|producer| format!("acks={}", producer.acks_label()));
    let text = match (view.producer(client).zip(acks.as_ref()), view.consumer(client)) {
        _ if let Some(line) = program => format!("Code, line {line}"),
        // A program that hasn't created a client yet has no settings.
        _ if client.host.is_some_and(|host| view.scene.hosts.get(&host).is_some_and(|it| it.program.is_some())) => {
            "Code".to_owned()
        }
        (None, None) if client.host.is_some_and(is_real_client) => "Client".to_owned(),
        (Some((producer, acks)), _) if view.has_numbers() => format!("{acks} · {} acked", producer.acked),
        (Some((_, acks)), _) if view.cast.followers || view.scene.producers.values().any(|it| it.acks != -1) => {
            acks.clone()
        }
        (_, Some(consumer)) if consumer.read_committed && !view.cast.from_outside => "read_committed".to_owned(),
        (_, Some(consumer)) if view.has_numbers() => format!("{} received", consumer.delivered),
        _ if view.share_group(client).is_some() => "Share consumer".to_owned(),
        _ if client.role == Role::Copier => "Application".to_owned(),
        _ => capitalize(client.role.word()),
    };
    // `acks` explains what a producer's check marks mean, so it outlasts the other subtitles.
    match acks.filter(|acks| text.starts_with(acks)) {
        Some(acks) => Text::new(text, Rank::Status).color("ink-3").with_fallback(acks),
        None => Text::new(text, Rank::Extra).color("ink-3"),
    }
}

/// Returns the status text on a client's card, and its color.
pub(super) fn status(view: &View, client: &Client) -> (String, Color) {
    let Some(host) = client.host else { return ("Not running".into(), "ink-2") };
    let process = view.process(host);
    if process == Process::Crashed && view.cast.exits {
        return ("Exited early".into(), "bad");
    }
    if let Some(label) = process_state_text(process) {
        let color = match process {
            Process::Crashed => "bad",
            Process::Paused => "warn",
            _ => "ink-2",
        };
        let error = view.knowledge(client).and_then(|it| it.error.as_deref()).filter(|_| process == Process::Crashed);
        return (error.unwrap_or(label).into(), color);
    }
    if let Some(real) = view.scene.real.get(&host) {
        let member = view.consumer(client).filter(|it| it.group.is_some());
        let (label, color) = match member {
            _ if real.brokers.is_empty() => ("Disconnected", "warn"),
            Some(consumer) if consumer.rebalances => ("Joining", "warn"),
            Some(consumer) if consumer.assigned.is_empty() => ("Idle", "ink-2"),
            None if view.consumer(client).is_some_and(|it| it.generation > 0) => ("No longer a member", "ink-2"),
            _ if client.role == Role::Tool => ("Connected", "ink-2"),
            _ => return (real.rate(), "ink-2"),
        };
        return (label.into(), color);
    }
    let has_failed = view.producer(client).is_some_and(|it| it.failed > 0 && it.pending == 0);
    if view.knowledge(client).is_some_and(|it| it.unreachable.is_some()) && !has_failed && !view.cast.from_outside {
        return ("Can't connect".into(), "bad");
    }
    match (view.scene.processes.get(&host), view.consumer(client), view.producer(client)) {
        (Some(report), ..) => (capitalize(&report.state.to_lowercase()), health_color(report.health)),
        (_, _, Some(producer)) if client.role != Role::Copier || producer.transaction.is_some() => {
            producer_status(view, client, producer)
        }
        (_, Some(consumer), _) => consumer_status(view, client, consumer),
        _ => match &view.scene.registry {
            Some(registry) if registry.host == host && registry.is_ready => {
                (format!("Port {}", registry.port), "ink-2")
            }
            Some(registry) if registry.host == host => ("Starting".into(), "warn"),
            _ if view.cast.from_outside => (String::new(), "ink-2"),
            _ => ("Running".into(), "ink-2"),
        },
    }
}

fn producer_status(view: &View, client: &Client, producer: &ProducerView) -> (String, Color) {
    // Old records expire or get through on other partitions, so the oldest one can be younger than the stall.
    let stalls = view.situation.stalls.iter().filter(|it| it.subject == EpisodeSubject::Host(HostId(producer.host)));
    let stalled_at = stalls.map(|stall| stall.start).min();
    let waited = producer.oldest.as_ref().map(|(tp, wait)| {
        let since = stalled_at.unwrap_or(wait.since);
        (tp, (view.now - since.0 as f64) / 1e6)
    });
    let is_stranded = |tp| view.believed_leader(client, tp).is_none_or(|leader| !view.is_broker_up(leader));
    let is_sending = view.in_flight.iter().any(|it| it.from == producer.host && &*it.api == "Produce");
    // A program doesn't report its batches.
    let is_program = view.scene.hosts.get(&producer.host).is_some_and(|it| it.program.is_some());
    let produced_at = view.knowledge(client).and_then(|it| it.produced_at);
    let is_buffered = producer.oldest.as_ref().is_some_and(|(_, wait)| produced_at < Some(wait.since));
    match (producer.transaction, waited) {
        _ if view.has_failures(client) && (producer.pending == 0 || view.cast.from_outside) => {
            (format!("{} failed", count(producer.failed as i64, "record")), "bad")
        }
        _ if view.cast.from_outside => (format!("{} written", producer.acked), "ink-2"),
        (Some(TransactionStage::Fenced), _) => ("Fenced".into(), "bad"),
        (Some(TransactionStage::Failed), _) => ("Must abort".into(), "bad"),
        (Some(TransactionStage::Commits), _) => ("Committing".into(), "ink-2"),
        (Some(TransactionStage::Aborts), _) => ("Aborting".into(), "warn"),
        (_, Some((_, seconds))) if seconds >= 1.0 => (format!("Waiting for {} s", seconds.floor()), "warn"),
        (_, Some((tp, _))) if is_stranded(tp) && producer.acked > 0 && !is_sending => {
            ("Waiting to retry".into(), "warn")
        }
        // `beginTransaction` sends nothing, so the coordinator finds out only with the first write.
        (Some(TransactionStage::Open), _) => {
            let known =
                view.knowledge(client).and_then(|it| view.scene.transactions.get(it.transactional_id.as_deref()?));
            let is_known = known.is_none_or(|it| it.timeout.is_some());
            (if is_known { "In a transaction" } else { "Nothing sent yet" }.into(), "ink-2")
        }
        // Without a batch, `send()` is blocked, for example on metadata.
        (_, None) if producer.pending > 0 && producer.acked > 0 && !is_program => ("Waiting to send".into(), "warn"),
        // A steady producer would flip between two states several times a second.
        _ if producer.acked > 14 && !producer.is_idle(view.scene, SimTime(view.now as u64)) => {
            ("Sending".into(), "ink-2")
        }
        _ if is_buffered => (format!("{} buffered", producer.pending), "ink-2"),
        (_, None) if producer.pending > 0 && !is_program => ("Waiting to send".into(), "ink-2"),
        _ if producer.pending > 0 => ("Waiting for ack".into(), "ink-2"),
        _ if producer.acked == 0 => ("Ready".into(), "ink-2"),
        _ if producer.acks == 0 => (format!("{} sent", producer.acked), "ink-2"),
        // The long form has room for only one digit.
        _ if producer.acked > 9 => (format!("{} acked", producer.acked), "ink-2"),
        _ => (format!("{} acknowledged", producer.acked), "ink-2"),
    }
}

/// Whether a partition has no working leader, or the broker that a consumer fetches it from can't respond.
fn cannot_fetch(view: &View, client: &Client, host: u32, tp: &TopicPartition) -> bool {
    let Some(partition) = view.shown_partition(tp) else { return false };
    let source = fetch_source(view, client, tp).and_then(|broker| view.broker_host(broker));
    !view.is_broker_up(partition.primary_broker)
        || partition.health == Health::Offline && !view.leads(tp, partition.primary_broker)
        || source.is_some_and(|source| view.process(source) == Process::Paused || view.scene.link(host, source).cut)
}

/// Whether every one of a consumer's partitions is in a stall.
fn is_stalled(view: &View, consumer: &ConsumerView) -> bool {
    let is_its_own = |stall: &&Stall| match &stall.subject {
        EpisodeSubject::Group(group) => consumer.group.as_deref() == Some(&**group),
        subject => stall.kind == StallKind::Reads && *subject == EpisodeSubject::Host(HostId(consumer.host)),
    };
    let is_stalled = |tp| view.situation.stalls.iter().filter(is_its_own).any(|stall| stall.partitions.contains(tp));
    !consumer.positions.is_empty() && consumer.positions.iter().all(|(tp, _)| is_stalled(tp))
}

fn consumer_status(view: &View, client: &Client, consumer: &ConsumerView) -> (String, Color) {
    let knowledge = view.knowledge(client);
    let is_committing = view.in_flight.iter().any(|it| it.from == consumer.host && it.signal == Signal::Offsets);
    let is_down = |tp: &TopicPartition| cannot_fetch(view, client, consumer.host, tp);
    let is_cut_off = !consumer.positions.is_empty() && consumer.positions.iter().all(|(tp, _)| is_down(tp));
    let is_held = |(tp, offset): &(_, i64)| {
        is_down(tp)
            || view.scene.hw_held(tp)
                && view.scene.leader_replica(tp).is_some_and(|(_, log)| (log.hw..log.leo).contains(offset))
    };
    let received = format!("{} received", consumer.delivered);
    let (label, color) = match consumer.overworked {
        _ if view.hides_progress(client) => ("", "ink-2"),
        _ if view.cast.from_outside => return (received, "ink-2"),
        _ if consumer.is_closing => ("Closing", "ink-2"),
        Some(wait) if view.seconds_to(wait.until) > 0.0 => {
            return (format!("Poll due in {} s", view.seconds_to(wait.until).ceil()), "warn");
        }
        Some(_) => ("Too slow to poll", "bad"),
        _ if view.group_of(client).is_some_and(|it| it.coordinator.is_none_or(|id| !view.is_broker_up(id))) => {
            ("No coordinator", "warn")
        }
        _ if consumer.assigned.is_empty() && consumer.positions.is_empty() && consumer.group.is_some() => {
            match (knowledge.is_some_and(|it| !it.revoked.is_empty()), consumer.rebalances || consumer.member.is_none())
            {
                (true, true) => ("Rejoining", "warn"),
                (false, true) => ("Joining", "ink-2"),
                (_, false) => ("Idle", "ink-2"),
            }
        }
        _ if consumer.group.is_some()
            && !consumer.assigned.is_empty()
            && consumer.member.is_none()
            && !view.uses_assign(client) =>
        {
            ("Left the group", "warn")
        }
        _ if let Some(locks @ 1..) = view.share_group(client).map(|group| group.locks(Some(&client.name))) => {
            return (
                if view.is_phone { count(locks, "lock") } else { format!("Holds {}", count(locks, "lock")) },
                "ink-2",
            );
        }
        _ if knowledge.is_some_and(|it| it.is_busy) => ("Not polling", "warn"),
        _ if let Some(queued @ 1..) = knowledge.map(|it| it.queued) => return (format!("{queued} queued"), "accent"),
        _ if let Some(slow) = knowledge.filter(|it| it.backlog > 0 && it.work.0 > 1_000_000) => {
            return (format!("{} per record", format_duration(slow.work)), "warn");
        }
        _ if knowledge.is_some_and(|it| it.backlog > 0) => ("Processing", "ink-2"),
        _ if knowledge.is_some_and(|it| it.has_paused_all) => ("Called pause()", "warn"),
        _ if is_cut_off => ("Can't fetch", "warn"),
        _ if !view.is_guided() && !consumer.positions.is_empty() && consumer.positions.iter().all(is_held) => {
            ("Blocked", "warn")
        }
        _ if is_stalled(view, consumer) => ("Waiting", "warn"),
        _ if is_committing && view.cast.commits => ("Committing", "ink-2"),
        _ if consumer.rebalances && view.cast.coordinator => ("Still reading", "accent"),
        _ if view.is_guided() && consumer.delivered <= 14 && view.cast.records > 0 => return (received, "ink-2"),
        _ => ("Reading", "ink-2"),
    };
    (label.into(), color)
}
