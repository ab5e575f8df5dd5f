//! The lesson maker's layout: its tabs, and below them the list of what's still missing.

use super::fields::{Kind, button, dropdown, field, input_value, predicate, unlabeled_field};
use super::{MakerAction, MakerTab, guided};
use super::{MakerView, Msg};
use crate::browser::icons::icon;
use crate::store::playlist;
use crate::widgets::rail::tools_button;
use crate::widgets::stage::lesson::stage;
use crate::widgets::text::plain_prose;
use terrarium_model::lesson::{DraftProblem, Field, LEFT_OUT, OptionVariant, Phase, letter};
use terrarium_model::route::{Route, View};
use yew::prelude::*;

pub(crate) fn maker(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let lesson = view.cluster.session.lesson().filter(|_| view.cluster.session.phase() == crate::session::Phase::Open);
    let session = &view.cluster.session;
    let is_blocked = session.phase() == crate::session::Phase::Starting
        && session.lesson().is_none()
        && !session.draft_report().wrong.is_empty();
    html! {
        <div class="lesson maker">
            <main class="lesson-panel">
                <div class="place">
                    <h1 class="crumb"><b>{ "Make a lesson" }</b></h1>
                    <span class={classes!("saved", view.maker.is_unstored.then_some("warn"))} role="status">
                        { if view.maker.is_unstored { "Not saved. Export it." } else { "Saved" } }
                    </span>
                    { tools_button(&view.cluster.shell) }
                </div>
                { tab_bar(view, ctx) }
                <div class="lesson-body" key={format!("{:?}", view.maker.tab)}>{ tab_content(view, ctx) }</div>
                { footer(view, ctx) }
            </main>
            if lesson.is_some() {
                { stage(&view.cluster, None, None) }
            } else if is_blocked {
                <section class="lesson-stage" aria-label="Stage">
                    <div class="notice" role="status">
                        <p>{ "The cluster can’t start until you fix the problem below the form." }</p>
                    </div>
                </section>
            } else {
                <section class="lesson-stage" aria-label="Stage"><div>{ view.cluster.notices() }</div></section>
            }
        </div>
    }
}

fn tab_bar(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let report = view.cluster.session.draft_report();
    let tab_item = |(maker_tab, name): &(MakerTab, &'static str)| {
        let (target, is_current) = (*maker_tab, *maker_tab == view.maker.tab);
        let show_tab = ctx.link().callback(move |_| Msg::Make(MakerAction::ShowTab(target)));
        let is_incomplete =
            report.wrong.iter().any(|problem| problem.field.is_some_and(|field| MakerTab::of(field) == target));
        let label = is_incomplete.then(|| format!("{name}, incomplete"));
        html! {
            <li class={is_current.then_some("now")}>
                <button onclick={show_tab} aria-current={is_current.then_some("step")} aria-label={label}>
                    { *name }
                    if is_incomplete { <i></i> }
                </button>
            </li>
        }
    };
    html! { <ol class="steps" aria-label="Parts of the lesson">{ for MakerTab::ALL.iter().map(tab_item) }</ol> }
}

