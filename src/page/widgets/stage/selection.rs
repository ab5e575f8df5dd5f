//! The selection on the stage, and the state that determines what the next click does: an open menu, or a tool that's
//! waiting for the other end of a link.

use super::canvas::{Canvas, RecordId};
use super::menu;
use super::menu::Menu;
use crate::base::logs::LogLine;
use crate::base::{EventId, SimTime, TopicPartition};
use crate::session::Session;
use std::sync::Arc;
use terrarium_model::caption::WhyTarget;
use terrarium_model::events::EventFilter;
use terrarium_model::link::Question;
use terrarium_model::logs::LogFilter;
use terrarium_model::scene::{BrokerView, Scene};
use terrarium_model::stage::controls::power_command;
use terrarium_model::stage::{NavDirection, Rect, Selection, Tool, tool_action};

/// A selection action.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SelectAction {
    /// Select this.
    Select(Selection),
    /// Select this, and show it in the inspector.
    Inspect(Selection),
    /// Select this, and make the inspector start with its causes.
    Explain(Selection, WhyTarget),
    /// Set the text that filters the Tables tab.
    FilterTables(String),
    /// Set the text that filters the Messages tab.
    FilterMessages(String),
    FilterLogs(LogFilter),
    FilterEvents(EventFilter),
    /// Expand a log line.
    LogLine(LogLine),
    /// Show or hide the log lines in a lesson.
    ToggleLogs,
    /// Move the selection in a direction.
    Move(NavDirection),
    /// Select what's at a position on the stage. On a record, this opens its tooltip instead of a menu.
    Press {
        x: f64,
        y: f64,
    },
    /// Open the actions for what was just selected.
    Click((f64, f64)),
    /// The record under the pointer, with its area on the stage.
    Hover(Option<(RecordId, Rect)>),
    /// Go to a message's moment and select it.
    GoToMessage(EventId, SimTime),
    /// Inspect a record, or stop inspecting it.
    Record(Option<(TopicPartition, i64)>),
    /// Open the menu for what's at a position, or for the selection if there's no position.
    Menu(Option<(f64, f64)>),
    /// Open a rack's card, next to one of its brokers.
    Rack(Arc<str>),
    /// Replace the card with the menu of all actions.
    ShowAllActions,
    CloseMenu,
    /// Run the command of a button on the stage.
    Button(String),
    /// Run the command of a card's control, and keep the card open.
    Adjust(String),
    /// Apply a tool to the selection.
    Tool(Tool),
}

#[derive(Default)]
pub(crate) struct SelectionState {
    user_selection: Option<Selection>,
    /// Whether the last press selected something whose actions can be opened.
    is_pressed: bool,
    /// The record whose tooltip is open, with its area on the stage.
    pub(crate) hovered_record: Option<(RecordId, Rect)>,
    /// The record being inspected.
    pub(crate) record: Option<(TopicPartition, i64)>,
    /// The group chosen in the Groups tab.
    pub(crate) group: Option<Arc<str>>,
    pub(crate) tables_filter: String,
    pub(crate) messages_filter: String,
    pub(crate) logs_filter: LogFilter,
    pub(crate) events_filter: EventFilter,
    pub(crate) log_line: Option<LogLine>,
    pub(crate) shows_logs: bool,
    /// What the user asked about, if they selected this by asking why.
    pub(crate) why: Option<WhyTarget>,
    pub(crate) menu: Option<Menu>,
    pub(crate) shows_all_actions: bool,
    /// The rack whose card replaces that of the menu's subject.
    pub(crate) rack: Option<Arc<str>>,
    /// The tool that's waiting for the other end of a link, and the host at the first end.
    pub(crate) armed_tool: Option<(Tool, u32)>,
    /// Why the last action did nothing. The next action clears it.
    pub(crate) hint: Option<String>,
    /// The selection that was last scrolled into view.
    revealed: Option<Selection>,
    is_menu_focused: bool,
}

