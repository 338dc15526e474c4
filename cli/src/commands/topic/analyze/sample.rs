//! Reads the sample of `kr topic analyze`. It includes open and aborted transactions, because these take up space too.
//!
//! The first round reads the newest offsets. Where compaction has removed most of their records, further rounds reach back.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_client::{Consumer, ConsumerOptions, ReadEvent, ReadPlan, StartAt, StopBefore};
use kr_maps::CollectMap;
use kr_records::analysis::sample_sizes;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::document::{PartitionFigures, Sample};
use crate::commands::prelude::*;

/// Factor by which each round spans more offsets than the one before. Eight rounds get from 100,000 to two billion.
const GROWTH: u64 = 4;

pub(super) type Figures = BTreeMap<TopicPartition, PartitionFigures>;

/// Size of a sample.
#[derive(Clone, Copy)]
pub(super) struct SampleLimits {
    /// Number of offsets in the first round.
    pub offsets: u64,
    /// Stored size at which the reading ends.
    pub bytes: u64,
}

/// Offsets of a partition that one round reads.
struct SampleRange<'a> {
    figures: &'a mut PartitionFigures,
    /// Share of the partition in the sample.
    wanted_records: u64,
    log_start: Offset,
    from: Offset,
    until: Offset,
    /// Next offset to read.
    position: Offset,
}

type Round<'a> = BTreeMap<TopicPartition, SampleRange<'a>>;

impl<'a> SampleRange<'a> {
    fn newest(figures: &'a mut PartitionFigures, size: u64) -> Option<Self> {
        let end = figures.end_offset?;
        let log_start = Offset(end.saturating_sub_unsigned(figures.offsets?));
        let from = Offset(end.saturating_sub_unsigned(size));
        (size > 0).then_some(Self {
            figures,
            wanted_records: size,
            log_start,
            from,
            until: Offset(end),
            position: from,
        })
    }

    /// Returns the range before this one, if the partition has less than half of its records.
    fn older(self) -> Option<Self> {
        if self.from <= self.log_start || self.figures.sampled_records * 2 >= self.wanted_records {
            return None;
        }

        let size = self.until.0.abs_diff(self.from.0).saturating_mul(GROWTH);
        let from = Offset(self.from.0.saturating_sub_unsigned(size)).max(self.log_start);
        Some(Self { from, until: self.from, position: from, ..self })
    }

    fn unread_offsets(&self) -> u64 {
        self.until.0.abs_diff(self.position.0)
    }

    /// Moves the position, and returns the number of offsets that it has passed.
    fn advance(&mut self, next: Offset) -> u64 {
        let unread_before = self.unread_offsets();
        self.position = next.clamp(self.position, self.until);
        unread_before - self.unread_offsets()
    }

    fn plan(&self, partition: &TopicPartition) -> ReadPlan {
        ReadPlan {
            topic_partition: partition.clone(),
            start: StartAt::Offset(self.from),
            to_the_end: true,
            stop: Some(StopBefore::Offset(self.until)),
        }
    }
}

/// Reads the sample, and counts the sampled records of each partition in `figures`.
pub(super) async fn read(
    client: &Client,
    limits: SampleLimits,
    figures: &mut Figures,
    failures: &mut Vec<Failure>,
    context: &mut Context,
) -> Result<Sample, CliError> {
    let offsets: Vec<u64> = figures.values().map(|figures| figures.offsets.unwrap_or(0)).collect();
    let mut round: Round<'_> = figures
        .iter_mut()
        .zip(sample_sizes(&offsets, limits.offsets))
        .filter_map(|((partition, figures), size)| {
            Some((partition.clone(), SampleRange::newest(figures, size)?))
        })
        .collect_map();

    let mut sample = Sample::default();
    while !round.is_empty() && sample.analysis.batch_sizes.sum() < limits.bytes {
        failures.extend(read_round(client, &mut round, limits.bytes, &mut sample, context).await?);
        round = round
            .into_iter()
            .filter_map(|(partition, range)| Some((partition, range.older()?)))
            .collect_map();
    }
    Ok(sample)
}

/// Adds the records of a round to the sample. A partition leaves the round when it fails or has enough records.
async fn read_round(
    client: &Client,
    round: &mut Round<'_>,
    bytes_max: u64,
    sample: &mut Sample,
    context: &mut Context,
) -> Result<Vec<Failure>, CliError> {
    let options =
        ConsumerOptions { isolation: IsolationLevel::ReadUncommitted, ..ConsumerOptions::default() };
    let mut consumer = Consumer::new(client, options);
    let plans: Vec<ReadPlan> = round.iter().map(|(partition, range)| range.plan(partition)).collect();
    consumer.add(plans);

    let planned_offsets = sample.offsets + unread_offsets(round);
    let mut failures = Vec::new();
    let mut progress = context.start_progress(0, "reading the sample");
    while let Some(event) = consumer.next_event().await? {
        let chunk = match event {
            ReadEvent::Records(chunk) => chunk,
            ReadEvent::Lost { topic_partition, error } => {
                failures.push(Failure::of(topic_partition.to_string(), &error));
                round.remove(&topic_partition);
                continue;
            }
            _ => continue,
        };
        let Some(range) = round.get_mut(&chunk.topic_partition) else { continue };

        let records_before = sample.analysis.records();
        let added = sample.analysis.add(&chunk, range.until);
        sample.offsets += range.advance(chunk.next);
        range.figures.sampled_records += sample.analysis.records() - records_before;

        if added.is_err() || range.figures.sampled_records >= range.wanted_records {
            consumer.finish(&chunk.topic_partition);
            round.remove(&chunk.topic_partition);
        }
        if let Err(error) = added {
            failures.push(Failure::of(chunk.topic_partition.to_string(), &error));
        }

        let bytes = sample.analysis.batch_sizes.sum();
        // The total size is unknown, so the progress bar extrapolates it from the offsets read so far.
        let expected_bytes = bytes as f64 * planned_offsets as f64 / sample.offsets.max(1) as f64;
        progress.set_total(bytes_max.min(expected_bytes as u64));
        progress.set(bytes, &mut context.io);
        if bytes >= bytes_max {
            sample.is_cut_short = unread_offsets(round) > 0;
            break;
        }
    }
    progress.finish();

    // The remaining offsets have no records.
    if !sample.is_cut_short {
        sample.offsets += unread_offsets(round);
    }
    Ok(failures)
}

fn unread_offsets(round: &Round<'_>) -> u64 {
    round.values().map(SampleRange::unread_offsets).sum()
}
