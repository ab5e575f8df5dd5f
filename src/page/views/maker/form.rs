//! The lesson maker's layout: its tabs, and below them the list of what's still missing.

use super::fields::{Kind, bare, button, choice, field, predicate, typed};
use super::{MakerAction, Sheet, guided};
use crate::app::preferences::Preference;
use crate::app::{App, Msg, topbar};
use crate::browser::icons::icon;
use crate::course::lesson::panel::plain_prose;
use crate::course::lesson::stage;
use crate::course::{go, teach};
use terrarium_model::address::{Dialog, View};
use terrarium_model::lesson::{DraftProblem, Field, LEFT_OUT, OptionVariant, Phase, letter};
use yew::prelude::*;

pub(crate) fn maker(app: &App, ctx: &Context<App>) -> Html {
    let lesson = app.session.lesson().filter(|_| app.session.phase() == crate::session::Phase::Open);
    html! {
        <div key="maker" class="lesson maker">
            { top(app, ctx) }
            <main class="lesson-panel">
                { sheets(app, ctx) }
                <div class="lesson-body" key={format!("{:?}", app.maker.sheet)}>{ sheet(app, ctx) }</div>
                { foot(app, ctx) }
            </main>
            if lesson.is_some() {
                { stage::stage(app, ctx, false) }
            } else {
                <section class="lesson-stage" aria-label="Stage"><div>{ app.news(ctx) }</div></section>
            }
        </div>
    }
}

