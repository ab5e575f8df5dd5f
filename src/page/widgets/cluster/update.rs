//! What each [`Action`] does.

use super::parts::{PART_COUNT, Part};
use super::{Action, Cluster, OpenRequest};
use crate::browser::dom;
use crate::session::Phase;
use crate::store::custom_lessons;
use crate::widgets::panels::{drawer, groups};
use crate::widgets::shell::ShellAction;
use crate::widgets::stage::announcer::Announcer;
use crate::widgets::stage::export::ExportAction;
use crate::widgets::stage::selection::{SelectAction, SelectionState};
use crate::widgets::terminal::TerminalAction;
use crate::widgets::{dialog, notices, stage};
use terrarium_model::compare::Sides;
use terrarium_model::experiment::ClusterNumbers;
use terrarium_model::forms::{Addition, Draft};
use terrarium_model::lesson::Step;
use terrarium_model::link::{Instruction, Question};
use terrarium_model::playback::{Goal, Player};
use terrarium_model::route::{Dialog, Section, Tab, View};
use terrarium_model::stage::cards::settings_owner;
use terrarium_model::stage::controls::remove_member_command;

/// When the open panels and dialogs last asked the worker for their data.
#[derive(Default)]
pub(super) struct Queries {
    refreshes: usize,
    /// The scene's version at the time.
    version: Option<u64>,
}

impl Cluster {
    /// Performs an action, and returns whether the view has to be rendered again.
    pub(crate) fn update(&mut self, action: Action) -> bool {
        match &action {
            Action::Export(ExportAction::Frame) => return self.export(ExportAction::Frame),
            // During playback, the parts re-render in turns. When paused, they all have to be up to date.
            Action::Refresh if self.session.is_playing() => self.parts.invalidate_next(),
            Action::Terminal(terminal_action) if terminal_action.affects_only_terminal() => {
                self.parts.invalidate(Part::Terminal)
            }
            _ => self.parts.invalidate_all(),
        }
        if self.needs_detour(&action) {
            let selection = self.selected().filter(|selected| self.selection.is_user_selection(selected));
            self.start_detour(
                selection.map(|it| SelectAction::Select(it).into()).into_iter().chain([action]).collect(),
            );
        } else {
            self.apply(action);
        }
        self.is_shown
    }

    /// Whether an action would change the run that's being presented.
    fn needs_detour(&self, action: &Action) -> bool {
        let is_slide = self.session.is_for_lessons() && self.lesson.step != Step::Task;
        let is_scenario = !self.session.is_for_lessons() && self.offers_detour();
        let is_question = matches!(action, Action::Open(Dialog::WhatIf) | Action::Tab(Tab::Episodes));
        self.route.present
            && ((is_slide || is_scenario) && action.is_intervention() || self.session.is_for_lessons() && is_question)
    }

