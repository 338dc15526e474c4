//! Generated load, and the measurement of its throughput and latency: the core of `kr perf`.
//!
//! [`template`] generates the records, [`writer`] sends them on a schedule, and [`InFlight`] waits for their results. [`arrivals`]
//! pairs these with the reads. The probe of the Lab waits for its results and computes its percentiles in the same way.

mod arrivals;
mod in_flight;
mod measurement;
pub mod template;
mod writer;

pub use in_flight::InFlight;
pub use measurement::{Measurement, Stall, Throughput, read};
pub use writer::{Load, LoadLimits, write};
