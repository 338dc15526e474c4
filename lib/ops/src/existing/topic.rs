//! Compares existing topics with their requested partitions, replicas and configs.
//!
//! A config is equal if it has the requested value, even as a default. Replicas are compared as they are after their reassignments.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{ConfigDetail, ConfigTarget, NewTopic, ReplicationFactor};
use kr_client::cluster_view::Topic;
use kr_kafka::configs::is_same_value;
use kr_text::list::comma_separated;
use kr_text::shell::{operand, word};
use kr_wire::ids::{NodeId, TopicId};

use super::SettingDifference;
use crate::manifest::config_value::show_value;
use crate::report::{Failure, successes};

/// Settings of a topic that exists, as far as they could be read.
#[derive(Debug, Default)]
pub struct ExistingTopic {
    /// Id; `None` before Kafka 2.8.
    pub id: Option<TopicId>,
    /// Replicas of each partition, starting with partition 0.
    pub assignment: Option<Vec<Vec<NodeId>>>,
    /// Values of the configs, including defaults.
    configs: BTreeMap<String, String>,
}

/// Reads the settings of topics, and their configs only if some are requested. Also returns the reads that failed.
pub async fn read(
    client: &Client,
    requested: &[&NewTopic],
) -> (BTreeMap<String, ExistingTopic>, Vec<Failure>) {
    let mut failures = Vec::new();
    let mut existing: BTreeMap<String, ExistingTopic> = BTreeMap::new();

    for Topic { name, id, partitions, .. } in read_layouts(client, requested, &mut failures).await {
        let assignment = partitions.into_iter().map(|partition| partition.replicas).collect();
        existing.insert(name, ExistingTopic { id, assignment: Some(assignment), configs: BTreeMap::new() });
    }

    let configured = requested.iter().filter(|topic| !topic.configs.is_empty());
    let targets: Vec<_> = configured.map(|topic| ConfigTarget::Topic(topic.name.clone())).collect();
    let described =
        client.describe_all_configs(&targets, ConfigDetail::default()).await.unwrap_or_else(|error| {
            failures.push(Failure::of("configs", &error));
            Vec::new()
        });
    for (target, configs) in described {
        let ConfigTarget::Topic(name) = target else { continue };
        match configs {
            Ok(configs) => {
                let values = configs.into_iter().filter_map(|config| Some((config.name, config.value?)));
                existing.entry(name).or_default().configs.extend(values);
            }
            Err(error) => failures.push(Failure::of(name, &error)),
        }
    }
    (existing, failures)
}

async fn read_layouts(client: &Client, requested: &[&NewTopic], failures: &mut Vec<Failure>) -> Vec<Topic> {
    let names: Vec<&str> = requested.iter().map(|topic| topic.name.as_str()).collect();
    let described = client.describe_topics(&names).await.unwrap_or_else(|error| {
        failures.push(Failure::of("topics", &error));
        Vec::new()
    });
    let topics = successes(described, failures).into_iter().map(|(_, topic)| topic).collect();
    client.with_target_replicas(topics).await
}

impl ExistingTopic {
    /// Returns the replication factor, which is a range if the partitions differ.
    pub fn replication_factor(&self) -> Option<ReplicationFactor> {
        Some(ReplicationFactor::from_counts(self.assignment.as_ref()?.iter().map(Vec::len)))
    }

    /// Returns the requested settings that differ or are unknown.
    pub fn differences(&self, requested: &NewTopic) -> Vec<SettingDifference> {
        let layout = [
            self.compare_partitions(requested),
            self.compare_factor(requested),
            self.compare_assignment(requested),
        ];
        let configs = requested.configs.keys().filter_map(|key| self.compare_config(requested, key));
        layout.into_iter().flatten().chain(configs).collect()
    }

    fn compare_partitions(&self, requested: &NewTopic) -> Option<SettingDifference> {
        const SETTING: &str = "partitions";
        let count = match requested.assignments.len() {
            0 => usize::try_from(requested.partitions?).ok()?,
            assigned => assigned,
        };
        let Some(actual) = self.assignment.as_ref().map(Vec::len) else {
            return Some(SettingDifference::unknown(SETTING, count));
        };
        if actual == count {
            return None;
        }

        let name = &requested.name;
        let hint = if actual > count {
            format!("Kafka cannot remove partitions of topic \"{name}\"")
        } else {
            let added = requested.assignments.get(actual..);
            let assign =
                added.map(|added| format!("--assign {} ", show_assignment(added))).unwrap_or_default();
            format!("to add the partitions, run `kr topic add-partitions {assign}{} {count}`", operand(name))
        };
        Some(SettingDifference::new(SETTING, count, actual, hint))
    }

    fn compare_factor(&self, requested: &NewTopic) -> Option<SettingDifference> {
        const SETTING: &str = "replication_factor";
        let factor = usize::try_from(requested.replication_factor?).ok()?;
        let Some(actual) = self.replication_factor() else {
            return Some(SettingDifference::unknown(SETTING, factor));
        };
        if !actual.is_mixed() && actual.lowest == factor {
            return None;
        }

        let hint =
            format!("to change the factor, run `kr topic set-rf {} {factor}`", operand(&requested.name));
        Some(SettingDifference::new(SETTING, factor, actual, hint))
    }

