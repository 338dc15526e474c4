//! Compares ZooKeeper with the metadata log at one offset.
//!
//! During dual write, `/migration` contains the last offset written to ZooKeeper. The tree and the log replayed to
//! exactly that offset form a consistent cut, so any difference is a fault and not a race. The tree is converted as in
//! Kafka's migration, so that both sides are metadata images.
//!
//! Not compared: directories, registrations of brokers, ids of ACLs, and the epochs of partitions. An epoch is the
//! version of the partition's node at first. Later one write may hold several changes, and an active controller that
//! takes over writes every node again. Order matters for replicas only.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::scram::ScramMechanism;
use kr_kafka::secrets::is_secret_config;
use kr_metadata::image::{Image, Partition, ReplayError, ResourceType};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

use crate::convert::{Outcome, Settings, convert};
use crate::model::{Model, NodeProblem, describe_acl};
use crate::password::is_password;
use crate::secrets::Mask;
use crate::source::metadata_log::MetadataLog;

mod brokers;
mod request;

pub use brokers::BrokerMetadata;
pub use request::request_broker_metadata;

/// A point of the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cut {
    /// Last offset that was written to ZooKeeper.
    pub offset: Offset,
    /// Its epoch.
    pub epoch: LeaderEpoch,
}

/// Reason why no comparison is possible.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VerifyError {
    /// ZooKeeper records no offset of the log.
    #[error("/migration {why}: nothing can be compared")]
    NoCut {
        /// Problem of the node, as a predicate.
        why: String,
    },
    /// The log does not hold the offset.
    #[error(
        "ZooKeeper contains changes up to offset {offset}, but the metadata log contains {start} to {end}"
    )]
    Outside {
        /// The offset of `/migration`.
        offset: Offset,
        /// Log start offset.
        start: Offset,
        /// Log end offset (exclusive).
        end: Offset,
    },
    /// The log has the offset in another epoch: it is not the one that ZooKeeper was written from.
    #[error(
        "/migration has offset {offset} in epoch {epoch}, which is not in this metadata log: it belongs to another quorum"
    )]
    OtherLog {
        /// The offset of `/migration`.
        offset: Offset,
        /// Its epoch there.
        epoch: LeaderEpoch,
    },
    /// A record contradicts those before it.
    #[error("the metadata log is inconsistent: {0}")]
    Replay(#[from] ReplayError),
}

/// Remedy for changes that dual write has missed: a new active controller synchronises everything. Dual write loses
/// changes when it fails, for example when the last quota of a client id or an IP address is deleted.
pub const REPAIR: &str =
    "restart the active controller: the next one writes everything that is missing to ZooKeeper";

/// Difference between the two sides.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Difference {
    /// `topic`, `partition`, `broker config`, ...
    pub kind: &'static str,
    /// Name of the object.
    pub name: String,
    /// Name of the field; empty if the whole object is missing on one side.
    pub field: String,
    /// Value on the other side; `None` if missing. Secrets are replaced by fingerprints.
    pub other: Option<String>,
    /// Value in the metadata log.
    pub kraft: Option<String>,
}

impl Difference {
    /// Returns true for the state of a partition, such as its leader and ISR, which changes with each restart.
    pub fn is_partition_state(&self) -> bool {
        self.kind == PARTITION && !["", REPLICAS].contains(&self.field.as_str())
    }

    /// Returns true for the next block of producer ids, which advances while a cluster runs.
    pub fn is_producer_id_block(&self) -> bool {
        self.kind == PRODUCER_IDS
    }

    fn new((kind, name, field): Key, other: Option<String>, kraft: Option<String>) -> Self {
        Self { kind, name, field, other, kraft }
    }

    fn of_cluster(other: &str, kraft: &str) -> Self {
        let key = ("cluster", "id".to_owned(), String::new());
        Self::new(key, Some(other.to_owned()), Some(kraft.to_owned()))
    }
}

