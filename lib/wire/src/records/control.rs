//! Control records: transaction markers in data partitions, and the control records of raft in the metadata log and its
//! snapshots.
//!
//! A key consists of an int16 version (0) and an int16 type. A value begins with its own int16 version. Later versions
//! of transaction markers can be read. The records of raft must have version 0, because Kafka up to 4.1 decodes every
//! version as 0.

use bytes::Bytes;

use crate::ids::{DirectoryId, LeaderEpoch, NodeId, Offset};
use crate::primitives::{DecodeError, Decoded, Reader, Writer};

use super::batch::BatchBuilder;
use super::schema::{Field, structs};

const VERSION: i16 = 0;

/// Control record.
#[derive(Clone, Debug, PartialEq)]
pub enum ControlRecord {
    /// Marker for an aborted transaction (type 0).
    Abort(EndTransactionMarker),
    /// Marker for a committed transaction (type 1).
    Commit(EndTransactionMarker),
    /// Start of a leader epoch in the metadata log (type 2).
    LeaderChange(LeaderChange),
    /// Start of a metadata snapshot (type 3).
    SnapshotHeader(SnapshotHeader),
    /// End of a metadata snapshot (type 4).
    SnapshotFooter(SnapshotFooter),
    /// `kraft.version` of the quorum (type 5).
    KraftVersion(KraftVersion),
    /// Voters of the quorum (type 6).
    KraftVoters(KraftVoters),
}

structs! {
    /// Value of a transaction marker.
    struct EndTransactionMarker {
        /// Epoch of the transaction coordinator's partition.
        coordinator_epoch: i32;
    }

    /// Start of a leader epoch in the metadata log.
    struct LeaderChange {
        /// Id of the leader.
        leader_id: NodeId;
        /// All voters.
        voters: Vec<Voter>;
        /// Voters that voted for the leader.
        granting_voters: Vec<Voter>;
    }

    /// Id of a voter.
    struct Voter {
        /// Id of the voter.
        voter_id: NodeId;
    }

    /// Start of a metadata snapshot.
    struct SnapshotHeader {
        /// Append time of the last batch that the snapshot covers, in milliseconds since 1970.
        last_contained_log_timestamp: i64;
    }

    /// End of a metadata snapshot.
    struct SnapshotFooter {}

    /// Feature level of the quorum.
    struct KraftVersion {
        /// 0 for static voters, 1 for dynamic voters (KIP-853).
        kraft_version: i16;
    }

    /// Voters of the quorum.
    struct KraftVoters {
        /// All voters.
        voters: Vec<KraftVoter>;
    }

    /// Voter of a dynamic quorum.
    struct KraftVoter {
        /// Id of the voter.
        voter_id: NodeId;
        /// Id of the directory that contains its metadata log.
        voter_directory_id: DirectoryId;
        /// Addresses of the voter.
        endpoints: Vec<VoterEndpoint>;
        /// Levels of `kraft.version` that the voter supports.
        kraft_version_feature: KraftVersionRange;
    }

    /// Listener of a voter.
    struct VoterEndpoint {
        /// Name of the listener, unique per voter.
        name: String;
        /// Host name or address.
        host: String;
        /// Port.
        port: u16;
    }

    /// Range of `kraft.version` levels, both ends inclusive.
    struct KraftVersionRange {
        /// Lowest level.
        min_supported_version: i16;
        /// Highest level.
        max_supported_version: i16;
    }
}

impl ControlRecord {
    /// Returns the type in the record's key (Kafka: `ControlRecordType`).
    pub fn type_id(&self) -> i16 {
        match self {
            Self::Abort(_) => 0,
            Self::Commit(_) => 1,
            Self::LeaderChange(_) => 2,
            Self::SnapshotHeader(_) => 3,
            Self::SnapshotFooter(_) => 4,
            Self::KraftVersion(_) => 5,
            Self::KraftVoters(_) => 6,
        }
    }

    /// Encodes key and value of the record.
    pub fn encode(&self) -> (Vec<u8>, Vec<u8>) {
        let mut key = Writer::new(false);
        key.i16(VERSION);
        key.i16(self.type_id());
        let is_marker = matches!(self, Self::Abort(_) | Self::Commit(_));
        let mut value = Writer::new(!is_marker);
        value.i16(VERSION);
        match self {
            Self::Abort(marker) | Self::Commit(marker) => marker.write(&mut value, VERSION),
            Self::LeaderChange(message) => message.write(&mut value, VERSION),
            Self::SnapshotHeader(message) => message.write(&mut value, VERSION),
            Self::SnapshotFooter(message) => message.write(&mut value, VERSION),
            Self::KraftVersion(message) => message.write(&mut value, VERSION),
            Self::KraftVoters(message) => message.write(&mut value, VERSION),
        }
        (key.into_vec(), value.into_vec())
    }

