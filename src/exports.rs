//! **API boundary.** The engine's part of the public library, item by item.
//!
//! Everything listed here is a promise, including its fields, variants, and public methods. An item that is `pub` in an
//! engine crate but isn't listed is internal, and the CLI and the tests import it from that crate. Never re-export a
//! whole module or use a glob. "The API boundary" in docs/internals/extending.md explains how to add a feature without
//! changing a released type.

#![expect(deprecated, reason = "released names stay exported after a rename")]

/// The foundation of every other crate: virtual time, identifiers, named random streams, the trace hasher, and Kafka's
/// partitioning hash.
pub mod base {
    pub use terrarium_base::{
        ConnId, Countdown, Endpoint, EventId, Files, HostId, Interner, Json, OrdMap, OrdSet, ParseDurationError, Rng,
        SimDuration, SimTime, Slots, Sort, SortedMap, SortedSet, TopicPartition, TraceHasher, Vector, by_topic,
        earlier, exponential_backoff, murmur2, natural_order, nearest, partition_for_key, re2, uuid_from_text,
        uuid_text,
    };
    pub use terrarium_legacy::renamed::base::KeptOnce;

    #[doc(hidden)]
    pub mod compat {
        pub use terrarium_base::compat::Moved;
    }

    /// The envelope of a link that contains a session or a lesson.
    pub mod link {
        pub use terrarium_base::link::{MAX_LINK_LEN, UnpackError, link_in, packed, part_of, unpacked};
        pub use terrarium_legacy::renamed::base_link::LONGEST_LINK;
    }

    /// Names for group members.
    pub mod member_name {
        pub use terrarium_base::member_name::{of, split};
    }

    /// Names and numbers that both the engine and the page need to recognize.
    pub mod names {
        pub use terrarium_base::names::{
            HTTP_API, MAX_NAME_LENGTH, SCHEMAS_TOPIC, ZOOKEEPER_API, split_topic, topic_name_error,
        };
    }

    /// Plain data that the engine produces and the page shows.
    pub mod reports {
        pub use terrarium_base::reports::{
            AcknowledgeType, Allowance, AnomalyExample, AnomalyGroup, ApplicationKind, ArchiveCause, Branch,
            ChangedSetting, ConsumerInterval, Counterexample, DirInfo, Experiment, FaultKind, FaultMarker, Fork,
            HistoryAnalysis, Hit, Loss, Measure, MemberChange, MemberInfo, NEVER, Options, Outcome, Parameter,
            PartitionOutcome, ProcessReport, Progress, QUESTIONS, Quantity, Rebalancing, RunMetrics, RunResult,
            SIMULATED, Sample, SearchGoal, SegmentDeletion, Series, ShareGroupInfo, SharePartitionInfo,
            ShareRecordState, ShareRecords, TRIAL_GROUP, TaskHealth, TaskReport, Trial, TrialResult, Unit, due_to,
            trial_cluster,
        };
        pub use terrarium_legacy::renamed::base_reports::{Course, Fate, Found, Judgement, Promise, Reading, Told};
    }

    /// The lexical layer of the script language: where a command ends, and whether it calls a tool.
    pub mod syntax {
        pub use terrarium_base::syntax::{
            Continuation, Error, FileKind, Position, bare_line, is_describe_output, is_incomplete, is_topic_line,
            text_of_file,
        };
        pub use terrarium_legacy::renamed::base_syntax::goes_on;

        /// Names of the Kafka tools and shell programs that a script line can call.
        pub mod commands {
            pub use terrarium_base::syntax::commands::{
                SHELL_PROGRAMS, TOOLS, reads_input, tool_named, without_extension,
            };
            pub use terrarium_legacy::renamed::base_syntax_commands::without_ending;
        }

        /// Script errors and their source positions.
        pub mod error {
            pub use terrarium_base::syntax::error::{Error, Position, nearest};
        }

        /// Handles lines pasted from tutorials.
        pub mod pasted {
            pub use terrarium_base::syntax::pasted::{
                ContainerCall, before_command, calls_tool, container_call, is_for_shell, is_long_dash,
                is_setup_command, is_shell, plain, setup_command_reply, unsupported_program_hint, without_prompt,
            };
            pub use terrarium_legacy::renamed::base_syntax_pasted::{not_here, nothing_to_do, sets_up};
        }

