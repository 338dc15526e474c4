//! Table of client properties: the names in Java, different names in librdkafka, and their effect in this client.
//!
//! Properties that are not in the table are unknown. Callers may ignore them, because a file for another client
//! contains more than this client needs. Properties that would weaken security if they were ignored are rejected
//! instead.

mod connect;
mod records;
mod registry;

use std::path::PathBuf;
use std::time::Duration;

use kr_kafka::listener::SecurityProtocol;

pub use self::records::{Role, Scope};
use super::security::{Algorithm, LoginHandler, Material, MaterialLocation};
use super::value::{InvalidValue, filled, hidden};
use super::{Options, OptionsError, aws, kerberos, login_module, secret, strimzi, tunnel};

/// Known client property.
#[derive(Debug)]
pub struct Property {
    /// Name in Java, or in librdkafka if Java does not have it.
    pub name: &'static str,
    /// Other names of the property.
    pub aliases: &'static [&'static str],
    /// True if the value is secret.
    pub is_secret: bool,
    /// True if the value is the path of a file or directory.
    pub is_path: bool,
    /// Description.
    pub doc: &'static str,
    set: Setter,
}

#[derive(Clone, Copy, Debug)]
enum Setter {
    /// Function that receives the used name and the value.
    To(fn(&mut Options, &'static str, &str) -> Result<(), InvalidValue>),
    /// The property does for Kafka Connect what the one with this name does for the schema registry.
    LikeRegistry(&'static str),
    /// The caller applies the property to its producer or consumer.
    Records(Role, Scope),
    /// The property exists in other clients but has no effect here.
    Nothing,
}

/// Returns all known properties.
pub fn known() -> impl Iterator<Item = &'static Property> {
    TABLE.iter().chain(registry::TABLE).chain(connect::TABLE).chain(records::TABLE)
}

/// Finds a property by any of its names.
pub fn find(name: &str) -> Option<&'static Property> {
    known().find(|property| property.name == name || property.aliases.contains(&name))
}

/// Properties that set the same thing, although they are not aliases.
const RIVALS: [[&str; 2]; 5] = [
    ["sasl.jaas.config", "sasl.username"],
    ["sasl.jaas.config", "sasl.password"],
    ["ssl.truststore.location", "ssl.truststore.certificates"],
    ["ssl.keystore.location", "ssl.keystore.key"],
    ["ssl.certificate.location", "ssl.keystore.certificate.chain"],
];

/// Returns true if the later of two known properties replaces the value of the other.
pub fn set_the_same(one: &str, other: &str) -> bool {
    let (Some(one), Some(other)) = (find(one), find(other)) else { return false };
    one.name == other.name || RIVALS.iter().any(|pair| pair.contains(&one.name) && pair.contains(&other.name))
}

/// Returns true if the value of a property is secret. Unknown properties are judged by their name.
pub fn is_secret(name: &str) -> bool {
    find(name).map_or_else(|| secret::is_secret_name(name), |property| property.is_secret)
}

/// Returns true if the value of a property is a shell command.
pub fn is_command(name: &str) -> bool {
    name.ends_with(".command")
}

impl Property {
    /// Returns all names of the property.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.name).chain(self.aliases.iter().copied())
    }

    /// Marks the value as secret.
    const fn secret(self) -> Self {
        Self { is_secret: true, ..self }
    }

    /// Marks the value as a path.
    const fn path(self) -> Self {
        Self { is_path: true, ..self }
    }

    /// Sets the property, which was found by the name `key`.
    pub(super) fn apply(&self, options: &mut Options, key: &str, value: &str) -> Result<(), InvalidValue> {
        self.apply_as(options, self.names().find(|name| *name == key).unwrap_or(self.name), value)
    }

    fn apply_as(&self, options: &mut Options, name: &'static str, value: &str) -> Result<(), InvalidValue> {
        match self.set {
            Setter::To(set) => set(options, name, value),
            Setter::LikeRegistry(model) => {
                let model = find(model).expect("a test finds the model of each property");
                std::mem::swap(&mut options.registry, &mut options.connect);
                let applied = model.apply_as(options, name, value);
                std::mem::swap(&mut options.registry, &mut options.connect);
                applied
            }
            Setter::Records(..) | Setter::Nothing => Ok(()),
        }
    }

