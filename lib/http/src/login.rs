//! Decides which login and which TLS settings a server gets.
//!
//! The service's own settings come first. Without them, those of the brokers apply. SCRAM never reveals a password to a
//! broker, but HTTP does, so the brokers' login is sent unasked only to a service of their cluster, over a safe
//! connection, and after the server has demanded a login.

use std::net::IpAddr;

use kr_client::Options;
use kr_client::connection::TokenSource;
use kr_client::connection::http::address_of;
use kr_client::options::Secret;
use kr_client::options::security::{LoginHandler, OauthOptions, TlsOptions};
use kr_client::options::service::{BasicSource, BearerSource, Service, ServiceUrl};
use percent_encoding::percent_decode_str;

use crate::error::{Error, ErrorKind};

/// Proof of the client's identity.
#[derive(Debug)]
pub(crate) enum Credentials {
    /// `USER:PASSWORD`.
    Basic(Secret),
    Bearer(Box<TokenSource>),
}

/// Login for one server.
#[derive(Debug)]
pub(crate) enum Login {
    /// There is none.
    None,
    /// Credentials for the service, with the property that selects them.
    Own(Credentials, String),
    /// Credentials of the brokers, for a server that demands a login.
    OfBrokers(Credentials),
    /// The brokers have credentials, which this server does not get for this reason.
    Withheld(String),
}

fn missing(wanted: &str, source: &str) -> Error {
    Error::new(ErrorKind::Config, format!("{wanted} is missing: {source} requires it"))
}

fn bearer(oauth: &OauthOptions) -> Result<Credentials, Error> {
    let source = TokenSource::of(oauth).map_err(|error| Error::new(ErrorKind::Config, error.to_string()))?;
    Ok(Credentials::Bearer(Box::new(source)))
}

impl Login {
    pub(crate) fn of(service: Service, url: &ServiceUrl, options: &Options) -> Result<Self, Error> {
        let own = match own_bearer(service, options)? {
            Some(own) => Some(own),
            None => own_basic(service, url, options)?,
        };
        if let Some(own) = own {
            return Ok(own);
        }
        let sasl = options.security.sasl();
        let of_brokers = match sasl.mechanism.as_deref() {
            _ if !options.security.protocol().is_sasl() => None,
            Some("OAUTHBEARER") => bearer(&sasl.oauth).ok(),
            _ => sasl_password(options),
        };
        Ok(match (of_brokers, reason_to_withhold(service, url, options)) {
            (None, _) => Self::None,
            (Some(_), Some(reason)) => Self::Withheld(reason),
            (Some(credentials), None) => Self::OfBrokers(credentials),
        })
    }

    /// Returns advice for a server that has answered with status 401.
    pub(crate) fn advice(&self, service: Service) -> String {
        let [user_info, token, basic_source, bearer_source] = [
            "basic.auth.user.info",
            "bearer.auth.token",
            "basic.auth.credentials.source",
            "bearer.auth.credentials.source",
        ]
        .map(|rest| service.property(rest));
        let own = format!("set {user_info} to USER:PASSWORD, or set {token}");
        match self {
            Self::None => own,
            Self::Own(_, property) => format!("check the credentials in {property}"),
            Self::OfBrokers(_) => {
                format!("the {} did not accept the credentials for Kafka; {own}", service.noun())
            }
            Self::Withheld(reason) => format!(
                "{own}; the credentials for Kafka were not sent because {reason}, which \
                {basic_source}=SASL_INHERIT or {bearer_source}=SASL_OAUTHBEARER_INHERIT overrides"
            ),
        }
    }
}

fn own_bearer_source(service: Service, options: &Options) -> Option<BearerSource> {
    let oauth = &options.service(service).oauth;
    let implied = match (&oauth.token, &oauth.endpoint) {
        (Some(_), _) => Some(BearerSource::StaticToken),
        (None, Some(_)) => Some(BearerSource::Endpoint),
        (None, None) => None,
    };
    options.service(service).bearer_source.or(implied)
}

