//! Configuration from defaults, files, environment variables and options, in increasing order of precedence. The source
//! of each value is known.
//!
//! The configuration file contains contexts, which are named clusters:
//! ```toml
//! current = "dev"
//!
//! [contexts.dev]
//! bootstrap_servers = ["127.0.0.1:9092", "127.0.0.1:9093"]
//! managed_by = "kr dev"
//!
//! [contexts.prod]
//! bootstrap_servers = "kafka-1:9092,kafka-2:9092"
//! properties = { "client.id" = "ops" }
//! read_only = false
//! protected = ["topic.delete", "acl"]
//! confirm = "type-name"
//! max_blast = 10
//! tui_deletes = false
//! expect_cluster_id = "Some-22-characters-id"
//! color = "red"
//! ignore_groups = ["console-consumer-*"]
//! ignore_topics = ["tmp.*"]
//! max_lag = { billing = "5m" }
//! ```
//! A file specified by `--config` or `$KR_CONFIG` is the only one that is read. Otherwise, `.kr.toml` of the project
//! ([`project`]) takes precedence over the user's file, which takes precedence over `/etc/kr/config.toml`. [`store`]
//! modifies the file, and [`property_file`] parses properties files.
//!
//! `sources` reads the files once, `precedence` selects the target from them, and [`place`] names it. `doubts`
//! refuses changes if the user may mean another target, and `credentials` keeps passwords with their clusters.

mod client_options;
pub mod controller_listener;
mod credentials;
pub(crate) mod dev_context;
pub(crate) mod dev_login;
mod doubts;
mod expected_cluster;
pub mod export;
pub mod import;
pub mod jvm;
pub mod paths;
pub mod place;
mod precedence;
pub mod project;
pub mod property_file;
pub mod providers;
mod safety;
pub(crate) mod secret_files;
pub mod secrets;
mod servers;
mod services;
mod sources;
pub mod store;
pub(crate) mod suggested;
pub mod topic_formats;
mod tunnel;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_client::options::Secret;
use kr_devcluster::ClusterDir;
use kr_health::Expectations;
use kr_ops::error::Kind;
use kr_records::topic_format::TopicFormats;

use self::sources::Sources;
use crate::args::GlobalArgs;
use crate::error::CliError;
use crate::process::environment::Environment;

pub use dev_context::{forget_dev_context, register_dev_context};
pub(crate) use precedence::{CONTEXT_VARIABLE, is_brokers_of_rpk, selecting_variables};
pub use safety::Safety;
pub use secrets::SecretResolver;
pub use servers::split;
pub(crate) use servers::{are_among, is_local, overlap};
pub use store::{Color, ContextEntry, Store};

/// Default address of a development cluster.
pub const DEFAULT_BOOTSTRAP: &str = "127.0.0.1:9092";

/// Source of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValueSource {
    /// Built-in default.
    Default,
    /// Context in the configuration file.
    Context { name: String, file: PathBuf },
    /// Properties file.
    File(PathBuf),
    /// Environment variable.
    Variable(String),
    /// Command-line option.
    Flag(&'static str),
}

impl ValueSource {
    /// Option that sets any client property.
    const PROPERTY_OPTION: Self = Self::Flag("-X");

    /// Returns true for a built-in default.
    pub fn is_default(&self) -> bool {
        *self == Self::Default
    }

    /// Returns true if the value comes from the command line.
    fn is_of_command_line(&self) -> bool {
        matches!(self, Self::File(_) | Self::Flag(_))
    }

    /// Returns the directory of the file, to which relative paths refer.
    fn dir(&self) -> Option<&Path> {
        match self {
            Self::Context { file, .. } | Self::File(file) => file.parent(),
            _ => None,
        }
    }
}

impl fmt::Display for ValueSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Default => f.write_str("the default"),
            Self::Context { name, file } => write!(f, "context \"{name}\" in {}", file.display()),
            Self::File(file) => write!(f, "{}", file.display()),
            Self::Variable(name) => write!(f, "${name}"),
            Self::Flag(flag) => f.write_str(flag),
        }
    }
}

