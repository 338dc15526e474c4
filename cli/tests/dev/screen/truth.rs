//! True state and history of a dev cluster, from the status of its nodes and the metadata log on their disks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kafka_protocol::records::RecordBatchDecoder;
use serde_json::Value;

use crate::{User, text};

/// Key of the control record that starts a controller epoch: version 0, type `LEADER_CHANGE`.
const LEADER_CHANGE: &[u8] = &[0, 0, 0, 2];

#[derive(Clone, Debug)]
pub struct PartitionState {
    pub leader: Option<u64>,
    pub epoch: u64,
    pub isr: BTreeSet<u64>,
}

#[derive(Debug)]
pub struct Partition {
    pub replicas: BTreeSet<u64>,
    pub preferred: u64,
    pub min_isr: usize,
    /// All states, oldest first.
    pub history: Vec<PartitionState>,
    /// Index of the newest state that is known to be committed.
    pub committed: usize,
}

impl Partition {
    /// Returns the states that may be current. A controller can fail before it announces its last commit.
    pub fn current(&self) -> &[PartitionState] {
        &self.history[self.committed..]
    }
}

#[derive(Debug, Default)]
pub struct Truth {
    pub running: BTreeSet<u64>,
    pub has_majority: bool,
    pub controller: Option<u64>,
    /// Active controller of each epoch that had one.
    pub controllers: BTreeMap<u64, u64>,
    /// Partitions by names such as `orders-0`.
    pub partitions: BTreeMap<String, Partition>,
}

impl Truth {
    /// Reads the state. Returns `None` if no node has applied the log yet, or if a batch is half written.
    pub fn read(user: &User) -> Option<Self> {
        let status = user.item(&["dev", "status", "--name", super::CLUSTER]);
        let nodes = status["nodes"].as_array()?;
        let running: Vec<&Value> = nodes.iter().filter(|node| node["state"] == "running").collect();
        let newest = running.iter().max_by_key(|node| node["applied"].as_u64())?;
        let leader = running.iter().find(|node| node["quorum"] == "leader");
        let log = format!("{}/node-{}/__cluster_metadata-0", status["data_dir"].as_str()?, newest["id"]);

        let decoded = user.kr(&["decode", &log, "-J"]);
        if !decoded.status.success() {
            return None;
        }
        Some(Self {
            running: running.iter().filter_map(|node| node["id"].as_u64()).collect(),
            has_majority: running.len() * 2 > nodes.len(),
            controller: leader.and_then(|node| node["id"].as_u64()),
            controllers: controllers(Path::new(&log))?,
            partitions: replay(&text(&decoded.stdout), newest["applied"].as_u64()?),
        })
    }

    /// Returns the newest epoch that had an active controller.
    pub fn controller_epoch(&self) -> Option<u64> {
        self.controllers.keys().last().copied()
    }

    /// Returns true if the cluster has finished its reaction to the last fault.
    pub fn is_settled(&self) -> bool {
        if !self.has_majority {
            return self.controller.is_none();
        }

        let has_final_isr = |partition: &Partition| {
            partition.current().iter().all(|state| state.isr == &partition.replicas & &self.running)
        };
        self.controller.is_some() && self.partitions.values().all(has_final_isr)
    }
}

fn controllers(log: &Path) -> Option<BTreeMap<u64, u64>> {
    let segment = std::fs::read(log.join("00000000000000000000.log")).expect("the log has its first segment");
    let batches = RecordBatchDecoder::decode_all(&mut segment.as_slice()).ok()?;

    let mut controllers = BTreeMap::new();
    for record in batches.iter().flat_map(|batch| &batch.records) {
        if record.control && record.key.as_deref() == Some(LEADER_CHANGE) {
            // The id of the leader follows a version of two bytes.
            let leader = u32::from_be_bytes(*record.value.as_ref()?[2..].first_chunk()?);
            controllers.insert(record.partition_leader_epoch.try_into().ok()?, leader.into());
        }
    }
    Some(controllers)
}

/// Replays metadata records, which are lines of JSON.
fn replay(records: &str, committed_end: u64) -> BTreeMap<String, Partition> {
    let mut topics = BTreeMap::new();
    let mut partitions = BTreeMap::new();
    for line in records.lines() {
        let record: Value = serde_json::from_str(line).expect("a line of JSON");
        let value = &record["value"];
        let topic_id = value["topic_id"].to_string();
        if record["type"] == "TopicRecord" {
            topics.insert(topic_id.clone(), value["name"].as_str().expect("a name").to_owned());
        }
        let Some(topic) = topics.get(&topic_id) else { continue };
        let name = format!("{topic}-{}", value["partition_id"]);

        if record["type"] == "PartitionRecord" {
            let first =
                PartitionState { leader: value["leader"].as_u64(), epoch: 0, isr: ids(&value["isr"]) };
            let partition = Partition {
                replicas: ids(&value["replicas"]),
                preferred: value["replicas"][0].as_u64().expect("a first replica"),
                min_isr: super::workload::min_isr(&name),
                history: vec![first],
                committed: 0,
            };
            partitions.insert(name, partition);
        } else if record["type"] == "PartitionChangeRecord" {
            let partition = partitions.get_mut(&name).expect("the partition exists");
            let next = changed(partition.history.last().expect("a first state").clone(), value);
            if record["offset"].as_u64() < Some(committed_end) {
                partition.committed = partition.history.len();
            }
            partition.history.push(next);
        }
    }
    partitions
}

fn changed(mut state: PartitionState, change: &Value) -> PartitionState {
    if !change["leader"].is_null() {
        state.leader = change["leader"].as_u64();
        state.epoch += 1;
    }
    if !change["isr"].is_null() {
        state.isr = ids(&change["isr"]);
    }
    state
}

fn ids(list: &Value) -> BTreeSet<u64> {
    list.as_array().expect("a list of nodes").iter().filter_map(Value::as_u64).collect()
}
