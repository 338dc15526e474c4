//! Converts text to records for `kr produce`, and records to text for `kr consume`.
//!
//! All code that runs for each record belongs here, because release builds optimise this crate and not `cli`.
//!
//! - Writing: [`input`] splits files and standard input, [`recipe`] builds the records, [`inspector`] finds misread ones,
//!   [`feed`] sends them, and [`deliveries`] collects the results.
//! - Reading: [`output`] selects and prints records, with [`filter`] for `--where`, [`latest`] for `--latest-per-key`,
//!   [`newest`] for `--tail` and [`decode`] for Kafka's internal topics.
//! - Browsing in `kr tui`: [`search`] finds a page of records, [`display`] converts them to text, [`columns`] and
//!   [`outline`] arrange it, and a [`draft`] converts edited text back.
//! - Measuring: [`analysis`] counts a sample, and [`load`] generates records and times them. Both use [`distribution`].
//! - Writing and reading: [`format`](mod@format) is the language of `-f`, [`json`] that of `-J`, [`rate`] implements `--rate`, and
//!   [`schemas`] converts Avro, Protobuf and JSON Schema data. [`topic_format`] says which of these a topic has, and
//!   [`headers`] knows the headers that are binary numbers.

pub mod analysis;
mod binary;
pub mod columns;
pub mod console;
pub mod decode;
mod delimiter;
pub mod deliveries;
pub mod display;
pub mod distribution;
pub mod draft;
pub mod feed;
pub mod filter;
pub mod format;
pub mod headers;
pub mod input;
pub mod inspector;
pub mod json;
mod json_text;
pub mod key_field;
pub mod latest;
pub mod load;
pub mod log_position;
pub mod newest;
pub mod notice;
pub mod number;
pub mod outline;
pub mod output;
pub mod rate;
pub mod recipe;
pub mod schemas;
pub mod search;
pub mod topic_format;
