//! Creates topics automatically when clients request them (`AutoTopicCreationManager`).
//!
//! The broker sends the request to the active controller. In the meantime, it responds as if the topic doesn't exist,
//! and the client retries.

use super::coordinators::TRANSACTIONS_TOPIC;
use super::{Broker, Serving, str_bytes};
use crate::base::{SimDuration, SortedSet};
use crate::machine::{Ctx, Fact, Input};
use crate::network::controller_channel::ChannelEvent;
use crate::network::{ControllerChannel, Pending, envelope};
use crate::wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use crate::wire::messages::{CreateTopicsRequest, CreateTopicsResponse};
use crate::wire::share::SHARE_STATE_TOPIC;
use crate::wire::{ApiKey, ErrorCode, Request, RequestKind, ResponseKind, StrBytes, TopicName, api_range};
use std::sync::Arc;

/// Tracks the topic creations that are in flight to the controller.
#[derive(Clone, Debug)]
pub(super) struct AutoTopicCreation {
    pub(super) channel: ControllerChannel<Vec<Arc<str>>>,
    in_flight: SortedSet<Arc<str>>,
}

impl AutoTopicCreation {
    pub(super) fn new(broker: i32, request_timeout: SimDuration) -> Self {
        let channel = ControllerChannel::new(broker, request_timeout, Some(request_timeout));
        Self { channel, in_flight: SortedSet::new() }
    }
}

impl Broker {
    /// Requests topics on behalf of a client, with the default partition count and replication factor.
    pub(super) fn auto_create_topics(
        &mut self,
        topics: Vec<Arc<str>>,
        (pending, client_request): (&Pending, &Request),
        serving: &mut Serving<'_, '_>,
    ) {
        let new_topics: Vec<Arc<str>> =
            topics.into_iter().filter(|t| !self.auto_topics.in_flight.contains(t)).collect();
        if new_topics.is_empty() {
            return;
        }
        let topic = |name: &Arc<str>| {
            CreatableTopic::default()
                .with_name(TopicName(str_bytes(name)))
                .with_num_partitions(self.config.num_partitions)
                .with_replication_factor(self.config.default_replication_factor)
        };
        let request = CreateTopicsRequest::default()
            .with_timeout_ms(self.config.request_timeout.as_millis() as i32)
            .with_topics(new_topics.iter().map(topic).collect());
        let version = api_range(ApiKey::CreateTopics).expect("brokers support CreateTopics").max;
        let inner = Request {
            api: ApiKey::CreateTopics,
            version,
            correlation_id: client_request.correlation_id,
            client_id: client_request.client_id.clone(),
            body: RequestKind::CreateTopics(request),
        };
        self.auto_topics.in_flight.extend(new_topics.iter().cloned());
        if self.zookeeper.is_some() {
            return self.create_in_zookeeper(inner.body);
        }
        let envelope_request = envelope::seal(&inner, &self.server.caller(pending.conn));
        self.auto_topics.channel.enqueue(new_topics, ApiKey::Envelope, envelope_request, serving.ctx.now());
    }

    /// Requests a coordinator's internal topic, which has its own settings.
    ///
    /// The controller rejects the topic if there are fewer brokers than its replication factor. Groups or transactions
    /// are then unavailable.
    pub(super) fn create_coordinator_topic(&mut self, name: &'static str, serving: &mut Serving<'_, '_>) {
        let topic = match name {
            TRANSACTIONS_TOPIC => self.transactions_topic(),
            SHARE_STATE_TOPIC => self.share_state_topic(),
            _ => self.offsets_topic(),
        };
        self.create_internal_topic(name, topic, serving.ctx);
    }

    /// Requests a topic that the broker itself needs.
    pub(super) fn create_internal_topic(&mut self, name: &str, topic: CreatableTopic, ctx: &Ctx<'_>) {
        if !self.auto_topics.in_flight.insert(name.into()) {
            return;
        }
        self.last_poll = None;
        let request = CreateTopicsRequest::default()
            .with_timeout_ms(self.config.request_timeout.as_millis() as i32)
            .with_topics(vec![topic.with_name(TopicName(str_bytes(name)))]);
        // There's no client principal to forward, so the request doesn't need an Envelope.
        let body = RequestKind::CreateTopics(request);
        match self.zookeeper {
            Some(_) => self.create_in_zookeeper(body),
            None => self.auto_topics.channel.enqueue(vec![name.into()], ApiKey::CreateTopics, body, ctx.now()),
        }
    }

