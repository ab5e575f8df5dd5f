//! The REST endpoints that change state or have to wait.
//!
//! Each change is a record in the config topic. Only the leader writes there, so other workers forward the request. A
//! successful response means that the record was written, not that anything is running yet.

use super::admin::{AdminCall, AdminOperation, AdminOperationResult};
use super::answers::{self, error, not_found};
use super::config::Properties;
use super::logs::Ticket;
use super::plugins::Plugin;
use super::protocol::JobId;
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
const TIMEOUT: SimDuration = SimDuration::from_secs(90);
/// Marks a forwarded request, so that it isn't forwarded again.
const FORWARDED: &str = "forward=false";
/// Marks a request from another worker. Kafka also signs the body with this algorithm.
pub(super) const SIGNED: &str = "X-Connect-Request-Signature-Algorithm";
const RESET: &str = "The offsets for this connector have been reset successfully";

/// A request that hasn't been answered yet.
#[derive(Clone, Debug)]
pub(super) struct Pending {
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
    Reading(Ticket),
    /// Querying the consumer group, for a request about a sink's offsets.
    Asking(AdminCall),
    Answered(HttpResponse),
}

impl Pending {
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let own = match &self.stage {
            Stage::Asking(call) => call.next_deadline(),
            _ => None,
        };
        earlier(own, Some(self.deadline))
    }
}

/// A request's next stage, or an error response.
type Outcome = Result<Stage, HttpResponse>;

impl Worker {
    pub(super) fn hear_http(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        if let Input::Received(conn, Message::HttpRequest(request)) = input {
            let (conn, request) = (*conn, request.clone());
            self.requests.push(Pending { conn, request, deadline: ctx.after(TIMEOUT), stage: Stage::New });
        }
        for Pending { stage, .. } in &mut self.requests {
            match stage {
                Stage::Asking(call) => call.handle(input, ctx),
                Stage::Forwarded(call) => match call.handle(input, ctx) {
                    Some(Ok(response)) => *stage = Stage::Answered((*response).clone()),
                    Some(Err(_)) => *stage = Stage::Answered(error(500, "IO Error trying to forward REST request")),
                    None => {}
                },
                _ => {}
            }
        }
    }

    /// Advances each request as far as possible. Requests on the same connection are handled in order.
    pub(super) fn serve(&mut self, ctx: &mut Ctx<'_>) {
        for mut pending in std::mem::take(&mut self.requests) {
            if self.requests.iter().all(|before| before.conn != pending.conn) {
                let stage = std::mem::replace(&mut pending.stage, Stage::New);
                pending.stage = self.advance(&pending.request, stage, ctx).unwrap_or_else(Stage::Answered);
            }
            match &mut pending.stage {
                Stage::Answered(response) => {
                    // The worker that forwarded the request adds the note.
                    let note = routes::check(&pending.request).ok().flatten();
                    let note = note.filter(|_| !pending.request.target.contains(FORWARDED));
                    response.headers.extend(note.map(|note| (NOTE_HEADER.into(), note)));
                    ctx.send(pending.conn, response.clone().into());
                }
                stage if pending.deadline <= ctx.now() => {
                    if let Stage::Asking(call) = stage {
                        call.close(ctx);
                    }
                    ctx.send(pending.conn, error(500, "Request timed out").into());
                }
                _ => self.requests.push(pending),
            }
        }
    }

    fn advance(&mut self, request: &HttpRequest, stage: Stage, ctx: &mut Ctx<'_>) -> Outcome {
        let segments = request.segments();
        let path: Vec<&str> = segments.iter().map(String::as_str).collect();
        let stage = match stage {
            Stage::New if self.logs.is_loaded() => self.route(request, &path, ctx)?,
            stage => stage,
        };
        match stage {
            Stage::Writing(response) if !self.logs.is_writing_configs() => Ok(Stage::Answered(response)),
            Stage::Reading(ticket) if self.logs.has_read(ticket) => Ok(self.source_offsets(request, path[1], ctx)),
            Stage::Asking(mut call) => match call.drive(ctx) {
                Some(found) => Ok(sink_offsets(request, &found.map_err(|why| error(500, &why))?)),
                None => Ok(Stage::Asking(call)),
            },
            stage => Ok(stage),
        }
    }

