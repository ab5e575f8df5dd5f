//! A lesson's page: the layout, and the panel with its text, its questions, and its buttons.

use super::explain::{RealKafka, render_explain_step};
use super::watch;
use super::{Learner, LearnerAction, assessment, bookmark, challenge, feedback, is_run_finished, preview};
use super::{LessonView, Msg};
use crate::base::format::count;
use crate::browser::icons::icon;
use crate::session::Phase;
use crate::store::custom_lessons;
use crate::store::progress::{exam_route, lesson_route};
use crate::widgets::cluster::Cluster;
use crate::widgets::cluster::parts::Part;
use crate::widgets::links;
use crate::widgets::rail::{tools_button, use_popup};
use crate::widgets::shell::Shell;
use crate::widgets::stage::legend::legend;
use crate::widgets::stage::lesson::stage;
use crate::widgets::terms::term_link;
use crate::widgets::text::{plain_prose, prose};
use terrarium_course::{ExamKind, ItemKind, Outline, Path};
use terrarium_model::lesson::{
    Confidence, NAME_SET_COUNT, ResolvedLesson, ResolvedToolOutput, Step, case_seed, letter,
};
use terrarium_model::playback::Player;
use terrarium_model::route::View;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

/// In a narrower window, the text and the stage take turns.
const MIN_SIDE_BY_SIDE_WIDTH: f64 = 1260.0;

/// Whether the window shows either the text or the stage.
pub(crate) fn is_single_pane(view: &LessonView) -> bool {
    view.cluster.canvas.width < MIN_SIDE_BY_SIDE_WIDTH
}

/// Whether a narrow window shows the picture inside the text that describes it.
fn has_inline_picture(view: &LessonView) -> bool {
    is_single_pane(view)
        && !view.cluster.route.embed
        && matches!(view.learner.step, Step::SetUp | Step::Bet | Step::Look)
}

pub(super) fn action_callback(ctx: &Context<LessonView>, action: LearnerAction) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Learn(action.clone()))
}

/// Renders a lesson's page: its text panel and its stage.
pub(crate) fn render_lesson_page(view: &LessonView, ctx: &Context<LessonView>, id: &str) -> Html {
    let lesson =
        view.cluster.session.lesson().filter(|lesson| lesson.id == id && view.cluster.session.phase() == Phase::Open);
    let (state, is_narrow) = (view.learner.step.css_class(), is_single_pane(view));
    let on_stage = lesson.is_some() && is_narrow && view.learner.shows_stage();
    let turn = is_narrow.then_some(if on_stage { "stage-turn" } else { "text-turn" });
    let inline = (lesson.is_some() && !on_stage && has_inline_picture(view)).then_some("inline-picture");
    // These two are too wide for the panel, so they go below the stage when there's room.
    let real = |lesson: &std::rc::Rc<ResolvedLesson>| {
        html! {
            if view.learner.step == Step::Why && !lesson.real.is_empty() { <RealKafka lesson={lesson.clone()} /> }
        }
    };
    let console = |lesson: &ResolvedLesson| {
        html! {
            if challenge::has_console(view, lesson) { { challenge::console(view, ctx) } }
        }
    };
    let is_inside = is_narrow || view.cluster.route.embed;
    let panel = |lesson: &std::rc::Rc<ResolvedLesson>| {
        html! {
            <>
                <main class="lesson-panel">
                    { breadcrumb(view) }{ step_bar(view, ctx, Some(lesson)) }
                    <div class="lesson-body" key={format!("{state} {}", view.learner.shows_verdict())}>
                        { render_lesson_step(view, ctx, lesson) }
                        if is_inside { { real(lesson) }{ console(lesson) } }
                    </div>
                    { footer(view, ctx, lesson) }
                </main>
                <>if !is_inside { { real(lesson) }{ console(lesson) } }</>
            </>
        }
    };
    html! {
        <div
            class={classes!("lesson", turn, inline, view.cluster.route.embed.then_some("embedded"))}
            data-state={state}
        >
            if let Some(lesson) = &lesson {
                // The panel contains the terminal.
                { view.cluster.part(Part::Terminal, || panel(lesson)) }
                { stage(
                    &view.cluster,
                    on_stage.then(|| back_to_text_button(view, ctx)),
                    challenge::stage_goals(view, lesson).filter(|_| on_stage),
                ) }
            } else {
                <main class="lesson-panel">
                    { breadcrumb(view) }{ step_bar(view, ctx, None) }
                    { preview::panel(view, ctx) }
                </main>
                { preview::stage(view) }
            }
        </div>
    }
}

