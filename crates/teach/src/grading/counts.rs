//! Counts what a program printed and what a topic stores. The cluster can't see what a program processes, so a task's
//! program prints a line such as `packed alice-3` for each piece of work.

use crate::base::{SortedMap, SortedSet};
use crate::lesson::run_to_completion;
use crate::script::CommandResult;
use crate::session::Session;
use crate::sim::World;
use terrarium_watch::queries::instances;

const FUNCTIONS: [&str; 5] = ["distinct", "repeated", "missing", "misordered", "scattered"];

/// A value such as `alice-3`, and the partition that stores it.
type Item = (String, Option<String>);

/// Every line that a program has printed, by time, host, and line number. A console keeps only its last lines.
#[derive(Default)]
pub(super) struct PrintedLines(SortedMap<(u64, u32, u64), String>);

impl PrintedLines {
    pub(super) fn collect(&mut self, world: &World) {
        for instance in instances(world) {
            for line in instance.console {
                self.0.insert((line.at, instance.host, line.number), line.text);
            }
        }
    }

    /// Replaces each call, such as `missing(topic orders, printed packed)`, with its value.
    pub(super) fn resolve(&self, text: &str, session: &Session) -> Result<String, String> {
        let mut text = text.to_owned();
        for function in FUNCTIONS {
            while let Some((before, rest)) = text.split_once(&format!("{function}(")) {
                let (arguments, after) = rest.split_once(')').ok_or("missing `)`")?;
                let lists: Result<Vec<_>, _> = arguments.split(", ").map(|it| self.items(it, session)).collect();
                let value = count(function, &lists?).ok_or_else(|| format!("invalid arguments for `{function}`"))?;
                text = format!("{before}{value}{after}");
            }
        }
        Ok(text)
    }

    fn items(&self, source: &str, session: &Session) -> Result<Vec<Item>, String> {
        match source.split_once(' ') {
            Some(("printed", word)) => {
                let values = self.0.values().filter_map(|line| line.strip_prefix(word)?.strip_prefix(' '));
                Ok(values.map(|value| (value.trim().to_owned(), None)).collect())
            }
            Some(("topic", topic)) => read_topic(topic, session),
            _ => Err(format!("expected `printed WORD` or `topic NAME`, found `{source}`")),
        }
    }
}

/// Reads a topic's committed records, in a copy of the session.
fn read_topic(topic: &str, session: &Session) -> Result<Vec<Item>, String> {
    let mut copy = session.clone();
    copy.set_runtime(None);
    let line = format!(
        "kafka-console-consumer.sh --topic {topic} --from-beginning --isolation-level read_committed \
         --timeout-ms 15000 --property print.partition=true"
    );
    let Ok(Some(CommandResult::Tool(tool))) = run_to_completion(&mut copy, &line) else {
        return Err(format!("cannot read `{topic}`"));
    };
    let records = tool.stdout.lines().filter_map(|line| line.split_once('\t'));
    Ok(records.map(|(partition, value)| (value.to_owned(), Some(partition.to_owned()))).collect())
}

fn count(function: &str, lists: &[Vec<Item>]) -> Option<usize> {
    let distinct = |items: &[Item]| items.iter().map(|(value, _)| value.clone()).collect::<SortedSet<_>>();
    Some(match (function, lists) {
        ("distinct", [items]) => distinct(items).len(),
        ("repeated", [items]) => items.len() - distinct(items).len(),
        ("missing", [expected, found]) => {
            distinct(expected).iter().filter(|it| found.iter().all(|(value, _)| value != *it)).count()
        }
        ("misordered", [items]) => {
            let is_late = |n: &usize| {
                let ((key, number), earlier) = (key_and_number(&items[*n]), || items[..*n].iter().map(key_and_number));
                earlier().all(|it| it != (key, number)) && earlier().any(|it| it.0 == key && it.1 > number)
            };
            (0..items.len()).filter(is_late).count()
        }
        ("scattered", [items]) => {
            let is_split =
                |item: &&Item| items.iter().any(|it| key_and_number(it).0 == key_and_number(item).0 && it.1 != item.1);
            items.iter().filter(is_split).map(|item| key_and_number(item).0).collect::<SortedSet<_>>().len()
        }
        _ => return None,
    })
}

/// Splits `alice-3` into its key and its number.
fn key_and_number((value, _): &Item) -> (&str, Option<u64>) {
    value.rsplit_once('-').map_or((value, None), |(key, number)| (key, number.parse().ok()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    fn example() -> (PrintedLines, Session) {
        let script = "cluster --brokers 1 --controllers 1 --set offsets.topic.num.partitions=1\n\
            kafka-topics.sh --create --topic t --partitions 2\nproducer p --topic t\nsend p value=a-2 partition=0\n\
            send p value=a-10 partition=1\nsend p value=b-1 partition=1\nrun 1s";
        let mut session = Session::start(script, 1).unwrap();
        session.run_lines(u64::MAX);
        let lines = ["done a-10", "done a-2", "done a-2", "doneness b-1"];
        (PrintedLines((0..).zip(lines).map(|(n, line)| ((n, 0, n), line.into())).collect()), session)
    }

    #[test]
    fn calls_become_counts() {
        let (evidence, session) = example();
        let text = "distinct(topic t) scattered(topic t) distinct(printed done) repeated(printed done) \
            misordered(printed done) missing(topic t, printed done) missing(printed done, topic t)";
        assert_eq!(evidence.resolve(text, &session).unwrap(), "3 1 2 1 1 1 0");
    }

    #[test]
    fn a_damaged_call_is_resolved_or_rejected() {
        let ((evidence, session), mut rng) = (example(), Rng::stream(1, "counts"));
        for _ in 0..2_000 {
            let text: String = "é missing(printed done, printed x)".chars().filter(|_| rng.below(12) > 0).collect();
            assert!(!evidence.resolve(&text, &session).is_ok_and(|it| it.contains("missing(")), "{text}");
        }
    }
}
