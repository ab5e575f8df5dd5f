//! The view with all the controls for a cluster: the user's own, a playlist's scenario, an open task, or a detour.

pub(crate) mod downloaded;
mod lab;
mod layout;
mod task;

use crate::api;
use crate::browser::tab_storage;
use crate::session::actions::PlaybackAction;
use crate::session::{Phase, Session, SessionOptions};
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster, OpenRequest};
use crate::widgets::detour::{Detour, banner};
use crate::widgets::panels::drawer;
use crate::widgets::presentation::channel::PresentedContent;
use crate::widgets::presentation::{self, Presented};
use crate::widgets::rail::{Rail, Tool};
use crate::widgets::shell::{ShellAction, ViewProps};
use crate::widgets::stage::caption::{self, Narration};
use crate::widgets::stage::screen::CastSource;
use crate::widgets::stage::{self, suggestions};
use gloo::events::EventListener;
use gloo::utils::{document, window};
use std::rc::Rc;
use terrarium_model::caption::Caption;
use terrarium_model::forms::Addition;
use terrarium_model::open_task::OpenTask;
use terrarium_model::playback::Player;
use terrarium_model::presentation::Cues;
use terrarium_model::route::{Dialog, Route, Section, Tab, View};
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use yew::prelude::*;

/// Where the view's cluster comes from.
#[derive(PartialEq)]
pub(crate) enum Source {
    /// The session that's saved in the browser. With `is_deferred`, its worker starts only if something needs it.
    Sandbox {
        is_deferred: bool,
    },
    Scenario(&'static Scenario),
    /// A module's number, and the file of its open task.
    Task(u32, Rc<str>),
    /// The name and the script of an error's scenario.
    Cause(String, Rc<str>),
    Detour(Rc<Detour>),
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub(crate) page: ViewProps,
    pub(crate) source: Source,
}

pub(crate) struct SandboxView {
    cluster: Cluster,
    /// Whether the detour's commands went into a draft lesson.
    is_in_draft: bool,
    _save_on_exit: [EventListener; 2],
}

impl Component for SandboxView {
    type Message = Action;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let Props { page, source } = ctx.props();
        let session = create_session(page, source);
        let save = |target: &web_sys::EventTarget, event| {
            let session = session.clone();
            EventListener::new(target, event, move |_| {
                if session.phase() == Phase::Open {
                    session.save();
                }
            })
        };
        let _save_on_exit = [save(&document(), "visibilitychange"), save(&window(), "pagehide")];
        let layer = match source {
            Source::Sandbox { .. } => 0,
            Source::Scenario(_) | Source::Task(..) | Source::Cause(..) => 1,
            Source::Detour(_) => 2,
        };
        api::register(&session, layer);
        let send = ctx.link().callback(|action: Action| action);
        let mut cluster = Cluster::new(session, page, send.clone());
        if let Source::Sandbox { .. } = source {
            cluster.is_sandbox = true;
            cluster.update(OpenRequest::Link.into());
            page.shell.inboxes.sandbox.connect(send);
        }
        if let Source::Detour(detour) = source
            && let Some(cast) = &detour.cast
        {
            cluster.canvas.cast_source = CastSource::Fixed(cast.clone());
        }
        if let Source::Task(_, file) = source {
            cluster.program = OpenTask::parse(file).and_then(|task| Some(task.program()?.0.to_owned()));
        }
        let mut view = Self { cluster, is_in_draft: false, _save_on_exit };
        Component::changed(&mut view, ctx, ctx.props());
        view
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &Props) -> bool {
        self.cluster.changed(&ctx.props().page);
        if ctx.props().source != (Source::Sandbox { is_deferred: true }) {
            self.cluster.session.start_once();
        }
        self.update_lab_and_notes();
        true
    }