/// Result of a comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Comparison {
    /// Differences between ZooKeeper and the metadata log.
    pub differences: BTreeSet<Difference>,
    /// Differences between brokers and the metadata log.
    pub brokers: BTreeSet<Difference>,
    /// Descriptions of parts that could not be compared.
    pub open: Vec<String>,
    /// Number of objects that were compared, by kind.
    pub compared: BTreeMap<&'static str, usize>,
}

/// The point up to which ZooKeeper agrees with the log.
///
/// # Errors
/// The node does not exist, cannot be read, or the copy has not been made.
pub fn cut(model: &Model) -> Result<Cut, VerifyError> {
    let no_cut = |why: &str| VerifyError::NoCut { why: why.to_owned() };
    let node = model.migration.as_ref().ok_or_else(|| no_cut("does not exist"))?;
    let node = node.as_ref().map_err(|unreadable| no_cut(&unreadable.why))?;
    if node.metadata_offset < 0 {
        return Err(no_cut("has no offset: the metadata has not been copied yet"));
    }
    Ok(Cut { offset: Offset(node.metadata_offset), epoch: LeaderEpoch(node.metadata_epoch) })
}

/// Compares a tree with the log at the offset in `/migration`.
///
/// # Errors
/// There is no such point, or the log does not have it.
pub fn verify(
    model: &Model,
    log: &MetadataLog,
    settings: &Settings,
    mask: &Mask,
) -> Result<Comparison, VerifyError> {
    let cut = cut(model)?;
    let start = log.start();
    let end = log.end;
    if cut.offset + 1 < start || cut.offset >= end {
        return Err(VerifyError::Outside { offset: cut.offset, start, end });
    }
    if !log.has(cut.offset, cut.epoch) {
        return Err(VerifyError::OtherLog { offset: cut.offset, epoch: cut.epoch });
    }

    let kraft = log.image_at(cut.offset + 1)?;
    Ok(compare(model, &kraft, settings, mask))
}

/// Compares a tree with an image.
pub fn compare(model: &Model, kraft: &Image, settings: &Settings, mask: &Mask) -> Comparison {
    let mut comparison = Comparison::default();
    let conversion = convert(model, settings);
    if let Outcome::Aborts(NodeProblem { path, why }) | Outcome::Waits(NodeProblem { path, why }) =
        &conversion.outcome
    {
        comparison.open.push(format!("{path} {why}: Kafka cannot read this tree, so nothing was compared"));
        return comparison;
    }

    let mut zookeeper = Image::new();
    for record in conversion.batches.iter().flatten() {
        if let Err(error) = zookeeper.apply(record) {
            comparison.open.push(format!("the ZooKeeper tree is inconsistent: {error}"));
        }
    }

    comparison.partitions(&zookeeper, kraft);
    comparison.compare_facts(&facts(&zookeeper), &facts(kraft), settings.password_secret.is_some(), mask);
    comparison.producer_ids(model, kraft);
    comparison
}

