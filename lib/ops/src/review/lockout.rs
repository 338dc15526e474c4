//! Compares the rights of identities before and after a change of ACLs. Pure.
//!
//! Kafka tells a client neither its principal, nor its address as brokers see it, nor whether it is a super user. It does
//! tell which operations the client may perform. So every identity whose ACLs give exactly these rights may be the
//! caller, and none of them may lose a right. If no identity has that many rights, the caller is a super user.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kr_kafka::acl::{Acl, AclIndex, AclOperation, AclQuestion, AclVerdict, ResourceType};

use super::state::AccessState;
use crate::acl::access::verdict;
use crate::acl::right::Right;

/// Principal and host that only wildcards match.
const UNNAMED: &str = "(any other)";

/// Right that an identity loses.
#[derive(Debug, PartialEq, Eq)]
pub struct Lockout {
    /// Principal that loses it; `None` for all that no ACL names.
    pub principal: Option<String>,
    /// Address from which it is lost; `None` for all that no ACL names.
    pub host: Option<String>,
    /// Lost right.
    pub right: Right,
    /// True if an ACL has granted exactly this operation, and not all of them.
    pub is_explicit: bool,
    /// True if no ACL has granted it, because the resource was open to everyone.
    pub was_open: bool,
}

impl fmt::Display for Lockout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} would lose {}", self.principal.as_deref().unwrap_or("users without ACLs"), self.right)?;
        self.host.iter().try_for_each(|host| write!(f, " from {host}"))
    }
}

/// Identity of a client, with the setting of the authorizer.
#[derive(Clone, Copy)]
struct Identity<'a> {
    principal: &'a str,
    host: &'a str,
    allow_everyone: bool,
}

impl Identity<'_> {
    fn verdict<'i>(self, right: &Right, acls: &'i AclIndex) -> AclVerdict<'i> {
        let Self { principal, host, allow_everyone } = self;
        let operation = right.operation;
        let resource_type = right.resource_type;
        let question = AclQuestion { principal, host, operation, resource_type, resource_name: &right.name };
        verdict(acls, &question, Some(allow_everyone))
    }

    fn has(self, right: &Right, acls: &AclIndex) -> bool {
        self.verdict(right, acls).is_allowed(Some(self.allow_everyone)) == Some(true)
    }
}

/// ACLs before and after a change.
pub struct Comparison<'a> {
    access: &'a AccessState,
    all: Vec<&'a Acl>,
    old: AclIndex,
    new: AclIndex,
}

impl<'a> Comparison<'a> {
    /// Returns `None` if the ACLs are unknown or not enforced.
    pub fn new(before: &'a AccessState, after: &'a AccessState) -> Option<Self> {
        if before.not_enforced.is_some() {
            return None;
        }

        let old = before.acls.as_ref()?;
        let new = after.acls.as_ref()?;
        let index =
            |acls: &BTreeSet<Acl>| AclIndex::new(&Vec::from_iter(acls.iter().cloned()), before.knows_subnets);
        Some(Self { access: before, all: old.union(new).collect(), old: index(old), new: index(new) })
    }

    /// Returns one of these rights that the caller may lose.
    pub fn of_caller(&self, needed: &[Right]) -> Option<Lockout> {
        let caller = &self.access.caller;
        if caller
            .principal
            .iter()
            .chain(&caller.likely_principals)
            .any(|name| self.access.is_super_user(name))
        {
            return None;
        }
        let fits = |identity: &Identity<'_>| {
            // With a known principal, only a right beyond its ACLs is evidence: that of a super user.
            let agrees = |(right, is_allowed): &(Right, bool)| {
                identity.has(right, &self.old) == *is_allowed || !*is_allowed && caller.principal.is_some()
            };
            caller.observed.iter().all(agrees)
        };
        let mut candidates = self.identities(&self.all, caller.principal.as_deref());
        candidates.retain(fits);
        let is_likely = |identity: &Identity<'_>| {
            caller.likely_principals.iter().any(|name| name.eq_ignore_ascii_case(identity.principal))
        };
        if candidates.iter().any(is_likely) {
            candidates.retain(is_likely);
        }
        candidates.into_iter().find_map(|identity| needed.iter().find_map(|right| self.lost(identity, right)))
    }

    /// Returns everybody who loses ClusterAction, which brokers and controllers need for their own requests.
    pub fn of_nodes(&self) -> Vec<Lockout> {
        let right = Right::on_cluster(AclOperation::ClusterAction);
        let mut of_cluster = self.all.clone();
        of_cluster.retain(|acl| acl.resource_type == ResourceType::Cluster);
        let identities = self.identities(&of_cluster, None).into_iter();
        let ordinary = identities.filter(|identity| !self.access.is_super_user(identity.principal));
        let mut lost: Vec<Lockout> = ordinary.filter_map(|identity| self.lost(identity, &right)).collect();
        // A principal that had the right only because the cluster was open is one of those without ACLs.
        if self.old.about(right.resource_type, &right.name).is_empty() {
            lost.retain(|lockout| lockout.principal.is_none());
        }
        lost.dedup();
        lost
    }

    /// Returns true if an ACL still allows ClusterAction to somebody.
    pub fn keeps_any_node(&self) -> bool {
        let right = Right::on_cluster(AclOperation::ClusterAction);
        let of_cluster = self.new.about(right.resource_type, &right.name);
        self.identities(&of_cluster, None).into_iter().any(|identity| identity.has(&right, &self.new))
    }

    fn lost(&self, identity: Identity<'_>, right: &Right) -> Option<Lockout> {
        let named = |name: &str| (name != UNNAMED).then(|| name.to_owned());
        (identity.has(right, &self.old) && !identity.has(right, &self.new)).then(|| Lockout {
            principal: named(identity.principal),
            host: named(identity.host),
            right: right.clone(),
            is_explicit: matches!(identity.verdict(right, &self.old), AclVerdict::Allowed(acl) if acl.operation == right.operation),
            was_open: matches!(identity.verdict(right, &self.old), AclVerdict::NoAcls),
        })
    }

    /// Returns one identity for each set of clients that these ACLs treat alike, or those of one principal.
    fn identities<'i>(&self, acls: &[&'i Acl], only: Option<&'i str>) -> Vec<Identity<'i>> {
        let mut hosts: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for acl in acls {
            hosts.entry(&acl.principal).or_default().extend((acl.host != "*").then_some(acl.host.as_str()));
        }
        let of_everyone = hosts.remove("User:*").unwrap_or_default();
        let principals =
            only.map_or_else(|| hosts.keys().copied().chain([UNNAMED]).collect(), |one| vec![one]);
        let settings = self.access.allow_everyone.map_or(vec![false, true], |known| vec![known]);
        let mut identities = Vec::new();
        for principal in principals {
            let own = hosts.get(principal).into_iter().flatten().chain(&of_everyone).copied();
            for host in own.chain([UNNAMED]).collect::<BTreeSet<_>>() {
                identities.extend(settings.iter().map(|&allow_everyone| Identity {
                    principal,
                    host,
                    allow_everyone,
                }));
            }
        }
        identities
    }
}
