//! The root component. It tracks what's open and routes each message to the part of the page that handles it.

pub(crate) mod embedding;
pub(crate) mod files;
pub(crate) mod frame;
pub(crate) mod held;
pub(crate) mod help;
pub(crate) mod keys;
mod messages;
pub(crate) mod navigation;
pub(crate) mod notices;
pub(crate) mod panels;
pub(crate) mod preferences;
pub(crate) mod topbar;
mod wiring;

use crate::api;
use crate::base::TopicPartition;
use crate::course;
use crate::course::lesson::{Learner, LearnerAction};
use crate::course::maker::{Maker, MakerAction};
use crate::course::own::OwnLessonAction;
use crate::course::{exam, handout, home, lesson, maker, own, playlist, summary, teach};
use crate::experiments::{ExperimentAction, Experiments, experiments};
use crate::lab;
use crate::present;
use crate::present::speaker::Speaker;
use crate::session::actions::PlaybackAction;
use crate::session::{Session, SessionOptions};
use crate::widgets::compare;
use crate::widgets::dialog;
use crate::widgets::dialog::script::Source;
use crate::widgets::dialog::sessions;
use crate::widgets::panels::{bottom, groups};
use crate::widgets::stage;
use crate::widgets::stage::canvas::Canvas;
use crate::widgets::stage::choice::{Choice, SelectAction};
use crate::widgets::stage::export::{Export, Exporter};
use crate::widgets::stage::screen::Screen;
use crate::widgets::stage::{breakpoints, caption, menu, sandbox, speech, tooltip};
use crate::widgets::terminal;
use crate::widgets::terminal::TerminalAction;
use crate::widgets::terminal::prompt::Prompt;
use crate::widgets::terms;
use crate::widgets::terms::Terms;
use embedding::EmbeddingPage;
use frame::FrameLoop;
use gloo::events::EventListener;
use held::{PARTS, Part, PartCache};
pub(crate) use messages::Msg;
use navigation::Navigation;
use panels::{Panel, Panels};
use preferences::Preferences;
use std::rc::Rc;
use terrarium_course::ExamKind;
use terrarium_model::address::{Address, Dialog, Tab, View};
use terrarium_model::forms::{Addition, Draft};
use terrarium_model::lesson::Step;
use terrarium_model::lesson::case_seed;
use terrarium_model::link::{Parse, Parsed};
use terrarium_model::link::{Question, ToWorker};
use terrarium_model::picture::Detail;
use terrarium_model::playback::{Goal, Player};
use terrarium_model::scenarios::Scenario;
use terrarium_model::stage::Selection;
use wiring::{frames, listen, listeners};
use yew::prelude::*;

/// The root component.
pub(super) struct App {
    /// The session on screen.
    pub(crate) session: Rc<Session>,
    /// The session that isn't on screen. The sandbox and lessons each have their own.
    other: Option<Rc<Session>>,
    /// The sandbox's session, while a playlist's scenario is on screen in its place.
    parked: Option<Rc<Session>>,
    /// What's open. The page's URL mirrors this.
    pub(crate) address: Address,
    navigation: Navigation,
    /// The sandbox's open panels.
    pub(crate) panels: Panels,
    /// The image or video that is being saved.
    pub(crate) exporter: Exporter,
    /// The stage's canvas.
    pub(crate) canvas: Canvas,
    /// The selection on the stage.
    pub(crate) choice: Choice,
    /// The terminal's prompt.
    pub(crate) prompt: Prompt,
    /// The glossary cards.
    pub(crate) terms: Terms,
    pub(crate) preferences: Preferences,
    /// Whether the presentation is blanked.
    pub(crate) blank: bool,
    /// Whether a QR code covers the presentation.
    pub(crate) shows_code: bool,
    pub(crate) student: playlist::Student,
    /// Whether the user has enlarged the panel below the stage.
    pub(crate) tall: bool,
    /// The initial script in the "Open a script" dialog.
    pub(crate) script: Source,
    dialogs: dialog::Focus,
    /// The open dialog's current sub-step.
    pub(crate) step: Option<dialog::Step>,
    menu_shown: bool,
    /// The selection that was last scrolled into view.
    revealed: Option<Selection>,
    reading: Option<gloo::file::callbacks::FileReader>,
    refreshed: usize,
    /// The scene version for which the worker was last queried.
    asked: Option<u64>,
    held: PartCache,
    /// The live caption and its screen reader announcements.
    pub(crate) speech: speech::Speech,
    /// The learner's progress in the open lesson and in the course.
    pub(crate) learner: Learner,
    /// The connection to the speaker notes.
    pub(crate) speaker: Speaker,
    /// The lesson being edited.
    pub(crate) maker: Maker,
    pub(crate) experiments: Experiments,
    /// The token from the gateway's link, for the way back to the live view. Empty if there was none.
    pub(crate) live_token: String,
    frames: FrameLoop,
    /// The embedding page, if there is one.
    around: Option<EmbeddingPage>,
    _listeners: Vec<EventListener>,
}

