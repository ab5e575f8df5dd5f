//! The top of the glass: the controller or ZooKeeper, with a session timer for each broker, and the quorum's voters.

use super::coordinators::timer;
use super::layout::Glass;
use super::marks::{self, Ring};
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, rounded};
use super::view::View;
use crate::base::SimTime;
use crate::scene::{Process, RaftRole, ZooKeeperRole, is_recent};
use crate::stage::{Rect, Selection};
use crate::text::{capital, list};

/// A voter's card that is narrower than this has no room for its icon.
const NARROW: f64 = 92.0;

/// A controller or a ZooKeeper server.
pub(super) struct Voter {
    pub(super) id: i32,
    pub(super) host: u32,
    pub(super) area: Rect,
    role: &'static str,
    leads: bool,
    /// When it will start an election.
    patience: Option<SimTime>,
}

pub(super) struct Dome {
    pub(super) card: Rect,
    /// The brokers that have a ring, and where.
    pub(super) rings: Vec<(i32, Point)>,
    pub(super) radius: f64,
    pub(super) voters: Vec<Voter>,
    side: usize,
}

impl Dome {
    pub(super) fn new(v: &View, glass: &Glass) -> Option<Self> {
        if !v.cast.controller || v.cast.from_outside {
            return None;
        }
        let (dome, mut voters) = (glass.dome, voters(v, glass.side));
        let height = if v.phone || glass.area.h < 480.0 { 40.0 } else { 56.0 };
        let has_chips = !v.cast.voters && voters.len() > 1 && v.is_expert() && !v.phone;
        let chips = if has_chips { voters.len().min(5) as f64 * 42.0 } else { 0.0 };
        let radius = height / 2.0 - if height > 50.0 { 9.0 } else { 7.0 };
        let pitch = 2.0 * radius + if height > 50.0 { 13.0 } else { 8.0 };
        let most = if dome.w < 500.0 { dome.w - 8.0 } else { dome.w - 50.0 };
        let words: f64 = if v.phone {
            190.0
        } else if v.has_numbers() {
            290.0
        } else {
            236.0
        };
        let room = ((most - chips - words.min(170.0) - 20.0) / pitch).clamp(0.0, 12.0) as usize;
        // If some brokers get no ring, the ones in trouble come first.
        let mut ringed = glass.brokers.clone();
        if ringed.len() > room {
            ringed.retain(|id| !matches!(session(v, *id), Ring::Running(_)));
            ringed.truncate(room);
        }
        let width = (ringed.len() as f64 * pitch + words + chips + 30.0).min(most);
        let card = Rect::new(dome.center() - width / 2.0, dome.bottom() - height - height * 0.17, width, height);
        let ring = |(n, id): (usize, i32)| (id, (card.x + height / 2.0 + 3.0 + n as f64 * pitch, card.middle()));
        let (count, each) = (voters.len() as f64, (dome.w / voters.len().max(1) as f64).min(210.0));
        for (n, voter) in voters.iter_mut().enumerate() {
            let n = n as f64;
            voter.area = if v.cast.voters {
                let (x, height) = (dome.center() + (n - count / 2.0) * each, (height - 6.0).max(36.0));
                Rect::new(x + 3.0, card.y - if v.dense { 7.0 } else { 16.0 } - height, each - 6.0, height)
            } else if has_chips && n < 5.0 {
                Rect::new(card.right() - chips - 10.0 + n * 42.0, card.middle() - 11.0, 38.0, 22.0)
            } else {
                Rect::default()
            };
        }
        Some(Self { card, rings: ringed.into_iter().enumerate().map(ring).collect(), radius, voters, side: glass.side })
    }

