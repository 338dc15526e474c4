//! An ACL and its parts, with their numbers in the protocol (KIP-11, KIP-290, KIP-373).

use kr_wire::metadata_records::AccessControlEntryRecord;

use crate::wire_enum;

wire_enum! {
    /// Type of resource that an ACL applies to (`ResourceType`).
    ResourceType: "resource type" {
        /// A topic.
        Topic = 2 "topic";
        /// A group.
        Group = 3 "group";
        /// The cluster; its name is [`CLUSTER_NAME`].
        Cluster = 4 "cluster";
        /// A transactional id.
        TransactionalId = 5 "transactional-id";
        /// A delegation token, identified by its id.
        DelegationToken = 6 "delegation-token";
        /// A user, for permissions on the user's delegation tokens (KIP-373).
        User = 7 "user";
        _ = "other";
    }
}

wire_enum! {
    /// Matching rule for the name in an ACL (`PatternType`).
    PatternType: "pattern type" {
        /// Exactly this name, or all names for `*`.
        Literal = 3 "literal";
        /// All names with this prefix.
        Prefixed = 4 "prefixed";
        _ = "other";
    }
}

wire_enum! {
    /// Operation that is allowed or denied (`AclOperation`).
    AclOperation: "operation" {
        /// All operations.
        All = 2 "all";
        /// Fetch records, commit offsets.
        Read = 3 "read";
        /// Produce records.
        Write = 4 "write";
        /// Create topics, tokens.
        Create = 5 "create";
        /// Delete topics, records, groups.
        Delete = 6 "delete";
        /// Change partitions, ACLs, features.
        Alter = 7 "alter";
        /// See that the resource exists, and read offsets.
        Describe = 8 "describe";
        /// Requests between brokers.
        ClusterAction = 9 "cluster-action";
        /// See configs.
        DescribeConfigs = 10 "describe-configs";
        /// Change configs.
        AlterConfigs = 11 "alter-configs";
        /// Get a producer id (needed before Kafka 2.8).
        IdempotentWrite = 12 "idempotent-write";
        /// Create delegation tokens for a user.
        CreateTokens = 13 "create-tokens";
        /// See delegation tokens of a user.
        DescribeTokens = 14 "describe-tokens";
        /// Take part in two-phase commits (KIP-939).
        TwoPhaseCommit = 15 "two-phase-commit";
        _ = "other";
    }
}

wire_enum! {
    /// Effect of an ACL (`AclPermissionType`).
    Permission: "permission" {
        /// Denies access. Overrides every ACL that allows it.
        Deny = 2 "deny";
        /// Allows access.
        Allow = 3 "allow";
        _ = "other";
    }
}

/// Number in a filter that matches any resource type, pattern type, operation or permission.
pub const FILTER_ANY: i8 = 1;

/// Pattern type in a filter that matches every pattern that covers the name.
pub const FILTER_MATCH: i8 = 2;

/// Resource name of the cluster in ACLs.
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// Resource name or host that matches all.
pub(super) const ALL: &str = "*";

/// An ACL.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Acl {
    /// Type of the resource.
    pub resource_type: ResourceType,
    /// Name or prefix of the resource; `*` for all.
    pub resource_name: String,
    /// Matching rule for the name.
    pub pattern: PatternType,
    /// Principal: `User:NAME`, or `User:*` for all users.
    pub principal: String,
    /// IP address of the client; `*` for all.
    pub host: String,
    /// Operation that is allowed or denied.
    pub operation: AclOperation,
    /// Effect of the ACL.
    pub permission: Permission,
}

impl ResourceType {
    /// Returns the operations that exist for this type, except "all" (Kafka's `AclEntry.supportedOperations`).
    pub fn operations(self) -> &'static [AclOperation] {
        use AclOperation::{
            Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs,
            DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Write,
        };
        match self {
            Self::Topic => &[Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
            Self::Group => &[Read, Describe, Delete, DescribeConfigs, AlterConfigs],
            Self::Cluster => {
                &[Create, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite, Alter, Describe]
            }
            Self::TransactionalId => &[Describe, Write, TwoPhaseCommit],
            Self::DelegationToken => &[Describe],
            Self::User => &[CreateTokens, DescribeTokens],
            Self::Other(_) => &[],
        }
    }
}

impl Acl {
    /// Returns true if the ACL applies to all resources of its type.
    pub fn has_wildcard_name(&self) -> bool {
        self.pattern == PatternType::Literal && self.resource_name == ALL
    }

    /// Returns true if the ACL applies to an operation. If it allows READ, WRITE, DELETE or ALTER, it also allows
    /// DESCRIBE, and ALTER_CONFIGS also allows DESCRIBE_CONFIGS. A denied operation implies no other.
    pub fn applies_to_operation(&self, operation: AclOperation) -> bool {
        if self.operation == AclOperation::All || self.operation == operation {
            return true;
        }
        self.permission == Permission::Allow && self.operation.implies(operation)
    }
}

impl AclOperation {
    /// Returns true if an ACL that allows this operation allows a weaker one too.
    pub fn implies(self, other: Self) -> bool {
        match other {
            Self::Describe => matches!(self, Self::Read | Self::Write | Self::Delete | Self::Alter),
            Self::DescribeConfigs => self == Self::AlterConfigs,
            _ => false,
        }
    }
}

impl From<&AccessControlEntryRecord> for Acl {
    fn from(record: &AccessControlEntryRecord) -> Self {
        Self {
            resource_type: ResourceType::from_wire(record.resource_type),
            resource_name: record.resource_name.clone(),
            pattern: PatternType::from_wire(record.pattern_type),
            principal: record.principal.clone(),
            host: record.host.clone(),
            operation: AclOperation::from_wire(record.operation),
            permission: Permission::from_wire(record.permission_type),
        }
    }
}

impl std::fmt::Display for Acl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { principal, operation, permission, resource_type, resource_name, .. } = self;
        write!(f, "{permission} {principal} {operation} on {resource_type} ")?;
        match self.pattern {
            PatternType::Prefixed => write!(f, "prefix \"{resource_name}\"")?,
            _ if resource_name == "*" => f.write_str("*")?,
            _ => write!(f, "\"{resource_name}\"")?,
        }
        if self.host == "*" { Ok(()) } else { write!(f, " from {}", self.host) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_parsed_in_any_spelling() {
        for text in ["describe-configs", "DescribeConfigs", "DESCRIBE_CONFIGS"] {
            assert_eq!(text.parse(), Ok(AclOperation::DescribeConfigs));
        }
        let error = "reed".parse::<AclOperation>().unwrap_err();
        assert!(error.starts_with("`reed` is not a valid operation; use all, read,"), "{error}");
    }

    #[test]
    fn numbers_are_converted_in_both_directions() {
        for number in i8::MIN..=i8::MAX {
            assert_eq!(AclOperation::from_wire(number).to_wire(), number);
            assert_eq!(ResourceType::from_wire(number).to_wire(), number);
        }
    }
}
