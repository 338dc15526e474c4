//! The cluster that is exported, with the settings that all formats share.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use kr_devcluster::{
    ADMIN, ClusterDir, Login, PlanError, SCHEMAS_TOPIC, SecureMode, SecurityDir, State, UpError, hand_over,
};
use kr_kafka::configs;
use kr_kafka::quota::ENFORCE_QUOTAS;
use kr_maps::CollectMap;
use kr_metadata::{Image, ResourceType};
use kr_node::{ListenerConfig, Listeners};
use kr_text::shell;

use crate::copy::write_file;
use crate::error::{InterchangeError, named};
use crate::metadata_log::MetadataLog;

pub(super) const AUTHORIZER: &str = "authorizer.class.name";
const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// Form in which a cluster is exported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExportFormat {
    /// A `server.properties` and formatted log directories for each node.
    Properties,
    /// Like `Properties`, with a copy of all data in the log directories.
    PropertiesWithData,
    /// A Compose file.
    Compose,
    /// Resources for the Strimzi operator.
    Strimzi,
}

/// Broker properties by name.
pub(super) type Settings = BTreeMap<String, String>;

/// Result of an export.
#[derive(Debug, Default)]
pub struct Exported {
    /// Files that describe the cluster.
    pub files: Vec<PathBuf>,
    /// Shell commands that start the cluster.
    pub commands: Vec<String>,
    /// Ways in which the exported cluster differs.
    pub warnings: Vec<String>,
}

impl Exported {
    /// Writes a private file and adds it to the result.
    pub(super) fn write(&mut self, path: PathBuf, content: impl AsRef<[u8]>) -> Result<(), InterchangeError> {
        write_file(&path, content)?;
        self.files.push(path);
        Ok(())
    }
}

/// Cluster that is exported.
pub(super) struct Source<'a> {
    pub(super) cluster_dir: &'a ClusterDir,
    pub(super) state: &'a State,
    /// Directory of the export.
    pub(super) target: &'a Path,
    pub(super) log: MetadataLog,
    /// Static properties of all nodes. Those of a secured cluster refer to files in the export.
    pub(super) settings: Settings,
    pub(super) listeners: Listeners,
    warnings: Vec<String>,
}

impl<'a> Source<'a> {
    /// Reads a cluster, and writes its certificates and client files to `target`.
    pub(super) fn read(
        cluster_dir: &'a ClusterDir,
        state: &'a State,
        format: ExportFormat,
        target: &'a Path,
    ) -> Result<Self, InterchangeError> {
        let dirs: Vec<PathBuf> =
            state.nodes.iter().map(|node| cluster_dir.dir().join(node.dir_name())).collect();
        let log = MetadataLog::most_complete(dirs.iter().map(PathBuf::as_path))?;
        let log = log.filter(|log| log.image.metadata_version().is_some()).ok_or_else(|| {
            let hint = format!("start it once with `kr dev up --name {}`", state.name);
            InterchangeError::refused(format!("cluster \"{}\" has no metadata", state.name), hint)
        })?;
        let settings = hand_over(cluster_dir, state, target)?;
        let listeners = Listeners::read(&settings)
            .map_err(|error| UpError::from(PlanError::PropertyValue { reason: error.to_string() }))?;
        let mut source = Self { cluster_dir, state, target, log, settings, listeners, warnings: Vec::new() };
        source.translate_access();
        source.warn_of_origin();
        source.warn_of_schemas(format);
        Ok(source)
    }

    /// Adapts the settings for ACLs and quotas, which an open cluster of `kr dev` stores without enforcing them.
    fn translate_access(&mut self) {
        self.settings.remove(crate::settings::ZOOKEEPER_COMPATIBLE);
        let enforces_quotas = match self.settings.remove(ENFORCE_QUOTAS) {
            Some(value) => value.trim().eq_ignore_ascii_case("true"),
            None => self.listeners.is_secured,
        };
        if !enforces_quotas && !self.image().quotas().is_empty() {
            self.warnings.push("Apache Kafka enforces the quotas, which this cluster only stores".to_owned());
        }
        if !self.has_authorizer() && !self.image().acls().is_empty() {
            // Apache Kafka stores and lists ACLs only if it has an authorizer.
            self.settings.insert(AUTHORIZER.to_owned(), STANDARD_AUTHORIZER.to_owned());
            add_super_user(&mut self.settings, "ANONYMOUS");
            let warning = "Apache Kafka enforces the ACLs, which this cluster only stores; User:ANONYMOUS is a super user";
            self.warnings.push(warning.to_owned());
        }
        if self.state.secure == Some(SecureMode::Oauth) {
            let warning = "the token endpoint is part of `kr dev`; change the sasl.oauthbearer settings to your own provider";
            self.warnings.push(warning.to_owned());
        }
    }

    /// Warns of what a cluster lacks because it was imported, or because brokers have joined it.
    fn warn_of_origin(&mut self) {
        let is_own = |id: &i32| self.state.nodes.iter().any(|node| node.id == *id && node.roles.is_broker());
        let others: Vec<i32> =
            self.image().brokers().map(|broker| broker.id.0).filter(|id| !is_own(id)).collect();
        if !others.is_empty() {
            self.warnings
                .push(format!("the export lacks {}, which `kr dev` does not run", named("broker", others)));
        }
        if self.state.is_imported {
            self.warnings.push("Apache Kafka applies retention, which is paused in this cluster".to_owned());
        }
    }

