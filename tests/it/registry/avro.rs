//! Tests Avro schemas, compatibility checks, and values.

use crate::registry::{mutated, mutated_text};
use kafka_terrarium::base::{Json, Rng};
use kafka_terrarium::wire::avro::{Schema, Unions, framed, unframed};

fn recorded() -> Vec<Json> {
    Json::parse_all(include_str!("avro.jsonl")).expect("lines of JSON")
}

fn schema(line: &Json, name: &str) -> Option<Result<Schema, String>> {
    Some(Schema::parse(&line.field(name)?.to_string()))
}

fn bytes(line: &Json) -> Option<Vec<u8>> {
    let hex = line.field("bytes")?.text()?;
    Some((0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("digits")).collect())
}

#[test]
fn schemas_are_printed_or_rejected_as_in_java() {
    for line in recorded() {
        let java = line.field("text").map(Json::to_string);
        let java = java.ok_or_else(|| line.field("error").and_then(Json::text).expect("an error message").to_owned());
        assert_eq!(schema(&line, "reader").expect("a schema").map(|it| it.text().to_owned()), java, "{line}");
    }
}

#[test]
fn incompatibilities_match_java() {
    let mut compared = 0;
    for line in recorded() {
        let (Some(Ok(reader)), Some(Ok(writer))) = (schema(&line, "reader"), schema(&line, "writer")) else { continue };
        let found = reader.cannot_read(&writer).into_iter();
        let found = Json::array(found.map(|it| format!("{} {} {}", it.kind.name(), it.path, it.message)));
        assert_eq!(Some(&found), line.field("incompatibilities"), "{line}");
        compared += 1;
    }
    assert!(compared > 250, "{compared}");
}

#[test]
fn binary_and_json_encodings_match_java() {
    let mut compared = 0;
    for line in recorded() {
        let (Some(Ok(schema)), Some(bytes)) = (schema(&line, "writer"), bytes(&line)) else { continue };
        let json = Json::parse(line.field("json").and_then(Json::text).expect("a value")).expect("JSON");
        assert_eq!(schema.encode(&json).as_ref(), Ok(&bytes), "{line}");
        assert_eq!(schema.decode(&bytes, Unions::Named), Ok((json, bytes.len())), "{line}");
        compared += 1;
    }
    assert!(compared > 200, "{compared}");
}

const ORDER: &str = r#"{"type":"record","name":"Order","fields":[{"name":"item","type":"string"},
    {"name":"count","type":"int"},{"name":"note","type":["null","string"],"default":null}]}"#;

