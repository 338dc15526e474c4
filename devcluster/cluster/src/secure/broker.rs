//! Reads the secrets that belong in the properties of the brokers.

use kr_client::options::jaas;

use super::files::{self, SecurityDir};
use crate::error::UpError;
use crate::names::DELEGATION_KEY_FILE;
use crate::spec::secure_mode::SecureMode;
use crate::spec::secure_properties::{PLAIN_MODULE, Properties, merged};

/// Returns the properties of the nodes, with the secrets from the files.
pub(super) fn properties(
    mode: SecureMode,
    dir: &SecurityDir,
    own: &Properties,
) -> Result<Properties, UpError> {
    let secret = match mode {
        SecureMode::Plain => plain_users(dir)?,
        SecureMode::Scram => dir.secret(&dir.path().join(DELEGATION_KEY_FILE))?,
        SecureMode::Tls | SecureMode::Mtls | SecureMode::Oauth => String::new(),
    };
    Ok(merged(mode, dir.path(), &secret, own))
}

/// Returns the JAAS entry with the passwords of all users.
pub(super) fn plain_users(dir: &SecurityDir) -> Result<String, UpError> {
    let mut options = Vec::new();
    for name in dir.users()?.into_keys() {
        options.push((format!("user_{name}"), files::read(&dir.password(&name))?));
    }
    Ok(jaas::write(PLAIN_MODULE, &options))
}