    /// Says what becomes of the schemas, if the cluster has or had a registry.
    fn warn_of_schemas(&mut self, format: ExportFormat) {
        if self.state.registry_port.is_none() && self.image().topic_by_name(SCHEMAS_TOPIC).is_none() {
            return;
        }

        self.warnings.push(match format {
            ExportFormat::PropertiesWithData => format!(
                "the export has no schema registry; the schemas stay in the topic {SCHEMAS_TOPIC}, and return with an import"
            ),
            ExportFormat::Properties | ExportFormat::Compose | ExportFormat::Strimzi => {
                "the export has no schema registry and no schemas; register them again, or keep them with --to properties --data".to_owned()
            }
        });
    }

    /// Returns a result without files, with the warnings that apply to all formats.
    pub(super) fn begin(&self) -> Exported {
        Exported { warnings: self.warnings.clone(), ..Exported::default() }
    }

    pub(super) fn image(&self) -> &Image {
        &self.log.image
    }

    pub(super) fn has_authorizer(&self) -> bool {
        self.settings.get(AUTHORIZER).is_some_and(|class| !class.trim().is_empty())
    }

    /// Returns the directory with the certificates and client files of the export.
    pub(super) fn security(&self) -> PathBuf {
        self.target.join(SecurityDir::of(self.cluster_dir).path().file_name().unwrap_or_default())
    }

    /// Returns the dynamic configs of a broker, or the defaults of all brokers for an empty name, as static properties.
    /// Leaves out replication throttles, which can only be dynamic.
    pub(super) fn dynamic_configs(&self, broker: &str) -> Settings {
        let own_dir = SecurityDir::of(self.cluster_dir);
        let exported_dir = self.security();
        let own = own_dir.path().to_string_lossy();
        let exported = exported_dir.to_string_lossy();

        let values = self.image().configs().resource(ResourceType::Broker, broker).into_iter().flatten();
        let lasting =
            values.filter(|(key, _)| !key.ends_with(".throttled.rate") && !key.starts_with("replica.alter."));
        lasting.map(|(key, value)| (key.clone(), value.replace(&*own, &exported))).collect_map()
    }

    /// Returns the passwords of the SCRAM users that `kr dev` has created, unless they were changed since.
    pub(super) fn scram_passwords(&self) -> Result<BTreeMap<String, String>, InterchangeError> {
        let mut passwords = BTreeMap::new();
        for name in SecurityDir::of(self.cluster_dir).users()?.into_keys() {
            let variables = Login::read(self.cluster_dir, self.state, &name)?.map(|login| login.variables());
            let password =
                variables.into_iter().flatten().find(|(variable, _)| *variable == "KAFKA_SASL_PASSWORD");
            let Some((_, password)) = password else { continue };
            let mut credentials = self.image().scram().values().filter(|credential| credential.name == name);
            if credentials.any(|stored| {
                kr_node::scram_records(&name, &password, &stored.salt).contains(&stored.clone().into())
            }) {
                passwords.insert(name, password);
            }
        }
        Ok(passwords)
    }

    /// Returns a warning if there are SCRAM users other than those with `passwords`.
    pub(super) fn unknown_passwords(&self, passwords: &BTreeMap<String, String>) -> Option<String> {
        let users = self.image().scram().keys().map(|(_, user)| user);
        let unknown: BTreeSet<&String> = users.filter(|user| !passwords.contains_key(*user)).collect();
        (!unknown.is_empty())
            .then(|| format!("the cluster has only a hash of the password of {}", named("user", unknown)))
    }

    /// Returns the command that applies the cluster file to brokers on the ports of this cluster.
    pub(super) fn apply_command(&self, file: &Path) -> String {
        let connection = match self.state.secure {
            Some(_) => format!(
                "--command-config {}",
                word(&self.security().join("users").join(ADMIN).join("java.properties"))
            ),
            None => format!("-b {}", self.state.bootstrap()),
        };
        format!("kr apply {} {connection}", word(file))
    }
}

/// Formats a path for a shell.
pub(super) fn word(path: &Path) -> String {
    shell::word(&path.to_string_lossy())
}

pub(super) fn add_super_user(settings: &mut Settings, name: &str) {
    let users = settings.entry("super.users".to_owned()).or_default();
    let separator = if users.is_empty() { "" } else { ";" };
    *users = format!("{users}{separator}User:{name}");
}

/// Returns the start of the properties that apply only to one listener.
pub(super) fn prefix(listener: &str) -> String {
    format!("listener.name.{}.", listener.to_ascii_lowercase())
}

/// Returns the value of a property for a listener.
pub(super) fn of_listener<'a>(
    settings: &'a Settings,
    listener: &ListenerConfig,
    key: &str,
) -> Option<&'a String> {
    settings.get(&format!("{}{key}", prefix(&listener.name))).or(settings.get(key))
}

/// Returns the SASL mechanisms of a listener in upper case.
pub(super) fn mechanisms(settings: &Settings, listener: &ListenerConfig) -> Vec<String> {
    if !listener.protocol.is_sasl() {
        return Vec::new();
    }
    let enabled = of_listener(settings, listener, "sasl.enabled.mechanisms");
    configs::list(enabled.map_or("", String::as_str)).map(str::to_ascii_uppercase).collect()
}

/// Returns the JAAS entry of a listener for a mechanism. Unlike `kr dev`, Apache Kafka needs one for every mechanism.
pub(super) fn jaas_entry(settings: &Settings, listener: &ListenerConfig, mechanism: &str) -> String {
    let own =
        of_listener(settings, listener, &format!("{}.sasl.jaas.config", mechanism.to_ascii_lowercase()));
    let module = match mechanism {
        "PLAIN" => "plain.PlainLoginModule",
        "OAUTHBEARER" => "oauthbearer.OAuthBearerLoginModule",
        _ => "scram.ScramLoginModule",
    };
    let shared = of_listener(settings, listener, "sasl.jaas.config").filter(|entry| entry.contains(module));
    own.or(shared).cloned().unwrap_or_else(|| format!("org.apache.kafka.common.security.{module} required;"))
}
