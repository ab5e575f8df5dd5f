//! The REST endpoints that change state or have to wait.
//!
//! Each change is a record in the config topic. Only the leader writes there, so other workers forward the request. A
//! successful response means that the record was written, not that anything is running yet.

use super::admin::{AdminCall, AdminOperation, AdminOperationResult};
use super::config::Properties;
use super::logs::ReadTicket;
use super::plugins::Plugin;
use super::protocol::JobId;
use super::rest_queries::{self, error, not_found};
use super::routes;
use super::setup::Setup;
use super::stores::TargetState;
use super::worker::Worker;
use crate::base::{ConnId, Endpoint, Json, SimDuration, SimTime, earlier};
use crate::client::HttpCall;
use crate::machine::{ConnectFact, Ctx, Input};
use crate::wire::http::{HttpRequest, HttpResponse, NOTE_HEADER, Url, percent_encoded};
use crate::wire::{MAX_STRING_BYTES, Message};
use std::sync::Arc;

/// `DEFAULT_REST_REQUEST_TIMEOUT_MS`.
const REQUEST_TIMEOUT: SimDuration = SimDuration::from_secs(90);
/// Marks a forwarded request, so that it isn't forwarded again.
const FORWARDED_PARAMETER: &str = "forward=false";
/// Marks a request from another worker. Kafka also signs the body with this algorithm.
pub(super) const SIGNATURE_ALGORITHM_HEADER: &str = "X-Connect-Request-Signature-Algorithm";
const OFFSETS_RESET_MESSAGE: &str = "The offsets for this connector have been reset successfully";

/// A request that hasn't been answered yet.
#[derive(Clone, Debug)]
pub(super) struct PendingRequest {
    conn: ConnId,
    request: Arc<HttpRequest>,
    deadline: SimTime,
    stage: Stage,
}

#[derive(Clone, Debug)]
enum Stage {
    /// Waiting for the worker to start or for a rebalance to finish.
    New,
    /// Waiting for the worker to read back the configs that it wrote.
    Writing(HttpResponse),
    Forwarded(HttpCall),
    /// Reading the offsets topic to the end, for a request about a source's offsets.
    Reading(ReadTicket),
    /// Querying the consumer group, for a request about a sink's offsets.
    QueryingGroup(AdminCall),
    Done(HttpResponse),
}

impl PendingRequest {
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let deadline = match &self.stage {
            Stage::QueryingGroup(call) => call.next_deadline(),
            _ => None,
        };
        earlier(deadline, Some(self.deadline))
    }
}

/// A request's next stage, or an error response.
type Outcome = Result<Stage, HttpResponse>;

impl Worker {
    pub(super) fn handle_http(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        if let Input::Received(conn, Message::HttpRequest(request)) = input {
            let (conn, request) = (*conn, request.clone());
            self.requests.push(PendingRequest {
                conn,
                request,
                deadline: ctx.after(REQUEST_TIMEOUT),
                stage: Stage::New,
            });
        }
        for PendingRequest { stage, .. } in &mut self.requests {
            match stage {
                Stage::QueryingGroup(call) => call.handle(input, ctx),
                Stage::Forwarded(call) => match call.handle(input, ctx) {
                    Some(Ok(response)) => *stage = Stage::Done((*response).clone()),
                    Some(Err(_)) => *stage = Stage::Done(error(500, "IO Error trying to forward REST request")),
                    None => {}
                },
                _ => {}
            }
        }
    }

    /// Advances each request as far as possible. Requests on the same connection are handled in order.
    pub(super) fn serve_requests(&mut self, ctx: &mut Ctx<'_>) {
        for mut pending in std::mem::take(&mut self.requests) {
            if self.requests.iter().all(|other| other.conn != pending.conn) {
                let stage = std::mem::replace(&mut pending.stage, Stage::New);
                pending.stage = self.advance_request(&pending.request, stage, ctx).unwrap_or_else(Stage::Done);
            }
            match &mut pending.stage {
                Stage::Done(response) => {
                    // The worker that forwarded the request adds the note.
                    let note = routes::check(&pending.request).ok().flatten();
                    let note = note.filter(|_| !pending.request.target.contains(FORWARDED_PARAMETER));
                    response.headers.extend(note.map(|note| (NOTE_HEADER.into(), note)));
                    ctx.send(pending.conn, response.clone().into());
                }
                stage if pending.deadline <= ctx.now() => {
                    if let Stage::QueryingGroup(call) = stage {
                        call.close(ctx);
                    }
                    ctx.send(pending.conn, error(500, "Request timed out").into());
                }
                _ => self.requests.push(pending),
            }
        }
    }

