//! Runs an incident for the page.

use super::Worker;
use crate::base::syntax::plain_text;
use crate::script::Error;
use terrarium_model::incident::{IncidentRequest, IncidentResponse};
use terrarium_model::link::{Parsed, ToPage};
use terrarium_teach::incident::OnCall;

impl Worker {
    pub(super) fn serve_incident(&self, request: IncidentRequest) {
        let respond = |response| self.send(&ToPage::Parsed(Parsed::Incident(Box::new(response))));
        let failed = |error: Error| IncidentResponse::Failed(format!("Line {}: {}", error.line, error.message));
        let mut open = self.incident.borrow_mut();
        if let IncidentRequest::Open(file, attempt) = &request {
            *open = OnCall::open(&plain_text(file), attempt).map_err(|error| respond(failed(error))).ok();
        }
        let Some(incident) = open.as_mut() else { return };
        match request {
            IncidentRequest::Open(..) => respond(IncidentResponse::Briefing(incident.briefing.clone())),
            IncidentRequest::Advance(seconds) => incident.advance(seconds.into()),
            IncidentRequest::Command(line) => incident.command(&line),
            IncidentRequest::GiveUp => incident.give_up(),
            IncidentRequest::Logs(at, filter) => return respond(IncidentResponse::Logs(incident.logs(at, &filter))),
            IncidentRequest::Complete(line) => {
                let (line, completions) = incident.complete(&line);
                return respond(IncidentResponse::Completed(line, completions));
            }
            IncidentRequest::Postmortem => {
                return respond(incident.postmortem().map_or_else(failed, IncidentResponse::Postmortem));
            }
        }
        respond(IncidentResponse::Console(incident.console()));
    }
}
