//! Tests of imports and exports, with log directories that are written here as Apache Kafka writes them.

mod container;
mod export;
mod import;
mod recorded;
mod snapshots;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kr_devcluster::{ClusterDir, Spec, State};
use kr_log::meta_properties::MetaProperties;
use kr_log::{RealDisk, layout};
use kr_metadata::bootstrap;
use kr_wire::batch::BatchBuilder;
use kr_wire::control::{
    ControlRecord, KraftVoter, KraftVoters, LeaderChange, Voter, VoterEndpoint, control_batch,
};
use kr_wire::ids::{BrokerEpoch, DirectoryId, LeaderEpoch, NodeId, Offset, TopicId, Uuid};
use kr_wire::metadata_records::{
    ConfigRecord, Endpoint, MetadataRecord, PartitionRecord, RegisterBrokerRecord, RegisterControllerRecord,
    TopicRecord,
};
use tempfile::TempDir;

use crate::metadata_log::MetadataLog;
use crate::{Import, InterchangeError, Transfer};

const CLUSTER_ID: &str = "S3ItSW50ZXJjaGFuZ2UtMQ";
const ORIGINAL_HOST: &str = "production.invalid";
const VOTER_HOST: &str = "voter.invalid";
const SEGMENT: &str = "00000000000000000000.log";

/// Original cluster with the brokers 5, 6 and 7 and the controller 20, and a place for its copy.
struct Original {
    home: TempDir,
    control: Vec<ControlRecord>,
    records: Vec<MetadataRecord>,
}

impl Original {
    fn new() -> Self {
        let brokers: Vec<NodeId> = [5, 6, 7].map(NodeId).into();
        let end_points = vec![Endpoint {
            name: "PLAINTEXT".to_owned(),
            host: ORIGINAL_HOST.to_owned(),
            port: 9092,
            security_protocol: 0,
        }];
        let mut records = bootstrap::records(21);
        records.extend(brokers.iter().map(|id| {
            MetadataRecord::from(RegisterBrokerRecord {
                broker_id: *id,
                broker_epoch: BrokerEpoch(1),
                end_points: end_points.clone(),
                rack: Some(format!("rack-{id}")),
                fenced: false,
                log_dirs: vec![directory_id(id.0)],
                ..RegisterBrokerRecord::default()
            })
        }));
        records.push(
            RegisterControllerRecord { controller_id: NodeId(20), end_points, ..Default::default() }.into(),
        );
        let voters = vec![Voter { voter_id: NodeId(20) }];
        let change = LeaderChange { leader_id: NodeId(20), granting_voters: voters.clone(), voters };
        kr_test_support::machine::raise_file_limit();
        let mut original = Self {
            home: tempfile::tempdir().unwrap(),
            control: vec![ControlRecord::LeaderChange(change)],
            records,
        };
        original.add_topic("orders");
        original
    }

    fn with_dynamic_quorum() -> Self {
        let mut original = Self::new();
        let endpoints =
            vec![VoterEndpoint { name: "CONTROLLER".to_owned(), host: VOTER_HOST.to_owned(), port: 9093 }];
        let voters = vec![KraftVoter { voter_id: NodeId(20), endpoints, ..KraftVoter::default() }];
        original.control.push(ControlRecord::KraftVoters(KraftVoters { voters }));
        original
    }

    fn add_topic(&mut self, name: &str) {
        let topic_id = TopicId(Uuid::from_u128(1000 + self.records.len() as u128));
        let replicas: Vec<NodeId> = [5, 6, 7].map(NodeId).into();
        let partition = PartitionRecord {
            topic_id,
            leader: Some(NodeId(5)),
            isr: replicas.clone(),
            directories: replicas.iter().map(|id| directory_id(id.0)).collect(),
            replicas,
            ..PartitionRecord::default()
        };
        self.records.extend([TopicRecord { name: name.to_owned(), topic_id }.into(), partition.into()]);
    }