    fn update(&mut self, ctx: &Context<Self>, action: Action) -> bool {
        let (shell, has_opened) = (&ctx.props().page.shell, matches!(action, Action::Opened));
        let has_changed = match action {
            Action::Playback(PlaybackAction::Slide(next)) if let Some(route) = self.neighbor(next) => {
                shell.visit(route);
                false
            }
            Action::Recorded(text) if self.cluster.route.detour => {
                self.is_in_draft = true;
                shell.send(ShellAction::Return);
                shell.inboxes.maker.send(text);
                false
            }
            action => self.cluster.update(action),
        };
        match &ctx.props().source {
            Source::Detour(detour) if has_opened => {
                stage::focus(&self.cluster.canvas.node);
                ctx.link().send_message_batch(detour.pending.take());
            }
            Source::Task(..) if has_opened && self.cluster.is_shown => {
                let is_wide = self.cluster.canvas.width >= 900.0;
                if self.cluster.program.is_none() && is_wide {
                    self.cluster.update(Action::Tab(Tab::Terminal));
                }
                self.cluster.route.dialog = Some(Dialog::Task);
            }
            Source::Cause(..) if has_opened && self.cluster.route.embed => ctx.link().send_message(Action::Play(true)),
            Source::Task(module, _) => task::record_pass(&self.cluster.session, *module),
            Source::Scenario(_) if self.cluster.route.step.is_some() => self.go_to_start(),
            _ => {}
        }
        self.update_lab_and_notes();
        self.cluster.commit();
        has_changed
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let (cluster, source) = (&self.cluster, &ctx.props().source);
        cluster.view(|| {
            // A detour's way back is next to the caption, if the caption has room.
            let detour = if let Source::Detour(detour) = source { Some(detour) } else { None };
            let is_drawer_wide = cluster.panels.is_expanded || cluster.section() == Some(Section::Terminal);
            // A draft's detour needs its other buttons in view.
            let is_draft = matches!(cluster.route.view, View::Make(_));
            let has_room = !is_draft
                && !cluster.route.present
                && cluster.lab_example().is_none()
                && cluster.canvas.width >= 1_100.0
                && !is_drawer_wide;
            let content = match cluster.lab_example() {
                _ if cluster.route.present => presentation::slide(
                    cluster,
                    || presentation::headline(cluster),
                    || suggestions::teacher_buttons(cluster),
                ),
                Some(example) => lab::lab(cluster, example),
                None => layout::sandbox(cluster, &|| detour.filter(|_| has_room).map(|it| self.banner(it, true))),
            };
            html! {
                <>
                    if let Some(detour) = detour.filter(|_| !has_room) { { self.banner(detour, false) } }
                    if let Source::Task(module, file) = source { { task::banner(cluster, *module, file) } }
                    <>{ content }</>
                    if cluster.has_panels() { { cluster.part(Part::Rail, || self.rail(source)) } }
                </>
            }
        })
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.cluster.rendered();
    }

    fn destroy(&mut self, ctx: &Context<Self>) {
        let Cluster { session, shell, route, .. } = &self.cluster;
        api::unregister(session);
        // An audience doesn't need to see this. The browser's Forward button does the same.
        if matches!(&ctx.props().source, Source::Detour(detour) if !detour.is_replaced.get())
            && session.has_changes()
            && !route.present
            && !self.is_in_draft
        {
            let route = Route { dialog: None, ..route.clone() };
            let reopen = shell.callback(move |shell| shell.visit(route.clone()));
            shell.notify("You left the detour. It’s kept until you start another one.".into(), "Reopen it", reopen);
        }
    }
}

fn create_session(page: &ViewProps, source: &Source) -> Rc<Session> {
    match source {
        Source::Sandbox { is_deferred } => {
            let Route { seed, scenario, embed, .. } = &page.route;
            let is_ephemeral = scenario.is_some() || *embed && *is_deferred;
            let scenario = scenario.as_deref().and_then(Scenario::named);
            Session::new(
                !page.preferences.reduced_motion,
                SessionOptions { seed: *seed, scenario, is_ephemeral, is_illustration: false },
            )
        }
        Source::Scenario(scenario) => Session::in_tab(
            format!("terrarium-scenario {}", scenario.name),
            None,
            scenario.script.into(),
            Some(STORY_SEED),
        ),
        Source::Task(module, file) => {
            Session::in_tab(format!("terrarium-task {module}"), None, setup_of(file), Some(1))
        }
        Source::Cause(name, script) => {
            let key = format!("terrarium-cause {name} {}", page.route.embed);
            // The player on an error's page always starts over.
            if page.route.embed {
                tab_storage::remove(&key);
            }
            let session = Session::in_tab(key, None, script.to_string(), Some(STORY_SEED));
            session.stop_at_last_step();
            session
        }
        Source::Detour(detour) => detour.session(),
    }
}

