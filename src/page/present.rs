//! Present mode: the story in large letters, and of the cluster only what it is about. It is drawn for 1280 × 720 and grows
//! with the screen; nothing that is read there is smaller than 18 pixels.

pub(crate) mod notes;
pub(crate) mod speaker;

use crate::app::{App, Msg};
use crate::browser::icons::icon;
use crate::course::lesson;
use crate::desk::Phase;
use crate::stage::caption::{ring, sentence, weight};
use crate::stage::choice::Choose;
use crate::terms::figure::{px, shape, text};
use terrarium_model::lesson::Step;
use terrarium_model::playback::Player;
use terrarium_model::presentation::{Hall, HallClient, HallLane, HallRow, HallTape, Subject};
use terrarium_model::scene::{Cell, Token, Tone};
use terrarium_model::timeline::MarkKind;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

/// The height of the picture, and the most that a row has of it.
const HEIGHT: f64 = 412.0;

const PITCH: f64 = 136.0;

/// Between two rows.
const GAP: f64 = 12.0;

/// A record's cell.
const CELL: f64 = 54.0;

/// What stands before the records: who leads, in which epoch.
const TAB: f64 = 60.0;

/// The largest type of a caption, and how many letters of it fill a line.
const CAPTION: f64 = 60.0;

const LINE: f64 = 37.0;

/// The presentation: of a lesson until there is something to do in it, else of the story.
pub(super) fn hall(app: &App, ctx: &Context<App>) -> Html {
    let is_lesson = app.desk.is_for_lessons() && app.learner.step != Step::Task;
    html! {
        <main class="hall">
            if app.desk.phase() != Phase::Open { { app.news(ctx) } }
            { if is_lesson { lesson::hall(app, ctx) } else { told(app, ctx) } }
            { speaker::button(app) }
            if app.blank { <div class="blank" role="img" aria-label="Blank"></div> }
        </main>
    }
}

/// The story and its picture.
fn told(app: &App, ctx: &Context<App>) -> Html {
    let subject = app.speech.subject().cloned().or_else(|| app.partition().map(Subject::Partition));
    let picture = |player: &Player| {
        let subject = subject.as_ref()?;
        let (scene, now) = (player.scene(), player.now());
        let hall = Hall::new(subject, scene, player.waits(), player.flights(), now);
        Some((hall, HallLane::new(subject, scene, player.chronicle(), now), now))
    };
    let picture = app.desk.with(picture).flatten();
    html! {
        <>
            { caption(app) }
            if let Some((hall, lane, now)) = &picture {
                { stage(ctx, hall, *now) }
                { foot(app, lane, *now) }
            }
        </>
    }
}

fn caption(app: &App) -> Html {
    let story = app.speech.caption();
    let letters = story.headline.chars().filter(|c| !matches!(c, '*' | '`')).count();
    let size = format!("--size: {:.0}", CAPTION * (LINE / letters.max(1) as f64).min(1.0));
    html! {
        <header class={classes!("caption", weight(story))}>
            <h1 style={size}>{ sentence(&story.headline) }</h1>
            <p>{ sentence(&story.detail) }</p>
        </header>
    }
}

/// Where a row's parts are.
#[derive(Clone, Copy)]
struct Place {
    x: f64,
    y: f64,
    w: f64,
    h: f64,
    /// Where its records begin.
    track: f64,
}

impl Place {
    fn middle(self) -> f64 {
        self.y + self.h / 2.0
    }

    fn right(self) -> f64 {
        self.x + self.w
    }

    /// Top and height of its tape.
    fn tape(self) -> (f64, f64) {
        let high = (self.h - 14.0).min(66.0);
        (self.y + (self.h - high) * 0.76, high)
    }
}

/// The rows of `count` things, as high as there is room for.
fn rows(count: usize, x: f64, w: f64, track: f64) -> Vec<Place> {
    let pitch = (HEIGHT / count.max(1) as f64).min(PITCH);
    (0..count).map(|n| Place { x, y: 4.0 + n as f64 * pitch, w, h: pitch - GAP, track }).collect()
}

