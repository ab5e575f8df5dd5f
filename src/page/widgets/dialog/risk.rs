//! The first section of the import dialog: what would break if a broker or a rack stopped now.

use crate::base::reports::{Outage, RiskRow, RiskSummary};
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// `problem` is about the racks, or about the row that was opened last.
pub(super) fn section(
    summary: &RiskSummary,
    racks: &str,
    problem: Option<&str>,
    set_racks: &Callback<String>,
    open: &Callback<Outage>,
) -> Html {
    let oninput = set_racks.reform(|event: InputEvent| event.target_unchecked_into::<HtmlInputElement>().value());
    html! {
        <section class="risk">
            <h3>{ "What breaks if a broker or a rack stops now?" }</h3>
            <p><b>{ &summary.headline }</b></p>
            <label>
                { "Racks or zones" }
                <input
                    value={racks.to_owned()}
                    {oninput}
                    placeholder="For example: a=1,4 b=2,5 c=3,6"
                    spellcheck="false"
                    autocapitalize="off"
                />
            </label>
            <p class="bad" aria-live="polite">{ problem }</p>
            <div>{ for summary.rows.iter().map(|it| row(it, open)) }</div>
            { for summary.notes.iter().map(|note| html! { <p class="q">{ note.replace('`', "\"") }</p> }) }
        </section>
    }
}

fn row(row: &RiskRow, open: &Callback<Outage>) -> Html {
    let (name, outage) = (row.outage.to_string(), row.outage.clone());
    html! {
        <details key={name.clone()} class={row.is_safe.map(|is_safe| if is_safe { "safe" } else { "unsafe" })}>
            <summary><b>{ name }</b>{ " " }{ &row.verdict }</summary>
            { for row.details.iter().map(|(heading, list)| html! { <p><b>{ heading }{ ": " }</b>{ list }</p> }) }
            <button class="btn line" onclick={open.reform(move |_| outage.clone())}>{ "Open on the stage" }</button>
        </details>
    }
}
