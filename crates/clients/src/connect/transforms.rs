//! Single message transforms, and the predicates that select which records they apply to.

use super::converters::{ConnectRecord, Data, DataError};
use super::settings::{Settings, invalid_value_message, missing_class};
use crate::base::{Json, OrdMap, OrdSet};
use crate::wire::avro::java_double;
use regex_lite::Regex;

const KAFKA_PACKAGE: &str = "org.apache.kafka.connect.transforms.";
const UNWRAP_CLASS: &str = "io.debezium.transforms.ExtractNewRecordState";
const SIMULATED_TRANSFORMS: &str = "InsertField, ReplaceField, MaskField, ExtractField, or HoistField with the full package name \
                         and $Key or $Value, or ValueToKey, RegexRouter, Filter, or Debezium's ExtractNewRecordState";

const REPLACE_NULL_SETTING: &str = "replace.null.with.default";

/// The settings of `InsertField` that name a new field.
const INSERT_FIELD_SETTINGS: [&str; 5] =
    ["topic.field", "partition.field", "offset.field", "timestamp.field", "static.field"];

/// A connector's chain of transforms.
#[derive(Clone, Debug)]
pub(super) struct Transforms(Vec<Transform>);

#[derive(Clone, Debug)]
struct Transform {
    class: String,
    kind: TransformKind,
    /// Whether this is a `$Key` transform.
    is_key: bool,
    /// The predicate, and the result that makes the transform apply.
    predicate: Option<(Predicate, bool)>,
}

#[derive(Clone, Debug)]
enum TransformKind {
    /// The value of each setting in [`INSERT_FIELD_SETTINGS`], and `static.value`.
    InsertField([Option<String>; 5], String),
    ReplaceField {
        exclude: Vec<String>,
        include: Vec<String>,
        renames: Vec<String>,
    },
    MaskField {
        fields: Vec<String>,
        replacement: Option<String>,
    },
    /// The path to the field.
    ExtractField(Vec<String>),
    HoistField(String),
    ValueToKey(Vec<String>),
    RegexRouter(Regex, String),
    Filter,
    ExtractNewRecordState {
        deletes: DeleteHandling,
        keeps_tombstones: bool,
    },
}

/// What `ExtractNewRecordState` does with a delete event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DeleteHandling {
    Drop,
    /// Turns it into a tombstone.
    Tombstone,
    /// Keeps the old row, and adds the field `__deleted` to every row.
    Rewrite,
}

#[derive(Clone, Debug)]
enum Predicate {
    RecordIsTombstone,
    TopicNameMatches(Regex),
}

/// Reads a list of aliases, `transforms` or `predicates`.
fn aliases(name: &str, settings: &mut Settings<'_>) -> Vec<String> {
    let aliases = settings.list(name);
    if aliases.iter().cloned().collect::<OrdSet<String>>().len() < aliases.len() {
        settings.reject_value(name, &format!("[{}]", aliases.join(", ")), "Duplicate alias provided.");
    }
    aliases
}

impl Transforms {
    /// Builds the chain from a connector's config.
    pub(super) fn from_settings(settings: &mut Settings<'_>) -> Self {
        let names = aliases("transforms", settings);
        let (mut predicates, mut transforms) = (OrdMap::new(), Vec::<Transform>::new());
        for alias in aliases("predicates", settings) {
            settings.scope = format!("predicates.{alias}.");
            predicates.extend(Predicate::from_settings(settings).map(|predicate| (alias, predicate)));
        }
        for alias in &names {
            settings.scope = format!("transforms.{alias}.");
            transforms.extend(Transform::from_settings(settings, &predicates));
        }
        // Kafka's own transforms have no other settings, and it ignores any transform that isn't in the list.
        let third_party = names.iter().zip(&transforms).filter(|(_, it)| it.class == UNWRAP_CLASS);
        let third_party: OrdSet<String> = third_party.map(|(alias, _)| format!("transforms.{alias}.")).collect();
        let is_read_by_kafka = |name: &str| {
            name.contains(REPLACE_NULL_SETTING)
                || name.match_indices('.').any(|(dot, _)| third_party.contains(&name[..=dot]))
        };
        for scope in ["transforms.", "predicates."] {
            settings.scope = scope.into();
            settings.mark_ignored_unless(is_read_by_kafka);
        }
        settings.scope.clear();
        Self(transforms)
    }

