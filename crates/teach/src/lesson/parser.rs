//! Parses a lesson's text.
//!
//! Lines that start with a lesson keyword (`bet`, `option`, and so on) define its parts, and `>` starts a paragraph of
//! the current part. Every other line belongs to the script. Script lines must keep their line numbers, so that errors
//! point to the right line of the file.

use super::line::LessonLine;
use super::parts::{Change, Choice, Goal, Heading, Lesson, Mistake, Stage, Task};
use crate::base::{SimDuration, TopicPartition};
use crate::script::{Continuation, Error, Line, Position, Script, Statement};
use terrarium_model::lesson::{
    FORMAT_2_KEYWORDS, LESSON_KEYWORDS, Real, RealKind, TOUR_KEYWORDS, block_end, split_commands,
};
use terrarium_model::presentation::Subject;
use terrarium_watch::text::{Text, predicate_at, text_at};
use terrarium_watch::tour::{Plan, PlanExt, SCRIPT_PREFIX};
use terrarium_watch::why::About;

/// The script line that separates the setup from the run. It marks the moment of the prediction.
const ACT_SEPARATOR: &str = "run 1ms";

/// Parses a lesson whose variables have been replaced.
pub(super) fn parse(text: &str) -> Result<Lesson, Error> {
    let mut parser = LessonParser::new(text);
    while parser.next_line < parser.lines.len() {
        parser.parse_line()?;
    }
    parser.finish()
}

/// The part that the next lines belong to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    Before,
    SetUp,
    Prediction,
    Option,
    Act,
    Steps,
    Look,
    Answer,
    Why,
    Real,
    Task,
    Keep,
    Mistake,
}

struct LessonParser<'a> {
    lines: Vec<&'a str>,
    next_line: usize,
    part: Part,
    script: Vec<String>,
    heading: Option<Heading>,
    text: Vec<Text>,
    marks: Vec<(String, Text)>,
    question: Option<Text>,
    choices: Vec<Choice>,
    action_label: Option<(Text, u32)>,
    watch: Vec<Text>,
    check_question: Option<Text>,
    outcome: Option<(Text, Option<Text>, About)>,
    explanation: Vec<Text>,
    tasks: Vec<Task>,
    plan: Plan,
    answers: Vec<(Text, bool)>,
    answer_step: Option<usize>,
    real: Vec<Real>,
}

impl<'a> LessonParser<'a> {
    fn new(text: &'a str) -> Self {
        let lines = text.lines().collect::<Vec<_>>();
        Self {
            script: Vec::new(),
            lines,
            next_line: 0,
            part: Part::Before,
            heading: None,
            text: Vec::new(),
            marks: Vec::new(),
            question: None,
            choices: Vec::new(),
            action_label: None,
            watch: Vec::new(),
            check_question: None,
            outcome: None,
            explanation: Vec::new(),
            tasks: Vec::new(),
            plan: Plan::default(),
            answers: Vec::new(),
            answer_step: None,
            real: Vec::new(),
        }
    }

    fn parse_line(&mut self) -> Result<(), Error> {
        let line = self.lines[self.next_line];
        let number = self.next_line as u32 + 1;
        self.next_line += 1;
        let verb = line.split_whitespace().next().unwrap_or_default();
        if TOUR_KEYWORDS.contains(&verb) || (self.part == Part::Steps && line.starts_with('>')) {
            return self.parse_tour_line(verb, line, number);
        }
        if !LESSON_KEYWORDS.contains(&verb) && !FORMAT_2_KEYWORDS.contains(&verb) && !line.starts_with('>') {
            return self.parse_script_line(line, number);
        }
        self.script.push(String::new());
        let at = Position { line: number, column: 1 };
        if let Some(text) = line.strip_prefix('>') {
            if let Some(real) = self.real.last_mut().filter(|_| self.part == Part::Real) {
                real.text.push(text.trim().to_owned());
                return Ok(());
            }

            // The page reads an answer's reason from the file.
            if self.part == Part::Answer {
                return Ok(());
            }
            let blanks = text.chars().take_while(|c| c.is_whitespace()).count() as u32;
            return self.add_paragraph(text_at(text.trim(), Position { column: 2 + blanks, ..at })?);
        }
        if verb == "offer" {
            return self.parse_offer(line, at);
        }
        let args = LessonLine::parse(line, number)?;
        match verb {
            "lesson" => self.parse_heading(args),
            "mark" => self.parse_mark(args),
            "bet" => self.parse_prediction(args),
            "option" => self.parse_option(args),
            "with" => self.parse_with(args),
            "act" => self.parse_act(args),
            "look" => self.parse_look(args),
            "why" => self.parse_why(args),
            "answer" => self.parse_answer(args),
            "real" => self.parse_real(args, block_end(line)),
            "task" => self.parse_task(args),
            "goal" | "keep" => self.parse_goal(args, verb == "keep"),
            "vary" | "choose" => {
                Err(Error::new(at, format!("invalid `{verb}` line: expected a name, and then values in quotes")))
            }
            "hint" => self.parse_hint(args),
            "slip" => self.parse_mistake(args),
            _ => self.parse_solution(args),
        }
    }