impl Component for App {
    type Message = Msg;
    type Properties = ();

    fn create(ctx: &Context<Self>) -> Self {
        let preferences = Preferences::new();
        let still = preferences.still;
        let (navigation, mut address) = Navigation::start();
        if navigation::link().is_some() {
            address = Address::of_session(&address);
        }
        own::follow_link(&mut address);
        let wanted = SessionOptions {
            seed: address.seed,
            scenario: address.scenario.as_deref().and_then(Scenario::named),
            alone: address.scenario.is_some() || (address.embed && is_lesson(&address.view)),
            is_aside: false,
        };
        let (session, canvas) = (Session::new(!preferences.still, wanted), Canvas::default());
        api::install(&session);
        let frames = frames(ctx, &session, &canvas);
        listen(ctx, &session);
        // A lesson has its own session, so the sandbox's worker can start later.
        if !is_lesson(&address.view) {
            session.start();
        }
        let mut app = Self {
            _listeners: listeners(ctx, &session, &preferences.keys).into_iter().chain(files::listeners(ctx)).collect(),
            session,
            terms: Terms::new(ctx, &canvas),
            around: EmbeddingPage::new(ctx, address.embed),
            address,
            navigation,
            canvas,
            choice: Choice::default(),
            prompt: Prompt::new(),
            panels: Panels::of(preferences.detail),
            exporter: Exporter::default(),
            preferences,
            blank: false,
            shows_code: false,
            student: playlist::Student::load(),
            parked: None,
            tall: false,
            script: Source::default(),
            dialogs: dialog::Focus::default(),
            step: None,
            menu_shown: false,
            revealed: None,
            reading: None,
            refreshed: 0,
            asked: None,
            held: PartCache::default(),
            speech: speech::Speech::new(),
            learner: Learner::new(still),
            speaker: Speaker::new(ctx),
            maker: Maker::default(),
            experiments: Experiments::default(),
            live_token: String::new(),
            other: None,
            frames,
        };
        app.canvas.measure();
        app.enter(ctx);
        app.follow_link();
        app.settle();
        app.learn();
        app.navigation.follow(&app.address);
        app
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        if matches!(msg, Msg::Refresh) {
            // During playback, the parts re-render in turns. When paused, they all have to be up to date.
            let playing = self.session.playing();
            if playing {
                self.held.next()
            } else {
                self.held.all()
            }
            let link = ctx.link().clone();
            self.speech.hear(&self.session, move || link.send_message(Msg::Refresh));
            self.ask_again();
            if is_lesson(&self.address.view) {
                let before = self.learner.step;
                self.learner.look(&self.session);
                if self.learner.step != before {
                    self.held.all();
                }
                self.keep_place();
                self.navigation.follow(&self.address);
            } else if self.preferences.greets && self.session.has_commands() {
                self.preferences.end_greeting();
            }
            self.speech.announce(caption::current(self));
            self.learn();
            self.tell_notes();
            return true;
        }
        match &msg {
            Msg::Export(Export::Frame) => return self.export(ctx, Export::Frame),
            Msg::Typing(typing) if typing.stays_inside() => self.held.one(Part::Terminal),
            _ => self.held.all(),
        }
        self.panels.more &= matches!(msg, Msg::Resized | Msg::Opened);
        let (presented, view) = (self.address.present, self.address.view.clone());
        let (is_linked, is_moved) = (matches!(msg, Msg::Linked), matches!(msg, Msg::Moved));
        self.take(ctx, msg);
        // A corrected link can replace the lesson that's open.
        let has_lessons = is_linked && own::follow_link(&mut self.address);
        if has_lessons {
            self.learner.reload();
        }
        if has_lessons || self.address.view != view {
            self.enter(ctx);
            // The browser restores the position itself when the user goes back.
            if !is_moved {
                gloo::utils::window().scroll_to_with_x_and_y(0.0, 0.0);
            }
        }
        if is_linked {
            self.enter_experiments(ctx);
            self.follow_link();
        }
        if self.address.present != presented {
            (self.blank, self.shows_code) = (false, false);
            self.settle();
        }
        self.learn();
        self.tell_notes();
        self.keep_place();
        self.navigation.follow(&self.address);
        self.canvas.measure();
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let view = match &self.address.view {
            _ if compare::sides(self).is_some() => compare::page(self, ctx),
            _ if self.address.present => present::hall(self, ctx),
            View::Course => home::home(self, ctx),
            View::Summary(module) => summary::summary(self, ctx, *module),
            View::Exam(kind) => exam::exam(self, ctx, ExamKind::of(kind)),
            View::Experiments(_) => experiments(self, ctx),
            View::Class => teach::teach(self, ctx),
            View::Lab(example) => lab::lab(self, ctx, example),
            View::Live(token) => crate::live::page(self, ctx, token),
            View::Handout(number) => {
                let back = course::go(ctx, if *number == 0 { View::Class } else { View::Course });
                html! { <handout::Handout key={*number} number={*number} address={self.address.clone()} {back} /> }
            }
            View::Lesson(id) if is_lesson(&self.address.view) => lesson::lesson(self, ctx, id),
            View::Make(_) if is_lesson(&self.address.view) => maker::maker(self, ctx),
            View::Sandbox | View::Lesson(_) | View::Make(_) => sandbox::sandbox(self, ctx),
        };
        html! {
            <>
                // A separate fragment, because the view has a key and its siblings don't.
                <>{ view }</>
                { tooltip::tooltip(self) }
                { menu::menu(self, ctx) }
                { dialog::dialogs(self, ctx) }
                { terms::card(self, ctx) }
                if !matches!(self.address.view, View::Live(_)) { { self.speech.regions() } }
            </>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _first: bool) {
        self.canvas.settle();
        let measures = !self.session.playing() || self.held.is_turn_of(Part::Stage);
        let look = self.look();
        if let Some(selected) = look.selected.as_ref().filter(|selected| self.revealed.as_ref() != Some(selected)) {
            self.canvas.reveal(selected);
            self.revealed = Some(selected.clone());
        }
        self.canvas.look.replace(look);
        self.prompt.settle();
        self.terms.settle();
        if self.choice.menu.is_some() != self.menu_shown {
            self.menu_shown = self.choice.menu.is_some();
            if self.menu_shown { menu::focus_first() } else { stage::focus(&self.canvas.node) }
        }
        let top = dialog::top(self);
        self.dialogs.settle(top, &self.canvas.node);
        if let (View::Lesson(id), None) = (&self.address.view, &self.address.dialog) {
            let takes_turns = lesson::panel::takes_turns(self);
            self.learner.settle(id, takes_turns);
        }
        if let Some(mut around) = self.around.take() {
            around.tell(self, measures);
            self.around = Some(around);
        }
        self.maker.settle();
    }
}

impl App {
    /// Routes a message to the part that handles it.
    fn take(&mut self, ctx: &Context<Self>, msg: Msg) {
        // A key that would change the slide only hides the QR code.
        if self.shows_code && matches!(msg, Msg::Leave | Msg::Learn(_) | Msg::Time(_)) {
            return self.take(ctx, Msg::ShowCode);
        }
        match self.turned_to(&msg).map_or(msg, |address| Msg::Visit(Box::new(address))) {
            Msg::Refresh | Msg::Resized => {}
            Msg::Opened => self.forget_session(),
            Msg::Crashed => {
                // A dialog or a comparison would repeat its request, even after a reload.
                self.address.dialog = None;
                self.resume_experiments(ctx);
            }
            Msg::StartOver => {
                self.session.start_over();
                self.follow_link();
                self.resume_experiments(ctx);
            }
            Msg::Moved => {
                let address = self.navigation.moved(&self.address);
                if let Some(dialog) =
                    address.dialog.as_ref().filter(|dialog| self.address.dialog.as_ref() != Some(*dialog))
                {
                    dialog::ask(dialog, self);
                }
                self.address = address;
            }
            Msg::Linked => {
                if navigation::link().is_some() {
                    self.address = Address::of_session(&self.address);
                }
            }
            Msg::Time(PlaybackAction::Slide(true))
                if self.session.is_for_lessons() && self.learner.step == Step::Run =>
            {
                self.learner.update(LearnerAction::Next, &self.session);
            }
            Msg::Time(action) => {
                self.choice.pointed = None;
                action.pass(&self.session, self.preferences.still);
            }
            Msg::Choose(action) => self.choose(action),
            Msg::Typing(action) => {
                match action {
                    TerminalAction::Begin => self.open_tab(Tab::Terminal),
                    TerminalAction::Leave => self.leave_terminal(),
                    _ => {}
                }
                let is_move = action == TerminalAction::Submit
                    && self.session.is_for_lessons()
                    && self.learner.step == Step::Task;
                self.prompt.update(action, &self.session);
                // A challenge is paused between moves, and a typed command needs time to have an effect.
                if is_move && self.session.typed().last().is_some_and(|typed| !typed.line.contains("kafka-")) {
                    self.session.play_on();
                }
            }
            Msg::Preference(action) => {
                let was_expert = self.preferences.detail == Detail::Expert;
                self.preferences.update(action);
                if was_expert != (self.preferences.detail == Detail::Expert) {
                    self.panels = Panels::of(self.preferences.detail);
                }
                self.canvas.screen.with(Screen::restyle);
            }
            Msg::Panel(panel, open) => {
                self.choice.menu = None;
                self.set_panel(panel, open);
            }
            Msg::Suggest(suggestion) => self.suggest(suggestion),
            Msg::Export(action) => drop(self.export(ctx, action)),
            Msg::Open(dialog) => self.open(dialog),
            Msg::Step(step) => {
                if step == dialog::Step::Import {
                    self.show_cluster(ctx);
                }
                self.dialogs.has_stepped = self.step.replace(step).is_none();
                self.address.dialog = Some(step.begin(&self.session));
            }
            Msg::Close => self.address.dialog = None,
            Msg::Leave => {
                if !self.choice.leave() && self.address.dialog.take().is_none() {
                    self.address.present = false;
                }
            }
            Msg::Explain(action) => self.explain(action),
            Msg::Tab(tab) => self.show(tab),
            Msg::TabNumber(n) => {
                if let Some(tab) = n.checked_sub(1).and_then(|n| bottom::offered(self).get(n).copied()) {
                    self.take(ctx, bottom::open(tab));
                }
            }
            Msg::Group(group) => {
                self.choice.group = Some(group);
                self.show(Tab::Groups);
            }
            Msg::Tall(tall) => (self.tall, self.revealed) = (tall, None),
            Msg::Go(view) => {
                // Dialogs and other overlays belong to the previous view.
                self.address = Address { view, embed: self.address.embed, ..Address::default() };
            }
            Msg::Visit(address) => self.address = Address { embed: self.address.embed, ..*address },
            Msg::FindOutWhy => {
                self.learner.skips_prediction = true;
                self.take(ctx, Msg::Go(View::Lesson("6.1".into())));
            }
            Msg::Retake(kind) => {
                self.learner.exams.retake(kind);
                self.address = self.learner.exams.next(kind);
            }
            Msg::Learn(action) => {
                self.learner.update(action, &self.session);
                if let (View::Lesson(id), Some(kind)) = (&self.address.view, self.learner.exam)
                    && self.learner.has_answered(id)
                {
                    self.address = self.learner.exams.next(kind);
                }
            }
            Msg::Make(action) => {
                if let (MakerAction::Retake, Some(sandbox)) = (&action, &self.other) {
                    sandbox.about_saves(&ToWorker::Record);
                }
                let link = ctx.link().clone();
                self.maker.update(action, &self.session, move || link.send_message(Msg::Make(MakerAction::Run)));
            }
            Msg::Own(OwnLessonAction::Remove(name)) => own::remove(&name),
            Msg::Own(OwnLessonAction::Read(file)) => self.reading = Some(own::read(ctx, self.session.clone(), file)),
            Msg::Own(OwnLessonAction::Make(text)) if std::mem::take(&mut self.maker.retakes) => {
                self.take(ctx, Msg::Make(MakerAction::Commands(text)));
            }
            Msg::Own(OwnLessonAction::Make(text)) => {
                self.take(ctx, Msg::Own(OwnLessonAction::Open(View::Make(own::add_draft(&text)))))
            }
            Msg::Own(OwnLessonAction::Open(view)) => self.address = Address { view, ..Address::default() },
            // A presentation would give away an assessment's answers.
            Msg::Present => self.address.present = !self.address.present && self.learner.exam.is_none(),
            Msg::Blank => self.blank = !self.blank,
            Msg::Notes => self.open_notes(),
            Msg::Noted(said) => {
                let key = self.speaker.hear(said).filter(|_| self.address.present);
                if let Some(msg) = key.and_then(|key| self.preferences.keys.clicked(&key)) {
                    self.take(ctx, msg);
                }
            }
            Msg::Mute => self.speech.mute(),
            Msg::Zoom(by) => self.canvas.zoom = by.from(self.canvas.zoom),
            Msg::Add(addition) => self.add(addition),
            Msg::Do(line) => {
                // The audience needs to see the action's effect.
                match self.choice.menu.take() {
                    Some(_) if self.address.present => self.run_and_play(&line),
                    _ => self.session.command(&line),
                }
            }
            Msg::Ask(question) => self.session.question(question),
            Msg::Branched => compare::after_what_if(self),
            Msg::Begin(scenario) => {
                self.show_cluster(ctx);
                self.address.dialog = None;
                self.session.begin(Some(scenario.script.into()), scenario.seed());
            }
            Msg::Saves(action) => {
                if matches!(action, ToWorker::OpenKept { .. }) {
                    self.address.dialog = None;
                }
                self.session.about_saves(&action);
            }
            Msg::Read(file) => self.reading = Some(sessions::read(ctx, file)),
            Msg::Script(source) => self.check_script(ctx, source, |source, parsed| {
                Some(match parsed {
                    Ok(title) => Msg::RunScript(if title.is_some() { source.without_name() } else { source }),
                    Err(_) => Msg::EditScript(source),
                })
            }),
            // Commands without a `cluster` line may not be meant to replace the session, so ask first.
            Msg::MaybeScript(source) => {
                self.check_script(ctx, source, |source, parsed| parsed.ok().map(|_| Msg::EditScript(source)))
            }
            Msg::RunScript(source) => {
                self.show_cluster(ctx);
                self.address.dialog = None;
                let seed = source.seed();
                self.session.open_script(source.text, seed, source.name);
            }
            Msg::EditScript(source) => {
                self.show_cluster(ctx);
                self.script = source;
                self.take(ctx, Msg::Step(dialog::Step::Script));
            }
            Msg::Asked(action) => self.grant(ctx, action),
            Msg::Experiment(action) => self.experiment(ctx, action),
            Msg::CompareRuns => {
                let values =
                    self.session.with(|player| terrarium_model::experiment::ClusterNumbers::of(player.scene()));
                self.experiment(ctx, ExperimentAction::Prefill(values.flatten()));
                self.take(ctx, Msg::Go(View::Experiments(String::new())));
            }
            Msg::Code(action) => self.student.update(ctx, action),
            Msg::ShowCode => {
                self.shows_code = !self.shows_code && !present::class::is_on_cover(&self.address);
                self.session.play(false);
            }
        }
    }

