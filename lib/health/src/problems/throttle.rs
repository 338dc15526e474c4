//! A replication throttle holds followers back. It can be set on their side, or on that of their leader.

use kr_text::size::human_bytes;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::links::{Explained, Link, Links};

pub(super) const PROBLEM: Problem = Problem::of_cluster(140, &[CheckId::StaleThrottle]);

pub(crate) fn find(facts: &Facts, links: &Links<'_>) -> Option<Explained> {
    for (link, partitions) in &links.lagging {
        for partition in partitions {
            let topic = &*partition.name.topic;
            let id = partition.name.partition;
            if let Some(rate) = facts.follower_throttle(topic, id, link.follower) {
                return Some(of_follower(facts, *link, rate, links));
            }
            if let Some(rate) = facts.leader_throttle(topic, id, link.leader) {
                return Some(of_leader(facts, *link, rate, links));
            }
        }
    }
    None
}

/// Advises to remove the throttle only if it is stale.
fn advice(facts: &Facts) -> &'static str {
    match facts.under_way.if_complete() {
        _ if !facts.standing_throttles.0.is_empty() => "raise the throttle; see `kr throttle list`",
        Some(moving) if moving.is_empty() => "raise the throttle, or remove it: `kr throttle clear --stale`",
        _ => "raise the throttle, which a reassignment may need; see `kr throttle list`",
    }
}

fn of_follower(facts: &Facts, Link { follower, .. }: Link, rate: u64, links: &Links<'_>) -> Explained {
    let name = format!("broker {follower}");
    let cause = Cause::new(CauseKind::Throttle, &name, format!("a replication throttle holds {name} back"))
        .because([format!("its replicas that are out of sync may copy {}/s", human_bytes(rate))])
        .then(advice(facts));
    links.explain(cause.on([follower]), |link| link.follower == follower)
}

fn of_leader(facts: &Facts, Link { leader, .. }: Link, rate: u64, links: &Links<'_>) -> Explained {
    let name = format!("broker {leader}");
    let cause = Cause::new(
        CauseKind::Throttle,
        &name,
        format!("a replication throttle holds the followers of {name} back"),
    )
    .because([format!("it sends {}/s to replicas that are out of sync", human_bytes(rate))])
    .then(advice(facts));
    links.explain(cause.on([leader]), |link| link.leader == leader)
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, PartitionId};

    use crate::CauseKind::{SlowLink, Throttle};
    use crate::checks::tests::settings;
    use crate::diagnose;
    use crate::diagnose::tests::lagging;

    #[test]
    fn throttle_is_the_cause_only_for_the_listed_replicas() {
        let mut facts = lagging(&[(2, 1)]);
        facts
            .nodes
            .configs
            .insert(NodeId(2), settings(&[("follower.replication.throttled.rate", "1000", true)]));
        for (listed, kind) in
            [("0:2", Throttle), ("4:2, 0:2", Throttle), ("*", Throttle), ("0:1", SlowLink), ("", SlowLink)]
        {
            facts.nodes.throttled.insert("orders".to_owned(), listed.to_owned());
            assert_eq!(diagnose(&facts)[0].kind, kind, "{listed}");
            assert_eq!(facts.follower_throttle("orders", PartitionId(0), NodeId(3)), None);
        }
    }

    #[test]
    fn throttle_of_the_leader_is_no_slow_link() {
        let mut facts = lagging(&[(2, 1)]);
        facts
            .nodes
            .configs
            .insert(NodeId(1), settings(&[("leader.replication.throttled.rate", "1000", true)]));
        for (listed, kind) in [("0:1", Throttle), ("*", Throttle), ("0:2", SlowLink)] {
            facts.nodes.throttled_leaders.insert("orders".to_owned(), listed.to_owned());
            assert_eq!(diagnose(&facts)[0].kind, kind, "{listed}");
        }
    }

    #[test]
    fn throttle_that_a_reassignment_needs_is_not_to_be_removed() {
        let mut facts = lagging(&[(2, 1)]);
        assert!(super::advice(&facts).contains("clear --stale"));

        crate::checks::tests::moving(&mut facts, 4);
        assert!(!super::advice(&facts).contains("clear"));
    }
}
