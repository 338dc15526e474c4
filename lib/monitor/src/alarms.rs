//! Alarms: current problems of the cluster, most severe first. The header of every page shows their number.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_collections::OrderBy as _;

use crate::event::Change;
use crate::format::counted;
use crate::snapshot::{Known, ObservedValue, UnknownReason};
use crate::state::ClusterState;
use crate::state::lag::stalled;
use crate::why;

/// Number of controller changes within [`ELECTION_WINDOW`] that cause an alarm.
const FREQUENT_ELECTIONS: usize = 3;
/// Period in which controller changes are counted.
const ELECTION_WINDOW: Duration = Duration::from_secs(600);

/// Severity of an alarm, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Needs attention.
    Warning,
    /// Requires action.
    Critical,
}

/// Current problem of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alarm {
    /// Severity.
    pub severity: Severity,
    /// Short description.
    pub text: String,
    /// True if the Pulse page already shows the problem in its partition counts, its quorum or its brokers.
    pub is_on_pulse: bool,
}

/// Returns all alarms, most severe first.
pub fn alarms(cluster: &ClusterState) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    let mut add = |severity, is_on_pulse, text| alarms.push(Alarm { severity, text, is_on_pulse });
    if cluster.lost_since().is_some() {
        add(Severity::Critical, true, "no broker answers".to_owned());
    }
    let counts = cluster.counts;
    let partitions = |count: usize, state: &str| format!("{} {state}", counted(count as i64, "partition"));
    if counts.offline > 0 {
        add(Severity::Critical, true, partitions(counts.offline, "offline"));
    }
    let stranded = usize::try_from(cluster.led_by_silent()).unwrap_or(0);
    if stranded > 0 {
        add(Severity::Critical, true, partitions(stranded, "led by brokers that do not answer"));
    }
    if counts.under_min > counts.offline {
        add(Severity::Critical, true, partitions(counts.under_min, "below min ISR"));
    }
    if let Some((severity, text)) = of_quorum(cluster) {
        add(severity, true, text);
    }
    if let Some(text) = unclean(cluster) {
        add(Severity::Critical, false, text);
    }
    for (severity, text) in searched(cluster) {
        add(severity, false, text);
    }
    if counts.under_replicated > 0 {
        add(Severity::Warning, true, partitions(counts.under_replicated, "under-replicated"));
    }
    for broker in cluster.brokers() {
        let has_replicas = cluster.loads.get(&broker.id).is_some_and(|load| load.replicas > 0);
        // A fenced broker without replicas may have been taken out of service, so it causes no alarm.
        if broker.is_fenced && has_replicas {
            add(Severity::Warning, true, format!("broker {} is fenced", broker.id));
        }
        // The partitions that a silent broker leads already have an alarm.
        let leads = cluster.loads.get(&broker.id).is_some_and(|load| load.leads > 0);
        if !broker.is_fenced && !leads && cluster.is_silent(broker.id) {
            add(Severity::Warning, true, format!("broker {} does not answer", broker.id));
        }
    }
    if let Some(text) = unsteady(cluster) {
        add(Severity::Warning, false, text);
    }
    alarms.order_by_key(|alarm| std::cmp::Reverse(alarm.severity));
    alarms
}

/// Returns the alarms for hanging transactions and stuck groups. Each names its first object.
fn searched(cluster: &ClusterState) -> impl Iterator<Item = (Severity, String)> {
    let diagnosis = &cluster.diagnosis;
    let partitions = |is_hanging: bool| -> BTreeSet<String> {
        let found = diagnosis.transactions.found.iter().filter(|found| found.is_hanging() == is_hanging);
        found.map(|found| found.topic_partition.to_string()).collect()
    };
    let groups = cluster.stuck_groups().map(str::to_owned).collect();
    let alarm = |(severity, what, names): (Severity, &str, BTreeSet<String>)| {
        let more = if names.len() > 1 { format!(" and {} more", names.len() - 1) } else { String::new() };
        Some((severity, format!("{what} {}{more}", names.first()?)))
    };
    [
        (Severity::Critical, "hanging transaction in", partitions(true)),
        (Severity::Warning, "an open transaction may hang in", partitions(false)),
        (Severity::Warning, "stuck rebalance of group", groups),
        (Severity::Warning, "no progress in group", stalled(cluster).map(str::to_owned).collect()),
    ]
    .into_iter()
    .filter_map(alarm)
}

