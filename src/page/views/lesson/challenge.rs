//! A lesson's challenge, and the terminal that goes with it.

use super::feedback::verdict;
use super::learner::REPLAY_NOTICE;
use super::panel::action_callback;
use super::{LearnerAction, LessonView, Msg};
use crate::browser::icons::icon;
use crate::widgets::stage::card::Field;
use crate::widgets::terminal;
use crate::widgets::text::{plain_prose, prose};
use terrarium_model::forms::Owner;
use terrarium_model::lesson::{Attempt, Controls, Goal, ResolvedLesson, ResolvedTask, Step, case_seed, split_commands};
use terrarium_model::scene::GroupView;
use terrarium_model::stage::cards::Card;
use terrarium_model::stage::controls::Command;
use terrarium_model::terminal::CommandKind;
use yew::prelude::*;

/// Prints the latest log lines of every broker and client.
const RECENT_LOGS: &str = "logs --tail 3";

/// Renders a challenge's task: the instruction, how it's going, the moves, and the hints.
pub(super) fn challenge(
    view: &LessonView,
    ctx: &Context<LessonView>,
    lesson: &ResolvedLesson,
    index: usize,
    task: &ResolvedTask,
) -> Html {
    let (learner, fresh) = (&view.learner, Attempt::default());
    // An assessment gives no feedback.
    let attempt = learner.moves.attempts.get(index).filter(|_| learner.exam.is_none()).unwrap_or(&fresh);
    let is_busy = learner.moves.is_busy() || !view.cluster.session.is_lesson_open();
    let is_finished = (attempt.solved || attempt.broken.is_some()) && !is_busy;
    let hints = task.hints.len();
    let hint = |(n, text): (usize, &String)| {
        html! { <p class="lesson-hint"><b>{ format!("Hint {} of {hints}", n + 1) }</b>{ prose(text, lesson) }</p> }
    };
    let wait = |label: &'static str, line: &str| {
        let is_busy = is_busy && view.cluster.session.is_playing();
        let onclick = (!is_busy).then(|| action_callback(ctx, LearnerAction::RunCommand(line.into())));
        html! {
            <button class="btn line" {onclick} aria-disabled={is_busy.then_some("true")}>
                { icon("live", 16) }{ label }
            </button>
        }
    };
    let outcome = match attempt.failure_message(task) {
        _ if learner.moves.is_replaying() => html! { <p class="lesson-hint">{ REPLAY_NOTICE }</p> },
        _ if attempt.solved && !is_busy => verdict(true, "Solved!", html! { <p>{ prose(&task.success, lesson) }</p> }),
        Some(text) if !is_busy => verdict(false, "Not yet", html! { <p>{ prose(text, lesson) }</p> }),
        _ if learner.progress.has_solved(&lesson.id) && !learner.moves.has_started() && learner.exam.is_none() => {
            html! { <p class="lesson-hint">{ "You’ve already solved this challenge, but you can try it again." }</p> }
        }
        _ => Html::default(),
    };
    html! {
        <>
            <h1 class="small" tabindex="-1">{ plain_prose(&task.goal) }</h1>
            <div role="status">{ outcome }</div>
            if learner.exam.is_none() {
                { goals(task.goals.iter().enumerate().map(|(n, goal)| (goal, goal_state(attempt, n, goal)))) }
            }
            if !is_finished {
                { view.cluster.session.challenge_controls(index).map(|it| controls(view, ctx, lesson, &it)) }
                if shows_more(view, lesson) { { directions(view, ctx) } }
            }
            if !attempt.solved { { for task.hints.iter().enumerate().take(learner.hints).map(hint) } }
            if !attempt.solved {
                <div class="helps">
                    if learner.exam.is_none() {
                        if learner.hints < hints {
                            <button class="btn line" onclick={action_callback(ctx, LearnerAction::Hint)}>
                                { "Show a hint" }
                            </button>
                        } else if learner.homework.is_none() {
                            <button class="btn line" onclick={action_callback(ctx, LearnerAction::ShowSolution)}>
                                { "Show solution" }
                            </button>
                        }
                        if !is_finished { { wait("Wait 10 s", "run 10s") } }
                        if !is_finished && shows_more(view, lesson) { { wait("Wait a minute", "run 1m") } }
                    }
                    if !is_finished && !needs_terminal(lesson) {
                        <button
                            class="btn line"
                            onclick={action_callback(ctx, LearnerAction::ToggleMore)}
                            aria-expanded={learner.shows_more.to_string()}
                        >
                            { "More" }{ icon("down", 14) }
                        </button>
                    }
                </div>
            }
        </>
    }
}

