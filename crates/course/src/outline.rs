//! The parts of a lesson that can be shown before the engine has loaded.
//!
//! `xtask` includes this file to prerender the course, so it must use only `std`.

/// The titles of the course's modules, in order.
pub(crate) const MODULE_TITLES: [&str; 12] = [
    "Events and topics",
    "Partitions and keys",
    "Consumer groups",
    "Offsets and commits",
    "Producers",
    "Brokers and replicas",
    "When is a write safe?",
    "Controllers",
    "Keeping and deleting",
    "Exactly once",
    "Docker, KafkaJS and other tools",
    "Repair a sick cluster",
];

/// A lesson's heading, setup text, and answers. Reading these doesn't validate the lesson; the `watch` crate does that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// Its number, such as `6.1`.
    pub id: String,
    /// The question that it answers.
    pub title: String,
    /// How long it takes.
    pub minutes: u32,
    /// The code lab example that it links to.
    pub lab: Option<String>,
    /// The paragraphs before the prediction. A value that only a run can supply appears as an ellipsis.
    pub setup: Vec<String>,
    /// The answers that the learner can choose from, in the same form.
    pub answers: Vec<String>,
    /// The whole file.
    pub text: String,
}

impl Outline {
    /// Reads a lesson file. Returns `None` if it has no `lesson` line with a number, a title, and `--minutes`.
    pub fn read(text: &str) -> Option<Self> {
        let after = |keyword: &'static str| text.lines().filter_map(move |line| line.strip_prefix(keyword));
        let mut heading = after("lesson ").next()?.splitn(3, '"');
        let (id, title, flags) = (heading.next()?, heading.next()?, heading.next()?);
        let flag = |name: &str| flags.split_whitespace().skip_while(|word| *word != name).nth(1);
        let setup = text.lines().take_while(|line| !line.starts_with("bet ")).filter_map(|line| line.strip_prefix('>'));
        Some(Self {
            id: id.trim().to_owned(),
            title: title.to_owned(),
            minutes: flag("--minutes")?.parse().ok()?,
            lab: flag("--lab").map(str::to_owned),
            setup: setup.map(|paragraph| without_values(paragraph.trim())).collect(),
            answers: after("option ").filter_map(|rest| rest.split('"').nth(1)).map(without_values).collect(),
            text: text.to_owned(),
        })
    }

    /// The number of its module.
    pub fn module(&self) -> Option<u32> {
        self.id.split('.').next()?.parse().ok()
    }
}

/// Replaces each `{expression}` with an ellipsis.
fn without_values(text: &str) -> String {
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
