//! Prepared clusters. Most have only one thing to find, so that a second finding cannot hide the loss of the first.

use kr_registry_server::MemoryRegistry;
use kr_schema::Format;
use kr_test_support::fake::state::FakePartition;
use kr_test_support::fake::{FakeCluster, FakeState, batch};
use kr_wire::batch::{BatchBuilder, BatchHeader};
use kr_wire::compression::Codec;
use kr_wire::ids::Offset;
use kr_wire::message::RequestKind;
use kr_wire::messages::ListOffsetsResponse;
use kr_wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use serde_json::json;

use super::faults::Injector;
use super::http_proxy::HttpProxy;
use crate::Ran;
use crate::acls::{request, respond};
use crate::connect::worker::FakeWorker;
use crate::contract::TestRun;
use crate::contract::fixture::{self, ChangePolicy};

/// Files in the home directory, which command lines name as `~/NAME`.
const FILES: [(&str, &str); 4] = [
    ("wider.avsc", r#""double""#),
    ("incompatible.avsc", r#""boolean""#),
    ("sink.properties", "name=mirror\nconnector.class=FileStreamSink\nfile=/other\ntopics=idle\n"),
    (
        "zookeeper.json",
        r#"{"/controller": {"data": "{\"version\":1,\"brokerid\":1}", "stat": {"ephemeralOwner": 1}},
        "/brokers/ids/1": {"data": "{\"version\":4,\"jmx_port\":-1,\"endpoints\":[\"PLAINTEXT://SERVERS\"]}",
        "stat": {"ephemeralOwner": 1}}}"#,
    ),
];

/// Cluster with a context, and with the services that the context names.
pub struct Scene {
    test: TestRun,
    registry: Option<(MemoryRegistry, HttpProxy)>,
    worker: Option<(FakeWorker, HttpProxy)>,
}

impl Scene {
    /// Starts the scene with this name.
    pub fn start(name: &str, injector: &Injector) -> Self {
        let cluster = start_cluster(name);
        injector.attach(&cluster);
        Self {
            test: TestRun::on(cluster),
            registry: (name == "registry").then(|| start_registry(injector)),
            worker: (name == "connect").then(|| start_worker(injector)),
        }
    }

    pub fn cluster(&self) -> &FakeCluster {
        &self.test.cluster
    }

    pub(in crate::contract) fn test(&self) -> &TestRun {
        &self.test
    }

    /// Returns the options that name the services.
    pub fn service_options(&self) -> impl Iterator<Item = String> {
        let registry = self.registry.iter().map(|(_, proxy)| format!("schema.registry.url={}", proxy.url));
        let worker = self.worker.iter().map(|(_, proxy)| format!("connect.url={}", proxy.url));
        registry.chain(worker).flat_map(|property| ["-X".to_owned(), property])
    }

    /// Runs a command line.
    pub fn run(&self, line: &str) -> Ran {
        let home = self.test.home.path();
        for (name, text) in FILES.iter().filter(|(name, _)| line.contains(name)) {
            std::fs::write(home.join(name), text.replace("SERVERS", &self.test.servers)).unwrap();
        }

        let line = line.replace('~', &home.display().to_string());
        let line = self.service_options().fold(line, |line, word| format!("{line} {word}"));
        let (command, args) = line.split_once(' ').unwrap_or((&line, ""));
        self.test.run(command, args, &[])
    }
}

fn start_cluster(scene: &str) -> FakeCluster {
    match scene {
        "contract" => fixture::start(ChangePolicy::Accept),
        "streams" => crate::streams_groups::cluster(Vec::new()),
        "spare-controller" => fixture::start_with_spare_controller(),
        "zookeeper" => {
            let cluster = FakeCluster::start(1);
            cluster.state().use_zookeeper();
            cluster
        }
        "healthy" | "registry" | "connect" => start_shop(|_| {}),
        "backlog" => start_shop(|state| commit(state, 0)),
        "active-group" => start_shop(|state| {
            commit(state, 0);
            state.groups.get_mut("billing").unwrap().member = Some("member-1".to_owned());
        }),
        "under-replicated" => start_shop(|state| state.partition("orders", 0).isr = vec![1, 2]),
        "moving" => start_shop(start_throttled_move),
        _ => panic!("there is no scene {scene}"),
    }
}

/// Starts a healthy cluster, and changes it. Group `billing` has read the old records of `orders`, `fresh` was just
/// written, and nothing uses `idle`.
fn start_shop(change: fn(&mut FakeState)) -> FakeCluster {
    let cluster = FakeCluster::start(3);
    answer_lookups_by_time(&cluster);

    let mut state = cluster.state();
    let defaults = [("retention.ms", "-1"), ("cleanup.policy", "delete"), ("min.insync.replicas", "2")];
    state.config_defaults = defaults.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    for topic in ["orders", "fresh", "idle"] {
        state.add_topic(topic, 1);
        state.partition(topic, 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    }
    let mut recent = BatchBuilder::new(Offset(0));
    recent.push(jiff::Timestamp::now().as_millisecond(), None, Some(b"d".as_slice()), &[]);
    state.partition("fresh", 0).append(&recent.build()).unwrap();

    // Broker 1 is the coordinator, which must be able to answer while the leader does not.
    state.partition("orders", 0).leader = 2;
    state.partition("orders", 0).replicas = vec![2, 1, 3];
    commit(&mut state, 3);
    change(&mut state);
    drop(state);
    cluster
}

fn commit(state: &mut FakeState, offset: i64) {
    state.groups.entry("billing".to_owned()).or_default().committed.insert(("orders".to_owned(), 0), offset);
}

fn start_throttled_move(state: &mut FakeState) {
    state.partition("orders", 0).isr = vec![2, 1];
    state.adding.insert(("orders".to_owned(), 0), vec![3]);
    state.removing.insert(("orders".to_owned(), 0), vec![1]);

    let topic = &mut state.topics.get_mut("orders").unwrap().configs;
    topic.insert("follower.replication.throttled.replicas".to_owned(), "0:3".to_owned());
    let broker = state.broker_configs.entry("3".to_owned()).or_default();
    broker.insert("follower.replication.throttled.rate".to_owned(), "1000000".to_owned());
}

/// Makes the cluster search its logs by time, which the shared fake does not do.
fn answer_lookups_by_time(cluster: &FakeCluster) {
    cluster.script(|seen, state| {
        let RequestKind::ListOffsets(asked) = request(seen) else { return None };
        let mut response = ListOffsetsResponse::default();
        for topic in asked.topics {
            let mut answer = ListOffsetsTopicResponse::default().with_name(topic.name.clone());
            for wanted in topic.partitions {
                if wanted.timestamp < 0 {
                    return None;
                }
                let log = state.partition(topic.name.as_str(), wanted.partition_index);
                answer
                    .partitions
                    .push(first_since(log, wanted.timestamp).with_partition_index(wanted.partition_index));
            }
            response.topics.push(answer);
        }
        Some(respond(seen, response.into()))
    });
}

fn first_since(log: &FakePartition, timestamp: i64) -> ListOffsetsPartitionResponse {
    let mut headers = log.batches.iter().map(|batch| BatchHeader::parse(batch).unwrap());
    let answer = ListOffsetsPartitionResponse::default();
    match headers.find(|header| header.max_timestamp >= timestamp) {
        Some(header) => answer.with_offset(header.base_offset.0).with_timestamp(header.max_timestamp),
        None => answer.with_offset(-1).with_timestamp(-1),
    }
}

/// Starts a registry with two versions of `orders-value`.
fn start_registry(injector: &Injector) -> (MemoryRegistry, HttpProxy) {
    let registry = MemoryRegistry::start();
    for schema in [r#""int""#, r#""long""#] {
        registry.register("orders-value", Format::Avro, schema, &[]);
    }
    let proxy = HttpProxy::start(&registry.url(), injector);
    (registry, proxy)
}

/// Starts a worker whose connectors read `idle`. The connector `archive` has failed, and `mirror` runs.
fn start_worker(injector: &Injector) -> (FakeWorker, HttpProxy) {
    let worker = FakeWorker::start();
    worker.state().cluster_id = "fake-cluster".to_owned();
    for (name, file) in [("archive", "/missing/out"), ("mirror", "/out")] {
        let config = json!({"connector.class": "FileStreamSink", "file": file, "topics": "idle"});
        worker.state().create(&json!({"name": name, "config": config}));
    }
    let offset =
        json!({"partition": {"kafka_topic": "idle", "kafka_partition": 0}, "offset": {"kafka_offset": 1}});
    worker.state().connectors.get_mut("mirror").unwrap().offsets.push(offset);

    let proxy = HttpProxy::start(&worker.url, injector);
    (worker, proxy)
}
