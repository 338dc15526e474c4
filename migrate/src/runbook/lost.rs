//! Finds metadata that exists only in the metadata log and would be lost in a rollback.

use std::collections::BTreeSet;

use kr_metadata::image::{Image, ResourceType};

use crate::convert::Settings;
use crate::model::Model;
use crate::secrets::Mask;
use crate::source::metadata_log::MetadataLog;
use crate::verify::{Difference, compare};

/// Metadata that a rollback would lose.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lost {
    /// Short descriptions of objects that are missing or different in ZooKeeper; empty if dual write has caught up.
    pub things: Vec<String>,
    /// Parts that could not be compared and may be lost, each as a sentence.
    pub open: Vec<String>,
}

/// Compares the log's end with ZooKeeper.
pub fn only_in_kraft(log: &MetadataLog, model: &Model, settings: &Settings) -> Lost {
    let image = image(log);
    let comparison = compare(model, &image, settings, &Mask::default());
    let new_topics: BTreeSet<&str> = comparison
        .differences
        .iter()
        .filter(|difference| difference.kind == "topic" && difference.other.is_none())
        .map(|difference| difference.name.as_str())
        .collect();
    let is_counted = |difference: &&Difference| {
        let topic = match difference.kind {
            "partition" => difference.name.rsplit_once('-').map(|(topic, _)| topic),
            "topic config" => Some(difference.name.as_str()),
            _ => None,
        };
        // Leaders and ISRs are determined again after a rollback. A new topic is listed once, without its details.
        difference.kraft.is_some()
            && !difference.is_partition_state()
            && topic.is_none_or(|topic| !new_topics.contains(topic))
    };
    let mut found: Vec<String> = comparison.differences.iter().filter(is_counted).map(describe).collect();
    for (kind, name) in
        [(ResourceType::ClientMetrics, "client metrics"), (ResourceType::Group, "configuration of group")]
    {
        found.extend(image.configs().names(kind).map(|resource| format!("{name} {resource}")));
    }
    Lost { things: found, open: comparison.open }
}

fn describe(difference: &Difference) -> String {
    let Difference { kind, name, field, .. } = difference;
    match (*kind, field.as_str()) {
        ("topic", _) | (_, "") => format!("{kind} {name}"),
        (_, field) => format!("{kind} {name}: {field}"),
    }
}

/// Builds the metadata image from a log.
pub(super) fn image(log: &MetadataLog) -> Image {
    let mut image = Image::new();
    for record in log.records_until(log.end) {
        // Inconsistent records are ignored.
        let _ = image.apply(record);
    }
    image
}
