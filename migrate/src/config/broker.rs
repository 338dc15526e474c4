//! A broker's settings in each phase: migration mode, KRaft, and back in ZooKeeper mode.

use kr_kafka::properties::{Properties, listener_prefix};

use super::draft::Draft;
use super::{ACL_AUTHORIZER, Cluster, FLAG, STANDARD_AUTHORIZER};

/// Kafka: `reserved.broker.max.id`, above which ids are generated.
const RESERVED_ID: i32 = 1000;
const NO_ZOOKEEPER: &str = "KRaft nodes do not use ZooKeeper";

/// Settings that are invalid or have no effect in KRaft, with the reason for removing each.
const OLD: [(&str, &str); 8] = [
    ("inter.broker.protocol.version", "replaced by metadata.version"),
    ("control.plane.listener.name", "KRaft rejects it"),
    ("broker.id.generation.enable", "KRaft does not generate ids"),
    ("reserved.broker.max.id", "KRaft does not generate ids"),
    ("leader.imbalance.per.broker.percentage", "it has no effect in KRaft"),
    ("controlled.shutdown.max.retries", "it has no effect in KRaft"),
    ("controlled.shutdown.retry.backoff.ms", "it has no effect in KRaft"),
    ("authorizer.zookeeper.url", NO_ZOOKEEPER),
];

/// Phase C: in migration mode.
pub(super) fn migrating(mut draft: Draft, id: i32, cluster: &Cluster) -> Draft {
    write_id(&mut draft, id, "the migration requires an explicit id");
    draft.add(
        "inter.broker.protocol.version",
        &cluster.version,
        "required until the broker runs in KRaft mode; must match the metadata.version of the controllers",
    );
    draft.set(
        FLAG,
        "true",
        "registers the broker with the controllers; the copy starts with the last broker",
    );
    set_quorum(&mut draft, cluster);
    cluster.channel.add_to(&mut draft, &[]);
    draft
}

fn write_id(draft: &mut Draft, id: i32, why: &'static str) {
    let reserved = draft.get("reserved.broker.max.id").and_then(|max| max.parse().ok());
    // A placeholder is an explicit id too.
    if !draft.properties.is_unresolved("broker.id") {
        draft.set("broker.id", &id.to_string(), why);
    }
    if id > reserved.unwrap_or(RESERVED_ID) {
        let why = "ids this high are only allowed if none are generated";
        draft.set_beside("broker.id.generation.enable", "false", Some("broker.id"), why);
    }
}

/// Sets the properties with which a node finds the controllers.
pub(super) fn set_quorum(draft: &mut Draft, cluster: &Cluster) {
    let why = "addresses of the controllers, identical on every node";
    if cluster.bootstrap.is_none() {
        draft.set("controller.quorum.voters", &super::quorum::list(&cluster.voters), why);
    } else if let Some(servers) = &cluster.bootstrap {
        draft.set("controller.quorum.bootstrap.servers", servers, why);
    }
}

/// Phase F: a KRaft broker. Begins with the settings of phase C.
pub(super) fn kraft(broker: &Properties, id: i32) -> Draft {
    let mut draft = Draft::of(broker);
    draft.replace("broker.id", "node.id", &id.to_string(), "replaces broker.id in KRaft");
    draft.set_beside("process.roles", "broker", Some("node.id"), "switches the broker to KRaft mode");
    leave_zookeeper(&mut draft);
    draft
}

/// Removes the settings that only apply with ZooKeeper.
pub(super) fn leave_zookeeper(draft: &mut Draft) {
    draft.remove_all("zookeeper.", NO_ZOOKEEPER);
    draft.remove_all("authorizer.zookeeper.", NO_ZOOKEEPER);
    draft.remove_all("password.encoder.", "only needed for passwords in ZooKeeper");
    for (key, why) in OLD {
        draft.remove(key, why);
    }
    authorize(draft);
}

/// Replaces the ZooKeeper authorizer with the one that reads the metadata log.
pub(super) fn authorize(draft: &mut Draft) {
    super::confluent::use_kraft_acls(draft);
    if draft.get("authorizer.class.name") == Some(ACL_AUTHORIZER) {
        let why = "AclAuthorizer uses ZooKeeper, StandardAuthorizer uses the metadata log";
        draft.set("authorizer.class.name", STANDARD_AUTHORIZER, why);
    }
}

/// Rollback: the settings from before the migration, with an explicit id. Removes the settings that phase C added.
pub(super) fn restored(broker: &Properties, id: i32, cluster: &Cluster) -> Draft {
    const WHY: &str = "the migration is over for this node";
    let mut draft = Draft::of(broker);
    write_id(&mut draft, id, "explicit id, as during the migration");
    draft.remove(FLAG, WHY);
    for prefix in ["controller.quorum.", "controller.listener.names", "sasl.mechanism.controller.protocol"] {
        draft.remove_all(prefix, WHY);
    }
    draft.remove_all(&listener_prefix(&cluster.channel.name), WHY);
    draft
}