    /// Returns true if the property has an effect in this client.
    pub fn has_effect(&self) -> bool {
        !matches!(self.set, Setter::Nothing)
    }
}

impl Options {
    /// Sets an option by the name of a Kafka client property. Names of librdkafka are accepted as well.
    pub fn set_property(&mut self, key: &str, value: &str) -> Result<(), OptionsError> {
        let unknown = || OptionsError::Unknown { key: key.to_owned() };
        let property = find(key).ok_or_else(unknown)?;
        let shown = || match property.is_secret {
            true => secret::HIDDEN.to_owned(),
            false if is_command(key) => secret::redact_command(value).into_owned(),
            false => secret::redact(value).into_owned(),
        };
        property.apply(self, key, value).map_err(|wrong| match wrong {
            InvalidValue::Wanted(wanted) => {
                OptionsError::Invalid { key: key.to_owned(), value: shown(), wanted }
            }
            InvalidValue::Refused(reason) => {
                OptionsError::Unsupported { key: key.to_owned(), value: shown(), reason }
            }
        })
    }
}

const fn row(
    name: &'static str,
    aliases: &'static [&'static str],
    doc: &'static str,
    set: fn(&mut Options, &'static str, &str) -> Result<(), InvalidValue>,
) -> Property {
    Property { name, aliases, is_secret: false, is_path: false, doc, set: Setter::To(set) }
}

const fn nothing(name: &'static str, doc: &'static str) -> Property {
    Property { name, aliases: &[], is_secret: false, is_path: false, doc, set: Setter::Nothing }
}

