//! The Explain step: the explanation, its causes, and "In real Kafka".

use super::learner::has_check;
use super::panel::action_callback;
use super::panel::tool_outputs;
use super::{LearnerAction, challenge, feedback};
use super::{LessonView, Msg};
use crate::base::format::format_seconds;
use crate::browser::icons::icon;
use crate::browser::{clipboard, local_storage};
use crate::widgets::cluster::Action;
use crate::widgets::episodes::lesson_wait;
use crate::widgets::links::{error_link, use_error_fragments};
use crate::widgets::terms::link_terms;
use crate::widgets::text::plain_prose;
use crate::widgets::text::prose;
use std::rc::Rc;
use terrarium_course::{ItemKind, with_older_flags};
use terrarium_errors::Matcher;
use terrarium_model::compare::Sides;
use terrarium_model::inspector::Cause;
use terrarium_model::lesson::{Goal, Real, RealKind, ResolvedLesson, case_seed, waiting_client};
use terrarium_model::route::{Dialog, View};
use terrarium_model::tour::TourStep;
use yew::prelude::*;

/// The label of the language that the learner chose last.
const LANGUAGE_KEY: &str = "terrarium-language";

/// Whether the learner's Kafka is older than 4.2.
const OLDER_FLAGS_KEY: &str = "terrarium-older-flags";

/// Renders the Explain step: the answer to the last question, the explanation, and the causes.
pub(super) fn render_explain_step(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let lab = terrarium_course::lesson(&lesson.id).and_then(|lesson| lesson.lab.clone());
    let modes = ctx.link().callback(|_| Msg::Cluster(Action::Open(Dialog::Compare(Sides::Modes))));
    let file = view.cluster.session.lesson_file().unwrap_or_default();
    let wait = waiting_client(&file).and_then(|client| lesson_wait(&view.cluster, client));
    html! {
        <>
            { super::panel::par(view) }
            {
                if has_check(lesson) {
                    feedback::missed_check(view, lesson)
                } else {
                    feedback::prediction(view, ctx, lesson)
                }
            }
            <h1 class="small result" tabindex="-1">{ plain_prose(&lesson.result()) }</h1>
            { requirements(lesson) }
            { for lesson.explanation.iter().map(|text| html! { <p class="text less">{ prose(text, lesson) }</p> }) }
            { wait }
            // In a troubleshooting case, the tools show the cause.
            if case_seed(&lesson.id).is_none() { <h2>{ "Why it happened" }</h2>{ causes(view, ctx, lesson) } }
            { tool_outputs(lesson, f64::MAX) }
            if lesson.has_zookeeper {
                <button class="btn line wide" onclick={modes}>
                    { icon("split", 16) }{ "Compare this run with KRaft" }
                </button>
            }
            if let Some(example) = lab {
                <button class="btn line wide" onclick={ctx.props().shell.visit_callback(View::Lab(example))}>
                    { icon("code", 16) }{ "Run real code in the code lab" }
                </button>
            }
        </>
    }
}

/// Which requirements a design met.
fn requirements(lesson: &ResolvedLesson) -> Html {
    let design_goals = || {
        lesson
            .tasks
            .iter()
            .flat_map(|task| &task.goals)
            .filter(|_| ItemKind::from_id(&lesson.id) == Some(ItemKind::Design))
    };
    let state = |goal: &Goal| if goal.holds { ("done", "Met") } else { ("missed", "Not met") };
    html! {
        <>
            { challenge::goals(design_goals().map(|goal| (goal, state(goal)))) }
            {
                for design_goals()
                    .filter(|goal| !goal.holds)
                    .map(|goal| html! { <p class="lesson-hint">{ prose(&goal.broken, lesson) }</p> })
            }
        </>
    }
}

/// The causes, in order. Selecting one shows that moment.
fn causes(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let time = |at: u64| html! { <span class="mono">{ icon("play", 10) }{ format_seconds(at, 1) }</span> };
    let step = |(n, step): (usize, &TourStep)| {
        let current = (view.cluster.session.current_step() == Some(n)).then_some("step");
        html! {
            <li>
                <button onclick={action_callback(ctx, LearnerAction::ReplayStep(n))} aria-current={current}>
                    <i>{ n + 1 }</i>
                    <span>{ &step.title }</span>
                    { time(step.from.0) }
                </button>
            </li>
        }
    };
    let cause_item = |cause: &Cause| {
        html! {
            <li class={cause.kind.css_class()}>
                <button
                    class="link"
                    onclick={action_callback(ctx, LearnerAction::Seek(cause.at))}
                    title="Go to this moment"
                >
                    { time(cause.at.0) }
                </button>
                <span>
                    { link_terms(&cause.text) }
                    if let Some(setting) = &cause.setting { <code translate="no">{ setting.to_string() }</code> }
                </span>
            </li>
        }
    };
    match view.cluster.session.tour().filter(|_| lesson.format > 1) {
        Some(tour) => html! { <ol class="tour-steps">{ for tour.steps.iter().enumerate().map(step) }</ol> },
        None => html! { <ol class="causes">{ for lesson.causes.iter().map(cause_item) }</ol> },
    }
}

