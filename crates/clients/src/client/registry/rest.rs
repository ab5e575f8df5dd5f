//! The REST API of Confluent Schema Registry 7.
//!
//! Maps a request and the store to a response, plus the records that must be written before the response is sent.

use super::level::{self, Level};
use super::store::{Change, Store, Version};
use crate::base::Json;
use crate::client::http::unread_parameters;
use crate::machine::RegistryFact;
use crate::wire::avro::Schema;
use crate::wire::http::{HttpRequest, HttpResponse, NOTE_HEADER, reason};
use std::cell::RefCell;
use std::sync::Arc;

const CONTENT_TYPE: &str = "application/vnd.schemaregistry.v1+json";

/// The most schemas that `GET /schemas` returns (`schema.search.max.limit`).
const MAX_LIMIT: i32 = 1_000;

const ACCEPTED_CONTENT_TYPES: [&str; 4] =
    [CONTENT_TYPE, "application/vnd.schemaregistry+json", "application/json", "application/octet-stream"];

/// The result of handling a request.
#[derive(Clone, Debug)]
pub(super) struct RestOutcome {
    /// The records to write, in order, before responding.
    pub(super) changes: Vec<Change>,
    pub(super) response: HttpResponse,
    /// The fact to trace when the response is sent.
    pub(super) fact: Option<RegistryFact>,
}

/// An error code and message. The HTTP status is the code's first three digits.
struct RestError(i32, String);

type RestResult = Result<RestOutcome, RestError>;

fn json_response(status: u16, body: &Json) -> HttpResponse {
    HttpResponse::json(status, body).with_header("Content-Type", CONTENT_TYPE)
}

pub(super) fn error(code: i32, message: &str) -> HttpResponse {
    let status = if code > 999 { code / 100 } else { code };
    json_response(status as u16, &Json::object([("error_code", code.into()), ("message", message.into())]))
}

fn ok_with_changes(changes: Vec<Change>, body: Json) -> RestResult {
    Ok(RestOutcome { changes, response: json_response(200, &body), fact: None })
}

fn ok(body: Json) -> RestResult {
    ok_with_changes(Vec::new(), body)
}

fn http_error(status: u16) -> RestError {
    RestError(status.into(), format!("HTTP {status} {}", reason(status)))
}

fn not_simulated(feature: &str) -> RestError {
    RestError(501, format!("{feature} isn't simulated"))
}

fn subject_not_found(subject: &str) -> RestError {
    RestError(40401, format!("Subject '{subject}' not found."))
}

/// Returns whether a request may change the store, in which case it must wait for earlier requests.
pub(super) fn is_write(request: &HttpRequest) -> bool {
    let is_registration = matches!(&request.segments()[..], [first, _, _] if first == "subjects");
    matches!(request.method.as_str(), "PUT" | "DELETE") || request.method == "POST" && is_registration
}

pub(super) fn handle_request(store: &Store, request: &HttpRequest) -> RestOutcome {
    let api = Api { store, request, read_parameters: RefCell::default() };
    let result = api.route().map(|mut outcome| {
        let note = unread_parameters(request, &api.read_parameters.borrow());
        outcome.response.headers.extend(note.map(|note| (NOTE_HEADER.into(), note)));
        outcome
    });
    result.unwrap_or_else(|RestError(code, text)| {
        let mut response = error(code, &text);
        if code == 405 {
            response = response.with_header("Allow", &allowed_methods(store, request).join(", "));
        }
        RestOutcome { changes: Vec::new(), response, fact: None }
    })
}

/// Returns the methods that a request's path supports. Routing a request changes nothing.
fn allowed_methods(store: &Store, request: &HttpRequest) -> Vec<&'static str> {
    let is_allowed = |method: &&str| {
        let request = HttpRequest::new(method, &request.target);
        !matches!(Api { store, request: &request, read_parameters: RefCell::default() }.route(), Err(RestError(405, _)))
    };
    ["GET", "POST", "PUT", "DELETE"].into_iter().filter(is_allowed).collect()
}

struct Api<'a> {
    store: &'a Store,
    request: &'a HttpRequest,
    /// The query parameters that have been read.
    read_parameters: RefCell<Vec<&'static str>>,
}

