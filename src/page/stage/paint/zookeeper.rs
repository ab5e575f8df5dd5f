//! ZooKeeper on the stage: the ensemble's bar with the ephemeral znodes, and the race for `/controller`.

use super::brush::{Anchor, Brush, LABEL, NUMBER, SMALL, SMALL_BOLD};
use super::marks::numeral;
use terrarium_model::scene::{
    BROKERS_ZNODE, CONTROLLER_ZNODE, EnsembleView, Process, Scene, ZooKeeperRole, ZooKeeperView, is_recent,
};
use terrarium_model::stage::{Layout, QuorumBox, Rect, Shelf, process_word};

/// The width of a broker's chip, and from one chip to the next.
const CHIP: f64 = 14.0;

const PITCH: f64 = 17.0;

/// From this width on the ephemeral znodes share a line, and leave the other to the last write.
const ONE_LINE: f64 = 230.0;

/// Draws the ensemble's bar.
pub(crate) fn ensemble(b: &Brush, scene: &Scene, ensemble: &EnsembleView, bar: &QuorumBox, narrow: bool) {
    let (p, r) = (b.palette, bar.card);
    let is_lost = scene.lacks_majority();
    b.card(r, 6.0, if is_lost { &p.bad_soft } else { &p.shelf }, if is_lost { &p.bad } else { &p.line2 }, 1.0);
    if narrow {
        b.left("ZooKeeper", r.x + 7.0, r.middle() + 4.0, SMALL_BOLD, if is_lost { &p.bad } else { &p.ink });
    } else {
        b.left("ZooKeeper", r.x + 12.0, r.y + 18.0, LABEL, &p.ink);
        b.term("ZooKeeper", r.x + 12.0, r.y + 18.0, b.width("ZooKeeper", LABEL));
        let (text, kind, color) = match (ensemble.servers.len(), ensemble.leader) {
            (1, _) if is_lost => ("away".into(), SMALL_BOLD, &p.bad),
            (1, _) => ("one server".into(), SMALL, &p.ink3),
            _ if is_lost => ("no majority".into(), SMALL_BOLD, &p.bad),
            (_, None) => ("no leader".into(), SMALL_BOLD, &p.warn),
            (all, Some(_)) => (format!("{} of {all} up", scene.zookeepers_together()), SMALL, &p.ink3),
        };
        b.left(&text, r.x + 12.0, r.y + 33.0, kind, color);
    }
    for (id, node) in &bar.nodes {
        if let Some(view) = ensemble.servers.get(id) {
            server(b, (*id, view), scene.zookeeper_process(*id), *node);
        }
    }
    if let Some(words) = bar.words {
        b.pen(&p.line2, 1.0);
        b.line(&[(words.x, words.y + 10.0), (words.x, words.bottom() - 10.0)]);
        ephemerals(b, scene, ensemble, words);
        if words.w >= ONE_LINE {
            last_write(b, ensemble, words);
        }
    }
}

fn server(b: &Brush, (id, view): (i32, &ZooKeeperView), process: Process, r: Rect) {
    let p = b.palette;
    let leads = matches!(view.role, ZooKeeperRole::Leader | ZooKeeperRole::Standalone);
    let color = super::hosts::node_card(b, r, process, leads, view.role == ZooKeeperRole::Looking);
    let word = process_word(process).unwrap_or(view.role.word());
    let x = r.x + if r.w < 60.0 { 8.0 } else { 11.0 };
    let first = if r.h < 24.0 { r.middle() + 4.0 } else { r.y + 12.0 };
    b.left(&id.to_string(), x, first, SMALL_BOLD, &p.ink);
    let is_plain = process == Process::Running && view.role == ZooKeeperRole::Follower;
    let (kind, color) = if is_plain { (SMALL, p.ink3.as_str()) } else { (SMALL_BOLD, color) };
    match (r.h < 24.0, x + 12.0 + b.width(word, kind) < r.right() - 2.0) {
        (true, false) => {}
        (true, true) => b.left(word, x + 12.0, first, kind, color),
        (false, false) => b.left(&b.fitted(word, kind, r.right() - x - 1.0), x, r.y + 24.0, kind, color),
        (false, true) => {
            b.left(word, x + 12.0, first, kind, color);
            // Where the whole zxid has no room, its counter tells the servers apart.
            let whole = format!("{:#x}", view.zxid);
            let zxid =
                if x + b.width(&whole, NUMBER) < r.right() { whole } else { format!("…{:04x}", view.zxid & 0xffff) };
            b.left(&zxid, x, r.y + 24.5, NUMBER, &p.ink3);
        }
    }
}

