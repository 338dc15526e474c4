//! Requests for tokens as Strimzi's OAuth client makes them: with a refresh token, a user's password, a client secret or
//! an assertion, in this order of precedence.

use std::path::{Path, PathBuf};

use super::oauth::read_token_file;
use crate::connection::token_endpoint::{JWT_ASSERTION, TokenRequest, form};
use crate::options::Secret;
use crate::options::security::{Material, MaterialLocation, TlsOptions};
use crate::options::strimzi::StrimziOptions;
use crate::security_error::PrepareError;

/// Client of a token endpoint.
#[derive(Clone, Debug)]
pub struct StrimziClient {
    options: StrimziOptions,
    grant: Grant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Grant {
    RefreshToken,
    Password,
    ClientSecret,
    ClientAssertion,
}

/// Returns the error for an option that is missing.
pub(super) fn missing(wanted: &'static str) -> PrepareError {
    PrepareError::Missing { wanted, reason: "Strimzi's OAuth client requires it in sasl.jaas.config" }
}

/// Returns the TLS settings for the endpoint.
pub(super) fn tls_options(options: &StrimziOptions) -> TlsOptions {
    let material = |property: &'static str, location: fn(&str) -> MaterialLocation| {
        Some(Material { property, location: location(options.get(property)?) })
    };
    TlsOptions {
        trust: material("oauth.ssl.truststore.certificates", |pem| MaterialLocation::Text(Secret::new(pem)))
            .or_else(|| {
                material("oauth.ssl.truststore.location", |file| MaterialLocation::File(PathBuf::from(file)))
            }),
        trust_password: options.get("oauth.ssl.truststore.password").map(Secret::new),
        verify_host: options.get("oauth.ssl.endpoint.identification.algorithm") != Some(""),
        ..TlsOptions::default()
    }
}

impl StrimziClient {
    /// Selects the grant.
    pub(super) fn of(options: &StrimziOptions) -> Result<Self, PrepareError> {
        let has = |name: &str| options.get(name).or(options.get(&format!("{name}.location"))).is_some();
        let grants = [
            ("oauth.refresh.token", Grant::RefreshToken),
            ("oauth.password.grant.username", Grant::Password),
            ("oauth.client.secret", Grant::ClientSecret),
            ("oauth.client.assertion", Grant::ClientAssertion),
        ];
        match grants.into_iter().find(|(name, _)| has(name)) {
            _ if !has("oauth.client.id") => Err(missing("oauth.client.id")),
            None => Err(missing("oauth.client.secret, oauth.client.assertion or oauth.refresh.token")),
            Some((_, Grant::Password)) if !has("oauth.password.grant.password") => {
                Err(missing("oauth.password.grant.password"))
            }
            Some((_, grant)) => Ok(Self { options: options.clone(), grant }),
        }
    }

    /// Creates the request. Files are read each time, because another program renews them.
    pub(in crate::connection) async fn request(&self) -> Result<TokenRequest, String> {
        let option = |name: &str| self.options.get(name);
        let text = |name: &str| option(name).unwrap_or_default();
        let id = text("oauth.client.id");
        let secret = option("oauth.client.secret");
        let own_grant = option("oauth.client.credentials.grant.type").unwrap_or("client_credentials");

        let mut request = TokenRequest::default();
        match self.grant {
            Grant::RefreshToken => {
                request.add("grant_type", "refresh_token");
                request.add_secret("refresh_token", &self.value_or_file("oauth.refresh.token").await?);
                request.add("client_id", id);
            }
            Grant::Password => {
                request.add("grant_type", "password");
                request.add("username", text("oauth.password.grant.username"));
                request.add_secret("password", text("oauth.password.grant.password"));
            }
            Grant::ClientSecret => request.add("grant_type", own_grant),
            Grant::ClientAssertion => {
                request.add("grant_type", own_grant);
                request.add("client_id", id);
                request.add_secret("client_assertion", &self.value_or_file("oauth.client.assertion").await?);
                request.add(
                    "client_assertion_type",
                    option("oauth.client.assertion.type").unwrap_or(JWT_ASSERTION),
                );
            }
        }

        if secret.is_some() || self.grant == Grant::Password {
            request.log_in(id, secret.unwrap_or_default(), form);
        }
        for (field, name) in [("scope", "oauth.scope"), ("audience", "oauth.audience")] {
            if let Some(value) = option(name) {
                request.add(field, value);
            }
        }

        let is_off =
            |value: &str| ["false", "no", "n", "0"].iter().any(|off| value.eq_ignore_ascii_case(off));
        request.omits_accept = option("oauth.include.accept.header").is_some_and(is_off);
        Ok(request)
    }

    /// Returns the content of the file in the option `NAME.location`, or else the option `NAME`.
    async fn value_or_file(&self, name: &str) -> Result<String, String> {
        let Some(file) = self.options.get(&format!("{name}.location")) else {
            return Ok(self.options.get(name).unwrap_or_default().to_owned());
        };
        let text = read_token_file(Path::new(file)).await;
        Ok(text.map_err(|error| format!("cannot read {file}: {error}"))?.trim().to_owned())
    }
}
