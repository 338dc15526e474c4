//! Settings of a controller. They are derived from a broker's, because most must match. If the controller has a file,
//! only missing settings are added.

use super::broker::{authorize, leave_zookeeper, set_controllers};
use super::draft::Draft;
use super::{Cluster, FLAG, Voter};
use crate::source::properties::Properties;

/// Kafka's default log directory.
const DEFAULT_DIRECTORY: &str = "/tmp/kafka-logs";

/// Settings of a broker that a controller ignores or rejects.
const OF_BROKERS: [&str; 9] = [
    "broker.rack",
    "early.start.listeners",
    "metadata.log.dir",
    "log.dir",
    "control.plane.listener.name",
    "broker.id.generation.enable",
    "reserved.broker.max.id",
    "leader.imbalance.per.broker.percentage",
    "replica.selector.class",
];

/// Settings to copy from the brokers to the controllers, in addition to those with one of [`SHARED_PREFIXES`].
const SHARED: [&str; 17] = [
    "inter.broker.listener.name",
    "security.inter.broker.protocol",
    "sasl.mechanism.inter.broker.protocol",
    "super.users",
    "allow.everyone.if.no.acl.found",
    "default.replication.factor",
    "num.partitions",
    "min.insync.replicas",
    "unclean.leader.election.enable",
    "auto.leader.rebalance.enable",
    "leader.imbalance.check.interval.seconds",
    "delete.topic.enable",
    "create.topic.policy.class.name",
    "alter.config.policy.class.name",
    "client.quota.callback.class",
    "principal.builder.class",
    "authorizer.class.name",
];
const SHARED_PREFIXES: [&str; 3] = ["zookeeper.", "password.encoder.", "delegation.token."];

/// Step 1: a controller made from a broker's settings, ready to migrate.
pub(super) fn planned(broker: &Properties, voter: &Voter, cluster: &Cluster) -> Draft {
    let mut draft = Draft::of(broker);
    let id = voter.id.to_string();
    let why = "an id that no broker or replica uses";
    let old = if broker.get("broker.id").is_some() { "broker.id" } else { "node.id" };
    if old == "broker.id" {
        draft.replace(old, "node.id", &id, why);
    } else {
        draft.set("node.id", &id, why);
    }
    let why = "controller only: a node cannot have both roles during a migration";
    draft.set_beside("process.roles", "controller", Some("node.id"), why);
    draft.set(FLAG, "true", "must be set at the first start, otherwise the controllers can never migrate");
    listen(&mut draft, broker, voter, cluster);
    set_controllers(&mut draft, cluster);
    let directory = directory(broker, voter, cluster);
    for key in OF_BROKERS {
        draft.remove(key, "this is the id of a broker");
    }
    draft.remove(
        "inter.broker.protocol.version",
        "use --release-version when formatting the controller instead",
    );
    draft.set("log.dirs", &directory, "the metadata log needs its own directory, ideally on its own disk");
    authorize(&mut draft);
    draft
}

fn listen(draft: &mut Draft, broker: &Properties, voter: &Voter, cluster: &Cluster) {
    let name = &cluster.channel.name;
    // Bind like the broker: to one address or to all interfaces.
    let is_bound = broker.listeners("listeners").iter().any(|listener| listener.is_one_address());
    let host = if is_bound { voter.host.as_str() } else { "" };
    let own = format!("{name}://{host}:{}", voter.port);
    draft.set("listeners", &own, "a controller has only the controller listener");
    let advertised = format!("{name}://{}:{}", voter.host, voter.port);
    draft.set("advertised.listeners", &advertised, "address for other nodes; 3.8 and older reject this key");
}

/// Returns a separate directory next to the broker's log directory.
fn directory(broker: &Properties, voter: &Voter, cluster: &Cluster) -> String {
    if let Some(directory) = &cluster.directory {
        return directory.replace("{id}", &voter.id.to_string());
    }
    let directories = broker.list("log.dirs");
    let first = directories.first().copied().or_else(|| broker.get("log.dir")).unwrap_or(DEFAULT_DIRECTORY);
    format!("{}-controller-{}", first.trim_end_matches('/'), voter.id)
}

/// Step 1 from a planned controller's own file: missing settings come from a broker.
pub(super) fn completed(controller: &Properties, broker: &Properties, cluster: &Cluster) -> Draft {
    let mut draft = Draft::of(controller);
    draft.set(FLAG, "true", "must be set at the first start, otherwise the controllers can never migrate");
    let is_shared = |key: &str| {
        SHARED.contains(&key) || SHARED_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) && key != FLAG
    };
    for (key, value) in broker.entries().filter(|(key, _)| is_shared(key)) {
        draft.add(key, value, "must match the brokers");
    }
    set_controllers(&mut draft, cluster);
    authorize(&mut draft);
    draft
}

/// Step 5: leaves migration mode. Begins with the settings of step 1.
pub(super) fn finalized(controller: &Properties) -> Draft {
    let mut draft = Draft::of(controller);
    let why = "ends the migration: no way back after such a controller becomes active";
    draft.remove(FLAG, why);
    leave_zookeeper(&mut draft);
    draft
}
