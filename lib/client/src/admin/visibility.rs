//! Detects listings that may be incomplete. Kafka omits what a user may not describe, and reports no error.
//!
//! Every call that lists something runs the check, which costs one request on a cluster without an authorizer. The client
//! records the result, and also denied requests for data that callers treat as optional. A program can therefore report
//! all gaps in one place ([`Client::take_hidden`]).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use kr_kafka::acl::AclOperation;
use kr_wire::error_code::ErrorCode;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::probes::{AclAnswer, Extent, Gap, GapCause};
use super::{NameScope, ResourceType};
use crate::error::{Error, ErrorClass};
use crate::task_rights;
use crate::{BoxFuture, Client};

/// Time for which a result is reused. Commands that poll notice changed rights after this time.
const RESULT_MAX_AGE: Duration = Duration::from_secs(60);

/// Maximum duration of a check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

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
    /// True if the user only lacks a right on the whole cluster. Nothing that the command has named is known to be hidden.
    pub is_cluster_wide: bool,
    reason: String,
}

impl Hidden {
    fn from_gap(gap: Gap, listing: Listing, extent: &Extent) -> Self {
        let is_cluster_wide = *extent == Extent::Cluster
            && matches!(gap.cause, GapCause::NoWildcard | GapCause::NoClusterRight);

        // Brokers leave out the offsets of hidden topics without a denial, so no error names the rights on them.
        let mut reason = gap.reason;
        let on_topics = task_rights::including(AclOperation::Describe, ResourceType::Topic, None);
        if listing == Listing::CommittedOffsets && gap.needs.is_some() && on_topics == [AclOperation::Read] {
            reason += "; this command also needs Read on the topics of the group";
        }
        Self { subject: listing.name(), needs: gap.needs, is_cluster_wide, reason }
    }

    fn unread(subject: &'static str, reason: String) -> Self {
        Self { subject, needs: None, is_cluster_wide: false, reason }
    }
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

/// Results of the checks of one client.
#[derive(Debug, Default)]
pub(crate) struct Visibility {
    acls: BTreeMap<ResourceType, (Instant, AclAnswer)>,
    checked: BTreeMap<(ResourceType, Extent), (Instant, Option<Gap>)>,
    /// Gaps of the groups whose members read a hidden topic.
    pub(super) of_groups: BTreeMap<String, Hidden>,
    /// One permit for each type, so that a second caller waits for the result of the first.
    turns: BTreeMap<ResourceType, Arc<Semaphore>>,
    used: BTreeSet<(Listing, Extent)>,
    /// First denial for each subject and right.
    denied: BTreeMap<(&'static str, String), Hidden>,
    /// First reason for each subject that could not be read for another reason than a right.
    unread: BTreeMap<&'static str, String>,
    /// True if the last search for a broker that is up to date has failed.
    outdated: Option<Outdated>,
    /// True if that search could not learn the end of the metadata log.
    pub(super) is_quorum_hidden: bool,
}

impl Visibility {
    fn result(&self, listing: Listing, extent: &Extent) -> Option<Hidden> {
        let (_, gap) = self.checked.get(&(listing.filtered_by(), extent.clone()))?;
        Some(Hidden::from_gap(gap.clone()?, listing, extent))
    }

    /// Returns a recent answer for this type. A denial applies to all types, and another request would only be logged.
    fn recent_acls(&self, kind: ResourceType) -> Option<AclAnswer> {
        let mut recent = self.acls.iter().filter(|(_, (time, _))| time.elapsed() < RESULT_MAX_AGE);
        let (_, (_, answer)) =
            recent.find(|(known, (_, answer))| **known == kind || matches!(answer, AclAnswer::Denied))?;
        Some(answer.clone())
    }
}

impl Client {
    /// Returns the reason why a listing may be incomplete, or `None` if this user sees all of it.
    pub fn hidden(&self, listing: Listing) -> BoxFuture<'_, Option<Hidden>> {
        Box::pin(self.use_listing(listing, Extent::Cluster))
    }

