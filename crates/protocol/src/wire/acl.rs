//! Access control lists (ACLs), as they appear in requests and metadata records.

use super::StrBytes;

macro_rules! codes {
    ($(#[$doc:meta])* $name:ident { $($case:ident = $code:literal $java:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $(#[doc = concat!("`", $java, "`.")] $case = $code,)*
        }

        impl $name {
            /// All values, ordered by code.
            pub const ALL: &'static [Self] = &[$(Self::$case,)*];

            /// Returns the value for a code. Codes that Kafka doesn't define map to `UNKNOWN`.
            pub fn of(code: i8) -> Self {
                Self::ALL.iter().copied().find(|known| *known as i8 == code).unwrap_or(Self::Unknown)
            }

            /// Returns the name of the Java constant.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$case => $java,)*
                }
            }
        }
    };
}

codes! {
    /// The type of resource that an ACL applies to.
    AclResource {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        Topic = 2 "TOPIC",
        Group = 3 "GROUP",
        Cluster = 4 "CLUSTER",
        TransactionalId = 5 "TRANSACTIONAL_ID",
        DelegationToken = 6 "DELEGATION_TOKEN",
        User = 7 "USER",
    }
}

codes! {
    /// How an ACL's resource name is matched.
    PatternType {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        Match = 2 "MATCH",
        Literal = 3 "LITERAL",
        Prefixed = 4 "PREFIXED",
    }
}

codes! {
    /// An operation on a resource.
    AclOperation {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        All = 2 "ALL",
        Read = 3 "READ",
        Write = 4 "WRITE",
        Create = 5 "CREATE",
        Delete = 6 "DELETE",
        Alter = 7 "ALTER",
        Describe = 8 "DESCRIBE",
        ClusterAction = 9 "CLUSTER_ACTION",
        DescribeConfigs = 10 "DESCRIBE_CONFIGS",
        AlterConfigs = 11 "ALTER_CONFIGS",
        IdempotentWrite = 12 "IDEMPOTENT_WRITE",
        CreateTokens = 13 "CREATE_TOKENS",
        DescribeTokens = 14 "DESCRIBE_TOKENS",
        TwoPhaseCommit = 15 "TWO_PHASE_COMMIT",
    }
}

codes! {
    /// Whether an ACL allows or denies.
    AclPermission {
        Unknown = 0 "UNKNOWN",
        Any = 1 "ANY",
        Deny = 2 "DENY",
        Allow = 3 "ALLOW",
    }
}

/// The name of the only resource of type `CLUSTER`.
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// Matches any name, host, or user.
pub const WILDCARD: &str = "*";

/// The sender of a request (`AuthorizableRequestContext`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The principal, such as `User:alice`.
    pub principal: StrBytes,
    /// The client's address.
    pub host: StrBytes,
}

impl Caller {
    /// The caller on a PLAINTEXT listener. All simulated hosts share the loopback address.
    pub const ANONYMOUS: Self =
        Self { principal: StrBytes::from_static_str("User:ANONYMOUS"), host: StrBytes::from_static_str("127.0.0.1") };

    /// Returns the principal without its type, such as `alice`.
    pub fn name(&self) -> &str {
        self.principal.split_once(':').map_or(&self.principal, |(_, name)| name)
    }
}

/// An ACL (`AclBinding`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Acl {
    pub resource: AclResource,
    /// The resource name or prefix, depending on `pattern`.
    pub name: StrBytes,
    pub pattern: PatternType,
    /// The principal, such as `User:alice`.
    pub principal: StrBytes,
    /// The host that the principal connects from.
    pub host: StrBytes,
    pub operation: AclOperation,
    pub permission: AclPermission,
}

/// Selects ACLs (`AclBindingFilter`). A field that is `None` matches everything.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AclFilter {
    pub resource: AclResource,
    pub name: Option<StrBytes>,
    /// How `name` is matched. `MATCH` selects every ACL that applies to a resource with that name.
    pub pattern: PatternType,
    pub principal: Option<StrBytes>,
    pub host: Option<StrBytes>,
    pub operation: AclOperation,
    pub permission: AclPermission,
}

