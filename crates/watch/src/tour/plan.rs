//! Parses `cast` and `step` lines, and the captions below each step.

use crate::base::names::HTTP_API;
use crate::base::{SimDuration, nearest};
use crate::messages::api_label;
use crate::script::{Error, Expression, Position};
use crate::text::{Text, predicate_at, text_at};
use terrarium_model::lesson::read_token;
use terrarium_model::scene::Tone;
use terrarium_model::tour::MAX_STEPS;

/// What a line of the plan starts with in a script, where it's a comment.
pub const SCRIPT_PREFIX: &str = "#: ";

/// The most problems that are reported for one script.
const MAX_PROBLEMS: usize = 20;

/// The longest `--after`.
const MAX_DELAY: SimDuration = SimDuration::from_secs(30 * 86_400);

/// Kafka's API keys and ZooKeeper's message kinds are all below this number.
const API_KEY_LIMIT: i16 = 1_100;

const FLAGS: [&str; 7] = ["--request", "--response", "--from", "--to", "--if", "--after", "--tone"];

/// The cast and the steps that an author declared.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// The words of the `cast` lines.
    pub(super) cast: Vec<(String, Position)>,
    pub(super) steps: Vec<Step>,
    /// Whether a `>` line belongs to the last step.
    is_in_step: bool,
}

/// A declared step.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Step {
    pub(super) at: Position,
    pub(super) title: String,
    pub(super) message: Option<Message>,
    pub(super) predicate: Option<Expression>,
    pub(super) after: SimDuration,
    pub(super) tone: Tone,
    /// The caption and its second line.
    pub(super) lines: Vec<Text>,
}

/// The message that a step is anchored to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) api: i16,
    /// The API's name.
    pub(super) name: String,
    pub(super) response: bool,
    pub(super) from: Option<String>,
    pub(super) to: Option<String>,
}

impl Plan {
    /// Reads the `#: ` comments of a script. A line that has a problem is left out.
    pub fn of_script(source: &str) -> (Self, Vec<Error>) {
        let (mut plan, mut problems) = (Self::default(), Vec::new());
        // The captions of an invalid step would only repeat its error.
        let mut skips_captions = false;
        for (index, line) in source.lines().enumerate() {
            let Some(text) = line.trim_start().strip_prefix(SCRIPT_PREFIX).map(str::trim_start) else { continue };
            if text.is_empty() || (skips_captions && text.starts_with('>')) {
                continue;
            }
            let column = (line.chars().count() - text.chars().count()) as u32 + 1;
            let result = plan.parse_line(text, Position { line: index as u32 + 1, column });
            skips_captions = result.is_err();
            problems.extend(result.err().filter(|_| problems.len() < MAX_PROBLEMS));
        }
        while let Err(problem) = plan.finish() {
            problems.push(problem);
        }
        (plan, problems)
    }

    /// Whether it declares neither a cast nor steps.
    pub fn is_empty(&self) -> bool {
        self.cast.is_empty() && self.steps.is_empty()
    }

    /// Whether it declares steps.
    pub fn has_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    fn parse_caption(&mut self, text: &str, at: Position) -> Result<(), Error> {
        let Some(step) = self.steps.last_mut().filter(|_| self.is_in_step) else {
            return Err(Error::new(at, "cannot attach this `>` text to a step: move it below a `step` line"));
        };
        if step.lines.len() == 2 {
            return Err(Error::new(at, "too many `>` lines: a step has a caption and an optional second line"));
        }
        if text.is_empty() {
            return Err(Error::new(at, "expected a sentence after `>`"));
        }
        step.lines.push(text_at(text, at)?);
        Ok(())
    }

    fn parse_cast(&mut self, mut words: WordCursor) -> Result<(), Error> {
        let mut names = Vec::new();
        while let Some(name) = words.next_word()? {
            names.push(name);
        }
        if names.is_empty() {
            return Err(Error::new(words.position(), "expected names after `cast`, such as `cast checkout orders`"));
        }
        self.cast.append(&mut names);
        Ok(())
    }

