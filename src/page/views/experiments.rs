//! The Experiments view: a form for a script with parameters, and the results of running its variants.
//!
//! The form edits a draft. After each edit, the engine parses the draft's script, and only what it accepts can run.

mod form;
mod pool;
mod report;

use crate::base::link::{packed, part_of, unpacked};
use crate::base::reports::{Experiment, Measure, QUESTIONS};
use crate::browser::url;
use crate::browser::{clipboard, download};
use crate::session::{Phase, Session, SessionOptions};
use crate::widgets::detour::{Detour, Start};
use crate::widgets::shell::{ShellAction, ViewProps};
use crate::widgets::stage::export;
use gloo::events::EventListener;
use pool::Pool;
use std::rc::Rc;
use terrarium_model::experiment::{ClusterNumbers, Results};
use terrarium_model::link::{Parse, Parsed, ToPage};
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// A linked experiment runs automatically, unless it would take longer than this many seconds.
const AUTOMATIC: u64 = 60;

pub(crate) enum ExperimentAction {
    /// The engine has parsed a new script. The flag is whether it came from a link.
    Loaded(Parsed, bool),
    /// The engine has checked the draft after the edit with this number.
    Checked(u32, Parsed),
    /// Set the parameter at this index.
    Set(usize, String),
    /// Choose the first or second parameter to vary, or none if the name is empty.
    Vary(usize, String),
    /// Set the comma-separated values of the first or second varied parameter.
    Values(usize, String),
    Seeds(u32),
    Run,
    Stop,
    /// A message from the worker at this index.
    Heard(usize, ToPage),
    /// Show a variant's charts.
    Select(usize),
    /// Show the reported metric at this index in the heat map.
    Metric(usize),
    /// Open a variant's median run for a metric on the stage.
    Watch(usize, Measure),
    /// Open or close a text editor.
    Edit(Option<Editor>),
    Type(String),
    Apply,
    /// Use these numbers in every question, because they describe the user's cluster.
    Prefill(Option<ClusterNumbers>),
    Csv,
    Png,
    CopyLink,
    Say(String),
    /// The URL's fragment changed.
    Linked,
    ParserChanged,
}

/// What the user is editing as text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Editor {
    Script,
    /// The output of Kafka's `--describe` commands.
    Cluster,
}

/// A valid experiment, or the line and the message of its first error.
type Verdict = Result<Experiment, (u32, String)>;

/// The view stays mounted while it's hidden, so its results are still there when the user comes back.
#[derive(Default)]
pub(crate) struct Experiments {
    /// The built-in question that the draft came from, if any.
    name: String,
    draft: Option<Experiment>,
    edits: u32,
    /// The engine's latest response about the draft, and the edit that it was for.
    checked: Option<(u32, Verdict)>,
    /// Whether to run as soon as the draft has been checked.
    wants_run: bool,
    prefill: Option<ClusterNumbers>,
    results: Option<Results>,
    pool: Option<Pool>,
    selected: Option<usize>,
    metric: usize,
    editor: Option<(Editor, String)>,
    /// An error, or a confirmation of the last action.
    status: String,
    parser: Option<Rc<Session>>,
    /// Why the parser's worker stopped.
    failure: Option<String>,
    _links: Option<EventListener>,
}

impl Experiments {
    /// Returns the script of the draft, without any values that the user has only started to type.
    fn script(&self) -> Option<String> {
        let mut draft = self.draft.clone()?;
        draft.vary.iter_mut().for_each(|(_, values)| values.retain(|value| !value.trim().is_empty()));
        // People write 1,200.
        let numbers = draft.parameters.iter_mut().filter(|it| it.value.chars().all(|c| c.is_ascii_digit() || c == ','));
        numbers.for_each(|it| it.value.retain(|c| c != ','));
        Some(draft.written())
    }

