//! Dynamic configs by resource and key.
//!
//! Static configs and the order of precedence are in `crate::configs`, and defaults in `kr_kafka::configs`.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_maps::SharedMap;
use kr_wire::metadata_records::ConfigRecord;

/// Type of a resource that has configs (`ConfigResource.Type` in requests).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceType {
    /// A topic.
    Topic,
    /// Broker or controller, identified by its id. An empty name means all of them.
    Broker,
    /// Loggers of a broker. They are never stored.
    BrokerLogger,
    /// A client metrics subscription (KIP-714).
    ClientMetrics,
    /// A group.
    Group,
}

impl ResourceType {
    /// Converts the number in a request.
    pub fn from_wire(number: i8) -> Option<Self> {
        match number {
            2 => Some(Self::Topic),
            4 => Some(Self::Broker),
            8 => Some(Self::BrokerLogger),
            16 => Some(Self::ClientMetrics),
            32 => Some(Self::Group),
            _ => None,
        }
    }

    /// Returns the number for a request.
    pub fn to_wire(self) -> i8 {
        match self {
            Self::Topic => 2,
            Self::Broker => 4,
            Self::BrokerLogger => 8,
            Self::ClientMetrics => 16,
            Self::Group => 32,
        }
    }
}

type Values = BTreeMap<String, String>;

/// Returns true if a resource has a TLS config of a listener.
fn has_tls_configs(values: &Values) -> bool {
    values.keys().any(|key| key.starts_with("listener.name.") && key.contains(".ssl."))
}

/// Configs of the resources of one type.
type ValuesByName = SharedMap<Arc<str>, Arc<Values>>;

/// All dynamic configs. Unknown resource types are kept, so that snapshots are complete.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Configs {
    resources: Arc<BTreeMap<i8, ValuesByName>>,
}

impl Configs {
    /// Returns the value of a key.
    pub fn get(&self, kind: ResourceType, name: &str, key: &str) -> Option<&str> {
        self.resource(kind, name)?.get(key).map(String::as_str)
    }

    /// Returns all values of a resource, by key.
    pub fn resource(&self, kind: ResourceType, name: &str) -> Option<&BTreeMap<String, String>> {
        self.resources.get(&kind.to_wire())?.get(name).map(Arc::as_ref)
    }

    /// Returns the names of all resources of a type that have values, in ascending order.
    pub fn names(&self, kind: ResourceType) -> impl Iterator<Item = &str> {
        self.resources.get(&kind.to_wire()).into_iter().flat_map(|by_name| by_name.keys().map(Arc::as_ref))
    }

    /// Sets or deletes a key. Removes resources without keys.
    pub(super) fn replay(&mut self, record: &ConfigRecord) {
        let resources = Arc::make_mut(&mut self.resources);
        let by_name = resources.entry(record.resource_type).or_default();
        match &record.value {
            Some(value) => {
                let values = by_name.get_or_default(record.resource_name.as_str().into());
                Arc::make_mut(values).insert(record.name.clone(), value.clone());
            }
            None => {
                if let Some(values) = by_name.get_mut(record.resource_name.as_str()) {
                    Arc::make_mut(values).remove(&record.name);
                    if values.is_empty() {
                        by_name.remove(record.resource_name.as_str());
                    }
                }
            }
        }
        if by_name.is_empty() {
            resources.remove(&record.resource_type);
        }
    }

    /// Removes the configs of a deleted topic.
    pub(super) fn remove_topic(&mut self, topic: &str) {
        let kind = ResourceType::Topic.to_wire();
        if !self.resources.get(&kind).is_some_and(|by_name| by_name.contains_key(topic)) {
            return;
        }
        let resources = Arc::make_mut(&mut self.resources);
        if let Some(by_name) = resources.get_mut(&kind) {
            by_name.remove(topic);
            if by_name.is_empty() {
                resources.remove(&kind);
            }
        }
    }

    pub(super) fn records(&self) -> impl Iterator<Item = ConfigRecord> {
        let of = |kind: i8, resource: &str, (key, value): (&String, &String)| ConfigRecord {
            resource_type: kind,
            resource_name: resource.to_owned(),
            name: key.clone(),
            value: Some(value.clone()),
        };
        self.resources.iter().flat_map(move |(kind, by_name)| {
            by_name
                .iter()
                .flat_map(move |(name, values)| values.iter().map(move |pair| of(*kind, name, pair)))
        })
    }

    /// Returns all resources of the known types that have values.
    pub(crate) fn resources(&self) -> impl Iterator<Item = (ResourceType, &str)> {
        let kinds = self.resources.keys().filter_map(|kind| ResourceType::from_wire(*kind));
        kinds.flat_map(|kind| self.names(kind).map(move |name| (kind, name)))
    }

    /// Returns true if the configs of a resource differ. For a broker with TLS configs, it is also true if a value was set
    /// again, because it then reloads its key stores.
    pub(crate) fn differs(&self, other: &Self, kind: ResourceType, name: &str) -> bool {
        match (self.resource(kind, name), other.resource(kind, name)) {
            (Some(old), Some(new)) => !std::ptr::eq(old, new) && (old != new || has_tls_configs(old)),
            (old, new) => old.is_some() != new.is_some(),
        }
    }
}
