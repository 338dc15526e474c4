//! Results of a plan or a run: the records of each target, and those that are not sent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadNotice;
use kr_client::{ConsumedRecord, NewRecord};
use kr_text::count::counted;

use crate::report::Failure;

/// Maximum number of separate reasons. Headers can name any number of topics.
const REASONS_MAX: usize = 100;

/// Number of selected records that a preview shows, and of the characters of each key and value.
const EXAMPLES_MAX: usize = 5;
const EXAMPLE_CHARACTERS: usize = 60;

/// Records that have failed for the same reason.
#[derive(Debug)]
struct FailedRecords {
    reason: Failure,
    count: u64,
    /// Topic and position of the first record.
    first: (Arc<str>, String),
}

/// Results of a plan or a run.
#[derive(Debug, Default)]
pub struct Tally {
    /// Number of records for each target. `None` counts the skipped ones.
    pub records: BTreeMap<Option<Arc<str>>, u64>,
    /// Topics from which the originals of dead letters are read, by target.
    pub originals: BTreeMap<Arc<str>, BTreeSet<String>>,
    /// Number of records that are left out because an earlier run has sent or skipped them.
    pub done_before: u64,
    /// Number of records that do not match the user's condition.
    pub unmatched: u64,
    /// Copies of the first selected records for the preview. The caller may decode them.
    pub examples: Vec<ConsumedRecord>,
    /// Number of dead letters of share groups that replace their missing originals.
    pub copies: u64,
    /// Offsets that could not be read.
    pub notices: Vec<(TopicPartition, ReadNotice)>,
    /// Failures of whole partitions and of the group.
    pub failures: Vec<Failure>,
    failed: Vec<FailedRecords>,
}

/// Returns the start of a key or a value, quoted.
fn excerpt(data: Option<&[u8]>) -> String {
    let Some(data) = data else { return "null".to_owned() };
    match std::str::from_utf8(data) {
        Ok(text) if text.chars().count() > EXAMPLE_CHARACTERS => {
            format!("{:?}...", text.chars().take(EXAMPLE_CHARACTERS).collect::<String>())
        }
        Ok(text) => format!("{text:?}"),
        Err(_) => counted(data.len(), "byte"),
    }
}

/// Describes a record in a preview.
fn describe_example(record: &ConsumedRecord) -> String {
    let key = excerpt(record.key.as_deref());
    let value = excerpt(record.value.as_deref());
    format!("{}:{} with key {key} and value {value}", record.partition, record.offset)
}

impl Tally {
    /// Describes the records of the preview.
    pub fn describe_examples(&self) -> Vec<String> {
        self.examples.iter().map(describe_example).collect()
    }

    /// Keeps a selected record for the preview, if it is among the first. It gets the key and value that are sent.
    pub(super) fn add_example(&mut self, record: &ConsumedRecord, sent: Option<&NewRecord>) {
        if self.examples.len() < EXAMPLES_MAX {
            let (key, value) = sent.map_or((&record.key, &record.value), |sent| (&sent.key, &sent.value));
            self.examples.push(ConsumedRecord { key: key.clone(), value: value.clone(), ..record.clone() });
        }
    }

    /// Counts a record that is not sent, or may not have been.
    pub(super) fn fail(&mut self, record: &ConsumedRecord, mut reason: Failure) {
        let find = |failed: &[FailedRecords], reason: &Failure| {
            failed.iter().position(|known| {
                (&known.reason.name, &known.reason.target) == (&reason.name, &reason.target)
            })
        };
        if self.failed.len() >= REASONS_MAX && find(&self.failed, &reason).is_none() {
            reason = Failure::new("OTHER", &*record.topic, "there are too many different errors to list");
        }
        match find(&self.failed, &reason) {
            Some(index) => self.failed[index].count += 1,
            None => {
                let first = (Arc::clone(&record.topic), format!("{}:{}", record.partition, record.offset));
                self.failed.push(FailedRecords { reason, count: 1, first });
            }
        }
    }

    /// Removes and returns the failures, with one for all records that have the same reason.
    pub fn take_failures(&mut self) -> Vec<Failure> {
        let of_records =
            self.failed.drain(..).map(|FailedRecords { reason, count, first: (topic, first) }| {
                let records = match count {
                    1 => format!("record {first} of \"{topic}\""),
                    _ => format!("{} of \"{topic}\", first {first}", counted(count, "record")),
                };
                Failure { message: format!("{records}: {}", reason.message), ..reason }
            });
        self.failures.drain(..).chain(of_records).collect()
    }
}
