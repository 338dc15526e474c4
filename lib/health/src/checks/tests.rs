//! Tests that each check finds its problem, and nothing in a healthy cluster.

use std::collections::{BTreeMap, BTreeSet};

use crate::CauseKind::*;
use crate::fact::Fact;
use crate::{BlockingTransaction, CauseKind, GroupProblem, GroupSummary, GroupVerdict, TopicLag};
use kr_client::admin::{ClusterNode, QuorumReplica, QuorumStatus, Reassignment, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::options::Address;
use kr_client::versions::Feature;
use kr_connect::{State, Summary, TargetState};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId};

use super::checks;
use crate::facts::{ConnectFacts, Facts};
use crate::nodes::*;

const NOW: i64 = 1_700_000_000_000;

pub(crate) fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

pub(crate) fn settings(pairs: &[(&str, &str, bool)]) -> Settings {
    let setting = |(key, value, is_own): &(&str, &str, bool)| {
        ((*key).to_owned(), Setting { value: (*value).to_owned(), is_own: *is_own })
    };
    pairs.iter().map(setting).collect()
}

pub(crate) fn partition(id: i32, replicas: &[i32]) -> Partition {
    Partition {
        id: PartitionId(id),
        leader: replicas.first().copied().map(NodeId),
        leader_epoch: Some(LeaderEpoch(1)),
        replicas: nodes(replicas),
        isr: nodes(replicas),
        offline: Vec::new(),
    }
}

fn replica(id: i32) -> QuorumReplica {
    QuorumReplica {
        id: NodeId(id),
        directory: None,
        log_end_offset: Some(Offset(100)),
        last_fetch_ms: Some(NOW),
        last_caught_up_ms: Some(NOW),
    }
}

/// Returns the data of a healthy cluster with three brokers on three racks and a topic with three partitions.
pub(crate) fn healthy() -> Facts {
    let broker = |id: i32| ClusterNode {
        id: NodeId(id),
        address: Address { host: format!("broker-{id}"), port: 9092 },
        rack: Some(format!("r{id}")),
        is_fenced: Some(false),
    };
    let feature =
        || Feature { name: "metadata.version".to_owned(), supported: Some((7, 25)), finalized: Some(25) };
    let dir =
        || Disk { path: "/data".to_owned(), failure: None, total_bytes: Some(100), usable_bytes: Some(60) };
    let orders = Topic {
        name: "orders".to_owned(),
        id: None,
        is_internal: false,
        partitions: vec![partition(0, &[1, 2, 3]), partition(1, &[2, 3, 1]), partition(2, &[3, 1, 2])],
    };
    let offsets = Topic {
        name: "__consumer_offsets".to_owned(),
        is_internal: true,
        partitions: vec![partition(0, &[1, 2, 3])],
        ..orders.clone()
    };
    let of_topic = || settings(&[("min.insync.replicas", "2", false), ("cleanup.policy", "compact", true)]);
    let of_broker = || {
        settings(&[
            ("auto.create.topics.enable", "false", false),
            ("default.replication.factor", "3", false),
            ("offsets.topic.replication.factor", "3", false),
            ("unclean.leader.election.enable", "false", false),
        ])
    };
    let each = [1, 2, 3].map(NodeId);
    Facts {
        brokers: Fact::complete([1, 2, 3].map(broker).into()),
        topics: Fact::complete(vec![offsets, orders]),
        topic_configs: Fact::complete(
            ["orders", "__consumer_offsets"].map(|name| (name.to_owned(), of_topic())).into(),
        ),
        nodes: Fact::complete(NodeFacts {
            configs: each.map(|id| (id, of_broker())).into(),
            log_dirs: each.map(|id| (id, vec![dir()])).into(),
            ..NodeFacts::default()
        }),
        features: Fact::complete(each.map(|id| (id, vec![feature()])).into()),
        quorum: Fact::complete(Some(QuorumStatus {
            leader: Some(NodeId(1)),
            leader_epoch: Some(LeaderEpoch(4)),
            high_watermark: Some(Offset(100)),
            voters: [1, 2, 3].map(replica).into(),
            observers: Vec::new(),
            nodes: Vec::new(),
        })),
        under_way: Fact::complete(BTreeMap::new()),
        unreachable: Fact::complete(BTreeMap::new()),
        groups: Fact::complete(Vec::new()),
        transactions: Fact::complete(Vec::new()),
        history: Fact::complete(crate::History::default()),
        now_ms: NOW,
        ..Facts::unread()
    }
}

