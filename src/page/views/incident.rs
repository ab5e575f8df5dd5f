//! An incident: the console, and then the postmortem. A worker runs the cluster, one second per second.

mod chart;
mod console;
mod logs;
mod postmortem;
mod presenting;
mod replay;
mod terminal;
mod tools;

use crate::browser::dom::{self, KeyOrder};
use crate::browser::files::fetch_static_file;
use crate::session::host::Host;
use crate::store::incidents::{self, Outcome, Progress};
use crate::widgets::cluster::Action;
use crate::widgets::dialog::Focus;
use crate::widgets::links::random_seed;
use crate::widgets::shell::{ShellAction, ViewProps};
use gloo::events::EventListener;
use gloo::timers::callback::Interval;
use logs::{Logs, LogsAction};
use replay::ReplayKind;
use std::rc::Rc;
use terminal::{Terminal, TerminalAction};
use terrarium_model::incident::{AlertState, Attempt, Briefing, Console, Postmortem};
use terrarium_model::link::requests::{AdvanceIncident, GetPostmortem, GiveUpIncident, OpenIncident, ParseResult};
use terrarium_model::link::{Notification, Request};
use terrarium_model::logs::LogPage;
use terrarium_model::route::{Dialog, Route};
use yew::prelude::*;

#[derive(Clone)]
pub(crate) enum Msg {
    File(Result<String, String>),
    WorkerFailed(String),
    Response(Box<Response>),
    Tick,
    Key(String),
    TogglePause,
    Skip,
    Show(Pane),
    Hint,
    Dialog(Option<Dialog>),
    Present(bool),
    GiveUp,
    StartOver,
    Restore(Progress),
    Logs(LogsAction),
    Terminal(TerminalAction),
    Vote(presenting::VoteAction),
    Area(usize),
    Choose(String),
    Answer(String),
    Step(u32),
    Watch(ReplayKind),
}

/// What a phone or a projector shows. A projector has room for only one chart.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Pane {
    Chart(usize),
    Logs,
    Terminal,
}

impl Default for Pane {
    fn default() -> Self {
        Self::Chart(0)
    }
}

/// The steps of the postmortem.
const CAUSE_STEP: u32 = 0;
const REPLAY_STEP: u32 = 1;
const REVIEW_STEP: u32 = 2;

/// A response from the incident's worker.
#[derive(Clone)]
pub(crate) enum Response {
    Opened(ParseResult<(Briefing, Console)>),
    Console(Console),
    Logs(LogPage),
    Completions((String, Vec<String>)),
    Postmortem(ParseResult<Postmortem>),
}

#[derive(Default)]
pub(crate) struct IncidentView {
    file: Option<String>,
    host: Option<Host>,
    on_response: Callback<Response>,
    failure: Option<String>,
    progress: Progress,
    is_unsaved: bool,
    briefing: Briefing,
    console: Option<Console>,
    postmortem: Option<Rc<Postmortem>>,
    is_paused: bool,
    /// Whether the worker is still advancing, so that a slow device skips ticks instead of queuing them.
    is_busy: bool,
    pane: Pane,
    logs: Logs,
    terminal: Terminal,
    is_voting: bool,
    area: usize,
    choice: String,
    replay: ReplayKind,
    /// The selector of the element to focus after rendering.
    next_focus: Option<&'static str>,
    dialog_focus: Focus,
    _inputs: Option<(Interval, EventListener)>,
}

type Ctx = Context<IncidentView>;

/// Returns a callback that sends a message.
fn send(ctx: &Ctx, msg: Msg) -> Callback<()> {
    ctx.link().callback(move |()| msg.clone())
}

fn button(ctx: &Ctx, class: &'static str, label: &str, msg: Msg) -> Html {
    toggle(ctx, class, None, label.into(), msg)
}

fn toggle(ctx: &Ctx, class: &'static str, is_pressed: Option<bool>, content: Html, msg: Msg) -> Html {
    let pressed = is_pressed.map(|it| it.to_string());
    html! { <button {class} aria-pressed={pressed} onclick={send(ctx, msg).reform(drop)}>{ content }</button> }
}

fn id(ctx: &Ctx) -> &str {
    incidents::id(&ctx.props().route.view).expect("the route is an incident's")
}

/// Starts an attempt. A link's seed comes first, and everyone in a class gets the same variant.
fn new_attempt(route: &Route, seed: Option<u64>) -> Progress {
    let seed = route.seed.or(route.extra_param("playlist").map(|_| 1)).or(seed);
    Progress {
        attempt: Attempt { seed: seed.unwrap_or_else(random_seed), ..Attempt::default() },
        ..Progress::default()
    }
}

impl Component for IncidentView {
    type Message = Msg;
    type Properties = ViewProps;

