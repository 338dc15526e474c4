//! A dev cluster in the place of the broker in the images of Apache, Confluent, Bitnami, wurstmeister and Debezium.
//!
//! The variables and files of the container are its whole configuration, and the options of `kr dev up` override them.
//! Unlike [`ForeignSettings`] alone, this includes ids, the data directory, listeners and logins.

mod bitnami;
mod listeners;
mod logins;
mod nodes;
mod peers;
mod storage;
mod topics;
mod variables;
mod volume;

use std::path::{Path, PathBuf};

use kr_devcluster::{
    ClusterDir, ScramCredential, Spec, State, TopicSpec, is_deployment_property, parse_cluster_id,
    without_effect,
};
use kr_kafka::image::Vendor;
use kr_kafka::listener::Listener;
use kr_kafka::properties::{Properties, image_variables};
use kr_text::env_file::Variables;
use kr_text::settings_file::SettingsFile;

pub use self::logins::{jaas_file, system_property};
pub use self::storage::StorageFormat;
use self::variables::skipped;
use crate::error::InterchangeError;
use crate::settings::{ForeignSettings, ZOOKEEPER_COMPATIBLE};
use kr_text::message::{Level, Message};

/// Settings that become options of the cluster, and not properties of its nodes.
const OPTIONS: [&str; 10] = [
    "broker.id",
    "broker.rack",
    "cluster.id",
    "controller.quorum.bootstrap.servers",
    "controller.quorum.voters",
    "log.dir",
    "log.dirs",
    "node.id",
    "process.roles",
    "zookeeper.connect",
];

/// Variable of Bitnami's image with the id of a new cluster.
const NEW_CLUSTER_ID: &str = "KAFKA_KRAFT_CLUSTER_ID";

/// Configuration of a broker in a container.
pub struct Container {
    settings: Properties,
    /// All variables that are not empty.
    variables: Variables,
    /// Image for which the variables were written, as far as they show it.
    vendor: Option<Vendor>,
    /// Root of the container's files.
    image: PathBuf,
    jaas_file: Option<PathBuf>,
    topics: Vec<TopicSpec>,
    credentials: Vec<ScramCredential>,
    format: StorageFormat,
    notes: Vec<Message>,
}

/// Cluster that takes the place of a broker.
#[derive(Debug)]
pub struct ContainerCluster {
    /// Options for its start.
    pub spec: Spec,
    /// Settings that became properties, and the names of those that were skipped.
    pub settings: ForeignSettings,
    /// Differences from Apache Kafka that the user should know.
    pub notes: Vec<Message>,
}

impl Container {
    /// Reads properties files, and then the variables, of which empty ones count as not set. `image` is the root of the
    /// container's files.
    ///
    /// # Errors
    /// Fails if a file cannot be read, or the users do not match their passwords.
    pub fn read(files: &[PathBuf], mut variables: Variables, image: &Path) -> Result<Self, InterchangeError> {
        let mut notes = Vec::from_iter(variables::remove_empty(&mut variables));
        let vendor = image_variables::guess_vendor(&variables);
        if vendor == Some(Vendor::Debezium) {
            image_variables::rename_debezium_variables(&mut variables);
        }

        let of_files = read_files(files)?;
        let jaas_file = find_jaas_file(&variables, image);

        // Each step takes the variables that it understands. The remaining ones become settings, or are reported as unused.
        let mut remaining = variables.clone();
        remaining.remove(NEW_CLUSTER_ID);
        let topics = topics::take(&mut remaining, &mut notes);

        // Bitnami's defaults come first, so that the files and the variables override them.
        let mut settings = Properties::parse("the container", b"");
        let mut credentials = Vec::new();
        if vendor == Some(Vendor::Bitnami) {
            let configured = combined(&of_files, &remaining, vendor);
            credentials =
                bitnami::take_users(&configured, &mut remaining, jaas_file.is_some(), &mut settings)?;
            bitnami::take_certificates(&configured, &mut remaining, image, &mut settings)?;
        }
        combined(&of_files, &remaining, vendor)
            .entries()
            .for_each(|(key, value)| settings.set(key, value, None));
        notes.splice(
            ..0,
            variables::note_unused(&Properties::from_any_spelling("the environment", remaining)),
        );

        notes.extend(docker_port_warning(&variables, image));
        logins::resolve_stores(&mut settings, &image.join("etc/kafka/secrets"))?;
        Ok(Self {
            settings,
            variables,
            vendor,
            image: image.to_owned(),
            jaas_file,
            topics,
            credentials,
            format: StorageFormat::default(),
            notes,
        })
    }