    /// Decodes a record of a control batch.
    ///
    /// # Errors
    /// Fails if the key or value is null, the type is unknown, or the value is malformed. Bytes after the end are an
    /// error only in the records of raft.
    pub fn decode(key: Option<&[u8]>, value: Option<&[u8]>) -> Decoded<Self> {
        let key = key.ok_or(DecodeError::Null { at: 0 })?;
        let value = value.ok_or(DecodeError::Null { at: key.len() })?;
        let type_id = control_type(key)?;
        if let 0 | 1 = type_id {
            let mut reader = Reader::new(value, false);
            read_version(&mut reader)?;
            let marker = Field::read(&mut reader, VERSION)?;
            return Ok(if type_id == 0 { Self::Abort(marker) } else { Self::Commit(marker) });
        }
        let mut reader = Reader::new(value, true);
        read_version(&mut reader)?;
        let record = match type_id {
            2 => Self::LeaderChange(Field::read(&mut reader, VERSION)?),
            3 => Self::SnapshotHeader(Field::read(&mut reader, VERSION)?),
            4 => Self::SnapshotFooter(Field::read(&mut reader, VERSION)?),
            5 => Self::KraftVersion(Field::read(&mut reader, VERSION)?),
            6 => Self::KraftVoters(Field::read(&mut reader, VERSION)?),
            other => {
                return Err(DecodeError::Value {
                    at: 2,
                    what: "type of a control record",
                    value: other.into(),
                });
            }
        };
        reader.finish()?;
        Ok(record)
    }

    /// Appends the record to a control batch.
    pub fn push_to(&self, batch: &mut BatchBuilder, timestamp_ms: i64) {
        let (key, value) = self.encode();
        batch.push(timestamp_ms, Some(&key), Some(&value), &[]);
    }
}

/// Returns the type in the key of a control record, even if [`ControlRecord`] does not support it.
///
/// # Errors
/// Fails if the key has fewer than four bytes or a negative version.
pub fn control_type(key: &[u8]) -> Decoded<i16> {
    let mut reader = Reader::new(key, false);
    read_version(&mut reader)?;
    reader.i16()
}

fn read_version(reader: &mut Reader<'_>) -> Decoded<i16> {
    match reader.i16()? {
        version if version >= 0 => Ok(version),
        version => Err(DecodeError::Value {
            at: reader.position(),
            what: "version of a control record",
            value: version.into(),
        }),
    }
}

/// Encodes a control batch of raft with create time and without a producer.
///
/// # Panics
/// Panics without records.
pub fn control_batch(
    base_offset: Offset,
    epoch: LeaderEpoch,
    timestamp_ms: i64,
    records: &[ControlRecord],
) -> Bytes {
    let mut batch = BatchBuilder::new(base_offset).leader_epoch(epoch).control();
    for record in records {
        record.push_to(&mut batch, timestamp_ms);
    }
    batch.build()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markers_are_encoded_like_in_kafka() {
        let marker = EndTransactionMarker { coordinator_epoch: 5 };
        let (key, value) = ControlRecord::Commit(marker).encode();
        assert_eq!(key, [0, 0, 0, 1]);
        assert_eq!(value, [0, 0, 0, 0, 0, 5]);
    }

    #[test]
    fn extra_bytes_of_a_later_marker_version_are_ignored() {
        let record = ControlRecord::decode(Some(&[0, 1, 0, 0]), Some(&[0, 1, 0, 0, 0, 5, 9])).unwrap();
        assert_eq!(record, ControlRecord::Abort(EndTransactionMarker { coordinator_epoch: 5 }));
    }

    #[test]
    fn unknown_type_and_null_are_rejected() {
        assert!(ControlRecord::decode(Some(&[0, 0, 0, 9]), Some(&[0, 0])).is_err());
        assert!(ControlRecord::decode(None, Some(&[0, 0])).is_err());
        assert!(ControlRecord::decode(Some(&[0, 0, 0, 2]), None).is_err());
        assert_eq!(control_type(&[0, 0, 0, 9]), Ok(9));
    }

    #[test]
    fn every_record_can_be_decoded_again() {
        let voter = KraftVoter {
            voter_id: NodeId(1),
            voter_directory_id: DirectoryId::UNASSIGNED,
            endpoints: vec![VoterEndpoint { name: "C".into(), host: "h".into(), port: 65_535 }],
            kraft_version_feature: KraftVersionRange { min_supported_version: 0, max_supported_version: 1 },
        };
        let change = LeaderChange {
            leader_id: NodeId(2),
            voters: vec![Voter { voter_id: NodeId(1) }, Voter { voter_id: NodeId(2) }],
            granting_voters: vec![Voter { voter_id: NodeId(2) }],
        };
        for record in [
            ControlRecord::Abort(EndTransactionMarker { coordinator_epoch: 1 }),
            ControlRecord::LeaderChange(change),
            ControlRecord::SnapshotHeader(SnapshotHeader { last_contained_log_timestamp: 77 }),
            ControlRecord::SnapshotFooter(SnapshotFooter {}),
            ControlRecord::KraftVersion(KraftVersion { kraft_version: 1 }),
            ControlRecord::KraftVoters(KraftVoters { voters: vec![voter] }),
        ] {
            let (key, value) = record.encode();
            assert_eq!(ControlRecord::decode(Some(&key), Some(&value)), Ok(record));
        }
    }
}