/// The picture.
pub(super) fn stage(ctx: &Context<App>, hall: &Hall, now: f64) -> Html {
    let is_group = hall.rows.iter().all(|row| row.broker.is_none());
    let places =
        if is_group { rows(hall.rows.len(), 40.0, 840.0, 380.0) } else { rows(hall.rows.len(), 226.0, 820.0, 472.0) };
    let clients = match is_group {
        true => members(ctx, hall, &places, now),
        false => hall.clients.iter().map(|client| producer(ctx, client, &places)).collect(),
    };
    html! {
        <svg class="picture-of-hall drawn" viewBox={format!("0 0 1280 {HEIGHT}")} role="group" aria-label={hall.said()}>
            <defs>
                <pattern id="hall-dead" width="7" height="7" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><path class="hatch" d="M0 0v7" /></pattern>
                <pattern id="hall-out" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(-45)"><path class="hatch bad" d="M0 0v5" /></pattern>
            </defs>
            { for hall.rows.iter().zip(&places).map(|(it, place)| row(ctx, it, *place, hall.cells, now)) }
            { clients }
            if hall.more > 0 { { text(1240.0, HEIGHT - 2.0, "end", format!("and {} more", hall.more)) } }
        </svg>
    }
}

fn tone(tone: Tone) -> &'static str {
    match tone {
        Tone::Quiet => "quiet",
        Tone::Plain => "plain",
        Tone::Warn => "warn",
        Tone::Bad => "bad",
    }
}

/// A name that has room for so many letters.
fn fitted(name: &str, letters: usize) -> String {
    if name.chars().count() <= letters {
        name.to_owned()
    } else {
        name.chars().take(letters - 1).chain(['…']).collect()
    }
}

/// Opens the menu of a thing where it is pressed, or beside it for the keyboard.
fn menu(ctx: &Context<App>, of: &terrarium_model::stage::Selection) -> (Callback<MouseEvent>, Callback<KeyboardEvent>) {
    let (pressed, entered) = (of.clone(), of.clone());
    let press = ctx.link().callback(move |event: MouseEvent| {
        Choose::MenuOf(pressed.clone(), f64::from(event.client_x()), f64::from(event.client_y()))
    });
    let enter = ctx.link().batch_callback(move |event: KeyboardEvent| {
        let place = event.target()?.dyn_into::<Element>().ok()?.get_bounding_client_rect();
        let open = Choose::MenuOf(entered.clone(), place.left() + 40.0, place.top() + 40.0);
        (event.key() == "Enter").then(|| Msg::from(open))
    });
    (press, enter)
}

fn row(ctx: &Context<App>, row: &HallRow, place: Place, cells: i64, now: f64) -> Html {
    let Place { x, y, w, h, .. } = place;
    let is_down = row.tone == Tone::Bad;
    let is_elected = row.tape.as_ref().is_some_and(|tape| tape.elected);
    let (onclick, onkeydown) = menu(ctx, &row.of);
    let low = h < 100.0;
    let mark = row.broker.map(|id| {
        let class = format!("bar b{}", (id - 1).rem_euclid(5) + 1);
        html! { <rect {class} x={px(x + 1.0)} y={px(y + 11.4)} width="9.5" height={px(h - 22.8)} rx="2.8" /> }
    });
    let pulse = if is_down { "M0 14h28" } else { "M0 14h8l4-10 7 19 4-9h6" };
    let role = row.broker.filter(|_| !row.role.is_empty()).map(|_| {
        let base = if low { y + 57.0 } else { y + 74.0 };
        html! {
            <>
                <path class={classes!("pulse", tone(row.tone))} d={pulse} transform={format!("translate({:.1} {:.1})", x + 26.0, base - 21.0)} />
                { text(x + 62.0, base, tone(row.tone), row.role) }
            </>
        }
    });
    html! {
        <g class={classes!("shelf", is_down.then_some("down"))} role="button" tabindex="0" {onclick} {onkeydown}
            aria-label={if row.role.is_empty() { row.name.clone() } else { format!("{}, {}", row.name, row.role) }}>
            if is_elected { <rect class="elected" x={px(x - 8.0)} y={px(y - 4.0)} width={px(w + 16.0)} height={px(h + 8.0)} rx="15" /> }
            <rect class="card-of-row" x={px(x)} y={px(y)} width={px(w)} height={px(h)} rx="11" />
            { for mark }
            if let Some(it) = &row.tape { { tape(it, place, cells) } }
            else if !is_down && row.broker.is_none() { { text(place.x + place.w / 2.0, place.middle() + 7.0, "quiet", "?") } }
            if is_down && row.broker.is_some() { <rect class="shroud" x={px(x)} y={px(y)} width={px(w)} height={px(h)} rx="11" /> }
            { text(x + 26.0, if low { y + 29.0 } else { y + 40.0 }, "name", fitted(&row.name, 17)) }
            { for role }
            { beside(row, place, now) }
        </g>
    }
}

