//! Options for a live ZooKeeper ensemble, and the progress of reading it.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use indicatif::{HumanCount, ProgressBar, ProgressStyle};
use kr_client::connection::{Kerberos, KerberosFailure, SecurityError};
use kr_client::options::kerberos::KerberosOptions;
use kr_client::options::{Secret, jaas};
use kr_kafka::listener::SecurityProtocol;
use kr_kafka::properties::Properties;
use kr_migrate::config::effective::ENCODER_SECRET;
use kr_migrate::runbook::{ZooKeeperAccess, unreachable_zookeeper_advice};
use kr_migrate::source::zookeeper::{
    DigestLogin, IN_FLIGHT, Login, Options, Progress, Reading, ZooKeeper, ZooKeeperError, parse_connect,
};

use super::properties::open_node;
use super::source::HEADING;
use crate::commands::prelude::*;
use crate::config::secrets::SecretReference;
use crate::config::{SecretResolver, jvm};
use crate::process::environment::Environment;

/// Interval between progress messages without a terminal.
const LINE_EVERY: Duration = Duration::from_secs(10);
/// Interval between progress updates on a terminal.
const DRAW_EVERY: Duration = Duration::from_millis(100);

// Heading in the help.
const CONNECTION: &str = "Connection to ZooKeeper";

/// Connection to a running ZooKeeper ensemble.
#[derive(Clone, Debug, Args)]
pub struct ZooKeeperArgs {
    /// Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    #[arg(long, value_name = "SERVERS", conflicts_with_all = ["zk_data", "zk_dump"], help_heading = HEADING)]
    #[arg(add = Names::FreeText)]
    zookeeper: Option<String>,
    /// Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    #[arg(long, value_name = "FILE", conflicts_with_all = ["zk_data", "zk_dump"], help_heading = CONNECTION)]
    zk_config: Option<PathBuf>,
    /// Use the Client section of this broker's JAAS file: a password or Kerberos
    #[arg(long, value_name = "FILE", help_heading = CONNECTION)]
    pub(super) zk_jaas: Option<PathBuf>,
    /// Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    #[arg(long, value_name = "SCHEME:REFERENCE", help_heading = CONNECTION)]
    #[arg(add = Names::FreeText)]
    pub(super) zk_auth: Vec<String>,
    /// Certificate authorities of the servers; enables TLS
    #[arg(long, value_name = "FILE", help_heading = CONNECTION)]
    zk_tls_ca: Option<PathBuf>,
    /// Client certificate, if it is not in the key file
    #[arg(long, value_name = "FILE", help_heading = CONNECTION)]
    zk_tls_cert: Option<PathBuf>,
    /// Client key: PEM, PKCS12 or JKS
    #[arg(long, value_name = "FILE", help_heading = CONNECTION)]
    zk_tls_key: Option<PathBuf>,
    /// Maximum number of concurrent requests
    #[arg(long, value_name = "COUNT", default_value_t = IN_FLIGHT, value_parser = clap::value_parser!(u16).range(1..=1000))]
    #[arg(help_heading = CONNECTION)]
    zk_in_flight: u16,
}

/// Makes the options of a connection conflict with `--zk-data` and `--zk-dump`, for a command that writes no runbook.
pub(super) fn connection_options() -> clap::ArgGroup {
    clap::ArgGroup::new("zk_connection")
        .args(["zk_auth", "zk_tls_ca", "zk_tls_cert", "zk_tls_key", "zk_in_flight"])
        .multiple(true)
        .conflicts_with_all(["zk_data", "zk_dump"])
}

impl ZooKeeperArgs {
    /// Returns true if an ensemble was specified.
    pub fn is_given(&self) -> bool {
        self.zookeeper.is_some() || self.zk_config.is_some()
    }

