//! The read-only endpoints of Connect's REST API. Any worker can serve them from its view of the internal topics.

use super::VERSION;
use super::config::Properties;
use super::plugins::Plugin;
use super::protocol::JobId;
use super::stores::{Connector, Stores};
use crate::base::Json;
use crate::wire::http::{HttpRequest, HttpResponse};

/// Builds an error response in Connect's format.
pub(super) fn error(status: u16, message: &str) -> HttpResponse {
    HttpResponse::json(status, &Json::object([("error_code", i32::from(status).into()), ("message", message.into())]))
}

pub(super) fn not_found() -> HttpResponse {
    error(404, "HTTP 404 Not Found")
}

/// Handles all GET requests except those for offsets.
pub(super) fn handle_get(
    request: &HttpRequest,
    path: &[&str],
    stores: &Stores,
    cluster_id: &str,
) -> Result<Json, HttpResponse> {
    let plugin_json = |plugin: Plugin| {
        Json::object([("class", plugin.class().into()), ("type", plugin.kind().into()), ("version", VERSION.into())])
    };
    Ok(match *path {
        [] => {
            let commit = "be816b82d25370ce".into();
            Json::object([("version", VERSION.into()), ("commit", commit), ("kafka_cluster_id", cluster_id.into())])
        }
        ["connector-plugins"] => Json::array(Plugin::ALL.map(plugin_json)),
        ["connectors"] if request.query("expand").is_some() => expanded_connectors(request, stores),
        ["connectors"] => Json::array(stores.connectors.keys().map(|name| &**name)),
        ["connectors", name] => stores.connector_info(name, &stores.connector(name)?.config),
        ["connectors", name, "config"] => stores.connector(name)?.config.to_json(),
        ["connectors", name, "status"] => stores.connector_status(name, |_, _| false)?,
        ["connectors", name, "tasks"] => {
            let task = |(n, config): (usize, &Properties)| {
                Json::object([("id", task_id(name, n)), ("config", config.to_json())])
            };
            Json::array(stores.connector(name)?.tasks.iter().enumerate().map(task))
        }
        ["connectors", name, "tasks", task, "status"] => {
            let job = JobId::new(name, Some(task.parse().map_err(|_| not_found())?));
            stores
                .job_status(&job, |_, _| false)
                .ok_or_else(|| error(404, &format!("No status found for task {job}")))?
        }
        _ => return Err(not_found()),
    })
}

fn expanded_connectors(request: &HttpRequest, stores: &Stores) -> Json {
    let wants = |part: &str| request.target.split(['?', '&']).any(|it| it.strip_prefix("expand=") == Some(part));
    let expand = |name: &str, connector: &Connector| {
        let status = stores.connector_status(name, |_, _| false).ok().filter(|_| wants("status"));
        let info = wants("info").then(|| ("info", stores.connector_info(name, &connector.config)));
        Json::object(status.map(|status| ("status", status)).into_iter().chain(info))
    };
    Json::object(stores.connectors.iter().map(|(name, connector)| (&**name, expand(name, connector))))
}

fn task_id(connector: &str, task: usize) -> Json {
    Json::object([("connector", connector.into()), ("task", (task as i64).into())])
}

fn connector_type(config: Option<&Properties>) -> Json {
    config.and_then(Plugin::from_config).map_or("unknown", Plugin::kind).into()
}

impl Stores {
    pub(super) fn connector(&self, name: &str) -> Result<&Connector, HttpResponse> {
        self.connectors.get(name).ok_or_else(|| error(404, &format!("Connector {name} not found")))
    }

    pub(super) fn connector_info(&self, name: &str, config: &Properties) -> Json {
        let tasks = (0..self.connectors.get(name).map_or(0, |it| it.tasks.len())).map(|task| task_id(name, task));
        let tasks = Json::array(tasks);
        Json::object([
            ("name", name.into()),
            ("config", config.to_json()),
            ("tasks", tasks),
            ("type", connector_type(Some(config))),
        ])
    }

    /// Builds a connector's status. Given a job and its state, `is_restarting` decides whether to show it as `RESTARTING`.
    pub(super) fn connector_status(
        &self,
        name: &str,
        is_restarting: impl Fn(&JobId, &str) -> bool,
    ) -> Result<Json, HttpResponse> {
        let status = self.job_status(&JobId::new(name, None), &is_restarting);
        let status = status.ok_or_else(|| error(404, &format!("No status found for connector {name}")))?;
        let tasks = self.statuses.keys().filter(|job| *job.connector == *name && job.task.is_some());
        let tasks = Json::array(tasks.filter_map(|job| self.job_status(job, &is_restarting)));
        let kind = connector_type(self.connectors.get(name).map(|it| &*it.config));
        Ok(Json::object([("name", name.into()), ("connector", status), ("tasks", tasks), ("type", kind)]))
    }

    fn job_status(&self, job: &JobId, should_restart: impl Fn(&JobId, &str) -> bool) -> Option<Json> {
        let state = self.status(job, "state")?;
        let is_restarting = should_restart(job, state);
        let field = |name| self.status(job, name).map(|value| (name, value.into()));
        let fields = [
            job.task.map(|task| ("id", task.into())),
            Some(("state", if is_restarting { "RESTARTING" } else { state }.into())),
            field("worker_id"),
            field("version").or(Some(("version", Json::Null))),
            field("trace").filter(|_| !is_restarting),
        ];
        Some(Json::object(fields.into_iter().flatten()))
    }
}
