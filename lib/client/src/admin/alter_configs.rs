//! Changes of single configs, with IncrementalAlterConfigs (KIP-339) if the cluster has it. Other configs stay unchanged.

use std::collections::BTreeMap;

use kafka_protocol::messages::IncrementalAlterConfigsRequest;
use kafka_protocol::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;

use super::configs::ConfigTarget;
use super::{all_results, check_code, missing_in_response, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;

/// Maximum number of edits per request. A controller rejects requests that need more than 10,000 metadata records.
const EDITS_PER_REQUEST: usize = 5_000;

/// Maximum length of a config value, which is a string of Kafka's protocol (KAFKA-17993).
pub const CONFIG_VALUE_BYTES_MAX: usize = 32_767;

/// Change of a key (`AlterConfigOp.OpType`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfigOp {
    /// Set the config to this value.
    Set(String),
    /// Remove the value, so that the default applies.
    Unset,
    /// Add these comma-separated items to a list.
    Append(String),
    /// Remove these comma-separated items from a list.
    Subtract(String),
}

impl ConfigOp {
    /// Returns the value after the change, or `None` if the config is not set then. `before` is the value set on the
    /// resource itself, or the built-in default. Works like `ConfigurationControlManager`.
    pub fn applied_to(&self, before: Option<&str>) -> Option<String> {
        let before = || before.unwrap_or_default().split(',').filter(|item| !item.is_empty());
        match self {
            Self::Set(value) => Some(value.clone()),
            Self::Unset => None,
            Self::Append(more) => {
                let mut all: Vec<&str> = before().collect();
                for item in list_items(more) {
                    if !all.contains(&item) {
                        all.push(item);
                    }
                }
                Some(all.join(","))
            }
            Self::Subtract(fewer) => {
                let mut all: Vec<&str> = before().collect();
                for item in list_items(fewer) {
                    if let Some(index) = all.iter().position(|known| *known == item) {
                        all.remove(index);
                    }
                }
                Some(all.join(","))
            }
        }
    }
}

/// Returns the items of a config that is a list.
pub fn list_items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|item| !item.is_empty())
}

/// Change of a single config.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigEdit {
    /// Name of the config.
    pub name: String,
    /// Kind of change.
    pub op: ConfigOp,
}

impl ConfigEdit {
    /// Creates a change that sets a config.
    pub fn set(name: impl Into<String>, value: impl Into<String>) -> Self {
        Self { name: name.into(), op: ConfigOp::Set(value.into()) }
    }

    /// Creates a change that removes the value of a config.
    pub fn unset(name: impl Into<String>) -> Self {
        Self { name: name.into(), op: ConfigOp::Unset }
    }

    fn to_wire(&self) -> AlterableConfig {
        // Controllers would treat spaces as part of an item.
        let items = |list: &str| list_items(list).collect::<Vec<_>>().join(",");
        let (op, value) = match &self.op {
            ConfigOp::Set(value) => (0, Some(value.clone())),
            ConfigOp::Unset => (1, None),
            ConfigOp::Append(value) => (2, Some(items(value))),
            ConfigOp::Subtract(value) => (3, Some(items(value))),
        };
        AlterableConfig::default()
            .with_name(wire_text(&self.name))
            .with_config_operation(op)
            .with_value(value.map(|value| wire_text(&value)))
    }
}

/// Result of each target, in the given order.
pub type AlteredConfigs = Vec<(ConfigTarget, Result<(), Error>)>;

impl Client {
    /// Changes configs, or only checks the changes if `validate_only` is true. The changes of a target are applied
    /// atomically.
    ///
    /// Changes of a broker's configs and loggers are sent to the broker itself, because only it can check them. All
    /// others are sent to the controller together.
    pub async fn alter_configs(
        &self,
        changes: &[(ConfigTarget, Vec<ConfigEdit>)],
        validate_only: bool,
    ) -> Result<AlteredConfigs, Error> {
        changes.iter().flat_map(|(_, edits)| edits).try_for_each(check_length)?;
        if validate_only && !self.can_validate().await? {
            return Ok(AlteredConfigs::new());
        }

        // An older cluster can only replace all configs of a target.
        if !self.node_versions(Route::Any).await?.offers(ApiKey::IncrementalAlterConfigs) {
            let mut results = AlteredConfigs::new();
            for (target, edits) in changes {
                results.push((
                    target.clone(),
                    Box::pin(self.replace_configs(target, edits, validate_only)).await,
                ));
            }
            return Ok(results);
        }

        let asked = by_receiver(changes).into_iter().map(|(broker, group)| {
            let client = self.clone();
            async move { (client.alter_some(broker, &group, validate_only).await, group) }
        });
        let mut results = AlteredConfigs::new();
        for (outcome, group) in all_results(asked.collect()).await {
            match outcome {
                Ok(altered) => results.extend(altered),
                // If there is only one receiver, its error is the error of the whole call.
                Err(error) if group.len() == changes.len() => return Err(error),
                Err(error) => {
                    let reason = error.to_string();
                    results.extend(group.into_iter().map(|(target, _)| {
                        let what = format!("change the configs of {target}");
                        (target, Err(Error::Records { what, reason: reason.clone() }))
                    }));
                }
            }
        }

        // The results are returned in the order of the changes.
        let indexes: BTreeMap<&ConfigTarget, usize> =
            changes.iter().map(|(target, _)| target).zip(0..).collect_map();
        results.sort_by_cached_key(|(target, _)| indexes.get(target).copied());
        Ok(results)
    }