fn setup_of(task: &str) -> String {
    OpenTask::parse(task).map(|task| task.setup.to_owned()).unwrap_or_default()
}

impl SandboxView {
    /// Returns the playlist's next or previous item, if the scenario has no steps left in that direction.
    fn neighbor(&self, next: bool) -> Option<Route> {
        let (session, now) = (&self.cluster.session, self.cluster.session.playhead());
        let is_at_edge = match (session.phase(), session.tour()) {
            (Phase::Open, Some(tour)) if next => tour.next_key(now).is_none(),
            (Phase::Open, Some(tour)) => now <= tour.start.0 as f64,
            (Phase::Open | Phase::Failed(_), _) => true,
            (Phase::Starting | Phase::Loading(_), _) => false,
        };
        presentation::neighbor(&self.cluster.route, next).filter(|_| is_at_edge)
    }

    /// Starts the scenario for a presenter who has arrived from the previous item. Only its first branch has the steps.
    fn go_to_start(&mut self) {
        let session = &self.cluster.session;
        if session.phase() != Phase::Open || session.is_seeking() {
            return;
        }
        if session.branches().open == 0 {
            self.cluster.route.step = None;
            PlaybackAction::Rewind.perform(session, true);
        } else {
            PlaybackAction::Branch(0).perform(session, true);
        }
    }

    fn update_lab_and_notes(&self) {
        let Cluster { session, shell, route, .. } = &self.cluster;
        if !self.cluster.is_shown || !self.cluster.is_due(Part::Top) {
            return;
        }
        if self.cluster.lab_example().is_some() {
            session.request_programs();
        }
        if route.present
            && let Some(cues) = session.with_player(|player| self.cues(player))
        {
            let item = Scenario::titled(&session.title()).map(|scenario| scenario.name.to_owned());
            shell.inboxes.presenter.send(Presented { content: PresentedContent::Caption(cues), item });
        }
    }

    fn cues(&self, player: &Player) -> Cues {
        let Narration { headline, detail, .. } = caption::current(&self.cluster);
        let mut cues =
            Cues::new(&self.cluster.session.title(), &Caption { headline, detail, ..Caption::default() }, player);
        let steps = player.tour().into_iter().flat_map(|tour| &tour.steps);
        let ahead = steps.filter(|step| step.key.0 as f64 > player.now());
        cues.next.splice(0..0, ahead.map(|step| (step.key, step.caption.replace('*', ""))));
        cues
    }

    fn banner(&self, detour: &Detour, is_chip: bool) -> Html {
        let Cluster { session, shell, sender, route, .. } = &self.cluster;
        let (detour_session, disabled) = (session.clone(), session.phase() != Phase::Open);
        let keep = shell.callback(move |shell| {
            let (shell, title) = (shell.clone(), detour_session.title());
            detour_session.export_save_file(move |bytes| shell.open(OpenRequest::Detour(title, bytes)));
        });
        let buttons = html! {
            <>
                if matches!(route.view, View::Make(_)) {
                    <button class="btn line" onclick={sender.callback(|_| Action::RecordLesson)} {disabled}
                        title="Replace the draft’s commands with what happened here">{ "Use in the lesson" }</button>
                }
                <button class="btn line" onclick={keep} {disabled}>{ "Keep as a session" }</button>
            </>
        };
        let back = shell.callback(|shell| shell.send(ShellAction::Return));
        if is_chip {
            detour.chip(buttons, back)
        } else {
            banner("Detour", &detour.description, buttons, &detour.back, back)
        }
    }

    /// A phone's play bar has no room for the tabs, and its caption has none for Undo.
    fn phone_tools(&self) -> Vec<Tool> {
        let (cluster, sender) = (&self.cluster, &self.cluster.sender);
        let tab = |section: Section| {
            let (icon, description) = match section {
                Section::WhatHappened => ("pulse", "Who had to wait, and why"),
                Section::Inspect => ("search", "Partitions, groups, and records"),
                Section::Events => ("list", "Changes, logs, and requests"),
                Section::Charts => ("water", "The timeline and the metrics"),
                Section::Terminal => ("term", "Kafka’s tools and other commands"),
            };
            let tab = if let Action::Tab(tab) = drawer::open_action(cluster, section) { tab } else { Tab::Terminal };
            Tool::new(icon, section.label(), description, sender.callback(move |()| Action::Tab(tab)))
        };

        let undoable = cluster.session.undoable();
        let undo = Tool::new("undo", "Undo", "Take back the last command", sender.callback(|()| PlaybackAction::Undo));
        let redo = Tool::new("redo", "Redo", "Run that command again", sender.callback(|()| PlaybackAction::Redo));
        let history = [undo.enabled(undoable.undo.is_some())].into_iter().chain(undoable.redo.map(|_| redo));
        Section::ALL.map(tab).into_iter().chain(history).collect()
    }

