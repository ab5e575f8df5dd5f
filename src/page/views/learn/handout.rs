//! The printable handout of a module or a playlist, with the questions on the front and the answers on the back.
//!
//! It runs each lesson once to draw the pictures.

use crate::base::SimTime;
use crate::browser::icons::icon;
use crate::browser::qr;
use crate::browser::url;
use crate::session::{Event, Phase, Session};
use crate::store::{custom_lessons, playlist};
use crate::widgets::dialog::scenarios::thumbnail;
use crate::widgets::presentation::LocalWarning;
use crate::widgets::stage::screen::{CastSource, StageOptions};
use crate::widgets::text::plain_prose;
use gloo::utils::window;
use std::rc::Rc;
use terrarium_course::{Playlist, modules, with_titles, without_spoilers};
use terrarium_model::lesson::{ResolvedChoice, ResolvedLesson, letter};
use terrarium_model::playback::Player;
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// The seed of the printed run. It's the first one that a learner sees.
const SEED: u64 = 1;

/// The size of a picture in its own units.
const PICTURE_SIZE: (f64, f64) = (780.0, 390.0);

/// The longest link that can be scanned from a lesson's small QR code.
const MAX_LINK_LEN: usize = 200;

/// The optional parts: each one's keyword in the `omit` parameter, and its label.
const PARTS: [(&str, &str); 3] = [("name", "Name line"), ("qr", "QR codes"), ("answers", "Answer key")];

/// A lesson, ready to print.
struct PrintedLesson {
    lesson: Rc<ResolvedLesson>,
    before: Html,
    after: Html,
    /// The captions of the run's steps.
    run_captions: String,
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The module, or 0 for the playlist in the route.
    pub(crate) number: u32,
    pub(crate) route: Route,
}

pub(crate) enum Msg {
    /// A lesson has opened at its prediction.
    Opened,
    /// The playhead may have moved.
    Changed,
    /// Include or omit one of [`PARTS`].
    Toggle(usize),
}

/// A handout.
pub(crate) struct Handout {
    list: Playlist,
    /// Whether each of [`PARTS`] is included.
    included_parts: [bool; 3],
    /// Runs the lessons one at a time.
    session: Rc<Session>,
    /// One entry for each item so far. A scenario has no run, and neither does a lesson that fails.
    ready: Vec<Option<PrintedLesson>>,
    /// The current lesson's "before" picture, kept while it runs to its end.
    before: Option<Html>,
}

impl Component for Handout {
    type Message = Msg;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let Props { number, route, .. } = ctx.props();
        let module = modules().into_iter().find(|module| module.number == *number).map(|module| Playlist {
            title: format!("{number} {}", module.title),
            items: module.lessons.iter().map(|lesson| lesson.id.clone()).collect(),
        });
        let list = module.or_else(|| playlist::for_route(route)).unwrap_or_default();
        let included_parts =
            PARTS.map(|(part, _)| !route.extra_param("omit").is_some_and(|omitted| omitted.contains(part)));
        let mut handout = Self { list, included_parts, session: new_session(ctx), ready: Vec::new(), before: None };
        handout.start_next_lesson();
        handout
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let lesson = self.session.lesson().filter(|_| self.session.is_lesson_open());
        match (msg, lesson) {
            (Msg::Toggle(part), _) => self.included_parts[part] = !self.included_parts[part],
            _ if matches!(self.session.phase(), Phase::Failed(_)) => {
                self.session = new_session(ctx);
                self.ready.push(None);
                self.start_next_lesson();
            }
            (_, None) => {}
            (Msg::Opened, Some(lesson)) => {
                self.before = self.session.with_player(|player| picture(player, &lesson, lesson.asks_why));
                self.session.pause_at(lesson.moments.end);
            }
            (Msg::Changed, Some(lesson)) => {
                let end = |player: &Player| {
                    let is_at_end = SimTime(player.now() as u64) >= lesson.moments.end;
                    is_at_end.then(|| picture(player, &lesson, false))
                };
                if self.before.is_some()
                    && let Some(after) = self.session.with_player(end).flatten()
                    && let Some(before) = self.before.take()
                {
                    let steps = self
                        .session
                        .with_player(|player| Some(player.tour()?.steps.clone()))
                        .flatten()
                        .unwrap_or_default();
                    let run = steps.iter().map(|step| step.caption.replace('*', "") + " ").collect();
                    self.ready.push(Some(PrintedLesson { lesson, before, after, run_captions: run }));
                    self.start_next_lesson();
                }
            }
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let (done, total, [has_name, has_codes, has_answers]) =
            (self.ready.len(), self.list.items.len(), self.included_parts);
        let print = Callback::from(|_| {
            // This fails only where printing is unavailable.
            let _ = window().print();
        });
        let toggle = |part: usize| {
            let onclick = ctx.link().callback(move |_| Msg::Toggle(part));
            html! {
                <label><input type="checkbox" checked={self.included_parts[part]} {onclick} />{ PARTS[part].1 }</label>
            }
        };
        let is_playlist = ctx.props().number == 0;
        let mut route = playlist::route_of(&ctx.props().route, None);
        route.rest.retain(|part| !part.starts_with("omit"));
        let link = playlist::class_link(&ctx.props().route).unwrap_or_else(|| playlist::shared_link(&route));
        let code = (has_codes && is_playlist).then(|| qr::render(&link, "QR code for the playlist"));
        let subtitle = match () {
            () if has_name => "Name: ______________________________",
            () if has_answers => "What will happen? Predict before you turn the page.",
            () => "What will happen?",
        };
        html! {
            <div class="handout">
                <section class="topbar" aria-label="Print options">
                    { for (0..PARTS.len()).map(toggle) }
                    <span class="grow"></span>
                    if done < total { <p role="status">{ format!("Drawing lesson {} of {total}…", done + 1) }</p> }
                    <button class="btn primary" onclick={print} disabled={done < total}>
                        { icon("print", 18) }{ "Print" }
                    </button>
                </section>
                <main>
                    if has_codes && url::is_local() {
                        <LocalWarning on_change={ctx.link().callback(|()| Msg::Changed)} />
                    }
                    <section class="side" aria-label="Front">
                        { self.header(if total == 0 { "There’s no such module or playlist." } else { subtitle }, code) }
                        { for self.list.items.iter().zip(&self.ready).map(|(id, it)| self.front(ctx, id, it.as_ref())) }
                    </section>
                    if has_answers {
                        <section class="side" aria-label="Back">
                            { self.header("What happened", None) }
                            { for self.ready.iter().flatten().map(|it| back(&self.list, it)) }
                        </section>
                    }
                </main>
            </div>
        }
    }
}

