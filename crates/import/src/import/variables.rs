//! Expands variables in a Compose file or a `.env` file: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME:+other}`,
//! `${NAME:?why}`, and `$$`.

use crate::script::{Error, Position};

/// Looks up a variable's value. The CLI uses the environment and the `.env` file.
pub type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The nesting limit for variables inside defaults. No real file comes close.
const MAX_DEPTH: u32 = 8;

/// Parses the variables in a `.env` file, in order.
pub fn variables_of(text: &str) -> Vec<(String, String)> {
    variables_in(text, &|_| None)
}

/// Like [`variables_of`], but values can also refer to `environment`, which takes precedence over the file.
pub fn variables_in(text: &str, environment: Variables<'_>) -> Vec<(String, String)> {
    read(text, environment, &mut None)
}

/// Returns the first error that makes Compose reject a `.env` file.
pub fn variables_error(text: &str) -> Option<Error> {
    let mut error = None;
    read(text, &|_| None, &mut error);
    error
}

fn read(text: &str, environment: Variables<'_>, error: &mut Option<Error>) -> Vec<(String, String)> {
    let text = super::without_code_fences(text);
    let (mut variables, mut rest, mut size) = (Vec::<(String, String)>::new(), text.trim_start(), 0);
    while !rest.is_empty() && variables.len() < 10 * super::MAX_ITEMS && size < super::MAX_EXPANDED_BYTES {
        let (line, mut after) = rest.split_once('\n').unwrap_or((rest, ""));
        let mut reject = |message: String| {
            let line = || text[..text.len() - rest.len()].matches('\n').count() as u32 + 1;
            error.get_or_insert_with(|| Error::new(Position { line: line(), column: 1 }, message));
        };
        let name = line.split(['=', ':']).next().unwrap_or(line);
        let name = name.strip_prefix("export ").unwrap_or(name).trim();
        if !line.starts_with('#') && !name.chars().all(|c| c.is_alphanumeric() || "_.-[]".contains(c)) {
            reject(
                "invalid variable name: expected NAME=VALUE, with no spaces or special characters in the name".into(),
            );
        }
        if let Some((_, value)) = line.split_once(['=', ':']).filter(|_| !line.starts_with('#')) {
            let value = value.trim_start();
            let (template, end) = parse_quoted(&rest[line.len() - value.len()..]).unwrap_or_else(|| {
                if value.starts_with(['"', '\'']) {
                    reject(format!("missing closing quote in the value of {name}"));
                }
                (value.split(" #").next().unwrap_or(value).trim_end().to_owned(), after)
            });
            after = end;
            let lookup =
                |name: &str| environment(name).or_else(|| Some(variables.iter().rfind(|it| it.0 == name)?.1.clone()));
            let value = expand(&template, &lookup, &mut Vec::new(), 0).unwrap_or_default();
            size += value.len();
            variables.push((name.to_owned(), value));
        }
        rest = after.trim_start();
    }
    variables
}

/// Parses a quoted value, which can span lines. Returns it as input for [`expand`], along with the text after it.
fn parse_quoted(text: &str) -> Option<(String, &str)> {
    let mut chars = text.chars();
    let quote = chars.next().filter(|c| matches!(c, '"' | '\''))?;
    let mut value = String::new();
    loop {
        match (chars.next()?, quote) {
            (c, _) if c == quote => return Some((value, chars.as_str())),
            ('$', '\'') => value += "$$",
            ('\\', _) => match (chars.next()?, quote) {
                (c, _) if c == quote => value.push(c),
                ('n', '"') => value.push('\n'),
                ('t', '"') => value.push('\t'),
                ('r', '"') => value.push('\r'),
                ('\\', '"') => value.push('\\'),
                ('$', '"') => value += "$$",
                ('$', _) => value += "\\$$",
                (c, _) => value.extend(['\\', c]),
            },
            (c, _) => value.push(c),
        }
    }
}

/// Expands the variables in `text`. As in Compose, an unset variable expands to an empty string; its name is added to
/// `unset`. An error is a sentence that says why Compose rejects the text.
pub(super) fn expand(
    text: &str,
    variables: Variables<'_>,
    unset: &mut Vec<String>,
    depth: u32,
) -> Result<String, String> {
    let invalid = || "Invalid variable syntax: expected ${NAME}, ${NAME:-default}, or $$ for a dollar sign.".to_owned();
    let (mut out, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once('$') {
        out.push_str(before);
        let expression;
        (expression, rest) = match after.strip_prefix('{') {
            Some(inner) => {
                let end = find_closing_brace(inner)
                    .filter(|_| name_length(inner) > 0 && depth <= MAX_DEPTH)
                    .ok_or_else(invalid)?;
                (&inner[..end], &inner[end + 1..])
            }
            None => after.split_at(name_length(after)),
        };
        if expression.is_empty() {
            out.push('$');
            rest = after.strip_prefix('$').unwrap_or(after);
            continue;
        }
        let (name, operator) = expression.split_at(name_length(expression));
        // With a colon, an empty value counts as unset.
        let value = variables(name).filter(|value| !value.is_empty() || !operator.starts_with(':'));
        match (operator.strip_prefix(':').unwrap_or(operator).split_at_checked(1), value) {
            (Some(("-", other)), None) | (Some(("+", other)), Some(_)) => {
                out.push_str(&expand(other, variables, unset, depth + 1)?);
            }
            (Some(("+", _)), None) => {}
            (Some(("?", "")), None) => return Err(format!("Required variable {name} isn't set.")),
            (Some(("?", reason)), None) => return Err(format!("Required variable {name} isn't set: {reason}.")),
            (Some(("-" | "?", _)), Some(value)) => out.push_str(&value),
            _ if !operator.is_empty() => return Err(invalid()),
            (_, Some(value)) => out.push_str(&value),
            (_, None) => unset.push(name.to_owned()),
        }
        if out.len() > super::MAX_EXPANDED_BYTES {
            break;
        }
    }
    Ok(out + rest)
}

fn name_length(text: &str) -> usize {
    match text.starts_with(|c: char| c.is_ascii_digit()) {
        true => 0,
        false => text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count(),
    }
}

/// Finds the `}` that matches a `{` just before `text`.
fn find_closing_brace(text: &str) -> Option<usize> {
    let mut open = 1;
    text.bytes().position(|byte| {
        open += i32::from(byte == b'{') - i32::from(byte == b'}');
        open == 0
    })
}

#[cfg(test)]
mod tests {
    /// The expected results come from `docker-compose config`.
    #[test]
    fn rejects_the_env_lines_that_compose_rejects() {
        for line in ["A B=1", "just words", "A=\"open", "A$B=1"] {
            assert_eq!(super::variables_error(&format!("# a note\n{line}\nZ=1")).map(|it| it.line), Some(2), "{line}");
        }
        assert!(super::variables_error("BARE\nA.b-c[0]=1\nexport A = 1\n=1\nB=\"two\nlines here\"").is_none());
    }
}
