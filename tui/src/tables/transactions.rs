//! Table of transactions: those that hang in a partition, then the transactional ids of the coordinators. A row is the
//! index in these two lists together.

use std::borrow::Cow;
use std::time::Duration;

use kr_client::admin::{TransactionDescription, TransactionListing, is_open_transaction};
use kr_health::BlockingTransaction;
use kr_monitor::snapshot::Time;
use kr_monitor::snapshot::unrecorded::known;
use kr_monitor::state::ClusterState;

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table, TransactionKey};
use crate::theme::Tone;

/// Duration from which an open transaction stands out: the default of `transaction.timeout.ms`.
const LONG_RUNNING: Duration = Duration::from_secs(60);

/// Maximum number of partitions that a cell names.
const PARTITIONS_NAMED: usize = 3;

/// Table of transactions. Those that hang or run long come first.
pub static TRANSACTIONS: Table = Table {
    columns: COLUMNS,
    rows: |cluster| {
        let mut rows: Vec<_> =
            (0..(blocking(cluster).len() + listed(cluster).len()) as u64).map(RowId).collect();
        rows.sort_by_cached_key(|row| at(cluster, *row).is_none_or(|found| found.tone() < Tone::Warn));
        rows
    },
    entity: |cluster, row| at(cluster, row).map(|found| Entity::Transaction(found.key())),
    row: |cluster, entity| match entity {
        Entity::Transaction(key) => row_of(cluster, key),
        _ => None,
    },
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("id", "TRANSACTIONAL ID", 16, |cluster, row| {
        Field::maybe_text(at(cluster, row).and_then(|found| Some(&*found.listing?.id)), "unknown")
    })
    .growing()
    .named()
    .about("transactional id; unknown if no coordinator lists the producer"),
    Column::text("state", "STATE", 14, |cluster, row| {
        Field::maybe_text(at(cluster, row).map(Transaction::state), "-")
    })
    .toned(|cluster, row| at(cluster, row).map_or(Tone::Plain, Transaction::tone))
    .about("state at its coordinator, or HANGING if no coordinator will end it"),
    Column::number("open", "OPEN", 7, |cluster, row| {
        at(cluster, row).and_then(Transaction::open_for).map_or(Field::Missing("-"), Field::Span)
    })
    .measured(Measure::Seconds)
    .about("time since the open transaction began"),
    Column::number("timeout", "TIMEOUT", 7, |cluster, row| {
        at(cluster, row).and_then(Transaction::timeout).map_or(Field::Missing("-"), Field::Span)
    })
    .measured(Measure::Seconds)
    .ranked(2)
    .about("time after which the coordinator aborts a transaction"),
    Column::text("partitions", "PARTITIONS", 12, |cluster, row| {
        at(cluster, row)
            .and_then(partitions)
            .map_or(Field::Missing("-"), |text| Field::Text(Cow::Owned(text)))
    })
    .about("partitions of the open transaction"),
    Column::number("producer", "PRODUCER", 8, |cluster, row| {
        // Ids have no thousands separators.
        producer_id(cluster, row).map_or(Field::Missing("-"), |id| Field::Text(Cow::Owned(id.to_string())))
    })
    .counted(|cluster, rows, numbers| {
        numbers.extend(rows.iter().map(|row| producer_id(cluster, *row).map_or(f64::NAN, |id| id as f64)));
    })
    .ranked(1)
    .about("producer id"),
    Column::number("epoch", "EPOCH", 5, |cluster, row| {
        Field::maybe(at(cluster, row).and_then(|found| Some(found.description?.producer_epoch.into())), "-")
    })
    .ranked(4)
    .about("producer epoch"),
    Column::number("coordinator", "COORDINATOR", 11, |cluster, row| {
        Field::maybe(at(cluster, row).and_then(|found| Some(found.listing?.coordinator.0.into())), "-")
    })
    .measured(Measure::NodeId)
    .ranked(3)
    .about("broker that coordinates it"),
];

/// Known facts of a row. At least `blocking` or `listing` is present.
#[derive(Clone, Copy, Debug)]
pub struct Transaction<'a> {
    /// Finding in a partition, if the transaction hangs or may hang.
    pub blocking: Option<&'a BlockingTransaction>,
    /// Entry of a coordinator for its producer.
    pub listing: Option<&'a TransactionListing>,
    /// Details from the coordinator. Absent for a hanging transaction, because they would describe another one.
    pub description: Option<&'a TransactionDescription>,
    as_of: Time,
}

