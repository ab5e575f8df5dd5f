//! The logs pane. It follows new lines until the player scrolls up, opens a line, or clicks a chart.

use super::{Ctx, IncidentView, Msg, Pane, Response, button};
use crate::browser::dom;
use crate::widgets::panels::logs::{filters, line_button};
use terrarium_model::link::requests::GetIncidentLogs;
use terrarium_model::logs::{LogFilter, LogPage, LogRow};
use yew::prelude::*;

const LIST_SELECTOR: &str = ".incident .log-lines";

#[derive(Clone)]
pub(crate) enum LogsAction {
    Filter(LogFilter),
    /// Show the lines around this second.
    Jump(u32),
    Expand(usize),
    Freeze,
    Follow,
}

#[derive(Default)]
pub(super) struct Logs {
    page: LogPage,
    filter: LogFilter,
    is_frozen: bool,
    /// The second that the player jumped to.
    at: Option<u32>,
    expanded: Option<usize>,
    /// Whether the next page was asked for, and so replaces a frozen one.
    is_awaited: bool,
    is_new: bool,
}

impl Logs {
    pub(super) fn show(&mut self, page: LogPage) {
        if !self.is_frozen || self.is_awaited {
            self.page = page;
            self.expanded = None;
            self.is_new = true;
        }
    }

    /// Scrolls to the latest line, or to the moment. Call this after rendering.
    pub(super) fn after_render(&mut self) {
        if std::mem::take(&mut self.is_new) || !self.is_frozen {
            dom::scroll_to_center(".incident .log-lines .moment, .incident .log-lines > :last-child", LIST_SELECTOR);
        }
    }
}

impl IncidentView {
    pub(super) fn follow_logs(&self) {
        if !self.logs.is_frozen {
            self.request(GetIncidentLogs { at: None, filter: self.logs.filter.clone() }, Response::Logs);
        }
    }

    pub(super) fn update_logs(&mut self, action: LogsAction) {
        let logs = &mut self.logs;
        logs.is_awaited = !matches!(action, LogsAction::Expand(_) | LogsAction::Freeze);
        match action {
            LogsAction::Filter(filter) => logs.filter = filter,
            LogsAction::Jump(at) => {
                logs.at = Some(at);
                if self.console.as_ref().is_some_and(|console| !console.state.is_over()) {
                    self.pane = Pane::Logs;
                }
            }
            LogsAction::Follow => logs.at = None,
            LogsAction::Expand(index) => logs.expanded = (logs.expanded != Some(index)).then_some(index),
            LogsAction::Freeze => {}
        }
        logs.is_frozen = !logs.is_awaited || logs.at.is_some();
        if logs.is_awaited {
            self.request(GetIncidentLogs { at: self.logs.at, filter: self.logs.filter.clone() }, Response::Logs);
        }
    }
}

fn second(row: &LogRow) -> u32 {
    (row.line.at.0 / 1_000_000) as u32
}

pub(super) fn view(view: &IncidentView, ctx: &Ctx) -> Html {
    let Logs { page, filter, is_frozen, at, expanded, .. } = &view.logs;
    let on_action = ctx.link().callback(Msg::Logs);
    let shown = page.folded();
    let moment = at.and_then(|at| shown.iter().map(|(index, _)| *index).find(|index| second(&page.rows[*index]) >= at));
    let item = |(index, count): (usize, usize)| {
        let row = &page.rows[index];
        let mut line = row.line.clone();
        if count > 1 {
            line.message = format!("({count} times) {}", line.message);
        }
        let (time, onclick) = (view.briefing.clock(second(row)), on_action.reform(move |_| LogsAction::Expand(index)));
        html! {
            <li class={(moment == Some(index)).then_some("moment")}>
                { line_button(&line, time, *expanded == Some(index), onclick) }
            </li>
        }
    };
    let jump = |label, at| button(ctx, "link", label, Msg::Logs(LogsAction::Jump(at)));
    let start = match page.rows.first() {
        Some(first) if page.has_earlier => jump("Show earlier lines", second(first)),
        Some(_) if page.is_incomplete => "Each process keeps only its latest lines.".into(),
        Some(_) => "These logs have a selection of the lines that Kafka prints.".into(),
        None if *filter == LogFilter::default() => "No log lines yet.".into(),
        None => "No log lines match these filters.".into(),
    };
    let end = page.rows.last().filter(|_| page.has_later).map(|last| jump("Show later lines", second(last) + 1));
    let is_following = !is_frozen;
    let onscroll = ctx.link().batch_callback(move |_| {
        let list = dom::find(LIST_SELECTOR).filter(|_| is_following)?;
        (list.scroll_top() + list.client_height() + 4 < list.scroll_height()).then_some(Msg::Logs(LogsAction::Freeze))
    });
    html! {
        <section class="incident-logs" aria-label="Logs">
            <header>
                <h2>{ "Logs" }</h2>{ filters(filter, &page.processes, &on_action.reform(LogsAction::Filter)) }
                if *is_frozen { { button(ctx, "link", "Show the latest lines", Msg::Logs(LogsAction::Follow)) } }
                else if view.is_live() { <small>{ "Following new lines" }</small> }
            </header>
            <div class="log-lines" translate="no" {onscroll}>
                <p>{ start }</p><ol>{ for shown.into_iter().map(item) }</ol><p>{ end }</p>
            </div>
        </section>
    }
}
