//! Compares the speed of a group with the quotas of its members. Kafka reports their client ids, but not their users. Pure.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use kr_client::admin::{GroupMember, TopicPartition};
use kr_kafka::quota::{QuotaEntity, QuotaSubject, client_quota};
use kr_maps::CollectMap;
use kr_text::size::human_bytes;

use super::finding::{FindingId, GroupFinding, note};
use super::{GroupEvidence, NextRecord};

const READ_RATE: &str = "consumer_byte_rate";

/// Share of its quota at which a client is limited by it. A broker allows a burst before it begins to throttle.
const AT_QUOTA: RangeInclusive<f64> = 0.7..=4.0;
/// The same for the quota of a user, which only the speed connects with the group.
const AT_QUOTA_OF_USER: RangeInclusive<f64> = 0.8..=1.25;

/// Age from which an earlier commit says nothing about the current speed.
const BASE_AGE_MAX_MS: i64 = 600_000;

/// Quota that may apply to some members.
pub(crate) struct ReadQuota<'a> {
    entity: &'a QuotaEntity,
    /// Bytes per second that it allows for each broker.
    rate: f64,
    /// Bytes per second that the members read from their busiest broker, if they were seen to read any.
    speed: Option<f64>,
}

impl<'a> ReadQuota<'a> {
    /// Returns the quotas of the client ids of these members, and those of all users.
    fn candidates(case: &'a GroupEvidence, members: &[&GroupMember]) -> Vec<Self> {
        let Some(quotas) = case.quotas.as_deref() else { return Vec::new() };
        let all = &case.second.group.members;
        let mut by_client: BTreeMap<&str, Vec<&GroupMember>> =
            members.iter().map(|member| (member.client_id.as_str(), Vec::new())).collect_map();
        for member in all {
            by_client.get_mut(member.client_id.as_str()).into_iter().for_each(|sharing| sharing.push(member));
        }

        let mut found = Vec::new();
        for (client_id, sharing) in by_client {
            let subject = QuotaSubject { client_id: Some(client_id), ..QuotaSubject::default() };
            let quota = client_quota(quotas, subject, READ_RATE);
            found.extend(quota.map(|(entity, rate)| Self { entity, rate, speed: speed(case, sharing) }));
        }

        let of_users = quotas.iter().filter(|(entity, _)| entity.0.contains_key("user"));
        let speed = speed(case, all.iter().collect());
        found.extend(
            of_users
                .filter_map(|(entity, values)| Some(Self { entity, rate: *values.get(READ_RATE)?, speed })),
        );
        found
    }

    /// Returns the quota that these members use up.
    pub fn explaining(case: &'a GroupEvidence, members: &[&GroupMember]) -> Option<Self> {
        Self::candidates(case, members).into_iter().find(|quota| {
            let shares = if quota.is_of_user() { AT_QUOTA_OF_USER } else { AT_QUOTA };
            quota.speed.is_some_and(|speed| shares.contains(&(speed / quota.rate)))
        })
    }

    fn is_of_user(&self) -> bool {
        self.entity.0.contains_key("user")
    }

    pub fn reason(&self) -> String {
        if self.is_of_user() {
            format!("it reads as fast as the quota of {} allows", self.entity)
        } else {
            format!("a quota of {} limits it", per_second(self.rate))
        }
    }

    pub fn evidence(&self) -> String {
        let speed =
            self.speed.map(|speed| format!(", and it reads {}", per_second(speed))).unwrap_or_default();
        format!("{READ_RATE} of {} is {} for each broker{speed}", self.entity, per_second(self.rate))
    }

    pub fn advice(&self) -> String {
        let condition = if self.is_of_user() { "if its members authenticate as that user, " } else { "" };
        format!("{condition}raise {READ_RATE}, or let the group read less; see `kr quota list`")
    }
}

fn per_second(bytes: f64) -> String {
    format!("{}/s", human_bytes(bytes as u64))
}

/// Returns the bytes per second that members read from their busiest broker. The unread records show the size of one.
fn speed(case: &GroupEvidence, members: Vec<&GroupMember>) -> Option<f64> {
    let size_in =
        |partition: &TopicPartition| match case.second.times.partitions.get(partition)?.next.as_ref()? {
            NextRecord::Found(record) => Some(record.bytes_per_offset as f64),
            NextRecord::Missing | NextRecord::Denied { .. } => None,
        };
    let partitions =
        Vec::from_iter(members.into_iter().flat_map(|member| member.assignment.iter().flatten()));
    let sizes_by_topic: BTreeMap<&str, f64> = partitions
        .iter()
        .filter_map(|partition| Some((&*partition.topic, size_in(partition)?)))
        .collect_map();

    let mut by_broker = BTreeMap::new();
    for partition in partitions {
        let size = size_in(partition).or_else(|| sizes_by_topic.get(&*partition.topic).copied());
        let bytes =
            size.zip(records_per_second(case, partition)).map_or(0.0, |(size, records)| size * records);
        *by_broker.entry(case.leaders.get(partition)).or_insert(0.0) += bytes;
    }
    by_broker.into_values().reduce(f64::max).filter(|bytes| *bytes > 0.0)
}