#[rustfmt::skip]
const TABLE: &[Property] = &[
    row("bootstrap.servers", &["metadata.broker.list"], "brokers to connect to first, as HOST:PORT, separated by commas", |o, _, v| {
        o.set_bootstrap(&[v]).map_err(|_| InvalidValue::Wanted("HOST:PORT, separated by commas"))
    }),
    row("client.id", &[], "name of this client in requests", |o, _, v| { o.client_id = v.to_owned(); Ok(()) }),
    row("client.rack", &[], "read from replicas in this rack", |o, _, v| { o.rack = filled(v); Ok(()) }),
    row("request.timeout.ms", &["socket.timeout.ms"], "maximum time for one request", |o, _, v| millis(&mut o.request_timeout, v)),
    row("default.api.timeout.ms", &[], "maximum time for one call with all its retries", |o, _, v| millis(&mut o.timeout, v)),
    row("max.request.size", &[], "maximum size of a Produce request in bytes", |o, _, v| {
        o.request_max_bytes = Some(v.trim().parse().ok().filter(|bytes| *bytes > 0).ok_or(InvalidValue::Wanted("a number of bytes"))?);
        Ok(())
    }),
    row("retry.backoff.ms", &[], "first pause between retries", |o, _, v| millis(&mut o.retry_backoff, v)),
    row("retry.backoff.max.ms", &[], "longest pause between retries", |o, _, v| millis(&mut o.retry_backoff_max, v)),
    row("socket.connection.setup.timeout.ms", &[], "maximum time to connect", |o, _, v| millis(&mut o.connect_timeout, v)),
    row("security.protocol", &[], "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", |o, _, v| {
        o.security.set_protocol(SecurityProtocol::named(v).ok_or(InvalidValue::Wanted("PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"))?);
        Ok(())
    }),

    row(tunnel::ADDRESS_MAP, &[], "ADVERTISED=REACHABLE addresses, separated by commas (only in kr)", |o, _, v| o.tunnel.set_map(v)),
    row(tunnel::PROXY_URL, &[], "SOCKS5 proxy as socks5://HOST:PORT (only in kr)", |o, _, v| o.tunnel.set_url(v)),
    row(tunnel::PROXY_COMMAND, &[], "command that connects its standard input and output to %h:%p (only in kr)", |o, _, v| o.tunnel.set_command(v)),
    row("proxy.username", &[], "user of the SOCKS5 proxy (only in kr)", |o, _, v| { o.tunnel.username = filled(v); Ok(()) }),
    row("proxy.password", &[], "password of the SOCKS5 proxy (only in kr)", |o, _, v| { o.tunnel.password = hidden(v); Ok(()) }).secret(),
    row("proxy.bypass", &[], "hosts and .domains to reach without the proxy, separated by commas (only in kr)", |o, _, v| { o.tunnel.set_bypass(v); Ok(()) }),

    row("ssl.truststore.location", &["ssl.ca.location"], "file of certificate authorities: PEM, PKCS12 or JKS", |o, n, v| { o.security.tls_mut().trust = file(n, v); Ok(()) }).path(),
    row("ssl.truststore.certificates", &["ssl.ca.pem"], "certificate authorities as PEM", |o, n, v| { o.security.tls_mut().trust = pem(n, v); Ok(()) }),
    row("ssl.truststore.password", &[], "password of the trust store", |o, _, v| { o.security.tls_mut().trust_password = hidden(v); Ok(()) }).secret(),
    row("ssl.truststore.type", &[], "PEM, PKCS12 or JKS; detected from the file", |_, _, v| store_type(v)),
    row("ssl.keystore.location", &["ssl.key.location"], "file of the client key: PEM, PKCS12 or JKS", |o, n, v| { o.security.tls_mut().key = file(n, v); Ok(()) }).path(),
    row("ssl.certificate.location", &[], "PEM file of the client certificate, if it is not in the key file", |o, n, v| { o.security.tls_mut().certificate = file(n, v); Ok(()) }).path(),
    row("ssl.keystore.certificate.chain", &["ssl.certificate.pem"], "client certificate as PEM", |o, n, v| { o.security.tls_mut().certificate = pem(n, v); Ok(()) }),
    row("ssl.keystore.key", &["ssl.key.pem"], "client key as PEM", |o, n, v| { o.security.tls_mut().key = pem(n, v); Ok(()) }).secret(),
    row("ssl.keystore.password", &[], "password of the key store", |o, _, v| { o.security.tls_mut().key_store_password = hidden(v); Ok(()) }).secret(),
    row("ssl.key.password", &[], "password of the key", |o, _, v| { o.security.tls_mut().key_password = hidden(v); Ok(()) }).secret(),
    row("ssl.keystore.type", &[], "PEM, PKCS12 or JKS; detected from the file", |_, _, v| store_type(v)),
    row("ssl.endpoint.identification.algorithm", &[], "https verifies the host name of the broker; empty or none disables the check", |o, _, v| {
        o.security.tls_mut().verify_host = verifies_host(v)?;
        Ok(())
    }),
    row("enable.ssl.certificate.verification", &[], "false accepts any certificate", |o, _, v| boolean(&mut o.security.tls_mut().verify_certificate, v)),
    row("ssl.enabled.protocols", &["ssl.protocol"], "TLS versions: TLSv1.2, TLSv1.3", |o, n, v| {
        let named = list(v);
        // In Java, ssl.protocol is the highest version, so these values allow all enabled ones.
        if n == "ssl.protocol" && matches!(v.trim(), "TLS" | "TLSv1.3") { return Ok(()); }
        if !named.iter().any(|version| version == "TLSv1.2" || version == "TLSv1.3") {
            return Err(InvalidValue::Wanted("TLSv1.2 or TLSv1.3"));
        }
        o.security.tls_mut().versions = named;
        Ok(())
    }),
    row("ssl.cipher.suites", &[], "cipher suites by their IANA names", |o, _, v| { o.security.tls_mut().cipher_suites = list(v); Ok(()) }),
    row("ssl.crl.location", &[], "not supported: certificate revocation lists", |_, _, v| refuse_if_set(v, "certificate revocation lists are not supported")),
    row("ssl.engine.factory.class", &[], "not supported: TLS is built in", |_, _, v| refuse_if_set(v, "TLS is built in and cannot be replaced by a class")),

    row("sasl.mechanism", &["sasl.mechanisms"], "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI, OAUTHBEARER or AWS_MSK_IAM", |o, _, v| {
        o.security.sasl_mut().mechanism = filled(v).map(|name| name.to_ascii_uppercase());
        Ok(())
    }),
    row("sasl.jaas.config", &[], "login module with its options", |o, _, v| login_module::apply(o, v)).secret(),
    row("sasl.username", &[], "user of PLAIN and SCRAM", |o, _, v| { o.security.sasl_mut().username = filled(v); Ok(()) }),
    row("sasl.password", &[], "password of PLAIN and SCRAM", |o, _, v| { o.security.sasl_mut().password = hidden(v); Ok(()) }).secret(),
    row("sasl.oauthbearer.token.endpoint.url", &[], "URL of the token endpoint: https:, http:, or file: with a token", |o, _, v| { o.security.sasl_mut().oauth.endpoint = filled(v); Ok(()) }),
    row("sasl.oauthbearer.client.credentials.client.id", &["sasl.oauthbearer.client.id"], "client id for the token endpoint", |o, _, v| { o.security.sasl_mut().oauth.replacing("clientId").client_id = filled(v); Ok(()) }),
    row("sasl.oauthbearer.client.credentials.client.secret", &["sasl.oauthbearer.client.secret"], "client secret for the token endpoint", |o, _, v| { o.security.sasl_mut().oauth.replacing("clientSecret").client_secret = hidden(v); Ok(()) }).secret(),
    row("sasl.oauthbearer.scope", &[], "scope of the token", |o, _, v| { o.security.sasl_mut().oauth.replacing("scope").scope = filled(v); Ok(()) }),
    row("sasl.oauthbearer.header.urlencode", &[], "URL-encode the client id, the secret and the scope", |o, _, v| boolean(&mut o.security.sasl_mut().oauth.encode_credentials, v)),
    row("sasl.oauthbearer.extensions", &[], "KEY=VALUE pairs, separated by commas, sent with the token", |o, _, v| {
        o.security.sasl_mut().oauth.extensions = pairs(v, ',').ok_or(InvalidValue::Wanted("KEY=VALUE pairs, separated by commas"))?;
        Ok(())
    }),
    row("sasl.oauthbearer.jwt.retriever.class", &[], "JwtBearerJwtRetriever exchanges an assertion for a token; other retrievers are selected automatically", |o, _, v| retriever(o, v)),
    row("sasl.oauthbearer.assertion.file", &[], "file with a signed assertion", |o, _, v| { o.security.sasl_mut().oauth.assertion.file = path(v); Ok(()) }).path(),
    row("sasl.oauthbearer.assertion.private.key.file", &[], "PEM file of the key that signs assertions", |o, _, v| { o.security.sasl_mut().oauth.assertion.key = path(v); Ok(()) }).path(),
    row("sasl.oauthbearer.assertion.private.key.passphrase", &[], "password of that key", |o, _, v| { o.security.sasl_mut().oauth.assertion.passphrase = hidden(v); Ok(()) }).secret(),
    row("sasl.oauthbearer.assertion.template.file", &[], "JSON file with additional header and payload fields of assertions", |o, _, v| { o.security.sasl_mut().oauth.assertion.template = path(v); Ok(()) }).path(),
    row("sasl.oauthbearer.assertion.algorithm", &[], "RS256 or ES256", |o, _, v| {
        o.security.sasl_mut().oauth.assertion.algorithm = Algorithm::named(v).ok_or(InvalidValue::Wanted("RS256 or ES256"))?;
        Ok(())
    }),
    row("sasl.oauthbearer.assertion.claim.aud", &[], "audience of assertions", |o, _, v| { o.security.sasl_mut().oauth.assertion.audience = filled(v); Ok(()) }),
    row("sasl.oauthbearer.assertion.claim.iss", &[], "issuer of assertions", |o, _, v| { o.security.sasl_mut().oauth.assertion.issuer = filled(v); Ok(()) }),
    row("sasl.oauthbearer.assertion.claim.sub", &[], "subject of assertions", |o, _, v| { o.security.sasl_mut().oauth.assertion.subject = filled(v); Ok(()) }),
    row("sasl.oauthbearer.assertion.claim.exp.seconds", &[], "lifetime of an assertion", |o, _, v| seconds(&mut o.security.sasl_mut().oauth.assertion.lifetime_s, v)),
    row("sasl.oauthbearer.assertion.claim.nbf.seconds", &[], "time before its creation from which an assertion is valid", |o, _, v| seconds(&mut o.security.sasl_mut().oauth.assertion.leeway_s, v)),
    row("sasl.oauthbearer.assertion.claim.jti.include", &[], "add an id to each assertion", |o, _, v| boolean(&mut o.security.sasl_mut().oauth.assertion.has_id, v)),
    row("sasl.oauthbearer.token", &[], "the token itself (only in kr)", |o, _, v| { o.security.sasl_mut().oauth.token = hidden(v); Ok(()) }).secret(),
    row("sasl.oauthbearer.token.command", &[], "command that prints the token (only in kr)", |o, _, v| { o.security.sasl_mut().oauth.command = filled(v); Ok(()) }),
    row("sasl.oauthbearer.method", &[], "default or oidc (librdkafka); detected from the other properties", |o, _, v| {
        match v.trim() {
            "" | "default" => {}
            "oidc" => o.security.sasl_mut().oauth.handler = LoginHandler::Kafka,
            _ => return Err(InvalidValue::Wanted("default or oidc")),
        }
        Ok(())
    }),
    row("https.ca.location", &[], "file of certificate authorities for the token endpoint", |o, n, v| { o.security.sasl_mut().oauth.endpoint_tls.trust = file(n, v); Ok(()) }).path(),
    row("https.ca.pem", &[], "certificate authorities for the token endpoint as PEM", |o, n, v| { o.security.sasl_mut().oauth.endpoint_tls.trust = pem(n, v); Ok(()) }),
    row("sasl.oauthbearer.config", &[], "principal=NAME and extension_KEY=VALUE of an unsecured token (librdkafka)", |o, _, v| { unsecured_token(o, v); Ok(()) }),
    row("sasl.login.callback.handler.class", &[], "only the classes of Kafka, Strimzi and Amazon MSK", |o, n, v| { class(o, n, v); Ok(()) }),
    row("sasl.client.callback.handler.class", &[], "only the classes of Kafka and of Amazon MSK", |o, n, v| { class(o, n, v); Ok(()) }),
    row("sasl.login.class", &[], "only Kafka's own classes, which follow from the other properties", |o, n, v| { class(o, n, v); Ok(()) }),
    row("sasl.kerberos.service.name", &[], "first part of the brokers' Kerberos principals; the default is kafka", |o, _, v| { o.security.sasl_mut().kerberos.service = filled(v); Ok(()) }),
    row("sasl.kerberos.principal", &[], "Kerberos principal of this client", |o, _, v| { o.security.sasl_mut().kerberos.principal = filled(v); Ok(()) }),
    row("sasl.kerberos.keytab", &[], "keytab of this client; without it, the ticket of kinit is used", |o, _, v| { o.security.sasl_mut().kerberos.keytab = path(kerberos::without_file_scheme(v.trim())); Ok(()) }).path(),
    row("sasl.kerberos.kinit.cmd", &[], "never run: tickets come from the keytab, or are renewed with kinit -R", |o, _, v| { o.security.sasl_mut().kerberos.has_kinit_arguments = v.trim().contains(' '); Ok(()) }),

    nothing("enable.sasl.oauthbearer.unsecure.jwt", "no effect"),
    nothing("ssl.provider", "no effect"),
    nothing("ssl.providers", "no effect"),
    nothing("ssl.keymanager.algorithm", "no effect"),
    nothing("ssl.trustmanager.algorithm", "no effect"),
    nothing("ssl.secure.random.implementation", "no effect"),
    nothing("security.providers", "no effect"),
    row("bootstrap.controllers", &[], "not supported: use --bootstrap-controller", |_, _, v| refuse_if_set(v, "use --bootstrap-controller")),
    row("config.providers", &[], "names of providers of variables such as ${file:PATH:KEY}, which the caller replaces", |_, _, _| Ok(())),
    nothing("sasl.kerberos.min.time.before.relogin", "no effect"),
    nothing("sasl.kerberos.ticket.renew.jitter", "no effect"),
    nothing("sasl.kerberos.ticket.renew.window.factor", "no effect: tickets are renewed after half of their lifetime"),
    nothing("sasl.login.connect.timeout.ms", "no effect: the timeout is 10 s, or follows --timeout"),
    nothing("sasl.login.read.timeout.ms", "no effect: the timeout is 10 s, or follows --timeout"),
    nothing("sasl.login.refresh.buffer.seconds", "no effect"),
    nothing("sasl.login.refresh.min.period.seconds", "no effect"),
    nothing("sasl.login.refresh.window.factor", "no effect"),
    nothing("sasl.login.refresh.window.jitter", "no effect"),
    nothing("sasl.login.retry.backoff.max.ms", "no effect"),
    nothing("sasl.login.retry.backoff.ms", "no effect"),
    nothing("sasl.oauthbearer.jwt.validator.class", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.jwks.endpoint.url", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.jwks.endpoint.refresh.ms", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.clock.skew.seconds", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.expected.audience", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.expected.issuer", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.allow.unverified.audience", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.allow.unverified.issuer", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.scope.claim.name", "no effect: brokers validate tokens"),
    nothing("sasl.oauthbearer.sub.claim.name", "no effect: brokers validate tokens"),
    nothing("bootstrap.resolve.timeout.ms", "no effect"),
    nothing("enable.metrics.push", "no effect: this client sends no metrics"),
    nothing("metadata.cluster.check.enable", "no effect"),
    nothing("metadata.recovery.rebootstrap.trigger.ms", "no effect"),
    nothing("metadata.recovery.strategy", "no effect: bootstrap servers are always used if no other broker responds"),
    nothing("metric.reporters", "no effect"),
    nothing("metrics.num.samples", "no effect"),
    nothing("metrics.recording.level", "no effect"),
    nothing("metrics.sample.window.ms", "no effect"),
    nothing("receive.buffer.bytes", "no effect"),
    nothing("send.buffer.bytes", "no effect"),
    nothing("socket.connection.setup.timeout.max.ms", "no effect"),
    nothing("api.version.request", "no effect: API versions are always requested"),
    nothing("broker.address.family", "no effect"),
    nothing("client.dns.lookup", "no effect: all addresses of a host name are tried"),
    nothing("connections.max.idle.ms", "no effect"),
    nothing("log_level", "no effect"),
    nothing("metadata.max.age.ms", "no effect"),
    nothing("reconnect.backoff.max.ms", "no effect"),
    nothing("reconnect.backoff.ms", "no effect"),
    nothing("retries", "no effect: retries stop after default.api.timeout.ms"),
    nothing("socket.keepalive.enable", "no effect"),
];

