//! A lesson, an incident, or an assessment's question, for a learner or in presenter mode.

mod assessment;
mod bookmark;
mod challenge;
mod explain;
mod feedback;
mod hands;
mod learner;
mod moves;
mod panel;
mod preview;
mod slides;
mod watch;

use crate::session::actions::PlaybackAction;
use crate::session::{Phase, Session};
use crate::store::{custom_lessons, playlist};
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster, LessonKey, LessonStatus};
use crate::widgets::episodes::EpisodeAction;
use crate::widgets::links::WATCH_PARAMETER;
use crate::widgets::presentation::channel::PresentedContent;
use crate::widgets::presentation::{self, Presented};
use crate::widgets::rail::{Rail, Tool};
use crate::widgets::shell::ViewProps;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::terminal::TerminalAction;
use learner::{Learner, LearnerAction, is_run_finished};
use preview::Preview;
use terrarium_course::ItemKind;
use terrarium_model::lesson::{Step, stage_action_commands, waiting_client};
use terrarium_model::route::{Dialog, Route, View};
use yew::prelude::*;

pub(crate) enum Msg {
    Cluster(Action),
    Learn(LearnerAction),
    Preview(Preview),
}

pub(crate) struct LessonView {
    id: String,
    cluster: Cluster,
    learner: Learner,
    /// Shown until the lesson opens.
    preview: Option<Preview>,
}

impl Component for LessonView {
    type Message = Msg;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let props = ctx.props();
        let View::Lesson(id) = props.route.view.clone() else { unreachable!("the route is a lesson's") };
        let mut cluster = Cluster::new(Session::for_lessons(), props, ctx.link().callback(Msg::Cluster));
        let mut learner = Learner::new(props.preferences.reduced_motion, props.is_landing);
        learner.start(&id, &props.route, &cluster.session);
        cluster.route.rest.retain(|parameter| parameter != WATCH_PARAMETER);
        if learner.has_preview && !Session::has_downloaded_engine() {
            preview::load(&id, ctx.link().callback(Msg::Preview));
        }
        let mut view = Self { id, cluster, learner, preview: None };
        view.commit();
        view
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &ViewProps) -> bool {
        self.cluster.changed(ctx.props());
        if !old.is_shown {
            self.learner.focus_again();
        }
        self.commit();
        true
    }

    fn update(&mut self, _: &Context<Self>, msg: Msg) -> bool {
        let mut has_changed = true;
        match msg {
            Msg::Preview(_) if self.cluster.session.lesson().is_some() => {}
            Msg::Preview(preview) => {
                if let Some(step) = self.learner.pending_step {
                    self.learner.update_preview(LearnerAction::Visit(step), &preview);
                }
                self.preview = Some(preview);
            }
            Msg::Learn(action) => self.handle_action(action),
            Msg::Cluster(Action::Lesson(key)) => self.handle_action(self.action_for_key(key)),
            Msg::Cluster(Action::Playback(PlaybackAction::Slide(true))) if self.learner.step == Step::Run => {
                self.handle_action(LearnerAction::Next);
            }
            Msg::Cluster(Action::Playback(PlaybackAction::Slide(next))) if let Some(route) = self.neighbor(next) => {
                self.cluster.shell.visit(route);
            }
            Msg::Cluster(Action::Playback(PlaybackAction::Slide(false)))
                if self.cluster.route.present && self.learner.step == Step::Task =>
            {
                self.handle_action(LearnerAction::TurnSlide(false));
            }
            Msg::Cluster(Action::Playback(action @ (PlaybackAction::Undo | PlaybackAction::Redo)))
                if self.learner.step == Step::Task =>
            {
                let is_undo = matches!(action, PlaybackAction::Undo);
                self.handle_action(if is_undo { LearnerAction::Undo } else { LearnerAction::Redo });
            }
            Msg::Cluster(Action::Episode(EpisodeAction::Try(choice))) => {
                let file = self.cluster.session.lesson_file().unwrap_or_default();
                self.cluster.try_in_detour(waiting_client(&file).unwrap_or_default(), choice);
            }
            Msg::Cluster(Action::RunCommand(line) | Action::Select(SelectAction::Adjust(line)))
                if let Some(commands) = self.stage_move(&line) =>
            {
                self.cluster.selection.dismiss();
                self.cluster.route.dialog = None;
                self.handle_action(LearnerAction::RunCommand(commands));
            }
            Msg::Cluster(action) => {
                self.learner.shows_more |= matches!(action, Action::Terminal(TerminalAction::Open));
                let is_refresh = matches!(action, Action::Refresh);
                has_changed = self.cluster.update(action);
                // Under a detour, a challenge's moves wait.
                if is_refresh && self.cluster.is_shown {
                    let was_submitted = self.learner.moves.is_submitted;
                    self.learner.sync_with_playback(&self.cluster.session);
                    if was_submitted {
                        self.leave_if_answered();
                    }
                }
            }
        }
        self.commit();
        has_changed
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let cluster = &self.cluster;
        cluster.view(|| match cluster.route.present {
            true => presentation::slide(cluster, || slides::slide(self, ctx), || slides::buttons(self, ctx)),
            false => html! {
                <>
                    { panel::render_lesson_page(self, ctx, &self.id) }
                    if !cluster.route.embed { { cluster.part(Part::Rail, || self.rail()) } }
                </>
            },
        })
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.cluster.rendered();
        if self.cluster.is_shown && self.cluster.route.dialog.is_none() {
            self.learner.focus_heading(panel::is_single_pane(self));
        }
    }
}

