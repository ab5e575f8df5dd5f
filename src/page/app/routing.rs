//! Decides which view a route shows, and remembers where the user was in the views that they left.

use super::navigation::Navigation;
use super::topbar::Section;
use crate::store::{classes, custom_lessons, incidents, playlist};
use crate::views::presenter::is_on_cover;
use crate::widgets::detour::Detour;
use crate::widgets::links::module_title;
use gloo::utils::{document, window};
use std::rc::Rc;
use terrarium_course::ExamKind;
use terrarium_model::lesson::case_seed;
use terrarium_model::route::{Route, Tab, View};
use terrarium_model::scenarios::Scenario;

/// The component that shows a route.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Screen {
    Learn,
    Lesson,
    Task,
    Maker,
    Sandbox,
    /// A scenario in its own session, as in a playlist.
    Scenario(&'static Scenario),
    Experiments,
    Live,
    OnCall,
    Incident,
    Errors,
    /// The scenario for one cause of an error.
    Cause,
    Explain,
    Teach,
    /// A playlist's slide without a cluster.
    Cover,
}

impl Screen {
    fn of(route: &Route) -> Self {
        match &route.view {
            _ if is_on_cover(route) => Self::Cover,
            View::Lesson(name) if let Some(scenario) = Scenario::named(name) => Self::Scenario(scenario),
            view if incidents::id(view).is_some() => Self::Incident,
            View::Lesson(id) if custom_lessons::heading(id).is_some() => Self::Lesson,
            View::Make(name) if custom_lessons::text(name).is_some() => Self::Maker,
            View::Task(_) => Self::Task,
            View::Cause(_) => Self::Cause,
            // The sandbox says which lesson is missing.
            View::Sandbox | View::Lab(_) | View::Lesson(_) | View::Make(_) => Self::Sandbox,
            // A view without a cluster has nothing else to present.
            _ if route.present => Self::Sandbox,
            View::Course | View::Summary(_) | View::Exam(_) | View::Handout(_) => Self::Learn,
            View::Experiments(_) => Self::Experiments,
            View::Live(_) => Self::Live,
            View::OnCall => Self::OnCall,
            View::Errors(_) => Self::Errors,
            View::Explain => Self::Explain,
            View::Teach => Self::Teach,
        }
    }

    pub(super) fn has_cluster(self) -> bool {
        matches!(
            self,
            Self::Lesson | Self::Task | Self::Cause | Self::Maker | Self::Sandbox | Self::Scenario(_) | Self::Incident
        )
    }
}

pub(super) struct Router {
    /// What's open. The page's URL mirrors this.
    route: Route,
    navigation: Navigation,
    /// The latest routes of the two views that stay mounted.
    pub(super) sandbox: Route,
    pub(super) experiments: Route,
    /// The token from the gateway's link, for the way back to the live view.
    live_token: String,
    /// The latest detour. It's open only while the route says so.
    detour: Option<Rc<Detour>>,
    pub(super) is_landing: bool,
}

impl Router {
    /// Reads the page's URL. Call [`Self::visit`] next.
    pub(super) fn start() -> Self {
        let (navigation, route) = Navigation::start();
        Self {
            sandbox: Route {
                seed: route.seed,
                scenario: route.scenario.clone(),
                embed: route.embed,
                ..View::Sandbox.into()
            },
            experiments: View::Experiments(String::new()).into(),
            route,
            navigation,
            live_token: String::new(),
            detour: Detour::load().map(Rc::new),
            is_landing: true,
        }
    }

    pub(super) fn route(&self) -> &Route {
        &self.route
    }

    /// The detour that's open.
    pub(super) fn detour(&self) -> Option<Rc<Detour>> {
        self.detour.clone().filter(|_| self.route.detour)
    }

    /// The route of the view itself, whether or not a detour covers it.
    pub(super) fn view_route(&self) -> Route {
        self.detour()
            .map_or_else(|| self.route.clone(), |detour| Route { present: self.route.present, ..detour.origin() })
    }

    pub(super) fn screen(&self) -> Screen {
        Screen::of(&self.view_route())
    }

    /// The view's key. A different key gets a new component, so no state carries over.
    pub(super) fn view_key(&self) -> String {
        // Each seed of an incident is a separate attempt.
        let seed = self.route.seed.filter(|_| self.screen() == Screen::Incident);
        // A corrected link can replace the lesson that's open.
        let version = if let View::Lesson(id) = &self.route.view { custom_lessons::version(id) } else { None };
        let rest = version.into_iter().chain(self.route.extra_param("homework")).collect();
        Route { seed, rest, ..self.route.view.clone().into() }.query()
    }

    /// The top bar's entry for the open view.
    pub(super) fn section(&self) -> Section {
        match (self.screen(), &self.route.view) {
            (Screen::Lesson, View::Lesson(id)) if case_seed(id).is_some() => Section::OnCall,
            (Screen::Scenario(_), _) if playlist::for_route(&self.route).is_some() => Section::Learn,
            (Screen::Teach | Screen::Maker | Screen::Cover, _) | (_, View::Handout(0)) => Section::Teach,
            (Screen::Learn | Screen::Lesson | Screen::Task, _) => Section::Learn,
            (Screen::Sandbox | Screen::Scenario(_) | Screen::Live, _) => Section::Sandbox,
            (Screen::Experiments, _) => Section::Experiments,
            (Screen::OnCall | Screen::Incident | Screen::Errors | Screen::Cause | Screen::Explain, _) => {
                Section::OnCall
            }
        }
    }