        /// Splits a script into commands and notes.
        pub mod source {
            pub use terrarium_base::syntax::source::{
                Char, Continuation, Item, MAX_SCRIPT_BYTES, Source, is_incomplete, quoted, read, text_of_file,
            };
            pub use terrarium_legacy::renamed::base_syntax_source::goes_on;
        }
    }
}

/// The contract between the simulation and the machines in it.
pub mod machine {
    pub use terrarium_protocol::machine::{
        Assigned, ConnectFact, Ctx, Effect, Fact, Input, LogStartMove, Measurement, MirrorFact, Mutant, PositionFrom,
        RegistryFact, SegmentDeletion, SessionName, SharePartitionEvent, ShareRecordEvent, StreamsFact, TaskProgress,
        TransactionCall, ZkModeFact, ZooKeeperFact, qualified, qualified_partition, split_topic,
    };

    /// Typed views of the `reason` strings in facts.
    pub mod reasons {
        pub use terrarium_protocol::machine::reasons::{
            Halt, METADATA_CHANGED, POLL_TIMEOUT, Rebalance, Removal, SUBSCRIPTION_CHANGED,
        };
    }
}

/// The network client behind everything that sends requests (Kafka's `NetworkClient`).
pub mod network {
    pub use terrarium_protocol::network::{
        ControllerChannel, Enveloped, FetchSession, HungUp, Limits, Login, LoginFailure, NetEvent, NetworkClient,
        NetworkConfig, NextFetch, NodeId, Pending, SocketServer, is_forwarded, unauthorized_message,
    };

    /// A node's channel to the active controller (`NodeToControllerChannelManager`).
    pub mod controller_channel {
        pub use terrarium_protocol::network::controller_channel::{ActiveController, ChannelEvent, ControllerChannel};
    }

    /// Envelopes, which a broker uses to forward a client's request to the active controller (KIP-590).
    pub mod envelope {
        pub use terrarium_protocol::network::envelope::{error_of, open, seal, unwrap};
    }
}

/// Kafka's wire protocol, built on the types from the `kafka-protocol` crate.
pub mod wire {
    pub use terrarium_legacy::renamed::wire::Treatment;
    pub use terrarium_protocol::wire::{
        ApiKey, ApiRange, BROKER_APIS, BrokerId, CODECS, CONTROLLER_APIS, Compression, ErrorCode, ErrorHandling,
        FrameError, GroupRecord, MAX_DECOMPRESSED, MAX_STRING_BYTES, Message, MetadataRecord, RecordError, Request,
        RequestKind, Response, ResponseKind, StrBytes, TopicName, TransactionRecord, VersionedRecord, all_apis,
        api_key_name, api_name, api_range, api_versions, api_versions_refusal, client_range, error_response,
        is_share_api, messages, negotiate, range_in, request_head, zookeeper_broker_apis,
    };

    /// Access control lists (ACLs), as they appear in requests and metadata records.
    pub mod acl {
        pub use terrarium_protocol::wire::acl::{
            Acl, AclFilter, AclOperation, AclPermission, AclResource, CLUSTER_NAME, Caller, PatternType, WILDCARD,
        };
    }

    /// Apache Avro: schema parsing, compatibility checks, and binary and JSON encoding.
    pub mod avro {
        pub use terrarium_protocol::wire::avro::{
            Incompatibility, Mismatch, Schema, Unions, framed, java_double, unframed,
        };
    }

    /// Rebuilds batches after compaction removes records from them (`MemoryRecords.filterTo`).
    pub mod cleaned_batch {
        pub use terrarium_protocol::wire::cleaned_batch::{with_records, without_records};
    }

    /// The messages that members of a classic consumer group exchange through the coordinator (Kafka's
    /// `ConsumerProtocol`).
    pub mod consumer_protocol {
        pub use terrarium_protocol::wire::consumer_protocol::{
            Assignment, CONSUMER_PROTOCOL_VERSION, ConsumerProtocolError, Reader, Subscription, put_partitions,
        };
    }

    /// Control records, which the cluster writes to a log for its own use.
    pub mod control {
        pub use terrarium_protocol::wire::control::{
            Control, end_of_transaction, end_transaction, kraft_version, kraft_version_level, leader_change, read,
            read_leader_change, snapshot_footer, snapshot_header, voters,
        };
    }