    fn parse_step(&mut self, mut words: WordCursor) -> Result<(), Error> {
        let at = words.start;
        if self.steps.len() == MAX_STEPS {
            return Err(Error::new(at, format!("too many steps: a tour can have at most {MAX_STEPS}")));
        }
        words.skip_blanks();
        let (title_at, is_quoted) = (words.position(), words.chars.get(words.next) == Some(&'"'));
        let Some((title, _)) = words.next_word()?.filter(|(title, _)| is_quoted && !title.trim().is_empty()) else {
            return Err(Error::new(title_at, "expected the step's title in quotes, such as `step \"The retry\"`"));
        };
        let mut step = Step {
            at,
            title: title.replace('`', ""),
            message: None,
            predicate: None,
            after: SimDuration::ZERO,
            tone: Tone::Plain,
            lines: Vec::new(),
        };
        let (mut from, mut to, mut seen_flags) = (None, None, Vec::new());
        while let Some((flag, flag_at)) = words.next_word()? {
            if !FLAGS.contains(&flag.as_str()) {
                let message = format!("unknown step option `{flag}`: expected one of `{}`", FLAGS.join("`, `"));
                return Err(Error::new(flag_at, message));
            }
            if seen_flags.contains(&flag) {
                return Err(Error::new(flag_at, format!("`{flag}` appears twice: remove one")));
            }
            let value = if flag == "--if" { words.take_rest() } else { words.next_word()? };
            let Some((value, value_at)) = value.filter(|(value, _)| !value.starts_with("--")) else {
                return Err(Error::new(flag_at, format!("missing value after `{flag}`")));
            };
            match flag.as_str() {
                "--if" => step.predicate = Some(predicate_at(&value, value_at)?),
                "--after" => step.after = parse_delay(&value, value_at)?,
                "--tone" => step.tone = parse_tone(&value, value_at)?,
                "--from" => from = Some(value),
                "--to" => to = Some(value),
                _ if step.message.is_some() => {
                    return Err(Error::new(flag_at, "cannot use both `--request` and `--response`: choose one"));
                }
                _ => {
                    let (api, response) = (parse_api(&value, value_at)?, flag == "--response");
                    step.message = Some(Message { api, name: value, response, from: None, to: None });
                }
            }
            seen_flags.push(flag);
        }
        match &mut step.message {
            Some(message) => (message.from, message.to) = (from, to),
            None if from.is_some() || to.is_some() => {
                return Err(Error::new(
                    at,
                    "missing `--request` or `--response`: `--from` and `--to` need one of them",
                ));
            }
            None if step.predicate.is_none() => {
                return Err(Error::new(
                    at,
                    "missing anchor: add `--request API`, `--response API`, or `--if PREDICATE`",
                ));
            }
            None => {}
        }
        self.steps.push(step);
        self.is_in_step = true;
        Ok(())
    }
}

/// The methods of [`Plan`] that other crates need, but that aren't released.
pub trait PlanExt {
    /// Reads a `cast`, `step`, or `>` line that starts at `at`.
    fn parse_line(&mut self, line: &str, at: Position) -> Result<(), Error>;

    /// Removes the first step that has no caption, and reports it.
    fn finish(&mut self) -> Result<(), Error>;

    /// Where the caption of a declared step is.
    fn caption_position(&self, step: usize) -> Option<Position>;
}

impl PlanExt for Plan {
    fn parse_line(&mut self, line: &str, at: Position) -> Result<(), Error> {
        if let Some(text) = line.strip_prefix('>') {
            let blanks = text.chars().take_while(|c| c.is_whitespace()).count() as u32;
            return self.parse_caption(text.trim(), Position { column: at.column + 1 + blanks, ..at });
        }
        self.is_in_step = false;
        let mut words = WordCursor { chars: line.trim_end().chars().collect(), next: 0, start: at };
        match words.next_word()?.unwrap_or_else(|| (String::new(), at)).0.as_str() {
            "cast" => self.parse_cast(words),
            "step" => self.parse_step(words),
            other => Err(Error::new(at, format!("unknown tour line `{other}`: expected `cast`, `step`, or `>`"))),
        }
    }

