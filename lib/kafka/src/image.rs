//! Container images of Kafka whose start scripts are known: their variables, directories and users.
//!
//! The values follow the public start scripts and Dockerfiles. [`crate::image_release`] reads the tags, and
//! [`crate::properties::image_variables`] translates the variables.

/// Publisher of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Vendor {
    /// `confluentinc/cp-kafka` and its commercial variants.
    Confluent,
    /// `bitnami/kafka`.
    Bitnami,
    /// `debezium/kafka`.
    Debezium,
    /// `wurstmeister/kafka`, which ends at Kafka 2.8.1.
    Wurstmeister,
}

/// Conventions of an image.
#[derive(Debug, PartialEq, Eq)]
pub struct Image {
    /// Publisher.
    pub vendor: Vendor,
    repositories: &'static [&'static str],
    /// Start of the variables that become settings.
    pub prefix: &'static str,
    /// Variable with the cluster id, with which the image formats the storage. `None` if it cannot run in KRaft mode.
    pub cluster_id_variable: Option<&'static str>,
    /// Default of `log.dirs`; `{id}` stands for the node id.
    pub log_directory: &'static str,
    /// Path at which a new volume is writable for the user of the image.
    pub data_volume: &'static str,
    /// Paths that get an anonymous volume unless something is mounted there.
    pub declared_volumes: &'static [&'static str],
    /// Directory in which a `server.properties` takes part in the configuration.
    pub config_directory: &'static str,
    /// Id of the user that runs Kafka.
    pub user: u32,
    /// Command of the ZooKeeper shell.
    pub zookeeper_shell: &'static str,
}

/// Confluent's image, which accepts the variables of wurstmeister's.
pub const CONFLUENT: Image = Image {
    vendor: Vendor::Confluent,
    repositories: &["confluentinc/cp-kafka", "confluentinc/cp-server", "confluentinc/cp-enterprise-kafka"],
    prefix: "KAFKA_",
    cluster_id_variable: Some("CLUSTER_ID"),
    log_directory: "/var/lib/kafka/data",
    data_volume: "/var/lib/kafka/data",
    declared_volumes: &["/var/lib/kafka/data", "/etc/kafka/secrets"],
    config_directory: "/etc/kafka",
    user: 1000,
    zookeeper_shell: "zookeeper-shell",
};

/// All known images.
pub static IMAGES: [Image; 4] = [
    CONFLUENT,
    Image {
        vendor: Vendor::Bitnami,
        repositories: &["bitnami/kafka", "bitnamilegacy/kafka"],
        prefix: "KAFKA_CFG_",
        cluster_id_variable: Some("KAFKA_KRAFT_CLUSTER_ID"),
        log_directory: "/bitnami/kafka/data",
        data_volume: "/bitnami/kafka",
        declared_volumes: &[],
        config_directory: "/bitnami/kafka/config",
        user: 1001,
        zookeeper_shell: "zookeeper-shell.sh",
    },
    Image {
        vendor: Vendor::Debezium,
        repositories: &["debezium/kafka"],
        prefix: "KAFKA_",
        cluster_id_variable: Some("CLUSTER_ID"),
        log_directory: "/kafka/data/{id}",
        data_volume: "/kafka/data",
        declared_volumes: &["/kafka/data", "/kafka/logs", "/kafka/config"],
        config_directory: "/kafka/config",
        user: 1001,
        zookeeper_shell: "/kafka/bin/zookeeper-shell.sh",
    },
    Image {
        vendor: Vendor::Wurstmeister,
        repositories: &["wurstmeister/kafka"],
        prefix: "KAFKA_",
        cluster_id_variable: None,
        log_directory: "/kafka/kafka-logs-HOSTNAME",
        data_volume: "/kafka",
        declared_volumes: &["/kafka"],
        config_directory: "/opt/kafka/config",
        user: 0,
        zookeeper_shell: "zookeeper-shell.sh",
    },
];

impl Image {
    /// Returns the image of a reference such as `quay.io/debezium/kafka:3.0`, in any registry.
    pub fn named(reference: &str) -> Option<&'static Self> {
        let (vendor, name, _) = split_reference(reference)?;
        IMAGES.iter().find(|image| image.repositories.contains(&format!("{vendor}/{name}").as_str()))
    }

    /// Returns the image of a vendor.
    pub fn from_vendor(vendor: Vendor) -> &'static Self {
        IMAGES.iter().find(|image| image.vendor == vendor).expect("every vendor has an image")
    }

    /// Returns the usual name of the image, such as `bitnami/kafka`.
    pub fn repository(&self) -> &'static str {
        self.repositories[0]
    }

    /// Returns the default log directory of a node.
    pub fn log_directory_of(&self, id: i32) -> String {
        self.log_directory.replace("{id}", &id.to_string())
    }

    /// Returns true if the image edits its settings in a volume, where a setting outlasts its variable.
    pub fn keeps_settings(&self) -> bool {
        self.declared_volumes.contains(&self.config_directory)
    }
}

/// Returns the vendor, the name and the tag of an image.
pub fn split_reference(reference: &str) -> Option<(&str, &str, &str)> {
    let (path, name_and_tag) = reference.split('@').next()?.rsplit_once('/')?;
    let (name, tag) = name_and_tag.split_once(':').unwrap_or((name_and_tag, "latest"));
    Some((path.rsplit('/').next()?, name, tag))
}