    /// The four ZooKeeper mode APIs that Kafka 4 removed.
    pub mod controller_requests {
        pub use terrarium_protocol::wire::controller_requests::{
            ControlBody, ControlMessage, ControlledShutdownRequest, ControlledShutdownResponse, DURING_DELETE,
            LeaderAndIsrPartition, LeaderAndIsrRequest, LeaderAndIsrResponse, LeaderAndIsrTopic, LiveBroker,
            LiveEndpoint, LiveLeader, PartitionError, RemainingPartition, StopReplicaError, StopReplicaPartition,
            StopReplicaRequest, StopReplicaResponse, StopReplicaTopic, TopicErrors, UpdateMetadataPartition,
            UpdateMetadataRequest, UpdateMetadataResponse, UpdateMetadataTopic, control_api_name,
        };
    }

    /// Keys and values of the records in `__consumer_offsets`, with every field of Kafka 4.1.
    pub mod group_records {
        pub use terrarium_protocol::wire::group_records::{
            ClassicMemberMetadata, ClassicProtocol, ConsumerGroupCurrentMemberAssignmentKey,
            ConsumerGroupCurrentMemberAssignmentValue, ConsumerGroupMemberMetadataKey,
            ConsumerGroupMemberMetadataValue, ConsumerGroupMetadataKey, ConsumerGroupMetadataValue,
            ConsumerGroupPartitionMetadataKey, ConsumerGroupPartitionMetadataValue, ConsumerGroupRegularExpressionKey,
            ConsumerGroupRegularExpressionValue, ConsumerGroupTargetAssignmentMemberKey,
            ConsumerGroupTargetAssignmentMemberValue, ConsumerGroupTargetAssignmentMetadataKey,
            ConsumerGroupTargetAssignmentMetadataValue, GroupMetadataKey, GroupMetadataValue, MemberMetadata,
            OffsetCommitKey, OffsetCommitValue, PartitionMetadata, TopicMetadata, TopicPartitions,
        };
    }

    /// HTTP/1.1 requests, responses, and URLs, for the services that run alongside a cluster.
    pub mod http {
        pub use terrarium_protocol::wire::http::{
            HTTP_API, Headers, HttpRequest, HttpResponse, NOTE_HEADER, Url, is_local, percent_encoded, reason,
        };
    }

    /// Parses any frame into a tree of fields with their byte ranges, for the inspector and the wire log.
    pub mod inspect {
        pub use terrarium_protocol::wire::inspect::{
            Field, Value, control, coordinator_key, coordinator_value, request, request_body, response, response_body,
        };
    }

    /// The cluster metadata log's records, each with every field of Kafka 4.1.
    pub mod metadata_records {
        pub use terrarium_protocol::wire::metadata_records::{
            AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord, BrokerEndpoint, BrokerFeature,
            BrokerRegistrationChangeRecord, ClearElrRecord, ClientQuotaRecord, ConfigRecord, ControllerEndpoint,
            ControllerFeature, EndTransactionRecord, EntityData, FeatureLevelRecord, FenceBrokerRecord, MetadataRecord,
            NoOpRecord, PartitionChangeRecord, PartitionRecord, ProducerIdsRecord, RegisterBrokerRecord,
            RegisterControllerRecord, RemoveAccessControlEntryRecord, RemoveTopicRecord,
            RemoveUserScramCredentialRecord, TopicRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
            UserScramCredentialRecord,
        };
    }

    /// The records in MirrorMaker 2's internal topics: offset syncs, checkpoints, and heartbeats.
    pub mod mirror_records {
        pub use terrarium_protocol::wire::mirror_records::{Checkpoint, Formatter, Heartbeat, OffsetSync, formatter};
    }

    /// The protocol's names for client quotas (KIP-546): entity types, quota keys, and match types.
    pub mod quota {
        pub use terrarium_protocol::wire::quota::{
            CLIENT_ID, CLIENT_QUOTAS, CONNECTION_CREATION_RATE, CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, IP,
            MATCH_ANY, MATCH_DEFAULT, MATCH_EXACT, PRODUCER_BYTE_RATE, QuotaEntity, USER, is_address,
        };
    }

