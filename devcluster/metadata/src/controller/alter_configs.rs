//! IncrementalAlterConfigs (44) and AlterConfigs (33) requests.
//!
//! Brokers validate their own configs before they forward a request, so these are stored unchanged. Changes of loggers
//! are not stored and never reach the controller.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::configs::MIN_ISR;
use kr_kafka::configs::{self, Kind, list};
use kr_kafka::topic_name;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::message::StrBytes;
use kr_wire::messages::incremental_alter_configs_request as incremental;
use kr_wire::messages::{
    AlterConfigsRequest, AlterConfigsResponse, IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse, alter_configs_response, incremental_alter_configs_response,
};
use kr_wire::metadata_records::{ClearElrRecord, ConfigRecord, MetadataRecord};

use super::outcome::collect;
use super::{Call, Controller, Outcome};
use crate::configs::{validate_client_metrics, validate_group, validate_topic};
use crate::image::ResourceType;
use crate::refusal::Refusal;

/// Resource type and name in a request.
type Resource = (i8, StrBytes);

/// New values by key. `None` deletes the key.
type Changes = BTreeMap<String, Option<String>>;

fn invalid_config(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::INVALID_CONFIG, message)
}

fn invalid_request(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::INVALID_REQUEST, message)
}

/// Rejects values that do not fit into a string of the protocol.
pub(super) fn check_length(key: &str, value: &str) -> Result<(), Refusal> {
    if value.len() > i16::MAX as usize {
        return Err(invalid_config(format!(
            "The configuration value of {key} cannot be added because it exceeds the maximum value size of {} bytes.",
            i16::MAX
        )));
    }
    Ok(())
}

impl Controller {
    /// Sets and deletes values, and adds or removes elements of lists. Each resource can succeed or fail separately.
    ///
    /// Errors per resource: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, BROKER_ID_NOT_REGISTERED,
    /// INVALID_TOPIC_EXCEPTION.
    pub fn incremental_alter_configs(
        &mut self,
        request: &IncrementalAlterConfigsRequest,
        _call: Call,
    ) -> Outcome<IncrementalAlterConfigsResponse> {
        let mut records = Vec::new();
        let mut responses = Vec::with_capacity(request.resources.len());
        let named = |r: &incremental::AlterConfigsResource| (r.resource_type, r.resource_name.clone());
        let times = count(request.resources.iter().map(named));
        for resource in &request.resources {
            let key = named(resource);
            let outcome = check_unique_resource(&times, &key)
                .and_then(|kind| check_unique_keys(resource.configs.iter().map(|c| &c.name)).map(|()| kind))
                .and_then(|kind| Ok((kind, self.incremental_changes(kind, &key.1, &resource.configs)?)))
                .and_then(|(kind, changes)| self.change_configs(kind, &key.1, &changes));
            let (code, message) = collect(&mut records, outcome);
            responses.push(
                incremental_alter_configs_response::AlterConfigsResourceResponse::default()
                    .with_error_code(code)
                    .with_error_message(message)
                    .with_resource_type(key.0)
                    .with_resource_name(key.1),
            );
        }
        if request.validate_only {
            records.clear();
        }
        Outcome::atomic(records, IncrementalAlterConfigsResponse::default().with_responses(responses))
    }

    /// Replaces all configs of a resource. Each resource can succeed or fail separately.
    ///
    /// Errors per resource: as for [`incremental_alter_configs`](Self::incremental_alter_configs).
    pub fn alter_configs(
        &mut self,
        request: &AlterConfigsRequest,
        _call: Call,
    ) -> Outcome<AlterConfigsResponse> {
        let mut records = Vec::new();
        let mut responses = Vec::with_capacity(request.resources.len());
        let occurrences = count(request.resources.iter().map(|r| (r.resource_type, r.resource_name.clone())));
        for resource in &request.resources {
            let key = (resource.resource_type, resource.resource_name.clone());
            let outcome = check_unique_resource(&occurrences, &key)
                .and_then(|kind| self.replace_configs(kind, &resource.resource_name, &resource.configs));

            let (code, message) = collect(&mut records, outcome);
            responses.push(
                alter_configs_response::AlterConfigsResourceResponse::default()
                    .with_error_code(code)
                    .with_error_message(message)
                    .with_resource_type(key.0)
                    .with_resource_name(key.1),
            );
        }

        if request.validate_only {
            records.clear();
        }
        Outcome::atomic(records, AlterConfigsResponse::default().with_responses(responses))
    }

    /// Returns the records that set these configs of a resource and delete all its others.
    fn replace_configs(
        &self,
        kind: ResourceType,
        name: &str,
        configs: &[kr_wire::messages::alter_configs_request::AlterableConfig],
    ) -> Result<Vec<MetadataRecord>, Refusal> {
        check_unique_keys(configs.iter().map(|config| &config.name))?;

        let mut changes = Changes::new();
        for config in configs {
            let value = config.value.as_ref().ok_or_else(|| null_value(&config.name))?;
            changes.insert(config.name.to_string(), Some(value.to_string()));
        }
        for old in self.image.configs().resource(kind, name).into_iter().flat_map(BTreeMap::keys) {
            changes.entry(old.clone()).or_insert(None);
        }
        self.change_configs(kind, name, &changes)
    }