/// The button that goes from the stage back to the text.
fn back_to_text_button(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    let (icon_name, label) = match view.learner.step {
        Step::Run => ("list", "Steps"),
        Step::Task if view.learner.moves.is_solved() && view.learner.exam.is_none() => ("check", "Continue"),
        Step::Task => ("gear", "Controls"),
        _ => ("book", "Text"),
    };
    html! {
        <button class="flip" onclick={action_callback(ctx, LearnerAction::TogglePane)}>
            { icon(icon_name, 18) }{ label }
        </button>
    }
}

/// Says where the lesson is in its playlist, module, or assessment.
fn breadcrumb(view: &LessonView) -> Html {
    let (Cluster { shell, route, .. }, id) = (&view.cluster, &view.id);
    let items = view.learner.exams.get(exam_kind(view)).items();
    let name = match () {
        () if route.embed => return Html::default(),
        () if let Some(crumb) = links::playlist_breadcrumb(shell, route) => crumb,
        () if let Some(n) = items.iter().position(|item| item == id) => {
            html! { <span class="crumb">{ format!("Question {} of {}", n + 1, items.len()) }</span> }
        }
        () if let Some(seed) = case_seed(id) => html! { <span class="crumb">{ "Incident " }<b>{ seed }</b></span> },
        () => {
            html! {
                <LessonMenu shell={shell.clone()} id={id.clone()} path={Path::from_keyword(route.path.as_deref())} />
            }
        }
    };
    html! { <div class="place">{ name }</div> }
}

#[derive(PartialEq, Properties)]
struct MenuProps {
    shell: Shell,
    id: String,
    path: Path,
}

/// The lesson's position on its path or in its module, which opens a list of those lessons.
#[function_component(LessonMenu)]
fn lesson_menu(MenuProps { shell, id, path }: &MenuProps) -> Html {
    let is_open = use_state_eq(|| false);
    let setter = is_open.setter();
    let set_open = Callback::from(move |open| setter.set(open));
    let backdrop = use_popup(*is_open, ".place .current", set_open.reform(|()| false));
    let Some(((title, lessons), (position, count))) = path.containing_list(id).zip(path.position(id)) else {
        return html! { <span class="crumb">{ "Custom lesson" }</span> };
    };
    let entry = |(n, lesson): (usize, &&Outline)| {
        let content = html! { <><small>{ n + 1 }</small><span>{ plain_prose(&lesson.title) }</span></> };
        shell.link(lesson_route(&lesson.id, *path), if lesson.id == *id { "current" } else { "" }, content)
    };
    html! {
        <>
            <button class="crumb" onclick={set_open.reform(|_| true)} aria-expanded={is_open.to_string()}>
                { title }{ " · " }<b>{ format!("Lesson {position} of {count}") }</b>{ icon("down", 14) }
            </button>
            { backdrop }
            if *is_open {
                <nav class="popup" aria-label={title} onclick={set_open.reform(|_| false)}>
                    { for lessons.iter().enumerate().map(entry) }
                </nav>
            }
        </>
    }
}

