//! Export as a Compose file with one container of Apache Kafka's image for each node.
//!
//! Properties and certificates are inline configs, because the user of a container cannot read private files of the
//! host. The containers run Kafka's own scripts: those of the image support neither PEM stores nor first users.

use std::collections::BTreeMap;
use std::path::Path;

use kr_devcluster::NodeState;
use kr_kafka::features;
use kr_kafka::scram::ScramMechanism;
use kr_text::yaml::{self, Layout};
use kr_wire::ids::NodeId;
use serde_json::{Map, Value, json};

use super::cluster_file;
use super::nodes::{KEY_SET_URL, Network, NodeSettings, java_option, to_text};
use super::source::{Exported, Settings, Source, word};
use crate::copy::random_directory_id;
use crate::error::InterchangeError;
use crate::voters::voting;

const IMAGE: &str = "apache/kafka:4.4.0";
/// Directories of the image for scripts, data and secrets.
const SCRIPTS: &str = "/opt/kafka/bin";
const DATA: &str = "/var/lib/kafka/data";
const SECRETS: &str = "/etc/kafka/secrets";
/// Name of the config with the options of `kafka-storage.sh format`, which contain passwords.
const FORMAT_OPTIONS: &str = "format-options";

/// Writes `compose.yaml` and the cluster file, and returns them with the commands that use them.
pub(super) fn write(source: &Source<'_>) -> Result<Exported, InterchangeError> {
    let mut exported = source.begin();
    let passwords = source.scram_passwords()?;
    let warning = source.unknown_passwords(&passwords);
    exported
        .warnings
        .extend(warning.map(|warning| format!("{warning}; the cluster file needs the password itself")));

    let keeps_metadata = false;
    let settings = NodeSettings::new(source, Network::Containers, keeps_metadata);
    let mut services = Map::new();
    let mut volumes = Map::new();
    let mut configs = Map::new();
    configs.insert(FORMAT_OPTIONS.to_owned(), inline(&format_options(source, &passwords)));

    let voters = initial_controllers(source);
    for node in &source.state.nodes {
        let count = node.log_dir_names(source.state.log_dirs).len();
        let log_dirs: Vec<String> = (1..=count).map(|number| format!("{DATA}/{number}")).collect();
        let quorum_option = match &voters {
            Some(voters) if source.log.voters.contains(&NodeId(node.id)) => {
                format!(" --initial-controllers {voters}")
            }
            Some(_) => " --no-initial-controllers".to_owned(),
            None => String::new(),
        };
        services.insert(
            node.dir_name(),
            service(source, node, settings.of(node, &log_dirs), &quorum_option, &mut configs)?,
        );
        volumes.insert(node.dir_name(), json!({}));
    }

    let name = source.state.name.to_ascii_lowercase().replace('.', "-");
    let name = format!("kafka-{name}");
    let document = json!({ "name": name, "services": services, "volumes": volumes, "configs": configs });
    let path = source.target.join("compose.yaml");
    exported.commands.push(format!("docker compose -f {} up -d", word(&path)));
    exported.write(path, yaml::to_string(&document, Layout::EmbeddedFiles))?;

    let file = cluster_file::write(source, &mut exported)?;
    exported.commands.push(source.apply_command(&file));
    Ok(exported)
}

/// Returns the first voters of a dynamic quorum with new directory ids, as `kafka-storage.sh format` takes them.
fn initial_controllers(source: &Source<'_>) -> Option<String> {
    let voters = voting(source.state, &source.log.voters).into_iter();
    let voters = voters.map(|node| {
        format!("{}@{}:{}:{}", node.id, node.dir_name(), node.controller_port, random_directory_id())
    });
    source.log.has_dynamic_quorum.then(|| voters.collect::<Vec<_>>().join(","))
}

