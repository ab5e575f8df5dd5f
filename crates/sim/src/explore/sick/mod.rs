//! A sick cluster on demand: a seed makes a cluster with one hidden fault, and a customer who complains.
//!
//! A `shop` is a healthy cluster with its clients; `kinds` says what each sickness changes in it. Several sicknesses share a
//! complaint, so that only Kafka's tools tell them apart. A case is plain text and predicates, and holds on any world's seed.

mod kinds;
mod shop;

pub use kinds::Sickness;

use super::counted;
use crate::base::{Rng, SimDuration, Sort};
use crate::script::{Expression, Line, Statement};
use crate::sim::World;
use serde::{Deserialize, Serialize};
use shop::Shop;

/// How many causes there are to choose from.
const CAUSES: usize = 4;
/// How many seconds a repair gets to work.
const RECOVERY: u64 = 180;

/// A cluster with one hidden fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Case {
    /// The seed that made it.
    pub seed: u64,
    /// What it has.
    pub kind: Sickness,
    /// The script that makes it. It gives the cause away.
    pub script: String,
    /// The topic that the customer cares about.
    pub topic: String,
    /// What the customer says.
    pub complaint: String,
    /// Who writes and reads what.
    pub setting: String,
    /// The causes to choose from.
    pub causes: Vec<String>,
    /// Which of them is true, from 0.
    pub cause: usize,
    /// How the tools show it, and why it has this effect.
    pub explanation: String,
    /// The few commands that reveal it.
    pub par: Vec<Clue>,
    /// Commands that cure it.
    pub repair: Vec<String>,
    /// The complaint as a predicate, which holds when the script is done.
    pub symptom: String,
    /// The predicate that holds when it is cured.
    pub cured: String,
}

/// A command that shows evidence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clue {
    /// The command.
    pub line: String,
    /// A regular expression for the evidence in its output.
    pub shows: String,
}

/// What there is to say to an answer or a repair.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// Whether it is right.
    pub is_right: bool,
    /// The same in words.
    pub sentence: String,
}

impl Case {
    /// The case of a seed.
    pub fn new(seed: u64) -> Self {
        let mut rng = Rng::stream(seed, "sick");
        let mut kinds = Sickness::ALL.to_vec();
        shuffle(&mut rng, &mut kinds);
        let kind = kinds[0];
        kinds.order_by_key(|other| other.complaint() != kind.complaint());
        kinds.truncate(CAUSES);
        shuffle(&mut rng, &mut kinds);
        let mut shop = Shop::new(&mut rng);
        let finding = kind.infect(&mut shop);
        Self {
            seed,
            kind,
            script: shop.script(),
            topic: shop.topic.into(),
            complaint: kind.complaint().words(&shop),
            setting: shop.setting(),
            causes: kinds.iter().map(|kind| kind.cause().0.into()).collect(),
            cause: kinds.iter().position(|other| *other == kind).expect("it was the first"),
            explanation: finding.explanation,
            par: finding.par,
            repair: finding.repair,
            symptom: finding.symptom,
            cured: format!("{} and {}", finding.cured, shop.is_working()),
        }
    }

    /// Whether a line may be typed before the cause is known. Our own commands see what no operator can.
    ///
    /// # Errors
    /// Why not, or what is wrong with the line.
    pub fn allows(line: &str) -> Result<(), String> {
        const ONLY: &str = "until you have named the cause, you have only Kafka's tools, and `run 10s` to wait";
        // The list of all commands would offer what is refused here.
        let shorten = |message: String| match message.split_once("the commands are") {
            Some((unknown, _)) => format!("{unknown}{ONLY}"),
            None => message,
        };
        match Line::parse(line).map_err(|error| shorten(error.message))?.kind {
            Statement::Tool(_)
            | Statement::Shell(_)
            | Statement::Input(_)
            | Statement::Front(_)
            | Statement::Run(_) => Ok(()),
            _ => Err(ONLY.into()),
        }
    }