impl LessonView {
    /// Returns the learner's action for a keyboard shortcut in a lesson.
    fn action_for_key(&self, key: LessonKey) -> LearnerAction {
        let is_presented = self.cluster.route.present;
        match key {
            LessonKey::Space if is_presented => LearnerAction::Space(Box::new(LearnerAction::TurnSlide(true))),
            LessonKey::Space => LearnerAction::Space(Box::new(LearnerAction::Next)),
            LessonKey::TurnSlide(next) => LearnerAction::TurnSlide(next),
            LessonKey::Replay => LearnerAction::ReplayRun,
            LessonKey::Hands => LearnerAction::Hands(self.learner.hands.latest_vote()),
            LessonKey::Answer(n) if is_presented => LearnerAction::MarkOption(n),
            LessonKey::Answer(n) => LearnerAction::Choose(n),
        }
    }

    /// Turns an action on the stage into a move, in a challenge that pauses between moves.
    fn stage_move(&self, line: &str) -> Option<String> {
        let lesson =
            self.cluster.session.lesson().filter(|lesson| lesson.format > 1 && self.learner.step == Step::Task)?;
        Some(stage_action_commands(lesson.tasks.first()?, line))
    }

    fn handle_action(&mut self, action: LearnerAction) {
        let neighbor = match action {
            LearnerAction::TurnSlide(next) => self.neighbor(next),
            LearnerAction::Space(_) => self.neighbor(true),
            _ => None,
        };
        if let Some(route) = neighbor {
            return self.cluster.shell.visit(route);
        }
        self.cluster.parts.invalidate_all();
        if let Some(preview) = self.preview.as_ref().filter(|_| !self.cluster.session.is_lesson_open()) {
            return self.learner.update_preview(action, preview);
        }
        self.learner.update(action, &self.cluster.session);
        self.leave_if_answered();
    }

    /// Opens an assessment's next question once this one has been answered.
    fn leave_if_answered(&self) {
        if let Some(kind) = self.learner.exam.filter(|_| self.learner.has_answered(&self.id)) {
            self.cluster.shell.visit(self.learner.exams.next_route(kind));
        }
    }

    /// Returns the playlist's next or previous item, if the lesson has no slides left in that direction.
    fn neighbor(&self, next: bool) -> Option<Route> {
        let (session, (slide, _)) = (&self.cluster.session, self.learner.slide());
        let is_at_edge = match session.lesson() {
            _ if matches!(session.phase(), Phase::Failed(_)) => true,
            Some(lesson) if next => self.learner.is_on_last_slide(&lesson),
            Some(_) => slide.step == Step::SetUp && self.learner.paragraph == 0 && !self.learner.is_resuming(),
            None => false,
        };
        presentation::neighbor(&self.cluster.route, next).filter(|_| is_at_edge)
    }

    /// Passes the learner's state on to the widgets, the URL, storage, and the speaker notes.
    fn commit(&mut self) {
        if self.cluster.session.is_lesson_open() {
            self.preview = None;
        }
        let (lesson, is_presented) = (self.cluster.session.lesson(), self.cluster.route.present);
        let (lesson, learner) = (lesson.as_deref(), &self.learner);
        // Where the challenge's text is hidden, the stage also has the verdict's message.
        let is_text_hidden = is_presented || panel::is_single_pane(self);
        let outcome = lesson.and_then(|lesson| learner.outcome(lesson));
        let status = LessonStatus {
            step: learner.step,
            hides_causes: lesson.is_some_and(|lesson| learner.hides_causes(lesson)),
            is_graded: learner.exam.is_some(),
            outcome: outcome
                .map(|(is_solved, text)| (is_solved, is_text_hidden.then(|| terrarium_course::with_titles(text)))),
            latest_move: lesson.and_then(|lesson| learner.latest_move(lesson, &self.cluster.session)),
            not_ready: learner.not_ready(),
            moved_at: learner.moves.latest_at,
            prediction: learner.decided_prediction,
            is_solved: learner.is_solved,
        };
        if status != self.cluster.lesson {
            self.cluster.lesson = status;
            self.cluster.parts.invalidate_all();
        }
        if let Some(lesson) = lesson.filter(|_| is_presented && self.cluster.is_shown) {
            let (slide, marked) = learner.slide();
            let content = PresentedContent::Lesson { id: lesson.id.clone(), seed: lesson.seed, slide, called: marked };
            self.cluster.shell.inboxes.presenter.send(Presented { content, item: Some(self.id.clone()) });
        }
        let step = self.learner.save_bookmark(&self.cluster.session, is_presented);
        if self.cluster.is_shown {
            self.cluster.route.step = step;
        }
        self.cluster.commit();
    }

    fn rail(&self) -> Html {
        let Cluster { shell, sender, preferences, .. } = &self.cluster;
        let mut tools = Vec::from_iter(self.cluster.detour_tool());
        // The lesson maker shows the answers too.
        if custom_lessons::text(&self.id).is_some() && playlist::can_present(&self.cluster.route) {
            tools.push(Tool::new(
                "gear",
                "Edit",
                "Edit this lesson",
                shell.visit_callback(View::Make(self.id.clone())),
            ));
        }
        let share = sender.callback(|()| Action::Open(Dialog::Share));
        let mut footer = vec![Tool::share("Share a link to this step", share)];
        if ItemKind::from_id(&self.id).is_none() && playlist::can_present(&self.cluster.route) {
            footer.push(Tool::present(sender.callback(|()| Action::Present)));
        }
        html! { <Rail shell={shell.clone()} detail={preferences.detail} {tools} {footer} /> }
    }
}
