//! The Records tab: browses the leader's log, and sends a record through a producer.

use crate::base::TopicPartition;
use crate::widgets::dialog::add_form::input_value;
use crate::widgets::terms::link_terms;
use std::rc::Rc;
use std::sync::Arc;
use terrarium_model::inspector::{BrowsedRecord, Format, From, Query, Records, SegmentView, format_bytes, send_line};
use terrarium_model::text::quoted;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The partitions to choose from.
    pub(crate) partitions: Vec<TopicPartition>,
    /// The partition that is selected on the stage.
    pub(crate) selected: Option<TopicPartition>,
    /// The producers that can send a record.
    pub(crate) producers: Vec<Arc<str>>,
    /// An unused name for a producer that sends only what the user types.
    pub(crate) new_producer_name: String,
    /// The requested records, once they have arrived.
    pub(crate) records: Option<Rc<Records>>,
    /// Requests records.
    pub(crate) browse: Callback<Query>,
    /// Runs a command.
    pub(crate) send: Callback<String>,
    /// Inspects a record.
    pub(crate) inspect: Callback<(TopicPartition, i64)>,
}

const FORMATS: [(Format, &str); 3] = [(Format::Text, "Text"), (Format::Json, "JSON"), (Format::Hex, "Hex")];

/// Renders the Records tab, which browses the leader's log.
#[function_component(Browser)]
pub(crate) fn browser(props: &Props) -> Html {
    let chosen = use_state(|| None::<TopicPartition>);
    let from = use_state(|| ("latest".to_owned(), String::new()));
    let filter = use_state(String::new);
    let format = use_state(Format::default);
    let tp = (*chosen).clone().filter(|tp| props.partitions.contains(tp)).or_else(|| props.selected.clone());
    let query = tp.clone().map(|tp| Query { tp, from: parse_start(&from), filter: (*filter).clone() });
    {
        let browse = props.browse.clone();
        use_effect_with(query, move |query| {
            if let Some(query) = query.clone() {
                browse.emit(query);
            }
        });
    }
    let Some(tp) = tp else { return html! { <p class="empty">{ "No topics yet." }</p> } };
    let choose = {
        let partitions = props.partitions.clone();
        Callback::from(move |event: Event| {
            let name = input_value(event.target());
            chosen.set(partitions.iter().find(|tp| tp.to_string() == name).cloned());
        })
    };
    let seek = {
        let from = from.clone();
        Callback::from(move |event: Event| from.set((input_value(event.target()), from.1.clone())))
    };
    let set_start = {
        let from = from.clone();
        Callback::from(move |event: InputEvent| from.set((from.0.clone(), input_value(event.target()))))
    };
    let set_filter = {
        let filter = filter.clone();
        Callback::from(move |event: InputEvent| filter.set(input_value(event.target())))
    };
    let option = |other: &TopicPartition| {
        let name = other.to_string();
        html! { <option value={name.clone()} selected={*other == tp}>{ name }</option> }
    };
    let format_buttons = FORMATS.map(|(kind, label)| {
        let (set, pressed) = (format.clone(), (*format == kind).to_string());
        html! { <button aria-pressed={pressed} onclick={Callback::from(move |_| set.set(kind))}>{ label }</button> }
    });
    html! {
        <div class="browser">
            <div class="bar">
                <label>
                    { "Partition" }
                    <select onchange={choose}>{ for props.partitions.iter().map(option) }</select>
                </label>
                <label>
                    { "From" }
                    <select onchange={seek}>
                        <option value="latest" selected={from.0 == "latest"}>{ "latest" }</option>
                        <option value="offset" selected={from.0 == "offset"}>{ "offset" }</option>
                        <option value="time" selected={from.0 == "time"}>{ "timestamp (ms)" }</option>
                    </select>
                </label>
                if from.0 != "latest" {
                    <input
                        type="number"
                        class="mono"
                        aria-label="Starting point"
                        value={from.1.clone()}
                        oninput={set_start}
                    />
                }
                <label>
                    { "Contains" }
                    <input
                        type="search"
                        aria-label="Contains text in the key, value, or headers"
                        value={(*filter).clone()}
                        oninput={set_filter}
                    />
                </label>
                <div class="seg" role="group" aria-label="Format">{ for format_buttons }</div>
            </div>
            <SendForm
                tp={tp.clone()}
                producers={props.producers.clone()}
                new_producer_name={props.new_producer_name.clone()}
                send={props.send.clone()}
            />
            { props.records.as_ref().map(|records| table(records, *format, &tp, &props.inspect)) }
        </div>
    }
}

fn parse_start(from: &(String, String)) -> From {
    let number = from.1.trim().parse().unwrap_or(0);
    match from.0.as_str() {
        "offset" => From::Offset(number),
        "time" => From::Timestamp(number),
        _ => From::Latest,
    }
}

