//! Imports: the nodes and the metadata of a copy, and all refusals.

use kr_devcluster::SecureMode;
use kr_log::checkpoint;
use kr_wire::ids::PartitionId;
use kr_wire::metadata_records::{BeginTransactionRecord, FeatureLevelRecord, ZkMigrationStateRecord};

use super::*;

fn names_original_host(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).contains(ORIGINAL_HOST)
}

fn shape(state: &State) -> Vec<(i32, &str, Option<&str>)> {
    state.nodes.iter().map(|node| (node.id, node.roles.as_str(), node.rack.as_deref())).collect()
}

#[tokio::test]
async fn copy_has_the_original_nodes_and_history_but_none_of_their_addresses() {
    let mut original = Original::new();
    original.set_config(4, "5", "advertised.listeners", &format!("PLAINTEXT://{ORIGINAL_HOST}:9092"));
    original.set_config(4, "", "log.retention.ms", "1000");
    original.write_all();
    let parent = original.home.path().join("original");
    let before = files(&parent);
    let warnings = original.import(std::slice::from_ref(&parent), spec(), false).await.unwrap();
    assert!(matches!(&warnings[..], [only] if only.contains("advertised.listeners")), "{warnings:?}");
    assert_eq!(files(&parent), before);
    let state = original.state();
    assert_eq!(shape(&state)[2..], [(7, "broker", Some("rack-7")), (20, "controller", None)]);
    assert!(state.is_copy && state.is_imported && state.cluster_id == CLUSTER_ID);
    let log = original.copied_log(5);
    assert_eq!(
        log.image.configs().get(kr_metadata::ResourceType::Broker, "", "log.retention.ms"),
        Some("1000")
    );
    let metadata = original.copy().dir().join("node-5").join(layout::METADATA_DIR);
    let snapshot = metadata.join(layout::snapshot_file(log.end, log.epoch));
    assert!(!names_original_host(&fs::read(&snapshot).unwrap()));
    // A node that joins later reads the log instead of the snapshot.
    fs::remove_file(snapshot).unwrap();
    assert_eq!(original.copied_log(5).image, log.image);
}

#[tokio::test]
async fn most_complete_metadata_log_is_used_up_to_its_last_whole_batch() {
    let mut original = Original::new();
    let dirs = original.write_all();
    original.add_topic("newer");
    original.records.push(BeginTransactionRecord { name: None }.into());
    original.add_topic("uncommitted");
    original.write(&[6]);
    let segment = original.dir(6).join(layout::METADATA_DIR).join(SEGMENT);
    let bytes = fs::read(&segment).unwrap();
    fs::write(&segment, &bytes[..bytes.len() - 3]).unwrap();
    original.import(&dirs, spec(), false).await.unwrap();
    let image = original.copied_log(20).image;
    assert_eq!(image.topics_by_name().map(|topic| &*topic.name).collect::<Vec<_>>(), ["newer", "orders"]);
}

#[tokio::test]
async fn single_broker_needs_force_and_then_leads_its_partitions() {
    let original = Original::new();
    let dirs = original.write(&[6]);
    let refusal = original.refusal(&dirs).await;
    assert!(refusal.contains("controller 20") && refusal.contains("brokers 5, 7"), "{refusal}");
    assert_eq!(original.import(&dirs, spec(), true).await.unwrap().len(), 2);
    assert_eq!(shape(&original.state()), [(6, "broker,controller", Some("rack-6"))]);
    let image = original.copied_log(6).image;
    let partition = image.partition_by_name("orders", PartitionId(0)).unwrap();
    assert_eq!((partition.leader, &*partition.isr), (Some(NodeId(6)), &[NodeId(6)][..]));
}

#[tokio::test]
async fn partition_without_any_segment_is_refused() {
    let original = Original::new();
    let dirs = original.write_all();
    dirs[..2].iter().for_each(|dir| fs::remove_dir_all(dir.join("orders-0")).unwrap());
    fs::remove_file(dirs[2].join("orders-0").join(SEGMENT)).unwrap();
    let refusal = original.refusal(&dirs).await;
    assert!(refusal.contains("no broker has the files of partition orders-0"), "{refusal}");
    assert_eq!(original.import(&dirs, spec(), true).await.unwrap().len(), 1);
}