fn top(app: &App, ctx: &Context<App>) -> Html {
    let theme = ctx.link().callback(|_| Msg::Preference(Preference::Theme));
    let share = ctx.link().callback(|_| Msg::Open(Dialog::Share));
    let export = ctx.link().callback(|_| Msg::Make(MakerAction::Export));
    html! {
        <header class="topbar">
            <button class="brand" aria-label="Kafka Terrarium" onclick={go(ctx, View::Course)}>{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></button>
            <span class="sep"></span>
            <h1 class="crumb"><b>{ "Make a lesson" }</b></h1>
            <span class="saved" role="status">
                if app.maker.is_unstored { { icon("warn", 14) }{ "Not saved. Export it." } } else { { icon("check", 14) }<span>{ "Saved" }</span> }
            </span>
            <span class="grow"></span>
            { topbar::levels(app.preferences.detail, &ctx.link().callback(|msg| msg)) }
            { crate::course::teach_button(ctx) }
            <topbar::More open={app.panels.more} send={ctx.link().callback(|msg| msg)}>
            <button class="btn" onclick={go(ctx, View::Course)}>{ icon("book", 18) }<span>{ "Course" }</span></button>
            <button class="btn" onclick={go(ctx, View::Sandbox)}>{ icon("broker", 18) }<span>{ "Sandbox" }</span></button>
            <button class="btn" onclick={share} aria-haspopup="dialog" title="Share a link to this lesson">{ icon("share", 18) }<span>{ "Share" }</span></button>
            <button class="btn" onclick={export} title="Save the lesson as a file">{ icon("down", 18) }<span>{ "Export" }</span></button>
            <button class="btn" onclick={theme} aria-pressed={app.preferences.dark.to_string()} aria-label="Dark theme">{ icon("theme", 18) }<span>{ "Theme" }</span></button>
            </topbar::More>
        </header>
    }
}

fn sheets(app: &App, ctx: &Context<App>) -> Html {
    let made = app.session.made();
    let one = |(sheet, name): &(Sheet, &'static str)| {
        let (of, current) = (*sheet, *sheet == app.maker.sheet);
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

fn sheet(app: &App, ctx: &Context<App>) -> Html {
    let line = |of, label, hint| field(app, ctx, of, Kind::Line, label, hint);
    let texts = |of, label, hint| field(app, ctx, of, Kind::Texts, label, hint);
    let offers = &app.session.made().offers;
    match app.maker.sheet {
        Sheet::SetUp => html! {
            <>
                { line(Field::Title, "Title, as a question", "Can Kafka lose an order?") }
                { texts(Field::Text, "Background for the learner", "Three brokers store a shop’s orders.") }
                { choice(app, ctx, Field::Stage, "Show on the stage", "", &offers.stages) }
                { guided::events(app, ctx) }
                { commands(app, ctx) }
                { guided::cast(app, ctx) }
            </>
        },
        Sheet::Bet => html! {
            <>
                { line(Field::Question, "Prediction question", "Broker 1 crashes. What happens to the last order?") }
                { for (0..app.maker.draft.options().max(2)).map(|n| option(app, ctx, n)) }
                if (2..4).contains(&app.maker.draft.options()) { { button(ctx, "Add an answer", MakerAction::AddOption) } }
            </>
        },
        Sheet::Run => html! {
            <>
                { line(Field::Deed, "Button label", "Crash broker 1") }
                { texts(Field::Watch, "What to watch: a heading, then one item per line", "Broker 1 crashes\nWhich broker takes over?") }
                { guided::steps(app, ctx) }
            </>
        },
        Sheet::Outcome => html! {
            <>
                { check_question(app, ctx) }
                { choice(app, ctx, Field::Figure, "Number to highlight", "None", &offers.figures) }
                { line(Field::Outcome, "Result, as a sentence that follows the number", "order was lost, even though Kafka had acknowledged it") }
                { choice(app, ctx, Field::Chain, "Show the causes of", "", &offers.chains) }
                { texts(Field::Explanation, "Explanation", "With `acks=1`, the leader acknowledges an order as soon as it has written it.") }
            </>
        },
        Sheet::Task => task(app, ctx),
        Sheet::Text => {
            let write =
                ctx.link().batch_callback(|event: InputEvent| Some(Msg::Make(MakerAction::Text(typed(&event)?))));
            let left = ctx.link().callback(|_: FocusEvent| Msg::Make(MakerAction::Left));
            html! { <textarea class="mono whole" spellcheck="false" wrap="off" aria-label="Lesson source" value={app.maker.shown(None)} oninput={write} onblur={left} /> }
        }
    }
}

/// Renders the field for the question after the run, and says where its answers come from.
fn check_question(app: &App, ctx: &Context<App>) -> Html {
    let (label, help) = match app.maker.draft.text().contains("\nanswer ") {
        true => ("Question after the run", "Learners choose from the `answer` lines on the Source tab."),
        false => (
            "Question after the run (same answers as the prediction)",
            "Learners choose from the answers on the Predict tab again, and the same one is right. Ask your prediction \
             question in the past tense.",
        ),
    };
    html! {
        <>
            { field(app, ctx, Field::Look, Kind::Line, label, "What happened to the order?") }
            <p class="aside field-help">{ plain_prose(help) }</p>
        </>
    }
}

/// Renders the recorded commands, grouped by the lesson's phases.
fn commands(app: &App, ctx: &Context<App>) -> Html {
    let all = app.maker.draft.commands();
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
        let is_chosen = app.maker.chosen == Some(n);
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
                            if begins(Phase::Task) && *phase != Phase::SetUp { { button(ctx, "Start the solution here", MakerAction::Begin(Phase::Task)) } }
                            { button(ctx, "Remove", MakerAction::Remove) }
                        </div>
                    }
                </li>
            </>
        }
    };
    html! {
        <section class="done-list" id="Commands" tabindex="-1" aria-label="Recorded commands">
            <h2>{ "Commands" }</h2>{ button(ctx, "Reload from the sandbox", MakerAction::Retake) }
            <ol>{ for all.iter().enumerate().map(one) }</ol>
        </section>
    }
}

