//! Keeps released methods working under their old names. Live code doesn't call them.
//!
//! An inherent method must be in the crate that defines its type, so these can't move to the root package.
//! "The API boundary" in docs/internals/extending.md has the rules for released code.

use crate::client::admin::{Admin, AdminClient, Call};
use crate::client::registry::Level;
use crate::client::{
    ConfigError, Consumer, ConsumerChanges, ConsumerConfig, Copier, CopierChanges, GroupMetadata, Producer,
    ProducerChanges, TransactionManager, TransactionalRequest,
};
use crate::connect::{Worker, WorkerConfig};
use terrarium_base::{Countdown, Endpoint};
use terrarium_protocol::machine::Ctx;
use terrarium_protocol::network::NodeId;
use terrarium_protocol::wire::{RequestKind, ResponseKind};

impl Call {
    #[deprecated(note = "renamed to `set_request_timeout`")]
    pub fn timed(self, timed: fn(RequestKind, i32) -> RequestKind) -> Self {
        self.set_request_timeout(timed)
    }
}

impl AdminClient {
    #[deprecated(note = "renamed to `has_completed_step`")]
    pub fn has_news(&self) -> bool {
        self.has_completed_step()
    }

    #[deprecated(note = "renamed to `run_program`")]
    pub fn pass<T>(&mut self, ctx: &mut Ctx<'_>, run: impl FnOnce(&mut Admin<'_, '_>) -> T) -> T {
        self.run_program(ctx, run)
    }
}

impl Consumer {
    #[deprecated(note = "renamed to `is_committing`")]
    pub fn commits(&self) -> bool {
        self.is_committing()
    }

    #[deprecated(note = "renamed to `with_changes`")]
    pub fn again(&self, changes: &ConsumerChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        self.with_changes(changes, bootstrap)
    }

    #[deprecated(note = "renamed to `reads_without_group`")]
    pub fn reads_alone(&self, topic: &str) -> bool {
        self.reads_without_group(topic)
    }

    #[deprecated(note = "renamed to `poll_timeout_countdown`")]
    pub fn overworked(&self) -> Option<Countdown> {
        self.poll_timeout_countdown()
    }

    #[deprecated(note = "renamed to `processed`")]
    pub fn worked(&self) -> u64 {
        self.processed()
    }
}

impl ConsumerConfig {
    #[deprecated(note = "renamed to `is_auto_commit_enabled`")]
    pub fn commits_by_itself(&self) -> bool {
        self.is_auto_commit_enabled()
    }
}

impl Copier {
    #[deprecated(note = "renamed to `with_changes`")]
    pub fn again(&self, changes: &CopierChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        self.with_changes(changes, bootstrap)
    }
}

impl Producer {
    #[deprecated(note = "renamed to `with_changes`")]
    pub fn again(&self, changes: &ProducerChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        self.with_changes(changes, bootstrap)
    }
}

impl GroupMetadata {
    #[deprecated(note = "renamed to `non_member`")]
    pub fn of_nobody(group: &str) -> Self {
        Self::non_member(group)
    }
}

impl TransactionManager {
    #[deprecated(note = "renamed to `set_reported_version`")]
    pub fn brokers_say(&mut self, version: Option<(i64, i16)>) {
        self.set_reported_version(version)
    }

    #[deprecated(note = "renamed to `handle_response`")]
    pub fn answered(&mut self, request: TransactionalRequest, body: &ResponseKind) -> Option<(NodeId, Endpoint)> {
        self.handle_response(request, body)
    }
}

impl Level {
    #[deprecated(note = "renamed to `describe_guarantee`")]
    pub fn promise(self) -> String {
        self.describe_guarantee()
    }
}

impl WorkerConfig {
    #[deprecated(note = "renamed to `capped_to_brokers`")]
    pub fn fitted(self, brokers: usize) -> Self {
        self.capped_to_brokers(brokers)
    }
}

impl Worker {
    #[deprecated(note = "renamed to `has_connector`")]
    pub fn knows(&self, connector: &str) -> bool {
        self.has_connector(connector)
    }
}
