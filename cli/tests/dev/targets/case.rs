//! Generated cases: a command, and the options, variables and files that can select its cluster.

use std::collections::BTreeMap;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

/// Dev cluster, or its schema registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cluster {
    Red,
    Green,
    Blue,
}

impl Cluster {
    pub const ALL: [Self; 3] = [Self::Red, Self::Green, Self::Blue];

    /// Returns the name of the cluster and of its dev context.
    pub fn name(self) -> &'static str {
        match self {
            Self::Red => "red",
            Self::Green => "green",
            Self::Blue => "blue",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    CreateTopic,
    DeleteTopic,
    RegisterSchema,
    DeleteSchema,
    /// `kr kafka-topics --delete`.
    KafkaScript,
    CopyTo(CopyEnd),
    CopyFrom(CopyEnd),
    /// Creates a topic and registers a schema inside `kr dev run`.
    DevRun,
    /// Deletes a topic in the TUI.
    Tui,
}

impl Command {
    /// Returns one command of each kind.
    pub fn draw_all(random: &mut StdRng) -> [Self; 11] {
        [
            Self::CreateTopic,
            Self::DeleteTopic,
            Self::RegisterSchema,
            Self::DeleteSchema,
            Self::KafkaScript,
            Self::CopyTo(CopyEnd::Address(any_cluster(random))),
            Self::CopyTo(CopyEnd::Context(any_of(random, &["staging", "prod"]))),
            Self::CopyFrom(CopyEnd::Address(any_cluster(random))),
            Self::CopyFrom(CopyEnd::Context(any_of(random, &["staging", "prod"]))),
            Self::DevRun,
            Self::Tui,
        ]
    }

    pub fn changes_only_schemas(self) -> bool {
        matches!(self, Self::RegisterSchema | Self::DeleteSchema)
    }
}

/// Value of `--to` or `--from`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyEnd {
    Address(Cluster),
    Context(&'static str),
}

#[derive(Clone, Copy, Debug)]
pub struct Context {
    pub brokers: Cluster,
    pub registry: Option<Cluster>,
    /// True if `kr dev up` has written the context.
    pub is_dev: bool,
    pub is_read_only: bool,
    pub has_tui_deletes: bool,
}

#[derive(Clone, Debug)]
pub struct ConfigFile {
    pub current: Option<&'static str>,
    pub contexts: BTreeMap<&'static str, Context>,
}

/// State of a `.kr.toml`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    NeverAccepted,
    Accepted,
    ChangedSinceAccepted,
    /// The same text was accepted in another checkout.
    Copied,
    /// The file is accepted, but the command runs in a repository below it, such as a submodule.
    AboveRepository,
}

/// Option at the end of the line, which may repeat or contradict an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExtraOption {
    /// `-b`, which may be the second one.
    BootstrapServer(Cluster),
    /// `--schema-registry-url`, which may be the second one.
    Registry(Cluster),
    /// `-X bootstrap.server`, without the final letter.
    MisspelledProperty(Cluster),
    /// `-X client.id`, which must not displace an earlier `-X`.
    OtherProperty,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    Regular,
    /// A pipe, which can be read only once.
    Pipe,
}

/// Options that select a cluster or a registry.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub bootstrap_server: Option<Cluster>,
    pub context: Option<&'static str>,
    /// Value of a second `-c`, after the command.
    pub second_context: Option<&'static str>,
    /// Value of `-X bootstrap.servers`.
    pub property: Option<Cluster>,
    pub command_config: Option<(Cluster, FileKind)>,
    /// File of `--config`, which is a pipe.
    pub config: Option<ConfigFile>,
    pub registry: Option<Cluster>,
    pub are_after_command: bool,
    pub extra: Option<ExtraOption>,
}

/// Environment variables that select a cluster or a registry.
#[derive(Clone, Debug)]
pub struct Variables {
    pub kr_bootstrap_servers: Option<Cluster>,
    pub kr_bootstrap: Option<Cluster>,
    pub kr_context: Option<&'static str>,
    pub kr_schema_registry_url: Option<Cluster>,
    /// Always set, so that not even a faulty `kr` connects to the default address, where a real cluster may run.
    pub kafka_bootstrap_servers: Cluster,
}

#[derive(Clone, Debug)]
pub struct Case {
    pub command: Command,
    pub options: Options,
    pub variables: Variables,
    pub personal: ConfigFile,
    pub project: Option<(ConfigFile, Trust)>,
    /// True if a deletion is confirmed at a terminal instead of with `--yes`.
    pub is_at_terminal: bool,
}

