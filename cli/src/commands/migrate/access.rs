//! Collects the options that a runbook passes on to its commands. None of them contains a secret: options accept only
//! paths and references.

use std::path::Path;

use kr_kafka::properties::Properties;
use kr_migrate::config::Files;
use kr_migrate::runbook::{Access, BrokerAccess};

use super::metadata::MetadataArgs;
use super::source::{SourceArgs, TargetArgs};
use crate::config::ValueSource;
use crate::config::secrets::SecretReference;
use crate::context::Context;

/// Options that `plan` and `rollback plan` share.
pub(super) struct AccessArgs<'a> {
    pub(super) source: &'a SourceArgs,
    pub(super) target: &'a TargetArgs,
    pub(super) metadata: &'a MetadataArgs,
}

impl AccessArgs<'_> {
    /// Returns the credentials for the cluster of these files.
    pub(super) fn access(&self, files: &Files, context: &mut Context) -> Access {
        let zookeeper = self.source.zookeeper.access();
        if usize::from(zookeeper.auth.is_some()) < self.source.zookeeper.zk_auth.len() {
            context.warning("a script uses only the first --zk-auth of the form SCHEME:REFERENCE");
        }
        Access {
            brokers: broker_access(files.files.iter().map(|file| &file.properties), context),
            controller_config: lasting_path(self.metadata.controller_config.as_deref(), context),
            zookeeper,
            encoder_secret: self
                .target
                .password_secret
                .clone()
                .filter(|text| SecretReference::parse(text).is_some()),
            ..Access::default()
        }
    }
}

/// Returns the credentials for the cluster of these nodes.
pub(super) fn broker_access<'a>(
    nodes: impl Iterator<Item = &'a Properties>,
    context: &mut Context,
) -> BrokerAccess {
    if context.global.sasl_password_stdin {
        context.warning("a script cannot use --sasl-password-stdin; set KR_SASL_PASSWORD when you run it");
    }
    let command_config = lasting_path(context.global.command_config.clone().as_deref(), context);
    let global = &context.global;
    let config = &context.config;

    // The current context and the environment may select another cluster, on which the script must never wait.
    let is_typed = global.context.is_some()
        || matches!(config.bootstrap.source, ValueSource::Flag(_) | ValueSource::File(_));
    let is_this_cluster =
        is_typed || !config.bootstrap.source.is_default() && has_any(nodes, &config.bootstrap.value);
    let protocols = config.properties().filter(|(key, value)| {
        *key == "security.protocol"
            && (is_this_cluster || !matches!(value.source, ValueSource::Context { .. }))
    });

    let file = global.config.iter().map(|path| format!("--config={}", path.display()));
    let properties = global.properties.iter().flat_map(|property| ["-X".to_owned(), property.clone()]);
    let tunnel = global.tunnel_options().map(|option| format!("{}={}", option.flag, option.value));
    BrokerAccess {
        context: if is_this_cluster { config.context_name().map(str::to_owned) } else { None },
        command_config,
        options: file.chain(properties).chain(tunnel).collect(),
        bootstrap: if is_this_cluster { config.bootstrap.value.clone() } else { Vec::new() },
        protocol: protocols.last().map(|(_, value)| value.value.trim().to_owned()),
    }
}

/// Returns true if a node has one of these addresses.
fn has_any<'a>(nodes: impl Iterator<Item = &'a Properties>, addresses: &[String]) -> bool {
    let listeners = nodes.flat_map(|node| {
        ["advertised.listeners", "listeners"].into_iter().flat_map(|key| node.listeners(key))
    });
    listeners
        .map(|listener| format!("{}:{}", listener.host, listener.port))
        .any(|own| addresses.contains(&own))
}

/// Returns the path of a file as text. Warns about a pipe, which no longer exists when the script runs.
fn lasting_path(path: Option<&Path>, context: &mut Context) -> Option<String> {
    let text = path?.display().to_string();
    if path?.exists() && !path?.is_file() {
        context.warning(format!(
            "a script cannot use {text}, which is not a file; set COMMAND_CONFIG or CONTROLLER_CONFIG when you run it"
        ));
        return None;
    }
    Some(text)
}