#[tokio::test]
async fn missing_replica_leaves_the_isr_so_that_it_cannot_lead() {
    let isr_of_copy = |original: &Original| {
        let image = original.copied_log(5).image;
        let partition = image.partition_by_name("orders", PartitionId(0)).unwrap();
        assert_eq!(partition.leader, None);
        partition.isr.iter().map(|broker| broker.0).collect::<Vec<_>>()
    };
    let without_the_leader = |original: &Original| {
        let dirs = original.write_all();
        fs::remove_dir_all(dirs[0].join("orders-0")).unwrap();
        dirs
    };
    let original = Original::new();
    let warnings = original.import(&without_the_leader(&original), spec(), false).await.unwrap();
    assert!(matches!(&warnings[..], [only] if only.contains("orders-0")), "{warnings:?}");
    assert_eq!(isr_of_copy(&original), [6, 7]);

    let mut original = Original::new();
    let Some(MetadataRecord::Partition(partition)) = original.records.last_mut() else { panic!() };
    partition.isr = vec![NodeId(5)];
    let dirs = without_the_leader(&original);
    assert!(original.refusal(&dirs).await.contains("latest records may be missing"));
    original.import(&dirs, spec(), true).await.unwrap();
    assert_eq!(isr_of_copy(&original), [6]);
}

#[tokio::test]
async fn dynamic_quorum_keeps_its_history_and_gets_the_addresses_of_the_copy() {
    let original = Original::with_dynamic_quorum();
    original.import(&original.write_all(), spec(), false).await.unwrap();
    let state = original.state();
    assert!(state.has_dynamic_quorum);
    let metadata = original.copy().dir().join("node-20").join(layout::METADATA_DIR);
    let log = original.copied_log(20);
    let snapshot = metadata.join(layout::snapshot_file(log.end, log.epoch));
    let control = kr_metadata::snapshot::Snapshot::read(&fs::read(&snapshot).unwrap()).unwrap().control;
    let [_, ControlRecord::KraftVoters(KraftVoters { voters })] = &control[..] else { panic!("{control:?}") };
    let [KraftVoter { voter_directory_id, endpoints, .. }] = &voters[..] else { panic!("{voters:?}") };
    assert_eq!((*voter_directory_id, endpoints[0].port), (directory_id(20), state.nodes[3].controller_port));
    assert!(
        !files(original.copy().dir())
            .values()
            .any(|bytes| String::from_utf8_lossy(bytes).contains(VOTER_HOST))
    );
    fs::remove_file(snapshot).unwrap();
    assert_eq!(original.copied_log(20).image, log.image);
}

#[tokio::test]
async fn metadata_that_cannot_be_run_is_refused_with_the_reason() {
    let feature =
        |name: &str, feature_level| FeatureLevelRecord { name: name.to_owned(), feature_level }.into();
    let tiered = ConfigRecord {
        resource_type: 2,
        resource_name: "orders".to_owned(),
        name: "remote.storage.enable".to_owned(),
        value: Some("true".to_owned()),
    };
    let cases: [(MetadataRecord, &str); 5] = [
        (feature("metadata.version", 99), "metadata.version at level 99"),
        (feature("group.version", 9), "group.version at level 9"),
        (feature("future.version", 1), "future.version"),
        (ZkMigrationStateRecord { zk_migration_state: 1 }.into(), "migration from ZooKeeper"),
        (tiered.into(), "topic orders in tiered storage"),
    ];
    for (record, reason) in cases {
        let mut original = Original::new();
        original.records.push(record);
        let refusal = original.refusal(&original.write_all()).await;
        assert!(refusal.contains(reason), "{refusal}");
    }
}

#[tokio::test]
async fn directories_that_cannot_be_run_are_refused_with_the_reason() {
    let original = Original::new();
    let other_cluster = MetaProperties { cluster_id: Some("other".to_owned()), ..meta(7) };
    for (meta, reason) in [
        (other_cluster, "belongs to cluster other"),
        (meta(6), "versions of one directory of node 6"),
        (
            MetaProperties { directory_id: Some(directory_id(8)), ..meta(7) },
            "broker 7 lacks the log directory",
        ),
    ] {
        let dirs = original.write_all();
        meta.write(&RealDisk::default(), &original.dir(7)).unwrap();
        let refusal = original.refusal(&dirs).await;
        assert!(refusal.contains(reason), "{refusal}");
    }
    let dirs = original.write_all();
    assert!(original.refusal(&dirs[3..]).await.contains("no directory belongs to a broker"));
    assert!(original.refusal(&[dirs[0].join(layout::METADATA_DIR)]).await.contains("not a log directory"));
    fs::write(dirs[0].join("orders-0").join(SEGMENT), [1; 40]).unwrap();
    assert!(
        original.refusal(&dirs).await.contains("partition orders-0 have a format from before Kafka 0.11")
    );
    let segment = dirs[3].join(layout::METADATA_DIR).join(SEGMENT);
    let mut bytes = fs::read(&segment).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(&segment, bytes).unwrap();
    dirs[..3].iter().for_each(|dir| fs::remove_dir_all(dir.join(layout::METADATA_DIR)).unwrap());
    assert!(original.refusal(&dirs).await.contains("is damaged"));
    assert!(original.refusal(&dirs[..3]).await.contains("no metadata"));
}

