//! The side of the source in a comparison, and the reports about its records that clusters and archives share.

use std::collections::BTreeMap;

use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::Failure;
use kr_text::count::counted;
use kr_wire::fetch::IsolationLevel;

use super::Source;
use crate::SCHEMAS_TOPIC;
use crate::compare::{DigestStore, Rules, Sides, read_source};
use crate::contents::{Ranges, TOMBSTONE_RETENTION, is_compacted};
use crate::convert::Purpose;
use crate::schemas::StrayIds;
use crate::tally::{Tally, length};

impl Source {
    /// Returns the rules for comparing a selected partition with a target that removes no records.
    pub(crate) fn rules(&self, partition: &TopicPartition) -> Rules {
        let topic = &self.contents.topics[&*partition.topic];
        let offsets = &topic.offsets[&partition.partition.0];
        let has_retention =
            topic.effective_configs.get("cleanup.policy").is_none_or(|policy| policy.contains("delete"));
        Rules {
            end: offsets.end,
            is_source_compacted: is_compacted(&topic.effective_configs),
            keys_expire: offsets.start > 0 && (has_retention || !self.contents.selection.is_empty()),
            is_filtered: self.converter.filter.is_some() || self.selection.tail.is_some(),
            has_stop: self.selection.stop.is_some(),
            ..Rules::default()
        }
    }

    /// Reads the digests for `--verify`. A compacted partition is read to its current end, because later records may
    /// have replaced those that were copied.
    pub(crate) async fn read_to_verify(
        &mut self,
        mut ranges: Ranges,
        store: &mut DigestStore,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) -> Result<Sides, OpsError> {
        if let Some(client) = self.client().filter(|_| self.selection.stop.is_none()) {
            let latest: Vec<_> =
                ranges.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
            let mut newer = 0;
            for (partition, found) in client.offsets(&latest, IsolationLevel::ReadCommitted).await {
                let Some((range, end)) =
                    ranges.get_mut(&partition).zip(found.ok().and_then(|found| found.offset))
                else {
                    continue;
                };
                newer += length(&(range.end..end.0));
                if self.rules(&partition).is_source_compacted {
                    range.end = range.end.max(end.0);
                }
            }
            if newer > 0 && tally.verifies {
                observer.warn(format!("the source has got up to {} since the start of this run; before a cut-over, stop its producers and copy again", counted(newer, "record")));
            }
        }
        read_source(self.read(ranges, Purpose::Compare)?, &Sides::new(), store, tally, observer).await
    }

    /// Reports topics whose records seem to have schemas that were not copied. That is a difference if
    /// one side is known to use a registry.
    pub(crate) async fn report_stray_ids(
        &mut self,
        has_target_registry: bool,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) {
        let StrayIds { topics, is_for_target, .. } = self.converter.stray_ids.take().unwrap_or_default();
        if topics.is_empty() || self.contents.topics.contains_key(SCHEMAS_TOPIC) {
            return;
        }
        let (has_source_registry, cause, remedy) = match self.client() {
            _ if is_for_target => (
                true,
                "the target has no schema registry configured",
                "set schema.registry.url for the target, or accept this with --no-schemas",
            ),
            Some(client) => (
                client
                    .describe_topics(&[SCHEMAS_TOPIC])
                    .await
                    .is_ok_and(|found| found.iter().any(|(_, topic)| topic.is_ok())),
                "the source has no schema registry configured",
                "set schema.registry.url for the source, or accept this with --no-schemas",
            ),
            None => (
                false,
                "the archive has no schemas",
                "give the target's registry the same ids, and use --no-schemas",
            ),
        };
        let message = |topic: &str| {
            format!(
                "the records of {topic} are copied without their schemas: they start like a schema id, but {cause}"
            )
        };
        match has_source_registry || has_target_registry {
            true => tally.differ(
                topics
                    .iter()
                    .map(|topic| Failure::new("SCHEMAS_NOT_COPIED", &**topic, message(topic)).hint(remedy)),
                observer,
            ),
            false => warn_each(observer, topics.iter().map(|topic| format!("{}; {remedy}", message(topic)))),
        }
    }

    /// Warns of compacted topics that had fewer records than offsets since an earlier run. `earlier` has the continued
    /// topics, each with the time of that run if it is known.
    pub(crate) fn warn_of_tombstones(
        &self,
        earlier: BTreeMap<&str, Option<i64>>,
        ranges: &Ranges,
        tally: &Tally,
        observer: &mut dyn Observer,
    ) {
        if self.selection.verifies || self.archive().is_some() {
            return;
        }
        let mut offsets: BTreeMap<&str, u64> = BTreeMap::new();
        ranges
            .iter()
            .for_each(|(partition, range)| *offsets.entry(&partition.topic).or_default() += length(range));
        let warning = |(name, earlier_ms): (&str, _)| {
            let has_gaps = tally.topics.get(name)?.records < *offsets.get(name)?;
            (has_gaps && self.contents.topics.get(name)?.may_lack_tombstones(earlier_ms)).then(|| {
                let cause = format!(
                    "{name} may have lost tombstones if the last run is older than its {TOMBSTONE_RETENTION}"
                );
                format!("{cause}; --verify finds deleted keys that the target still has")
            })
        };
        warn_each(observer, earlier.into_iter().filter_map(warning));
    }
}
