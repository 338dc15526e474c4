//! Contexts of development clusters: `kr dev` creates and removes them, and never changes other contexts.
//!
//! Clusters in several data directories can have one name, and then share a context. In each process, that context stands
//! for the cluster in the data directory of the process.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kr_devcluster::{ADMIN, ClusterDir, Login, State, UpError, address_map, is_valid_name};
use kr_maps::CollectMap;
use kr_ops::error::Kind;
use kr_os::path::canonical;
use kr_text::shell::option;
use toml_edit::{Array, Item, Value, value};

use super::dev_login::DEFAULT_NAME;
use super::split;
use super::store::{self, ContextEntry, DEV, Store, is_connect_property};
use crate::error::CliError;
use crate::process::environment::Environment;

/// Key of a context that lists the data directories of its clusters. It is left out for the default directory alone.
pub(super) const DATA_DIRS_KEY: &str = "data_dirs";

/// Prefix of the name of a context if the user has one with the name of the cluster.
const PREFIX: &str = "dev-";

/// Development cluster that a context stands for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum DevBinding {
    /// No cluster is known, so the context is used as it is written.
    #[default]
    Unbound,
    /// The context stands for this cluster.
    Cluster(ClusterDir),
    /// The data directory of this process has no such cluster. `others` are those in other directories.
    Elsewhere { data_dir: PathBuf, others: Vec<ClusterDir> },
}

impl DevBinding {
    /// Returns the directory of the cluster, if there is only one.
    pub(crate) fn directory(&self) -> Option<&ClusterDir> {
        match self {
            Self::Cluster(directory) => Some(directory),
            Self::Elsewhere { others, .. } if others.len() == 1 => others.first(),
            Self::Elsewhere { .. } | Self::Unbound => None,
        }
    }

    /// Returns the name of the cluster of this context.
    pub(super) fn cluster_name(&self, context: &str) -> String {
        let unprefixed = || context.strip_prefix(PREFIX).unwrap_or(context).to_owned();
        self.directory().map_or_else(unprefixed, ClusterDir::name)
    }

    /// Returns an error if the context would lead to a cluster in another data directory.
    ///
    /// A user can name such a cluster with `-c`, unless the name is ambiguous. That is always so for the default name.
    pub(super) fn check(&self, context: &str, is_named: bool) -> Result<(), CliError> {
        let Self::Elsewhere { data_dir, others } = self else { return Ok(()) };
        let name = self.cluster_name(context);
        if is_named && name != DEFAULT_NAME && others.len() <= 1 {
            return Ok(());
        }

        let message = format!(
            "the cluster of context \"{context}\" is not in the data directory {}",
            data_dir.display()
        );
        let error = CliError::new(Kind::Config, message)
            .hint(format!("start one there with `kr dev up {}`", option("--name", &name)));
        if others.is_empty() {
            return Err(error);
        }
        let roots: Vec<String> = others.iter().map(|other| other.root().display().to_string()).collect();
        Err(error.hint(format!("to use an existing one, set KR_DATA_DIR to {}", roots.join(" or "))))
    }
}

/// Addresses and client properties with which the administrator connects to a development cluster.
#[derive(Clone, Debug, Default)]
pub struct DevConnection {
    servers: Vec<String>,
    properties: Vec<(&'static str, String)>,
}

impl DevConnection {
    /// Reads the connection of a cluster.
    pub fn read(directory: &ClusterDir, state: &State) -> Result<Self, UpError> {
        let login = Login::read(directory, state, ADMIN)?;
        let mut properties = login.as_ref().map(Login::context_properties).unwrap_or_default();
        properties.extend(state.registry_url().map(|url| ("schema.registry.url", url)));
        properties.extend(address_map(state));
        Ok(Self { servers: split(&state.bootstrap()), properties })
    }