fn file(property: &'static str, value: &str) -> Option<Material> {
    let value = filled(value)?;
    // In librdkafka, this value selects the authorities of the system.
    (value != "probe").then(|| Material { property, location: MaterialLocation::File(PathBuf::from(value)) })
}

fn pem(property: &'static str, value: &str) -> Option<Material> {
    Some(Material { property, location: MaterialLocation::Text(hidden(value)?) })
}

fn path(value: &str) -> Option<PathBuf> {
    filled(value).map(PathBuf::from)
}

fn seconds(into: &mut u64, value: &str) -> Result<(), InvalidValue> {
    *into = value.trim().parse().map_err(|_| InvalidValue::Wanted("a number of seconds"))?;
    Ok(())
}

/// Handles Java's classes for retrieving tokens. Except for one, they follow from the other properties.
fn retriever(options: &mut Options, class: &str) -> Result<(), InvalidValue> {
    let name = class.trim().rsplit('.').next().unwrap_or_default();
    let known = ["", "DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever"];
    let is_grant = name == "JwtBearerJwtRetriever";
    if !is_grant && !known.contains(&name) {
        return Err(InvalidValue::Refused(
            "custom classes are not supported; use ClientCredentialsJwtRetriever, FileJwtRetriever or JwtBearerJwtRetriever",
        ));
    }
    options.security.sasl_mut().oauth.assertion.is_grant = is_grant;
    Ok(())
}

