//! Supports the lesson maker: runs a draft, and reports the available choices and the remaining problems.

use super::parts::Lesson;
use super::run::LessonRun;
use super::suggestions::suggestions;
use crate::base::Sort;
use terrarium_model::lesson::{Draft, DraftProblem, DraftReport, Field, ResolvedLesson, letter};
use terrarium_model::timeline::TimelineDelta;
use terrarium_watch::history::{HistoryCollector, Watch};

/// How many seeds a draft runs on, to find out which outcomes don't depend on the seed.
const DRAFT_SEEDS: u64 = 3;

/// A draft and its runs.
pub struct DraftRuns {
    lesson: Lesson,
    runs: Vec<LessonRun>,
}

impl DraftRuns {
    /// Runs a draft, and also returns the run for playback.
    ///
    /// # Errors
    /// Returns the reason that the draft doesn't run.
    pub fn run(text: &str) -> Result<(Self, (Watch, TimelineDelta)), DraftProblem> {
        let draft = Draft::read(text).filled();
        let started = Lesson::parse(&draft.text()).and_then(|lesson| {
            let mut history = HistoryCollector::from(lesson.recorder());
            let run =
                lesson.run(super::recorded::DRAFT_SEED, |session, events| history.record_turn(session, events))?;
            run.failure().map_or(Ok(()), Err)?;
            let watched = Watch::after(run.session.clone(), history);
            Ok((Self { lesson, runs: vec![run] }, watched))
        });
        started.map_err(|error| draft.problem_from_error(error, None))
    }

    /// Returns whether `text` has the same script as this draft.
    pub fn has_same_script(&self, text: &str) -> bool {
        let other = Lesson::parse(&Draft::read(text).filled().text());
        other.is_ok_and(|other| commands(&other) == commands(&self.lesson))
    }

    /// Runs the draft on one more seed. Returns `true` if that added a run.
    pub fn run_more(&mut self) -> bool {
        let seed = self.runs.len() as u64 + 1;
        let run = (seed <= DRAFT_SEEDS).then(|| self.lesson.run_to_end(seed));
        match run {
            Some(Ok(run)) if run.failure().is_none() => self.runs.push(run),
            _ => return false,
        }
        true
    }

    /// Analyzes `text`, which must have this draft's script. Also returns the lesson filled in from the run, if that's
    /// possible.
    pub fn analyze(&self, text: &str) -> (DraftReport, Option<ResolvedLesson>) {
        let (draft, run) = (Draft::read(text), &self.runs[0]);
        let worlds: Vec<_> = self.runs.iter().map(|run| run.session.world()).collect();
        let filled = draft.filled();
        let mut report =
            DraftReport { offers: suggestions(&run.causes, run.before.world(), &worlds), ..DraftReport::default() };
        let missing = draft.missing().into_iter();
        report.wrong =
            missing.map(|(field, message)| DraftProblem { field: Some(field), message, seed: None }).collect();
        let lesson = match Lesson::parse(&filled.text()) {
            Ok(lesson) => lesson,
            Err(error) => {
                report.wrong.push(filled.problem_from_error(error, None));
                return (report, None);
            }
        };
        let holds = lesson.choices.iter().map(|choice| choice.holds.holds(run.session.world()));
        report.holds = holds.enumerate().map(|(n, holds)| (draft.get(Field::Holds(n)), holds)).collect();
        report.wrong.extend(draft.unanswered(&report.holds));
        report.wrong.extend(verdict_problem(&report.holds));
        // Don't report a missing field as invalid too.
        let found = lesson.check_single_run(run).into_iter().map(|error| filled.problem_from_error(error, None));
        let known: Vec<Option<Field>> = report.wrong.iter().map(|problem| problem.field).collect();
        report.wrong.extend(found.filter(|problem| problem.field.is_none() || !known.contains(&problem.field)));
        report.wrong.order_by_key(|problem| problem.field.map(|field| draft.order_of(field)));
        match lesson.resolve_from_run(run, 1) {
            Ok(resolved) => (report, Some(resolved)),
            Err(error) => {
                report.wrong.push(filled.problem_from_error(error, None));
                (report, None)
            }
        }
    }
}

