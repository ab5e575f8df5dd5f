//! Parses `sasl.jaas.config`: a login module, a control flag, options, and a semicolon.

use std::iter::Peekable;
use std::str::Chars;

/// The supported login modules.
const MODULES: [&str; 2] = [
    "org.apache.kafka.common.security.plain.PlainLoginModule",
    "org.apache.kafka.common.security.scram.ScramLoginModule",
];

const FLAGS: [&str; 4] = ["required", "requisite", "sufficient", "optional"];

/// The options of a login module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Jaas {
    options: Vec<(String, String)>,
}

#[derive(Debug, PartialEq)]
enum Token {
    /// A word or a quoted string.
    Text(String),
    Symbol(char),
}

impl Jaas {
    /// Parses a config.
    ///
    /// # Errors
    /// Returns Kafka's message if the config is invalid.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut chars = text.chars().peekable();
        let mut modules = Vec::new();
        while let Some(module) = next_token(&mut chars) {
            modules.push((module, Self::parse_flag_and_options(&mut chars)?));
        }
        match (modules.len(), modules.pop()) {
            (1, Some((Token::Text(module), jaas))) if MODULES.contains(&&*module) => Ok(jaas),
            (1, Some((Token::Text(module), _))) => Err(format!("No LoginModule found for {module}")),
            (0 | 1, _) => Err("Login module not specified in JAAS config".into()),
            (count, _) => Err(format!("JAAS config property contains {count} login modules, should be 1 module")),
        }
    }

    fn parse_flag_and_options(chars: &mut Peekable<Chars<'_>>) -> Result<Self, String> {
        match next_token(chars).ok_or("Login module control flag not specified in JAAS config")? {
            Token::Text(flag) if FLAGS.contains(&&*flag.to_ascii_lowercase()) => {}
            Token::Text(flag) => return Err(format!("Invalid login module control flag '{flag}' in JAAS config")),
            Token::Symbol(_) => return Err("Login module control flag is not available in the JAAS config".into()),
        }
        let mut options = Vec::new();
        loop {
            let key = match next_token(chars).ok_or("JAAS config entry not terminated by semi-colon")? {
                Token::Symbol(';') => return Ok(Self { options }),
                Token::Symbol(_) => "null".into(),
                Token::Text(key) => key,
            };
            match (next_token(chars), next_token(chars)) {
                (Some(Token::Symbol('=')), Some(Token::Text(value))) => options.push((key, value)),
                _ => return Err(format!("Value not specified for key '{key}' in JAAS config")),
            }
        }
    }

    /// Returns an option's value.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.options.iter().rfind(|(known, _)| known == key).map(|(_, value)| &**value)
    }
}

/// Reads the next token. As in Java, a word can't start with a digit, so a password that does must be quoted.
fn next_token(chars: &mut Peekable<Chars<'_>>) -> Option<Token> {
    let is_word_start = |c: char| c.is_alphabetic() || matches!(c, '_' | '$');
    let mut text = String::new();
    match chars.find(|c| !c.is_whitespace())? {
        quote @ ('"' | '\'') => {
            while let Some(c) = chars.next().filter(|c| *c != quote) {
                text.extend(if c == '\\' { chars.next().map(unescape) } else { Some(c) });
            }
        }
        first if is_word_start(first) => {
            text.push(first);
            while let Some(c) = chars.next_if(|c| is_word_start(*c) || matches!(c, '0'..='9' | '.' | '-')) {
                text.push(c);
            }
        }
        symbol => return Some(Token::Symbol(symbol)),
    }
    Some(Token::Text(text))
}

fn unescape(c: char) -> char {
    match c {
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        other => other,
    }
}
