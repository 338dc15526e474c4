//! Cases that trigger the checks of logs, disks, nodes, texts and combined inputs.

use std::collections::BTreeMap;

use kr_kafka::release::Release;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::metadata_records::{
    ConfigRecord, FeatureLevelRecord, MetadataRecord, RegisterBrokerRecord, UnregisterBrokerRecord,
    ZkMigrationStateRecord,
};

use super::World;
use super::files::files;
use super::trees::{KRAFT, MIGRATION, put, tree};
use crate::compose::tests::compose_nodes;
use crate::config::inner_listener::tests::container;
use crate::source::certificates::Certificate;
use crate::source::disks::{Disk, Meta, PartitionDir, Use};
use crate::source::kafka::{HIDDEN, KafkaLogDir, KafkaNode, RunningConfig};
use crate::source::logs::FaultKind;
use crate::source::metadata_log::{LogBatch, MetadataLog};
use crate::source::texts::Text;
use crate::source::zk_servers::ZkServer;
use crate::tree::{Acl, Tree};

/// Id of a check, and a change to a healthy cluster that triggers it.
type Case = (&'static str, fn(&mut World));

pub(super) const FAILING: &[Case] = &[
    ("B35", |world| run_with(world, "log.retention.hours", "8760")),
    ("B35", |world| run_with(world, "super.users", HIDDEN)),
    ("F08", |world| world.files = compose_nodes("bitnami/kafka:3.9", "", "")),
    ("F09", |world| world.files = compose_nodes("shop/kafka:3.9", "", "")),
    ("F10", |world| {
        world.files =
            vec![container("bitnami/kafka:3.9", "", "KAFKA_CFG_LISTENERS=PLAINTEXT://localhost:9092")];
    }),
    ("B36", |world| run_with(world, "log.dirs", HIDDEN)),
    ("O14", |world| {
        world.unfinished = vec![kr_kafka::finding::Symptom::of("c1", "needs ssl.keystore.location")]
    }),
    ("S13", |world| use_scram(world, "username=kafka password=secret-in-a-file")),
    ("S13", |world| use_scram(world, "username=other password=right")),
    ("S14", |world| protect(world, &["Topic/t"])),
    ("V13", |world| world.files = files("sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "").into()),
    ("V01", |world| world.release = Some(Release::new(3, 3, 2))),
    ("V01", |world| world.nodes[0].apis = BTreeMap::from([(1, 15), (4, 7)])),
    ("V01", |world| world.release = Some(Release::new(4, 0, 0))),
    ("V02", |world| world.settings.metadata_version = 11),
    ("O13", |world| world.outdated = vec![kr_kafka::finding::Symptom::of("b1", "has changed")]),
    ("V03", |world| world.log = log(1, 0, vec![level(20), state(2)])),
    ("V04", |world| world.log = log(1, 0, vec![level(12), state(2)])),
    ("V05", |world| world.release = Some(Release::new(3, 9, 1))),
    ("V06", |world| {
        world.logs.releases.insert("b2.log".to_owned(), Release::new(3, 9, 1));
    }),
    ("V06", |world| world.nodes[1].apis = BTreeMap::from([(1, 16), (4, 7)])),
    ("V07", |world| world.zk_servers[0].version = "3.4.14".to_owned()),
    ("V08", |world| {
        world.logs.deprecated.insert("client \"old\": FETCH v0".to_owned(), 7);
    }),
    ("V10", |world| {
        world.logs.java.insert("b1.log".to_owned(), "1.8.0_392".to_owned());
    }),
    ("Q04", |world| world.nodes[2].cluster_id = Some("another".to_owned())),
    ("Q04", |world| {
        let meta = Meta { version: Some(1), node: Some(3001), cluster_id: Some("another".to_owned()) };
        world.disks.push(Disk { path: "/c".into(), meta: Some(meta), ..Disk::default() });
    }),
    ("Q06", |world| world.log = log(1, 0, vec![level(21), state(0)])),
    ("Q06", |world| world.log = log(1, 0, vec![level(21)])),
    ("Q07", |world| world.nodes[2].is_migration_ready = false),
    ("Q14", |world| {
        world.files = files("", "controller.quorum.bootstrap.servers=x:1\n-controller.quorum.voters").into();
        world.settings.metadata_version = 20;
    }),
    ("Q15", |world| {
        for number in 0..1001 {
            let path = format!("/isr_change_notification/isr_change_{number:010}");
            put(&mut world.tree, &path, "{}", Acl::open(), 0);
        }
    }),
    ("B08", |world| {
        let error = Some("KAFKA_STORAGE_ERROR".to_owned());
        world.nodes[0].log_dirs = Some(vec![KafkaLogDir { error, ..KafkaLogDir::default() }]);
    }),
    ("B24", |world| world.mounts = "tmpfs /tmp tmpfs rw,noexec 0 0".to_owned()),
    ("C09", |world| world.settings.metadata_version = 13),
    ("C13", |world| {
        let config = ConfigRecord {
            resource_type: 16,
            resource_name: "latency".to_owned(),
            name: "interval.ms".to_owned(),
            value: Some("5".to_owned()),
        };
        world.log = log(1, 0, vec![level(21), state(1), config.into()]);
    }),
    ("F01", |world| world.disks[0].partitions[0].topic_id = None),
    ("F02", |world| world.disks[0].partitions[0].topic_id = Some("AAAAAAAAAAAAAAAAAAAAZB".to_owned())),
    ("F03", |world| world.disks[0].partitions[0].name = "gone-0".to_owned()),
    ("F03", |world| {
        let partitions = vec!["gone-0".to_owned()];
        world.nodes[0].log_dirs = Some(vec![KafkaLogDir { partitions, ..KafkaLogDir::default() }]);
    }),
    ("F04", |world| world.disks[0].meta = None),
    ("F04", |world| world.disks[0].meta.as_mut().expect("healthy").version = Some(1)),
    ("F04", |world| world.disks[0].meta.as_mut().expect("healthy").cluster_id = Some("another".to_owned())),
    ("F05", |world| world.disks[0].has_metadata_log = true),
    ("F06", |world| world.disks[0].partitions[0].used_as = Use::Stray),
    ("F06", |world| {
        let future = vec!["t-0".to_owned()];
        world.nodes[0].log_dirs = Some(vec![KafkaLogDir { future, ..KafkaLogDir::default() }]);
    }),
    ("S03", |world| {
        put(&mut world.tree, "/a", "", creator("sasl", "kafka"), 0);
        put(&mut world.tree, "/b", "", creator("x509", "CN=b"), 0);
    }),
    ("S04", |world| {
        put(&mut world.tree, "/a", "", creator("sasl", "kafka"), 0);
    }),
    ("S05", |world| world.tree = secured("kafka/host1@EXAMPLE")),
    ("S08", |world| world.certificates[0].is_for_clients = false),
    ("S08", |world| world.certificates[0].names = vec!["elsewhere".to_owned()]),
    ("O01", |world| {
        world.tree = tree(&[("-/brokers/ids/1", ""), ("-/brokers/ids/2", "")]);
        world.log = log(1, 0, vec![level(21), state(1), broker(1, true)]);
    }),
    ("O02", |world| world.zk_servers[1] = ZkServer::default()),
    ("O02", |world| {
        world.zk_servers[0].numbers.insert("zk_avg_latency".to_owned(), 300.0);
    }),
    ("O02", |world| {
        let numbers = [("zk_cnt_election_time", 9.0), ("zk_uptime", 7_200_000.0)];
        world.zk_servers[0].numbers.extend(numbers.map(|(name, number)| (name.to_owned(), number)));
    }),
    ("O03", |world| put(&mut world.tree, "/config/topics/large", &"x".repeat(800_000), Acl::open(), 0)),
    ("O04", |world| world.zk_servers[0].sessions = Some([(77, "10.0.0.9".to_owned())].into())),
    ("O05", |world| world.texts[0].text = "kafka-topics --zookeeper zk:2181 --list".to_owned()),
    ("O06", |world| {
        world.texts[0].text = "kafka_controller_kafkacontroller_activecontrollercount".to_owned()
    }),
    ("O06", |world| world.texts[0].text = "type=SessionExpireListener".to_owned()),
    ("O07", |world| world.log = log(1, 0, vec![broker(1, true), state(1), broker(2, false)])),
    ("O07", |world| world.log = log(1, 0, vec![state(1), level(21)])),
    ("O07", |world| {
        let gone = UnregisterBrokerRecord { broker_id: NodeId(1), ..UnregisterBrokerRecord::default() };
        world.log = log(1, 0, vec![broker(1, true), state(1), gone.into()]);
    }),
    ("O09", |_| {}),
    ("O10", |world| {
        world.logs.large.insert("app".to_owned(), 12_000);
    }),
    ("C18", |world| {
        let entry = r#""permissionType":"Allow","operation":"Read","host":"*""#;
        let acl =
            format!(r#"{{"version":1,"acls":[{{"principal":"User:{}",{entry}}}]}}"#, "a".repeat(1 << 15));
        world.tree = tree(&[("/kafka-acl/Topic/t", &acl)]);
    }),
    ("O11", |world| {
        let fault = "zk migration fault: Unhandled error in MetadataChangeEvent".to_owned();
        world.logs.faults.insert("c1.log".to_owned(), [(FaultKind::Handled, fault)].into());
    }),
    ("O12", |world| {
        world.tree = tree(&[("/migration", MIGRATION), ("/controller", KRAFT)]);
        world.log = log(5, 89, vec![level(21), state(1)]);
    }),
    ("T19", |_| {}),
];

/// Checks that find something in every cluster that is about to migrate, and changes that make them pass.
pub(super) const PASSING: &[Case] = &[
    ("B35", |world| run_with(world, "log.dirs", "/d/")),
    ("B36", |world| run_with(world, "log.dirs", "/d/")),
    ("O15", |world| world.files[0].set("auto.create.topics.enable", "false", None)),
    ("S13", |world| use_scram(world, "username=kafka password=right")),
    ("S14", |world| protect(world, &["Topic/t", "Cluster/kafka-cluster"])),
    ("O01", |world| world.tree = tree(&[("-/brokers/ids/1", ""), ("-/brokers/ids/2", "")])),
    ("O09", |world| world.tree = tree(&[("-/brokers/ids/1", ""), ("-/brokers/ids/2", "")])),
    ("T19", |world| world.tree = Tree::default()),
];

/// Gives the broker a login, and ZooKeeper the user `kafka` with the password `right`.
fn use_scram(world: &mut World, options: &str) {
    const USER: &str = concat!(
        r#"{"config":{"SCRAM-SHA-256":"salt=c2FsdA==,stored_key=AA==,iterations=4096,"#,
        r#"server_key=+SBrTgNWUzLy36KIGyccForeTJNg3w+GKpZRY/FXHZo="}}"#
    );
    world.tree = tree(&[("/config/users/kafka", USER)]);
    let login = format!("ScramLoginModule required {options};");
    world.files[0].set("sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-256", None);
    world.files[0].set("listener.name.plaintext.scram-sha-256.sasl.jaas.config", &login, None);
}

/// Gives these resources an ACL, and opens all others.
fn protect(world: &mut World, resources: &[&str]) {
    const ACL: &str = r#"{"version":1,"acls":[{"principal":"User:a","permissionType":"Allow","operation":"All","host":"*"}]}"#;
    let paths = Vec::from_iter(resources.iter().map(|resource| format!("/kafka-acl/{resource}")));
    world.tree = tree(&Vec::from_iter(paths.iter().map(|path| (path.as_str(), ACL))));
    world.files = files("authorizer.class.name=x\nallow.everyone.if.no.acl.found=true", "").into();
}

/// Makes the broker report the settings of its file, with one change.
fn run_with(world: &mut World, key: &str, value: &str) {
    let mut file = world.files[0].clone();
    file.set(key, value, None);
    world.nodes[0].running = Some(RunningConfig { file, dynamic: BTreeMap::new(), default_protocol: None });
}

pub(super) fn log(epoch: i32, base: i64, records: Vec<MetadataRecord>) -> MetadataLog {
    let end = Offset(base + i64::try_from(records.len()).expect("few"));
    let batch =
        LogBatch { base_offset: Offset(base), epoch: Some(LeaderEpoch(epoch)), appended_ms: 0, records };
    MetadataLog { snapshot: None, batches: vec![batch], end }
}

pub(super) fn level(feature_level: i16) -> MetadataRecord {
    FeatureLevelRecord { name: "metadata.version".to_owned(), feature_level }.into()
}

pub(super) fn state(zk_migration_state: i8) -> MetadataRecord {
    ZkMigrationStateRecord { zk_migration_state }.into()
}

fn broker(id: i32, is_migrating_zk_broker: bool) -> MetadataRecord {
    let record = RegisterBrokerRecord { broker_id: NodeId(id), ..RegisterBrokerRecord::default() };
    RegisterBrokerRecord { is_migrating_zk_broker, ..record }.into()
}

/// ACL that gives the creator full access and everyone else read access.
fn creator(scheme: &str, id: &str) -> Vec<Acl> {
    let [mut anyone] = Acl::open().try_into().expect("it has one entry");
    anyone.perms = 1;
    vec![Acl { perms: 31, scheme: scheme.to_owned(), id: id.to_owned() }, anyone]
}

fn secured(id: &str) -> Tree {
    let mut tree = Tree::default();
    put(&mut tree, "/a", "", creator("sasl", id), 0);
    tree
}

/// Nodes of a healthy cluster: two brokers in ZooKeeper mode and a controller.
pub(super) fn nodes() -> Vec<KafkaNode> {
    let node = |id, apis: &[(i16, i16)]| KafkaNode {
        address: format!("n{id}:9092"),
        id: Some(NodeId(id)),
        cluster_id: Some("Wy3Nh9XHT0OqHZ0MBN1Zqw".to_owned()),
        apis: apis.iter().copied().collect(),
        is_migration_ready: true,
        ..KafkaNode::default()
    };
    vec![node(1, &[(1, 17), (4, 7)]), node(2, &[(1, 17), (4, 7)]), node(3001, &[(1, 17), (52, 1)])]
}

/// The log directory of broker 1.
pub(super) fn disk() -> Disk {
    let partition = PartitionDir {
        name: "t-0".to_owned(),
        topic: "t".to_owned(),
        partition: 0,
        used_as: Use::Replica,
        topic_id: Some("AAAAAAAAAAAAAAAAAAAAZA".to_owned()),
    };
    let cluster_id = Some("Wy3Nh9XHT0OqHZ0MBN1Zqw".to_owned());
    let meta = Some(Meta { version: Some(0), node: Some(1), cluster_id });
    Disk { path: "/d".into(), meta, partitions: vec![partition], has_metadata_log: false }
}

pub(super) fn certificate() -> Certificate {
    let names = vec!["x".to_owned()];
    Certificate { file: "c1.pem".to_owned(), subject: "CN=c1".to_owned(), is_for_clients: true, names }
}

pub(super) fn text() -> Text {
    let text = "kafka-topics --bootstrap-server b:9092 --list".to_owned();
    Text { name: "runbook.md".to_owned(), text }
}

pub(super) fn zk_servers() -> Vec<ZkServer> {
    let server = |address: &str| ZkServer {
        address: address.to_owned(),
        version: "3.8.4".to_owned(),
        ..ZkServer::default()
    };
    vec![server("zk1:2181"), server("zk2:2181"), server("zk3:2181")]
}