fn list(value: &str) -> Vec<String> {
    value.split([',', ':']).map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned).collect()
}

fn pairs(value: &str, separator: char) -> Option<Vec<(String, String)>> {
    let parts = value.split(separator).map(str::trim).filter(|part| !part.is_empty());
    parts.map(|part| part.split_once('=').map(|(key, value)| (key.to_owned(), value.to_owned()))).collect()
}

fn millis(into: &mut Duration, value: &str) -> Result<(), InvalidValue> {
    let parsed = value.trim().parse().ok().filter(|millis: &u64| *millis > 0);
    *into =
        parsed.map(Duration::from_millis).ok_or(InvalidValue::Wanted("a positive number of milliseconds"))?;
    Ok(())
}

fn boolean(into: &mut bool, value: &str) -> Result<(), InvalidValue> {
    *into = match value.trim().to_ascii_lowercase().as_str() {
        "true" | "1" => true,
        "false" | "0" => false,
        _ => return Err(InvalidValue::Wanted("true or false")),
    };
    Ok(())
}

fn verifies_host(algorithm: &str) -> Result<bool, InvalidValue> {
    match algorithm.trim().to_ascii_lowercase().as_str() {
        "https" => Ok(true),
        "" | "none" => Ok(false),
        _ => Err(InvalidValue::Wanted("https, none or an empty value")),
    }
}