impl Acl {
    /// Returns whether this ACL applies to the resource with this name.
    pub fn covers(&self, name: &str) -> bool {
        match self.pattern {
            PatternType::Prefixed => name.starts_with(&*self.name),
            _ => *self.name == *name || &*self.name == WILDCARD,
        }
    }
}

impl AclFilter {
    pub const ANY: Self = Self {
        resource: AclResource::Any,
        name: None,
        pattern: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission: AclPermission::Any,
    };

    /// Returns whether the filter selects `acl`.
    pub fn matches(&self, acl: &Acl) -> bool {
        fn matches_optional(wanted: Option<&StrBytes>, found: &StrBytes) -> bool {
            wanted.is_none_or(|wanted| wanted == found)
        }
        fn matches_or_any<T: PartialEq>(wanted: T, any: T, found: T) -> bool {
            wanted == any || wanted == found
        }
        let name_matches = match (&self.name, self.pattern) {
            (None, PatternType::Any | PatternType::Match) => true,
            (Some(name), PatternType::Match) => acl.covers(name),
            (name, pattern) => {
                matches_optional(name.as_ref(), &acl.name) && matches_or_any(pattern, PatternType::Any, acl.pattern)
            }
        };
        name_matches
            && matches_or_any(self.resource, AclResource::Any, acl.resource)
            && matches_optional(self.principal.as_ref(), &acl.principal)
            && matches_optional(self.host.as_ref(), &acl.host)
            && matches_or_any(self.operation, AclOperation::Any, acl.operation)
            && matches_or_any(self.permission, AclPermission::Any, acl.permission)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(name: &'static str, pattern: PatternType) -> Acl {
        let text = StrBytes::from_static_str;
        Acl {
            resource: AclResource::Topic,
            name: text(name),
            pattern,
            principal: text("User:alice"),
            host: text(WILDCARD),
            operation: AclOperation::Read,
            permission: AclPermission::Allow,
        }
    }

    #[test]
    fn a_filter_matches_names_by_pattern_type() {
        let acls = [
            acl("orders", PatternType::Literal),
            acl("ord", PatternType::Prefixed),
            acl("*", PatternType::Literal),
            acl("orders", PatternType::Prefixed),
            acl("other", PatternType::Literal),
        ];
        let matching = |name: Option<&'static str>, pattern| {
            let filter = AclFilter { name: name.map(StrBytes::from_static_str), pattern, ..AclFilter::ANY };
            (0..acls.len()).filter(|n| filter.matches(&acls[*n])).collect::<Vec<_>>()
        };
        assert_eq!(matching(Some("orders"), PatternType::Literal), [0]);
        assert_eq!(matching(Some("orders"), PatternType::Any), [0, 3]);
        assert_eq!(matching(Some("orders"), PatternType::Match), [0, 1, 2, 3]);
        assert_eq!(matching(None, PatternType::Prefixed), [1, 3]);
        assert_eq!(matching(None, PatternType::Any).len(), 5);
    }

    #[test]
    fn a_filter_checks_every_field_it_specifies() {
        let binding = acl("orders", PatternType::Literal);
        let any = AclFilter::ANY;
        let others = [
            AclFilter { resource: AclResource::Group, ..any.clone() },
            AclFilter { principal: Some(StrBytes::from_static_str("User:bob")), ..any.clone() },
            AclFilter { host: Some(StrBytes::from_static_str("10.0.0.1")), ..any.clone() },
            AclFilter { operation: AclOperation::Write, ..any.clone() },
            AclFilter { permission: AclPermission::Deny, ..any.clone() },
        ];
        assert!(any.matches(&binding) && !others.iter().any(|other| other.matches(&binding)));
        assert_eq!(
            (AclOperation::of(12), AclOperation::of(99)),
            (AclOperation::IdempotentWrite, AclOperation::Unknown)
        );
    }
}
