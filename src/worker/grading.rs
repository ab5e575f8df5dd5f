//! Runs an open task's test in slices, so that the worker keeps responding.

use super::Worker;
use crate::programs::allow_source;
use crate::requests::Responder;
use std::rc::Rc;
use terrarium_model::link::requests::GradeTask;
use terrarium_model::open_task::{Grade, OpenTask};
use terrarium_teach::grading::{Grading, submitted_source};

impl Worker {
    /// Grades an open task: tests the session as it is at the playhead, and sends the page its grade.
    pub(super) async fn grade(self: Rc<Self>, responder: Responder<GradeTask>, file: String, seed: u64) {
        match self.start_grading(&file, seed).await {
            Ok(mut grading) => {
                let mut responder = Some(responder);
                self.run_in_slices(move |_| {
                    if let Some(grade) = grading.advance()
                        && let Some(responder) = responder.take()
                    {
                        responder.respond(&grade);
                    }
                    responder.is_some()
                });
            }
            Err(reason) => responder.respond(&Grade { seed, failures: vec![reason], link: None }),
        }
    }

    async fn start_grading(&self, file: &str, seed: u64) -> Result<Grading, String> {
        let task = OpenTask::parse(file).ok_or("This task’s file is damaged.")?;
        self.finish_seeking();
        let session = self.run.borrow().as_ref().map(|run| run.branches.open().watch.session().clone());
        let session = session.ok_or("The cluster is still starting.")?;
        if let Some(source) = submitted_source(&task, &session) {
            allow_source(&source).await.map_err(|_| "Your program can’t start. Click Run in the editor to see why.")?;
        }
        Grading::new(&task, &session, seed)
    }
}
