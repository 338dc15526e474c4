//! Writes a context as a properties file for Java or librdkafka.
//!
//! The formats differ in the representation of credentials (JAAS, or user and password) and in the location of
//! certificates.

use kr_client::options::kerberos::{self, KerberosOptions};
use kr_client::options::secret::redact;
use kr_client::options::security::{MaterialLocation, OauthOptions};
use kr_client::options::service::{BasicSource, BearerSource, ServiceOptions, ServiceUrl};
use kr_client::options::{Options, Secret, aws, jaas, strimzi};

/// Client that the exported file is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum ExportFormat {
    /// client.properties of Java
    Java,
    /// Configuration of librdkafka, kcat and clients built on them
    Librdkafka,
}

/// Returns the properties in the order of the file. Secrets are included, or replaced by comments.
pub fn write(options: &Options, format: ExportFormat, with_secrets: bool) -> String {
    let servers: Vec<String> = options.bootstrap.iter().map(ToString::to_string).collect();
    let mut page = Page { text: String::new(), with_secrets, escapes: format == ExportFormat::Java };
    page.plain("bootstrap.servers", &servers.join(","));
    page.plain("client.id", &options.client_id);
    if let Some(rack) = &options.rack {
        page.plain("client.rack", rack);
    }
    if !options.tunnel.is_direct() {
        page.comment(
            "the address map and the proxy are not exported: other clients have no properties for them",
        );
    }

    let protocol = options.security.protocol();
    page.plain("security.protocol", protocol.name());
    if protocol.is_tls() {
        write_tls(&mut page, options, format);
    }
    if protocol.is_sasl() {
        match format {
            ExportFormat::Java => java_sasl(&mut page, options),
            ExportFormat::Librdkafka => librdkafka_sasl(&mut page, options),
        }
        note_unexported_oauth(&mut page, &options.security.sasl().oauth, format);
    }

    if !options.registry.urls.is_empty() {
        match format {
            ExportFormat::Java => java_registry(&mut page, &options.registry),
            ExportFormat::Librdkafka => {
                page.comment("the schema registry is not exported: librdkafka has no properties for it")
            }
        }
    }
    page.text
}

/// Writes a comment for each OAuth setting that the file leaves out.
fn note_unexported_oauth(page: &mut Page, oauth: &OauthOptions, format: ExportFormat) {
    for (is_set, what) in [
        (oauth.token.is_some(), "sasl.oauthbearer.token"),
        (oauth.command.is_some(), "sasl.oauthbearer.token.command"),
        (oauth.assertion.file.is_some() || oauth.assertion.key.is_some(), "sasl.oauthbearer.assertion.*"),
        (oauth.unsecured_subject.is_some(), "the subject of unsecured tokens"),
        (oauth.uses_strimzi() && format != ExportFormat::Java, "authentication with Strimzi's options"),
        (oauth.endpoint_tls.key.is_some(), "the client key for the token endpoint"),
    ] {
        if is_set {
            page.comment(&format!("{what} is not exported"));
        }
    }
}

/// Writes the registry's own settings. Java needs the source of credentials even where `kr` derives it.
fn java_registry(page: &mut Page, registry: &ServiceOptions) {
    let with_login = |url: &ServiceUrl| match &url.login {
        Some(login) => url.to_string().replacen("://", &format!("://{}@", login.expose()), 1),
        None => url.to_string(),
    };
    let urls: Vec<String> = registry.urls.iter().map(with_login).collect();
    page.plain("schema.registry.url", &urls.join(","));

    let oauth = &registry.oauth;
    let user_info = registry.user_info.clone().or_else(|| {
        let password = registry.password.as_ref().map_or("", Secret::expose);
        Some(Secret::new(format!("{}:{password}", registry.username.as_ref()?)))
    });
    let basic = match registry.basic_source {
        Some(BasicSource::SaslInherit) => Some("SASL_INHERIT"),
        _ => user_info.is_some().then_some("USER_INFO"),
    };
    let bearer = match registry.bearer_source {
        Some(BearerSource::SaslInherit) => Some("SASL_OAUTHBEARER_INHERIT"),
        None | Some(BearerSource::StaticToken) if oauth.token.is_some() => Some("STATIC_TOKEN"),
        _ => oauth.endpoint.is_some().then_some("OAUTHBEARER"),
    };
    for (key, value) in [
        ("basic.auth.credentials.source", basic),
        ("bearer.auth.credentials.source", bearer),
        ("bearer.auth.issuer.endpoint.url", oauth.endpoint.as_deref()),
        ("bearer.auth.client.id", oauth.client_id.as_deref()),
        ("bearer.auth.scope", oauth.scope.as_deref()),
        ("bearer.auth.logical.cluster", registry.logical_cluster.as_deref()),
        ("bearer.auth.identity.pool.id", registry.identity_pool.as_deref()),
    ] {
        if let Some(value) = value {
            page.plain(key, value);
        }
    }

    for (key, value) in [
        ("basic.auth.user.info", &user_info),
        ("bearer.auth.token", &oauth.token),
        ("bearer.auth.client.secret", &oauth.client_secret),
    ] {
        if let Some(value) = value {
            page.secret(key, value.expose());
        }
    }

    if registry.urls.iter().any(ServiceUrl::is_tls) {
        page.comment("TLS settings for the schema registry are not exported; Java reads them from schema.registry.ssl.*");
    }
}