/// Shows how many commands the learner has used, compared with par. Renders nothing in lessons without a par.
pub(super) fn par(view: &LessonView) -> Html {
    let session = &view.cluster.session;
    let Some(par) = session.lesson_details().par else { return Html::default() };
    html! {
        <p class="aside par">{ format!("Commands used: {}. Par: {par}.", session.commands_before_prediction()) }</p>
    }
}

fn exam_kind(view: &LessonView) -> ExamKind {
    ExamKind::from_keyword(view.cluster.route.path.as_deref().unwrap_or_default())
}

/// The step bar. The steps that the learner has reached are buttons.
fn step_bar(view: &LessonView, ctx: &Context<LessonView>, lesson: Option<&ResolvedLesson>) -> Html {
    let learner = &view.learner;
    let is_listed = |step: &Step| match (step, lesson) {
        (Step::Run | Step::Look, _) if case_seed(&view.id).is_some() => *step == learner.step,
        (Step::Look, Some(lesson)) => ItemKind::from_id(&lesson.id).is_none(),
        (Step::Run | Step::Why, _) => learner.exam.is_none(),
        (Step::Task, Some(lesson)) => learner.has_challenge(lesson),
        _ => true,
    };
    let step_item = |step: Step| {
        let name = Step::ALL.iter().find(|(other, _)| *other == step).map_or("Challenge", |(_, name)| *name);
        let is_open = learner.can_visit(step, &view.id) || step <= learner.reached && learner.reached == Step::Bet;
        let class = if step == learner.step { Some("now") } else { (step <= learner.reached).then_some("done") };
        html! {
            <li {class} aria-current={(step == learner.step).then_some("step")}>
                if is_open && step != learner.step {
                    <button onclick={action_callback(ctx, LearnerAction::Visit(step))}>{ name }</button>
                } else {
                    { name }
                }
            </li>
        }
    };
    html! {
        <ol class="steps" aria-label="Steps of the lesson">
            { for bookmark::STEPS.into_iter().filter(is_listed).map(step_item) }
        </ol>
    }
}

fn has_other_names(lesson: &ResolvedLesson) -> bool {
    lesson.seed % NAME_SET_COUNT as u64 != 1
        && terrarium_course::lesson(&lesson.id).is_some_and(|it| it.module().is_some())
}

/// Draws the lesson's current step in the text panel, such as the setup, the prediction, or the explanation.
fn render_lesson_step(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let learner = &view.learner;
    let setup = |class: &'static str| -> Html {
        lesson.text.iter().map(|text| html! { <p {class}>{ prose(text, lesson) }</p> }).collect()
    };
    let mark = |(term, text): &(String, String)| {
        html! {
            <li><b>{ term_link(term, term) }</b><p>{ prose(text, lesson) }</p></li>
        }
    };
    match learner.step {
        Step::SetUp => html! {
            <>
                <h1 tabindex="-1">{ plain_prose(&lesson.title) }</h1>
                { setup("text") }
                if has_other_names(lesson) {
                    <p class="recap">{ "This is a variant of the lesson, so some names may be different." }</p>
                }
                if !lesson.marks.is_empty() { <ul class="marks">{ for lesson.marks.iter().map(mark) }</ul> }
            </>
        },
        Step::Bet => html! {
            <>
                <h1 class="small" tabindex="-1">{ plain_prose(&lesson.question) }</h1>
                // A troubleshooting case starts here.
                if case_seed(&lesson.id).is_some() { { setup("text less") }{ par(view) } }
                if ItemKind::from_id(&lesson.id).is_some() { { setup("text less") } }
                if ItemKind::from_id(&lesson.id) == Some(ItemKind::Design) {
                    { assessment::design_form(view, ctx) }
                } else {
                    { choices(ctx, lesson, learner) }
                }
                if learner.reached > Step::Run { <div role="status">{ feedback::prediction(view, ctx, lesson) }</div> }
                if learner.reached == Step::Bet && learner.exam.is_none() && case_seed(&lesson.id).is_none() {
                    { confidence_picker(ctx, learner.confidence) }
                }
                if ItemKind::from_id(&lesson.id).is_none()
                    && case_seed(&lesson.id).is_none()
                    && !view.cluster.route.embed
                {
                    <h2>{ "The setup" }</h2>{ setup("recap") }
                }
            </>
        },
        Step::Run => render_run_step(view, ctx, lesson),
        Step::Look if learner.shows_verdict() => html! {
            <>
                <h1 class="small" tabindex="-1">{ plain_prose(&lesson.question) }</h1>
                <div role="status">{ feedback::prediction(view, ctx, lesson) }</div>
                { tool_outputs(lesson, f64::MAX) }
                { legend(&view.cluster) }
            </>
        },
        Step::Look => html! {
            <>
                <h1 class="small" tabindex="-1">{ plain_prose(&lesson.look) }</h1>
                { choices(ctx, lesson, learner) }
                <div role="status">{ feedback::check(view, ctx, lesson) }</div>
                { tool_outputs(lesson, f64::MAX) }
                { legend(&view.cluster) }
            </>
        },
        Step::Why => render_explain_step(view, ctx, lesson),
        Step::Task => {
            let tasks =
                lesson.tasks.iter().enumerate().map(|(n, task)| challenge::challenge(view, ctx, lesson, n, task));
            tasks.chain([legend(&view.cluster)]).collect()
        }
    }
}