impl<'a> Api<'a> {
    fn route(&self) -> RestResult {
        let segments = self.request.segments();
        let path: Vec<&str> = segments.iter().map(String::as_str).collect();
        match (self.request.method.as_str(), &path[..]) {
            _ if path.iter().any(|part| part.starts_with(":.")) => Err(not_simulated("A subject with a context")),
            (_, ["contexts", _, ..] | ["v1", "metadata", _] | ["subjects", _, "metadata"])
            | (_, ["subjects", _, "versions", _, "tags"]) => Err(not_simulated(&self.request.summary())),
            ("GET", []) => ok(Json::Object(Vec::new())),
            ("GET", ["schemas"]) => ok(self.schemas()?),
            ("GET", ["schemas", "types"]) => ok(Json::array(["AVRO"])),
            ("GET", ["schemas", "ids", id, rest @ ..]) => self.schema_by_id(id, rest),
            ("GET", ["subjects"]) => ok(self.subjects()),
            ("POST", ["subjects", subject]) => self.look_up_schema(subject),
            ("DELETE", ["subjects", subject]) => self.delete_subject(subject),
            ("GET", ["subjects", subject, "versions"]) => {
                let only_deleted = self.flag("deletedOnly");
                let mut versions = self.versions(subject, self.flag("deleted") || only_deleted)?;
                versions.retain(|it| it.deleted || !only_deleted);
                ok(version_numbers_json(&versions))
            }
            ("POST", ["subjects", subject, "versions"]) => self.register(subject),
            ("GET", ["subjects", subject, "versions", version, rest @ ..]) => {
                let found = self.version(subject, version, rest == ["referencedby"] || self.flag("deleted"))?;
                match rest {
                    [] => ok(version_json(found)),
                    ["schema"] => ok(schema_json(&found.schema)),
                    ["referencedby"] => ok(Json::Array(Vec::new())),
                    _ => Err(http_error(404)),
                }
            }
            ("DELETE", ["subjects", subject, "versions", version]) => self.delete_version(subject, version),
            ("POST", ["compatibility", "subjects", subject, "versions"]) => self.test_compatibility(subject, None),
            ("POST", ["compatibility", "subjects", subject, "versions", version]) => {
                self.test_compatibility(subject, Some(version))
            }
            (method, ["config"]) => self.config(method, None),
            (method, ["config", subject]) => self.config(method, Some(subject)),
            ("GET", ["mode"]) => ok(Json::object([("mode", "READWRITE".into())])),
            ("GET", ["mode", _]) if self.flag("defaultToGlobal") => ok(Json::object([("mode", "READWRITE".into())])),
            ("GET", ["mode", subject]) => {
                Err(RestError(40409, format!("Subject '{subject}' does not have subject-level mode configured")))
            }
            (_, ["mode"] | ["mode", _]) => {
                Err(RestError(42205, "Modes aren't simulated: the mode is always READWRITE".into()))
            }
            ("GET", ["contexts"]) => ok(Json::array(["."])),
            (_, ["subjects"] | ["subjects", _] | ["subjects", _, "versions"] | ["subjects", _, "versions", _])
            | (_, ["compatibility", "subjects", _, "versions", ..] | ["schemas"] | ["schemas", "ids", _]) => {
                Err(http_error(405))
            }
            _ => Err(http_error(404)),
        }
    }

    fn query(&self, name: &'static str) -> Option<String> {
        self.read_parameters.borrow_mut().push(name);
        self.request.query(name)
    }

    fn number(&self, name: &'static str) -> Result<i32, RestError> {
        self.query(name).map_or(Ok(0), |text| text.parse().map_err(|_| http_error(404)))
    }

