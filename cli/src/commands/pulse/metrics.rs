//! Metrics of `kr pulse -o prometheus`.

use kr_monitor::snapshot::UnknownReason;
use kr_monitor::state::ClusterState;

use super::{Broker, Pulse};
use crate::output::metrics::{Metrics, lower_bound};

/// Converts the result of `kr pulse`.
pub(super) fn of(pulse: &Pulse, state: &ClusterState) -> Metrics {
    let mut metrics = Metrics::new("kr_pulse", pulse.cluster_id.clone());
    // Without a controller, or while a broker that has failed is not fenced yet, the ISRs look better than they are.
    let has_no_controller = match state.quorum.as_ref().map(|seen| &seen.value) {
        Some(Ok(quorum)) => quorum.leader.is_none(),
        Some(Err(gap)) => matches!(gap, UnknownReason::Failed(_) | UnknownReason::Unreachable(_)),
        None => true,
    };
    let all_answer = pulse.brokers.iter().all(|broker| broker.fenced || broker.was_asked && !broker.silent);
    let sees_all = state.diagnosis.hidden.topics.is_none();
    let is_exact = sees_all && all_answer && !has_no_controller;
    let is_complete = is_exact && pulse.unchecked.is_empty() && pulse.min_isr_unknown == 0;
    metrics.require(is_complete);
    let (transactions, rebalances) = (&state.diagnosis.transactions, &state.diagnosis.rebalances);
    #[rustfmt::skip]
    let counts = [
        ("alarms", "Current problems.", lower_bound(pulse.alarms.len(), is_complete)),
        ("partitions", "Partitions of all topics.", lower_bound(pulse.partitions, sees_all)),
        ("under_replicated_partitions", "Partitions with replicas that are not in sync.", lower_bound(pulse.under_replicated, is_exact)),
        ("under_min_isr_partitions", "Partitions that reject writes with acks=all.", lower_bound(pulse.under_min_isr, is_exact && pulse.min_isr_unknown == 0)),
        ("offline_partitions", "Partitions without a leader.", lower_bound(pulse.offline, is_exact)),
        ("not_preferred_partitions", "Partitions that are not led by their preferred leader.", lower_bound(pulse.not_preferred, is_exact)),
        ("reassigning_partitions", "Partitions that are being reassigned.", pulse.moving),
        ("hanging_transactions", "Transactions that hang or may hang.", lower_bound(transactions.found.len(), sees_all && transactions.gap.is_none())),
        ("stuck_rebalances", "Groups whose rebalance makes no progress.", lower_bound(rebalances.found.len(), state.diagnosis.hidden.groups.is_none() && rebalances.gap.is_none())),
        ("quorum_tolerated_failures", "Further voters that may fail.", pulse.voters_may_fail),
    ];
    for (name, help, count) in counts {
        metrics.gauge(name, help).sample(&[], count);
    }
    add_quorum(&mut metrics, pulse);
    add_brokers(&mut metrics, &pulse.brokers, sees_all, is_exact);
    metrics
}

fn add_quorum(metrics: &mut Metrics, pulse: &Pulse) {
    metrics.gauge("controller_id", "Node id of the active controller.").sample(&[], pulse.controller);
    metrics.gauge("controller_epoch", "Epoch of the active controller.").sample(&[], pulse.controller_epoch);
    let mut healthy =
        metrics.gauge("voter_healthy", "1 if the voter keeps up with the leader of the quorum.");
    // A new leader does not know the state of the other voters yet.
    for voter in pulse.voters.iter().filter(|_| pulse.margin.is_some()) {
        healthy.sample(&[("node", &voter.id)], Some(u8::from(voter.current)));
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
        (broker.fenced || broker.silent || broker.was_asked)
            .then_some(i64::from(!broker.fenced && !broker.silent))
    });
    add("broker_leaders", "Partitions that the broker leads.", &|broker| lower_bound(broker.leads, sees_all));
    add("broker_replicas", "Replicas on the broker.", &|broker| lower_bound(broker.replicas, sees_all));
    add("broker_out_of_sync_replicas", "Replicas on the broker that are not in the ISR.", &|broker| {
        lower_bound(broker.lagging, is_exact)
    });
    add("broker_metadata_lag_records", "Metadata records that the broker lacks.", &|broker| {
        broker.metadata_lag
    });
}