    fn parse_tour_line(&mut self, verb: &str, line: &str, number: u32) -> Result<(), Error> {
        let at = Position { line: number, column: 1 };
        match (verb, self.part) {
            ("cast", Part::SetUp) => {}
            ("cast", _) => {
                return Err(Error::new(at, "cannot declare the cast here: move `cast` between `lesson` and `bet`"));
            }
            (_, Part::Act | Part::Steps) => self.part = Part::Steps,
            _ => {
                return Err(Error::new(
                    at,
                    "cannot declare a step here: move `step` between the act's commands and `look`",
                ));
            }
        }
        self.script.push(format!("{SCRIPT_PREFIX}{line}"));
        self.plan.parse_line(line, at)
    }

    fn parse_script_line(&mut self, line: &str, number: u32) -> Result<(), Error> {
        let is_command = !line.trim().is_empty() && !line.trim_start().starts_with('#');
        if is_command && !matches!(self.part, Part::SetUp | Part::Act) {
            let column = 1 + line.chars().take_while(|c| c.is_whitespace()).count() as u32;
            let message = match self.part {
                Part::Steps => "cannot run a command between steps: move it above the first `step`",
                _ => "cannot run a command here: move it before `bet` or after `act`",
            };
            return Err(Error::new(Position { line: number, column }, message));
        }
        let mut command = line.to_owned();
        self.script.push(line.to_owned());
        // A continuation line belongs to the command, even if it starts with a lesson keyword.
        let mut continuation = Continuation::default();
        while is_command
            && continuation.continues_after(self.script.last().map_or("", |it| it))
            && self.next_line < self.lines.len()
        {
            let next_line = self.lines[self.next_line];
            command.extend(["\n", next_line]);
            self.script.push(next_line.to_owned());
            self.next_line += 1;
        }
        Ok(())
    }

    fn add_paragraph(&mut self, text: Text) -> Result<(), Error> {
        let at = text.at;
        let paragraphs = match self.part {
            Part::SetUp => &mut self.text,
            Part::Option => &mut self.choices.last_mut().expect("the current part added one").reply,
            Part::Act => &mut self.watch,
            Part::Why => &mut self.explanation,
            Part::Task => &mut self.current_task(at)?.success,
            Part::Keep => &mut self.current_task(at)?.goals.last_mut().expect("the current part added one").broken,
            Part::Mistake => &mut self.current_task(at)?.slips.last_mut().expect("the current part added one").text,
            _ => {
                let owners = "`lesson`, `option`, `act`, `answer`, `why`, `real`, `task`, `keep`, or `slip`";
                let message = format!("cannot attach this `>` text to anything: move it below a {owners} line");
                return Err(Error::new(at, message));
            }
        };
        paragraphs.push(text);
        Ok(())
    }