impl<'a> Transaction<'a> {
    /// Returns the transaction with this key, or `None` if it no longer exists.
    pub fn find(cluster: &'a ClusterState, key: &TransactionKey) -> Option<Self> {
        at(cluster, row_of(cluster, key)?)
    }

    fn key(self) -> TransactionKey {
        match self.blocking {
            Some(found) => TransactionKey::Blocking(found.topic_partition.clone(), found.producer_id),
            None => TransactionKey::Id(self.listing.map_or("", |listing| &listing.id).into()),
        }
    }

    /// Returns the state as Kafka names it, or the verdict on a transaction that blocks a partition.
    pub fn state(self) -> &'a str {
        match (self.blocking, self.description) {
            (Some(found), _) if found.is_hanging() => "HANGING",
            (Some(_), _) => "MAY HANG",
            (None, Some(description)) => &description.state,
            (None, None) => self.listing.map_or("", |listing| &listing.state),
        }
    }

    /// Returns the tone of the state.
    pub fn tone(self) -> Tone {
        match self.blocking {
            Some(found) if found.is_hanging() => Tone::Bad,
            Some(_) => Tone::Warn,
            None if self.open_for().is_some_and(|open| open >= LONG_RUNNING) => Tone::Warn,
            None if is_open_transaction(self.state()) => Tone::Good,
            None => Tone::Plain,
        }
    }

    /// Returns the id of the producer.
    pub fn producer_id(self) -> Option<i64> {
        self.blocking.map(|found| found.producer_id).or(self.listing.map(|listing| listing.producer_id))
    }

    /// Returns the time for which the transaction had been open when it was described.
    pub fn open_for(self) -> Option<Duration> {
        let started = self.description.filter(|found| is_open_transaction(&found.state))?.started_ms?;
        Some(self.as_of.since(Time(started)))
    }

    /// Returns the transaction timeout of the producer.
    pub fn timeout(self) -> Option<Duration> {
        u64::try_from(self.description?.timeout_ms).ok().map(Duration::from_millis)
    }
}

fn blocking(cluster: &ClusterState) -> &[BlockingTransaction] {
    &cluster.diagnosis.transactions.found
}

fn listed(cluster: &ClusterState) -> &[TransactionListing] {
    known(&cluster.unrecorded.transactions).map_or(&[], |list| &list.listed)
}

fn at(cluster: &ClusterState, row: RowId) -> Option<Transaction<'_>> {
    let polled = &cluster.unrecorded.transactions;
    let as_of = polled.as_ref().map_or(cluster.now, |(as_of, _)| *as_of);
    if let Some(found) = blocking(cluster).get(row.0 as usize) {
        let listing = listed(cluster).iter().find(|listing| listing.producer_id == found.producer_id);
        return Some(Transaction { blocking: Some(found), listing, description: None, as_of });
    }
    let listing = listed(cluster).get(row.0 as usize - blocking(cluster).len())?;
    let description = known(polled)?.described.get(&listing.id);
    Some(Transaction { blocking: None, listing: Some(listing), description, as_of })
}

fn row_of(cluster: &ClusterState, key: &TransactionKey) -> Option<RowId> {
    let index = match key {
        TransactionKey::Blocking(partition, producer_id) => blocking(cluster)
            .iter()
            .position(|found| found.topic_partition == *partition && found.producer_id == *producer_id)?,
        TransactionKey::Id(id) => {
            blocking(cluster).len()
                + listed(cluster).binary_search_by(|listing| (*listing.id).cmp(id)).ok()?
        }
    };
    Some(RowId(index as u64))
}

fn producer_id(cluster: &ClusterState, row: RowId) -> Option<i64> {
    at(cluster, row)?.producer_id()
}

fn partitions(transaction: Transaction<'_>) -> Option<String> {
    if let Some(found) = transaction.blocking {
        return Some(found.topic_partition.to_string());
    }
    let all = &transaction.description?.partitions;
    let named: Vec<String> = all.iter().take(PARTITIONS_NAMED).map(ToString::to_string).collect();
    match all.len() {
        0 => None,
        1..=PARTITIONS_NAMED => Some(named.join(", ")),
        count => Some(format!("{count}: {}, ...", named.join(", "))),
    }
}