    pub(super) fn draw(&self, s: &mut Sketch, v: &View) {
        let (card, scene) = (self.card, v.scene);
        let leader = self.voters.iter().find(|voter| voter.leads);
        let is_up = self.voters.iter().any(|voter| v.process(voter.host) == Process::Running);
        if let Some((at, _)) = self.election(v) {
            marks::glow(s, card, card.h / 2.0, v.glow(at));
        }
        s.card(card, card.h / 2.0, "shelf", "line-2");
        if !is_up {
            marks::wreck(s, card, card.h / 2.0, true);
        }
        if let Some(voter) = leader.or(self.voters.first()) {
            s.actor(scene.bar_node(voter.id), card);
        }
        for (id, at) in &self.rings {
            marks::ring(s, session(v, *id), *at, self.radius, &id.to_string());
            if let Some(session) = scene.brokers[id].session {
                marks::ripple(s, *at, self.radius, v.age(session.since) / 0.4, "beat");
            }
        }
        let x = self.rings.last().map_or(card.x + card.h * 0.45, |(_, (x, _))| x + self.radius + card.h * 0.28);
        let chips = self.voters.iter().filter(|voter| voter.area.y > card.y).map(|voter| voter.area.x - 4.0);
        let room = chips.fold(card.right() - 10.0, f64::min) - x;
        let (name, term) =
            if scene.ensemble.is_some() { ("ZooKeeper", "ZooKeeper") } else { ("Controller", "controller") };
        let title = match leader.filter(|_| v.has_numbers() && scene.ensemble.is_none()) {
            Some(voter) if v.phone => format!("Controller {}", voter.id),
            Some(voter) => format!("Controller {} · epoch {}", voter.id, scene.quorum_of(voter.id).epoch),
            None => name.to_owned(),
        };
        let title =
            Text::new(title, Rank::Essential).or(name).bold("ink").size(if card.h > 50.0 { 16.0 } else { 14.0 });
        s.label(title.term(term).within(room), (x, card.middle() - card.h * 0.19), Align::Left);
        let (status, color) = self.status(v, leader.is_some(), room);
        let status = Text::new(status, Rank::Status);
        let status = if color == "ink-2" { status } else { status.bold(color) };
        s.label(status.within(room), (x, card.middle() + card.h * 0.2), Align::Left);
        self.voters.iter().filter(|voter| voter.area.w > 0.0).for_each(|voter| self.voter(s, v, voter));
        s.name(name.to_lowercase());
        s.shows(&["controller", "zookeeper-leader"], &"");
        s.shows(&["znode"], &crate::scene::CONTROLLER_ZNODE);
    }

    /// The latest election of a partition on the stage, and who won it.
    fn election(&self, v: &View) -> Option<(SimTime, i32)> {
        let own = v.partitions.iter().take(64).filter(|it| v.scene.side_of_name(&it.tp.topic) == self.side);
        let views = own.filter_map(|it| v.scene.partitions.get(it.tp)).filter(|_| v.scene.ensemble.is_none());
        views.filter_map(|it| Some((it.election.filter(|e| e.from != it.leader)?.at, it.leader?))).max()
    }