struct Page {
    text: String,
    with_secrets: bool,
    /// True if special characters must be escaped. librdkafka and kcat read values unchanged.
    escapes: bool,
}

impl Page {
    fn plain(&mut self, key: &str, value: &str) {
        if redact(value) == value { self.line(key, value) } else { self.secret(key, value) }
    }

    fn secret(&mut self, key: &str, value: &str) {
        if self.with_secrets {
            self.line(key, value);
        } else {
            self.comment(&format!("{key} is a secret: --out FILE writes it"));
        }
    }

    fn line(&mut self, key: &str, value: &str) {
        if self.escapes {
            self.text.push_str(&format!("{key}={}\n", escaped(value)));
        } else if value.contains('\n') {
            self.comment(&format!("{key} is not exported: this format has no values with several lines"));
        } else {
            self.text.push_str(&format!("{key}={value}\n"));
        }
    }

    fn comment(&mut self, text: &str) {
        self.text.push_str(&format!("# {text}\n"));
    }
}

/// Escapes a value for Java, which reads its files as ISO 8859-1.
pub(super) fn escaped(value: &str) -> String {
    let escape = |c: char| match c {
        '\\' => "\\\\".to_owned(),
        '\n' => "\\n".to_owned(),
        ' '..='~' => c.to_string(),
        _ => kr_text::properties::escaped(c),
    };
    value.chars().map(escape).collect()
}

/// Writes the trusted certificates, the client key, and the checks that are turned off.
fn write_tls(page: &mut Page, options: &Options, format: ExportFormat) {
    let tls = options.security.tls();
    let is_java = format == ExportFormat::Java;
    if let Some(trust) = &tls.trust {
        match (&trust.location, format) {
            (MaterialLocation::File(file), ExportFormat::Java) => {
                page.plain("ssl.truststore.location", &file.display().to_string());
                page.plain("ssl.truststore.type", store_type(file));
            }
            (MaterialLocation::File(file), ExportFormat::Librdkafka) => {
                page.plain("ssl.ca.location", &file.display().to_string())
            }
            (MaterialLocation::Text(pem), ExportFormat::Java) => {
                page.plain("ssl.truststore.type", "PEM");
                page.plain("ssl.truststore.certificates", pem.expose());
            }
            (MaterialLocation::Text(pem), ExportFormat::Librdkafka) => page.plain("ssl.ca.pem", pem.expose()),
        }
        if is_java && let Some(password) = &tls.trust_password {
            page.secret("ssl.truststore.password", password.expose());
        }
    }

    write_client_key(page, options, format);
    if !tls.verify_host {
        page.plain("ssl.endpoint.identification.algorithm", if is_java { "" } else { "none" });
    }
    if !tls.verify_certificate {
        if is_java {
            page.comment("certificates are not verified here; Java has no property for that");
        } else {
            page.plain("enable.ssl.certificate.verification", "false");
        }
    }
}

