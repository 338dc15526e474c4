//! Configs of topics, brokers and other resources, with the source of each value.

use std::collections::BTreeMap;
use std::fmt;

use kafka_protocol::messages::DescribeConfigsRequest;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kr_kafka::secrets::has_secret_url;
use kr_kafka::wire_enum;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;
use kr_wire::message::StrBytes;
use kr_wire::messages::DescribeConfigsResponse;
use kr_wire::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};

use super::{all_results, check_code, wire_text};
use crate::Client;
use crate::attempt::Attempt;
use crate::error::Error;
use crate::routing::Route;

/// Maximum number of resources per request. With synonyms and documentation, a topic adds about 20 KB to the response.
const RESOURCES_PER_REQUEST: usize = 500;

/// Maximum number of concurrent requests. Those to one broker wait for each other, within their timeouts.
const REQUESTS_AT_ONCE: usize = 8;

/// Resource with configs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConfigTarget {
    /// A topic.
    Topic(String),
    /// A broker.
    Broker(NodeId),
    /// Dynamic default for all brokers.
    BrokerDefault,
    /// Log levels of a broker.
    BrokerLogger(NodeId),
    /// Subscription to client metrics (KIP-714).
    ClientMetrics(String),
    /// A group (KIP-848).
    Group(String),
}

impl ConfigTarget {
    /// Returns the source of values that are set on the resource itself.
    pub fn own_source(&self) -> ConfigSource {
        match self {
            Self::Topic(_) => ConfigSource::Topic,
            Self::Broker(_) => ConfigSource::Broker,
            Self::BrokerDefault => ConfigSource::BrokerDefault,
            Self::BrokerLogger(_) => ConfigSource::BrokerLogger,
            Self::ClientMetrics(_) => ConfigSource::ClientMetrics,
            Self::Group(_) => ConfigSource::Group,
        }
    }

    /// Describes an operation on this target for errors.
    pub(super) fn attempt(&self, verb: &str) -> Attempt {
        match self {
            Self::Topic(name) => Attempt::on_topic(verb, name),
            Self::Group(name) => Attempt::on_group(verb, name),
            _ => format!("{verb} {self}").into(),
        }
    }

    /// Returns `ConfigResource.Type` and the name in the protocol. The name is empty for the default of all brokers.
    pub fn resource(&self) -> (i8, String) {
        match self {
            Self::Topic(name) => (2, name.clone()),
            Self::Broker(id) => (4, id.to_string()),
            Self::BrokerDefault => (4, String::new()),
            Self::BrokerLogger(id) => (8, id.to_string()),
            Self::ClientMetrics(name) => (16, name.clone()),
            Self::Group(name) => (32, name.clone()),
        }
    }

    /// Returns the node that must answer. Only the broker itself knows its static configs and loggers.
    pub fn route(&self) -> Route<'static> {
        match self {
            Self::Broker(id) | Self::BrokerLogger(id) => Route::Broker(*id),
            _ => Route::Any,
        }
    }
}

impl fmt::Display for ConfigTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topic(name) => write!(f, "topic \"{name}\""),
            Self::Broker(id) => write!(f, "broker {id}"),
            Self::BrokerDefault => f.write_str("all brokers"),
            Self::BrokerLogger(id) => write!(f, "the loggers of broker {id}"),
            Self::ClientMetrics(name) => write!(f, "client metrics subscription \"{name}\""),
            Self::Group(name) => write!(f, "group \"{name}\""),
        }
    }
}

wire_enum! {
    /// Source of a value (`DescribeConfigsResponse.ConfigSource`).
    ConfigSource {
        /// Set on the topic.
        Topic = 1 "topic";
        /// Dynamic config of the broker.
        Broker = 2 "broker";
        /// Dynamic default for all brokers.
        BrokerDefault = 3 "broker-default";
        /// Config file of the broker.
        Static = 4 "static";
        /// Built-in default.
        Default = 5 "default";
        /// Log level of the broker.
        BrokerLogger = 6 "broker-logger";
        /// Set on the subscription to client metrics.
        ClientMetrics = 7 "client-metrics";
        /// Set on the group.
        Group = 8 "group";
        _ = "other";
    }
}

