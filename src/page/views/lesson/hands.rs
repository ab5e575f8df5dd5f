//! The shows of hands for a presented prediction: a first vote, and a second one after a discussion.

use super::{LearnerAction, LessonView, Msg};
use crate::browser::dom;
use crate::store::classes;
use gloo::timers::callback::Timeout;
use terrarium_course::HandCount;
use terrarium_model::lesson::{ResolvedLesson, letter};
use terrarium_model::presentation::parse_hands;
use terrarium_model::route::Route;
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Default)]
pub(super) struct Hands {
    /// The hands for each option, by vote and by position on screen.
    pub(super) votes: [[u32; 4]; 2],
    /// The vote that the presenter is entering. Afterward, it's shown as bars.
    pub(super) counting: Option<usize>,
    /// The ID of the class that keeps the counts.
    class: Option<u32>,
}

impl Hands {
    /// `votes` are this presentation's counts. A class's earlier counts stay off the slide, where they'd sway the vote.
    pub(super) fn new(route: &Route, votes: [[u32; 4]; 2]) -> Self {
        Self { votes, counting: None, class: classes::for_route(route).map(|class| class.id) }
    }

    pub(super) fn has_vote(&self, vote: usize) -> bool {
        self.votes[vote] != [0; 4]
    }

    pub(super) fn latest_vote(&self) -> usize {
        self.has_vote(1).into()
    }

    pub(super) fn toggle(&mut self, vote: usize) {
        self.counting = self.counting.is_none().then_some(vote);
        Timeout::new(0, || {
            select_field(".hands input");
        })
        .forget();
    }

    pub(super) fn set_count(&mut self, option: usize, hands: u32, lesson: &ResolvedLesson) {
        let Some(count) = self.counting.and_then(|vote| self.votes[vote].get_mut(option)) else { return };
        *count = hands;
        let Some(class) = self.class else { return };
        classes::update(class, &mut |class| {
            class.hands.retain(|count| count.item != lesson.id);
            class.hands.push(HandCount {
                item: lesson.id.clone(),
                options: lesson.shown_choices().map(|(_, choice)| choice.answer.clone()).collect(),
                right: lesson.shown_choices().position(|(_, choice)| choice.holds).unwrap_or_default(),
                votes: self.votes,
            });
        });
    }

    /// Renders a row for each vote. `shows_answer` marks the correct option.
    pub(super) fn view(&self, ctx: &Context<LessonView>, lesson: &ResolvedLesson, shows_answer: bool) -> Html {
        let row = |vote: usize| match self.counting == Some(vote) {
            true => self.fields(ctx, vote, lesson.choices.len()),
            false => self.bars(vote, lesson, shows_answer),
        };
        html! { <>{ row(0) }{ row(1) }</> }
    }

    fn bars(&self, vote: usize, lesson: &ResolvedLesson, shows_answer: bool) -> Html {
        let (counts, mut bars) = (self.votes[vote].map(u64::from), Vec::new());
        let total: u64 = counts.iter().sum();
        if total == 0 {
            return Html::default();
        }
        for ((n, choice), hands) in lesson.shown_choices().zip(counts) {
            let (class, mark) = if shows_answer && choice.holds { ("right", " ✓") } else { ("", "") };
            let percent = (200 * hands + total) / (2 * total);
            let round = if self.has_vote(1) { ["1st · ", "2nd · "][vote] } else { "" };
            let text = format!("{round}{}{mark}: {hands} ({percent}%)", letter(n));
            bars.push(html! { <div {class} style={format!("--part: {percent}%")}>{ text }</div> });
        }
        html! {
            <div class="hands" role="group" aria-label={["Show of hands", "Second show of hands"][vote]}>{ bars }</div>
        }
    }

    fn fields(&self, ctx: &Context<LessonView>, vote: usize, options: usize) -> Html {
        let field = |(n, hands): (usize, u32)| {
            let oninput = ctx.link().callback(move |event: InputEvent| {
                let typed = event.target_unchecked_into::<HtmlInputElement>().value();
                Msg::Learn(LearnerAction::Count(n, parse_hands(&typed).unwrap_or(hands)))
            });
            let value = if hands > 0 { hands.to_string() } else { String::new() };
            html! {
                <label>
                    { format!("Hands for {}", letter(n)) }
                    <input inputmode="numeric" maxlength="4" placeholder="0" {value} {oninput} />
                </label>
            }
        };
        // The page's shortcuts don't apply in a field.
        let onkeydown = ctx.link().batch_callback(move |event: KeyboardEvent| {
            let key = event.key();
            matches!(&*key, "Enter" | " " | "Escape" | "PageDown" | "PageUp" | "h" | "H")
                .then(|| event.prevent_default())?;
            // A space separates counts, so "10 12" never becomes 1012.
            let has_moved_on = matches!(&*key, "Enter" | " ") && select_field(".hands :focus-within + label input");
            (!has_moved_on && key != " ").then_some(Msg::Learn(LearnerAction::Hands(vote)))
        });
        let fields = self.votes[vote].into_iter().enumerate().take(options).map(field);
        html! { <div class="hands" role="group" aria-label="Count the hands" {onkeydown}>{ for fields }</div> }
    }
}

/// Selects a field's text, and returns whether the field exists.
fn select_field(selector: &str) -> bool {
    let Some(field) = dom::find(selector) else { return false };
    // A removed element doesn't need focus.
    let _ = field.focus();
    field.unchecked_ref::<HtmlInputElement>().select();
    true
}