    fn parse_heading(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if self.heading.is_some() {
            return Err(Error::new(args.at, "cannot add a second `lesson` line: put each lesson in its own file"));
        }
        let id = args.word("the lesson's number, such as `6.1`")?;
        let title = args.text("the lesson's question")?.0;
        let (minutes, at) = args.required_flag("--minutes")?;
        let minutes = minutes
            .parse()
            .map_err(|_| Error::new(at, format!("invalid minutes `{minutes}`: expected a whole number")))?;
        let (terms, _) = args.required_flag("--terms")?;
        let stage = parse_stage(args.required_flag("--stage")?)?;
        let lab = args.optional_flag("--lab").map(|(example, _)| example);
        let see = args.optional_flag("--see").map(|(lesson, _)| lesson);
        let format = match args.optional_flag("--format") {
            None => 1,
            Some((format, at)) => format
                .parse()
                .ok()
                .filter(|format| (1..=2).contains(format))
                .ok_or_else(|| Error::new(at, format!("unknown format `{format}`: expected 1 or 2")))?,
        };
        args.finish()?;
        let terms =
            terms.split(',').map(|term| term.trim().replace('_', " ")).filter(|term| !term.is_empty()).collect();
        self.heading = Some(Heading { id, title, minutes, terms, stage, lab, format, see });
        self.part = Part::SetUp;
        Ok(())
    }

    fn parse_mark(&mut self, mut args: LessonLine) -> Result<(), Error> {
        self.require_part(&args, Part::SetUp, "cannot put `mark` here: move it between `lesson` and `bet`")?;
        let term = args.word("a term")?.replace('_', " ");
        let text = args.text("a description")?;
        args.finish()?;
        self.marks.push((term, text_at(&text.0, text.1)?));
        Ok(())
    }

    fn parse_prediction(&mut self, mut args: LessonLine) -> Result<(), Error> {
        self.require_part(&args, Part::SetUp, "cannot put `bet` here: expected one `bet`, after the setup")?;
        let text = args.text("a question")?;
        args.finish()?;
        self.question = Some(text_at(&text.0, text.1)?);
        self.part = Part::Prediction;
        Ok(())
    }

    fn parse_option(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if !matches!(self.part, Part::Prediction | Part::Option) {
            return Err(Error::new(args.at, "cannot put `option` here: move it between `bet` and `act`"));
        }
        let answer = args.text("an answer")?;
        let (reason, reason_at) = args.required_flag("--reason")?;
        let (holds, at) = args.required_flag("--if")?;
        let id = args.optional_flag("--id").map(|(id, at)| match id.as_bytes() {
            [letter @ b'A'..=b'Z'] => Ok(usize::from(letter - b'A')),
            _ => Err(Error::new(at, format!("invalid option ID `{id}`: expected one capital letter, such as `A`"))),
        });
        args.finish()?;
        self.choices.push(Choice {
            answer: text_at(&answer.0, answer.1)?,
            reason: text_at(&reason, reason_at)?,
            holds: predicate_at(&holds, at)?,
            reply: Vec::new(),
            elsewhere: Vec::new(),
            id: id.transpose()?,
        });
        self.part = Part::Option;
        Ok(())
    }

    fn parse_with(&mut self, mut args: LessonLine) -> Result<(), Error> {
        self.require_part(
            &args,
            Part::Option,
            "cannot put `with` here: move it below the `option` that it makes true",
        )?;
        let new = args.text("the replacement text")?.0;
        if args.word("`for`")? != "for" {
            return Err(Error::new(args.at, "invalid `with` line: expected `with \"NEW\" for \"OLD\"`"));
        }
        let old = args.text("the text to replace")?.0;
        let description = args.optional_flag("--says").map(|(description, _)| description);
        args.finish()?;
        let option = self.choices.last_mut().expect("the current part added one");
        option.elsewhere.push(Change { at: args.at, new, old, says: description });
        Ok(())
    }

    fn parse_act(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if !matches!(self.part, Part::Prediction | Part::Option) {
            return Err(Error::new(args.at, "cannot put `act` here: expected one `act`, after the options"));
        }
        let text = args.text("a button label")?;
        args.finish()?;
        self.action_label = Some((text_at(&text.0, text.1)?, args.at.line));
        *self.script.last_mut().expect("the `act` line has a slot in the script") = ACT_SEPARATOR.to_owned();
        self.part = Part::Act;
        Ok(())
    }