/// Links to the pages of the error messages that a lesson quotes.
fn error_links(real: &Real, matcher: &Matcher) -> Html {
    let messages = matcher.identify(&format!("{} {}", real.code, real.text.join(" ")));
    messages.into_iter().map(|message| html! { <p>{ "Look up " }{ error_link(message, message.title) }</p> }).collect()
}

/// Code that wraps with a hanging indent, and never inside a flag.
fn code_lines(code: &str) -> Html {
    let word = |word: &str| match word.split_once(char::is_whitespace).filter(|_| word.starts_with("--")) {
        Some((flag, _)) => html! { <><span>{ flag }</span>{ &word[flag.len()..] }</> },
        None => html! { { word } },
    };
    let line = |line: &str| html! { <span>{ for format!("{line}\n").split_inclusive(' ').map(word) }</span> };
    code.lines().map(line).collect()
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub(super) lesson: Rc<ResolvedLesson>,
}

/// "In real Kafka": the terms, settings, and log lines, next to commands and code.
#[function_component(RealKafka)]
pub(super) fn real_kafka(Props { lesson }: &Props) -> Html {
    let (language, copied) =
        (use_state(|| local_storage::get::<String>(LANGUAGE_KEY).unwrap_or_default()), use_state(String::new));
    let matcher = Matcher::new(&use_error_fragments(true));
    let (code, facts): (Vec<&Real>, Vec<&Real>) = lesson.real.iter().partition(|real| real.kind.is_runnable());
    let paragraphs =
        |real: &Real| -> Html { real.text.iter().map(|text| html! { <p>{ prose(text, lesson) }</p> }).collect() };
    let block = |real: &Real| html! { if !real.code.is_empty() { <pre translate="no">{ &real.code }</pre> } };
    let fact = |real: &Real| {
        html! {
            <>
                <dt>{ real.kind.label() }</dt>
                <dd>{ paragraphs(real) }{ block(real) }{ error_links(real, &matcher) }</dd>
            </>
        }
    };
    let shown = code.iter().find(|real| real.kind.label() == *language).or(code.first()).copied();
    let tab = |real: &&Real| {
        let (label, language) = (real.kind.label(), language.clone());
        let choose = move |_| {
            local_storage::set(LANGUAGE_KEY, label);
            language.set(label.to_owned());
        };
        html! { <button onclick={choose} aria-pressed={(Some(*real) == shown).to_string()}>{ label }</button> }
    };
    let is_older = use_state(|| local_storage::get::<bool>(OLDER_FLAGS_KEY).unwrap_or(false));
    let older = shown.filter(|real| real.kind == RealKind::Shell).map(|real| with_older_flags(&real.code));
    let older = older.filter(|older| shown.is_some_and(|real| real.code != *older));
    let sample = older.clone().filter(|_| *is_older).or(shown.map(|real| real.code.clone())).unwrap_or_default();
    let version = |(value, label): (bool, &'static str)| {
        let state = is_older.clone();
        let onclick = move |_| {
            local_storage::set(OLDER_FLAGS_KEY, value);
            state.set(value);
        };
        html! { <button {onclick} aria-pressed={(*is_older == value).to_string()}>{ label }</button> }
    };
    let copy = {
        let (text, label) = (sample.clone(), if *copied == sample { "Copied" } else { "Copy" });
        let copied = copied.clone();
        let onclick = move |_| {
            let (text, copied) = (text.clone(), copied.clone());
            wasm_bindgen_futures::spawn_local(async move {
                if clipboard::copy(&text).await {
                    copied.set(text);
                }
            });
        };
        html! { <button class="btn line" {onclick}>{ icon("copy", 14) }{ label }</button> }
    };
    html! {
        <details class="real-box">
            <summary><h2>{ "In real Kafka" }</h2><span>{ "Settings, commands, and code" }</span></summary>
            <section class="real" aria-label="In real Kafka" tabindex="0">
                <dl>{ for facts.into_iter().map(fact) }</dl>
                if let Some(real) = shown {
                    <div class="sample">
                        <header>{ for code.iter().map(tab) }{ copy }</header>
                        if older.is_some() {
                            <div class="versions" role="group" aria-label="Kafka version">
                                { for [(false, "Kafka 4.2 or later"), (true, "4.1 or earlier")].map(version) }
                            </div>
                        }
                        { paragraphs(real) }<pre translate="no">{ code_lines(&sample) }</pre>
                    </div>
                }
            </section>
        </details>
    }
}
