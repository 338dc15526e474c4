//! Reads a Kubernetes resource by its kind. [`strimzi`] reads topics and users, and other resources are skipped.
//!
//! A skipped resource makes the input incomplete, unless its kind is known to declare no topic or user.

use std::path::{Component, Path};

use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::{other_tools, strimzi};

/// Kinds that are kept beside topics and users, and declare none.
const UNRELATED_KINDS: [&str; 30] = [
    "Kafka",
    "KafkaAccess",
    "KafkaBridge",
    "KafkaConnect",
    "KafkaConnector",
    "KafkaMirrorMaker",
    "KafkaMirrorMaker2",
    "KafkaNodePool",
    "KafkaRebalance",
    "StrimziPodSet",
    "ClusterRole",
    "ClusterRoleBinding",
    "Deployment",
    "ExternalSecret",
    "Ingress",
    "Namespace",
    "NetworkPolicy",
    "PersistentVolumeClaim",
    "PodDisruptionBudget",
    "PodMonitor",
    "PrometheusRule",
    "Role",
    "RoleBinding",
    "Route",
    "SealedSecret",
    "Secret",
    "Service",
    "ServiceAccount",
    "ServiceMonitor",
    "StatefulSet",
];

pub(super) fn resource(collector: &mut Collector, resource: &Field<'_>) -> Parsed<()> {
    let is_strimzi = resource.require("apiVersion")?.text()?.starts_with("kafka.strimzi.io/");
    let kind = resource.require("kind")?;
    let name = kind.text()?;
    let is_like = |known: &&str| strsim::osa_distance(&name.to_lowercase(), known) < 2;
    match name {
        "KafkaTopic" if is_strimzi => strimzi::topic(collector, resource)?,
        "KafkaUser" if is_strimzi => strimzi::user(collector, resource)?,
        "List" | "KafkaTopicList" | "KafkaUserList" => {
            let items = resource.require("items")?;
            if items.value.as_array().is_some_and(Vec::is_empty) {
                let error = items.error("the list has no resources");
                collector
                    .loaded
                    .incomplete
                    .push(error.hint("check the namespace and the labels that you have selected"));
            }
            collector.each(&items, self::resource);
        }
        _ if ["kafkatopic", "kafkauser"].iter().any(is_like) => {
            let error = kind.error("only KafkaTopic and KafkaUser of kafka.strimzi.io can be read");
            let hint = "for other operators, create a cluster file from the running cluster with `kr export`";
            return Err(if is_strimzi { error } else { error.hint(hint) });
        }
        _ => skip(collector, resource, &kind, name),
    }
    Ok(())
}

fn skip(collector: &mut Collector, resource: &Field<'_>, kind: &Field<'_>, name: &str) {
    let skipped = kind.error(format!("{name} is neither KafkaTopic nor KafkaUser"));
    let is_unrelated = match name {
        "ConfigMap" => {
            let text = resource.value.to_string();
            !["KafkaTopic", "KafkaUser", "topics:", "strimzi.io/kind"].iter().any(|word| text.contains(word))
        }
        "Kustomization" => only_lists_its_folder(resource),
        _ => UNRELATED_KINDS.contains(&name),
    };
    match other_tools::tool_of_document(resource.value) {
        Some(tool) => collector.loaded.incomplete.push(other_tools::error(&kind.origin, tool)),
        None if is_unrelated => collector.loaded.skipped.push(skipped),
        None => {
            collector.loaded.incomplete.push(skipped.hint(
                "render it to KafkaTopic and KafkaUser resources first, or move it to another directory",
            ))
        }
    }
}

/// Returns true if a kustomization changes no names or specs, and all its resources exist below it.
fn only_lists_its_folder(kustomization: &Field<'_>) -> bool {
    let keys = ["apiVersion", "kind", "metadata", "namespace", "resources", "labels", "commonLabels"];
    let is_below = |resource: Field<'_>| {
        resource.text().map(Path::new).is_ok_and(|path| {
            path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
                && resource.origin.directory().join(path).exists()
        })
    };
    kustomization.allow(&keys).is_ok()
        && kustomization
            .require("resources")
            .is_ok_and(|all| all.list().is_ok_and(|mut all| all.all(is_below)))
}
