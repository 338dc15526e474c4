//! Finds the keys that others write after a search, such as while the user confirms, or during a slow run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::OffsetSpec;
use kr_client::{Client, RecordRef};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};

use super::placement::{Gap, KeyQuery, TopicKeys};
use super::reader::{KeySearchProgress, Reader};

/// Searched keys of a topic that have no new record.
#[derive(Debug)]
pub(crate) struct KeyWatch {
    topic: Arc<str>,
    unchanged: BTreeSet<Vec<u8>>,
    /// Offset up to which each partition was read.
    positions: BTreeMap<PartitionId, Offset>,
    /// Records of this run that were not read yet.
    own_records: BTreeSet<(PartitionId, Offset)>,
}

impl KeyWatch {
    /// Starts where a search has ended.
    pub fn new(topic: Arc<str>, found: &TopicKeys, queries: &[KeyQuery]) -> Self {
        let unchanged = queries.iter().map(|query| query.key.clone()).collect();
        Self { topic, unchanged, positions: found.ends.clone(), own_records: BTreeSet::new() }
    }

    /// Reads the new records of these partitions. Those of open transactions count, because they may be committed.
    pub async fn catch_up(&mut self, client: &Client, partitions: &[PartitionId]) -> Result<(), Gap> {
        let mut reader = Reader::new(client, &self.topic, KeySearchProgress::default());
        let mut ranges = BTreeMap::new();
        for (id, end) in reader.offsets(partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await
        {
            let start = self.positions.get(&id).copied().unwrap_or(Offset::ZERO);
            ranges.insert(id, start..end.map_err(Gap::Failed)?);
        }

        let visit = |record: &RecordRef<'_>| {
            let is_own = self.own_records.contains(&(record.partition, record.offset));
            if !is_own && let Some(key) = record.key {
                self.unchanged.remove(key);
            }
        };
        reader.read(ranges.clone(), IsolationLevel::ReadUncommitted, visit).await?;

        self.own_records.retain(|(id, _)| !ranges.contains_key(id));
        self.positions.extend(ranges.into_iter().map(|(id, range)| (id, range.end)));
        Ok(())
    }

    /// Returns true if the key was searched, and nobody else has written it since.
    pub fn is_unchanged(&self, key: &[u8]) -> bool {
        self.unchanged.contains(key)
    }

    /// Notes a record of this run, which changes no key.
    pub fn add_own(&mut self, partition: PartitionId, offset: Offset) {
        self.own_records.insert((partition, offset));
    }
}
