//! Edits a script so that its cluster starts with another setting. Most of a broker's timeouts can't change after that.

use crate::script::{Script, SetupTarget, Statement};

/// Returns the script with a config set on every node.
pub(super) fn with_cluster_setting(source: &str, name: &str, value: &str) -> String {
    let Ok(script) = Script::parse(source) else { return source.to_owned() };
    let mut lines = Vec::from_iter(source.lines().map(str::to_owned));
    let flag = format!("--set {name}={value}");

    let mut has_cluster_line = false;
    for line in &script.lines {
        let Statement::SetUp { target, .. } = &line.kind else { continue };
        let first = line.at.line as usize - 1;
        let continued = lines[first..].iter().take_while(|text| text.ends_with('\\')).count();

        // A broker's own line takes precedence, so it can't keep its value either.
        let mut is_set = false;
        for text in lines[first..].iter_mut().take(continued + 1) {
            is_set |= replace_value(text, name, value);
        }

        if *target == SetupTarget::Cluster {
            has_cluster_line = true;
            if !is_set {
                lines[first] = lines[first].replacen("cluster", &format!("cluster {flag}"), 1);
            }
        }
    }

    if !has_cluster_line {
        let after_title = lines.iter().take_while(|text| text.starts_with('>')).count();
        lines.insert(after_title, format!("cluster {flag}"));
    }
    lines.join("\n") + "\n"
}

/// Replaces the value of `name=…` in a line, and returns whether the line has it.
fn replace_value(line: &mut String, name: &str, value: &str) -> bool {
    let is_boundary = |c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '=');
    let key = format!("{name}=");
    let found = line.match_indices(&key).map(|(at, _)| at).find(|at| line[..*at].ends_with(is_boundary));
    let Some(start) = found.map(|at| at + key.len()) else { return false };

    let end = line[start..].find(is_boundary).map_or(line.len(), |length| start + length);
    line.replace_range(start..end, value);
    true
}

#[cfg(test)]
mod tests {
    use super::with_cluster_setting;

    #[test]
    fn a_setting_is_added_or_replaced() {
        let edited = |source| with_cluster_setting(source, "broker.session.timeout.ms", "4000");
        assert_eq!(
            edited("cluster --brokers 3\nrun 1s"),
            "cluster --set broker.session.timeout.ms=4000 --brokers 3\nrun 1s\n"
        );
        assert_eq!(edited("> # Title\nrun 1s"), "> # Title\ncluster --set broker.session.timeout.ms=4000\nrun 1s\n");
        assert_eq!(
            edited("cluster --brokers 3 \\\n  --set 'broker.session.timeout.ms=18000' --racks a"),
            "cluster --brokers 3 \\\n  --set 'broker.session.timeout.ms=4000' --racks a\n"
        );
    }
}