fn new_session(ctx: &Context<Handout>) -> Rc<Session> {
    let (session, link) = (Session::for_lessons(), ctx.link().clone());
    session.listen(move |event| link.send_message(if *event == Event::Opened { Msg::Opened } else { Msg::Changed }));
    session
}

impl Handout {
    /// Starts the first lesson that has no pictures yet.
    fn start_next_lesson(&mut self) {
        while let Some(id) = self.list.items.get(self.ready.len()) {
            if playlist::is_lesson(id) {
                return self.session.start_lesson(id, SEED, true);
            }
            self.ready.push(None);
        }
    }

    fn header(&self, subtitle: &'static str, code: Option<Html>) -> Html {
        html! { <header><h1>{ &self.list.title }</h1><p>{ subtitle }</p>{ code }</header> }
    }

    /// Renders a lesson's question, with space for the learner's reasoning.
    fn front(&self, ctx: &Context<Self>, id: &str, printed: Option<&PrintedLesson>) -> Html {
        let route = Route { view: View::Lesson(id.to_owned()), seed: printed.map(|_| SEED), ..Route::default() };
        let link =
            Some(playlist::shared_link(&route)).filter(|link| self.included_parts[1] && link.len() <= MAX_LINK_LEN);
        let code = link.map(|link| qr::render(&link, &with_titles(&format!("QR code for lesson {id}"))));
        let Some(PrintedLesson { lesson, before, .. }) = printed else {
            let (title, _) = custom_lessons::heading(id).unwrap_or_default();
            let instruction = match Scenario::named(id) {
                Some(_) => "Watch this scenario. What did you notice?",
                None if !playlist::is_lesson(id) => "Play this incident. What caused it, and what fixed it?",
                None => "This lesson can’t run, so it has no question here.",
            };
            let layer = |name: &str| thumbnail(name, ctx.link().callback(|()| Msg::Changed));
            let picture = Scenario::named(id).map(|_| {
                let labels = format!("{id} labels");
                html! { <div class="on-paper layers">{ layer(id) }{ layer(&labels) }</div> }
            });
            return html! {
                <article class={picture.is_none().then_some("brief")}>
                    { heading(&self.list, id, &title) }
                    { picture }
                    <div>{ code }<p>{ instruction }</p></div>
                    <p class="guess"></p>
                </article>
            };
        };
        let spoiler_free = |text: &str| plain_prose(&without_spoilers(id, text, &self.list.items));
        html! {
            <article>
                { heading(&self.list, id, &lesson.title) }
                { before.clone() }
                <div>
                    { code }
                    <p>{ spoiler_free(&lesson.text.join(" ")) }</p>
                    <p><b>{ spoiler_free(&lesson.question) }</b></p>
                    <ol>{ for lesson.shown_choices().map(option) }</ol>
                </div>
                <p class="guess">{ "My reasoning:" }</p>
            </article>
        }
    }
}

/// The stage at the player's current moment.
pub(super) fn picture(player: &Player, lesson: &ResolvedLesson, from_outside: bool) -> Html {
    let look = StageOptions {
        cast_source: CastSource::Lesson(lesson.stage.clone()),
        hides_causes: from_outside,
        reduced_motion: true,
        ..StageOptions::default()
    };
    let picture = look.draw(player, PICTURE_SIZE.0, PICTURE_SIZE.1, false);
    let labels: Vec<&str> = picture.labels.iter().map(|label| label.text.as_str()).collect();
    html! {
        <div class="on-paper" role="img" aria-label={labels.join(", ")}>
            { Html::from_html_unchecked(picture.svg().into()) }
        </div>
    }
}

/// The item's position matches its question on the front with its answer on the back.
fn heading(list: &Playlist, id: &str, text: &str) -> Html {
    html! {
        <h2><span>{ list.items.iter().position(|item| item == id).map(|n| n + 1) }</span>{ plain_prose(text) }</h2>
    }
}

fn option((n, choice): (usize, &ResolvedChoice)) -> Html {
    html! { <li><i>{ letter(n) }</i><span>{ plain_prose(&choice.answer) }</span></li> }
}

/// Renders a lesson's result and explanation.
fn back(list: &Playlist, printed: &PrintedLesson) -> Html {
    let lesson = &printed.lesson;
    let correct = lesson.shown_choices().find(|(_, choice)| choice.holds);
    html! {
        <article>
            { heading(list, &lesson.id, &lesson.result()) }
            { printed.after.clone() }
            <div>
                <ol>{ correct.map(option) }</ol>
                { for lesson.explanation.iter().map(|text| html! { <p>{ plain_prose(&with_titles(text)) }</p> }) }
            </div>
            <p class="run"><b>{ "The run: " }</b>{ plain_prose(&printed.run_captions) }</p>
        </article>
    }
}
