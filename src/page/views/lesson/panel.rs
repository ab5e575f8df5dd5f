//! A lesson's page: the layout, and the panel with its text, its questions, and its buttons.

use super::explain::{RealKafka, explain, verdict};
use super::watch::{self, Legend};
use super::{Learner, LearnerAction, assessment, challenge, is_over, place, stage};
use crate::app::held::Part;
use crate::app::preferences::Preference;
use crate::app::{App, Msg, topbar};
use crate::browser::icons::icon;
use crate::course::{exam, go, link, own, playlist, sick, to_next};
use crate::session::Phase;
use crate::widgets::terms::{marked_for, named};
use terrarium_course::{ExamKind, ItemKind, Path, modules};
use terrarium_model::address::{Dialog, View};
use terrarium_model::caption::{CaptionSpan, names};
use terrarium_model::lesson::{Confidence, ResolvedLesson, ResolvedToolOutput, Step, case_seed, letter};
use terrarium_model::playback::Player;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

/// In a narrower window, the text and the stage take turns.
const SIDE_BY_SIDE: f64 = 1260.0;

/// Whether the window shows either the text or the stage.
pub(crate) fn takes_turns(app: &App) -> bool {
    app.canvas.width < SIDE_BY_SIDE
}

/// A callback for a learner's action.
pub(super) fn act(ctx: &Context<App>, action: LearnerAction) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Learn(action.clone()))
}

pub(crate) fn lesson(app: &App, ctx: &Context<App>, id: &str) -> Html {
    let lesson = app.session.lesson().filter(|lesson| lesson.id == id && app.session.phase() == Phase::Open);
    let (state, is_narrow) = (app.learner.step.word(), takes_turns(app));
    let on_stage = lesson.is_some() && is_narrow && app.learner.shows_stage();
    let turn = is_narrow.then_some(if on_stage { "stage-turn" } else { "text-turn" });
    // These two are too wide for the panel, so they go below the stage when there's room.
    let real = |lesson: &std::rc::Rc<ResolvedLesson>| html! { if app.learner.step == Step::Why && !lesson.real.is_empty() { <RealKafka lesson={lesson.clone()} /> } };
    let console =
        |lesson: &ResolvedLesson| html! { if challenge::has_console(app, lesson) { { challenge::console(app, ctx) } } };
    let is_inside = is_narrow || app.address.embed;
    let panel = |lesson: &std::rc::Rc<ResolvedLesson>| {
        html! {
            <>
                <main class="lesson-panel">
                    { steps(app, ctx, Some(lesson)) }
                    <div class="lesson-body" key={state}>{ body(app, ctx, lesson) }if is_inside { { real(lesson) }{ console(lesson) } }</div>
                    { foot(app, ctx, lesson) }
                </main>
                <>if !is_inside { { real(lesson) }{ console(lesson) } }</>
            </>
        }
    };
    html! {
        <div key="lesson" class={classes!("lesson", turn, app.address.embed.then_some("embedded"))} data-state={state}>
            if !app.address.embed { { app.part(Part::Top, || top(app, ctx, id)) } }
            if let Some(lesson) = &lesson {
                // The panel contains the terminal.
                { app.part(Part::Terminal, || panel(lesson)) }
                { stage::stage(app, ctx, on_stage) }
            } else {
                <main class="lesson-panel">
                    { steps(app, ctx, None) }
                    <div class="lesson-body">
                        <h1>{ own::heading(id).map(|(title, _)| plain_prose(&title)) }</h1>
                        { for app.session.early_text().iter().map(|text| html! { <p class="text">{ plain_prose(text) }</p> }) }
                        { app.news(ctx) }
                    </div>
                </main>
            }
        </div>
    }
}

