//! TLS and SASL settings of one listener. A property with the prefix `listener.name.NAME.` overrides the general one.
//!
//! These types do not implement `Debug`, because they contain passwords.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use kr_kafka::configs::{broker_key, list};
use kr_kafka::jaas::{self, JaasEntry};
use kr_kafka::principal_rules::PrincipalRules;
use kr_kafka::sasl::Mechanism;
use kr_maps::CollectMap;

/// Invalid, missing or unsupported property of a listener. The message contains no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("property {property}: {reason}")]
pub struct ListenerError {
    /// Name of the property.
    pub property: String,
    /// Description of the problem.
    pub reason: String,
}

impl ListenerError {
    pub(super) fn of(property: &str, reason: impl Into<String>) -> Self {
        Self { property: property.to_owned(), reason: reason.into() }
    }
}

/// Properties as one listener sees them.
pub(super) struct ListenerProperties<'a> {
    all: &'a BTreeMap<String, String>,
    name: &'a str,
    /// Prefixes in order of precedence.
    prefixes: Vec<String>,
}

impl<'a> ListenerProperties<'a> {
    pub(super) fn new(all: &'a BTreeMap<String, String>, names: &[&'a String]) -> Self {
        let prefixes = names.iter().map(|name| format!("listener.name.{}.", name.to_ascii_lowercase()));
        Self { all, name: names[0], prefixes: prefixes.collect() }
    }

    /// Returns the view of one mechanism, whose name may follow that of the listener.
    fn of_mechanism(&self, mechanism: Mechanism) -> Self {
        let mechanism = mechanism.name().to_ascii_lowercase();
        let both = |prefix: &String| [format!("{prefix}{mechanism}."), prefix.clone()];
        Self { prefixes: self.prefixes.iter().flat_map(both).collect(), ..*self }
    }

    fn prefixed(&self, key: &str) -> Option<&'a str> {
        self.prefixes.iter().find_map(|prefix| self.all.get(&format!("{prefix}{key}"))).map(String::as_str)
    }

    /// Returns the value of a property or Kafka's default, unless it is empty.
    fn get(&self, key: &str) -> Option<&'a str> {
        let value = self.prefixed(key).or_else(|| self.all.get(key).map(String::as_str));
        value.or_else(|| broker_key(key)?.default).map(str::trim).filter(|value| !value.is_empty())
    }

    fn text(&self, key: &str) -> Option<String> {
        self.get(key).map(str::to_owned)
    }

    fn is_true(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Returns a number. A negative one counts as 0.
    fn number(&self, key: &str) -> Result<u64, ListenerError> {
        let number = self.get(key).unwrap_or("0").parse::<i64>();
        number.map(|number| number.max(0).unsigned_abs()).map_err(|_| ListenerError::of(key, "not a number"))
    }

    fn missing(&self, key: &str, what: &str) -> ListenerError {
        ListenerError::of(key, format!("listener {} needs {what}", self.name))
    }
}

/// Properties that the driver needs to terminate TLS.
const TLS_KEYS: [&str; 11] = [
    "ssl.cipher.suites",
    "ssl.client.auth",
    "ssl.enabled.protocols",
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
];

/// TLS settings of a listener.
#[derive(Clone)]
pub struct TlsSettings {
    values: BTreeMap<&'static str, String>,
    pub(crate) principal_rules: PrincipalRules,
}

impl TlsSettings {
    pub(super) fn read(properties: &ListenerProperties<'_>, has_sasl: bool) -> Result<Self, ListenerError> {
        const RULES: &str = "ssl.principal.mapping.rules";
        let mut values =
            TLS_KEYS.into_iter().filter_map(|key| Some((key, properties.text(key)?))).collect_map();
        if !values.contains_key("ssl.keystore.location") && !values.contains_key("ssl.keystore.key") {
            return Err(properties.missing("ssl.keystore.location", "a key store"));
        }
        // As in Kafka, the general property applies only to listeners without SASL (KIP-684).
        if has_sasl && properties.prefixed("ssl.client.auth").is_none() {
            values.remove("ssl.client.auth");
        }
        let rules = PrincipalRules::parse(properties.get(RULES).unwrap_or_default());
        Ok(Self { values, principal_rules: rules.map_err(|reason| ListenerError::of(RULES, reason))? })
    }

