//! Data that planned and running moves still write to the disks of a broker, and the space that they free.
//!
//! The review decides whether that fits. Records that producers write in the meantime are left out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::plan::Move;
use crate::change::{Change, ReplicaMoves};
use crate::cluster::disks::{Directory, locate, online};

/// Maximum time to wait for each answer. A broker with many replicas needs seconds to measure them.
const ANSWER_WAIT: Duration = Duration::from_secs(10);

/// Log directories and running reassignments, as far as they could be read.
#[derive(Clone, Debug, Default)]
pub struct Disks {
    pub(crate) brokers: BTreeMap<NodeId, Vec<Directory>>,
    /// Reassignments of all topics.
    pub(crate) under_way: Option<BTreeMap<TopicPartition, Reassignment>>,
}

impl Disks {
    /// Reads the brokers that get data, and the sources of their running moves. Returns `None` if nothing is copied.
    pub(crate) async fn read(client: &Client, changes: &[Change], silent: &BTreeSet<NodeId>) -> Option<Self> {
        let receivers = receivers(changes);
        if receivers.is_empty() {
            return None;
        }

        // Errors are dropped here, because the review warns of everything that is missing.
        let wait = client.patience(ANSWER_WAIT);
        let under_way = timeout(wait, client.list_reassignments(None)).await.ok().and_then(Result::ok);
        let mut wanted = receivers.clone();
        for moving in under_way.iter().flat_map(BTreeMap::values) {
            if moving.adding.iter().any(|id| receivers.contains(id)) {
                wanted.extend(moving.origin());
            }
        }
        wanted.retain(|id| !silent.contains(id) && client.view().brokers().any(|broker| broker.id == *id));

        // Each broker has its own timeout, so that a slow one does not hide the full disk of another.
        let mut requests = JoinSet::new();
        for id in wanted {
            let client = client.clone();
            requests.spawn(async move {
                timeout(wait, client.describe_log_dirs(&[id], None)).await.unwrap_or_default()
            });
        }
        let answers = requests.join_all().await.into_iter().flatten();
        let brokers = answers.filter_map(|(id, dirs)| Some((id, online(&dirs.ok()?)))).collect();
        Some(Self { brokers, under_way })
    }

    /// Returns the size of the largest original replica. The new ones are incomplete.
    fn full_size(&self, partition: &TopicPartition, moving: &Reassignment) -> Option<u64> {
        let sources = moving.origin().into_iter().filter_map(|id| locate(self.brokers.get(&id)?, partition));
        sources.map(|(_, bytes)| bytes).max()
    }
}

/// Returns the brokers to which these changes may copy data.
pub(crate) fn receivers(changes: &[Change]) -> BTreeSet<NodeId> {
    let mut brokers = BTreeSet::new();
    for change in changes {
        if let Change::MoveReplicas(step) = change {
            for one in step.moves.iter().filter(|one| one.bytes != Some(0)) {
                brokers.extend(one.adding());
                brokers.extend(
                    step.requested
                        .get(&one.partition)
                        .into_iter()
                        .flat_map(|wanted| wanted.directories.keys()),
                );
            }
        } else if let Change::MoveDirectories(moves) = change {
            brokers
                .extend(moves.iter().filter(|one| one.bytes > 0 && one.from != one.to).map(|one| one.broker));
        }
    }
    brokers
}

/// Remaining part of one copy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Incoming {
    /// Index of the directory; `None` if the broker chooses it.
    pub dir: Option<usize>,
    pub bytes: u64,
    /// False for a running move that is not part of the changes.
    pub is_planned: bool,
}

/// Copies that run at the same time.
#[derive(Debug, Default)]
pub(crate) struct Wave {
    pub incoming: Vec<Incoming>,
    /// Directory index and size of each replica that is deleted at the end.
    pub freed: Vec<(usize, u64)>,
}

/// Copies to one broker.
pub(crate) struct Demand<'a> {
    broker: NodeId,
    disks: &'a Disks,
    /// Empty if the broker has not described them.
    pub dirs: &'a [Directory],
    /// Waves by their number. Running moves belong to the first.
    pub waves: BTreeMap<usize, Wave>,
    /// True if copies are missing in the waves, because their size is unknown.
    pub has_unknown_sizes: bool,
    /// Partitions whose running reassignments the changes resume or replace.
    reassigned: BTreeSet<&'a TopicPartition>,
    /// Partitions for which the changes name a directory.
    placed: BTreeSet<&'a TopicPartition>,
}