/// Value with its source.
#[derive(Clone, Debug)]
pub struct SourcedValue<T> {
    /// Value.
    pub value: T,
    /// Source.
    pub source: ValueSource,
}

/// Kafka client property.
#[derive(Clone, Debug)]
pub struct Property {
    key: String,
    value: SourcedValue<String>,
}

/// Selected context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChosenContext {
    /// Name.
    pub name: String,
    /// True if `kr dev` manages it.
    pub is_dev: bool,
    /// Name of its development cluster.
    cluster: String,
}

impl ChosenContext {
    /// Returns the name of the development cluster.
    pub fn cluster(&self) -> &str {
        &self.cluster
    }
}

/// Reason why the configuration does not specify a cluster.
#[derive(Clone, Debug)]
struct MissingCluster {
    message: String,
    hints: Vec<String>,
}

/// Target of one command: brokers, credentials, services and safety rules, each with its source.
#[derive(Clone, Debug)]
pub struct Config {
    /// Bootstrap servers.
    pub bootstrap: SourcedValue<Vec<String>>,
    /// Controllers that the command asks instead of the brokers.
    pub controllers: Vec<String>,
    /// Cluster of `kr dev` whose context or variables have selected the brokers.
    pub dev_cluster: Option<ClusterDir>,
    /// Context whose properties and safety rules apply.
    pub context: Option<SourcedValue<ChosenContext>>,
    /// Safety rules of the context.
    pub safety: Safety,
    /// Expectations of the context for groups and topics.
    pub expectations: Arc<Expectations>,
    /// Formats that the context stores for topics.
    pub topic_formats: TopicFormats,
    /// Colour in which the context is displayed.
    pub color: Option<Color>,
    /// All available contexts.
    pub store: Arc<Store>,
    /// Warnings to print before the first connection.
    pub warnings: Vec<String>,
    /// Path of the configuration file, which may not exist.
    pub file: Option<PathBuf>,
    /// Text of the file of `--command-config`, which may be a pipe that can be read only once.
    pub command_config: Secret,
    /// Kafka client properties in increasing order of precedence.
    properties: Vec<Property>,
    /// Brokers in the properties, even if they are overridden.
    named_by_properties: Option<SourcedValue<Vec<String>>>,
    unusable: Option<MissingCluster>,
    /// Reasons to refuse changes.
    doubts: Vec<doubts::Doubt>,
    /// Hint for a failed connection, if credentials were not used because they may belong to another cluster.
    pub withheld_credentials: Option<String>,
    sources: Arc<Sources>,
    timeout: Option<std::time::Duration>,
    password_stdin: bool,
}

impl Config {
    /// Reads the configuration files, and selects the target of these options. A process does this once, because a file
    /// may be a pipe. [`Config::select`] gives further targets.
    pub fn load(global: &GlobalArgs, environment: &Environment) -> Result<Self, CliError> {
        let sources = Sources::read(global.config.as_deref(), environment)?;
        precedence::resolve(Arc::new(sources), global, environment)
    }

    /// Returns the target of other options, from the files that were read already.
    pub fn select(&self, global: &GlobalArgs, environment: &Environment) -> Result<Self, CliError> {
        if global.config != self.sources.option {
            return Self::load(global, environment);
        }
        precedence::resolve(Arc::clone(&self.sources), global, environment)
    }

    /// Like [`Config::select`], after the files may have changed. Pipes are not read again.
    pub fn reload(&self, global: &GlobalArgs, environment: &Environment) -> Result<Self, CliError> {
        precedence::resolve(Arc::new(self.sources.refreshed(environment)?), global, environment)
    }

    /// Returns the name of the selected context.
    pub fn context_name(&self) -> Option<&str> {
        self.context.as_ref().map(|context| context.value.name.as_str())
    }