/// Says what to do unless exactly one option is true.
fn verdict_problem(options: &[(String, bool)]) -> Option<DraftProblem> {
    let mut right = options.iter().enumerate().filter(|(_, (_, is_true))| *is_true).map(|(n, _)| n);
    let unset = options.iter().position(|(predicate, _)| predicate.is_empty());
    let (option, message) = match (right.next(), right.next(), unset) {
        (Some(_), None, _) => return None,
        (Some(first), Some(second), _) => (
            second,
            format!(
                "Both {} and {} are true in this run, but only one can be right. Change one of their conditions.",
                letter(first),
                letter(second)
            ),
        ),
        (None, _, Some(unset)) => (unset, "Mark the right answer, and choose its condition.".into()),
        (None, ..) => (0, "No answer is true in this run. Change an answer, or what happens in the run.".into()),
    };
    Some(DraftProblem { field: Some(Field::Holds(option)), message, seed: None })
}

/// Returns a lesson's commands without their line numbers.
fn commands(lesson: &Lesson) -> Vec<&str> {
    lesson.script.lines().filter(|line| !line.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::super::check::check;
    use super::super::recorded::lesson_of;
    use super::super::variants::Search;
    use super::*;
    use crate::base::SimDuration;
    use crate::session::Session;
    use terrarium_model::lesson::Phase;

    const SCRIPT: &str = "> # The leader dies\ncluster --brokers 3 --controllers 1 --network teaching\n\
        kafka-topics.sh --create --topic orders --replica-assignment 1:2:3\n\
        producer checkout --topic orders --producer-property acks=1\nrun 2s\n";

    /// Returns a session in which a leader crashes with the only replica of an acknowledged order.
    fn session() -> Session {
        let mut session = Session::start(SCRIPT, 5).expect("a script");
        session.run_lines(u64::MAX);
        let typed = [
            (1, "send checkout key=alice value=tea"),
            (2, "cut broker 1 broker 2"),
            (1, "cut broker 1 broker 3"),
            (1, "send checkout key=bob value=milk"),
            (2, "crash broker 1"),
            (15, "start broker 1"),
        ];
        for (after, line) in typed {
            session.advance_to(session.world().now() + SimDuration::from_secs(after));
            session.command(line).expect("the command succeeds");
        }
        session.advance_to(session.world().now() + SimDuration::from_secs(4));
        session
    }

    /// Follows the steps that the page takes when an author fills in the form.
    #[test]
    #[ignore = "CI tier"]
    fn a_session_becomes_a_lesson_that_passes_the_check() {
        let mut draft = Draft::read(&lesson_of(&session(), None).expect("the session converts to a lesson"));
        let crash = draft.commands().iter().position(|(_, line)| line == "crash broker 1").expect("the command ran");
        draft.begin(Phase::Act, crash);
        let (runs, _) = DraftRuns::run(&draft.text()).expect("it runs");
        let (report, resolved) = runs.analyze(&draft.text());
        assert!(resolved.is_some());
        assert!(report.wrong.iter().any(|wrong| wrong.message == "When is B correct?"), "{:?}", report.wrong);
        let fact = |label: &str| {
            let fact = report.offers.facts.iter().find(|fact| fact.words == label);
            fact.unwrap_or_else(|| panic!("{label}: {:?}", report.offers.facts)).predicate.clone()
        };
        for (field, text) in [
            (Field::Title, "Can Kafka lose an order?"),
            (Field::Text, "Three brokers store the orders. Brokers 2 and 3 can't reach broker 1."),
            (Field::Question, "Broker 1 crashes. What happens to Bob's order?"),
            (Field::Answer(0), "It is lost"),
            (Field::Reason(0), "Only broker 1 had it."),
            (Field::Holds(0), &fact("`orders-0` lost an acknowledged record")),
            (Field::Answer(1), "It is safe"),
            (Field::Reason(1), "Kafka acknowledged it."),
            (Field::Holds(1), &fact("`orders-0` has every acknowledged record")),
            (Field::Reply(1), "Kafka acknowledged it when only the leader had it."),
            (Field::Deed, "Crash broker 1"),
            (Field::Watch, "Broker 1 crashes"),
            (Field::Look, "What happened to the order?"),
            (Field::Outcome, "The order is lost"),
            (Field::Chain, &report.offers.chains[0].1),
        ] {
            draft.set(field, text);
        }
        let (report, _) = runs.analyze(&draft.text());
        assert_eq!(report.wrong, [], "a change that makes B correct is optional");
        let mut search = Search::new(Lesson::parse(&draft.text()).expect("the lesson parses"));
        while search.try_next_change() {}
        let found = search.found.iter().find(|it| it.option == 1).expect("there is a change");
        draft.set(Field::New(1), &found.new);
        draft.set(Field::Old(1), &found.old);
        assert_eq!(runs.analyze(&draft.text()).0.wrong, []);
        assert!(runs.has_same_script(&draft.text()));
        let found = check(&draft.text(), 4).err().unwrap_or_default();
        assert_eq!(draft.problems_from_findings(found), [], "{}", draft.text());
    }

    #[test]
    fn a_busy_consumer_gets_conditions_steps_and_a_cast() {
        let consumer = "--topic orders --group parcels --consumer-property max.poll.interval.ms=10000";
        let script = format!(
            "cluster --brokers 1 --controllers 1 --set offsets.topic.num.partitions=1\n\
             kafka-topics.sh --create --topic orders --partitions 2\nconsumer a {consumer}\nconsumer b {consumer}\nrun 10s"
        );
        let mut draft = Draft::default();
        let mut commands: Vec<_> = script.lines().map(|line| (Phase::SetUp, line.to_owned())).collect();
        commands.extend(["busy a 30s", "run 20s"].map(|line| (Phase::Act, line.to_owned())));
        draft.set_commands(commands);
        let (runs, _) = DraftRuns::run(&draft.text()).expect("it runs");
        let facts = runs.analyze(&draft.text()).0.offers.facts;
        let fact = |label: &str| facts.iter().find(|fact| fact.words == label).unwrap_or_else(|| panic!("{label}"));
        let left = fact("`a` left the group `parcels`");
        assert!(left.holds && fact("`b` owns every partition").holds && fact("`parcels` rebalanced").holds);
        assert!(!fact("`a` is still in the group `parcels`").holds && !fact("`b` left the group `parcels`").holds);

        let before = draft.text();
        draft.set(Field::Cast, "orders parcels coordinator");
        draft.set(Field::StepTitle(0), "The poll timeout");
        draft.set(Field::StepAnchor(0), &left.predicate);
        draft.set(Field::StepCaption(0), "`a` **leaves the group**.");
        let (_, (watch, _)) = DraftRuns::run(&draft.text()).expect("it runs");
        assert_eq!(watch.tour().expect("a tour").steps[0].title, "The poll timeout");
        draft.remove_step(0);
        draft.set(Field::Cast, "");
        assert_eq!(draft.text(), before);
    }

    #[test]
    fn a_consumer_that_left_and_came_back_never_counts_as_having_stayed() {
        let text = include_str!("../../../../www/teach/group.lesson").replace("run 20s", "busy shipping1 30s\nrun 40s");
        let (runs, (watch, _)) = DraftRuns::run(&text).expect("it runs");
        let (report, _) = runs.analyze(&text);
        let true_facts = Vec::from_iter(report.offers.facts.iter().filter(|it| it.holds).map(|it| &*it.words));
        assert!(true_facts.contains(&"`shipping1` left the group `parcels`"), "{true_facts:?}");
        for text in ["`shipping1` stayed", "`shipping1` is still", "still owns", "skipped"] {
            assert!(true_facts.iter().all(|fact| !fact.contains(text)), "{true_facts:?}");
        }
        assert!(
            report.wrong.iter().any(|it| it.message == "Mark the right answer, and choose its condition."),
            "{:?}",
            report.wrong
        );
        let first = &watch.tour().expect("a tour").steps[0];
        assert!(first.caption.contains("busy for 30") && first.detail.contains("heartbeats"), "{first:?}");
    }

    #[test]
    fn a_script_error_points_to_the_commands_field() {
        let text = lesson_of(&session(), None)
            .expect("the session converts to a lesson")
            .replace("crash broker 1", "crash broker 7");
        let problem = DraftRuns::run(&text).err().expect("there is no such broker");
        assert_eq!(problem.field, Some(Field::Commands), "{problem:?}");
    }
}