fn store_type(value: &str) -> Result<(), InvalidValue> {
    match value.trim().to_ascii_uppercase().as_str() {
        "" | "PEM" | "PKCS12" | "JKS" => Ok(()),
        _ => Err(InvalidValue::Wanted("PEM, PKCS12 or JKS")),
    }
}

fn refuse_if_set(value: &str, why: &'static str) -> Result<(), InvalidValue> {
    if value.trim().is_empty() { Ok(()) } else { Err(InvalidValue::Refused(why)) }
}

/// Handles the name of a Java class. Kafka's own classes follow from the other properties.
fn class(options: &mut Options, property: &str, value: &str) {
    let class = value.trim();
    let sasl = options.security.sasl_mut();
    let of_msk = class.strip_prefix(aws::PACKAGE);
    let signs_tokens = of_msk == Some(".IAMOAuthBearerLoginCallbackHandler");
    if property == "sasl.login.callback.handler.class" {
        sasl.aws.signs_tokens = signs_tokens;
        sasl.oauth.handler = match class {
            strimzi::HANDLER => LoginHandler::Strimzi,
            _ if class.is_empty() || class.ends_with("UnsecuredLoginCallbackHandler") => LoginHandler::Unset,
            _ => LoginHandler::Kafka,
        };
    }

    let is_known = signs_tokens || class == strimzi::HANDLER || of_msk == Some(".IAMClientCallbackHandler");
    if !is_known && !class.is_empty() && !class.starts_with("org.apache.kafka.") {
        sasl.unsupported.push(format!("the class {class} of {property}"));
    }
}

