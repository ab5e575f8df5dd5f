//! Checks a lesson against these rules:
//!
//! 1. On every seed, its script runs without a failure and exactly one of the prediction's options is true.
//! 2. Each false option has feedback on the misconception behind it, and is true under its own `with`.
//! 3. Every step happens, and its picture agrees with the text. Without declared steps, these are only warnings.
//! 4. A task starts out unsolved, and its solution solves it. Each slip ends in the state that it declares.
//! 5. Its terms exist, and its text fits on a phone.
//! 6. The prediction is fair, and a format 2 lesson has all its parts (see `fairness`).
//! 7. Every frame that a learner stops on proves its text (see `evidence`). These are warnings, so that a lesson that
//!    passed once keeps passing. The course's own lessons must have no warnings.
//! 8. All of this also holds with the alternate names (see `names`).

use super::evidence::check_stops;
use super::parts::{Choice, Lesson};
use super::rehearse::Rehearsal;
use super::stops::Stop;
use super::text::Text;
use crate::base::nearest;
use crate::script::{Error, Position};
use crate::session::Session;
use crate::tour::Recording;
use terrarium_model::lesson::{Draft, LessonFinding};
use terrarium_model::terms::check_name;

/// The number of seeds for checks that don't need all of them.
const FEW: u64 = 3;

/// The maximum number of characters that fit on a phone, for each kind of text.
const TITLE: usize = 60;

const QUESTION: usize = 110;

const ANSWER: usize = 46;

const REASON: usize = 90;

const BUTTON: usize = 28;

const PARAGRAPH: usize = 260;

/// Parses a lesson and checks it on seeds 1 to `seeds`.
///
/// # Errors
/// Returns all the problems that it finds.
pub fn check(text: &str, seeds: u64) -> Result<Lesson, Vec<LessonFinding>> {
    let lesson = Lesson::parse(text).map_err(|error| vec![LessonFinding { error, seed: None }])?;
    let mut checking = LessonCheck::new(text, seeds);
    while checking.go_on() {}
    if checking.found.is_empty() { Ok(lesson) } else { Err(checking.found) }
}

/// A check that runs one seed at a time, for callers that can't block.
pub struct LessonCheck {
    text: String,
    seeds: u64,
    /// The number of seeds checked so far.
    pub done: u64,
    /// The errors found so far.
    pub found: Vec<LessonFinding>,
    /// Problems that are errors only in newer lessons, so they don't fail this check.
    pub warnings: Vec<Error>,
    pictures: PictureCheck,
    /// Finds what's wrong with the frames that a learner stops on, given the seed.
    stops: fn(&Lesson, u64) -> Vec<Error>,
    /// Whether a wrong option must have a `with` line.
    needs_variants: bool,
}

/// Finds where the pictures of a run, given its seed and its actors, disagree with the text.
type PictureCheck = fn(&Lesson, u64, &[String]) -> Vec<Error>;

impl LessonCheck {
    /// Starts with the checks that don't need a run.
    pub fn new(text: &str, seeds: u64) -> Self {
        let stops = |lesson: &Lesson, seed| {
            Stop::of_lesson(lesson, seed).map_or_else(|error| vec![error], |stops| check_stops(&stops))
        };
        Self { stops, pictures: Lesson::check_pictures, needs_variants: true, ..Self::without_pictures(text, seeds) }
    }

    /// Starts a check that skips the rules about pictures. The worker uses this, so that it doesn't need its own
    /// painter. It also accepts a wrong option without a `with` line, because learners can take the lesson without one.
    pub fn without_pictures(text: &str, seeds: u64) -> Self {
        let draft = Draft::read(text);
        let missing = draft.missing().into_iter().map(|(field, message)| Error::new(draft.place_of(field), message));
        let named = (1..=FEW).filter_map(|seed| Lesson::named(text, seed).ok());
        let first_wrong = named.map(|lesson| lesson.words()).find(|wrong| !wrong.is_empty()).unwrap_or_default();
        let found = missing.chain(first_wrong).map(|error| LessonFinding { error, seed: None }).collect();
        Self {
            text: text.to_owned(),
            seeds: seeds.max(1),
            done: 0,
            found,
            warnings: Vec::new(),
            pictures: |_, _, _| Vec::new(),
            stops: |_, _| Vec::new(),
            needs_variants: false,
        }
    }