    fn create(ctx: &Ctx) -> Self {
        let route = &ctx.props().route;
        match incidents::load(route) {
            Some(progress) => Self { is_paused: true, ..Self::open(ctx, progress) },
            None => Self::open(ctx, new_attempt(route, None)),
        }
    }

    fn changed(&mut self, ctx: &Ctx, old: &ViewProps) -> bool {
        self.is_paused |= ctx.props().route.present && !old.route.present;
        true
    }

    fn update(&mut self, ctx: &Ctx, msg: Msg) -> bool {
        let ViewProps { route, shell, .. } = ctx.props();
        match msg {
            Msg::File(Ok(file)) => self.start_worker(ctx, file),
            Msg::File(Err(_)) => self.failure = Some("The download failed. Check your connection.".into()),
            Msg::WorkerFailed(message) => self.failure = Some(message),
            Msg::Response(response) => self.handle_response(ctx, *response),
            Msg::Tick => {
                let is_visible = !gloo::utils::document().hidden() && route.dialog.is_none();
                if self.is_live() && is_visible && !self.is_paused && !self.is_busy {
                    self.is_busy = true;
                    self.request(AdvanceIncident { seconds: 1 }, Response::Console);
                }
                return false;
            }
            Msg::Key(key) => presenting::on_key(self, ctx, &key),
            Msg::TogglePause => self.is_paused = !self.is_paused,
            Msg::Skip => self.request(AdvanceIncident { seconds: 60 }, Response::Console),
            Msg::Show(pane) => {
                self.pane = pane;
                self.terminal.needs_scroll = true;
            }
            Msg::Hint => {
                self.progress.hints += 1;
                self.dialog_focus.has_stepped = true;
                self.save(ctx);
            }
            Msg::Dialog(dialog) => shell.send(ShellAction::Update(Route { dialog, ..route.clone() })),
            Msg::Present(present) => shell.send(ShellAction::Update(Route { present, ..route.clone() })),
            Msg::GiveUp => {
                shell.notify("You gave up.".into(), "Keep trying", send(ctx, Msg::Restore(self.progress.clone())));
                self.request(GiveUpIncident {}, Response::Console);
            }
            Msg::StartOver => {
                shell.notify("You started over.".into(), "Undo", send(ctx, Msg::Restore(self.progress.clone())));
                // A player who has seen the answer gets another variant.
                *self = Self::open(ctx, new_attempt(route, self.is_live().then_some(self.progress.attempt.seed)));
            }
            Msg::Restore(progress) => *self = Self::open(ctx, progress),
            Msg::Logs(action) => self.update_logs(action),
            Msg::Terminal(action) => self.update_terminal(action),
            Msg::Vote(action) => {
                self.update_vote(action);
                self.save(ctx);
            }
            Msg::Area(area) => {
                self.area = area;
                if let Some(list) = dom::find(".account") {
                    list.set_scroll_top(0);
                }
            }
            Msg::Choose(cause) => self.choice = cause,
            Msg::Answer(cause) => {
                shell.send(ShellAction::Dismiss);
                self.progress.answer.get_or_insert(cause);
                self.go_to_step(ctx, REPLAY_STEP);
            }
            Msg::Step(step) => self.go_to_step(ctx, step),
            Msg::Watch(kind) => {
                self.go_to_step(ctx, REPLAY_STEP);
                self.replay = kind;
            }
        }
        true
    }

    fn view(&self, ctx: &Ctx) -> Html {
        let content = match &self.console {
            _ if self.failure.is_some() => tools::loading_screen(self, ctx),
            Some(console) if console.state.is_over() => postmortem::view(self, ctx, console),
            Some(console) => console::view(self, ctx, console),
            None => tools::loading_screen(self, ctx),
        };
        html! {
            <><>{ content }</>if ctx.props().is_shown { { tools::rail(self, ctx) }{ tools::dialog(self, ctx) } }</>
        }
    }

    fn rendered(&mut self, ctx: &Ctx, _: bool) {
        let ViewProps { route, shell, .. } = ctx.props();
        self.logs.after_render();
        self.terminal.after_render();
        let dialog = route.dialog.clone().filter(|dialog| tools::is_incident_dialog(self, dialog));
        self.dialog_focus.update(dialog, &NodeRef::default());
        if let Some(selector) = self.next_focus.take().filter(|_| route.dialog.is_none()) {
            dom::focus(selector);
        }
        // The replay's cluster handles the clicker and the notes itself.
        if route.present && self.progress.step != REPLAY_STEP {
            let key = |action| if let Action::Clicker(key) = action { Some(Msg::Key(key)) } else { None };
            shell.inboxes.cluster.connect(ctx.link().batch_callback(key));
            shell.inboxes.presenter.send(presenting::speaker_notes(self, ctx));
        }
    }
}

