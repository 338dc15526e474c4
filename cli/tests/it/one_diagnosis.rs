//! Tests that `kr explain`, `kr doctor` and `kr tui` give the same diagnosis for a partition.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::{ClusterNode, Reassignment, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::options::Address;
use kr_health::checks::checks;
use kr_health::nodes::Setting;
use kr_health::partition::{PartitionEvidence, ReplicaObservations, ReplicaRow, State};
use kr_health::{Fact, Facts};
use kr_health::{MinIsr, PartitionFinding};
use kr_monitor::explain;
use kr_monitor::snapshot::{
    self, Observation, ObservedValue, Source, Time, TopicColumns, TopicConfig, Topics,
};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_wire::ids::{NodeId, PartitionId};

const REPLICAS: [i32; 4] = [1, 2, 3, 4];

/// State of a partition with four replicas and `min.insync.replicas=2`.
#[derive(Clone, Copy, Debug)]
struct Scenario {
    leader: Option<i32>,
    isr: &'static [i32],
    adding: &'static [i32],
    /// Fenced brokers, and brokers that are not part of the cluster.
    fenced: &'static [i32],
    missing: &'static [i32],
}

/// State and causes.
type Verdict = (&'static str, Vec<String>);

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

fn words(findings: &[PartitionFinding]) -> Vec<String> {
    findings.iter().map(PartitionFinding::describe).collect()
}

impl Scenario {
    fn topic_partition() -> TopicPartition {
        TopicPartition::new("orders", PartitionId(0))
    }

    /// Returns the brokers that the cluster lists, with true if they are fenced.
    fn brokers(self) -> impl Iterator<Item = (NodeId, bool)> {
        let listed = REPLICAS.into_iter().filter(move |id| !self.missing.contains(id));
        listed.map(move |id| (NodeId(id), self.fenced.contains(&id)))
    }

    fn of_explain(self) -> Verdict {
        let replica = |broker: i32| {
            let is_fenced = self.fenced.contains(&broker);
            let now = ReplicaRow {
                broker,
                leader: self.leader == Some(broker),
                in_sync: self.isr.contains(&broker),
                alive: !is_fenced && !self.missing.contains(&broker),
                fenced: Some(is_fenced),
                ..ReplicaRow::default()
            };
            ReplicaObservations { now, ..ReplicaObservations::default() }
        };
        let facts = PartitionEvidence {
            replicas: REPLICAS.map(replica).into(),
            min_isr: Some(MinIsr { configured: 2, is_capped: true }),
            adding: nodes(self.adding),
            ..PartitionEvidence::default()
        };
        let state = match facts.state() {
            State::Leaderless => "offline",
            State::UnderMinIsr => "below min ISR",
            State::UnderReplicated => "under-replicated",
            State::Unconfirmed | State::Blocked | State::Reassigning | State::Healthy => "well",
        };
        (state, words(&facts.findings()))
    }

    fn of_doctor(self) -> Verdict {
        let partition = Partition {
            id: PartitionId(0),
            leader: self.leader.map(NodeId),
            leader_epoch: None,
            replicas: nodes(&REPLICAS),
            isr: nodes(self.isr),
            offline: Vec::new(),
        };
        let topic =
            Topic { name: "orders".to_owned(), id: None, is_internal: false, partitions: vec![partition] };
        let broker = |(id, is_fenced)| ClusterNode {
            id,
            address: Address { host: "h".to_owned(), port: 9092 },
            rack: None,
            is_fenced: Some(is_fenced),
        };
        let moving =
            Reassignment { replicas: nodes(&REPLICAS), adding: nodes(self.adding), removing: Vec::new() };
        let min_isr = Setting { value: "2".to_owned(), is_own: false };
        let settings = BTreeMap::from([("min.insync.replicas".to_owned(), min_isr)]);
        let evidence = Facts {
            brokers: Fact::complete(self.brokers().map(broker).collect()),
            topics: Fact::complete(vec![topic.clone()]),
            topic_configs: Fact::complete(BTreeMap::from([("orders".to_owned(), settings)])),
            under_way: Fact::complete(BTreeMap::from([(Self::topic_partition(), moving)])),
            ..Facts::unread()
        };
        let finds = |id: &str| {
            checks().any(|check| check.id.name() == id && !(check.rule.judge)(&evidence).is_empty())
        };
        let state = match () {
            () if finds("P01") => "offline",
            () if finds("P02") => "below min ISR",
            () if finds("P04") => "under-replicated",
            () => "well",
        };
        (state, words(&evidence.findings(&topic, &topic.partitions[0])))
    }

    fn of_screen(self) -> Verdict {
        let mut topic = TopicColumns::new("orders", None, false);
        let (replicas, isr) = (nodes(&REPLICAS), nodes(self.isr));
        let leader = self.leader.map(NodeId);
        topic.push(snapshot::Partition { leader, epoch: None, replicas: &replicas, isr: &isr, offline: &[] });
        let broker = |(id, is_fenced)| snapshot::Broker {
            id,
            address: "h:9092".into(),
            rack: None,
            is_fenced,
            epoch: None,
        };
        let cluster = snapshot::Cluster {
            id: None,
            mode: None,
            release: None,
            metadata_version: None,
            zookeeper_controller: None,
            brokers: self.brokers().map(broker).collect(),
        };
        let config = TopicConfig { topic: "orders".into(), min_isr: Ok(2), overrides: Vec::new() };
        let moving = snapshot::OngoingReassignment {
            topic_partition: Self::topic_partition(),
            adding: nodes(self.adding),
            removing: Vec::new(),
        };
        let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
        let now = Time(1);
        let mut cluster_state = ClusterState::default();
        cluster_state.observe(Observation::Cluster(ObservedValue::new(cluster, now, Source::Metadata)));
        cluster_state.observe(Observation::Topics(ObservedValue::new(topics, now, Source::Metadata)));
        cluster_state.observe(Observation::Configs(ObservedValue::new(vec![config], now, Source::Configs)));
        cluster_state.observe(Observation::OngoingReassignment(ObservedValue::new(
            Ok(vec![moving]),
            now,
            Source::Reassignments,
        )));
        cluster_state.settle();
        let state = match cluster_state.health(&Self::topic_partition()) {
            Some(Health::Offline) => "offline",
            Some(Health::UnderMin) => "below min ISR",
            Some(Health::UnderReplicated) => "under-replicated",
            _ => "well",
        };
        (state, words(&explain::findings(&cluster_state, &Self::topic_partition())))
    }
}

#[test]
fn explain_doctor_and_tui_agree() {
    let well = Scenario { leader: Some(1), isr: &REPLICAS, adding: &[], fenced: &[], missing: &[] };
    let fenced = "broker 3 is fenced: it is registered but sends no heartbeats";
    let gone = "broker 4 is not part of the cluster: it is down or cut off";
    let unavailable =
        "no replica that can lead is available (3); after a crash, it may lack records that were not flushed";
    for (scenario, state, causes) in [
        (well, "well", vec![]),
        (
            Scenario { isr: &[1, 2, 3], ..well },
            "under-replicated",
            vec!["broker 4 is up but not in sync; the cause is not known yet"],
        ),
        (Scenario { isr: &[1, 2, 4], fenced: &[3], ..well }, "under-replicated", vec![fenced]),
        (
            Scenario { isr: &[1], fenced: &[2, 3], missing: &[4], ..well },
            "below min ISR",
            vec!["broker 2 is fenced: it is registered but sends no heartbeats", fenced, gone],
        ),
        (Scenario { isr: &[1, 2, 3], adding: &[4], ..well }, "well", vec![]),
        (Scenario { isr: &[1, 2, 3], adding: &[4], missing: &[4], ..well }, "well", vec![gone]),
        (Scenario { leader: None, isr: &[3], fenced: &[3], ..well }, "offline", vec![unavailable, fenced]),
        (
            Scenario { leader: None, isr: &[], ..well },
            "offline",
            vec!["no replica is in sync, and the eligible leader replicas are unknown"],
        ),
    ] {
        let wanted: Verdict = (state, causes.into_iter().map(str::to_owned).collect());
        assert_eq!(scenario.of_explain(), wanted, "kr explain: {scenario:?}");
        assert_eq!(scenario.of_doctor(), wanted, "kr doctor: {scenario:?}");
        assert_eq!(scenario.of_screen(), wanted, "kr tui: {scenario:?}");
    }
}
