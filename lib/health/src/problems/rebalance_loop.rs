//! A group rebalances again and again. `group/churn.rs` counts the rounds, and `group/restarts.rs` recognizes a crash loop.

use kr_kafka::finding::Severity;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::problem;
use crate::group::{FindingId, GroupEvidence, GroupFinding};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{GROUP_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    215,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::RebalanceLoop],
        explanation: Some("it is in a rebalance loop"),
        title: |name, _| format!("{name} is in a rebalance loop"),
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::RebalanceLoop,
    severity: Severity::Warning,
    title: "group is in a rebalance loop",
    fix: "look in the logs of its clients for crashes, and for polls that exceed max.poll.interval.ms",
    rule: Rule { needs: GROUP_DATA, judge: |facts| problems(facts, CauseKind::RebalanceLoop) },
};

pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let rounds = case.second.times.churn.describe_loop(case.second.at_ms);
    if case.restarts_without_commit() {
        let mut evidence = vec!["its members are replaced again and again, before they commit".to_owned()];
        evidence.extend(rounds);
        let advice = format!(
            "look in the logs of the clients for crashes, kills, or polls that exceed max.poll.interval.ms; `kr group peek {}` shows the records at which they start",
            case.operand()
        );
        return problem(FindingId::RebalanceLoop, "the group keeps restarting", evidence, advice);
    }

    let advice = format!(
        "look in the logs of the clients for crashes, polls that exceed max.poll.interval.ms, or a shared group.instance.id; `kr group describe {}` lists them",
        case.operand()
    );
    problem(FindingId::RebalanceLoop, "the group is in a rebalance loop", vec![rounds?], advice)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;

    #[test]
    fn only_members_that_keep_being_replaced_make_a_loop() {
        for (what, steps, interval_s, commits, is_loop) in [
            ("crashes", "ha,hb,hc", 2, true, true),
            ("slow polls", "ha,h,hb,h,hc,h", 150, true, true),
            ("only member never commits", "a,,b,,c", 5, false, true),
            ("repaired", "ha,hb,hc,hc,hc,hc,hc", 10, true, false),
            ("deployment", "abc,bc,bcx,cx,cxy,xy,xyz", 2, true, false),
            ("deployment that starts new members first", "ab,abx,bx,bxy,xy", 2, true, false),
            ("deployment and rollback", "ab,bx,xy,yc,cd", 30, true, false),
            ("batch job", "ab,b,,cd,d,,ef,f", 2, true, false),
        ] {
            let problem = with_members(steps, interval_s, commits).problem;
            assert_eq!(
                problem.is_some_and(|problem| problem.behaviour() == CauseKind::RebalanceLoop),
                is_loop,
                "{what}"
            );
        }
        let evidence = with_members("ha,hb,hc", 2, true).problem.unwrap().evidence;
        assert_eq!(evidence, ["client-b at /10.0.0.1 keeps leaving and joining: at least 2 times"]);
    }

    #[test]
    fn loop_is_a_note_until_it_explains_a_late_group() {
        assert!(!with_members("ha,h,hb,h,hc,h", 17, false).has_alarm());

        let late = with_members("ha,h,hb,h,hc,h", 150, false).problem.unwrap();
        assert_eq!((late.kind, late.explanation), (CauseKind::LateGroup, Some(CauseKind::RebalanceLoop)));
    }

    #[test]
    fn repeated_deployments_of_static_members_are_no_loop() {
        let mut group = Watched::default();
        for second in (0..600).step_by(5) {
            let members = [0, 1, 2].map(|index| {
                let mut instance =
                    member(&format!("{index}-{}", (second + 25 * i64::from(index)) / 75), &[index]);
                instance.instance_id = Some(format!("shop-{index}"));
                instance
            });
            assert_eq!(find(&group.see(second, "Stable", members.into(), &[second; 3])), None, "{second}");
        }
    }

    #[test]
    fn instances_that_fence_each_other_make_a_loop() {
        let mut group = Watched::default();
        let [.., case] = [10, 20, 30].map(|second| {
            let mut instance = member(&second.to_string(), &[0]);
            instance.instance_id = Some("shop-0".to_owned());
            group.see(second, "Stable", vec![instance], &[second])
        });
        assert_eq!(found(&case), ["!rebalance-loop"]);
    }
}