    /// Returns true if the cluster was specified for this command, and does not come from the current context or the
    /// defaults.
    pub fn names_cluster(&self) -> bool {
        match &self.bootstrap.source {
            ValueSource::Default => false,
            ValueSource::Context { .. } => {
                self.context.as_ref().is_some_and(|context| !context.source.is_default())
            }
            ValueSource::File(_) | ValueSource::Variable(_) | ValueSource::Flag(_) => true,
        }
    }

    /// Returns the configuration for a client that is connected to another cluster than the selected one.
    pub fn without_rules(&self) -> Self {
        Self { safety: Safety::default(), doubts: Vec::new(), ..self.clone() }
    }

    /// Returns an error if the configuration does not specify a cluster.
    pub fn check(&self) -> Result<(), CliError> {
        let Some(MissingCluster { message, hints }) = &self.unusable else { return Ok(()) };
        Err(hints.iter().cloned().fold(CliError::new(Kind::Config, message), CliError::hint))
    }

    /// Returns an error if a named context and another source have the brokers of different clusters. The credentials and
    /// services of the one would be used with the other. Only `-b` may replace the addresses of a context.
    pub fn check_context(&self) -> Result<(), CliError> {
        let Some(context) = self.context.as_ref().filter(|context| !context.source.is_default()) else {
            return Ok(());
        };
        let name = &context.value.name;
        let (own, other) = match &self.bootstrap.source {
            // The context overrules variables.
            ValueSource::Context { .. } => {
                let of_line =
                    self.named_by_properties.as_ref().filter(|other| other.source.is_of_command_line());
                (&self.bootstrap.value, of_line)
            }
            ValueSource::File(_) | ValueSource::Variable(_) | &ValueSource::PROPERTY_OPTION => {
                (&self.store.contexts[name].bootstrap_servers, Some(&self.bootstrap))
            }
            ValueSource::Flag(_) | ValueSource::Default => return Ok(()),
        };
        let Some(other) = other.filter(|other| !overlap(own, &other.value)) else { return Ok(()) };

        let context = match &context.source {
            source @ ValueSource::Variable(_) => format!("context \"{name}\" of {source}"),
            _ => format!("context \"{name}\""),
        };
        let brokers = match &other.source {
            source @ ValueSource::Variable(_) => source.to_string(),
            source => format!("bootstrap.servers of {source}"),
        };
        Err(CliError::usage(format!("{context} and {brokers} name different clusters"))
            .hint("use only one of them, or select the brokers with -b"))
    }

    /// Returns the unresolved properties from context, environment and options, in increasing order of precedence.
    pub fn properties(&self) -> impl Iterator<Item = (&str, &SourcedValue<String>)> {
        self.properties.iter().map(|property| (property.key.as_str(), &property.value))
    }

    /// Removes and returns the properties that a command handles itself, in increasing order of precedence.
    pub fn take_properties(
        &mut self,
        is_wanted: impl Fn(&str, &ValueSource) -> bool,
    ) -> Vec<(String, SourcedValue<String>)> {
        let taken =
            self.properties.extract_if(.., |property| is_wanted(&property.key, &property.value.source));
        taken.map(|property| (property.key, property.value)).collect()
    }
}

