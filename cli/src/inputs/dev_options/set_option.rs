//! `--set` of `kr dev up` and `kr dev run`: properties of the nodes, whose values may refer to secrets and files.

use std::collections::BTreeMap;
use std::path::Path;
use std::str::FromStr;

use kr_client::options::secret::is_secret_name;
use kr_maps::CollectMap;
use kr_ops::manifest::config_value::in_kafkas_unit;

use crate::config::paths::PathBase;
use crate::config::secrets::{SecretResolver, is_literal};
use crate::context::Context;
use crate::error::CliError;

const JAAS: &str = "sasl.jaas.config";

/// Value of `--set`: a property with its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Property {
    /// Id of the only node that gets it.
    pub node: Option<i32>,
    pub key: String,
    pub value: String,
}

impl FromStr for Property {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (key, value) = text.split_once('=').unwrap_or_default();
        let (node, key) = match key.split_once(':') {
            Some((node, key)) => (
                Some(node.trim().parse().map_err(|_| format!("`{node}` is not the id of a node"))?),
                key.trim(),
            ),
            None => (None, key.trim()),
        };
        if key.is_empty() {
            return Err(format!("`{text}` is not KEY=VALUE"));
        }
        Ok(Self { node, key: key.to_owned(), value: in_kafkas_unit(key, value.trim()) })
    }
}

/// Returns the properties of one node, or those of all nodes. The last value of a key applies.
pub fn of_node(properties: &[Property], node: Option<i32>) -> BTreeMap<String, String> {
    let own = properties.iter().filter(|set| set.node == node);
    own.map(|set| (set.key.clone(), set.value.clone())).collect_map()
}

/// Replaces references to secrets, such as `env:NAME`. Makes the paths of stores absolute, because a later start may
/// happen in another directory.
pub fn resolve(properties: &mut [Property], context: &mut Context) -> Result<(), CliError> {
    let environment = &context.environment;
    let mut secrets = SecretResolver { environment, io: Some(&mut context.io) };
    let absolute = |path: &str| {
        PathBase { environment, beside: None }.locate_beside(Path::new(path)).display().to_string()
    };
    for Property { key, value, .. } in properties {
        *value = secrets.resolve(key, value, None)?;
        if key != JAAS && key.ends_with(JAAS) {
            // The options of an entry for one listener may refer to secrets too.
            *value = secrets.resolve(JAAS, value, None)?;
        } else if key.ends_with("store.location") && !value.is_empty() {
            *value = absolute(value);
        } else if key.ends_with("jwks.endpoint.url")
            && let Some(path) = value.strip_prefix("file:").filter(|path| !path.starts_with('/'))
        {
            *value = format!("file:{}", absolute(path));
        }
    }
    Ok(())
}

/// Warns of the secrets that stay on the command line of this process while it runs the cluster.
pub fn warn_of_visible_secrets(properties: &[Property], context: &mut Context) {
    for Property { key, .. } in
        properties.iter().filter(|set| is_secret_name(&set.key) && is_literal(&set.key, &set.value))
    {
        context.warning(format!(
            "other users of this machine can read {key} on the command line; use env:NAME or file:PATH as its value"
        ));
    }
}