/// What stands right of a row: why it is as it is, or what is waited for.
fn beside(row: &HallRow, place: Place, now: f64) -> Html {
    let x = place.right() + 26.0;
    if let Some(wait) = &row.wait {
        return html! {
            <>
                <g transform={format!("translate({:.1} {:.1})", x, place.middle() - 30.0)}>{ ring(wait, now, 60.0) }</g>
                { text(x + 72.0, place.middle() + 8.0, "bad strong", "silent") }
            </>
        };
    }
    let Some((note, how)) = &row.note else { return Html::default() };
    let class = match how {
        Tone::Quiet | Tone::Plain => "strong",
        Tone::Warn => "warn strong",
        Tone::Bad => "bad strong",
    };
    let lines = wrapped(note, 17);
    let top = place.middle() - (lines.len() as f64 - 1.0) * 14.0 + 7.0;
    lines.iter().enumerate().map(|(n, line)| text(x, top + n as f64 * 28.0, class, line)).collect()
}

/// Words in lines of so many letters.
fn wrapped(words: &str, letters: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in words.split_whitespace() {
        let has_room =
            |line: &&mut String| !line.ends_with(',') && line.chars().count() + word.chars().count() < letters;
        match lines.last_mut().filter(has_room) {
            Some(line) => *line = format!("{line} {word}"),
            None => lines.push(word.to_owned()),
        }
    }
    lines
}

fn tape(tape: &HallTape, place: Place, cells: i64) -> Html {
    let ((y, h), left) = (place.tape(), place.track);
    let x = |offset: i64| left + (offset - tape.first).clamp(0, cells) as f64 * CELL;
    let (tab, end) = (left - TAB, x(tape.end));
    let class = match (tape.elected, tape.leads) {
        (true, _) => "copy gold",
        (false, true) => "copy leads",
        _ => "copy",
    };
    let epochs = tape.records.windows(2).filter(|pair| pair[0].epoch != pair[1].epoch).map(|pair| {
        let at = x(pair[1].offset);
        html! { <path class="epoch" d={format!("M{at:.1} {:.1}V{:.1}", y - 7.0, y + h + 7.0)} /> }
    });
    let reads = tape.reads.filter(|at| *at >= tape.first).map(|at| {
        let at = x(at);
        html! { <path class="reads" d={format!("M{at:.1} {:.1}V{:.1}M{at:.1} {:.1}h16l-5 6 5 6h-16", y - 6.0, y + h + 6.0, y - 14.0)} /> }
    });
    html! {
        <g {class}>
            <rect class="room" x={px(left)} y={px(y)} width={px(cells as f64 * CELL)} height={px(h)} />
            if let Some(epoch) = tape.epoch {
                <path class="tab" d={format!("M{left} {y:.1}H{:.1}q-7 0-7 7V{:.1}q0 7 7 7H{left}z", tab + 7.0, y + h - 7.0)} />
                { text(left - TAB / 2.0, y + h * 0.42, "letter", if tape.leads { "L" } else { "F" }) }
                { text(left - TAB / 2.0, y + h * 0.8, "offset", format!("e{epoch}")) }
            }
            { for tape.records.iter().map(|it| record(it, x(it.offset), (y, h), tape.doomed.is_some_and(|from| it.offset >= from))) }
            { for epochs }
            <path class="edge" d={format!("M{left} {y:.1}H{end:.1}V{:.1}H{left}", y + h)} />
            if (tape.first..=tape.first + cells).contains(&tape.end) {
                <path class="end" d={format!("M{:.1} {:.1}h6.6v{:.1}h-6.6", end - 6.6, y - 7.0, h + 14.0)} />
            }
            { for reads }
            { for tape.lost.iter().enumerate().map(|(n, it)| lost(n, it, x(it.offset), (y, h))) }
        </g>
    }
}

