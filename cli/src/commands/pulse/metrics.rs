//! Metrics of `kr pulse -o prometheus` and `kr pulse --listen`.

use std::sync::Arc;

use kr_connect::{State, Summary};
use kr_health::Data;
use kr_health::nodes::{Disk, NodeFacts};
use kr_health::{BrokerState, GroupSummary, LastActivity, TopicLag};
use kr_monitor::state::ClusterState;

use super::{Broker, Pulse};
use crate::output::metrics::{LAG_RECORDS, LAG_SECONDS, LAG_UNKNOWN, Metrics, lower_bound};
use crate::output::rows::cause::CauseRow;

/// Converts the result of `kr pulse` to gauges. A count that may be too low is left out if it is 0.
pub(super) fn of(pulse: &Pulse, state: &ClusterState) -> Metrics {
    let mut metrics = Metrics::new("kr_pulse", pulse.cluster_id.clone());
    // Without a controller, or while a broker that has failed is not fenced yet, the ISRs look better than they are.
    let has_no_controller = state.quorum.is_none() || state.has_no_controller();
    let all_answer = pulse
        .brokers
        .iter()
        .all(|broker| broker.state == BrokerState::Up || broker.state.is_out_of_service());
    let sees_all_topics = state.diagnosis.hidden.topics.is_none() || state.excused().contains(Data::Topics);
    let are_isrs_reliable = sees_all_topics && all_answer && !has_no_controller;
    let is_all_checked = are_isrs_reliable
        && state.groups.is_some()
        && pulse.unchecked.is_empty()
        && pulse.min_isr_unknown == 0;
    metrics.require(is_all_checked);

    let transactions = &state.diagnosis.transactions;
    let rebalances = state.watched.groups.keys().filter_map(|id| state.stuck_rebalance(id)).count();
    let voters_may_fail = if has_no_controller { None } else { pulse.voters_may_fail };
    #[rustfmt::skip]
    let counts = [
        ("alarms", "Current problems.", lower_bound(pulse.alarms.len(), is_all_checked)),
        ("partitions", "Partitions of all topics.", lower_bound(pulse.partitions, sees_all_topics)),
        ("under_replicated_partitions", "Partitions with replicas that are not in sync.", lower_bound(pulse.under_replicated, are_isrs_reliable)),
        ("under_min_isr_partitions", "Partitions that reject writes with acks=all.", lower_bound(pulse.under_min_isr, are_isrs_reliable && pulse.min_isr_unknown == 0)),
        ("offline_partitions", "Partitions without a leader.", lower_bound(pulse.offline, are_isrs_reliable)),
        ("not_preferred_partitions", "Partitions that are not led by their preferred leader.", lower_bound(pulse.not_preferred, are_isrs_reliable)),
        ("reassigning_partitions", "Partitions that are being reassigned.", pulse.moving),
        ("hanging_transactions", "Transactions that hang or may hang.", lower_bound(transactions.found.len(), sees_all_topics && transactions.gap.is_none())),
        ("stuck_rebalances", "Groups whose rebalance makes no progress.", lower_bound(rebalances, has_all_groups(state))),
        ("unmeasured_groups", "Listed groups whose lag has not been measured.", state.groups.as_ref().map(|_| state.unmeasured_groups())),
        ("quorum_tolerated_failures", "Further voter failures that the quorum tolerates.", voters_may_fail),
    ];
    for (name, help, count) in counts {
        metrics.gauge(name, help).sample(&[], count);
    }

    add_causes(&mut metrics, &pulse.causes);
    if !state.is_quorum_lost() {
        add_quorum(&mut metrics, pulse);
    }
    add_brokers(&mut metrics, &pulse.brokers, sees_all_topics, are_isrs_reliable);
    add_nodes(&mut metrics, &state.node_facts());
    add_connectors(&mut metrics, state);
    add_ignored(&mut metrics, state);
    metrics
}

fn has_all_groups(state: &ClusterState) -> bool {
    state.is_group_list_complete()
        && state.diagnosis.hidden.groups.is_none()
        && state.unmeasured_groups() == 0
}

