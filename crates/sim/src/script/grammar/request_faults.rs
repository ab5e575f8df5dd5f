//! Parses `drop next`, `delay next`, and `fail next`.

use super::{duration, expression, flags};
use crate::script::ast::Statement;
use crate::script::cursor::Cursor;
use crate::script::error::{Error, nearest};
use crate::sim::request_faults::{RequestAction, RequestFault};
use crate::wire::{ApiKey, ErrorCode, api_name, failures, subjects};

const FLAGS: [&str; 5] = ["--response", "--client", "--topic", "--group", "--times"];

/// Parses what follows `next`.
pub(super) fn command(verb: &str, cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let api = expression::api(cursor)?;
    let action = match verb {
        "drop" => RequestAction::Drop,
        "delay" => RequestAction::Delay(duration(cursor, "a duration such as `5s`")?),
        _ => RequestAction::Fail(error_code(api, cursor)?),
    };
    let (mut response, mut client, mut topic, mut group, mut times) = (None, None, None, None, None);
    while let Some(flag) = flags::next(cursor, &format!("{verb} next"), &FLAGS)? {
        let name = flag.name.clone();
        match name.text.as_str() {
            "--response" => flags::set_once(&mut response, flag.expect_no_value()?, &name)?,
            "--times" => {
                flags::set_once(&mut times, flags::number(&flag.value(cursor, "a number")?, 1, 1_000_000)?, &name)?
            }
            "--client" => flags::set_once(&mut client, flag.value(cursor, "a client.id")?.text, &name)?,
            "--topic" if subjects::has_topics(api) => {
                flags::set_once(&mut topic, flag.value(cursor, "a topic")?.text, &name)?
            }
            "--group" if subjects::has_groups(api) => {
                flags::set_once(&mut group, flag.value(cursor, "a group")?.text, &name)?
            }
            filter => {
                let api = api_name(api);
                return Err(name.error(format!("cannot filter {api} requests with `{filter}`: use `--client` instead")));
            }
        }
    }
    let times = times.unwrap_or(1) as u32;
    let fault = RequestFault { action, api, on_response: response.is_some(), client, topic, group, times };
    Ok(Statement::RequestFault(Box::new(fault)))
}

fn error_code(api: ApiKey, cursor: &mut Cursor<'_>) -> Result<ErrorCode, Error> {
    let name = api_name(api);
    let Some(possible) = failures::possible_errors(api) else {
        let known = Vec::from_iter(failures::apis()).join(", ");
        return Err(Error::new(
            cursor.position(),
            format!("cannot fail {name} requests: `fail next` supports {known}"),
        ));
    };
    let word = cursor.expect_word(&format!("an error such as `{}`", possible[0]))?;
    let names: Vec<&str> = possible.iter().map(|error| error.name()).collect();
    possible.into_iter().find(|error| error.name() == word.text).ok_or_else(|| {
        let hint = match nearest(&word.text.to_uppercase(), &names) {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("Kafka can return {}", names.join(", ")),
        };
        word.error(format!("invalid error `{}` for {name}: {hint}", word.text))
    })
}