/// An offset in a cell: the last digits of a long one.
fn offset(offset: i64) -> String {
    if offset < 10_000 { offset.to_string() } else { format!("…{:03}", offset % 1_000) }
}

fn record(it: &Cell, x: f64, (y, h): (f64, f64), is_doomed: bool) -> Html {
    let token = Token::of(it.key.as_deref());
    html! {
        <>
            <rect class={classes!("record", is_doomed.then_some("doomed"))} x={px(x)} y={px(y)} width={px(CELL)} height={px(h)} />
            <path class={format!("token k{}", token.0)} d={shape(token.shape(), x + CELL / 2.0, y + h * 0.32, 10.8)} />
            { text(x + CELL / 2.0, y + h * 0.84, "offset", offset(it.offset)) }
        </>
    }
}

/// A record that is lost: a card at its old place, tilted and struck.
fn lost(n: usize, it: &Cell, x: f64, (y, h): (f64, f64)) -> Html {
    let (middle, tilt) = (x + CELL / 2.0, if n.is_multiple_of(2) { -5 } else { 4 });
    html! {
        <g class="lost" transform={format!("rotate({tilt} {middle:.1} {:.1})", y + h / 2.0)}>
            <rect x={px(x + 5.0)} y={px(y + 8.0)} width={px(CELL - 10.0)} height={px(h)} rx="3" />
            { text(middle, y + h * 0.84 + 6.0, "offset", offset(it.offset)) }
            <path d={format!("M{:.1} {:.1}L{:.1} {:.1}", x + 7.0, y + h * 0.62, x + CELL - 7.0, y + 14.0)} />
        </g>
    }
}

/// A client's box, with what it does.
fn client(ctx: &Context<App>, it: &HallClient, (x, y, w, h): (f64, f64, f64, f64)) -> Html {
    let letters = ((w - 32.0) / 11.0) as usize;
    let low = h < 100.0;
    let (first, step) = if low { (y + 57.0, 0.0) } else { (y + 74.0, 27.0) };
    let lines = if low { vec![fitted(&it.does, letters)] } else { wrapped(&it.does, letters) };
    let does = lines.iter().enumerate().map(|(n, line)| text(x + 16.0, first + n as f64 * step, tone(it.tone), line));
    let shown = html! {
        <>
            <rect class="client" x={px(x)} y={px(y)} width={px(w)} height={px(h)} rx="9" />
            { text(x + 16.0, if low { y + 29.0 } else { y + 40.0 }, "name", fitted(&it.name, (letters * 4) / 5)) }
            { for does }
        </>
    };
    match &it.of {
        Some(of) => {
            let (onclick, onkeydown) = menu(ctx, of);
            html! { <g class="shelf" role="button" tabindex="0" {onclick} {onkeydown} aria-label={format!("{}, {}", it.name, it.does)}>{ shown }</g> }
        }
        None => shown,
    }
}

/// Who writes, at the left, with the way to the leader.
fn producer(ctx: &Context<App>, it: &HallClient, places: &[Place]) -> Html {
    let Some(own) = places.get((places.len().max(1) - 1) / 2) else { return Html::default() };
    let way = it.rows.first().and_then(|n| places.get(*n)).map(|to| {
        let y = to.middle();
        let path = match () {
            () if to.y == own.y => format!("M200 {y:.1}H224"),
            () if to.y > own.y => format!("M103 {:.1}V{:.1}q0 10 10 10H224", own.y + own.h, y - 10.0),
            () => format!("M103 {:.1}V{:.1}q0-10 10-10H224", own.y, y + 10.0),
        };
        html! { <><path class="way" d={path} /><path class="way" d={format!("M214 {:.1}l9 7-9 7", y - 7.0)} /></> }
    });
    html! { <>{ for way }{ client(ctx, it, (8.0, own.y, 192.0, own.h)) }</> }
}

