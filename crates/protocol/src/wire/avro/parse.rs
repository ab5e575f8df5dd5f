//! Parses a schema and prints it the way Java does (`Schema.parse`, `Schema.toString`).
//!
//! Defaults aren't validated against their types, because Confluent's registry doesn't validate them either.

use super::{Field, Name, Schema, Type, java_double, split_name};
use crate::base::{Json, OrdMap, OrdSet};

const PRIMITIVES: [Type; 8] =
    [Type::Null, Type::Boolean, Type::Int, Type::Long, Type::Float, Type::Double, Type::Bytes, Type::String];

/// The reserved attributes of a type. Any other attribute is a property, and is preserved.
const RESERVED_TYPE_ATTRIBUTES: [&str; 10] =
    ["doc", "fields", "items", "name", "namespace", "size", "symbols", "values", "type", "aliases"];

/// The reserved attributes of a field.
const RESERVED_FIELD_ATTRIBUTES: [&str; 6] = ["default", "doc", "name", "order", "type", "aliases"];

/// An object's attributes, in the form that is printed.
type Attributes = Vec<(String, Json)>;

/// A type's index and its normalized JSON.
type Parsed = Result<(usize, Json), String>;

impl Schema {
    /// Parses a schema.
    ///
    /// # Errors
    /// Fails if the text isn't a valid schema.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut parser = Parser { types: Vec::new(), names: OrdMap::new() };
        let mut json = Json::parse(&without_comments(text)?)?;
        normalize_numbers(&mut json);
        let (root, normalized) = parser.parse_type(&json, "")?;
        Ok(Self { types: parser.types, root, text: normalized.to_string() })
    }
}

/// Replaces `/* */` and `//` comments with spaces. Like Java, it leaves a comment after the end of the schema in place,
/// where it's a syntax error.
fn without_comments(text: &str) -> Result<String, String> {
    let (mut out, mut rest) = (String::new(), text);
    let (mut in_string, mut is_escaped, mut depth, mut has_started) = (false, false, 0, false);
    while let Some(c) = rest.chars().next() {
        let comment_len = match rest.get(..2).filter(|_| !in_string && (depth > 0 || !has_started)) {
            Some("//") => rest.find(['\r', '\n']).unwrap_or(rest.len()),
            Some("/*") => rest[2..].find("*/").ok_or("Unexpected end-of-input in a comment")? + 4,
            _ => 0,
        };
        if comment_len > 0 {
            out += &" ".repeat(comment_len);
            rest = &rest[comment_len..];
            continue;
        }
        match c {
            '"' if !is_escaped => in_string = !in_string,
            '{' | '[' if !in_string => depth += 1,
            '}' | ']' if !in_string => depth -= 1,
            _ => {}
        }
        is_escaped = in_string && c == '\\' && !is_escaped;
        has_started |= !c.is_whitespace();
        out.push(c);
        rest = &rest[c.len_utf8()..];
    }
    Ok(out)
}

/// Spells each floating-point number the way Java prints it, so that `1.50` and `1.5` give the same schema.
fn normalize_numbers(json: &mut Json) {
    match json {
        Json::Decimal(text) if text.contains(['.', 'e', 'E']) => *json = java_double(text.parse().unwrap_or(f64::NAN)),
        Json::Array(elements) => {
            for element in elements {
                normalize_numbers(element);
            }
        }
        Json::Object(fields) => {
            for (_, value) in fields {
                normalize_numbers(value);
            }
        }
        _ => {}
    }
}

struct Parser {
    types: Vec<Type>,
    /// The index of each named type, by full name.
    names: OrdMap<String, usize>,
}

impl Parser {
    fn add(&mut self, avro_type: Type) -> usize {
        if let Some(name) = avro_type.name() {
            self.names.insert(name.full.clone(), self.types.len());
        }
        self.types.push(avro_type);
        self.types.len() - 1
    }

    fn find_named(&self, full: &str) -> Option<usize> {
        self.names.get(full).copied()
    }

    /// Parses a type in `namespace`.
    fn parse_type(&mut self, json: &Json, namespace: &str) -> Parsed {
        match json {
            Json::Text(name) => {
                self.resolve_reference(name, namespace).ok_or_else(|| format!("Undefined name: {json}"))
            }
            Json::Array(branches) => self.parse_union(branches, namespace),
            Json::Object(_) => self.parse_object(json, namespace),
            _ => Err(format!("Schema not yet supported: {json}")),
        }
    }

    fn resolve_reference(&mut self, name: &str, namespace: &str) -> Option<(usize, Json)> {
        if let Some(primitive) = PRIMITIVES.into_iter().find(|primitive| primitive.kind() == name) {
            return Some((self.add(primitive), name.into()));
        }
        let type_index = self.find_named(&full_name(name, namespace)).or_else(|| self.find_named(name))?;
        Some((type_index, relative_name(self.types[type_index].label(), namespace).into()))
    }

