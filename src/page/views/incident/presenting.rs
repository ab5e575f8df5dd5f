//! An incident in presenter mode: the clicker's keys, the bottom bar, and the show of hands.

use super::terminal::TerminalAction;
use super::{CAUSE_STEP, Ctx, IncidentView, Msg, Pane, REPLAY_STEP, REVIEW_STEP, button, toggle};
use crate::browser::dom;
use crate::store::incidents;
use crate::widgets::dialog::add_form::input_value;
use crate::widgets::presentation::channel::PresentedContent;
use crate::widgets::presentation::{Buttons, Overlay, Presented, neighbor};
use terrarium_model::incident::AREAS;
use terrarium_model::lesson::letter;
use terrarium_model::presentation::{Cues, parse_hands};
use terrarium_model::route::{Dialog, INCIDENT_PREFIX, Route};
use yew::prelude::*;

const MAX_SUGGESTIONS: usize = 4;

#[derive(Clone)]
pub(crate) enum VoteAction {
    Toggle,
    Add,
    Text(usize, String),
    Hands(usize, String),
    /// Insert a suggestion's command, and leave the others for the next vote.
    Try(usize),
}

impl IncidentView {
    pub(super) fn update_vote(&mut self, action: VoteAction) {
        let (is_open, suggestions) = (&mut self.is_voting, &mut self.progress.suggestions);
        match action {
            VoteAction::Toggle => {
                *is_open = !*is_open;
                self.is_paused |= *is_open;
                self.next_focus = Some(".vote input");
                suggestions.resize(suggestions.len().max(2), Default::default());
            }
            VoteAction::Add => suggestions.push(Default::default()),
            VoteAction::Text(n, text) => suggestions[n].0 = text,
            VoteAction::Hands(n, text) => suggestions[n].1 = parse_hands(&text).unwrap_or(suggestions[n].1),
            VoteAction::Try(n) if std::mem::take(is_open) => {
                let (text, _) = suggestions.remove(n);
                for (_, hands) in suggestions {
                    *hands = 0;
                }
                let mut items = self.briefing.menus.iter().flat_map(|(_, items)| items);
                let command = items.find(|(label, _)| *label == text).map_or(text, |(_, command)| command.clone());
                self.update_terminal(TerminalAction::Insert(command));
            }
            VoteAction::Try(_) => {}
        }
    }
}

/// Returns the key, if it's one of the incident's shortcuts.
pub(super) fn shortcut(event: &KeyboardEvent) -> Option<String> {
    dom::find(".incident:not(.replaying)").filter(|_| dom::find(".dialog").is_none())?;
    let is_presented = dom::find("[data-mode=presenter]").is_some();
    // A clicker has to work while the prompt has the focus.
    let key =
        dom::shortcut(event).or_else(|| Some(event.key()).filter(|key| key.starts_with("Page") || key == "Escape"))?;
    let is_shortcut = match key.as_str() {
        "f" | "F" => is_presented || !dom::is_in(event, ".incident-terminal"),
        " " => is_presented && !dom::is_in(event, ":is(a, button, summary):focus-visible"),
        key => is_presented && ["PageDown", "PageUp", "Escape", "h", "H"].contains(&key),
    };
    is_shortcut.then_some(key)
}

pub(super) fn on_key(view: &IncidentView, ctx: &Ctx, key: &str) {
    let (page, is_next) = (ctx.props(), !matches!(key, "PageUp" | "ArrowLeft"));
    let is_browsing = view.choice.is_empty() && view.progress.answer.is_none();
    let msg = match key {
        "f" | "F" if !page.preferences.letter_shortcuts => return,
        "Escape" if view.is_voting => Msg::Vote(VoteAction::Toggle),
        "f" | "F" | "Escape" => Msg::Present(!page.route.present),
        "h" | "H" => Msg::Vote(VoteAction::Toggle),
        " " if view.is_live() => Msg::TogglePause,
        _ if view.is_live() && key != NEXT_ITEM => {
            let charts = view.console.as_ref().map_or(0, |console| console.charts.len());
            let panes: Vec<Pane> = (0..charts).map(Pane::Chart).chain([Pane::Logs, Pane::Terminal]).collect();
            match panes.iter().position(|pane| *pane == view.pane).unwrap_or(0) {
                0 if !is_next => return go_to_neighbor(ctx, false),
                index => Msg::Show(panes[if is_next { (index + 1) % panes.len() } else { index - 1 }]),
            }
        }
        _ => match (view.progress.step, is_next) {
            _ if key == NEXT_ITEM || view.console.is_none() => return go_to_neighbor(ctx, is_next),
            (REVIEW_STEP, _) if scroll(".account", is_next) || scroll(".evidence", is_next) => return,
            (CAUSE_STEP, _) if is_browsing && scroll(".account", is_next) => return,
            (CAUSE_STEP, true) if is_browsing && view.area + 1 < AREAS.len() => Msg::Area(view.area + 1),
            (CAUSE_STEP, false) if view.progress.answer.is_none() && view.area > 0 => Msg::Area(view.area - 1),
            (CAUSE_STEP, true) => Msg::Answer(view.choice.clone()),
            (REVIEW_STEP, false) => Msg::Step(REPLAY_STEP),
            _ => return go_to_neighbor(ctx, is_next),
        },
    };
    ctx.link().send_message(msg);
}

