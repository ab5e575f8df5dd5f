//! A program that uses release 70eb1e39 of the library as an outsider would, with struct literals and exhaustive
//! matches. **Never edit it.** If it stops compiling or passing, so do our users' programs.

use kafka_terrarium::base::reports::{FaultMarker, Measure, QUESTIONS, RunMetrics, RunResult, Sample, Series};
use kafka_terrarium::base::{SimDuration, SimTime};
use kafka_terrarium::explore::experiment::{measure, plan, question};
use kafka_terrarium::script::{FUNCTIONS, Function, Line, Roll, Statement};
use kafka_terrarium::{base, check, cli, import, link, machine, script, session, sim, view};

/// Matches each enum without a wildcard.
macro_rules! match_every_variant {
    ($($type:ty [$($variant:ident)*])*) => {$(
        const _: fn(&$type) = |value| {
            type Enum = $type;
            match value {
                $(Enum::$variant { .. } => {})*
            }
        };
    )*};
}

/// Builds each struct with a literal that names every field.
macro_rules! build_from_fields {
    ($($type:ty [$($field:ident)*])*) => {$(
        const _: fn($type) -> $type = |value| {
            type Struct = $type;
            Struct { $($field: value.$field,)* }
        };
    )*};
}

match_every_variant! {
    check::Allowance [AcksOne UncleanElection LastKnownLeader PowerLoss DiskReplaced ReassignedBack ForcedElection]
    cli::Call [Print Run Gateway Compare Explore Serve Sh Tool Lesson Search Sick Export Experiment]
    link::ToPage [Ready Loading Lesson Recorded Made Checked Searched Opened Batch Sought Forgot Undoable Branches Pair
        Commanded Saved Notice Dissected Records Alive Told Judged Compared Breakpoints SetUp Explored Saves Renamed
        Export Shared Followed Failed ExportedAs ScriptOutput Parsed Vocabulary LessonDetails Downloading Measured]
    link::ToWorker [Journal Open Teach Record Make CheckLesson Search LookAround Restart Advance Seek Find Step Command
        WhatIf EditBranch Pair Save Dissect Browse Ping Ask Judge Compare Break SetUp Explore StopExploring Saves Keep
        OpenKept Rename Remove Import ExportCurrent Share Follow Export Allow ExportAs ScriptOutput Parse Measure
        CompareGroup]
    machine::Effect [Connect Send Close Fact Exit]
    machine::Fact [TopicCreated Appended HighWatermark FrameRefused Refused Acknowledged ProducerIdSet SendFailed Polled
        OffsetReset Processed JoinedGroup PartitionsAssigned PartitionsRevoked PartitionsLost LeftGroup
        CommitAcknowledged CommitFailed QuorumRole ControllerActive ControllerInactive MetadataCommitted
        BrokerRegistered BrokerFenced BrokerUnfenced ControlledShutdown BrokerUnregistered ConfigNotBuilt TopicDeleted
        PartitionChanged BecameLeader BecameFollower Replicated Truncated LogsRecovered FatalFault CoordinatorLoaded
        CoordinatorUnloaded CoordinatorFailed MemberJoined MemberReplaced MemberRemoved GroupRebalancing GroupGeneration
        GroupAssigned GroupEmpty OffsetsCommitted ClientError TopicNotCreated Rewritten TransactionsLoaded
        TransactionChanged TransactionTimedOut TransactionalIdExpired PassedOver OffsetsPending TransactionOffsetsEnded
        TransactionCalled TransactionCallFailed ProducerFenced MemberEpoch MemberFenced GroupTargeted Copied
        CleaningBegan LogCleaned CleaningFailed SegmentsDeleted LogStartMoved VotersChanged LogDirFailed Throttled
        LoggedIn Unreachable Registry Mirror Connect Streams ZooKeeper ZkMode ShareAssigned SharePartition
        ShareStateLoaded]
    machine::Measurement [Acknowledged Stalled Retried Processed]
    script::CommandResult [Tool Value Status Met Failed Refused]
    script::Fault [Crash PowerLoss Stop Start StartAll Restart Pause Resume Cut Heal SlowLink Reset Drop Delay Skew
        SlowDisk SlowCpu Disk LimitLink]
    script::Query [Leader Isr Elr Replicas Epoch PartitionEpoch HighWatermark LastStable OpenTransactions LogEnd
        LogStart Versions ConnectorTasks Copied CopiedAgain Rows Lines Record Unread LogSize LastError ProducerId
        ProducerEpoch BufferAvailable Acked SlowestAck Failed Lost LostIn Requests Delivered Sequence Worked Position
        Duplicates Unprocessed Skipped Lag Committed Assigned Topics Members Generation NodeState GroupState Time
        Controller Coordinator ControllerOf MirrorLag MirrorDuplicates MirrorSkipped Streams ZooKeeper Revoked
        UnderReplicated Offline Rebalancing Metric Share]
    script::Statement [Note SetUp Change Tool Shell Input Front Fault Run RunUntil At Show Status Allow Expect
        ExpectOutput ExpectOutputMatches ExpectError Break Several RestartGroup Roll ResetMetrics]
    script::Value [None Number Duration Name Set Sequence Truth]
    session::External [Arrive Connect Send Close ScriptGoesOn Program ConnectHttp]
    sim::Command [Producer Consumer Call Send Flush Close Restart Fault Tool ToolInput Broker BeginTransaction
        AbortTransaction SendOffsets Copier Controller Program Registry Clusters Connect Streams Rack]
    sim::Fault [Crash PowerLoss Stop Start Pause Resume Cut Heal SlowLink Reset Delay Drop SlowDisk SlowCpu Skew Restart
        StartAll Disk LimitLink]
    view::Dialog [Keys Terms Sessions Share Laws Judgement Breakpoints Explorer Rebalancing Branches WhatIf Compare New
        Cluster Configs]
    view::Tab [Timeline Inspector Log Messages ZooKeeper Groups Applications Records Schemas Metrics Tables Terminal]
    view::View [Course Class Sandbox Lesson Handout Make Live Lab Summary Exam Experiments]
}

