//! Finds ACLs without effect (redundant, overridden by a denial, or unable to match), ACLs that allow too much, and
//! ACLs for missing topics.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::{Acl, AclIndex, AclOperation, Listing, PatternType, Permission, ResourceType};

use crate::error::OpsError;

/// Problem of an ACL.
#[derive(Debug, PartialEq, Eq)]
pub enum AclProblem {
    /// This other ACL covers it.
    Redundant(Acl),
    /// This denial overrides it.
    Overridden(Acl),
    /// It allows every principal or every operation.
    Wide,
    /// It cannot match, for this reason.
    NeverMatches(String),
    /// Its topic does not exist.
    NoSuchTopic,
}

impl AclProblem {
    /// Returns the name in output.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Redundant(_) => "redundant",
            Self::Overridden(_) => "beaten",
            Self::Wide => "wide",
            Self::NeverMatches(_) => "never-matches",
            Self::NoSuchTopic => "no-such-topic",
        }
    }
}

/// Returns the name of the topic if the ACL is for a single one.
fn single_topic(acl: &Acl) -> Option<&str> {
    let is_single = acl.resource_type == ResourceType::Topic && acl.pattern == PatternType::Literal;
    (is_single && !acl.has_wildcard_name()).then_some(acl.resource_name.as_str())
}

/// Returns the topics of the ACLs that are known not to exist. A topic that this user may not describe is not among them.
pub async fn missing_topics<'a>(client: &Client, acls: &'a [Acl]) -> Result<BTreeSet<&'a str>, OpsError> {
    let mut missing: BTreeSet<&str> = acls.iter().filter_map(single_topic).collect();
    for topic in client.list_topics().await? {
        missing.remove(topic.name.as_str());
    }
    if client.hidden(Listing::Topics).await.is_some() {
        let hidden = client.hidden_topics(&missing.iter().copied().collect::<Vec<_>>()).await?;
        missing.retain(|name| !hidden.contains(*name));
    }
    Ok(missing)
}

/// Returns the problems of ACLs, in the order of the ACLs. Without `knows_subnets`, the brokers match no host against a
/// subnet.
pub fn findings<'a>(
    acls: &'a [Acl],
    missing_topics: &BTreeSet<&str>,
    knows_subnets: bool,
) -> Vec<(&'a Acl, AclProblem)> {
    let index = AclIndex::new(acls, knows_subnets);
    let mut found = Vec::new();
    for acl in acls {
        if let Some(mistake) = acl.mistake(knows_subnets) {
            found.push((acl, AclProblem::NeverMatches(mistake)));
            continue;
        }

        let mut covering = index.covering(acl);
        covering.retain(|other| *other != acl);
        if let Some(denial) = covering.iter().copied().find(|other| overrides(other, acl)) {
            found.push((acl, AclProblem::Overridden(denial.clone())));
        } else if let Some(other) = covering.iter().copied().find(|other| makes_redundant(other, acl, &index))
        {
            found.push((acl, AclProblem::Redundant(other.clone())));
        }

        if is_wide(acl) {
            found.push((acl, AclProblem::Wide));
        }
        if single_topic(acl).is_some_and(|name| missing_topics.contains(name)) {
            found.push((acl, AclProblem::NoSuchTopic));
        }
    }
    found
}

/// Returns true if an ACL that covers `acl` denies all that `acl` allows.
fn overrides(covering: &Acl, acl: &Acl) -> bool {
    // A denial affects only its own operation. An ACL that allows "read" still allows "describe" if reading is denied.
    let has_all_operations = covering.operation == AclOperation::All || !implies_more(acl.operation);
    acl.permission == Permission::Allow && covering.permission == Permission::Deny && has_all_operations
}

/// Returns true if an ACL that covers `acl` has all of its effect.
fn makes_redundant(covering: &Acl, acl: &Acl, index: &AclIndex) -> bool {
    // Roles add "describe" together with "write" on purpose, so an implied operation does not count.
    let names_operation = covering.operation == AclOperation::All || covering.operation == acl.operation;
    if covering.permission != acl.permission || !names_operation {
        return false;
    }

    // Of two ACLs that cover each other, the first one is needed.
    covering < acl || !index.covering(covering).contains(&acl)
}

/// Returns true if an ACL allows everyone more than "describe", or allows all operations on all resources of a type.
fn is_wide(acl: &Acl) -> bool {
    let is_open_to_everyone = acl.principal == "User:*" && acl.operation != AclOperation::Describe;
    let covers_everything = acl.operation == AclOperation::All && acl.resource_name == "*";
    acl.permission == Permission::Allow && (is_open_to_everyone || covers_everything)
}

/// Returns true if allowing the operation implies others.
fn implies_more(operation: AclOperation) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, Delete, Read, Write};
    matches!(operation, All | Read | Write | Delete | Alter | AlterConfigs)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(permission: Permission, principal: &str, operation: AclOperation, name: &str) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: name.to_owned(),
            pattern: PatternType::Literal,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation,
            permission,
        }
    }

    fn found(acls: &[Acl]) -> Vec<(&'static str, String)> {
        findings(acls, &BTreeSet::from(["gone"]), true)
            .into_iter()
            .map(|(acl, problem)| (problem.name(), acl.operation.name().to_owned()))
            .collect()
    }

    #[test]
    fn acl_covered_by_another_is_redundant() {
        let acls = [
            acl(Permission::Allow, "User:a", AclOperation::All, "t"),
            acl(Permission::Allow, "User:a", AclOperation::Describe, "t"),
            acl(Permission::Allow, "User:b", AclOperation::Read, "t"),
            acl(Permission::Allow, "User:b", AclOperation::Describe, "t"),
        ];
        assert_eq!(found(&acls), [("redundant", "describe".to_owned())]);
    }

    #[test]
    fn acl_is_overridden_only_by_a_complete_denial() {
        let allowed = acl(Permission::Allow, "User:a", AclOperation::Read, "t");
        let read = acl(Permission::Deny, "User:a", AclOperation::Read, "t");
        assert_eq!(found(&[allowed.clone(), read]), []);
        let all = acl(Permission::Deny, "User:a", AclOperation::All, "t");
        assert_eq!(found(&[allowed, all]), [("beaten", "read".to_owned())]);
    }

    #[test]
    fn only_one_of_two_equivalent_acls_is_redundant() {
        let from = |host: &str| Acl {
            host: host.to_owned(),
            ..acl(Permission::Allow, "User:a", AclOperation::Read, "t")
        };
        assert_eq!(found(&[from("10.0.0.1"), from("10.0.0.1/32")]), [("redundant", "read".to_owned())]);
    }

    #[test]
    fn acl_that_cannot_match_is_found() {
        let acls = [acl(Permission::Deny, "user:a", AclOperation::Read, "t")];
        assert_eq!(found(&acls), [("never-matches", "read".to_owned())]);
    }

    #[test]
    fn broad_acls_and_missing_topics_are_found() {
        let acls = [
            acl(Permission::Allow, "User:*", AclOperation::Write, "t"),
            acl(Permission::Allow, "User:b", AclOperation::Read, "gone"),
        ];
        assert_eq!(found(&acls), [("wide", "write".to_owned()), ("no-such-topic", "read".to_owned())]);
    }
}