    fn parse_union(&mut self, branches: &[Json], namespace: &str) -> Parsed {
        let (mut indexes, mut normalized) = (Vec::<usize>::new(), Vec::new());
        let mut labels = OrdSet::default();
        for branch in branches {
            let (type_index, text) = self.parse_type(branch, namespace)?;
            let label = self.types[type_index].label();
            if matches!(self.types[type_index], Type::Union(_)) {
                return Err(format!("Nested union: {}", Json::Array(branches.to_vec())));
            }
            if !labels.insert(label.to_owned()) {
                return Err(format!("Duplicate in union:{label}"));
            }
            indexes.push(type_index);
            normalized.push(text);
        }
        Ok((self.add(Type::Union(indexes)), Json::Array(normalized)))
    }

    fn parse_object(&mut self, json: &Json, namespace: &str) -> Parsed {
        let kind = text_attribute(json, "type").ok_or_else(|| format!("No type: {json}"))?;
        let mut out: Attributes = vec![("type".into(), kind.into())];
        let type_index = match kind {
            "record" | "error" | "enum" | "fixed" => return self.parse_named_type(kind, json, namespace),
            "array" | "map" => {
                let (key, label) = if kind == "array" { ("items", "Array") } else { ("values", "Map") };
                let inner = json.field(key).ok_or_else(|| format!("{label} has no {key} type: {json}"))?;
                let (inner, normalized) = self.parse_type(inner, namespace)?;
                out.push((key.into(), normalized));
                self.add(if kind == "array" { Type::Array(inner) } else { Type::Map(inner) })
            }
            _ => {
                let (type_index, normalized) =
                    self.resolve_reference(kind, namespace).ok_or_else(|| format!("Type not supported: {kind}"))?;
                if self.types[type_index].name().is_some() || properties(json, &RESERVED_TYPE_ATTRIBUTES).is_empty() {
                    return Ok((type_index, normalized));
                }
                type_index
            }
        };
        out.extend(properties(json, &RESERVED_TYPE_ATTRIBUTES));
        Ok((type_index, Json::Object(out)))
    }

    /// Parses a record, enum, or fixed type.
    fn parse_named_type(&mut self, kind: &str, json: &Json, outer_namespace: &str) -> Parsed {
        let given = text_attribute(json, "name").ok_or_else(|| format!("No name in schema: {json}"))?;
        let full = full_name(given, text_attribute(json, "namespace").unwrap_or(outer_namespace));
        let (namespace, short) = split_name(&full);
        check_name(short)?;
        if PRIMITIVES.iter().any(|primitive| primitive.kind() == full) {
            return Err(format!("Schemas may not be named after primitives: {full}"));
        }
        if self.find_named(&full).is_some() {
            return Err(format!("Can't redefine: {full}"));
        }
        let mut out: Attributes = vec![("type".into(), kind.into()), ("name".into(), short.into())];
        out.extend((namespace != outer_namespace).then(|| ("namespace".into(), namespace.into())));
        out.extend(text_attribute(json, "doc").map(|doc| ("doc".into(), doc.into())));
        let aliases: Vec<String> = parse_aliases(json)?.iter().map(|alias| full_name(alias, namespace)).collect();
        aliases.iter().try_for_each(|alias| check_name(split_name(alias).1))?;
        let relative_aliases: Vec<&str> = aliases.iter().map(|alias| relative_name(alias, namespace)).collect();
        let aliases_attribute =
            (!relative_aliases.is_empty()).then(|| ("aliases".into(), Json::array(relative_aliases)));
        let name = Name { full: full.clone(), aliases };
        let mut reserved = RESERVED_TYPE_ATTRIBUTES.to_vec();
        let type_index = match kind {
            "enum" => {
                reserved.push("default");
                self.add(parse_enum(name, json, &mut out)?)
            }
            "fixed" => {
                let size = json.field("size").and_then(Json::integer).and_then(|size| u32::try_from(size).ok());
                let size = size.ok_or_else(|| format!("Invalid or no size: {json}"))?;
                out.push(("size".into(), i64::from(size).into()));
                self.add(Type::Fixed(name, size as usize))
            }
            _ => self.parse_record(name, json, &mut out)?,
        };
        out.extend(properties(json, &reserved).into_iter().chain(aliases_attribute));
        Ok((type_index, Json::Object(out)))
    }

    fn parse_record(&mut self, name: Name, json: &Json, out: &mut Attributes) -> Result<usize, String> {
        let given = json.field("fields").and_then(Json::elements);
        let given = given.ok_or_else(|| format!("Record has no fields: {json}"))?;
        // Register the record first, because its fields can refer to it.
        let type_index = self.add(Type::Record(name.clone(), Vec::new()));
        let (mut fields, mut normalized) = (Vec::<Field>::new(), Vec::new());
        let mut names = OrdSet::default();
        for field in given {
            let (field, text) = self.parse_field(field, split_name(&name.full).0)?;
            if !names.insert(field.name.clone()) {
                return Err(format!("Duplicate field {} in record {}", field.name, name.full));
            }
            fields.push(field);
            normalized.push(text);
        }
        self.types[type_index] = Type::Record(name, fields);
        out.push(("fields".into(), Json::Array(normalized)));
        Ok(type_index)
    }

