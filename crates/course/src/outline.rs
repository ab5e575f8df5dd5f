//! The parts of a lesson that can be shown before the engine has loaded.
//!
//! `xtask` includes this file to prerender the course, so it must use only `std`.

/// The titles of the course's modules, in order.
pub(crate) const MODULE_TITLES: [&str; 12] = [
    "Records and topics",
    "Partitions and keys",
    "Consumer groups",
    "Offsets and commits",
    "Producers",
    "Replication",
    "Durability",
    "Controllers",
    "Retention and compaction",
    "Transactions",
    "Clients and tools",
    "Troubleshooting",
];

/// Lessons that are listed right after another one, because they depend on it. Their numbers never change.
const MOVED_LESSONS: [(&str, &str); 7] = [
    ("3.6", "6.1"),
    ("4.11", "4.7"),
    ("5.7", "5.1"),
    ("6.3", "6.4"),
    ("7.8", "7.4"),
    ("10.6", "10.2"),
    ("11.10", "11.5"),
];

/// A lesson's heading, setup text, and options. Reading these doesn't validate the lesson; the `watch` crate does that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// Its number, such as `6.1`.
    pub id: String,
    pub title: String,
    pub minutes: u32,
    /// The glossary terms that it teaches.
    pub terms: Vec<String>,
    /// The code lab example that it links to.
    pub lab: Option<String>,
    /// The lessons that teach an assessment question's answer, separated by commas, or the one that replaced a merged lesson.
    pub see: Option<String>,
    /// The paragraphs before the prediction. A value that only a run can supply appears as an ellipsis.
    pub setup: Vec<String>,
    /// Each option's stable ID, counted from A, and its text in the same form.
    pub answers: Vec<(usize, String)>,
}

impl Outline {
    /// Reads a lesson file. Returns `None` if it has no `lesson` line with a number, a title, and `--minutes`.
    pub fn read(text: &str) -> Option<Self> {
        let lines_with_prefix = |keyword: &'static str| text.lines().filter_map(move |line| line.strip_prefix(keyword));
        let mut heading = lines_with_prefix("lesson ").next()?.splitn(3, '"');
        let (id, title, flags) = (heading.next()?, heading.next()?, heading.next()?);
        let setup = text.lines().take_while(|line| !line.starts_with("bet ")).filter_map(|line| line.strip_prefix('>'));
        let answer = |(position, rest): (usize, &str)| {
            let id = flag_value(rest, "--id").and_then(|id| id.bytes().next()?.checked_sub(b'A'));
            Some((id.map_or(position, usize::from), elide_expressions(rest.split('"').nth(1)?)))
        };
        let terms = flag_value(flags, "--terms").unwrap_or_default().trim_matches('"').split_terminator(',');
        Some(Self {
            id: id.trim().to_owned(),
            title: title.to_owned(),
            minutes: flag_value(flags, "--minutes")?.parse().ok()?,
            terms: terms.map(|term| term.replace('_', " ")).collect(),
            lab: flag_value(flags, "--lab").map(str::to_owned),
            see: flag_value(flags, "--see").map(str::to_owned),
            setup: setup.map(|paragraph| elide_expressions(paragraph.trim())).collect(),
            answers: lines_with_prefix("option ").enumerate().filter_map(answer).collect(),
        })
    }

    /// Returns the number of the module that lists this lesson, or `None` for an assessment question.
    pub fn module(&self) -> Option<u32> {
        Some(self.place()?.0)
    }

    /// Returns a sort key for the reading order.
    pub fn place(&self) -> Option<(u32, u32, bool)> {
        let after = MOVED_LESSONS.iter().find(|(moved, _)| *moved == self.id).map(|(_, after)| *after);
        let (module, lesson) = after.unwrap_or(&self.id).split_once('.')?;
        Some((module.parse().ok()?, lesson.parse().ok()?, after.is_some()))
    }
}

/// Reads `retired.txt`, whose entries are separated by blank lines.
pub(crate) fn parse_retired(text: &str) -> Vec<Outline> {
    text.split("\n\n").filter_map(Outline::read).collect()
}

fn flag_value<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split_whitespace().skip_while(|word| *word != name).nth(1)
}

/// Replaces each `{expression}` with an ellipsis.
fn elide_expressions(text: &str) -> String {
    let (mut out, mut rest) = (String::new(), text);
    while let Some((before, (_, after))) =
        rest.split_once('{').and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
    {
        out += before;
        out.push('…');
        rest = after;
    }
    out + rest
}