    fn finish(&mut self) -> Result<(), Error> {
        let Some(index) = self.steps.iter().position(|step| step.lines.is_empty()) else { return Ok(()) };
        let Step { at, title, .. } = self.steps.remove(index);
        Err(Error::new(at, format!("missing caption for step \"{title}\": add a line that starts with `>` below it")))
    }

    fn caption_position(&self, step: usize) -> Option<Position> {
        Some(self.steps.get(step)?.lines.first()?.at)
    }
}

impl Step {
    /// What the step waits for, such as ``a Produce request from `checkout` ``.
    pub(super) fn describe_missing_anchor(&self) -> String {
        let predicate = self.predicate.as_ref().map(|predicate| &predicate.text);
        let Some(Message { name, response, from, to, .. }) = &self.message else {
            return format!("`{}` is never true", predicate.map_or("", String::as_str));
        };
        let clause =
            |word: &str, value: Option<&String>| value.map_or(String::new(), |value| format!(" {word} `{value}`"));
        let (from, to, when) = (clause("from", from.as_ref()), clause("to", to.as_ref()), clause("while", predicate));
        format!("the stage shows no {name} {}{from}{to}{when}", if *response { "response" } else { "request" })
    }
}

fn parse_delay(text: &str, at: Position) -> Result<SimDuration, Error> {
    text.parse().ok().filter(|delay| *delay <= MAX_DELAY).ok_or_else(|| {
        Error::new(at, format!("invalid duration `{text}`: expected a number and a unit, such as `500ms` or `2s`"))
    })
}

fn parse_tone(text: &str, at: Position) -> Result<Tone, Error> {
    match text {
        "plain" => Ok(Tone::Plain),
        "warn" => Ok(Tone::Warn),
        "bad" => Ok(Tone::Bad),
        _ => Err(Error::new(at, format!("unknown tone `{text}`: expected `plain`, `warn`, or `bad`"))),
    }
}

fn parse_api(name: &str, at: Position) -> Result<i16, Error> {
    let known =
        || (0..API_KEY_LIMIT).filter_map(|key| Some((key, api_label(key)?))).chain([(HTTP_API, "HTTP".to_owned())]);
    if let Some((key, _)) = known().find(|(_, known)| known == name) {
        return Ok(key);
    }
    let names: Vec<String> = known().map(|(_, name)| name).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let advice = nearest(name, &names).map_or("expected a name such as `Produce` or `JoinGroup`".to_owned(), |near| {
        format!("did you mean `{near}`?")
    });
    Err(Error::new(at, format!("unknown API `{name}`: {advice}")))
}

/// A cursor over the words of a line.
struct WordCursor {
    chars: Vec<char>,
    next: usize,
    start: Position,
}

impl WordCursor {
    fn position(&self) -> Position {
        Position { column: self.start.column + self.next as u32, ..self.start }
    }

    fn skip_blanks(&mut self) {
        self.next += self.chars[self.next..].iter().take_while(|c| c.is_whitespace()).count();
    }

    /// The next word or quoted text.
    fn next_word(&mut self) -> Result<Option<(String, Position)>, Error> {
        self.skip_blanks();
        let at = self.position();
        if self.next == self.chars.len() {
            return Ok(None);
        }
        let (word, _, next) =
            read_token(&self.chars, self.next).ok_or_else(|| Error::new(at, "missing closing quote"))?;
        self.next = next;
        Ok(Some((word, at)))
    }

    /// The rest of the line.
    fn take_rest(&mut self) -> Option<(String, Position)> {
        self.skip_blanks();
        let (rest, at) = (self.chars[self.next..].iter().collect::<String>(), self.position());
        self.next = self.chars.len();
        (!rest.is_empty()).then_some((rest, at))
    }
}
