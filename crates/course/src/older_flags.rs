//! Kafka 4.2 renamed some of its tools' flags (KIP-1147). The course's samples use the new names.

use terrarium_model::lesson::split_commands;

/// A part of a tool's name, one of its flags, and what the flag was called before.
const RENAMED_FLAGS: [(&str, &str, &str); 7] = [
    ("console-producer", "--reader-property", "--property"),
    ("console-producer", "--command-property", "--producer-property"),
    ("console-producer", "--command-config", "--producer.config"),
    ("consumer.sh", "--formatter-property", "--property"),
    ("consumer.sh", "--command-property", "--consumer-property"),
    ("console-consumer", "--command-config", "--consumer.config"),
    ("producer-perf-test", "--command-config", "--producer.config"),
];

/// Rewrites shell commands for Kafka 4.1 and earlier.
pub fn with_older_flags(script: &str) -> String {
    let rewrite_pipeline =
        |rewrite_pipeline: &String| rewrite_pipeline.split_inclusive('|').map(rewrite).collect::<String>();
    split_commands(script).iter().map(rewrite_pipeline).collect::<Vec<_>>().join("\n")
}

fn rewrite(command: &str) -> String {
    let renamed = RENAMED_FLAGS.iter().filter(|(tool, ..)| command.contains(tool));
    let command = renamed.fold(command.to_owned(), |text, (_, new, old)| text.replace(new, old));
    let address = command.split("--bootstrap-server ").nth(1).and_then(|rest| rest.split_whitespace().next());
    let Some(address) = address.filter(|_| command.contains("producer-perf-test")) else { return command };
    // The perf test took its address in one list with its other configs.
    let (flag, list) =
        (format!("--bootstrap-server {address}"), format!("--producer-props bootstrap.servers={address}"));
    match command.contains("--command-property") {
        true => command.replace(&format!(" {flag}"), "").replace("--command-property", &list),
        false => command.replace(&flag, &list),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tool_gets_its_own_old_flag() {
        for (new, old) in [
            (
                "kafka-console-consumer.sh \\\n --command-property a=1 | kafka-console-producer.sh --command-property b=2",
                "kafka-console-consumer.sh \\\n --consumer-property a=1 | kafka-console-producer.sh --producer-property b=2",
            ),
            (
                "kafka-producer-perf-test.sh --bootstrap-server h:1 --topic t --command-property linger.ms=9",
                "kafka-producer-perf-test.sh --topic t --producer-props bootstrap.servers=h:1 linger.ms=9",
            ),
            ("kafka-acls.sh --command-config admin.properties", "kafka-acls.sh --command-config admin.properties"),
        ] {
            assert_eq!(with_older_flags(new), old);
        }
    }

    #[test]
    fn no_sample_keeps_a_new_flag_or_a_footnote() {
        for lesson in crate::lessons() {
            let text = crate::lesson_source(&lesson.id).unwrap();
            let sample = text.split("\nreal sh <<END\n").nth(1).and_then(|rest| rest.split("\nEND\n").next());
            let old = with_older_flags(sample.unwrap_or_default());
            let has_new_flags =
                ["--reader-property", "--formatter-property", "--command-property"].map(|flag| old.contains(flag));
            assert!(has_new_flags == [false; 3] && !text.contains("Before Kafka 4.2"), "{}: {old}", lesson.id);
        }
    }
}