    /// Applies the chain of single message transforms (SMTs). Returns `None` if a transform drops the record.
    pub(super) fn apply(&self, mut record: ConnectRecord) -> Result<Option<ConnectRecord>, DataError> {
        for transform in &self.0 {
            let is_match = |predicate: &Predicate| match predicate {
                Predicate::RecordIsTombstone => record.value.json == Json::Null,
                Predicate::TopicNameMatches(pattern) => pattern.is_match(&record.topic),
            };
            if transform.predicate.as_ref().is_some_and(|(predicate, expected)| is_match(predicate) != *expected) {
                continue;
            }
            let error = |message| DataError { stage: "TRANSFORMATION", class: transform.class.clone(), message };
            if !transform.apply(&mut record).map_err(error)? {
                return Ok(None);
            }
        }
        Ok(Some(record))
    }
}

/// Reports that the current scope's `type` isn't one of the `simulated` classes.
fn report_unknown_type(class: &str, simulated: &str, settings: &mut Settings<'_>) {
    if !class.is_empty() {
        settings.problems.push(missing_class(&format!("{}type", settings.scope), class, simulated));
    }
}

impl Predicate {
    fn from_settings(settings: &mut Settings<'_>) -> Option<Self> {
        let class = settings.required("type");
        match class.strip_prefix(KAFKA_PACKAGE).and_then(|name| name.strip_prefix("predicates.")).unwrap_or(class) {
            "RecordIsTombstone" => Some(Self::RecordIsTombstone),
            "TopicNameMatches" => {
                let text = settings.required("pattern");
                settings.pattern("pattern", text).map(Self::TopicNameMatches)
            }
            _ => {
                report_unknown_type(class, "RecordIsTombstone or TopicNameMatches", settings);
                None
            }
        }
    }
}