    /// Judges the choice of a cause, from 0, by somebody who has used so many commands.
    pub fn verdict(&self, choice: usize, commands: u32) -> Verdict {
        let is_right = choice == self.cause;
        let used = counted(commands as usize, "command", "commands");
        let sentence = match (is_right, self.sickness(choice)) {
            (true, _) => format!("Right. You used {used}; par is {}.", self.par.len()),
            (false, Some(other)) => format!("No. {}", other.cause().1),
            (false, None) => format!("The causes are 1 to {}.", self.causes.len()),
        };
        Verdict { is_right, sentence }
    }

    fn sickness(&self, choice: usize) -> Option<Sickness> {
        let cause = self.causes.get(choice)?;
        Sickness::ALL.into_iter().find(|kind| kind.cause().0 == cause)
    }

    /// Whether the cluster is cured, or will be within three minutes if nobody touches it. It looks ahead in a copy.
    pub fn check(&self, world: &World) -> Verdict {
        let cured = match Expression::predicate(&self.cured) {
            Ok(cured) => cured,
            Err(error) => return Verdict { is_right: false, sentence: error.message },
        };
        let mut world = world.clone();
        for seconds in 0..=RECOVERY {
            if cured.holds(&world) {
                let when = if seconds == 0 { "now".into() } else { format!("in {seconds} s") };
                return Verdict { is_right: true, sentence: format!("Cured: all is well {when}.") };
            }
            world.run_until(world.now() + SimDuration::from_secs(1));
            world.take_trace();
        }
        let parts = self.cured.split(" and ").filter_map(|part| Expression::predicate(part).ok());
        let wrong = parts.filter(|part| !part.holds(&world)).map(|part| part.findings(&world)).next();
        let first = wrong.as_deref().and_then(|wrong| wrong.split(';').next()).unwrap_or_default();
        let sentence = format!("Not cured: in three minutes, {first}.");
        Verdict { is_right: false, sentence }
    }

    /// The case as the text of a lesson: the complaint, a bet on the cause, the par, and the repair as its task.
    pub fn lesson(&self) -> String {
        let Self { seed, script, topic, complaint, setting, explanation, cured, .. } = self;
        let option = |(choice, cause): (usize, &String)| {
            let sign = self.sickness(choice).map_or("", |kind| kind.cause().1);
            let reply = if choice == self.cause { "" } else { &format!("> {sign} That is not so here.\n") };
            format!("option \"{cause}\" --reason \"\" --if {choice} = {}\n{reply}", self.cause)
        };
        let options: String = self.causes.iter().enumerate().map(option).collect();
        let par: String = self.par.iter().map(|clue| format!("{}\n", clue.line)).collect();
        let (hint, offer) = match self.repair.iter().any(|line| line.contains(['{', '"'])) {
            // A lesson's texts cannot hold JSON.
            true => (
                "The button writes a plan and runs it.".into(),
                format!("offer \"Run a plan\" {}\n", self.repair.join(" && ")),
            ),
            false => (format!("`{}`", self.repair.join("`, then `")), String::new()),
        };
        let (cause, repair) = (&self.causes[self.cause], self.repair.join("\n"));
        let enough = counted(self.par.len(), "command is", "commands are");
        format!(
            "lesson sick-{seed} \"Sick cluster {seed}\" --minutes 5 --terms topic,broker --stage topic:{topic}\n\
             > A customer calls: “{complaint}”\n> {setting}\n{script}\
             bet \"Why does the customer call?\"\n{options}\
             act \"Check my answer\"\n> {enough} enough\n{par}\
             look \"Why does the customer call?\"\n\
             why \"{cause}\" --chain isr({topic}-0)\n> {explanation}\n\
             task \"The cluster is cured\" --if {cured}\n{offer}hint \"{hint}\"\n\
             solution <<END\n{repair}\nrun 1m\nrun until {cured}\nEND\n"
        )
    }
}

fn shuffle<T>(rng: &mut Rng, all: &mut [T]) {
    for last in (1..all.len()).rev() {
        all.swap(last, rng.below(last as u64 + 1) as usize);
    }
}