    fn advance_request(&mut self, request: &HttpRequest, stage: Stage, ctx: &mut Ctx<'_>) -> Outcome {
        let segments = request.segments();
        let path: Vec<&str> = segments.iter().map(String::as_str).collect();
        let stage = match stage {
            Stage::New if self.logs.is_loaded() => self.route(request, &path, ctx)?,
            stage => stage,
        };
        match stage {
            Stage::Writing(response) if !self.logs.is_writing_configs() => Ok(Stage::Done(response)),
            Stage::Reading(ticket) if self.logs.has_read(ticket) => Ok(self.source_offsets(request, path[1], ctx)),
            Stage::QueryingGroup(mut call) => match call.drive(ctx) {
                Some(result) => Ok(sink_offsets(request, &result.map_err(|reason| error(500, &reason))?)),
                None => Ok(Stage::QueryingGroup(call)),
            },
            stage => Ok(stage),
        }
    }

    fn route(&mut self, request: &HttpRequest, path: &[&str], ctx: &mut Ctx<'_>) -> Outcome {
        routes::check(request)?;
        let has_restart_options = ["includeTasks", "onlyFailed"].iter().any(|name| is_true(request, name));
        match (request.method.as_str(), path) {
            ("GET", ["connectors", name, "offsets"]) => self.start_offsets_request(name, AdminOperation::GroupOffsets),
            ("GET", _) => {
                let json = rest_queries::handle_get(request, path, &self.logs.stores, &self.logs.cluster_id)?;
                Ok(Stage::Done(HttpResponse::json(200, &json)))
            }
            (_, ["connectors", _, "tasks" | "fence"]) if request.header(SIGNATURE_ALGORITHM_HEADER).is_none() => {
                Err(error(400, "Internal request missing required signature"))
            }
            _ if !self.is_ready(ctx.now()) || self.logs.is_writing_configs() => Ok(Stage::New),
            ("POST", ["connectors", name, "restart"]) if !has_restart_options => {
                self.restart(request, &JobId::new(name, None), ctx)
            }
            ("POST", ["connectors", name, "tasks", task, "restart"]) => {
                self.restart(request, &JobId::new(name, Some(task.parse().map_err(|_| not_found())?)), ctx)
            }
            _ if !self.member.is_leader() => forward(request, self.leader_endpoint(ctx.now()), ctx),
            _ => self.handle_mutation(request, path, ctx),
        }
    }

    /// Handles a mutating request on the leader.
    fn handle_mutation(&mut self, request: &HttpRequest, path: &[&str], ctx: &mut Ctx<'_>) -> Outcome {
        let method = request.method.as_str();
        let (name, rest) = match (method, path) {
            ("POST", ["connectors"]) => return self.create_connector(request, ctx),
            ("PUT", ["connectors", name, "config"]) => {
                return self.put_connector_config(request, name, &json_body(request)?, ctx);
            }
            (_, ["connectors", name, rest @ ..]) => (*name, rest),
            _ => return Err(not_found()),
        };
        let current_tasks = self.logs.stores.connector(name)?.tasks.clone();
        let mut set_target_state = |target: TargetState, status| {
            if target == TargetState::Stopped {
                self.logs.write_tasks(name, &[], ctx);
            }
            self.logs.write_config(format!("target-state-{name}"), Some(target.to_json()), ctx);
            HttpResponse::new(status)
        };
        Ok(Stage::Writing(match (method, rest) {
            ("PUT", ["pause"]) => set_target_state(TargetState::Paused, 202),
            ("PUT", ["resume"]) => set_target_state(TargetState::Started, 202),
            ("PUT", ["stop"]) => set_target_state(TargetState::Stopped, 204),
            ("DELETE", []) => {
                self.logs.write_config(format!("connector-{name}"), None, ctx);
                self.logs.write_config(format!("target-state-{name}"), None, ctx);
                HttpResponse::new(204)
            }
            ("DELETE", ["offsets"]) => return self.reset_offsets(name, ctx),
            ("POST", ["restart"]) => {
                let (include_tasks, only_failed) = (is_true(request, "includeTasks"), is_true(request, "onlyFailed"));
                let should_restart = |job: &JobId, state: &str| {
                    (include_tasks || job.task.is_none()) && (state == "FAILED" || !only_failed)
                };
                let status = self.logs.stores.connector_status(name, should_restart)?;
                let value =
                    Json::object([("include-tasks", include_tasks.into()), ("only-failed", only_failed.into())]);
                self.logs.write_config(format!("restart-connector-{name}"), Some(value), ctx);
                HttpResponse::json(202, &status)
            }
            ("POST", ["tasks"]) => {
                let tasks = json_body(request)?
                    .elements()
                    .and_then(|elements| elements.iter().map(Properties::from_json).collect());
                let tasks: Vec<Properties> =
                    tasks.ok_or_else(|| error(400, "Task configs must be a list of objects"))?;
                if *tasks != *current_tasks && self.logs.stores.target_state(name) == TargetState::Started {
                    self.logs.write_tasks(name, &tasks, ctx);
                }
                HttpResponse::new(204)
            }
            _ => not_found(),
        }))
    }

