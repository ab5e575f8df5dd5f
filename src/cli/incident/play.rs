//! Plays an incident at a prompt. Time passes only while a command runs.

use crate::cli::Console;
use crate::cli::keyboard::{self, InputEvent};
use std::sync::mpsc::{Receiver, channel};
use terrarium_model::incident::{AREAS, Attempt, Briefing, Marker, MarkerKind, Postmortem};
use terrarium_sim::script::{Continuation, Error};
use terrarium_teach::incident::OnCall;

const CONTROLS_HELP: &str =
    "Type `charts` for the dashboard, `run 1m` to wait, `help`, `hint`, `give up`, or `exit`.\n";

/// The simulated seconds after which a tool is interrupted.
const TOOL_TIMEOUT_SECONDS: u32 = 90;

pub(super) fn play(file: &str, seed: u64, console: &mut Console<'_>) -> Result<(), Error> {
    let mut incident = OnCall::open(file, &Attempt { seed, ..Attempt::default() })?;
    let briefing = incident.briefing.clone();
    let (sender, inputs) = channel();
    keyboard::on_input(move |key| sender.send(key).is_ok());
    console.out(&format!("{} (seed {seed})\n{}\n{}\n\n", briefing.title, briefing.background, briefing.goal));
    console.out(&(dashboard(&mut incident) + CONTROLS_HELP));
    let mut hints = briefing.hints.iter();
    while !incident.state().is_over() {
        match next_command(&inputs, console).as_deref().map(str::trim) {
            None | Some("exit" | "quit") => return Ok(()),
            Some("") => {}
            Some("give up") => incident.give_up(),
            Some("hint") => console.out(&format!("{}\n", hints.next().map_or("There are no more hints.", |it| it))),
            Some("charts") => console.out(&dashboard(&mut incident)),
            Some("help") => console.out(&(run_command(&mut incident, "help") + CONTROLS_HELP)),
            Some(command) => console.out(&run_command(&mut incident, command)),
        }
    }
    console.out(&format!("\n{}\nWhat caused it? Type a number.\n", dashboard(&mut incident)));
    let mut numbers = 1..;
    for (area, causes) in AREAS.iter().zip(&briefing.causes) {
        let list: String = causes.iter().zip(&mut numbers).map(|(cause, n)| format!("{n:>4}  {cause}\n")).collect();
        console.out(&format!("{}\n{list}", terrarium_model::text::capitalize(area)));
    }
    let number = next_command(&inputs, console).and_then(|text| text.trim().parse::<usize>().ok()?.checked_sub(1));
    let postmortem = incident.postmortem()?;
    let is_right = number.and_then(|n| briefing.causes.iter().flatten().nth(n)) == Some(&postmortem.cause);
    console.out(if is_right { "\nYou found it: " } else { "\nThe cause: " });
    console.out(&format_postmortem(&postmortem, &briefing));
    Ok(())
}

fn next_command(inputs: &Receiver<InputEvent>, console: &mut Console<'_>) -> Option<String> {
    let (mut text, mut command) = (String::new(), Continuation::default());
    loop {
        if keyboard::is_terminal() {
            console.out(if text.is_empty() { "$ " } else { "> " });
        }
        let InputEvent::Line(line) = inputs.recv().ok()? else { return None };
        text.extend([&line, "\n"]);
        if !command.continues_after(&line) {
            return Some(text);
        }
    }
}

fn run_command(incident: &mut OnCall, command: &str) -> String {
    let entry = incident.console().attempt.commands.len();
    incident.command(command);
    for _ in 0..TOOL_TIMEOUT_SECONDS {
        if incident.is_waiting() {
            incident.advance(1);
        }
    }
    let mut note = String::new();
    if incident.is_waiting() {
        incident.command("interrupt");
        note = format!("(Interrupted after {TOOL_TIMEOUT_SECONDS} seconds.)\n");
    }
    let terminal = incident.console().terminal.expect("the command added an entry");
    format!("{}\n{note}", terminal[entry].1)
}

fn dashboard(incident: &mut OnCall) -> String {
    let view = incident.console();
    let mut text = format!("{}\n", view.status);
    for (label, value, is_rising) in &view.impact {
        text += &format!("  {value} {label}{}\n", if *is_rising { ", and rising" } else { "" });
    }
    for chart in &view.charts {
        for line in &chart.lines {
            text += format!("  {} {}: {} {}", sparkline(&line.path), chart.title, line.latest, line.label).trim_end();
            text.push('\n');
        }
    }
    text + &format_timeline(&view.markers, &incident.briefing)
}

/// Redraws a chart's SVG path as one line of text.
fn sparkline(path: &str) -> String {
    const BARS: [char; 8] = ['█', '▇', '▆', '▅', '▄', '▃', '▂', '▁'];
    let mut columns = [' '; 32];
    let point =
        |text: &str| text.split_once(' ').and_then(|(x, y)| x.parse::<usize>().ok().zip(y.parse::<usize>().ok()));
    for (x, y) in path.split(['M', 'L']).filter_map(point) {
        let column = &mut columns[x * 32 / 1_001];
        *column = BARS[y * 8 / 1_001].max(*column);
    }
    columns.iter().collect()
}

fn format_timeline(markers: &[Marker], briefing: &Briefing) -> String {
    let entry = |marker: &Marker| {
        let label = marker.label.map_or(String::new(), |label| format!("{}. ", label.name()));
        let kind = if marker.kind == MarkerKind::Trigger { "The trigger: " } else { "" };
        format!(
            "{} {kind}{}\n         {label}{}",
            briefing.clock(marker.at),
            marker.title,
            marker.note.replace('*', "")
        )
    };
    markers.iter().map(|it| format!("{}\n", entry(it).trim_end())).collect()
}

fn format_postmortem(postmortem: &Postmortem, briefing: &Briefing) -> String {
    let Postmortem { cause, explanation, headline, damage, table, advice, lessons, errors, source, .. } = postmortem;
    let mut lines = vec![format!("{cause}.\n{explanation}\n"), headline.replace('*', "")];
    lines.extend(damage.iter().cloned());
    lines.extend(
        table.iter().map(|row| row.iter().map(|cell| format!("{cell:<21} ")).collect::<String>().trim_end().into()),
    );
    lines.push(format!("\n{}", format_timeline(&postmortem.timeline, briefing)));
    for (heading, text, commands) in advice.iter().filter(|(_, text, _)| text != explanation) {
        lines.push(format!("{heading}\n  {}\n  {text}", commands.replace('\n', "\n  ")));
    }
    lines.extend(lessons.iter().map(|id| format!("Lesson: terrarium lesson show {id}")));
    let messages = terrarium_errors::MESSAGES.iter().filter(|it| errors.iter().any(|id| id == it.id));
    lines.extend(messages.map(|it| format!("Error message: {}", it.title)));
    lines.extend(source.iter().map(|url| format!("Modeled on: {url}")));
    lines.join("\n") + "\n"
}
