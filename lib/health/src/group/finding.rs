//! One finding about a group. The rules that produce them are listed in [`super::findings`].

use kr_client::admin::GroupMember;

/// Maximum number of partitions in the evidence of a finding.
const EVIDENCE_MAX: usize = 10;

/// Problem of a group, or a fact that is worth knowing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupFinding {
    /// Stable identifier of the finding.
    pub id: &'static str,
    /// True if the group is not consuming as it should.
    pub is_problem: bool,
    /// Title.
    pub what: String,
    /// Supporting values.
    pub evidence: Vec<String>,
    /// Suggested fix.
    pub advice: &'static str,
    /// Ids of the members that cause it.
    pub members: Vec<String>,
}

impl GroupFinding {
    /// Sets the members that cause the finding.
    pub(super) fn blaming<'a>(self, members: impl IntoIterator<Item = &'a GroupMember>) -> Self {
        let mut members: Vec<String> = members.into_iter().map(|member| member.id.clone()).collect();
        members.sort_unstable();
        members.dedup();
        Self { members, ..self }
    }
}

/// Returns a problem, or `None` without evidence for it. Long evidence is shortened.
pub(super) fn problem(
    id: &'static str,
    what: impl Into<String>,
    evidence: Vec<String>,
    advice: &'static str,
) -> Option<GroupFinding> {
    (!evidence.is_empty()).then(|| GroupFinding {
        id,
        is_problem: true,
        what: what.into(),
        evidence: truncate_evidence(evidence),
        advice,
        members: Vec::new(),
    })
}

/// Like [`problem`], for a finding that is only worth knowing.
pub(super) fn note(
    id: &'static str,
    what: impl Into<String>,
    evidence: Vec<String>,
    advice: &'static str,
) -> Option<GroupFinding> {
    Some(GroupFinding { is_problem: false, ..problem(id, what, evidence, advice)? })
}

/// Shortens a list, and counts the rest in its last entry.
pub(super) fn truncate_evidence(mut evidence: Vec<String>) -> Vec<String> {
    let more = evidence.len().saturating_sub(EVIDENCE_MAX);
    evidence.truncate(EVIDENCE_MAX);
    if more > 0 {
        evidence.push(format!("and {more} more"));
    }
    evidence
}

/// Joins the names of members.
pub(super) fn names(members: &[&GroupMember]) -> String {
    truncate_evidence(members.iter().map(|member| member.describe()).collect()).join(", ")
}