    fn route(&mut self, request: &HttpRequest, path: &[&str], ctx: &mut Ctx<'_>) -> Outcome {
        routes::check(request)?;
        let restarts_more = ["includeTasks", "onlyFailed"].iter().any(|name| is_true(request, name));
        match (request.method.as_str(), path) {
            ("GET", ["connectors", name, "offsets"]) => self.offsets(name, AdminOperation::GroupOffsets),
            ("GET", _) => {
                let json = answers::get(request, path, &self.logs.stores, &self.logs.cluster_id)?;
                Ok(Stage::Answered(HttpResponse::json(200, &json)))
            }
            (_, ["connectors", _, "tasks" | "fence"]) if request.header(SIGNED).is_none() => {
                Err(error(400, "Internal request missing required signature"))
            }
            _ if !self.is_ready(ctx.now()) || self.logs.is_writing_configs() => Ok(Stage::New),
            ("POST", ["connectors", name, "restart"]) if !restarts_more => {
                self.restart(request, &JobId::new(name, None), ctx)
            }
            ("POST", ["connectors", name, "tasks", task, "restart"]) => {
                self.restart(request, &JobId::new(name, Some(task.parse().map_err(|_| not_found())?)), ctx)
            }
            _ if !self.member.is_leader() => forward(request, self.leader(ctx.now()), ctx),
            _ => self.change(request, path, ctx),
        }
    }

    /// Handles a mutating request on the leader.
    fn change(&mut self, request: &HttpRequest, path: &[&str], ctx: &mut Ctx<'_>) -> Outcome {
        let method = request.method.as_str();
        let (name, rest) = match (method, path) {
            ("POST", ["connectors"]) => return self.create(request, ctx),
            ("PUT", ["connectors", name, "config"]) => return self.configure(request, name, &body(request)?, ctx),
            (_, ["connectors", name, rest @ ..]) => (*name, rest),
            _ => return Err(not_found()),
        };
        let known = self.logs.stores.connector(name)?.tasks.clone();
        let mut aim = |target: TargetState, status| {
            if target == TargetState::Stopped {
                self.logs.write_tasks(name, &[], ctx);
            }
            self.logs.write_config(format!("target-state-{name}"), Some(target.json()), ctx);
            HttpResponse::new(status)
        };
        Ok(Stage::Writing(match (method, rest) {
            ("PUT", ["pause"]) => aim(TargetState::Paused, 202),
            ("PUT", ["resume"]) => aim(TargetState::Started, 202),
            ("PUT", ["stop"]) => aim(TargetState::Stopped, 204),
            ("DELETE", []) => {
                self.logs.write_config(format!("connector-{name}"), None, ctx);
                self.logs.write_config(format!("target-state-{name}"), None, ctx);
                HttpResponse::new(204)
            }
            ("DELETE", ["offsets"]) => return self.reset_offsets(name, ctx),
            ("POST", ["restart"]) => {
                let (tasks, failed) = (is_true(request, "includeTasks"), is_true(request, "onlyFailed"));
                let restarts =
                    |job: &JobId, state: &str| (tasks || job.task.is_none()) && (state == "FAILED" || !failed);
                let status = self.logs.stores.connector_status(name, restarts)?;
                let value = Json::object([("include-tasks", tasks.into()), ("only-failed", failed.into())]);
                self.logs.write_config(format!("restart-connector-{name}"), Some(value), ctx);
                HttpResponse::json(202, &status)
            }
            ("POST", ["tasks"]) => {
                let tasks = body(request)?.elements().and_then(|all| all.iter().map(Properties::from_json).collect());
                let tasks: Vec<Properties> =
                    tasks.ok_or_else(|| error(400, "Task configs must be a list of objects"))?;
                if *tasks != *known && self.logs.stores.target(name) == TargetState::Started {
                    self.logs.write_tasks(name, &tasks, ctx);
                }
                HttpResponse::new(204)
            }
            _ => not_found(),
        }))
    }

    fn create(&mut self, request: &HttpRequest, ctx: &mut Ctx<'_>) -> Outcome {
        let body = body(request)?;
        let Json::Object(fields) = &body else { return Err(error(500, "The request body must be an object")) };
        if let Some((other, _)) = fields.iter().find(|it| !matches!(&*it.0, "name" | "config" | "initial_state")) {
            let known = "3 known properties: \"config\", \"name\", \"initial_state\"";
            return Err(error(500, &format!("Unrecognized field \"{other}\", not marked as ignorable ({known})")));
        }
        if body.field("initial_state").is_some() {
            return Err(error(501, "initial_state isn't simulated."));
        }
        let name = body.field("name").and_then(Json::text).unwrap_or_default().trim();
        self.configure(request, name, body.field("config").unwrap_or(&Json::Null), ctx)
    }

    fn configure(&mut self, request: &HttpRequest, name: &str, config: &Json, ctx: &mut Ctx<'_>) -> Outcome {
        let config = named(name, config)?;
        let setup = Setup::read(&JobId::new(name, None), &config, &self.config);
        let Setup { plugin, source, mut notes, .. } = setup.map_err(|(status, message)| error(status, &message))?;
        if matches!(plugin, Plugin::JdbcSource | Plugin::Debezium) && source.tables(&self.systems).is_empty() {
            notes.push("No table in the simulated database matches this config yet. Create one with `sql`".into());
        }
        let mut response = HttpResponse::json(200, &self.logs.stores.info(name, &config));
        if !self.knows(name) {
            let host = request.header("Host").unwrap_or_default();
            response = response.with_header("Location", &format!("http://{host}/connectors/{}", percent_encoded(name)));
            response.status = 201;
        } else if request.method == "POST" {
            return Err(error(409, &format!("Connector {name} already exists")));
        }
        response.headers.extend(notes.into_iter().map(|note| (NOTE_HEADER.into(), note)));
        let value = Json::object([("properties", config.json())]);
        self.logs.write_config(format!("connector-{name}"), Some(value), ctx);
        Ok(Stage::Writing(response))
    }