    fn parse_look(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if self.part == Part::Steps {
            self.plan.finish()?;
            self.part = Part::Act;
        }
        self.require_part(&args, Part::Act, "cannot put `look` here: expected one `look`, after the act's commands")?;
        let text = args.text("a question")?;
        if let Some((step, at)) = args.optional_flag("--step") {
            let index = step.parse::<usize>().ok().and_then(|step| step.checked_sub(1));
            let invalid = || Error::new(at, format!("invalid step `{step}`: expected the number of a `step` line"));
            self.answer_step =
                Some(index.filter(|index| self.plan.caption_position(*index).is_some()).ok_or_else(invalid)?);
        }
        args.finish()?;
        self.check_question = Some(text_at(&text.0, text.1)?);
        self.part = Part::Look;
        Ok(())
    }

    fn parse_answer(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if !matches!(self.part, Part::Look | Part::Answer) {
            return Err(Error::new(args.at, "cannot put `answer` here: move it below `look`"));
        }
        let verdict = args.word("`right` or `wrong`")?;
        if !matches!(verdict.as_str(), "right" | "wrong") {
            return Err(Error::new(args.at, format!("expected `right` or `wrong` after `answer`, found `{verdict}`")));
        }
        let text = args.text("an answer")?;
        args.finish()?;
        self.answers.push((text_at(&text.0, text.1)?, verdict == "right"));
        self.part = Part::Answer;
        Ok(())
    }

    fn parse_real(&mut self, mut args: LessonLine, end: Option<&str>) -> Result<(), Error> {
        if !matches!(self.part, Part::Why | Part::Real) {
            return Err(Error::new(args.at, "cannot put `real` here: move it between `why` and `task`"));
        }
        let word = args.word("the kind of part, such as `settings`")?;
        let Some((kind, ..)) = RealKind::ALL.into_iter().find(|(_, keyword, _)| *keyword == word) else {
            let known = RealKind::ALL.map(|(_, keyword, _)| keyword).join("`, `");
            return Err(Error::new(args.at, format!("unknown part `{word}`: expected one of `{known}`")));
        };
        let mut code = String::new();
        if let Some(tag) = end {
            args.word("`<<END`")?;
            let length = self.lines[self.next_line..].iter().position(|line| line.trim() == tag);
            let length = length.ok_or_else(|| unclosed_block_error(tag, args.at))?;
            code = self.lines[self.next_line..self.next_line + length].join("\n");
            self.script.resize(self.script.len() + length + 1, String::new());
            self.next_line += length + 1;
        }
        args.finish()?;
        self.real.push(Real { kind, text: Vec::new(), code });
        self.part = Part::Real;
        Ok(())
    }

    fn parse_goal(&mut self, mut args: LessonLine, is_kept: bool) -> Result<(), Error> {
        let text = args.text("an instruction")?;
        let (holds, at) = args.required_flag("--if")?;
        let lasts = match if is_kept { None } else { args.optional_flag("--for") } {
            None => SimDuration::ZERO,
            Some((span, at)) => span.parse().map_err(|_| {
                Error::new(at, format!("invalid duration `{span}`: expected a number and a unit, such as `10s`"))
            })?,
        };
        args.finish()?;
        let (text, holds) = (text_at(&text.0, text.1)?, predicate_at(&holds, at)?);
        self.current_task(args.at)?.goals.push(Goal {
            text,
            holds,
            lasts: (!is_kept).then_some(lasts),
            broken: Vec::new(),
        });
        self.part = if is_kept { Part::Keep } else { Part::Task };
        Ok(())
    }

    fn parse_why(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if !matches!(self.part, Part::Look | Part::Answer) {
            return Err(Error::new(args.at, "cannot put `why` here: expected one `why`, after `look`"));
        }
        let text = args.text("the result")?;
        args.optional_flag("--wait");
        let figure = args.optional_flag("--figure").map(|(text, at)| text_at(&text, at)).transpose()?;
        // In format 2, the steps are the causes.
        let chain = if self.heading.as_ref().is_some_and(|heading| heading.format > 1) {
            args.optional_flag("--chain");
            About::Controller
        } else {
            let (chain, at) = args.required_flag("--chain")?;
            chain.parse().map_err(|message: String| Error::new(at, message))?
        };
        args.finish()?;
        self.outcome = Some((text_at(&text.0, text.1)?, figure, chain));
        self.part = Part::Why;
        Ok(())
    }