    fn status(&self, v: &View, has_leader: bool, room: f64) -> (String, Color) {
        let scene = v.scene;
        let (all, majority) = (self.voters.len(), self.voters.len() / 2 + 1);
        let up = self.voters.iter().filter(|voter| v.process(voter.host) == Process::Running).count();
        if up < majority {
            return (if all == 1 { "Down".into() } else { format!("No majority: {up} of {all} up") }, "bad");
        }
        if !has_leader {
            let is_candidate = |role| matches!(role, RaftRole::Prospective | RaftRole::Candidate);
            if scene.ensemble.is_none() && !scene.controllers.values().any(|it| is_candidate(it.role)) {
                return ("No active controller".into(), "warn");
            }
            return (format!("Election: needs {majority} of {all}"), "warn");
        }
        let own = || scene.brokers.iter().filter(|(id, _)| scene.side_of_node(**id) == self.side);
        let late = own().filter(|(id, _)| matches!(session(v, **id), Ring::Late(_)));
        if let Some((until, id)) = late.filter_map(|(id, broker)| Some((broker.session?.until, *id))).min() {
            return (format!("Broker {id} times out in {:.1} s", v.seconds_to(until)), "warn");
        }
        if let Some(ensemble) = &scene.ensemble {
            return match ensemble.controller {
                None => ("/controller is gone".into(), "warn"),
                Some(id) => {
                    let is_new = ensemble.race.as_ref().is_some_and(|race| is_recent(race.at, v.now));
                    (format!("/controller: broker {id}"), if is_new { "ink" } else { "ink-2" })
                }
            };
        }
        let fenced: Vec<i32> = own().filter(|(_, broker)| broker.fenced).map(|(id, _)| *id).collect();
        match (self.election(v).filter(|(at, _)| v.now < at.0 as f64 + 2e6), &fenced[..]) {
            (Some((_, winner)), _) if v.single => (format!("Elected broker {winner}"), "ink"),
            (Some(_), _) => ("Elected new leaders".into(), "ink"),
            (None, [one]) if v.broker_host(*one).is_some_and(|host| v.process(host) == Process::Stopped) => {
                (format!("Broker {one} has shut down"), "ink-2")
            }
            (None, [one]) => (format!("Broker {one} is fenced"), "bad"),
            (None, [_, _]) if !v.phone => (format!("Brokers {} are fenced", list(&fenced)), "bad"),
            (None, [_, ..]) => (format!("{} brokers are fenced", fenced.len()), "bad"),
            (None, []) => match scene.quorum.record.as_ref().filter(|_| v.is_expert() && self.side == 0) {
                Some(record) => {
                    let full = format!("Offset {}: {}", record.offset, record.words);
                    let fits = Text::new(&full, Rank::Status).width() <= room;
                    (if fits { full } else { format!("Metadata offset {}", record.offset) }, "ink-2")
                }
                // The controller has ended the session, but the quorum hasn't committed that yet.
                None if let Some((id, _)) = own().find(|(id, it)| !v.is_broker_up(**id) && it.session.is_none()) => {
                    (format!("Fencing broker {id}"), "warn")
                }
                None if own().any(|(id, _)| !v.is_broker_up(*id)) => ("Hasn't noticed yet".into(), "ink-2"),
                None => ("All brokers are up".into(), "ink-2"),
            },
        }
    }

    fn voter(&self, s: &mut Sketch, v: &View, voter: &Voter) {
        let (area, process) = (voter.area, v.process(voter.host));
        let is_up = process == Process::Running;
        let kind = if v.scene.ensemble.is_some() { "zookeeper" } else { "controller" };
        s.actor(v.scene.bar_node(voter.id), area);
        s.name(format!("{kind} {}", voter.id));
        s.shows(&["state"], &format!("{kind} {}", voter.id));
        if !v.cast.voters {
            let (fill, ink) = if !is_up {
                ("bad-soft", "bad")
            } else if voter.leads {
                ("ink", "shelf")
            } else {
                ("tube", "ink-2")
            };
            s.fill(rounded(area, 11.0), fill);
            s.dash(
                rounded(area, 11.0),
                if is_up { "line-2" } else { "bad" },
                1.2,
                [3.0, if is_up { 0.0 } else { 3.0 }],
            );
            return s.label(Text::new(voter.id, Rank::Status).bold(ink), (area.center(), area.middle()), Align::Center);
        }
        if voter.leads && is_up {
            s.stroke(
                Shape::Line(vec![
                    (area.center(), area.bottom()),
                    (
                        area.center().clamp(self.card.x + 20.0, self.card.right().max(self.card.x + 40.0) - 20.0),
                        self.card.y,
                    ),
                ]),
                "ink",
                3.0,
            );
        }
        s.card(area, area.h / 2.0, "shelf", if voter.leads && is_up { "ink" } else { "line-2" });
        if !is_up {
            marks::wreck(s, area, area.h / 2.0, process == Process::Crashed);
        }
        if area.w < NARROW {
            return narrow_voter(s, voter, process);
        }
        let (at, r) = ((area.x + area.h / 2.0, area.middle()), area.h / 2.0 - 8.0);
        let since = v.scene.quorum_of(voter.id).leaderless_since;
        match (since.zip(voter.patience), voter.leads) {
            _ if !is_up => marks::broken(s, at, r),
            (_, true) => marks::badge(s, marks::CHECK, at, r, "ink"),
            (Some((since, until)), _) => {
                let left = v.seconds_to(until) * 1e6 / until.since(since).0.max(1) as f64;
                marks::ring(s, Ring::Late(left), at, r, "");
            }
            (None, _) => marks::ring(s, Ring::Running(1.0), at, r, ""),
        }
        let (x, room) = (area.x + area.h - 5.0, area.w - area.h + 2.0);
        let name = if room > 104.0 { capital(&format!("{kind} {}", voter.id)) } else { voter.id.to_string() };
        s.label(Text::new(name, Rank::Essential).bold("ink"), (x, area.middle() - 8.0), Align::Left);
        let role = Text::new(super::clients::process_words(process).unwrap_or(voter.role), Rank::Status);
        let role = if !is_up {
            role.bold("bad")
        } else if voter.role == "Candidate" {
            role.bold("warn")
        } else {
            role
        };
        s.label(role.within(room), (x, area.middle() + 8.0), Align::Left);
    }
}