    pub(super) fn apply(&mut self, action: Action) {
        match action {
            Action::Refresh => {
                let sender = self.sender.clone();
                self.announcer.update(&self.session, move || sender.send_message(Action::Refresh));
                self.refresh_queries();
                self.follow_episodes();
            }
            Action::Opened => {
                self.canvas.reset();
                self.selection = SelectionState::default();
                self.reset_episodes();
                self.announcer = Announcer::default();
                self.queries = Queries::default();
                if self.session.with_player(|player| terrarium_model::scene::is_recording(player.scene())) == Some(true)
                {
                    self.selection.messages_filter = terrarium_model::filter::REAL_CLIENTS.into();
                    if self.route.tab == Tab::default() {
                        self.open_tab(Tab::Log);
                    }
                }
            }
            Action::Crashed => {
                // A dialog or a comparison would repeat its request, even after a reload.
                self.route.dialog = None;
                if let Some(text) = notices::crash_text(&self.session).filter(|_| !self.is_shown) {
                    self.shell.show_error(text);
                }
            }
            Action::Branched(pair) => {
                if matches!(self.route.dialog, None | Some(Dialog::WhatIf)) {
                    self.route.dialog = Some(Dialog::Compare(Sides::Branches(pair)));
                }
            }
            Action::Recorded(text) => self.shell.visit(View::Make(custom_lessons::add_draft(&text))),
            Action::StartOver => {
                self.session.start_over();
                self.load(OpenRequest::Link);
            }
            Action::Playback(action) => {
                self.selection.hovered_record = None;
                action.perform(&self.session, self.preferences.reduced_motion);
            }
            Action::Add(_) | Action::Detour | Action::Select(SelectAction::Tool(_))
                if self.session.phase() != Phase::Open =>
            {
                self.selection.hint = Some("The cluster is still starting. Try again when it’s running.".into());
            }
            Action::Play(on) => self.session.set_playing(on),
            Action::Select(action) => self.handle_select_action(action),
            Action::Terminal(action) => self.handle_terminal_action(action),
            Action::Episode(action) => {
                self.handle_episode_action(action);
                self.request_tab_data();
            }
            Action::ToggleChart(series) => self.panels.charts[series as usize] ^= true,
            Action::ZoomCharts(is_on) => self.panels.charts_only_episode = is_on,
            Action::StepEveryEvent(is_on) => self.panels.steps_every_event = is_on,
            Action::Suggest(suggestion) => self.suggest(suggestion),
            Action::Export(action) => {
                self.export(action);
            }
            Action::Open(dialog) => self.toggle_dialog(dialog),
            Action::Step(step) => {
                self.dialog.focus.has_stepped = self.dialog.step.replace(step).is_none();
                self.route.dialog = Some(step.start(&self.session));
            }
            Action::Close => self.route.dialog = None,
            Action::Dismiss => match () {
                () if self.selection.dismiss() || self.route.dialog.take().is_some() => {}
                () if self.presents_episode() => self.show_tab(Tab::Closed),
                () if self.route.detour => self.shell.send(ShellAction::Return),
                () => self.route.present = false,
            },
            Action::Tab(tab) => self.show_tab(tab),
            Action::TabNumber(n) => {
                if let Some(section) = n.checked_sub(1).and_then(|n| self.sections().get(n)) {
                    self.apply(drawer::open_action(self, *section));
                }
            }
            Action::Group(group) => {
                self.selection.group = Some(group);
                self.request_tab_data();
            }
            Action::ExpandPanel(tall) => {
                self.panels.is_expanded = tall;
                self.selection.reveal_again();
            }
            // A detour stays in the mode of its view, and a presentation would give away an assessment's answers.
            Action::Present
                if self.route.detour || !self.route.present && !crate::store::playlist::can_present(&self.route) => {}
            Action::Present => self.route.present = !self.route.present && !self.lesson.is_graded,
            Action::Detour => self.start_detour(Vec::new()),
            Action::Clicker(key) => {
                if let Some(action) = self.shortcuts.clicker_action(&key) {
                    self.sender.send_message(action);
                }
            }
            Action::Lesson(_) => {}
            Action::Zoom(zoom) => self.canvas.zoom = zoom.apply(self.canvas.zoom),
            Action::Add(addition) => self.add(addition),
            Action::RemoveMember => self.remove_member(),
            Action::RunCommand(line) => self.run_command(&line),
            Action::Query(question) => self.session.send_query(question),
            Action::ExportSave(key) => self.session.export(key),
            Action::RecordLesson => self.session.record_lesson(),
            Action::Saves(request) => {
                if matches!(request, Instruction::OpenSave { .. }) {
                    self.route.dialog = None;
                }
                self.session.manage_saves(&request);
            }
            Action::Import { bytes, title } => self.session.import_file(bytes, title),
            Action::Load(opening) => self.load(opening),
            Action::CompareRuns => {
                self.shell
                    .inboxes
                    .experiments
                    .send(self.session.with_player(|player| ClusterNumbers::of(player.scene())).flatten());
                self.shell.visit(View::Experiments(String::new()));
            }
        }
    }

    /// Runs a command. An audience needs to see its effect, so a presentation starts playing.
    fn run_command(&mut self, line: &str) {
        self.selection.menu = None;
        self.await_episode();
        if self.route.present {
            self.run_and_play(line)
        } else if self.session.is_for_lessons() {
            self.session.run_command(line)
        } else {
            self.session.run_control(line)
        }
    }

    fn handle_select_action(&mut self, action: SelectAction) {
        match &action {
            SelectAction::Menu(_) | SelectAction::Click(_) | SelectAction::Tool(_) if !self.can_act() => return,
            // The drawer has just made the stage narrower, so something else is under the pointer now.
            SelectAction::Press { .. } | SelectAction::Click(_) | SelectAction::Button(_)
                if self.episodes.is_opening() =>
            {
                return;
            }
            // A click on the background clears the selection, unless the drawer is using it.
            SelectAction::Press { .. } if !self.has_drawer() => self.selection.deselect(),
            SelectAction::Button(line) => return self.sender.send_message(Action::RunCommand(line.clone())),
            SelectAction::Tool(_) | SelectAction::Adjust(_) => self.await_episode(),
            SelectAction::Explain(..) => {
                // The causes come first, and an open inspector may be scrolled past them.
                if let Some(inspector) = dom::find(".insp") {
                    inspector.set_scroll_top(0);
                }
                self.open_tab(Tab::Inspector);
            }
            SelectAction::Inspect(_) | SelectAction::GoToMessage(..) | SelectAction::Record(Some(_)) => {
                self.selection.menu = None;
                self.open_tab(Tab::Inspector);
            }
            _ => {}
        }
        self.selection.update(action, &self.session, &self.canvas);
        self.request_card_data();
    }

