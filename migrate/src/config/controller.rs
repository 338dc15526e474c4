//! Settings of a controller. A controller with a file of its own only gets the settings that it lacks. Any other is
//! derived from the broker on its host, because most settings must match, and the broker's certificate names that host.

use kr_kafka::image::Vendor;
use kr_kafka::properties::{Properties, keys, listener_prefix, login_key};

use super::addresses::normalized;
use super::broker::{authorize, leave_zookeeper, set_quorum};
use super::channel::add_inter_broker_settings;
use super::draft::Draft;
use super::principal::DECLARED_PRINCIPAL;
use super::quorum::host_of;
use super::{Cluster, FLAG, Voter};
use crate::deployment::has_image_of;
use crate::model::Model;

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
const SHARED_PREFIXES: [&str; 5] =
    ["zookeeper.", "confluent.authorizer.", "password.encoder.", "delegation.token.", "config.providers"];

/// Returns the position of the broker on the host of a voter. Several voters on a host take its brokers in turn.
pub(super) fn neighbor(
    brokers: &[&Properties],
    voter: &Voter,
    voters: &[Voter],
    model: Option<&Model>,
) -> Option<usize> {
    let is_on = |broker: &Properties, is_same: &dyn Fn(&str) -> bool| {
        broker
            .advertised_listeners()
            .iter()
            .chain(&broker.bound_listeners())
            .any(|listener| is_same(listener.host))
            || host_of(broker, model).is_some_and(is_same)
    };
    let on_host = |is_same: &dyn Fn(&str) -> bool| -> Vec<usize> {
        (0..brokers.len()).filter(|at| is_on(brokers[*at], is_same)).collect()
    };
    // A certificate may name only one of `localhost` and `127.0.0.1`.
    let mut near = on_host(&|host| host == voter.host);
    if near.is_empty() {
        near = on_host(&|host| normalized(host) == normalized(&voter.host));
    }
    let turn = voters.iter().filter(|other| other.host == voter.host).position(|other| other == voter)?;
    near.get(turn.checked_rem(near.len())?).copied()
}

/// Requires a keystore or Kerberos login for a controller that got that of a broker on another host, if brokers have
/// different ones.
pub(super) fn require_own_identity(draft: &mut Draft, brokers: &[&Properties], host: &str) {
    let listener = brokers[0].inter_broker_listener();
    let kerberos = login_key(listener, "GSSAPI");
    for key in ["ssl.keystore.location", "ssl.keystore.key", &kerberos] {
        let copied = brokers[0].listener_setting(listener, key);
        let is_copied = copied.is_some() && draft.properties.listener_setting(listener, key) == copied;
        if is_copied && brokers.iter().any(|broker| broker.listener_setting(listener, key) != copied) {
            draft.require(
                Some(key),
                format!("{key} for the host {host}, in place of that of {}", brokers[0].name),
            );
        }
    }
    // The principal of one broker is not that of the controller.
    let declared = brokers[0].get(DECLARED_PRINCIPAL);
    let is_copied = draft.get(DECLARED_PRINCIPAL) == declared;
    if is_copied && brokers.iter().any(|broker| broker.get(DECLARED_PRINCIPAL) != declared) {
        draft.remove(DECLARED_PRINCIPAL, "it is the principal of a broker on another host");
    }
}

/// Phase B: a controller made from a broker's settings, ready to migrate.
pub(super) fn derived(mut draft: Draft, voter: &Voter, cluster: &Cluster) -> Draft {
    let broker = &draft.properties.clone();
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
    set_quorum(&mut draft, cluster);
    let directory = directory(broker, voter, cluster);
    for key in OF_BROKERS {
        draft.remove(key, "only brokers use it");
    }
    draft.remove(
        "inter.broker.protocol.version",
        "use --release-version when formatting the controller instead",
    );
    draft.set("log.dirs", &directory, "the metadata log needs its own directory, ideally on its own disk");
    authorize(&mut draft);
    // On the network of the host, these ports belong to the broker.
    if broker.service().is_some_and(|service| service.fields["network_mode"] == "host") {
        draft.properties.remove_monitoring_ports();
    }
    draft
}

fn listen(draft: &mut Draft, broker: &Properties, voter: &Voter, cluster: &Cluster) {
    let name = &cluster.channel.name;
    let kept = [listener_prefix(name), listener_prefix(broker.inter_broker_listener())];
    let is_of_other_listener = |key: &str| {
        let is_of_listener = keys::split_listener(key).is_some() && broker.written(key).is_some();
        is_of_listener && !kept.iter().any(|prefix| key.starts_with(prefix))
    };
    draft.remove_matching(is_of_other_listener, "a controller does not use this listener");
    // Bind like the broker: to one address or to all interfaces.
    let is_bound = broker.listeners("listeners").iter().any(|listener| listener.is_one_address());
    let is_container = broker.variables().is_some();
    let host = if is_bound || is_container { voter.host.as_str() } else { "" };
    let own = format!("{name}://{host}:{}", voter.port);
    draft.set("listeners", &own, "a controller has only the controller listener");
    // Debezium's image would advertise the listener of a broker instead.
    if is_container && !has_image_of(broker, Vendor::Debezium) {
        return draft.remove("advertised.listeners", "container images reject it on a controller");
    }
    let advertised = format!("{name}://{}:{}", voter.host, voter.port);
    draft.set("advertised.listeners", &advertised, "address for other nodes; 3.8 and older reject this key");
}

/// Returns the given directory, that of the image, or a separate one next to the broker's log directory.
fn directory(broker: &Properties, voter: &Voter, cluster: &Cluster) -> String {
    // Debezium's image allows no other directory than its own.
    if let Some(directory) = cluster.directory.as_ref().filter(|_| !has_image_of(broker, Vendor::Debezium)) {
        return directory.replace("{id}", &voter.id.to_string());
    }
    if let Some(image) = broker.known_image() {
        return image.log_directory_of(voter.id);
    }
    let directories = broker.list("log.dirs");
    let first = directories.first().copied().or_else(|| broker.get("log.dir")).unwrap_or(DEFAULT_DIRECTORY);
    format!("{}-controller-{}", first.trim_end_matches('/'), voter.id)
}

/// Phase B from a planned controller's own file: missing settings come from a broker.
pub(super) fn completed(controller: &Properties, broker: &Properties, cluster: &Cluster) -> Draft {
    let mut draft = Draft::of(controller);
    draft.set(FLAG, "true", "must be set at the first start, otherwise the controllers can never migrate");
    let is_shared = |key: &str| {
        SHARED.contains(&key) || SHARED_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) && key != FLAG
    };
    for (key, _) in broker.entries().filter(|(key, _)| is_shared(key)) {
        draft.add(key, broker.written(key).unwrap_or_default(), "must match the brokers");
    }
    add_inter_broker_settings(&mut draft, broker, &cluster.channel.name);
    set_quorum(&mut draft, cluster);
    authorize(&mut draft);
    draft
}

/// Phase G: leaves migration mode. Begins with the settings of phase B.
pub(super) fn finalized(controller: &Properties) -> Draft {
    let mut draft = Draft::of(controller);
    let why = "ends the migration: no way back after such a controller becomes active";
    draft.remove(FLAG, why);
    leave_zookeeper(&mut draft);
    draft
}
