//! `kr dev env`: prints environment variables with which clients connect to a cluster.

use std::collections::BTreeMap;

use kr_devcluster::{ADMIN, ClusterDir, Login, State, UpError, registry_variables};
use kr_maps::CollectMap;
use kr_text::shell::Shell;

use super::clusters::{NAME_VARIABLE, WhichArgs, existing};
use crate::commands::prelude::*;
use crate::config::{CONTEXT_VARIABLE, dev_login, selecting_variables, split};
use crate::context::dev_clusters::up_error;

declare!("dev env", selects: DevCluster, needs: []);

/// Variable with options for the JVM of Kafka's tools.
const JAVA_OPTIONS: &str = "KAFKA_OPTS";

/// Variable that only a secured cluster sets.
const OF_SECURED_CLUSTER: &str = "KR_LIBRDKAFKA_CONFIG";

/// Arguments of `kr dev env`.
#[derive(Debug, Args)]
pub struct EnvArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Print the files and credentials of this user of a secured cluster [default: admin]
    #[arg(long, value_name = "NAME", add = Names::DevUsers)]
    user: Option<String>,
}

/// The variables of a cluster.
#[derive(Debug, Serialize, JsonSchema)]
struct Variables {
    name: String,
    running: bool,
    variables: BTreeMap<String, String>,
    client_properties: ClientProperties,
}

/// Properties with which each family of clients connects and authenticates.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ClientProperties {
    /// For Java clients, with the properties of Confluent's serializers.
    java: BTreeMap<&'static str, String>,
    /// For librdkafka and the clients that are built on it.
    librdkafka: BTreeMap<&'static str, String>,
    /// For Confluent's registry client for Python; null without a schema registry.
    schema_registry: Option<BTreeMap<&'static str, String>>,
}

impl ClientProperties {
    /// Returns the properties of this user, or of the administrator.
    pub(super) fn of(cluster_dir: &ClusterDir, state: &State, user: Option<&str>) -> Result<Self, CliError> {
        let mut java = BTreeMap::from([("bootstrap.servers", state.bootstrap())]);
        let mut librdkafka = java.clone();
        java.extend(state.registry_url().map(|url| ("schema.registry.url", url)));
        let mut schema_registry = state.registry_url().map(|url| BTreeMap::from([("url", url)]));
        if let Some(login) = Login::read(cluster_dir, state, user.unwrap_or(ADMIN)).map_err(up_error)? {
            java.extend([login.java(), login.java_registry()].concat());
            librdkafka.extend(login.librdkafka());
            if let Some(properties) = &mut schema_registry {
                properties.extend(login.registry_client());
            }
        }
        Ok(Self { java, librdkafka, schema_registry })
    }
}

impl Item for Variables {
    const KIND: &'static str = "kr.dev.env/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            for (name, value) in &item.variables {
                page.line(&Shell::current().export(name, value));
            }
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(Variables, "dev env");

/// Returns the variables with which clients connect to a cluster, as this user or as the administrator.
///
/// Variables of the shell that select another context or service are empty, which cancels them.
pub(super) fn variables(
    cluster_dir: &ClusterDir,
    state: &State,
    user: Option<&str>,
    context: &Context,
) -> Result<BTreeMap<String, String>, CliError> {
    let bootstrap = state.bootstrap();
    let mut variables = BTreeMap::from([
        ("KR_BOOTSTRAP", bootstrap.clone()),
        ("KR_BOOTSTRAP_SERVERS", bootstrap.clone()),
        ("KAFKA_BOOTSTRAP_SERVERS", bootstrap),
        ("KR_CLUSTER_ID", state.cluster_id.clone()),
        (NAME_VARIABLE, state.name.clone()),
    ]);
    variables.extend(state.advertised_servers().map(|servers| ("KR_ADVERTISED_SERVERS", servers)));
    variables.extend(registry_variables(cluster_dir, state).map_err(up_error)?);
    match Login::read(cluster_dir, state, user.unwrap_or(ADMIN)).map_err(up_error)? {
        Some(login) => {
            variables.extend(login.variables());
            let present = context.environment.var(JAVA_OPTIONS).unwrap_or_default();
            variables.extend(login.java_option().map(|option| (JAVA_OPTIONS, with_option(present, &option))));
        }
        None if user.is_some() => return Err(up_error(UpError::NotSecured { name: state.name.clone() })),
        None => {}
    }

    let leftovers = variables_of_earlier_cluster(context).into_iter().map(str::to_owned);
    let cancelled = cancelled_variables(state, context).chain(leftovers).map(|name| (name, String::new()));
    Ok(cancelled.chain(variables.into_iter().map(|(name, value)| (name.to_owned(), value))).collect_map())
}

/// Returns the optional variables that the shell has from an earlier `kr dev env`. With them, a client such as kcat would reach
/// that cluster.
pub(super) fn variables_of_earlier_cluster(context: &Context) -> Vec<&'static str> {
    let is_set = |name: &&str| context.environment.var(name).is_some();
    let mut names = vec!["KR_ADVERTISED_SERVERS", "KR_ADVERTISED_SCHEMA_REGISTRY_URL"];
    // Without this proof, the others are the user's own.
    if is_set(&OF_SECURED_CLUSTER) {
        names.extend(Login::VARIABLES);
    }
    names.retain(is_set);
    names
}

/// Returns the variables of the shell with which `kr` would reach the services of another cluster.
fn cancelled_variables(state: &State, context: &Context) -> impl Iterator<Item = String> {
    let servers = split(&state.bootstrap());
    let is_own_context = move |name: &str| {
        context
            .config
            .store
            .contexts
            .get(name)
            .is_some_and(|entry| entry.is_dev() && entry.bootstrap_servers == servers)
    };
    // Applications read this variable. It is the user's own choice, unless it came with the file of another dev cluster.
    let of_other_cluster =
        context.environment.var(dev_login::VARIABLE).map(|_| "SCHEMA_REGISTRY_URL".to_owned());

    selecting_variables().chain(of_other_cluster).filter(move |variable| {
        match context.environment.var(variable) {
            Some(value) => variable != CONTEXT_VARIABLE || !is_own_context(value),
            None => false,
        }
    })
}

/// Appends an option to those of Java, unless they end with it. The last value of a system property applies.
fn with_option(present: &str, option: &str) -> String {
    format!("{} {option}", present.trim_end_matches(option).trim_end()).trim_start().to_owned()
}

/// Runs `kr dev env`.
pub fn run(args: &EnvArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (cluster_dir, state) = existing(context, &args.name.name(context)?)?;
    let running = cluster_dir.is_running();
    context.config.refuse_twin(&cluster_dir, &context.environment)?;
    if !running {
        context.status(format!("cluster \"{}\" is not running; start it with `kr dev up`", state.name));
    }
    let variables = variables(&cluster_dir, &state, args.user.as_deref(), context)?;
    let client_properties = ClientProperties::of(&cluster_dir, &state, args.user.as_deref())?;
    let variables = Variables { name: state.name, running, variables, client_properties };
    context.show(&Report::of(vec![variables]))
}