    /// Returns the properties of the cluster, and the user's for Kafka Connect.
    fn properties_for(&self, entry: &ContextEntry) -> Vec<(String, String)> {
        let own = self.properties.iter().map(|(key, text)| ((*key).to_owned(), text.clone()));
        let of_user = entry.properties.clone().into_iter().filter(|(key, _)| is_connect_property(key));
        own.chain(of_user).collect()
    }
}

/// Gives each context of `kr dev` its cluster, with the addresses and credentials of that cluster.
pub(super) fn bind_all(store: &mut Store, environment: &Environment) {
    for (name, entry) in store.contexts.iter_mut().filter(|(_, entry)| entry.is_dev()) {
        entry.dev = binding(name, entry, environment);

        let Some(directory) = entry.dev.directory() else { continue };
        // The verbs of `kr dev` explain a damaged cluster. Its context must not stop other commands.
        let Ok(Some(state)) = directory.state() else { continue };
        let is_shared = entry.data_dirs.len() > 1;
        if !is_shared && entry.bootstrap_servers == split(&state.bootstrap()) {
            continue;
        }

        // Without its credentials, the cluster rejects the connection. It is still the right one.
        let connection = DevConnection::read(directory, &state).unwrap_or_default();
        entry.properties = connection.properties_for(entry).into_iter().collect_map();
        entry.bootstrap_servers = split(&state.bootstrap());
    }
}

fn binding(context: &str, entry: &ContextEntry, environment: &Environment) -> DevBinding {
    let Some(data_dir) = own_data_dir(environment) else { return DevBinding::Unbound };
    let is_chosen = environment.var("KR_DATA_DIR").is_some();
    let mut roots = data_dirs(entry, environment);
    if is_chosen && !roots.contains(&data_dir) {
        roots.push(data_dir.clone());
    }

    let mut clusters = clusters_named(context, &roots);
    if let Some(name) = context.strip_prefix(PREFIX).filter(|_| clusters.is_empty()) {
        clusters = clusters_named(name, &roots);
    }
    if let Some(own) = clusters.iter().find(|cluster| cluster.root() == data_dir) {
        // A long path of a socket is replaced by its hash, so the directory must be spelled as `kr dev` spells it.
        let as_spelled = environment.clusters_dir().and_then(|root| std::path::absolute(root).ok());
        return DevBinding::Cluster(ClusterDir::of(&as_spelled.unwrap_or(data_dir), &own.name()));
    }
    match clusters.as_slice() {
        [] if !is_chosen => DevBinding::Unbound,
        [only] if !is_chosen && !roots.contains(&data_dir) => DevBinding::Cluster(only.clone()),
        _ => DevBinding::Elsewhere { data_dir, others: clusters },
    }
}

fn clusters_named(name: &str, roots: &[PathBuf]) -> Vec<ClusterDir> {
    let roots = roots.iter().filter(|_| is_valid_name(name));
    roots.map(|root| ClusterDir::of(root, name)).filter(ClusterDir::holds_state).collect()
}

/// Returns the data directories in which clusters have registered a context.
fn data_dirs(entry: &ContextEntry, environment: &Environment) -> Vec<PathBuf> {
    if entry.data_dirs.is_empty() {
        return Vec::from_iter(environment.data_dir().map(real_path));
    }
    entry.data_dirs.clone()
}

fn own_data_dir(environment: &Environment) -> Option<PathBuf> {
    environment.clusters_dir().map(real_path)
}

fn real_path(dir: PathBuf) -> PathBuf {
    canonical(&dir).or_else(|_| std::path::absolute(&dir)).unwrap_or(dir)
}

/// Returns the clusters with this name in other data directories that share a context.
fn other_clusters(name: &str, entry: &ContextEntry, environment: &Environment) -> Vec<ClusterDir> {
    let mut roots = data_dirs(entry, environment);
    let own = own_data_dir(environment);
    roots.retain(|root| Some(root) != own.as_ref());
    clusters_named(name, &roots)
}

/// Returns the data directories to list in a context: those of the other clusters, and that of this process.
///
/// The default directory stays listed after its cluster was deleted, so that no other cluster takes its place.
fn listed_dirs(
    others: &[ClusterDir],
    earlier: Option<&ContextEntry>,
    environment: &Environment,
) -> Vec<PathBuf> {
    let was_listed = |dir: &PathBuf| earlier.is_some_and(|entry| entry.data_dirs.contains(dir));
    let default_dir = environment.data_dir().map(real_path).filter(was_listed);
    let roots = others.iter().map(|other| other.root().to_owned());
    let roots: BTreeSet<PathBuf> = roots.chain(default_dir).chain(own_data_dir(environment)).collect();
    roots.into_iter().collect()
}

/// Creates or updates the context of a development cluster. It becomes the current one if there is none.
///
/// Returns its name: that of the cluster, or `dev-NAME` if the user already has a context with this name.
pub fn register_dev_context(
    environment: &Environment,
    flag: Option<&Path>,
    name: &str,
    connection: &DevConnection,
) -> Result<String, CliError> {
    let no_home =
        || CliError::new(Kind::Config, "cannot find the configuration: neither $KR_CONFIG nor $HOME is set");
    let file = store::path(flag, environment).ok_or_else(no_home)?;
    let (mut store, lock) = Store::read_locked(&file)?;

    let is_foreign = |name: &str| store.contexts.get(name).is_some_and(|entry| !entry.is_dev());
    let context = if is_foreign(name) { format!("{PREFIX}{name}") } else { name.to_owned() };
    if is_foreign(&context) {
        return Err(CliError::new(
            Kind::Config,
            format!("contexts \"{name}\" and \"{context}\" already exist and do not belong to a dev cluster"),
        ));
    }

    let earlier = store.contexts.get(&context);
    let others = earlier.map(|entry| other_clusters(name, entry, environment)).unwrap_or_default();
    let roots = listed_dirs(&others, earlier, environment);
    enter(&mut store, &context, connection, &roots, environment)?;
    if store.current.is_none() {
        store.set_current(&context);
    }
    store.write(&file, lock)?;
    Ok(context)
}

/// Removes the context of a deleted development cluster, unless a cluster in another data directory still has it.
pub fn forget_dev_context(
    environment: &Environment,
    flag: Option<&Path>,
    name: &str,
) -> Result<(), CliError> {
    let Some(file) = store::path(flag, environment) else { return Ok(()) };
    if matches!(file.try_exists(), Ok(false)) {
        return Ok(());
    }

    let (mut store, lock) = Store::read_locked(&file)?;
    let is_dev = |context: &String| store.contexts.get(context).is_some_and(ContextEntry::is_dev);
    let Some(context) = [name.to_owned(), format!("{PREFIX}{name}")].into_iter().find(is_dev) else {
        return Ok(());
    };

    let others = other_clusters(name, &store.contexts[&context], environment);
    let connection = |other: &ClusterDir| DevConnection::read(other, &other.state().ok()??).ok();
    match others.iter().find_map(connection) {
        Some(connection) => {
            let roots = listed_dirs(&others, store.contexts.get(&context), environment);
            enter(&mut store, &context, &connection, &roots, environment)?;
        }
        None => store.remove(&context),
    }
    store.write(&file, lock)
}

/// Writes the connection into a context. The rules, expectations and formats of the user stay.
fn enter(
    store: &mut Store,
    context: &str,
    connection: &DevConnection,
    roots: &[PathBuf],
    environment: &Environment,
) -> Result<(), CliError> {
    let properties = connection.properties_for(&store.contexts.get(context).cloned().unwrap_or_default());
    let table = store.table(context)?;
    table.insert("bootstrap_servers", value(connection.servers.iter().collect::<Array>()));
    table.insert("managed_by", value(DEV));

    if roots == data_dirs(&ContextEntry::default(), environment) {
        table.remove(DATA_DIRS_KEY);
    } else {
        table.insert(
            DATA_DIRS_KEY,
            value(roots.iter().map(|root| root.display().to_string()).collect::<Array>()),
        );
    }

    table.remove("properties");
    if !properties.is_empty() {
        let properties = properties.into_iter().map(|(key, text)| (key, Value::from(text)));
        table.insert("properties", Item::Table(properties.collect()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(server: &str) -> DevConnection {
        DevConnection { servers: vec![server.to_owned()], properties: Vec::new() }
    }

    fn home() -> (tempfile::TempDir, Environment, PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let environment = Environment::of([("HOME".to_owned(), dir.path().display().to_string())]);
        let file = dir.path().join(".config/kr/config.toml");
        (dir, environment, file)
    }

    #[test]
    fn first_dev_cluster_becomes_current() {
        let (_dir, environment, file) = home();
        let connection = at("127.0.0.1:9092");
        let registered = register_dev_context(&environment, None, "dev", &connection).unwrap();
        assert_eq!(registered, "dev");
        register_dev_context(&environment, None, "two", &connection).unwrap();
        insta::assert_snapshot!(std::fs::read_to_string(&file).unwrap(), @r#"
        current = "dev"

        [contexts.dev]
        bootstrap_servers = ["127.0.0.1:9092"]
        managed_by = "kr dev"

        [contexts.two]
        bootstrap_servers = ["127.0.0.1:9092"]
        managed_by = "kr dev"
        "#);
        forget_dev_context(&environment, None, "dev").unwrap();
        let store = Store::read(&file, true).unwrap();
        assert_eq!(store.current, None);
        assert_eq!(store.contexts.keys().collect::<Vec<_>>(), ["two"]);
    }

    #[test]
    fn manual_changes_are_preserved() {
        let (_dir, environment, file) = home();
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        let written = "# mine\ncurrent = \"prod\" # careful\n\n[contexts.prod]\nbootstrap_servers = \"p:1\"\n\n\
            [contexts.dev]\nbootstrap_servers = [\"real-dev:9092\"]\n";
        std::fs::write(&file, written).unwrap();
        let registered = register_dev_context(&environment, None, "dev", &at("l:1")).unwrap();
        assert_eq!(registered, "dev-dev");
        let now = std::fs::read_to_string(&file).unwrap();
        assert!(now.starts_with(written), "{now}");
        forget_dev_context(&environment, None, "dev").unwrap();
        assert_eq!(std::fs::read_to_string(&file).unwrap(), written);
    }

    #[test]
    fn clusters_that_start_and_end_together_lose_no_context() {
        let (_dir, environment, file) = &home();
        std::thread::scope(|scope| {
            for number in 0..8 {
                scope.spawn(move || {
                    for name in [format!("deleted-{number}"), format!("kept-{number}")] {
                        register_dev_context(environment, None, &name, &at("l:1")).unwrap();
                    }
                    forget_dev_context(environment, None, &format!("deleted-{number}")).unwrap();
                });
            }
        });

        let names: Vec<_> = Store::read(file, true).unwrap().contexts.into_keys().collect();
        assert_eq!(names, (0..8).map(|number| format!("kept-{number}")).collect::<Vec<_>>());
    }
}
