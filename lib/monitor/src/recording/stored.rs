//! Serialization of the entries of a recording, with `postcard`.
//!
//! The format contains no names: fields are stored in the order of their declaration, and enum variants by their
//! position. In all types of this crate that derive `Serialize`, new variants must therefore come last, and new fields
//! need `#[serde(skip)]` or a new file version. A test reads stored entries of every kind.
//!
//! The inputs of the diagnosis get new fields often, so their entries are stored as JSON instead. There, names must stay,
//! and new fields need [`kr_health::json_only`].

use std::convert::Infallible;
use std::sync::Arc;

use kr_wire::ids::{LeaderEpoch, NodeId, TopicId, Uuid};
use postcard::ser_flavors::Flavor;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::RecordedEntry;
use crate::snapshot::{Observation, Partition, TopicColumns};

/// Reason why a recording cannot be shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordingError {
    /// The data is corrupt.
    #[error("the recording is damaged")]
    Bytes,
    /// The recording does not contain the requested time. The times are formatted for the user.
    #[error("the recording does not contain {at}: it covers {first} to {last}")]
    Missing {
        /// Requested time.
        at: String,
        /// Start of the recording.
        first: String,
        /// End of the recording.
        last: String,
    },
}

/// Appends an entry, with the milliseconds since the previous one.
pub(super) fn write_entry(since_previous_ms: i64, mut entry: RecordedEntry, out: &mut Vec<u8>) {
    let needs_names = matches!(
        entry,
        RecordedEntry::Observed(
            Observation::GroupSummaries(_) | Observation::Nodes(_) | Observation::Hidden(_)
        ) | RecordedEntry::Diagnosis(_)
            | RecordedEntry::Watched(_)
            | RecordedEntry::ExternalState(_)
            | RecordedEntry::External(_)
    );
    if needs_names {
        entry = RecordedEntry::Json(
            serde_json::to_string(&entry).expect("the keys of all maps are names or numbers"),
        );
    }
    write(&(since_previous_ms, entry), out);
}

/// Reads the output of [`write_entry`], and removes its bytes from the input.
pub(super) fn read_entry(input: &mut &[u8]) -> Result<(i64, RecordedEntry), RecordingError> {
    match read(input)? {
        (since_previous_ms, RecordedEntry::Json(text)) => {
            Ok((since_previous_ms, serde_json::from_str(&text).map_err(|_| RecordingError::Bytes)?))
        }
        binary => Ok(binary),
    }
}

/// Appends a value.
fn write(value: &impl Serialize, out: &mut Vec<u8>) {
    let written = postcard::serialize_with_flavor(value, Appender(out));
    written.expect("every value of an entry can be serialized");
}

/// Output of `postcard` that appends to a vector. Most numbers have one byte, and a base has millions of them. The outputs
/// of the library call `memcpy` for each.
struct Appender<'a>(&'a mut Vec<u8>);

impl Flavor for Appender<'_> {
    type Output = ();
    type PushError = Infallible;
    type FinalizeError = Infallible;

    fn try_push(&mut self, byte: u8) -> Result<(), Infallible> {
        self.0.push(byte);
        Ok(())
    }

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Infallible> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

/// Reads a value and removes its bytes from the input.
fn read<T: DeserializeOwned>(input: &mut &[u8]) -> Result<T, RecordingError> {
    let (value, rest) = postcard::take_from_bytes(input).map_err(|_| RecordingError::Bytes)?;
    *input = rest;
    Ok(value)
}

/// Topic as it is stored. `Nodes` is a slice for writing and a vector for reading.
#[derive(Serialize, Deserialize)]
struct StoredTopic<Nodes> {
    name: Arc<str>,
    id: Option<[u8; 16]>,
    is_internal: bool,
    partitions: Vec<StoredPartition<Nodes>>,
}

#[derive(Serialize, Deserialize)]
struct StoredPartition<Nodes> {
    leader: Option<NodeId>,
    epoch: Option<LeaderEpoch>,
    replicas: Nodes,
    isr: Nodes,
    offline: Nodes,
}

impl Serialize for TopicColumns {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut partitions = Vec::with_capacity(self.len());
        for (_, Partition { leader, epoch, replicas, isr, offline }) in self.partitions() {
            partitions.push(StoredPartition { leader, epoch, replicas, isr, offline });
        }

