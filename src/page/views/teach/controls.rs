//! The Teach page's buttons, fields, and containers.

use super::{Field, Msg, Teach};
use crate::widgets::dialog::add_form::input_value;
use web_sys::HtmlInputElement;
use yew::prelude::*;

pub(super) const BUTTON: &str = "btn line";

impl Teach {
    pub(super) fn click(&self, msg: Msg) -> Callback<MouseEvent> {
        self.send.reform(move |_| msg.clone())
    }

    pub(super) fn button(&self, class: &'static str, label: &str, msg: Msg) -> Html {
        button(class, label, Some(self.click(msg)))
    }

    /// Renders a button that needs something in the playlist.
    pub(super) fn playlist_button(&self, class: &'static str, label: &str, onclick: Callback<MouseEvent>) -> Html {
        button(class, label, self.has_playlist().then_some(onclick))
    }

    pub(super) fn has_playlist(&self) -> bool {
        self.class.items.iter().any(|item| self.class.slide(item).is_none())
    }

    pub(super) fn copy_button(&self, label: &str, text: &str) -> Html {
        let label = if self.copied == text && !text.is_empty() { "Copied" } else { label };
        self.playlist_button(BUTTON, label, self.click(Msg::Copy(text.into())))
    }

    pub(super) fn option(&self, option: &'static str, label: &str) -> Html {
        checkbox(option, label, self.class.is_enabled(option), self.click(Msg::Option(option)))
    }

    pub(super) fn field(&self, field: Field, label: &'static str, placeholder: &'static str, value: &str) -> Html {
        let is_long = matches!(field, Field::Codes | Field::Slide(_) | Field::Notes(_));
        let (maxlength, value) = ((field == Field::Title).then_some("80"), value.to_owned());
        // A text area has the same `value` property.
        let oninput = self.send.reform(move |event: InputEvent| {
            Msg::Type(field.clone(), event.target_unchecked_into::<HtmlInputElement>().value())
        });
        match is_long {
            true => html! { <textarea rows="3" aria-label={label} {placeholder} {value} {oninput} /> },
            false => html! { <input aria-label={label} {placeholder} {maxlength} {value} {oninput} /> },
        }
    }

    /// Renders a link, and the button that copies it.
    pub(super) fn link_field(&self, label: &'static str, action: &str, link: &str) -> Html {
        let onclick = |event: MouseEvent| event.target_unchecked_into::<HtmlInputElement>().select();
        let oncopy = self.send.reform(|event: Event| Msg::CopiedFromField(input_value(event.target())));
        let field = html! {
            <input
                readonly=true
                aria-label={label}
                placeholder="Your link appears here"
                value={link.to_owned()}
                {onclick}
                {oncopy}
            />
        };
        group("t-field", &[field, self.copy_button(action, link)])
    }

    pub(super) fn file_button(&self, label: &'static str) -> Html {
        let send = self.send.clone();
        let onchange = move |event: Event| {
            let input: HtmlInputElement = event.target_unchecked_into();
            super::importing::read_files(input.files(), &send);
            input.set_value("");
        };
        html! { <label class="btn line file">{ label }<input type="file" multiple=true {onchange} /></label> }
    }
}

/// Renders a button, which is disabled without a callback.
pub(super) fn button(class: &'static str, label: &str, onclick: Option<Callback<MouseEvent>>) -> Html {
    html! { <button type="button" {class} disabled={onclick.is_none()} {onclick}>{ label }</button> }
}

pub(super) fn checkbox(value: &str, label: &str, checked: bool, onclick: Callback<MouseEvent>) -> Html {
    html! { <label><input type="checkbox" value={value.to_owned()} {checked} {onclick} />{ label }</label> }
}

/// Renders a link that opens in a new tab.
pub(super) fn tab_link(label: &str, href: &str) -> Html {
    html! { <a class="link" href={href.to_owned()} target="_blank">{ label }</a> }
}

pub(super) fn card(id: &'static str, title: &str, detail: &str, content: &[Html]) -> Html {
    html! {
        <section class="t-card" {id} tabindex="-1">
            <h2>{ title }<small>{ detail }</small></h2>
            { content.to_vec() }
        </section>
    }
}

pub(super) fn group(class: &'static str, content: &[Html]) -> Html {
    html! { <div {class}>{ content.to_vec() }</div> }
}

pub(super) fn paragraph(class: &'static str, text: &str) -> Html {
    html! { <p {class}>{ text }</p> }
}

pub(super) fn note(text: &str) -> Html {
    paragraph("t-note", text)
}

pub(super) fn warning(text: &str, action: Html) -> Html {
    group("t-warning", &[paragraph("", text), action])
}
