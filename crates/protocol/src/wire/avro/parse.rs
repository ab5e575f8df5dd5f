//! Parses a schema and prints it the way Java does (`Schema.parse`, `Schema.toString`).
//!
//! Defaults aren't validated against their types, because Confluent's registry doesn't validate them either.

use super::{Field, Name, Schema, Type, java_double, split_name};
use crate::base::{Json, OrdMap, OrdSet};

const PRIMITIVES: [Type; 8] =
    [Type::Null, Type::Boolean, Type::Int, Type::Long, Type::Float, Type::Double, Type::Bytes, Type::String];

/// The reserved attributes of a type. Any other attribute is a property, and is preserved.
const OF_TYPES: [&str; 10] =
    ["doc", "fields", "items", "name", "namespace", "size", "symbols", "values", "type", "aliases"];

/// The reserved attributes of a field.
const OF_FIELDS: [&str; 6] = ["default", "doc", "name", "order", "type", "aliases"];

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
        respell_numbers(&mut json);
        let (root, written) = parser.any(&json, "")?;
        Ok(Self { types: parser.types, root, text: written.to_string() })
    }
}

/// Replaces `/* */` and `//` comments with spaces. Like Java, it leaves a comment after the end of the schema in place,
/// where it's a syntax error.
fn without_comments(text: &str) -> Result<String, String> {
    let (mut out, mut rest) = (String::new(), text);
    let (mut in_string, mut is_escaped, mut depth, mut has_started) = (false, false, 0, false);
    while let Some(c) = rest.chars().next() {
        let comment = match rest.get(..2).filter(|_| !in_string && (depth > 0 || !has_started)) {
            Some("//") => rest.find(['\r', '\n']).unwrap_or(rest.len()),
            Some("/*") => rest[2..].find("*/").ok_or("Unexpected end-of-input in a comment")? + 4,
            _ => 0,
        };
        if comment > 0 {
            out += &" ".repeat(comment);
            rest = &rest[comment..];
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
fn respell_numbers(json: &mut Json) {
    match json {
        Json::Decimal(text) if text.contains(['.', 'e', 'E']) => *json = java_double(text.parse().unwrap_or(f64::NAN)),
        Json::Array(all) => all.iter_mut().for_each(respell_numbers),
        Json::Object(fields) => fields.iter_mut().for_each(|(_, value)| respell_numbers(value)),
        _ => {}
    }
}

struct Parser {
    types: Vec<Type>,
    /// The index of each named type, by full name.
    names: OrdMap<String, usize>,
}

impl Parser {
    fn add(&mut self, new: Type) -> usize {
        if let Some(name) = new.name() {
            self.names.insert(name.full.clone(), self.types.len());
        }
        self.types.push(new);
        self.types.len() - 1
    }

    fn named(&self, full: &str) -> Option<usize> {
        self.names.get(full).copied()
    }

    /// Parses a type in the namespace `space`.
    fn any(&mut self, json: &Json, space: &str) -> Parsed {
        match json {
            Json::Text(name) => self.reference(name, space).ok_or_else(|| format!("Undefined name: {json}")),
            Json::Array(branches) => self.union(branches, space),
            Json::Object(_) => self.object(json, space),
            _ => Err(format!("Schema not yet supported: {json}")),
        }
    }

    fn reference(&mut self, name: &str, space: &str) -> Option<(usize, Json)> {
        if let Some(primitive) = PRIMITIVES.into_iter().find(|primitive| primitive.kind() == name) {
            return Some((self.add(primitive), name.into()));
        }
        let of = self.named(&full_name(name, space)).or_else(|| self.named(name))?;
        Some((of, relative(self.types[of].label(), space).into()))
    }

    fn union(&mut self, branches: &[Json], space: &str) -> Parsed {
        let (mut all, mut written) = (Vec::<usize>::new(), Vec::new());
        let mut labels = OrdSet::default();
        for branch in branches {
            let (of, text) = self.any(branch, space)?;
            let label = self.types[of].label();
            if matches!(self.types[of], Type::Union(_)) {
                return Err(format!("Nested union: {}", Json::Array(branches.to_vec())));
            }
            if !labels.insert(label.to_owned()) {
                return Err(format!("Duplicate in union:{label}"));
            }
            all.push(of);
            written.push(text);
        }
        Ok((self.add(Type::Union(all)), Json::Array(written)))
    }

    fn object(&mut self, json: &Json, space: &str) -> Parsed {
        let kind = text_of(json, "type").ok_or_else(|| format!("No type: {json}"))?;
        let mut out: Attributes = vec![("type".into(), kind.into())];
        let of = match kind {
            "record" | "error" | "enum" | "fixed" => return self.definition(kind, json, space),
            "array" | "map" => {
                let (key, word) = if kind == "array" { ("items", "Array") } else { ("values", "Map") };
                let inner = json.field(key).ok_or_else(|| format!("{word} has no {key} type: {json}"))?;
                let (inner, written) = self.any(inner, space)?;
                out.push((key.into(), written));
                self.add(if kind == "array" { Type::Array(inner) } else { Type::Map(inner) })
            }
            _ => {
                let (of, written) = self.reference(kind, space).ok_or_else(|| format!("Type not supported: {kind}"))?;
                if self.types[of].name().is_some() || properties(json, &OF_TYPES).is_empty() {
                    return Ok((of, written));
                }
                of
            }
        };
        out.extend(properties(json, &OF_TYPES));
        Ok((of, Json::Object(out)))
    }

    /// Parses a record, enum, or fixed type.
    fn definition(&mut self, kind: &str, json: &Json, outer: &str) -> Parsed {
        let given = text_of(json, "name").ok_or_else(|| format!("No name in schema: {json}"))?;
        let full = full_name(given, text_of(json, "namespace").unwrap_or(outer));
        let (space, short) = split_name(&full);
        check_name(short)?;
        if PRIMITIVES.iter().any(|primitive| primitive.kind() == full) {
            return Err(format!("Schemas may not be named after primitives: {full}"));
        }
        if self.named(&full).is_some() {
            return Err(format!("Can't redefine: {full}"));
        }
        let mut out: Attributes = vec![("type".into(), kind.into()), ("name".into(), short.into())];
        out.extend((space != outer).then(|| ("namespace".into(), space.into())));
        out.extend(text_of(json, "doc").map(|doc| ("doc".into(), doc.into())));
        let aliases: Vec<String> = aliases(json)?.iter().map(|alias| full_name(alias, space)).collect();
        aliases.iter().try_for_each(|alias| check_name(split_name(alias).1))?;
        let written: Vec<&str> = aliases.iter().map(|alias| relative(alias, space)).collect();
        let written = (!written.is_empty()).then(|| ("aliases".into(), Json::array(written)));
        let name = Name { full: full.clone(), aliases };
        let mut known = OF_TYPES.to_vec();
        let of = match kind {
            "enum" => {
                known.push("default");
                self.add(enumeration(name, json, &mut out)?)
            }
            "fixed" => {
                let size = json.field("size").and_then(Json::integer).and_then(|size| u32::try_from(size).ok());
                let size = size.ok_or_else(|| format!("Invalid or no size: {json}"))?;
                out.push(("size".into(), i64::from(size).into()));
                self.add(Type::Fixed(name, size as usize))
            }
            _ => self.record(name, json, &mut out)?,
        };
        out.extend(properties(json, &known).into_iter().chain(written));
        Ok((of, Json::Object(out)))
    }

    fn record(&mut self, name: Name, json: &Json, out: &mut Attributes) -> Result<usize, String> {
        let given = json.field("fields").and_then(Json::elements);
        let given = given.ok_or_else(|| format!("Record has no fields: {json}"))?;
        // Register the record first, because its fields can refer to it.
        let of = self.add(Type::Record(name.clone(), Vec::new()));
        let (mut fields, mut written) = (Vec::<Field>::new(), Vec::new());
        let mut names = OrdSet::default();
        for field in given {
            let (field, text) = self.field(field, split_name(&name.full).0)?;
            if !names.insert(field.name.clone()) {
                return Err(format!("Duplicate field {} in record {}", field.name, name.full));
            }
            fields.push(field);
            written.push(text);
        }
        self.types[of] = Type::Record(name, fields);
        out.push(("fields".into(), Json::Array(written)));
        Ok(of)
    }

    fn field(&mut self, json: &Json, space: &str) -> Result<(Field, Json), String> {
        let name = text_of(json, "name").ok_or_else(|| format!("No field name: {json}"))?;
        let (of, written) = match json.field("type").ok_or_else(|| format!("No field type: {json}"))? {
            text @ Json::Text(other) => self.reference(other, space).ok_or_else(|| {
                let must = "field must be a defined name or a {\"type\": ...} expression.";
                format!("{text} is not a defined name. The type of the \"{name}\" {must}")
            })?,
            other => self.any(other, space)?,
        };
        check_name(name)?;
        let mut out: Attributes = vec![("name".into(), name.into()), ("type".into(), written)];
        out.extend(text_of(json, "doc").map(|doc| ("doc".into(), doc.into())));
        let default = match (json.field("default"), &self.types[of]) {
            (Some(Json::Text(text)), Type::Float | Type::Double) => {
                Some(java_double(text.trim().parse().map_err(|_| format!("For input string: \"{text}\""))?))
            }
            (default, _) => default.cloned(),
        };
        out.extend(default.clone().map(|default| ("default".into(), default)));
        match text_of(json, "order").map(str::to_ascii_lowercase).as_deref() {
            None | Some("ascending") => {}
            Some(order @ ("descending" | "ignore")) => out.push(("order".into(), order.into())),
            Some(other) => {
                return Err(format!("No enum constant org.apache.avro.Schema.Field.Order.{}", other.to_uppercase()));
            }
        }
        let aliases = aliases(json)?;
        out.extend((!aliases.is_empty()).then(|| ("aliases".into(), Json::array(aliases.clone()))));
        out.extend(properties(json, &OF_FIELDS));
        Ok((Field { name: name.into(), aliases, of, default }, Json::Object(out)))
    }
}

fn enumeration(name: Name, json: &Json, out: &mut Attributes) -> Result<Type, String> {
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
    let default = text_of(json, "default").map(str::to_owned);
    if let Some(default) = default.as_ref().filter(|default| !symbols.contains(default)) {
        return Err(format!("The Enum Default: {default} is not in the enum symbol set: [{}]", symbols.join(", ")));
    }
    out.push(("symbols".into(), Json::Array(given.to_vec())));
    out.extend(default.clone().map(|default| ("default".into(), default.into())));
    Ok(Type::Enum(name, symbols, default))
}

fn text_of<'a>(json: &'a Json, key: &str) -> Option<&'a str> {
    json.field(key)?.text()
}

fn aliases(json: &Json) -> Result<Vec<String>, String> {
    let Some(given) = json.field("aliases") else { return Ok(Vec::new()) };
    let given = given.elements().ok_or_else(|| format!("aliases not an array: {json}"))?;
    let mut all: Vec<String> = Vec::new();
    let mut seen = OrdSet::default();
    for alias in given {
        let alias = alias.text().ok_or_else(|| format!("alias must be a string: {alias}"))?;
        if seen.insert(alias.to_owned()) {
            all.push(alias.into());
        }
    }
    Ok(all)
}

/// Returns the attributes that Avro doesn't reserve.
fn properties(json: &Json, known: &[&str]) -> Attributes {
    let Json::Object(all) = json else { return Vec::new() };
    all.iter().filter(|(key, _)| !known.contains(&key.as_str())).cloned().collect()
}

fn full_name(name: &str, space: &str) -> String {
    match name.contains('.') || space.is_empty() {
        true => name.strip_prefix('.').unwrap_or(name).to_owned(),
        false => format!("{space}.{name}"),
    }
}

/// Shortens a full name for use in the namespace `space`.
fn relative<'a>(full: &'a str, space: &str) -> &'a str {
    let (own, short) = split_name(full);
    if own == space && PRIMITIVES.iter().all(|primitive| primitive.kind() != short) { short } else { full }
}

fn check_name(name: &str) -> Result<(), String> {
    match name.chars().next() {
        None => Err("Empty name".into()),
        Some(first) if !first.is_alphabetic() && first != '_' => Err(format!("Illegal initial character: {name}")),
        _ if name.chars().any(|c| !c.is_alphanumeric() && c != '_') => Err(format!("Illegal character in: {name}")),
        _ => Ok(()),
    }
}