    fn set_config(&mut self, resource_type: i8, resource: &str, key: &str, value: &str) {
        let (resource_name, name, value) = (resource.to_owned(), key.to_owned(), Some(value.to_owned()));
        self.records.push(ConfigRecord { resource_type, resource_name, name, value }.into());
    }

    fn dir(&self, node: i32) -> PathBuf {
        self.home.path().join(format!("original/node-{node}"))
    }

    /// Writes the directories of these nodes with the current metadata, and returns them.
    fn write(&self, nodes: &[i32]) -> Vec<PathBuf> {
        let mut log = control_batch(Offset::ZERO, LeaderEpoch(3), 0, &self.control).to_vec();
        for (offset, record) in (self.control.len() as i64..).zip(&self.records) {
            let mut batch = BatchBuilder::new(Offset(offset)).leader_epoch(LeaderEpoch(3));
            batch.push(0, None, Some(&record.encode(record.version_for(21))), &[]);
            log.extend_from_slice(&batch.build());
        }
        for node in nodes {
            let metadata = self.dir(*node).join(layout::METADATA_DIR);
            fs::create_dir_all(&metadata).unwrap();
            fs::write(metadata.join(SEGMENT), &log).unwrap();
            meta(*node).write(&RealDisk::default(), &self.dir(*node)).unwrap();
            for record in self.records.iter().filter(|_| *node != 20) {
                let MetadataRecord::Topic(topic) = record else { continue };
                let partition = self.dir(*node).join(format!("{}-0", topic.name));
                fs::create_dir_all(&partition).unwrap();
                fs::write(partition.join(SEGMENT), []).unwrap();
            }
        }
        nodes.iter().map(|node| self.dir(*node)).collect()
    }

    fn write_all(&self) -> Vec<PathBuf> {
        self.write(&[5, 6, 7, 20])
    }

    fn root(&self) -> PathBuf {
        self.home.path().join("kr")
    }

    fn copy(&self) -> ClusterDir {
        ClusterDir::of(&self.root(), "copy")
    }

    fn state(&self) -> State {
        self.copy().state().unwrap().expect("the copy exists")
    }

    /// Returns the metadata with which a node of the copy starts.
    fn copied_log(&self, node: i32) -> MetadataLog {
        let dir = self.copy().dir().join(format!("node-{node}"));
        MetadataLog::most_complete([dir.as_path()]).unwrap().expect("the node has metadata")
    }

    async fn import(
        &self,
        dirs: &[PathBuf],
        spec: Spec,
        force: bool,
    ) -> Result<Vec<String>, InterchangeError> {
        Import::check(dirs, &self.root(), &spec, force)
            .await?
            .run(&Transfer::default())
            .map(|imported| imported.warnings)
    }

    /// Returns the error of an import without `--force`, after checking that it left nothing behind.
    async fn refusal(&self, dirs: &[PathBuf]) -> String {
        let error = self.import(dirs, spec(), false).await.expect_err("the import is refused");
        assert!(!self.copy().dir().exists(), "{error}");
        error.to_string()
    }
}

fn spec() -> Spec {
    Spec { port: Some(0), ..Spec::named("copy") }
}

fn directory_id(node: i32) -> DirectoryId {
    DirectoryId(Uuid::from_u128(0xd000 + node as u128))
}

fn meta(node: i32) -> MetaProperties {
    let (cluster_id, node_id) = (Some(CLUSTER_ID.to_owned()), Some(NodeId(node)));
    MetaProperties { version: 1, cluster_id, node_id, directory_id: Some(directory_id(node)) }
}

/// Returns the content of all files below a directory.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            found.extend(files(&path));
        } else if path.ends_with("kr-files.jsonl") {
            // It also records the temporary directories of a failed command.
            found.insert(path, Vec::new());
        } else {
            found.insert(path.clone(), fs::read(path).unwrap());
        }
    }
    found
}
