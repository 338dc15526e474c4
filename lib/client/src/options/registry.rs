//! Settings of a schema registry as defined by the properties. The crate `kr-registry` uses them.

use std::fmt;

use hyper::Uri;

use super::Secret;
use super::security::{OauthOptions, TlsOptions};

/// Property with the URLs of the registry.
pub const URL: &str = "schema.registry.url";

/// Returns true if a property belongs to the schema registry.
pub fn is_property(name: &str) -> bool {
    ["schema.registry.", "basic.auth.", "bearer.auth."].iter().any(|prefix| name.starts_with(prefix))
}

/// Returns true if a property defines the login to the schema registry.
pub fn is_login_property(name: &str) -> bool {
    is_property(name) && name.contains(".auth.")
}

/// Properties of the schema registry.
#[derive(Clone, Debug, Default)]
pub struct RegistryOptions {
    /// `schema.registry.url`: servers of one registry. Empty if there is none.
    pub urls: Vec<RegistryUrl>,
    /// True if the URLs were configured together with the brokers, so that the registry may get their login.
    pub is_of_cluster: bool,
    /// `basic.auth.credentials.source`.
    pub basic_source: Option<BasicSource>,
    /// `basic.auth.user.info`: `USER:PASSWORD`.
    pub user_info: Option<Secret>,
    /// `bearer.auth.credentials.source`.
    pub bearer_source: Option<BearerSource>,
    /// Token, or endpoint of tokens, of `bearer.auth.*`.
    pub oauth: OauthOptions,
    /// `bearer.auth.logical.cluster`, for Confluent Cloud.
    pub logical_cluster: Option<String>,
    /// `bearer.auth.identity.pool.id`, for Confluent Cloud.
    pub identity_pool: Option<String>,
    /// `schema.registry.proxy.host`: an HTTP proxy.
    pub proxy_host: Option<String>,
    /// `schema.registry.proxy.port`.
    pub proxy_port: Option<u16>,
    /// Stores of `schema.registry.ssl.*`.
    pub tls: TlsOptions,
    /// `schema.registry.ssl.endpoint.identification.algorithm`, if it is set.
    pub verify_host: Option<bool>,
}

/// Source of user and password for HTTP basic authentication.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BasicSource {
    /// The login in the URL.
    Url,
    /// `basic.auth.user.info`.
    UserInfo,
    /// The SASL user and password of the brokers.
    SaslInherit,
}

/// Source of bearer tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BearerSource {
    /// `bearer.auth.token`.
    StaticToken,
    /// `bearer.auth.issuer.endpoint.url`.
    Endpoint,
    /// The OAUTHBEARER settings of the brokers.
    SaslInherit,
}

/// URL of one server of a registry. It is displayed without its login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegistryUrl {
    /// Scheme, host, port and path, without the login.
    pub uri: Uri,
    /// `USER:PASSWORD` as written in the URL, with percent-encoding.
    pub login: Option<Secret>,
}

impl RegistryUrl {
    /// Parses `http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]`.
    pub fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.trim().split_once("://")?;
        let scheme = ["http", "https"].into_iter().find(|known| known.eq_ignore_ascii_case(scheme))?;
        // Generated passwords often contain `/`, and paths of registries never contain `@`.
        let (login, rest) = match rest.rsplit_once('@') {
            Some((login, rest)) => (Some(Secret::new(login)), rest),
            None => (None, rest),
        };
        let uri: Uri = format!("{scheme}://{rest}").parse().ok()?;
        let (host, authority) = (uri.host()?, uri.authority()?.as_str());
        let has_valid_port = authority == host || uri.port_u16().is_some_and(|port| port != 0);
        (!host.is_empty() && has_valid_port && !rest.contains(['?', '#'])).then_some(Self { uri, login })
    }

    /// Returns true for `https:`.
    pub fn is_tls(&self) -> bool {
        self.uri.scheme_str() == Some("https")
    }
}

impl fmt::Display for RegistryUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.uri.to_string().trim_end_matches('/'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_may_have_a_path_and_a_login() {
        for (text, shown, login) in [
            ("http://r:8081/", "http://r:8081", None),
            (" HTTPS://r/apis/ccompat/v7/", "https://r/apis/ccompat/v7", None),
            ("https://u:a/b@c@[::1]:8081", "https://[::1]:8081", Some("u:a/b@c")),
        ] {
            let url = RegistryUrl::parse(text).unwrap();
            assert_eq!((url.to_string().as_str(), url.login.as_ref().map(Secret::expose)), (shown, login));
        }
        for text in
            ["r:8081", "ftp://r", "http://", "http://r:x", "http://r:99999", "http://r/?a=b", "http://a b"]
        {
            assert_eq!(RegistryUrl::parse(text), None, "{text}");
        }
    }
}