/// Scrolls a pane by most of its height. Returns `false` if it was already at that end.
fn scroll(selector: &str, is_down: bool) -> bool {
    dom::find(selector).is_some_and(|pane| {
        let before = pane.scroll_top();
        pane.set_scroll_top(before + pane.client_height() * if is_down { 4 } else { -4 } / 5);
        pane.scroll_top() != before
    })
}

/// Not a real key: the button that skips the rest of the incident.
const NEXT_ITEM: &str = "Next item";

/// Goes to the playlist's next or previous item.
fn go_to_neighbor(ctx: &Ctx, is_next: bool) {
    if let Some(route) = neighbor(&ctx.props().route, is_next) {
        ctx.props().shell.visit(route);
    }
}

/// The speaker notes have the hints or the answer, which the class doesn't see.
pub(super) fn speaker_notes(view: &IncidentView, ctx: &Ctx) -> Presented {
    let hints = view.briefing.hints.iter().zip(1..).map(|(hint, n)| format!("Hint {n}: {hint} "));
    let text = match &view.postmortem {
        Some(postmortem) if view.progress.step == REVIEW_STEP => {
            (postmortem.headline.replace('*', ""), postmortem.explanation.clone())
        }
        Some(postmortem) => {
            ("What caused it?".into(), format!("The answer: {}. {}", postmortem.cause, postmortem.explanation))
        }
        None => (view.briefing.goal.clone(), hints.collect()),
    };
    presented_content(&ctx.props().route, text)
}

pub(super) fn presented_content(route: &Route, text: (String, String)) -> Presented {
    let id = incidents::id(&route.view).unwrap_or_default();
    let cues = Cues { title: incidents::title(id).unwrap_or_default(), said: text, ..Cues::default() };
    Presented { content: PresentedContent::Caption(cues), item: Some(format!("{INCIDENT_PREFIX}{id}")) }
}

/// The controls that replace the rail, in presenter mode and in an embed.
pub(super) fn controls(view: &IncidentView, ctx: &Ctx) -> Html {
    let route = &ctx.props().route;
    if !route.present && !route.embed {
        return Html::default();
    }
    let key = |name: &str, key: &str, label: &str| {
        toggle(ctx, "", None, html! { <><kbd>{ name }</kbd>{ " " }{ label }</> }, Msg::Key(key.into()))
    };
    let mut buttons = Vec::new();
    if view.is_live() && route.present {
        buttons.push(key("Space", " ", if view.is_paused { "Resume" } else { "Pause" }));
        buttons.push(key("PgDn", "PageDown", "Next view"));
        buttons.push(key("H", "h", "Vote"));
        buttons.push(button(ctx, "", "Skip 1 minute", Msg::Skip));
    }
    if view.is_live() {
        buttons.push(button(ctx, "", "Hint", Msg::Dialog(Some(Dialog::Task))));
        buttons.push(button(ctx, "", "Give up", Msg::GiveUp));
    }
    buttons.push(button(ctx, "", "Start over", Msg::StartOver));
    buttons.extend(neighbor(route, true).map(|_| button(ctx, "", NEXT_ITEM, Msg::Key(NEXT_ITEM.into()))));
    html! {
        <>
            if view.is_voting && view.is_live() && route.present { { vote(view, ctx) } }
            <footer class="incident-bar">{ buttons }<span class="grow"></span><Buttons /></footer><Overlay />
        </>
    }
}

fn vote(view: &IncidentView, ctx: &Ctx) -> Html {
    let suggestions = &view.progress.suggestions;
    let max_hands = suggestions.iter().map(|(_, hands)| *hands).max().unwrap_or(0);
    let row = |(n, (text, hands)): (usize, &(String, u32))| {
        let field = |label: &str, list: Option<&'static str>, text: String, action: fn(usize, String) -> VoteAction| {
            let oninput =
                ctx.link().callback(move |event: InputEvent| Msg::Vote(action(n, input_value(event.target()))));
            html! {
                <input
                    aria-label={format!("{label} {}", letter(n))}
                    placeholder={if list.is_some() { "Pick from the list" } else { "Hands" }}
                    {list}
                    value={text}
                    {oninput}
                />
            }
        };
        html! {
            <li style={format!("--share: {}%", u64::from(*hands) * 100 / u64::from(max_hands.max(1)))}>
                <b>{ letter(n) }</b>{ field("Suggestion", Some("suggestions"), text.clone(), VoteAction::Text) }
                { field("Hands", None, if *hands > 0 { hands.to_string() } else { String::new() }, VoteAction::Hands) }
            </li>
        }
    };
    let winners = suggestions.iter().enumerate().filter(|(_, (text, hands))| *hands == max_hands && !text.is_empty());
    let labels = view.briefing.menus.iter().flat_map(|(_, items)| items);
    html! {
        <section class="vote" aria-label="Show of hands">
            <h2>{ "What should we do?" }</h2>
            <ol>{ for suggestions.iter().enumerate().map(row) }</ol>
            <datalist id="suggestions">{ for labels.map(|(label, _)| html! { <option>{ label }</option> }) }</datalist>
            if suggestions.len() < MAX_SUGGESTIONS {
                { button(ctx, "link", "Add a suggestion", Msg::Vote(VoteAction::Add)) }
            }
            <p>
                { for winners.map(|(n, _)| {
                    button(ctx, "btn big primary", &format!("Try {}", letter(n)), Msg::Vote(VoteAction::Try(n)))
                }) }
            </p>
        </section>
    }
}
