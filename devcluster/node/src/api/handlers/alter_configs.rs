//! AlterConfigs and IncrementalAlterConfigs: a broker's checks before it forwards them.
//!
//! versions: 0-2 (AlterConfigs), 0-1 (IncrementalAlterConfigs)
//! behaviours: the configs of a broker can only be changed through this broker; keys that require a restart and invalid
//! values are rejected, as are key stores that cannot be loaded; the controller checks everything else
//! kips: 133, 226, 339
//! left out: loggers

use kr_kafka::configs::{Update, broker_key};
use kr_metadata::configs::{Scope, validate_broker_change};
use kr_metadata::image::ResourceType;
use kr_wire::error_code::ErrorCode;
use kr_wire::items::Rejection;
use kr_wire::messages::incremental_alter_configs_request::AlterableConfig;
use kr_wire::messages::{AlterConfigsRequest, IncrementalAlterConfigsRequest};

use crate::network::login::rules::check_change;
use crate::view::ClusterView;

/// `OpType` of IncrementalAlterConfigs that replaces the value.
const SET: i8 = 0;
/// `OpType` that removes the value.
const DELETE: i8 = 1;

/// Function that checks the changes of this broker's configs against its listeners.
type ListenerCheck<'a> = &'a dyn Fn(&[(&str, Option<&str>)]) -> Result<(), String>;

/// Accepts or rejects each resource of AlterConfigs.
pub(crate) fn check_whole(
    view: &ClusterView<'_>,
    request: &AlterConfigsRequest,
) -> Vec<Result<(), Rejection>> {
    let decisions = request.resources.iter().map(|r| {
        let changes = r.configs.iter().map(|c| (c.name.as_str(), c.value.as_deref()));
        let listeners: ListenerCheck<'_> = &|changes| check_change(view, changes);
        check(&view.configs(), listeners, r.resource_type, &r.resource_name, changes).map_err(invalid)
    });
    decisions.collect()
}

/// Accepts or rejects each resource of IncrementalAlterConfigs.
pub(crate) fn check_incremental(
    view: &ClusterView<'_>,
    request: &IncrementalAlterConfigsRequest,
) -> Vec<Result<(), Rejection>> {
    check_increments(&view.configs(), &|changes| check_change(view, changes), request)
}

/// `scope` contains the configs as seen by this broker.
fn check_increments(
    scope: &Scope<'_>,
    listeners: ListenerCheck<'_>,
    request: &IncrementalAlterConfigsRequest,
) -> Vec<Result<(), Rejection>> {
    let decisions = request.resources.iter().map(|r| {
        // Only the controller knows the result of appending or subtracting values.
        let is_set = |c: &AlterableConfig| c.config_operation == SET;
        // As in Kafka, deleting a key that cannot have a dynamic value succeeds.
        let is_static =
            |c: &AlterableConfig| broker_key(&c.name).is_some_and(|key| key.update == Update::ReadOnly);
        let checked = r.configs.iter().filter(|c| c.config_operation != DELETE || !is_static(c));
        let changes = checked.map(|c| (c.name.as_str(), if is_set(c) { c.value.as_deref() } else { None }));
        check(scope, listeners, r.resource_type, &r.resource_name, changes).map_err(invalid)
    });
    decisions.collect()
}

fn invalid(message: String) -> Rejection {
    Rejection::new(ErrorCode::INVALID_REQUEST, &message)
}

