//! The side of the source in a comparison, for clusters and archives alike.

use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::topic::retention::has_policy;
use kr_text::count::counted;
use kr_wire::fetch::IsolationLevel;

use super::Source;
use crate::compare::{DigestLists, DigestStore, Rules, read_source};
use crate::contents::{CompleteRun, Ranges, is_compacted};
use crate::convert::Purpose;
use crate::tally::{Tally, length};

impl Source {
    /// Returns the rules for comparing a selected partition with a target that removes no records.
    pub(crate) fn rules(&self, partition: &TopicPartition) -> Rules {
        let topic = &self.contents.topics[&*partition.topic];
        let offsets = &topic.offsets[&partition.partition.0];
        let has_retention = has_policy(&topic.effective_configs, "delete") != Some(false);
        Rules {
            end: offsets.end,
            is_source_compacted: is_compacted(&topic.effective_configs),
            keys_expire: offsets.start > 0 && (has_retention || !self.contents.selection.is_empty()),
            is_filtered: self.converter.filter.is_some() || self.selection.tail.is_some(),
            skips_records_of_keys: self.selection.tail.is_some()
                || self.converter.filter.as_ref().is_some_and(|(filter, _)| filter.tests_position()),
            has_stop: self.selection.stop.is_some(),
            ..Rules::default()
        }
    }

    /// Returns true if a run must look for missed tombstones in a topic, whose last complete run may be unknown.
    pub(crate) fn may_lack_tombstones(&self, name: &str, earlier: Option<CompleteRun>) -> bool {
        let topic = &self.contents.topics[name];
        // The config may have been lower for a while, which only a comparison can show.
        let is_checked_anyway = self.selection.verifies && is_compacted(&topic.effective_configs);
        is_checked_anyway || topic.may_lack_tombstones(earlier)
    }

    /// Reads the digests for `--verify`. A compacted partition is read to its current end, because later records may
    /// have replaced those that were copied.
    pub(crate) async fn read_to_verify(
        &mut self,
        mut ranges: Ranges,
        store: &mut DigestStore,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) -> Result<DigestLists, OpsError> {
        if self.selection.stop.is_none()
            && let Some(client) = self.client()
        {
            let latest: Vec<_> =
                ranges.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
            let mut newer = 0;
            for (partition, found) in client.offsets(&latest, IsolationLevel::ReadCommitted).await {
                let Some(range) = ranges.get_mut(&partition) else { continue };
                let Some(end) = found.ok().and_then(|found| found.offset) else { continue };
                newer += length(&(range.end..end.0));
                if self.rules(&partition).is_source_compacted {
                    range.end = range.end.max(end.0);
                }
            }
            if newer > 0 && tally.verifies {
                observer.warn(format!("the source has received up to {} since this copy started; before a cut-over, stop its producers and copy again", counted(newer, "record")));
            }
        }

        read_source(self.read(ranges, Purpose::Compare)?, &DigestLists::new(), store, tally, observer).await
    }
}
