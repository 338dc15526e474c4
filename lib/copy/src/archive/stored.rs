//! JSON forms of the frames `C` and `E`. This is the only place that converts between them and the types in memory, for the
//! archives of all releases.
//!
//! A `C` frame without topics stands for gaps or deleted topics. An `E` frame links a failure to its parts by its text.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use serde::{Deserialize, Serialize};

use super::frame::{EndMark, Frame, RunFailure};
use crate::contents::{Contents, partition_of};
use crate::losses::Gap;
use crate::problems::Affected;

/// Fields of a `C` frame without topics.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredNotice {
    /// Topic, partition and offsets of each gap.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    gaps: Vec<(String, i32, Range<i64>)>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    deleted_topics: Vec<String>,
}

impl StoredNotice {
    fn encode(self) -> serde_json::Result<Vec<u8>> {
        #[derive(Serialize)]
        struct WithRequiredFields {
            #[serde(flatten)]
            required: Contents,
            #[serde(flatten)]
            notice: StoredNotice,
        }
        serde_json::to_vec(&WithRequiredFields { required: Contents::default(), notice: self })
    }
}

/// Fields of an `E` frame.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredEnd {
    failures: Vec<String>,
    /// Parts by the text of their failure.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    affected: BTreeMap<String, Vec<Affected>>,
    /// Texts by `TOPIC-PARTITION`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    differences: BTreeMap<String, Vec<String>>,
}

pub(super) fn encode_gaps(gaps: &[Gap]) -> serde_json::Result<Vec<u8>> {
    let stored =
        |gap: &Gap| (gap.partition.topic.to_string(), gap.partition.partition.0, gap.offsets.clone());
    StoredNotice { gaps: gaps.iter().map(stored).collect(), ..StoredNotice::default() }.encode()
}

pub(super) fn encode_deleted_topics(names: &[String]) -> serde_json::Result<Vec<u8>> {
    StoredNotice { deleted_topics: names.to_vec(), ..StoredNotice::default() }.encode()
}

/// Decodes a `C` frame. No release writes both gaps and deleted topics into one without topics.
pub(super) fn decode_contents(payload: &[u8]) -> serde_json::Result<Frame> {
    let contents: Contents = serde_json::from_slice(payload)?;
    if !contents.topics.is_empty() {
        return Ok(Frame::Run(contents));
    }

    let StoredNotice { gaps, deleted_topics } = serde_json::from_slice(payload)?;
    if gaps.is_empty() {
        return Ok(Frame::DeletedTopics(deleted_topics));
    }
    let gaps = gaps
        .into_iter()
        .map(|(topic, index, offsets)| Gap { partition: partition_of(&topic, index), offsets });
    Ok(Frame::Gaps(gaps.collect()))
}

pub(super) fn encode_end(mark: &EndMark) -> serde_json::Result<Vec<u8>> {
    let mut stored = StoredEnd::default();
    let mut written = BTreeSet::new();
    for RunFailure { description, parts } in &mark.failures {
        if written.insert(description) {
            stored.failures.push(description.clone());
        }
        if let Some(parts) = parts {
            stored.affected.entry(description.clone()).or_default().extend(parts.iter().cloned());
        }
    }

    let differences = mark.differences.iter();
    stored.differences =
        differences.map(|(partition, texts)| (partition.to_string(), texts.clone())).collect_map();
    serde_json::to_vec(&stored)
}

pub(super) fn decode_end(payload: &[u8]) -> serde_json::Result<EndMark> {
    let StoredEnd { failures, mut affected, differences } = serde_json::from_slice(payload)?;

    let mut mark = EndMark::default();
    for description in failures {
        match parse_gap(&description) {
            Some(gap) => mark.legacy_gaps.push(gap),
            None => mark.failures.push(RunFailure { parts: affected.remove(&description), description }),
        }
    }

    let differences = differences.into_iter();
    mark.differences =
        differences.filter_map(|(name, texts)| Some((parse_partition(&name)?, texts))).collect_map();
    Ok(mark)
}

/// Parses a gap among the failures. Archives of release 0.4 have their gaps only in this form.
fn parse_gap(text: &str) -> Option<Gap> {
    let words: Vec<&str> = text.strip_suffix(" were deleted before they were copied")?.split(' ').collect();
    let ["offsets", first, "to", last, "of", partition] = words[..] else { return None };
    let offsets = first.parse().ok()?..last.parse::<i64>().ok()?.checked_add(1)?;
    Some(Gap { partition: parse_partition(partition)?, offsets })
}

fn parse_partition(text: &str) -> Option<TopicPartition> {
    let (topic, index) = text.rsplit_once('-')?;
    Some(partition_of(topic, index.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn end_frame_keeps_its_stored_form() {
        let stored = r#"{"failures":["denied","timed out"],"affected":{"denied":[{"partition":["a-b",1]},"groups"]},"differences":{"a-b-1":["differs"]}}"#;

        let mark = decode_end(stored.as_bytes()).unwrap();

        assert!(!mark.failures[0].may_concern(|part| part.topic() == Some("other")));
        assert!(mark.failures[1].may_concern(|_| false));
        assert_eq!(mark.differences[&partition_of("a-b", 1)], ["differs"]);
        assert_eq!(encode_end(&mark).unwrap(), stored.as_bytes());
    }

    #[test]
    fn gap_in_the_words_of_release_0_4_is_no_failure() {
        let mark =
            decode_end(br#"{"failures":["offsets 2 to 3 of t-0 were deleted before they were copied"]}"#)
                .unwrap();

        assert!(mark.failures.is_empty());
        assert_eq!(mark.legacy_gaps, [Gap { partition: partition_of("t", 0), offsets: 2..4 }]);
    }

    #[test]
    fn frame_without_topics_has_gaps_or_deleted_topics() {
        let gaps = [Gap { partition: partition_of("t", 0), offsets: 2..4 }];
        let released = br#"{"cluster_id":"c","selection":"","topics":{},"groups":{},"gaps":[["t",0,{"start":2,"end":4}]]}"#;
        for payload in [released.to_vec(), encode_gaps(&gaps).unwrap()] {
            assert!(matches!(decode_contents(&payload).unwrap(), Frame::Gaps(found) if found == gaps));
        }

        let deleted = decode_contents(&encode_deleted_topics(&["t".to_owned()]).unwrap()).unwrap();
        assert!(matches!(deleted, Frame::DeletedTopics(names) if names == ["t"]));
    }
}