    /// Record batches in format v2, which producers build, logs store, and consumers read.
    pub mod records {
        pub use terrarium_legacy::renamed::wire_records::look_at_records;
        pub use terrarium_protocol::wire::records::{
            BatchError, BatchHeader, HEADER_LEN, ProducerStamp, Record, RecordRef, build, build_with, check_crc,
            check_records, decode, for_each_record, header, in_transaction, record_size, restamp, rewritten,
            size_upper_bound, split, stamp,
        };
    }

    /// The SASL code that clients and brokers share: mechanisms, SCRAM messages and keys, and JAAS configs.
    pub mod sasl {
        pub use terrarium_protocol::wire::sasl::{Jaas, Mechanism, Scram};

        /// SCRAM (RFC 5802, KIP-84).
        pub mod scram {
            pub use terrarium_protocol::wire::sasl::scram::{
                Challenge, ClientFirst, Credential, MAX_ITERATIONS, MIN_ITERATIONS, Scram, derived,
            };
        }
    }

    /// The requests and responses of share groups (KIP-932), at Kafka 4.4's versions.
    pub mod share {
        pub use terrarium_protocol::wire::share::{
            AcknowledgeType, AcknowledgementBatch, AcquiredRecords, Assignment, CLOSE_SESSION, ChangeOffsetsRequest,
            ChangeOffsetsResponse, DescribeOffsetsGroup, DescribeOffsetsTopic, DescribeShareGroupOffsetsRequest,
            DescribeShareGroupOffsetsResponse, DescribedGroup, DescribedMember, FetchPartition, FetchTopic,
            GroupOffsets, LeaderIdAndEpoch, NamedAssignment, NamedPartitions, NodeEndpoint, OPEN_SESSION,
            PartitionData, PartitionOffset, PartitionState, RECORD_LIMIT, SHARE_FEATURE, SHARE_STATE_TOPIC,
            ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest, ShareFetchResponse,
            ShareGroupDescribeRequest, ShareGroupDescribeResponse, ShareGroupHeartbeatRequest,
            ShareGroupHeartbeatResponse, ShareRecordState, StateBatch, StateRequest, StateResponse, StateTopic,
            TopicOffsets, TopicPartitions, TopicResponse,
        };
    }

    /// The records of share groups: membership in `__consumer_offsets`, and delivery state in `__share_group_state`.
    pub mod share_records {
        pub use terrarium_protocol::wire::share_records::{
            GroupEpoch, MemberAssignment, MemberMetadata, SHARE_STATE_TYPES, ShareGroupKey, ShareGroupValue,
            ShareState, ShareStateKey, ShareStateRecord, StatePartitions, TargetEpoch,
        };
    }

    /// Key and value of the records in `__transaction_state`, with every field of Kafka 4.1.
    pub mod transaction_records {
        pub use terrarium_protocol::wire::transaction_records::{
            PartitionsSchema, TransactionLogKey, TransactionLogValue,
        };
    }

    /// ZooKeeper's protocol: operations on the znode tree, and their results.
    pub mod zookeeper {
        pub use terrarium_legacy::renamed::wire_zookeeper::{Answer, Refusal, Stance};
        pub use terrarium_protocol::wire::zookeeper::{
            ANY_VERSION, Call, Change, CreateMode, Op, Peer, Reply, Snapshot, Stat, Transaction, Vote, WatchEvent,
            WatchKind, Watches, ZOOKEEPER_API, ZkElectionState, ZkError, ZkMessage, ZkOpFailure, ZkOpResult, Znode,
            kind_name,
        };
    }
}

/// A Kafka broker, which serves requests and stores partition replicas on its disk.
pub mod broker {
    pub use terrarium_server::broker::{
        Broker, BrokerConfig, BrokerProcess, BrokerSetup, ConfigLayers, Delegated, FollowerState, Leader, Listener,
        Partition, PartitionRole, Serving, TopicConfig, check_broker_config,
    };