    fn flag(&self, name: &'static str) -> bool {
        self.query(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    fn body(&self) -> Result<Json, RestError> {
        let kind = self.request.header("Content-Type").and_then(|kind| kind.split(';').next());
        if kind.is_some_and(|kind| !ACCEPTED_CONTENT_TYPES.iter().any(|known| known.eq_ignore_ascii_case(kind.trim())))
        {
            return Err(http_error(415));
        }
        if self.request.body.is_empty() {
            return Err(RestError(422, "The request's body must not be null".into()));
        }
        self.request.json().map_err(|reason| RestError(400, reason))
    }

    /// Parses the schema in the request body.
    fn schema(&self, subject: &str) -> Result<Schema, RestError> {
        let body = self.body()?;
        let invalid = |text: String| RestError(42201, text);
        match body.field("schemaType").and_then(Json::text) {
            None | Some("AVRO") => {}
            Some(kind @ ("JSON" | "PROTOBUF")) => return Err(invalid(format!("{kind} isn't simulated, only AVRO"))),
            Some(kind) => return Err(invalid(format!("Invalid schema type {kind}"))),
        }
        // This is the default, and clients often send it.
        if self.request.query("normalize").is_some_and(|value| !value.eq_ignore_ascii_case("true")) {
            self.query("normalize");
        }
        let is_given = |name: &&str| body.field(name).is_some_and(|it| *it != Json::Null && it.elements() != Some(&[]));
        if let Some(name) = ["references", "metadata", "ruleSet"].into_iter().find(is_given) {
            return Err(invalid(format!("A schema with \"{name}\" isn't simulated")));
        }
        let text = match body.field("schema") {
            Some(Json::Text(text)) if !text.trim().is_empty() => text,
            Some(other @ (Json::Object(_) | Json::Array(_))) => {
                let found = if other.elements().is_some() { "Array" } else { "Object" };
                return Err(RestError(
                    400,
                    format!("Cannot deserialize value of type `java.lang.String` from {found} value"),
                ));
            }
            _ => return Err(invalid("Empty schema".into())),
        };
        Schema::parse(text).map_err(|reason| {
            let given = format!("{{subject={subject},version=0,id=-1,schemaType=AVRO,references=[],schema={text}}}");
            invalid(format!("Invalid schema {given} with refs [] of type AVRO, details: {reason}"))
        })
    }

    /// Returns the versions that match `subjectPrefix`, which can start with the default context or with all contexts.
    fn versions_with_prefix(&self, with_deleted: bool) -> Vec<&'a Version> {
        let prefix = self.query("subjectPrefix").unwrap_or_default();
        let prefix = prefix.strip_prefix(":*:").or(prefix.strip_prefix(":.:")).unwrap_or(&prefix);
        self.store.all().filter(|it| it.subject.starts_with(prefix) && (with_deleted || !it.deleted)).collect()
    }

    fn subjects(&self) -> Json {
        let only_deleted = self.flag("deletedOnly");
        let mut versions = self.versions_with_prefix(self.flag("deleted") || only_deleted);
        versions.retain(|it| !only_deleted || self.store.versions(&it.subject, false).is_empty());
        subjects_json(versions)
    }

    fn schemas(&self) -> Result<Json, RestError> {
        let (versions, latest_only) = (self.versions_with_prefix(self.flag("deleted")), self.flag("latestOnly"));
        let is_latest = |n: usize| versions.get(n + 1).is_none_or(|next| next.subject != versions[n].subject);
        let (offset, limit) = (self.number("offset")?, self.number("limit")?);
        let end = offset.saturating_add(if (1..=MAX_LIMIT).contains(&limit) { limit } else { MAX_LIMIT });
        let found = (0..versions.len()).filter(|n| !latest_only || is_latest(*n));
        Ok(Json::array(found.take(end.max(0) as usize).skip(offset.max(0) as usize).map(|n| version_json(versions[n]))))
    }

    fn schema_by_id(&self, id: &str, rest: &[&str]) -> RestResult {
        let id: i32 = id.parse().map_err(|_| http_error(404))?;
        let schema = self.store.schema(id).ok_or_else(|| RestError(40403, format!("Schema {id} not found")))?;
        let versions_with_id = || -> Vec<&Version> {
            self.store.all().filter(|it| it.id == id && (self.flag("deleted") || !it.deleted)).collect()
        };
        let pair = |version: &Version| {
            Json::object([("subject", (*version.subject).into()), ("version", version.version.into())])
        };
        match rest {
            [] => ok(Json::object([("schema", schema.text().into())])),
            ["schema"] => ok(schema_json(schema)),
            ["subjects"] => ok(subjects_json(versions_with_id())),
            ["versions"] => ok(Json::array(versions_with_id().into_iter().map(pair))),
            _ => Err(http_error(404)),
        }
    }

    /// Returns a subject's versions, or a not-found error if it has none.
    fn versions(&self, subject: &str, with_deleted: bool) -> Result<Vec<&'a Version>, RestError> {
        Some(self.store.versions(subject, with_deleted))
            .filter(|versions| !versions.is_empty())
            .ok_or_else(|| subject_not_found(subject))
    }

