//! Facts for the overview that its layout, its keys and its drawing share.

use std::sync::Arc;

use kr_monitor::snapshot::Broker;
use kr_monitor::snapshot::throughput::{Throughput, WriteUnit};
use kr_monitor::state::ClusterState;

/// Maximum number of partitions for which the overview sums the traffic. More need several polls.
const MEASURED_MAX: usize = 2_500;
/// Maximum number of partitions for which it measures the visible topics, and the others in turns.
const ROWS_MEASURED_MAX: usize = 20_000;
/// Maximum number of brokers for both. Each costs requests that the search for problems needs.
const MEASURED_BROKERS_MAX: usize = 12;

/// Returns true if the rows of the map show their traffic.
pub fn measures_rows(cluster: &ClusterState) -> bool {
    cluster.counts.partitions <= ROWS_MEASURED_MAX && cluster.brokers().len() <= MEASURED_BROKERS_MAX
}

/// Returns true if the overview measures all topics of the user.
pub fn measures_all(cluster: &ClusterState) -> bool {
    measures_rows(cluster) && cluster.counts.partitions <= MEASURED_MAX
}

/// Returns the topics whose traffic is summed: those of the user, unless the cluster is too large.
pub fn measured_topics(cluster: &ClusterState) -> Vec<Arc<str>> {
    if !measures_all(cluster) {
        return Vec::new();
    }
    let topics = cluster.topics.iter().filter(|topic| !topic.columns.is_internal);
    topics.map(|topic| Arc::clone(&topic.columns.name)).collect()
}

/// Amount that producers write per second.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct WriteRate {
    /// Sum of the topics that could be measured.
    pub per_second: f64,
    /// True if that is all of them.
    pub is_complete: bool,
}

/// Returns the rate of writes to the user's topics, or `None` if it is unknown. A lower bound near zero counts as
/// unknown.
pub fn write_rate(cluster: &ClusterState, unit: WriteUnit) -> Option<WriteRate> {
    let topics = measured_topics(cluster);
    let measured = || topics.iter().filter_map(|topic| cluster.unrecorded.throughput(topic, cluster.now));
    let rates: Vec<f64> = measured().filter_map(|throughput| throughput.rate(unit).ok()).collect();
    let is_complete = rates.len() == topics.len()
        && !measured().any(Throughput::is_lower_bound)
        && cluster.diagnosis.hidden.topics.is_none();

    let per_second: f64 = rates.iter().sum();
    let is_known = if is_complete { !rates.is_empty() } else { per_second >= 1.0 };
    is_known.then_some(WriteRate { per_second, is_complete })
}

/// Returns false if there may be unhealthy partitions besides the known ones.
pub fn are_states_certain(cluster: &ClusterState) -> bool {
    let is_silent = |broker: &Broker| !broker.is_fenced && cluster.is_silent(broker.id);
    let are_all_listed = cluster.topics_as_of.is_some() && cluster.diagnosis.hidden.topics.is_none();
    are_all_listed && cluster.are_isrs_current() && !cluster.brokers().iter().any(is_silent)
}
