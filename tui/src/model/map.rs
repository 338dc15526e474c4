//! Rows of the map of leaders and ISRs: partitions while they about fit, otherwise topics that can be unfolded.
//!
//! A map that the user filters or sorts lists partitions exactly as their own page does.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_monitor::snapshot::Time;
use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_wire::ids::{NodeId, PartitionId};

use super::overview;
use super::placement::{Placement, ReplicaRole};
use crate::tables::list::List;
use crate::tables::map::{MAP, is_topic, topic_index, topic_row};
use crate::tables::{RowId, partitions};

/// Lines of the screen that are never rows of the map.
const OTHER_LINES: u16 = 12;
/// Number of partitions that get their own rows even on the smallest screen.
const PARTITION_ROWS_MIN: usize = 18;
/// The same number for a cluster with few brokers, whose rows are easy to read.
const SMALL_CLUSTER_ROWS_MIN: usize = 30;
/// Minimum time for which a topic keeps its rank by traffic.
const RANK_KEPT_FOR: Duration = Duration::from_secs(30);

/// Reported numbers of a broker's replicas.
#[derive(Clone, Copy, Debug)]
pub struct BrokerTotals {
    /// Leaders, if their number is known.
    pub leaders: Option<usize>,
    /// Replicas that are known to be missing from their ISRs.
    pub out_of_sync: usize,
}

/// State of the map besides its [`List`].
#[derive(Clone, Debug, Default)]
pub struct LeaderMap {
    /// True if the rows are topics, with the partitions of the unfolded ones.
    pub has_topic_rows: bool,
    /// Length of the longest name of a listed partition.
    pub name_width: usize,
    /// Start that all long names have. It is the first part to go from a name that does not fit.
    pub shared_prefix: String,
    /// Topics that the user has unfolded.
    unfolded: BTreeSet<Arc<str>>,
    /// Records per second by which each topic is ranked, with the time of that measurement.
    ranks: Arc<BTreeMap<Arc<str>, (u64, Time)>>,
    /// Placements by the index of the topic, so that a frame counts no partitions.
    placements: BTreeMap<usize, Arc<Placement>>,
}

impl LeaderMap {
    /// Replaces the rows of the list, for a screen of this height.
    pub fn rebuild(&mut self, list: &mut List, cluster: &ClusterState, screen_height: u16) {
        let is_listed = |index: &usize| !list.filter.is_empty() || !list.folded_topics.contains(index);
        let topics: Vec<usize> = cluster.topics_in_order().filter(is_listed).collect();
        let mut listed = 0;
        self.name_width = 0;
        for index in &topics {
            let topic = &cluster.topics[*index].columns;
            let digits = topic.len().saturating_sub(1).max(1).ilog10() as usize + 1;
            self.name_width = self.name_width.max(topic.name.len() + 1 + digits);
            listed += topic.len();
        }

        let names = topics.iter().map(|index| &*cluster.topics[*index].columns.name);
        self.shared_prefix = shared_prefix(names).unwrap_or_default().to_owned();

        if !list.filter.is_empty() || list.sort != MAP.sort {
            self.has_topic_rows = false;
            return list.rebuild(cluster, &MAP, (MAP.rows)(cluster));
        }

        let room = usize::from(screen_height.saturating_sub(OTHER_LINES));
        let rows_min =
            if overview::has_many_brokers(cluster) { PARTITION_ROWS_MIN } else { SMALL_CLUSTER_ROWS_MIN };
        self.has_topic_rows = listed > (room + room / 2).max(rows_min);
        let rows = if self.has_topic_rows {
            self.topic_rows(cluster, topics, list.is_moved)
        } else {
            partition_rows(cluster, &topics)
        };

        let folded: usize = list.folded_topics.iter().map(|index| cluster.topics[*index].columns.len()).sum();
        list.total = listed + folded;
        list.total_without_folded = listed;
        list.show_arranged(rows, cluster, &MAP);
    }

    /// Returns the topics, those in trouble first and then the busiest, each followed by its listed partitions. While the
    /// user is browsing, traffic changes no rank.
    fn topic_rows(
        &mut self,
        cluster: &ClusterState,
        mut topics: Vec<usize>,
        is_browsing: bool,
    ) -> Vec<RowId> {
        if !is_browsing {
            self.update_ranks(cluster);
        }
        let name = |index: usize| &cluster.topics[index].columns.name;
        topics.sort_by_cached_key(|index| {
            let worst = cluster.summary(*index).and_then(|summary| trouble(summary.worst()));
            Reverse((worst, self.ranks.get(name(*index)).map_or(0, |(rate, _)| *rate)))
        });

        self.unfolded.retain(|name| cluster.topic(name).is_some());

        let mut rows = Vec::with_capacity(topics.len());
        for index in topics {
            rows.push(topic_row(index));
            if self.is_unfolded(name(index)) {
                rows.extend(rows_below_topic(cluster, index));
            }
        }
        rows
    }

    /// Ranks a topic anew if its traffic has doubled or halved, so that similar topics do not swap places.
    fn update_ranks(&mut self, cluster: &ClusterState) {
        let ranks = Arc::make_mut(&mut self.ranks);
        ranks.retain(|name, _| cluster.topic(name).is_some());
        for name in overview::measured_topics(cluster) {
            let Some(throughput) = cluster.unrecorded.throughput(&name, cluster.now) else { continue };
            let Ok(rate) = throughput.rate(WriteUnit::Records) else { continue };
            let rate = rate.round() as u64;

            let (ranked, since) = ranks.entry(name).or_insert((rate, cluster.now));
            let has_changed = rate.abs_diff(*ranked) > rate.min(*ranked);
            if has_changed && cluster.now.since(*since) >= RANK_KEPT_FOR {
                *ranked = rate;
                *since = cluster.now;
            }
        }
    }

