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
//! 8. All of this also holds with the alternate names (see [`Lesson::named`]).

use super::evidence::check_stops;
use super::parts::{Choice, Lesson};
use super::run::LessonRun;
use super::stops::Stop;
use crate::base::nearest;
use crate::script::{Error, Position};
use crate::session::Session;
use terrarium_model::lesson::{
    Draft, HOMEWORK_SEEDS, LessonFinding, has_homework_lines, invalid_homework_line, text_for_seed, waiting_client,
};
use terrarium_model::terms::check_name;
use terrarium_watch::text::{Text, shortest_form};
use terrarium_watch::tour::Recording;

/// The number of seeds for checks that don't need all of them.
const FEW_SEEDS: u64 = 3;

/// The maximum number of characters that fit on a phone, for each kind of text.
const MAX_TITLE_LEN: usize = 60;

const MAX_QUESTION_LEN: usize = 110;

const MAX_ANSWER_LEN: usize = 46;

const MAX_REASON_LEN: usize = 90;

const MAX_BUTTON_LEN: usize = 28;

const MAX_PARAGRAPH_LEN: usize = 260;

/// Parses a lesson and checks it on seeds 1 to `seeds`.
///
/// # Errors
/// Returns all the problems that it finds.
pub fn check(text: &str, seeds: u64) -> Result<Lesson, Vec<LessonFinding>> {
    let lesson = Lesson::parse(text).map_err(|error| vec![LessonFinding { error, seed: None }])?;
    let mut checker = LessonCheck::new(text, seeds);
    while checker.check_next_seed() {}
    if checker.found.is_empty() { Ok(lesson) } else { Err(checker.found) }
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
    picture_check: PictureCheck,
    /// Finds what's wrong with the frames that a learner stops on, given the seed.
    stop_check: fn(&Lesson, u64) -> Vec<Error>,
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
        Self {
            stop_check: stops,
            picture_check: Lesson::check_pictures,
            needs_variants: true,
            ..Self::without_pictures(text, seeds)
        }
    }

    /// Starts a check that skips the rules about pictures. The worker uses this, so that it doesn't need its own
    /// painter. It also accepts a wrong option without a `with` line, because learners can take the lesson without one.
    pub fn without_pictures(text: &str, seeds: u64) -> Self {
        let draft = Draft::read(text);
        let missing = draft.missing().into_iter().map(|(field, message)| Error::new(draft.place_of(field), message));
        let homework = invalid_homework_line(text).map(|line| {
            let message =
                "invalid `homework` line: expected some quoted text from the line above, and its replacements";
            Error::new(Position { line, column: 1 }, message)
        });
        let seeds_to_read = (1..=FEW_SEEDS).chain(HOMEWORK_SEEDS.filter(|_| has_homework_lines(text)));
        let named = seeds_to_read.filter_map(|seed| Lesson::named(text, seed).ok());
        let text_errors = named.map(|lesson| lesson.check_text()).find(|errors| !errors.is_empty()).unwrap_or_default();
        let found =
            missing.chain(homework).chain(text_errors).map(|error| LessonFinding { error, seed: None }).collect();
        Self {
            text: text.to_owned(),
            seeds: seeds.max(1),
            done: 0,
            found,
            warnings: Vec::new(),
            picture_check: |_, _, _| Vec::new(),
            stop_check: |_, _| Vec::new(),
            needs_variants: false,
        }
    }

    /// Checks the next seed. Returns `true` if there are more to check.
    pub fn check_next_seed(&mut self) -> bool {
        self.done += 1;
        let homework_seed = HOMEWORK_SEEDS.filter(|_| has_homework_lines(&self.text)).nth(self.done as usize - 1);

        // Stop at the first failing seed, because the others would repeat its errors.
        std::iter::once(self.done).chain(homework_seed).all(|seed| self.check_seed(seed)) && self.done < self.seeds
    }

    /// Returns whether the lesson passes on a seed.
    fn check_seed(&mut self, seed: u64) -> bool {
        // Use this seed's names, as the page does.
        let named = Lesson::named(&self.text, seed);
        let errors = named.as_ref().map_or_else(|error| vec![error.clone()], |named| named.check_run(seed, self));
        // Later seeds would repeat the first one's warnings.
        if let Ok(named) = named
            && errors.is_empty()
            && (seed == 1 || self.warnings.is_empty())
        {
            let with_seed = |error: Error| Error { message: format!("{} (seed {seed})", error.message), ..error };
            self.warnings.extend((self.stop_check)(&named, seed).into_iter().map(with_seed));
        }
        let passes = errors.is_empty();
        self.found.extend(errors.into_iter().map(|error| LessonFinding { error, seed: Some(seed) }));
        passes
    }
}

