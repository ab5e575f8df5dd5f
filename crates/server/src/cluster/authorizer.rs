//! Authorizes requests against the ACLs in the metadata (Kafka's `StandardAuthorizer`, KIP-801).
//!
//! If `authorizer.class.name` isn't set, there's no authorizer and everything is allowed. Otherwise, a deny ACL
//! overrides any allow ACL. Only `super.users` can access a resource that has no ACLs, unless
//! `allow.everyone.if.no.acl.found` is `true`.

use super::{ConfigMap, Controller};
use crate::wire::ErrorCode;
use crate::wire::acl::{Acl, AclOperation, AclPermission, AclResource, CLUSTER_NAME, Caller, PatternType, WILDCARD};

/// The only authorizer that ships with Kafka 4.
pub const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// The wildcard principal, which matches every user.
const WILDCARD_PRINCIPAL: &str = "User:*";

/// A resource that ACLs can protect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource<'a> {
    Cluster,
    Topic(&'a str),
    Group(&'a str),
    TransactionalId(&'a str),
}

impl<'a> Resource<'a> {
    fn kind(self) -> AclResource {
        match self {
            Self::Cluster => AclResource::Cluster,
            Self::Topic(_) => AclResource::Topic,
            Self::Group(_) => AclResource::Group,
            Self::TransactionalId(_) => AclResource::TransactionalId,
        }
    }

    fn name(self) -> &'a str {
        match self {
            Self::Cluster => CLUSTER_NAME,
            Self::Topic(name) | Self::Group(name) | Self::TransactionalId(name) => name,
        }
    }

    /// Returns the error code for an authorization failure on this resource.
    pub fn error(self) -> ErrorCode {
        match self {
            Self::Cluster => ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
            Self::Topic(_) => ErrorCode::TOPIC_AUTHORIZATION_FAILED,
            Self::Group(_) => ErrorCode::GROUP_AUTHORIZATION_FAILED,
            Self::TransactionalId(_) => ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
        }
    }
}

/// The authorizer's settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Authorizer {
    super_users: Vec<String>,
    allow_everyone_if_no_acl: bool,
}

impl Authorizer {
    /// Creates the authorizer from a node's static configs, or returns `None` if they don't enable one.
    pub(super) fn new(static_configs: &ConfigMap) -> Option<Self> {
        let text = |name: &str| static_configs.get(name).map_or("", |value| value.trim());
        (!text("authorizer.class.name").is_empty()).then(|| Self {
            super_users: text("super.users").split(';').map(|user| user.trim().to_owned()).collect(),
            allow_everyone_if_no_acl: text("allow.everyone.if.no.acl.found").eq_ignore_ascii_case("true"),
        })
    }

    fn is_super_user(&self, caller: &Caller) -> bool {
        self.super_users.iter().any(|user| *user == *caller.principal)
    }
}

/// Returns `true` if the ACL applies to this caller and operation.
fn acl_applies(acl: &Acl, caller: &Caller, operation: AclOperation) -> bool {
    let principal_matches = acl.principal == caller.principal || &*acl.principal == WILDCARD_PRINCIPAL;
    let host_matches = acl.host == caller.host || &*acl.host == WILDCARD;
    // Allowing Read, Write, Delete, or Alter implies Describe. Denying them doesn't deny Describe.
    let is_implied = acl.permission == AclPermission::Allow
        && match operation {
            AclOperation::Describe => {
                use AclOperation::{Alter, Delete, Read, Write};
                matches!(acl.operation, Read | Write | Delete | Alter)
            }
            AclOperation::DescribeConfigs => acl.operation == AclOperation::AlterConfigs,
            _ => false,
        };
    principal_matches
        && host_matches
        && (acl.operation == operation || acl.operation == AclOperation::All || is_implied)
}

impl Controller {
    pub fn has_authorizer(&self) -> bool {
        self.authorizer.is_some()
    }

