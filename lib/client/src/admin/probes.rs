//! Finds out if a broker hides names from this user. Brokers log every denial, so a check stops at the first.
//!
//! A client knows neither its principal nor the super users, so it cannot evaluate the ACLs for itself. It asks a broker
//! instead, which checks the right to a name before it checks that the name exists. All names that match the same ACLs
//! get the same answer. It is therefore enough to ask for one name per pattern, and for one that matches no pattern.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use kafka_protocol::messages::{
    DescribeGroupsRequest, DescribeTransactionsRequest, GroupId, TransactionalId,
};
use kr_wire::error_code::ErrorCode;

use super::{Acl, AclFilter, AclOperation, NameScope, PatternType, Permission, ResourceType, wire_text};
use crate::Client;
use crate::error::Error;
use crate::metadata_request::{Topics, metadata_request};
use crate::routing::Route;

/// Name that stands for all names without ACLs of their own. It appears in the authorizer's log if it is denied.
const PROBE_NAME: &str = kr_kafka::acl::VISIBILITY_PROBE;

/// Maximum number of names in one request.
const NAMES_PER_REQUEST: usize = 4096;

const DESCRIBE_CLUSTER: &str = "Describe on the cluster";

/// Names that a check covers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Extent {
    /// All names, because the command has named none.
    Cluster,
    /// The names that the command has selected.
    Named(Vec<NameScope>),
    /// The names that an ACL denies to a user who may describe all others.
    Exceptions,
}

/// Answer to a request for the ACLs.
#[derive(Clone, Debug)]
pub(super) enum AclAnswer {
    NoAuthorizer,
    /// The server lacks the request. It may still hide names, as authorizing proxies do.
    NotOffered,
    Denied,
    Listed(Arc<[Acl]>),
}

/// Reason why resources of one type may be hidden.
#[derive(Clone, Debug)]
pub(super) struct Gap {
    pub(super) needs: Option<String>,
    pub(super) reason: String,
    pub(super) cause: GapCause,
}

/// Evidence for a [`Gap`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum GapCause {
    /// The user has no right on all names.
    NoWildcard,
    /// The user lacks a right on the cluster.
    NoClusterRight,
    /// A certain name or prefix is denied.
    DeniedName,
    /// The check has failed.
    Unchecked,
}

impl Gap {
    /// Creates the gap of a missing right. `detail` continues the sentence that names it.
    pub(super) fn missing(cause: GapCause, right: &str, detail: &str) -> Self {
        Self { needs: Some(right.to_owned()), reason: format!("this user needs {right}{detail}"), cause }
    }

    pub(super) fn unchecked(why: impl fmt::Display) -> Self {
        Self {
            needs: None,
            reason: format!("cannot check the permissions of this user: {why}"),
            cause: GapCause::Unchecked,
        }
    }
}

/// Name to ask a broker for, and the resources that it stands for.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Probe {
    name: String,
    /// End of a sentence that names these resources; empty for [`PROBE_NAME`].
    detail: String,
}

impl Probe {
    fn from_scope(scope: &NameScope) -> Self {
        match scope {
            NameScope::Exact(name) => Self { name: name.clone(), detail: format!(" named \"{name}\"") },
            NameScope::Prefix(prefix) => Self {
                name: format!("{prefix}{PROBE_NAME}"),
                detail: if prefix.is_empty() {
                    String::new()
                } else {
                    format!(" that start with \"{prefix}\"")
                },
            },
        }
    }

    fn to_gap(&self, kind: ResourceType) -> Gap {
        let right = match kind {
            ResourceType::Topic => "Describe on all topics",
            ResourceType::Group => "Describe on all groups",
            _ => "Describe on all transactional ids",
        };
        let cause = if self.name == PROBE_NAME { GapCause::NoWildcard } else { GapCause::DeniedName };
        Gap::missing(cause, right, &self.detail)
    }
}

impl Client {
    /// Returns those of the names that this user may not describe as topics. It is unknown whether they exist.
    pub async fn hidden_topics(&self, names: &[&str]) -> Result<BTreeSet<String>, Error> {
        let mut hidden = BTreeSet::new();
        for names in names.chunks(NAMES_PER_REQUEST) {
            let build = |_| metadata_request(Topics::Named(names));
            let topics =
                self.ask(Route::Any, "check the permissions for topics", build).await?.response.topics;
            let denied = topics.iter().filter(|t| t.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED.0);
            hidden.extend(denied.filter_map(|topic| Some(topic.name.as_ref()?.as_str().to_owned())));
        }
        Ok(hidden)
    }

