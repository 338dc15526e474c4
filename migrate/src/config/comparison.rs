//! Compares two configurations of one node, from any phases. Changes that the migration makes are not differences.

use std::collections::BTreeSet;

use kr_kafka::properties::{PROTOCOL_MAP, Properties, has_placeholder, keys, listener_prefix};
use kr_kafka::secrets::is_secret_config;

use super::canonical::{canonical_key, canonical_spelling, canonical_value};
use super::confluent::LINK_METADATA;
use super::effective::is_listener_setting;
use super::kafka2::ADDRESS_KEYS;
use super::principal::DECLARED_PRINCIPAL;
use super::rights::{ALLOW_EVERYONE, SUPER_USERS, super_users};
use super::{FLAG, PROTOCOL_VERSION, without_zookeeper};
use crate::model::Config;
use crate::source::kafka::HIDDEN;

/// Settings that select the mode of a node, or that have no effect in Kafka 3.9.
const IGNORED: [&str; 7] = [
    FLAG,
    DECLARED_PRINCIPAL,
    "broker.id",
    "broker.id.generation.enable",
    "log.message.format.version",
    "node.id",
    "process.roles",
];

/// Facts about the cluster that explain some changes.
pub(crate) struct IntendedChanges<'a> {
    /// Dynamic configs of the node, which the migration may copy into its files.
    pub(crate) dynamic: &'a Config,
    /// Principals of the controllers, which the migration may add to the super users; `None` if they are unknown.
    pub(crate) controllers: Option<&'a BTreeSet<String>>,
}

/// Setting with different values.
#[derive(Debug)]
pub(crate) struct Difference {
    pub(crate) key: String,
    values: [Option<String>; 2],
}

impl Difference {
    /// Describes the value of the first configuration, and that of the other one at a place. Shows no secret.
    pub(crate) fn describe(&self, place: &str) -> String {
        let key = self.key.as_str();
        let [own, other] = self.values.each_ref().map(|value| match value.as_deref() {
            None => "not set",
            Some(value) if !is_secret_config(key, value) && value != HIDDEN => value,
            Some(_) => "set",
        });
        if own == other {
            format!("{key} has another value {place}")
        } else {
            format!("{key} is {own}, but {other} {place}")
        }
    }
}

/// Result of a comparison.
#[derive(Debug, Default)]
pub(crate) struct Comparison {
    pub(crate) differences: Vec<Difference>,
    /// Keys whose values are hidden or unresolved.
    pub(crate) unknown: Vec<String>,
}

/// Compares a file with another configuration of its node. Settings whose equality cannot be decided are listed as unknown.
pub(crate) fn compare(
    file: &Properties,
    baseline: &Properties,
    intended: &IntendedChanges<'_>,
) -> Comparison {
    let pair = [file, baseline];
    let has_left_zookeeper = pair.iter().any(|node| node.is_kraft() && !node.is_true(FLAG));
    let nodes = pair.map(|node| if has_left_zookeeper { without_zookeeper(node) } else { node.clone() });
    // Set if exactly one of the two is from before the migration.
    let original_and_later = match pair.map(is_original) {
        [true, false] => Some((&nodes[0], &nodes[1])),
        [false, true] => Some((&nodes[1], &nodes[0])),
        _ => None,
    };

    let mut comparison = Comparison::default();
    for key in keys_to_compare(pair, &nodes) {
        let values = values_to_compare(&nodes, key);
        let is_hidden = values.iter().flatten().any(|value| value == HIDDEN);
        let written = nodes.each_ref().map(|node| node.written(key));
        let is_written_alike = written[0].is_some() && written[0] == written[1];
        if !is_hidden && (values[0] == values[1] || is_written_alike) {
            continue;
        }
        // Without the setting, a broker uses the version of its release, so that is no difference.
        if key == PROTOCOL_VERSION && values.contains(&None) {
            continue;
        }

        let is_intended = match original_and_later {
            Some((original, later)) if key == SUPER_USERS => adds_only_controllers(original, later, intended),
            _ => is_same_or_dynamic(key, &values, intended.dynamic),
        };
        match is_intended {
            Some(true) => {}
            Some(false) => comparison.differences.push(Difference { key: key.to_owned(), values }),
            None => comparison.unknown.push(key.to_owned()),
        }
    }
    comparison
}