impl TransformKind {
    fn from_settings(class: &str, settings: &mut Settings<'_>) -> Option<Self> {
        let fields = |settings: &mut Settings<'_>| {
            settings.required("fields");
            settings.list("fields")
        };
        let name = class.strip_prefix(KAFKA_PACKAGE).unwrap_or(class);
        let nested = name.strip_suffix("$Key").or(name.strip_suffix("$Value")).filter(|_| name != class);
        let kind = match (nested.unwrap_or(name), nested.is_some()) {
            ("InsertField", true) => Self::insert_field(settings),
            ("ReplaceField", true) => Self::replace_field(settings),
            ("MaskField", true) => {
                Self::MaskField { fields: fields(settings), replacement: settings.text("replacement").map(Into::into) }
            }
            ("ExtractField", true) => Self::ExtractField(field_path(settings)),
            ("HoistField", true) => return Some(Self::HoistField(settings.required("field").into())),
            ("ValueToKey", false) => Self::ValueToKey(fields(settings)),
            ("RegexRouter", false) => {
                let (text, replacement) = (settings.required("regex"), settings.required("replacement"));
                return Some(Self::RegexRouter(settings.pattern("regex", text)?, brace_group_references(replacement)));
            }
            ("Filter", false) => return Some(Self::Filter),
            (UNWRAP_CLASS, false) => Self::extract_new_record_state(settings),
            ("InsertField" | "ReplaceField" | "MaskField" | "ExtractField" | "HoistField", false) => {
                let hint = format!("Did you mean {KAFKA_PACKAGE}{name}$Key, {KAFKA_PACKAGE}{name}$Value?");
                settings.reject(format!("This class is abstract and cannot be created. {hint}"));
                return None;
            }
            _ => {
                report_unknown_type(class, SIMULATED_TRANSFORMS, settings);
                return None;
            }
        };
        // Schemas here have no default values, so this is only validated.
        settings.flag(REPLACE_NULL_SETTING, true);
        settings.mark_unused(REPLACE_NULL_SETTING);
        Some(kind)
    }

    fn insert_field(settings: &mut Settings<'_>) -> Self {
        let names =
            INSERT_FIELD_SETTINGS.map(|name| settings.text(name).map(|it| it.trim_end_matches(['!', '?']).to_owned()));
        let value = settings.text("static.value");
        if names.iter().all(Option::is_none) {
            settings.start_failure = Some("No field insertion configured".into());
        } else if let (Some(name), None) = (&names[4], value) {
            let reason = format!("No value specified for static field: {name}");
            settings.start_failure = Some(invalid_value_message("static.value", "null", &reason));
        }
        Self::InsertField(names, value.unwrap_or_default().into())
    }

    fn replace_field(settings: &mut Settings<'_>) -> Self {
        let renames = settings.list("renames");
        if let Some(invalid_pair) = renames.iter().find(|pair| pair.split_terminator(':').count() != 2) {
            let reason = format!("Invalid rename mapping: {invalid_pair}");
            settings.reject_value("renames", &format!("[{}]", renames.join(", ")), &reason);
        }
        Self::ReplaceField { exclude: settings.list("exclude"), include: settings.list("include"), renames }
    }

    /// Follows Debezium 3.2, unless the config has only the older settings of Debezium 2.
    fn extract_new_record_state(settings: &mut Settings<'_>) -> Self {
        const MODE: &str = "delete.tombstone.handling.mode";
        let is_legacy = settings.text(MODE).is_none()
            && settings.mark_unused("drop.tombstones").or(settings.mark_unused("delete.handling.mode")).is_some();
        let mode = match is_legacy {
            true => settings.choice("delete.handling.mode", &["drop", "rewrite", "none"], &[]),
            false => settings.choice(MODE, &["tombstone", "drop", "rewrite", "rewrite-with-tombstone"], &[]),
        };
        let keeps_tombstones = mode == "rewrite-with-tombstone" || is_legacy && !settings.flag("drop.tombstones", true);
        let deletes = match mode {
            "drop" => DeleteHandling::Drop,
            "tombstone" | "none" => DeleteHandling::Tombstone,
            _ => DeleteHandling::Rewrite,
        };
        Self::ExtractNewRecordState { deletes, keeps_tombstones }
    }
}

/// Reads `field`. With `field.syntax.version=V2`, dots separate nested fields, except between backticks.
fn field_path(settings: &mut Settings<'_>) -> Vec<String> {
    let text = settings.required("field");
    if settings.choice("field.syntax.version", &["V1", "V2"], &[]) == "V1" {
        return vec![text.into()];
    }
    if text.contains("\\`") {
        settings.reject_unsimulated(format!("The escaped backtick in {text} isn't simulated."));
    }
    let (mut steps, mut rest) = (Vec::new(), Some(text));
    while let Some(remaining) = rest {
        let (step, after) = match remaining.strip_prefix('`') {
            Some(quoted) => match (quoted.split_once("`."), quoted.strip_suffix('`')) {
                (Some((step, after)), _) => (step, Some(after)),
                (None, Some(step)) => (step, None),
                (None, None) => {
                    settings.start_failure = Some(format!("Incomplete backtick pair in path: [{text}]"));
                    (quoted, None)
                }
            },
            None => remaining.split_once('.').map_or((remaining, None), |(step, after)| (step, Some(after))),
        };
        steps.push(step.into());
        rest = after;
    }
    steps
}

