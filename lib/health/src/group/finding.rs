//! One finding about a group.

use kr_client::admin::GroupMember;
use kr_text::list::{first_few, remainder};

/// Maximum number of partitions in the evidence of a finding.
const EVIDENCE_MAX: usize = 10;

kr_text::named_enum! {
    /// Kind of finding.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum FindingId {
        /// The group has no members and commits nothing, but has unread records.
        NoMembers = "no-members",
        /// A Kafka Streams group waits for its topics.
        NotReady = "not-ready",
        /// Members are replaced again and again, or the same members keep rebalancing.
        RebalanceLoop = "rebalance-loop",
        /// The group is in this state, or its epoch changed between the observations.
        Rebalancing = "rebalancing",
        /// Members joined or left between the observations.
        MembersChanged = "members-changed",
        /// A member is behind the group's epoch in both observations.
        Reconciling = "reconciling",
        /// A partition has no leader, or does not exist.
        NoLeader = "no-leader",
        /// The end offset of a partition is unavailable for another reason.
        Unreadable = "unreadable",
        /// The user may not see all topics.
        HiddenTopics = "hidden-topics",
        /// The committed offset is before the start of the log, or after its end.
        OutOfRange = "out-of-range",
        /// The group does not catch up, and retention is about to delete its oldest unread record.
        Expiring = "expiring",
        /// Nobody reads a partition of a topic that the group reads.
        Unassigned = "unassigned",
        /// Everything up to the last stable offset was read, and an open transaction blocks the rest.
        Blocked = "blocked",
        /// A partition had unread records, and its committed offset did not change since.
        Stuck = "stuck",
        /// The committed offset increased, but the lag grew by more than the time between commits explains.
        Slow = "slow",
        /// The same with less growth, in a partition with older unread records.
        Behind = "behind",
        /// Records wait, and the members read as fast as a quota allows.
        Quota = "quota",
        /// Records wait, but for less than the known time between two commits.
        CommitsRarely = "commits-rarely",
        /// The group has committed offsets in topics that no member reads.
        AbandonedTopics = "abandoned-topics",
        /// A partition has records, but no committed offset.
        NeverCommitted = "never-committed",
        /// There are more members than partitions.
        IdleMembers = "idle-members",
        /// A record has waited longer than the limit of the group.
        Late = "late",
        /// The same, but the backlog keeps falling.
        CatchingUp = "catching-up",
        /// The user may not read the only offset after the commit, which may be a transaction marker.
        UnknownWait = "unknown-wait",
        /// Only a running view can tell whether the group is late.
        NeedsWatching = "needs-watching",
        /// Records have waited for half of the limit, and the group does not catch up.
        NearLimit = "near-limit",
        /// The group waits for the commit of a transaction whose producer is writing.
        LiveTransaction = "live-transaction",
    }

    /// Returns the stable name in output.
    pub fn name;
}

/// Problem of a group, or a fact that is worth knowing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupFinding {
    /// Kind of finding.
    pub id: FindingId,
    /// True if the group is not consuming as it should.
    pub is_problem: bool,
    /// True if somebody should act. Only a late group, lost records and expiring records are alarms.
    pub is_alarm: bool,
    /// Title.
    pub what: String,
    /// Supporting values.
    pub evidence: Vec<String>,
    /// Suggested fix.
    pub advice: String,
    /// Explanation in a few words, if there is evidence for one.
    pub reason: Option<String>,
    /// Ids of the members that cause it.
    pub members: Vec<String>,
}

impl GroupFinding {
    /// Sets the explanation.
    pub(crate) fn because(self, reason: Option<String>) -> Self {
        Self { reason, ..self }
    }

    /// Sets the members that cause the finding.
    pub(crate) fn blaming<'a>(self, members: impl IntoIterator<Item = &'a GroupMember>) -> Self {
        let mut members: Vec<String> = members.into_iter().map(|member| member.id.clone()).collect();
        members.sort_unstable();
        members.dedup();
        Self { members, ..self }
    }
}

/// Returns a problem, or `None` without evidence for it. Long evidence is shortened.
pub(crate) fn problem(
    id: FindingId,
    what: impl Into<String>,
    evidence: Vec<String>,
    advice: impl Into<String>,
) -> Option<GroupFinding> {
    (!evidence.is_empty()).then(|| GroupFinding {
        id,
        is_problem: true,
        is_alarm: false,
        what: what.into(),
        evidence: truncate_evidence(evidence),
        advice: advice.into(),
        reason: None,
        members: Vec::new(),
    })
}

/// Like [`problem`], for a finding that is only worth knowing.
pub(crate) fn note(
    id: FindingId,
    what: impl Into<String>,
    evidence: Vec<String>,
    advice: impl Into<String>,
) -> Option<GroupFinding> {
    Some(GroupFinding { is_problem: false, ..problem(id, what, evidence, advice)? })
}

/// Shortens a list, and counts the rest in its last entry.
pub(crate) fn truncate_evidence(mut evidence: Vec<String>) -> Vec<String> {
    let more = evidence.len().saturating_sub(EVIDENCE_MAX);
    evidence.truncate(EVIDENCE_MAX);
    evidence.extend(remainder(more));
    evidence
}

/// Joins the names of members.
pub(crate) fn names(members: &[&GroupMember]) -> String {
    first_few(members.iter().map(|member| member.describe()), EVIDENCE_MAX)
}