    fn remove_member(&mut self) {
        let selected = self.selected().filter(|it| self.selection.is_user_selection(it));
        match self.session.with_player(|player| remove_member_command(player.scene(), selected.as_ref())).flatten() {
            Some(command) => self.run_command(&command.line),
            None => self.selection.hint = Some("There’s no running member to shut down.".into()),
        }
    }

    /// Asks for the settings that the open card shows.
    fn request_card_data(&self) {
        let subject = self.selection.menu.as_ref().filter(|_| self.shows_card()).map(|menu| &menu.subject);
        let owner = subject.and_then(|it| self.session.with_player(|player| settings_owner(it, player.scene()))?);
        if let Some(owner) = owner {
            self.session.send_query(Question::Settings(owner));
        }
    }

    fn handle_terminal_action(&mut self, action: TerminalAction) {
        match action {
            TerminalAction::Open => self.open_tab(Tab::Terminal),
            TerminalAction::Leave => {
                // A terminal that covers the stage closes.
                if self.route.present || drawer::covers_stage(self) {
                    self.open_tab(Tab::Closed);
                }
                stage::focus(&self.canvas.node);
            }
            _ => {}
        }
        let is_move = action == TerminalAction::Submit && (self.lesson.step == Step::Task || self.route.present);
        self.prompt.update(action, &self.session);
        // A challenge or a slide is paused, and a typed command needs time to have an effect.
        if is_move && self.session.terminal_entries().last().is_some_and(|entry| !entry.kind.is_tool()) {
            self.session.resume();
        }
    }

    fn toggle_dialog(&mut self, dialog: Dialog) {
        if self.route.dialog.as_ref() == Some(&dialog) {
            self.route.dialog = None;
        } else if self.is_sandbox || dialog != Dialog::Sessions {
            self.selection.menu = None;
            self.dialog.step = None;
            dialog::request_data(&dialog, self);
            self.route.dialog = Some(dialog);
        }
    }

    fn show_tab(&mut self, tab: Tab) {
        self.selection.menu = None;
        self.open_tab(tab);
        self.selection.reveal_again();
        self.request_tab_data();
    }

    fn add(&mut self, addition: Addition) {
        let topic = self.partition().map(|tp| tp.topic.to_string());
        let draft = self.session.with_player(|player| Draft::new(addition, player.scene(), topic.as_deref())).flatten();
        self.selection.hint = match draft.map(|draft| (draft.line(), draft.mistake())) {
            None => Some(format!("{}: there’s no topic yet. Add one first.", addition.label())),
            Some((_, Some((_, error)))) => Some(error),
            Some((line, None)) => {
                self.run_command(&line);
                None
            }
        };
    }

    fn request_tab_data(&self) {
        if self.section() == Some(Section::Charts) {
            self.session.send_query(Question::Metrics);
        }
        let lists_episodes =
            self.route.tab == Tab::Episodes && (self.shows_episode_list() || self.episode_list().open.is_none());
        if let Some(group) = groups::selected_group(self).filter(|_| lists_episodes) {
            self.session.send_query(Question::Rebalances(group));
        }
    }

    /// Repeats the open queries, because their results may have changed.
    fn refresh_queries(&mut self) {
        self.queries.refreshes += 1;
        let version = self.session.with_player(Player::version);
        let is_first = self.queries.version.is_none();
        let is_due = is_first || !self.session.is_playing() || self.queries.refreshes.is_multiple_of(6 * PART_COUNT);
        if version == self.queries.version || !is_due {
            return;
        }
        self.queries.version = version;
        // In a lesson, the step determines the time.
        if let Some(at) = self.route.moment.take().filter(|_| is_first && !self.session.is_for_lessons()) {
            self.session.seek(Goal::Time(at));
        }
        if is_first && let Some(dialog) = &self.route.dialog {
            // The URL opened this dialog, so nothing has requested its data yet.
            dialog::request_data(dialog, self);
        }
        if self.route.tab == Tab::Records {
            self.session.browse_again();
        }
        if let Some(Dialog::Configs(owner)) = &self.route.dialog {
            self.session.send_query(Question::Settings(owner.clone()));
        }
        if let Some((tp, offset)) = &self.selection.record {
            self.session.send_query(Question::Record(tp.clone(), *offset));
        }
        self.request_card_data();
        self.request_tab_data();
    }
}
