//! Entity of a quota: its options and its output.

use std::collections::BTreeMap;

use kr_client::admin::QuotaEntity;

use crate::commands::prelude::*;

/// User, client id, both, or address; each by name or as the default.
#[derive(Clone, Debug, Default, Args)]
pub struct EntityArgs {
    /// User name, without `User:`
    #[arg(long, value_name = "NAME", conflicts_with = "user_default", add = Names::USERS)]
    user: Option<String>,
    /// Default for users without a quota of their own
    #[arg(long, alias = "user-defaults")]
    user_default: bool,
    /// Client id
    #[arg(long = "client-id", alias = "client", value_name = "NAME", conflicts_with = "client_default")]
    #[arg(add = Names::CLIENT_IDS)]
    client_id: Option<String>,
    /// Default for client ids without a quota of their own
    #[arg(long, alias = "client-defaults")]
    client_default: bool,
    /// Client address
    #[arg(long, value_name = "ADDRESS", conflicts_with = "ip_default")]
    ip: Option<String>,
    /// Default for addresses without a quota of their own
    #[arg(long, alias = "ip-defaults")]
    ip_default: bool,
}

impl EntityArgs {
    /// Returns the entity from the flags; empty if none is given.
    pub fn parts(&self) -> BTreeMap<String, Option<String>> {
        let mut parts = BTreeMap::new();
        for (kind, name, is_default) in [
            ("user", &self.user, self.user_default),
            ("client-id", &self.client_id, self.client_default),
            ("ip", &self.ip, self.ip_default),
        ] {
            match name {
                Some(name) => drop(parts.insert(kind.to_owned(), Some(name.clone()))),
                None if is_default => drop(parts.insert(kind.to_owned(), None)),
                None => {}
            }
        }
        parts
    }

    /// Returns the entity from the options.
    ///
    /// Returns a usage error if there is none, or if an address is combined with another option.
    pub fn entity(&self) -> Result<QuotaEntity, CliError> {
        let parts = self.parts();
        if parts.is_empty() {
            return Err(CliError::usage("specify --user, --client-id or --ip")
                .hint("for defaults, use --user-default, --client-default or --ip-default"));
        }
        if parts.contains_key("ip") && parts.len() > 1 {
            return Err(CliError::usage("a quota applies either to an address, or to users and client ids"));
        }
        Ok(QuotaEntity(parts))
    }
}

/// Component of a quota entity.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct EntityPart {
    /// `user`, `client-id` or `ip`.
    pub r#type: String,
    /// Name of the entity; null for the default entity.
    pub name: Option<String>,
}

/// Returns the parts of an entity, user first.
pub fn parts(entity: &QuotaEntity) -> Vec<EntityPart> {
    let part =
        |(kind, name): (&String, &Option<String>)| EntityPart { r#type: kind.clone(), name: name.clone() };
    entity.0.iter().rev().map(part).collect()
}

/// Value of a table column: the name, `(default)`, or `-` if the entity has no such part.
pub fn column(entity: &[EntityPart], kind: &str) -> String {
    match entity.iter().find(|part| part.r#type == kind) {
        Some(EntityPart { name: Some(name), .. }) => name.clone(),
        Some(EntityPart { name: None, .. }) => "(default)".to_owned(),
        None => "-".to_owned(),
    }
}

/// Returns the cell with the value of a quota.
pub fn value_cell(key: &str, value: Option<f64>) -> Cell {
    Cell::config(key, value.map(|value| value.to_string()).as_deref())
}