    fn create_connector(&mut self, request: &HttpRequest, ctx: &mut Ctx<'_>) -> Outcome {
        let body = json_body(request)?;
        let Json::Object(fields) = &body else { return Err(error(500, "The request body must be an object")) };
        if let Some((other, _)) = fields.iter().find(|it| !matches!(&*it.0, "name" | "config" | "initial_state")) {
            let known = "3 known properties: \"config\", \"name\", \"initial_state\"";
            return Err(error(500, &format!("Unrecognized field \"{other}\", not marked as ignorable ({known})")));
        }
        if body.field("initial_state").is_some() {
            return Err(error(501, "initial_state isn't simulated."));
        }
        let name = body.field("name").and_then(Json::text).unwrap_or_default().trim();
        self.put_connector_config(request, name, body.field("config").unwrap_or(&Json::Null), ctx)
    }

    fn put_connector_config(&mut self, request: &HttpRequest, name: &str, config: &Json, ctx: &mut Ctx<'_>) -> Outcome {
        let config = config_with_name(name, config)?;
        let setup = Setup::parse(&JobId::new(name, None), &config, &self.config);
        let Setup { plugin, source, mut notes, .. } = setup.map_err(|(status, message)| error(status, &message))?;
        if matches!(plugin, Plugin::JdbcSource | Plugin::Debezium) && source.tables(&self.systems).is_empty() {
            notes.push("No table in the simulated database matches this config yet. Create one with `sql`".into());
        }
        let mut response = HttpResponse::json(200, &self.logs.stores.connector_info(name, &config));
        if !self.has_connector(name) {
            let host = request.header("Host").unwrap_or_default();
            response = response.with_header("Location", &format!("http://{host}/connectors/{}", percent_encoded(name)));
            response.status = 201;
        } else if request.method == "POST" {
            return Err(error(409, &format!("Connector {name} already exists")));
        }
        response.headers.extend(notes.into_iter().map(|note| (NOTE_HEADER.into(), note)));
        let value = Json::object([("properties", config.to_json())]);
        self.logs.write_config(format!("connector-{name}"), Some(value), ctx);
        Ok(Stage::Writing(response))
    }

    /// Restarts a connector or task, or forwards the request to the worker that runs it.
    fn restart(&mut self, request: &HttpRequest, id: &JobId, ctx: &mut Ctx<'_>) -> Outcome {
        if self.logs.stores.config(id).is_none() {
            return Err(error(404, &format!("Unknown {}: {id}", if id.task.is_some() { "task" } else { "connector" })));
        }
        if let Some(job) = self.jobs.iter_mut().find(|job| job.id == *id) {
            job.needs_restart = true;
            return Ok(Stage::Done(HttpResponse::new(204)));
        }
        let owner = self.logs.stores.status(id, "worker_id").and_then(|id| Url::parse(&format!("http://{id}/")).ok());
        forward(request, owner.map(|url| url.endpoint), ctx)
    }

    fn start_offsets_request(&mut self, name: &str, group_operation: fn(String) -> AdminOperation) -> Outcome {
        let config = &self.logs.stores.connector(name)?.config;
        Ok(match Plugin::from_config(config).is_some_and(Plugin::is_sink) {
            true => {
                let group = config.get("consumer.override.group.id").map_or(format!("connect-{name}"), Into::into);
                Stage::QueryingGroup(self.logs.admin_call(group_operation(group)))
            }
            false => Stage::Reading(self.logs.read_to_end()),
        })
    }

