//! Compares an existing group with its requested type, and with the partitions in which it should have offsets.
//!
//! The values of the offsets are not compared, because consumers advance them.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{GroupType, Offsets, TopicPartition};
use kr_text::shell::{operand_with, option};

use super::SettingDifference;
use crate::error::OpsError;
use crate::group::topics::{self, TopicChoice};
use crate::report::{Failure, successes};

const TYPE: &str = "type";
const OFFSETS: &str = "offsets";

/// Group that a command would have created.
pub struct RequestedGroup<'a> {
    /// Id of the group.
    pub name: &'a str,
    /// Type of the group. All types but `Share` can use each other's offsets, so they count as equal.
    pub group_type: GroupType,
    /// Partitions that need an offset.
    pub topics: &'a [TopicChoice],
    /// Start position, as it was typed.
    pub position: &'a str,
}

impl RequestedGroup<'_> {
    /// Returns the settings that differ or are unknown. Adds the reads that failed to `failures`.
    pub async fn compare(&self, client: &Client, failures: &mut Vec<Failure>) -> Vec<SettingDifference> {
        let group_type = match client.describe_group(self.name).await {
            Ok(group) => group.group_type,
            Err(error) => {
                failures.push(Failure::of(self.name, &error));
                let offsets = self.topics.iter().map(|choice| SettingDifference::unknown(OFFSETS, choice));
                return [SettingDifference::unknown(TYPE, self.group_type.name())]
                    .into_iter()
                    .chain(offsets)
                    .collect();
            }
        };
        if (group_type == GroupType::Share) != (self.group_type == GroupType::Share) {
            let hint =
                "Kafka cannot change the type of a group; choose another name, or delete the group first";
            return vec![SettingDifference::new(
                TYPE,
                self.group_type.name(),
                group_type.name(),
                hint.to_owned(),
            )];
        }

        let offsets = client.offsets_of_groups(&BTreeMap::from([(self.name.to_owned(), group_type)])).await;
        let offsets = successes(offsets, failures).into_iter().next().map(|(_, offsets)| offsets);
        let (partitions, unresolved) = topics::resolve(client, self.topics).await.unwrap_or_else(|error| {
            (BTreeSet::new(), vec![Failure::new("UNKNOWN_TOPICS", self.name, error.to_string())])
        });
        failures.extend(unresolved);

        self.topics
            .iter()
            .filter_map(|choice| self.compare_offsets(choice, &partitions, offsets.as_ref()))
            .collect()
    }

    /// Returns the requested topics that exist, and in which the group has no offset at all.
    pub async fn unread_topics(&self, client: &Client) -> Result<Vec<TopicChoice>, OpsError> {
        let mut offsets = client.offsets_of_groups(&[(self.name.to_owned(), self.group_type)].into()).await;
        let offsets = offsets.remove(self.name).transpose()?.unwrap_or_default();
        let (existing, _) = topics::resolve(client, self.topics).await?;
        let is_unread = |choice: &&TopicChoice| {
            existing.iter().any(|partition| choice.includes(partition))
                && offsets.keys().all(|partition| *partition.topic != choice.topic)
        };
        Ok(self.topics.iter().filter(is_unread).cloned().collect())
    }

    /// Compares the offsets in one topic. `partitions` are the requested ones that were found in the cluster.
    fn compare_offsets(
        &self,
        choice: &TopicChoice,
        partitions: &BTreeSet<TopicPartition>,
        offsets: Option<&Offsets>,
    ) -> Option<SettingDifference> {
        let selected = || partitions.iter().filter(|partition| choice.includes(partition));
        let found: BTreeSet<i32> = selected().map(|partition| partition.partition.0).collect();
        let is_resolved = !found.is_empty() && choice.partitions.as_ref().is_none_or(|named| *named == found);
        let Some(offsets) = offsets.filter(|_| is_resolved) else {
            return Some(SettingDifference::unknown(OFFSETS, choice));
        };

        let with_offset = selected().filter(|partition| offsets.contains_key(*partition));
        let committed: BTreeSet<i32> = with_offset.map(|partition| partition.partition.0).collect();
        if committed == found {
            return None;
        }

        let show = |ids| TopicChoice { topic: choice.topic.clone(), partitions: Some(ids) }.to_string();
        let options =
            format!("{} {}", option("--topic", &show(&found - &committed)), option("--to", self.position));
        let hint =
            format!("to set the missing offsets, run `kr group reset {}`", operand_with(self.name, &options));
        let actual = if committed.is_empty() { "none".to_owned() } else { show(committed) };
        Some(SettingDifference::new(OFFSETS, show(found), actual, hint))
    }
}