/// Writes the client's certificate, key and their passwords, with the property names of the format.
fn write_client_key(page: &mut Page, options: &Options, format: ExportFormat) {
    let tls = options.security.tls();
    if let Some(certificate) = &tls.certificate {
        match (&certificate.location, format) {
            (MaterialLocation::File(file), ExportFormat::Librdkafka) => {
                page.plain("ssl.certificate.location", &file.display().to_string())
            }
            (MaterialLocation::File(file), ExportFormat::Java) => {
                let file = file.display();
                page.comment(&format!(
                    "Java requires the certificate {file} and its key in one PEM file or key store"
                ));
            }
            (MaterialLocation::Text(pem), ExportFormat::Java) => {
                page.plain("ssl.keystore.certificate.chain", pem.expose())
            }
            (MaterialLocation::Text(pem), ExportFormat::Librdkafka) => {
                page.plain("ssl.certificate.pem", pem.expose())
            }
        }
    }

    if let Some(key) = &tls.key {
        match (&key.location, format) {
            (MaterialLocation::File(file), ExportFormat::Java) => {
                page.plain("ssl.keystore.location", &file.display().to_string());
                page.plain("ssl.keystore.type", store_type(file));
            }
            (MaterialLocation::File(file), ExportFormat::Librdkafka) if store_type(file) == "PEM" => {
                page.plain("ssl.key.location", &file.display().to_string());
            }
            (MaterialLocation::File(file), ExportFormat::Librdkafka) => {
                page.plain("ssl.keystore.location", &file.display().to_string())
            }
            (MaterialLocation::Text(pem), ExportFormat::Java) => {
                page.secret("ssl.keystore.key", pem.expose())
            }
            (MaterialLocation::Text(pem), ExportFormat::Librdkafka) => {
                page.secret("ssl.key.pem", pem.expose())
            }
        }
    }

    for (key, password) in
        [("ssl.keystore.password", &tls.key_store_password), ("ssl.key.password", &tls.key_password)]
    {
        if let Some(password) = password {
            page.secret(key, password.expose());
        }
    }
}

fn store_type(file: &std::path::Path) -> &'static str {
    match kr_text::file::read_bytes(file).unwrap_or_default().first() {
        Some(0xFE) => "JKS",
        Some(0x30) => "PKCS12",
        _ => "PEM",
    }
}

/// Writes the SASL mechanism, its callback handlers and `sasl.jaas.config`.
fn java_sasl(page: &mut Page, options: &Options) {
    const PACKAGE: &str = "org.apache.kafka.common.security";
    let sasl = options.security.sasl();
    let mechanism = sasl.mechanism_name().unwrap_or_default();
    page.plain("sasl.mechanism", mechanism);

    let user = sasl.username.as_deref().unwrap_or_default();
    let password = sasl.password.as_ref().map_or("", |password| password.expose());
    let mut login = vec![("username", user), ("password", password)];
    if sasl.is_delegation_token {
        login.push(("tokenauth", "true"));
    }

    let oauth = &sasl.oauth;
    let jaas_config = match mechanism {
        "PLAIN" => jaas::write(&format!("{PACKAGE}.plain.PlainLoginModule"), &login),
        kerberos::MECHANISM => return kerberos_login(page, &sasl.kerberos),
        aws::MECHANISM => {
            page.plain(
                "sasl.client.callback.handler.class",
                &format!("{}.IAMClientCallbackHandler", aws::PACKAGE),
            );
            return aws_login(page, &format!("{}.IAMLoginModule", aws::PACKAGE), &sasl.aws);
        }
        "OAUTHBEARER" if sasl.aws.signs_tokens => {
            let handler = format!("{}.IAMOAuthBearerLoginCallbackHandler", aws::PACKAGE);
            page.plain("sasl.login.callback.handler.class", &handler);
            page.plain("sasl.client.callback.handler.class", &handler);
            return aws_login(page, &format!("{PACKAGE}.oauthbearer.OAuthBearerLoginModule"), &sasl.aws);
        }
        "OAUTHBEARER" if oauth.uses_strimzi() => {
            page.plain("sasl.login.callback.handler.class", strimzi::HANDLER);
            let login: Vec<(&str, &str)> = oauth.strimzi.entries().collect();
            jaas::write(&format!("{PACKAGE}.oauthbearer.OAuthBearerLoginModule"), &login)
        }
        "OAUTHBEARER" => {
            if let Some(url) = &oauth.endpoint {
                page.plain("sasl.oauthbearer.token.endpoint.url", url);
                page.plain(
                    "sasl.login.callback.handler.class",
                    &format!("{PACKAGE}.oauthbearer.OAuthBearerLoginCallbackHandler"),
                );
            }
            if oauth.encode_credentials {
                page.plain("sasl.oauthbearer.header.urlencode", "true");
            }
            jaas::write(&format!("{PACKAGE}.oauthbearer.OAuthBearerLoginModule"), &oauth_login(oauth))
        }
        _ => jaas::write(&format!("{PACKAGE}.scram.ScramLoginModule"), &login),
    };
    page.secret("sasl.jaas.config", &jaas_config);
}

