//! A detour covers a view with a cluster that the user can change freely.
//!
//! The view stays mounted underneath and the detour has its own session, so there's nothing to restore on the way back.

use super::cluster::{Action, Cluster};
use super::rail::{Dropdown, Tool};
use super::shell::{Shell, ShellAction};
use crate::base::SimTime;
use crate::base::format::format_seconds;
use crate::browser::icons::icon;
use crate::browser::tab_storage;
use crate::session::{Phase, Session};
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::rc::Rc;
use terrarium_model::lesson::Step;
use terrarium_model::route::{Route, View};
use terrarium_model::scene::is_internal_topic;
use terrarium_model::tour::Cast;
use yew::prelude::*;

const DETOUR_KEY: &str = "terrarium-detour";
const SESSION_KEY: &str = "terrarium-detour-session";

/// The cluster that a detour starts with.
#[derive(Serialize, Deserialize)]
pub(crate) enum Start {
    /// A copy of the view's cluster, as a link.
    Fork(String),
    /// Another run. It opens at `at`, or else where a scenario starts.
    Run { script: String, seed: Option<u64>, at: Option<SimTime> },
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Detour {
    /// The query of the route to return to.
    origin: String,
    /// The title that the session has if the user keeps it.
    pub(crate) title: String,
    /// The banner's sentence.
    pub(crate) description: String,
    /// The label of the button that returns.
    pub(crate) back: String,
    pub(crate) start: Start,
    /// What's on the stage, for a copy of the view's cluster.
    pub(crate) cast: Option<Cast>,
    /// What the user asked for, to be done once the cluster is open.
    #[serde(skip)]
    pub(crate) pending: Cell<Vec<Action>>,
    /// The session as the user left it, if another detour has replaced this one.
    #[serde(skip)]
    link: Option<String>,
    /// Whether another detour has taken this one's place on screen.
    #[serde(skip)]
    pub(crate) is_replaced: Cell<bool>,
}

/// Lets a detour be a component's property. Each detour is equal only to itself.
impl PartialEq for Detour {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Detour {
    pub(crate) fn new(origin: &Route, title: String, description: String, back: String, start: Start) -> Self {
        let origin = Route { dialog: None, ..origin.clone() }.query();
        let (pending, is_replaced) = Default::default();
        Self { origin, title, description, back, start, cast: None, pending, link: None, is_replaced }
    }

    /// Returns this browser tab's latest detour.
    pub(crate) fn load() -> Option<Self> {
        tab_storage::get(DETOUR_KEY)
    }

    /// Makes this the detour that a reload returns to. Returns the one that it replaces, if the user had changed it.
    pub(crate) fn store(&self) -> Option<Self> {
        let replaced =
            Session::take_from_tab(SESSION_KEY).and_then(|link| Some(Self { link: Some(link), ..Self::load()? }));
        tab_storage::replace(DETOUR_KEY, self);
        if let Some(link) = &self.link {
            Session::return_to_tab(SESSION_KEY, link);
        }
        replaced
    }

    /// Whether the user is getting this detour back after another one replaced it.
    pub(crate) fn is_restored(&self) -> bool {
        self.link.is_some()
    }

    /// Says that this detour was replaced, with a button that brings it back.
    pub(crate) fn offer_undo(self, shell: &Shell) {
        let detour = Cell::new(Some(self));
        let restore = shell.callback(move |shell| {
            if let Some(detour) = detour.take() {
                shell.send(ShellAction::Detour(detour));
            }
        });
        shell.notify("This detour replaced your previous one.".into(), "Undo", restore);
    }

    /// Renders a compact banner, with its description and its `buttons` in a menu.
    pub(crate) fn chip(&self, buttons: Html, onclick: Callback<MouseEvent>) -> Html {
        let face = html! { <>{ icon("flask", 14) }<span>{ "Detour" }</span>{ icon("down", 12) }</> };
        html! {
            <section class="detour compact" aria-label="Detour">
                <p class="vh" role="status">{ &self.description }</p>
                <div class="branch-chip" title={self.description.clone()}>
                    <Dropdown
                        name="This detour"
                        class="branch-menu"
                        button_class="name"
                        label="Detour"
                        {face}
                        focus=".branch-menu button"
                    >
                        <p>{ &self.description }</p><footer>{ buttons }</footer>
                    </Dropdown>
                </div>
                <button class="btn primary" {onclick} aria-keyshortcuts="Escape">
                    { icon("left", 16) }{ &self.back }
                </button>
            </section>
        }
    }

    pub(crate) fn origin(&self) -> Route {
        Route::parse(&self.origin)
    }