/// Renders a card for each client or topic that has a control, and then a button for each of the other moves.
fn controls(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson, controls: &Controls) -> Html {
    let adjust = ctx.link().callback(|commands| Msg::Learn(LearnerAction::RunCommand(commands)));
    let card = |(owner, card): &(Owner, Card)| {
        let fields = card
            .controls
            .iter()
            .map(|it| html! { <Field key={it.label.clone()} control={it.clone()} adjust={adjust.clone()} /> });
        html! {
            <section class="control-card" aria-label={format!("Controls for {}", card.title)}>
                <h2 translate="no">if matches!(owner, Owner::Topic(_)) { { "Topic " } }{ &card.title }</h2>
                { for fields }
            </section>
        }
    };

    let is_busy = view.learner.moves.is_busy() || !view.cluster.session.is_lesson_open();
    let button = |Command { label, line: commands }: &Command| {
        let shown: Vec<&str> = commands.lines().filter(|line| !CommandKind::of(line).is_wait()).collect();
        let is_latest = view.learner.moves.is_latest(commands).then_some("true");

        // A button that became `disabled` would lose the focus.
        let onclick = (!is_busy).then(|| action_callback(ctx, LearnerAction::RunCommand(commands.clone())));
        html! {
            <button
                class="offer"
                {onclick}
                aria-disabled={is_busy.then_some("true")}
                aria-current={is_latest}
                title={shown.join("\n")}
            >
                <b>{ plain_prose(label) }</b> if lesson.format == 1 { <code translate="no">{ commands }</code> }
            </button>
        }
    };
    html! {
        if controls.count() > 0 {
            <div class="offers" role="group" aria-label="Moves" aria-busy={is_busy.to_string()}>
                { for controls.cards.iter().map(card) }{ for controls.buttons.iter().map(button) }
            </div>
        }
    }
}

/// A diagnosis depends on Kafka's tools, and a challenge in format 1 doesn't have to offer any moves.
fn needs_terminal(lesson: &ResolvedLesson) -> bool {
    lesson.asks_why || lesson.format == 1
}

fn shows_more(view: &LessonView, lesson: &ResolvedLesson) -> bool {
    view.learner.shows_more || needs_terminal(lesson)
}

/// Says how to do something that the controls don't offer.
fn directions(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    html! {
        if super::panel::is_single_pane(view) {
            <button class="btn line wide" onclick={action_callback(ctx, LearnerAction::TogglePane)}>
                { icon("eye", 16) }{ "Change something in the cluster" }
            </button>
        } else {
            <p class="directions">
                { "For anything else, " }
                <b>{ "click a client, a broker, or a partition" }</b>
                { ", or use the terminal." }
                <span class="vh">
                    { " On the stage, select with the arrow keys, and press Enter for the actions." }
                </span>
            </p>
        }
    }
}

/// The goals for a stage that's alone on the screen. A verdict takes their place.
pub(super) fn stage_goals(view: &LessonView, lesson: &ResolvedLesson) -> Option<Html> {
    let learner = &view.learner;
    let is_open = learner.step == Step::Task && learner.exam.is_none() && learner.outcome(lesson).is_none();
    let (task, attempt) = lesson.tasks.iter().zip(&learner.moves.attempts).next().filter(|_| is_open)?;
    Some(goals(task.goals.iter().enumerate().map(|(n, goal)| (goal, goal_state(attempt, n, goal)))))
}

/// A goal's CSS class, and its state in words for screen readers.
pub(super) fn goal_state(attempt: &Attempt, n: usize, goal: &Goal) -> (&'static str, &'static str) {
    match goal.lasts {
        _ if attempt.broken == Some(n) => ("missed", "Failed"),
        _ if attempt.solved || attempt.done.iter().any(|(done, _)| *done == n) => ("done", "Done"),
        // The first broken goal ends the attempt, so the others may be broken too.
        None if attempt.broken.is_some() => ("open", "Not checked"),
        None => ("kept", "Not failed so far"),
        Some(_) => ("open", "To do"),
    }
}

