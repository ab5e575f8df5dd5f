//! Passes each request from the page to its handler, and sends the response.

use super::{Worker, post};
use crate::base::SimDuration;
use crate::base::syntax::plain_text;
use crate::explore::{check_durability, experiment};
use crate::run::Run;
use crate::script::{Error, Script};
use std::marker::PhantomData;
use std::rc::Rc;
use terrarium_errors::{annotate, explain};
use terrarium_model::forms::Owner;
use terrarium_model::lesson::SettingValues;
use terrarium_model::link::{Answer, AnyRequest, Question, Request, WorkerMessage, encode};
use terrarium_teach::export::export;
use terrarium_teach::incident::OnCall;
use terrarium_teach::lesson::{lesson_of, lesson_of_file, time_to_solve};
use terrarium_watch::activity::{activity, episodes};
use terrarium_watch::history::{explain_state, lag_history, log_page};
use terrarium_watch::queries;
use wasm_bindgen_futures::spawn_local;

/// Sends a request's response when it's dropped. If `respond` wasn't called, the page learns that there is none.
pub(super) struct Responder<R> {
    id: u32,
    body: Option<Vec<u8>>,
    request: PhantomData<R>,
}

impl<R: Request> Responder<R> {
    fn new(id: u32, _request: &R) -> Self {
        Self { id, body: None, request: PhantomData }
    }

    pub(super) fn respond(mut self, response: &R::Response) {
        self.body = Some(encode(response));
    }
}

impl<R> Drop for Responder<R> {
    fn drop(&mut self) {
        post(&WorkerMessage::Response { id: self.id, body: self.body.take() });
    }
}

fn respond<R: Request>(id: u32, request: &R, response: R::Response) {
    Responder::new(id, request).respond(&response);
}

/// Responds, unless the request no longer applies.
fn try_respond<R: Request>(id: u32, request: &R, response: Option<R::Response>) {
    let responder = Responder::new(id, request);
    if let Some(response) = response {
        responder.respond(&response);
    }
}

fn with_line_number(error: Error) -> (u32, String) {
    (error.line, error.message)
}