    /// Like [`Client::hidden`], for the part of a listing within these scopes.
    pub async fn hidden_within(&self, listing: Listing, scopes: &[NameScope]) -> Option<Hidden> {
        if scopes.is_empty() {
            return None;
        }
        self.use_listing(listing, Extent::Named(scopes.to_vec())).await
    }

    /// Returns the first gap in the parts of a listing that were used since [`Client::take_hidden`]. Sends no request.
    pub fn hidden_so_far(&self, listing: Listing) -> Option<Hidden> {
        let visibility = self.visibility();
        visibility
            .used
            .iter()
            .filter(|(used, _)| *used == listing)
            .find_map(|(_, extent)| visibility.result(listing, extent))
    }

    /// Returns the reason why the positions that were read for a named group may lack some topics.
    pub async fn hidden_offsets_of(&self, group: &str) -> Option<Hidden> {
        match self.hidden_topic_of(group) {
            Some(hidden) => Some(hidden),
            None => self.use_listing(Listing::CommittedOffsets, Extent::Exceptions).await,
        }
    }

    /// Returns the gap if the members of a described group read a topic that this user cannot see.
    pub fn hidden_topic_of(&self, group: &str) -> Option<Hidden> {
        self.visibility().of_groups.get(group).cloned()
    }

    /// Returns the reason why committed offsets may be hidden. For named groups, that needs evidence: a user with rights on
    /// some topics usually has them on the topics of its own groups.
    pub async fn hidden_offsets(&self) -> Option<Hidden> {
        let is_of_all_groups = self.visibility().used.contains(&(Listing::Groups, Extent::Cluster));
        let extent = if is_of_all_groups { Extent::Cluster } else { Extent::Exceptions };
        self.use_listing(Listing::CommittedOffsets, extent).await
    }

    /// Sends the requests of [`Client::hidden_offsets`] early, and records no gap.
    pub async fn check_rights_to_offsets(&self) {
        self.check_visibility(ResourceType::Topic, Extent::Exceptions).await;
    }

    /// Records the hidden topic that the members of a group read, or that there is none.
    pub(super) fn set_hidden_topic(&self, group: &str, topic: Option<&str>) {
        const RIGHT: &str = "Describe on the topic";
        let mut visibility = self.visibility();
        let Some(topic) = topic else {
            visibility.of_groups.remove(group);
            return;
        };

        let gap = Gap::missing(
            GapCause::DeniedName,
            RIGHT,
            &format!(" \"{topic}\", which group \"{group}\" reads"),
        );
        let hidden = Hidden::from_gap(gap, Listing::CommittedOffsets, &Extent::Exceptions);
        visibility.denied.entry((hidden.subject, RIGHT.to_owned())).or_insert_with(|| hidden.clone());
        visibility.of_groups.insert(group.to_owned(), hidden);
    }

    /// Returns true if this user has rights on certain topics or prefixes, and not on all.
    pub async fn sees_only_own_topics(&self) -> bool {
        let gap = self.check_visibility(ResourceType::Topic, Extent::Cluster).await;
        if gap.is_none_or(|gap| gap.cause != GapCause::NoWildcard) {
            return false;
        }
        let knows_topics = || self.view().topics().next().is_some();
        knows_topics() || (self.visible_topics().await.is_ok() && knows_topics())
    }

    /// Returns true if a check could not read the ACLs. One of them may then hide a name within a prefix that seems complete.
    pub fn are_acls_hidden(&self) -> bool {
        self.visibility().acls.values().any(|(_, answer)| matches!(answer, AclAnswer::Denied))
    }

    async fn use_listing(&self, listing: Listing, extent: Extent) -> Option<Hidden> {
        self.visibility().used.insert((listing, extent.clone()));
        let gap = self.check_visibility(listing.filtered_by(), extent.clone()).await?;
        Some(Hidden::from_gap(gap, listing, &extent))
    }

