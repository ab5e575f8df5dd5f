//! Renders a lesson's text.

use crate::widgets::terms::marked_for;
use terrarium_course::{Outline, quoted_title, references};
use terrarium_model::caption::{CaptionSpan, names};
use terrarium_model::lesson::{ResolvedLesson, case_seed};
use yew::prelude::*;

/// A lesson's text, with names as code, and terms linked to their cards.
pub(crate) fn prose(text: &str, lesson: &ResolvedLesson) -> Html {
    let words = |text: &str| styled(text, &|text| marked_for(text, &lesson.terms));
    // An author's own lessons have their own numbers.
    if terrarium_course::lesson(&lesson.id).is_none() && case_seed(&lesson.id).is_none() {
        return words(text);
    }
    references(text).into_iter().map(|(text, other)| html! { <>{ words(text) }{ other.map(lesson_link) }</> }).collect()
}

/// A lesson's title, as a link that opens in another tab so that the reader keeps their place.
pub(crate) fn lesson_link(lesson: &Outline) -> Html {
    html! { <a class="reference" href={format!("?lesson={}", lesson.id)} target="_blank">{ plain_prose(&quoted_title(lesson)) }</a> }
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
        CaptionSpan::Name(name) => {
            html! { <code translate="no">{ for name.split_inclusive(' ').map(code_word) }</code> }
        }
        CaptionSpan::Plain(text) | CaptionSpan::New(text) if text.matches('*').count() % 2 == 1 => words(text),
        CaptionSpan::Plain(text) | CaptionSpan::New(text) => text.split('*').enumerate().map(part).collect(),
    };
    names(text).map(piece).collect()
}

/// Keeps a line from breaking at a hyphen in a flag or a name, unless the word could be wider than a phone.
fn code_word(word: &str) -> Html {
    let (name, space) = word.split_at(word.trim_end().len());
    html! { if name.contains('-') && name.len() <= 28 { <span class="unbroken">{ name }</span>{ space } } else { { word } } }
}