/// Checks the changes of one resource: the names of configs with their new values.
fn check<'a>(
    scope: &Scope<'_>,
    listeners: ListenerCheck<'_>,
    resource_type: i8,
    name: &str,
    changes: impl Iterator<Item = (&'a str, Option<&'a str>)>,
) -> Result<(), String> {
    match ResourceType::from_wire(resource_type) {
        Some(ResourceType::Broker) => {}
        Some(ResourceType::BrokerLogger) => return Err("loggers cannot be configured".to_owned()),
        _ => return Ok(()),
    }
    if !name.is_empty() && name.parse() != Ok(scope.node.0) {
        return Err(format!("Unexpected broker id, expected {}, but received {name}", scope.node));
    }
    let changes: Vec<_> = changes.collect();
    for &(key, value) in &changes {
        validate_broker_change(key, value, name.is_empty(), scope).map_err(|error| error.to_string())?;
    }
    listeners(&changes)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use kr_metadata::image::Configs;
    use kr_wire::ids::NodeId;
    use kr_wire::message::StrBytes;
    use kr_wire::messages::incremental_alter_configs_request::AlterConfigsResource;

    use super::*;

    const NODE: NodeId = NodeId(2);

    fn resource(
        kind: ResourceType,
        name: &'static str,
        op: i8,
        key: &'static str,
        value: Option<&'static str>,
    ) -> AlterConfigsResource {
        let config = AlterableConfig::default()
            .with_name(StrBytes::from_static_str(key))
            .with_config_operation(op)
            .with_value(value.map(StrBytes::from_static_str));
        AlterConfigsResource::default()
            .with_resource_type(kind.to_wire())
            .with_resource_name(StrBytes::from_static_str(name))
            .with_configs(vec![config])
    }

    /// Returns the error codes of all resources if the controller accepts the forwarded ones. Returns `None` if no
    /// resource was rejected.
    fn codes(resources: Vec<AlterConfigsResource>) -> Option<Vec<ErrorCode>> {
        let request = IncrementalAlterConfigsRequest::default().with_resources(resources);
        let (configs, static_config) = (Configs::default(), BTreeMap::new());
        let scope = Scope { configs: &configs, node: NODE, static_config: &static_config };
        let decisions = check_increments(&scope, &|_| Ok(()), &request);
        let codes = decisions
            .iter()
            .map(|decision| decision.as_ref().map_or_else(|why| why.code, |()| ErrorCode::NONE));
        decisions.iter().any(Result::is_err).then(|| codes.collect())
    }

    #[test]
    fn a_broker_forwards_changes_of_itself_and_of_all_brokers() {
        for name in ["2", ""] {
            let set = resource(ResourceType::Broker, name, SET, "log.retention.ms", Some("1000"));
            assert_eq!(codes(vec![set]), None, "{name:?}");
            let delete = resource(ResourceType::Broker, name, DELETE, "log.retention.ms", None);
            assert_eq!(codes(vec![delete]), None, "{name:?}");
        }
        assert_eq!(codes(vec![resource(ResourceType::Topic, "t", SET, "nonsense", Some("1"))]), None);
    }

    #[test]
    fn changes_of_another_broker_are_refused() {
        for name in ["3", "two"] {
            let set = resource(ResourceType::Broker, name, SET, "log.retention.ms", Some("1000"));
            assert_eq!(codes(vec![set]), Some(vec![ErrorCode::INVALID_REQUEST]));
        }
    }

    #[test]
    fn keys_that_need_a_restart_and_bad_values_are_refused() {
        for (key, value) in [
            ("num.partitions", "3"),
            ("log.retention.ms", "soon"),
            ("log.retention.ms", "0"),
            ("num.io.threads", "100"),
            ("num.io.threads", "3"),
            ("leader.replication.throttled.rate", "-1"),
            ("ssl.keystore.location", "/keys"),
        ] {
            let set = resource(ResourceType::Broker, "2", SET, key, Some(value));
            assert_eq!(codes(vec![set]), Some(vec![ErrorCode::INVALID_REQUEST]), "{key}");
        }
    }

    #[test]
    fn key_that_needs_a_restart_can_be_deleted() {
        assert_eq!(codes(vec![resource(ResourceType::Broker, "2", DELETE, "num.partitions", None)]), None);
    }

    #[test]
    fn threads_may_double_and_listeners_have_their_own_keys() {
        for (key, value) in [
            ("num.io.threads", "16"),
            ("num.io.threads", "4"),
            ("listener.name.a.ssl.keystore.location", "/keys"),
        ] {
            assert_eq!(
                codes(vec![resource(ResourceType::Broker, "2", SET, key, Some(value))]),
                None,
                "{key}"
            );
        }
    }

    #[test]
    fn refused_resource_does_not_keep_the_others_from_the_controller() {
        let topic = |name| resource(ResourceType::Topic, name, SET, "retention.ms", Some("1"));
        let broker = resource(ResourceType::Broker, "3", SET, "log.retention.ms", Some("1"));
        let expected = vec![ErrorCode::NONE, ErrorCode::INVALID_REQUEST, ErrorCode::NONE];
        assert_eq!(codes(vec![topic("t"), broker, topic("u")]), Some(expected));
    }
}
