//! The top of the cluster box: the controller or ZooKeeper, with a session timer for each broker, and the quorum's
//! voters.

use super::coordinators::session_ring;
use super::layout::ClusterBox;
use super::marks::{self, Ring};
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, rounded};
use super::view::View;
use crate::base::SimTime;
use crate::scene::{Process, RaftRole, ZooKeeperRole, is_recent};
use crate::stage::{Rect, Selection, quorum_node_selection};
use crate::text::{capitalize, format_ids};

/// A voter's card that is narrower than this has no room for its icon.
const MIN_WIDTH_FOR_ICON: f64 = 92.0;

/// The role of a controller that is running for election.
const CANDIDATE: &str = "Candidate";

/// A controller or a ZooKeeper server.
pub(super) struct Voter {
    pub(super) id: i32,
    pub(super) host: u32,
    pub(super) area: Rect,
    role: &'static str,
    is_leader: bool,
    /// When it will start an election.
    election_deadline: Option<SimTime>,
}

pub(super) struct QuorumPanel {
    pub(super) card: Rect,
    /// The brokers that have a ring, and where.
    pub(super) rings: Vec<(i32, Point)>,
    pub(super) radius: f64,
    pub(super) voters: Vec<Voter>,
    side: usize,
}

impl QuorumPanel {
    pub(super) fn new(view: &View, cluster_box: &ClusterBox) -> Option<Self> {
        if !view.cast.controller || view.cast.from_outside {
            return None;
        }
        let (top_area, mut voters) = (cluster_box.top_area, voters(view, cluster_box.side));
        let height = if view.is_phone || cluster_box.area.h < 480.0 { 40.0 } else { 56.0 };
        let has_chips = !view.cast.voters && voters.len() > 1 && view.is_expert() && !view.is_phone;
        let chips = if has_chips { voters.len().min(5) as f64 * 42.0 } else { 0.0 };
        let radius = height / 2.0 - if height > 50.0 { 9.0 } else { 7.0 };
        let pitch = 2.0 * radius + if height > 50.0 { 13.0 } else { 8.0 };
        let max_width = if top_area.w < 500.0 { top_area.w - 8.0 } else { top_area.w - 50.0 };
        let text_width: f64 = if view.is_phone {
            190.0
        } else if view.has_numbers() {
            290.0
        } else {
            236.0
        };
        let room = ((max_width - chips - text_width.min(170.0) - 20.0) / pitch).clamp(0.0, 12.0) as usize;
        // If some brokers get no ring, the ones in trouble come first.
        let mut ringed = cluster_box.brokers.clone();
        if ringed.len() > room {
            ringed.retain(|id| !matches!(broker_session_ring(view, *id), Ring::Running(_)));
            ringed.truncate(room);
        }
        let width = (ringed.len() as f64 * pitch + text_width + chips + 30.0).min(max_width);
        let card =
            Rect::new(top_area.center() - width / 2.0, top_area.bottom() - height - height * 0.17, width, height);
        let ring = |(n, id): (usize, i32)| (id, (card.x + height / 2.0 + 3.0 + n as f64 * pitch, card.middle()));
        let (count, voter_width) = (voters.len() as f64, (top_area.w / voters.len().max(1) as f64).min(210.0));
        for (n, voter) in voters.iter_mut().enumerate() {
            let n = n as f64;
            voter.area = if view.cast.voters {
                let (x, height) = (top_area.center() + (n - count / 2.0) * voter_width, (height - 6.0).max(36.0));
                Rect::new(x + 3.0, card.y - if view.is_dense { 7.0 } else { 16.0 } - height, voter_width - 6.0, height)
            } else if has_chips && n < 5.0 {
                Rect::new(card.right() - chips - 10.0 + n * 42.0, card.middle() - 11.0, 38.0, 22.0)
            } else {
                Rect::default()
            };
        }
        Some(Self {
            card,
            rings: ringed.into_iter().enumerate().map(ring).collect(),
            radius,
            voters,
            side: cluster_box.side,
        })
    }

