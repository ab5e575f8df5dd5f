//! Incidents: the built-in files, the check, what a player can do, and what the postmortem says.

use crate::cli::terrarium;
use kafka_terrarium::session::Session;
use terrarium_base::Rng;
use terrarium_course::{INCIDENTS, incident_file};
use terrarium_model::incident::{
    ActionLabel, AlertState, Attempt, DIFFICULTIES, MarkerKind, Postmortem, as_list, placeholder,
};
use terrarium_sim::script::Line;
use terrarium_teach::incident::{Incident, OnCall, check, check_replay};

/// The manual's example. With seed 1, `bill` stops reading `orders-0` 90 seconds before the page.
fn example() -> &'static str {
    let manual = include_str!("../../docs/teach/writing-incidents.md");
    manual.split_once("```text\n").unwrap().1.split_once("```").unwrap().0
}

fn edited_example(old: &str, new: &str) -> String {
    assert!(example().contains(old), "{old}");
    example().replacen(old, new, 1)
}

fn open(file: &str) -> OnCall {
    OnCall::open(file, &Attempt { seed: 1, ..Attempt::default() }).unwrap()
}

/// Runs commands, and returns the last one's output.
fn run(incident: &mut OnCall, commands: &str) -> String {
    for command in commands.lines() {
        incident.command(command);
    }
    incident.console().terminal.unwrap().pop().unwrap().1
}

fn postmortem_after(file: &str, commands: &str) -> Postmortem {
    let mut incident = open(file);
    run(&mut incident, commands);
    incident.advance(120);
    incident.postmortem().unwrap()
}

/// The sum of the LAG column, as Kafka's tool reports it.
fn reported_lag(incident: &mut OnCall) -> u64 {
    let table = run(incident, "kafka-consumer-groups.sh --describe --group billing");
    table.lines().filter_map(|row| row.split_whitespace().nth(5)?.parse::<u64>().ok()).sum()
}

fn first_number(text: &str) -> u64 {
    text.split(' ').find_map(|word| word.parse().ok()).expect(text)
}

fn assert_check_passes(id: &str, flags: [&str; 2]) {
    let output = terrarium(&["incident", "check", id, flags[0], flags[1]], "");
    assert_eq!((output.status, output.err.as_str()), (0, ""));
}

#[test]
#[ignore = "CI tier"]
fn every_incident_passes_its_check() {
    for (id, ..) in INCIDENTS {
        assert_check_passes(id, ["--seed", id]);
    }
}

mod full_tier {
    #[test]
    #[ignore = "full tier"]
    fn every_incident_passes_on_twenty_seeds() {
        super::assert_check_passes("--all", ["--seeds", "20"]);
    }

    #[test]
    #[ignore = "full tier"]
    fn the_postmortem_recognizes_every_listed_fix_and_mistake() {
        use super::*;
        let mut problems = Vec::new();
        for (id, ..) in INCIDENTS {
            let file = terrarium_model::lesson::substitute_for_seed(incident_file(id).unwrap(), 1);
            for (before, after) in file.split("\nEND").filter_map(|block| block.split_once(" <<END\n")) {
                let is_fix = before.lines().last().unwrap().starts_with("fix ");
                let expected = if is_fix { ActionLabel::Fix } else { ActionLabel::WrongFix };
                let found = labels(&postmortem_after(incident_file(id).unwrap(), after));
                if found.is_empty() || found.iter().any(|label| *label != expected) {
                    problems.push(format!("{id}: {after}: {found:?}"));
                }
            }
        }
        assert_eq!(problems, [""; 0]);
    }
}

#[test]
fn the_built_in_incidents_are_listed_and_give_nothing_away() {
    let list = terrarium(&["incident", "list", "--json"], "").out;
    assert!(
        list.lines().count() >= 16 && DIFFICULTIES.iter().all(|it| list.matches(&format!("\"{it}\"")).count() >= 4)
    );
    for (id, difficulty, title) in INCIDENTS {
        let file = incident_file(id).unwrap();
        assert!(Incident::parse(file, 1).unwrap().has_standard_cause(), "{id}");
        assert_eq!((file.matches("\nhint ").count(), list.matches(title).count()), (3, 1), "{id}");
        assert!(file.contains("\ntrigger ") && (*difficulty != "hard" || file.matches("\nclue ").count() >= 2), "{id}");
        assert!(file.matches("\nvary ").count() >= 3 && !title.contains('%'), "{id}");
    }
}