impl Case {
    pub fn draw(random: &mut StdRng, command: Command) -> Self {
        let personal = draw_personal_file(random);
        let project = maybe(random, 0.5, draw_project_file);
        let config = maybe(random, 0.15, |random| draw_file(random, &["staging", "prod"]));
        // `kr dev run` passes no option on to its command.
        let config = config.filter(|_| command != Command::DevRun);

        let mut names = Vec::from_iter(config.as_ref().unwrap_or(&personal).contexts.keys().copied());
        if let (None, Some((file, Trust::Accepted))) = (&config, &project) {
            names.extend(file.contexts.keys());
        }

        let options = match command {
            Command::DevRun => Options::default(),
            _ => Options { config, ..draw_options(random, command, &names) },
        };
        let variables = Variables {
            kr_bootstrap_servers: maybe(random, 0.25, any_cluster),
            kr_bootstrap: maybe(random, 0.15, any_cluster),
            kr_context: maybe(random, 0.45, |random| any_of(random, &names)),
            kr_schema_registry_url: maybe(random, 0.3, any_cluster),
            kafka_bootstrap_servers: any_cluster(random),
        };
        let asks = matches!(command, Command::DeleteTopic | Command::DeleteSchema | Command::KafkaScript);
        let is_at_terminal = asks && random.random_bool(0.6);
        Self { command, options, variables, personal, project, is_at_terminal }
    }
}

fn draw_options(random: &mut StdRng, command: Command, names: &[&'static str]) -> Options {
    // The options after the name of a script are Kafka's.
    let takes_options = command != Command::KafkaScript;
    let context = maybe(random, 0.3, |random| any_of(random, names));
    let is_context_repeated = takes_options && context.is_some() && random.random_bool(0.25);
    let file_kinds = [FileKind::Regular, FileKind::Pipe];

    let are_after_command = takes_options && !is_context_repeated && random.random_bool(0.5);
    let mut options = Options {
        bootstrap_server: maybe(random, 0.15, any_cluster),
        context,
        second_context: is_context_repeated.then(|| any_of(random, names)),
        property: maybe(random, 0.12, any_cluster),
        command_config: maybe(random, 0.2, |random| (any_cluster(random), any_of(random, &file_kinds))),
        config: None,
        registry: maybe(random, 0.15, any_cluster),
        are_after_command,
        extra: None,
    };
    if takes_options && random.random_bool(0.4) {
        add_extra_option(random, &mut options);
    }
    options
}

/// Adds an option at the end of the line, and the earlier one that it repeats.
fn add_extra_option(random: &mut StdRng, options: &mut Options) {
    let first = Some(any_cluster(random));
    let second = any_cluster(random);
    options.extra = Some(match random.random_range(0..4) {
        0 => {
            options.bootstrap_server = first;
            ExtraOption::BootstrapServer(second)
        }
        // The parser rejects a second one on the same side of the command.
        1 if !options.are_after_command => {
            options.registry = first;
            ExtraOption::Registry(second)
        }
        2 => ExtraOption::MisspelledProperty(second),
        _ => {
            options.property = first;
            ExtraOption::OtherProperty
        }
    });
}

fn draw_personal_file(random: &mut StdRng) -> ConfigFile {
    let mut file = draw_file(random, &["staging", "prod"]);
    for cluster in Cluster::ALL {
        let context = Context {
            brokers: cluster,
            registry: Some(cluster),
            is_dev: true,
            is_read_only: false,
            has_tui_deletes: false,
        };
        file.contexts.insert(cluster.name(), context);
    }

    if random.random_bool(0.3) {
        file.current = Some(any_cluster(random).name());
    }
    file
}

/// Draws a file that sets `current`. Its context `staging` overrides the personal one.
fn draw_project_file(random: &mut StdRng) -> (ConfigFile, Trust) {
    let names = ["staging", "team"];
    let file = ConfigFile { current: Some(any_of(random, &names)), ..draw_file(random, &names) };
    let ignored = [Trust::NeverAccepted, Trust::ChangedSinceAccepted, Trust::Copied, Trust::AboveRepository];
    (file, if random.random_bool(0.4) { Trust::Accepted } else { any_of(random, &ignored) })
}

fn draw_file(random: &mut StdRng, names: &[&'static str]) -> ConfigFile {
    let contexts = names.iter().map(|name| (*name, draw_context(random))).collect();
    ConfigFile { current: maybe(random, 0.7, |random| any_of(random, names)), contexts }
}

fn draw_context(random: &mut StdRng) -> Context {
    let brokers = any_cluster(random);
    Context {
        brokers,
        registry: random.random_bool(0.8).then_some(brokers),
        is_dev: false,
        is_read_only: random.random_bool(0.2),
        has_tui_deletes: random.random_bool(0.6),
    }
}

fn maybe<T>(random: &mut StdRng, probability: f64, draw: impl FnOnce(&mut StdRng) -> T) -> Option<T> {
    random.random_bool(probability).then(|| draw(random))
}

fn any_cluster(random: &mut StdRng) -> Cluster {
    any_of(random, &Cluster::ALL)
}

fn any_of<T: Copy>(random: &mut StdRng, values: &[T]) -> T {
    *values.choose(random).expect("there is a value")
}