impl<'a> Demand<'a> {
    pub fn new(broker: NodeId, changes: &'a [Change], disks: &'a Disks) -> Self {
        let mut demand = Self {
            broker,
            disks,
            dirs: disks.brokers.get(&broker).map_or(&[], Vec::as_slice),
            waves: BTreeMap::new(),
            has_unknown_sizes: false,
            reassigned: BTreeSet::new(),
            placed: BTreeSet::new(),
        };
        for change in changes {
            if let Change::MoveReplicas(step) = change {
                demand.add_plan(step)
            } else if let Change::MoveDirectories(moves) = change {
                for one in moves.iter().filter(|one| one.broker == broker) {
                    demand.add_directory_move(0, &one.partition, &one.to, one.bytes);
                }
            }
        }
        demand.add_running_moves();
        demand
    }

    fn add_plan(&mut self, step: &'a ReplicaMoves) {
        let wave_size = step.how.wave.and_then(|size| usize::try_from(size).ok()).unwrap_or(usize::MAX);
        for (index, one) in step.moves.iter().enumerate() {
            let path =
                step.requested.get(&one.partition).and_then(|wanted| wanted.directories.get(&self.broker));
            self.add_move(index / wave_size.max(1), one, path.map(String::as_str));
        }
    }

    fn add_move(&mut self, wave: usize, one: &'a Move, path: Option<&str>) {
        let name = &one.partition;
        let present = locate(self.dirs, name);
        self.reassigned.insert(name);
        if !one.to.contains(&self.broker) {
            self.waves.entry(wave).or_default().freed.extend(present);
            return;
        }

        let moving = self.disks.under_way.as_ref().and_then(|all| all.get(name));
        let is_planned = !one.from.contains(&self.broker);
        let is_running = moving.is_some_and(|moving| moving.adding.contains(&self.broker));
        let is_new = moving.map_or(is_planned, |moving| !moving.origin().contains(&self.broker));
        let size = match moving {
            Some(moving) if is_running => self.disks.full_size(name, moving),
            _ if is_new => one.bytes,
            _ => present.map(|(_, bytes)| bytes).or(one.bytes),
        };
        let Some(size) = size else {
            self.has_unknown_sizes |= is_new || path.is_some();
            return;
        };

        if is_new {
            let mut copy = Incoming { is_planned, ..self.remainder(name, size) };
            copy.dir = copy.dir.or_else(|| self.index_of(path?));
            self.add(if is_running { 0 } else { wave }, copy);
        }
        let has_replica = present.is_some() || !is_new;
        if has_replica && let Some(path) = path {
            self.add_directory_move(wave, name, path, size);
        }
    }

    fn add_directory_move(&mut self, wave: usize, name: &'a TopicPartition, path: &str, size: u64) {
        self.placed.insert(name);
        let dir = self.index_of(path);
        let present = locate(self.dirs, name);
        if present.is_some_and(|(current, _)| Some(current) == dir) {
            return;
        }

        let copied = dir.and_then(|dir| self.dirs[dir].future_replicas.get(name)).copied();
        let copy = Incoming { dir, bytes: size.saturating_sub(copied.unwrap_or(0)), is_planned: true };
        self.add(if copied.is_some() { 0 } else { wave }, copy);
        self.waves.entry(wave).or_default().freed.extend(present);
    }

    fn add_running_moves(&mut self) {
        for (name, moving) in self.disks.under_way.iter().flatten() {
            if moving.adding.contains(&self.broker) && !self.reassigned.contains(name) {
                match self.disks.full_size(name, moving) {
                    Some(size) => self.add(0, self.remainder(name, size)),
                    None => self.has_unknown_sizes = true,
                }
            }
        }

        for (index, dir) in self.dirs.iter().enumerate() {
            for (name, copied) in &dir.future_replicas {
                if !self.placed.contains(name)
                    && let Some((_, size)) = locate(self.dirs, name)
                {
                    self.add(
                        0,
                        Incoming { dir: Some(index), bytes: size.saturating_sub(*copied), is_planned: false },
                    );
                }
            }
        }
    }

    /// Returns the part of a partition that the broker does not have yet.
    fn remainder(&self, name: &TopicPartition, size: u64) -> Incoming {
        let (dir, copied) = locate(self.dirs, name).unzip();
        Incoming { dir, bytes: size.saturating_sub(copied.unwrap_or(0)), is_planned: false }
    }

    fn index_of(&self, path: &str) -> Option<usize> {
        self.dirs.iter().position(|dir| dir.path == path)
    }

    fn add(&mut self, wave: usize, copy: Incoming) {
        if copy.bytes > 0 {
            self.waves.entry(wave).or_default().incoming.push(copy);
        }
    }

    /// Returns the copies of all waves.
    pub fn incoming(&self) -> impl Iterator<Item = &Incoming> {
        self.waves.values().flat_map(|wave| &wave.incoming)
    }
}