/// Kind, name and field of a fact.
type Key = (&'static str, String, String);

/// Value of a fact that can only exist or be missing, such as an ACL. It appears in the JSON output.
const PRESENT: &str = "there";

/// Flattens an image into comparable values by kind, name and field. Leaves out partitions and producer ids.
fn facts(image: &Image) -> BTreeMap<Key, String> {
    let mut facts = FactTable::default();
    for topic in image.topics() {
        facts.add("topic", &topic.name, "id", topic.id.to_string());
    }
    for acl in image.acls().values() {
        let (resource, entry) = describe_acl(acl);
        facts.add("acl", &resource, &entry, PRESENT.to_owned());
    }

    facts.add_configs(image, "topic config", ResourceType::Topic);
    facts.add_configs(image, BROKER_CONFIG, ResourceType::Broker);
    facts.add_quotas(image);
    facts.add_credentials(image);
    facts.add_tokens(image);
    facts.0
}

/// Collects the facts of an image.
#[derive(Default)]
struct FactTable(BTreeMap<Key, String>);

impl FactTable {
    fn add(&mut self, kind: &'static str, name: &str, field: &str, value: String) {
        self.0.insert((kind, name.to_owned(), field.to_owned()), value);
    }

    fn add_configs(&mut self, image: &Image, kind: &'static str, resource: ResourceType) {
        for name in image.configs().names(resource) {
            let shown = if name.is_empty() { "<default>" } else { name };
            for (key, value) in image.configs().resource(resource, name).into_iter().flatten() {
                self.add(kind, shown, key, value.clone());
            }
        }
    }

    fn add_quotas(&mut self, image: &Image) {
        for (entity, values) in image.quotas() {
            let name = quota_entity(entity.iter().map(|(kind, name)| (kind, name)));
            for (key, value) in values {
                self.add("quota", &name, key, value.to_string());
            }
        }
    }

    fn add_credentials(&mut self, image: &Image) {
        for ((mechanism, user), credential) in image.scram() {
            let value = format!(
                "{:?} {:?} {:?} {}",
                credential.salt, credential.stored_key, credential.server_key, credential.iterations
            );
            self.add(CREDENTIAL, user, ScramMechanism::from_wire(*mechanism).name(), value);
        }
    }

    fn add_tokens(&mut self, image: &Image) {
        for token in image.tokens().values() {
            let mut renewers = token.renewers.clone();
            renewers.sort();

            let fields = [
                ("owner", token.owner.clone()),
                ("requester", token.requester.clone()),
                ("renewers", renewers.join(", ")),
                ("issued", token.issue_timestamp.to_string()),
                ("expires", token.expiration_timestamp.to_string()),
                ("ends", token.max_timestamp.to_string()),
            ];
            for (field, value) in fields {
                self.add("delegation token", &token.token_id, field, value);
            }
        }
    }
}

/// Describes the entity of a quota.
fn quota_entity<'a>(entity: impl Iterator<Item = (&'a String, &'a Option<String>)>) -> String {
    let part = |(kind, name): (&String, &Option<String>)| {
        format!("{kind} {}", name.as_deref().filter(|name| !name.is_empty()).unwrap_or("<default>"))
    };
    entity.map(part).collect::<Vec<_>>().join(", ")
}

/// Kind of a difference in a partition.
const PARTITION: &str = "partition";
/// Field of a partition that lists its replicas.
const REPLICAS: &str = "replicas";
/// Kind of a difference in the block of producer ids.
const PRODUCER_IDS: &str = "producer ids";
/// The kind whose values are secret.
const CREDENTIAL: &str = "scram credential";
const BROKER_CONFIG: &str = "broker config";

impl Comparison {
    /// Compares the cluster id of the controllers, if known, with the one in ZooKeeper.
    pub fn with_cluster(&mut self, model: &Model, controllers: Option<&str>) {
        let (Some(Ok(zookeeper)), Some(controllers)) = (&model.cluster_id, controllers) else { return };
        self.compared.insert("cluster", 1);
        if zookeeper != controllers {
            self.differences.insert(Difference::of_cluster(zookeeper, controllers));
        }
    }

