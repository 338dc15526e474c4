//! File `quorum-state`: epoch, leader and vote that a voter must remember after a restart (KIP-595, KIP-853).
//!
//! It consists of one line of JSON, byte for byte as Kafka writes it:
//!
//! ```text
//! {"clusterId":"","leaderId":1,"leaderEpoch":2,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":0}
//! {"leaderId":1,"leaderEpoch":2,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}
//! ```
//!
//! Keys may occur in any order. A missing, unknown or duplicate key is an error. The crate `raft` decides when the file
//! is written.

use serde::{Deserialize, Serialize};

use crate::ids::{DirectoryId, LeaderEpoch, NodeId, parse_uuid_text};

/// Content of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumState {
    /// Leader of the epoch, if known.
    pub leader_id: Option<NodeId>,
    /// Epoch of the leader.
    pub leader_epoch: LeaderEpoch,
    /// Replica that this one voted for in the epoch, if any.
    pub voted_id: Option<NodeId>,
    /// Version of the file, with the fields that depend on it.
    pub version: QuorumStateVersion,
}

/// Version of the file, with the fields that only it has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumStateVersion {
    /// Written while `kraft.version` is 0.
    V0 {
        /// Static voters. Kafka also accepts null.
        current_voters: Option<Vec<NodeId>>,
    },
    /// Written while `kraft.version` is 1.
    V1 {
        /// Directory of the replica that received the vote, if known.
        voted_directory_id: Option<DirectoryId>,
    },
}

/// Reason why a `quorum-state` file cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuorumStateError {
    /// The file is not JSON with the keys of its version.
    #[error("quorum state is malformed: {0}")]
    Malformed(String),
    /// The version is neither 0 nor 1.
    #[error("quorum state version {0} is not supported")]
    Version(i64),
    /// A key has an invalid value.
    #[error("key \"{key}\" of the quorum state is {value}")]
    Value {
        /// Name of the key.
        key: &'static str,
        /// Value of the key.
        value: String,
    },
}