/// Writes a voter's ID, and its state if that fits.
fn narrow_voter(s: &mut Sketch, voter: &Voter, process: Process) {
    let state = match process {
        Process::Running => Text::new(voter.role, Rank::Status),
        Process::Paused => Text::new("Paused", Rank::Status).bold("bad"),
        Process::Crashed | Process::Stopped => Text::new("Down", Rank::Status).bold("bad"),
    };
    let (x, mut y) = (voter.area.center(), voter.area.middle());
    if state.width() <= voter.area.w {
        s.label(state, (x, y + 8.0), Align::Center);
        y -= 8.0;
    }
    s.label(Text::new(voter.id, Rank::Essential).bold("ink"), (x, y), Align::Center);
}

/// A broker's session, as the active controller or ZooKeeper sees it.
fn session(v: &View, id: i32) -> Ring {
    let broker = &v.scene.brokers[&id];
    match broker.session {
        _ if broker.fenced => Ring::Expired,
        Some(session) => timer(v, session, broker.heartbeat.0 as f64),
        None => Ring::Empty,
    }
}

fn voters(v: &View, side: usize) -> Vec<Voter> {
    let scene = v.scene;
    let voter = |id, host, role, leads, patience| Voter { id, host, area: Rect::default(), role, leads, patience };
    if let Some(ensemble) = &scene.ensemble {
        let server = |(id, server): (&i32, &crate::scene::ZooKeeperView)| {
            let role = match server.role {
                ZooKeeperRole::Looking => "Looking",
                ZooKeeperRole::Follower => "Follower",
                ZooKeeperRole::Leader | ZooKeeperRole::Standalone => "Leader",
            };
            voter(*id, server.host, role, ensemble.leader == Some(*id), None)
        };
        return ensemble.servers.iter().map(server).collect();
    }
    let controller = |(id, controller): (&i32, &crate::scene::ControllerView)| {
        let role = match controller.role {
            RaftRole::Leader => "Active",
            RaftRole::Follower => "Follower",
            RaftRole::Prospective | RaftRole::Candidate => "Candidate",
            RaftRole::Unattached | RaftRole::Resigned => "Waiting",
        };
        let leads = scene.quorum_of(*id).active == Some(*id) && v.process(controller.host).is_up();
        voter(*id, controller.host, role, leads, controller.patience)
    };
    scene.controllers.iter().filter(|(id, _)| scene.side_of_node(**id) == side).map(controller).collect()
}

/// The selection of a voter, for the arrow keys.
pub(super) fn selections(v: &View, dome: &Dome) -> Vec<Selection> {
    dome.voters.iter().map(|voter| v.scene.bar_node(voter.id)).collect()
}