impl Worker {
    pub(super) fn serve(self: Rc<Self>, id: u32, request: AnyRequest) {
        match request {
            AnyRequest::RunCommand(it) => self.run_command(&it, Responder::new(id, &it)),
            AnyRequest::RunPreviewCommand(it) => respond(id, &it, self.run_preview_command(&it.line)),
            AnyRequest::ChangeBreakpoints(it) => respond(id, &it, self.change_breakpoints(&it.line)),
            AnyRequest::AllowProgram(it) => {
                spawn_local(async move { respond(id, &it, crate::programs::allow_program(&it.source).await) })
            }

            AnyRequest::Ask(it) => try_respond(id, &it, self.answer(&it.question)),
            AnyRequest::GetActivity(it) => self.report(id, &it, |run| activity(run.branches.open(), it.at)),
            AnyRequest::GetEpisodes(it) => {
                self.report(id, &it, |run| episodes::list(&run.branches, it.end, it.playhead, it.chosen))
            }
            AnyRequest::GetLostRecords(it) => {
                self.report(id, &it, |run| episodes::diverged_logs(run.branches.open(), it.loss))
            }
            AnyRequest::CompareRerun(it) => {
                self.report(id, &it, |run| episodes::compare(&run.branches, it.original, it.group.as_deref()))
            }
            AnyRequest::ExplainState(it) => self.report(id, &it, |run| explain_state(run.watch(), &it.subject, it.at)),
            AnyRequest::GetLag(it) => self.report(id, &it, |run| lag_history(run.watch(), &it.group, &it.partitions)),
            AnyRequest::GetLogs(it) => self.report(id, &it, |run| log_page(run.watch(), it.at, &it.filter, annotate)),
            AnyRequest::GetOperatorMetrics(it) => {
                self.report(id, &it, |run| crate::sim::operator_metrics(run.full_session().world()))
            }
            AnyRequest::GetSettingValues(it) => try_respond(id, &it, self.setting_values(&it.settings)),
            AnyRequest::GetTimeToSolve(it) => respond(id, &it, self.time_to_solve(it.goals_done)),
            AnyRequest::GetSetup(it) => self.report(id, &it, |run| crate::explorer::setup_of(run.full_session())),
            AnyRequest::AnalyzeHistory(it) => self.start_analysis(Responder::new(id, &it)),
            AnyRequest::GradeTask(it) => spawn_local(self.grade(Responder::new(id, &it), it.file, it.seed)),

            AnyRequest::Save(it) => spawn_local(async move {
                self.save(true).await;
                respond(id, &it, ());
            }),
            AnyRequest::Share(it) => try_respond(id, &it, self.share_link()),
            AnyRequest::Fork(it) => try_respond(id, &it, self.fork(&it.title)),
            AnyRequest::OpenRecording(it) => {
                spawn_local(async move { respond(id, &it, self.open_recording(&it.bytes).await) });
            }
            AnyRequest::OpenLink(it) => spawn_local(async move { respond(id, &it, self.open_link(&it.link).await) }),
            AnyRequest::ExportSave(it) => match it.key.clone() {
                Some(key) => spawn_local(async move { try_respond(id, &it, self.export(key).await) }),
                None => self.report(id, &it, |run| (run.title(), run.to_save().2)),
            },
            AnyRequest::ExportFiles(it) => self.report(id, &it, |run| export(run.full_session(), it.format)),
            AnyRequest::RecordLesson(it) => self.report(id, &it, |run| lesson_of(run.full_session(), None)),

            AnyRequest::Ping(it) => respond(id, &it, ()),
            AnyRequest::ParseScript(it) => {
                respond(id, &it, Script::parse(&it.text).map(|script| script.title).map_err(with_line_number))
            }
            AnyRequest::ParseConfig(it) => {
                respond(id, &it, queries::parse_config(&it.name, &it.text, it.cluster.as_deref()))
            }
            AnyRequest::ParseDescribeOutput(it) => {
                respond(id, &it, queries::parse_describe_output(&it.name, &it.text, &it.racks, it.outage.as_ref()))
            }
            AnyRequest::ParseLesson(it) => respond(id, &it, lesson_of_file(&it.bytes)),
            AnyRequest::CheckTopicConfigs(it) => respond(id, &it, queries::topic_configs_error(&it.text)),
            AnyRequest::ExplainLog(it) => respond(id, &it, explain(&it.log).map_err(str::to_owned)),

            AnyRequest::ParseExperiment(it) => {
                let planned = experiment::plan(experiment::question(&it.text).unwrap_or(&it.text));
                respond(id, &it, planned.map(Box::new).map_err(with_line_number));
            }
            AnyRequest::ParseClusterNumbers(it) => respond(id, &it, queries::cluster_numbers(&it.text)),
            AnyRequest::CheckExperimentForm(it) => respond(id, &it, queries::check_experiment_form(&it.draft).into()),
            AnyRequest::MeasureRun(it) => {
                respond(id, &it, experiment::run(&it.script, it.seed).map(Box::new).map_err(|error| error.message))
            }

            AnyRequest::OpenIncident(it) => {
                self.incident.take();
                let opened = OnCall::open(&plain_text(&it.file), &it.attempt).map(|mut incident| {
                    let response = (incident.briefing.clone(), incident.console());
                    self.incident.replace(Some(incident));
                    response
                });
                respond(id, &it, opened.map_err(with_line_number));
            }
            AnyRequest::AdvanceIncident(it) => self.with_incident(id, &it, |incident| {
                incident.advance(it.seconds.into());
                incident.console()
            }),
            AnyRequest::RunIncidentCommand(it) => self.with_incident(id, &it, |incident| {
                incident.command(&it.line);
                incident.console()
            }),
            AnyRequest::GiveUpIncident(it) => self.with_incident(id, &it, |incident| {
                incident.give_up();
                incident.console()
            }),
            AnyRequest::GetIncidentLogs(it) => self.with_incident(id, &it, |incident| incident.logs(it.at, &it.filter)),
            AnyRequest::CompleteIncidentCommand(it) => {
                self.with_incident(id, &it, |incident| incident.complete(&it.line))
            }
            AnyRequest::GetPostmortem(it) => {
                self.with_incident(id, &it, |incident| incident.postmortem().map_err(with_line_number))
            }
        }
    }

    /// Responds with a report on the open session.
    fn report<R: Request>(&self, id: u32, request: &R, make: impl FnOnce(&Run) -> R::Response) {
        try_respond(id, request, self.run.borrow().as_ref().map(make));
    }

    fn with_incident<R: Request>(&self, id: u32, request: &R, act: impl FnOnce(&mut OnCall) -> R::Response) {
        try_respond(id, request, self.incident.borrow_mut().as_mut().map(act));
    }

    fn setting_values(&self, settings: &[(Owner, String)]) -> Option<Vec<SettingValues>> {
        let (start, run) = (self.challenge_start.borrow(), self.run.borrow());
        let worlds = [start.as_ref()?.world(), run.as_ref()?.watch().session().world()];
        let values = |(owner, name): &(Owner, String)| worlds.map(|it| queries::effective_setting(it, owner, name));
        Some(settings.iter().map(values).collect())
    }

    fn time_to_solve(&self, goals_done: usize) -> Option<SimDuration> {
        self.finish_seeking();
        let (lesson, run) = (self.comparison.lesson.borrow(), self.run.borrow());
        time_to_solve(&lesson.as_ref()?.0, run.as_ref()?.watch().session(), goals_done)
    }

    fn answer(&self, question: &Question) -> Option<Answer> {
        // A challenge is judged exactly where the page has paused.
        if matches!(question, Question::Holds(_) | Question::Until(_)) {
            self.finish_seeking();
        }

        let run = self.run.borrow();
        let watch = run.as_ref()?.watch();
        let mut answer = watch.answer(question);
        if let (Some(case), Answer::Holds(results)) = (self.incident_case.borrow().as_ref(), &mut answer) {
            check_durability(case, watch.session().world(), results);
        }
        Some(answer)
    }
}