/// Returns the keys of both `nodes` that the migration must not change. `pair` are their complete configurations.
fn keys_to_compare<'a>(pair: [&Properties; 2], nodes: &'a [Properties; 2]) -> BTreeSet<&'a str> {
    let mut names: BTreeSet<&str> =
        nodes.iter().flat_map(Properties::entries).map(|(key, _)| canonical_key(key)).collect();
    // metadata.log.dir defaults to the first log directory, so it can differ although neither file sets it.
    let has_same_directories = canonical_value(pair[0], "log.dirs") == canonical_value(pair[1], "log.dirs");
    if has_same_directories {
        names.insert("metadata.log.dir");
    }

    names.retain(|key| !IGNORED.contains(key) && !ADDRESS_KEYS.contains(key));
    if pair.into_iter().any(is_original) {
        names.retain(|key| !is_only_for_kraft(key, pair));
    }
    names
}

/// Returns the value of a setting on both nodes, in its canonical spelling.
fn values_to_compare(nodes: &[Properties; 2], key: &str) -> [Option<String>; 2] {
    let mut values = nodes.each_ref().map(|node| canonical_value(node, key));
    let is_hidden = values.iter().flatten().any(|value| value == HIDDEN);
    // A broker hides only values that are in its file, so the default is not an equivalent.
    if is_hidden
        && key == ALLOW_EVERYONE
        && let Some(unset) = nodes.iter().position(|node| node.written(key).is_none())
    {
        values[unset] = None;
    }
    values
}

/// Returns true for the settings of a broker before the migration.
fn is_original(node: &Properties) -> bool {
    !node.is_kraft() && !node.is_true(FLAG)
}

/// Returns true for a setting that only matters to a node that uses KRaft controllers.
fn is_only_for_kraft(key: &str, pair: [&Properties; 2]) -> bool {
    const NAMES: &str = "controller.listener.names";
    let mut listeners = pair.into_iter().flat_map(|node| node.list(NAMES));
    [
        NAMES,
        LINK_METADATA,
        "broker.session.timeout.ms",
        "broker.heartbeat.interval.ms",
        "sasl.mechanism.controller.protocol",
    ]
    .contains(&key)
        || ["controller.quorum.", "metadata.log."].iter().any(|prefix| key.starts_with(prefix))
        || listeners.any(|name| key.starts_with(&listener_prefix(name)))
}

/// Judges two values that are spelled differently or hidden. Returns `None` if the result is unknown.
fn is_same_or_dynamic(key: &str, values: &[Option<String>; 2], dynamic: &Config) -> Option<bool> {
    let is_derived = ["advertised.listeners", PROTOCOL_MAP].contains(&key);
    match (dynamic.get(key), values) {
        (Some(value), _) if has_placeholder(value) => None,
        (Some(value), _) if values.contains(&Some(canonical_spelling(key, value.trim()))) => Some(true),
        // The copy may be hidden, or older than the dynamic config. B25 and B28 compare these settings.
        (Some(_), _) if is_listener_setting(key) || keys::is_provider_setting(key) => None,
        _ if is_derived && dynamic.contains_key("listeners") => None,
        (_, [Some(one), Some(other)]) if has_placeholder(one) || has_placeholder(other) => None,
        _ => Some(false),
    }
}

