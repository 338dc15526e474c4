//! Turns the batches of a source into those for a target: drops records that are not selected, and replaces schema ids.
//!
//! A batch is decompressed only if its records must be examined, and rebuilt only if one of them changes or it is small.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::RecordRef;
use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_records::filter::Filter;
use kr_records::schemas::{Fields, RecordDecoder, RecordField};
use kr_wire::batch::Batch;
use kr_wire::compression::Codec;

use crate::batch::{CopyBatch, Packer, Run, SourceBatch, end_of};
use crate::copied_keys::{CopiedKeys, Rejected};
use crate::schemas::{SchemaCopy, StrayIds};
use crate::tombstones::MissedTombstones;

/// Use of the converted batches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    Produce,
    Store,
    /// They are only compared, so no schema is registered for them.
    #[default]
    Compare,
}

impl Purpose {
    /// Returns the size below which a batch is merged with its neighbours. Merging compressed batches is expensive, but
    /// a partition of a cluster accepts only five batches per round trip.
    fn small_bytes(self, is_compressed: bool) -> usize {
        match (self, is_compressed) {
            (Self::Compare, _) => 0,
            (_, false) => 256 * 1024,
            (Self::Produce, true) => 64 * 1024,
            (Self::Store, true) => 2 * 1024,
        }
    }
}

/// Rules for the records of a copy.
#[derive(Debug, Default)]
pub(crate) struct Converter {
    /// Filter of `--where`, with the decoder for its fields.
    pub filter: Option<(Filter, RecordDecoder)>,
    /// Keys that have passed the filter, for each compacted partition.
    pub copied_keys: BTreeMap<TopicPartition, CopiedKeys>,
    /// The only offsets to copy, for the partitions that have such a list.
    pub only: BTreeMap<TopicPartition, BTreeSet<i64>>,
    /// Schemas, if they are copied.
    pub schemas: Option<SchemaCopy>,
    /// Search for schema ids, if the source has no schemas although they are wanted.
    pub stray_ids: Option<StrayIds>,
    /// Tombstones to add at offsets without a record.
    pub missed_tombstones: BTreeMap<TopicPartition, MissedTombstones>,
    /// Compression of all batches, instead of their own.
    pub codec: Option<Codec>,
    pub purpose: Purpose,
}

/// State of one call of [`Converter::convert`].
struct Conversion<'a> {
    partition: &'a TopicPartition,
    /// Source offsets to copy.
    range: &'a Range<i64>,
    packer: Packer,
    adds_tombstones: bool,
    /// Offset from which the next tombstones may be added.
    first_free_offset: i64,
}

impl Converter {
    /// Returns the selected records of the batches whose offsets are in the range. The batches cover all of it.
    ///
    /// Replaces schema ids, and searches for stray ones. Except in a comparison, also registers missing schemas and
    /// adds missed tombstones at offsets without a record.
    pub async fn convert(
        &mut self,
        partition: &TopicPartition,
        range: &Range<i64>,
        batches: &[SourceBatch],
    ) -> Result<Vec<CopyBatch>, OpsError> {
        let is_comparing = self.purpose == Purpose::Compare;
        let packer = Packer::with_codec(if is_comparing { Some(Codec::None) } else { self.codec });
        if let Some(stray_ids) = &mut self.stray_ids {
            stray_ids.examine(partition, batches, is_comparing);
        }

        let must_examine_records =
            self.filter.is_some() || self.schemas.is_some() || self.only.contains_key(partition);
        let adds_tombstones =
            !is_comparing && self.missed_tombstones.get(partition).is_some_and(|missed| missed.count() > 0);
        let mut conversion =
            Conversion { partition, range, packer, adds_tombstones, first_free_offset: range.start };

        let is_only_batch = batches.len() == 1;
        for batch in batches {
            // The batch can be copied whole, unless one of its records turns out to be dropped or changed.
            let reusable = batch.unchanged().filter(|(whole, runs)| {
                let is_in_range = range.contains(&runs[0].0) && end_of(runs) <= range.end;
                !adds_tombstones && is_in_range && self.keeps(whole, is_only_batch)
            });
            match reusable {
                Some((whole, runs)) if !must_examine_records => conversion.packer.push_batch(&whole, runs),
                _ => self.convert_records(&mut conversion, batch, reusable).await?,
            }
        }

        if adds_tombstones {
            self.add_tombstones_before(range.end, &mut conversion);
        }
        Ok(conversion.packer.finish())
    }

