//! The "What if…?" dialog: suggested questions, and a form for a setting, fault, or command at any moment.

use super::add_form::input_value;
use crate::base::SimTime;
use crate::base::format::{format_log_time, format_seconds};
use crate::session::Session;
use crate::widgets::dialog;
use crate::widgets::text::plain_prose;
use std::rc::Rc;
use terrarium_model::activity::suggested_what_ifs;
use terrarium_model::compare::{WhatIf, WhatIfChoices};
use terrarium_model::forms::Owner;
use terrarium_model::link::Question;
use yew::prelude::*;

#[derive(Properties)]
pub(crate) struct Props {
    pub(crate) session: Rc<Session>,
    pub(crate) close: Callback<()>,
    /// Compares ZooKeeper mode with KRaft.
    pub(crate) compare_modes: Callback<MouseEvent>,
}

impl PartialEq for Props {
    /// The session may have new answers whenever the page is refreshed.
    fn eq(&self, _: &Self) -> bool {
        false
    }
}

/// The kind of change.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Kind {
    #[default]
    Setting,
    Fault,
    Command,
}

/// An edit to the form.
pub(crate) enum Edit {
    Kind(Kind),
    Owner(String),
    Name(String),
    Value(String),
    Fault(String),
    Command(String),
    Seconds(String),
    Submit,
    /// Runs a ready question.
    RunQuestion(String, WhatIf),
}

#[derive(Default)]
pub(crate) struct Form {
    choices: WhatIfChoices,
    kind: Kind,
    owner_index: usize,
    name: String,
    value: String,
    fault: String,
    command: String,
    seconds: String,
    /// Whether the form has been submitted since its last edit.
    is_submitted: bool,
    /// The ready question that was clicked since the last edit.
    clicked_question: Option<String>,
}

impl Component for Form {
    type Message = Edit;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let choices = ctx.props().session.with_player(WhatIfChoices::of).unwrap_or_default();
        let fault = choices.faults.first().map(|(_, line)| line.clone()).unwrap_or_default();
        let seconds = choices.moments.first().map(|(_, at)| format_log_time(at.0)).unwrap_or_default();
        ctx.link().send_message(Edit::Owner("0".into()));
        Self { choices, fault, seconds, ..Self::default() }
    }

    fn update(&mut self, ctx: &Context<Self>, edit: Edit) -> bool {
        let session = &ctx.props().session;
        self.is_submitted = matches!(edit, Edit::Submit);
        self.clicked_question = None;
        let needs_old_value = matches!(edit, Edit::Owner(_) | Edit::Name(_) | Edit::Seconds(_));
        let was_for_client = self.is_for_client();
        match edit {
            Edit::Kind(kind) => self.kind = kind,
            Edit::Owner(index) => {
                self.owner_index = index.parse().unwrap_or(0);
                self.name = self.choices.owners.get(self.owner_index).map_or("", |(.., first)| first).to_owned();
                self.value.clear();
                session.send_query(Question::Catalogue(self.owner()));
            }
            Edit::Name(name) => (self.name, self.value) = (name, String::new()),
            Edit::Value(value) => self.value = value,
            Edit::Fault(line) => self.fault = line,
            Edit::Command(line) => self.command = line,
            Edit::Seconds(seconds) => self.seconds = seconds,
            Edit::RunQuestion(question, what_if) => {
                self.clicked_question = Some(question);
                session.start_what_if(what_if);
            }
            Edit::Submit => {
                if let Some(what_if) = self.to_what_if() {
                    session.start_what_if(what_if);
                }
            }
        }
        if self.is_for_client() != was_for_client {
            self.seconds = self.moments().first().map(|(_, at)| at.clone()).unwrap_or_default();
        }
        if let Some(at) = self.time().filter(|_| needs_old_value) {
            // No client exists at time zero.
            let at = if at == SimTime::ZERO { self.choices.end } else { at };
            session.send_query(Question::At(at, Box::new(Question::Setting(self.owner(), self.name.clone()))));
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { session, close, compare_modes } = ctx.props();
        let other =
            if session.with_player(|p| p.scene().ensemble.is_some()) == Some(true) { "KRaft" } else { "ZooKeeper" };
        let kind = |(kind, label): (Kind, &'static str)| {
            let onclick = ctx.link().callback(move |_| Edit::Kind(kind));
            html! { <button type="button" aria-pressed={(kind == self.kind).to_string()} {onclick}>{ label }</button> }
        };
        let kinds = [(Kind::Setting, "A setting"), (Kind::Fault, "A fault"), (Kind::Command, "A command")];
        let change = match self.kind {
            Kind::Setting => self.setting_fields(ctx),
            Kind::Fault => select(ctx, "Fault", self.choices.faults.clone(), &self.fault, Edit::Fault),
            Kind::Command => input(ctx, "Command", &self.command, "cut broker 1 broker 2", Edit::Command),
        };
        let onsubmit = ctx.link().callback(|event: SubmitEvent| {
            event.prevent_default();
            Edit::Submit
        });
        let (what_if, is_running) = (self.to_what_if(), session.is_computing_what_if());
        let error = match self.time() {
            None => Some(format!("Enter a time from 0 to {} seconds.", format_log_time(self.choices.end.0))),
            Some(_) => session.branches().refused.filter(|_| self.is_submitted && !is_running),
        };
        let body = html! {
            <form class="what-if" id="what-if" {onsubmit}>
                <p>
                    { "Change one thing. All later commands run again in a new branch, and you’ll see \
                       both side by side." }
                </p>
                { self.questions(ctx) }
                <h3>{ "Ask your own question" }</h3>
                <div class="seg" role="group" aria-label="What to change">{ for kinds.map(kind) }</div>
                <div>{ change }</div>
                <div>{ self.time_fields(ctx) }</div>
                if let Some(what_if) = &what_if { <code>{ &what_if.line }</code> }
                if let Some(error) = error { <p class="wrong" role="alert">{ error }</p> }
                <p>
                    { "Or see " }
                    <button type="button" class="link" onclick={compare_modes}>
                        { format!("the same session with {other}") }
                    </button>
                    { "." }
                </p>
            </form>
        };
        let buttons = html! {
            <>
                <button class="btn line" onclick={close.reform(|_| ())}>{ "Cancel" }</button>
                <button class="btn primary" type="submit" form="what-if" disabled={what_if.is_none() || is_running}>
                    { if is_running { "Running…" } else { "Run and compare" } }
                </button>
            </>
        };
        dialog::frame("What if…?", close.clone(), body, buttons)
    }

    fn destroy(&mut self, ctx: &Context<Self>) {
        ctx.props().session.cancel_what_if();
    }
}