#[test]
fn a_value_that_does_not_match_its_schema_is_rejected_with_a_reason() {
    let order = Schema::parse(ORDER).expect("a schema");
    for (value, reason) in [
        (r#"{"item":"tea","note":null}"#, "Expected field name not found: count"),
        (r#"{"item":"tea","count":"2","note":null}"#, "Expected int. Got VALUE_STRING"),
        (r#"{"item":"tea","count":2147483648,"note":null}"#, "Numeric value (2147483648) out of range of int"),
        (r#"{"item":"tea","count":2,"note":"hot"}"#, "Expected start-union. Got VALUE_STRING"),
        (r#"{"item":"tea","count":2,"note":{"int":1}}"#, "Unknown union branch int"),
        ("[]", "Expected record-start. Got START_ARRAY"),
    ] {
        assert_eq!(order.encode(&Json::parse(value).expect("JSON")), Err(reason.to_owned()));
    }
}

#[test]
fn a_framed_value_has_its_schema_id_and_decodes_to_plain_json() {
    let order = Schema::parse(ORDER).expect("a schema");
    let value = Json::parse(r#"{"item":"tea","count":-2,"note":{"string":"hot"}}"#).expect("JSON");
    let bytes = framed(258, &order.encode(&value).expect("it fits"));
    assert_eq!(&bytes[..], b"\0\0\0\x01\x02\x06tea\x03\x02\x06hot");
    let (id, rest) = unframed(&bytes).expect("it is framed");
    let plain = order.decode(rest, Unions::Bare).expect("the record is complete").0.to_string();
    assert_eq!((id, plain.as_str()), (258, r#"{"item":"tea","count":-2,"note":"hot"}"#));
    assert_eq!((unframed(b"{\"item\":1}"), unframed(b"\0\0\0")), (None, None));
    assert_eq!(order.fields(), ["item: string", "count: int", "note: null | string = null"]);
}

#[test]
fn comparing_two_huge_unions_stops_at_a_limit() {
    let union = |prefix: &str| {
        let types: Vec<_> =
            (0..5_000).map(|n| format!(r#"{{"type":"fixed","name":"{prefix}{n}","size":1}}"#)).collect();
        Schema::parse(&format!("[{}]", types.join(","))).expect("a schema")
    };
    let reasons = union("a").cannot_read(&union("b"));
    assert_eq!(reasons.len(), 1);
    assert_eq!(reasons[0].message, "the simulator can't compare more than 100000 pairs of types");
}

#[test]
fn unbounded_values_are_rejected() {
    let nulls = Schema::parse(r#"{"type":"array","items":"null"}"#).expect("a schema");
    assert!(nulls.decode(b"\xfe\xff\xff\xff\xff\xff\xff\xff\x7f", Unions::Bare).is_err());
    let recursive = r#"{"type":"record","name":"R","fields":[{"name":"a","type":"R"},{"name":"b","type":"R"}]}"#;
    let recursive = Schema::parse(recursive).expect("a schema");
    assert!(recursive.decode(b"", Unions::Bare).is_err() && recursive.encode(&recursive.sample(1)).is_err());
    assert_eq!(recursive.cannot_read(&recursive), []);
}

#[test]
fn arbitrary_schemas_and_values_never_panic() {
    let (mut rng, mut schemas) = (Rng::stream(1, "avro"), 0);
    for line in recorded() {
        let (Some(Ok(writer)), Some(bytes)) = (schema(&line, "writer"), bytes(&line)) else { continue };
        for _ in 0..20 {
            if let Ok(other) = Schema::parse(&mutated_text(writer.text(), &mut rng)) {
                assert_eq!(other.cannot_read(&other), [], "{}", other.text());
                assert_eq!(Schema::parse(other.text()).expect("what it writes").text(), other.text());
                drop((other.cannot_read(&writer), other.decode(&bytes, Unions::Bare), other.encode(&other.sample(7))));
                schemas += 1;
            }
            let bytes = mutated(&bytes, &mut rng);
            if let Ok((_, length)) = writer.decode(&bytes, Unions::Named) {
                assert!(length <= bytes.len());
            }
        }
    }
    assert!(schemas > 200, "{schemas}");
}

/// The expected values come from Apache Avro 1.11.4.
#[test]
fn comments_numbers_and_aliases_are_read_as_in_java() {
    let text = |schema: &str| Schema::parse(schema).map(|it| it.text().to_owned());
    let record = |rest: &str| format!(r#"{{"type":"record","name":"R",{rest}}}"#);
    assert_eq!(text("/* a */ \"string\""), Ok("\"string\"".into()));
    assert_eq!(
        text("{//x\n\"type\":\"int\",\"p\":1.50,\"q\":[1e2,12345678901234567890123],\"u\":\"http://a/*\"}"),
        Ok(r#"{"type":"int","p":1.5,"q":[100.0,12345678901234567890123],"u":"http://a/*"}"#.into())
    );
    assert!(text("\"string\" /* a */").is_err() && text("/* a \"string\"").is_err());
    assert_eq!(
        text(&record(r#""aliases":["a","a"],"fields":[{"name":"a","type":"float","default":"2","aliases":["a-b"]}]"#)),
        Ok(record(r#""fields":[{"name":"a","type":"float","default":2.0,"aliases":["a-b"]}],"aliases":["a"]"#))
    );
    assert_eq!(text(&record(r#""aliases":["a-b"],"fields":[]"#)), Err("Illegal character in: a-b".into()));
    let int = Schema::parse("\"int\"").expect("a schema");
    let encoded = |value: &str| int.encode(&Json::parse(value).expect("JSON"));
    assert_eq!(["1.9", "-1.9", "1e2"].map(encoded), ["1", "-1", "100"].map(encoded));
    assert_eq!(encoded("3e9"), Err("Numeric value (3e9) out of range of int".into()));
}

#[test]
fn a_comment_between_any_two_tokens_changes_nothing() {
    let (mut rng, plain) = (Rng::stream(1, "comments"), Schema::parse(ORDER).expect("a schema"));
    for _ in 0..500 {
        let mut comment =
            |part: &str| format!("{}{part}", ["", "/**/", "/* é\"{ // */", "// \\\"]\n"][rng.below(4) as usize]);
        let text: String = ORDER.split_inclusive([',', ':', '[', '{']).map(&mut comment).collect();
        assert_eq!(Schema::parse(&text).as_ref(), Ok(&plain), "{text}");
        drop(Schema::parse(&mutated_text(&text, &mut rng)));
    }
}

#[test]
#[ignore = "CI tier"]
fn large_schemas_are_checked_to_their_end() {
    let list = |item: &str, last: u32| {
        (0..30_000).chain([last]).map(|n| item.replace('#', &n.to_string())).collect::<Vec<_>>().join(",")
    };
    for (outline, item, duplicate) in [
        (r#"{"type":"enum","name":"E","symbols":[*]}"#, r##""s#""##, "Duplicate enum symbol: s7"),
        (
            r#"{"type":"record","name":"R","fields":[*]}"#,
            r##"{"name":"f#","type":"int"}"##,
            "Duplicate field f7 in record R",
        ),
        ("[*]", r##"{"type":"fixed","name":"F#","size":1}"##, "Can't redefine: F7"),
    ] {
        let parse = |last: u32| Schema::parse(&outline.replace('*', &list(item, last)));
        assert_eq!(parse(7).err().as_deref(), Some(duplicate));
        if outline != "[*]" {
            let problems = parse(30_000).unwrap().cannot_read(&parse(30_001).unwrap());
            assert!(problems.len() == 1 && problems[0].message.contains("3000"), "{problems:?}");
        }
    }
}
