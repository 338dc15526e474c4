//! Settings of the listeners in a running node: their checks, and their change by dynamic configs (KIP-226).

use std::collections::BTreeMap;

use kr_log::Disk;
use kr_maps::CollectMap;
use kr_metadata::image::{Image, ResourceType};

use super::jwt;
use crate::config::NodeConfig;
use crate::config::listeners::Listeners;
use crate::config::login::ListenerError;
use crate::view::ClusterView;

/// Checks that the key sets for OAUTHBEARER can be read.
pub(crate) fn check_key_sets(listeners: &Listeners, disk: &dyn Disk) -> Result<(), ListenerError> {
    let mut paths = listeners.all().filter_map(|listener| listener.sasl.as_ref()?.jwt.jwks.as_ref());
    let property = "sasl.oauthbearer.jwks.endpoint.url".to_owned();
    let read = paths.try_for_each(|path| jwt::read_keys(disk, path).map(drop));
    read.map_err(|reason| ListenerError { property, reason })
}

/// Returns true if a dynamic config can change the TLS or SASL settings of a listener.
fn is_login_config(key: &str) -> bool {
    ["listener.name.", "ssl.", "sasl."].iter().any(|prefix| key.starts_with(prefix))
}

/// Returns the dynamic configs of this node for TLS and SASL.
pub(crate) fn dynamic_configs<'a>(
    config: &NodeConfig,
    image: &'a Image,
) -> impl Iterator<Item = (&'a String, &'a String)> + use<'a> {
    let own = image.configs().resource(ResourceType::Broker, &config.node_id.to_string());
    own.into_iter().flatten().filter(|(key, _)| is_login_config(key))
}

/// Returns the user's properties, overridden by the dynamic configs for TLS and SASL.
pub(crate) fn current_properties(config: &NodeConfig, image: &Image) -> BTreeMap<String, String> {
    let all = config.properties.iter().chain(dynamic_configs(config, image));
    all.map(|(key, value)| (key.clone(), value.clone())).collect_map()
}

/// Checks that the listeners still work after a change of this broker's configs. A key without a value is deleted.
pub(crate) fn check_change(view: &ClusterView<'_>, changes: &[(&str, Option<&str>)]) -> Result<(), String> {
    let mut changes = changes.iter().filter(|(key, _)| is_login_config(key)).peekable();
    if changes.peek().is_none() {
        return Ok(());
    }
    let mut properties = current_properties(view.config, view.image);
    for &(key, value) in changes {
        match value.or_else(|| view.config.properties.get(key).map(String::as_str)) {
            Some(value) => properties.insert(key.to_owned(), value.to_owned()),
            None => properties.remove(key),
        };
    }
    let listeners = view.config.listeners(&properties).map_err(|error| error.to_string())?;
    view.config.check_stores.map_or(Ok(()), |check| check(&listeners))
}