impl SelectionState {
    /// Handles a selection action, such as a click on the stage.
    pub(crate) fn update(&mut self, action: SelectAction, session: &Session, canvas: &Canvas) {
        match action {
            SelectAction::Select(selection) | SelectAction::Inspect(selection) => self.select(selection, session),
            SelectAction::Explain(selection, target) => {
                self.select(selection, session);
                self.why = Some(target);
            }
            SelectAction::FilterTables(text) => self.tables_filter = text,
            SelectAction::FilterMessages(text) => self.messages_filter = text,
            SelectAction::FilterLogs(filter) => self.logs_filter = filter,
            SelectAction::FilterEvents(filter) => self.events_filter = filter,
            SelectAction::LogLine(line) => self.log_line = Some(line),
            SelectAction::ToggleLogs => self.shows_logs = !self.shows_logs,
            SelectAction::Move(direction) => {
                let Some(from) = self.selected(session) else { return };
                if let Some(to) = from.moved_in(direction, &canvas.screen.rows()) {
                    self.select(to, session);
                }
            }
            SelectAction::Press { x, y } => {
                let hit = canvas.screen.actor_at(x, y);
                self.menu = None;
                self.hover(canvas.screen.record_at(x, y), session);
                self.is_pressed = hit.is_some() && self.armed_tool.is_none() && self.hovered_record.is_none();
                if let Some(hit) = hit {
                    self.select(hit, session);
                }
            }
            SelectAction::Click((x, y)) => {
                if std::mem::take(&mut self.is_pressed) {
                    self.menu = self.selected(session).map(|subject| Menu { subject, x, y });
                }
            }
            SelectAction::Hover(record) => self.hover(record, session),
            SelectAction::GoToMessage(id, at) => {
                self.user_selection = Some(Selection::Packet(id));
                self.record = None;
                session.seek_to_message(id, at);
            }
            SelectAction::Record(record) => {
                if let Some((tp, offset)) = record.clone() {
                    session.send_query(Question::Record(tp, offset));
                }
                self.record = record;
            }
            SelectAction::Menu(position) => self.open_menu(position, session, canvas),
            SelectAction::Rack(name) => {
                let is_inside = |broker: &BrokerView| broker.rack.as_ref() == Some(&name);
                let broker =
                    session.with_player(|it| it.scene().brokers.iter().find(|it| is_inside(it.1)).map(|it| *it.0));
                self.menu = broker.flatten().map(|id| Menu { subject: Selection::Broker(id), x: 0.0, y: 0.0 });
                (self.rack, self.is_menu_focused) = (Some(name), false);
            }
            SelectAction::ShowAllActions => (self.shows_all_actions, self.is_menu_focused) = (true, false),
            SelectAction::CloseMenu => self.menu = None,
            SelectAction::Button(line) | SelectAction::Adjust(line) => session.run_control(&line),
            SelectAction::Tool(tool) => self.use_tool(tool, session),
        }
    }

    /// Scrolls to a new selection, and moves the focus into a menu or back out of it. Call this after rendering.
    pub(crate) fn after_render(&mut self, shown: Option<&Selection>, canvas: &Canvas) {
        if let Some(selected) = shown.filter(|_| shown != self.revealed.as_ref()) {
            canvas.scroll_into_view(selected);
            self.revealed = Some(selected.clone());
        }
        self.shows_all_actions &= self.menu.is_some();
        self.rack.take_if(|_| self.menu.is_none());
        if self.menu.is_some() != self.is_menu_focused {
            self.is_menu_focused = self.menu.is_some();
            if self.is_menu_focused { menu::focus_first() } else { super::focus(&canvas.node) }
        }
    }

    /// Scrolls to the selection again, because the stage's size has changed.
    pub(crate) fn reveal_again(&mut self) {
        self.revealed = None;
    }

    fn hover(&mut self, record: Option<(RecordId, Rect)>, session: &Session) {
        session.request_tooltip_record(record.as_ref().map(|((tp, _, offset), _)| (tp.clone(), *offset)));
        self.hovered_record = record;
    }

    /// Whether the user selected this, as opposed to it being the default.
    pub(crate) fn is_user_selection(&self, selection: &Selection) -> bool {
        self.user_selection.as_ref() == Some(selection)
    }

    /// Goes back to the default selection.
    pub(crate) fn deselect(&mut self) {
        self.user_selection = None;
    }

    /// Closes the menu and the tooltip, and cancels the tool. Returns whether any of them was active.
    pub(crate) fn dismiss(&mut self) -> bool {
        self.hint = None;
        let had_popup = self.menu.take().is_some() | self.hovered_record.take().is_some();
        self.armed_tool.take().is_some() || had_popup
    }

