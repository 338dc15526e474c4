//! Quotas that limit the members of a group. Kafka reports their client ids, but not their users. Pure.

use kr_client::admin::GroupMember;
use kr_kafka::quota::{QuotaEntity, QuotaSubject, client_quota};
use kr_text::size::human_bytes;

use super::GroupEvidence;
use super::finding::{FindingId, GroupFinding, note};

const READ_RATE: &str = "consumer_byte_rate";

/// Bytes per second below which one fetch of a partition (1 MiB by default) takes longer than the time between two commits.
/// Such a quota is enough to explain a backlog. Many clusters have a higher one for all clients.
const LOW_RATE: f64 = 200.0 * 1024.0;

/// Size of a large record. A quota is no suspect if the group would stay below it even with such records.
const LARGE_RECORD_BYTES: f64 = 100.0 * 1024.0;

/// Quota that applies to the client id of a member.
pub(crate) struct ReadQuota<'a> {
    entity: &'a QuotaEntity,
    rate: f64,
}

impl<'a> ReadQuota<'a> {
    /// Returns the lowest quota of these members.
    fn lowest(case: &'a GroupEvidence, members: &[&GroupMember]) -> Option<Self> {
        let quotas = case.quotas.as_deref()?;
        let of_member = |member: &&GroupMember| {
            let subject = QuotaSubject { client_id: Some(&member.client_id), ..QuotaSubject::default() };
            client_quota(quotas, subject, READ_RATE).map(|(entity, rate)| Self { entity, rate })
        };
        members.iter().filter_map(of_member).min_by(|one, other| one.rate.total_cmp(&other.rate))
    }

    /// Returns the quota of these members if it is low enough to explain their backlog.
    pub fn explaining(case: &'a GroupEvidence, members: &[&GroupMember]) -> Option<Self> {
        Self::lowest(case, members).filter(|quota| quota.rate < LOW_RATE)
    }

    fn rate(&self) -> String {
        format!("{}/s", human_bytes(self.rate as u64))
    }

    pub fn reason(&self) -> String {
        format!("a quota of {} applies to it", self.rate())
    }

    pub fn evidence(&self) -> String {
        format!("{READ_RATE} of {} is {} for each broker", self.entity, self.rate())
    }

    pub fn advice() -> String {
        format!("raise {READ_RATE}, or let the group read less; see `kr quota list`")
    }
}

/// Describes a quota that may limit these members, although the facts do not show that it does.
pub(crate) fn possible_quota(case: &GroupEvidence, members: &[&GroupMember]) -> Option<String> {
    let read_in = |partition| Some(case.second.committed(partition)? - case.oldest().committed(partition)?);
    let read: i64 = case.second.positions.keys().filter_map(read_in).sum();
    let highest_rate = read as f64 * LARGE_RECORD_BYTES / case.seconds().max(1) as f64;
    if let Some(quota) = ReadQuota::lowest(case, members)
        && quota.rate <= highest_rate
    {
        return Some(format!("possibly a quota: {}", quota.evidence()));
    }

    let of_users = case.quotas.as_deref()?.iter().filter(|(entity, _)| entity.0.contains_key("user"));
    let rates =
        of_users.filter_map(|(entity, values)| Some(ReadQuota { entity, rate: *values.get(READ_RATE)? }));
    let lowest =
        rates.min_by(|one, other| one.rate.total_cmp(&other.rate)).filter(|quota| quota.rate < LOW_RATE)?;
    Some(format!("possibly a quota, as Kafka hides the users of members: {}", lowest.evidence()))
}

/// Notes a low quota of a group whose records wait.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let members: Vec<&GroupMember> = case.second.group.members.iter().collect();
    let quota = ReadQuota::explaining(case, &members)?;
    let found =
        note(FindingId::Quota, "a quota limits the group", vec![quota.evidence()], ReadQuota::advice())?;
    Some(found.because(Some(quota.reason())))
}
