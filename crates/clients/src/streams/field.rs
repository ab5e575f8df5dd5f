//! Record fields and conditions on them, which stand in for the lambdas in a real application.

use crate::base::Json;
use crate::wire::records::Record;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::fmt;

/// A part of a record, such as `key`, `value`, `value.customer.city`, or `lower(value)`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Field {
    of_key: bool,
    /// The path of JSON field names, outermost first.
    path: Vec<String>,
    /// One of [`FUNCTIONS`].
    function: Option<String>,
}

const FUNCTIONS: [&str; 3] = ["lower", "upper", "length"];

impl Field {
    /// Parses a field. The error lists the valid forms.
    pub fn parse(text: &str) -> Result<Self, String> {
        let call = text.strip_suffix(')').and_then(|call| call.split_once('('));
        let (function, inner) = call.map_or((None, text), |(function, inner)| (Some(function), inner));
        let mut names = inner.split('.');
        let first = names.next().unwrap_or_default();
        let path: Vec<String> = names.map(str::to_owned).collect();
        let is_name = |name: &String| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_-".contains(c));
        if !["key", "value"].contains(&first)
            || !path.iter().all(is_name)
            || function.is_some_and(|function| !FUNCTIONS.contains(&function))
        {
            return Err(format!(
                "invalid field `{text}`: expected `key`, `value`, a JSON field such as `value.amount`, or \
                 one of those inside `lower(…)`, `upper(…)`, or `length(…)`"
            ));
        }
        Ok(Self { of_key: first == "key", path, function: function.map(str::to_owned) })
    }

    /// Returns whether this is the unmodified key.
    pub(super) fn is_key(&self) -> bool {
        self.of_key && self.path.is_empty() && self.function.is_none()
    }

    /// Extracts the field from a record. Returns `None` if it's null or missing.
    pub(super) fn extract(&self, record: &Record) -> Option<Bytes> {
        let mut bytes = if self.of_key { record.key.clone()? } else { record.value.clone()? };
        if !self.path.is_empty() {
            let json = Json::parse(std::str::from_utf8(&bytes).ok()?).ok()?;
            bytes = match self.path.iter().try_fold(&json, |json, name| json.field(name))? {
                Json::Null => return None,
                Json::Text(text) => text.clone().into(),
                other => other.to_string().into(),
            };
        }
        let text = || String::from_utf8_lossy(&bytes);
        Some(match self.function.as_deref() {
            None => return Some(bytes),
            Some("lower") => text().to_lowercase().into(),
            Some("upper") => text().to_uppercase().into(),
            Some(_) => text().chars().count().to_string().into(),
        })
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::from(if self.of_key { "key" } else { "value" });
        for name in &self.path {
            text += &format!(".{name}");
        }
        match &self.function {
            Some(function) => write!(f, "{function}({text})"),
            None => f.write_str(&text),
        }
    }
}

/// A filter condition, such as `value.amount >= 100` or `value contains kafka`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    field: Field,
    /// One of [`COMPARISONS`].
    comparison: String,
    operand: String,
}

/// An operator must come before any operator that is a prefix of it.
const COMPARISONS: [&str; 7] = ["!=", "<=", ">=", "=", "<", ">", " contains "];

impl Condition {
    /// Parses a condition. The error lists the valid forms.
    pub fn parse(text: &str) -> Result<Self, String> {
        let found = COMPARISONS.iter().filter_map(|sign| Some((text.find(sign)?, *sign))).min_by_key(|(at, _)| *at);
        let parts = found.map(|(at, sign)| (text[..at].trim(), sign, text[at + sign.len()..].trim()));
        let Some((field, sign, operand)) = parts.filter(|(.., rest)| !rest.is_empty() && !rest.starts_with('=')) else {
            return Err(format!(
                "invalid condition `{text}`: expected a quoted comparison such as 'value.amount >= 100', \
                 using =, !=, <, <=, >, >=, or contains"
            ));
        };
        Ok(Self { field: Field::parse(field)?, comparison: sign.trim().into(), operand: operand.into() })
    }

    /// Evaluates the condition. Numbers compare numerically, and a record without the field never matches.
    pub(super) fn matches(&self, record: &Record) -> bool {
        let Some(bytes) = self.field.extract(record) else { return false };
        let text = String::from_utf8_lossy(&bytes);
        let order = match (text.parse::<f64>(), self.operand.parse::<f64>()) {
            (Ok(left), Ok(right)) => left.partial_cmp(&right),
            (Err(_), Ok(_)) => None,
            (_, Err(_)) => Some((*text).cmp(&self.operand)),
        };
        match self.comparison.as_str() {
            "=" => order == Some(Ordering::Equal),
            "!=" => order != Some(Ordering::Equal),
            "<" => order.is_some_and(Ordering::is_lt),
            "<=" => order.is_some_and(Ordering::is_le),
            ">" => order.is_some_and(Ordering::is_gt),
            ">=" => order.is_some_and(Ordering::is_ge),
            _ => text.contains(&self.operand),
        }
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.field, self.comparison, self.operand)
    }
}

/// Parses bytes as a decimal integer.
pub(super) fn parse_number(bytes: &[u8]) -> Option<i64> {
    std::str::from_utf8(bytes).ok()?.trim().parse().ok()
}
