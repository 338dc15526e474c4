//! Resolves the passwords of the users whose credentials a plan sets. Other references are never resolved.

use std::collections::BTreeMap;

use kr_client::options::Secret;
use kr_ops::change::{Change, Intent, NewCredential, Password};
use kr_ops::error::Kind;
use kr_ops::manifest::{Loaded, password_variable};
use kr_ops::passwords::PasswordSource;
use kr_ops::passwords::Passwords;
use kr_ops::review::check_password;
use kr_ops::review::state::Caller;

use crate::config::SecretResolver;
use crate::config::secrets::SecretReference;
use crate::context::Context;
use crate::error::CliError;
use kr_ops::finding::Mistake;

fn reference(source: &PasswordSource, user: &str) -> SecretReference {
    let declared = source.reference.as_deref().and_then(SecretReference::parse);
    declared.unwrap_or_else(|| SecretReference::Variable(password_variable(user)))
}

/// Returns the users whose password the files give, by a reference or by the user's environment variable. Fails if two users
/// would read the same variable.
pub fn given(loaded: &Loaded, context: &Context) -> Result<Vec<String>, CliError> {
    let mut given = Vec::new();
    let mut users_by_variable = BTreeMap::new();
    for (name, user) in loaded.manifest.users.iter().flatten() {
        if user.password.is_none() {
            let variable = password_variable(name);
            if context.environment.var(&variable).is_none() {
                continue;
            }
            if let Some(other) = users_by_variable.insert(variable.clone(), name) {
                return Err(CliError::usage(format!(
                    "${variable} would be the password of both \"{other}\" and \"{name}\""
                ))
                .hint("give each a reference, such as `password: env:NAME`"));
            }
        }
        given.push(name.clone());
    }
    Ok(given)
}

/// Returns true if resolving the password neither runs a program nor asks, so that a dry run may do it.
pub fn is_passive(source: &PasswordSource, user: &str) -> bool {
    matches!(reference(source, user), SecretReference::Variable(_) | SecretReference::File { .. })
}

/// Resolves the passwords that run a program or ask. A file can name any command, so this follows the confirmation.
pub fn resolve_deferred(
    intent: &Intent,
    caller: &Caller,
    context: &mut Context,
) -> Result<Passwords, CliError> {
    let mut passwords = Passwords::new();
    for change in &intent.changes {
        let Change::SetCredentials(credentials) = change else { continue };
        for NewCredential { user, mechanism, password, .. } in credentials {
            let Password::Deferred(source) = password else { continue };
            if !passwords.contains_key(user) {
                passwords.insert(user.clone(), resolve(source, user, context)?);
            }
            if !intent.overrides.contains(Mistake::Lockout) {
                check_password(caller, user, *mechanism, &passwords[user])?;
            }
        }
    }
    Ok(passwords)
}

/// Returns the password of a user.
pub fn resolve(source: &PasswordSource, user: &str, context: &mut Context) -> Result<Secret, CliError> {
    let subject = format!("the password of user \"{user}\"");
    let mut resolver = SecretResolver { environment: &context.environment, io: Some(&mut context.io) };
    match resolver.get(&reference(source, user), &subject, source.directory.as_deref()) {
        Ok(password) if password.is_empty() => {
            Err(CliError::new(Kind::Config, format!("{subject} is empty")))
        }
        Ok(password) => Ok(Secret::new(password)),
        Err(error) if source.reference.is_none() => Err(error.hint(
            "set the variable, or give the entry under `users` a reference such as `password: file:PATH`",
        )),
        Err(error) => Err(error),
    }
}