    /// Draws the controller's card, with the quorum's voters.
    pub(super) fn draw_controller_quorum(&self, sketch: &mut Sketch, view: &View) {
        let (card, scene) = (self.card, view.scene);
        let leader = self.voters.iter().find(|voter| voter.is_leader);
        let is_up = self.voters.iter().any(|voter| view.process(voter.host) == Process::Running);
        if let Some((at, _)) = self.latest_election(view) {
            marks::draw_glow(sketch, card, card.h / 2.0, view.glow(at));
        }
        sketch.card(card, card.h / 2.0, "shelf", "line-2");
        if !is_up {
            marks::draw_down_overlay(sketch, card, card.h / 2.0, true);
        }
        if let Some(voter) = leader.or(self.voters.first()) {
            sketch.add_actor(quorum_node_selection(scene, voter.id), card);
        }
        for (id, at) in &self.rings {
            marks::draw_ring(sketch, broker_session_ring(view, *id), *at, self.radius, &id.to_string());
            if let Some(session) = scene.brokers[id].session {
                marks::draw_ripple(sketch, *at, self.radius, view.age(session.since) / 0.4, "beat");
            }
        }
        let x = self.rings.last().map_or(card.x + card.h * 0.45, |(_, (x, _))| x + self.radius + card.h * 0.28);
        let chips = self.voters.iter().filter(|voter| voter.area.y > card.y).map(|voter| voter.area.x - 4.0);
        let room = chips.fold(card.right() - 10.0, f64::min) - x;
        let (name, term) =
            if scene.ensemble.is_some() { ("ZooKeeper", "ZooKeeper") } else { ("Controller", "controller") };
        let has_standbys = scene.ensemble.is_none() && scene.controllers.len() > 1;
        let title = match leader.filter(|_| view.has_numbers() && scene.ensemble.is_none()) {
            Some(voter) if view.is_phone => format!("Controller {}", voter.id),
            Some(voter) => format!("Controller {} · epoch {}", voter.id, scene.quorum_of(voter.id).epoch),
            // Explanations name the active controller.
            None if let Some(voter) = leader.filter(|_| has_standbys && !view.is_guided()) => {
                format!("Controller {}", voter.id)
            }
            None => name.to_owned(),
        };
        let title = Text::new(title, Rank::Essential).with_fallback(name).bold("ink").size(if card.h > 50.0 {
            16.0
        } else {
            14.0
        });
        sketch.label(title.term(term).fit_width(room), (x, card.middle() - card.h * 0.19), Align::Left);
        let (status, color) = self.status(view, leader.is_some(), room);
        let status = Text::new(status, Rank::Status);
        let status = if color == "ink-2" { status } else { status.bold(color) };
        sketch.label(status.fit_width(room), (x, card.middle() + card.h * 0.2), Align::Left);
        for voter in self.voters.iter().filter(|voter| voter.area.w > 0.0) {
            self.draw_voter(sketch, view, voter);
        }
        sketch.add_name(name.to_lowercase());
        sketch.add_readable(&["controller", "zookeeper-leader"], &"");
        sketch.add_readable(&["znode"], &crate::scene::CONTROLLER_ZNODE);
    }

    /// The latest election of a partition on the stage, and who won it.
    fn latest_election(&self, view: &View) -> Option<(SimTime, i32)> {
        let partitions =
            view.partitions.iter().take(64).filter(|it| view.scene.side_of_name(&it.tp.topic) == self.side);
        let views =
            partitions.filter_map(|it| view.scene.partitions.get(it.tp)).filter(|_| view.scene.ensemble.is_none());
        views.filter_map(|it| Some((it.election.filter(|e| e.from != it.leader)?.at, it.leader?))).max()
    }

