//! The lesson maker's layout: its tabs, and below them the list of what's still missing.

use super::fields::{Kind, bare, button, choice, field, predicate, typed};
use super::{MakerAction, Sheet, guided};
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
        && !session.made().wrong.is_empty();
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
                { sheets(view, ctx) }
                <div class="lesson-body" key={format!("{:?}", view.maker.sheet)}>{ sheet(view, ctx) }</div>
                { foot(view, ctx) }
            </main>
            if lesson.is_some() {
                { stage(&view.cluster, None) }
            } else if is_blocked {
                <section class="lesson-stage" aria-label="Stage">
                    <div class="notice" role="status"><p>{ "The cluster can’t start until you fix the problem below the form." }</p></div>
                </section>
            } else {
                <section class="lesson-stage" aria-label="Stage"><div>{ view.cluster.notices() }</div></section>
            }
        </div>
    }
}

fn sheets(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let made = view.cluster.session.made();
    let one = |(sheet, name): &(Sheet, &'static str)| {
        let (of, current) = (*sheet, *sheet == view.maker.sheet);
        let turn = ctx.link().callback(move |_| Msg::Make(MakerAction::Turn(of)));
        let missing = made.wrong.iter().any(|wrong| wrong.field.is_some_and(|field| Sheet::of(field) == of));
        let label = missing.then(|| format!("{name}, incomplete"));
        html! {
            <li class={current.then_some("now")}>
                <button onclick={turn} aria-current={current.then_some("step")} aria-label={label}>{ *name }if missing { <i></i> }</button>
            </li>
        }
    };
    html! { <ol class="steps" aria-label="Parts of the lesson">{ for Sheet::ALL.iter().map(one) }</ol> }
}