    fn parse_task(&mut self, mut args: LessonLine) -> Result<(), Error> {
        if !matches!(self.part, Part::Why | Part::Real | Part::Task | Part::Keep | Part::Mistake) {
            return Err(Error::new(args.at, "cannot put `task` here: move it below `why`"));
        }
        let goal = args.text("an instruction")?;
        let stage = args.optional_flag("--stage").map(parse_stage).transpose()?;
        let (reached, at) = args.required_flag("--if")?;
        args.finish()?;
        self.tasks.push(Task {
            goal: text_at(&goal.0, goal.1)?,
            stage,
            reached: predicate_at(&reached, at)?,
            offers: Vec::new(),
            hints: Vec::new(),
            slips: Vec::new(),
            solution: Vec::new(),
            goals: Vec::new(),
            success: Vec::new(),
        });
        self.part = Part::Task;
        Ok(())
    }

    fn current_task(&mut self, at: Position) -> Result<&mut Task, Error> {
        let is_task = matches!(self.part, Part::Task | Part::Keep | Part::Mistake);
        let task = self.tasks.last_mut().filter(|_| is_task);
        task.ok_or_else(|| Error::new(at, "cannot put this line here: move it below a `task`"))
    }

    /// Parses `offer "Send an order" send checkout value=tea`, or `offer "Run the test" <<END` and a block of commands.
    fn parse_offer(&mut self, line: &str, at: Position) -> Result<(), Error> {
        let mut parts = line.splitn(3, '"');
        let (_, label, command) = (parts.next(), parts.next(), parts.next());
        let (Some(label), Some(command)) = (label, command) else {
            return Err(Error::new(at, "invalid `offer` line: expected `offer \"Button label\" COMMAND`"));
        };
        if let Some(tag) = block_end(line) {
            let commands = self.parse_block(tag, at)?.join("\n");
            self.current_task(at)?.offers.push((label.to_owned(), commands));
            return Ok(());
        }
        let before = line.chars().count() - command.trim_start().chars().count();
        let position_of = |column: u32| Position { line: at.line, column: before as u32 + column };
        Line::parse(command).map_err(|error| Error::new(position_of(error.column), error.message))?;
        self.current_task(at)?.offers.push((label.to_owned(), command.trim().to_owned()));
        Ok(())
    }

    fn parse_hint(&mut self, mut args: LessonLine) -> Result<(), Error> {
        let text = args.text("a hint")?;
        args.finish()?;
        let text = text_at(&text.0, text.1)?;
        self.current_task(args.at)?.hints.push(text);
        Ok(())
    }

    fn parse_mistake(&mut self, mut args: LessonLine) -> Result<(), Error> {
        let (predicate, at) = args.required_flag("--if")?;
        let (predicate, tag) = predicate
            .rsplit_once("<<")
            .ok_or_else(|| Error::new(at, "missing block: expected `<<END`, followed by the commands"))?;
        let predicate = predicate_at(predicate.trim_end(), at)?;
        let lines = self.parse_block(tag.trim(), args.at)?;
        self.current_task(args.at)?.slips.push(Mistake { ends: predicate, lines, text: Vec::new() });
        self.part = Part::Mistake;
        Ok(())
    }

    fn parse_solution(&mut self, mut args: LessonLine) -> Result<(), Error> {
        let tag = args.word("`<<END`, then the lines that solve the task")?;
        let tag = tag
            .strip_prefix("<<")
            .ok_or_else(|| Error::new(args.at, "invalid `solution` line: expected `solution <<END`"))?
            .to_owned();
        args.finish()?;
        let lines = self.parse_block(&tag, args.at)?;
        self.current_task(args.at)?.solution = lines;
        Ok(())
    }

