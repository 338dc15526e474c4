//! Finds the source partitions that are new since the previous run. They start at offset 0, so the reader reports the
//! records that they have already deleted as a gap.
//!
//! A missing progress file does not show that a topic is new, because an earlier run may not have selected it. So each
//! pattern of topics has a file with the partitions that its runs have seen.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_os::private_file::write_private;
use serde::{Deserialize, Serialize};

use super::ClusterCopy;
use super::progress::Entry;
use super::topics::unusable_progress;
use crate::contents::SourceTopic;

/// Source topic as a run has seen it. Only the name is known of a topic that no run has copied.
#[derive(Debug, Default, Serialize, Deserialize)]
struct SeenTopic {
    id: Option<String>,
    partitions: Option<i32>,
}

/// Source topics that are not new, by name, and the file that stores them.
#[derive(Debug)]
pub(super) struct SeenTopics {
    path: PathBuf,
    topics: BTreeMap<String, SeenTopic>,
}

impl SeenTopics {
    /// Returns the number of partitions of a topic that are not new.
    fn partitions(&self, name: &str, topic: &SourceTopic) -> i32 {
        let Some(seen) = self.topics.get(name) else { return 0 };
        let is_recreated = seen.id.is_some() && topic.id.is_some() && seen.id != topic.id;
        if is_recreated { 0 } else { seen.partitions.unwrap_or(topic.partitions) }
    }

    fn read(path: &Path) -> io::Result<Option<Self>> {
        if !path.try_exists()? {
            return Ok(None);
        }
        Ok(Some(Self { path: path.to_owned(), topics: serde_json::from_slice(&fs::read(path)?)? }))
    }

    fn write(&self) -> io::Result<()> {
        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        write_private(&self.path, serde_json::to_vec(&self.topics)?)
    }
}

impl ClusterCopy {
    /// Returns true if all partitions of a cluster's topics are selected from their first record. An archive has its own gaps.
    pub(super) fn copies_whole_topics(&self) -> bool {
        let selection = &self.source.selection;
        self.source.client().is_some() && selection.starts_at_log_start() && selection.partitions.is_empty()
    }

    /// Reads the topics that earlier runs have seen. For the first run, no topic is new. Call it before any topic is given up.
    pub(super) fn read_seen_topics(&self) -> Result<Option<SeenTopics>, OpsError> {
        let contents = &self.source.contents;
        let Some(matched) = &contents.matched else { return Ok(None) };
        if !self.copies_whole_topics() {
            return Ok(None);
        }

        let options = &self.options;
        let identity =
            (&contents.cluster_id, &matched.patterns, &contents.selection, &options.cluster, &options.name);
        let hash = twox_hash::XxHash3_64::oneshot(&serde_json::to_vec(&identity).unwrap_or_default());
        let path = options.progress_dir.join(format!("topics-{hash:016x}.json"));

        let earlier = SeenTopics::read(&path).map_err(|error| unusable_progress(&path, error))?;
        let is_first_run = earlier.is_none();
        let mut seen = earlier.unwrap_or(SeenTopics { path, topics: BTreeMap::new() });
        seen.topics.retain(|name, _| matched.names.contains(name));
        for name in &matched.names {
            // After a failure, a topic that is not in the contents may be unreadable instead. It then stays new.
            let is_excluded = !contents.topics.contains_key(name) && self.tally.problems.is_empty();
            if is_first_run || is_excluded {
                seen.topics.entry(name.clone()).or_default();
            }
        }
        Ok(Some(seen))
    }

    /// Lets the new partitions start at offset 0, unless another run has already written to their targets.
    pub(super) fn plan_new_partitions(&mut self) {
        if !self.copies_whole_topics() {
            return;
        }
        for partition in self.ranges().into_keys() {
            if !self.is_new_partition(&partition) {
                continue;
            }
            if self.progress(&partition).is_none() {
                self.new_partitions.insert(partition);
            } else if self.discovered.contains(&partition) && self.logs[&partition].end == 0 {
                self.record(
                    &partition,
                    Entry::At { partition: partition.partition.0, source: 0, target: 0, complete_run: None },
                );
            }
        }
    }

    fn is_new_partition(&self, partition: &TopicPartition) -> bool {
        let name = &*partition.topic;
        let index = partition.partition.0;
        let target = &self.topics[name];
        let described = &self.source.contents.topics[name];

        let has_outgrown_target = target.is_continued && index >= target.partitions;
        has_outgrown_target
            || self.seen_topics.as_ref().is_some_and(|seen| index >= seen.partitions(name, described))
    }

    /// Stores the seen topics for the next run. A new partition stays new until its copy has started.
    pub(super) fn write_seen_topics(&mut self) -> Result<(), OpsError> {
        let Some(seen) = &mut self.seen_topics else { return Ok(()) };
        for (name, topic) in &self.topics {
            let described = &self.source.contents.topics[name];
            let mut new = seen.partitions(name, described)..described.partitions;
            let first_unstarted = new.find(|index| !topic.progress.state.partitions.contains_key(index));
            let partitions = first_unstarted.or(Some(described.partitions));
            seen.topics.insert(name.clone(), SeenTopic { id: described.id.clone(), partitions });
        }
        seen.write().map_err(|error| unusable_progress(&seen.path, error))
    }
}
