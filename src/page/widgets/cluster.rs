//! A cluster on screen: a session, with its stage, selection, terminal, panels, and dialogs.
//!
//! A view owns one, passes it the component's lifecycle, and lays its widgets out.

mod action;
pub(crate) mod embedding;
pub(crate) mod frame;
mod keys;
mod open_request;
pub(crate) mod panels;
pub(crate) mod parts;
mod update;

use super::episodes::{self, EpisodeAction};
use super::shell::{Shell, ShellAction, ViewProps};
use super::stage::announcer::Announcer;
use super::stage::canvas::Canvas;
use super::stage::export::Exporter;
use super::stage::screen::Screen;
use super::stage::selection::SelectionState;
use super::stage::{self, breakpoints, menu, tooltip};
use super::terminal::prompt::Prompt;
use super::terms::{CardSubject, TermCards};
use super::{compare, dialog, notices};
use crate::base::TopicPartition;
use crate::browser::{download, url};
use crate::session::{Event, Session};
use crate::store::preferences::Preferences;
pub(crate) use action::{Action, LessonKey, Sender};
use embedding::EmbeddingPage;
use frame::FrameLoop;
use keys::Shortcuts;
pub(crate) use open_request::OpenRequest;
use panels::Panels;
use parts::{Part, PartCache};
use std::rc::Rc;
use terrarium_model::lesson::Step;
use terrarium_model::route::Route;
use terrarium_model::stage::Selection;
use yew::prelude::*;

/// What the widgets need to know about the lesson that a cluster belongs to.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct LessonStatus {
    pub(crate) step: Step,
    /// Whether the learner is still diagnosing a problem, so the page must not reveal the cause.
    pub(crate) hides_causes: bool,
    /// Whether the lesson is an unanswered question of an assessment.
    pub(crate) is_graded: bool,
    /// Whether the challenge is solved, and the message, if the caption has to show it.
    pub(crate) outcome: Option<(bool, Option<String>)>,
    pub(crate) latest_move: Option<String>,
    /// Why the challenge can't take a move yet.
    pub(crate) not_ready: Option<&'static str>,
    pub(crate) moved_at: Option<crate::base::SimTime>,
    /// The prediction that was decided during this visit, and whether it was right.
    pub(crate) prediction: Option<(usize, bool)>,
    pub(crate) is_solved: bool,
}

pub(crate) struct Cluster {
    pub(crate) session: Rc<Session>,
    pub(crate) sender: Sender,
    pub(crate) shell: Shell,
    pub(crate) preferences: Preferences,
    /// The view's route. [`Self::commit`] puts changes to it in the URL.
    pub(crate) route: Route,
    /// The route as the root knows it.
    reported: Route,
    pub(crate) is_shown: bool,
    /// Whether this is the user's own cluster, which has the saved sessions.
    pub(crate) is_sandbox: bool,
    /// The program that an open task is about.
    pub(crate) program: Option<String>,
    /// The time of day when the cluster started, in seconds, if the clock should show the time of day.
    pub(crate) start_of_day: Option<u32>,
    pub(crate) lesson: LessonStatus,
    pub(crate) canvas: Canvas,
    pub(crate) selection: SelectionState,
    pub(crate) panels: Panels,
    pub(crate) episodes: episodes::State,
    pub(crate) prompt: Prompt,
    pub(crate) dialog: dialog::State,
    pub(crate) exporter: Exporter,
    /// The live caption and its screen reader announcements.
    pub(crate) announcer: Announcer,
    pub(crate) parts: PartCache,
    queries: update::Queries,
    shortcuts: Shortcuts,
    embedder: Option<EmbeddingPage>,
    _frames: FrameLoop,
}

impl Cluster {
    /// Creates a view's cluster. The view passes what `send` receives to [`Self::update`].
    pub(crate) fn new(session: Rc<Session>, props: &ViewProps, send: Callback<Action>) -> Self {
        let (sender, canvas) = (Sender(send), Canvas::default());
        forward_events(&session, sender.clone(), props.shell.clone());
        let refresh = sender.callback(|()| Action::Refresh);
        let mut cluster = Self {
            _frames: FrameLoop::start(session.clone(), canvas.screen.clone(), canvas.options.clone(), refresh),
            shortcuts: Shortcuts::new(sender.clone()),
            session,
            sender,
            shell: props.shell.clone(),
            preferences: props.preferences,
            route: props.route.clone(),
            reported: props.route.clone(),
            is_shown: false,
            is_sandbox: false,
            program: None,
            start_of_day: None,
            lesson: LessonStatus::default(),
            canvas,
            selection: SelectionState::default(),
            panels: Panels::default(),
            episodes: episodes::State::default(),
            prompt: Prompt::new(),
            dialog: dialog::State::default(),
            exporter: Exporter::default(),
            announcer: Announcer::default(),
            parts: PartCache::default(),
            queries: update::Queries::default(),
            embedder: None,
        };
        cluster.session.set_visible(false);
        cluster.changed(props);
        cluster
    }