    fn status(&self, view: &View, has_leader: bool, room: f64) -> (String, Color) {
        let scene = view.scene;
        let (voter_count, majority) = (self.voters.len(), self.voters.len() / 2 + 1);
        let up = self.voters.iter().filter(|voter| view.process(voter.host) == Process::Running).count();
        if up < majority {
            return (
                if voter_count == 1 { "Down".into() } else { format!("No majority: {up} of {voter_count} up") },
                "bad",
            );
        }
        if !has_leader {
            let is_candidate = |role| matches!(role, RaftRole::Prospective | RaftRole::Candidate);
            if scene.ensemble.is_none() && !scene.controllers.values().any(|it| is_candidate(it.role)) {
                return ("No active controller".into(), "warn");
            }
            return (format!("Election: needs {majority} of {voter_count}"), "warn");
        }
        let brokers = || scene.brokers.iter().filter(|(id, _)| scene.side_of_node(**id) == self.side);
        let late = brokers().filter(|(id, _)| matches!(broker_session_ring(view, **id), Ring::Late(_)));
        if let Some((until, id)) = late.filter_map(|(id, broker)| Some((broker.session?.until, *id))).min() {
            // Sessions are checked periodically, so one can outlast its deadline.
            return match view.seconds_to(until) {
                0.0 => (format!("Broker {id} is overdue"), "warn"),
                seconds => (format!("Broker {id} times out in {:.1} s", seconds.max(0.1)), "warn"),
            };
        }
        if let Some(ensemble) = &scene.ensemble {
            return match ensemble.controller {
                None => ("/controller is gone".into(), "warn"),
                Some(id) => {
                    let is_new = ensemble.race.as_ref().is_some_and(|race| is_recent(race.at, view.now));
                    (format!("/controller: broker {id}"), if is_new { "ink" } else { "ink-2" })
                }
            };
        }
        let fenced: Vec<i32> = brokers().filter(|(_, broker)| broker.fenced).map(|(id, _)| *id).collect();
        match (self.latest_election(view).filter(|(at, _)| view.now < at.0 as f64 + 2e6), &fenced[..]) {
            (Some((_, winner)), _) if view.is_single_partition => (format!("Elected broker {winner}"), "ink"),
            (Some(_), _) => ("Elected new leaders".into(), "ink"),
            (None, [id]) if view.broker_host(*id).is_some_and(|host| view.process(host) == Process::Stopped) => {
                (format!("Broker {id} has shut down"), "ink-2")
            }
            (None, [id]) => (format!("Broker {id} is fenced"), "bad"),
            (None, [_, _]) if !view.is_phone => (format!("Brokers {} are fenced", format_ids(&fenced)), "bad"),
            (None, [_, ..]) => (format!("{} brokers are fenced", fenced.len()), "bad"),
            (None, []) => match scene.quorum.record.as_ref().filter(|_| view.is_expert() && self.side == 0) {
                Some(record) => {
                    let full = format!("Offset {}: {}", record.offset, record.words);
                    let fits = Text::new(&full, Rank::Status).width() <= room;
                    (if fits { full } else { format!("Metadata offset {}", record.offset) }, "ink-2")
                }
                // The controller has ended the session, but the quorum hasn't committed that yet.
                None if let Some((id, _)) =
                    brokers().find(|(id, it)| !view.is_broker_up(**id) && it.session.is_none()) =>
                {
                    (format!("Fencing broker {id}"), "warn")
                }
                None if brokers().any(|(id, _)| !view.is_broker_up(*id)) => ("Hasn't noticed yet".into(), "ink-2"),
                None => ("All brokers are up".into(), "ink-2"),
            },
        }
    }