impl Form {
    /// Renders the questions that take one click.
    fn questions(&self, ctx: &Context<Self>) -> Html {
        let session = &ctx.props().session;
        let (activity, is_running) = (session.activity(), session.is_computing_what_if());
        let questions = session.with_player(|player| {
            suggested_what_ifs(&activity.actions, player.scene(), player.timeline(), SimTime(player.now() as u64))
        });
        let button = |(question, what_if): (String, WhatIf)| {
            let is_clicked = is_running && self.clicked_question.as_ref() == Some(&question);
            let note = match what_if.at {
                _ if is_clicked => "Running…".into(),
                SimTime::ZERO => "from its start".into(),
                at => format!("at {}", format_seconds(at.0, 1)),
            };
            let text = plain_prose(&question);
            let onclick = ctx
                .link()
                .batch_callback(move |_| (!is_running).then(|| Edit::RunQuestion(question.clone(), what_if.clone())));
            // A button that became `disabled` would lose the focus.
            html! {
                <button type="button" aria-disabled={is_running.then_some("true")} {onclick}>
                    <span>{ text }</span>{ " " }
                    <small>{ note }</small>
                </button>
            }
        };
        let error = session.branches().refused.filter(|_| self.clicked_question.is_some() && !is_running);
        html! {
            <div class="ready-questions first" role="group" aria-label="Questions" tabindex="-1">
                { for questions.into_iter().flatten().map(button) }
                if let Some(error) = error { <p class="wrong" role="alert">{ error }</p> }
            </div>
        }
    }

    fn owner(&self) -> Owner {
        self.choices.owners.get(self.owner_index).map_or(Owner::Brokers, |(_, owner, _)| owner.clone())
    }

    fn is_for_client(&self) -> bool {
        self.kind == Kind::Setting && matches!(self.owner(), Owner::Producer(_) | Owner::Consumer(_) | Owner::Group(_))
    }

