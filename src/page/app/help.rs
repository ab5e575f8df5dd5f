//! The dialog that lists the keyboard shortcuts.

use crate::widgets::dialog;
use terrarium_model::stage::Tool;
use yew::prelude::*;

const PLAYBACK_SHORTCUTS: [(&str, &str); 9] = [
    ("Space", "Play or pause"),
    ("← →", "Previous or next step (or event, if there are no steps or you chose Every event)"),
    ("PageUp PageDown", "Previous or next step of a scenario"),
    ("Shift ← →", "Previous or next notable event"),
    ("[ ]", "Slower or faster"),
    ("A", "Auto speed: speed up quiet stretches, slow down for important events"),
    ("Ctrl Z", "Undo the last command"),
    ("Ctrl Shift Z", "Redo"),
    ("Home End", "On the timeline: go to the start or the end"),
];

const STAGE_SHORTCUTS: [(&str, &str); 8] = [
    ("← → ↑ ↓", "On the stage: move the selection"),
    ("Home End", "On the stage: select the first or last item in the row"),
    ("Enter", "On the stage: open the selection’s actions"),
    ("+ − 0", "Zoom in, zoom out, or fit"),
    ("B T P C G", "Add a broker, topic, producer, consumer, or group"),
    ("Shift C", "Shut down the newest member of the selected group, or of the first one"),
    ("N", "Add something with custom settings"),
    ("Esc", "Close a menu or dialog, cancel a tool, leave a detour, or exit presenter mode"),
];

const PAGE_SHORTCUTS: [(&str, &str); 8] = [
    ("E", "Explain the focused term. Tab moves into the card, and Esc closes it"),
    ("1 to 5", "Open one of the drawer’s tabs"),
    ("/", "Go to the terminal"),
    ("S", "Saved sessions"),
    ("W", "What if…? Change one thing in the past and compare"),
    ("U", "Share a link to this moment"),
    (
        "F",
        "Present. PageDown and PageUp move between events, Home rewinds, B blanks the screen, N opens the notes, and Q \
         shows a QR code",
    ),
    ("?", "Show these shortcuts"),
];

const LESSON_SHORTCUTS: [(&str, &str); 10] = [
    ("A to D", "Choose an answer"),
    ("Space", "Continue. During the run, play or pause"),
    ("← →", "Previous or next step of the run. PageUp and PageDown work too"),
    ("F", "Start or exit presenter mode"),
    ("T", "Try it here: change a copy of the cluster, and come back with Esc"),
    ("C W /", "While presenting: add a consumer, ask a what-if, or type a command, in a copy of the cluster"),
    ("1 to 4", "While presenting: mark or unmark an answer for a show of hands"),
    ("H", "While presenting: enter the number of hands for each answer, and show them as bars"),
    ("Q", "While presenting: show a QR code for this lesson"),
    (
        "PageDown PageUp",
        "While presenting: next or previous slide. Home replays the run, B blanks the screen, and N opens the notes",
    ),
];

pub(super) fn shortcuts_dialog(close: Callback<()>) -> Html {
    let on_close_click = close.reform(drop);
    let tools: Vec<(String, &str)> = Tool::ALL.map(|tool| (tool.key().to_string(), tool.label())).into();
    let rows =
        |list: &[(&str, &str)]| -> Html { list.iter().map(|(key, description)| row(key, description)).collect() };
    let body = html! {
        <div class="keymap">
            <h3>{ "In a lesson" }</h3>
            <dl>{ rows(&LESSON_SHORTCUTS) }</dl>
            <h3>{ "Playback" }</h3>
            <dl>{ rows(&PLAYBACK_SHORTCUTS) }</dl>
            <h3>{ "Stage" }</h3>
            <dl>{ rows(&STAGE_SHORTCUTS) }</dl>
            <h3>{ "Faults (applied to the selection)" }</h3>
            <dl>{ for tools.iter().map(|(key, what)| row(key, what)) }</dl>
            <h3>{ "Page" }</h3>
            <dl>{ rows(&PAGE_SHORTCUTS) }</dl>
            <p class="q">{ "You can turn off single-letter shortcuts under Help." }</p>
        </div>
    };
    dialog::frame(
        "Keyboard shortcuts",
        close,
        body,
        html! { <button class="btn line first" onclick={on_close_click}>{ "Close" }</button> },
    )
}

fn row(key: &str, description: &str) -> Html {
    html! { <div key={format!("{key}{description}")}><dt><kbd>{ key }</kbd></dt><dd>{ description }</dd></div> }
}