    /// Like [`Client::hidden_topics`], for transactional ids. Any broker can answer, because it checks the right before
    /// it checks that it is the coordinator.
    async fn hidden_transactional_ids(&self, ids: &[&str]) -> Result<BTreeSet<String>, Error> {
        let ids: Vec<TransactionalId> = ids.iter().map(|id| TransactionalId(wire_text(id))).collect();
        let build = |_| DescribeTransactionsRequest::default().with_transactional_ids(ids.clone());
        let answer = self.ask(Route::Any, "check the permissions for transactional ids", build).await?;
        let code = ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED.0;
        let denied = answer.response.transaction_states.iter().filter(|state| state.error_code == code);
        Ok(denied.map(|state| state.transactional_id.0.as_str().to_owned()).collect())
    }

    /// Like [`Client::hidden_transactional_ids`], for groups. Looking up a coordinator would create `__consumer_offsets`.
    async fn hidden_groups(&self, ids: &[&str]) -> Result<BTreeSet<String>, Error> {
        let ids: Vec<GroupId> = ids.iter().map(|id| GroupId(wire_text(id))).collect();
        let build = |_| DescribeGroupsRequest::default().with_groups(ids.clone());
        let groups = self.ask(Route::Any, "check the permissions for groups", build).await?.response.groups;
        let denied =
            groups.iter().filter(|group| group.error_code == ErrorCode::GROUP_AUTHORIZATION_FAILED.0);
        Ok(denied.map(|group| group.group_id.as_str().to_owned()).collect())
    }

    /// Requests the ACLs that the checks of this type need.
    pub(super) async fn acls_to_probe(&self, kind: ResourceType) -> Result<AclAnswer, Error> {
        // For groups, it only matters whether the request is allowed, so it asks for the type with the fewest ACLs.
        let wanted = if kind == ResourceType::Group { ResourceType::Cluster } else { kind };
        let filter = AclFilter { resource_type: Some(wanted), ..AclFilter::default() };
        Ok(match self.request_acls(&filter).await {
            Ok(acls) => AclAnswer::Listed(acls.into()),
            Err(error) if error.is_unsupported() => AclAnswer::NotOffered,
            Err(Error::Broker { code: ErrorCode::SECURITY_DISABLED, .. }) => AclAnswer::NoAuthorizer,
            Err(Error::Broker { code: ErrorCode::CLUSTER_AUTHORIZATION_FAILED, .. }) => AclAnswer::Denied,
            // Some authorizers keep their rules outside of Kafka and cannot list them.
            Err(Error::Broker { .. }) => AclAnswer::Listed(Vec::new().into()),
            Err(error) => return Err(error),
        })
    }

    /// Returns the reason why resources of this type may be hidden from the user, or `None` if there is none.
    pub(super) async fn find_gap(
        &self,
        kind: ResourceType,
        extent: &Extent,
        answer: &AclAnswer,
    ) -> Result<Option<Gap>, Error> {
        let is_denied = matches!(answer, AclAnswer::Denied);
        let acls: &[Acl] = match (answer, kind) {
            (AclAnswer::NoAuthorizer, _) | (AclAnswer::NotOffered, ResourceType::User) => return Ok(None),
            (_, ResourceType::User) => return Ok(self.gap_in_tokens(!is_denied).await),
            // The right that lists ACLs, Describe on the cluster, also lists all groups.
            (AclAnswer::Listed(_), ResourceType::Group) => return Ok(None),
            (AclAnswer::Listed(acls), _) => acls,
            _ => &[],
        };
        let scopes = match extent {
            Extent::Cluster => vec![NameScope::ALL],
            Extent::Named(scopes) => scopes.clone(),
            Extent::Exceptions => return self.gap_by_exception(kind, acls).await,
        };

        let lacks_cluster_right = is_denied && scopes.contains(&NameScope::ALL);
        let of_cluster = |detail| Gap::missing(GapCause::NoClusterRight, DESCRIBE_CLUSTER, detail);
        if lacks_cluster_right && kind == ResourceType::Group {
            return Ok(Some(of_cluster("")));
        }

        let gap = match self.gap_by_probing(kind, probes(kind, &scopes, acls)).await {
            // A server that offers neither request shows no sign of an authorizer.
            Err(error) if error.is_unsupported() && matches!(answer, AclAnswer::NotOffered) => None,
            result => result?,
        };
        Ok(gap.or_else(|| lacks_cluster_right.then(|| of_cluster(" to check that no ACL hides any"))))
    }

    /// Returns the gap in the delegation tokens of other owners.
    async fn gap_in_tokens(&self, may_read_acls: bool) -> Option<Gap> {
        // No request reveals the right DescribeTokens. Only brokers and administrators have ClusterAction, so it stands in.
        let allowed = self.cluster_operations().await;
        let is_admin = may_read_acls && allowed.is_none_or(|all| all.allows(AclOperation::ClusterAction));
        let detail = " to see those of other owners";
        (!is_admin).then(|| Gap::missing(GapCause::NoWildcard, "DescribeTokens on all users", detail))
    }

