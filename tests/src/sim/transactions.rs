//! Committed transactions: their records, their markers and their outcomes.
//!
//! A transaction of a simulated client writes the same [`value`](super::truth::value) to every partition of the topic
//! [`LEDGER`], and commits its number as an offset of a group. All of this must take effect exactly once, or not at
//! all, and only if the client requested the commit (I12).

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::batch::{Batch, Limit};
use kr_wire::control::ControlRecord;
use kr_wire::group_records::GroupRecord;

use super::truth::{value, values_of};

/// Topic that is written only in transactions.
pub const LEDGER: &str = "ledger";

/// Number of partitions of [`LEDGER`].
pub const LEDGER_PARTITIONS: i32 = 2;

/// Prefix of the groups whose offsets are committed in transactions.
const GROUP: &str = "ledger-";

/// Partition by topic name and index.
pub type PartitionKey = (String, i32);

/// Returns the group whose offsets a client commits in its transactions.
pub fn group_of(client: u16) -> String {
    format!("{GROUP}{client}")
}

/// Transactions of all clients.
#[derive(Debug, Default)]
pub struct CommittedTransactions {
    /// Records without a marker, by partition and producer id.
    open: BTreeMap<(PartitionKey, i64), Vec<(i64, u64)>>,
    outcomes: BTreeMap<u64, Outcome>,
    /// Committed records of [`LEDGER`], by partition and offset.
    visible: BTreeMap<i32, BTreeMap<i64, u64>>,
    /// Latest offset that a transaction has committed for each group.
    offsets: BTreeMap<String, i64>,
}

/// Outcome of a transaction.
#[derive(Debug)]
struct Outcome {
    commit: bool,
    /// Partitions that have a marker of the transaction.
    partitions: BTreeSet<PartitionKey>,
}

impl CommittedTransactions {
    /// Processes a committed batch of [`LEDGER`].
    ///
    /// # Errors
    /// Fails if a transaction took effect partially or more than once.
    pub fn learn(&mut self, partition: i32, batch: &Batch<'_>) -> Result<(), String> {
        let topic_partition = (LEDGER.to_owned(), partition);
        if batch.header.attributes.is_control() {
            return self.end(&topic_partition, batch);
        }
        let id = batch.header.producer_id.ok_or("I12: a batch of the ledger without a producer")?.0;
        self.open.entry((topic_partition, id)).or_default().extend(values_of(batch)?);
        Ok(())
    }

    /// Processes a committed batch of offsets from a transaction, or its marker.
    ///
    /// # Errors
    /// Fails if a transaction took effect partially or wrote unexpected data.
    pub fn learn_offsets(&mut self, partition: PartitionKey, batch: &Batch<'_>) -> Result<(), String> {
        if batch.header.attributes.is_control() {
            return self.end(&partition, batch);
        }
        let id = batch.header.producer_id.ok_or("I12: offsets of a transaction without a producer")?.0;
        let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
        for record in payload.records() {
            let record = record.map_err(|e| format!("bad record: {e}"))?;
            let key = record.key.ok_or("a record of a group without its key")?;
            let decoded = GroupRecord::decode(key, record.value).map_err(|e| format!("bad record: {e}"))?;
            let Some(GroupRecord::OffsetCommit(key, Some(committed))) = decoded else {
                return Err(format!("I12: {decoded:?} was written in a transaction"));
            };
            let client = key.group.strip_prefix(GROUP).and_then(|client| client.parse().ok());
            let client = client.ok_or_else(|| format!("I12: group {} is in a transaction", key.group))?;
            let counter = committed.offset.0;
            let records = self.open.entry((partition.clone(), id)).or_default();
            records.push((counter, value(client, counter as u64)));
        }
        Ok(())
    }

    /// Processes a marker, which ends the open transaction of its producer in a partition.
    fn end(&mut self, partition: &PartitionKey, batch: &Batch<'_>) -> Result<(), String> {
        let id = batch.header.producer_id.ok_or("I12: a marker without a producer")?.0;
        let payload = batch.payload(Limit::default()).map_err(|e| format!("bad marker: {e}"))?;
        let record = payload.records().next().ok_or("I12: a marker without its record")?;
        let record = record.map_err(|e| format!("bad marker: {e}"))?;
        let marker =
            ControlRecord::decode(record.key, record.value).map_err(|e| format!("bad marker: {e}"))?;
        let commit = matches!(marker, ControlRecord::Commit(_));
        for (offset, value) in self.open.remove(&(partition.clone(), id)).unwrap_or_default() {
            let outcome =
                self.outcomes.entry(value).or_insert_with(|| Outcome { commit, partitions: BTreeSet::new() });
            if outcome.commit != commit {
                return Err(format!(
                    "I12: transaction {value:x} is committed in one partition and aborted in another"
                ));
            }
            // A commit of offsets may be repeated after a lost response, which changes nothing.
            if !outcome.partitions.insert(partition.clone()) && commit && partition.0 == LEDGER {
                return Err(format!("I12: transaction {value:x} is committed twice in {partition:?}"));
            }
            match partition.0.as_str() {
                LEDGER if commit => {
                    self.visible.entry(partition.1).or_default().insert(offset, value);
                }
                _ if commit => {
                    let client = super::truth::split(value).0;
                    self.offsets.insert(group_of(client), offset);
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Returns true if the acknowledged outcome is complete in all partitions, or false if markers are still missing.
    ///
    /// # Errors
    /// Fails if the transaction ended with another outcome.
    pub fn has_ended(&self, value: u64, commit: bool) -> Result<bool, String> {
        match self.outcomes.get(&value) {
            None => Ok(false),
            Some(outcome) if outcome.commit != commit => {
                Err(format!("I12: transaction {value:x} was acknowledged with another outcome"))
            }
            // An aborted transaction may have written to only some of the partitions.
            Some(outcome) => Ok(!commit || outcome.partitions.len() == LEDGER_PARTITIONS as usize + 1),
        }
    }

    /// Returns the outcome of a transaction, true for a commit; `None` while no partition has a marker of it.
    pub fn outcome(&self, value: u64) -> Option<bool> {
        self.outcomes.get(&value).map(|outcome| outcome.commit)
    }

    /// Checks the records that a `read_committed` consumer received from a range.
    ///
    /// # Errors
    /// Fails if they are not exactly the committed ones.
    pub fn consumed(
        &self,
        partition: i32,
        (from, to): (i64, i64),
        found: &[(i64, u64)],
    ) -> Result<(), String> {
        let visible = self.visible.get(&partition);
        let due: Vec<(i64, u64)> = visible
            .into_iter()
            .flat_map(|records| records.range(from..to))
            .map(|(at, v)| (*at, *v))
            .collect();
        if due == found {
            return Ok(());
        }
        Err(format!("I12: {LEDGER}-{partition}: {found:x?} was read of {from}..{to}, {due:x?} is committed"))
    }

    /// Returns the latest offset that transactions have committed for each group.
    pub fn offsets(&self) -> impl Iterator<Item = (&String, i64)> {
        self.offsets.iter().map(|(group, offset)| (group, *offset))
    }
}