    /// Returns whether the draft has changed since the results were computed.
    fn is_stale(&self) -> bool {
        match (&self.results, &self.checked) {
            (Some(results), Some((_, checked))) => {
                !checked.as_ref().is_ok_and(|it| it.script == results.experiment.script)
            }
            _ => false,
        }
    }

    /// Returns the variants that get charts: one cell of a heat map, or else one column of the grid.
    fn charted(&self, results: &Results) -> Vec<usize> {
        let (rows, measure) = (results.rows(), results.experiment.report[0]);
        if !results.is_heat_map() {
            let first = self.selected.unwrap_or(0) / rows * rows;
            return (first..first + rows).collect();
        }
        let median = |variant: &usize| results.spread(*variant, measure).map_or(u64::MAX, |it| it.median);
        let best = || results.winners().first().copied().or((0..results.experiment.variants()).min_by_key(median));
        self.selected.or_else(best).into_iter().collect()
    }
}

fn send(ctx: &Context<Experiments>) -> Callback<ExperimentAction> {
    ctx.link().callback(|action: ExperimentAction| action)
}

/// Renders a button. `action` is called for each click.
fn button(
    ctx: &Context<Experiments>,
    class: &'static str,
    pressed: Option<bool>,
    content: Html,
    action: Box<dyn Fn() -> ExperimentAction>,
) -> Html {
    let onclick = send(ctx).reform(move |event: MouseEvent| {
        // Rendering can turn this element into the Run button during the click, which would then submit the form.
        event.prevent_default();
        action()
    });
    html! { <button type="button" {class} aria-pressed={pressed.map(|it| it.to_string())} {onclick}>{ content }</button> }
}

impl Component for Experiments {
    type Message = ExperimentAction;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().shell.to.experiments.connect(ctx.link().callback(ExperimentAction::Prefill));
        let link = ctx.link().clone();
        let links = EventListener::new(&gloo::utils::window(), "hashchange", move |_| {
            link.send_message(ExperimentAction::Linked)
        });
        let mut view = Self { _links: Some(links), ..Self::default() };
        view.enter(ctx);
        view
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &ViewProps) -> bool {
        if (ctx.props().is_shown, &ctx.props().route.view) != (old.is_shown, &old.route.view) {
            self.enter(ctx);
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, action: ExperimentAction) -> bool {
        self.apply(ctx, action);
        ctx.props().is_shown
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        html! {
            if ctx.props().is_shown {
                <div class="experiments"><main>{ form::form(self, ctx) }{ report::report(self, ctx) }</main></div>
            }
        }
    }
}

impl Experiments {
    /// Returns the session whose worker parses scripts, and starts it if necessary.
    fn parser(&mut self, ctx: &Context<Self>) -> &Session {
        self.parser.get_or_insert_with(|| {
            let options =
                SessionOptions { scenario: Scenario::named("empty"), alone: true, is_aside: true, seed: None };
            let (session, link) = (Session::new(false, options), ctx.link().clone());
            session.listen(move |_| link.send_message(ExperimentAction::ParserChanged));
            session
        })
    }

    /// Loads the experiment that the URL names, unless it's already open.
    fn enter(&mut self, ctx: &Context<Self>) {
        let (View::Experiments(name), true) = (&ctx.props().route.view, ctx.props().is_shown) else { return };
        let hash = gloo::utils::window().location().hash().unwrap_or_default();
        let linked = part_of(&hash, "#experiment").map(unpacked);
        let known = QUESTIONS.into_iter().map(|(known, _)| known).find(|known| known == name);
        if let Some(linked) = linked {
            url::leave_link();
            match linked {
                Ok(script) => {
                    self.name.clear();
                    return self.load(ctx, String::from_utf8_lossy(&script).into_owned(), true);
                }
                Err(error) => ctx.props().shell.error(format!("Cannot open the experiment: {error}.")),
            }
        }
        if self.draft.is_none() || known.is_some_and(|known| known != self.name) {
            self.name = known.unwrap_or(QUESTIONS[0].0).into();
            self.status.clear();
            (self.editor, self.pool, self.results) = (None, None, None);
            let name = self.name.clone();
            self.load(ctx, name, false);
        }
    }

