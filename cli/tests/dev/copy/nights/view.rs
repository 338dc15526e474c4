//! Independent comparison of the nights. It uses only what applications can see, and knows nothing of `kr copy`.

use std::collections::{BTreeMap, BTreeSet};

use super::Clusters;

/// Start of the keys of records that are written without a transaction, but behind an open one.
pub const ACKNOWLEDGED: &str = "behind";

/// Record of `events` or `orders`. Its key is unique.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Record {
    topic: String,
    partition: i32,
    timestamp_ms: i64,
    key: String,
    /// Decoded value.
    value: String,
}

/// All that applications see of a cluster.
#[derive(Debug, Default)]
pub struct View {
    records: Vec<Record>,
    /// Acknowledged records, also those that an open transaction hides.
    acknowledged: Vec<Record>,
    /// Records that the group `app` has not read.
    unread: BTreeSet<Record>,
    users: BTreeMap<String, String>,
    retention_ms: u64,
    /// True if the subject of `orders` has the latest version of the source.
    has_latest_schema: bool,
}

impl View {
    pub fn of(clusters: &Clusters, name: &str) -> Self {
        let read = |options: &str| -> Vec<Record> {
            let lines = clusters
                .done(&format!("consume events orders -c {name} {options} --decode -f %t|%p|%T|%k|%v\\n"));
            lines.lines().map(Record::parse).collect()
        };
        let mut acknowledged = read("--uncommitted");
        acknowledged.retain(|record| record.key.starts_with(ACKNOWLEDGED));

        let users = clusters.done(&format!("consume users -c {name} -f %k:%v\\n"));
        let pairs = users.lines().filter_map(|line| line.split_once(':'));
        let mut users: BTreeMap<_, _> =
            pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        users.retain(|_, value| value.parse::<u32>().is_ok());

        let retention = clusters.item(&format!("topic config get orders -c {name} -k retention.ms"));
        Self {
            records: read(""),
            acknowledged,
            unread: read("-g app").into_iter().collect(),
            users,
            retention_ms: retention["configs"][0]["value"].as_str().unwrap().parse().unwrap_or(u64::MAX),
            has_latest_schema: has_latest_schema(clusters, name),
        }
    }
}

fn has_latest_schema(clusters: &Clusters, name: &str) -> bool {
    if name == "old" {
        return true;
    }
    let latest = clusters.done("schema show orders-value -c old --text");
    let versions =
        clusters.done(&format!("schema list orders-value -c {name} --columns version --no-headers"));
    let mut newest_first = versions.split_whitespace().rev();
    newest_first.any(|version| {
        clusters.done(&format!("schema show orders-value@{version} -c {name} --text")) == latest
    })
}

impl Record {
    fn parse(line: &str) -> Self {
        let [topic, partition, timestamp, key, value] = line.splitn(5, '|').collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        Self {
            topic: topic.to_owned(),
            partition: partition.parse().unwrap(),
            timestamp_ms: timestamp.parse().unwrap(),
            key: key.to_owned(),
            value: value.to_owned(),
        }
    }
}

/// Records that the source has ever had.
#[derive(Debug, Default)]
pub struct History {
    records: BTreeSet<Record>,
    /// True if a target has deleted an expired record that the source still had.
    pub target_has_expired_first: bool,
}

impl History {
    pub fn add(&mut self, source: &View) {
        self.records.extend(source.records.iter().chain(&source.acknowledged).cloned());
    }

    /// Forgets a topic whose target starts again.
    pub fn forget(&mut self, topic: &str) {
        self.records.retain(|record| record.topic != topic);
    }

    /// Describes the losses of a target. Records up to `expired_ms` may be gone on either side.
    pub fn losses(&mut self, source: &View, target: &View, expired_ms: i64) -> Vec<String> {
        let is_due = |record: &&Record| record.timestamp_ms > expired_ms;
        let mut losses = Vec::new();

        let mut copied = BTreeSet::new();
        for record in &target.records {
            if !self.records.contains(record) || !copied.insert(record) {
                losses.push(format!("foreign or doubled: {record:?}"));
            }
        }
        let missing = self.records.iter().filter(is_due).filter(|record| !copied.contains(record));
        losses.extend(missing.map(|record| format!("missing: {record:?}")));
        self.target_has_expired_first |=
            source.records.iter().any(|record| !is_due(&record) && !copied.contains(record));

        let skipped = source.unread.difference(&target.unread).filter(is_due);
        losses.extend(skipped.map(|record| format!("skipped: {record:?}")));
        if source.users != target.users {
            losses.push(format!("users: {:?} instead of {:?}", target.users, source.users));
        }
        if target.retention_ms < source.retention_ms {
            losses.push(format!("retention: {} instead of {}", target.retention_ms, source.retention_ms));
        }
        if !target.has_latest_schema {
            losses.push("the latest schema".to_owned());
        }
        losses
    }
}
