//! Descriptions of configs for DescribeConfigs: all keys of a resource with their values, sources and synonyms.

use std::collections::BTreeMap;

use kr_kafka::configs::{
    CLIENT_METRICS_KEYS, GROUP_KEYS, Key, REMOVED_TOPIC_KEYS, TOPIC_KEYS, Update, broker_key, broker_keys,
    described_form, listener_key,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::message::StrBytes;
use kr_wire::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsSynonym};

use super::Scope;
use super::scope::{BROKER_TIERS, Source, broker_names, convert_unit};
use crate::image::ResourceType;
use crate::refusal::Refusal;

/// Options of a DescribeConfigs request.
#[derive(Clone, Copy, Debug, Default)]
pub struct DescribeOptions<'a> {
    /// Requested keys. `None` for all.
    pub keys: Option<&'a [StrBytes]>,
    /// True to include synonyms.
    pub synonyms: bool,
    /// True to include the documentation of keys.
    pub documentation: bool,
}

impl DescribeOptions<'_> {
    fn includes(&self, name: &str) -> bool {
        self.keys.is_none_or(|keys| keys.is_empty() || keys.iter().any(|k| &**k == name))
    }

    fn documentation(&self, key: Option<&Key>) -> Option<StrBytes> {
        if !self.documentation {
            return None;
        }
        let key = key?;
        let remark = if key.has_effect { "" } else { " Accepted for compatibility; has no effect here." };
        Some(StrBytes::from(format!("{}{remark}", key.doc)))
    }
}

type Synonym = (String, Option<String>, Source);

fn synonym_result((name, value, source): Synonym) -> DescribeConfigsSynonym {
    DescribeConfigsSynonym::default()
        .with_name(StrBytes::from(name))
        .with_value(value.map(StrBytes::from))
        .with_source(source as i8)
}

fn result(
    name: &str,
    value: Option<String>,
    source: Source,
    synonyms: Vec<Synonym>,
    key: Option<&Key>,
    options: &DescribeOptions<'_>,
) -> DescribeConfigsResourceResult {
    // An unknown key may contain a secret.
    let sensitive = key.is_none_or(Key::is_sensitive);
    let shown_value = if sensitive { None } else { value };
    let listed = if options.synonyms { synonyms } else { Vec::new() };
    DescribeConfigsResourceResult::default()
        .with_name(StrBytes::from(name.to_owned()))
        .with_value(shown_value.map(StrBytes::from))
        .with_config_source(source as i8)
        .with_is_sensitive(sensitive)
        .with_synonyms(listed.into_iter().map(synonym_result).collect())
        .with_config_type(key.map_or(0, |k| k.kind as i8))
        .with_documentation(options.documentation(key))
}

/// Returns true if a broker key is described as read-only. Kafka includes the keys of listeners and plugins, although
/// they can be changed.
fn is_read_only(name: &str) -> bool {
    broker_key(name).is_none_or(|key| key.update == Update::ReadOnly)
}

impl<'a> Scope<'a> {
    /// Returns the values of a broker key and its synonyms from all sources, in order of precedence.
    ///
    /// Like a Kafka broker, omits values of synonyms that take precedence over the first value of the key itself.
    fn synonyms(&self, key: &'a str, sensitive: bool) -> Vec<Synonym> {
        let names = broker_names(key);
        let mut found = Vec::new();
        for tier in BROKER_TIERS {
            for name in &names {
                if let Some(value) = self.in_tier(tier, name) {
                    found.push(((*name).to_owned(), (!sensitive).then(|| value.to_owned()), tier));
                }
            }
        }
        found.into_iter().skip_while(|(name, ..)| name != key).collect()
    }

