//! Output of a user and the credentials.

use kr_client::admin::ScramCredential;

use crate::commands::prelude::*;

/// A user.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct UserRow {
    /// Its name.
    pub name: String,
    /// Its SCRAM credentials.
    pub credentials: Vec<CredentialRow>,
}

/// A credential.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct CredentialRow {
    /// `SCRAM-SHA-256` or `SCRAM-SHA-512`.
    pub mechanism: &'static str,
    /// Number of hash iterations.
    pub iterations: i32,
}

impl UserRow {
    /// Creates the row of a user.
    pub fn of(name: String, credentials: &[ScramCredential]) -> Self {
        let row = |credential: &ScramCredential| CredentialRow {
            mechanism: credential.mechanism.name(),
            iterations: credential.iterations,
        };
        Self { name, credentials: credentials.iter().map(row).collect() }
    }

    /// Returns a table with a row per credential.
    pub fn table<'a>(users: impl Iterator<Item = &'a Self>) -> Table {
        let credentials = users.flat_map(|user| user.credentials.iter().map(move |c| (user, c)));
        Table::of_items(
            &credentials.collect::<Vec<_>>(),
            &[
                ("USER|NAME", |(user, _)| Cell::text(&user.name)),
                ("MECHANISM", |(_, credential)| Cell::text(credential.mechanism)),
                ("ITERATIONS", |(_, credential)| Cell::number(credential.iterations)),
            ],
        )
    }

    /// Returns the name.
    pub fn name(&self) -> String {
        self.name.clone()
    }
}