impl Transform {
    fn from_settings(settings: &mut Settings<'_>, predicates: &OrdMap<String, Predicate>) -> Option<Self> {
        let class = settings.required("type");
        let kind = TransformKind::from_settings(class, settings);
        let (alias, expected, scope) =
            (settings.text("predicate"), !settings.flag("negate", false), settings.scope.clone());
        let predicate = alias.and_then(|alias| predicates.get(alias));
        match alias {
            Some(alias) if predicate.is_none() => {
                settings.start_failure = Some(format!("{scope}predicate is {alias}, which isn't listed in predicates"));
            }
            None if settings.text("negate").is_some() => settings.reject(format!(
                "Config '{scope}negate' was provided but there is no config '{scope}predicate' defining a predicate to \
                 be negated."
            )),
            _ => {}
        }
        let predicate = predicate.map(|predicate| (predicate.clone(), expected));
        Some(Self { is_key: class.ends_with("$Key"), class: class.into(), kind: kind?, predicate })
    }

    /// Applies the transform. Returns `false` if the record is dropped.
    fn apply(&self, record: &mut ConnectRecord) -> Result<bool, String> {
        let ConnectRecord { topic, partition_offset: place, timestamp, key, value } = record;
        let data = if self.is_key { &mut *key } else { &mut *value };
        let has_schema = data.has_schema;
        match &self.kind {
            TransformKind::Filter => return Ok(false),
            TransformKind::RegexRouter(pattern, replacement) => {
                *topic = pattern.replace(topic, replacement.as_str()).into()
            }
            TransformKind::HoistField(name) => data.json = Json::object([(name.as_str(), data.json.clone())]),
            TransformKind::ValueToKey(names) => {
                require_fields(value, "copying fields from value to key")?;
                let copy = |name: &String| match value.json.field(name) {
                    None if has_schema => Err(format!("Field does not exist: {name}")),
                    found => Ok((name.clone(), found.cloned().unwrap_or(Json::Null))),
                };
                *key = Data { json: Json::Object(names.iter().map(copy).collect::<Result<_, _>>()?), has_schema };
            }
            TransformKind::MaskField { fields: names, replacement } => {
                let fields = require_fields(data, "mask fields")?;
                for name in names {
                    match fields.iter_mut().find(|(known, _)| known == name) {
                        Some((_, value)) => *value = masked(value, replacement.as_deref(), has_schema)?,
                        None if has_schema => {}
                        None => fields.push((name.clone(), Json::Null)),
                    }
                }
            }
            TransformKind::ExtractNewRecordState { deletes, keeps_tombstones } => {
                return Ok(if data.json == Json::Null { *keeps_tombstones } else { extract_new_state(data, *deletes) });
            }
            _ if data.json == Json::Null => {}
            TransformKind::ExtractField(path) => extract(data, path)?,
            TransformKind::InsertField(names, text) => {
                let fields = require_fields(data, "field insertion")?;
                if names[2].is_some() && place.is_none() {
                    let found = "org.apache.kafka.connect.source.SourceRecord";
                    return Err(format!("Only SinkRecord supported for [field insertion], found: {found}"));
                }
                let values: [Option<Json>; 5] = [
                    Some(topic.as_str().into()),
                    place.map(|(partition, _)| partition.into()),
                    place.map(|(_, offset)| offset.into()),
                    timestamp.map(Json::from),
                    Some(text.as_str().into()),
                ];
                for (name, value) in names.iter().zip(values) {
                    if let (Some(name), Some(value)) = (name, value.or(has_schema.then_some(Json::Null))) {
                        fields.retain(|(known, _)| known != name);
                        fields.push((name.clone(), value));
                    }
                }
            }
            TransformKind::ReplaceField { exclude, include, renames } => {
                let fields = require_fields(data, "field replacement")?;
                fields.retain(|(name, _)| !exclude.contains(name) && (include.is_empty() || include.contains(name)));
                for (name, _) in fields {
                    let mut pairs = renames.iter().filter_map(|pair| pair.split_once(':'));
                    if let Some((_, new)) = pairs.find(|(old, _)| old == name) {
                        *name = new.into();
                    }
                }
            }
        }
        Ok(true)
    }
}