    /// Authorizes an operation by checking the ACLs. A super user is always allowed, and otherwise a deny ACL wins.
    pub fn allows(&self, caller: &Caller, operation: AclOperation, resource: Resource<'_>) -> bool {
        let Some(authorizer) = &self.authorizer else { return true };
        if authorizer.is_super_user(caller) {
            return true;
        }
        let (mut is_allowed, mut has_acl) = (false, false);
        let (kind, name) = (resource.kind(), resource.name());
        for acl in self.acls().iter().filter(|acl| acl.resource == kind && acl.covers(name)) {
            has_acl = true;
            if acl_applies(acl, caller, operation) {
                match acl.permission {
                    AclPermission::Deny => return false,
                    _ => is_allowed = true,
                }
            }
        }
        is_allowed || (!has_acl && authorizer.allow_everyone_if_no_acl)
    }

    /// Like [`Self::allows`], but returns a `Result`.
    ///
    /// # Errors
    /// Returns the authorization error to send to the client.
    pub fn authorize(&self, caller: &Caller, operation: AclOperation, resource: Resource<'_>) -> Result<(), ErrorCode> {
        if self.allows(caller, operation, resource) { Ok(()) } else { Err(resource.error()) }
    }

    /// Returns the subset of `operations` that the caller may perform. Both are bit fields indexed by operation code.
    pub fn allowed_operations(&self, caller: &Caller, operations: i32, resource: Resource<'_>) -> i32 {
        if self.authorizer.is_none() {
            return operations;
        }
        let bits = AclOperation::ALL.iter().map(|operation| (1 << *operation as i32, *operation));
        let allowed =
            bits.filter(|(bit, operation)| operations & bit != 0 && self.allows(caller, *operation, resource));
        allowed.map(|(bit, _)| bit).sum()
    }

    /// Returns `true` if the caller may write to at least one topic (`authorizeByResourceType`).
    pub fn may_write_somewhere(&self, caller: &Caller) -> bool {
        // Kafka probes with this same topic name to detect super users and clusters that allow access by default.
        if self.allows(caller, AclOperation::Write, Resource::Topic("hardcode")) {
            return true;
        }
        let applies = |acl: &&Acl| {
            let is_write = matches!(acl.operation, AclOperation::Write | AclOperation::All);
            acl.resource == AclResource::Topic && is_write && acl_applies(acl, caller, AclOperation::Write)
        };
        let (denied, allowed): (Vec<&Acl>, Vec<&Acl>) =
            self.acls().iter().filter(applies).partition(|acl| acl.permission == AclPermission::Deny);
        let is_denied = |acl: &Acl| {
            denied.iter().any(|deny| match deny.pattern {
                PatternType::Prefixed => acl.name.starts_with(&*deny.name),
                _ => &*deny.name == WILDCARD || (acl.pattern == deny.pattern && acl.name == deny.name),
            })
        };
        allowed.into_iter().any(|acl| !is_denied(acl))
    }
}