    fn version(&self, subject: &str, version: &str, with_deleted: bool) -> Result<&'a Version, RestError> {
        let number = version_number(version)?;
        let mut versions = self.versions(subject, with_deleted)?.into_iter();
        let found = versions.rfind(|it| number.map_or(!it.deleted, |number| number == it.version));
        found.ok_or_else(|| RestError(40402, format!("Version {} not found.", number.unwrap_or(-1))))
    }

    fn look_up_schema(&self, subject: &str) -> RestResult {
        let schema = self.schema(subject)?;
        let mut versions = self.versions(subject, self.flag("deleted"))?.into_iter();
        let found = versions.rfind(|it| it.schema.text() == schema.text());
        ok(version_json(found.ok_or_else(|| RestError(40403, "Schema not found".into()))?))
    }

    fn register(&self, subject: &str) -> RestResult {
        if subject.contains(char::is_control) {
            return Err(RestError(42208, format!("The specified subject '{subject}' is not a valid.")));
        }
        let schema = self.schema(subject)?;
        let given = self.body()?;
        if let Some(name) = ["id", "version"].iter().find(|name| given.field(name).and_then(Json::integer) > Some(0)) {
            return Err(not_simulated(&format!("Registering a schema with a given \"{name}\"")));
        }
        let exhausted_error = || RestError(50001, "Error while registering schema: no id or version is left".into());
        let id = self.store.id_for(&schema).ok_or_else(exhausted_error)?;
        let body = Json::object([("id", id.into())]);
        let (earlier, level) = (self.store.versions(subject, false), self.store.level(Some(subject)));
        if earlier.iter().any(|it| it.id == id) {
            return ok(body);
        }
        if let Some(conflict) = level.find_conflict(&schema, &earlier) {
            let prefix = "Schema being registered is incompatible with an earlier schema for subject";
            let message = format!("{prefix} \"{subject}\", details: [{}]", conflict.messages(level).join(", "));
            let (version, level) = (conflict.old_version.version, level.name().into());
            let fact = RegistryFact::Refused { subject: subject.into(), version, level, reason: conflict.reason() };
            return Ok(RestOutcome { changes: Vec::new(), response: error(409, &message), fact: Some(fact) });
        }
        let all_versions = self.store.versions(subject, true);
        let version = all_versions.last().map_or(0, |last| last.version).checked_add(1).ok_or_else(exhausted_error)?;
        // Permanently delete any soft-deleted version of the same schema.
        let mut changes: Vec<Change> = all_versions.iter().filter(|it| it.id == id).map(|it| removal(it)).collect();
        let subject: Arc<str> = subject.into();
        let fact = Some(RegistryFact::Registered { subject: subject.clone(), version, id });
        changes.push(Change::Put(Version { subject, version, id, schema: Arc::new(schema), deleted: false }));
        Ok(RestOutcome { changes, response: json_response(200, &body), fact })
    }

    /// Checks a schema's compatibility with the whole subject or with one version.
    fn test_compatibility(&self, subject: &str, version: Option<&str>) -> RestResult {
        let (mut earlier, level) = (self.store.versions(subject, false), self.store.level(Some(subject)));
        match version.map(version_number).transpose()? {
            None => {}
            Some(None) => {
                earlier.drain(..earlier.len().saturating_sub(1));
            }
            Some(Some(number)) => {
                earlier.retain(|it| it.version == number);
                earlier.first().ok_or_else(|| RestError(40402, format!("Version {number} not found.")))?;
            }
        }
        let messages = match self.schema(subject) {
            Ok(schema) => {
                level.find_conflict(&schema, &earlier).map(|conflict| conflict.messages(level)).unwrap_or_default()
            }
            Err(RestError(42201, message)) if self.flag("verbose") => vec![message],
            Err(rejection) => return Err(rejection),
        };
        let verdict = ("is_compatible", messages.is_empty().into());
        ok(Json::object([verdict].into_iter().chain(self.flag("verbose").then(|| ("messages", Json::array(messages))))))
    }

    fn delete_subject(&self, subject: &str) -> RestResult {
        let (all, live) = (self.versions(subject, true)?, self.store.versions(subject, false));
        match (self.flag("permanent"), live.last()) {
            (true, None) => ok_with_changes(all.iter().map(|it| removal(it)).collect(), version_numbers_json(&all)),
            (true, Some(_)) => Err(RestError(40405, format!("Subject '{subject}' {NOT_DELETED}"))),
            (false, None) => Err(RestError(40404, format!("Subject '{subject}' {SOFT_DELETED}"))),
            (false, Some(last)) => {
                let change = Change::DeleteSubject(subject.into(), last.version);
                ok_with_changes(
                    [change].into_iter().chain(self.level_removal(subject)).collect(),
                    version_numbers_json(&live),
                )
            }
        }
    }

    fn delete_version(&self, subject: &str, version: &str) -> RestResult {
        let found = self.version(subject, version, true)?;
        let changes = match (self.flag("permanent"), found.deleted) {
            (true, true) => vec![removal(found)],
            (true, false) => {
                return Err(RestError(40407, format!("Subject '{subject}' Version {} {NOT_DELETED}", found.version)));
            }
            (false, true) => {
                return Err(RestError(40406, format!("Subject '{subject}' Version {version} {SOFT_DELETED}")));
            }
            (false, false) => {
                let level = self.level_removal(subject).filter(|_| self.store.versions(subject, false).len() == 1);
                [Change::Put(Version { deleted: true, ..found.clone() })].into_iter().chain(level).collect()
            }
        };
        ok_with_changes(changes, found.version.into())
    }

    /// Returns the change that removes a subject's compatibility level, for when its last version is deleted.
    fn level_removal(&self, subject: &str) -> Option<Change> {
        self.store.explicit_level(Some(subject)).map(|_| Change::Config(Some(subject.into()), None))
    }

    fn config(&self, method: &str, subject: Option<&str>) -> RestResult {
        let current = Json::object([("compatibilityLevel", self.store.level(subject).name().into())]);
        let unconfigured = subject.filter(|_| self.store.explicit_level(subject).is_none());
        match (method, unconfigured) {
            ("GET", _) if self.flag("defaultToGlobal") => ok(current),
            ("GET", Some(subject)) => Err(RestError(
                40408,
                format!("Subject '{subject}' does not have subject-level compatibility configured"),
            )),
            ("GET", None) => ok(current),
            ("PUT", _) => {
                let body = self.body()?;
                if let Json::Object(fields) = &body
                    && let Some((other, _)) = fields.iter().find(|(name, _)| name != "compatibility")
                {
                    return Err(RestError(422, format!("\"{other}\" isn't simulated, only \"compatibility\"")));
                }
                let level = body.field("compatibility").and_then(Json::text).and_then(Level::named);
                let level = level.ok_or_else(|| RestError(42203, level::INVALID_LEVEL_MESSAGE.into()))?;
                let subject = subject.map(Arc::from);
                let fact = Some(RegistryFact::LevelSet { subject: subject.clone(), level: level.name().into() });
                Ok(RestOutcome {
                    changes: vec![Change::Config(subject, Some(level))],
                    response: json_response(200, &body),
                    fact,
                })
            }
            ("DELETE", Some(subject)) => Err(subject_not_found(subject)),
            ("DELETE", None) => ok_with_changes(vec![Change::Config(subject.map(Arc::from), None)], current),
            _ => Err(http_error(405)),
        }
    }
}