/// Returns the environment variable that sets a client property.
pub(crate) fn variable_of_property(name: &str) -> String {
    format!("KR_{}", name.to_uppercase().replace('.', "_"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "current = \"one\"\n\
        [contexts.one]\nbootstrap_servers = [\"one:9092\"]\n\
        [contexts.two]\nbootstrap_servers = \"two:9092, two:9093\"\nproperties = { \"client.id\" = \"x\" }\n";

    fn load(flags: GlobalArgs, variables: &[(&str, &str)]) -> Result<Config, CliError> {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("config.toml");
        std::fs::write(&file, FILE).unwrap();
        let mut all = vec![("KR_CONFIG".to_owned(), file.display().to_string())];
        all.extend(variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        Config::load(&flags, &Environment::of(all))
    }

    fn brokers(flags: GlobalArgs, variables: &[(&str, &str)]) -> String {
        load(flags, variables).unwrap().bootstrap.value.join(",")
    }

    fn flags(bootstrap: &[&str], context: Option<&str>, properties: &[&str]) -> GlobalArgs {
        GlobalArgs {
            bootstrap: bootstrap.iter().map(|b| (*b).to_owned()).collect(),
            context: context.map(str::to_owned),
            properties: properties.iter().map(|p| (*p).to_owned()).collect(),
            ..GlobalArgs::default()
        }
    }

    #[test]
    fn options_override_environment_file_and_defaults() {
        let kr = ("KR_BOOTSTRAP_SERVERS", "env:1,env:2");
        let kafka = ("KAFKA_BOOTSTRAP_SERVERS", "last:1");
        assert_eq!(brokers(flags(&["flag:1"], Some("two"), &[]), &[kr]), "flag:1");
        assert_eq!(brokers(flags(&[], Some("two"), &[]), &[kr]), "two:9092,two:9093");
        assert_eq!(brokers(flags(&[], None, &[]), &[kr]), "env:1,env:2");
        assert_eq!(brokers(flags(&[], None, &["bootstrap.servers=x:1"]), &[kr]), "x:1");
        assert_eq!(brokers(flags(&[], None, &["bootstrap.servers=x:1"]), &[]), "x:1");
        assert_eq!(brokers(flags(&[], None, &[]), &[("KR_CONTEXT", "two")]), "two:9092,two:9093");
        assert_eq!(brokers(flags(&[], None, &[]), &[kafka]), "one:9092");
        let nothing = Environment::of([("KAFKA_BROKERS".to_owned(), "last:1".to_owned())]);
        assert_eq!(Config::load(&GlobalArgs::default(), &nothing).unwrap().bootstrap.value, ["last:1"]);
        let default = Config::load(&GlobalArgs::default(), &Environment::default()).unwrap();
        assert_eq!(default.bootstrap.value, [DEFAULT_BOOTSTRAP]);
    }

    #[test]
    fn missing_context_lists_the_existing_ones() {
        let error = load(flags(&[], Some("tow"), &[]), &[]).unwrap_err();
        assert_eq!(error.kind, Kind::Config);
        assert_eq!(error.hints, ["available contexts: one, two", "did you mean \"two\"?"]);
    }

    /// In all these cases, the current context exists but must not be used.
    #[test]
    fn invalid_cluster_is_never_replaced_by_another() {
        let dir = tempfile::tempdir().unwrap();
        let why = |text: &[u8], variables: &[(&str, &str)]| {
            let file = dir.path().join("client.properties");
            std::fs::write(&file, text).unwrap();
            let command_config = (!text.is_empty()).then_some(file);
            let config = load(GlobalArgs { command_config, ..GlobalArgs::default() }, variables).unwrap();
            let error = config.check().unwrap_err();
            format!("{}; {}", error.message, error.hints.join("; "))
        };
        for (text, variables, wanted) in [
            (
                &b"\n"[..],
                &[][..],
                "client.properties does not specify a cluster: bootstrap.servers is missing; specify the",
            ),
            (b"client.id=x\n", &[], "client.properties does not specify a cluster"),
            (
                b"bootstrap.server=x:1\n",
                &[],
                "it contains \"bootstrap.server\", which is not a known property",
            ),
            (
                b"Bootstrap.Servers=x:1\n",
                &[],
                "it contains \"Bootstrap.Servers\", which is not a known property",
            ),
            (
                b"",
                &[("KR_BOOTSTRAP_SERVERS", "")],
                "$KR_BOOTSTRAP_SERVERS is set but empty; set it to brokers",
            ),
            (b"", &[("KR_CONTEXT", "")], "$KR_CONTEXT is set but empty"),
            (b"", &[("KR_CONTEXT", "tow")], "there is no context \"tow\""),
        ] {
            let why = why(text, variables);
            assert!(why.contains(wanted), "{why}");
        }
        let missing = GlobalArgs { command_config: Some(dir.path().into()), ..GlobalArgs::default() };
        assert!(load(missing, &[]).is_err(), "a directory is not a properties file");
    }

    #[test]
    fn missing_configuration_file_does_not_select_the_default_cluster() {
        let environment = Environment::of([("KR_CONFIG".to_owned(), "/no/such/file".to_owned())]);
        let config = Config::load(&GlobalArgs::default(), &environment).unwrap();
        assert_eq!(config.check().unwrap_err().message, "$KR_CONFIG is /no/such/file, which does not exist");
    }

    #[test]
    fn properties_file_selects_the_cluster_in_every_encoding() {
        let dir = tempfile::tempdir().unwrap();
        let text = "\u{feff}bootstrap.servers=named:1\r\nclient.id=ops\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &utf16, b"bootstrap.servers=named:1\n# K\xe4se\n"] {
            let file = dir.path().join("client.properties");
            std::fs::write(&file, bytes).unwrap();
            let flags = GlobalArgs { command_config: Some(file), ..GlobalArgs::default() };
            assert_eq!(brokers(flags, &[("KR_BOOTSTRAP_SERVERS", "env:1")]), "named:1");
        }
    }

    #[test]
    fn context_and_properties_of_different_clusters_are_rejected() {
        let check = |servers| load(flags(&[], Some("two"), &[servers]), &[]).unwrap().check_context();
        assert!(check("bootstrap.servers=two:9093").is_ok());
        assert!(check("bootstrap.servers=two").is_ok(), "9092 is the default port");
        let error = check("bootstrap.servers=one:9092").unwrap_err();
        assert_eq!(error.message, "context \"two\" and bootstrap.servers of -X name different clusters");
    }

    #[test]
    fn invalid_property_is_reported_with_its_source() {
        let config = load(flags(&[], None, &["security.protocol=TLS"]), &[]).unwrap();
        let mut lookup = SecretResolver { environment: &Environment::default(), io: None };
        let error = config.client_options(&mut lookup).unwrap_err();
        assert_eq!(error.kind, Kind::Config);
        assert_eq!(error.hints, ["set by -X"]);
    }

    /// Contexts of the project take precedence over those of the user after the file was accepted.
    #[test]
    fn project_file_applies_after_it_was_accepted() {
        let dir = tempfile::tempdir().unwrap();
        let home = [("HOME".to_owned(), dir.path().display().to_string())];
        let environment = Environment::of(home).in_dir(dir.path().to_path_buf());
        let user = dir.path().join(".config/kr/config.toml");
        secrets::store(&user, FILE).unwrap();
        let text = "current = \"one\"\n[contexts.one]\nbootstrap_servers = \"project:1\"\n";
        std::fs::write(dir.path().join(crate::config::store::PROJECT_FILE), text).unwrap();
        let load = || Config::load(&GlobalArgs::default(), &environment).unwrap();
        assert_eq!(load().bootstrap.value, ["one:9092"]);
        assert!(load().warnings[0].contains("which you have not accepted"), "{:?}", load().warnings);
        project::find_project_file(&environment).unwrap().unwrap().trust(&environment).unwrap();
        assert_eq!(load().bootstrap.value, ["project:1"]);
        assert!(load().warnings.is_empty());
        let context = flags(&[], Some("two"), &[]);
        assert_eq!(Config::load(&context, &environment).unwrap().bootstrap.value, ["two:9092", "two:9093"]);
    }

    #[test]
    fn every_property_has_an_environment_variable() {
        let config =
            load(flags(&[], None, &[]), &[("KR_SASL_USERNAME", "u"), ("KR_SSL_CA_LOCATION", "/x")]).unwrap();
        let found: Vec<&str> = config.properties().map(|(key, _)| key).collect();
        assert_eq!(found, ["ssl.ca.location", "sasl.username"]);
    }
}