    /// Returns these options for a runbook, which uses one identity.
    pub(super) fn access(&self) -> ZooKeeperAccess {
        let text = |path: &Option<PathBuf>| path.as_ref().map(|path| path.display().to_string());
        let has_reference = |auth: &&String| {
            auth.split_once(':').is_some_and(|(_, rest)| SecretReference::parse(rest).is_some())
        };
        ZooKeeperAccess {
            servers: self.zookeeper.clone(),
            config: text(&self.zk_config),
            jaas: text(&self.zk_jaas),
            auth: self.zk_auth.iter().find(has_reference).cloned(),
            tls_ca: text(&self.zk_tls_ca),
            tls_cert: text(&self.zk_tls_cert),
            tls_key: text(&self.zk_tls_key),
        }
    }

    /// Returns the `password.encoder.secret` in the properties file, if there is one.
    pub fn password_secret(&self) -> Result<Option<Secret>, CliError> {
        let config = self.config()?;
        let config = config.filter(|config| !config.is_unresolved(ENCODER_SECRET));
        Ok(config.as_ref().and_then(|config| config.get(ENCODER_SECRET)).map(Secret::new))
    }

    fn config(&self) -> Result<Option<Properties>, CliError> {
        let Some(path) = &self.zk_config else { return Ok(None) };
        let node = open_node(path)
            .map_err(|error| CliError::new(Kind::Config, "cannot use --zk-config").caused_by(error))?;
        Ok(Some(node.resolved()))
    }

    /// Creates a reader for the ensemble. It does not connect yet.
    ///
    /// # Errors
    /// No ensemble was specified, a file cannot be read, or credentials are invalid.
    pub fn reader(&self, context: &mut Context) -> Result<ZooKeeper, CliError> {
        let config = self.config()?;
        let configured = config.as_ref().and_then(|config| config.get("zookeeper.connect"));
        let servers = self.zookeeper.as_deref().or(configured);
        let servers = servers.ok_or_else(|| {
            CliError::usage("specify a ZooKeeper server")
                .hint("use --zookeeper HOST:PORT, or --zk-config FILE with zookeeper.connect")
        })?;
        let (servers, chroot) = parse_connect(servers)
            .map_err(|error| CliError::usage("cannot use the ZooKeeper servers").caused_by(error))?;
        Ok(ZooKeeper::new(Options {
            servers,
            chroot,
            connection: self.connection(config.as_ref(), context)?,
            login: self.zk_jaas.as_deref().map(|path| login(path, &context.environment)).transpose()?,
            auth: self.zk_auth.iter().map(|auth| identity(auth, context)).collect::<Result<_, _>>()?,
            in_flight: usize::from(self.zk_in_flight),
        }))
    }

    /// Returns the tunnel and TLS options for ZooKeeper, from the `zookeeper.ssl.*` keys of `config` and the `--zk-tls-*` files.
    /// Each of these files overrides its key and enables TLS.
    fn connection(
        &self,
        config: Option<&Properties>,
        context: &mut Context,
    ) -> Result<kr_client::Options, CliError> {
        let mut options = kr_client::Options { tunnel: context.tunnel()?, ..Default::default() };
        let wrong = |error| CliError::new(Kind::Config, "cannot set up TLS for ZooKeeper").caused_by(error);

        let mut is_tls = false;
        for (key, value) in config.into_iter().flat_map(Properties::entries) {
            let Some(key) = key.strip_prefix("zookeeper.") else { continue };
            match key {
                "ssl.client.enable" => is_tls = value.trim().eq_ignore_ascii_case("true"),
                "ssl.crl.enable" | "ssl.ocsp.enable" if value.trim().eq_ignore_ascii_case("true") => {
                    context.warning(format!(
                        "zookeeper.{key} has no effect: certificate revocation is not checked"
                    ));
                }
                "ssl.crl.enable" | "ssl.ocsp.enable" => {}
                key if key.starts_with("ssl.") => options.set_property(key, value.trim()).map_err(wrong)?,
                _ => {}
            }
        }

        let files = [
            ("ssl.truststore.location", &self.zk_tls_ca),
            ("ssl.certificate.location", &self.zk_tls_cert),
            ("ssl.keystore.location", &self.zk_tls_key),
        ];
        for (key, file) in files {
            let Some(file) = file else { continue };
            is_tls = true;
            options.set_property(key, &file.display().to_string()).map_err(wrong)?;
        }

        if is_tls {
            options.security.set_protocol(SecurityProtocol::Ssl);
        }
        options.prepare_security().map_err(wrong)?;
        Ok(options)
    }
}