    /// Returns true if the partitions of a topic are listed below it.
    pub fn is_unfolded(&self, topic: &str) -> bool {
        self.unfolded.contains(topic)
    }

    /// Returns true unless all rows are folded topics.
    pub fn has_partition_rows(&self) -> bool {
        !self.has_topic_rows || !self.unfolded.is_empty()
    }

    /// Unfolds or folds a topic.
    pub fn toggle(&mut self, name: Arc<str>) {
        if !self.unfolded.remove(&name) {
            self.unfolded.insert(name);
        }
    }

    /// Returns the totals of a broker. Folded internal topics do not count, and a filter has no effect.
    pub fn totals(&self, cluster: &ClusterState, list: &List, id: NodeId) -> BrokerTotals {
        let tallies = cluster.broker_tallies(id);
        let mut totals = BrokerTotals {
            leaders: tallies.leads.at_least().map(|count| count as usize),
            out_of_sync: tallies.lagging.at_least().map_or(0, |count| count as usize),
        };

        let folded: &[usize] = if list.has_folded() { &list.folded_topics } else { &[] };
        for topic in folded.iter().filter_map(|index| self.placement(cluster, *index)) {
            let count = |role| topic.counts.get(&(id, role)).copied().unwrap_or(0);
            totals.leaders = totals.leaders.map(|all| all.saturating_sub(count(ReplicaRole::Leader)));
            totals.out_of_sync = totals.out_of_sync.saturating_sub(count(ReplicaRole::OutOfSync));
        }
        totals
    }

    /// Stores the placements of the visible topics and of the internal ones, and forgets the others.
    pub fn keep_placements(&mut self, cluster: &ClusterState, list: &List, height: usize) {
        let visible = list.rows.iter().skip(list.top).take(height).filter(|row| is_topic(**row));
        let mut placements = BTreeMap::new();
        for index in visible.map(|row| topic_index(*row)).chain(list.folded_topics.iter().copied()) {
            placements.extend(self.placement(cluster, index).map(|placement| (index, placement)));
        }
        self.placements = placements;
    }

    /// Returns the placement of the topic at an index.
    pub fn placement(&self, cluster: &ClusterState, index: usize) -> Option<Arc<Placement>> {
        let summary = cluster.summary(index)?;
        Some(match self.placements.get(&index) {
            Some(known) if known.is_current(&summary) => Arc::clone(known),
            _ => Arc::new(Placement::new(&summary)),
        })
    }
}

/// Returns the whole words with which all long names start. The names must be sorted.
fn shared_prefix<'a>(names: impl DoubleEndedIterator<Item = &'a str>) -> Option<&'a str> {
    const LONG_NAME: usize = 24;
    let mut long = names.filter(|name| name.len() > LONG_NAME);
    let first = long.next()?;
    let last = long.next_back()?;

    let mut prefixes = first.rmatch_indices(['.', '-', '_']).map(|(end, _)| &first[..=end]);
    prefixes.find(|prefix| last.starts_with(prefix))
}

/// Returns the state if it moves a row to the top.
fn trouble(health: Health) -> Option<Health> {
    (health.is_problem() || health == Health::Reassigned).then_some(health)
}

/// Returns the partitions of some topics, worst first. Within a state, those whose leader has moved come first.
fn partition_rows(cluster: &ClusterState, topics: &[usize]) -> Vec<RowId> {
    let names = topics.iter().map(|index| &cluster.topics[*index].columns.name);
    let mut rows = names.flat_map(|name| partitions::rows_in(cluster, name)).collect();
    partitions::put_moved_first(cluster, &mut rows);
    rows.sort_by_cached_key(|row| Reverse(trouble(partitions::health(cluster, *row))));
    rows
}

/// Returns the partitions of a topic, worst first.
fn rows_below_topic(cluster: &ClusterState, index: usize) -> Vec<RowId> {
    let Some(summary) = cluster.summary(index) else { return Vec::new() };
    let mut troubled: Vec<_> =
        summary.unhealthy().iter().filter(|(_, health)| trouble(*health).is_some()).collect();
    troubled.sort_by_cached_key(|(number, health)| {
        Reverse((*health, summary.failed_over().binary_search(number).is_ok()))
    });

    let all = (0..summary.topic().len() as i32).map(PartitionId);
    let others = all.filter(|number| trouble(summary.health(*number)).is_none());
    let numbers = troubled.into_iter().map(|(number, _)| *number).chain(others);
    numbers.map(|number| partitions::pack(index, number)).collect()
}

/// Returns the rows that the overview exports: the partitions with problems, with the filter and order of the list.
pub fn exported_rows(cluster: &ClusterState, list: &List) -> Arc<Vec<RowId>> {
    let mut rows = partitions::problem_rows(cluster);
    if list.sort == MAP.sort {
        partitions::put_moved_first(cluster, &mut rows);
    }

    let mut list = list.clone();
    list.rebuild(cluster, &MAP, rows);
    list.all_rows
}