/// The ephemeral znodes, each as the chip of the broker that owns it.
fn ephemerals(b: &Brush, scene: &Scene, ensemble: &EnsembleView, r: Rect) {
    let (p, mut y) = (b.palette, r.y + 18.0);
    let registered: Vec<i32> = scene.brokers.iter().filter(|(_, view)| !view.fenced).map(|(id, _)| *id).collect();
    let mut x = r.x + 11.0;
    for (path, owners) in [(CONTROLLER_ZNODE, ensemble.controller.as_slice()), (BROKERS_ZNODE, &registered[..])] {
        if r.w < ONE_LINE && path == BROKERS_ZNODE {
            (x, y) = (r.x + 11.0, r.y + 35.0);
        }
        let width = b.width(path, SMALL);
        b.left(path, x, y, SMALL, &p.ink3);
        b.term("znode", x, y, width);
        x += width + 5.0;
        if owners.is_empty() || x + owners.len() as f64 * PITCH > r.right() + 8.0 || owners.iter().any(|id| *id > 99) {
            let text = match owners {
                [] => "–".to_owned(),
                [one] => one.to_string(),
                all => format!("×{}", all.len()),
            };
            b.left(&text, x, y, SMALL_BOLD, if owners.is_empty() { &p.bad } else { &p.ink });
            x += b.width(&text, SMALL_BOLD).max(PITCH) + 8.0;
            continue;
        }
        for id in owners {
            chip(b, scene, *id, Rect::new(x, y - 11.0, CHIP, CHIP));
            x += PITCH;
        }
        x += 8.0;
    }
}

/// A znode whose owner is silent is dashed: only its session keeps it.
fn chip(b: &Brush, scene: &Scene, broker: i32, r: Rect) {
    if scene.broker_process(broker) == Process::Running {
        return numeral(b, broker, r);
    }
    b.dashed_card(r, 2.0, &b.palette.warn_soft, &b.palette.warn, &[2.0, 1.5]);
    b.text(&broker.to_string(), r.center(), r.middle() + 3.8, SMALL_BOLD, &b.palette.warn, Anchor::Middle);
}

fn last_write(b: &Brush, ensemble: &EnsembleView, r: Rect) {
    let Some((change, path)) = ensemble.writes.last().and_then(|write| write.changes.last()) else { return };
    let (p, x, y) = (b.palette, r.x + 11.0, r.y + 34.0);
    b.left(change.word(), x, y, SMALL, &p.ink3);
    let x = x + b.width(change.word(), SMALL) + 5.0;
    // The end of a long path says most.
    let ends =
        path.match_indices('/').map(|(at, _)| if at == 0 { path.to_string() } else { format!("…{}", &path[at..]) });
    let text = ends.into_iter().find(|text| x + b.width(text, SMALL_BOLD) < r.right() + 4.0);
    b.left(&text.unwrap_or_else(|| b.fitted(path, SMALL_BOLD, r.right() - x)), x, y, SMALL_BOLD, &p.ink);
}

/// Draws which broker is the controller, and for a moment after a race who lost it.
pub(crate) fn controller(b: &Brush, scene: &Scene, layout: &Layout, now: f64) {
    let Some(ensemble) = &scene.ensemble else { return };
    let (p, race) = (b.palette, ensemble.race.as_ref().filter(|race| is_recent(race.at, now)));
    for shelf in &layout.shelves {
        let (text, fill, ink) = match (scene.is_controller(shelf.broker), race) {
            (true, _) if scene.broker_process(shelf.broker) != Process::Running => {
                ("controller", &p.warn_soft, &p.warn)
            }
            (true, Some(_)) => ("controller", &p.gold, &p.gold_ink),
            (true, None) => ("controller", &p.ink, &p.panel),
            (false, Some(race)) if race.refused.contains(&shelf.broker) => ("too late", &p.bad_soft, &p.bad),
            _ => continue,
        };
        let r = badge(shelf, layout.narrow);
        b.card(r, 3.0, fill, if *ink == p.panel { fill } else { ink }, 1.0);
        b.text(text, r.center(), r.middle() + 3.8, SMALL_BOLD, ink, Anchor::Middle);
    }
}

/// A badge sits on the upper edge of a broker's card, where it covers nothing.
fn badge(shelf: &Shelf, narrow: bool) -> Rect {
    let x = if narrow { shelf.card.right() - 82.0 } else { shelf.card.x + 12.0 };
    Rect::new(x, shelf.card.y - if shelf.folded { 9.0 } else { 8.0 }, 72.0, if shelf.folded { 12.0 } else { 14.0 })
}
