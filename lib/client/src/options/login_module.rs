//! Applies the options of the login module in `sasl.jaas.config`. [`super::jaas`] parses them.

use super::jaas::{self, JaasEntry};
use super::properties::find;
use super::security::SaslOptions;
use super::value::{InvalidValue, filled, hidden};
use super::{Options, aws, kerberos, strimzi};

/// Options that PLAIN and SCRAM use.
const PASSWORD_OPTIONS: [&str; 3] = ["username", "password", "tokenauth"];

/// Options that OAUTHBEARER uses, in addition to extensions and TLS settings.
const OAUTH_OPTIONS: [&str; 4] = ["clientId", "clientSecret", "scope", "unsecuredLoginStringClaim_sub"];

/// Sets the options of a login module, and records those that are not supported. `line` may also be a JAAS file with
/// the section `KafkaClient`.
pub(super) fn apply(options: &mut Options, line: &str) -> Result<(), InvalidValue> {
    let parse_as_file = |line_error| jaas::parse(&jaas::section(line, "KafkaClient").ok_or(line_error)?);
    let entry = jaas::parse(line).or_else(parse_as_file).map_err(InvalidValue::Refused)?;

    let sasl = options.security.sasl_mut();
    // Each arm applies the options of its module, and returns a test for the option names that it knows.
    let is_used: fn(&str) -> bool = match entry.module.as_str() {
        "PlainLoginModule" | "ScramLoginModule" => {
            sasl.username = entry.option("username").and_then(filled);
            sasl.password = entry.option("password").and_then(hidden);
            sasl.is_delegation_token =
                entry.option("tokenauth").is_some_and(|value| value.eq_ignore_ascii_case("true"));
            // Only brokers read the options `user_NAME`.
            |name| PASSWORD_OPTIONS.contains(&name) || name.starts_with("user_")
        }
        "OAuthBearerLoginModule" => {
            apply_oauth(sasl, &entry)?;
            sasl.aws.set_login(&entry);
            |name| {
                let is_listed = OAUTH_OPTIONS.contains(&name) || aws::LOGIN_OPTIONS.contains(&name);
                is_listed || strimzi::is_known(name) || name.starts_with("extension_") || is_tls_option(name)
            }
        }
        "Krb5LoginModule" => {
            sasl.kerberos.set_login(&entry).map_err(InvalidValue::Refused)?;
            |name| kerberos::LOGIN_OPTIONS.contains(&name)
        }
        "IAMLoginModule" => {
            sasl.aws.set_login(&entry);
            |name| aws::LOGIN_OPTIONS.contains(&name)
        }
        other => {
            sasl.unsupported.push(format!("the login module {other}"));
            return Ok(());
        }
    };

    let unused = entry.options.iter().filter(|(name, _)| !is_used(name) && name != "serviceName");
    sasl.unsupported.extend(unused.map(|(name, _)| format!("the option {name} of sasl.jaas.config")));
    Ok(())
}

fn is_tls_option(name: &str) -> bool {
    name.starts_with("ssl.") && find(name).is_some()
}

fn apply_oauth(sasl: &mut SaslOptions, entry: &JaasEntry) -> Result<(), InvalidValue> {
    let oauth = &mut sasl.oauth;
    // As in Java, the properties take precedence over these options, whatever their order.
    let option =
        |name: &'static str| if oauth.replaced_options.contains(&name) { None } else { entry.option(name) };
    let id = option("clientId");
    let secret = option("clientSecret");
    let scope = option("scope");

    oauth.client_id = id.and_then(filled).or(oauth.client_id.take());
    oauth.client_secret = secret.and_then(hidden).or(oauth.client_secret.take());
    oauth.scope = scope.and_then(filled).or(oauth.scope.take());
    oauth.unsecured_subject = entry.option("unsecuredLoginStringClaim_sub").and_then(filled);
    oauth.strimzi = strimzi::StrimziOptions::of(entry);
    oauth.extensions.extend(extensions(&entry.options));

    // As in Java, TLS settings among the options apply to the token endpoint, not to the brokers.
    let mut endpoint = Options::default();
    *endpoint.security.tls_mut() = oauth.endpoint_tls.clone();
    for (name, value) in entry.options.iter().filter(|(name, _)| is_tls_option(name)) {
        if let Some(property) = find(name) {
            property.apply(&mut endpoint, name, value)?;
        }
    }
    oauth.endpoint_tls = endpoint.security.tls().clone();
    Ok(())
}

/// Returns the SASL extensions among options: `extension_NAME=VALUE`.
pub(super) fn extensions(options: &[(String, String)]) -> impl Iterator<Item = (String, String)> {
    options
        .iter()
        .filter_map(|(key, value)| Some((key.strip_prefix("extension_")?.to_owned(), value.clone())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::Secret;
    use crate::options::security::MaterialLocation;

    fn sasl(line: &str) -> SaslOptions {
        let mut options = Options::default();
        options.set_property("sasl.jaas.config", line).unwrap();
        assert!(options.security.tls().trust.is_none());
        options.security.sasl().clone()
    }

    #[test]
    fn tls_options_apply_to_the_token_endpoint() {
        let sasl = sasl(
            "OAuthBearerLoginModule required ssl.truststore.location='/idp.jks' ssl.truststore.password=pw \
            ssl.endpoint.identification.algorithm='';",
        );
        let tls = sasl.oauth.endpoint_tls;
        assert_eq!(tls.trust.unwrap().location, MaterialLocation::File("/idp.jks".into()));
        assert_eq!((tls.trust_password, tls.verify_host), (Some(Secret::new("pw")), false));
        assert_eq!(sasl.unsupported, [""; 0]);
    }

    #[test]
    fn login_may_be_the_client_section_of_a_jaas_file() {
        let file = "KafkaServer { X required; };\r\nKafkaClient {\r\n a.Krb5LoginModule required\r\n\
            useTicketCache=true serviceName=\"broker\"; };";
        let sasl = sasl(file);
        assert_eq!((sasl.mechanism_name(), sasl.kerberos.service_name()), (Some("GSSAPI"), "broker"));
        assert_eq!(sasl.unsupported, [""; 0]);
    }

    #[test]
    fn unsupported_modules_and_options_are_recorded_without_values() {
        assert_eq!(
            sasl("x.VaultLoginModule required a=b;").unsupported,
            ["the login module VaultLoginModule"]
        );
        assert_eq!(
            sasl("OAuthBearerLoginModule required vault.secret=geheim;").unsupported,
            ["the option vault.secret of sasl.jaas.config"]
        );
    }
}
