//! The processes of applications, each with a row for every task that it holds.

use super::brush::{Anchor, Brush, NAME, NUMBER, SMALL, SMALL_BOLD};
use crate::base::reports::{ProcessReport, TaskHealth, TaskReport};
use terrarium_model::scene::Scene;
use terrarium_model::stage::{ClientBox, GroupBox, Rect};

/// Draws what is inside a process's card.
pub(super) fn process(b: &Brush, c: &ClientBox, report: &ProcessReport) {
    let (p, r) = (b.palette, c.card);
    let (font, y) = if r.h < 30.0 { (SMALL, r.y + 12.5) } else { (NAME, r.y + 16.0) };
    let name = b.fitted(&c.name, font, r.w * 0.55);
    b.left(&name, r.x + 9.0, y, font, &p.ink);
    let state = b.fitted(&report.state, SMALL, r.w - b.width(&name, font) - 24.0);
    b.text(&state, r.right() - 8.0, y, SMALL, color(b, report.health, &p.ink2), Anchor::Right);
    let room = ((r.h - ClientBox::TASKS_TOP) / ClientBox::TASK_ROW).max(0.0) as usize;
    let row = |n: usize| {
        Rect::new(
            r.x + 9.0,
            r.y + ClientBox::TASKS_TOP + n as f64 * ClientBox::TASK_ROW,
            r.w - 17.0,
            ClientBox::TASK_ROW,
        )
    };
    if room == 0 {
        return;
    }
    if report.tasks.is_empty() {
        return b.left("no tasks", r.x + 9.0, row(0).y + 11.0, SMALL, &p.ink3);
    }
    let shown = if report.tasks.len() > room { room - 1 } else { room };
    for (n, it) in report.tasks.iter().take(shown).enumerate() {
        task(b, it, row(n));
    }
    if let Some(rest) = report.tasks.get(shown..).filter(|rest| !rest.is_empty()) {
        let failed = rest.iter().filter(|it| it.health == TaskHealth::Failed).count();
        let count = format!("{} {}", rest.len(), if shown == 0 { "tasks" } else { "more" });
        let (text, ink) = if failed > 0 { (format!("{count}, {failed} failed"), &p.bad) } else { (count, &p.ink2) };
        b.left(&text, r.x + 9.0, row(shown).y + 11.0, SMALL, ink);
    }
}

fn color<'b>(b: &Brush<'b>, health: TaskHealth, working: &'b str) -> &'b str {
    match health {
        TaskHealth::Working => working,
        TaskHealth::Idle => &b.palette.ink3,
        TaskHealth::Waiting => &b.palette.group,
        TaskHealth::Failed => &b.palette.bad,
    }
}

/// A mark for its health, which differs in shape as well as in colour, then its label and a few words.
fn task(b: &Brush, task: &TaskReport, r: Rect) {
    let p = b.palette;
    let (x, y, mark) = (r.x + 3.0, r.y + 7.0, color(b, task.health, &p.ok));
    b.pen(mark, 1.4);
    match task.health {
        TaskHealth::Working => b.disc(x, y, 3.2, mark),
        TaskHealth::Idle | TaskHealth::Waiting => b.circle(x, y, 2.8),
        TaskHealth::Failed => {
            b.line(&[(x - 3.0, y - 3.0), (x + 3.0, y + 3.0)]);
            b.line(&[(x - 3.0, y + 3.0), (x + 3.0, y - 3.0)]);
        }
    }
    let font = if task.health == TaskHealth::Failed { SMALL_BOLD } else { SMALL };
    let words = match task.detail.split(" · ").next() {
        Some(first) if task.health == TaskHealth::Working && !first.is_empty() => first,
        _ => &task.state,
    };
    let label = b.fitted(&task.label, SMALL, (r.w - 16.0 - b.width(words, font)).max(r.w * 0.45));
    b.left(&label, r.x + 11.0, r.y + 11.0, SMALL, &p.ink);
    let words = b.fitted(words, font, r.w - 16.0 - b.width(&label, SMALL));
    b.text(&words, r.right(), r.y + 11.0, font, color(b, task.health, &p.ink2), Anchor::Right);
}

/// The head of an application's bracket: its name and kind, and the generation of its group if it has one.
pub(super) fn head(b: &Brush, scene: &Scene, bracket: &GroupBox, kind: &str, narrow: bool) {
    let (p, h) = (b.palette, bracket.head);
    let group = scene.groups.get(&bracket.id);
    let generation = group.filter(|it| it.generation >= 0).map(|it| format!("gen {}", it.generation));
    let generation = generation.unwrap_or_default();
    b.text(&generation, h.right() - 2.0, h.y + 13.5, NUMBER, &p.ink2, Anchor::Right);
    let room = if narrow { h.w * 0.45 } else { h.w - b.width(&generation, NUMBER) - 14.0 };
    let name = b.fitted(&bracket.id, NAME, room);
    b.left(&name, h.x + 6.0, h.y + 13.5, NAME, &p.ink);
    let (x, y) = if narrow { (h.x + 15.0 + b.width(&name, NAME), h.y + 13.5) } else { (h.x + 6.0, h.y + 28.5) };
    match group.is_some_and(|it| it.state.rebalances()) {
        true => b.left("rebalancing", x, y, SMALL_BOLD, &p.group),
        false => b.left(kind, x, y, SMALL, &p.ink3),
    }
}