/// The options of the prediction or of the check, in this run's order.
fn choices(ctx: &Context<LessonView>, lesson: &ResolvedLesson, learner: &Learner) -> Html {
    let is_check = learner.step == Step::Look;
    let is_locked = !is_check && learner.reached > Step::Bet;
    let option_button = |(position, n): (usize, usize)| {
        let is_chosen = if is_check { learner.check_answer } else { learner.prediction } == Some(n);
        let (answer, reason) = match is_check {
            true => (&lesson.check.answers[n].0, None),
            false => (&lesson.choices[n].answer, case_seed(&lesson.id).is_none().then(|| &lesson.choices[n].reason)),
        };
        choice(ctx, position, answer, reason.map(String::as_str), is_chosen, is_locked)
    };
    let options = lesson.order(learner.step).into_iter().enumerate().map(option_button);
    let is_wrong = is_check
        && !learner.has_ungraded_check(&lesson.id)
        && learner.check_answer.and_then(|n| lesson.check.answers.get(n)).is_some_and(|(_, is_right)| !is_right);
    html! {
        <div
            class={classes!("choices", is_wrong.then_some("mistaken"))}
            role="radiogroup"
            aria-label="Answers"
            onkeydown={arrow_key_handler()}
        >
            { for options }
        </div>
    }
}

/// The option at `position` on screen.
pub(super) fn choice(
    ctx: &Context<LessonView>,
    position: usize,
    answer: &str,
    reason: Option<&str>,
    is_chosen: bool,
    is_locked: bool,
) -> Html {
    html! {
        <button
            key={position}
            class={classes!("choice", is_chosen.then_some("on"))}
            role="radio"
            aria-checked={is_chosen.to_string()}
            disabled={is_locked}
            onclick={action_callback(ctx, LearnerAction::Choose(position))}
        >
            <kbd translate="no">{ letter(position) }</kbd>
            <span>
                <b>{ plain_prose(answer) }</b>
                if let Some(reason) = reason { <small>{ plain_prose(reason) }</small> }
            </span>
        </button>
    }
}