/// Writes the service name and the login module for Kerberos, which has no secrets.
fn kerberos_login(page: &mut Page, options: &KerberosOptions) {
    page.plain("sasl.kerberos.service.name", options.service_name());
    let keytab = options.keytab.as_ref().map(|file| file.display().to_string());
    let login = [
        ("useTicketCache", options.uses_cache().then_some("true")),
        ("ticketCache", options.cache.as_deref()),
        ("useKeyTab", (keytab.is_some() || options.uses_default_keytab).then_some("true")),
        ("keyTab", keytab.as_deref()),
        ("principal", options.principal.as_deref()),
    ];
    let login: Vec<(&str, &str)> =
        login.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    page.line("sasl.jaas.config", &jaas::write(kerberos::LOGIN_MODULE, &login));
}

/// Writes the login module for IAM. It is a secret only if it contains keys.
fn aws_login(page: &mut Page, module: &str, aws: &aws::AwsOptions) {
    let login: Vec<(&str, &str)> = aws.login.iter().map(|(name, value)| (*name, value.expose())).collect();
    let line = jaas::write(module, &login);
    if login.iter().any(|(name, _)| jaas::is_secret(name)) {
        page.secret("sasl.jaas.config", &line);
    } else {
        page.line("sasl.jaas.config", &line);
    }
}

/// Returns the options of Java's login module for OAUTHBEARER.
fn oauth_login(oauth: &OauthOptions) -> Vec<(String, String)> {
    let mut login = Vec::new();
    let mut add = |name: &str, value: &str| login.push((name.to_owned(), value.to_owned()));
    add("clientId", oauth.client_id.as_deref().unwrap_or_default());
    add("clientSecret", oauth.client_secret.as_ref().map_or("", |secret| secret.expose()));
    oauth.scope.iter().for_each(|scope| add("scope", scope));
    oauth.extensions.iter().for_each(|(name, value)| add(&format!("extension_{name}"), value));
    match oauth.endpoint_tls.trust.as_ref().map(|trust| &trust.location) {
        Some(MaterialLocation::File(file)) => {
            add("ssl.truststore.location", &file.display().to_string());
            add("ssl.truststore.type", store_type(file));
        }
        Some(MaterialLocation::Text(pem)) => {
            add("ssl.truststore.certificates", pem.expose());
            add("ssl.truststore.type", "PEM");
        }
        None => {}
    }
    oauth
        .endpoint_tls
        .trust_password
        .iter()
        .for_each(|password| add("ssl.truststore.password", password.expose()));
    login
}

/// Writes the SASL mechanism and its credentials. Logins that librdkafka does not support get a comment.
fn librdkafka_sasl(page: &mut Page, options: &Options) {
    let sasl = options.security.sasl();
    page.plain("sasl.mechanisms", sasl.mechanism_name().unwrap_or_default());
    if sasl.mechanism_name() == Some(kerberos::MECHANISM) {
        librdkafka_kerberos(page, &sasl.kerberos);
    }

    if let Some(user) = &sasl.username {
        page.plain("sasl.username", user);
    }
    if let Some(password) = &sasl.password {
        page.secret("sasl.password", password.expose());
    }
    librdkafka_oauth(page, &sasl.oauth);

    if sasl.aws.signs_tokens || sasl.mechanism.as_deref() == Some(aws::MECHANISM) {
        page.comment(
            "librdkafka has no IAM authentication: use OAUTHBEARER with a token callback from AWS's signer library",
        );
    }
    if sasl.is_delegation_token {
        page.comment("the password is a delegation token, which librdkafka does not support");
    }
}

fn librdkafka_kerberos(page: &mut Page, kerberos: &KerberosOptions) {
    page.plain("sasl.kerberos.service.name", kerberos.service_name());
    if let Some(name) = &kerberos.principal {
        page.plain("sasl.kerberos.principal", name);
    }
    if let Some(file) = &kerberos.keytab {
        page.plain("sasl.kerberos.keytab", &file.display().to_string());
    }
    if kerberos.uses_default_keytab && kerberos.keytab.is_none() {
        page.comment("set sasl.kerberos.keytab to the path of the default keytab");
    }
    if let Some(name) = &kerberos.cache {
        page.comment(&format!("set KRB5CCNAME={name} for the ticket cache"));
    }
}

