//! A program that uses what release f9808fe9 added to the library, and a field that 70eb1e39 offered through a type that
//! outsiders can't name. **Never edit it.** If it stops compiling or passing, so do our users' programs.

use kafka_terrarium::cluster::config_defs;
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{TimelineDelta, Watch};
use kafka_terrarium::{base, check, client, cluster, explore, lesson, machine, script, session, sim, view, wire};

#[expect(unused_imports, reason = "the imports are the test")]
mod every_new_path {
    use kafka_terrarium::base::link::MAX_LINK_LEN as _;
    use kafka_terrarium::base::reports::HistoryAnalysis as _;
    use kafka_terrarium::base::syntax::commands::without_extension as _;
    use kafka_terrarium::base::syntax::is_incomplete as _;
    use kafka_terrarium::base::syntax::pasted::is_setup_command as _;
    use kafka_terrarium::base::syntax::pasted::setup_command_reply as _;
    use kafka_terrarium::base::syntax::pasted::unsupported_program_hint as _;
    use kafka_terrarium::base::syntax::source::is_incomplete as _;
    use kafka_terrarium::check::CONNECT_GUARANTEE as _;
    use kafka_terrarium::check::GUARANTEES as _;
    use kafka_terrarium::check::GuaranteeReport as _;
    use kafka_terrarium::check::Guarantees as _;
    use kafka_terrarium::check::LOSS_GUARANTEE as _;
    use kafka_terrarium::check::METADATA_GUARANTEE as _;
    use kafka_terrarium::check::MIRROR_GUARANTEE as _;
    use kafka_terrarium::check::SHARE_GUARANTEE_PREFIX as _;
    use kafka_terrarium::check::STREAMS_GUARANTEE as _;
    use kafka_terrarium::check::jepsen::HistoryAnalysis as _;
    use kafka_terrarium::check::jepsen::analyze_history as _;
    use kafka_terrarium::client::process::route_input as _;
    use kafka_terrarium::cluster::config_defs::broker_config_description as _;
    use kafka_terrarium::cluster::config_defs::is_simulated_broker_config as _;
    use kafka_terrarium::cluster::config_defs::is_simulated_config as _;
    use kafka_terrarium::cluster::config_defs::is_simulated_in_mode as _;
    use kafka_terrarium::cluster::config_defs::is_simulated_quota as _;
    use kafka_terrarium::cluster::config_defs::is_simulated_topic_config as _;
    use kafka_terrarium::cluster::config_defs::topic_config_description as _;
    use kafka_terrarium::cluster::config_defs::unsimulated_reason as _;
    use kafka_terrarium::cluster::update_features_error_response as _;
    use kafka_terrarium::explore::suggested_goals as _;
    use kafka_terrarium::lesson::run_to_completion as _;
    use kafka_terrarium::save::SessionStore as _;
    use kafka_terrarium::save::when_started as _;
    use kafka_terrarium::script::is_incomplete as _;
    use kafka_terrarium::session::MAX_LINK_LEN as _;
    use kafka_terrarium::session::observe_group as _;
    use kafka_terrarium::tools::UnsimulatedFeature as _;
    use kafka_terrarium::view::GuaranteeView as _;
    use kafka_terrarium::view::HistoryAnalyzer as _;
    use kafka_terrarium::view::MAX_DRAWN_RECORDS as _;
    use kafka_terrarium::view::TimelineDelta as _;
    use kafka_terrarium::view::TimelineLog as _;
    use kafka_terrarium::view::available_actions as _;
    use kafka_terrarium::view::confirmation as _;
    use kafka_terrarium::view::format_bytes as _;
    use kafka_terrarium::view::position_card as _;
    use kafka_terrarium::view::term_for_guarantee as _;
    use kafka_terrarium::view::tool_action as _;
    use kafka_terrarium::wire::records::for_each_record as _;
}

const _: fn(&mut [&mut dyn client::process::Client], &machine::Input, &mut machine::Ctx<'_>) =
    client::process::route_input;
const _: fn(&sim::World) -> usize = |world| explore::suggested_goals(world).len();
const _: fn(&str, &Session) -> Option<String> = view::confirmation;
const _: fn(&view::Selection, &view::Scene) -> usize =
    |selection, scene| view::available_actions(selection, scene).len();
const _: fn(&[u8]) -> bool = |batch| wire::records::for_each_record(batch, |_: i64, _| {}).is_ok();
const _: fn(wire::ErrorCode) -> i16 = |error| cluster::update_features_error_response(error, "").error_code;
const _: [usize; 2] = [session::MAX_LINK_LEN, view::MAX_DRAWN_RECORDS];

fn session_with_consumer(flags: &str) -> Session {
    let script = format!(
        "cluster --brokers 1 --controllers combined
kafka-topics.sh --create --topic jobs
consumer worker --topic jobs --group workers {flags}
run 10s
#: cast workers jobs
#: step \"The wait\" --if time() > 8s
#: > The worker **waits for a job**."
    );
    Session::start(&script, 1).unwrap()
}

#[test]
fn a_cast_says_whether_it_has_a_share_consumer() {
    for (flags, expected) in [("--share", true), ("", false)] {
        let (watch, _): (Watch, TimelineDelta) = Watch::start(session_with_consumer(flags));
        assert_eq!(watch.tour().unwrap().cast.shares, expected);
    }
}

#[test]
fn runs_a_command_to_completion() {
    let mut session = session_with_consumer("");
    while !session.is_done() {
        session.step();
    }
    let result = lesson::run_to_completion(&mut session, "show leader(jobs-0)").unwrap();
    assert_eq!(result, Some(script::CommandResult::Value(script::Value::Number(1))));
}

#[test]
fn looks_up_guarantees_configs_and_commands() {
    assert!(check::GUARANTEES.iter().any(|(name, _)| *name == check::LOSS_GUARANTEE));
    assert!(view::term_for_guarantee(check::LOSS_GUARANTEE).is_some());

    assert!(config_defs::is_simulated_topic_config("retention.ms"));
    assert!(config_defs::topic_config_description("retention.ms").is_some());
    assert_eq!(config_defs::unsimulated_reason("retention.ms"), None);

    assert_eq!(base::syntax::commands::without_extension("kafka-topics.sh"), "kafka-topics");
    assert!(script::is_incomplete("kafka-topics.sh \\") && !script::is_incomplete("run 1s"));
}