    /// Returns the value of an `ssl.` property for this listener.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(String::as_str)
    }
}

/// Mechanism that a listener offers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EnabledMechanism {
    pub(crate) mechanism: Mechanism,
    /// `connections.max.reauth.ms`
    pub(crate) max_session: Option<Duration>,
}

/// SASL settings of a listener.
#[derive(Clone, Default)]
pub(crate) struct SaslSettings {
    pub(crate) enabled: Vec<EnabledMechanism>,
    /// `sasl.server.max.receive.size`
    pub(crate) max_frame_bytes: usize,
    /// Passwords for PLAIN by user, from the options `user_NAME` of the JAAS entry.
    pub(crate) passwords: BTreeMap<String, String>,
    /// `delegation.token.secret.key`
    pub(crate) token_secret: Option<String>,
    pub(crate) jwt: JwtRules,
}

impl SaslSettings {
    /// Reads the SASL settings of a listener and of each enabled mechanism. At least one must be enabled.
    pub(super) fn read(properties: &ListenerProperties<'_>) -> Result<Self, ListenerError> {
        const ENABLED: &str = "sasl.enabled.mechanisms";
        const CHOICE: &str = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER";

        let mut settings = Self {
            max_frame_bytes: properties.number("sasl.server.max.receive.size")? as usize,
            token_secret: properties.text("delegation.token.secret.key"),
            ..Self::default()
        };

        // `get` would return Kafka's default, GSSAPI, which is not supported.
        let is_set = properties.prefixed(ENABLED).is_some() || properties.all.contains_key(ENABLED);
        let enabled = if is_set { properties.get(ENABLED) } else { None };
        for name in list(enabled.unwrap_or_default()) {
            let unsupported = || ListenerError::of(ENABLED, format!("{name} is not supported; use {CHOICE}"));
            let mechanism = Mechanism::named(name).ok_or_else(unsupported)?;
            let own = properties.of_mechanism(mechanism);
            if let Some(class) = own.get(HANDLER).filter(|class| !class.starts_with("org.apache.kafka.")) {
                return Err(ListenerError::of(
                    HANDLER,
                    format!("cannot load {class}; leave out the property"),
                ));
            }

            match mechanism {
                Mechanism::Plain => settings.passwords = passwords(&own)?,
                Mechanism::OauthBearer => settings.jwt = JwtRules::read(&own)?,
                Mechanism::Scram(_) => {}
            }
            let max_session = Duration::from_millis(own.number("connections.max.reauth.ms")?);
            let max_session = Some(max_session).filter(|time| !time.is_zero());
            settings.enabled.push(EnabledMechanism { mechanism, max_session });
        }

        if settings.enabled.is_empty() {
            return Err(properties.missing(ENABLED, CHOICE));
        }
        Ok(settings)
    }

    pub(super) fn accepts_unsecured_tokens(&self) -> bool {
        self.jwt.jwks.is_none()
            && self.enabled.iter().any(|enabled| enabled.mechanism == Mechanism::OauthBearer)
    }
}

const HANDLER: &str = "sasl.server.callback.handler.class";
const JAAS: &str = "sasl.jaas.config";

fn jaas_entry(properties: &ListenerProperties<'_>) -> Result<Option<JaasEntry>, ListenerError> {
    properties.get(JAAS).map(jaas::parse).transpose().map_err(|reason| ListenerError::of(JAAS, reason))
}

