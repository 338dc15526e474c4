//! Inputs of phase detection: a few ZooKeeper nodes, the response of each Kafka node, the quorum and the partitions.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::java;
use kr_kafka::listener::split_name;
use kr_maps::CollectMap;

use crate::checks::Verdict;
use crate::model::{Controller, MigrationNode, Model, Read};
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::LogFacts;
use crate::tree::Tree;

/// State of the script that changes a Compose project before the migration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeState {
    /// The script has changes left.
    Due,
    /// The Compose file has all changes, but the folder was prepared before them.
    Applied,
}

/// All observations. ZooKeeper is read before the log, so that a healthy log is never behind it.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// The ensemble.
    pub zookeeper: Option<ZooKeeper>,
    /// Result of the checks; `None` if only the phase was read.
    pub verdict: Option<Verdict>,
    /// State of the changes that a Compose project needs before the migration; `None` if it needs none.
    pub upgrade: Option<UpgradeState>,
    /// Reason why the ensemble does not respond, as a sentence; `None` if it responds or was not queried.
    pub outage: Option<String>,
    /// Brokers and controllers that were asked; empty when none were.
    pub nodes: Vec<Node>,
    /// The controllers' log.
    pub log: Option<LogFacts>,
    /// The controllers' quorum; `None` when controllers were not asked.
    pub quorum: Option<Quorum>,
    /// Partition health as reported by the brokers.
    pub health: Option<Health>,
    /// Result of `kr migrate verify`: true if all sides are equal, and a summary. `None` if it did not run.
    pub comparison: Option<(bool, String)>,
    /// Time for which each address of a node has not answered in successive polls, in milliseconds.
    pub silent_ms: BTreeMap<String, i64>,
    /// Current time in milliseconds since 1970.
    pub now_ms: i64,
}

impl Facts {
    /// Returns true if a controller runs, or has left its traces in ZooKeeper.
    pub(super) fn has_begun(&self) -> bool {
        let is_controller =
            |node: &Node| node.seen.as_ref().is_ok_and(|seen| seen.mode() == Mode::Controller);
        self.nodes.iter().any(is_controller)
            || self.zookeeper.as_ref().is_some_and(|zookeeper| zookeeper.migration.is_some())
    }
}

/// State of ZooKeeper.
#[derive(Clone, Debug, Default)]
pub struct ZooKeeper {
    /// `/controller`.
    pub controller: Option<Read<Controller>>,
    /// `/controller_epoch`, if it is readable.
    pub controller_epoch: Option<i32>,
    /// `/migration`.
    pub migration: Option<Read<MigrationNode>>,
    /// `/brokers/ids`: when each registered, milliseconds since 1970.
    pub brokers: BTreeMap<i32, i64>,
    /// `/brokers/ids`: the advertised listeners of each, as `NAME://host:port`.
    pub endpoints: BTreeMap<i32, Vec<String>>,
    /// Names in `/brokers/ids` of nodes that belong to no running broker.
    pub leftover_brokers: Vec<String>,
    /// Brokers that replicas are assigned to, apart from deleted topics; `None` when topics were not read.
    pub assigned: Option<BTreeSet<i32>>,
    /// Time of the last change of a leader or an ISR, milliseconds since 1970; `None` when partitions were not read.
    pub isr_changed_ms: Option<i64>,
    /// Topics without an id, which block the copy.
    pub topics_without_id: Vec<String>,
    /// True if the state comes from files or a dump, which show a single point in time.
    pub is_copy: bool,
}

impl ZooKeeper {
    /// Extracts the state from a tree rooted at the chroot and its model. A tree without `/brokers/topics` counts as
    /// partially read.
    pub fn of(tree: &Tree, model: &Model) -> Self {
        let since = |name: &str| tree.get(&format!("/brokers/ids/{name}")).map(|node| node.stat.ctime_ms);
        let broker = |name: &String| Some((java::parse_int(name)?, since(name)?));
        let nameless = model.topics.iter().filter(|(_, topic)| topic.as_ref().is_ok_and(|t| t.id.is_none()));
        let is_state = |path: &str| {
            path.starts_with("/brokers/topics/") && path.contains("/partitions/") && path.ends_with("/state")
        };
        let states = tree.walk().filter(|(path, _)| is_state(path));
        let readable = model.brokers.iter().filter_map(|(name, node)| Some((name, node.as_ref().ok()?)));
        let endpoints =
            readable.filter_map(|(name, node)| Some((java::parse_int(name)?, node.endpoints.clone())));
        Self {
            endpoints: endpoints.collect_map(),
            isr_changed_ms: states.map(|(_, node)| node.stat.mtime_ms).max(),
            controller: model.controller.clone(),
            controller_epoch: model.controller_epoch.clone().and_then(Result::ok),
            migration: model.migration.clone(),
            brokers: model.brokers.keys().filter_map(broker).collect_map(),
            leftover_brokers: model.leftover_brokers.keys().cloned().collect(),
            assigned: tree.get("/brokers/topics").map(|_| model.brokers_with_replicas()),
            topics_without_id: nameless.map(|(name, _)| name.clone()).collect(),
            is_copy: false,
        }
    }