#[tokio::test]
async fn directory_of_a_zookeeper_broker_is_accepted_only_after_its_migration() {
    let mut original = Original::new();
    original.records.extend(
        [2, 1, 3]
            .map(|zk_migration_state| MetadataRecord::from(ZkMigrationStateRecord { zk_migration_state })),
    );
    let dirs = original.write_all();
    MetaProperties { version: 0, ..meta(7) }.write(&RealDisk::default(), &dirs[2]).unwrap();
    fs::remove_dir_all(dirs[2].join(layout::METADATA_DIR)).unwrap();
    assert!(original.refusal(&dirs[2..3]).await.contains("keeps its metadata in ZooKeeper"));
    assert_eq!(original.import(&dirs, spec(), false).await.unwrap(), [""; 0]);
}

#[tokio::test]
async fn existing_cluster_is_replaced_only_on_request_and_after_a_complete_copy() {
    let original = Original::new();
    let dirs = original.write_all();
    let properties = [("num.partitions".to_owned(), "7".to_owned())].into();
    original
        .import(&dirs, Spec { properties, secure: Some(SecureMode::Scram), ..spec() }, false)
        .await
        .unwrap();
    let (state, before) = (original.state(), files(original.copy().dir()));
    let replace = || Spec { fresh: Some(kr_devcluster::Naming::Explicit), ..Spec::named("copy") };
    assert!(original.import(&dirs, spec(), false).await.unwrap_err().to_string().contains("exists"));
    let own = original.import(&[original.copy().dir().to_owned()], replace(), false).await;
    assert!(own.unwrap_err().to_string().contains("overlaps"));
    let transfer = Transfer::default();
    transfer.interrupt();
    let interrupted = Import::check(&dirs, &original.root(), &replace(), false).await.unwrap().run(&transfer);
    assert!(matches!(interrupted, Err(InterchangeError::Interrupted)));
    assert_eq!(files(original.copy().dir()), before);
    original.import(&dirs, replace(), false).await.unwrap();
    assert_eq!(original.state(), state);
    let authority = original.copy().dir().join("security/ca.pem");
    assert_eq!(fs::read(&authority).unwrap(), before[&authority]);
}

#[tokio::test]
async fn secure_import_changes_only_the_password_of_the_administrator() {
    let mut original = Original::new();
    for user in ["admin", "alice"] {
        original.records.extend(kr_node::scram_records(user, "original", b"salt"));
    }
    let dirs = original.write_all();
    let secure = || Spec { secure: Some(SecureMode::Scram), ..spec() };
    assert!(original.import(&dirs, secure(), false).await.unwrap_err().to_string().contains("new password"));
    original.import(&dirs, secure(), true).await.unwrap();
    let image = original.copied_log(5).image;
    let unchanged = image.scram().values().filter(|credential| *credential.salt == *b"salt");
    assert_eq!(unchanged.map(|credential| &credential.name).collect::<Vec<_>>(), ["alice", "alice"]);
}

#[tokio::test]
async fn recovery_after_a_crash_begins_after_the_compacted_segments() {
    let original = Original::new();
    let (dirs, disk) = (original.write_all(), RealDisk::default());
    let cleaned = [(("orders".to_owned(), PartitionId(0)), Offset(40))].into();
    checkpoint::write_offsets(&disk, &dirs[0].join(layout::CLEANER_CHECKPOINT), &cleaned).unwrap();
    original.import(&dirs, spec(), false).await.unwrap();
    let points = original.copy().dir().join("node-5").join(layout::RECOVERY_POINT_CHECKPOINT);
    assert_eq!(
        checkpoint::read_offsets(&disk, &points).unwrap().into_values().collect::<Vec<_>>(),
        [Offset(41)]
    );
}
