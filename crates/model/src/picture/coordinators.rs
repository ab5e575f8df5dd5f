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
const OVERDUE: f64 = 400_000.0;

/// The width that a panel keeps for its title and status.
const STATUS_WIDTH: f64 = 150.0;
const LEAST_PITCH: f64 = 24.0;

/// A member's place in its coordinator's panel.
pub(super) struct Seat {
    pub(super) client: Arc<str>,
    pub(super) at: Point,
    pub(super) radius: f64,
    ring: Ring,
    session: Option<Countdown>,
}

/// A session timer that a heartbeat should refill every `interval` microseconds.
pub(super) fn timer(v: &View, session: Countdown, interval: f64) -> Ring {
    let idle = v.now - session.since.0 as f64;
    let left = 1.0 - idle / session.span().0.max(1) as f64;
    if idle > interval + OVERDUE { Ring::Late(left) } else { Ring::Running(left) }
}

/// One seat for each member, and an empty one for each consumer that hasn't joined.
pub(super) fn seats(v: &View, id: &Arc<str>, row: Rect) -> Vec<Seat> {
    let Some(group) = v.scene.groups.get(id) else { return Vec::new() };
    let state = |member: &MemberInfo| match member.session {
        _ if member.awaits_join => Ring::Joined,
        Some(session) => {
            let interval = v.scene.consumer_of(member).filter(|_| !group.is_of_consumers).map(|(_, it)| it.heartbeat.0);
            timer(v, session, interval.unwrap_or((session.span().0 / 3).min(5_000_000)) as f64)
        }
        None => Ring::Running(1.0),
    };
    let clients = v.teams.iter().filter(|team| team.id.as_ref() == Some(id)).flat_map(|team| &team.members);
    let mut all: Vec<(Arc<str>, Option<&MemberInfo>)> = Vec::new();
    for client in clients {
        let is_own = |member: &&MemberInfo| match v.scene.consumer_of(member) {
            Some((name, _)) => *name == client.name,
            None => is_same_client(&member.client, &client.name),
        };
        let own = || group.members.iter().filter(is_own);
        // A restarted consumer is a new member. Its old self keeps a seat until that session expires.
        let is_current = |member: &&MemberInfo| member.awaits_join || v.scene.consumer_of(member).is_some();
        let members = own().filter(|it| !is_current(it)).chain(own().filter(is_current));
        all.extend(members.map(|member| (client.name.clone(), Some(member))));
        all.extend(own().next().is_none().then(|| (client.name.clone(), None)));
    }
    let others = group.members.iter().filter(|member| all.iter().all(|(_, it)| it.is_none_or(|it| it.id != member.id)));
    all.extend(others.map(|member| (member.client.clone(), Some(member))).collect::<Vec<_>>());
    let radius = ((row.h - 6.0) / 2.0 - if row.h > 50.0 { 9.0 } else { 4.0 }).min(if v.phone { 14.0 } else { 24.0 });
    let room = (row.w - STATUS_WIDTH).max(0.0);
    let pitch =
        (2.0 * radius + if v.is_small() { 7.0 } else { 14.0 }).min(room / all.len().max(1) as f64).max(LEAST_PITCH);
    let radius = radius.min(pitch / 2.0 - 3.0);
    if all.len() as f64 * pitch > room + 0.1 {
        // One place goes to the count of the others. Members come before empty seats, and late members come first.
        all.order_by_key(|(_, member)| member.map_or(2, |it| usize::from(!matches!(state(it), Ring::Late(_)))));
        all.truncate(((room / pitch) as usize).saturating_sub(1));
    }
    let first = row.right() - 10.0 - radius - (all.len() as f64 - 1.0) * pitch;
    let seat = |(n, (client, member)): (usize, (Arc<str>, Option<&MemberInfo>))| Seat {
        client,
        at: (first + n as f64 * pitch, row.middle() + if row.h > 50.0 { 3.0 } else { 0.0 }),
        radius,
        ring: member.map_or(Ring::Empty, state),
        session: member.and_then(|it| it.session),
    };
    all.into_iter().enumerate().map(seat).collect()
}

/// The number or the single letter at the end of a name, or else its first letter.
pub(super) fn initial(name: &str) -> String {
    let digits = name.rsplit(|c: char| !c.is_ascii_digit()).find(|run| !run.is_empty()).filter(|run| run.len() < 3);
    let word = name.rsplit('-').next().filter(|last| last.len() == 1).unwrap_or(name);
    digits.map_or_else(|| crate::text::capital(word).chars().take(1).collect(), str::to_owned)
}

fn panel(s: &mut Sketch, row: Rect, title: Text, status: Text, is_busy: bool, end: f64) {
    let area = Rect::new(row.x, row.y + 1.0, row.w, row.h - 2.0);
    s.fill(rounded(area, 10.0), if is_busy { "warn-soft" } else { "accent-soft" });
    let (x, half) = (area.x + (area.h * 0.22).min(16.0), (area.h * 0.2).clamp(7.5, 11.0));
    let title = title.bold("ink").size(if area.h > 60.0 { 16.0 } else { 14.0 });
    s.label(title.within(end - x), (x, area.middle() - half), Align::Left);
    s.label(if is_busy { status.bold("warn") } else { status }.within(end - x), (x, area.middle() + half), Align::Left);
}