/// The members of a group, at the right, with the ways from what they read.
fn members(ctx: &Context<App>, hall: &Hall, rows_of: &[Place], now: f64) -> Html {
    let (x, w) = (980.0, 260.0);
    let boxes = rows(hall.clients.len(), x, w, 0.0);
    let one = |(n, (it, own)): (usize, (&HallClient, &Place))| {
        let turn = 900.0 + n as f64 * 15.0;
        let way = |row: &usize| {
            let from = rows_of.get(*row)?;
            let path = format!("M{:.1} {:.1}H{turn:.1}V{:.1}H{x}", from.right(), from.middle(), own.middle());
            Some(html! { <path class={classes!("way", "read", it.wait.is_some().then_some("lost-way"))} d={path} /> })
        };
        let ring = it.wait.as_ref().map(|wait| {
            html! { <g transform={format!("translate({:.1} {:.1})", x + w - 70.0, own.middle() - 28.0)}>{ ring(wait, now, 56.0) }</g> }
        });
        html! { <>{ for it.rows.iter().filter_map(way) }{ client(ctx, it, (x, own.y, w, own.h)) }{ for ring }</> }
    };
    hall.clients.iter().zip(&boxes).enumerate().map(one).collect()
}

/// Below the picture: the clock and the last seconds, or the law that is broken.
fn foot(app: &App, lane: &HallLane, now: f64) -> Html {
    let broken = app.desk.with(|p| p.scene().laws.iter().find(|law| !law.holds).map(|law| law.title.clone())).flatten();
    if let Some(law) = broken {
        return html! { <footer class="broken" role="status">{ icon("x", 28) }<b>{ "Broken law:" }</b><span>{ law }</span></footer> };
    }
    html! { <footer><span class="mono">{ format!("{:.1} s", now / 1e6) }</span>{ self::lane(lane) }</footer> }
}

/// Width and height of the lane.
const LANE: (f64, f64) = (1066.0, 44.0);

fn lane(lane: &HallLane) -> Html {
    let (w, h) = LANE;
    let outage = |(from, to, words): &(f64, f64, String)| {
        let (x, wide) = (from * w, (to - from) * w);
        let room = words.len() as f64 * 10.6 + 24.0;
        html! {
            <>
                <rect class="outage" x={px(x)} y="5" width={px(wide.max(0.0))} height={px(h - 10.0)} />
                if !words.is_empty() && room < wide {
                    <rect class="paper" x={px(x + (wide - room) / 2.0)} y="7" width={px(room)} height={px(h - 14.0)} />
                    { text(x + wide / 2.0, 29.0, "words", words) }
                }
            </>
        }
    };
    let deed = |(at, kind): &(f64, MarkKind)| {
        let (x, class) = (at * w, if *kind == MarkKind::Repair { "deed repair" } else { "deed" });
        let sign = if *kind == MarkKind::Repair { "M-7 1l5 5 9-11" } else { "M-6-6L6 6M6-6L-6 6" };
        html! { <g {class} transform={format!("translate({x:.1} 22)")}><circle r="16" /><path d={sign} /></g> }
    };
    html! {
        <svg class="lane-of-hall drawn" viewBox={format!("0 0 {w} {h}")} aria-hidden="true">
            <rect class="ground" x="0.5" y="5" width={px(w - 1.0)} height={px(h - 10.0)} rx="3" />
            { for lane.outages.iter().map(outage) }
            { for lane.writes.iter().map(|at| html! { <rect class="write" x={px(at * w - 3.5)} y="9" width="7" height="26" /> }) }
            { for lane.deeds.iter().map(deed) }
            <path class="present" d={format!("M{:.1} 0V{h}", lane.now * w)} />
        </svg>
    }
}
