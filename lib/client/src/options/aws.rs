//! Settings for IAM authentication with Amazon MSK, with the names of AWS's Java library `aws-msk-iam-auth`.

use std::collections::BTreeMap;

use kr_maps::CollectMap;

use super::Secret;
use super::jaas::JaasEntry;
use super::value::hidden;

/// SASL mechanism of IAM authentication.
pub const MECHANISM: &str = "AWS_MSK_IAM";

/// Java package of the login module and the callback handlers.
pub const PACKAGE: &str = "software.amazon.msk.auth.iam";

/// Options of the login module that select the credentials.
pub(super) const LOGIN_OPTIONS: [&str; 8] = [
    "awsProfileName",
    "awsRoleArn",
    "awsRoleSessionName",
    "awsRoleExternalId",
    "awsStsRegion",
    "awsRoleAccessKeyId",
    "awsRoleSecretAccessKey",
    "awsRoleSessionToken",
];

/// Settings for IAM authentication.
#[derive(Clone, Debug, Default)]
pub struct AwsOptions {
    /// True if the tokens of OAUTHBEARER are IAM signatures (`IAMOAuthBearerLoginCallbackHandler`).
    pub signs_tokens: bool,
    /// Options of the login module by their names.
    pub login: BTreeMap<&'static str, Secret>,
    /// Environment variables. They select credentials and region, and are the environment of the programs that provide
    /// credentials. The environment of this process is not used.
    pub variables: BTreeMap<String, Secret>,
}

impl AwsOptions {
    pub(super) fn set_login(&mut self, entry: &JaasEntry) {
        let option = |name| Some((name, hidden(entry.option(name)?)?));
        self.login = LOGIN_OPTIONS.into_iter().filter_map(option).collect_map();
    }

    /// Returns an option of the login module.
    pub(crate) fn option(&self, name: &str) -> Option<&str> {
        self.login.get(name).map(Secret::expose)
    }

    /// Returns an environment variable, or `None` if it is unset or empty.
    pub(crate) fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(Secret::expose).filter(|value| !value.is_empty())
    }
}
