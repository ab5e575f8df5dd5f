//! Shows a decoded message as a tree of fields and a hex dump. Pointing at either one, or using the arrow keys,
//! highlights the matching part of the other.

use crate::base::EventId;
use std::rc::Rc;
use terrarium_model::inspector::{Dissection, Row};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

const BYTES_PER_LINE: usize = 8;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) dissection: Rc<Dissection>,
    /// Called with the matching request or response.
    pub(crate) inspect: Callback<EventId>,
}

#[function_component(Bytes)]
pub(crate) fn bytes(props: &Props) -> Html {
    let highlighted = use_state(|| None::<usize>);
    let dissection = props.dissection.clone();
    let highlight = {
        let (highlighted, dissection) = (highlighted.clone(), dissection.clone());
        move |target: Option<web_sys::EventTarget>| {
            let element = target.and_then(|t| t.dyn_into::<Element>().ok());
            let Some(element) = element else { return };
            let number = |name: &str| element.get_attribute(name).and_then(|n| n.parse::<usize>().ok());
            if let Some(row) = number("data-row") {
                highlighted.set(Some(row));
            } else if let Some(byte) = number("data-byte") {
                highlighted.set(dissection.row_at(byte as u32));
            }
        }
    };
    let onmouseover = Callback::from(move |event: MouseEvent| highlight(event.target()));
    let onkeydown = {
        let (highlighted, count) = (highlighted.clone(), dissection.rows.len());
        Callback::from(move |event: KeyboardEvent| {
            let to = match (event.key().as_str(), *highlighted) {
                ("ArrowDown", None) | ("Home", _) => 0,
                ("ArrowDown", Some(n)) => (n + 1).min(count.saturating_sub(1)),
                ("ArrowUp", Some(n)) => n.saturating_sub(1),
                ("End", _) => count.saturating_sub(1),
                _ => return,
            };
            event.prevent_default();
            event.stop_propagation();
            highlighted.set(Some(to));
        })
    };
    let range = highlighted.and_then(|n| dissection.rows.get(n)).map(|row| row.from as usize..row.to as usize);
    let active = highlighted.map(|n| format!("field-{n}"));
    html! {
        <section class="sec frame-of">
            <h3>{ "Fields and bytes" }</h3>
            if let Some(other) = dissection.other { { self::counterpart_button(props, other) } }
            <div
                class="tree"
                role="listbox"
                tabindex="0"
                aria-label="Fields"
                aria-activedescendant={active}
                onmouseover={onmouseover.clone()}
                onkeydown={onkeydown}
            >
                { for dissection.rows.iter().enumerate().map(|(n, field)| row(n, field, *highlighted == Some(n))) }
            </div>
            if let Some(trouble) = &dissection.trouble { <p class="bad">{ trouble }</p> }
            <div class="hex" onmouseover={onmouseover} tabindex="0" role="group" aria-label="Bytes">
                {
                    for dissection
                        .bytes
                        .chunks(BYTES_PER_LINE)
                        .enumerate()
                        .map(|(n, line)| self::hex_line(n, line, range.as_ref()))
                }
            </div>
            if dissection.bytes.len() < dissection.size as usize {
                <p class="q">
                    { format!("Showing the first {} of {} bytes.", dissection.bytes.len(), dissection.size) }
                </p>
            }
        </section>
    }
}

fn counterpart_button(props: &Props, id: EventId) -> Html {
    let onclick = props.inspect.reform(move |_: MouseEvent| id);
    html! { <button class="btn line" onclick={onclick}>{ "Show the matching request or response" }</button> }
}

fn row(n: usize, row: &Row, highlighted: bool) -> Html {
    let style = format!("padding-left: {}px", 6 + usize::from(row.depth) * 10);
    let class = if row.value.is_empty() { "branch" } else { "" };
    html! {
        <div
            key={n}
            id={format!("field-{n}")}
            class={class}
            role="option"
            aria-selected={highlighted.to_string()}
            data-row={n.to_string()}
            {style}
        >
            <span data-row={n.to_string()}>{ &row.name }</span><code data-row={n.to_string()}>{ &row.value }</code>
        </div>
    }
}

fn hex_line(n: usize, line: &[u8], highlighted: Option<&std::ops::Range<usize>>) -> Html {
    let start = n * BYTES_PER_LINE;
    let class = |byte: usize| highlighted.filter(|range| range.contains(&byte)).map(|_| "on");
    let hex = line.iter().enumerate().map(|(i, byte)| {
        html! {
            <span class={classes!(class(start + i))} data-byte={(start + i).to_string()}>
                { format!("{byte:02x}") }
            </span>
        }
    });
    let text = line.iter().enumerate().map(|(i, byte)| {
        let shown = if (0x20..0x7f).contains(byte) { char::from(*byte) } else { '·' };
        html! { <span class={classes!(class(start + i))} data-byte={(start + i).to_string()}>{ shown }</span> }
    });
    html! { <div key={n}><i>{ format!("{start:04x}") }</i><b>{ for hex }</b><em>{ for text }</em></div> }
}
