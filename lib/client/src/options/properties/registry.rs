//! Properties of the schema registry, with the names of Confluent's clients.

use super::super::service::{BasicSource, BearerSource, Service, ServiceUrl};
use super::super::value::{InvalidValue, filled, hidden};
use super::{Property, file, nothing, pem, refuse_if_set, row, store_type, verifies_host};

#[rustfmt::skip]
pub(super) const TABLE: &[Property] = &[
    row(Service::Registry.url_property(), &[], "URLs of the schema registry, separated by commas", |o, _, v| {
        let urls: Option<_> = v.split(',').filter(|url| !url.trim().is_empty()).map(ServiceUrl::parse).collect();
        o.registry.urls = urls.ok_or(InvalidValue::Wanted("URLs such as https://HOST:PORT, separated by commas"))?;
        Ok(())
    }),
    row("basic.auth.credentials.source", &["schema.registry.basic.auth.credentials.source"], "URL, USER_INFO, or SASL_INHERIT to use the credentials for Kafka", |o, _, v| {
        o.registry.basic_source = match v.trim().to_ascii_uppercase().as_str() {
            "" => None,
            "URL" => Some(BasicSource::Url),
            "USER_INFO" => Some(BasicSource::UserInfo),
            "SASL_INHERIT" => Some(BasicSource::SaslInherit),
            _ => return Err(InvalidValue::Wanted("URL, USER_INFO or SASL_INHERIT")),
        };
        Ok(())
    }),
    row("basic.auth.user.info", &["schema.registry.basic.auth.user.info"], "USER:PASSWORD for the schema registry", |o, _, v| {
        if !v.is_empty() && !v.contains(':') { return Err(InvalidValue::Wanted("USER:PASSWORD")); }
        o.registry.user_info = hidden(v);
        Ok(())
    }).secret(),
    row("schema.registry.username", &[], "user for the schema registry, instead of basic.auth.user.info", |o, _, v| { o.registry.username = filled(v); Ok(()) }),
    row("schema.registry.password", &[], "password of that user", |o, _, v| { o.registry.password = hidden(v); Ok(()) }).secret(),
    row("bearer.auth.credentials.source", &["schema.registry.bearer.auth.credentials.source"], "STATIC_TOKEN, OAUTHBEARER, or SASL_OAUTHBEARER_INHERIT for the token of the brokers", |o, _, v| {
        o.registry.bearer_source = match v.trim().to_ascii_uppercase().as_str() {
            "" => None,
            "STATIC_TOKEN" => Some(BearerSource::StaticToken),
            "OAUTHBEARER" => Some(BearerSource::Endpoint),
            "SASL_OAUTHBEARER_INHERIT" => Some(BearerSource::SaslInherit),
            _ => return Err(InvalidValue::Wanted("STATIC_TOKEN, OAUTHBEARER or SASL_OAUTHBEARER_INHERIT")),
        };
        Ok(())
    }),
    row("bearer.auth.token", &["schema.registry.bearer.auth.token"], "token for the schema registry", |o, _, v| { o.registry.oauth.token = hidden(v); Ok(()) }).secret(),
    row("bearer.auth.issuer.endpoint.url", &["schema.registry.bearer.auth.issuer.endpoint.url"], "URL of the token endpoint for the schema registry", |o, _, v| { o.registry.oauth.endpoint = filled(v); Ok(()) }),
    row("bearer.auth.client.id", &["schema.registry.bearer.auth.client.id"], "client id for that endpoint", |o, _, v| { o.registry.oauth.client_id = filled(v); Ok(()) }),
    row("bearer.auth.client.secret", &["schema.registry.bearer.auth.client.secret"], "client secret for that endpoint", |o, _, v| { o.registry.oauth.client_secret = hidden(v); Ok(()) }).secret(),
    row("bearer.auth.scope", &["schema.registry.bearer.auth.scope"], "scope of the token for the schema registry", |o, _, v| { o.registry.oauth.scope = filled(v); Ok(()) }),
    row("bearer.auth.logical.cluster", &["schema.registry.bearer.auth.logical.cluster"], "id of the schema registry in Confluent Cloud", |o, _, v| { o.registry.logical_cluster = filled(v); Ok(()) }),
    row("bearer.auth.identity.pool.id", &["schema.registry.bearer.auth.identity.pool.id"], "identity pool in Confluent Cloud", |o, _, v| { o.registry.identity_pool = filled(v); Ok(()) }),

    row("schema.registry.proxy.host", &[], "host of an HTTP proxy for the schema registry", |o, _, v| {
        let host = v.trim().trim_start_matches("http://").trim_end_matches('/');
        if host.contains(['/', '@']) { return Err(InvalidValue::Wanted("the host of an HTTP proxy without TLS or authentication")); }
        o.registry.proxy_host = filled(host);
        Ok(())
    }),
    row("schema.registry.proxy.port", &[], "port of that proxy", |o, _, v| {
        let port = filled(v).filter(|port| port != "-1").map(|port| port.parse());
        o.registry.proxy_port = port.transpose().map_err(|_| InvalidValue::Wanted("a port number"))?;
        Ok(())
    }),

    row("schema.registry.ssl.truststore.location", &["schema.registry.ssl.ca.location"], "file of certificate authorities for the schema registry", |o, n, v| { o.registry.tls.trust = file(n, v); Ok(()) }).path(),
    row("schema.registry.ssl.truststore.certificates", &["schema.registry.ssl.ca.pem"], "these authorities as PEM", |o, n, v| { o.registry.tls.trust = pem(n, v); Ok(()) }),
    row("schema.registry.ssl.truststore.password", &[], "password of that trust store", |o, _, v| { o.registry.tls.trust_password = hidden(v); Ok(()) }).secret(),
    row("schema.registry.ssl.truststore.type", &[], "PEM, PKCS12 or JKS; detected from the file", |_, _, v| store_type(v)),
    row("schema.registry.ssl.keystore.location", &["schema.registry.ssl.key.location"], "file of the client key for the schema registry", |o, n, v| { o.registry.tls.key = file(n, v); Ok(()) }).path(),
    row("schema.registry.ssl.certificate.location", &[], "PEM file of its certificate, if it is not in the key file", |o, n, v| { o.registry.tls.certificate = file(n, v); Ok(()) }).path(),
    row("schema.registry.ssl.keystore.certificate.chain", &["schema.registry.ssl.certificate.pem"], "that certificate as PEM", |o, n, v| { o.registry.tls.certificate = pem(n, v); Ok(()) }),
    row("schema.registry.ssl.keystore.key", &["schema.registry.ssl.key.pem"], "that key as PEM", |o, n, v| { o.registry.tls.key = pem(n, v); Ok(()) }).secret(),
    row("schema.registry.ssl.keystore.password", &[], "password of that key store", |o, _, v| { o.registry.tls.key_store_password = hidden(v); Ok(()) }).secret(),
    row("schema.registry.ssl.key.password", &[], "password of that key", |o, _, v| { o.registry.tls.key_password = hidden(v); Ok(()) }).secret(),
    row("schema.registry.ssl.keystore.type", &[], "PEM, PKCS12 or JKS; detected from the file", |_, _, v| store_type(v)),
    row("schema.registry.ssl.endpoint.identification.algorithm", &[], "https verifies the host name of the schema registry; empty or none disables the check", |o, _, v| {
        o.registry.verify_host = Some(verifies_host(v)?);
        Ok(())
    }),
    row("schema.registry.ssl.crl.location", &[], "not supported: certificate revocation lists", |_, _, v| refuse_if_set(v, "certificate revocation lists are not supported")),

    nothing("bearer.auth.cache.expiry.buffer.seconds", "no effect: tokens are renewed 30 s before they expire"),
    nothing("bearer.auth.scope.claim.name", "no effect: the schema registry validates tokens"),
    nothing("bearer.auth.sub.claim.name", "no effect: the schema registry validates tokens"),
];
