//! Parses an incident's file: a script, plus lines that start with one of [`KEYWORDS`].
//!
//! Those lines become blank in the script, so that its errors keep their line numbers.

use super::causes::CAUSES;
use super::damage::Cost;
use super::metric::Metric;
use crate::base::SimDuration;
use crate::lesson::LessonLine;
use crate::script::{Continuation, Error, Expression, Line, Position, Script};
use regex_lite::Regex;
use terrarium_model::incident::{AREAS, DIFFICULTIES, MAX_FILE_BYTES, Marker, MarkerKind};
use terrarium_model::lesson::{TOUR_KEYWORDS, split_commands, substitute_for_seed, variables};
use terrarium_watch::text::predicate_at;
use terrarium_watch::tour::{Plan, SCRIPT_PREFIX};

const KEYWORDS: [&str; 15] = [
    "incident",
    "alert",
    "chart",
    "impact",
    "deploy",
    "change",
    "trigger",
    "every",
    "destroyed",
    "hint",
    "clue",
    "cause",
    "fix",
    "mistake",
    "links",
];

/// The fewest and the most lines of each kind.
const LINE_COUNT_LIMITS: [(&str, usize, usize); 12] = [
    ("incident", 1, 1),
    ("alert", 1, 1),
    ("chart", 1, 5),
    ("impact", 1, 2),
    ("hint", 1, 3),
    ("clue", 1, 5),
    ("cause", 1, 1),
    ("fix", 1, 1),
    ("mistake", 1, 5),
    ("step", 1, 5),
    ("every", 0, 10),
    ("trigger", 0, 1),
];

const MAX_VALUE_LEN: usize = 200;

pub(super) const FILE_START: Position = Position { line: 1, column: 1 };

#[derive(Clone, Debug, Default)]
pub struct Incident {
    pub(super) seed: u64,
    pub(super) title: String,
    pub(super) resolved: String,
    pub(super) background: String,
    pub(super) source: Option<String>,
    /// It ends when the player is paged.
    pub(super) script: String,
    pub(super) alert: Alert,
    pub(super) metrics: Vec<Metric>,
    /// Each chart's title and its indexes into `metrics`. The alert watches the first chart's first line.
    pub(super) charts: Vec<(String, Vec<usize>)>,
    pub(super) impact: Vec<usize>,
    /// Each marker, with the line where it appears.
    pub(super) markers: Vec<(u32, Marker)>,
    pub(super) recurring: Vec<RecurringFault>,
    /// The nodes that can't be started, each with the reason.
    pub(super) destroyed: Vec<(String, String)>,
    pub(super) hints: Vec<String>,
    pub(super) clues: Vec<Clue>,
    pub(super) cause: String,
    /// The index of the area for a cause that isn't in the standard list.
    pub(super) custom_area: Option<usize>,
    pub(super) explanation: String,
    pub(super) fix: Remedy,
    pub(super) mistakes: Vec<Remedy>,
    pub lessons: Vec<String>,
    pub errors: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Alert {
    pub(super) line: u32,
    pub(super) goal: String,
    pub(super) fires_above: bool,
    pub(super) threshold: u64,
    /// The seconds that the metric has to stay healthy.
    pub(super) hold_secs: u32,
}

/// A fault that keeps coming back.
#[derive(Clone, Debug)]
pub(super) struct RecurringFault {
    pub(super) line: u32,
    pub(super) seconds: u32,
    pub(super) command: String,
    pub(super) condition: Option<Expression>,
}

#[derive(Clone, Debug)]
pub(super) struct Clue {
    pub(super) line: u32,
    pub(super) command: String,
    pub(super) pattern: Regex,
    pub(super) text: String,
}

/// The best fix, or a wrong one.
#[derive(Clone, Debug, Default)]
pub(super) struct Remedy {
    pub(super) line: u32,
    pub(super) title: String,
    pub(super) text: String,
    pub(super) commands: Vec<String>,
    pub(super) costs: Vec<Cost>,
}

impl Incident {
    /// Parses a file, with the variables' values for this seed.
    ///
    /// # Errors
    /// Returns the first error, with its line.
    pub fn parse(file: &str, seed: u64) -> Result<Self, Error> {
        check_size(file)?;
        let text = substitute_for_seed(file, seed);
        let mut parser = IncidentParser { incident: Self { seed, ..Self::default() }, ..IncidentParser::default() };
        let mut lines = text.lines().zip(1..);
        while let Some((line, number)) = lines.next() {
            let is_name = |word: &&str| {
                word.len() > 2
                    && word.bytes().all(|byte| byte.is_ascii_uppercase())
                    && line.contains(&format!("%{word}%"))
            };
            if let Some(name) = line.split('%').find(is_name) {
                return Err(error_at(number, format!("unknown variable `%{name}%`: declare it with `vary`")));
            }
            parser.parse_line(line, number, &mut lines)?;
        }
        parser.finish()
    }

