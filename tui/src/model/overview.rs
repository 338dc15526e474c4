//! Facts for the overview that its layout, its keys and its drawing share.

use std::cmp::Reverse;
use std::sync::Arc;

use kr_monitor::snapshot::Broker;
use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::state::ClusterState;

use super::Screen;
use crate::tables::RowId;
use crate::theme::Tone;

/// Maximum number of partitions for which the overview measures the traffic. More would need several polls.
const MEASURED_MAX: usize = 2_500;
/// Maximum number of brokers for that. Each costs requests that the search for problems needs.
const MEASURED_BROKERS_MAX: usize = 12;

/// Returns the rows of a screen's table that fit. If not all do, those with problems come first.
pub fn excerpt(cluster: &ClusterState, screen: Screen, room: usize) -> Vec<RowId> {
    let table = screen.table();
    let mut rows = (table.rows)(cluster);
    if rows.len() > room {
        // A cluster can have thousands of groups, and few of them compete for the first rows.
        rows.retain(|row| {
            screen != Screen::Groups || (row.0 as usize) < room || !cluster.is_group_calm(row.0 as usize)
        });
        rows.sort_by_cached_key(|row| {
            let tones = table.columns.iter().map(|column| (column.tone)(cluster, *row));
            Reverse(tones.filter(|tone| matches!(tone, Tone::Warn | Tone::Bad)).max())
        });
        rows.truncate(room);
    }
    rows
}

/// Returns the topics whose traffic is shown: those of the user, unless the cluster is too large.
pub fn measured_topics(cluster: &ClusterState) -> Vec<Arc<str>> {
    if cluster.counts.partitions > MEASURED_MAX || cluster.brokers().len() > MEASURED_BROKERS_MAX {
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
    let rate = |topic: &Arc<str>| cluster.unrecorded.throughput(topic, cluster.now)?.rate(unit).ok();
    let rates: Vec<f64> = topics.iter().filter_map(rate).collect();
    let is_complete = rates.len() == topics.len() && cluster.diagnosis.hidden.topics.is_none();

    let per_second: f64 = rates.iter().sum();
    let is_known = if is_complete { !rates.is_empty() } else { per_second >= 1.0 };
    is_known.then_some(WriteRate { per_second, is_complete })
}

/// Returns the reason why there may be unhealthy partitions although none is known.
pub fn doubt(cluster: &ClusterState) -> Option<&'static str> {
    let is_silent = |broker: &Broker| !broker.is_fenced && cluster.is_silent(broker.id);
    match cluster.topics_as_of {
        None => Some("loading topics"),
        Some(_) if cluster.led_by_silent() > 0 => Some("some have a leader that does not answer: see page 5"),
        // Without a controller, no replica is removed from an ISR.
        Some(_) if cluster.is_quorum_lost() => Some("none when the quorum last answered"),
        Some(_) if cluster.lost_since().is_some() => Some("none when a broker last answered"),
        Some(_) if cluster.brokers().iter().any(is_silent) => {
            Some("none reported, but a broker does not answer")
        }
        Some(_) if cluster.diagnosis.hidden.topics.is_some() => Some("none in the visible topics"),
        Some(_) => None,
    }
}
