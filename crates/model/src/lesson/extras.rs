//! The parts of a lesson file that the released `ResolvedLesson` has no fields for. The parser has validated them.

/// Returns each Check answer's reason, in the file's order. It's empty if the answer has none.
pub fn check_reasons(file: &str) -> Vec<String> {
    let lines = file.lines().skip_while(|line| !line.starts_with("look "));
    let mut reasons: Vec<String> = Vec::new();
    for line in lines.take_while(|line| !line.starts_with("why ")) {
        match (line.strip_prefix('>'), reasons.last_mut()) {
            (Some(text), Some(reason)) => *reason = format!("{reason} {}", text.trim()).trim().to_owned(),
            _ if line.trim_start().starts_with("answer ") => reasons.push(String::new()),
            _ => {}
        }
    }
    reasons
}

/// Returns the producer or the group whose wait the lesson explains, if its `why` line has `--wait`.
pub fn waiting_client(file: &str) -> Option<&str> {
    let line = file.lines().find(|line| line.starts_with("why "))?;
    let mut unquoted = line.split('"').step_by(2).flat_map(str::split_whitespace);
    unquoted.find(|word| *word == "--wait").and(unquoted.next())
}

/// Returns whether each `offer` line has `--always`, which marks a test.
pub fn always_offered(file: &str) -> Vec<bool> {
    file.lines().filter_map(|line| line.strip_prefix("offer ")).map(|rest| rest.starts_with("--always ")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_belongs_to_the_answer_above_it() {
        let file = "> Setup\nlook \"Q\"\nanswer wrong \"A\"\nanswer right \"B\"\n> One.\n> Two.\n\nwhy \"No --wait x\" --wait g\n> Text";
        assert_eq!(check_reasons(file), ["", "One. Two."]);
        assert_eq!(waiting_client(file), Some("g"));
        assert_eq!(waiting_client("why \"No --wait x\""), None);
    }
}
