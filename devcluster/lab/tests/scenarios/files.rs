//! Reads the log files of a node with the crate `kafka-protocol` and a few lines of its own, and none of `kr`'s code.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use bytes::{Buf, Bytes};
use kafka_protocol::records::{Record, RecordBatchDecoder};

/// Key of the control record LeaderChange: version 0, type 2.
const LEADER_CHANGE: &[u8] = &[0, 0, 0, 2];

/// Record of the metadata log, as far as captions refer to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fact {
    Election {
        controller: i32,
        epoch: i32,
    },
    Registration {
        broker: i32,
        epoch: i64,
    },
    Topic {
        name: String,
    },
    Config {
        resource: String,
    },
    /// State of the newest topic's partition after its creation or a change.
    Partition {
        leader: i32,
        epoch: i32,
        isr: Vec<i32>,
    },
}

#[derive(Clone, Debug)]
pub struct Entry {
    pub offset: i64,
    pub time_ms: i64,
    pub fact: Fact,
}

/// Returns the base offset and the records of each segment of a partition. An incomplete last batch is left out.
pub fn segments(cluster: &Path, node: i32, partition: &str) -> BTreeMap<i64, Vec<Record>> {
    let read = |path: PathBuf| {
        let base = path.file_name()?.to_str()?.strip_suffix(".log")?.parse().unwrap();
        let mut bytes = Bytes::from(std::fs::read(&path).unwrap());
        let batches = std::iter::from_fn(|| RecordBatchDecoder::decode(&mut bytes).ok());
        Some((base, batches.flat_map(|batch| batch.records).collect()))
    };
    let entries = std::fs::read_dir(cluster.join(format!("node-{node}/{partition}"))).into_iter().flatten();
    entries.filter_map(|entry| read(entry.unwrap().path())).collect()
}

/// Returns the records of a partition.
pub fn records(cluster: &Path, node: i32, partition: &str) -> Vec<Record> {
    segments(cluster, node, partition).into_values().flatten().collect()
}

/// Returns the facts in the metadata log of a node. `topic` is the name of the topic whose partition is followed.
pub fn metadata_log(cluster: &Path, node: i32, topic: &str) -> Vec<Entry> {
    let mut reader = LogReader { topic: topic.to_owned(), ..LogReader::default() };
    let entry = |record: Record| {
        Some(Entry { offset: record.offset, time_ms: record.timestamp, fact: reader.read(record)? })
    };
    records(cluster, node, "__cluster_metadata-0").into_iter().filter_map(entry).collect()
}

#[derive(Default)]
struct LogReader {
    topic: String,
    topic_id: u128,
    leader: i32,
    epoch: i32,
    isr: Vec<i32>,
}

impl LogReader {
    fn read(&mut self, record: Record) -> Option<Fact> {
        let value = &mut record.value?;
        if record.control {
            let _version = value.get_i16();
            let is_election = record.key.as_deref() == Some(LEADER_CHANGE);
            return is_election.then(|| Fact::Election {
                controller: value.get_i32(),
                epoch: record.partition_leader_epoch,
            });
        }

        // The numbers are the API keys in the schemas of Kafka's metadata records.
        let [_frame_version, key, version] = [(); 3].map(|()| varint(value));
        match key {
            0 => {
                let broker = value.get_i32();
                // IsMigratingZkBroker exists since version 2, and is followed by the incarnation id.
                value.advance(usize::from(version >= 2) + 16);
                Some(Fact::Registration { broker, epoch: value.get_i64() })
            }
            2 => {
                let name = string(value);
                if name == self.topic {
                    self.topic_id = value.get_u128();
                }
                Some(Fact::Topic { name })
            }
            4 => {
                let _resource_type = value.get_i8();
                Some(Fact::Config { resource: string(value) })
            }
            3 | 5 => {
                let _partition = value.get_i32();
                if value.get_u128() != self.topic_id {
                    return None;
                }
                if key == 3 {
                    self.create(value)
                } else {
                    self.change(value)
                }
                Some(Fact::Partition { leader: self.leader, epoch: self.epoch, isr: self.isr.clone() })
            }
            _ => None,
        }
    }

    fn create(&mut self, value: &mut Bytes) {
        let [_replicas, isr, _removing, _adding] = [(); 4].map(|()| nodes(value));
        self.isr = isr;
        self.leader = value.get_i32();
        self.epoch = value.get_i32();
    }

    fn change(&mut self, value: &mut Bytes) {
        for _ in 0..varint(value) {
            let tag = varint(value);
            let size = varint(value);
            let field = &mut value.split_to(size);
            match tag {
                0 => self.isr = nodes(field),
                1 => {
                    self.leader = field.get_i32();
                    self.epoch += 1;
                }
                _ => {}
            }
        }
    }
}

/// Reads a number below 128, which is all that these records need.
fn varint(bytes: &mut Bytes) -> usize {
    let byte = bytes.get_u8();
    assert!(byte < 0x80);
    byte.into()
}

fn string(bytes: &mut Bytes) -> String {
    let length = varint(bytes) - 1;
    String::from_utf8(bytes.split_to(length).to_vec()).unwrap()
}

/// Reads a list of nodes, and sorts it.
fn nodes(bytes: &mut Bytes) -> Vec<i32> {
    let mut nodes: Vec<i32> = (1..varint(bytes)).map(|_| bytes.get_i32()).collect();
    nodes.sort_unstable();
    nodes
}

/// Records that one probe has in a replica. It numbers them without gaps.
pub struct Ledger {
    /// Number and timestamp of each record.
    pub records: Vec<(u64, i64)>,
}

impl Ledger {
    pub fn read(cluster: &Path, node: i32, acks: &str) -> Self {
        let is_own = |record: &Record| record.key.as_deref() == Some(acks.as_bytes());
        let parse = |record: Record| {
            (std::str::from_utf8(&record.value.unwrap()).unwrap().parse().unwrap(), record.timestamp)
        };
        let records: Vec<_> =
            records(cluster, node, "kr-lab-0").into_iter().filter(is_own).map(parse).collect();
        assert!(!records.is_empty(), "node {node} has no records with {acks}");
        Self { records }
    }

    /// Returns the number of records that are missing between the first and the last one.
    pub fn missing(&self) -> u64 {
        self.records.windows(2).map(|pair| pair[1].0.saturating_sub(pair[0].0 + 1)).sum()
    }
}