/// Returns the service of a node, and adds the configs that it uses. `quorum` has more options for its formatting.
fn service(
    source: &Source<'_>,
    node: &NodeState,
    mut settings: Settings,
    quorum: &str,
    configs: &mut Map<String, Value>,
) -> Result<Value, InterchangeError> {
    let properties = format!("{}.properties", node.dir_name());
    let StoreFiles { config_names: store_configs, bind_mounts } =
        provide_stores(source, &mut settings, configs)?;
    configs.insert(properties.clone(), inline(&to_text(&settings)));

    let mut config_names = vec![properties.clone(), FORMAT_OPTIONS.to_owned()];
    for name in store_configs {
        if !config_names.contains(&name) {
            config_names.push(name);
        }
    }
    let mut mounts = vec![json!(format!("{}:{DATA}", node.dir_name()))];
    mounts.extend(bind_mounts);

    let script = format!(
        "{SCRIPTS}/kafka-storage.sh format --ignore-formatted --config {SECRETS}/{properties} @{SECRETS}/{FORMAT_OPTIONS}{quorum} \
         && exec {SCRIPTS}/kafka-server-start.sh {SECRETS}/{properties}"
    );
    let ports = node.listener_ports.values().chain([&node.broker_port]).filter(|port| **port != 0);
    let ports: Vec<String> = ports.map(|port| format!("127.0.0.1:{port}:{port}")).collect();
    let files =
        config_names.iter().map(|name| json!({ "source": name, "target": format!("{SECRETS}/{name}") }));

    let mut service = json!({ "image": IMAGE, "command": ["sh", "-c", script] });
    if let Some(option) = java_option(&settings) {
        service["environment"] = json!({ "KAFKA_OPTS": literal(&option) });
    }
    if !ports.is_empty() {
        service["ports"] = json!(ports);
    }
    service["volumes"] = json!(mounts);
    service["configs"] = files.collect();
    Ok(service)
}

/// Means by which a container gets the files that its settings name.
#[derive(Default)]
struct StoreFiles {
    /// Names of inline configs, which may repeat.
    config_names: Vec<String>,
    bind_mounts: Vec<Value>,
}

/// Makes the stores and key sets in the settings available in a container. Files in the security directory of the export
/// are added to `configs`, and their settings get the new paths. Other files are mounted from the host.
fn provide_stores(
    source: &Source<'_>,
    settings: &mut Settings,
    configs: &mut Map<String, Value>,
) -> Result<StoreFiles, InterchangeError> {
    let mut files = StoreFiles::default();
    let names_file = |key: &str| key.ends_with("store.location") || key.ends_with(KEY_SET_URL);
    for (_, value) in settings.iter_mut().filter(|(key, _)| names_file(key)) {
        let path = kr_text::file_url::to_path(value).unwrap_or(value).to_owned();
        let scheme = if path == *value { "" } else { "file:" };
        let Ok(name) = Path::new(&path).strip_prefix(source.security()) else {
            let mut target = path.clone();
            if Path::new(&path).is_absolute() && !path.starts_with('/') {
                // A container has no drive letters.
                target = format!("/host/{}", path.replace([':', '\\', '/', ' '], "-"));
                *value = format!("{scheme}{target}");
            }
            let mount = json!({ "type": "bind", "source": literal(&path), "target": literal(&target), "read_only": true });
            if !files.bind_mounts.contains(&mount) {
                files.bind_mounts.push(mount);
            }
            continue;
        };

        let name = name.to_string_lossy().replace(std::path::is_separator, "-");
        let content =
            kr_text::file::read(Path::new(&path)).map_err(InterchangeError::at("read", Path::new(&path)))?;
        configs.insert(name.clone(), inline(&content));
        *value = format!("{scheme}{SECRETS}/{name}");
        files.config_names.push(name);
    }
    Ok(files)
}

/// Returns the cluster id, feature levels and first users as options of `kafka-storage.sh format`, one in each line.
fn format_options(source: &Source<'_>, passwords: &BTreeMap<String, String>) -> String {
    let image = source.image();
    let version = image.metadata_version().unwrap_or_default();
    let mut options = vec![format!("--cluster-id={}", source.state.cluster_id)];
    options.extend(features::version_name(version).map(|name| format!("--release-version={name}")));
    // The options for the first voters determine `kraft.version`.
    for feature in features::FEATURES.iter().filter(|feature| feature.name != features::KRAFT_VERSION) {
        let level = image.feature_level(feature.name);
        if level != feature.default_level(version) {
            options.push(format!("--feature={}={level}", feature.name));
        }
    }
    for (mechanism, user) in image.scram().keys() {
        let mechanism = ScramMechanism::from_wire(*mechanism).name();
        options.extend(
            passwords
                .get(user)
                .map(|password| format!("--add-scram={mechanism}=[name={user},password={password}]")),
        );
    }
    options.into_iter().map(|option| option + "\n").collect()
}

fn inline(content: &str) -> Value {
    json!({ "content": literal(content) })
}

/// Escapes a text so that Compose replaces no variables in it.
fn literal(text: &str) -> String {
    text.replace('$', "$$")
}