    /// Checks the next seed. Returns `true` if there are more to check.
    pub fn go_on(&mut self) -> bool {
        self.done += 1;
        let seed = self.done;
        // Use this seed's names, as the page does.
        let named = Lesson::named(&self.text, seed);
        let wrong = named.as_ref().map_or_else(|error| vec![error.clone()], |named| named.check_run(seed, self));
        // Later seeds would repeat the first one's warnings.
        if let Ok(named) = named
            && wrong.is_empty()
            && (seed == 1 || self.warnings.is_empty())
        {
            let with_seed = |error: Error| Error { message: format!("{} (seed {seed})", error.message), ..error };
            self.warnings.extend((self.stops)(&named, seed).into_iter().map(with_seed));
        }
        // Stop at the first failing seed, because the others would repeat its errors.
        let is_over = !wrong.is_empty() || seed >= self.seeds;
        self.found.extend(wrong.into_iter().map(|error| LessonFinding { error, seed: Some(seed) }));
        !is_over
    }
}

impl Lesson {
    /// Returns the problems with the lesson's text.
    fn words(&self) -> Vec<Error> {
        let start = Position { line: 1, column: 1 };
        let mut out = self.missing_parts();
        let names = self.heading.terms.iter().map(|term| (term, start));
        for (name, at) in names.chain(self.marks.iter().map(|(term, text)| (term, text.at))) {
            if let Err(known) = check_name(name) {
                let near = nearest(name, &known).map_or(String::new(), |near| format!("; did you mean `{near}`?"));
                out.push(Error::new(at, format!("unknown term `{name}`{near}")));
            }
        }
        let mut fits = |text: &Text, most: usize, what: &str| {
            let letters = text.plain().chars().count();
            if letters > most {
                out.push(Error::new(
                    text.at,
                    format!("expected {what} of at most {most} characters to fit on a phone, found {letters}"),
                ));
            }
        };
        fits(&self.question, QUESTION, "a question");
        fits(&self.deed, BUTTON, "a button label");
        fits(&self.look, QUESTION, "a question");
        fits(&self.outcome, QUESTION, "an outcome");
        for choice in &self.choices {
            fits(&choice.answer, ANSWER, "an answer");
            fits(&choice.reason, REASON, "a reason");
            choice.reply.iter().for_each(|text| fits(text, PARAGRAPH, "a paragraph"));
        }
        self.answers.iter().for_each(|(answer, _)| fits(answer, ANSWER, "an answer"));
        let paragraphs = self.text.iter().chain(&self.watch).chain(&self.explanation);
        paragraphs.chain(self.marks.iter().map(|(_, text)| text)).for_each(|text| fits(text, PARAGRAPH, "a paragraph"));
        for task in &self.tasks {
            fits(&task.goal, QUESTION, "a goal");
            task.hints.iter().for_each(|hint| fits(hint, PARAGRAPH, "a hint"));
        }
        if self.heading.title.chars().count() > TITLE {
            out.push(Error::new(start, format!("expected a title of at most {TITLE} characters")));
        }
        if self.choices.len() > 4 {
            out.push(Error::new(
                self.question.at,
                format!("expected two to four options, found {}", self.choices.len()),
            ));
        }
        out
    }

    /// Returns the problems that can be found from this run alone, apart from which options are true.
    pub(super) fn look_over(&self, run: &Rehearsal) -> Vec<Error> {
        let mut out = self.words();
        out.extend(self.tasks.iter().flat_map(|task| task.check_start(&run.session)));
        out
    }

