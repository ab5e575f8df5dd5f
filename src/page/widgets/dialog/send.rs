//! The dialog that sends one record from a producer.

use crate::base::syntax::source::quoted;
use crate::widgets::dialog;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) producer: String,
    /// The number of partitions in the producer's topic.
    pub(crate) partitions: usize,
    /// Runs a command.
    pub(crate) run: Callback<String>,
    pub(crate) close: Callback<()>,
}

#[function_component(SendRecord)]
pub(crate) fn send_record(props: &Props) -> Html {
    let (key, value, partition) = (use_node_ref(), use_node_ref(), use_node_ref());
    let fields = [("key", key.clone()), ("value", value.clone()), ("partition", partition.clone())];
    let (producer, run, close) = (props.producer.clone(), props.run.clone(), props.close.clone());
    let onsubmit = move |event: SubmitEvent| {
        event.prevent_default();
        let argument = |(name, field): &(&str, NodeRef)| {
            let text = field.cast::<HtmlInputElement>()?.value();
            (!text.trim().is_empty()).then(|| format!(" {name}={}", quoted(text.trim())))
        };
        let arguments: String = fields.iter().filter_map(argument).collect();
        close.emit(());
        run.emit(format!("send {producer}{arguments}"));
    };
    let body = html! {
        <form
            class="send-record"
            id="send-record"
            autocomplete="off"
            autocapitalize="none"
            spellcheck="false"
            {onsubmit}
        >
            <label>{ "Key" }<input ref={key} class="mono first" placeholder="No key" /></label>
            <label>{ "Value" }<input ref={value} class="mono" required=true pattern=".*\\S.*" /></label>
            if props.partitions > 1 {
                <label>
                    { "Partition" }
                    <input
                        ref={partition}
                        class="mono"
                        type="number"
                        min="0"
                        max={(props.partitions - 1).to_string()}
                        placeholder="Automatic"
                    />
                </label>
            }
        </form>
    };
    let buttons = html! {
        <>
            <button class="btn line" onclick={props.close.reform(drop)}>{ "Cancel" }</button>
            <button class="btn primary" type="submit" form="send-record">{ "Send" }</button>
        </>
    };
    dialog::frame(&format!("Send a record from {}", props.producer), props.close.clone(), body, buttons)
}
