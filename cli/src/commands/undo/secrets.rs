//! `--secret` of `kr undo`: values of a connector that the journal does not keep.

use std::collections::BTreeMap;

use kr_client::options::Secret;
use kr_client::undo::ConnectorChange;
use kr_ops::undo::connector_secrets::{SuppliedSecrets, secret_names};

use crate::config::SecretResolver;
use crate::config::secrets::SecretReference;
use crate::context::Context;
use crate::error::CliError;

/// Resolves the values of the option. Errors do not quote them, because the user may have typed the secret itself.
pub(super) fn resolve(
    options: &[String],
    changes: &BTreeMap<String, ConnectorChange>,
    context: &mut Context,
) -> Result<SuppliedSecrets, CliError> {
    let names = secret_names(changes);
    let mut resolver = SecretResolver { environment: &context.environment, io: Some(&mut context.io) };
    let mut supplied = SuppliedSecrets::new();
    for option in options {
        let named = names
            .iter()
            .find_map(|name| Some((name, option.strip_prefix(name.as_str())?.strip_prefix('=')?)));
        let Some((name, reference)) = named else {
            let hint = if names.is_empty() {
                "omit it".to_owned()
            } else {
                format!("use one of {}", names.join(", "))
            };
            return Err(
                CliError::usage("--secret names a key that is not a secret of this change").hint(hint)
            );
        };
        let Some(reference) = SecretReference::parse(reference) else {
            return Err(CliError::usage(
                "--secret needs a reference, because other users can read the command line",
            )
            .hint("use env:NAME, file:PATH or prompt: as the value"));
        };

        let value = resolver.get(&reference, &format!("the whole value of {name}"), None)?;
        supplied.insert(name.clone(), Secret::new(value));
    }
    Ok(supplied)
}