/// Returns the credentials in the Client section of a JAAS file. The system properties of ZooKeeper's client in
/// `$KAFKA_OPTS` may select another section and another Kerberos service.
fn login(path: &Path, environment: &Environment) -> Result<Login, CliError> {
    let failed = |why: String| CliError::new(Kind::Config, format!("cannot use {}: {why}", path.display()));
    let property = |name| jvm::property(environment, name);
    let text = kr_text::file::read(path).map_err(|error| failed(error.to_string()))?;
    let name = property("zookeeper.sasl.clientconfig").unwrap_or("Client");
    let section =
        jaas::section(&text, name).ok_or_else(|| failed(format!("section \"{name}\" is missing")))?;
    let invalid = |why| failed(format!("section \"{name}\": {why}"));
    let entry = jaas::parse(&section).map_err(invalid)?;

    let option = |option: &str| {
        let value = entry.option(option).map(str::to_owned);
        value.ok_or_else(|| failed(format!("section \"{name}\" has no {option}")))
    };
    match entry.module.as_str() {
        // ZooKeeper's client takes the user and the password from any module that provides them.
        "DigestLoginModule" | "PlainLoginModule" | "ScramLoginModule" => Ok(Login::Digest(DigestLogin {
            username: option("username")?,
            password: Secret::new(option("password")?),
        })),
        "Krb5LoginModule" => {
            let mut options = KerberosOptions::default();
            options.set_login(&entry).map_err(invalid)?;
            // ZooKeeper's client ignores the option `serviceName`.
            let service =
                property("zookeeper.server.principal").or(property("zookeeper.sasl.client.username"));
            options.service_of_module = Some(service.unwrap_or("zookeeper").to_owned());
            Kerberos::new(&options).map(Login::Kerberos).map_err(|error| failed(error.to_string()))
        }
        other => Err(failed(format!("{other} is not supported; use DigestLoginModule or Krb5LoginModule"))
            .hint("read the files of a server instead: --zk-data DIR")),
    }
}

/// Parses an identity of the form SCHEME:REFERENCE and reads its secret.
fn identity(text: &str, context: &mut Context) -> Result<(String, Secret), CliError> {
    let Some((scheme, reference)) = text.split_once(':') else {
        return Err(CliError::usage("--zk-auth has no scheme").hint("digest:file:PATH, digest:env:NAME"));
    };
    Ok((scheme.to_owned(), secret("--zk-auth", reference, context)?))
}

/// Reads the secret of an option. The command line contains only a reference, because other users of the machine can
/// read it.
pub fn secret(option: &str, reference: &str, context: &mut Context) -> Result<Secret, CliError> {
    if SecretReference::parse(reference).is_none() {
        let error =
            CliError::usage(format!("{option} contains a secret that every user of this machine can read"));
        return Err(error.hint("store it in a file or variable and use file:PATH or env:NAME"));
    }
    let mut lookup = SecretResolver { environment: &context.environment, io: Some(&mut context.io) };
    Ok(Secret::new(lookup.resolve(&format!("the secret of {option}"), reference, None)?))
}

/// Reads everything below the chroot and shows the progress.
pub async fn read(args: &ZooKeeperArgs, context: &mut Context) -> Result<Reading, CliError> {
    let mut zookeeper = args.reader(context)?;
    let mut shown = ReadProgress::new(context);
    let limit = args.zk_in_flight;
    let reading = zookeeper.tree(|progress| shown.update(progress, limit, context)).await;
    shown.end();
    let reading = reading.map_err(failed)?;
    zookeeper.close().await;

    let nodes = HumanCount(reading.tree.len() as u64);
    let seconds = reading.took.as_secs_f64();
    if context.wants_details() {
        context.status(format!(
            "read {nodes} nodes from ZooKeeper at {} in {seconds:.1} s, with up to {limit} concurrent requests, as of zxid 0x{:x}",
            reading.server, reading.zxid,
        ));
    }
    Ok(reading)
}