build_from_fields! {
    base::reports::Experiment [script title question assumptions parameters vary seeds report charts lines cost_ms]
    base::reports::Parameter [name value label unit choices is_extra place]
    cli::ExperimentArguments [what set vary seeds expect csv json script]
    cli::GatewayArguments [file seed listen advertised_host control wire record tools clients live open until_eof quiet]
    import::describe::Shape [brokers partitions replication_factor min_insync_replicas consumers]
    script::Summary [seed time messages met failed laws_broken trace_hash]
    view::Address [view step path tab dialog moment present embed notes seed scenario rest]
    view::Comparison [sentence detail sides contrasts subject producer from fork start end]
    view::Delta [brokers controllers quorum ensemble znodes clusters topics partitions replicas cuts producers consumers
        groups hosts links registry processes laws losses clients beliefs held transactions listeners keys tables real]
    view::Frame [position delta sent lost delayed lines chapter news said hit]
    view::GroupView [coordinator state generation is_of_consumers protocol rebalance gathers leader members committed
        shares]
    view::Scene [brokers controllers quorum ensemble znodes clusters topics partitions replicas cuts producers consumers
        groups hosts links registry processes laws losses clients beliefs held transactions listeners keys tables real]
}

const _: [Function; 72] = FUNCTIONS;
const _: [Measure; 22] = Measure::ALL;
const _: [view::Scenario; 36] = view::SCENARIOS;

fn chart_for(measure: Measure) -> Option<Series> {
    match measure {
        Measure::PeakLag | Measure::LagP50 | Measure::LagP99 | Measure::CatchUp => Some(Series::Lag),
        Measure::EndToEndP50 | Measure::EndToEndP99 | Measure::EndToEndMax => Some(Series::EndToEnd),
        Measure::ProduceP50 | Measure::ProduceP99 | Measure::ProduceMax | Measure::Downtime => Some(Series::Produce),
        Measure::Retries | Measure::Failed => Some(Series::Errors),
        Measure::UnownedMax | Measure::UnownedTotal => Some(Series::Unowned),
        Measure::UnderReplicatedTime => Some(Series::UnderReplicated),
        Measure::OfflineTime => Some(Series::Offline),
        Measure::Lost | Measure::Duplicates | Measure::Skipped | Measure::Rebalances | Measure::Evictions => None,
    }
}

fn counts_partitions(series: Series) -> bool {
    match series {
        Series::Unowned | Series::UnderReplicated | Series::Offline => true,
        Series::Lag | Series::EndToEnd | Series::Produce => false,
        Series::Acknowledged | Series::Processed | Series::Errors => false,
    }
}

#[test]
fn builds_and_reads_metrics() {
    let sample: Sample = [1, 2, 3, 4, 5, 6, 7, 8, 9];
    let metrics = RunMetrics {
        totals: (0..22).collect(),
        errors: vec![("Failed offset commits".to_owned(), 1)],
        step: SimDuration(1_000_000),
        samples: vec![sample],
        faults: vec![FaultMarker { at: SimTime(0), until: None, command: "crash broker 1".to_owned() }],
        end: SimTime(1_000_000),
    };
    assert_eq!(metrics.total(Measure::OfflineTime), 21);
    assert_eq!(metrics.value_at(Series::Offline, metrics.end), Some(9));
}

#[test]
fn measures_a_script() {
    let script = "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
crash broker 1
run 15s";
    let RunResult { metrics, failures } = measure(script, 1).unwrap();
    let series = chart_for(Measure::UnderReplicatedTime).unwrap();
    assert!(failures.is_empty() && counts_partitions(series));
    assert_eq!(metrics.value_at(series, metrics.end), Some(2));
}

#[test]
fn parses_commands_and_questions() {
    let second = SimDuration::from_secs(1);
    let roll = Roll { group: None, down: second, gap: second, kills: true, waits_for_isr: false };
    assert_eq!(Line::parse("roll brokers --down 1s --gap 1s --kill").unwrap().kind, Statement::Roll(roll));
    let questions: [(&str, &str); 7] = QUESTIONS;
    assert!(questions.iter().all(|(name, _)| plan(question(name).unwrap()).is_ok()));
}
