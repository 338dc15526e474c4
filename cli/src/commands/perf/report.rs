//! Figures of `kr perf`: its progress, its result, and the notes that help to read it.

use std::time::Duration;

use kr_records::distribution::{Distribution, Percentiles};
use kr_records::load::{Measurement, Stall, Throughput};
use kr_records::rate::Rate;
use kr_text::duration::show_duration;
use kr_text::size::human_bytes;

use crate::commands::prelude::*;

/// Shortest stall that gets a warning. A change of the leader usually takes less.
const STALL_MIN: Duration = Duration::from_secs(1);

/// Factor by which a run may take longer than planned before its rate counts as missed.
const LATE_FACTOR: f64 = 1.1;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PerfRow {
    /// `write`, `end-to-end` or `read`.
    measure: &'static str,
    topic: String,
    records: u64,
    /// Null for `end-to-end`.
    throughput: Option<ThroughputFields>,
    /// Milliseconds from the planned time of sending; null for `read`.
    latency_ms: Option<LatencyFields>,
    /// Longest time in which a partition with waiting records acknowledged none; only for `write`.
    longest_stall: Option<StallFields>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ThroughputFields {
    /// Size of keys and values, without compression.
    bytes: u64,
    seconds: f64,
    records_per_second: u64,
    bytes_per_second: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
struct LatencyFields {
    mean: f64,
    p50: f64,
    p95: f64,
    p99: f64,
    p999: f64,
    max: f64,
}

#[derive(Debug, Serialize, JsonSchema)]
struct StallFields {
    partition: usize,
    /// Beginning, from the start of the run.
    after_seconds: f64,
    seconds: f64,
}

impl From<Throughput> for ThroughputFields {
    fn from(done: Throughput) -> Self {
        Self {
            bytes: done.bytes,
            seconds: done.elapsed.as_secs_f64(),
            records_per_second: done.per_second(done.records).round() as u64,
            bytes_per_second: done.per_second(done.bytes).round() as u64,
        }
    }
}

impl LatencyFields {
    fn of(micros: &Distribution) -> Option<Self> {
        let Percentiles { mean, p50, p95, p99, p999, max, .. } = micros.percentiles()?;
        let [mean, p50, p95, p99, p999, max] =
            [mean, p50, p95, p99, p999, max].map(|micros| micros as f64 / 1_000.0);
        Some(Self { mean, p50, p95, p99, p999, max })
    }
}

impl PerfRow {
    fn latency(&self, pick: fn(&LatencyFields) -> f64) -> Cell {
        Cell::maybe(self.latency_ms.as_ref().map(|latency| show_millis(pick(latency))))
    }
}

fn show_millis(ms: f64) -> String {
    if ms < 10.0 { format!("{ms:.2} ms") } else { format!("{ms:.0} ms") }
}

impl Item for PerfRow {
    const KIND: &'static str = "kr.perf/v1";
    const COLUMNS: Columns<Self> = &[
        ("MEASURE", |row| Cell::text(row.measure)),
        ("RECORDS", |row| Cell::number(row.records)),
        ("RECORDS/S", |row| Cell::maybe(row.throughput.as_ref().map(|done| done.records_per_second))),
        ("BYTES/S", |row| {
            Cell::maybe(row.throughput.as_ref().map(|done| human_bytes(done.bytes_per_second)))
        }),
        ("P50", |row| row.latency(|latency| latency.p50)),
        ("P95", |row| row.latency(|latency| latency.p95)),
        ("P99", |row| row.latency(|latency| latency.p99)),
        ("MAX", |row| row.latency(|latency| latency.max)),
    ];
    const IF_EMPTY: &str = "nothing was measured";
}

published!(PerfRow, "perf");

/// Returns a row for each measure that has records, and prints what a reader must know about them.
pub(super) fn rows(
    topic: &str,
    measurement: &Measurement,
    rate: Option<Rate>,
    context: &mut Context,
) -> Vec<PerfRow> {
    let Measurement { written, write_latency, end_to_end_latency, longest_stall, read } = measurement;
    if written.records > 0 {
        print_notes(*written, *longest_stall, rate, context);
    }

    let row = |measure, records| PerfRow {
        measure,
        topic: topic.to_owned(),
        records,
        throughput: None,
        latency_ms: None,
        longest_stall: None,
    };
    let stall = longest_stall.map(|Stall { partition, after, length }| StallFields {
        partition,
        after_seconds: after.as_secs_f64(),
        seconds: length.as_secs_f64(),
    });
    let rows = [
        PerfRow {
            throughput: Some((*written).into()),
            latency_ms: LatencyFields::of(write_latency),
            longest_stall: stall,
            ..row("write", written.records)
        },
        PerfRow {
            latency_ms: LatencyFields::of(end_to_end_latency),
            ..row("end-to-end", end_to_end_latency.count())
        },
        PerfRow { throughput: Some((*read).into()), ..row("read", read.records) },
    ];
    rows.into_iter().filter(|row| row.records > 0).collect()
}

fn print_notes(written: Throughput, stall: Option<Stall>, rate: Option<Rate>, context: &mut Context) {
    if let Some(Stall { partition, after, length }) = stall.filter(|stall| stall.length >= STALL_MIN) {
        context.warning(format!(
            "partition {partition} stalled: no write was acknowledged for {}, beginning {} into the test",
            show_duration(length),
            show_duration(after)
        ));
    }

    let Some(rate) = rate else {
        return context.status("without --rate, latency is mostly time in the producer's queue; set --rate to measure the cluster's latency");
    };
    let planned_seconds = rate.seconds(written.records as usize, written.bytes as usize);
    if written.elapsed.as_secs_f64() > planned_seconds * LATE_FACTOR + STALL_MIN.as_secs_f64() {
        context.warning(
            "--rate was not reached, so the latency includes the time that records waited to be sent",
        );
    }
}

/// Returns the line that shows the progress of the current phase.
pub(super) fn progress(measurement: &Measurement) -> String {
    let line = |verb: &str, done: &Throughput| {
        let bytes = human_bytes(done.per_second(done.bytes) as u64);
        format!(
            "{verb} {}, {:.0} per second, {bytes}/s",
            counted(done.records, "record"),
            done.per_second(done.records)
        )
    };

    match LatencyFields::of(&measurement.write_latency) {
        _ if measurement.read.records > 0 => line("read", &measurement.read),
        Some(latency) => format!("{}, p99 {}", line("wrote", &measurement.written), show_millis(latency.p99)),
        None => "waiting for the first record".to_owned(),
    }
}