fn top(app: &App, ctx: &Context<App>, id: &str) -> Html {
    let module = modules().into_iter().find(|module| module.lessons.iter().any(|lesson| lesson.id == id));
    let theme = ctx.link().callback(|_| Msg::Preference(Preference::Theme));
    let share = ctx.link().callback(|_| Msg::Open(Dialog::Share));
    let present = ctx.link().callback(|_| Msg::Present);
    let items = exam_kind(app).items();
    html! {
        <header class="topbar">
            <button class="brand" aria-label="Kafka Terrarium" onclick={go(ctx, View::Course)}>{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></button>
            <span class="sep"></span>
            if let Some(crumb) = playlist::crumb(app, ctx) {
                { crumb }
            } else if let Some(module) = module {
                <span class="crumb"><b class="mono">{ id.to_owned() }</b>{ " " }{ module.title }</span>
            } else if let Some(n) = items.iter().position(|item| item == id) {
                <span class="crumb">{ format!("Question {} of {}", n + 1, items.len()) }</span>
            } else if let Some(seed) = case_seed(id) {
                <span class="crumb">{ "Incident " }<b class="mono">{ seed }</b></span>
            } else if own::text(id).is_some() {
                <button class="btn line edit" onclick={go(ctx, View::Make(id.to_owned()))}>{ "Edit this lesson" }</button>
            }
            <span class="grow"></span>
            { topbar::levels(app.preferences.detail, &ctx.link().callback(|msg| msg)) }
            <topbar::More open={app.panels.more} send={ctx.link().callback(|msg| msg)}>
            <button class="btn" onclick={go(ctx, View::Course)}>{ icon("book", 18) }<span>{ "Course" }</span></button>
            <button class="btn" onclick={go(ctx, View::Sandbox)}>{ icon("broker", 18) }<span>{ "Sandbox" }</span></button>
            <button class="btn" onclick={share} aria-haspopup="dialog" title="Share a link to this step">{ icon("share", 18) }<span>{ "Share" }</span></button>
            <button class="btn" onclick={theme} aria-pressed={app.preferences.dark.to_string()} aria-label="Dark theme">{ icon("theme", 18) }<span>{ "Theme" }</span></button>
            if ItemKind::of(id).is_none() {
                <button class="btn hall" onclick={present} title="Start presenter mode (F)">{ icon("screen", 18) }<span>{ "Present" }</span></button>
            }
            </topbar::More>
        </header>
    }
}

fn exam_kind(app: &App) -> ExamKind {
    ExamKind::of(app.address.path.as_deref().unwrap_or_default())
}

/// The step bar. The steps that the learner has reached are buttons.
fn steps(app: &App, ctx: &Context<App>, lesson: Option<&ResolvedLesson>) -> Html {
    let learner = &app.learner;
    let is_there = |step: &Step| match (step, lesson) {
        (Step::Look, Some(lesson)) => ItemKind::of(&lesson.id).is_none(),
        (Step::Run | Step::Why, _) => learner.exam.is_none(),
        (Step::Task, Some(lesson)) => has_challenge(app, lesson),
        _ => true,
    };
    let one = |step: Step| {
        let name = Step::ALL.iter().find(|(own, _)| *own == step).map_or("Challenge", |(_, name)| *name);
        let is_open = step <= learner.reached && (learner.exam.is_none() || learner.reached == Step::Bet);
        let class = if step == learner.step { Some("now") } else { (step <= learner.reached).then_some("done") };
        html! {
            <li {class} aria-current={(step == learner.step).then_some("step")}>
                if is_open && step != learner.step { <button onclick={act(ctx, LearnerAction::Visit(step))}>{ name }</button> } else { { name } }
            </li>
        }
    };
    html! { <ol class="steps" aria-label="Steps of the lesson">{ for place::STEPS.into_iter().filter(is_there).map(one) }</ol> }
}

/// Whether a lesson has a challenge. A design's task only lists its requirements.
fn has_challenge(app: &App, lesson: &ResolvedLesson) -> bool {
    !playlist::skips(&app.address, "challenges")
        && !lesson.tasks.is_empty()
        && ItemKind::of(&lesson.id) != Some(ItemKind::Design)
}

/// A lesson's text, with names as code, and terms linked to their cards.
pub(super) fn prose(text: &str, lesson: &ResolvedLesson) -> Html {
    styled(text, &|text| marked_for(text, &lesson.terms))
}

/// The same without links, for a button or a heading.
pub(crate) fn plain_prose(text: &str) -> Html {
    styled(text, &|text| html! { { text } })
}

/// Shows `` `names` `` as code and `*new terms*` in italics. `words` renders everything but the names.
fn styled(text: &str, words: &dyn Fn(&str) -> Html) -> Html {
    let part = |(n, part): (usize, &str)| {
        if n % 2 == 1 {
            html! { <em>{ words(part) }</em> }
        } else {
            words(part)
        }
    };
    let piece = |piece: CaptionSpan<'_>| match piece {
        CaptionSpan::Name(name) => html! { <code>{ name.to_owned() }</code> },
        CaptionSpan::Plain(text) | CaptionSpan::New(text) if text.matches('*').count() % 2 == 1 => words(text),
        CaptionSpan::Plain(text) | CaptionSpan::New(text) => text.split('*').enumerate().map(part).collect(),
    };
    names(text).map(piece).collect()
}

