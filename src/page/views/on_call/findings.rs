//! A pasted log next to its explanation.

use super::paste::{Msg, PasteView};
use crate::widgets::links::verdict_badge;
use crate::widgets::text::plain_prose;
use terrarium_model::logs::{Explanation, Finding, QuotedLine};
use terrarium_model::route::View;
use yew::prelude::*;

/// `selected` is the finding whose lines are highlighted. With `None`, only the unrecognized lines show.
pub(super) fn view(explanation: &Explanation, selected: Option<usize>, ctx: &Context<PasteView>) -> Html {
    let mut cards = Vec::new();
    for (index, finding) in explanation.findings.iter().enumerate() {
        if index == 0 || explanation.findings[index - 1].section != finding.section {
            cards.push(html! { <h2>{ finding.section.heading() }</h2> });
        }
        cards.push(card(finding, index, selected == Some(index), ctx));
    }
    let line = |line: &QuotedLine| {
        let is_hit = selected.map_or(line.is_unrecognized_error, |index| line.findings.contains(&index));
        let class = if is_hit { Some("hit") } else { (!line.findings.is_empty()).then_some("known") };
        html! { <li {class} data-line={line.number.to_string()}>{ &line.text }</li> }
    };
    let lines = explanation.quoted.iter().filter(|line| selected.is_some() || line.findings.is_empty());
    let title = if selected.is_some() { "Your log" } else { "Unrecognized lines" };
    let sample = if explanation.quoted.len() < explanation.lines { " · a sample of each kind" } else { "" };
    let (label, other) =
        if selected.is_some() { ("Show unrecognized lines", None) } else { ("Show all lines", Some(0)) };
    html! {
        <div class="explained-log">
            <div class="diagnosis">
                <h1 tabindex="-1">{ plain_prose(&explanation.headline) }</h1>
                <p>
                    { explanation.coverage() }{ " " }
                    if explanation.unrecognized > 0 {
                        <button class="link" onclick={ctx.link().callback(move |_| Msg::Select(other))}>
                            { label }
                        </button>
                    }
                </p>
                { cards }
            </div>
            <div class="pasted">
                <b>{ title }{ sample }</b>
                <button class="btn line" onclick={ctx.link().callback(|_| Msg::Clear)}>{ "Clear the log" }</button>
                <ol tabindex="0" aria-label={title}>{ for lines.map(line) }</ol>
            </div>
        </div>
    }
}

fn card(finding: &Finding, index: usize, is_selected: bool, ctx: &Context<PasteView>) -> Html {
    let message = terrarium_errors::message(&finding.id).expect("the worker has the same catalog");
    let (route, class) = (View::Errors(finding.id.clone()).into(), if index == 0 { "btn big primary" } else { "" });
    html! {
        <section class={classes!("error-card", message.verdict.keyword())}>
            <button
                aria-pressed={is_selected.to_string()}
                title="Highlight these lines"
                onclick={ctx.link().callback(move |_| Msg::Select(Some(index)))}
            >
                <samp>{ message.title }</samp>{ verdict_badge(message.verdict) }<small>{ finding.occurrences() }</small>
            </button>
            {
                for [&finding.excerpt]
                    .into_iter()
                    .chain(&finding.last_excerpt)
                    .map(|line| html! { <samp translate="no">{ line }</samp> })
            }
            <p>{ plain_prose(&finding.summary) }</p>
            if let Some(advice) = &finding.look_in { <p><b>{ "Where to look: " }</b>{ plain_prose(advice) }</p> }
            { ctx.props().shell.link(route, class, "See the causes and the fix".into()) }
        </section>
    }
}
