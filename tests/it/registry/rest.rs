//! Tests the registry's REST API with `curl` in a simulated cluster.

use crate::registry::mutated_text;
use kafka_terrarium::base::{Json, Rng, SimDuration};
use kafka_terrarium::script::{CommandResult, Line, Runner, Script};

/// A shell connected to a cluster with a registry.
pub(crate) struct Shell(pub(crate) Runner);

impl Shell {
    pub(crate) fn new(brokers: u32) -> Self {
        let script = format!("cluster --brokers {brokers} --controllers 1 --network datacenter\nregistry\nrun 2s\n");
        let mut runner = Runner::new(Script::parse(&script).expect("a script"), 1);
        runner.finish();
        Self(runner)
    }

    /// Types a line and waits for it to finish. Returns its output or error.
    pub(crate) fn run_line(&mut self, line: &str) -> String {
        let runner = &mut self.0;
        let before = runner.outputs().len();
        if let Err(error) = Line::parse(line).and_then(|line| runner.type_line(&line)) {
            return error.message;
        }
        while runner.running_tools().next().is_some()
            || line.contains(" | ") && !line.starts_with("send") && runner.outputs().len() == before
        {
            runner.advance_to(runner.world().now() + SimDuration::from_millis(5));
        }
        let output_text = |output: &kafka_terrarium::script::Output| match &output.said {
            CommandResult::Tool(tool) => tool.combined_output(),
            CommandResult::Failed(message) => message.clone(),
            _ => String::new(),
        };
        runner.outputs().iter().skip(before).map(output_text).collect()
    }

    pub(crate) fn wait(&mut self, seconds: u64) {
        self.0.advance_to(self.0.world().now() + SimDuration::from_secs(seconds));
    }

    /// Sends `METHOD /path` and returns the response body and status.
    pub(crate) fn request(&mut self, request: &str, body: &str) -> String {
        let (method, path) = request.split_once(' ').expect("a method and a path");
        let body = if body.is_empty() { String::new() } else { format!("--json '{body}'") };
        self.run_line(&format!("curl -X {method} {body} -w ' %{{http_code}}' 'localhost:8081{path}'"))
    }

    /// Sends a request and returns the response's error code.
    fn error_code(&mut self, request: &str, body: &str) -> i64 {
        let response = self.request(request, body);
        let (json, status) = response.rsplit_once(' ').expect("a status");
        let code = Json::parse(json).ok().and_then(|json| json.field("error_code")?.integer()).expect(&response);
        assert!(code.to_string().starts_with(status), "{response}");
        code
    }
}