fn body(app: &App, ctx: &Context<App>, lesson: &ResolvedLesson) -> Html {
    let learner = &app.learner;
    let setup = |class: &'static str| -> Html {
        lesson.text.iter().map(|text| html! { <p {class}>{ prose(text, lesson) }</p> }).collect()
    };
    let mark =
        |(term, text): &(String, String)| html! { <li><b>{ named(term, term) }</b><p>{ prose(text, lesson) }</p></li> };
    match learner.step {
        Step::SetUp => html! {
            <>
                <h1 tabindex="-1">{ plain_prose(&lesson.title) }</h1>
                { setup("text") }
                if !lesson.marks.is_empty() { <ul class="marks">{ for lesson.marks.iter().map(mark) }</ul> }
            </>
        },
        Step::Bet => html! {
            <>
                <h1 class="small" tabindex="-1">{ plain_prose(&lesson.question) }</h1>
                // A troubleshooting case starts here.
                if case_seed(&lesson.id).is_some() { { setup("text less") }{ sick::par(app) } }
                if ItemKind::of(&lesson.id) == Some(ItemKind::Design) { { assessment::design_form(app, ctx) } }
                else { { choices(ctx, lesson, learner) } }
                if learner.reached == Step::Bet && learner.exam.is_none() && case_seed(&lesson.id).is_none() { { sure(ctx, learner.sure) } }
            </>
        },
        Step::Run => running(app, ctx, lesson),
        Step::Look => html! {
            <>
                <h1 class="small" tabindex="-1">{ plain_prose(&lesson.look) }</h1>
                { choices(ctx, lesson, learner) }
                <div role="status">{ checked(ctx, lesson, learner) }</div>
                { tools(lesson, f64::MAX) }
            </>
        },
        Step::Why => explain(app, ctx, lesson),
        Step::Task => {
            lesson.tasks.iter().enumerate().map(|(n, task)| challenge::challenge(app, ctx, lesson, n, task)).collect()
        }
    }
}

/// The options of the prediction or of the check, in this run's order.
fn choices(ctx: &Context<App>, lesson: &ResolvedLesson, learner: &Learner) -> Html {
    let is_check = learner.step == Step::Look;
    let is_locked = !is_check && learner.reached > Step::Bet;
    let one = |(shown, n): (usize, usize)| {
        let is_chosen = if is_check { learner.seen } else { learner.bet } == Some(n);
        let (answer, reason) = match is_check {
            true => (&lesson.check.answers[n].0, None),
            false => {
                (&lesson.choices[n].answer, Some(&lesson.choices[n].reason).filter(|_| case_seed(&lesson.id).is_none()))
            }
        };
        html! {
            <button key={n} class={classes!("choice", is_chosen.then_some("on"))} role="radio" aria-checked={is_chosen.to_string()}
                disabled={is_locked} onclick={act(ctx, LearnerAction::Choose(shown))}>
                <kbd>{ letter(shown) }</kbd>
                <span><b>{ plain_prose(answer) }</b>if let Some(reason) = reason { <small>{ plain_prose(reason) }</small> }</span>
            </button>
        }
    };
    let options = lesson.order(learner.step).into_iter().enumerate().map(one);
    html! { <div class="choices" role="radiogroup" aria-label="Answers" onkeydown={arrows()}>{ for options }</div> }
}