    fn choose(&mut self, action: SelectAction) {
        match action {
            SelectAction::Menu(_) | SelectAction::Click(_) | SelectAction::Tool(_) if !self.can_act() => return,
            // A click on the background clears the selection, unless an open panel is using it.
            SelectAction::Press { .. }
                if !self.has_panels() || !self.panels.inspector && !self.panels.toolbox && !self.has_drawer() =>
            {
                self.choice.deselect();
            }
            SelectAction::Record(Some(_)) if !self.panels.inspector => self.set_panel(Panel::Inspector, true),
            _ => {}
        }
        self.choice.update(action, &self.session, &self.canvas);
    }

    /// Goes back to the stage. A terminal that covers it is closed.
    fn leave_terminal(&mut self) {
        if terminal::place(self) == Some(terminal::Place::Full) {
            self.set_panel(Panel::Drawer, self.preferences.detail == Detail::Expert);
        }
        stage::focus(&self.canvas.node);
    }

    /// Drops the state that refers to the previous session: the drawing, the selection, the caption, and pending
    /// queries.
    fn forget_session(&mut self) {
        self.canvas.forget();
        (self.choice, self.speech) = (Choice::default(), speech::Speech::new());
        (self.revealed, self.asked) = (None, None);
    }

    /// Goes to the sandbox, unless the user's own cluster is already on screen.
    fn show_cluster(&mut self, ctx: &Context<Self>) {
        if !matches!(self.address.view, View::Sandbox | View::Lab(_)) {
            self.take(ctx, Msg::Go(View::Sandbox));
            self.enter(ctx);
        }
    }

