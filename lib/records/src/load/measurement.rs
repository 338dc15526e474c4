//! Figures of a run, which the caller may show while it lasts, and the measurement of reads.

use std::cell::RefCell;
use std::time::Duration;

use kr_client::{Chunk, Consumer, Error};
use tokio::time::Instant;

use super::writer::LoadLimits;
use crate::distribution::Distribution;

/// Figures so far. Latencies are in microseconds, and count from the planned time of sending.
#[derive(Debug, Default)]
pub struct Measurement {
    /// Acknowledged records.
    pub written: Throughput,
    /// Latency until the acknowledgement.
    pub write_latency: Distribution,
    /// Latency until a reader has the record.
    pub end_to_end_latency: Distribution,
    /// Longest time in which a partition with waiting records acknowledged none.
    pub longest_stall: Option<Stall>,
    /// Records that were read as fast as possible.
    pub read: Throughput,
}

/// Amount of records in a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Throughput {
    /// Number of records.
    pub records: u64,
    /// Size of their keys and values, without compression.
    pub bytes: u64,
    /// Time until the last of them.
    pub elapsed: Duration,
}

/// Time without an acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stall {
    /// Index of the partition.
    pub partition: usize,
    /// Beginning, from the start of the run.
    pub after: Duration,
    /// Length.
    pub length: Duration,
}

impl Throughput {
    /// Returns an amount divided by the elapsed seconds.
    pub fn per_second(&self, amount: u64) -> f64 {
        if self.elapsed.is_zero() { 0.0 } else { amount as f64 / self.elapsed.as_secs_f64() }
    }

    /// Counts the records of a chunk, up to a total. They are decompressed and parsed, as an application would need them.
    fn count(&mut self, chunk: &Chunk, total_max: u64) -> Result<(), Error> {
        for batch in &chunk.batches {
            for record in batch.open()?.records() {
                if self.records == total_max {
                    return Ok(());
                }
                let record = record?;
                self.records += 1;
                self.bytes +=
                    (record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len)) as u64;
            }
        }
        Ok(())
    }
}

/// Reads as fast as possible, until the consumer ends or a limit is reached.
pub async fn read(
    mut consumer: Consumer,
    limits: LoadLimits,
    measurement: &RefCell<Measurement>,
) -> Result<(), Error> {
    let start = Instant::now();
    while let Some(chunk) = consumer.next().await? {
        let read = &mut measurement.borrow_mut().read;
        read.count(&chunk, limits.records.unwrap_or(u64::MAX))?;
        read.elapsed = start.elapsed();
        if limits.is_reached(read) {
            break;
        }
    }
    Ok(())
}
