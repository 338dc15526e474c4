//! Detects listings that may be incomplete. Kafka omits what a user may not describe, and reports no error.
//!
//! A client knows neither its principal nor the super users, so it cannot evaluate the ACLs for itself. It asks a broker
//! instead, which checks the right to a name before it checks that the name exists. All names that match the same ACLs
//! get the same answer. It is therefore enough to ask for one name per pattern, and for one that matches no pattern.
//!
//! Every call that lists something runs the check, which costs one request on a cluster without an authorizer. The client
//! records the result, and also denied requests for data that callers treat as optional. A program can therefore report
//! all gaps in one place ([`Client::take_hidden`]).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use kafka_protocol::messages::{DescribeTransactionsRequest, TransactionalId};
use kr_wire::error_code::ErrorCode;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::{Acl, AclFilter, AclOperation, PatternType, Permission, ResourceType, wire_text};
use crate::error::Error;
use crate::metadata_request::{Topics, metadata_request};
use crate::routing::Route;
use crate::{BoxFuture, Client};

/// Name that stands for all names without ACLs of their own. It appears in the authorizer's log if it is denied.
const PROBE_NAME: &str = kr_kafka::acl::VISIBILITY_PROBE;

/// Maximum number of names in one request.
const NAMES_PER_REQUEST: usize = 4096;

/// Time for which a result is reused. Commands that poll notice changed rights after this time.
const RESULT_MAX_AGE: Duration = Duration::from_secs(60);

/// Maximum duration of a check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

const DESCRIBE_CLUSTER: &str = "Describe on the cluster";

/// List that Kafka filters by the rights of the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Listing {
    /// All topics.
    Topics,
    /// All groups. Describe on the cluster lists them all, but does not allow to describe them.
    Groups,
    /// All committed offsets of a group. They are filtered by topic.
    CommittedOffsets,
    /// All transactional ids.
    TransactionalIds,
    /// Partitions of a transaction. They are filtered by topic.
    TransactionPartitions,
    /// Delegation tokens of other owners.
    Tokens,
}

impl Listing {
    /// Returns the name of the listed objects.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topics => "topics",
            Self::Groups => "groups",
            Self::CommittedOffsets => "committed offsets and lag",
            Self::TransactionalIds => "transactional ids",
            Self::TransactionPartitions => "partitions of transactions",
            Self::Tokens => "tokens",
        }
    }

    fn filtered_by(self) -> ResourceType {
        match self {
            Self::Topics | Self::CommittedOffsets | Self::TransactionPartitions => ResourceType::Topic,
            Self::Groups => ResourceType::Group,
            Self::TransactionalIds => ResourceType::TransactionalId,
            Self::Tokens => ResourceType::User,
        }
    }
}

/// Data that may be incomplete for this user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hidden {
    /// Name of the data, such as `topics`.
    pub subject: &'static str,
    /// Right that the user needs, such as `Describe on all topics`. `None` if there is another cause.
    pub needs: Option<String>,
    reason: String,
}

impl fmt::Display for Hidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} may be missing: {}", self.subject, self.reason)
    }
}

/// Reason why no broker is known to be up to date.
#[derive(Clone, Copy, Debug)]
pub(super) enum Outdated {
    /// The check has failed on every broker.
    Failed,
    /// No check has ended in time.
    Late,
}

/// Reason why resources of one type may be hidden.
#[derive(Clone, Debug)]
struct Gap {
    needs: Option<String>,
    reason: String,
}

impl Gap {
    /// Creates the gap of a missing right. `detail` continues the sentence that names it.
    fn missing(right: &str, detail: &str) -> Self {
        Self { needs: Some(right.to_owned()), reason: format!("this user needs {right}{detail}") }
    }

    fn unchecked(why: impl fmt::Display) -> Self {
        Self { needs: None, reason: format!("cannot check the rights of this user: {why}") }
    }

    fn of_listing(&self, listing: Listing) -> Hidden {
        Hidden { subject: listing.name(), needs: self.needs.clone(), reason: self.reason.clone() }
    }
}

/// Results of the checks of one client.
#[derive(Debug, Default)]
pub(crate) struct Visibility {
    checked: BTreeMap<ResourceType, (Instant, Option<Gap>)>,
    /// One permit for each type, so that a second caller waits for the result of the first.
    turns: BTreeMap<ResourceType, Arc<Semaphore>>,
    used: BTreeSet<Listing>,
    /// First denial for each subject and right.
    denied: BTreeMap<(&'static str, String), String>,
    /// First reason for each subject that could not be read for another reason than a right.
    unread: BTreeMap<&'static str, String>,
    /// True if the last search for a broker that is up to date has failed.
    outdated: Option<Outdated>,
    /// True if that search could not learn the end of the metadata log.
    pub(super) is_quorum_hidden: bool,
}

/// Name to ask a broker for, and the resources that it stands for.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Probe {
    name: String,
    /// End of a sentence that names these resources; empty for [`PROBE_NAME`].
    detail: String,
}

