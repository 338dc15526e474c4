//! Checks of reassignments, throttles, groups and transactions.

use std::collections::BTreeSet;

use kr_client::admin::ConfigTarget;
use kr_kafka::finding::Severity;
use kr_kafka::throttle_keys::{RATES, REPLICAS};
use kr_text::count::counted;

use super::check::{Check, Rule, Symptom};
use super::groups::GROUP_DATA;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::is_rebalancing;
use crate::target::Target;
use crate::throttle_needs::ThrottleNeeds;

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: CheckId::Reassigning,
        severity: Severity::Information,
        title: "partitions are being reassigned",
        fix: "show the progress with `kr reassign status`",
        rule: Rule {
            needs: &[Data::Reassignments],
            judge: |facts| {
                let count = facts.under_way.len();
                if count == 0 {
                    Vec::new()
                } else {
                    vec![Symptom::about(Target::Cluster, counted(count, "partition"))]
                }
            },
        },
    },
    Check {
        id: CheckId::StaleThrottle,
        severity: Severity::Warning,
        title: "throttle without a reassignment",
        fix: "replicas that fall behind cannot catch up; remove it with `kr throttle clear --stale`",
        rule: Rule {
            needs: &[Data::Topics, Data::TopicConfigs, Data::BrokerConfigs, Data::Reassignments],
            judge: stale_throttles,
        },
    },
    Check {
        id: CheckId::StalledReassignment,
        severity: Severity::Error,
        title: "reassignment waits for a broker that is down or fenced",
        fix: "bring the broker back, or cancel the reassignment with `kr reassign cancel --stalled`",
        rule: Rule {
            needs: &[Data::Reassignments],
            judge: |facts| {
                let alive: BTreeSet<_> = facts.in_service().map(|broker| broker.id).collect();
                let moving = facts.under_way.iter();
                let waits = moving.filter_map(|(name, moving)| {
                    let missing =
                        moving.awaited(facts.profile).into_iter().find(|node| !alive.contains(node))?;
                    let verb = if moving.adding.contains(&missing) { "adds" } else { "keeps" };
                    Some(Symptom::about(Target::Partition(name.clone()), format!("{verb} broker {missing}")))
                });
                waits.collect()
            },
        },
    },
    Check {
        id: CheckId::Rebalancing,
        severity: Severity::Information,
        title: "group is rebalancing",
        fix: "if this continues, run `kr explain --group GROUP`",
        rule: Rule {
            needs: GROUP_DATA,
            judge: |facts| {
                let groups = facts
                    .groups
                    .iter()
                    .filter(|group| group.problem.is_none() && is_rebalancing(&group.state));
                groups.map(|group| Symptom::about(Target::Group(group.id.clone()), &group.state)).collect()
            },
        },
    },
];

fn stale_throttles(facts: &Facts) -> Vec<Symptom> {
    let Some(under_way) = facts.under_way.if_complete() else { return Vec::new() };
    let needs = ThrottleNeeds::new(under_way, |topic| {
        let settings = facts.topic_configs.get(topic)?;
        Some(REPLICAS.iter().filter_map(|key| Some(settings.get(*key)?.value.as_str())).collect())
    });

    let topics = facts.topic_configs.iter().map(|(name, settings)| {
        (Target::Topic(name.clone()), ConfigTarget::Topic(name.clone()), REPLICAS, settings)
    });
    let brokers = facts.nodes.configs.iter();
    let brokers =
        brokers.map(|(id, settings)| (Target::Broker(*id), ConfigTarget::Broker(*id), RATES, settings));

    let mut symptoms = Vec::new();
    for (subject, resource, keys, settings) in topics.chain(brokers) {
        for key in keys {
            if let Some(set) = settings.get(key).filter(|setting| setting.is_own)
                && needs.is_stale(&(resource.clone(), key.to_owned()), &set.value, &facts.standing_throttles)
            {
                symptoms.push(Symptom::about(subject.clone(), format!("{key}={}", set.value)));
            }
        }
    }
    symptoms
}
