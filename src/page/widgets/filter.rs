//! A field that filters a list, and what the list shows when nothing matches.

use super::dialog::add_form::input_value;
use crate::browser::dom;
use crate::browser::icons::icon;
use yew::prelude::*;

pub(crate) struct FilterField<'a> {
    /// The accessible name, which must be unique on the page.
    pub(crate) label: &'static str,
    pub(crate) placeholder: &'static str,
    pub(crate) text: &'a str,
    pub(crate) on_change: Callback<String>,
}

impl FilterField<'_> {
    /// Renders the field, with `extra` next to it.
    pub(crate) fn view(&self, extra: Html) -> Html {
        let oninput = self.on_change.reform(|event: InputEvent| input_value(event.target()));
        html! {
            <div class="list-filter">
                <label>
                    { icon("search", 16) }
                    <input
                        type="search"
                        aria-label={self.label}
                        placeholder={self.placeholder}
                        value={self.text.to_owned()}
                        autocomplete="off"
                        autocapitalize="off"
                        spellcheck="false"
                        {oninput}
                    />
                </label>
                { extra }
            </div>
        }
    }

    /// Says that no items match, and offers to clear the filter.
    pub(crate) fn no_match(&self, plural_noun: &str, advice: &str) -> Html {
        let selector = format!("input[aria-label='{}']", self.label);
        let onclick = self.on_change.reform(move |_| {
            // The button is about to disappear.
            dom::focus(&selector);
            String::new()
        });
        html! {
            <div class="no-match filtered">
                <p role="status">
                    <b>{ format!("No {plural_noun} contain “{}”", self.text.trim()) }</b>{ " " }
                    { advice }
                </p>
                <button class="btn line" {onclick}>{ "Clear the filter" }</button>
            </div>
        }
    }
}
