//! Tests JSON, HTTP messages, URLs, and `jq`.

use crate::registry::{mutated, mutated_text};
use kafka_terrarium::base::{Json, Rng};
use kafka_terrarium::script::{CommandResult, Runner, Script};
use kafka_terrarium::wire::http::{HttpRequest, HttpResponse, Url, percent_encoded};

const VALUE: &str = r#"{"a":[1,-2.5e3,{"b":null}],"c":"\ud83d\ude00\b\u00e9","d":{},"e":"{\"f\":true}"}"#;

#[test]
fn arbitrary_text_never_panics_the_json_parser_and_json_round_trips() {
    assert_eq!(Json::parse(VALUE).expect("JSON").field("c"), Some(&"😀\u{8}é".into()));
    let mut rng = Rng::stream(1, "json");
    for _ in 0..5_000 {
        if let Ok(value) = Json::parse(&mutated_text(VALUE, &mut rng)) {
            assert_eq!(Json::parse_all(&format!("{value}\n{}", value.pretty())), Ok(vec![value.clone(), value]));
        }
    }
}

#[test]
fn an_http_request_round_trips() {
    let target = format!("/subjects/{}/versions?a=1&b=x+y%21", percent_encoded("a/b é"));
    let request = HttpRequest::new("POST", &target).with_json(&Json::array([1]));
    let bytes = request.bytes();
    assert_eq!(HttpRequest::parse(&[&bytes[..], b"GET"].concat()), Ok(Some((request.clone(), bytes.len()))));
    assert!((0..bytes.len()).all(|end| HttpRequest::parse(&bytes[..end]) == Ok(None)));
    assert_eq!(request.segments(), ["subjects", "a/b é", "versions"]);
    assert_eq!((request.query("b").as_deref(), request.query("c")), (Some("x y!"), None));
    let response = HttpResponse::json(409, &Json::Null).bytes();
    assert_eq!(response, "HTTP/1.1 409 Conflict\r\nContent-Type: application/json\r\nContent-Length: 4\r\n\r\nnull");
}

#[test]
fn arbitrary_bytes_never_panic_the_http_parser() {
    let chunked = b"PUT /a%20b?c HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1;x\r\nc\r\n0\r\n\r\n";
    let expected = HttpRequest::new("PUT", "/a%20b?c").with_body("abc");
    assert_eq!(HttpRequest::parse(chunked), Ok(Some((expected.clone(), chunked.len()))));
    let mut rng = Rng::stream(1, "http");
    for n in 0..5_000 {
        let bytes = if n % 2 == 0 { mutated(chunked, &mut rng) } else { mutated(&expected.bytes(), &mut rng) };
        if let Ok(Some((request, used))) = HttpRequest::parse(&bytes) {
            assert!(used <= bytes.len() && request.body.len() < used);
            drop((request.segments(), request.query("c")));
        }
        if let Ok(url) = Url::parse(&mutated_text("http://me:pw@localhost:8081/a?b#c", &mut rng)) {
            assert!(url.target.starts_with('/'));
        }
    }
}

#[test]
fn urls_are_parsed() {
    let read = |text| Url::parse(text).map(|url| format!("{} {}", url.endpoint, url.target));
    assert_eq!(read("localhost:8081?x=http://y").as_deref(), Ok("localhost:8081 /?x=http://y"));
    assert_eq!(read("http://me:pw@registry/a#b").as_deref(), Ok("registry:80 /a"));
    assert!(
        ["https://localhost", "localhost:99999", "http://", "localhost/a b"]
            .into_iter()
            .all(|text| read(text).is_err())
    );
}

/// Runs `jq` on [`VALUE`] once for each set of arguments, in a single script, and returns the outputs.
fn jq(arguments: &[String]) -> Vec<String> {
    let lines: String =
        arguments.iter().map(|arguments| format!("echo '{VALUE}' | jq {arguments}; echo -n\n")).collect();
    let script = format!("cluster --brokers 1 --controllers combined\n{lines}");
    let mut runner = Runner::new(Script::parse(&script).expect("a script"), 1);
    runner.finish();
    let output_text = |result: &CommandResult| {
        if let CommandResult::Tool(tool) = result { tool.combined_output() } else { panic!("{result:?}") }
    };
    runner.outputs().iter().map(|output| output_text(&output.said)).collect()
}

#[test]
fn jq_matches_the_real_jq() {
    let cases = [
        (".a", "[\n  1,\n  -2.5e3,\n  {\n    \"b\": null\n  }\n]\n"),
        ("-c '.a[-1], .d, .nothing.at[0]'", "{\"b\":null}\n{}\nnull\n"),
        ("-r .e", "{\"f\":true}\n"),
        ("'.e | fromjson | .f'", "true\n"),
        ("-c '.a[2] | {schema: tojson, b}'", "{\"schema\":\"{\\\"b\\\":null}\",\"b\":null}\n"),
        ("-c '[keys[], (.[\"a\"] | length)]'", "[\"a\",\"c\",\"d\",\"e\",3]\n"),
        (".a.b", "jq: error: Cannot index array with \"b\"\n"),
    ];
    assert_eq!(jq(&cases.map(|(arguments, _)| arguments.to_owned())), cases.map(|(_, printed)| printed));
}

#[test]
fn any_jq_filter_runs_or_is_rejected() {
    let mut rng = Rng::stream(1, "jq");
    let filters = (0..2_000).map(|_| mutated_text(r#"[.a[2].b, {c, "x": .e | fromjson}] | .[] | (length)"#, &mut rng));
    let filters = filters.filter(|filter| !filter.contains(['\n', '\r'])).map(|filter| format!("'{filter}'"));
    let valid: Vec<String> = filters.filter(|filter| Script::parse(&format!("echo | jq {filter}")).is_ok()).collect();
    assert!((100..1_500).contains(&valid.len()), "{}", valid.len());
    assert_eq!(jq(&valid).len(), valid.len());
}