fn adds_only_controllers(
    original: &Properties,
    later: &Properties,
    intended: &IntendedChanges<'_>,
) -> Option<bool> {
    if later.get(SUPER_USERS).is_some()
        && [original, later].iter().any(|node| node.is_unresolved(SUPER_USERS))
    {
        return None;
    }
    let [before, after] = [original, later].map(|node| super_users(node).collect::<BTreeSet<_>>());
    if !before.is_subset(&after) {
        return Some(false);
    }
    let controllers = intended.controllers?;
    Some(after.difference(&before).all(|user| controllers.contains(*user)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BROKER: &str = "broker.id=1\nlisteners=IN://a:1,OUT://a:2\nlistener.security.protocol.map=IN:SSL,OUT:SASL_SSL\n\
        inter.broker.listener.name=IN\nlog.dirs=/a,/b\nzookeeper.connect=x:2181,y:2181/k\nsuper.users=User:a;User:b\n\
        authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nssl.key.password=secret\n";
    const LOGIN: &str = "listener.name.out.plain.sasl.jaas.config";
    const MIGRATING: &str = "zookeeper.metadata.migration.enable=true\ncontroller.listener.names=C\n";

    fn compared(one: &str, other: &str) -> Comparison {
        let nodes = [one, other].map(|more| Properties::parse("n", format!("{BROKER}{more}").as_bytes()));
        let dynamic = Config::from(
            [("num.io.threads", "32"), (LOGIN, "M required;")]
                .map(|(key, value)| (key.to_owned(), value.to_owned())),
        );
        compare(
            &nodes[0],
            &nodes[1],
            &IntendedChanges { dynamic: &dynamic, controllers: Some(&["User:c".to_owned()].into()) },
        )
    }

    #[test]
    fn other_spellings_and_changes_of_the_migration_are_no_difference() {
        for line in [
            "log.dirs=/b/ , //a",
            "log.dir=/unused",
            "log.retention.minutes=10080",
            "advertised.listeners=out://A:2, IN://a:1",
            "listener.security.protocol.map=OUT:sasl_ssl,IN:SSL,UNUSED:SSL",
            "inter.broker.listener.name=in",
            "zookeeper.connect=y,x:2181/k",
            "super.users=User:b; User:a;",
            "allow.everyone.if.no.acl.found=FALSE",
            "num.partitions=01\nlog.cleaner.min.cleanable.ratio=.50\ndelete.topic.enable=True",
            "listener.name.in.ssl.key.password=secret",
            "num.io.threads=32",
            &format!("{MIGRATING}listener.name.c.ssl.client.auth=required\nsuper.users=User:a;User:b;User:c"),
            "process.roles=broker\nauthorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ] {
            let found = compared(line, "");
            assert!(found.differences.is_empty() && found.unknown.is_empty(), "{line}: {found:?}");
        }
    }

    #[test]
    fn changes_of_data_access_and_addresses_are_differences() {
        for line in [
            "log.dirs=/a",
            "log.retention.hours=1",
            "advertised.listeners=IN://a:1",
            "listener.security.protocol.map=IN:SSL,OUT:PLAINTEXT",
            "zookeeper.connect=x:2181,y:2181",
            "authorizer.class.name=",
            "allow.everyone.if.no.acl.found=true",
            "super.users=User:a;User:c",
            "super.users=User:a;User:b;User:d",
            "ssl.key.password=secret2",
            "num.io.threads=2",
            "broker.rack=r",
        ] {
            for mode in ["", MIGRATING] {
                let found = compared(&format!("{mode}{line}"), "").differences;
                assert!(found.len() == 1 && !found[0].describe("").contains("secret"), "{line}: {found:?}");
            }
        }
        let moved = compared(&format!("{MIGRATING}log.dirs=/b,/a"), MIGRATING);
        assert_eq!(moved.differences[0].key, "metadata.log.dir");
    }

    #[test]
    fn hidden_copy_of_a_dynamic_config_is_no_difference() {
        let found = compared("", &format!("{MIGRATING}{LOGIN}={HIDDEN}"));
        assert!(found.differences.is_empty() && found.unknown == [LOGIN], "{found:?}");
    }

    #[test]
    fn hidden_value_is_unknown_unless_the_file_lacks_the_setting() {
        let found = compared("", &format!("{SUPER_USERS}={HIDDEN}\n{ALLOW_EVERYONE}={HIDDEN}"));
        assert_eq!(found.unknown, [SUPER_USERS]);
        assert_eq!(
            found.differences[0].describe("there"),
            format!("{ALLOW_EVERYONE} is not set, but set there")
        );
    }
}
