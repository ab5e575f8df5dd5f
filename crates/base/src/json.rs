//! Reads and writes JSON the way Jackson does, for the tools' input files and for HTTP bodies.

use std::fmt;

#[derive(Clone, Debug, PartialEq)]
pub enum Json {
    Null,
    Bool(bool),
    /// An integer.
    Number(i64),
    /// A number that doesn't fit any Java integer type, in its original spelling.
    Decimal(String),
    Text(String),
    Array(Vec<Json>),
    /// Fields keep their original order.
    Object(Vec<(String, Json)>),
}

impl Json {
    /// Parses a single value.
    ///
    /// # Errors
    /// Returns the first syntax error.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut reader = Reader { text, position: 0, depth: 0 };
        let value = reader.value()?;
        reader.skip_whitespace();
        if reader.position < text.len() { Err(reader.unexpected()) } else { Ok(value) }
    }

    /// Parses a sequence of values, such as a file with one value per line.
    ///
    /// # Errors
    /// Returns the first syntax error.
    pub fn parse_all(text: &str) -> Result<Vec<Self>, String> {
        let (mut reader, mut values) = (Reader { text, position: 0, depth: 0 }, Vec::new());
        while !text[reader.position..].trim_start().is_empty() {
            values.push(reader.value()?);
        }
        Ok(values)
    }

    pub fn object<'a>(fields: impl IntoIterator<Item = (&'a str, Self)>) -> Self {
        Self::Object(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }

    pub fn array(elements: impl IntoIterator<Item = impl Into<Self>>) -> Self {
        Self::Array(elements.into_iter().map(Into::into).collect())
    }

    /// Returns the name of the value's type, such as `string` or `object`.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "boolean",
            Self::Number(_) | Self::Decimal(_) => "number",
            Self::Text(_) => "string",
            Self::Array(_) => "array",
            Self::Object(_) => "object",
        }
    }

    /// Returns the text if this is a string.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the value if this is an integer.
    pub fn integer(&self) -> Option<i64> {
        match self {
            Self::Number(number) => Some(*number),
            _ => None,
        }
    }

    /// Pretty-prints the value with two-space indentation.
    pub fn pretty(&self) -> String {
        let (open, close, parts): (_, _, Vec<String>) = match self {
            Self::Array(elements) if !elements.is_empty() => ('[', ']', elements.iter().map(Self::pretty).collect()),
            Self::Object(fields) if !fields.is_empty() => {
                let field = |(name, value): &(String, Self)| format!("{}: {}", Self::from(&**name), value.pretty());
                ('{', '}', fields.iter().map(field).collect())
            }
            other => return other.to_string(),
        };
        format!("{open}\n  {}\n{close}", parts.join(",\n").replace('\n', "\n  "))
    }

    /// Returns the named field if this is an object that has it.
    pub fn field(&self, name: &str) -> Option<&Self> {
        match self {
            Self::Object(fields) => fields.iter().find(|(field, _)| field == name).map(|(_, value)| value),
            _ => None,
        }
    }

    pub fn field_mut(&mut self, name: &str) -> Option<&mut Self> {
        match self {
            Self::Object(fields) => fields.iter_mut().find(|(field, _)| field == name).map(|(_, value)| value),
            _ => None,
        }
    }

    /// Returns the elements if this is an array.
    pub fn elements(&self) -> Option<&[Self]> {
        match self {
            Self::Array(elements) => Some(elements),
            _ => None,
        }
    }
}

impl From<&str> for Json {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Json {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<i64> for Json {
    fn from(number: i64) -> Self {
        Self::Number(number)
    }
}

impl From<i32> for Json {
    fn from(number: i32) -> Self {
        Self::Number(number.into())
    }
}

impl From<bool> for Json {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Number(value) => write!(f, "{value}"),
            Self::Decimal(text) => f.write_str(text),
            Self::Text(text) => write_quoted(text, f),
            Self::Array(elements) => {
                f.write_str("[")?;
                for (n, element) in elements.iter().enumerate() {
                    write!(f, "{}{element}", if n == 0 { "" } else { "," })?;
                }
                f.write_str("]")
            }
            Self::Object(fields) => {
                f.write_str("{")?;
                for (n, (name, value)) in fields.iter().enumerate() {
                    f.write_str(if n == 0 { "" } else { "," })?;
                    write_quoted(name, f)?;
                    write!(f, ":{value}")?;
                }
                f.write_str("}")
            }
        }
    }
}

fn write_quoted(text: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("\"")?;
    for c in text.chars() {
        match c {
            '"' => f.write_str("\\\"")?,
            '\\' => f.write_str("\\\\")?,
            '\n' => f.write_str("\\n")?,
            '\r' => f.write_str("\\r")?,
            '\t' => f.write_str("\\t")?,
            c if c.is_control() && (c as u32) < 0x20 => write!(f, "\\u{:04X}", c as u32)?,
            c => write!(f, "{c}")?,
        }
    }
    f.write_str("\"")
}

/// Deeper than any real input file for a tool.
const MAX_DEPTH: usize = 100;

struct Reader<'a> {
    text: &'a str,
    position: usize,
    depth: usize,
}