    /// Describes the keys of a resource, each with its own value before the `synonyms`.
    fn describe_keys(
        &self,
        (kind, name, own_source): (ResourceType, &str, Source),
        keys: &[Key],
        options: &DescribeOptions<'_>,
        synonyms: impl Fn(&Key) -> Vec<Synonym>,
    ) -> Vec<DescribeConfigsResourceResult> {
        let keys = keys.iter().filter(|key| options.includes(key.name));
        keys.map(|key| {
            let mut synonyms = synonyms(key);
            if let Some(own) = self.configs.get(kind, name, key.name) {
                synonyms.insert(0, (key.name.to_owned(), Some(described_form(key, own)), own_source));
            }
            let source = synonyms.first().map_or(Source::Default, |s| s.2);
            let value = match (kind, synonyms.first()) {
                // A synonym could have another unit.
                (ResourceType::Topic, _) => Some(self.topic(name, key.name)),
                (_, Some((_, value, _))) => value.clone(),
                (_, None) => key.default.map(str::to_owned),
            };
            let value = value.map(|value| described_form(key, &value));
            result(key.name, value, source, synonyms, Some(key), options)
        })
        .collect()
    }

    /// Describes all keys of a topic. The topic must exist.
    pub fn describe_topic(
        &self,
        topic: &str,
        options: &DescribeOptions<'_>,
    ) -> Vec<DescribeConfigsResourceResult> {
        let mut described =
            self.describe_keys((ResourceType::Topic, topic, Source::Topic), TOPIC_KEYS, options, |key| {
                key.synonyms.first().map(|first| self.synonyms(first, false)).unwrap_or_default()
            });
        for key in REMOVED_TOPIC_KEYS.iter().filter(|key| options.includes(key.name)) {
            if let Some(value) = self.configs.get(ResourceType::Topic, topic, key.name) {
                let synonyms = vec![(key.name.to_owned(), Some(value.to_owned()), Source::Topic)];
                described.push(result(
                    key.name,
                    Some(value.to_owned()),
                    Source::Topic,
                    synonyms,
                    Some(key),
                    options,
                ));
            }
        }
        described
    }

    /// Describes all keys of this node. Includes unknown keys that were set dynamically. Keys that only `kr dev` has are
    /// described if the request names them.
    pub fn describe_broker(&self, options: &DescribeOptions<'_>) -> Vec<DescribeConfigsResourceResult> {
        let listed = broker_keys().map(|key| key.name);
        let own = self.configs.resource(ResourceType::Broker, &self.node.to_string());
        let all = self.configs.resource(ResourceType::Broker, "");
        let set = own.into_iter().chain(all).flat_map(|values| values.keys().map(String::as_str));
        let mut others: Vec<&str> = set.filter(|name| broker_keys().all(|key| key.name != *name)).collect();
        let named = options.keys.into_iter().flatten().filter(|name| name.starts_with("kr."));
        others.extend(named.filter_map(|name| broker_key(name)).map(|key| key.name));
        // Kafka also lists these if they are set, but hides their values. `kr acl can` depends on them.
        let of_authorizer = ["allow.everyone.if.no.acl.found", "super.users"];
        others.extend(of_authorizer.into_iter().filter(|name| self.static_config.contains_key(*name)));
        others.sort_unstable();
        others.dedup();
        listed
            .chain(others)
            .filter(|name| options.includes(name))
            .map(|name| self.broker_entry(name, options))
            .collect()
    }

    fn broker_entry(&self, name: &'a str, options: &DescribeOptions<'_>) -> DescribeConfigsResourceResult {
        let key = broker_key(listener_key(name).unwrap_or(name));
        let synonyms = self.synonyms(name, key.is_none_or(Key::is_sensitive));
        let source = synonyms.first().map_or(Source::Default, |s| s.2);
        // Value of the key itself. A synonym could have another unit.
        let value = BROKER_TIERS.iter().find_map(|tier| self.in_tier(*tier, name));
        // Only the keys without a listener prefix are parsed.
        let value = value
            .map(|value| broker_key(name).map_or_else(|| value.to_owned(), |key| described_form(key, value)));
        result(name, value, source, synonyms, key, options).with_read_only(is_read_only(name))
    }