    pub(super) fn trigger_line(&self) -> Option<u32> {
        self.markers.iter().find(|(_, marker)| marker.kind == MarkerKind::Trigger).map(|(line, _)| *line)
    }

    /// Returns the incident without the commands and recurring faults that follow a line.
    pub(super) fn up_to(&self, line: u32) -> Self {
        let mut incident = self.clone();
        incident.script = self.script.split_inclusive('\n').take(line as usize).collect();
        incident.recurring.retain(|fault| fault.line < line);
        incident
    }

    /// Whether the cause is in the list that every incident offers.
    pub fn has_standard_cause(&self) -> bool {
        self.custom_area.is_none()
    }
}

/// Bounds the file, and what its variables can expand it to.
fn check_size(file: &str) -> Result<(), Error> {
    if file.len() > MAX_FILE_BYTES {
        return Err(Error::new(
            FILE_START,
            format!("cannot read {} bytes: the limit for an incident is {MAX_FILE_BYTES}", file.len()),
        ));
    }
    for (line, number) in file.lines().zip(1..) {
        let mut values = variables(line).into_iter().flat_map(|variable| variable.values);
        if values.any(|(_, value)| value.len() > MAX_VALUE_LEN || value.contains('%')) {
            let message = format!("invalid value: expected at most {MAX_VALUE_LEN} characters, without `%`");
            return Err(error_at(number, message));
        }
    }
    Ok(())
}

pub(super) fn error_at(line: u32, message: impl Into<String>) -> Error {
    Error::new(Position { line, column: 1 }, message.into())
}

#[derive(Default)]
struct IncidentParser<'a> {
    incident: Incident,
    /// Each keyword so far, with its line.
    seen: Vec<(&'a str, u32)>,
    threshold: String,
    command: Continuation,
    is_in_command: bool,
}

type Lines<'a, 'b> = &'b mut dyn Iterator<Item = (&'a str, u32)>;

impl<'a> IncidentParser<'a> {
    fn parse_line(&mut self, line: &'a str, number: u32, rest: Lines<'a, '_>) -> Result<(), Error> {
        let (keyword, trimmed) = (line.split_whitespace().next().unwrap_or_default(), line.trim());
        let (is_text, previous) = (trimmed.starts_with('>'), self.seen.last().map_or("", |it| it.0));
        if self.is_in_command || !is_text && !KEYWORDS.contains(&keyword) && !TOUR_KEYWORDS.contains(&keyword) {
            self.is_in_command = self.command.continues_after(line);
            self.incident.script += line;
        } else if TOUR_KEYWORDS.contains(&keyword) || is_text && previous == "step" {
            self.seen.extend((!is_text).then_some((keyword, number)));
            self.incident.script += &format!("{SCRIPT_PREFIX} {trimmed}");
        } else if is_text {
            let message = "unexpected `>`: text can follow `incident`, `deploy`, `change`, `clue`, `cause`, `fix`, `mistake`, or `step`";
            let text = self.text_after(previous).ok_or_else(|| error_at(number, message))?;
            *text = format!("{text} {}", trimmed[1..].trim()).trim().into();
        } else {
            self.seen.push((keyword, number));
            let mut words = LessonLine::parse(trimmed, number)?;
            self.parse_keyword_line(keyword, &mut words, rest)?;
            words.finish()?;
        }
        self.incident.script.push('\n');
        Ok(())
    }

