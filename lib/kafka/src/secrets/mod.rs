//! The rule for secrets, for all output, events, logs, recordings, exports and the journal.
//!
//! Code that reads a value applies the rule at once, so that the code that prints or stores it never has the secret.
//!
//! | origin of the value | hidden | function |
//! |---|---|---|
//! | config of a broker | unless its key is known to be harmless | [`is_secret_config`] |
//! | setting of a connector | if its name or its plugin indicates a secret | [`masked_setting`] |
//! | shell command | values of secret options and variables | [`redact_command`] |
//! | argument in an error | everything after a secret name | [`redact_argument`] |
//! | any text | logins, secret parameters, paths of known webhooks and private keys | [`redact`] |
//!
//! A reference to a config provider, such as `${file:/secrets:password}`, is no secret.

mod command_line;
mod configs;
mod names;
mod references;
mod settings;
#[cfg(test)]
mod tests;
mod text;

pub use command_line::{redact_argument, redact_command};
pub use configs::{has_secret_url, is_harmless_config, is_password_config, is_secret_config, shown_config};
pub use names::{is_secret_jaas_option, is_secret_name};
pub use settings::{masked_setting, secrets_of_setting};
pub use text::{redact, redact_with};

/// Placeholder for a secret in output.
pub const HIDDEN: &str = "(hidden)";
