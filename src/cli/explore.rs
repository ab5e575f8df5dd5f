//! `terrarium explore`: tests the engine on randomly generated runs.

use super::arguments::ExploreArguments;
use super::{Console, Status};
use crate::explore::Finding;
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use terrarium_model::text::count;
use terrarium_sim::explore::explore_with_exemptions;

/// Totals across all seeds.
#[derive(Default)]
struct SeedTotals {
    failed: u64,
    seeds_with_loss: u64,
    lost: u64,
    messages: u64,
}

pub(super) fn run(arguments: &ExploreArguments, console: &mut Console<'_>) -> Status {
    let mut totals = SeedTotals::default();
    let end_seed = arguments.from.saturating_add(arguments.seeds);
    // The binary's panic hook exits on the first panic. Here, a panic is just another finding.
    let hook = take_hook();
    set_hook(Box::new(|panic| {
        let location = panic.location().map(|location| location.to_string()).unwrap_or_default();
        let _ = writeln!(std::io::stderr(), "terrarium: the engine panicked at {location}");
    }));
    for seed in arguments.from..end_seed {
        let mut script = String::new();
        let result = catch_unwind(AssertUnwindSafe(|| explore_with_exemptions(seed, &mut script)));
        match result {
            Ok((finding, exemptions)) => {
                for exemption in exemptions.iter().filter(|_| arguments.verbose) {
                    console.err(&format!("exemption {exemption:?} in seed {seed}\n"));
                }
                totals.record_finding(seed, &finding, &script, arguments, console);
            }
            Err(panic) => {
                let text = panic.downcast_ref::<String>().cloned();
                let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| text.to_string()));
                let text = text.unwrap_or_else(|| "the engine panicked".into());
                totals.record_failure(seed, &[format!("panic: {text}")], &script, console);
            }
        }
    }
    set_hook(hook);
    let SeedTotals { failed, seeds_with_loss, lost, messages } = totals;
    let [seeds, seeds_with_loss] = [arguments.seeds, seeds_with_loss].map(|n| count(n as i64, "seed"));
    let lost = count(lost as i64, "record");
    console.out(&format!(
        "{seeds} from {} · {failed} failed · {lost} lost in {seeds_with_loss} (allowed by \
         the settings) · {messages} messages\n",
        arguments.from
    ));
    if failed == 0 { Status::Good } else { Status::Failed }
}

impl SeedTotals {
    fn record_finding(
        &mut self,
        seed: u64,
        finding: &Finding,
        script: &str,
        arguments: &ExploreArguments,
        console: &mut Console<'_>,
    ) {
        self.lost += finding.lost;
        self.seeds_with_loss += u64::from(finding.lost > 0);
        self.messages += finding.messages;
        if !finding.problems.is_empty() {
            return self.record_failure(seed, &finding.problems, script, console);
        }
        if arguments.script {
            console.out(script);
        }
        if arguments.verbose {
            let (time, messages, hash) = (finding.time, finding.messages, finding.trace_hash);
            console.out(&format!("seed {seed} · {time} · {messages} messages · trace {hash:016x}\n"));
        }
    }

    fn record_failure(&mut self, seed: u64, problems: &[String], script: &str, console: &mut Console<'_>) {
        self.failed += 1;
        console.out(&format!("seed {seed} failed:\n"));
        for problem in problems.iter() {
            console.out(&format!("  {problem}\n"));
        }
        console
            .out(&format!("--- to reproduce, run this script with `terrarium run FILE --seed {seed}`:\n{script}---\n"));
    }
}