/// Measures from an earlier commit if one is known, and otherwise from the oldest observation.
fn records_per_second(case: &GroupEvidence, partition: &TopicPartition) -> Option<f64> {
    let (seen, oldest) = (&case.second, case.oldest());
    let pace = seen.times.partitions.get(partition)?.pace;
    let base = pace.base.filter(|(at_ms, _)| seen.at_ms - at_ms < BASE_AGE_MAX_MS);
    let (span_ms, from) = match base.zip(pace.last_ms) {
        // A throttled member pauses for about as long as its last fetch was worth.
        Some(((at_ms, offset), last_ms)) => ((last_ms - at_ms).max((seen.at_ms - at_ms) / 2), offset),
        None => (seen.at_ms - oldest.at_ms, oldest.committed(partition)?),
    };
    let records = seen.committed(partition)?.0.saturating_sub(from.0);
    (span_ms > 0 && records >= 0).then(|| records as f64 * 1000.0 / span_ms as f64)
}

/// Returns true if a quota may apply to a member, so that the speed of the group is worth measuring.
pub(super) fn may_apply(case: &GroupEvidence) -> bool {
    !ReadQuota::candidates(case, &Vec::from_iter(&case.second.group.members)).is_empty()
}

/// Describes the lowest quota of the client ids of these members, if their speed is unknown.
pub(crate) fn possible_quota(case: &GroupEvidence, members: &[&GroupMember]) -> Option<String> {
    let unmeasured = ReadQuota::candidates(case, members)
        .into_iter()
        .filter(|quota| quota.speed.is_none() && !quota.is_of_user());
    let lowest = unmeasured.min_by(|one, other| one.rate.total_cmp(&other.rate))?;
    Some(format!("it has a quota, but its speed is unknown: {}", lowest.evidence()))
}

/// Notes the quota that limits a group whose records wait.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let members: Vec<&GroupMember> = case.second.group.members.iter().collect();
    let quota = ReadQuota::explaining(case, &members)?;
    let found = note(
        FindingId::Quota,
        "the group reads as fast as a quota allows",
        vec![quota.evidence()],
        quota.advice(),
    )?;
    Some(found.because(Some(quota.reason())))
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, Offset};

    use super::*;
    use crate::group::scenarios::*;
    use crate::{GroupChange, GroupPast};

    /// Returns a member that reads 200 bytes per second from each of two partitions.
    fn slow_reader() -> GroupEvidence {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        let [.., case] = [100, 110, 120]
            .map(|second| group.see(second, "Stable", vec![member("a", &[0, 1])], &[second / 5; 2]));
        case
    }

    #[test]
    fn quota_is_the_reason_only_if_the_members_use_it_up_at_one_broker() {
        for (client_id, rate, leaders, is_reason) in [
            ("client-a", 400.0, [1, 1], true),
            ("client-a", 400.0, [1, 2], false),
            ("client-a", 200.0, [1, 2], true),
            ("client-a", 2_048.0, [1, 1], false),
            ("client-a", 20.0, [1, 1], false),
            ("other", 400.0, [1, 1], false),
        ] {
            let mut case = slow_reader();
            case.quotas = Some(read_quota(client_id, rate).into());
            case.leaders.extend([0, 1].map(topic_partition).into_iter().zip(leaders.map(NodeId)));
            assert_eq!(case.findings()[0].reason.is_some(), is_reason, "{client_id} {rate} {leaders:?}");
        }
    }

    #[test]
    fn standstill_is_due_to_a_quota_only_while_the_last_fetch_explains_it() {
        for (now, is_reason) in [(1_050, true), (1_400, false)] {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let [.., mut case] = [now - 20, now - 10, now]
                .map(|second| group.see(second, "Stable", vec![member("a", &[0])], &[200]));
            case.quotas = Some(read_quota("client-a", 1_000.0).into());
            assert!(case.findings().iter().all(|finding| finding.reason.is_none()));

            let commit =
                |(at_ms, offset)| (at_ms, GroupChange::Committed(topic_partition(0), Offset(offset)));
            case.add_past(&GroupPast {
                since_ms: 0,
                changes: [(900_000, 1_000), (1_000_000, 2_000)].map(commit).into(),
            });
            assert_eq!(find(&case).is_some(), is_reason, "{now}");
        }
    }
}
