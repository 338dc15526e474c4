//! Settings of the REST services beside a cluster, as defined by the properties. The crate `kr-http` uses them.

use std::fmt;

use hyper::Uri;

use super::Secret;
use super::security::{OauthOptions, TlsOptions};

/// REST service beside a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    /// Schema registry.
    Registry,
    /// Workers of Kafka Connect.
    Connect,
}

impl Service {
    /// All services.
    pub const ALL: [Self; 2] = [Self::Registry, Self::Connect];

    /// Returns the property with the URLs.
    pub const fn url_property(self) -> &'static str {
        match self {
            Self::Registry => "schema.registry.url",
            Self::Connect => "connect.url",
        }
    }

    /// Returns the whole name of a property such as `ssl.truststore.location` or `basic.auth.user.info`.
    pub fn property(self, rest: &str) -> String {
        match self {
            Self::Registry if rest.contains(".auth.") => rest.to_owned(),
            Self::Registry => format!("schema.registry.{rest}"),
            Self::Connect => format!("connect.{rest}"),
        }
    }

    /// Returns the name of one of its servers, without an article.
    pub fn name(self) -> &'static str {
        match self {
            Self::Registry => "schema registry",
            Self::Connect => "Connect worker",
        }
    }

    /// Returns the short form of that name.
    pub fn noun(self) -> &'static str {
        match self {
            Self::Registry => "registry",
            Self::Connect => "worker",
        }
    }
}

/// Properties of a service. Their names are those of the schema registry; [`Service::property`] has the others.
#[derive(Clone, Debug, Default)]
pub struct ServiceOptions {
    /// `schema.registry.url`: servers of the service. Empty if there is none.
    pub urls: Vec<ServiceUrl>,
    /// True if the URLs were configured together with the brokers, so that the service may get their login.
    pub is_of_cluster: bool,
    /// `basic.auth.credentials.source`.
    pub basic_source: Option<BasicSource>,
    /// `basic.auth.user.info`: `USER:PASSWORD`.
    pub user_info: Option<Secret>,
    /// `schema.registry.username`, for files of other tools, which store the two parts separately.
    pub username: Option<String>,
    /// `schema.registry.password`.
    pub password: Option<Secret>,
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

/// URL of one server of a service. It is displayed without its login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceUrl {
    /// Scheme, host, port and path, without the login.
    pub uri: Uri,
    /// `USER:PASSWORD` as written in the URL, with percent-encoding.
    pub login: Option<Secret>,
}

impl ServiceUrl {
    /// Parses `http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]`.
    pub fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.trim().split_once("://")?;
        let scheme = ["http", "https"].into_iter().find(|known| known.eq_ignore_ascii_case(scheme))?;
        // Generated passwords often contain `/`, and paths of services never contain `@`.
        let (login, rest) = match rest.rsplit_once('@') {
            Some((login, rest)) => (Some(Secret::new(login)), rest),
            None => (None, rest),
        };

        let uri: Uri = format!("{scheme}://{rest}").parse().ok()?;
        let host = uri.host()?;
        let authority = uri.authority()?.as_str();
        let has_valid_port = authority == host || uri.port_u16().is_some_and(|port| port != 0);
        (!host.is_empty() && has_valid_port && !rest.contains(['?', '#'])).then_some(Self { uri, login })
    }

    /// Returns true for `https:`.
    pub fn is_tls(&self) -> bool {
        self.uri.scheme_str() == Some("https")
    }
}

impl fmt::Display for ServiceUrl {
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
            let url = ServiceUrl::parse(text).unwrap();
            assert_eq!((url.to_string().as_str(), url.login.as_ref().map(Secret::expose)), (shown, login));
        }
        for text in
            ["r:8081", "ftp://r", "http://", "http://r:x", "http://r:99999", "http://r/?a=b", "http://a b"]
        {
            assert_eq!(ServiceUrl::parse(text), None, "{text}");
        }
    }
}