    /// Implements the group coordinator for one partition of `__consumer_offsets` (Kafka's `GroupCoordinatorShard`,
    /// `GroupMetadataManager`, `ClassicGroup`, and `OffsetMetadataManager`).
    pub mod group {
        pub use terrarium_server::broker::group::{
            ClassicGroup, ClassicMember, ClassicState, Effect, GroupConfig, GroupEvent, GroupResponse, GroupShard,
            MemberIdRandom, OffsetAndMetadata, Protocol, Removal, RequestContext, RequestToken, Turn, WriteId,
            coordinator_partition,
        };

        /// Implements groups that use the consumer protocol (KIP-848).
        pub mod consumer {
            pub use terrarium_server::broker::group::consumer::{
                ClusterImage, ConsumerGroup, ConsumerGroupConfig, ConsumerGroupState, ConsumerMember, MemberState,
                MigrationPolicy, Partitions,
            };

            /// Computes a consumer group's target assignment on the broker (Kafka's `ConsumerGroupPartitionAssignor`).
            pub mod assignor {
                pub use terrarium_server::broker::group::consumer::assignor::{
                    Assign, MemberSpec, PartitionCounts, ServerAssignor,
                };
            }
        }

        /// Coordinates the membership of share groups (KIP-932).
        pub mod share {
            pub use terrarium_server::broker::group::share::StateChange;
        }
    }

    /// Implements the transaction coordinator for one partition of `__transaction_state` (Kafka's
    /// `TransactionCoordinator`, `TransactionStateManager`, and `TransactionMetadata`).
    pub mod transaction {
        pub use terrarium_legacy::renamed::broker_transaction::Answer;
        pub use terrarium_server::broker::transaction::{
            Effect, Event, Markers, Transaction, TransactionConfig, TransactionShard, TransactionState, Turn,
            TxnShardResponse, Writer,
        };
    }
}

/// Cluster metadata and the controller's state machine: brokers, topics, partition replicas and leaders, configs, and
/// features.
pub mod cluster {
    pub use terrarium_legacy::renamed::cluster::{HeartbeatWish, features_refused};
    pub use terrarium_server::cluster::{
        AclControl, ApiError, BrokerRegistration, BrokerState, ClientQuotas, ClusterControl, ConfigControl, ConfigMap,
        ConfigSource, Controller, ControllerRandom, ControllerSettings, DIRECTORY_LOST, DIRECTORY_MIGRATING,
        DIRECTORY_UNASSIGNED, ELR_FEATURE, EffectiveConfig, Election, ElectionResult, FeatureControl, GROUP_FEATURE,
        HeartbeatIntent, HeartbeatReply, Heartbeats, KRAFT_FEATURE, LEADER_NO_CHANGE, LEADER_NONE, LeaderRecoveryState,
        MetadataVersion, MutationQuota, Outcome, PRODUCER_ID_BLOCK_SIZE, PartitionChangeBuilder, PartitionRegistration,
        PlacementRandom, Quota, ReplicationControl, Resource, ResourceType, STANDARD_AUTHORIZER, TRANSACTION_FEATURE,
        TopicInfo, UsableBroker, check_authorizer_config, check_dynamic_broker_configs, check_topic_name,
        default_directory, double_text, place_replicas, supported_features, update_features_error_response, uuid_text,
    };

    /// Defines and validates configs (Kafka's `ConfigDef`).
    pub mod config_defs {
        pub use terrarium_legacy::renamed::cluster_config_defs::{
            broker_config_meaning, is_built_for, is_built_for_brokers, is_built_for_topics, is_built_in_mode,
            is_built_quota, topic_config_meaning, why_unbuilt,
        };
        pub use terrarium_server::cluster::config_defs::{
            BrokerConfigKey, ConfigKey, ConfigType, Scope, Valid, broker_config, broker_config_description,
            broker_configs, client_metrics_configs, dynamic_broker_configs, file_config, find, group_configs, invalid,
            is_simulated_broker_config, is_simulated_config, is_simulated_in_mode, is_simulated_quota,
            is_simulated_topic_config, list_parts, missing_feature, reset_duration_ms, topic_config,
            topic_config_description, topic_configs, topic_configs_as_checked, unsimulated_reason, zookeeper_config,
        };
    }
}

/// A member of the KRaft controller quorum (Kafka's `QuorumController` and `ControllerApis`).
pub mod controller {
    pub use terrarium_server::controller::{ControllerConfig, Node, QuorumController};
}