    /// Sends the changes in one request to `broker`, or to the controller if it is `None`. Returns a result for each
    /// target.
    async fn alter_some(
        &self,
        broker: Option<NodeId>,
        changes: &[(ConfigTarget, Vec<ConfigEdit>)],
        validate_only: bool,
    ) -> Result<AlteredConfigs, Error> {
        let what = match changes {
            [(target, _)] => format!("change the configs of {target}"),
            _ => "change configs".to_owned(),
        };
        let resources: Vec<AlterConfigsResource> = changes
            .iter()
            .map(|(target, edits)| {
                let (kind, name) = target.resource();
                AlterConfigsResource::default()
                    .with_resource_type(kind)
                    .with_resource_name(wire_text(&name))
                    .with_configs(edits.iter().map(ConfigEdit::to_wire).collect())
            })
            .collect();

        let build = |_| {
            IncrementalAlterConfigsRequest::default()
                .with_resources(resources.clone())
                .with_validate_only(validate_only)
        };
        let route = broker.map_or(Route::Controller, Route::Broker);
        let answer = self.ask(route, &what, build).await?;

        let responses = answer.response.responses.iter();
        let responses = responses.map(|r| ((r.resource_type, r.resource_name.as_str()), r)).collect_map();
        let result = |(target, _): &(ConfigTarget, Vec<ConfigEdit>)| {
            let (kind, name) = target.resource();
            let what = target.attempt("change the configs of");
            let result = match responses.get(&(kind, name.as_str())) {
                Some(response) => check_code(
                    ApiKey::IncrementalAlterConfigs,
                    what,
                    response.error_code,
                    response.error_message.as_ref(),
                ),
                None => Err(missing_in_response(what.to_string())),
            };
            (target.clone(), result)
        };
        Ok(changes.iter().map(result).collect())
    }
}

/// Edits of several resources.
type Changes = Vec<(ConfigTarget, Vec<ConfigEdit>)>;

/// Groups the changes into requests, by the node that must receive them.
fn by_receiver(changes: &[(ConfigTarget, Vec<ConfigEdit>)]) -> Vec<(Option<NodeId>, Changes)> {
    let mut open = BTreeMap::<Option<NodeId>, (usize, Changes)>::new();
    let mut full = Vec::new();
    for (target, edits) in changes {
        let broker = match target {
            ConfigTarget::Broker(id) | ConfigTarget::BrokerLogger(id) => Some(*id),
            _ => None,
        };
        let (count, request) = open.entry(broker).or_default();
        if *count > 0 && *count + edits.len() > EDITS_PER_REQUEST {
            full.push((broker, std::mem::take(request)));
            *count = 0;
        }
        *count += edits.len();
        request.push((target.clone(), edits.clone()));
    }
    full.into_iter().chain(open.into_iter().map(|(broker, (_, request))| (broker, request))).collect()
}

/// Rejects a value that no broker can read. The broker would only close the connection.
fn check_length(edit: &ConfigEdit) -> Result<(), Error> {
    let (ConfigOp::Set(value) | ConfigOp::Append(value) | ConfigOp::Subtract(value)) = &edit.op else {
        return Ok(());
    };
    if value.len() <= CONFIG_VALUE_BYTES_MAX {
        return Ok(());
    }
    let reason = format!("the value has {} bytes, and Kafka allows {CONFIG_VALUE_BYTES_MAX}", value.len());
    Err(Error::broker(format!("set {}", edit.name), ErrorCode::INVALID_CONFIG, Some(&reason)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_longer_than_a_string_of_the_protocol_is_rejected() {
        let with_length = |bytes| check_length(&ConfigEdit::set("key", "x".repeat(bytes)));

        assert!(with_length(32_767).is_ok());
        assert!(with_length(32_768).unwrap_err().to_string().contains("Kafka allows 32767"));
    }

    #[test]
    fn list_items_are_changed_like_by_the_controller() {
        let append = ConfigOp::Append("b, c".to_owned());
        assert_eq!(append.applied_to(Some("a,b")).as_deref(), Some("a,b,c"));
        assert_eq!(append.applied_to(None).as_deref(), Some("b,c"));
        let subtract = ConfigOp::Subtract("a,x".to_owned());
        assert_eq!(subtract.applied_to(Some("a,b")).as_deref(), Some("b"));
        assert_eq!(subtract.applied_to(Some("a")).as_deref(), Some(""));
        // The request contains no spaces, because a controller would treat them as part of the item.
        let edit = ConfigEdit { name: "k".to_owned(), op: append };
        assert_eq!(edit.to_wire().value.map(|value| value.to_string()).as_deref(), Some("b,c"));
    }

    #[test]
    fn many_edits_are_split_into_requests_that_a_controller_accepts() {
        let edits = vec![ConfigEdit::unset("a"), ConfigEdit::unset("b")];
        let changes: Changes =
            (0..6_000).map(|n| (ConfigTarget::Topic(n.to_string()), edits.clone())).collect();
        let sizes: Vec<usize> = by_receiver(&changes).iter().map(|(_, request)| request.len()).collect();
        assert_eq!(sizes, [2_500, 2_500, 1_000]);
    }
}