    /// Has the worker parse a script, and handles the message that `then` returns for the result.
    fn check_script(&self, ctx: &Context<Self>, source: Source, then: fn(Source, ScriptCheck) -> Option<Msg>) {
        let link = ctx.link().clone();
        self.session.parse(Parse::Script(source.text.clone()), move |parsed| {
            if let Parsed::Script(result) = parsed {
                link.send_message_batch(Vec::from_iter(then(source, result)));
            }
        });
    }

    /// Enters a new view, and switches to the session that it needs.
    fn enter(&mut self, ctx: &Context<Self>) {
        // A link to a merged lesson opens its replacement.
        if let View::Lesson(id) = &mut self.address.view {
            terrarium_course::lesson(id).into_iter().for_each(|lesson| id.clone_from(&lesson.id));
        }
        self.enter_playlist(ctx);
        gloo::utils::document().set_title(&course::title(&self.address.view));
        if let View::Live(token) = &self.address.view {
            self.live_token.clone_from(token);
        }
        self.learner.exam = None;
        self.maker.leave();
        let id = match &self.address.view {
            View::Lesson(id) | View::Make(id) if is_lesson(&self.address.view) => Some(id.clone()),
            _ => None,
        };
        if id.is_some() != self.session.is_for_lessons() {
            let other = self.other.take().unwrap_or_else(|| {
                let session = Session::for_lessons();
                listen(ctx, &session);
                session
            });
            self.other = Some(self.show_session(ctx, other));
        }
        if let Some(scenario) = playlist::scenario(&self.address.view) {
            let wanted = SessionOptions { scenario: Some(scenario), alone: true, is_aside: true, seed: None };
            let session = Session::new(false, wanted);
            listen(ctx, &session);
            self.parked = Some(self.show_session(ctx, session));
        }
        self.choice.leave();
        match id {
            Some(name) if matches!(self.address.view, View::Make(_)) => {
                self.learner.make();
                self.maker.open(&name, &self.session);
            }
            Some(id) => {
                self.speech = speech::Speech::new();
                self.learner.begin(&id, &self.address, &self.session);
            }
            None => self.session.start_once(),
        }
        self.session.watch(self.address.view.has_stage());
        self.enter_experiments(ctx);
    }