impl Lesson {
    /// Returns the problems with the lesson's text.
    fn check_text(&self) -> Vec<Error> {
        let start = Position { line: 1, column: 1 };
        let mut errors = self.missing_parts();
        let names = self.heading.terms.iter().map(|term| (term, start));
        for (name, at) in names.chain(self.marks.iter().map(|(term, text)| (term, text.at))) {
            if let Err(known) = check_name(name) {
                let near = nearest(name, &known).map_or(String::new(), |near| format!("; did you mean `{near}`?"));
                errors.push(Error::new(at, format!("unknown term `{name}`{near}")));
            }
        }
        let mut check_length = |text: &Text, max_len: usize, kind: &str| {
            let length = shortest_form(text).chars().count();
            if length > max_len {
                errors.push(Error::new(
                    text.at,
                    format!("expected {kind} of at most {max_len} characters to fit on a phone, found {length}"),
                ));
            }
        };
        check_length(&self.question, MAX_QUESTION_LEN, "a question");
        check_length(&self.deed, MAX_BUTTON_LEN, "a button label");
        check_length(&self.look, MAX_QUESTION_LEN, "a question");
        check_length(&self.outcome, MAX_QUESTION_LEN, "an outcome");
        for choice in &self.choices {
            check_length(&choice.answer, MAX_ANSWER_LEN, "an answer");
            check_length(&choice.reason, MAX_REASON_LEN, "a reason");
            for text in choice.reply.iter() {
                check_length(text, MAX_PARAGRAPH_LEN, "a paragraph");
            }
        }
        for (answer, _) in self.answers.iter() {
            check_length(answer, MAX_ANSWER_LEN, "an answer");
        }
        let paragraphs = self.text.iter().chain(&self.watch).chain(&self.explanation);
        for text in paragraphs.chain(self.marks.iter().map(|(_, text)| text)) {
            check_length(text, MAX_PARAGRAPH_LEN, "a paragraph");
        }
        for task in &self.tasks {
            check_length(&task.goal, MAX_QUESTION_LEN, "a goal");
            for hint in task.hints.iter() {
                check_length(hint, MAX_PARAGRAPH_LEN, "a hint");
            }
        }
        if self.heading.title.chars().count() > MAX_TITLE_LEN {
            errors.push(Error::new(start, format!("expected a title of at most {MAX_TITLE_LEN} characters")));
        }
        if self.choices.len() > 4 {
            errors.push(Error::new(
                self.question.at,
                format!("expected two to four options, found {}", self.choices.len()),
            ));
        }
        errors
    }

    /// Returns the problems that can be found from this run alone, apart from which options are true.
    pub(super) fn check_single_run(&self, run: &LessonRun) -> Vec<Error> {
        let mut errors = self.check_text();
        errors.extend(self.tasks.iter().flat_map(|task| task.check_start(&run.session)));
        errors
    }