fn tab_content(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let line = |target, label, hint| field(view, ctx, target, Kind::Line, label, hint);
    let paragraphs = |target, label, hint| field(view, ctx, target, Kind::Paragraphs, label, hint);
    let offers = &view.cluster.session.draft_report().offers;
    match view.maker.tab {
        MakerTab::SetUp => html! {
            <>
                { line(Field::Title, "Title, as a question", "Can Kafka lose an order?") }
                { paragraphs(Field::Text, "Background for the learner", "Three brokers store a shop’s orders.") }
                { dropdown(view, ctx, Field::Stage, "Show on the stage", "", &offers.stages) }
                { guided::events(view, ctx) }
                { commands(view, ctx) }
                { guided::cast(view, ctx) }
            </>
        },
        MakerTab::Bet => html! {
            <>
                { line(Field::Question, "Prediction question", "Broker 1 crashes. What happens to the last order?") }
                { for (0..view.maker.draft.options().max(2)).map(|n| option(view, ctx, n)) }
                if (2..4).contains(&view.maker.draft.options()) {
                    { button(ctx, "Add an answer", MakerAction::AddOption) }
                }
            </>
        },
        MakerTab::Run => html! {
            <>
                { line(Field::Deed, "Button label", "Crash broker 1") }
                { paragraphs(
                    Field::Watch,
                    "What to watch: a heading for the side panel, then one item per line",
                    "Broker 1 crashes\nWhich broker takes over?",
                ) }
                { guided::steps(view, ctx) }
            </>
        },
        MakerTab::Outcome => html! {
            <>
                { check_question(view, ctx) }
                { dropdown(view, ctx, Field::Figure, "Number to highlight", "None", &offers.figures) }
                { line(
                    Field::Outcome,
                    "Result, as a sentence (after the number, if you chose one)",
                    "order was lost, even though Kafka had acknowledged it",
                ) }
                { dropdown(view, ctx, Field::Chain, "Show the causes of", "", &offers.chains) }
                { paragraphs(
                    Field::Explanation,
                    "Explanation",
                    "With `acks=1`, the leader acknowledges an order as soon as it has written it.",
                ) }
            </>
        },
        MakerTab::Task => task(view, ctx),
        MakerTab::Text => {
            let write = ctx
                .link()
                .batch_callback(|event: InputEvent| Some(Msg::Make(MakerAction::ReplaceSource(input_value(&event)?))));
            let on_blur = ctx.link().callback(|_: FocusEvent| Msg::Make(MakerAction::Blur));
            html! {
                <textarea
                    class="mono whole"
                    spellcheck="false"
                    wrap="off"
                    aria-label="Lesson source"
                    value={view.maker.display_text(None)}
                    oninput={write}
                    onblur={on_blur}
                />
            }
        }
    }
}

/// Renders the field for the question after the run, and says where its answers come from.
fn check_question(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let (label, help) = match view.maker.draft.text().contains("\nanswer ") {
        true => ("Question after the run", "Learners choose from the `answer` lines on the Source tab."),
        false => (
            "Question after the run (same answers as the prediction)",
            "Learners choose from the answers on the Predict tab again, and the same one is right. Ask your prediction \
             question in the past tense.",
        ),
    };
    html! {
        <>
            { field(view, ctx, Field::Look, Kind::Line, label, "What happened to the order?") }
            <p class="aside field-help">{ plain_prose(help) }</p>
        </>
    }
}

/// Renders the recorded commands, grouped by the lesson's phases.
fn commands(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let recorded = view.maker.draft.commands();
    let edit = ctx.link().callback(|event: Event| {
        Msg::Make(MakerAction::EditCommand(event.target_unchecked_into::<web_sys::HtmlInputElement>().value()))
    });
    let heading = |phase| match phase {
        Phase::SetUp => "Setup (before the prediction)",
        Phase::Act => "Run (after the prediction)",
        Phase::Task => "Solution to the challenge",
    };
    let command_item = |(n, (phase, line)): (usize, &(Phase, String))| {
        let is_first = n == 0 || recorded[n - 1].0 != *phase;
        let is_chosen = view.maker.selected_command == Some(n);
        let choose = ctx.link().callback(move |_| Msg::Make(MakerAction::SelectCommand(n)));
        let can_start = |target: Phase| !(is_first && *phase == target);
        html! {
            <>
                if is_first { <li class="phase">{ heading(*phase) }</li> }
                <li class={is_chosen.then_some("on")}>
                    <button onclick={choose} aria-expanded={is_chosen.to_string()}><code>{ line }</code></button>
                    if is_chosen {
                        <div>
                            if !line.contains('\n') {
                                <input
                                    class="mono"
                                    aria-label="Command"
                                    spellcheck="false"
                                    value={line.clone()}
                                    onchange={edit.clone()}
                                />
                            }
                            if can_start(Phase::Act) {
                                { button(ctx, "Start the run here", MakerAction::StartPhase(Phase::Act)) }
                            }
                            if can_start(Phase::Task) && *phase != Phase::SetUp {
                                { button(
                                    ctx,
                                    "Start the challenge’s solution here",
                                    MakerAction::StartPhase(Phase::Task),
                                ) }
                            }
                            { button(ctx, "Remove", MakerAction::RemoveCommand) }
                        </div>
                    }
                </li>
            </>
        }
    };
    html! {
        <section class="done-list" id="Commands" tabindex="-1" aria-label="Recorded commands">
            <h2>{ "Commands" }</h2>
            <ol>{ for recorded.iter().enumerate().map(command_item) }</ol>
        </section>
    }
}

