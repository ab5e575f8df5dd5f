//! Paste a log. A worker explains it, and nothing stores it. The view stays mounted, so the result survives a visit
//! to a message's page.

use super::{findings, tabs};
use crate::browser::icons::icon;
use crate::browser::{clipboard, dom, files};
use crate::session::host::Host;
use crate::widgets::shell::ViewProps;
use terrarium_errors::{MAX_BYTES, TOO_LARGE};
use terrarium_model::link::Notification;
use terrarium_model::link::requests::ExplainLog;
use terrarium_model::logs::Explanation;
use terrarium_model::route::View;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

pub(crate) enum Msg {
    Explain(String),
    Type(String),
    Explained(Result<Explanation, String>),
    WorkerFailed(String),
    /// Highlight a finding's lines, or the unrecognized ones.
    Select(Option<usize>),
    Clear,
}

#[derive(Default)]
enum State {
    #[default]
    Empty,
    /// The worker that's reading the log.
    Reading {
        _worker: Host,
    },
    Explained(Explanation),
    Failed(String),
}

#[derive(Default)]
pub(crate) struct PasteView {
    state: State,
    text: String,
    selected: Option<usize>,
    /// Whether the selection, rather than the state, is what just changed.
    is_selecting: bool,
}

impl Component for PasteView {
    type Message = Msg;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().shell.inboxes.log.connect(ctx.link().callback(Msg::Explain));
        Self::default()
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &ViewProps) -> bool {
        ctx.props().is_shown != old.is_shown
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let failed = |reason: &str| State::Failed(format!("Cannot explain this: {reason}."));
        self.is_selecting = matches!(msg, Msg::Select(_));
        match msg {
            Msg::Explain(log) if log.len() > MAX_BYTES => self.state = failed(TOO_LARGE),
            Msg::Explain(log) => {
                let link = ctx.link().clone();
                self.selected = Some(0);
                let notify = move |notification| {
                    if let Notification::Failed { message } = notification {
                        link.send_message(Msg::WorkerFailed(message));
                    }
                };
                self.state = match Host::start(notify, false) {
                    Ok(host) => {
                        let reply = ctx.link().callback(Msg::Explained);
                        host.request(ExplainLog { log }, move |result| reply.emit(result));
                        State::Reading { _worker: host }
                    }
                    Err(_) => failed("the browser can’t start a worker"),
                };
            }
            Msg::Explained(result) => self.state = result.map_or_else(|reason| failed(&reason), State::Explained),
            Msg::WorkerFailed(message) => self.state = State::Failed(message),
            Msg::Type(text) => self.text = text,
            Msg::Select(selected) => self.selected = selected,
            Msg::Clear => *self = Self::default(),
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let ViewProps { shell, is_shown, .. } = ctx.props();
        let content = match &self.state {
            _ if !is_shown => return Html::default(),
            State::Explained(explanation) => findings::view(explanation, self.selected, ctx),
            _ => self.paste_box(ctx),
        };
        html! {
            <div class="course errors"><main>
                { tabs(shell, &View::Explain) }{ content }
                <p class="privacy">{ icon("lock", 16) }{ "Your log stays in this tab. It isn’t uploaded or saved." }</p>
            </main></div>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        dom::scroll_to_center(".pasted .hit", ".pasted ol");
        dom::focus(if self.is_selecting { ".pasted ol" } else { ".paste-box textarea, .diagnosis h1" });
    }
}

impl PasteView {
    fn paste_box(&self, ctx: &Context<Self>) -> Html {
        let (link, shell) = (ctx.link(), ctx.props().shell.clone());
        // A text area would take seconds to lay out a large log.
        let onpaste = link.batch_callback(|event: Event| {
            event.prevent_default();
            clipboard::pasted_text(&event).map(Msg::Explain)
        });
        let example = shell.callback(|shell| {
            let shell = shell.clone();
            files::fetch_static_file("errors/pages/example.txt", move |text| match text {
                Ok(text) => shell.explain_log(text),
                Err(message) => shell.show_error(message),
            });
        });
        let onchange = move |event: Event| {
            if let Some(file) = files::take_chosen_file(&event) {
                shell.read_log(file.into(), |shell, _, log| shell.explain_log(log));
            }
        };
        let text = self.text.clone();
        let prompt = match self.state {
            State::Reading { .. } => "Reading your log…",
            _ => "Paste your log here, or drop a file",
        };
        html! {
            <>
                <h1>{ "Find out what your log means" }</h1>
                <p class="lead">
                    { "It can come from a broker, the Java client, librdkafka, KafkaJS, Sarama, or a Python client." }
                </p>
                if let State::Failed(message) = &self.state { <p role="alert">{ message }</p> }
                <div class="paste-box">
                    <textarea
                        aria-label="Your log"
                        spellcheck="false"
                        autocomplete="off"
                        value={self.text.clone()}
                        {onpaste}
                        oninput={link.callback(|event: InputEvent| {
                            Msg::Type(event.target_unchecked_into::<HtmlTextAreaElement>().value())
                        })}
                    />
                    if self.text.is_empty() {
                        <div>
                            { icon("copy", 40) }<p role="status">{ prompt }</p>
                            <label class="btn big primary">
                                { "Choose a file" }
                                <input class="vh" type="file" {onchange} />
                            </label>
                            <button class="link" onclick={example}>{ "Try an example" }</button>
                        </div>
                    } else {
                        <button class="btn big primary" onclick={link.callback(move |_| Msg::Explain(text.clone()))}>
                            { "Explain this log" }
                        </button>
                    }
                </div>
            </>
        }
    }
}