    /// Returns the user's selection if it still exists, or else the first partition or node.
    pub(crate) fn selected(&self, session: &Session) -> Option<Selection> {
        let exists = |s: &Selection| session.with_player(|p| s.exists(p.scene(), p.flights())).unwrap_or(false);
        // A message stays selected after it has been delivered.
        let was_delivered = |selection: &Selection| match selection {
            Selection::Packet(id) => session.with_player(|p| p.messages().iter().any(|m| m.id == *id)).unwrap_or(false),
            _ => false,
        };
        let first = || session.with_player(|p| default_selection(p.scene())).flatten();
        self.user_selection.clone().filter(|s| exists(s) || was_delivered(s)).or_else(first)
    }

    /// Returns the selected partition, or the one related to the selection, or else the first one.
    pub(crate) fn partition(&self, session: &Session) -> Option<TopicPartition> {
        let selected = self.selected(session).and_then(|s| s.partition().cloned());
        selected.or_else(|| session.with_player(|p| first_partition(p.scene())).flatten())
    }

    /// Selects something. If a tool is waiting for the other end of a link, this applies the tool.
    fn select(&mut self, selection: Selection, session: &Session) {
        self.hint = None;
        self.record = None;
        self.why = None;
        if let Selection::Packet(id) = selection {
            session.dissect(id);
        }
        let host = session.with_player(|p| selection.host(p.scene())).flatten();
        match (self.armed_tool.take(), host) {
            (Some((tool, from)), Some(to)) if from != to => {
                let link = Selection::link(from, to);
                self.user_selection = Some(link.clone());
                self.apply_tool(tool, &link, session);
            }
            _ => self.user_selection = Some(selection),
        }
    }

    /// Applies a tool to the selection. If a link tool is applied to a host, it waits for the other end.
    fn use_tool(&mut self, tool: Tool, session: &Session) {
        self.hint = None;
        self.menu = None;
        if self.armed_tool.take().is_some_and(|(armed, _)| armed == tool) {
            return;
        }
        let Some(selected) = self.selected(session) else {
            self.hint = Some("There’s nothing to use this on yet.".into());
            return;
        };
        let host = session.with_player(|p| selected.host(p.scene())).flatten();
        match host.filter(|_| tool.wants_link()) {
            Some(host) => self.armed_tool = Some((tool, host)),
            None => self.apply_tool(tool, &selected, session),
        }
    }

    fn apply_tool(&mut self, tool: Tool, selection: &Selection, session: &Session) {
        // Like the power button, the key for a crash also starts a process that's down.
        let line = |scene: &Scene| {
            let start = || power_command(scene, selection.host(scene)?).filter(|_| tool == Tool::Crash);
            tool_action(tool, selection, scene).map(|action| action.line).or_else(|| Some(start()?.line))
        };
        match session.with_player(|p| line(p.scene())).flatten() {
            Some(line) => session.run_command(&line),
            None => {
                let name = session.with_player(|p| selection.name(p.scene())).unwrap_or_default();
                self.hint = Some(menu::no_effect_hint(tool, &name));
            }
        }
    }

    fn open_menu(&mut self, position: Option<(f64, f64)>, session: &Session, canvas: &Canvas) {
        if let Some(hit) = position.and_then(|(x, y)| canvas.screen.actor_at(x, y)) {
            self.armed_tool = None;
            self.select(hit, session);
        }
        let Some(selected) = self.selected(session) else { return };
        let (x, y) = position
            .or_else(|| canvas.screen.area_of(&selected).map(|area| (area.center(), area.bottom())))
            .unwrap_or((40.0, 40.0));
        (self.menu, self.rack) = (Some(Menu { subject: selected, x, y }), None);
    }
}

fn default_selection(scene: &Scene) -> Option<Selection> {
    let broker = || scene.brokers.keys().next().map(|id| Selection::Broker(*id));
    let controller = || scene.controllers.keys().next().map(|id| Selection::Controller(*id));
    first_partition(scene).map(Selection::Partition).or_else(broker).or_else(controller)
}

/// Returns the first partition, preferring visible user topics to internal ones.
fn first_partition(scene: &Scene) -> Option<TopicPartition> {
    let user_partition = scene
        .partitions
        .keys()
        .find(|tp| !terrarium_model::scene::is_system_topic(&tp.topic) && !scene.is_application_topic(&tp.topic));
    user_partition.or_else(|| scene.partitions.keys().next()).cloned()
}