    /// Returns the gap that a denying ACL leaves for a user who may describe all other names.
    async fn gap_by_exception(&self, kind: ResourceType, acls: &[Acl]) -> Result<Option<Gap>, Error> {
        let denials: Vec<Acl> =
            acls.iter().filter(|acl| acl.permission == Permission::Deny).cloned().collect();
        if denials.is_empty() {
            return Ok(None);
        }
        let gap = self.gap_by_probing(kind, probes(kind, &[NameScope::ALL], &denials)).await?;
        Ok(gap.filter(|gap| gap.cause == GapCause::DeniedName))
    }

    async fn gap_by_probing(&self, kind: ResourceType, mut probes: Vec<Probe>) -> Result<Option<Gap>, Error> {
        if kind == ResourceType::Topic {
            // A topic in the metadata is visible, so it needs no probe.
            let view = self.view();
            probes.retain(|probe| view.topic(&probe.name).is_none());
        }
        Ok(self.first_denied(kind, &probes).await?.map(|probe| probe.to_gap(kind)))
    }

    /// Returns the first probe that a broker denies. The requests start small, because brokers log every denial.
    async fn first_denied<'a>(
        &self,
        kind: ResourceType,
        mut probes: &'a [Probe],
    ) -> Result<Option<&'a Probe>, Error> {
        let mut size = 1;
        while !probes.is_empty() {
            let (asked, rest) = probes.split_at(size.min(probes.len()));
            let names: Vec<&str> = asked.iter().map(|probe| probe.name.as_str()).collect();
            let denied = match kind {
                ResourceType::Topic => self.hidden_topics(&names).await?,
                ResourceType::Group => self.hidden_groups(&names).await?,
                _ => self.hidden_transactional_ids(&names).await?,
            };
            if let Some(probe) = asked.iter().find(|probe| denied.contains(&probe.name)) {
                return Ok(Some(probe));
            }
            (probes, size) = (rest, (size * 16).min(NAMES_PER_REQUEST));
        }
        Ok(None)
    }
}

/// Returns a name for each scope, and then one for each pattern of an ACL that can hide a resource within a scope.
fn probes(kind: ResourceType, scopes: &[NameScope], acls: &[Acl]) -> Vec<Probe> {
    let acls = acls.iter().filter(|acl| acl.resource_type == kind);
    // With `allow.everyone.if.no.acl.found`, even an ACL that allows another user hides its resource. This config has no
    // effect if an ACL applies to all names.
    let only_denials_hide = acls.clone().any(Acl::has_wildcard_name);
    let can_hide = |acl: &&Acl| {
        (acl.permission == Permission::Deny || !only_denials_hide)
            && !acl.has_wildcard_name()
            && acl.has_possible_name()
    };
    let probe = |acl: &Acl| {
        let name = &acl.resource_name;
        match acl.pattern {
            PatternType::Prefixed => Probe {
                name: format!("{name}{PROBE_NAME}"),
                detail: format!(", including those that start with \"{name}\""),
            },
            _ => Probe { name: name.clone(), detail: format!(", including \"{name}\"") },
        }
    };
    let is_in_scope = |probe: &Probe| scopes.iter().any(|scope| scope.contains(&probe.name));
    let of_patterns: BTreeSet<Probe> = acls.filter(can_hide).map(probe).filter(is_in_scope).collect();
    scopes.iter().map(Probe::from_scope).chain(of_patterns).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses `permission principal operation topic host`. A prefix ends with three dots.
    fn acl(rule: &str) -> Acl {
        let words: Vec<&str> = rule.split(' ').collect();
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: words[3].trim_end_matches("...").to_owned(),
            pattern: if words[3].ends_with("...") { PatternType::Prefixed } else { PatternType::Literal },
            principal: format!("User:{}", words[1]),
            host: words[4].to_owned(),
            operation: words[2].parse().unwrap(),
            permission: words[0].parse().unwrap(),
        }
    }

    fn names(rules: &[&str]) -> Vec<String> {
        let acls: Vec<Acl> = rules.iter().map(|rule| acl(rule)).collect();
        probes(ResourceType::Topic, &[NameScope::ALL], &acls)
            .into_iter()
            .skip(1)
            .map(|probe| probe.name)
            .collect()
    }

    #[test]
    fn every_pattern_is_probed_once() {
        let rules = ["allow a read t *", "allow b write t *", "deny a all hr-... *"];
        assert_eq!(names(&rules), [format!("hr-{PROBE_NAME}"), "t".to_owned()]);
    }

    #[test]
    fn only_denials_are_probed_if_an_acl_applies_to_all_names() {
        assert_eq!(names(&["allow a read * *", "allow b read t *", "deny a describe u *"]), ["u"]);
    }

    #[test]
    fn name_that_no_topic_can_have_is_not_probed() {
        assert!(names(&["deny a describe hr* *"]).is_empty());
    }
}
