//! Client settings of one user of a secured cluster: files for Java, librdkafka and kcat, a context, and variables.

use std::path::{Path, PathBuf};

use kr_client::Options;
use kr_client::options::{Secret, jaas};

use super::certificates;
use super::files::{self, SecurityDir};
use crate::address_map::address_map;
use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::names::{CERTIFICATE, CLIENT_FILE, KCAT_FILE, KEY, KEYSTORE, LIBRDKAFKA_FILE};
use crate::spec::secure_mode::{ADMIN, ANONYMOUS, SecureMode};
use crate::spec::secure_properties::PLAIN_MODULE;
use crate::state_file::State;

const SCRAM_MODULE: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";
const OAUTH_MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
const OAUTH_HANDLER: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler";
const BASIC_SOURCE: &str = "basic.auth.credentials.source";
const TOKEN_URL: &str = "sasl.oauthbearer.token.endpoint.url";

/// Names of properties or variables, with their values.
type Settings = Vec<(&'static str, String)>;

/// Everything that a client needs to log in as one user.
#[derive(Debug)]
pub struct Login {
    dir: SecurityDir,
    mode: SecureMode,
    name: String,
    bootstrap: String,
    token_url: String,
    registry_url: Option<String>,
    /// Password or client secret, in the modes with SASL.
    pub(super) password: Option<Secret>,
}

impl Login {
    /// Names of all variables that [`Login::variables`] can return.
    pub const VARIABLES: [&str; 14] = [
        "KR_JAVA_CONFIG",
        "KR_LIBRDKAFKA_CONFIG",
        "KCAT_CONFIG",
        "KAFKA_SECURITY_PROTOCOL",
        "KAFKA_SSL_CA_LOCATION",
        "KAFKA_SSL_CERTIFICATE_LOCATION",
        "KAFKA_SSL_KEY_LOCATION",
        "KAFKA_SASL_MECHANISM",
        "KAFKA_SASL_USERNAME",
        "KAFKA_SASL_PASSWORD",
        "KAFKA_SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL",
        "KAFKA_SASL_OAUTHBEARER_CLIENT_ID",
        "KAFKA_SASL_OAUTHBEARER_CLIENT_SECRET",
        "SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO",
    ];

    /// Reads the login of a user. Returns `None` if the cluster is open.
    ///
    /// # Errors
    /// Fails if the user does not exist, or its password cannot be read.
    pub fn read(cluster_dir: &ClusterDir, state: &State, name: &str) -> Result<Option<Self>, UpError> {
        let Some(mode) = state.secure else { return Ok(None) };
        let dir = SecurityDir::of(cluster_dir);
        let users = dir.users()?;
        if !users.contains_key(name) {
            return Err(UpError::UnknownUser { name: name.to_owned(), users: users.into_keys().collect() });
        }
        let password = mode.mechanism().map(|_| files::read(&dir.password(name))).transpose()?;
        Ok(Some(Self::new(&dir, state, mode, name, password)))
    }

    /// Creates the password or the certificate of a user, unless it exists.
    pub(super) fn create(
        dir: &SecurityDir,
        state: &State,
        mode: SecureMode,
        name: &str,
    ) -> Result<Self, UpError> {
        let password = mode.mechanism().map(|_| dir.secret(&dir.password(name))).transpose()?;
        let login = Self::new(dir, state, mode, name, password);
        if login.has_certificate() {
            certificates::issue_for_user(dir, state, name)?;
        }
        Ok(login)
    }

    fn new(dir: &SecurityDir, state: &State, mode: SecureMode, name: &str, password: Option<String>) -> Self {
        Self {
            dir: dir.clone(),
            mode,
            name: name.to_owned(),
            bootstrap: state.bootstrap(),
            token_url: state.token_url().unwrap_or_default(),
            registry_url: state.registry_url(),
            password: password.map(Secret::new),
        }
    }

    /// Returns the directory with the files of the user.
    pub fn directory(&self) -> PathBuf {
        self.dir.user(&self.name)
    }

    /// Returns the principal of the user in ACLs.
    pub fn principal(&self) -> String {
        files::read(&self.dir.principal(&self.name)).unwrap_or_else(|_| format!("User:{}", self.name))
    }

    /// Returns the properties of a context. They refer to the password and do not contain it.
    pub fn context_properties(&self) -> Settings {
        let mut properties = self.protocol();
        properties.push(("ssl.truststore.location", text(&self.dir.authority())));
        if self.has_certificate() {
            properties.push(("ssl.keystore.location", self.file(KEYSTORE)));
        }
        properties.extend(self.credentials(format!("file:{}", text(&self.dir.password(&self.name)))));

        let source = match self.mode {
            SecureMode::Tls | SecureMode::Mtls => None,
            SecureMode::Plain | SecureMode::Scram => Some((BASIC_SOURCE, "SASL_INHERIT".to_owned())),
            SecureMode::Oauth => {
                Some(("bearer.auth.credentials.source", "SASL_OAUTHBEARER_INHERIT".to_owned()))
            }
        };
        if self.registry_url.is_some() {
            properties.extend(source);
        }
        properties
    }

    /// Returns environment variables with the paths of the files, and with the values for other clients.
    pub fn variables(&self) -> Settings {
        let mut variables = vec![
            ("KR_JAVA_CONFIG", self.file(CLIENT_FILE)),
            ("KR_LIBRDKAFKA_CONFIG", self.file(LIBRDKAFKA_FILE)),
            ("KCAT_CONFIG", self.file(KCAT_FILE)),
            ("KAFKA_SECURITY_PROTOCOL", self.mode.protocol().name().to_owned()),
            ("KAFKA_SSL_CA_LOCATION", text(&self.dir.authority())),
        ];
        if self.has_certificate() {
            variables.push(("KAFKA_SSL_CERTIFICATE_LOCATION", self.file(CERTIFICATE)));
            variables.push(("KAFKA_SSL_KEY_LOCATION", self.file(KEY)));
        }
        variables.extend(self.mode.mechanism().map(|name| ("KAFKA_SASL_MECHANISM", name.to_owned())));
        match self.mode {
            SecureMode::Tls | SecureMode::Mtls => {}
            SecureMode::Plain | SecureMode::Scram => variables
                .extend([("KAFKA_SASL_USERNAME", self.name.clone()), ("KAFKA_SASL_PASSWORD", self.secret())]),
            SecureMode::Oauth => variables.extend([
                ("KAFKA_SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL", self.token_url.clone()),
                ("KAFKA_SASL_OAUTHBEARER_CLIENT_ID", self.name.clone()),
                ("KAFKA_SASL_OAUTHBEARER_CLIENT_SECRET", self.secret()),
            ]),
        }
        variables.extend(self.registry_user().map(|user| ("SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO", user)));
        variables
    }

    /// Returns the option without which Java clients from Kafka 4.0 on refuse to call the token endpoint.
    pub fn java_option(&self) -> Option<String> {
        let option = format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={}", self.token_url);
        (self.mode == SecureMode::Oauth).then_some(option)
    }

    /// Writes the client files.
    pub(super) fn write_files(&self) -> Result<(), UpError> {
        let content = |properties: Settings, escape: fn(&str) -> String| {
            let lines = properties.iter().map(|(name, value)| format!("{name}={}\n", escape(value)));
            format!("bootstrap.servers={}\n{}", self.bootstrap, lines.collect::<String>())
        };
        let note =
            self.java_option().map(|option| format!("# Start Java with {option}\n")).unwrap_or_default();
        let java = note + &content([self.java(), self.java_registry()].concat(), escaped_for_java);
        self.dir.write_private(&self.directory().join(CLIENT_FILE), &java)?;
        let librdkafka = content(self.librdkafka(), str::to_owned);
        self.dir.write_private(&self.directory().join(LIBRDKAFKA_FILE), &librdkafka)?;
        self.dir.write_private(&self.directory().join(KCAT_FILE), &librdkafka)
    }

    /// Returns the properties of Java clients, without the addresses of the brokers.
    pub fn java(&self) -> Settings {
        let mut properties = self.protocol();
        properties.push(("ssl.truststore.type", "PEM".to_owned()));
        properties.push(("ssl.truststore.location", text(&self.dir.authority())));
        if self.has_certificate() {
            properties.push(("ssl.keystore.type", "PEM".to_owned()));
            properties.push(("ssl.keystore.location", self.file(KEYSTORE)));
        }
        let (module, user, secret) = match self.mode {
            SecureMode::Tls | SecureMode::Mtls => return properties,
            SecureMode::Plain => (PLAIN_MODULE, "username", "password"),
            SecureMode::Scram => (SCRAM_MODULE, "username", "password"),
            SecureMode::Oauth => {
                properties.push((TOKEN_URL, self.token_url.clone()));
                properties.push(("sasl.login.callback.handler.class", OAUTH_HANDLER.to_owned()));
                (OAUTH_MODULE, "clientId", "clientSecret")
            }
        };
        let options = [(user, self.name.clone()), (secret, self.secret())];
        properties.push(("sasl.jaas.config", jaas::write(module, &options)));
        properties
    }

    /// Returns the properties of Confluent's serializers.
    pub fn java_registry(&self) -> Settings {
        let Some(url) = &self.registry_url else { return Vec::new() };
        let mut properties = vec![
            ("schema.registry.url", url.clone()),
            ("schema.registry.ssl.truststore.type", "PEM".to_owned()),
            ("schema.registry.ssl.truststore.location", text(&self.dir.authority())),
        ];
        if self.has_certificate() {
            properties.push(("schema.registry.ssl.keystore.type", "PEM".to_owned()));
            properties.push(("schema.registry.ssl.keystore.location", self.file(KEYSTORE)));
        }
        if let Some(user) = self.registry_user() {
            properties.extend([(BASIC_SOURCE, "USER_INFO".to_owned()), ("basic.auth.user.info", user)]);
        }
        properties
    }

    /// Returns the properties of Confluent's registry client for Python, without the URL.
    pub fn registry_client(&self) -> Settings {
        let mut properties = self.pem_files();
        properties.extend(self.registry_user().map(|user| ("basic.auth.user.info", user)));
        properties
    }

    /// Returns `NAME:PASSWORD` if the cluster has a schema registry that asks for it.
    fn registry_user(&self) -> Option<String> {
        self.registry_url
            .as_ref()
            .and(self.password.as_ref())
            .map(|_| format!("{}:{}", self.name, self.secret()))
    }

    /// Returns the properties of librdkafka, without the addresses of the brokers.
    pub fn librdkafka(&self) -> Settings {
        [self.protocol(), self.pem_files(), self.credentials(self.secret())].concat()
    }

    fn pem_files(&self) -> Settings {
        let mut properties = vec![("ssl.ca.location", text(&self.dir.authority()))];
        if self.has_certificate() {
            properties.push(("ssl.certificate.location", self.file(CERTIFICATE)));
            properties.push(("ssl.key.location", self.file(KEY)));
        }
        properties
    }

    fn protocol(&self) -> Settings {
        let mut properties = vec![("security.protocol", self.mode.protocol().name().to_owned())];
        properties.extend(self.mode.mechanism().map(|name| ("sasl.mechanism", name.to_owned())));
        properties
    }

    /// Returns the SASL credentials with the names of librdkafka.
    fn credentials(&self, secret: String) -> Settings {
        match self.mode {
            SecureMode::Tls | SecureMode::Mtls => Vec::new(),
            SecureMode::Plain | SecureMode::Scram => {
                vec![("sasl.username", self.name.clone()), ("sasl.password", secret)]
            }
            SecureMode::Oauth => vec![
                ("sasl.oauthbearer.method", "oidc".to_owned()),
                (TOKEN_URL, self.token_url.clone()),
                ("sasl.oauthbearer.client.id", self.name.clone()),
                ("sasl.oauthbearer.client.secret", secret),
            ],
        }
    }

    fn has_certificate(&self) -> bool {
        self.mode == SecureMode::Mtls || (self.mode == SecureMode::Tls && self.name != ANONYMOUS)
    }

    fn secret(&self) -> String {
        self.password.as_ref().map(|password| password.expose().to_owned()).unwrap_or_default()
    }

    fn file(&self, name: &str) -> String {
        text(&self.directory().join(name))
    }
}

/// Escapes backslashes, and the characters that Java would not read as they are.
fn escaped_for_java(value: &str) -> String {
    let is_plain = |c: char| (' '..='~').contains(&c) && c != '\\';
    value.chars().map(|c| if is_plain(c) { c.to_string() } else { kr_text::properties::escaped(c) }).collect()
}

fn text(path: &Path) -> String {
    path.display().to_string()
}

/// Returns the options with which the commands of `kr dev` connect to a running cluster and its registry as the administrator.
pub fn admin_options(cluster_dir: &ClusterDir, state: &State) -> Result<Options, UpError> {
    let mut options = Options { client_id: "kr-dev".to_owned(), ..Options::unguarded() };
    let mut properties = vec![("bootstrap.servers", state.bootstrap())];
    properties.extend(address_map(state));
    properties.extend(state.registry_url().map(|url| ("schema.registry.url", url)));
    if let Some(login) = Login::read(cluster_dir, state, ADMIN)? {
        properties.extend(login.librdkafka());
        properties.extend(login.registry_user().map(|user| ("basic.auth.user.info", user)));
        // The certificate may be wrong on purpose. The cluster holds these loopback ports even while a node is down.
        properties.push(("enable.ssl.certificate.verification", "false".to_owned()));
    }
    for (name, value) in properties {
        options.set_property(name, &value).map_err(|error| UpError::Security {
            action: format!("authenticate as \"{ADMIN}\""),
            reason: error.to_string(),
        })?;
    }
    Ok(options)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn listed_variables_are_those_of_all_modes() {
        let login = |mode| Login {
            dir: SecurityDir::of(&ClusterDir::of(Path::new("data"), "test")),
            mode,
            name: ADMIN.to_owned(),
            bootstrap: String::new(),
            token_url: String::new(),
            registry_url: Some(String::new()),
            password: Some(Secret::new("secret".to_owned())),
        };
        let modes =
            [SecureMode::Tls, SecureMode::Mtls, SecureMode::Plain, SecureMode::Scram, SecureMode::Oauth];

        let names = modes.into_iter().flat_map(|mode| login(mode).variables()).map(|(name, _)| name);

        assert_eq!(BTreeSet::from_iter(names), BTreeSet::from(Login::VARIABLES));
    }
}