/// Returns the lag of all measured groups, under the names that `kr group lag` uses.
pub(super) fn lag(state: &ClusterState, cluster_id: Option<String>) -> Metrics {
    let mut metrics = Metrics::new("kr_group_lag", cluster_id);
    metrics.require(has_all_groups(state) && state.diagnosis.hidden.topics.is_none());
    let groups: Vec<_> = state.watched.groups.keys().filter_map(|id| state.group_summary(id)).collect();
    let seconds_between = |from_ms: i64, to_ms: i64| (to_ms - from_ms).max(0) as f64 / 1000.0;

    // Adds a gauge with one sample for each topic of each group.
    let mut add = |(name, help), value: &dyn Fn(&GroupSummary, &TopicLag) -> Option<f64>| {
        let mut gauge = metrics.gauge(name, help);
        for group in &groups {
            for topic in &group.topics {
                gauge.sample(&[("group", &group.id), ("topic", &topic.topic)], value(group, topic));
            }
        }
    };
    add(LAG_RECORDS, &|_, topic| lower_bound(topic.lag.at_least()? as f64, topic.lag.exact().is_some()));
    add(LAG_UNKNOWN, &|_, topic| Some(topic.lag.unknown() as f64));
    add(LAG_SECONDS, &|group, topic| {
        let since = topic.unread_since?;
        lower_bound(seconds_between(since.at_ms, group.at_ms), since.is_exact)
    });
    add(("abandoned", "1 if no member of the running group reads the topic."), &|_, topic| {
        topic.is_abandoned.then_some(1.0)
    });
    add(
        ("committed_offsets", "Sum of the committed offsets. Its rate is the speed of the group."),
        &|_, topic| topic.sums.map(|sums| sums.committed as f64),
    );
    add(
        ("end_offsets", "Sum of the ends of the same partitions. Its rate is the speed of the producers."),
        &|_, topic| topic.sums.map(|sums| sums.end as f64),
    );
    add(("members", "Members of the group."), &|group, _| Some(group.members as f64));
    let expectations = &state.external.expectations;
    add(("ignored", "1 if the context ignores the group or the topic."), &|group, topic| {
        (expectations.ignores_group(&group.id) || expectations.ignores_topic(&topic.topic)).then_some(1.0)
    });
    add(("allowed_seconds", "Age that the context allows for unread records."), &|group, _| {
        expectations.max_lag_of(&group.id).map(|allowed| allowed.as_secs_f64())
    });

    let oldest = groups.iter().map(|group| group.at_ms).min();
    metrics
        .gauge("age_seconds", "Age of the oldest measurement of a group.")
        .sample(&[], oldest.map(|at_ms| seconds_between(at_ms, state.now.0)));
    add_last_activity(&mut metrics, &groups);
    add_missing_groups(&mut metrics, state);
    metrics
}

fn add_last_activity(metrics: &mut Metrics, groups: &[&Arc<GroupSummary>]) {
    let mut add = |name: &str, help: &'static str, time_ms: fn(LastActivity) -> Option<i64>| {
        let mut gauge = metrics.gauge(name, help);
        for group in groups {
            gauge.sample(&[("group", &group.id)], time_ms(group.last).map(|ms| ms / 1000));
        }
    };
    add(
        "last_commit_timestamp_seconds",
        "Time of the last commit that changed an offset.",
        LastActivity::commit_ms,
    );
    add("last_member_left_timestamp_seconds", "Time since which the group has no members.", |last| {
        last.left_ms
    });
}

/// Adds the gauges that tell a group which cannot be read from a deleted one.
fn add_missing_groups(metrics: &mut Metrics, state: &ClusterState) {
    metrics
        .gauge("list_complete", "1 if all coordinators have listed their groups.")
        .sample(&[], Some(u8::from(state.is_group_list_complete())));

    let mut unmeasured = metrics.gauge("unmeasured", "1 if the group has no current measurement.");
    let listed = state.groups.iter().flat_map(|seen| &seen.value.0);
    for group in listed.filter(|group| state.group_summary(&group.id).is_none()) {
        unmeasured.sample(&[("group", &group.id)], Some(1));
    }
}

/// Adds a sample for each cause.
pub(super) fn add_causes(metrics: &mut Metrics, causes: &[CauseRow]) {
    let mut gauge = metrics.gauge("cause", "1 for each cause of a problem.");
    for cause in causes {
        let mut labels: Vec<(&str, &dyn std::fmt::Display)> =
            vec![("cause", &cause.cause), ("severity", &cause.severity), ("target", &cause.target)];
        if let Some(alarm) = &cause.explains {
            labels.push(("explains", alarm));
        }
        gauge.sample(&labels, Some(1));
    }
}

