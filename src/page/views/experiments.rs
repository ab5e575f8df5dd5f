//! The Experiments view: a form for a script with parameters, and the results of running its variants.
//!
//! The form edits a draft. After each edit, the engine parses the draft's script, and only what it accepts can run.

mod form;
mod pool;
mod report;

use crate::app::{App, Msg, navigation};
use crate::base::link::{packed, part_of, unpacked};
use crate::base::reports::{Experiment, Measure, QUESTIONS};
use crate::browser::{clipboard, download};
use crate::course::top;
use crate::widgets::stage::export;
use pool::Pool;
use terrarium_model::address::{Address, View};
use terrarium_model::experiment::{ClusterNumbers, Results};
use terrarium_model::link::{Parse, Parsed, ToPage};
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

/// The view's state. It outlives the view, so the results are still there after the user has watched a run.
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
    /// The title of the run that was last opened on the stage.
    watched: String,
    editor: Option<(Editor, String)>,
    /// An error, or a confirmation of the last action.
    status: String,
}

impl Experiments {
    /// Returns whether a session with this title is one of the results' runs.
    pub(crate) fn has_run(&self, title: &str) -> bool {
        self.results.is_some() && self.watched == title
    }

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

fn send(ctx: &Context<App>) -> Callback<ExperimentAction> {
    ctx.link().callback(Msg::Experiment)
}

/// Renders a button. `action` is called for each click.
fn button(
    ctx: &Context<App>,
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

pub(crate) fn experiments(app: &App, ctx: &Context<App>) -> Html {
    html! {
        <div class="experiments">
            { top(app, ctx) }
            <main>{ form::form(&app.experiments, ctx) }{ report::report(app, ctx) }</main>
        </div>
    }
}

impl App {
    /// Loads the experiment that the URL names, unless it's already open.
    pub(crate) fn enter_experiments(&mut self, ctx: &Context<Self>) {
        let View::Experiments(name) = &self.address.view else { return };
        let hash = gloo::utils::window().location().hash().unwrap_or_default();
        let (state, linked) = (&mut self.experiments, part_of(&hash, "#experiment").map(unpacked));
        let known = QUESTIONS.into_iter().map(|(known, _)| known).find(|known| known == name);
        if let Some(linked) = linked {
            navigation::leave_link();
            match linked {
                Ok(script) => {
                    state.name.clear();
                    return self.load_experiment(ctx, String::from_utf8_lossy(&script).into_owned(), true);
                }
                Err(error) => gloo::dialogs::alert(&format!("Cannot open the experiment: {error}.")),
            }
        }
        if state.draft.is_none() || known.is_some_and(|known| known != state.name) {
            state.name = known.unwrap_or(QUESTIONS[0].0).into();
            state.status.clear();
            (state.editor, state.pool, state.results) = (None, None, None);
            let name = state.name.clone();
            self.load_experiment(ctx, name, false);
        }
    }

    /// Continues after the worker has dropped this view's requests. They aren't repeated, because one of them may have
    /// crashed it.
    pub(crate) fn resume_experiments(&mut self, ctx: &Context<Self>) {
        let state = &mut self.experiments;
        state.wants_run = false;
        if state.draft.is_none() && !state.name.is_empty() {
            self.enter_experiments(ctx);
        } else if state.draft.is_none() {
            state.status = "The simulator stopped before it had read this experiment.".into();
        } else if state.checked.as_ref().is_none_or(|(edit, _)| *edit != state.edits) {
            let message = "the simulator stopped while it was checking these settings. Change one to try again";
            state.checked = Some((state.edits, Err((0, message.into()))));
        }
    }

    fn load_experiment(&self, ctx: &Context<Self>, text: String, is_linked: bool) {
        let send = send(ctx);
        self.session
            .parse(Parse::Experiment(text), move |parsed| send.emit(ExperimentAction::Loaded(parsed, is_linked)));
    }

    pub(crate) fn experiment(&mut self, ctx: &Context<Self>, action: ExperimentAction) {
        let (state, send) = (&mut self.experiments, send(ctx));
        match action {
            ExperimentAction::Loaded(Parsed::Experiment(Ok(mut draft)), is_linked) => {
                draft
                    .vary
                    .iter_mut()
                    .for_each(|(_, values)| values.iter_mut().skip(1).for_each(|it| it.insert(0, ' ')));
                state.status.clear();
                if state.editor.take().is_some() {
                    state.name.clear();
                } else if is_linked {
                    state.prefill = None;
                } else if let Some(numbers) = &state.prefill {
                    numbers.fill(&mut draft);
                }
                state.wants_run = is_linked && pool::seconds(&draft) <= AUTOMATIC;
                (state.draft, state.checked) = (Some(*draft), None);
                self.edit_experiment(ctx, &|_| {});
            }
            ExperimentAction::Loaded(Parsed::Experiment(Err((line, message))), _) => {
                state.status = format!("Line {line}: {message}")
            }
            ExperimentAction::Checked(edit, Parsed::Experiment(checked)) => {
                state.checked = Some((edit, checked.map(|it| *it)));
                if edit == state.edits && std::mem::take(&mut state.wants_run) {
                    self.experiment(ctx, ExperimentAction::Run);
                }
            }
            ExperimentAction::Loaded(..) | ExperimentAction::Checked(..) => {}
            ExperimentAction::Set(nth, value) => {
                self.edit_experiment(ctx, &|draft| draft.parameters[nth].value.clone_from(&value))
            }
            ExperimentAction::Vary(nth, name) => self.edit_experiment(ctx, &|draft| form::vary(draft, nth, &name)),
            ExperimentAction::Values(nth, list) => {
                self.edit_experiment(ctx, &|draft| draft.vary[nth].1 = list.split(',').map(str::to_owned).collect())
            }
            ExperimentAction::Seeds(seeds) => self.edit_experiment(ctx, &|draft| draft.seeds = seeds),
            ExperimentAction::Run => match &state.checked {
                Some((edit, checked)) if *edit == state.edits => {
                    let Ok(experiment) = checked else { return };
                    (state.selected, state.metric, state.editor) = (None, 0, None);
                    state.results = Some(Results::new(experiment.clone()));
                    state.pool = Pool::start(experiment.runs(), &send);
                    state.status =
                        if state.pool.is_some() { "" } else { "Cannot start a web worker in this browser." }.into();
                    report::reveal();
                }
                _ => state.wants_run = true,
            },
            ExperimentAction::Stop => state.pool = None,
            ExperimentAction::Heard(worker, message) => {
                let (Some(pool), Some(results)) = (&mut state.pool, &mut state.results) else { return };
                match pool.hear(worker, message, results) {
                    Ok(()) if results.finished() < results.runs.len() => {}
                    ended => (state.pool, state.status) = (None, ended.err().unwrap_or_default()),
                }
            }
            ExperimentAction::Select(variant) => state.selected = Some(variant),
            ExperimentAction::Metric(nth) => state.metric = nth,
            ExperimentAction::Watch(variant, measure) => {
                let Some(results) = &state.results else { return };
                let Some((seed, run)) = results.median_run(variant, measure) else { return };
                let title = format!("{}: {}", results.experiment.title, results.name(variant));
                let from = run.faults.first().map_or(run.end, |fault| fault.at);
                state.watched.clone_from(&title);
                self.session.open_paused(results.experiment.variant_script(variant), seed, title, from);
                self.address = Address { view: View::Sandbox, embed: self.address.embed, ..Address::default() };
            }
            ExperimentAction::Edit(editor) => {
                let text = state.script().filter(|_| editor == Some(Editor::Script)).unwrap_or_default();
                (state.editor, state.status) = (editor.map(|editor| (editor, text)), String::new());
                report::reveal();
            }
            ExperimentAction::Type(text) => state.editor.iter_mut().for_each(|(_, typed)| typed.clone_from(&text)),
            ExperimentAction::Apply => match state.editor.clone() {
                Some((Editor::Script, text)) => self.load_experiment(ctx, text, false),
                Some((Editor::Cluster, text)) => self.session.parse(Parse::Cluster(text), move |parsed| match parsed {
                    Parsed::Cluster(Ok(numbers)) => send.emit(ExperimentAction::Prefill(Some(numbers))),
                    Parsed::Cluster(Err(message)) => send.emit(ExperimentAction::Say(message)),
                    _ => {}
                }),
                None => {}
            },
            ExperimentAction::Prefill(numbers) => {
                (state.prefill, state.editor) = (numbers.clone(), None);
                state.status.clear();
                if let Some(numbers) = numbers {
                    self.edit_experiment(ctx, &|draft| numbers.fill(draft));
                }
            }
            ExperimentAction::Csv | ExperimentAction::Png => {
                let Some(results) = &state.results else { return };
                match action {
                    ExperimentAction::Csv => {
                        download::offer(&export::file_name(&results.experiment.title, "csv"), results.csv().as_bytes())
                    }
                    _ => drop(export::save_picture(results.poster(&state.charted(results)), &results.experiment.title)),
                }
            }
            ExperimentAction::CopyLink => {
                let page =
                    navigation::page_at(&Address { view: View::Experiments(String::new()), ..Address::default() });
                let link = format!("{page}#experiment={}", packed(state.script().unwrap_or_default().as_bytes()));
                wasm_bindgen_futures::spawn_local(async move {
                    let said = if clipboard::copy(&link).await {
                        "Copied a link that reruns this experiment.".into()
                    } else {
                        link
                    };
                    send.emit(ExperimentAction::Say(said));
                });
            }
            ExperimentAction::Say(status) => state.status = status,
        }
    }

    /// Changes the draft and has the engine check it.
    fn edit_experiment(&mut self, ctx: &Context<Self>, change: &dyn Fn(&mut Experiment)) {
        let state = &mut self.experiments;
        state.draft.iter_mut().for_each(change);
        state.edits += 1;
        let (Some(script), edit, send) = (state.script(), state.edits, send(ctx)) else { return };
        self.session.parse(Parse::Experiment(script), move |parsed| send.emit(ExperimentAction::Checked(edit, parsed)));
    }
}
