//! Rows of the overview's topics: those with a problem, then the busiest, and one row for the idle ones. An open topic is
//! followed by its partitions.
//!
//! With a filter or another order, the overview lists partitions exactly as their own page does.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use kr_monitor::snapshot::Time;
use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_wire::ids::PartitionId;

use super::placement::Placement;
use super::{broker_loads, overview};
use crate::tables::list::List;
use crate::tables::map::{IDLE_ROW, MAP, is_topic, topic_index, topic_row};
use crate::tables::{RowId, partitions};

/// Lines of the screen that neither topics, brokers, groups nor events get, with the borders of the topics.
const OTHER_LINES: u16 = 13;
/// Number of rows up to which the topics leave nothing to groups and events, if they have that many.
const ROWS_RESERVED: u16 = 9;
/// Maximum height that groups and events take from the topics.
const LOWER_ROWS_RESERVED: u16 = 9;
/// Minimum time for which a topic keeps its rank by traffic.
const RANK_KEPT_FOR: Duration = Duration::from_secs(30);
/// Time after a move of the cursor in which no row changes its place.
const HELD_FOR: Duration = Duration::from_secs(15);
/// Number of measurements without a record after which a topic is idle. They take about a minute.
const IDLE_MEASUREMENTS: usize = 10;
/// Number of idle topics that are not worth folding.
const FEW_IDLE: usize = 2;

/// Order of the topics, by their indexes.
#[derive(Clone, Debug, Default)]
struct Arrangement {
    /// Hash of the topics and their sizes. The indexes are valid while it stays the same.
    fingerprint: u64,
    listed: Vec<usize>,
    idle: Vec<usize>,
    /// Topics that are open because there is room.
    opened: BTreeSet<usize>,
    /// Names of the listed topics, and then of the idle ones.
    names: Vec<Arc<str>>,
}

impl Arrangement {
    fn new(cluster: &ClusterState, fingerprint: u64, listed: Vec<usize>, idle: Vec<usize>) -> Self {
        let name = |index: &usize| Arc::clone(&cluster.topics[*index].columns.name);
        let names = listed.iter().chain(&idle).map(name).collect();
        Self { fingerprint, listed, idle, opened: BTreeSet::new(), names }
    }

    /// Returns the same order for other topics. New ones follow the listed ones.
    fn with_topics(&self, cluster: &ClusterState, topics: Vec<usize>, fingerprint: u64) -> Self {
        let mut unplaced = BTreeSet::from_iter(topics);
        let [mut listed, mut idle] = [Vec::new(), Vec::new()];
        let mut opened = BTreeSet::new();
        for (position, (before, name)) in self.listed.iter().chain(&self.idle).zip(&self.names).enumerate() {
            let Some(index) = cluster.topic_index(name).and_then(|index| unplaced.take(&index)) else {
                continue;
            };
            if position < self.listed.len() {
                listed.push(index)
            } else {
                idle.push(index)
            }
            opened.extend(self.opened.contains(before).then_some(index));
        }

        listed.extend(unplaced);
        Self { opened, ..Self::new(cluster, fingerprint, listed, idle) }
    }
}

/// State of the overview's topics besides their [`List`].
#[derive(Clone, Debug, Default)]
pub struct LeaderMap {
    /// True if the rows are topics, with the partitions of the open ones.
    pub has_topic_rows: bool,
    /// Length of the longest name of a listed partition.
    pub name_width: usize,
    /// Start that all long names have. It is the first part to go from a name that does not fit.
    pub shared_prefix: String,
    /// True if the idle topics are listed below their row.
    pub shows_idle: bool,
    /// Time of the last move of the cursor, while it holds the rows in place.
    browsed_at: Option<Time>,
    arrangement: Arc<Arrangement>,
    /// Topics that the user has opened or closed, with true for the open ones.
    choices: BTreeMap<Arc<str>, bool>,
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
        let mut fingerprint = DefaultHasher::new();
        self.name_width = 0;
        for index in &topics {
            let topic = &cluster.topics[*index].columns;
            let digits = topic.len().saturating_sub(1).max(1).ilog10() as usize + 1;
            self.name_width = self.name_width.max(topic.name.len() + 1 + digits);
            listed += topic.len();
            (index, &topic.name, topic.len()).hash(&mut fingerprint);
        }

