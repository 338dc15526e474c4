//! Properties of Kafka Connect. They work like those of the schema registry, with the prefix `connect.`.

use super::super::service::Service;
use super::{Property, Setter, find};

const fn like(name: &'static str, model: &'static str, doc: &'static str) -> Property {
    Property { name, aliases: &[], is_secret: false, is_path: false, doc, set: Setter::LikeRegistry(model) }
}

#[rustfmt::skip]
pub(super) const TABLE: &[Property] = &[
    like(Service::Connect.url_property(), Service::Registry.url_property(), "URLs of the workers of Kafka Connect, separated by commas"),
    like("connect.basic.auth.credentials.source", "basic.auth.credentials.source", "URL, USER_INFO, or SASL_INHERIT to use the credentials for Kafka"),
    like("connect.basic.auth.user.info", "basic.auth.user.info", "USER:PASSWORD for the workers").secret(),
    like("connect.bearer.auth.credentials.source", "bearer.auth.credentials.source", "STATIC_TOKEN, OAUTHBEARER, or SASL_OAUTHBEARER_INHERIT for the token of the brokers"),
    like("connect.bearer.auth.token", "bearer.auth.token", "token for the workers").secret(),
    like("connect.bearer.auth.issuer.endpoint.url", "bearer.auth.issuer.endpoint.url", "URL of the token endpoint for the workers"),
    like("connect.bearer.auth.client.id", "bearer.auth.client.id", "client id for that endpoint"),
    like("connect.bearer.auth.client.secret", "bearer.auth.client.secret", "client secret for that endpoint").secret(),
    like("connect.bearer.auth.scope", "bearer.auth.scope", "scope of the token for the workers"),
    like("connect.proxy.host", "schema.registry.proxy.host", "host of an HTTP proxy for the workers"),
    like("connect.proxy.port", "schema.registry.proxy.port", "port of that proxy"),
    like("connect.ssl.truststore.location", "schema.registry.ssl.truststore.location", "file of certificate authorities for the workers").path(),
    like("connect.ssl.truststore.password", "schema.registry.ssl.truststore.password", "password of that trust store").secret(),
    like("connect.ssl.keystore.location", "schema.registry.ssl.keystore.location", "file of the client key for the workers").path(),
    like("connect.ssl.certificate.location", "schema.registry.ssl.certificate.location", "PEM file of its certificate, if it is not in the key file").path(),
    like("connect.ssl.keystore.password", "schema.registry.ssl.keystore.password", "password of that key store").secret(),
    like("connect.ssl.key.password", "schema.registry.ssl.key.password", "password of that key").secret(),
    like("connect.ssl.endpoint.identification.algorithm", "schema.registry.ssl.endpoint.identification.algorithm", "https verifies the host names of the workers; empty or none disables the check"),
];

impl Service {
    /// Returns the service that a property belongs to.
    pub fn of_property(name: &str) -> Option<Self> {
        if ["schema.registry.", "basic.auth.", "bearer.auth."].iter().any(|prefix| name.starts_with(prefix)) {
            return Some(Self::Registry);
        }
        // The file of a worker has other properties with this prefix, such as connect.protocol.
        (name.starts_with("connect.") && find(name).is_some()).then_some(Self::Connect)
    }

    /// Returns true if a property defines the login to this service.
    pub fn has_login_property(self, name: &str) -> bool {
        let is_separate = matches!(name, "schema.registry.username" | "schema.registry.password");
        Self::of_property(name) == Some(self) && (is_separate || name.contains(".auth."))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Options;

    #[test]
    fn each_property_is_like_its_model() {
        for property in TABLE {
            let Setter::LikeRegistry(model) = property.set else { panic!("{} has no model", property.name) };
            let model = find(model).unwrap();
            assert_eq!((property.is_secret, property.is_path), (model.is_secret, model.is_path));
            assert_eq!(model.name, Service::Registry.property(&property.name["connect.".len()..]));
        }
    }

    #[test]
    fn login_of_one_service_does_not_reach_the_other() {
        let mut options = Options::default();
        options.set_property("basic.auth.user.info", "registry:a").unwrap();
        options.set_property("connect.basic.auth.user.info", "connect:b").unwrap();
        assert!(options.set_property("connect.url", "no-url").is_err());

        let logins =
            Service::ALL.map(|service| options.service(service).user_info.as_ref().unwrap().expose());
        assert_eq!(logins, ["registry:a", "connect:b"]);
    }
}
