//! A group reads more slowly than producers write. More members help only if a slow one has partitions to give away.

use kr_client::admin::{GroupMember, GroupType, TopicPartition};
use kr_kafka::finding::Severity;
use kr_text::count::counted;

use super::declaration::{GroupRule, Problem};
use super::late_group;
use crate::check_id::CheckId;
use crate::group::finding::{names, note, problem};
use crate::group::progress::{is_blocked, stalled_partitions};
use crate::group::quota::{ReadQuota, possible_quota};
use crate::group::{FindingId, GroupEvidence, GroupFinding, GroupProblem, Pace};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    280,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::Slow, FindingId::Quota, FindingId::NearLimit],
        explanation: Some("it is too slow"),
        title,
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::SlowGroup,
    severity: Severity::Warning,
    title: "group falls behind",
    fix: "process each record faster; `kr explain --group GROUP` says whether more members help",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::SlowGroup) },
};

/// Factor by which a hot partition gets more records than the average of the others in its topic.
const HOT_FACTOR: i64 = 3;

fn title(name: &str, problem: &GroupProblem) -> String {
    format!("{name} is too slow: {}", problem.reason.as_deref().unwrap_or("its lag grows"))
}

/// Partitions whose lag grows.
#[derive(Default)]
struct Growth<'a> {
    partitions: Vec<&'a TopicPartition>,
    owners: Vec<&'a GroupMember>,
    evidence: Vec<String>,
}

/// Finds partitions that the group reads more slowly than producers write.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let Growth { partitions, owners, mut evidence } = growing(case, Pace::FallsBehind);
    if partitions.is_empty() || case.is_catching_up() {
        return None;
    }
    let what = format!("{}: growing lag", counted(partitions.len(), "partition"));

    let (reason, advice) = match ReadQuota::explaining(case, &owners) {
        Some(quota) => {
            evidence.insert(0, quota.evidence());
            (Some(quota.reason()), quota.advice())
        }
        None => {
            evidence.splice(1..1, possible_quota(case, &owners));
            let (reason, step) = bottleneck(case, &partitions, &owners);
            let command = match hot_partition(case, &partitions) {
                Some((hot, _)) => {
                    format!(
                        "topic analyze {}",
                        kr_text::shell::operand_with(&hot.topic, &format!("-p {}", hot.partition))
                    )
                }
                None => format!("group describe {}", case.operand()),
            };
            (reason, format!("{step}; see `kr {command}`"))
        }
    };
    Some(problem(FindingId::Slow, what, evidence, advice)?.because(reason).blaming(owners))
}

/// Returns the only slow partition with its share of the records in percent, if it gets far more than the others.
fn hot_partition<'a>(case: &GroupEvidence, slow: &[&'a TopicPartition]) -> Option<(&'a TopicPartition, i64)> {
    match slow {
        [only] if case.second.group.group_type != GroupType::Share => Some((only, share_if_hot(case, only)?)),
        _ => None,
    }
}

/// Returns what limits the slow members, if the assignment shows it, and the step that helps.
fn bottleneck(
    case: &GroupEvidence,
    partitions: &[&TopicPartition],
    owners: &[&GroupMember],
) -> (Option<String>, &'static str) {
    let group = &case.second.group;
    if group.group_type == GroupType::Share {
        return (None, "add members, or process each record faster");
    }
    if let Some((only, percent)) = hot_partition(case, partitions) {
        let reason = format!("{only} gets {percent}% of its topic's records");
        return (
            Some(reason),
            "only one member can read a partition: spread the keys, or process each record faster",
        );
    }

    let has = |member: &GroupMember| member.assignment.as_ref().map(Vec::len);
    if owners.is_empty() {
        return (None, "process each record faster");
    }
    if owners.iter().any(|owner| has(owner) != Some(1)) {
        return (None, "add members, up to the number of partitions, or process each record faster");
    }

    let idle = group.members.iter().filter(|member| has(member) == Some(0)).count();
    let reason = (idle > 0).then(|| format!("too few partitions leave {} idle", counted(idle, "member")));
    (reason, "each slow member has only one partition: process each record faster, or add partitions")
}

/// Returns the share of a partition in the new records of its topic, in percent, if it gets far more than the others.
fn share_if_hot(case: &GroupEvidence, partition: &TopicPartition) -> Option<i64> {
    let written = |partition: &TopicPartition| {
        Some(case.second.log(partition).end? - case.oldest().log(partition).end?)
    };
    let siblings =
        case.second.positions.keys().filter(|other| other.topic == partition.topic && *other != partition);
    let others: Vec<i64> = siblings.map(written).collect::<Option<_>>()?;

    let own = written(partition)?;
    let rest: i64 = others.iter().sum();
    let average = rest.checked_div(i64::try_from(others.len()).ok()?)?;
    (own > 0 && rest >= 0 && own >= HOT_FACTOR * average).then(|| own * 100 / (own + rest))
}

/// Finds partitions with a backlog whose growth the times of the commits may explain.
pub(crate) fn behind(case: &GroupEvidence) -> Option<GroupFinding> {
    let Growth { evidence, .. } = growing(case, Pace::Behind);
    note(
        FindingId::Behind,
        format!("{}: a backlog that may be growing", counted(evidence.len(), "partition")),
        evidence,
        format!(
            "the lag also varies between two commits; watch it for longer: `kr explain {} --interval 30s`",
            kr_text::shell::option("--group", &case.second.group.id)
        ),
    )
}