        let names = topics.iter().map(|index| &*cluster.topics[*index].columns.name);
        self.shared_prefix = shared_prefix(names).unwrap_or_default().to_owned();

        let had_topic_rows = self.has_topic_rows;
        self.has_topic_rows = list.filter.is_empty() && list.sort == MAP.sort;
        if !self.has_topic_rows {
            return list.rebuild(cluster, &MAP, (MAP.rows)(cluster));
        }

        let folded: usize = list.folded_topics.iter().map(|index| cluster.topics[*index].columns.len()).sum();
        list.total = listed + folded;
        list.total_without_folded = listed;

        let fingerprint = fingerprint.finish();
        let is_held = had_topic_rows && self.browsed_at.is_some();
        if is_held && self.arrangement.fingerprint == fingerprint {
            return;
        }
        if !list.is_moved {
            self.update_ranks(cluster);
        }
        self.choices.retain(|name, _| cluster.topic(name).is_some());
        self.arrangement = Arc::new(if is_held {
            self.arrangement.with_topics(cluster, topics, fingerprint)
        } else {
            self.arrange(cluster, topics, fingerprint, screen_height)
        });
        list.show_arranged(self.rows(cluster), cluster, &MAP);
    }

    /// Sorts the topics, sets the idle ones aside, and opens those for which there is room.
    fn arrange(
        &self,
        cluster: &ClusterState,
        mut listed: Vec<usize>,
        fingerprint: u64,
        screen_height: u16,
    ) -> Arrangement {
        let topic = |index: usize| &cluster.topics[index].columns;
        let worst = |index: usize| cluster.summary(index).and_then(|summary| trouble(summary.worst()));
        let is_measured = overview::measures_rows(cluster);
        listed.sort_by_cached_key(|index| {
            let rate = self.ranks.get(&topic(*index).name).map_or(0, |(rate, _)| *rate);
            Reverse((worst(*index), if is_measured { rate } else { topic(*index).len() as u64 }))
        });

        // Replicas that a failed broker lacks are told by its bar, and are no problem of an idle topic.
        let has_outage = broker_loads::all(cluster).iter().any(|load| load.is_out_of_service);
        let previous = &self.arrangement;
        let were_idle =
            BTreeSet::from_iter(previous.idle.iter().filter(|_| previous.fingerprint == fingerprint));
        let is_foldable = |index: &usize| {
            let name = &topic(*index).name;
            worst(*index).is_none_or(|worst| has_outage && worst == Health::UnderReplicated)
                && self.choices.get(name) != Some(&true)
                && is_idle(cluster, name, were_idle.contains(index))
        };
        let (mut idle, busy): (Vec<usize>, Vec<usize>) = listed.into_iter().partition(is_foldable);
        let mut listed = busy;
        if idle.len() <= FEW_IDLE {
            listed.append(&mut idle);
        }

        let broker_lines = cluster.brokers().len().min(usize::from(screen_height / 4)) as u16;
        let free = screen_height.saturating_sub(OTHER_LINES + broker_lines);
        let rows = usize::from(free - left_to_lower_panes(free));
        let mut room = rows.saturating_sub(listed.len() + usize::from(!idle.is_empty()));

        // A later topic must not get the room that a more important one lacks.
        let is_alone = listed.len() + idle.len() == 1;
        let mut opened = BTreeSet::new();
        for index in &listed {
            if topic(*index).len() > room && !is_alone {
                break;
            }
            room = room.saturating_sub(topic(*index).len());
            opened.insert(*index);
        }
        Arrangement { opened, ..Arrangement::new(cluster, fingerprint, listed, idle) }
    }

    fn rows(&self, cluster: &ClusterState) -> Vec<RowId> {
        let with_partitions = |index: &usize| {
            let below =
                if self.is_open(cluster, *index) { rows_below_topic(cluster, *index) } else { Vec::new() };
            std::iter::once(topic_row(*index)).chain(below)
        };

        let Arrangement { listed, idle, .. } = &*self.arrangement;
        let mut rows: Vec<RowId> = listed.iter().flat_map(with_partitions).collect();
        if !idle.is_empty() {
            rows.push(IDLE_ROW);
        }
        if self.shows_idle {
            rows.extend(idle.iter().flat_map(with_partitions));
        }
        rows
    }

    /// Ranks a topic anew if its traffic has doubled or halved, so that similar topics do not swap places.
    fn update_ranks(&mut self, cluster: &ClusterState) {
        let ranks = Arc::make_mut(&mut self.ranks);
        ranks.retain(|name, _| cluster.topic(name).is_some());
        for name in cluster.topics.iter().map(|topic| &topic.columns.name) {
            let Some(throughput) = cluster.unrecorded.throughput(name, cluster.now) else { continue };
            let Ok(rate) = throughput.rate(WriteUnit::Records) else { continue };
            let rate = rate.ceil() as u64;

            let (ranked, since) = ranks.entry(Arc::clone(name)).or_insert((rate, cluster.now));
            let has_changed = rate.abs_diff(*ranked) > rate.min(*ranked);
            if has_changed && (*ranked == 0 || cluster.now.since(*since) >= RANK_KEPT_FOR) {
                *ranked = rate;
                *since = cluster.now;
            }
        }
    }

    /// Holds the rows in place, because the user moves among them.
    pub fn hold(&mut self, now: Time) {
        self.browsed_at = Some(now);
    }

    /// Lets the rows move again if the user has stopped. Returns true if they were held until now.
    pub fn release(&mut self, now: Time) -> bool {
        self.browsed_at.take_if(|since| now.since(*since) >= HELD_FOR).is_some()
    }

    /// Returns the indexes of the topics for which the idle row stands.
    pub fn idle_topics(&self) -> &[usize] {
        &self.arrangement.idle
    }

    /// Returns true if the partitions of the topic at an index are listed below it.
    pub fn is_open(&self, cluster: &ClusterState, index: usize) -> bool {
        let choice = cluster.topics.get(index).and_then(|topic| self.choices.get(&topic.columns.name));
        choice.copied().unwrap_or_else(|| self.arrangement.opened.contains(&index))
    }

    /// Opens or closes the topic at the cursor, or the row of the idle topics.
    pub fn toggle(&mut self, list: &mut List, cluster: &ClusterState) {
        let Some(index) = list.row().map(topic_index) else { return };
        match cluster.topics.get(index) {
            Some(topic) => {
                _ = self.choices.insert(Arc::clone(&topic.columns.name), !self.is_open(cluster, index))
            }
            None => self.shows_idle = !self.shows_idle,
        }
        list.show_arranged(self.rows(cluster), cluster, &MAP);
    }

    /// Stores the placements of the visible topics, and forgets the others.
    pub fn keep_placements(&mut self, cluster: &ClusterState, list: &List, height: usize) {
        let visible = list.rows.iter().skip(list.top).take(height).filter(|row| is_topic(**row));
        let mut placements = BTreeMap::new();
        for index in visible.map(|row| topic_index(*row)) {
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

/// Returns how many of the rows that the topics could fill go to groups and events instead.
pub fn left_to_lower_panes(rows: u16) -> u16 {
    rows.saturating_sub(ROWS_RESERVED).min(LOWER_ROWS_RESERVED)
}

/// Returns true if a topic has not received a record lately. To become idle, all its partitions must have been measured.
fn is_idle(cluster: &ClusterState, topic: &str, was_idle: bool) -> bool {
    let Some(throughput) = cluster.unrecorded.throughput(topic, cluster.now) else { return false };
    let is_measured = throughput.rate(WriteUnit::Records).is_ok() && !throughput.is_lower_bound();
    (was_idle || is_measured)
        && throughput.last_record_rates(None, IDLE_MEASUREMENTS).iter().all(|rate| *rate == 0.0)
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