    /// Runs a check, unless it has a recent result.
    fn check_visibility(&self, kind: ResourceType, extent: Extent) -> BoxFuture<'_, Option<Gap>> {
        Box::pin(async move {
            let turn = Arc::clone(
                self.visibility().turns.entry(kind).or_insert_with(|| Arc::new(Semaphore::new(1))),
            );
            let _turn = turn.acquire().await;
            let known = self.visibility().checked.get(&(kind, extent.clone())).cloned();
            // A check that failed is repeated at once.
            if let Some((time, gap)) = known
                && time.elapsed() < RESULT_MAX_AGE
                && gap.as_ref().is_none_or(|gap| gap.cause != GapCause::Unchecked)
            {
                return gap;
            }

            let check = async {
                let acls = self.cached_acls(kind).await?;
                self.find_gap(kind, &extent, &acls).await
            };
            let gap = match tokio::time::timeout(self.patience(CHECK_TIMEOUT), check).await {
                Ok(found) => found.unwrap_or_else(|error| Some(Gap::unchecked(error))),
                Err(_) => Some(Gap::unchecked("no broker answered in time")),
            };
            self.visibility().checked.insert((kind, extent), (Instant::now(), gap.clone()));
            gap
        })
    }

    async fn cached_acls(&self, kind: ResourceType) -> Result<AclAnswer, Error> {
        let recent = self.visibility().recent_acls(kind);
        if let Some(answer) = recent {
            return Ok(answer);
        }
        let answer = self.acls_to_probe(kind).await?;
        self.visibility().acls.insert(kind, (Instant::now(), answer.clone()));
        Ok(answer)
    }

    /// Returns the reason to doubt all data that brokers report, if the last [`Client::catch_up`] found no broker that is up
    /// to date. Sends no request.
    pub fn outdated(&self) -> Option<Hidden> {
        let when = match self.visibility().outdated? {
            Outdated::Failed => "",
            Outdated::Late => " in time",
        };
        let reason = format!("no broker confirms{when} that it is up to date with the controllers");
        Some(Hidden::unread("recent changes", reason))
    }

    pub(super) fn set_outdated(&self, outdated: Option<Outdated>) {
        self.visibility().outdated = outdated;
    }

    /// Records that data could not be read. `subject` names it, as a plural noun.
    pub fn note_gap(&self, subject: &'static str, reason: String) {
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

        let filtered = used.iter().filter_map(|(listing, extent)| visibility.result(*listing, extent));
        let unread = unread.into_iter().map(|(subject, reason)| Hidden::unread(subject, reason));
        filtered.chain(denied.into_values()).chain(unread).chain(outdated).collect()
    }

    /// Records the results that were denied, unanswered or unsupported, for a caller that goes on without them.
    pub fn note_failures<'a, T: 'a>(
        &self,
        subject: &'static str,
        results: impl IntoIterator<Item = &'a Result<T, Error>>,
    ) {
        for result in results {
            self.note_denials(subject, [result]);
            let Err(error) = result else { continue };

            // A request for several items reports a missing response with one of these codes for each.
            let is_unanswered =
                matches!(error.code(), Some(ErrorCode::NETWORK_EXCEPTION | ErrorCode::REQUEST_TIMED_OUT))
                    || matches!(error.class(), ErrorClass::Unreachable | ErrorClass::TimedOut);
            if is_unanswered || error.is_unsupported() {
                self.note_gap(subject, error.with_causes());
            }
        }
    }

    /// Records the results that were denied. `subject` names the data, as a plural noun.
    pub fn note_denials<'a, T: 'a>(
        &self,
        subject: &'static str,
        results: impl IntoIterator<Item = &'a Result<T, Error>>,
    ) {
        for error in results.into_iter().filter_map(|result| result.as_ref().err()) {
            if let Some(right) = error.required_right().map(|right| right.to_string()) {
                self.visibility().denied.entry((subject, right.clone())).or_insert_with(|| Hidden {
                    subject,
                    needs: Some(right),
                    is_cluster_wide: error.code() == Some(ErrorCode::CLUSTER_AUTHORIZATION_FAILED),
                    reason: error.to_string(),
                });
            }
        }
    }

    pub(super) fn visibility(&self) -> MutexGuard<'_, Visibility> {
        self.inner.visibility.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
