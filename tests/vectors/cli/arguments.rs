//! `cli_arguments`: command lines that Kafka 4.1.1's tools reject or handle without a cluster.

use super::lab::run;
use crate::{check_eq, int, text};
use kafka_terrarium::tools::Invocation;
use serde_json::Value;

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [crate::Rule; 3] = [
    ("here the cluster need not be named: `--bootstrap-server` may be left out", |entry| {
        let error_fragments = [
            "--bootstrap-server must be specified",
            "--bootstrap-server is\n",
            "the bootstrap address",
            "--producer-props",
            "[bootstrap-server]",
            "is required\n",
            "ApiVersions",
        ];
        let stderr = text(&entry["stderr"]);
        let has_no_bootstrap = args(entry).iter().all(|arg| arg != "--bootstrap-server" && arg != "-b");
        has_no_bootstrap && error_fragments.iter().any(|fragment| stderr.contains(fragment))
    }),
    ("help is in words of our own", |entry| args(entry).iter().any(|arg| arg == "--help")),
    ("the order of one of Java's immutable sets, another in every run", |entry| {
        text(&entry["stderr"]).contains("Valid states are: ")
    }),
];

fn args(entry: &Value) -> Vec<String> {
    entry["args"].as_array().expect("arguments").iter().map(|arg| text(arg).to_owned()).collect()
}

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let stdin = Some(text(&entry["stdin"]).to_owned()).filter(|stdin| !stdin.is_empty());
    let args = args(entry).iter().map(|arg| arg.replace("{bs}", BOOTSTRAP_SERVER)).collect();
    let invocation = Invocation { tool: text(&entry["tool"]).to_owned(), args, stdin, ..Invocation::default() };
    let Some((output, _)) = run(invocation, None) else { return Err("it waits for a cluster".into()) };
    check_eq("stdout", normalized(&output.stdout).as_str(), text(&entry["stdout"]))?;
    check_eq("stderr", normalized(&output.stderr).as_str(), text(&entry["stderr"]))?;
    check_eq("exit", i64::from(output.exit), int(&entry["exit"]))
}

/// The recorded cluster's address, which appears as `{bs}` in the recording.
const BOOTSTRAP_SERVER: &str = "localhost:9092";

/// Normalizes help text and anything that varies between runs to match the recording.
pub(crate) fn normalized(text: &str) -> String {
    let timestamp = regex_lite::Regex::new(r"\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]").expect("an expression");
    let text = timestamp.replace_all(&text.replace(BOOTSTRAP_SERVER, "{bs}"), "[{time}]").into_owned();
    let usage = regex_lite::Regex::new(r"(?s)(?m:^Option +Description\n).*").expect("an expression");
    usage.replace(&text, "{usage}\n").into_owned()
}
