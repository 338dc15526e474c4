//! Topics that are not available while one broker restarts. A migration restarts every broker twice.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::configs::MIN_ISR;
use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::Properties;
use kr_maps::CollectMap;

use super::effective::configured_nodes;
use super::{Check, Facts, Input, Rule};
use crate::config::effective::{DynamicConfig, broker_id};
use crate::model::Assignment;
use crate::timeline::Step;

/// Number of the check that names the topics which a restart stops.
pub const STOPPED_BY_RESTART: &str = "T21";

pub(super) const CHECKS: &[Check] = &[Check {
    id: STOPPED_BY_RESTART,
    severity: Severity::Warning,
    title: "topics that are offline or reject writes while a broker restarts",
    fix: "add replicas or lower min.insync.replicas, or tell the owners of these topics",
    rule: Rule {
        step: Step::Migrate,
        needs: &[Input::ZooKeeper],
        reference: MIN_ISR,
        judge: stopped_topics,
        problem: "Some topics would be unavailable to producers while a broker restarts.",
        sentence: "Topic {name} has only one replica, and would be offline",
    },
}];

fn stopped_topics(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let defaults = defaults_of_brokers(facts);
    let stopped = model.copied_topics().filter_map(|(name, topic)| {
        let config = model.configs.topics.get(name).and_then(|config| config.as_ref().ok());
        let own = config.and_then(|config| config.get(MIN_ISR)?.trim().parse().ok());
        // The default of the leader applies, and every replica can become the leader.
        let min_isr = |partition: &Assignment| {
            let of_replicas = partition.replicas.iter().filter_map(|id| defaults.get(&id.0).copied());
            own.or_else(|| of_replicas.max()).unwrap_or(1)
        };

        let partitions = topic.as_ref().ok()?.partitions.values();
        let sizes = partitions.map(|partition| (partition.replicas.len(), min_isr(partition)));
        let symptom = match sizes.filter(|(replicas, min_isr)| (1..=*min_isr).contains(replicas)).min()? {
            (1, _) => Symptom::of(name, "1 replica: offline during a restart"),
            (replicas, min_isr) => {
                let sizes = format!("{replicas} replicas and {MIN_ISR}={min_isr}");
                Symptom::of(name, format!("{sizes}: rejects writes with acks=all during a restart"))
                    .with_sentence("Topic {name} has {sizes}, and would reject writes with acks=all")
                    .with_value("sizes", sizes)
            }
        };
        Some(symptom)
    });
    stopped.collect()
}

/// Returns the default of `min.insync.replicas` for each broker that has replicas and is known to set one.
fn defaults_of_brokers(facts: &Facts<'_>) -> BTreeMap<i32, usize> {
    let model = facts.model();
    let nodes = configured_nodes(facts);
    let files = nodes.iter().filter(|node| node.file.is_broker());
    let files: Vec<(Option<i32>, &Properties)> =
        files.map(|node| (broker_id(node.file, Some(model)), node.running())).collect();

    let default_of = |id: i32| {
        let dynamic = DynamicConfig::of(model, Some(id), &[]);
        let dynamic = dynamic.own.get(MIN_ISR).or(dynamic.defaults.get(MIN_ISR));
        // A broker whose file was not given most likely has the same value as the others.
        let file = files.iter().find(|(own, _)| *own == Some(id)).or(files.first());
        dynamic.map(String::as_str).or_else(|| file?.1.get(MIN_ISR))?.trim().parse().ok()
    };

    let ids: BTreeSet<i32> = model.replicas().map(|id| id.0).collect();
    ids.into_iter().filter_map(|id| Some((id, default_of(id)?))).collect_map()
}