impl Reader<'_> {
    fn unexpected(&self) -> String {
        match self.text[self.position..].chars().next() {
            Some(c) => format!("Unexpected character ('{c}') at {}", self.position),
            None => "Unexpected end-of-input".to_owned(),
        }
    }

    fn skip_whitespace(&mut self) {
        self.position += self.text[self.position..].len() - self.text[self.position..].trim_start().len();
    }

    fn consume(&mut self, token: &str) -> bool {
        self.skip_whitespace();
        let is_match = self.text[self.position..].starts_with(token);
        if is_match {
            self.position += token.len();
        }
        is_match
    }

    fn expect(&mut self, token: &str) -> Result<(), String> {
        if self.consume(token) { Ok(()) } else { Err(self.unexpected()) }
    }

    fn value(&mut self) -> Result<Json, String> {
        self.skip_whitespace();
        for (word, value) in [("null", Json::Null), ("true", Json::Bool(true)), ("false", Json::Bool(false))] {
            if self.consume(word) {
                return Ok(value);
            }
        }
        match self.text[self.position..].chars().next() {
            Some('"') => self.string().map(Json::Text),
            Some('[') => self.nested(Self::array),
            Some('{') => self.nested(Self::object),
            _ => self.number(),
        }
    }

    fn nested(&mut self, read: impl Fn(&mut Self) -> Result<Json, String>) -> Result<Json, String> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(format!("Document nesting depth exceeds {MAX_DEPTH}"));
        }
        let value = read(self);
        self.depth -= 1;
        value
    }

    fn array(&mut self) -> Result<Json, String> {
        self.expect("[")?;
        let mut elements = Vec::new();
        if self.consume("]") {
            return Ok(Json::Array(elements));
        }
        loop {
            elements.push(self.value()?);
            if !self.consume(",") {
                break;
            }
        }
        self.expect("]").map(|()| Json::Array(elements))
    }

    fn object(&mut self) -> Result<Json, String> {
        self.expect("{")?;
        let mut fields = Vec::new();
        if self.consume("}") {
            return Ok(Json::Object(fields));
        }
        loop {
            self.skip_whitespace();
            let name = self.string()?;
            self.expect(":")?;
            fields.push((name, self.value()?));
            if !self.consume(",") {
                break;
            }
        }
        self.expect("}").map(|()| Json::Object(fields))
    }

    fn number(&mut self) -> Result<Json, String> {
        let rest = &self.text[self.position..];
        let length = rest.find(|c: char| !c.is_ascii_digit() && !"+-.eE".contains(c)).unwrap_or(rest.len());
        let text = &rest[..length];
        let number = match text.parse() {
            Ok(number) => Json::Number(number),
            Err(_) if text.parse::<f64>().is_ok() => Json::Decimal(text.to_owned()),
            Err(_) => return Err(self.unexpected()),
        };
        // Unlike JSON, Rust accepts a leading `+` and a leading or trailing decimal point. Like Jackson, report the
        // character that should have been a digit.
        let sign_length = usize::from(text.starts_with('-'));
        if !text[sign_length..].starts_with(|c: char| c.is_ascii_digit()) {
            self.position += sign_length;
            return Err(self.unexpected());
        }
        self.position += length;
        if text.ends_with('.') { Err(self.unexpected()) } else { Ok(number) }
    }

    fn string(&mut self) -> Result<String, String> {
        self.expect("\"")?;
        let mut text = String::new();
        let mut chars = self.text[self.position..].char_indices();
        while let Some((at, c)) = chars.next() {
            match c {
                '"' => {
                    self.position += at + 1;
                    return Ok(text);
                }
                '\\' => match chars.next().map(|(_, c)| c) {
                    Some('n') => text.push('\n'),
                    Some('t') => text.push('\t'),
                    Some('r') => text.push('\r'),
                    Some('b') => text.push('\u{8}'),
                    Some('f') => text.push('\u{c}'),
                    Some('u') => {
                        let mut units = vec![parse_utf16_unit(&mut chars)?];
                        // Characters outside the Basic Multilingual Plane are written as surrogate pairs.
                        if (0xd800..0xdc00).contains(&units[0]) && chars.as_str().starts_with("\\u") {
                            chars.nth(1);
                            units.push(parse_utf16_unit(&mut chars)?);
                        }
                        text += &String::from_utf16_lossy(&units);
                    }
                    Some(other) => text.push(other),
                    None => break,
                },
                c => text.push(c),
            }
        }
        Err("Unexpected end-of-input".into())
    }
}

fn parse_utf16_unit(chars: &mut std::str::CharIndices<'_>) -> Result<u16, String> {
    let digits: String = chars.take(4).map(|(_, c)| c).collect();
    u16::from_str_radix(&digits, 16).map_err(|_| format!("Unexpected escape sequence (\\u{digits})"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_round_trips() {
        let text = r#"{"a":[1,-2,1.5,99999999999999999999,null,true],"b":"q\"\\\n","c":{}}"#;
        assert_eq!(Json::parse(text).unwrap().to_string(), text);
        let spaced = Json::parse(" { \"partitions\" : [ {\"topic\": \"t\", \"partition\": 3} ] } ").unwrap();
        assert_eq!(
            spaced.field("partitions").unwrap().elements().unwrap()[0].field("partition"),
            Some(&Json::Number(3))
        );
    }

    #[test]
    fn rejects_invalid_json() {
        for invalid in ["", "+1", ".5", "1.", "1-2", "{", "[1,]", "{\"a\"}", "tru", "\"open", "1 2", &"[".repeat(1_000)]
        {
            assert!(Json::parse(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn an_invalid_number_is_reported_where_a_digit_is_missing() {
        for (text, character, position) in [("+1", '+', 0), ("[.5]", '.', 1), ("[-.5]", '.', 2), ("[1.]", ']', 3)] {
            assert_eq!(Json::parse(text), Err(format!("Unexpected character ('{character}') at {position}")));
        }
    }
}