    /// Describes the dynamic defaults for all brokers.
    pub fn describe_broker_defaults(
        &self,
        options: &DescribeOptions<'_>,
    ) -> Vec<DescribeConfigsResourceResult> {
        let set = self.configs.resource(ResourceType::Broker, "");
        set.into_iter()
            .flatten()
            .filter(|(name, _)| options.includes(name))
            .map(|(name, value)| {
                let mut synonyms = self.synonyms(name, broker_key(name).is_none_or(Key::is_sensitive));
                synonyms.retain(|(.., source)| *source == Source::DefaultBroker);
                let key = broker_key(name);
                result(name, Some(value.clone()), Source::DefaultBroker, synonyms, key, options)
                    .with_read_only(is_read_only(name))
            })
            .collect()
    }

    /// Describes all keys of a group. The defaults come from the broker keys with the same name and the prefix
    /// `group.`.
    fn describe_group(
        &self,
        group: &str,
        options: &DescribeOptions<'_>,
    ) -> Vec<DescribeConfigsResourceResult> {
        self.describe_keys((ResourceType::Group, group, Source::Group), GROUP_KEYS, options, |key| {
            let name = if key.name == "streams.assignor.name" { "streams.assignors" } else { key.name };
            let of_broker = |broker: &&Key| broker.name.strip_prefix("group.") == Some(name);
            match (broker_keys().find(of_broker), key.default) {
                (Some(broker), _) => self.synonyms(broker.name, false),
                (None, Some(default)) => {
                    vec![(key.name.to_owned(), Some(default.to_owned()), Source::Default)]
                }
                (None, None) => Vec::new(),
            }
        })
    }

    /// Describes a resource for DescribeConfigs. The caller checks that a topic exists.
    ///
    /// # Errors
    /// INVALID_REQUEST for another broker, an empty name, or a type that this node does not describe.
    pub fn describe(
        &self,
        resource_type: i8,
        name: &str,
        options: &DescribeOptions<'_>,
    ) -> Result<Vec<DescribeConfigsResourceResult>, Refusal> {
        let invalid = |message: String| Refusal::new(ErrorCode::INVALID_REQUEST, message);
        match ResourceType::from_wire(resource_type) {
            Some(ResourceType::Topic) => Ok(self.describe_topic(name, options)),
            Some(ResourceType::Broker) if name.is_empty() => Ok(self.describe_broker_defaults(options)),
            Some(ResourceType::Broker) => match name.parse().map(NodeId) {
                Ok(id) if id == self.node => Ok(self.describe_broker(options)),
                Ok(_) => Err(invalid(format!(
                    "Unexpected broker id, expected {} or empty string, but received {name}",
                    self.node
                ))),
                Err(_) => Err(invalid(format!("Broker id must be an integer, but it is: {name}"))),
            },
            Some(ResourceType::Group | ResourceType::ClientMetrics) if name.is_empty() => {
                Err(invalid("the name of the resource is empty".to_owned()))
            }
            Some(ResourceType::Group) => Ok(self.describe_group(name, options)),
            Some(ResourceType::ClientMetrics) => {
                let resource = (ResourceType::ClientMetrics, name, Source::ClientMetrics);
                Ok(self.describe_keys(resource, CLIENT_METRICS_KEYS, options, |_| Vec::new()))
            }
            Some(ResourceType::BrokerLogger) => {
                Err(invalid("A dev cluster has no loggers to configure".to_owned()))
            }
            None => Err(invalid(format!("Unsupported resource type: {resource_type}"))),
        }
    }

    /// Returns the effective configs of a topic that is being created, with their sources.
    pub(crate) fn creatable(&self, own: &BTreeMap<String, String>) -> Vec<(&'static Key, String, i8)> {
        let mut keys: Vec<&'static Key> = TOPIC_KEYS.iter().collect();
        keys.sort_by_key(|key| key.name);
        keys.into_iter()
            .map(|key| {
                if let Some(value) = own.get(key.name) {
                    return (key, value.clone(), Source::Topic as i8);
                }
                for tier in BROKER_TIERS {
                    for name in key.synonyms {
                        if let Some(value) = self.in_tier(tier, name) {
                            return (key, convert_unit(name, value), tier as i8);
                        }
                    }
                }
                (key, key.default.unwrap_or_default().to_owned(), Source::Default as i8)
            })
            .collect()
    }
}