    /// Packs the selected records of a batch with their new schema ids. If no record is dropped or changed, packs the
    /// `reusable` form of the batch instead.
    async fn convert_records(
        &mut self,
        conversion: &mut Conversion<'_>,
        batch: &SourceBatch,
        reusable: Option<(Batch<'_>, Vec<Run>)>,
    ) -> Result<(), OpsError> {
        let has_completed_batch = conversion.packer.announce(&batch.stored);
        if has_completed_batch {
            // The producer shares this thread.
            tokio::task::yield_now().await;
        }
        let open = batch.stored.open()?;
        if let Some(schemas) = &mut self.schemas {
            schemas.find_numbers(conversion.partition, &open).await?;
        }

        // The records of a reusable batch are held back until it is known whether it must be rebuilt.
        let mut held_back = Vec::new();
        let mut is_changed = false;
        let registers_schemas = self.purpose != Purpose::Compare;
        for record in batch.records(&open) {
            let record = record?;
            let had_value = record.value.is_some();
            let Some(record) = self.select(conversion, record).await? else {
                is_changed = true;
                continue;
            };
            is_changed |= had_value && record.value.is_none();

            let new_ids = match &mut self.schemas {
                Some(schemas) => schemas.new_ids(&record, registers_schemas).await?,
                None => Fields::default(),
            };
            is_changed |= new_ids.key.is_some() || new_ids.value.is_some();

            if conversion.adds_tombstones {
                self.add_tombstones_before(record.offset.0, conversion);
                conversion.first_free_offset = record.offset.0 + 1;
            }
            match reusable {
                Some(_) => held_back.push((record, new_ids)),
                None => conversion.packer.push(&record, new_ids),
            }
        }

        match reusable {
            Some((whole, runs)) if !is_changed => conversion.packer.push_batch(&whole, runs),
            _ => held_back.iter().for_each(|(record, ids)| conversion.packer.push(record, *ids)),
        }
        Ok(())
    }

    /// Returns the form in which a record is copied, or `None` if it is left out.
    async fn select<'r>(
        &mut self,
        conversion: &Conversion<'_>,
        record: RecordRef<'r>,
    ) -> Result<Option<RecordRef<'r>>, OpsError> {
        if !conversion.range.contains(&record.offset.0) {
            return Ok(None);
        }
        let is_listed =
            self.only.get(conversion.partition).is_none_or(|only| only.contains(&record.offset.0));
        let matches = self.selects(&record).await?;
        let Some((keys, (filter, decoder))) =
            self.copied_keys.get_mut(conversion.partition).zip(self.filter.as_mut())
        else {
            return Ok((matches && is_listed).then_some(record));
        };

        if matches && is_listed {
            keys.add_match(&record);
            return Ok(Some(record));
        }
        // A record that is only too old for the tail, or after a point in time, says nothing against its key. A tombstone
        // does, also if a relative time has passed it since the previous run.
        let timestamp_ms = if record.value.is_none() { Some(i64::MAX) } else { record.timestamp_ms };
        let decoded = decoder.decode(&record, filter.fields());
        let is_excluded = |record| filter.excludes_any_content(record, decoded);
        if matches || is_excluded(&record) && is_excluded(&RecordRef { timestamp_ms, ..record.clone() }) {
            return Ok(None);
        }
        Ok(match keys.reject(&record) {
            Rejected::LeftOut => None,
            Rejected::AlreadyCopied if self.purpose == Purpose::Compare => Some(record),
            Rejected::AlreadyCopied | Rejected::Tombstone => Some(as_tombstone(record)),
        })
    }

    /// Adds missed tombstones at the free offsets before `end`.
    fn add_tombstones_before(&mut self, end: i64, conversion: &mut Conversion<'_>) {
        if let Some(missed) = self.missed_tombstones.get_mut(conversion.partition) {
            missed.fill(conversion.first_free_offset..end, &mut conversion.packer);
        }
    }

    /// Returns the number of tombstones that are still to be added to a topic.
    pub fn missed_tombstones_in(&self, topic: &str) -> usize {
        let of_topic = self.missed_tombstones.iter().filter(|(partition, _)| &*partition.topic == topic);
        of_topic.map(|(_, missed)| missed.count()).sum()
    }

    /// Returns true if a batch has a suitable size and compression.
    fn keeps(&self, batch: &Batch<'_>, is_alone: bool) -> bool {
        let codec = batch.header.attributes.codec().unwrap_or_default();
        let has_codec = self.purpose == Purpose::Compare || self.codec.is_none_or(|wanted| wanted == codec);
        has_codec && (is_alone || batch.header.size >= self.purpose.small_bytes(codec != Codec::None))
    }

    /// Returns true if a record matches the filter. Fails if that depends on data that cannot be decoded.
    pub async fn selects(&mut self, record: &RecordRef<'_>) -> Result<bool, OpsError> {
        let Some((filter, decoder)) = &mut self.filter else { return Ok(true) };
        decoder.load_for(record, filter.fields()).await?;
        if let Some(error) = decoder.outage() {
            return Err(error.clone().into());
        }
        let decided = filter.decide(record, decoder.decode(record, filter.fields()));
        decided.map_err(|error| OpsError::failed(error.to_string()).hint(error.hint()))
    }
}