    fn parse_field(&mut self, json: &Json, namespace: &str) -> Result<(Field, Json), String> {
        let name = text_attribute(json, "name").ok_or_else(|| format!("No field name: {json}"))?;
        let (type_index, normalized) = match json.field("type").ok_or_else(|| format!("No field type: {json}"))? {
            text @ Json::Text(other) => self.resolve_reference(other, namespace).ok_or_else(|| {
                let requirement = "field must be a defined name or a {\"type\": ...} expression.";
                format!("{text} is not a defined name. The type of the \"{name}\" {requirement}")
            })?,
            other => self.parse_type(other, namespace)?,
        };
        check_name(name)?;
        let mut out: Attributes = vec![("name".into(), name.into()), ("type".into(), normalized)];
        out.extend(text_attribute(json, "doc").map(|doc| ("doc".into(), doc.into())));
        let default = match (json.field("default"), &self.types[type_index]) {
            (Some(Json::Text(text)), Type::Float | Type::Double) => {
                Some(java_double(text.trim().parse().map_err(|_| format!("For input string: \"{text}\""))?))
            }
            (default, _) => default.cloned(),
        };
        out.extend(default.clone().map(|default| ("default".into(), default)));
        match text_attribute(json, "order").map(str::to_ascii_lowercase).as_deref() {
            None | Some("ascending") => {}
            Some(order @ ("descending" | "ignore")) => out.push(("order".into(), order.into())),
            Some(other) => {
                return Err(format!("No enum constant org.apache.avro.Schema.Field.Order.{}", other.to_uppercase()));
            }
        }
        let aliases = parse_aliases(json)?;
        out.extend((!aliases.is_empty()).then(|| ("aliases".into(), Json::array(aliases.clone()))));
        out.extend(properties(json, &RESERVED_FIELD_ATTRIBUTES));
        Ok((Field { name: name.into(), aliases, type_index, default }, Json::Object(out)))
    }
}

fn parse_enum(name: Name, json: &Json, out: &mut Attributes) -> Result<Type, String> {
    let given = json.field("symbols").and_then(Json::elements).ok_or_else(|| format!("Enum has no symbols: {json}"))?;
    let mut symbols: Vec<String> = Vec::new();
    let mut seen = OrdSet::default();
    for symbol in given {
        let symbol = symbol.text().ok_or("Null name")?;
        check_name(symbol)?;
        if !seen.insert(symbol.to_owned()) {
            return Err(format!("Duplicate enum symbol: {symbol}"));
        }
        symbols.push(symbol.into());
    }
    let default = text_attribute(json, "default").map(str::to_owned);
    if let Some(default) = default.as_ref().filter(|default| !symbols.contains(default)) {
        return Err(format!("The Enum Default: {default} is not in the enum symbol set: [{}]", symbols.join(", ")));
    }
    out.push(("symbols".into(), Json::Array(given.to_vec())));
    out.extend(default.clone().map(|default| ("default".into(), default.into())));
    Ok(Type::Enum(name, symbols, default))
}

fn text_attribute<'a>(json: &'a Json, key: &str) -> Option<&'a str> {
    json.field(key)?.text()
}

fn parse_aliases(json: &Json) -> Result<Vec<String>, String> {
    let Some(given) = json.field("aliases") else { return Ok(Vec::new()) };
    let given = given.elements().ok_or_else(|| format!("aliases not an array: {json}"))?;
    let mut aliases: Vec<String> = Vec::new();
    let mut seen = OrdSet::default();
    for alias in given {
        let alias = alias.text().ok_or_else(|| format!("alias must be a string: {alias}"))?;
        if seen.insert(alias.to_owned()) {
            aliases.push(alias.into());
        }
    }
    Ok(aliases)
}

/// Returns the attributes that Avro doesn't reserve.
fn properties(json: &Json, reserved: &[&str]) -> Attributes {
    let Json::Object(attributes) = json else { return Vec::new() };
    attributes.iter().filter(|(key, _)| !reserved.contains(&key.as_str())).cloned().collect()
}

fn full_name(name: &str, namespace: &str) -> String {
    match name.contains('.') || namespace.is_empty() {
        true => name.strip_prefix('.').unwrap_or(name).to_owned(),
        false => format!("{namespace}.{name}"),
    }
}

/// Shortens a full name for use in `namespace`.
fn relative_name<'a>(full: &'a str, namespace: &str) -> &'a str {
    let (name_namespace, short) = split_name(full);
    if name_namespace == namespace && PRIMITIVES.iter().all(|primitive| primitive.kind() != short) {
        short
    } else {
        full
    }
}

fn check_name(name: &str) -> Result<(), String> {
    match name.chars().next() {
        None => Err("Empty name".into()),
        Some(first) if !first.is_alphabetic() && first != '_' => Err(format!("Illegal initial character: {name}")),
        _ if name.chars().any(|c| !c.is_alphanumeric() && c != '_') => Err(format!("Illegal character in: {name}")),
        _ => Ok(()),
    }
}