fn sheet(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let line = |of, label, hint| field(view, ctx, of, Kind::Line, label, hint);
    let texts = |of, label, hint| field(view, ctx, of, Kind::Texts, label, hint);
    let offers = &view.cluster.session.made().offers;
    match view.maker.sheet {
        Sheet::SetUp => html! {
            <>
                { line(Field::Title, "Title, as a question", "Can Kafka lose an order?") }
                { texts(Field::Text, "Background for the learner", "Three brokers store a shop’s orders.") }
                { choice(view, ctx, Field::Stage, "Show on the stage", "", &offers.stages) }
                { guided::events(view, ctx) }
                { commands(view, ctx) }
                { guided::cast(view, ctx) }
            </>
        },
        Sheet::Bet => html! {
            <>
                { line(Field::Question, "Prediction question", "Broker 1 crashes. What happens to the last order?") }
                { for (0..view.maker.draft.options().max(2)).map(|n| option(view, ctx, n)) }
                if (2..4).contains(&view.maker.draft.options()) { { button(ctx, "Add an answer", MakerAction::AddOption) } }
            </>
        },
        Sheet::Run => html! {
            <>
                { line(Field::Deed, "Button label", "Crash broker 1") }
                { texts(Field::Watch, "What to watch: a heading for the side panel, then one item per line", "Broker 1 crashes\nWhich broker takes over?") }
                { guided::steps(view, ctx) }
            </>
        },
        Sheet::Outcome => html! {
            <>
                { check_question(view, ctx) }
                { choice(view, ctx, Field::Figure, "Number to highlight", "None", &offers.figures) }
                { line(Field::Outcome, "Result, as a sentence (after the number, if you chose one)", "order was lost, even though Kafka had acknowledged it") }
                { choice(view, ctx, Field::Chain, "Show the causes of", "", &offers.chains) }
                { texts(Field::Explanation, "Explanation", "With `acks=1`, the leader acknowledges an order as soon as it has written it.") }
            </>
        },
        Sheet::Task => task(view, ctx),
        Sheet::Text => {
            let write =
                ctx.link().batch_callback(|event: InputEvent| Some(Msg::Make(MakerAction::Text(typed(&event)?))));
            let left = ctx.link().callback(|_: FocusEvent| Msg::Make(MakerAction::Left));
            html! { <textarea class="mono whole" spellcheck="false" wrap="off" aria-label="Lesson source" value={view.maker.shown(None)} oninput={write} onblur={left} /> }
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
    let all = view.maker.draft.commands();
    let edit = ctx.link().callback(|event: Event| {
        Msg::Make(MakerAction::EditCommand(event.target_unchecked_into::<web_sys::HtmlInputElement>().value()))
    });
    let heading = |phase| match phase {
        Phase::SetUp => "Setup (before the prediction)",
        Phase::Act => "Run (after the prediction)",
        Phase::Task => "Solution to the challenge",
    };
    let one = |(n, (phase, line)): (usize, &(Phase, String))| {
        let is_first = n == 0 || all[n - 1].0 != *phase;
        let is_chosen = view.maker.chosen == Some(n);
        let choose = ctx.link().callback(move |_| Msg::Make(MakerAction::Choose(n)));
        let begins = |of: Phase| !(is_first && *phase == of);
        html! {
            <>
                if is_first { <li class="phase">{ heading(*phase) }</li> }
                <li class={is_chosen.then_some("on")}>
                    <button onclick={choose} aria-expanded={is_chosen.to_string()}><code>{ line }</code></button>
                    if is_chosen {
                        <div>
                            if !line.contains('\n') { <input class="mono" aria-label="Command" spellcheck="false" value={line.clone()} onchange={edit.clone()} /> }
                            if begins(Phase::Act) { { button(ctx, "Start the run here", MakerAction::Begin(Phase::Act)) } }
                            if begins(Phase::Task) && *phase != Phase::SetUp { { button(ctx, "Start the challenge’s solution here", MakerAction::Begin(Phase::Task)) } }
                            { button(ctx, "Remove", MakerAction::Remove) }
                        </div>
                    }
                </li>
            </>
        }
    };
    html! {
        <section class="done-list" id="Commands" tabindex="-1" aria-label="Recorded commands">
            <h2>{ "Commands" }</h2>
            <ol>{ for all.iter().enumerate().map(one) }</ol>
        </section>
    }
}

/// Returns whether an option is true in the run, if it has a condition.
fn is_true(view: &MakerView, n: usize) -> Option<bool> {
    let (made, predicate) = (view.cluster.session.made(), view.maker.draft.get(Field::Holds(n)));
    let known = || made.holds.iter().find(|(of, _)| *of == predicate).map(|(_, held)| *held);
    made.offers.holds(&predicate).or_else(known).filter(|_| !predicate.is_empty())
}

fn option(view: &MakerView, ctx: &Context<MakerView>, n: usize) -> Html {
    let (draft, held) = (&view.maker.draft, is_true(view, n));
    let is_other = held == Some(false);
    html! {
        <fieldset key={n}>
            <legend><kbd>{ letter(n) }</kbd></legend>
            { field(view, ctx, Field::Answer(n), Kind::Line, "Answer text", if n == 0 { "It’s lost" } else { "It’s safe" }) }
            { field(view, ctx, Field::Reason(n), Kind::Line, "Why a learner might choose it (shown under the answer)", if n == 0 { "Only broker 1 had it." } else { "Kafka acknowledged it." }) }
            { guided::expectation(view, ctx, n, held) }
            { guided::suggestions(view, ctx, n) }
            { predicate(view, ctx, Field::Holds(n), "Correct if", held) }
            if is_other {
                { field(view, ctx, Field::Reply(n), Kind::Texts, "Feedback for learners who choose it", "Kafka had acknowledged it, but only one broker had it.") }
                { elsewhere(view, ctx, n) }
            }
            if draft.options() > 2 { { button(ctx, &format!("Remove {}", letter(n)), MakerAction::RemoveOption(n)) } }
        </fieldset>
    }
}

/// Renders the fields for the change that would make a wrong option correct.
fn elsewhere(view: &MakerView, ctx: &Context<MakerView>, n: usize) -> Html {
    let (draft, searched) = (&view.maker.draft, view.cluster.session.searched());
    let label = format!("When {} would be right (optional)", letter(n));
    let is_set = !draft.get(Field::New(n)).is_empty() || !draft.get(Field::Old(n)).is_empty();
    let found: Vec<&OptionVariant> =
        searched.iter().flat_map(|searched| &searched.found).filter(|it| it.option == n).take(4).collect();
    let one = |it: &&OptionVariant| {
        let action = MakerAction::Take((*it).clone());
        let words = match it.new.strip_prefix(it.old.as_str()) {
            _ if it.new == LEFT_OUT => format!("without `{}`", it.old),
            Some(more) => format!("with `{}` for `{}`", more.trim(), it.old.split(" --").next().unwrap_or_default()),
            None => format!("with `{}` instead of `{}`", it.new, it.old),
        };
        button(ctx, &words, action)
    };
    let is_over = searched.as_ref().is_some_and(|searched| searched.over);
    let by_hand = is_set || is_over && found.is_empty();
    html! {
        <div class="elsewhere" role="group" aria-label={label.clone()}>
            <b>{ label }</b>
            if by_hand {
                if !is_set { <p class="aside">{ "No single setting makes it right. Enter a replacement for part of a command:" }</p> }
                <div class="pair">{ bare(view, ctx, Field::New(n), Kind::Code, "acks=all") }<span>{ "replaces" }</span>{ bare(view, ctx, Field::Old(n), Kind::Code, "acks=1") }</div>
                { field(view, ctx, Field::Says(n), Kind::Line, "Note for the learner", "With `acks=all`, the order would be safe.") }
            } else if let Some(searched) = searched.as_ref().filter(|searched| !searched.over && found.is_empty()) {
                <p class="aside" role="status">{ format!("Trying other settings: {}%", searched.permille / 10) }</p>
            } else if found.is_empty() {
                <p class="aside">{ "A good wrong answer would be right in a different cluster. You can search for one." }</p>
                { button(ctx, "Search", MakerAction::Search) }
            } else {
                <div class="found">{ for found.iter().map(one) }</div>
            }
        </div>
    }
}

fn task(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    if !view.maker.draft.has_task() {
        return html! {
            <>
                <p class="text">{ "After the explanation, learners can try a challenge in the same cluster. This lesson \
                 doesn’t have one yet." }</p>
                <p class="aside">{ "To add one, click “Try it here”, solve it, and click “Use in the lesson”. Then select the \
                 solution’s first command, and click “Start the challenge’s solution here”." }</p>
                { button(ctx, "Show the commands", MakerAction::Go(Field::Commands)) }
            </>
        };
    }
    html! {
        <>
            { field(view, ctx, Field::Goal, Kind::Line, "Goal", "Write an order that survives any crash") }
            { predicate(view, ctx, Field::Reached, "Solved when", None) }
            { field(view, ctx, Field::Hint, Kind::Line, "Hint", "Which brokers need the order before it’s acknowledged?") }
            <p class="aside">{ "The solution’s commands appear as buttons." }</p>
            { button(ctx, "Remove the challenge", MakerAction::RemoveTask) }
        </>
    }
}

/// Renders what's still missing or the check's result, along with the Preview and Check buttons.
fn foot(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let (made, checked) = (view.cluster.session.made(), view.cluster.session.checked());
    let of_check = checked.iter().flat_map(|checked| &checked.wrong);
    let contradiction = (0..view.maker.draft.options()).find_map(|n| {
        let message = match view.maker.expected == Some(n) && is_true(view, n) == Some(false) {
            true => format!("The run contradicts {}, which you marked as right.", letter(n)),
            false => view
                .maker
                .doubt(n, &made.offers.facts)
                .map(|_| format!("Does the condition for {} match its text?", letter(n)))?,
        };
        Some(DraftProblem { field: Some(Field::Holds(n)), message, seed: None })
    });
    let mut wrong: Vec<&DraftProblem> = contradiction.iter().chain(&made.wrong).collect();
    let can_check = wrong.is_empty();
    if can_check {
        wrong.extend(of_check);
    }
    let right = (0..view.maker.draft.options()).find(|n| is_true(view, *n) == Some(true)).unwrap_or_default();
    let one = |wrong: &&DraftProblem| {
        let message = match wrong.seed {
            Some(seed) if seed > 1 => format!("With seed {seed}, the run turns out differently: {}", wrong.message),
            _ => wrong.message.clone(),
        };
        let action = wrong.field.map_or(MakerAction::Turn(Sheet::Text), MakerAction::Go);
        let lead = ctx.link().callback(move |_| Msg::Make(action.clone()));
        html! { <li><button onclick={lead}>{ plain_prose(&message) }</button></li> }
    };
    let is_checking = checked.as_ref().is_some_and(|checked| !checked.over);
    let has_passed = wrong.is_empty() && checked.as_ref().is_some_and(|checked| checked.over);
    let state = match &checked {
        _ if !wrong.is_empty() => format!("{} to do", wrong.len()),
        Some(checked) if checked.over => format!("All checks passed: {} was right in all 20 runs.", letter(right)),
        Some(checked) => format!("Run {} of {}…", checked.done, checked.of),
        None if view.cluster.session.lesson().is_none() => String::new(),
        None => "Nothing is missing. Click Check to run it 20 times.".into(),
    };
    html! {
        <div class="lesson-foot">
            <p role="status">{ state }</p>
            <button class="btn line" onclick={ctx.props().shell.go(View::Lesson(view.maker.name.clone()))}>{ icon("play", 16) }{ "Preview" }</button>
            <button class="btn primary" onclick={ctx.link().callback(|_| Msg::Make(MakerAction::Check))} disabled={is_checking || !can_check}>{ "Check" }</button>
            if has_passed {
                <div class="to-playlist">
                    <span>{ "The check doesn’t compare your wording with the run or its pictures, so preview the lesson too." }</span>
                    <button class="btn primary" onclick={add_to_playlist(view)}>{ "Add to playlist" }</button>
                </div>
            }
            if !wrong.is_empty() { <ul aria-label="To do">{ for wrong.iter().map(one) }</ul> }
        </div>
    }
}

/// Opens the Teach page, which adds the lesson to its playlist.
fn add_to_playlist(view: &MakerView) -> Callback<MouseEvent> {
    view.cluster
        .shell
        .follow(Route { rest: vec![format!("{}={}", playlist::ADD, view.maker.name)], ..View::Teach.into() })
}
