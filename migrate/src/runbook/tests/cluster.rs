//! Model of a cluster with two brokers and three controllers. It panics at every change that would harm a real one.

use crate::checks::Verdict;
use crate::model::{Controller, MigrationNode};
use crate::phase::{Facts, Health, Node, Quorum, ZooKeeper};
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::{LogFacts, Migration, Registration};

const NOW: i64 = 1_000_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum BrokerMode {
    #[default]
    ZooKeeper,
    Migration,
    Kraft,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Broker {
    pub(super) mode: BrokerMode,
    pub(super) is_down: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Storage {
    #[default]
    Empty,
    Formatted,
    /// Left by an attempt that was rolled back.
    Stale,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Voter {
    storage: Storage,
    is_running: bool,
    is_unflagged: bool,
}

/// State of the cluster. Broker `n` has the id `n + 1`, controller `n` the id `n + 3001`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct SimulatedCluster {
    pub(super) brokers: [Broker; 2],
    voters: [Voter; 3],
    pub(super) leader: Option<usize>,
    pub(super) log: Option<Migration>,
    /// True if `/controller` belongs to a KRaft controller.
    pub(super) is_taken_over: bool,
    /// Offset in `/migration`.
    pub(super) offset: Option<i64>,
}

impl SimulatedCluster {
    fn has_kraft_broker(&self) -> bool {
        self.brokers.iter().any(|broker| broker.mode == BrokerMode::Kraft)
    }

    pub(super) fn running_controllers(&self) -> usize {
        self.voters.iter().filter(|voter| voter.is_running).count()
    }

    pub(super) fn is_finalizing(&self) -> bool {
        self.voters.iter().any(|voter| voter.is_unflagged)
    }

    pub(super) fn stop_broker(&mut self, index: usize, next: BrokerMode) {
        let Broker { mode, is_down } = self.brokers[index];
        assert!(is_down || !self.brokers[1 - index].is_down, "a second broker stops");
        assert!(is_down || mode != next, "a broker that is done restarts");
        self.brokers[index].is_down = true;
    }

    pub(super) fn start_broker(&mut self, index: usize, mode: BrokerMode) {
        let is_safe = match mode {
            BrokerMode::ZooKeeper => {
                self.log.is_none() && !self.is_taken_over && self.running_controllers() == 0
            }
            BrokerMode::Migration => self.leader.is_some() && !self.is_finalizing(),
            BrokerMode::Kraft => self.leader.is_some() && self.log == Some(Migration::Under),
        };
        assert!(is_safe, "a broker starts in mode {mode:?} at the wrong time");
        self.brokers[index] = Broker { mode, is_down: false };
        self.react();
    }

    /// Returns false if the storage is not empty, as `kafka-storage.sh` does.
    pub(super) fn format(&mut self, index: usize) -> bool {
        let is_empty = self.voters[index].storage == Storage::Empty;
        if is_empty {
            self.voters[index].storage = Storage::Formatted;
        }
        is_empty
    }

    pub(super) fn archive(&mut self, index: usize) {
        assert!(!self.voters[index].is_running && !self.is_taken_over, "storage that is in use is moved");
        self.voters[index].storage = Storage::Empty;
    }

    pub(super) fn stop_controller(&mut self, index: usize) {
        assert!(!self.has_kraft_broker(), "KRaft brokers lose a controller");
        self.voters[index].is_running = false;
        self.react();
    }

    pub(super) fn stop_to_finalize(&mut self, index: usize) {
        let voter = self.voters[index];
        assert!(self.brokers.iter().all(|broker| broker.mode == BrokerMode::Kraft), "brokers are cut off");
        assert!(!voter.is_running || self.running_controllers() == 3, "a second controller stops");
        assert!(!voter.is_running || !voter.is_unflagged, "a controller that is done restarts");
        let unflagged = self.voters.iter().filter(|voter| voter.is_unflagged).count();
        assert!(self.leader != Some(index) || unflagged == 2, "the active controller is not the last");
        self.voters[index].is_running = false;
        self.react();
    }

    pub(super) fn start_controller(&mut self, index: usize, is_unflagged: bool) {
        let voter = &mut self.voters[index];
        assert_eq!((voter.storage, voter.is_running), (Storage::Formatted, false));
        (voter.is_running, voter.is_unflagged) = (true, is_unflagged);
        assert!(self.log.is_some() || self.offset.is_none_or(|offset| offset < 0), "ZooKeeper is emptied");
        self.react();
    }

    pub(super) fn delete(&mut self, path: &str) {
        let is_final = self.log == Some(Migration::Post);
        assert!(is_final || self.running_controllers() == 0 && !self.has_kraft_broker(), "{path} is in use");
        if path == "/controller" {
            assert!(std::mem::take(&mut self.is_taken_over), "/controller of a broker is deleted");
            return;
        }
        assert!(self.offset.take().is_some() && !self.is_taken_over, "/migration is deleted out of order");
        if !is_final {
            self.log = None;
            let formatted = self.voters.iter_mut().filter(|voter| voter.storage == Storage::Formatted);
            formatted.for_each(|voter| voter.storage = Storage::Stale);
        }
    }

    /// Lets the copy end, which takes until someone waits for it.
    pub(super) fn finish_copy(&mut self) {
        if self.is_taken_over && self.leader.is_some() && self.log == Some(Migration::Pre) {
            (self.log, self.offset) = (Some(Migration::Under), Some(99));
        }
    }

    /// Does what Kafka does by itself.
    fn react(&mut self) {
        let leader = self.leader.filter(|index| self.voters[*index].is_running);
        let leader = leader.or_else(|| self.voters.iter().position(|voter| voter.is_running));
        self.leader = leader.filter(|_| self.running_controllers() >= 2);
        let Some(leader) = self.leader else { return };
        if self.log.is_none() {
            (self.log, self.offset) = (Some(Migration::Pre), Some(-1));
        }
        let migrating = Broker { mode: BrokerMode::Migration, is_down: false };
        self.is_taken_over |= self.log == Some(Migration::Pre) && self.brokers == [migrating; 2];
        if self.voters[leader].is_unflagged {
            self.log = Some(Migration::Post);
        }
    }

    /// Returns what `kr` reads from such a cluster.
    pub(super) fn facts(&self) -> Facts {
        let brokers = || (1..).zip(self.brokers);
        let down: Vec<i32> = brokers().filter(|(_, broker)| broker.is_down).map(|(id, _)| id).collect();
        let out_of_sync = if down.is_empty() { Vec::new() } else { vec![("orders-0".to_owned(), down)] };
        let absent = (3001..).zip(self.voters).filter(|(_, voter)| !voter.is_running).map(|(id, _)| id);
        let led =
            |(leader, _)| Quorum { leader: Some(leader), absent: absent.collect(), ..Quorum::default() };
        Facts {
            zookeeper: Some(self.zookeeper()),
            verdict: Some(Verdict::default()),
            nodes: self.nodes(),
            log: self.leader.map(|_| self.log_facts()),
            quorum: Some(
                (3001..)
                    .zip(0..3)
                    .find(|(_, index)| self.leader == Some(*index))
                    .map(led)
                    .unwrap_or_default(),
            ),
            health: Some(Health { out_of_sync, hidden: None }),
            comparison: Some((true, String::new())),
            now_ms: NOW,
            ..Facts::default()
        }
    }

    fn zookeeper(&self) -> ZooKeeper {
        let registered =
            (1..).zip(self.brokers).filter(|(_, one)| !one.is_down && one.mode != BrokerMode::Kraft);
        let registered: Vec<i32> = registered.map(|(id, _)| id).collect();
        let controller = match self.is_taken_over {
            true => Some(Controller { id: 3001, kraft_epoch: 1, is_ephemeral: false }),
            false => registered.first().map(|id| Controller { id: *id, kraft_epoch: -1, is_ephemeral: true }),
        };
        let migration = |metadata_offset| MigrationNode {
            controller_id: 3001,
            controller_epoch: 1,
            metadata_offset,
            metadata_epoch: 1,
            modified_ms: NOW,
        };
        ZooKeeper {
            controller: controller.map(Ok),
            migration: self.offset.map(migration).map(Ok),
            brokers: registered.into_iter().map(|id| (id, NOW)).collect(),
            assigned: Some([1, 2].into()),
            ..ZooKeeper::default()
        }
    }

    fn log_facts(&self) -> LogFacts {
        let registration = |broker: Broker| Registration {
            is_migrating: broker.mode == BrokerMode::Migration,
            is_fenced: broker.is_down,
            has_served: true,
            since_ms: 1,
        };
        let known = (1..).zip(self.brokers).filter(|(_, broker)| broker.mode != BrokerMode::ZooKeeper);
        LogFacts {
            migration: self.log,
            brokers: known.map(|(id, broker)| (id, registration(broker))).collect(),
            controllers: (3001..).zip(self.voters).map(|(id, voter)| (id, !voter.is_unflagged)).collect(),
            changed_ms: NOW,
            appended_ms: NOW,
            end: 100,
            epoch: 1,
            ..LogFacts::default()
        }
    }

    /// Brokers that are down are not listed, and only a leader reports the ids of the controllers.
    fn nodes(&self) -> Vec<Node> {
        let node = |id: i32, mode, is_migration_ready, is_running: bool| {
            let api = match mode {
                Mode::ZooKeeper => 4,
                Mode::Broker => 55,
                Mode::Controller => 52,
            };
            let seen = KafkaNode { apis: [(api, 1)].into(), is_migration_ready, ..KafkaNode::default() };
            let is_controller = mode == Mode::Controller;
            Node {
                id: (!is_controller || self.leader.is_some()).then_some(id),
                address: format!("c{id}:9093"),
                is_controller,
                seen: if is_running { Ok(seen) } else { Err("connection refused".to_owned()) },
                is_refusing: false,
            }
        };
        let brokers = (1..).zip(self.brokers).filter(|(_, broker)| !broker.is_down).map(|(id, broker)| {
            let mode = if broker.mode == BrokerMode::Kraft { Mode::Broker } else { Mode::ZooKeeper };
            node(id, mode, broker.mode == BrokerMode::Migration, true)
        });
        let voters = (3001..).zip(self.voters);
        brokers
            .chain(
                voters.map(|(id, voter)| node(id, Mode::Controller, !voter.is_unflagged, voter.is_running)),
            )
            .collect()
    }
}