    /// Converts the operations of a request to new values.
    fn incremental_changes(
        &self,
        kind: ResourceType,
        name: &str,
        operations: &[incremental::AlterableConfig],
    ) -> Result<Changes, Refusal> {
        let mut changes = Changes::new();
        for operation in operations {
            let key = operation.name.to_string();
            let value = || operation.value.as_deref().ok_or_else(|| null_value(&key));
            let changed = match operation.config_operation {
                0 => Some(value()?.to_owned()),
                1 => None,
                2 | 3 => {
                    let Some(known) = key_of(kind, &key).filter(|k| k.kind == Kind::List) else {
                        return Err(invalid_config(format!(
                            "Can't append or subtract on {key}: its type is not LIST"
                        )));
                    };
                    let own = self.image.configs().get(kind, name, &key);
                    let old = own.or(known.default).unwrap_or_default();
                    Some(edit_list(old, value()?, operation.config_operation == 2))
                }
                other => return Err(invalid_request(format!("unknown operation {other} for {key}"))),
            };
            changes.insert(key, changed);
        }
        Ok(changes)
    }

    /// Validates the resulting configs of a resource, and returns the records for the changes.
    fn change_configs(
        &self,
        kind: ResourceType,
        name: &str,
        changes: &Changes,
    ) -> Result<Vec<MetadataRecord>, Refusal> {
        let current = self.image.configs().resource(kind, name).cloned().unwrap_or_default();
        let wanted = with_changes(&current, changes)?;

        // As in Kafka, a missing topic is reported only if the values are valid.
        let missing_topic = match self.check_resource(kind, name) {
            Ok(()) => None,
            Err(refusal) if refusal.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Some(refusal),
            Err(refusal) => return Err(refusal),
        };
        self.validate(kind, name, (&current, &wanted), changes)?;
        if let Some(refusal) = missing_topic {
            return Err(refusal);
        }

        let mut records: Vec<MetadataRecord> = Vec::new();
        for (key, value) in changes {
            // A broker gets a record even for an unchanged value, because that makes it reload its key stores.
            if kind == ResourceType::Broker || current.get(key) != value.as_ref() {
                let record = ConfigRecord {
                    resource_type: kind.to_wire(),
                    resource_name: name.to_owned(),
                    name: key.clone(),
                    value: value.clone(),
                };
                records.push(record.into());
            }
        }

        let min_isr_changed = current.get(MIN_ISR) != wanted.get(MIN_ISR);
        if min_isr_changed && self.image.elr_enabled() {
            // The set of eligible leader replicas depends on this minimum, so it is cleared. An empty name means all topics.
            let topic_name = if kind == ResourceType::Topic { name.to_owned() } else { String::new() };
            records.push(ClearElrRecord { topic_name }.into());
        }
        Ok(records)
    }

    /// Validates the configs that a resource would have after the changes.
    fn validate(
        &self,
        kind: ResourceType,
        name: &str,
        (current, wanted): (&BTreeMap<String, String>, &BTreeMap<String, String>),
        changes: &Changes,
    ) -> Result<(), Refusal> {
        match kind {
            ResourceType::Topic => {
                let is_removed = |name: &str| configs::REMOVED_TOPIC_KEYS.iter().any(|key| key.name == name);
                let mut checked = wanted.clone();
                checked.retain(|name, value| !is_removed(name) || current.get(name) != Some(value));
                validate_topic(&checked, &self.scope()).map_err(|e| invalid_config(e.to_string()))?;
            }
            ResourceType::Group => {
                validate_group(wanted, &self.scope()).map_err(|e| invalid_config(e.to_string()))?;
            }
            ResourceType::ClientMetrics => validate_client_metrics(wanted)?,
            ResourceType::Broker => self.check_min_isr(name, changes)?,
            ResourceType::BrokerLogger => {
                return Err(invalid_request("loggers have no stored configuration"));
            }
        }
        Ok(())
    }

