//! Batches records like Kafka's driver: small batches are merged until they have enough records, and none is split.
//!
//! Records are written to the log only when their batch is full, so unwritable records are detected at that point.

use kr_wire::metadata_records::MetadataRecord;

use crate::model::NodeProblem;

/// Kafka: `zookeeper.metadata.migration.min.batch.size`.
const MIN_BATCH_RECORDS: usize = 200;
/// Longest string of a record, in bytes of UTF-8: Kafka's serialisers refuse a longer one.
pub(crate) const MAX_STRING_BYTES: usize = 32_767;
/// Maximum size in bytes of one batch of the metadata log (Kafka: `KafkaRaftClient.MAX_BATCH_SIZE_BYTES`).
const MAX_BATCH_BYTES: usize = 8 << 20;
/// Number of records at which the controller splits an append.
const MAX_BATCH_RECORDS: usize = 10_000;

/// Written batches, and pending records with the paths of their nodes.
#[derive(Debug, Default)]
pub(super) struct Batches {
    open: Vec<(MetadataRecord, String)>,
    done: Vec<Vec<MetadataRecord>>,
    /// True if a record or a batch did not fit into the log.
    pub(super) is_too_large: bool,
}

impl Batches {
    /// Adds records that must stay in one batch, each with the path of its node.
    pub(super) fn accept(&mut self, records: Vec<(MetadataRecord, String)>) -> Result<(), NodeProblem> {
        self.open.extend(records);
        if self.open.len() >= MIN_BATCH_RECORDS { self.flush() } else { Ok(()) }
    }

    /// Writes the pending records.
    pub(super) fn flush(&mut self) -> Result<(), NodeProblem> {
        let open = std::mem::take(&mut self.open);
        if open.is_empty() {
            return Ok(());
        }
        for chunk in open.chunks(MAX_BATCH_RECORDS) {
            writable(chunk).inspect_err(|_| self.is_too_large = true)?;
        }
        self.done.push(open.into_iter().map(|(record, _)| record).collect());
        Ok(())
    }

    /// Returns the written batches and discards pending records.
    pub(super) fn into_done(self) -> Vec<Vec<MetadataRecord>> {
        self.done
    }
}

fn writable(records: &[(MetadataRecord, String)]) -> Result<(), NodeProblem> {
    let mut bytes = 0;
    for (record, path) in records {
        if let Some((what, length)) = longest(record).filter(|(_, length)| *length > MAX_STRING_BYTES) {
            let why = format!("results in a record whose {what} has {length} bytes; the limit is 32,767");
            return Err(NodeProblem { path: path.clone(), why });
        }
        bytes += record.encode(record.version_for(0)).len();
        if bytes > MAX_BATCH_BYTES {
            let why = format!("belongs to a batch of {} records that exceeds 8 MiB", records.len());
            return Err(NodeProblem { path: path.clone(), why });
        }
    }
    Ok(())
}

/// Returns the name and length in bytes of the longest string in a record.
fn longest(record: &MetadataRecord) -> Option<(&'static str, usize)> {
    let strings: Vec<(&'static str, &str)> = match record {
        MetadataRecord::Config(record) => vec![
            ("resource name", &record.resource_name),
            ("key", &record.name),
            ("value", record.value.as_deref().unwrap_or_default()),
        ],
        MetadataRecord::ClientQuota(record) => {
            let names = record.entity.iter().filter_map(|entity| entity.entity_name.as_deref());
            names.map(|name| ("entity name", name)).chain([("key", record.key.as_str())]).collect()
        }
        MetadataRecord::AccessControlEntry(record) => vec![
            ("resource name", &record.resource_name),
            ("principal", &record.principal),
            ("host", &record.host),
        ],
        MetadataRecord::UserScramCredential(record) => vec![("name", &record.name)],
        MetadataRecord::DelegationToken(record) => {
            let renewers = record.renewers.iter().map(|renewer| ("renewer", renewer.as_str()));
            let own = [("owner", &record.owner), ("requester", &record.requester), ("id", &record.token_id)];
            own.into_iter().map(|(what, text)| (what, text.as_str())).chain(renewers).collect()
        }
        MetadataRecord::Topic(record) => vec![("name", &record.name)],
        _ => Vec::new(),
    };
    strings.into_iter().map(|(what, text)| (what, text.len())).max_by_key(|(_, length)| *length)
}