fn option(app: &App, ctx: &Context<App>, n: usize) -> Html {
    let (made, draft) = (app.session.made(), &app.maker.draft);
    let predicate_now = draft.get(Field::Holds(n));
    let known = || made.holds.iter().find(|(of, _)| *of == predicate_now).map(|(_, held)| *held);
    let held = made.offers.holds(&predicate_now).or_else(known).filter(|_| !predicate_now.is_empty());
    let is_other = held == Some(false);
    html! {
        <fieldset key={n}>
            <legend><kbd>{ letter(n) }</kbd></legend>
            { field(app, ctx, Field::Answer(n), Kind::Line, "Answer text", if n == 0 { "It’s lost" } else { "It’s safe" }) }
            { field(app, ctx, Field::Reason(n), Kind::Line, "Why a learner might choose it", if n == 0 { "Only broker 1 had it." } else { "Kafka acknowledged it." }) }
            if held != Some(true) { { guided::suggestions(app, ctx, n, false) } }
            { predicate(app, ctx, Field::Holds(n), "Correct if", held) }
            if held == Some(true) { { guided::suggestions(app, ctx, n, true) } }
            if is_other {
                { field(app, ctx, Field::Reply(n), Kind::Texts, "Feedback for learners who choose it", "Kafka had acknowledged it, but only one broker had it.") }
                { elsewhere(app, ctx, n) }
            }
            if draft.options() > 2 { { button(ctx, &format!("Remove {}", letter(n)), MakerAction::RemoveOption(n)) } }
        </fieldset>
    }
}

/// Renders the fields for the change that would make a wrong option correct.
fn elsewhere(app: &App, ctx: &Context<App>, n: usize) -> Html {
    let (draft, searched) = (&app.maker.draft, app.session.searched());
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
                <div class="pair">{ bare(app, ctx, Field::New(n), Kind::Code, "acks=all") }<span>{ "replaces" }</span>{ bare(app, ctx, Field::Old(n), Kind::Code, "acks=1") }</div>
                { field(app, ctx, Field::Says(n), Kind::Line, "Note for the learner", "With `acks=all`, the order would be safe.") }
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

fn task(app: &App, ctx: &Context<App>) -> Html {
    if !app.maker.draft.has_task() {
        return html! {
            <>
                <p class="text">{ "After the explanation, learners can try a challenge in the same cluster. This lesson \
                 doesn’t have one yet." }</p>
                <p class="aside">{ "To add one, solve it in the sandbox and reload the commands from there. Then select the \
                 first command of the solution." }</p>
                { button(ctx, "Show the commands", MakerAction::Go(Field::Commands)) }
            </>
        };
    }
    html! {
        <>
            { field(app, ctx, Field::Goal, Kind::Line, "Goal", "Write an order that survives any crash") }
            { predicate(app, ctx, Field::Reached, "Solved when", None) }
            { field(app, ctx, Field::Hint, Kind::Line, "Hint", "Which brokers need the order before it’s acknowledged?") }
            <p class="aside">{ "The solution’s commands appear as buttons." }</p>
            { button(ctx, "Remove the challenge", MakerAction::RemoveTask) }
        </>
    }
}

/// Renders what's still missing or the check's result, along with the Preview and Check buttons.
fn foot(app: &App, ctx: &Context<App>) -> Html {
    let (made, checked) = (app.session.made(), app.session.checked());
    let of_check = checked.iter().flat_map(|checked| &checked.wrong);
    let wrong: Vec<&DraftProblem> =
        if made.wrong.is_empty() { of_check.collect() } else { made.wrong.iter().collect() };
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
        Some(checked) if checked.over => "All checks passed. The lesson is ready.".into(),
        Some(checked) => format!("Run {} of {}…", checked.done, checked.of),
        None if app.session.lesson().is_none() => String::new(),
        None => "Nothing is missing. Click Check to run it 20 times.".into(),
    };
    html! {
        <div class="lesson-foot">
            <p role="status">{ state }</p>
            <button class="btn line" onclick={go(ctx, View::Lesson(app.maker.name.clone()))}>{ icon("play", 16) }{ "Preview" }</button>
            <button class="btn primary" onclick={ctx.link().callback(|_| Msg::Make(MakerAction::Check))} disabled={is_checking || !made.wrong.is_empty()}>{ "Check" }</button>
            if has_passed {
                <div class="to-playlist">
                    <span>{ "Next, go to the Teach page with this lesson in your playlist." }</span>
                    <button class="btn primary" onclick={teach::add_to_playlist(ctx, app.maker.name.clone())}>{ "Add to playlist" }</button>
                </div>
            }
            if !wrong.is_empty() { <ul aria-label="To do">{ for wrong.iter().map(one) }</ul> }
        </div>
    }
}
