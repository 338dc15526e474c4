//! Names from the cluster and the configuration for completion. Requests are short and cached, and errors are ignored.

use std::collections::hash_map::DefaultHasher;
use std::fs;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_client::Client;
use kr_client::options::properties;
use kr_kafka::configs::TOPIC_KEYS;
use kr_registry::{Deleted, Registry};

use crate::args::GlobalArgs;
use crate::config::{Config, SecretResolver, Store, store};
use crate::environment::Environment;
use crate::output::escape::is_unsafe;

/// Maximum time to get names from the cluster; the rest of 300 ms is for everything else.
pub(super) const BUDGET: Duration = Duration::from_millis(250);
/// Time for which cached names are used without a request.
const FRESH: Duration = Duration::from_secs(10);
/// Maximum age of cached names if the cluster does not answer.
const STALE: Duration = Duration::from_secs(3600);
/// Maximum number of names; more would not help the user.
const NAMES_MAX: usize = 10_000;

/// Kind of name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Topic,
    Group,
    Broker,
    Subject,
    /// Subject or file.
    Schema,
    Context,
    TopicConfig,
    /// `KEY=VALUE`, of which only the key is completed.
    TopicConfigValue,
    ClientProperty,
    /// Condition of `kr wait`.
    Condition,
}

/// Prefixes of the conditions.
const CONDITIONS: [&str; 8] =
    ["broker=", "feature=", "group=", "isr-full", "lag=", "quorum", "reassign=done", "topic="];

/// Source of names.
pub(super) struct Source {
    global: GlobalArgs,
    environment: Environment,
}

impl Source {
    /// Creates a source for a command line with these options.
    pub(super) fn new(global: GlobalArgs, environment: Environment) -> Self {
        Self { global, environment }
    }

    /// Returns all names of a kind; empty if they are not available in time.
    pub(super) fn names(&self, kind: Kind) -> Vec<String> {
        match kind {
            Kind::Context => self.contexts().unwrap_or_default(),
            Kind::TopicConfig => topic_configs(""),
            Kind::TopicConfigValue => topic_configs("="),
            Kind::Condition => CONDITIONS.map(str::to_owned).into(),
            Kind::ClientProperty => {
                let keys = properties::known().flat_map(properties::Property::names);
                keys.map(|key| format!("{key}=")).collect()
            }
            Kind::Schema => self.names(Kind::Subject),
            Kind::Topic | Kind::Group | Kind::Broker | Kind::Subject => {
                self.of_cluster(kind).unwrap_or_default()
            }
        }
    }

    fn contexts(&self) -> Option<Vec<String>> {
        let file = store::path(self.global.config.as_deref(), &self.environment)?;
        let store = Store::read(&file, false).ok()?;
        Some(store.contexts.into_keys().filter(|name| !name.contains(is_unsafe)).collect())
    }

    fn of_cluster(&self, kind: Kind) -> Option<Vec<String>> {
        let config = Config::load(&self.global, &self.environment).ok()?;
        let file = self.cache_file(&config, kind);
        if let Some(names) = file.as_deref().and_then(|file| read_cached_names(file, FRESH)) {
            return Some(names);
        }
        match request_names(&config, &self.environment, kind) {
            Some(names) => {
                if let Some(file) = file {
                    // Without a cache, the next completion only takes longer.
                    let _ = cache_names(&file, &names);
                }
                Some(names)
            }
            None => read_cached_names(&file?, STALE),
        }
    }

    /// Returns the cache file for a cluster and kind of name. It also depends on the context, whose permissions may
    /// differ.
    fn cache_file(&self, config: &Config, kind: Kind) -> Option<PathBuf> {
        let mut hasher = DefaultHasher::new();
        (&config.bootstrap.value, config.context_name()).hash(&mut hasher);
        (&self.global.properties, &self.global.command_config).hash(&mut hasher);
        config.registry_url().map(|url| &url.value).hash(&mut hasher);
        self.global.tunnel_options().for_each(|option| option.value.hash(&mut hasher));
        let name = format!("{:016x}-{}", hasher.finish(), format!("{kind:?}").to_lowercase());
        Some(self.environment.cache_dir()?.join("complete").join(name))
    }
}

/// Requests the names from the cluster within the time limit.
fn request_names(config: &Config, environment: &Environment, kind: Kind) -> Option<Vec<String>> {
    let mut lookup = SecretResolver { environment, io: None };
    let (mut options, _) = config.without_need_of_brokers().client_options(&mut lookup).ok()?;
    match kind {
        Kind::Subject => _ = config.add_registry(&mut options, &mut lookup).ok()?,
        _ => config.check().ok()?,
    }
    options.timeout = BUDGET;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
    let asked = async {
        let client = async || Client::connect(options.clone()).await.ok();
        let mut names: Vec<String> = match kind {
            Kind::Subject => Registry::new(&options).ok()??.subjects(Deleted::Hidden).await.ok()?,
            Kind::Group => {
                client().await?.list_groups().await.ok()?.0.into_iter().map(|group| group.id).collect()
            }
            Kind::Broker => {
                let cluster = client().await?.describe_cluster().await.ok()?;
                cluster.brokers.iter().map(|broker| broker.id.to_string()).collect()
            }
            _ => client().await?.list_topics().await.ok()?.into_iter().map(|topic| topic.name).collect(),
        };
        names.retain(|name| !name.is_empty() && !name.contains(is_unsafe));
        names.truncate(NAMES_MAX);
        Some(names)
    };
    let names = runtime.block_on(async { tokio::time::timeout(BUDGET, asked).await.ok().flatten() });
    runtime.shutdown_background();
    names
}

fn read_cached_names(file: &Path, for_at_most: Duration) -> Option<Vec<String>> {
    let age = fs::metadata(file).ok()?.modified().ok()?.elapsed().ok()?;
    let text = (age <= for_at_most).then(|| fs::read_to_string(file).ok())??;
    Some(text.lines().map(str::to_owned).collect())
}

fn cache_names(file: &Path, names: &[String]) -> std::io::Result<()> {
    if let Some(directory) = file.parent() {
        fs::create_dir_all(directory)?;
    }
    let beside = file.with_extension(std::process::id().to_string());
    fs::write(&beside, names.join("\n"))?;
    fs::rename(&beside, file)
}

/// Returns the names of topic configs in alphabetical order, each with a suffix.
fn topic_configs(suffix: &str) -> Vec<String> {
    let mut names: Vec<String> = TOPIC_KEYS.iter().map(|key| format!("{}{suffix}", key.name)).collect();
    names.sort_unstable();
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unreachable_cluster_gives_no_names_within_the_time_limit() {
        let home = tempfile::tempdir().unwrap();
        let environment = Environment::of([("HOME".to_owned(), home.path().display().to_string())]);
        let global = GlobalArgs { bootstrap: vec!["127.0.0.1:1".to_owned()], ..GlobalArgs::default() };
        let source = Source::new(global, environment);
        assert_eq!(source.names(Kind::Topic), Vec::<String>::new());
        assert!(source.names(Kind::TopicConfigValue).contains(&"retention.ms=".to_owned()));
    }

    #[test]
    fn names_are_cached() {
        let home = tempfile::tempdir().unwrap();
        let file = home.path().join("complete/x");
        cache_names(&file, &["a".to_owned(), "b".to_owned()]).unwrap();
        assert_eq!(read_cached_names(&file, STALE), Some(vec!["a".to_owned(), "b".to_owned()]));
        assert_eq!(read_cached_names(&home.path().join("y"), STALE), None);
    }
}
