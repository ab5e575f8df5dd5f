//! The lesson maker's shortcuts: events to add to the run, conditions that fit an answer, the cast, and the steps.

use super::fields::{Kind, button, dropdown, field, menu};
use super::{Maker, MakerAction, MakerView};
use crate::base::SimDuration;
use crate::widgets::text::plain_prose;
use terrarium_course::{best_matching_facts, contradicting_fact};
use terrarium_model::lesson::{Draft, Fact, Field, Phase};
use terrarium_model::terminal::CommandKind;
use terrarium_model::text::capitalize;
use terrarium_model::tour::MAX_STEPS;
use yew::prelude::*;

/// The events that outlast a new lesson's run, with the seconds that each needs. A crash waits for the session timeout.
const LONG_EVENTS: [(&str, u32); 2] = [("busy ", 40), ("crash consumer ", 60)];

/// What a cast can add to its actors.
const EXTRAS: [&str; 8] =
    ["coordinator", "commits", "history", "controller", "followers", "metadata", "keys", "segments"];

/// Returns each word that follows `keyword` in the lesson's commands, once.
fn names_after(draft: &Draft, keyword: &str) -> Vec<String> {
    let mut names = Vec::new();
    for (_, line) in draft.commands() {
        let words: Vec<&str> = line.split_whitespace().collect();
        let at = words.iter().position(|word| *word == keyword).filter(|at| *at == 0 || keyword.starts_with('-'));
        let name = at.and_then(|at| words.get(at + 1)).map(|name| (*name).to_owned());
        names.extend(name.filter(|name| !names.contains(name)));
    }
    names
}

/// Renders the menu of events that can be added to the run.
pub(super) fn events(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    const EVENTS: [(&str, &str, &str); 7] = [
        ("consumer", "Keep # busy for 30 seconds", "busy # 30s"),
        ("consumer", "Crash #", "crash consumer #"),
        ("consumer", "Shut down #", "close #"),
        ("producer", "Send a record from #", "send # key=alice value=tea"),
        ("--topic", "Crash the leader of #-0", "crash leader(#-0)"),
        ("--topic", "Shut down the leader of #-0", "stop leader(#-0)"),
        ("cluster", "Wait 10 seconds", "run 10s"),
    ];
    let mut entries = Vec::new();
    for (keyword, label, line) in EVENTS {
        for name in names_after(&view.maker.draft, keyword) {
            entries.push((label.replace('#', &name), line.replace('#', &name)));
        }
    }
    menu(ctx, "Add an event to the run", &entries, MakerAction::AddCommand)
}

/// Renders the cast: a button for each actor and extra.
pub(super) fn cast(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let (draft, cast) = (&view.maker.draft, view.maker.draft.get(Field::Cast));
    let mut actors = Vec::new();
    for keyword in ["producer", "--topic", "consumer"] {
        actors.append(&mut names_after(draft, keyword));
    }
    let set = |label: &str, value: String| button(ctx, label, MakerAction::Set(Field::Cast, value));
    let mut buttons = Vec::new();
    if cast.is_empty() {
        buttons.push(set("Choose the cast yourself", actors.join(" ")));
    } else {
        let mut names: Vec<&str> = actors.iter().map(String::as_str).chain(EXTRAS).collect();
        names.extend(cast.split(' ').filter(|word| !names.contains(word)).collect::<Vec<_>>());
        for word in names {
            let others = cast.split(' ').filter(|it| *it != word).collect::<Vec<_>>().join(" ");
            buttons.push(match others == cast {
                true => set(&format!("+ {word}"), format!("{cast} {word}")),
                false => set(&format!("✓ {word}"), others),
            });
        }
        buttons.push(set("Choose automatically", String::new()));
    }
    group("Cast (actors on the stage)", buttons)
}

fn group(label: &'static str, content: Vec<Html>) -> Html {
    html! { <div class="made guided" role="group" aria-label={label}><span>{ label }</span>{ for content }</div> }
}

/// Renders the declared steps, and the menu that adds one.
pub(super) fn steps(view: &MakerView, ctx: &Context<MakerView>) -> Html {
    let (report, count) = (view.cluster.session.draft_report(), view.maker.draft.steps());
    let facts = report.offers.facts.iter().filter(|fact| fact.holds);
    let anchors: Vec<(String, String)> = facts.map(|fact| (fact.words.clone(), fact.predicate.clone())).collect();
    let step_fields = |n: usize| {
        html! {
            <fieldset>
                <legend><kbd>{ n + 1 }</kbd></legend>
                { field(view, ctx, Field::StepTitle(n), Kind::Line, "Step title", "The takeover") }
                { dropdown(view, ctx, Field::StepAnchor(n), "Pause when", "Its request or response is sent", &anchors) }
                { field(
                    view,
                    ctx,
                    Field::StepCaption(n),
                    Kind::Paragraphs,
                    "Caption, and an optional second line",
                    "`billing` **leaves the group**.",
                ) }
                { button(ctx, "Remove this step", MakerAction::RemoveStep(n)) }
            </fieldset>
        }
    };
    html! {
        <>
            { for (0..count).map(step_fields) }
            if count < MAX_STEPS { { menu(ctx, "Add a step that pauses when", &anchors, MakerAction::AddStep) } }
            if count == 0 {
                <p class="aside">
                    { "Steps are optional. Without them, the run pauses at its most important events." }
                </p>
            }
        </>
    }
}