/// KRaft's version of Raft, which replicates the metadata log (KIP-595, with pre-votes from KIP-996).
pub mod quorum {
    pub use terrarium_legacy::renamed::quorum::Durable;
    pub use terrarium_server::quorum::{
        AppendError, DurableRaftState, Effect, ElectionState, LogBatch, METADATA_TOPIC, METADATA_TOPIC_ID, MetadataLog,
        OffsetAndEpoch, Progress, QuorumConfig, RaftEvent, RaftManager, Replica, ReplicaKey, RequestToken, Role, Turn,
        Validity, Voter, Voters,
    };
}

/// A cluster node: its process, in KRaft mode (`kraft`) or ZooKeeper mode (`KafkaServer`), and its durable state.
pub mod server {
    pub use terrarium_server::server::{End, Server, ServerSetup};
}

/// The simulated disk and its logs.
pub mod storage {
    pub use terrarium_legacy::renamed::storage::{Amount, Cleaned, Cleaning, Departure, Survives};
    pub use terrarium_server::storage::{
        AbortedTransaction, AppendError, AppendInfo, Batches, Checkpoint, Checkpointed, Cleanable, CleanerParams,
        CleanerResult, CompactionConfig, CompletedTransaction, DirInfo, DirMove, Disk, DiskFault, DiskSpeed, EndMarker,
        Entry, EpochEnd, EpochEntry, FetchPosition, FileInfo, FollowerAppend, Index, IoWork, LeaderEpochs, Log,
        LogConfig, LogId, LogRecovery, LogSectionSize, OffsetEntry, OffsetIndex, OffsetPosition, Origin,
        ProducerAppend, ProducerEntry, Producers, ReadLimit, Recovery, RememberedBatch, Segment, SegmentExpiry,
        SegmentsDeleted, SequencedBatch, Snapshot, StoredBatch, SurvivingBytes, TimeEntry, TimeIndex, TransactionIndex,
        Truncation, Verification, sequence_after, sequence_before,
    };
}

/// ZooKeeper mode, as in Kafka 3.9 and earlier (`KafkaServer`).
pub mod zk_mode {
    pub use terrarium_legacy::renamed::zk_mode::Ended;
    pub use terrarium_server::zk_mode::{KafkaController, KafkaServer, ServerExit};
}

/// A ZooKeeper ensemble and client.
pub mod zookeeper {
    pub use terrarium_server::zookeeper::{
        ClientEvent, NO_ZOOKEEPER, Role, SessionInfo, TICK, Tree, Watch, ZooKeeperClient, ZooKeeperServer, check_path,
    };
}

/// Kafka's producer, consumer, and admin clients, modeled on the Java clients.
pub mod client {
    pub use terrarium_clients::client::{
        AVRO_DESERIALIZER, ApplicationConfig, ApplicationKind, ApplicationProcess, AvroConfig, Burst, CachedLeaders,
        Call, Commits, CommonClientConfigs, ConfigError, Consumer, ConsumerChanges, ConsumerConfig, ConsumerRecord,
        Copier, CopierChanges, CopierConfig, GroupMetadata, GroupProtocol, HttpCall, HttpError, Keys, LoadStats,
        OffsetReset, OnClose, OnFailure, Outcome, PartitionQueue, PlannedCrash, ProcessReport, Producer,
        ProducerChanges, ProducerConfig, ProducerRecord, ProducerState, Reads, RebalanceStep, SeekTo, SendError,
        ShareConfig, TaskHealth, TaskReport, TransactionError, TransactionManager, TransactionOffset,
        TransactionStatus, TransactionalRequest, Workload, compile_pattern,
    };
    pub use terrarium_legacy::renamed::client::Death;

    /// The admin client (`KafkaAdminClient`), which Kafka's command-line tools use to talk to a cluster.
    pub mod admin {
        pub use terrarium_clients::client::admin::{
            AbortedProducer, ActiveProducer, Admin, AdminClient, AdminConfig, Call, ClusterDescription, ClusterNode,
            CommittedOffset, ConfigChange, ConfigEntry, ConfigResource, ConfigSynonym, ElectionType, EntityQuotas,
            FeatureMetadata, FeatureUpdate, GroupDescription, GroupFilter, GroupListing, GroupMember, ListedOffset,
            LogDir, LogDirReplica, NewCredential, NewPartitions, NewReassignments, NewTopic, PartitionReplica,
            QuorumInfo, QuorumReplica, Reassignment, ReplicaLogDir, Route, SharePartitionOffsets, Step, Stop,
            Throwable, TopicDescription, TopicListing, TopicPartitionInfo, TransactionDescription, TransactionFilter,
            TransactionListing, UpgradeType, UserCredentials, VoterEndpoint, caught,
        };
    }