    /// Reads what `kafka-storage format` has left in `root`, the directory of all clusters. If that is a symbolic link
    /// and `may_move` is true, points it to the first log directory in the settings, or to a mounted volume.
    ///
    /// # Errors
    /// Fails if the log directory cannot be created, or the link cannot be replaced.
    pub fn open_data_directory(&mut self, root: &Path, may_move: bool) -> Result<(), InterchangeError> {
        self.format = StorageFormat::read(root)?;
        let dir = nodes::log_dirs(&self.settings).first().map(PathBuf::from);
        if may_move && root.is_symlink() {
            return volume::link(root, dir, &self.image, &mut self.notes);
        }
        self.notes.extend(dir.map(|dir| {
            Level::Status.message(format!("the data is in {}, not in {}", root.display(), dir.display()))
        }));
        Ok(())
    }

    /// Combines the configuration with the options of the user. The cluster may exist in `root`.
    ///
    /// # Errors
    /// Fails if a value is invalid, the listeners do not fit the options, the broker needs other containers, or `root` is
    /// not writable or has the data of another broker.
    pub fn plan(mut self, options: Spec, root: &Path) -> Result<ContainerCluster, InterchangeError> {
        let cluster_dir = ClusterDir::of(root, &options.name);
        // The start reports a state that cannot be read.
        let existing =
            cluster_dir.state().ok().flatten().filter(|state| options.fresh.is_none() && !state.ephemeral);
        options.properties.iter().for_each(|(key, value)| self.settings.set(key, value, None));

        let has_declared_nodes = options.nodes.is_some() || !options.node_ids.is_empty();
        let mut spec = Spec {
            replaces_settings: true,
            secure: options.secure.or_else(|| existing.as_ref()?.secure),
            copy_of: self.cluster_id(&options, existing.is_none())?,
            scram_credentials: [self.credentials, self.format.scram_credentials].concat(),
            ..options
        };

        // A broker that is one of several containers of a cluster is refused.
        let brokers = nodes::apply(&self.settings, existing.as_ref(), &mut spec, &mut self.notes)?;
        let declared_brokers = (has_declared_nodes || brokers > 1).then_some(brokers);
        if let Some(evidence) = peers::evidence(&self.settings, self.vendor, declared_brokers) {
            return Err(peers::refusal(evidence, &self.settings, &self.variables));
        }
        volume::check(root, &cluster_dir)?;
        self.notes.extend(peers::note(&self.settings, declared_brokers));

        imitate_zookeeper_mode(&mut self.settings);
        self.notes.extend(raise_segment_size(&mut self.settings));
        topics::add(self.topics, brokers, &mut spec.topics, &mut self.notes);
        listeners::apply(&mut self.settings, brokers, &mut spec, &mut self.notes)?;
        if spec.secure.is_none()
            && let Some(path) = self.jaas_file
        {
            logins::apply_jaas_file(&mut self.settings, &path)?;
        }

        let settings = node_properties(self.settings, &mut self.notes)?;
        // Properties of the options stay even if they were skipped, so that the start rejects them.
        spec.properties.extend(settings.properties.clone());
        Ok(ContainerCluster { spec, settings, notes: self.notes })
    }

    /// Returns the id that the cluster must have. Scripts format with a random id at each start, so that one applies only
    /// to a new cluster.
    fn cluster_id(&self, options: &Spec, is_new: bool) -> Result<Option<String>, InterchangeError> {
        let variable = self.variables.get("CLUSTER_ID").map(|id| id.trim());
        let chosen = options.copy_of.as_deref().or(variable).or_else(|| self.settings.get("cluster.id"));
        let of_new = if is_new {
            self.variables.get(NEW_CLUSTER_ID).or(self.format.cluster_id.as_ref())
        } else {
            None
        };
        let id = chosen.or(of_new.map(|id| id.trim_matches(['"', '\'', ' '])));
        id.map(parse_cluster_id).transpose().map_err(|reason| {
            InterchangeError::refused(
                format!("cannot use CLUSTER_ID: {reason}"),
                "correct it, or leave it out",
            )
        })
    }
}

/// Reads properties files. Later ones override earlier ones.
fn read_files(files: &[PathBuf]) -> Result<Properties, InterchangeError> {
    let mut of_files = Properties::parse("the container", b"");
    for path in files {
        let file = SettingsFile::read(path).and_then(Properties::of_file);
        let file = file.map_err(|error| InterchangeError::at("read", path)(error.source))?;
        file.entries().for_each(|(key, value)| of_files.set(key, value, None));
    }
    Ok(of_files)
}

