//! The panels of group and transaction coordinators.

use super::marks::{self, Ring};
use super::shapes::{Align, Point};
use super::sketch::{Rank, Sketch, Text, rounded};
use super::view::{View, is_same_client};
use crate::base::reports::MemberInfo;
use crate::base::{Countdown, Sort};
use crate::scene::{GroupState, GroupView};
use crate::stage::{Rect, Selection};
use crate::text::count;
use std::sync::Arc;

/// A heartbeat is overdue once it's this many microseconds late.
const HEARTBEAT_GRACE: f64 = 400_000.0;

/// The width that a panel keeps for its title and status.
const STATUS_WIDTH: f64 = 150.0;
const MIN_PITCH: f64 = 24.0;

/// A member's place in its coordinator's panel.
pub(super) struct MemberSlot {
    pub(super) client: Arc<str>,
    pub(super) at: Point,
    pub(super) radius: f64,
    ring: Ring,
    session: Option<Countdown>,
}

/// A session timer that a heartbeat should refill every `interval` microseconds.
pub(super) fn session_ring(view: &View, session: Countdown, interval: f64) -> Ring {
    let idle = view.now - session.since.0 as f64;
    let left = 1.0 - idle / session.span().0.max(1) as f64;
    if idle > interval + HEARTBEAT_GRACE { Ring::Late(left) } else { Ring::Running(left) }
}

/// One slot for each member, and an empty one for each consumer that hasn't joined.
pub(super) fn member_slots(view: &View, id: &Arc<str>, row: Rect) -> Vec<MemberSlot> {
    let Some(group) = view.scene.groups.get(id) else { return Vec::new() };
    let state = |member: &MemberInfo| match member.session {
        _ if member.awaits_join => Ring::Joined,
        Some(session) => {
            let interval =
                view.scene.consumer_of(member).filter(|_| !group.is_of_consumers).map(|(_, it)| it.heartbeat.0);
            session_ring(view, session, interval.unwrap_or((session.span().0 / 3).min(5_000_000)) as f64)
        }
        None => Ring::Running(1.0),
    };
    let clients = view
        .client_groups
        .iter()
        .filter(|client_group| client_group.id.as_ref() == Some(id))
        .flat_map(|client_group| &client_group.members);
    let mut entries: Vec<(Arc<str>, Option<&MemberInfo>)> = Vec::new();
    for client in clients {
        let is_client_member = |member: &&MemberInfo| match view.scene.consumer_of(member) {
            Some((name, _)) => *name == client.name,
            None => is_same_client(&member.client, &client.name),
        };
        let client_members = || group.members.iter().filter(is_client_member);
        // A restarted consumer is a new member. Its old member keeps a slot until that session expires.
        let is_current = |member: &&MemberInfo| member.awaits_join || view.scene.consumer_of(member).is_some();
        let members = client_members().filter(|it| !is_current(it)).chain(client_members().filter(is_current));
        entries.extend(members.map(|member| (client.name.clone(), Some(member))));
        entries.extend(client_members().next().is_none().then(|| (client.name.clone(), None)));
    }
    let others =
        group.members.iter().filter(|member| entries.iter().all(|(_, it)| it.is_none_or(|it| it.id != member.id)));
    entries.extend(others.map(|member| (member.client.clone(), Some(member))).collect::<Vec<_>>());
    let radius =
        ((row.h - 6.0) / 2.0 - if row.h > 50.0 { 9.0 } else { 4.0 }).min(if view.is_phone { 14.0 } else { 24.0 });
    let room = (row.w - STATUS_WIDTH).max(0.0);
    let pitch = (2.0 * radius + if view.is_small() { 7.0 } else { 14.0 })
        .min(room / entries.len().max(1) as f64)
        .max(MIN_PITCH);
    let radius = radius.min(pitch / 2.0 - 3.0);
    if entries.len() as f64 * pitch > room + 0.1 {
        // One slot goes to the count of the others. Members come before empty slots, and late members come first.
        entries.order_by_key(|(_, member)| member.map_or(2, |it| usize::from(!matches!(state(it), Ring::Late(_)))));
        entries.truncate(((room / pitch) as usize).saturating_sub(1));
    }
    let first = row.right() - 10.0 - radius - (entries.len() as f64 - 1.0) * pitch;
    let slot = |(n, (client, member)): (usize, (Arc<str>, Option<&MemberInfo>))| MemberSlot {
        client,
        at: (first + n as f64 * pitch, row.middle() + if row.h > 50.0 { 3.0 } else { 0.0 }),
        radius,
        ring: member.map_or(Ring::Empty, state),
        session: member.and_then(|it| it.session),
    };
    entries.into_iter().enumerate().map(slot).collect()
}

