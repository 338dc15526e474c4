//! Finds out whether changes of ACLs take from their own user a right that is needed to apply the files again.
//!
//! Kafka tells a client neither its principal, nor its address as brokers see it, nor whether it is a super user. It does
//! tell which operations the client may perform. So every identity whose ACLs give exactly these rights may be the
//! caller, and none of them may lose a right. If no identity has that many rights, the caller is a super user.

use std::collections::BTreeSet;
use std::fmt;

use kr_kafka::acl::{Acl, AclIndex, AclOperation, AclQuestion, CLUSTER_NAME, ResourceType};

use super::change::Change;
use crate::manifest::model::Manifest;

/// Principal and host that only wildcards match.
const UNNAMED: &str = "(any other)";

/// Operation on a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Right {
    /// Operation.
    pub operation: AclOperation,
    /// Type of the resource.
    pub resource_type: ResourceType,
    /// Name of the resource.
    pub name: String,
}

impl Right {
    /// Returns a right on the cluster.
    pub fn on_cluster(operation: AclOperation) -> Self {
        Self { operation, resource_type: ResourceType::Cluster, name: CLUSTER_NAME.to_owned() }
    }

    /// Returns a right on a topic.
    pub fn on_topic(operation: AclOperation, name: &str) -> Self {
        Self { operation, resource_type: ResourceType::Topic, name: name.to_owned() }
    }
}

/// Known facts about the user who applies the changes.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    /// Principal, if the login determines it.
    pub principal: Option<String>,
    /// Rights that the brokers were asked for, each with true if the caller has it.
    pub observed: Vec<(Right, bool)>,
    /// `allow.everyone.if.no.acl.found`, if it is known.
    pub allow_everyone: Option<bool>,
    /// True if the brokers match hosts as subnets.
    pub knows_subnets: bool,
}

/// Right that the caller may lose.
#[derive(Debug, PartialEq, Eq)]
pub struct Lockout {
    /// Principal that loses it; `None` for all that no ACL names.
    pub principal: Option<String>,
    /// Address from which it is lost; `None` for all that no ACL names.
    pub host: Option<String>,
    /// Lost right.
    pub right: Right,
}

impl fmt::Display for Lockout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Right { operation, resource_type, name } = &self.right;
        write!(
            f,
            "{} would lose {operation} on ",
            self.principal.as_deref().unwrap_or("users without ACLs")
        )?;
        match resource_type {
            ResourceType::Cluster => f.write_str("the cluster")?,
            _ => write!(f, "{resource_type} \"{name}\"")?,
        }
        self.host.iter().try_for_each(|host| write!(f, " from {host}"))
    }
}

/// Identity that the caller may have, with the setting of the authorizer.
#[derive(Clone, Copy)]
struct Identity<'a> {
    principal: &'a str,
    host: &'a str,
    allow_everyone: bool,
}

impl Identity<'_> {
    fn has(self, right: &Right, acls: &AclIndex) -> bool {
        let Self { principal, host, allow_everyone } = self;
        let Right { operation, resource_type, name } = right;
        let question = AclQuestion {
            principal,
            host,
            operation: *operation,
            resource_type: *resource_type,
            resource_name: name,
        };
        acls.decide(&question).is_allowed(Some(allow_everyone)) == Some(true)
    }
}

/// Returns a right that the caller may have with the ACLs `before`, and lacks after the changes.
pub fn lockout(
    wanted: &Manifest,
    before: &BTreeSet<Acl>,
    changes: &[Change],
    caller: &Caller,
) -> Option<Lockout> {
    let mut after = before.clone();
    for change in changes {
        match change {
            Change::AddAcl(acl) => drop(after.insert(acl.clone())),
            Change::RemoveAcl(acl) => drop(after.remove(acl)),
            _ => {}
        }
    }
    let index =
        |acls: &BTreeSet<Acl>| AclIndex::new(&Vec::from_iter(acls.iter().cloned()), caller.knows_subnets);
    let (old, new, needed) = (index(before), index(&after), needed_rights(wanted));
    let all: Vec<&Acl> = before.union(&after).collect();
    let fits = |identity: &Identity<'_>| {
        // With a known principal, only a right beyond its ACLs is evidence: that of a super user.
        let agrees = |(right, is_allowed): &(Right, bool)| {
            identity.has(right, &old) == *is_allowed || !*is_allowed && caller.principal.is_some()
        };
        caller.observed.iter().all(agrees)
    };
    identities(&all, caller).into_iter().filter(fits).find_map(|identity| {
        let right = needed.iter().find(|right| identity.has(right, &old) && !identity.has(right, &new))?;
        let named = |name: &str| (name != UNNAMED).then(|| name.to_owned());
        Some(Lockout {
            principal: named(identity.principal),
            host: named(identity.host),
            right: right.clone(),
        })
    })
}

/// Returns the rights to change ACLs, and to read everything that the manifest declares.
fn needed_rights(wanted: &Manifest) -> Vec<Right> {
    let mut rights = vec![Right::on_cluster(AclOperation::Alter), Right::on_cluster(AclOperation::Describe)];
    rights.extend(wanted.quotas.is_some().then(|| Right::on_cluster(AclOperation::DescribeConfigs)));
    for (name, topic) in wanted.topics.iter().flatten() {
        rights.push(Right::on_topic(AclOperation::Describe, name));
        rights.extend(topic.configs.is_some().then(|| Right::on_topic(AclOperation::DescribeConfigs, name)));
    }
    rights
}

/// Returns one identity for each set of clients that the ACLs treat alike.
fn identities<'a>(acls: &[&'a Acl], caller: &'a Caller) -> Vec<Identity<'a>> {
    let principals: BTreeSet<&str> = match &caller.principal {
        Some(principal) => [principal.as_str()].into(),
        None => acls
            .iter()
            .map(|acl| acl.principal.as_str())
            .filter(|p| *p != "User:*")
            .chain([UNNAMED])
            .collect(),
    };
    let with_host: Vec<&Acl> = acls.iter().copied().filter(|acl| acl.host != "*").collect();
    let settings = caller.allow_everyone.map_or(vec![false, true], |known| vec![known]);
    let mut identities = Vec::new();
    for principal in principals {
        let own =
            with_host.iter().copied().filter(|acl| acl.principal == principal || acl.principal == "User:*");
        for host in own.map(|acl| acl.host.as_str()).chain([UNNAMED]).collect::<BTreeSet<_>>() {
            identities.extend(settings.iter().map(|&allow_everyone| Identity {
                principal,
                host,
                allow_everyone,
            }));
        }
    }
    identities
}
