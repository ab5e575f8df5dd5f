//! Parses the subset of Kafka's message schema format that records use.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

/// A field of a record or a nested struct.
pub(super) struct Field {
    pub(super) name: String,
    pub(super) kafka_name: String,
    pub(super) kind: String,
    /// The first version with this field.
    pub(super) from: i16,
    /// The last version with this field, unless that's the latest version.
    pub(super) to: Option<i16>,
    pub(super) tag: Option<u32>,
    pub(super) nullable: bool,
    /// Whether the value can be dropped when writing a version that doesn't have the field.
    pub(super) ignorable: bool,
    pub(super) default: String,
    pub(super) fields: Vec<Field>,
}

impl Field {
    /// Returns `true` if Kafka's default is the same as the type's Rust default.
    pub(super) fn has_rust_default(&self) -> bool {
        let rust_defaults =
            ["0", "0.0", "false", "None", "StrBytes::new()", "Bytes::new()", "Uuid::nil()", "Vec::new()"];
        rust_defaults.contains(&self.default.as_str())
    }

    /// Returns the Rust condition for the versions that have this field, or `None` if they all do.
    pub(super) fn condition(&self) -> Option<String> {
        match (self.from, self.to) {
            (0, None) => None,
            (from, None) => Some(format!("format.version >= {from}")),
            (from, Some(to)) if from == to => Some(format!("format.version == {from}")),
            (from, Some(to)) => Some(format!("({from}..={to}).contains(&format.version)")),
        }
    }
}

/// A record, or a record's key or value.
pub(super) struct Record {
    pub(super) name: String,
    pub(super) key: i64,
    pub(super) max_version: i16,
    /// The first version that uses Kafka's flexible encoding, if any.
    pub(super) flexible_from: Option<i16>,
    pub(super) fields: Vec<Field>,
}

/// Parses a JSON array of schemas.
pub(super) fn read(schema: &str) -> Result<Vec<Record>> {
    let schema: Vec<Value> = serde_json::from_str(schema).context("invalid schema: expected a JSON array")?;
    schema.iter().map(read_record).collect()
}

fn read_record(value: &Value) -> Result<Record> {
    let max_version = last_version(text(value, "validVersions")?)?;
    // By default, all versions are flexible, as in the metadata log.
    let flexible_from = match value.get("flexibleVersions").and_then(Value::as_str).unwrap_or("0+") {
        "none" => None,
        versions => {
            Some(versions.strip_suffix('+').context("invalid flexibleVersions: expected an open range")?.parse()?)
        }
    };
    Ok(Record {
        name: text(value, "name")?.to_owned(),
        key: value["apiKey"].as_i64().context("apiKey")?,
        max_version,
        flexible_from,
        fields: read_fields(&value["fields"], max_version)?,
    })
}

fn read_fields(value: &Value, max_version: i16) -> Result<Vec<Field>> {
    let fields = value.as_array().map(Vec::as_slice).unwrap_or_default();
    let read = |field: &Value| read_field(field, max_version).with_context(|| format!("field {}", field["name"]));
    fields.iter().map(read).collect()
}

fn read_field(value: &Value, max_version: i16) -> Result<Field> {
    let kafka_name = text(value, "name")?;
    let versions = text(value, "versions")?;
    let nullable = value.get("nullableVersions").is_some();
    let tag = value.get("tag").and_then(Value::as_u64).map(|tag| tag as u32);
    ensure!(
        tag.is_none() || text(value, "taggedVersions")? == versions,
        "expected the field to be tagged in all its versions"
    );
    let base = rust_type(text(value, "type")?)?;
    let to = if versions.ends_with('+') { max_version } else { last_version(versions)? };
    Ok(Field {
        name: snake_case(kafka_name),
        kafka_name: kafka_name.to_owned(),
        default: default_of(value, &base, nullable)?,
        kind: if nullable { format!("Option<{base}>") } else { base },
        from: versions.trim_end_matches('+').split('-').next().expect("`split` yields at least one item").parse()?,
        to: (to < max_version).then_some(to),
        tag,
        nullable,
        ignorable: value["ignorable"] == true,
        fields: read_fields(&value["fields"], max_version)?,
    })
}

/// Returns the end of a version range: 3 for `0-3`, and 1 for `1`.
fn last_version(versions: &str) -> Result<i16> {
    let last = versions.rsplit('-').next().expect("`rsplit` yields at least one item");
    last.parse().with_context(|| format!("invalid version range {versions}"))
}

pub(super) fn rust_type(kind: &str) -> Result<String> {
    if let Some(element) = kind.strip_prefix("[]") {
        return Ok(format!("Vec<{}>", rust_type(element)?));
    }
    let kind = match kind {
        "bool" => "bool",
        "bytes" => "Bytes",
        "int8" => "i8",
        "int16" => "i16",
        "uint16" => "u16",
        "int32" => "i32",
        "int64" => "i64",
        "float64" => "f64",
        "uuid" => "Uuid",
        "string" => "StrBytes",
        name => {
            ensure!(name.starts_with(char::is_uppercase), "unknown type {name}");
            name
        }
    };
    Ok(kind.to_owned())
}

/// Returns a field's default value as Rust code.
fn default_of(value: &Value, kind: &str, nullable: bool) -> Result<String> {
    let given = value.get("default").map(|default| default.as_str().context("invalid default: expected a string"));
    Ok(match given.transpose()? {
        Some("null") => "None".to_owned(),
        Some(number_or_bool) => number_or_bool.to_owned(),
        None => {
            let zero = match kind {
                "bool" => "false",
                "Bytes" => "Bytes::new()",
                "StrBytes" => "StrBytes::new()",
                "Uuid" => "Uuid::nil()",
                "f64" => "0.0",
                kind if kind.starts_with("Vec<") => "Vec::new()",
                _ => "0",
            };
            if nullable { format!("Some({zero})") } else { zero.to_owned() }
        }
    })
}

fn text<'a>(value: &'a Value, key: &str) -> Result<&'a str> {
    value[key].as_str().with_context(|| format!("missing {key}"))
}

pub(super) fn snake_case(name: &str) -> String {
    let mut out = String::new();
    for c in name.chars() {
        if c.is_ascii_uppercase() && !out.is_empty() {
            out.push('_');
        }
        out.push(c.to_ascii_lowercase());
    }
    out
}
