//! The "What if…?" dialog: suggested questions, and a form for a setting, fault, or command at any moment.

use super::compose::value;
use crate::base::SimTime;
use crate::session::Session;
use crate::widgets::dialog;
use crate::widgets::text::plain_prose;
use std::rc::Rc;
use terrarium_model::activity::ready_questions;
use terrarium_model::compare::{WhatIf, WhatIfChoices};
use terrarium_model::forms::Owner;
use terrarium_model::link::Question;
use yew::prelude::*;

#[derive(Properties)]
pub(crate) struct Props {
    pub(crate) session: Rc<Session>,
    pub(crate) close: Callback<()>,
    /// Compares ZooKeeper mode with KRaft.
    pub(crate) modes: Callback<MouseEvent>,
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
    Ask(String, WhatIf),
}

#[derive(Default)]
pub(crate) struct Form {
    choices: WhatIfChoices,
    kind: Kind,
    owner: usize,
    name: String,
    value: String,
    fault: String,
    command: String,
    seconds: String,
    /// Whether the form has been submitted since its last edit.
    submitted: bool,
    /// The ready question that was clicked since the last edit.
    asked: Option<String>,
}

impl Component for Form {
    type Message = Edit;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let choices = ctx.props().session.with(WhatIfChoices::of).unwrap_or_default();
        let fault = choices.faults.first().map(|(_, line)| line.clone()).unwrap_or_default();
        let seconds = choices.moments.first().map(|(_, at)| seconds(*at)).unwrap_or_default();
        ctx.link().send_message(Edit::Owner("0".into()));
        Self { choices, fault, seconds, ..Self::default() }
    }

    fn update(&mut self, ctx: &Context<Self>, edit: Edit) -> bool {
        let session = &ctx.props().session;
        self.submitted = matches!(edit, Edit::Submit);
        self.asked = None;
        let asks = matches!(edit, Edit::Owner(_) | Edit::Name(_) | Edit::Seconds(_));
        let was_for_client = self.is_for_client();
        match edit {
            Edit::Kind(kind) => self.kind = kind,
            Edit::Owner(nth) => {
                self.owner = nth.parse().unwrap_or(0);
                self.name = self.choices.owners.get(self.owner).map_or("", |(.., first)| first).to_owned();
                self.value.clear();
                session.question(Question::Catalogue(self.owner()));
            }
            Edit::Name(name) => (self.name, self.value) = (name, String::new()),
            Edit::Value(value) => self.value = value,
            Edit::Fault(line) => self.fault = line,
            Edit::Command(line) => self.command = line,
            Edit::Seconds(seconds) => self.seconds = seconds,
            Edit::Ask(question, what) => {
                self.asked = Some(question);
                session.what_if(what);
            }
            Edit::Submit => self.what().into_iter().for_each(|what| session.what_if(what)),
        }
        if self.is_for_client() != was_for_client {
            self.seconds = self.moments().first().map(|(_, at)| at.clone()).unwrap_or_default();
        }
        if let Some(at) = self.at().filter(|_| asks) {
            // No client exists at time zero.
            let at = if at == SimTime::ZERO { self.choices.end } else { at };
            session.question(Question::At(at, Box::new(Question::Setting(self.owner(), self.name.clone()))));
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { session, close, modes } = ctx.props();
        let other = if session.with(|p| p.scene().ensemble.is_some()) == Some(true) { "KRaft" } else { "ZooKeeper" };
        let kind = |(kind, label): (Kind, &'static str)| {
            let onclick = ctx.link().callback(move |_| Edit::Kind(kind));
            html! { <button type="button" aria-pressed={(kind == self.kind).to_string()} {onclick}>{ label }</button> }
        };
        let kinds = [(Kind::Setting, "A setting"), (Kind::Fault, "A fault"), (Kind::Command, "A command")];
        let change = match self.kind {
            Kind::Setting => self.setting(ctx),
            Kind::Fault => select(ctx, "Fault", self.choices.faults.clone(), &self.fault, Edit::Fault),
            Kind::Command => input(ctx, "Command", &self.command, "cut broker 1 broker 2", Edit::Command),
        };
        let onsubmit = ctx.link().callback(|event: SubmitEvent| {
            event.prevent_default();
            Edit::Submit
        });
        let (what, computes) = (self.what(), session.computes_what_if());
        let wrong = match self.at() {
            None => Some(format!("Enter a time from 0 to {} seconds.", seconds(self.choices.end))),
            Some(_) => session.branches().refused.filter(|_| self.submitted && !computes),
        };
        let body = html! {
            <form class="what-if" id="what-if" {onsubmit}>
                <p>{ "Change one thing. All later commands run again in a new branch, and you’ll see both side by \
                 side." }</p>
                { self.questions(ctx) }
                <h3>{ "Ask your own question" }</h3>
                <div class="seg" role="group" aria-label="What to change">{ for kinds.map(kind) }</div>
                <div>{ change }</div>
                <div>{ self.moment(ctx) }</div>
                if let Some(what) = &what { <code>{ &what.line }</code> }
                if let Some(wrong) = wrong { <p class="wrong" role="alert">{ wrong }</p> }
                <p>{ "Or see " }<button type="button" class="link" onclick={modes}>{ format!("the same session with {other}") }</button>{ "." }</p>
            </form>
        };
        let buttons = html! {
            <>
                <button class="btn line" onclick={close.reform(|_| ())}>{ "Cancel" }</button>
                <button class="btn primary" type="submit" form="what-if" disabled={what.is_none() || computes}>
                    { if computes { "Running…" } else { "Run and compare" } }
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
        let (activity, is_running) = (session.activity(), session.computes_what_if());
        let all =
            session.with(|it| ready_questions(&activity.actions, it.scene(), it.chronicle(), SimTime(it.now() as u64)));
        let button = |(question, what): (String, WhatIf)| {
            let is_asked = is_running && self.asked.as_ref() == Some(&question);
            let note = match what.at {
                _ if is_asked => "Running…".into(),
                SimTime::ZERO => "from its start".into(),
                at => format!("at {:.1} s", at.0 as f64 / 1e6),
            };
            let text = plain_prose(&question);
            let onclick =
                ctx.link().batch_callback(move |_| (!is_running).then(|| Edit::Ask(question.clone(), what.clone())));
            // A button that became `disabled` would lose the focus.
            html! { <button type="button" aria-disabled={is_running.then_some("true")} {onclick}><span>{ text }</span>{ " " }<small>{ note }</small></button> }
        };
        let error = session.branches().refused.filter(|_| self.asked.is_some() && !is_running);
        html! {
            <div class="ready-questions first" role="group" aria-label="Questions" tabindex="-1">
                { for all.into_iter().flatten().map(button) }
                if let Some(error) = error { <p class="wrong" role="alert">{ error }</p> }
            </div>
        }
    }

    fn owner(&self) -> Owner {
        self.choices.owners.get(self.owner).map_or(Owner::Brokers, |(_, owner, _)| owner.clone())
    }

    fn is_for_client(&self) -> bool {
        self.kind == Kind::Setting && matches!(self.owner(), Owner::Producer(_) | Owner::Consumer(_) | Owner::Group(_))
    }

    /// The suggested times, with their labels. A client needs a restart at any time but the first.
    fn moments(&self) -> Vec<(String, String)> {
        let start = self.is_for_client().then(|| ("from its start".to_owned(), SimTime::ZERO));
        start.iter().chain(&self.choices.moments).map(|(words, at)| (words.clone(), seconds(*at))).collect()
    }

    fn at(&self) -> Option<SimTime> {
        // The field is rounded to milliseconds, so use a preset's exact time if one matches.
        let offered = self.choices.moments.iter().map(|(_, at)| *at).find(|at| seconds(*at) == self.seconds);
        let typed = terrarium_model::text::decimal(self.seconds.trim()).filter(|it| *it >= 0.0);
        offered.or(typed.map(|it| SimTime((it * 1e6) as u64)).filter(|at| *at <= self.choices.end))
    }

    /// The change, once the form is filled in.
    fn what(&self) -> Option<WhatIf> {
        let (at, value) = (self.at()?, self.value.trim());
        let what = match self.kind {
            Kind::Setting if value.is_empty() => return None,
            Kind::Setting => WhatIf::setting(at, self.owner(), &self.name, value),
            Kind::Fault => WhatIf::command(at, &self.fault),
            Kind::Command => WhatIf::command(at, &self.command),
        };
        (!what.line.is_empty()).then_some(what)
    }

    fn setting(&self, ctx: &Context<Self>) -> Html {
        let (session, owner) = (&ctx.props().session, self.owner());
        let owners = self.choices.owners.iter().enumerate().map(|(n, (words, ..))| (words.clone(), n.to_string()));
        let catalogue = session.catalogue().filter(|catalogue| catalogue.owner == owner);
        let known = catalogue.iter().flat_map(|it| &it.configs).filter(|it| it.meaning.is_some() && it.fixed.is_none());
        let meaning = known.clone().find(|it| it.name == self.name).and_then(|it| it.meaning.clone());
        let old = session.setting(&owner, &self.name).flatten().map(|old| format!("instead of {old}"));
        html! {
            <>
                { select(ctx, "For", owners.collect(), &self.owner.to_string(), Edit::Owner) }
                { select(ctx, "Setting", known.map(|it| (it.name.clone(), it.name.clone())).collect(), &self.name, Edit::Name) }
                { input(ctx, "New value", &self.value, &old.unwrap_or_default(), Edit::Value) }
                <small>{ meaning }</small>
            </>
        }
    }

    fn moment(&self, ctx: &Context<Self>) -> Html {
        let mut all = self.moments();
        if all.iter().all(|(_, at)| *at != self.seconds) {
            all.push(("at another time".into(), self.seconds.clone()));
        }
        html! {
            <>
                { select(ctx, "When", all, &self.seconds, Edit::Seconds) }
                { input(ctx, "Time (seconds)", &self.seconds, "", Edit::Seconds) }
            </>
        }
    }
}

fn seconds(at: SimTime) -> String {
    format!("{}.{:03}", at.0 / 1_000_000, at.0 / 1_000 % 1_000)
}

fn input(ctx: &Context<Form>, label: &'static str, text: &str, hint: &str, edit: fn(String) -> Edit) -> Html {
    let oninput = ctx.link().callback(move |event: InputEvent| edit(value(event.target())));
    html! { <label>{ label }<input class="mono" autocomplete="off" spellcheck="false" value={text.to_owned()} placeholder={hint.to_owned()} {oninput} /></label> }
}

/// Renders a dropdown of `(label, value)` pairs.
fn select(
    ctx: &Context<Form>,
    label: &'static str,
    all: Vec<(String, String)>,
    chosen: &str,
    edit: fn(String) -> Edit,
) -> Html {
    let onchange = ctx.link().callback(move |event: Event| edit(value(event.target())));
    // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
    let option = |(words, value): (String, String)| {
        let (selected, key) = (value == chosen, format!("{words} {value} {}", value == chosen));
        html! { <option {key} {selected} {value}>{ words }</option> }
    };
    html! { <label>{ label }<select aria-label={label} {onchange}>{ for all.into_iter().map(option) }</select></label> }
}