/// Validates an authorizer config.
///
/// # Errors
/// Returns the error that would keep a broker from starting.
pub fn check_authorizer_config(name: &str, value: &str) -> Result<(), String> {
    let value = value.trim();
    match name {
        "authorizer.class.name" if !value.is_empty() && value != STANDARD_AUTHORIZER => Err(format!(
            "Invalid value {value} for configuration authorizer.class.name: Class {value} could not be found."
        )),
        "super.users" => match value.split(';').map(str::trim).find(|user| !user.is_empty() && !user.contains(':')) {
            Some(user) => Err(format!("expected a string in format principalType:principalName but got {user}")),
            None => Ok(()),
        },
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::ControllerSettings;
    use super::*;
    use crate::wire::StrBytes;
    use crate::wire::metadata_records::AccessControlEntryRecord;
    use uuid::Uuid;

    const TEXT: fn(&'static str) -> StrBytes = StrBytes::from_static_str;

    fn cluster(configs: &[(&str, &str)]) -> Controller {
        let mut settings = ControllerSettings::new(1, "c");
        settings.static_configs = configs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
        settings.static_configs.insert("authorizer.class.name".into(), STANDARD_AUTHORIZER.into());
        Controller::new(settings)
    }

    fn caller(principal: &'static str) -> Caller {
        Caller { principal: TEXT(principal), host: TEXT("127.0.0.1") }
    }

    /// Adds a topic ACL. A name that ends in `..` is a prefix.
    fn add_acl(cluster: &mut Controller, name: &str, principal: &'static str, operation: AclOperation, allow: bool) {
        let (name, pattern) = match name.strip_suffix("..") {
            Some(prefix) => (prefix, PatternType::Prefixed),
            None => (name, PatternType::Literal),
        };
        let record = AccessControlEntryRecord {
            id: Uuid::from_u128(cluster.acls().iter().count() as u128 + 1),
            resource_type: AclResource::Topic as i8,
            resource_name: StrBytes::from_string(name.to_owned()),
            pattern_type: pattern as i8,
            principal: TEXT(principal),
            host: TEXT(WILDCARD),
            operation: operation as i8,
            permission_type: if allow { 3 } else { 2 },
        };
        cluster.replay(&record.into(), 0);
    }

    #[test]
    fn an_acl_denies_access_to_everyone_it_does_not_name() {
        let mut cluster = cluster(&[("allow.everyone.if.no.acl.found", "true")]);
        let (alice, bob) = (caller("User:alice"), caller("User:bob"));
        let topic = Resource::Topic("orders");
        assert!(cluster.allows(&bob, AclOperation::Read, topic));
        add_acl(&mut cluster, "orders", "User:alice", AclOperation::Read, true);
        assert!(cluster.allows(&alice, AclOperation::Read, topic));
        assert!(cluster.allows(&alice, AclOperation::Describe, topic), "who reads may look");
        assert!(!cluster.allows(&alice, AclOperation::Write, topic));
        assert_eq!(cluster.authorize(&bob, AclOperation::Read, topic), Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED));
        assert!(cluster.allows(&bob, AclOperation::Read, Resource::Topic("others")));
        assert_eq!(cluster.allowed_operations(&alice, 1 << 3 | 1 << 4 | 1 << 8, topic), 1 << 3 | 1 << 8);
    }

    #[test]
    fn deny_overrides_allow() {
        let mut cluster = cluster(&[("super.users", "User:root;User:admin")]);
        let (alice, topic) = (caller("User:alice"), Resource::Topic("pay-1"));
        assert!(!cluster.allows(&alice, AclOperation::Read, topic), "no ACL, and not open to everyone");
        add_acl(&mut cluster, "*", "User:*", AclOperation::All, true);
        assert!(cluster.allows(&alice, AclOperation::Read, topic));
        add_acl(&mut cluster, "pay..", "User:alice", AclOperation::Read, false);
        assert!(!cluster.allows(&alice, AclOperation::Read, topic));
        assert!(cluster.allows(&alice, AclOperation::Describe, topic), "only reading is denied");
        assert!(cluster.allows(&caller("User:bob"), AclOperation::Read, topic));
        assert!(cluster.allows(&caller("User:admin"), AclOperation::Read, topic));
    }

    #[test]
    fn a_producer_needs_write_access_to_at_least_one_topic() {
        let mut cluster = cluster(&[]);
        let alice = caller("User:alice");
        assert!(!cluster.may_write_somewhere(&alice));
        add_acl(&mut cluster, "orders", "User:alice", AclOperation::Write, true);
        assert!(cluster.may_write_somewhere(&alice));
        add_acl(&mut cluster, "ord..", "User:alice", AclOperation::Write, false);
        assert!(!cluster.may_write_somewhere(&alice), "the prefix denies the only one");
        add_acl(&mut cluster, "other", "User:*", AclOperation::All, true);
        assert!(cluster.may_write_somewhere(&alice));
    }

    #[test]
    fn rejects_authorizer_configs_that_prevent_startup() {
        assert_eq!(check_authorizer_config("authorizer.class.name", STANDARD_AUTHORIZER), Ok(()));
        assert!(check_authorizer_config("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer").is_err());
        assert_eq!(check_authorizer_config("super.users", "User:a; User:b;"), Ok(()));
        assert!(check_authorizer_config("super.users", "alice").is_err());
    }
}