fn add_quorum(metrics: &mut Metrics, pulse: &Pulse) {
    metrics.gauge("controller_id", "Node id of the active controller.").sample(&[], pulse.controller);
    metrics.gauge("controller_epoch", "Epoch of the active controller.").sample(&[], pulse.controller_epoch);

    let mut healthy = metrics.gauge("voter_healthy", "1 if the voter keeps up with the active controller.");
    // A new leader does not know the state of the other voters yet.
    if pulse.margin.is_some() {
        for voter in &pulse.voters {
            healthy.sample(&[("node", &voter.id)], Some(u8::from(voter.current)));
        }
    }

    let mut lag = metrics.gauge("voter_lag_records", "Metadata records that the voter lacks.");
    for voter in &pulse.voters {
        lag.sample(&[("node", &voter.id)], voter.lag);
    }
}

fn add_brokers(metrics: &mut Metrics, brokers: &[Broker], sees_all: bool, is_exact: bool) {
    let mut add = |name: &str, help: &'static str, value: &dyn Fn(&Broker) -> Option<i64>| {
        let mut gauge = metrics.gauge(name, help);
        brokers.iter().for_each(|broker| gauge.sample(&[("node", &broker.id)], value(broker)));
    };
    add("broker_up", "1 if the broker is not fenced and answers.", &|broker| {
        (broker.state != BrokerState::Unknown).then_some(i64::from(broker.state == BrokerState::Up))
    });
    add("broker_leaders", "Partitions that the broker leads.", &|broker| lower_bound(broker.leads, sees_all));
    add("broker_replicas", "Replicas on the broker.", &|broker| lower_bound(broker.replicas, sees_all));
    add("broker_out_of_sync_replicas", "Replicas on the broker that are not in the ISR.", &|broker| {
        lower_bound(broker.lagging, is_exact)
    });
    add("broker_metadata_lag_records", "Metadata records that the broker lacks.", &|broker| {
        broker.metadata_lag
    });

    let mut response =
        metrics.gauge("broker_response_seconds", "Mean time of recent requests from this machine.");
    for broker in brokers {
        response.sample(&[("node", &broker.id)], broker.response_ms.map(|ms| ms / 1000.0));
    }
}

fn add_nodes(metrics: &mut Metrics, nodes: &NodeFacts) {
    let mut add = |name: &str, help: &'static str, value: fn(&Disk) -> Option<i64>| {
        let mut gauge = metrics.gauge(name, help);
        for (id, dirs) in &nodes.log_dirs {
            dirs.iter().for_each(|dir| gauge.sample(&[("node", id), ("path", &dir.path)], value(dir)));
        }
    };
    add("disk_total_bytes", "Size of the volume of a log directory.", |dir| dir.total_bytes);
    add("disk_usable_bytes", "Free space of that volume.", |dir| dir.usable_bytes);
    add("disk_offline", "1 if the log directory has failed.", |dir| Some(i64::from(dir.failure.is_some())));

    let mut expiry = metrics
        .gauge("certificate_expiry_timestamp_seconds", "Time at which the broker's certificate expires.");
    for (id, certificate) in &nodes.certificates {
        expiry.sample(&[("node", id)], Some(certificate.until_ms / 1000));
    }
}

fn add_connectors(metrics: &mut Metrics, state: &ClusterState) {
    let Some(connect) = &state.external.connect else { return };
    metrics
        .gauge("connect_up", "1 if a worker of Kafka Connect lists the connectors.")
        .sample(&[], Some(u8::from(connect.is_ok())));

    let mut add = |name: &str, help: &'static str, value: fn(&Summary) -> usize| {
        let mut gauge = metrics.gauge(name, help);
        for connector in connect.iter().flat_map(|facts| &facts.connectors) {
            gauge.sample(&[("connector", &connector.name)], Some(value(connector)));
        }
    };
    add("connector_failed", "1 if the connector or one of its tasks has failed.", |connector| {
        usize::from(connector.state == State::Failed)
    });
    add("connector_tasks", "Tasks of the connector.", |connector| connector.tasks);
    add("connector_running_tasks", "Tasks of the connector that run.", |connector| connector.running_tasks);
}

fn add_ignored(metrics: &mut Metrics, state: &ClusterState) {
    let expectations = &state.external.expectations;
    let groups = state
        .groups
        .iter()
        .flat_map(|seen| &seen.value.0)
        .filter(|group| expectations.ignores_group(&group.id));
    let topics = state.topics.iter().filter(|topic| expectations.ignores_topic(&topic.columns.name));

    metrics.gauge("ignored_groups", "Groups that the context ignores.").sample(&[], Some(groups.count()));
    metrics.gauge("ignored_topics", "Topics that the context ignores.").sample(&[], Some(topics.count()));
}
