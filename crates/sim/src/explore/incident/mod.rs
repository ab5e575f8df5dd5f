//! Generates the diagnosis quiz: from a seed, a cluster with one hidden fault and a customer's complaint.
//!
//! `shop` builds a healthy cluster with its clients, and `causes` defines how each root cause changes it. Several
//! causes share a complaint, so only Kafka's tools can tell them apart. An `IncidentCase` consists of plain text and
//! predicates, and must work with any simulation seed. Stored progress refers to an option by its position, so a seed
//! must keep its cause and its options.

mod causes;
mod shop;

pub use causes::IncidentCause;

use crate::base::{Rng, SimDuration, Sort, TopicPartition, format};
use crate::script::{Expression, Line, Statement};
use crate::sim::World;
use causes::Complaint;
use serde::{Deserialize, Serialize};
use shop::Shop;

/// The number of multiple-choice options.
const OPTION_COUNT: usize = 4;
/// The number of seconds a fix has to take effect.
const RECOVERY_TIMEOUT_SECS: u64 = 180;
/// The predicate of the challenge's durability goal. See [`check_durability`].
const DURABILITY_PREDICATE: &str = "lost() = 0";

/// An incident: a cluster with one hidden fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IncidentCase {
    pub seed: u64,
    pub kind: IncidentCause,
    /// The setup script. It reveals the cause.
    pub script: String,
    /// The topic the customer cares about.
    pub topic: String,
    pub complaint: String,
    /// A description of the cluster and its clients.
    pub setting: String,
    /// The multiple-choice options.
    pub causes: Vec<String>,
    /// The index of the correct option in `causes`.
    pub cause: usize,
    /// How the cause shows up in the tools, and why it produces the symptom.
    pub explanation: String,
    /// The few commands needed to find the cause.
    pub par: Vec<Clue>,
    /// Commands that fix the problem.
    pub repair: Vec<String>,
    /// The complaint as a predicate. It is true when the script finishes.
    pub symptom: String,
    /// A predicate that is true once the problem is fixed.
    pub cured: String,
}

/// A command that reveals evidence of the cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clue {
    pub line: String,
    /// A regular expression that matches the evidence in the command's output.
    pub shows: String,
}

/// Feedback on a diagnosis or a fix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    pub is_right: bool,
    pub sentence: String,
}

impl IncidentCase {
    /// Generates the incident for a seed.
    pub fn new(seed: u64) -> Self {
        let mut rng = Rng::stream(seed, "sick");
        let mut kinds = IncidentCause::ALL.to_vec();
        shuffle(&mut rng, &mut kinds);
        let kind = kinds[0];
        kinds.order_by_key(|other| other.main_complaint() != kind.main_complaint());
        kinds.truncate(OPTION_COUNT);
        shuffle(&mut rng, &mut kinds);
        let mut shop = Shop::new(&mut rng);
        let details = kind.inject(&mut shop);
        Self {
            seed,
            kind,
            script: shop.script(),
            topic: shop.topic.into(),
            complaint: kind.complaint(seed).text(&shop),
            setting: shop.description(),
            causes: kinds.iter().map(|kind| kind.option_and_evidence().0.into()).collect(),
            cause: kinds.iter().position(|other| *other == kind).expect("truncating keeps the first kind"),
            explanation: details.explanation,
            par: details.clues,
            repair: details.repair,
            symptom: details.symptom,
            cured: format!("{} and {}", details.fixed_predicate, shop.healthy_predicate()),
        }
    }

    /// Checks whether a command is allowed before the cause has been named. The simulator's own commands aren't,
    /// because they reveal things a real operator can't see.
    ///
    /// # Errors
    /// Fails if the command is invalid or not allowed yet.
    pub fn allows(line: &str) -> Result<(), String> {
        const ALLOWED_COMMANDS_HINT: &str =
            "until you name the cause, you can only use Kafka's tools, `logs`, `metrics`, and `run 10s` to wait";
        // Drop the list of all commands, because it includes ones that aren't allowed here.
        let shorten = |message: String| match message.split_once("the commands are") {
            Some((unknown, _)) => format!("{unknown}{ALLOWED_COMMANDS_HINT}"),
            None => message,
        };
        match Line::parse(line).map_err(|error| shorten(error.message))?.kind {
            Statement::Tool(_)
            | Statement::Shell(_)
            | Statement::Metrics
            | Statement::Input(_)
            | Statement::Front(_)
            | Statement::Run(_) => Ok(()),
            _ => Err(ALLOWED_COMMANDS_HINT.into()),
        }
    }

    /// Grades a diagnosis. `choice` is an index into `causes`, and `commands` is the number of commands used.
    pub fn verdict(&self, choice: usize, commands: u32) -> Verdict {
        let is_right = choice == self.cause;
        let used = format::count(commands.into(), "command");
        let sentence = match (is_right, self.cause_of_option(choice)) {
            (true, _) => format!("Correct! You used {used}, and par is {}.", self.par.len()),
            (false, Some(other)) => format!("Not quite. {}", other.option_and_evidence().1),
            (false, None) => format!("Choose a cause from 1 to {}.", self.causes.len()),
        };
        Verdict { is_right, sentence }
    }

    fn cause_of_option(&self, choice: usize) -> Option<IncidentCause> {
        let cause = self.causes.get(choice)?;
        IncidentCause::ALL.into_iter().find(|kind| kind.option_and_evidence().0 == cause)
    }

