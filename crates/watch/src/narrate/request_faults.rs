//! Describes `drop next`, `delay next`, and `fail next`.

use crate::script::{EventDetails, Statement};
use crate::sim::TraceEvent;
use crate::sim::request_faults::{RequestAction, RequestFault};
use crate::wire::api_name;
use terrarium_model::text::format_duration;

/// Returns the fault that fires in an event. It names the client that it hits.
pub(crate) fn fired_fault<'a>(event: &TraceEvent, details: &'a EventDetails) -> Option<&'a RequestFault> {
    match details.statement.as_deref()? {
        Statement::RequestFault(fault) if event.cause.is_some() => Some(fault),
        _ => None,
    }
}

/// Returns the sentence for a fault that has fired.
pub(crate) fn fired_text(fault: &RequestFault) -> String {
    let (verb, rest) = match fault.action {
        RequestAction::Drop => ("drops", String::new()),
        RequestAction::Delay(span) => ("delays", format!(" by {}", format_duration(span))),
        RequestAction::Fail(error) => ("fails", format!(" with {error}")),
    };
    let message = if fault.on_response { "response to" } else { "request from" };
    let (api, client) = (api_name(fault.api), fault.client.as_deref().unwrap_or("a client"));
    format!("A fault {verb} the {api} {message} {client}{rest}.")
}
