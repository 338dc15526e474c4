//! Passwords of the users whose credentials a plan sets. The caller resolves the references to them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kr_client::options::Secret;
use serde::{Deserialize, Serialize};

use crate::manifest::plan::Change;
use crate::manifest::{Loaded, Object};

/// Passwords by user.
pub type Passwords = BTreeMap<String, Secret>;

/// Returns the users that need a password for these changes.
pub fn users_of<'a>(changes: impl IntoIterator<Item = &'a Change>) -> BTreeSet<&'a str> {
    let users = changes.into_iter().filter_map(|change| match change {
        Change::SetCredential { user, .. } => Some(user.as_str()),
        _ => None,
    });
    users.collect()
}

/// Place from which the password of a user comes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PasswordSource {
    /// Reference in the file, such as `env:NAME`; `None` for the default variable.
    pub reference: Option<String>,
    /// Directory that a relative path in the reference refers to.
    pub directory: Option<PathBuf>,
}

impl PasswordSource {
    /// Returns the source that the files give for a user.
    pub fn of(loaded: &Loaded, user: &str) -> Self {
        Self {
            reference: loaded.manifest.users.as_ref().and_then(|users| users.get(user)?.password.clone()),
            directory: loaded
                .origins
                .get(&Object::User(user.to_owned()))
                .and_then(|origin| std::path::absolute(origin.directory().join(".")).ok()),
        }
    }
}