const SOFT_DELETED: &str = "was soft deleted.Set permanent=true to delete permanently";
const NOT_DELETED: &str = "was not deleted first before being permanently deleted";

/// Parses a version number. `None` means the latest.
fn version_number(version: &str) -> Result<Option<i32>, RestError> {
    match version.trim().parse() {
        Ok(number @ 1..) => Ok(Some(number)),
        Ok(-1) => Ok(None),
        _ if version.trim().eq_ignore_ascii_case("latest") => Ok(None),
        _ => {
            let allowed = "Allowed values are between [1, 2^31-1] and the string \"latest\"";
            Err(RestError(42202, format!("The specified version '{version}' is not a valid version id. {allowed}")))
        }
    }
}

fn removal(version: &Version) -> Change {
    Change::Remove(version.subject.clone(), version.version)
}

fn version_json(version: &Version) -> Json {
    Json::object([
        ("subject", (*version.subject).into()),
        ("version", version.version.into()),
        ("id", version.id.into()),
        ("schema", version.schema.text().into()),
    ])
}

/// Returns the schema as a JSON value rather than as a string.
fn schema_json(schema: &Schema) -> Json {
    Json::parse(schema.text()).unwrap_or(Json::Null)
}

fn version_numbers_json(versions: &[&Version]) -> Json {
    Json::array(versions.iter().map(|it| it.version))
}

fn subjects_json(mut versions: Vec<&Version>) -> Json {
    versions.dedup_by(|a, b| a.subject == b.subject);
    Json::array(versions.iter().map(|it| &*it.subject))
}
