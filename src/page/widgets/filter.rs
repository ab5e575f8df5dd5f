//! A field that filters a list, and what the list shows when nothing matches.

use super::dialog::compose::value;
use crate::browser::dom;
use crate::browser::icons::icon;
use yew::prelude::*;

pub(crate) struct FilterField<'a> {
    /// The accessible name, which must be unique on the page.
    pub(crate) label: &'static str,
    pub(crate) placeholder: &'static str,
    pub(crate) text: &'a str,
    pub(crate) change: Callback<String>,
}

impl FilterField<'_> {
    /// Renders the field, with `more` next to it.
    pub(crate) fn view(&self, more: Html) -> Html {
        let oninput = self.change.reform(|event: InputEvent| value(event.target()));
        html! {
            <div class="list-filter">
                <label>
                    { icon("search", 16) }
                    <input type="search" aria-label={self.label} placeholder={self.placeholder} value={self.text.to_owned()}
                        autocomplete="off" autocapitalize="off" spellcheck="false" {oninput} />
                </label>
                { more }
            </div>
        }
    }

    /// Says that none of the `things` match, and offers to clear the filter.
    pub(crate) fn no_match(&self, things: &str, advice: &str) -> Html {
        let selector = format!("input[aria-label='{}']", self.label);
        let onclick = self.change.reform(move |_| {
            // The button is about to disappear.
            dom::focus(&selector);
            String::new()
        });
        html! {
            <div class="no-match filtered">
                <p role="status"><b>{ format!("No {things} contain “{}”", self.text.trim()) }</b>{ " " }{ advice }</p>
                <button class="btn line" {onclick}>{ "Clear the filter" }</button>
            </div>
        }
    }
}
