//! Format of the list in which a cluster records its loads of test data.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};

/// Test data that is loaded as a whole.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Load {
    /// Record files of a topic.
    Topic {
        /// Name of the topic.
        name: String,
        /// Id of the topic, so that a recreated one starts anew.
        id: String,
    },
    /// Archive with this file name.
    Archive(String),
}

/// Line of the file.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Entry {
    Began(Load),
    Ended(Load),
}

/// Returns true if a file has only the lines of loads.
pub(crate) fn is_list(path: &Path) -> bool {
    let is_entry = |line: &[u8]| serde_json::from_slice::<Entry>(line).is_ok();
    fs::read(path).is_ok_and(|content| content.split_inclusive(|byte| *byte == b'\n').all(is_entry))
}

/// Returns the loads that have begun, but not ended.
pub(crate) fn unfinished_in(content: &[u8]) -> BTreeSet<Load> {
    let mut unfinished = BTreeSet::new();
    for entry in content.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice) {
        match entry {
            Entry::Began(load) => unfinished.insert(load),
            Entry::Ended(load) => unfinished.remove(&load),
        };
    }
    unfinished
}