    /// The Java client's partition assignors for classic consumer groups.
    pub mod assignor {
        pub use terrarium_clients::client::assignor::{
            AssignError, Assignor, LastAssignment, Member, PartitionsPerTopic, RebalanceProtocol, ReplicaRacks,
            read_members, subscribed_topics,
        };
    }

    /// Runs several clients in one process.
    pub mod process {
        pub use terrarium_clients::client::process::{Client, next_deadline, route_input};
        pub use terrarium_legacy::renamed::client_process::give;
    }

    /// A schema registry modeled on Confluent's: a Kafka client that serves HTTP.
    pub mod registry {
        pub use terrarium_clients::client::registry::{Level, Registry, RegistryConfig, SCHEMAS_TOPIC, Store, Version};
    }
}

/// Kafka Connect in distributed mode.
pub mod connect {
    pub use terrarium_clients::connect::{Feed, FeedTarget, Sql, Systems, Worker, WorkerConfig};
}

/// MirrorMaker 2, which copies topics between clusters and translates consumer group offsets.
pub mod mirror {
    pub use terrarium_clients::mirror::{
        FlowConfig, MirrorConfig, MirrorMaker, OffsetSyncStore, OffsetSyncWriter, Site,
    };
}

/// Kafka Streams: applications that read topics, maintain state, and write topics.
pub mod streams {
    pub use terrarium_clients::streams::{
        Condition, Field, Instance, InstanceState, Operator, Store, StreamsConfig, Task, TaskId, TaskState, Topology,
        Window, replay,
    };

    /// Assigns tasks to single-threaded instances (`HighAvailabilityTaskAssignor`).
    pub mod assignor {
        pub use terrarium_clients::streams::assignor::{Client, Limits, assign};
    }

    /// Version 11 of the user data in Streams subscriptions and assignments (`SubscriptionInfo`, `AssignmentInfo`).
    pub mod protocol {
        pub use terrarium_clients::streams::protocol::{
            ASSIGNMENT_ERROR, ASSIGNOR, AssignmentInfo, MISSING_SOURCE_TOPIC, NEVER, RUNNING, SubscriptionInfo,
        };
    }
}

/// Simulates Kafka's command-line tools.
pub mod tools {
    pub use terrarium_legacy::renamed::tools::NotBuilt;
    pub use terrarium_tools::tools::{
        Invocation, Reading, Tool, ToolInput, ToolOutput, UnsimulatedFeature, names, numbered_properties, other_names,
    };
}

/// Continuously checks Kafka's guarantees. The script language calls them laws.
pub mod check {
    pub use terrarium_legacy::renamed::check::{
        CONNECT_LAW, LAWS, LOSS_LAW, LawReport, Laws, METADATA_LAW, MIRROR_LAW, SHARE_LAWS, STREAMS_LAW,
    };
    pub use terrarium_sim::check::{
        Allowance, Breach, CONNECT_GUARANTEE, Evidence, Failover, GUARANTEES, GuaranteeReport, Guarantees,
        LOSS_GUARANTEE, Loss, METADATA_GUARANTEE, MIRROR_GUARANTEE, SHARE_GUARANTEE_PREFIX, STREAMS_GUARANTEE,
        newest_committed,
    };

    /// Finds Jepsen's queue anomalies in a history of operations (`jepsen.tests.kafka`).
    pub mod jepsen {
        pub use terrarium_legacy::renamed::check_jepsen::{Judgement, KindOfAnomaly, Told, judge};
        pub use terrarium_sim::check::jepsen::{
            Action, Anomaly, AnomalyExample, AnomalyGroup, Cycle, HistoryAnalysis, Kind, Lag, Moment, Op, Outcome,
            Step, Unseen, analyze_history, anomalies, realtime_lags, unseen_series, worst_realtime_lag,
        };
    }
}