    /// Compares the facts of both sides, counts them, and records the differences with secrets masked. Unless
    /// `can_decode`, passwords are still encrypted on ZooKeeper's side and are reported as not compared.
    fn compare_facts(
        &mut self,
        zookeeper: &BTreeMap<Key, String>,
        kraft: &BTreeMap<Key, String>,
        can_decode: bool,
        mask: &Mask,
    ) {
        let mut uncompared = 0;
        for key in zookeeper.keys().chain(kraft.keys().filter(|key| !zookeeper.contains_key(key))) {
            let in_zookeeper = zookeeper.get(key);
            let in_kraft = kraft.get(key);
            let (kind, _, field) = key;
            *self.compared.entry(kind).or_default() += 1;
            if in_zookeeper == in_kraft {
                continue;
            }

            let is_encrypted = kind.ends_with("config") && is_password(field);
            if is_encrypted && !can_decode && in_zookeeper.is_some() && in_kraft.is_some() {
                uncompared += 1;
                continue;
            }

            let is_hidden_config = *kind == BROKER_CONFIG
                && in_zookeeper.into_iter().chain(in_kraft).any(|value| is_secret_config(field, value));
            let is_secret = is_encrypted || is_hidden_config || *kind == CREDENTIAL;
            let shown = |value: &String| if is_secret { mask.fingerprint(value) } else { value.clone() };
            self.differences.insert(Difference::new(
                key.clone(),
                in_zookeeper.map(shown),
                in_kraft.map(shown),
            ));
        }

        if uncompared > 0 {
            self.open.push(format!(
                "{uncompared} passwords in configurations are encrypted in ZooKeeper, but password.encoder.secret is \
                 not given"
            ));
        }
    }

    fn partitions(&mut self, zookeeper: &Image, kraft: &Image) {
        let names = zookeeper.topics_by_name().chain(kraft.topics_by_name()).map(|topic| &topic.name);
        for name in names.collect::<BTreeSet<_>>() {
            let of = |image: &Image| image.topic_by_name(name).map(|topic| topic.partitions.clone());
            let left = of(zookeeper).unwrap_or_default();
            let right = of(kraft).unwrap_or_default();
            let numbers: BTreeSet<_> = left.keys().chain(right.keys()).collect();
            *self.compared.entry(PARTITION).or_default() += numbers.len();
            for number in numbers {
                let in_zookeeper = left.get(number).map(|partition| &**partition);
                let in_kraft = right.get(number).map(|partition| &**partition);
                self.partition(&format!("{name}-{number}"), in_zookeeper, in_kraft);
            }
        }
    }

    fn partition(&mut self, name: &str, zookeeper: Option<&Partition>, kraft: Option<&Partition>) {
        let key = |field: &str| (PARTITION, name.to_owned(), field.to_owned());
        let (Some(left), Some(right)) = (zookeeper, kraft) else {
            let presence = |side: Option<&Partition>| side.map(|_| PRESENT.to_owned());
            self.differences.insert(Difference::new(key(""), presence(zookeeper), presence(kraft)));
            return;
        };
        for ((field, left), (_, right)) in fields(left).into_iter().zip(fields(right)) {
            if left != right {
                self.differences.insert(Difference::new(key(field), Some(left), Some(right)));
            }
        }
    }

    /// The node has the last block that was allocated, or, once KRaft writes it, the next one.
    fn producer_ids(&mut self, model: &Model, kraft: &Image) {
        let next = kraft.next_producer_id().0;
        let block = model.producer_ids.as_ref().and_then(|block| block.as_ref().ok());
        self.compared.insert(PRODUCER_IDS, 1);
        let is_equal = match block {
            Some(block) => next == block.start || next == block.end.saturating_add(1),
            None => next == 0,
        };
        if !is_equal {
            let key = (PRODUCER_IDS, "/latest_producer_id_block".to_owned(), "next".to_owned());
            let expected = block.map(|block| format!("{} or {}", block.start, block.end.saturating_add(1)));
            self.differences.insert(Difference::new(key, expected, Some(next.to_string())));
        }
    }
}

/// Fields of a partition that are compared.
fn fields(partition: &Partition) -> [(&'static str, String); 7] {
    let list = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let set = |nodes: &[NodeId]| {
        let mut nodes = nodes.to_vec();
        nodes.sort();
        list(&nodes)
    };
    [
        (REPLICAS, list(&partition.replicas)),
        ("adding", set(&partition.adding)),
        ("removing", set(&partition.removing)),
        ("isr", set(&partition.isr)),
        ("leader", partition.leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string())),
        ("leader epoch", partition.leader_epoch.to_string()),
        ("recovering", partition.recovering.to_string()),
    ]
}