/// Says whether the answer to the check is right, and where to look if it isn't.
fn checked(ctx: &Context<App>, lesson: &ResolvedLesson, learner: &Learner) -> Html {
    let (replay, label) = match lesson.check.step {
        Some(step) => (LearnerAction::Replay(step), format!("Replay step {}", step + 1)),
        None => (LearnerAction::Again, "Replay the run".to_owned()),
    };
    match learner.seen.and_then(|n| lesson.check.answers.get(n)) {
        None => Html::default(),
        Some((_, true)) => verdict(true, "That’s right", Html::default()),
        Some((_, false)) => verdict(
            false,
            "Take another look",
            html! { <button class="link" onclick={act(ctx, replay)}>{ label }</button> },
        ),
    }
}

/// Makes the arrow keys move between the answers and select them, as in any radio group.
fn arrows() -> Callback<KeyboardEvent> {
    Callback::from(|event: KeyboardEvent| {
        let forward = match event.key().as_str() {
            "ArrowDown" | "ArrowRight" => true,
            "ArrowUp" | "ArrowLeft" => false,
            _ => return,
        };
        let Some(answer) = event.target_dyn_into::<Element>().filter(|it| it.has_attribute("aria-checked")) else {
            return;
        };
        let group = answer.parent_element();
        let next = match forward {
            true => answer.next_element_sibling().or_else(|| group?.first_element_child()),
            false => answer.previous_element_sibling().or_else(|| group?.last_element_child()),
        };
        if let Some(next) = next.and_then(|next| next.dyn_into::<HtmlElement>().ok()) {
            event.prevent_default();
            // A removed element doesn't need focus.
            let _ = next.focus();
            next.click();
        }
    })
}

fn sure(ctx: &Context<App>, chosen: Confidence) -> Html {
    let one = |(sure, name): &(Confidence, &'static str)| {
        html! { <button onclick={act(ctx, LearnerAction::Sure(*sure))} aria-pressed={(*sure == chosen).to_string()}>{ *name }</button> }
    };
    html! { <div class="sure"><span>{ "How sure are you?" }</span><div class="seg" role="group" aria-label="How sure are you?">{ for Confidence::ALL.iter().map(one) }</div></div> }
}

fn running(app: &App, ctx: &Context<App>, lesson: &ResolvedLesson) -> Html {
    let now = app.session.with(Player::now).unwrap_or_default();
    let (heading, tour) = (lesson.watch.first().map_or("", String::as_str), app.session.tour());
    html! {
        <>
            <h1 class="small" tabindex="-1">{ plain_prose(heading) }</h1>
            if let Some(choice) = app.learner.bet.and_then(|n| lesson.choices.get(n)) {
                <p class="your-bet">{ if lesson.asks_why { "Your answer: " } else { "Your prediction: " } }<b>{ plain_prose(&choice.answer) }</b></p>
            }
            if let Some(tour) = &tour { { watch::steps(app, ctx, tour) } }
            // Steps that an author wrote already say what to look at.
            if !tour.as_ref().is_some_and(|tour| tour.is_declared) {
                { for lesson.watch.iter().skip(1).map(|text| html! { <p class="text less">{ prose(text, lesson) }</p> }) }
            }
            { tools(lesson, now) }
            if let Some(tour) = tour { <Legend cast={tour.cast} /> }
        </>
    }
}

/// Renders the output of the Kafka tools that have run up to `now`.
pub(super) fn tools(lesson: &ResolvedLesson, now: f64) -> Html {
    // Sentences wrap, but tables don't.
    let wraps = |said: &str| said.contains('\t') || said.starts_with("Error");
    let one = |tool: &ResolvedToolOutput| {
        html! {
            <figure class="tool-said">
                <figcaption><code>{ format!("$ {}", tool.line) }</code></figcaption>
                <pre class={wraps(&tool.said).then_some("wraps")} tabindex="0" translate="no">{ &tool.said }</pre>
            </figure>
        }
    };
    lesson.tools.iter().filter(|tool| tool.at.0 as f64 <= now).map(one).collect()
}