    /// Creates the detour's session, as the user left it.
    pub(crate) fn session(&self) -> Rc<Session> {
        match &self.start {
            Start::Fork(link) => Session::in_tab(SESSION_KEY.into(), Some(link.clone()), "cluster".into(), None),
            Start::Run { script, seed, at } => {
                let session = Session::in_tab(SESSION_KEY.into(), None, script.clone(), *seed);
                if let Some(at) = at.filter(|_| tab_storage::get::<String>(SESSION_KEY).is_none()) {
                    session.open_before_fault(at, self.title.clone());
                }
                session
            }
        }
    }
}

impl Cluster {
    /// Whether **Try it here** is available. It would give away a diagnosis or an assessment's answer.
    pub(crate) fn offers_detour(&self) -> bool {
        match self.session.is_for_lessons() {
            true => self.session.lesson().is_some() && !self.lesson.hides_causes && !self.lesson.is_graded,
            false => self.session.has_tour() && !self.route.detour,
        }
    }

    /// The rail's button for a detour.
    pub(crate) fn detour_tool(&self) -> Option<Tool> {
        let description = "Change a copy of this cluster, and then come back";
        self.offers_detour()
            .then(|| Tool::new("flask", "Try it here", description, self.sender.callback(|()| Action::Detour)))
    }

    /// Names the place that a detour returns to, such as "the lesson".
    pub(crate) fn place_name(&self) -> String {
        match &self.route.view {
            _ if self.route.detour => "the detour".into(),
            View::Make(_) if self.session.is_for_lessons() => "your draft".into(),
            View::Lesson(id) if let Some(lesson) = terrarium_course::lesson(id).filter(|it| it.module().is_some()) => {
                terrarium_course::quoted_title(lesson).replace('`', "")
            }
            _ if self.session.is_for_lessons() => "the lesson".into(),
            _ => format!("“{}”", self.session.title()),
        }
    }

    /// The label of a button that returns to this view.
    pub(crate) fn back_label(&self) -> String {
        let place = match () {
            () if self.route.detour => "the detour",
            () if self.route.present => "the presentation",
            () if !self.session.is_for_lessons() && self.session.has_tour() => "the scenario",
            () if !self.session.is_for_lessons() => "the sandbox",
            () if matches!(self.route.view, View::Make(_)) => "your draft",
            () => "the lesson",
        };
        format!("Back to {place}")
    }

    /// Opens a copy of the cluster at this moment, and then performs `pending` there.
    pub(crate) fn start_detour(&mut self, pending: Vec<Action>) {
        if !self.offers_detour() || self.session.phase() != Phase::Open {
            return;
        }
        self.selection.dismiss();
        match (self.session.lesson(), self.lesson.step) {
            // Half of a setup isn't the cluster that the text describes.
            (Some(lesson), Step::SetUp | Step::Bet) => self.session.pause_at(lesson.moments.bet),
            // A move that's playing continues after the detour.
            (Some(_), Step::Task) => {}
            _ => self.session.pause_if_playing(),
        }
        let (shell, origin, place, back) =
            (self.shell.clone(), self.route.clone(), self.place_name(), self.back_label());
        let title = format!("Detour from {}", place.replace(['“', '”'], ""));
        let cast = self
            .session
            .with_player(|player| widen_cast(self.stage_options().cast(player), player.scene().brokers.len()));
        self.session.fork(title.clone(), move |copy| {
            let description = format!("A copy of {place} at {}. Try anything.", format_seconds(copy.at.0, 2));
            let detour = Detour::new(&origin, title, description, back, Start::Fork(copy.link));
            shell.send(ShellAction::Detour(Detour { cast, pending: pending.into(), ..detour }));
        });
    }
}

/// Returns a cast with everything that the sandbox shows, plus whatever else `cast` shows.
fn widen_cast(cast: Cast, brokers: usize) -> Cast {
    // With one broker, there's no leader to elect, and the controller would only crowd out the lesson's picture.
    let controller = cast.controller || brokers > 1;

    let Cast { mut partitions, voters, commits, history, segments, racks, database, keys, .. } = cast;
    // Naming a partition hides the rest of its topic, so it only helps for a topic that's normally hidden.
    partitions.retain(|partition| is_internal_topic(&partition.topic));
    Cast { partitions, controller, voters, commits, history, segments, racks, database, keys, ..Cast::everyone() }
}

/// Renders the banner that says where the user is, with the way back.
pub(crate) fn banner(
    kind: &'static str,
    description: &str,
    buttons: Html,
    back: &str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <section class="detour" aria-label="Detour">
            <p role="status"><b>{ kind }</b>{ " " }<span>{ description }</span></p>
            { buttons }
            <button class="btn primary" {onclick} aria-keyshortcuts="Escape">
                { icon("left", 16) }{ back }<kbd aria-hidden="true">{ "Esc" }</kbd>
            </button>
        </section>
    }
}
