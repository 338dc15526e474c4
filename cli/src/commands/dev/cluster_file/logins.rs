//! Passwords, certificates and client files for the users of cluster files.

use std::collections::BTreeSet;

use kr_client::options::Secret;
use kr_devcluster::{ADMIN, ANONYMOUS, ClusterDir, SecureMode, SecurityDir, State, is_valid_name};
use kr_kafka::scram::ScramMechanism;
use kr_ops::manifest::Loaded;
use kr_ops::manifest::plan::{Change, ChangePlan};
use kr_ops::passwords::users_of;
use kr_text::list::first_few;

use super::ClusterFiles;
use crate::commands::prelude::*;
use crate::context::dev_clusters::up_error;
use crate::inputs::cluster_files::NAMES_MAX;

impl ClusterFiles {
    /// Selects the changes to make. Existing users keep their password unless one is given. A new cluster loses the
    /// credentials that `--secure` has created if they are in the scope, except the one that `kr dev` logs in with.
    pub(super) fn select_changes(
        &self,
        planned: &mut ChangePlan,
        dir: &ClusterDir,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let generated = SecurityDir::of(dir).users().map_err(up_error)?;
        let is_wanted = |change: &Change| match change {
            Change::SetCredential { user, mechanism, before: Some(before), .. }
                if !self.passwords.contains_key(user) =>
            {
                let has_known_password = self.is_new && generated.contains_key(user);
                if !has_known_password {
                    context.note(format!(
                        "user \"{user}\" keeps {before} iterations for {}: a change needs its password",
                        mechanism.name()
                    ));
                }
                has_known_password
            }
            _ => true,
        };
        let is_surplus = |change: &Change| {
            matches!(change, Change::DeleteCredential { user, mechanism, .. }
                if self.is_new && generated.contains_key(user) && (user != ADMIN || *mechanism != ScramMechanism::Sha512))
        };
        planned.changes.retain(is_wanted);
        planned.changes.extend(planned.unpruned.drain(..).filter(is_surplus));
        Ok(())
    }

    /// Gives every user a password, and in a secured cluster the client files that `kr dev env --user` prints.
    pub(super) async fn create_logins(
        &mut self,
        changes: &[Change],
        dir: &ClusterDir,
        state: &State,
    ) -> Result<(), CliError> {
        for user in users_of(changes) {
            let mut password = self.passwords.remove(user);
            if state.secure.is_some() && is_valid_name(user) {
                let stored =
                    kr_devcluster::write_login(dir, state, user, password.as_ref()).map_err(up_error)?;
                password = stored.or(password);
                if state.secure == Some(SecureMode::Plain) {
                    kr_devcluster::add_user(dir, state, user).await.map_err(up_error)?;
                }
            }
            let password =
                password.unwrap_or_else(|| Secret::new(format!("{:032x}", rand::random::<u128>())));
            self.passwords.insert(user.to_owned(), password);
        }
        Ok(())
    }
}

/// Issues certificates for the principals `User:CN=NAME` of the files, and names those that cannot log in.
pub(super) fn create_certificates(
    loaded: &Loaded,
    dir: &ClusterDir,
    state: &State,
    context: &mut Context,
) -> Result<(), CliError> {
    let Some(mode) = state.secure else { return Ok(()) };
    // A mode without a SASL mechanism is mutual TLS.
    let uses_certificates = mode.mechanism().is_none();

    let acls = loaded.manifest.acls.iter().flatten();
    let users: BTreeSet<&str> = acls.filter_map(|acl| acl.principal.strip_prefix("User:")).collect();
    let in_acls = users.iter().filter_map(|user| user.strip_prefix("CN="));
    let names: BTreeSet<&str> = in_acls.chain(loaded.certificate_users.iter().map(String::as_str)).collect();

    let mut skipped = Vec::new();
    for name in names {
        // `--user NAME` stands for one principal, so `User:NAME` and `User:CN=NAME` cannot both have a login.
        let is_free = is_valid_name(name) && ![ADMIN, ANONYMOUS].contains(&name) && !users.contains(name);
        if is_free && uses_certificates {
            kr_devcluster::write_strimzi_login(dir, state, name).map_err(up_error)?;
        } else {
            skipped.push(format!("\"User:CN={name}\""));
        }
    }

    if !skipped.is_empty() {
        let reason = if uses_certificates {
            "the subject must be CN=NAME, with a name that no other user has"
        } else {
            "certificates need --secure mtls"
        };
        context.status(format!("created no credentials for {}: {reason}", first_few(&skipped, NAMES_MAX)));
    }
    Ok(())
}