impl Client {
    /// Returns the reason why a listing may be incomplete, or `None` if this user sees all of it.
    pub fn hidden(&self, listing: Listing) -> BoxFuture<'_, Option<Hidden>> {
        Box::pin(async move {
            self.visibility().used.insert(listing);
            self.check_rights_to(listing).await
        })
    }

    /// Like [`Client::hidden`], but does not record that the listing was used. Lets the check run beside earlier requests.
    pub fn check_rights_to(&self, listing: Listing) -> BoxFuture<'_, Option<Hidden>> {
        Box::pin(async move {
            let kind = listing.filtered_by();
            let turn = Arc::clone(
                self.visibility().turns.entry(kind).or_insert_with(|| Arc::new(Semaphore::new(1))),
            );
            let _turn = turn.acquire().await;
            let known = self.visibility().checked.get(&kind).cloned();
            // A check that failed is repeated at once.
            let is_usable = |(at, gap): &(Instant, Option<Gap>)| {
                at.elapsed() < RESULT_MAX_AGE && gap.as_ref().is_none_or(|gap| gap.needs.is_some())
            };
            let gap = match known.filter(is_usable) {
                Some((_, gap)) => gap,
                None => {
                    let checked = tokio::time::timeout(self.patience(CHECK_TIMEOUT), self.find_gap(kind));
                    let gap = match checked.await {
                        Ok(found) => found.unwrap_or_else(|error| Some(Gap::unchecked(error))),
                        Err(_) => Some(Gap::unchecked("no broker answered in time")),
                    };
                    self.visibility().checked.insert(kind, (Instant::now(), gap.clone()));
                    gap
                }
            };
            gap.map(|gap| gap.of_listing(listing))
        })
    }

    /// Returns the reason to doubt all data that brokers report, if the last [`Client::catch_up`] found no broker that is up
    /// to date. Sends no request.
    pub fn outdated(&self) -> Option<Hidden> {
        let when = match self.visibility().outdated? {
            Outdated::Failed => "",
            Outdated::Late => " in time",
        };
        let reason = format!("no broker confirms{when} that it is up to date with the controllers");
        Some(Hidden { subject: "recent changes", needs: None, reason })
    }

    pub(super) fn set_outdated(&self, outdated: Option<Outdated>) {
        self.visibility().outdated = outdated;
    }

    /// Records that data could not be read. `subject` names it, as a plural noun.
    pub(super) fn note_gap(&self, subject: &'static str, reason: String) {
        self.visibility().unread.entry(subject).or_insert(reason);
    }

    /// Runs requests whose answers are optional, and forgets what they could not read. No others may run meanwhile.
    pub async fn without_gaps<T>(&self, requests: impl Future<Output = T>) -> T {
        let before = {
            let gaps = self.visibility();
            (gaps.unread.clone(), gaps.used.clone(), gaps.denied.clone())
        };
        let answer = requests.await;
        let gaps = &mut *self.visibility();
        (gaps.unread, gaps.used, gaps.denied) = before;
        answer
    }

    /// Returns the gaps in the data that this client has read since the last call. Sends no request.
    pub fn take_hidden(&self) -> Vec<Hidden> {
        let outdated = self.outdated();
        let mut visibility = self.visibility();
        let unread = std::mem::take(&mut visibility.unread);
        let used = std::mem::take(&mut visibility.used);
        let denied = std::mem::take(&mut visibility.denied);

        let filtered = used.into_iter().filter_map(|listing: Listing| {
            let (_, gap) = visibility.checked.get(&listing.filtered_by())?;
            Some(gap.as_ref()?.of_listing(listing))
        });
        let denied = denied.into_iter().map(|((subject, needs), reason)| Hidden {
            subject,
            needs: Some(needs),
            reason,
        });
        let unread = unread.into_iter().map(|(subject, reason)| Hidden { subject, needs: None, reason });
        filtered.chain(denied).chain(unread).chain(outdated).collect()
    }

    /// Records the results that were denied. `subject` names the data, as a plural noun.
    pub fn note_denials<'a, T: 'a>(
        &self,
        subject: &'static str,
        results: impl IntoIterator<Item = &'a Result<T, Error>>,
    ) {
        for error in results.into_iter().filter_map(|result| result.as_ref().err()) {
            if let Some(right) = error.required_right() {
                self.visibility().denied.entry((subject, right)).or_insert_with(|| error.to_string());
            }
        }
    }

    /// Returns those of the names that this user may not describe as topics. It is unknown whether they exist.
    pub async fn hidden_topics(&self, names: &[&str]) -> Result<BTreeSet<String>, Error> {
        let mut hidden = BTreeSet::new();
        for names in names.chunks(NAMES_PER_REQUEST) {
            let build = |_| metadata_request(Topics::Named(names));
            let topics = self.ask(Route::Any, "check the rights to topics", build).await?.response.topics;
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
        let answer = self.ask(Route::Any, "check the rights to transactional ids", build).await?;
        let code = ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED.0;
        let denied = answer.response.transaction_states.iter().filter(|state| state.error_code == code);
        Ok(denied.map(|state| state.transactional_id.0.as_str().to_owned()).collect())
    }

    /// Returns the reason why resources of this type may be hidden from the user, or `None` if there is none.
    fn find_gap(&self, kind: ResourceType) -> BoxFuture<'_, Result<Option<Gap>, Error>> {
        Box::pin(async move {
            // For groups, it only matters whether the request is allowed, so it asks for the type with the fewest ACLs.
            let wanted = if kind == ResourceType::Group { ResourceType::Cluster } else { kind };
            let filter = AclFilter { resource_type: Some(wanted), ..AclFilter::default() };
            let acls = match self.request_acls(&filter).await {
                Ok(acls) => Some(acls),
                // Without an authorizer, nothing is hidden.
                Err(Error::Unsupported { .. } | Error::Broker { code: ErrorCode::SECURITY_DISABLED, .. }) => {
                    return Ok(None);
                }
                Err(Error::Broker { code: ErrorCode::CLUSTER_AUTHORIZATION_FAILED, .. }) => None,
                // Some authorizers keep their rules outside of Kafka and cannot list them.
                Err(Error::Broker { .. }) => Some(Vec::new()),
                Err(error) => return Err(error),
            };
            let may_read_acls = acls.is_some();

            match kind {
                // The right that lists ACLs, Describe on the cluster, also lists all groups.
                ResourceType::Group if may_read_acls => Ok(None),
                ResourceType::Group => Ok(Some(Gap::missing(DESCRIBE_CLUSTER, ""))),
                ResourceType::User => Ok(self.gap_in_tokens(may_read_acls).await),
                _ => self.gap_by_probing(kind, acls.as_deref()).await,
            }
        })
    }

    /// Returns the gap in the delegation tokens of other owners.
    async fn gap_in_tokens(&self, may_read_acls: bool) -> Option<Gap> {
        // No request reveals the right DescribeTokens. Only brokers and administrators have ClusterAction, so it stands in.
        let allowed = self.cluster_operations().await;
        let is_admin = may_read_acls && allowed.is_none_or(|all| all.allows(AclOperation::ClusterAction));
        let detail = " to see those of other owners";
        (!is_admin).then(|| Gap::missing("DescribeTokens on all users", detail))
    }

    /// Returns the gap in topics or transactional ids, by asking a broker for names that the ACLs may hide. `acls` is `None`
    /// if the user may not read them.
    async fn gap_by_probing(&self, kind: ResourceType, acls: Option<&[Acl]>) -> Result<Option<Gap>, Error> {
        let mut probes = probes(kind, acls.unwrap_or_default());
        if kind == ResourceType::Topic {
            // A topic in the metadata is visible, so it needs no probe.
            let view = self.view();
            probes.retain(|probe| view.topic(&probe.name).is_none());
        }

        if let Some(probe) = self.first_denied(kind, &probes).await? {
            let listing =
                if kind == ResourceType::Topic { Listing::Topics } else { Listing::TransactionalIds };
            return Ok(Some(Gap::missing(&format!("Describe on all {}", listing.name()), &probe.detail)));
        }
        Ok(acls.is_none().then(|| Gap::missing(DESCRIBE_CLUSTER, " to check that no ACL hides any")))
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
                _ => self.hidden_transactional_ids(&names).await?,
            };
            if let Some(probe) = asked.iter().find(|probe| denied.contains(&probe.name)) {
                return Ok(Some(probe));
            }
            (probes, size) = (rest, (size * 16).min(NAMES_PER_REQUEST));
        }
        Ok(None)
    }

    pub(super) fn visibility(&self) -> MutexGuard<'_, Visibility> {
        self.inner.visibility.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns [`PROBE_NAME`], and a name for each pattern that can hide a resource from a user who may describe that name.
fn probes(kind: ResourceType, acls: &[Acl]) -> Vec<Probe> {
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
    let of_patterns: BTreeSet<Probe> = acls.filter(can_hide).map(probe).collect();
    std::iter::once(Probe { name: PROBE_NAME.to_owned(), detail: String::new() }).chain(of_patterns).collect()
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
        probes(ResourceType::Topic, &acls).into_iter().skip(1).map(|probe| probe.name).collect()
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