    /// Puts another session on screen, and returns the one that was there.
    fn show_session(&mut self, ctx: &Context<Self>, session: Rc<Session>) -> Rc<Session> {
        self.frames = frames(ctx, &session, &self.canvas);
        self.forget_session();
        std::mem::replace(&mut self.session, session)
    }

    /// Closes a playlist's scenario, and redirects the views that a playlist or a link can't open as they are.
    fn enter_playlist(&mut self, ctx: &Context<Self>) {
        if let Some(sandbox) = self.parked.take() {
            self.show_session(ctx, sandbox);
        }
        self.shows_code = false;
        if matches!(playlist::read(&self.address), Some(Err(_))) {
            // The overview says what's wrong.
            (self.address.view, self.address.present) = (View::Course, false);
        }
        if let View::Make(name) = &mut self.address.view
            && let Some(text) = own::text(name).filter(|_| own::is_received(name))
        {
            *name = own::add(&text);
        }
    }

    /// Stores the learner's place in the open lesson, and puts its step in the URL.
    fn keep_place(&mut self) {
        if matches!(self.address.view, View::Lesson(_)) && self.session.is_for_lessons() {
            self.address.step = self.learner.keep_place(self.session.lesson().as_deref(), self.address.present);
        }
    }

    /// Returns whether the learner is still diagnosing a problem, so the page must not reveal the cause.
    pub(crate) fn hides_causes(&self) -> bool {
        self.session.lesson().is_some_and(|lesson| self.learner.hides_causes(&lesson))
    }