    /// Reads commands up to the line that contains only `tag`. `click "Label"` expands to the commands of an earlier
    /// offer.
    fn parse_block(&mut self, tag: &str, at: Position) -> Result<Vec<String>, Error> {
        let (mut commands, mut command, mut continuation) = (Vec::new(), String::new(), Continuation::default());
        while let Some(line) = self.lines.get(self.next_line) {
            self.next_line += 1;
            self.script.push(String::new());
            if line.trim() == tag && command.is_empty() {
                return Ok(commands);
            }
            command += line;
            if continuation.continues_after(line) {
                command.push('\n');
                continue;
            }
            let command = std::mem::take(&mut command);
            if command.trim().is_empty() {
                continue;
            }
            let position = Position { line: self.next_line as u32, column: 1 };
            if let Some(label) = command.trim().strip_prefix("click ").map(|label| label.trim().trim_matches('"')) {
                let offer = self.current_task(position)?.offers.iter().find(|(offer_label, _)| offer_label == label);
                let unknown = || {
                    Error::new(position, format!("unknown move \"{label}\": expected the label of an earlier `offer`"))
                };
                commands.extend(split_commands(&offer.ok_or_else(unknown)?.1));
                continue;
            }
            Line::parse(&command)
                .map_err(|error| Error::new(Position { column: error.column, ..position }, error.message))?;
            commands.push(command);
        }
        Err(unclosed_block_error(tag, at))
    }

    fn require_part(&self, args: &LessonLine, part: Part, message: &str) -> Result<(), Error> {
        if self.part == part { Ok(()) } else { Err(Error::new(args.at, message)) }
    }

    fn finish(self) -> Result<Lesson, Error> {
        let end = Position { line: self.lines.len().max(1) as u32, column: 1 };
        let missing = |keyword: &str| Error::new(end, format!("missing {keyword}: every lesson needs one"));
        let heading = self.heading.ok_or_else(|| missing("`lesson`"))?;
        let question = self.question.ok_or_else(|| missing("`bet`"))?;
        let (action_label, act) = self.action_label.ok_or_else(|| missing("`act`"))?;
        let check_question = self.check_question.ok_or_else(|| missing("`look`"))?;
        let (outcome, figure, chain) = self.outcome.ok_or_else(|| missing("`why`"))?;
        let script = self.script.join("\n") + "\n";
        let parsed = Script::parse(&script)?;
        let is_expectation = |kind: &Statement| matches!(kind, Statement::Expect(_) | Statement::ExpectOutput(_));
        if let Some(line) = parsed.lines.iter().find(|line| is_expectation(&line.kind)) {
            return Err(Error::new(line.at, "cannot use `expect` in a lesson: put the condition after `--if`"));
        }
        Ok(Lesson {
            heading,
            text: self.text,
            marks: self.marks,
            question,
            choices: self.choices,
            deed: action_label,
            watch: self.watch,
            look: check_question,
            outcome,
            figure,
            chain,
            explanation: self.explanation,
            tasks: self.tasks,
            script,
            act,
            plan: self.plan,
            answers: self.answers,
            answer_step: self.answer_step,
            real: self.real,
        })
    }
}

fn unclosed_block_error(tag: &str, at: Position) -> Error {
    Error::new(at, format!("missing `{tag}`: close the block with a line that contains only `{tag}`"))
}

fn parse_stage((text, at): (String, Position)) -> Result<Stage, Error> {
    try_parse_stage(&text).ok_or_else(|| {
        Error::new(at, format!("invalid stage `{text}`: expected a value such as `topic:orders`, `partition:orders-0`, or `group:billing`"))
    })
}

fn try_parse_stage(text: &str) -> Option<Stage> {
    let (kind, name) = text.split_once(':')?;
    if name.is_empty() {
        return None;
    }
    Some(match kind {
        "topic" => Subject::Topic(name.into()),
        "group" => Subject::Group(name.into()),
        "partition" => {
            let (topic, partition) = name.rsplit_once('-')?;
            Subject::Partition(TopicPartition::new(topic, partition.parse().ok()?))
        }
        _ => return None,
    })
}