/// Notes a group that is read, but has used half of its limit and does not gain on the producers.
pub(crate) fn near_limit(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    if seen.group.members.is_empty() || case.is_catching_up() || late_group::alarm(case).is_some() {
        return None;
    }

    let stays_behind =
        |partition: &&TopicPartition| case.has_moved(partition) && !Pace::gains(&case.samples(partition));
    let behind = late_group::near_limit(case).filter(stays_behind);
    let found = note(
        FindingId::NearLimit,
        "the group has used half of its limit",
        behind.map(|partition| late_group::describe_wait(seen, partition)).collect(),
        format!(
            "add members, or process each record faster; see `kr group lag {}`",
            case.operand_with("--time")
        ),
    )?;
    Some(found.because(Some("it does not catch up".to_owned())))
}

/// Returns the partitions that the group reads at this pace while their lag grows.
fn growing(case: &GroupEvidence, pace: Pace) -> Growth<'_> {
    let seen = &case.second;
    let mut growth = Growth::default();
    if seen.total().exact() == Some(0) || case.seconds() == 0 || case.was_paused() {
        return growth;
    }

    let assigned = seen.assigned();
    for partition in seen.positions.keys() {
        let Some(rates) = describe_rates(case, partition, pace) else { continue };
        let owners = assigned.get(partition);
        let readers = owners.map(|owners| format!("; read by {}", names(owners))).unwrap_or_default();
        growth.partitions.push(partition);
        growth.owners.extend(owners.into_iter().flatten());
        growth.evidence.push(format!("{partition}: {rates}{readers}"));
    }

    // Partitions that wait for their turn are a problem only while the whole group falls behind.
    let has_grown = seen.total().at_least() > case.oldest().total().at_least();
    if has_grown == (pace == Pace::FallsBehind) {
        for stalled in stalled_partitions(case).into_iter().filter(|stalled| stalled.is_waiting) {
            growth.partitions.push(stalled.partition);
            growth.evidence.push(stalled.describe(case));
            growth.owners.extend(stalled.owners);
        }
    }
    growth
}

/// Describes how fast a partition is read and written, if its lag grows at this pace.
fn describe_rates(case: &GroupEvidence, partition: &TopicPartition, pace: Pace) -> Option<String> {
    let samples = case.samples(partition);
    let before = samples.first()?;
    let after = samples.last()?;
    let is_growing = case.has_moved(partition) && after.lag > before.lag && Pace::of(&samples) == Some(pace);
    if !is_growing || case.observations().any(|seen| is_blocked(seen, partition)) {
        return None;
    }

    let seconds = case.seconds() as f64;
    let written = (after.end - before.end) as f64 / seconds;
    let read = (after.end - after.lag - (before.end - before.lag)) as f64 / seconds;
    let digits = usize::from(written < 10.0);
    Some(format!(
        "reads {read:.digits$}/s, producers write {written:.digits$}/s, lag {} -> {}",
        before.lag, after.lag
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;
    use kr_wire::ids::Offset;

    #[test]
    fn progressing_group_with_growing_lag_is_slow() {
        let case = watched([(4, 10), (16, 70), (28, 130)]);
        assert_eq!(diagnosis(&case), ("slow", vec!["!slow".to_owned()]));
        let evidence = &case.findings()[0].evidence;
        assert_eq!(
            evidence,
            &["t-0: reads 2/s, producers write 10/s, lag 6 -> 102; read by client-a at /10.0.0.1"]
        );
    }

    #[test]
    fn lag_that_grows_between_two_commits_is_not_slow() {
        assert_eq!(diagnosis(&watched([(0, 10), (50, 70), (100, 130)])), ("working", vec![]));
        let with_backlog = watched([(0, 9_010), (50, 9_070), (100, 9_130)]);
        assert_eq!(diagnosis(&with_backlog), ("working", vec!["behind".to_owned()]));
    }

    #[test]
    fn members_that_wait_for_a_classic_rebalance_are_not_slow() {
        let mut group = Watched::default();
        group.see(100, "Stable", vec![member("a", &[0])], &[100]);
        group.see(110, "PreparingRebalance", vec![member("a", &[0])], &[101]);
        assert_eq!(
            found(&group.see(120, "PreparingRebalance", vec![member("a", &[0])], &[101])),
            ["!rebalancing"]
        );
    }

    /// Returns a group of these members that reads two partitions at a fifth of the speed of its producers.
    fn slow_group(members: &[GroupMember]) -> GroupEvidence {
        let mut group = Watched::default();
        let [.., case] =
            [100, 110, 120].map(|second| group.see(second, "Stable", members.to_vec(), &[second / 5; 2]));
        case
    }

    #[test]
    fn more_members_are_advised_only_if_they_would_get_a_partition() {
        let shared = slow_group(&[member("a", &[0, 1])]).findings().remove(0);
        assert!(shared.advice.starts_with("add members"), "{shared:?}");

        let crowded =
            slow_group(&[member("a", &[0]), member("b", &[1]), member("c", &[])]).findings().remove(0);
        assert!(!crowded.advice.contains("add members"), "{crowded:?}");
        assert_eq!(crowded.reason.as_deref(), Some("too few partitions leave 1 member idle"));
    }

    #[test]
    fn hot_partition_is_named() {
        let mut case = slow_group(&[member("a", &[0]), member("b", &[1])]);
        assert_eq!(case.findings()[0].reason, None);

        for seen in case.earlier.iter_mut().chain([&mut case.first, &mut case.second]) {
            let quiet = seen.positions.get_mut(&topic_partition(1)).unwrap();
            quiet.log.end = quiet.offset();
            quiet.log.stable_end = Some(Offset(i64::MAX));
        }
        assert_eq!(case.findings()[0].reason.as_deref(), Some("t-0 gets 83% of its topic's records"));
    }
}