    fn draw_voter(&self, sketch: &mut Sketch, view: &View, voter: &Voter) {
        let (area, process) = (voter.area, view.process(voter.host));
        let is_up = process == Process::Running;
        let kind = if view.scene.ensemble.is_some() { "zookeeper" } else { "controller" };
        sketch.add_actor(quorum_node_selection(view.scene, voter.id), area);
        sketch.add_name(format!("{kind} {}", voter.id));
        sketch.add_readable(&["state"], &format!("{kind} {}", voter.id));
        if !view.cast.voters {
            let (fill, ink) = if !is_up {
                ("bad-soft", "bad")
            } else if voter.is_leader {
                ("ink", "shelf")
            } else {
                ("tube", "ink-2")
            };
            sketch.fill(rounded(area, 11.0), fill);
            sketch.dash(
                rounded(area, 11.0),
                if is_up { "line-2" } else { "bad" },
                1.2,
                [3.0, if is_up { 0.0 } else { 3.0 }],
            );
            return sketch.label(
                Text::new(voter.id, Rank::Status).bold(ink),
                (area.center(), area.middle()),
                Align::Center,
            );
        }
        if voter.is_leader && is_up {
            sketch.stroke(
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
        sketch.card(area, area.h / 2.0, "shelf", if voter.is_leader && is_up { "ink" } else { "line-2" });
        if !is_up {
            marks::draw_down_overlay(sketch, area, area.h / 2.0, process == Process::Crashed);
        }
        if area.w < MIN_WIDTH_FOR_ICON {
            return draw_narrow_voter(sketch, voter, process);
        }
        let (at, r) = ((area.x + area.h / 2.0, area.middle()), area.h / 2.0 - 8.0);
        let since = view.scene.quorum_of(voter.id).leaderless_since;
        match (since.zip(voter.election_deadline), voter.is_leader) {
            _ if !is_up => marks::draw_broken_badge(sketch, at, r),
            (_, true) => marks::draw_badge(sketch, marks::CHECK, at, r, "ink"),
            (Some((since, until)), _) => {
                let left = view.seconds_to(until) * 1e6 / until.since(since).0.max(1) as f64;
                marks::draw_ring(sketch, Ring::Late(left), at, r, "");
            }
            (None, _) => marks::draw_ring(sketch, Ring::Running(1.0), at, r, ""),
        }
        let (x, room) = (area.x + area.h - 5.0, area.w - area.h + 2.0);
        let name = if room > 104.0 { capitalize(&format!("{kind} {}", voter.id)) } else { voter.id.to_string() };
        sketch.label(Text::new(name, Rank::Essential).bold("ink"), (x, area.middle() - 8.0), Align::Left);
        let role = Text::new(super::clients::process_state_text(process).unwrap_or(voter.role), Rank::Status);
        let role = if !is_up {
            role.bold("bad")
        } else if voter.role == CANDIDATE {
            role.bold("warn")
        } else {
            role
        };
        sketch.label(role.fit_width(room), (x, area.middle() + 8.0), Align::Left);
    }
}

/// Writes a voter's ID, and its state if that fits.
fn draw_narrow_voter(sketch: &mut Sketch, voter: &Voter, process: Process) {
    let state = match process {
        Process::Running => Text::new(voter.role, Rank::Status),
        Process::Paused => Text::new("Paused", Rank::Status).bold("bad"),
        Process::Crashed | Process::Stopped => Text::new("Down", Rank::Status).bold("bad"),
    };
    let (x, mut y) = (voter.area.center(), voter.area.middle());
    if state.width() <= voter.area.w {
        sketch.label(state, (x, y + 8.0), Align::Center);
        y -= 8.0;
    }
    sketch.label(Text::new(voter.id, Rank::Essential).bold("ink"), (x, y), Align::Center);
}

/// A broker's session, as the active controller or ZooKeeper sees it.
fn broker_session_ring(view: &View, id: i32) -> Ring {
    let broker = &view.scene.brokers[&id];
    match broker.session {
        _ if broker.fenced => Ring::Expired,
        Some(session) => session_ring(view, session, broker.heartbeat.0 as f64),
        None => Ring::Empty,
    }
}

fn voters(view: &View, side: usize) -> Vec<Voter> {
    let scene = view.scene;
    let voter = |id, host, role, is_leader, election_deadline| Voter {
        id,
        host,
        area: Rect::default(),
        role,
        is_leader,
        election_deadline,
    };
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
            RaftRole::Prospective | RaftRole::Candidate => CANDIDATE,
            RaftRole::Unattached | RaftRole::Resigned => "Waiting",
        };
        let is_leader = scene.quorum_of(*id).active == Some(*id) && view.process(controller.host).is_up();
        voter(*id, controller.host, role, is_leader, controller.patience)
    };
    scene.controllers.iter().filter(|(id, _)| scene.side_of_node(**id) == side).map(controller).collect()
}

/// The selection of a voter, for the arrow keys.
pub(super) fn voter_selections(view: &View, quorum_panel: &QuorumPanel) -> Vec<Selection> {
    quorum_panel.voters.iter().map(|voter| quorum_node_selection(view.scene, voter.id)).collect()
}