/// Reads the settings of librdkafka's unsecured tokens.
fn unsecured_token(options: &mut Options, value: &str) {
    let settings = pairs(value, ' ').unwrap_or_default();
    let sasl = options.security.sasl_mut();
    sasl.oauth.extensions.extend(login_module::extensions(&settings));
    for (name, value) in settings {
        if name == "principal" {
            sasl.oauth.unsecured_subject = Some(value);
        } else if !name.starts_with("extension_") {
            sasl.unsupported.push(format!("the setting {name} of sasl.oauthbearer.config"));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::options::Secret;

    fn with(properties: &[(&str, &str)]) -> Options {
        let mut options = Options::default();
        for (key, value) in properties {
            options.set_property(key, value).unwrap();
        }
        options
    }

    #[test]
    fn names_are_unique() {
        let names: Vec<&str> = known().flat_map(Property::names).collect();
        assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), names.len());
    }

    #[test]
    fn names_of_java_and_librdkafka_are_equivalent() {
        let java = with(&[
            ("security.protocol", "SASL_SSL"),
            ("sasl.mechanism", "SCRAM-SHA-256"),
            ("sasl.jaas.config", "a.b.ScramLoginModule required username=\"x\" password=\"y\";"),
            ("ssl.truststore.location", "/ca.pem"),
            ("ssl.endpoint.identification.algorithm", ""),
        ]);
        let librdkafka = with(&[
            ("security.protocol", "sasl_ssl"),
            ("sasl.mechanisms", "SCRAM-SHA-256"),
            ("sasl.username", "x"),
            ("sasl.password", "y"),
            ("ssl.ca.location", "/ca.pem"),
            ("ssl.endpoint.identification.algorithm", "none"),
        ]);
        for options in [&java, &librdkafka] {
            let security = &options.security;
            assert_eq!(security.protocol(), SecurityProtocol::SaslSsl);
            assert_eq!(security.sasl().mechanism.as_deref(), Some("SCRAM-SHA-256"));
            assert_eq!(security.sasl().username.as_deref(), Some("x"));
            assert_eq!(security.sasl().password.as_ref().map(Secret::expose), Some("y"));
            assert_eq!(
                security.tls().trust.as_ref().map(|trust| &trust.location),
                Some(&MaterialLocation::File("/ca.pem".into()))
            );
            assert!(!security.tls().verify_host);
        }
    }

    #[test]
    fn login_module_of_oauth_is_read() {
        let options = with(&[(
            "sasl.jaas.config",
            "OAuthBearerLoginModule required clientId=\"me\" clientSecret='s' scope=all extension_lkc=\"7\";",
        )]);
        let oauth = &options.security.sasl().oauth;
        assert_eq!((oauth.client_id.as_deref(), oauth.scope.as_deref()), (Some("me"), Some("all")));
        assert_eq!(oauth.client_secret.as_ref().map(Secret::expose), Some("s"));
        assert_eq!(oauth.extensions, [("lkc".to_owned(), "7".to_owned())]);
    }

    #[test]
    fn errors_contain_invalid_values_unless_they_are_secret() {
        let message = |key, value| Options::default().set_property(key, value).unwrap_err().to_string();
        assert_eq!(
            message("security.protocol", "TLS"),
            "security.protocol=TLS is invalid: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"
        );
        assert_eq!(
            message("request.timeout.ms", "0"),
            "request.timeout.ms=0 is invalid: expected a positive number of milliseconds"
        );
        assert_eq!(
            message("ssl.crl.location", "/x"),
            "ssl.crl.location=/x is not supported: certificate revocation lists are not supported"
        );
        assert_eq!(
            message("sasl.jaas.config", "X required password=\"geheim"),
            "sasl.jaas.config=(hidden) is not supported: closing quote is missing"
        );
        assert_eq!(message("nope", "x"), "unknown client property \"nope\"");
    }

    /// Properties that `AdminClientConfig`, `ProducerConfig` and `ConsumerConfig` of Kafka 4.4.0 have in common.
    #[test]
    fn every_connection_property_of_java_is_known() {
        let names = include_str!("../../testdata/java-client-properties.txt");
        let unknown: Vec<&str> = names.lines().filter(|name| find(name).is_none()).collect();
        assert_eq!(unknown, [""; 0]);
    }

    #[test]
    fn token_retriever_classes_are_known_or_rejected() {
        let package = "org.apache.kafka.common.security.oauthbearer";
        let set = |class: &str| {
            let mut options = Options::default();
            let outcome = options.set_property("sasl.oauthbearer.jwt.retriever.class", class);
            outcome.map(|()| options.security.sasl().oauth.assertion.is_grant)
        };
        assert!(set(&format!("{package}.JwtBearerJwtRetriever")).unwrap());
        assert!(!set(&format!("{package}.DefaultJwtRetriever")).unwrap());
        assert!(set("com.example.OurRetriever").unwrap_err().to_string().contains("are not supported"));
    }

    #[test]
    fn secrets_are_recognised_by_the_names_of_unknown_properties() {
        for name in
            ["sasl.password", "ssl.key.password", "sasl.jaas.config", "schema.registry.password", "x.secret"]
        {
            assert!(is_secret(name), "{name}");
        }
        for name in ["sasl.username", "ssl.ca.location", "client.id"] {
            assert!(!is_secret(name), "{name}");
        }
    }
}
