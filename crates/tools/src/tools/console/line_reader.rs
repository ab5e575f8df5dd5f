//! Parses lines of stdin into records (`LineMessageReader`).

use super::{Properties, get_property, is_enabled};
use crate::client::ProducerRecord;
use crate::client::admin::Throwable;
use crate::wire::records::Record;
use bytes::Bytes;

/// The line reader's settings, named as in Kafka.
#[derive(Clone, Debug)]
pub(super) struct LineReader {
    parse_key: bool,
    parse_headers: bool,
    ignore_error: bool,
    key_separator: String,
    headers_delimiter: String,
    headers_separator: String,
    headers_key_separator: String,
    null_marker: Option<String>,
    line_number: u32,
}

impl LineReader {
    /// Creates a reader, ignoring unknown settings.
    ///
    /// # Errors
    /// Fails if two separators are equal.
    pub(super) fn new(settings: &Properties) -> Result<Self, Throwable> {
        let text = |name: &str, default: &str| get_property(settings, name).unwrap_or(default).to_owned();
        let reader = Self {
            parse_key: is_enabled(settings, "parse.key"),
            parse_headers: is_enabled(settings, "parse.headers"),
            ignore_error: is_enabled(settings, "ignore.error"),
            key_separator: text("key.separator", "\t"),
            headers_delimiter: text("headers.delimiter", "\t"),
            headers_separator: text("headers.separator", ","),
            headers_key_separator: text("headers.key.separator", ":"),
            null_marker: get_property(settings, "null.marker").map(str::to_owned),
            line_number: 0,
        };
        reader.check().map(|()| reader)
    }

    fn check(&self) -> Result<(), Throwable> {
        let (delimiter, separator) =
            (("headers.delimiter", &self.headers_delimiter), ("headers.separator", &self.headers_separator));
        let key_separator = ("headers.key.separator", &self.headers_key_separator);
        let mut pairs = vec![(delimiter, separator), (delimiter, key_separator), (separator, key_separator)];
        if let Some(marker) = &self.null_marker {
            let marker = ("null.marker", marker);
            let others = [("key.separator", &self.key_separator), separator, delimiter, key_separator];
            pairs.extend(others.map(|other| (marker, other)));
        }
        match pairs.into_iter().find(|((_, a), (_, b))| a == b) {
            Some(((a, _), (b, _))) => Err(Throwable::new(Throwable::KAFKA, format!("{a} and {b} may not be equal"))),
            None => Ok(()),
        }
    }

    /// Parses the next line into a record.
    ///
    /// # Errors
    /// Fails if the line is missing a separator.
    pub(super) fn parse_line(&mut self, line: &str) -> Result<ProducerRecord, Throwable> {
        self.line_number += 1;
        let missing = |name: &str| {
            let message = format!("No {name} found on line number {}: '{line}'", self.line_number);
            Throwable::new(Throwable::KAFKA, message)
        };
        let headers = self.split_off_part(self.parse_headers, line, &self.headers_delimiter);
        let headers = headers.map_err(|()| missing("headers delimiter"))?;
        let rest = headers.map_or(line, |headers| &line[headers.len() + self.headers_delimiter.len()..]);
        let key =
            self.split_off_part(self.parse_key, rest, &self.key_separator).map_err(|()| missing("key separator"))?;
        let value = key.map_or(rest, |key| &rest[key.len() + self.key_separator.len()..]);
        let headers = match headers.filter(|headers| !self.is_null(headers)) {
            Some(headers) => self.parse_headers(headers)?,
            None => Vec::new(),
        };
        let record = Record {
            timestamp_ms: 0,
            key: key.and_then(|key| self.to_bytes(key)),
            value: self.to_bytes(value),
            headers,
        };
        Ok(ProducerRecord { record, ..ProducerRecord::default() })
    }

    /// Returns the text before `separator` if `is_enabled` is set. A missing separator is an error unless
    /// `ignore.error` is set.
    fn split_off_part<'a>(&self, is_enabled: bool, text: &'a str, separator: &str) -> Result<Option<&'a str>, ()> {
        match text.split_once(separator).filter(|_| is_enabled) {
            Some((part, _)) => Ok(Some(part)),
            None if !is_enabled || self.ignore_error => Ok(None),
            None => Err(()),
        }
    }

    fn parse_headers(&self, text: &str) -> Result<Vec<(String, Option<Bytes>)>, Throwable> {
        let mut headers: Vec<&str> = text.split(self.headers_separator.as_str()).collect();
        // `Pattern.split` drops trailing empty strings.
        while headers.len() > 1 && headers.last().is_some_and(|last| last.is_empty()) {
            headers.pop();
        }
        headers.into_iter().map(|pair| self.parse_header(pair)).collect()
    }

    fn parse_header(&self, pair: &str) -> Result<(String, Option<Bytes>), Throwable> {
        let number = self.line_number;
        match pair.split_once(self.headers_key_separator.as_str()) {
            None if self.ignore_error => Ok((pair.to_owned(), None)),
            None => {
                let message = format!("No header key separator found in pair '{pair}' on line number {number}");
                Err(Throwable::new(Throwable::KAFKA, message))
            }
            Some((key, _)) if self.is_null(key) => {
                let message =
                    format!("Header keys should not be equal to the null marker '{key}' as they can't be null");
                Err(Throwable::new(Throwable::KAFKA, message))
            }
            Some((key, value)) => Ok((key.to_owned(), self.to_bytes(value))),
        }
    }

    fn is_null(&self, text: &str) -> bool {
        self.null_marker.as_deref() == Some(text)
    }

    fn to_bytes(&self, text: &str) -> Option<Bytes> {
        (!self.is_null(text)).then(|| Bytes::copy_from_slice(text.as_bytes()))
    }
}