/// Returns whether an option is true in the run, if it has a condition.
fn is_true(view: &MakerView, n: usize) -> Option<bool> {
    let (report, predicate) = (view.cluster.session.draft_report(), view.maker.draft.get(Field::Holds(n)));
    let known = || report.holds.iter().find(|(other, _)| *other == predicate).map(|(_, holds)| *holds);
    report.offers.holds(&predicate).or_else(known).filter(|_| !predicate.is_empty())
}

fn option(view: &MakerView, ctx: &Context<MakerView>, n: usize) -> Html {
    let (draft, holds) = (&view.maker.draft, is_true(view, n));
    let is_wrong = holds == Some(false);
    html! {
        <fieldset key={n}>
            <legend><kbd>{ letter(n) }</kbd></legend>
            { field(
                view,
                ctx,
                Field::Answer(n),
                Kind::Line,
                "Answer text",
                if n == 0 { "It’s lost" } else { "It’s safe" },
            ) }
            { field(
                view,
                ctx,
                Field::Reason(n),
                Kind::Line,
                "Why a learner might choose it (shown under the answer)",
                if n == 0 { "Only broker 1 had it." } else { "Kafka acknowledged it." },
            ) }
            { guided::expectation(view, ctx, n, holds) }
            { guided::suggestions(view, ctx, n) }
            { predicate(view, ctx, Field::Holds(n), "Correct if", holds) }
            if is_wrong {
                { field(
                    view,
                    ctx,
                    Field::Reply(n),
                    Kind::Paragraphs,
                    "Feedback for learners who choose it",
                    "Kafka had acknowledged it, but only one broker had it.",
                ) }
                { variant_fields(view, ctx, n) }
            }
            if draft.options() > 2 { { button(ctx, &format!("Remove {}", letter(n)), MakerAction::RemoveOption(n)) } }
        </fieldset>
    }
}

/// Renders the fields for the change that would make a wrong option correct.
fn variant_fields(view: &MakerView, ctx: &Context<MakerView>, n: usize) -> Html {
    let (draft, search) = (&view.maker.draft, view.cluster.session.lesson_search_progress());
    let label = format!("When {} would be right (optional)", letter(n));
    let is_set = !draft.get(Field::New(n)).is_empty() || !draft.get(Field::Old(n)).is_empty();
    let found: Vec<&OptionVariant> =
        search.iter().flat_map(|search| &search.found).filter(|it| it.option == n).take(4).collect();
    let variant_button = |variant: &&OptionVariant| {
        let action = MakerAction::AcceptVariant((*variant).clone());
        let text = match variant.new.strip_prefix(variant.old.as_str()) {
            _ if variant.new == LEFT_OUT => format!("without `{}`", variant.old),
            Some(added) => {
                format!("with `{}` for `{}`", added.trim(), variant.old.split(" --").next().unwrap_or_default())
            }
            None => format!("with `{}` instead of `{}`", variant.new, variant.old),
        };
        button(ctx, &text, action)
    };
    let is_finished = search.as_ref().is_some_and(|search| search.is_finished);
    let is_by_hand = is_set || is_finished && found.is_empty();
    html! {
        <div class="elsewhere" role="group" aria-label={label.clone()}>
            <b>{ label }</b>
            if is_by_hand {
                if !is_set {
                    <p class="aside">
                        { "No single setting makes it right. Enter a replacement for part of a command:" }
                    </p>
                }
                <div class="pair">
                    { unlabeled_field(view, ctx, Field::New(n), Kind::Code, "acks=all") }
                    <span>{ "replaces" }</span>
                    { unlabeled_field(view, ctx, Field::Old(n), Kind::Code, "acks=1") }
                </div>
                { field(
                    view,
                    ctx,
                    Field::Says(n),
                    Kind::Line,
                    "Note for the learner",
                    "With `acks=all`, the order would be safe.",
                ) }
            } else if let Some(search) = search.as_ref().filter(|search| !search.is_finished && found.is_empty()) {
                <p class="aside" role="status">{ format!("Trying other settings: {}%", search.permille / 10) }</p>
            } else if found.is_empty() {
                <p class="aside">
                    { "A good wrong answer would be right in a different cluster. You can search for one." }
                </p>
                { button(ctx, "Search", MakerAction::Search) }
            } else {
                <div class="found">{ for found.iter().map(variant_button) }</div>
            }
        </div>
    }
}