    /// The suggested times, with their labels. A client needs a restart at any time but the first.
    fn moments(&self) -> Vec<(String, String)> {
        let start = self.is_for_client().then(|| ("from its start".to_owned(), SimTime::ZERO));
        start.iter().chain(&self.choices.moments).map(|(text, at)| (text.clone(), format_log_time(at.0))).collect()
    }

    fn time(&self) -> Option<SimTime> {
        // The field is rounded to milliseconds, so use a preset's exact time if one matches.
        let preset = self.choices.moments.iter().map(|(_, at)| *at).find(|at| format_log_time(at.0) == self.seconds);
        let typed = terrarium_model::text::parse_decimal(self.seconds.trim()).filter(|it| *it >= 0.0);
        preset.or(typed.map(|it| SimTime((it * 1e6) as u64)).filter(|at| *at <= self.choices.end))
    }

    /// The change, once the form is filled in.
    fn to_what_if(&self) -> Option<WhatIf> {
        let (at, value) = (self.time()?, self.value.trim());
        let what_if = match self.kind {
            Kind::Setting if value.is_empty() => return None,
            Kind::Setting => WhatIf::setting(at, self.owner(), &self.name, value),
            Kind::Fault => WhatIf::command(at, &self.fault),
            Kind::Command => WhatIf::command(at, &self.command),
        };
        (!what_if.line.is_empty()).then_some(what_if)
    }

    fn setting_fields(&self, ctx: &Context<Self>) -> Html {
        let (session, owner) = (&ctx.props().session, self.owner());
        let owners = self.choices.owners.iter().enumerate().map(|(n, (text, ..))| (text.clone(), n.to_string()));
        let catalog = session.catalog().filter(|catalog| catalog.owner == owner);
        let configs = catalog.iter().flat_map(|it| &it.configs).filter(|it| it.meaning.is_some() && it.fixed.is_none());
        let meaning = configs.clone().find(|it| it.name == self.name).and_then(|it| it.meaning.clone());
        let old = session.setting(&owner, &self.name).flatten().map(|old| format!("instead of {old}"));
        html! {
            <>
                { select(ctx, "For", owners.collect(), &self.owner_index.to_string(), Edit::Owner) }
                { select(
                    ctx,
                    "Setting",
                    configs.map(|it| (it.name.clone(), it.name.clone())).collect(),
                    &self.name,
                    Edit::Name,
                ) }
                { input(ctx, "New value", &self.value, &old.unwrap_or_default(), Edit::Value) }
                <small>{ meaning }</small>
            </>
        }
    }

    fn time_fields(&self, ctx: &Context<Self>) -> Html {
        let mut options = self.moments();
        if options.iter().all(|(_, at)| *at != self.seconds) {
            options.push(("at another time".into(), self.seconds.clone()));
        }
        html! {
            <>
                { select(ctx, "When", options, &self.seconds, Edit::Seconds) }
                { input(ctx, "Time (seconds)", &self.seconds, "", Edit::Seconds) }
            </>
        }
    }
}

fn input(ctx: &Context<Form>, label: &'static str, text: &str, hint: &str, edit: fn(String) -> Edit) -> Html {
    let oninput = ctx.link().callback(move |event: InputEvent| edit(input_value(event.target())));
    html! {
        <label>
            { label }
            <input
                class="mono"
                autocomplete="off"
                spellcheck="false"
                value={text.to_owned()}
                placeholder={hint.to_owned()}
                {oninput}
            />
        </label>
    }
}

/// Renders a dropdown of `(label, value)` pairs.
fn select(
    ctx: &Context<Form>,
    label: &'static str,
    options: Vec<(String, String)>,
    chosen: &str,
    edit: fn(String) -> Edit,
) -> Html {
    let onchange = ctx.link().callback(move |event: Event| edit(input_value(event.target())));
    // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
    let option = |(text, value): (String, String)| {
        let (selected, key) = (value == chosen, format!("{text} {value} {}", value == chosen));
        html! { <option {key} {selected} {value}>{ text }</option> }
    };
    html! {
        <label>{ label }<select aria-label={label} {onchange}>{ for options.into_iter().map(option) }</select></label>
    }
}