fn librdkafka_oauth(page: &mut Page, oauth: &OauthOptions) {
    if let Some(url) = &oauth.endpoint {
        page.plain("sasl.oauthbearer.method", "oidc");
        page.plain("sasl.oauthbearer.token.endpoint.url", url);
        page.plain("sasl.oauthbearer.client.id", oauth.client_id.as_deref().unwrap_or_default());
        if let Some(secret) = &oauth.client_secret {
            page.secret("sasl.oauthbearer.client.secret", secret.expose());
        }
        if let Some(scope) = &oauth.scope {
            page.plain("sasl.oauthbearer.scope", scope);
        }
        match oauth.endpoint_tls.trust.as_ref().map(|trust| &trust.location) {
            Some(MaterialLocation::File(file)) => {
                page.plain("https.ca.location", &file.display().to_string())
            }
            Some(MaterialLocation::Text(pem)) => page.plain("https.ca.pem", pem.expose()),
            None => {}
        }
    }
    if !oauth.extensions.is_empty() {
        let pairs: Vec<String> =
            oauth.extensions.iter().map(|(name, value)| format!("{name}={value}")).collect();
        page.plain("sasl.oauthbearer.extensions", &pairs.join(","));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::property_file;

    fn options(properties: &[(&str, &str)]) -> Options {
        let mut options = Options::default();
        for (key, value) in properties {
            options.set_property(key, value).unwrap();
        }
        options
    }

    /// Both formats contain the same settings, and are read back unchanged.
    #[test]
    fn exported_files_are_unchanged_when_read_again() {
        let original = options(&[
            ("bootstrap.servers", "a:1,b:2"),
            ("security.protocol", "SASL_SSL"),
            ("sasl.mechanism", "SCRAM-SHA-512"),
            ("sasl.username", "me"),
            ("sasl.password", "a\"b=;\\n'"),
            ("ssl.ca.location", "/ca.pem"),
            ("ssl.endpoint.identification.algorithm", ""),
        ]);
        for format in [ExportFormat::Java, ExportFormat::Librdkafka] {
            let text = write(&original, format, true);
            let pairs = property_file::parse(&text);
            let pairs: Vec<(&str, &str)> = pairs.iter().map(|(k, v)| (k.as_str(), v.as_str())).collect();
            let read = options(&pairs);
            assert_eq!(read.bootstrap, original.bootstrap, "{text}");
            assert_eq!(read.security.protocol(), original.security.protocol());
            let (read, original) = (&read.security, &original.security);
            assert_eq!(read.sasl().username, original.sasl().username, "{text}");
            assert_eq!(read.sasl().password, original.sasl().password, "{text}");
            assert_eq!(
                read.tls().trust.as_ref().map(|trust| &trust.location),
                original.tls().trust.as_ref().map(|trust| &trust.location)
            );
            assert!(!read.tls().verify_host);
        }
    }

    #[test]
    fn kerberos_login_is_exported_for_both_clients() {
        let login = "Krb5LoginModule required useKeyTab=true keyTab=\"/k\" principal=me serviceName=broker;";
        let original = options(&[("security.protocol", "SASL_SSL"), ("sasl.jaas.config", login)]);
        for format in [ExportFormat::Java, ExportFormat::Librdkafka] {
            let pairs = property_file::parse(&write(&original, format, false));
            let read = options(&Vec::from_iter(pairs.iter().map(|(k, v)| (k.as_str(), v.as_str()))));
            let sasl = read.security.sasl();
            assert_eq!((sasl.mechanism.as_deref(), sasl.kerberos.service_name()), (Some("GSSAPI"), "broker"));
            assert_eq!(
                (&sasl.kerberos.keytab, &sasl.kerberos.principal),
                (&Some("/k".into()), &Some("me".into()))
            );
        }
    }

    #[test]
    fn secrets_are_exported_only_on_request() {
        let options = options(&[
            ("security.protocol", "SASL_SSL"),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.username", "me"),
            ("sasl.password", "geheim"),
            ("ssl.keystore.password", "geheim"),
        ]);
        for format in [ExportFormat::Java, ExportFormat::Librdkafka] {
            assert!(!write(&options, format, false).contains("geheim"));
        }
    }

    #[test]
    fn oauth_settings_are_exported_without_the_secret_in_the_url() {
        let original = options(&[
            ("security.protocol", "SASL_SSL"),
            ("sasl.mechanism", "OAUTHBEARER"),
            ("sasl.oauthbearer.token.endpoint.url", "https://idp/t?client_secret=geheim"),
            ("sasl.oauthbearer.extensions", "pool=7"),
            ("https.ca.location", "/idp.pem"),
        ]);
        for format in [ExportFormat::Java, ExportFormat::Librdkafka] {
            assert!(!write(&original, format, false).contains("geheim"));
            let pairs = property_file::parse(&write(&original, format, true));
            let pairs: Vec<(&str, &str)> = pairs.iter().map(|(k, v)| (k.as_str(), v.as_str())).collect();
            let oauth = options(&pairs).security.sasl().oauth.clone();
            assert_eq!(oauth.extensions, [("pool".to_owned(), "7".to_owned())]);
            assert_eq!(oauth.endpoint_tls.trust.unwrap().location, MaterialLocation::File("/idp.pem".into()));
        }
    }
}