#[derive(Deserialize)]
struct Versioned {
    data_version: i64,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct FileV0 {
    cluster_id: String,
    leader_id: i32,
    leader_epoch: i32,
    voted_id: i32,
    applied_offset: i64,
    // The value may be null, but the key is required.
    #[serde(deserialize_with = "Option::deserialize")]
    current_voters: Option<Vec<StaticVoter>>,
    #[serde(rename = "data_version")]
    data_version: i64,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct StaticVoter {
    voter_id: i32,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct FileV1 {
    leader_id: i32,
    leader_epoch: i32,
    voted_id: i32,
    voted_directory_id: String,
    #[serde(rename = "data_version")]
    data_version: i64,
}

impl QuorumState {
    /// Encodes the file like Kafka, without a line break at the end.
    pub fn to_json(&self) -> String {
        let leader_id = NodeId::to_wire(self.leader_id);
        let voted_id = NodeId::to_wire(self.voted_id);
        let leader_epoch = self.leader_epoch.0;
        let voter = |id: &NodeId| StaticVoter { voter_id: id.0 };

        let json = match &self.version {
            QuorumStateVersion::V0 { current_voters } => serde_json::to_string(&FileV0 {
                cluster_id: String::new(),
                leader_id,
                leader_epoch,
                voted_id,
                applied_offset: 0,
                current_voters: current_voters.as_ref().map(|voters| voters.iter().map(voter).collect()),
                data_version: 0,
            }),
            QuorumStateVersion::V1 { voted_directory_id } => serde_json::to_string(&FileV1 {
                leader_id,
                leader_epoch,
                voted_id,
                voted_directory_id: voted_directory_id.unwrap_or(DirectoryId::MIGRATING).to_string(),
                data_version: 1,
            }),
        };
        json.expect("numbers and strings are valid JSON")
    }

    /// Decodes the file.
    ///
    /// # Errors
    /// Fails with a [`QuorumStateError`]. A file that cannot be read must not be replaced, because the vote would be
    /// lost.
    pub fn parse(text: &str) -> Result<Self, QuorumStateError> {
        let malformed = |error: serde_json::Error| QuorumStateError::Malformed(error.to_string());
        let Versioned { data_version } = serde_json::from_str(text).map_err(malformed)?;

        let (leader_id, leader_epoch, voted_id, version) = match data_version {
            0 => {
                let file: FileV0 = serde_json::from_str(text).map_err(malformed)?;
                let id = |voter: &StaticVoter| at_least(0, "voterId", voter.voter_id).map(NodeId);
                let current_voters =
                    file.current_voters.map(|all| all.iter().map(id).collect()).transpose()?;
                (file.leader_id, file.leader_epoch, file.voted_id, QuorumStateVersion::V0 { current_voters })
            }
            1 => {
                let file: FileV1 = serde_json::from_str(text).map_err(malformed)?;
                let value = file.voted_directory_id;
                let id = parse_uuid_text(&value)
                    .ok_or(QuorumStateError::Value { key: "votedDirectoryId", value })?;
                let voted_directory_id = Some(DirectoryId(id)).filter(|id| *id != DirectoryId::MIGRATING);
                (
                    file.leader_id,
                    file.leader_epoch,
                    file.voted_id,
                    QuorumStateVersion::V1 { voted_directory_id },
                )
            }
            other => return Err(QuorumStateError::Version(other)),
        };

        Ok(Self {
            leader_id: NodeId::from_wire(at_least(-1, "leaderId", leader_id)?),
            leader_epoch: LeaderEpoch(at_least(0, "leaderEpoch", leader_epoch)?),
            voted_id: NodeId::from_wire(at_least(-1, "votedId", voted_id)?),
            version,
        })
    }
}

fn at_least(min: i32, key: &'static str, value: i32) -> Result<i32, QuorumStateError> {
    if value < min { Err(QuorumStateError::Value { key, value: value.to_string() }) } else { Ok(value) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const V0: &str = r#"{"clusterId":"","leaderId":1,"leaderEpoch":2,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}"#;
    const V1: &str = r#"{"leaderId":-1,"leaderEpoch":7,"votedId":3,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAZQ","data_version":1}"#;

    #[test]
    fn both_versions_are_written_as_they_were_read() {
        for text in [V0, V1] {
            assert_eq!(QuorumState::parse(text).unwrap().to_json(), text);
        }
        let state = QuorumState::parse(V1).unwrap();
        assert_eq!((state.leader_id, state.voted_id), (None, Some(NodeId(3))));
    }

    #[test]
    fn absent_voters_are_null_and_an_absent_directory_is_zero() {
        let state =
            |version| QuorumState { leader_id: None, leader_epoch: LeaderEpoch(0), voted_id: None, version };
        let v0 = state(QuorumStateVersion::V0 { current_voters: None });
        assert!(v0.to_json().contains(r#""currentVoters":null"#));
        let v1 = state(QuorumStateVersion::V1 { voted_directory_id: None });
        assert!(v1.to_json().contains(r#""votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA""#));
        for original in [v0, v1] {
            assert_eq!(QuorumState::parse(&original.to_json()), Ok(original));
        }
    }

    #[test]
    fn white_space_and_order_do_not_matter() {
        let text = " { \"data_version\" : 1 ,\n\"votedDirectoryId\":\"AAAAAAAAAAAAAAAAAAAAAA\", \"votedId\":-1,\
                    \"leaderId\": 4,\"leaderEpoch\":0 } \n";
        assert_eq!(QuorumState::parse(text).unwrap().leader_id, Some(NodeId(4)));
    }

    #[test]
    fn missing_duplicate_and_unknown_keys_are_rejected() {
        let missing = V1.replace(r#""votedId":3,"#, "");
        let twice = V1.replace(r#""votedId":3,"#, r#""votedId":3,"votedId":3,"#);
        let unknown = V1.replace(r#""votedId":3,"#, r#""votedId":3,"votedFor":3,"#);
        for (text, wrong) in [(missing, "missing"), (twice, "duplicate"), (unknown, "unknown")] {
            let error = QuorumState::parse(&text).unwrap_err();
            assert!(error.to_string().contains(&format!("{wrong} field `voted")), "{error}");
        }
    }

    #[test]
    fn truncated_files_are_rejected() {
        for text in [V0, V1] {
            for end in 0..text.len() {
                assert!(QuorumState::parse(&text[..end]).is_err(), "{}", &text[..end]);
            }
        }
    }
}
