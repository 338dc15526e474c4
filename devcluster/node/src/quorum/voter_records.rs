//! Conversion between voter sets and the control records KRAFT_VERSION and KRAFT_VOTERS (KIP-853).

use kr_log::Log;
use kr_raft::{Endpoint, Voter, VoterSet};
use kr_wire::batch::{Batch, Batches, Limit};
use kr_wire::control::{
    ControlRecord, KraftVersion, KraftVersionRange, KraftVoter, KraftVoters, VoterEndpoint,
};
use kr_wire::ids::{DirectoryId, Offset};

/// Number of bytes to read at once when the log is searched for voters.
const READ_BYTES: usize = 1 << 20;

/// Returns KRAFT_VERSION and KRAFT_VOTERS, or no records for a static quorum.
pub(crate) fn version_and_voters(voters: Option<&VoterSet>) -> Vec<ControlRecord> {
    let Some(voters) = voters else { return Vec::new() };
    let version = KraftVersion { kraft_version: voters.kraft_version() };
    vec![ControlRecord::KraftVersion(version), voters_record(voters)]
}

/// Returns the KRAFT_VOTERS record.
pub(crate) fn voters_record(voters: &VoterSet) -> ControlRecord {
    let endpoint =
        |e: &Endpoint| VoterEndpoint { name: e.listener.clone(), host: e.host.clone(), port: e.port };
    let voters = voters.iter().map(|(id, voter)| KraftVoter {
        voter_id: id,
        voter_directory_id: voter.directory.unwrap_or(DirectoryId::MIGRATING),
        endpoints: voter.endpoints.iter().map(endpoint).collect(),
        kraft_version_feature: KraftVersionRange {
            min_supported_version: voter.kraft_versions.0,
            max_supported_version: voter.kraft_versions.1,
        },
    });
    ControlRecord::KraftVoters(KraftVoters { voters: voters.collect() })
}

/// Returns the voters of the last KRAFT_VOTERS record in a list.
pub(crate) fn voters_in(records: &[ControlRecord]) -> Option<VoterSet> {
    let endpoint =
        |e: &VoterEndpoint| Endpoint { listener: e.name.clone(), host: e.host.clone(), port: e.port };
    let voter = |voter: &KraftVoter| {
        let range = &voter.kraft_version_feature;
        let entry = Voter {
            directory: Some(voter.voter_directory_id),
            endpoints: voter.endpoints.iter().map(endpoint).collect(),
            kraft_versions: (range.min_supported_version, range.max_supported_version),
        };
        (voter.voter_id, entry)
    };
    records.iter().rev().find_map(|record| match record {
        ControlRecord::KraftVoters(set) => Some(VoterSet::new(set.voters.iter().map(voter))),
        _ => None,
    })
}

/// Returns the voters in a batch of the metadata log, if it has any.
///
/// # Errors
/// A control record cannot be decoded.
pub(crate) fn voters_in_batch(batch: &Batch<'_>) -> Result<Option<VoterSet>, String> {
    if !batch.header.attributes.is_control() {
        return Ok(None);
    }
    let payload = batch.payload(Limit::default()).map_err(|error| error.to_string())?;
    let records = payload.records().map(|record| {
        let record = record.map_err(|error| error.to_string())?;
        ControlRecord::decode(record.key, record.value).map_err(|error| error.to_string())
    });
    Ok(voters_in(&records.collect::<Result<Vec<_>, _>>()?))
}

/// Returns the voter sets in the log from an offset on, each with the end offset of its batch.
///
/// # Errors
/// The log cannot be read, or a control record cannot be decoded.
pub(crate) fn voters_in_log(log: &Log, from: Offset) -> Result<Vec<(Offset, VoterSet)>, String> {
    let mut next = from.max(log.start_offset());
    let end = log.end_offset();
    let mut sets = Vec::new();
    while next < end {
        let bytes = log.read(next, READ_BYTES, true, end).map_err(|error| error.to_string())?;
        if bytes.is_empty() {
            return Err(format!("there is no batch at offset {next}"));
        }
        for batch in Batches::new(&bytes) {
            let batch = batch.map_err(|error| error.to_string())?;
            next = batch.header.next_offset();
            sets.extend(voters_in_batch(&batch)?.map(|set| (next, set)));
        }
    }
    Ok(sets)
}
