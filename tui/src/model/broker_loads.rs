//! Brokers on the overview: their leaders and replicas, and the ones that stand out.

use std::collections::BTreeSet;

use kr_monitor::state::ClusterState;
use kr_monitor::state::tally::{BrokerTallies, Tally};
use kr_wire::ids::NodeId;

use crate::tables::brokers;
use crate::theme::Tone;

/// Share by which a broker's leaders differ from the mean if they are uneven.
const UNEVEN_SHARE: f64 = 0.25;
/// Difference from the mean that rounding and a few small topics do not reach.
const UNEVEN_LEADERS: f64 = 1.5;

/// Number of a broker's leaders compared with the other brokers in service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Balance {
    /// About the mean, or unknown.
    Even,
    /// Far above the mean.
    Above,
    /// Far below the mean.
    Below,
}

/// Broker with its numbers. They include internal topics, as those of the verdict do.
#[derive(Clone, Copy, Debug)]
pub struct BrokerLoad {
    /// Id.
    pub id: NodeId,
    /// Leaders and replicas.
    pub tallies: BrokerTallies,
    /// True if it is not up, or is not registered.
    pub is_out_of_service: bool,
    /// Its leaders compared with the others.
    pub balance: Balance,
}

impl BrokerLoad {
    /// Returns a key by which the brokers that need attention come last.
    pub fn urgency(&self, cluster: &ClusterState) -> impl Ord + use<> {
        let is_uneven = self.balance != Balance::Even;
        (self.is_out_of_service, self.tallies.lagging.is_positive(), cluster.is_slow(self.id), is_uneven)
    }
}

/// Returns the registered brokers and those that only an assignment names.
pub fn ids(cluster: &ClusterState) -> BTreeSet<NodeId> {
    let assigned =
        cluster.loads.keys().copied().filter(|id| cluster.broker_tallies(*id).replicas.is_positive());
    cluster.brokers().iter().map(|broker| broker.id).chain(assigned).collect()
}

/// Returns the loads in the order of the ids.
pub fn all(cluster: &ClusterState) -> Vec<BrokerLoad> {
    let load = |id| BrokerLoad {
        id,
        tallies: cluster.broker_tallies(id),
        is_out_of_service: is_out_of_service(cluster, id),
        balance: Balance::Even,
    };
    let mut loads: Vec<BrokerLoad> = ids(cluster).into_iter().map(load).collect();
    // A failover leaves the leaders uneven, which is not worth telling beside its cause.
    if loads.iter().any(|load| load.is_out_of_service && load.tallies.replicas.is_positive()) {
        return loads;
    }

    let leaders = |load: &BrokerLoad| match load.tallies.leads {
        Tally::Exact(count) if !load.is_out_of_service => Some(count as f64),
        _ => None,
    };
    let counts: Vec<f64> = loads.iter().filter_map(leaders).collect();
    let mean = counts.iter().sum::<f64>() / counts.len().max(1) as f64;
    let tolerance = (mean * UNEVEN_SHARE).max(UNEVEN_LEADERS);
    for load in &mut loads {
        load.balance = match leaders(load) {
            Some(count) if count > mean + tolerance => Balance::Above,
            Some(count) if count < mean - tolerance => Balance::Below,
            _ => Balance::Even,
        };
    }
    loads
}

fn is_out_of_service(cluster: &ClusterState, id: NodeId) -> bool {
    match cluster.broker(id) {
        Some(broker) => brokers::state(cluster, broker).1 == Tone::Bad,
        None => cluster.cluster.is_some(),
    }
}
