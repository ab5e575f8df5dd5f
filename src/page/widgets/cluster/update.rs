//! What each [`Action`] does.

use super::panels::Panel;
use super::parts::{PARTS, Part};
use super::{Action, Cluster, Opening};
use crate::session::Phase;
use crate::store::own;
use crate::widgets::panels::{bottom, groups};
use crate::widgets::shell::ShellAction;
use crate::widgets::stage::choice::{Choice, SelectAction};
use crate::widgets::stage::export::Export;
use crate::widgets::stage::speech::Speech;
use crate::widgets::terminal::{self, TerminalAction};
use crate::widgets::{dialog, notices, stage};
use terrarium_model::compare::Sides;
use terrarium_model::experiment::ClusterNumbers;
use terrarium_model::forms::{Addition, Draft};
use terrarium_model::lesson::Step;
use terrarium_model::link::{Question, ToWorker};
use terrarium_model::picture::Detail;
use terrarium_model::playback::{Goal, Player};
use terrarium_model::route::{Dialog, Tab, View};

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
            Action::Export(Export::Frame) => return self.export(Export::Frame),
            // During playback, the parts re-render in turns. When paused, they all have to be up to date.
            Action::Refresh if self.session.playing() => self.parts.next(),
            Action::Typing(typing) if typing.stays_inside() => self.parts.one(Part::Terminal),
            _ => self.parts.all(),
        }
        if self.needs_detour(&action) {
            let selection = self.selected().filter(|selected| self.choice.is_chosen(selected));
            self.start_detour(selection.map(|it| SelectAction::This(it).into()).into_iter().chain([action]).collect());
        } else {
            self.apply(action);
        }
        self.is_shown
    }

    /// Whether an action would change the run that's being presented.
    fn needs_detour(&self, action: &Action) -> bool {
        let is_slide = self.session.is_for_lessons() && self.lesson.step != Step::Task;
        let is_scenario = !self.session.is_for_lessons() && self.offers_detour();
        let is_question = matches!(action, Action::Open(Dialog::WhatIf));
        self.route.present
            && ((is_slide || is_scenario) && action.is_intervention() || self.session.is_for_lessons() && is_question)
    }

    pub(super) fn apply(&mut self, action: Action) {
        match action {
            Action::Refresh => {
                let sender = self.sender.clone();
                self.speech.hear(&self.session, move || sender.send_message(Action::Refresh));
                self.ask_again();
                self.remember_loss();
            }
            Action::Opened => {
                self.canvas.forget();
                self.choice = Choice::default();
                self.speech = Speech::default();
                self.queries = Queries::default();
                if self.session.with(|player| terrarium_model::scene::is_recording(player.scene())) == Some(true) {
                    self.choice.messages_filter = terrarium_model::filter::REAL_CLIENTS.into();
                    if self.route.tab == Tab::default() {
                        self.open_tab(Tab::Log);
                    }
                }
            }
            Action::Crashed => {
                // A dialog or a comparison would repeat its request, even after a reload.
                self.route.dialog = None;
                if let Some(text) = notices::crash_text(&self.session).filter(|_| !self.is_shown) {
                    self.shell.error(text);
                }
            }
            Action::Branched(pair) => {
                if matches!(self.route.dialog, None | Some(Dialog::WhatIf)) {
                    self.route.dialog = Some(Dialog::Compare(Sides::Branches(pair)));
                }
            }
            Action::Recorded(text) => self.shell.visit(View::Make(own::add_draft(&text))),
            Action::StartOver => {
                self.session.start_over();
                self.load(Opening::Link);
            }
            Action::Time(action) => {
                self.choice.pointed = None;
                action.pass(&self.session, self.preferences.still);
            }
            Action::Add(_) | Action::Detour | Action::Choose(SelectAction::Tool(_))
                if self.session.phase() != Phase::Open =>
            {
                self.choice.hint = Some("The cluster is still starting. Try again when it’s running.".into());
            }
            Action::Play(on) => self.session.play(on),
            Action::Choose(action) => self.choose(action),
            Action::Typing(action) => self.type_in(action),
            Action::Panel(panel, open) => {
                self.choice.menu = None;
                self.set_panel(panel, open);
            }
            Action::Suggest(suggestion) => self.suggest(suggestion),
            Action::Export(action) => {
                self.export(action);
            }
            Action::Open(dialog) => self.open(dialog),
            Action::Step(step) => {
                self.dialog.focus.has_stepped = self.dialog.step.replace(step).is_none();
                self.route.dialog = Some(step.begin(&self.session));
            }
            Action::Close => self.route.dialog = None,
            Action::Leave => match () {
                () if self.choice.leave() || self.route.dialog.take().is_some() => {}
                () if self.route.detour => self.shell.send(ShellAction::Return),
                () => self.route.present = false,
            },
            Action::Tab(tab) => self.show(tab),
            Action::TabNumber(n) => {
                if let Some(tab) = n.checked_sub(1).and_then(|n| bottom::offered(self).get(n).copied()) {
                    self.apply(bottom::open(tab));
                }
            }
            Action::Group(group) => {
                self.choice.group = Some(group);
                self.show(Tab::Groups);
            }
            Action::Tall(tall) => {
                self.panels.tall = tall;
                self.choice.reveal_again();
            }
            // A detour stays in the mode of its view, and a presentation would give away an assessment's answers.
            Action::Present
                if self.route.detour || !self.route.present && !crate::store::playlist::can_present(&self.route) => {}
            Action::Present => self.route.present = !self.route.present && !self.lesson.is_graded,
            Action::Detour => self.start_detour(Vec::new()),
            Action::Clicker(key) => {
                if let Some(action) = self.shortcuts.clicked(&key) {
                    self.sender.send_message(action);
                }
            }
            Action::Lesson(_) => {}
            Action::Zoom(by) => self.canvas.zoom = by.from(self.canvas.zoom),
            Action::Add(addition) => self.add(addition),
            Action::Do(line) => self.run(&line),
            Action::Ask(question) => self.session.question(question),
            Action::Saves(request) => {
                if matches!(request, ToWorker::OpenKept { .. }) {
                    self.route.dialog = None;
                }
                self.session.about_saves(&request);
            }
            Action::Import { bytes, title } => self.session.import_file(bytes, title),
            Action::Load(opening) => self.load(opening),
            Action::CompareRuns => {
                self.shell
                    .to
                    .experiments
                    .send(self.session.with(|player| ClusterNumbers::of(player.scene())).flatten());
                self.shell.visit(View::Experiments(String::new()));
            }
        }
    }

    /// Runs a command. An audience needs to see its effect, so a presentation starts playing.
    fn run(&mut self, line: &str) {
        self.choice.menu = None;
        if self.route.present { self.run_and_play(line) } else { self.session.command(line) }
    }

    fn choose(&mut self, action: SelectAction) {
        let is_in_use = self.has_panels() && (self.panels.inspector || self.panels.toolbox || self.has_drawer());
        match action {
            SelectAction::Menu(_) | SelectAction::Click(_) | SelectAction::Tool(_) if !self.can_act() => return,
            // A click on the background clears the selection, unless an open panel is using it.
            SelectAction::Press { .. } if !is_in_use => self.choice.deselect(),
            SelectAction::Explain(_) if !self.has_room_for_inspector() => self.panels.tall = true,
            SelectAction::Inspect(_) | SelectAction::Visit(..) => self.show_inspector(),
            SelectAction::Record(Some(_)) if !self.panels.inspector => self.set_panel(Panel::Inspector, true),
            _ => {}
        }
        self.choice.update(action, &self.session, &self.canvas);
    }

    fn type_in(&mut self, action: TerminalAction) {
        match action {
            TerminalAction::Begin => self.open_tab(Tab::Terminal),
            TerminalAction::Leave => {
                // A terminal that covers the stage closes.
                if self.route.present || terminal::place(self) == Some(terminal::Place::Full) {
                    self.set_panel(Panel::Drawer, self.preferences.detail == Detail::Expert);
                }
                stage::focus(&self.canvas.node);
            }
            _ => {}
        }
        let is_move = action == TerminalAction::Submit && (self.lesson.step == Step::Task || self.route.present);
        self.prompt.update(action, &self.session);
        // A challenge or a slide is paused, and a typed command needs time to have an effect.
        if is_move && self.session.typed().last().is_some_and(|typed| !typed.line.contains("kafka-")) {
            self.session.play_on();
        }
    }

    fn open(&mut self, dialog: Dialog) {
        if self.route.dialog.as_ref() == Some(&dialog) {
            self.route.dialog = None;
        } else if self.is_sandbox || dialog != Dialog::Sessions {
            self.choice.menu = None;
            self.dialog.step = None;
            dialog::ask(&dialog, self);
            self.route.dialog = Some(dialog);
        }
    }

    fn show(&mut self, tab: Tab) {
        self.open_tab(tab);
        self.choice.reveal_again();
        self.ask_for_tab();
    }

    fn add(&mut self, addition: Addition) {
        let topic = self.partition().map(|tp| tp.topic.to_string());
        let draft = self.session.with(|player| Draft::new(addition, player.scene(), topic.as_deref())).flatten();
        self.choice.hint = match draft.map(|draft| (draft.line(), draft.mistake())) {
            None => Some(format!("{}: there’s no topic yet. Add one first.", addition.label())),
            Some((_, Some((_, wrong)))) => Some(wrong),
            Some((line, None)) => {
                self.run(&line);
                None
            }
        };
    }

    /// Requests what the open tab shows.
    fn ask_for_tab(&self) {
        if self.route.tab == Tab::Metrics {
            self.session.question(Question::Metrics);
        }
        if let Some(group) = groups::chosen(self).filter(|_| self.route.tab == Tab::Groups) {
            self.session.question(Question::Rebalances(group));
        }
    }

    /// Repeats the open queries, because their results may have changed.
    fn ask_again(&mut self) {
        self.queries.refreshes += 1;
        let version = self.session.with(Player::version);
        let is_first = self.queries.version.is_none();
        let is_due = is_first || !self.session.playing() || self.queries.refreshes.is_multiple_of(6 * PARTS);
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
            dialog::ask(dialog, self);
        }
        if self.route.tab == Tab::Records {
            self.session.browse_again();
        }
        if let Some(Dialog::Configs(owner)) = &self.route.dialog {
            self.session.question(Question::Settings(owner.clone()));
        }
        if let Some((tp, offset)) = &self.choice.record {
            self.session.question(Question::Record(tp.clone(), *offset));
        }
        self.ask_for_tab();
    }
}
