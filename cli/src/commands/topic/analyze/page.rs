//! Result of `kr topic analyze` for people. At a terminal, shares have bars.

use std::cmp::Reverse;

use jiff::SignedDuration;
use kr_records::analysis::EXACT_KEYS_MAX;
use kr_text::size::human_bytes;

use super::document::{PartitionFigures, SampleFigures, Sizes, Spread, TopicAnalysis};
use crate::commands::prelude::*;

/// Number of characters of the longest bar.
const BAR_WIDTH: u64 = 12;

/// Number of partitions above which only the largest are shown, unless the user asks for all.
const PARTITIONS_MAX: usize = 24;

/// Writes the summary and the partitions, and then the sizes, codecs, schema ids and keys of the sample.
pub(super) fn write(analysis: &TopicAnalysis, page: &mut Page) {
    page.fields(summary(analysis));
    write_partitions(analysis, page);
    if analysis.sample.records == 0 {
        return;
    }

    page.heading("Sizes in the sample");
    page.table(&sizes(&analysis.sizes));

    let mut codecs = Table::new(["CODEC", "BATCHES", "STORED", "UNCOMPRESSED"]);
    for codec in &analysis.codecs {
        let [stored, plain] =
            [codec.bytes, codec.uncompressed_bytes].map(|bytes| Cell::number(human_bytes(bytes)));
        codecs.row([Cell::text(codec.codec), Cell::number(codec.batches), stored, plain]);
    }
    page.gap();
    page.table(&codecs);

    if !analysis.schema_ids.is_empty() {
        let mut schemas = Table::new(["SCHEMA ID", "OF", "RECORDS"]);
        for schema in &analysis.schema_ids {
            schemas.row([Cell::text(&schema.id), Cell::text(&schema.field), Cell::number(schema.records)]);
        }
        page.gap();
        page.table(&schemas);
    }

    let has_keys = analysis.sample.null_keys < analysis.sample.records;
    if has_keys {
        page.heading("Most frequent keys");
        page.table_or(&keys(analysis), "no key stands out");
    }
}

/// Returns the fields at the top of the page: the topic, the extent of the sample, and its keys and tombstones.
fn summary(analysis: &TopicAnalysis) -> Vec<(&'static str, String)> {
    let SampleFigures {
        records,
        offsets,
        bytes,
        complete,
        cut_short,
        null_keys,
        tombstones,
        distinct_keys,
        ..
    } = analysis.sample;
    let known_offsets: u64 = analysis.partitions.iter().filter_map(|partition| partition.offsets).sum();
    let extent = if cut_short {
        "cut short by its size, so not in proportion to the partitions; -n and --all read more".to_owned()
    } else if complete {
        "all that there are".to_owned()
    } else if offsets >= known_offsets {
        "all of the partitions that can be read".to_owned()
    } else {
        format!("in {offsets} of the newest offsets; -n and --all read more")
    };

    let mut fields = vec![
        ("Topic", analysis.topic.clone()),
        ("Sample", format!("{}, {}, {extent}", counted(records, "record"), human_bytes(bytes))),
    ];
    if records > 0 {
        let distinct =
            distinct_keys.map_or_else(|| format!("more than {EXACT_KEYS_MAX}"), |count| count.to_string());
        fields.extend([
            ("Different keys", distinct),
            ("Null keys", format!("{null_keys} ({})", percent(null_keys, records))),
            ("Tombstones", format!("{tombstones} ({})", percent(tombstones, records))),
        ]);
    }
    fields
}

/// Writes each partition's share of the size, or of the offsets if a size is unknown. Of many partitions, only the
/// largest are shown.
fn write_partitions(analysis: &TopicAnalysis, page: &mut Page) {
    // Sizes need a right to the whole cluster, which many users lack.
    let has_sizes = analysis.partitions.iter().all(|partition| partition.bytes.is_some());
    let weight = |partition: &PartitionFigures| if has_sizes { partition.bytes } else { partition.offsets };
    let weights = || analysis.partitions.iter().filter_map(weight);
    let total: u64 = weights().sum();
    let largest = weights().max().unwrap_or(0);

    let mut shown: Vec<&PartitionFigures> = analysis.partitions.iter().collect();
    if shown.len() > PARTITIONS_MAX && !page.shows_all() {
        shown.sort_by_key(|partition| Reverse(weight(partition)));
        shown.truncate(PARTITIONS_MAX);
    }

    let mut table = Table::new(["PARTITION", "OFFSETS", "SIZE", "PER SECOND", "IN THE LAST", "SHARE"]);
    for partition in &shown {
        let share = weight(partition).map(|weight| share(weight, total, largest, analysis.has_bars));
        table.row([
            Cell::number(partition.partition),
            Cell::maybe(partition.offsets),
            Cell::maybe(partition.bytes.map(human_bytes)),
            Cell::maybe(partition.offsets_per_second.map(|rate| format!("{rate:.2}"))),
            Cell::maybe(partition.rate_seconds.map(period)),
            Cell::text_or_dash(share),
        ]);
    }

    page.heading(&format!(
        "Partitions: rate, and share of the {}",
        if has_sizes { "size" } else { "offsets" }
    ));
    page.table(&table);
    if shown.len() < analysis.partitions.len() {
        page.line(&format!(
            "and {} smaller ones, which -o wide shows",
            analysis.partitions.len() - shown.len()
        ));
    }
}

fn period(seconds: f64) -> String {
    format!("{:#}", SignedDuration::try_from_secs_f64(seconds).unwrap_or(SignedDuration::MAX))
}

fn sizes(sizes: &Sizes) -> Table {
    let as_count: fn(u64) -> String = |count| count.to_string();
    let rows = [
        ("record", sizes.record_bytes, human_bytes as fn(u64) -> String),
        ("key", sizes.key_bytes, human_bytes),
        ("value", sizes.value_bytes, human_bytes),
        ("headers", sizes.header_bytes, human_bytes),
        ("stored batch", sizes.batch_bytes, human_bytes),
        ("records per batch", sizes.records_per_batch, as_count),
    ];

    let mut table = Table::new(["OF", "MIN", "MEAN", "P50", "P95", "P99", "MAX"]);
    for (name, spread, show) in rows {
        let Some(Spread { min, mean, p50, p95, p99, max }) = spread else { continue };
        let figures = [min, mean, p50, p95, p99, max].map(|figure| Cell::number(show(figure)));
        table.push([Cell::text(name)].into_iter().chain(figures).collect());
    }
    table
}

fn keys(analysis: &TopicAnalysis) -> Table {
    let largest = analysis.keys.first().map_or(0, |key| key.records);
    let mut table = Table::new(["KEY", "PARTITION", "RECORDS", "SHARE"]);
    for key in &analysis.keys {
        let more = if key.records_at_most > key.records { "+" } else { "" };
        table.row([
            Cell::text(&key.key),
            Cell::number(key.partition),
            Cell::number(format!("{}{more}", key.records)),
            Cell::text(share(key.records, analysis.sample.records, largest, analysis.has_bars)),
        ]);
    }
    table
}

/// Returns a share in percent. Its bar is relative to the largest part, so that small differences are visible.
fn share(part: u64, total: u64, largest: u64, has_bar: bool) -> String {
    let length = if has_bar { (part * BAR_WIDTH).div_ceil(largest.max(1)) } else { 0 };
    format!("{:>6} {}", percent(part, total), "▇".repeat(length as usize)).trim_end().to_owned()
}

fn percent(part: u64, total: u64) -> String {
    format!("{:.1}%", part as f64 * 100.0 / total.max(1) as f64)
}