fn task(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    if !view.maker.draft.has_task() {
        return html! {
            <>
                <p class="text">
                    { "After the explanation, learners can try a challenge in the same cluster. This lesson doesn’t \
                       have one yet." }
                </p>
                <p class="aside">
                    { "To add one, click “Try it here”, solve it, and click “Use in the lesson”. Then select the \
                       solution’s first command, and click “Start the challenge’s solution here”." }
                </p>
                { button(ctx, "Show the commands", MakerAction::FocusField(Field::Commands)) }
            </>
        };
    }
    html! {
        <>
            { field(view, ctx, Field::Goal, Kind::Line, "Goal", "Write an order that survives any crash") }
            { predicate(view, ctx, Field::Reached, "Solved when", None) }
            { field(
                view,
                ctx,
                Field::Hint,
                Kind::Line,
                "Hint",
                "Which brokers need the order before it’s acknowledged?",
            ) }
            <p class="aside">{ "The solution’s commands appear as buttons." }</p>
            { button(ctx, "Remove the challenge", MakerAction::RemoveTask) }
        </>
    }
}

/// Renders what's still missing or the check's result, along with the Preview and Check buttons.
fn footer(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let (report, check) = (view.cluster.session.draft_report(), view.cluster.session.lesson_check_progress());
    let check_problems = check.iter().flat_map(|check| &check.problems);
    let contradiction = (0..view.maker.draft.options()).find_map(|n| {
        let message = match view.maker.expected == Some(n) && is_true(view, n) == Some(false) {
            true => format!("The run contradicts {}, which you marked as right.", letter(n)),
            false => view
                .maker
                .contradicting_fact(n, &report.offers.facts)
                .map(|_| format!("Does the condition for {} match its text?", letter(n)))?,
        };
        Some(DraftProblem { field: Some(Field::Holds(n)), message, seed: None })
    });
    let mut problems: Vec<&DraftProblem> = contradiction.iter().chain(&report.wrong).collect();
    let can_check = problems.is_empty();
    if can_check {
        problems.extend(check_problems);
    }
    let right = (0..view.maker.draft.options()).find(|n| is_true(view, *n) == Some(true)).unwrap_or_default();
    let problem_item = |problem: &&DraftProblem| {
        let message = match problem.seed {
            Some(seed) if seed > 1 => format!("With seed {seed}, the run turns out differently: {}", problem.message),
            _ => problem.message.clone(),
        };
        let action = problem.field.map_or(MakerAction::ShowTab(MakerTab::Text), MakerAction::FocusField);
        let go_to_problem = ctx.link().callback(move |_| Msg::Make(action.clone()));
        html! { <li><button onclick={go_to_problem}>{ plain_prose(&message) }</button></li> }
    };
    let is_checking = check.as_ref().is_some_and(|check| !check.is_finished);
    let has_passed = problems.is_empty() && check.as_ref().is_some_and(|check| check.is_finished);
    let state = match &check {
        _ if !problems.is_empty() => format!("{} to do", problems.len()),
        Some(check) if check.is_finished => format!("All checks passed: {} was right in all 20 runs.", letter(right)),
        Some(check) => format!("Run {} of {}…", check.done, check.total),
        None if view.cluster.session.lesson().is_none() => String::new(),
        None => "Nothing is missing. Click Check to run it 20 times.".into(),
    };
    html! {
        <div class="lesson-foot">
            <p role="status">{ state }</p>
            <button class="btn line" onclick={ctx.props().shell.visit_callback(View::Lesson(view.maker.name.clone()))}>
                { icon("play", 16) }{ "Preview" }
            </button>
            <button
                class="btn primary"
                onclick={ctx.link().callback(|_| Msg::Make(MakerAction::Check))}
                disabled={is_checking || !can_check}
            >
                { "Check" }
            </button>
            if has_passed {
                <div class="to-playlist">
                    <span>
                        { "The check doesn’t compare your wording with the run or its pictures, so preview \
                           the lesson too." }
                    </span>
                    <button class="btn primary" onclick={add_to_playlist(view)}>{ "Add to playlist" }</button>
                </div>
            }
            if !problems.is_empty() { <ul aria-label="To do">{ for problems.iter().map(problem_item) }</ul> }
        </div>
    }
}

/// Opens the Teach page, which adds the lesson to its playlist.
fn add_to_playlist(view: &MakerView) -> Callback<MouseEvent> {
    view.cluster.shell.link_callback(Route {
        rest: vec![format!("{}={}", playlist::ADD_PARAMETER, view.maker.name)],
        ..View::Teach.into()
    })
}
