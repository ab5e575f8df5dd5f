//! Renders a lesson's text, and links to moments.

use crate::base::SimTime;
use crate::base::format::format_seconds;
use crate::base::format::markup::{self, Span};
use crate::widgets::terms::link_lesson_terms;
use terrarium_course::{Outline, quoted_title, split_at_references};
use terrarium_model::lesson::{ResolvedLesson, case_seed};
use yew::prelude::*;

/// A lesson's text, with names as code, and terms linked to their cards.
pub(crate) fn prose(text: &str, lesson: &ResolvedLesson) -> Html {
    let render = |text: &str| styled(text, &|text| link_lesson_terms(text, &lesson.terms));
    // An author's own lessons have their own numbers.
    if terrarium_course::lesson(&lesson.id).is_none() && case_seed(&lesson.id).is_none() {
        return render(text);
    }
    split_at_references(text)
        .into_iter()
        .map(|(text, other)| html! { <>{ render(text) }{ other.map(lesson_link) }</> })
        .collect()
}

/// A lesson's title, as a link that opens in another tab so that the reader keeps their place.
pub(crate) fn lesson_link(lesson: &Outline) -> Html {
    html! {
        <a class="reference" href={format!("?lesson={}", lesson.id)} target="_blank">
            { plain_prose(&quoted_title(lesson)) }
        </a>
    }
}

/// The same without links, for a button or a heading.
pub(crate) fn plain_prose(text: &str) -> Html {
    styled(text, &|text| html! { { text } })
}

/// Shows `` `names` `` as code and `*new terms*` in italics. `render_text` renders everything but the names.
fn styled(text: &str, render_text: &dyn Fn(&str) -> Html) -> Html {
    let piece = |span: Span<'_>| match span {
        Span::Plain(text) => render_text(text),
        Span::Name(name) => html! { <code translate="no">{ for name.split_inclusive(' ').map(code_word) }</code> },
        Span::New(term) => html! { <em>{ render_text(term) }</em> },
    };
    markup::prose(text).into_iter().map(piece).collect()
}

/// Keeps a line from breaking at a hyphen in a flag or a name, unless the word could be wider than a phone.
fn code_word(word: &str) -> Html {
    let (name, space) = word.split_at(word.trim_end().len());
    html! {
        if name.contains('-') && name.len() <= 28 { <span class="unbroken">{ name }</span>{ space } } else { { word } }
    }
}

/// A button that shows a moment in seconds, and goes to it.
pub(crate) fn moment_button(at: SimTime, decimals: usize, onclick: Callback<MouseEvent>) -> Html {
    html! { <button class="link mono" {onclick} title="Go to this moment">{ format_seconds(at.0, decimals) }</button> }
}