/// Converts a ZooKeeper error to a CLI error.
pub fn failed(error: ZooKeeperError) -> CliError {
    let kind = match &error {
        ZooKeeperError::Connect(error) => error.class().into(),
        ZooKeeperError::Lost { .. } | ZooKeeperError::Malformed { .. } => Kind::Unreachable,
        ZooKeeperError::Denied { .. } => Kind::Denied,
        ZooKeeperError::Refused { .. } | ZooKeeperError::Walk { .. } => Kind::Failed,
    };

    let hint = match &error {
        ZooKeeperError::Connect(
            cause @ kr_client::Error::Security { source: SecurityError::Kerberos { kind, .. }, .. },
        ) => match kind {
            KerberosFailure::UnknownService => Some(
                "use the host name in the server's principal; if that does not start with zookeeper/, add \
                 -Dzookeeper.sasl.client.username=NAME to $KAFKA_OPTS",
            ),
            _ => cause.hint(),
        },
        ZooKeeperError::Denied { how: Login::GSSAPI, .. } => Some(
            "check that the server's keytab has the current key of this principal, and the clocks of both machines",
        ),
        ZooKeeperError::Connect(_) if kind == Kind::Denied => {
            Some("client certificate: use --zk-tls-key, or --zk-config with zookeeper.ssl.keystore.*")
        }
        ZooKeeperError::Connect(cause) => {
            cause.connect_failure().and_then(kr_os::errors::blocked_connection_hint)
        }
        ZooKeeperError::Lost { .. } => Some(
            "check that this is ZooKeeper's client port, and whether it requires TLS (--zk-tls-ca, --zk-config)",
        ),
        ZooKeeperError::Denied { .. } => {
            Some("the brokers' identity has full read access: see their JAAS file")
        }
        ZooKeeperError::Walk { .. } => Some("the chroot is the part after the first / in zookeeper.connect"),
        _ => None,
    };

    let failed = CliError::new(kind, "cannot read ZooKeeper").caused_by(error);
    hint.into_iter().fold(failed, |failed, hint| failed.hint(hint))
}

/// Adds the port that ZooKeeper has or needs on the host, if it is unreachable and a service of the nodes' Compose file.
pub(super) fn with_port_hint(error: CliError, nodes: &[Properties]) -> CliError {
    match unreachable_zookeeper_advice(nodes) {
        Some(advice) if error.kind == Kind::Unreachable => error.hint(advice),
        _ => error,
    }
}

/// Shows the number of nodes read so far on standard error: updated in place in a terminal, otherwise as occasional
/// lines.
struct ReadProgress {
    bar: Option<ProgressBar>,
    last_update: Instant,
}

impl ReadProgress {
    fn new(context: &Context) -> Self {
        let is_drawn = context.io.stderr_is_terminal && !context.global.quiet;
        let style = ProgressStyle::with_template("{msg}").expect("the template is constant and valid");
        Self {
            bar: is_drawn.then(|| ProgressBar::new_spinner().with_style(style)),
            last_update: Instant::now(),
        }
    }

    fn update(&mut self, progress: Progress, limit: u16, context: &mut Context) {
        let every = if self.bar.is_some() { DRAW_EVERY } else { LINE_EVERY };
        if self.last_update.elapsed() < every {
            return;
        }
        self.last_update = Instant::now();
        let nodes = HumanCount(progress.nodes as u64);
        let line = format!(
            "reading ZooKeeper: {nodes} nodes, {} of {limit} requests in progress",
            progress.in_flight
        );
        match &self.bar {
            Some(bar) => bar.set_message(line),
            None => context.status(&line),
        }
    }

    fn end(self) {
        if let Some(bar) = self.bar {
            bar.finish_and_clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_login_module_provides_the_password_for_zookeeper() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "Client { a.PlainLoginModule required username=kafka password=p; };").unwrap();
        let found = login(file.path(), &Environment::of(kr_text::env_file::Variables::new()));
        assert!(matches!(found, Ok(Login::Digest(login)) if login.username == "kafka"));
    }
}