    /// Checks that the name of a resource is valid, and that a topic or node exists. An empty name means the defaults,
    /// which only brokers have.
    fn check_resource(&self, kind: ResourceType, name: &str) -> Result<(), Refusal> {
        match kind {
            ResourceType::Topic => {
                if name.is_empty() {
                    return Err(invalid_request("Default topic resources are not allowed."));
                }
                topic_name::check(name)
                    .map_err(|e| Refusal::new(ErrorCode::INVALID_TOPIC_EXCEPTION, e.to_string()))?;
                match self.image.topic_by_name(name) {
                    Some(_) => Ok(()),
                    None => Err(Refusal::new(
                        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                        format!("The topic '{name}' does not exist."),
                    )),
                }
            }
            ResourceType::Broker if name.is_empty() => Ok(()),
            ResourceType::Broker => match name.parse::<i32>() {
                Ok(id) if id >= 0 => {
                    let id = NodeId(id);
                    if self.image.broker(id).is_none() && self.image.controller(id).is_none() {
                        return Err(Refusal::new(
                            ErrorCode::BROKER_ID_NOT_REGISTERED,
                            format!("node {id} is not registered"),
                        ));
                    }
                    Ok(())
                }
                _ => Err(invalid_request(format!("Unable to parse broker name as a base 10 number: {name}"))),
            },
            ResourceType::Group | ResourceType::ClientMetrics if name.is_empty() => {
                Err(invalid_request("Default resources of this type are not allowed."))
            }
            ResourceType::Group | ResourceType::ClientMetrics | ResourceType::BrokerLogger => Ok(()),
        }
    }

    /// With ELR, `min.insync.replicas` must be equal on all brokers (KIP-966).
    fn check_min_isr(&self, name: &str, changes: &Changes) -> Result<(), Refusal> {
        match changes.get(MIN_ISR) {
            Some(_) if self.image.elr_enabled() && !name.is_empty() => {
                Err(invalid_config(format!("Broker-level {MIN_ISR} cannot be altered while ELR is enabled.")))
            }
            Some(None) if self.image.elr_enabled() => Err(invalid_config(format!(
                "Cluster-level {MIN_ISR} cannot be removed while ELR is enabled."
            ))),
            Some(Some(value)) if !value.trim().parse::<i32>().is_ok_and(|min| min >= 1) => {
                Err(invalid_config(format!("invalid value {value} for {MIN_ISR}: it must be at least 1")))
            }
            _ => Ok(()),
        }
    }
}

/// Returns the configs of a resource after the changes. Rejects values that are too long.
fn with_changes(
    current: &BTreeMap<String, String>,
    changes: &Changes,
) -> Result<BTreeMap<String, String>, Refusal> {
    let mut configs = current.clone();
    for (key, value) in changes {
        if let Some(value) = value {
            check_length(key, value)?;
            configs.insert(key.clone(), value.clone());
        } else {
            configs.remove(key);
        }
    }
    Ok(configs)
}

fn count(resources: impl Iterator<Item = Resource>) -> BTreeMap<Resource, usize> {
    let mut times = BTreeMap::new();
    for resource in resources {
        *times.entry(resource).or_default() += 1;
    }
    times
}

/// Returns the type of a resource. Rejects resources that the request contains twice.
fn check_unique_resource(
    times: &BTreeMap<Resource, usize>,
    resource: &Resource,
) -> Result<ResourceType, Refusal> {
    if times.get(resource).is_some_and(|count| *count > 1) {
        return Err(invalid_request("Each resource must appear at most once."));
    }
    ResourceType::from_wire(resource.0)
        .ok_or_else(|| invalid_request(format!("unknown resource type {}", resource.0)))
}

/// Rejects a resource if the request contains a key twice, because the result would depend on the order.
fn check_unique_keys<'a>(mut keys: impl Iterator<Item = &'a StrBytes>) -> Result<(), Refusal> {
    let mut seen = BTreeSet::new();
    match keys.all(|key| seen.insert(key.as_str())) {
        true => Ok(()),
        false => Err(invalid_request("Error due to duplicate config keys")),
    }
}

fn null_value(key: &str) -> Refusal {
    invalid_request(format!("Null value not supported for: {key}"))
}

fn key_of(kind: ResourceType, name: &str) -> Option<&'static configs::Key> {
    match kind {
        ResourceType::Topic => configs::topic_key(name),
        ResourceType::Broker | ResourceType::BrokerLogger => configs::broker_key(name),
        ResourceType::Group => configs::GROUP_KEYS.iter().find(|k| k.name == name),
        ResourceType::ClientMetrics => configs::CLIENT_METRICS_KEYS.iter().find(|k| k.name == name),
    }
}

/// Adds elements that the list does not contain, or removes elements from it.
fn edit_list(old: &str, elements: &str, append: bool) -> String {
    let mut result: Vec<&str> = list(old).collect();
    if !append {
        // Kafka does not trim these elements, so one with blanks removes nothing.
        let removed: BTreeSet<&str> = elements.split(',').collect();
        result.retain(|present| !removed.contains(present));
        return result.join(",");
    }

    let mut present: BTreeSet<&str> = result.iter().copied().collect();
    result.extend(list(elements).filter(|element| present.insert(element)));
    result.join(",")
}

#[cfg(test)]
mod tests {
    use super::edit_list;

    #[test]
    fn append_skips_existing_elements_and_subtract_removes_them() {
        assert_eq!(edit_list("compact", "compact, delete", true), "compact,delete");
        assert_eq!(edit_list("", "a", true), "a");
        assert_eq!(edit_list("a,b,c", "b,d", false), "a,c");
        assert_eq!(edit_list("a,b", "a, b", false), "b");
    }
}
