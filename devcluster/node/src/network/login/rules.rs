//! Settings of the listeners in a running node: their checks, and their change by dynamic configs (KIP-226).

use std::collections::BTreeMap;

use kr_log::Disk;
use kr_metadata::image::{Image, ResourceType};

use super::jwt;
use crate::config::NodeConfig;
use crate::config::listeners::{Listeners, SocketRules};
use crate::config::login::ListenerError;
use crate::env::Env;
use crate::output::{Level, Output};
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

fn dynamic_configs<'a>(
    config: &NodeConfig,
    image: &'a Image,
) -> impl Iterator<Item = (&'a String, &'a String)> + use<'a> {
    let own = image.configs().resource(ResourceType::Broker, &config.node_id.to_string());
    own.into_iter().flatten().filter(|(key, _)| is_login_config(key))
}

/// Returns the user's properties, overridden by the dynamic configs for TLS and SASL.
fn current_properties(config: &NodeConfig, image: &Image) -> BTreeMap<String, String> {
    let all = config.properties.iter().chain(dynamic_configs(config, image));
    all.map(|(key, value)| (key.clone(), value.clone())).collect()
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

impl Env {
    /// Returns the rules for the listeners that the roles of this node have.
    pub(crate) fn socket_rules(&self) -> Vec<SocketRules> {
        self.config.own_listeners(&self.settings.listeners).map(SocketRules::of).collect()
    }

    /// Applies the dynamic configs of this node to its listeners. Key stores are read again even if their paths are
    /// unchanged. Established connections are not affected.
    pub(crate) fn reconfigure_listeners(&mut self, image: &Image) {
        let is_dynamic = dynamic_configs(&self.config, image).next().is_some();
        if !std::mem::replace(&mut self.has_dynamic_listeners, is_dynamic) && !is_dynamic {
            return;
        }
        match self.config.listeners(&current_properties(&self.config, image)) {
            Ok(listeners) => self.settings.listeners = listeners,
            Err(error) => {
                return self.log(Level::Error, format!("the listeners keep their settings: {error}"));
            }
        }
        let with_tls = self.socket_rules().into_iter().filter(|rules| rules.tls.is_some());
        self.out.extend(with_tls.map(|rules| Output::Reload(Box::new(rules))));
    }
}