/// Config with its value.
#[derive(Clone, Debug)]
pub struct ConfigEntry {
    /// Its name.
    pub name: String,
    /// Value; `None` if it is secret or not set.
    pub value: Option<String>,
    /// Source of the value.
    pub source: ConfigSource,
    /// True if the value is kept secret.
    pub is_sensitive: bool,
    /// True if it cannot be changed while the node runs.
    pub is_read_only: bool,
    /// All places that define a value, in order of precedence. Only on request.
    pub synonyms: Vec<ConfigSynonym>,
    /// Type such as `boolean`, `int` or `list`. Only from Kafka 2.6 on.
    pub value_type: Option<&'static str>,
    /// Documentation; only on request, from Kafka 2.6 on.
    pub documentation: Option<String>,
}

/// Place that defines a value for a config.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigSynonym {
    /// Name of the config in this place, such as `log.retention.ms` on a broker for `retention.ms` of a topic.
    pub name: String,
    /// Value; `None` if it is secret or not set.
    pub value: Option<String>,
    /// Source of the value.
    pub source: ConfigSource,
}

/// Optional details of configs to request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConfigDetail<'a> {
    /// True to include the values that apply if the config is not set.
    pub synonyms: bool,
    /// True to include the documentation (Kafka 2.6 and newer).
    pub documentation: bool,
    /// Names of the configs to return; all if absent.
    pub keys: Option<&'a [&'a str]>,
}

/// Result of each target.
pub type ConfigResult<T> = Vec<(ConfigTarget, Result<T, Error>)>;

impl Client {
    /// Returns the configs of one resource, ascending by name.
    pub async fn describe_configs(&self, target: &ConfigTarget) -> Result<Vec<ConfigEntry>, Error> {
        let mut described =
            self.describe_all_configs(std::slice::from_ref(target), ConfigDetail::default()).await?;
        described.pop().map_or_else(|| Err(missing_in_response(target)), |(_, result)| result)
    }

    /// Returns the configs of several resources in the given order, each ascending by name.
    ///
    /// Resources that any broker can describe are requested together. Configs of a broker are requested from that broker.
    pub async fn describe_all_configs(
        &self,
        targets: &[ConfigTarget],
        detail: ConfigDetail<'_>,
    ) -> Result<ConfigResult<Vec<ConfigEntry>>, Error> {
        let keys = detail.keys.map(|keys| Vec::from_iter(keys.iter().map(|key| wire_text(key))));
        let mut described = BTreeMap::new();
        for requests in by_route(targets).chunks(REQUESTS_AT_ONCE) {
            let asked = requests.iter().map(|(route, targets)| {
                let client = self.clone();
                let route = *route;
                let targets = Vec::from_iter(targets.iter().copied().cloned());
                let request = DescribeConfigsRequest::default()
                    .with_resources(targets.iter().map(|target| resource(target, keys.clone())).collect())
                    .with_include_synonyms(detail.synonyms)
                    .with_include_documentation(detail.documentation);
                async move { client.describe_configs_at(route, targets, request).await }
            });
            for answer in all_results(asked.collect()).await {
                described.extend(answer?);
            }
        }

        let result = |target: &ConfigTarget| {
            (target.clone(), described.remove(target).unwrap_or_else(|| Err(missing_in_response(target))))
        };
        let results: ConfigResult<Vec<ConfigEntry>> = targets.iter().map(result).collect();
        self.note_denials("configs", results.iter().map(|(_, result)| result));
        Ok(results)
    }