#[test]
#[ignore = "CI tier"]
fn the_check_rejects_each_false_claim_at_its_line() {
    assert_eq!((check(example(), 2), check_replay(example(), 2)), (Ok(()), Ok(Vec::new())));
    for (old, new, line, message) in [
        ("--above 100", "--above 900", "alert", "the alert doesn't fire"),
        ("run 90s", "at 300s restart group billing\nrun 90s", "alert", "clears without a fix"),
        ("trigger ", "pause consumer bill orders-1\ntrigger ", "trigger", "the alert fires without"),
        ("\\d{3}", "\\d{9}", "clue", "isn't visible"),
        ("\"kafka-consumer-groups.sh --describe --group billing\"", "\"status\"", "clue", "only a simulator"),
        ("restart group billing", "restart broker 2", "fix", "doesn't clear the alert"),
        ("restart group billing", "resume consumer bill orders-0", "fix", "only a simulator"),
        ("restart group billing", "restart group billing\nclose shop", "fix", "turned off `shop`"),
        ("--cost time", "--cost time,lost", "mistake", "doesn't have the cost `lost`"),
        ("restart broker 1", "restart consumer bill", "mistake", "doesn't have the cost `time`"),
        ("lag(billing) > 60", "lag(billing) > 6000", "step", "never happens"),
        ("late(billing)", "late(biling)", "impact", "no data"),
        ("hint ", "hnit ", "hnit", "unknown command"),
        ("orders-%STUCK%", "orders-%STUK%", "pause", "unknown variable `%STUK%`"),
        ("billing\nEND", "billing", "fix", "missing `END`"),
        ("--above 100", "--above 1s", "alert", "invalid threshold"),
        ("restart broker 1", "restart brokr 1", "restart brokr", "brokr"),
        ("\"A consumer stopped reading a partition\"", "\"Gremlins\"", "cause", "missing `--area`"),
    ] {
        let file = edited_example(old, new);
        let error = check(&file, 1).and_then(|()| check_replay(&file, 1)).expect_err(new);
        assert!(error.message.contains(message), "{new}: {error:?}");
        assert!(file.lines().nth(error.line as usize - 1).unwrap().starts_with(line), "{new}: {error:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_damaged_file_parses_or_gets_an_error_with_its_line() {
    let mut rng = Rng::stream(1, "incidents");
    for seed in 0..1_500 {
        let mut chars: Vec<char> = incident_file(INCIDENTS[seed % INCIDENTS.len()].0).unwrap().chars().collect();
        for _ in 0..3 {
            let at = rng.below(chars.len() as u64 - 20) as usize;
            let inserted = ['"', '\n', '>', '%', '(', 'é', ' ', '\\'][rng.below(8) as usize];
            chars.splice(at..at + rng.below(20) as usize, [inserted]);
        }
        let file = String::from_iter(chars);
        if let Err(error) = Incident::parse(&file, seed as u64) {
            assert!((1..=file.lines().count() + 1).contains(&(error.line as usize)), "{error:?}\n{file}");
        }
    }
}

#[test]
fn a_player_cannot_look_inside_or_rewrite_an_application() {
    let mut incident = open(example());
    let forbidden = "status\nshow lag(billing)\nexpect lag(billing) > 0\nrun until lag(billing) > 500\nheal\nat 999s status\n\
        resume consumer bill orders-0\nstop leader(orders-0)\nconsumer c --topic orders --group billing\nreset metrics\n\
        restart group billing --work 1ms\nrestart producer shop --rate 1/h\nheal partition orders-0\nseek bill orders-0 end";
    for command in forbidden.lines() {
        assert!(run(&mut incident, command).starts_with("cannot "), "{command}");
    }
    assert!(!run(&mut incident, "config").contains("rate"));
    assert_eq!(incident.console().markers.len(), 2, "only the failover and the page");
    assert_eq!(incident.complete("rollback group b").0, "rollback group billing ");
    assert_eq!(incident.complete("s").1, ["scale", "start", "stop"]);
}

#[test]
fn every_menu_item_is_a_command_and_inspecting_changes_nothing() {
    let mut incident = open(example());
    for (menu, items) in incident.briefing.menus.clone() {
        for (_, mut command) in items {
            while let Some(range) = placeholder(&command) {
                let value = if command[range.clone()].contains('=') { "client.id=a" } else { "2" };
                command.replace_range(range, value);
            }
            if menu == "Inspect" {
                let output = run(&mut incident, &command).to_lowercase();
                assert!(
                    !["unknown", "cannot", "error", "usage"].iter().any(|it| output.contains(it)),
                    "{command}: {output}"
                );
            } else {
                Line::parse(&command).expect(&command);
            }
        }
    }
    assert_eq!(incident.console().markers.len(), 2);
    let state = as_list(&run(&mut incident, "kafka-consumer-groups.sh --describe --group billing --state")).unwrap();
    assert!(
        state.starts_with("GROUP: billing\nCOORDINATOR (ID): ") && state.ends_with("STATE: Stable\n#MEMBERS: 1\n"),
        "{state}"
    );
}

#[test]
fn the_dashboard_agrees_with_the_traffic_and_with_kafkas_tools() {
    let charts = "chart \"Rate\" \"per-second(written(shop))\" \"per-second(processed(billing))\"\nimpact";
    let mut incident = open(&edited_example("impact", charts).replace("--partitions 2", "--partitions 1"));
    let console = incident.console();
    assert_eq!([0, 1].map(|n| console.charts[1].lines[n].latest.as_str()), ["4", "0"]);
    // The tool runs between two readings.
    let reported = reported_lag(&mut incident);
    let [before, after] = [&console, &incident.console()].map(|it| first_number(&it.charts[0].lines[0].latest));
    assert!(after == before + 4 && (before..=after).contains(&reported), "{before} {reported} {after}");
    // At 4 records per second, those from the first 30 of the 90 seconds are late.
    assert!((120..=124).contains(&first_number(&console.impact[0].1)), "{:?}", console.impact);
}

#[test]
#[ignore = "CI tier"]
fn the_alert_clears_only_if_its_metric_stays_healthy() {
    let mut incident = open(&edited_example("--above 100", "--above 100 --for 2m"));
    run(&mut incident, "restart group billing\nrun 20s");
    assert!(matches!(incident.state(), AlertState::Recovering(100..120)));
    run(&mut incident, "scale group billing 0\nrun 3m");
    assert_eq!(incident.state(), AlertState::Firing);
    run(&mut incident, "scale group billing 2\nrun 1h");
    let console = incident.console();
    assert!(console.state == AlertState::Cleared && (320..340).contains(&console.attempt.elapsed));
}

#[test]
#[ignore = "CI tier"]
fn a_stored_attempt_opens_where_it_was() {
    let stored = r#"{"seed":1,"commands":[[5,"kafka-topics.sh --list"],[9,"scale group billing 2"]],"elapsed":20,"gave_up":false}"#;
    let mut played = open(example());
    for (seconds, command) in [(5, "kafka-topics.sh --list"), (3, "scale group billing 2"), (11, "")] {
        played.advance(seconds);
        played.command(command);
    }
    assert_eq!(OnCall::open(example(), &serde_json::from_str(stored).unwrap()).unwrap().console(), played.console());
}

#[test]
#[ignore = "CI tier"]
fn the_review_measures_a_fix_against_the_best_one_and_against_waiting() {
    let same = postmortem_after(example(), "restart group billing");
    assert_eq!(
        (same.is_costly, &same.table[1][1..], same.table[3][1].as_str()),
        (false, &same.table[2][1..], "Still firing")
    );
    let slower = postmortem_after(example(), "stop broker 1\nrun 1m\nrestart group billing");
    let notes = [3, 4].map(|n| &slower.timeline[n].note);
    assert!(!notes[0].contains("recovered") && notes[1].contains("recovered"), "{notes:?}");
    assert_eq!(slower.damage, ["To follow up: broker 1 is down and 3 partitions are under-replicated."]);
}

#[test]
#[ignore = "CI tier"]
fn a_fix_that_does_damage_is_reported_as_that() {
    let file = edited_example("--replication-factor 3", "--replication-factor 3 --config min.insync.replicas=2");
    let set = |config| format!("kafka-configs.sh --alter --topic orders --add-config {config}");
    for (commands, phrase) in [
        (set("min.insync.replicas=1"), "gave up durability by lowering `min.insync.replicas` to 1 for `orders`"),
        (set("unclean.leader.election.enable=true"), "allowing unclean elections for `orders`"),
        ("restart producer shop --command-property acks=1".into(), "setting `acks=1` for `shop`"),
        ("close shop".into(), "turned off `shop`"),
        ("kafka-topics.sh --delete --topic orders".into(), "deleted `orders`"),
    ] {
        let postmortem = postmortem_after(&file, &format!("{commands}\nrun 20s\nrestart group billing"));
        assert!(postmortem.is_costly && postmortem.headline.contains(phrase), "{}", postmortem.headline);
        assert!(postmortem.timeline[3].note.contains(phrase), "{:?}", postmortem.timeline);
    }
}

#[test]
#[ignore = "CI tier"]
fn clearing_a_latency_alert_by_failing_every_write_is_reported() {
    let mut incident = open(incident_file("15").unwrap());
    let settings = "--command-property request.timeout.ms=400 --command-property delivery.timeout.ms=450";
    run(&mut incident, &format!("restart producer gateway {settings}\nrun 3m"));
    let (console, postmortem) = (incident.console(), incident.postmortem().unwrap());
    assert!(console.state == AlertState::Cleared && console.has_failing_writes && postmortem.is_costly);
    let action = postmortem.timeline.iter().find(|marker| marker.title.starts_with("restart")).unwrap();
    for text in [&postmortem.headline, &action.note] {
        assert!(text.contains("you left `gateway`'s writes failing"), "{text}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_producer_without_acknowledgments_gets_no_credit_for_fewer_delays() {
    let file = edited_example("impact \"late invoices\" \"late(billing)\"", "impact \"slow orders\" \"delayed(shop)\"");
    let postmortem = postmortem_after(&file, "restart producer shop --command-property acks=0");
    assert_eq!([1, 2].map(|row| postmortem.table[row][2].as_str()), ["no data", "0"]);
}

#[test]
#[ignore = "CI tier"]
fn records_that_are_rejected_without_acknowledgments_still_count_as_missing() {
    let mut incident = open(incident_file("4").unwrap());
    run(&mut incident, "restart producer portal --command-property acks=0\nrun 3m");
    let (console, postmortem) = (incident.console(), incident.postmortem().unwrap());
    assert!(console.state == AlertState::Cleared && console.has_failing_writes);
    assert!(postmortem.headline.contains("left `portal`'s writes failing"), "{}", postmortem.headline);
    let [player, best, unfixed] = [1, 2, 3].map(|row| first_number(&postmortem.table[row][2]));
    assert!(player.abs_diff(unfixed) < 25, "{:?}", postmortem.table);
    let note = format!("`acks=0` hid errors: the brokers never stored {} records that `portal` sent.", player - best);
    assert_eq!(postmortem.damage, [note]);
    assert!(postmortem.timeline.iter().all(|it| !it.note.contains("fewer")), "{:?}", postmortem.timeline);
}

#[test]
#[ignore = "CI tier"]
fn records_that_are_only_slow_without_acknowledgments_do_not_count_as_failed() {
    for (id, producer) in [("12", "checkout"), ("16", "rider-api")] {
        let command = format!("restart producer {producer} --command-property acks=0");
        let notes = postmortem_after(incident_file(id).unwrap(), &command).damage;
        assert!(notes.iter().all(|it| !it.contains("never stored")), "{id}: {notes:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn scaling_up_during_a_deploy_adds_the_new_version_in_every_variant() {
    for (seed, group) in [(1, "shipping"), (2, "labeling"), (3, "shipping")] {
        let mut incident = OnCall::open(incident_file("1").unwrap(), &Attempt { seed, ..Attempt::default() }).unwrap();
        run(&mut incident, &format!("scale group {group} 6\nrun 3m"));
        assert_eq!(incident.state(), AlertState::Firing, "{seed}");
        let notes = incident.postmortem().unwrap().damage.concat();
        assert!(notes.contains("-6` are in a crash loop."), "{seed}: {notes}");
    }
}

#[test]
#[ignore = "CI tier"]
fn clearing_the_alert_while_consumers_keep_crashing_is_a_cost() {
    let file = incident_file("11").unwrap();
    let hidden = postmortem_after(file, "restart group texting --command-property auto.commit.interval.ms=10");
    let phrase = "but you left `text-1` and `text-3` in a crash loop";
    assert!(hidden.is_costly && hidden.headline.contains(phrase), "{}", hidden.headline);
    assert_eq!(hidden.damage, ["To follow up: `text-1` and `text-3` are in a crash loop."]);
    let fixed = postmortem_after(file, "restart consumer text-3 --command-property group.instance.id=text-3");
    assert!(!fixed.is_costly && fixed.damage.is_empty(), "{:?}", fixed.damage);
}

#[test]
#[ignore = "CI tier"]
fn the_review_says_when_its_columns_overlap() {
    let skip = "restart group tracking --command-property auto.offset.reset=latest";
    for (id, commands, expected) in [
        ("5", skip, Some("skipped scans can also count as late scans.")),
        ("16", "close rider-api", Some("failed rides can also count as delayed rides.")),
        ("3", "restart group ticketing", None),
    ] {
        let notes = postmortem_after(incident_file(id).unwrap(), commands).damage;
        assert_eq!(notes.iter().find_map(|it| it.strip_prefix("The table's columns overlap: ")), expected, "{id}");
    }
}

#[test]
#[ignore = "CI tier"]
fn an_outage_that_was_undone_is_in_the_headline_if_it_was_worse_than_waiting() {
    let file = incident_file("4").unwrap();
    let fix = "kafka-configs.sh --alter --topic listings --delete-config max.message.bytes\nrestart producer portal";
    let closed = postmortem_after(file, &format!("close portal\nrun 4m\n{fix}"));
    let [player, unfixed] = [1, 3].map(|row| first_number(&closed.table[row][2]));
    let phrase = format!("but you caused {} more missing listings than doing nothing would have", player - unfixed);
    assert!(closed.is_costly && closed.headline.contains(&phrase), "{}", closed.headline);
    assert!(!postmortem_after(file, &format!("run 4m\n{fix}")).is_costly);
}

#[test]
#[ignore = "CI tier"]
fn skipping_the_backlog_costs_its_records_even_before_a_consumer_returns() {
    for last in ["scale group billing 1", "run 1s"] {
        let mut incident = open(&edited_example("--above 100", "--above 150"));
        run(&mut incident, "scale group billing 0\nrun 5s");
        let lag = reported_lag(&mut incident.clone());
        run(
            &mut incident,
            "kafka-consumer-groups.sh --reset-offsets --group billing --all-topics --to-latest --execute",
        );
        run(&mut incident, &format!("{last}\nrun 2m"));
        let postmortem = incident.postmortem().unwrap();
        let skipped = format!("skipped {lag} records");
        assert!(
            postmortem.headline.starts_with("You cleared") && postmortem.headline.contains(&skipped),
            "{}",
            postmortem.headline
        );
        assert!(postmortem.timeline[4].note.contains(&skipped), "{:?}", postmortem.timeline);
    }
}

#[test]
#[ignore = "CI tier"]
fn a_new_group_id_does_not_hide_duplicates_from_the_alert() {
    let mut incident = open(incident_file("6").unwrap());
    let restart = incident.complete("restart group ").0;
    run(&mut incident, &format!("{restart}--group new\nrun 4m"));
    assert_eq!(incident.state(), AlertState::Firing);
    assert!(incident.postmortem().unwrap().headline.contains("abandoned the committed offsets"));
}

#[test]
#[ignore = "CI tier"]
fn a_frozen_consumer_looks_alive_and_can_be_replaced_or_stopped() {
    let frozen = open(&edited_example("run 90s", "pause consumer bill\nrun 90s"));
    for (command, status) in [
        ("ps", "Running  2:3"),
        ("restart group billing", "Running  0:00"),
        ("scale group billing 0\nrun 1m", "Stopped"),
        ("close bill\nrun 1m", "Stopped"),
    ] {
        let table = run(&mut frozen.clone(), &format!("{command}\nps"));
        assert!(table.lines().any(|row| row.contains("bill") && row.contains(status)), "{command}: {table}");
    }
}

#[test]
#[ignore = "CI tier"]
fn traffic_fails_while_its_producer_is_down() {
    let mut incident = open(&edited_example("late(billing)", "failed(shop)"));
    let changes = run(&mut incident, "close shop\nrun 20s\nrestart producer shop --command-property linger.ms=9");
    incident.advance(20);
    assert_eq!((incident.console().impact[0].1.as_str(), changes.lines().last()), ("80", Some("+  linger.ms=9")));
}

#[test]
fn a_throttled_producer_does_not_make_the_brokers_look_slow_or_idle() {
    let metrics = run(&mut open(incident_file("16").unwrap()), "metrics");
    let rows =
        |heading| metrics.lines().skip_while(move |line: &&str| !line.starts_with::<&str>(heading)).skip(1).take(3);
    assert_eq!(rows("Slowest Produce").filter(|row| row.ends_with(" ms")).count(), 3, "{metrics}");
    assert_eq!(rows("Bytes per second from producers").filter(|row| !row.contains("now 0")).count(), 3, "{metrics}");
}

#[test]
fn a_destroyed_machine_does_not_respond() {
    let mut incident =
        open(&edited_example("run 90s", "crash broker 3\ndestroyed \"broker 3\" \"it's gone\"\nrun 90s"));
    for (command, expected) in [("disks", "no response"), ("ping", "timeout")] {
        let output = run(&mut incident, command);
        assert!(output.lines().any(|row| row.starts_with("broker 3") && row.contains(expected)), "{output}");
    }
}

#[test]
fn a_destroyed_broker_stays_down() {
    let mut incident =
        open(&edited_example("run 90s", "power-loss broker 3\ndestroyed \"broker 3\" \"it's gone\"\nrun 90s"));
    for command in ["start broker 3", "restart broker 3", "start all"] {
        assert_eq!(run(&mut incident, command), "cannot start broker 3: it's gone");
    }
}

#[test]
fn scaling_and_rolling_back_work_in_a_script() {
    let script = "cluster --brokers 1 --network datacenter --set offsets.topic.num.partitions=1
        kafka-topics.sh --create --topic old --partitions 3\nkafka-topics.sh --create --topic new --partitions 3
        consumer c --count 2 --topic old --group g\nrollback group g\nexpect error \"no earlier version\"
        restart group g --topic new\nscale group g 3\nrun 60s\nexpect assigned(c-3) = {new-2}
        restart group g\nrun 20s\nrollback group g\nrun 20s\nexpect assigned(c-1) = {old-0} and assigned(c-3) = {old-2}
        scale group g 0\nrun 10s\nexpect state(g) = Empty\nscale group g 1\nrun 10s\nexpect members(g) = {c-1}
        busy c-1 4m\nrestart consumer c-1 --topic new\nrestart --force c-1\nrun 60s\nexpect assigned(c-1) = {new-0,new-1,new-2}
        producer p --topic old\nrestart producer p --topic new\nrun 1s\nrollback producer p\nrun 1s
        send p value=a partition=0\nrun 1s\nexpect leo(old-0) = 1";
    let mut session = Session::start(script, 1).unwrap();
    session.run_lines(u64::MAX);
    assert_eq!((session.stopped(), session.summary().met), (None, 7), "{:?}", session.outputs());
}

#[test]
fn an_incident_is_played_at_the_prompt() {
    let output = terrarium(&["incident", "play", "7", "--seed", "1"], "hint\nrollback group billing\nrun 5m\n1\n");
    for expected in
        ["Alert firing since", "Alert cleared at", "The cause: A batch takes longer", "You cleared the alert in"]
    {
        assert!(output.out.contains(expected), "{}", output.out);
    }
    assert_eq!(terrarium(&["incident", "check", "99"], "").status, 2);
}

/// The timeline's notes on the actions that were measured.
fn effects(id: &str, commands: &str) -> Vec<String> {
    let timeline = postmortem_after(incident_file(id).unwrap(), commands).timeline;
    let notes = timeline.into_iter().map(|it| it.note).filter(|it| it.contains("at the end:")).collect();
    println!("{commands}\n{notes:#?}");
    notes
}

const LOWER_MIN_ISR: &str = "kafka-configs.sh --alter --topic scans --add-config min.insync.replicas=1";

fn repair(broker: u32) -> String {
    format!("repair disk broker {broker}\nstart broker {broker}")
}

#[test]
#[ignore = "CI tier"]
fn the_timeline_reports_a_brief_recovery_and_ignores_writes_that_only_fail_at_another_time() {
    let [first, second, last] = [1, 2, 3].map(repair);
    for wait in [90, 120, 140] {
        let notes = effects(
            "8",
            &format!("start broker 1\nrun 20s\n{LOWER_MIN_ISR}\nrun {wait}s\n{first}\n{second}\nrun 30s\n{last}"),
        );
        assert!(notes[0].contains("*Broker 1 exited* again."));
        assert!(["*that didn't last*", "*Broker 3 exited*, and", "On average"].iter().all(|it| notes[1].contains(it)));
        assert!(notes[2].contains("still firing") && !notes[2].contains("Failed scans"));
        assert!(notes[3].contains("*The metric recovered*") && notes[3].contains("fewer"));
    }
}

#[test]
#[ignore = "CI tier"]
fn a_collapse_is_not_blamed_on_the_next_action() {
    let notes = effects("8", &format!("{LOWER_MIN_ISR}\nrun 15s\nrepair disk broker 1"));
    assert!(notes[0].contains("wouldn't have lasted") && !notes[1].contains("exited"));
}

#[test]
#[ignore = "CI tier"]
fn an_action_that_interrupts_a_recovery_gets_the_blame() {
    let fix = format!("repair disk broker 3\n{}\n{}\nrun 30s\nclose scanner", repair(1), repair(2));
    assert!(effects("8", &fix)[1].contains("*It would have cleared* without the change"));
    assert!(effects("8", &format!("{fix}\nrun 12s\nrestart producer scanner"))[1].contains("*delayed the recovery*"));
}

#[test]
#[ignore = "CI tier"]
fn a_slow_fix_gets_the_credit_instead_of_the_next_action() {
    let fix = "restart consumer text-3 --command-property group.instance.id=text-3";
    let notes = effects("11", &format!("{fix}\nrun 20s\nrepair disk broker 1"));
    assert!(notes[0].contains("*The change was working*") && notes[1].contains("The metric was already recovering."));
}

#[test]
#[ignore = "CI tier"]
fn failing_writes_are_blamed_on_the_action_that_hid_them() {
    let notes = effects("4", "restart producer portal --command-property acks=0\nrun 25s\nrepair disk broker 1");
    assert!(notes[0].contains("writes failing") && !notes[1].contains("writes failing"));
}

#[test]
#[ignore = "CI tier"]
fn a_new_reset_policy_is_shown_and_has_a_cost() {
    let mut incident = open(incident_file("5").unwrap());
    let output = run(&mut incident, "restart group tracking --command-property auto.offset.reset=latest");
    assert!(output.contains("-  auto.offset.reset=none\n+  auto.offset.reset=latest (the default)"), "{output}");
    incident.advance(120);
    let headline = incident.postmortem().unwrap().headline;
    assert!(headline.contains("let `tracking` skip deleted records without an error"), "{headline}");
}

/// Plays commands, each at its second after the alert, and then waits for the alert to clear.
fn postmortem_of(id: &str, seed: u64, commands: &[(u32, &str)]) -> Postmortem {
    let commands = commands.iter().map(|(at, line)| (*at, line.to_string())).collect();
    let attempt = Attempt { seed, commands, elapsed: 400, gave_up: false };
    OnCall::open(incident_file(id).unwrap(), &attempt).unwrap().postmortem().unwrap()
}

fn labels(postmortem: &Postmortem) -> Vec<ActionLabel> {
    postmortem.timeline.iter().filter_map(|marker| marker.label).collect()
}

#[test]
#[ignore = "CI tier"]
fn only_the_action_that_ended_the_cause_gets_credit() {
    let commands = [
        (3, "restart group inventory --command-property max.poll.interval.ms=600000"),
        (63, "scale group inventory 4"),
        (123, "restart group inventory --command-property session.timeout.ms=30000"),
        (163, "scale group inventory 2"),
    ];
    let postmortem = postmortem_of("9", 4539, &commands);
    use ActionLabel::*;
    assert_eq!(labels(&postmortem), [WrongFix, NoEffect, Fix, NoEffect]);
    assert!(postmortem.headline.contains("Diagnosis took *2:03*"), "{}", postmortem.headline);

    let credited = Vec::from_iter(postmortem.timeline.iter().filter(|it| it.note.contains("fewer")).map(|it| it.label));
    assert_eq!(credited, [Some(Fix)], "{:#?}", postmortem.timeline);
}

#[test]
#[ignore = "CI tier"]
fn a_setting_that_comes_too_late_is_prevention() {
    let commands = [
        (6, "scale group mailing 0"),
        (12, "kafka-consumer-groups.sh --group mailing --reset-offsets --topic orders:2,3 --to-earliest --execute"),
        (13, "scale group mailing 2"),
        (28, "restart group mailing --command-property auto.offset.reset=earliest"),
    ];
    let postmortem = postmortem_of("14", 4404, &commands);
    use ActionLabel::*;
    assert_eq!(labels(&postmortem), [Fix, Fix, Fix, Prevention]);

    let trigger = postmortem.timeline.iter().find(|it| it.kind == MarkerKind::Trigger).unwrap();
    assert_eq!((trigger.at, trigger.title.as_str()), (109, "`orders` grows to 4 partitions"));
}

#[test]
#[ignore = "CI tier"]
fn a_wrong_fix_that_works_first_does_not_hide_the_right_one() {
    let commands =
        [(5, "restart producer checkout --command-property acks=1"), (20, "start broker 2"), (20, "start broker 1")];
    use ActionLabel::*;
    assert_eq!(labels(&postmortem_of("2", 1, &commands)), [WrongFix, Fix, Fix]);
}

#[test]
#[ignore = "CI tier"]
fn the_replay_of_a_run_has_its_commands_and_a_step_for_each() {
    let mut incident = open(example());
    run(&mut incident, "restart broker 1\nrun 30s\nscale group billing 2\nrestart group billing\nrun 2m");
    let script = incident.postmortem().unwrap().own_replay.unwrap();

    let watch = terrarium_watch::history::Watch::start(Session::start(&script, 1).unwrap()).0;
    assert_eq!((watch.session().stopped(), watch.tour_problems()), (None, &[][..]));
    let titles = Vec::from_iter(watch.tour().unwrap().steps.iter().map(|step| step.title.clone()));
    assert_eq!(titles, ["restart broker 1", "scale group billing 2", "restart group billing", "The alert cleared"]);
    assert!(script.contains("cast shop billing orders"));
    assert_eq!(open(example()).postmortem().unwrap().own_replay, None);
}
