//! Decides which principals and hosts may perform an operation, as brokers do. Pure.

use std::collections::BTreeSet;

use kr_client::admin::{Acl, AclIndex, AclOperation, AclQuestion, AclVerdict, preceding_check};

use super::authorizer::Resource;

/// Host that matches no ACL with a specific host, because no address looks like this.
pub const ANY_HOST: &str = "(any other)";

/// Returns the decision about a question. It may follow from an ACL about something else, which brokers check before.
pub fn verdict<'a>(
    acls: &'a AclIndex,
    question: &AclQuestion<'_>,
    allow_everyone: Option<bool>,
) -> AclVerdict<'a> {
    let before = preceding_check(question).map(|question| acls.decide(&question));
    let allowed = before.filter(|verdict| verdict.is_allowed(allow_everyone) == Some(true));
    allowed.unwrap_or_else(|| acls.decide(question))
}

/// Access of a principal from a host.
#[derive(Debug)]
pub struct Access<'a> {
    /// Principal. `User:*` stands for all users without an entry of their own.
    pub principal: &'a str,
    /// Address or subnet. `*` and a subnet stand for the addresses in them that have no entry of their own.
    pub host: &'a str,
    /// True if the operation is allowed.
    pub is_allowed: bool,
    /// ACL that determines the result.
    pub acl: &'a Acl,
}

/// Returns the access of each principal and host that an ACL names. An entry is omitted if a more general one has the
/// same reason. Without `knows_subnets`, the brokers match no host against a subnet.
pub fn who_can<'a>(
    acls: &'a AclIndex,
    operation: AclOperation,
    resource: &Resource,
    knows_subnets: bool,
) -> Vec<Access<'a>> {
    // `decide` fills in the principal and the host.
    let question = AclQuestion {
        principal: "",
        host: "",
        operation,
        resource_type: resource.kind,
        resource_name: &resource.name,
    };
    let decide = |principal: &str, host: &str| {
        // Use a host that no specific ACL mentions, to represent all others.
        let host = if host == "*" { ANY_HOST } else { host };
        verdict(acls, &AclQuestion { principal, host, ..question }, None)
    };

    // An ACL about something that brokers check before can decide too, so its clients are included.
    let checks = std::iter::once(question).chain(preceding_check(&question));
    let clients: BTreeSet<(&str, &str)> = checks
        .flat_map(|check| acls.about(check.resource_type, check.resource_name))
        .filter(|acl| acl.applies_to_operation(operation) && acl.has_possible_host(knows_subnets))
        .map(|acl| (acl.principal.as_str(), acl.host.as_str()))
        .collect();

    let mut entries = Vec::new();
    for (principal, host) in clients {
        let decision = decide(principal, host);
        let (is_allowed, acl) = match decision {
            AclVerdict::Allowed(acl) => (true, acl),
            AclVerdict::Denied(acl) => (false, acl),
            AclVerdict::NoneMatches | AclVerdict::NoAcls => continue,
        };

        // The deciding ACL may name a more general client, such as `User:*`, which has an entry of its own.
        let acl_names_this_client = acl.principal == principal && acl.host == host;
        let repeats_general_entry = !acl_names_this_client && decide(&acl.principal, &acl.host) == decision;
        if !repeats_general_entry {
            entries.push(Access { principal, host, is_allowed, acl });
        }
    }
    entries
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{Acl, PatternType, Permission, ResourceType};

    use super::*;

    fn acl(permission: Permission, principal: &str, name: &str, host: &str) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: name.to_owned(),
            pattern: PatternType::Literal,
            principal: principal.to_owned(),
            host: host.to_owned(),
            operation: AclOperation::Read,
            permission,
        }
    }

    fn who(acls: &[Acl]) -> Vec<String> {
        let resource = Resource { kind: ResourceType::Topic, name: "t".to_owned() };
        let index = AclIndex::new(acls, true);
        let rows = who_can(&index, AclOperation::Read, &resource, true);
        rows.iter().map(|row| format!("{} {} {}", row.principal, row.host, row.is_allowed)).collect()
    }

    #[test]
    fn exceptions_are_listed_besides_the_wildcard() {
        let acls = [
            acl(Permission::Allow, "User:*", "t", "*"),
            acl(Permission::Deny, "User:eve", "t", "*"),
            acl(Permission::Allow, "User:a", "u", "*"),
        ];
        assert_eq!(who(&acls), ["User:* * true", "User:eve * false"]);
    }

    #[test]
    fn hosts_with_different_access_have_their_own_row() {
        let acls = [
            acl(Permission::Allow, "User:a", "t", "*"),
            acl(Permission::Deny, "User:a", "*", "10.0.0.1"),
            acl(Permission::Allow, "User:b", "t", "10.0.0.2"),
        ];
        assert_eq!(who(&acls), ["User:a * true", "User:a 10.0.0.1 false", "User:b 10.0.0.2 true"]);
    }

    #[test]
    fn address_in_a_denied_subnet_is_not_listed_as_allowed() {
        let acls = [
            acl(Permission::Deny, "User:a", "t", "10.0.0.0/8"),
            acl(Permission::Allow, "User:a", "t", "10.0.0.1"),
            acl(Permission::Allow, "User:b", "t", "desk.example"),
        ];
        assert_eq!(who(&acls), ["User:a 10.0.0.0/8 false"]);
    }

    #[test]
    fn list_is_empty_without_matching_acls() {
        assert!(who(&[acl(Permission::Allow, "User:a", "u", "*")]).is_empty());
    }
}