    fn text_after(&mut self, keyword: &str) -> Option<&mut String> {
        let incident = &mut self.incident;
        Some(match keyword {
            "incident" => &mut incident.background,
            "deploy" | "change" => &mut incident.markers.last_mut()?.1.note,
            "clue" => &mut incident.clues.last_mut()?.text,
            "cause" => &mut incident.explanation,
            "fix" => &mut incident.fix.text,
            "mistake" => &mut incident.mistakes.last_mut()?.text,
            _ => return None,
        })
    }

    fn parse_keyword_line(&mut self, keyword: &str, words: &mut LessonLine, rest: Lines<'a, '_>) -> Result<(), Error> {
        let (incident, line) = (&mut self.incident, words.at.line);
        match keyword {
            "incident" => {
                incident.title = words.text("a title")?.0;
                one_of(&DIFFICULTIES, &words.required_flag("--difficulty")?)?;
                incident.resolved = words.optional_flag("--resolved").map_or("The incident is over".into(), |it| it.0);
            }
            "alert" => {
                let (goal, below) = (words.text("the player's goal")?.0, words.optional_flag("--below"));
                let hold = words.optional_flag("--for").map_or(Ok(30), |(text, _)| parse_seconds(&text, line))?;
                incident.alert = Alert { line, goal, fires_above: below.is_none(), threshold: 0, hold_secs: hold };
                self.threshold = below.map_or_else(|| words.required_flag("--above"), Ok)?.0;
            }
            "chart" => parse_chart(incident, words)?,
            "impact" => {
                let (label, (text, at)) = (words.text("a label")?.0, words.text("a metric")?);
                incident.impact.push(incident.metrics.len());
                incident.metrics.push(Metric::parse(&label, &text, at)?);
            }
            "deploy" | "change" | "trigger" => {
                let kind = match keyword {
                    "deploy" => MarkerKind::Deploy,
                    "change" => MarkerKind::Change,
                    _ => MarkerKind::Trigger,
                };
                let title = words.text("a title")?.0;
                incident.markers.push((line, Marker { at: 0, kind, title, note: String::new(), label: None }));
            }
            "every" => incident.recurring.push(parse_recurring(words)?),
            "destroyed" => incident.destroyed.push((words.text("a node")?.0, words.text("a reason")?.0)),
            "hint" => incident.hints.push(words.text("a hint")?.0),
            "clue" => {
                let (command, (pattern, at)) = (words.text("a command")?.0, words.text("a pattern")?);
                let pattern =
                    Regex::new(&pattern).map_err(|error| Error::new(at, format!("invalid pattern: {error}")))?;
                incident.clues.push(Clue { line, command, pattern, text: String::new() });
            }
            "cause" => {
                incident.cause = words.text("the cause")?.0;
                if CAUSES.concat().contains(&incident.cause.as_str()) {
                    words.optional_flag("--area");
                } else {
                    incident.custom_area = Some(one_of(&AREAS, &words.required_flag("--area")?)?);
                }
            }
            "fix" => incident.fix = parse_remedy(words, rest, &mut incident.script)?,
            "mistake" => {
                let mistake = parse_remedy(words, rest, &mut incident.script)?;
                if mistake.costs.is_empty() {
                    return Err(error_at(line, "missing `--cost`, such as `--cost time`"));
                }
                incident.mistakes.push(mistake);
            }
            _ => {
                incident.lessons = split_list(words.optional_flag("--lessons"));
                incident.errors = split_list(words.optional_flag("--errors"));
                incident.source = words.optional_flag("--source").map(|it| it.0);
                if incident.source.as_ref().is_some_and(|url| !url.starts_with("https://")) {
                    return Err(error_at(line, "invalid `--source`: expected a URL that starts with https://"));
                }
            }
        }
        Ok(())
    }

    fn finish(self) -> Result<Incident, Error> {
        let mut incident = self.incident;
        // A misspelled keyword is an unknown command, and that error has the right line.
        Script::parse(&incident.script).map_err(|mut error| {
            if let Some((start, _)) = error.message.split_once("the commands are") {
                error.message = format!("{start}expected a script command, or one of {}", KEYWORDS.join(", "));
            }
            error
        })?;
        Plan::of_script(&incident.script).1.into_iter().next().map_or(Ok(()), Err)?;
        for (keyword, min, max) in LINE_COUNT_LIMITS {
            let lines: Vec<u32> = self.seen.iter().filter(|it| it.0 == keyword).map(|it| it.1).collect();
            if let Some(line) = lines.get(max) {
                return Err(error_at(*line, format!("too many `{keyword}` lines: the limit is {max}")));
            } else if lines.len() < min {
                let last = incident.script.lines().count().max(1) as u32;
                return Err(error_at(last, format!("missing `{keyword}` line")));
            }
        }
        let threshold = incident.metrics[incident.charts[0].1[0]].threshold(&self.threshold);
        let message =
            format!("invalid threshold `{}`: expected a whole number, or a duration for a latency", self.threshold);
        incident.alert.threshold = threshold.ok_or_else(|| error_at(incident.alert.line, message))?;
        Ok(incident)
    }
}