fn table(records: &Records, format: Format, tp: &TopicPartition, on_inspect: &Callback<(TopicPartition, i64)>) -> Html {
    let Some(leader) = records.leader else {
        return html! { <p class="empty">{ "This partition has no leader right now, so its log can’t be read." }</p> };
    };
    let summary = format!(
        "Log on broker {leader}, the leader: offsets {} to {}, high watermark {}. {} shown{}.",
        records.start,
        records.leo,
        records.hw,
        records.rows.len(),
        if records.more { ", more available" } else { "" }
    );
    let row = |record: &BrowsedRecord| {
        let is_uncommitted = record.offset >= records.hw;
        let record_id = (tp.clone(), record.offset);
        let inspect = on_inspect.reform(move |_: MouseEvent| record_id.clone());
        let text = |bytes: &Option<Vec<u8>>| format_bytes(bytes.as_deref(), format);
        let cell = |bytes: &Option<Vec<u8>>, decoded: &Option<(i32, String)>| match decoded {
            Some((id, json)) if format != Format::Hex => {
                html! {
                    <td>
                        <pre>
                            { format_bytes(Some(json.as_bytes()), format) }{ " " }
                            <span class="avro">{ format!("Avro, ID {id}") }</span>
                        </pre>
                    </td>
                }
            }
            _ => html! { <td><pre>{ text(bytes) }</pre></td> },
        };
        let headers: Vec<String> = record.headers.iter().map(|(name, v)| format!("{name}={}", text(v))).collect();
        html! {
            <tr key={record.offset} class={is_uncommitted.then_some("open")}>
                <th scope="row" class="mono">
                    <button class="link" onclick={inspect} title="Inspect this record">{ record.offset }</button>
                </th>
                <td class="r">{ record.timestamp_ms }</td>
                { cell(&record.key, &record.decoded[0]) }{ cell(&record.value, &record.decoded[1]) }
                <td><pre>{ headers.join(" ") }</pre></td>
                <td class="r">{ format!("e{}", record.epoch) }</td>
                <td class="r">
                    { if record.producer_id < 0 { "–".to_owned() } else { record.producer_id.to_string() } }
                </td>
                <td>{ if is_uncommitted { "not committed" } else { "" } }</td>
            </tr>
        }
    };
    html! {
        <>
            { segment_list(records) }
            <p class="q">{ link_terms(&summary) }</p>
            <table class="grid">
                <thead>
                    <tr>
                        <th scope="col">{ link_terms("Offset") }</th>
                        <th scope="col" class="r">{ link_terms("Timestamp") }</th>
                        <th scope="col">{ link_terms("Key") }</th>
                        <th scope="col">{ "Value" }</th>
                        <th scope="col">{ link_terms("Headers") }</th>
                        <th scope="col" class="r">{ crate::widgets::terms::term_link("Leader epoch", "Epoch") }</th>
                        <th scope="col" class="r">{ link_terms("Producer ID") }</th>
                        <th scope="col">{ "State" }</th>
                    </tr>
                </thead>
                <tbody>{ for records.rows.iter().rev().map(row) }</tbody>
            </table>
        </>
    }
}

/// Renders the log's segment files, oldest first.
fn segment_list(records: &Records) -> Html {
    let middle = records.segments.len() / 2;
    let item = |(n, segment): (usize, &SegmentView)| {
        let offsets = if segment.end > segment.base {
            format!("{} to {}", segment.base, segment.end - 1)
        } else {
            format!("from {}", segment.base)
        };
        let class = classes!(segment.goes.is_some().then_some("goes"), segment.is_active.then_some("active"));
        html! {
            <>
                if n == middle && records.left_out > 0 {
                    <li class="more">{ format!("{} more", records.left_out) }</li>
                }
                <li {class} title={segment.deletion_explanation()}>
                    <b class="mono">{ offsets }</b>
                    <span>{ segment.content() }</span>
                    <i>{ segment.retention_status() }</i>
                </li>
            </>
        }
    };
    html! {
        <div class="files">
            <h3>{ link_terms("Segments") }</h3>
            <ol>{ for records.segments.iter().enumerate().map(item) }</ol>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct SendFormProps {
    tp: TopicPartition,
    producers: Vec<Arc<str>>,
    new_producer_name: String,
    send: Callback<String>,
}

/// The form that sends a record through a producer.
#[function_component(SendForm)]
fn send_form(props: &SendFormProps) -> Html {
    let [producer, key, body] = [use_node_ref(), use_node_ref(), use_node_ref()];
    if props.producers.is_empty() {
        let line = format!("producer {} --topic {}", props.new_producer_name, quoted(&props.tp.topic));
        let add = props.send.reform(move |_: MouseEvent| line.clone());
        return html! {
            <p class="bar">
                { "You need a producer to send a record." }
                <button class="btn line" onclick={add}>{ "Add one" }</button>
            </p>
        };
    }
    let submit = {
        let (tp, send) = (props.tp.clone(), props.send.clone());
        let (producer, key, body) = (producer.clone(), key.clone(), body.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let text = |node: &NodeRef| node.cast::<HtmlInputElement>().map(|i| i.value()).unwrap_or_default();
            let producer_name = producer.cast::<HtmlSelectElement>().map(|s| s.value()).unwrap_or_default();
            send.emit(send_line(&producer_name, &tp, &text(&key), &text(&body)));
        })
    };
    html! {
        <form class="bar" onsubmit={submit} aria-label="Send a record">
            <label>
                { "Send with" }
                <select ref={producer}>
                    {
                        for props
                            .producers
                            .iter()
                            .map(|name| html! { <option value={name.to_string()}>{ name.to_string() }</option> })
                    }
                </select>
            </label>
            <label>{ "key" }<input ref={key} class="mono" autocomplete="off" /></label>
            <label class="wide">{ "value" }<input ref={body} class="mono" autocomplete="off" /></label>
            <button class="btn line" type="submit">{ format!("Send to {}", props.tp) }</button>
        </form>
    }
}