fn own_bearer(service: Service, options: &Options) -> Result<Option<Login>, Error> {
    let Some(source) = own_bearer_source(service, options) else { return Ok(None) };
    let oauth = &options.service(service).oauth;
    let required = |is_set: bool, wanted| {
        if is_set {
            Ok(())
        } else {
            Err(missing(&service.property(wanted), &format!("authentication to the {}", service.name())))
        }
    };

    Ok(Some(match source {
        BearerSource::StaticToken => {
            required(oauth.token.is_some(), "bearer.auth.token")?;
            Login::Own(bearer(oauth)?, service.property("bearer.auth.token"))
        }
        BearerSource::Endpoint => {
            required(oauth.endpoint.is_some(), "bearer.auth.issuer.endpoint.url")?;
            let is_file = oauth.endpoint.as_ref().is_some_and(|url| url.starts_with("file:"));
            required(is_file || oauth.client_id.is_some(), "bearer.auth.client.id")?;
            required(is_file || oauth.client_secret.is_some(), "bearer.auth.client.secret")?;
            let oauth =
                OauthOptions { token: None, endpoint_tls: tls_options(service, options), ..oauth.clone() };
            Login::Own(bearer(&oauth)?, service.property("bearer.auth.client.id"))
        }
        BearerSource::SaslInherit => {
            Login::Own(bearer(&inherited_oauth(service, options))?, "sasl.oauthbearer.*".to_owned())
        }
    }))
}

/// Returns the OAuth settings of the brokers, with those that the service has of its own.
fn inherited_oauth(service: Service, options: &Options) -> OauthOptions {
    let own = options.service(service).oauth.clone();
    let mut oauth = options.security.sasl().oauth.clone();
    if own.endpoint.is_some() {
        oauth.endpoint = own.endpoint;
        oauth.token = None;
        oauth.command = None;
        oauth.handler = LoginHandler::Kafka;
    }
    oauth.client_id = own.client_id.or(oauth.client_id);
    oauth.client_secret = own.client_secret.or(oauth.client_secret);
    oauth.scope = own.scope.or(oauth.scope);
    oauth
}

/// Returns the identity pool of Confluent Cloud. That of the brokers goes with their token.
pub(crate) fn identity_pool<'a>(
    service: Service,
    options: &'a Options,
    credentials: Option<&Credentials>,
) -> Option<&'a str> {
    let has_own_token =
        own_bearer_source(service, options).is_some_and(|source| source != BearerSource::SaslInherit);
    let is_inherited = matches!(credentials, Some(Credentials::Bearer(_))) && !has_own_token;
    let of_brokers =
        options.security.sasl().oauth.extensions.iter().rfind(|(name, _)| name == "identityPoolId");
    let inherited = if is_inherited { of_brokers.map(|(_, pool)| pool.as_str()) } else { None };
    options.service(service).identity_pool.as_deref().or(inherited)
}

fn own_basic(service: Service, url: &ServiceUrl, options: &Options) -> Result<Option<Login>, Error> {
    let of_url = url.login.as_ref().map(|login| {
        let login = percent_decode_str(login.expose()).decode_utf8_lossy();
        let login = if login.contains(':') { login.into_owned() } else { format!("{login}:") };
        Login::Own(Credentials::Basic(Secret::new(login)), service.url_property().to_owned())
    });
    let user_info = options.service(service).user_info.clone();
    let user_info_property = service.property("basic.auth.user.info");
    let of_property = user_info
        .map(|login| Login::Own(Credentials::Basic(login), user_info_property.clone()))
        .or_else(|| separate_login(service, options));
    let source = |value: &str| format!("{}={value}", service.property("basic.auth.credentials.source"));

    Ok(match options.service(service).basic_source {
        None | Some(BasicSource::Url) => of_url.or(of_property),
        Some(BasicSource::UserInfo) => {
            Some(of_property.ok_or_else(|| missing(&user_info_property, &source("USER_INFO")))?)
        }
        Some(BasicSource::SaslInherit) => {
            let password = sasl_password(options)
                .ok_or_else(|| missing("the SASL user or password", &source("SASL_INHERIT")))?;
            Some(Login::Own(password, "sasl.username and sasl.password".to_owned()))
        }
    })
}

fn separate_login(service: Service, options: &Options) -> Option<Login> {
    let own = options.service(service);
    let password = own.password.as_ref().map_or("", Secret::expose);
    let login = Secret::new(format!("{}:{password}", own.username.as_ref()?));
    Some(Login::Own(
        Credentials::Basic(login),
        "schema.registry.username and schema.registry.password".to_owned(),
    ))
}

fn sasl_password(options: &Options) -> Option<Credentials> {
    let sasl = options.security.sasl();
    let user = sasl.username.as_ref()?;
    let password = sasl.password.as_ref()?;
    Some(Credentials::Basic(Secret::new(format!("{user}:{}", password.expose()))))
}