fn parse_chart(incident: &mut Incident, words: &mut LessonLine) -> Result<(), Error> {
    let (title, first) = (words.text("a title")?.0, incident.metrics.len());
    let mut next = Some(words.text("a metric")?);
    while let Some((text, at)) = next {
        let (label, text) = text.split_once(": ").unwrap_or(("", &text));
        let metric = Metric::parse(label, text, at)?;
        if incident.metrics.len() == first + 3 || incident.metrics.get(first).is_some_and(|it| it.unit != metric.unit) {
            return Err(Error::new(at, "invalid chart: expected at most three metrics, all with the same unit"));
        }
        incident.metrics.push(metric);
        next = words.text("a metric").ok();
    }
    incident.charts.push((title, (first..incident.metrics.len()).collect()));
    Ok(())
}

fn parse_recurring(words: &mut LessonLine) -> Result<RecurringFault, Error> {
    use crate::script::Statement::{Run, RunUntil};
    let line = words.at.line;
    let (seconds, command) = (parse_seconds(&words.word("a duration")?, line)?, words.text("a command")?.0);
    if let Run(_) | RunUntil { .. } = Line::parse(&command).map_err(|error| error_at(line, error.message))?.kind {
        return Err(error_at(line, "cannot repeat `run`: time passes automatically"));
    }
    let condition = words.optional_flag("--if").map(|(text, at)| predicate_at(&text, at)).transpose()?;
    Ok(RecurringFault { line, seconds, command, condition })
}

/// Reads a `fix` or `mistake` line, and the block of commands below it.
fn parse_remedy(words: &mut LessonLine, rest: Lines<'_, '_>, script: &mut String) -> Result<Remedy, Error> {
    let (line, title) = (words.at.line, words.text("a title")?.0);
    let names = split_list(words.optional_flag("--cost"));
    let cost = |name| one_of(&Cost::NAMES, &(name, words.at)).map(|index| Cost::ALL[index]);
    let costs = names.into_iter().map(cost).collect::<Result<_, _>>()?;
    let opening = words.word("`<<END`")?;
    let tag =
        opening.strip_prefix("<<").ok_or_else(|| error_at(line, format!("expected `<<END`, found `{opening}`")))?;
    let mut block = String::new();
    for (text, _) in rest {
        script.push('\n');
        if text.trim() == tag {
            Script::parse(&block).map_err(|error| error_at(line + error.line, error.message))?;
            let mut commands = split_commands(&block);
            commands.retain(|command| !command.trim().is_empty() && !command.starts_with('#'));
            return Ok(Remedy { line, title, text: String::new(), commands, costs });
        }
        if text.starts_with("mistake \"") || text.starts_with("fix \"") {
            break;
        }
        block.extend([text, "\n"]);
    }
    Err(error_at(line, format!("missing `{tag}` after the commands")))
}

fn split_list(flag: Option<(String, Position)>) -> Vec<String> {
    flag.iter().flat_map(|(text, _)| text.split(',')).map(String::from).collect()
}

fn one_of(names: &[&str], (word, at): &(String, Position)) -> Result<usize, Error> {
    let message = || format!("unknown value `{word}`: expected one of {}", names.join(", "));
    names.iter().position(|name| name == word).ok_or_else(|| Error::new(*at, message()))
}

fn parse_seconds(text: &str, line: u32) -> Result<u32, Error> {
    let seconds = text.parse::<SimDuration>().ok().map(|span| span.0 / 1_000_000).filter(|it| (1..=600).contains(it));
    seconds.map(|it| it as u32).ok_or_else(|| error_at(line, format!("invalid duration `{text}`: expected 1s to 10m")))
}
