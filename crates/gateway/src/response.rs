//! Responses to gateway commands, as values and as JSON lines.
//!
//! ```text
//! crash broker 2            {"ok":{"t":12.345678}}
//! show leader(orders-0)     {"ok":{"t":21.400012,"value":3}}
//! kafka-topics.sh --list    {"ok":{"t":21.512345,"out":"orders\n","exit":0}}
//! crash broker 9            {"error":{"message":"no broker 9: brokers are 1, 2, 3","column":14}}
//! ```
//!
//! `stream COMMAND` sends a tool's output as it is printed, in lines such as `{"printed":{"out":"orders\n"}}`. The
//! final response has the remaining output.

use crate::base::SimTime;
use crate::script::{self, CommandResult, Summary, Value};
use serde::Serialize;

/// The result of a successful command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The simulated time at which it finished.
    pub time: SimTime,
    /// The result of `show`.
    pub value: Option<Value>,
    /// A tool's stdout, or the output of `status`.
    pub out: Option<String>,
    /// A tool's stderr if it isn't empty, or a note about what a value leaves out.
    pub err: Option<String>,
    /// A tool's exit status.
    pub exit: Option<i32>,
}

/// A rejected command or a failed `expect`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// What was found and what was expected.
    pub message: String,
    /// The 1-based column of the error in the command.
    pub column: u32,
}

impl Refusal {
    /// Rejects a command as a whole.
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), column: 1 }
    }
}

impl From<script::Error> for Refusal {
    fn from(error: script::Error) -> Self {
        Self { message: error.message, column: error.column }
    }
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Refusal {}

/// Builds the response for a command that finished at `time`.
pub(crate) fn build_response(time: SimTime, result: Option<&CommandResult>) -> Result<Answer, Refusal> {
    let mut answer = Answer { time, ..Answer::default() };
    match result {
        None | Some(CommandResult::Met) => {}
        Some(CommandResult::Value(value)) => answer.value = Some(value.clone()),
        Some(CommandResult::Status(text)) => answer.out = Some(text.clone()),
        Some(CommandResult::Tool(tool)) => {
            answer.out = Some(tool.stdout.clone());
            answer.err = Some(tool.stderr.clone()).filter(|err| !err.is_empty());
            answer.exit = Some(tool.exit);
        }
        Some(CommandResult::Failed(message) | CommandResult::Refused(message)) => {
            return Err(Refusal::new(message));
        }
    }
    Ok(answer)
}

/// Formats a response for the control port: one line of JSON, including the newline.
pub fn answer_line(response: &Result<Answer, Refusal>) -> String {
    let line = match response {
        Ok(answer) => Line::Ok {
            t: answer.time.as_secs_f64(),
            value: answer.value.as_ref().map(value_json),
            out: answer.out.as_deref(),
            err: answer.err.as_deref(),
            exit: answer.exit,
        },
        Err(Refusal { message, column }) => Line::Error { message, column: *column },
    };
    line.to_json_line()
}

/// Formats the response to a JSON request.
pub(crate) fn value_line(time: SimTime, value: serde_json::Value) -> String {
    Line::Ok { t: time.as_secs_f64(), value: Some(value), out: None, err: None, exit: None }.to_json_line()
}

/// Formats a running command's output as a line of JSON.
pub(crate) fn printed_line(out: &str, err: &str) -> String {
    let text = |text| Some(text).filter(|text: &&str| !text.is_empty());
    Line::Printed { out: text(out), err: text(err) }.to_json_line()
}

#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
enum Line<'a> {
    Printed {
        #[serde(skip_serializing_if = "Option::is_none")]
        out: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        err: Option<&'a str>,
    },
    Ok {
        t: f64,
        #[serde(skip_serializing_if = "Option::is_none")]
        value: Option<serde_json::Value>,
        #[serde(skip_serializing_if = "Option::is_none")]
        out: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        err: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        exit: Option<i32>,
    },
    Error {
        message: &'a str,
        column: u32,
    },
}

impl Line<'_> {
    fn to_json_line(&self) -> String {
        serde_json::to_string(self).expect("responses serialize to JSON") + "\n"
    }
}

/// Converts a run's summary to JSON, along with the commands whose faults never fired.
pub fn summary_json(summary: &Summary, unfired_faults: &[String]) -> serde_json::Value {
    let mut json = serde_json::json!({
        "seed": summary.seed,
        "time_us": summary.time.0,
        "messages": summary.messages,
        "expectations": { "met": summary.met, "failed": summary.failed },
        "laws_broken": summary.laws_broken,
        "trace_hash": format!("{:016x}", summary.trace_hash),
    });
    if !unfired_faults.is_empty() {
        json["unfired_faults"] = unfired_faults.into();
    }
    json
}

/// Converts a value to JSON. Durations are in seconds, like `t`.
pub fn value_json(value: &Value) -> serde_json::Value {
    match value {
        Value::None => serde_json::Value::Null,
        Value::Number(n) => (*n).into(),
        Value::Duration(span) => (span.as_micros() as f64 / 1e6).into(),
        Value::Name(name) => name.as_str().into(),
        Value::Truth(value) => (*value).into(),
        Value::Set(members) | Value::Sequence(members) => members.iter().map(value_json).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimDuration;
    use crate::script::ToolOutput;

    fn line(result: Option<CommandResult>) -> String {
        answer_line(&build_response(SimTime(12_345_678), result.as_ref()))
    }

    #[test]
    fn responses_are_json_lines() {
        assert_eq!(line(None), "{\"ok\":{\"t\":12.345678}}\n");
        assert_eq!(line(Some(CommandResult::Met)), "{\"ok\":{\"t\":12.345678}}\n");
        let set = Value::Set(vec![Value::Number(2), Value::None, Value::Name("up".into()), Value::Truth(true)]);
        assert_eq!(
            line(Some(CommandResult::Value(set))),
            "{\"ok\":{\"t\":12.345678,\"value\":[2,null,\"up\",true]}}\n"
        );
        let span = CommandResult::Value(Value::Duration(SimDuration(1_500_000)));
        assert_eq!(line(Some(span)), "{\"ok\":{\"t\":12.345678,\"value\":1.5}}\n");
        let tool = ToolOutput { stdout: "orders\n".into(), stderr: "careful".into(), exit: 1 };
        let expected = "{\"ok\":{\"t\":12.345678,\"out\":\"orders\\n\",\"err\":\"careful\",\"exit\":1}}\n";
        assert_eq!(line(Some(CommandResult::Tool(tool))), expected);
        let failed = CommandResult::Failed("expected 1 = 2".into());
        assert_eq!(line(Some(failed)), "{\"error\":{\"message\":\"expected 1 = 2\",\"column\":1}}\n");
        assert_eq!(printed_line("a\n", ""), "{\"printed\":{\"out\":\"a\\n\"}}\n");
    }
}