pub(super) fn group_panel(s: &mut Sketch, v: &View, id: &Arc<str>, row: Rect) {
    let group = &v.scene.groups[id];
    let seats = seats(v, id, row);
    let (state, is_busy) = status(v, id, group, &seats);
    let status = match v.has_numbers() && !v.phone && group.generation >= 0 {
        true => Text::new(format!("{state} · {}", group.generation_text()), Rank::Status).or(state),
        false => Text::new(state, Rank::Status),
    };
    let is_only = v.teams.iter().filter(|team| team.id.is_some()).count() == 1;
    let title = if is_only { "Group coordinator".to_owned() } else { format!("Coordinator: {}", v.scene.own_name(id)) };
    let mut end = seats.first().map_or(row.right(), |seat| seat.at.0 - seat.radius) - 6.0;
    if let unseated @ 1.. =
        group.members.len().saturating_sub(seats.iter().filter(|seat| seat.ring != Ring::Empty).count())
    {
        let text =
            Text::new(format!("+{unseated}"), Rank::Essential).bold("ink").omits(&format!("members of {id}"), unseated);
        end -= text.width() + 2.0;
        s.label(text, (end + 3.0, row.middle()), Align::Left);
    }
    panel(s, row, Text::new(title, Rank::Status).term("group coordinator"), status, is_busy, end);
    for seat in &seats {
        let is_ambiguous =
            seats.iter().any(|it| it.client != seat.client && initial(&it.client) == initial(&seat.client));
        let name = match () {
            () if seat.ring == Ring::Empty => String::new(),
            () if is_ambiguous => seat.client.chars().take(2).collect(),
            () => initial(&seat.client),
        };
        marks::ring(s, seat.ring, seat.at, seat.radius, &name);
        if let Some(session) = seat.session {
            marks::ripple(s, seat.at, seat.radius, v.age(session.since) / 0.4, "beat");
        }
    }
    s.actor(Selection::Group(id.clone()), row);
    s.name("coordinator");
    s.shows(&["coordinator", "members", "state", "generation", "revoked"], id);
}

/// What a coordinator is doing, and whether that deserves attention.
fn status(v: &View, id: &str, group: &GroupView, seats: &[Seat]) -> (String, bool) {
    let (all, joined) = (group.members.len(), group.members.iter().filter(|member| member.awaits_join).count());
    let late = seats
        .iter()
        .find(|seat| matches!(seat.ring, Ring::Late(_)))
        .and_then(|seat| Some((&seat.client, seat.session?)));
    let busy = match group.state {
        _ if !group.coordinator.is_some_and(|id| v.is_broker_up(id)) => "Unavailable".to_owned(),
        GroupState::Unknown if v.scene.consumers_of(id).any(|(_, it)| it.member.is_some()) => {
            "Loading the group".to_owned()
        }
        GroupState::Unknown => return ("No members".to_owned(), false),
        _ if let Some((client, session)) = late => {
            let left = v.seconds_to(session.until).ceil();
            let is_restarted = seats.iter().filter(|seat| seat.client == *client).count() > 1;
            format!("{} times out in {left} s", if is_restarted { "Old member" } else { client })
        }
        GroupState::PreparingRebalance if group.gathers => "Waiting for members".to_owned(),
        GroupState::PreparingRebalance => format!("Rebalancing: {joined} of {all} joined"),
        GroupState::CompletingRebalance => "Waiting for the assignment".to_owned(),
        GroupState::Assigning => "Computing the assignment".to_owned(),
        GroupState::Reconciling => "Moving partitions".to_owned(),
        GroupState::Stable | GroupState::Empty if all == 0 => return ("No members".to_owned(), false),
        GroupState::Stable | GroupState::Empty => return (format!("Stable, {}", count(all as i64, "member")), false),
    };
    (busy, true)
}

/// The center and radius of a transaction's timeout ring.
pub(super) fn transaction_ring(row: Rect) -> (Point, f64) {
    let radius = (row.h / 2.0 - 7.0).min(20.0);
    ((row.right() - radius - 12.0, row.middle()), radius)
}

pub(super) fn transaction_panel(s: &mut Sketch, v: &View, id: &Arc<str>, row: Rect) {
    let transaction = &v.scene.transactions[id];
    let (state, is_busy) = match &*transaction.state {
        "Ongoing" => ("open", true),
        "PrepareCommit" => ("committing", true),
        "PrepareAbort" | "PrepareEpochFence" => ("aborting", true),
        "CompleteCommit" => ("last one committed", false),
        "CompleteAbort" => ("last one aborted", false),
        _ => ("no writes yet", false),
    };
    let left = transaction.timeout.map(|it| format!(", {} s left", v.seconds_to(it.until).ceil()));
    let status = format!("ID {id}: {state}{}", left.unwrap_or_default());
    let (at, radius) = transaction_ring(row);
    let title = Text::new("Transaction coordinator", Rank::Status).term("transaction");
    panel(s, row, title, Text::new(status, Rank::Status), is_busy, at.0 - radius - 6.0);
    marks::ring(s, transaction.timeout.map_or(Ring::Empty, |it| timer(v, it, f64::MAX)), at, radius, "T");
    s.name("coordinator");
}
