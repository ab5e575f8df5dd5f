//! `terrarium explain`: says what the lines in a log mean.

#![expect(clippy::disallowed_types, reason = "the log is a file")]

use super::Console;
use super::console::{STRONG, Screen};
use super::run::display_name;
use serde_json::{Value, json};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use terrarium_errors::{Cause, Evidence, MAX_BYTES, Message, OTHER_CAUSES, TOO_LARGE, decode, explain_with_evidence};
use terrarium_model::logs::{Explanation, Finding, QuotedLine, Section};

/// How many unrecognized errors to quote.
const MAX_QUOTED_ERRORS: usize = 5;

pub(super) fn run(file: &Path, is_json: bool, console: &mut Console<'_>) -> Result<(), String> {
    let name = display_name(file);
    let bytes = read_limited(file).map_err(|error| format!("terrarium: cannot read {name}: {error}"))?;
    let result = if bytes.len() > MAX_BYTES { Err(TOO_LARGE) } else { explain_with_evidence(&decode(bytes)) };
    let (explanation, evidence) = result.map_err(|reason| format!("terrarium: cannot explain {name}: {reason}"))?;

    if is_json {
        console.out(&format!("{}\n", explanation_json(&explanation, &evidence)));
    } else {
        console.prose(&explanation_text(&explanation, &evidence, console.screen));
    }
    Ok(())
}

/// Stops just past the limit, because a stream may never end.
fn read_limited(file: &Path) -> io::Result<Vec<u8>> {
    let source: Box<dyn Read> =
        if file == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(file)?) };
    let mut bytes = Vec::new();
    source.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn catalog_message(finding: &Finding) -> &'static Message {
    terrarium_errors::message(&finding.id).expect("a finding is in the catalog")
}

/// Returns a message's causes, and whether the log points to each. Those that it points to come first.
fn causes(message: &Message, evidence: Option<Evidence>) -> Vec<(&'static Cause, bool)> {
    let fits = (0..).map(|index| evidence.is_some_and(|it| it.fits(index)));
    let mut causes = Vec::from_iter(message.article().causes.iter().zip(fits));
    causes.sort_by_key(|(_, has_evidence)| !has_evidence);
    causes
}

fn strip_bold(prose: &str) -> String {
    prose.replace("**", "")
}

fn unrecognized_errors(explanation: &Explanation) -> impl Iterator<Item = &QuotedLine> {
    explanation.quoted.iter().filter(|line| line.is_unrecognized_error).take(MAX_QUOTED_ERRORS)
}

fn explanation_text(explanation: &Explanation, evidence: &[Option<Evidence>], screen: Screen) -> String {
    let mut text = screen.paint(STRONG, &format!("{}.", explanation.headline)) + "\n";
    let findings = Vec::from_iter(explanation.findings.iter().zip(evidence));
    for findings in findings.chunk_by(|(a, _), (b, _)| a.section == b.section) {
        text += &format!("\n{}\n", screen.paint(STRONG, findings[0].0.section.heading()));
        for &(finding, &evidence) in findings {
            let message = catalog_message(finding);
            text += &format!("  {} · {} · {}\n", message.title, message.verdict.label(), finding.occurrences());
            text.extend(
                [&finding.excerpt].into_iter().chain(&finding.last_excerpt).map(|line| format!("    > {line}\n")),
            );
            text += &format!("    {}\n", finding.summary);
            text.extend(finding.look_in.iter().map(|advice| format!("    Where to look: {advice}\n")));
            if finding.section <= Section::Symptom {
                text += "    Common reasons:\n";
                for (Cause { title, sign, fix, .. }, _) in causes(message, evidence) {
                    text += &strip_bold(&format!("    - {title}\n      How to tell: {sign}\n      Fix: {fix}\n"));
                }
                text += &format!("    {OTHER_CAUSES}\n");
            }
        }
    }
    text += &format!("\n{}\n", explanation.coverage());
    text.extend(unrecognized_errors(explanation).map(|line| format!("  Line {}: {}\n", line.number, line.text)));
    text
}

fn explanation_json(explanation: &Explanation, evidence: &[Option<Evidence>]) -> Value {
    let cause = |(cause, has_evidence): (&Cause, bool)| {
        json!({
            "title": cause.title,
            "has_evidence": has_evidence,
            "sign": strip_bold(cause.sign),
            "fix": strip_bold(cause.fix),
            "wrong_fix": strip_bold(cause.wrong_fix),
        })
    };
    let finding = |(finding, &evidence): (&Finding, &Option<Evidence>)| {
        let message = catalog_message(finding);
        json!({
            "id": message.id,
            "title": message.title,
            "verdict": message.verdict.keyword(),
            "section": finding.section,
            "count": finding.count,
            "first_line": finding.first_line,
            "excerpt": finding.excerpt,
            "last_excerpt": finding.last_excerpt,
            "summary": finding.summary,
            "look_in": finding.look_in,
            "causes": Vec::from_iter(causes(message, evidence).into_iter().map(cause)),
            "ambiguous": message.article().causes.len() > 1 && !evidence.is_some_and(Evidence::is_decisive),
            "evidence_line": evidence.map(|it| it.line),
            "page": format!("error-{}.html", message.id),
        })
    };
    json!({
        "headline": explanation.headline,
        "findings": Vec::from_iter(explanation.findings.iter().zip(evidence).map(finding)),
        "lines": explanation.lines,
        "unrecognized": explanation.unrecognized,
        "unrecognized_errors": explanation.unrecognized_errors,
    })
}