fn of_quorum(cluster: &ClusterState) -> Option<(Severity, String)> {
    // `kr pulse` polls only once, so there is no earlier response that could be outdated.
    let has_failed = |seen: &ObservedValue<Known<_>>| {
        matches!(seen.value, Err(UnknownReason::Failed(_) | UnknownReason::Unreachable(_)))
    };
    if cluster.is_quorum_lost() || cluster.quorum.as_ref().is_some_and(has_failed) {
        return Some((Severity::Critical, "the controller quorum does not answer".to_owned()));
    }
    let margin = why::margin(cluster)?;
    match margin.can_fail() {
        None => Some((Severity::Critical, "no majority of controllers".to_owned())),
        // A quorum of one or two voters was configured that way, so it is no alarm by itself.
        _ if margin.lost.is_empty() => None,
        Some(0) => Some((Severity::Critical, margin.describe())),
        Some(_) => Some((
            Severity::Warning,
            format!("{} behind or silent", counted(margin.lost.len() as i64, "controller")),
        )),
    }
}

/// Returns an alarm for recent unclean elections, which may have lost records.
fn unclean(cluster: &ClusterState) -> Option<String> {
    let recent: Vec<_> = why::unclean_elections(cluster).collect();
    match &recent[..] {
        [] => None,
        [event] => match &event.change {
            Change::Leader { topic_partition, .. } => {
                Some(format!("unclean leader election of {topic_partition}: records may be lost"))
            }
            _ => None,
        },
        many => Some(format!("{} unclean leader elections: records may be lost", many.len())),
    }
}