    /// Compares the partitions that both sides have. The others are a difference in the number of partitions.
    fn compare_assignment(&self, requested: &NewTopic) -> Option<SettingDifference> {
        const SETTING: &str = "assignment";
        if requested.assignments.is_empty() {
            return None;
        }
        let shown = show_assignment(&requested.assignments);
        let Some(actual) = &self.assignment else { return Some(SettingDifference::unknown(SETTING, shown)) };

        let mut moves = Vec::new();
        for (partition, (replicas, wanted)) in actual.iter().zip(&requested.assignments).enumerate() {
            if replicas != wanted {
                let step = format!("{}-{partition}={}", requested.name, comma_separated(wanted));
                moves.push(if moves.is_empty() { operand(&step) } else { word(&step) });
            }
        }
        if moves.is_empty() {
            return None;
        }

        let hint = format!("to move the replicas, run `kr reassign run {}`", moves.join(" "));
        Some(SettingDifference::new(SETTING, shown, show_assignment(actual), hint))
    }

    fn compare_config(&self, requested: &NewTopic, key: &str) -> Option<SettingDifference> {
        let value = requested.configs.get(key)?;
        let Some(actual) = self.configs.get(key) else { return Some(SettingDifference::unknown(key, value)) };
        if is_same_value(actual, value) {
            return None;
        }

        let pair = word(&format!("{key}={}", show_value(key, value)));
        let hint =
            format!("to set the config, run `kr topic config set {} {pair}`", operand(&requested.name));
        Some(SettingDifference::new(key, value, actual, hint))
    }
}

/// Writes an assignment as `--assign` reads it: `1:2,2:3`.
fn show_assignment(assignment: &[Vec<NodeId>]) -> String {
    let brokers = |replicas: &Vec<NodeId>| Vec::from_iter(replicas.iter().map(NodeId::to_string)).join(":");
    comma_separated(assignment.iter().map(brokers))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::topic_creation::nodes;

    fn existing() -> ExistingTopic {
        let configs = BTreeMap::from([("retention.ms".to_owned(), "604800000".to_owned())]);
        ExistingTopic { id: None, assignment: Some(nodes(&[vec![1, 2], vec![2, 3]])), configs }
    }

    fn requested(partitions: i32, replication_factor: i16, retention: &str) -> NewTopic {
        NewTopic {
            name: "t".to_owned(),
            partitions: Some(partitions),
            replication_factor: Some(replication_factor),
            assignments: Vec::new(),
            configs: BTreeMap::from([("retention.ms".to_owned(), retention.to_owned())]),
        }
    }

    fn lines(existing: &ExistingTopic, requested: &NewTopic) -> Vec<String> {
        let line = |difference: &SettingDifference| {
            format!("{difference}; {}", difference.hint.as_deref().unwrap_or("-"))
        };
        existing.differences(requested).iter().map(line).collect()
    }

    #[test]
    fn equal_and_unrequested_settings_are_no_differences() {
        assert_eq!(existing().differences(&requested(2, 2, "0604800000")), []);
        assert_eq!(existing().differences(&NewTopic::default()), []);
        assert_eq!(ExistingTopic::default().differences(&NewTopic::default()), []);
    }

    #[test]
    fn each_difference_has_the_command_that_removes_it() {
        assert_eq!(
            lines(&existing(), &requested(6, 3, "2592000000")),
            [
                "partitions: 2 (requested 6); to add the partitions, run `kr topic add-partitions t 6`",
                "replication_factor: 2 (requested 3); to change the factor, run `kr topic set-rf t 3`",
                "retention.ms: 7d (requested 30d); to set the config, run `kr topic config set t retention.ms=30d`",
            ]
        );
        assert_eq!(
            lines(&existing(), &requested(1, 2, "604800000")),
            ["partitions: 2 (requested 1); Kafka cannot remove partitions of topic \"t\""]
        );
    }

    #[test]
    fn assignment_is_compared_by_partition_and_in_order() {
        let assignments = nodes(&[vec![1, 2], vec![3, 2], vec![3, 1]]);
        assert_eq!(
            lines(&existing(), &NewTopic { name: "t".to_owned(), assignments, ..NewTopic::default() }),
            [
                "partitions: 2 (requested 3); to add the partitions, run `kr topic add-partitions --assign 3:1 t 3`",
                "assignment: 1:2,2:3 (requested 1:2,3:2,3:1); to move the replicas, run `kr reassign run t-1=3,2`",
            ]
        );
    }

    #[test]
    fn unread_settings_are_unknown() {
        assert_eq!(
            lines(&ExistingTopic::default(), &requested(2, 2, "604800000")),
            [
                "partitions: unknown (requested 2); -",
                "replication_factor: unknown (requested 2); -",
                "retention.ms: unknown (requested 7d); -",
            ]
        );
    }
}