fn foot(app: &App, ctx: &Context<App>, lesson: &ResolvedLesson) -> Html {
    let learner = &app.learner;
    let button = |action, label: Html, disabled: bool| html! { <button class="btn big primary" onclick={act(ctx, action)} {disabled}>{ label }</button> };
    let next = |label: Html, disabled: bool| button(LearnerAction::Next, label, disabled);
    let onward = |label: &'static str| html! { <>{ label }{ icon("right", 16) }</> };
    let again = |class| html! { <button class={classes!("btn", "big", class)} onclick={act(ctx, LearnerAction::Try)}>{ icon("restart", 16) }{ "Start over" }</button> };
    let kind = ItemKind::of(&lesson.id).filter(|_| learner.exam.is_some());
    let content = match learner.step {
        Step::SetUp if kind.is_some() || lesson.asks_why => next(onward("See the question"), false),
        Step::SetUp => {
            let minutes = own::heading(&lesson.id).map_or(0, |(_, minutes)| minutes);
            html! { <>{ next(onward("Make a prediction"), false) }<span>{ format!("{minutes} minutes") }</span></> }
        }
        Step::Bet if kind == Some(ItemKind::Design) => next(onward("Submit and run"), !app.session.is_lesson_open()),
        Step::Bet if kind.is_some() => next(onward("Submit answer"), learner.bet.is_none()),
        Step::Bet => {
            let label =
                html! { <><span>{ plain_prose(&lesson.deed) }</span><kbd aria-hidden="true">{ "Space" }</kbd></> };
            next(label, learner.bet.is_none() && learner.reached == Step::Bet)
        }
        Step::Run if is_over(lesson, &app.session) => next(html! { "Continue" }, false),
        Step::Run => next(html! { <>{ "Next step" }<kbd aria-hidden="true">{ "→" }</kbd></> }, false),
        Step::Look => html! {
            <>
                { next(onward("See why"), learner.seen.is_none()) }
                <button class="btn big line" onclick={act(ctx, LearnerAction::Again)}>{ icon("restart", 16) }{ "Replay" }</button>
            </>
        },
        Step::Task if kind.is_some() => next(onward("Submit my fix"), learner.moves.is_busy()),
        Step::Why if has_challenge(app, lesson) && ItemKind::of(&lesson.id).is_none() => {
            html! { <>{ button(LearnerAction::Try, onward("Start the challenge"), false) }{ following(app, ctx, &lesson.id, false) }</> }
        }
        Step::Why => following(app, ctx, &lesson.id, true),
        Step::Task if learner.moves.is_solved() => {
            html! { <>{ following(app, ctx, &lesson.id, true) }{ again("line") }</> }
        }
        Step::Task => {
            html! { <>{ again(if learner.moves.is_broken() && !learner.moves.is_busy() { "primary" } else { "line" }) }{ following(app, ctx, &lesson.id, false) }</> }
        }
    };
    html! {
        <div class="lesson-foot">
            { content }
            if takes_turns(app) { <button class="flip" onclick={act(ctx, LearnerAction::Flip)}>{ icon("eye", 18) }{ "Stage" }</button> }
        </div>
    }
}

/// The link to whatever comes after this lesson: the main button, or a link that skips the challenge.
fn following(app: &App, ctx: &Context<App>, id: &str, is_main: bool) -> Html {
    let (class, path) =
        (if is_main { "btn big primary next" } else { "link skip" }, Path::of(app.address.path.as_deref()));
    match path.after(id) {
        _ if let Some(next) = playlist::to_next(app, ctx, class) => next,
        // The page around an embedded lesson decides what comes next.
        _ if app.address.embed => html! { <a {class} href="?course" target="_blank">{ "More lessons" }</a> },
        _ if case_seed(id).is_some() => {
            html! { <button {class} onclick={sick::open(ctx)}>{ "Another incident" }</button> }
        }
        _ if ItemKind::of(id).is_some() => {
            link(ctx, exam::address(exam_kind(app)), class, html! { "Back to the assessment" })
        }
        Some(next) => to_next(ctx, path, next, class),
        None => html! { <button {class} onclick={go(ctx, View::Course)}>{ "Back to the course" }</button> },
    }
}