    /// Where each of the top bar's entries leads.
    pub(super) fn section_routes(&self) -> [Route; 5] {
        let sandbox = Route { tab: self.sandbox.tab, scenario: self.sandbox.scenario.clone(), ..View::Sandbox.into() };
        [Route::default(), sandbox, self.experiments.view.clone().into(), View::OnCall.into(), View::Teach.into()]
    }

    /// Navigates to a route, and scrolls to the top if the view changes.
    pub(super) fn visit(&mut self, route: Route) {
        let is_new_view = route.view != self.route.view;
        // Scroll afterward, because the previous history entry keeps the position that it was left at.
        self.open(Route { embed: self.route.embed, ..route });
        if is_new_view {
            window().scroll_to_with_x_and_y(0.0, 0.0);
        }
    }

    /// Applies a view's change to its own route.
    pub(super) fn update(&mut self, route: Route) {
        if (&route.view, route.detour) == (&self.route.view, self.route.detour) {
            self.open(route);
        }
    }

    pub(super) fn on_history_move(&mut self) {
        let mut route = self.navigation.on_history_move(&self.route);
        let wants_detour = route.detour;
        self.redirect(&mut route);
        if wants_detour && !route.detour {
            self.navigation.replace(&route);
        }
        self.open(route);
    }

    /// Opens a detour. Returns the one that it replaces, if the user had changed it.
    pub(super) fn start_detour(&mut self, detour: Detour) -> Option<Detour> {
        let origin = detour.origin();
        // The user may have moved on while the cluster was being copied.
        if !detour.is_restored() && (origin.view != self.route.view || self.route.detour) {
            return None;
        }
        let replaced = detour.store();
        if let Some(previous) = self.detour.replace(Rc::new(detour)) {
            previous.is_replaced.set(true);
        }
        self.open(Route { detour: true, tab: Tab::default(), ..origin });
        replaced
    }

    pub(super) fn leave_detour(&mut self) {
        self.open(self.view_route());
    }

    fn open(&mut self, mut route: Route) {
        self.redirect(&mut route);
        self.is_landing &= route.view == self.route.view;
        self.route = route;
        self.sandbox.dialog = None;
        match self.screen() {
            Screen::Sandbox => self.sandbox = self.view_route(),
            Screen::Experiments => self.experiments = self.view_route(),
            _ => {}
        }
        self.navigation.sync(&self.route);
        document().set_title(&title(&self.route.view));
    }

    /// Corrects a route that can't open as it is.
    fn redirect(&mut self, route: &mut Route) {
        match &mut route.view {
            // A link to a merged lesson opens its replacement.
            View::Lesson(id) if let Some(lesson) = terrarium_course::lesson(id) => id.clone_from(&lesson.id),
            // Editing a lesson from a link makes a copy.
            View::Make(name)
                if let Some(text) = custom_lessons::text(name).filter(|_| custom_lessons::is_received(name)) =>
            {
                *name = custom_lessons::add(&text);
            }
            View::Task(module) if module_title(*module).is_empty() => route.view = View::Course,
            View::Live(token) if token.is_empty() => token.clone_from(&self.live_token),
            View::Live(token) => self.live_token.clone_from(token),
            _ => {}
        }
        // A teacher's address opens as the student's view in other browsers.
        let is_foreign = route.extra_param(classes::PARAMETER).is_some() && classes::for_route(route).is_none();
        route.present &= playlist::homework(route).is_none() && !is_foreign;
        let is_missing = matches!(&route.view, View::Lesson(id) if custom_lessons::heading(id).is_none());
        if playlist::read(route).is_some_and(|list| list.is_err() || is_missing) {
            // The overview says what's wrong.
            route.view = View::Course;
            route.present = false;
        }
        route.detour &= self.detour.as_ref().is_some_and(|detour| detour.origin().view == route.view);
    }
}

/// The browser tab's title for a view.
fn title(view: &View) -> String {
    let name = match view {
        View::Lesson(id) => custom_lessons::heading(id).map(|(title, _)| title.replace('`', "")),
        View::Summary(module) => Some(format!("Summary: {}", module_title(*module))),
        View::Task(module) => Some(format!("Open task: {}", module_title(*module))),
        View::Teach => Some("Teach".into()),
        View::OnCall | View::Cause(_) => Some("On call".into()),
        View::Errors(id) => Some(terrarium_errors::message(id).map_or("Kafka error messages", |it| it.title).into()),
        View::Explain => Some("Paste a log".into()),
        View::Handout(0) => Some("Handout".into()),
        View::Handout(module) => Some(format!("Handout: {}", module_title(*module))),
        View::Experiments(_) => Some("Experiments".into()),
        View::Live(_) => Some("Live".into()),
        View::Exam(kind) => Some(ExamKind::from_keyword(kind).title().to_owned()),
        View::Course | View::Sandbox | View::Lab(_) | View::Make(_) => None,
    };
    name.map_or_else(|| "Kafka Terrarium".to_owned(), |name| format!("{name} · Kafka Terrarium"))
}