    /// Creates topics in ZooKeeper mode, where any broker writes the topic's znodes itself.
    fn create_in_zookeeper(&mut self, body: RequestKind) {
        let (api, client_id) = (ApiKey::CreateTopics, StrBytes::default());
        let version = api_range(api).expect("brokers support CreateTopics").max;
        self.delegate(None, Arc::new(Request { api, version, correlation_id: 0, client_id, body }), Vec::new());
    }

    /// Handles the result of creating topics in ZooKeeper.
    pub(super) fn handle_auto_create_response(
        &mut self,
        response: &CreateTopicsResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        report_rejections(response, serving);
        let done: SortedSet<&str> = response.topics.iter().map(|done| &**done.name).collect();
        self.auto_topics.in_flight.retain(|topic| !done.contains(&&**topic));
    }

    fn offsets_topic(&self) -> CreatableTopic {
        let settings = &self.config.offsets_topic;
        let configs = [
            ("compression.type", "producer".to_owned()),
            ("cleanup.policy", "compact".to_owned()),
            ("segment.bytes", settings.segment_bytes.to_string()),
        ];
        internal_topic(settings.partitions, settings.replication_factor, configs)
    }

    fn transactions_topic(&self) -> CreatableTopic {
        let settings = &self.config.transactions;
        let configs = [
            ("min.insync.replicas", settings.min_isr.to_string()),
            ("unclean.leader.election.enable", "false".to_owned()),
            ("compression.type", "uncompressed".to_owned()),
            ("cleanup.policy", "compact".to_owned()),
            ("segment.bytes", settings.segment_bytes.to_string()),
        ];
        internal_topic(settings.partitions, settings.replication_factor, configs)
    }

    pub(super) fn handle_auto_topics_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        let events = self.auto_topics.channel.handle(input, serving.ctx);
        self.handle_auto_topics_events(events, serving);
    }

    pub(super) fn send_auto_topics(&mut self, serving: &mut Serving<'_, '_>) {
        let events = self.auto_topics.channel.poll(serving.leader, serving.ctx);
        self.handle_auto_topics_events(events, serving);
    }

    /// Clears the in-flight topics regardless of the outcome, so they can be requested again. Successful creations show
    /// up in the metadata log.
    fn handle_auto_topics_events(&mut self, events: Vec<ChannelEvent<Vec<Arc<str>>>>, serving: &mut Serving<'_, '_>) {
        for event in events {
            if let ChannelEvent::Answered(_, response) = &event
                && let ResponseKind::CreateTopics(body) = &response.body
            {
                report_rejections(body, serving);
            }
            let (ChannelEvent::Answered(topics, _) | ChannelEvent::TimedOut(topics)) = event;
            let topics: SortedSet<Arc<str>> = topics.into_iter().collect();
            self.auto_topics.in_flight.retain(|topic| !topics.contains(topic));
        }
    }
}

/// Builds a coordinator's internal topic, without its name.
pub(super) fn internal_topic(
    partitions: i32,
    replication_factor: i16,
    configs: impl IntoIterator<Item = (&'static str, String)>,
) -> CreatableTopic {
    CreatableTopic::default()
        .with_num_partitions(partitions)
        .with_replication_factor(replication_factor)
        .with_configs(configs.into_iter().map(topic_config).collect())
}

fn topic_config((name, value): (&'static str, String)) -> CreatableTopicConfig {
    CreatableTopicConfig::default()
        .with_name(StrBytes::from_static_str(name))
        .with_value(Some(StrBytes::from_string(value)))
}

/// Traces the topics that the controller failed to create. Losing a race with another broker isn't a failure.
fn report_rejections(response: &CreateTopicsResponse, serving: &mut Serving<'_, '_>) {
    for topic in &response.topics {
        let error = ErrorCode(topic.error_code);
        if error != ErrorCode::NONE && error != ErrorCode::TOPIC_ALREADY_EXISTS {
            serving.ctx.fact(Fact::TopicNotCreated {
                topic: (&**topic.name).into(),
                error,
                message: topic.error_message.as_deref().unwrap_or(error.message()).to_owned(),
            });
        }
    }
}
