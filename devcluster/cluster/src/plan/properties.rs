//! Checks the Kafka properties that a user sets for a cluster, and has the defaults that depend on the cluster.
//!
//! The check is pure and runs before anything is changed, so that a mistyped property cannot cause `--fresh` to delete
//! data. The node defines the effect of each property.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_node::Listeners;

use crate::plan::error::PlanError;
use crate::state_file::State;

/// Properties that the cluster sets for each node itself, each with the option that influences it.
const OWN: [(&str, &str); 10] = [
    ("broker.id", "--node-ids"),
    ("broker.rack", "--racks"),
    ("cluster.id", "--cluster-id"),
    ("controller.quorum.bootstrap.servers", "--controllers"),
    ("controller.quorum.voters", "--controllers"),
    ("log.dir", "--log-dirs"),
    ("log.dirs", "--log-dirs"),
    ("metadata.log.dir", "--name"),
    ("node.id", "--node-ids"),
    ("process.roles", "--roles"),
];

/// Properties that decide how nodes reach each other and log in. They cannot differ between nodes.
const SHARED: [&str; 9] = [
    "advertised.listeners",
    "authorizer.class.name",
    "controller.listener.names",
    "inter.broker.listener.name",
    "kr.quotas.enforce",
    "listener.security.protocol.map",
    "listeners",
    "security.inter.broker.protocol",
    "super.users",
];

/// Intervals of the tasks that delete old data, with values that pause them: ten years, or the largest possible one.
const PAUSED_RETENTION: [(&str, &str); 3] = [
    ("log.retention.check.interval.ms", "315360000000"),
    ("offsets.retention.check.interval.ms", "315360000000"),
    ("transaction.remove.expired.transaction.cleanup.interval.ms", "2147483647"),
];

/// Returns true if a property in the configuration of another cluster describes its ids, directories, listeners or
/// logins. A dev cluster has its own.
pub fn is_deployment_property(name: &str) -> bool {
    OWN.iter().any(|(own, _)| *own == name)
        || (SHARED.contains(&name) && !["kr.quotas.enforce", "super.users"].contains(&name))
        || ["listener.name.", "sasl.", "ssl."].iter().any(|start| name.starts_with(start))
}

/// Like [`check`], for the properties of a single node.
pub(crate) fn check_of_node(properties: &BTreeMap<String, String>) -> Result<(), PlanError> {
    match properties.keys().find(|name| SHARED.contains(&name.as_str())) {
        Some(name) => Err(PlanError::SharedProperty(name.clone())),
        None => check(properties),
    }
}

/// Rejects properties that are unknown, that the cluster sets itself, or whose value is invalid.
pub(crate) fn check(properties: &BTreeMap<String, String>) -> Result<(), PlanError> {
    for (name, value) in properties {
        if let Some((_, option)) = OWN.iter().find(|(own, _)| own == name) {
            return Err(PlanError::OwnProperty { name: name.clone(), option });
        }
        match kr_node::check_property(name, value) {
            Ok(_) => {}
            Err(None) => return Err(PlanError::UnknownProperty(name.clone())),
            Err(Some(reason)) => return Err(PlanError::PropertyValue { reason }),
        }
    }
    Ok(())
}

/// Returns the listeners that all properties of a cluster define together.
pub(crate) fn listeners(properties: &BTreeMap<String, String>) -> Result<Listeners, PlanError> {
    Listeners::read(properties).map_err(|error| PlanError::PropertyValue { reason: error.to_string() })
}

/// Returns the properties that Kafka has but the nodes ignore.
pub fn without_effect(properties: &BTreeMap<String, String>) -> impl Iterator<Item = &str> {
    let inert = |(name, value): &(&String, &String)| kr_node::check_property(name, value) == Ok(false);
    properties.iter().filter(inert).map(|(name, _)| name.as_str())
}

/// Returns defaults for replication as in production, as far as there are enough brokers.
pub(crate) fn replication_defaults(state: &State) -> BTreeMap<String, String> {
    replication_defaults_for(state.brokers().count())
}

