//! Passwords of the users whose credentials a plan sets. The caller resolves the references to them.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::options::Secret;

use crate::manifest::Loaded;
use crate::manifest::plan::Change;

/// Passwords by user.
pub type Passwords = BTreeMap<String, Secret>;

/// Returns the users that need a password for these changes.
pub fn users_of(changes: &[Change]) -> BTreeSet<&str> {
    let users = changes.iter().filter_map(|change| match change {
        Change::SetCredential { user, .. } => Some(user.as_str()),
        _ => None,
    });
    users.collect()
}

/// Returns the reference that the file gives for the password of a user.
pub fn declared<'a>(loaded: &'a Loaded, user: &str) -> Option<&'a str> {
    loaded.manifest.users.as_ref()?.get(user)?.password.as_deref()
}