/// A checklist. Each goal comes with its class, and with its state in words.
pub(super) fn goals<'a>(states: impl Iterator<Item = (&'a Goal, (&'static str, &'static str))>) -> Html {
    let goal_item = |(goal, (class, label)): (&Goal, (&'static str, &'static str))| {
        let is_decided = matches!(class, "done" | "missed");
        html! {
            <li {class}>
                <i>if is_decided { { icon(if class == "missed" { "x" } else { "check" }, 13) } }</i>
                <span>{ plain_prose(&goal.text) }<span class="vh">{ format!(" ({label})") }</span></span>
            </li>
        }
    };
    let items: Vec<Html> = states.map(goal_item).collect();
    html! { if !items.is_empty() { <ul class="goals" aria-label="Goals">{ items }</ul> } }
}

/// Whether the current step has a terminal. A diagnosis does, and so does a challenge, under **More** or for some
/// output.
pub(super) fn has_console(view: &LessonView, lesson: &ResolvedLesson) -> bool {
    view.learner.step == Step::Task && (shows_more(view, lesson) || has_output(view))
        || view.learner.step == Step::Bet && lesson.asks_why && view.learner.reached == Step::Bet
}

/// The terminal, with commands that work in this lesson. In a challenge, it shows only its prompt until there's output.
pub(super) fn console(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    let tool =
        view.cluster.session.with_player(|player| player.scene().groups.values().next().map(GroupView::tool)).flatten();
    let mut commands = vec!["kafka-topics.sh --describe".to_owned()];
    commands.extend(tool.map(|tool| format!("{tool} --describe --all-groups")));
    for line in view.cluster.session.lesson_details().commands {
        let kind = CommandKind::of(&line);
        let is_tool = |known: &String| CommandKind::of(known) == kind;
        let only_reads = kind.is_tool() && (line.contains("--describe") || line.contains("--list"));
        if only_reads && !line.ends_with('\\') && !commands.iter().any(is_tool) {
            commands.push(line);
        }
    }
    commands.extend(case_seed(&view.id).map(|_| RECENT_LOGS.to_owned()));
    let chip = |line: String| {
        let tool = line.split(' ').next().unwrap_or_default();
        let label = match tool {
            "logs" => tool.to_owned(),
            _ => format!("{tool} {}", if line.contains("--list") { "--list" } else { "--describe" }),
        };
        html! {
            <button
                class="btn line mono"
                onclick={action_callback(ctx, LearnerAction::RunCommand(line.clone()))}
                title={line.clone()}
            >
                { label }
            </button>
        }
    };
    let is_diagnosis = view.learner.step == Step::Bet;
    html! {
        <section
            class={
                classes!("typed", (has_output(view) || is_diagnosis).then_some("open"), is_diagnosis.then_some("tall"))
            }
            aria-label="Terminal"
            translate="no"
        >
            <header>
                <b>{ "Terminal" }</b>{ for commands.into_iter().map(chip) }
                if is_diagnosis { <span>{ "Investigate before you answer. Any changes are undone afterward." }</span> }
            </header>
            { terminal::within(&view.cluster) }
        </section>
    }
}

/// Whether the last command printed something that the stage doesn't show.
fn has_output(view: &LessonView) -> bool {
    let is_prepared = |line: &String| {
        let is_offered = |(_, commands): &(String, String)| split_commands(commands).contains(line);
        view.cluster
            .session
            .lesson()
            .iter()
            .flat_map(|lesson| &lesson.tasks)
            .any(|task| task.solution.contains(line) || task.offers.iter().any(is_offered))
    };
    view.cluster.session.terminal_entries().last().is_some_and(|entry| {
        let is_question = matches!(entry.kind, CommandKind::Tool(_) | CommandKind::Inspect);
        // The terminal would push the controls aside, and a changed config is on the stage.
        let is_change = entry.line.contains(" -d ") || entry.line.contains(" --alter ");
        if is_change && is_prepared(&entry.line) && !matches!(entry.result, Some(Err(_))) {
            return false;
        }
        is_question
            || entry.is_started
            || entry.result.as_ref().is_some_and(|it| it.as_ref().map_or(true, |text| text.contains('\n')))
    })
}
