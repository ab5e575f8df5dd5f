//! Runs an experiment's simulations in one worker per core. Dropping the pool cancels them.

use crate::base::reports::{Diagnosis, Experiment, RunResult};
use crate::session::host::Host;
use js_sys::{Date, Reflect};
use terrarium_model::experiment::Results;
use terrarium_model::link::Notification;
use terrarium_model::link::requests::MeasureRun;
use yew::Callback;

/// Each worker has its own copy of the engine's memory.
const MAX_WORKERS: usize = 16;

/// Roughly how many times slower the engine is in a browser.
const SLOWDOWN: u64 = 2;

#[derive(Clone)]
pub(super) enum WorkerEvent {
    Ready,
    Measured(Result<Box<(RunResult, Diagnosis)>, String>),
    Failed(String),
}

pub(super) struct Pool {
    /// Each worker, and the run that it's working on.
    workers: Vec<(Host, Option<usize>)>,
    send: Callback<(usize, WorkerEvent)>,
    /// The runs that no worker has taken yet.
    queue: std::vec::IntoIter<usize>,
    /// How many runs had finished before this pool started.
    skipped: usize,
    started_ms: f64,
}

fn worker_count(runs: usize) -> usize {
    let navigator = Reflect::get(&gloo::utils::window(), &"navigator".into());
    let cores =
        navigator.and_then(|it| Reflect::get(&it, &"hardwareConcurrency".into())).ok().and_then(|it| it.as_f64());
    (cores.unwrap_or(2.0) as usize).min(runs).clamp(1, MAX_WORKERS)
}

pub(super) fn estimated_seconds(experiment: &Experiment) -> u64 {
    1 + experiment.cost_ms * SLOWDOWN / 1_000 / worker_count(experiment.runs()) as u64
}

impl Pool {
    /// Starts the runs that have no result yet. Returns `None` if the browser can't start a worker.
    pub(super) fn start(results: &Results, send: &Callback<(usize, WorkerEvent)>) -> Option<Self> {
        let start = |worker: usize| {
            let send = send.clone();
            let notify = move |notification| match notification {
                Notification::Ready => send.emit((worker, WorkerEvent::Ready)),
                Notification::Failed { message } => send.emit((worker, WorkerEvent::Failed(message))),
                _ => {}
            };
            Some((Host::start(notify, false).ok()?, None))
        };
        let queue: Vec<_> = (0..results.runs.len()).filter(|run| results.runs[*run].is_none()).collect();
        let workers = (0..worker_count(queue.len())).map(start).collect::<Option<_>>()?;
        Some(Self {
            workers,
            send: send.clone(),
            queue: queue.into_iter(),
            skipped: results.finished_runs(),
            started_ms: Date::now(),
        })
    }

    /// Stores a worker's result, and gives it the next run.
    pub(super) fn on_message(
        &mut self,
        worker: usize,
        message: WorkerEvent,
        results: &mut Results,
    ) -> Result<(), String> {
        let Some((host, running)) = self.workers.get_mut(worker) else { return Ok(()) };
        match (message, *running) {
            (WorkerEvent::Ready, None) => {}
            (WorkerEvent::Measured(Ok(result)), Some(run)) => results.runs[run] = Some(*result),
            (WorkerEvent::Measured(Err(message)), Some(run)) => {
                return Err(format!("{} failed: {message}", results.name(results.experiment.run(run).0)));
            }
            (WorkerEvent::Failed(message), Some(run)) => {
                let name = results.name(results.experiment.run(run).0);
                return Err(format!(
                    "{message} It was running “{name}”. Try again with smaller numbers or a shorter run."
                ));
            }
            (WorkerEvent::Failed(message), None) => return Err(message),
            _ => return Ok(()),
        }
        *running = self.queue.next();
        if let Some(run) = *running {
            let (variant, seed) = results.experiment.run(run);
            let request = MeasureRun { script: results.experiment.variant_script(variant), seed };
            let send = self.send.clone();
            host.request(request, move |result| send.emit((worker, WorkerEvent::Measured(result))));
        }
        Ok(())
    }

    /// Estimates the remaining time, based on the finished runs once there are enough of them.
    pub(super) fn seconds_left(&self, results: &Results) -> u64 {
        let (done, total) = (results.finished_runs() - self.skipped, results.runs.len() - self.skipped);
        match done < self.workers.len() {
            true => (estimated_seconds(&results.experiment) * total as u64).div_ceil(results.runs.len() as u64),
            false => 1 + ((Date::now() - self.started_ms) / 1e3 * (total - done) as f64 / done as f64) as u64,
        }
    }
}