    /// Returns the problems with the run for `seed`. The first few seeds also check the alternate runs and the tasks.
    fn check_run(&self, seed: u64, check: &mut LessonCheck) -> Vec<Error> {
        let (pictures, needs_variants, warnings) = (check.picture_check, check.needs_variants, &mut check.warnings);
        let mut recorder = (seed == 1 || !self.plan.is_empty()).then(|| self.recorder());
        let result = self.run(seed, |session, events| {
            if let Some(recorder) = &mut recorder {
                recorder.on_turn(session, &events);
            }
        });
        let run = match result {
            Ok(run) => run,
            Err(error) => return vec![error],
        };
        if let Some(failure) = run.failure() {
            return vec![failure];
        }
        let mut problems: Vec<Error> = self.check_one_option_true(&run.session).into_iter().collect();
        problems.extend(self.check_waiting_client(&text_for_seed(&check.text, seed), &run.session));
        let resolved = match self.resolve_from_run(&run, seed) {
            Ok(resolved) => resolved,
            Err(error) => {
                problems.push(error);
                return problems;
            }
        };
        if resolved.causes.is_empty() && self.heading.format == 1 {
            problems.push(Error::new(
                self.outcome.at,
                format!("cannot find any causes for {}: choose a different `--chain`", self.chain),
            ));
        }
        if let Some(recorder) = recorder {
            let (errors, found) = self.check_tour(seed, pictures, recorder.finish(run.session.world()));
            problems.extend(errors);
            warnings.extend(found.into_iter().filter(|_| seed == 1));
        }
        if seed > FEW_SEEDS || !problems.is_empty() {
            return problems;
        }
        if let Some(right) = resolved.correct_choice().filter(|_| seed == 1) {
            let found = self.undisclosed_settings(&self.choices[right]);
            if self.heading.format == 1 { warnings.extend(found) } else { problems.extend(found) }
        }
        // An assessment varies its settings instead of showing alternate runs.
        let wrong_options = self
            .choices
            .iter()
            .zip(&resolved.choices)
            .filter(|(_, resolved_choice)| !resolved_choice.holds && self.heading.see.is_none());
        problems.extend(
            wrong_options.filter_map(|(choice, _)| self.check_wrong_option(choice, seed, needs_variants).err()),
        );
        problems.extend(
            self.tasks
                .iter()
                .zip(&resolved.tasks)
                .flat_map(|(task, resolved_task)| task.check(resolved_task, &run.session, self.heading.format)),
        );
        problems
    }

    /// Checks that `--wait` in the lesson's `file` names a producer or a group.
    fn check_waiting_client(&self, file: &str, session: &Session) -> Option<Error> {
        let (name, world) = (waiting_client(file)?, session.world());
        let is_known = world.producer(name).is_some() || world.consumer(name).is_some() || world.group(name).is_some();
        let message = format!("unknown `--wait` client `{name}`: expected one of the run's producers or groups");
        (!is_known).then(|| Error::new(self.outcome.at, message))
    }

    /// Checks that exactly one option is true.
    fn check_one_option_true(&self, session: &Session) -> Option<Error> {
        let world = session.world();
        let true_count = self.choices.iter().filter(|choice| choice.holds.holds(world)).count();
        if true_count == 1 {
            return None;
        }
        let findings: Vec<String> = self.choices.iter().map(|choice| choice.holds.findings(world)).collect();
        let actual = if true_count == 0 { "none is true".to_owned() } else { format!("{true_count} are true") };
        let message = format!("expected exactly one true option, but {actual}: {}", findings.join("; "));
        Some(Error::new(self.question.at, message))
    }

    /// Checks that a false option has feedback and is true under its `with` changes.
    fn check_wrong_option(&self, choice: &Choice, seed: u64, needs_variant: bool) -> Result<(), Error> {
        let at = choice.answer.at;
        if choice.reply.is_empty() {
            return Err(Error::new(at, "missing feedback for this wrong option: add a `>` line below it"));
        }
        if choice.elsewhere.is_empty() {
            let message = "missing `with` line: add a change to the script that makes this option true";
            return if needs_variant { Err(Error::new(at, message)) } else { Ok(()) };
        }
        let other = self.changed(&choice.elsewhere)?.run_to_end(seed)?;
        if let Some(error) = other.session.stopped() {
            return Err(Error::new(choice.elsewhere[0].at, format!("cannot run the script with this change: {error}")));
        }
        if !choice.holds.holds(other.session.world()) {
            let findings = choice.holds.findings(other.session.world());
            let message = format!("expected this change to make the option true, but it's still false: {findings}");
            return Err(Error::new(choice.elsewhere[0].at, message));
        }
        self.check_one_option_true(&other.session)
            .map_or(Ok(()), |error| Err(Error::new(choice.elsewhere[0].at, error.message)))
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