    fn reset_offsets(&mut self, name: &str, ctx: &mut Ctx<'_>) -> Outcome {
        if self.logs.stores.target_state(name) != TargetState::Stopped {
            let message = format!(
                "Connectors must be in the STOPPED state before their offsets can be modified. This can be done for the \
                 specified connector by issuing a 'PUT' request to the '/connectors/{name}/stop' endpoint"
            );
            return Err(error(400, &message));
        }
        ctx.fact(ConnectFact::OffsetsReset { connector: name.into() }.into());
        self.start_offsets_request(name, AdminOperation::DeleteGroup)
    }

    fn source_offsets(&mut self, request: &HttpRequest, name: &str, ctx: &mut Ctx<'_>) -> Stage {
        let stored = self.logs.stores.offsets.iter().filter(|((connector, _), _)| **connector == *name);
        let stored: Vec<(String, Json)> = stored.map(|((_, key), offset)| (key.clone(), offset.clone())).collect();
        if request.method == "DELETE" {
            for (key, _) in stored.iter() {
                self.logs.write_offset(name, key, None, ctx);
            }
        }
        offsets_response(
            request,
            stored.into_iter().map(|(key, offset)| (Json::parse(&key).unwrap_or(Json::Null), offset)).collect(),
        )
    }
}

fn sink_offsets(request: &HttpRequest, result: &AdminOperationResult) -> Stage {
    let entries = result.offsets.iter().map(|(tp, offset)| {
        let partition = Json::object([("kafka_partition", tp.partition.into()), ("kafka_topic", (&*tp.topic).into())]);
        (partition, Json::object([("kafka_offset", (*offset).into())]))
    });
    offsets_response(request, entries.collect())
}

fn offsets_response(request: &HttpRequest, entries: Vec<(Json, Json)>) -> Stage {
    let entries =
        entries.into_iter().map(|(partition, offset)| Json::object([("partition", partition), ("offset", offset)]));
    let field = if request.method == "DELETE" {
        ("message", OFFSETS_RESET_MESSAGE.into())
    } else {
        ("offsets", Json::array(entries))
    };
    Stage::Done(HttpResponse::json(200, &Json::object([field])))
}

fn forward(request: &HttpRequest, to: Option<Endpoint>, ctx: &mut Ctx<'_>) -> Outcome {
    let Some(to) = to.filter(|_| !request.target.contains(FORWARDED_PARAMETER)) else {
        return Err(error(409, "Cannot complete request because of a conflicting operation (e.g. worker rebalance)"));
    };
    let mut request = request.clone();
    request.target += &format!("{}{FORWARDED_PARAMETER}", if request.target.contains('?') { '&' } else { '?' });
    Ok(Stage::Forwarded(HttpCall::start(&to, request, REQUEST_TIMEOUT, ctx)))
}

fn is_true(request: &HttpRequest, name: &str) -> bool {
    request.query(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
}

fn json_body(request: &HttpRequest) -> Result<Json, HttpResponse> {
    let media_type = request.header("Content-Type").and_then(|value| value.split(';').next());
    if !media_type.is_none_or(|kind| kind.trim().eq_ignore_ascii_case("application/json")) {
        return Err(error(415, "HTTP 415 Unsupported Media Type"));
    }
    request.json().map_err(|reason| error(500, &reason))
}

/// Returns a connector's config with `name` set.
fn config_with_name(name: &str, config: &Json) -> Result<Properties, HttpResponse> {
    let config = Properties::from_json(config);
    let mut config =
        config.ok_or_else(|| error(500, "A connector's config must be a JSON object with string values"))?;
    if let Some(other) = config.get("name").filter(|other| *other != name) {
        let message =
            format!("Connector name configuration ({other}) doesn't match connector name in the URL ({name})");
        return Err(error(400, &message));
    }
    // Workers send connector names to each other in the group's assignment.
    if name.len() > MAX_STRING_BYTES {
        let length = name.len();
        let message = format!("Invalid connector name: it is {length} bytes long, but the limit is {MAX_STRING_BYTES}");
        return Err(error(400, &message));
    }
    config.set("name", name);
    Ok(config)
}