    /// Returns the problems with the run for `seed`. The first few seeds also check the alternate runs and the tasks.
    fn check_run(&self, seed: u64, check: &mut LessonCheck) -> Vec<Error> {
        let (pictures, needs_variants, warnings) = (check.pictures, check.needs_variants, &mut check.warnings);
        let mut recorder = (seed == 1 || !self.plan.is_empty()).then(|| self.recorder());
        let run = match self.run(seed, |session, events| recorder.iter_mut().for_each(|it| it.hear(session, &events))) {
            Ok(run) => run,
            Err(error) => return vec![error],
        };
        if let Some(failure) = run.failure() {
            return vec![failure];
        }
        let mut out: Vec<Error> = self.one_holds(&run.session).into_iter().collect();
        let told = match self.told(&run, seed) {
            Ok(told) => told,
            Err(error) => {
                out.push(error);
                return out;
            }
        };
        if told.causes.is_empty() && self.heading.format == 1 {
            out.push(Error::new(
                self.outcome.at,
                format!("cannot find any causes for {}: choose a different `--chain`", self.chain),
            ));
        }
        if let Some(recorder) = recorder {
            let (errors, found) = self.check_tour(seed, pictures, recorder.finish(run.session.world()));
            out.extend(errors);
            warnings.extend(found.into_iter().filter(|_| seed == 1));
        }
        if seed > FEW || !out.is_empty() {
            return out;
        }
        if let Some(right) = told.right().filter(|_| seed == 1) {
            let found = self.undisclosed_settings(&self.choices[right]);
            if self.heading.format == 1 { warnings.extend(found) } else { out.extend(found) }
        }
        // An assessment varies its settings instead of showing alternate runs.
        let others =
            self.choices.iter().zip(&told.choices).filter(|(_, told)| !told.holds && self.heading.see.is_none());
        out.extend(others.filter_map(|(choice, _)| self.check_other(choice, seed, needs_variants).err()));
        out.extend(
            self.tasks
                .iter()
                .zip(&told.tasks)
                .flat_map(|(task, told)| task.check(told, &run.session, self.heading.format)),
        );
        out
    }

    /// Checks that exactly one option is true.
    fn one_holds(&self, session: &Session) -> Option<Error> {
        let world = session.world();
        let holding = self.choices.iter().filter(|choice| choice.holds.holds(world)).count();
        if holding == 1 {
            return None;
        }
        let findings: Vec<String> = self.choices.iter().map(|choice| choice.holds.findings(world)).collect();
        let what = if holding == 0 { "none is true".to_owned() } else { format!("{holding} are true") };
        let message = format!("expected exactly one true option, but {what}: {}", findings.join("; "));
        Some(Error::new(self.question.at, message))
    }

    /// Checks that a false option has feedback and is true under its `with` changes.
    fn check_other(&self, choice: &Choice, seed: u64, needs_variant: bool) -> Result<(), Error> {
        let at = choice.answer.at;
        if choice.reply.is_empty() {
            return Err(Error::new(at, "missing feedback for this wrong option: add a `>` line below it"));
        }
        if choice.elsewhere.is_empty() {
            let message = "missing `with` line: add a change to the script that makes this option true";
            return if needs_variant { Err(Error::new(at, message)) } else { Ok(()) };
        }
        let other = self.changed(&choice.elsewhere)?.rehearse(seed)?;
        if let Some(error) = other.session.stopped() {
            return Err(Error::new(choice.elsewhere[0].at, format!("cannot run the script with this change: {error}")));
        }
        if !choice.holds.holds(other.session.world()) {
            let findings = choice.holds.findings(other.session.world());
            let message = format!("expected this change to make the option true, but it's still false: {findings}");
            return Err(Error::new(choice.elsewhere[0].at, message));
        }
        self.one_holds(&other.session).map_or(Ok(()), |error| Err(Error::new(choice.elsewhere[0].at, error.message)))
    }

    /// Returns the errors and the warnings for the lesson's tour. Only the first seed's pictures are drawn.
    fn check_tour(&self, seed: u64, pictures: PictureCheck, recording: Recording) -> (Vec<Error>, Vec<Error>) {
        let Recording { tour, mut problems, names } = recording;
        let mut disagreements = tour.map(|tour| self.check_captions(&tour.steps)).unwrap_or_default();
        if seed == 1 && problems.is_empty() {
            disagreements.extend(pictures(self, seed, &names));
        }
        if self.plan.has_steps() {
            problems.append(&mut disagreements);
        }
        (problems, disagreements)
    }
}