    /// Takes the view's new props.
    pub(crate) fn changed(&mut self, props: &ViewProps) {
        let is_new_dialog = props.route.dialog != self.route.dialog;
        self.preferences = props.preferences;
        self.route.clone_from(&props.route);
        self.reported.clone_from(&props.route);
        (self.canvas.width, self.canvas.height) = props.size;
        if self.is_shown != props.is_shown {
            self.is_shown = props.is_shown;
            self.session.set_visible(self.is_shown);
            self.selection.dismiss();
            // To the embedding page, a view is still open while a detour covers it.
            self.embedder.take_if(|_| !self.is_shown && !url::page_route().detour);
            if self.embedder.is_none() {
                self.embedder = EmbeddingPage::new(self.route.embed && !self.route.detour);
            }
        }
        if self.is_shown {
            self.shell.inboxes.cluster.connect(self.sender.0.clone());
        }
        if let Some(dialog) = self.route.dialog.as_ref().filter(|_| is_new_dialog) {
            self.dialog.step = None;
            dialog::request_data(dialog, self);
        }
        self.canvas.screen.with(Screen::restyle);
        self.parts.invalidate_all();
        self.commit();
    }

    /// Brings the URL, the shortcuts, and the announcements up to date. Call this after every update.
    pub(crate) fn commit(&mut self) {
        self.shortcuts.update(self);
        if self.is_shown {
            self.announcer.announce(stage::caption::current(self), self.preferences.is_muted);
        }
        if self.route != self.reported {
            self.reported.clone_from(&self.route);
            self.shell.send(ShellAction::Update(self.route.clone()));
        }
    }

    /// Renders a view's `layout`, with the menus, dialogs, and cards that cover it.
    pub(crate) fn view(&self, layout: impl FnOnce() -> Html) -> Html {
        // The focus must move as soon as new controls appear, or it would be taken from one that's in use.
        crate::browser::dom::finish_rendering();
        if !self.is_shown {
            return Html::default();
        }
        html! {
            <>
                // A separate fragment, because a layout has a key and its siblings don't.
                <>{ compare::page(self).unwrap_or_else(layout) }</>
                { tooltip::tooltip(self) }
                { if self.shows_card() { stage::card::card(self) } else { menu::menu(self) } }
                { dialog::dialogs(self) }
                <TermCards
                    subject={Some(CardSubject::of(self))}
                    has_letter_shortcuts={self.preferences.letter_shortcuts}
                />
                { self.announcer.live_regions() }
            </>
        }
    }

    /// Updates what Yew doesn't render: the canvas, the focus, and the embedding page.
    pub(crate) fn rendered(&mut self) {
        super::panels::logs::follow_playhead();
        self.canvas.attach_screen();
        if !self.is_shown {
            return;
        }
        let look = self.stage_options();
        self.selection.after_render(look.selected.as_ref(), &self.canvas);
        self.canvas.options.replace(look);
        self.prompt.after_render();
        super::panels::drawer::restore_focus();
        let top = dialog::visible_dialog(self);
        self.dialog.focus.update(top, &self.canvas.node);
        let is_measuring = self.is_due(Part::Stage);
        if let Some(embedder) = &mut self.embedder {
            embedder.report(&self.session, &self.lesson, is_measuring);
        }
    }

    pub(crate) fn selected(&self) -> Option<Selection> {
        self.selection.selected(&self.session)
    }

    /// Returns the selected partition, or the one related to the selection, or else the first one.
    pub(crate) fn partition(&self) -> Option<TopicPartition> {
        self.selection.partition(&self.session)
    }

    /// Returns a part of the view, re-rendering it only if it's due.
    pub(crate) fn part(&self, part: Part, render: impl FnOnce() -> Html) -> Html {
        self.parts.get_or_render(part, render)
    }

    /// Whether work that belongs to a part should be done now. During playback, the parts take turns.
    pub(crate) fn is_due(&self, part: Part) -> bool {
        !self.session.is_playing() || self.parts.is_turn_of(part)
    }

    /// Renders the session's notices, the breakpoint bar, and the loading progress.
    pub(crate) fn notices(&self) -> Html {
        html! { <>{ notices::notices(self) }{ breakpoints::bar(self) }{ notices::progress(self) }</> }
    }
}

fn forward_events(session: &Session, sender: Sender, shell: Shell) {
    session.listen(move |event| match event {
        Event::Branched(pair) => sender.send_message(Action::Branched(*pair)),
        Event::RerunFinished(succeeded) => sender.send_message(EpisodeAction::RerunFinished(*succeeded)),
        Event::Recorded(Ok(text)) => sender.send_message(Action::Recorded(text.clone())),
        Event::Recorded(Err(reason)) => shell.show_error(reason.clone()),
        Event::Download(key, bytes) => download::save_bytes(&format!("kafka-terrarium-{key}.save"), bytes),
        Event::Opened => sender.send_message(Action::Opened),
        Event::Crashed => sender.send_message(Action::Crashed),
        Event::Changed | Event::Advanced | Event::Notice(_) => {}
    });
}