/// Renders the conditions that an answer may mean. Only the author's click sets one.
pub(super) fn suggestions(view: &MakerView, ctx: &Context<MakerView>, n: usize) -> Html {
    let (report, draft) = (view.cluster.session.draft_report(), &view.maker.draft);
    let (answer, predicate) = (draft.get(Field::Answer(n)), draft.get(Field::Holds(n)));
    let confirm =
        |label: &str, predicate: &str| button(ctx, label, MakerAction::Set(Field::Holds(n), predicate.into()));
    if let Some(fact) = view.maker.contradicting_fact(n, &report.offers.facts) {
        let text = format!("This answer sounds like “{}”, which is {} in this run.", fact.words, fact.holds);
        let keep = button(ctx, "No, keep my condition", MakerAction::KeepCondition(n));
        return warning(&text, html! { <>{ confirm("That’s what it means", &fact.predicate) }{ keep }</> });
    }
    let mut buttons = Vec::new();
    for fact in best_matching_facts(&answer, &report.offers.facts) {
        buttons.push(confirm(&fact.words, &fact.predicate));
    }
    let other = draft.get(Field::Holds(usize::from(n == 0)));
    if draft.options() == 2 && !other.is_empty() {
        buttons.push(confirm("The opposite of the other answer", &format!("not ({other})")));
    }
    html! {
        if predicate.is_empty() && !buttons.is_empty() { { group("Does this answer mean one of these?", buttons) } }
    }
}

/// Renders the button that marks an option as right, or what the run says about that.
pub(super) fn expectation(view: &MakerView, ctx: &Context<MakerView>, n: usize, is_true: Option<bool>) -> Html {
    let unmark = || button(ctx, "Unmark it", MakerAction::Expect(None));
    match is_true {
        Some(true) => Html::default(),
        _ if view.maker.expected != Some(n) => button(ctx, "Mark as the right answer", MakerAction::Expect(Some(n))),
        None => warning("Now choose the matching condition below. The run will show whether it’s true.", unmark()),
        Some(false) => warning(
            "The run contradicts this answer. Watch it on the Run tab, and then change the answer or the run.",
            unmark(),
        ),
    }
}

fn warning(text: &str, button: Html) -> Html {
    html! { <div class="share-warning" role="alert"><p>{ plain_prose(text) }</p>{ button }</div> }
}

impl Maker {
    /// Returns an option's text together with its condition.
    pub(super) fn claim(&self, n: usize) -> String {
        format!("{}\n{}", self.draft.get(Field::Answer(n)), self.draft.get(Field::Holds(n)))
    }

    /// Returns a fact that suggests that an option has the wrong condition, unless the author has confirmed it.
    pub(super) fn contradicting_fact<'a>(&self, n: usize, facts: &'a [Fact]) -> Option<&'a Fact> {
        let (answer, predicate) = (self.draft.get(Field::Answer(n)), self.draft.get(Field::Holds(n)));
        contradicting_fact(&answer, &predicate, facts).filter(|_| !self.confirmed.contains(&self.claim(n)))
    }

    /// Adds a command to the run, before the wait that lets it play out.
    pub(super) fn add_command(&mut self, line: String) {
        let mut commands = self.draft.commands();
        let end = commands.iter().position(|(phase, _)| *phase == Phase::Task).unwrap_or(commands.len());
        let has_wait =
            commands[..end].last().is_some_and(|(phase, line)| *phase == Phase::Act && CommandKind::of(line).is_wait());
        let index = end - usize::from(has_wait);
        if !has_wait && !CommandKind::of(&line).is_wait() {
            commands.insert(index, (Phase::Act, "run 20s".into()));
        }
        if let Some((_, needed)) = LONG_EVENTS.iter().find(|(start, _)| line.starts_with(start)) {
            let wait = format!("run {needed}s");
            match CommandKind::of(&commands[index].1) {
                CommandKind::Run(span) if span >= SimDuration::from_secs((*needed).into()) => {}
                CommandKind::Run(_) => commands[index].1 = wait,
                _ => commands.insert(index, (Phase::Act, wait)),
            }
        }
        commands.insert(index, (Phase::Act, line));
        self.draft.set_commands(commands);
        self.selected_command = Some(index);
        self.has_new_command = true;
    }

    /// Adds a step that is anchored to a fact, with the fact as its first caption.
    pub(super) fn add_step(&mut self, predicate: &str, facts: &[Fact]) {
        let Some(fact) = facts.iter().find(|fact| fact.predicate == predicate) else { return };
        let n = self.draft.steps();
        self.draft.set(Field::StepTitle(n), &format!("Step {}", n + 1));
        self.draft.set(Field::StepAnchor(n), predicate);
        self.draft.set(Field::StepCaption(n), &format!("{}.", capitalize(&fact.words)));
        self.pending_focus = Some(Field::StepTitle(n));
    }
}