fn passwords(properties: &ListenerProperties<'_>) -> Result<BTreeMap<String, String>, ListenerError> {
    let key = format!("{}{JAAS}", properties.prefixes[0]);
    let entry = jaas_entry(properties)?;
    let entry =
        entry.ok_or_else(|| properties.missing(&key, "an entry with options user_NAME=\"PASSWORD\""))?;
    let user = |(name, password): (String, String)| Some((name.strip_prefix("user_")?.to_owned(), password));
    Ok(entry.options.into_iter().filter_map(user).collect_map())
}

/// Rules for the tokens of OAUTHBEARER.
#[derive(Clone, Default)]
pub(crate) struct JwtRules {
    /// File with the keys that sign tokens. Without it, only unsecured tokens are accepted.
    pub(crate) jwks: Option<PathBuf>,
    /// Accepted audiences. Empty for any.
    pub(crate) audiences: Vec<String>,
    pub(crate) issuer: Option<String>,
    pub(crate) subject_claim: String,
    pub(crate) scope_claim: String,
    pub(crate) required_scopes: Vec<String>,
    pub(crate) clock_skew_ms: i64,
}

impl JwtRules {
    /// Reads the rules for OAUTHBEARER tokens: for signed tokens if a key set is configured, and else for unsecured ones.
    fn read(properties: &ListenerProperties<'_>) -> Result<Self, ListenerError> {
        const JWKS: &str = "sasl.oauthbearer.jwks.endpoint.url";
        let Some(url) = properties.get(JWKS) else {
            // A listener that was meant to verify signatures must not fall back to unsecured tokens.
            let handler = properties.get(HANDLER);
            if handler.is_some_and(|class| !class.ends_with("OAuthBearerUnsecuredValidatorCallbackHandler")) {
                return Err(properties.missing(JWKS, "the keys that sign tokens"));
            }
            return Self::unsecured(properties);
        };

        let path = kr_text::file_url::to_path(url);
        let path = path.ok_or_else(|| ListenerError::of(JWKS, "download the keys and use a file: URL"))?;
        // The expected value of a claim must be set, unless its check is waived explicitly.
        let expected = |claim: &str| {
            let key = format!("sasl.oauthbearer.expected.{claim}");
            let waiver = format!("sasl.oauthbearer.allow.unverified.{claim}");
            match properties.text(&key) {
                None if !properties.is_true(&waiver) => {
                    Err(properties.missing(&key, &format!("the {claim} of tokens, or {waiver}=true")))
                }
                value => Ok(value),
            }
        };

        let skew_seconds = properties.number("sasl.oauthbearer.clock.skew.seconds")?;
        Ok(Self {
            jwks: Some(path.into()),
            audiences: list(&expected("audience")?.unwrap_or_default()).map(str::to_owned).collect(),
            issuer: expected("issuer")?,
            subject_claim: properties.text("sasl.oauthbearer.sub.claim.name").unwrap_or_default(),
            clock_skew_ms: skew_seconds.cast_signed().saturating_mul(1000),
            ..Self::default()
        })
    }

    /// Reads the options of Kafka's default validator from the JAAS entry.
    fn unsecured(properties: &ListenerProperties<'_>) -> Result<Self, ListenerError> {
        let entry = jaas_entry(properties)?;
        let option = |name: &str| entry.as_ref()?.option(&format!("unsecuredValidator{name}"));
        let skew = option("AllowableClockSkewMs").unwrap_or("0").trim().parse::<u32>();
        let not_a_number = |_| ListenerError::of(JAAS, "the allowable clock skew is not a number");
        let scopes = option("RequiredScope").unwrap_or_default().split_whitespace();
        Ok(Self {
            subject_claim: option("PrincipalClaimName").unwrap_or("sub").to_owned(),
            scope_claim: option("ScopeClaimName").unwrap_or("scope").to_owned(),
            required_scopes: scopes.map(str::to_owned).collect(),
            clock_skew_ms: skew.map_err(not_a_number)?.into(),
            ..Self::default()
        })
    }
}