    /// Describes the configs of the targets with one request. If there is only one target, a failure of the request
    /// becomes its result.
    async fn describe_configs_at(
        &self,
        route: Route<'_>,
        targets: Vec<ConfigTarget>,
        request: DescribeConfigsRequest,
    ) -> Result<ConfigResult<Vec<ConfigEntry>>, Error> {
        let what = match targets.as_slice() {
            [one] => format!("describe the configs of {one}"),
            many => format!("describe the configs of {} resources", many.len()),
        };
        let build = |version| {
            request.clone().with_include_documentation(request.include_documentation && version >= 3)
        };

        // Temporary errors are retried only if there is a single resource.
        let check = |response: &DescribeConfigsResponse| match response.results.as_slice() {
            [one] => {
                check_code(ApiKey::DescribeConfigs, what.clone(), one.error_code, one.error_message.as_ref())
            }
            _ => Ok(()),
        };
        let answer = match (self.request(route, &what, build, check).await, targets.as_slice()) {
            (Err(error), [one]) => return Ok(vec![(one.clone(), Err(error))]),
            (answered, _) => answered?,
        };

        let asked = targets.iter().map(|target| (target.resource(), target)).collect_map();
        let described = answer.response.results.into_iter().filter_map(|result| {
            let target = *asked.get(&(result.resource_type, result.resource_name.as_str().to_owned()))?;
            Some((target.clone(), entries(target, result)))
        });
        Ok(described.collect())
    }
}

/// Groups the resources into requests, by the node that must answer.
fn by_route(targets: &[ConfigTarget]) -> Vec<(Route<'static>, Vec<&ConfigTarget>)> {
    let mut routes: Vec<(Route<'static>, Vec<&ConfigTarget>)> = Vec::new();
    for target in targets {
        let route = target.route();
        match routes.iter_mut().rfind(|(known, _)| *known == route) {
            Some((_, targets)) if targets.len() < RESOURCES_PER_REQUEST => targets.push(target),
            _ => routes.push((route, vec![target])),
        }
    }
    routes
}

fn missing_in_response(target: &ConfigTarget) -> Error {
    Error::Records { what: "read the response".to_owned(), reason: format!("it does not contain {target}") }
}

fn resource(target: &ConfigTarget, keys: Option<Vec<StrBytes>>) -> DescribeConfigsResource {
    let (kind, name) = target.resource();
    DescribeConfigsResource::default()
        .with_resource_type(kind)
        .with_resource_name(wire_text(&name))
        .with_configuration_keys(keys)
}

fn entries(target: &ConfigTarget, result: DescribeConfigsResult) -> Result<Vec<ConfigEntry>, Error> {
    let what = target.attempt("describe the configs of");
    check_code(ApiKey::DescribeConfigs, what, result.error_code, result.error_message.as_ref())?;
    let mut entries: Vec<ConfigEntry> = result.configs.into_iter().map(entry).collect();
    entries.sort_by(|a, b| a.name.cmp(&b.name));
    if matches!(target, ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault) {
        entries.iter_mut().for_each(hide_secret_urls);
    }
    Ok(entries)
}

/// Treats a config as secret if it has a URL with a login. Brokers hide only passwords and the keys that they do not know.
fn hide_secret_urls(entry: &mut ConfigEntry) {
    let of_synonyms = entry.synonyms.iter_mut().map(|synonym| &mut synonym.value);
    for value in of_synonyms.chain([&mut entry.value]) {
        if value.as_deref().is_some_and(has_secret_url) {
            *value = None;
            entry.is_sensitive = true;
        }
    }
}

fn entry(config: DescribeConfigsResourceResult) -> ConfigEntry {
    let owned = |text: StrBytes| text.as_str().to_owned();
    let synonym = |synonym: DescribeConfigsSynonym| ConfigSynonym {
        name: owned(synonym.name),
        value: synonym.value.map(owned),
        source: ConfigSource::from_wire(synonym.source),
    };
    ConfigEntry {
        name: owned(config.name),
        value: config.value.map(owned),
        source: ConfigSource::from_wire(config.config_source),
        is_sensitive: config.is_sensitive,
        is_read_only: config.read_only,
        synonyms: config.synonyms.into_iter().map(synonym).collect(),
        value_type: value_type(config.config_type),
        documentation: config.documentation.map(owned).filter(|text| !text.is_empty()),
    }
}

/// `DescribeConfigsResponse.ConfigType`.
fn value_type(number: i8) -> Option<&'static str> {
    Some(match number {
        1 => "boolean",
        2 => "string",
        3 => "int",
        4 => "short",
        5 => "long",
        6 => "double",
        7 => "list",
        8 => "class",
        9 => "password",
        _ => return None,
    })
}