    /// Continues after the worker has dropped this view's requests. They aren't repeated, because one of them may have
    /// crashed it.
    fn resume(&mut self) {
        self.wants_run = false;
        if self.draft.is_none() {
            self.status = "The simulator stopped before it had read this experiment.".into();
        } else if self.checked.as_ref().is_none_or(|(edit, _)| *edit != self.edits) {
            let message = "the simulator stopped while it was checking these settings. Change one to try again";
            self.checked = Some((self.edits, Err((0, message.into()))));
        }
    }

    fn load(&mut self, ctx: &Context<Self>, text: String, is_linked: bool) {
        let send = send(ctx);
        self.parser(ctx)
            .parse(Parse::Experiment(text), move |parsed| send.emit(ExperimentAction::Loaded(parsed, is_linked)));
    }

    fn apply(&mut self, ctx: &Context<Self>, action: ExperimentAction) {
        let send = send(ctx);
        match action {
            ExperimentAction::Loaded(Parsed::Experiment(Ok(mut draft)), is_linked) => {
                draft
                    .vary
                    .iter_mut()
                    .for_each(|(_, values)| values.iter_mut().skip(1).for_each(|it| it.insert(0, ' ')));
                self.status.clear();
                if self.editor.take().is_some() {
                    self.name.clear();
                } else if is_linked {
                    self.prefill = None;
                } else if let Some(numbers) = &self.prefill {
                    numbers.fill(&mut draft);
                }
                self.wants_run = is_linked && pool::seconds(&draft) <= AUTOMATIC;
                (self.draft, self.checked) = (Some(*draft), None);
                self.edit(ctx, &|_| {});
            }
            ExperimentAction::Loaded(Parsed::Experiment(Err((line, message))), _) => {
                self.status = format!("Line {line}: {message}")
            }
            ExperimentAction::Checked(edit, Parsed::Experiment(checked)) => {
                self.checked = Some((edit, checked.map(|it| *it)));
                if edit == self.edits && std::mem::take(&mut self.wants_run) {
                    self.apply(ctx, ExperimentAction::Run);
                }
            }
            ExperimentAction::Loaded(..) | ExperimentAction::Checked(..) => {}
            ExperimentAction::Set(nth, value) => {
                self.edit(ctx, &|draft| draft.parameters[nth].value.clone_from(&value))
            }
            ExperimentAction::Vary(nth, name) => self.edit(ctx, &|draft| form::vary(draft, nth, &name)),
            ExperimentAction::Values(nth, list) => {
                self.edit(ctx, &|draft| draft.vary[nth].1 = list.split(',').map(str::to_owned).collect())
            }
            ExperimentAction::Seeds(seeds) => self.edit(ctx, &|draft| draft.seeds = seeds),
            ExperimentAction::Run => match &self.checked {
                Some((edit, checked)) if *edit == self.edits => {
                    let Ok(experiment) = checked else { return };
                    (self.selected, self.metric, self.editor) = (None, 0, None);
                    self.results = Some(Results::new(experiment.clone()));
                    self.pool = Pool::start(experiment.runs(), &send);
                    self.status =
                        if self.pool.is_some() { "" } else { "Cannot start a web worker in this browser." }.into();
                    report::reveal();
                }
                _ => self.wants_run = true,
            },
            ExperimentAction::Stop => self.pool = None,
            ExperimentAction::Heard(worker, message) => {
                let (Some(pool), Some(results)) = (&mut self.pool, &mut self.results) else { return };
                match pool.hear(worker, message, results) {
                    Ok(()) if results.finished() < results.runs.len() => {}
                    ended => (self.pool, self.status) = (None, ended.err().unwrap_or_default()),
                }
            }
            ExperimentAction::Select(variant) => self.selected = Some(variant),
            ExperimentAction::Metric(nth) => self.metric = nth,
            ExperimentAction::Watch(variant, measure) => {
                let Some(results) = &self.results else { return };
                let Some((seed, run)) = results.median_run(variant, measure) else { return };
                let title = format!("{}: {}", results.experiment.title, results.name(variant));
                let from = run.faults.first().map_or(run.end, |fault| fault.at);
                let start =
                    Start::Run { script: results.experiment.variant_script(variant), seed: Some(seed), at: Some(from) };
                let description = format!("{title}, seed {seed}.");
                let detour = Detour::new(&ctx.props().route, title, description, "Back to the results".into(), start);
                ctx.props().shell.send(ShellAction::Detour(detour));
            }
            ExperimentAction::Edit(editor) => {
                let text = self.script().filter(|_| editor == Some(Editor::Script)).unwrap_or_default();
                (self.editor, self.status) = (editor.map(|editor| (editor, text)), String::new());
                report::reveal();
            }
            ExperimentAction::Type(text) => self.editor.iter_mut().for_each(|(_, typed)| typed.clone_from(&text)),
            ExperimentAction::Apply => match self.editor.clone() {
                Some((Editor::Script, text)) => self.load(ctx, text, false),
                Some((Editor::Cluster, text)) => {
                    self.parser(ctx).parse(Parse::Cluster(text), move |parsed| match parsed {
                        Parsed::Cluster(Ok(numbers)) => send.emit(ExperimentAction::Prefill(Some(numbers))),
                        Parsed::Cluster(Err(message)) => send.emit(ExperimentAction::Say(message)),
                        _ => {}
                    })
                }
                None => {}
            },
            ExperimentAction::Prefill(numbers) => {
                (self.prefill, self.editor) = (numbers.clone(), None);
                self.status.clear();
                if let Some(numbers) = numbers {
                    self.edit(ctx, &|draft| numbers.fill(draft));
                }
            }
            ExperimentAction::Csv | ExperimentAction::Png => {
                let Some(results) = &self.results else { return };
                match action {
                    ExperimentAction::Csv => {
                        download::offer(&export::file_name(&results.experiment.title, "csv"), results.csv().as_bytes())
                    }
                    _ => drop(export::save_picture(results.poster(&self.charted(results)), &results.experiment.title)),
                }
            }
            ExperimentAction::CopyLink => {
                let page = url::page_at(&Route { view: View::Experiments(String::new()), ..Route::default() });
                let link = format!("{page}#experiment={}", packed(self.script().unwrap_or_default().as_bytes()));
                wasm_bindgen_futures::spawn_local(async move {
                    let said = if clipboard::copy(&link).await {
                        "Copied a link that reruns this experiment.".into()
                    } else {
                        link
                    };
                    send.emit(ExperimentAction::Say(said));
                });
            }
            ExperimentAction::Linked => self.enter(ctx),
            ExperimentAction::ParserChanged => match self.parser.as_ref().map(|parser| parser.phase()) {
                Some(Phase::Failed(message)) => {
                    // The next request gets a new worker.
                    self.parser = None;
                    self.failure = Some(message);
                    self.resume();
                }
                Some(Phase::Open) => self.failure = None,
                _ => {}
            },
            ExperimentAction::Say(status) => self.status = status,
        }
    }

    /// Changes the draft and has the engine check it.
    fn edit(&mut self, ctx: &Context<Self>, change: &dyn Fn(&mut Experiment)) {
        self.draft.iter_mut().for_each(change);
        self.edits += 1;
        let (Some(script), edit, send) = (self.script(), self.edits, send(ctx)) else { return };
        self.parser(ctx)
            .parse(Parse::Experiment(script), move |parsed| send.emit(ExperimentAction::Checked(edit, parsed)));
    }
}