/// Returns the JAAS file that `KAFKA_OPTS` names, or else the one that is mounted into Bitnami's image.
fn find_jaas_file(variables: &Variables, image: &Path) -> Option<PathBuf> {
    let jaas_option = variables.get("KAFKA_OPTS").and_then(|options| jaas_file(options));
    // Bitnami's image generates this file from the variables, unless one is mounted.
    let jaas_option = jaas_option.filter(|path| !path.ends_with("bitnami/kafka/config/kafka_jaas.conf"));
    jaas_option.map(Path::to_owned).or_else(|| bitnami::config_file(image, "kafka_jaas.conf"))
}

/// Warns if wurstmeister's image would ask Docker, through its mounted socket, for the port to advertise.
fn docker_port_warning(variables: &Variables, image: &Path) -> Option<Message> {
    const WARNING: &str =
        "Docker is not asked for the published port; if it differs, set KAFKA_ADVERTISED_PORT";
    let has_port =
        variables.keys().any(|name| name.ends_with("_LISTENERS") || name == "KAFKA_ADVERTISED_PORT");
    let has_only_host = !has_port && variables.contains_key("KAFKA_ADVERTISED_HOST_NAME");
    (has_only_host && image.join("var/run/docker.sock").exists()).then(|| Level::Warning.message(WARNING))
}

/// Turns [`ZOOKEEPER_COMPATIBLE`] on for a broker that is configured for ZooKeeper, unless the user has set it.
fn imitate_zookeeper_mode(settings: &mut Properties) {
    let expects_zookeeper = !settings.is_kraft() && settings.get("zookeeper.connect").is_some();
    if expects_zookeeper && settings.get(ZOOKEEPER_COMPATIBLE).is_none() {
        settings.set(ZOOKEEPER_COMPATIBLE, "true", None);
    }
}

/// Selects the settings that become properties of the nodes, and notes those that have no effect in a dev cluster.
fn node_properties(
    mut settings: Properties,
    notes: &mut Vec<Message>,
) -> Result<ForeignSettings, InterchangeError> {
    let login_keys = logins::remove_scram_logins(&mut settings);
    OPTIONS.iter().for_each(|key| settings.remove(key));
    let is_skipped = |key: &str| key.starts_with("metadata.") && is_deployment_property(key);
    let sorted = ForeignSettings::sort(&settings, is_skipped)?;

    let inert = without_effect(&sorted.properties).chain(login_keys.iter().map(String::as_str));
    notes.splice(..0, skipped("they have no effect here", inert));
    Ok(sorted)
}

/// Raises a size that only Kafka 3 accepts to the minimum of Kafka 4, and returns a warning.
fn raise_segment_size(settings: &mut Properties) -> Option<Message> {
    const KEY: &str = "log.segment.bytes";
    const MIN: u32 = 1 << 20;
    let given: u32 = settings.get(KEY)?.parse().ok().filter(|size| (1..MIN).contains(size))?;
    settings.set(KEY, &MIN.to_string(), None);
    Some(Level::Warning.message(format!(
        "{KEY} is {MIN} instead of {given}, as Kafka 4 requires; log.roll.ms also starts new segments"
    )))
}

/// Returns the settings of the files, overridden by those of the variables.
fn combined(of_files: &Properties, variables: &Variables, vendor: Option<Vendor>) -> Properties {
    let mut settings = of_files.clone();
    let of_variables = Properties::from_any_spelling("the environment", variables.clone());
    of_variables.entries().for_each(|(key, value)| settings.set(key, value, None));

    let is_given =
        ["KAFKA_LISTENERS", "KAFKA_CFG_LISTENERS"].iter().any(|name| variables.contains_key(*name));
    // Listeners that are only derived from the advertised ones do not override a file.
    let of_file = if is_given { None } else { of_files.get("listeners") };
    let covers = |listener: &Listener<'_>| {
        of_files.bound_listeners().iter().any(|bound| bound.is_named(listener.name))
    };
    if let Some(listeners) = of_file
        && settings.advertised_listeners().iter().all(covers)
    {
        settings.set("listeners", listeners, None);
    }

    listeners::apply_older_settings(&mut settings, vendor, !is_given && of_file.is_none());
    settings
}

/// Returns the log lines from which Testcontainers and scripts conclude that Kafka is ready, in KRaft and ZooKeeper mode.
pub fn ready_lines(state: &State) -> String {
    let id = state.brokers().next().map_or(1, |broker| broker.id);
    format!(
        "[BrokerLifecycleManager id={id}] Transitioning from RECOVERY to RUNNING\n\
         [KafkaRaftServer nodeId={id}] Kafka Server started (kafka.server.KafkaRaftServer)\n\
         [KafkaServer id={id}] started (kafka.server.KafkaServer)\n"
    )
}
