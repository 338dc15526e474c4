//! Result of `kr topic analyze`, as its JSON has it.

use std::time::Duration;

use kr_records::analysis::{Analysis, FrequentKey};
use kr_records::distribution::{Distribution, Percentiles};
use kr_records::schemas::RecordField;

use crate::commands::prelude::*;

/// Records that were read.
#[derive(Default)]
pub(super) struct Sample {
    pub analysis: Analysis,
    /// Number of offsets that they span.
    pub offsets: u64,
    /// True if the limit of bytes has ended the reading.
    pub is_cut_short: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TopicAnalysis {
    pub topic: String,
    /// Longest period of the rates.
    pub window_seconds: f64,
    pub partitions: Vec<PartitionFigures>,
    pub sample: SampleFigures,
    /// Percentiles of the sample; null if it has no such thing. Above 2,048 they can be 0.1 % too high.
    pub sizes: Sizes,
    pub codecs: Vec<CodecFigures>,
    /// Up to 100 ids of keys, and of values.
    pub schema_ids: Vec<SchemaFigures>,
    /// Most frequent keys of the sample.
    pub keys: Vec<KeyFigures>,
    #[serde(skip)]
    pub has_bars: bool,
}

#[derive(Debug, Default, Serialize, JsonSchema)]
pub(super) struct PartitionFigures {
    pub partition: i32,
    pub end_offset: Option<i64>,
    /// End offset minus start offset. Compaction and the markers of transactions make it larger than the number of records.
    pub offsets: Option<u64>,
    /// Offsets from the first record whose timestamp is within the window.
    pub recent_offsets: Option<u64>,
    /// Period of the rate: the window, or less if the topic is younger or the older records are deleted.
    pub rate_seconds: Option<f64>,
    /// Recent offsets divided by that period.
    pub offsets_per_second: Option<f64>,
    /// Size of the leader's replica.
    pub bytes: Option<u64>,
    pub sampled_records: u64,
    /// Age of the first record within the window, unless its timestamp is in the future.
    #[serde(skip)]
    pub first_recent_age: Option<Duration>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SampleFigures {
    /// Number of records, including those of open and aborted transactions.
    pub records: u64,
    /// Number of offsets that they span.
    pub offsets: u64,
    pub batches: u64,
    /// Size of the batches as they are stored.
    pub bytes: u64,
    /// True if it has all records of the selected partitions.
    pub complete: bool,
    /// True if it has ended at the limit of bytes, so that it does not represent the partitions in proportion.
    pub cut_short: bool,
    pub null_keys: u64,
    pub tombstones: u64,
    /// Number of different keys; null if there are more than 50,000.
    pub distinct_keys: Option<usize>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Sizes {
    /// Key, value and headers together, without compression.
    pub record_bytes: Option<Spread>,
    pub key_bytes: Option<Spread>,
    pub value_bytes: Option<Spread>,
    /// Names and values of all headers of a record, if it has any.
    pub header_bytes: Option<Spread>,
    /// Batches as they are stored.
    pub batch_bytes: Option<Spread>,
    pub records_per_batch: Option<Spread>,
}

#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
pub(super) struct Spread {
    pub min: u64,
    pub mean: u64,
    pub p50: u64,
    pub p95: u64,
    pub p99: u64,
    pub max: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct CodecFigures {
    pub codec: &'static str,
    pub batches: u64,
    pub bytes: u64,
    pub uncompressed_bytes: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct SchemaFigures {
    /// `key` or `value`.
    pub field: String,
    /// Number or GUID.
    pub id: String,
    pub records: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct KeyFigures {
    /// Text, the decoded key if its format is known, or else 0x and hexadecimal digits. Three dots replace parts of a long key.
    pub key: String,
    /// Partition of its first counted record.
    pub partition: i32,
    /// Number of its records, at least. Up to 50,000 different keys, it is exact.
    pub records: u64,
    pub records_at_most: u64,
}

impl TopicAnalysis {
    /// Combines the figures of the partitions with those of the sample, and computes the rates over `window`.
    ///
    /// The caller fills in `keys` and `has_bars`.
    pub(super) fn of(
        topic: &str,
        window: Duration,
        mut partitions: Vec<PartitionFigures>,
        sample: &Sample,
    ) -> Self {
        set_rates(&mut partitions, window);

        let analysis = &sample.analysis;
        let all_offsets: Option<u64> = partitions.iter().map(|partition| partition.offsets).sum();
        let figures = SampleFigures {
            records: analysis.records(),
            offsets: sample.offsets,
            batches: analysis.batch_sizes.count(),
            bytes: analysis.batch_sizes.sum(),
            complete: all_offsets.is_some_and(|all| sample.offsets >= all),
            cut_short: sample.is_cut_short,
            null_keys: analysis.records() - analysis.key_sizes.count(),
            tombstones: analysis.records() - analysis.value_sizes.count(),
            distinct_keys: analysis.keys.distinct(),
        };

        let codecs = analysis.codecs.iter().map(|(codec, used)| CodecFigures {
            codec,
            batches: used.batches,
            bytes: used.stored_bytes,
            uncompressed_bytes: used.plain_bytes,
        });
        let schema_ids = RecordField::BOTH.into_iter().flat_map(|field| {
            let ids = analysis.schema_ids(field);
            ids.map(move |(id, records)| SchemaFigures {
                field: field.to_string(),
                id: id.to_string(),
                records,
            })
        });
        Self {
            topic: topic.to_owned(),
            window_seconds: window.as_secs_f64(),
            partitions,
            sample: figures,
            sizes: Sizes::of(analysis),
            codecs: codecs.collect(),
            schema_ids: schema_ids.collect(),
            keys: Vec::new(),
            has_bars: false,
        }
    }

    pub(super) fn set_keys(
        &mut self,
        analysis: &Analysis,
        count: usize,
        mut decode: impl FnMut(&[u8]) -> Option<String>,
    ) {
        let figures = |key: FrequentKey| KeyFigures {
            key: key.key.whole().and_then(&mut decode).unwrap_or_else(|| key.key.to_string()),
            partition: key.partition.0,
            records: key.records,
            records_at_most: key.records_max,
        };
        self.keys = analysis.keys.top(count).into_iter().map(figures).collect();
    }
}

impl Sizes {
    fn of(analysis: &Analysis) -> Self {
        let spread = |distribution: &Distribution| {
            let Percentiles { min, mean, p50, p95, p99, max, .. } = distribution.percentiles()?;
            Some(Spread { min, mean, p50, p95, p99, max })
        };
        Self {
            record_bytes: spread(&analysis.record_sizes),
            key_bytes: spread(&analysis.key_sizes),
            value_bytes: spread(&analysis.value_sizes),
            header_bytes: spread(&analysis.header_sizes),
            batch_bytes: spread(&analysis.batch_sizes),
            records_per_batch: spread(&analysis.batch_records),
        }
    }
}

impl PartitionFigures {
    /// Returns the part of the window that the records cover, in whole seconds. `None` if there are no records.
    fn covered_period(&self, window: Duration) -> Option<Duration> {
        let offsets = self.offsets.filter(|offsets| *offsets > 0)?;
        match self.first_recent_age {
            Some(age) if self.recent_offsets >= Some(offsets) => {
                Some(Duration::from_secs_f64(age.as_secs_f64().round().max(1.0)).min(window))
            }
            _ => Some(window),
        }
    }

    fn has_deleted_records(&self) -> bool {
        self.offsets < self.end_offset.map(i64::unsigned_abs)
    }
}

/// Computes the rates. A partition that still has all its records was idle before them, so it takes the period of the topic.
fn set_rates(partitions: &mut [PartitionFigures], window: Duration) {
    let topic_period = partitions.iter().filter_map(|partition| partition.covered_period(window)).max();

    for partition in partitions {
        let Some(offsets) = partition.recent_offsets else { continue };
        let period =
            if partition.has_deleted_records() { partition.covered_period(window) } else { topic_period };

        let seconds = period.unwrap_or(window).as_secs_f64();
        partition.rate_seconds = Some(seconds);
        partition.offsets_per_second = Some(offsets as f64 / seconds);
    }
}