/// Makes the arrow keys move between the answers and select them, as in any radio group.
pub(super) fn arrow_key_handler() -> Callback<KeyboardEvent> {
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

fn confidence_picker(ctx: &Context<LessonView>, chosen: Option<Confidence>) -> Html {
    let option_button = |(confidence, name): &(Confidence, &'static str)| {
        html! {
            <button
                onclick={action_callback(ctx, LearnerAction::SetConfidence(*confidence))}
                aria-pressed={(Some(*confidence) == chosen).to_string()}
            >
                { *name }
            </button>
        }
    };
    html! {
        <div class="sure">
            <span>{ "How sure are you?" }</span>
            <div class="seg" role="group" aria-label="How sure are you?">
                { for Confidence::ALL.iter().map(option_button) }
            </div>
        </div>
    }
}

fn render_run_step(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let now = view.cluster.session.with_player(Player::now).unwrap_or_default();
    let (heading, tour) = (lesson.watch.first().map_or("", String::as_str), view.cluster.session.tour());
    html! {
        <>
            <h1 class="small" tabindex="-1">{ plain_prose(heading) }</h1>
            if let Some(choice) = view.learner.prediction.and_then(|n| lesson.choices.get(n)) {
                <p class="your-bet">
                    { if lesson.asks_why { "Your answer: " } else { "Your prediction: " } }
                    <b>{ plain_prose(&choice.answer) }</b>
                </p>
            }
            if let Some(tour) = &tour { { watch::tour_step_list(view, ctx, tour) } }
            // Steps that an author wrote already say what to look at.
            if !tour.as_ref().is_some_and(|tour| tour.is_declared) {
                {
                    for lesson
                        .watch
                        .iter()
                        .skip(1)
                        .map(|text| html! { <p class="text less">{ prose(text, lesson) }</p> })
                }
            }
            { tool_outputs(lesson, now) }
            { watch::log_lines(&view.cluster, lesson) }
            { legend(&view.cluster) }
        </>
    }
}

/// Renders the output of the Kafka tools that have run up to `now`.
pub(super) fn tool_outputs(lesson: &ResolvedLesson, now: f64) -> Html {
    let output_figure = |tool: &ResolvedToolOutput| {
        html! {
            <figure class="tool-said">
                <figcaption><code translate="no">{ format!("$ {}", tool.line) }</code></figcaption>
                { watch::output(&tool.said) }
            </figure>
        }
    };
    lesson.tools.iter().filter(|tool| tool.at.0 as f64 <= now).map(output_figure).collect()
}

/// Renders the buttons below a lesson's step, such as the one that continues.
fn footer(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let learner = &view.learner;
    let button = |action, label: Html, disabled: bool| {
        html! {
            <button class="btn big primary" onclick={action_callback(ctx, action)} {disabled}>{ label }</button>
        }
    };
    let next = |label: Html, disabled: bool| button(LearnerAction::Next, label, disabled);
    let with_arrow = |label: &'static str| html! { <>{ label }{ icon("right", 16) }</> };
    let restart_button = |class| {
        html! {
            <button class={classes!("btn", "big", class)} onclick={action_callback(ctx, LearnerAction::StartChallenge)}>
                { icon("restart", 16) }{ "Start over" }
            </button>
        }
    };
    let kind = ItemKind::from_id(&lesson.id).filter(|_| learner.exam.is_some());
    let content = match learner.step {
        Step::SetUp if kind.is_some() || lesson.asks_why => next(with_arrow("See the question"), false),
        Step::SetUp => {
            let minutes = custom_lessons::heading(&lesson.id).map_or(0, |(_, minutes)| minutes);
            html! {
                <>
                    { next(with_arrow("Make a prediction"), false) }
                    <span>{ count(i64::from(minutes), "minute") }</span>
                </>
            }
        }
        Step::Bet if kind == Some(ItemKind::Design) => {
            next(with_arrow("Submit and run"), !view.cluster.session.is_lesson_open())
        }
        Step::Bet if kind.is_some() => next(with_arrow("Submit answer"), learner.prediction.is_none()),
        Step::Bet => {
            let label = html! {
                <><span>{ plain_prose(&lesson.deed) }</span><kbd translate="no" aria-hidden="true">{ "Space" }</kbd></>
            };
            next(label, learner.prediction.is_none() && learner.reached == Step::Bet)
        }
        Step::Run if is_run_finished(lesson, &view.cluster.session) => next(html! { "Continue" }, false),
        Step::Run => next(html! { <>{ "Next step" }<kbd translate="no" aria-hidden="true">{ "→" }</kbd></> }, false),
        Step::Look if learner.shows_verdict() => next(with_arrow("Next question"), false),
        Step::Look => html! {
            <>
                { next(
                    with_arrow(if learner.has_ungraded_check(&lesson.id) { "Submit answer" } else { "See why" }),
                    learner.check_answer.is_none(),
                ) }
                <button class="btn big line" onclick={action_callback(ctx, LearnerAction::ReplayRun)}>
                    { icon("restart", 16) }{ "Replay" }
                </button>
            </>
        },
        Step::Task if kind.is_some() => {
            html! {
                <>{ next(with_arrow("Submit my fix"), learner.moves.is_busy()) }{ undo_button(view, ctx, "line") }</>
            }
        }
        Step::Why if learner.has_challenge(lesson) && ItemKind::from_id(&lesson.id).is_none() => {
            html! {
                <>
                    { button(LearnerAction::StartChallenge, with_arrow("Start the challenge"), false) }
                    { next_link(view, ctx, &lesson.id, false) }
                </>
            }
        }
        Step::Why => next_link(view, ctx, &lesson.id, true),
        Step::Task if learner.moves.is_solved() => {
            html! { <>{ next_link(view, ctx, &lesson.id, true) }{ restart_button("line") }</> }
        }
        Step::Task => {
            let class = if learner.moves.is_broken() && !learner.moves.is_busy() { "primary" } else { "line" };
            html! {
                <>
                    { undo_button(view, ctx, class) }
                    { restart_button("line") }
                    { next_link(view, ctx, &lesson.id, false) }
                </>
            }
        }
    };
    html! {
        <div class="lesson-foot">
            { content }
            if is_single_pane(view) && !has_inline_picture(view) {
                <button class="flip" onclick={action_callback(ctx, LearnerAction::TogglePane)}>
                    { icon("eye", 18) }{ "Cluster" }
                </button>
            }
            { tools_button(&view.cluster.shell) }
        </div>
    }
}

fn undo_button(view: &LessonView, ctx: &Context<LessonView>, class: &'static str) -> Html {
    // A button that became `disabled` would lose the focus.
    let is_off = (!view.learner.moves.can_undo()).then_some("true");
    html! {
        <button
            class={classes!("btn", "big", class)}
            onclick={action_callback(ctx, LearnerAction::Undo)}
            aria-disabled={is_off}
            title="Undo your last move"
        >
            { icon("undo", 16) }{ "Undo" }
        </button>
    }
}

/// The link to whatever comes after this lesson: the main button, or a link that skips the challenge.
fn next_link(view: &LessonView, ctx: &Context<LessonView>, id: &str, is_main: bool) -> Html {
    let (class, path) = (
        if is_main { "btn big primary next" } else { "link skip" },
        Path::from_keyword(view.cluster.route.path.as_deref()),
    );
    match path.after(id) {
        _ if let Some(next) = links::next_in_playlist(&view.cluster.shell, &view.cluster.route, class) => next,
        // The page around an embedded lesson decides what comes next.
        _ if view.cluster.route.embed => html! { <a {class} href="?course" target="_blank">{ "More lessons" }</a> },
        _ if case_seed(id).is_some() => view.cluster.shell.link(View::OnCall.into(), class, "Go on call".into()),
        _ if ItemKind::from_id(id).is_some() => {
            view.cluster.shell.link(exam_route(exam_kind(view)), class, html! { "Back to the assessment" })
        }
        Some(next) => links::link_to_next(&view.cluster.shell, path, next, class),
        None => {
            html! {
                <button {class} onclick={ctx.props().shell.visit_callback(View::Course)}>
                    { "Back to the course" }
                </button>
            }
        }
    }
}