/// Replaces a change event with its row. Returns `false` if the record is dropped.
fn extract_new_state(data: &mut Data, deletes: DeleteHandling) -> bool {
    // Debezium recognizes its events by their schema.
    let Some(after) = data.json.field("after").filter(|_| data.has_schema) else { return true };
    let is_delete = *after == Json::Null;
    let rewritten = data.json.field("before").filter(|_| is_delete && deletes == DeleteHandling::Rewrite);
    data.json = rewritten.unwrap_or(after).clone();
    if let (Json::Object(fields), DeleteHandling::Rewrite) = (&mut data.json, deletes) {
        fields.push(("__deleted".into(), is_delete.to_string().into()));
    }
    !is_delete || deletes != DeleteHandling::Drop
}

/// Adds braces to group references, because Java reads `$1_x` as group 1 followed by `_x`.
fn brace_group_references(replacement: &str) -> String {
    (0..10).fold(replacement.to_owned(), |text, n| text.replace(&format!("${n}"), &format!("${{{n}}}")))
}

fn java_class(json: &Json, has_schema: bool) -> &'static str {
    match json {
        Json::Null => "null",
        Json::Bool(_) => "java.lang.Boolean",
        Json::Number(_) => "java.lang.Long",
        Json::Decimal(_) => "java.lang.Double",
        Json::Text(_) => "java.lang.String",
        Json::Array(_) => "java.util.ArrayList",
        Json::Object(_) if has_schema => "org.apache.kafka.connect.data.Struct",
        Json::Object(_) => "java.util.HashMap",
    }
}

/// Returns the fields of a struct or map, and fails for any other type.
fn require_fields<'a>(data: &'a mut Data, purpose: &str) -> Result<&'a mut Vec<(String, Json)>, String> {
    let found = java_class(&data.json, data.has_schema);
    match (&mut data.json, data.has_schema) {
        (Json::Object(fields), _) => Ok(fields),
        (_, true) => Err(format!("Only Struct objects supported for [{purpose}], found: {found}")),
        (_, false) => Err(format!("Only Map objects supported in absence of schema for [{purpose}], found: {found}")),
    }
}

/// Replaces the data with one of its fields. A missing field is an error in a struct, but null in a map.
fn extract(data: &mut Data, path: &[String]) -> Result<(), String> {
    for (n, step) in path.iter().enumerate() {
        if data.json != Json::Null {
            require_fields(data, if n == 0 { "field extraction" } else { "nested field access" })?;
            data.json = match data.json.field(step) {
                None if data.has_schema => return Err(format!("Unknown field: {}", path.join("."))),
                found => found.cloned().unwrap_or(Json::Null),
            };
        }
    }
    Ok(())
}

fn masked(value: &Json, replacement: Option<&str>, has_schema: bool) -> Result<Json, String> {
    let (class, text) = (java_class(value, has_schema), replacement.unwrap_or("0"));
    let number = text.parse::<f64>().ok().filter(|number| number.is_finite());
    let number = number.ok_or_else(|| format!("Unable to convert {text} (class java.lang.String) to a number"));
    Ok(match value {
        Json::Null => Json::Null,
        Json::Number(_) => Json::Number(text.parse().unwrap_or(number? as i64)),
        Json::Decimal(_) => java_double(number?),
        Json::Text(_) => replacement.unwrap_or_default().into(),
        _ if replacement.is_some() => {
            return Err(format!("Cannot mask value of type class {class} with custom replacement."));
        }
        Json::Bool(_) => false.into(),
        Json::Array(_) => Json::Array(Vec::new()),
        Json::Object(_) if has_schema => return Err(format!("Cannot mask value of type: class {class}")),
        Json::Object(_) => Json::Object(Vec::new()),
    })
}