    /// Opens the session in the page's URL, if there is one.
    fn follow_link(&self) {
        navigation::link().into_iter().for_each(|link| self.session.follow(link));
    }

    fn open(&mut self, dialog: Dialog) {
        if self.address.dialog.as_ref() == Some(&dialog) {
            self.address.dialog = None;
            return;
        }
        self.choice.menu = None;
        self.step = None;
        self.maker.run_now(&self.session);
        dialog::ask(&dialog, self);
        self.address.dialog = Some(dialog);
    }

    fn show(&mut self, tab: Tab) {
        self.open_tab(tab);
        self.revealed = None;
        self.ask_for_tab();
    }

    /// Requests what the open tab shows.
    fn ask_for_tab(&self) {
        if self.address.tab == Tab::Metrics {
            self.session.question(Question::Metrics);
        }
        if let Some(group) = groups::chosen(self).filter(|_| self.address.tab == Tab::Groups) {
            self.session.question(Question::Rebalances(group));
        }
    }

    /// Applies presenter mode, or the exit from it, to the document and the keyboard shortcuts.
    fn settle(&self) {
        self.preferences.present(self.address.present);
        self.canvas.screen.with(Screen::restyle);
    }

    /// Repeats the open queries, because their results may have changed.
    fn ask_again(&mut self) {
        self.refreshed += 1;
        let version = self.session.with(Player::version);
        let is_first = self.asked.is_none();
        if matches!(self.address.view, View::Lab(_))
            && (!self.session.playing() || self.refreshed.is_multiple_of(PARTS))
        {
            self.session.ask_of_programs();
        }
        if version == self.asked || !is_first && self.session.playing() && !self.refreshed.is_multiple_of(6 * PARTS) {
            return;
        }
        self.asked = version;
        if let Some(at) = self.address.moment.take().filter(|_| is_first) {
            // In a lesson, the step determines the time.
            if !self.session.is_for_lessons() {
                self.session.seek(Goal::Time(at));
            }
        }
        if is_first && let Some(dialog) = &self.address.dialog {
            // The URL opened this dialog, so nothing has requested its data yet.
            dialog::ask(dialog, self);
        }
        if self.address.tab == Tab::Records {
            self.session.browse_again();
        }
        if let Some(Dialog::Configs(owner)) = &self.address.dialog {
            self.session.question(Question::Settings(owner.clone()));
        }
        if let Some((tp, offset)) = &self.choice.record {
            self.session.question(Question::Record(tp.clone(), *offset));
        }
        self.ask_for_tab();
        self.ask_for_setting();
    }