/// Returns an alarm if the controller changed often in a short time.
fn unsteady(cluster: &ClusterState) -> Option<String> {
    // The oldest known controller is not a change.
    let changes = cluster.terms.iter().take(cluster.terms.len().saturating_sub(1));
    let is_recent = |at| cluster.now.since(at) < ELECTION_WINDOW;
    let count = changes.take_while(|term| is_recent(term.since.latest())).count();
    (count >= FREQUENT_ELECTIONS).then(|| format!("{count} controller changes in 10 minutes"))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kr_client::admin::TopicPartition;
    use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};

    use super::*;
    use crate::event::{Event, EventTime};
    use crate::snapshot::{
        Broker, Cluster, Observation, OngoingReassignment, Partition, Quorum, QuorumReplica, Source, Time,
        TopicColumns, Topics,
    };

    fn texts(cluster: &ClusterState) -> Vec<String> {
        alarms(cluster).into_iter().map(|alarm| alarm.text).collect()
    }

    /// Sets the leader and ISR of partitions with replicas on brokers 1, 2 and 3.
    fn with_partitions(cluster: &mut ClusterState, partitions: &[(Option<i32>, &[i32])]) {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let mut topic = TopicColumns::new("orders", None, false);
        for (leader, isr) in partitions {
            topic.push(Partition {
                leader: leader.map(NodeId),
                epoch: None,
                replicas: &nodes(&[1, 2, 3]),
                isr: &nodes(isr),
                offline: &[],
            });
        }
        let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
        cluster.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
        cluster.settle();
    }

    fn with_brokers(state: &mut ClusterState, brokers: &[(i32, bool)]) {
        let broker = |(id, is_fenced): &(i32, bool)| Broker {
            id: NodeId(*id),
            address: "".into(),
            rack: None,
            is_fenced: *is_fenced,
            epoch: None,
        };
        let cluster = Cluster {
            id: None,
            mode: None,
            release: None,
            metadata_version: None,
            zookeeper_controller: None,
            brokers: brokers.iter().map(broker).collect(),
        };
        state.observe(Observation::Cluster(ObservedValue::new(cluster, Time(1), Source::Cluster)));
        state.settle();
    }

    /// Sets the voters with the time since the last fetch of each. The first voter is the leader.
    fn with_quorum(cluster: &mut ClusterState, epoch: i32, at: i64, voters: &[(i32, i64)]) {
        let replica = |(id, ago): &(i32, i64)| QuorumReplica {
            id: NodeId(*id),
            directory: None,
            end: Some(kr_wire::ids::Offset(9)),
            last_fetch: Some(Time(at - ago)),
            last_caught_up: Some(Time(at - ago)),
            address: None,
        };
        let quorum = Quorum {
            leader: Some(NodeId(voters[0].0)),
            epoch: Some(LeaderEpoch(epoch)),
            high_watermark: None,
            voters: voters.iter().map(replica).collect(),
            observers: Vec::new(),
        };
        cluster.now = Time(at);
        cluster.observe(Observation::Quorum(ObservedValue::new(Ok(quorum), Time(at), Source::Quorum)));
    }

    #[test]
    fn healthy_cluster_of_any_size_has_no_alarm() {
        for voters in [&[(1, 0)][..], &[(1, 0), (2, 10)], &[(1, 0), (2, 10), (3, 10)]] {
            let mut cluster = ClusterState::default();
            with_partitions(&mut cluster, &[(Some(1), &[1, 2, 3]), (Some(2), &[1, 2, 3])]);
            // Broker 9 was taken out of service.
            with_brokers(&mut cluster, &[(1, false), (2, false), (3, false), (9, true)]);
            with_quorum(&mut cluster, 4, 9_000, voters);
            assert_eq!(texts(&cluster), [""; 0], "{voters:?}");
        }
    }

    #[test]
    fn all_problems_are_alarms_most_severe_first() {
        let mut cluster = ClusterState::default();
        with_partitions(&mut cluster, &[(Some(1), &[1, 3]), (None, &[2]), (Some(1), &[1, 3])]);
        with_brokers(&mut cluster, &[(1, false), (2, true), (3, false)]);
        with_quorum(&mut cluster, 4, 9_000, &[(1, 0), (2, 8_000), (3, 10)]);
        assert_eq!(
            texts(&cluster),
            [
                "1 partition offline",
                "one more controller down stops the quorum",
                "3 partitions under-replicated",
                "broker 2 is fenced",
            ]
        );
        with_quorum(&mut cluster, 4, 9_500, &[(1, 0), (2, 8_000), (3, 8_000)]);
        assert_eq!(texts(&cluster)[1], "no majority of controllers");
    }

    #[test]
    fn only_an_existing_quorum_can_cause_an_alarm_by_silence() {
        let silent = "the controller quorum does not answer";
        let cases: [(UnknownReason, &[&str]); 3] = [
            (UnknownReason::Failed("no answer".into()), &[silent]),
            (UnknownReason::Unreachable("refused".into()), &[silent]),
            (UnknownReason::Unsupported("ZooKeeper".into()), &[]),
        ];
        for (gap, expected) in cases {
            let mut cluster = ClusterState::default();
            cluster.observe(Observation::Quorum(ObservedValue::new(Err(gap), Time(1), Source::Quorum)));
            assert_eq!(texts(&cluster), expected);
        }
    }

    #[test]
    fn replicas_being_added_cause_no_alarm() {
        let mut cluster = ClusterState::default();
        with_partitions(&mut cluster, &[(Some(1), &[1, 2])]);
        assert_eq!(texts(&cluster), ["1 partition under-replicated"]);
        let topic_partition = TopicPartition::new("orders", PartitionId(0));
        let moving = OngoingReassignment { topic_partition, adding: vec![NodeId(3)], removing: Vec::new() };
        cluster.observe(Observation::OngoingReassignment(ObservedValue::new(
            Ok(vec![moving]),
            Time(1),
            Source::Reassignments,
        )));
        cluster.settle();
        assert_eq!(texts(&cluster), [""; 0]);
    }

    #[test]
    fn unclean_elections_are_an_alarm_for_an_hour() {
        let mut cluster = ClusterState::default();
        let elected = |at, partition, is_unclean| Event {
            when: EventTime::At(Time(at)),
            source: Source::MetadataLog,
            offset: None,
            batch: 1,
            change: Change::Leader {
                topic_partition: TopicPartition::new("orders", PartitionId(partition)),
                from: None,
                to: Some(NodeId(2)),
                from_epoch: None,
                to_epoch: None,
                is_unclean,
            },
        };
        cluster.now = Time(10_000);
        cluster.apply_events(vec![
            elected(1_000, 0, Some(true)),
            elected(2_000, 1, Some(false)),
            elected(3_000, 2, None),
        ]);
        assert_eq!(texts(&cluster), ["unclean leader election of orders-0: records may be lost"]);
        cluster.apply_events(vec![elected(4_000, 1, Some(true))]);
        assert_eq!(texts(&cluster), ["2 unclean leader elections: records may be lost"]);
        cluster.now = Time(3_700_000);
        assert_eq!(texts(&cluster), [""; 0]);
    }

    #[test]
    fn frequent_controller_changes_are_an_alarm() {
        let mut cluster = ClusterState::default();
        let voters = [[(1, 0), (2, 0), (3, 0)], [(2, 0), (1, 0), (3, 0)]];
        for epoch in 1..=4 {
            assert_eq!(texts(&cluster), [""; 0], "{epoch}");
            with_quorum(&mut cluster, epoch, i64::from(epoch) * 60_000, &voters[epoch as usize % 2]);
        }
        assert_eq!(texts(&cluster), ["3 controller changes in 10 minutes"]);
        with_quorum(&mut cluster, 4, 900_000, &voters[0]);
        assert_eq!(texts(&cluster), [""; 0]);
    }
}