/// The number or the single letter at the end of a name, or else its first letter. A Deployment's new pod, such as
/// `billing-3-v2`, is `3′`.
pub(super) fn initial(name: &str) -> String {
    if let Some((replaced, version)) = name.rsplit_once("-v")
        && let Ok(version) = version.parse::<u32>()
    {
        // Only consecutive versions run at the same time.
        return initial(replaced) + if version.is_multiple_of(2) { "′" } else { "″" };
    }
    let digits = name.rsplit(|c: char| !c.is_ascii_digit()).find(|run| !run.is_empty()).filter(|run| run.len() < 3);
    let word = name.rsplit('-').next().filter(|last| last.len() == 1).unwrap_or(name);
    digits.map_or_else(|| crate::text::capitalize(word).chars().take(1).collect(), str::to_owned)
}

fn draw_panel(sketch: &mut Sketch, row: Rect, title: Text, status: Text, is_busy: bool, end: f64) {
    let area = Rect::new(row.x, row.y + 1.0, row.w, row.h - 2.0);
    sketch.fill(rounded(area, 10.0), if is_busy { "warn-soft" } else { "accent-soft" });
    let (x, half) = (area.x + (area.h * 0.22).min(16.0), (area.h * 0.2).clamp(7.5, 11.0));
    let title = title.bold("ink").size(if area.h > 60.0 { 16.0 } else { 14.0 });
    sketch.label(title.fit_width(end - x), (x, area.middle() - half), Align::Left);
    sketch.label(
        if is_busy { status.bold("warn") } else { status }.fit_width(end - x),
        (x, area.middle() + half),
        Align::Left,
    );
}

/// Draws a group coordinator, with its group's state and members.
pub(super) fn draw_group_panel(sketch: &mut Sketch, view: &View, id: &Arc<str>, row: Rect) {
    let group = &view.scene.groups[id];
    let slots = member_slots(view, id, row);
    let (state, is_busy) = coordinator_status(view, id, group, &slots);
    let status = match view.has_numbers() && !view.is_phone && group.generation >= 0 {
        true => Text::new(format!("{state} · {}", group.generation_text()), Rank::Status).with_fallback(state),
        false => Text::new(state, Rank::Status),
    };
    let is_only = view.group_ids().len() == 1;
    let title =
        if is_only { "Group coordinator".to_owned() } else { format!("Coordinator: {}", view.scene.own_name(id)) };
    let mut end = slots.first().map_or(row.right(), |slot| slot.at.0 - slot.radius) - 6.0;
    if let hidden_members @ 1.. =
        group.members.len().saturating_sub(slots.iter().filter(|slot| slot.ring != Ring::Empty).count())
    {
        let text = Text::new(format!("+{hidden_members}"), Rank::Essential)
            .bold("ink")
            .omits(&format!("members of {id}"), hidden_members);
        end -= text.width() + 2.0;
        sketch.label(text, (end + 3.0, row.middle()), Align::Left);
    }
    draw_panel(sketch, row, Text::new(title, Rank::Status).term("group coordinator"), status, is_busy, end);
    for slot in &slots {
        let is_ambiguous =
            slots.iter().any(|it| it.client != slot.client && initial(&it.client) == initial(&slot.client));
        let name = match () {
            () if slot.ring == Ring::Empty => String::new(),
            () if is_ambiguous => slot.client.chars().take(2).collect(),
            () => initial(&slot.client),
        };
        marks::draw_ring(sketch, slot.ring, slot.at, slot.radius, &name);
        if let Some(session) = slot.session {
            marks::draw_ripple(sketch, slot.at, slot.radius, view.age(session.since) / 0.4, "beat");
        }
    }
    sketch.add_actor(Selection::Group(id.clone()), row);
    sketch.add_name("coordinator");
    sketch.add_readable(&["coordinator", "members", "state", "generation", "revoked"], id);
}