/// Removes the content of a record that the filter rejects. Headers stay only if they have the schema id of the key.
fn as_tombstone(mut record: RecordRef<'_>) -> RecordRef<'_> {
    let needs_headers = RecordField::Key.frame(&record).is_some_and(|frame| frame.is_in_header());
    if record.value.take().is_some() && !needs_headers {
        record.headers = Default::default();
    }
    record
}

#[cfg(test)]
mod tests {
    use kr_client::StoredBatch;
    use kr_records::schemas::DecoderOptions;
    use kr_wire::batch::BatchBuilder;
    use kr_wire::ids::Offset;

    use super::*;
    use crate::batch::Run;
    use crate::batch::tests::batch_of;
    use crate::contents::partition_of;

    #[tokio::test]
    async fn small_compressed_batches_are_merged_only_for_a_cluster() {
        let partition = partition_of("t", 0);
        let batches = [0, 1000, 2000].map(|first| batch_of(&[Run(first, 1000)]).readable(&partition));
        for (purpose, count) in [(Purpose::Produce, 1), (Purpose::Store, 3)] {
            let mut converter = Converter { purpose, ..Converter::default() };
            assert_eq!(converter.convert(&partition, &(0..3000), &batches).await.unwrap().len(), count);
        }
    }

    /// Returns a batch with one record for each word: `a1` has key and value, and `a-` is a tombstone.
    fn batch_of_words(words: &str) -> SourceBatch {
        let mut builder = BatchBuilder::new(Offset::ZERO);
        for word in words.split(' ') {
            let (key, value) = word.as_bytes().split_at(1);
            builder.push_stored(0, Some(key), Some(value).filter(|value| *value != b"-"), &[]);
        }
        SourceBatch { stored: StoredBatch::of(partition_of("t", 0), builder.build()), runs: None }
    }

    /// Converts the words of a compacted source with the filter `value == 1`, for a target that has other words.
    async fn filtered(source: &str, target: &str, purpose: Purpose) -> String {
        filtered_by("value == 1", source, target, purpose).await
    }

    async fn filtered_by(condition: &str, source: &str, target: &str, purpose: Purpose) -> String {
        let partition = partition_of("t", 0);
        let mut keys = CopiedKeys::default();
        for record in batch_of_words(target).stored.open().unwrap().records() {
            keys.add_from_target(&record.unwrap());
        }
        let filter = Filter::parse(condition, jiff::Timestamp::UNIX_EPOCH).unwrap();
        let mut converter = Converter {
            filter: Some((filter, RecordDecoder::new(DecoderOptions::default()))),
            copied_keys: [(partition.clone(), keys)].into(),
            purpose,
            ..Converter::default()
        };

        let mut words = Vec::new();
        for batch in converter.convert(&partition, &(0..100), &[batch_of_words(source)]).await.unwrap() {
            for record in batch.readable(&partition).stored.open().unwrap().records().flatten() {
                words.push([record.key.unwrap(), record.value.unwrap_or(b"-")].concat());
            }
        }
        String::from_utf8(words.join(&b' ')).unwrap()
    }

    #[tokio::test]
    async fn rejected_record_becomes_a_tombstone_only_if_its_key_was_copied() {
        for (source, target, expected) in [
            ("a1 a-", "z1", "a1 a-"),
            ("a1 a2", "z1", "a1 a-"),
            ("a2 a1 b2 c-", "z1", "a1"),
            ("a2 b- c2", "a1 b1", "a- b-"),
        ] {
            assert_eq!(filtered(source, target, Purpose::Produce).await, expected, "{source} | {target}");
        }
    }

    #[tokio::test]
    async fn record_outside_of_the_selected_positions_deletes_no_key() {
        for (condition, expected) in [
            ("offset < 2", "a1 b1"),
            ("offset != 2", "a1 b1 b-"),
            ("offset < 3 && value == 1", "a1 b1 a-"),
            ("offset < 2 || value == 1", "a1 b1 a- b-"),
        ] {
            assert_eq!(
                filtered_by(condition, "a1 b1 a2 b-", "z1", Purpose::Produce).await,
                expected,
                "{condition}"
            );
        }
    }

    #[tokio::test]
    async fn comparison_accepts_a_record_that_matched_when_it_was_copied() {
        assert_eq!(filtered("a2 b2", "a2 b1", Purpose::Compare).await, "a2 b-");
    }

    #[tokio::test]
    async fn whole_batch_is_not_decompressed() {
        let (partition, mut batch) = (partition_of("t", 0), batch_of(&[Run(0, 5)]));
        // These records cannot be decompressed. Setting the producer also renews the checksum.
        let mut bytes = batch.bytes.to_vec();
        bytes[61..].fill(0);
        kr_wire::batch::set_producer(&mut bytes, kr_wire::ids::ProducerId(1), 0, 0).unwrap();
        batch.bytes = bytes.into();
        let (size, batches) = (batch.bytes.len(), [batch.readable(&partition)]);
        let whole = Converter::default().convert(&partition, &(0..5), &batches).await.unwrap();
        assert_eq!((whole[0].bytes.len(), &whole[0].runs[..]), (size, &[Run(0, 5)][..]));
        assert!(Converter::default().convert(&partition, &(1..5), &batches).await.is_err());
    }
}