    /// Checks whether the problem is fixed, or will be within three minutes with no further action. Runs ahead on a
    /// clone. A fix that gives up durability or leaves a broker down doesn't count.
    pub fn check(&self, world: &World) -> Verdict {
        let fixed = match Expression::predicate(&self.cured) {
            Ok(fixed) => fixed,
            Err(error) => return Verdict { is_right: false, sentence: error.message },
        };
        let mut world = world.clone();
        for seconds in 0..=RECOVERY_TIMEOUT_SECS {
            if fixed.holds(&world) && self.durability_loss(&world).is_none() {
                let when = if seconds == 0 { "now".into() } else { format!("in {seconds} s") };
                return Verdict { is_right: true, sentence: format!("Fixed: the cluster is healthy {when}.") };
            }
            world.run_until(world.now() + SimDuration::from_secs(1));
            world.take_trace();
        }
        let mut problems = Vec::new();
        problems.extend(self.durability_loss(&world).map(|change| format!("you gave up durability by {change}")));
        for (host, _) in world.brokers().filter(|(host, _)| !world.is_running(*host)) {
            problems.push(format!("{} is still down", world.host_name(host)));
        }
        let mut parts = self.cured.split(" and ").filter_map(|part| Expression::predicate(part).ok());
        if let Some(failing) = parts.find(|part| problems.is_empty() && !part.holds(&world)) {
            let findings = failing.findings(&world);
            problems.push(format!("three minutes from now, {}", findings.split(';').next().unwrap_or_default()));
        }
        Verdict { is_right: false, sentence: format!("Not fixed: {}.", problems.join(", and ")) }
    }

    /// Returns the change that made the topic's records less safe, if there is one.
    fn durability_loss(&self, world: &World) -> Option<&'static str> {
        let (topic, metadata) = (self.topic.as_str(), world.cluster_metadata()?);
        let (replicas, min_isr) = if self.kind == IncidentCause::NoLeader { (1, 1) } else { (3, 2) };
        let mut partitions = (0..).map_while(|n| world.partition(&TopicPartition::new(topic, n)));
        if partitions.any(|partition| partition.replicas.len() < replicas) {
            Some("removing replicas")
        } else if metadata.topics().by_name(topic).is_some() && metadata.min_isr(topic) < min_isr {
            Some("lowering `min.insync.replicas` to 1")
        } else if metadata.unclean_election_enabled(topic) {
            Some("enabling unclean leader elections")
        } else {
            // The customer's producer starts first.
            (world.producers().next()?.1.config().acks != -1).then_some("writing without `acks=all`")
        }
    }

    /// Returns the incident as a lesson: the complaint, a question about the cause, the par commands, and the fix as a
    /// task.
    pub fn lesson(&self) -> String {
        let Self { seed, script, topic, complaint, setting, explanation, cured, .. } = self;
        let option = |(choice, cause): (usize, &String)| {
            let evidence = self.cause_of_option(choice).map_or("", |kind| kind.option_and_evidence().1);
            let reply =
                if choice == self.cause { "" } else { &format!("> {evidence} That isn't what's happening here.\n") };
            format!("option \"{cause}\" --reason \"\" --if {choice} = {}\n{reply}", self.cause)
        };
        let options: String = self.causes.iter().enumerate().map(option).collect();
        let clue_lines: String = self.par.iter().map(|clue| format!("{}\n", clue.line)).collect();
        let commands: Vec<&str> = self.repair.iter().filter_map(|line| line.split(' ').next()).collect();
        let commands = commands.join("` and `");
        // More partitions, or a client that the customer didn't mention, would give the cause away. The setting names
        // the producer, the topic, the group, and then the consumers. With the controller, every broker is drawn.
        let mut names = setting.split('`').skip(1).step_by(2);
        let clients = names.next().into_iter().chain(names.skip(2)).collect::<Vec<_>>().join(" ");
        let task_stage = match self.kind.main_complaint() {
            Complaint::NothingArrives => format!("topic:{topic}"),
            _ => format!("partition:{topic}-0"),
        };
        let (cause, repair) = (&self.causes[self.cause], self.repair.join("\n"));
        let command_count = format::count(self.par.len() as i64, "command");
        format!(
            "lesson sick-{seed} \"Incident {seed}\" --minutes 5 --terms topic,broker --stage topic:{topic}\n\
             > A customer calls: “{complaint}”\n> {setting} The stage shows only partition 0.\n\
             cast {topic}-0 controller followers {clients}\n{script}\
             bet \"Why is this happening?\"\n{options}\
             act \"Check my answer\"\n> You can find it with {command_count}\n{clue_lines}\
             look \"Why is this happening?\"\n\
             why \"{cause}\" --chain isr({topic}-0)\n> {explanation}\n\
             task \"Fix the problem, and leave every broker running and in sync\" --stage {task_stage} --if {cured}\n\
             keep \"Don't give up durability\" --if {DURABILITY_PREDICATE}\n\
             > That gave up durability. Find a fix that doesn't lose records, remove replicas, lower `acks`, set \
             `min.insync.replicas=1`, or enable unclean leader elections.\n\
             hint \"One fix uses `{commands}`.\"\n\
             solution <<END\n{repair}\nrun 1m\nrun until {cured}\nEND\n"
        )
    }
}

/// Fails the durability goal among a challenge's evaluated predicates if the fix weakened a setting. A predicate can't
/// read settings.
pub fn check_durability(case: &IncidentCase, world: &World, results: &mut [(String, bool)]) {
    for (predicate, holds) in results {
        *holds &= predicate != DURABILITY_PREDICATE || case.durability_loss(world).is_none();
    }
}

fn shuffle<T>(rng: &mut Rng, items: &mut [T]) {
    for last in (1..items.len()).rev() {
        items.swap(last, rng.below(last as u64 + 1) as usize);
    }
}