    /// Restarts a connector or task, or forwards the request to the worker that runs it.
    fn restart(&mut self, request: &HttpRequest, id: &JobId, ctx: &mut Ctx<'_>) -> Outcome {
        if self.logs.stores.config(id).is_none() {
            return Err(error(404, &format!("Unknown {}: {id}", if id.task.is_some() { "task" } else { "connector" })));
        }
        if let Some(job) = self.jobs.iter_mut().find(|job| job.id == *id) {
            job.restarts = true;
            return Ok(Stage::Answered(HttpResponse::new(204)));
        }
        let owner = self.logs.stores.status(id, "worker_id").and_then(|id| Url::parse(&format!("http://{id}/")).ok());
        forward(request, owner.map(|url| url.endpoint), ctx)
    }

    fn offsets(&mut self, name: &str, of_group: fn(String) -> AdminOperation) -> Outcome {
        let config = &self.logs.stores.connector(name)?.config;
        Ok(match Plugin::of(config).is_some_and(Plugin::is_sink) {
            true => {
                let group = config.get("consumer.override.group.id").map_or(format!("connect-{name}"), Into::into);
                Stage::Asking(self.logs.admin(of_group(group)))
            }
            false => Stage::Reading(self.logs.read_to_end()),
        })
    }

    fn reset_offsets(&mut self, name: &str, ctx: &mut Ctx<'_>) -> Outcome {
        if self.logs.stores.target(name) != TargetState::Stopped {
            let message = format!(
                "Connectors must be in the STOPPED state before their offsets can be modified. This can be done for the \
                 specified connector by issuing a 'PUT' request to the '/connectors/{name}/stop' endpoint"
            );
            return Err(error(400, &message));
        }
        ctx.fact(ConnectFact::OffsetsReset { connector: name.into() }.into());
        self.offsets(name, AdminOperation::DeleteGroup)
    }

    fn source_offsets(&mut self, request: &HttpRequest, name: &str, ctx: &mut Ctx<'_>) -> Stage {
        let own = self.logs.stores.offsets.iter().filter(|((connector, _), _)| **connector == *name);
        let own: Vec<(String, Json)> = own.map(|((_, key), offset)| (key.clone(), offset.clone())).collect();
        if request.method == "DELETE" {
            own.iter().for_each(|(key, _)| self.logs.write_offset(name, key, None, ctx));
        }
        offsets(
            request,
            own.into_iter().map(|(key, offset)| (Json::parse(&key).unwrap_or(Json::Null), offset)).collect(),
        )
    }
}

fn sink_offsets(request: &HttpRequest, found: &AdminOperationResult) -> Stage {
    let all = found.offsets.iter().map(|(tp, offset)| {
        let partition = Json::object([("kafka_partition", tp.partition.into()), ("kafka_topic", (&*tp.topic).into())]);
        (partition, Json::object([("kafka_offset", (*offset).into())]))
    });
    offsets(request, all.collect())
}

fn offsets(request: &HttpRequest, all: Vec<(Json, Json)>) -> Stage {
    let all = all.into_iter().map(|(partition, offset)| Json::object([("partition", partition), ("offset", offset)]));
    let field = if request.method == "DELETE" { ("message", RESET.into()) } else { ("offsets", Json::array(all)) };
    Stage::Answered(HttpResponse::json(200, &Json::object([field])))
}

fn forward(request: &HttpRequest, to: Option<Endpoint>, ctx: &mut Ctx<'_>) -> Outcome {
    let Some(to) = to.filter(|_| !request.target.contains(FORWARDED)) else {
        return Err(error(409, "Cannot complete request because of a conflicting operation (e.g. worker rebalance)"));
    };
    let mut request = request.clone();
    request.target += &format!("{}{FORWARDED}", if request.target.contains('?') { '&' } else { '?' });
    Ok(Stage::Forwarded(HttpCall::start(&to, request, TIMEOUT, ctx)))
}

fn is_true(request: &HttpRequest, name: &str) -> bool {
    request.query(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
}

fn body(request: &HttpRequest) -> Result<Json, HttpResponse> {
    let media_type = request.header("Content-Type").and_then(|value| value.split(';').next());
    if !media_type.is_none_or(|kind| kind.trim().eq_ignore_ascii_case("application/json")) {
        return Err(error(415, "HTTP 415 Unsupported Media Type"));
    }
    request.json().map_err(|why| error(500, &why))
}

/// Returns a connector's config with `name` set.
fn named(name: &str, config: &Json) -> Result<Properties, HttpResponse> {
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