    /// Returns the broker that advertises this `HOST:PORT`, and the name of that listener.
    pub(crate) fn broker_at(&self, address: &str) -> Option<(i32, &str)> {
        self.listeners().find(|(_, (_, own))| *own == address).map(|(id, (name, _))| (id, name))
    }

    /// Returns the ids and addresses that the broker at this address would list if it had metadata. Empty if it is
    /// unknown which broker that is.
    pub fn brokers_beside(&self, address: &str) -> Vec<(i32, String)> {
        match self.broker_at(address) {
            Some((_, listener)) => {
                let same = self.listeners().filter(|(_, (name, _))| *name == listener);
                same.map(|(id, (_, address))| (id, address.to_owned())).collect()
            }
            None if self.brokers.len() == 1 => {
                self.brokers.keys().map(|id| (*id, address.to_owned())).collect()
            }
            None => Vec::new(),
        }
    }

    /// Returns the id of the broker, the name and the address of every advertised listener.
    fn listeners(&self) -> impl Iterator<Item = (i32, (&str, &str))> {
        let all = self.endpoints.iter().flat_map(|(id, own)| own.iter().map(|endpoint| (*id, endpoint)));
        all.filter_map(|(id, endpoint)| Some((id, split_name(endpoint)?)))
    }

    /// The controller, if it can be read.
    pub fn controller(&self) -> Option<&Controller> {
        self.controller.as_ref()?.as_ref().ok()
    }

    /// Content of `/migration`, if it is readable.
    pub fn migration(&self) -> Option<&MigrationNode> {
        self.migration.as_ref()?.as_ref().ok()
    }

    /// Returns true if a broker is the controller.
    pub fn is_led_by_broker(&self) -> bool {
        self.controller().is_some_and(|controller| !controller.is_kraft())
    }

    /// Returns true if a KRaft controller has taken over.
    pub fn is_taken_over(&self) -> bool {
        self.controller().is_some_and(Controller::is_kraft)
    }
}

/// A node that was asked for its versions.
#[derive(Clone, Debug)]
pub struct Node {
    /// Its id; `None` when only its address is known.
    pub id: Option<i32>,
    /// Address of the node.
    pub address: String,
    /// True if it was named as a controller.
    pub is_controller: bool,
    /// Response of the node, or the reason for the failure.
    pub seen: Result<KafkaNode, String>,
    /// True if it rejected the login or the certificate.
    pub is_refusing: bool,
}

impl Node {
    /// Returns true if it answers, or refuses to.
    pub fn is_running(&self) -> bool {
        self.seen.is_ok() || self.is_refusing
    }

    /// Returns true if it answers, but lists no broker.
    pub fn lacks_metadata(&self) -> bool {
        self.seen.as_ref().is_ok_and(|seen| seen.lacks_metadata)
    }

    /// Returns true if it answers in ZooKeeper mode, without the migration flag.
    pub fn has_old_settings(&self) -> bool {
        self.seen.as_ref().is_ok_and(|seen| seen.mode() == Mode::ZooKeeper && !seen.is_migration_ready)
    }

    /// Its id, or its address.
    pub fn name(&self) -> String {
        self.id.map_or_else(|| self.address.clone(), |id| id.to_string())
    }
}

/// The controllers' quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quorum {
    /// Leader of the quorum; `None` if there is none or no controller responds.
    pub leader: Option<i32>,
    /// The leader's epoch.
    pub epoch: Option<i32>,
    /// Offset below which the metadata is committed.
    pub high_watermark: Option<i64>,
    /// Voters that do not follow.
    pub absent: Vec<i32>,
    /// Refusal of the controllers to describe the quorum, as a sentence. The leader is then unknown.
    pub refusal: Option<String>,
}

/// Partition health as reported by the brokers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Health {
    /// Unhealthy partitions, as `topic-0`, with the replicas that are not in sync: all of them if there is no leader.
    pub out_of_sync: Vec<(String, Vec<i32>)>,
    /// Reason why the brokers may have omitted topics.
    pub hidden: Option<String>,
}