/// Returns a record schema with these fields. `a` is an int, and `a?` is an int with a default.
pub(crate) fn record_schema(fields: &str) -> String {
    let field = |name: &str| match name.strip_suffix('?') {
        Some(name) => format!(r#"{{"name":"{name}","type":"int","default":0}}"#),
        None => format!(r#"{{"name":"{name}","type":"int"}}"#),
    };
    format!(
        r#"{{"type":"record","name":"R","fields":[{}]}}"#,
        fields.split(' ').map(field).collect::<Vec<_>>().join(",")
    )
}

fn body(schema: &str) -> String {
    Json::object([("schema", schema.into())]).to_string()
}

#[test]
fn a_schema_has_one_id_in_all_subjects_and_a_version_in_each() {
    let mut shell = Shell::new(1);
    let (int, long) = (body(r#"{ "type": "int" }"#), body("\"long\""));
    let first = r#"{"subject":"b","version":1,"id":1,"schema":"\"int\""}"#;
    for (request, body, expected) in [
        ("GET /subjects", "", "[]"),
        ("POST /subjects/b/versions", &*int, r#"{"id":1}"#),
        ("POST /subjects/b/versions", &long, r#"{"id":2}"#),
        ("POST /subjects/b/versions", &int, r#"{"id":1}"#),
        ("POST /subjects/a%2Fz/versions", &long, r#"{"id":2}"#),
        ("GET /subjects", "", r#"["a/z","b"]"#),
        ("GET /subjects?subjectPrefix=b", "", r#"["b"]"#),
        ("GET /subjects/b/versions", "", "[1,2]"),
        ("GET /subjects/b/versions/1", "", first),
        ("GET /subjects/b/versions/latest/schema", "", "\"long\""),
        ("POST /subjects/b", &int, first),
        ("GET /schemas/ids/2", "", r#"{"schema":"\"long\""}"#),
        ("GET /schemas/ids/2/versions", "", r#"[{"subject":"a/z","version":1},{"subject":"b","version":2}]"#),
        ("GET /schemas/ids/1/subjects", "", r#"["b"]"#),
        ("GET /schemas/types", "", r#"["AVRO"]"#),
        ("GET /config", "", r#"{"compatibilityLevel":"BACKWARD"}"#),
        ("PUT /config", r#"{"compatibility":"FULL"}"#, r#"{"compatibility":"FULL"}"#),
        ("GET /config/b?defaultToGlobal=true", "", r#"{"compatibilityLevel":"FULL"}"#),
        ("POST /compatibility/subjects/b/versions/1", &int, r#"{"is_compatible":true}"#),
        ("POST /compatibility/subjects/b/versions/latest", &int, r#"{"is_compatible":false}"#),
        ("POST /compatibility/subjects/new/versions/latest", &int, r#"{"is_compatible":true}"#),
        ("DELETE /config", "", r#"{"compatibilityLevel":"FULL"}"#),
        ("GET /config", "", r#"{"compatibilityLevel":"BACKWARD"}"#),
    ] {
        assert_eq!(shell.request(request, body), format!("{expected} 200"), "{request}");
    }
}

#[test]
fn errors_have_confluents_codes() {
    let mut shell = Shell::new(1);
    shell.request("POST /subjects/s/versions", &body("\"int\""));
    for (request, body, code) in [
        ("GET /subjects/none/versions", "", 40401),
        ("GET /subjects/s/versions/2", "", 40402),
        ("GET /schemas/ids/2", "", 40403),
        ("POST /subjects/s", &*body("\"long\""), 40403),
        ("DELETE /subjects/s?permanent=true", "", 40405),
        ("DELETE /subjects/s/versions/1?permanent=true", "", 40407),
        ("GET /config/s", "", 40408),
        ("POST /subjects/s/versions", &body("\"string\""), 409),
        ("POST /subjects/s/versions", &body("\"integer\""), 42201),
        ("POST /subjects/s/versions", r#"{"schemaType":"PROTOBUF","schema":"message A {}"}"#, 42201),
        ("POST /subjects/s/versions", r#"{"schema":"\"int\"","references":[{}]}"#, 42201),
        ("POST /subjects/s/versions", r#"{"schema":{"type":"int"}}"#, 400),
        ("POST /subjects/s/versions", "{", 400),
        ("GET /subjects/s/versions/0", "", 42202),
        ("PUT /config/s", r#"{"compatibility":"SOME"}"#, 42203),
        ("GET /nothing", "", 404),
        ("PUT /subjects", "", 405),
    ] {
        assert_eq!(shell.error_code(request, body), code, "{request} {body}");
    }
    assert!(shell.run_line("curl -d '{}' localhost:8081/subjects/s/versions").contains("415 Unsupported Media Type"));
}

#[test]
fn each_compatibility_level_checks_the_right_direction_and_versions() {
    let mut shell = Shell::new(1);
    // Version 1 has `a`. Version 2 gives `a` a default, and adds `b` with a default.
    let candidates = ["a? b? c?", "a? b? c", "a? b", "b?", "a b?"];
    for (level, accepted) in [
        ("BACKWARD", [true, false, true, true, true]),
        ("BACKWARD_TRANSITIVE", [true, false, false, true, true]),
        ("FORWARD", [true, true, true, true, true]),
        ("FORWARD_TRANSITIVE", [true, true, true, false, true]),
        ("FULL", [true, false, true, true, true]),
        ("FULL_TRANSITIVE", [true, false, false, false, true]),
        ("NONE", [true; 5]),
    ] {
        shell.request(&format!("PUT /config/{level}"), &format!(r#"{{"compatibility":"{level}"}}"#));
        for fields in ["a", "a? b?"] {
            assert!(
                shell
                    .request(&format!("POST /subjects/{level}/versions"), &body(&record_schema(fields)))
                    .ends_with(" 200")
            );
        }
        let mut is_compatible = |schema: &str| {
            shell.request(&format!("POST /compatibility/subjects/{level}/versions"), &body(schema)).contains("true")
        };
        assert_eq!(candidates.map(|fields| is_compatible(&record_schema(fields))), accepted, "{level}");
        // Widening int to long is only backward compatible.
        let is_wider = is_compatible(&record_schema("a? b?").replace("int", "long"));
        assert_eq!(is_wider, level == "NONE" || level.starts_with("BACKWARD"), "{level}");
    }
}

#[test]
fn a_deleted_schema_keeps_its_id_until_it_is_permanently_deleted() {
    let mut shell = Shell::new(1);
    let (int, long) = (body("\"int\""), body("\"long\""));
    for (request, body, expected) in [
        ("POST /subjects/s/versions", &*int, r#"{"id":1} 200"#),
        ("POST /subjects/s/versions", &long, r#"{"id":2} 200"#),
        ("PUT /config/s", r#"{"compatibility":"NONE"}"#, " 200"),
        ("DELETE /subjects/s/versions/latest", "", "2 200"),
        ("DELETE /subjects/s/versions/2", "", "40406"),
        ("GET /subjects/s/versions?deleted=true", "", "[1,2] 200"),
        ("POST /subjects/s/versions", &long, r#"{"id":2} 200"#),
        ("GET /subjects/s/versions?deleted=true", "", "[1,3] 200"),
        ("DELETE /subjects/s", "", "[1,3] 200"),
        ("DELETE /subjects/s", "", "40404"),
        ("GET /config/s", "", "40408"),
        ("GET /subjects", "", "[] 200"),
        ("GET /schemas/ids/1", "", " 200"),
        ("DELETE /subjects/s?permanent=true", "", "[1,3] 200"),
        ("GET /schemas/ids/1", "", "40403"),
        ("POST /subjects/s/versions", &int, r#"{"id":3} 200"#),
        ("GET /subjects/s/versions", "", "[1] 200"),
    ] {
        let response = shell.request(request, body);
        assert!(response.contains(expected), "{request}: {response}");
    }
}

#[test]
fn all_state_is_restored_after_a_crash() {
    let mut shell = Shell::new(3);
    for (subject, schema) in [("a", "\"int\""), ("a", "\"long\""), ("b", "\"string\""), ("c", "\"bytes\"")] {
        shell.request(&format!("POST /subjects/{subject}/versions"), &body(schema));
    }
    shell.request("PUT /config/a", r#"{"compatibility":"FULL"}"#);
    shell.request("DELETE /subjects/b", "");
    shell.request("DELETE /subjects/a/versions/1", "");
    let read_state = |shell: &mut Shell| {
        ["/schemas", "/schemas?deleted=true", "/config/a"].map(|path| shell.request(&format!("GET {path}"), ""))
    };
    let before = read_state(&mut shell);
    shell.run_line("crash registry");
    assert!(shell.request("GET /subjects", "").contains("curl: (7) Failed to connect to localhost port 8081"));
    shell.run_line("crash leader(_schemas-0)");
    shell.run_line("start registry");
    assert_eq!(read_state(&mut shell), before);
    assert_eq!(shell.request("POST /subjects/d/versions", &body("\"null\"")), r#"{"id":5} 200"#);
    assert!(shell.0.world().guarantees().iter().all(|law| law.breach.is_none()));
}

#[test]
fn without_its_broker_the_registry_serves_reads_but_not_writes() {
    let mut shell = Shell::new(1);
    shell.request("POST /subjects/a/versions", &body("\"int\""));
    shell.run_line("cut registry broker 1");
    assert_eq!(shell.error_code("POST /subjects/b/versions", &body("\"long\"")), 50002);
    assert_eq!(shell.request("GET /subjects", ""), r#"["a"] 200"#);
    // The write that timed out still arrives. The next write must see it, or two schemas would get the same ID.
    shell.run_line("heal");
    assert_eq!(shell.request("POST /subjects/c/versions", &body("\"string\"")), r#"{"id":3} 200"#);
    assert_eq!(shell.request("GET /subjects", ""), r#"["a","b","c"] 200"#);
}

#[test]
fn curl_errors_match_the_real_curl() {
    let mut shell = Shell::new(1);
    for (line, expected) in [
        ("curl -s schema-registry:8081/subjects | jq length", "0\n"),
        ("curl -f localhost:8081/x", "curl: (22) The requested URL returned error: 404\n"),
        ("curl -so /dev/null -w '%{http_code}\\n' localhost:8081/x", "404\n"),
        ("curl -s localhost:8082", ""),
        ("curl localhost:9092", "curl: (52) Empty reply from server\n"),
        (
            "curl registry.invalid:8081",
            "curl: (6) Could not resolve host: registry.invalid (only this cluster's hosts are simulated)\n",
        ),
        ("curl -d @none.json localhost:8081", "curl: (26) Failed to open none.json\n"),
        ("curl --cacert a localhost:8081", "`curl --cacert` isn't simulated"),
        (
            "echo '\"int\"' | jq '{schema: tojson}' > s.json; curl -sXPOST --json @s.json localhost:8081/subjects/s/versions",
            r#"{"id":1}"#,
        ),
        ("registry", "a registry already exists, and only one is supported: use `start registry` to start it again"),
        ("pause registry", ""),
        ("curl -m 2 localhost:8081", "curl: (28) Operation timed out after 2000 milliseconds with 0 bytes received\n"),
    ] {
        assert_eq!(shell.run_line(line), expected, "{line}");
    }
}

#[test]
fn arbitrary_requests_and_records_never_crash_the_registry() {
    let (mut shell, mut rng) = (Shell::new(1), Rng::stream(1, "rest"));
    let mut mutated = |text: &str| mutated_text(text, &mut rng).replace(['\n', '\r', '\0'], "");
    let paths = ["/subjects/s/versions", "/subjects/s/versions/1?permanent=true", "/config/s", "/schemas/ids/1"];
    for n in 0..120 {
        let (method, path, body) = (["POST", "DELETE", "GET"][n % 3], paths[n % 4], body(&record_schema("a b?")));
        let (path, body) = if n % 5 < 2 { (mutated(path), body) } else { (path.to_owned(), mutated(&body)) };
        shell.request(&format!("{method} /{path}"), &body);
    }
    shell.run_line("producer p --topic _schemas");
    for _ in 0..200 {
        let key = mutated(r#"{"keytype":"SCHEMA","subject":"t","version":2147483647,"magic":1}"#);
        let value = mutated(r#"{"subject":"t","version":1,"id":2147483647,"schema":"\"int\"","deleted":false}"#);
        shell.run_line(&format!("send p key='{key}' value='{value}'"));
    }
    shell.wait(1);
    assert_eq!(shell.request("GET /schemas/types", ""), r#"["AVRO"] 200"#);
}

#[test]
fn a_query_parameter_is_used_or_reported() {
    let mut shell = Shell::new(1);
    for (subject, schema) in [("gone", "\"int\""), ("live", "\"int\""), ("live", "\"long\"")] {
        shell.request(&format!("POST /subjects/{subject}/versions"), &body(schema));
    }
    shell.request("DELETE /subjects/gone", "");
    shell.request("DELETE /subjects/live/versions/1", "");
    for (path, expected) in [
        ("/subjects?deletedOnly=true", r#"["gone"]"#),
        ("/subjects?subjectPrefix=:*:", r#"["live"]"#),
        ("/subjects/live/versions?deletedOnly=true", "[1]"),
        ("/schemas?deleted=true&offset=1&limit=1", r#"[{"subject":"live","version":1,"id":1,"schema":"\"int\""}]"#),
        ("/mode/live?defaultToGlobal=true", r#"{"mode":"READWRITE"}"#),
        ("/subjects/gone/versions/1/referencedby", "[]"),
    ] {
        assert_eq!(shell.request(&format!("GET {path}"), ""), format!("{expected} 200"), "{path}");
    }
    let long = body("\"long\"");
    assert_eq!(shell.request("POST /subjects/live/versions?normalize=false", &long), r#"{"id":2} 200"#);
    for (request, body, unsimulated) in [
        ("POST /subjects/live/versions?normalize=true", &*long, "normalize"),
        ("GET /schemas/ids/2?fetchMaxId=true&format=resolved", "", "fetchMaxId, format"),
        ("GET /subjects?deleted=true&limit=1", "", "limit"),
    ] {
        let response = shell.request(request, body);
        assert!(response.contains(&format!("aren't simulated for this request: {unsimulated}.")), "{response}");
    }
    for (request, body) in [
        ("GET /subjects/:.staging:live/versions", ""),
        ("GET /subjects/live/metadata", ""),
        ("POST /subjects/new/versions", r#"{"schema":"\"int\"","id":7}"#),
    ] {
        assert_eq!(shell.error_code(request, body), 501, "{request}");
    }
}

#[test]
fn the_registry_exits_if_its_topic_is_unsuitable() {
    for (flags, expected) in [
        ("", "Expected cleanup.policy to be 'compact' but it is delete"),
        ("--config cleanup.policy=compact,delete", "but it is compact,delete"),
        ("--config cleanup.policy=compact --partitions 3", "_schemas should have only 1 partition but has 3"),
        ("--config cleanup.policy=compact", "[] 200"),
    ] {
        let script =
            format!("cluster --brokers 1\nkafka-topics.sh --create --topic _schemas {flags}\nregistry\nrun 5s\nstatus");
        let mut shell = Shell(Runner::new(Script::parse(&script).expect("a script"), 1));
        shell.0.finish();
        let status: String = shell.0.outputs().iter().filter_map(|output| output.printed()).collect();
        let response = shell.request("GET /subjects", "");
        assert!(response == expected || status.contains(expected) && !response.ends_with("200"), "{status}{response}");
    }
}

#[test]
fn a_rejected_method_gets_the_allowed_ones() {
    let mut registry = Shell::new(1);
    for (path, allowed) in [("subjects", "GET"), ("subjects/a", "POST, DELETE"), ("config", "GET, PUT, DELETE")] {
        let response = registry.run_line(&format!("curl -si -X PATCH localhost:8081/{path}"));
        assert!(response.contains(" 405 ") && response.contains(&format!("Allow: {allowed}\n")), "{response}");
    }
}
