//! Answers `help`, `help TOPIC`, and `COMMAND --help` from the vocabulary.

use super::{Completion, Usage, Vocabulary};
use crate::base::nearest;
use crate::base::syntax::commands::without_extension;

/// Plain `help`. With the few lines that a prompt adds, it has to fit on a 24-line screen.
const OVERVIEW: &str = "\
Use Kafka's tools as you would in any tutorial:
  kafka-topics.sh --describe
  kafka-consumer-groups.sh --describe --all-groups
  kafka-console-consumer.sh --topic orders --from-beginning
Or control the simulation:
  Add       producer, consumer, broker, send
  Break     crash, stop, pause, cut, slow
  Repair    start, resume, heal
  Wait      run 10s, run until CONDITION
  Inspect   status, show leader(orders-0)
For details, type `help` and a name, such as `help crash`. For full lists, type
`help commands`, `help tools`, `help functions`, or `help breakpoints`.
";

const LISTS: [&str; 4] = ["commands", "tools", "functions", "breakpoints"];

impl Vocabulary {
    /// Returns the output of plain `help`.
    pub fn help(&self) -> String {
        OVERVIEW.into()
    }

    /// Returns the help that `line` asks for, if any. Kafka's tools answer `--help` themselves.
    pub fn help_for(&self, line: &str) -> Option<String> {
        let is_command = |name: &str| self.commands.iter().any(|command| command.name == name);
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["help" | "--help"] => Some(self.help()),
            // These two take any text.
            ["input" | "echo", _, _, ..] => None,
            [name, .., "--help" | "-h"] if is_command(name) => Some(self.topic_help(name)),
            ["help", topic, ..] => Some(self.topic_help(topic.split('(').next().unwrap_or(topic))),
            _ => None,
        }
    }

    fn topic_help(&self, name: &str) -> String {
        let list = |usages: &[Usage]| format_rows(&usages.iter().map(Usage::completion).collect::<Vec<_>>());
        let functions = self.functions.iter();
        let signature = |(name, parameters, about): &(String, String, String)| Completion {
            text: format!("{name}({parameters})"),
            about: about.clone(),
        };
        match name {
            "commands" => return list(&self.commands),
            "tools" => return list(&self.tools),
            "functions" => {
                let all: Vec<Completion> = functions.map(signature).collect();
                return format!(
                    "Use these in `show`, `expect`, and `run until`. `tp` is a partition, such as orders-0.\n{}",
                    format_rows(&all)
                );
            }
            "breakpoints" => {
                return format!(
                    "After `break when`, give a condition or one of these events:\n{}",
                    format_rows(&self.breakpoints)
                );
            }
            _ => {}
        }
        let usages = || self.commands.iter().chain(&self.tools);
        let mut text: String =
            usages().filter(|it| without_extension(&it.name) == without_extension(name)).map(format_usage).collect();
        for function in functions.clone().filter(|it| it.0 == name).map(signature) {
            text += &format!("{}: {}\n", function.text, function.about);
        }
        if !text.is_empty() {
            return text;
        }
        let known: Vec<&str> = usages().map(|it| &*it.name).chain(functions.map(|it| &*it.0)).chain(LISTS).collect();
        match nearest(name, &known) {
            Some(suggestion) => format!("unknown help topic `{name}`; did you mean `{suggestion}`?\n"),
            None => format!("unknown help topic `{name}`: try `help {}`\n", LISTS.join("`, `help ")),
        }
    }
}

fn format_usage(usage: &Usage) -> String {
    let mut text = format!("{}: {}\n", usage.name, usage.about);
    let examples =
        usage.examples.iter().flat_map(|example| example.lines()).map(|line| format!("  {line}\n")).collect();
    let commands: Vec<Completion> = usage.commands.iter().map(Usage::completion).collect();
    for (title, body) in
        [("Examples", examples), ("Commands", format_rows(&commands)), ("Flags", format_rows(&usage.flags))]
    {
        if !body.is_empty() {
            text += &format!("{title}:\n{body}");
        }
    }
    text
}

fn format_rows(items: &[Completion]) -> String {
    let width = items.iter().map(|item| item.text.len()).max().unwrap_or(0);
    items.iter().map(|item| format!("  {:<width$}  {}\n", item.text, item.about)).collect()
}