    fn add_menu(&self) -> Tool {
        let sender = &self.cluster.sender;
        let add = |addition: Addition| {
            let (icon, description) = match addition {
                Addition::Broker => ("broker", "Starts without any replicas (B)"),
                Addition::Topic => ("topic", "Has several partitions (T)"),
                Addition::Producer => ("producer", "Writes at a steady rate (P)"),
                Addition::Consumer => ("consumer", "Reads without a group (C)"),
                Addition::Group | Addition::ShareGroup => ("group", "Consumers that share the partitions (G)"),
            };
            Tool::new(icon, addition.label(), description, sender.callback(move |()| Action::Add(addition)))
        };
        let custom = sender.callback(|()| Action::Open(Dialog::Add));
        let custom = Tool::new("gear", "New…", "Any of these, with your own settings (N)", custom);
        let menu = Addition::ALL.map(add).into_iter().chain([custom]).collect();
        Tool::menu("plus", "Add", "A broker, topic, producer, or consumer", menu)
    }

    fn rail(&self, source: &Source) -> Html {
        let (cluster, sender) = (&self.cluster, &self.cluster.sender);
        let open = |dialog: Dialog| sender.callback(move |()| Action::Open(dialog.clone()));
        let mut tools = Vec::new();
        if cluster.canvas.width < 900.0 {
            tools.extend(self.phone_tools());
        }
        if cluster.lab_example().is_none() {
            tools.push(self.add_menu());
        }
        tools.extend(cluster.detour_tool());
        let original = match source {
            Source::Scenario(scenario) => Some(("scenario", scenario.script.to_owned(), Some(STORY_SEED))),
            Source::Cause(_, script) => Some(("scenario", script.to_string(), Some(STORY_SEED))),
            Source::Task(_, file) => Some(("cluster", setup_of(file), Some(1))),
            _ => None,
        };
        if let Some((kind, script, seed)) = original
            && cluster.session.has_changes()
        {
            let session = cluster.session.clone();
            let reset = cluster.shell.callback(move |shell| {
                session.start_new_session(Some(script.clone()), seed);
                let session = session.clone();
                let undo = Callback::from(move |()| {
                    session.go_back();
                });
                shell.notify(format!("The {kind} is back to its original state."), "Undo", undo);
            });
            tools.push(Tool::new("restart", "Reset", "Start over, without your changes", reset));
        }
        if !cluster.route.detour {
            // A new cluster replaces the sandbox's, and never a playlist's scenario.
            let in_sandbox = cluster
                .shell
                .callback(|shell| shell.visit(Route { dialog: Some(Dialog::NewCluster), ..View::Sandbox.into() }));
            let clusters = if cluster.is_sandbox { open(Dialog::NewCluster) } else { in_sandbox };
            tools.push(Tool::new("broker", "Clusters", "New, saved, or imported", clusters));
            if cluster.is_sandbox && crate::widgets::dialog::import::has_describe_output() {
                tools.push(Tool::new(
                    "list",
                    "Your import",
                    "What breaks if a broker or a rack stops",
                    sender.callback(|()| OpenRequest::Import),
                ));
            }
            tools.push(Tool::your_app(&cluster.shell));
        }
        let mut footer = vec![Tool::share("Share a link to this moment (U)", open(Dialog::Share))];
        if !cluster.route.detour {
            footer.extend(
                crate::store::playlist::can_present(&cluster.route)
                    .then(|| Tool::present(sender.callback(|()| Action::Present))),
            );
        }
        let heading = layout::session_name(cluster);
        let legend = Some(crate::widgets::stage::legend::legend(cluster));
        html! {
            <Rail
                shell={cluster.shell.clone()}
                detail={cluster.preferences.detail}
                {heading}
                {tools}
                {footer}
                {legend}
            />
        }
    }
}
