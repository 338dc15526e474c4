//! Options of Strimzi's OAuth client: those of the login module that start with `oauth.`.

use std::collections::BTreeMap;

use kr_maps::CollectMap;

use super::Secret;
use super::jaas::JaasEntry;

/// Java class of the login callback handler.
pub const HANDLER: &str = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler";

/// Start of the options that are SASL extensions.
pub(crate) const EXTENSION_PREFIX: &str = "oauth.sasl.extension.";

/// Options that have an effect.
const USED: [&str; 20] = [
    "oauth.token.endpoint.uri",
    "oauth.client.id",
    "oauth.client.secret",
    "oauth.client.credentials.grant.type",
    "oauth.client.assertion",
    "oauth.client.assertion.location",
    "oauth.client.assertion.type",
    "oauth.access.token",
    "oauth.access.token.location",
    "oauth.refresh.token",
    "oauth.refresh.token.location",
    "oauth.password.grant.username",
    "oauth.password.grant.password",
    "oauth.scope",
    "oauth.audience",
    "oauth.include.accept.header",
    "oauth.ssl.truststore.location",
    "oauth.ssl.truststore.certificates",
    "oauth.ssl.truststore.password",
    "oauth.ssl.endpoint.identification.algorithm",
];

/// Options that change neither the request for a token nor the login.
const WITHOUT_EFFECT: [&str; 15] = [
    "oauth.ssl.truststore.type",
    "oauth.ssl.secure.random.implementation",
    "oauth.access.token.is.jwt",
    "oauth.tokens.not.jwt",
    "oauth.username.claim",
    "oauth.username.prefix",
    "oauth.fallback.username.claim",
    "oauth.fallback.username.prefix",
    "oauth.force.jsonpath.username.extraction",
    "oauth.connect.timeout.seconds",
    "oauth.read.timeout.seconds",
    "oauth.http.retries",
    "oauth.http.retry.pause.millis",
    "oauth.config.id",
    "oauth.enable.metrics",
];

/// Returns true if an option of the login module is supported.
pub(super) fn is_known(name: &str) -> bool {
    USED.contains(&name) || WITHOUT_EFFECT.contains(&name) || name.starts_with(EXTENSION_PREFIX)
}

/// Values of the options by their names.
#[derive(Clone, Debug, Default)]
pub struct StrimziOptions(BTreeMap<String, Secret>);

impl StrimziOptions {
    pub(super) fn of(entry: &JaasEntry) -> Self {
        let known = entry.options.iter().filter(|(name, _)| is_known(name));
        Self(known.map(|(name, value)| (name.clone(), Secret::new(value))).collect_map())
    }

    /// Replaces each option for which `find` has a value. Strimzi prefers system properties and environment variables
    /// to the login module.
    pub fn override_with(&mut self, find: &dyn Fn(&str) -> Option<String>) {
        for name in USED {
            self.0.extend(find(name).map(|value| (name.to_owned(), Secret::new(value))));
        }
    }

    /// Returns the value of an option.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(Secret::expose)
    }

    /// Returns all options, sorted by name.
    pub fn entries(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.expose()))
    }
}