    pub(crate) fn selected(&self) -> Option<Selection> {
        self.choice.selected(&self.session)
    }

    /// Returns the selected partition, or the one related to the selection, or else the first one.
    pub(crate) fn partition(&self) -> Option<TopicPartition> {
        self.choice.partition(&self.session)
    }

    /// Returns a part of the page, re-rendering it only if it's due.
    pub(crate) fn part(&self, part: Part, make: impl FnOnce() -> Html) -> Html {
        self.held.part(part, make)
    }

    /// Renders the notices, the breakpoint bar, and the loading progress.
    pub(crate) fn news(&self, ctx: &Context<Self>) -> Html {
        html! { <>{ notices::notices(self) }{ breakpoints::bar(self, ctx) }{ notices::progress(self, ctx) }</> }
    }

    fn add(&mut self, addition: Addition) {
        let topic = self.partition().map(|tp| tp.topic.to_string());
        let Some(draft) = self.session.with(|p| Draft::new(addition, p.scene(), topic.as_deref())) else { return };
        self.choice.hint = match draft.as_ref().map(|draft| (draft.line(), draft.mistake())) {
            None => Some(format!("{}: there’s no topic yet. Add one first.", addition.label())),
            Some((_, Some((_, wrong)))) => Some(wrong),
            Some((line, None)) => {
                self.session.command(&line);
                None
            }
        };
    }
}

/// Returns whether a view shows or edits a lesson that exists.
fn is_lesson(view: &View) -> bool {
    match view {
        View::Lesson(id) => {
            terrarium_course::lesson(id).is_some() || own::text(id).is_some() || case_seed(id).is_some()
        }
        View::Make(name) => own::text(name).is_some(),
        _ => false,
    }
}

/// A script's title, or its first error.
type ScriptCheck = Result<Option<String>, (u32, String)>;
