//! The Logs tab, and the lines that a lesson shows as they appear.

use crate::base::SimTime;
use crate::base::logs::LogLine;
use crate::browser::dom;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog::add_form::input_value;
use crate::widgets::filter::FilterField;
use crate::widgets::links::{error_link, verdict_badge};
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::text::plain_prose;
use terrarium_model::logs::{LogFilter, LogRow};
use yew::prelude::*;

/// Renders the controls that change a filter.
pub(crate) fn filters(filter: &LogFilter, processes: &[String], on_change: &Callback<LogFilter>) -> Html {
    let change = |edit: fn(&mut LogFilter, String)| {
        let filter = filter.clone();
        on_change.reform(move |text| {
            let mut filter = filter.clone();
            edit(&mut filter, text);
            filter
        })
    };
    let field = FilterField {
        label: "Filter log lines",
        placeholder: "Filter",
        text: &filter.text,
        on_change: change(|filter, text| filter.text = text),
    };
    let option = |name: &str| {
        let (selected, label) = (name == filter.process, if name.is_empty() { "All processes" } else { name });
        html! { <option key={name} {selected} value={name.to_owned()}>{ label }</option> }
    };
    let onchange = change(|filter, name| filter.process = name).reform(|event: Event| input_value(event.target()));
    let onclick = change(|filter, _| filter.only_warnings ^= true).reform(|_| String::new());
    let controls = html! {
        <>
            <select aria-label="Process" {onchange}>
                { for [""].into_iter().chain(processes.iter().map(String::as_str)).map(option) }
            </select>
            <div class="seg">
                <button aria-pressed={filter.only_warnings.to_string()} {onclick}>{ "Warnings only" }</button>
            </div>
        </>
    };
    field.view(controls)
}

pub(crate) fn tab(cluster: &Cluster) -> Html {
    let filter = &cluster.selection.logs_filter;
    let page = cluster.session.logs(filter);
    let controls = filters(filter, &page.processes, &cluster.sender.callback(SelectAction::FilterLogs));
    let start_note = match (page.has_earlier, page.is_incomplete) {
        (true, _) => "To see earlier lines, rewind or use the filter.",
        (_, true) => "Each process keeps only its latest lines. Rewind to see older ones.",
        _ if !page.rows.is_empty() => "These logs have a selection of the lines that Kafka prints.",
        _ if *filter == LogFilter::default() => "No log lines yet.",
        _ => "No log lines match these filters.",
    };
    let end_note = if page.has_later { "Click the last line to see more." } else { "" };
    html! { <div class="logs">{ controls }{ lines(cluster, &page.rows, [start_note, end_note]) }</div> }
}

/// Renders the lines from `start` up to the playhead, so that they give nothing away.
pub(crate) fn lines_so_far(cluster: &Cluster, start: SimTime) -> Html {
    let (page, now) = (cluster.session.logs(&LogFilter::default()), cluster.session.playhead());
    let rows = &page.rows[page.rows.partition_point(|row| row.line.at < start)..];
    let rows = &rows[..rows.partition_point(|row| row.line.at.0 as f64 <= now)];
    let note = if rows.is_empty() { "No log lines yet." } else { "A selection of the latest lines:" };
    lines(cluster, rows, [note, ""])
}

fn lines(cluster: &Cluster, rows: &[LogRow], [start_note, end_note]: [&str; 2]) -> Html {
    let now = cluster.session.playhead();
    let selected = rows.iter().position(|row| Some(&row.line) == cluster.selection.log_line.as_ref());
    let item = |(index, row): (usize, &LogRow)| {
        let (line, is_selected) = (row.line.clone(), selected == Some(index));
        let class = (line.at.0 as f64 > now).then_some("later");
        // A lesson stays on its step.
        let should_seek = !cluster.session.is_for_lessons();
        let onclick = cluster.sender.batch_callback(move |_| {
            let seek = should_seek.then(|| Action::from(PlaybackAction::Seek(line.at)));
            seek.into_iter().chain([SelectAction::LogLine(line.clone()).into()])
        });
        let line = &row.line;
        // The key keeps the focus on a line when others come and go.
        let key =
            format!("{} {}", line.at.0, rows[..index].iter().rev().take_while(|row| row.line.at == line.at).count());
        let time = format!("{}.{:03}", line.at.0 / 1_000_000, line.at.0 / 1_000 % 1_000);
        html! {
            <li {key} {class}>
                { line_button(line, time, is_selected, onclick) }
                if is_selected { { explanation(row) } }
            </li>
        }
    };
    // Playback would scroll the list back, so scrolling pauses it.
    let is_playing = cluster.session.is_playing();
    let pause = cluster.sender.batch_callback(move |()| is_playing.then_some(Action::Play(false)));
    html! {
        <div class="log-lines" translate="no" onwheel={pause.reform(drop)} onpointerdown={pause.reform(drop)}
            data-moment={format!("{now} {}", rows.len())}>
            <p>{ start_note }</p><ol>{ for rows.iter().enumerate().map(item) }</ol><p>{ end_note }</p>
        </div>
    }
}

pub(crate) fn line_button(line: &LogLine, time: String, is_expanded: bool, onclick: Callback<MouseEvent>) -> Html {
    let level = line.level.to_string();
    html! {
        <button {onclick} aria-expanded={is_expanded.to_string()}>
            <time>{ time }</time>
            <b>{ &line.process }</b>
            <i data-level={level.clone()}>{ level }</i>
            <span>{ &line.message }</span>
        </button>
    }
}

fn explanation(row: &LogRow) -> Html {
    let message = row.id.as_deref().and_then(terrarium_errors::message);
    html! {
        <p>
            { message.map(|message| verdict_badge(message.verdict)) }{ plain_prose(&row.explanation) }{ " " }
            { message.map(|message| error_link(message, "Explain this message")) }
        </p>
    }
}

/// Keeps the playhead's line in view. Call this after rendering.
pub(crate) fn follow_playhead() {
    let Some(list) = dom::find(".log-lines[data-moment]") else { return };
    let moment = list.get_attribute("data-moment").unwrap_or_default();
    if list.get_attribute("data-followed").is_some_and(|followed| followed == moment) {
        return;
    }
    // This fails only for an invalid name.
    let _ = list.set_attribute("data-followed", &moment);
    match dom::find(".log-lines :focus") {
        Some(_) => dom::scroll_to_center(".log-lines li:has([aria-expanded=true])", ".log-lines"),
        None => dom::scroll_to_center(".log-lines .later, .log-lines > :last-child", ".log-lines"),
    }
}