/// Returns the defaults for replication in a cluster with this number of brokers.
pub fn replication_defaults_for(brokers: usize) -> BTreeMap<String, String> {
    let replicas = brokers.min(3);
    let in_sync = if replicas == 3 { 2 } else { 1 };
    let defaults = [
        ("default.replication.factor", replicas),
        ("min.insync.replicas", in_sync),
        ("offsets.topic.replication.factor", replicas),
        ("transaction.state.log.replication.factor", replicas),
        ("transaction.state.log.min.isr", in_sync),
        ("share.coordinator.state.topic.replication.factor", replicas),
        ("share.coordinator.state.topic.min.isr", in_sync),
    ];
    defaults.into_iter().map(|(name, value)| (name.to_owned(), value.to_string())).collect_map()
}

/// Returns a warning if a replication factor in these properties exceeds the number of brokers.
pub fn too_few_brokers(properties: &BTreeMap<String, String>, brokers: usize) -> Option<String> {
    let is_too_high = |(name, value): &(&String, &String)| {
        name.ends_with(".replication.factor")
            && value.trim().parse().is_ok_and(|factor: usize| factor > brokers)
    };
    let settings: Vec<String> =
        properties.iter().filter(is_too_high).map(|(name, value)| format!("{name}={value}")).collect();
    let brokers = kr_text::count::counted(brokers, "broker");
    (!settings.is_empty())
        .then(|| format!("with {brokers}, no topic can be created with {}", settings.join(", ")))
}

/// Returns the defaults that pause retention in a cluster from an import or a snapshot. Its data can be weeks old.
pub(crate) fn import_defaults(state: &State) -> BTreeMap<String, String> {
    if !state.is_imported {
        return BTreeMap::new();
    }
    PAUSED_RETENTION.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect_map()
}

/// Returns the names of the properties that pause retention.
pub(crate) fn paused_intervals() -> impl Iterator<Item = &'static str> {
    PAUSED_RETENTION.into_iter().map(|(name, _)| name)
}

/// Pauses retention, even if the user has set its intervals before.
pub(crate) fn pause_retention(state: &mut State) {
    state.is_imported = true;
    for properties in state.node_properties.values_mut().chain([&mut state.properties]) {
        properties.retain(|name, _| paused_intervals().all(|paused| paused != name));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(name: &str, value: &str) -> Result<(), PlanError> {
        check(&[(name.to_owned(), value.to_owned())].into())
    }

    #[test]
    fn unknown_reserved_and_invalid_properties_are_rejected() {
        assert_eq!(checked("num.partitions", "4"), Ok(()));
        assert_eq!(
            checked("num.partition", "4"),
            Err(PlanError::UnknownProperty("num.partition".to_owned()))
        );
        for real in [
            "super.users=User:admin",
            "listener.name.outer.plain.sasl.jaas.config=X required;",
            "allow.everyone.if.no.acl.found=true",
            "producer.id.expiration.check.interval.ms=500",
            "unstable.api.versions.enable=True",
        ] {
            let (name, value) = real.split_once('=').expect("it has a value");
            assert_eq!(checked(name, value), Ok(()), "{name}");
        }
        assert!(matches!(checked("num.partitions", "many"), Err(PlanError::PropertyValue { .. })));
        let own = PlanError::OwnProperty { name: "node.id".to_owned(), option: "--node-ids" };
        assert_eq!(checked("node.id", "7"), Err(own));
    }

    #[test]
    fn listeners_cannot_differ_between_nodes() {
        let checked = |name: &str, value: &str| check_of_node(&[(name.to_owned(), value.to_owned())].into());
        assert_eq!(checked("num.partitions", "4"), Ok(()));
        assert!(matches!(checked("listeners", "SSL://:1"), Err(PlanError::SharedProperty(_))));
        assert!(matches!(checked("node.id", "7"), Err(PlanError::OwnProperty { .. })));
    }

    #[test]
    fn replication_factor_above_the_number_of_brokers_gives_a_warning() {
        let properties = [("default.replication.factor".to_owned(), "3".to_owned())].into();
        assert_eq!(too_few_brokers(&properties, 3), None);
        assert!(too_few_brokers(&properties, 2).expect("a warning").ends_with("replication.factor=3"));
    }

    #[test]
    fn properties_without_effect_are_listed() {
        let properties =
            [("num.partitions", "4"), ("num.network.threads", "8"), ("log.initial.task.delay.ms", "0")];
        let properties = properties.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        assert_eq!(
            without_effect(&properties).collect::<Vec<_>>(),
            ["log.initial.task.delay.ms", "num.network.threads"]
        );
    }
}