impl IncidentView {
    fn open(ctx: &Ctx, progress: Progress) -> Self {
        let (loaded, tick, link) = (ctx.link().callback(Msg::File), send(ctx, Msg::Tick), ctx.link().clone());
        let is_known = incidents::title(id(ctx)).is_some();
        match incidents::custom_file(id(ctx)) {
            Some(file) => loaded.emit(Ok(file)),
            None if is_known => {
                fetch_static_file(&format!("incidents/{}.incident", id(ctx)), move |it| loaded.emit(it))
            }
            None => {}
        }
        let keys = dom::on_key(KeyOrder::View, move |event| {
            presenting::shortcut(event).map(|key| link.send_message(Msg::Key(key))).is_some()
        });
        Self {
            failure: (!is_known).then(|| "There’s no such incident. The link may be incomplete.".into()),
            is_paused: ctx.props().route.present || progress.attempt.elapsed > 0,
            progress,
            _inputs: Some((Interval::new(1_000, move || tick.emit(())), keys)),
            ..Self::default()
        }
    }

    fn start_worker(&mut self, ctx: &Ctx, file: String) {
        let link = ctx.link().clone();
        let notify = move |notification| {
            if let Notification::Failed { message } = notification {
                link.send_message(Msg::WorkerFailed(message));
            }
        };
        self.host = Host::start(notify, false).ok();
        self.failure = self.host.is_none().then(|| "This browser can’t start a worker.".into());
        self.on_response = ctx.link().callback(|response| Msg::Response(Box::new(response)));

        self.file = Some(file.clone());
        self.request(OpenIncident { file, attempt: self.progress.attempt.clone() }, Response::Opened);
    }

    fn is_live(&self) -> bool {
        self.failure.is_none() && self.console.as_ref().is_some_and(|console| !console.state.is_over())
    }

    fn request<R: Request>(&self, request: R, wrap: fn(R::Response) -> Response) {
        if let Some(host) = &self.host {
            let on_response = self.on_response.clone();
            host.request(request, move |response| on_response.emit(wrap(response)));
        }
    }

    fn handle_response(&mut self, ctx: &Ctx, response: Response) {
        match response {
            Response::Opened(Err((line, message))) | Response::Postmortem(Err((line, message))) => {
                self.failure = Some(format!("Line {line}: {message}"));
                // A file that doesn't open mustn't end up in a class.
                let route = &ctx.props().route;
                if incidents::load(&route.view.clone().into()).is_none()
                    && route.rest.is_empty()
                    && route.seed.is_none()
                {
                    incidents::replace(id(ctx), None);
                }
            }
            Response::Opened(Ok((briefing, console))) => {
                self.briefing = briefing;
                self.on_console(ctx, console);
            }
            Response::Console(console) => self.on_console(ctx, console),
            Response::Logs(page) => self.logs.show(page),
            Response::Completions((line, completions)) => self.terminal.complete(&line, &completions),
            Response::Postmortem(Ok(postmortem)) => {
                self.postmortem = Some(Rc::new(postmortem));
                self.save(ctx);
            }
        }
    }

    fn on_console(&mut self, ctx: &Ctx, mut console: Console) {
        let (is_first, is_over) = (self.console.is_none(), console.state.is_over());
        self.is_busy = false;
        self.progress.attempt = std::mem::take(&mut console.attempt);
        if let Some(entries) = console.terminal.take() {
            self.terminal.show(entries);
        }
        self.follow_logs();
        if is_over && (is_first || self.is_live()) {
            self.request(GetPostmortem {}, Response::Postmortem);
            self.pane = Pane::default();
            self.next_focus = Some(".incident h1");
        } else if is_first && !ctx.props().route.embed {
            self.next_focus = Some(terminal::PROMPT_SELECTOR);
        }
        self.console = Some(console);
        self.save(ctx);
    }

    fn go_to_step(&mut self, ctx: &Ctx, step: u32) {
        self.progress.step = step;
        self.replay = ReplayKind::Incident;
        self.next_focus = Some(".incident h1");
        self.save(ctx);
    }

    fn save(&mut self, ctx: &Ctx) {
        let Progress { attempt, hints, answer, .. } = &self.progress;
        self.is_unsaved = !incidents::save(&ctx.props().route, &self.progress);
        let is_cleared = self.console.as_ref().is_some_and(|console| console.state == AlertState::Cleared);
        if let Some(postmortem) = self.postmortem.as_ref().filter(|_| is_cleared) {
            let missed_cause = answer.as_ref() != Some(&postmortem.cause);
            incidents::record(
                id(ctx),
                Outcome { missed_cause, is_costly: postmortem.is_costly, hints: *hints, seconds: attempt.elapsed },
            );
        }
    }
}
