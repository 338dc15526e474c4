//! Broker properties of each mode. The user's own properties override them, except that the administrator stays a super
//! user.

use std::collections::BTreeMap;
use std::path::Path;

use kr_client::options::jaas;
use kr_kafka::listener::split_name;
use kr_maps::CollectMap;

use crate::spec::secure_mode::{ADMIN, SecureMode};

/// Files that the brokers read, in the directory `security` of the cluster.
pub(crate) const AUTHORITY_FILE: &str = "ca.pem";
pub(crate) const KEYSTORE_FILE: &str = "broker.pem";
pub(crate) const KEY_SET_FILE: &str = "jwks.json";

/// Claims `aud` and `iss` of the tokens.
pub(crate) const AUDIENCE: &str = "kafka";
pub(crate) const ISSUER: &str = "kr-dev";

pub(crate) const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";
pub(crate) const AUTHORIZER: &str = "authorizer.class.name";
pub(crate) const MAPPING_RULES: &str = "ssl.principal.mapping.rules";
pub(crate) const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";

/// Organizational unit of the certificates whose principal is `User:CN=NAME`, as in Strimzi, instead of `User:NAME`.
pub(crate) const STRIMZI_UNIT: &str = "Strimzi";

pub(crate) type Properties = BTreeMap<String, String>;

/// Returns the properties with placeholders for paths and secrets, to check them before any file exists.
pub(crate) fn planned_properties(mode: Option<SecureMode>, own: &Properties) -> Properties {
    let Some(mode) = mode else { return own.clone() };
    merged(mode, Path::new("/"), &jaas::write(PLAIN_MODULE, &[("user_a", "a")]), own)
}

/// Returns the name of a property that applies only to the first listener of the brokers.
pub(crate) fn of_first_listener(mode: SecureMode, own: &Properties, name: &str) -> String {
    let controller = own.get("controller.listener.names").map_or("CONTROLLER", |name| name.trim());
    let entries = own.get("listeners").into_iter().flat_map(|listeners| listeners.split(','));
    let mut names = entries.filter_map(|entry| Some(split_name(entry)?.0.trim()));
    let listener =
        names.find(|name| !name.eq_ignore_ascii_case(controller)).unwrap_or(mode.protocol().name());
    format!("listener.name.{}.{name}", listener.to_ascii_lowercase())
}

/// Returns the name of the property with the users of PLAIN.
pub(crate) fn plain_property(own: &Properties) -> String {
    of_first_listener(SecureMode::Plain, own, "plain.sasl.jaas.config")
}

/// Returns the properties of a mode with those of the user.
///
/// `secret` is the JAAS entry for PLAIN, or the key of delegation tokens for SCRAM.
pub(crate) fn merged(mode: SecureMode, dir: &Path, secret: &str, of_user: &Properties) -> Properties {
    let mut all = common(mode, dir);
    let mut set = |name: &str, value: &str| drop(all.insert(name.to_owned(), value.to_owned()));
    match mode {
        SecureMode::Tls => {
            set("ssl.client.auth", "requested");
            set(ALLOW_EVERYONE, "true");
        }
        SecureMode::Mtls => set("ssl.client.auth", "required"),
        SecureMode::Plain => {
            set("sasl.enabled.mechanisms", "PLAIN");
            set(&plain_property(of_user), secret);
        }
        SecureMode::Scram => {
            set("sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512");
            set("delegation.token.secret.key", secret);
        }
        SecureMode::Oauth => {
            set("sasl.enabled.mechanisms", "OAUTHBEARER");
            set("sasl.oauthbearer.jwks.endpoint.url", &kr_text::file_url::from_path(&dir.join(KEY_SET_FILE)));
            set("sasl.oauthbearer.expected.audience", AUDIENCE);
            set("sasl.oauthbearer.expected.issuer", ISSUER);
        }
    }
    all.extend(of_user.clone());

    let other_super_users = of_user.get("super.users").map(|users| format!(";{users}")).unwrap_or_default();
    // The user's principal mapping rules may keep the whole subject of the administrator's certificate.
    let subject =
        if of_user.contains_key(MAPPING_RULES) { format!(";User:CN={ADMIN}") } else { String::new() };
    all.insert("super.users".to_owned(), format!("User:{ADMIN}{subject}{other_super_users}"));
    all
}

/// Returns the properties that all modes have.
fn common(mode: SecureMode, dir: &Path) -> Properties {
    let properties = [
        ("listeners", format!("{}://:0", mode.protocol().name())),
        ("ssl.keystore.type", "PEM".to_owned()),
        ("ssl.keystore.location", dir.join(KEYSTORE_FILE).display().to_string()),
        ("ssl.truststore.type", "PEM".to_owned()),
        ("ssl.truststore.location", dir.join(AUTHORITY_FILE).display().to_string()),
        (MAPPING_RULES, format!("RULE:^(CN=[^,]+),OU={STRIMZI_UNIT}$/$1/,RULE:^CN=([^,]+).*$/$1/,DEFAULT")),
        (AUTHORIZER, "org.apache.kafka.metadata.authorizer.StandardAuthorizer".to_owned()),
    ];
    properties.into_iter().map(|(name, value)| (name.to_owned(), value)).collect_map()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_mode_has_valid_properties() {
        for mode in SecureMode::ALL {
            let properties = planned_properties(Some(mode), &Properties::new());
            assert_eq!(crate::plan::properties::check(&properties), Ok(()));
            let listeners = crate::plan::properties::listeners(&properties).expect("valid listeners");
            assert_eq!(listeners.brokers[0].protocol, mode.protocol());
        }
    }

    #[test]
    fn users_of_plain_belong_to_the_first_listener_of_the_brokers() {
        let own = [("listeners".to_owned(), "CONTROLLER://:1, SASL_SSL://:2".to_owned())].into();
        assert_eq!(plain_property(&own), "listener.name.sasl_ssl.plain.sasl.jaas.config");
    }

    #[test]
    fn own_properties_override_the_mode_but_keep_the_administrator() {
        let own = [("super.users", "User:ops"), ("ssl.client.auth", "none")];
        let own = own.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let properties = planned_properties(Some(SecureMode::Mtls), &own);
        assert_eq!(properties["super.users"], "User:admin;User:ops");
        assert_eq!(properties["ssl.client.auth"], "none");
        let own = [(MAPPING_RULES.to_owned(), "DEFAULT".to_owned())].into();
        assert_eq!(
            planned_properties(Some(SecureMode::Mtls), &own)["super.users"],
            "User:admin;User:CN=admin"
        );
    }
}