        let name = Arc::clone(&self.name);
        let id = self.id.map(|id| id.0.into_bytes());
        StoredTopic { name, id, is_internal: self.is_internal, partitions }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for TopicColumns {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let topic = StoredTopic::<Vec<NodeId>>::deserialize(deserializer)?;
        let id = topic.id.map(|id| TopicId(Uuid::from_bytes(id)));
        let mut columns = Self::new(topic.name, id, topic.is_internal);
        for StoredPartition { leader, epoch, replicas, isr, offline } in &topic.partitions {
            columns.push(Partition { leader: *leader, epoch: *epoch, replicas, isr, offline });
        }
        Ok(columns)
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_health::{BlockingTransaction, GroupVerdict, Since, StuckRebalance};
    use kr_wire::ids::PartitionId;

    use super::*;
    use crate::snapshot::unrecorded::Unrecorded;
    use crate::snapshot::{
        GroupReport, HiddenLists, PartitionReport, ReportedFinding, ReportedOwner, Search, UnknownReason,
    };
    use crate::state::diagnosis::{Derived, Diagnosis, Watched};
    use crate::state::{ClusterState, GroupAnalysis};

    /// Entries with random values in the format of release 0.1. Together they contain every field and every variant.
    const ENTRIES: &[u8] = include_bytes!("testdata/entries-0.1.bin");

    #[test]
    fn entries_of_release_0_1_are_read_and_written_unchanged() {
        let (mut input, mut written, mut lines) = (ENTRIES, Vec::new(), Vec::new());
        let unrecorded = format!(
            ", watched: {:?}, migration: {:?}, event_summary: {:?}, derived: {:?}, unrecorded: {:?}, external: {:?}",
            Watched::default(),
            ClusterState::default().migration,
            ClusterState::default().event_summary,
            Derived::default(),
            Unrecorded::default(),
            ClusterState::default().external
        );
        while !input.is_empty() {
            let entry: RecordedEntry = read(&mut input).unwrap();
            write(&entry, &mut written);
            let line = format!("{entry:?}").replace(", last_answers: {}", "");
            lines.push(
                line.replace(&unrecorded, "")
                    .replace(", defect: None", "")
                    .replace(", sees_only_own_topics: false", ""),
            );
        }
        assert!(written == ENTRIES, "the entries are written differently");
        insta::assert_snapshot!(lines.join("\n"));
    }

    #[test]
    fn entries_with_a_diagnosis_keep_their_bytes() {
        let transaction = BlockingTransaction {
            topic_partition: TopicPartition::new("t", PartitionId(1)),
            producer_id: 2,
            last_stable_offset: 3,
            held_back: 4,
            doubt: Some("d".to_owned()),
        };
        let stuck =
            StuckRebalance { group: "g".to_owned(), state: "s".to_owned(), waits_for: vec!["m".to_owned()] };
        let diagnosis = Diagnosis {
            transactions: Search { found: vec![transaction], gap: None },
            rebalances: Search { found: vec![stuck], gap: Some(UnknownReason::NotAsked) },
            hidden: HiddenLists { topics: Some("h".into()), groups: None, sees_only_own_topics: false },
            undescribed: [("u".into(), UnknownReason::NotAsked)].into(),
        };
        let mut written = Vec::new();
        write(&RecordedEntry::Diagnosis(Box::new(diagnosis)), &mut written);
        let bytes =
            b"\x10\x01\x01t\x02\x04\x06\x08\x01\x01d\0\x01\x01g\x01s\x01\x01m\x01\0\x01\x01h\0\x01\x01u\0";
        assert_eq!(written, bytes);
    }

    #[test]
    fn entries_with_reports_about_groups_keep_their_bytes() {
        let (since, text) = (Since { at_ms: 1, is_exact: true }, |text: &str| text.to_owned());
        let finding = ReportedFinding {
            is_problem: true,
            what: text("w"),
            evidence: vec![text("e")],
            advice: text("a"),
            members: vec![text("m")],
        };
        let partition = PartitionReport {
            topic_partition: TopicPartition::new("t", PartitionId(1)),
            owners: vec![ReportedOwner { member: 3, since, is_former: false }],
            lag: Some(2),
            unread_since: None,
        };
        let report = GroupReport {
            group_type: "c".into(),
            verdict: GroupVerdict::Measuring,
            findings: vec![finding],
            state_since: since,
            stuck: None,
            partitions: vec![partition],
            time_gap: None,
        };
        let analysis = GroupAnalysis { report: Some(Arc::new(report)), ..GroupAnalysis::default() };
        let mut written = Vec::new();
        write(&RecordedEntry::GroupAnalyses(vec![("g".into(), analysis)]), &mut written);
        let bytes = b"\x11\x01\x01g\x01\x01c\x09\x01\x01\x01w\x01\x01e\x01a\x01\x01m\x02\x01\0\
            \x01\x01t\x02\x01\x03\x02\x01\0\x01\x04\0\0\0";
        assert_eq!(written, bytes);
    }

    #[test]
    fn length_beyond_the_input_is_an_error() {
        // Entry with events, and a length of 2^56.
        let mut input: &[u8] = &[3, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 1];
        assert_eq!(read::<RecordedEntry>(&mut input), Err(RecordingError::Bytes));
    }
}