fn reason_to_withhold(service: Service, url: &ServiceUrl, options: &Options) -> Option<String> {
    let is_loopback =
        |host: &str| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    let address = address_of(&url.uri);
    let is_same_host = |host: &str| {
        host.eq_ignore_ascii_case(&address.host) || is_loopback(host) && is_loopback(&address.host)
    };
    let target = options.tunnel.target(&address);
    let is_local = is_loopback(&target.host)
        && options.tunnel.proxy_for(&target).is_none()
        && options.service(service).proxy_host.is_none();
    let tls = tls_options(service, options);
    if !options.service(service).is_of_cluster
        && !options.bootstrap.iter().any(|broker| is_same_host(&broker.host))
    {
        Some(format!("the {} is not configured together with them", service.noun()))
    } else if is_local {
        None
    } else if !url.is_tls() {
        Some("the connection is not encrypted".to_owned())
    } else {
        (!tls.verify_certificate || !tls.verify_host)
            .then(|| format!("the certificate of the {} is not verified", service.noun()))
    }
}

/// Returns the TLS settings of the brokers, with the stores that the service has of its own.
pub(crate) fn tls_options(service: Service, options: &Options) -> TlsOptions {
    let own = options.service(service).tls.clone();
    let mut tls = options.security.tls().clone();
    match own.trust {
        Some(trust) => {
            tls.trust = Some(trust);
            tls.trust_password = own.trust_password;
            tls.verify_certificate = true;
            tls.verify_host = true;
        }
        // Hosted clusters often have a private authority for brokers, and a public one for HTTPS.
        None => tls.also_trusts_system = true,
    }

    if own.key.is_some() || own.certificate.is_some() {
        tls.key = own.key;
        tls.certificate = own.certificate;
        tls.key_store_password = own.key_store_password;
        tls.key_password = own.key_password;
    }

    tls.verify_host = options.service(service).verify_host.unwrap_or(tls.verify_host);
    tls
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCRAM: &str = "bootstrap.servers=kafka:9092 security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-256 \
        sasl.username=ann sasl.password=geheim";

    fn login(is_of_cluster: bool, properties: &str) -> String {
        let mut options = Options::default();
        for (key, value) in format!("{SCRAM} {properties}").split(' ').filter_map(|pair| pair.split_once('='))
        {
            options.set_property(key, value).unwrap();
        }
        options.registry.is_of_cluster = is_of_cluster;
        match Login::of(Service::Registry, &options.registry.urls[0], &options) {
            Ok(Login::Own(Credentials::Basic(login), _)) => login.expose().to_owned(),
            Ok(Login::Own(Credentials::Bearer(_), property)) => property,
            Ok(Login::OfBrokers(_)) => "on demand".to_owned(),
            Ok(Login::Withheld(reason)) => reason,
            Ok(Login::None) => "none".to_owned(),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn password_of_the_brokers_goes_only_to_their_registry_over_a_safe_connection() {
        let (clear, foreign) =
            ("the connection is not encrypted", "the registry is not configured together with them");
        for (is_of_cluster, properties, wanted) in [
            (true, "https://r", "on demand"),
            (true, "http://127.0.0.1:8081", "on demand"),
            (false, "https://KAFKA:8081", "on demand"),
            (true, "http://r", clear),
            (true, "http://localhost address.map=localhost=r", clear),
            (true, "http://localhost proxy.url=socks5://p", clear),
            (true, "http://localhost schema.registry.proxy.host=p", clear),
            (false, "https://r", foreign),
            (false, "http://localhost", foreign),
            (
                true,
                "https://r enable.ssl.certificate.verification=false",
                "the certificate of the registry is not verified",
            ),
            (false, "http://r basic.auth.credentials.source=SASL_INHERIT", "ann:geheim"),
            (true, "https://r security.protocol=SSL", "none"),
        ] {
            assert_eq!(
                login(is_of_cluster, &format!("schema.registry.url={properties}")),
                wanted,
                "{properties}"
            );
        }
    }

    #[test]
    fn own_login_takes_precedence() {
        for (properties, wanted) in [
            ("https://a%40b:c%2C@r", "a@b:c,"),
            ("https://r schema.registry.basic.auth.user.info=a:b", "a:b"),
            ("https://u:p@r basic.auth.user.info=a:b basic.auth.credentials.source=USER_INFO", "a:b"),
            ("https://u:p@r bearer.auth.token=t", "bearer.auth.token"),
            (
                "https://r basic.auth.credentials.source=USER_INFO",
                "basic.auth.user.info is missing: basic.auth.credentials.source=USER_INFO requires it",
            ),
            (
                "https://r bearer.auth.issuer.endpoint.url=http://idp",
                "bearer.auth.client.id is missing: authentication to the schema registry requires it",
            ),
        ] {
            assert_eq!(login(true, &format!("schema.registry.url={properties}")), wanted, "{properties}");
        }
    }
}
