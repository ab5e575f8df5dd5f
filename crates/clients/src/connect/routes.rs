//! The endpoints of Connect's REST API, and which of them are simulated.

use super::rest_queries::{error, not_found};
use super::settings::NOT_SIMULATED;
use crate::client::http::unread_parameters;
use crate::wire::http::{HttpRequest, HttpResponse};

/// Each path, with its simulated methods, its other methods, and the query parameters that are read.
const ROUTES: [(&str, &str, &str, &[&str]); 22] = [
    ("", "GET", "", &[]),
    ("health", "", "GET", &[]),
    ("admin/loggers", "", "GET", &[]),
    ("admin/loggers/*", "", "GET PUT", &[]),
    ("connector-plugins", "GET", "", &[]),
    ("connector-plugins/*/config", "", "GET", &[]),
    ("connector-plugins/*/config/validate", "", "PUT", &[]),
    ("connectors", "GET POST", "", &["expand", "forward"]),
    ("connectors/*", "GET DELETE", "", &["forward"]),
    ("connectors/*/config", "GET PUT", "PATCH", &["forward"]),
    ("connectors/*/fence", "PUT", "", &[]),
    ("connectors/*/offsets", "GET DELETE", "PATCH", &["forward"]),
    ("connectors/*/pause", "PUT", "", &["forward"]),
    ("connectors/*/restart", "POST", "", &["includeTasks", "onlyFailed", "forward"]),
    ("connectors/*/resume", "PUT", "", &["forward"]),
    ("connectors/*/status", "GET", "", &[]),
    ("connectors/*/stop", "PUT", "", &["forward"]),
    ("connectors/*/tasks", "GET POST", "", &["forward"]),
    ("connectors/*/tasks/*/restart", "POST", "", &["forward"]),
    ("connectors/*/tasks/*/status", "GET", "", &[]),
    ("connectors/*/topics", "", "GET", &[]),
    ("connectors/*/topics/reset", "", "PUT", &[]),
];

/// Checks that a request's endpoint exists and is simulated. Returns a note if it has parameters with no effect.
pub(super) fn check(request: &HttpRequest) -> Result<Option<String>, HttpResponse> {
    let path = request.segments();
    let matches_path = |pattern: &str| {
        let parts = || pattern.split_terminator('/');
        parts().count() == path.len() && parts().zip(&path).all(|(part, given)| part == "*" || part == given)
    };
    let (_, simulated, unsimulated, parameters) =
        ROUTES.iter().find(|route| matches_path(route.0)).ok_or_else(not_found)?;
    let has_method = |methods: &str| methods.split_whitespace().any(|method| method == request.method);
    if has_method(simulated) {
        Ok(unread_parameters(request, parameters))
    } else if has_method(unsimulated) || has_method("HEAD OPTIONS") {
        Err(error(NOT_SIMULATED, &format!("{} isn't simulated.", request.summary())))
    } else {
        let allowed = Vec::from_iter(simulated.split_whitespace().chain(unsimulated.split_whitespace()));
        Err(error(405, "HTTP 405 Method Not Allowed").with_header("Allow", &allowed.join(", ")))
    }
}