/// What a coordinator is doing, and whether that deserves attention.
fn coordinator_status(view: &View, id: &str, group: &GroupView, slots: &[MemberSlot]) -> (String, bool) {
    let (member_count, joined) =
        (group.members.len(), group.members.iter().filter(|member| member.awaits_join).count());
    let late = slots
        .iter()
        .find(|slot| matches!(slot.ring, Ring::Late(_)))
        .and_then(|slot| Some((&slot.client, slot.session?)));
    let busy_text = match group.state {
        _ if !group.coordinator.is_some_and(|id| view.is_broker_up(id)) => "Unavailable".to_owned(),
        GroupState::Unknown if view.scene.consumers_of(id).any(|(_, it)| it.member.is_some()) => {
            "Loading the group".to_owned()
        }
        GroupState::Unknown => return ("No members".to_owned(), false),
        _ if let Some((client, session)) = late => {
            let left = view.seconds_to(session.until).ceil();
            let is_restarted = slots.iter().filter(|slot| slot.client == *client).count() > 1;
            format!("{} times out in {left} s", if is_restarted { "Old member" } else { client })
        }
        GroupState::PreparingRebalance if group.gathers => "Waiting for members".to_owned(),
        GroupState::PreparingRebalance => format!("Rebalancing: {joined} of {member_count} joined"),
        GroupState::CompletingRebalance => "Waiting for the assignment".to_owned(),
        GroupState::Assigning => "Computing the assignment".to_owned(),
        GroupState::Reconciling => "Moving partitions".to_owned(),
        GroupState::Stable | GroupState::Empty if member_count == 0 => return ("No members".to_owned(), false),
        GroupState::Stable | GroupState::Empty => {
            return (format!("Stable, {}", count(member_count as i64, "member")), false);
        }
    };
    (busy_text, true)
}

/// The center and radius of a transaction's timeout ring.
pub(super) fn transaction_ring(row: Rect) -> (Point, f64) {
    let radius = (row.h / 2.0 - 7.0).min(20.0);
    ((row.right() - radius - 12.0, row.middle()), radius)
}

pub(super) fn draw_transaction_panel(sketch: &mut Sketch, view: &View, id: &Arc<str>, row: Rect) {
    let transaction = &view.scene.transactions[id];
    let (state, is_busy) = match &*transaction.state {
        "Ongoing" => ("open", true),
        "PrepareCommit" => ("committing", true),
        "PrepareAbort" | "PrepareEpochFence" => ("aborting", true),
        "CompleteCommit" => ("last one committed", false),
        "CompleteAbort" => ("last one aborted", false),
        _ => ("nothing sent yet", false),
    };
    let left = transaction.timeout.map(|it| format!(", {} s left", view.seconds_to(it.until).ceil()));
    let subject = if view.scene.transactions.len() > 1 { format!("ID {id}") } else { "Transaction".into() };
    let status = format!("{subject}: {state}{}", left.unwrap_or_default());
    let (at, radius) = transaction_ring(row);
    let title = Text::new("Transaction coordinator", Rank::Status).term("transaction");
    draw_panel(sketch, row, title, Text::new(status, Rank::Status), is_busy, at.0 - radius - 6.0);
    marks::draw_ring(
        sketch,
        transaction.timeout.map_or(Ring::Empty, |it| session_ring(view, it, f64::MAX)),
        at,
        radius,
        "T",
    );
    sketch.add_name("coordinator");
}
