//! Checks of brokers: state, connection, disks and versions.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_wire::ids::NodeId;

use super::check::{Check, Rule, Symptom};
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::nodes::Disk;
use crate::target::Target;

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: CheckId::FencedBroker,
        severity: Severity::Error,
        title: "broker is fenced",
        fix: "the broker is registered but not active: check its log, start it, or remove it with `kr broker unregister ID`",
        rule: Rule { needs: &[], judge: fenced_brokers },
    },
    Check {
        id: CheckId::UnreachableBroker,
        severity: Severity::Error,
        title: "broker cannot be reached from this machine",
        fix: "start it if it is down; clients connect to every broker, so check its advertised.listeners, DNS and firewalls",
        rule: Rule {
            needs: &[],
            judge: |facts| {
                let leads = |id: &NodeId| facts.partitions().filter(|(_, p)| p.leader == Some(*id)).count();
                let symptom = |(id, why): (&NodeId, &String)| {
                    let leads = match leads(id) {
                        0 => String::new(),
                        count => {
                            format!(
                                "; other brokers report it as the leader of {}",
                                counted(count, "partition")
                            )
                        }
                    };
                    Symptom::about(Target::Broker(*id), format!("{why}{leads}"))
                };
                facts.unreachable.iter().map(symptom).collect()
            },
        },
    },
    Check {
        id: CheckId::MixedFeatures,
        severity: Severity::Warning,
        title: "brokers support different features",
        fix: "finish the rolling upgrade before you upgrade features",
        rule: Rule { needs: &[Data::Versions], judge: mixed_versions },
    },
    Check {
        id: CheckId::MissingRacks,
        severity: Severity::Warning,
        title: "only some brokers have a rack",
        fix: "set broker.rack on every broker; until then, replicas are placed without regard to racks",
        rule: Rule {
            needs: &[],
            judge: |facts| {
                let without: Vec<String> = facts
                    .brokers
                    .iter()
                    .filter(|broker| broker.rack.is_none())
                    .map(|broker| broker.id.to_string())
                    .collect();
                if without.is_empty() || without.len() == facts.brokers.len() {
                    return Vec::new();
                }
                vec![Symptom::about(Target::Cluster, format!("without a rack: {}", without.join(",")))]
            },
        },
    },
    Check {
        id: CheckId::OutdatedFeature,
        severity: Severity::Information,
        title: "feature can be upgraded",
        fix: "all nodes support a higher level: see `kr feature list`",
        rule: Rule { needs: &[Data::Versions], judge: outdated_feature_levels },
    },
];

/// Reports the log directories for which `seen` has evidence.
pub(crate) fn of_dirs(facts: &Facts, seen: impl Fn(&Disk) -> Option<String>) -> Vec<Symptom> {
    let dirs =
        facts.nodes.log_dirs.iter().flat_map(|(broker, dirs)| dirs.iter().map(move |dir| (broker, dir)));
    dirs.filter_map(|(broker, dir)| {
        Some(Symptom::about(Target::LogDir(*broker, dir.path.clone()), seen(dir)?))
    })
    .collect()
}

/// Reports the fenced brokers. One that was drained and then stopped is only a note.
fn fenced_brokers(facts: &Facts) -> Vec<Symptom> {
    let mut symptoms = Vec::new();
    for broker in facts.brokers.iter().filter(|broker| !broker.is_in_service()) {
        let mut symptom = Symptom::about(Target::Broker(broker.id), broker.address.to_string());
        if facts.is_retired(broker.id) {
            symptom.add("it is stopped, and has no replicas");
            symptom = symptom
                .at(Severity::Information)
                .with_fix("if it will not return, remove it with `kr broker unregister ID`");
        }
        symptoms.push(symptom);
    }
    symptoms
}

fn mixed_versions(facts: &Facts) -> Vec<Symptom> {
    let mut ranges: BTreeMap<&str, BTreeSet<(i16, i16)>> = BTreeMap::new();
    for feature in facts.features.values().flatten() {
        ranges.entry(&feature.name).or_default().extend(feature.supported);
    }
    let unlike = ranges.into_iter().filter(|(_, ranges)| ranges.len() > 1);
    let symptom = |(name, ranges): (&str, BTreeSet<(i16, i16)>)| {
        let ranges: Vec<String> = ranges.iter().map(|(min, max)| format!("{min}-{max}")).collect();
        Symptom::about(Target::Feature(name.to_owned()), format!("levels {}", ranges.join(" and ")))
    };
    unlike.map(symptom).collect()
}

fn outdated_feature_levels(facts: &Facts) -> Vec<Symptom> {
    // A broker that did not report its features may support less.
    if facts.features.len() < facts.brokers.len() {
        return Vec::new();
    }
    let mut common: BTreeMap<&str, (i16, Option<i16>)> = BTreeMap::new();
    for feature in facts.features.values().flatten() {
        let Some((_, max)) = feature.supported else { continue };
        let known = common.entry(&feature.name).or_insert((max, feature.finalized));
        known.0 = known.0.min(max);
    }
    let below = common.into_iter().filter_map(|(name, (max, now))| {
        let now = now.filter(|now| *now < max)?;
        Some(Symptom::about(
            Target::Feature(name.to_owned()),
            format!("at level {now}, all brokers support {max}"),
        ))
    });
    below.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{healthy, orders, partition};
    use crate::diagnose::tests::fence;
    use crate::nodes::Process;

    /// Drains and stops broker 3, which is only an observer. Returns the findings about it after a further `change`.
    fn findings_after(change: fn(&mut Facts)) -> Vec<(CheckId, Severity)> {
        let mut facts = healthy();
        for topic in facts.topics.iter_mut() {
            topic.partitions = vec![partition(0, &[1, 2])];
        }
        fence(&mut facts, 3, Process::Down);
        let quorum = facts.quorum.as_mut().unwrap();
        quorum.observers = quorum.voters.split_off(2);
        quorum.observers[0].last_fetch_ms = Some(0);
        change(&mut facts);

        let mut findings = crate::checks::run(&facts, &Vec::from_iter(crate::checks::checks()));
        findings.retain(|found| [CheckId::FencedBroker, CheckId::ObserverBehind].contains(&found.check.id));
        findings.iter().map(|found| (found.check.id, found.severity())).collect()
    }

    #[test]
    fn stopped_broker_is_an_error_unless_it_was_drained() {
        assert_eq!(findings_after(|_| ()), [(CheckId::FencedBroker, Severity::Information)]);
        assert_eq!(findings_after(|facts| facts.brokers.truncate(2)), [], "unregistered");

        let failed = [(CheckId::FencedBroker, Severity::Error), (CheckId::ObserverBehind, Severity::Warning)];
        assert_eq!(
            findings_after(|facts| facts.nodes.processes = [(NodeId(3), Process::Frozen)].into()),
            failed
        );
        assert_eq!(findings_after(|facts| facts.topics.clear()), failed, "new cluster");
        assert_eq!(findings_after(|facts| orders(facts).partitions[0] = partition(0, &[1, 3])), failed);
        assert_eq!(findings_after(|facts| facts.mark_missing(Data::Topics, crate::Missing::NotRead)), failed);
    }
}