/// Tests the engine with random clusters, workloads, and faults, all derived from one seed.
pub mod explore {
    pub use terrarium_legacy::renamed::explore::{Case, Found, Promise, Sickness, promises};
    pub use terrarium_sim::explore::{
        Clue, Counterexample, FaultKind, Finding, IncidentCase, IncidentCause, Options, Outcome, Progress, Search,
        SearchGoal, Verdict, explore, suggested_goals,
    };

    /// Plans and runs experiments.
    pub mod experiment {
        pub use terrarium_sim::explore::experiment::{measure, plan, question, read};
    }
}

/// Imports a cluster from a `docker-compose.yml` or `server.properties` file and reports its problems.
pub mod import {
    pub use terrarium_import::import::{
        FileKind, Imported, Report, Variables, Warning, check_client, variables_error, variables_in, variables_of,
    };

    /// Imports a real cluster from the output of `kafka-topics.sh --describe` and `kafka-consumer-groups.sh
    /// --describe`, in any of the formats of Kafka 2.0 through 4.x.
    pub mod describe {
        pub use terrarium_import::import::describe::{Shape, shape};
    }
}

/// The script language, used by scenario files, golden tests, and the page's terminal and command log.
pub mod script {
    pub use terrarium_legacy::renamed::script::{Chosen, Named, Said, Seen, Stated, goes_on};
    pub use terrarium_sim::released::{Line, Script, Statement};
    pub use terrarium_sim::script::{
        BREAKPOINTS, BreakCommand, Breakpoint, Breakpoints, CommandResult, Comparison, Continuation, Error, Evaluated,
        ExplicitSettings, Expression, ExpressionKind, FUNCTIONS, Fault, Function, Hit, Kind, LocatedNode,
        MAX_SCRIPT_BYTES, Node, NodeChoice, Operator, Origin, Output, Pattern, Pipeline, Position, Program, Query,
        ReadOffsets, Reply, Roll, Runner, ShareQuery, Summary, ToolOutput, Turn, VERBS, Value, Verb, ZooKeeperQuery,
        format_utc, is_incomplete, quoted, text_of_file,
    };
}

/// A session: one interactive run of the simulation.
pub mod session {
    pub use terrarium_legacy::renamed::session::{
        Course, Described, Fate, FromOutside, LONGEST_LINK, Ladder, Reading, Typed, reading,
    };
    pub use terrarium_sim::session::{
        Branch, ChangedSetting, ConsumerInterval, Difference, External, ExternalInput, FORMAT_VERSION, Fork, LinkError,
        LoadError, Loading, MAX_LINK_LEN, MemberChange, Observation, PartitionOutcome, Rebalancing, SaveSummary,
        Session, SessionLoader, SnapshotLadder, Tree, Trial, TrialResult, TypedCommand, describe, engine, is_save,
        link_in, link_of, observe_group, packed, part_of, retitled, save_of_link, unpacked,
    };
}

/// The simulator: a `World` of hosts, the network between them, and a single clock.
pub mod sim {
    pub use terrarium_legacy::renamed::sim::Place;
    pub use terrarium_sim::released::Command;
    pub use terrarium_sim::sim::{
        Applied, BrokerSpec, Cluster, ClusterCommand, ClusterSpec, CommandError, ConnectCommand, Container,
        ControllerInfo, Controllers, Counts, FIRST_CONTROLLER_ID, Fault, GATEWAY_LISTENER, GroupInfo, History,
        Impairments, LinkFault, LinkInfo, LinkLimits, MemberInfo, NetworkLocation, NetworkProfile, NewBroker,
        NewController, NodesFault, Packet, PartitionInfo, Permission, REGISTRY, RackFault, Restart, Route, Scheduler,
        ShareProgress, StreamsCommand, TopicInfo, TraceEvent, TraceKind, Unreachable, World, client_of, is_loopback,
        process_of,
    };

    /// Runs a user's JavaScript program as a process on its own host.
    pub mod program {
        pub use terrarium_sim::sim::program::{
            Act, Clients, ConsoleLine, Deployment, Event, MAX_INSTANCES, Program, ProgramConsumer, ProgramProducer,
            Reply, Runtime, Stream, Transcript, Turn,
        };
    }
}
