//! Settings of an Apache Kafka broker for a dev cluster: from a `server.properties`, or from `KAFKA_*` variables.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kr_devcluster::is_deployment_property;
use kr_kafka::properties::{Properties, has_placeholder};
use kr_text::env_file::Variables;
use kr_text::settings_file::SettingsFile;

use crate::error::InterchangeError;

/// Property that makes brokers answer as in ZooKeeper mode. Apache Kafka does not have it.
pub(crate) const ZOOKEEPER_COMPATIBLE: &str = "kr.zookeeper.compatible";

/// Settings of a broker, sorted by what a dev cluster does with them.
#[derive(Debug, Default)]
pub struct ForeignSettings {
    /// Name of their source for messages, such as the path of a file.
    pub source: String,
    /// Properties for all nodes.
    pub properties: BTreeMap<String, String>,
    /// Names of those that describe ids, directories, listeners or logins.
    pub own: BTreeSet<String>,
    /// Names of those that the nodes do not know.
    pub unknown: BTreeSet<String>,
    /// Names of those whose value has a placeholder such as `${env:NAME}`.
    pub unresolved: BTreeSet<String>,
    /// Names of the variables that have no effect in the image for which they were written.
    pub ignored: BTreeSet<String>,
}

impl ForeignSettings {
    /// Reads a properties file, an env file, or the first broker in a Compose file.
    ///
    /// # Errors
    /// Fails if the file cannot be read, has no setting of a broker, or has an invalid value.
    pub fn of_file(path: &Path, shell: &Variables) -> Result<Self, InterchangeError> {
        let refused = |reason: String| {
            InterchangeError::refused(reason, "name a server.properties, an env file or a Compose file")
        };
        let nodes = SettingsFile::read_with_services(path, shell)
            .and_then(Properties::nodes_in)
            .map_err(|error| refused(format!("{error}: {}", error.source)))?;
        let broker =
            nodes.iter().find(|node| node.get("process.roles") != Some("controller")).or(nodes.first());
        let settings =
            broker.map(|broker| Self::sort(broker, is_deployment_property)).transpose()?.unwrap_or_default();
        if settings.properties.is_empty() && settings.own.is_empty() && settings.unresolved.is_empty() {
            return Err(refused(format!("{} has no settings of a broker", path.display())));
        }
        Ok(settings)
    }

    /// Converts the `KAFKA_*` variables among these. Empty ones count as not set.
    ///
    /// # Errors
    /// Fails if a value is invalid.
    pub fn of_variables(mut variables: Variables) -> Result<Self, InterchangeError> {
        variables.retain(|_, value| !value.is_empty());
        Self::sort(&Properties::of_variables("the environment", variables), is_deployment_property)
    }

    /// Sorts settings. Those for which `is_own` is true are skipped, whatever their value.
    pub(crate) fn sort(found: &Properties, is_own: fn(&str) -> bool) -> Result<Self, InterchangeError> {
        let ignored = found.ignored_variables().into_iter().map(str::to_owned).collect();
        let mut settings = Self { source: found.name.clone(), ignored, ..Self::default() };
        for (key, _) in found.entries() {
            let value = found.get(key).unwrap_or_default();
            let skipped = match kr_node::check_property(key, value) {
                _ if is_own(key) => &mut settings.own,
                Err(None) => &mut settings.unknown,
                _ if has_placeholder(value) => &mut settings.unresolved,
                Err(Some(reason)) => {
                    let reason = format!("cannot use {}: {reason}", found.name);
                    return Err(InterchangeError::refused(
                        reason,
                        "correct the value, or remove the setting",
                    ));
                }
                Ok(_) => {
                    settings.properties.insert(key.to_owned(), value.to_owned());
                    continue;
                }
            };
            skipped.insert(key.to_owned());
        }
        Ok(settings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_bytes(bytes: &[u8]) -> Result<ForeignSettings, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, bytes).unwrap();
        ForeignSettings::of_file(file.path(), &Variables::new()).map_err(|error| error.to_string())
    }

    fn names(set: &BTreeSet<String>) -> Vec<&str> {
        set.iter().map(String::as_str).collect()
    }

    #[test]
    fn file_from_windows_is_sorted_into_used_and_skipped_settings() {
        let text = "\u{feff}num.partitions=1\r\nnum.partitions = 6 \r\nnode.id=7\r\nlog.dirs=C:\\\\data\r\n\
            ssl.keystore.password=x\r\nzookeeper.connect=zk\r\nlog.retention.ms=${env:KEEP}\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &utf16] {
            let settings = of_bytes(bytes).unwrap();
            assert_eq!(settings.properties, [("num.partitions".to_owned(), "6".to_owned())].into());
            assert_eq!(names(&settings.own), ["log.dirs", "node.id", "ssl.keystore.password"]);
            assert_eq!(names(&settings.unknown), ["zookeeper.connect"]);
            assert_eq!(names(&settings.unresolved), ["log.retention.ms"]);
        }
    }

    #[test]
    fn invalid_value_and_file_without_broker_settings_are_refused() {
        assert!(of_bytes(b"num.partitions=many").unwrap_err().contains("num.partitions"));
        assert!(of_bytes(b"group.id=billing").unwrap_err().contains("no settings of a broker"));
    }

    #[test]
    fn variables_are_spelled_like_in_the_images() {
        for name in ["KAFKA_NUM_PARTITIONS", "KAFKA_CFG_NUM_PARTITIONS"] {
            let variables =
                [(name, "6"), ("KAFKA_HEAP_OPTS", "-Xmx1G"), ("KAFKA_LOG_RETENTION_MS", ""), ("HOME", "/")];
            let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
            let settings = ForeignSettings::of_variables(variables).unwrap();
            assert_eq!(settings.properties, [("num.partitions".to_owned(), "6".to_owned())].into());
            assert!(settings.unknown.is_empty());
        }
    }
}