fn found(facts: &Facts) -> Vec<&'static str> {
    let sick = checks().filter(|check| !(check.rule.judge)(facts).is_empty());
    sick.map(|check| check.id.name()).collect()
}

#[test]
fn healthy_cluster_has_no_findings() {
    assert_eq!(found(&healthy()), [""; 0]);
}

#[test]
fn ids_are_unique_and_every_check_suggests_a_fix() {
    assert_eq!(Vec::from_iter(checks().map(|check| check.id)), crate::CheckId::ALL);
    assert!(checks().all(|check| !check.fix.is_empty() && !check.title.is_empty()));
}

/// Id of a check, and a change that causes its problem in a healthy cluster.
pub(crate) type Case = (&'static str, fn(&mut Facts));

pub(crate) fn orders(facts: &mut Facts) -> &mut Topic {
    &mut facts.topics[1]
}

pub(crate) fn moving(facts: &mut Facts, adding: i32) {
    let name = TopicPartition::new("orders", PartitionId(0));
    let moving =
        Reassignment { replicas: nodes(&[1, 2, 3, adding]), adding: nodes(&[adding]), removing: Vec::new() };
    *facts.under_way = BTreeMap::from([(name, moving)]);
}

fn many(facts: &mut Facts, replicas: &[i32]) {
    orders(facts).partitions = (0..60).map(|id| partition(id, replicas)).collect();
}

/// Returns a cluster in which brokers 2 and 3 share a rack, and broker 3 has no replica of `orders`.
pub(crate) fn skewed_topic() -> Facts {
    let mut facts = healthy();
    facts.brokers[2].rack = facts.brokers[1].rack.clone();
    orders(&mut facts).partitions = (0..12).map(|id| partition(id, &[1, 2])).collect();
    facts
}

pub(crate) const CASES: &[Case] = &[
    ("P01", |f| {
        orders(f).partitions[0].leader = None;
    }),
    ("P02", |f| orders(f).partitions[0].isr = nodes(&[1])),
    ("P03", |f| orders(f).partitions[0].isr = nodes(&[1, 2])),
    ("P04", |f| orders(f).partitions[0].isr = nodes(&[1, 2])),
    ("P05", |f| orders(f).partitions[0] = partition(0, &[1])),
    ("P06", |f| orders(f).partitions[0] = partition(0, &[1])),
    ("P07", |f| orders(f).partitions[0] = partition(0, &[1, 2])),
    ("P08", |f| {
        f.topic_configs.insert("orders".to_owned(), settings(&[("min.insync.replicas", "1", false)]));
    }),
    ("P09", |f| {
        f.brokers[1].rack = f.brokers[0].rack.clone();
        orders(f).partitions[0] = partition(0, &[1, 2]);
    }),
    ("P10", |f| orders(f).partitions[0].leader = Some(NodeId(2))),
    ("P11", |f| many(f, &[1, 2, 3])),
    ("P12", |f| many(f, &[1])),
    ("P13", |f| orders(f).partitions[0] = partition(0, &[1, 2, 9])),
    ("P14", |f| orders(f).partitions[0] = partition(0, &[1, 2])),
    ("P15", |f| *f = skewed_topic()),
    ("B01", |f| f.brokers[2].is_fenced = Some(true)),
    ("B02", |f| {
        f.unreachable.insert(NodeId(3), "connection refused".to_owned());
    }),
    ("B03", |f| {
        f.nodes.log_dirs.get_mut(&NodeId(1)).unwrap()[0].failure = Some("KAFKA_STORAGE_ERROR".to_owned());
    }),
    ("B04", |f| f.nodes.log_dirs.get_mut(&NodeId(1)).unwrap()[0].usable_bytes = Some(5)),
    ("B05", |f| f.nodes.log_dirs.get_mut(&NodeId(1)).unwrap()[0].usable_bytes = Some(15)),
    ("B06", |f| f.features.get_mut(&NodeId(1)).unwrap()[0].supported = Some((7, 27))),
    ("B07", |f| f.brokers[0].rack = None),
    ("B08", |f| {
        f.features.values_mut().for_each(|features| features[0].supported = Some((7, 27)));
    }),
    ("B09", |f| {
        let certificate =
            Certificate { subject: "CN=broker-1".to_owned(), from_ms: 0, until_ms: NOW + 900_000 };
        f.nodes.certificates.insert(NodeId(1), certificate);
    }),
    ("B10", slow_down_broker_3),
    ("S01", |f| {
        let setting = Setting { value: "true".to_owned(), is_own: true };
        let of_orders = f.topic_configs.get_mut("orders").unwrap();
        of_orders.insert("unclean.leader.election.enable".to_owned(), setting);
    }),
    ("S02", |f| set_everywhere(f, "auto.create.topics.enable", "true")),
    ("S03", |f| set_everywhere(f, "default.replication.factor", "1")),
    ("S04", |f| {
        let settings = f.nodes.configs.get_mut(&NodeId(1)).unwrap();
        settings.get_mut("default.replication.factor").unwrap().value = "2".to_owned();
    }),
    ("S05", |f| f.topics[0].partitions[0] = partition(0, &[1])),
    ("S06", |f| {
        let settings = f.topic_configs.get_mut("__consumer_offsets").unwrap();
        settings.get_mut("cleanup.policy").unwrap().value = "delete".to_owned();
    }),
    ("S07", |f| {
        f.topics.remove(0);
        set_everywhere(f, "offsets.topic.replication.factor", "4");
    }),
    ("Q01", |f| f.quorum.as_mut().unwrap().leader = None),
    ("Q02", |f| f.quorum.as_mut().unwrap().voters[1].last_fetch_ms = Some(NOW - 60_000)),
    ("Q03", |f| {
        let late = QuorumReplica { last_caught_up_ms: None, log_end_offset: Some(Offset(9)), ..replica(4) };
        f.quorum.as_mut().unwrap().observers.push(late);
    }),
    ("Q04", |f| f.quorum.as_mut().unwrap().voters.truncate(2)),
    ("Q05", |f| f.quorum.as_mut().unwrap().voters.truncate(1)),
    ("Q06", |f| f.now_ms -= 60_000),
    ("Q07", |f| {
        *f.quorum = None;
        f.profile.store = kr_kafka::profile::MetadataStore::ZooKeeper;
    }),
    ("A01", |f| moving(f, 2)),
    ("A02", |f| {
        let setting = Setting { value: "*".to_owned(), is_own: true };
        let of_orders = f.topic_configs.get_mut("orders").unwrap();
        of_orders.insert("leader.replication.throttled.replicas".to_owned(), setting);
    }),
    ("A03", |f| moving(f, 9)),
    ("A04", |f| {
        f.groups.push(
            GroupSummary { state: "PreparingRebalance".to_owned(), problem: None, ..group(StuckGroup) }
                .into(),
        )
    }),
    ("A05", |f| f.groups.push(group(StuckRebalance).into())),
    ("C01", |f| *f = with_sink(State::Failed, None, None)),
    ("C02", |f| *f = with_sink(State::Unassigned, None, None)),
    ("C03", |f| *f = with_sink(State::Running, Some("other"), None)),
    ("G01", |f| f.groups.push(group(StuckGroup).into())),
    ("G02", |f| f.groups.push(group(SlowGroup).into())),
    ("G03", |f| f.groups.push(group(StoppedGroup).into())),
    ("G04", |f| f.groups.push(group(RebalanceLoop).into())),
    ("G05", |f| f.groups.push(group(ExpiringRecords).into())),
    ("G06", |f| f.groups.push(group(LostRecords).into())),
    ("G07", |f| f.groups.push(group(BlockedGroup).into())),
    ("G10", |f| f.missing_groups.push("billing".into())),
    ("G09", |f| f.groups.push(group(LateGroup).into())),
    ("G08", |f| {
        let topic = TopicLag {
            topic: "old".into(),
            lag: Default::default(),
            unread_since: None,
            is_abandoned: true,
            sums: None,
        };
        f.groups.push(GroupSummary { topics: vec![topic], problem: None, ..group(StuckGroup) }.into());
    }),
    ("Q08", |f| f.nodes.quorums = vec![view(1, &[1]), view(2, &[2])]),
    ("Q09", |f| {
        let [old, new] = ["MkU3OEVBNTcwNTJENDM2Qg", "S3ItSW50ZXJvcC1TdWl0ZQ"]
            .map(|id| kr_wire::ids::parse_uuid_text(id).map(kr_wire::ids::DirectoryId));
        let quorum = f.quorum.as_mut().unwrap();
        quorum.voters[1] = QuorumReplica { directory: old, last_fetch_ms: Some(0), ..replica(2) };
        quorum.observers.push(QuorumReplica { directory: new, ..replica(2) });
    }),
    ("Q10", |f| f.nodes.waits_for_zookeeper = Some(NodeId(1))),
    ("A06", |f| f.transactions.push(transaction(None))),
    ("A07", |f| f.transactions.push(transaction(Some("transactional ids may be missing")))),
    ("A08", |f| *f = crate::throttle_history::tests::falling_behind()),
];

pub(crate) fn view(leader: i32, voters: &[i32]) -> QuorumView {
    let voters = voters.iter().map(|id| (NodeId(*id), None)).collect();
    QuorumView { address: format!("broker-{leader}:9092"), cluster_id: None, leader: NodeId(leader), voters }
}

pub(crate) fn slow_down_broker_3(facts: &mut Facts) {
    for (id, ms) in [(1, 8), (2, 8), (3, 1_300)].repeat(3) {
        facts.nodes.response_times.add(NodeId(id), std::time::Duration::from_millis(ms));
    }
}

/// Returns the group `billing` with a problem in `orders-0`.
pub(crate) fn group(kind: CauseKind) -> GroupSummary {
    let stalled = vec![TopicPartition::new("orders", PartitionId(0))];
    let problem = Some(GroupProblem { stalled, ..GroupProblem::new(kind, true, Vec::new()) });
    GroupSummary {
        id: "billing".into(),
        at_ms: NOW,
        state: "Stable".to_owned(),
        members: 1,
        verdict: GroupVerdict::Stuck,
        topics: Vec::new(),
        stuck: None,
        problem,
        other_problems: Vec::new(),
        unknown_lateness: None,
        last: crate::LastActivity::default(),
        findings: Vec::new(),
    }
}

pub(crate) fn transaction(doubt: Option<&str>) -> BlockingTransaction {
    let (topic_partition, doubt) = (TopicPartition::new("orders", PartitionId(0)), doubt.map(str::to_owned));
    BlockingTransaction { topic_partition, producer_id: 7, last_stable_offset: 4, held_back: 6, doubt }
}

/// Returns a cluster with a sink whose group is `billing`.
pub(crate) fn with_sink(state: State, other_cluster: Option<&str>, problem: Option<CauseKind>) -> Facts {
    let sink = Summary {
        name: "archive".to_owned(),
        kind: "sink".to_owned(),
        class: String::new(),
        state,
        target: TargetState::Running,
        is_target_unknown: false,
        has_failed_itself: false,
        tasks: 1,
        running_tasks: 0,
        failed_tasks: vec![0],
        cause: None,
        has_unreadable_record: false,
        workers: Default::default(),
        group: Some("billing".to_owned()),
        topics: Vec::new(),
    };
    let connect = ConnectFacts { connectors: vec![sink], other_cluster: other_cluster.map(str::to_owned) };
    Facts {
        connect: Fact::complete(connect.into()),
        groups: Fact::complete(Vec::from_iter(problem.map(|kind| group(kind).into()))),
        ..healthy()
    }
}

fn set_everywhere(facts: &mut Facts, key: &str, value: &str) {
    for settings in facts.nodes.configs.values_mut() {
        settings.get_mut(key).unwrap().value = value.to_owned();
    }
}

#[test]
fn replicas_that_are_being_added_are_not_missing() {
    let mut facts = healthy();
    moving(&mut facts, 4);
    orders(&mut facts).partitions[0].replicas = nodes(&[1, 2, 3, 4]);
    // Broker 4 does not exist, and a reassignment is in progress.
    assert_eq!(found(&facts), ["P13", "A01", "A03"]);
    orders(&mut facts).partitions[0].isr = nodes(&[1, 2]);
    assert!(found(&facts).contains(&"P04"));
}

#[test]
fn every_check_finds_its_problem() {
    for (id, make_sick) in CASES {
        let mut facts = healthy();
        make_sick(&mut facts);
        assert!(found(&facts).contains(id), "{id}: found {:?}", found(&facts));
    }
    let tried: BTreeSet<&str> = CASES.iter().map(|(id, _)| *id).collect();
    let all: BTreeSet<&str> = checks().map(|check| check.id.name()).collect();
    assert_eq!(tried, all);
}

#[test]
fn missing_brokers_cause_no_findings_about_racks_or_preferred_leaders() {
    let mut facts = healthy();
    orders(&mut facts).partitions = (0..3).map(|id| partition(id, &[7, 8, 9])).collect();
    for partition in &mut orders(&mut facts).partitions {
        (partition.leader, partition.isr) = (Some(NodeId(8)), nodes(&[8, 9]));
    }
    assert_eq!(found(&facts), ["P03", "P04", "P13"]);
}

#[test]
fn offsets_topic_that_exists_or_can_be_created_is_no_problem() {
    let (mut new, mut shrunk) = (healthy(), healthy());
    new.topics.remove(0);
    set_everywhere(&mut shrunk, "offsets.topic.replication.factor", "4");
    assert!(!found(&new).contains(&"S07") && !found(&shrunk).contains(&"S07"));
}

#[test]
fn partitions_without_replica_lists_are_judged_only_by_their_leader() {
    let mut facts = healthy();
    for partition in facts.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
        partition.replicas.clear();
        partition.isr.clear();
    }
    assert_eq!(found(&facts), [""; 0]);
    assert_eq!(crate::diagnose(&facts), []);

    orders(&mut facts).partitions[0].leader = None;
    assert_eq!(found(&facts), ["P01"]);
}

#[test]
fn observer_with_a_new_disk_is_not_behind_for_its_old_one() {
    let mut facts = healthy();
    let long_ago = Some(NOW - 60_000);
    let old_disk = QuorumReplica { last_fetch_ms: long_ago, last_caught_up_ms: long_ago, ..replica(3) };
    facts.quorum.as_mut().unwrap().observers.push(old_disk);
    assert!(found(&facts).contains(&"Q03"));
    facts.quorum.as_mut().unwrap().observers.push(replica(3));
    assert!(!found(&facts).contains(&"Q03"));

    // The node becomes a voter with its new disk.
    let quorum = facts.quorum.as_mut().unwrap();
    quorum.observers.pop();
    quorum.observers[0].directory = Some(kr_wire::ids::DirectoryId(kr_wire::ids::Uuid::from_u128(1)));
    assert!(!found(&facts).contains(&"Q03"));
}
